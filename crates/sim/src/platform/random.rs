//! The random numbers of a run (SplitMix64).

const STEP: u64 = 0x9e37_79b9_7f4a_7c15;

/// Random numbers that depend on the seed alone.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Random(u64);

impl Random {
    /// **No stable API.**
    #[doc(hidden)]
    pub fn new(seed: u64) -> Random {
        Random(seed)
    }

    /// Any number. **No stable API.**
    #[doc(hidden)]
    pub fn number(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(STEP);
        let z = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }

    /// Drops so many numbers.
    pub(super) fn skip(&mut self, count: usize) {
        self.0 = self.0.wrapping_add(STEP.wrapping_mul(count as u64));
    }

    /// A number that is less than the bound; 0 if the bound is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        self.number() % bound.max(1)
    }

    /// True once in so many calls, on average.
    pub fn one_in(&mut self, count: u64) -> bool {
        self.below(count) == 0
    }

    /// One of these.
    ///
    /// # Panics
    /// If there are none.
    pub fn pick<T: Clone>(&mut self, all: &[T]) -> T {
        all[self.below(all.len() as u64) as usize].clone()
    }
}

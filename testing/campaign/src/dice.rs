//! Numbers that look random and are the same in every run.

use heardof_sim::platform::Random;

/// A generator of numbers: two with the same seed give the same ones.
#[derive(Clone, Debug)]
pub(crate) struct Dice(Random);

impl Dice {
    /// The numbers of a seed. Neighbouring seeds have nothing in common.
    pub(crate) fn new(seed: u64) -> Dice {
        let mut random = Random::new(seed ^ 0x9e37_79b9_7f4a_7c15);
        (0..4).for_each(|_| _ = random.number());
        Dice(random)
    }
    /// One of 0, 1, .., `bound` − 1.
    pub(crate) fn below(&mut self, bound: usize) -> usize {
        self.0.below(bound as u64) as usize
    }
    /// True so often in a hundred times.
    pub(crate) fn percent(&mut self, share: usize) -> bool {
        self.below(100) < share
    }
    /// One of a list that is not empty.
    pub(crate) fn one_of<'a, T>(&mut self, list: &'a [T]) -> &'a T {
        &list[self.below(list.len())]
    }
}

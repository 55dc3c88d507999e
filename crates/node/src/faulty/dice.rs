//! Pseudo-random numbers that depend only on a seed and on what they decide, not on the order of
//! events.
//!
//! Example: `dice.of(Topic::Side, &[instance])` gives the same numbers at every faulty member,
//! whenever it is called.

use heardof_core::context::Coin;

/// What is decided. Different topics have independent numbers.
#[derive(Clone, Copy)]
pub(super) enum Topic {
    Side,
    Timing,
    Stale,
    Rate,
    Style,
    Value,
    Huge,
    Claim,
    Decision,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Dice(pub(super) u64);

impl Dice {
    pub(super) fn of(self, topic: Topic, keys: &[u64]) -> Dice {
        Dice(
            keys.iter()
                .fold(Coin::scramble(Coin::scramble(self.0) ^ topic as u64), |state, key| {
                    Coin::scramble(state ^ key)
                }),
        )
    }

    /// One of `0..bound`; 0 if there is none.
    pub(super) fn below(&mut self, bound: u64) -> u64 {
        self.0 = Coin::scramble(self.0);
        self.0 % bound.max(1)
    }

    pub(super) fn one_in(&mut self, times: u64) -> bool {
        self.below(times) == 0
    }

    pub(super) fn pick<T: Copy>(&mut self, these: &[T]) -> T {
        these[self.below(these.len() as u64) as usize]
    }

    /// Which of two halves of the cluster a process is in. The halves depend on this value only.
    pub(super) fn half(mut self, process: usize, n: usize) -> usize {
        let (rotation, size) = (self.below(n as u64) as usize, (n + self.below(2) as usize) / 2);
        usize::from((process + rotation) % n < size)
    }
}

//! The slots at which all replicas compare their states: the first one of each period, by the clock
//! of the log.

use super::Replica;
use crate::machine::{FrozenDigest, StateMachine};
use std::time::Duration;

#[derive(Default)]
pub(super) struct Checkpoints {
    /// In milliseconds; 0: there are none.
    period: u64,
    /// The last such slot, and the state before it.
    taken: Option<(u64, FrozenDigest)>,
}

impl Checkpoints {
    /// This slot moves the clock of the log.
    pub(super) fn pass(&mut self, slot: u64, (from, to): (u64, u64), machine: &impl StateMachine) {
        if from.checked_div(self.period) != to.checked_div(self.period) {
            self.taken = machine.digest().map(|digest| (slot, digest));
        }
    }
}

impl<S: StateMachine> Replica<S> {
    pub(crate) fn checkpoint_every(&mut self, period: Duration) {
        self.checkpoints.period = period.as_millis().try_into().unwrap_or(u64::MAX);
    }

    pub(crate) fn take_checkpoint(&mut self) -> Option<(u64, FrozenDigest)> {
        self.checkpoints.taken.take()
    }
}

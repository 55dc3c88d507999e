//! How many processes have to say what. For example, among four with f = 1, two equal claims are
//! believed, and an instance leaves the node when three have its decision.

use crate::certificate::liars;
use heardof_core::{Faults, Pid};

#[derive(Clone, Copy, Debug)]
pub(crate) struct Members {
    pub(super) me: Pid,
    pub(super) n: usize,
    /// How many processes may lie.
    pub(super) liars: usize,
    /// How many claims may be false: those of liars, or those that the network has altered.
    pub(super) false_claims: usize,
    /// Whether a process may adopt the decision of others.
    pub(super) passes_on: bool,
}

impl Members {
    pub(crate) fn new(me: Pid, n: usize, faults: Faults, passes_on: bool) -> Members {
        let false_claims = match faults {
            Faults::Benign => 0,
            Faults::Value { at_most } | Faults::Byzantine { at_most } => at_most.min(n),
        };
        Members { me, n, liars: liars(faults).min(n), false_claims, passes_on }
    }

    pub(super) fn others(self) -> impl Iterator<Item = Pid> {
        Pid::all(self.n).filter(move |q| *q != self.me)
    }

    /// How many processes must have finished an instance so that nobody needs its rounds. Then
    /// enough correct ones can convince a straggler, or no straggler is left.
    pub(super) fn holders_needed(self) -> usize {
        if self.passes_on { (2 * self.false_claims + 1).min(self.n) } else { self.n }
    }
}

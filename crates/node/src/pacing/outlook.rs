//! What a replicated log concludes from phases that commit nothing. The node does not know the
//! quorums of its algorithm, so it assumes majorities until the phases show otherwise.
//!
//! For example, without a majority each phase may wait twice as long as the last, and so the journal
//! hardly grows. An algorithm that commits nevertheless keeps its pace.

/// After so many phases in which a request has waited in vain, the algorithm may need its slow
/// members. An election takes fewer.
const STUCK_PHASES: u32 = 24;
/// With more doublings, even a time-out of a millisecond would exceed the longest round.
const MAX_DOUBLINGS: u32 = 16;

#[derive(Debug, Default)]
pub(super) struct Outlook {
    /// The phases since the last commit in which a request has waited, although a majority answers.
    barren_phases: u32,
    /// The phases in a row without a commit, a majority or a new request.
    lonely_phases: u32,
    /// The algorithm has had a stable leader.
    pub(super) is_led: bool,
}

/// How a phase has ended.
#[derive(Clone, Copy)]
pub(super) enum Outcome {
    Committed,
    NoMajority,
    RequestWaits,
    Idle,
}

impl Outlook {
    #[inline]
    pub(super) fn end_phase(&mut self, outcome: Outcome) {
        let lonely_phases = std::mem::take(&mut self.lonely_phases);
        match outcome {
            Outcome::Committed => self.barren_phases = 0,
            Outcome::NoMajority => self.lonely_phases = MAX_DOUBLINGS.min(lonely_phases + 1),
            Outcome::RequestWaits => self.barren_phases = self.barren_phases.saturating_add(1),
            Outcome::Idle => {}
        }
    }

    #[inline]
    pub(super) fn note_new_request(&mut self) {
        self.lonely_phases = 0;
    }

    #[inline]
    pub(super) fn is_stuck(&self) -> bool {
        self.barren_phases >= STUCK_PHASES
    }

    /// How long a round may wait for a majority.
    pub(super) fn patience(&self, configured: u64) -> u64 {
        configured.saturating_mul(1 << self.lonely_phases)
    }
}

#[cfg(test)]
mod tests {
    use super::Outcome::*;
    use super::*;

    #[test]
    fn only_phases_without_a_commit_make_a_log_patient() {
        for (phases, expected) in [
            (&[(NoMajority, 3)][..], (8, false)),
            (&[(NoMajority, 99)], (1 << MAX_DOUBLINGS, false)),
            (&[(NoMajority, 9), (Committed, 1)], (1, false)),
            (&[(NoMajority, 9), (Idle, 99)], (1, false)),
            (&[(RequestWaits, 12), (Idle, 1), (RequestWaits, 12)], (1, true)),
            (&[(RequestWaits, 99), (Committed, 1), (RequestWaits, 23)], (1, false)),
        ] {
            let mut outlook = Outlook::default();
            for (outcome, count) in phases {
                (0..*count).for_each(|_| outlook.end_phase(*outcome));
            }
            assert_eq!((outlook.patience(1), outlook.is_stuck()), expected);
        }
    }
}

//! Checks that a long-lived process keeps what it has reported, and that it recovers a state of the
//! model.
//!
//! A service reports outputs only while its node calls the state durable. So after a restart the
//! process must resume in that state or a later one. Every state that is observed here is compared
//! with the recording, which the oracle compares with the model.
//!
//! Example: the state after 12 rounds was durable, and recovery resumes after 10 rounds with
//! another state. That is a lost write.

use crate::oracle::Recording;
use heardof_core::trace::NO_DIGEST;
use std::fmt;

/// A violation of durability.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Violation {
    /// Recovery resumed before a state that was reported.
    Lost {
        /// The number of rounds that led to the reported state.
        reported: usize,
        /// The number of rounds that were recovered.
        recovered: usize,
    },
    /// The node shows a state that its rounds did not lead to.
    Differs {
        /// The number of rounds that led to it.
        rounds: usize,
    },
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Violation::Lost { reported, recovered } => {
                write!(
                    f,
                    "the state after {reported} rounds was reported as durable, but only \
                     {recovered} rounds were recovered"
                )
            }
            Violation::Differs { rounds } => {
                write!(f, "the state after {rounds} rounds differs from the recorded one")
            }
        }
    }
}

/// What the application of a process has seen.
#[derive(Debug, Default)]
pub(crate) struct Durability {
    /// The last durable state: the number of rounds that led to it, and its digest.
    reported: Option<(usize, u64)>,
    /// The first violation.
    pub violation: Option<Violation>,
}

impl Durability {
    /// Observes the durable state after all recorded rounds, if there is one. `digest` is called
    /// only if these rounds are new.
    pub(crate) fn report(
        &mut self,
        recording: &mut Recording,
        digest: impl FnOnce() -> Option<u64>,
    ) {
        let rounds = recording.rounds.len();
        if self.reported.is_none_or(|(known, _)| known < rounds)
            && let Some(digest) = digest()
        {
            self.reported = Some((rounds, digest));
            self.compare(recording, digest);
        }
    }

    /// Observes a restart. `recording` ends where the process resumes, and `digest` is that of the
    /// recovered state, if there is one.
    pub(crate) fn recover(&mut self, recording: &mut Recording, digest: Option<u64>) {
        let recovered = recording.rounds.len();
        if let Some((reported, before)) =
            self.reported.take_if(|(reported, _)| *reported > recovered)
            && digest != Some(before)
        {
            self.violation.get_or_insert(Violation::Lost { reported, recovered });
        }
        if let Some(digest) = digest {
            self.compare(recording, digest);
        }
    }

    fn compare(&mut self, recording: &mut Recording, digest: u64) {
        let rounds = recording.rounds.len();
        match recording.rounds.last_mut() {
            // The node does not digest a large state in every round. With the observed digest, the
            // oracle checks this one too.
            Some(last) if last.state == NO_DIGEST => last.state = digest,
            Some(last) if last.state != digest => {
                _ = self.violation.get_or_insert(Violation::Differs { rounds })
            }
            _ => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::trace::RoundRecord;

    /// Four rounds with the digests 1, 2, 2 and none. The first `reported` were durable, and the
    /// first `recovered` led to `digest`.
    fn restart(
        reported: usize,
        recovered: usize,
        digest: Option<u64>,
    ) -> (Option<Violation>, Option<u64>) {
        let recording = |rounds: usize| {
            let record = |(round, state)| RoundRecord {
                round,
                state,
                coin: None,
                heard: vec![],
                request: None,
            };
            Recording {
                rounds: [1, 2, 2, NO_DIGEST]
                    .into_iter()
                    .enumerate()
                    .take(rounds)
                    .map(record)
                    .collect(),
                ..Recording::default()
            }
        };
        let (mut durability, mut after) = (Durability::default(), recording(recovered));
        durability.report(&mut recording(reported), || Some([0, 1, 2, 2][reported]));
        durability.recover(&mut after, digest);
        (durability.violation, after.rounds.last().map(|record| record.state))
    }

    #[test]
    fn a_restart_must_keep_the_reported_state() {
        assert_eq!(restart(1, 2, Some(2)), (None, Some(2)));
        assert_eq!(restart(3, 2, Some(2)), (None, Some(2)), "the lost round changed nothing");
        assert_eq!(restart(0, 0, None), (None, None));
        assert_eq!(restart(2, 1, Some(1)).0, Some(Violation::Lost { reported: 2, recovered: 1 }));
        assert_eq!(restart(1, 0, None).0, Some(Violation::Lost { reported: 1, recovered: 0 }));
        assert_eq!(restart(1, 2, Some(9)).0, Some(Violation::Differs { rounds: 2 }));
        assert_eq!(
            restart(1, 4, Some(9)),
            (None, Some(9)),
            "the oracle compares it with the model"
        );
    }
}

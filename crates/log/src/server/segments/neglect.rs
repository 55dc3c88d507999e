//! Whether an algorithm passes over the request of this member. For example, Raft reads a request
//! only at the candidate of a term.
//!
//! An algorithm that still has an earlier request of this member may be only slow. Copies for the
//! other members would add to that.

use heardof_node::proposer::Progress;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) enum Neglect {
    #[default]
    None,
    /// The request waits since this round.
    Since(u64),
    /// The algorithm has read a request, and has committed none of this member since.
    Excused,
}

impl Neglect {
    /// Returns whether a whole phase of so many rounds has left the request unread.
    #[inline]
    pub(super) fn update(&mut self, progress: Progress, round: u64, rounds_per_phase: u64) -> bool {
        *self = match (progress, *self) {
            (Progress::Read | Progress::RetryDue, _) | (_, Neglect::Excused) => Neglect::Excused,
            (Progress::Unread(_), Neglect::Since(since)) => Neglect::Since(since),
            (Progress::Unread(_), Neglect::None) => Neglect::Since(round),
            _ => Neglect::None,
        };

        // The round that had begun has not got the request.
        matches!(*self, Neglect::Since(since) if round > since + rounds_per_phase)
    }

    /// The algorithm has committed a request of this member.
    #[inline]
    pub(super) fn note_commit(&mut self) {
        *self = Neglect::None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_node::Attempt;

    const UNREAD: Progress = Progress::Unread(Attempt::First);

    #[test]
    fn only_an_algorithm_without_an_earlier_request_passes_one_over() {
        let mut neglect = Neglect::default();
        assert_eq!([3, 8, 9].map(|round| neglect.update(UNREAD, round, 5)), [false, false, true]);

        for (round, progress) in [(10, Progress::Read), (11, Progress::Idle), (12, UNREAD)] {
            assert!(!neglect.update(progress, round, 5));
        }
        assert!(!neglect.update(UNREAD, 50, 5));

        neglect.note_commit();
        assert_eq!([51, 57].map(|round| neglect.update(UNREAD, round, 5)), [false, true]);
    }
}

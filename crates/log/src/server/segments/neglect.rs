//! Whether an algorithm passes over the request of this member. For example, Raft reads a request
//! only at the candidate of a term, so five members that write would wait for each other's terms.

use crate::replica::Neglect;

/// An algorithm that takes requests at a process reads them within so many rounds: two of the
/// longest phases.
const ROUNDS_TO_READ: u64 = 16;

#[derive(Default)]
pub(super) struct NeglectWatch {
    /// The round since which the request is unread, and how many entries were committed then.
    since: Option<(u64, usize)>,
}

impl NeglectWatch {
    /// The request is unread in this round, and so many entries are committed.
    pub(super) fn judge(&mut self, round: u64, entries: usize) -> Neglect {
        let (first_round, earlier_entries) = *self.since.get_or_insert((round, entries));
        match () {
            () if entries > earlier_entries => Neglect::Overtaken,
            () if round >= first_round + ROUNDS_TO_READ => Neglect::Unread,
            () => Neglect::None,
        }
    }

    /// No request waits to be read. Returns whether one has.
    #[inline]
    pub(super) fn reset(&mut self) -> bool {
        self.since.take().is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_and_commits_count_from_the_time_at_which_a_request_waits() {
        let mut watch = NeglectWatch::default();
        let found = [(40, 7), (55, 7), (56, 7)].map(|(round, entries)| watch.judge(round, entries));
        assert_eq!(found, [Neglect::None, Neglect::None, Neglect::Unread]);

        assert!(watch.reset());
        let found = [(60, 8), (65, 9)].map(|(round, entries)| watch.judge(round, entries));
        assert_eq!(found, [Neglect::None, Neglect::Overtaken]);
    }
}

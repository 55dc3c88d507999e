//! Whether an algorithm passes over the request of this member. For example, Raft reads a request
//! only at the candidate of a term, so five members that write would wait for each other's terms.

pub(super) struct Neglect {
    rounds_per_phase: u64,
    /// The first and the last round in which the request was seen unread.
    unread: Option<(u64, u64)>,
}

impl Neglect {
    pub(super) fn new(rounds_per_phase: u64) -> Neglect {
        Neglect { rounds_per_phase, unread: None }
    }

    /// The request is unread in this round. Returns whether it has been so for a whole phase.
    pub(super) fn note_unread(&mut self, round: u64) -> bool {
        // Skipped phases take no time, and lead to one that reads the request.
        let unread = self.unread.filter(|(_, last)| round <= last + self.rounds_per_phase);
        let first = unread.map_or(round, |(first, _)| first);
        self.unread = Some((first, round));

        // The round that had begun has not got the request.
        round > first + self.rounds_per_phase
    }

    /// No request waits to be read.
    #[inline]
    pub(super) fn reset(&mut self) {
        self.unread = None;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_phase_that_has_run_passes_a_request_over() {
        let mut neglect = Neglect::new(5);
        assert_eq!([3, 8, 9].map(|round| neglect.note_unread(round)), [false, false, true]);

        neglect.reset();
        assert_eq!([13, 25, 27].map(|round| neglect.note_unread(round)), [false; 3]);
    }
}

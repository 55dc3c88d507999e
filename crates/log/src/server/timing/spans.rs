//! Round trips up to the turn that reads the answer, for the window. An answer is heard with the
//! time of the turn before. So an idle replica, which has slept since its question, would take a link
//! of 50 ms for one of 0.5 ms, and keep a small window under the next load.

use heardof_core::Pid;

pub(super) struct Spans {
    /// The answers since the last turn: from whom, and when the question has left.
    answers: Vec<(usize, u64)>,
    /// By process id, the last two.
    last: Vec<[u64; 2]>,
    of_majority: u64,
}

impl Spans {
    pub(super) fn new(n: usize) -> Spans {
        Spans { answers: vec![], last: vec![[0; 2]; n], of_majority: 0 }
    }

    pub(super) fn note_answer(&mut self, who: usize, left_at: u64) {
        self.answers.push((who, left_at));
    }

    #[inline]
    pub(super) fn has_answers(&self) -> bool {
        !self.answers.is_empty()
    }

    /// Ends the round trips of those answers. Only the `timely` other members count.
    #[cold]
    pub(super) fn end(&mut self, now: u64, timely: impl Iterator<Item = Pid>) {
        for (who, left_at) in self.answers.drain(..) {
            self.last[who] = [now.saturating_sub(left_at), self.last[who][0]];
        }

        // A single long one may be a pause.
        let span = |who: Pid| self.last[who.index()][0].min(self.last[who.index()][1]);
        let mut spans = Vec::from_iter(timely.map(span));
        spans.sort_unstable();
        self.of_majority = spans.into_iter().take(self.last.len() / 2).next_back().unwrap_or(0);
    }

    /// Within the nearest majority.
    #[inline]
    pub(super) fn of_majority(&self) -> u64 {
        self.of_majority
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_round_trip_ends_with_the_turn_after_its_answer() {
        let mut spans = Spans::new(3);
        for (left_at, near, far) in [(0, 50, 80), (200, 900, 900), (1200, 50, 80)] {
            spans.note_answer(2, left_at);
            spans.end(left_at + near, [1, 2].map(Pid::new).into_iter());
            spans.note_answer(1, left_at);
            spans.end(left_at + far, [1, 2].map(Pid::new).into_iter());
        }
        assert_eq!(spans.of_majority(), 50);

        spans.end(2000, [Pid::new(1)].into_iter());
        assert_eq!(spans.of_majority(), 80);
    }
}

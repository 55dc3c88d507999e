//! Times the requests of the handles, from the numbers that each turn takes and leaves open. For
//! example, if 10 commands were taken and 3 are open, the oldest 7 have ended.

use crate::meters::{Meters, RequestKind, Stopwatch};
use crate::request::questions::{Ended, Freshness, Question};
use std::sync::Arc;

/// The queue of the commands. Reads of different freshness overtake each other, so each kind has a
/// queue before this one.
const COMMANDS: usize = Freshness::COUNT;

pub(super) struct Latencies {
    stopwatch: Stopwatch,
    open_commands: usize,
}

impl Latencies {
    pub(super) fn new(meters: Arc<Meters>) -> Latencies {
        Latencies { stopwatch: Stopwatch::new(meters), open_commands: 0 }
    }

    /// The replica has taken these requests from the handles.
    #[inline]
    pub(super) fn note_taken(&mut self, commands: usize, questions: &[Question]) {
        if commands > 0 {
            self.open_commands += commands;
            self.stopwatch.begin(COMMANDS, RequestKind::Command, commands as u64);
        }
        for question in questions.iter().filter(|question| question.claim.is_some()) {
            self.stopwatch.begin(question.freshness as usize, RequestKind::Read, 1);
        }
    }

    /// A long command has several records, and a verdict has one. While those are open, as many
    /// earlier commands count as open, too.
    #[inline]
    pub(super) fn note_answers(&mut self, open_records: usize, reads: Option<Ended>) {
        if open_records < self.open_commands {
            self.stopwatch.end(COMMANDS, (self.open_commands - open_records) as u64);
            self.open_commands = open_records;
        }

        let Some(Ended { by_freshness, abandoned }) = reads else { return };
        for (queue, count) in by_freshness.into_iter().enumerate() {
            self.stopwatch.end(queue, count);
        }
        self.stopwatch.meters().abandoned.add(abandoned);
    }

    #[inline]
    pub(super) fn end_turn(&mut self, began: u64, answered_at: u64) {
        self.stopwatch.end_turn(began, answered_at);
    }
}

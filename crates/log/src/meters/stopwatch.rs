//! Times requests by the turns of a replica, so that no request needs a clock reading of its own.
//!
//! A request begins when the replica wakes for the turn that takes it, and ends when a turn has
//! sent its answers. Requests that begin and end in the same turns have one duration, and are
//! counted at once. For example, a pipeline of 1 000 writes is one run.

use super::Meters;
use std::collections::VecDeque;
use std::sync::Arc;

/// The start of requests that the current turn has taken. A turn reports its times when it ends.
const THIS_TURN: u64 = u64::MAX;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RequestKind {
    Command,
    Read,
}

/// Consecutive requests of one kind that one turn has taken.
#[derive(Clone, Copy)]
struct Run {
    kind: RequestKind,
    began: u64,
    count: u64,
}

/// The requests of one queue, such as a session, end in the order in which they have begun.
pub(crate) struct Stopwatch {
    meters: Arc<Meters>,
    queues: Vec<VecDeque<Run>>,
    /// The queues that have got requests in this turn.
    extended: Vec<usize>,
    /// The requests that have ended in this turn.
    ended: Vec<Run>,
    /// The clock of the turns starts again when the members change. `origin` is added to it, so
    /// that no turn begins before `latest`. Both are nanoseconds.
    origin: u64,
    latest: u64,
}

impl Stopwatch {
    pub(crate) fn new(meters: Arc<Meters>) -> Stopwatch {
        Stopwatch { meters, queues: vec![], extended: vec![], ended: vec![], origin: 0, latest: 0 }
    }

    pub(crate) fn meters(&self) -> &Meters {
        &self.meters
    }

    /// So many requests join a queue.
    #[inline]
    pub(crate) fn begin(&mut self, queue: usize, kind: RequestKind, count: u64) {
        match self.queues.get_mut(queue).and_then(VecDeque::back_mut) {
            Some(run) if run.began == THIS_TURN && run.kind == kind => run.count += count,
            _ => self.begin_run(queue, Run { kind, began: THIS_TURN, count }),
        }
    }

    fn begin_run(&mut self, queue: usize, run: Run) {
        if self.queues.len() <= queue {
            self.queues.resize_with(queue + 1, VecDeque::new);
        }

        let runs = &mut self.queues[queue];
        if runs.back().is_none_or(|last| last.began != THIS_TURN) {
            self.extended.push(queue);
        }
        runs.push_back(run);
    }

    /// So many of the oldest requests of a queue end.
    pub(crate) fn end(&mut self, queue: usize, mut count: u64) {
        let Some(runs) = self.queues.get_mut(queue) else { return };
        while count > 0
            && let Some(oldest) = runs.front_mut()
        {
            let run = Run { count: count.min(oldest.count), ..*oldest };
            count -= run.count;
            oldest.count -= run.count;
            if oldest.count == 0 {
                runs.pop_front();
            }

            match self.ended.last_mut() {
                Some(last) if last.began == run.began && last.kind == run.kind => {
                    last.count += run.count;
                }
                _ => self.ended.push(run),
            }
        }
    }

    /// The client of a queue has gone, so its requests get no answer.
    pub(crate) fn abandon(&mut self, queue: usize) {
        let runs = self.queues.get_mut(queue).map(std::mem::take).unwrap_or_default();
        self.meters.abandoned.add(runs.iter().map(|run| run.count).sum());
    }

    /// Takes the times at which this turn has begun and has sent its answers, in nanoseconds.
    #[inline]
    pub(crate) fn end_turn(&mut self, began: u64, answered_at: u64) {
        self.origin = self.origin.max(self.latest.saturating_sub(began));
        self.latest = self.origin + began;

        if !self.extended.is_empty() || !self.ended.is_empty() {
            self.record(self.latest, self.origin + answered_at);
        }
    }

    fn record(&mut self, began: u64, answered_at: u64) {
        while let Some(queue) = self.extended.pop() {
            let new = self.queues[queue].iter_mut().rev().take_while(|run| run.began == THIS_TURN);
            new.for_each(|run| run.began = began);
        }

        while let Some(run) = self.ended.pop() {
            let durations = match run.kind {
                RequestKind::Command => &self.meters.commands,
                RequestKind::Read => &self.meters.reads,
            };
            durations.observe(answered_at.saturating_sub(run.began.min(began)), run.count);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::RequestKind::{Command, Read};
    use super::*;

    const MILLISECOND: u64 = 1_000_000;

    /// The count and the sum in milliseconds, of commands and of reads.
    fn totals(stopwatch: &Stopwatch) -> [(u64, u128); 2] {
        let Meters { commands, reads, .. } = stopwatch.meters();
        [commands, reads].map(|it| it.read("", "")).map(|it| (it.count, it.sum.as_millis()))
    }

    #[test]
    fn a_request_lasts_from_the_turn_that_takes_it_to_its_answer() {
        let mut stopwatch = Stopwatch::new(Arc::default());
        stopwatch.begin(0, Command, 2);
        stopwatch.begin(0, Read, 1);
        stopwatch.begin(3, Read, 1);
        stopwatch.end(3, 1);
        stopwatch.end_turn(10 * MILLISECOND, 11 * MILLISECOND);
        assert_eq!(totals(&stopwatch), [(0, 0), (1, 1)]);

        stopwatch.begin(0, Command, 1);
        stopwatch.end(0, 1);
        stopwatch.end_turn(20 * MILLISECOND, 22 * MILLISECOND);
        assert_eq!(totals(&stopwatch), [(1, 12), (1, 1)]);

        stopwatch.end(0, 3);
        stopwatch.end_turn(50 * MILLISECOND, 50 * MILLISECOND);
        assert_eq!(totals(&stopwatch), [(3, 12 + 40 + 30), (2, 1 + 40)]);
    }

    #[test]
    fn the_next_client_of_a_queue_inherits_nothing() {
        let mut stopwatch = Stopwatch::new(Arc::default());
        stopwatch.begin(0, Command, 5);
        stopwatch.end_turn(0, 0);
        stopwatch.abandon(0);

        stopwatch.begin(0, Command, 1);
        stopwatch.end(0, 1);
        stopwatch.end_turn(90 * MILLISECOND, 91 * MILLISECOND);
        assert_eq!(totals(&stopwatch), [(1, 1), (0, 0)]);
        assert_eq!(stopwatch.meters().abandoned.get(), 5);
    }

    #[test]
    fn a_request_outlasts_a_restart_of_the_clock() {
        let mut stopwatch = Stopwatch::new(Arc::default());
        stopwatch.begin(0, Command, 1);
        for began in [500, 510, 0] {
            stopwatch.end_turn(began * MILLISECOND, began * MILLISECOND);
        }

        stopwatch.end(0, 1);
        stopwatch.end_turn(7 * MILLISECOND, 8 * MILLISECOND);
        assert_eq!(totals(&stopwatch), [(1, 18), (0, 0)]);
    }
}

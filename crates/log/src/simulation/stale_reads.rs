//! A client that reads the local state of its replica, also while that has no majority. For example,
//! it may see 7 commands when 9 are answered, but those are the first 7 of the log.

use super::MS;
use super::application::{Handle, poll};
use super::ledger::Answer;
use super::oracle::Oracle;
use crate::{Pending, Stale};
use std::task::Poll;

/// The least time between two reads.
const PAUSE: u64 = 50 * MS;

#[derive(Default)]
pub(super) struct StaleReader {
    /// The read, and whether the replica was ready when it began.
    open: Option<(Pending<Stale<Answer>>, bool)>,
    next_at: u64,
    /// The index and the number of commands that the last read has seen.
    index: u64,
    count: u32,
    /// What it has seen before the replica was first ready. A directory of another cluster shows
    /// that cluster's commands, and never gets so far.
    unjudged: Vec<Stale<Answer>>,
    has_been_ready: bool,
}

impl StaleReader {
    pub(super) fn act(&mut self, log: &dyn Handle, now: u64) {
        if self.open.is_none() && now >= self.next_at {
            let is_ready = log.is_ready();
            self.has_been_ready |= is_ready;
            self.next_at = now + PAUSE;
            self.open = Some((log.read_stale(), is_ready));
        }
    }

    pub(super) fn collect(&mut self, oracle: &mut Oracle) {
        let Some((read, was_ready)) = &mut self.open else { return };
        let Poll::Ready(outcome) = poll(read) else { return };
        let event = if *was_ready { "stale reads" } else { "stale reads at unready replicas" };
        self.open = None;
        let Ok(stale @ Stale { value, index }) = outcome else { return };

        let is_monotonic = value.count >= self.count
            && index >= self.index
            && (index > self.index || value.count == self.count);
        assert!(is_monotonic || oracle.is_suspended, "the stale reads of a handle go forward");
        self.index = index;
        self.count = value.count;

        oracle.count(event);
        self.unjudged.push(stale);
        if self.has_been_ready {
            self.unjudged.drain(..).for_each(|stale| oracle.show(stale.index, stale.value));
        }
    }
}

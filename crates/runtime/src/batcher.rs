//! The commands of this process, from `submit` until they are in the stream. For example, if a batch with the commands 0..2 is lost, the
//! next one has 0..5.

use crate::batch::RawBatch;
use crate::commands::{Feed, Run};
use crate::inbox::{Ticket, timed_out};
use crate::payload::Content;
use heardof_log::Error;
use heardof_node::Attempt;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// A batch is closed when it has this many bytes.
pub const MAX_BATCH: usize = 1 << 20;

pub(crate) struct Batcher {
    origin: u64,
    /// The commands that are not in the stream yet, and the number of the first.
    queue: VecDeque<(Vec<u8>, Ticket<u64>)>,
    first: u64,
    /// The commands below this number were in a batch, so they may be executed. Later ones have no fixed number yet.
    offered: u64,
    /// The commands below this number were in a batch that the algorithm has read.
    read: u64,
    /// For each origin, the number of its next new command in the stream.
    next: BTreeMap<u64, u64>,
    /// The number of commands in the stream.
    count: u64,
    pub(crate) feed: Arc<Feed>,
}

impl Batcher {
    pub(crate) fn new(origin: u64) -> Batcher {
        Batcher { origin, queue: VecDeque::new(), first: 0, offered: 0, read: 0, next: BTreeMap::new(), count: 0, feed: Arc::default() }
    }

    pub(crate) fn push(&mut self, command: Vec<u8>, ticket: Ticket<u64>) {
        self.queue.push_back((command, ticket));
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.queue.is_empty()
    }

    /// The oldest commands as a batch.
    pub(crate) fn batch(&mut self) -> Option<(RawBatch, Attempt)> {
        let mut bytes = 0;
        let has_room = |(command, _): &&(Vec<u8>, _)| {
            let before = bytes;
            bytes += size_of::<u32>() + command.len();
            before < MAX_BATCH
        };
        let count = self.queue.iter().take_while(has_room).count();
        if count == 0 {
            return None;
        }
        let batch = RawBatch::new(self.origin, self.first, self.queue.range(..count).map(|(command, _)| &command[..]));
        self.offered = self.offered.max(batch.end);
        Some((batch, if self.first < self.read { Attempt::Retry } else { Attempt::First }))
    }

    /// Whether a batch that waits to be read should be replaced. It grows by a quarter at least, so that copying stays linear.
    pub(crate) fn outdates(&self, batch: &RawBatch) -> bool {
        let count = (batch.end - batch.first) as usize;
        let is_full = batch.bytes().len() >= MAX_BATCH;
        batch.first < self.first || (!is_full && self.queue.len() > count + count / 4)
    }

    pub(crate) fn was_read(&mut self, batch: &RawBatch) {
        self.read = self.read.max(batch.end);
    }

    /// Takes the next batches of the stream, publishes their new commands, and then answers those of this process.
    pub(crate) fn commit(&mut self, batches: Vec<RawBatch>) -> Result<(), Error> {
        let mut runs = vec![];
        for batch in batches {
            let next = self.next.entry(batch.origin).or_default();
            if batch.first > *next {
                let why = "the stream lacks commands that another process has seen in it: the algorithm is no replicated log";
                return Err(Error::Failed(why.into()));
            }
            if batch.end > *next {
                let run = Run { repeated: std::mem::replace(next, batch.end) - batch.first, index: self.count, batch };
                self.count = run.end();
                runs.push(run);
            }
        }
        if runs.is_empty() {
            return Ok(());
        }
        let readers = self.feed.extend(&runs);
        let mut answers = vec![];
        for run in runs.iter().filter(|run| run.batch.origin == self.origin) {
            answers.extend((run.index..run.end()).zip(self.queue.drain(..(run.end() - run.index) as usize)));
            self.first = run.batch.end;
        }
        // The last one first: a caller that waits for its commands in order then wakes once.
        answers.into_iter().rev().for_each(|(index, (_, mut ticket))| ticket.answer(Ok(index)));
        drop(readers);
        Ok(())
    }

    /// Answers the overdue commands. One that was in a batch stays queued, because the later ones must not leave a gap.
    pub(crate) fn expire(&mut self, now: u64) {
        let mut kept = self.offered - self.first;
        self.queue.retain_mut(|(_, ticket)| {
            let was_offered = kept > 0;
            kept = kept.saturating_sub(1);
            if !ticket.is_overdue(now) {
                return true;
            }
            ticket.answer(Err(if was_offered { Error::Unknown } else { timed_out() }));
            was_offered
        });
    }

    /// Answers all commands: no further one will be committed here.
    pub(crate) fn abort(&mut self, error: &Error) {
        for (number, (_, mut ticket)) in (self.first..).zip(self.queue.drain(..)) {
            ticket.answer(Err(if number < self.offered { Error::Unknown } else { error.clone() }));
        }
    }
}

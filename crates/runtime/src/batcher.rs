//! The commands of this process, from `submit` until they are in the stream. For example, if a
//! batch with the commands 0..2 is lost, the next one has 0..5.

use crate::applier::Applier;
use crate::batch::RawBatch;
use crate::commands::{Feed, Run};
use crate::inbox::{Ticket, timed_out};
use crate::injected_bug::{Bug, injected};
use crate::payload::Content;
use crate::seal::Seal;
use crate::versions::Vocabulary;
use heardof_core::Pid;
use heardof_core::value::{digest_bytes, encoded};
use heardof_log::Error;
use heardof_node::Attempt;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// A batch is closed when it has this many bytes.
pub(crate) const MAX_BATCH: usize = 1 << 20;

/// Batches are repeated blindly until they have this many bytes together. They may be in a log
/// already and only lack a commit, and copies would fill the disk and slow down the cluster further.
/// Empty batches are offered instead, until one is in the stream.
const REPEATED_AT_ONCE: usize = 64 << 10;

pub(crate) struct Batcher {
    origin: u64,
    /// This process, where members may lie.
    signer: Option<Pid>,
    /// How many further origins were derived from it.
    derived_origins: u64,
    /// The commands that are not in the durable stream yet, and the number of the first.
    queue: VecDeque<(Vec<u8>, Ticket<u64>)>,
    first: u64,
    /// The commands below this number are in the stream, though perhaps not durably.
    streamed: u64,
    /// The commands below this number were in a batch, so they may be executed. Later ones have no
    /// fixed number yet.
    offered: u64,
    /// The commands below this number were in a batch that the algorithm has read.
    read: u64,
    /// The bytes that the algorithm has read since the stream last had a batch of this process.
    uncommitted: usize,
    /// An empty batch that has to reach the stream, and whether the algorithm has read it.
    barrier: Option<(RawBatch, Attempt)>,
    /// For each signer and origin with a command in the stream, the number of its next new one.
    next: BTreeMap<(Option<Pid>, u64), u64>,
    /// The number of commands in the stream.
    count: u64,
    pub(crate) feed: Arc<Feed>,
    appliers: Vec<Applier>,
    pub(crate) seal: Seal,
}

impl Batcher {
    pub(crate) fn new(origin: u64) -> Batcher {
        let (queue, next, feed) = (VecDeque::new(), BTreeMap::new(), Arc::default());
        Batcher {
            origin,
            signer: None,
            derived_origins: 0,
            queue,
            first: 0,
            streamed: 0,
            offered: 0,
            read: 0,
            uncommitted: 0,
            barrier: None,
            next,
            count: 0,
            feed,
            appliers: vec![],
            seal: Seal::default(),
        }
    }

    /// Makes it skip misnumbered batches. All batches have to pass the [notary](crate::notary).
    pub(crate) fn expect_liars(&mut self, me: Pid, vocabulary: Vocabulary) {
        self.signer = Some(me);
        self.feed.expect_liars(vocabulary);
    }

    /// The following commands have this version.
    pub(crate) fn set_version(&self, version: u64) {
        self.feed.set_version(self.count, version);
    }

    /// Runs `applier` now, and after each commit.
    pub(crate) fn add_applier(&mut self, mut applier: Applier) {
        if applier.run() {
            self.appliers.push(applier);
        }
    }

    /// Tells the readers and appliers that no command follows.
    pub(crate) fn end_stream(&mut self, error: &Error) {
        self.appliers.drain(..).for_each(|mut applier| applier.fail(error.clone()));
        self.feed.end(error);
    }

    pub(crate) fn push(&mut self, command: Vec<u8>, mut ticket: Ticket<u64>) {
        match self.seal.refusal() {
            Some(refusal) => ticket.answer(Err(refusal)),
            None => self.queue.push_back((command, ticket)),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.queue.is_empty()
    }

    fn unstreamed(&self) -> impl ExactSizeIterator<Item = &(Vec<u8>, Ticket<u64>)> + Clone {
        self.queue.iter().skip((self.streamed - self.first) as usize)
    }

    /// An origin that no batch has had. It is as random as that of this process.
    pub(crate) fn new_origin(&mut self) -> u64 {
        self.derived_origins += 1;
        digest_bytes(&encoded(&(self.origin, self.derived_origins)))
    }

    /// Commits an empty batch, as a new Raft leader commits a no-op. Every command that any process
    /// has acknowledged until now precedes it in the stream. `origin` must be new, so that no earlier
    /// batch is taken for it.
    pub(crate) fn raise_barrier(&mut self, origin: u64) {
        self.barrier = Some((RawBatch::new(origin, 0, std::iter::empty()), Attempt::First));
    }

    pub(crate) fn drop_barrier(&mut self) {
        self.barrier = None;
    }

    fn is_barrier(&self, batch: &RawBatch) -> bool {
        self.barrier.as_ref().is_some_and(|(barrier, _)| self.is_own(batch, barrier.origin))
    }

    /// Whether `batch` has this origin of this process. Another signer has origins of its own.
    fn is_own(&self, batch: &RawBatch, origin: u64) -> bool {
        batch.origin == origin && (batch.signer.is_none() || batch.signer == self.signer)
    }

    /// Whether the next unsigned batch has the origin of this process, and commands or numbers that
    /// it has not offered. All earlier batches must be committed.
    pub(crate) fn is_forged(&self, batch: &RawBatch) -> bool {
        if batch.origin != self.origin || batch.is_seal() || batch.end <= self.first {
            return false;
        }

        let mut position = batch.start();
        let commands = std::iter::from_fn(|| batch.command(&mut position));
        let new = commands.skip(self.first.saturating_sub(batch.first) as usize);
        batch.first > self.first
            || batch.end > self.offered
            || new.zip(&self.queue).any(|(found, (own, _))| found != &own[..])
    }

    /// Continues under a new origin, because a forgery has taken numbers of this one. Nobody can
    /// tell what becomes of the offered commands.
    pub(crate) fn abandon_origin(&mut self) {
        for (_, mut ticket) in self.queue.drain(..(self.offered - self.first) as usize) {
            ticket.answer(Err(Error::Unknown));
        }

        self.origin = self.new_origin();
        (self.first, self.streamed, self.offered, self.read) = (0, 0, 0, 0);
        self.uncommitted = 0;
    }

    /// Whether nothing is left to offer of a batch that this process has made.
    pub(crate) fn is_settled(&self, batch: &RawBatch) -> bool {
        if batch.is_seal() {
            self.seal.batch().is_none()
        } else if batch.origin == self.origin {
            batch.end <= self.streamed
        } else {
            !self.is_barrier(batch)
        }
    }

    fn is_in_doubt(&self) -> bool {
        self.uncommitted > REPEATED_AT_ONCE
    }

    /// The seal, or else the oldest commands as a batch, or else the barrier.
    pub(crate) fn batch(&mut self) -> Option<(RawBatch, Attempt)> {
        if let Some(seal) = self.seal.batch() {
            return Some(seal);
        }
        if self.is_in_doubt() && self.streamed < self.read {
            return Some((
                RawBatch::new(self.origin, self.streamed, std::iter::empty()),
                Attempt::Retry,
            ));
        }
        let mut bytes = 0;
        let has_room = |(command, _): &&(Vec<u8>, _)| {
            let before = bytes;
            bytes += size_of::<u32>() + command.len();
            before < MAX_BATCH
        };
        let count = self.unstreamed().take_while(has_room).count();
        if count == 0 {
            return self.barrier.clone();
        }
        let batch = RawBatch::new(
            self.origin,
            self.streamed,
            self.unstreamed().take(count).map(|(command, _)| &command[..]),
        );
        self.offered = self.offered.max(batch.end);
        Some((batch, if self.streamed < self.read { Attempt::Retry } else { Attempt::First }))
    }

    /// Whether a batch that waits to be read should be replaced. It grows by a quarter at least, so
    /// that copying stays linear.
    pub(crate) fn outdates(&self, batch: &RawBatch) -> bool {
        if batch.is_seal() {
            return self.seal.batch().is_none();
        }
        if batch.origin != self.origin {
            return !self.is_barrier(batch) || self.unstreamed().next().is_some();
        }

        let count = (batch.end - batch.first) as usize;
        let is_full = batch.bytes().len() >= MAX_BATCH;
        batch.first < self.streamed
            || (!self.is_in_doubt() && !is_full && self.unstreamed().len() > count + count / 4)
    }

    pub(crate) fn was_read(&mut self, batch: &RawBatch) {
        if batch.is_seal() {
            return self.seal.was_read();
        }
        if !self.seal.is_committed() {
            self.read = self.read.max(batch.end);
        }
        if self.is_barrier(batch) {
            self.barrier = Some((batch.clone(), Attempt::Retry));
        } else if self.streamed < batch.end {
            self.uncommitted += batch.bytes().len();
        }
    }

    /// Notes the next batch of the stream, before it is durable. The next batch of this process can
    /// then share that sync. It leaves no gap, because no peer hears of it before the sync.
    pub(crate) fn note_streamed(&mut self, batch: &RawBatch) {
        if batch.is_seal() {
            self.seal.note_streamed();
        } else if self.is_own(batch, self.origin) {
            self.uncommitted = 0;
            self.streamed = self.streamed.max(batch.end);
        } else if self.is_barrier(batch) {
            self.drop_barrier();
        }
    }

    /// Takes the batches that were noted and are durable now.
    pub(crate) fn commit(&mut self, mut batches: Vec<RawBatch>) -> Result<(), Error> {
        if self.seal.is_committed() {
            return Ok(());
        }
        let Some(at) = batches.iter().position(RawBatch::is_seal) else {
            return self.publish(batches);
        };

        let by = batches[at].origin;
        batches.truncate(at);
        self.publish(batches)?;
        self.feed.seal(self.count);
        self.seal.commit(by);

        // All processes ignore what follows the seal, so even an offered command is not executed.
        self.offered = self.first;
        self.abort(&self.seal.refusal().expect("the seal is committed"));
        Ok(())
    }

    /// Publishes the new commands of these batches, and then answers those of this process.
    fn publish(&mut self, batches: Vec<RawBatch>) -> Result<(), Error> {
        let mut runs = vec![];
        for batch in batches {
            // A process keeps its numbers when it begins to sign.
            let source = (batch.signer, batch.origin);
            let initial = if batch.signer.is_some() { batch.first } else { 0 };
            let next = self.next.get(&source).copied().unwrap_or(initial);
            if batch.first > next {
                if self.signer.is_some() && !injected(Bug::GapStops) {
                    continue;
                }
                let why = "the stream lacks commands that another process has seen in it: the \
                           algorithm is no replicated log";
                return Err(Error::Failed(why.into()));
            }
            if batch.end > next {
                self.next.insert(source, batch.end);
                let run = Run { repeated: next - batch.first, index: self.count, batch };
                self.count = run.end();
                runs.push(run);
            }
        }
        if runs.is_empty() {
            return Ok(());
        }
        let readers = self.feed.extend(&runs);
        self.appliers.retain_mut(Applier::run);

        let mut answers = vec![];
        runs.retain(|run| self.is_own(&run.batch, self.origin));
        for run in runs {
            answers.extend(
                (run.index..run.end()).zip(self.queue.drain(..(run.end() - run.index) as usize)),
            );
            self.first = run.batch.end;
        }
        // The last one first: a caller that waits for its commands in order then wakes once.
        answers.into_iter().rev().for_each(|(index, (_, mut ticket))| ticket.answer(Ok(index)));
        drop(readers);
        Ok(())
    }

    /// Answers the overdue commands. One that was in a batch stays queued, because the later ones
    /// must not leave a gap.
    pub(crate) fn expire(&mut self, now: u64) {
        self.seal.expire(now);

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
        self.drop_barrier();
        self.seal.abort();
        for (number, (_, mut ticket)) in (self.first..).zip(self.queue.drain(..)) {
            ticket.answer(Err(if number < self.offered { Error::Unknown } else { error.clone() }));
        }

        // Nothing is repeated, and later commands were never offered.
        self.read = self.first;
        self.offered = self.first;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inbox::Inbox;

    fn with_command(bytes: usize) -> Batcher {
        let (mut batcher, inbox, mut tickets) = (Batcher::new(7), Inbox::new(1), vec![]);
        drop(inbox.push::<u64>(bytes, None, |ticket| ticket));
        inbox.take(&mut tickets, None);
        batcher.push(vec![0; bytes], tickets.remove(0));
        batcher
    }

    /// The next batch, which the algorithm reads.
    fn attempt(batcher: &mut Batcher) -> RawBatch {
        let (batch, _) = batcher.batch().unwrap();
        batcher.was_read(&batch);
        batch
    }

    #[test]
    fn a_large_batch_is_repeated_only_after_an_empty_one_was_committed() {
        let mut small = with_command(10);
        assert_eq!([(); 2].map(|()| attempt(&mut small).end), [1, 1]);
        let mut large = with_command(REPEATED_AT_ONCE);
        let [lost, _, empty] = [(); 3].map(|()| attempt(&mut large));
        assert_eq!((lost.end, empty.end), (1, 0));
        large.note_streamed(&empty);
        large.commit(vec![empty]).unwrap();
        assert_eq!(attempt(&mut large), lost);
        large.note_streamed(&lost);
        large.commit(vec![lost.clone(), lost]).unwrap();
        assert_eq!((large.count, large.batch()), (1, None));
    }

    #[test]
    fn the_copies_of_a_waiting_command_are_bounded() {
        let mut batcher = with_command(REPEATED_AT_ONCE / 4);
        assert_eq!((0..100).map(|_| attempt(&mut batcher).end).sum::<u64>(), 4);
    }

    #[test]
    fn a_barrier_is_offered_until_it_is_committed_itself() {
        let mut batcher = with_command(10);
        let earlier = attempt(&mut batcher);
        batcher.raise_barrier(8);
        batcher.note_streamed(&earlier);
        batcher.commit(vec![earlier]).unwrap();

        let barrier = attempt(&mut batcher);
        assert_eq!(batcher.batch(), Some((barrier.clone(), Attempt::Retry)));
        batcher.note_streamed(&barrier);
        batcher.commit(vec![barrier.clone()]).unwrap();
        assert!(batcher.outdates(&barrier));
        assert_eq!((batcher.count, batcher.batch()), (1, None));
    }

    #[test]
    fn nothing_is_offered_after_the_algorithm_has_halted() {
        let mut batcher = with_command(REPEATED_AT_ONCE);
        attempt(&mut batcher);
        batcher.abort(&Error::Closed);
        assert_eq!(batcher.batch(), None);
    }

    #[test]
    fn a_seal_is_repeated_until_one_is_committed_and_nothing_counts_after_that() {
        let mut batcher = with_command(10);
        let late = attempt(&mut batcher);
        let inbox = Inbox::new(1);
        let sealed = inbox.push(0, None, |ticket| batcher.seal.request(Pid::new(0), ticket));
        let own = attempt(&mut batcher);
        assert_eq!(batcher.batch(), Some((own.clone(), Attempt::Retry)));

        let early = RawBatch::new(8, 0, [&b"early"[..]].into_iter());
        for batches in [vec![early, RawBatch::seal(Pid::new(1)), late.clone()], vec![late, own]] {
            batches.iter().for_each(|batch| batcher.note_streamed(batch));
            batcher.commit(batches).unwrap();
            assert_eq!((batcher.count, batcher.batch(), batcher.is_empty()), (1, None, true));
        }
        assert!(sealed.wait().is_err_and(|error| error.to_string().contains("p1 has sealed")));
    }

    #[test]
    fn a_gap_in_the_stream_is_an_error() {
        assert!(
            Batcher::new(7)
                .commit(vec![RawBatch::new(8, 1, [&b"second"[..]].into_iter())])
                .is_err()
        );
    }
}

//! When the driver of a long-lived node offers a request, retries it, and reports what was
//! committed.
//!
//! ```text
//!   propose ─► announced ─► unread ─► read ─┬─► retry due ─► propose ..
//!              (if large)                   └─► delivered    (a request that is never retried)
//!
//!   stream  │ reported │ durable │ scanned, but a crash may revoke it │ not scanned │
//! ```
//!
//! For example, the runtime proposes a batch, scans the stream until the batch is there, and answers
//! its callers when [`Proposer::pop_durable`] returns it. Batching and seals are the caller's.

use crate::injected_bug::{Bug, injected};
use crate::{Attempt, Hosted, NoApp, Node, Offer, Status};
use heardof_core::process::Process;
use std::collections::VecDeque;

/// A request of more bytes is announced to the peers before the node gets it.
pub const MAX_UNANNOUNCED_BYTES: usize = 256 << 10;

/// Whether a request is offered again if the algorithm reads it but does not commit it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Retries {
    /// The request has no id, so a copy would be executed again.
    Never,
    /// The caller drops the copies in the stream.
    Always,
    /// The same, but only while a [majority](Proposer::set_majority) answers. An algorithm may
    /// queue every copy, and without a majority nothing frees them.
    WithMajority,
}

/// A request for the algorithm.
#[derive(Debug)]
pub struct Proposal<R, T> {
    /// What the algorithm reads.
    pub request: R,
    /// What the caller remembers of it while it is [open](Proposer::open).
    pub tag: T,
    /// Its encoded size, or 0 if it must not wait for an announcement.
    pub bytes: usize,
    /// Whether the algorithm has read its content before.
    pub attempt: Attempt,
    /// Whether it may be retried.
    pub retries: Retries,
}

/// What became of the open request.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Progress {
    /// There is none.
    Idle,
    /// The node gets it when its announcement was [sent](Proposer::handle_sent).
    Announced,
    /// The algorithm has not read it in a completed round.
    Unread(Attempt),
    /// The algorithm has read it, and may still commit it.
    Read,
    /// It has had its chance. The caller proposes its content again.
    RetryDue,
    /// The algorithm has read a request that is never retried, and no crash can undo that.
    Delivered {
        /// In this round.
        round: u64,
    },
}

/// A stream has lost elements, so the algorithm is no replicated log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Shrunk {
    /// The earlier length.
    pub from: usize,
    /// The current length.
    pub to: usize,
}

/// What a [`Proposer`] uses of a long-lived [`Node`], which documents these methods.
#[expect(missing_docs, reason = "see `Node`")]
pub trait Target<R> {
    /// Returns false if the instance has halted or stopped, and so ignores the offer.
    fn handle_offer(&mut self, now: u64, request: Option<R>, attempt: Attempt) -> bool;
    fn announce_request(&mut self, now: u64, bytes: usize);
    fn offer(&self) -> Offer;
    fn is_retry_due(&self, now: u64) -> bool;
    fn is_durable(&self) -> bool;
    fn is_stream_durable(&self) -> bool;
    fn request_sync(&mut self) -> bool;
}

/// The open request of a node, and the entries of its stream until they are reported. `R` is the
/// request, `T` its [tag](Proposal::tag), and `E` an entry as the caller reports it.
#[derive(Debug)]
pub struct Proposer<R, T, E> {
    open: Option<Open<R, T>>,
    has_majority: bool,
    /// How many elements of the stream were scanned. An element may hold any number of entries.
    scanned: usize,
    /// Their entries that were not reported yet. No crash can revoke the first `durable` of them.
    unreported: VecDeque<E>,
    durable: usize,
}

#[derive(Debug)]
struct Open<R, T> {
    tag: T,
    attempt: Attempt,
    retries: Retries,
    stage: Stage<R>,
}

#[derive(Debug)]
enum Stage<R> {
    Announced(R),
    /// [`Node::offer`] describes this request.
    Offered,
    /// The instance has ended, and [`Node::offer`] still describes an earlier request.
    Ignored,
}

impl<R> Stage<R> {
    fn offer(node: &mut (impl Target<R> + ?Sized), now: u64, request: R, attempt: Attempt) -> Self {
        if node.handle_offer(now, Some(request), attempt) { Stage::Offered } else { Stage::Ignored }
    }
}

/// Takes the entries that a [scan](Proposer::scan) finds.
#[derive(Debug)]
pub struct NewEntries<'a, E>(&'a mut VecDeque<E>);

impl<E> NewEntries<'_, E> {
    /// Adds the next entry.
    pub fn push(&mut self, entry: E) {
        self.0.push_back(entry);
    }
}

impl<R, T, E> Default for Proposer<R, T, E> {
    fn default() -> Self {
        let unreported = VecDeque::new();
        Proposer { open: None, has_majority: true, scanned: 0, unreported, durable: 0 }
    }
}

impl<R, T, E> Proposer<R, T, E> {
    /// Whether a majority answers, for [`Retries::WithMajority`].
    pub fn set_majority(&mut self, has_majority: bool) {
        self.has_majority = has_majority;
    }

    /// The tag of the open request.
    pub fn open(&self) -> Option<&T> {
        self.open.as_ref().map(|open| &open.tag)
    }

    /// The same, to change it.
    pub fn open_mut(&mut self) -> Option<&mut T> {
        self.open.as_mut().map(|open| &mut open.tag)
    }

    /// Forgets the open request, because it is committed, delivered or given up. If it is unread,
    /// the node keeps it until the next [`propose`](Self::propose) or [`withdraw`](Self::withdraw).
    pub fn close(&mut self) -> Option<T> {
        self.open.take().map(|open| open.tag)
    }

    /// What became of the open request.
    pub fn progress(&self, node: &(impl Target<R> + ?Sized), now: u64) -> Progress {
        let Some(open) = &self.open else { return Progress::Idle };
        let round = match open.stage {
            Stage::Announced(_) => return Progress::Announced,
            Stage::Ignored => return Progress::Unread(open.attempt),
            Stage::Offered => match node.offer() {
                Offer::Read { round } => round,
                Offer::Waiting | Offer::Empty => return Progress::Unread(open.attempt),
            },
        };

        match open.retries {
            Retries::Never if node.is_durable() || injected(Bug::AckBeforeSync) => {
                Progress::Delivered { round }
            }
            Retries::Always if node.is_retry_due(now) => Progress::RetryDue,
            Retries::WithMajority if self.has_majority && node.is_retry_due(now) => {
                Progress::RetryDue
            }
            _ => Progress::Read,
        }
    }

    /// Opens a request in the place of the last one. The algorithm may still read that one in its
    /// current round.
    ///
    /// # Panics
    /// If a request that is never retried is open: its caller would not learn the outcome.
    pub fn propose(
        &mut self,
        node: &mut (impl Target<R> + ?Sized),
        now: u64,
        proposal: Proposal<R, T>,
    ) {
        let Proposal { request, tag, bytes, attempt, retries } = proposal;
        assert!(
            self.open.as_ref().is_none_or(|open| open.retries != Retries::Never),
            "a request without an id is closed before the next one is proposed"
        );

        let stage = if bytes > MAX_UNANNOUNCED_BYTES {
            // Persisting the request may take longer than the peers would wait.
            node.handle_offer(now, None, Attempt::Retry);
            node.announce_request(now, bytes);
            Stage::Announced(request)
        } else {
            Stage::offer(node, now, request, attempt)
        };
        self.open = Some(Open { tag, attempt, retries, stage });
    }

    /// Takes back and closes a request that the algorithm has not read.
    pub fn withdraw(&mut self, node: &mut (impl Target<R> + ?Sized), now: u64) {
        let is_unread = node.offer() == Offer::Waiting;
        self.open.take_if(|open| is_unread || !matches!(open.stage, Stage::Offered));
        if is_unread {
            node.handle_offer(now, None, Attempt::Retry);
        }
    }

    /// The node's frames have left. Returns whether it has got an announced request.
    #[inline]
    pub fn handle_sent(&mut self, node: &mut (impl Target<R> + ?Sized), now: u64) -> bool {
        let Some(open) =
            self.open.as_mut().filter(|open| matches!(open.stage, Stage::Announced(_)))
        else {
            return false;
        };
        if let Stage::Announced(request) = std::mem::replace(&mut open.stage, Stage::Ignored) {
            open.stage = Stage::offer(node, now, request, open.attempt);
        }
        true
    }

    /// Takes the new entries of the stream. `read` gets the index of the first new element, adds
    /// the entries from there on, and returns the length of the stream.
    ///
    /// # Errors
    /// If the stream is shorter than at the last scan.
    pub fn scan(
        &mut self,
        node: &(impl Target<R> + ?Sized),
        read: impl FnOnce(usize, &mut NewEntries<'_, E>) -> usize,
    ) -> Result<(), Shrunk> {
        let known = self.unreported.len();
        let length = read(self.scanned, &mut NewEntries(&mut self.unreported));
        if length < self.scanned {
            return Err(Shrunk { from: self.scanned, to: length });
        }
        assert!(
            length > self.scanned || self.unreported.len() == known,
            "new entries come from new elements of the stream"
        );

        self.scanned = length;
        self.update_durable(node);
        Ok(())
    }

    /// Notes a sync or a receipt. A [scan](Self::scan) does that too.
    #[inline]
    pub fn update_durable(&mut self, node: &(impl Target<R> + ?Sized)) {
        // The scanned elements are a prefix of the node's stream, so they are durable if it is.
        if self.awaits_sync() && (node.is_stream_durable() || injected(Bug::AckBeforeSync)) {
            self.durable = self.unreported.len();
        }
    }

    /// How many elements of the stream were scanned.
    pub fn scanned(&self) -> usize {
        self.scanned
    }

    /// The scanned entries that were not reported. A crash may revoke them, so they may only decide
    /// what to propose next.
    pub fn unreported(&self) -> impl ExactSizeIterator<Item = &E> {
        self.unreported.iter()
    }

    /// Whether there is an entry to [report](Self::pop_durable).
    pub fn has_durable(&self) -> bool {
        self.durable > 0
    }

    /// The next entry that no crash can revoke.
    #[inline]
    pub fn pop_durable(&mut self) -> Option<E> {
        self.has_durable().then(|| self.report_next())
    }

    /// Ends the node's deferral of syncs if an entry or a delivery waits for one. Returns whether
    /// the node has more to write now.
    #[inline]
    pub fn request_sync(&self, node: &mut (impl Target<R> + ?Sized)) -> bool {
        let awaits_delivery = |open: &Open<R, T>| {
            open.retries == Retries::Never && matches!(node.offer(), Offer::Read { .. })
        };
        (self.awaits_sync() || self.open.as_ref().is_some_and(awaits_delivery))
            && node.request_sync()
    }

    fn awaits_sync(&self) -> bool {
        self.durable < self.unreported.len()
    }

    /// The only way in which an entry leaves.
    fn report_next(&mut self) -> E {
        assert!(self.durable > 0, "a reported entry is durable");
        assert!(self.durable <= self.unreported.len(), "the durable entries were scanned");
        self.durable -= 1;
        self.unreported.pop_front().expect("a durable entry was scanned")
    }
}

impl<P: Process> Target<P::Request> for Node<P> {
    fn handle_offer(&mut self, now: u64, request: Option<P::Request>, attempt: Attempt) -> bool {
        let is_live = self.status(0) == Some(Status::Running);
        Node::handle_offer(self, now, request, attempt, &mut NoApp);
        is_live
    }
    fn announce_request(&mut self, now: u64, bytes: usize) {
        Node::announce_request(self, now, bytes);
    }
    fn offer(&self) -> Offer {
        Node::offer(self)
    }
    fn is_retry_due(&self, now: u64) -> bool {
        Node::is_retry_due(self, now)
    }
    fn is_durable(&self) -> bool {
        Node::is_durable(self)
    }
    fn is_stream_durable(&self) -> bool {
        Node::is_stream_durable(self)
    }
    fn request_sync(&mut self) -> bool {
        Node::request_sync(self)
    }
}

/// For a node behind a trait object.
impl<P: Process> Target<P::Request> for Hosted<P, NoApp> {
    fn handle_offer(&mut self, now: u64, request: Option<P::Request>, attempt: Attempt) -> bool {
        Target::handle_offer(&mut self.node, now, request, attempt)
    }
    fn announce_request(&mut self, now: u64, bytes: usize) {
        self.node.announce_request(now, bytes);
    }
    fn offer(&self) -> Offer {
        self.node.offer()
    }
    fn is_retry_due(&self, now: u64) -> bool {
        self.node.is_retry_due(now)
    }
    fn is_durable(&self) -> bool {
        self.node.is_durable()
    }
    fn is_stream_durable(&self) -> bool {
        self.node.is_stream_durable()
    }
    fn request_sync(&mut self) -> bool {
        self.node.request_sync()
    }
}

#[cfg(test)]
mod tests;

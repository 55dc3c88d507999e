//! Drives the one instance of a long-lived algorithm: offers it requests, one at a time, and
//! reports its durable states. For example, `submit` becomes a batch in the node's slot, and is
//! answered when the stream has that batch.

use crate::applier::Applier;
use crate::batch::{Batch, RawBatch};
use crate::batcher::Batcher;
use crate::callers::{Caller, Callers, until_read};
use crate::event::Event;

use crate::inbox::{Ticket, timed_out};
use crate::notary::{Notary, Offers};
use crate::payload::Content;
use crate::service::Work;
use heardof_core::ir::typed::Typed;
use heardof_core::value::{Value, decode_all, encoded};
use heardof_core::{Datum, Pid, Process};
use heardof_log::Error;
use heardof_log::internal::panic_message;
use heardof_node::ghosts::Ghosts;
use heardof_node::meter::NeededTurn;
use heardof_node::operations::{Unserved, served_object};
use heardof_node::proposer::{Progress, Proposal, Proposer, Retries, Shrunk};
use heardof_node::{
    Alarm, App, Attempt, InstanceId, Join, NoApp, Node, Notice, Status, agreed_stream,
};
use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

const INSTANCE: InstanceId = 0;

pub enum Job<P: Process> {
    Request(P::Request, Ticket<()>),
    Call(Datum, Box<dyn Caller>),
    /// An encoded command, and how a batch becomes a request.
    Command(Vec<u8>, Ticket<u64>, Wrap<P>),
    Watch(Box<dyn Watch<P>>),
    Apply(Applier),
    Seal(Ticket<()>),
}

pub struct Wrap<P: Process>(pub(crate) fn(RawBatch) -> P::Request);

impl<P: Process> Wrap<P> {
    /// The conversion for a process that has not submitted a command, and so has no type for them.
    /// `None` unless the requests are batches.
    fn by_encoding() -> Option<Wrap<P>> {
        let request: P::Request = decode_all(&encoded(&Batch::<()>::default())).ok()?;
        let mut is_batch = false;
        request.visit(&mut |part| is_batch |= part.is::<RawBatch>());

        is_batch.then_some(Wrap(|batch| {
            decode_all(&encoded(&Batch::<()>::of(batch))).expect("the requests are batches")
        }))
    }
}

/// A caller that waits for a state.
pub trait Watch<P>: Send {
    /// Returns whether it goes on waiting.
    fn look(&mut self, state: &P) -> bool;
    /// Returns whether it goes on waiting.
    fn tick(&mut self, now: u64) -> bool;
    fn fail(&mut self, error: Error);
}

pub(crate) struct Watcher<F, T>(pub(crate) F, pub(crate) Ticket<T>);

impl<P, T: Send, F: FnMut(&P) -> Option<T> + Send> Watch<P> for Watcher<F, T> {
    fn look(&mut self, state: &P) -> bool {
        if self.1.is_abandoned() {
            return false;
        }

        // The function only reads the state, so a panic leaves it whole.
        let seen = catch_unwind(AssertUnwindSafe(|| self.0(state)))
            .map_err(|panic| Error::Panicked(panic_message(&*panic)));
        seen.transpose().map(|answer| self.1.answer(answer)).is_none()
    }
    fn tick(&mut self, now: u64) -> bool {
        if self.1.is_overdue(now) {
            self.1.answer(Err(timed_out()));
        }
        !self.1.is_abandoned()
    }
    fn fail(&mut self, error: Error) {
        self.1.answer(Err(error));
    }
}

/// The request that the node has.
enum Open {
    Request(Ticket<()>),
    /// Without its signature.
    Batch(RawBatch),
    /// An introduction or an announcement.
    OfNotary(Offers),
}

/// What the instance starts with.
pub(crate) struct Initial<P: Process> {
    pub(crate) typed: Arc<Typed>,
    pub(crate) parameters: P::Parameters,
    pub(crate) input: P::Input,
    /// The members of the round barrier.
    pub(crate) barrier: Vec<Pid>,
    pub(crate) keeps_ghosts: bool,
}

pub(crate) struct Driver<P: Process> {
    me: Pid,
    /// `None` once the instance has started.
    initial: Option<Initial<P>>,
    requests: VecDeque<(P::Request, Ticket<()>)>,
    /// It has had such a request. Nothing shows when the algorithm is done with one.
    has_plain_requests: bool,
    /// They replace the requests if the algorithm is `Linearizable`.
    callers: Callers,
    pub(crate) batcher: Batcher,
    /// `None` unless members may lie.
    notary: Option<Notary>,
    event: Option<Event>,
    wrap: Option<Wrap<P>>,
    proposer: Proposer<P::Request, Open, RawBatch>,
    watches: Vec<Box<dyn Watch<P>>>,
    /// The round whose state all watches have seen.
    watched: Option<u64>,
    /// The length of the scanned batches.
    scanned_bytes: usize,
    has_majority: bool,
}

impl<P: Process> Driver<P> {
    pub(crate) fn new(
        me: Pid,
        initial: Initial<P>,
        origin: u64,
        notary: Option<Notary>,
    ) -> Driver<P> {
        Driver {
            me,
            initial: Some(initial),
            requests: VecDeque::new(),
            has_plain_requests: false,
            callers: Callers::default(),
            batcher: Batcher::new(origin),
            notary,
            event: None,
            wrap: Wrap::by_encoding(),
            proposer: Proposer::default(),
            watches: vec![],
            watched: None,
            scanned_bytes: 0,
            has_majority: true,
        }
    }

    /// Takes the new batches of the stream, and closes the open batch if it is among them.
    fn scan(&mut self, node: &Node<P>, state: &P) -> Result<(), Error> {
        let Some(stream) = state.heardof_stream() else { return Ok(()) };
        let own = match self.proposer.open() {
            Some(Open::Batch(own)) => Some((own.origin, own.end)),
            _ => None,
        };

        let mut has_own = false;
        let scanned = self.proposer.scan(node, |from, batches| {
            for index in from..stream.length() {
                stream.visit_element(index, &mut |part| {
                    let Some(batch) = part.downcast_ref::<RawBatch>() else { return };
                    self.scanned_bytes += batch.bytes().len();
                    batches.push(batch.clone());

                    // The notary judges a batch when it is durable.
                    if self.notary.is_none() {
                        self.batcher.note_streamed(batch);
                        has_own |= own.is_some_and(|(origin, end)| {
                            origin == batch.origin && end <= batch.end
                        });
                    }
                });
            }
            stream.length()
        });
        if has_own {
            self.proposer.close();
        }

        scanned.map_err(|Shrunk { from, to }| {
            Error::Failed(format!(
                "the output has shrunk from {from} to {to} elements, but a stream may only grow"
            ))
        })
    }

    /// Reports a stream that was just scanned, and is durable.
    fn report_stream(&mut self, node: &mut Node<P>) -> Result<(), Error> {
        let batches: Vec<RawBatch> = std::iter::from_fn(|| self.proposer.pop_durable()).collect();
        assert_eq!(self.proposer.unreported().len(), 0, "the whole stream is durable");

        node.note_state_size(self.scanned_bytes);
        if self.wrap.is_none() {
            node.extend_history_from_stream();
            return Ok(());
        }

        batches.iter().for_each(|batch| node.extend_history(batch.origin, batch.end));
        self.commit(node, batches)
    }

    /// Commits the durable batches that count.
    fn commit(&mut self, node: &Node<P>, batches: Vec<RawBatch>) -> Result<(), Error> {
        let Some(notary) = &mut self.notary else { return self.batcher.commit(batches) };
        let has_judged = notary.commit(node.provenance(), batches, &mut self.batcher)?;

        let is_settled = match self.proposer.open() {
            Some(Open::Batch(batch)) => has_judged && self.batcher.is_settled(batch),
            Some(Open::OfNotary(offered)) => notary.offers(&self.batcher) != *offered,
            Some(Open::Request(_)) | None => false,
        };
        if is_settled {
            self.proposer.close();
        }
        Ok(())
    }

    /// Reports a durable state.
    fn report(&mut self, node: &mut Node<P>) -> Result<(), Error> {
        self.report_stream(node)?;
        if let Some(state) = node.state(INSTANCE) {
            self.watches.retain_mut(|watch| watch.look(state));
        }
        Ok(())
    }

    /// Closes the open request if it was delivered, has had its chance, or is outdated.
    fn close_finished(&mut self, node: &Node<P>, now: u64) {
        match (self.proposer.progress(node, now), self.proposer.open_mut()) {
            (Progress::Delivered { .. }, Some(Open::Request(ticket))) => ticket.answer(Ok(())),
            (Progress::RetryDue, Some(Open::Batch(batch))) => self.batcher.was_read(batch),
            (Progress::Unread(_), Some(Open::Batch(batch))) if self.batcher.outdates(batch) => {}
            (Progress::RetryDue, Some(Open::OfNotary(_))) => {}
            _ => return,
        }
        self.proposer.close();
    }

    /// The next batch as the algorithm gets it, and what is remembered of it.
    fn next_batch(&mut self) -> Option<(RawBatch, Open, Attempt)> {
        let Some(notary) = &mut self.notary else {
            let (batch, attempt) = self.batcher.batch()?;
            return Some((batch.clone(), Open::Batch(batch), attempt));
        };

        match notary.offers(&self.batcher) {
            Offers::Nothing => None,
            Offers::Introduction => {
                let (batch, attempt) = notary.introduction(&mut self.batcher);
                Some((batch, Open::OfNotary(Offers::Introduction), attempt))
            }
            offered @ Offers::Announcement(version) => {
                let (batch, attempt) = notary.announcement(version);
                Some((batch, Open::OfNotary(offered), attempt))
            }
            Offers::Unsigned | Offers::Signed => {
                let (batch, attempt) = self.batcher.batch()?;
                Some((notary.present(&batch), Open::Batch(batch), attempt))
            }
        }
    }

    /// Opens the next request. Returns whether there was one.
    fn propose(&mut self, node: &mut Node<P>, now: u64) -> bool {
        let proposal = if let Some((request, ticket)) = self.requests.pop_front() {
            // Its size is unknown without encoding it, so it is not announced.
            let tag = Open::Request(ticket);
            Proposal { request, tag, bytes: 0, attempt: Attempt::First, retries: Retries::Never }
        } else if let Some(Wrap(wrap)) = self.wrap
            && let Some((batch, tag, attempt)) = self.next_batch()
        {
            let bytes = batch.bytes().len();
            Proposal { request: wrap(batch), bytes, tag, attempt, retries: Retries::Always }
        } else {
            self.proposer.withdraw(node, now);
            return false;
        };
        self.proposer.propose(node, now, proposal);
        true
    }

    fn abort_requests(&mut self, error: &Error) {
        if let Some(Open::Request(mut ticket)) = self.proposer.close() {
            ticket.answer(Err(Error::Unknown));
        }
        self.requests.drain(..).for_each(|(_, mut ticket)| ticket.answer(Err(error.clone())));
        self.batcher.abort(error);
    }
}

fn needs_stream(method: &str) -> Error {
    Error::Refused(
        format!("`{method}` needs an `#[output]` field that is a `Vec` with the batches").into(),
    )
}

impl<P: Process> App<P> for Driver<P> {
    fn join(&mut self, _: InstanceId) -> Join<P> {
        Join::No
    }
    fn decided(&mut self, _: InstanceId, _: &P, _: Option<Pid>) {}
}

impl<P: Process> Work<P> for Driver<P> {
    type Job = Job<P>;

    fn before_recovery(&mut self, node: &mut Node<P>) {
        // `begin` reports an object that cannot be served.
        if let Some(Initial { typed, parameters, keeps_ghosts: false, .. }) = &self.initial
            && let Ok(object) = served_object(typed, P::faults(parameters))
        {
            node.bound_ghosts(Ghosts::of(typed, object.as_deref()));
        }
    }

    fn begin(&mut self, node: &mut Node<P>) -> Result<(), Error> {
        let Some(initial) = self.initial.take() else { return Ok(()) };
        let Initial { typed, parameters, input, barrier, .. } = initial;
        node.guard_stream(agreed_stream(&typed));
        if !typed
            .source
            .fields
            .iter()
            .any(|field| field.output && field.sort.as_sequence().is_some())
        {
            self.wrap = None;
        }

        self.notary.take_if(|_| self.wrap.is_none());
        if let Some(notary) = &self.notary {
            self.batcher.expect_liars(self.me, notary.vocabulary());
            self.event = notary.begin(|keys| node.declare_signers(keys))?.map(Event::Unsigned);
        }

        let unserved = |why: Unserved| Error::Failed(why.to_string());
        let object = served_object(&typed, P::faults(&parameters)).map_err(unserved)?;
        if node.status(INSTANCE).is_some() {
            // The first heartbeat has to show the recovered history.
            node.state(INSTANCE).map_or(Ok(()), |state| self.scan(node, state))?;
            self.report(node)?;
        } else {
            node.handle_propose(0, INSTANCE, parameters, input, &mut NoApp)
                .map_err(|error| Error::Failed(error.to_string()))?;
        }

        let Some(object) = object else { return Ok(()) };
        self.wrap = None;
        node.serve_object(object, &barrier, self.batcher.new_origin()).map_err(unserved)
    }

    fn accept(&mut self, job: Job<P>, node: &mut Node<P>, now: u64) {
        match job {
            Job::Call(operation, caller) => self.callers.accept(node, now, operation, caller),
            Job::Request(request, ticket) if node.operations().is_some() => {
                self.callers.accept(node, now, request.to_datum(), until_read(ticket));
            }
            Job::Command(_, mut ticket, _) if node.operations().is_some() => {
                ticket
                    .answer(Err(Error::Refused("a `Linearizable` algorithm takes `call`".into())));
            }
            Job::Request(request, mut ticket) => {
                ticket.is_overdue(now);
                self.requests.push_back((request, ticket));
                self.has_plain_requests = true;
            }
            Job::Command(_, mut ticket, _)
                if node.state(INSTANCE).is_some_and(|state| state.heardof_stream().is_none()) =>
            {
                ticket.answer(Err(needs_stream("submit")));
            }
            Job::Command(command, mut ticket, wrap) => {
                ticket.is_overdue(now);
                self.wrap = Some(wrap);
                self.batcher.push(command, ticket);
            }
            Job::Seal(mut ticket) if self.wrap.is_none() => {
                ticket.answer(Err(needs_stream("seal")))
            }
            Job::Seal(ticket) => self.batcher.seal.request(self.me, ticket),
            Job::Apply(applier) => self.batcher.add_applier(applier),
            Job::Watch(watch) => {
                self.watched = None;
                self.watches.push(watch);
            }
        }
    }

    fn advance(&mut self, node: &mut Node<P>, now: u64) -> Result<bool, Error> {
        // The state of a stopped instance may be half updated. Its alarm ends the process.
        let is_whole = node.status(INSTANCE) != Some(Status::Stopped);
        let Some(state) = node.state(INSTANCE).filter(|_| is_whole) else { return Ok(false) };
        self.scan(node, state)?;
        if node.is_durable()
            && std::mem::replace(&mut self.watched, node.round(INSTANCE)) != self.watched
        {
            self.report(node)?;
        } else if self.proposer.has_durable() {
            self.report_stream(node)?;
        } else if self.notary.is_some() {
            // A heartbeat may have changed the provenance.
            self.commit(node, vec![])?;
        }

        // A batch that the notary has yet to judge may be the open one, which needs no retry then.
        let awaits_notary = self.notary.is_some() && self.proposer.unreported().len() > 0;
        if !awaits_notary {
            self.close_finished(node, now);
        }
        if node.is_durable() && node.status(INSTANCE) == Some(Status::Retired) {
            self.abort_requests(&Error::Refused("the algorithm has halted".into()));
        }

        let has_offered = match node.operations() {
            Some(_) => self.callers.advance(node, now),
            None => self.proposer.open().is_none() && self.propose(node, now),
        };
        // A watch sees only durable states.
        let syncs =
            self.proposer.request_sync(node) || !self.watches.is_empty() && node.request_sync();
        Ok(has_offered || syncs)
    }

    fn sent(&mut self, node: &mut Node<P>, now: u64) -> bool {
        self.proposer.handle_sent(node, now)
    }

    /// An unresponsive peer may have acknowledged a command that only it knows to be committed.
    fn notice(&mut self, notice: &Notice) {
        match notice {
            Notice::NoMajority(_) => self.has_majority = false,
            Notice::MajorityRestored => self.has_majority = true,
            Notice::Unresponsive(_) => {}
            _ => return,
        }

        if self.has_majority {
            let origin = self.batcher.new_origin();
            self.batcher.raise_barrier(origin);
        } else {
            self.batcher.drop_barrier();
        }
    }

    fn poll_event(&mut self) -> Option<Event> {
        self.event.take()
    }

    fn expire(&mut self, now: u64) {
        // The request stays open: the algorithm may have read it in the current round.
        if let Some(Open::Request(ticket)) = self.proposer.open_mut()
            && ticket.is_overdue(now)
        {
            ticket.answer(Err(Error::Unknown));
        }
        self.requests.retain_mut(|(_, ticket)| {
            let is_overdue = ticket.is_overdue(now);
            if is_overdue {
                ticket.answer(Err(timed_out()));
            }
            !is_overdue
        });
        self.callers.expire(now);
        self.batcher.expire(now);
        self.watches.retain_mut(|watch| watch.tick(now));
    }

    fn is_busy(&self) -> bool {
        matches!(self.proposer.open(), Some(Open::Request(_)))
            || !self.requests.is_empty()
            || !self.callers.is_empty()
            || !self.batcher.is_empty()
    }

    fn needed_turn(&self) -> NeededTurn {
        if !self.callers.is_empty() {
            NeededTurn::Next
        } else if self.has_plain_requests || self.is_busy() {
            NeededTurn::Any
        } else {
            NeededTurn::None
        }
    }

    fn alarm(&mut self, _: InstanceId, alarm: &Alarm) -> Result<(), Error> {
        Err(Error::Failed(alarm.to_string()))
    }

    fn end(&mut self, error: &Error, unaccepted: Vec<Job<P>>) {
        self.abort_requests(error);
        self.callers.abort();
        for job in unaccepted {
            match job {
                Job::Request(_, mut ticket) | Job::Seal(mut ticket) => {
                    ticket.answer(Err(error.clone()))
                }
                Job::Command(_, mut ticket, _) => ticket.answer(Err(error.clone())),
                Job::Call(_, mut caller) => caller.fail(error.clone()),
                Job::Watch(watch) => self.watches.push(watch),
                Job::Apply(mut applier) => applier.fail(error.clone()),
            }
        }
        self.watches.drain(..).for_each(|mut watch| watch.fail(error.clone()));
        self.batcher.end_stream(error);
    }
}

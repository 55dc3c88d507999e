//! The thread of a process: what is the same for long-lived algorithms and for instances. For
//! example, it completes `start` when the node is admitted, and gives open requests time to finish
//! after `close`.

use crate::event::Event;
use crate::inbox::Inbox;
use heardof_core::assumptions::Assumption;
use heardof_core::ir::typed::Typed;
use heardof_core::{Pid, Process};
use heardof_log::Error;
use heardof_log::internal::Sender;
use heardof_net::{Clients, Extensions, NetError, Refused, Service, Waker};
use heardof_node::keeper::Keeper;
use heardof_node::limits::{HISTORY_ROUNDS, MAX_LARGE_MESSAGE};
use heardof_node::meter::NeededTurn;
use heardof_node::{Alarm, App, Health, InstanceId, Join, Node, Notice, Outdated, Unproved};
use std::sync::Arc;
use std::time::Duration;

/// How often deadlines are checked while requests are open.
const DEADLINE_TICK: Duration = Duration::from_millis(10);
/// How long open requests may take after `close`, in nanoseconds.
const CLOSING_TIME: u64 = 2_000_000_000;
/// When a process first reports that it waits for peers, and at which intervals it repeats that, in
/// nanoseconds.
const WAITING_REPORTS: (u64, u64) = (1_000_000_000, 10_000_000_000);

/// A process that is far behind is reported when it has not advanced for this long, in nanoseconds.
const STRANDED: u64 = 5_000_000_000;

/// The part that depends on the mode.
pub(crate) trait Work<P: Process>: App<P> {
    type Job;
    fn before_recovery(&mut self, _node: &mut Node<P>) {}
    /// Called once, after recovery.
    fn begin(&mut self, node: &mut Node<P>) -> Result<(), Error>;
    fn accept(&mut self, job: Self::Job, node: &mut Node<P>, now: u64);
    /// Answers what is durable, and passes on what waits. Returns whether the node has got new
    /// work.
    fn advance(&mut self, node: &mut Node<P>, now: u64) -> Result<bool, Error>;
    /// Called when the queued frames have left. Returns whether the node has got new work.
    fn sent(&mut self, _node: &mut Node<P>, _now: u64) -> bool {
        false
    }
    fn notice(&mut self, _notice: &Notice) {}
    /// The next event for the operator.
    fn poll_event(&mut self) -> Option<Event> {
        None
    }
    /// Adds what the node does not know.
    fn amend_health(&self, _health: &mut Health) {}
    /// Called in each turn after `close`.
    fn prepare_to_close(&mut self) {}
    /// Puts its own files into a simulated directory.
    #[cfg(any(test, feature = "canaries"))]
    fn mount(&mut self, _directory: &heardof_node::disk::Directory) {}
    fn expire(&mut self, now: u64);
    /// Whether requests are open that can still complete.
    fn is_busy(&self) -> bool;
    /// How much the open requests depend on the peers hearing this process.
    fn needed_turn(&self) -> NeededTurn {
        NeededTurn::Any
    }
    /// An error ends the process.
    fn alarm(&mut self, instance: InstanceId, alarm: &Alarm) -> Result<(), Error>;
    /// Answers the open jobs, and those that were never accepted.
    fn end(&mut self, error: &Error, unaccepted: Vec<Self::Job>);
}

/// The caller of `start`, and the handle that it gets.
pub(crate) trait Starter: Send {
    fn complete(self: Box<Self>, result: Result<(), Error>);
    fn has_given_up(&self) -> bool;
}

impl<H: Send> Starter for (Sender<H>, H) {
    fn complete(self: Box<Self>, result: Result<(), Error>) {
        let (sender, handle) = *self;
        // If nobody takes the handle, dropping it ends the process.
        let _ = sender.send(result.map(|()| handle));
    }
    fn has_given_up(&self) -> bool {
        self.0.is_closed()
    }
}

pub(crate) struct Worker<W, J> {
    pub(crate) work: W,
    inbox: Arc<Inbox<J>>,
    extensions: Extensions,
    pub(crate) starter: Option<Box<dyn Starter>>,
    /// The absolute path of the storage, for the operator.
    pub(crate) directory: Option<std::path::PathBuf>,
    /// The assumptions that are reported with the start.
    pub(crate) unchecked: Vec<Assumption>,
    /// Reported when the node begins, and in its health.
    pub(crate) unproved: Option<Unproved>,
    /// Reported when the node begins.
    pub(crate) outdated: Option<Outdated>,
    /// The algorithm, until the node has begun.
    pub(crate) typed: Option<Arc<Typed>>,
    on_event: Box<dyn FnMut(&Event) + Send>,
    failure: Option<Error>,
    jobs: Vec<J>,
    pub(crate) waker: Option<Waker>,
    closes_at: Option<u64>,
    expires_at: u64,
    reports_at: u64,
    /// The round in which the process was far behind at the last look, and the time of the next
    /// look.
    lag: (Option<u64>, u64),
    /// As last published.
    is_behind: bool,
}

impl<W, J> Worker<W, J> {
    pub(crate) fn new(
        work: W,
        inbox: Arc<Inbox<J>>,
        extensions: Extensions,
        on_event: Box<dyn FnMut(&Event) + Send>,
    ) -> Self {
        let (starter, failure, waker, closes_at) = (None, None, None, None);
        let reports_at = WAITING_REPORTS.0;
        Worker {
            work,
            inbox,
            extensions,
            starter,
            directory: None,
            unchecked: vec![],
            unproved: None,
            outdated: None,
            typed: None,
            on_event,
            failure,
            jobs: vec![],
            waker,
            closes_at,
            expires_at: 0,
            reports_at,
            lag: (None, 0),
            is_behind: false,
        }
    }

    /// Answers everybody who still waits, after the node has ended with this result.
    pub(crate) fn finish<P: Process>(mut self, served: Result<(), Error>)
    where
        W: Work<P, Job = J>,
    {
        let error = served.err().or(self.failure.take()).unwrap_or(Error::Closed);
        self.inbox.end(&error, |unaccepted| self.work.end(&error, unaccepted));
        self.starter.into_iter().for_each(|starter| starter.complete(Err(error.clone())));
    }

    /// Keeps the first error.
    fn check<T: Default>(&mut self, result: Result<T, Error>) -> T {
        result.unwrap_or_else(|error| {
            self.failure.get_or_insert(error);
            T::default()
        })
    }

    fn publish_health<P: Process>(&mut self, node: &Node<P>)
    where
        W: Work<P>,
    {
        let mut health = node.health().unwrap_or_default();
        self.work.amend_health(&mut health);
        health.is_unproved = self.unproved.is_some();
        self.is_behind = health.is_behind;
        self.inbox.publish(health);
    }

    /// Reports what keeps the process from making progress.
    fn report<P: Process>(&mut self, node: &mut Node<P>, now: u64) {
        if let Some(bytes) = node.poll_dropped_message() {
            (self.on_event)(&Event::MessageDropped(bytes));
        }
        if now >= self.lag.1 {
            let round = node.round(0).filter(|_| node.rounds_behind() > HISTORY_ROUNDS as u64);
            let (before, _) = std::mem::replace(&mut self.lag, (round, now + STRANDED));
            round
                .filter(|_| round == before)
                .into_iter()
                .for_each(|round| (self.on_event)(&Event::Stranded(round)));
        }
    }

    /// Follows the admission of a process without durable state.
    fn admit<P: Process>(&mut self, node: &Node<P>, now: u64) -> Result<(), Error>
    where
        W: Work<P>,
    {
        if node.unconfirmed_peers().is_empty() && !node.awaits_consent() {
            self.publish_health(node);
            self.unchecked.drain(..).for_each(|each| (self.on_event)(&Event::Unchecked(each)));
            self.starter.take().into_iter().for_each(|starter| starter.complete(Ok(())));
        } else if self.starter.as_ref().is_some_and(|starter| starter.has_given_up()) {
            return Err(Error::Closed);
        } else if now >= self.reports_at {
            self.reports_at = now + WAITING_REPORTS.1;
            if !node.unconfirmed_peers().is_empty() {
                (self.on_event)(&Event::WaitingFor(node.unconfirmed_peers().to_vec()));
            }
            if let Some(directory) = self.directory.clone().filter(|_| node.awaits_consent()) {
                (self.on_event)(&Event::WaitingForCluster(directory));
            }
        }
        Ok(())
    }
}

impl<P: Process, W: Work<P>> App<P> for Worker<W, W::Job> {
    fn join(&mut self, instance: InstanceId) -> Join<P> {
        self.work.join(instance)
    }
    fn decided(&mut self, instance: InstanceId, outputs: &P, told_by: Option<Pid>) {
        self.work.decided(instance, outputs, told_by);
    }
    fn halted(&mut self, instance: InstanceId) {
        self.work.halted(instance);
    }
    fn keeper(&mut self) -> Option<&mut dyn Keeper> {
        self.work.keeper()
    }
}

impl<P: Process, W: Work<P>> Service<P> for Worker<W, W::Job> {
    fn extensions(&mut self) -> Extensions {
        std::mem::take(&mut self.extensions)
    }

    fn before_recovery(&mut self, node: &mut Node<P>) {
        self.work.before_recovery(node);
    }

    fn begin(&mut self, node: &mut Node<P>) {
        if let Some(why) = self.unproved.clone() {
            (self.on_event)(&Event::Unproved(why));
        }
        if let Some(why) = self.outdated.take() {
            (self.on_event)(&Event::OutdatedProof(why));
        }

        node.drop_messages_above(MAX_LARGE_MESSAGE);
        self.typed.take().iter().for_each(|typed| node.adapt_to_coordinators(typed));
        let begun = self.work.begin(node);
        self.check(begun);
    }

    fn turn(&mut self, node: &mut Node<P>, now: u64) -> bool {
        if !self.inbox.take(&mut self.jobs, self.waker.as_ref()) {
            self.closes_at.get_or_insert(now + CLOSING_TIME);
        }
        while let Some(notice) = node.poll_notice() {
            self.publish_health(node);
            self.work.notice(&notice);
            (self.on_event)(&Event::Notice(notice));
        }
        if let Some(exclusion) = node.exclusion() {
            self.failure.get_or_insert(Error::Failed(exclusion.to_string()));
        }

        self.jobs.drain(..).for_each(|job| self.work.accept(job, node, now));
        node.meter().set_needed_turn(match self.work.needed_turn() {
            NeededTurn::None if self.is_behind => NeededTurn::Any,
            needed => needed,
        });
        if self.failure.is_none() {
            let advanced = self.work.advance(node, now);
            self.check(advanced);
        }
        // The waker comes first, or the first job could go unnoticed.
        if self.starter.is_some() && self.waker.is_some() && self.failure.is_none() {
            let admitted = self.admit(node, now);
            self.check(admitted);
        }
        if self.closes_at.is_some() {
            // The next start then has every command that this one has shown.
            node.request_sync();
            self.work.prepare_to_close();
        }
        while let Some(event) = self.work.poll_event() {
            self.publish_health(node);
            (self.on_event)(&event);
        }
        self.report(node, now);
        if now >= self.expires_at {
            self.expires_at = now + DEADLINE_TICK.as_nanos() as u64;
            self.work.expire(now);
            self.publish_health(node);
        }
        self.failure.is_none() && self.closes_at.is_none_or(|at| now < at && self.work.is_busy())
    }

    fn answer(&mut self, clients: &mut Clients) {
        if self.waker.is_none() {
            let waker = clients.waker().map(Some).map_err(|error| Error::Failed(error.to_string()));
            self.waker = self.check(waker);
            self.waker.iter().for_each(Waker::wake);
        }
    }

    /// The disk has had its turn, so more may be durable now.
    fn sync(&mut self, node: &mut Node<P>, now: u64) -> Result<bool, NetError> {
        let advanced = if self.failure.is_some() {
            Ok(false)
        } else if self.work.sent(node, now) {
            Ok(true)
        } else {
            self.work.advance(node, now)
        };
        self.inbox.announce_room();
        Ok(self.check(advanced))
    }

    fn patience(&self) -> Duration {
        if self.failure.is_some() {
            Duration::ZERO
        } else if self.work.is_busy() || self.closes_at.is_some() {
            DEADLINE_TICK
        } else {
            Duration::MAX
        }
    }

    fn alarm(&mut self, instance: InstanceId, alarm: &Alarm) {
        (self.on_event)(&Event::Alarm { instance, alarm: alarm.clone() });
        let survived = self.work.alarm(instance, alarm);
        self.check(survived);
    }

    fn refused(&mut self, refused: &Refused) {
        (self.on_event)(&Event::Refused(refused.clone()));
    }
}

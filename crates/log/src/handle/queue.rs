//! The queue from handles in any thread to the replica's thread.

use super::latencies::Latencies;
use super::status::{Board, Measured, Status};
use crate::activity::{Hang, Observer};
use crate::apply::entries::Entries;
use crate::apply::executor::Executor;
use crate::config::settings::Settings;
use crate::obstacle::Obstacle;
use crate::platform::environment::System;
use crate::request::blocking::may_block;
use crate::request::claim::Claim;
use crate::request::clock::Moment;
use crate::request::pending::{Pending, Sender};
use crate::request::questions::Question;
use crate::request::requests::{CatchUp, Proposal, REQUEST_BYTES, Requests};
use crate::request::waiters::Waiters;
use crate::strings::Strings;
use crate::{Embedded, Protocol, ReplicaHandle};
use crate::{Error, Health, Log, Replicated, RequestError};
use heardof_net::Waker;
use std::cell::RefCell;
use std::panic::AssertUnwindSafe;
use std::rc::Rc;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// How many bytes of requests may wait at one replica. A further request blocks its caller while
/// the log makes progress. It is refused after ten seconds without progress, and after one if the
/// replica reaches no majority.
pub const MAX_QUEUED: usize = 128 << 20;
/// So many bytes of a [`ProposalBatch`] enter the queue with one lock.
const BATCH_BYTES: usize = 16 << 10;
const STALL_TIMEOUT: Duration = Duration::from_secs(10);
const STALL_TIMEOUT_WITHOUT_MAJORITY: Duration = Duration::from_secs(1);
/// How long `open` waits for the cluster to settle, in milliseconds.
const SETTLING_TIMEOUT: u64 = 2000;

/// Encoded commands, each with the channel for its answer.
type Proposals<S> = Strings<Proposal<<S as Replicated>::Answer>>;

/// What handles and the replica share.
pub(crate) struct Queue<S: Replicated> {
    waiting: Mutex<Waiting<S>>,
    /// Notified when requests have been executed, or the replica ends.
    has_room: Condvar,
    stamp: Option<u64>,
    pub(crate) board: Arc<Board>,
    pub(crate) entries: Arc<Entries>,
    /// A handle does not call the callbacks in them, so it stays unwind safe.
    pub(crate) settings: AssertUnwindSafe<Settings>,
}

/// What the replica has not taken yet.
struct Waiting<S: Replicated> {
    commands: Proposals<S>,
    questions: Vec<Question>,
    waker: Option<Waker>,
    /// The machine of the replica. It is set before there is a handle.
    system: Option<Arc<dyn System>>,
    /// The replica was woken, and has not looked since.
    woken: bool,
    /// The channel for the first handle, which is sent when the replica takes part.
    opening: Option<Sender<Log<S>>>,
    life: Life,
    /// The size of the requests that the replica has taken and not answered.
    taken_bytes: usize,
    pressure: Pressure,
}

/// Whether callers have found the queue full since it last shrank.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pressure {
    None,
    Blocked,
    Stalled,
}

impl<S: Replicated> Waiting<S> {
    #[inline]
    fn untaken_bytes(&self) -> usize {
        self.commands.size() + REQUEST_BYTES * (self.commands.len() + self.questions.len())
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum IfFull {
    Block,
    Refuse,
}

/// Commands of one caller that enter the queue together. The replica is woken when this is dropped:
/// an earlier wake-up would spread them over more syncs.
pub(crate) struct ProposalBatch<'a, S: Replicated> {
    queue: &'a Queue<S>,
    commands: Proposals<S>,
}

impl<'a, S: Replicated> ProposalBatch<'a, S> {
    pub(crate) fn new(queue: &'a Queue<S>, expected: usize) -> Self {
        let commands =
            Strings::with_capacity(expected.min(BATCH_BYTES / REQUEST_BYTES), REQUEST_BYTES);
        ProposalBatch { queue, commands }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn push(&mut self, command: &[u8], proposal: Proposal<S::Answer>) {
        if self.commands.size() + command.len() > BATCH_BYTES {
            self.flush();
        }
        self.commands.push(proposal, |out| out.extend_from_slice(command));
    }

    fn flush(&mut self) {
        if self.commands.len() == 0 {
            return;
        }

        let bytes = self.commands.size() + REQUEST_BYTES * (self.commands.len() - 1);
        match self.queue.open(bytes, IfFull::Block) {
            Ok(mut waiting) => self.commands.move_to(&mut waiting.commands, |proposal| proposal),
            Err(why) => {
                let meters = &self.queue.settings.meters;
                self.commands.drain(|_, proposal| proposal.reply.reject(why.clone(), meters));
            }
        }
    }
}

impl<S: Replicated> Drop for ProposalBatch<'_, S> {
    fn drop(&mut self) {
        self.flush();
        self.queue.wake();
    }
}

/// What has become of the replica.
enum Life {
    Runs,
    /// It is to end; these wait for that.
    Closing(Waiters),
    Ended(Error),
}

impl<S: Replicated> Queue<S> {
    pub(crate) fn new(opening: Sender<Log<S>>, settings: Settings, stamp: Option<u64>) -> Queue<S> {
        let opening = Some(opening);
        let waiting = Waiting {
            commands: Strings::default(),
            questions: vec![],
            waker: None,
            system: None,
            woken: false,
            opening,
            life: Life::Runs,
            taken_bytes: 0,
            pressure: Pressure::None,
        };
        let (entries, settings) =
            (Arc::new(Entries::new(settings.kept_entries)), AssertUnwindSafe(settings));
        Queue {
            waiting: Mutex::new(waiting),
            has_room: Condvar::new(),
            stamp,
            board: Arc::default(),
            entries,
            settings,
        }
    }

    /// The stamp with which commands are proposed.
    #[inline]
    pub(crate) fn stamp(&self) -> Option<u64> {
        if S::Executor::HAS_STAMPS { self.stamp } else { None }
    }

    fn waiting(&self) -> MutexGuard<'_, Waiting<S>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The queue, once it has room for so many bytes; or why the request is refused.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn open(
        &self,
        bytes: usize,
        if_full: IfFull,
    ) -> Result<MutexGuard<'_, Waiting<S>>, RequestError> {
        let mut waiting = self.waiting();
        loop {
            match &waiting.life {
                Life::Runs
                    if waiting.taken_bytes + waiting.untaken_bytes() + bytes <= MAX_QUEUED =>
                {
                    return Ok(waiting);
                }
                Life::Runs if if_full == IfFull::Refuse => return Err(RequestError::Busy),
                Life::Runs => waiting = self.wait_for_room(waiting)?,
                Life::Closing(_) => return Err(Error::Closed.into()),
                Life::Ended(why) => return Err(why.clone().into()),
            }
        }
    }

    #[cold]
    fn wait_for_room<'a>(
        &'a self,
        mut waiting: MutexGuard<'a, Waiting<S>>,
    ) -> Result<MutexGuard<'a, Waiting<S>>, Error> {
        if !may_block() {
            return Err(Error::refused_for_now(format!(
                "{MAX_QUEUED} bytes of requests wait, and this thread runs a replica; await \
                 answers first"
            )));
        }
        if waiting.pressure == Pressure::Stalled {
            return Err(Error::refused_for_now(format!(
                "{MAX_QUEUED} bytes of requests wait, and the log makes no progress"
            )));
        }
        waiting.pressure = Pressure::Blocked;
        // `propose_all` has not woken it yet.
        waiting.waker.as_ref().inspect(|waker| waker.wake());
        let timeout = if self.board.status().health.is_ready {
            STALL_TIMEOUT
        } else {
            STALL_TIMEOUT_WITHOUT_MAJORITY
        };
        let (mut waiting, wait) =
            self.has_room.wait_timeout(waiting, timeout).unwrap_or_else(PoisonError::into_inner);
        if wait.timed_out() && waiting.pressure == Pressure::Blocked {
            waiting.pressure = Pressure::Stalled;
        }
        Ok(waiting)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn propose(&self, command: &[u8], proposal: Proposal<S::Answer>) {
        // Blocking would ignore the deadline of a request.
        match self.open(
            command.len(),
            if proposal.reply.claim().is_some() { IfFull::Refuse } else { IfFull::Block },
        ) {
            Ok(mut waiting) => {
                waiting.commands.push(proposal, |out| out.extend_from_slice(command));
                wake(waiting);
            }
            Err(why) => proposal.reply.reject(why, &self.settings.meters),
        }
    }

    /// Notes that an attempt is submitted now. The replica may take it much later.
    pub(crate) fn date(&self, claim: &Claim) {
        let system = self.waiting().system.clone().expect("the replica has given out a handle");
        claim.submitted().get_or_init(|| Moment::now(&*system));
    }

    pub(crate) fn wake(&self) {
        wake(self.waiting());
    }

    /// Wakes the replica even if it was woken before, and could not take the requests then.
    pub(crate) fn wake_again(&self) {
        let mut waiting = self.waiting();
        waiting.woken = false;
        wake(waiting);
    }

    pub(crate) fn ask(&self, question: Question) {
        match self.open(0, IfFull::Block) {
            Ok(mut waiting) => {
                waiting.questions.push(question);
                wake(waiting);
            }
            Err(why) => question.fail(why.into_plain()),
        }
    }

    /// Asks the replica to end. Completes when it has.
    pub(crate) fn close(&self) -> Pending<()> {
        self.board.show_closing();

        let mut waiting = self.waiting();
        if let Life::Runs = waiting.life {
            waiting.life = Life::Closing(Waiters::default());
        }

        let Life::Closing(waiters) = &mut waiting.life else { return Pending::known(Ok(())) };
        let ended = waiters.add();
        wake(waiting);
        ended
    }

    /// The replica has ended, and takes nothing any more.
    pub(crate) fn end(&self, why: &Error) {
        self.board.end(why);
        self.entries.end(why);
        let mut waiting = self.waiting();
        let life = std::mem::replace(&mut waiting.life, Life::Ended(why.clone()));
        let (mut commands, questions) =
            (std::mem::take(&mut waiting.commands), std::mem::take(&mut waiting.questions));
        let opening = waiting.opening.take();
        drop(waiting);
        self.has_room.notify_all();
        opening.into_iter().for_each(|opening| _ = opening.send(Err(why.clone())));
        commands.drain(|_, proposal| proposal.reply.fail(why.clone()));
        questions.into_iter().for_each(|question| question.fail(why.clone()));
        if let Life::Closing(mut waiters) = life {
            waiters.wake(Ok(()));
        }
    }
}

impl<S: Replicated> Observer for Queue<S> {
    fn show_hang(&self, hang: Option<Hang>) {
        self.board.show_hang(hang);
    }

    fn show_blocked(&self) {
        self.board.show_blocked();
    }

    fn is_closing(&self) -> bool {
        matches!(self.waiting().life, Life::Closing(_))
    }

    fn fail_closing(&self, hang: Hang) {
        let mut waiters = match &mut self.waiting().life {
            Life::Closing(waiters) => std::mem::take(waiters),
            Life::Runs | Life::Ended(_) => return,
        };
        let why = format!("{hang}; the replica keeps its ports and its data directory meanwhile");
        waiters.wake(Err(&Error::Failed(why)));
    }
}

/// Wakes the replica after the lock is released: it would wait for the lock at once.
fn wake<S: Replicated>(mut waiting: MutexGuard<'_, Waiting<S>>) {
    if let Some(waker) = waiting.waker.as_ref().filter(|_| !waiting.woken).cloned() {
        waiting.woken = true;
        drop(waiting);
        waker.wake();
    }
}

/// The program's side of the replica's loop.
pub(crate) struct Embedding<S: Replicated> {
    queue: Arc<Queue<S>>,
    requests: Rc<RefCell<Requests<S::Answer>>>,
    /// Changes places with the queue, so that both keep their memory.
    taken: Proposals<S>,
    opening: Opening,
    /// The replica has forgotten the requests that it had, and they do not know it yet.
    is_forgotten: bool,
    system: Arc<dyn System>,
    latencies: Latencies,
}

/// How far the first handle is from being given out.
enum Opening {
    Starting,
    /// The replica has been able to answer since this time, but the cluster has no identity, is
    /// about to switch its ordering, or may be about to allow a later version.
    Settling {
        since: u64,
    },
    Done,
}

impl<S: Replicated> Embedding<S> {
    pub(crate) fn new(
        queue: Arc<Queue<S>>,
        requests: Rc<RefCell<Requests<S::Answer>>>,
        system: Arc<dyn System>,
    ) -> Embedding<S> {
        if queue.entries.are_kept() {
            let entries = queue.entries.clone();
            requests.borrow_mut().questions.put(Question::barrier(move || entries.confirm()));
        }
        queue.waiting().system = Some(system.clone());
        requests.borrow_mut().meters = queue.settings.meters.clone();
        Embedding {
            latencies: Latencies::new(queue.settings.meters.clone()),
            queue,
            requests,
            taken: Strings::default(),
            opening: Opening::Starting,
            is_forgotten: false,
            system,
        }
    }

    /// Takes what handles have put into the queue.
    fn take(&mut self, replica: &dyn ReplicaHandle) {
        let mut requests = self.requests.borrow_mut();
        if std::mem::take(&mut self.is_forgotten) {
            requests.submit_again();
        }
        if !requests.version.is_fixed()
            && let Some(health) = replica.health()
        {
            requests.version.follow(health.versions, health.is_ready);
        }

        let dispute = replica.health().and_then(|health| health.dispute);
        if dispute.is_some() || requests.is_refusing() {
            requests.set_refusal(
                dispute.map(|slot| Error::refused_for_now(Obstacle::Dispute { slot })),
            );
        }

        // Not under the lock: the closure of a read may own a handle.
        requests.sweep();

        let mut waiting = self.queue.waiting();
        waiting.woken = false;
        let size = requests.size();
        let has_shrunk = size < waiting.taken_bytes;
        waiting.taken_bytes = size + waiting.untaken_bytes();
        if has_shrunk && std::mem::replace(&mut waiting.pressure, Pressure::None) != Pressure::None
        {
            self.queue.has_room.notify_all();
        }
        std::mem::swap(&mut waiting.commands, &mut self.taken);
        let questions = std::mem::take(&mut waiting.questions);
        drop(waiting);
        self.latencies.note_taken(self.taken.len(), &questions);
        requests.put_commands(&mut self.taken);
        questions.into_iter().for_each(|question| requests.questions.put(question));
    }

    fn post_status(&mut self, replica: &dyn ReplicaHandle) {
        let figures = replica.figures();
        let health = replica.health().cloned().unwrap_or_default();
        let has_started = figures.takes_part || health.is_serving;

        let requests = self.requests.borrow();
        let is_settled =
            health.cluster.is_some() && !health.is_switching && requests.version.is_settled();
        let status = Status {
            applied: figures.applied,
            takes_part: figures.takes_part,
            leader: replica.leader(),
            leads: figures.leads && !health.is_isolated,
            replicas: figures.replicas,
            // The replica counts a group as one.
            open: figures.open.max(requests.submitted()),
            health,
        };
        self.queue.board.post(
            status,
            Measured {
                figures,
                counters: requests.counters,
                queued_bytes: requests.size() as u64,
                command_version: requests.version.current(),
            },
        );
        drop(requests);
        if has_started {
            self.open(is_settled);
        }
    }

    #[inline]
    fn open(&mut self, is_settled: bool) {
        match self.opening {
            Opening::Done => {}
            Opening::Starting if !is_settled => {
                self.opening = Opening::Settling { since: self.system.unix_time() }
            }
            Opening::Settling { since }
                if !is_settled && self.system.unix_time().abs_diff(since) < SETTLING_TIMEOUT => {}
            Opening::Starting | Opening::Settling { .. } => {
                self.opening = Opening::Done;
                let opening = self.queue.waiting().opening.take();
                // If the caller has stopped waiting, the last handle is dropped here, which closes
                // the replica.
                opening
                    .into_iter()
                    .for_each(|opening| _ = opening.send(Ok(Log::of(self.queue.clone()))));
            }
        }
    }
}

#[inline]
fn follow_health<A>(requests: &mut Requests<A>, health: &Health) {
    let is_in_service = health.is_serving && health.dispute.is_none();
    let has_ids = requests.counters.ids > 0;
    requests.retained.note_turn(|| requests.clock.monotonic_time(), has_ids, is_in_service);
    requests.catch_up = match requests.catch_up {
        CatchUp::Level | CatchUp::Passed | CatchUp::Done if !health.is_serving => CatchUp::Unknown,
        CatchUp::Passed => CatchUp::Done,
        // With ids, only a barrier tells whether they have expired while the replica was down.
        CatchUp::Unknown if health.is_caught_up && requests.counters.ids == 0 => CatchUp::Level,
        other => other,
    };
}

/// Returns when to look again. Whatever else holds a step back ends in a turn of the replica.
fn review_timer<A: Send + 'static>(
    requests: &mut Requests<A>,
    replica: &dyn ReplicaHandle,
) -> Option<Duration> {
    requests.timer.take_urgency();

    // Release 0.1.7 would stop at the record.
    replica.health().filter(|health| health.is_serving && !health.may_have_earlier_release)?;
    let log_time = replica.log_time()?.as_millis() as u64;
    requests.review_timer(log_time, replica.leads()).map(Duration::from_millis)
}

impl<S: Replicated> Embedded for Embedding<S> {
    fn begin(&mut self, waker: Waker) {
        self.is_forgotten = true;
        self.queue.waiting().waker = Some(waker);
    }

    fn submit(&mut self, kind: crate::Requests, replica: &mut dyn ReplicaHandle) -> bool {
        match kind {
            // The replica is woken when they return.
            _ if self.requests.borrow().are_lent => false,
            crate::Requests::Commands => {
                self.take(replica);
                self.post_status(replica);
                let mut requests = self.requests.borrow_mut();
                let health = replica.health();
                let is_serving = health.is_some_and(|health| health.is_serving);
                health.inspect(|health| follow_health(&mut requests, health));
                if !requests.doubts.is_empty()
                    && let Some(health) = health.filter(|_| is_serving)
                {
                    requests.review_doubts(health);
                }

                if requests.timer.is_set()
                    && let Some(wait) = review_timer(&mut requests, replica)
                {
                    replica.wake_after(wait);
                }

                requests.release(is_serving && replica.room() > 0);
                while replica.room() > 0
                    && let Some(record) = requests.submit()
                {
                    replica.submit(record);
                    requests.release(is_serving);
                }

                if requests.catch_up == CatchUp::Needed {
                    requests.catch_up = CatchUp::Asked;
                    let queue = self.queue.clone();
                    requests.questions.put(Question::barrier(move || queue.wake()));
                }
                requests.has_commands()
            }
            crate::Requests::Reads => {
                let mut requests = self.requests.borrow_mut();
                while let Some(record) = requests.questions.ask_stale() {
                    // The machine answers within this call.
                    drop(requests);
                    replica.read_applied(&record);
                    requests = self.requests.borrow_mut();
                }

                while requests.questions.has_unasked()
                    && replica.room() > 0
                    && let Some(record) = requests.questions.ask()
                {
                    replica.submit(&record);
                }
                requests.questions.has_unasked()
            }
        }
    }

    fn withdraw(&mut self) -> bool {
        self.requests.borrow_mut().withdraw()
    }

    fn note_answers(&mut self) {
        let mut requests = self.requests.borrow_mut();
        if !requests.are_lent {
            self.latencies.note_answers(requests.open_records(), requests.questions.take_ended());
            // The slots of this turn may have been applied after its review of the timer.
            if requests.timer.is_set() && requests.timer.take_urgency() {
                self.queue.wake_again();
            }
        }
    }

    fn end_turn(&mut self, began: u64, answered_at: u64) {
        self.latencies.end_turn(began, answered_at);
    }

    fn ends(&self) -> bool {
        // An attempt that was accepted before `close` gets its turn.
        let requests = self.requests.borrow();
        if requests.are_lent || requests.catch_up == CatchUp::Passed {
            return false;
        }

        let waiting = self.queue.waiting();
        // Without the result of `open`, nothing could close the replica later.
        matches!(waiting.life, Life::Closing(_))
            || waiting.opening.as_ref().is_some_and(Sender::is_closed)
    }
}

impl<S: Replicated> Protocol for Embedding<S> {
    type Connection = ();

    /// Only replicas have something to say at this port.
    fn hear(
        &mut self,
        (): &mut (),
        _bytes: &[u8],
        _replica: &mut dyn ReplicaHandle,
    ) -> Option<usize> {
        None
    }
    fn answer(&mut self, (): &mut (), _answer: &[u8], _out: &mut Vec<u8>) {}
    fn embedded(&mut self) -> Option<&mut dyn Embedded> {
        Some(self)
    }
}

//! The queue from handles in any thread to the thread of the process. For example, `propose` pushes
//! a job with a [`Ticket`], and the next turn of the process takes it.

use heardof_log::internal::{Sender, Waiters, channel, known, lock, refused_for_now};
use heardof_log::{Error, Pending};
use heardof_net::Waker;
use heardof_node::Health;
use heardof_node::lineage::SILENT;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The assumed memory of a job besides its content, in bytes.
const OVERHEAD: usize = 128;

pub(crate) struct Inbox<J> {
    state: Mutex<State<J>>,
    /// The bytes of all jobs that have no answer yet.
    queued: Arc<AtomicUsize>,
    limit: usize,
    /// As the process has last published it, and until when that holds.
    health: Mutex<Option<(Health, heardof_net::Deadline)>>,
}

struct State<J> {
    jobs: Vec<J>,
    waker: Option<Waker>,
    life: Life,
    /// Who waits for room, and who for the end.
    hungry: Waiters,
    mourners: Waiters,
}

enum Life {
    Open,
    Closing,
    Ended(Error),
}

/// The duty to answer a job. It counts against the limit of the queue until it is dropped.
pub struct Ticket<T> {
    sender: Option<Sender<T>>,
    deadline: Deadline,
    queued: Arc<AtomicUsize>,
    bytes: usize,
}

enum Deadline {
    Never,
    /// After the job was taken.
    After(Duration),
    /// In nanoseconds of the node's clock.
    At(u64),
}

impl<T> Ticket<T> {
    /// Gives the answer, unless there was one already.
    pub(crate) fn answer(&mut self, answer: Result<T, Error>) {
        // The caller may have dropped its `Pending`.
        let _ = self.sender.take().map(|sender| sender.send(answer));
    }

    /// Whether the deadline has passed. The first call starts the clock.
    pub(crate) fn is_overdue(&mut self, now: u64) -> bool {
        if let Deadline::After(timeout) = self.deadline {
            self.deadline =
                Deadline::At(now.saturating_add(timeout.as_nanos().try_into().unwrap_or(u64::MAX)));
        }
        matches!(self.deadline, Deadline::At(at) if now >= at)
    }

    /// Whether nobody waits for the answer.
    pub(crate) fn is_abandoned(&self) -> bool {
        self.sender.as_ref().is_none_or(Sender::is_closed)
    }
}

impl<T> Drop for Ticket<T> {
    fn drop(&mut self) {
        self.queued.fetch_sub(self.bytes, Ordering::Relaxed);
    }
}

/// The error of a job that was never started when its deadline passed.
pub(crate) fn timed_out() -> Error {
    refused_for_now("the time-out has passed")
}

impl<J> Inbox<J> {
    pub(crate) fn new(limit: usize) -> Inbox<J> {
        let state = State {
            jobs: vec![],
            waker: None,
            life: Life::Open,
            hungry: Waiters::default(),
            mourners: Waiters::default(),
        };
        Inbox { state: Mutex::new(state), queued: Arc::default(), limit, health: Mutex::default() }
    }

    /// Queues a job of `bytes`. The process learns of it at the next [`wake`](Inbox::wake).
    pub(crate) fn push<T>(
        &self,
        bytes: usize,
        timeout: Option<Duration>,
        job: impl FnOnce(Ticket<T>) -> J,
    ) -> Pending<T> {
        let mut state = lock(&self.state);
        if let Some(error) = state.life.refusal() {
            return known(Err(error));
        }
        // A job without content only reads. It is never refused, because reading outputs must not
        // depend on the load.
        if bytes > 0 && self.queued.load(Ordering::Relaxed) >= self.limit {
            return known(Err(refused_for_now(format!(
                "the queue of {} bytes is full: await `ready` before the next request",
                self.limit
            ))));
        }
        let bytes = if bytes > 0 { bytes + OVERHEAD } else { 0 };
        self.queued.fetch_add(bytes, Ordering::Relaxed);
        let (sender, pending) = channel();
        let deadline = timeout.map_or(Deadline::Never, Deadline::After);
        state.jobs.push(job(Ticket {
            sender: Some(sender),
            deadline,
            queued: self.queued.clone(),
            bytes,
        }));
        pending
    }

    pub(crate) fn wake(&self) {
        // The waker is taken, so that one system call serves all jobs until the next turn.
        let waker = lock(&self.state).waker.take();
        waker.inspect(Waker::wake);
    }

    /// Completes when the queue is below its limit.
    pub(crate) fn ready(&self) -> Pending<()> {
        let mut state = lock(&self.state);
        match state.life.refusal() {
            Some(error) => known(Err(error)),
            None if self.queued.load(Ordering::Relaxed) < self.limit => known(Ok(())),
            None => state.hungry.add(),
        }
    }

    pub(crate) fn publish(&self, health: Health) {
        let expiry = heardof_net::Deadline::after(Duration::from_nanos(SILENT));
        *lock(&self.health) = Some((health, expiry));
    }

    /// A process publishes its health at every heartbeat, unless it hangs in a sync or a callback.
    pub(crate) fn health(&self) -> Health {
        let Some((mut health, expiry)) = lock(&self.health).clone() else {
            return Health::default();
        };
        health.is_ready &=
            expiry.remaining().is_some() && matches!(lock(&self.state).life, Life::Open);
        health
    }

    /// Refuses further jobs.
    pub(crate) fn close(&self) {
        let mut state = lock(&self.state);
        if let Life::Open = state.life {
            state.life = Life::Closing;
        }
        drop(state);
        self.wake();
    }

    /// Completes when the process has ended.
    pub(crate) fn ended(&self) -> Pending<()> {
        let mut state = lock(&self.state);
        match &state.life {
            Life::Ended(error) => known(outcome(error).map_err(Error::clone)),
            Life::Open | Life::Closing => state.mourners.add(),
        }
    }

    /// Moves the jobs to `jobs`, which is empty. Returns whether further ones may come.
    pub(crate) fn take(&self, jobs: &mut Vec<J>, waker: Option<&Waker>) -> bool {
        let mut state = lock(&self.state);
        std::mem::swap(&mut state.jobs, jobs);
        if state.waker.is_none() {
            state.waker = waker.cloned();
        }
        matches!(state.life, Life::Open)
    }

    /// Tells those who wait for room that there is some.
    pub(crate) fn announce_room(&self) {
        if self.queued.load(Ordering::Relaxed) < self.limit {
            let mut hungry = std::mem::take(&mut lock(&self.state).hungry);
            hungry.wake(Ok(()));
        }
    }

    /// The process has ended. `refuse` gets the jobs that it never took.
    pub(crate) fn end(&self, error: &Error, refuse: impl FnOnce(Vec<J>)) {
        *lock(&self.health) = None;
        let ended = State {
            jobs: vec![],
            waker: None,
            life: Life::Ended(error.clone()),
            hungry: Waiters::default(),
            mourners: Waiters::default(),
        };
        let State { jobs, mut hungry, mut mourners, .. } =
            std::mem::replace(&mut *lock(&self.state), ended);
        refuse(jobs);
        hungry.wake(Err(error));
        mourners.wake(outcome(error));
    }
}

impl Life {
    fn refusal(&self) -> Option<Error> {
        match self {
            Life::Open => None,
            Life::Closing => Some(Error::Closed),
            Life::Ended(error) => Some(error.clone()),
        }
    }
}

fn outcome(error: &Error) -> Result<(), &Error> {
    if *error == Error::Closed { Ok(()) } else { Err(error) }
}

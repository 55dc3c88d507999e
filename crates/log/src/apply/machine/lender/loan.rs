//! A machine in the hands of a worker. For example, `begin`, `submit` and `wait` execute a backlog,
//! and `end` returns the machine with the outcome.

use super::backlog::{Call, Job, Outcome};
use crate::activity::Thread;
use crate::apply::executor::Replicated;
use crate::apply::machine::Machine;
use crate::machine::InnerMachine;
use crate::platform::environment::{System, Worker, lock};
use crate::request::requests::Requests;
use crate::strings::Strings;
use std::cell::{OnceCell, RefCell};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::atomic::Ordering::SeqCst;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Arc, Mutex, MutexGuard};
use std::time::Duration;

/// How long the replica waits for the worker before it goes on.
const BRIEF_WAIT: Duration = Duration::from_millis(2);

/// A machine that can be sent to another thread, because it owns its requests.
pub(super) type Packed<S> = Machine<S, Requests<<S as Replicated>::Answer>>;

/// Makes the replica run a turn.
pub(super) type Waker = Arc<dyn Fn() + Send + Sync>;

impl<S: Replicated, R> Machine<S, R> {
    /// The same machine with another owner of its requests.
    pub(super) fn with_requests<T>(self, convert: impl FnOnce(R) -> T) -> Machine<S, T> {
        Machine {
            requests: convert(self.requests),
            head: self.head,
            executor: self.executor,
            entries: self.entries,
            slot: self.slot,
            index: self.index,
            last_command: self.last_command,
            is_slot_timed: self.is_slot_timed,
            has_clock_moved: self.has_clock_moved,
            previous_time: self.previous_time,
            previewed: self.previewed,
            skips: self.skips,
            aborted: self.aborted,
            records: self.records,
            lineage: self.lineage,
            has_exceptions: self.has_exceptions,
            dealings: self.dealings,
            is_replaying: self.is_replaying,
            unanswered: self.unanswered,
            founding: self.founding,
            activity: self.activity,
            has_voided: self.has_voided,
            fault: self.fault,
            warnings: self.warnings,
            env: self.env,
        }
    }
}

pub(super) struct Loan<S: Replicated> {
    shared: Arc<Shared<S>>,
    /// It is started when the state first needs it.
    worker: OnceCell<Arc<dyn Worker>>,
}

struct Shared<S: Replicated> {
    /// A task holds the lock while it runs.
    lent: Mutex<Option<(Packed<S>, Outcome)>>,
    /// How many tasks have not finished.
    tasks: AtomicUsize,
    /// The replica waits for the worker, and needs no wake-up.
    is_awaited: AtomicBool,
    wake: Waker,
    system: Arc<dyn System>,
}

/// The result of a call that the worker has yet to make.
pub(super) struct Promise<T> {
    result: Arc<Mutex<Option<T>>>,
    worker: Arc<dyn Worker>,
}

impl<T> Promise<T> {
    /// Waits for the worker only, so a background job may call this. The result is `None` if the
    /// call has panicked or was dropped.
    pub(super) fn wait(&self) -> MutexGuard<'_, Option<T>> {
        if lock(&self.result).is_none() {
            self.worker.drain();
        }
        lock(&self.result)
    }
}

impl<S: Replicated> Loan<S> {
    pub(super) fn new(system: Arc<dyn System>, wake: Waker) -> Loan<S> {
        let shared = Shared {
            lent: Mutex::new(None),
            tasks: AtomicUsize::new(0),
            is_awaited: AtomicBool::new(false),
            wake,
            system,
        };
        Loan { shared: Arc::new(shared), worker: OnceCell::new() }
    }

    fn worker(&self) -> &Arc<dyn Worker> {
        self.worker.get_or_init(|| self.shared.system.worker().into())
    }

    pub(super) fn begin(&self, machine: Packed<S>) {
        let outcome = Outcome { slot: machine.slot, ..Outcome::default() };
        *lock(&self.shared.lent) = Some((machine, outcome));
    }

    pub(super) fn submit(&self, calls: Strings<Call>) {
        let shared = self.shared.clone();
        shared.tasks.fetch_add(1, SeqCst);
        self.worker().submit(Box::new(move || {
            shared.run(calls);
            shared.tasks.fetch_sub(1, SeqCst);
            if !shared.is_awaited.load(SeqCst) {
                (shared.wake)();
            }
        }));
    }

    /// A job that makes this call. A panic fails only the promise.
    pub(super) fn promise<T: Send + 'static>(
        &self,
        call: impl FnOnce(&mut dyn InnerMachine) -> T + Send + 'static,
    ) -> (Promise<T>, Job) {
        let result = Arc::new(Mutex::new(None));
        let promise = Promise { result: result.clone(), worker: self.worker().clone() };
        let job = move |machine: &mut dyn InnerMachine| {
            let value = catch_unwind(AssertUnwindSafe(|| call(machine))).ok();
            *lock(&result) = value;
        };
        (promise, Box::new(job))
    }

    /// Blocks until all tasks have finished.
    pub(super) fn wait(&self) {
        self.worker().drain();
    }

    /// Call [`end`](Loan::end) afterwards: a task that finishes meanwhile wakes nobody.
    pub(super) fn wait_briefly(&self) {
        self.shared.is_awaited.store(true, SeqCst);
        self.worker().drain_within(BRIEF_WAIT);
        self.shared.is_awaited.store(false, SeqCst);
    }

    /// `None` while a task is open, and if nothing is lent.
    pub(super) fn end(&self) -> Option<(Packed<S>, Outcome)> {
        if self.shared.tasks.load(SeqCst) > 0 { None } else { lock(&self.shared.lent).take() }
    }

    /// Waits for the task that runs. Later ones find no machine.
    pub(super) fn cancel(&self) -> Option<Packed<S>> {
        lock(&self.shared.lent).take().map(|(machine, _)| machine)
    }
}

impl<S: Replicated> Shared<S> {
    fn run(&self, calls: Strings<Call>) {
        let mut lent = lock(&self.lent);
        let Some((packed, mut outcome)) = lent.take_if(|(_, outcome)| outcome.panic.is_none())
        else {
            return;
        };

        let mut machine = packed.with_requests(|requests| Rc::new(RefCell::new(requests)));
        machine.aborted.iter().for_each(|aborted| aborted.hook.watch(Thread::Worker));
        let activity = machine.activity.clone();

        let began = self.system.monotonic_time();
        let run = AssertUnwindSafe(|| outcome.run(calls, &mut machine, &activity));
        outcome.panic = catch_unwind(run).err();
        outcome.worked += self.system.monotonic_time() - began;

        let unshare = |requests| Rc::into_inner(requests).expect("only the machine has them");
        *lent = Some((machine.with_requests(|it| RefCell::into_inner(unshare(it))), outcome));
    }
}

//! Starts the replica of a typed state. What does not depend on its type is in plain functions, so
//! that it is [compiled once](crate::erased).

use super::local::Running;
use super::queue::{Embedding, Queue};
use super::{Error, LocalReplica, Log, Pending};
use crate::Start;
use crate::apply::entries::Entries;
use crate::apply::executor::{Executor, Replicated};
use crate::apply::machine::{Lender, Machine};
use crate::config::abort_warning;
use crate::config::settings::Settings;
use crate::erased::{BoxedMachine, BoxedProtocol};
use crate::error::ReplicaError;
use crate::machine::InnerMachine;
use crate::platform::environment::{Environment, thread};
use crate::request::requests::Requests;
use crate::request::version::ProposedVersion;
use crate::run::{Admission, Driver, replicate};
use crate::state::fault::message;
use heardof_net::Scheduler;
use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::{Arc, Once};
use std::task::{Context, Poll};

/// How a replica has ended, or the message of a panic.
type Ending = Result<Result<(), ReplicaError>, String>;

/// A replica that is about to run.
pub(crate) struct Launcher {
    settings: Settings,
    assemble: Box<dyn FnOnce(&Environment) -> Parts + Send>,
    /// For a replica that does not run to its end.
    abort: Arc<dyn Fn(&Error) + Send + Sync>,
}

/// What is made on the thread of the replica.
struct Parts {
    /// It calls the state, which may panic.
    machine: Box<dyn FnOnce(&Environment) -> BoxedMachine<'static>>,
    program: BoxedProtocol,
    /// Answers all open requests with this error.
    end: Box<dyn FnOnce(&Error)>,
}

impl Parts {
    fn new<S: Replicated>(env: &Environment, queue: Arc<Queue<S>>, state: S) -> Parts {
        let version = ProposedVersion::new(S::Executor::VERSION, queue.settings.propose_as);
        let requests = Rc::new(RefCell::new(Requests::new(env.system.clone(), version)));
        let program = Embedding::new(queue.clone(), requests.clone(), env.system.clone());

        let machine = {
            let requests = requests.clone();
            let entries = queue.entries.clone();
            let settings = queue.settings.clone();
            let observer = Arc::downgrade(&queue);
            move |env: &Environment| {
                let machine = Machine::new(env, state, requests, entries, &settings);
                machine.activity().set_observer(observer.clone());
                if S::Executor::IS_ON_DISK {
                    return BoxedMachine::new(machine);
                }

                let wake = move || _ = observer.upgrade().inspect(|queue| queue.wake_again());
                BoxedMachine::new(Lender::new(machine, settings.timeout, Arc::new(wake)))
            }
        };
        let end = move |why: &Error| {
            // Whoever gets an answer from here on finds the status of an ended replica.
            queue.board.end(why);
            requests.borrow_mut().end(why);
            queue.end(why);
        };
        Parts {
            machine: Box::new(machine),
            program: BoxedProtocol::new(program),
            end: Box::new(end),
        }
    }
}

impl Launcher {
    /// Also returns the first handle of the replica.
    pub(crate) fn new<S: Replicated>(
        mut settings: Settings,
        state: S,
    ) -> (Launcher, Pending<Log<S>>) {
        let (sender, pending) = Pending::new();
        let queue = Arc::new(Queue::new(sender, settings.clone(), S::Executor::stamp(&state)));

        // The handles learn of a stop at once, because storing the state may take seconds.
        let stops = settings.stops.clone();
        let stopped = queue.clone();
        let closing = Once::new();
        settings.stops = Arc::new(move || {
            let is_requested = stops();
            if is_requested {
                closing.call_once(|| _ = stopped.close());
            }
            is_requested
        });

        let aborted = queue.clone();
        let launcher = Launcher {
            settings,
            assemble: Box::new(move |env| Parts::new(env, queue, state)),
            abort: Arc::new(move |why| aborted.end(why)),
        };
        (launcher, pending)
    }

    /// Runs the replica on a new thread, or on the shared one of its settings.
    pub(crate) fn spawn(self, start: Start) -> Result<(), Error> {
        let abort = self.abort.clone();
        let begin = move || {
            // Not on a shared thread, for it blocks.
            let admission = match Admission::ask(&Environment::os(), &self.settings, &start) {
                Ok(admission) => admission,
                Err(error) => return abort(&failed(error)),
            };

            let shared = self.settings.thread.clone();
            let replica = async move |on: Scheduler| _ = self.run(&on, &admission).await;
            match shared {
                Some(shared) => shared.spawn(replica).unwrap_or_else(|error| abort(&failed(error))),
                None => Scheduler::block_on(replica),
            }
        };
        thread("heardof-log").spawn(begin).map(drop).map_err(failed)
    }

    /// Prepares the replica for the event loop of the calling thread.
    pub(crate) fn into_local(self, start: &Start) -> Result<LocalReplica, Error> {
        if self.settings.thread.is_some() {
            return Err(failed(
                "a local replica runs on the caller's thread: expected no `Config::thread`",
            ));
        }
        let admission =
            Admission::ask(&Environment::os(), &self.settings, start).map_err(failed)?;

        let running = self.on_this_thread();
        let replica = async move |on: Scheduler| _ = self.run(&on, &admission).await;
        LocalReplica::new(replica, running).map_err(failed)
    }

    /// What the owner of a local replica holds beside it.
    pub(crate) fn on_this_thread(&self) -> Running {
        let abort = self.abort.clone();
        Running::new(move || abort(&Error::Closed))
    }

    /// Runs the replica, and answers what is open when it ends.
    pub(crate) async fn run(self, driver: &impl Driver, admission: &Admission) -> Ending {
        abort_warning().inspect(|warning| self.settings.events.emit(warning));
        let Parts { machine, program, end } = (self.assemble)(&admission.env);
        let mut run = Box::pin(async {
            let machine = machine(&admission.env);
            replicate(driver, admission, &self.settings, machine, program).await.map(drop)
        });
        let poll = |context: &mut Context<'_>| match catch_unwind(AssertUnwindSafe(|| {
            run.as_mut().poll(context)
        })) {
            Ok(poll) => poll.map(Ok),
            Err(panic) => Poll::Ready(Err(message(&*panic))),
        };
        let ending = std::future::poll_fn(poll).await;

        // After a panic it still has the state, whose storage must be closed when `close` returns.
        drop(run);
        end(&match &ending {
            Ok(Ok(())) => Error::Closed,
            Ok(Err(error)) => failed(error),
            Err(panic) => failed(panic),
        });
        ending
    }
}

fn failed(why: impl ToString) -> Error {
    Error::Failed(why.to_string())
}

/// Gives `work` the machine of a replica that does not run, and turns its errors and panics into
/// [`Error::Failed`].
pub(crate) fn with_machine<S: Replicated, T, E: ToString>(
    settings: &Settings,
    state: S,
    work: impl FnOnce(Machine<S>) -> Result<T, E>,
) -> Result<T, Error> {
    let done = catch_unwind(AssertUnwindSafe(|| {
        work(machine_at_rest(&Environment::os(), settings, state))
    }));
    done.map_err(|panic| Error::Failed(message(&*panic)))?
        .map_err(|error| Error::Failed(error.to_string()))
}

pub(crate) fn machine_at_rest<S: Replicated>(
    env: &Environment,
    settings: &Settings,
    state: S,
) -> Machine<S> {
    let version = ProposedVersion::new(S::Executor::VERSION, settings.propose_as);
    let requests = Rc::new(RefCell::new(Requests::new(env.system.clone(), version)));
    Machine::new(env, state, requests, Arc::new(Entries::new(settings.kept_entries)), settings)
}

//! The handle of a replica in this process.

mod command;
mod digest;
mod error;
mod fault;
mod machine;
mod panics;
mod pending;
mod queue;
mod requests;
mod snapshot;
mod state;
mod status;
mod strings;
#[cfg(test)]
mod tests;
mod undo;

pub use command::MAX_PROPOSAL;
pub use error::Error;
#[cfg(any(test, feature = "canaries"))]
pub(crate) use fault::StateFault;
pub use pending::Pending;
pub use queue::MAX_QUEUED;
pub use state::{Entry, State};
pub use status::{Status, Watch};

use crate::encoding::{Format, encode_command};
use crate::environment::{Environment, thread};
use crate::error::ReplicaError;
use crate::run::{Admission, Driver};
use crate::{Address, Config, Start};
use heardof_net::Scheduler;
use machine::Machine;
use queue::{Program, Queue};
use requests::Requests;
use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;

thread_local! {
    /// Memory for the next command of this thread.
    static ENCODED: RefCell<Vec<u8>> = const { RefCell::new(vec![]) };
}

/// A replica in this process. Clones are handles of the same replica; it ends when the last one is dropped.
pub struct Log<S: State>(Arc<Handle<S>>);

struct Handle<S: State>(Arc<Queue<S>>);

impl<S: State> Drop for Handle<S> {
    fn drop(&mut self) {
        self.0.close(None);
    }
}

impl<S: State> Clone for Log<S> {
    fn clone(&self) -> Log<S> {
        Log(self.0.clone())
    }
}

impl<S: State> std::fmt::Debug for Log<S> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Log({:?})", self.status())
    }
}

impl<S: State> Log<S> {
    /// Starts a replica with the initial state `S::default()`. Completes when the replica takes part, for which it needs a majority of the
    /// others, and all of them when the log begins. Dropping the result before that stops the replica.
    ///
    /// # Errors
    /// Those of the environment, such as an address in use or a folder of another replica.
    pub fn open(config: Config) -> Pending<Log<S>>
    where
        S: Default,
    {
        Log::open_with(config, S::default())
    }

    /// Like [`open`](Log::open), with this initial state. It must be the same on all replicas.
    ///
    /// # Errors
    /// As for [`open`](Log::open).
    pub fn open_with(config: Config, state: S) -> Pending<Log<S>> {
        Log::start(config, Start::Member, state)
    }

    /// Joins running replicas, one of which has this client address, and needs a [folder](Config::storage). The configuration names this
    /// replica alone. Completes when it has caught up and was added.
    ///
    /// # Errors
    /// As for [`open`](Log::open); also if no replica answers there, or the others do not agree.
    pub fn join(config: Config, client_address: Address) -> Pending<Log<S>>
    where
        S: Default,
    {
        Log::start(config, Start::Join(client_address), S::default())
    }

    /// Follows running replicas as a learner: it has the state, proposes and reads, but does not vote and has no folder.
    ///
    /// # Errors
    /// As for [`join`](Log::join).
    pub fn follow(config: Config, client_address: Address) -> Pending<Log<S>>
    where
        S: Default,
    {
        Log::start(config, Start::Learner(client_address), S::default())
    }

    /// Starts a replica in any of these ways, for a log that begins with this state.
    ///
    /// # Errors
    /// As for [`join`](Log::join).
    pub fn start(config: Config, start: Start, state: S) -> Pending<Log<S>> {
        let (launcher, pending) = Launcher::new();
        let begin = move || {
            let queue = launcher.0.clone();
            let failed = |why: String| queue.end(&Error::Failed(why));
            // Not on a shared thread, for it blocks.
            let admission = match Admission::ask(&Environment::os(), &config, &start) {
                Ok(admission) => admission,
                Err(error) => return failed(error.to_string()),
            };
            let shared = config.thread.clone();
            let replica = async move |scheduler: Scheduler| _ = launcher.run(&scheduler, &admission, &config, state).await;
            match shared {
                Some(shared) => shared.spawn(replica).unwrap_or_else(|error| failed(error.to_string())),
                None => Scheduler::block_on(replica),
            }
        };
        match thread("heardof-log").spawn(begin) {
            Ok(_) => pending,
            Err(error) => Pending::known(Err(Error::Failed(error.to_string()))),
        }
    }

    /// [Recovers](crate::recover) the folder of a log that began with this state, and blocks until that is done.
    ///
    /// # Errors
    /// Those of that function.
    pub fn recover(config: &Config, state: S) -> Result<u64, Error> {
        let env = Environment::os();
        let machine = Machine::new(&env, state, Rc::new(RefCell::new(Requests::new(env.system.random()))), config);
        let recovered = catch_unwind(AssertUnwindSafe(|| crate::recover(config, machine)));
        recovered.map_err(|panic| Error::Failed(message(&*panic)))?.map_err(|error| Error::Failed(error.to_string()))
    }

    pub(crate) fn of(queue: Arc<Queue<S>>) -> Log<S> {
        Log(Arc::new(Handle(queue)))
    }

    /// Executes a command once on every replica. Completes when this replica has executed it. The call itself blocks only while
    /// [`MAX_QUEUED`] bytes of requests wait.
    ///
    /// # Errors
    /// [`Error::is_not_executed`] says whether the command may have changed anything.
    pub fn propose(&self, command: S::Command) -> Pending<S::Answer> {
        self.enqueue(command, true)
    }

    /// Proposes commands in this order, but not as a transaction. The replica is woken after the last one, so they take fewer slots than
    /// separate proposals.
    pub fn propose_all(&self, commands: impl IntoIterator<Item = S::Command>) -> Vec<Pending<S::Answer>> {
        let answers = commands.into_iter().map(|command| self.enqueue(command, false)).collect();
        self.0.0.wake();
        answers
    }

    fn enqueue(&self, command: S::Command, wakes: bool) -> Pending<S::Answer> {
        let mut bytes = ENCODED.take();
        let refused = |why| Pending::known(Err(Error::Refused(why)));
        let format = self.0.0.format();
        if let Err(error) = encode_command(format, &command, &mut bytes) {
            let until = if format == Format::MessagePack { " until all replicas are upgraded" } else { "" };
            return refused(format!("the command cannot be stored{until}: {error}"));
        }
        if bytes.len() > MAX_PROPOSAL {
            return refused(format!("the command has {} bytes, but the log accepts at most {MAX_PROPOSAL}", bytes.len()));
        }
        let (sender, pending) = Pending::new();
        self.0.0.propose(&bytes, sender, wakes);
        bytes.clear();
        bytes.shrink_to(crate::MAX_COMMAND);
        ENCODED.set(bytes);
        pending
    }

    /// Reads the state as of now: with the effect of every command that was answered anywhere before this call. Takes no place in the log.
    /// `read` runs on the replica's thread, so it should copy what it needs and return.
    ///
    /// # Errors
    /// If the replica has ended, or `read` panics.
    pub fn read<T: Send + 'static>(&self, read: impl FnOnce(&S) -> T + Send + 'static) -> Pending<T> {
        let (sender, pending) = Pending::new();
        self.0.0.ask(Box::new(move |state, answering| {
            let answer =
                state.and_then(|state| catch_unwind(AssertUnwindSafe(|| read(state))).map_err(|panic| Error::Panicked(message(&*panic))));
            answering.send(sender, answer)
        }));
        pending
    }

    /// The current status of this replica.
    pub fn status(&self) -> Status {
        self.0.0.board.status()
    }

    /// Subscribes to changes of the status.
    pub fn watch(&self) -> Watch {
        Watch::new(self.0.0.board.clone())
    }

    /// Stops the replica. It first hands over if it leads, and answers the requests it has accepted.
    pub fn close(&self) -> Pending<()> {
        let (sender, pending) = Pending::new();
        self.0.0.close(Some(sender));
        pending
    }
}

/// A replica that is about to run, with the channel for its first handle.
pub(crate) struct Launcher<S: State>(Arc<Queue<S>>);

impl<S: State> Launcher<S> {
    pub(crate) fn new() -> (Launcher<S>, Pending<Log<S>>) {
        let (sender, pending) = Pending::new();
        (Launcher(Arc::new(Queue::new(sender))), pending)
    }

    /// Runs the replica, and answers what is open when it ends. Returns how it has ended, or the message of a panic.
    pub(crate) async fn run(
        self,
        driver: &impl Driver,
        admission: &Admission,
        config: &Config,
        state: S,
    ) -> Result<Result<(), ReplicaError>, String> {
        let (Launcher(queue), env) = (self, &admission.env);
        let requests = Rc::new(RefCell::new(Requests::new(env.system.random())));
        let version = config.propose_as.unwrap_or(S::VERSION).min(S::VERSION);
        let program = Program::new(queue.clone(), requests.clone(), version, env.system.clone());
        let mut run = Box::pin(async {
            let machine = Machine::new(env, state, requests.clone(), config);
            crate::run::replicate(driver, admission, config, machine, program).await.map(drop)
        });
        let poll = |context: &mut std::task::Context<'_>| match catch_unwind(AssertUnwindSafe(|| run.as_mut().poll(context))) {
            Ok(poll) => poll.map(Ok),
            Err(panic) => Poll::Ready(Err(message(&*panic))),
        };
        let ending = std::future::poll_fn(poll).await;
        let why = match &ending {
            Ok(Ok(())) => Error::Closed,
            Ok(Err(error)) => Error::Failed(error.to_string()),
            Err(panic) => Error::Failed(panic.clone()),
        };
        // Whoever gets an answer from here on finds the status of an ended replica.
        queue.board.end(&why);
        requests.borrow_mut().end(&why);
        queue.end(&why);
        ending
    }
}

/// The message of a panic.
pub(crate) fn message(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(ToString::to_string);
    text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_else(|| "no message".into())
}

/// The state in a snapshot of the machine.
#[cfg(any(test, feature = "canaries"))]
pub(crate) fn decode_state<S: State>(snapshot: &[u8]) -> S {
    snapshot::Snapshot::read(snapshot).unwrap_or_else(|fault| panic!("{fault}")).0.state
}

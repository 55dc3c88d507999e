//! The handle of a replica in this process.

mod command;
mod error;
mod machine;
mod pending;
mod queue;
mod requests;
mod snapshot;
mod status;
mod undo;

pub use command::MAX_PROPOSAL;
pub use error::Error;
pub use machine::{Entry, State};
pub use pending::Pending;
pub use status::{Status, Watch};

use crate::{Event, Setup};
use machine::Machine;
use queue::{Program, Queue};
use requests::Requests;
use std::cell::RefCell;
use std::net::SocketAddr;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;
use undo::message;

/// One replica and where the others are.
#[derive(Clone, Debug)]
pub struct Config {
    /// The place of this replica in the lists of addresses.
    pub me: usize,
    /// Where replicas decide slots with each other. Nobody else may reach these addresses, unless there are [certificates](Config::certificates).
    pub peer_addresses: Vec<SocketAddr>,
    /// Where replicas hand on commands to the leader and fetch what they have missed.
    pub client_addresses: Vec<SocketAddr>,
    /// After so long without a word from the leader another replica takes its place.
    pub timeout: Duration,
    /// The folder in which this replica keeps log, votes and snapshots. Without one, commands survive as long as a majority does not crash.
    pub storage: Option<PathBuf>,
    /// What replicas show each other at the client addresses. Empty: nothing.
    pub secret: String,
    /// The folder with this replica's certificate ([`crate::certificate_names`]) and that of the authority: then all connections use TLS.
    pub certificates: Option<PathBuf>,
    /// The version as which commands are proposed; `None`: [`State::VERSION`]. For an upgrade without a pause, first start every replica with the new program
    /// and the old version here, and then again without it.
    pub propose_as: Option<u16>,
    /// Is called with what an operator should know, on the replica's thread.
    pub on_event: fn(&Event),
}

impl Config {
    /// Replica `me` of those at these addresses: without a disk, in a private network.
    pub fn new(me: usize, peer_addresses: Vec<SocketAddr>, client_addresses: Vec<SocketAddr>) -> Config {
        Config {
            me,
            peer_addresses,
            client_addresses,
            timeout: Setup::TIMEOUT,
            storage: None,
            secret: String::new(),
            certificates: None,
            propose_as: None,
            on_event: |_| (),
        }
    }

    /// What makes no sense in it.
    fn problem(&self) -> Option<String> {
        let (peers, clients) = (self.peer_addresses.len(), self.client_addresses.len());
        if peers != clients {
            return Some(format!("expected as many client addresses as peer addresses, found {clients} and {peers}"));
        }
        (self.me >= peers).then(|| format!("expected a replica below {peers}, which is the number of addresses, found me = {}", self.me))
    }

    fn setup(&self) -> Setup {
        Setup {
            timeout: self.timeout,
            storage: self.storage.clone(),
            secret: self.secret.clone(),
            certificates: self.certificates.clone(),
            tell: self.on_event,
            ..Setup::new(self.me, self.peer_addresses.clone(), self.client_addresses.clone())
        }
    }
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
    /// Starts a replica whose state begins as `S::default()`. The handle is there when the replica takes part, for which it needs a majority of the others.
    ///
    /// # Errors
    /// Those of the environment, such as an address in use or a folder of another replica.
    pub fn open(config: Config) -> Pending<Log<S>>
    where
        S: Default,
    {
        Log::open_with(config, S::default())
    }

    /// The same for a log that begins with this state; it has to be the same on all replicas.
    ///
    /// # Errors
    /// As for [`open`](Log::open).
    pub fn open_with(config: Config, state: S) -> Pending<Log<S>> {
        Log::start(config, state, |setup, machine, program| crate::run(setup, machine, program).map(drop))
    }

    /// Joins running replicas, one of which has this client address, and needs a [folder](Config::storage). The configuration names this replica alone.
    ///
    /// # Errors
    /// As for [`open`](Log::open); also if no replica answers there, or the others do not agree.
    pub fn join(config: Config, client_address: SocketAddr) -> Pending<Log<S>>
    where
        S: Default,
    {
        Log::start(config, S::default(), move |setup, machine, program| crate::join(setup, client_address, machine, program).map(drop))
    }

    pub(crate) fn of(queue: Arc<Queue<S>>) -> Log<S> {
        Log(Arc::new(Handle(queue)))
    }

    fn start(
        config: Config,
        state: S,
        run: impl FnOnce(&Setup, Machine<S>, Program<S>) -> Result<(), heardof_net::NetError> + Send + 'static,
    ) -> Pending<Log<S>> {
        if let Some(problem) = config.problem() {
            return Pending::known(Err(Error::Failed(problem)));
        }
        let (sender, pending) = Pending::new();
        let queue = Arc::new(Queue::new(sender));
        let replica = move || {
            let requests = Rc::new(RefCell::new(Requests::new(crate::new_number())));
            let machine = Machine::new(state, requests.clone(), &config);
            let version = config.propose_as.unwrap_or(S::VERSION).min(S::VERSION);
            let program = Program { queue: queue.clone(), requests: requests.clone(), version, is_open: false };
            let ended = catch_unwind(AssertUnwindSafe(|| run(&config.setup(), machine, program)));
            let why = match ended {
                Ok(Ok(())) => Error::Closed,
                Ok(Err(error)) => Error::Failed(error.to_string()),
                Err(panic) => Error::Failed(message(&*panic)),
            };
            requests.borrow_mut().end(&why);
            queue.end(&why);
        };
        if let Err(error) = std::thread::Builder::new().name("heardof-log".into()).spawn(replica) {
            return Pending::known(Err(Error::Failed(error.to_string())));
        }
        pending
    }

    /// Has a command executed on all replicas, once. The answer is there when this replica has executed it.
    ///
    /// # Errors
    /// [`Error::is_not_executed`] says whether the command may have changed anything.
    pub fn propose(&self, command: S::Command) -> Pending<S::Answer> {
        let bytes = match rmp_serde::to_vec(&command) {
            Ok(bytes) if bytes.len() <= MAX_PROPOSAL => bytes,
            Ok(bytes) => {
                let why = format!("the command has {} bytes, and the log takes at most {MAX_PROPOSAL}", bytes.len());
                return Pending::known(Err(Error::Refused(why)));
            }
            Err(error) => return Pending::known(Err(Error::Refused(format!("the command cannot be written down: {error}")))),
        };
        let (sender, pending) = Pending::new();
        self.0.0.propose((bytes, sender));
        pending
    }

    /// Reads the state as of now: with the effect of every command that was answered anywhere before this call. Takes no place in the log.
    /// `read` runs on the replica's thread, so it should copy what it needs and return.
    ///
    /// # Errors
    /// If the replica has ended, or `read` panics.
    pub fn read<T: Send + 'static>(&self, read: impl FnOnce(&S) -> T + Send + 'static) -> Pending<T> {
        let (sender, pending) = Pending::new();
        self.0.0.ask(Box::new(move |state| {
            let answer =
                state.and_then(|state| catch_unwind(AssertUnwindSafe(|| read(state))).map_err(|panic| Error::Panicked(message(&*panic))));
            // Nobody waits for it any more, perhaps.
            let _ = sender.send(answer);
        }));
        pending
    }

    /// How this replica is doing.
    pub fn status(&self) -> Status {
        self.0.0.board.status()
    }

    /// Follows how it is doing.
    pub fn watch(&self) -> Watch {
        Watch::new(self.0.0.board.clone())
    }

    /// Has another replica lead, if this one does, answers what it has taken, and ends it.
    pub fn close(&self) -> Pending<()> {
        let (sender, pending) = Pending::new();
        self.0.0.close(Some(sender));
        pending
    }
}

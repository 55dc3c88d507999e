//! The handle of a replica in this process.

mod latencies;
mod launcher;
mod local;
mod operations;
mod queue;
mod reads;
mod running_read;
mod status;
mod subscription;
#[cfg(test)]
mod tests;

#[cfg(any(test, feature = "testing"))]
pub(crate) use launcher::machine_at_rest;
pub(crate) use launcher::{Launcher, with_machine};
pub use local::LocalReplica;
pub use operations::Operation;
pub use queue::MAX_QUEUED;
pub use reads::Stale;
pub use running_read::is_read_abandoned;
pub use status::{Status, Watch};
pub use subscription::{Applied, Steps, Subscription};

use crate::apply::executor::{Executor, Replicated};
use crate::config::settings::Settings;
use crate::encoding::encode_noting_buffers;
use crate::erased::BoxedMachine;
use crate::request::answers::Block;
use crate::request::error::Error;
use crate::request::pending::Pending;
use crate::request::request_id::{Attempt, RequestId, Tag};
use crate::request::requests::Proposal;
use crate::request::{Reply, Request};
use crate::run::Copies;
use crate::state::command::{MAX_PROPOSAL, RecordKind};
use crate::state::digest::CommandDigest;
use crate::state::stamp;
use crate::{Address, Config, Metrics, Start};
use queue::{ProposalBatch, Queue};
use std::cell::RefCell;
use std::sync::Arc;

thread_local! {
    /// Memory for the next command of this thread.
    static ENCODED: RefCell<Vec<u8>> = const { RefCell::new(vec![]) };
}

/// The memory in which this thread encodes commands. A nested call gets its own.
struct Scratch(Vec<u8>);

impl Scratch {
    #[inline]
    fn take() -> Scratch {
        Scratch(ENCODED.take())
    }
}

impl Drop for Scratch {
    #[inline]
    fn drop(&mut self) {
        self.0.clear();
        self.0.shrink_to(crate::MAX_COMMAND);
        ENCODED.with_borrow_mut(|bytes| std::mem::swap(bytes, &mut self.0));
    }
}

/// A replica in this process. Clones are handles of the same replica; it ends when the last one is
/// dropped.
pub struct Log<S: Replicated>(Arc<Handle<S>>);

struct Handle<S: Replicated>(Arc<Queue<S>>);

impl<S: Replicated> Drop for Handle<S> {
    fn drop(&mut self) {
        drop(self.0.close());
    }
}

impl<S: Replicated> Clone for Log<S> {
    fn clone(&self) -> Log<S> {
        Log(self.0.clone())
    }
}

impl<S: Replicated> std::fmt::Debug for Log<S> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Log({:?})", self.status())
    }
}

impl<S: Replicated> Log<S> {
    /// Starts a replica with the initial state `S::default()`. Completes when the replica takes
    /// part: at once if its folder has its votes, otherwise with a majority of the others, and with
    /// all of them when the log begins. The log begins only with
    /// [consent](crate::Builder::new_cluster). Dropping the result before that stops the replica.
    ///
    /// # Errors
    /// Those of the environment, such as an address in use or a folder of another replica.
    pub fn open(config: Config) -> Pending<Log<S>>
    where
        S: Default,
    {
        Log::open_with(config, S::default())
    }

    /// Like [`open`](Log::open), with this initial state. The members of a new cluster must
    /// all have the same. An existing cluster keeps the one with which it has begun.
    ///
    /// # Errors
    /// As for [`open`](Log::open).
    pub fn open_with(config: Config, state: S) -> Pending<Log<S>> {
        Log::start(config, Start::Member, state)
    }

    /// Joins running replicas, one of which has this client address, and needs a
    /// [folder](Config::storage). The configuration names this replica alone. Completes when it has
    /// caught up and was added.
    ///
    /// # Errors
    /// As for [`open`](Log::open); also if no replica answers there, or the others do not agree.
    pub fn join(config: Config, client_address: Address) -> Pending<Log<S>>
    where
        S: Default,
    {
        Log::start(config, Start::Join(client_address), S::default())
    }

    /// Follows running replicas as a learner: it has the state, proposes and reads, but does not
    /// vote and has no folder.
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
        Log::launch(config.into(), start, state)
    }

    pub(crate) fn launch(config: Settings, start: Start, state: S) -> Pending<Log<S>> {
        let (launcher, pending) = Launcher::new(config, state);
        match launcher.spawn(start) {
            Ok(()) => pending,
            Err(error) => Pending::known(Err(error)),
        }
    }

    /// [Recovers](crate::Builder::recover_machine) the folder of a log that began with this state,
    /// and blocks until that is done.
    ///
    /// # Errors
    /// Those of that function.
    pub fn recover(config: &Config, state: S) -> Result<u64, Error> {
        Log::recover_from(&config.clone().into(), &Copies::default(), state)
    }

    pub(crate) fn recover_from(
        settings: &Settings,
        copies: &Copies,
        state: S,
    ) -> Result<u64, Error> {
        with_machine(settings, state, |machine| {
            crate::run::recover(settings, copies, BoxedMachine::new(machine))
        })
    }

    pub(crate) fn of(queue: Arc<Queue<S>>) -> Log<S> {
        Log(Arc::new(Handle(queue)))
    }

    /// Executes a command once on every replica. Completes when this replica has executed it. The
    /// call itself blocks only while [`MAX_QUEUED`] bytes of requests wait.
    ///
    /// # Errors
    /// [`Error::is_not_executed`] says whether the command may have changed anything.
    pub fn propose(&self, command: S::Command) -> Pending<S::Answer> {
        let (sender, pending) = Pending::new();
        self.enqueue(None, &command, Reply::Plain(sender));
        pending
    }

    /// Proposes commands in this order, but not as a transaction. The replica is woken after the
    /// last one, so they take fewer slots than separate proposals.
    pub fn propose_all(
        &self,
        commands: impl IntoIterator<Item = S::Command>,
    ) -> Vec<Pending<S::Answer>> {
        let mut commands = commands.into_iter();
        // A batch would cost a single command more than it saves.
        if commands.size_hint().1 == Some(1) {
            return commands.map(|command| self.propose(command)).collect();
        }

        let mut answers = Vec::with_capacity(commands.size_hint().0);
        let mut block = Block::new();
        let mut scratch = Scratch::take();
        let mut batch = ProposalBatch::new(&self.0.0, commands.size_hint().0);

        while let Some(command) = commands.next() {
            // An iterator without a size gets blocks that double.
            let (giver, taker) = block.next(|| commands.size_hint().0.max(answers.len()));
            answers.push(Pending::shared(taker));
            if let Some(proposal) =
                self.encode(None, &command, Reply::Shared(giver), &mut scratch.0)
            {
                batch.push(&scratch.0, proposal);
            }
        }
        drop(batch);
        answers
    }

    /// Like [`propose`](Log::propose), as a request that can have a [deadline](Request::timeout)
    /// and can be [cancelled](Request::cancel). The call never blocks.
    pub fn submit(&self, command: S::Command) -> Request<S::Answer> {
        let (reply, request) = Request::new();
        self.enqueue(None, &command, reply);
        request
    }

    /// Like [`submit`](Log::submit), but a command with this id is executed only once. After a
    /// [transient](crate::RequestError::is_transient) error, submit the same command with the same
    /// id again, at any replica: it gets the first answer. [`ANSWERS`](crate::State::ANSWERS) says
    /// how long ids are kept.
    pub fn submit_once(&self, id: &RequestId, command: S::Command) -> Request<S::Answer> {
        let (reply, request) = Request::new();
        let meters = &self.0.0.settings.meters;
        match S::Executor::ANSWERS.0 {
            None => {
                let why = "the state keeps no answers: set its `ANSWERS` to `Answers::KEPT`";
                reply.reject(Error::Refused(why.into()), meters);
            }
            Some(_) if !(1..=RequestId::MAX_CLIENT).contains(&id.client.len()) => {
                let (most, found) = (RequestId::MAX_CLIENT, id.client.len());
                let why = format!(
                    "expected a client name of 1 to {most} bytes in the request id, found {found}"
                );
                reply.reject(Error::Refused(why.into()), meters);
            }
            Some(keeping) => {
                let lifetime = keeping.lifetime_millis();
                let tag = Tag {
                    client: &id.client,
                    sequence: id.sequence,
                    lifetime,
                    digest: 0,
                    attempt: None,
                };
                reply.claim().inspect(|claim| self.0.0.date(claim));
                self.enqueue(Some(tag), &command, reply);
            }
        }
        request
    }

    fn enqueue(&self, tag: Option<Tag<'_>>, command: &S::Command, reply: Reply<S::Answer>) {
        let mut scratch = Scratch::take();
        if let Some(proposal) = self.encode(tag, command, reply, &mut scratch.0) {
            self.0.0.propose(&scratch.0, proposal);
        }
    }

    /// Puts the command into `bytes`. `None`: it is refused, and `reply` has the reason.
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn encode(
        &self,
        tag: Option<Tag<'_>>,
        command: &S::Command,
        reply: Reply<S::Answer>,
        bytes: &mut Vec<u8>,
    ) -> Option<Proposal<S::Answer>> {
        if let Err(why) = S::Executor::check(command) {
            reply.reject(Error::Refused(why.into()), &self.0.0.settings.meters);
            return None;
        }

        bytes.clear();
        if let Some(stamp) = self.0.0.stamp() {
            stamp::write(stamp, bytes);
        }
        let is_buffered = encode_noting_buffers(command, bytes);
        if let Err(error) = &is_buffered {
            let why = format!("the command cannot be stored: {error}");
            reply.reject(Error::Refused(why.into()), &self.0.0.settings.meters);
            return None;
        }
        if bytes.len() > MAX_PROPOSAL {
            let why = format!(
                "the command has {} bytes, but the log accepts at most {MAX_PROPOSAL}",
                bytes.len()
            );
            reply.reject(Error::Refused(why.into()), &self.0.0.settings.meters);
            return None;
        }
        if let (Some(tag), Ok(is_buffered)) = (tag, is_buffered) {
            // The digest comes after the encoding, which has refused a command that is nested too
            // deeply.
            let length = bytes.len();
            let (named, digest) = CommandDigest::new(command, S::Executor::VERSION, is_buffered);
            // The replica fills in the time.
            let max_keys = Some(self.0.0.settings.max_request_keys as u64);
            let attempt = Some(Attempt { submitted: 0, digest: named, max_keys });
            Tag { digest, attempt, ..tag }.write(bytes);
            bytes.rotate_left(length);
        }
        let kind = if tag.is_some() { RecordKind::Tagged } else { RecordKind::Last };
        let required = S::Executor::required_version(command);
        Some(Proposal { kind, required, reply })
    }

    /// Follows the commands that this replica applies after this [index](Applied::index); 0 is the
    /// beginning of the log. The replica must [keep entries](crate::Builder::keep_entries).
    pub fn subscribe(&self, after: u64) -> Subscription<S> {
        Subscription::resume(self, after)
    }

    /// The [version](crate::State::VERSION) as which this replica proposes now: the newest one that
    /// all replicas understand, unless [`Config::propose_as`] is set. While a member does not
    /// answer, it is the newest one in the log. `None` if commands wait until the replica is ready.
    pub fn command_version(&self) -> Option<u16> {
        self.0.0.board.command_version()
    }

    /// The current metrics of this replica.
    pub fn metrics(&self) -> Metrics {
        self.0.0.board.metrics(&self.0.0.settings.meters)
    }

    /// The current status of this replica.
    pub fn status(&self) -> Status {
        self.0.0.board.status()
    }

    /// Subscribes to changes of the status.
    pub fn watch(&self) -> Watch {
        Watch::new(self.0.0.board.clone())
    }

    /// Stops the replica, which is not ready from now on. It first hands over if it leads, answers
    /// the requests it has accepted, and stores its state.
    ///
    /// # Errors
    /// [`Error::Failed`] if the replica [hangs](crate::Health::hang). It then ends when that call
    /// returns, or with the process.
    pub fn close(&self) -> Pending<()> {
        self.0.0.close()
    }
}

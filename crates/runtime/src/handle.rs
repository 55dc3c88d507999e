//! The handle of a process, for example `raft.submit(command).await`.

use crate::applier::Applier;
use crate::batch::Batch;
use crate::callers::until_answered;
use crate::certificate::DecisionCertificate;
use crate::commands::{Commands, Feed};
use crate::inbox::{Inbox, Ticket};
use crate::instances::{self, Check};
use crate::long_lived::{Job, Watcher, Wrap};
use crate::outputs::{ELEMENTS_PER_FETCH, Outputs};
use crate::payload;
use heardof_core::Process;
use heardof_core::ir::inflow::Inflow;
use heardof_core::ir::size_limits::SizeLimits;
use heardof_core::value::{Value, encoded};
use heardof_language::problems::Linearizable;
use heardof_log::internal::known;
use heardof_log::{Error, Pending};
use heardof_node::Health;
use serde::{Serialize, de::DeserializeOwned};
use std::sync::Arc;
use std::time::Duration;

/// One process of a cluster that runs the algorithm `P`. Clones are handles of the same process,
/// which ends when the last one is dropped.
///
/// [`Error::is_not_executed`] tells whether a failed request may
/// have had an effect. A request fails at once if the [queue is full](Runtime::ready), and when its
/// [time-out](Runtime::with_timeout) passes.
///
/// If the algorithm calculates with a number of a request or an input, its proof may assume a size
/// of it. A larger number gets an [`Error::Refused`] that is not transient, and has no effect.
pub struct Runtime<P: Process, M: Mode = LongLived> {
    owner: Arc<Owner<M::Job<P>>>,
    timeout: Duration,
}

/// How a [`Runtime`] runs its algorithm: [`LongLived`] or [`Instances`].
pub trait Mode: sealed::Sealed {
    /// What handles ask of the process.
    #[doc(hidden)]
    type Job<P: Process>: Send + 'static;
}

/// One instance that runs for ever.
#[derive(Debug)]
#[non_exhaustive]
pub struct LongLived;

/// Many instances, each of which decides once.
#[derive(Debug)]
#[non_exhaustive]
pub struct Instances;

impl Mode for LongLived {
    type Job<P: Process> = Job<P>;
}

impl Mode for Instances {
    type Job<P: Process> = instances::Job<P>;
}

mod sealed {
    pub trait Sealed {}
    impl Sealed for super::LongLived {}
    impl Sealed for super::Instances {}
}

struct Owner<J> {
    inbox: Arc<Inbox<J>>,
    feed: Arc<Feed>,
    limits: Arc<SizeLimits>,
}

impl<J> Drop for Owner<J> {
    fn drop(&mut self) {
        self.inbox.close();
    }
}

impl<P: Process, M: Mode> Clone for Runtime<P, M> {
    fn clone(&self) -> Self {
        self.with_timeout(self.timeout)
    }
}

impl<P: Process, M: Mode> std::fmt::Debug for Runtime<P, M> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Runtime<{}>", P::type_name())
    }
}

impl<P: Process, M: Mode> Runtime<P, M> {
    pub(crate) fn new(
        inbox: Arc<Inbox<M::Job<P>>>,
        feed: Arc<Feed>,
        limits: Arc<SizeLimits>,
        timeout: Duration,
    ) -> Self {
        Runtime { owner: Arc::new(Owner { inbox, feed, limits }), timeout }
    }

    /// A handle of the same process whose requests have this time-out instead of 30 seconds.
    #[must_use]
    pub fn with_timeout(&self, timeout: Duration) -> Self {
        Runtime { owner: self.owner.clone(), timeout }
    }

    /// Completes when the [queue](crate::Builder::queue_limit) has room. A producer that may outrun
    /// the cluster awaits this before each request.
    pub fn ready(&self) -> Pending<()> {
        self.owner.inbox.ready()
    }

    /// The cluster as this process sees it, for a readiness probe. It answers at once, also on a
    /// full disk. A process is not ready if it is closed, has halted, or has hung for two seconds.
    pub fn health(&self) -> Health {
        self.owner.inbox.health()
    }

    /// Ends the process, for all handles. Open requests get two seconds to complete. Completes when
    /// the address and the storage are free.
    pub fn close(&self) -> Pending<()> {
        self.owner.inbox.close();
        self.ended()
    }

    /// Completes when the process has ended: with an error, unless it was closed.
    pub fn ended(&self) -> Pending<()> {
        self.owner.inbox.ended()
    }

    /// Queues a job that gives `value` to the algorithm, unless a number in it is too large.
    fn supply<V: Value, T>(
        &self,
        inflow: Inflow,
        value: V,
        job: impl FnOnce(V, Ticket<T>) -> M::Job<P>,
    ) -> Pending<T> {
        match self.owner.limits.check_value(inflow, &value) {
            Ok(()) => self.send(value, job),
            Err(too_large) => known(Err(Error::Refused(too_large.to_string().into()))),
        }
    }

    /// Queues a job whose content is `value`.
    fn send<V: Value, T>(
        &self,
        value: V,
        job: impl FnOnce(V, Ticket<T>) -> M::Job<P>,
    ) -> Pending<T> {
        let bytes = encoded(&value).len().max(1);
        if let Err(error) = payload::within_limit(bytes) {
            return known(Err(error));
        }
        let pending = self.owner.inbox.push(bytes, Some(self.timeout), |ticket| job(value, ticket));
        self.owner.inbox.wake();
        pending
    }
}

impl<P: Process> Runtime<P, LongLived> {
    /// Offers a request to the algorithm in every round until it calls `ctx.request()`, and
    /// completes after that round. Requests take turns in the order of the calls. What becomes of
    /// one is up to the algorithm: Raft drops it if the election fails.
    pub fn request(&self, request: P::Request) -> Pending<()> {
        self.supply(Inflow::Request, request, Job::Request)
    }

    /// Reads the state of this process, which may lag behind that of others. `read` runs on the
    /// thread of the process, so it should copy what it needs and return.
    pub fn read<T: Send + 'static>(
        &self,
        read: impl FnOnce(&P) -> T + Send + 'static,
    ) -> Pending<T> {
        let mut read = Some(read);
        self.wait_for(move |state| read.take().map(|read| read(state)))
    }

    /// Completes when `find` returns a value. It sees the current state and later ones, but not the
    /// state after every round.
    pub fn wait_for<T: Send + 'static>(
        &self,
        find: impl FnMut(&P) -> Option<T> + Send + 'static,
    ) -> Pending<T> {
        watch(&self.owner.inbox, Some(self.timeout), find)
    }

    /// Reads an output that only grows, from its first element on. After a restart it has the same
    /// elements again.
    pub fn outputs<T: Clone + Send + 'static>(&self, stream: fn(&P) -> &Vec<T>) -> Outputs<T> {
        let inbox = self.owner.inbox.clone();
        Outputs::new(Box::new(move |index| {
            watch(&inbox, None, move |state| {
                let rest = stream(state).get(index..).filter(|rest| !rest.is_empty())?;
                Some(rest[..rest.len().min(ELEMENTS_PER_FETCH)].to_vec())
            })
        }))
    }
}

impl<P: Linearizable> Runtime<P, LongLived> {
    /// Executes an operation, and completes with its answer. The operation takes effect after all
    /// that were answered at any process before this call. That needs a majority, and one round trip
    /// more than the algorithm. The calls of one process take turns.
    ///
    /// # Errors
    /// [`Error::Unknown`] if the algorithm has dropped or abandoned the
    /// operation, or has read it before the time-out. It may then take effect at any time, or never.
    pub fn call(&self, operation: P::Request) -> Pending<P::Answer> {
        self.supply(Inflow::Request, operation, |operation, ticket| {
            Job::Call(operation.to_datum(), until_answered(ticket))
        })
    }
}

fn watch<P: Process, T: Send + 'static>(
    inbox: &Inbox<Job<P>>,
    timeout: Option<Duration>,
    find: impl FnMut(&P) -> Option<T> + Send + 'static,
) -> Pending<T> {
    let pending = inbox.push(0, timeout, |ticket| Job::Watch(Box::new(Watcher(find, ticket))));
    inbox.wake();
    pending
}

#[cold]
fn too_new() -> Error {
    Error::Refused("the command is of a later version than n − f members have announced".into())
}

/// A replicated log: an algorithm whose requests are batches, and whose first `#[output]` of type
/// `Vec` receives them, in elements of any type. That output must only grow, and of any two
/// processes one must have a prefix of the other's. Prove both.
impl<T: Serialize + DeserializeOwned + 'static, P: Process<Request = Batch<T>>>
    Runtime<P, LongLived>
{
    /// Commits a command exactly once, and completes with its index among the
    /// [`commands`](Runtime::commands). The commands of one process keep their order. Those that
    /// wait share a batch, which is offered again until it is in the output.
    pub fn submit(&self, command: T) -> Pending<u64> {
        let pending = self.enqueue(&command);
        self.owner.inbox.wake();
        pending
    }

    /// Submits commands in this order, but not as a transaction. The process is woken after the
    /// last one, so they take fewer batches.
    pub fn submit_all(&self, commands: impl IntoIterator<Item = T>) -> Vec<Pending<u64>> {
        let pending = commands.into_iter().map(|command| self.enqueue(&command)).collect();
        self.owner.inbox.wake();
        pending
    }

    fn enqueue(&self, command: &T) -> Pending<u64> {
        match payload::encode(command) {
            // The version only grows, so a command that passes here counts wherever it lands.
            Ok(bytes) if self.owner.feed.excludes(u64::MAX, &bytes) => known(Err(too_new())),
            Ok(bytes) => self.owner.inbox.push(bytes.len(), Some(self.timeout), |ticket| {
                Job::Command(bytes, ticket, Wrap(Batch::of))
            }),
            Err(error) => known(Err(error)),
        }
    }

    /// Where members may lie: the [version](crate::Builder::earlier_commands) of the commands that
    /// can be submitted here. It begins at 1, also in a new cluster, and never falls.
    pub fn command_version(&self) -> u64 {
        self.owner.feed.version_at(u64::MAX)
    }

    /// Reads the committed commands of all processes, from the first one on. After a restart it has
    /// the same commands again. A leader that has crashed may have to learn the last ones from its
    /// peers.
    pub fn commands(&self) -> Commands<T> {
        Commands::new(self.owner.feed.clone())
    }

    /// Ends the commands of the whole cluster for ever, in order to
    /// [carry them over](Commands::until_seal) to a log. Every command that any process acknowledges
    /// precedes the seal, and later ones are refused. It needs a majority.
    ///
    /// It succeeds at one process only, so that only one creates the log. There it can be repeated,
    /// also after a restart.
    ///
    /// If f members may lie, a call is a vote that cannot be withdrawn. Commands go on, and the call
    /// waits, until f + 1 members have voted. It succeeds at the first of them.
    ///
    /// # Errors
    /// [`Error::Refused`] names the process that has sealed first. After
    /// [`Error::Unknown`], call it again.
    pub fn seal(&self) -> Pending<()> {
        let pending = self.owner.inbox.push(0, Some(self.timeout), Job::Seal);
        self.owner.inbox.wake();
        pending
    }

    /// Calls `apply` with each committed command and its index, from index `first` on. It runs on
    /// the thread of the process, before the command's `submit` completes, and must not block.
    ///
    /// Completes only with the error that ends the calls: `apply` has panicked, a command cannot be
    /// decoded, or the process has ended. In the first two cases the process goes on committing.
    pub fn apply(&self, first: u64, apply: impl FnMut(u64, T) + Send + 'static) -> Pending<()> {
        let commands = self.commands().from(first);
        let job = |ticket| Job::Apply(Applier::new(commands, apply, ticket));
        let pending = self.owner.inbox.push(0, None, job);
        self.owner.inbox.wake();
        pending
    }
}

impl<P: Process> Runtime<P, Instances> {
    /// Takes part in an instance with this input, unless this process does so already. Completes
    /// with a state that has the outputs of the instance, or with its last state if it halts. Only
    /// the `#[output]` fields count, because the state may be that of a peer.
    ///
    /// With [storage](crate::Builder::storage), the result is durable when it is reported, also if
    /// it comes from peers. Every later call has it again, until it is [released](Runtime::release).
    /// Without storage, the results of the last 65 536 instances are kept.
    ///
    /// # Errors
    /// [`Error::Refused`] if this process has released or forgotten the
    /// result, or if it lacks the result and its peers have released it.
    /// [`Error::Unknown`] after the time-out, and also if
    /// [`validate`](crate::Builder::validate) rejects the decision.
    pub fn propose(&self, instance: u64, input: P::Input) -> Pending<P> {
        self.propose_with(instance, input, Check::Validated)
    }

    /// Ends an instance that [`validate`](crate::Builder::validate) keeps from a decision, once
    /// n − f members call this. It is like [`propose`](Runtime::propose), but the process hears every
    /// payload in this instance until it restarts, and completes with any decision.
    ///
    /// No input and no vote changes, so all members still get the same decision. **It may be
    /// invalid**, or come from a faulty member. All members must treat it alike, for example as an
    /// empty block if their check fails.
    ///
    /// # Errors
    /// As for [`propose`](Runtime::propose). An input that starts the instance has to be valid.
    pub fn propose_unchecked(&self, instance: u64, input: P::Input) -> Pending<P> {
        self.propose_with(instance, input, Check::Waived)
    }

    fn propose_with(&self, instance: u64, input: P::Input, check: Check) -> Pending<P> {
        self.supply(Inflow::Input, input, |input, ticket| instances::Job::Propose {
            instance,
            input,
            check,
            ticket,
        })
    }

    /// A certificate of the decision of an instance, for a [`Verifier`](crate::Verifier). Completes
    /// when this process has the decision and the signatures of f + 1 processes, durably. It does not
    /// start the instance.
    ///
    /// # Errors
    /// [`Error::Refused`] if the process has no signing key, the instance is
    /// released or has halted without a decision, or the time-out passes.
    pub fn certificate(&self, instance: u64) -> Pending<DecisionCertificate> {
        self.send(instance, |instance, ticket| instances::Job::Certify { instance, ticket })
    }

    /// Deletes the results of all instances below this number, and ends those that are undecided.
    /// None of them ever starts again at this process. Completes when that is durable, also on a
    /// full disk.
    ///
    /// A peer that has missed these instances can get them only from the other processes.
    pub fn release(&self, below: u64) -> Pending<()> {
        // A job without content is never refused, and this one frees room.
        let job = |ticket| instances::Job::Release { below, ticket };
        let pending = self.owner.inbox.push(0, Some(self.timeout), job);
        self.owner.inbox.wake();
        pending
    }
}

//! How a node is set up.

use crate::InstanceId;
use crate::limits::MAX_ROUND;
use heardof_core::value::DecodeError;
use heardof_core::{MAX_PROCESSES, Pid};
use std::fmt;

/// Durations, in nanoseconds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Timing {
    /// The initial time-out of a round. It grows while messages arrive late, up to a factor of
    /// [`MAX_BACK_OFF`], and then shrinks again.
    ///
    /// [`MAX_BACK_OFF`]: crate::limits::MAX_BACK_OFF
    pub round_timeout: u64,
    /// How long a process still waits for messages of its round after it sees another process in
    /// the next one. Over unordered links, leaving at once would shrink the heard-of sets of
    /// all-to-all rounds. With 0 it leaves at once.
    ///
    /// The round time-out or more means that synchrony is assumed: a peer that is ahead does not end
    /// a round whose messages may be under way. If processes may lie, no round ends early then, and a
    /// shorter period is replaced by a part of the adaptive time-out.
    pub grace: u64,
    /// How long to wait at the start for a hello from every peer. 0: start at once.
    pub gather: u64,
}

impl Timing {
    /// Sets `grace` to a quarter of the time-out and `gather` to one second.
    pub fn with_round_timeout(round_timeout: u64) -> Timing {
        Timing { round_timeout, grace: round_timeout / 4, gather: 1_000_000_000 }
    }
}

/// The configuration of a node.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Config {
    /// The name of the cluster. Nodes of other clusters are ignored.
    pub cluster: String,
    /// The fingerprint of the algorithm (`heardof_core::trace::fingerprint`) and of whatever else
    /// must be equal everywhere.
    pub fingerprint: u64,
    /// A description of this process, sent in its hellos so that a peer can report why it refuses
    /// the frames. Opaque to the node.
    pub greeting: Vec<u8>,
    /// This process.
    pub me: Pid,
    /// The number of processes.
    pub n: usize,
    /// Durations.
    pub timing: Timing,
    /// The seed of the coins. It must differ between processes, or their coins are not independent.
    pub seed: u64,
    /// Whether an instance whose outputs are all decided retires at the end of the phase. If not,
    /// it goes on until it halts.
    pub retire_when_decided: bool,
    /// Whether to emit [`Output::Record`](crate::Output::Record) for a replay. If this and `tell`
    /// are off, a decision is reported only to the application.
    pub record: bool,
    /// Whether to emit events for display, with untyped values: each round entered, each change of
    /// an output, and the end of an instance.
    pub tell: bool,
    /// Whether a helping or retired instance resends its decision, at growing intervals, until all
    /// processes are known to have finished. For processes that exit after their one instance. A
    /// node with many instances does not need it: a process that misses a decision asks.
    pub farewell: bool,
    /// Whether a process that has all its outputs forwards them to stragglers, if
    /// [`Process::TRANSFERABLE`] allows it. Must be off if a property depends on which process
    /// computed the outputs: see `Typed::forwards_outputs`.
    ///
    /// [`Process::TRANSFERABLE`]: heardof_core::Process::TRANSFERABLE
    pub passes_on: bool,
    /// Whether an instance waits before each round until its state is durable. The node emits the
    /// state as [`Output::Persist`], and the driver confirms with [`Node::handle_durable`].
    ///
    /// [`Output::Persist`]: crate::Output::Persist
    /// [`Node::handle_durable`]: crate::Node::handle_durable
    pub park: bool,
    /// The rounds of a phase that change state which must survive a crash: bit k stands for round
    /// k. After these rounds, and before each further phase, the instance waits until the
    /// application has [persisted](crate::App::keep) its state. Other rounds do not wait. 0: the
    /// application persists nothing.
    ///
    /// This is safe only if the other rounds change nothing that outlasts their phase, and if the
    /// application [resumes](crate::Node::handle_resume) each instance in a later phase than any in
    /// which it may have sent a message.
    pub votes: u8,
    /// How long a broadcast of the last round of a phase may wait to share a frame with later
    /// messages, in nanoseconds; 0: it is sent at once. A busy leader saves one frame per decision,
    /// because the others learn the decision with the next proposal.
    pub linger: u64,
    /// How many instances may be live at once. Further ones are refused.
    pub max_instances: usize,
    /// How many finished instances are remembered to answer stragglers. The oldest are forgotten
    /// first; the application is asked about a forgotten one as about any unknown one, and has to
    /// know that it has finished.
    pub max_finished: usize,
}

impl Config {
    /// The defaults: a round time-out of 50 ms, up to 65 536 live instances that retire when
    /// decided, and as many finished ones. The node reports only decisions and persists nothing.
    pub fn new(cluster: &str, fingerprint: u64, me: Pid, n: usize) -> Config {
        Config {
            cluster: cluster.to_string(),
            fingerprint,
            greeting: vec![],
            me,
            n,
            timing: Timing::with_round_timeout(50_000_000),
            seed: 0,
            retire_when_decided: true,
            record: false,
            tell: false,
            farewell: false,
            passes_on: true,
            park: false,
            votes: 0,
            linger: 0,
            max_instances: 1 << 16,
            max_finished: 1 << 16,
        }
    }
    /// For a process that runs one instance and exits: `record`, `tell` and `farewell` are on.
    pub fn single(cluster: &str, fingerprint: u64, me: Pid, n: usize) -> Config {
        Config {
            record: true,
            tell: true,
            farewell: true,
            ..Config::new(cluster, fingerprint, me, n)
        }
    }
}

/// Why a node does not start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum StartError {
    /// The number of processes is 0 or too large.
    Size {
        /// The configured number.
        found: usize,
    },
    /// The id of this process is not below n.
    Outside {
        /// The id of this process.
        me: Pid,
        /// The number of processes.
        n: usize,
    },
    /// The round time-out is 0.
    NoTimeout,
}

/// Why an instance does not start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ProposeError {
    /// It is already live or finished here.
    Known {
        /// Its number.
        instance: InstanceId,
    },
    /// The limit of live instances is reached.
    TooMany {
        /// The limit.
        limit: usize,
    },
    /// `init`, `coordinator` or `faults` panicked.
    Panic {
        /// The panic message.
        what: String,
    },
}

/// Why an instance cannot be recovered.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum RecoverError {
    /// It is already live or finished here.
    Known {
        /// Its number.
        instance: InstanceId,
    },
    /// Its record cannot be decoded for this algorithm.
    Malformed {
        /// Its number.
        instance: InstanceId,
        /// What is wrong with it.
        why: DecodeError,
    },
    /// Its record names a round that no process can reach.
    Round {
        /// Its number.
        instance: InstanceId,
        /// The round.
        found: u64,
    },
    /// `coordinator` or `faults` panicked.
    Panic {
        /// Its number.
        instance: InstanceId,
        /// The panic message.
        what: String,
    },
}

impl fmt::Display for RecoverError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RecoverError::Known { instance } => {
                write!(f, "cannot recover instance {instance}: it is already live or finished")
            }
            RecoverError::Malformed { instance, why } => {
                write!(f, "instance {instance}: expected a record of this algorithm: {why}")
            }
            RecoverError::Round { instance, found } => {
                write!(f, "instance {instance}: expected a round below {MAX_ROUND}, found {found}")
            }
            RecoverError::Panic { instance, what } => {
                write!(f, "instance {instance}: the algorithm panicked during recovery: {what}")
            }
        }
    }
}

impl std::error::Error for RecoverError {}

impl fmt::Display for ProposeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ProposeError::Known { instance } => write!(
                f,
                "expected a new instance, found {instance}, which is already live or finished"
            ),
            ProposeError::TooMany { limit } => {
                write!(f, "the limit of {limit} live instances is reached (`max_instances`)")
            }
            ProposeError::Panic { what } => {
                write!(f, "the algorithm panicked when the instance started: {what}")
            }
        }
    }
}

impl std::error::Error for ProposeError {}

impl fmt::Display for StartError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            StartError::Size { found } => {
                write!(f, "expected 1 to {MAX_PROCESSES} processes, found {found}")
            }
            StartError::Outside { me, n } => {
                write!(f, "expected a process of p0..p{}, found {me}", n - 1)
            }
            StartError::NoTimeout => f.write_str("expected a round time-out above 0, found 0"),
        }
    }
}

impl std::error::Error for StartError {}

impl Config {
    /// Checks the number of processes, the id and the time-out.
    pub(crate) fn validate(&self) -> Result<(), StartError> {
        if self.n == 0 || self.n > MAX_PROCESSES {
            return Err(StartError::Size { found: self.n });
        }
        if self.me.index() >= self.n {
            return Err(StartError::Outside { me: self.me, n: self.n });
        }
        if self.timing.round_timeout == 0 { Err(StartError::NoTimeout) } else { Ok(()) }
    }
}

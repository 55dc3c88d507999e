//! The trait of a replicated state. The modules below have its variant on disk, the records that
//! carry its commands, its digests and its faults.

pub(crate) mod command;
pub(crate) mod digest;
pub(crate) mod disk_state;
pub(crate) mod fault;
pub(crate) mod group;
pub(crate) mod receipt;
pub(crate) mod stamp;

use crate::encoding::Layout;
use crate::encoding::{decode_command, encode_command};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt;
use std::time::Duration;

/// What is replicated. All replicas execute the same commands in the same order, so
/// [`apply`](State::apply) must depend on nothing but its arguments: no clock, no random numbers,
/// no map with an order of its own.
///
/// The state is cloned for snapshots, and to undo a command that panics. A replica goes on voting
/// during a long clone, but gives no answers. For a large state take maps of which a clone is cheap,
/// such as those of the crate `imbl`.
pub trait State: Clone + Serialize + DeserializeOwned + Send + Sync + 'static {
    /// What changes the state.
    type Command: Serialize + DeserializeOwned;
    /// What [`Log::propose`](crate::Log::propose) returns. During a deployment it travels from a
    /// member with the reference program to the replica of the caller.
    type Answer: Serialize + DeserializeOwned + Send + 'static;

    /// The newest version of the commands that this program understands. A replica that finds a
    /// newer one in the log ends with an error; it must not guess. So commands are proposed as the
    /// [version that all replicas understand](crate::Log::command_version).
    const VERSION: u16 = 1;

    /// The names of fields that earlier programs have stored in the state or in commands, and that
    /// this one drops on purpose. Any other stored field that this program does not know stops the
    /// replica.
    const RETIRED_FIELDS: &'static [&'static str] = &[];

    /// Whether the log keeps the answers of commands with a request id, and how long.
    /// [`Log::submit_once`](crate::Log::submit_once) needs them in the programs of all replicas.
    const ANSWERS: Answers<Self::Answer> = Answers::KEPT;

    /// The first [version](State::VERSION) that understands this command; by default any. Until the
    /// replica [proposes that version](crate::Log::command_version), it refuses the command with a
    /// transient [`Error::Refused`](crate::Error::Refused).
    fn required_version(_command: &Self::Command) -> u16 {
        0
    }

    /// Refuses a command that is wrong in any state, before it reaches the log. The caller gets the
    /// reason in an [`Error::Refused`](crate::Error::Refused).
    ///
    /// # Errors
    /// The reason; by default there is none.
    fn check(_command: &Self::Command) -> Result<(), String> {
        Ok(())
    }

    /// Executes a command.
    fn apply(&mut self, command: Self::Command, entry: &Entry) -> Self::Answer;

    /// When the state next wants [`on_timer`](State::on_timer), by the [clock](Entry::time) of the
    /// log. It must depend only on the state, and be quick: the replica asks after each slot.
    fn due(&self) -> Option<Duration> {
        None
    }

    /// A step without a client, under the rules of `apply`. The log takes it once for the cluster,
    /// when its time has reached [`due`](State::due), and never before. Commands with a later time
    /// may precede it. It should handle all that is due at `entry.time`: while the state stays
    /// due, the steps slow down to one per second.
    fn on_timer(&mut self, _entry: &Entry) {}
}

/// The metadata of a command in the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Entry {
    /// Its position in the log, the same on all replicas. Indices increase, with gaps. An
    /// [imported](crate::Builder::import) command has the index 0.
    pub index: u64,
    /// The log's clock when the leader proposed the command, since 1970. It never decreases, and is
    /// the same on all replicas. It never runs faster than real time by more than 0.2%. So it follows
    /// no wall clock that is set, and falls behind the date while all machines are down.
    pub time: Duration,
    /// The [version](State::VERSION) as which the command was proposed.
    pub version: u16,
    /// `None` unless the state has [stamps](crate::DiskState::stamp).
    pub(crate) stamping: Option<Stamping>,
}

/// What a state with stamps learns about a command.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Stamping {
    /// `None` if the command was stored without one.
    pub(crate) stamp: Option<u64>,
    /// For random numbers. It is equal on all replicas, and differs between commands.
    pub(crate) seed: [u64; 2],
}

impl Entry {
    /// For a test that calls `apply` without a log. Its index is 0.
    pub const fn new(time: Duration, version: u16) -> Entry {
        Entry { index: 0, time, version, stamping: None }
    }

    /// This entry as the log passes it to a state with [stamps](crate::DiskState::stamp). SQLite
    /// derives the random numbers of the command from `seed`.
    #[must_use]
    pub const fn stamped(self, stamp: Option<u64>, seed: [u64; 2]) -> Entry {
        Entry { stamping: Some(Stamping { stamp, seed }), ..self }
    }

    /// The [stamp](crate::DiskState::stamp) of the replica that has proposed the command.
    pub fn stamp(&self) -> Option<u64> {
        self.stamping?.stamp
    }
}

/// Whether the log keeps the answers of commands with a [request id](crate::RequestId), and how
/// long.
#[non_exhaustive]
pub struct Answers<A>(pub(crate) Option<Keeping<A>>, pub(crate) Option<Hashing<A>>);

/// Computes the digest of an answer, and adds its fields to the layout.
pub(crate) type Hashing<A> = fn(&A, Option<&mut Layout>) -> u64;

pub(crate) struct Keeping<A> {
    pub(crate) lifetime: Duration,
    /// `None` if the answer would not be read back unchanged.
    pub(crate) encode: fn(&A) -> Option<Vec<u8>>,
    pub(crate) decode: fn(&[u8]) -> Option<A>,
}

impl<A> Keeping<A> {
    pub(crate) fn lifetime_millis(&self) -> u64 {
        self.lifetime.as_millis().try_into().unwrap_or(u64::MAX)
    }
}

impl<A> Answers<A> {
    /// Commands cannot have request ids, and states on disk do not compare their answers.
    pub const NOT_KEPT: Answers<A> = Answers(None, None);
}

impl<A: Serialize> Answers<A> {
    /// Commands cannot have request ids, but [states on disk](crate::DiskState) compare their
    /// answers, as they do those that are kept.
    pub const COMPARED: Answers<A> = Answers(None, Some(digest::unordered_digest));
}

impl<A: Serialize + DeserializeOwned> Answers<A> {
    /// A key is kept for ten minutes in which the cluster serves. A client that counts up is kept
    /// at least as long, and then until newer clients need
    /// [its room](crate::Builder::max_request_keys).
    pub const KEPT: Answers<A> = Answers::kept_for(Duration::from_secs(600));

    /// Like [`KEPT`](Answers::KEPT), for this time. A key that is submitted again after it is
    /// executed as a new command.
    pub const fn kept_for(lifetime: Duration) -> Answers<A> {
        let encode = |answer: &A| {
            let mut bytes = vec![];
            encode_command(answer, &mut bytes).ok().map(|()| bytes)
        };
        let decode = |bytes: &[u8]| decode_command(bytes, &[], &mut |_| ()).ok();
        Answers(Some(Keeping { lifetime, encode, decode }), Answers::COMPARED.1)
    }
}

impl<A> fmt::Debug for Answers<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Answers").field(&self.0.as_ref().map(|keeping| keeping.lifetime)).finish()
    }
}

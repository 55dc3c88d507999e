//! The trait of a replicated state.

use serde::Serialize;
use serde::de::DeserializeOwned;
use std::time::Duration;

/// What is replicated. All replicas execute the same commands in the same order, so [`apply`](State::apply) must depend on nothing but its
/// arguments: no clock, no random numbers, no map with an order of its own.
///
/// The state is cloned for snapshots while commands go on. For a large state take maps of which a clone is cheap, such as those of the crate `imbl`.
pub trait State: Clone + Serialize + DeserializeOwned + Send + Sync + 'static {
    /// What changes the state.
    type Command: Serialize + DeserializeOwned;
    /// What [`Log::propose`](crate::Log::propose) returns; only the replica that has proposed the command keeps it.
    type Answer: Send + 'static;

    /// The newest version of the commands that this program understands. A replica that finds a newer one in the log ends with an error; it must
    /// not guess. See [`Config::propose_as`](crate::Config::propose_as).
    const VERSION: u16 = 1;

    /// The names of fields that earlier programs have stored in the state or in commands, and that this one drops on purpose. Any other
    /// stored field that this program does not know stops the replica.
    const RETIRED_FIELDS: &'static [&'static str] = &[];

    /// Executes a command.
    fn apply(&mut self, command: Self::Command, entry: &Entry) -> Self::Answer;
}

/// The metadata of a command in the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Entry {
    /// The log's clock when the leader proposed the command, since 1970. It never decreases, and is the same on all replicas.
    pub time: Duration,
    /// The [version](State::VERSION) as which the command was proposed.
    pub version: u16,
}

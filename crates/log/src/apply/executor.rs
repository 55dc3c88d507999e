//! What the machine needs of a state, in memory or on disk.

use super::head::Head;
use crate::activity::Activity;
use crate::deployment::stopped::FrozenState;
use crate::encoding::Layout;
use crate::machine::digests::{Digest, DigestJob, StorageDigests};
use crate::machine::founding::InitialDigest;
use crate::machine::{Committed, FaultCell};
use crate::platform::environment::Environment;
use crate::request::timer::Step;
use crate::state::command::CommandId;
use crate::state::fault::StateFault;
use crate::state::{Answers, Entry};
use crate::{SnapshotReader, SnapshotWriter};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::any::Any;
use std::sync::Arc;
use std::time::Duration;

/// What a [`Log`](crate::Log) replicates: any [`State`](crate::State), or a
/// [`DiskState`](crate::DiskState) in [`OnDisk`](crate::OnDisk). It cannot be implemented
/// otherwise.
#[expect(private_bounds, reason = "the private supertrait seals this one")]
pub trait Replicated: Executable + Send + 'static {
    /// What changes the state.
    type Command: Serialize + DeserializeOwned;
    /// What a command returns.
    type Answer: Send + 'static;
}

pub(crate) trait Executable: Sized {
    type Executor: Executor<State = Self>;
}

pub(crate) type Answer<E> = <<E as Executor>::State as Replicated>::Answer;

/// Why a command has no answer.
pub(crate) enum Failure {
    /// The state is as before.
    Panicked(String),
    Fault(StateFault),
}

/// A command that is executed.
#[derive(Clone, Copy)]
pub(crate) struct Execution {
    pub(crate) id: CommandId,
    pub(crate) index: u64,
    /// In milliseconds.
    pub(crate) time: u64,
    pub(crate) version: u16,
}

impl Execution {
    #[inline]
    pub(crate) fn entry(&self) -> Entry {
        Entry { index: self.index, ..Entry::new(Duration::from_millis(self.time), self.version) }
    }
}

/// Owns a state and executes commands on it.
pub(crate) trait Executor: Sized + Send + 'static {
    type State: Replicated;
    const VERSION: u16;
    const RETIRED_FIELDS: &'static [&'static str];
    const ANSWERS: Answers<Answer<Self>>;
    /// How answers travel between programs, and how a cache compares them.
    const CODEC: Answers<Answer<Self>> = Answers::NOT_KEPT;
    /// Whether commands may have a [stamp](crate::state::stamp).
    const HAS_STAMPS: bool = false;
    /// Such a state replays only what a crash has lost, and has no
    /// [lineage](crate::deployment::lineage).
    const IS_ON_DISK: bool = false;

    /// As [`StateMachine::clock_offset`](crate::StateMachine::clock_offset).
    fn set_clock_offset(&mut self, _offset: i64) {}

    /// The stamp for the commands of this program.
    fn stamp(_state: &Self::State) -> Option<u64> {
        None
    }
    #[inline]
    fn without_stamp(command: &[u8]) -> &[u8] {
        if Self::HAS_STAMPS { crate::state::stamp::split(command).1 } else { command }
    }

    fn required_version(command: &<Self::State as Replicated>::Command) -> u16;
    /// As [`State::check`](crate::State::check).
    #[inline]
    fn check(_command: &<Self::State as Replicated>::Command) -> Result<(), String> {
        Ok(())
    }
    /// The newest version of the commands in the state; 0 before the first. What is stored is
    /// marked with it, so an earlier program can read it until there is a later command.
    fn used_version(&self) -> u16;

    fn new(state: Self::State, env: &Environment, activity: &Arc<Activity>) -> Self;
    /// The head that belongs to the state at the start.
    fn load(&mut self) -> Result<Head, StateFault> {
        Ok(Head::default())
    }
    /// How many milliseconds the last copy of the whole state has taken, if it is new since the
    /// last call.
    fn take_copy_time(&mut self) -> Option<u64> {
        None
    }
    fn state(&self) -> &Self::State;
    /// Executes an encoded command. `dropped` gets the names of empty fields that this program does
    /// not know.
    fn apply(
        &mut self,
        command: &[u8],
        execution: Execution,
        dropped: &mut dyn FnMut(&str),
    ) -> Result<Answer<Self>, Failure>;
    /// When the state is due, in milliseconds of the log. Only one in memory has timers.
    #[inline]
    fn due(&self) -> Option<u64> {
        None
    }
    /// Takes a timer step, if the state is due.
    fn step(&mut self, _execution: Execution) -> Result<Step, Failure> {
        Err(Failure::Fault(StateFault::UnknownRecord))
    }
    fn digest(&mut self) -> Option<DigestJob>;
    /// The digest of a state in memory, without the fields that were added since these were noted.
    fn digest_within(&self, _fields: &Layout) -> Option<Digest> {
        None
    }
    /// The digest of the state, if it is the initial one and can be compared.
    fn initial_digest(&self) -> Option<InitialDigest>;
    /// Whether the storage has had a commit. Then it has its own initial state, whatever the
    /// program passes.
    fn has_commit(&self) -> bool {
        false
    }
    /// Where the state sends its own events.
    fn set_events(&mut self, _events: crate::events::EventSink) {}
    /// Whether the storage was created from another initial state than the program has.
    fn ignores_initial_state(&self) -> bool {
        false
    }
    /// Takes the state in a snapshot of the initial one, unless serde finds it equal to the own.
    /// Then the own one keeps the parts that serde skips.
    fn adopt_initial(&mut self, _snapshot: &[u8]) -> Result<(), StateFault> {
        Err(StateFault::UnknownSnapshotFormat)
    }
    fn storage_digests(&self) -> Option<StorageDigests> {
        None
    }
    fn writer(&self, head: Head, fault: FaultCell) -> SnapshotWriter;
    fn reader(&self) -> Box<dyn SnapshotReader>;
    /// Takes the state that such a reader has read, in which the slots before `slot` are applied.
    fn install(&mut self, reader: Box<dyn Any>, slot: u64) -> Result<Head, StateFault>;
    /// The same for a state in memory, if its head is wanted.
    fn install_if(
        &mut self,
        _: Box<dyn Any>,
        _: &dyn Fn(&Head) -> bool,
    ) -> Result<Option<Head>, StateFault> {
        Ok(None)
    }
    /// One copy of a state in memory for both a snapshot and its digest.
    fn freeze(&self, _: Head) -> Option<FrozenState> {
        None
    }

    /// `None` for a state in memory, for which the next two are never called.
    fn committed(&self) -> Option<&Committed> {
        None
    }
    fn commit(&mut self, _head: &mut Head, _committed: Committed) -> Result<(), StateFault> {
        Ok(())
    }
    fn sync(&mut self) -> Result<(), StateFault> {
        Ok(())
    }
}

pub(crate) fn check_version<E: Executor>(found: u16) -> Result<(), StateFault> {
    if found > E::VERSION { Err(StateFault::Version { found, known: E::VERSION }) } else { Ok(()) }
}

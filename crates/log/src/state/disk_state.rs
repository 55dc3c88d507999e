//! The trait of a replicated state that keeps its own storage.

use super::{Answers, Entry};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::io::Write;
use std::ops::Deref;

/// An error of the storage. One in [`snapshot`](DiskState::snapshot),
/// [`contents`](DiskState::contents) or [`receive`](DiskState::receive) fails only that copy or
/// digest. Any other stops this replica.
pub type StorageError = Box<dyn std::error::Error + Send + Sync>;

/// The [`StorageError`] of a state that finds its own data corrupt while it writes its
/// [contents](DiskState::contents). The replica then differs from all others, and stops if a
/// majority agrees.
#[derive(Debug, thiserror::Error)]
#[error("the stored data is damaged: {0}")]
#[non_exhaustive]
pub struct Damaged(StorageError);

impl Damaged {
    /// Marks an error or a message as evidence of corruption.
    pub fn new(cause: impl Into<StorageError>) -> Damaged {
        Damaged(cause.into())
    }
}

/// A frozen view of a [`DiskState`], which writes all of it. The log calls it in a background
/// thread while commands go on, and again after a lost connection. Every call must write the same
/// bytes. Each receiver and each backup has its own view, so several may exist at once.
pub type DiskSnapshot = Box<dyn FnMut(&mut dyn Write) -> Result<(), StorageError> + Send>;

/// A replicated state in a transactional store, such as SQLite or redb. Open it as [`OnDisk`].
///
/// The log executes a batch of commands with [`apply`](DiskState::apply), and ends it with
/// [`commit`](DiskState::commit). After a crash the store must hold whole batches: all that were
/// [synced](DiskState::sync), and any number of the following ones. The log replays the rest.
///
/// With each batch the log stores a few records of its own, which say how far the state is. They
/// are part of the state: they are written in the transaction of the batch, and are in its
/// snapshots.
pub trait DiskState: Sized + Send + 'static {
    /// What changes the state.
    type Command: Serialize + DeserializeOwned;
    /// What [`Log::propose`](crate::Log::propose) returns.
    type Answer: Send + 'static;
    /// A snapshot that is being received, for example a temporary file. It is dropped if the
    /// transfer is abandoned.
    type Incoming: Write + Send + 'static;

    /// As [`State::VERSION`](crate::State::VERSION).
    const VERSION: u16 = 1;
    /// As [`State::RETIRED_FIELDS`](crate::State::RETIRED_FIELDS), for commands.
    const RETIRED_FIELDS: &'static [&'static str] = &[];
    /// As [`State::ANSWERS`](crate::State::ANSWERS). Unless it is `NOT_KEPT`, replicas also compare
    /// the answers of all commands, so those must be deterministic.
    const ANSWERS: Answers<Self::Answer> = Answers::NOT_KEPT;

    /// As [`State::required_version`](crate::State::required_version).
    fn required_version(_command: &Self::Command) -> u16 {
        0
    }

    /// Receives, before each command, by how many milliseconds [`Entry::time`] is ahead of the wall
    /// clocks of a majority. It is 0 unless those were set or all machines were down, and is the same
    /// on all replicas.
    fn set_clock_offset(&mut self, _offset: i64) {}

    /// Executes a command in the open batch, and begins one if there is none. Later commands and
    /// reads must see its effect.
    ///
    /// # Errors
    /// If the storage fails. What fails on every replica alike, such as a violated constraint,
    /// belongs in the answer. A panic stops the replica, too.
    fn apply(
        &mut self,
        command: Self::Command,
        entry: &Entry,
    ) -> Result<Self::Answer, StorageError>;

    /// Stores the index and the records, and commits them atomically with the open batch, which may
    /// be empty. It need not sync.
    ///
    /// # Errors
    /// If the storage fails.
    fn commit(&mut self, commit: &Commit) -> Result<(), StorageError>;

    /// Makes all committed batches survive a power failure. Returns the durable index: that of the
    /// last [`Commit`]. No batch is open.
    ///
    /// # Errors
    /// If the storage fails.
    fn sync(&mut self) -> Result<u64, StorageError>;

    /// The keys and values of all committed records.
    ///
    /// # Errors
    /// If the storage fails.
    fn records(&self) -> Result<Vec<(String, Vec<u8>)>, StorageError>;

    /// Freezes the state as of the last commit, without the open batch. No command is executed
    /// until this returns.
    ///
    /// # Errors
    /// If the storage fails.
    fn snapshot(&self) -> Result<DiskSnapshot, StorageError>;

    /// Makes a place for the snapshot of another replica, and leaves the state as it is. Several
    /// may exist at once.
    ///
    /// # Errors
    /// If the storage fails.
    fn receive(&self) -> Result<Self::Incoming, StorageError>;

    /// Discards the open batch, and replaces the state by a complete snapshot, atomically and
    /// durably.
    ///
    /// # Errors
    /// If the storage fails.
    fn install(&mut self, snapshot: Self::Incoming) -> Result<(), StorageError>;

    /// Freezes the state as of the last commit, for a digest that replicas compare. No batch is
    /// open. The log calls the view once, in a background thread, and hashes what it writes.
    ///
    /// Equal states must write equal bytes, however they were batched, restarted or installed. So
    /// write the data in the order of its keys, without the index and the records of a [`Commit`].
    /// If this returns `None` at the start, replicas compare only their
    /// [answers](DiskState::ANSWERS).
    ///
    /// # Errors
    /// If the storage fails; this comparison is then skipped. [`Damaged`] counts as a difference.
    fn contents(&self) -> Result<Option<DiskSnapshot>, StorageError> {
        Ok(None)
    }

    /// Identifies what answers and [contents](DiskState::contents) depend on besides the commands,
    /// such as a schema that the program migrates when it starts. Replicas are compared only while
    /// they have the same layout and [`VERSION`](DiskState::VERSION).
    fn layout(&self) -> u64 {
        0
    }

    /// Whether the storage was created by a program with another schema. The replica then warns
    /// with the event `initial_state_ignored`.
    fn has_other_schema(&self) -> bool {
        false
    }

    /// Called once, before the first command. An event that the state passes to `report` goes where
    /// [those of the replica](crate::Builder::on_event) go.
    fn set_reporter(&mut self, _report: Box<dyn Fn(&crate::Event) + Send + Sync>) {}

    /// Whether the open batch should be committed before the next slot is applied.
    fn is_batch_full(&self) -> bool {
        false
    }

    /// Identifies the rules by which this program executes commands. It must not change while the
    /// replica runs. The log stores it with each command that this replica proposes, and all
    /// replicas find it in [`Entry::stamp`].
    fn stamp(&self) -> Option<u64> {
        None
    }
}

/// A [`DiskState`] that other threads can read while commands go on. It gives the log its method
/// `read_snapshot`.
pub trait ViewOnDisk: DiskState {
    /// For example, a read transaction. It may outlive the store, also after an
    /// [`install`](DiskState::install).
    type View: Send + 'static;

    /// Freezes the state as of the last commit. No command is executed until this returns.
    ///
    /// # Errors
    /// If the storage fails. That fails only this read.
    fn open_view(&self) -> Result<Self::View, StorageError>;

    /// Whether a view may be opened at this monotonic time. Otherwise the log asks again soon. No
    /// batch is open.
    fn admits_view(&self, _now: std::time::Duration) -> bool {
        true
    }
}

/// What the log stores with a batch.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Commit {
    /// The state has every command up to this [index](crate::Applied::index). It never decreases.
    pub index: u64,
    /// Records to insert or replace, by key; those without a value are to be deleted.
    pub records: Vec<(String, Option<Vec<u8>>)>,
}

impl Commit {
    /// For a test that calls a [`DiskState`] without a log.
    pub fn new(index: u64, records: Vec<(String, Option<Vec<u8>>)>) -> Commit {
        Commit { index, records }
    }
}

/// Makes a [`DiskState`] the state of a [`Log`](crate::Log):
/// `Log::open_with(config, OnDisk::new(database))`.
#[derive(Debug)]
#[non_exhaustive]
pub struct OnDisk<D>(pub(crate) D);

impl<D: DiskState> OnDisk<D> {
    /// Wraps a store that is new, or as an earlier run of this replica has left it.
    pub fn new(state: D) -> OnDisk<D> {
        OnDisk(state)
    }
}

impl<D> Deref for OnDisk<D> {
    type Target = D;
    fn deref(&self) -> &D {
        &self.0
    }
}

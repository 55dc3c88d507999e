//! Runs a user's [`DiskState`] together with the ledger, which it stores as one more record of each
//! commit.
//!
//! The store is in a real temporary directory. A crash drops it with its open batch, and the next
//! start opens the directory again.

use super::failure::Cause;
use super::recorder::{self, Origin};
use super::run::{Replay, Subject};
use super::value::Value;
use crate::platform::environment::lock;
use crate::simulation::application::{HasLedger, Launch, Started};
use crate::simulation::ledger::{Answer, Command, Ledger};
use crate::{Answers, Commit, DiskSnapshot, DiskState, Entry, OnDisk, State, StorageError};
use std::collections::BTreeMap;
use std::io::Write;
use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;
use tempfile::TempDir;

const LEDGER: &str = "ledger";
/// Commits insert and delete this record in turn.
const TRANSIENT: &str = "transient";
/// A replay reopens or replaces its store after so many commands.
const RESTORE_EVERY: usize = 16;

type Open<D> = dyn Fn(&Path) -> Result<D, StorageError>;

pub(super) struct Stores<D>(pub(super) Rc<Open<D>>);

/// The entry that a log would pass to this store with the command at this position.
pub(super) fn entry_for(store: &impl DiskState, entry: Entry, position: u64) -> Entry {
    store.stamp().map_or(entry, |stamp| entry.stamped(Some(stamp), [0, position]))
}

struct Hosted<D> {
    store: D,
    ledger: Ledger,
    /// What the store must hold.
    records: BTreeMap<String, Vec<u8>>,
    origin: Origin,
    /// It is dropped after the store.
    directory: Arc<TempDir>,
}

impl<D: DiskState> Hosted<D> {
    fn position(&self) -> usize {
        self.ledger.executed.len()
    }

    /// Finds the position of a store that was opened or replaced, and compares its state.
    fn load(&mut self, origin: Origin) -> Result<(), StorageError> {
        self.records = self.store.records()?.into_iter().collect();
        self.ledger = self
            .records
            .get(LEDGER)
            .map_or_else(|| Ok(Ledger::default()), |bytes| rmp_serde::from_slice(bytes))?;
        self.origin = origin;
        recorder::compare_state(&self.store, self.position(), origin);
        Ok(())
    }

    /// Reports an error of the store, which the log would attribute to whatever it was doing.
    fn reported<T>(
        &self,
        method: &str,
        result: Result<T, StorageError>,
    ) -> Result<T, StorageError> {
        result.inspect_err(|error| {
            recorder::report(
                Cause::Storage,
                Some(self.position()),
                format!("`{method}` has failed: {error}"),
            )
        })
    }
}

impl<D: DiskState<Answer: Value>> HasLedger for OnDisk<Hosted<D>> {
    fn ledger(&self) -> &Ledger {
        &self.ledger
    }
}

impl<D: DiskState<Answer: Value>> DiskState for Hosted<D> {
    type Command = Command;
    type Answer = Answer;
    type Incoming = D::Incoming;
    const VERSION: u16 = D::VERSION;
    const ANSWERS: Answers<Answer> = Ledger::ANSWERS;

    fn apply(&mut self, command: Command, entry: &Entry) -> Result<Answer, StorageError> {
        let position = self.position() + 1;
        recorder::execute(&mut self.store, (position, self.origin), entry, |store, bytes| {
            let command = recorder::decode(bytes, position)?;
            let answer = store.apply(command, &entry_for(store, *entry, position as u64));
            answer
                .map_err(|error| {
                    recorder::report(
                        Cause::Storage,
                        Some(position),
                        format!("`apply` has failed: {error}"),
                    )
                })
                .ok()
        });
        Ok(State::apply(&mut self.ledger, command, entry))
    }

    fn commit(&mut self, commit: &Commit) -> Result<(), StorageError> {
        let mut commit = commit.clone();
        commit.records.push((LEDGER.into(), Some(rmp_serde::to_vec(&self.ledger)?)));
        commit.records.push((
            TRANSIENT.into(),
            (!self.records.contains_key(TRANSIENT)).then(|| vec![0, 255]),
        ));
        let committed = self.store.commit(&commit);
        self.reported("commit", committed)?;
        for (key, value) in commit.records {
            match value {
                Some(value) => self.records.insert(key, value),
                None => self.records.remove(&key),
            };
        }
        let stored: BTreeMap<_, _> =
            self.reported("records", self.store.records())?.into_iter().collect();
        let wrong = stored
            .keys()
            .chain(self.records.keys())
            .find(|key| stored.get(*key) != self.records.get(*key));
        self.reported(
            "commit",
            wrong.map_or(Ok(()), |key| {
                Err(format!("the record {key:?} was not stored or not deleted").into())
            }),
        )?;
        recorder::compare_state(&self.store, self.position(), self.origin);
        Ok(())
    }

    fn sync(&mut self) -> Result<u64, StorageError> {
        let synced = self.store.sync();
        self.reported("sync", synced)
    }

    fn records(&self) -> Result<Vec<(String, Vec<u8>)>, StorageError> {
        Ok(self
            .records
            .clone()
            .into_iter()
            .filter(|(key, _)| key != LEDGER && key != TRANSIENT)
            .collect())
    }

    fn snapshot(&self) -> Result<DiskSnapshot, StorageError> {
        self.reported("snapshot", self.store.snapshot())
    }

    fn contents(&self) -> Result<Option<DiskSnapshot>, StorageError> {
        self.reported("contents", self.store.contents())
    }

    fn layout(&self) -> u64 {
        self.store.layout()
    }

    fn receive(&self) -> Result<D::Incoming, StorageError> {
        self.reported("receive", self.store.receive())
    }

    fn install(&mut self, snapshot: D::Incoming) -> Result<(), StorageError> {
        let installed = self.store.install(snapshot).and_then(|()| self.load(Origin::Snapshot));
        self.reported("install", installed)
    }
}

impl<D: DiskState<Answer: Value>> Stores<D> {
    /// Opens the store that an earlier copy has left, or a new one.
    fn open(&self, directory: Option<Arc<TempDir>>) -> Result<Hosted<D>, StorageError> {
        let origin = if directory.is_some() { Origin::Restart } else { Origin::Initial };
        let directory = directory.map_or_else(|| TempDir::new().map(Arc::new), Ok)?;
        let store =
            recorder::require("the function that opens the store", 0, || self.0(directory.path()));
        let store = store.map_err(|error| format!("the store cannot be opened: {error}"))?;
        let mut hosted = Hosted {
            store,
            ledger: Ledger::default(),
            records: BTreeMap::new(),
            origin,
            directory,
        };
        hosted.load(origin).map(|()| hosted)
    }

    fn try_replay(&self, entries: &[Entry], replay: Replay) -> Result<(), StorageError> {
        let mut copy = self.open(None)?;
        let apply = |copy: &mut Hosted<D>, entry| {
            copy.apply(Command { id: 1, ..Command::default() }, entry)
        };
        let commit = |copy: &mut Hosted<D>| {
            copy.commit(&Commit { index: copy.position() as u64, records: vec![] })
        };
        let mut behind = None;
        for (position, entry) in entries.iter().enumerate() {
            if replay == Replay::Restoring && position % RESTORE_EVERY == 1 {
                commit(&mut copy)?;
                copy.sync()?;
                // Neither a restart nor a snapshot may have this command.
                apply(&mut copy, entry)?;
                let cause = if (position / RESTORE_EVERY).is_multiple_of(2) {
                    let directory = copy.directory.clone();
                    drop(copy);
                    copy = self.open(Some(directory))?;
                    Cause::Restart
                } else {
                    let mut frozen = copy.snapshot()?;
                    let bytes = write(&mut frozen)?;
                    commit(&mut copy)?;
                    if write(&mut frozen)? != bytes {
                        recorder::abort(
                            Cause::Snapshot,
                            Some(position),
                            "a snapshot writes other bytes after a later commit".into(),
                        );
                    }
                    drop(frozen);
                    let mut receiver: Hosted<D> =
                        behind.take().map_or_else(|| self.open(None), Ok)?;
                    let mut incoming = receiver.receive()?;
                    incoming.write_all(&bytes).and_then(|()| incoming.flush())?;
                    receiver.install(incoming)?;
                    behind = Some(std::mem::replace(&mut copy, receiver));
                    Cause::Snapshot
                };
                if copy.position() != position {
                    recorder::abort(
                        cause,
                        Some(position),
                        "the store does not have the records of its last commit".into(),
                    );
                }
            }
            apply(&mut copy, entry)?;
            recorder::check();
        }
        Ok(())
    }
}

fn write(snapshot: &mut DiskSnapshot) -> Result<Vec<u8>, StorageError> {
    let mut bytes = vec![];
    snapshot(&mut bytes).map(|()| bytes)
}

impl<D: DiskState<Answer: Value>> Subject for Stores<D> {
    fn has_store(&self) -> bool {
        true
    }

    fn launch(&self, launch: Launch) -> Started {
        let directory = lock(&launch.driver.volume).real_store.clone();
        let hosted = self
            .open(directory)
            .unwrap_or_else(|error| recorder::abort(Cause::Storage, None, error.to_string()));
        lock(&launch.driver.volume).real_store = Some(hosted.directory.clone());
        launch.typed(OnDisk::new(hosted))
    }

    fn replay(&self, entries: &[Entry], replay: Replay) {
        let replayed =
            recorder::require("the store", entries.len(), || self.try_replay(entries, replay));
        replayed.unwrap_or_else(|error| recorder::abort(Cause::Storage, None, error.to_string()));
    }
}

//! A simulated transactional store that holds the ledger, as a [`DiskState`].
//!
//! A crash loses its open batch. A loss of power also loses any suffix of the commits since its
//! last sync. Its commits are part of the host's volume, so the process can die before any of them.

use super::application::HasLedger;
use super::ledger::{Answer, Command, Ledger};
use super::volume::Mount;
use crate::{Answers, Commit, DiskSnapshot, DiskState, Entry, OnDisk, State, StorageError};
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The content of a store after a commit.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Version {
    index: u64,
    ledger: Ledger,
    records: BTreeMap<String, ByteBuf>,
}

pub(super) struct Store {
    mount: Mount,
    committed: Version,
    /// With the open batch.
    ledger: Ledger,
}

impl Store {
    pub(super) fn open(mount: Mount) -> Result<Store, StorageError> {
        let bytes = mount.content()?.store.last();
        let committed: Version =
            bytes.map_or_else(|| Ok(Version::default()), |bytes| rmp_serde::from_slice(&bytes))?;
        Ok(Store { mount, ledger: committed.ledger.clone(), committed })
    }
}

impl HasLedger for OnDisk<Store> {
    fn ledger(&self) -> &Ledger {
        &self.ledger
    }
}

impl DiskState for Store {
    type Command = Command;
    type Answer = Answer;
    type Incoming = Vec<u8>;
    const ANSWERS: Answers<Answer> = Ledger::ANSWERS;

    fn apply(&mut self, command: Command, entry: &Entry) -> Result<Answer, StorageError> {
        Ok(State::apply(&mut self.ledger, command, entry))
    }

    fn commit(&mut self, commit: &Commit) -> Result<(), StorageError> {
        let Version { index, ledger, records } = &mut self.committed;
        assert!(commit.index >= *index, "the index of a commit never decreases");
        (*index, *ledger) = (commit.index, self.ledger.clone());
        for (key, value) in commit.records.iter().cloned() {
            match value {
                Some(value) => records.insert(key, value.into()),
                None => records.remove(&key),
            };
        }
        self.mount.change()?.store.push(rmp_serde::to_vec(&self.committed)?.into());
        Ok(())
    }

    fn sync(&mut self) -> Result<u64, StorageError> {
        self.mount.change()?.store.sync();
        Ok(self.committed.index)
    }

    fn records(&self) -> Result<Vec<(String, Vec<u8>)>, StorageError> {
        Ok(self
            .committed
            .records
            .iter()
            .map(|(key, value)| (key.clone(), value.to_vec()))
            .collect())
    }

    fn snapshot(&self) -> Result<DiskSnapshot, StorageError> {
        let bytes = rmp_serde::to_vec(&self.committed)?;
        Ok(Box::new(move |out| Ok(out.write_all(&bytes)?)))
    }

    fn receive(&self) -> Result<Vec<u8>, StorageError> {
        Ok(vec![])
    }

    fn install(&mut self, snapshot: Vec<u8>) -> Result<(), StorageError> {
        let version: Version = rmp_serde::from_slice(&snapshot)?;
        let mut content = self.mount.change()?;
        content.store.push(Arc::from(snapshot));
        content.store.sync();
        content.changes_left = content.changes_after_install.take().or(content.changes_left);
        (self.ledger, self.committed) = (version.ledger.clone(), version);
        Ok(())
    }
}

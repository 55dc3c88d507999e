//! A simulated transactional store that holds the ledger, as a [`DiskState`].
//!
//! A crash loses its open batch. A loss of power also loses any suffix of the commits since its
//! last sync. Its commits are part of the host's volume, so the process can die before any of them.

use super::application::HasLedger;
use super::defects::Deviation;
use super::digest::{self, Effect};
use super::ledger::{Answer, Command, Ledger};
use super::volume::Mount;
use crate::state::fault::StorageStep;
use crate::{
    Answers, Commit, Damaged, DiskSnapshot, DiskState, Entry, Log, OnDisk, Pending, State,
    StorageError, ViewOnDisk,
};
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::Arc;

/// A view fails after one in so many numbers of commands.
const COMMANDS_PER_FAILING_VIEW: usize = 13;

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

/// A snapshot that is being received.
pub(super) struct Incoming {
    mount: Mount,
    bytes: Vec<u8>,
}

/// A point at which a method may fail.
fn pass(mount: &Mount, step: StorageStep) -> Result<(), StorageError> {
    mount.content()?.defects.pass(step)
}

impl Write for Incoming {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.flush()?;
        self.bytes.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        pass(&self.mount, StorageStep::Receive).map_err(io::Error::other)
    }
}

impl Store {
    fn view(&self, step: StorageStep, bytes: Vec<u8>) -> Result<DiskSnapshot, StorageError> {
        pass(&self.mount, step)?;
        let mount = self.mount.clone();
        let mut is_uncounted = step == StorageStep::Snapshot;
        Ok(Box::new(move |out| {
            mount.content()?.defects.written_views += u64::from(std::mem::take(&mut is_uncounted));
            for half in bytes.chunks(bytes.len() / 2 + 1) {
                out.write_all(half)?;
                pass(&mount, step)?;
            }
            Ok(())
        }))
    }

    #[cfg(test)]
    fn pass_obstacle(&self, id: u32) -> Result<(), StorageError> {
        use super::defects::Obstacle;

        let obstacle = self.mount.content()?.defects.obstacle.clone();
        match obstacle.filter(|(stuck, _)| *stuck == id) {
            None => return Ok(()),
            Some((_, Obstacle::Error)) => {}
            Some((_, Obstacle::Panic)) => std::panic::resume_unwind(Box::new("a planned panic")),
            Some((_, Obstacle::Hang(process))) => {
                process.pass_ticks(5);
                self.mount.content()?.changes_left = Some(0);
            }
        }
        Err("a planned obstacle".into())
    }

    /// Whether it has committed no slot.
    pub(super) fn is_blank(&self) -> bool {
        self.committed.index == 0
    }

    pub(super) fn open(mount: Mount, initial: Ledger) -> Result<Store, StorageError> {
        let bytes = mount.content()?.store.last();
        let committed = match bytes {
            Some(bytes) => rmp_serde::from_slice(&bytes)?,
            None => Version { ledger: initial, ..Version::default() },
        };
        Ok(Store { mount, ledger: committed.ledger.clone(), committed })
    }
}

impl HasLedger for OnDisk<Store> {
    fn ledger(&self) -> &Ledger {
        &self.ledger
    }

    fn read_snapshot(log: &Log<Self>) -> Pending<Ledger> {
        log.read_snapshot()
    }
}

impl ViewOnDisk for Store {
    type View = Ledger;

    fn open_view(&self) -> Result<Ledger, StorageError> {
        let ledger = &self.committed.ledger;
        let fails = (ledger.executed.len() + 1).is_multiple_of(COMMANDS_PER_FAILING_VIEW);
        if fails { Err("a planned lack of descriptors".into()) } else { Ok(ledger.clone()) }
    }
}

impl DiskState for Store {
    type Command = Command;
    type Answer = Answer;
    type Incoming = Incoming;
    const ANSWERS: Answers<Answer> = Ledger::ANSWERS;

    fn apply(&mut self, command: Command, entry: &Entry) -> Result<Answer, StorageError> {
        self.mount.content()?.defects.seen_stamps.insert(entry.stamp());
        pass(&self.mount, StorageStep::Apply)?;
        let mut answer = State::apply(&mut self.ledger, command, entry);
        #[cfg(test)]
        self.pass_obstacle(command.id)?;
        if command.id == 0 {
            answer.hash ^= self.layout();
            if let Some(Deviation::Answers(noise)) = self.mount.content()?.defects.deviation {
                answer.hash ^= noise;
            }
        }
        pass(&self.mount, StorageStep::Apply).map(|()| answer)
    }

    fn stamp(&self) -> Option<u64> {
        self.mount.content().ok()?.defects.stamp
    }

    fn commit(&mut self, commit: &Commit) -> Result<(), StorageError> {
        pass(&self.mount, StorageStep::Commit)?;
        let Version { index, ledger, records } = &mut self.committed;
        assert!(commit.index >= *index, "the index of a commit never decreases");
        (*index, *ledger) = (commit.index, self.ledger.clone());
        for (key, value) in commit.records.iter().cloned() {
            match value {
                Some(value) => records.insert(key, value.into()),
                None => records.remove(&key),
            };
        }
        digest::note(Effect::Write, &[self.committed.index], b"store");
        self.mount.change()?.store.push(rmp_serde::to_vec(&self.committed)?.into());
        pass(&self.mount, StorageStep::Commit)
    }

    fn sync(&mut self) -> Result<u64, StorageError> {
        pass(&self.mount, StorageStep::Sync)?;
        digest::note(Effect::Sync, &[], b"store");
        self.mount.change()?.store.sync();
        pass(&self.mount, StorageStep::Sync)?;
        Ok(self.committed.index)
    }

    fn records(&self) -> Result<Vec<(String, Vec<u8>)>, StorageError> {
        pass(&self.mount, StorageStep::Records)?;
        Ok(self
            .committed
            .records
            .iter()
            .map(|(key, value)| (key.clone(), value.to_vec()))
            .collect())
    }

    fn snapshot(&self) -> Result<DiskSnapshot, StorageError> {
        self.view(StorageStep::Snapshot, rmp_serde::to_vec(&self.committed)?)
    }

    fn contents(&self) -> Result<Option<DiskSnapshot>, StorageError> {
        let noise = match self.mount.content()?.defects.deviation {
            Some(Deviation::Damage) => return Err(Damaged::new("a zeroed page").into()),
            Some(Deviation::Contents(noise)) => noise,
            _ => 0,
        };
        let contents = (self.committed.ledger.answer(0), self.layout(), noise);
        self.view(StorageStep::Contents, rmp_serde::to_vec(&contents)?).map(Some)
    }

    fn layout(&self) -> u64 {
        self.mount.content().map_or(0, |content| content.defects.layout)
    }

    fn is_batch_full(&self) -> bool {
        // As in SQLite, this depends on where the batch of this replica has begun.
        let hash = self.ledger.answer(0).hash.wrapping_add(self.committed.ledger.answer(0).hash);
        hash.is_multiple_of(17)
    }

    fn receive(&self) -> Result<Incoming, StorageError> {
        pass(&self.mount, StorageStep::Receive)?;
        Ok(Incoming { mount: self.mount.clone(), bytes: vec![] })
    }

    fn install(&mut self, Incoming { bytes: snapshot, .. }: Incoming) -> Result<(), StorageError> {
        pass(&self.mount, StorageStep::Install)?;
        let version: Version = rmp_serde::from_slice(&snapshot)?;
        let mut content = self.mount.change()?;
        content.store.push(Arc::from(snapshot));
        content.store.sync();
        content.changes_left = content.changes_after_install.take().or(content.changes_left);
        (self.ledger, self.committed) = (version.ledger.clone(), version);
        content.defects.installs += 1;
        content.defects.pass(StorageStep::Install)
    }
}

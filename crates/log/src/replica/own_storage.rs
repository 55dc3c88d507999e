//! A state machine with its own storage, which holds the head of a [snapshot](super::snapshots)
//! beside the state.
//!
//! The storage is committed only at slots that the journal has recorded, so a restart finds the
//! votes and the standing that belong to it. The exception is a state that was taken from another
//! replica.

use super::Replica;
use super::log::Log;
use crate::batch::Batch;
use crate::cluster::standing::Standing;
use crate::error::{MachineStep, ReplicaError};
use crate::injected_bug::{Bug, injected};
use crate::machine::{CHECKPOINT, Committed, FaultCell, InnerMachine, SnapshotWriter};
use std::net::SocketAddr;
use std::sync::Arc;

/// A batch is committed when its commands have this many bytes, or after this many nanoseconds.
const BATCH_BYTES: usize = 4 << 20;
const BATCH_TIME: u64 = 100_000_000;

/// A replica commits only what it has journaled, so these journals lack votes that it has cast.
#[derive(Debug, thiserror::Error)]
#[error(
    "this replica has committed its state on disk up to slot {stored}, but its journals end at \
     slot {journaled}; was the data directory replaced by an older copy? Put it back, or move \
     both it and the state aside"
)]
struct JournalsBehind {
    stored: u64,
    journaled: u64,
}

/// When the next batch is due.
#[derive(Default)]
pub(crate) struct CommitTimer {
    /// When the open batch was first seen.
    opened: Option<u64>,
}

impl CommitTimer {
    /// Whether to commit now. The clock starts again in each epoch.
    #[inline]
    pub(crate) fn is_due<S: InnerMachine>(
        &mut self,
        replica: &Replica<S>,
        now: u64,
        size_divisor: u64,
    ) -> bool {
        let Some(committed) = replica.machine.own_storage() else { return false };
        if committed.slot == replica.applied || replica.has_failed() {
            self.opened = None;
            return false;
        }
        let is_due = now.abs_diff(*self.opened.get_or_insert(now)) >= BATCH_TIME
            || replica.awaits_commit()
            || committed.open_bytes >= BATCH_BYTES / size_divisor as usize;
        self.opened = self.opened.filter(|_| !is_due);
        is_due
    }
}

impl<S: InnerMachine> Replica<S> {
    #[inline]
    pub(crate) fn has_own_storage(&self) -> bool {
        self.machine.own_storage().is_some()
    }

    /// Takes the position of the machine's storage. The replica must be new.
    pub(crate) fn resume_storage(&mut self) {
        if self.machine.fault().is_some() {
            return self.fail_machine(MachineStep::ReadSnapshot);
        }
        if let Some(head) = self
            .machine
            .own_storage()
            .map(|committed| committed.head.clone())
            .filter(|head| !head.is_empty())
        {
            self.take_state(&head, |_, rest| rest.is_empty());
        }
    }

    /// Takes the next decisions of the journals that the storage has applied already. Once they
    /// reach its slot without a gap, they become the log for replicas that are behind. After a
    /// crash of all replicas, one that lacks a few slots would otherwise need the whole state.
    pub(crate) fn retain_committed<'a>(&mut self, decided: impl Iterator<Item = (u64, &'a Batch)>) {
        if self.log.len() > 0 {
            return;
        }
        let (end, log) = &mut self.recovery.journaled;
        for (slot, batch) in decided {
            if slot > *end {
                *log = Log::default();
            }
            if slot >= *end {
                log.push(batch.bytes(), None);
                *end = slot + 1;
            }
        }
        if *end == self.applied {
            assert!(log.len() as u64 <= *end, "the retained slots are consecutive");
            self.log = std::mem::take(log);
            // A replica that takes these slots first compares the hash before them.
            if let Some((last, charter)) = self.integrity.history.zip(self.charter()) {
                self.log.derive_histories(last, charter.first_history());
            }
        }
    }

    /// Whether the journals still say where this replica may vote, although its storage is ahead of
    /// them. They end at the slot `journaled`.
    ///
    /// They do after a crash just after it took the state of another replica, and the others may
    /// need its vote. The exceptions are those of a running replica that takes a state of a later
    /// epoch. If the journals are an old copy, the replica fails.
    pub(crate) fn keeps_place(
        &mut self,
        own: SocketAddr,
        standing: &Standing,
        votes_from: u64,
        journaled: u64,
    ) -> bool {
        if self.machine.own_storage().is_some_and(|committed| standing.life == Some(committed.life))
        {
            // Asking the others would not help: they know its life, and would tell a founder that
            // it has never voted.
            let fault = JournalsBehind { stored: self.applied, journaled };
            self.fail(ReplicaError::Machine(MachineStep::ReadSnapshot, Some(Arc::new(fault))));
            return false;
        }
        let life = standing.ticket.map_or(0, |ticket| ticket.member.life);
        let is_replaced =
            self.members().list.iter().any(|member| member.peer == own && member.life != life);
        !is_replaced && votes_from <= journaled
    }

    /// The first slot that is not applied in a snapshot that is taken now. Own storage is frozen as
    /// of its last commit.
    pub(crate) fn snapshot_slot(&self) -> u64 {
        self.machine.own_storage().map_or(self.applied, |committed| committed.slot)
    }

    /// The head of that snapshot.
    pub(crate) fn snapshot_head(&self) -> Vec<u8> {
        self.machine.own_storage().map_or_else(|| self.head(), |committed| committed.head.clone())
    }

    /// Ends the open batch of the machine's storage. A replica that has failed may have applied
    /// part of a slot, so it commits nothing.
    pub(crate) fn commit_storage(&mut self) {
        if self.has_own_storage() && !self.has_failed() {
            self.machine.commit_own_storage(Committed {
                slot: self.applied,
                life: self.life(),
                head: self.head(),
                ..Committed::default()
            });
            self.check_storage();
        }
    }

    /// What the snapshot file in the data directory is to hold. Own storage is made durable first,
    /// and the file only refers to it.
    pub(crate) fn checkpoint_writer(&mut self, fault: &FaultCell) -> SnapshotWriter {
        if !self.has_own_storage() {
            return self.writer(fault);
        }
        self.commit_storage();
        if !self.has_failed() && !injected(Bug::CheckpointUnsynced) {
            self.machine.sync_own_storage();
            self.check_storage();
        }
        let (head, is_durable) = (self.head(), !self.has_failed());
        Arc::new(move |take| is_durable && take(&head) && take(CHECKPOINT))
    }

    fn check_storage(&mut self) {
        if self.machine.fault().is_some() {
            self.fail_machine(MachineStep::Commit);
        }
    }
}

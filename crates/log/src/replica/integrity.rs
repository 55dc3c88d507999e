//! What stops a replica, and the hash by which replicas find out that they have applied different
//! logs.
//!
//! Consensus rules that out as long as no disk forgets a vote. A data directory that is restored
//! from a copy has forgotten votes, and nothing in it shows that.

use super::Replica;
use crate::activity::{Activity, Watchdog};
use crate::batch::{Batch, Record};
use crate::error::{MachineStep, ReplicaError};
use crate::machine::{InnerMachine, TurnStep};
use heardof_node::lineage::extend_history;
use std::num::NonZeroU64;
use std::sync::Arc;

/// A hash of all slots since the charter of the cluster; `None` before that.
pub(crate) type History = Option<NonZeroU64>;

#[derive(Default)]
pub(super) struct Integrity {
    /// Covers the applied slots.
    pub(super) history: History,
    /// After a failure the replica applies nothing, answers no read, and writes no snapshot.
    failure: Option<ReplicaError>,
    /// The slot at which its state has differed, while no majority is on its side.
    dispute: Option<u64>,
}

impl Integrity {
    #[inline]
    pub(super) fn extend(&mut self, batch: &Batch) {
        if let Some(hash) = &mut self.history {
            *hash = extend_history(*hash, batch.origin(), batch.number());
        }
    }
}

impl<S: InnerMachine> Replica<S> {
    #[inline]
    pub(crate) fn dispute(&self) -> Option<u64> {
        self.integrity.dispute
    }

    pub(crate) fn set_dispute(&mut self, slot: Option<u64>) {
        self.integrity.dispute = slot;
    }

    /// The hash of the slots before this one, if this replica has applied them and still knows it.
    pub(crate) fn history_before(&self, slot: u64) -> History {
        match self.applied.checked_sub(slot)? {
            0 => self.integrity.history,
            back => self.log.history_before(back),
        }
    }

    pub(crate) fn activity(&self) -> &Arc<Activity> {
        &self.activity
    }

    /// Lets the machine work off the calls that it has deferred.
    #[inline]
    pub(crate) fn run_deferred(&mut self, step: TurnStep) {
        if !self.has_failed()
            && let Some(slot) = self.machine.run_deferred(step)
        {
            self.fail_machine(MachineStep::Apply { slot });
        }
    }

    /// Keeps its watchdog running through all epochs.
    pub(crate) fn set_watchdog(&mut self, watchdog: Arc<Watchdog>) {
        self.watchdog = Some(watchdog);
    }

    /// Shows the commands of a stored batch to the state machine.
    pub(crate) fn preview_batch(&mut self, batch: &Batch) {
        for record in batch.records() {
            if let Record::Command { bytes, .. } = record {
                self.machine.preview(bytes);
            }
        }
    }

    /// Stops the replica. The first failure counts.
    #[cold]
    pub(crate) fn fail(&mut self, failure: ReplicaError) {
        self.integrity.failure.get_or_insert(failure);
    }

    #[cold]
    pub(crate) fn fail_machine(&mut self, step: MachineStep) {
        self.fail(ReplicaError::Machine(step, self.machine.fault().cloned()));
    }

    #[inline]
    pub(crate) fn has_failed(&self) -> bool {
        self.integrity.failure.is_some()
    }

    pub(crate) fn failure(&self) -> Option<&ReplicaError> {
        self.integrity.failure.as_ref()
    }

    /// Takes the failure of a replica that is about to be dropped.
    pub(crate) fn take_failure(&mut self) -> Option<ReplicaError> {
        self.integrity.failure.take()
    }
}

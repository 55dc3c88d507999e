//! Replaces the state of the machine by a copy that is not ahead of this replica. For example, it has
//! applied 900 slots with a new program, gets the state before slot 880, and executes 20 slots again.
//!
//! Nothing else of the replica changes, so it votes throughout.

use super::Replica;
use super::snapshots::Head;
use crate::batch::{Batch, Record};
use crate::error::MachineStep;
use crate::machine::{InnerMachine, SnapshotReader};

impl<S: InnerMachine> Replica<S> {
    /// Takes a state that was read, and what came before it. Returns false if the retained log does
    /// not continue it, or the machine cannot read it; then nothing has changed.
    pub(crate) fn replace_state(&mut self, head: &[u8], reader: Box<dyn SnapshotReader>) -> bool {
        let Some((mut head, _)) = Head::read(head) else { return false };
        let Some(slots) = self.log_from(head.applied) else { return false };
        let batches = Vec::from_iter(slots.flat_map(Batch::from_bytes));

        batches.iter().for_each(|batch| self.preview_batch(batch));
        if !self.deployment().is_some_and(|machine| machine.replace(head.applied, reader)) {
            return false;
        }
        self.machine.time(head.time);

        for (batch, slot) in batches.iter().zip(head.applied..) {
            self.execute_again(batch, slot, &mut head);
            if self.machine.fault().is_some() {
                self.fail_machine(MachineStep::Apply { slot });
                break;
            }
        }
        true
    }

    /// Makes the calls of the machine that [`apply`](Replica::apply) has made for this slot. `head` is
    /// what the replica had before it.
    fn execute_again(&mut self, batch: &Batch, slot: u64, head: &mut Head) {
        if let Some(members) = batch.changes().filter(|it| it.epoch == head.members.epoch + 1) {
            head.members = members;
            return;
        }
        if batch.time() > head.time {
            head.time = batch.time();
            self.machine.time(head.time);
        }

        self.machine.enter_slot(slot);
        self.activity.unless_lent().inspect(|activity| activity.enter_slot(slot));
        let mut place = head.sessions.of(batch.origin());
        for record in batch.records() {
            match record {
                Record::Origin(incarnation) => place = head.sessions.of(incarnation),
                Record::Command { session, number, bytes } => {
                    let last = head.sessions.last_mut(place, session);
                    if number == last.wrapping_add(1) && self.machine.fault().is_none() {
                        *last = number;
                        self.machine.apply(bytes, &mut vec![]);
                    }
                }
            }
        }
        self.activity.unless_lent().inspect(|activity| activity.leave_slot());
        if self.machine.leave_slot() {
            self.deployment().into_iter().for_each(|machine| machine.end_takeover(None));
        }
    }

    /// The program may change after the slot that was just applied.
    #[cold]
    pub(super) fn end_takeover(&mut self) {
        let head = self.head();
        self.deployment().into_iter().for_each(|machine| machine.end_takeover(Some(head.clone())));
    }
}

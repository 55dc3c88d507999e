//! The calls of a state machine that a replica has deferred, in their order. For example, a slot
//! with one record is `Time`, `EnterSlot`, `Record` and `LeaveSlot`.

use crate::activity::Activity;
use crate::machine::InnerMachine;
use crate::machine::programs::{Needs, ProgramSurvey};
use crate::strings::Strings;
use std::any::Any;

pub(super) type Job = Box<dyn FnOnce(&mut dyn InnerMachine) + Send>;

pub(super) enum Call {
    Time(u64),
    EnterSlot(u64),
    /// The backlog has its bytes.
    Record,
    LeaveSlot,
    Review(Box<ProgramSurvey>),
    Job(Job),
}

impl Call {
    pub(super) fn job(job: impl FnOnce(&mut dyn InnerMachine) + Send + 'static) -> Call {
        Call::Job(Box::new(job))
    }
}

#[derive(Default)]
pub(super) struct DeferredCalls {
    calls: Strings<Call>,
    /// An empty queue that still has its memory.
    spare: Strings<Call>,
}

/// What has come of the calls of one loan.
#[derive(Default)]
pub(super) struct Outcome {
    /// The last slot that was entered.
    pub(super) slot: u64,
    /// The slots before this one are complete.
    pub(super) executed: Option<u64>,
    /// No call has followed the fault in this slot.
    pub(super) failed_slot: Option<u64>,
    /// A panic outside `apply`, which ends the replica.
    pub(super) panic: Option<Box<dyn Any + Send>>,
    pub(super) needs: Option<Needs>,
    /// In milliseconds.
    pub(super) worked: u64,
    pub(super) spare: Strings<Call>,
}

impl DeferredCalls {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.calls.len() == 0
    }

    pub(super) fn bytes(&self) -> usize {
        self.calls.size() + self.calls.len() * size_of::<(Call, [u64; 2])>()
    }

    pub(super) fn push(&mut self, call: Call) {
        self.calls.push(call, |_| ());
    }

    pub(super) fn push_record(&mut self, record: &[u8]) {
        self.calls.push(Call::Record, |out| out.extend_from_slice(record));
    }

    pub(super) fn take(&mut self) -> Strings<Call> {
        std::mem::replace(&mut self.calls, std::mem::take(&mut self.spare))
    }

    pub(super) fn reuse(&mut self, spare: Strings<Call>) {
        self.spare = spare;
    }
}

impl Outcome {
    /// Makes these calls, up to the first fault.
    pub(super) fn run(
        &mut self,
        mut calls: Strings<Call>,
        machine: &mut dyn InnerMachine,
        activity: &Activity,
    ) {
        calls.drain(|record, call| {
            if machine.fault().is_none() {
                self.call(call, record, machine, activity);
            }
        });
        self.failed_slot = machine.fault().map(|_| self.slot);
        activity.leave_slot();
        self.spare = calls;
    }

    fn call(
        &mut self,
        call: Call,
        record: &[u8],
        machine: &mut dyn InnerMachine,
        activity: &Activity,
    ) {
        match call {
            Call::Time(now) => machine.time(now),
            Call::EnterSlot(slot) => {
                self.slot = slot;
                machine.enter_slot(slot);
                activity.enter_slot(slot);
            }
            Call::Record => machine.apply(record, &mut vec![]),
            Call::LeaveSlot => {
                // The lender has told the replica of a takeover already.
                machine.leave_slot();
                self.executed = Some(self.slot + 1);
                activity.leave_slot();
            }
            Call::Review(survey) => {
                let later = machine.deployment().map(|deployment| deployment.review(*survey));
                self.needs.get_or_insert_default().follow(later);
            }
            Call::Job(job) => job(machine),
        }
    }
}

//! Keeps a large or slow state from stopping the votes. The replica's calls of such a state go into
//! a [backlog](DeferredCalls), and the whole machine is lent to a worker that makes them in the same
//! order.
//!
//! ```text
//!   replica   slot 7 ─ lend ─ wait 2 ms ─ vote ─ slot 8 ─ vote ─ take back ─ submit ─ lend ─ ..
//!   worker             └ execute 7 ─ clone ──────────────────────┘                    └ execute 8
//! ```
//!
//! Usually the worker finishes while the replica waits. Otherwise the replica goes on with a
//! [`Summary`] of the machine, and only the requests of its own program wait. Reads are calls too,
//! so none passes a command.

mod backlog;
mod burden;
mod loan;

use super::{Machine, SharedRequests};
use crate::activity::Activity;
use crate::apply::executor::{Executor, Replicated};
use crate::machine::digests::{DigestError, DigestJob};
use crate::machine::founding::FoundingReport;
use crate::machine::programs::{Deployment, Letter, Needs, Notice, ProgramReport, ProgramSurvey};
use crate::machine::{FaultCell, InnerMachine, Milestone, Standstill, TurnStep};
use crate::platform::environment::Environment;
use crate::request::requests::Requests;
use crate::state::command::{Record, RecordKind};
use crate::{Fault, Frozen, SnapshotReader, SnapshotWriter};
use backlog::{Call, DeferredCalls, Outcome};
use burden::Burden;
use loan::{Loan, Promise, Waker};
use std::cell::{RefCell, RefMut};
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

/// With a longer backlog the replica waits until the state has caught up, and does not vote.
const MAX_BACKLOG_BYTES: u64 = 256 << 20;

/// The machine of a state in memory.
pub(crate) struct Lender<S: Replicated> {
    /// A snapshot begins with `&self`, and may start a loan.
    keeper: RefCell<Keeper<S>>,
    fault: FaultCell,
    activity: Arc<Activity>,
}

/// What the replica reads of a machine that is lent.
#[derive(Clone, Default)]
struct Summary {
    reads_need_time: bool,
    used_version: u16,
    has_voided: bool,
    standstill: Option<Standstill>,
    founding: Option<FoundingReport>,
    program: Option<ProgramReport>,
}

impl Summary {
    fn of(machine: &dyn InnerMachine) -> Summary {
        Summary {
            reads_need_time: machine.reads_need_time(),
            used_version: machine.used_version(),
            has_voided: machine.has_voided(),
            standstill: machine.standstill(),
            founding: machine.founding(),
            program: machine.program(),
        }
    }
}

/// Has the machine, or knows where it is.
struct Keeper<S: Replicated> {
    /// `None` while it is lent.
    machine: Option<Machine<S>>,
    summary: Summary,
    /// The program finds its requests here, unless they are lent with the machine.
    requests: SharedRequests<S>,
    placeholder: Option<Requests<S::Answer>>,
    loan: Loan<S>,
    backlog: DeferredCalls,
    /// New calls go into the backlog. Otherwise that is empty, and the machine is here.
    is_deferring: bool,
    /// No replica votes before it has replayed its journals.
    is_open: bool,
    burden: Burden,
    /// When the current slot began, if it is not deferred.
    slot_began: u64,
    /// The machine has executed the slots before this one.
    executed: u64,
    /// The slot in which a deferred call has met a fault, until the replica knows.
    failed_slot: Option<u64>,
    /// The current slot is deferred, and has a takeover.
    has_takeover: bool,
    /// Those of the last review.
    needs: Needs,
    env: Environment,
}

impl<S: Replicated> Keeper<S> {
    #[inline]
    fn is_behind(&self) -> bool {
        self.machine.is_none() || !self.backlog.is_empty()
    }

    /// The machine, if a call may be made now.
    #[inline]
    fn direct(&mut self) -> Option<&mut Machine<S>> {
        self.machine.as_mut().filter(|_| !self.is_deferring)
    }

    /// The machine, if it has had all calls so far.
    fn level(&mut self) -> Option<&mut Machine<S>> {
        self.machine.as_mut().filter(|_| self.backlog.is_empty())
    }

    /// Decides where the following calls go, after the state has worked for so many milliseconds.
    #[inline]
    fn choose_thread(&mut self, worked: u64, now: u64) {
        let Some(machine) = &mut self.machine else { return };
        if let Some(time) = machine.executor.take_copy_time() {
            self.burden.note_copy(time.max(self.env.system.least_copy_time()));
        }

        self.burden.note_work(worked, now);
        self.is_deferring = !self.backlog.is_empty() || self.is_open && self.burden.is_heavy(now);
    }

    /// Gives the backlog to the worker, and with it the machine, unless the worker has that.
    fn lend(&mut self) {
        if let Some(machine) = self.machine.take() {
            self.summary = Summary::of(&machine);
            machine.activity.set_lent(true);

            let placeholder = self.placeholder.take().expect("it returns with the machine");
            self.loan.begin(machine.with_requests(|shared| shared.replace(placeholder)));
        }
        self.loan.submit(self.backlog.take());
    }

    /// Takes the machine back if the worker has finished.
    fn take_back(&mut self) {
        let Some((machine, outcome)) = self.loan.end() else { return };
        self.receive(machine);
        self.note(outcome);
    }

    fn receive(&mut self, machine: loan::Packed<S>) {
        let machine = machine.with_requests(|requests| {
            self.placeholder = Some(self.requests.replace(requests));
            self.requests.clone()
        });
        machine.activity.set_lent(false);
        self.machine = Some(machine);
    }

    fn note(&mut self, outcome: Outcome) {
        if let Some(panic) = outcome.panic {
            std::panic::resume_unwind(panic);
        }

        self.needs.follow(outcome.needs);
        self.executed = outcome.executed.unwrap_or(self.executed);
        if outcome.failed_slot.is_some() {
            self.failed_slot = outcome.failed_slot;
            self.backlog = DeferredCalls::default();
        } else {
            self.backlog.reuse(outcome.spare);
        }
        self.choose_thread(outcome.worked, self.env.system.monotonic_time());
    }

    /// Blocks until the machine has had all calls so far.
    fn settle(&mut self) -> &mut Machine<S> {
        if self.is_behind() {
            self.lend();
            self.loan.wait();
            self.take_back();
        }
        self.machine.as_mut().expect("the worker has finished")
    }

    /// Drops the calls that have not begun. Blocks until the others have returned.
    fn recall(&mut self) {
        self.backlog = DeferredCalls::default();
        if let Some(machine) = self.loan.cancel() {
            self.receive(machine);
        }
    }

    fn run_deferred(&mut self, step: TurnStep) -> Option<u64> {
        match (&self.machine, step) {
            // After a long loan the program gets its turn first. Otherwise it might never have one.
            (None, TurnStep::Intake) => self.take_back(),
            (None, TurnStep::End) => {}
            (Some(_), _) => {
                self.lend();
                self.loan.wait_briefly();
                self.take_back();
            }
        }
        self.failed_slot.take()
    }

    fn note_install(&mut self) {
        self.executed = self.settle().slot;
        self.needs.lacks_state = false;
        self.choose_thread(0, self.env.system.monotonic_time());
    }

    /// Makes a call of the deployment in its turn.
    fn tell(&mut self, call: impl FnOnce(&mut dyn Deployment) + Send + 'static) {
        match self.level() {
            Some(machine) => call(machine),
            None => self.backlog.push(Call::job(|machine| _ = machine.deployment().map(call))),
        }
    }

    /// Calls the machine after the backlog, in the worker. `None` if a fault or a panic comes first.
    fn promise<T: Send + 'static>(
        &mut self,
        call: impl FnOnce(&mut dyn InnerMachine) -> T + Send + 'static,
    ) -> Promise<T> {
        let (promise, job) = self.loan.promise(call);
        self.backlog.push(Call::Job(job));
        self.lend();
        promise
    }
}

impl<S: Replicated> Drop for Keeper<S> {
    /// The requests have to be answered, and the state closed, when the replica ends.
    fn drop(&mut self) {
        self.recall();
    }
}

impl<S: Replicated> Lender<S> {
    /// `timeout` is that of the replica. `wake` makes the replica run a turn.
    pub(crate) fn new(machine: Machine<S>, timeout: Duration, wake: Waker) -> Lender<S> {
        let env = machine.env.clone();
        let fault = machine.fault.clone();
        let activity = machine.activity.clone();

        let keeper = Keeper {
            summary: Summary::default(),
            requests: machine.requests.clone(),
            placeholder: Some(Requests::placeholder(env.system.clone())),
            machine: Some(machine),
            loan: Loan::new(env.system.clone(), wake),
            backlog: DeferredCalls::default(),
            is_deferring: false,
            is_open: false,
            burden: Burden::new(timeout),
            slot_began: 0,
            executed: 0,
            failed_slot: None,
            has_takeover: false,
            // Until its first review, the state may need its journals.
            needs: Needs { keeps_journals: true, ..Needs::default() },
            env,
        };
        Lender { keeper: RefCell::new(keeper), fault, activity }
    }

    /// Asks the machine, or its summary.
    #[inline]
    fn ask<T>(&self, here: impl FnOnce(&Machine<S>) -> T, lent: impl FnOnce(&Summary) -> T) -> T {
        let keeper = self.keeper.borrow();
        keeper.machine.as_ref().map_or_else(|| lent(&keeper.summary), here)
    }

    fn settled(&self) -> RefMut<'_, Machine<S>> {
        RefMut::map(self.keeper.borrow_mut(), Keeper::settle)
    }
}

impl<S: Replicated> InnerMachine for Lender<S> {
    #[inline]
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        let keeper = self.keeper.get_mut();
        match keeper.direct() {
            Some(machine) => machine.apply(command, answer),
            None => {
                keeper.has_takeover |= command.first() == Some(&(RecordKind::Takeover as u8));
                keeper.backlog.push_record(command);
            }
        }
    }

    fn time(&mut self, now: u64) {
        let keeper = self.keeper.get_mut();
        match keeper.direct() {
            Some(machine) => machine.time(now),
            None => keeper.backlog.push(Call::Time(now)),
        }
    }

    fn enter_slot(&mut self, slot: u64) {
        let keeper = self.keeper.get_mut();
        if !keeper.is_behind() {
            keeper.executed = slot;
        }

        keeper.slot_began = keeper.env.system.monotonic_time();
        match keeper.direct() {
            Some(machine) => machine.enter_slot(slot),
            None => keeper.backlog.push(Call::EnterSlot(slot)),
        }
    }

    fn leave_slot(&mut self) -> bool {
        let keeper = self.keeper.get_mut();
        if !keeper.is_deferring {
            let now = keeper.env.system.monotonic_time();
            keeper.executed += 1;
            keeper.choose_thread(now - keeper.slot_began, now);
            return keeper.machine.as_mut().is_some_and(Machine::leave_slot);
        }

        keeper.backlog.push(Call::LeaveSlot);
        if keeper.backlog.bytes() as u64 > keeper.env.scaled(MAX_BACKLOG_BYTES) {
            keeper.settle();
        }
        std::mem::take(&mut keeper.has_takeover)
    }

    #[inline]
    fn run_deferred(&mut self, step: TurnStep) -> Option<u64> {
        let keeper = self.keeper.get_mut();
        if keeper.is_behind() { keeper.run_deferred(step) } else { keeper.failed_slot.take() }
    }

    fn deferred_from(&self) -> Option<u64> {
        let keeper = self.keeper.borrow();
        keeper.is_behind().then_some(keeper.executed)
    }

    /// [`run_deferred`](InnerMachine::run_deferred) reports that of a deferred call, with its slot.
    #[inline]
    fn fault(&self) -> Option<&Fault> {
        self.fault.get().filter(|_| self.activity.unless_lent().is_some())
    }

    fn reporting_writer(&self, fault: FaultCell) -> SnapshotWriter {
        let mut keeper = self.keeper.borrow_mut();
        if let Some(machine) = keeper.direct() {
            return machine.reporting_writer(fault);
        }

        let cell = fault.clone();
        let writer = keeper.promise(move |machine| machine.reporting_writer(cell));
        Arc::new(move |take| {
            let Some(write) = writer.wait().clone() else {
                fault.set("the state machine has panicked or stopped");
                return false;
            };
            write(take)
        })
    }

    fn digest_job(&mut self) -> Option<DigestJob> {
        let keeper = self.keeper.get_mut();
        if let Some(machine) = keeper.direct() {
            return machine.digest_job();
        }

        let job = keeper.promise(|machine| {
            let frozen = std::panic::AssertUnwindSafe(|| machine.digest_job());
            std::panic::catch_unwind(frozen).map_err(|_| DigestError::Panicked)
        });
        Some(Box::new(move || {
            let job = job.wait().take().transpose()?.flatten();
            job.map_or(Err(DigestError::Cancelled), |job| job())
        }))
    }

    fn snapshot(&self, out: &mut Vec<u8>) {
        self.settled().snapshot(out);
    }

    fn freeze(&self) -> Frozen {
        self.settled().freeze()
    }

    fn snapshot_reader(&self) -> Box<dyn SnapshotReader> {
        self.settled().snapshot_reader()
    }

    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        let keeper = self.keeper.get_mut();
        let is_complete = keeper.settle().adopt(reader);
        keeper.note_install();
        is_complete
    }

    fn note_milestone(&mut self, milestone: Milestone) {
        let keeper = self.keeper.get_mut();
        // A state that may have diverged answers nothing more.
        if milestone == Milestone::Failed {
            keeper.recall();
        }
        let machine = keeper.settle();
        let has_failed = milestone == Milestone::Closed && machine.fault().is_some();
        machine.note_milestone(if has_failed { Milestone::Failed } else { milestone });

        keeper.is_open |= milestone == Milestone::Opened;
        keeper.choose_thread(0, keeper.env.system.monotonic_time());
    }

    fn begin_history(&mut self, now: u64) {
        self.settled().begin_history(now);
    }

    fn needs_preview(&self) -> bool {
        self.settled().needs_preview()
    }

    fn preview(&mut self, command: &[u8]) {
        self.settled().preview(command);
    }

    fn skip_commands(&mut self, indices: &BTreeSet<u64>) -> bool {
        self.settled().skip_commands(indices)
    }

    fn unmet_skip(&self) -> Option<u64> {
        self.settled().unmet_skip()
    }

    #[inline]
    fn is_read(&self, command: &[u8]) -> bool {
        Record::is_read(command)
    }

    fn reads_need_time(&self) -> bool {
        self.ask(Machine::reads_need_time, |summary| summary.reads_need_time)
    }

    fn used_version(&self) -> u16 {
        self.ask(Machine::used_version, |summary| summary.used_version)
    }

    fn program_version(&self) -> u32 {
        S::Executor::VERSION.into()
    }

    fn has_voided(&self) -> bool {
        self.ask(Machine::has_voided, |summary| summary.has_voided)
    }

    #[inline]
    fn standstill(&self) -> Option<Standstill> {
        self.ask(Machine::standstill, |summary| summary.standstill)
    }

    fn founding(&self) -> Option<FoundingReport> {
        self.ask(Machine::founding, |summary| summary.founding)
    }

    fn program(&self) -> Option<ProgramReport> {
        self.ask(Machine::program, |summary| summary.program)
    }

    fn deployment(&mut self) -> Option<&mut dyn Deployment> {
        Some(self.keeper.get_mut())
    }

    fn activity(&self) -> Arc<Activity> {
        self.activity.clone()
    }
}

impl<S: Replicated> Deployment for Keeper<S> {
    /// A survey describes the replica after its last slot, so it waits behind that slot.
    fn review(&mut self, survey: ProgramSurvey) -> Needs {
        if let Some(machine) = self.level() {
            let needs = machine.review(survey);
            self.needs.follow(Some(needs));
        } else {
            self.backlog.push(Call::Review(survey.into()));
        }
        self.needs.report()
    }

    fn hear(&mut self, notice: Notice) {
        self.tell(move |machine| machine.hear(notice));
    }

    fn send(&mut self, is_closing: bool, send: &mut dyn FnMut(Letter)) {
        self.machine.iter_mut().for_each(|machine| machine.send(is_closing, send));
    }

    fn end_takeover(&mut self, head: Option<Vec<u8>>) {
        // The copy of a large state must not keep this replica from voting.
        let end = move |machine: &mut dyn Deployment| machine.end_takeover(head);
        match self.direct() {
            Some(machine) => end(machine),
            None => self.backlog.push(Call::job(|machine| _ = machine.deployment().map(end))),
        }
    }

    fn replace(&mut self, slot: u64, reader: Box<dyn SnapshotReader>) -> bool {
        let is_replaced = self.settle().replace(slot, reader);
        self.note_install();
        is_replaced
    }

    fn may_have_wrong_state(&self) -> bool {
        self.is_behind() || self.machine.as_ref().is_some_and(Machine::may_have_wrong_state)
    }

    fn has_waiting_callers(&self) -> bool {
        self.is_behind() || self.machine.as_ref().is_some_and(Machine::has_waiting_callers)
    }
}

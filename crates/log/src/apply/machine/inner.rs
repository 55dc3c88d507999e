//! The calls that the replica makes of a typed state. For example, `apply` answers a read or
//! executes a record.

use super::Machine;
use crate::activity::Activity;
use crate::apply::entries::first_index;
use crate::apply::executor::{Executor, Replicated};
use crate::apply::head::Head;
use crate::deployment::lineage::Fidelity;
use crate::injected_bug::{Bug, injected};
use crate::machine::digests::{Digest, DigestJob, StorageDigests};
use crate::machine::founding::FoundingReport;
use crate::machine::programs::{Deployment, ProgramReport};
use crate::machine::{Committed, FaultCell, InnerMachine, Milestone, Standstill};
use crate::request::requests::{CatchUp, Requests};
use crate::state::command::{Record, RecordKind};
use crate::state::digest::{STATE_DIGEST_VERSION, pair};
use crate::state::fault::StateFault;
use crate::{Fault, SnapshotReader, SnapshotWriter};
use std::collections::BTreeSet;
use std::sync::Arc;

impl<S: Replicated> InnerMachine for Machine<S> {
    fn apply(&mut self, command: &[u8], _answer: &mut Vec<u8>) {
        let result = match Record::read(command) {
            Some(record) if record.kind == RecordKind::Read => {
                if record.incarnation == self.requests.borrow().incarnation {
                    self.serve(|requests, view| requests.answer(record.number, view));
                }
                Ok(())
            }
            Some(record) => self.execute_all(record),
            None => Err(StateFault::UnknownRecord),
        };
        result.unwrap_or_else(|fault| self.fault.set(fault));
    }

    #[inline]
    fn fault(&self) -> Option<&Fault> {
        self.fault.get()
    }

    fn needs_preview(&self) -> bool {
        // A state on disk stops at a panic, so its log has no verdicts.
        self.own_storage().is_none()
    }

    fn preview(&mut self, command: &[u8]) {
        self.has_exceptions |= self.previewed.note(command);
    }

    fn activity(&self) -> Arc<Activity> {
        self.activity.clone()
    }

    fn skip_commands(&mut self, indices: &BTreeSet<u64>) -> bool {
        self.skips = indices.iter().map(|index| (*index, false)).collect();
        self.has_exceptions = true;
        true
    }

    fn unmet_skip(&self) -> Option<u64> {
        self.skips.iter().find_map(|(index, is_met)| (!is_met).then_some(*index))
    }

    fn is_read(&self, command: &[u8]) -> bool {
        Record::is_read(command)
    }

    fn time(&mut self, now: u64) {
        self.previous_time = std::mem::replace(&mut self.head.time, now);
        self.has_clock_moved = self.previous_time < now;
        if !self.has_clock_moved
            || S::Executor::ANSWERS.0.is_none() && self.head.completed.is_empty()
        {
            return;
        }

        let mut requests = self.requests.borrow_mut();
        requests.retained.pass_time(now, !self.head.completed.is_empty());
        if self.head.horizon.is_none() && self.head.completed.is_empty() && !requests.has_attempts {
            return requests.clock.note_log_time(now);
        }
        self.head.completed.expire(now, &mut self.head.horizon, &mut requests.retained);
        drop(requests);
        self.publish_ids();
    }

    fn clock_offset(&mut self, offset: i64) {
        self.executor.set_clock_offset(offset);
    }

    /// A plain read does not see the time. But a replica that has been away needs it to date its
    /// attempts, and takes any read as the sign that it has it.
    fn reads_need_time(&self) -> bool {
        let requests = self.requests.borrow();
        requests.questions.need_time()
            || !matches!(requests.catch_up, CatchUp::Level | CatchUp::Passed | CatchUp::Done)
    }

    fn used_version(&self) -> u16 {
        self.executor.used_version()
    }

    fn program_version(&self) -> u32 {
        S::Executor::VERSION.into()
    }

    fn has_voided(&self) -> bool {
        self.has_voided
    }

    fn storage_digests(&self) -> Option<StorageDigests> {
        self.executor.storage_digests()
    }

    fn digest_job(&mut self) -> Option<DigestJob> {
        // Until the verdict, a repaired program has another state.
        let is_exact = self.standstill().is_none() && self.lineage.is_exact();
        let job = is_exact.then(|| self.executor.digest())??;
        if S::Executor::IS_ON_DISK {
            return Some(job);
        }

        // Only equal programs have equal digests for equal states.
        let program = pair(self.lineage.id.0, STATE_DIGEST_VERSION);
        let layout = Some(pair(program, self.lineage.term_number()));
        Some(Box::new(move || job().map(|digest| Digest { layout, ..digest })))
    }

    #[inline]
    fn standstill(&self) -> Option<Standstill> {
        self.requests.borrow().doubts.standstill()
    }

    fn founding(&self) -> Option<FoundingReport> {
        Some(self.founding.report())
    }

    fn program(&self) -> Option<ProgramReport> {
        Some(self.report())
    }

    fn deployment(&mut self) -> Option<&mut dyn Deployment> {
        Some(self)
    }

    fn note_milestone(&mut self, milestone: Milestone) {
        match milestone {
            Milestone::Opened => {
                self.founding.end_replay();
                self.end_replay();
                self.publish_due();
            }
            Milestone::Founded => {
                let confirmed = self.founding.confirm(&mut self.executor);
                let checked = confirmed.and_then(|()| self.founding.check());
                checked.unwrap_or_else(|fault| self.fault.set(fault));
                self.publish_due();
            }
            Milestone::Failed => {
                let fault = self.fault.get().and_then(|fault| fault.downcast_ref());
                if let Some(StateFault::MayBeAnswered { .. }) = fault {
                    self.retry_aborted();
                }
                self.end_run();
            }
            Milestone::Closed => {
                self.end_run();
                self.close_records();
            }
        }
    }

    fn begin_history(&mut self, _now: u64) {
        self.end_inquiries().unwrap_or_else(|fault| self.fault.set(fault));

        // The program of the operator is the only one, so its state becomes the reference.
        match (self.lineage.fidelity(), self.lineage.gap()) {
            (Fidelity::Exact, _) => {}
            (Fidelity::Replayed, _) if !self.lineage.has_consent => {}
            (Fidelity::Replayed, _) => self.warnings.results_changed(self.last_command),
            (_, gap) => self.fault.set(StateFault::Unreplayable(gap)),
        }
        self.lineage.install(None, self.last_command);
    }

    fn snapshot(&self, out: &mut Vec<u8>) {
        self.freeze()(out);
    }

    fn freeze(&self) -> crate::Frozen {
        let write = self.reporting_writer(FaultCell::default());
        Box::new(move |out| {
            let before = out.len();
            let is_whole = write(&mut |bytes| {
                out.extend_from_slice(bytes);
                true
            });
            // Without its state a snapshot is refused by every reader.
            out.truncate(if is_whole { out.len() } else { before });
        })
    }

    fn reporting_writer(&self, fault: FaultCell) -> SnapshotWriter {
        if self.standstill().is_some() && !injected(Bug::DoubtfulStateCopied) {
            fault.set(StateFault::AwaitsVerdict);
            return Arc::new(|_| false);
        }
        if !self.lineage.is_exact() {
            fault.set(StateFault::WrongState);
            return Arc::new(|_| false);
        }
        self.writer(fault)
    }

    fn snapshot_reader(&self) -> Box<dyn SnapshotReader> {
        self.executor.reader()
    }

    fn adopt(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        match self.executor.install(reader, self.slot) {
            Ok(head) => {
                self.take_head(head, false);
                self.serve(Requests::answer_awaiting);
                self.requests.borrow_mut().counters.snapshots += 1;
                true
            }
            Err(_) if injected(Bug::RestoreUnchecked) => false,
            Err(fault) => {
                self.fault.set(fault);
                false
            }
        }
    }

    #[inline]
    fn enter_slot(&mut self, slot: u64) {
        (self.slot, self.index) = (slot, first_index(slot));
        self.entries.enter_slot(slot);
        self.is_slot_timed = std::mem::take(&mut self.has_clock_moved);
    }

    #[inline]
    fn leave_slot(&mut self) -> bool {
        self.publish_due();
        self.dealings.pending.is_some()
    }

    #[inline]
    fn own_storage(&self) -> Option<&Committed> {
        self.executor.committed()
    }

    fn commit_own_storage(&mut self, committed: Committed) {
        self.head.last_index = Some(self.last_command);
        self.head.completed.enclose(self.requests.borrow_mut().retained.take_changes());
        let result = self.executor.commit(&mut self.head, committed);
        self.head.completed.take_enclosed();

        match result {
            Ok(()) => self.serve(Requests::answer_awaiting),
            Err(fault) => self.fault.set(fault),
        }
    }

    fn sync_own_storage(&mut self) {
        self.executor.sync().unwrap_or_else(|fault| self.fault.set(fault));
    }
}

impl<S: Replicated> Machine<S> {
    pub(super) fn stored_head(&self) -> Head {
        let term = self.lineage.term().cloned();
        let mut head = Head { term, last_index: Some(self.last_command), ..self.head.clone() };
        if !S::Executor::IS_ON_DISK {
            head.completed.enclose(self.requests.borrow().retained.items());
        }
        head
    }

    pub(super) fn writer(&self, fault: FaultCell) -> SnapshotWriter {
        let fault = if injected(Bug::FailedCopyStops) { self.fault.clone() } else { fault };
        self.executor.writer(self.stored_head(), fault)
    }
}

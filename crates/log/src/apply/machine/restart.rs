//! What a run leaves in its data directory for the next one, and how the next one uses that during
//! its replay. For example, a new program reaches the index of the last orderly stop, and takes the
//! state from then.

use super::Machine;
use crate::apply::executor::{Executor, Replicated};
use crate::deployment::lineage::Fidelity;
use crate::deployment::panics::Doubts;
use crate::deployment::progress::ProgressFile;
use crate::deployment::stopped::{Description, Stopped};
use crate::injected_bug::{Bug, injected};
use crate::machine::digests::Digest;
use crate::machine::programs::{Attestation, Rank};
use crate::machine::{FaultCell, InnerMachine};
use crate::note::Notes;
use crate::note::earlier_digest::EarlierDigest;
use crate::program_id::ProgramId;
use crate::state::fault::StateFault;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The files of a data directory that are about earlier runs.
pub(super) struct Records {
    pub(super) progress: ProgressFile,
    stopped: Stopped,
    earlier: EarlierDigest,
    /// A durable snapshot has all records before this index.
    covered: u64,
}

impl Records {
    pub(super) fn open(notes: &Notes, program: ProgramId) -> Records {
        let stopped = Stopped::open(notes);
        let mut earlier = EarlierDigest::open(notes);
        if let Some(index) = stopped.ahead() {
            earlier.pass(index);
        }
        Records { progress: ProgressFile::open(notes, program), stopped, earlier, covered: 0 }
    }

    /// Whether the machine has to look at them after each record.
    pub(super) fn are_pending(&self) -> bool {
        self.progress.is_pending()
            || self.progress.is_careful()
            || self.stopped.ahead().is_some()
            || self.earlier.is_pending()
    }

    /// The machine has installed a state with all records up to this index. Returns the stored
    /// attestation if it is no longer ahead.
    pub(super) fn skip_to(&mut self, index: u64) -> Option<Attestation> {
        self.stopped.pass(index);
        self.earlier.pass(index);
        self.progress.pass(index)
    }

    /// The state of the last stop gives way to a snapshot that has it, or that needs its space.
    pub(super) fn review_space(&mut self, covered: u64, lacks_space: bool) {
        self.covered = covered;
        self.stopped.discard_before(if lacks_space { u64::MAX } else { covered });
    }

    fn end_replay(&mut self, may_die: bool) {
        self.stopped.end_replay();
        self.earlier.end_replay();
        self.progress.end_replay(may_die);
    }
}

impl<S: Replicated> Machine<S> {
    /// Does what the records have for the index that the machine has reached.
    #[cold]
    pub(super) fn consult_records(&mut self) -> Result<(), StateFault> {
        let Some(records) = &mut self.records else { return Ok(()) };
        let earlier = records.earlier.pass(self.index);
        let stopped = records.stopped.pass(self.index);
        let attested = records.progress.pass(self.index);
        let is_overruled = records.stopped.ahead().is_some();

        // The earlier run may have executed a command that the log has left out afterwards.
        let mut open = self.head.panics.open.iter();
        if !self.skips.is_empty() || open.any(|command| self.previewed.is_void(*command)) {
            return Ok(());
        }

        if let Some(expected) = earlier
            && self.digest_like(&expected).is_some_and(|found| found.contradicts(&expected))
        {
            self.refuse_results()?;
        }
        if let Some(stopped) = stopped {
            self.resume_from(&stopped)?;
        }
        attested.filter(|_| !is_overruled).map_or(Ok(()), |attested| self.check_answers(attested))
    }

    /// The digest of the state, without the fields that were added since that one was computed.
    fn digest_like(&self, earlier: &Digest) -> Option<Digest> {
        self.executor.digest_within(&earlier.fields)
    }

    fn refuse_results(&self) -> Result<(), StateFault> {
        let program = self.lineage.program();
        if !program.accepts_changes {
            return Err(StateFault::OtherResults { index: self.index, program: program.id });
        }

        self.warnings.results_changed(self.index);
        Ok(())
    }

    pub(super) fn check_answers(&mut self, stored: Attestation) -> Result<(), StateFault> {
        let are_equal = self.lineage.matches(stored, self.last_command);
        if are_equal != Some(false) || injected(Bug::ReplayUnchecked) {
            return Ok(());
        }
        if !self.lineage.has_reference_program() {
            return self.refuse_results();
        }

        // `apply` depends on more than its arguments, or the state was from another lineage.
        self.warnings.replay_differs(self.index);
        self.lineage.distrust();
        self.dealings.forget_state();
        self.follow_lineage();
        Ok(())
    }

    /// The replay has come to the last orderly stop.
    fn resume_from(&mut self, stopped: &Description) -> Result<(), StateFault> {
        let program = self.lineage.program();
        let is_same_program = stopped.program == program.id;
        let is_exact = self.lineage.fidelity() == Fidelity::Exact;
        let may_have_spoken = !self.is_replaying && self.standstill().is_some();
        if stopped.way_back == Some(program.id) && !is_exact || may_have_spoken {
            return Ok(());
        }

        let replayed = self.digest_like(&stopped.digest);
        let is_equal = replayed.as_ref().is_some_and(|it| it.value == stopped.digest.value)
            && self.lineage.answers() == stopped.answers
            && self.standstill().is_none();
        if program.accepts_changes && !is_same_program {
            return if is_equal { Ok(()) } else { self.refuse_results() };
        }
        if is_same_program && is_exact && is_equal {
            return Ok(());
        }

        if !self.install_stopped(stopped.index) {
            return Ok(());
        }
        // Both digests are of the types of this program, so only values can make them differ.
        let stored = self.digest_like(&stopped.digest);
        if replayed.zip(stored).is_none_or(|(replayed, stored)| replayed.value == stored.value) {
            return Ok(());
        }

        // No other member will compare its answers with this program's, so this is the only check.
        if stopped.members == 1 && !is_same_program {
            return self.refuse_results();
        }
        self.warnings.replay_differs(self.index);
        Ok(())
    }

    /// Returns false if the replayed state stays: because this program cannot read the stored one,
    /// or after a rollback has replayed more exactly than that was known.
    fn install_stopped(&mut self, index: u64) -> bool {
        let mut reader = self.executor.reader();
        if !self.records.as_ref().is_some_and(|it| it.stopped.read(index, &mut *reader)) {
            return false;
        }

        let is_authority = self.lineage.is_authority();
        let is_better = |head: &super::Head| {
            !is_authority || head.term.as_ref().is_none_or(|term| term.is_exact())
        };
        let outer = self.activity.suspend();
        let installed = self.executor.install_if(reader, &is_better);
        self.activity.resume(outer);
        let Some(mut head) = installed else { return false };

        // The stored state has a verdict on every command, and this run has not spoken yet.
        let doubts = std::mem::take::<Doubts>(&mut self.requests.borrow_mut().doubts);
        self.last_command = head.last_index.unwrap_or(self.last_command);
        if !doubts.is_empty() {
            self.entries.skip_to(self.last_command);
        }

        self.lineage.install(head.term.take(), self.last_command);
        self.dealings.forget_state();
        self.set_head(head);
        self.follow_lineage();
        true
    }

    /// The data directory may be written from now on.
    pub(super) fn end_replay(&mut self) {
        self.is_replaying = false;
        self.has_exceptions = true;
        if let Some(records) = &mut self.records {
            records.end_replay(self.env.system.may_abort());
            self.lineage.end_replay(records.progress.recorded());
        }
        self.record_progress();
    }

    /// The replica stops by itself, with or without an error.
    pub(super) fn end_run(&mut self) {
        self.records.iter_mut().for_each(|records| records.progress.close());
        self.record_progress();
    }

    /// Stores how far the reference program has come, as far as this replica knows.
    pub(super) fn record_progress(&mut self) {
        let Some(Records { progress, .. }) = &mut self.records else { return };
        let requests = self.requests.borrow();

        let attestation = if self.lineage.is_authority() {
            progress.note_authority(requests.incarnation);
            // After a fault, the state may have a part of a record.
            let is_settled = requests.doubts.is_empty() && self.fault.get().is_none();
            is_settled.then(|| self.lineage.attestation(self.last_command))
        } else {
            self.lineage.reached()
        };
        attestation.inspect(|attestation| progress.attest(*attestation));
        progress.store();
    }

    /// Stops before a command in which the last runs have died, or records that it begins.
    #[cold]
    pub(super) fn begin_carefully(&mut self) -> Result<(), StateFault> {
        let progress = self.records.as_mut().map(|records| &mut records.progress);
        let Some(progress) = progress.filter(|it| it.is_careful() && !self.is_replaying) else {
            return Ok(());
        };
        if !progress.refuses(self.index) {
            progress.mark(Some(self.index));
            return Ok(());
        }

        let fault = StateFault::Fatal { index: self.index, is_on_disk: S::Executor::IS_ON_DISK };
        self.note_failure(&fault);
        Err(fault)
    }

    pub(super) fn end_carefully(&mut self) {
        self.records.iter_mut().for_each(|records| records.progress.mark(None));
    }

    /// The replica stops in an orderly way.
    pub(super) fn store_state(&mut self) {
        let index = self.lineage.position(self.last_command);
        let program = self.lineage.program().id;
        let is_known = self.lineage.rank() >= Rank::Compared && self.standstill().is_none();
        let is_new = |it: &&Records| index > it.covered && !it.stopped.has(index, program);
        let Some(records) = self.records.as_ref().filter(is_new) else { return };
        if S::Executor::IS_ON_DISK || !is_known || records.stopped.ahead().is_some() {
            return;
        }

        // A state that panics here is not stored, as after a crash.
        let fault = FaultCell::default();
        let frozen = catch_unwind(AssertUnwindSafe(|| self.reporting_writer(fault.clone())));
        let digest = self.executor.digest_within(&Default::default());
        let (Ok(state), Some(digest)) = (frozen, digest) else { return };

        let now = self.env.system.unix_time();
        let description = Description {
            index,
            program,
            members: self.dealings.members,
            answers: self.lineage.answers(),
            digest,
            way_back: self.lineage.term().and_then(|term| term.way_back(now)),
        };
        records.stopped.write(&description, &state, || fault.reason());
    }
}

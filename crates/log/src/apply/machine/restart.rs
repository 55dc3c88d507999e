//! What a run leaves in its data directory for the next one, and how the next one uses that during
//! its replay. For example, a new program reaches the index of the stored state, and takes
//! that state.

use super::Machine;
use crate::apply::entries::first_index;
use crate::apply::executor::{Executor, Replicated};
use crate::deployment::panics::Doubts;
use crate::deployment::progress::ProgressFile;
use crate::deployment::stopped::{Description, FrozenState, Stopped};
use crate::machine::InnerMachine;
use crate::machine::digests::Digest;
use crate::machine::programs::Bequest;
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

    /// The machine has installed a state with all records up to this index.
    pub(super) fn skip_to(&mut self, index: u64, is_stored: bool) {
        self.stopped.pass(index);
        self.earlier.pass(index);
        self.progress.pass(index);
        self.covered = if is_stored { index } else { self.covered };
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
        let has_skipped = self.skips.range(..=self.index).next().is_some();
        if has_skipped || open.any(|command| self.previewed.is_void(*command)) {
            return Ok(());
        }
        if let Some(stopped) = stopped {
            // Reading a large state takes long, but is no hang.
            let outer = self.activity.suspend();
            let resumed = self.resume_from(&stopped);
            self.activity.resume(outer);
            resumed?;
        }

        // Data of earlier releases may have no stored state. They have left digests instead.
        let has_other_state = earlier.is_some_and(|expected| {
            self.digest_like(&expected).is_some_and(|found| found.contradicts(&expected))
        });
        let has_other_answers = attested
            .is_some_and(|it| !is_overruled && self.lineage.contradicts(it, self.last_command));
        if (has_other_state || has_other_answers) && !self.lineage.has_consent {
            return Err(StateFault::OtherResults { index: self.index, program: self.lineage.id });
        }
        if has_other_state {
            self.warnings.results_changed(self.index);
        }
        Ok(())
    }

    /// The digest of the state, without the fields that were added since that one was computed.
    fn digest_like(&self, earlier: &Digest) -> Option<Digest> {
        self.executor.digest_within(&earlier.fields)
    }

    /// The index of a stored state that the machine has not reached, and will take.
    pub(super) fn stored_ahead(&self) -> Option<u64> {
        let index = self.records.as_ref()?.stopped.ahead()?;
        self.skips.range(..=index).next().is_none().then_some(index)
    }

    /// Whether a restart would find an exact state with this index, whatever its program.
    pub(super) fn has_stored(&self, index: u64) -> bool {
        let covers = |records: &Records| index <= records.covered.max(records.stopped.index());
        self.records.as_ref().map_or(self.lineage.is_exact(), covers)
    }

    /// The replay has come to the stored state. An equal own one keeps the parts that serde skips.
    fn resume_from(&mut self, stopped: &Description) -> Result<(), StateFault> {
        let is_exact = self.lineage.is_exact();
        let is_equal = || {
            stopped.program != self.lineage.id
                || self
                    .digest_like(&stopped.digest)
                    .is_some_and(|it| it.value == stopped.digest.value)
        };
        let is_kept = match self.standstill() {
            None => is_exact && is_equal(),
            // This run may have spoken in the inquiry.
            Some(_) => !self.is_replaying,
        };
        if is_kept {
            return Ok(());
        }

        let mut reader = self.executor.reader();
        let mut put = |part: &[u8]| _ = reader.put(part);
        if !self.records.as_mut().is_some_and(|records| records.stopped.read(&mut put)) {
            return Ok(());
        }
        let is_better =
            |head: &super::Head| !is_exact || head.term.as_ref().is_none_or(|it| it.is_exact());
        let installed = self.executor.install_if(reader, &is_better);
        let Some(head) = installed.or_else(|it| if is_exact { Ok(None) } else { Err(it) })? else {
            return Ok(());
        };

        // The stored state has a verdict on every command, and this run has not spoken yet.
        let doubts = std::mem::take::<Doubts>(&mut self.requests.borrow_mut().doubts);
        self.last_command = head.last_index.unwrap_or(self.last_command);
        self.set_head(head, doubts.is_empty());
        Ok(())
    }

    /// The data directory may be written from now on.
    pub(super) fn end_replay(&mut self) {
        self.is_replaying = false;
        self.has_exceptions = true;
        if let Some(records) = &mut self.records {
            records.end_replay(self.env.system.may_abort());
        }
        self.record_progress();
    }

    /// The replica stops by itself, with or without an error.
    pub(super) fn end_run(&mut self) {
        if let Some(records) = &mut self.records {
            records.progress.close();
            records.stopped.collect(true, 0);
        }
        self.record_progress();
    }

    /// Stores how far this replica has come as an authority.
    pub(super) fn record_progress(&mut self) {
        let Some(Records { progress, .. }) = &mut self.records else { return };
        let requests = self.requests.borrow();

        if self.lineage.is_authority() && !self.is_replaying {
            progress.note_authority(requests.incarnation);
            // After a fault, the state may have a part of a record.
            if requests.doubts.is_empty() && self.fault.get().is_none() {
                progress.attest(self.lineage.attestation(self.last_command));
            }
            self.lineage.was_closed = false;
        }
        progress.set_closed(self.lineage.was_closed);
    }

    /// Stores the state if it is idle, or if a new program waits for that.
    pub(super) fn review_records(&mut self, now: u64) {
        self.record_progress();
        let base = self.lineage.base(self.last_command);
        let survey = &self.dealings.survey;
        let Some(records) = &mut self.records else { return };
        records.progress.note_health(survey.is_ready, self.index, now);
        records.stopped.collect(false, now);
        records.covered = records.covered.max(first_index(survey.stored_slots));

        // On a full disk it gives way, unless a snapshot has yet to replace another program's journals.
        let gives_way = survey.lacks_space
            && self.lineage.is_authority()
            && records.covered >= self.lineage.term_number();
        records.stopped.discard_before(if gives_way { u64::MAX } else { records.covered });

        let is_urgent = self.dealings.unstored.is_some();
        let is_due = records.stopped.is_due(base, is_urgent, now);
        if is_due && !survey.is_storing && (is_urgent || !survey.lacks_space) {
            self.store_state();
        }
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
    pub(super) fn close_records(&mut self) {
        self.store_state();
        self.records.iter_mut().for_each(|records| records.stopped.collect(true, 0));

        // The next run would try the journal of a cache, and could abort in it at each start.
        let is_stored = self.has_stored(self.lineage.base(self.last_command));
        let is_closed = is_stored && self.lineage.is_exact();
        self.records.iter_mut().for_each(|records| records.progress.set_closed(is_closed));
    }

    /// Begins to store an exact state, unless the disk has it.
    fn store_state(&mut self) {
        let is_known = self.lineage.is_exact() && self.standstill().is_none();
        let is_new = !self.has_stored(self.lineage.base(self.last_command));
        if S::Executor::IS_ON_DISK || !is_known || !is_new || self.stored_ahead().is_some() {
            return;
        }

        let index = self.lineage.position(self.last_command);
        let description =
            Description { index, program: self.lineage.id, digest: Digest::new(None, 0) };
        let head = self.stored_head();
        // A state that panics here is not stored, as after a crash.
        let freeze = || match &self.dealings.bequest {
            // No command has followed it, and commands wait for this.
            Some(Bequest { state, fault, .. }) if index == self.lineage.term_number() => {
                let (writer, fault) = (state.clone(), fault.clone());
                Some(FrozenState { writer, fault, digest: Box::new(|| None) })
            }
            _ => catch_unwind(AssertUnwindSafe(|| self.executor.freeze(head.clone()))).ok()?,
        };

        let outer = self.activity.suspend();
        self.records
            .iter_mut()
            .for_each(|it| it.stopped.start(&self.env, description.clone(), &freeze));
        self.activity.resume(outer);
    }
}

//! The slots at which all replicas compare their states: the first one of each period, by the clock
//! of the log.
//!
//! A state in memory is frozen before that slot. A state on disk can be frozen only at a commit,
//! which needs the journal. So the replica pauses after that slot until the end of the turn. It
//! does the same after a slot that has filled the batch of the state.

use super::Replica;
use crate::machine::InnerMachine;
use crate::machine::digests::{AnswerSums, DigestError, DigestJob, StorageDigests};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;

/// The sum of the answers costs nothing to read, so its period is at most this, in milliseconds.
const MAX_ANSWER_PERIOD: u64 = 1000;
const KEPT_SUMS: usize = 4;

#[derive(Default)]
pub(super) struct Checkpoints {
    /// In milliseconds; 0: there are none.
    period: u64,
    /// The last frozen state, and the slot that follows it.
    taken: Option<(u64, DigestJob)>,
    pause: Pause,
    /// The sums at the last such slots, and [`StorageDigests::since`] for them.
    answers: Option<(AnswerSums, u64)>,
}

#[derive(Clone, Copy, PartialEq, Eq, Default)]
enum Pause {
    #[default]
    None,
    /// This slot waits for the commit of those before it.
    Before(u64, Reason),
    /// The decisions that have waited are to be applied.
    Over,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Reason {
    Comparison,
    FullBatch,
}

impl<S: InnerMachine> Replica<S> {
    pub(crate) fn checkpoint_every(&mut self, period: Duration) {
        self.checkpoints.period = period.as_millis().try_into().unwrap_or(u64::MAX);
    }

    pub(crate) fn take_checkpoint(&mut self) -> Option<(u64, DigestJob)> {
        self.checkpoints.taken.take()
    }

    /// This slot, which is about to be executed, moves the clock of the log.
    pub(super) fn pass_time(&mut self, slot: u64, from: u64, to: u64) {
        let begins = |period| from.checked_div(period) != to.checked_div(period);
        if begins(self.checkpoints.period.min(MAX_ANSWER_PERIOD)) {
            self.checkpoints.answers = self.sums_until(slot);
        }
        if begins(self.checkpoints.period) {
            match self.machine.storage_digests() {
                Some(digests) if digests.has_contents => {
                    self.checkpoints.pause = Pause::Before(slot + 1, Reason::Comparison)
                }
                Some(_) => {}
                None => self.freeze_for_digest(slot),
            }
        }
    }

    fn freeze_for_digest(&mut self, slot: u64) {
        // All replicas come here at the same slot, so a panic must fail only the job.
        let job = catch_unwind(AssertUnwindSafe(|| self.machine.digest_job()))
            .unwrap_or_else(|_| Some(Box::new(|| Err(DigestError::Panicked))));
        if let Some(job) = job {
            self.checkpoints.taken = Some((slot, job));
        }
    }

    /// The recent sums of the answers. They include the present one, which idle replicas share.
    pub(crate) fn answer_sums(&self) -> Option<AnswerSums> {
        self.sums_until(self.applied).filter(|_| self.checkpoints.period > 0).map(|(sums, _)| sums)
    }

    /// The kept sums and the present one. `slot` is the next to be executed.
    fn sums_until(&self, slot: u64) -> Option<(AnswerSums, u64)> {
        let StorageDigests { answers, since, .. } = self.machine.storage_digests()?;
        let sum = answers?;
        let layout = sum.layout?;
        let (series, earlier) = match &self.checkpoints.answers {
            Some((kept, begun)) if (kept.layout, *begun) == (layout, since) => {
                (kept.series, &kept.sums[..])
            }
            _ => (self.incarnation ^ slot, &[][..]),
        };

        let recent = &earlier[earlier.len().saturating_sub(KEPT_SUMS)..];
        let sums = [recent, &[(slot, sum.value)]].concat();
        Some((AnswerSums { layout, fields: sum.fields, series, sums }, since))
    }

    /// Whether own storage has to be committed before the next slot is applied.
    #[inline]
    pub(super) fn awaits_commit(&self) -> bool {
        matches!(self.checkpoints.pause, Pause::Before(slot, _) if slot == self.applied)
    }

    #[inline]
    pub(super) fn pause_if_batch_is_full(&mut self) {
        let is_full = self.machine.own_storage().is_some_and(|storage| storage.is_batch_full);
        if is_full && !self.awaits_commit() {
            self.checkpoints.pause = Pause::Before(self.applied, Reason::FullBatch);
        }
    }

    /// Freezes own storage, if the replica has paused for that. Returns whether it has paused. A
    /// full disk prevents the commit, and this comparison is then skipped.
    #[inline]
    pub(crate) fn end_pause(&mut self) -> bool {
        let Pause::Before(slot, reason) = self.checkpoints.pause else { return false };
        if reason == Reason::Comparison && self.snapshot_slot() == slot && !self.has_failed() {
            self.freeze_for_digest(slot);
        }
        self.checkpoints.pause = Pause::Over;
        true
    }

    /// Applies what was decided during the pause.
    #[inline]
    pub(super) fn resume_after_pause(&mut self) {
        if self.checkpoints.pause == Pause::Over {
            self.checkpoints.pause = Pause::None;
            self.advance();
        }
    }
}

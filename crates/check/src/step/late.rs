//! The steps of an algorithm with late messages or restarts: which of these a round has, and the
//! limits on them.
//!
//! Example: with at most one late message, no step leads to a row in which two processes have
//! received one each.

use super::offers::Adversary;
use super::{Draw, Situation, Stepper, StuckAt};
use crate::fault::Heard;
use crate::predicate::Disturbance;
use crate::work;
use heardof_core::ir::adversary::Extension;
use heardof_core::machine::Subject;
use heardof_core::{Datum, Pid};

/// The rows whose verdict on the limits is remembered. When there are more, all are forgotten.
const MAX_LIMITED_ROWS: usize = 1 << 18;

/// Whether the number of late messages or restarts is limited.
pub(crate) fn has_limits(extension: &Extension) -> bool {
    extension.max_late().is_some() || !extension.limits().is_empty()
}

impl Stepper<'_> {
    /// The messages that the senders in `mask` send to `p` now.
    pub(crate) fn current_messages(&self, s: &Situation, p: usize, mask: u64) -> Vec<Heard> {
        let adversary = self.situations.adversary.as_ref();
        let current = |m: u32| adversary.map_or(m, |adversary| adversary.current(m));
        let sent = s.incoming[p].iter().map(|m| current(*m)).enumerate();
        sent.filter(|(q, message)| mask >> q & 1 == 1 && *message != 0).collect()
    }

    /// Makes the `requests` of a round deliver the late messages among those that `p` hears.
    pub(crate) fn record_late(
        &self,
        s: &Situation,
        p: usize,
        heard: &[Heard],
        requests: &mut [Option<Datum>],
    ) {
        if let Some(adversary) = &self.situations.adversary {
            let place = (s.round % self.rounds, p);
            adversary.record(&self.messages, place, (&s.incoming[p], heard), requests);
        }
    }

    /// The late messages that `p` hears, and whether it restarts with this draw.
    pub(crate) fn disturbances(
        &self,
        s: &Situation,
        p: usize,
        heard: &[Heard],
        draw: Draw,
    ) -> usize {
        self.situations.adversary.as_ref().map_or(0, |adversary| {
            let restarts = !adversary.without_restart.contains(draw);
            adversary.late(&s.incoming[p], heard).count() + usize::from(restarts)
        })
    }

    /// Whether the algorithm has late messages or restarts.
    pub(crate) fn is_disturbed(&self) -> bool {
        self.situations.adversary.is_some()
    }

    /// Offers only a sample of the late messages. Call it before the first step. No verdict may rest
    /// on the steps of such a stepper.
    pub(crate) fn sample_late_messages(&mut self) {
        self.situations.adversary.iter_mut().for_each(|adversary| adversary.is_sampled = true);
    }

    /// Runs `work` without late messages unless `is_late`. No verdict may rest on such steps.
    pub(crate) fn if_late<T>(&mut self, is_late: bool, work: impl FnOnce(&mut Self) -> T) -> T {
        self.situations.adversary.iter_mut().for_each(|it| it.is_punctual = !is_late);
        let result = work(self);
        self.situations.adversary.iter_mut().for_each(|it| it.is_punctual = false);
        result
    }

    /// Whether [`Stepper::admits`] can be false.
    #[inline]
    pub(crate) fn has_limits(&self) -> bool {
        self.situations.adversary.as_ref().is_some_and(|it| has_limits(&it.extension))
    }

    /// How many more late messages the run to `row` may have, and whether a process has just
    /// restarted.
    fn marks(&mut self, row: &[u32]) -> (Option<i64>, bool) {
        let Some(Adversary { extension, marks, .. }) = &mut self.situations.adversary else {
            return (None, false);
        };
        for local in marks.len()..self.locals.count() {
            let state = self.locals.value(local as u32);
            marks.push((extension.delayed(state), extension.is_limited(state)));
        }

        let own = row[..self.set.n].iter().map(|proc| marks[self.procs.value(*proc).1 as usize]);
        let delayed: u64 = own.clone().map(|(delayed, _)| delayed).sum();
        let left = extension.max_late().map(|max| i64::from(max) - delayed as i64);
        (left, own.into_iter().any(|(_, has_restarted)| has_restarted))
    }

    /// `disturbance`, without late messages if the run to `row` has had all of them.
    pub(super) fn remaining(&mut self, row: &[u32], disturbance: Disturbance) -> Disturbance {
        let is_punctual = self.situations.adversary.as_ref().is_some_and(|it| it.is_punctual);
        let is_spent = is_punctual || self.marks(row).0 == Some(0);
        if is_spent && disturbance == Disturbance::Any {
            Disturbance::Restarts
        } else {
            disturbance
        }
    }

    /// How many more late messages the run to `row` may have, if it has had some and not all. A
    /// mailbox with more must not be tried, because its `update` may panic.
    pub(super) fn budget(&mut self, row: &[u32]) -> Option<usize> {
        let max = self.situations.adversary.as_ref()?.extension.max_late()?;
        let left = usize::try_from(self.marks(row).0?).ok()?;
        (1..usize::from(max)).contains(&left).then_some(left)
    }

    /// The processes whose restart after `row` is not executed, as a mask.
    pub(crate) fn barred(&self, row: &[u32]) -> u64 {
        let barrier = self.situations.adversary.as_ref().and_then(|it| it.barrier.as_ref());
        barrier.map_or(0, |barrier| barrier.barred(self, row))
    }

    /// Whether the adversary stays within its limits in a step to `row`.
    pub(crate) fn admits(&mut self, row: &[u32], firsts: &[u32]) -> Result<bool, StuckAt> {
        let (left, has_restarted) = self.marks(row);
        let is_within_bound = left.is_none_or(|left| left >= 0);
        let Some(adversary) = self.situations.adversary.as_ref().filter(|_| has_restarted) else {
            return Ok(is_within_bound);
        };
        if !is_within_bound {
            return Ok(false);
        }

        let key = [row, firsts].concat();
        if let Some(known) = adversary.within_limits.get(&key) {
            return Ok(*known);
        }

        let system = self.system(row, firsts);
        let mut holds = true;
        for limit in adversary.extension.limits() {
            self.signals.spend(work::FRAGMENT);
            let result = self.set.machine.holds(*limit, Subject::State(&system));
            holds &= result.map_err(|why| StuckAt { process: Pid::new(0), why })?;
        }

        if let Some(Adversary { within_limits, .. }) = &mut self.situations.adversary {
            if within_limits.len() == MAX_LIMITED_ROWS {
                within_limits.clear();
            }
            within_limits.insert(key, holds);
        }
        Ok(holds)
    }
}

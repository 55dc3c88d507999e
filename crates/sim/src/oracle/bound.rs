//! Checks the proved bound on the number of good phases until the termination property holds.
//!
//! The proof counts phases whose heard-of sets satisfy the liveness predicates, and allows any
//! phases between them. A run records its heard-of sets, so its good phases can be counted under
//! any faults. A process that has completed as many as the proof requires must have decided. The
//! count starts again after a phase that violates an `eventually_always` predicate. If the
//! termination property does not require outputs, the property itself is evaluated.

use super::liveness::Heard;
use super::{Case, Forged, Oracle, Recording, agrees_in_step, is_true};
use heardof_core::ir::EVENTUALLY_ALWAYS;
use heardof_core::process::Rounds;
use heardof_core::spec::{Spec, Specified};
use heardof_core::trace::execution::{Depth, Execution};
use heardof_core::{Pid, Set, System};

/// The result of checking the bound in a run.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Bound {
    /// There were fewer good phases.
    Open,
    /// Every process that took part in all of them has decided, or the termination property holds.
    Kept,
    /// This process has not. If the termination property is not about outputs, it is the first
    /// process.
    Missed(Pid),
}

impl<P: Specified> Oracle<P> {
    /// Counts the good phases of an instance whose recordings replay and satisfy the safety
    /// predicates. A process that has retired, crashed or never joined gets the heard-of set of
    /// another process, and no process hears it.
    pub fn bound(
        &self,
        inputs: &[P::Input],
        parameters: &P::Parameters,
        recordings: &[Recording],
    ) -> Bound {
        self.bound_of(&Case { inputs, parameters, recordings, forged: &Forged::default() })
    }

    /// As [`Oracle::bound`], of the correct processes.
    pub(crate) fn bound_of(&self, case: &Case<'_, P>) -> Bound {
        let bound = match self.stages {
            0 if crate::liveness::assumes_fairness::<P>() => return Bound::Open,
            0 if self.promises_outputs || self.termination.is_empty() => return Bound::Open,
            0 => self.execute(case, Depth::Comparison, |it| self.first_termination(case, it)),
            _ => self.execute(case, Depth::Predicates, |it| self.count_good_phases(case, it)),
        };
        bound.unwrap_or(Bound::Open)
    }

    fn count_good_phases(&self, case: &Case<'_, P>, execution: &mut Execution<'_>) -> Bound {
        let names = P::Rounds::names();
        let mut heard = Heard::new();
        let mut reached = 0;
        for _ in 0..execution.rounds() / names.len() {
            let mut is_good = true;
            let mut keeps_stage = true;
            for name in &names {
                heard.advance(execution);
                let is_good_for = |stage| {
                    self.liveness.iter().all(|predicate| {
                        !predicate.kind.constrains(stage, name)
                            || heard.satisfies(predicate, execution)
                    })
                };
                is_good &= is_good_for(reached + 1);
                keeps_stage &= is_good_for(EVENTUALLY_ALWAYS);
                if !agrees_in_step(execution) {
                    return Bound::Open;
                }
            }

            reached = if keeps_stage { reached + usize::from(is_good) } else { 0 };
            if is_good && reached == self.stages {
                return self.after_good_phases(case, execution.system());
            }
        }
        Bound::Open
    }

    /// Judges the processes that have recorded all rounds up to `system`.
    fn after_good_phases(&self, case: &Case<'_, P>, system: &System<P>) -> Bound {
        let is_present = |p: &Pid| {
            case.recordings[p.index()].rounds.len() >= system.round()
                && !case.forged.byzantine.contains(p)
        };
        let (present, absent): (Vec<Pid>, Vec<Pid>) =
            Pid::all(case.inputs.len()).partition(is_present);
        if !self.promises_outputs {
            return self.termination_bound(case, system, absent.into_iter().collect());
        }
        present.into_iter().find(|p| !system[*p].settled()).map_or(Bound::Kept, Bound::Missed)
    }

    /// Kept if the termination property holds after some recorded round. Without a bound, a run
    /// cannot show more than that.
    fn first_termination(&self, case: &Case<'_, P>, execution: &mut Execution<'_>) -> Bound {
        let correct = Pid::all(case.inputs.len()).filter(|p| !case.forged.byzantine.contains(p));
        let complete = correct.map(|p| case.recordings[p.index()].rounds.len()).min().unwrap_or(0);
        let terminates = (0..complete).any(|_| {
            agrees_in_step(execution)
                && self.termination_bound(case, execution.system(), Set::new()) == Bound::Kept
        });
        if terminates { Bound::Kept } else { Bound::Open }
    }

    /// Evaluates the termination property on the processes that are not `absent`.
    fn termination_bound(&self, case: &Case<'_, P>, system: &System<P>, absent: Set<Pid>) -> Bound {
        let byzantine = &case.forged.byzantine;
        let present = system.without(absent.union(byzantine));
        let holds =
            |claim: &Spec<P>| is_true(|| claim.run.of_state(None, &present).unwrap_or(true));
        match self.termination.iter().all(holds) {
            true => Bound::Kept,
            false if absent.is_subset(byzantine) => Bound::Missed(Pid::new(0)),
            // In the model an absent process runs on, and may be the one that satisfies the
            // property.
            false => Bound::Open,
        }
    }
}

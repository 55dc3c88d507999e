//! Checks the proved bound on the number of good phases until the termination property holds.
//!
//! The proof counts phases whose heard-of sets satisfy the liveness predicates, and allows any
//! phases between them. A run records its heard-of sets, so its good phases can be counted under
//! any faults. A process that has completed as many as the proof requires must have decided. The
//! count starts again after a phase that violates an `eventually_always` predicate. If the
//! termination property does not require outputs, the property itself is evaluated.

use super::{Case, Forged, Oracle, Pass, Recording, Run, is_true};
use heardof_core::ir::EVENTUALLY_ALWAYS;
use heardof_core::process::Rounds;
use heardof_core::spec::Specified;
use heardof_core::{Pid, Set};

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
        let Case { inputs, recordings, forged, .. } = *case;
        if self.stages == 0 {
            let is_reached =
                !self.promises_outputs && !self.termination.is_empty() && self.terminates_in(case);
            return if is_reached { Bound::Kept } else { Bound::Open };
        }
        let mut run = self.start(case, Pass::Plain);
        let (names, mut boxes, mut reached) = (P::Rounds::names(), Default::default(), 0);
        let phases = recordings.iter().map(|recording| recording.rounds.len()).max().unwrap_or(0)
            / P::Rounds::len();
        for phase in 0..phases {
            let (mut good, mut keeps_stage) = (true, true);
            for (k, name) in names.iter().enumerate() {
                let round = phase * P::Rounds::len() + k;
                if run.is_benign {
                    run.hear(round, &run.silent(false));
                    run.hears_in_absence();
                } else {
                    run.hear_with_faults(round);
                }
                let is_good_for = |stage| {
                    self.liveness.iter().all(|predicate| {
                        !predicate.kind.constrains(stage, name) || run.holds(predicate)
                    })
                };
                good &= is_good_for(reached + 1);
                keeps_stage &= is_good_for(EVENTUALLY_ALWAYS);
                if run.round(&mut boxes).is_err() {
                    return Bound::Open;
                }
            }
            reached = if keeps_stage { reached + usize::from(good) } else { 0 };
            if good && reached == self.stages {
                let has_recorded =
                    |p: &Pid| recordings[p.index()].rounds.len() >= (phase + 1) * P::Rounds::len();
                let there = |p: &Pid| has_recorded(p) && !forged.byzantine.contains(p);
                if !self.promises_outputs {
                    return self.termination_bound(
                        &run,
                        Pid::all(inputs.len()).filter(|p| !there(p)).collect(),
                    );
                }
                let late = Pid::all(inputs.len()).filter(there).find(|p| !run.system[*p].settled());
                return late.map_or(Bound::Kept, Bound::Missed);
            }
        }
        Bound::Open
    }

    /// Whether the termination property holds after some recorded round. Without a bound, a run
    /// cannot show more than that.
    fn terminates_in(&self, case: &Case<'_, P>) -> bool {
        let (mut run, mut boxes) = (self.start(case, Pass::Plain), Default::default());
        let correct = Pid::all(case.inputs.len()).filter(|p| !case.forged.byzantine.contains(p));
        let complete = correct.map(|p| case.recordings[p.index()].rounds.len()).min().unwrap_or(0);
        (0..complete).any(|_| {
            run.round(&mut boxes).is_ok() && self.termination_bound(&run, Set::new()) == Bound::Kept
        })
    }

    /// Evaluates the termination property on the processes that are not `absent`.
    fn termination_bound(&self, run: &Run<'_, P>, absent: Set<Pid>) -> Bound {
        let (is_complete, present) = (
            absent.is_subset(&run.forged.byzantine),
            run.system.without(absent.union(&run.forged.byzantine)),
        );
        match self
            .termination
            .iter()
            .all(|claim| is_true(|| claim.run.of_state(None, &present).unwrap_or(true)))
        {
            true => Bound::Kept,
            false if is_complete => Bound::Missed(Pid::new(0)),
            // In the model an absent process runs on, and may be the one that satisfies the
            // property.
            false => Bound::Open,
        }
    }
}

impl<P: Specified> Run<'_, P> {
    /// Predicates range over all processes, so absent ones need a heard-of set too.
    pub(super) fn hears_in_absence(&mut self) {
        let [Some(heard), _] = &mut self.heard else { return };
        let data = heard.data_mut();
        let Some(here) = data.active.iter().next().copied() else { return };
        for p in Pid::all(data.heard.len()).filter(|p| !data.active.contains(p)).collect::<Vec<_>>()
        {
            data.heard[p.index()] = data.heard[here.index()].clone();
            data.safe[p.index()] = data.safe[here.index()].clone();
        }
        data.active.refill(Pid::all(data.heard.len()));
    }
}

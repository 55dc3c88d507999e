//! Liveness of one initial configuration, without letting the number of explored phases decide the
//! result.
//!
//! If states do not store the round number, the search is exact. Otherwise it ends at the last
//! explored round, and a run that has not terminated by then may terminate later. Termination then
//! holds if stages of progress imply it. Otherwise the checker tries to close the state space by
//! folding the round number (see `period`), and reports "unknown" if it cannot.
//!
//! Example: a process that counts to ten in a `usize` has not terminated after two phases. No
//! function reads the round number, so the folded system has eleven states, and ten good phases
//! suffice from each of them.

use super::batch::{Batch, Outcome, Worker};
use super::cases::Size;
use super::period::{folded_facts, period};
use super::shown::{show_failure, show_found};
use super::stall::{self, Stall};
use super::{Violation, too_large};
use crate::explore::{Budget, Explored, Halt, Reach, explore};
use crate::injected_bug::{Bug, injected};
use crate::live::{self, Failed, Failure, Liveness, has_ladder};
use crate::options::CheckError;
use crate::requirement::Reason;
use heardof_core::ir::SpecKind;
use heardof_core::ir::adversary::has_late_messages;
use heardof_core::ir::components::is_composed;
use heardof_core::ir::schedule::is_scheduled;
use heardof_core::{Datum, Phase};

/// Phases after the explored ones in which processes that wait for halted ones may still get a good
/// phase.
const EXTRA_PHASES: usize = 16;

/// The most states of one folded system.
const MAX_FOLDED_STATES: u64 = 50_000;

/// The most successors of one folded system.
const MAX_FOLDED_SUCCESSORS: u64 = 2_000_000;

/// The result of exploring the folded system.
enum Folded {
    /// The algorithm depends on the round number in a way that does not repeat.
    NotPeriodic,
    /// The folded system exceeds the limits; a counter probably grows for ever.
    TooLarge,
    /// A claim is violated or a step is stuck, after the explored rounds.
    Violated(Vec<Violation>),
    /// Exact liveness, and the runs of its failures.
    Closed(Liveness, Vec<Violation>),
}

impl Batch<'_> {
    /// Adds the liveness result `live` of an exploration to `outcome`.
    pub(super) fn conclude(
        &self,
        size: &Size,
        worker: &mut Worker<'_>,
        explored: &Explored,
        mut live: Liveness,
        outcome: &mut Outcome,
    ) -> Result<(), CheckError> {
        let a = self.machine.algorithm();
        let is_termination = |kind: &SpecKind| *kind == SpecKind::Termination;
        // A mutant that needs more phases than the original is killed.
        let strict = self.options.goals_only || injected(Bug::OneGoodPhase);
        let (failures, suspected): (Vec<_>, Vec<_>) =
            live.failures.drain(..).partition(|failure| failure.certain || strict);
        for failure in &failures {
            outcome.violations.push(show_failure(
                a,
                &mut worker.stepper,
                &worker.phases,
                explored,
                failure,
            )?);
        }
        let laddered = has_ladder(a) && !self.options.goals_only;
        let mut broken_stage = laddered
            && failures
                .iter()
                .any(|failure| matches!(failure.what, Failed::Step(_) | Failed::Stable(_)));
        let bounded = self.facts.uses_round && !strict && !live::terminations(a).is_empty();
        // A composed algorithm states no stages. If one good phase suffices from every explored
        // state, that is the evidence that a single stage would give.
        let is_one_stage = is_composed(a)
            && worker.phases.good.len() == 1
            && suspected.is_empty()
            && live.bound == 1;
        if bounded && (!laddered || !suspected.is_empty()) {
            let mut decided = false;
            let loops =
                self.stalls(size, explored, if broken_stage { &[] } else { &suspected }, outcome)?;
            let folded = match loops.is_empty() {
                true => self.folded(size, &explored.inputs)?,
                false => Folded::Violated(loops),
            };
            match folded {
                Folded::NotPeriodic => {}
                Folded::TooLarge => outcome.unfoldable = true,
                Folded::Violated(violations) => {
                    outcome.violations.extend(violations);
                    live.coverage.doubt_all(a, is_termination, Reason::OtherViolation);
                }
                Folded::Closed(exact, violations) => {
                    decided = self.covers_every_renaming(size)?;
                    broken_stage &= !decided && violations.is_empty();
                    outcome.violations.extend(violations);
                    live.coverage.merge(&exact.coverage);
                    live.admitted.extend(exact.admitted);
                    live.bound = exact.bound;
                }
            }
            if broken_stage {
                // The stages promise termination after one good phase each, so the specification
                // sets this bound, not the search.
                for failure in
                    suspected.iter().filter(|failure| matches!(failure.what, Failed::Never(_)))
                {
                    outcome.violations.push(show_failure(
                        a,
                        &mut worker.stepper,
                        &worker.phases,
                        explored,
                        failure,
                    )?);
                }
            } else if !decided && !is_one_stage {
                let only_waiting =
                    suspected.iter().all(|failure| matches!(failure.what, Failed::Left(_)));
                if !(laddered && only_waiting && self.waiting_ends(size, &explored.inputs)?) {
                    live.coverage.doubt_all(a, is_termination, Reason::Bounded);
                }
            }
        }
        if broken_stage {
            live.coverage.doubt_all(a, is_termination, Reason::Stages);
        }
        outcome.figures.good_phases = Some(live.bound);
        [outcome.figures.blocked, outcome.figures.dead_ends] = live.blocked;
        outcome.coverage.merge(&live.coverage);
        outcome.good_stages = Some(live.admitted);
        Ok(())
    }

    /// Follows the `suspected` runs, which is far cheaper than a large folded system. Returns those
    /// with a loop, and adds the others to `outcome`.
    fn stalls(
        &self,
        size: &Size,
        explored: &Explored,
        suspected: &[Failure],
        outcome: &mut Outcome,
    ) -> Result<Vec<Violation>, CheckError> {
        let a = self.machine.algorithm();
        let mut loops = vec![];
        // A schedule has no coordinators for later phases.
        for failure in suspected.iter().filter(|_| !is_scheduled(a)) {
            let Failed::Never(spec) = failure.what else { continue };
            match stall::find(self, size, &explored.inputs, spec)? {
                Some(Stall::Endless(violation)) => loops.push(violation),
                Some(Stall::Long(run)) => {
                    _ = outcome.stalls.insert(a.specs[spec].name.clone(), run)
                }
                None => {}
            }
        }
        Ok(loops)
    }

    /// Explores the system in which the round number starts again after each period.
    fn folded(&self, size: &Size, inputs: &[Datum]) -> Result<Folded, CheckError> {
        let a = self.machine.algorithm();
        let Some(period) =
            self.text.program().ok().and_then(|program| period(program.typed(), size.n))
        else {
            return Ok(Folded::NotPeriodic);
        };
        if self.unfoldable {
            return Ok(Folded::TooLarge);
        }
        let facts = folded_facts(self.facts, period);
        let Worker { mut stepper, mut judge, phases } = self.worker(size, &facts)?;
        stepper.period = period;
        let halted = |halt: Halt| too_large(a, size.n, halt);
        let budget = Budget::new(MAX_FOLDED_SUCCESSORS);
        let reach = Reach {
            rounds: 0,
            depth: None,
            states: MAX_FOLDED_STATES,
            hurry: true,
            goals_only: false,
            budget: Some(&budget),
        };
        let explored = match explore(&mut stepper, &mut judge, &phases.any, inputs, reach) {
            Ok(Some(explored)) => explored,
            Ok(None) | Err(Halt::States(_) | Halt::Assignments(_) | Halt::Successors) => {
                return Ok(Folded::TooLarge);
            }
            // The histories of late messages grow with the counter.
            Err(Halt::Forgeries(_)) if has_late_messages(a) => return Ok(Folded::TooLarge),
            Err(halt) => return Err(halted(halt)),
        };
        if !explored.found.is_empty() {
            let shown = explored
                .found
                .iter()
                .map(|found| show_found(a, &mut stepper, &phases, &explored, found));
            return shown.collect::<Result<_, _>>().map(Folded::Violated);
        }
        let reach = live::Reach { rounds: 0, patience: 0, ladder: false, ready: true };
        let live =
            Liveness::of(&mut stepper, &mut judge, &phases, &explored, reach).map_err(halted)?;
        let shown = live
            .failures
            .iter()
            .map(|failure| show_failure(a, &mut stepper, &phases, &explored, failure));
        let violations = shown.collect::<Result<_, _>>()?;
        Ok(Folded::Closed(live, violations))
    }

    /// Whether the initial configurations stand for all others in runs of any length. They were
    /// chosen up to renaming of the processes that lead no explored phase, which is too coarse if
    /// two of these lead later.
    fn covers_every_renaming(&self, size: &Size) -> Result<bool, CheckError> {
        let stuck = |why| CheckError::Stuck { function: "coordinator".into(), why };
        let apart = self
            .facts
            .fixed_at_start(self.machine, size.n, &size.parameters, size.phases)
            .map_err(stuck)?;
        if !self.facts.uses_coordinator || apart.count_ones() as usize + 1 >= size.n {
            return Ok(true);
        }
        for phase in 0..size.n {
            if apart
                >> self
                    .machine
                    .coordinator(Phase::new(phase), size.n, &size.parameters)
                    .map_err(stuck)?
                    .index()
                & 1
                == 0
            {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Whether every explored state in which a process waits for halted ones gets a good phase
    /// within [`EXTRA_PHASES`].
    fn waiting_ends(&self, size: &Size, inputs: &[Datum]) -> Result<bool, CheckError> {
        let a = self.machine.algorithm();
        let halted = |halt: Halt| too_large(a, size.n, halt);
        let longer = Size { phases: size.phases + EXTRA_PHASES, ..size.clone() };
        let Worker { mut stepper, mut judge, phases } = self.worker(&longer, self.facts)?;
        let (rounds, states) = (size.phases * a.rounds.len(), self.options.limit_states);
        let reach = Reach {
            rounds,
            depth: None,
            states,
            hurry: false,
            goals_only: true,
            budget: self.budget,
        };
        let Some(explored) =
            explore(&mut stepper, &mut judge, &phases.any, inputs, reach).map_err(halted)?
        else {
            return Ok(false);
        };
        let reach = live::Reach { rounds, patience: EXTRA_PHASES, ladder: false, ready: false };
        let live =
            Liveness::of(&mut stepper, &mut judge, &phases, &explored, reach).map_err(halted)?;
        Ok(!live.coverage.has(Reason::Bounded)
            && !live.failures.iter().any(|failure| matches!(failure.what, Failed::Left(_))))
    }
}

//! Finds a `ready` that ends its round before the liveness predicates hold, so that the good phases
//! of the proof do not happen even on a timely network.
//!
//! Example: a predicate requires that the leader hears every follower, but `ready` returns `GoAhead`
//! at a majority.

use super::liveness::Heard;
use super::waiting::went_ahead;
use super::{Case, Oracle, agrees_in_step, is_true};
use crate::coverage::EarlyReady;
use heardof_core::ir::SpecKind;
use heardof_core::process::Rounds;
use heardof_core::spec::Specified;
use heardof_core::trace::execution::{Depth, Execution};
use heardof_core::{Pid, Set};

/// `ready` is blamed only if it has spoiled this many phases, and no phase of that stage was good.
const MIN_SPOILED_PHASES: usize = 3;

/// What a phase is worth to one stage of the proof.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Quality {
    Good,
    /// It would be good if the processes that `ready` let go had heard everybody.
    Spoiled(EarlyReady),
    Bad,
}

impl<P: Specified> Oracle<P> {
    /// The `ready` that prevents all good phases of some stage, from round `timely_from` on.
    pub(crate) fn early_ready(&self, case: &Case<'_, P>, timely_from: usize) -> Option<EarlyReady> {
        let stages = self.liveness.iter().map(|predicate| match predicate.kind {
            SpecKind::Liveness { stage: Some(stage), .. }
                if !predicate.kind.is_eventually_always() =>
            {
                stage
            }
            _ => 1,
        });
        let history = vec![vec![]; stages.max()?];

        let rate =
            |execution: &mut Execution<'_>| self.rate_phases(case, execution, timely_from, history);
        let history = self.execute(case, Depth::Predicates, rate).ok()??;
        history.iter().find_map(|phases| culprit(phases))
    }

    /// Adds the quality of each phase to the `history` of each stage. `None` once every stage has had
    /// a good phase.
    fn rate_phases(
        &self,
        case: &Case<'_, P>,
        execution: &mut Execution<'_>,
        timely_from: usize,
        mut history: Vec<Vec<Quality>>,
    ) -> Option<Vec<Vec<Quality>>> {
        let names = P::Rounds::names();
        let mut heard = Heard::new();
        for _ in 0..execution.rounds() / names.len() {
            let initial =
                if execution.round() >= timely_from { Quality::Good } else { Quality::Bad };
            let mut qualities = vec![initial; history.len()];
            for name in &names {
                heard.advance(execution);
                self.rate_round(case, (execution, &heard), name, &mut qualities);
                agrees_in_step(execution).then_some(())?;
            }

            history.iter_mut().zip(qualities).for_each(|(phases, quality)| phases.push(quality));
            if history.iter().all(|phases| phases.contains(&Quality::Good)) {
                return None;
            }
        }
        Some(history)
    }

    /// Lowers the quality of the phase for each stage whose predicates the next round violates.
    fn rate_round(
        &self,
        case: &Case<'_, P>,
        (execution, heard): (&Execution<'_>, &Heard<P>),
        round: &'static str,
        qualities: &mut [Quality],
    ) {
        let violated = |stage: usize, heard: &Heard<P>| {
            let mut predicates = self.liveness.iter().filter(|it| it.kind.constrains(stage, round));
            predicates.find(|it| !heard.satisfies(it, execution)).map(|it| it.name)
        };

        for (stage, quality) in (1..).zip(qualities).filter(|(_, q)| **q != Quality::Bad) {
            let Some(predicate) = violated(stage, heard) else { continue };
            if violated(stage, &without_hurry(case, execution, heard)).is_some() {
                *quality = Quality::Bad;
            } else if *quality == Quality::Good {
                *quality = Quality::Spoiled(EarlyReady { round, predicate });
            }
        }
    }
}

fn culprit(phases: &[Quality]) -> Option<EarlyReady> {
    let mut spoiled = phases.iter().filter_map(|quality| match quality {
        Quality::Spoiled(early) => Some(*early),
        Quality::Good | Quality::Bad => None,
    });
    spoiled.nth(MIN_SPOILED_PHASES - 1).filter(|_| !phases.contains(&Quality::Good))
}

/// `heard`, if each process that `ready` released from the next round had heard all that executed it.
fn without_hurry<P: Specified>(
    case: &Case<'_, P>,
    execution: &Execution<'_>,
    heard: &Heard<P>,
) -> Heard<P> {
    let has_executed = |p: &Pid| case.recordings[p.index()].rounds.len() > execution.round();
    let present: Set<Pid> = Pid::all(case.recordings.len()).filter(has_executed).collect();

    let has_hurried = |p: &Pid| is_true(|| went_ahead(case, execution.system(), *p));
    heard.with(&Vec::from_iter(present.iter().copied().filter(has_hurried)), &present)
}

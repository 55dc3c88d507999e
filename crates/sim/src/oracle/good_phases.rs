//! Finds a `ready` that ends its round before the liveness predicates hold, so that the good phases
//! of the proof do not happen even on a timely network.
//!
//! Example: a predicate requires that the leader hears every follower, but `ready` returns `GoAhead`
//! at a majority.

use super::step::context;
use super::{Case, Oracle, Pass, Run, is_true};
use crate::coverage::EarlyReady;
use heardof_core::ir::SpecKind;
use heardof_core::process::{Progress, Round, RoundVisitor, Rounds};
use heardof_core::spec::Specified;
use heardof_core::{Mailbox, Pid, Process};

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
        let mut history = vec![vec![]; stages.max()?];

        let names = P::Rounds::names();
        let rounds = case.recordings.iter().map(|recording| recording.rounds.len()).max()?;
        let mut run = self.start(case, Pass::Plain);
        let mut boxes = Default::default();
        for first in (0..rounds / names.len()).map(|phase| phase * names.len()) {
            let initial = if first >= timely_from { Quality::Good } else { Quality::Bad };
            let mut qualities = vec![initial; history.len()];
            for name in names.iter() {
                run.rate_round(name, &mut qualities);
                run.round(&mut boxes).ok()?;
            }

            history.iter_mut().zip(qualities).for_each(|(phases, quality)| phases.push(quality));
            if history.iter().all(|phases| phases.contains(&Quality::Good)) {
                return None;
            }
        }
        history.iter().find_map(|phases| culprit(phases))
    }
}

fn culprit(phases: &[Quality]) -> Option<EarlyReady> {
    let mut spoiled = phases.iter().filter_map(|quality| match quality {
        Quality::Spoiled(early) => Some(*early),
        Quality::Good | Quality::Bad => None,
    });
    spoiled.nth(MIN_SPOILED_PHASES - 1).filter(|_| !phases.contains(&Quality::Good))
}

impl<P: Specified> Run<'_, P> {
    /// Lowers the quality of the phase for each stage whose predicates the next round violates.
    fn rate_round(&mut self, round: &'static str, qualities: &mut [Quality]) {
        self.hear(self.system.round(), &self.silent(false));
        self.hears_in_absence();

        for (stage, quality) in (1..).zip(qualities).filter(|(_, q)| **q != Quality::Bad) {
            let Some(predicate) = self.violated(stage, round) else { continue };

            let recorded = self.heard[0].clone();
            self.hear_without_hurry();
            if self.violated(stage, round).is_some() {
                *quality = Quality::Bad;
            } else if *quality == Quality::Good {
                *quality = Quality::Spoiled(EarlyReady { round, predicate });
            }
            self.heard[0] = recorded;
        }
    }

    fn violated(&self, stage: usize, round: &str) -> Option<&'static str> {
        let mut predicates = self.oracle.liveness.iter();
        let found = predicates.find(|spec| spec.kind.constrains(stage, round) && !self.holds(spec));
        found.map(|predicate| predicate.name)
    }

    /// Lets each process that `ready` released from the next round hear all that executed it.
    fn hear_without_hurry(&mut self) {
        let round = self.system.round();
        let present: Vec<Pid> = Pid::all(self.recordings.len())
            .filter(|p| self.recordings[p.index()].rounds.len() > round)
            .collect();

        for process in present.iter().copied() {
            let visitor = WentAhead { run: self, process };
            let index = round % P::Rounds::len();
            if is_true(|| P::Rounds::visit(index, &mut Default::default(), visitor))
                && let Some(heard) = &mut self.heard[0]
            {
                let data = heard.data_mut();
                data.heard[process.index()].refill(present.iter().copied());
                data.safe[process.index()].refill(present.iter().copied());
            }
        }
    }
}

/// Whether `ready` returns `GoAhead` for the mailbox that a process recorded in the next round.
struct WentAhead<'a, 'b, P: Process> {
    run: &'a Run<'b, P>,
    process: Pid,
}

impl<P: Process> RoundVisitor<P> for WentAhead<'_, '_, P> {
    type Output = bool;
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>) -> bool {
        let Run { system, recordings, parameters, .. } = self.run;
        let context = |p| context::<P>(recordings, parameters, system.round(), p);

        for (q, _) in &recordings[self.process.index()].rounds[system.round()].heard {
            if let Some(message) = R::send(&system[*q], &context(*q)).message_to(self.process) {
                mailbox.deliver(*q, message.clone());
            }
        }
        R::ready(&system[self.process], mailbox, &context(self.process)) == Progress::GoAhead
    }
}

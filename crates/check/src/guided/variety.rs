//! Selects sampled runs that differ from the earlier ones, as tests of an implementation.
//!
//! A test costs far more than a sampled run. So of many runs, the one with the most new kinds of
//! steps is taken.
//!
//! Example: "an `Append` shortens the log, and is answered with success" is one kind of step.

use super::digest::{Digest, alternatives};
use super::point::{Edge, Point};
use super::{Guide, replay};
use crate::hash::FastMap;
use crate::random::Random;
use crate::work::PER_SECOND;
use heardof_core::round::Run;
use std::rc::Rc;

/// The work for the candidates of one run.
const WORK_PER_RUN: u64 = PER_SECOND / 100;

/// The work for the kind of one step.
const WORK_PER_STEP: u64 = 1_000;

/// The most kinds that are remembered.
const MAX_KINDS: usize = 1 << 20;

/// One of so many runs is taken as it comes, because kinds do not tell all steps apart.
const UNSELECTED: usize = 3;

/// The kinds of steps in the runs so far.
#[derive(Default)]
pub(crate) struct Variety {
    kinds: FastMap<Digest, ()>,
}

impl Variety {
    /// The next run; `None` if the assumptions have excluded all candidates.
    pub(crate) fn run(&mut self, guide: &mut Guide<'_>, random: &mut Random) -> Option<Run> {
        let last = if random.one_in(UNSELECTED) {
            let result =
                guide.start(random)?.and_then(|start| guide.extend_to_horizon(start, random));
            result.unwrap_or_else(|found| found.last)
        } else {
            self.best_candidate(guide, random)?
        };

        if self.kinds.len() < MAX_KINDS {
            self.kinds.extend(kinds(&last).into_iter().map(|kind| (kind, ())));
        }
        replay::replayed(&mut guide.system, &last).filter(|run| !run.acts.is_empty())
    }

    fn best_candidate(&self, guide: &mut Guide<'_>, random: &mut Random) -> Option<Rc<Point>> {
        let meter = guide.system.meter;
        let until = meter.spent() + WORK_PER_RUN;
        let mut best: Option<(usize, Rc<Point>)> = None;

        while meter.spent() < until {
            let Some(Ok(last)) = guide.sample(random) else { continue };
            meter.spend(WORK_PER_STEP * (last.depth * last.locals.len()) as u64);

            let new = kinds(&last).into_iter().filter(|kind| !self.kinds.contains_key(kind));
            let new = new.map(|kind| (kind, ())).collect::<FastMap<_, _>>().len();
            if best.as_ref().is_none_or(|(most, _)| new >= *most) {
                best = Some((new, last));
            }
        }
        best.map(|(_, last)| last)
    }
}

/// The kinds of the steps in the run to `last`.
fn kinds(last: &Rc<Point>) -> Vec<Digest> {
    let mut kinds = vec![];
    for point in last.path() {
        let Some(edge) = &point.edge else { continue };
        for (p, turn) in edge.chosen.iter().enumerate() {
            let states = [&edge.before, &point].map(|at| alternatives(&at.locals[p].state));
            let given = (received(edge, p), turn.request, turn.restarts);
            kinds.push(edge.effects[p].and((states, given)));
        }
    }
    kinds
}

/// The [`alternatives`] in the mailbox of `p`.
fn received(edge: &Edge, p: usize) -> u64 {
    let turn = &edge.chosen[p];
    let heard = edge.sent.iter().enumerate().filter(|(q, _)| turn.lost >> q & 1 == 0);
    let current = heard.filter_map(|(_, sent)| sent.as_ref()?[p].as_ref());
    let messages = current.chain(turn.late.iter().map(|(_, message)| message));
    messages.fold(0, |all, message| all | alternatives(&message.value))
}

//! Shortens the run of a violation, and removes the faults that it does not need.
//!
//! Edits of the moves alone keep the order of the events. So new runs also branch off the best one,
//! and may take fewer rounds than it has.
//!
//! Example: of 60 rounds with nine elections, 18 remain with three.

use super::digest::alternatives;
use super::point::Point;
use super::system::{Step, System, Violated};
use super::turn::{Move, Removal, Turn};
use super::{Guide, Policy};
use crate::random::Random;
use crate::violation::Breach;
use crate::work::PER_SECOND;
use heardof_core::Pid;
use std::mem::discriminant;
use std::rc::Rc;

/// The search for a shorter run ends after so many times the quota of its episode without one, or
/// after the maximum.
const PATIENCE: u64 = 5;
const MAX_PATIENCE: u64 = PER_SECOND / 2;

/// The most work for one violation is so many times that.
const PATIENCES: u64 = 6;

/// The best run so far. A panic has one more move than its run has rounds.
struct Trail {
    found: Violated,
    path: Vec<Rc<Point>>,
    moves: Vec<Move>,
}

/// The search that has `found` the violation had this `quota`.
pub(super) fn shortened(
    guide: &mut Guide<'_>,
    (found, quota): (Violated, u64),
    random: &mut Random,
) -> Violated {
    let meter = guide.system.meter;
    let patience = quota.saturating_mul(PATIENCE).min(MAX_PATIENCE);
    // Short stretches cannot replace those of a long run.
    let branches = !matches!(guide.policy, Policy::Steady | Policy::Enduring(_));
    let end = meter.spent() + patience * if branches { PATIENCES } else { 1 };
    let mut best = Trail::new(found);
    best.edit(&mut guide.system, end);

    guide.until = end.min(meter.spent() + patience);
    while branches && !best.moves.is_empty() && guide.has_time() {
        let own = random.pick(&best.path).clone();
        let other = guide.archive.rare(meter, random).filter(|_| random.one_in(4));

        let horizon = best.path[0].depth + best.moves.len() - 1;
        if let Err(found) = guide.extend(other.unwrap_or(own), horizon, random) {
            best = Trail::new(found);
            best.edit(&mut guide.system, end);
            guide.until = end.min(meter.spent() + patience);
        }
    }

    // The last removals of events may have left rounds in which nothing happens.
    best.remove_phases(&mut guide.system, meter.spent() + patience);
    best.found
}

impl Trail {
    fn new(found: Violated) -> Trail {
        let path = found.last.path();
        let chosen = path.iter().filter_map(|point| Some(point.edge.as_ref()?.chosen.clone()));
        let moves = chosen.chain(found.failing.clone()).collect();
        Trail { found, path, moves }
    }

    /// The rounds, then the events.
    fn size(&self) -> (usize, usize) {
        (self.moves.len(), self.moves.iter().flatten().map(Turn::events).sum())
    }

    /// Removes phases and events as long as the same claim is violated.
    fn edit(&mut self, system: &mut System<'_>, end: u64) {
        loop {
            let before = self.size();
            self.remove_phases(system, end);
            self.remove_events(system, end);
            if self.size() >= before {
                return;
            }
        }
    }

    fn remove_phases(&mut self, system: &mut System<'_>, end: u64) {
        // With a rotating coordinator, only the removal of n phases keeps the later ones.
        for phases in (1..=system.setting.n.max(4)).rev() {
            let count = phases * system.rounds();
            for first in (0..self.moves.len()).rev() {
                if first + count < self.moves.len() && system.meter.spent() < end {
                    self.improve(system, first, self.moves[first + count..].to_vec());
                }
            }
        }

        // Two rounds often have independent events.
        for first in (0..self.moves.len()).rev() {
            if first + 1 < self.moves.len() && system.meter.spent() < end {
                let mut rest = self.moves[first + 1..].to_vec();
                for (turn, earlier) in rest[0].iter_mut().zip(&self.moves[first]) {
                    turn.absorb(earlier);
                }
                self.improve(system, first, rest);
            }
        }
    }

    fn remove_events(&mut self, system: &mut System<'_>, end: u64) {
        let n = system.setting.n;
        for round in (0..self.moves.len()).rev() {
            for (p, event) in (0..n).flat_map(|p| Removal::all(n).map(move |event| (p, event))) {
                let simpler = self.moves.get(round).and_then(|turns| turns[p].without(event));
                if let Some(simpler) = simpler.filter(|_| system.meter.spent() < end) {
                    let mut rest = self.moves[round..].to_vec();
                    rest[0][p] = simpler;
                    self.improve(system, round, rest);
                }
            }
        }
    }

    /// Takes the moves `rest` from round `first` on, if they have the same violation.
    fn improve(&mut self, system: &mut System<'_>, first: usize, rest: Vec<Move>) {
        let mut at = self.path[first].clone();
        for mut chosen in rest {
            renew_late_messages(&at, system.rounds(), &mut chosen);
            match system.step(&at, chosen) {
                Step::To(next) => at = next,
                Step::Violates(found) if self.has(&found.breach) => {
                    *self = Trail::new(found);
                    return;
                }
                Step::Violates(_) | Step::Excluded => return,
            }
        }
    }

    fn has(&self, breach: &Breach) -> bool {
        match (&self.found.breach, breach) {
            (Breach::Claim(own), Breach::Claim(other)) => own == other,
            (own, other) => discriminant(own) == discriminant(other),
        }
    }
}

/// Replaces each late message that the edited run has not sent by the latest one of its kind. The
/// removal of an election changes the terms in all later messages.
fn renew_late_messages(at: &Point, rounds: usize, chosen: &mut Move) {
    for (p, turn) in Pid::all(chosen.len()).zip(chosen) {
        for (q, late) in &mut turn.late {
            let old = || at.old_messages(rounds, (*q, p));
            if old().all(|old| old.digest != late.digest) {
                let kind = alternatives(&late.value);
                if let Some(similar) = old().find(|old| alternatives(&old.value) == kind) {
                    late.clone_from(similar);
                }
            }
        }
    }
}

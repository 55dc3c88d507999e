//! Shortens the run of a violation, and removes the faults that it does not need.
//!
//! Edits of the moves alone keep the order of the events. So new runs also branch off the best one,
//! and may take fewer rounds than it has.
//!
//! Example: of 60 rounds with nine elections, 18 remain with three.

use super::Guide;
use super::claims::Breach;
use super::point::Point;
use super::system::{Step, System, Violated};
use super::turn::{Move, Removal, Turn};
use crate::walk::Random;
use crate::work::PER_SECOND;
use std::mem::discriminant;
use std::rc::Rc;

/// The search for a shorter run ends after so much work without one.
const PATIENCE: u64 = PER_SECOND / 2;

/// The most work for one violation.
const MAX_WORK: u64 = 3 * PER_SECOND;

/// The best run so far. A panic has one more move than its run has rounds.
struct Trail {
    found: Violated,
    path: Vec<Rc<Point>>,
    moves: Vec<Move>,
}

pub(super) fn shortened(guide: &mut Guide<'_>, found: Violated, random: &mut Random) -> Violated {
    let meter = guide.system.setup.meter;
    let end = meter.spent() + MAX_WORK;
    let mut best = Trail::new(found);
    best.edit(&mut guide.system, end);

    let mut until = meter.spent() + PATIENCE;
    while meter.spent() < until.min(end) {
        let own = random.pick(&best.path).clone();
        let other = guide.archive.rare(meter, random).filter(|_| random.one_in(4));

        if let Err(found) = guide.extend(other.unwrap_or(own), best.moves.len() - 1, random) {
            best = Trail::new(found);
            best.edit(&mut guide.system, end);
            until = meter.spent() + PATIENCE;
        }
    }

    // The last removals of events may have left rounds in which nothing happens.
    best.remove_phases(&mut guide.system, meter.spent() + PATIENCE);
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
        for phases in (1..=system.setup.n.max(4)).rev() {
            let count = phases * system.rounds();
            for first in (0..self.moves.len()).rev() {
                if first + count < self.moves.len() && system.setup.meter.spent() < end {
                    self.improve(system, first, self.moves[first + count..].to_vec());
                }
            }
        }

        // Two rounds often have independent events.
        for first in (0..self.moves.len()).rev() {
            if first + 1 < self.moves.len() && system.setup.meter.spent() < end {
                let mut rest = self.moves[first + 1..].to_vec();
                for (turn, earlier) in rest[0].iter_mut().zip(&self.moves[first]) {
                    turn.absorb(earlier);
                }
                self.improve(system, first, rest);
            }
        }
    }

    fn remove_events(&mut self, system: &mut System<'_>, end: u64) {
        let n = system.setup.n;
        for round in (0..self.moves.len()).rev() {
            for (p, event) in (0..n).flat_map(|p| Removal::all(n).map(move |event| (p, event))) {
                let simpler = self.moves.get(round).and_then(|turns| turns[p].without(event));
                if let Some(simpler) = simpler.filter(|_| system.setup.meter.spent() < end) {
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
        for chosen in rest {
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

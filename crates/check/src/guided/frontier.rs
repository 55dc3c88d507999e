//! Keeps quiet states by the fewest [decisions](super::decisions) that have led to their kind, and
//! offers those with few first. A level counts as exhausted once many runs have continued from it.
//!
//! Example: after the few states with one or two decisions, most runs begin at those with three to seven.

use super::archive::kind_with_sizes;
use super::digest::Digest;
use super::point::Point;
use crate::hash::FastMap;
use crate::random::Random;
use crate::work::Meter;
use std::rc::Rc;

/// The most kinds of states. Each keeps a run.
const MAX_KINDS: usize = 1 << 15;

/// A run continues from the least used of so many states.
const CANDIDATES: usize = 8;

/// A level is exhausted once so many runs have continued from each of its states, on average.
const USES: usize = 40;

/// Runs continue from so many levels at a time. Each gets half the runs of the one before.
const OPEN_LEVELS: usize = 5;

#[derive(Default)]
pub(super) struct Frontier {
    /// For each kind, its level and its place there.
    fewest: FastMap<Digest, (usize, usize)>,
    levels: Vec<Level>,
}

#[derive(Default)]
struct Level {
    /// Each with the number of runs that have continued from it.
    states: Vec<(Rc<Point>, usize)>,
    /// The sum of these numbers.
    uses: usize,
}

impl Frontier {
    /// Keeps a state unless its kind is known with as few decisions.
    pub(super) fn add(&mut self, level: usize, point: &Rc<Point>, meter: &Meter) -> bool {
        let kind = kind_with_sizes(point, meter);
        match self.fewest.get(&kind) {
            Some((known, place)) if *known <= level => {
                // A kind ignores the order of the events, so its states take turns.
                if level == *known {
                    self.levels[*known].states[*place].0 = point.clone();
                }
                return false;
            }
            None if self.fewest.len() >= MAX_KINDS => return false,
            _ => {}
        }

        self.levels.resize_with(self.levels.len().max(level + 1), Level::default);
        self.fewest.insert(kind, (level, self.levels[level].states.len()));
        self.levels[level].states.push((point.clone(), 0));
        true
    }

    /// A state of one of the first levels that are not exhausted, with its level.
    pub(super) fn next(&mut self, random: &mut Random) -> Option<(usize, Rc<Point>)> {
        let is_open = |k: &usize| self.levels[*k].uses < USES * self.levels[*k].states.len();
        let open = Vec::from_iter((0..self.levels.len()).filter(is_open).take(OPEN_LEVELS));
        let Some(number) = open.iter().find(|_| random.one_in(2)).or(open.first()).copied() else {
            // Another attempt keeps other states of each kind.
            *self = Frontier::default();
            return None;
        };

        let Level { states, uses } = &mut self.levels[number];
        let count = states.len();
        let least = (0..CANDIDATES).map(|_| random.below(count)).min_by_key(|k| states[*k].1)?;
        *uses += 1;
        states[least].1 += 1;
        Some((number, states[least].0.clone()))
    }
}

//! Counts, for each two quantities and each process, the peers whose second one is below its first.
//!
//! Many invariants of a protocol bound such a count. A run that breaks one has a new tally, mostly
//! long before it violates a property. A state has many tallies, and each has few values.
//!
//! Other invariants hold only between certain processes. So each comparison is also a tally by itself,
//! together with the modes of the two processes and the order of their epochs.
//!
//! Example: a leader of Raft whose `commit` exceeds the shared part of its log at three of its four
//! followers has counted an acknowledgement too many.
//!
//! Source of the idea to try all comparisons: M. Ernst, J. Cockrell, W. Griswold, D. Notkin:
//! Dynamically discovering likely program invariants to support program evolution. IEEE TSE 27, 2001.

use super::backlog::{Backlog, Slot};
use super::digest::Digest;
use super::local::Local;
use super::point::Point;
use super::quantities::{Layout, Quantities};
use crate::hash::FastMap;
use crate::work::Meter;
use std::rc::Rc;

/// The tallies of all peers, of single ones, and of old messages.
pub(super) const FAMILIES: usize = 3;

/// The cache is emptied at so many states.
const MAX_STATES: usize = 1 << 15;

/// The work for the quantities of a state that is not cached, for one comparison, and for one tally.
const WORK_PER_STATE: u64 = 4_000;
const WORK_PER_COMPARISON: u64 = 3;
const WORK_PER_TALLY: u64 = 20;

/// A number in an old message may equal one of the receiver, exceed it by one, or by more.
const MAX_EXCESS: u64 = 2;

pub(super) struct Tallies {
    layout: Layout,
    /// `None` if no message arrives late.
    backlog: Option<Backlog>,
    quantities: FastMap<Digest, Rc<Quantities>>,
    /// Those of the last point.
    kinds: [Vec<Digest>; FAMILIES],
}

impl Tallies {
    pub(super) fn new(layout: Layout, has_late_messages: bool) -> Tallies {
        let backlog = has_late_messages.then(Backlog::default);
        Tallies { layout, backlog, quantities: FastMap::default(), kinds: Default::default() }
    }

    /// The tallies that are not zero, each with its quantities and the modes of the processes.
    pub(super) fn of(&mut self, point: &Rc<Point>, meter: &Meter) -> &[Vec<Digest>; FAMILIES] {
        let n = point.locals.len();
        let all = Vec::from_iter(point.locals.iter().map(|it| self.quantities(it, n, meter)));
        self.kinds.iter_mut().for_each(Vec::clear);
        let [of_all, of_pairs, of_messages] = &mut self.kinds;

        let mut situations: Vec<(Digest, Vec<u8>)> = vec![];
        let (mut below, mut counts) = (vec![], vec![]);
        for (p, own) in all.iter().enumerate() {
            counts.clear();
            for (q, peer) in all.iter().enumerate() {
                compare(&self.layout, own, (q, peer), &mut below);
                counts.resize(below.len(), 0);
                counts.iter_mut().zip(&below).for_each(|(count, is_below)| *count += is_below);

                let situation = own.mode.and((peer.mode, p == q, own.epoch.cmp(&peer.epoch)));
                match situations.iter_mut().find(|(known, _)| *known == situation) {
                    Some((_, any)) => any.iter_mut().zip(&below).for_each(|(any, it)| *any |= it),
                    None => situations.push((situation, below.clone())),
                }
            }
            meter.spend(WORK_PER_COMPARISON * (n * counts.len()) as u64);
            of_all.extend(kinds(own.mode, &counts));
        }
        of_pairs.extend(situations.iter().flat_map(|(situation, any)| kinds(*situation, any)));

        let backlogs = self.backlog.as_mut().map_or(&[][..], |backlog| backlog.at(point));
        for (own, slots) in all.iter().zip(backlogs) {
            of_messages.extend(slots.iter().flat_map(|slot| excesses(own, *slot)));
        }
        meter.spend(WORK_PER_TALLY * self.kinds.iter().map(Vec::len).sum::<usize>() as u64);
        &self.kinds
    }

    fn quantities(&mut self, local: &Local, n: usize, meter: &Meter) -> Rc<Quantities> {
        if self.quantities.len() > MAX_STATES {
            self.quantities.clear();
        }

        let computed = || {
            meter.spend(WORK_PER_STATE);
            Rc::new(self.layout.quantities(&local.state, n))
        };
        self.quantities.entry(local.digest).or_insert_with(computed).clone()
    }
}

/// For each number of `own`, and each of `peer`: 1 if the second is `below` the first.
fn compare(
    layout: &Layout,
    own: &Quantities,
    (q, peer): (usize, &Quantities),
    below: &mut Vec<u8>,
) {
    let others = peer.numbers.iter().copied().chain(layout.shared(own, peer));
    below.clear();
    for other in others.map(|it| it.unwrap_or(u64::MAX)) {
        let numbers = own.numbers.iter().chain(&own.by_peer[q]);
        below.extend(numbers.map(|number| u8::from(other < number.unwrap_or(0))));
    }
}

/// Those of the `counts` that are not zero, each with its position.
fn kinds(context: Digest, counts: &[u8]) -> impl Iterator<Item = Digest> {
    let counts = counts.iter().enumerate().filter(|(_, count)| **count > 0);
    counts.map(move |(k, count)| context.and(k << 8 | usize::from(*count)))
}

/// By how much a number in the old messages to a process exceeds each of its own.
fn excesses(own: &Quantities, (place, largest): Slot) -> impl Iterator<Item = Digest> {
    let context = own.mode.and(place);
    own.numbers.iter().enumerate().filter_map(move |(k, number)| {
        let excess = largest.checked_sub((*number)?)?.min(MAX_EXCESS);
        Some(context.and((k as u64) << 8 | excess))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::{Datum, Sort};

    #[test]
    fn a_commit_index_is_compared_with_the_shared_part_of_the_logs() {
        let sorts = [Sort::Nat, Sort::sequence(Sort::Bool)];
        let layout = Layout::new(sorts.iter().enumerate());
        let state = |commit, log: &[bool]| {
            let log = Datum::sequence(log.iter().copied().map(Datum::Bool).collect());
            layout.quantities(&Datum::Tuple(vec![Datum::Nat(commit), log].into()), 3)
        };
        let all = [state(2, &[true, true]), state(0, &[true, false, true]), state(0, &[true])];

        let below = |p: usize, q: usize| {
            let mut below = vec![];
            compare(&layout, &all[p], (q, &all[q]), &mut below);
            below
        };

        // The peer's `commit`, length and shared entries, each against the own `commit` and length.
        assert_eq!(below(0, 1), [1, 1, 0, 0, 1, 1]);
        assert_eq!(below(1, 0), [0, 1, 0, 1, 0, 1]);
        assert_eq!(below(2, 0), [0; 6]);
    }
}

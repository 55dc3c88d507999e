//! Counts, for each two quantities and each process, the peers whose second one is below its first.
//!
//! Many invariants of a protocol bound such a count. A run that breaks one has a new tally, mostly
//! long before it violates a property. A state has many tallies, and each has few values.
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

/// The cache is emptied at so many states.
const MAX_STATES: usize = 1 << 15;

/// The work for the quantities of a state that is not cached, and for one tally.
const WORK_PER_STATE: u64 = 4_000;
const WORK_PER_TALLY: u64 = 18;

/// A number in an old message may equal one of the receiver, exceed it by one, or by more.
const MAX_EXCESS: u64 = 2;

pub(super) struct Tallies {
    layout: Layout,
    /// `None` if no message arrives late.
    backlog: Option<Backlog>,
    quantities: FastMap<Digest, Rc<Quantities>>,
    /// Those of the last point.
    kinds: Vec<Digest>,
}

impl Tallies {
    pub(super) fn new(layout: Layout, has_late_messages: bool) -> Tallies {
        let backlog = has_late_messages.then(Backlog::default);
        Tallies { layout, backlog, quantities: FastMap::default(), kinds: vec![] }
    }

    /// The tallies that are not zero, each with its quantities and the modes of the processes.
    pub(super) fn of(&mut self, point: &Rc<Point>, meter: &Meter) -> &[Digest] {
        let n = point.locals.len();
        let all = Vec::from_iter(point.locals.iter().map(|it| self.quantities(it, n, meter)));
        self.kinds.clear();

        let is_first = |q: &usize| all[..*q].iter().all(|earlier| earlier.mode != all[*q].mode);
        let modes = Vec::from_iter((0..n).filter(is_first).map(|q| all[q].mode));
        for (own, mode) in all.iter().flat_map(|own| modes.iter().map(move |mode| (own, *mode))) {
            let peers = all.iter().enumerate().filter(|(_, peer)| peer.mode == mode);
            let counts = counts(&self.layout, own, peers.map(|(q, peer)| (q, &**peer)));
            meter.spend(WORK_PER_TALLY * counts.len() as u64);

            let context = own.mode.and(mode);
            let counts = counts.into_iter().enumerate().filter(|(_, count)| *count > 0);
            self.kinds.extend(counts.map(|(k, count)| context.and(k << 8 | usize::from(count))));
        }

        let backlogs = self.backlog.as_mut().map_or(&[][..], |backlog| backlog.at(point));
        for (own, slots) in all.iter().zip(backlogs) {
            meter.spend(WORK_PER_TALLY * (slots.len() * own.numbers.len()) as u64);
            self.kinds.extend(slots.iter().flat_map(|slot| excesses(own, *slot)));
        }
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

/// For each number of `own`, and each of a peer: for how many peers the first is the larger.
fn counts<'q>(
    layout: &Layout,
    own: &Quantities,
    peers: impl Iterator<Item = (usize, &'q Quantities)>,
) -> Vec<u8> {
    let mut counts = vec![];
    let mut others = vec![];
    for (q, peer) in peers {
        others.clone_from(&peer.numbers);
        others.extend(layout.shared(own, peer));

        // The layout gives all peers the same number of quantities.
        counts.resize((own.numbers.len() + own.by_peer[q].len()) * others.len(), 0);
        let rows = counts.chunks_mut(others.len().max(1));
        for (number, row) in own.numbers.iter().chain(&own.by_peer[q]).zip(rows) {
            for (other, count) in others.iter().zip(row) {
                *count += u8::from(other.is_some() && number > other);
            }
        }
    }
    counts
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

        // Rows: `commit` and the length. Columns: the same, and the shared entries.
        assert_eq!(counts(&layout, &all[0], all.iter().enumerate()), [2, 1, 2, 2, 1, 2]);
        assert_eq!(counts(&layout, &all[1], all.iter().enumerate()), [0, 0, 0, 3, 2, 2]);
    }
}

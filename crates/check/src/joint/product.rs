//! Enumerates the combinations of the processes' outcomes: as a product, or as multisets within
//! groups of interchangeable processes.

use crate::limits::{self, Signals};
use crate::options::MAX_N;
use crate::step::Outcomes;

/// A process and its outcomes.
#[derive(Clone, Copy)]
pub(super) struct Seat {
    pub(super) process: usize,
    pub(super) outcomes: Outcomes,
    /// The process before it is interchangeable with it and in the same state: of the two orders of
    /// their outcomes one is enough.
    pub(super) follows: bool,
}

impl Seat {
    /// One that is still to be given away.
    pub(super) const EMPTY: Seat = Seat { process: 0, outcomes: Outcomes::NONE, follows: false };
}

/// What has been chosen for some processes, taken one after the other.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(super) struct Chosen {
    /// Process numbers.
    pub(super) outcomes: Vec<u32>,
    /// What each later process may still choose.
    pub(super) families: Vec<u128>,
    /// The processes that all processes have heard in all rounds.
    pub(super) kernel: u64,
    /// The processes that all processes have heard in this round, if that matters.
    pub(super) meet: u64,
}

/// Every way to give each process an outcome, where processes that follow another do not get one
/// before the other's. Every seat has an outcome.
#[inline]
pub(super) fn multisets(
    procs: &[u32],
    seats: &[Seat],
    row: &mut [u32; MAX_N + 3],
    signals: Signals<'_>,
    emit: &mut impl FnMut(&[u32; MAX_N + 3]),
) {
    let mut positions = [0; MAX_N];
    let mut moved = 0;
    for emitted in 1usize.. {
        for (k, seat) in seats.iter().enumerate().skip(moved) {
            if k > moved {
                positions[k] = if seat.follows { positions[k - 1] } else { 0 };
            }
            row[seat.process] = seat.outcomes.among(procs)[positions[k]];
        }
        emit(row);

        let has_more = |k: &usize| positions[*k] + 1 < seats[*k].outcomes.count();
        let Some(last) = (0..seats.len()).rfind(has_more) else { return };
        if emitted.is_multiple_of(ROWS_PER_POLL) && signals.stopped() {
            return;
        }
        positions[last] += 1;
        moved = last;
    }
}

/// A row is too cheap to poll for.
const ROWS_PER_POLL: usize = 64;

/// How many rows [`multisets`] emits.
pub(super) fn count_multisets(seats: &[Seat]) -> u128 {
    let groups = seats.chunk_by(|_, next| next.follows);
    groups.fold(1, |count, group| {
        limits::multisets(group[0].outcomes.count(), group.len()).saturating_mul(count)
    })
}

/// Every way to give each of some processes one of its outcomes; the buffers are used again and
/// again.
pub(super) struct Product<'a> {
    pub(super) active: &'a [usize],
    pub(super) row: Vec<u32>,
    pub(super) procs: Vec<u32>,
    /// Where the outcomes of each process end in `procs`.
    pub(super) ends: Vec<usize>,
}

impl<'a> Product<'a> {
    pub(super) fn new(active: &'a [usize], row: &[u32]) -> Self {
        Product { active, row: row.to_vec(), procs: vec![], ends: vec![] }
    }
    pub(super) fn clear(&mut self) {
        self.procs.clear();
        self.ends.clear();
    }
    /// The outcomes of the next process; repeated ones count once.
    pub(super) fn push(&mut self, outcomes: impl Iterator<Item = u32>) {
        let start = self.procs.len();
        for proc in outcomes {
            if !self.procs[start..].contains(&proc) {
                self.procs.push(proc);
            }
        }
        self.ends.push(self.procs.len());
    }
    pub(super) fn each(&mut self, k: usize, signals: Signals<'_>, emit: &mut dyn FnMut(&[u32])) {
        let Some(p) = self.active.get(k) else { return emit(&self.row) };
        if k + 2 < self.active.len() && signals.stopped() {
            return;
        }
        for at in k.checked_sub(1).map_or(0, |before| self.ends[before])..self.ends[k] {
            self.row[*p] = self.procs[at];
            self.each(k + 1, signals, emit);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_of_three_with_three_outcomes_has_ten_multisets() {
        let (three, two) = (Outcomes::at(0..3), Outcomes::at(3..5));
        let seats = [(0, three, false), (1, three, true), (2, three, true), (3, two, false)];
        let seats = seats.map(|(process, outcomes, follows)| Seat { process, outcomes, follows });
        let mut rows = vec![];
        let mut row = [0; MAX_N + 3];
        multisets(&[7, 8, 9, 5, 6], &seats, &mut row, Signals::default(), &mut |row| {
            rows.push(*row)
        });
        assert!(rows.is_sorted_by(|a, b| a < b));
        assert_eq!((rows.len(), count_multisets(&seats)), (20, 20));
        assert!(rows.iter().all(|r| r[..3].is_sorted()));
    }

    #[test]
    fn a_product_takes_each_outcome_once_and_leaves_the_others_alone() {
        let mut product = Product::new(&[0, 2], &[9, 9, 9]);
        for _ in 0..2 {
            product.clear();
            product.push([1, 2, 1].into_iter());
            product.push([5, 6].into_iter());
            let mut rows = vec![];
            product.each(0, Signals::default(), &mut |row| rows.push(row.to_vec()));
            assert_eq!(rows, [[1, 9, 5], [1, 9, 6], [2, 9, 5], [2, 9, 6]]);
        }
    }
}

//! The input vectors of a system, up to renaming: counted first, then generated one at a time.
//!
//! Example: four interchangeable processes with `bool` inputs have five vectors, the sorted ones.

use crate::error::CheckError;
use crate::limits::{self, MAX_CONFIGURATIONS, MAX_VALUES, multisets, too_many};
use crate::random::Random;
use crate::roles::Groups;
use heardof_core::datum::Bounds;
use heardof_core::{Datum, Sort};

/// At most [`MAX_CONFIGURATIONS`] input vectors.
pub(crate) struct Inputs {
    values: Vec<Datum>,
    n: usize,
    /// For each process: the last one before it with which it is interchangeable. Its input is at
    /// least as large.
    previous: Vec<Option<usize>>,
    /// These processes have no input: the first value stands for it.
    byzantine: u64,
    count: usize,
}

impl Inputs {
    /// The vectors of `sort` up to renaming of the processes outside `apart`, within their groups.
    pub(crate) fn new(
        sort: &Sort,
        bounds: &Bounds,
        groups: &Groups,
        apart: u64,
        byzantine: u64,
    ) -> Result<Inputs, CheckError> {
        Inputs::of(values_of("inputs", sort, bounds)?, groups, apart, byzantine)
    }

    /// The same with these values, of which there is at least one.
    pub(crate) fn of(
        values: Vec<Datum>,
        groups: &Groups,
        apart: u64,
        byzantine: u64,
    ) -> Result<Inputs, CheckError> {
        let n = groups.n();
        let following = (0..n).fold(0u64, |mask, p| mask | 1 << p) & !byzantine;
        let free = following & !apart;
        let named = (values.len() as u128).saturating_pow((following & apart).count_ones());
        let sorted = |group: u64| multisets(values.len(), (free & group).count_ones() as usize);
        let count = groups.masks().map(sorted).fold(named, u128::saturating_mul);

        let previous = |p: usize| {
            let earlier = free & groups.peers(p) & ((1 << p) - 1);
            earlier.checked_ilog2().map(|q| q as usize).filter(|_| free >> p & 1 == 1)
        };
        let previous = (0..n).map(previous).collect();
        Ok(Inputs { values, n, previous, byzantine, count: within_limit(count, n)? })
    }

    pub(crate) fn len(&self) -> usize {
        self.count
    }

    /// The vectors in lexicographic order.
    pub(crate) fn iter(&self) -> impl Iterator<Item = Vec<Datum>> + Send {
        let indices = std::iter::successors(Some(vec![0; self.n]), |current| self.after(current));
        indices.map(|vector| vector.iter().map(|k| self.values[*k].clone()).collect())
    }

    fn after(&self, current: &[usize]) -> Option<Vec<usize>> {
        let changed = (0..self.n)
            .rfind(|p| self.byzantine >> p & 1 == 0 && current[*p] + 1 < self.values.len())?;
        let mut next = current.to_vec();
        next[changed] += 1;
        for p in changed + 1..self.n {
            next[p] = self.previous[p].map_or(0, |q| next[q]);
        }
        Some(next)
    }
}

/// Every value that a process may start with: its inputs, or its local states. There is at least
/// one.
pub(crate) fn values_of(
    role: &str,
    sort: &Sort,
    bounds: &Bounds,
) -> Result<Vec<Datum>, CheckError> {
    match limits::values(role, sort, bounds, MAX_VALUES) {
        Ok(values) if !values.is_empty() => Ok(values),
        Err(error @ CheckError::TooLarge { .. }) => Err(error),
        _ => Err(CheckError::Inputs { sort: sort.to_string() }),
    }
}

/// A number of initial configurations with `n` processes, unless it exceeds [`MAX_CONFIGURATIONS`].
pub(crate) fn within_limit(count: u128, n: usize) -> Result<usize, CheckError> {
    let fitting = usize::try_from(count).ok().filter(|count| *count <= MAX_CONFIGURATIONS);
    fitting.ok_or_else(|| {
        too_many(
            format!("inputs with n = {n}"),
            count,
            "initial configurations",
            MAX_CONFIGURATIONS,
        )
    })
}

/// Random inputs for `n` processes: independent ones, equal ones, or two values that split the processes
/// at a quorum.
pub(crate) fn drawn(
    values: &[Datum],
    n: usize,
    byzantine: u64,
    quorums: &[usize],
    random: &mut Random,
) -> Vec<Datum> {
    let size = match random.below(6) {
        0 | 1 => None,
        2 => Some(n),
        3 => Some(random.below(n + 1)),
        _ => Some(*random.pick(quorums)),
    };
    let side = size.map(|size| random.subset((1 << n) - 1, size));
    let first = random.below(values.len());
    let second = (first + 1 + random.below((values.len() - 1).max(1))) % values.len();
    let index = |p: usize| match side {
        // As in the exhaustive search, the first value stands for the input of a Byzantine process.
        _ if byzantine >> p & 1 == 1 => 0,
        Some(side) if side >> p & 1 == 1 => first,
        Some(_) => second,
        None => random.below(values.len()),
    };
    (0..n).map(index).map(|k| values[k].clone()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::datum::product;

    #[test]
    fn the_vectors_are_those_of_the_full_product_that_are_sorted() {
        let (sort, bounds) = (Sort::Word("u8"), Bounds { n: 4, values: 3, phases: 1, nat: 4 });
        let all = product(vec![sort.enumerate(&bounds); 4]);
        for (apart, byzantine) in
            (0..16).flat_map(|apart| (0..16).map(move |byzantine| (apart, byzantine)))
        {
            let of = |vector: &[Datum], mask: u64| {
                (0..4).filter(|p| mask >> p & 1 == 1).map(|p| vector[p].clone()).collect::<Vec<_>>()
            };
            let is_listed = |v: &&Vec<Datum>| {
                of(v, !(apart | byzantine)).is_sorted()
                    && of(v, byzantine).iter().all(|d| *d == Datum::Nat(0))
            };
            let expected: Vec<Vec<Datum>> = all.iter().filter(is_listed).cloned().collect();
            let inputs = Inputs::new(&sort, &bounds, &Groups::one(4), apart, byzantine)
                .expect("81 vectors are within the limit");
            assert_eq!(
                (inputs.len(), inputs.iter().collect()),
                (expected.len(), expected),
                "{apart:b} {byzantine:b}"
            );
        }
    }
}

//! Roles in a check: which assignments are explored, and which processes a renaming may exchange.
//!
//! The assignment is a parameter, so each one is a system of its own. Its processes are renamed only
//! within their role, and only in whole states: see [`crate::text::Asymmetry::StoredIds`].
//!
//! Example: one store and two writers are one system, `[Store, Writer, Writer]`, whose writers are
//! interchangeable. If the algorithm orders ids, the store may be any of the three processes.

use crate::error::CheckError;
use heardof_core::{Datum, Pid, roles};

/// The most assignments with one choice of sizes that are told apart.
pub(crate) const MAX_ARRANGEMENTS: usize = 1 << 12;

/// The processes of a system, divided by their roles. Without roles they are one group.
#[derive(Clone, Debug)]
pub(crate) struct Groups {
    n: usize,
    /// Disjoint, not empty, and in the order of the roles.
    masks: Vec<u64>,
}

impl Groups {
    /// `n` processes without roles.
    #[cfg(test)]
    pub(crate) fn one(n: usize) -> Groups {
        Groups::of(&Datum::Unit, n)
    }

    pub(crate) fn of(parameters: &Datum, n: usize) -> Groups {
        let mut by_role = std::collections::BTreeMap::new();
        for process in Pid::all(n) {
            *by_role.entry(roles::role_of(parameters, process)).or_insert(0) |=
                1 << process.index();
        }
        Groups { n, masks: by_role.into_values().collect() }
    }

    pub(crate) fn n(&self) -> usize {
        self.n
    }

    pub(crate) fn masks(&self) -> impl Iterator<Item = u64> {
        self.masks.iter().copied()
    }

    /// The processes with the role of `process`, as a mask.
    pub(crate) fn peers(&self, process: usize) -> u64 {
        self.masks().find(|mask| mask >> process & 1 == 1).unwrap_or(0)
    }
}

/// Whether the roles in `parameters` have the sizes that are `fixed`, if some are.
pub(crate) fn has_sizes(parameters: &Datum, fixed: &[(String, Datum)]) -> bool {
    let mut sizes = fixed.iter().filter(|(name, _)| name == roles::SIZES);
    sizes.all(|(_, sizes)| roles::assignment(parameters).map(roles::sizes).as_ref() == Some(sizes))
}

/// Whether two values of the parameters differ only in which processes have the roles.
pub fn differ_in_order(one: &Datum, other: &Datum) -> bool {
    let sorted = |parameters: &Datum| {
        let mut each = Vec::from_iter(roles::assignment(parameters)?.values().cloned());
        each.sort_unstable();
        Some(roles::reassigned(parameters, &each))
    };
    sorted(one).is_some_and(|one| Some(one) == sorted(other))
}

/// `parameters`, whose roles are sorted, with every order of these roles. The sorted one is first.
pub(crate) fn arrangements(parameters: &Datum) -> Result<Vec<Datum>, CheckError> {
    let Some(sorted) = roles::assignment(parameters) else { return Ok(vec![parameters.clone()]) };
    let first: Vec<Datum> = sorted.values().cloned().collect();
    let orders = std::iter::successors(Some(first), |order| next_order(order));
    let orders: Vec<Vec<Datum>> = orders.take(MAX_ARRANGEMENTS + 1).collect();

    if orders.len() > MAX_ARRANGEMENTS {
        return Err(CheckError::TooLarge {
            what: format!("roles of the sizes {}", roles::sizes(sorted)),
            size: format!("more than {MAX_ARRANGEMENTS} assignments that ids tell apart"),
            advice: "lower -n, or give --roles the role of each process".into(),
        });
    }
    Ok(orders.iter().map(|order| roles::reassigned(parameters, order)).collect())
}

/// The next permutation in lexicographic order.
fn next_order(order: &[Datum]) -> Option<Vec<Datum>> {
    let pivot = order.windows(2).rposition(|pair| pair[0] < pair[1])?;
    let larger = order.iter().rposition(|role| *role > order[pivot])?;

    let mut next = order.to_vec();
    next.swap(pivot, larger);
    next[pivot + 1..].reverse();
    Some(next)
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::Sort;
    use std::collections::BTreeSet;

    fn assignment(sizes: &[usize]) -> Datum {
        let map = Sort::Map(Box::new(Sort::Pid), Box::new(Sort::Nat));
        let each = sizes.iter().enumerate().flat_map(|(role, size)| vec![Datum::nat(role); *size]);
        Sort::Struct("Roles", vec![(roles::MAP_FIELD, map)]).assigning(&Vec::from_iter(each))
    }

    #[test]
    fn every_order_of_the_roles_is_listed_once() {
        for (sizes, count) in [(&[3][..], 1), (&[1, 2], 3), (&[2, 2], 6), (&[1, 2, 3], 60)] {
            let all = arrangements(&assignment(sizes)).expect("they are few");
            assert_eq!((all.len(), BTreeSet::from_iter(&all).len()), (count, count), "{sizes:?}");
        }
        assert!(matches!(arrangements(&assignment(&[4, 4, 4])), Err(CheckError::TooLarge { .. })));
    }
}

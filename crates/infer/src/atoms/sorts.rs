//! What Rust can do with the values of each sort in one algorithm: copy them, order them, and use
//! them as keys.
//!
//! The typed program has `u64` where the source has a type parameter `V`. So a sort that
//! instantiates a parameter is treated as that parameter: it is not `Copy`, and has no parts.

use crate::histories::without_histories;
use heardof_core::Sort;
use heardof_core::typed::{Expr, PidOp, Typed};
use std::collections::BTreeMap;

/// A partial order, by its method.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Inclusion {
    Lattice,
    Subset,
    Prefix,
}

#[derive(Clone)]
pub(super) struct Sorts {
    /// With whether the parameter is a lattice.
    generics: Vec<(Sort, bool)>,
    ordered: Vec<Sort>,
    /// The sorts of literals and arithmetic results.
    numbers: Vec<Sort>,
    key: Option<Sort>,
    keys: Keys,
}

/// Where the sort of the variable k comes from.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Keys {
    /// Collections in fields, options, structs and tuples.
    Plain,
    /// Also those in variants, and keys that pair a process with a number. With so many operands,
    /// processes that have roles are not compared by their order.
    Nested,
}

impl Sorts {
    pub(crate) fn of(typed: &Typed, keys: Keys) -> Sorts {
        let parameters = typed.source.generics.iter();
        let generics =
            parameters.map(|(_, bounds, sort)| (sort.clone(), bounds.contains("JoinSemilattice")));
        let mut sorts = Sorts {
            generics: generics.collect(),
            ordered: typed.ordered.clone(),
            numbers: typed.numbers.iter().cloned().collect(),
            key: None,
            keys,
        };

        // Arithmetic on ids depends on their order.
        let is_numbering =
            |e: &Expr| e.call_of(PidOp::Successor).or(e.call_of(PidOp::Index)).is_some();
        if typed.reachable(typed.round_functions()).iter().any(|body| body.any(&is_numbering)) {
            sorts.ordered.push(Sort::Pid);
        }

        // `Roles::only` orders the processes, but has only one to choose from.
        if keys == Keys::Nested && typed.source.parameters.has_roles() {
            sorts.ordered.retain(|sort| *sort != Sort::Pid);
        }
        let mut uses = BTreeMap::new();
        sorts.count_keys(&without_histories(&typed.source), &mut uses);
        sorts.key = uses.into_iter().max_by_key(|(_, count)| *count).map(|(sort, _)| sort);
        sorts
    }

    fn count_keys(&self, sort: &Sort, uses: &mut BTreeMap<Sort, usize>) {
        let (key, inner): (Option<&Sort>, Vec<&Sort>) = match sort {
            _ if self.is_generic(sort) => return,
            _ if let Some(element) = sort.as_sequence() => (Some(&Sort::Nat), vec![element]),
            Sort::Set(key) => (Some(key), vec![]),
            Sort::Map(key, value) => (Some(key), vec![value]),
            Sort::Option(content) => (None, vec![content]),
            Sort::Tuple(items) => (None, items.iter().collect()),
            Sort::Struct(_, fields) => (None, fields.iter().map(|(_, sort)| sort).collect()),
            Sort::Enum(_, variants) if self.keys == Keys::Nested => {
                let fields = variants.iter().flat_map(|(_, fields)| fields);
                (None, fields.map(|(_, sort)| sort).collect())
            }
            _ => return,
        };
        let key = key.map(|key| self.pair(key).map_or(key, |(_, other)| other));
        if let Some(key @ (Sort::Nat | Sort::Word(_) | Sort::Text | Sort::Phase)) = key {
            *uses.entry(key.clone()).or_default() += 1;
        }
        inner.into_iter().for_each(|sort| self.count_keys(sort, uses));
    }

    /// If atoms take this key apart into a process and another part: the position of the process,
    /// and the sort of the other.
    pub(crate) fn pair<'s>(&self, key: &'s Sort) -> Option<(usize, &'s Sort)> {
        let Sort::Tuple(parts) = key else { return None };
        let pair = match &parts[..] {
            [Sort::Pid, other] => (0, other),
            [other, Sort::Pid] => (1, other),
            _ => return None,
        };
        (self.keys == Keys::Nested && self.is_copy(key)).then_some(pair)
    }

    /// The sort of the variable `k`: that of the keys of most collections, apart from processes.
    pub(crate) fn key(&self) -> Option<&Sort> {
        self.key.as_ref()
    }
    pub(crate) fn is_generic(&self, sort: &Sort) -> bool {
        self.generics.iter().any(|(generic, _)| generic == sort)
    }
    pub(crate) fn is_copy(&self, sort: &Sort) -> bool {
        match sort {
            _ if self.is_generic(sort) => false,
            _ if sort.is_duration() => true,
            Sort::Bool | Sort::Nat | Sort::Word(_) | Sort::Pid | Sort::Phase => true,
            Sort::Option(content) => self.is_copy(content),
            Sort::Tuple(items) => items.iter().all(|item| self.is_copy(item)),
            _ => false,
        }
    }
    /// Whether the algorithm calculates with it.
    pub(crate) fn is_number(&self, sort: &Sort) -> bool {
        *sort == Sort::Nat || matches!(sort, Sort::Word(_)) && self.numbers.contains(sort)
    }
    pub(crate) fn is_ordered(&self, sort: &Sort) -> bool {
        let is_used = |ordered: &Sort| {
            ordered == sort || matches!(ordered, Sort::Option(content) if **content == *sort)
        };
        match sort {
            _ if sort.is_duration() => true,
            Sort::Nat | Sort::Phase | Sort::Word(_) => true,
            Sort::Pid | Sort::Tuple(_) | Sort::Struct(..) | Sort::Enum(..) => {
                self.inclusion(sort).is_none() && self.ordered.iter().any(is_used)
            }
            _ => false,
        }
    }
    pub(crate) fn inclusion(&self, sort: &Sort) -> Option<Inclusion> {
        match sort.as_btree().unwrap_or(sort) {
            _ if self.is_generic(sort) => {
                self.generics.contains(&(sort.clone(), true)).then_some(Inclusion::Lattice)
            }
            Sort::Set(_) => Some(Inclusion::Subset),
            sequence => sequence.as_sequence().map(|_| Inclusion::Prefix),
        }
    }
}

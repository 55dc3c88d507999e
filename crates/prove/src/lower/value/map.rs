//! A map is a guard and a payload that depend on the parts of a key. A set of records is a map
//! whose payload is `()`.
//!
//! Worked example: after `accepted.insert(s, v)` the guard at k is `k = s ∨ key_of_accepted(i, k)`,
//! and the payload is `if k = s then v else accepted_at(i, k)`. What the payload is where the guard
//! is false is never asked.

use super::{Fit, Value, equal, merge};
use crate::lower::substitute::{Substitution, as_terms, for_some};
use crate::term::{Term, Terms, Var};
use heardof_core::Sort as Data;

/// `{ key ↦ payload | guard }`
#[derive(Clone, PartialEq, Eq, Debug)]
pub(in crate::lower) struct Map {
    /// The sort of the keys.
    pub(in crate::lower) sort: Data,
    /// The parts of a key. They occur in `guard` and `payload` only, and no quantifier binds them.
    pub(super) variables: Vec<Var>,
    /// It holds of finitely many keys, and only of parts that `keys::encode` returns.
    pub(super) guard: Term,
    pub(super) payload: Box<Value>,
}

/// The elements of a set or the entries of a map: one for each valuation of the variables that
/// satisfies the guard.
#[derive(Clone, Debug)]
pub(in crate::lower) struct Members {
    pub(in crate::lower) variables: Vec<Var>,
    pub(in crate::lower) guard: Term,
    pub(in crate::lower) key: Value,
    /// `()` in a set.
    pub(in crate::lower) payload: Value,
}

impl Map {
    /// `variables` are the parts of a key of this sort. They belong to the map from now on.
    pub(in crate::lower) fn new(
        sort: Data,
        variables: Vec<Var>,
        guard: Term,
        payload: Value,
    ) -> Map {
        Map { sort, variables, guard, payload: Box::new(payload) }
    }

    /// The guard and the payload at the parts of a key.
    pub(in crate::lower) fn at(&self, terms: &mut Terms, parts: &[Term]) -> (Term, Value) {
        let binding: Vec<(Var, Term)> =
            self.variables.iter().copied().zip(parts.iter().copied()).collect();
        let mut substitution = Substitution::new(&binding);
        (
            substitution.apply(terms, self.guard),
            self.payload.map(&mut |t| substitution.apply(terms, t)),
        )
    }

    /// The entries of both maps; of a common key, that of `self`.
    pub(in crate::lower) fn or(&self, terms: &mut Terms, other: &Map) -> Fit<Map> {
        let (guard, payload) = self.beside(terms, other);
        let payload = merge(terms, self.guard, (*self.payload).clone(), payload)?;
        Ok(self.changed(terms.or([self.guard, guard]), payload))
    }

    /// The entries whose keys `other` has, or those whose keys it lacks.
    pub(in crate::lower) fn restricted(&self, terms: &mut Terms, other: &Map, has: bool) -> Map {
        let (guard, _) = self.beside(terms, other);
        let kept = if has { guard } else { terms.not(guard) };
        Map { guard: terms.and([self.guard, kept]), ..self.clone() }
    }

    pub(in crate::lower) fn is_empty(&self, terms: &mut Terms) -> Term {
        let some = for_some(terms, &self.variables, self.guard);
        terms.not(some)
    }

    /// The guard and the payload of `other` over the variables of `self`.
    fn beside(&self, terms: &mut Terms, other: &Map) -> (Term, Value) {
        let parts = as_terms(terms, &self.variables);
        other.at(terms, &parts)
    }

    fn changed(&self, guard: Term, payload: Value) -> Map {
        Map::new(self.sort.clone(), self.variables.clone(), guard, payload)
    }

    /// The map where `c` holds, else the empty one.
    pub(super) fn only_if(&self, terms: &mut Terms, c: Term) -> Map {
        Map { guard: terms.and([c, self.guard]), ..self.clone() }
    }

    pub(super) fn merge(terms: &mut Terms, c: Term, a: &Map, b: &Map) -> Fit<Map> {
        let (guard, payload) = a.beside(terms, b);
        let payload = merge(terms, c, (*a.payload).clone(), payload)?;
        Ok(a.changed(terms.ite(c, a.guard, guard), payload))
    }

    pub(super) fn equal(&self, terms: &mut Terms, other: &Map) -> Fit<Term> {
        let own = self.members(terms);
        let parts = as_terms(terms, &own.variables);
        let (guard, payload) = other.at(terms, &parts);
        let same = equal(terms, &own.payload, &payload)?;
        let both = [terms.eq(own.guard, guard), terms.implies(own.guard, same)];
        let body = terms.and(both);
        Ok(terms.forall(&own.variables, body))
    }
}

//! A sequence is a length and an entry that depends on a place. Places are numbered from 1, so the
//! last entry is that at the length.
//!
//! Worked example: after `log.push(v)` the length is `len_of_log(i) + 1`, and the entry at x is
//! `if x ≤ len_of_log(i) then log_at(i, x) else v`. What the entry is at other places than 1 to the
//! length is never asked.

use super::{Fit, Value, equal, less, merge_parts};
use crate::lower::substitute::{minus, sum};
use crate::term::{Sort, Term, TermNode, Terms, Var};

/// A statement about all places of a sequence up to this literal length is a conjunction.
const MAX_UNROLLED: i64 = 8;
/// A sequence of more pieces forgets its origin.
const MAX_PIECES: usize = 8;

/// A `Vec`, a slice or an array.
#[derive(Clone, Debug)]
pub(in crate::lower) struct Sequence {
    pub(in crate::lower) len: Term,
    /// Occurs in `entry` only, and no quantifier binds it.
    pub(super) place: Var,
    /// Absent only in the literal empty sequence.
    pub(super) entry: Option<Box<Value>>,
    /// The same entries, as they were put together; empty if that is not known.
    pub(in crate::lower) origin: Vec<Piece>,
}

impl PartialEq for Sequence {
    fn eq(&self, other: &Sequence) -> bool {
        self.len == other.len && self.place == other.place && self.entry == other.entry
    }
}

impl Eq for Sequence {}

/// Consecutive entries of a sequence.
#[derive(Clone, Debug)]
pub(in crate::lower) enum Piece {
    /// An item for each of the `len` valuations of the keys that satisfy the guard, by rank.
    Collected {
        keys: Vec<Var>,
        guard: Term,
        item: Value,
        rank: Vec<Term>,
        len: Term,
    },
    Entries(Sequence),
}

/// `1 ≤ place ≤ len`
pub(in crate::lower) fn is_place(terms: &mut Terms, place: Term, len: Term) -> Term {
    let zero = terms.int(0);
    let bounds = [terms.lt(zero, place), terms.le(place, len)];
    terms.and(bounds)
}

/// That all places from 1 to `len` pass a test.
fn all_places(
    terms: &mut Terms,
    len: Term,
    test: &dyn Fn(&mut Terms, Term) -> Fit<Term>,
) -> Fit<Term> {
    if let TermNode::Int(len @ ..=MAX_UNROLLED) = *terms.node(len) {
        let places: Vec<Term> = (1..=len).map(|place| terms.int(place)).collect();
        let parts = places.into_iter().map(|place| test(terms, place)).collect::<Fit<Vec<_>>>()?;
        return Ok(terms.and(parts));
    }
    let variable = terms.variable("k", Sort::Int);
    let place = terms.var(variable);
    let (inside, holds) = (is_place(terms, place, len), test(terms, place)?);
    let body = terms.implies(inside, holds);
    Ok(terms.forall(&[variable], body))
}

impl Sequence {
    /// `place` must be of the sort of counts. It belongs to the sequence from now on.
    pub(in crate::lower) fn new(len: Term, place: Var, entry: Option<Value>) -> Sequence {
        Sequence { len, place, entry: entry.map(Box::new), origin: vec![] }
    }

    pub(in crate::lower) fn pieces(&self) -> Vec<Piece> {
        if self.origin.is_empty() {
            vec![Piece::Entries(self.clone())]
        } else {
            self.origin.clone()
        }
    }

    /// The sequence whose entry at each place is what `entry` returns.
    pub(in crate::lower) fn build(
        terms: &mut Terms,
        len: Term,
        entry: impl FnOnce(&mut Terms, Term) -> Fit<Option<Value>>,
    ) -> Fit<Sequence> {
        let variable = terms.variable("k", Sort::Int);
        let place = terms.var(variable);
        Ok(Sequence::new(len, variable, entry(terms, place)?))
    }

    /// `vec![a, b, ..]`
    pub(in crate::lower) fn of(terms: &mut Terms, items: Vec<Value>) -> Fit<Sequence> {
        let len = terms.int(items.len() as i64);
        Sequence::build(terms, len, |terms, place| {
            items.into_iter().enumerate().try_rfold(None, |later, (index, item)| {
                let own = terms.int(index as i64 + 1);
                let is_reached = terms.le(place, own);
                merge_parts(terms, is_reached, Some(item), later)
            })
        })
    }

    /// The entry at a place; none in the literal empty sequence.
    pub(in crate::lower) fn at(&self, terms: &mut Terms, place: Term) -> Option<Value> {
        self.entry.as_ref().map(|entry| entry.substituted(terms, &[(self.place, place)]))
    }

    /// `self[from..to]`
    pub(in crate::lower) fn slice(&self, terms: &mut Terms, from: Term, to: Term) -> Fit<Sequence> {
        if *terms.node(from) == TermNode::Int(0) {
            return Ok(Sequence { len: to, origin: vec![], ..self.clone() });
        }
        let len = minus(terms, to, from);
        Sequence::build(terms, len, |terms, place| {
            let place = sum(terms, [place, from]);
            Ok(self.at(terms, place))
        })
    }

    /// The entries of `self`, then those of `other`.
    pub(in crate::lower) fn concat(&self, terms: &mut Terms, other: &Sequence) -> Fit<Sequence> {
        if *terms.node(self.len) == TermNode::Int(0) {
            return Ok(other.clone());
        }
        let len = sum(terms, [self.len, other.len]);
        let mut both = Sequence::build(terms, len, |terms, place| {
            let (is_first, behind) = (terms.le(place, self.len), minus(terms, place, self.len));
            let (first, second) = (self.at(terms, place), other.at(terms, behind));
            merge_parts(terms, is_first, first, second)
        })?;
        let has_origin = !self.origin.is_empty() || !other.origin.is_empty();
        if has_origin && self.origin.len() + other.origin.len() < MAX_PIECES {
            both.origin = self.pieces();
            both.origin.extend(other.pieces());
        }
        Ok(both)
    }

    /// The sequence with another entry at one place.
    pub(in crate::lower) fn with(
        &self,
        terms: &mut Terms,
        changed: Term,
        entry: Value,
    ) -> Fit<Sequence> {
        Sequence::build(terms, self.len, |terms, place| {
            let (is_changed, old) = (terms.eq(place, changed), self.at(terms, place));
            merge_parts(terms, is_changed, Some(entry), old)
        })
    }

    /// `self.starts_with(prefix)`
    pub(in crate::lower) fn starts_with(&self, terms: &mut Terms, prefix: &Sequence) -> Fit<Term> {
        let parts = [terms.le(prefix.len, self.len), self.agrees(terms, prefix, prefix.len)?];
        Ok(terms.and(parts))
    }

    /// Whether the first `len` entries are equal, given that both sequences have as many.
    fn agrees(&self, terms: &mut Terms, other: &Sequence, len: Term) -> Fit<Term> {
        all_places(
            terms,
            len,
            &|terms, place| match (self.at(terms, place), other.at(terms, place)) {
                (Some(a), Some(b)) => equal(terms, &a, &b),
                _ => Ok(terms.bool(true)),
            },
        )
    }

    pub(super) fn merge(terms: &mut Terms, c: Term, a: &Sequence, b: &Sequence) -> Fit<Sequence> {
        let variable = if a.entry.is_some() { a.place } else { b.place };
        let place = terms.var(variable);
        let (first, second) = (a.at(terms, place), b.at(terms, place));
        Ok(Sequence::new(
            terms.ite(c, a.len, b.len),
            variable,
            merge_parts(terms, c, first, second)?,
        ))
    }

    pub(super) fn equal(&self, terms: &mut Terms, other: &Sequence) -> Fit<Term> {
        let len =
            if matches!(terms.node(other.len), TermNode::Int(_)) { other.len } else { self.len };
        let parts = [terms.eq(self.len, other.len), self.agrees(terms, other, len)?];
        Ok(terms.and(parts))
    }

    /// The lexicographic order: a proper prefix, or a smaller entry at the first place that
    /// differs.
    pub(super) fn less(&self, terms: &mut Terms, other: &Sequence) -> Fit<Term> {
        let parts = [terms.lt(self.len, other.len), self.agrees(terms, other, self.len)?];
        let is_prefix = terms.and(parts);
        let variable = terms.variable("k", Sort::Int);
        let (place, one) = (terms.var(variable), terms.int(1));
        let (Some(a), Some(b)) = (self.at(terms, place), other.at(terms, place)) else {
            return Ok(is_prefix);
        };
        let before = minus(terms, place, one);
        let inside = [is_place(terms, place, self.len), terms.le(place, other.len)];
        let differs = [less(terms, &a, &b)?, self.agrees(terms, other, before)?];
        let body = terms.and(inside.into_iter().chain(differs));
        let is_smaller = terms.exists(&[variable], body);
        Ok(terms.or([is_prefix, is_smaller]))
    }
}

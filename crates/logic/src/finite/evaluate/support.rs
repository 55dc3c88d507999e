//! The bounds that the finite tables of a model give a variable.
//!
//! Worked example: if `sent` is true only for 1 and 2, and `sent_` only for 1 to 3, then the body of
//! `∀k. sent_(k) = (sent(k) ∨ k = 3)` can be false only from 1 to 3.

use super::super::conversion::converted;
use super::super::model::{Element, Model};
use crate::term::{Fun, Sort, Term, TermNode, Terms, Var};
use std::collections::BTreeMap;

/// The numbers from the first to the second.
pub(super) type Interval = (i64, i64);

/// The interval that changes no [`hull`].
pub(super) const EMPTY: Interval = (i64::MAX, i64::MIN);

pub(super) fn hull(a: Interval, b: Interval) -> Interval {
    (a.0.min(b.0), a.1.max(b.1))
}

/// Where one variable can make formulas true, or false.
pub(super) struct Support<'a> {
    terms: &'a Terms,
    model: &'a Model,
    var: Var,
    known: BTreeMap<(Term, bool), Option<Interval>>,
    values: BTreeMap<Term, Option<Interval>>,
}

impl<'a> Support<'a> {
    pub(super) fn new(terms: &'a Terms, model: &'a Model, var: Var) -> Support<'a> {
        Support { terms, model, var, known: BTreeMap::new(), values: BTreeMap::new() }
    }

    /// An interval that has the variable whenever the formula has this truth value, whatever the
    /// other variables are.
    pub(super) fn of(&mut self, formula: Term, value: bool) -> Option<Interval> {
        let terms = self.terms;
        if !terms.free(formula).contains(&self.var) {
            return None;
        }
        if let Some(known) = self.known.get(&(formula, value)) {
            return *known;
        }

        let found = match (terms.node(formula), value) {
            (TermNode::Not(inner), _) => self.of(*inner, !value),
            (TermNode::Exists(_, body), true) | (TermNode::Forall(_, body), false) => {
                self.of(*body, value)
            }
            (TermNode::And(parts), true) | (TermNode::Or(parts), false) => {
                parts.iter().find_map(|part| self.of(*part, value))
            }
            (TermNode::And(parts) | TermNode::Or(parts), _) => self.of_any(parts, value),
            (&TermNode::Ite(_, a, b), _) => self.of_any(&[a, b], value),
            // One of two different truth values is true.
            (&TermNode::Eq(a, b), false) if terms.sort(a) == Sort::Bool => {
                self.of_any(&[a, b], true)
            }
            (&TermNode::Eq(a, b), true) if self.is_variable(a) => self.values(b),
            (&TermNode::Eq(a, b), true) if self.is_variable(b) => self.values(a),
            (TermNode::App(fun, arguments), true) => self.keys(*fun, arguments),
            (&TermNode::Member(element, set), true) if self.is_variable(element) => {
                self.members(set)
            }
            _ => None,
        };
        self.known.insert((formula, value), found);
        found
    }

    /// The same if one of the formulas has this truth value.
    fn of_any(&mut self, formulas: &[Term], value: bool) -> Option<Interval> {
        formulas.iter().try_fold(EMPTY, |all, formula| Some(hull(all, self.of(*formula, value)?)))
    }

    fn is_variable(&self, term: Term) -> bool {
        *self.terms.node(term) == TermNode::Var(self.var)
    }

    /// The numbers in the place of the variable for which a predicate is true.
    fn keys(&self, fun: Fun, arguments: &[Term]) -> Option<Interval> {
        let position = arguments.iter().position(|argument| self.is_variable(*argument))?;
        let entries = self.model.tables.get(&fun)?.iter();
        around(entries.filter(|(_, it)| **it == Element::Bool(true)).map(|(key, _)| &key[position]))
    }

    /// The members of all sets in the table of a function.
    fn members(&self, set: Term) -> Option<Interval> {
        let TermNode::App(fun, _) = self.terms.node(set) else { return None };
        self.model.tables.get(fun)?.values().try_fold(EMPTY, |all, value| match value {
            Element::Set(members) => Some(hull(all, around(members.iter())?)),
            _ => None,
        })
    }

    /// All values of a number.
    fn values(&mut self, number: Term) -> Option<Interval> {
        if let Some(known) = self.values.get(&number) {
            return *known;
        }

        let terms = self.terms;
        let found = match terms.node(number) {
            TermNode::Int(value) => Some((*value, *value)),
            _ if let Some(inner) = converted(terms, number) => self.values(inner),
            // The evaluation computes these, whatever their tables say.
            TermNode::App(fun, _) if terms.sum(*fun).is_some() || terms.find("n") == Some(*fun) => {
                None
            }
            TermNode::App(fun, _) => around(self.model.tables.get(fun)?.values()),
            TermNode::Ite(_, a, b) => Some(hull(self.values(*a)?, self.values(*b)?)),
            TermNode::Add(parts) => parts.iter().try_fold((0, 0), |sum: Interval, part| {
                let (low, high) = self.values(*part)?;
                sum.0.checked_add(low).zip(sum.1.checked_add(high))
            }),
            TermNode::Mul(factor, inner) => {
                let (low, high) = self.values(*inner)?;
                let (a, b) = factor.checked_mul(low).zip(factor.checked_mul(high))?;
                Some((a.min(b), a.max(b)))
            }
            _ => None,
        };
        self.values.insert(number, found);
        found
    }
}

/// `None` unless each element is one number.
fn around<'a>(mut elements: impl Iterator<Item = &'a Element>) -> Option<Interval> {
    elements.try_fold(EMPTY, |all, element| match element {
        Element::Number(k) => Some(hull(all, (*k, *k))),
        _ => None,
    })
}

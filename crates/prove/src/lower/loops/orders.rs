//! Loop invariants of the form `start ⊑ state`, for a preorder ⊑.
//!
//! Reflexivity gives the entry. If every iteration has `before ⊑ after`, which is the step, then
//! transitivity relates any two states of the loop. A predicate P that iterations preserve is the
//! preorder `P(a) ⇒ P(b)`.
//!
//! Worked example: a handler that raises `term`, and clears `vote` only then, has the invariant
//! `term₀ ≤ term ∧ (term ≤ term₀ ∧ vote₀ is some ⇒ vote = vote₀)`.

use super::cells::State;
use super::trace::Trace;
use crate::lower::substitute::{for_all, fresh, substitute};
use crate::term::{Fun, Term, Terms};

/// A relation between states. Each form is reflexive and transitive, for any terms over cells that
/// do not mention the item.
#[derive(Clone, PartialEq)]
pub(super) enum Order {
    /// Once the predicate holds, it continues to hold.
    Stable(Term),
    /// `given` is stable, and from then on `value` follows the trend.
    Monotone {
        given: Term,
        value: Term,
        trend: Trend,
    },
    Converse(Box<Order>),
    /// The first order, and the second between states that the first does not distinguish.
    Lexicographic(Box<Order>, Box<Order>),
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Trend {
    Constant,
    Rising,
    Falling,
    /// Rising in the order of the lattice, which has this symbol.
    Joining(Fun),
}

impl Order {
    /// `a ⊑ b`, at the keys of the cells.
    pub(super) fn holds(&self, terms: &mut Terms, trace: &Trace, a: &State, b: &State) -> Term {
        match self {
            Order::Stable(predicate) => {
                let [in_a, in_b] = [a, b].map(|state| trace.at(terms, *predicate, state));
                terms.implies(in_a, in_b)
            }
            Order::Monotone { given, value, trend } => {
                let [in_a, in_b] = [a, b].map(|state| trace.at(terms, *given, state));
                let [x, y] = [a, b].map(|state| trace.at(terms, *value, state));
                let follows = match trend {
                    Trend::Constant => terms.eq(x, y),
                    Trend::Rising => terms.le(x, y),
                    Trend::Falling => terms.le(y, x),
                    Trend::Joining(below) => terms.app(*below, &[x, y]),
                };
                let both = terms.and([in_b, follows]);
                terms.implies(in_a, both)
            }
            Order::Converse(order) => order.holds(terms, trace, b, a),
            Order::Lexicographic(major, minor) => {
                let is_tied = major.holds(terms, trace, b, a);
                let within = minor.holds(terms, trace, a, b);
                let parts = [major.holds(terms, trace, a, b), terms.implies(is_tied, within)];
                terms.and(parts)
            }
        }
    }

    /// That the iteration at the keys ascends.
    pub(super) fn step(&self, terms: &mut Terms, trace: &Trace) -> Term {
        self.holds(terms, trace, &trace.before, &trace.body)
    }

    /// What follows if all iterations ascend: for the loop, for one iteration, and for two.
    pub(super) fn consequences(&self, terms: &mut Terms, trace: &Trace) -> [Term; 3] {
        let overall = self.holds(terms, trace, &trace.start, &trace.result);

        let parts = [
            self.holds(terms, trace, &trace.start, &trace.before),
            self.holds(terms, trace, &trace.after, &trace.result),
        ];
        let is_between = terms.and(parts);

        let (keys, later) = fresh(terms, &trace.segment.keys);
        let state = trace.before.iter().map(|t| substitute(terms, *t, &later)).collect();
        let parts =
            [substitute(terms, trace.reached, &later), trace.segment.precedes(terms, &[], &later)];
        let is_later = terms.and(parts);
        let ascends = self.holds(terms, trace, &trace.after, &state);
        let pair = terms.implies(is_later, ascends);
        let pairs = for_all(terms, &keys, pair);

        [overall, trace.always(terms, is_between), trace.always(terms, pairs)]
    }
}

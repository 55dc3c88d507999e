//! The bounds that a quantifier gives its own variable.
//!
//! Worked example: the body of `∀k. 0 ≤ k ∧ k < len(i) ⇒ φ` is true unless k lies between 0 and
//! `len(i)`. So k need not be tried beyond the largest length, whatever arithmetic φ contains.

use crate::term::{Term, TermNode, Terms, Var};

/// The largest factor in a guard.
const LARGEST_FACTOR: i64 = 1 << 20;

/// A sum of multiples of terms.
pub(super) type Sum = Vec<(i64, Term)>;

/// Where the body of a binder matters, its variable is at least each sum of `lower`, and at most
/// the negation of each sum of `upper`.
#[derive(Default)]
pub(super) struct Guards {
    pub(super) lower: Vec<Sum>,
    pub(super) upper: Vec<Sum>,
}

impl Guards {
    /// The bounds on `var` that follow from `body` having the truth value `value`.
    pub(super) fn of(terms: &Terms, var: Var, body: Term, value: bool) -> Guards {
        let mut guards = Guards::default();
        guards.collect(terms, var, body, value);
        guards
    }

    fn collect(&mut self, terms: &Terms, var: Var, formula: Term, value: bool) {
        match (terms.node(formula), value) {
            (TermNode::Not(inner), _) => self.collect(terms, var, *inner, !value),
            (TermNode::And(list), true) | (TermNode::Or(list), false) => {
                list.iter().for_each(|&part| self.collect(terms, var, part, value))
            }
            (&(TermNode::Le(a, b) | TermNode::Lt(a, b)), true)
            | (&(TermNode::Le(b, a) | TermNode::Lt(b, a)), false) => {
                self.at_most(terms, var, a, b);
            }
            (&TermNode::Eq(a, b), true) if terms.sort(a).is_number() => {
                self.at_most(terms, var, a, b);
                self.at_most(terms, var, b, a);
            }
            _ => {}
        }
    }
    /// Enters `a ≤ b`, if the variable is one summand of it and occurs in no other.
    fn at_most(&mut self, terms: &Terms, var: Var, a: Term, b: Term) {
        let mut sum = Sum::new();
        if summands(terms, 1, a, &mut sum).and_then(|()| summands(terms, -1, b, &mut sum)).is_none()
        {
            return;
        }
        let (own, rest): (Sum, Sum) =
            sum.into_iter().partition(|&(_, term)| terms.free(term).contains(&var));
        if let [(factor @ (1 | -1), term)] = own[..]
            && *terms.node(term) == TermNode::Var(var)
        {
            if factor == 1 { &mut self.upper } else { &mut self.lower }.push(rest);
        }
    }
}

fn summands(terms: &Terms, factor: i64, term: Term, sum: &mut Sum) -> Option<()> {
    match terms.node(term) {
        TermNode::Add(list) => list.iter().try_for_each(|&part| summands(terms, factor, part, sum)),
        TermNode::Mul(k, inner) => summands(
            terms,
            factor.checked_mul(*k).filter(|f| (-LARGEST_FACTOR..=LARGEST_FACTOR).contains(f))?,
            *inner,
            sum,
        ),
        _ => {
            sum.push((factor, term));
            Some(())
        }
    }
}

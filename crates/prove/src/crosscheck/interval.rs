//! Reads from the body of a quantifier over numbers which interval decides it.
//!
//! Worked example: `∀k. has_log(i) ∧ 0 < k ∧ k ≤ len(i) ⇒ ..` can be false only if `has_log(i)`
//! holds, and only for k from 1 to `len(i)`.

use crate::term::linear::difference;
use crate::term::{Term, TermNode, Terms, Var};

/// `constant + Σ factor·term`
pub(super) struct Sum {
    pub(super) summands: Vec<(Term, i64)>,
    pub(super) constant: i64,
}

/// What is necessary for a body to have a truth value. None of the terms mentions the variable, or
/// one that is bound after it.
#[derive(Default)]
pub(super) struct Interval {
    /// Formulas, with the truth values that they must have.
    pub(super) premises: Vec<(Term, bool)>,
    /// The variable is at least each of these.
    pub(super) least: Vec<Sum>,
    /// It is at most each of these.
    pub(super) most: Vec<Sum>,
}

impl Interval {
    /// `later` are the variables between the binder of `variable` and the body.
    pub(super) fn of(
        terms: &Terms,
        variable: Var,
        later: &[Var],
        body: Term,
        wanted: bool,
    ) -> Interval {
        let mut interval = Interval::default();
        interval.collect(terms, variable, later, body, wanted);
        interval
    }

    fn collect(
        &mut self,
        terms: &Terms,
        variable: Var,
        later: &[Var],
        formula: Term,
        wanted: bool,
    ) {
        let is_fixed =
            |t: Term| terms.free(t).iter().all(|free| *free != variable && !later.contains(free));
        match (terms.node(formula), wanted) {
            _ if is_fixed(formula) => self.premises.push((formula, wanted)),
            (TermNode::Not(inner), _) => self.collect(terms, variable, later, *inner, !wanted),
            (TermNode::And(parts), true) | (TermNode::Or(parts), false) => {
                parts.iter().for_each(|part| self.collect(terms, variable, later, *part, wanted));
            }
            (TermNode::Exists(inner, body), true) | (TermNode::Forall(inner, body), false) => {
                self.collect(terms, variable, &[later, inner].concat(), *body, wanted);
            }
            _ => {
                let Some((mut summands, constant, strict)) = difference(terms, formula) else {
                    return;
                };
                let own =
                    summands.keys().copied().find(|t| *terms.node(*t) == TermNode::Var(variable));
                let Some(factor @ (1 | -1)) = own.and_then(|own| summands.remove(&own)) else {
                    return;
                };
                if !summands.keys().all(|t| is_fixed(*t)) {
                    return;
                }
                // `factor·variable + rest` is at least, or at most, `threshold`.
                let threshold = i64::from(strict) - i64::from(!wanted);
                let summands = summands.into_iter().map(|(t, k)| (t, -factor * k)).collect();
                let bounds = if (factor == 1) == wanted { &mut self.least } else { &mut self.most };
                bounds.push(Sum { summands, constant: factor * (threshold - constant) });
            }
        }
    }
}

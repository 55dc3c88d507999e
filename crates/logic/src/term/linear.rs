//! Sums and comparisons as coefficients.
//!
//! Worked example: `2·n < 3·|A|` is `0 < 3·|A| − 2·n`.

use super::{Term, TermNode, Terms};
use crate::limit::representable;
use std::collections::BTreeMap;

/// A sum as coefficients and a constant.
pub fn linear(terms: &Terms, t: Term) -> (BTreeMap<Term, i64>, i64) {
    fn collect(
        terms: &Terms,
        t: Term,
        factor: i64,
        sum: &mut BTreeMap<Term, i64>,
        constant: &mut i64,
    ) {
        match terms.node(t) {
            TermNode::Int(k) => {
                *constant =
                    representable(factor.checked_mul(*k).and_then(|k| constant.checked_add(k)))
            }
            TermNode::Add(list) => {
                list.iter().for_each(|part| collect(terms, *part, factor, sum, constant))
            }
            TermNode::Mul(k, inner) => {
                collect(terms, *inner, representable(factor.checked_mul(*k)), sum, constant)
            }
            _ => {
                let coefficient = sum.entry(t).or_default();
                *coefficient = representable(coefficient.checked_add(factor));
            }
        }
    }
    let (mut sum, mut constant) = (BTreeMap::new(), 0);
    collect(terms, t, 1, &mut sum, &mut constant);
    sum.retain(|_, k| *k != 0);
    (sum, constant)
}

/// `a < b` (`strict`) or `a ≤ b` as `0 < sum` or `0 ≤ sum`.
pub fn difference(terms: &Terms, t: Term) -> Option<(BTreeMap<Term, i64>, i64, bool)> {
    let (a, b, strict) = match *terms.node(t) {
        TermNode::Lt(a, b) => (a, b, true),
        TermNode::Le(a, b) => (a, b, false),
        TermNode::Not(inner) => match *terms.node(inner) {
            TermNode::Lt(a, b) => (b, a, false),
            TermNode::Le(a, b) => (b, a, true),
            _ => return None,
        },
        _ => return None,
    };
    let ((mut sum, mut constant), (less, less_constant)) = (linear(terms, b), linear(terms, a));
    for (t, k) in less {
        let coefficient = sum.entry(t).or_default();
        *coefficient = representable(coefficient.checked_sub(k));
    }
    sum.retain(|_, k| *k != 0);
    constant = representable(constant.checked_sub(less_constant));
    Some((sum, constant, strict))
}

//! Small constants in the place of large ones, for the small systems and the runs of a search.
//!
//! No short run outlasts a timeout of 30 000, and no small system has a message with such a number.
//! Atoms keep the texts of the real constants, and the prover gets the real algorithm.
//!
//! Example: with `USE = 40` and `TTL = 50`, the search has 3 and 5, and finds `s[i].left <= USE`.

use heardof_core::ir::{Algorithm, Expr, ExprNode, Op};
use std::collections::{BTreeMap, BTreeSet};

/// Smaller constants stay. Many clauses would hold only because a timeout is 2.
const LEAST: u64 = 3;
/// An algorithm without a larger constant is not scaled.
const SMALL: u64 = 6;
/// The largest constant after scaling.
const LARGEST: u64 = 10;

/// What replaces each literal. The default replaces none.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub(crate) struct Scale(BTreeMap<u64, u64>);

impl Scale {
    /// `None` if the constants are small already, or too many.
    pub(crate) fn down(algorithm: &Algorithm) -> Option<Scale> {
        let mut literals = BTreeSet::new();
        for body in folded(algorithm).all_functions().flat_map(|function| &function.body) {
            body.walk(&mut |e| {
                if let ExprNode::Nat(value @ LEAST..) = e.node
                    && !is_limit(value)
                {
                    literals.insert(value);
                }
            });
        }
        Scale::of_literals(&literals)
    }

    /// Keeps the order of the literals, and their margins if there is room.
    fn of_literals(literals: &BTreeSet<u64>) -> Option<Scale> {
        literals.last().filter(|largest| **largest > SMALL)?;

        let ranks = literals.iter().copied().zip(LEAST..).collect();
        let fits = |scale: &Scale| scale.0.values().all(|small| *small <= LARGEST);
        let dense = Some(Scale(ranks)).filter(fits)?;
        let scale = Some(Scale::with_margins(literals)).filter(fits).unwrap_or(dense);
        (!scale.is_real()).then_some(scale)
    }

    /// A literal that reaches or exceeds the sum of two others, or of another and 1, still does.
    fn with_margins(literals: &BTreeSet<u64>) -> Scale {
        let mut scale = BTreeMap::from([(1, 1)]);
        for &literal in literals {
            let mut small = LEAST;
            for (a, small_a) in &scale {
                for (b, small_b) in scale.range(..a).filter(|(b, _)| a + **b <= literal) {
                    small = small.max(small_a + small_b + u64::from(a + b < literal));
                }
            }
            scale.insert(literal, small);
        }

        scale.remove(&1);
        Scale(scale)
    }

    pub(crate) fn is_real(&self) -> bool {
        self.0.iter().all(|(literal, small)| literal == small)
    }

    pub(crate) fn apply(&self, algorithm: Algorithm) -> Algorithm {
        if self.is_real() {
            return algorithm;
        }

        let mut algorithm = folded(&algorithm);
        for body in algorithm.all_functions_mut().flat_map(|function| &mut function.body) {
            body.walk_mut(&mut |e| {
                if let ExprNode::Nat(value) = &mut e.node
                    && let Some(small) = self.0.get(value)
                {
                    *value = *small;
                }
            });
        }
        algorithm
    }
}

/// The algorithm with a literal for each derived constant, such as `LEASE = TTL * 9 / 10`.
fn folded(algorithm: &Algorithm) -> Algorithm {
    let mut folded = algorithm.clone();
    let constants = folded.functions.iter_mut().filter(|function| function.params.is_empty());
    for body in constants.flat_map(|function| &mut function.body) {
        body.walk_mut(&mut |e| {
            if let ExprNode::Op(..) = e.node
                && let Some(value) = value_of(algorithm, e)
            {
                e.node = ExprNode::Nat(value);
            }
        });
    }
    folded
}

fn value_of(algorithm: &Algorithm, e: &Expr) -> Option<u64> {
    match &e.unascribed().node {
        ExprNode::Nat(value) => Some(*value),
        ExprNode::Call(name, arguments) if arguments.is_empty() => {
            let constant = algorithm.functions.iter().find(|function| function.name == *name)?;
            value_of(algorithm, constant.body.as_ref().ok()?)
        }
        ExprNode::Op(op, a, b) => calculate(*op, value_of(algorithm, a)?, value_of(algorithm, b)?),
        _ => None,
    }
}

/// `None` unless it is defined, and one of the four basic operations.
pub(crate) fn calculate(op: Op, a: u64, b: u64) -> Option<u64> {
    match op {
        Op::Add => a.checked_add(b),
        Op::Sub => a.checked_sub(b),
        Op::Mul => a.checked_mul(b),
        Op::Div => a.checked_div(b),
        _ => None,
    }
}

/// Whether a literal is probably the limit of a type.
fn is_limit(literal: u64) -> bool {
    literal >= i32::MAX as u64 || [7, 8, 15, 16].iter().any(|bits| literal + 1 == 1 << bits)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn scaled(literals: &[u64]) -> Option<Vec<u64>> {
        let scale = Scale::of_literals(&literals.iter().copied().collect())?;
        Some(scale.0.into_values().collect())
    }

    #[test]
    fn order_and_margins_are_kept() {
        assert_eq!(scaled(&[30_000]), Some(vec![3]));
        assert_eq!(scaled(&[49, 50]), Some(vec![3, 4]));
        assert_eq!(scaled(&[10, 40, 50]), Some(vec![3, 5, 8]));
        assert_eq!(scaled(&[10, 40, 60]), Some(vec![3, 5, 9]));
        assert_eq!(scaled(&[10, 100, 1000, 10_000]), Some(vec![3, 4, 5, 6]));
    }

    #[test]
    fn small_or_many_constants_stay() {
        assert_eq!(scaled(&[]), None);
        assert_eq!(scaled(&[4, 6]), None);
        assert_eq!(scaled(&[3, 4, 5, 6, 7]), None);
        assert_eq!(scaled(&Vec::from_iter(100..10_000)), None);
    }
}

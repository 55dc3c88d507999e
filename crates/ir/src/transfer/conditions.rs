//! The parts of a condition, and the bounds on indices that are known where each part is evaluated.
//!
//! Example: in `k >= v.len() || v[k] > 0` the second part is evaluated only if `k < v.len()`. In
//! `implies(k < v.len(), v[k] > 0)` nothing is known, because a function evaluates both arguments.

use crate::typed::{Builtin, Expr, FunctionOp, Node, Ty, ValueOp, VecOp};
use heardof_model::ir::Op;

/// `low < high` or `low <= high`, of natural numbers.
#[derive(Clone, Copy)]
pub(super) struct Inequality<'e> {
    pub(super) low: &'e Expr,
    pub(super) high: &'e Expr,
    pub(super) strict: bool,
}

impl<'e> Inequality<'e> {
    /// What a comparison states if it has `value`.
    pub(super) fn of(e: &'e Expr, value: bool) -> Option<Self> {
        let Node::Op(op, a, b) = &e.node else { return None };
        let (low, high, strict) = match (op, value) {
            _ if a.ty != Ty::Nat => return None,
            (Op::Lt, true) | (Op::Ge, false) => (a, b, true),
            (Op::Le, true) | (Op::Gt, false) => (a, b, false),
            (Op::Gt, true) | (Op::Le, false) => (b, a, true),
            (Op::Ge, true) | (Op::Lt, false) => (b, a, false),
            (Op::Ne, true) | (Op::Eq, false) if b.node == Node::Nat(0) => (b, a, true),
            _ => return None,
        };
        Some(Inequality { low, high, strict })
    }

    /// Whether it implies that `sequence[index]` exists.
    pub(super) fn has_element(&self, sequence: &Expr, index: &Expr) -> bool {
        self.strict && self.low == index && is_at_most_len(self.high, sequence)
    }

    /// Whether it implies that `sequence[..end]` exists.
    pub(super) fn has_prefix(&self, sequence: &Expr, end: &Expr) -> bool {
        match &end.node {
            _ if self.low == end => is_at_most_len(self.high, sequence),
            Node::Op(Op::Add, last, one) if one.node == Node::Nat(1) => {
                self.has_element(sequence, last)
            }
            _ => false,
        }
    }
}

/// The sequence, if `e` is its length.
pub(super) fn measured(e: &Expr) -> Option<&Expr> {
    e.call_of(VecOp::Len)?.first()
}

fn is_at_most_len(e: &Expr, sequence: &Expr) -> bool {
    measured(e) == Some(sequence)
        || e.call_of(ValueOp::Min)
            .is_some_and(|both| both.iter().any(|e| is_at_most_len(e, sequence)))
}

/// An operand of a conjunction or a disjunction.
pub(super) struct Part<'e> {
    pub(super) expr: &'e Expr,
    pub(super) value: bool,
    /// What the earlier operands imply whenever this one is evaluated.
    pub(super) guards: Vec<Inequality<'e>>,
}

/// The parts of `e`, with the values that they have exactly if `e` has `value`.
pub(super) fn parts(e: &Expr, value: bool) -> Vec<Part<'_>> {
    match (&e.node, value) {
        (Node::Op(Op::And, a, b), true) | (Node::Op(Op::Or, a, b), false) => {
            let (first, mut second) = (parts(a, value), parts(b, value));
            let guards: Vec<Inequality<'_>> =
                first.iter().filter_map(|part| Inequality::of(part.expr, part.value)).collect();
            second.iter_mut().for_each(|part| part.guards.extend(&guards));
            first.into_iter().chain(second).collect()
        }
        (Node::Builtin(Builtin::Function(FunctionOp::Implies), args), false) => {
            parts(&args[0], true).into_iter().chain(parts(&args[1], false)).collect()
        }
        (Node::Not(inner), _) => parts(inner, !value),
        _ => vec![Part { expr: e, value, guards: vec![] }],
    }
}

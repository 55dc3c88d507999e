//! The types of `Ok` and `Err`, and of the operators of `Duration`.
//!
//! Example: `2 * timeout` waits until the type of `timeout` is known. If that is `Duration`, the
//! literal is a `u32`; otherwise both operands have one type.

use super::ty::DURATION;
use super::{Demand, Inference, Inferred, SortError, Ty};
use heardof_builtins::TIME;
use heardof_model::Sort;
use heardof_model::ir::ascription::{Ascription, Mark};
use heardof_model::ir::{Algorithm, Expr, ExprNode, Function, Op};
use heardof_model::standard::{RESULT, RESULT_VARIANTS};
use std::collections::BTreeMap;

/// The index of the variant, if `path` is `Ok` or `Err` of std. An enum of the algorithm that is
/// called `Result` hides that name.
pub(crate) fn result_variant(path: &str, types: &BTreeMap<String, Sort>) -> Option<usize> {
    let (owner, variant) = path.split_once("::")?;
    let is_standard = owner == RESULT || owner == "Result" && !types.contains_key(owner);
    RESULT_VARIANTS.iter().position(|name| *name == variant).filter(|_| is_standard)
}

/// Whether a `Duration` occurs in one of these sorts, or is built or written in a function.
pub(super) fn mention_durations<'a>(
    mut sorts: impl Iterator<Item = &'a Sort>,
    functions: impl Iterator<Item = &'a Function>,
) -> bool {
    let names_it = |e: &Expr| match &e.node {
        ExprNode::Call(name, _) => name.starts_with(TIME),
        ExprNode::Ascribe(Ascription::Type(_, written), _) => written.contains(DURATION),
        _ => false,
    };
    sorts.any(|sort| sort.any(&Sort::is_duration))
        || functions.flat_map(|function| &function.body).any(|body| body.any(&names_it))
}

/// The message for arithmetic on a `Duration` or a `u128` that the subset lacks.
pub(super) fn no_arithmetic(ty: &Ty) -> Option<String> {
    let message = if *ty == Ty::DURATION {
        "this operation does not apply to a `Duration`; write `+`, `-`, or `*` and `/` with a \
         `u32`, and for `sum` a `fold`"
    } else if *ty == Ty::U128 {
        "a `u128` can only be compared and converted; write `as u64` behind it"
    } else {
        return None;
    };
    Some(message.to_string())
}

impl Inference<'_> {
    /// The type of a `Result` that has the variant `index`, and that of the variant's field.
    pub(super) fn result_with(&mut self, index: usize) -> (Ty, Ty) {
        let parts = [self.solver.fresh(), self.solver.fresh()];
        let content = parts[index].clone();
        self.demand(Demand::Value, &content);

        let [value, error] = parts;
        (Ty::result(value, error), content)
    }

    /// Whether it is still open if `left op right` is a product of numbers.
    pub(super) fn is_product_open(&self, left: &Ty, op: Op, right: &Ty) -> bool {
        let is_unknown =
            |ty: &Ty| matches!(self.solver.resolve(ty), Ty::Var(_)) && !self.solver.is_integer(ty);
        match self.solver.resolve(right) {
            right if right == Ty::DURATION => false,
            // Only a `u32` scales a duration.
            Ty::Word("u32") => is_unknown(left),
            Ty::Var(_) => {
                let may_scale = self.solver.is_integer(left) || *left == Ty::Word("u32");
                is_unknown(left) || op == Op::Mul && may_scale && is_unknown(right)
            }
            _ => false,
        }
    }

    /// The type of `left * right` or `left / right`.
    pub(super) fn product(&mut self, left: &Ty, op: Op, right: &Ty) -> Inferred<Ty> {
        let [is_left, is_right] = [left, right].map(|ty| self.solver.resolve(ty) == Ty::DURATION);
        if is_right && (is_left || op == Op::Div) {
            return self.fail(no_arithmetic(&Ty::DURATION).unwrap_or_default());
        }
        if is_left || is_right {
            self.unify(if is_left { right } else { left }, &Ty::Word("u32"))?;
            return Ok(Ty::DURATION);
        }

        self.unify(left, right)?;
        self.demand(Demand::Number, left);
        Ok(left.clone())
    }

    /// Refuses the translations that are right for most types, where the type is another one.
    pub(super) fn check_assumed_types(&self, algorithm: &Algorithm) -> Inferred<()> {
        let fault = |e: &Expr| {
            let (mark, inner) = e.mark()?;
            match (mark, self.solver.resolve(self.resolution.ty(inner)?)) {
                // An integer that nothing else constrains is an `i32`, which `?` would widen.
                (Mark::Propagated, Ty::Word("i64")) => Some(
                    "`?` may convert an `i32` to this error of type `i64`; write a `match`, or \
                     use an enum as the error",
                ),
                (Mark::RightFirst, Ty::Named(DURATION)) => Some(
                    "Rust evaluates the left side first for a `Duration`; bind the right side \
                     with `let` first",
                ),
                _ => None,
            }
        };

        let mut errors = vec![];
        for function in algorithm.all_functions() {
            let Ok(body) = &function.body else { continue };
            body.walk(&mut |e| {
                errors.extend(fault(e).map(|message| SortError {
                    function: function.name.clone(),
                    at: e.at,
                    message: message.into(),
                }));
            });
        }
        errors.into_iter().next().map_or(Ok(()), Err)
    }
}

//! `copied` and `cloned` have no effect in the IR, except on a `Set`, where they start an iterator.
//!
//! Example: `map.keys().copied()` becomes `(method $copied (method keys map))`.

use super::resolution::Resolution;
use super::{Ty, visit};
use heardof_model::ir::ascription::Mark;
use heardof_model::ir::{Algorithm, Expr, ExprNode};

/// The receiver, if `e` is the mark of one of these methods.
pub(super) fn receiver(e: &Expr) -> Option<&Expr> {
    let (Mark::Erased { operation, .. }, receiver) = e.mark()? else { return None };
    matches!(operation.as_str(), "copied" | "cloned").then_some(receiver)
}

/// For each mark in order, whether its receiver is a set.
pub(super) fn of_sets(algorithm: &Algorithm, resolution: &Resolution<'_>) -> Vec<bool> {
    let mut of_sets = vec![];
    visit(algorithm, &mut |e| {
        of_sets.extend(receiver(e).map(|of| matches!(resolution.ty(of), Some(Ty::Set(_)))));
    });
    of_sets
}

/// Turns the marks on sets into calls, so that they are not erased.
pub(super) fn keep(algorithm: &mut Algorithm, of_sets: &[bool]) {
    let mut of_sets = of_sets.iter();
    for body in algorithm.all_functions_mut().filter_map(|f| f.body.as_mut().ok()) {
        body.walk_mut(&mut |e| {
            if let Some(set) = receiver(e)
                && of_sets.next() == Some(&true)
            {
                e.node = ExprNode::Method("$copied".into(), Box::new(set.clone()), vec![]);
            }
        });
    }
}

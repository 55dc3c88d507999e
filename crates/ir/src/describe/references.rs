//! The IR treats a reference as a copy, which is right only for a shared one. This check keeps
//! mutable references out of values.
//!
//! Worked example: `fn wrap<T>(x: T) -> Option<T>` would return `&mut W` for a part `w` of the
//! state, and rustc would then change the state in `if let Some(mut m) = wrap(w) { m.a = true }`. A
//! parameter `&T` coerces the argument to a shared reference instead.

use super::{DescribeError, names};
use crate::sorts::resolution::Resolution;
use heardof_model::ir::ascription::{Ascription, Mark};
use heardof_model::ir::{Algorithm, Expr, ExprNode, Pos};

/// Refuses the first call that passes a mutable reference to a parameter whose written type is not
/// a reference.
pub(crate) fn check(
    algorithm: &Algorithm,
    resolution: &Resolution<'_>,
) -> Result<(), DescribeError> {
    for function in algorithm.all_functions() {
        let Ok(body) = &function.body else { continue };
        let mut first = None;
        body.walk(&mut |e| first = first.take().or_else(|| escape(algorithm, resolution, e)));
        if let Some((message, at)) = first {
            return Err(names::error_at(&function.name, at, message));
        }
    }
    Ok(())
}

/// The error and the place of the argument, if `e` is such a call.
fn escape(algorithm: &Algorithm, resolution: &Resolution<'_>, e: &Expr) -> Option<(String, Pos)> {
    let (first, arguments) = match &e.node {
        ExprNode::Call(_, arguments) => (0, arguments),
        ExprNode::Method(_, _, arguments) => (1, arguments),
        _ => return None,
    };
    let name = resolution.helper(e)?;
    let helper = algorithm.functions.iter().find(|helper| helper.name == name)?;
    arguments.iter().zip(first..).find_map(|(argument, position)| {
        let at = mutable_reference(argument)?;
        let body = helper.body.as_ref().ok()?;
        let received = if body.has_mark(&Mark::Opaque(position)) {
            "the state; write `&*` before the argument, or declare the parameter as `&T` or \
             `&mut T`"
        } else if argument.has_mark(&Mark::Nested) && body.has_mark(&Mark::OpaquePointee(position))
        {
            "a mutable reference; delete `&mut` before the argument"
        } else {
            return None;
        };
        Some((format!("`{name}` would receive a mutable reference to {received}"), at))
    })
}

/// The place of an argument that is a mutable reference, whether or not the text can assign through
/// it.
fn mutable_reference(argument: &Expr) -> Option<Pos> {
    match &argument.node {
        ExprNode::Ascribe(Ascription::Mark(Mark::Changeable | Mark::Unchangeable), _) => {
            Some(argument.at)
        }
        ExprNode::Ascribe(_, inner) => mutable_reference(inner),
        _ => None,
    }
}

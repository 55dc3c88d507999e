//! The IR treats a reference as a copy, which is right only for a shared one. This check keeps
//! mutable references out of values.
//!
//! Worked example: `fn wrap<T>(x: T) -> Option<T>` would return `&mut W` for a part `w` of the
//! state, and rustc would then change the state in `if let Some(mut m) = wrap(w) { m.a = true }`. A
//! parameter `&T` coerces the argument to a shared reference instead.

use super::{DescribeError, names};
use crate::sorts::resolution::Resolution;
use heardof_model::ir::ascription::{Ascription, has_opaque_parameter};
use heardof_model::ir::{Algorithm, Expr, ExprNode, Pos};

/// Refuses the first call that passes a mutable reference to a parameter whose written type is not
/// a reference.
pub fn check(algorithm: &Algorithm, resolution: &Resolution<'_>) -> Result<(), DescribeError> {
    for function in algorithm.all_functions() {
        let Ok(body) = &function.body else { continue };
        let mut first = None;
        body.walk(&mut |e| first = first.or_else(|| escape(algorithm, resolution, e)));
        if let Some((helper, at)) = first {
            let help =
                "write `&*` before the argument, or declare the parameter as `&T` or `&mut T`";
            return Err(names::error_at(
                &function.name,
                at,
                format!("`{helper}` would receive a mutable reference to the state; {help}"),
            ));
        }
    }
    Ok(())
}

/// The helper and the place of the argument, if `e` is such a call.
fn escape<'a>(
    algorithm: &'a Algorithm,
    resolution: &Resolution<'_>,
    e: &Expr,
) -> Option<(&'a str, Pos)> {
    let (first, arguments) = match &e.node {
        ExprNode::Call(_, arguments) => (0, arguments),
        ExprNode::Method(_, _, arguments) => (1, arguments),
        _ => return None,
    };
    let name = resolution.helper(e)?;
    let helper = algorithm.functions.iter().find(|helper| helper.name == name)?;
    arguments.iter().zip(first..).find_map(|(argument, position)| {
        let at = mutable_reference(argument)?;
        has_opaque_parameter(helper.body.as_ref().ok()?, position)
            .then_some((helper.name.as_str(), at))
    })
}

/// The place of an argument that is a mutable reference, whether or not the text can assign through
/// it.
fn mutable_reference(argument: &Expr) -> Option<Pos> {
    let (mark, inner) = Ascription::of(&argument.node)?;
    if mark.written.starts_with(".&mut") { Some(argument.at) } else { mutable_reference(inner) }
}

//! The IR treats a reference as a copy, which is right only for a shared one. This check keeps mutable references inside `update`.
//!
//! Worked example: `fn wrap<T>(x: T) -> Option<T>` would return `&mut W` for a part `w` of the state, and rustc would then change the state
//! in `if let Some(mut m) = wrap(w) { m.a = true }`. A parameter `&T` coerces the argument to a shared reference instead.

use super::DescribeError;
use crate::ir::ascription::{has_opaque_parameter, mutable_reference};
use crate::ir::sorts::SortError;
use crate::ir::{Algorithm, Expr, ExprNode, Pos};

/// Refuses the first call that passes a mutable reference to a parameter whose written type is not a shared reference.
pub fn check(algorithm: &Algorithm) -> Result<(), DescribeError> {
    for function in algorithm.all_functions() {
        let Ok(body) = &function.body else { continue };
        let mut first = None;
        body.walk(&mut |e| first = first.or_else(|| escape(algorithm, e)));
        if let Some((helper, at)) = first {
            let help = "write `&*` before the argument, or declare the parameter as a shared reference";
            let message = format!("`{helper}` would receive a mutable reference to the state; {help}");
            return Err(DescribeError::Sort(SortError { function: function.name.clone(), at, message }));
        }
    }
    Ok(())
}

/// The helper and the place of the argument, if `e` is such a call.
fn escape<'a>(algorithm: &Algorithm, e: &'a Expr) -> Option<(&'a str, Pos)> {
    let ExprNode::Call(name, arguments) = &e.node else { return None };
    arguments.iter().enumerate().find_map(|(position, argument)| {
        let at = mutable_reference(argument)?;
        let helper = algorithm.functions.iter().find(|helper| helper.name == *name)?;
        has_opaque_parameter(helper.body.as_ref().ok()?, position).then_some((name.as_str(), at))
    })
}

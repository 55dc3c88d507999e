//! Separates the running body of a function from its complete one, which only decides types.
//!
//! Example: the running body of `(ascribe ".complete" (tuple a b))` is `a`.

use heardof_model::ir::ascription::Mark;
use heardof_model::ir::{Algorithm, Expr, ExprNode, Function};

#[derive(Clone, Copy)]
enum Body {
    Running,
    Complete,
}

/// The function without its complete body.
pub(super) fn running(function: &Function) -> Function {
    let mut function = function.clone();
    select(&mut function, Body::Running);
    function
}

/// Leaves the running bodies in `algorithm`. Returns a copy with the complete ones, if it has any.
pub(crate) fn take_complete(algorithm: &mut Algorithm) -> Option<Algorithm> {
    let mut bodies = algorithm.all_functions().filter_map(|function| function.body.as_ref().ok());
    let mut complete =
        bodies.any(|body| body.any(&|e| both_bodies(e).is_some())).then(|| algorithm.clone())?;
    drop(bodies);

    algorithm.all_functions_mut().for_each(|function| select(function, Body::Running));
    complete.all_functions_mut().for_each(|function| select(function, Body::Complete));
    Some(complete)
}

fn both_bodies(e: &Expr) -> Option<&[Expr; 2]> {
    let (_, pair) = e.mark().filter(|(mark, _)| **mark == Mark::Complete)?;
    if let ExprNode::Tuple(bodies) = &pair.node { bodies.as_array() } else { None }
}

fn select(function: &mut Function, wanted: Body) {
    let Ok(body) = &mut function.body else { return };
    body.walk_mut(&mut |e| {
        if let Some(bodies) = both_bodies(e) {
            *e = bodies[wanted as usize].clone();
        }
    });
}

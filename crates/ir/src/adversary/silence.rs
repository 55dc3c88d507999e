//! Keeps the properties of a `Linearizable` algorithm from asking a halted process for an answer.
//!
//! Example: a process answers and halts. It takes no further round, so its `result` stays, and
//! `answer` would return it for ever.

use super::declared::uncalled;
use crate::components::substitution::template;
use crate::sorts::{self, SortError, Ty};
use heardof_model::ir::{Algorithm, Expr, ExprNode, Function};

const HALTED: &str = "$calls::halted";

/// Whether the properties of the object would ask a halted process for its answer.
pub(super) fn is_needed(algorithm: &Algorithm) -> bool {
    algorithm.halted.is_some()
        && algorithm.linearizable().is_some()
        && algorithm.all_functions().all(|it| it.body.is_ok())
        && algorithm.function(HALTED).is_none()
}

/// The algorithm whose halted processes give no answers.
pub(super) fn added(algorithm: &Algorithm) -> Result<Algorithm, SortError> {
    let mut result = algorithm.clone();
    let Some(halted) = algorithm.halted.clone() else { return Ok(result) };
    result.components.clear();
    result.functions.push(uncalled(halted, HALTED.into(), &[Ty::of(&algorithm.state)], &Ty::Bool));

    for spec in result.specs.iter_mut().filter(|spec| algorithm.is_of_object(spec)) {
        guard_answers(&mut spec.function, &format!("(call {HALTED} #1)"));
    }
    sorts::infer_derived(&mut result, &[algorithm])?;
    Ok(result)
}

/// Makes the calls of `answer` in a function of the library give `None` if `is_silent` holds. In
/// that text, `#1` is the state before the step.
pub(super) fn guard_answers(function: &mut Function, is_silent: &str) {
    fn guard(e: &mut Expr, text: &str) {
        e.children_mut().into_iter().for_each(|child| guard(child, text));
        if let ExprNode::Method(name, old, _) = &e.node
            && name == "answer"
        {
            *e = Expr { at: e.at, ..template(text, &[e, old]) };
        }
    }

    if let Ok(body) = &mut function.body {
        guard(body, &format!("(if {is_silent} (variant None ()) #0)"));
    }
}

//! Adds a rule about the calls of a `Linearizable` algorithm to its text, for the prover. **No stable
//! API.**
//!
//! An operation starts only in a round that has it as its request. Each `update` ends with an
//! assertion of that:
//!
//! ```text
//! assert!(new.pending().is_none() || new.pending() == request
//!     || new.pending() == old.pending() && old.answer(new).is_none())
//! ```

use crate::adversary::{BETWEEN, Extension, uncalled};
use crate::components::function;
use crate::components::substitution::template;
use crate::sorts::{self, SortError, Ty};
use crate::typed::{Effects, Typed};
use heardof_model::ir::local::{COMPONENT, REFUSES};
use heardof_model::ir::{Algorithm, Expr, ExprNode, Function};

/// The helper with the assertion.
pub const REQUESTED: &str = "$calls::requested";

/// The helper that gives the user's `is_refusal` its types, and marks it as the problem's method.
pub(crate) fn refusal(algorithm: &Algorithm) -> Function {
    let text = "(fn refuses (old new) (method is_some_and (method answer old new) \
                (lam (answer) (call is_refusal answer))))";
    let state = Ty::of(&algorithm.state);
    uncalled(function(text), REFUSES.into(), &[state.clone(), state], &Ty::Bool)
}

/// Whether [`with_assertions`] changes the algorithm. Without an order, `linearizable` has no proof.
pub fn needs_assertions(algorithm: &Algorithm) -> bool {
    algorithm.linearization_order().is_some()
        && algorithm.linearizable().is_some()
        && algorithm.all_functions().all(|it| it.body.is_ok())
        && algorithm.function(REQUESTED).is_none()
}

/// The algorithm, or its extension, with the assertion in each round. Its components are flat,
/// because a contract would hide their rounds from it.
///
/// # Errors
/// If its types do not fit.
pub fn with_assertions(algorithm: Algorithm) -> Result<Algorithm, SortError> {
    if !needs_assertions(&algorithm) {
        return Ok(algorithm);
    }

    let typed = Typed::new(&algorithm)?;
    let extension = Extension::of(&algorithm);
    let mut result = algorithm;
    result.generics.retain(|(name, ..)| name != COMPONENT);
    for (round, own) in result.rounds.iter_mut().zip(&typed.rounds) {
        let update = &mut round.update;
        for (param, name) in update.params.iter_mut().zip(["$state", "$mailbox", "$ctx"]) {
            if param == "_" {
                *param = name.into();
            }
        }

        // A request that the round does not read changes nothing, and is absent in another run.
        let (p, ctx) = (&update.params[0], &update.params[2]);
        let request = match &extension {
            Some(extension) if extension.has_requests() => {
                format!("(method and_then (method request {ctx}) (lam ($c) (field $c request)))")
            }
            None if typed.visibly_has([&own.update, &own.send], Effects::REQUEST) => {
                format!("(method request {ctx})")
            }
            _ => "(variant None ())".into(),
        };
        let text = format!(
            "(block (let $old {p}) (block #0 (unit)) (call {REQUESTED} $old {p} {request}))"
        );
        if let Ok(body) = &mut update.body {
            *body = Expr { at: body.at, ..template(&text, &[body]) };
        }
    }

    result.functions.push(assertion(&result));
    sorts::infer(&mut result)?;
    Ok(result)
}

/// The algorithm without these assertions; `None` if it has none. The checker's history has the same
/// rule, and shows its violation as one of `linearizable`.
pub fn without_assertions(algorithm: &Algorithm) -> Option<Algorithm> {
    algorithm.function(REQUESTED)?.body.as_ref().ok().filter(|body| body.any(&is_assertion))?;

    let mut result = algorithm.clone();
    let helper = result.functions.iter_mut().find(|it| it.name == REQUESTED)?;
    helper.body.as_mut().ok()?.walk_mut(&mut |e| {
        if is_assertion(e) {
            e.node = ExprNode::Unit;
        }
    });
    Some(result)
}

fn is_assertion(e: &Expr) -> bool {
    matches!(&e.node, ExprNode::Call(name, _) if name == "$assertion")
}

/// A restart may end an operation, and start none.
fn assertion(algorithm: &Algorithm) -> Function {
    let between = if algorithm.function(BETWEEN).is_some() {
        format!("(call {BETWEEN} new)")
    } else {
        "new".into()
    };
    let mut assertion = function(&format!(
        "(fn {REQUESTED} (old new request) (block (let between {between}) \
         (let now (method pending between)) (let left (method pending new)) \
         (let goes_on (op && (op == now (method pending old)) \
                             (method is_none (method answer old between)))) \
         (let is_asked (op || (op || (method is_none now) (op == now request)) goes_on)) \
         (if (op && is_asked (op || (method is_none left) (op == left now))) \
             (unit) (call $assertion))))"
    ));

    // Reports point to `pending`.
    let pending = algorithm.function("pending").and_then(|it| it.body.as_ref().ok());
    if let (Ok(body), Some(pending)) = (&mut assertion.body, pending) {
        let mut at = pending.at;
        pending.walk(&mut |e| at = if at.line == 0 { e.at } else { at });
        body.walk_mut(&mut |e| {
            if is_assertion(e) {
                e.at = at;
            }
        });
    }
    assertion
}

//! Adds the rules about the calls of a `Linearizable` algorithm to its text, for the prover.
//! `heardof_core::history::Calls` defines a call for all other tools, and a random test
//! compares the two.
//!
//! An operation starts only in a round that has it as its request. Each `update` ends with an
//! assertion of that:
//!
//! ```text
//! assert!(new.pending().is_none() || new.pending() == request
//!     || new.pending() == old.pending() && old.answer(new).is_none())
//! ```
//!
//! In the last case, the request must not start a second call: see `renewal`.

mod genuine;
pub(crate) mod provided;
mod renewal;
mod sites;

pub use genuine::{digest as order_digest, has_genuine_order};

use crate::adversary::{self, AFTER, BETWEEN, Extension, uncalled};
use crate::components::function;
use crate::components::substitution::template;
use crate::sorts::{self, SortError, Ty};
use crate::typed::{Effects, Typed};
use heardof_model::ir::{Algorithm, Expr, ExprNode, Function, Pos};
use sites::Site;

/// The helper which asserts that each operation was requested.
pub const REQUESTED: &str = "$calls::requested";
/// The helper which asserts that a repeated request has no effect.
pub const UNAFFECTED: &str = "$calls::unaffected";
/// The helper that tells whether the request equals an operation that stays pending.
const REPEATS: &str = "$calls::repeats";

/// Whether the premises of `linearizable` are claimed, and the assertions are missing. No proof of
/// such an algorithm covers that property.
pub fn lacks_assertions(algorithm: &Algorithm) -> bool {
    algorithm.linearization_order().is_some()
        && algorithm.linearizable().is_some()
        && algorithm.function(REQUESTED).is_none()
}

/// Whether [`with_assertions`] changes the algorithm. It needs the written text of every function.
pub fn needs_assertions(algorithm: &Algorithm) -> bool {
    lacks_assertions(algorithm)
        && algorithm.all_functions().all(|it| it.body.is_ok())
        && Extension::of(algorithm).is_none()
        && has_genuine_order(algorithm)
}

/// The [extension](adversary::extended) of the algorithm, with the assertions in each round. Its
/// components are flat if a contract would hide the assertions: see `sites`.
///
/// # Errors
/// If its types do not fit, or its extension is refused.
pub fn with_assertions(mut algorithm: Algorithm) -> Result<Algorithm, SortError> {
    if !needs_assertions(&algorithm) {
        return Ok(algorithm);
    }

    if !sites::keeps_components(&algorithm)? {
        algorithm.components.clear();
    }
    let written = renewal::asserted(&algorithm)?;
    let mut result = adversary::extended(&written)?.unwrap_or(written);
    assert_requests(&mut result)?;

    let state = Ty::of(&result.state);
    let types = [state.clone(), state, Ty::Option(Box::new(Ty::of(&algorithm.request)))];
    let repeats = uncalled(repeats(&result), REPEATS.into(), &types, &Ty::Bool);
    result.functions.retain(|helper| helper.name != REPEATS);
    result.functions.extend([repeats, requested(&result)]);

    sorts::infer_derived(&mut result, &[&algorithm])?;
    Ok(result)
}

/// The algorithm without these assertions; `None` if it has none. The checker's history has the same
/// rules, and shows their violation as one of `linearizable`.
pub fn without_assertions(algorithm: &Algorithm) -> Option<Algorithm> {
    algorithm.function(REQUESTED)?.body.as_ref().ok().filter(|body| body.any(&is_assertion))?;

    let mut result = algorithm.clone();
    for helper in
        result.functions.iter_mut().filter(|it| it.name == REQUESTED || it.name == UNAFFECTED)
    {
        helper.body.as_mut().ok()?.walk_mut(&mut |e| {
            if is_assertion(e) {
                e.node = ExprNode::Unit;
            }
        });
    }
    Some(result)
}

fn is_assertion(e: &Expr) -> bool {
    matches!(&e.node, ExprNode::Call(name, _) if name == "$assertion")
}

/// Ends each `update` with a call of [`REQUESTED`].
fn assert_requests(algorithm: &mut Algorithm) -> Result<(), SortError> {
    let typed = Typed::new(algorithm)?;
    let extension = Extension::of(algorithm);
    for site in Site::all(algorithm) {
        let (send, update) = site.typed(&typed);
        let (body, parameters) = site.open(algorithm);
        let (p, ctx) = (parameters.state(), parameters.context());

        // A request that the round does not read changes nothing, and is absent in another run.
        let request = match &extension {
            Some(extension) if extension.has_requests() => {
                format!("(method and_then (method request {ctx}) (lam ($c) (field $c request)))")
            }
            None if typed.visibly_has(send.into_iter().chain([update]), Effects::REQUEST) => {
                format!("(method request {ctx})")
            }
            _ => "(variant None ())".into(),
        };
        let text = format!(
            "(block (let $old {p}) (block #0 (unit)) (call {REQUESTED} $old {p} {request}) {})",
            site.result(&parameters)
        );
        *body = Expr { at: body.at, ..template(&text, &[body]) };
    }
    Ok(())
}

/// The text of `state` in this view of the extension, which hides what a restart has overwritten.
fn in_view(algorithm: &Algorithm, view: &str, state: &str) -> String {
    match algorithm.function(view) {
        Some(_) => format!("(call {view} {state})"),
        None => state.into(),
    }
}

/// The text of the condition that a round neither answers the pending operation nor changes it.
fn goes_on(old: &str, new: &str) -> String {
    format!(
        "(op && (op == (method pending {new}) (method pending {old})) \
         (method is_none (method answer {old} {new})))"
    )
}

/// It is called before the restart.
fn repeats(algorithm: &Algorithm) -> Function {
    let old = in_view(algorithm, AFTER, "old");
    let new = in_view(algorithm, AFTER, "new");
    function(&format!(
        "(fn repeats (old new request) (op && (op && (method is_some request) \
         (op == request (method pending {old}))) {}))",
        goes_on(&old, &new)
    ))
}

/// A restart may end an operation, and start none.
fn requested(algorithm: &Algorithm) -> Function {
    let between = in_view(algorithm, BETWEEN, "new");
    let after = in_view(algorithm, AFTER, "new");
    let goes_on = goes_on(&in_view(algorithm, AFTER, "old"), "between");
    let condition = format!(
        "(block (let between {between}) \
         (let now (method pending between)) (let left (method pending {after})) \
         (let is_asked (op || (op || (method is_none now) (op == now request)) {goes_on})) \
         (op && is_asked (op || (method is_none left) (op == left now))))"
    );

    // Reports point to `pending`.
    let mut at = Pos::default();
    if let Some(Ok(pending)) = algorithm.function("pending").map(|it| &it.body) {
        pending.walk(&mut |e| at = if at.line == 0 { e.at } else { at });
    }
    Function { name: REQUESTED.into(), ..assertion_at(at, "(old new request)", &condition) }
}

/// A function with these parameters that asserts `condition`. Reports show the place `at`.
fn assertion_at(at: Pos, params: &str, condition: &str) -> Function {
    let mut assertion =
        function(&format!("(fn assertion {params} (if {condition} (unit) (call $assertion)))"));
    if let Ok(body) = &mut assertion.body {
        body.walk_mut(&mut |e| {
            if is_assertion(e) {
                e.at = at;
            }
        });
    }
    assertion
}

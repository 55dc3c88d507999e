//! The rules that make every signature valid by construction: only the library builds its types,
//! and the key of a process only grows.
//!
//! Example: `p.key = SigningKey::new()` is refused, because the tools would forget signatures that
//! a faulty process still has.

use super::{Constructor, Resolution, Typed};
use crate::sorts::SortError;
use heardof_model::Sort;
use heardof_model::ir::{Algorithm, Expr, ExprNode, Function, Pat, Pos};
use heardof_model::signatures::is_library;

/// Fails at the first use of signatures that could forge or forget one.
pub(super) fn check(
    algorithm: &Algorithm,
    resolution: &Resolution<'_>,
    typed: &Typed,
) -> Result<(), SortError> {
    if !resolution.structs.values().any(Sort::is_of_signatures) {
        return Ok(());
    }
    let error = |function: &Function, at, message: &str| SortError {
        function: function.name.clone(),
        at,
        message: message.into(),
    };
    if let Some(message) = misplaced(algorithm, typed) {
        return Err(error(
            &algorithm.init,
            algorithm.init.body.as_ref().map_or(Pos::default(), |body| body.at),
            message,
        ));
    }
    for function in algorithm
        .all_functions()
        .filter(|function| !is_library(&function.name, resolution.structs.values()))
    {
        let body = match &function.body {
            Ok(body) => body,
            Err(_) if algorithm.specs.iter().any(|spec| std::ptr::eq(&spec.function, function)) => {
                continue;
            }
            Err(_) => {
                return Err(error(
                    function,
                    Pos::default(),
                    "an algorithm with signatures cannot have this `#[native]` function",
                ));
            }
        };
        let mut first = None;
        body.walk(&mut |e| {
            first = first.or_else(|| Some((e.at, fault(algorithm, resolution, function, e)?)))
        });
        if let Some((at, message)) = first {
            return Err(error(function, at, message));
        }
    }
    Ok(())
}

fn has_key(sort: &Sort) -> bool {
    sort.any(&|part| part.as_signing_key().is_some())
}

/// What is wrong with the places of the library's types among those of the algorithm.
fn misplaced(a: &Algorithm, typed: &Typed) -> Option<&'static str> {
    let keys: Vec<_> = a.fields.iter().filter(|field| has_key(&field.sort)).collect();
    let statements: Vec<Sort> = a
        .rounds
        .iter()
        .map(|round| &round.message)
        .chain([&a.state])
        .flat_map(Sort::statements)
        .collect();
    if [&a.input, &a.parameters, &a.request].into_iter().any(Sort::has_signatures) {
        Some(
            "inputs, parameters and requests cannot have signatures, because nothing verifies \
             them; pass the statement",
        )
    } else if typed.constructs(&typed.faults, Constructor::ValueFaults) {
        Some("signatures do not work with value faults; write `Faults::Byzantine`")
    } else if a.rounds.iter().any(|round| has_key(&round.message)) {
        Some("a message cannot have a `SigningKey`; send the result of `sign`")
    } else if keys.len() > 1
        || keys.iter().any(|key| key.sort.as_signing_key().is_none() || key.output || key.ghost)
    {
        Some(
            "a `SigningKey` must be one field of the state, without `#[output]` or `#[ghost]`; \
             sign an enum for several kinds of statement",
        )
    } else if statements.iter().any(|statement| *statement != statements[0]) {
        Some("all signatures of an algorithm must have one type of statement; sign an enum")
    } else {
        None
    }
}

/// What is wrong with the node `e` of a user's function.
fn fault(
    algorithm: &Algorithm,
    resolution: &Resolution<'_>,
    function: &Function,
    e: &Expr,
) -> Option<&'static str> {
    let sort_of = |e: &Expr| resolution.sort(resolution.ty(e.unascribed())?);
    let is_private = |name: &str| resolution.structs.get(name).is_some_and(Sort::is_of_signatures);
    let patterns: Vec<&Pat> = match &e.node {
        ExprNode::Let(pattern, _) | ExprNode::LetCond(pattern, _) => vec![pattern],
        ExprNode::Match(_, arms) => arms.iter().map(|arm| &arm.pat).collect(),
        ExprNode::Lambda(closure) => closure.params.iter().map(|(pattern, _)| pattern).collect(),
        _ => vec![],
    };
    let opens = match &e.node {
        ExprNode::Struct(name, ..) => is_private(name),
        ExprNode::Field(of, _) => sort_of(of).is_some_and(|sort| sort.is_of_signatures()),
        _ => patterns.into_iter().any(|pattern| names_struct(pattern, &is_private)),
    };
    if opens {
        return Some(
            "the fields of `Signed`, `Certificate` and `SigningKey` are private; call their \
             methods",
        );
    }
    let mut changed_keys = resolution
        .changed(e)
        .into_iter()
        .filter(|place| sort_of(place).is_some_and(|sort| has_key(&sort)))
        .peekable();
    if changed_keys.peek().is_some() && resolution.helper(e).is_none() {
        return Some(
            "this replaces the `SigningKey`, which only `sign` may change; assign the other \
             fields one by one",
        );
    }
    let is_update = algorithm.rounds.iter().any(|round| std::ptr::eq(&round.update, function));
    let live = if is_update { vec![0] } else { function.changed_parameters() };
    let is_live = |place: &Expr| {
        let binder = resolution.uses.get(&std::ptr::from_ref(root(place)));
        live.iter()
            .filter_map(|k| function.params.get(*k))
            .any(|name| binder == Some(&name.as_ptr()))
    };
    (!changed_keys.all(is_live)).then_some(
        "only the key in the state of `update` can sign, not a copy; sign in `update`, and keep \
         the result",
    )
}

/// The variable of which `place` is a field, at any depth.
fn root(place: &Expr) -> &Expr {
    match &place.unascribed().node {
        ExprNode::Field(of, _) => root(of),
        _ => place.unascribed(),
    }
}

fn names_struct(pattern: &Pat, test: &dyn Fn(&str) -> bool) -> bool {
    match pattern {
        Pat::Wild | Pat::Bind(_) | Pat::Nat(_) | Pat::Bool(_) => false,
        Pat::At(_, inner) => names_struct(inner, test),
        Pat::Tuple(parts) | Pat::Or(parts) => parts.iter().any(|part| names_struct(part, test)),
        Pat::Struct(name, _) if test(name) => true,
        Pat::Struct(_, fields) | Pat::Variant(_, fields) => {
            fields.iter().any(|(_, part)| names_struct(part, test))
        }
    }
}

//! Where the nondeterministic operations and iterators may stand. The tools explore them only
//! there, so every other place is an error.
//!
//! Example: `ctx.choose_from(..)` in `send` is refused, because every tool computes a message once
//! for the sender's state.

use super::{Builtin, Effects, Expr, Function, Node, Typed};
use crate::sorts::SortError;

/// Fails at the first misplaced operation.
pub(super) fn check(typed: &Typed) -> Result<(), SortError> {
    let is_among = |function: &Function, list: &[&Function]| {
        list.iter().any(|other| std::ptr::eq(*other, function))
    };
    let helpers: Vec<&Function> = typed.helpers.iter().collect();
    let updates: Vec<&Function> = typed.rounds.iter().map(|round| &round.update).collect();
    let choosing = choosing_helpers(typed);
    let choice_in = |e| first(e, &|part| chooses(part, &choosing));
    for function in typed.all_functions() {
        let Ok(body) = &function.body else { continue };
        let refuse = |e: &Expr, message: &str| {
            Err(SortError { function: function.name.clone(), at: e.at, message: message.into() })
        };
        if let Some(call) = choice_in(body)
            .filter(|_| !is_among(function, &updates) && !is_among(function, &helpers))
        {
            return refuse(
                call,
                "only `update` may call `choose_from`; choose in the round before, and keep the \
                 result in the state",
            );
        }
        let closure =
            first(body, &|e| e.closure().is_some() && e.any(&|part| chooses(part, &choosing)));
        if let Some(call) = closure.and_then(choice_in) {
            return refuse(
                call,
                "a closure must not call `choose_from`; choose before it with `let`, or use `if \
                 let`",
            );
        }
        if let Some(call) = first(
            body,
            &|e| matches!(&e.node, Node::For(repeated) if repeated.body.any(&|part| chooses(part, &choosing))),
        ) {
            return refuse(call, "a loop must not call `choose_from`; choose before it with `let`");
        }
        if let Some(iterator) =
            first(body, &is_stray_iterator).or(Some(body).filter(|body| is_iterator(body)))
        {
            return refuse(
                iterator,
                "an iterator must be consumed where it is made; write the chain there, or \
                 `collect` it into a `Vec`",
            );
        }
        if let Some(key) =
            first(body, &|e| matches!(e.node, Node::Construct(super::expand::REVERSED, ..)))
        {
            return refuse(
                key,
                "`Reverse` is outside the subset here; write it, alone or in a tuple, as the key \
                 of `sort_by_key`, `max_by_key` or `min_by_key`, or on both sides of a comparison",
            );
        }
        let is_coordinator = typed
            .coordinator
            .as_ref()
            .is_some_and(|coordinator| std::ptr::eq(coordinator, function));
        if let Some(call) = first(body, &|e| calls(e, Effects::ANY_COORDINATOR))
            && !(is_coordinator && is_whole_body(call, body, function))
        {
            return refuse(
                call,
                "`any_process` must be the whole body of `coordinator`; write \
                 `phase.any_process(n)` there",
            );
        }
    }
    Ok(())
}

fn is_iterator(e: &Expr) -> bool {
    e.ty.as_iterator().is_some()
}

/// Whether the node is an iterator but no part of a chain, or has an iterator as a child without
/// continuing its chain.
fn is_stray_iterator(e: &Expr) -> bool {
    match &e.node {
        Node::Builtin(Builtin::Source(_) | Builtin::Adapter(_) | Builtin::Consumer(_), _) => {
            let item = e.ty.as_iterator().unwrap_or(&e.ty);
            item.as_iterator().is_some()
        }
        Node::Block(_) | Node::Lambda(_) | Node::For(_) => false,
        _ => is_iterator(e) || e.children().into_iter().any(is_iterator),
    }
}

/// Whether the node itself calls a built-in operation with this effect.
fn calls(e: &Expr, effect: Effects) -> bool {
    matches!(e.node, Node::Builtin(op, _) if op.effects().contains(effect))
}

/// Whether the node is a choice, or calls one of the `choosing` helpers.
fn chooses(e: &Expr, choosing: &[bool]) -> bool {
    calls(e, Effects::CHOICE) || matches!(e.node, Node::Call(callee, _) if choosing[callee.index])
}

/// For each helper, whether its source or that of a callee has a choice.
fn choosing_helpers(typed: &Typed) -> Vec<bool> {
    let has_choice = |helper: &Function| {
        helper.effects().contains(Effects::CHOICE) && typed.visibly_has([helper], Effects::CHOICE)
    };
    typed.helpers.iter().map(has_choice).collect()
}

/// The first node at or below `e` that satisfies `test`.
fn first<'a>(e: &'a Expr, test: &dyn Fn(&Expr) -> bool) -> Option<&'a Expr> {
    if test(e) { Some(e) } else { e.children().into_iter().find_map(|child| first(child, test)) }
}

/// Whether `body` is just `call`, with the first two parameters of the function as its operands.
fn is_whole_body(call: &Expr, body: &Expr, function: &Function) -> bool {
    match &body.node {
        Node::Block(statements) => {
            matches!(statements.as_slice(), [only] if is_whole_body(call, only, function))
        }
        Node::Builtin(_, operands) => {
            std::ptr::eq(call, body)
                && operands
                    .iter()
                    .zip(&function.params)
                    .all(|(operand, param)| operand.variable() == Some(param))
        }
        _ => false,
    }
}

//! Recognises the code that expansions and `assert!` leave in the typed program. The names of
//! temporaries begin with `$`.

use super::layout::Doc;
use crate::typed::{Effects, Expr, Node, PanicOp, Pattern, Variable};

/// How a statement is printed.
pub(super) enum Shown {
    Hidden,
    As(Doc),
    AsItIs,
}

pub(super) fn is_temporary(variable: &Variable) -> bool {
    variable.name.starts_with('$')
}

/// The name of a variable, without the mark of a temporary.
pub(super) fn written(variable: &Variable) -> String {
    variable.name.trim_start_matches('$').into()
}

/// Whether the first of these statements does nothing but compute a result that their block
/// discards, or test that a place exists.
pub(super) fn is_discarded(statements: &[Expr]) -> bool {
    match &statements[0].node {
        _ if statements[0].effects().contains(Effects::ASSIGNS) => false,
        Node::Let(Pattern::Bind(name), value)
            if is_temporary(name) || value.call_of(PanicOp::Unwrap).is_some() =>
        {
            statements[1..].iter().all(|later| later.variable().is_some() || !later.mentions(name))
        }
        Node::Var(name) => is_temporary(name),
        _ => statements.len() > 1 && statements[0].call_of(PanicOp::Unwrap).is_some(),
    }
}

/// The condition, if `e` is `assert!(condition)`.
pub(super) fn asserted(e: &Expr) -> Option<&Expr> {
    let Node::If(condition, _, otherwise) = &e.node else { return None };
    otherwise.call_of(PanicOp::Assertion).map(|_| &**condition)
}

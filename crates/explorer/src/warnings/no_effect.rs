//! Finds statements that compute a value, drop it, and change nothing.
//!
//! Example: `p.leader == true;` compares where its author meant to assign.

use super::Warning;
use heardof_core::ir::{Algorithm, Expr, ExprNode, Op};
use heardof_core::typed::{Builtin, Derived, Resolution, StdOption, Ty};
use std::collections::BTreeSet;

pub(super) fn statements(algorithm: &Algorithm, resolution: &Resolution<'_>) -> Vec<Warning> {
    let mut warnings = vec![];
    for function in algorithm.all_functions() {
        let Ok(body) = &function.body else { continue };
        let mut warn = |statement: &Expr, help| {
            let message = format!("a statement of `{}` has no effect", function.name);
            warnings.push(Warning { at: statement.at, message, help });
        };

        body.walk(&mut |e| match &e.node {
            ExprNode::Set(place, value) if is_same_place(place, value) => {
                warn(e, "it assigns a value to itself");
            }
            ExprNode::Block(all) if let Some((_, statements)) = all.split_last() => {
                // A statement that the translation adds has the position of its block.
                for statement in statements.iter().filter(|statement| statement.at != e.at) {
                    if let Some(help) = dropped_value(statement.unascribed(), resolution)
                        && !statement.any(&|part| !resolution.changed(part).is_empty())
                        && !asserts(statement, algorithm, resolution)
                    {
                        warn(statement, help);
                    }
                }
            }
            _ => {}
        });
    }
    warnings
}

/// The hint for a statement that has a value.
fn dropped_value(statement: &Expr, resolution: &Resolution<'_>) -> Option<&'static str> {
    Some(match (&statement.node, resolution.ty(statement)?) {
        (_, Ty::Outbox(_)) => {
            "only the result of `send` is sent; return this message, or reach several processes \
             with `to_all` or `each`"
        }
        (ExprNode::Op(Op::Eq, ..), _) => "`==` compares; write `=` to assign",
        // The translations of `?` and of mutable references leave such statements.
        (ExprNode::Var(_) | ExprNode::Field(..) | ExprNode::Index(..), _) | (_, Ty::Var(_)) => {
            return None;
        }
        (ExprNode::Method(name, ..), _) if name == "$slice" => return None,
        (_, Ty::Unit) => return None,
        (_, ty) if ty.as_iterator().is_some() => "an iterator is lazy; write a `for` loop",
        _ => "it computes a new value and drops it; assign or return the value",
    })
}

/// Whether the statement is there for its panic: an `unwrap`, or a call of a helper that asserts.
fn asserts(statement: &Expr, algorithm: &Algorithm, resolution: &Resolution<'_>) -> bool {
    if resolution.derived(statement.unascribed()) == Some(Derived::Option(StdOption::Unwrap)) {
        return true;
    }

    let mut pending = vec![statement];
    let mut seen = BTreeSet::new();
    while let Some(e) = pending.pop() {
        if matches!(resolution.builtin(e), Some(Builtin::Panic(_))) {
            return true;
        }
        if let Some(name) = resolution.helper(e).filter(|name| seen.insert(*name)) {
            let helper = algorithm.functions.iter().find(|helper| helper.name == name);
            pending.extend(helper.and_then(|helper| helper.body.as_ref().ok()));
        }
        pending.extend(e.children());
    }
    false
}

fn is_same_place(a: &Expr, b: &Expr) -> bool {
    match (&a.node, &b.node) {
        (ExprNode::Var(a), ExprNode::Var(b)) => a == b,
        (ExprNode::Field(a, first), ExprNode::Field(b, second)) => {
            first == second && is_same_place(a, b)
        }
        _ => false,
    }
}

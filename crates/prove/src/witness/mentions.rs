//! The constants and fields that some functions mention, also through helpers. They direct the
//! search to the sizes and rounds at which an assumption may change.
//!
//! Example: `s[i].age < 60 * 60` mentions the field `age` and the constants 60 and 3600.

use heardof_core::ir::Op;
use heardof_core::typed::{Expr, Function, Node, Typed};
use std::collections::BTreeSet;

#[derive(Default)]
pub(super) struct Mentions {
    pub(super) constants: BTreeSet<u64>,
    pub(super) fields: BTreeSet<String>,
}

impl Mentions {
    pub(super) fn of<'t>(typed: &'t Typed, mut pending: Vec<&'t Function>) -> Mentions {
        let mut found = Mentions::default();
        let mut called = BTreeSet::new();
        while let Some(function) = pending.pop() {
            let Ok(body) = &function.body else { continue };
            body.walk(&mut |e| match &e.node {
                Node::Field(_, member) => _ = found.fields.insert(member.name.to_string()),
                Node::Call(callee, _) if called.insert(callee.index) => {
                    pending.push(typed.function(*callee))
                }
                _ => found.constants.extend(constant(e)),
            });
        }
        found
    }
}

/// The value of a calculation with literals.
fn constant(e: &Expr) -> Option<u64> {
    match &e.node {
        Node::Nat(k) => Some(*k),
        Node::Op(Op::Add, a, b) => constant(a)?.checked_add(constant(b)?),
        Node::Op(Op::Sub, a, b) => constant(a)?.checked_sub(constant(b)?),
        Node::Op(Op::Mul, a, b) => constant(a)?.checked_mul(constant(b)?),
        Node::Op(Op::Div, a, b) => constant(a)?.checked_div(constant(b)?),
        _ => None,
    }
}

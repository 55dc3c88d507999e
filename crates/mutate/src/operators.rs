//! The mutation operators: each looks at one node and proposes nodes to stand in its place.

mod collections;
mod conditions;
mod mailbox;
mod statements;
mod values;

use super::scope::Scope;
use heardof_core::ir::{Expr, ExprNode, Op};
use heardof_core::typed::Ty;

/// Where a node stands, beside its names.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Role {
    /// The body of the function.
    Body,
    /// Inside a message or the right side of an assignment, outside closures.
    Value,
    /// The left side of an assignment.
    Place,
    /// An operand of a longer chain of the same connective.
    Link(Op),
    /// Anywhere else.
    Other,
}

/// A proposal.
#[derive(Clone, Debug)]
pub(crate) struct Change {
    /// The operator's name: part of the id.
    pub operator: &'static str,
    /// What changes, short: the rest of the id.
    pub change: String,
    /// What changes, in words.
    pub words: String,
    /// What stands in the node's place.
    pub new: ExprNode,
    /// What descriptions show before and after, if not the whole node.
    pub shown: Option<(String, String)>,
}

/// Everything that the operators propose for one node, in a fixed order.
pub(crate) fn propose(e: &Expr, role: Role, scope: &Scope<'_>) -> Vec<Change> {
    let mut out = vec![];
    conditions::propose(e, role, scope, &mut out);
    mailbox::propose(e, scope, &mut out);
    statements::propose(e, role, scope, &mut out);
    values::propose(e, role, scope, &mut out);
    collections::propose(e, scope, &mut out);
    out.retain(|c| c.new != e.node);
    out
}

fn change(
    operator: &'static str,
    change: impl Into<String>,
    words: impl Into<String>,
    new: ExprNode,
) -> Change {
    Change { operator, change: change.into(), words: words.into(), new, shown: None }
}

fn boxed(node: ExprNode) -> Box<Expr> {
    Box::new(Expr::new(node))
}

/// Whether `e` gives no value: it assigns, or does nothing.
fn is_statement(e: &Expr, scope: &Scope<'_>) -> bool {
    scope.ty(e) == Some(&Ty::Unit)
}

/// The operands of a chain of one connective, left to right.
fn operands<'e>(e: &'e Expr, op: Op, out: &mut Vec<&'e Expr>) {
    match &e.node {
        ExprNode::Op(found, a, b) if *found == op => {
            operands(a, op, out);
            operands(b, op, out);
        }
        _ => out.push(e),
    }
}

/// The chain of these operands; `None` if there are none.
fn chained(parts: impl IntoIterator<Item = Expr>, op: Op) -> Option<Expr> {
    parts
        .into_iter()
        .reduce(|a, b| Expr { at: a.at, node: ExprNode::Op(op, Box::new(a), Box::new(b)) })
}

/// Whether a `let` stands in the condition `e` outside closures.
fn has_let(e: &Expr) -> bool {
    match &e.node {
        ExprNode::LetCond(..) => true,
        ExprNode::Op(Op::And | Op::Or, a, b) => has_let(a) || has_let(b),
        _ => false,
    }
}

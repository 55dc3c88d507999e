//! Builds nodes of the source IR from operations and constructors, for tools that generate or edit
//! algorithms.

use super::Constructor;
use heardof_builtins::Builtin;
use heardof_model::ir::{Expr, ExprNode};

/// A call of `op`. `args` start with the receiver if it has one.
///
/// # Panics
/// If the receiver is missing.
pub fn call(op: impl Into<Builtin>, args: impl IntoIterator<Item = Expr>) -> ExprNode {
    let (op, mut args) = (op.into(), args.into_iter());
    match op.signature().receiver {
        Some(_) => ExprNode::Method(
            op.name().into(),
            Box::new(args.next().expect("a method has a receiver")),
            args.collect(),
        ),
        None => ExprNode::Call(op.name().into(), args.collect()),
    }
}

/// `Some(value)` or `None`.
pub fn option(value: Option<Expr>) -> ExprNode {
    match value {
        Some(value) => {
            ExprNode::Variant(Constructor::Some.name().into(), vec![("0".into(), value)])
        }
        None => ExprNode::Variant(Constructor::None.name().into(), vec![]),
    }
}

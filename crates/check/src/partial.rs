//! Which nodes of the typed program can panic: `a - b` can, and `ho.n() - ho.min_len()` cannot.

use heardof_core::ir::Op;
use heardof_core::typed::{Expr, HeardOfOp, Node, SetOp, Ty};

/// Whether `e` is a number of processes, and so at most n.
fn counts_processes(e: &Expr) -> bool {
    let is_size =
        e.call_of(SetOp::Len).is_some_and(|args| args[0].ty == Ty::Set(Box::new(Ty::Pid)));
    is_size || e.call_of(HeardOfOp::MinLen).is_some() || e.call_of(HeardOfOp::Count).is_some()
}

/// Whether the node itself can panic. Sums and products in `usize` overflow only with a very large
/// literal.
pub fn may_panic(e: &Expr) -> bool {
    match &e.node {
        Node::Op(Op::Div | Op::Rem, _, divisor) => !matches!(divisor.node, Node::Nat(1..)),
        Node::Op(Op::Sub, all, some) => {
            !(all.call_of(HeardOfOp::N).is_some() && counts_processes(some))
        }
        Node::Match(..) => true,
        Node::Op(Op::Add | Op::Mul, ..) => e.ty != Ty::Nat,
        Node::Nat(literal) => *literal > u64::from(u32::MAX),
        // A number may be a rank, or the size of a ring.
        Node::Builtin(_, args) => e.is_partial() || args.iter().any(|arg| arg.ty == Ty::Nat),
        _ => false,
    }
}

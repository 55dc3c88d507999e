//! Which nodes of the typed program can panic: `a - b` can, and `ho.n() - ho.min_len()` cannot.

use heardof_core::ir::Op;
use heardof_core::typed::{
    Builtin, ConsumerOp, ContextOp, Effects, Expr, HeardOfOp, MailboxOp, MapOp, Node, SetOp,
    SystemOp, Ty, Typed, VecOp, WordOp,
};

/// The largest literal that counts as small.
const MAX_SMALL: u64 = 255;

/// The most nodes of a small expression. A product of its six leaves is below 2^48.
const MAX_SMALL_NODES: usize = 11;

/// Whether `e` is a number of processes, and so at most n.
fn counts_processes(e: &Expr) -> bool {
    let is_size =
        e.call_of(SetOp::Len).is_some_and(|args| args[0].ty == Ty::Set(Box::new(Ty::Pid)));
    is_size || e.call_of(HeardOfOp::MinLen).is_some() || e.call_of(HeardOfOp::Count).is_some()
}

/// Whether the node itself can panic. Sums and products in `usize` overflow only with a very large
/// literal.
pub(crate) fn may_panic(e: &Expr) -> bool {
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

/// Whether the node is a sum or a product of anything but a few small literals, sizes and
/// parameters.
pub(crate) fn may_overflow(e: &Expr) -> bool {
    matches!(e.node, Node::Op(Op::Add | Op::Mul, ..)) && !is_small(e)
}

/// Whether a `usize` may get near the end of its type in a short run. A counter does not.
pub(crate) fn has_large_numbers(typed: &Typed) -> bool {
    use WordOp::{And, Cast, CheckedSub, CountOnes, Or, ShiftRight, Xor};

    let is_large = |e: &Expr| match &e.node {
        Node::Nat(literal) => *literal > u64::from(u16::MAX),
        Node::Builtin(Builtin::Word(And | Or | Xor | ShiftRight | CheckedSub | CountOnes), _) => {
            false
        }
        Node::Builtin(Builtin::Word(Cast), args) => {
            e.ty == Ty::Nat && !matches!(args[0].ty, Ty::Bool | Ty::Word("u8" | "u16"))
        }
        Node::Builtin(Builtin::Word(_), args) => args[0].ty == Ty::Nat,
        _ => false,
    };

    let steps = typed.reachable(typed.round_functions().chain([&typed.init]));
    typed.reachable(typed.all_functions()).into_iter().any(|body| body.any(&is_large))
        || steps.into_iter().any(|body| multiplies(body, false))
}

/// Whether `e` has a `usize` that may double in every round. A sum or a small multiple that
/// `is_compared` at once is not stored.
fn multiplies(e: &Expr, is_compared: bool) -> bool {
    let grows = match &e.node {
        _ if e.ty != Ty::Nat => false,
        Node::Op(Op::Mul, a, b) if is_compared => !is_small(a) && !is_small(b),
        Node::Op(Op::Mul, ..) => !is_small(e),
        Node::Op(Op::Add, a, b) => !is_compared && !is_small(a) && !is_small(b),
        _ => e.call_of(ConsumerOp::Sum).is_some(),
    };
    let compares = matches!(e.node, Node::Op(..)) && (is_compared || e.ty == Ty::Bool);
    grows || e.children().into_iter().any(|child| multiplies(child, compares))
}

fn is_small(e: &Expr) -> bool {
    fn nodes(e: &Expr) -> Option<usize> {
        match &e.node {
            Node::Nat(..=MAX_SMALL) => Some(1),
            Node::Op(Op::Add | Op::Mul, a, b) => Some(nodes(a)? + nodes(b)? + 1),
            Node::Field(of, _) if of.node.own_effects() == Effects::PARAMETERS => Some(1),
            Node::Builtin(
                Builtin::Context(ContextOp::N)
                | Builtin::System(SystemOp::N | SystemOp::Count)
                | Builtin::HeardOf(HeardOfOp::N | HeardOfOp::MinLen | HeardOfOp::Count)
                | Builtin::Mailbox(MailboxOp::Len | MailboxOp::Count)
                | Builtin::Set(SetOp::Len | SetOp::Count)
                | Builtin::Map(MapOp::Len)
                | Builtin::Vec(VecOp::Len),
                _,
            ) => Some(1),
            _ => None,
        }
    }
    nodes(e).is_some_and(|nodes| nodes <= MAX_SMALL_NODES)
}

//! The operations that have a result for all operands. Whatever is not listed here may panic.
//!
//! Example: `p.term + 1` is total, because no run is long enough for an overflow. The sum
//! `p.first.unwrap_or(u64::MAX) + 1` is not.

use super::forged::ForgedNumbers;
use super::{AdapterOp, Builtin, ConsumerOp, Expr, FunctionOp, MailboxOp, NewOp, Node, PhaseOp};
use super::{PidOp, Ty, VecOp, WordOp};
use heardof_model::ir::Op;

/// Judges the nodes of one typed program, which must not be moved.
pub(super) struct Totality {
    unbounded: ForgedNumbers,
}

impl Totality {
    /// `unbounded` are the numbers that may be anywhere in the range of their type.
    pub(super) fn new(unbounded: ForgedNumbers) -> Totality {
        Totality { unbounded }
    }

    /// Whether the node itself cannot panic. Its operands, and the functions that it calls, may.
    pub(super) fn is_total(&self, e: &Expr) -> bool {
        match &e.node {
            Node::Op(Op::Add, ..) => {
                matches!(e.ty, Ty::Nat | Ty::Word("u64")) && self.unbounded.operands(e).is_none()
            }
            Node::Op(op, ..) => {
                matches!(op, Op::And | Op::Or | Op::Eq | Op::Ne | Op::Lt | Op::Le | Op::Gt | Op::Ge)
            }
            Node::Builtin(op, _) => is_total_builtin(*op) && !self.unbounded.decides_size(e),
            Node::Index(..) => false,
            Node::Nat(_)
            | Node::Bool(_)
            | Node::Unit
            | Node::Var(_)
            | Node::Field(..)
            | Node::Call(..)
            | Node::Not(_)
            | Node::Lambda(_)
            | Node::Construct(..)
            | Node::Tuple(_)
            | Node::If(..)
            | Node::LetCond(..)
            | Node::Match(..)
            | Node::Block(_)
            | Node::Let(..)
            | Node::Set(..)
            | Node::For(_) => true,
        }
    }
}

fn is_total_builtin(op: Builtin) -> bool {
    match op {
        Builtin::Context(_)
        | Builtin::Option(_)
        | Builtin::Set(_)
        | Builtin::Map(_)
        | Builtin::Integer(_)
        | Builtin::Value(_) => true,
        Builtin::Function(op) => op != FunctionOp::PhaseNew,
        Builtin::Mailbox(op) => op != MailboxOp::MeanRanked,
        Builtin::Phase(op) => matches!(op, PhaseOp::Number | PhaseOp::IsFirst),
        Builtin::Pid(op) => op == PidOp::Index,
        Builtin::New(op) => op == NewOp::Vec,
        Builtin::Word(op) => {
            use WordOp::{And, Cast, CheckedAdd, CheckedMul, CheckedSub, CountOnes, Not, Or, Xor};
            use WordOp::{SaturatingAdd, SaturatingMul, WrappingAdd, WrappingMul, WrappingSub};
            matches!(op, And | Or | Xor | Not | Cast | CountOnes)
                || matches!(op, CheckedAdd | CheckedSub | CheckedMul)
                || matches!(op, SaturatingAdd | SaturatingMul)
                || matches!(op, WrappingAdd | WrappingSub | WrappingMul)
        }
        Builtin::Vec(op) => {
            use VecOp::{Concat, Get, Last, Len, Sorted, StartsWith};
            matches!(op, Len | Get | Last | StartsWith | Concat | Sorted)
        }
        Builtin::Source(_) => true,
        Builtin::Adapter(op) => op != AdapterOp::StepBy,
        Builtin::Consumer(op) => op != ConsumerOp::Sum,
        Builtin::Panic(_) | Builtin::System(_) | Builtin::HeardOf(_) => false,
    }
}

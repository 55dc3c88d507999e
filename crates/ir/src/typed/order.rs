//! Which iterators follow the order of process ids, and which operations panic by design.
//!
//! Example: `mailbox.values().filter(..)` yields in the order of the senders, so renaming the
//! processes permutes its items. It does not permute those of `p.log.iter()`.

use super::{
    AdapterOp, Builtin, ConsumerOp, Expr, NewOp, Node, SourceOp, Ty, Typed, VecOp, WordOp,
};
use heardof_model::Sort;

impl Typed {
    /// Whether a value of this type may contain a process id.
    pub fn may_hold_pid(&self, ty: &Ty) -> bool {
        self.sort(ty).is_none_or(|sort| sort.any(&|sort| *sort == Sort::Pid))
    }

    /// Whether `e` is an iterator, or a closure that returns one, whose order depends on the
    /// numbering of the processes.
    pub fn follows_pids(&self, e: &Expr) -> bool {
        let Node::Builtin(Builtin::Source(source), args) = &e.node else {
            let is_unknown = matches!(e.node, Node::Var(_) | Node::Field(..) | Node::Call(..));
            return e.ty.as_iterator().is_some()
                && (is_unknown || e.children().into_iter().any(|child| self.follows_pids(child)));
        };
        match (source, &args[0].ty) {
            (SourceOp::Range | SourceOp::RangeInclusive | SourceOp::Vec | SourceOp::Option, _) => {
                false
            }
            (SourceOp::Set | SourceOp::Map, Ty::Set(key) | Ty::Map(key, _)) => {
                self.may_hold_pid(key)
            }
            (SourceOp::Set | SourceOp::Map | SourceOp::Mailbox, _) => true,
        }
    }

    /// Whether `e`, or a function that it calls, has a node that satisfies `test`.
    pub fn reaches(&self, e: &Expr, test: &dyn Fn(&Expr) -> bool) -> bool {
        let mut callees = vec![];
        e.walk(&mut |e| {
            callees.extend(if let Node::Call(callee, _) = e.node {
                Some(self.function(callee))
            } else {
                None
            })
        });
        e.any(test) || self.reachable(callees).into_iter().any(|body| body.any(test))
    }
}

impl Expr {
    /// Whether the node is an operation on sequences, iterators or words that panics for some
    /// arguments, or a panic itself.
    pub fn is_partial(&self) -> bool {
        matches!(
            self.node,
            Node::Builtin(
                Builtin::Panic(_)
                    | Builtin::Vec(VecOp::At | VecOp::Slice | VecOp::With)
                    | Builtin::Word(WordOp::ShiftLeft | WordOp::ShiftRight | WordOp::Pow)
                    | Builtin::New(NewOp::Pid)
                    | Builtin::Adapter(AdapterOp::StepBy)
                    | Builtin::Consumer(ConsumerOp::Sum),
                _
            )
        )
    }
}

//! Ranges, slices, loops, iterator chains, and operations that have an opposite.

use super::{Change, Scope, boxed, change};
use heardof_core::ir::{Expr, ExprNode, Op};
use heardof_core::typed::source::call;
use heardof_core::typed::{
    AdapterOp, Builtin, ConsumerOp, Derived, IntegerOp, SourceOp, StdIterator, StdVec, ValueOp,
    VecOp, WordOp,
};

/// An operation of either table.
#[derive(Clone, Copy, PartialEq)]
enum Operation {
    Primitive(Builtin),
    Derived(Derived),
}

impl Operation {
    fn name(self) -> &'static str {
        match self {
            Operation::Primitive(op) => op.name(),
            Operation::Derived(op) => op.name(),
        }
    }
}

/// Operations with the same signature that are mistaken for each other.
const OPPOSITES: [(Operation, Operation); 10] = {
    use Builtin::{Consumer, Source, Value, Word};
    use Operation::{Derived as D, Primitive as P};
    [
        (P(Consumer(ConsumerOp::All)), P(Consumer(ConsumerOp::Any))),
        (P(Consumer(ConsumerOp::Max)), P(Consumer(ConsumerOp::Min))),
        (P(Consumer(ConsumerOp::MaxByKey)), P(Consumer(ConsumerOp::MinByKey))),
        (P(Consumer(ConsumerOp::Next)), P(Consumer(ConsumerOp::Last))),
        (P(Value(ValueOp::Max)), P(Value(ValueOp::Min))),
        (P(Word(WordOp::And)), P(Word(WordOp::Or))),
        (P(Word(WordOp::ShiftLeft)), P(Word(WordOp::ShiftRight))),
        (P(Source(SourceOp::Range)), P(Source(SourceOp::RangeInclusive))),
        (P(Builtin::Vec(VecOp::Last)), D(Derived::Vec(StdVec::First))),
        (D(Derived::Iterator(StdIterator::Position)), D(Derived::Iterator(StdIterator::Rposition))),
    ]
};

pub(super) fn propose(e: &Expr, scope: &Scope<'_>, out: &mut Vec<Change>) {
    if let ExprNode::For { source, body, until } = &e.node {
        return repetition(source, body, until.is_some(), out);
    }
    let Some(op) =
        scope.builtin(e).map(Operation::Primitive).or(scope.derived(e).map(Operation::Derived))
    else {
        return;
    };
    opposite(e, op, out);
    for (k, what) in positions(op) {
        off_by_one(e, *k, what, out);
    }
    let operands = e.children();
    match op {
        Operation::Primitive(Builtin::Adapter(
            AdapterOp::Filter
            | AdapterOp::Take
            | AdapterOp::Skip
            | AdapterOp::TakeWhile
            | AdapterOp::SkipWhile
            | AdapterOp::Rev,
        )) => out.push(change(
            "adapter",
            format!("drop {}", op.name()),
            format!("`{}` is dropped", op.name()),
            operands[0].node.clone(),
        )),
        Operation::Primitive(Builtin::Vec(VecOp::StartsWith)) => {
            let swapped = call(VecOp::StartsWith, operands.into_iter().rev().cloned());
            out.push(change("prefix", "swap", "the other sequence is the prefix", swapped));
        }
        _ => {}
    }
}

fn opposite(e: &Expr, op: Operation, out: &mut Vec<Change>) {
    let Some((_, other)) =
        OPPOSITES.into_iter().flat_map(|(a, b)| [(a, b), (b, a)]).find(|(own, _)| *own == op)
    else {
        return;
    };
    let mut new = e.node.clone();
    if let ExprNode::Call(name, _) | ExprNode::Method(name, ..) = &mut new {
        *name = other.name().into();
    }
    let [from, to] = [op, other].map(|op| crate::surface::operator(op.name()).unwrap_or(op.name()));
    out.push(change(
        "opposite",
        format!("{from} to {to}"),
        format!("`{from}` becomes `{to}`"),
        new,
    ));
}

/// The operands of `op` that are positions or lengths, each with its role.
fn positions(op: Operation) -> &'static [(usize, &'static str)] {
    match op {
        Operation::Primitive(Builtin::Source(SourceOp::Range | SourceOp::RangeInclusive)) => {
            &[(0, "start"), (1, "end")]
        }
        Operation::Primitive(Builtin::Vec(VecOp::Slice))
        | Operation::Derived(Derived::Vec(
            StdVec::GetSlice | StdVec::GetSliceInclusive | StdVec::Drain,
        )) => &[(1, "start"), (2, "end")],
        Operation::Derived(Derived::Vec(
            StdVec::SliceFrom | StdVec::GetSliceFrom | StdVec::DrainFrom | StdVec::SplitOff,
        )) => &[(1, "start")],
        Operation::Primitive(Builtin::Adapter(AdapterOp::Take | AdapterOp::Skip))
        | Operation::Derived(Derived::Vec(StdVec::Truncate)) => &[(1, "length")],
        Operation::Primitive(Builtin::Vec(VecOp::Get)) => &[(1, "index")],
        _ => &[],
    }
}

/// Operand `k` of `e`, one larger and one smaller.
fn off_by_one(e: &Expr, k: usize, what: &str, out: &mut Vec<Change>) {
    let operand = e.children()[k];
    // The operator `constant` changes literals.
    if matches!(operand.unascribed().node, ExprNode::Nat(_)) {
        return;
    }
    let larger = ExprNode::Op(Op::Add, Box::new(operand.clone()), boxed(ExprNode::Nat(1)));
    let smaller = call(IntegerOp::SaturatingSub, [operand.clone(), Expr::new(ExprNode::Nat(1))]);
    for (how, node) in [("larger", larger), ("smaller", smaller)] {
        let mut new = e.clone();
        new.children_mut().swap_remove(k).node = node;
        out.push(change(
            "position",
            format!("{what} {how}"),
            format!("the {what} is one {how}"),
            new.node,
        ));
    }
}

fn repetition(source: &Expr, body: &Expr, may_end_early: bool, out: &mut Vec<Change>) {
    let until = |condition: Option<bool>| ExprNode::For {
        source: Box::new(source.clone()),
        body: Box::new(body.clone()),
        until: condition.map(|truth| boxed(ExprNode::Bool(truth))),
    };
    out.push(change("loop", "drop", "a loop is dropped", ExprNode::Unit));
    out.push(change("loop", "once", "a loop ends after its first iteration", until(Some(true))));
    if may_end_early {
        out.push(change("loop", "to the end", "a loop is not left early", until(None)));
    }
}

//! What becomes of an expression from a cut to the lock-step state at its latest round, where more outputs are set.
//!
//! Expressions are compared in the order of their kind: `false` below `true`, numbers as usual, sets by inclusion, and an option that is
//! none below every other while two different values are not comparable.
//!
//! Worked example: `s[i].decision.is_some()` grows; `s[i].decision == s[j].decision` does neither, for it is true of two that are not
//! set; but where both are known to be set in the cut, both are fixed, and so is what is said of them.

use super::{Read, Reading, is_timeless, value_arguments};
use crate::ir::Op;
use crate::typed::{Builtin, Constructor, Expr, FunctionOp, Node, OptionOp, PanicOp, SetOp, SystemOp, Ty};

/// What is known of an expression.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Trend {
    /// It is at most as large in the cut as in lock-step.
    pub(super) grows: bool,
    /// It is at least as large in the cut as in lock-step.
    pub(super) shrinks: bool,
}

const FIXED: Trend = Trend { grows: true, shrinks: true };
const GROWS: Trend = Trend { grows: true, shrinks: false };
const UNKNOWN: Trend = Trend { grows: false, shrinks: false };

impl Trend {
    fn flipped(self) -> Trend {
        Trend { grows: self.shrinks, shrinks: self.grows }
    }
    fn and(self, other: Trend) -> Trend {
        Trend { grows: self.grows && other.grows, shrinks: self.shrinks && other.shrinks }
    }
    fn is_fixed(self) -> bool {
        self == FIXED
    }
}

/// The trend of an expression, where `set` are outputs known to be set in the cut.
pub(super) fn trend(reading: &Reading<'_>, e: &Expr, set: &[&Expr]) -> Trend {
    let of = |e: &Expr| trend(reading, e, set);
    if let Some(Read { process, field, .. }) = Read::of(e) {
        return match () {
            () if !of(process).is_fixed() => UNKNOWN,
            () if reading.constant.contains(field) => FIXED,
            () if !reading.once.contains_key(field) => UNKNOWN,
            () if set.contains(&e) => FIXED,
            () => GROWS,
        };
    }
    match &e.node {
        Node::Builtin(Builtin::Function(FunctionOp::Implies), _) | Node::Op(Op::And | Op::Or, ..) => of_connective(reading, e, set),
        Node::Builtin(op, args) => of_builtin(reading, *op, value_arguments(*op, args), set),
        Node::Op(op, a, b) => of_operator(*op, (a, of(a)), (b, of(b)), set),
        Node::Not(a) => of(a).flipped(),
        Node::Lambda(closure) => of(&closure.body),
        Node::If(c, a, b) if of(c).is_fixed() => of(a).and(of(b)),
        Node::Var(_) if e.ty == Ty::System => UNKNOWN,
        Node::Nat(_) | Node::Bool(_) | Node::Unit | Node::Var(_) | Node::Field(..) | Node::Construct(..) | Node::Tuple(_) => {
            only_if_fixed(e.children().into_iter().map(of))
        }
        Node::If(..) | Node::Index(..) => UNKNOWN,
        // A flat formula has none of these.
        Node::Call(..) | Node::LetCond(..) | Node::Match(..) | Node::Block(_) | Node::Let(..) | Node::Set(..) | Node::For(_) => UNKNOWN,
    }
}

fn only_if_fixed(mut parts: impl Iterator<Item = Trend>) -> Trend {
    if parts.all(Trend::is_fixed) { FIXED } else { UNKNOWN }
}

/// A conjunction grows if it stays true, so what its truth implies may be assumed for that direction. Dually, a disjunction or an
/// implication shrinks if it stays false.
fn of_connective(reading: &Reading<'_>, e: &Expr, set: &[&Expr]) -> Trend {
    let is_conjunction = matches!(e.node, Node::Op(Op::And, ..));
    let (mut known, mut parts) = (set.to_vec(), vec![]);
    operands(e, is_conjunction, &mut parts);
    parts.iter().for_each(|(part, value)| facts(part, *value, &mut known));
    let of = |set: &[&Expr]| {
        let signed = |(part, value): &(&Expr, bool)| {
            let trend = trend(reading, part, set);
            if *value == is_conjunction { trend } else { trend.flipped() }
        };
        parts.iter().map(signed).fold(FIXED, Trend::and)
    };
    let plain = of(set);
    match is_conjunction {
        _ if known.len() == set.len() => plain,
        true => Trend { grows: plain.grows || of(&known).grows, ..plain },
        false => Trend { shrinks: plain.shrinks || of(&known).shrinks, ..plain },
    }
}

/// The parts of `e`, with the values that they have exactly if `e` has `value`.
fn operands<'e>(e: &'e Expr, value: bool, out: &mut Vec<(&'e Expr, bool)>) {
    match (&e.node, value) {
        (Node::Op(Op::And, a, b), true) | (Node::Op(Op::Or, a, b), false) => {
            operands(a, value, out);
            operands(b, value, out);
        }
        (Node::Builtin(Builtin::Function(FunctionOp::Implies), args), false) => {
            operands(&args[0], true, out);
            operands(&args[1], false, out);
        }
        (Node::Not(inner), _) => operands(inner, !value, out),
        _ => out.push((e, value)),
    }
}

/// Adds the option that is set where `e` has `value`, if any.
fn facts<'e>(e: &'e Expr, value: bool, known: &mut Vec<&'e Expr>) {
    let is_some = |e: &Expr| matches!(e.node, Node::Construct(Constructor::Some, ..));
    let option = match (&e.node, value) {
        (Node::Builtin(Builtin::Option(OptionOp::IsSome | OptionOp::Is | OptionOp::IsSomeAnd), args), true)
        | (Node::Builtin(Builtin::Option(OptionOp::IsNone | OptionOp::IsNoneOr), args), false) => &args[0],
        (Node::Op(Op::Eq, a, b), true) if is_some(b) => a,
        (Node::Op(Op::Eq, a, b), true) if is_some(a) => b,
        _ => return,
    };
    if !known.contains(&option) {
        known.push(option);
    }
}

fn of_builtin(reading: &Reading<'_>, op: Builtin, args: &[Expr], set: &[&Expr]) -> Trend {
    use Builtin::{Option, Set, System};
    // A cut may reach a panic that no lock-step state reaches.
    if !is_timeless(op) || matches!(op, Builtin::Panic(PanicOp::Reached | PanicOp::Assertion)) {
        return UNKNOWN;
    }
    let mut known = set.to_vec();
    let mut trends = vec![];
    for arg in args {
        trends.push(trend(reading, arg, &known));
        // Inside these closures the receiver is set, and the parameter is its value, which is fixed.
        if matches!(op, Option(OptionOp::IsSomeAnd | OptionOp::IsNoneOr | OptionOp::Map)) {
            known.push(arg);
        }
    }
    match (op, trends.as_slice()) {
        // These are monotone in the result of the closure. `join` is not: a larger set inside `Some` is a different value.
        (
            System(SystemOp::Forall | SystemOp::Exists | SystemOp::ForallPairs | SystemOp::Count | SystemOp::Set | SystemOp::Image),
            [body],
        ) => *body,
        (Option(OptionOp::IsSome) | Set(SetOp::Len), [receiver]) => *receiver,
        (Option(OptionOp::IsNone) | Set(SetOp::IsEmpty), [receiver]) => receiver.flipped(),
        (Option(OptionOp::Is | OptionOp::Map) | Set(SetOp::Contains | SetOp::Map), [receiver, value]) if value.is_fixed() => *receiver,
        (Option(OptionOp::IsSomeAnd), [option, test]) => option.and(*test),
        (Option(OptionOp::IsNoneOr), [option, test]) => option.flipped().and(*test),
        _ => only_if_fixed(trends.into_iter()),
    }
}

fn of_operator(op: Op, (a, left): (&Expr, Trend), (b, right): (&Expr, Trend), set: &[&Expr]) -> Trend {
    // A difference that is defined in lock-step may be negative in the cut.
    let may_be_negative = |e: &Expr, trend: Trend| !trend.is_fixed() && e.any(&|e| matches!(e.node, Node::Op(Op::Sub, ..)));
    match op {
        _ if left.is_fixed() && right.is_fixed() => FIXED,
        Op::Eq | Op::Ne => {
            let (value, other, trend) = if right.is_fixed() { (b, left, right) } else { (a, right, left) };
            let equal = match value.node {
                Node::Construct(Constructor::Some, ..) if trend.is_fixed() => other,
                Node::Construct(Constructor::None, ..) => other.flipped(),
                _ if trend.is_fixed() && set.contains(&value) => other,
                _ => UNKNOWN,
            };
            if op == Op::Eq { equal } else { equal.flipped() }
        }
        // Only counts change monotonically. The order of sets and options in Rust is not the one used here.
        _ if a.ty != Ty::Nat => UNKNOWN,
        Op::Mul if may_be_negative(a, left) || may_be_negative(b, right) => UNKNOWN,
        Op::Add | Op::Mul => left.and(right),
        Op::Sub | Op::Ge | Op::Gt => left.and(right.flipped()),
        Op::Le | Op::Lt => left.flipped().and(right),
        Op::Div | Op::Rem | Op::And | Op::Or => UNKNOWN,
    }
}

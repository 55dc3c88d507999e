//! What becomes of an expression from a cut to the lock-step state at its latest round, where more
//! outputs are set and streams are longer.
//!
//! Expressions are compared in the order of their kind: `false` below `true`, numbers as usual,
//! sets and maps by inclusion, sequences as prefixes, and an option that is none below every other
//! while two different values are not comparable.
//!
//! Worked example: `s[i].decision.is_some()` grows; `s[i].decision == s[j].decision` does neither,
//! for it is true of two that are not set; but where both are known to be set in the cut, both are
//! fixed, and so is what is said of them.

use super::conditions::{Inequality, Part, measured, parts};
use super::growing::{collection, either_way, prefix_agreement};
use super::{Read, Reading, is_timeless, value_arguments};
use crate::typed::{
    AdapterOp, Builtin, Constructor, ConsumerOp, Expr, FunctionOp, MapOp, Node, OptionOp, PanicOp,
    Pattern,
};
use crate::typed::{SetOp, SourceOp, SystemOp, Ty, ValueOp, VecOp};
use heardof_model::ir::Op;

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
const SHRINKS: Trend = Trend { grows: false, shrinks: true };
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

/// What may be assumed of the cut.
#[derive(Clone, Default)]
struct Known<'e> {
    /// Options that are set.
    set: Vec<&'e Expr>,
    /// Bounds on indices.
    guards: Vec<Inequality<'e>>,
}

/// How the items of an iterator in the cut relate to those in lock-step. Each variant implies the
/// later ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Items {
    Equal,
    Prefix,
    /// Each item is there in lock-step at least as often, at any position.
    Included,
    Unknown,
}

/// The trend of a flat formula.
pub(super) fn of_formula(reading: &Reading<'_>, e: &Expr) -> Trend {
    trend(reading, e, &Known::default())
}

fn trend(reading: &Reading<'_>, e: &Expr, known: &Known<'_>) -> Trend {
    let of = |e: &Expr| trend(reading, e, known);
    if let Some(Read { process, field, .. }) = Read::of(e) {
        return match () {
            () if !of(process).is_fixed() => UNKNOWN,
            () if reading.constant.contains(field) => FIXED,
            () if reading.growing.contains_key(field) => GROWS,
            () if !reading.once.contains_key(field) => UNKNOWN,
            () if known.set.contains(&e) => FIXED,
            () => GROWS,
        };
    }
    if let Some(sequences) = prefix_agreement(e) {
        return of_prefix_agreement(sequences.map(of));
    }
    match &e.node {
        Node::Builtin(Builtin::Function(FunctionOp::Implies), _)
        | Node::Op(Op::And | Op::Or, ..) => of_connective(reading, e, known),
        Node::Builtin(Builtin::Consumer(op), args) => of_consumer(reading, *op, args, known),
        Node::Builtin(op @ (Builtin::Vec(_) | Builtin::Map(_)), args) => {
            of_collection(e, *op, args, &args.iter().map(of).collect::<Vec<_>>(), known)
        }
        Node::Builtin(op, args) => of_builtin(reading, *op, value_arguments(*op, args), known),
        // A length may be too small for the subtraction in the cut.
        Node::Op(Op::Sub, a, _) if reading.reads_growing(e) && !of(a).is_fixed() => UNKNOWN,
        Node::Op(op, a, b) => of_operator(*op, (a, of(a)), (b, of(b)), &known.set),
        Node::Not(a) => of(a).flipped(),
        Node::Lambda(closure) => of(&closure.body),
        Node::If(c, a, b) if of(c).is_fixed() => of(a).and(of(b)),
        Node::Var(_) if e.ty == Ty::System => UNKNOWN,
        Node::Field(inner, _) if collection(e) == &**inner => of(inner),
        Node::Nat(_)
        | Node::Bool(_)
        | Node::Unit
        | Node::Var(_)
        | Node::Field(..)
        | Node::LetCond(..)
        | Node::Construct(..)
        | Node::Tuple(_) => only_if_fixed(e.children().into_iter().map(of)),
        // An index that may be out of range in the cut has no trend.
        Node::Block(items) => match items.split_last() {
            Some((result, evaluated)) if evaluated.iter().all(|e| of(e) != UNKNOWN) => of(result),
            _ => UNKNOWN,
        },
        Node::If(..) | Node::Index(..) => UNKNOWN,
        // A flat formula has none of these.
        Node::Call(..) | Node::Match(..) | Node::Let(..) | Node::Set(..) | Node::For(_) => UNKNOWN,
    }
}

/// Two sequences that have diverged stay so when they are extended.
fn of_prefix_agreement([a, b]: [Trend; 2]) -> Trend {
    match a.and(b) {
        FIXED => FIXED,
        GROWS => SHRINKS,
        _ => UNKNOWN,
    }
}

fn only_if_fixed(mut parts: impl Iterator<Item = Trend>) -> Trend {
    if parts.all(Trend::is_fixed) { FIXED } else { UNKNOWN }
}

/// A conjunction grows if it stays true, so what its truth implies may be assumed for that
/// direction. Dually, a disjunction or an implication shrinks if it stays false.
fn of_connective(reading: &Reading<'_>, e: &Expr, known: &Known<'_>) -> Trend {
    let is_conjunction = matches!(e.node, Node::Op(Op::And, ..));
    let (mut more, parts) = (known.set.clone(), parts(e, is_conjunction));
    parts.iter().for_each(|part| facts(part.expr, part.value, &mut more));
    let of = |set: &[&Expr]| {
        let signed = |part: &Part<'_>| {
            let known =
                Known { set: set.to_vec(), guards: [&known.guards[..], &part.guards].concat() };
            let trend = match either_way(part, &parts) {
                Some(sequences) => {
                    of_prefix_agreement(sequences.map(|e| trend(reading, e, &known)))
                }
                None => trend(reading, part.expr, &known),
            };
            if part.value == is_conjunction { trend } else { trend.flipped() }
        };
        parts.iter().map(signed).fold(FIXED, Trend::and)
    };
    let plain = of(&known.set);
    match is_conjunction {
        _ if more.len() == known.set.len() => plain,
        true => Trend { grows: plain.grows || of(&more).grows, ..plain },
        false => Trend { shrinks: plain.shrinks || of(&more).shrinks, ..plain },
    }
}

/// Adds the option that is set where `e` has `value`, if any.
fn facts<'e>(e: &'e Expr, value: bool, known: &mut Vec<&'e Expr>) {
    let is_some = |e: &Expr| matches!(e.node, Node::Construct(Constructor::Some, ..));
    let option = match (&e.node, value) {
        (
            Node::Builtin(
                Builtin::Option(OptionOp::IsSome | OptionOp::Is | OptionOp::IsSomeAnd),
                args,
            ),
            true,
        )
        | (Node::Builtin(Builtin::Option(OptionOp::IsNone | OptionOp::IsNoneOr), args), false) => {
            &args[0]
        }
        (Node::Op(Op::Eq, a, b), true) if is_some(b) => a,
        (Node::Op(Op::Eq, a, b), true) if is_some(a) => b,
        _ => return,
    };
    if !known.contains(&option) {
        known.push(option);
    }
}

fn of_builtin(reading: &Reading<'_>, op: Builtin, args: &[Expr], known: &Known<'_>) -> Trend {
    use Builtin::{Option, Set, System, Value};
    // A cut may reach a panic that no lock-step state reaches.
    if !is_timeless(op) || matches!(op, Builtin::Panic(PanicOp::Reached | PanicOp::Assertion)) {
        return UNKNOWN;
    }
    let mut known = known.clone();
    let mut trends = vec![];
    for arg in args {
        trends.push(trend(reading, arg, &known));
        // Inside these closures the receiver is set, and the parameter is its value, which is
        // fixed.
        if matches!(op, Option(OptionOp::IsSomeAnd | OptionOp::IsNoneOr | OptionOp::Map)) {
            known.set.push(arg);
        }
    }
    match (op, trends.as_slice()) {
        // These are monotone in the result of the closure. `join` is not: a larger set inside
        // `Some` is a different value.
        (
            System(
                SystemOp::Forall
                | SystemOp::Exists
                | SystemOp::ForallPairs
                | SystemOp::Count
                | SystemOp::Set
                | SystemOp::Image,
            ),
            [body],
        ) => *body,
        (Option(OptionOp::IsSome) | Set(SetOp::Len), [receiver]) => *receiver,
        (Option(OptionOp::IsNone) | Set(SetOp::IsEmpty), [receiver]) => receiver.flipped(),
        (
            Option(OptionOp::Is | OptionOp::Map) | Set(SetOp::Contains | SetOp::Map),
            [receiver, value],
        ) if value.is_fixed() => *receiver,
        (Option(OptionOp::IsSomeAnd) | Set(SetOp::Any | SetOp::Count), [receiver, test]) => {
            receiver.and(*test)
        }
        (Option(OptionOp::IsNoneOr) | Set(SetOp::All), [receiver, test]) => {
            receiver.flipped().and(*test)
        }
        (Set(SetOp::IsSubset), [smaller, larger]) => smaller.flipped().and(*larger),
        (Set(SetOp::Union | SetOp::Intersection), [a, b]) => a.and(*b),
        (Value(ValueOp::Min | ValueOp::Max), [a, b]) if args[0].ty == Ty::Nat => a.and(*b),
        _ => only_if_fixed(trends.into_iter()),
    }
}

/// A method of a sequence or a map. An element that exists in the cut is the same in lock-step.
fn of_collection(
    e: &Expr,
    op: Builtin,
    args: &[Expr],
    trends: &[Trend],
    known: &Known<'_>,
) -> Trend {
    use Builtin::{Map, Vec};
    match (op, trends) {
        (Vec(VecOp::Len) | Map(MapOp::Len | MapOp::Keys | MapOp::Values), [receiver]) => *receiver,
        (Map(MapOp::IsEmpty), [receiver]) => receiver.flipped(),
        (Vec(VecOp::Get) | Map(MapOp::Get), [GROWS, FIXED]) if known.set.contains(&e) => FIXED,
        (Vec(VecOp::Get) | Map(MapOp::Get), [GROWS, FIXED]) => GROWS,
        (Vec(VecOp::StartsWith), [whole, prefix]) => whole.and(prefix.flipped()),
        (Vec(VecOp::At), [GROWS, FIXED])
            if known.guards.iter().any(|guard| guard.has_element(&args[0], &args[1])) =>
        {
            FIXED
        }
        (Vec(VecOp::Slice), [GROWS, FIXED, FIXED])
            if known.guards.iter().any(|guard| guard.has_prefix(&args[0], &args[2])) =>
        {
            FIXED
        }
        _ => only_if_fixed(trends.iter().copied()),
    }
}

fn of_consumer(reading: &Reading<'_>, op: ConsumerOp, args: &[Expr], known: &Known<'_>) -> Trend {
    let items = items(reading, &args[0], known);
    let others: Vec<Trend> =
        args[1..].iter().map(|arg| of_argument(reading, &args[0], arg, known)).collect();
    let contents = if items == Items::Equal { FIXED } else { GROWS };
    match (op, others.as_slice()) {
        _ if items == Items::Unknown => UNKNOWN,
        (ConsumerOp::All, [test]) => contents.flipped().and(*test),
        (ConsumerOp::Any, [test]) => contents.and(*test),
        (ConsumerOp::Count | ConsumerOp::ToSet, []) => contents,
        (ConsumerOp::Next | ConsumerOp::ToVec, []) if items <= Items::Prefix => contents,
        _ => only_if_fixed(others.into_iter().chain([contents])),
    }
}

/// An argument of a method of `iterator`. The parameter of a closure over a range is below the end
/// of the range.
fn of_argument(
    reading: &Reading<'_>,
    iterator: &Expr,
    argument: &Expr,
    known: &Known<'_>,
) -> Trend {
    let params = argument.closure().map(|closure| closure.params.as_slice());
    let (Some([_, end]), Some([(Pattern::Bind(index), Ty::Nat)])) =
        (iterator.call_of(SourceOp::Range), params)
    else {
        return trend(reading, argument, known);
    };
    let index = Expr::new(Node::Var(index.clone()), Ty::Nat, argument.at);
    let mut known = known.clone();
    known.guards.push(Inequality { low: &index, high: end, strict: true });
    trend(reading, argument, &known)
}

fn items(reading: &Reading<'_>, iterator: &Expr, known: &Known<'_>) -> Items {
    use AdapterOp::{
        Chain, Enumerate, Filter, FilterMap, FlatMap, Map, Rev, Skip, SkipWhile, StepBy, Take,
        TakeWhile, Zip,
    };
    let of_source = |e: &Expr, growing: Items| match trend(reading, e, known) {
        FIXED => Items::Equal,
        GROWS => growing,
        _ => Items::Unknown,
    };
    // Some adapters depend on the positions of the items; others move them.
    let by_position = |items: Items| if items <= Items::Prefix { items } else { Items::Unknown };
    let moved = |items: Items| if items == Items::Prefix { Items::Included } else { items };
    let Node::Builtin(op, args) = &iterator.node else {
        return of_source(iterator, Items::Unknown);
    };
    match (*op, args.as_slice()) {
        (Builtin::Source(SourceOp::Vec), [sequence]) => of_source(sequence, Items::Prefix),
        (Builtin::Source(SourceOp::Set | SourceOp::Map | SourceOp::Option), [of]) => {
            of_source(of, Items::Included)
        }
        (Builtin::Source(SourceOp::Range | SourceOp::RangeInclusive), [start, end]) => {
            of_source(start, Items::Unknown).max(of_source(end, Items::Prefix))
        }
        (Builtin::Adapter(Zip), [a, b]) => {
            by_position(items(reading, a, known).max(items(reading, b, known)))
        }
        (Builtin::Adapter(Chain), [a, b]) => {
            moved(items(reading, a, known).max(items(reading, b, known)))
        }
        (Builtin::Adapter(op), [inner, others @ ..])
            if others.iter().all(|e| of_argument(reading, inner, e, known).is_fixed()) =>
        {
            let inner = items(reading, inner, known);
            match op {
                Map | Filter | FilterMap | FlatMap => inner,
                Enumerate | Take | Skip | StepBy | TakeWhile | SkipWhile => by_position(inner),
                Rev => moved(inner),
                Zip | Chain => Items::Unknown,
            }
        }
        _ => Items::Unknown,
    }
}

fn of_operator(
    op: Op,
    (a, left): (&Expr, Trend),
    (b, right): (&Expr, Trend),
    set: &[&Expr],
) -> Trend {
    // A difference that is defined in lock-step may be negative in the cut.
    let may_be_negative = |e: &Expr, trend: Trend| {
        !trend.is_fixed() && e.any(&|e| matches!(e.node, Node::Op(Op::Sub, ..)))
    };
    match op {
        _ if left.is_fixed() && right.is_fixed() => FIXED,
        Op::Eq | Op::Ne => {
            let (value, other, trend) =
                if right.is_fixed() { (b, left, right) } else { (a, right, left) };
            let equal = match value.node {
                Node::Construct(Constructor::Some, ..) if trend.is_fixed() => other,
                Node::Construct(Constructor::None, ..) => other.flipped(),
                Node::Nat(0) if measured(a).or(measured(b)).is_some() => other.flipped(),
                _ if trend.is_fixed() && set.contains(&value) => other,
                _ => UNKNOWN,
            };
            if op == Op::Eq { equal } else { equal.flipped() }
        }
        // Only counts change monotonically. The order of sets and options in Rust is not the one
        // used here.
        _ if a.ty != Ty::Nat => UNKNOWN,
        Op::Mul if may_be_negative(a, left) || may_be_negative(b, right) => UNKNOWN,
        Op::Add | Op::Mul => left.and(right),
        Op::Sub | Op::Ge | Op::Gt => left.and(right.flipped()),
        Op::Le | Op::Lt => left.flipped().and(right),
        Op::Div | Op::Rem | Op::And | Op::Or => UNKNOWN,
    }
}

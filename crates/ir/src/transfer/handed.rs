//! Outputs that are handed on, and what relies on all of them being equal.
//!
//! A process that has all of its outputs tells them to those that come late, unless `TRANSFERABLE`
//! is false. So what an application is told may be the outputs of another process. So a claim that
//! was true of every process by its own rounds may be false of what applications are told. Outputs
//! that a property says to be equal are left to `owners`.
//!
//! Worked example: `s.forall(|i| s[i].ticket.is_none() || s[i].ticket == Some(i))` is true of a
//! process that draws its own ticket, and false of a process that is sent the ticket of another.
//! `s.forall(|i| s[i].ticket.is_none_or(|t| t > 0))` is true of both, because it refers to the
//! output and not to its owner.

use super::patterns::option_of;
use super::{Look, Read, Reading, applied, flat};
use crate::typed::{
    Builtin, Expr, FunctionOp, Node, OptionOp, SetOp, Spec, SystemOp, Typed, Variable,
};
use heardof_model::ir::{Boundary, Op, Sort, Speaks, SpecKind};
use std::collections::BTreeSet;

/// The outputs that are handed on.
pub(super) fn forwarded(typed: &Typed) -> BTreeSet<&'static str> {
    let outputs = || typed.source.fields.iter().filter(|f| f.output);
    // Nothing is handed on before every output is there.
    if !typed.source.transferable || !outputs().all(|f| matches!(f.sort, Sort::Option(_))) {
        return BTreeSet::new();
    }
    outputs().map(|f| f.name).collect()
}

/// The outputs that are handed on although no claim of the text says that they are the same for
/// all.
pub(super) fn unequal(typed: &Typed) -> BTreeSet<&'static str> {
    let outputs = forwarded(typed);
    let always = |s: &&Spec| {
        s.speaks == Speaks::State
            && matches!(s.kind, SpecKind::Property | SpecKind::Invariant(Boundary::Always))
    };
    let bodies: Vec<Expr> = typed
        .specs
        .iter()
        .filter(always)
        .filter_map(|s| flat::flat(typed, &s.function).ok())
        .collect();
    outputs
        .iter()
        .filter(|output| !bodies.iter().any(|body| equal(body, output, &outputs)))
        .copied()
        .collect()
}

/// Those of them that a claim relies on: it may be false once processes are told the outputs of
/// others.
pub(super) fn relied_on<'e>(
    reading: &Reading<'_>,
    spec: &Spec,
    body: &'e Expr,
) -> BTreeSet<&'e str> {
    let mut read = BTreeSet::new();
    reading.looks(body, &mut |look| match look {
        Look::Field(Read { field, .. }) | Look::Constant(Read { field, .. })
            if reading.unequal.contains(field) =>
        {
            read.insert(field);
        }
        _ => {}
    });
    // One output is there or is not; of several some may have been there before all were told.
    let changes_at_once = spec.speaks == Speaks::State
        || reading.typed.source.fields.iter().filter(|f| f.output).count() == 1;
    if (spec.kind == SpecKind::Termination && only_whether_set(reading, body))
        || (changes_at_once && reading.is_local(body) && of_outputs_alone(reading, body))
    {
        read.clear();
    }
    read
}

/// Whether a formula reads nothing of a present state but its outputs.
pub(super) fn reads_only_outputs(reading: &Reading<'_>, e: &Expr) -> bool {
    !e.any(&|e| Read::of(e).is_some_and(|read| !is_output(reading, read.field)))
}

pub(super) fn is_output(reading: &Reading<'_>, name: &str) -> bool {
    reading.typed.source.fields.iter().any(|f| f.output && f.name == name)
}

/// Whether a formula asks of outputs nothing but whether they are there.
fn only_whether_set(reading: &Reading<'_>, e: &Expr) -> bool {
    if let Some(read) = e.call_of(OptionOp::IsSome).and_then(|args| Read::of(&args[0])) {
        return only_whether_set(reading, read.process);
    }
    Read::of(e).is_none_or(|read| !is_output(reading, read.field))
        && e.children().into_iter().all(|child| only_whether_set(reading, child))
}

/// Whether a claim about each process by itself looks at nothing of the process but its outputs:
/// then it does not matter whose they are.
fn of_outputs_alone(reading: &Reading<'_>, e: &Expr) -> bool {
    match &e.node {
        Node::Op(Op::And, a, b) => of_outputs_alone(reading, a) && of_outputs_alone(reading, b),
        _ => applied(e, SystemOp::Forall)
            .is_some_and(|(_, [i], body)| is_asked_for_outputs(reading, body, i)),
    }
}

/// Whether process `i` occurs only where one of its outputs is read, and no other process's outputs
/// are read.
fn is_asked_for_outputs(reading: &Reading<'_>, e: &Expr, i: &Variable) -> bool {
    match Read::of(e) {
        Some(read) if is_output(reading, read.field) => read.process.variable() == Some(i),
        _ => {
            e.variable() != Some(i)
                && e.children().into_iter().all(|child| is_asked_for_outputs(reading, child, i))
        }
    }
}

/// Whether a formula over one system says that no two processes have different values of `output`.
fn equal(e: &Expr, output: &str, outputs: &BTreeSet<&'static str>) -> bool {
    match &e.node {
        Node::Op(Op::And, a, b) => equal(a, output, outputs) || equal(b, output, outputs),
        // At most one value is there.
        Node::Op(Op::Le, count, most) if most.node == Node::Nat(1) => {
            let Some((_, [i], value)) =
                count.call_of(SetOp::Len).and_then(|args| applied(&args[0], SystemOp::Image))
            else {
                return false;
            };
            Read::of(value)
                .is_some_and(|read| read.field == output && read.process.variable() == Some(i))
        }
        _ => applied(e, SystemOp::ForallPairs)
            .is_some_and(|(_, pair, body)| equal_of_two(body, pair, output, outputs)),
    }
}

/// The same of what is said of the processes `i` and `j`: `s[i].f == s[j].f`, unless they are the
/// same or an output of theirs is not set.
pub(super) fn equal_of_two(
    e: &Expr,
    [i, j]: [&Variable; 2],
    output: &str,
    outputs: &BTreeSet<&'static str>,
) -> bool {
    if let Node::Op(Op::And, a, b) = &e.node {
        return equal_of_two(a, [i, j], output, outputs)
            || equal_of_two(b, [i, j], output, outputs);
    }
    let alternatives = alternatives(e, true);
    let is_pair = |a: &Expr, b: &Expr| {
        [[Some(i), Some(j)], [Some(j), Some(i)]].contains(&[a.variable(), b.variable()])
    };
    // The process whose `output` is `e`, as an option or as the parameter of `is_none_or`.
    let owner = |e| {
        let option = alternatives.iter().find_map(|alternative| match alternative {
            Alternative::Unset(option, Some(value)) if Expr::variable(e) == Some(value) => {
                Some(*option)
            }
            _ => None,
        });
        Read::of(option.or(option_of(e)).unwrap_or(e))
            .filter(|read| read.field == output)
            .map(|read| read.process)
    };
    let mut found = false;
    for alternative in &alternatives {
        match *alternative {
            Alternative::Equal(a, b)
                if owner(a).zip(owner(b)).is_some_and(|(p, q)| is_pair(p, q)) =>
            {
                found = true
            }
            Alternative::Equal(a, b) if is_pair(a, b) => {}
            Alternative::Unset(option, _)
                if Read::of(option).is_some_and(|read| {
                    outputs.contains(read.field)
                        && [Some(i), Some(j)].contains(&read.process.variable())
                }) => {}
            _ => return false,
        }
    }
    found
}

/// One way for a formula to be true.
#[derive(Clone, Copy)]
pub(super) enum Alternative<'e> {
    /// The option is `None`. The later alternatives may refer to its value by the variable.
    Unset(&'e Expr, Option<&'e Variable>),
    /// The two are equal.
    Equal(&'e Expr, &'e Expr),
    Other,
}

/// `e` has the value `holds` exactly if one of these is true.
pub(super) fn alternatives(e: &Expr, holds: bool) -> Vec<Alternative<'_>> {
    let either = |a, of_a, b| [alternatives(a, of_a), alternatives(b, holds)].concat();
    match (&e.node, holds) {
        (Node::Op(Op::Or, a, b), true) | (Node::Op(Op::And, a, b), false) => either(a, holds, b),
        (Node::Builtin(Builtin::Function(FunctionOp::Implies), args), true) => {
            either(&args[0], false, &args[1])
        }
        (Node::Not(a), _) => alternatives(a, !holds),
        (Node::Op(Op::Eq, a, b), true) | (Node::Op(Op::Ne, a, b), false) => {
            vec![Alternative::Equal(a, b)]
        }
        (Node::Builtin(Builtin::Option(OptionOp::IsNone), args), true)
        | (Node::Builtin(Builtin::Option(OptionOp::IsSome), args), false) => {
            vec![Alternative::Unset(&args[0], None)]
        }
        _ => match applied(e, OptionOp::IsNoneOr) {
            Some((option, [value], body)) if holds => {
                [vec![Alternative::Unset(option, Some(value))], alternatives(body, true)].concat()
            }
            _ => vec![Alternative::Other],
        },
    }
}

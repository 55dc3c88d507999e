//! Outputs that are handed on, and what relies on all of them being equal.
//!
//! A process that has all of its outputs tells them to those that come late, unless `TRANSFERABLE` is false. So what an application is told
//! may be the outputs of another process. Where a property says that all outputs are equal that makes no difference; elsewhere a claim that
//! was true of every process by its own rounds may be false of what applications are told.
//!
//! Worked example: `s.forall(|i| s[i].ticket.is_none() || s[i].ticket == Some(i))` is true of a process that draws its own ticket, and
//! false of a process that is sent the ticket of another. `s.forall(|i| s[i].ticket.is_none_or(|t| t > 0))` is true of both, because it
//! refers to the output and not to its owner.

use super::{Claim, Look, flat};
use crate::ir::{Algorithm, Boundary, Expr, ExprNode, Lambda, Op, Pat, Sort, Speaks, SpecKind, SpecText};
use std::collections::{BTreeMap, BTreeSet};

/// The outputs that are handed on although no claim of the text says that they are the same for all.
pub(super) fn unequal(a: &Algorithm) -> BTreeSet<&'static str> {
    let sorts = if let Sort::Struct(_, fields) = &a.state { fields.as_slice() } else { &[] };
    let is_option = |name: &str| sorts.iter().any(|(field, sort)| *field == name && matches!(sort, Sort::Option(_)));
    let outputs: BTreeSet<&'static str> = a.fields.iter().filter(|f| f.output).map(|f| f.name).collect();
    // Nothing is handed on before every output is there.
    if !a.transferable || !outputs.iter().all(|name| is_option(name)) {
        return BTreeSet::new();
    }
    let always = |s: &&SpecText| s.speaks == Speaks::State && matches!(s.kind, SpecKind::Property | SpecKind::Invariant(Boundary::Always));
    let bodies: Vec<Expr> = a.specs.iter().filter(always).filter_map(|s| flat::flat(a, &s.function).ok()).collect();
    outputs.iter().filter(|output| !bodies.iter().any(|body| equal(body, output, &outputs))).copied().collect()
}

/// Those of them that a claim relies on: it may be false once processes are told the outputs of others.
pub(super) fn relied_on<'e>(claim: &Claim<'_>, spec: &SpecText, body: &'e Expr) -> BTreeSet<&'e str> {
    let mut read = BTreeSet::new();
    claim.looks(body, &mut |look| match look {
        Look::Field(_, field) if claim.reading.unequal.contains(field) => drop(read.insert(field)),
        _ => {}
    });
    // One output is there or is not; of several some may have been there before all were told.
    let changes_at_once = spec.speaks == Speaks::State || claim.reading.algorithm.fields.iter().filter(|f| f.output).count() == 1;
    if (spec.kind == SpecKind::Termination && only_whether_set(claim, body))
        || (changes_at_once && claim.is_local(body) && of_outputs_alone(claim, body))
    {
        read.clear();
    }
    read
}

/// Whether a formula reads nothing of a present state but its outputs.
pub(super) fn reads_only_outputs(claim: &Claim<'_>, e: &Expr) -> bool {
    claim.field(e).is_none_or(|(_, field)| is_output(claim, field))
        && e.children().into_iter().all(|child| reads_only_outputs(claim, child))
}

fn is_output(claim: &Claim<'_>, name: &str) -> bool {
    claim.reading.algorithm.fields.iter().any(|f| f.output && f.name == name)
}

/// Whether a formula asks of outputs nothing but whether they are there.
fn only_whether_set(claim: &Claim<'_>, e: &Expr) -> bool {
    match &e.node {
        ExprNode::Method(name, receiver, _) if name == "is_some" && claim.field(receiver).is_some() => true,
        _ => {
            claim.field(e).is_none_or(|(_, field)| !is_output(claim, field))
                && e.children().into_iter().all(|child| only_whether_set(claim, child))
        }
    }
}

/// Whether a claim about each process by itself looks at nothing of the process but its outputs: then it does not matter whose they are.
fn of_outputs_alone(claim: &Claim<'_>, e: &Expr) -> bool {
    match &e.node {
        ExprNode::Op(Op::And, a, b) => of_outputs_alone(claim, a) && of_outputs_alone(claim, b),
        ExprNode::Method(_, s, args) if claim.is_system(s) => match args.as_slice() {
            [Expr { node: ExprNode::Lambda(Lambda { params, body, .. }), .. }] => {
                params.iter().all(|(pattern, _)| matches!(pattern, Pat::Bind(i) if is_asked_for_outputs(claim, body, i)))
            }
            _ => false,
        },
        _ => false,
    }
}

/// Whether process `i` occurs only where one of its outputs is read.
fn is_asked_for_outputs(claim: &Claim<'_>, e: &Expr, i: &String) -> bool {
    match claim.field(e) {
        Some((process, field)) if process.node == ExprNode::Var(i.clone()) => is_output(claim, field),
        _ => e.node != ExprNode::Var(i.clone()) && e.children().into_iter().all(|child| is_asked_for_outputs(claim, child, i)),
    }
}

/// Whether a formula over one system says that no two processes have different values of `output`.
fn equal(body: &Expr, output: &str, outputs: &BTreeSet<&'static str>) -> bool {
    match &body.node {
        ExprNode::Op(Op::And, a, b) => equal(a, output, outputs) || equal(b, output, outputs),
        // At most one value is there.
        ExprNode::Op(Op::Le, count, most) if most.node == ExprNode::Nat(1) => {
            let ExprNode::Method(len, image, _) = &count.node else { return false };
            let ExprNode::Method(name, _, args) = &image.node else { return false };
            let [Expr { node: ExprNode::Lambda(l), .. }] = args.as_slice() else { return false };
            len == "len" && name == "image" && read(&l.body).is_some_and(|(_, field)| field == output)
        }
        ExprNode::Method(name, _, args) if name == "forall_pairs" => match args.as_slice() {
            [Expr { node: ExprNode::Lambda(l), .. }] => equal_of_two(&l.body, output, outputs),
            _ => false,
        },
        _ => false,
    }
}

/// The same of what is said of two processes: `s[i].f == s[j].f`, unless an output is not there yet.
fn equal_of_two(e: &Expr, output: &str, outputs: &BTreeSet<&'static str>) -> bool {
    if let ExprNode::Op(Op::And, a, b) = &e.node {
        return equal_of_two(a, output, outputs) || equal_of_two(b, output, outputs);
    }
    let mut values: BTreeMap<&String, &Expr> = BTreeMap::new();
    e.walk(&mut |e| {
        if let Some((option, value, _)) = is_none_or(e) {
            values.insert(value, option);
        }
    });
    let is_output = |e| read_as(e, &values).is_some_and(|(_, field)| outputs.contains(field));
    let mut found = false;
    let only = alternatives(e, true).into_iter().all(|(e, holds)| match &e.node {
        ExprNode::Method(name, option, _) => name == if holds { "is_none" } else { "is_some" } && is_output(option),
        ExprNode::Op(op, a, b) if *op == if holds { Op::Eq } else { Op::Ne } => match (read_as(a, &values), read_as(b, &values)) {
            (Some((i, f)), Some((j, g))) => {
                let equal = i != j && f == output && g == output;
                found |= equal;
                equal
            }
            // That a process is the other one.
            (None, None) => matches!((&a.node, &b.node), (ExprNode::Var(_), ExprNode::Var(_))),
            _ => false,
        },
        // The option of `is_none_or`.
        _ => holds && is_output(e),
    });
    only && found
}

/// The same where names stand for the values of options.
fn read_as<'e>(e: &'e Expr, values: &BTreeMap<&String, &'e Expr>) -> Option<(&'e Expr, &'e str)> {
    read(if let ExprNode::Var(name) = &e.node { values.get(name).copied().unwrap_or(e) } else { e })
}

/// The option of `option.is_none_or(|value| body)`, the name of its value, and the body.
fn is_none_or(e: &Expr) -> Option<(&Expr, &String, &Expr)> {
    let ExprNode::Method(name, option, args) = &e.node else { return None };
    let [Expr { node: ExprNode::Lambda(l), .. }] = args.as_slice() else { return None };
    let [(Pat::Bind(value), _)] = l.params.as_slice() else { return None };
    (name == "is_none_or").then_some((option, value, &l.body))
}

/// The process and the field of `s[i].f`.
fn read(e: &Expr) -> Option<(&Expr, &str)> {
    let ExprNode::Field(state, field) = &e.node else { return None };
    if let ExprNode::Index(_, process) = &state.node { Some((process, field)) } else { None }
}

/// The formulas of which one has to be true, or false, if `e` is to be `holds`; an option by itself stands for one that has to be none.
pub(super) fn alternatives(e: &Expr, holds: bool) -> Vec<(&Expr, bool)> {
    let either = |a, of_a, b| [alternatives(a, of_a), alternatives(b, holds)].concat();
    match &e.node {
        ExprNode::Op(Op::Or, a, b) if holds => either(a, true, b),
        ExprNode::Op(Op::And, a, b) if !holds => either(a, false, b),
        ExprNode::Call(name, args) if name == "implies" && holds && args.len() == 2 => either(&args[0], false, &args[1]),
        ExprNode::Not(a) => alternatives(a, !holds),
        _ => match is_none_or(e) {
            Some((option, _, body)) if holds => [vec![(option, true)], alternatives(body, true)].concat(),
            _ => vec![(e, holds)],
        },
    }
}

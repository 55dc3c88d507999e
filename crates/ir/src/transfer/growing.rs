//! The formulas that state that a collection only grows, and those that state that of two sequences
//! one is a prefix of the other.
//!
//! Example: `new.forall(|i| new[i].applied.starts_with(&old[i].applied))` makes `applied` a stream.
//! Prefix agreement needs rules of its own: `a.starts_with(b) || b.starts_with(a)` stays true when
//! `a` and `b` are shortened, although neither of its parts does.

use super::conditions::{Inequality, Part, measured, parts};
use super::{Read, applied};
use crate::typed::{
    Builtin, Constructor, ConsumerOp, Expr, MapOp, Node, OptionOp, SetOp, SourceOp, Spec, SystemOp,
    ValueOp, Variable, VecOp,
};
use heardof_model::ir::Op;

/// The fields that only grow, according to a property of two states with the flat formula `body`.
pub(super) fn declared<'e>(spec: &Spec, body: &'e Expr) -> Vec<&'e str> {
    let [old, new] = spec.function.params.as_slice() else { return vec![] };
    let conjuncts =
        |e: &'e Expr| parts(e, true).into_iter().filter(|part| part.value).map(|part| part.expr);
    let mut fields = vec![];
    for (_, [i], claim) in conjuncts(body).filter_map(|e| applied(e, SystemOp::Forall)) {
        let field = |e: &'e Expr, system: &Variable| {
            Read::of(collection(e))
                .filter(|read| read.system == system && read.process.variable() == Some(i))
                .map(|read| read.field)
        };
        for (smaller, larger) in conjuncts(claim).filter_map(inclusion) {
            fields.extend(field(smaller, old).filter(|name| field(larger, new) == Some(name)));
        }
    }
    fields
}

/// The `BTreeSet` or `BTreeMap` whose contents `e` are, or else `e`.
pub(super) fn collection(e: &Expr) -> &Expr {
    match &e.node {
        Node::Field(of, _) if of.ty.as_btree().is_some() => of,
        _ => e,
    }
}

/// Two collections, if `e` states that the first is a prefix, a subset or a submap of the second.
fn inclusion(e: &Expr) -> Option<(&Expr, &Expr)> {
    match &e.node {
        Node::Builtin(Builtin::Vec(VecOp::StartsWith), args) => Some((&args[1], &args[0])),
        Node::Builtin(Builtin::Set(SetOp::IsSubset), args) => Some((&args[0], &args[1])),
        _ => submap(e),
    }
}

/// `a` and `b` of `a.iter().all(|(key, value)| b.get(key) == Some(value))`.
fn submap(e: &Expr) -> Option<(&Expr, &Expr)> {
    let (entries, [entry], test) = applied(e, ConsumerOp::All)?;
    let is_component = |e: &Expr, k| matches!(&e.node, Node::Field(of, member) if of.variable() == Some(entry) && member.index == k);
    let (found, value) = match &test.node {
        Node::Builtin(Builtin::Option(OptionOp::Is), args) => (&args[0], &args[1]),
        Node::Op(Op::Eq, a, b) => match (&a.node, &b.node) {
            (_, Node::Construct(Constructor::Some, fields, _)) => (&**a, &fields[0].1),
            (Node::Construct(Constructor::Some, fields, _), _) => (&**b, &fields[0].1),
            _ => return None,
        },
        _ => return None,
    };
    let ([smaller], [larger, key]) = (entries.call_of(SourceOp::Map)?, found.call_of(MapOp::Get)?)
    else {
        return None;
    };
    (is_component(key, 0) && is_component(value, 1)).then_some((smaller, larger))
}

/// `a` and `b`, if `part` and another of `all` are `a.starts_with(b)` and `b.starts_with(a)` in one
/// disjunction.
pub(super) fn either_way<'e>(part: &Part<'e>, all: &[Part<'e>]) -> Option<[&'e Expr; 2]> {
    let [a, b] = part.expr.call_of(VecOp::StartsWith)? else { return None };
    (!part.value && all.iter().any(|other| !other.value && is_starts_with(other.expr, b, a)))
        .then_some([a, b])
}

/// `a` and `b`, if `e` is one of
///
/// * `if a.len() <= b.len() { b.starts_with(a) } else { a.starts_with(b) }`
/// * `a[..m] == b[..m]`, where `m` is `a.len().min(b.len())`
/// * `s.forall_pairs(|i, j| implies(a.len() <= b.len(), b.starts_with(a)))`, where `a` is `s[i].f`
///   and `b` is `s[j].f`
pub(super) fn prefix_agreement(e: &Expr) -> Option<[&Expr; 2]> {
    match &e.node {
        Node::If(condition, then, otherwise) => {
            let lengths = Inequality::of(condition, true)?;
            let (a, b) = (measured(lengths.low)?, measured(lengths.high)?);
            (is_starts_with(then, b, a) && is_starts_with(otherwise, a, b)).then_some([a, b])
        }
        Node::Op(Op::Eq, left, right) => {
            let ([a, from, to], [b, other_from, other_to]) =
                (left.call_of(VecOp::Slice)?, right.call_of(VecOp::Slice)?)
            else {
                return None;
            };
            let [x, y] = to.call_of(ValueOp::Min)? else { return None };
            let is_common_length = [[a, b], [b, a]].contains(&[measured(x)?, measured(y)?]);
            (from.node == Node::Nat(0) && from == other_from && to == other_to && is_common_length)
                .then_some([a, b])
        }
        _ => of_all_pairs(e),
    }
}

/// The implication covers only one order of the lengths; the pair (j, i) covers the other.
fn of_all_pairs(e: &Expr) -> Option<[&Expr; 2]> {
    let (_, [i, j], body) = applied(e, SystemOp::ForallPairs)?;
    let [premise, conclusion] = &parts(body, false)[..] else { return None };
    let lengths = Inequality::of(premise.expr, premise.value).filter(|lengths| !lengths.strict)?;
    let (a, b) = (measured(lengths.low)?, measured(lengths.high)?);
    let (first, second) = (Read::of(a)?, Read::of(b)?);
    let is_pair =
        [[i, j], [j, i]].contains(&[first.process.variable()?, second.process.variable()?]);
    (is_pair
        && first.field == second.field
        && !conclusion.value
        && is_starts_with(conclusion.expr, b, a))
    .then_some([a, b])
}

fn is_starts_with(e: &Expr, whole: &Expr, prefix: &Expr) -> bool {
    matches!(e.call_of(VecOp::StartsWith), Some([a, b]) if a == whole && b == prefix)
}

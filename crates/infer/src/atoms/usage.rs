//! Which processes use which parts of the state, and what kind of number each part is.
//!
//! All roles share one state type, so most fields of a process keep their default. Comparisons of
//! such *idle* operands would only be other ways to write 0.
//!
//! Example: if only the server sets `epoch`, atoms compare `s[SERVER].epoch`, and `s[i].epoch` is
//! only tested for 0.

use super::operand::{Form, Operand, Root};
use super::processes::is_named;
use super::program::nodes;
use super::sorts::Sorts;
use super::vocabulary::Vocabulary;
use crate::survey::{MARKER, Survey};
use crate::term::{I, J, OWN, Term, joined, number, some, state};
use heardof_core::Sort;
use heardof_core::ir::Op;
use heardof_core::typed::{Expr, Node, Ty};

/// Sets the dimensions of the numbers. `guard` binds the message that they are parts of.
pub(super) fn measure(survey: &Survey, operands: &mut [Operand], guard: &Term) {
    let is_number = |it: &&mut Operand| {
        matches!(it.sort, Sort::Nat | Sort::Word(_))
            && it.form != Form::Borrowed
            && it.root != Root::Variable
    };
    let numbers = Vec::from_iter(operands.iter_mut().filter(is_number));
    if numbers.is_empty() {
        return;
    }

    let marker = number(MARKER.unsigned_abs());
    let marked = |number: &&mut Operand| {
        let marker = if number.is_optional() { some(&marker) } else { marker.clone() };
        guard.and(&number.at(&I, &J).term.equals(&marker))
    };
    let dimensions = survey.dimensions(&Vec::from_iter(numbers.iter().map(marked)));
    for (number, dimension) in numbers.into_iter().zip(dimensions) {
        number.dimension = dimension;
    }
}

/// The 64-bit counters that only their own assignments read. No claim depends on them. A ghost
/// field may be meant for invariants.
pub(super) fn statistics(Vocabulary { typed, bodies, .. }: &Vocabulary<'_>) -> Vec<&'static str> {
    let state = Ty::of(&typed.source.state);
    let is_unread = |name: &&str| {
        let is_field = |e: &Expr| matches!(&e.node, Node::Field(_, field) if field.name == *name);
        let may_fail = |e: &Expr| matches!(e.node, Node::Op(op, ..) if op != Op::Add);

        let mut uses = 0;
        let mut own_uses = 0;
        for e in nodes(bodies) {
            uses += usize::from(is_field(e));
            match &e.node {
                Node::Set(place, value) if is_field(place) && !value.any(&may_fail) => {
                    e.walk(&mut |part| own_uses += usize::from(is_field(part)));
                }
                // A restart copies the state.
                Node::Construct(_, fields, _) if e.ty == state => {
                    let own = fields.iter().filter(|(to, _)| to.name == *name);
                    own_uses += own.filter(|(_, from)| is_field(from)).count();
                }
                _ => {}
            }
        }
        uses > 0 && uses == own_uses
    };

    let fields = typed.source.fields.iter();
    let counters =
        fields.filter(|it| !it.ghost && matches!(it.sort, Sort::Nat | Sort::Word("u64")));
    counters.map(|field| field.name).filter(is_unread).collect()
}

/// Removes the idle operands and returns them. What is computed from them is dropped.
pub(super) fn take_idle(
    survey: &mut Survey,
    sorts: &Sorts,
    operands: &mut Vec<Operand>,
) -> Vec<Operand> {
    let named = Vec::from_iter(operands.iter().filter(is_named).map(|id| id.term.clone()));
    let has = |term: &Term| operands.iter().any(|operand| operand.term == *term);

    // For each part of the state: its operand at the other processes, and at each named one.
    let mut terms = vec![];
    let mut conditions = vec![];
    for operand in operands.iter().filter(|it| it.root == Root::State && it.mentions(&state(&OWN)))
    {
        let Some(is_set) = is_set(operand, sorts) else { continue };
        let of_named = Vec::from_iter(named.iter().map(|id| operand.term.replace(&OWN, id)));
        if named.is_empty() || !of_named.iter().all(has) {
            continue;
        }

        terms.push(operand.term.clone());
        terms.extend(of_named);
        let is_unnamed = named.iter().map(|id| I.op(Op::Ne, id));
        conditions.extend(joined(Op::And, is_unnamed.chain([is_set.at(&I, &J).term])));
        conditions.extend(named.iter().map(|id| is_set.at(id, &J).term));
    }

    let occur = survey.occur(&conditions);
    let mut idle = vec![];
    for (terms, occur) in terms.chunks(named.len() + 1).zip(occur.chunks(named.len() + 1)) {
        // If no run sets it anywhere, the runs are too short to tell.
        if occur.contains(&true) {
            idle.extend(terms.iter().zip(occur).filter(|(_, is_set)| !**is_set).map(|it| it.0));
        }
    }

    operands.retain(|it| it.root != Root::Computed || !idle.iter().any(|part| it.mentions(part)));
    operands.extract_if(.., |operand| idle.contains(&&operand.term)).collect()
}

/// That an operand differs from its default, if its tests can say so.
fn is_set(operand: &Operand, sorts: &Sorts) -> Option<Operand> {
    let Operand { term, sort, .. } = operand;
    let is_tested = |key: &Sort| {
        *key == Sort::Pid || sorts.key() == Some(sorts.pair(key).map_or(key, |(_, other)| other))
    };
    let test = match operand.contents() {
        _ if operand.is_optional() => term.get("is_some"),
        Sort::Bool => term.clone(),
        _ if sorts.is_number(sort) => term.op(Op::Ne, &number(0)),
        sequence if sequence.as_sequence().is_some() => term.get("is_empty").negated(),
        Sort::Set(key) | Sort::Map(key, _) if is_tested(key) => term.get("is_empty").negated(),
        _ => return None,
    };
    Some(Operand::test(test, &operand.name, operand.root))
}

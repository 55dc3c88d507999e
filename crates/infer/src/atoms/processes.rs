//! The states of processes that are no variables: those whose ids the program names, and those whose
//! ids a state stores.
//!
//! Example: `const SERVER: Pid` gives `s[SERVER].log`, and the field `leader: Option<Pid>` gives
//! `s[@].leader.map(|o| &s[o].log)`.

use super::operand::{Form, Operand, Root, parts};
use super::phrases::constant;
use super::program::{bodies, nodes};
use super::vocabulary::{Vocabulary, last_segment};
use crate::term::{OWN, S, Term, call, number, state};
use heardof_core::Sort;
use heardof_core::ir::Op;
use heardof_core::typed::{Expr, Function, NewOp, Node, PidOp, Ty, Typed};
use std::collections::BTreeMap;

/// The ids that the program names: by a constant, or by their index.
pub(super) fn constants(it: &Vocabulary<'_>) -> Vec<Operand> {
    named_in(it.typed, &it.bodies)
}

/// The same without `init`. The process that merely begins is like any other later on.
pub(super) fn lasting(typed: &Typed) -> Vec<Operand> {
    let later = typed.all_functions().filter(|it| !std::ptr::eq(*it, &typed.init));
    named_in(typed, &bodies(typed, later))
}

fn named_in(typed: &Typed, bodies: &[Expr]) -> Vec<Operand> {
    let id = |term: Term, name: String| Operand::new(term, name, Sort::Pid, Root::Global);
    let mut by_index = BTreeMap::new();
    for index in nodes(bodies).into_iter().filter_map(named_index) {
        by_index.insert(index, id(call("Pid::new", &[&number(index)]), format!("p{index}")));
    }

    let index_of = |function: &Function| {
        let body = function.body.as_ref().ok().filter(|body| body.ty == Ty::Pid)?;
        named_index(body).filter(|_| function.params.is_empty())
    };
    for function in &typed.helpers[..typed.source.functions.len()] {
        if let Some(index) = index_of(function) {
            let name = last_segment(&function.name).to_lowercase();
            by_index.insert(index, id(constant(function), name));
        }
    }
    by_index.into_values().collect()
}

/// The index in `Pid::new(1)`, or in `q.index() == 0`. Only process 0 exists for every n.
fn named_index(e: &Expr) -> Option<u64> {
    match &e.node {
        Node::Op(Op::Eq | Op::Ne, a, b) => {
            let names_first =
                |a: &Expr, b: &Expr| a.call_of(PidOp::Index).is_some() && b.node == Node::Nat(0);
            (names_first(a, b) || names_first(b, a)).then_some(0)
        }
        _ if let Node::Nat(index) = e.call_of(NewOp::Pid)?[0].node => Some(index),
        _ => None,
    }
}

/// Whether an operand is an id that never changes.
pub(super) fn is_named(id: &&Operand) -> bool {
    id.sort == Sort::Pid
        && id.form == Form::Plain
        && id.root == Root::Global
        && id.term != S.get("coordinator")
}

/// The operands of each process whose id is a constant or a parameter. Among Byzantine processes
/// there are none, because only variables are known to be correct.
pub(super) fn named(Vocabulary { operands, open, .. }: &Vocabulary<'_>) -> Vec<Operand> {
    let is_of_state = |operand: &&Operand| {
        matches!(operand.root, Root::State | Root::Computed) && operand.mentions(&state(&OWN))
    };

    let mut found = vec![];
    for id in operands.iter().filter(is_named).filter(|_| !open.symbols.is_byzantine) {
        for operand in operands.iter().filter(is_of_state) {
            let name = if operand.name.starts_with(&id.name) {
                operand.name.clone()
            } else {
                format!("{}_{}", id.name, operand.name)
            };
            found.push(Operand { name, ..operand.replace(&OWN, &id.term) });
        }
    }
    found
}

/// The same for each process whose id is a part of the state of `@`.
pub(super) fn stored(it: &Vocabulary<'_>) -> Vec<Operand> {
    let is_stored = |id: &&Operand| id.sort == Sort::Pid && id.root == Root::State && id.is_own();

    let mut found = vec![];
    for id in it.operands.iter().filter(is_stored).filter(|_| !it.open.symbols.is_byzantine) {
        for field in it.visible_fields() {
            let place = |process| state(process).field(field.name);
            let name = format!("{}_{}", id.name, field.name);
            let mut whole = Operand::new(place(&id.term), name, field.sort.clone(), Root::State);
            if id.is_optional() {
                let owner = Term::Variable("o");
                whole.term = id.term.with("map", &owner, &place(&owner).reference());
                whole.form = Form::Borrowed;
            }
            found.extend(parts(whole, &it.sorts));
        }
    }
    found
}

//! The states of processes that are no variables: those whose ids the program names, and those whose
//! ids a state stores.
//!
//! Example: `const SERVER: Pid` gives `s[SERVER].log`, and the field `leader: Option<Pid>` gives
//! `s[@].leader.map(|o| &s[o].log)`.

use super::Breadth;
use super::operand::{Form, Operand, Root, parts, referred};
use super::phrases::{constant, last_segment};
use super::sorts::Sorts;
use crate::rust::{self, mentions};
use heardof_core::Sort;
use heardof_core::ir::Op;
use heardof_core::ir::adversary::is_hidden;
use heardof_core::typed::{Expr, Function, NewOp, Node, PidOp, Ty, Typed};
use std::collections::BTreeMap;

/// The ids that the program names: by a constant, or by their index.
pub(super) fn constants(typed: &Typed, breadth: Breadth) -> Vec<Operand> {
    let id = |text: String, name: String| Operand::new(text, name, Sort::Pid, Root::Global);
    let mut by_index = BTreeMap::new();
    // The process that merely begins is like any other later on.
    let is_lasting = |it: &&Function| breadth != Breadth::Design || !std::ptr::eq(*it, &typed.init);
    for body in typed.reachable(typed.all_functions().filter(is_lasting)) {
        body.walk(&mut |e| {
            if let Some(index) = named_index(e) {
                by_index.insert(index, id(format!("Pid::new({index})"), format!("p{index}")));
            }
        });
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
        && id.text != "s.coordinator()"
}

/// The operands of each process whose id is a constant or a parameter.
pub(super) fn named(operands: &[Operand]) -> Vec<Operand> {
    let is_of_state = |operand: &&Operand| {
        matches!(operand.root, Root::State | Root::Computed) && operand.text.contains("s[@]")
    };

    let mut found = vec![];
    for id in operands.iter().filter(is_named) {
        for operand in operands.iter().filter(is_of_state) {
            let name = if operand.name.starts_with(&id.name) {
                operand.name.clone()
            } else {
                format!("{}_{}", id.name, operand.name)
            };
            found.push(Operand { name, ..operand.at(&id.text, "$") });
        }
    }
    found
}

/// The operands of each process whose id is a part of the state of `@`.
pub(super) fn stored(typed: &Typed, sorts: &Sorts, operands: &[Operand]) -> Vec<Operand> {
    let is_stored = |id: &&Operand| {
        id.sort == Sort::Pid
            && id.root == Root::State
            && id.text.contains('@')
            && !id.text.contains('$')
            && !mentions(&id.text, "k")
    };

    let mut found = vec![];
    for id in operands.iter().filter(is_stored) {
        for field in typed.source.fields.iter().filter(|field| !is_hidden(field.name)) {
            let member = rust::member(field.name);
            let name = format!("{}_{}", id.name, field.name);
            let whole = |text| Operand::new(text, &name, field.sort.clone(), Root::State);
            found.extend(if id.is_optional() {
                referred(whole(format!("{}.map(|o| &s[o].{member})", id.text)), sorts)
            } else {
                parts(whole(format!("s[{}].{member}", id.text)), sorts)
            });
        }
    }
    found
}

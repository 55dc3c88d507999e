//! Keeps the integer types of the user's code in an algorithm that a rewriting has derived.
//!
//! Assembly removes the written types that decide nothing in the whole algorithm. They may decide
//! something in a part of it. For example, only a caller may say that `free - 1` subtracts in `u8`.
//! Without that caller it would be an `i32`, in which `0 - 1` is defined.

use super::{Resolution, SortError, Ty, infer, resolve, written};
use heardof_model::ir::ascription::Ascription;
use heardof_model::ir::{Algorithm, Expr, ExprNode, Pos};
use std::collections::BTreeMap;

/// As [`infer`], for an algorithm with code of the `originals`. It gets a written type wherever that
/// code would calculate in other integers.
///
/// # Errors
/// If its types do not fit, or that code has other integers all the same.
pub(crate) fn infer_derived(
    derived: &mut Algorithm,
    originals: &[&Algorithm],
) -> Result<(), SortError> {
    let expected = Expected::of(originals)?;
    let changes = expected.changes(derived)?;
    if !changes.is_empty() {
        ascribe(derived, changes);

        if let Some(Change { function, at, ty, .. }) = expected.changes(derived)?.pop() {
            let message = format!("the tools lose the type `{ty}` here; write it on a `let`");
            return Err(SortError { function, at, message });
        }
    }
    infer(derived)
}

/// The result or an operand of an operation in the user's file. A rewriting may move or copy the
/// operation, and it keeps its position and its name.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Slot<'a> {
    at: Pos,
    operation: &'a str,
    /// 0 for the result.
    index: usize,
}

/// An expression whose integers differ from those of the original.
struct Change {
    /// Its number in a walk over all functions.
    number: usize,
    function: String,
    at: Pos,
    /// Its type in the original.
    ty: Ty,
}

/// The types in the original. A slot has several if code of several files shares a position.
struct Expected<'a>(BTreeMap<Slot<'a>, Vec<Ty>>);

impl<'a> Expected<'a> {
    fn of(originals: &[&'a Algorithm]) -> Result<Self, SortError> {
        let mut types: BTreeMap<_, Vec<Ty>> = BTreeMap::new();
        for original in originals {
            let resolution = resolve(original)?;
            super::visit(original, &mut |e| {
                for (slot, value) in slots(e) {
                    types.entry(slot).or_default().extend(resolution.ty(value).cloned());
                }
            });
        }
        Ok(Expected(types))
    }

    fn changes(&self, derived: &Algorithm) -> Result<Vec<Change>, SortError> {
        let resolution = resolve(derived)?;
        let (mut changes, mut number) = (vec![], 0);
        let mut lost = BTreeMap::new();

        for function in derived.all_functions() {
            let Ok(body) = &function.body else { continue };
            // A walk meets an operation before its operands.
            body.walk(&mut |e| {
                for (slot, value) in slots(e) {
                    let ty = self.lost_type(&slot, value, &resolution);
                    lost.extend(ty.map(|ty| (std::ptr::from_ref(value), (slot.at, ty.clone()))));
                }
                if let Some((at, ty)) = lost.remove(&std::ptr::from_ref(e)) {
                    changes.push(Change { number, function: function.name.clone(), at, ty });
                }
                number += 1;
            });
        }
        Ok(changes)
    }

    /// A rewriting may replace a type on purpose, but never by one that differs only in integers.
    fn lost_type(&self, slot: &Slot<'a>, value: &Expr, derived: &Resolution<'_>) -> Option<&Ty> {
        let (found, expected) = (derived.ty(value)?, self.0.get(slot)?);
        let mut similar = expected.iter().filter(|ty| has_same_shape(ty, found));
        let first = similar.clone().next()?;
        similar.all(|ty| written(ty) != written(found)).then_some(first)
    }
}

/// The result and the operands of `e`, if it is an operation of the user's file.
fn slots(e: &Expr) -> Vec<(Slot<'_>, &Expr)> {
    let operation = match &e.node {
        _ if e.at.line == 0 => return vec![],
        ExprNode::Op(op, ..) => op.symbol(),
        ExprNode::Not(_) => "!",
        ExprNode::For { .. } => "for",
        ExprNode::Changing(..) => "&mut",
        ExprNode::Call(name, _) | ExprNode::Method(name, ..) => name,
        _ => return vec![],
    };
    let values = [e].into_iter().chain(e.children()).enumerate();
    values.map(|(index, value)| (Slot { at: e.at, operation, index }, value)).collect()
}

/// Whether two types are equal but for their integers, and for what `found` leaves unknown.
fn has_same_shape(expected: &Ty, found: &Ty) -> bool {
    let is_integer = |ty: &Ty| match ty {
        Ty::Word(name) => heardof_model::word::WORDS.contains(name),
        other => *other == Ty::Nat,
    };
    let (left, right) = (expected.children(), found.children());

    if is_integer(expected) {
        is_integer(found) || matches!(found, Ty::Var(_))
    } else if left.is_empty() {
        written(expected) == written(found)
    } else {
        std::mem::discriminant(expected) == std::mem::discriminant(found)
            && left.len() == right.len()
            && left.into_iter().zip(right).all(|(left, right)| has_same_shape(left, right))
    }
}

fn ascribe(derived: &mut Algorithm, changes: Vec<Change>) {
    /// The numbers are those of a walk, and a new ascription is not counted.
    fn wrap(e: &mut Expr, next: &mut usize, types: &BTreeMap<usize, Ty>) {
        let ty = types.get(next);
        *next += 1;
        e.children_mut().into_iter().for_each(|child| wrap(child, next, types));
        if let Some(ty) = ty {
            e.node = Ascription::of_value(written(ty)).around(e.clone());
        }
    }

    let types = changes.into_iter().map(|change| (change.number, change.ty)).collect();
    let mut next = 0;
    for body in derived.bodies_mut() {
        wrap(body, &mut next, &types);
    }
}

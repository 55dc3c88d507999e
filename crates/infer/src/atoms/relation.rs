//! Comparisons of two operands, with the borrows and the `Some` that their types need. `None` is
//! below every value.
//!
//! Example: `x: V` and `decision: Option<V>` are equal if `s[j].decision.is(&s[i].x)`.

use super::operand::{Form, Operand};
use super::sorts::{Inclusion, Sorts};
use crate::term::{Node, Term, call, some};
use heardof_core::Sort;
use heardof_core::ir::Op;

/// The values of optional operands.
pub(super) const A: Term = Term::Variable("a");
const B: Term = Term::Variable("b");
const C: Term = Term::Variable("c");

pub(super) fn equal(a: &Operand, b: &Operand, sorts: &Sorts) -> Term {
    match (a.form, b.form) {
        _ if sorts.is_copy(&a.sort) => compare(a, Op::Eq, b, sorts),
        (Form::Optional, Form::Plain) => a.term.method("is", &[&b.term.reference()]),
        (Form::Plain, Form::Optional) => equal(b, a, sorts),
        _ => compare(a, Op::Eq, b, sorts),
    }
}

pub(super) fn less(a: &Operand, b: &Operand, sorts: &Sorts) -> Term {
    compare(a, Op::Lt, b, sorts)
}

fn compare(a: &Operand, op: Op, b: &Operand, sorts: &Sorts) -> Term {
    let [a, b] = [a, b].map(|operand| match operand.form {
        _ if a.form == b.form => operand.term.clone(),
        Form::Plain if sorts.is_copy(&a.sort) => some(&operand.term),
        _ if sorts.is_copy(&a.sort) => operand.term.clone(),
        _ => operand.borrowed(),
    });
    a.op(op, &b)
}

/// That `b` includes `a`.
pub(super) fn included(a: &Operand, b: &Operand, inclusion: Inclusion) -> Term {
    let [small, large] = [(a, A), (b, B)]
        .map(|(it, bound)| if it.is_optional() { bound.dereference() } else { it.term.clone() });
    let mut test = match inclusion {
        Inclusion::Lattice => small.method("leq", &[&large.reference()]),
        Inclusion::Subset => small.method("is_subset", &[&large.reference()]),
        Inclusion::Prefix => large.method("starts_with", &[&small.reference()]),
    };
    if b.is_optional() {
        test = b.borrowed().with("is_some_and", &B, &test);
    }
    if a.is_optional() {
        test = a.borrowed().with("is_none_or", &A, &test);
    }
    test
}

/// A number in a type in which sums and multiples do not overflow.
pub(super) fn widened(sort: &Sort, number: &Term) -> Term {
    match sort {
        _ if matches!(number.node(), Some((Node::Number(_), _))) => number.clone(),
        Sort::Word("u8" | "u16" | "u32") => call("u64::from", &[number]),
        Sort::Word("i32") => call("i64::from", &[number]),
        _ => number.clone(),
    }
}

/// That one of up to three `Copy` operands is `None`, or that their values pass a test.
pub(super) fn if_present(operands: &[&Operand], test: impl Fn(&[Term]) -> Term) -> Term {
    let bound = || operands.iter().zip([A, B, C]);
    let values = bound().map(|(it, name)| if it.is_optional() { name } else { it.term.clone() });

    let optional = bound().rev().filter(|(operand, _)| operand.is_optional());
    optional.fold(test(&Vec::from_iter(values)), |test, (operand, name)| {
        operand.term.with("is_none_or", &name, &test)
    })
}

/// A condition on a process q, and its words.
#[derive(Clone)]
pub(super) struct Test {
    pub term: Term,
    pub word: String,
}

impl Test {
    pub(crate) fn and(&self, other: &Test) -> Test {
        Test { term: self.term.and(&other.term), word: format!("{}_and_{}", self.word, other.word) }
    }
}

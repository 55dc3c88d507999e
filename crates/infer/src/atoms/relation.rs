//! Comparisons of two operands as Rust, with the borrows and the `Some` that their types need.
//! `None` is below every value.
//!
//! Example: `x: V` and `decision: Option<V>` are equal if `s[j].decision.is(&s[i].x)`.

use super::operand::{Form, Operand};
use super::sorts::{Inclusion, Sorts};
use heardof_core::Sort;

/// A condition: its negation first, then itself.
pub(super) type Texts = [String; 2];

/// A condition that is a field or a call.
pub(super) fn call(text: String) -> Texts {
    let negation = text
        .strip_suffix(".is_some()")
        .map_or_else(|| format!("!{text}"), |option| format!("{option}.is_none()"));
    [negation, text]
}

pub(super) fn negated([negation, text]: Texts) -> Texts {
    [text, negation]
}

pub(super) fn equal(a: &Operand, b: &Operand, sorts: &Sorts) -> Texts {
    match (a.form, b.form) {
        _ if sorts.is_copy(&a.sort) => compare(a, ["!=", "=="], b, sorts),
        (Form::Optional, Form::Plain) => call(format!("{}.is({})", a.text, b.reference())),
        (Form::Plain, Form::Optional) => equal(b, a, sorts),
        _ => compare(a, ["!=", "=="], b, sorts),
    }
}

pub(super) fn less(a: &Operand, b: &Operand, sorts: &Sorts) -> Texts {
    let ([_, at_most], [_, less]) =
        (compare(b, ["", "<="], a, sorts), compare(a, ["", "<"], b, sorts));
    [at_most, less]
}

fn compare(a: &Operand, operators: [&str; 2], b: &Operand, sorts: &Sorts) -> Texts {
    let [a, b] = [a, b].map(|operand| match operand.form {
        _ if a.form == b.form => operand.text.clone(),
        Form::Plain if sorts.is_copy(&a.sort) => format!("Some({})", operand.text),
        _ if sorts.is_copy(&a.sort) => operand.text.clone(),
        _ => operand.borrowed(),
    });
    operators.map(|operator| format!("{a} {operator} {b}"))
}

/// That `b` includes `a`.
pub(super) fn included(a: &Operand, b: &Operand, inclusion: Inclusion) -> Texts {
    // The receiver, and the same as an argument.
    let uses = |operand: &Operand, bound: &str| match operand.is_optional() {
        true => (bound.to_string(), bound.to_string()),
        false => (operand.text.trim_start_matches('*').to_string(), operand.reference()),
    };
    let ((small, small_argument), (large, large_argument)) = (uses(a, "a"), uses(b, "b"));
    let mut text = match inclusion {
        Inclusion::Lattice => format!("{small}.leq({large_argument})"),
        Inclusion::Subset => format!("{small}.is_subset({large_argument})"),
        Inclusion::Prefix => format!("{large}.starts_with({small_argument})"),
    };
    if b.is_optional() {
        text = format!("{}.is_some_and(|b| {text})", b.borrowed());
    }
    if a.is_optional() {
        text = format!("{}.is_none_or(|a| {text})", a.borrowed());
    }
    call(text)
}

/// That the number `a` is at most `b + distance`, or that one of them is `None`. `distance` is not
/// optional, and all three are `Copy`.
pub(super) fn near(a: &Operand, b: &Operand, distance: &str) -> Texts {
    let texts = [">", "<="].map(|operator| {
        if_present(&[a, b], |values| format!("{} {operator} {} + {distance}", values[0], values[1]))
    });
    if a.is_optional() || b.is_optional() { call(texts[1].clone()) } else { texts }
}

/// A number in a type in which sums and multiples do not overflow.
pub(super) fn widened(sort: &Sort, number: &str) -> String {
    match sort {
        _ if number.parse::<u64>().is_ok() => number.into(),
        Sort::Word("u8" | "u16" | "u32") => format!("u64::from({number})"),
        Sort::Word("i32") => format!("i64::from({number})"),
        _ => number.into(),
    }
}

/// That one of up to three `Copy` operands is `None`, or that their values pass a test.
pub(super) fn if_present(operands: &[&Operand], test: impl Fn(&[&str]) -> String) -> String {
    let bound = || operands.iter().zip(["a", "b", "c"]);
    let values = bound().map(|(it, name)| if it.is_optional() { name } else { &it.text });

    let mut text = test(&Vec::from_iter(values));
    for (operand, name) in bound().rev().filter(|(operand, _)| operand.is_optional()) {
        text = format!("{}.is_none_or(|{name}| {text})", operand.text);
    }
    text
}

/// A condition on a process q, and its words.
pub(super) struct Test {
    pub texts: Texts,
    pub word: String,
}

impl Test {
    pub fn and(&self, other: &Test) -> Test {
        let fails = format!("{} || {}", self.texts[0], other.texts[0]);
        let passes = format!("{} && {}", self.texts[1], other.texts[1]);
        Test { texts: [fails, passes], word: format!("{}_and_{}", self.word, other.word) }
    }
}

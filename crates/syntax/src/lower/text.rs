//! The forms that several translations write.
//!
//! Example: `preceded(at, &[Step::Bind("k", "1")], "k")` is `(block (let k 1) k)`.

use crate::sexp::{list, plain, quoted};
use proc_macro2::Span;

/// Marks a receiver or an argument that the call may change.
pub(crate) const CHANGEABLE: &str = ".&mut";
/// Marks an argument that is a mutable reference, but that the call must not change.
pub(crate) const UNCHANGEABLE: &str = ".&mut-part";
/// Marks an argument that is a mutable reference to a mutable reference.
pub(crate) const NESTED: &str = ".nested";
/// The type of an array literal. Inference needs it only to refuse a default, which would be an
/// empty sequence.
pub(crate) const ARRAY: &str = "[_; _]";
/// The variable of [`Step::check`].
pub(crate) const CHECKED: &str = "__checked";

/// What precedes an expression, as a statement or as a conjunct of a condition.
#[derive(Clone)]
pub(crate) enum Step {
    /// A pattern, and the value that it binds.
    Bind(String, String),
    /// An expression that is evaluated for its effects.
    Run(String),
    /// A condition that a pattern sets.
    Test(String),
}

impl Step {
    /// Evaluates `value` only to see whether it panics. The fingerprint leaves this variable out.
    pub(crate) fn check(value: String) -> Step {
        Step::Bind(CHECKED.into(), value)
    }

    /// The step where its pattern is irrefutable.
    pub(crate) fn statement(&self, at: Span) -> String {
        match self {
            Step::Bind(pattern, value) => list("let", at, [pattern, value]),
            Step::Run(effect) => effect.clone(),
            Step::Test(condition) => choice(at, condition, &unit(at), &call(at, "$panic", &[])),
        }
    }

    pub(crate) fn conjunct(&self, at: Span) -> String {
        match self {
            Step::Bind(pattern, value) => list("letc", at, [pattern, value]),
            Step::Run(effect) => list("letc", at, ["_", effect]),
            Step::Test(condition) => condition.clone(),
        }
    }
}

/// `value` after the steps.
pub(crate) fn preceded(at: Span, steps: &[Step], value: String) -> String {
    sequence(at, steps.iter().map(|step| step.statement(at)).chain([value]).collect())
}

/// The condition that all steps succeed.
pub(crate) fn conjunction(at: Span, steps: &[Step]) -> String {
    steps
        .iter()
        .map(|step| step.conjunct(at))
        .reduce(|a, b| op(at, "&&", &a, &b))
        .unwrap_or_else(|| "true".to_string())
}

/// A block; one statement is itself.
pub(crate) fn sequence(at: Span, mut statements: Vec<String>) -> String {
    if statements.len() == 1 { statements.remove(0) } else { list("block", at, statements) }
}

pub(crate) fn unit(at: Span) -> String {
    list("unit", at, [""; 0])
}

pub(crate) fn none(at: Span) -> String {
    list("variant", at, ["None", "()"])
}

pub(crate) fn some(at: Span, value: &str) -> String {
    list("variant", at, ["Some", &format!("((0 {value}))")])
}

pub(crate) fn some_pattern(inner: &str) -> String {
    plain("pv", ["Some", &format!("((0 {inner}))")])
}

pub(crate) fn choice(at: Span, condition: &str, then: &str, otherwise: &str) -> String {
    list("if", at, [condition, then, otherwise])
}

pub(crate) fn op(at: Span, symbol: &str, left: &str, right: &str) -> String {
    list("op", at, [symbol, left, right])
}

pub(crate) fn call(at: Span, name: &str, arguments: &[&str]) -> String {
    list("call", at, [name].iter().chain(arguments))
}

/// The receiver is the first operand.
pub(crate) fn method(at: Span, name: &str, operands: &[&str]) -> String {
    list("method", at, [name].iter().chain(operands))
}

/// A closure with one parameter.
pub(crate) fn lambda(at: Span, parameter: &str, body: &str) -> String {
    list("lam", at, [&format!("({parameter})"), body])
}

pub(crate) fn changeable(at: Span, place: &str) -> String {
    list("ascribe", at, [&quoted(CHANGEABLE), place])
}

/// Whether the text has a `return`, `?`, `break` or `continue`.
pub(crate) fn has_exit(text: &str) -> bool {
    text.contains("(exit@")
}

/// Whether evaluating the text may change a variable or leave the function.
pub(crate) fn has_effects(text: &str) -> bool {
    has_exit(text) || text.contains("(set@") || text.contains(&quoted(CHANGEABLE))
}

/// Whether a place is a variable or its fields, so that nothing in it is evaluated.
pub(crate) fn is_fixed(place: &str) -> bool {
    !place.contains("(index@") && !place.contains("(method@")
}

/// Evaluates `place` before the steps from `start` on, if they may exit. Rust has checked its bounds
/// by then.
pub(crate) fn check_before_exit(at: Span, place: &str, start: usize, steps: &mut Vec<Step>) {
    if !is_fixed(place) && steps[start..].iter().any(|step| has_exit(&step.statement(at))) {
        steps.insert(start, Step::check(place.to_string()));
    }
}

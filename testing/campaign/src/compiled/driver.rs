//! The part of a compiled batch that is compiled once. The generated `main` calls [`main`] with its
//! algorithms.

use super::{Disagreement, Outcome, probe};
use crate::reading::read;
use heardof_core::describe::DescribeError;
use heardof_core::ir::{Algorithm, ExprNode};
use heardof_core::{Described, Machine, Native, Program};
use std::any::TypeId;
use std::panic::{AssertUnwindSafe, catch_unwind};

/// The crate that generated sources import.
pub use heardof;

/// Builds the machine of a compiled algorithm.
pub type Constructor = fn() -> Result<Box<dyn Machine>, DescribeError>;

/// The [`Constructor`] of `P`.
///
/// # Errors
/// If the macros' description of `P` is inconsistent.
pub fn machine<P: Described>() -> Result<Box<dyn Machine>, DescribeError> {
    Ok(Box::new(Native::<P>::new()?))
}

/// A value that differs between two builds of this crate in one target directory.
pub fn build_id() -> String {
    format!("{:?}", TypeId::of::<Outcome>())
}

/// Prints a line of JSON with the outcome of each source. The first argument of the process is the
/// number of sources to skip.
pub fn main(cases: &[(&str, Constructor)]) {
    // Panics of the algorithms are results.
    std::panic::set_hook(Box::new(|_| {}));
    let skipped = std::env::args().nth(1).and_then(|count| count.parse().ok()).unwrap_or(0);
    for (text, constructor) in cases.iter().skip(skipped) {
        let outcome = catch_unwind(AssertUnwindSafe(|| compare(text, *constructor)))
            .unwrap_or_else(|payload| {
                let message = payload
                    .downcast_ref::<String>()
                    .map(String::as_str)
                    .or_else(|| payload.downcast_ref::<&str>().copied());
                Outcome::Disagree(
                    Disagreement::Crash,
                    format!("the evaluator: {}", message.unwrap_or("a panic without a message")),
                )
            });
        println!(
            "{}",
            serde_json::to_string(&outcome).expect("an outcome has only strings and numbers")
        );
    }
}

fn compare(text: &str, constructor: Constructor) -> Outcome {
    let algorithm = match read(text) {
        Ok(algorithm) => algorithm,
        Err(error) => return Outcome::ReaderRefuses(error),
    };
    let native = match constructor() {
        Ok(native) => native,
        Err(error) => return Outcome::MacrosRefuse(error.to_string()),
    };
    // The macros cannot resolve the names in a written type, and the reader can. So the
    // descriptions may differ in those types, and then each has to behave like the compiled code.
    let described = native.algorithm();
    let [macros, reader] = [described, &algorithm].map(without_written_types);
    if macros != reader {
        return Outcome::Disagree(Disagreement::Description, first_difference(&macros, &reader));
    }
    let evaluate = |algorithm: &Algorithm| match Program::new(algorithm) {
        Ok(program) => probe::compare(&*native, &program),
        Err(error) => Outcome::Disagree(
            Disagreement::Result,
            format!("the evaluator refuses the algorithm: {error}"),
        ),
    };
    let outcome = evaluate(&algorithm);
    if matches!(outcome, Outcome::Agree { .. })
        && *described != algorithm
        && let Outcome::Disagree(_, details) = evaluate(described)
    {
        return Outcome::Disagree(
            Disagreement::Description,
            format!("with the macros' description, {details}"),
        );
    }
    outcome
}

fn without_written_types(algorithm: &Algorithm) -> Algorithm {
    let mut algorithm = algorithm.clone();
    for body in algorithm.all_functions_mut().filter_map(|function| function.body.as_mut().ok()) {
        body.walk_mut(&mut |expression| {
            if expression.is_ascription() {
                *expression = expression.unascribed().clone();
            }
            // These are inferred from the written types.
            if let ExprNode::Lambda(closure) = &mut expression.node {
                closure.sorts.clear();
            }
        });
    }
    algorithm
}

fn first_difference(macros: &Algorithm, reader: &Algorithm) -> String {
    let [macros, reader] = [macros, reader].map(|algorithm| format!("{algorithm:?}"));
    let common = macros.chars().zip(reader.chars()).take_while(|(a, b)| a == b).count();
    let [macros, reader] = [macros, reader]
        .map(|text| text.chars().skip(common.saturating_sub(60)).take(160).collect::<String>());
    format!("the macros have `{macros}`, the reader has `{reader}`")
}

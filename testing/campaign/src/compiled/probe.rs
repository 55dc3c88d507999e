//! Calls every function of two machines with the same seeded arguments, as `prove` does with a file.

use super::{Disagreement, Outcome};
use heardof_compare::{Counterpart, Options, Panics};
use heardof_core::Machine;

const OPTIONS: Options = Options { samples: 56, panics: Panics::SameKind, solver: None };

/// Compares the compiled code with the evaluator, up to the first difference.
pub fn compare(native: &dyn Machine, evaluator: &dyn Machine) -> Outcome {
    let typed = evaluator.typed_program().expect("an evaluator runs a typed program");
    match heardof_compare::compare(&typed, Counterpart::Linked(native), &OPTIONS) {
        Ok(report) => Outcome::Agree { calls: report.calls, panics: report.panics },
        Err(error) => Outcome::Disagree(Disagreement::Result, error.to_string()),
    }
}

//! The warnings that need no run of the algorithm.
//!
//! Example: `if p.seen { p.x = 1; }`, where `seen` is `#[ghost]`, gives "the ghost field `seen`
//! influences the field `x` in Exchange".

mod coins;
mod no_effect;

use heardof_core::ir::Pos;
use heardof_core::typed::{Derived, Resolution, StdSystem, Typed, ghost};

#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub struct Warning {
    pub at: Pos,
    pub message: String,
    pub help: &'static str,
}

/// The warnings in the order of their places.
pub fn warnings(typed: &Typed) -> Vec<Warning> {
    let mut warnings = ghost_leaks(typed);
    warnings.extend(coins::repeated_coins(typed));
    if let Ok(resolution) = Resolution::of(&typed.source) {
        warnings.extend(no_effect::statements(&typed.source, &resolution));
        warnings.extend(correct_without_crashes(typed, &resolution));
    }

    // The translation may copy a statement.
    warnings.sort();
    warnings.dedup();
    warnings
}

/// The warnings that limit a verdict on the algorithm as it is `written`, as notes of its report.
pub fn notes(written: &Typed) -> Vec<String> {
    let note = |Warning { message, .. }| format!("{message}, so no run has two that differ");
    coins::repeated_coins(written).into_iter().map(note).collect()
}

fn ghost_leaks(typed: &Typed) -> Vec<Warning> {
    if !typed.source.fields.iter().any(|field| field.ghost) {
        return vec![];
    }
    let help = "a ghost field is for the specification only; remove `#[ghost]`, or do not read \
                the field here";
    ghost::leaks(typed)
        .into_iter()
        .map(|leak| Warning { at: leak.at, message: leak.to_string(), help })
        .collect()
}

/// Without a bound on the crashes, a claim about the correct processes may be about none.
fn correct_without_crashes(typed: &Typed, resolution: &Resolution<'_>) -> Option<Warning> {
    let correct = Some(Derived::System(StdSystem::Correct));
    let user = typed.source.all_functions().find(|function| {
        function.body.as_ref().is_ok_and(|body| body.any(&|e| resolution.derived(e) == correct))
    })?;

    (!typed.models_crashes()).then(|| Warning {
        at: Pos::default(),
        message: format!(
            "`{}` is about the correct processes, but any process whose message is lost counts as \
             crashed",
            user.name
        ),
        help: "add a `#[safety]` predicate that returns `ho.crashes(f)`",
    })
}

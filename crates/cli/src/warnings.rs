//! Warnings about the source of an algorithm, which `check`, `prove` and `simulate` print before
//! they start.
//!
//! Example: `if p.seen { p.x = 1; }`, where `seen` is `#[ghost]`, gives "the ghost field `seen`
//! influences the field `x` in Exchange".

mod no_effect;
mod recipients;

use crate::args::Command;
use crate::registry::{Entry, Registry};
use heardof_core::ir::Pos;
use heardof_core::typed::{Derived, Resolution, StdSystem, Typed, ghost};

/// Prints the warnings for the algorithms of `command` on standard error. The command itself
/// reports unknown names and type errors.
pub fn print(registry: &Registry, command: &Command) {
    let (all, names) = match command {
        Command::Check(args) => (args.all, &args.algorithms),
        Command::Prove(args) => (args.all, &args.algorithms),
        Command::Simulate(args) => (args.all, &args.algorithms),
        _ => return,
    };
    let entries =
        if all { registry.right().collect() } else { registry.named(names).unwrap_or_default() };
    for entry in entries {
        let typed = entry.program();
        let mut warnings = ghost_leaks(&typed);
        if let Ok(resolution) = Resolution::of(&typed.source) {
            warnings.extend(no_effect::statements(&typed.source, &resolution));
            warnings.extend(correct_without_crashes(&typed, &resolution));
        }
        warnings.extend(recipients::missing(entry));

        // The translation may copy a statement.
        warnings.sort();
        warnings.dedup();
        warnings.iter().for_each(|warning| warning.print(entry));
    }
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Warning {
    at: Pos,
    message: String,
    help: &'static str,
}

impl Warning {
    fn print(&self, entry: &Entry) {
        eprintln!("warning: {}: {}", entry.name, self.message);
        match &entry.file {
            _ if self.at == Pos::default() => {}
            Some(place) => eprintln!("  --> {}:{}:{}", place.file, self.at.line, self.at.column),
            None => eprintln!("  --> {}", self.at),
        }
        eprintln!("  help: {}", self.help);
    }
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

//! Warnings about the source of an algorithm, which `check`, `prove` and `simulate` print before
//! they start.
//!
//! Example: `if p.seen { p.x = 1; }`, where `seen` is `#[ghost]`, gives "the ghost field `seen`
//! influences the field `x` in Exchange".

use crate::args::Command;
use crate::registry::{Entry, Registry};
use heardof_core::ir::Pos;
use heardof_core::typed::ghost;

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
    entries.into_iter().for_each(print_ghost_leaks);
}

fn print_ghost_leaks(entry: &Entry) {
    let algorithm = entry.machine.algorithm();
    if !algorithm.fields.iter().any(|field| field.ghost) {
        return;
    }
    for leak in ghost::leaks(&entry.program()) {
        eprintln!("warning: {}: {leak}", entry.name);
        match &entry.file {
            _ if leak.at == Pos::default() => {}
            Some(place) => eprintln!("  --> {}:{}:{}", place.file, leak.at.line, leak.at.column),
            None => eprintln!("  --> {}", leak.at),
        }
        eprintln!(
            "  help: a ghost field is for the specification only; remove `#[ghost]`, or do not \
             read the field here"
        );
    }
}

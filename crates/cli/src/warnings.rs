//! Warnings about the source of an algorithm, which `check`, `prove` and `simulate` print before
//! they start.
//!
//! Example: `warning: ring: Pass sends a message to nobody`, with its place and a hint.

mod recipients;

use crate::args::Command;
use crate::registry::{Entry, Registry};
use heardof_core::ir::Pos;
use heardof_explorer::warnings::{Warning, warnings};

/// Prints the warnings for the algorithms of `command` on standard error. The command itself
/// reports unknown names and type errors.
pub(crate) fn print(registry: &Registry, command: &Command) {
    let (all, names) = match command {
        Command::Check(args) => (args.all, &args.algorithms),
        Command::Prove(args) => (args.all, &args.algorithms),
        Command::Simulate(args) => (args.all, &args.algorithms),
        _ => return,
    };
    let entries =
        if all { registry.right().collect() } else { registry.named(names).unwrap_or_default() };
    for entry in entries {
        let mut warnings = warnings(&entry.program());
        warnings.extend(recipients::missing(entry));
        warnings.sort();
        warnings.iter().for_each(|warning| print_one(warning, entry));
    }
}

fn print_one(warning: &Warning, entry: &Entry) {
    eprintln!("warning: {}: {}", entry.name, warning.message);
    match &entry.file {
        _ if warning.at == Pos::default() => {}
        Some(place) => eprintln!("  --> {}:{}:{}", place.file, warning.at.line, warning.at.column),
        None => eprintln!("  --> {}", warning.at),
    }
    eprintln!("  help: {}", warning.help);
}

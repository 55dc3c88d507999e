//! Injects bugs in the replicated log, one at a time, and prints how soon whole logs in virtual time show them.
//!
//! `cargo run --release --manifest-path crates/canaries/Cargo.toml --bin log-canaries -- 400`: in so many seeds at most. Ends with 1 if one is not found.

#[path = "../../log/tests/world/mod.rs"]
#[allow(dead_code, unused_imports, reason = "the tests of the log use the rest")]
mod world;

use heardof_log::injected_bug::{Bug, inject};
use std::panic::{catch_unwind, set_hook};
use std::process::ExitCode;

fn main() -> ExitCode {
    let seeds: u64 = std::env::args().nth(1).and_then(|seeds| seeds.parse().ok()).unwrap_or(400);
    // A panic is what is looked for.
    set_hook(Box::new(|_| {}));
    let says = |panic: Box<dyn std::any::Any + Send>| {
        let text = panic.downcast_ref::<String>().cloned().or_else(|| panic.downcast_ref::<&str>().map(|text| text.to_string()));
        text.unwrap_or_default()
            .lines()
            .find_map(|line| Some(line.split_once(" %, ")?.1.split_once(": ")?.1.to_string()))
            .unwrap_or_default()
    };
    let mut missed = 0;
    for bug in [None].into_iter().chain(Bug::ALL.iter().copied().map(Some)) {
        inject(bug);
        let found = (0..seeds).find_map(|seed| Some((seed, says(catch_unwind(|| world::run(seed)).err()?))));
        let name = bug.map_or("nothing".into(), |bug| format!("{bug:?}"));
        missed += u32::from(found.is_some() != bug.is_some());
        match found {
            Some((seed, what)) => println!("{name:<16} found by seed {seed}: {what}"),
            None => println!("{name:<16} not found in {seeds} seeds"),
        }
    }
    if missed == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

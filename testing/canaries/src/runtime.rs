//! Runs the simulation of the runtime: as it is, or with a bug that is injected into the node.
//!
//! ```text
//! runtime-canaries 500                        each bug has to be found within so many seeds, and none where nothing is injected
//! runtime-canaries campaign 0 5000            these seeds without a bug, on all cores; prints what the runs have covered
//! runtime-canaries trace 17                   one seed, with its events
//! runtime-canaries bug rename-unsynced 500    only this bug of the node
//! ```
//!
//! `campaign` and `trace` take a kind of run as their last word: `faults` or `resources`. Without
//! one they run both.

mod seeds;

use heardof_node::injected_bug::{Bug, inject};
use heardof_runtime::simulation::{Kind, run};
use std::panic::set_hook;
use std::process::ExitCode;

const USAGE: &str = "usage: runtime-canaries [SEEDS] | bug NAME SEEDS | campaign FIRST COUNT [KIND] \
                     | trace SEED [KIND], for example: runtime-canaries campaign 0 5000 faults";

/// The bugs of the node that lose a write of a runtime, or keep it from being committed.
/// `StallsIgnored` is not among them: the pings of a runtime measure slow turns too.
const BUGS: [Bug; 3] = [Bug::AckBeforeSync, Bug::RenameUnsynced, Bug::FlowUncontrolled];

fn is_found(bug: Option<Bug>, seeds: u64) -> bool {
    inject(bug);
    let name = bug.map_or("nothing", Bug::name);
    let kind = bug.map_or(Kind::Faults, seeds::kind_for);
    seeds::is_found(name, &|seed| run(kind, seed, false), seeds)
}

fn find_bugs(seeds: u64) -> bool {
    let missed = BUGS.into_iter().filter(|bug| !is_found(Some(*bug), seeds)).count();
    !is_found(None, seeds) && missed == 0
}

/// Whether the result is as expected; `None` for wrong arguments.
fn execute(words: &[&str]) -> Option<bool> {
    let (kinds, words) = seeds::split_kinds(words);
    if let ["trace", seed] = words {
        let seed = seed.parse().ok()?;
        kinds.into_iter().for_each(|kind| _ = run(kind, seed, true));
        return Some(true);
    }

    // A panic is what is looked for.
    set_hook(Box::new(|_| {}));
    Some(match words {
        [] => find_bugs(500),
        [seeds] => find_bugs(seeds.parse().ok()?),
        ["bug", name, seeds] => {
            let is_named = |bug: &&Bug| bug.name() == *name || format!("{bug:?}") == *name;
            is_found(Some(*Bug::ALL.iter().find(is_named)?), seeds.parse().ok()?)
        }
        ["campaign", first, count] => {
            let run = |kind, seed| run(kind, seed, false);
            seeds::campaign(&kinds, &run, first.parse().ok()?, count.parse().ok()?)
        }
        _ => return None,
    })
}

fn main() -> ExitCode {
    seeds::main(USAGE, execute)
}

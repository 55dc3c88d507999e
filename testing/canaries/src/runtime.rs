//! Runs the simulation of the runtime: as it is, or with a bug that is injected into the node or the
//! runtime.
//!
//! ```text
//! runtime-canaries 500                        each bug has to be found within so many seeds, by one that passes without it
//! runtime-canaries campaign 0 5000            these seeds without a bug, on all cores; prints what the runs have covered
//! runtime-canaries trace 17                   one seed, with its events
//! runtime-canaries bug rename-unsynced 500    only this bug
//! ```
//!
//! `campaign` and `trace` take a kind of run as their last word: `faults`, `resources`,
//! `availability`, `byzantine` or `calls`. Without one they run the first three.

mod seeds;

use heardof_canaries::OF_RUNTIME;
use heardof_node::injected_bug as node;
use heardof_runtime::injected_bug as runtime;
use heardof_runtime::simulation::{Coverage, run, run_byzantine, run_calls};
use std::panic::set_hook;
use std::process::ExitCode;

const USAGE: &str = "usage: runtime-canaries [SEEDS] | bug NAME SEEDS | campaign FIRST COUNT [KIND] \
                     | trace SEED [KIND], for example: runtime-canaries campaign 0 5000 byzantine";

/// The bugs of the node that lose a write of a runtime, or keep it from being committed.
/// `StallsIgnored` is not among them: the pings of a runtime measure slow turns too.
const OF_NODE: [node::Bug; 3] =
    [node::Bug::AckBeforeSync, node::Bug::RenameUnsynced, node::Bug::FlowUncontrolled];

#[derive(Clone, Copy)]
enum Canary {
    Node(node::Bug),
    Runtime(runtime::Bug),
}

impl Canary {
    /// These bugs of the node, and all of the runtime.
    fn all(of_node: impl Iterator<Item = node::Bug>) -> impl Iterator<Item = Canary> {
        of_node.map(Canary::Node).chain(runtime::Bug::ALL.iter().copied().map(Canary::Runtime))
    }

    fn is_named(self, name: &str) -> bool {
        match self {
            Canary::Node(bug) => bug.name() == name || format!("{bug:?}") == name,
            Canary::Runtime(bug) => bug.name() == name || format!("{bug:?}") == name,
        }
    }

    fn is_found(self, seeds: u64) -> bool {
        let (name, kind) = match self {
            Canary::Node(bug) => {
                node::inject(Some(bug));
                (bug.name(), (!OF_RUNTIME.contains(&bug)).then(|| seeds::kind_for(bug)))
            }
            Canary::Runtime(bug) => {
                runtime::inject(Some(bug));
                (bug.name(), None)
            }
        };

        // Without a kind, the runs have a faulty member.
        let run =
            |seed| kind.map_or_else(|| run_byzantine(seed, false), |kind| run(kind, seed, false));
        seeds::is_found(name, &run, seeds, || {
            node::inject(None);
            runtime::inject(None);
        })
    }
}

fn find_bugs(seeds: u64) -> bool {
    let canaries = Canary::all(OF_NODE.into_iter().chain(OF_RUNTIME));
    canaries.filter(|canary| !canary.is_found(seeds)).count() == 0
}

/// The kinds of runs that the log does not have.
fn own_kind(name: &str) -> Option<fn(u64, bool) -> Coverage> {
    match name {
        "byzantine" => Some(run_byzantine),
        "calls" => Some(run_calls),
        _ => None,
    }
}

/// Whether the result is as expected; `None` for wrong arguments.
fn execute(words: &[&str]) -> Option<bool> {
    let (kinds, words) = seeds::split_kinds(words);
    if let ["trace", seed, kind] = words {
        own_kind(kind)?(seed.parse().ok()?, true);
        return Some(true);
    }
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
            let mut canaries = Canary::all(node::Bug::ALL.iter().copied());
            canaries.find(|canary| canary.is_named(name))?.is_found(seeds.parse().ok()?)
        }
        ["campaign", first, count] => {
            let run = |kind, seed| run(kind, seed, false);
            seeds::campaign(&kinds, &run, first.parse().ok()?, count.parse().ok()?)
        }
        ["campaign", first, count, kind] => {
            let run = own_kind(kind)?;
            seeds::all_pass(
                kind,
                &|seed| run(seed, false),
                first.parse().ok()?,
                count.parse().ok()?,
            )
        }
        _ => return None,
    })
}

fn main() -> ExitCode {
    seeds::main(USAGE, execute)
}

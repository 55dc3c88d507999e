//! Runs the simulation of the replicated log: as it is, or with one injected bug after the other.
//!
//! ```text
//! log-canaries 2000            each bug has to be found within so many seeds, and none where nothing is injected
//! log-canaries campaign 0 20000   these seeds without a bug, on all cores; prints what the runs have covered
//! log-canaries trace 17        one seed, with its events
//! log-canaries bug Twice 2000  only this bug
//! ```
//!
//! `campaign` and `trace` take an ordering as their last word: `slots` (the default), `raft`,
//! `stable_log`, or `mixed` for changes among them.

mod seeds;

use heardof_log::injected_bug::{Bug, inject};
use heardof_log::simulation::{ORDERINGS, run_ordered};
use heardof_node::injected_bug as node;
use std::fmt;
use std::panic::set_hook;
use std::process::ExitCode;

const USAGE: &str = "usage: log-canaries [SEEDS] | bug NAME SEEDS | campaign FIRST COUNT [ORDERING] \
                     | trace SEED [ORDERING], for example: log-canaries campaign 0 20000 raft";

/// The bugs that only a log with segments can have.
const OF_SEGMENTS: [Bug; 6] = [
    Bug::AppliedAfterSeal,
    Bug::SlotsAfterSeal,
    Bug::DeletedSegmentVotes,
    Bug::StartedBeforeDurable,
    Bug::AnySealAdmits,
    Bug::ReadWithoutMarker,
];

/// The bugs of the node that a log with `stable_log` has to show.
const OF_NODE: [node::Bug; 1] = [node::Bug::AckBeforeSync];

/// A bug of the log or of its node.
#[derive(Clone, Copy)]
enum Canary {
    Log(Bug),
    Node(node::Bug),
}

impl Canary {
    fn all() -> impl Iterator<Item = Canary> {
        Bug::ALL.iter().copied().map(Canary::Log).chain(OF_NODE.map(Canary::Node))
    }

    fn ordering(self) -> &'static str {
        match self {
            Canary::Log(bug) if OF_SEGMENTS.contains(&bug) => "mixed",
            Canary::Log(_) => "slots",
            Canary::Node(_) => "stable_log",
        }
    }
}

impl fmt::Display for Canary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Canary::Log(bug) => write!(f, "{bug:?}"),
            Canary::Node(bug) => write!(f, "{bug:?}"),
        }
    }
}

fn is_found(bug: Option<Canary>, ordering: &str, seeds: u64) -> bool {
    inject(if let Some(Canary::Log(bug)) = bug { Some(bug) } else { None });
    node::inject(if let Some(Canary::Node(bug)) = bug { Some(bug) } else { None });
    let name = bug.map_or(format!("nothing ({ordering})"), |bug| bug.to_string());
    seeds::is_found(&name, &|seed| run_ordered(ordering, seed, false), seeds)
}

fn find_bug(bug: Canary, seeds: u64) -> bool {
    is_found(Some(bug), bug.ordering(), seeds)
}

fn find_bugs(seeds: u64) -> bool {
    let missed = Canary::all().filter(|bug| !find_bug(*bug, seeds)).count();
    let false_alarms = ["slots", "stable_log", "mixed"]
        .iter()
        .filter(|ordering| is_found(None, ordering, seeds))
        .count();
    missed + false_alarms == 0
}

/// Whether the result is as expected; `None` for wrong arguments.
fn execute(words: &[&str]) -> Option<bool> {
    let (ordering, words) = match words {
        ["campaign" | "trace", .., last] if ORDERINGS.contains(last) => {
            (*last, &words[..words.len() - 1])
        }
        _ => ("slots", words),
    };
    if let ["trace", seed] = words {
        run_ordered(ordering, seed.parse().ok()?, true);
        return Some(true);
    }

    // A panic is what is looked for.
    set_hook(Box::new(|_| {}));
    Some(match words {
        [] => find_bugs(2000),
        [seeds] => find_bugs(seeds.parse().ok()?),
        ["bug", name, seeds] => {
            let bug = Canary::all().find(|bug| bug.to_string() == *name)?;
            find_bug(bug, seeds.parse().ok()?)
        }
        ["campaign", first, count] => {
            let run = |seed| run_ordered(ordering, seed, false);
            seeds::campaign(&run, first.parse().ok()?, count.parse().ok()?)
        }
        _ => return None,
    })
}

fn main() -> ExitCode {
    seeds::main(USAGE, execute)
}

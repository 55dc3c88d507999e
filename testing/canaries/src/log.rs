//! Runs the simulation of the replicated log: as it is, or with one injected bug after the other.
//!
//! ```text
//! log-canaries 2000            each bug has to be found within so many seeds, by one that passes without it
//! log-canaries campaign 0 20000   these seeds without a bug, on all cores; prints what the runs have covered
//! log-canaries trace 17        one seed, with its events
//! log-canaries digests 0 1000  the digest of each of these seeds, to compare before and after a refactoring
//! log-canaries bug Twice 2000  only this bug
//! log-canaries deployments 0 3000   new programs and rollbacks; `deployment 17` traces one
//! log-canaries timers 0 1000   a state with timers; `timer 17` traces one
//! ```
//!
//! `campaign`, `digests` and `trace` take an ordering: `slots` (the default), `raft`, `stable_log`,
//! `mixed` for changes among them, or `failing` for algorithms that stall, halt or panic. A kind of
//! run may follow: `faults`, `resources` or `availability`. Without one they run all.

mod seeds;

use heardof_canaries::{OF_AVAILABILITY, OF_RESOURCES};
use heardof_log::internal::{Bug, Kind, ORDERINGS, digest_of, inject};
use heardof_log::internal::{run_deployment, run_ordered, run_timers};
use heardof_node::injected_bug as node;
use std::fmt;
use std::panic::{catch_unwind, set_hook};
use std::process::ExitCode;

const USAGE: &str = "usage: log-canaries [SEEDS] | bug NAME SEEDS | campaign FIRST COUNT [ORDERING] \
                     [KIND] | digests FIRST COUNT [ORDERING] [KIND] | trace SEED [ORDERING] \
                     [KIND] | deployments FIRST COUNT | deployment SEED | timers FIRST COUNT | \
                     timer SEED, for example: log-canaries campaign 0 20000 raft faults";

/// The bugs that only a log with segments can have.
const OF_SEGMENTS: [Bug; 7] = [
    Bug::CopiedRoundsIgnored,
    Bug::AppliedAfterSeal,
    Bug::SlotsAfterSeal,
    Bug::DeletedSegmentVotes,
    Bug::StartedBeforeDurable,
    Bug::AnySealAdmits,
    Bug::ReadWithoutMarker,
];

/// The bugs that only a deployment of another program shows.
const OF_DEPLOYMENTS: [Bug; 9] = [
    Bug::SuspectsIgnored,
    Bug::DoubtfulStateCopied,
    Bug::FoundingUnstored,
    Bug::FoundingUnshared,
    Bug::ReplayUnchecked,
    Bug::CachePromoted,
    Bug::AnswersUnconfirmed,
    Bug::CommandsUnpassed,
    Bug::NewestVersionProposed,
];
const DEPLOYMENTS: &str = "deployments";

/// The bugs that only broken links or a distant member show.
const OF_TOPOLOGY: [Bug; 3] = [Bug::StandsAlone, Bug::RelayUnused, Bug::DistanceIgnored];

/// The bugs that fewer than one random run in 400 shows. Only their scripts have to detect them.
const RARE: [Bug; 7] = [
    Bug::ReadyUnstored,
    Bug::RemovalCountsAll,
    Bug::WitnessForgets,
    Bug::SuspectsIgnored,
    Bug::DoubtfulStateCopied,
    Bug::FoundingUnstored,
    Bug::NewestVersionProposed,
];

/// A bug of the log or of its node.
#[derive(Clone, Copy)]
enum Canary {
    Log(Bug),
    Node(node::Bug),
}

impl Canary {
    fn all() -> impl Iterator<Item = Canary> {
        let of_node =
            [node::Bug::AckBeforeSync].into_iter().chain(OF_RESOURCES).chain(OF_AVAILABILITY);
        Bug::ALL.iter().copied().map(Canary::Log).chain(of_node.map(Canary::Node))
    }

    fn ordering(self) -> &'static str {
        match self {
            Canary::Log(Bug::SealFromMajority | Bug::FreezeForgotten) => "failing",
            Canary::Log(Bug::ReadOmitsMember) => "stable_log",
            Canary::Log(bug) if OF_DEPLOYMENTS.contains(&bug) => DEPLOYMENTS,
            Canary::Log(bug) if OF_SEGMENTS.contains(&bug) => "mixed",
            Canary::Log(_) | Canary::Node(node::Bug::StallsIgnored | node::Bug::DeadLinkKept) => {
                "slots"
            }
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

fn find_bug(bug: Canary, seeds: u64) -> bool {
    let kind = match bug {
        Canary::Node(bug) => seeds::kind_for(bug),
        Canary::Log(bug) if OF_TOPOLOGY.contains(&bug) => Kind::Availability,
        Canary::Log(_) => Kind::Faults,
    };
    let run = |seed| match bug.ordering() {
        DEPLOYMENTS => run_deployment(seed, false),
        ordering => run_ordered(ordering, kind, seed, false),
    };

    match bug {
        Canary::Log(bug) => inject(Some(bug)),
        Canary::Node(bug) => node::inject(Some(bug)),
    }
    seeds::is_found(&bug.to_string(), &run, seeds, || {
        inject(None);
        node::inject(None);
    })
}

fn find_bugs(seeds: u64) -> bool {
    let is_rare = |canary: &Canary| matches!(canary, Canary::Log(bug) if RARE.contains(bug));
    println!("left to their scripts: {RARE:?}");
    Canary::all().filter(|bug| !is_rare(bug) && !find_bug(*bug, seeds)).count() == 0
}

/// Returns whether all runs pass.
fn print_digests(ordering: &str, kinds: &[Kind], first: u64, count: u64) -> bool {
    let mut all_pass = true;
    for seed in first..first + count {
        for kind in kinds {
            let digest = catch_unwind(|| digest_of(|| run_ordered(ordering, *kind, seed, false)));
            all_pass &= digest.is_ok();
            let digest = digest.map_or("failed".into(), |digest| format!("{digest:016x}"));
            println!("{ordering} {} {seed} {digest}", kind.name());
        }
    }
    all_pass
}

/// Whether the result is as expected; `None` for wrong arguments.
fn execute(words: &[&str]) -> Option<bool> {
    let (kinds, words) = seeds::split_kinds(words);
    let (ordering, words) = match words {
        ["campaign" | "digests" | "trace", .., last] if ORDERINGS.contains(last) => {
            (*last, &words[..words.len() - 1])
        }
        _ => ("slots", words),
    };
    if let ["trace", seed] = words {
        let seed = seed.parse().ok()?;
        kinds.into_iter().for_each(|kind| _ = run_ordered(ordering, kind, seed, true));
        return Some(true);
    }

    if let ["deployment", seed] = words {
        run_deployment(seed.parse().ok()?, true);
        return Some(true);
    }

    if let ["timer", seed] = words {
        run_timers(seed.parse().ok()?, true);
        return Some(true);
    }

    if let ["digests", first, count] = words {
        return Some(print_digests(ordering, &kinds, first.parse().ok()?, count.parse().ok()?));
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
            let run = |kind, seed| run_ordered(ordering, kind, seed, false);
            seeds::campaign(&kinds, &run, first.parse().ok()?, count.parse().ok()?)
        }
        [DEPLOYMENTS, first, count] => {
            let run = |seed| run_deployment(seed, false);
            seeds::all_pass(DEPLOYMENTS, &run, first.parse().ok()?, count.parse().ok()?)
        }
        ["timers", first, count] => {
            let run = |seed| run_timers(seed, false);
            seeds::all_pass("timers", &run, first.parse().ok()?, count.parse().ok()?)
        }
        _ => return None,
    })
}

fn main() -> ExitCode {
    seeds::main(USAGE, execute)
}

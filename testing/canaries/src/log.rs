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

use heardof_log::injected_bug::{Bug, inject};
use heardof_log::simulation::{Coverage, ORDERINGS, run_ordered};
use heardof_node::injected_bug as node;
use std::fmt;
use std::ops::Range;
use std::panic::{catch_unwind, set_hook};
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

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

/// The seeds that have failed, with the first line of the reason; and what the others have covered.
fn simulate(
    ordering: &str,
    seeds: Range<u64>,
    stops_at_failure: bool,
) -> (Vec<(u64, String)>, Coverage) {
    let (seeds, results, has_failed) =
        (Mutex::new(seeds), Mutex::new((vec![], Coverage::new())), AtomicBool::new(false));
    let next = || {
        seeds
            .lock()
            .expect("no worker panics")
            .next()
            .filter(|_| !(stops_at_failure && has_failed.load(Ordering::Relaxed)))
    };
    let work = || {
        while let Some(seed) = next() {
            let outcome = catch_unwind(|| run_ordered(ordering, seed, false));
            let (failures, coverage) = &mut *results.lock().expect("no worker panics");
            match outcome {
                Ok(covered) => covered
                    .into_iter()
                    .for_each(|(event, count)| *coverage.entry(event).or_default() += count),
                Err(panic) => {
                    let text = panic
                        .downcast_ref::<String>()
                        .map(String::as_str)
                        .or(panic.downcast_ref::<&str>().copied());
                    failures.push((
                        seed,
                        text.and_then(|text| text.lines().next()).unwrap_or_default().to_string(),
                    ));
                    has_failed.store(true, Ordering::Relaxed);
                }
            }
            if !stops_at_failure && seed % 2000 == 1999 {
                eprintln!("seed {seed}: {} failures so far", failures.len());
            }
        }
    };
    std::thread::scope(|scope| {
        (0..std::thread::available_parallelism().map_or(1, usize::from))
            .for_each(|_| _ = scope.spawn(work))
    });
    let (mut failures, coverage) = results.into_inner().expect("no worker panics");
    failures.sort();
    (failures, coverage)
}

fn campaign(ordering: &str, first: u64, count: u64) -> bool {
    let (failures, coverage) = simulate(ordering, first..first + count, false);
    coverage.iter().for_each(|(event, count)| println!("{count:>10} {event}"));
    failures.iter().for_each(|(seed, why)| println!("seed {seed}: {why}"));
    println!("{} of {count} runs failed", failures.len());
    failures.is_empty()
}

fn is_found(bug: Option<Canary>, ordering: &str, seeds: u64) -> bool {
    inject(if let Some(Canary::Log(bug)) = bug { Some(bug) } else { None });
    node::inject(if let Some(Canary::Node(bug)) = bug { Some(bug) } else { None });
    let name = bug.map_or(format!("nothing ({ordering})"), |bug| bug.to_string());
    let failures = simulate(ordering, 0..seeds, true).0;
    match failures.first() {
        Some((seed, why)) => println!("{name:<20} found by seed {seed}: {why}"),
        None => println!("{name:<20} not found in {seeds} seeds"),
    }
    !failures.is_empty()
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
        ["campaign", first, count] => campaign(ordering, first.parse().ok()?, count.parse().ok()?),
        _ => return None,
    })
}

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    match execute(&words.iter().map(String::as_str).collect::<Vec<_>>()) {
        Some(true) => ExitCode::SUCCESS,
        Some(false) => ExitCode::FAILURE,
        None => {
            eprintln!("{USAGE}");
            ExitCode::from(2)
        }
    }
}

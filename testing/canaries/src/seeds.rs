//! Runs the seeds of a simulation on all cores, for `log-canaries` and `runtime-canaries`. For
//! example, `campaign(kinds, run, 0, 5000)` lists the seeds for which `run` panics.

use heardof_canaries::{OF_AVAILABILITY, OF_RESOURCES};
use heardof_log::internal::Kind;
use heardof_node::injected_bug::Bug;
use std::collections::BTreeMap;
use std::ops::Range;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// How often each event has happened.
type Coverage = BTreeMap<&'static str, u64>;

/// The run of a seed. It panics if it fails.
pub type Run<'a> = &'a (dyn Fn(u64) -> Coverage + Sync);

/// The seeds that have failed, with the first line of the reason; and what the others have covered.
fn simulate(
    run: Run<'_>,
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
            let outcome = catch_unwind(AssertUnwindSafe(|| run(seed)));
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

/// Runs these seeds of each kind on all cores, and prints what they have covered. Returns whether
/// all pass.
pub fn campaign(
    kinds: &[Kind],
    run: &(dyn Fn(Kind, u64) -> Coverage + Sync),
    first: u64,
    count: u64,
) -> bool {
    let fails = |kind: &&Kind| !all_pass(kind.name(), &|seed| run(**kind, seed), first, count);
    kinds.iter().filter(fails).count() == 0
}

/// The same for one kind of run, which has this name.
pub fn all_pass(name: &str, run: Run<'_>, first: u64, count: u64) -> bool {
    println!("{name}:");
    let (failures, coverage) = simulate(run, first..first + count, false);
    coverage.iter().for_each(|(event, count)| println!("{count:>10} {event}"));
    failures.iter().for_each(|(seed, why)| println!("seed {seed}: {why}"));
    println!("{} of {count} runs failed", failures.len());
    failures.is_empty()
}

/// The kind that the last word of a command names, or else all; and the other words.
pub fn split_kinds<'a, 'w>(words: &'a [&'w str]) -> (Vec<Kind>, &'a [&'w str]) {
    let named = Kind::ALL.into_iter().find(|kind| words.last() == Some(&kind.name()));
    match (named, words) {
        (Some(kind), ["campaign" | "digests" | "trace", ..]) => {
            (vec![kind], &words[..words.len() - 1])
        }
        _ => (Kind::ALL.to_vec(), words),
    }
}

/// The kind of run that has to find a bug of the node.
pub fn kind_for(bug: Bug) -> Kind {
    if OF_RESOURCES.contains(&bug) {
        Kind::Resources
    } else if OF_AVAILABILITY.contains(&bug) {
        Kind::Availability
    } else {
        Kind::Faults
    }
}

/// Whether one of so many seeds fails with the injected bug and passes after `repair` has removed
/// it. Prints the result.
pub fn is_found(name: &str, run: Run<'_>, seeds: u64, repair: fn()) -> bool {
    let (failures, _) = simulate(run, 0..seeds, true);
    repair();

    let Some((seed, why)) = failures.into_iter().next() else {
        println!("{name:<24} not found in {seeds} seeds");
        return false;
    };
    if let [(_, why)] = &simulate(run, seed..seed + 1, true).0[..] {
        println!("{name:<24} seed {seed} also fails without the bug: {why}");
        return false;
    }

    println!("{name:<24} found by seed {seed}: {why}");
    true
}

/// Passes the arguments to `execute`, which returns whether the result is as expected, or `None`
/// for wrong arguments.
pub fn main(usage: &str, execute: fn(&[&str]) -> Option<bool>) -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    match execute(&words.iter().map(String::as_str).collect::<Vec<_>>()) {
        Some(true) => ExitCode::SUCCESS,
        Some(false) => ExitCode::FAILURE,
        None => {
            eprintln!("{usage}");
            ExitCode::from(2)
        }
    }
}

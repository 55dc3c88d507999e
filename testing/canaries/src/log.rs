//! Runs the simulation of the replicated log: as it is, or with one injected bug after the other.
//!
//! ```text
//! log-canaries 2000            each bug has to be found within so many seeds, and none where nothing is injected
//! log-canaries campaign 0 20000   these seeds without a bug, on all cores; prints what the runs have covered
//! log-canaries trace 17        one seed, with its events
//! ```

use heardof_log::injected_bug::{Bug, inject};
use heardof_log::simulation::{Coverage, run};
use std::ops::Range;
use std::panic::{catch_unwind, set_hook};
use std::process::ExitCode;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

const USAGE: &str = "usage: log-canaries [SEEDS] | campaign FIRST COUNT | trace SEED, for \
                     example: log-canaries campaign 0 20000";

/// The seeds that have failed, with the first line of the reason; and what the others have covered.
fn simulate(seeds: Range<u64>, stops_at_failure: bool) -> (Vec<(u64, String)>, Coverage) {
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
            let outcome = catch_unwind(|| run(seed, false));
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

fn campaign(first: u64, count: u64) -> bool {
    let (failures, coverage) = simulate(first..first + count, false);
    coverage.iter().for_each(|(event, count)| println!("{count:>10} {event}"));
    failures.iter().for_each(|(seed, why)| println!("seed {seed}: {why}"));
    println!("{} of {count} runs failed", failures.len());
    failures.is_empty()
}

fn find_bugs(seeds: u64) -> bool {
    let is_as_expected = |bug: Option<Bug>| {
        inject(bug);
        let (failures, name) =
            (simulate(0..seeds, true).0, bug.map_or("nothing".into(), |bug| format!("{bug:?}")));
        match failures.first() {
            Some((seed, why)) => println!("{name:<20} found by seed {seed}: {why}"),
            None => println!("{name:<20} not found in {seeds} seeds"),
        }
        failures.is_empty() == bug.is_none()
    };
    Bug::ALL
        .iter()
        .copied()
        .map(Some)
        .chain([None])
        .map(is_as_expected)
        .filter(|is_right| !is_right)
        .count()
        == 0
}

fn main() -> ExitCode {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let numbers: Vec<u64> = words.iter().filter_map(|word| word.parse().ok()).collect();
    if let (["trace", _], [seed]) =
        (&words.iter().map(String::as_str).collect::<Vec<_>>()[..], &numbers[..])
    {
        run(*seed, true);
        return ExitCode::SUCCESS;
    }
    // A panic is what is looked for.
    set_hook(Box::new(|_| {}));
    let is_right = match (words.len(), &numbers[..]) {
        (0, _) => find_bugs(2000),
        (1, [seeds]) => find_bugs(*seeds),
        (3, [first, count]) if words[0] == "campaign" => campaign(*first, *count),
        _ => {
            eprintln!("{USAGE}");
            return ExitCode::from(2);
        }
    };
    if is_right { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

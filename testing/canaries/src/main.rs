//! Hunts every canary, and prints in how many seeds it was found, and how.
//!
//! `cargo run --release --manifest-path testing/canaries/Cargo.toml -- --seeds 4000`; names of
//! canaries or of kinds of faults after it: only these. Ends with 1 if one is found in fewer than 1
//! % of the seeds, or a run fails in which nothing is wrong.

use heardof_canaries::{Canary, Found, canaries, of_kind, right};
use heardof_sim::{FaultKind, Swarm, What};
use std::process::ExitCode;

const USAGE: &str = "usage: heardof-canaries [--seeds N] [NAME ..]";

struct Hunt {
    seeds: u64,
    /// In so many seeds each is to be found.
    enough: u64,
    threads: usize,
    /// Of what; empty: of everything.
    names: Vec<String>,
    /// What was not as it should be.
    failed: Vec<String>,
}

fn main() -> ExitCode {
    let Some((seeds, names)) = arguments(std::env::args().skip(1)) else {
        eprintln!("{USAGE}");
        return ExitCode::from(2);
    };
    let threads = std::thread::available_parallelism().map_or(1, usize::from);
    let mut hunt = Hunt { seeds, enough: seeds.div_ceil(100), threads, names, failed: vec![] };
    hunt.everywhere();
    hunt.by_kind();
    if hunt.failed.is_empty() {
        println!(
            "each bug is found in at least 1 % of {seeds} seeds, and no run fails without a bug"
        );
        return ExitCode::SUCCESS;
    }
    println!("NOT AS EXPECTED: {}", hunt.failed.join(", "));
    println!(
        "reproduce: cargo run --release --manifest-path testing/canaries/Cargo.toml -- --seeds \
         {seeds} {}",
        hunt.failed.join(" ")
    );
    ExitCode::FAILURE
}

/// How many seeds, and which names.
fn arguments(mut words: impl Iterator<Item = String>) -> Option<(u64, Vec<String>)> {
    let (mut seeds, mut names) = (4000, vec![]);
    while let Some(word) = words.next() {
        match word.as_str() {
            "--seeds" => seeds = words.next()?.parse().ok().filter(|seeds| *seeds > 0)?,
            name if name.starts_with('-') => return None,
            name => names.push(name.to_string()),
        }
    }
    let known = |name: &String| {
        canaries().iter().chain(&right()).any(|c| c.name == name)
            || FaultKind::named(name).is_some()
    };
    names.iter().all(known).then_some((seeds, names))
}

impl Hunt {
    fn wants(&self, name: &str) -> bool {
        self.names.is_empty() || self.names.iter().any(|wanted| wanted == name)
    }

    /// Each canary under all faults, until it was found often enough.
    fn everywhere(&mut self) {
        let (right, wrong) = (right(), canaries());
        let wanted: Vec<&Canary> =
            right.iter().chain(&wrong).filter(|canary| self.wants(canary.name)).collect();
        if !wanted.is_empty() {
            println!(
                "{:<22}{:>8}{:>9}{:>8}{:>10}  {:<26}what is wrong",
                "canary", "found in", "of seeds", "replay", "property", "otherwise"
            );
        }
        for canary in wanted {
            let nothing = canary.name == "nothing";
            let found = canary.hunt(
                &Swarm::default(),
                0..self.seeds,
                if nothing { 1 } else { self.enough },
                self.threads,
            );
            let by = |what: What| found.by.get(&what).copied().unwrap_or(0);
            let (replay, property, otherwise) =
                (by(What::Replay), by(What::Property), otherwise(&found));
            let Found { runs, seeds, .. } = found;
            let (name, algorithm, says) = (canary.name, &canary.algorithm.name, canary.says);
            println!(
                "{name:<22}{runs:>8}{seeds:>9}{replay:>8}{property:>10}  \
                 {otherwise:<26}{algorithm}: {says}"
            );
            if nothing != (runs == 0) || !nothing && runs < self.enough {
                self.failed.push(name.into());
            }
        }
    }

    /// For each kind of fault what it finds, and whether that is found without it.
    fn by_kind(&mut self) {
        let wanted: Vec<FaultKind> =
            FaultKind::ALL.into_iter().filter(|kind| self.wants(kind.name())).collect();
        if !wanted.is_empty() {
            println!(
                "\n{:<22}{:>8}{:>9}{:>12}  what it finds",
                "fault by itself", "found in", "of seeds", "without it"
            );
        }
        for kind in wanted {
            let proof = of_kind(kind);
            let [with, without] = proof.hunt(self.seeds, self.enough, self.threads);
            let besides: Vec<&str> = proof.besides.iter().map(|kind| kind.name()).collect();
            let besides = if besides.is_empty() {
                String::new()
            } else {
                format!(" (with {})", besides.join(", "))
            };
            println!(
                "{:<22}{:>8}{:>9}{:>12}  {}{besides}",
                kind.name(),
                with.runs,
                with.seeds,
                without.runs,
                proof.canary.name
            );
            if with.runs < self.enough || 4 * without.runs > with.runs {
                self.failed.push(kind.name().into());
            }
        }
    }
}

/// In how many seeds neither replay nor a property told.
fn otherwise(found: &Found) -> String {
    let others = found.by.iter().filter(|(what, _)| !matches!(what, What::Replay | What::Property));
    others.map(|(what, runs)| format!("{} {runs}", what.name())).collect::<Vec<_>>().join(", ")
}

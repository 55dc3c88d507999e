//! `simulate` and `cluster` find replicated logs that make no progress, and accept those that do.

use super::{expect, folder, heardof};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};

const PRIMARY: &str = "testdata/progress/primary.rs";
const SIMULATE: &str = "simulate a.rs -n 3 --instances 1 --rounds 5";

/// Replacements in [`PRIMARY`].
const UNCHANGED: [&str; 2] = ["", ""];
const UNDECLARED: [&str; 2] = ["#[spec(ReplicatedLog)]", "#[spec]"];
const DROPS_FORWARDED: [&str; 2] =
    ["ctx.request().copied()", "ctx.request().copied().filter(|_| ctx.id() == p.primary)"];
const COPIES_ONCE: [&str; 2] = ["*start <= p.applied.len()", "*start == 0 && p.applied.is_empty()"];
const INVENTS: [&str; 2] = ["| *request)", "| request.map(|_| 7))"];

/// A folder whose `a.rs` is a file of the project with one replacement.
fn edited(name: &str, file: &str, [old, new]: [&str; 2]) -> PathBuf {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(file);
    let source = fs::read_to_string(file).expect("a file of the project");
    assert!(source.contains(old), "{old}");

    let here = folder(&format!("progress-{name}"));
    fs::write(here.join("a.rs"), source.replacen(old, new, 1)).expect("the folder is writable");
    here
}

/// The progress of a simulation in which no run fails.
fn passed(here: &Path, line: &str) -> Value {
    let output = heardof(here, line).arg("--json").output().expect("the program starts");
    let mut json: Value = serde_json::from_slice(&output.stdout).expect("one JSON object");
    assert!(output.status.success(), "heardof {line}: {}", json["algorithms"][0]["first"]);
    json["algorithms"][0]["progress"].take()
}

#[test]
fn a_simulated_log_commits_at_every_member() {
    let here = edited("healthy", PRIMARY, UNCHANGED);
    expect(&here, &format!("{SIMULATE} --seeds 4 --faults none"), 0, "progress in 4 of 4 runs");
}

#[test]
#[ignore = "slow"]
fn a_simulation_names_the_missing_progress() {
    let cases = [
        (DROPS_FORWARDED, "--seeds 2 --faults none", 1, "its request does not commit"),
        (COPIES_ONCE, "--seed 29 --faults none", 1, "does not catch up"),
        (INVENTS, "--seed 0 --faults none", 1, "has committed 7, which no client requested"),
        (UNCHANGED, "--seeds 8 --faults failover --html a.html", 1, "p0 crashed"),
        (UNDECLARED, "--seed 13 --faults mute-member", 0, "stall in the lock-step model too"),
    ];
    for (edit, options, code, text) in cases {
        expect(&edited("simulated", PRIMARY, edit), &format!("{SIMULATE} {options}"), code, text);
    }
}

/// Among three processes of `stable_log`, a follower commits before the leader.
#[test]
#[ignore = "slow"]
fn a_failover_also_kills_a_leader_that_commits_last() {
    let keeps_dead_leader = ["{ p.silence += 1 } else { p.leader = None }", "{ p.silence += 1 }"];
    let here = edited("no-election", "algorithms/src/stable_log.rs", keeps_dead_leader);
    expect(&here, &format!("{SIMULATE} --seeds 20 --faults failover"), 1, "crashed");
}

#[test]
#[ignore = "slow"]
fn a_follower_that_ignores_a_stable_leader_is_found() {
    let here = edited("starved", "testdata/progress/stable_leader.rs", UNCHANGED);
    let missing_entries = |seed: u64| {
        let line = format!("{SIMULATE} --seed {seed} --faults loss,isolate");
        let output = heardof(&here, &line).output().expect("the program starts");
        let printed = String::from_utf8_lossy(&output.stdout);

        let (_, failure) = printed.split_once("UNDECIDED: instance 1: ")?;
        let mut numbers = failure.split(' ').filter_map(|word| word.parse::<usize>().ok());
        let length = numbers.next()?;
        Some(numbers.next()? - length)
    };

    // Which seeds starve a follower changes with the timing of the node.
    assert!((0..100).any(|seed| missing_entries(seed) > Some(0)));
}

#[test]
#[ignore = "slow"]
fn the_logs_of_the_catalogue_make_progress_under_every_condition() {
    let here = folder("progress-catalogue");
    for name in ["raft", "stable_log"] {
        let progress = passed(&here, &format!("simulate {name} -n 3 --instances 1 --seeds 60"));
        let conditions = progress["conditions"].as_array().expect("a list");
        assert_eq!(conditions.len(), heardof_sim::Condition::ALL.len() + 1, "{name}");
    }
}

/// A good phase of Raft needs the acknowledgements of all voters, but its `ready` only a majority.
#[test]
#[ignore = "slow"]
fn a_ready_that_prevents_good_phases_is_reported() {
    let raft = "algorithms/src/raft.rs";
    let line = format!("{SIMULATE} --seeds 10 --faults answers-last");
    let warning = "`ready` ends Acknowledge before `connected` holds";
    expect(&edited("hasty", raft, UNCHANGED), &line, 0, warning);

    let waits = ["p.next.is_none() || 2 * mailbox.len() > ctx.n()", "p.next.is_none()"];
    let progress = passed(&edited("patient", raft, waits), &line);
    assert_eq!(progress["timely_runs"], 10);
    assert_eq!(progress["early_ready"], Value::Array(vec![]));
}

#[test]
#[ignore = "slow"]
fn a_cluster_is_judged_by_its_connected_members() {
    let shown = "progress: every connected member committed requests and kept up";
    let stalled = "PROBLEM: no progress, although a quorum is connected";
    let cases = [
        (UNCHANGED, "", 0, shown),
        (UNCHANGED, "--condition partial-partition --seed 1", 0, shown),
        (UNCHANGED, "--condition slow-syncs --storage disks --seed 1", 0, shown),
        (UNCHANGED, "--condition mute-member --seed 1", 1, stalled),
        (UNDECLARED, "--kill 0@1s", 3, "no progress, although"),
        (DROPS_FORWARDED, "", 1, "for its request to commit"),
        (DROPS_FORWARDED, "--lasts 2s", 0, "too short to show progress"),
        (UNCHANGED, "--condition slow-syncs", 2, "add --storage"),
    ];
    std::thread::scope(|scope| {
        for (k, (edit, options, code, text)) in cases.into_iter().enumerate() {
            let here = edited(&format!("cluster-{k}"), PRIMARY, edit);
            let line = format!("cluster a.rs -n 3 --keep kept {options}");
            scope.spawn(move || expect(&here, &line, code, text));
        }
    });
}

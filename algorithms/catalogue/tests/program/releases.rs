//! Recordings, scenarios and data directories of earlier releases. They depend on the fingerprints
//! of `raft` and `hotstuff`.

use crate::files::run;
use heardof_net::reserve_addresses;
use heardof_test_support::{Sample, Tool, not_tested, require};
use serde_json::Value;
use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};

#[test]
#[ignore = "slow"]
fn recordings_and_a_scenario_of_0_1_2_replay() {
    let sample = Sample::unpack("0.1.2", "recordings");
    for (files, expected) in [
        (
            "raft/p0.trace raft/p1.trace raft/p2.trace",
            "1005 process-rounds replayed in lock-step, 0 mismatches",
        ),
        (
            "hotstuff/p1.trace hotstuff/p2.trace hotstuff/p3.trace",
            "48 process-rounds replayed in lock-step, 0 mismatches",
        ),
        ("overwrite.scenario", "passes: 25 rounds"),
    ] {
        assert_replays(&sample, files, expected);
    }
}

#[test]
fn a_scenario_of_0_1_3_with_a_crash_and_a_recovery_replays() {
    assert_replays(&Sample::unpack("0.1.3", "scenario"), "crash.scenario", "passes: 3 rounds");
}

#[test]
fn a_scenario_of_0_1_4_with_roles_late_messages_and_restarts_replays() {
    let sample = Sample::unpack("0.1.4", "scenario");
    assert_replays(&sample, "beacon.scenario beacon.rs", "passes: 4 rounds");
}

/// The program speaks only `conform 1`. Its argument selects a defect.
#[test]
#[ignore = "slow"]
fn a_program_and_scenarios_for_conform_of_0_1_5_keep_their_verdicts() {
    let Some(python) = require(Tool::Python) else { return };
    let sample = Sample::unpack("0.1.5", "conform");

    for (scenarios, defect, expected) in [
        ("late.scenario restart.scenario", "", 0),
        ("late.scenario", "late", 1),
        ("restart.scenario", "restart", 1),
    ] {
        let line = format!("conform tide.rs --scenario {scenarios} -- {python} tide.py {defect}");
        let (code, printed) = run(&sample, &line, "");
        assert_eq!(code, Some(expected), "{line}: {printed}");
    }
}

#[test]
#[ignore = "slow"]
fn inferred_invariants_of_0_1_6_still_prove_their_algorithm() {
    if let Err(error) = heardof_prove::solver::locate(&heardof_prove::solver::Choice::Z3) {
        return not_tested(error);
    }
    let sample = Sample::unpack("0.1.6", "notice");

    let (code, printed) = run(&sample, "prove notice.rs --no-infer", "");
    assert_eq!(code, Some(0), "{printed}");
}

#[test]
fn a_loop_of_0_1_6_fails_until_its_algorithm_is_repaired() {
    assert_fails_until_repaired(&Sample::unpack("0.1.6", "loop"), "loop.scenario", "corridor.rs");
}

#[test]
fn a_loop_of_0_2_0_with_growing_numbers_fails_until_its_algorithm_is_repaired() {
    assert_fails_until_repaired(&Sample::unpack("0.2.0", "loop"), "grows.scenario", "auction.rs");
}

/// A constant in the `file` of the algorithm switches its defect on.
fn assert_fails_until_repaired(sample: &Sample, scenario: &str, file: &str) {
    let files = format!("{scenario} {file}");
    let (code, printed) = run(sample, &format!("replay {files}"), "");
    assert_eq!(code, Some(1), "{printed}");

    let source = fs::read_to_string(sample.join(file)).expect("it is in the archive");
    let repaired = source.replace("bool = true", "bool = false");
    fs::write(sample.join(file), repaired).expect("it is writable");
    assert_replays(sample, &files, "passes");
}

/// `stale.jsonl` and `p1-forgets.log` are copies with one wrong line.
#[test]
#[ignore = "slow"]
fn a_history_and_logs_for_judge_of_0_1_7_keep_their_verdicts() {
    let sample = Sample::unpack("0.1.7", "judged");
    assert_judged(&sample, "map calls.jsonl", 0, r#""answered":354"#);
    assert_judged(&sample, "map stale.jsonl", 1, r#""stale.jsonl:503""#);
    assert_judged(&sample, "relay.rs p0.log p1.log p2.log", 0, "[776,755,768]");
    assert_judged(&sample, "relay.rs p0.log p1-forgets.log p2.log", 1, r#""p1-forgets.log:401""#);
}

/// `shifted.jsonl` is a copy in which one `log_time` is a millisecond earlier.
#[test]
fn a_history_of_0_2_0_with_the_times_of_the_log_keeps_its_verdict() {
    let sample = Sample::unpack("0.2.0", "judged");
    assert_judged(&sample, "locks.rs calls.jsonl", 0, r#""answered":8"#);
    assert_judged(&sample, "locks.rs shifted.jsonl", 1, r#""shifted.jsonl:10""#);
}

fn assert_judged(sample: &Sample, files: &str, expected_code: i32, expected: &str) {
    let (code, printed) = run(sample, &format!("judge --json {files}"), "");
    let is_found = String::from_iter(printed.split_whitespace()).contains(expected);
    assert!(code == Some(expected_code) && is_found, "{files}: {printed}");
}

fn assert_replays(sample: &Sample, files: &str, expected: &str) {
    let (code, printed) = run(sample, &format!("replay {files}"), "");
    assert!(code == Some(0) && printed.contains(expected), "{files}: {printed}");
}

/// The three processes were killed twice. `applied.json` has their 35 entries.
#[test]
#[ignore = "slow"]
fn raft_resumes_from_the_directories_of_0_1_2() {
    let sample = Sample::unpack("0.1.2", "run-raft");
    let read = |name: &str| fs::read_to_string(sample.join(name)).expect("it is in the archive");
    let stored: Vec<Value> = serde_json::from_str(&read("applied.json")).expect("it is a list");

    let mut addresses = reserve_addresses(3).expect("there are free ports").leak().into_iter();
    let mut cluster = String::new();
    for line in read("cluster.toml").lines() {
        cluster += &match line.starts_with("address") {
            true => format!("address = \"{}\"\n", addresses.next().expect("there are three")),
            false => format!("{line}\n"),
        };
    }
    fs::write(sample.join("cluster.toml"), cluster).expect("it is writable");
    // A candidate that loses drops its request, so there are several.
    fs::write(sample.join("requests"), "200\n".repeat(100)).expect("it is writable");

    let mut processes = [0, 1, 2].map(|id| {
        let line = format!("run raft --cluster cluster.toml --id {id} --storage {id}");
        Command::new(env!("CARGO_BIN_EXE_heardof"))
            .args(line.split(' '))
            .args(["--time-limit", "60s"])
            .current_dir(&*sample)
            .stdin(File::open(sample.join("requests")).expect("it was written"))
            .stdout(Stdio::piped())
            .spawn()
            .expect("the program starts")
    });
    // What each process applies before the first new command.
    let logs = processes.each_mut().map(|process| {
        let mut log = vec![];
        for line in BufReader::new(process.stdout.as_mut()?).lines() {
            let entry = line.ok()?.parse::<Value>().ok()?["value"].take();
            if entry["command"] == 200 {
                return Some(log);
            }
            log.push(entry);
        }
        None
    });
    for mut process in processes {
        process.kill().and_then(|()| process.wait()).expect("it was started");
    }

    for log in logs {
        let log = log.expect("a new command is applied");
        assert!(log.starts_with(&stored), "{log:?}");
    }
}

//! What `check` and `prove` tell about the designs of `testdata/designs` and `testdata/handlers`.

use heardof_test_support::twins;
use serde_json::{Value, json};
use std::process::Command;

/// The exit code and the default report of `heardof LINE`, whose files are in `testdata`.
fn report(line: &str) -> (Option<i32>, String) {
    let argument = |word: &str| {
        if !word.ends_with(".rs") {
            return word.into();
        }
        twins::file(&format!("testdata/{word}")).expect("it is test data")
    };
    let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
    command.args(line.split(' ').map(argument)).env("HEARDOF_NO_REUSE", "1");

    let output = command.output().expect("the program starts");
    (output.status.code(), String::from_utf8(output.stdout).expect("it prints text"))
}

fn json_report(line: &str) -> (Option<i32>, Value) {
    let (code, text) = report(&format!("{line} --json"));
    (code, serde_json::from_str(&text).expect("it prints JSON"))
}

#[test]
#[ignore = "slow"]
fn a_report_has_the_reason_and_the_chosen_values_but_no_needless_restart() {
    let line = "check designs/outbox_gap.rs -n 4 --phases 6";
    let (code, text) = report(line);
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("chose Commit") && text.contains("left out: "), "{text}");
    assert!(!text.contains("restart"), "{text}");

    let (_, result) = json_report(line);
    let why = &result["algorithms"][0]["violations"][0]["why"];
    assert_eq!(why["values"], json!(["id = 1 in p0.rows"]));
    assert_eq!(why["facts"][0], "`1 > p3.cursor` is false: 1 < 2");
    assert!(text.contains("why: id = 1 in p0.rows\n       `1 > p3.cursor` is false"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_message_is_shown_where_it_arrives_and_not_in_its_outbox() {
    let (code, text) = report("check handlers/raft_old_vote_bug.rs -n 3");
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("[Vote { term: "), "{text}");
    assert!(!text.contains("outbox"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_second_delivery_is_called_a_duplicate() {
    let (code, text) = report("check handlers/zab_syncs_twice_bug.rs -n 3");
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("late duplicate [NewLeader"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_loop_is_found_without_restarts_and_requests() {
    let (code, text) = report("check designs/stuck_counter.rs -n 2 --phases 4");
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("repeat for ever"), "{text}");
}

#[test]
#[ignore = "slow"]
fn a_claim_of_liveness_leaves_the_smallest_size_its_budget() {
    let (code, text) = report("check designs/ignored_refusal.rs");
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("violated: has_a_leader"), "{text}");
}

#[test]
#[ignore = "slow"]
fn runs_with_few_decisions_find_the_stale_read() {
    let (code, text) = report("check designs/stale_read.rs -n 3");
    assert_eq!(code, Some(1), "{text}");
    assert!(text.contains("late "), "{text}");
}

#[test]
#[ignore = "slow"]
fn at_its_time_limit_prove_reports_what_is_unfinished() {
    let (code, result) = json_report("prove designs/pre_vote.rs --no-rustc --time-limit 1s");
    assert_eq!(code, Some(3), "{result}");
    assert_eq!(result["algorithms"], json!([]));
    assert_eq!(result["unfinished"][0]["algorithm"], "server");
}

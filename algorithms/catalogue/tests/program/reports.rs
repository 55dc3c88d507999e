//! The default reports of `check` and `prove` fit a screen, and say what they cover.

use crate::files::without_rustc;
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::{REPEATABLE, not_tested};
use std::path::Path;
use std::process::Command;

const MAX_COLUMNS: usize = 100;
const SUCCESS_LINES: usize = 25;
const FAILURE_LINES: usize = 60;

/// The exit code and the output of `heardof LINE`.
pub(crate) fn report(line: &str) -> (Option<i32>, String) {
    let mut command = Command::new(env!("CARGO_BIN_EXE_heardof"));
    command.args(without_rustc(line)).envs(REPEATABLE).env_remove("HEARDOF_DETAILS");
    command.current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata"));
    let output = command.output().expect("the program starts");
    (output.status.code(), String::from_utf8_lossy(&output.stdout).into_owned())
}

/// The report of `heardof LINE` has `once` exactly once, and `last` in its last line.
#[track_caller]
fn assert_report(line: &str, code: i32, once: &str, last: &str) {
    let (actual, report) = report(line);
    let shown = format!("heardof {line}\n{report}");

    assert_eq!((actual, report.matches(once).count()), (Some(code), 1), "{shown}");
    assert!(report.trim_end().lines().last().is_some_and(|it| it.contains(last)), "{shown}");

    let max_lines = if code == 0 { SUCCESS_LINES } else { FAILURE_LINES };
    assert!(report.lines().count() <= max_lines, "{shown}");
    assert!(report.lines().all(|it| it.chars().count() <= MAX_COLUMNS), "{shown}");
}

#[test]
fn a_check_names_its_largest_system() {
    let largest = "largest: 3 processes (1 Store, 2 Reader), all runs of any length";
    assert_report("check modelling/roles.rs -n 1..3", 0, largest, "holds, checked for n = 1..3");

    let events = "the runs include: a request; a restart; a late message";
    assert_report("check modelling/events.rs -n 2", 0, events, "holds, checked for n = 2");
}

#[test]
fn an_induction_needs_runs_with_all_that_is_declared() {
    for (file, missing) in [
        ("limit_excludes_every_restart", "has a restart"),
        ("predicate_ends_run_at_restart", "has a restart"),
        ("witness_without_writer_safety", "has the roles"),
    ] {
        let (code, report) = report(&format!("check --induction verdicts/coverage/{file}.rs"));
        assert_eq!(code, Some(3), "{report}");
        assert!(report.contains(missing) && !report.contains("holds: "), "{report}");
    }
}

#[test]
fn a_request_has_to_be_read_and_a_liar_heard() {
    for (file, missing) in
        [("request_is_never_read", "has a request"), ("liar_is_never_heard", "has a Byzantine")]
    {
        let line = format!("check verdicts/coverage/{file}.rs --time-limit 1s");
        assert_report(&line, 3, missing, "UNDECIDED");
    }
}

#[test]
fn a_violation_does_not_hide_a_gap_of_another_claim() {
    let (code, report) = report("check verdicts/coverage/gap_beside_violation.rs");
    assert_eq!(code, Some(1), "{report}");
    assert!(report.contains("unknown: wanted") && !report.contains("holds: "), "{report}");
}

#[test]
#[ignore = "slow"]
fn a_search_checks_liveness_with_a_byzantine_process() {
    let (code, report) = report("check pbft_view_change");
    assert_eq!(code, Some(0), "{report}");
    assert!(report.contains("the runs include: a Byzantine process"), "{report}");
}

#[test]
#[ignore = "slow"]
fn a_failed_proof_shows_one_obstacle() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }

    assert_report("prove modelling/events.rs", 0, "the runs include: a request", "all proved");
    assert_report("prove otr_no_quorum", 1, "what to do: ", " conditions: ");
    assert_report("prove otr_half", 1, "reproduce: ", " conditions: ");
    assert_report("prove otr_half --infer", 1, "reproduce: ", "a run ended the proof");
    assert_report("prove inference/one_vote.rs --budget 1ms", 1, "raise --budget", " conditions: ");

    let empty = "prove verdicts/coverage/limit_excludes_every_restart.rs";
    assert_report(empty, 3, "has a restart and goes on", "NOT PROVED");
}

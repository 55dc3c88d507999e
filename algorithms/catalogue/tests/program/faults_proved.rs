//! Proofs with late messages and restarts, and the commands around them.

use crate::files::{folder, run};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::{by_tier, not_tested};
use std::fs;
use std::path::{Path, PathBuf};

/// A folder in which `a.rs` is this file of `testdata`; `None` without a solver.
fn with_source(test: &str, file: &str) -> Option<PathBuf> {
    locate(&Choice::Z3).map_err(not_tested).ok()?;

    let here = folder(test);
    let testdata = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata");
    fs::copy(testdata.join(file), here.join("a.rs")).expect("the file exists");
    Some(here)
}

/// Returns the output, which has these words and names nothing that was generated.
#[track_caller]
fn expect(here: &Path, line: &str, code: i32, words: &[&str]) -> String {
    let (found, output) = run(here, line, "");
    let has_words = words.iter().all(|word| output.contains(word));
    assert!(found == Some(code) && has_words, "{line}: {found:?}: {output}");
    assert!(!output.contains('$'), "{line}: {output}");
    output
}

#[test]
#[ignore = "slow"]
fn late_messages_are_certified_and_the_bug_of_kafka_is_refuted() {
    // The transcripts prove Kafka too, so the sample certifies a smaller protocol.
    let correct = by_tier("verdicts/real_systems/late_same_sender_ok.rs", "systems/kafka_txn.rs");
    let Some(here) = with_source("late_certified", correct) else { return };
    expect(&here, "prove a.rs --certificates .", 0, &["all proved"]);
    expect(&here, "certify . a.rs --complete", 0, &[]);

    let Some(here) = with_source("late_kafka_bug", "systems/kafka_txn_late_bug.rs") else { return };
    expect(&here, "prove a.rs --no-infer", 1, &["ends_as_wished"]);
}

#[test]
#[ignore = "slow"]
fn paxos_may_forget_its_proposal_but_not_its_promise() {
    let Some(here) = with_source("restart_paxos", "systems/paxos_restart.rs") else { return };
    expect(&here, "prove a.rs --certificates .", 0, &["all proved", "termination"]);
    expect(&here, "certify . a.rs --complete", 0, &[]);

    let Some(here) = with_source("restart_bug", "systems/paxos_restart_bug.rs") else { return };
    expect(&here, "check a.rs", 1, &["restarts"]);
    expect(&here, "prove a.rs --no-infer", 1, &[]);
}

#[test]
#[ignore = "slow"]
fn a_counterexample_names_the_choices_of_the_adversary() {
    let replayed = "the program takes the same step";
    let Some(here) = with_source("late_step", "verdicts/late_message_is_older.rs") else { return };
    expect(&here, "prove a.rs", 1, &["late message ", " from p0", "sent_in_A", replayed]);

    let Some(here) = with_source("restart_step", "verdicts/restart_limit_too_weak.rs") else {
        return;
    };
    expect(&here, "prove a.rs", 1, &["p0 restarts", replayed]);
}

#[test]
#[ignore = "slow"]
fn a_late_number_is_not_taken_for_an_input() {
    let Some(here) = with_source("late_large", "verdicts/late_number_overflows.rs") else { return };
    let (code, output) = run(&here, "prove a.rs --only update:add --timeout 3s", "");
    assert!(matches!(code, Some(1 | 3)) && output.contains("may grow fast"), "{output}");

    let source = fs::read_to_string(here.join("a.rs")).expect("it was copied");
    let punctual = source.replace("bool = true", "bool = false");
    fs::write(here.join("a.rs"), punctual).expect("the folder is writable");
    expect(&here, "prove a.rs", 0, &["all proved"]);
}

#[test]
#[ignore = "slow"]
fn a_limit_is_assumed_by_the_proof_but_not_of_a_node() {
    let Some(here) = with_source("restart_record", "verdicts/restart_within_limit.rs") else {
        return;
    };
    let words = ["`minority` after every restart", "up to 300 rounds", "recorded"];
    expect(&here, "prove a.rs --record", 0, &words);
    let record = fs::read_to_string(here.join("a.proof")).expect("it was written");
    assert!(record.contains("proved survives") && !record.contains("minority"), "{record}");

    expect(&here, "explain a.rs", 0, &["Restart of p", "has_copy_p := false", "minority:"]);
    expect(&here, "list a.rs", 0, &["benign, restarts"]);
}

#[test]
#[ignore = "slow"]
fn inferred_invariants_are_read_back() {
    let Some(here) = with_source("restart_infer", "verdicts/restart_inferred.rs") else { return };
    expect(&here, "prove a.rs --write", 0, &["written to"]);
    expect(&here, "prove a.rs --no-infer", 0, &["all proved"]);
}

#[test]
#[ignore = "slow"]
fn a_simulation_does_not_judge_the_history() {
    let Some(here) = with_source("late_simulated", "verdicts/late_history_is_filled.rs") else {
        return;
    };
    expect(&here, "simulate a.rs --seeds 5", 0, &["left to check: recorded", "discards late"]);
    expect(&here, "explain a.rs", 0, &["Late messages:", "recorded: in lock-step only"]);
}

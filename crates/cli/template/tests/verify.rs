//! Checks the algorithm for three processes, and proves it for every number of processes.
//! `cargo test -- --nocapture` shows the reports.

#[path = "../src/algorithm.rs"]
mod algorithm;

use heardof::cli::{Registry, Verdict};
use heardof_log::{Batches, Ordering};

/// Runs a command of `heardof` on the compiled algorithm.
fn assert_holds(command: &[&str]) {
    let registry = Registry::new().with::<algorithm::ReplicatedLog<u8>>();
    match heardof::cli::execute(&registry, command) {
        Ok(verdict) => {
            assert_eq!(verdict, Verdict::Holds, "see the report of `{}`", command.join(" "))
        }
        Err(failure) => panic!("{failure}"),
    }
}

#[test]
fn holds_for_three_processes() {
    assert_holds(&["check", "replicated_log", "-n", "3", "--phases", "2"]);
}

/// Needs the SMT solver z3. Without it, the test fails and says how to install it.
#[test]
fn is_proved_for_every_number_of_processes() {
    assert_holds(&["prove", "replicated_log"]);
}

/// The service makes the same comparison when it starts.
#[test]
fn the_proof_record_is_current() {
    let ordering = Ordering::of::<algorithm::ReplicatedLog<Batches>>()
        .with_proof(include_bytes!("../src/algorithm.proof"));
    if let Some(why) = ordering.unproved() {
        panic!("{why}");
    }
}

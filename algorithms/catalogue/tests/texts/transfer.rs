//! What transfers to the asynchronous system: one line for each claim of every algorithm, wrong
//! variants included.
//!
//! `BLESS=1 cargo test -p heardof-catalogue transfer -- --include-ignored` writes the golden list
//! anew.

use heardof_core::ir::transfer::Transfer;
use std::fmt::Write;
use std::path::Path;

#[test]
#[ignore = "slow"]
fn every_claim_is_classified() {
    let registry = heardof_catalogue::registry();
    let mut page = String::new();
    for entry in registry.entries() {
        let typed = entry.machine.typed_program().expect("it is well typed");
        for (spec, transfer) in typed.transfers() {
            let _ = writeln!(page, "{} {}: {transfer}", entry.name, spec.name);
        }
    }
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/transfer.txt");
    if std::env::var_os("BLESS").is_some() {
        std::fs::write(&path, &page).expect("the golden list can be written");
    }
    let expected = std::fs::read_to_string(&path).expect("there is a golden list");
    assert_eq!(
        page, expected,
        "BLESS=1 cargo test -p heardof-catalogue transfer -- --include-ignored"
    );
}

/// What the problems ask for is what a user of the running system relies on.
#[test]
#[ignore = "slow"]
fn what_consensus_and_atomic_commit_ask_for_transfers() {
    let registry = heardof_catalogue::registry();
    let mut claims = 0;
    for entry in registry.entries() {
        let typed = entry.machine.typed_program().expect("it is well typed");
        for (spec, transfer) in typed.transfers() {
            let Some(problem) = &spec.problem else { continue };
            let expected = match spec.name.as_str() {
                "agreement" | "comparability" | "closeness" | "unanimity" | "termination" => {
                    matches!(transfer, Transfer::Outputs { .. })
                }
                // Of a sender that may lie it speaks of two processes.
                "integrity" => transfer.holds(),
                "prefix_agreement" | "linearizable" => transfer.holds(),
                // These only serve the proof of `linearizable`.
                _ if problem == "AtomicRegister" => continue,
                // The analysis has no rule for the history of another process.
                "validity" if problem == "ReplicatedLog" => !transfer.holds(),
                _ => transfer == Transfer::Local,
            };
            assert!(expected, "{}: {} of {problem}: {transfer}", entry.name, spec.name);
            claims += 1;
        }
    }
    assert!(claims >= 24, "only {claims} claims");
}

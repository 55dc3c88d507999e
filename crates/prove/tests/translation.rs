//! False claims that a wrong translation of an operation would prove: the algorithms of
//! `testdata/translation`.

use heardof_core::ir::Algorithm;
use heardof_prove::lower::lower;
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::path::Path;
use std::time::Duration;

/// Reads the first algorithm of a file, given relative to this crate.
pub fn read(file: &str) -> Algorithm {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(file);
    read_source(&std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{file}: {error}")))
}

/// Reads the first algorithm of a source.
pub fn read_source(source: &str) -> Algorithm {
    let load = |_: &Path| Ok(source.as_bytes().to_vec());
    let reading = heardof_reader::read(
        Path::new("test.rs"),
        &load,
        include_str!("../../language/src/problems.rs"),
    );
    let mut reading = reading.unwrap_or_else(|error| panic!("{error}\n{source}"));
    assert!(reading.errors.is_empty(), "{:?}", reading.errors);
    reading.algorithms.remove(0).algorithm
}

#[test]
fn false_claims_are_refuted() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    let settings =
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(60), threads: 1 };
    for (name, claim) in [
        ("negative_rank", "inductive/Exchange/largest.3"),
        ("variant_never_sent", "inductive/Exchange/never"),
        ("first_coordinator", "property/Idle/occurs"),
        ("join_in_halted", "inductive/Move/in_step"),
    ] {
        let mut problem =
            lower(&read(&format!("testdata/translation/{name}.rs")), Duration::MAX).problem;
        problem.conditions.retain(|condition| condition.name == claim);
        let proofs =
            prove(&problem, &settings, &|_| ()).unwrap_or_else(|error| panic!("{name}: {error}"));
        assert!(
            matches!(proofs.as_slice(), [proof] if matches!(proof.verdict, Verdict::Refuted(_))),
            "{name}: {claim}"
        );
    }
}

//! The protocols of `testdata/as-written` are proved, and their wrong variants and mutants are not.
//!
//! Each was written without regard to the prover. What a proof adds follows the line [`PROOF`].

use crate::files::{folder, run};
use heardof_check::mutants::{Judgement, generate, goal_options, judge_goals};
use heardof_prove::canonical;
use heardof_prove::condition::Problem;
use heardof_prove::lower::lower;
use heardof_prove::prove::{Settings, Shortcuts, Verdict, prove_each};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::{by_tier, not_tested, twins};
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The protocols that are proved for every n.
const PROVED: &[&str] =
    &["handover", "hermes", "lcr", "paxos_commit", "percolator", "read_index", "swim", "weighted"];

/// The protocols with a variant `NAME_bug.rs`, and the property that it violates.
const BUGS: &[(&str, &str)] = &[
    ("epaxos", "agreement"),
    ("percolator", "atomic"),
    ("read_index", "reads_are_fresh"),
    ("streamlet", "consistent"),
    ("swim", "no_resurrection"),
    ("weighted", "agreement"),
];

/// Protocols, with the processes and phases for which their mutants are checked.
const MUTANTS: &[(&str, usize, usize)] = &[
    ("lcr", 3, 6),
    ("paxos_commit", 2, 3),
    ("percolator", 3, 4),
    ("read_index", 2, 3),
    ("swim", 2, 3),
    ("weighted", 2, 2),
];
/// How many killed mutants of each protocol the prover gets. With `ALL_MUTANTS=1` it gets all.
const SAMPLE: usize = 2;

/// The line of a specification after which its invariants and lemmas stand.
const PROOF: &str = "    // The proof.\n";

const PROBLEMS: &str = include_str!("../../../../crates/language/src/problems.rs");

fn has_solver() -> bool {
    locate(&Choice::Z3).map_err(not_tested).is_ok()
}

fn source(name: &str) -> String {
    twins::source(&format!("testdata/as-written/{name}.rs"))
}

/// A new folder with `source` in `p.rs`.
fn project(name: &str, source: &str) -> PathBuf {
    let here = folder(&format!("as_written_{name}"));
    fs::write(here.join("p.rs"), source).expect("the folder is writable");
    here
}

/// What a command reports of its only algorithm.
fn report(here: &Path, line: &str) -> Value {
    println!("cd {} && heardof {line}", here.display());
    let (_, printed) = run(here, &format!("{line} --json"), "");
    match serde_json::Deserializer::from_str(&printed).into_iter::<Value>().next() {
        Some(Ok(mut report)) => report["algorithms"][0].take(),
        _ => panic!("{printed}"),
    }
}

/// The wrong variant of a protocol, also with the proof of the correct one if that has any.
fn wrong_variants(name: &str) -> Vec<String> {
    let bug = source(&format!("{name}_bug"));
    if !PROVED.contains(&name) {
        return vec![bug];
    }

    let correct = source(name);
    let (_, proof) = correct.split_once(PROOF).expect("the protocol has a written proof");
    let open = bug.strip_suffix("}\n").expect("the specification ends the file");
    vec![format!("{open}{proof}"), bug]
}

/// Why a problem is not proved, preferably by a counterexample.
fn obstacle(problem: Problem) -> Option<String> {
    if let Some(gap) = problem.uncovered.first() {
        return Some(format!("not covered: {gap}"));
    }

    let solver = locate(&Choice::Z3).expect("the test has found the solver");
    let settings = Settings { solver, seed: 0, timeout: Duration::from_secs(3), threads: 1 };
    let shortcuts = Shortcuts { stop_at_refutation: true, ..Shortcuts::default() };
    let mut proofs = vec![];
    prove_each(&[problem], &settings, shortcuts, &|_, _| (), &mut |_, found| proofs = found)
        .expect("the solver runs");

    if let Some(proof) = proofs.iter().find(|proof| matches!(proof.verdict, Verdict::Refuted(_))) {
        return Some(format!("refuted: {}", proof.name));
    }
    let open = proofs.iter().find(|proof| matches!(proof.verdict, Verdict::Unknown(_)))?;
    Some(format!("unknown: {}", open.name))
}

#[test]
#[ignore = "slow"]
fn correct_protocols_are_proved_and_certified() {
    if !has_solver() {
        return;
    }
    for name in PROVED.iter().step_by(by_tier(3, 1)) {
        let here = project(name, &source(name));
        for line in ["prove p.rs --certificates . --timeout 600s", "certify . p.rs --complete"] {
            let (code, printed) = run(&here, line, "");
            assert_eq!(code, Some(0), "cd {} && heardof {line}\n{printed}", here.display());
        }
    }
}

#[test]
#[ignore = "slow"]
fn violated_properties_are_not_proved() {
    if !has_solver() {
        return;
    }
    for (name, property) in BUGS {
        for source in wrong_variants(name) {
            let here = project(&format!("{name}_bug"), &source);
            let report = report(&here, "prove p.rs --no-infer --no-hints");

            let requirements = report["requirements"].as_array().expect("a list");
            let found = requirements.iter().find(|found| found["name"] == *property);
            let verdict = found.and_then(|found| found["verdict"].as_str());
            assert!(matches!(verdict, Some("refuted" | "unknown")), "{requirements:?}");
        }
    }
}

#[test]
#[ignore = "slow"]
fn killed_mutants_are_not_proved() {
    if !has_solver() {
        return;
    }
    let sample = if std::env::var_os("ALL_MUTANTS").is_some() { usize::MAX } else { SAMPLE };
    for &(name, n, phases) in MUTANTS {
        let reading = heardof_reader::read("p.rs".as_ref(), &|_| Ok(source(name).into()), PROBLEMS);
        let original = reading.expect("the file is read").algorithms.remove(0).algorithm;
        let Problem { terms, conditions, .. } = lower(&original, Duration::MAX).problem;
        let known: Vec<_> = conditions.iter().map(|c| canonical::text(&terms, c)).collect();

        // The mutants of `init` come first, and test the least.
        let killed = generate(&original).into_iter().rev().filter(|mutant| {
            let options = goal_options(&mutant.algorithm, n, Some(phases));
            matches!(judge_goals(&mutant.algorithm, &options), Judgement::Killed { .. })
        });
        let killed: Vec<_> = killed.take(sample).collect();
        assert!(killed.len() >= SAMPLE, "{name}: too few mutants are killed");

        for mutant in killed {
            // The conditions of the original are valid, so one of the others has to fail.
            let mut problem = lower(&mutant.algorithm, Duration::MAX).problem;
            problem.conditions.retain(|c| !known.contains(&canonical::text(&problem.terms, c)));
            match obstacle(problem) {
                Some(obstacle) => println!("{name}, {}: {obstacle}", mutant.id),
                None => panic!("{name}, {}: killed with n = {n}, and proved", mutant.id),
            }
        }
    }
}

//! Texts with the same meaning get the same verdict: the cases of `testdata/rewrites/cases.txt`.

use super::translation::read_source;
use heardof_certify::{SolverProgram, check_condition};
use heardof_core::Interpreted;
use heardof_prove::certificate;
use heardof_prove::condition::Problem;
use heardof_prove::crosscheck::{Options, cross_check};
use heardof_prove::lower::{Revision, lower, lower_machine};
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::path::Path;
use std::time::Duration;

fn testdata(file: &str) -> String {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata").join(file);
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{file}: {error}"))
}

fn checker() -> Option<SolverProgram> {
    match locate(&Choice::Z3) {
        Ok(Choice::At(program)) => Some(SolverProgram::z3(program, 20)),
        Ok(_) => Some(SolverProgram::z3("z3", 20)),
        Err(error) => {
            not_tested(error);
            None
        }
    }
}

/// Whether the conditions whose names contain `only` are true. Formulas must agree with
/// executions, proofs must be certified, and nothing may stay unknown.
fn holds(source: &str, only: &str, checker: &SolverProgram) -> Result<bool, String> {
    let algorithm = read_source(source);
    let mut lowering = lower(&algorithm, Duration::MAX);
    if let Some(gap) = lowering.problem.uncovered.first() {
        return Err(format!("not covered: {gap}"));
    }
    cross_check(&lowering, &Interpreted::new(algorithm), &Options::default().runs(12))
        .map_err(|disagreement| disagreement.to_string())?;

    let problem = &mut lowering.problem;
    problem.conditions.retain(|condition| condition.name.contains(only));
    assert!(!problem.conditions.is_empty(), "{only}");
    let settings =
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(20), threads: 1 };
    let proofs = prove(problem, &settings, &|_| ()).map_err(|error| error.to_string())?;
    if proofs.iter().any(|proof| matches!(proof.verdict, Verdict::Refuted(_))) {
        return Ok(false);
    }

    for (condition, proof) in problem.conditions.iter().zip(proofs) {
        let [(_, text)] = &proof.certificates(condition)[..] else {
            return Err(format!("{} has no certificate", proof.name));
        };
        check_condition(text, &certificate::condition(&problem.terms, condition), checker)
            .map_err(|rejected| format!("{}: {rejected}", proof.name))?;
    }
    Ok(true)
}

#[test]
#[ignore = "slow"]
fn rewrites_keep_the_verdict() {
    let Some(checker) = checker() else { return };
    let cases = testdata("rewrites/cases.txt");
    let mut source = String::new();
    let mut only = "";
    let mut original = "";
    let mut failures = vec![];

    for line in cases.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match line.split_once(' ').expect("a keyword and its argument") {
            ("file", rest) => {
                let (file, conditions) = rest.split_once(' ').expect("a file and conditions");
                source = testdata(&format!("rewrites/{file}"));
                only = conditions;
            }
            ("text", code) => {
                assert!(source.contains(code), "{line}");
                original = code;
            }
            (kind @ ("same" | "true" | "false"), code) => {
                let found = holds(&source.replace(original, code), only, &checker);
                if found != Ok(kind != "false") {
                    failures.push(format!("{line}\n    {found:?}"));
                }
            }
            _ => panic!("unknown keyword: {line}"),
        }
    }
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Its proof needs a counting lemma about four sets, under a claim that something exists.
#[test]
#[ignore = "slow"]
fn fast_paxos_keeps_its_anchor() {
    let Some(checker) = checker() else { return };
    let source = testdata("suite/with-invariants/fast_paxos.rs");
    assert_eq!(holds(&source, "inductive/Promise/anchored", &checker), Ok(true));
}

#[test]
fn a_named_process_is_one_constant_except_for_earlier_certificates() {
    let algorithm = read_source(&testdata("rewrites/parallel_commit.rs"));
    let named = |problem: &Problem| {
        problem.terms.symbols().filter(|(_, symbol)| symbol.name.starts_with("pid")).count()
    };

    assert_eq!(named(&lower(&algorithm, Duration::MAX).problem), 2);
    assert!(
        named(&lower_machine(&Interpreted::new(algorithm), Duration::MAX, Revision::Of013).problem)
            > 20
    );
}

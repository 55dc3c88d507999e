//! Nothing false is proved, and nothing true is refuted: small texts of `testdata/soundness`, and
//! what is right of each. They are read as files, so that one more is a line here.

use heardof_certify::{SolverProgram, check_condition};
use heardof_core::ir::Algorithm;
use heardof_prove::certificate;
use heardof_prove::condition::Problem;
use heardof_prove::lower::lower;
use heardof_prove::prove::{Proof, Settings, Verdict, prove};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::path::Path;
use std::time::Duration;

/// The text of the problems that come with the language.
const PROBLEMS: &str = include_str!("../../language/src/problems.rs");

/// What is right of a condition.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Right {
    Proved,
    /// With the smallest number of processes.
    Refuted(u32),
    /// No verdict, but a reason that has this in it.
    NotCovered(&'static str),
}
use Right::{NotCovered, Proved, Refuted};

/// The text, its conditions, and what is right of each.
const TEXTS: [(&str, &[(&str, Right)]); 24] = [
    ("option_order", &[("initial/never", Proved), ("inductive/Exchange/never", Refuted(1))]),
    ("implies", &[("property/Exchange/claim", Proved), ("defined/claim:sub@34", Refuted(1))]),
    (
        "implies_choice",
        &[
            ("property/Exchange/claim", Proved),
            ("property/Exchange/guarded", Proved),
            ("defined/claim:sub@34", Refuted(1)),
            ("defined/guarded:sub@39", Proved),
        ],
    ),
    ("min_len", &[("initial/never", Proved), ("inductive/Exchange/never", Refuted(2))]),
    (
        "coordinator_ring",
        &[
            ("property/Exchange/claim", Proved),
            ("defined/coordinator:ring@19.1", Proved),
            ("defined/coordinator:ring@19.2", Refuted(1)),
        ],
    ),
    (
        "coordinator_of_three",
        &[("property/Exchange/claim", Proved), ("defined/coordinator:ring@19", Proved)],
    ),
    (
        "coordinator_below_zero",
        &[("property/Exchange/claim", Proved), ("defined/coordinator:sub@19", Refuted(1))],
    ),
    ("resilience", &[("property/Exchange/claim", Proved), ("defined/limits:sub@41", Refuted(1))]),
    ("requests", &[("initial/nobody_asks", Proved), ("inductive/Serve/nobody_asks", Refuted(1))]),
    (
        "sends_first",
        &[("defined/Exchange/send:sub@26", Refuted(1)), ("defined/Exchange/update:sub@29", Proved)],
    ),
    ("own_first_state", &[("property/Exchange/claim", Proved)]),
    ("filter", &[("property/Exchange/chosen", Refuted(1))]),
    ("count", &[("property/Tell/not_alone", Proved)]),
    (
        "outlasts",
        &[("property/Listen/stays.1", Refuted(1)), ("property/Listen/stays.2", Refuted(1))],
    ),
    (
        "invariant_without_logic",
        &[
            (
                "property/Exchange/claim",
                NotCovered("not covered: `never` has no translation to logic"),
            ),
            ("property/Exchange/somebody", Proved),
            ("initial/never", NotCovered("too large")),
            ("inductive/Exchange/never", NotCovered("too large")),
            ("never", NotCovered("too large")),
        ],
    ),
    (
        "round_without_logic",
        &[
            ("property/Exchange/stays", NotCovered("too large")),
            ("property/Exchange/all_stay", NotCovered("too large")),
            ("defined/Exchange", NotCovered("too large")),
        ],
    ),
    (
        "countdown",
        &[
            ("initial/at_most_five", Proved),
            ("inductive/Tick/at_most_five", Proved),
            ("property/Tick/upwards", Proved),
            ("property/Tick/backwards", Refuted(1)),
            ("property/Tick/left", Proved),
            ("defined/halted:sub@20", Proved),
            ("defined/Tick/send:sub@30", Proved),
            ("defined/left:sub@46", Proved),
            ("defined/upwards:sub@51", Proved),
            ("defined/backwards:sub@56", Refuted(1)),
        ],
    ),
    (
        "three_rounds",
        &[
            ("property/First/of_the_phase", Proved),
            ("property/Second/of_the_phase", Proved),
            ("property/Third/of_the_phase", Proved),
            ("defined/First/of_the_phase:sub@54", Proved),
            ("defined/Second/of_the_phase:sub@54", Proved),
            ("defined/Third/of_the_phase:sub@54", Proved),
        ],
    ),
    (
        "l1_halted_leaves_too_few",
        &[
            ("liveness/1/R/all_decided", Proved),
            ("liveness/1/stays/all_decided", Proved),
            ("liveness/termination/termination", Proved),
            ("liveness/halted/R/good", Refuted(2)),
        ],
    ),
    (
        "halted_smallest",
        &[
            ("liveness/1/Exchange/reached", Proved),
            ("liveness/1/stays/reached", Proved),
            ("liveness/termination/all_done", Proved),
            ("liveness/halted/Exchange/good", Refuted(2)),
        ],
    ),
    ("recovery", &[("property/Exchange/recoverable", Refuted(7))]),
    // Their certificates have sets of counts, and sets that no assumption speaks of.
    (
        "image_of_counts",
        &[
            ("initial/few", Proved),
            ("inductive/First/few", Proved),
            ("inductive/Second/few", Proved),
        ],
    ),
    ("phase_as_count", &[("property/Exchange/claim", Proved)]),
    (
        "large_numbers",
        &[
            ("initial/held", Proved),
            ("initial/least", Proved),
            ("inductive/Exchange/held", Refuted(3)),
            ("inductive/Exchange/least", Proved),
            ("property/Exchange/agreement", Proved),
        ],
    ),
];

fn read(name: &str) -> Algorithm {
    let path =
        Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../testdata/soundness/{name}.rs"));
    let reading = heardof_reader::read(&path, &|path: &Path| std::fs::read(path), PROBLEMS);
    let mut reading = reading.unwrap_or_else(|error| panic!("{name}: {error}"));
    assert!(reading.errors.is_empty(), "{name}: {:?}", reading.errors);
    reading.algorithms.remove(0).algorithm
}

/// What the prover says of the conditions, and of what none covers.
fn verdicts(problem: &Problem, proofs: &[Proof]) -> Vec<(String, String)> {
    let proved = proofs.iter().map(|proof| {
        let verdict = match &proof.verdict {
            Verdict::Proved(_) => "Proved".into(),
            Verdict::Refuted(model) => format!("Refuted({})", model.n),
            Verdict::Unknown(why) => why.to_string(),
        };
        (proof.name.clone(), verdict)
    });
    let uncovered = problem.uncovered.iter().cloned();
    proved.chain(uncovered.map(|gap| (gap.name, gap.reason))).collect()
}

#[test]
#[ignore = "slow"]
fn every_text_has_its_verdicts() {
    let program = match locate(&Choice::Z3) {
        Ok(Choice::At(program)) => program,
        Ok(_) => "z3".into(),
        Err(error) => return not_tested(error),
    };
    let checker = SolverProgram::z3(program, 60);
    let settings =
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(60), threads: 2 };
    for (name, right) in TEXTS {
        let algorithm = read(name);
        let mut problem = lower(&algorithm, Duration::MAX).problem;
        super::steps::ignore_fast_numbers(&algorithm, &mut problem);

        let proofs =
            prove(&problem, &settings, &|_| ()).unwrap_or_else(|error| panic!("{name}: {error}"));
        let found = verdicts(&problem, &proofs);
        let fits = |(said, right): (&(String, String), &(&str, Right))| {
            let verdict = match right.1 {
                NotCovered(why) => said.1.contains(why),
                other => said.1 == format!("{other:?}"),
            };
            said.0 == right.0 && verdict
        };
        assert!(
            found.len() == right.len() && found.iter().zip(right).all(fits),
            "{name}: {found:#?}, and right is {right:#?}"
        );
        for (condition, proof) in problem.conditions.iter().zip(&proofs) {
            let asked = certificate::condition(&problem.terms, condition);
            for (of, text) in proof.certificates(condition) {
                let accepted = check_condition(&text, &asked, &checker);
                assert!(accepted.is_ok(), "{name}, {of}: {accepted:?}\n{text}");
            }
        }
    }
}

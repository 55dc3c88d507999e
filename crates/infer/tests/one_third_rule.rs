//! One-Third Rule from its text alone, end to end: the invariants that the properties need, proved
//! for every n.
//!
//! Needs z3; without it nothing is tested, which is said.

use heardof_algorithms::OneThirdRule;
use heardof_core::Interpreted;
use heardof_core::describe::describe;
use heardof_core::ir::{Algorithm, ExprNode, SpecKind};
use heardof_infer::source::joined;
use heardof_infer::{Found, Settings, find};
use heardof_prove::condition::Problem;
use heardof_prove::crosscheck::{self, cross_check};
use heardof_prove::lower::lower;
use heardof_prove::prove::{self, Verdict, prove};
use heardof_prove::requirement::Outcome;
use heardof_prove::solver::Choice;
use heardof_prove::vacuity::{Consistency, consistency};
use heardof_prove::witness;
use heardof_test_support::not_tested;
use std::time::Duration;

const TIMEOUT: Duration = Duration::from_secs(60);

fn inferred(algorithm: &Algorithm) -> Option<Found> {
    let settings = Settings {
        solver: Choice::Z3,
        seed: 0,
        threads: 2,
        condition: TIMEOUT,
        budget: 10 * TIMEOUT,
    };
    find(algorithm, &[], &settings, &|_| {}, &|| false).map_err(not_tested).ok()
}

/// Each property, and whether an ordinary proof with the inferred functions establishes it.
fn properties(found: &Found) -> Vec<(String, bool)> {
    let settings = prove::Settings { solver: Choice::Z3, seed: 0, timeout: TIMEOUT, threads: 2 };
    let machine = Interpreted::new(found.algorithm.clone());
    let lowering = lower(&found.algorithm, TIMEOUT);
    let compared = cross_check(&lowering, &machine, &crosscheck::Options::default());
    assert!(compared.expect("the formulas agree with the algorithm").confirms_a_step());

    let problem = Problem { ways: found.ways.clone(), ..lowering.problem.clone() };
    let proofs = prove(&problem, &settings, &|_| {}).expect("the solver answers");
    let hypotheses = consistency(&problem, &settings, &|_, _| ()).expect("the solver answers");
    assert!(!hypotheses.contains(&Consistency::Contradictory));

    let outcome = |name: &str| {
        proofs.iter().find(|proof| proof.name == name).map(|proof| match proof.verdict {
            Verdict::Proved(_) => Outcome::Proved,
            Verdict::Refuted(_) => Outcome::Refuted,
            Verdict::Unknown(_) => Outcome::Unknown,
        })
    };
    let mut statuses = lowering.requirements.judge(&outcome);
    witness::find(&machine).withhold(&mut statuses);
    statuses.retain(|(requirement, _)| requirement.kind == SpecKind::Property);
    statuses
        .iter()
        .map(|(property, status)| (property.name.clone(), status.is_established()))
        .collect()
}

#[test]
fn agreement_rests_on_a_quorum_and_validity_on_inputs() {
    let mut algorithm = describe::<OneThirdRule<u64>>().expect("it has a description");
    algorithm.specs.retain(|spec| spec.kind == SpecKind::Property);
    let Some(found) = inferred(&algorithm) else { return };
    let expected = ["agreement", "validity", "irrevocability"].map(|name| (name.into(), true));
    assert_eq!(properties(&found), expected);

    let text = joined(&found.functions);
    assert!(text.contains("> 2 * s.n()"), "no agreement without a quorum:\n{text}");
    assert!(
        text.contains("s.exists(|q| s.initially(q).x == s[i].x)"),
        "no validity without inputs:\n{text}"
    );
    assert!(found.functions.len() <= 5, "a person reads a few lines:\n{text}");
}

#[test]
#[ignore = "slow"]
fn what_does_not_hold_is_not_proved() {
    let mut algorithm = describe::<OneThirdRule<u64>>().expect("it has a description");
    algorithm.specs.retain(|spec| spec.kind == SpecKind::Property);
    // A third of the messages instead of two thirds: two values can both have so many.
    algorithm.rounds[0].update.body.as_mut().expect("it has a text").walk_mut(&mut |e| {
        if e.node == ExprNode::Nat(3) {
            e.node = ExprNode::Nat(6);
        }
    });
    let Some(found) = inferred(&algorithm) else { return };
    let properties = properties(&found);
    assert!(properties.contains(&("agreement".into(), false)), "{properties:?}");
    assert!(properties.contains(&("validity".into(), true)), "{properties:?}");
}

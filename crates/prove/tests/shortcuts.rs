//! What a search gives up when it may, and that this does not depend on the threads.

use heardof_prove::condition::{Condition, ConditionKind, Hypothesis, Problem};
use heardof_prove::prove::{Method, Proof, Settings, Shortcuts, Verdict, prove_each};
use heardof_prove::smtlib;
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::time::Duration;

const DECLARATIONS: &str = "(declare-sort Pid 0)(define-fun n () Int (set.card (as set.universe \
                            (Set Pid))))(declare-fun x (Pid) Int)(declare-fun p () \
                            Pid)(declare-fun holds (Int) Bool)(declare-fun log (Pid Int) Int)";
const EASY: [&str; 2] = ["(forall ((i Pid)) (< 0 (x i)))", "(< 0 (x p))"];
const WRONG_FOR_TWO: [&str; 2] = ["(< 0 (x p))", "(forall ((i Pid)) (< 0 (x i)))"];
const WRONG_FOR_FOUR: [&str; 2] = ["(< 0 (x p))", "(< n 4)"];
/// The engine has no term for the instance.
const FOR_QUANTIFIERS: [&str; 2] = ["(forall ((k Int)) (holds k))", "(holds (+ (* 2 (x p)) 7))"];
const WRONG_ENTRY: [&str; 2] = ["(< 0 (log p 1))", "(forall ((i Pid)) (< 0 (log i 1)))"];
const RIGHT_ENTRY: [&str; 2] = ["(< 0 (log p 1))", "(<= 0 (log p 1))"];

/// The verdicts on conditions, each a hypothesis and a goal.
fn verdicts(conditions: &[[&str; 2]], shortcuts: Shortcuts, threads: usize) -> Vec<&'static str> {
    let assertions: String =
        conditions.iter().flatten().map(|formula| format!("(assert {formula})")).collect();
    let script = smtlib::read(&format!("{DECLARATIONS}{assertions}(check-sat)")).expect("a script");
    let condition = |(k, pair): (usize, &[smtlib::Assertion])| Condition {
        name: format!("c{k}"),
        kind: ConditionKind::Property,
        hypotheses: vec![Hypothesis { label: "round R".into(), formula: pair[0].formula }],
        goal: pair[1].formula,
        steps: vec![],
        missing: vec![],
    };
    let conditions = script.assertions.chunks(2).enumerate().map(condition).collect();
    let problem = Problem {
        terms: script.terms,
        conditions,
        assumed: vec![],
        uncovered: vec![],
        ways: Default::default(),
    };
    let (settings, mut proofs) = (
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(60), threads },
        vec![],
    );
    prove_each(&[problem], &settings, shortcuts, &|_, _| (), &mut |_, found| proofs = found)
        .expect("the solver answers");
    let word = |proof: Proof| match &proof.verdict {
        Verdict::Proved(Method::Quantified) => "quantifiers",
        Verdict::Proved(_) => "engine",
        Verdict::Refuted(_) => "refuted",
        Verdict::Unknown(_) if proof.is_abandoned() => "abandoned",
        Verdict::Unknown(why) => panic!("unknown: {why}"),
    };
    proofs.into_iter().map(word).collect()
}

#[test]
fn a_refutation_ends_the_search_from_its_stage() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    let all = [WRONG_FOR_FOUR, FOR_QUANTIFIERS, WRONG_FOR_TWO, EASY];
    for (conditions, stops, early, expected) in [
        (&all[..], false, false, &["refuted", "quantifiers", "refuted", "engine"][..]),
        (&all[..], true, false, &["abandoned", "abandoned", "refuted", "engine"]),
        (&all[..], true, true, &["abandoned", "quantifiers", "refuted", "engine"]),
        (&[RIGHT_ENTRY, WRONG_ENTRY, EASY], true, false, &["abandoned", "refuted", "abandoned"]),
        (&[RIGHT_ENTRY, WRONG_ENTRY, EASY], false, false, &["engine", "refuted", "engine"]),
        (&[RIGHT_ENTRY, RIGHT_ENTRY], true, false, &["engine", "engine"]),
        (&all[..2], true, false, &["refuted", "quantifiers"]),
    ] {
        let mut shortcuts = Shortcuts::default();
        (shortcuts.stop_at_refutation, shortcuts.early_quantifiers) = (stops, early);
        for threads in [1, 4] {
            assert_eq!(
                verdicts(conditions, shortcuts, threads),
                expected,
                "{shortcuts:?}, {threads} threads"
            );
        }
    }
}

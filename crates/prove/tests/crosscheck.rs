//! The cross-check accepts right translations, and rejects formulas that belong to another
//! algorithm. `axiom-canaries` injects wrong axioms.

use super::translation::{read, read_source};
use heardof_check::mutants::generate;
use heardof_core::Interpreted;
use heardof_core::ir::Algorithm;
use heardof_core::machine::Stuck;
use heardof_prove::condition::Hypothesis;
use heardof_prove::crosscheck::{Disagreement, Mismatch, Obstacle, Options, Report, cross_check};
use heardof_prove::lower::lower;
use std::time::Duration;

const SAMPLER: &str = include_str!("../testdata/translation/sampler.rs");

/// Compares the formulas of one algorithm with the executions of another.
fn compare(
    lowered: &Algorithm,
    executed: &Algorithm,
    options: &Options,
) -> Result<Report, Box<Disagreement>> {
    cross_check(&lower(lowered, Duration::MAX), &Interpreted::new(executed.clone()), options)
}

#[track_caller]
fn agrees_exactly(algorithm: &Algorithm, runs: usize) -> Report {
    compare(algorithm, algorithm, &Options::default().runs(runs).exact())
        .unwrap_or_else(|found| panic!("{}: {found}", algorithm.name))
}

/// One round that stores an expression, and one invariant.
fn algorithm(result: &str, expression: &str, invariant: &str) -> Algorithm {
    read_source(&format!(
        "use heardof::prelude::*;
        #[derive(State)]
        #[requests(usize)]
        pub struct P {{ pub x: usize, pub result: Option<{result}> }}
        #[process]
        impl Process for P {{
            type Input = usize;
            type Rounds = (R,);
            fn init(x: usize, _ctx: &Context<(), usize>) -> Self {{ Self {{ x, result: None }} }}
            fn halted(&self) -> bool {{ self.x == 3 }}
        }}
        pub struct R;
        #[round]
        impl Round<P> for R {{
            type Message = usize;
            fn send(p: &P, _ctx: &Context<(), usize>) -> Outbox<usize> {{ broadcast(p.x) }}
            fn update(p: &mut P, mailbox: &Mailbox<usize>, ctx: &Context<(), usize>) {{ p.result = \
         Some({expression}); }}
        }}
        #[spec]
        impl P {{
            #[invariant]
            fn claim(s: &System<Self>) -> bool {{ {invariant} }}
        }}"
    ))
}

fn storing(expression: &str) -> Algorithm {
    algorithm("Option<usize>", expression, "s.forall_pairs(|i, j| s[i].result == s[j].result)")
}

#[test]
#[ignore = "slow"]
fn every_formula_of_the_catalogue_agrees() {
    let registry = heardof_catalogue::registry();
    for entry in registry.right().filter(|entry| registry.gap(&entry.name).is_none()) {
        let report = agrees_exactly(entry.machine.algorithm(), 16);
        let missed: Vec<_> = report
            .not_compared()
            .filter(|(_, obstacle)| *obstacle != Obstacle::NoCounterpart)
            .collect();
        assert_eq!(missed, [], "{}", entry.name);
        assert!(report.confirms_a_step(), "{}: {report}", entry.name);
        assert!(20 * report.skipped() < report.comparisons(), "{}: {report}", entry.name);
        let mut rounds = report
            .formulas
            .iter()
            .filter(|tally| tally.name.starts_with("round ") && tally.name != "round kernel");
        assert!(
            rounds.all(|tally| tally.held > 0 && tally.failed > 0),
            "{}: {report:?}",
            entry.name
        );
    }
}

#[test]
fn rare_operations_agree() {
    for name in [
        "sampler",
        "ring",
        "negative_rank",
        "variant_never_sent",
        "first_coordinator",
        "join_in_halted",
    ] {
        let report = agrees_exactly(&read(&format!("testdata/translation/{name}.rs")), 40);
        assert_eq!(
            report.not_compared().find(|(_, obstacle)| *obstacle != Obstacle::NoCounterpart),
            None,
            "{name}"
        );
    }
}

/// Only mutants have operations such as the smallest key.
#[test]
fn mutants_agree_with_their_own_formulas() {
    let mutants = generate(&read("../../algorithms/src/short_last_voting.rs"))
        .into_iter()
        .chain(generate(&storing("mailbox.most_often().cloned()")));
    let of_messages =
        mutants.filter(|mutant| mutant.id.contains("/mailbox#") || mutant.id.contains("/send#"));
    assert!(
        of_messages.filter(|mutant| agrees_exactly(&mutant.algorithm, 4).comparisons() > 0).count()
            > 5
    );
}

#[test]
fn witnesses_are_found_for_computed_and_structured_messages() {
    for (result, expression) in [
        ("usize", "mailbox.pick(|m| *m > 0).map_or(0, |m| 1000 * *m + 7) / 3"),
        ("Option<usize>", "mailbox.max_by_key(|m| *m % 2).cloned()"),
        ("Option<usize>", "mailbox.max_by_key(|m| (*m + 5) / 2 % 2).map(|m| *m / 2)"),
        (
            "Option<usize>",
            "mailbox.max_by_key(|m| mailbox.map(|k| if k != m { Some(*k / 2) } else { None \
             }).min().cloned()).cloned()",
        ),
        (
            "Option<usize>",
            "mailbox.pick(|m| mailbox.ranked(*m / 2).is_some_and(|k| k == m)).cloned()",
        ),
        (
            "Option<(usize, usize)>",
            "mailbox.map(|m| Some((*m % 2, *m / 2))).max_by_key(|m| (m.0 + m.1) / 2).cloned()",
        ),
        (
            "Option<(bool, usize)>",
            "mailbox.map(|m| Some((*m > 1, *m + 100))).most_often().cloned()",
        ),
        (
            "Option<Set<Pid>>",
            "mailbox.map(|_m| Some(mailbox.senders())).pick(|set| set.len() > 1).cloned()",
        ),
        (
            "bool",
            "mailbox.map(|m| Some(Set::of([*m, *m + 50]))).pick(|_set| true).is_some_and(|set| \
             set.contains(&51))",
        ),
    ] {
        let report = agrees_exactly(&algorithm(result, expression, "s.forall(|i| s[i].x < 9)"), 40);
        assert_eq!((report.not_compared().next(), report.skipped()), (None, 0), "{expression}");
    }
}

#[test]
fn a_step_that_differs_only_in_an_extreme_case_is_found() {
    let min = "mailbox.min().cloned()";
    let unless = |case: &str| format!("if {case} {{ Some(9) }} else {{ {min} }}");
    for (lowered, executed) in [
        (min, unless("mailbox.is_empty()")),
        (min, unless("ctx.n() == 1")),
        (min, unless("ctx.n() == 5 && mailbox.len() == 4")),
        (min, unless("ctx.coin() && ctx.request().is_some()")),
        (min, unless("ctx.round() == 4")),
        (min, unless("p.x == 700")),
        // These two differ only in which of several messages they may take.
        (
            "mailbox.map(|m| if *m > 0 { Some(*m) } else { None }).min().cloned()",
            "mailbox.pick(|m| *m > 0).cloned()".into(),
        ),
    ] {
        let found = compare(&storing(lowered), &storing(&executed), &Options::default())
            .expect_err(&executed);
        assert!(
            found.formula == "round R" && matches!(found.mismatch, Mismatch::ExcludesStep(_)),
            "{found}"
        );
        assert!(
            found.execution.contains("mailbox {") && found.execution.contains("result:"),
            "{found}"
        );
    }
}

#[test]
fn formulas_that_allow_more_fail_only_the_exact_check() {
    let (lowered, executed) =
        (storing("mailbox.pick(|_m| true).cloned()"), storing("mailbox.min().cloned()"));
    assert!(compare(&lowered, &executed, &Options::default()).is_ok());
    let found = compare(&lowered, &executed, &Options::default().exact())
        .expect_err("a step that is not taken");
    assert!(matches!(found.mismatch, Mismatch::AllowsStep(_)), "{found}");
}

#[test]
fn a_claim_that_differs_only_in_unreachable_states_is_found() {
    let with = |claim: &str| algorithm("usize", "p.x", claim);
    let found = compare(
        &with("true"),
        &with("s.forall(|i| s[i].x == s.initially(i).x)"),
        &Options::default(),
    )
    .expect_err("another claim");
    assert_eq!((found.formula.as_str(), found.mismatch), ("claim", Mismatch::Value(false)));
}

#[test]
fn a_missing_obligation_is_found() {
    let (safe, partial) =
        (storing("Some(mailbox.len().saturating_sub(1))"), storing("Some(mailbox.len() - 1)"));
    assert!(agrees_exactly(&partial, 20).comparisons() > 0);
    let found = compare(&safe, &partial, &Options::default())
        .expect_err("a subtraction without an obligation");
    assert_eq!(
        (found.formula.as_str(), found.mismatch),
        ("round R", Mismatch::Stuck(Stuck::Underflow))
    );

    let partial = read_source(&SAMPLER.replace(">= s.n() / 2 &&", "- 1 >= s.n() / 2 &&"));
    assert!(agrees_exactly(&partial, 20).comparisons() > 0);
    let lowered =
        read_source(&SAMPLER.replace(">= s.n() / 2 &&", ".saturating_sub(1) >= s.n() / 2 &&"));
    let found = compare(&lowered, &partial, &Options::default())
        .expect_err("a claim without an obligation");
    assert_eq!(
        (found.formula.as_str(), found.mismatch),
        ("thresholds", Mismatch::Stuck(Stuck::Underflow))
    );
}

#[test]
fn a_hypothesis_of_unknown_origin_is_reported() {
    let algorithm = storing("None");
    let mut lowering = lower(&algorithm, Duration::MAX);
    let formula = lowering.problem.terms.bool(false);
    lowering.problem.conditions[0]
        .hypotheses
        .push(Hypothesis { label: "smuggled".into(), formula });
    let report = cross_check(&lowering, &Interpreted::new(algorithm), &Options::default().runs(4))
        .expect("no disagreement");
    assert_eq!(report.not_compared().collect::<Vec<_>>(), [("smuggled", Obstacle::NoCounterpart)]);
}

#[test]
fn the_result_depends_only_on_the_options() {
    let algorithm = storing("mailbox.min().cloned()");
    let with =
        |options: Options| compare(&algorithm, &algorithm, &options).expect("no disagreement");
    assert_eq!(with(Options::default().runs(12)), with(Options::default().runs(12)));
    assert_ne!(with(Options::default().runs(12)), with(Options::default().runs(12).seed(1)));
    assert_eq!(with(Options::default().runs(0)).to_string(), "nothing was compared");
}

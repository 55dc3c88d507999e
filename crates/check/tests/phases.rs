//! Phases that are stored by rank: when a search covers all rounds, and what it must still find.

use crate::sketch::{BASE, ENDS, GOOD, NEVER, Sketch, with};
use heardof_check::run::engines::assess_on_diagrams;
use heardof_check::{Monitor, Options, Search, Searched, Status, assess, search};
use std::time::Duration;

/// A process notes the last two phases in which it has heard the coordinator.
const STAMPED: Sketch<'static> = Sketch {
    fields: ("pub last: Option<Phase>, pub before: Option<Phase>", "last: None, before: None"),
    update: "if mailbox.from(ctx.coordinator()).is_some() {
        p.before = p.last; p.last = Some(ctx.phase()); }",
    specs: &[NEVER],
    ..BASE
};

fn searched(sketch: Sketch<'_>, n: usize) -> Searched {
    let budget = Search::new(Duration::from_millis(400));
    search(&sketch.machine(), &with(n), budget, Monitor::default()).expect("the checker covers it")
}

fn claim(formula: &str) -> String {
    format!("#[property] pub fn claim(s: &System<Self>) -> bool {{ {formula} }}")
}

#[test]
#[ignore = "slow"]
fn only_uses_that_the_analysis_understands_are_covered_for_all_rounds() {
    for (formula, is_closed) in [
        ("s.forall(|i| s[i].before <= s[i].last && s[i].last < Some(s.phase()))", true),
        ("s.forall(|i| s[i].before != Some(Phase::new(1)) || s[i].last.is_some())", true),
        ("s.exists_phase(|t| s.forall(|i| s[i].last < Some(t)))", true),
        ("s.phase().number() % 2 == 0 || !s.phase().is_first()", true),
        ("s.exists_phase(|t| s.forall(|i| s[i].last != Some(t)))", false),
        ("s.forall(|i| s[i].last.is_none_or(|t| t.number() < 100_000))", false),
        ("s.round() < 100_000", false),
    ] {
        let result = searched(Sketch { specs: &[&claim(formula)], ..STAMPED }, 2).assessment;
        assert!(result.holds(), "{formula}");
        assert_eq!(result.scope[0].phases.is_none(), is_closed, "{formula}");
    }
}

#[test]
fn a_counterexample_has_the_real_phases_and_is_a_shortest_one() {
    for (formula, rounds) in [
        ("s.forall_pairs(|i, j| s[i].before.is_none() || s[i].last >= s[j].before)", 4),
        ("s.forall(|i| s[i].before != Some(Phase::new(5)))", 7),
        ("s.forall(|i| s[i].before.is_none_or(|t| t.number() + 7 != s.phase().number()))", 7),
        ("s.phase().number() % 7 < 6 || s.forall(|i| s[i].last.is_some())", 6),
        (
            "s.forall_phase(|t| s.forall(|i| s[i].before.is_none() || s[i].before >= Some(t) || \
          s[i].last <= Some(t)))",
            3,
        ),
    ] {
        let machine = Sketch { specs: &[&claim(formula)], ..STAMPED }.machine();
        let result = assess_on_diagrams(&machine, &Options { phases: Some(8), ..with(2) }).unwrap();
        let run = &result.report.violations[0].run;
        assert_eq!((run.rounds.len(), run.replay(&machine)), (rounds, Ok(())), "{formula}");
    }
}

#[test]
#[ignore = "slow"]
fn stages_hold_for_all_rounds_only_if_no_late_phase_breaks_them() {
    let stage =
        "#[progress(stage = 1)] pub fn stage(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }";
    for (condition, holds) in [("true", true), ("ctx.phase() != Phase::new(20)", false)] {
        let update =
            &format!("{} p.done |= mailbox.len() == ctx.n() && {condition};", STAMPED.update);
        let result = searched(Sketch { update, specs: &[GOOD, ENDS, stage], ..STAMPED }, 2);
        let result = result.assessment;
        assert_eq!(result.holds() && result.scope[0].phases.is_none(), holds, "{condition}");
    }
}

#[test]
fn a_second_thread_changes_no_result() {
    let relating = "#[property] pub fn relating(old: &System<Self>, new: &System<Self>) -> bool {
        new.exists(|i| old[i].last <= new[i].last) }";
    for (formula, status) in [
        ("s.forall_pairs(|i, j| s[i].before <= s[i].last || s[j].done)", Status::Holds),
        (
            "s.forall_pairs(|i, j| s[i].before.is_none() || s[i].last >= s[j].before)",
            Status::Violated,
        ),
    ] {
        let machine = Sketch { specs: &[&claim(formula), relating], ..STAMPED }.machine();
        let [one, two] = [1, 2].map(|threads| {
            let options = Options { phases: Some(7), threads, ..with(2) };
            assess(&machine, &options, Monitor::default()).expect("the checker covers it")
        });
        assert_eq!(one.requirements[0].status, status);
        assert_eq!(one, two);
    }
}

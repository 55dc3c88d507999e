//! Decision diagrams: when a check uses them, and that it then has the results of the rows.

use crate::sketch::{BASE, GOOD, NEVER, Sketch, with};
use heardof_check::requirement::Reason;
use heardof_check::run::engines::assess_on_diagrams;
use heardof_check::{Assessment, Monitor, Options, Report, Status, assess};
use heardof_core::machine::Interpreted;
use std::path::Path;

const PROBLEMS: &str = include_str!("../../language/src/problems.rs");

/// A question that the first step answers, and that keeps an algorithm from the diagrams.
pub const NEEDS_ROWS: &str =
    "#[sometimes] pub fn any(old: &System<Self>, new: &System<Self>) -> bool {
    new.exists(|i| !old[i].done || new[i].done) }";

/// Each process counts the rounds in which it hears all, up to three.
const COUNTING: Sketch<'static> = Sketch {
    fields: ("pub count: u8", "count: 0"),
    update: "if mailbox.len() == ctx.n() && p.count < 3 { p.count += 1; }",
    specs: &[NEVER],
    ..BASE
};

fn has_diagrams(assessment: &Assessment<Report>) -> bool {
    assessment.report.notes.iter().any(|note| note.starts_with("decision diagrams"))
}

/// The result with diagrams wherever they apply. The rows must agree with it.
fn checked(sketch: Sketch<'_>) -> Assessment<Report> {
    let options = Options { phases: Some(4), ..with(3) };
    let sets = assess_on_diagrams(&sketch.machine(), &options).expect("the checker covers it");
    let rows = sketch.assess(&Options { reduce: false, ..options });

    let [found, expected] = [&sets, &rows].map(|it| {
        let statuses = Vec::from_iter(it.requirements.iter().map(|it| it.status));
        (statuses, lengths(it))
    });
    assert_eq!(found, expected);
    sets
}

fn lengths(assessment: &Assessment<Report>) -> Vec<(&str, usize)> {
    let violations = assessment.report.violations.iter();
    violations.map(|it| (it.property.as_str(), it.run.rounds.len())).collect()
}

#[test]
fn each_kind_of_claim_gets_a_shortest_run() {
    let specs = &[
        "#[property] pub fn pairs(s: &System<Self>) -> bool {
            s.forall_pairs(|i, j| s[i].count < s[j].count + 2) }",
        "#[invariant(always)] pub fn few(s: &System<Self>) -> bool {
            let most = s.n() - 1; s.count(|i| s[i].count == 3) <= most }",
        "#[property] pub fn stays(old: &System<Self>, new: &System<Self>) -> bool {
            new.forall(|i| old[i].count == new[i].count) }",
        "#[property] pub fn one_stays(old: &System<Self>, new: &System<Self>) -> bool {
            new.exists(|i| old[i].count == new[i].count || old[i].count < 3) &&
            new.exists(|i| old[i].count == new[i].count || old[i].count < 1) }",
        "#[sometimes] pub fn two(s: &System<Self>) -> bool { s.forall(|i| s[i].count == 2) }",
        NEVER,
    ];
    let result = checked(Sketch { specs, ..COUNTING });

    assert!(has_diagrams(&result));
    assert_eq!(lengths(&result), [("stays", 1), ("one_stays", 2), ("pairs", 2), ("few", 3)]);
    let witnesses = result.requirements.iter().flat_map(|it| &it.witness);
    assert_eq!(Vec::from_iter(witnesses.map(|run| run.rounds.len())), [2]);
}

#[test]
fn a_panic_is_a_violation() {
    let update = "if mailbox.len() == ctx.n() { p.count += 100; }";
    let result = checked(Sketch { update, ..COUNTING });
    assert!(has_diagrams(&result));
    assert_eq!(lengths(&result), [("stuck", 2)]);
}

#[test]
fn a_limit_on_restarts_filters_the_states_and_can_leave_a_gap() {
    let restarting = Sketch {
        fields: ("pub count: u8, #[restarts] pub restarts: usize", "count: 0, restarts: 0"),
        process: "fn restart(p: &mut Self, _: &Context) { p.count = 0; p.done = true; }",
        ..COUNTING
    };
    let claim = "#[property] pub fn one(s: &System<Self>) -> bool { s.count(|i| s[i].done) <= 1 }";

    for (most, status) in
        [(0, Status::Unknown(Reason::Gap)), (1, Status::Holds), (2, Status::Violated)]
    {
        let limit = format!(
            "#[restart_limit] pub fn few(s: &System<Self>) -> bool {{
                s.count(|i| s[i].restarts > 0) <= {most} }}"
        );
        let result = checked(Sketch { specs: &[claim, &limit], ..restarting });
        assert_eq!(result.requirements[0].status, status);
        // Only all states show that no restart is admitted.
        assert_eq!(has_diagrams(&result), most > 0);
    }
}

#[test]
fn everything_else_is_left_to_the_rows() {
    let of_one = "#[safety] pub fn some(ho: &HeardOf<Self>) -> bool { ho.min_len() > 0 }";
    assert!(has_diagrams(&checked(Sketch { specs: &[NEVER, of_one], ..COUNTING })));

    for spec in [
        GOOD,
        "#[safety] pub fn same(ho: &HeardOf<Self>) -> bool { ho.uniform() }",
        "#[safety] pub fn none(ho: &HeardOf<Self>) -> bool { ho.min_len() > ho.n() }",
        NEEDS_ROWS,
    ] {
        assert!(!has_diagrams(&checked(Sketch { specs: &[NEVER, spec], ..COUNTING })), "{spec}");
    }
}

/// Stateright and TLC count the same states: see `comparisons/compare.sh`.
#[test]
fn a_large_system_gets_diagrams_and_a_small_one_rows() {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../testdata/suite/redlock.rs");
    let mut reading = heardof_reader::read(&path, &|path| std::fs::read(path), PROBLEMS).unwrap();
    let machine = Interpreted::new(reading.algorithms.remove(0).algorithm);
    let check = |phases| {
        let options = Options { phases: Some(phases), ..with(5) };
        assess(&machine, &options, Monitor::default()).expect("the checker covers it")
    };

    let large = check(5);
    assert!(large.holds() && has_diagrams(&large) && !has_diagrams(&check(1)));
    assert!(large.report.figures.iter().any(|row| row.states == 637_171 && row.successors == 0));
}

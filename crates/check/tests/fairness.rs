//! Fair loops: `#[fair]`, goals of each process, and counters that grow.

use crate::sketch::{BASE, ENDS, GOOD, Sketch, with};
use heardof_check::requirement::Reason;
use heardof_check::{Assessment, Monitor, Options, Report, Status, ViolationKind, assess};
use heardof_core::machine::Interpreted;
use heardof_test_support::twins;
use std::path::Path;

#[path = "../../../testdata/liveness/answered_fairly.rs"]
mod answered_fairly;

const EACH: &str = "#[termination] pub fn ends(s: &System<Self>, p: Pid) -> bool { s[p].done }";
const COIN: &str = "#[fair] pub fn tosses(ho: &HeardOf<Self>, p: Pid) -> bool { ho.coin(p) }";
const STABLE: &str = "#[liveness(eventually_always)] pub fn stable(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }";
const COUNTER: (&str, &str) = ("pub k: u64", "k: 0");

fn read(source: &str) -> Result<Interpreted, String> {
    let load = |_: &Path| Ok(source.as_bytes().to_vec());
    let problems = include_str!("../../language/src/problems.rs");
    let mut reading = heardof_reader::read(Path::new("case.rs"), &load, problems).unwrap();
    match reading.errors.first() {
        Some(error) => Err(format!("{error:?}")),
        None => Ok(Interpreted::new(reading.algorithms.remove(0).algorithm)),
    }
}

fn source(name: &str) -> String {
    std::fs::read_to_string(twins::file(&format!("testdata/liveness/{name}.rs")).unwrap()).unwrap()
}

fn assessed(source: &str, n: usize, phases: usize) -> Assessment<Report> {
    let (machine, options) = (read(source).unwrap(), Options { phases: Some(phases), ..with(n) });
    let assessment = assess(&machine, &options, Monitor::default()).unwrap();
    assessment.report.violations.iter().for_each(|it| it.run.replay(&machine).unwrap());
    assessment
}

fn goal(assessment: &Assessment<Report>) -> Status {
    assessment.requirements.iter().find(|it| it.kind.is_goal()).expect("it has a goal").status
}

#[test]
#[ignore = "slow"]
fn designs_with_counters_are_decided() {
    for (name, n, phases, expected) in [
        ("answered", 2, 3, Status::Holds),
        ("answered_bug", 2, 4, Status::Violated),
        ("answered_fairly", 3, 2, Status::Holds),
        ("lock_watch", 3, 5, Status::Holds),
        ("lock_watch_bug", 3, 5, Status::Violated),
        ("own_lease", 3, 2, Status::Holds),
        ("own_lease_bug", 3, 4, Status::Violated),
        ("quiet_moment", 3, 2, Status::Holds),
        ("quiet_moment_bug", 3, 2, Status::Violated),
        ("restarts_never_end", 2, 2, Status::Violated),
        ("served", 3, 2, Status::Holds),
    ] {
        assert_eq!(goal(&assessed(&source(name), n, phases)), expected, "{name}");
    }
}

#[test]
fn a_loop_is_shown_with_its_events() {
    let assessment = assessed(&source("quiet_moment_bug"), 3, 2);
    let violation = &assessment.report.violations[0];
    let start = violation.loop_start.expect("it has a loop");
    assert_eq!(
        violation.run.states_before(start),
        violation.run.states_before(violation.run.rounds.len())
    );
    // The server does not read its coin, but its event needs it.
    for p in [0, 1, 2] {
        assert!(violation.explanation.contains(&format!("`reads_end(p{p})` in round")));
        assert!(violation.run.path.acts[start..].iter().any(|acts| acts[p].coin));
    }
}

#[test]
fn each_event_happens_by_itself() {
    let link =
        "#[fair] pub fn link(ho: &HeardOf<Self>, p: Pid) -> bool { ho.of(p).len() == ho.n() }";
    let chosen = "#[fair] pub fn chosen(_: &System<Self>, new: &System<Self>, p: Pid) -> bool { new[p].k == 1 }";
    let choice = "p.done |= p.k == 1; p.k = ctx.choose_from(&Set::from([0, 1])).unwrap_or(0);";
    for (update, specs, expected) in [
        ("p.done |= ctx.coin();", &[COIN, ENDS][..], Status::Holds),
        ("p.done |= !ctx.coin();", &[COIN, ENDS], Status::Violated),
        ("p.done = ctx.coin();", &[COIN, EACH], Status::Holds),
        ("p.done = ctx.coin();", &[COIN, ENDS], Status::Violated),
        ("p.done |= ctx.coin();", &[GOOD, EACH], Status::Violated),
        ("p.done |= ctx.coin() && mailbox.len() == 2;", &[COIN, link, EACH], Status::Violated),
        ("p.done |= ctx.coin() && mailbox.len() == 2;", &[COIN, STABLE, EACH], Status::Holds),
        (choice, &[chosen, EACH], Status::Holds),
        (choice, &[COIN, EACH], Status::Violated),
    ] {
        let assessment = Sketch { fields: COUNTER, update, specs, ..BASE }.assess(&with(2));
        assert_eq!(goal(&assessment), expected, "{update} {specs:?}");
    }
}

#[test]
fn restarts_end_only_if_a_predicate_says_so() {
    let calm = source("restarts_never_end").replace("#[liveness]\n", "#[fair]\n");
    assert_eq!(goal(&assessed(&calm, 2, 2)), Status::Violated);

    let calm = calm.replace("== ho.n()", "== ho.n() && ho.is_calm()");
    assert_eq!(goal(&assessed(&calm, 2, 2)), Status::Holds);
    assert_eq!(goal(&assessed(&calm.replace("#[fair]", "#[liveness]"), 2, 2)), Status::Holds);
}

#[test]
#[ignore = "slow"]
fn a_growing_loop_counts_only_if_it_repeats() {
    let unknown = Status::Unknown(Reason::Bounded);
    for (update, expected) in [
        ("p.k += 1;", Status::Violated),
        ("p.k += 2; p.done |= p.k % 2 == 1;", Status::Violated),
        ("if !p.done { p.k += 1; } p.done |= p.k == 100;", Status::Holds),
        ("p.k += 1; p.done |= p.k == 1000;", unknown),
        ("p.k += 1; p.done |= p.k % 500 == 499;", unknown),
        ("p.k += 1; p.done |= p.k / 100 == 90;", unknown),
        ("p.k += 1; p.done |= p.k > 1_000_000_000_000;", unknown),
        // The counter also grows while the process waits for its coin, but that run is not fair.
        ("p.k += 1; p.done |= ctx.coin();", Status::Holds),
    ] {
        let sketch = Sketch { fields: COUNTER, update, specs: &[COIN, EACH], ..BASE };
        let assessment = sketch.assess(&with(1));
        assert_eq!(goal(&assessment), expected, "{update}");
        assert!(assessment.report.violations.iter().all(|it| it.loop_grows), "{update}");
    }
}

#[test]
#[ignore = "slow"]
fn a_rare_event_does_not_make_a_cut_run_unfair() {
    let rare = "#[fair] pub fn rare(s: &System<Self>, p: Pid) -> bool { s[p].k % 30 == 0 }";
    for (update, is_reached) in [
        ("p.k += 1;", false),
        ("p.k += 1; p.done |= ctx.coin();", false),
        ("p.k += 1; p.done = p.k == 1;", false),
        ("p.k += 1; p.done |= p.k % 30 == 0;", true),
    ] {
        let sketch = Sketch { fields: COUNTER, update, specs: &[rare, EACH], ..BASE };
        assert_eq!(goal(&sketch.assess(&with(1))) == Status::Holds, is_reached, "{update}");
    }
}

#[test]
fn assumptions_that_hide_a_stall_are_reported() {
    let never = "#[fair] pub fn never(ho: &HeardOf<Self>) -> bool { ho.min_len() > ho.n() }";
    let assessment = Sketch { specs: &[never, EACH], ..BASE }.assess(&with(2));
    assert_eq!(assessment.report.violations[0].kind, ViolationKind::Vacuous);

    let wish = "#[fair] pub fn wish(s: &System<Self>, p: Pid) -> bool { s[p].done }";
    let update = "if p.k == 0 { p.k = 1; p.done = ctx.coin(); }";
    let assessment =
        Sketch { fields: COUNTER, update, specs: &[wish, EACH], ..BASE }.assess(&with(1));
    assert_eq!(goal(&assessment), Status::Unknown(Reason::NoFairRun));

    let assessment = assessed(&source("assumed_away"), 2, 2);
    assert_eq!(goal(&assessment), Status::Holds);
    assert!(
        assessment
            .report
            .notes
            .iter()
            .any(|it| it.contains("`fair_choice` reads the state: `waiting`"))
    );
}

#[test]
fn misplaced_marks_are_refused() {
    let second = "#[rank(answered)] fn again(_: &System<Self>) -> u8 { 0 }\n#[termination]";
    for (old, new, message) in [
        ("&& ho.is_calm()", "|| ho.is_calm()", "`is_calm` must be a conjunct"),
        ("#[liveness(eventually_always)]", "#[safety]", "`is_calm` must be a conjunct"),
        ("#[rank(answered)]", "#[rank(settles)]", "`settles` is no `#[termination]` function"),
        ("#[termination]", second, "`answered` has two ranks"),
        ("p: Pid) -> usize", "p: Pid) -> i64", "a rank must be an unsigned number"),
        ("#[fair]", "#[liveness]", "these are not the arguments of `#[liveness]`"),
    ] {
        let error = read(&source("answered_fairly").replace(old, new)).err().unwrap_or_default();
        assert!(error.contains(message), "{new}: {error}");
    }
}

#[test]
fn macros_and_reader_agree() {
    use heardof_core::Machine;
    let compiled = heardof_core::describe::<answered_fairly::Node>().unwrap();
    let read = read(&source("answered_fairly")).unwrap();
    assert_eq!(compiled.fingerprint(), read.algorithm().fingerprint());

    let specs = <answered_fairly::Node as heardof_core::spec::Specified>::specs();
    let marks = specs.iter().map(|it| (&it.kind, it.run.speaks()));
    assert!(marks.eq(read.algorithm().specs.iter().map(|it| (&it.kind, it.speaks))));
}

//! Violations beyond the enumerated values are found, and a result names what it leaves out.

use crate::sketch::{BASE, NEVER, Sketch, with};
use crate::soundness::runs_are_admitted;
use heardof_check::{Assessment, Monitor, Options, Report, Search, assess, search};
use heardof_core::machine::Interpreted;
use std::time::Duration;

const SAFE: Sketch<'static> = Sketch { specs: &[NEVER], ..BASE };

fn checked(machine: &Interpreted, options: &Options) -> Assessment<Report> {
    let assessment = assess(machine, options, Monitor::default()).expect("the checker covers it");
    runs_are_admitted(machine, &assessment.report);
    assessment
}

fn bounds(assessment: &Assessment<Report>) -> String {
    assessment.cuts.describe(&assessment.scope)
}

#[test]
#[rustfmt::skip]
fn forged_messages_are_tailored_to_the_receiver() {
    for (message, test, is_possible) in [
        ("(u64, bool)", "*m == (p.epoch, true)", true),
        ("(u64, u64)", "m.0 == p.epoch && m.1 > m.0", true),
        ("u64", "*m == p.epoch + 30", true),
        ("u32", "*m as u64 == p.epoch", true),
        ("i32", "*m < -50", true),
        ("Option<u16>", "matches!(m, Some(777))", true),
        ("usize", "*m == ctx.round() + 20 && ctx.round() == 2", true),
        ("Vec<bool>", "m.len() > 8", true),
        ("Set<u64>", "m.len() > 3", true),
        ("Map<Pid, u64>", "m.values().contains(&p.epoch)", true),
        ("u64", "*m > p.epoch && *m < p.epoch", false),
    ] {
        let sketch = Sketch {
            fields: ("pub epoch: u64", "epoch: 50 * ctx.n() as u64"),
            process: "fn faults(_: &()) -> Faults { Faults::Byzantine { at_most: 1 } }",
            send: "silent()",
            update: &format!("p.done = mailbox.any(|m| {test}); p.epoch += 1;"),
            ..SAFE
        };
        let machine = sketch.edited(&|source| {
            source.replace("Message = bool", &format!("Message = {message}")).replace("box<bool>", "box<Self::Message>")
        });
        let assessment = checked(&machine, &with(2));
        assert_eq!(assessment.report.violations.len(), usize::from(is_possible), "{test}");
        assert!(bounds(&assessment).contains("limited to: forged messages ("), "{test}");
    }
}

#[test]
#[rustfmt::skip]
fn parameters_go_beyond_two_values() {
    for (sort, constraint, test, expected) in [
        ("u32", "true", "q.k as usize + 1 == ctx.n()", None),
        ("usize", "true", "q.k > ctx.n()", None),
        ("u64", "q.k >= 100", "q.k > 100", None),
        ("i32", "true", "q.k == -40", None),
        ("Vec<bool>", "q.k.len() == n", "q.k[2]", None),
        ("Vec<bool>", "true", "q.k.len() > 5", None),
        ("u8", "n - q.k as usize > 0", "false", Some("parameter k (u8 0..n)")),
        ("usize", "q.k < 9", "q.k == 9", Some("parameter k (usize 0..n); also tried: larger parameters (n = 3)")),
    ] {
        let resilience = format!("#[resilience] pub fn fits(n: usize, q: &Q) -> bool {{ {constraint} }}");
        let update = &format!("let q = ctx.parameters(); p.done = {test};");
        let machine = Sketch { update, specs: &[NEVER, &resilience], ..BASE }.edited(&|source| {
            let items = format!("#[derive(Data)] pub struct Q {{ pub k: {sort} }} #[derive(State)] #[parameters(Q)]");
            source.replace("#[derive(State)]", &items).replace("&Context", "&Context<Q>")
        });
        let assessment = checked(&machine, &with(3));
        let bounds = bounds(&assessment);
        assert!(expected.is_none_or(|end| bounds.ends_with(end)), "{bounds}");
        assert_eq!(assessment.report.violations.is_empty(), expected.is_some(), "{test}");
    }
}

#[test]
fn a_search_deepens_the_values_unless_they_are_fixed() {
    let three_differ =
        "#[property] pub fn few(s: &System<Self>) -> bool { s.image(|i| Some(s[i].x)).len() < 3 }";
    for (update, claim) in [("p.done = p.x == 42;", NEVER), ("", three_differ)] {
        let fields = ("pub x: u64", "x: input");
        let machine = Sketch { input: "u64", fields, update, specs: &[claim], ..BASE }.machine();
        let budget = Search::new(Duration::from_secs(2));
        let violations = [budget, budget.with_fixed_values()].map(|budget| {
            let searched = search(&machine, &Options::default(), budget, Monitor::default());
            searched.expect("the checker covers it").assessment.report.violations.len()
        });
        assert_eq!(violations, [1, 0], "{claim}");
    }
}

#[test]
#[ignore = "slow"]
fn every_constant_is_tried_or_the_verdict_says_so() {
    let many: String = (1..=60).map(|k| format!("if p.x == {} {{ p.x = 0; }}", 100 * k)).collect();
    for (last, violations, has_all) in
        [("p.done = p.x == 4750;", 1, false), ("", 0, true), ("p.done = p.x == 1 << 50;", 0, false)]
    {
        let update = &format!("{many} {last}");
        let fields = ("pub x: u64", "x: input");
        let machine = Sketch { input: "u64", fields, update, ..SAFE }.machine();
        let budget = Search::new(Duration::from_secs(2));
        let searched = search(&machine, &Options::default(), budget, Monitor::default());
        let assessment = searched.expect("the checker covers it").assessment;

        let bounds = bounds(&assessment);
        assert_eq!(assessment.report.violations.len(), violations, "{last}");
        assert_eq!(bounds.contains("values near constants"), has_all, "{bounds}");
        assert!(violations > 0 || bounds.contains("near only some constants"), "{bounds}");
    }
}

#[test]
#[rustfmt::skip]
fn a_size_without_runs_is_neither_checked_nor_violated() {
    let initial = |body| format!("#[initial] pub fn start(s: &System<Self>) -> bool {{ {body} }}");
    let hears_three = "#[safety] pub fn three(ho: &HeardOf<Self>) -> bool { ho.min_len() >= 3 }";
    for (assumption, sizes, covered, without_runs) in [
        (initial("s.forall_pairs(|i, j| i == j || s[i].x != s[j].x)"), 2..=4, vec![2, 3, 4], vec![]),
        (initial("s.forall(|i| s[i].x > 100)"), 2..=2, vec![2], vec![]),
        (initial("s.n() != 2"), 1..=3, vec![1, 3], vec![2]),
        (initial("s.n() != 2"), 2..=2, vec![], vec![2]),
        (hears_three.into(), 2..=3, vec![3], vec![2]),
        (hears_three.into(), 1..=2, vec![], vec![1, 2]),
    ] {
        let sketch = Sketch { input: "u64", fields: ("pub x: u64", "x: input"), specs: &[NEVER, &assumption], ..BASE };
        let assessment = sketch.assess(&Options { n: Some(sizes), ..Options::default() });
        assert_eq!(assessment.report.violations, [], "{assumption}");
        assert_eq!(assessment.holds(), !covered.is_empty(), "{assumption}");
        assert_eq!(Vec::from_iter(assessment.scope.iter().map(|scope| scope.n)), covered, "{assumption}");
        assert_eq!(assessment.cuts.without_runs, without_runs, "{assumption}");
    }
}

#[test]
fn symmetry_hides_no_panic() {
    for test in [
        "mailbox.all(|m| *m && p.k - 1 > 0)",
        "mailbox.any(|m| if *m { 1 / p.k == 0 } else { true })",
        "mailbox.values().all(|m| m.then(|| p.k - 1).is_some())",
        "mailbox.all(|m| { if !*m { return false; } p.k - 1 > 0 })",
        "mailbox.all(|m| !p.k + *m as usize == 0)",
    ] {
        let update = &format!("if mailbox.any(|m| !*m) && {test} {{ p.k = 0; }}");
        let fields = ("pub x: bool, pub k: usize", "x: input, k: 0");
        let sketch = Sketch { input: "bool", fields, send: "broadcast(p.x)", update, ..SAFE };
        for reduce in [false, true] {
            let violations = sketch.assess(&Options { reduce, ..with(2) }).report.violations;
            assert_eq!(
                Vec::from_iter(violations.iter().map(|v| v.kind.word())),
                ["stuck"],
                "{test}"
            );
        }
    }
}

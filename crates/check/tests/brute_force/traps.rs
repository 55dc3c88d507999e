//! Small algorithms and claims on which a wrong renaming of processes, or an incomplete cache key,
//! would change a verdict.

use super::{Case, compare, described, function, options, run, with};
use crate::sketch::{BASE, Sketch};
use crate::twin::{inputs, parameters};
use heardof_algorithms::{FloodMin, LastVoting, OneThirdRule, TwoPhaseCommit, UniformVoting};
use heardof_check::ViolationKind;
use heardof_core::ir::sorts::infer;
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::machine::Interpreted;
use heardof_core::{Datum, Sort};

/// One round in which every process broadcasts its vote and adopts that of the manager, which is
/// not called coordinator.
fn led_by_parameter(update: &str) -> Algorithm {
    let mut a = described::<TwoPhaseCommit>();
    a.coordinator = None;
    a.rounds.drain(..2);
    a.rounds[0].send = function("(fn send (p ctx) (call broadcast (field p vote)))");
    a.rounds[0].update = function(update);
    a.rounds[0].ready = None;
    a.specs.retain(|s| ["agreement", "irrevocability"].contains(&s.name.as_str()));
    let unanimous = "(fn unanimous (s) (call implies (field (index s (field (method parameters s) \
                     manager)) vote) (method forall s (lam (i) (field (index s i) vote)))))";
    let a = with(a, SpecKind::Property, unanimous);
    let text = "(fn of_the_manager (s) (method forall s (lam (i) (call implies (method is_some \
                (field (index s i) decision)) (method is (field (index s i) decision) (field \
                (index s (field (method parameters s) manager)) vote))))))";
    with(a, SpecKind::Property, text)
}

/// Only a process that starts with `false` may abort: a property of a process and its initial
/// state. The local state forgets it.
fn remembering(property: &str) -> Algorithm {
    let mut a = described::<TwoPhaseCommit>();
    a.coordinator = None;
    a.rounds.truncate(2);
    let some = "(op && (op > (method len mailbox) 0) (method is_none (field p decision)))";
    let commit =
        "(block (set (field p vote) false) (set (field p decision) (variant Some ((0 true)))))";
    let abort = "(set (field p decision) (variant Some ((0 false))))";
    let steps =
        [(some.to_string(), commit), (format!("(op && {some} (not (field p vote)))"), abort)];
    for (round, (condition, step)) in a.rounds.iter_mut().zip(steps) {
        round.message = Sort::Bool;
        round.send = function("(fn send (p ctx) (call broadcast (field p vote)))");
        round.update =
            function(&format!("(fn update (p mailbox ctx) (if {condition} {step} (unit)))"));
        round.ready = None;
    }
    a.specs.clear();
    if property.contains("voted") {
        a.functions.push(function("(fn voted (s k) (field (method initially s k) vote))"));
    }
    with(a, SpecKind::Property, &format!("(fn own (s) (method forall s (lam (i) {property})))"))
}

/// Texts that tell processes apart, or relate them, in ways that are easy to overlook.
fn traps() -> Vec<(&'static str, Algorithm, bool, bool, usize)> {
    let x = |i: &str| format!("(field (index s {i}) x)");
    let from_manager = |name: &str| {
        format!(
            "(fn update (p mailbox ctx) (if (letc (pv Some ((0 v))) (method from mailbox {name})) \
             (set (field p decision) (variant Some ((0 v)))) (unit)))"
        )
    };
    let manager = "(field (method parameters ctx) manager)";
    let by_eq = "(method exists s (lam (j) (op && (op == i j) (call implies (field (method \
                 initially s j) vote) {}))))";
    let by_set = "(method exists s (lam (j) (op && (method contains (method set s (lam (k) (op == \
                  k i))) j) (call implies (field (method initially s j) vote) {}))))";
    let by_helper = "(call implies (call voted s i) {})";
    let not_aborted = "(op != (field (index s i) decision) (variant Some ((0 false))))";
    let linked = |how: &str| remembering(&how.replace("{}", not_aborted));
    let led_at_the_end = "(fn led_at_the_end (s) (call implies (method is_first (method phase s)) \
                          (method is_none (field (index s (method coordinator s)) decision))))";
    let led = "(fn led (s) (op == (field (index s (method coordinator s)) ready) false))";
    let unled = "(fn unled (s) (call implies (op == (method number (method phase s)) 1) (method \
                 is_none (field (index s (method coordinator s)) decision))))";
    let related = format!(
        "(fn related (s ho) (method forall_pairs ho (lam (p q) (op || (op == {} {}) (op == \
         (method of ho p) (method of ho q))))))",
        x("p"),
        x("q")
    );
    let kernel = "(fn kernel (ho) (method forall_pairs ho (lam (p q) (op || (op == (method of ho \
                  p) (method of ho q)) (method is_subset (method of ho p) (method kernel_before \
                  ho))))))";
    let heard_by_all =
        "(fn heard_by_all (ho) (op > (op * 2 (method len (method kernel ho))) (method n ho)))";
    vec![
        (
            "a predicate on the kernel alone",
            with(described::<OneThirdRule<u8>>(), SpecKind::Safety, heard_by_all),
            false,
            false,
            1,
        ),
        (
            "a predicate on the kernel and one on each",
            with(described::<FloodMin<u8>>(), SpecKind::Safety, heard_by_all),
            true,
            true,
            3,
        ),
        (
            "a predicate on the kernel and one on pairs",
            with(described::<UniformVoting<u8>>(), SpecKind::Safety, heard_by_all),
            false,
            false,
            1,
        ),
        ("first and current state linked by ==", linked(by_eq), false, false, 1),
        ("first and current state linked by a set", linked(by_set), false, false, 1),
        ("first and current state linked by a helper", linked(by_helper), false, false, 1),
        (
            "a process named by the parameters",
            led_by_parameter(&from_manager(manager)),
            false,
            false,
            1,
        ),
        (
            "a predicate that names a process of the parameters",
            with(
                led_by_parameter(&from_manager(manager)),
                SpecKind::Safety,
                "(fn heard (ho) (method contains (method of ho (field (method parameters ho) \
                 manager)) (field (method parameters ho) manager)))",
            ),
            false,
            false,
            1,
        ),
        ("its own message", led_by_parameter(&from_manager("(method id ctx)")), false, false, 1),
        (
            "the coordinator after the last phase",
            with(described::<LastVoting<u8>>(), SpecKind::Property, unled),
            true,
            false,
            1,
        ),
        (
            "the coordinator in a property",
            with(described::<LastVoting<u8>>(), SpecKind::Property, led),
            true,
            false,
            1,
        ),
        (
            "the coordinator of the first phase",
            with(described::<LastVoting<u8>>(), SpecKind::Property, led_at_the_end),
            true,
            false,
            1,
        ),
        (
            "a predicate on pairs that reads the state",
            with(described::<OneThirdRule<u8>>(), SpecKind::Safety, &related),
            false,
            false,
            1,
        ),
        (
            "a predicate on pairs that reads the kernel",
            with(described::<FloodMin<u8>>(), SpecKind::Safety, kernel),
            true,
            true,
            3,
        ),
    ]
}

#[test]
#[ignore = "slow"]
fn traps_are_seen() {
    let mut all = vec![];
    for (name, mut a, counts_rounds, keeps_kernel, phases) in traps() {
        infer(&mut a).expect(name);
        let case = Case {
            machine: Box::new(Interpreted::new(a)),
            counts_rounds,
            keeps_kernel,
            first_belongs: false,
            phases,
        };
        for n in 1..=3 {
            all.extend(
                compare(&case, &*case.machine, n, false)
                    .into_iter()
                    .map(|d| format!("{name}: n={n} {d}")),
            );
            let plain = run(&*case.machine, &options(n, phases, false, false)).expect(name);
            for d in parameters(&*case.machine, n, 2, phases) {
                let twin = case.twin(&*case.machine, n, &d);
                let starts = inputs(case.machine.algorithm(), n, 2)
                    .into_iter()
                    .filter_map(|x| twin.start(&x));
                let sums = starts
                    .map(|w| twin.reach(w))
                    .fold((0, 0), |(w, a), r| (w + r.worlds.len() as u64, a + r.assignments));
                let found = plain
                    .figures
                    .iter()
                    .find(|f| f.parameters == d)
                    .map(|f| (f.states, f.assignments));
                if found != Some(sums) {
                    all.push(format!(
                        "{name}: n={n} {d}: the twin counts {sums:?}, the checker {found:?}"
                    ));
                }
            }
        }
    }
    assert!(all.is_empty(), "{}", all.join("\n"));
}

/// Each claim holds in the first states and fails in a later one that differs from them only in
/// what a cache key could overlook.
const OVERLOOKED: [(&str, &str); 13] = [
    ("s", "s.forall(|i| !s[i].done || s[i].full)"),
    ("s", "s.forall(|i| { let t = &s[i]; !t.done })"),
    ("s", "s.forall(|i| !s[i].is_done())"),
    ("s", "s.forall(|i| { let P { done, .. } = &s[i]; !*done })"),
    ("s", "s.forall(|i| s[i].heard.is_empty() || s[i].heard.contains(&i))"),
    ("s", "s.forall(|i| s[i].full || s.round() < 2)"),
    ("s", "s.forall(|i| !s[i].full || s[s.coordinator()].full)"),
    ("s", "s.forall_pairs(|i, j| !s[i].done || !s[j].full || i == j)"),
    ("s", "s.forall_pairs(|i, j| s[i].done != s[j].done || s[i] == s[j])"),
    ("s", "s.count(|i| s[i].full) > 0 || s.round() < 2"),
    ("s", "s.count(|i| s[i].done) < s.n() || !s.kernel().is_empty()"),
    ("old, s", "s.forall(|i| old[i].full == s[i].full || old.round() == 0)"),
    ("old, s", "s.forall_pairs(|i, j| !old[i].full || s[j].done)"),
];

#[test]
fn cached_results_are_those_of_brute_force() {
    let claims = OVERLOOKED.iter().enumerate().map(|(k, (systems, body))| {
        let parameters: Vec<String> =
            systems.split(", ").map(|name| format!("{name}: &System<Self>")).collect();
        format!("#[property] pub fn claim_{k}({}) -> bool {{ {body} }}", parameters.join(", "))
    });
    let claims =
        claims.collect::<Vec<_>>().join("\n") + "pub fn is_done(&self) -> bool { self.done }";
    for predicate in [
        "true",
        "s.forall(|i| !s[i].done) || s.round() > 1",
        "s.forall(|i| !s[i].full) && !ho.kernel().is_empty()",
        "ho.forall_pairs(|p, q| ho.of(p).contains(&q) || ho.of(q).contains(&p))",
        "s.count(|i| s[i].full) != 1 && ho.uniform()",
    ] {
        let safety = format!(
            "#[safety] pub fn network(s: &System<Self>, ho: &HeardOf<Self>) -> bool {{ \
             {predicate} }}"
        );
        // With process ids in the state no two states are merged, so the reduced check has to count
        // as the twin does.
        let sketch = Sketch {
            fields: ("pub full: bool, pub heard: Set<Pid>", "full: false, heard: Set::new()"),
            update: "p.done = p.done || p.full; p.full = mailbox.len() == ctx.n(); p.heard = \
                     mailbox.senders();",
            specs: &[&claims, &safety],
            ..BASE
        };
        let case = Case {
            machine: Box::new(sketch.machine()),
            counts_rounds: true,
            keeps_kernel: true,
            first_belongs: false,
            phases: 3,
        };
        let (machine, n) = (&*case.machine, 2);
        assert_eq!(compare(&case, machine, n, false), Vec::<String>::new(), "{predicate}");
        let twin = case.twin(machine, n, &Datum::Unit);
        let reached =
            twin.reach(twin.start(&[Datum::Unit, Datum::Unit]).expect("there is no `#[initial]`"));
        let figures =
            &run(machine, &options(n, case.phases, true, false)).expect(predicate).figures[0];
        assert_eq!(
            (figures.states, figures.assignments),
            (reached.worlds.len() as u64, reached.assignments),
            "{predicate}"
        );
        assert!(
            predicate != "true" || reached.violated.len() == OVERLOOKED.len(),
            "{:?}",
            reached.violated
        );
    }
}

#[test]
fn a_coordinator_that_does_not_exist_matters_only_if_its_state_is_read() {
    let process = "fn coordinator(phase: Phase, n: usize, _p: &()) -> Pid { phase.rotate(n + 3) }";
    let led = "#[property] pub fn led(s: &System<Self>) -> bool { s.forall(|i| !s[i].done || \
               s[s.coordinator()].done) }";
    let result = |update| {
        run(
            &Sketch { process, update, specs: &[led], ..BASE }.machine(),
            &options(1, 4, true, false),
        )
    };
    assert!(result("").is_ok_and(|report| report.holds()));
    let violations =
        result("p.done = true;").expect("a panic of a property is a violation").violations;
    assert!(
        violations.iter().any(|found| found.kind == ViolationKind::Stuck
            && found.explanation.contains("there is no process p1")),
        "{violations:?}"
    );
}

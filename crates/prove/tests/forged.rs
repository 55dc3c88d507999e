//! Arithmetic on numbers that can come from a forged message has range conditions, and their
//! counterexamples overflow in the program.

use super::translation::read_source;
use heardof_core::Interpreted;
use heardof_prove::crosscheck::{Options, cross_check};
use heardof_prove::lower::lower;
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::refutation::{Replay, replay};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::time::Duration;

const SOURCE: &str = "
use heardof::prelude::*;
use std::collections::BTreeMap;

#[derive(State)]
pub struct Node { pub own: usize, pub kept: KEPT }

#[derive(Data)]
pub enum Note { Empty, Sized(u64) }

#[pure]
pub fn next(k: usize) -> usize { k + 1 }

#[process]
impl Process for Node {
    type Input = Node;
    type Rounds = (Step,);
    fn init(input: Node, _ctx: &Context) -> Self { input }
    fn faults(_: &()) -> Faults { FAULTS }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = KEPT;
    fn send(p: &Node, _ctx: &Context) -> Outbox<KEPT> { broadcast(p.kept.clone()) }
    fn update(p: &mut Node, mailbox: &Mailbox<KEPT>, ctx: &Context) { UPDATE }
}

#[spec]
impl Node {}
";

const BYZANTINE: &str = "Faults::Byzantine { at_most: 1 }";

/// A sign for each condition on a sum, a product or a difference: `+` is proved, `-` is refuted by
/// numbers on which the program overflows. `!` is a refuted size, which is not executed.
/// `?` is not proved, and has no small counterexample.
fn verdicts(faults: &str, kept: &str, update: &str) -> String {
    let update = update.replace("RECEIVE", "if let Some(m) = mailbox.from(ctx.coordinator())");
    let machine = Interpreted::new(read_source(
        &SOURCE.replace("FAULTS", faults).replace("KEPT", kept).replace("UPDATE", &update),
    ));
    let lowering = lower(heardof_core::Machine::algorithm(&machine), Duration::MAX);
    let mut problem = lowering.problem.clone();
    assert_eq!(problem.uncovered, [], "{update}");
    cross_check(&lowering, &machine, &Options::default().runs(6))
        .unwrap_or_else(|disagreement| panic!("{update}: {disagreement}"));
    problem.conditions.retain(|condition| {
        [":add@", ":mul@", ":sub@", ":length@"].iter().any(|what| condition.name.contains(what))
    });
    let settings =
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(10), threads: 1 };
    let proofs = prove(&problem, &settings, &|_| ()).expect("the solver answers");
    let signs =
        proofs.iter().zip(&problem.conditions).map(|(proof, condition)| match &proof.verdict {
            Verdict::Proved(_) => "+".into(),
            Verdict::Refuted(model) => {
                match replay(&problem, &machine, condition, model, Duration::MAX) {
                    Replay::Same => "-".into(),
                    Replay::Not(why) if why.to_string().contains("forged size") => "!".into(),
                    other => format!("{other:?} in {}", model.show(&problem.terms)),
                }
            }
            Verdict::Unknown(why) if why.to_string().contains("there is a model") => "?".into(),
            Verdict::Unknown(_) if proof.has_weak_summary() => "?".into(),
            Verdict::Unknown(why) => why.to_string(),
        });
    signs.collect()
}

fn assert_verdicts(faults: &str, cases: &[[&str; 3]]) {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    let found = cases.iter().map(|case| (case, verdicts(faults, case[0], case[1])));
    let wrong: Vec<_> = found.filter(|(case, found)| case[2] != found).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn forged_numbers_overflow_wherever_they_get() {
    assert_verdicts(BYZANTINE, &[
        ["u64", "if mailbox.all(|m| *m + 1 > *m) { p.own = 0; }", "-"],
        ["usize", "RECEIVE { p.own = 3 * *m; }", "-"],
        ["i64", "RECEIVE { p.kept = *m - 1; }", "-+"],
        ["Phase", "RECEIVE { p.kept = Phase::new(m.number() + 1); }", "-"],
        ["usize", "p.own = next(p.kept); RECEIVE { p.kept = *m; }", "-"],
        ["Option<(bool, u64)>", "if let Some((_, x)) = p.kept && x + 2 > 5 { p.own = 0; } RECEIVE { p.kept = *m; }", "-"],
        ["Note", "RECEIVE { if let Note::Sized(k) = m { p.kept = Note::Sized(k + k); } }", "-"],
        ["Vec<usize>", "RECEIVE { p.own = m.last().map_or(0, |k| k + 1); }", "-"],
        ["BTreeMap<Pid, usize>", "RECEIVE { p.own = m.get(&ctx.id()).map_or(0, |k| k + 1); }", "-"],
        ["usize", "let mut k = 0; for m in mailbox.values() { k = k.max(*m); } p.own = k + 1;", "-"],
        ["usize", "RECEIVE { let mut k = *m; for _ in mailbox.values() { k += 1; } p.kept = k; }", "-"],
    ]);
    assert_verdicts("Faults::Value { at_most: 1 }", &[["usize", "p.own = mailbox.max().map_or(0, |m| m + 1);", "-"]]);
}

#[test]
#[rustfmt::skip]
fn guarded_numbers_do_not_overflow() {
    assert_verdicts(BYZANTINE, &[
        ["Set<u64>", "if p.kept.any(|k| *k < 9 && k + 1 == 3) { p.own = 0; } RECEIVE { p.kept = p.kept.union(m); }", "+"],
        ["u32", "RECEIVE { p.own = 1000 * (*m as usize); }", "+"],
        ["u64", "RECEIVE { if *m < 1000 { p.kept = 1000 * *m; } }", "+"],
        ["usize", "RECEIVE { if *m <= p.own { p.kept = *m + ctx.n() + mailbox.len(); } }", "++"],
        ["Phase", "RECEIVE { if *m <= ctx.phase() { p.own = m.number() + 1; } }", "+"],
        ["u64", "RECEIVE { if p.kept < *m { p.kept += 1; } else { p.kept = *m / 2 + p.kept / 2; } }", "++"],
    ]);
}

#[test]
#[rustfmt::skip]
fn other_numbers_have_no_range_conditions() {
    assert_verdicts(BYZANTINE, &[
        ["usize", "if mailbox.count(|m| *m > p.own) + 1 > ctx.n() { p.own = next(p.own); } RECEIVE { p.kept = *m; }", ""],
        ["Vec<u64>", "RECEIVE { p.own = m.len() + 1; }", ""],
        ["(usize, usize)", "RECEIVE { p.kept = (m.0, p.kept.1 + 1); }", ""],
    ]);
    assert_verdicts("Faults::Benign", &[["u64", "RECEIVE { p.kept = *m + 1; }", ""]]);
}

#[test]
#[ignore = "slow"]
#[rustfmt::skip]
fn forged_sizes_need_a_bound() {
    assert_verdicts(BYZANTINE, &[
        ["usize", "RECEIVE { p.own = vec![true; *m / 2].len(); }", "!"],
        ["usize", "RECEIVE { if *m <= p.own + ctx.n() { p.own = vec![true; *m].len(); } }", "+"],
        ["usize", "RECEIVE { let v: Vec<u8> = Vec::with_capacity(*m); p.own = v.len(); }", "!"],
        ["usize", "RECEIVE { let v: Vec<u8> = Vec::with_capacity((*m).min(9)); p.own = v.len(); }", "+"],
        ["usize", "RECEIVE { let v: Vec<usize> = (0..*m).collect(); p.own = v.len(); }", "!"],
        ["usize", "RECEIVE { let v: Vec<usize> = (0..*m).take(30).collect(); p.own = v.len(); }", "+"],
        ["usize", "RECEIVE { let mut v = vec![true]; for _ in 0..*m { v.push(false); } p.own = v.len(); }", "!"],
        ["usize", "RECEIVE { let mut v = vec![true]; for _ in 0..(*m).min(99) { v.push(false); } p.own = v.len(); }", "+"],
        ["usize", "RECEIVE { p.own = (0..=*m).count(); }", "!"],
        ["usize", "RECEIVE { p.own = (0..*m).count(); }", "!"],
        ["usize", "RECEIVE { let mut s = Set::new(); for k in 0..*m { s.insert(k); } }", "!"],
        ["usize", "RECEIVE { let mut s = Map::new(); for k in 0..*m { s.insert(k, k); } }", "!"],
        ["i64", "RECEIVE { if (*m..0).any(|k| k > 0) { p.own = 0; } }", "!"],
        ["usize", "RECEIVE { for k in *m..p.own { p.kept = k; } }", "+"],
        ["usize", "RECEIVE { if *m < mailbox.len() { for k in 0..*m { p.kept = k; } } }", "+"],
        ["usize", "RECEIVE { if *m < 16777216 { p.own = vec![true; *m].len(); } }", "+"],
        ["usize", "RECEIVE { if *m <= 16777216 { p.own = vec![true; *m].len(); } }", "!"],
        ["bool", "RECEIVE { let v: Vec<u8> = Vec::with_capacity(p.own); if *m { p.own *= 2; } }", "!-"],
        ["Pid", "RECEIVE { let v: Vec<u8> = Vec::with_capacity(m.index() * 1000000000); }", "!"],
        ["u16", "RECEIVE { for _ in 0..*m { let v: Vec<u8> = Vec::with_capacity(10000000); } }", "!"],
        ["u32", "RECEIVE { p.own = vec![true; *m as usize].len(); }", "!"],
        ["u8", "RECEIVE { p.own = vec![vec![true; *m as usize]; *m as usize].len(); }", "++"],
        ["u16", "RECEIVE { let row = vec![true; *m as usize]; if *m > 4000 && *m < 5000 { p.own = vec![row; *m as usize].len(); } }", "!!"],
        ["bool", "RECEIVE { let v: Vec<u8> = Vec::with_capacity(if *m { 1 << 40 } else { 0 }); }", "!"],
        ["Vec<u64>", "RECEIVE { p.own = vec![true; m.len()].len(); }", ""],
    ]);
}

#[test]
#[rustfmt::skip]
fn a_size_that_the_algorithm_makes_large_gets_a_condition() {
    for (step, is_large) in [
        ("let c = p.own; p.own = c + c;", true),
        ("let c = 100_000; p.own = c * 100_000;", true),
        ("let (a, b) = (p.own, p.kept); p.own = a + b; p.kept = a;", true),
        ("let Node { own, .. } = p.clone(); *p = Node { own: own * 2, kept: 0 };", true),
        ("p.kept = next(p.own); p.own = Some(p.kept).map_or(0, |k| 3 * k);", true),
        ("for _ in 0..p.own { p.own += 1; }", true),
        ("let w = vec![true; p.own]; for _ in &w { p.own += 1; }", true),
        ("let c = -1i32; p.own = c as u32 as usize;", true),
        ("for _ in 0..p.own { let c = p.own + 1; p.own = c; }", true),
        ("p.own += 1_000_000;", true),
        ("p.own = next(p.own) + ctx.n();", false),
        ("p.kept += 1; p.own = 2 * p.kept + p.kept;", false),
        ("if 2 * p.own < ctx.n() { p.own += 1; }", false),
        ("p.own = (2 * p.own) % 100;", false),
    ] {
        let update = format!("let v: Vec<u8> = Vec::with_capacity(p.own); if mailbox.len() > 1 {{ {step} }}");
        let source = SOURCE.replace("FAULTS", BYZANTINE).replace("KEPT", "usize").replace("UPDATE", &update);
        let problem = lower(&read_source(&source), Duration::MAX).problem;
        assert_eq!(problem.uncovered, [], "{step}");
        assert_eq!(problem.conditions.iter().any(|c| c.name.contains(":length@")), is_large, "{step}");
    }
}

#[test]
#[ignore = "slow"]
fn sums_summaries_and_over_approximations_keep_numbers_forged() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    for update in [
        "p.kept = mailbox.values().sum();",
        "for m in mailbox.values() { if p.own < *m { p.own = p.kept; p.kept = m + 1; } }",
        "let mut v: Vec<usize> = mailbox.values().copied().collect(); v.sort(); p.own = v[0] + 1;",
        "RECEIVE { p.own = m.saturating_add(1) + 1; }",
        "RECEIVE { p.own = m / (ctx.id().index() + 1) + 1; }",
        "RECEIVE { p.own = m * ctx.n(); }",
    ] {
        let found = verdicts(BYZANTINE, "usize", update);
        assert!(found.chars().any(|sign| sign != '+'), "{update}: {found}");
    }
    assert_verdicts(BYZANTINE, &[["usize", "RECEIVE { p.own = m % ctx.n() + 1; }", "+"]]);
}

//! Loops, iterators, sequences and panics in the analyses: symmetry, tables, enumeration, ghosts,
//! branches, mutants and notation.

use heardof_check::mutants::generate;
use heardof_check::{Options, Report, check};
use heardof_core::ir::Algorithm;
use heardof_core::ir::explain::explain;
use heardof_core::ir::growth::inert_ghosts;
use heardof_core::typed::{Typed, ghost};
use heardof_core::{Machine, Program};
use std::path::Path;

const PROBLEMS: &str = include_str!("../../language/src/problems.rs");

/// An algorithm in which each process broadcasts its input `x`. `items` go into its `#[spec]`
/// block.
fn read(update: &str, items: &str) -> Algorithm {
    read_with(("u8", "input"), update, items)
}

/// The same with the type of the input, and the first value of `x`.
fn read_with((input, x): (&str, &str), update: &str, items: &str) -> Algorithm {
    let source = format!(
        "use heardof::prelude::*;
        #[derive(State)] pub struct P {{ pub x: u8, pub y: u8, pub log: Vec<u8>, #[ghost] pub \
         seen: Vec<u8> }}
        #[pure] impl P {{
            fn raise(&mut self, to: u8) {{ if to > self.y {{ self.y = to; }} }}
            fn note(&mut self, v: u8) {{ if !self.seen.contains(&v) {{ self.seen.push(v); }} }}
        }}
        #[process] impl Process for P {{
            type Input = {input};
            type Rounds = (A,);
            fn init(input: {input}, ctx: &Context) -> Self {{ Self {{ x: {x}, y: 0, log: vec![], \
         seen: vec![] }} }}
        }}
        pub struct A;
        #[round] impl Round<P> for A {{
            type Message = u8;
            fn send(p: &P, ctx: &Context) -> Outbox<u8> {{ broadcast(p.x) }}
            fn update(p: &mut P, mailbox: &Mailbox<u8>, ctx: &Context) {{ {update} }}
        }}
        #[spec] impl P {{ {items} }}"
    );
    let load = |_: &Path| Ok(source.clone().into_bytes());
    let mut reading = heardof_reader::read(Path::new("sketch.rs"), &load, PROBLEMS)
        .expect("the source is in memory");
    assert!(reading.errors.is_empty(), "{:?} in\n{source}", reading.errors);
    reading.algorithms.remove(0).algorithm
}

fn claim(formula: &str) -> String {
    format!("#[property] pub fn claim(s: &System<Self>) -> bool {{ {formula} }}")
}

/// The report for two processes and two rounds. Its runs replay.
fn checked(machine: &dyn Machine, reduce: bool) -> Report {
    let report = check(
        machine,
        &Options { n: Some(2..=2), phases: Some(2), reduce, ..Options::default() },
        &|_| {},
    )
    .expect("it is covered");
    report
        .violations
        .iter()
        .for_each(|violation| violation.run.replay(machine).expect("the run replays"));
    report
}

/// Whether processes are renamed, and the kinds of the violations. They are the same without
/// reductions.
fn verdict(algorithm: &Algorithm) -> (bool, String) {
    let program = Program::new(algorithm).expect("its types fit");
    let [reduced, plain] = [true, false].map(|reduce| checked(&program, reduce));
    let kinds = |report: &Report| {
        report
            .violations
            .iter()
            .map(|violation| violation.kind.word())
            .collect::<Vec<_>>()
            .join(" ")
    };
    assert_eq!(kinds(&reduced), kinds(&plain));
    (reduced.notes.iter().any(|note| note.starts_with("symmetry reduction")), kinds(&reduced))
}

#[test]
fn only_what_ignores_the_order_of_senders_is_reduced() {
    // Each update may set `y` to 9. With the inputs sorted, those that follow the order do not.
    let table = [
        ("if mailbox.values().filter(|v| **v == 1).count() == 2 { p.y = 9; }", true, "property"),
        (
            "if mailbox.iter().any(|(q, v)| q != ctx.id() && *v > p.x) { p.y = 9; }",
            true,
            "property",
        ),
        (
            "p.y = mailbox.values().map(|v| v + 1).sum::<u8>() + \
             mailbox.values().copied().max().unwrap_or(0);",
            true,
            "",
        ),
        (
            "p.y = mailbox.senders().iter().filter_map(|q| \
             mailbox.from(*q)).collect::<Set<_>>().len() as u8;",
            true,
            "",
        ),
        (
            "let mut k = 0; for (_, v) in mailbox { if *v > 0 { k += 1; } p.x = p.x.max(*v); } \
             p.y = k;",
            true,
            "",
        ),
        ("for v in p.log.clone() { p.y = v; } p.log.push(1);", true, ""),
        (
            "let all: Vec<u8> = mailbox.values().copied().collect(); if all == [1, 0] { p.y = 9; }",
            false,
            "property",
        ),
        (
            "let mut last = 0; for v in mailbox.values() { if last > *v { p.y = 9; } last = *v; }",
            false,
            "property",
        ),
        (
            "let mut top = 0; for v in mailbox.values() { if top > *v { p.y = 9; } top = \
             top.max(*v); }",
            false,
            "property",
        ),
        ("for v in mailbox.values() { p.raise(*v); }", false, ""),
        ("if mailbox.values().next() > mailbox.values().last() { p.y = 9; }", false, "property"),
        ("if mailbox.values().skip(1).any(|v| *v < p.x) { p.y = 9; }", false, "property"),
        ("if mailbox.values().fold(0, |a, v| 2 * a + v) == 2 { p.y = 9; }", false, "property"),
        ("if mailbox.values().max_by_key(|_| 0) < mailbox.max() { p.y = 9; }", false, "property"),
        (
            "if p.x == 1 && ctx.processes().iter().next() == Some(&ctx.id()) && mailbox.any(|v| \
             *v == 0) { p.y = 9; }",
            false,
            "property",
        ),
        (
            "if mailbox.len() == 2 && p.x == 0 && mailbox.any(|v| [true][*v as usize]) { p.y = 1; \
             }",
            false,
            "stuck",
        ),
        (
            "if mailbox.len() == 2 && p.x == 0 && mailbox.values().any(|v| p.x - v == 0) { p.y = \
             1; }",
            false,
            "stuck",
        ),
    ];
    for (update, is_reduced, violated) in table {
        assert_eq!(
            verdict(&read(update, &claim("s.forall(|i| s[i].y != 9)"))),
            (is_reduced, violated.into()),
            "{update}"
        );
    }
}

#[test]
fn a_claim_that_panics_is_violated() {
    let table = [
        (claim("s.forall(|i| s[i].log.len() < 2 || s[i].log[2] == 0)"), true, "stuck"),
        (
            claim(
                "s.forall_pairs(|i, j| s[i].log.starts_with(&s[j].log[..s[j].log.len().min(1)]) \
                 || s[i].x != s[j].x)",
            ),
            true,
            "",
        ),
        (
            claim("s.forall(|i| !s[s.coordinator()].log.is_empty() && s[i].log[0] < 2)"),
            true,
            "property",
        ),
        (
            claim("s.count(|i| s[i].x == 0) == 0 || s.exists(|i| [true][s[i].x as usize])"),
            false,
            "stuck",
        ),
        (
            claim("let mut k = 0; for q in s.set(|_| true) { k += s[q].log.len(); } k < 4"),
            true,
            "property",
        ),
        (
            "#[property] pub fn step(old: &System<Self>, new: &System<Self>) -> bool { \
             new.forall(|i| old[i].log[0] < 2) }"
                .into(),
            true,
            "stuck",
        ),
        (
            "#[liveness] pub fn good(ho: &HeardOf<Self>) -> bool { ho.uniform() }
            #[termination] pub fn ends(s: &System<Self>) -> bool { s.forall(|i| s[i].log[0] < 2) }"
                .into(),
            false,
            "stuck",
        ),
    ];
    for (items, is_reduced, violated) in table {
        assert_eq!(
            verdict(&read("p.log.push(p.x);", &items)),
            (is_reduced, violated.into()),
            "{items}"
        );
    }
    assert_eq!(verdict(&read_with(("u8", "[7][input as usize]"), "", &claim("true"))).1, "stuck");
}

#[test]
fn a_guard_in_a_predicate_stays_before_its_index() {
    let guarded = "#[safety] pub fn guarded(ho: &HeardOf<Self>) -> bool { ho.min_len() == 2 && \
                   [false, true][ho.kernel().len() - 1] }";
    assert_eq!(
        verdict(&read(
            "p.y = mailbox.len() as u8;",
            &format!("{guarded} {}", claim("s.forall(|i| s[i].y != 1)"))
        ))
        .1,
        ""
    );
}

#[test]
fn sequences_are_inputs_up_to_a_stated_length() {
    for (input, violated, is_noted) in
        [("Vec<bool>", 1, true), ("[bool; 2]", 1, false), ("[bool; 3]", 0, false)]
    {
        let algorithm = read_with(
            (
                input,
                "if input.iter().filter(|b| **b).count() == 2 { input.len() as u8 } else { 0 }",
            ),
            "",
            &claim("s.forall(|i| s[i].x != 2)"),
        );
        let report = checked(&Program::new(&algorithm).expect("its types fit"), true);
        let noted =
            report.notes.iter().any(|note| note.contains("limited to: inputs (lengths 0..2)"));
        assert_eq!((report.violations.len(), noted), (violated, is_noted), "{input}");
    }
}

#[test]
fn ghosts_are_followed_through_loops_and_methods() {
    let table = [
        ("for v in mailbox.values() { p.note(*v); p.raise(*v); }", 0),
        ("for v in p.seen.clone() { p.y = 1; }", 1),
        ("for v in mailbox.values() { if p.seen.contains(v) { break; } p.y = *v; }", 1),
        ("let mut k = 0; for v in mailbox.values() { p.y = k; k = p.seen.len() as u8; }", 1),
        ("if p.seen.is_empty() { return; } p.log.push(1);", 1),
        ("p.raise(p.seen.iter().copied().max().unwrap_or(0));", 1),
    ];
    for (update, leaks) in table {
        assert_eq!(
            ghost::leaks(&Typed::new(&read(update, "")).expect(update)).len(),
            leaks,
            "{update}"
        );
    }
}

#[test]
fn a_ghost_is_inert_unless_a_step_can_depend_on_it() {
    for (update, is_inert) in [
        ("for v in mailbox.values() { p.note(*v); p.raise(*v); }", true),
        ("if p.seen.len() + 1 > 2 { p.seen.push(p.x); }", true),
        ("p.y = p.x - 1; p.note(p.y);", true),
        ("if p.seen.is_empty() { return; } p.log.push(1);", false),
        ("p.note(*p.seen.first().unwrap());", false),
        ("p.note(p.seen.len() as u8 - 1);", false),
        ("p.note((p.seen.first().map_or(u64::MAX, |v| u64::from(*v)) + 1) as u8);", false),
        ("assert!(p.seen.contains(&1));", false),
        ("if p.seen.is_empty() { p.note(p.log[0]); }", false),
        ("let k = p.log.iter().map(|v| 9 / v).take(p.seen.len()).count(); p.note(k as u8);", false),
    ] {
        let typed = Typed::new(&read(update, "")).expect(update);
        assert_eq!(inert_ghosts(&typed, &|_| false) == ["seen"], is_inert, "{update}");
        assert!(inert_ghosts(&typed, &|_| true).is_empty());
    }
}

#[test]
fn a_claim_about_logs_transfers_if_it_is_local() {
    let table = [
        ("p.log.push(1);", "s.forall(|i| s[i].log.iter().all(|v| *v > 0))", true),
        ("p.log.push(1);", "s.forall_pairs(|i, j| s[i].log.starts_with(&s[j].log))", false),
        (
            "for v in mailbox.values() { p.raise(*v); }",
            "s.forall_pairs(|i, j| s[i].y == s[j].y)",
            false,
        ),
    ];
    for (update, formula, holds) in table {
        let typed = Typed::new(&read(update, &claim(formula))).expect(formula);
        assert_eq!(typed.transfers()[0].1.holds(), holds, "{formula}");
    }
}

#[test]
fn only_written_branches_are_reported_as_never_taken() {
    let table = [
        ("assert!(p.x < 2); p.log.truncate(5); p.log.pop(); if p.x > 1 { unreachable!() }", 0),
        ("p.y = matches!(p.x, 7) as u8;", 0),
        ("for v in mailbox.values() { if *v == 1 { return; } } p.y = 1;", 0),
        ("for v in mailbox.values() { if *v == 7 { p.y = 1; } }", 1),
    ];
    for (update, untaken) in table {
        let (program, branches) = Program::recording(&read(update, &claim("true"))).expect(update);
        checked(&program, true);
        assert_eq!(branches.untaken().count(), untaken, "{update}");
    }
}

#[test]
fn collections_and_loops_have_mutants() {
    let update = "assert!(p.x < 5); let k = p.log.len(); p.log.truncate(k); p.raise(p.x.max(p.y));
        for j in k..ctx.n() { if p.log[..k].iter().all(|v| *v > 0) { break; } p.log.push(1); }";
    let descriptions: Vec<String> =
        generate(&read(update, "")).into_iter().map(|mutant| mutant.description).collect();
    let changes = [
        "`p.log.truncate(k)` → `{}`",
        "`p.log.truncate(k)` → `p.log.truncate(k + 1)`",
        "`p.log.push(1)` → `{}`",
        "`p.raise(p.x.max(p.y))` → `{}`",
        "`p.x.max(p.y)` → `p.x.min(p.y)`",
        "`k..ctx.n()` → `k..=ctx.n()`",
        "`k..ctx.n()` → `k + 1..ctx.n()`",
        "`p.log[0..k]` → `p.log[0..k.saturating_sub(1)]`",
        "→ `p.log[0..k].iter().any(|v| v > 0)`",
        "a loop is not left early",
    ];
    for change in changes {
        assert!(
            descriptions.iter().any(|description| description.contains(change)),
            "{change} in {descriptions:#?}"
        );
    }
    assert!(
        !descriptions
            .iter()
            .any(|description| description.contains("p.x <= 5") || description.contains('$')),
        "{descriptions:#?}"
    );
}

#[test]
fn collections_and_loops_have_a_notation() {
    let table = [
        ("p.log.push(p.x + 1);", "log_p := log_p ++ [x_p + 1]"),
        ("p.log[p.y as usize + 1] = 2;", "log_p[y_p + 1] := 2"),
        ("assert!(p.log.starts_with(&p.log[1..]));", "assert log_p[1..] ≼ log_p"),
        (
            "p.y = mailbox.values().filter(|v| **v > 0).count() as u8;",
            "|{q ∈ dom(mb_p) : mb_p(q) > 0}|",
        ),
        (
            "assert!((0..ctx.n()).filter(|k| *k > 1).all(|k| p.log[k] == 0));",
            "∀k ∈ [0, n): k > 1 ⇒ log_p[k] = 0",
        ),
        (
            "p.log = p.log.iter().rev().map(|v| v & 1).collect();",
            "log_p := [(v & 1) : v ∈ rev(log_p)]",
        ),
        ("for (from, v) in mailbox.iter() { p.y = *v; }", "for q ∈ dom(mb_p) do\n"),
        (
            "let mut o = mailbox.max().copied(); if let Some(v) = o.take() { p.y = v; }",
            "if v = take_out(o) and v ≠ ⊥ then",
        ),
        ("if matches!(p.x, 7) { return; } p.y = 1;", "unless x_p = 7 do"),
        ("p.log.pop(); if !ctx.coin() { return; } p.y = 1;", "    if coin_p then\n"),
        ("p.raise(3);", "state_p := raise_p(3)\n"),
    ];
    for (update, expected) in table {
        let text = explain(&read(update, ""));
        assert!(
            text.contains(expected) && text.contains("log_p ∈ Seq(u8)") && !text.contains('$'),
            "{update}:\n{text}"
        );
    }
}

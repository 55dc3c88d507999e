//! What `check` shows of runs: counterexamples, the witnesses of `#[sometimes]`, and the branches
//! that no run took.

use crate::files::{folder, run};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use serde_json::{Value, json};
use std::fs;

const RAFT: &str = include_str!("../../../../testdata/protocols/raft_log_bug.rs");

const SOURCE: &str = "use heardof::prelude::*;
#[derive(State)]
pub struct P { pub x: bool, pub done: bool }
#[process]
impl Process for P {
    type Input = bool;
    type Rounds = (A, A);
    fn init(input: bool, _ctx: &Context) -> Self { Self { x: same(input), done: false } }
}
#[pure]
fn same(a: bool) -> bool { if a { true } else { false } }
pub struct A;
#[round]
impl Round<P> for A {
    type Message = bool;
    fn send(p: &P, ctx: &Context) -> Outbox<bool> { /* send */ broadcast(p.x) }
    fn update(p: &mut P, mailbox: &Mailbox<bool>, ctx: &Context) { /* update */ }
}
#[spec]
impl P {
    #[property]
    pub fn anything(s: &System<Self>) -> bool { s.forall(|i| same(s[i].x) == s[i].x) }
    /* spec */
}
";

fn parsed(output: &str) -> Value {
    serde_json::from_str::<Value>(output).unwrap_or_else(|error| panic!("{error}: {output}"))
        ["algorithms"][0]
        .take()
}

#[test]
#[ignore = "slow"]
fn figure_8_of_raft_fits_a_screen() {
    let here = folder("figure-8");
    let (code, output) = run(&here, "check - -n 3 --phases 5", RAFT);
    assert_eq!(code, Some(1), "{output}");
    assert!(
        output.lines().count() <= 60
            && output
                .lines()
                .all(|line| line.chars().count() <= 100 || line.starts_with("VIOLATED")),
        "{output}"
    );
    // An entry of term 0 is committed in term 3, and a candidate without it wins because its last
    // term is higher.
    let explanation = [
        "φ3 by p0",
        "committed: {0: φ0} ← 1 from p0, p2",
        "leader: true ← (Some(φ0), 1) from p0; (Some(φ1), 1) from p1",
    ];
    assert!(explanation.iter().all(|part| output.contains(part)), "{output}");
}

#[test]
fn the_end_names_the_coordinator_that_a_property_reads() {
    let spec = "#[property] pub fn idle(s: &System<Self>) -> bool { !s[s.coordinator()].done }";
    let source = SOURCE
        .replace("/* spec */", spec)
        .replace("/* update */", "p.done = ctx.round() == 1 && !ctx.is_coordinator();");
    let output = run(&folder("coordinator"), "check - -n 2", &source)
        .1
        .split_whitespace()
        .collect::<Vec<_>>()
        .join(" ");
    assert!(output.contains("φ0 by p0 1 A p1 done: true φ1 by p1 end"), "{output}");
}

#[test]
fn the_full_form_has_every_state_and_json_has_the_loop() {
    let here = folder("full");
    let spec = "#[liveness] pub fn good(ho: &HeardOf<Self>) -> bool { ho.min_len() == ho.n() }
        #[termination] pub fn ends(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }";
    let source = SOURCE.replace("/* spec */", spec);
    let output = |flag: &str| {
        run(&here, &format!("check - -n 1 {flag}"), &source)
            .1
            .split_whitespace()
            .collect::<Vec<_>>()
            .join(" ")
    };
    assert!(
        output("").contains("loop the following rounds repeat for ever φ0, good 0–1 no change end"),
        "{}",
        output("")
    );
    assert!(
        output("--full").contains("round 1 (A, phase 0, good) process hears afterwards"),
        "{}",
        output("--full")
    );
    let violation = &parsed(&output("--json"))["violations"][0];
    assert_eq!(
        (&violation["loop_start"], &violation["rounds"][1]["heard"]),
        (&json!(0), &json!([[0]]))
    );
}

#[test]
#[ignore = "slow"]
fn every_tool_names_a_function_that_is_marked_sometimes() {
    let here = folder("sometimes");
    let spec = "#[sometimes] pub fn finishes(s: &System<Self>) -> bool { s.exists(|i| s[i].done) }";
    let source =
        SOURCE.replace("/* spec */", spec).replace("/* update */", "p.done = mailbox.len() > 1;");
    let write =
        |name: &str, text: &str| fs::write(here.join(name), text).expect("the folder is writable");
    write("p.rs", &source);
    write("typo.rs", &source.replace("s[i].done", "s[i].done == s.n()"));
    write(
        "arguments.rs",
        &source.replace("finishes(s: &System<Self>)", "finishes(s: &HeardOf<Self>)"),
    );
    let expect = |line: &str, code: i32, parts: &[&str]| {
        let (found, output) = run(&here, line, "");
        let output = output.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(
            found == Some(code) && parts.iter().all(|part| output.contains(part)),
            "{line}: {found:?}\n{output}"
        );
    };
    expect(
        "check p.rs -n 1..3",
        0,
        &[
            "SOMETIMES `finishes`: reached in round 0 --> p.rs:23:",
            "n = 2 phase",
            "reached: finishes",
        ],
    );
    expect(
        "check p.rs -n 2 --json",
        0,
        &["\"mark\": \"sometimes\"", "\"verdict\": \"reached\"", "\"witness\": {"],
    );
    expect("check p.rs -n 1", 3, &["not reached: finishes", "UNDECIDED"]);
    expect("check p.rs -n 1 --json", 3, &["\"verdict\": \"not reached\"", "\"witness\": null"]);
    expect("check p.rs -n 1 --induction", 0, &["not covered: finishes - skipped by --induction"]);
    expect("explain p.rs", 0, &["In some run finishes:"]);
    expect("simulate p.rs --seeds 2", 0, &["left to check: finishes"]);
    expect("simulate p.rs --seeds 2 --json", 0, &["\"left_to_check\": [ \"finishes\" ]"]);
    expect("check typo.rs", 2, &["typo.rs:23:", "different types"]);
    expect("check arguments.rs", 2, &["these are not the arguments of `#[sometimes]`"]);
    if locate(&Choice::Z3).is_err() {
        return not_tested("there is no z3");
    }
    expect(
        "prove p.rs --certificates proofs",
        0,
        &["finishes sometimes left to check", "all proved"],
    );
    expect("prove p.rs --json", 0, &["\"verdict\": \"left to check\""]);
    expect("certify proofs p.rs --complete", 0, &["sometimes `finishes`: left to check"]);
}

#[test]
#[ignore = "slow"]
fn untaken_branches_are_listed_with_and_without_reduction() {
    let here = folder("branches");
    let table: [(&str, &str, &[&str]); 9] = [
        ("update", "if p.x { p.done = true; }", &[]),
        // The branches inside an untaken one are not listed.
        ("update", "if mailbox.len() > ctx.n() { if p.x { p.done = true; } }", &["update:17 then"]),
        ("update", "if ctx.n() > 0 { p.done = true; }", &["update:17 else"]),
        // The sizes add up.
        (
            "update",
            "match ctx.n() { 1 => p.done = true, 2 => p.x = true, _ => p.x = false }",
            &["update:17 arm 3"],
        ),
        // `init` and the specification take the other branch of the helper.
        ("update", "p.done = same(true);", &["same:11 else"]),
        (
            "update",
            "p.done = mailbox.count(|m| if *m && !*m { true } else { false }) > 0;",
            &["update:17 then"],
        ),
        // Which message `any` looks at first depends on the names of the processes.
        (
            "update",
            "p.done = mailbox.count(|m| *m) == 1 && mailbox.len() == 2 && mailbox.any(|m| if *m { \
             true } else { same(true) });",
            &[],
        ),
        ("send", "if p.done { silent() } else { broadcast(p.x) }", &["send:16 then"]),
        ("send", "broadcast_some(&Some(p.x))", &[]),
    ];
    for (function, body, expected) in table {
        let source = SOURCE.replace(
            if function == "send" { "/* send */ broadcast(p.x)" } else { "/* update */" },
            body,
        );
        for flag in ["", "--no-reduction"] {
            let branches = &parsed(
                &run(&here, &format!("check - -n 1..2 --json {flag}"), &source).1,
            )["branches"];
            let name = |branch: &Value| {
                format!("{}:{} {}", branch["function"], branch["line"], branch["branch"])
                    .replace('"', "")
            };
            assert_eq!(
                branches["untaken"]
                    .as_array()
                    .expect("a list")
                    .iter()
                    .map(name)
                    .collect::<Vec<_>>(),
                expected,
                "{body} {flag}"
            );
        }
    }
}

#[test]
#[ignore = "slow"]
fn an_untaken_branch_has_its_file_and_the_bounds() {
    let here = folder("branch-files");
    let helper = "use heardof::prelude::*;\n#[pure]\npub fn late(round: usize) -> bool { if round \
                  > 2 { true } else { false } }\n";
    fs::write(here.join("clock.rs"), helper).expect("the folder is writable");
    let source =
        SOURCE.replace("/* update */", "p.done = clock::late(ctx.round());") + "mod clock;\n";
    fs::write(here.join("main.rs"), source).expect("the folder is writable");
    let output =
        |phases: usize| run(&here, &format!("check main.rs -n 1..2 --phases {phases}"), "").1;
    let expected = "branches that no explored run took (n = 1..2 with 2 values: exhaustive for 1 \
                    phase):\n  clock.rs:3:37: the condition is never true, in `late`\n";
    assert!(output(1).contains(expected), "{}", output(1));
    assert!(output(2).contains("holds") && !output(2).contains("branches"), "{}", output(2));
}

//! The problem `Linearizable` in each command, and what verdicts say about lock-step.

mod histories;
mod objects;
mod random;
mod random_objects;

use crate::files::{folder, run};
use heardof_test_support::by_tier;

const SINGLE_COPY: &str = include_str!("../../../../testdata/linearizable/single_copy.rs");
const ORDERED: &str = include_str!("../../../../testdata/linearizable/single_copy_ordered.rs");
const CASSANDRA: &str = include_str!("../../../../testdata/linearizable/cassandra_lwt.rs");
const CRAQ: &str = include_str!("../../../../testdata/linearizable/craq.rs");
const BARRIER: &str = include_str!("../../../../testdata/linearizable/round_barrier.rs");

/// Runs a command on `source` as `a.rs`, in a folder of the calling line.
#[track_caller]
fn expect(source: &str, line: &str, code: i32, words: &[&str]) {
    let here = folder(&format!("linearizable_{}", std::panic::Location::caller().line()));
    std::fs::write(here.join("a.rs"), source).expect("the folder is writable");
    let (found, output) = run(&here, line, "");
    let says = words.iter().all(|words| output.contains(words));
    assert!(found == Some(code) && says, "{line}: {found:?}: {output}");
}

#[track_caller]
fn edited(source: &str, from: &str, to: &str) -> String {
    assert_eq!(source.matches(from).count(), 1, "{from}");
    source.replace(from, to)
}

/// CRAQ in which a dirty node returns its own clean version.
pub fn stale_craq() -> String {
    edited(CRAQ, "from(tail).map(|(_, clean)| clean)", "Some(p.clean)")
}

#[test]
#[ignore = "slow"]
fn protocols_hold_and_their_twins_are_refuted_with_a_time_line() {
    let forgets = edited(SINGLE_COPY, "p.pending = None;", "p.pending = None; p.answered.clear();");
    let hasty = edited(
        CASSANDRA,
        "Op::Read =>",
        "Op::Read if exists => p.result = Some(true), Op::Read =>",
    );
    for (right, wrong, bounds) in [
        (SINGLE_COPY, forgets, "--roles Server,Client --phases 5"),
        (CASSANDRA, hasty, "-n 3 --phases 4"),
        (CRAQ, stale_craq(), "-n 3 --phases 6"),
    ] {
        let line = format!("check a.rs {bounds}");
        expect(right, &line, 0, &["holds: linearizable"]);
        expect(&wrong, &line, 1, &["PROPERTY `linearizable`", "operations of the clients", "─┤"]);
    }
}

#[test]
#[ignore = "slow"]
fn nothing_is_claimed_without_a_history_or_an_order() {
    // Without invariants, a state may have an answer and no operation.
    expect(SINGLE_COPY, "prove a.rs --no-infer", 1, &["claim `AtomicObject`"]);
    expect(CRAQ, "prove a.rs", 3, &["a proof needs the order of the operations"]);
    expect(CRAQ, "check a.rs --induction -n 1", 3, &["not covered: linearizable"]);

    let mute = edited(CRAQ, "next.result\n", "next.result.filter(|_| false)\n");
    expect(&mute, "check a.rs -n 2", 3, &["answers_an_operation"]);
    expect(&mute, "simulate a.rs --seeds 2", 3, &["no answer was judged"]);
}

#[test]
#[ignore = "slow"]
fn a_repeated_request_with_an_effect_is_not_proved_although_no_short_run_shows_it() {
    let source = include_str!("../../../../testdata/verdicts/clients/read_joins_pending_read.rs");
    let late =
        edited(source, "if p.op == Some(Op::Get)", "if ctx.round() > 900 && p.op == Some(Op::Get)");
    expect(&late, "prove a.rs --no-infer", 1, &["a request that equals the pending operation"]);
}

#[test]
#[ignore = "slow"]
fn the_barrier_and_an_ordered_register_are_proved() {
    for source in by_tier(&[BARRIER][..], &[BARRIER, ORDERED]) {
        let words = ["all proved", "a late message arrives", "more than in `restart`"];
        expect(source, "prove a.rs --no-infer", 0, &words);
    }
}

#[test]
#[ignore = "slow"]
fn runs_are_judged_in_real_time() {
    expect(
        "",
        "simulate abd -n 3 --seeds 4 --instances 2",
        0,
        &["answers were shown to be linearizable"],
    );
    expect("", "cluster abd -n 3 --rounds 300", 0, &["linearizable in real time"]);

    let wrong = edited(CRAQ, "=> Some(p.clean)", "=> Some(p.clean.min(1))");
    expect(
        &wrong,
        "simulate a.rs --seeds 2 --instances 1 --faults none",
        1,
        &["not linearizable in real time"],
    );
    expect(
        &wrong,
        "cluster a.rs -n 3 --rounds 200",
        1,
        &["not linearizable in real time", "`linearizable`"],
    );
}

#[test]
#[ignore = "slow"]
fn a_node_refuses_liars_and_operations_without_a_request() {
    let faults =
        "type Input = (); fn faults(_: &()) -> Faults { Faults::Byzantine { at_most: 1 } }";
    for line in ["simulate a.rs", "cluster a.rs -n 4"] {
        expect(&edited(CRAQ, "type Input = ();", faults), line, 2, &["a member may lie"]);
    }

    let invents = edited(CRAQ, "ctx.request()", "ctx.request().or(Some(&Command::Read))");
    expect(&invents, "simulate a.rs --seeds 1 --instances 1", 1, &["has not read it as a request"]);
}

#[test]
fn a_verdict_names_the_claim_that_would_make_a_property_transfer() {
    let claim = "impl Replica { #[property] pub fn same(s: &System<Self>) -> bool { \
                 s.forall_pairs(|i, j| match (s[i].op, s[j].op) { \
                 (Some(a), Some(b)) => a == b, _ => true }) } }";
    let source = edited(CASSANDRA, "impl Replica {}", claim);

    let line = "\nonly in lock-step: same (unless you claim that `op` is irrevocable)\n";
    expect(&source, "check a.rs -n 2", 0, &[line]);
    expect(&source, "check a.rs -n 2 --json", 0, &["lock_step_only", "`op` is irrevocable"]);
}

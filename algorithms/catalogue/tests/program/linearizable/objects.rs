//! `prove` on objects that claim `AtomicObject`, on their wrong twins, and on `Replicated`.

use super::histories::read;
use super::{ORDERED, edited, expect};
use crate::files::{folder, run};
use heardof_core::ir::calls::{has_genuine_order, order_digest};
use heardof_core::machine::Machine;
use heardof_test_support::by_tier;

const SERVER: &str = include_str!("../../../../../testdata/objects/server.rs");
const BACKUP: &str = include_str!("../../../../../testdata/objects/backup.rs");
const COUNTER: &str = include_str!("../../../../../testdata/objects/counter.rs");
const LOCK: &str = include_str!("../../../../../testdata/objects/lock.rs");
const QUEUE: &str = include_str!("../../../../../testdata/objects/kinds/queue.rs");
const MAP: &str = include_str!("../../../../../testdata/objects/kinds/map.rs");
const CAS: &str = include_str!("../../../../../testdata/objects/kinds/cas.rs");
const PROBLEMS: &str = include_str!("../../../../../crates/language/src/problems.rs");

/// One file with a design and its sequential object.
fn with_kind(design: &str, kind: &str) -> String {
    let start = design.find("#[path").expect("it names a kind");
    let module = design[start..].split_inclusive(';').next().expect("a module follows");
    design.replace(module, &format!("mod kind {{\n{kind}}}"))
}

#[test]
fn the_digests_are_those_of_the_problems_of_the_library() {
    let sources = [ORDERED, COUNTER, &with_kind(SERVER, QUEUE), &with_kind(BACKUP, CAS)];
    let machines = sources.map(read);
    let algorithms = machines.each_ref().map(Machine::algorithm);

    let digests = algorithms.map(order_digest);
    assert!(algorithms.into_iter().all(has_genuine_order), "`OF_LIBRARY` needs {digests:#x?}");
}

#[test]
#[ignore = "slow"]
fn objects_are_proved() {
    let all = [
        COUNTER.to_string(),
        with_kind(SERVER, QUEUE),
        with_kind(SERVER, MAP),
        with_kind(SERVER, CAS),
        with_kind(BACKUP, CAS),
    ];
    for source in &all[..by_tier(2, all.len())] {
        expect(source, "prove a.rs --no-infer", 0, &["linearizable", "all proved"]);
    }
}

#[test]
#[ignore = "slow"]
fn wrong_twins_are_refuted_and_not_proved() {
    let twin = |source: &str, bug: u8| edited(source, "BUG: u8 = 0", &format!("BUG: u8 = {bug}"));
    let backup = with_kind(BACKUP, CAS);
    let all = [
        (twin(COUNTER, 1), "-n 2"),
        (twin(COUNTER, 2), "-n 2"),
        (twin(COUNTER, 3), "-n 2"),
        (
            edited(&with_kind(SERVER, QUEUE), "BUG: bool = false", "BUG: bool = true"),
            "-n 2 --phases 3",
        ),
        (twin(&backup, 1), "-n 3"),
        (twin(&backup, 2), "-n 3 --phases 3"),
    ];

    for (source, bounds) in &all[..by_tier(3, all.len())] {
        expect(source, &format!("check a.rs {bounds}"), 1, &["VIOLATED"]);
        expect(source, "prove a.rs --no-infer", 1, &[]);
    }
}

#[test]
#[ignore = "slow"]
fn a_weaker_problem_of_the_same_name_proves_no_linearizability() {
    let start = PROBLEMS.find("    #[problem]\n    pub trait AtomicObject").expect("it is there");
    let problem = PROBLEMS[start..].trim_end().strip_suffix('}').expect("its module ends");
    let weaker = edited(problem, "old.forall(|j| Self::length(old, j) <= k)", "true");

    let source = edited(COUNTER, "use heardof::objects::*;", &weaker.replace("///", "//"));
    expect(&source, "prove a.rs --no-infer", 3, &["not covered: linearizable"]);
}

#[test]
#[ignore = "slow"]
fn a_replicated_object_is_proved_and_recorded_without_invariants() {
    let here = folder("replicated_lock");
    std::fs::write(here.join("lock.rs"), LOCK).expect("the folder is writable");

    let (code, output) = run(&here, "prove lock.rs --no-infer --record", "");
    assert!(code == Some(0) && output.contains("replicated (lock.rs: "), "{output}");
    let record = std::fs::read_to_string(here.join("lock.proof")).expect(&output);
    assert!(record.contains("linearizable"), "{record}");

    // `tokens += 1` fits only for a limited number of operations.
    assert!(
        record.contains("object's 64-bit numbers do not overflow, given operations <"),
        "{record}"
    );
}

#[test]
#[ignore = "slow"]
fn an_object_that_may_panic_is_not_proved() {
    let source = edited(LOCK, "_ => return None,", "_ => self.tokens -= 1,");
    expect(&source, "prove a.rs@apply --no-infer", 1, &["below zero", "on the request"]);
}

#[test]
#[ignore = "slow"]
fn a_replicated_object_is_linearizable_in_real_time() {
    expect(
        LOCK,
        "cluster a.rs -n 3 --rounds 600 --kill 2@200ms",
        0,
        &["linearizable in real time"],
    );
}

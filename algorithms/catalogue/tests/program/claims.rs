//! The claims of a `Sequential` object: in every tool, and in the record that a service checks.

pub mod random;
#[path = "../../../../testdata/objects/semaphore.rs"]
mod semaphore;
#[path = "../../../../testdata/objects/turns.rs"]
mod turns;

use crate::files::{folder, run};
use heardof::objects::*;
use heardof::prelude::*;
use heardof_node::proof::{Cause, ProvedObject, check_object};
use heardof_test_support::twins;
use std::fs;
use std::path::PathBuf;
use turns::{Op, Turns};

const LOCKS: &str = include_str!("../../../../testdata/objects/lock_service.rs");
const SEMAPHORE: &str = include_str!("../../../../testdata/objects/semaphore.rs");
const TURNS: &str = include_str!("../../../../testdata/objects/turns.rs");
const REPLICATED: &str = "heardof::cli!(heardof_algorithms::Replicated<Semaphore, Op, bool>);";

/// A folder with the file `a.rs`.
struct Source(PathBuf);

impl Source {
    fn new(test: &str, text: &str) -> Source {
        let source = Source(folder(&format!("claims_{test}")));
        fs::write(source.0.join("a.rs"), text).expect("the folder is writable");
        source
    }

    #[track_caller]
    fn expect(&self, line: &str, code: i32, words: &[&str]) -> String {
        let (found, output) = run(&self.0, line, "");
        let says = words.iter().all(|words| output.contains(words));
        assert!(found == Some(code) && says, "{line}: {found:?}: {output}");
        output
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.0.join(name)).expect("the command has written it")
    }
}

#[track_caller]
fn edited(text: &str, old: &str, new: &str) -> String {
    assert!(text.contains(old), "there is no `{old}`");
    text.replacen(old, new, 1)
}

fn check_turns(record: &str) -> Result<ProvedObject, Cause> {
    check_object::<Turns, Op, Option<u64>>(record.as_bytes()).map_err(|error| error.cause)
}

#[test]
#[ignore = "slow"]
fn the_lock_service_is_short_and_proved_and_its_twins_are_refuted() {
    assert!(LOCKS.lines().count() <= 100);
    let proved = ["mutual_exclusion", "rising_tokens", "tested, not proved", "all proved"];
    Source::new("locks", LOCKS).expect("prove a.rs", 0, &proved);

    for (bug, claim) in [
        ("early_expiry", "mutual_exclusion"),
        ("reused_token", "rising_tokens"),
        ("stale_release", "fenced"),
    ] {
        let twin = twins::source(&format!("testdata/objects/lock_service_{bug}_bug.rs"));
        let shown = [&format!("violated: {claim}"), "time  operation", "Acquire { lock: \"a\""];
        let output = Source::new("twin", &twin).expect("check a.rs --phases 3", 1, &shown);
        assert!(!output.contains("p0") && !output.contains("change ← cause"), "{output}");
    }
}

#[test]
fn a_violation_shows_the_operations() {
    let table: [(&str, _, _, &[&str]); 4] = [
        (SEMAPHORE, "<= PERMITS =>", "<= PERMITS + 1 =>", &["violated: within_limit", "used: 11"]),
        (SEMAPHORE, "self.held[&owner];", "1;", &["Release(0)", "PANICS", "never_panics"]),
        (TURNS, "self.has_waiter = false;", "self.ends = None;", &["500  timer"]),
        (TURNS, "        self.ends\n", "self.ends.map(|end| end - 501)", &["object panics"]),
    ];
    for (text, old, new, words) in table {
        let text = edited(text, old, new);
        Source::new("violation", &text).expect("check a.rs --phases 3", 1, words);
    }
}

#[test]
fn claims_that_no_tool_would_see_are_refused() {
    let timed =
        format!("{TURNS}heardof::cli!(heardof_algorithms::Replicated<Turns, Op, Option<u64>>);");
    let table = [
        (timed, "an algorithm has no clock"),
        (edited(TURNS, "impl Sequential<Op, Option<u64>> for", "impl"), "no `Sequential` object"),
        (edited(TURNS, "fn advance", "fn advanse"), "did you mean `advance`?"),
        (edited(TURNS, "now: u64) -> bool", "now: u32) -> bool"), "takes `u64` here"),
        (edited(TURNS, "#[sometimes]", "#[lemma]"), "does not apply to an object"),
        (edited(SEMAPHORE, "(s: &Semaphore)", "(s: &Semaphore, _: u64)"), "the object has none"),
        (
            format!(
                "{SEMAPHORE}#[spec] impl Semaphore {{ #[property] fn p(_: &Self) -> bool {{ false }} }}"
            ),
            "two specifications",
        ),
    ];
    for (text, error) in table {
        Source::new("refused", &text).expect("check a.rs", 2, &[error]);
    }
}

#[test]
#[ignore = "slow"]
fn a_proof_covers_all_values_and_times_and_all_panics() {
    let with = |claim: &str| {
        let time = "#[invariant] fn time(s: &Self, now: u64) -> bool { s.now == now }";
        edited(TURNS, "#[sometimes]", &format!("{time}\n{claim}\n#[sometimes]"))
    };
    let of_operation =
        "#[property] fn p(_: &Self, _: &Self, op: &Op) -> bool { *op != Op::Extend(7 * 77) }";
    let of_time =
        "#[property] fn p(old: &Self, new: &Self) -> bool { new.now / 1024 <= old.now + 1024 }";
    let panicking_due = "self.ends.map(|end| end - self.now / 4096 * 4096)\n";

    for (text, code) in [
        (with(""), 0),
        (with(of_operation), 1),
        (with(of_time), 1),
        (edited(&with(""), "        self.ends\n", panicking_due), 1),
    ] {
        Source::new("unproved", &text).expect("prove a.rs --no-infer", code, &[]);
    }
}

#[test]
fn each_object_has_its_own_claims() {
    let object = |name: &str, value: u8| {
        format!(
            "#[derive(Data, Default)] pub struct {name}(pub u8);
            impl Sequential<(), ()> for {name} {{ fn apply(&mut self, _: &()) {{ self.0 = {value}; }} }}"
        )
    };
    let spec = |name: &str| {
        format!("#[spec] impl {name} {{ #[property] fn small(s: &Self) -> bool {{ s.0 < 2 }} }}")
    };
    let [good, bad, of_good, of_bad] =
        [object("Good", 1), object("Bad", 2), spec("Good"), spec("Bad")];
    let second =
        "impl Sequential<bool, ()> for Good { fn apply(&mut self, _: &bool) { self.0 = 2; } }";
    let generic = "#[derive(Data, Default)] struct Cell<V>(V);
        impl<V: Value + Default> Sequential<(), ()> for Cell<V> { fn apply(&mut self, _: &()) {} }
        #[spec] impl Cell<u8> { #[property] fn p(_: &Self) -> bool { false } }";

    for (items, name, code) in [
        (format!("{good}{bad}{of_good}{of_bad}"), ":good", 0),
        (format!("{good}{bad}{of_good}{of_bad}"), ":bad", 1),
        (format!("{good}{bad}{of_good}{of_bad}"), "", 1),
        (format!("{bad} mod claims {{ use super::*; {of_bad} }}"), "", 1),
        (format!("{good} mod other {{ use super::*; {} }} {of_good}", object("Good", 2)), "", 2),
        (format!("{good}{second}{of_good}"), "", 2),
        (format!("{good}{generic}"), "", 2),
    ] {
        let text = format!("use heardof::objects::*;\nuse heardof::prelude::*;\n{items}");
        Source::new("several", &text).expect(&format!("check a.rs{name} --phases 2"), code, &[]);
    }
}

#[test]
#[ignore = "slow"]
fn the_other_tools_take_an_object() {
    let source = Source::new("tools", SEMAPHORE);
    source.expect("prove a.rs --certificates proofs", 0, &["accounted", "within_limit"]);
    source.expect("certify proofs a.rs", 0, &["0 rejected"]);
    source.expect("mutants a.rs --phases 3 --only conjunct", 0, &["within_limit", "2 killed"]);
    source.expect("cluster a.rs", 2, &["an object has no protocol"]);

    // Beside an algorithm, the claims are checked too, and are the proof that `apply` never panics.
    let source = Source::new("replicated", &format!("{SEMAPHORE}{REPLICATED}"));
    source.expect(
        "check a.rs -n 1 --phases 2 --values 1 --json",
        0,
        &["\"semaphore\"", "\"replicated\""],
    );
    source.expect("check a.rs:replicated@apply", 2, &["a.rs:semaphore"]);
}

#[test]
#[ignore = "slow"]
fn inferred_invariants_are_written_as_claims() {
    let source = Source::new("write", TURNS);
    source.expect("prove a.rs --write", 0, &["written to a.rs"]);
    assert!(
        source.read("a.rs").contains("(s: &Self, now: u64) -> bool {"),
        "{}",
        source.read("a.rs")
    );
    source.expect("prove a.rs --no-infer", 0, &["all proved"]);
}

#[test]
#[ignore = "slow"]
fn a_record_covers_only_its_source() {
    let recorded = |text: &str| {
        let source = Source::new("record", text);
        source.expect("prove a.rs --record", 0, &["recorded the proof of turns"]);
        source.read("a.proof")
    };
    let service = "use heardof_service::proved;\nfn main() { proved(include_bytes!(\"a.proof\")) }";
    let record = recorded(&format!("// Another layout.\n{TURNS}{service}"));
    let proved = check_turns(&record).expect(&record);

    assert!(proved.check_operation(&Op::Extend(1000)).is_ok());
    assert!(proved.check_operation(&Op::Extend(u64::MAX)).is_err());

    let stored = |now, has_waiter| proved.check_state(&Turns { now, ends: None, has_waiter }, 7);
    assert_eq!(stored(7, false), Ok(()));
    assert_eq!(stored(7, true).expect_err("a waiter needs a turn").name, "waits_for_a_turn");
    assert!(stored(8, false).is_err(), "the record has the inferred invariant: {record}");

    assert_eq!(check_turns("").err(), Some(Cause::NotListed));
    let partial = edited(&record, " time_goes_on", "");
    assert_eq!(check_turns(&partial).err(), Some(Cause::Property("time_goes_on".into())));
    for (old, new) in [
        ("= 500", "= 501"),
        ("start + TURN", "TURN + start"),
        ("    Peek,", "    Peek,\n    Leave,"),
        ("        self.ends\n", "        None\n"),
        ("old.now <= new.now", "new.now >= old.now"),
    ] {
        let stale = recorded(&edited(TURNS, old, new));
        assert_eq!(check_turns(&stale).err(), Some(Cause::Edited), "{new}");
    }
}

#[derive(Data, Default)]
struct Unmarked(bool);

impl Sequential<(), ()> for Unmarked {
    fn apply(&mut self, _: &()) {
        self.0 = true;
    }
}

/// A block without claims compiles, too.
#[spec]
impl Unmarked {}

#[test]
fn an_object_without_a_text_has_no_proof() {
    let error = check_object::<Unmarked, (), ()>(b"").expect_err("it has no `#[pure]`");
    assert!(error.to_string().contains("write `#[pure]` above its `impl Sequential`"), "{error}");
}

#[test]
#[ignore = "slow"]
fn a_compiled_program_has_the_claims_of_its_object() {
    type Service = heardof_algorithms::Replicated<semaphore::Semaphore, semaphore::Op, bool>;
    let registry = heardof::cli::Registry::new().with::<Service>();
    assert!(registry.error().is_none(), "{:?}", registry.error());

    let object = registry.find("semaphore").expect("its claims are an entry");
    assert!(object.machine.algorithm().spec("accounted").is_some());
}

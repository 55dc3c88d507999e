//! Algorithms with components: their proofs, and edits that must prevent them.

use crate::files::{folder, run};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::fs;
use std::path::{Path, PathBuf};

const COMMIT: &str = heardof_algorithms::text("consensus_commit");
const VECTOR: &str = heardof_algorithms::text("vector_voting");
const FAST: &str = heardof_algorithms::text("one_step_consensus");
const LAYERED: &str = include_str!("../../../../testdata/components/layered.rs");
const NESTED: &str = include_str!("../../../../testdata/components/nested.rs");
const KING: &str = include_str!("../../../../testdata/components/king.rs");
const CHAPTER: &str = include_str!("../../../../docs/book/src/components.md");

const GOOD_ROUND: &str = "ho.kernel().contains(&ho.coordinator()) && 2 * ho.min_len() > ho.n()";
const UNIFORM_ROUND: &str = "ho.uniform() && 3 * ho.min_len() > 2 * ho.n()";
const DECIDE: &str = "p.decision = agreed(p);";
const PROCESS: &str = "type Input = bool;";
const SPEC: &str = "impl ConsensusCommit {";
const OWN_MODULE: (&str, &str) = ("use heardof_algorithms::", "mod inner;\nuse inner::");
/// For wrong algorithms. The time-out also limits the search for violating runs.
const PROVE: &str = "prove p.rs --timeout 3s";

type Edits<'a> = &'a [(&'a str, &'a str)];

fn has_solver() -> bool {
    locate(&Choice::Z3).map_err(not_tested).is_ok()
}

fn edited(source: &str, edits: Edits<'_>) -> String {
    edits.iter().fold(source.into(), |text: String, (old, new)| {
        assert!(text.contains(old), "the source has no `{old}`");
        text.replace(old, new)
    })
}

/// A new folder with the edited source in `p.rs`.
fn project(name: &str, source: &str, edits: Edits<'_>) -> PathBuf {
    let here = folder(&format!("components_{name}"));
    fs::write(here.join("p.rs"), edited(source, edits)).expect("the folder is writable");
    here
}

/// Atomic commit over an edited copy of its consensus.
fn with_inner(name: &str, outer: Edits<'_>, inner: Edits<'_>) -> PathBuf {
    let here = project(name, COMMIT, &[&[OWN_MODULE], outer].concat());
    let inner = edited(heardof_algorithms::text("short_last_voting"), inner);
    fs::write(here.join("inner.rs"), inner).expect("the folder is writable");
    here
}

fn expect(here: &Path, line: &str, code: i32, text: &str) {
    let (found, printed) = run(here, line, "");
    let command = format!("cd {} && heardof {line}", here.display());
    assert!(found == Some(code) && printed.contains(text), "{command}: {found:?}\n{printed}");
}

#[test]
fn every_form_is_checked() {
    expect(&project("check", COMMIT, &[]), "check p.rs -n 2", 0, "termination, follows");
    expect(&project("direct", LAYERED, &[]), "check p.rs:upper -n 2", 0, "holds: held");

    let here = project("nested", NESTED, &[]);
    expect(&here, "check p.rs:nested -n 1", 0, "holds: in_phase");
    expect(&here, "check p.rs:nested@clocks@each -n 1", 0, "holds: counts");
    expect(&here, "check p.rs:nested@clock", 2, "write p.rs:nested@clocks");
}

#[test]
fn a_requirement_cannot_have_the_name_of_a_clause_of_the_contract() {
    if !has_solver() {
        return;
    }
    let claim = "#[property] pub fn input_stays(_: &System<Self>) -> bool { true } #[liveness";
    let here = with_inner("clause", &[], &[]);
    let inner = heardof_algorithms::text("short_last_voting").replacen("#[liveness", claim, 1);
    fs::write(here.join("inner.rs"), inner).expect("the folder is writable");
    expect(&here, PROVE, 2, "two requirements are called");
}

#[test]
#[ignore = "slow"]
fn a_counterexample_names_the_fields_of_a_component() {
    let here = project("fields", COMMIT, &[("        p.proposal\n", "        p.vote\n")]);
    expect(&here, "check p.rs -n 2", 1, "consensus.decision: Some(true)");
}

#[test]
#[ignore = "slow"]
fn a_long_lived_layer_keeps_synchrony_among_liars() {
    let line = "simulate p.rs -n 5 --param f=1 --seeds 3 --instances 2 --faults forge";
    expect(&project("king", KING, &[]), line, 0, "long-lived");
}

#[test]
#[ignore = "slow"]
fn certificates_include_those_of_the_component() {
    if !has_solver() {
        return;
    }
    let here = project("certify", COMMIT, &[]);
    let assumed = "assumed of it: agreement, validity, irrevocability, termination";
    expect(&here, "prove p.rs --certificates proofs", 0, assumed);
    expect(&here, "certify proofs p.rs --complete", 0, assumed);

    let inner = here.join("proofs/consensus_commit@consensus.initial_anchored.cert");
    fs::remove_file(inner).expect("the component has this certificate");
    let withheld = "`agreement`: UNKNOWN: its proof assumes `consensus_commit@consensus`";
    expect(&here, "certify proofs p.rs --complete", 3, withheld);
}

#[test]
#[ignore = "slow"]
fn other_compositions_are_proved() {
    if !has_solver() {
        return;
    }
    let exchanged = [("ShortLastVoting", "OneThirdRule"), (GOOD_ROUND, UNIFORM_ROUND)];
    expect(&project("exchanged", COMMIT, &exchanged), "prove p.rs", 0, "(one_third_rule): proved");
    let example = CHAPTER.split("```rust\n").nth(1).and_then(|text| text.split("\n# ").next());
    let example = example.expect("the chapter has an example");
    expect(
        &project("chapter", example, &[]),
        "prove p.rs",
        0,
        "deadline@consensus (one_third_rule)",
    );
    expect(&project("layered", LAYERED, &[]), "prove p.rs:upper", 0, "all proved");
    expect(&project("deep", NESTED, &[]), "prove p.rs:nested", 0, "nested@clocks (clocks): proved");
}

#[test]
#[ignore = "slow"]
fn wrong_compositions_are_not_proved() {
    if !has_solver() {
        return;
    }
    let update = "Relay::update(&mut p.below, mailbox, ctx);";
    let started = "consensus: Some(ShortLastVoting::init(true, _ctx))";
    #[rustfmt::skip]
    let table: [(&str, &str, Edits<'_>, i32, &str); 11] = [
        ("reset", COMMIT, &[(DECIDE, "if p.vote { p.consensus = None; } p.decision = agreed(p);")], 3, "may change `consensus`"),
        ("overwritten", COMMIT, &[("p.proposal = mailbox.count(|yes| *yes) == ctx.n();", "} else if let Some(c) = &mut p.consensus { c.ts = None;")], 3, "may change `consensus`"),
        ("started", COMMIT, &[("consensus: None", started)], 1, "component/Agree.unstarted is"),
        ("moving_input", COMMIT, &[(DECIDE, "p.decision = agreed(p); p.proposal = false;")], 1, "Agree.input_stays is"),
        ("weaker_liveness", COMMIT, &[("ShortLastVoting", "OneThirdRule")], 1, "requires `Agree.good_round`"),
        ("no_good_phase", COMMIT, &[(GOOD_ROUND, "ho.round() < 2 && ho.min_len() == ho.n()")], 1, "VACUOUS"),
        ("halts", COMMIT, &[(PROCESS, "type Input = bool; fn halted(&self) -> bool { !self.vote }")], 2, "skips the rounds"),
        ("lies", COMMIT, &[(PROCESS, "type Input = bool; fn faults(_: &()) -> Faults { Faults::Value { at_most: 1 } }")], 1, "another fault model"),
        ("mixed_up", VECTOR, &[("p.copies.get(&q)", "p.copies.keys().first().and_then(|k| p.copies.get(k))")], 1, "validity"),
        ("hasty", FAST, &[("3 * mailbox.count(|m| m == v) > 2", "9 * mailbox.count(|m| m == v) > 2"), ("p.x = v.clone();", "")], 1, "inductive/Fast/justified is"),
        ("altered", LAYERED, &[("Relay::send(&p.below, ctx)", "broadcast(())"), (update, "if ctx.is_coordinator() { Relay::update(&mut p.below, mailbox, ctx); }"), ("|| s[i].below.has)", "|| 2 * s.count(|j| s[j].below.has) > s.n())")], 1, "held"),
    ];

    for (name, source, edits, code, text) in table {
        expect(&project(name, source, edits), PROVE, code, text);
    }
}

#[test]
#[ignore = "slow"]
fn termination_needs_a_good_phase_for_each_stage_of_the_component() {
    if !has_solver() {
        return;
    }
    let once = "ho.phase().is_first() && ho.min_len() == ho.n()";
    let here = project("once", COMMIT, &[("ShortLastVoting", "OneThirdRule"), (GOOD_ROUND, once)]);
    expect(&here, "prove p.rs", 3, "no run was found that reaches the good phases");
}

#[test]
#[ignore = "slow"]
fn a_proof_needs_the_component_and_its_assumptions() {
    if !has_solver() {
        return;
    }
    let wrong = with_inner("wrong", &[], &[("p.ts = Some(ctx.phase());", "")]);
    expect(&wrong, PROVE, 1, "UNKNOWN: its proof assumes `consensus_commit@consensus`");

    let table = [
        ("resilience", "n: usize, _q: &()", "n > 2", "n > 1"),
        ("safety", "ho: &HeardOf<Self>", "ho.uniform()", "ho.min_len() > 0"),
        ("initial", "s: &System<Self>", "s.forall_pairs(|i, j| s[i].x == s[j].x)", "s.n() > 0"),
    ];
    for (mark, parameters, required, weaker) in table {
        let with =
            |head, body| format!("{head} #[{mark}] fn needs({parameters}) -> bool {{ {body} }}");
        let head = "impl<V: Value> ShortLastVoting<V> {";
        let here =
            with_inner(mark, &[(SPEC, &with(SPEC, weaker))], &[(head, &with(head, required))]);
        expect(&here, PROVE, 1, "the component requires `Agree.needs`");
    }
}

#[test]
#[ignore = "slow"]
fn mistakes_in_a_declaration_are_errors() {
    let phase = "Chain<(Votes,), RoundsOf<Agree>>";
    #[rustfmt::skip]
    let table: [(Edits<'_>, &str); 12] = [
        (&[(phase, "Chain<(Votes,), (Votes,), RoundsOf<Agree>>")], "joins two lists"),
        (&[("input(p: &ConsensusCommit", "input(p: &ConsensusCommit, ctx: &Context")], "write `fn input(p)`"),
        (&[("bool {\n        p.proposal\n", "u8 { 77 ")], "u8 { 77"),
        (&[(phase, "(Votes, Agree)")], "does not implement `Round<ConsensusCommit>`"),
        (&[(phase, "(Votes, RoundsOf<Agree>)")], "is a list of rounds"),
        (&[(phase, "Chain<RoundsOf<Agree>, RoundsOf<Agree>>")], "shares its field"),
        (&[("(Votes,)", "(Votes, Votes, Votes, Votes, Votes, Votes)")], "the phase has 9 rounds"),
        (&[("&mut p.consensus", "p.vote = true; &mut p.consensus")], "one and the same field"),
        (&[("Algorithm = Underlying", "Algorithm = ConsensusCommit")], "no field of the state"),
        (&[("ShortLastVoting", "LastVoting")], "write `fn parameters`"),
        (&[("ShortLastVoting<bool>", "BenOr"), ("ShortLastVoting", "BenOr")], "has `halted`"),
        (&[("ShortLastVoting", "Hotstuff")], "uses signatures"),
    ];

    for (edits, text) in table {
        expect(&project("mistake", COMMIT, edits), "check p.rs -n 1", 2, text);
    }
}

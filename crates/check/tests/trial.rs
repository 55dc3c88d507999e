//! The execution that can veto a proof, without the prover. It also tests the analysis of growth,
//! with which it shares no code.

use heardof_check::run::search::trial::{Trial, Tried};
use heardof_core::Interpreted;
use heardof_core::context::Coin;
use heardof_core::ir::Algorithm;
use heardof_core::ir::components::with_claimed_contracts;
use heardof_core::ir::growth::{Growth, Sizes};
use heardof_core::typed::Typed;
use std::path::Path;
use std::time::Duration;

const PROBLEMS: &str = include_str!("../../language/src/problems.rs");

/// The least work that `prove` spends.
const BUDGET: Duration = Duration::from_millis(150);

const COUNTERS: &str = "
use heardof::prelude::*;

#[derive(State)]
pub struct P { x: u64, y: u64, signed: i64, given: u64, log: Vec<u64> }

#[process]
impl Process for P {
    type Input = u64;
    type Rounds = (Step,);
    fn init(given: u64, _ctx: &Context) -> Self { Self { x: 2, y: 3, signed: -1, given, log: vec![1] } }
}

pub struct Step;

#[round]
impl Round<P> for Step {
    type Message = u64;
    fn send(p: &P, _ctx: &Context) -> Outbox<u64> { broadcast(p.x) }
    fn update(p: &mut P, mailbox: &Mailbox<u64>, ctx: &Context) { UPDATE }
}

#[spec]
impl P {
    #[invariant]
    fn trivial(s: &System<Self>) -> bool { s.forall(|i| s[i].given == s[i].given) }
}
";

/// The last algorithm of a source.
pub fn read(source: &str) -> Algorithm {
    let load = |_: &Path| Ok(source.as_bytes().to_vec());
    let reading = heardof_reader::read(Path::new("test.rs"), &load, PROBLEMS);
    let mut reading = reading.unwrap_or_else(|error| panic!("{error}\n{source}"));
    assert!(reading.errors.is_empty(), "{:?}\n{source}", reading.errors);
    reading.algorithms.pop().expect("it has an algorithm").algorithm
}

fn counters(update: &str) -> Algorithm {
    read(&COUNTERS.replace("UPDATE", update))
}

/// The sizes of a run, if no number is fast.
fn slow_within(algorithm: &Algorithm) -> Option<Sizes> {
    let typed = Typed::new(algorithm).expect("it has sorts");
    let growth = Growth::of(&typed);
    growth.fast_places().is_empty().then(|| growth.sizes())
}

fn execute(algorithm: &Algorithm, input_bits: u32) -> Tried {
    let trial = Trial { budget: BUDGET, parameters: vec![], input_bits };
    trial.run(&Interpreted::new(with_claimed_contracts(algorithm)))
}

#[test]
fn an_execution_alone_stops_these_false_proofs() {
    for name in [
        "component_input_circle",
        "component_forged_input",
        "contract_drops_operand",
        "backoff_stops_log",
    ] {
        let source = std::fs::read_to_string(format!("../../testdata/verdicts/{name}.rs")).unwrap();
        let tried = execute(&read(&source), u64::BITS);
        assert!(!tried.violations.is_empty(), "{name}: {tried:?}");
    }
}

#[test]
fn an_execution_searches_and_runs_long() {
    let tried = execute(&counters("p.x += 1;"), u64::BITS);

    assert!(tried.violations.is_empty() && tried.errors.is_empty(), "{tried:?}");
    assert!(tried.exhausted.contains(&2), "{tried:?}");
    assert_eq!(tried.long_runs, [300; 4]);
}

#[test]
fn an_execution_tries_the_largest_inputs_that_a_proof_covers() {
    let algorithm = counters("p.x = p.given + 1;");

    assert!(!execute(&algorithm, u64::BITS).violations.is_empty());
    assert!(execute(&algorithm, 60).violations.is_empty());
}

#[test]
fn numbers_are_slow_only_if_they_cannot_overflow() {
    for (update, is_slow) in [
        ("p.x += 1;", true),
        ("p.x = mailbox.values().copied().max().unwrap_or(p.x) + 1;", true),
        ("p.x = (2 * p.x).min(1000);", true),
        ("p.x += p.given;", true),
        ("p.y = p.x * ctx.n() as u64; p.x += 1;", true),
        ("p.x = p.x.saturating_mul(2);", true),
        ("let n = ctx.n() as u64; p.x = (p.x / n + 1) * n + ctx.id().index() as u64;", true),
        ("p.signed = (2 * p.signed).clamp(-100, 100);", true),
        ("p.signed = (2 * p.signed).min(100);", false),
        ("p.x = (p.x / (mailbox.len() as u64 + 1) + 1) * ctx.n() as u64;", false),
        ("let n = ctx.n() as u64; p.x = (p.x / n + p.x) * n;", false),
        ("p.x += (p.given > 0) as u64 * (1 << 40);", false),
        ("p.x *= 2;", false),
        ("p.x += p.x;", false),
        ("p.x += p.x / 1000;", false),
        ("(p.x, p.y) = (p.y, p.x + p.y);", false),
        ("for m in mailbox.values() { p.x += m; }", false),
        ("p.x = mailbox.values().sum();", false),
        ("p.x += 1; p.y += p.x;", false),
        ("p.x += 1 << 40;", false),
        ("p.x = p.x.saturating_mul(2); p.y = p.x + 1;", false),
        ("p.x = p.log.iter().sum(); p.log.push(p.x);", false),
    ] {
        assert_eq!(slow_within(&counters(update)).is_some(), is_slow, "{update}");
    }
}

#[test]
fn the_stated_sizes_are_those_that_matter() {
    let sizes = |update| slow_within(&counters(update)).expect(update);

    assert_eq!(sizes("p.x = p.y;"), Sizes { rounds: None, inputs: None, entries: None });
    assert_eq!(sizes("p.x += 1;"), Sizes { rounds: Some(60), inputs: None, entries: None });

    let Sizes { rounds, inputs, .. } = sizes("p.x += p.given;");
    assert!(rounds >= Some(32) && inputs >= Some(16));
    assert!(rounds.zip(inputs).is_some_and(|(rounds, inputs)| rounds + inputs < 64));
}

#[test]
fn the_stated_sizes_keep_the_input_of_a_component_within_its_own() {
    let outer = read(include_str!("../../../testdata/verdicts/component_scaled_input.rs"));
    let inputs = slow_within(&outer).and_then(|sizes| sizes.inputs);

    // The outer algorithm multiplies by 2^12, and the component by almost 2^30.
    assert!(inputs.is_some_and(|bits| bits + 12 + 30 <= 64), "{inputs:?}");
}

/// Draws the statements of an `update`.
struct Generator(u64);

impl Generator {
    fn pick<'a>(&mut self, choices: &[&'a str]) -> &'a str {
        self.0 = Coin::scramble(self.0);
        choices[self.0 as usize % choices.len()]
    }

    fn number(&mut self, depth: usize) -> String {
        if depth == 0 {
            let leaves = ["p.x", "p.y", "p.given", "3u64", "(ctx.n() as u64)", "p.log[0]"];
            return self.pick(&leaves).into();
        }

        let form = self.pick(&[
            "A",
            "(A + B)",
            "(A * B)",
            "(A / 2)",
            "((A / ctx.n() as u64 + B) * ctx.n() as u64)",
            "(A % 1000)",
            "A.min(B)",
            "A.max(B)",
            "A.saturating_sub(B)",
            "A.saturating_add(B)",
            "(if A > 9 { B } else { 1u64 })",
            "mailbox.values().fold(A, |all, m| all.max(*m))",
            "mailbox.values().fold(A, |all, _| all + B)",
            "mailbox.values().map(|m| *m.min(&A)).sum::<u64>()",
        ]);
        form.replace('A', &self.number(depth - 1)).replace('B', &self.number(depth - 1))
    }

    fn statement(&mut self) -> String {
        let form = self.pick(&[
            "p.x = N;",
            "p.y = N;",
            "p.log = vec![N];",
            "for _ in mailbox.values() { p.y = N; }",
        ]);
        form.replace('N', &self.number(2))
    }
}

#[test]
#[ignore = "slow"]
fn no_execution_overflows_a_slow_number() {
    let mut slow = 0;
    let mut overflows = 0;
    for seed in 0..120 {
        let mut generator = Generator(seed);
        let update = generator.statement() + &generator.statement();
        let algorithm = counters(&update);

        if let Some(sizes) = slow_within(&algorithm) {
            let tried = execute(&algorithm, sizes.inputs.unwrap_or(u64::BITS));
            assert!(tried.violations.is_empty(), "{update}: {sizes:?}");
            slow += 1;
        } else {
            overflows += execute(&algorithm, 16).violations.len().min(1);
        }
    }
    assert!(slow >= 30 && overflows >= 15, "{slow} are slow, {overflows} overflow");
}

#[test]
fn a_process_that_late_messages_block_is_a_deadlock() {
    let source = include_str!("../../../testdata/verdicts/coverage/late_quorum_blocks.rs");
    let has_deadlock = |source: &str| {
        let trial = Trial { budget: BUDGET, parameters: vec![], input_bits: u64::BITS };
        trial.run(&Interpreted::new(read(source))).has_deadlock
    };

    assert!(has_deadlock(source));
    assert!(!has_deadlock(&source.replace("Progress::Block", "Progress::Deadline")));
}

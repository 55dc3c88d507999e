//! Native code and text mean the same: every function of every algorithm, compiled and evaluated,
//! on the same arguments. The wrong variants are wrong in both.
//!
//! * For n ≤ 3, with values 0..3, phases 0 and 1, and parameters up to n: `init`, `halted`,
//!   `coordinator` and `faults` on all arguments; `send`, `update` and `ready` on all states,
//!   contexts and mailboxes; specification functions on all arguments that differ in what their
//!   text reads (see [`reads`]), and on random ones for what native code alone might read. A
//!   function of more than [`BUDGET`] arguments is given that many random ones. Outside the deep
//!   tier, the limit is a fifth of that.
//! * The same with `HEARDOF_EXHAUSTIVE=1`, where every function of every algorithm (not of the
//!   wrong variants) is given all of them.
//! * For n = 4, 5 and 7, a million random cases.
//!
//! States and messages with too many values, such as the logs of Raft, are random in all of these.
//!
//! All of it:
//! `HEARDOF_EXHAUSTIVE=1 cargo test --release -p heardof-catalogue --features every-algorithm
//! --test native -- --include-ignored --nocapture`

use crate::cases::{Limits, Pair};
use crate::compiled::{right_machines, wrong_machines};
use crate::space::{Report, run};
use heardof_check::{Options, check};
use heardof_core::Program;
use heardof_core::datum::Bounds;
use heardof_core::ir::{Algorithm, ExprNode};
use heardof_core::machine::{Compiled, Machine};
use heardof_test_support::by_tier;

/// Cases of one function at one size before random ones are taken.
const BUDGET: u64 = 20_000;
/// The same when told to be exhaustive: more than any function has.
const EXHAUSTIVE: u64 = 100_000_000;
/// Random arguments for a specification function, beside those that differ in what it reads.
const BESIDE: u64 = 2_000;

fn evaluator(text: &Algorithm) -> Box<dyn Machine> {
    Box::new(Program::new(text).expect("its sorts fit"))
}

/// Compares, or fails with the mismatch; the same command finds it again.
fn compare(machines: &[&dyn Machine], sizes: &[usize], limits: Limits) -> Report {
    let pairs_of = |n: &usize| {
        machines.iter().map(|m| Pair::new(*m, evaluator(m.algorithm()), *n)).collect::<Vec<_>>()
    };
    let pairs: Vec<Pair<'_>> = sizes.iter().flat_map(pairs_of).collect();
    let cases: Vec<_> = pairs.iter().flat_map(|p| p.cases(limits)).collect();
    run(&cases).unwrap_or_else(|mismatch| {
        panic!("{mismatch}\ncargo test -p heardof-catalogue --test native -- --include-ignored")
    })
}

/// Whether all values of its state and messages can be enumerated: maps are not, and signing keys
/// are too many. The others are compared by [`with_maps`].
fn is_enumerated(machine: &dyn Machine) -> bool {
    let (a, bounds) = (machine.algorithm(), Bounds { n: 1, values: 1, phases: 1, nat: 1 });
    let messages = a.rounds.iter().map(|round| &round.message);
    !a.has_signatures() && messages.chain([&a.state, &a.input]).all(|sort| sort.count(&bounds) > 0)
}

fn enumerated(machines: &[Box<dyn Compiled>]) -> Vec<&dyn Machine> {
    machines.iter().map(|m| &**m as &dyn Machine).filter(|m| is_enumerated(*m)).collect()
}

/// On every state that they reach, with two processes: the same states, after as many rounds,
/// and the same violations.
#[test]
fn with_maps() {
    let mut compared = vec![];
    // The wrong variants with signatures have violations, or no first state, with so few processes.
    let wrong: Vec<_> =
        wrong_machines().into_iter().filter(|m| !m.algorithm().has_signatures()).collect();
    let right = right_machines();
    let all = right.iter().map(|m| (m, true)).chain(wrong.iter().map(|m| (m, false)));
    for (native, is_right) in all.filter(|(m, _)| !is_enumerated(&***m)) {
        let name = &native.algorithm().name;
        let phases = native.algorithm().has_signatures().then_some(2);
        let options = Options { n: Some(1..=2), phases, threads: 1, ..Options::default() };
        let figures = |machine: &dyn Machine| {
            let report =
                check(machine, &options, &|_| ()).unwrap_or_else(|error| panic!("{name}: {error}"));
            let violated = Vec::from_iter(report.violations.iter().map(|v| v.property.clone()));
            assert!(!is_right || violated.is_empty(), "{name}");

            let figures = report
                .figures
                .iter()
                .map(|f| {
                    (f.n, f.parameters.clone(), f.states, f.successors, f.depth, f.good_phases)
                })
                .collect::<Vec<_>>();
            (violated, figures)
        };
        assert_eq!(figures(&**native), figures(&*evaluator(native.algorithm())), "{name}");
        compared.push(name.clone());
    }
    assert!(
        ["vector_consensus", "tendermint"].iter().all(|name| compared.contains(&name.to_string())),
        "{compared:?}"
    );
}

#[test]
#[ignore = "slow"]
fn small_systems() {
    let (right, wrong) = (right_machines(), wrong_machines());
    let exhaustive = std::env::var_os("HEARDOF_EXHAUSTIVE").is_some();
    let budget = by_tier(BUDGET / 5, BUDGET);
    let most = if exhaustive { EXHAUSTIVE } else { budget };
    let mut sampled = vec![];
    for n in 1..=3 {
        for (kind, machines, limit) in [
            ("algorithms", enumerated(&right), most),
            ("wrong variants", enumerated(&wrong), budget),
        ] {
            let read = compare(&machines, &[n], Limits { rounds: limit, read: limit, any: 0 });
            let any = compare(&machines, &[n], Limits { rounds: 1, read: 0, any: BESIDE });
            let (cases, beside, some) = (read.cases, any.cases, read.sampled.len());
            println!(
                "{kind}, n = {n}: {cases} cases and {beside} random ones beside them, no \
                 mismatch; {some} functions with random ones only"
            );
            assert!(cases > 1000);
            if limit == most {
                sampled.extend(read.sampled);
            }
        }
    }
    assert!(!exhaustive || sampled.is_empty(), "more arguments than are enumerated: {sampled:?}");
}

#[test]
#[ignore = "slow"]
fn a_million_random_cases() {
    let right = right_machines();
    let machines = enumerated(&right);
    let functions: usize =
        machines.iter().map(|m| 2 * m.algorithm().rounds.len() + m.algorithm().specs.len()).sum();
    // Some functions have few arguments: a little more for each of the others.
    let each = 1_100_000 / (3 * functions as u64);
    let report = compare(&machines, &[4, 5, 7], Limits { rounds: each, read: 0, any: each });
    println!("{} random cases, no mismatch", report.cases);
    assert!(report.cases >= 1_000_000, "only {}", report.cases);
}

/// The mismatch that is found when the text of an algorithm is changed.
fn mismatch(name: &str, change: impl FnOnce(&mut Algorithm)) -> String {
    let right = right_machines();
    let native: &dyn Machine = &**right
        .iter()
        .find(|m| m.algorithm().name == name)
        .expect("the algorithm is in the sample");
    let mut text = native.algorithm().clone();
    change(&mut text);
    let pair = Pair::new(native, evaluator(&text), 2);
    run(&pair.cases(Limits { rounds: BUDGET, read: BUDGET, any: 0 }))
        .expect_err("a changed text passed as the original")
}

#[test]
fn injected_differences_are_found() {
    fn rename(from: &str, to: &str, f: &mut heardof_core::ir::Function) {
        if let Ok(body) = &mut f.body {
            body.walk_mut(&mut |e| {
                if let ExprNode::Method(name, ..) = &mut e.node
                    && name == from
                {
                    *name = to.into();
                }
            });
        }
    }
    let largest =
        mismatch("one_third_rule", |a| rename("most_often", "max", &mut a.rounds[0].update));
    assert!(
        largest.starts_with("one_third_rule n=2 Exchange::update and ready: native Ok("),
        "{largest}"
    );
    let uniform = mismatch("uniform_voting", |a| {
        let spec = a.specs.iter_mut().find(|s| s.name == "no_split").expect("the predicate");
        rename("intersection", "union", &mut spec.function);
    });
    assert!(
        uniform.starts_with("uniform_voting n=2 no_split: native Ok(false), text Ok(true)"),
        "{uniform}"
    );
    let coin = mismatch("ben_or", |a| rename("coin", "is_coordinator", &mut a.rounds[1].update));
    assert!(coin.starts_with("ben_or n=2 Vote::update and ready: native "), "{coin}");
}

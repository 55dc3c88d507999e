//! What the tests of chains and loops share: a round with a given `update`, compared with the
//! evaluator and with claims about it.

use super::translation::read_source;
use heardof_core::Interpreted;
use heardof_core::ir::Algorithm;
use heardof_core::ir::growth::Growth;
use heardof_core::typed::Typed;
use heardof_prove::condition::{Problem, Uncovered};
use heardof_prove::crosscheck::{Options, cross_check};
use heardof_prove::lower::lower;
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::time::Duration;

/// A claim speaks of the process `i`, its states `o` before and `p` after the round, and the system
/// `old`.
const SOURCE: &str = "
use heardof::prelude::*;
use std::collections::BTreeMap;

#[derive(State)]
pub struct Node { FIELDS }

#[process]
impl Process for Node {
    type Input = Node;
    type Rounds = (Step,);
    fn init(input: Node, _ctx: &Context) -> Self { input }
}

pub struct Step;

#[round]
impl Round<Node> for Step {
    type Message = Node;
    fn send(p: &Node, _ctx: &Context) -> Outbox<Node> { broadcast(p.clone()) }
    fn update(p: &mut Node, mailbox: &Mailbox<Node>, ctx: &Context) { UPDATE }
}

#[spec]
impl Node {
    #[property]
    pub fn right(old: &System<Self>, new: &System<Self>) -> bool { new.forall(|i| { let (o, p) = \
                      (&old[i], &new[i]); RIGHT }) }
    #[property]
    pub fn wrong(old: &System<Self>, new: &System<Self>) -> bool { new.forall(|i| { let (o, p) = \
                      (&old[i], &new[i]); WRONG }) }
}
";

/// The state has those of these fields that a case mentions.
const FIELDS: [(&str, &str); 17] = [
    ("flag", "bool"),
    ("k", "usize"),
    ("j", "usize"),
    ("x", "u64"),
    ("y", "u64"),
    ("byte", "u8"),
    ("signed", "i32"),
    ("found", "Option<usize>"),
    ("best", "Option<u64>"),
    ("who", "Option<Pid>"),
    ("v", "Vec<u64>"),
    ("w", "Vec<u64>"),
    ("set", "Set<u64>"),
    ("peers", "Set<Pid>"),
    ("pairs", "Set<(Pid, u64)>"),
    ("map", "BTreeMap<usize, u64>"),
    ("votes", "BTreeMap<usize, (usize, u64)>"),
];

fn algorithm(update: &str, right: &str, wrong: &str) -> Algorithm {
    let text = format!("{update} {right} {wrong} ");
    let is_mentioned = |name: &str| {
        text.split('.').any(|rest| {
            rest.strip_prefix(name).is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
        })
    };
    let fields: Vec<String> = FIELDS
        .iter()
        .filter(|(name, _)| is_mentioned(name))
        .map(|(name, ty)| format!("pub {name}: {ty}"))
        .collect();
    read_source(
        &SOURCE
            .replace("FIELDS", &fields.join(", "))
            .replace("UPDATE", update)
            .replace("RIGHT", right)
            .replace("WRONG", wrong),
    )
}

/// Removes the conditions about fast numbers, for a test of what else the formulas say.
pub fn ignore_fast_numbers(algorithm: &Algorithm, problem: &mut Problem) {
    let typed = Typed::new(algorithm).expect("it has sorts");
    for place in Growth::of(&typed).fast_places() {
        let names = ["add", "mul"].map(|what| format!(":{what}@{}", place.line));
        problem.conditions.retain(|c| !names.iter().any(|name| c.name.contains(name)));
    }
}

/// Selects the conditions that a test proves.
type Selection = fn(&Algorithm, &mut Problem);

/// The names of the conditions that are not proved, without their places, each with whether it is
/// refuted. The formulas must cover the algorithm, allow the evaluator's steps, and allow no
/// others.
fn unproved(algorithm: &Algorithm, select: Selection) -> Result<Vec<(String, bool)>, String> {
    let mut lowering = lower(algorithm, Duration::MAX);
    if let Some(gap) = lowering.problem.uncovered.first() {
        return Err(format!("not covered: {gap}"));
    }
    let report = cross_check(
        &lowering,
        &Interpreted::new(algorithm.clone()),
        &Options::default().runs(12).exact(),
    );
    let report = report.map_err(|disagreement| disagreement.to_string())?;
    if report.formulas.iter().all(|tally| tally.name != "round Step" || tally.held == 0) {
        return Err(format!("the round was not compared: {report:?}"));
    }

    select(algorithm, &mut lowering.problem);
    let settings =
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(20), threads: 1 };
    let proofs = prove(&lowering.problem, &settings, &|_| ()).map_err(|error| error.to_string())?;
    let open = proofs.iter().filter(|proof| !matches!(proof.verdict, Verdict::Proved(_)));
    let stem = |name: &str| {
        name.split(['@', '.'])
            .next()
            .and_then(|name| name.rsplit(['/', ':']).next())
            .map(String::from)
    };
    let mut open: Vec<_> = open
        .filter_map(|proof| {
            Some((stem(&proof.name)?, matches!(proof.verdict, Verdict::Refuted(_))))
        })
        .collect();
    open.dedup();
    Ok(open)
}

/// Runs all cases, so that one run shows every failure.
fn assert_all<'c>(
    cases: impl Iterator<Item = ([&'c str; 3], Vec<(String, bool)>)>,
    select: Selection,
) {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    let failure = |([update, right, wrong], expected): ([&str; 3], _)| {
        let found = unproved(&algorithm(update, right, wrong), select);
        (found != Ok(expected)).then(|| format!("{update}\n    {found:?}"))
    };
    let failures: Vec<String> = cases.filter_map(failure).collect();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

/// Each case is the body of `update`, which panics at most if a fast number overflows, a claim that
/// is proved, and a claim that is refuted.
pub fn assert_claims(cases: &[[&str; 3]]) {
    assert_all(cases.iter().map(|case| (*case, vec![("wrong".into(), true)])), ignore_fast_numbers);
}

/// Each case is the body of `update`, and the kinds of its obligations that are not proved, each
/// with whether it is refuted.
pub fn assert_obligations(cases: &[(&str, &[(&str, bool)])]) {
    let expected = |open: &[(&str, bool)]| {
        open.iter().map(|(kind, is_refuted)| (kind.to_string(), *is_refuted)).collect()
    };
    assert_all(
        cases.iter().map(|(update, open)| ([*update, "true", "true"], expected(open))),
        |_, _| (),
    );
}

/// Each case is the body of `update`, and a part of the reason why it is not covered at its line.
pub fn assert_not_covered(cases: &[(&str, &str)]) {
    let line = 1 + SOURCE
        .lines()
        .position(|line| line.contains("UPDATE"))
        .expect("the source has a place for it");
    for (update, reason) in cases {
        let problem = lower(&algorithm(update, "true", "true"), Duration::MAX).problem;
        let is_it = |gap: &Uncovered| {
            let gap = gap.to_string();
            gap.contains(reason) && gap.contains(&format!("line {line},"))
        };
        assert!(problem.uncovered.iter().any(is_it), "{update}: {:?}", problem.uncovered);
        assert!(
            !problem.conditions.iter().any(|condition| condition.name.starts_with("property/")),
            "{update}"
        );
    }
}

//! Sequences, maps and sets: each operation agrees with the evaluator, true claims are certified,
//! and false ones are refuted and replayed.

use super::translation::{read, read_source};
use heardof_certify::{SolverProgram, check_condition};
use heardof_core::Interpreted;
use heardof_core::ir::Algorithm;
use heardof_prove::certificate;
use heardof_prove::crosscheck::{Options, cross_check};
use heardof_prove::lower::lower;
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::refutation::{Replay, explain, replay};
use heardof_prove::solver::{Choice, locate};
use heardof_test_support::not_tested;
use std::time::Duration;

/// An algorithm with the fields `a` and `b` of one type. Its round sends `b`. The claim is about
/// the states `old` and `new` of a process.
fn algorithm(field: &str, update: &str, claim: &str) -> Algorithm {
    read_source(&format!(
        "use heardof::prelude::*;
        use std::collections::{{BTreeMap, BTreeSet}};
        #[derive(Data)]
        pub struct Entry {{ pub term: Phase, pub value: Option<u64> }}
        #[derive(Data)]
        pub enum Op {{ Nop, Put(u64, bool) }}
        #[derive(State)]
        #[requests(usize)]
        pub struct P {{ pub a: {field}, pub b: {field}, pub k: usize, pub v: u64, pub q: Pid, pub \
         flag: bool }}
        #[process]
        impl Process for P {{
            type Input = ({field}, {field}, usize, u64, Pid);
            type Rounds = (R,);
            fn init(x: Self::Input, _ctx: &Context<(), usize>) -> Self {{ Self {{ a: x.0, b: x.1, \
         k: x.2, v: x.3, q: x.4, flag: false }} }}
        }}
        pub struct R;
        #[round]
        impl Round<P> for R {{
            type Message = {field};
            fn send(p: &P, _ctx: &Context<(), usize>) -> Outbox<Self::Message> {{ \
         broadcast(p.b.clone()) }}
            fn update(p: &mut P, mailbox: &Mailbox<Self::Message>, ctx: &Context<(), usize>) {{ \
         {update} }}
        }}
        #[spec]
        impl P {{
            #[property]
            fn claim(before: &System<Self>, s: &System<Self>) -> bool {{
                s.forall(|i| {{ let (old, new) = (&before[i], &s[i]); {claim} }})
            }}
        }}"
    ))
}

/// The type of the fields, and the body of `update`.
const MAPS: &[(&str, &str)] = &[
    ("Map<usize, u64>", "p.a.insert(p.k, p.v);"),
    ("Map<usize, u64>", "if p.flag { p.a.remove(&p.k); } else { p.a = Map::new(); }"),
    ("Map<usize, u64>", "p.a = p.b.merge(&p.a); p.k = p.a.len(); p.flag = p.b.is_empty();"),
    (
        "Map<usize, u64>",
        "p.k = p.a.max_key().map_or(0, |k| *k + 1); p.flag = p.a.values().contains(&p.v);",
    ),
    (
        "Map<usize, u64>",
        "p.a.insert(ctx.phase().number(), 1); p.flag = p.b.get(&ctx.phase().number()).is_some();",
    ),
    (
        "Map<usize, u64>",
        "if let Some(k) = ctx.request() { p.a.insert(*k + 1, p.b.get(k).map_or(0, |v| *v)); }",
    ),
    ("Map<u64, bool>", "p.flag = p.a.get(&if p.flag { 0 } else { 1 }).is_some_and(|b| *b);"),
    ("Map<usize, u64>", "p.a = mailbox.merge(|m| m.clone());"),
    (
        "Map<usize, u64>",
        "p.a = Map::on(&p.b.keys(), |k| mailbox.max_by_key(|m| m.get(k).cloned()).and_then(|m| \
         m.get(k)).map_or(0, |v| *v));",
    ),
    (
        "Map<Pid, usize>",
        "if let Some(m) = mailbox.pick(|m| m.get(&p.q).is_some()) { p.a = m.clone(); }",
    ),
    ("Map<Pid, usize>", "if let Some(m) = mailbox.min_by_key(|m| m.len()) { p.a = m.clone(); }"),
    ("Map<Pid, u64>", "p.v = p.a.values().first().map_or(0, |v| *v);"),
    (
        "Map<Pid, usize>",
        "p.k = mailbox.count(|m| *m == p.a); p.q = p.a.max_key().map_or(p.q, |q| *q);",
    ),
    (
        "Map<Phase, Entry>",
        "p.a.insert(ctx.phase(), Entry { term: ctx.phase(), value: if p.flag { Some(p.v) } else { \
         None } });",
    ),
    ("Map<(Pid, bool), Set<Pid>>", "p.a.insert((p.q, p.flag), mailbox.senders());"),
    (
        "Map<Pid, Map<usize, bool>>",
        "if let Some(m) = p.b.get(&p.q) { p.a.insert(ctx.id(), m.clone()); } p.b.remove(&p.q);",
    ),
    ("Option<Map<usize, u64>>", "p.a = if p.flag { None } else { p.b.clone() };"),
    ("Set<usize>", "p.a = p.a.map(|k| *k + 1).union(&p.b); p.k = p.b.first().map_or(0, |k| *k);"),
    ("Set<usize>", "if let Some(all) = mailbox.join(|m| m.clone()) { p.a = all; }"),
    ("Set<Phase>", "p.a.insert(ctx.phase()); p.k = p.a.count(|t| *t < ctx.phase());"),
    ("Set<bool>", "p.a.insert(p.flag); p.k = p.a.len(); p.b = p.b.map(|b| !*b);"),
    ("Set<(Phase, u64)>", "p.a.insert((ctx.phase(), p.v)); p.b.remove(&(ctx.phase(), p.v));"),
    ("Set<(Pid, u64)>", "p.k = p.a.count(|x| x.1 == p.v); p.flag = p.a.is_subset(&p.b);"),
    (
        "Set<(Pid, u64)>",
        "p.a = p.a.intersection(&p.b).union(&Set::of([(p.q, p.v), (ctx.id(), 0)])); p.flag = \
         p.b.is_empty();",
    ),
    (
        "Set<(Pid, u64)>",
        "p.a = p.a.difference(&p.b).filter(|x| x.0 != p.q); p.flag = p.b.any(|x| x.1 < p.v) || \
         p.b.all(|x| x.0 == p.q);",
    ),
    ("Set<(usize, Pid)>", "if let Some(x) = p.a.first() { p.k = x.0; p.q = x.1; }"),
    ("Set<(usize, Pid)>", "if let Some(x) = ctx.choose_from(&p.a) { p.k = x.0; p.q = x.1; }"),
    ("Set<(usize, Pid)>", "if let Some(all) = mailbox.join(|m| m.clone()) { p.a = all; }"),
    (
        "Set<Op>",
        "p.a.insert(if p.flag { Op::Nop } else { Op::Put(p.v, p.k == 0) }); p.flag = \
         p.b.contains(&Op::Nop);",
    ),
    (
        "Set<Entry>",
        "p.a.insert(Entry { term: ctx.phase(), value: if p.flag { Some(p.v) } else { None } });",
    ),
    (
        "(usize, Pid)",
        "p.a = mailbox.max().map_or(p.a, |m| *m); p.flag = p.b < (p.k, ctx.id()); p.k = \
         p.q.index();",
    ),
    ("Pid", "p.a = ctx.coordinator(); p.b = p.b.successor(ctx.n()); p.flag = p.a < p.b;"),
    (
        "Set<Pid>",
        "p.q = p.a.first().map_or(p.q, |q| *q); p.flag = 2 * \
         mailbox.senders().intersection(&p.a).len() > p.a.len();",
    ),
];

const SEQUENCES: &[(&str, &str)] = &[
    ("Vec<u64>", "p.a.push(p.v); p.k = p.b.len();"),
    ("Vec<u64>", "p.v = p.a.get(p.k).map_or(0, |v| *v); p.flag = p.a.last() == p.b.last();"),
    ("Vec<u64>", "p.v = p.a[p.k];"),
    ("Vec<u64>", "p.a[p.k] = p.v;"),
    ("Vec<u64>", "p.a = p.b[p.k..].to_vec();"),
    ("Vec<u64>", "p.a = p.b[1..p.k].to_vec();"),
    ("Vec<u64>", "p.a.truncate(p.k); p.a.extend_from_slice(&p.b);"),
    ("Vec<u64>", "p.flag = p.a.starts_with(&p.b); p.a = vec![p.v, 1, 2]; p.b = vec![p.v; p.k];"),
    ("Vec<u64>", "p.flag = p.a < p.b; if p.a == p.b { p.a.clear(); }"),
    ("Vec<u64>", "if let Some(v) = p.a.pop() { p.v = v; }"),
    ("Vec<u64>", "p.a.insert(p.k, p.v);"),
    ("Vec<u64>", "p.v = p.a.remove(p.k);"),
    ("Vec<u64>", "p.v = p.a.get(ctx.phase().number()).map_or(0, |v| *v);"),
    ("Vec<u64>", "if let Some(m) = mailbox.max() { p.a = m.clone(); }"),
    (
        "Vec<i32>",
        "let k = p.b.last().map_or(0, |k| *k); p.flag = vec![k - (k + 2), k].get(p.k).is_some();",
    ),
    ("Vec<bool>", "if let Some(m) = mailbox.most_often() { p.a = m.clone(); }"),
    (
        "Vec<Entry>",
        "if let Some(m) = mailbox.max_by_key(|m| (m.last().map(|e| e.term), m.len())) { p.a = \
         m.clone(); }",
    ),
    ("Vec<Entry>", "if p.flag { p.a.push(Entry { term: ctx.phase(), value: None }); }"),
    ("Vec<Vec<usize>>", "p.a.push(vec![p.k]); if p.k < p.b.len() { p.b[p.k].push(1); }"),
    ("Vec<Set<Pid>>", "p.a.push(mailbox.senders()); p.k = p.b.last().map_or(0, |set| set.len());"),
    ("Option<Vec<Op>>", "p.a = p.b.clone().filter(|ops| !ops.is_empty());"),
    ("Map<Phase, Vec<u8>>", "p.a.insert(ctx.phase(), vec![255]);"),
    ("[u64; 2]", "p.a[p.k] = p.v; p.b = [p.a[1], p.a[0]];"),
    ("Vec<usize>", "p.q = Pid::new(p.k); p.k = p.a.get(ctx.id().index()).map_or(0, |k| *k);"),
    ("BTreeMap<usize, u64>", "p.flag = p.a.insert(p.k, p.v).is_some();"),
    ("BTreeSet<(usize, bool)>", "p.flag = p.a.remove(&(p.k, p.flag));"),
];

pub fn agree_with_the_evaluator(rows: &[(&str, &str)]) {
    let problem = |(field, update): &(&str, &str)| {
        let algorithm = algorithm(field, update, "old.a == new.b");
        let lowering = lower(&algorithm, Duration::MAX);
        let found = match cross_check(
            &lowering,
            &Interpreted::new(algorithm),
            &Options::default().runs(12).exact(),
        ) {
            _ if !lowering.problem.uncovered.is_empty() => {
                Vec::from_iter(lowering.problem.uncovered.iter().map(ToString::to_string))
                    .join("\n")
            }
            Err(disagreement) => disagreement.to_string(),
            Ok(report)
                if !report.confirms_a_step() || 10 * report.skipped() > report.comparisons() =>
            {
                format!("{report}")
            }
            Ok(_) => return None,
        };
        Some(format!("{field}: {update}\n{found}"))
    };
    let problems: Vec<String> = rows.iter().filter_map(problem).collect();
    assert!(problems.is_empty(), "{}", problems.join("\n\n"));
}

#[test]
#[ignore = "slow"]
fn operations_of_maps_and_sets_agree_with_the_evaluator() {
    agree_with_the_evaluator(MAPS);
}

#[test]
#[ignore = "slow"]
fn operations_of_sequences_agree_with_the_evaluator() {
    agree_with_the_evaluator(SEQUENCES);
}

#[test]
fn collections_that_processes_are_given_agree_with_the_evaluator() {
    let algorithm = read("testdata/translation/given_collections.rs");
    let lowering = lower(&algorithm, Duration::MAX);
    assert_eq!(lowering.problem.uncovered, []);
    let report =
        cross_check(&lowering, &Interpreted::new(algorithm), &Options::default().runs(24).exact());
    assert_eq!(report.unwrap_or_else(|found| panic!("{found}")).not_compared().next(), None);
}

/// The type of the fields, the body of `update`, a claim that is true, and a similar one that is
/// false.
pub type Claims = [(&'static str, &'static str, &'static str, &'static str)];

const OF_MAPS: &Claims = &[
    (
        "Map<usize, u64>",
        "p.a.insert(p.k, p.v);",
        "new.a.get(&old.k) == Some(&old.v)",
        "old.a.keys().all(|k| new.a.get(k) == old.a.get(k))",
    ),
    (
        "Map<Phase, u64>",
        "p.a = p.b.merge(&p.a);",
        "old.a.keys().is_subset(&new.a.keys())",
        "old.a.values().is_subset(&new.a.values())",
    ),
    (
        "Map<usize, u64>",
        "p.k = p.a.max_key().map_or(0, |k| *k);",
        "old.a.keys().all(|k| *k <= new.k)",
        "old.a.get(&new.k).is_some()",
    ),
    (
        "Map<Pid, usize>",
        "p.a = mailbox.merge(|m| m.clone());",
        "new.a.keys().all(|q| s.exists(|j| before[j].b.get(q) == new.a.get(q)))",
        "new.a.is_empty() || s.exists(|j| before[j].b == new.a)",
    ),
    (
        "Set<(Pid, bool)>",
        "p.a.insert((p.q, p.flag));",
        "new.a.contains(&(old.q, old.flag))",
        "new.a.any(|x| x.1)",
    ),
    (
        "Set<Phase>",
        "p.a.insert(ctx.phase());",
        "new.a.contains(&before.phase())",
        "new.a.all(|t| *t <= before.phase())",
    ),
    (
        "(usize, Pid)",
        "p.a = p.a.max(p.b);",
        "old.a <= new.a && (old.a <= old.b) == (new.a == old.b)",
        "old.a.1 <= new.a.1",
    ),
    (
        "Set<usize>",
        "if let Some(k) = ctx.request() { p.a.insert(*k); }",
        "old.a.is_subset(&new.a)",
        "new.a.is_subset(&old.a)",
    ),
    (
        "Map<usize, u64>",
        "p.a.insert(ctx.phase().number(), p.v);",
        "new.a.get(&before.phase().number()).is_some()",
        "new.a.len() == 1",
    ),
    (
        "Pid",
        "p.a = ctx.coordinator();",
        "before.phase().number() >= s.n() || new.a.index() == before.phase().number()",
        "new.a.index() == before.phase().number()",
    ),
    (
        "Pid",
        "p.a = p.b.successor(ctx.n());",
        "new.a > old.b || (new.a.index() == 0 && old.b.index() + 1 == s.n())",
        "new.a > old.b",
    ),
];

const OF_SEQUENCES: &Claims = &[
    (
        "Vec<u64>",
        "p.a.push(p.v);",
        "new.a.starts_with(&old.a) && new.a.last() == Some(&old.v)",
        "new.a.first() == Some(&old.v)",
    ),
    ("Vec<Entry>", "p.a.truncate(p.k);", "old.a.starts_with(&new.a)", "new.a.len() == old.k"),
    (
        "Vec<u64>",
        "if p.k < p.a.len() { p.a[p.k] = p.v; }",
        "new.a.get(old.k).is_none_or(|v| *v == old.v)",
        "new.a.last() == old.a.last()",
    ),
    (
        "Vec<u64>",
        "if p.k <= p.a.len() && p.k <= p.b.len() && p.a[..p.k] == p.b[..p.k] { p.a.truncate(p.k); \
         p.a.extend_from_slice(&p.b[p.k..]); }",
        "new.a == old.a || new.a == old.b",
        "new.a.starts_with(&old.a)",
    ),
    (
        "Vec<Entry>",
        "if let Some(m) = mailbox.max_by_key(|m| m.len()) { p.a = m.clone(); }",
        "new.a == old.a || s.exists(|j| before[j].b == new.a)",
        "new.a == old.a || new.a.len() >= old.b.len()",
    ),
    ("[bool; 2]", "p.a = [p.a[1], p.a[0]];", "new.a[0] == old.a[1]", "new.a == old.a"),
    (
        "Vec<Vec<bool>>",
        "p.a.push(vec![p.flag]);",
        "new.a.last().is_some_and(|row| row.len() == 1)",
        "new.a.last() == Some(&vec![true])",
    ),
];

/// How a false claim fails.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Failure {
    Refuted,
    /// It has a model, but only of an over-approximation.
    WeakSummary,
}

pub fn claims_get_their_verdicts(rows: &Claims, failure: Failure) {
    let checker = match locate(&Choice::Z3) {
        Ok(Choice::At(program)) => SolverProgram::z3(program, 60),
        Ok(_) => SolverProgram::z3("z3", 60),
        Err(error) => return not_tested(error),
    };
    let settings =
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(20), threads: 1 };
    let mut problems = vec![];
    for (field, update, claim, is_true) in
        rows.iter().flat_map(|row| [(row.0, row.1, row.2, true), (row.0, row.1, row.3, false)])
    {
        let algorithm = algorithm(field, update, claim);
        let (problem, mut is_refuted) = (lower(&algorithm, Duration::MAX).problem, false);
        let mut found = Vec::from_iter(problem.uncovered.iter().map(ToString::to_string));
        for (condition, proof) in problem
            .conditions
            .iter()
            .zip(prove(&problem, &settings, &|_| ()).expect("the solver answers"))
        {
            match &proof.verdict {
                Verdict::Proved(_) => {
                    let (asked, certificates) = (
                        certificate::condition(&problem.terms, condition),
                        proof.certificates(condition),
                    );
                    found.extend(
                        certificates
                            .is_empty()
                            .then(|| format!("{} has no certificate", proof.name)),
                    );
                    let rejected = certificates
                        .iter()
                        .filter_map(|(_, text)| check_condition(text, &asked, &checker).err());
                    found.extend(rejected.map(|rejected| format!("{}: {rejected:?}", proof.name)));
                }
                Verdict::Refuted(model) => {
                    is_refuted = true;
                    let replayed = replay(
                        &problem,
                        &Interpreted::new(algorithm.clone()),
                        condition,
                        model,
                        Duration::MAX,
                    );
                    let table =
                        explain(&problem, &algorithm, condition, model, Duration::MAX).table;
                    found.extend(
                        (replayed != Replay::Same || !table[0][1].starts_with('a'))
                            .then(|| format!("{}: {replayed:?} {table:?}", proof.name)),
                    );
                }
                Verdict::Unknown(_)
                    if failure == Failure::WeakSummary && proof.has_weak_summary() =>
                {
                    is_refuted = true
                }
                Verdict::Unknown(why) => found.push(format!("{}: {why}", proof.name)),
            }
        }
        found.extend((is_refuted == is_true).then(|| format!("refuted: {is_refuted}")));
        problems
            .extend(found.into_iter().map(|found| format!("{field}: {update} {claim}\n  {found}")));
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
#[ignore = "slow"]
fn claims_about_maps_and_sets_get_their_verdicts() {
    claims_get_their_verdicts(OF_MAPS, Failure::Refuted);
}

#[test]
#[ignore = "slow"]
fn claims_about_sequences_get_their_verdicts() {
    claims_get_their_verdicts(OF_SEQUENCES, Failure::Refuted);
}

#[test]
fn a_counterexample_shows_what_processes_are_given_as_values() {
    if let Err(error) = locate(&Choice::Z3) {
        return not_tested(error);
    }
    let algorithm = read("testdata/translation/given_collections.rs");
    let mut problem = lower(&algorithm, Duration::MAX).problem;
    problem.conditions.retain(|condition| condition.name == "inductive/Exchange/extends.1");
    let settings =
        Settings { solver: Choice::Z3, seed: 0, timeout: Duration::from_secs(60), threads: 1 };
    let proofs = prove(&problem, &settings, &|_| ()).expect("the solver answers");
    let (condition, Verdict::Refuted(model)) = (&problem.conditions[0], &proofs[0].verdict) else {
        panic!("{:?}", proofs[0].verdict)
    };
    let shown = explain(&problem, &algorithm, condition, model, Duration::MAX);
    assert_eq!(
        shown.table[0][..7],
        ["process", "log", "votes", "seen", "index_of", "input", "request"]
    );
    for name in ["allowed", "Exchange_forged(p"] {
        assert!(
            shown.constants.iter().any(|(of, value)| of.starts_with(name) && value.contains('[')),
            "{:?}",
            shown.constants
        );
    }
    assert_eq!(
        replay(&problem, &Interpreted::new(algorithm), condition, model, Duration::MAX),
        Replay::Same
    );
}

#[test]
fn an_index_out_of_range_is_an_obligation() {
    for (update, obligation) in [
        ("p.v = p.a[p.k];", "index"),
        ("p.a[0] = 1;", "index"),
        ("p.a = p.b[1..].to_vec();", "slice"),
    ] {
        let problem = lower(&algorithm("Vec<u64>", update, "true"), Duration::MAX).problem;
        let prefix = format!("defined/R/update:{obligation}@");
        assert!(
            problem.conditions.iter().any(|condition| condition.name.starts_with(&prefix)),
            "{update}"
        );
    }
}

/// The type of the fields, the body of `update`, the claim, and a part of the reason why it is not
/// covered.
#[test]
fn nested_collections_have_symbols_only_if_they_are_read() {
    // The certificates of the first algorithm rely on that.
    let update = "p.a.insert(mailbox.senders()); p.b = p.a.clone();";
    for (claim, has_symbols) in [("old.k == new.k", false), ("old.a == new.a", true)] {
        let problem = lower(&algorithm("Set<Set<Pid>>", update, claim), Duration::MAX).problem;
        assert_eq!(problem.uncovered, []);
        assert_eq!(problem.terms.find("key_of_a").is_some(), has_symbols, "{claim}");
    }
}

#[test]
fn a_predicate_that_reads_heard_of_sets_through_an_axiom_must_survive_halting() {
    let problem = lower(
        &read_source(
            "use heardof::prelude::*;
        #[derive(State)]
        pub struct P { pub done: bool }
        #[process]
        impl Process for P {
            type Input = ();
            type Rounds = (R,);
            fn init(_: (), _ctx: &Context) -> Self { Self { done: false } }
            fn halted(&self) -> bool { self.done }
        }
        pub struct R;
        #[round]
        impl Round<P> for R {
            type Message = ();
            fn send(_p: &P, _ctx: &Context) -> Outbox<()> { broadcast(()) }
            fn update(p: &mut P, mailbox: &Mailbox<()>, _ctx: &Context) { p.done = mailbox.len() > \
         1; }
        }
        #[spec]
        impl P {
            #[liveness]
            fn good(ho: &HeardOf<Self>) -> bool { ho.forall(|p| ho.of(p).len() / 2 > 0) }
            #[termination]
            fn done(s: &System<Self>) -> bool { s.forall(|i| s[i].done) }
        }",
        ),
        Duration::MAX,
    )
    .problem;
    assert!(
        problem
            .conditions
            .iter()
            .any(|condition| condition.name.starts_with("liveness/halted/R/good"))
    );
}

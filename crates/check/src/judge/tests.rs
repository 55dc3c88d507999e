//! Compares every cache of judge and stepper with plain evaluation, on random rows. The formulas
//! need not hold, so a key that omits something shows as a wrong verdict on some row.

use super::{Judge, evaluated};
use crate::fault::Fault;
use crate::joint::Trouble;
use crate::random::Random;
use crate::run::rules;
use crate::step::{Setting, Stepper};
use crate::text::Facts;
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::{Datum, Pid};
use std::collections::BTreeSet;
use std::path::Path;

const PROBLEMS: &str = include_str!("../../../language/src/problems.rs");
const N: usize = 3;
const ROWS: usize = 300;

/// An algorithm with one round. `s[i].peer` may be a process that does not exist.
fn machine(send: &str, update: &str, spec: &str) -> Interpreted {
    let source = format!(
        "use heardof::prelude::*;
        #[derive(State)]
        pub struct P {{ pub a: u8, pub b: Option<u8>, pub c: bool, pub peer: Pid }}
        #[pure]
        impl P {{
            fn bump(&mut self) {{ self.c = !self.c; }}
            fn rank(&self) -> (Option<u8>, u8) {{ (self.b, self.a) }}
        }}
        #[process]
        impl Process for P {{
            type Input = ();
            type Rounds = (A,);
            fn init(_: (), ctx: &Context) -> Self {{ P {{ a: 0, b: None, c: false, peer: ctx.id() }} }}
        }}
        pub struct A;
        #[round]
        impl Round<P> for A {{
            type Message = u8;
            fn send(p: &P, ctx: &Context) -> Outbox<u8> {{ {send} }}
            fn update(p: &mut P, mailbox: &Mailbox<u8>, ctx: &Context) {{ {update} }}
        }}
        #[spec]
        impl P {{
            {spec}
            #[property]
            pub fn timed(s: &System<Self>) -> bool {{ s.round() < 100 }}
            fn has(s: &System<Self>, i: Pid, a: u8) -> bool {{ s[i].a == a }}
            fn swapped(s: &System<Self>, mut i: Pid) -> bool {{ i = s[i].peer; s[i].c }}
        }}"
    );
    let reading = heardof_reader::read(Path::new("p.rs"), &|_| Ok(source.clone().into()), PROBLEMS);
    let mut reading = reading.expect("the source is given");
    assert!(reading.errors.is_empty(), "{send} {update} {spec}: {:?}", reading.errors);
    Interpreted::new(reading.algorithms.remove(0).algorithm)
}

/// Calls `test` with a stepper that shares results, and one that does not.
fn with_steppers(machine: &Interpreted, test: impl FnOnce([Stepper<'_>; 2])) {
    let sharing = Facts::of(machine.algorithm());
    let mut plain = sharing.clone();
    plain.shares_results = false;
    let (fault, bounds) = (&Fault::default(), &crate::Options::default().bounds(N, 2));
    test([&sharing, &plain].map(|facts| {
        Stepper::new(Setting {
            machine,
            text: machine,
            facts,
            n: N,
            parameters: &Datum::Unit,
            phases: 4,
            fault,
            bounds,
            requests: &[],
            origin: None,
        })
    }));
}

/// Random systems with their rounds. Like neighbours in a search, each differs little from the last.
fn systems() -> Vec<(Vec<Datum>, u32)> {
    let mut random = Random::new(1);
    let mut numbers = [[0; 4]; N];
    let mut system = |k: usize| {
        for _ in 0..2 {
            let field = random.below(4);
            numbers[random.below(N)][field] = random.below([3, 3, 2, N + 1][field]);
        }
        let state = |[a, b, c, peer]: [usize; 4]| {
            let b = b.checked_sub(1).map_or(Datum::NONE, |b| Datum::some(Datum::nat(b)));
            let fields = vec![Datum::nat(a), b, Datum::Bool(c == 1), Datum::Pid(Pid::new(peer))];
            Datum::Struct("P", &["a", "b", "c", "peer"], fields.into())
        };
        (numbers.map(state).to_vec(), (k / 20 % 4) as u32)
    };
    (0..ROWS).map(&mut system).collect()
}

/// The row of a system, and its first states.
fn row(stepper: &mut Stepper<'_>, (states, round): &(Vec<Datum>, u32)) -> (Vec<u32>, Vec<u32>) {
    let (mut row, firsts) = stepper.start(&vec![Datum::Unit; N]).expect("`init` cannot panic");
    for (p, state) in states.iter().enumerate() {
        let local = stepper.locals.number(state.clone());
        row[p] = stepper.proc(firsts[p], local);
    }
    row[N] = *round;
    (row, firsts)
}

#[test]
fn cached_verdicts_are_those_of_the_formula() {
    let of_states = [
        "2 * s.count(|i| s[i].rank() > s[s.coordinator()].rank()) < s.n()",
        "s.forall_pairs(|i, j| s[i].a <= s[j].a || s.exists(|q| s[q].b > s[j].b))",
        "s.forall(|i| s[i].a < 2 || s[s.coordinator()].c)",
        "s.forall_pairs(|i, j| s[i].a < 2 || s[j].b.is_some()) && s.forall_pairs(|i, j| s[i].c || i <= j)",
        "s.exists(|i| s[s[i].peer].c)",
        "s.exists(|i| s[i].peer == i && s.count(|j| s[j].peer == i) > 1)",
        "s.exists(|i| { let l = s[i].peer; s[i].c && s[l].a > s[i].a })",
        "s.exists(|i| if let Some(b) = s[i].b { s.exists(|j| s[j].a == b) } else { false })",
        "s.exists(|i| if let Some(b) = s[i].b && s[i].c { s.forall(|j| s[j].a >= b) } else { false })",
        "{ let mut p = s[s.coordinator()].clone(); p.a = 1; s.exists(|i| s[i].rank() == p.rank()) }",
        "{ let (p, now) = (&s[s.coordinator()], s.phase()); p.c || s.exists(|i| usize::from(s[i].a) == now.number()) }",
        "s.exists(|i| Self::has(s, i, s[s.coordinator()].a) && !Self::has(s, i, 0))",
        "s.exists(|i| Self::swapped(s, i))",
        "s.exists(|i| s[i].b.is_some() && s.exists(|j| s[j].a > s[i].b.unwrap()))",
        "s.count(|i| s[i].a - 1 == 0) < 2",
        "s.exists(|i| s.exists(|j| s.initially(j).peer == s[i].peer && s[i].c))",
        "s.exists(|i| s.initially(i).peer == s[i].peer)",
        "{ let mut sum = 0; for i in s.set(|i| s[i].c).iter() { sum += s[*i].a; } sum < 2 }",
    ];
    let of_steps = [
        "new.forall(|i| old[i].a <= new[i].a)",
        "new.forall(|i| old.exists(|j| old[j].b == new[i].b && i != j) || new[i].c)",
        "old[old.coordinator()].a <= new[new.coordinator()].a",
        "new.exists(|i| (if old[i].c { old } else { new })[i].a == 0)",
    ];

    let of_states = of_states.map(|body| ("s: &System<Self>", body));
    let of_steps = of_steps.map(|body| ("old: &System<Self>, new: &System<Self>", body));
    for (parameters, body) in of_states.into_iter().chain(of_steps) {
        let spec = format!("#[property] pub fn f({parameters}) -> bool {{ {body} }}");
        let machine = machine("silent()", "", &spec);
        with_steppers(&machine, |[mut stepper, _]| {
            let mut judge = Judge::new(&machine);
            let (mut old, firsts) = row(&mut stepper, &systems()[0]);
            judge.begin(stepper.set.facts, &firsts, 0);
            let due = judge.together(0, judge.due(0, |_| true));
            let mut steps = judge.steps(judge.step_properties(0, true));

            let mut verdicts = BTreeSet::new();
            for system in systems() {
                let (mut new, _) = row(&mut stepper, &system);
                let (cached, plain) = if steps.specs.is_empty() {
                    let cached = judge.all_hold(&mut stepper, &due, &new, &firsts).ok();
                    (cached, evaluated(&stepper, 0, (&new, None), &firsts))
                } else {
                    (old[N], new[N]) = (system.1, system.1 + 1);
                    let cached =
                        judge.all_steps_hold(&mut stepper, &mut steps, (&old, &new), &firsts);
                    (cached.ok(), evaluated(&stepper, 0, (&old, Some(&new)), &firsts))
                };
                assert_eq!(cached, plain.ok(), "{body} in {system:?}");
                verdicts.insert(cached);
                old = new;
            }
            assert!(verdicts.contains(&Some(true)) && verdicts.len() > 1, "{body}: {verdicts:?}");
        });
    }
}

/// The successors of a system and the assignments that they cover; `None` if a step is stuck.
type Successors = Option<(BTreeSet<Vec<Datum>>, u128)>;

#[test]
fn shared_outcomes_are_those_of_each_state() {
    let (all, count) = ("broadcast(p.a)", "p.a = mailbox.len() as u8;");
    let of_rounds = [
        (all, "if let Some(m) = mailbox.from(p.peer) { p.b = Some(*m); }"),
        (all, "if p.c { p.a = *mailbox.max().unwrap_or(&0); }"),
        (all, "if ctx.is_coordinator() { p.b = mailbox.min().copied(); }"),
        (all, "p.peer = ctx.id(); if mailbox.is_empty() { p.bump(); }"),
        (all, "let mut q = p.clone(); q.b = Some(p.a); if mailbox.len() == 1 { *p = q; }"),
        (all, "if ctx.phase().number() == mailbox.len() { p.c = p.b.is_some(); }"),
        ("if p.c { to(ctx.coordinator(), p.a) } else { silent() }", count),
        ("to(ctx.id(), ctx.round() as u8)", "p.b = mailbox.max().copied();"),
        ("if ctx.coin() { broadcast(1) } else { silent() }", "p.c = ctx.coin();"),
    ];
    let predicates = [
        "s.count(|i| s[i].c) < 2",
        "ho.forall(|i| s[i].c || ho.of(i).contains(&s[i].peer))",
        "{ let c = ho.coordinator(); 2 * ho.count(|i| ho.of(i).contains(&c) && s[i].rank() <= s[c].rank()) > ho.n() }",
        "ho.forall_pairs(|i, j| s[i].a != s[j].a || ho.of(i).len() == ho.of(j).len())",
        "s.set(|i| s[i].b.is_some()).is_subset(&ho.kernel())",
        "s.forall(|l| ho.of(l).count(|i| s[*i].a >= s[l].a) > 1)",
    ];

    let of_predicates = predicates.map(|body| {
        (
            all,
            count,
            format!(
                "#[safety] pub fn f(s: &System<Self>, ho: &HeardOf<Self>) -> bool {{ {body} }}"
            ),
        )
    });
    let of_rounds = of_rounds.map(|(send, update)| (send, update, String::new()));
    for (send, update, spec) in of_rounds.into_iter().chain(of_predicates) {
        let machine = machine(send, update, &spec);
        with_steppers(&machine, |mut steppers| {
            let rules = [0, 1].map(|_| rules(&machine, None, 0).expect("it is supported"));
            let mut distinct = BTreeSet::new();
            for system in systems().into_iter().step_by(if spec.is_empty() { 1 } else { 3 }) {
                let [shared, plain] = [0, 1].map(|k| -> Successors {
                    let stepper = &mut steppers[k];
                    let (row, firsts) = row(stepper, &system);
                    let mut rows = vec![];
                    let emit = &mut |next: &[u32], _: &[u32]| rows.push(next.to_vec());
                    let covered: Result<_, Trouble> =
                        stepper.successors(&row, &firsts, &rules[k][0], emit);
                    let systems = rows.iter().map(|next| stepper.system(next, &firsts).now);
                    Some((systems.collect(), covered.ok()?.assignments))
                });
                assert_eq!(shared, plain, "{send} {update} {spec} in {system:?}");
                distinct.insert(shared);
            }
            assert!(distinct.len() > 10, "{send} {update} {spec}");
        });
    }
}

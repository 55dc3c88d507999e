//! Random replicated objects of two processes. `check` has to agree with `heardof-linear` on the
//! explicit histories of all runs, and the properties of `AtomicRegister` have to imply its verdict.

use heardof_check::{Options, check};
use heardof_core::machine::{Interpreted, Machine, Moment};
use heardof_core::{Datum, Mailbox, Phase, Pid, Value};
use heardof_linear::{Object, Operation, broken};
use heardof_sim::Chance;
use heardof_test_support::by_tier;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

const PROBLEMS: &str = include_str!("../../../../../crates/language/src/problems.rs");
const ROUNDS: usize = 4;

/// A write of a value, or a read.
type Request = Option<bool>;

/// Each `«right¦other¦..»` is a choice.
const TEMPLATE: &str = "
use heardof::prelude::*;
type Entry = ((u64, Pid, u64), bool);
type Ctx = Context<(), Option<bool>>;
#[derive(State)]
#[requests(Option<bool>)]
pub struct P {
    pub stored: Entry, pub op: Option<Option<bool>>, pub seen: Option<Entry>,
    pub result: Option<bool>, pub last: Option<(u64, Pid, u64)>, pub log: Map<u64, bool>,
}
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (R,);
    fn init(_: (), _: &Ctx) -> Self {
        let stored = ((0, Pid::new(0), 0), false);
        Self { stored, op: None, seen: None, result: None, last: None, log: Map::new() }
    }
}
pub struct R;
#[round]
impl Round<P> for R {
    type Message = Entry;
    fn send(p: &P, _: &Ctx) -> Outbox<Entry> { broadcast(p.stored) }
    fn update(p: &mut P, mailbox: &Mailbox<Entry>, ctx: &Ctx) {
        let first = ctx.id().index() == 0;
        let peer = mailbox.get(Pid::new(1 - ctx.id().index())).copied();
        if let Some(new) = peer && «new > p.stored¦true¦new > p.stored && first¦new.1» {
            p.stored = new;
        }
        p.result = None;
        if let Some(seen) = p.seen {
            if «true¦peer.is_some()¦peer >= Some(seen)¦p.op == Some(None) || first» {
                let entry = «seen¦seen¦if p.op == Some(None) { p.stored } else { seen }¦p.stored»;
                p.result = Some(entry.1);
                p.last = «Some(entry.0)¦Some(p.stored.0)¦p.last.or(Some(entry.0))»;
            }
            if p.result.is_some() || «true¦false¦first» { p.op = None; p.seen = None; }
        }
        if let Some(&op) = ctx.request()
            && «(p.op.is_none() && p.result.is_none())¦p.op.is_none()¦(p.op != Some(op))»
            && «peer.is_some()¦(peer.is_some() || op.is_none())¦(peer.is_some() || op.is_some())»
            && «(first || op != Some(true))¦(first == op.is_some())¦(op != Some(first))»
        {
            p.op = Some(op);
            p.seen = Some(p.stored);
            if let Some(value) = op {
                let position = «p.stored.0.0 + 1¦p.log.len() as u64 + 1¦p.stored.0.0.max(1)»;
                let entry = ((position, ctx.id(), position), value);
                p.log.insert(position, value);
                p.seen = Some(entry);
                p.stored = «entry¦p.stored.max(entry)¦if first { entry } else { p.stored }»;
            }
        }
    }
}
#[pure]
impl Linearizable for P {
    type Object = bool;
    type Answer = bool;
    fn initial_object() -> bool { false }
    fn execute(old: &bool, op: &Option<bool>) -> (bool, bool) {
        (op.map_or(*old, |value| value != (TOGGLES && *old)), op.unwrap_or(*old))
    }
    fn pending(&self) -> Option<Option<bool>> { self.op }
    fn answer(&self, next: &Self) -> Option<bool> { next.result }
}
#[pure]
impl AtomicRegister for P {
    fn write_of(value: &bool) -> Option<bool> { Some(*value) }
    fn writes(&self) -> &Map<u64, bool> { &self.log }
    fn writing(&self) -> Option<u64> { self.seen.filter(|_| self.op != Some(None)).map(|e| e.0.2) }
    fn position_of(_: &System<Self>, _: Pid, number: u64) -> Option<u64> { Some(number) }
    fn version_of(s: &System<Self>, i: Pid) -> Option<(u64, Pid, u64)> {
        s[i].seen.map(|e| e.0).filter(|_| «true¦false»)
    }
    fn returned_to(s: &System<Self>, i: Pid) -> Option<(u64, Pid, u64)> { s[i].last }
}
#[spec(Linearizable, AtomicRegister)]
impl P {}
";

fn source(toggles: bool, mut choose: impl FnMut(&[&'static str]) -> &'static str) -> String {
    let parts = TEMPLATE.split(['«', '»']).map(|part| choose(&Vec::from_iter(part.split('¦'))));
    String::from_iter(parts).replace("TOGGLES", &toggles.to_string())
}

/// An operation of an explicit history.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Call {
    request: Request,
    started: u64,
    answered: Option<(u64, bool)>,
}

/// A call in the order of its process, which rounds alone do not give.
#[derive(PartialEq)]
struct Sequenced {
    call: Call,
    process: usize,
    earlier_answers: usize,
    toggles: bool,
}

impl Object for Sequenced {
    type Input = Sequenced;
    type Output = Option<bool>;
    /// The value, and how many answered calls of each process have taken effect.
    type State = (bool, [usize; 2]);

    fn step(&(old, mut done): &Self::State, input: &Sequenced) -> (Self::State, Option<bool>) {
        let Sequenced { call, process, earlier_answers, toggles } = *input;
        if done[process] < earlier_answers {
            return ((old, done), None);
        }

        done[process] += usize::from(call.answered.is_some());
        let new = call.request.map_or(old, |value| value != (toggles && old));
        ((new, done), Some(call.request.unwrap_or(old)))
    }
}

fn is_linearizable(calls: [&Vec<Call>; 2], toggles: bool) -> bool {
    let mut history: Vec<Operation<Sequenced>> = vec![];
    for (process, calls) in calls.into_iter().enumerate() {
        for (k, call) in calls.iter().copied().enumerate() {
            let earlier_answers = calls[..k].iter().filter(|it| it.answered.is_some()).count();
            let input = Sequenced { call, process, earlier_answers, toggles };
            let returned = call.answered.map(|(round, answer)| (round, Some(answer)));
            history.push(Operation { key: 0, input, called: call.started, returned });
        }
    }
    broken(&history).is_none()
}

/// The state of a process, and all its calls.
type Local = (Datum, Vec<Call>);

fn moment(p: usize, round: usize, request: Option<&Datum>) -> Moment<'_> {
    Moment {
        id: Pid::new(p),
        n: 2,
        round,
        phase: Phase::new(round),
        coordinator: Pid::new(0),
        parameters: &Datum::Unit,
        coin: false,
        request,
        drew: false.into(),
    }
}

fn field<T: Value>(state: &Datum, name: &str) -> T {
    state.field(name).and_then(T::from_datum).expect("the template has this field")
}

/// What a round can make of process `p`, whose peer sends `message`.
fn outcomes(
    machine: &Interpreted,
    p: usize,
    round: usize,
    (old, calls): &Local,
    message: &Datum,
) -> BTreeSet<Local> {
    let mut all = BTreeSet::new();
    for mailbox in [Mailbox::default(), Mailbox::from_iter([(Pid::new(1 - p), message.clone())])] {
        let update = |request: Option<Request>| {
            let request = request.as_ref().map(Request::to_datum);
            machine
                .update(0, old, &mailbox, &moment(p, round, request.as_ref()))
                .expect("it does not panic")
        };
        let unasked = update(None);

        for request in [None, Some(None), Some(Some(false)), Some(Some(true))] {
            let new = update(request);

            let mut calls = calls.clone();
            let result: Option<bool> = field(&new, "result");
            if let Some(answer) = result {
                calls.last_mut().expect("a call is open").answered = Some((round as u64, answer));
            }
            // A request may equal the call that this round abandons, so `old` does not show it.
            if let Some(request) = request
                && new.field("op") != unasked.field("op")
            {
                calls.push(Call { request, started: round as u64, answered: None });
            }
            all.insert((new, calls));
        }
    }
    all
}

/// The fewest rounds of a run whose history is not linearizable.
fn shortest_violation(machine: &Interpreted, toggles: bool) -> Option<usize> {
    let first = |p| machine.init(&Datum::Unit, &moment(p, 0, None)).expect("it does not panic");
    let mut locals: Vec<Local> = vec![(first(0), vec![]), (first(1), vec![])];
    let mut systems = BTreeSet::from([[0, 1]]);

    for round in 0..ROUNDS {
        let mut known = BTreeMap::new();
        for system in std::mem::take(&mut systems) {
            let [left, right] = [0, 1].map(|p| {
                let message = locals[system[1 - p]].0.field("stored").expect("a field").clone();
                let numbers = known.entry((system[p], message.clone())).or_insert_with(|| {
                    let start = locals.len();
                    locals.extend(outcomes(machine, p, round, &locals[system[p]], &message));
                    start..locals.len()
                });
                numbers.clone()
            });
            systems.extend(left.flat_map(|a| right.clone().map(move |b| [a, b])));
        }

        let histories =
            BTreeSet::from_iter(systems.iter().map(|system| system.map(|k| &locals[k].1)));
        if !histories.into_iter().all(|calls| is_linearizable(calls, toggles)) {
            return Some(round + 1);
        }
    }
    None
}

/// Compares `check` with the explicit histories. Returns whether the object is linearizable, and
/// whether it is ordered.
fn compare(source: &str, toggles: bool) -> (bool, bool) {
    let load = |_: &Path| Ok(source.as_bytes().to_vec());
    let mut reading =
        heardof_reader::read(Path::new("p.rs"), &load, PROBLEMS).expect("it is in memory");
    assert!(reading.errors.is_empty(), "{:?} in {source}", reading.errors);
    let machine = Interpreted::new(reading.algorithms.remove(0).algorithm);

    let options =
        Options { n: Some(2..=2), phases: Some(ROUNDS), threads: 1, ..Options::default() };
    let report = check(&machine, &options, &|_| {}).expect("the checker covers it");
    let shortest = |is_history: bool| {
        let found =
            report.violations.iter().filter(|it| (it.property == "linearizable") == is_history);
        found.map(|it| it.run.rounds.len()).min()
    };

    let [history, order] = [true, false].map(shortest);
    assert_eq!(history, shortest_violation(&machine, toggles), "{source}");
    assert!(history.is_none() || order.is_some() && order <= history, "{source}");
    (history.is_none(), order.is_none())
}

#[test]
#[ignore = "slow"]
fn a_write_that_replaces_an_equal_one_is_a_second_call() {
    let wanted = [
        "peer >= Some(seen)",
        "if p.op == Some(None) { p.stored } else { seen }",
        "p.op.is_none()",
        "(op != Some(first))",
    ];
    let source = source(false, |options| {
        options.iter().find(|option| wanted.contains(option)).unwrap_or(&options[0])
    });

    let (is_linearizable, _) = compare(&source, false);
    assert!(is_linearizable);
}

#[test]
#[ignore = "slow"]
fn check_agrees_with_explicit_histories_and_an_order_implies_it() {
    let mut chance = Chance::of(1, 0);
    let mut seen = BTreeSet::new();
    let mut verdicts = BTreeMap::new();

    while seen.len() < by_tier(30, 2000) {
        let toggles = chance.permille(100);
        let source = source(toggles, |options| {
            if chance.permille(500) { options[0] } else { *chance.of_these(options) }
        });
        if seen.insert(source.clone()) {
            *verdicts.entry(compare(&source, toggles)).or_insert(0) += 1;
        }
    }

    println!("(linearizable, ordered): {verdicts:?}");
    assert_eq!(verdicts.len(), 3, "{verdicts:?}");
}

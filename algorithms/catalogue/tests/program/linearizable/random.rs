//! Random replicated objects of two processes. `check` has to agree with `heardof-linear` on the
//! explicit histories of all runs. Every run that satisfies the premises of `prove` has to be
//! linearizable, also if a request repeats the pending operation.

use heardof_check::{Options, check};
use heardof_core::ir::calls::with_assertions;
use heardof_core::machine::{Interpreted, Machine, Moment, Subject};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Mailbox, Phase, Pid, Set, Value};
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
    pub is_joined: bool,
}
fn repeats(p: &P, ctx: &Ctx) -> bool { p.op.is_some() && ctx.request().copied() == p.op }
#[process]
impl Process for P {
    type Input = ();
    type Rounds = (R,);
    fn init(_: (), _: &Ctx) -> Self {
        let stored = ((0, Pid::new(0), 0), false);
        let log = Map::new();
        Self { stored, op: None, seen: None, result: None, last: None, log, is_joined: false }
    }
}
pub struct R;
#[round]
impl Round<P> for R {
    type Message = Entry;
    fn send(p: &P, ctx: &Ctx) -> Outbox<Entry> {
        if «false¦repeats(p, ctx)» { silent() } else { broadcast(p.stored) }
    }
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
        } else if repeats(p, ctx) {
            «p.seen = p.seen¦p.is_joined = true¦p.is_joined = first¦p.seen = p.seen.max(peer)»;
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

/// What a round makes of one process.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Outcome {
    local: Local,
    has_sent: bool,
    has_heard: bool,
}

/// The outcomes of process `p`, whose peer sends `message`. A step is left out if `update` panics,
/// which only the assertions of the prover do.
fn outcomes(
    machine: &Interpreted,
    p: usize,
    round: usize,
    (old, calls): &Local,
    message: &Datum,
) -> BTreeSet<Outcome> {
    let peer = Pid::new(1 - p);
    let mut all = BTreeSet::new();
    for mailbox in [Mailbox::default(), Mailbox::from_iter([(peer, message.clone())])] {
        let step = |request: Option<Request>| {
            let request = request.as_ref().map(Request::to_datum);
            let at = moment(p, round, request.as_ref());
            let outbox = machine.send(0, old, &at).expect("it does not panic");
            Some((machine.update(0, old, &mailbox, &at).ok()?, outbox.message_to(peer).is_some()))
        };
        let unasked = step(None);

        for request in [None, Some(None), Some(Some(false)), Some(Some(true))] {
            let asked = step(request);
            let has_effect = asked != unasked;
            let Some((new, has_sent)) = asked else { continue };

            let mut calls = calls.clone();
            let result: Option<bool> = field(&new, "result");
            if let Some(answer) = result {
                calls.last_mut().expect("a call is open").answered = Some((round as u64, answer));
            }
            // A request may equal the pending operation, so the two states need not show it.
            if let Some(request) = request.filter(|_| has_effect && request == field(&new, "op")) {
                calls.push(Call { request, started: round as u64, answered: None });
            }
            all.insert(Outcome { local: (new, calls), has_sent, has_heard: !mailbox.is_empty() });
        }
    }
    all
}

/// Whether a run may take the step between these states of the two processes.
type Filter<'a> = &'a mut dyn FnMut([&Datum; 2], [&Datum; 2]) -> bool;

fn first_states(machine: &Interpreted) -> [Datum; 2] {
    [0, 1].map(|p| machine.init(&Datum::Unit, &moment(p, 0, None)).expect("it does not panic"))
}

/// The fewest rounds of a run whose history is not linearizable.
fn shortest_violation(machine: &Interpreted, toggles: bool, admits: Filter<'_>) -> Option<usize> {
    let first = |state| Outcome { local: (state, vec![]), has_sent: false, has_heard: false };
    let mut all = Vec::from(first_states(machine).map(first));
    let mut systems = BTreeSet::from([[0, 1]]);

    for round in 0..ROUNDS {
        let mut known = BTreeMap::new();
        let mut numbers: BTreeMap<Local, usize> = BTreeMap::new();
        // For each outcome, the first one of this round with the same state and calls.
        let mut same = BTreeMap::new();

        for system in std::mem::take(&mut systems) {
            let [left, right] = [0, 1].map(|p| {
                let message = all[system[1 - p]].local.0.field("stored").expect("a field").clone();
                let range = known.entry((p, system[p], message.clone())).or_insert_with(|| {
                    let start = all.len();
                    for outcome in outcomes(machine, p, round, &all[system[p]].local, &message) {
                        let first = *numbers.entry(outcome.local.clone()).or_insert(all.len());
                        same.insert(all.len(), first);
                        all.push(outcome);
                    }
                    start..all.len()
                });
                range.clone()
            });

            let states = |system: [usize; 2]| system.map(|k| &all[k].local.0);
            let is_delivered = |from: usize, to: usize| all[from].has_sent || !all[to].has_heard;
            for (a, b) in left.flat_map(|a| right.clone().map(move |b| (a, b))) {
                let next = [same[&a], same[&b]];
                if is_delivered(a, b)
                    && is_delivered(b, a)
                    && !systems.contains(&next)
                    && admits(states(system), states(next))
                {
                    systems.insert(next);
                }
            }
        }

        let histories =
            BTreeSet::from_iter(systems.iter().map(|system| system.map(|k| &all[k].local.1)));
        if !histories.into_iter().all(|calls| is_linearizable(calls, toggles)) {
            return Some(round + 1);
        }
    }
    None
}

/// The same among the runs in which the prover's assertions and all properties hold.
fn shortest_violation_under_premises(written: &Interpreted, toggles: bool) -> Option<usize> {
    let asserted = with_assertions(written.algorithm().clone()).expect("its types fit");
    let machine = Interpreted::new(asserted);
    let order = machine.algorithm().linearization_order().expect("it is a register");

    let specs = machine.algorithm().specs.iter().enumerate();
    let is_premise = |name: &str| name == "linearizable" || order.contains(&name);
    let premises = Vec::from_iter(specs.filter(|(_, it)| is_premise(&it.name)).map(|(k, _)| k));

    let first = first_states(&machine);
    let system = |states: [&Datum; 2]| SystemData {
        now: states.map(Datum::clone).into(),
        first: first.to_vec(),
        round: 0,
        parameters: Datum::Unit,
        kernel: Set::new(),
        byzantine: Set::new(),
    };

    let mut known = BTreeMap::new();
    shortest_violation(&machine, toggles, &mut |old, new| {
        *known.entry([old, new].map(|states| states.map(Datum::clone))).or_insert_with(|| {
            let old = system(old);
            let new = system(new);
            premises.iter().all(|k| machine.holds(*k, Subject::Step(&old, &new)) == Ok(true))
        })
    })
}

/// Compares `check` and the premises with the explicit histories. Returns whether the object is
/// linearizable, and whether it is ordered.
fn compare(source: &str, toggles: bool) -> (bool, bool) {
    let load = |_: &Path| Ok(source.as_bytes().to_vec());
    let mut reading =
        heardof_reader::read(Path::new("p.rs"), &load, PROBLEMS).expect("it is in memory");
    assert!(reading.errors.is_empty(), "{:?} in {source}", reading.errors);
    let machine = Interpreted::new(reading.algorithms.remove(0).algorithm);

    let explicit = shortest_violation(&machine, toggles, &mut |_, _| true);
    let missed = explicit.and_then(|_| shortest_violation_under_premises(&machine, toggles));
    assert_eq!(missed, None, "the premises hold on a run that is not linearizable: {source}");

    let options =
        Options { n: Some(2..=2), phases: Some(ROUNDS), threads: 1, ..Options::default() };
    let report = check(&machine, &options, &|_| {}).expect("the checker covers it");
    let shortest = |is_history: bool| {
        let found =
            report.violations.iter().filter(|it| (it.property == "linearizable") == is_history);
        found.map(|it| it.run.rounds.len()).min()
    };

    let [history, order] = [true, false].map(shortest);
    assert_eq!(history, explicit, "check and the explicit histories differ: {source}");
    (history.is_none(), order.is_none())
}

/// The source with these choices, and otherwise the first ones.
fn with_choices(wanted: &[&str]) -> String {
    source(false, |options| {
        options.iter().find(|option| wanted.contains(option)).unwrap_or(&options[0])
    })
}

#[test]
#[ignore = "slow"]
fn a_write_that_replaces_an_equal_one_is_a_second_call() {
    let source = with_choices(&[
        "peer >= Some(seen)",
        "if p.op == Some(None) { p.stored } else { seen }",
        "p.op.is_none()",
        "(op != Some(first))",
    ]);

    let (is_linearizable, _) = compare(&source, false);
    assert!(is_linearizable);
}

#[test]
#[ignore = "slow"]
fn check_agrees_with_explicit_histories_and_the_premises_imply_them() {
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
    // A few objects are ordered but not linearizable. `compare` has shown that the prover's other
    // premises exclude their runs.
    assert!(verdicts.len() >= 3, "{verdicts:?}");
}

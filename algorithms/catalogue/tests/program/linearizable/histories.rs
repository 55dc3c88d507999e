//! The explicit histories of all runs of two processes. `check` has to agree with `heardof-linear` on
//! them. Every run that satisfies the premises of `prove` has to be linearizable, also if a request
//! repeats the pending operation.
//!
//! A process broadcasts its field `stored`. It keeps its pending operation in `op`, and the answer
//! of the last round in `result`.

use heardof_check::{Options, check};
use heardof_core::ir::calls::{lacks_assertions, with_assertions};
use heardof_core::machine::{Interpreted, Machine, Moment, Subject};
use heardof_core::system::SystemData;
use heardof_core::{Datum, Mailbox, Phase, Pid, Set, Value};
use heardof_linear::{Object, Operation, broken};
use heardof_sim::Chance;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

const PROBLEMS: &str = include_str!("../../../../../crates/language/src/problems.rs");
const ROUNDS: usize = 4;

/// An update with an argument, or a read.
type Request = Option<bool>;

/// A sequential object with one bit.
#[derive(Clone, Copy, PartialEq)]
pub enum Kind {
    Register,
    /// A register in which a write of `true` inverts the bit, and one of `false` keeps it.
    Toggle,
    /// An update inverts or clears the bit. Each answer is the old bit, or `None` for a refusal.
    Fetch,
}

impl Kind {
    /// The new bit and the answer.
    fn execute(self, old: bool, request: Request) -> (bool, bool) {
        let new = request.map_or(old, |value| match self {
            Kind::Register => value,
            Kind::Toggle => value != old,
            Kind::Fetch => value && !old,
        });
        (new, if self == Kind::Fetch { old } else { request.unwrap_or(old) })
    }

    /// The answer of the round that has led to `state`. `Some(None)` is a refusal.
    fn answer(self, state: &Datum) -> Option<Option<bool>> {
        match self {
            Kind::Fetch => field(state, "result"),
            Kind::Register | Kind::Toggle => field::<Option<bool>>(state, "result").map(Some),
        }
    }
}

/// A template with one option for each of its choices `«right¦other¦..»`.
pub fn filled(
    template: &'static str,
    mut choose: impl FnMut(&[&'static str]) -> &'static str,
) -> String {
    template.split(['«', '»']).map(|part| choose(&Vec::from_iter(part.split('¦')))).collect()
}

/// The same with the first option at this rate, and otherwise a random one.
pub fn varied(template: &'static str, permille: u32, chance: &mut Chance) -> String {
    filled(
        template,
        |options| {
            if chance.permille(permille) { options[0] } else { *chance.of_these(options) }
        },
    )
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
    kind: Kind,
}

impl Object for Sequenced {
    type Input = Sequenced;
    type Output = Option<bool>;
    /// The value, and how many answered calls of each process have taken effect.
    type State = (bool, [usize; 2]);

    fn step(&(old, mut done): &Self::State, input: &Sequenced) -> (Self::State, Option<bool>) {
        let Sequenced { call, process, earlier_answers, kind } = *input;
        if done[process] < earlier_answers {
            return ((old, done), None);
        }

        done[process] += usize::from(call.answered.is_some());
        let (new, answer) = kind.execute(old, call.request);
        ((new, done), Some(answer))
    }
}

fn is_linearizable(calls: [&Vec<Call>; 2], kind: Kind) -> bool {
    let mut history: Vec<Operation<Sequenced>> = vec![];
    for (process, calls) in calls.into_iter().enumerate() {
        for (k, call) in calls.iter().copied().enumerate() {
            let earlier_answers = calls[..k].iter().filter(|it| it.answered.is_some()).count();
            let input = Sequenced { call, process, earlier_answers, kind };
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
    kind: Kind,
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
            if let Some(answer) = kind.answer(&new) {
                // A refused call leaves the history.
                let call = calls.pop().expect("a call is open");
                calls.extend(answer.map(|it| Call { answered: Some((round as u64, it)), ..call }));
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
fn shortest_violation(machine: &Interpreted, kind: Kind, admits: Filter<'_>) -> Option<usize> {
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
                    for outcome in
                        outcomes(machine, kind, p, round, &all[system[p]].local, &message)
                    {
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
        if !histories.into_iter().all(|calls| is_linearizable(calls, kind)) {
            return Some(round + 1);
        }
    }
    None
}

/// The same among the runs in which the prover's assertions and all properties hold.
fn shortest_violation_under_premises(written: &Interpreted, kind: Kind) -> Option<usize> {
    let asserted = with_assertions(written.algorithm().clone()).expect("its types fit");
    assert!(!lacks_assertions(&asserted));
    let machine = Interpreted::new(asserted);
    let order = machine.algorithm().linearization_order().expect("it claims an order");

    let specs = machine.algorithm().specs.iter().enumerate();
    let is_premise = |name: &str| name == "linearizable" || order.contains(&name);
    let premises = Vec::from_iter(specs.filter(|(_, it)| is_premise(&it.name)));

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
    shortest_violation(&machine, kind, &mut |old, new| {
        *known.entry([old, new].map(|states| states.map(Datum::clone))).or_insert_with(|| {
            let old = system(old);
            let new = system(new);
            premises.iter().all(|(k, spec)| {
                let holds = |subject| machine.holds(*k, subject) == Ok(true);
                match spec.function.params.len() {
                    1 => holds(Subject::State(&old)) && holds(Subject::State(&new)),
                    _ => holds(Subject::Step(&old, &new)),
                }
            })
        })
    })
}

pub fn read(source: &str) -> Interpreted {
    let load = |_: &Path| Ok(source.as_bytes().to_vec());
    let mut reading =
        heardof_reader::read(Path::new("p.rs"), &load, PROBLEMS).expect("it is in memory");
    assert!(reading.errors.is_empty(), "{:?} in {source}", reading.errors);
    Interpreted::new(reading.algorithms.remove(0).algorithm)
}

/// The fewest rounds in which `check` refutes `linearizable`, and a property of the order.
pub fn refuted(machine: &Interpreted) -> [Option<usize>; 2] {
    let options =
        Options { n: Some(2..=2), phases: Some(ROUNDS), threads: 1, ..Options::default() };
    let report = check(machine, &options, &|_| {}).expect("the checker covers it");

    [true, false].map(|is_history| {
        let found =
            report.violations.iter().filter(|it| (it.property == "linearizable") == is_history);
        found.map(|it| it.run.rounds.len()).min()
    })
}

/// Compares `check` and the premises with the explicit histories. Returns whether the object is
/// linearizable, and whether it is ordered.
pub fn compare(source: &str, kind: Kind) -> (bool, bool) {
    let machine = read(source);

    let explicit = shortest_violation(&machine, kind, &mut |_, _| true);
    let missed = explicit.and_then(|_| shortest_violation_under_premises(&machine, kind));
    assert_eq!(missed, None, "the premises hold on a run that is not linearizable: {source}");

    let [history, order] = refuted(&machine);
    assert_eq!(history, explicit, "check and the explicit histories differ: {source}");
    (history.is_none(), order.is_none())
}

//! Executes every run of a design as the book describes it, with the functions as they are written.
//!
//! It shares only the evaluator with the tools. A round is one step, and the restarts after it are
//! another. Example: a process decides in a round and forgets that in its restart, so the second
//! step violates irrevocability.

use super::design::Design;
use super::log::{Event, Log};
use heardof_core::machine::{Moment, Subject};
use heardof_core::mailbox::Tape;
use heardof_core::system::SystemData;
use heardof_core::{Bounds, Datum, Machine, Mailbox, Phase, Pid, Set};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The number of processes.
pub(super) const N: usize = 2;
/// The name under which a panic of a round is reported.
pub(super) const STUCK: &str = "stuck";

const MAX_ROUNDS: usize = 6;
/// No further round is executed from more runs.
const MAX_RUNS: usize = 1_200;

/// What all runs of some length show.
#[derive(Default, Debug)]
pub(super) struct Observation {
    pub(super) rounds: usize,
    /// The length of the shortest run that violates each claim.
    pub(super) violated: BTreeMap<String, usize>,
    /// Some process works on an operation that it was not asked for.
    pub(super) has_invention: bool,
    pub(super) has_succession: bool,
    /// The variants of the operations that were answered.
    pub(super) answered: BTreeSet<&'static str>,
    pub(super) restarted: BTreeSet<Pid>,
}

/// All that the future of a run depends on.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Run {
    states: Vec<Datum>,
    /// What each process has broadcast, if messages may be late.
    sent: Vec<BTreeSet<Datum>>,
    log: Log,
}

/// A state of one process after a round or a restart, and what its clients have seen.
type Outcome = (Datum, Vec<Event>);

/// The same for all processes.
type Joint = (Vec<Datum>, Vec<(Pid, Event)>);

/// A process, its state, and the messages that each sender may deliver.
type Situation = (Pid, Datum, Vec<BTreeSet<Datum>>);

pub(super) struct Observer<'a> {
    design: &'a Design,
    machine: &'a dyn Machine,
    parameters: Datum,
    requests: Vec<Datum>,
    outcomes: BTreeMap<Situation, Vec<Outcome>>,
    judged_logs: BTreeSet<Log>,
    seen: Observation,
}

impl<'a> Observer<'a> {
    pub(super) fn observe(design: &'a Design, machine: &'a dyn Machine) -> Observation {
        let algorithm = machine.algorithm();
        let bounds = Bounds { n: N, values: 2, phases: 1, nat: N };
        let roles = algorithm.parameters.as_roles().map(|role| role.enumerate(&bounds));
        let mut observer = Observer {
            design,
            machine,
            parameters: roles.map_or(Datum::Unit, |roles| algorithm.parameters.assigning(&roles)),
            requests: algorithm.request.enumerate(&bounds),
            outcomes: BTreeMap::new(),
            judged_logs: BTreeSet::new(),
            seen: Observation::default(),
        };

        let init =
            |p| machine.init(&Datum::Unit, &observer.moment(p, None)).expect("it is a default");
        let states = Pid::all(N).map(init).collect();
        let first = Run { states, sent: vec![BTreeSet::new(); N], log: Log::default() };

        let mut runs = BTreeSet::from([first]);
        while observer.seen.rounds < MAX_ROUNDS && runs.len() <= MAX_RUNS {
            observer.seen.rounds += 1;
            runs = runs.iter().flat_map(|run| observer.successors(run)).collect();
        }
        observer.seen
    }

    /// No design reads the time.
    fn moment<'m>(&'m self, id: Pid, request: Option<&'m Datum>) -> Moment<'m> {
        Moment {
            id,
            n: N,
            round: 0,
            phase: Phase::new(0),
            coordinator: Pid::new(0),
            parameters: &self.parameters,
            coin: false,
            request,
            drew: false.into(),
        }
    }

    fn system(&self, states: &[Datum]) -> SystemData {
        SystemData {
            now: states.to_vec(),
            first: states.to_vec(),
            round: 0,
            parameters: self.parameters.clone(),
            kernel: Pid::all(N).collect(),
            byzantine: Set::new(),
        }
    }

    fn violates(&mut self, name: &str) {
        self.seen.violated.entry(name.into()).or_insert(self.seen.rounds);
    }

    fn has_halted(&self, state: &Datum) -> bool {
        self.machine.halted(state).expect("`halted` cannot panic")
    }

    /// The runs that are longer by a round and its restarts.
    fn successors(&mut self, run: &Run) -> Vec<Run> {
        let mut offered = run.sent.clone();
        for (q, state) in Pid::all(N).zip(&run.states).filter(|(_, it)| !self.has_halted(it)) {
            let outbox =
                self.machine.send(0, state, &self.moment(q, None)).expect("it cannot panic");
            offered[q.index()].extend(outbox.message_to(q).cloned());
        }
        let sent = if self.design.has_late_messages { &offered } else { &run.sent };

        let options = Vec::from_iter(Pid::all(N).map(|p| self.round(p, run, &offered)));
        let mut successors = vec![];
        for (between, events) in combinations(&options) {
            self.judge_step(&run.states, &between, false);
            for (states, lost) in self.restarts(&between) {
                let log = run.log.with_round([events.clone(), lost].concat());
                self.judge_log(&log);
                successors.push(Run { states, sent: sent.clone(), log });
            }
        }
        successors
    }

    /// What a round can do at `p`.
    fn round(&mut self, p: Pid, run: &Run, offered: &[BTreeSet<Datum>]) -> Vec<Outcome> {
        let state = &run.states[p.index()];
        if self.has_halted(state) {
            return vec![(state.clone(), vec![])];
        }
        let key = (p, state.clone(), offered.to_vec());
        if let Some(known) = self.outcomes.get(&key) {
            return known.clone();
        }

        let mut mailboxes = vec![Mailbox::default()];
        for (q, messages) in Pid::all(N).zip(offered) {
            for without in mailboxes.clone() {
                mailboxes.extend(messages.iter().map(|message| {
                    let mut mailbox = without.clone();
                    mailbox.deliver(q, message.clone());
                    mailbox
                }));
            }
        }

        let mut outcomes = BTreeSet::new();
        let mut is_stuck = false;
        for mailbox in &mailboxes {
            let update = |request| self.machine.update(0, state, mailbox, &self.moment(p, request));
            let unasked = update(None).ok();
            for request in self.requests.iter().map(Some).chain([None]) {
                let Ok(next) = update(request) else {
                    is_stuck = true;
                    continue;
                };
                let taken = request.filter(|_| unasked.as_ref() != Some(&next));
                outcomes.insert((next.clone(), events_of_round(state, &next, taken)));
            }
        }

        if is_stuck {
            self.violates(STUCK);
        }
        self.outcomes.entry(key).or_insert(outcomes.into_iter().collect()).clone()
    }

    /// The states that some processes reach by a restart within the limits, or none.
    fn restarts(&mut self, between: &[Datum]) -> Vec<Joint> {
        let options = Pid::all(N).zip(between).map(|(p, state)| self.restart(p, state));
        let mut admitted = vec![];
        for (states, events) in combinations(&Vec::from_iter(options)) {
            // Each restart counts, so it changes the state.
            let restarted = Pid::all(N).filter(|p| states[p.index()] != between[p.index()]);
            if states != between {
                let system = self.system(&states);
                let mut limits = self.machine.algorithm().restart_limits();
                if !limits.all(|(k, _)| self.machine.holds(k, Subject::State(&system)) == Ok(true))
                {
                    continue;
                }
                self.seen.restarted.extend(restarted);
                self.judge_step(between, &states, true);
            }
            admitted.push((states, events));
        }
        admitted
    }

    /// `state` itself, and what a restart can leave of it.
    fn restart(&self, p: Pid, state: &Datum) -> Vec<Outcome> {
        let mut outcomes = vec![(state.clone(), vec![])];
        let Some(Datum::Nat(count)) = state.field("restarts") else { unreachable!("a counter") };

        let mut script = self.design.may_restart().then(Vec::new);
        while let Some(choices) = script {
            let tape: Arc<Tape> = Tape::new(choices);
            let left = self.machine.restart(state, Some(&tape), &self.moment(p, None));
            let left = left.expect("it cannot panic").with_field("restarts", Datum::Nat(count + 1));
            let left = left.expect("a counter");

            let events = match content(&left, "op") {
                pending if pending == content(state, "op") => vec![],
                Some(_) => vec![Event::Invention],
                None => vec![Event::Abandonment],
            };
            outcomes.push((left, events));
            script = tape.next_script();
        }
        outcomes
    }

    fn judge_step(&mut self, old: &[Datum], new: &[Datum], is_restart: bool) {
        for claim in &self.design.claims {
            let changes =
                |field: &&str| old.iter().zip(new).any(|(a, b)| a.field(field) != b.field(field));
            if is_restart && !claim.fields.iter().any(changes) {
                continue;
            }

            let mut specs = self.machine.algorithm().specs.iter();
            let spec = specs.position(|spec| spec.name == claim.name).expect("it is in the source");
            let step = Subject::Step(&self.system(old), &self.system(new));
            if self.machine.holds(spec, step) != Ok(true) {
                self.violates(claim.name);
            }
        }
    }

    fn judge_log(&mut self, log: &Log) {
        let Some(object) = self.design.object else { return };
        if !self.judged_logs.insert(log.clone()) {
            return;
        }

        if !log.is_linearizable(object) {
            self.violates("linearizable");
        }
        self.seen.has_invention |= log.has_invention();
        self.seen.has_succession |= log.has_succession();
        for operation in log.answered() {
            if let Datum::Variant(_, name, ..) = operation {
                self.seen.answered.insert(name);
            }
        }
    }
}

/// What the clients of a process see of its round. `taken` is a request that has made a difference.
fn events_of_round(old: &Datum, new: &Datum, taken: Option<&Datum>) -> Vec<Event> {
    let answer = content(new, "result").map(|result| match result {
        Datum::Option(Some(answer)) if let Datum::Nat(answer) = **answer => Event::Answer(answer),
        _ => Event::Refusal,
    });
    let (before, after) = (content(old, "op"), content(new, "op"));

    let start = match after {
        Some(operation) if Some(operation) == taken => Some(Event::Call(operation.clone())),
        _ if answer.is_none() && after == before => None,
        Some(_) => Some(Event::Invention),
        None => answer.is_none().then_some(Event::Abandonment),
    };
    answer.into_iter().chain(start).collect()
}

/// The content of an optional field.
fn content<'a>(state: &'a Datum, field: &str) -> Option<&'a Datum> {
    if let Some(Datum::Option(content)) = state.field(field) { content.as_deref() } else { None }
}

/// Each choice of one outcome for every process.
fn combinations(options: &[Vec<Outcome>]) -> Vec<Joint> {
    let mut all = vec![(vec![], vec![])];
    for (p, outcomes) in Pid::all(N).zip(options) {
        let mut longer = vec![];
        for (states, events) in &all {
            for (state, own) in outcomes {
                let own = Vec::from_iter(own.iter().map(|event| (p, event.clone())));
                longer.push((
                    [states, std::slice::from_ref(state)].concat(),
                    [&events[..], &own].concat(),
                ));
            }
        }
        all = longer;
    }
    all
}

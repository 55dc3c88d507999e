//! Replay: the lock-step model on recorded heard-of sets.
//!
//! 1. *Admission.* All traces must be of one run of this algorithm: same name, fingerprint, cluster, size and parameters, each process
//!    once, and a trace for every process that was heard. Otherwise nothing is replayed.
//! 2. *Rounds.* Round by round, the processes that recorded the round act; the machine computes what they must have heard and where they
//!    must be now. Every digest is compared. A crashed process has no further record and stays unchanged; what it sent in the round after
//!    its last record can still be computed, and heard, for a record is written before anything of the next round is sent.
//! 3. *Predicates.* The safety predicates of the specification are evaluated in every round, over the processes that recorded it: of
//!    the others one may assume that they heard what the predicate asks for.
//! 4. *Forwarded outputs* must be outputs of some process that came to them by its rounds.

use super::choices::recorded_update;
use super::{End, Trace};
use crate::datum::{Datum, Sort};
use crate::heard_of::HeardOfData;
use crate::ir::{Algorithm, SpecKind};
use crate::machine::{Compiled, Moment, Native, Stuck, Subject};
use crate::spec::Specified;
use crate::system::SystemData;
use crate::{Mailbox, Outbox, Phase, Pid, Set};
use std::cell::Cell;
use std::fmt;

/// How many mismatches are described; further ones are only counted.
pub const MAX_MISMATCHES: usize = 100;

/// What a replay found.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Replay {
    /// How many (process, round) pairs were executed and compared.
    pub process_rounds: usize,
    /// How many rounds there are: one more than the last that any process recorded.
    pub rounds: usize,
    /// How many of them every process that had not halted recorded.
    pub complete_rounds: usize,
    /// Where run and model differ, the first `MAX_MISMATCHES`. Empty: the run is an execution of the model.
    pub mismatches: Vec<Mismatch>,
    /// How many there are in all.
    pub mismatch_count: usize,
    /// What became of each process that has a trace.
    pub outcomes: Vec<Outcome>,
    /// The safety predicates.
    pub predicates: Vec<Predicate>,
}

/// A difference between run and model.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Mismatch {
    /// The process whose record differs.
    pub process: Pid,
    /// The round.
    pub round: usize,
    /// What differs.
    pub what: What,
    /// What the model says.
    pub expected: String,
    /// What was recorded.
    pub found: String,
}

/// What can differ.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum What {
    /// The message heard from this process.
    Message(Pid),
    /// The state after `update`.
    State,
    /// Whether the coin was looked at.
    Coin,
    /// A forwarded value of this output field.
    Forwarded(String),
}

/// What became of a process.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Outcome {
    /// The process.
    pub process: Pid,
    /// How many rounds it recorded.
    pub rounds: usize,
    /// Its output fields as its rounds left them: name, value, and the round that changed it last.
    pub outputs: Vec<(&'static str, Datum, Option<usize>)>,
    /// Outputs that others told it: name and value.
    pub forwarded: Vec<(String, Datum)>,
    /// How its trace ends; `None`: cut off.
    pub end: Option<End>,
}

/// How a safety predicate fared.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Predicate {
    /// Its name.
    pub name: String,
    /// In how many rounds it was evaluated. 0: it speaks of the states of all processes, and not all have a trace.
    pub checked: usize,
    /// The rounds in which it did not hold.
    pub violated: Vec<usize>,
}

/// Why nothing was replayed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ReplayError {
    /// No trace was given.
    Empty,
    /// A trace of something else.
    Foreign {
        /// The trace.
        source: String,
        /// What differs: algorithm, fingerprint, cluster, number of processes, parameters.
        what: &'static str,
        /// What it should be.
        expected: String,
        /// What it is.
        found: String,
    },
    /// Two traces of one process.
    Duplicate {
        /// The process.
        process: Pid,
        /// The traces.
        sources: [String; 2],
    },
    /// A process was heard, but its trace is not there.
    Missing {
        /// The process.
        process: Pid,
        /// The process that heard it.
        heard_by: Pid,
        /// When.
        round: usize,
    },
    /// A text in a trace is not a value of its sort.
    NotAValue {
        /// The trace.
        source: String,
        /// Which text: parameters, input, request, output.
        what: &'static str,
        /// What is wrong.
        problem: String,
    },
    /// The algorithm is stuck where the run was not.
    Stuck {
        /// The round; `None`: `init`.
        round: Option<usize>,
        /// Why.
        why: Stuck,
    },
}

impl fmt::Display for What {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            What::Message(q) => write!(f, "the message from {q}"),
            What::State => f.write_str("the state"),
            What::Coin => f.write_str("the coin"),
            What::Forwarded(field) => write!(f, "the forwarded `{field}`"),
        }
    }
}

impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Mismatch { process, round, what, expected, found } = self;
        write!(f, "{process} round {round}: {what} differs: expected {expected}, found {found}")
    }
}

impl fmt::Display for ReplayError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ReplayError::Empty => f.write_str("expected traces, found none"),
            ReplayError::Foreign { source, what, expected, found } => {
                write!(f, "{source}: a trace of another run: expected {what} {expected}, found {found}")
            }
            ReplayError::Duplicate { process, sources: [a, b] } => write!(f, "{b}: expected one trace of {process}, found another in {a}"),
            ReplayError::Missing { process, heard_by, round } => {
                write!(f, "expected a trace of {process}, which {heard_by} heard in round {round}; found none")
            }
            ReplayError::NotAValue { source, what, problem } => write!(f, "{source}: the {what} cannot be read: {problem}"),
            ReplayError::Stuck { round: None, why } => write!(f, "`init` is stuck: {why}"),
            ReplayError::Stuck { round: Some(round), why } => {
                write!(f, "round {round} is stuck in the model, though it was recorded: {why}")
            }
        }?;
        f.write_str("; nothing was replayed")
    }
}

impl std::error::Error for ReplayError {}

/// Runs the lock-step model on the heard-of sets of `traces`, recorded by processes that ran `P` with this
/// [`fingerprint`](super::fingerprint), and compares.
pub fn replay<P: Specified>(traces: &[Trace], fingerprint: u64) -> Result<Replay, ReplayError> {
    replay_on(&Native::<P>::without_text(), traces, fingerprint)
}

/// The same for an algorithm whose types are erased. This is not compiled for each.
pub fn replay_on(machine: &dyn Compiled, traces: &[Trace], fingerprint: u64) -> Result<Replay, ReplayError> {
    let mut run = Run::admit(machine, traces, fingerprint)?;
    for round in 0..run.report.rounds {
        run.round(round)?;
    }
    run.finish()
}

struct Run<'a> {
    machine: &'a dyn Compiled,
    /// By process.
    traces: Vec<Option<&'a Trace>>,
    system: SystemData,
    /// The numbers of the safety predicates among the specification functions.
    safety: Vec<usize>,
    before: Option<HeardOfData>,
    /// Whether `init` looked at the coin of round 0, by process.
    init_drew: Vec<bool>,
    report: Replay,
}

/// What was recorded of the adversary and the application in a round, by process.
struct Choice {
    heard: Vec<Set<Pid>>,
    coins: Vec<bool>,
    requests: Vec<Option<Datum>>,
    acting: Set<Pid>,
}

/// What a process went through in a round of the model.
#[derive(Default)]
struct Observed {
    /// Digests of what it heard.
    messages: Vec<(Pid, u64)>,
    drew_coin: bool,
}

fn value(source: &str, what: &'static str, text: &str, sort: &Sort) -> Result<Datum, ReplayError> {
    Datum::parse(text, sort).map_err(|e| ReplayError::NotAValue { source: source.to_string(), what, problem: e.to_string() })
}

/// Every trace belongs to one run of `algorithm`, each process at most once. Returns them by process.
fn one_run<'a>(algorithm: &str, traces: &'a [Trace], fingerprint: u64) -> Result<Vec<Option<&'a Trace>>, ReplayError> {
    let first = &traces.first().ok_or(ReplayError::Empty)?.header;
    let mut by_process: Vec<Option<&Trace>> = vec![None; first.n];
    for trace in traces {
        let h = &trace.header;
        let equal = [
            ("algorithm", algorithm.to_string(), h.algorithm.clone()),
            ("fingerprint", format!("{fingerprint:016x}"), format!("{:016x}", h.fingerprint)),
            ("cluster", first.cluster.clone(), h.cluster.clone()),
            ("number of processes", first.n.to_string(), h.n.to_string()),
            ("parameters", first.parameters.clone(), h.parameters.clone()),
        ];
        if let Some((what, expected, found)) = equal.into_iter().find(|(_, expected, found)| expected != found) {
            return Err(ReplayError::Foreign { source: trace.source.clone(), what, expected, found });
        }
        if let Some(other) = by_process[h.id.index()].replace(trace) {
            return Err(ReplayError::Duplicate { process: h.id, sources: [other.source.clone(), trace.source.clone()] });
        }
    }
    for trace in traces {
        for record in &trace.rounds {
            if let Some((q, _)) = record.heard.iter().find(|(q, _)| by_process[q.index()].is_none()) {
                return Err(ReplayError::Missing { process: *q, heard_by: trace.header.id, round: record.round });
            }
        }
    }
    Ok(by_process)
}

impl<'a> Run<'a> {
    fn admit(machine: &'a dyn Compiled, all: &'a [Trace], fingerprint: u64) -> Result<Self, ReplayError> {
        let algorithm = machine.algorithm();
        let traces = one_run(&algorithm.name, all, fingerprint)?;
        let n = traces.len();
        let stuck = |why| ReplayError::Stuck { round: None, why };
        let parameters = value(&all[0].source, "parameters", &all[0].header.parameters, &algorithm.parameters)?;
        let coordinator = machine.coordinator(Phase::new(0), n, &parameters).map_err(stuck)?;
        let mut first: Vec<Option<Datum>> = vec![None; n];
        let mut init_drew = vec![false; n];
        for trace in all {
            let input = value(&trace.source, "input", &trace.header.input, &algorithm.input)?;
            let id = trace.header.id;
            let coin = trace.rounds.first().map_or(trace.sending.as_ref().and_then(|s| s.coin), |r| r.coin).unwrap_or(false);
            let (phase, drew) = (Phase::new(0), Cell::new(false));
            let at = Moment { id, n, round: 0, phase, coordinator, parameters: &parameters, coin, request: None, drew };
            first[id.index()] = Some(machine.init(&input, &at).map_err(stuck)?);
            init_drew[id.index()] = at.drew.get();
        }
        // A process without a trace was never heard: any state will do for it, since nothing below looks at it.
        let any = first.iter().flatten().next().cloned().ok_or(ReplayError::Empty)?;
        let first: Vec<Datum> = first.into_iter().map(|state| state.unwrap_or_else(|| any.clone())).collect();
        let safety: Vec<usize> = (0..algorithm.specs.len()).filter(|k| algorithm.specs[*k].kind == SpecKind::Safety).collect();
        let predicate = |k: &usize| Predicate { name: algorithm.specs[*k].name.clone(), checked: 0, violated: vec![] };
        let report = Replay {
            process_rounds: 0,
            rounds: all.iter().map(|t| t.rounds.len()).max().unwrap_or(0),
            complete_rounds: 0,
            mismatches: vec![],
            mismatch_count: 0,
            outcomes: all.iter().map(|t| outcome(t, algorithm, &first[t.header.id.index()])).collect::<Result<_, _>>()?,
            predicates: safety.iter().map(predicate).collect(),
        };
        let system = SystemData { now: first.clone(), first, round: 0, parameters, kernel: Pid::all(n).collect(), byzantine: Set::new() };
        Ok(Run { machine, traces, system, safety, before: None, init_drew, report })
    }

    fn differ(&mut self, process: Pid, round: usize, what: What, expected: String, found: String) {
        self.report.mismatch_count += 1;
        if self.report.mismatches.len() < MAX_MISMATCHES {
            self.report.mismatches.push(Mismatch { process, round, what, expected, found });
        }
    }

    fn round(&mut self, round: usize) -> Result<(), ReplayError> {
        let stuck = |why| ReplayError::Stuck { round: Some(round), why };
        let choice = self.choice(round)?;
        let halted = self.system.now.iter().map(|state| self.machine.halted(state)).collect::<Result<Vec<bool>, _>>().map_err(stuck)?;
        let (next, observed) = self.step(&choice, &halted).map_err(stuck)?;
        for p in choice.acting.iter() {
            self.compare(*p, &halted, &next, &observed[p.index()]).map_err(stuck)?;
        }
        let active = choice.acting.filter(|p| !halted[p.index()]);
        let silent = halted.iter().filter(|halted| **halted).count();
        self.report.process_rounds += choice.acting.len();
        self.report.complete_rounds += usize::from(active.len() + silent == halted.len());
        let heard: Vec<Set<Pid>> = choice.heard.iter().map(|ho| ho.filter(|q| !halted[q.index()])).collect();
        let kernel = active.iter().fold(self.system.kernel.clone(), |kernel, p| kernel.intersection(&heard[p.index()]));
        self.predicates(heard, choice.coins, active).map_err(stuck)?;
        self.outputs(round, &next);
        (self.system.now, self.system.round, self.system.kernel) = (next, round + 1, kernel);
        Ok(())
    }

    /// The recorded choice of the adversary.
    fn choice(&self, round: usize) -> Result<Choice, ReplayError> {
        let n = self.traces.len();
        let mut choice = Choice { heard: vec![Set::new(); n], coins: vec![false; n], requests: vec![None; n], acting: Set::new() };
        for trace in self.traces.iter().flatten() {
            let p = trace.header.id;
            let given = match (trace.rounds.get(round), &trace.sending) {
                (Some(record), _) => {
                    choice.acting.insert(p);
                    choice.heard[p.index()] = record.heard.iter().map(|(q, _)| *q).collect();
                    (record.coin, &record.request)
                }
                // The round it did not finish: what it sent there may have been heard.
                (None, Some(sending)) if sending.round == round => (sending.coin, &sending.request),
                (None, _) => continue,
            };
            choice.coins[p.index()] = given.0.unwrap_or(false);
            let request = given.1.as_deref().map(|text| value(&trace.source, "request", text, &self.machine.algorithm().request));
            choice.requests[p.index()] = request.transpose()?;
        }
        Ok(choice)
    }

    /// The states one round later, and what every process went through: [`lockstep::observe`](crate::lockstep::observe) on untyped values.
    fn step(&self, choice: &Choice, halted: &[bool]) -> Result<(Vec<Datum>, Vec<Observed>), Stuck> {
        let (machine, n, round) = (self.machine, self.traces.len(), self.system.round);
        let rounds = machine.algorithm().rounds.len();
        let (k, phase) = (round % rounds, Phase::new(round / rounds));
        let parameters = &self.system.parameters;
        let coordinator = machine.coordinator(phase, n, parameters)?;
        let moment = |id: Pid| {
            let (coin, request) = (choice.coins[id.index()], choice.requests[id.index()].as_ref());
            Moment { id, n, round, phase, coordinator, parameters, coin, request, drew: Cell::new(false) }
        };
        let moments: Vec<Moment<'_>> = Pid::all(n).map(moment).collect();
        // Only messages that are heard are computed: a process whose recording ends in a panic of `send` must not panic here.
        let is_heard = |q: Pid| !halted[q.index()] && choice.acting.any(|p| choice.heard[p.index()].contains(&q));
        let send =
            |q: Pid| if is_heard(q) { machine.send(k, &self.system.now[q.index()], &moments[q.index()]) } else { Ok(Outbox::Silent) };
        let outboxes = Pid::all(n).map(send).collect::<Result<Vec<_>, _>>()?;
        let mut next = self.system.now.clone();
        let mut observed: Vec<Observed> = Pid::all(n).map(|_| Observed::default()).collect();
        for p in choice.acting.iter().filter(|p| !halted[p.index()]) {
            let message = |q: &Pid| outboxes[q.index()].message_to(*p).map(|m| (*q, m.clone()));
            let mailbox: Mailbox<Datum> = choice.heard[p.index()].iter().filter_map(message).collect();
            let record = &self.traces[p.index()].expect("an acting process has a trace").rounds[round];
            next[p.index()] = recorded_update(machine, k, &self.system.now[p.index()], &mailbox, &moments[p.index()], record.state)?;
            let messages = mailbox.iter().map(|(q, m)| Ok((q, machine.digest_message(k, m)?))).collect::<Result<_, _>>()?;
            observed[p.index()] = Observed { messages, drew_coin: moments[p.index()].drew.get() };
        }
        Ok((next, observed))
    }

    fn compare(&mut self, p: Pid, halted: &[bool], next: &[Datum], observed: &Observed) -> Result<(), Stuck> {
        let round = self.system.round;
        let Some(record) = self.traces[p.index()].and_then(|t| t.rounds.get(round)) else { return Ok(()) };
        for (q, found) in &record.heard {
            let rounds = self.traces[q.index()].map_or(0, |t| t.rounds.len());
            let found = format!("{found:016x}");
            let expected = match observed.messages.iter().find(|(sender, _)| sender == q) {
                Some(_) if rounds < round => format!("nothing, because the trace of {q} ends before round {rounds}"),
                Some((_, digest)) => format!("{digest:016x}"),
                None if halted[q.index()] => format!("nothing, because {q} has halted"),
                None => format!("nothing, because {q} sends {p} nothing"),
            };
            if expected != found {
                self.differ(p, round, What::Message(*q), expected, found);
            }
        }
        let expected = self.machine.digest_state(&next[p.index()])?;
        if expected != record.state {
            self.differ(p, round, What::State, format!("{expected:016x}"), format!("{:016x}", record.state));
        }
        let drew = observed.drew_coin || (round == 0 && self.init_drew[p.index()]);
        if drew && record.coin.is_none() {
            self.differ(p, round, What::Coin, "a coin, because the algorithm reads it".into(), "none".into());
        }
        Ok(())
    }

    fn predicates(&mut self, heard: Vec<Set<Pid>>, coins: Vec<bool>, active: Set<Pid>) -> Result<(), Stuck> {
        let system = &self.system;
        let now = HeardOfData {
            safe: heard.clone(),
            heard,
            coins,
            active,
            byzantine: Set::new(),
            round: system.round,
            kernel_before: system.kernel.clone(),
            parameters: system.parameters.clone(),
        };
        let all_known = self.traces.iter().all(Option::is_some);
        let specs = &self.machine.algorithm().specs;
        for (spec, report) in self.safety.iter().zip(&mut self.report.predicates) {
            let Some(subject) = Subject::of_round(specs[*spec].speaks, all_known.then_some(system), self.before.as_ref(), &now) else {
                continue;
            };
            report.checked += 1;
            if !self.machine.holds(*spec, subject)? {
                report.violated.push(system.round);
            }
        }
        self.before = Some(now);
        Ok(())
    }

    fn outputs(&mut self, round: usize, next: &[Datum]) {
        for outcome in &mut self.report.outcomes {
            if round < outcome.rounds {
                for (name, value, changed) in &mut outcome.outputs {
                    if let Some(now) = next[outcome.process.index()].field(name).filter(|now| *now != value) {
                        *value = now.clone();
                        *changed = Some(round);
                    }
                }
            }
        }
    }

    /// A forwarded output must be one that some process computed itself.
    fn finish(mut self) -> Result<Replay, ReplayError> {
        let known: Vec<(&'static str, Datum)> =
            self.report.outcomes.iter().flat_map(|o| o.outputs.iter().map(|(name, value, _)| (*name, value.clone()))).collect();
        for outcome in self.report.outcomes.clone() {
            for (field, value) in &outcome.forwarded {
                if !known.iter().any(|(name, own)| name == field && own == value) {
                    let expected = "an output that some process computed in its own rounds".into();
                    self.differ(outcome.process, outcome.rounds, What::Forwarded(field.clone()), expected, value.to_string());
                }
            }
        }
        Ok(self.report)
    }
}

/// What became of a process before its first round.
fn outcome(trace: &Trace, algorithm: &Algorithm, state: &Datum) -> Result<Outcome, ReplayError> {
    let outputs: Vec<(&'static str, &Sort)> = algorithm.fields.iter().filter(|f| f.output).map(|f| (f.name, &f.sort)).collect();
    let fail = |problem| ReplayError::NotAValue { source: trace.source.clone(), what: "output", problem };
    let forwarded = trace.forwarded.iter().map(|(field, text)| {
        let sort = outputs.iter().find(|(name, _)| name == field).map(|(_, sort)| *sort);
        let sort = sort.ok_or_else(|| fail(format!("expected an output field, found `{field}`")))?;
        Ok((field.clone(), Datum::parse(text, sort).map_err(|e| fail(e.to_string()))?))
    });
    Ok(Outcome {
        process: trace.header.id,
        rounds: trace.rounds.len(),
        forwarded: forwarded.collect::<Result<_, ReplayError>>()?,
        outputs: outputs.into_iter().filter_map(|(name, _)| Some((name, state.field(name)?.clone(), None))).collect(),
        end: trace.end.clone(),
    })
}

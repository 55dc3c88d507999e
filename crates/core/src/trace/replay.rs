//! Replay: the lock-step model on recorded heard-of sets.
//!
//! 1. *Admission.* All traces must be of one run of this algorithm: same name, fingerprint,
//!    cluster, size and parameters, each process once, and a trace for every process that was
//!    heard. Otherwise nothing is replayed.
//! 2. *Rounds.* Round by round, the processes that recorded the round act; the model computes what
//!    they must have heard and where they must be now. Every digest is compared. A crashed process
//!    has no further record; what it sent in the round after its last record can still be computed,
//!    and heard, for a record is written before anything of the next round is sent.
//! 3. *Predicates.* The safety predicates of the specification are evaluated in every round, over
//!    the processes that recorded it: of the others one may assume that they heard what the
//!    predicate asks for.
//! 4. *Forwarded outputs* must be outputs of some process that came to them by its rounds.
//! 5. *Claims*, on request. Properties and invariants compare all processes after the same number
//!    of rounds. So a process whose recording has ended is *continued*: it executes the remaining
//!    rounds with heard-of sets that the safety predicates allow, and no recorded process hears it.
//!    A process without a recording gets the input of another. The result is an execution of the
//!    model that contains the run, so a violation in it refutes the claim. Where the predicates
//!    fail, the evaluation of claims ends.
//!
//! The messages of faulty processes come from the [`Forgeries`], and must be ones that the model
//! allows. With Byzantine faults the specification does not cover these processes. With value
//! faults they are continued, and their messages count as altered.

use super::admission::{all_senders, one_run, outcome, value};
use super::claims::{Budget, Claims};
use super::clients::Clients;
use super::model::{InPlace, Model, Start, Untyped};
use super::report::{
    Findings, MAX_MISMATCHES, Mismatch, Outside, Predicate, Replay, ReplayError, What,
};
use super::round::Recorded;
use super::{Forgeries, NO_DIGEST, RoundRecord, Trace, inadmissible};
use crate::datum::Datum;
use crate::heard_of::HeardOfData;
use crate::ir::{Speaks, SpecKind};
use crate::machine::{Compiled, Moment, Native, Stuck, Subject};
use crate::process::Faults;
use crate::round::{Act, Round};
use crate::signatures::Knowledge;
use crate::spec::Specified;
use crate::system::SystemData;
use crate::{Pid, Set};
use std::fmt;

/// Runs the lock-step model on the heard-of sets of `traces`, recorded by processes that ran `P`
/// with this [`fingerprint`](super::fingerprint), and compares.
pub fn replay<P: Specified>(traces: &[Trace], fingerprint: u64) -> Result<Replay, ReplayError> {
    Ok(Replayer::new(&Native::<P>::without_text()).typed::<P>().run(traces, fingerprint)?.replay)
}

/// The same for an algorithm whose types are erased. This is not compiled for each, and converts a
/// whole state in every step.
pub fn replay_on(
    machine: &dyn Compiled,
    traces: &[Trace],
    fingerprint: u64,
) -> Result<Replay, ReplayError> {
    Ok(Replayer::new(machine).run(traces, fingerprint)?.replay)
}

/// A replay with options:
/// `Replayer::new(&machine).typed::<P>().with_claims(Budget::unlimited()).run(&traces,
/// fingerprint)`.
#[derive(Clone, Copy)]
pub struct Replayer<'a> {
    machine: &'a dyn Compiled,
    start: Start,
    budget: Option<Budget<'a>>,
    forgeries: Option<&'a Forgeries>,
}

impl<'a> Replayer<'a> {
    /// Replays on untyped states, and evaluates no claim.
    pub fn new(machine: &'a dyn Compiled) -> Self {
        Replayer { machine, start: Untyped::start, budget: None, forgeries: None }
    }
    /// Replays on states of `P`, in place. The machine must be that of `P`.
    #[must_use]
    pub fn typed<P: Specified>(self) -> Self {
        Replayer { start: InPlace::<P>::start, ..self }
    }
    /// Also evaluates the properties and invariants of the algorithm, and its termination in the
    /// last state.
    #[must_use]
    pub fn with_claims(self, budget: Budget<'a>) -> Self {
        Replayer { budget: Some(budget), ..self }
    }
    /// Takes the messages of faulty processes, and altered ones, from `forgeries`.
    #[must_use]
    pub fn with_forgeries(self, forgeries: &'a Forgeries) -> Self {
        Replayer { forgeries: Some(forgeries), ..self }
    }
    /// Replays `traces`, recorded by processes with this [`fingerprint`](super::fingerprint).
    pub fn run(self, traces: &[Trace], fingerprint: u64) -> Result<Findings, ReplayError> {
        let mut run = Run::admit(self, traces, fingerprint)?;
        run.begin().map_err(|why| ReplayError::Stuck { round: None, why })?;
        let mut recorded = Recorded::new(run.traces.len());
        for round in 0..run.found.replay.rounds {
            recorded.read(&run.traces, round, &self.machine.algorithm().request)?;
            if let Some(forgeries) = self.forgeries.filter(|_| run.faults != Faults::Benign) {
                let rounds = &self.machine.algorithm().rounds;
                recorded.read_forged(
                    &run.traces,
                    round,
                    forgeries,
                    &rounds[round % rounds.len()].message,
                )?;
            }
            run.round(round, &recorded)
                .map_err(|why| ReplayError::Stuck { round: Some(round), why })?;
        }
        Ok(run.finish())
    }
}

impl fmt::Debug for Replayer<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Replayer({}, {:?})", self.machine.algorithm().name, self.budget)
    }
}

struct Run<'a> {
    machine: &'a dyn Compiled,
    model: Box<dyn Model + 'a>,
    /// By process.
    traces: Vec<Option<&'a Trace>>,
    faults: Faults,
    /// The numbers of the safety predicates among the specification functions.
    safety: Vec<usize>,
    /// The heard-of sets of the previous round, as recorded.
    before: Option<HeardOfData>,
    /// The same with the continued processes.
    completed_before: Option<HeardOfData>,
    /// Whether `init` looked at the coin of round 0, by process.
    init_drew: Vec<bool>,
    /// Before which round each process halted.
    halted: Vec<Option<usize>>,
    /// The digest of each state after the previous round, if it was taken.
    digests: Vec<Option<u64>>,
    /// Whether the model has a state of every process.
    has_all_states: bool,
    claims: Option<Claims<'a>>,
    found: Findings,
}

fn specs_of(machine: &dyn Compiled, kind: &SpecKind) -> Vec<usize> {
    machine
        .algorithm()
        .specs
        .iter()
        .enumerate()
        .filter(|(_, spec)| spec.kind == *kind)
        .map(|(k, _)| k)
        .collect()
}

/// The processes that the specification does not cover, if every sender is accounted for.
fn byzantine(
    traces: &[Option<&Trace>],
    forgeries: &Forgeries,
    faults: Faults,
) -> Result<Set<Pid>, ReplayError> {
    let (Faults::Value { at_most } | Faults::Byzantine { at_most }) = faults else {
        return all_senders(traces, &Forgeries::default(), 0).map(|()| Set::new());
    };
    all_senders(traces, forgeries, at_most)?;
    let is_tolerated =
        matches!(faults, Faults::Byzantine { .. }) && forgeries.faulty().len() <= at_most;
    Ok(forgeries
        .faulty()
        .filter(|p| is_tolerated && traces.get(p.index()).is_some_and(Option::is_none)))
}

impl<'a> Run<'a> {
    fn admit(
        Replayer { machine, start, budget, forgeries }: Replayer<'a>,
        all: &'a [Trace],
        fingerprint: u64,
    ) -> Result<Self, ReplayError> {
        let algorithm = machine.algorithm();
        let traces = one_run(&algorithm.name, all, fingerprint)?;
        let n = traces.len();
        let stuck = |why| ReplayError::Stuck { round: None, why };
        let parameters =
            value(&all[0].source, "parameters", &all[0].header.parameters, &algorithm.parameters)?;
        let faults = machine.faults(&parameters).map_err(stuck)?;
        let byzantine = byzantine(&traces, forgeries.unwrap_or(&Forgeries::default()), faults)?;
        let is_absent = |p: &Pid| traces[p.index()].is_none() && !byzantine.contains(p);
        let read =
            |trace: &Trace| value(&trace.source, "input", &trace.header.input, &algorithm.input);
        let inputs = traces
            .iter()
            .map(|trace| read(trace.unwrap_or(&all[0])))
            .collect::<Result<Vec<Datum>, _>>()?;
        let act = |trace: &Option<&Trace>| {
            let coin = trace.and_then(|t| {
                t.rounds.first().map_or(t.sending.as_ref().and_then(|s| s.coin), |r| r.coin)
            });
            Act::new(Set::new(), coin.unwrap_or(false), None)
        };
        let acts = Vec::from_iter(traces.iter().map(act));
        let moments = Round::new(machine, &parameters, 0, &inputs).map_err(stuck)?.moments(&acts);
        let mut processes: Vec<(&Datum, &Moment<'_>)> = inputs.iter().zip(&moments).collect();
        let (mut model, mut outside) = (start(machine, &processes), None);
        if model.is_err() && traces.iter().any(Option::is_none) {
            // `init` refuses a borrowed input. A process without a trace was never heard, so the
            // comparison can do with any state of it.
            let known = processes[all[0].header.id.index()];
            (0..n).filter(|p| traces[*p].is_none()).for_each(|p| processes[p] = known);
            (model, outside) = (
                start(machine, &processes),
                Pid::all(n).find(is_absent).map(|process| Outside::Absent { process, round: 0 }),
            );
        }
        let mut model = model.map_err(stuck)?;
        let init_drew = moments.iter().map(|at| at.drew.get()).collect();
        let first: Vec<Datum> = Pid::all(n).map(|p| model.state(p)).collect();
        let has_all_states = !Pid::all(n).any(|p| is_absent(&p));
        model.exclude(&byzantine);
        let safety = specs_of(machine, &SpecKind::Safety);
        let predicate = |k: &usize| Predicate {
            name: algorithm.specs[*k].name.clone(),
            checked: 0,
            violated: vec![],
        };
        let replay = Replay {
            process_rounds: 0,
            rounds: all.iter().map(|t| t.rounds.len()).max().unwrap_or(0),
            complete_rounds: 0,
            mismatches: vec![],
            mismatch_count: 0,
            outcomes: all
                .iter()
                .map(|t| outcome(t, algorithm, &first[t.header.id.index()]))
                .collect::<Result<_, _>>()?,
            predicates: safety.iter().map(predicate).collect(),
        };
        let last = SystemData {
            now: first.clone(),
            first,
            round: 0,
            parameters,
            kernel: Pid::all(n).collect(),
            byzantine,
        };
        Ok(Run {
            machine,
            model,
            faults,
            safety,
            before: None,
            completed_before: None,
            init_drew,
            halted: vec![None; n],
            digests: vec![None; n],
            has_all_states,
            claims: budget.map(|budget| Claims::new(algorithm, budget, replay.rounds)),
            found: Findings {
                replay,
                compared_states: 0,
                claims: vec![],
                outside: outside.filter(|_| budget.is_some()),
                terminated: None,
                last,
            },
            traces,
        })
    }

    /// Evaluates the assumptions and the claims about the first state.
    fn begin(&mut self) -> Result<(), Stuck> {
        for p in Pid::all(self.traces.len()).filter(|p| !self.found.last.byzantine.contains(p)) {
            self.halted[p.index()] = self.model.halted(p)?.then_some(0);
        }
        if !self.is_judging() {
            return Ok(());
        }
        let size = Subject::Size(self.traces.len(), &self.found.last.parameters);
        let parameters = specs_of(self.machine, &SpecKind::Resilience)
            .into_iter()
            .find(|k| self.machine.holds(*k, size) != Ok(true));
        let inputs = || {
            specs_of(self.machine, &SpecKind::Initial)
                .into_iter()
                .find(|k| self.model.holds(*k) != Ok(true))
        };
        self.found.outside = parameters
            .or_else(inputs)
            .map(|k| Outside::Start(self.machine.algorithm().specs[k].name.clone()));
        if let (Some(claims), None) = (&mut self.claims, &self.found.outside) {
            if self.found.last.byzantine.is_empty() {
                claims.clients =
                    Clients::start(self.machine.algorithm(), &*self.model, self.traces.len());
            }
            claims.select(&mut *self.model, 0);
            claims.evaluate(&*self.model, 0);
        }
        Ok(())
    }

    /// Whether the model is in a state that the claims must hold of, and they were asked for.
    fn is_judging(&self) -> bool {
        self.claims.is_some() && self.found.outside.is_none()
    }

    fn recorded_rounds(&self, p: Pid) -> usize {
        self.traces[p.index()].map_or(0, |trace| trace.rounds.len())
    }

    fn is_running(&self, p: Pid) -> bool {
        self.halted[p.index()].is_none() && !self.found.last.byzantine.contains(&p)
    }

    fn differ(&mut self, process: Pid, round: usize, what: What, expected: String, found: String) {
        let replay = &mut self.found.replay;
        replay.mismatch_count += 1;
        if replay.mismatches.len() < MAX_MISMATCHES {
            replay.mismatches.push(Mismatch { process, round, what, expected, found });
        }
    }

    fn round(&mut self, round: usize, recorded: &Recorded<'_>) -> Result<(), Stuck> {
        let n = self.traces.len();
        let parameters = &self.found.last.parameters.clone();
        let act = |(coin, request): (&bool, &Option<(_, Datum)>)| {
            Act::new(Set::new(), *coin, request.as_ref().map(|(_, request)| request.clone()))
        };
        let acts = Vec::from_iter(recorded.coins.iter().zip(&recorded.requests).map(act));

        // The model keeps the states, and a context needs only their number.
        let states = vec![Datum::Unit; n];
        let plain = Round::new(self.machine, parameters, round, &states)?;
        let (k, moments) = (plain.place, plain.moments(&acts));
        let (heard, safe) = self.heard_of_sets(k, recorded, &moments);
        let now = HeardOfData {
            safe,
            heard,
            coins: recorded.coins.clone(),
            active: recorded.acting.filter(|p| self.is_running(*p)),
            byzantine: self.found.last.byzantine.clone(),
            round,
            kernel_before: self.found.last.kernel.clone(),
            parameters: parameters.clone(),
        };
        self.predicates(&now)?;
        let halted_in_run = Pid::all(n)
            .filter(|p| {
                self.halted[p.index()].is_some_and(|before| before <= self.recorded_rounds(*p))
            })
            .count();
        self.found.replay.complete_rounds +=
            usize::from(now.active.len() + now.byzantine.len() + halted_in_run == n);
        self.found.replay.process_rounds += recorded.acting.len();

        let absent: Vec<Pid> =
            Pid::all(n).filter(|p| self.is_running(*p) && !now.active.contains(p)).collect();
        self.check_forged(k, round, recorded);
        self.complete(k, &now, &absent, &moments, recorded);
        if let (Some(claims), None) = (&mut self.claims, &self.found.outside) {
            claims.select(&mut *self.model, round + 1);
        }
        let digests = self.send(
            k,
            &now,
            &now.active.iter().copied().collect::<Vec<_>>(),
            &moments,
            recorded,
        )?;
        for p in recorded.acting.iter() {
            self.compare_messages(*p, round, &digests[p.index()]);
        }
        for p in recorded.acting.iter() {
            self.update(k, &moments[p.index()])?;
        }
        for p in absent {
            self.continue_absent(k, &moments[p.index()]);
        }

        let last = &mut self.found.last;
        last.kernel.retain(|q| now.active.all(|p| now.heard[p.index()].contains(q)));
        last.round = round + 1;
        self.model.advance(&last.kernel);
        self.before = Some(now);
        if let (Some(claims), None) = (&mut self.claims, &self.found.outside) {
            claims.evaluate(&*self.model, round + 1);
        }
        Ok(())
    }

    /// HO(p) and SHO(p) for each process. Unless faults are benign, a correct process that sent
    /// nothing counts as heard.
    fn heard_of_sets(
        &self,
        k: usize,
        recorded: &Recorded<'_>,
        moments: &[Moment<'_>],
    ) -> (Vec<Set<Pid>>, Vec<Set<Pid>>) {
        let is_forged = |q: Pid, p: Pid| recorded.forged.contains_key(&(q, p));
        let of = |(p, heard): (Pid, &Set<Pid>)| {
            heard.filter(|q| self.is_running(*q) && !is_forged(*q, p))
        };
        let mut safe: Vec<Set<Pid>> =
            Pid::all(moments.len()).zip(&recorded.heard).map(of).collect();
        if self.faults != Faults::Benign && !self.safety.is_empty() {
            let has_entered = |q: Pid, round| {
                self.is_running(q)
                    && self.traces[q.index()].is_some_and(|trace| trace.rounds.len() >= round)
            };
            for at in moments.iter().filter(|at| has_entered(at.id, at.round)) {
                let Ok(outbox) = self.machine.send(k, &self.model.state(at.id), &at.clone()) else {
                    continue;
                };
                let unaddressed = recorded
                    .acting
                    .iter()
                    .filter(|p| outbox.message_to(**p).is_none() && !is_forged(at.id, **p));
                unaddressed.for_each(|p| safe[p.index()].insert(at.id));
            }
        }
        let mut heard = safe.clone();
        recorded.forged.keys().for_each(|(q, p)| heard[p.index()].insert(*q));
        (heard, safe)
    }

    /// Reports the forged messages that no execution of the model has.
    fn check_forged(&mut self, k: usize, round: usize, recorded: &Recorded<'_>) {
        let (algorithm, n, byzantine) =
            (self.machine.algorithm(), self.traces.len(), self.found.last.byzantine.clone());
        let sort = &algorithm.rounds[k].message;
        let needs_states = !recorded.forged.is_empty() && sort.has_signatures();
        let states: Vec<Datum> =
            Pid::all(n).filter(|_| needs_states).map(|p| self.model.state(p)).collect();
        let f = if let Faults::Byzantine { at_most } = self.faults { at_most } else { 0 };
        let knowledge = Knowledge::new(&algorithm.state, &states, &byzantine, f);
        for ((q, p), message) in &recorded.forged {
            if let Some(expected) = inadmissible(message, sort, n, &knowledge) {
                self.differ(*p, round, What::Message(*q), expected, message.to_string());
            }
        }
    }

    /// Delivers what `receivers` hear. Returns, for each process, its senders with the digests of
    /// their messages.
    fn send(
        &mut self,
        k: usize,
        sets: &HeardOfData,
        receivers: &[Pid],
        moments: &[Moment<'_>],
        recorded: &Recorded<'_>,
    ) -> Result<Vec<Vec<(Pid, u64)>>, Stuck> {
        let mut digests = vec![vec![]; moments.len()];
        for at in moments {
            let all = receivers.iter().copied().filter(|p| sets.heard[p.index()].contains(&at.id));
            let (hearers, deceived): (Vec<Pid>, Vec<Pid>) =
                all.partition(|p| sets.safe[p.index()].contains(&at.id));
            for p in deceived {
                // A continued process gets the forgery that another one has recorded.
                let any = || {
                    recorded
                        .forged
                        .iter()
                        .find(|((q, _), _)| *q == at.id)
                        .map(|(_, message)| message)
                };
                let message = recorded
                    .forged
                    .get(&(at.id, p))
                    .or_else(any)
                    .expect("only forged messages are heard and not safe");
                digests[p.index()].push((at.id, self.model.deliver(k, at.id, p, message)?));
            }
            // Only messages that are heard are computed: a process whose recording ends in a panic
            // of `send` must not panic here.
            if !hearers.is_empty() {
                self.model
                    .send(k, at, &hearers)?
                    .into_iter()
                    .for_each(|(p, digest)| digests[p.index()].push((at.id, digest)));
            }
        }
        Ok(digests)
    }

    fn record(&self, p: Pid, round: usize) -> &'a RoundRecord {
        &self.traces[p.index()].expect("an acting process has a trace").rounds[round]
    }

    fn compare_messages(&mut self, p: Pid, round: usize, digests: &[(Pid, u64)]) {
        for (q, found) in &self.record(p, round).heard {
            let rounds =
                if self.traces[q.index()].is_some() { self.recorded_rounds(*q) } else { round };
            let expected = match digests.iter().find(|(sender, _)| sender == q) {
                Some(_) if rounds < round => {
                    format!("nothing, because the trace of {q} ends before round {rounds}")
                }
                Some((_, digest)) if digest == found => continue,
                Some((_, digest)) => format!("{digest:016x}"),
                None if !self.is_running(*q) => format!("nothing, because {q} has halted"),
                None => format!("nothing, because {q} sends {p} nothing"),
            };
            self.differ(p, round, What::Message(*q), expected, format!("{found:016x}"));
        }
    }

    /// Executes a recorded round of one process, and compares its state.
    fn update(&mut self, k: usize, at: &Moment<'_>) -> Result<(), Stuck> {
        let (p, round, record) = (at.id, at.round, self.record(at.id, at.round));
        let expected = match self.is_running(p) {
            true => self.step(k, at, record.state)?,
            false => self.machine.digest_state(&self.model.state(p))?,
        };
        let digest = (record.state != NO_DIGEST).then_some(expected);
        self.found.compared_states += usize::from(digest.is_some());
        if digest.is_some_and(|expected| expected != record.state) {
            self.differ(
                p,
                round,
                What::State,
                format!("{expected:016x}"),
                format!("{:016x}", record.state),
            );
        }
        let drew = at.drew.get() || (round == 0 && self.init_drew[p.index()]);
        if drew && record.coin.is_none() {
            self.differ(
                p,
                round,
                What::Coin,
                "a coin, because the algorithm reads it".into(),
                "none".into(),
            );
        }
        // Outputs are converted only where a digest was affordable, and at the end.
        let previous = std::mem::replace(&mut self.digests[p.index()], digest);
        let is_last = round + 1 == self.recorded_rounds(p);
        if is_last || digest.is_some() && digest != previous {
            self.read_outputs(p, (round == 0 || previous.is_some()).then_some(round));
        }
        if is_last {
            self.found.last.now[p.index()] = self.model.state(p);
        }
        Ok(())
    }

    fn step(&mut self, k: usize, at: &Moment<'_>, recorded: u64) -> Result<u64, Stuck> {
        let digest = self.model.update(k, at, recorded)?;
        self.halted[at.id.index()] = self.model.halted(at.id)?.then_some(at.round + 1);
        Ok(digest)
    }

    /// `round` is the round that has changed the outputs of `p` since they were last read, if it
    /// can be only one.
    fn read_outputs(&mut self, p: Pid, round: Option<usize>) {
        let outcomes = self.found.replay.outcomes.iter_mut().filter(|outcome| outcome.process == p);
        for (name, value, changed) in outcomes.flat_map(|outcome| &mut outcome.outputs) {
            if let Some(now) = self.model.output(p, name).filter(|now| now != value) {
                (*value, *changed) = (now, round);
            }
        }
    }

    /// The value of a safety predicate; `None` if it needs a previous round, and there is none.
    fn allows(
        &self,
        spec: usize,
        before: Option<&HeardOfData>,
        now: &HeardOfData,
    ) -> Result<Option<bool>, Stuck> {
        match self.machine.algorithm().specs[spec].speaks {
            Speaks::StateHeard => self.model.allows(spec, now).map(Some),
            speaks => Subject::of_round(speaks, None, before, now)
                .map(|subject| self.machine.holds(spec, subject))
                .transpose(),
        }
    }

    fn predicates(&mut self, now: &HeardOfData) -> Result<(), Stuck> {
        for (k, spec) in self.safety.iter().enumerate() {
            if !self.has_all_states
                && self.machine.algorithm().specs[*spec].speaks == Speaks::StateHeard
            {
                continue;
            }
            let Some(holds) = self.allows(*spec, self.before.as_ref(), now)? else { continue };
            let report = &mut self.found.replay.predicates[k];
            report.checked += 1;
            report.violated.extend((!holds).then_some(now.round));
        }
        Ok(())
    }

    /// Finds heard-of sets for the `absent` processes that the safety predicates allow, and
    /// delivers their messages.
    fn complete(
        &mut self,
        k: usize,
        recorded: &HeardOfData,
        absent: &[Pid],
        moments: &[Moment<'_>],
        given: &Recorded<'_>,
    ) {
        if !self.is_judging() || absent.is_empty() && self.safety.is_empty() {
            return;
        }
        let running: Set<Pid> = recorded.active.iter().chain(absent).copied().collect();
        let with = |set: &Set<Pid>, own: bool| {
            let mut sets = HeardOfData { active: running.clone(), ..recorded.clone() };
            absent.iter().for_each(|p| {
                sets.heard[p.index()] = set.iter().copied().chain(own.then_some(*p)).collect()
            });
            absent.iter().for_each(|p| {
                sets.safe[p.index()] = sets.heard[p.index()].difference(&sets.byzantine)
            });
            sets
        };
        // The kernel stays the recorded one, because each candidate contains a recorded heard-of
        // set.
        let like_others = recorded
            .active
            .iter()
            .flat_map(|p| [false, true].map(|own| (&recorded.heard[p.index()], own)));
        let mut candidates =
            like_others.chain([(&running, false)]).map(|(set, own)| with(set, own));
        let is_allowed = |sets: &HeardOfData| {
            self.safety.iter().all(|spec| {
                matches!(
                    self.allows(*spec, self.completed_before.as_ref(), sets),
                    Ok(None | Some(true))
                )
            })
        };
        let found = candidates.find(is_allowed);
        // Copies, so that a coin that is read only for these messages is not expected in the
        // recording.
        let copies = moments.to_vec();
        self.completed_before =
            found.filter(|sets| self.send(k, sets, absent, &copies, given).is_ok());
        if self.completed_before.is_none() {
            let round = recorded.round;
            let violated = self
                .found
                .replay
                .predicates
                .iter()
                .find(|predicate| predicate.violated.last() == Some(&round));
            let process = absent.first().copied().unwrap_or(Pid::new(0));
            let outside = violated
                .map(|predicate| Outside::Predicate { name: predicate.name.clone(), round });
            self.found.outside = outside.or(Some(Outside::Absent { process, round }));
        }
    }

    /// Executes a round that the process has not recorded.
    fn continue_absent(&mut self, k: usize, at: &Moment<'_>) {
        if self.is_judging() && self.step(k, at, NO_DIGEST).is_err() {
            self.found.outside = Some(Outside::Absent { process: at.id, round: at.round });
            self.has_all_states = false;
        }
    }

    fn finish(mut self) -> Findings {
        let termination = specs_of(self.machine, &SpecKind::Termination);
        if self.is_judging() && !termination.is_empty() {
            self.found.terminated =
                Some(termination.iter().all(|spec| self.model.holds(*spec) == Ok(true)));
        }
        self.found.claims = self.claims.take().map_or_else(Vec::new, Claims::finish);
        // A forwarded output must be one that some process computed itself.
        let outcomes = self.found.replay.outcomes.clone();
        let own = || outcomes.iter().flat_map(|outcome| &outcome.outputs);
        for outcome in &outcomes {
            for (field, value) in &outcome.forwarded {
                if !own().any(|(name, own, _)| name == field && own == value) {
                    let expected = "an output that some process computed in its own rounds".into();
                    self.differ(
                        outcome.process,
                        outcome.rounds,
                        What::Forwarded(field.clone()),
                        expected,
                        value.to_string(),
                    );
                }
            }
        }
        self.found
    }
}

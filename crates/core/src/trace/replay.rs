//! Replay: the lock-step model on recorded heard-of sets.
//!
//! 1. *Admission.* All traces must be of one run of this algorithm: same name, fingerprint,
//!    cluster, size and parameters, each process once, and a trace for every process that was
//!    heard. Otherwise nothing is replayed.
//! 2. *Rounds.* Every message, every state and every forwarded output is compared with the model.
//! 3. *Predicates.* The safety predicates of the specification are evaluated in every round, over
//!    the processes that recorded it: of the others one may assume that they heard what the
//!    predicate asks for. A process that sends nothing may count as heard.
//! 4. *Claims*, on request. A process whose recording has ended executes the remaining rounds
//!    unheard, and one without a recording gets the input of another. The result is an execution of
//!    the model that contains the run, so a violation in it refutes the claim. Where the predicates
//!    fail, the evaluation of claims ends.
//!
//! The messages of faulty processes come from the [`Forgeries`], and must be ones that the model
//! allows. With Byzantine faults the specification does not cover these processes. With value
//! faults they are continued, and their messages count as altered.

use super::admission::{all_senders, one_run, outcome, value};
use super::claims::{Budget, Claims};
use super::clients::Clients;
use super::execution::{Depth, Execution, Forged, Recording, Setup};
use super::model::{InPlace, Start, Untyped};
use super::report::{Findings, Outside, Predicate, Replay, ReplayError};
use super::{Forgeries, Trace};
use crate::datum::Datum;
use crate::ir::SpecKind;
use crate::machine::{Compiled, Native, Subject};
use crate::process::Faults;
use crate::spec::Specified;
use crate::system::SystemData;
use crate::{Pid, Set};
use std::fmt;

/// Runs the lock-step model on the heard-of sets of `traces`, recorded by processes that ran `P`
/// with this [`fingerprint`](super::fingerprint), and compares.
pub fn replay<P: Specified>(traces: &[Trace], fingerprint: u64) -> Result<Replay, ReplayError> {
    Ok(Replayer::new(&Native::<P>::without_text()).typed::<P>().run(traces, fingerprint)?.replay)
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
        let Replayer { machine, start, budget, forgeries } = self;
        let algorithm = machine.algorithm();
        let by_process = one_run(&algorithm.name, traces, fingerprint)?;

        let first = &traces[0];
        let parameters =
            value(&first.source, "parameters", &first.header.parameters, &algorithm.parameters)?;
        let faults =
            machine.faults(&parameters).map_err(|why| ReplayError::Stuck { round: None, why })?;
        let none = Forgeries::default();
        let forgeries = forgeries.filter(|_| faults != Faults::Benign).unwrap_or(&none);
        let byzantine = byzantine(&by_process, forgeries, faults)?;

        let input = |trace: &Option<&Trace>| {
            let trace = trace.unwrap_or(first);
            value(&trace.source, "input", &trace.header.input, &algorithm.input)
        };
        let inputs = by_process.iter().map(input).collect::<Result<Vec<Datum>, _>>()?;
        let forged: Forged<'_> = &|round, to, from| {
            let source = by_process[to.index()].map_or("", |trace| &trace.source);
            let sort = &algorithm.rounds[round % algorithm.rounds.len()].message;
            forgeries
                .get(round, to, from)
                .map(|text| value(source, "message", text, sort))
                .transpose()
        };

        // Without predicates, the sets only serve to continue a process.
        let has_predicates = !specs_of(machine, &SpecKind::Safety).is_empty();
        let depth = match budget {
            Some(_) => Depth::Continuation,
            None if has_predicates => Depth::Predicates,
            None => Depth::Comparison,
        };
        let setup = Setup {
            machine,
            parameters: &parameters,
            inputs: &inputs,
            recordings: by_process.iter().map(|trace| trace.map(recording)).collect(),
            byzantine: byzantine.clone(),
            forged: (faults != Faults::Benign).then_some(forged),
            depth,
        };
        let execution = Execution::start(setup, &|processes| start(machine, processes))?;

        let mut run = Run::new(self, execution, traces, (parameters.clone(), byzantine))?;
        run.begin();
        while run.execution.round() < run.execution.rounds() {
            run.round()?;
        }
        Ok(run.finish())
    }
}

impl fmt::Debug for Replayer<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Replayer({}, {:?})", self.machine.algorithm().name, self.budget)
    }
}

/// An execution, and what the report says of it.
struct Run<'a> {
    machine: &'a dyn Compiled,
    execution: Execution<'a>,
    traces: &'a [Trace],
    /// The numbers of the safety predicates among the specification functions.
    safety: Vec<usize>,
    /// For each trace, the digest of its state after the previous round, if it was taken.
    digests: Vec<Option<u64>>,
    claims: Option<Claims<'a>>,
    found: Findings,
}

fn recording(trace: &Trace) -> Recording<'_> {
    let Trace { source, rounds, sending, forwarded, .. } = trace;
    Recording { source, rounds, sending: sending.as_ref(), forwarded }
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
        return all_senders(traces, forgeries, 0).map(|()| Set::new());
    };
    all_senders(traces, forgeries, at_most)?;
    let is_tolerated =
        matches!(faults, Faults::Byzantine { .. }) && forgeries.faulty().len() <= at_most;
    Ok(forgeries
        .faulty()
        .filter(|p| is_tolerated && traces.get(p.index()).is_some_and(Option::is_none)))
}

impl<'a> Run<'a> {
    fn new(
        Replayer { machine, budget, .. }: Replayer<'a>,
        mut execution: Execution<'a>,
        traces: &'a [Trace],
        (parameters, byzantine): (Datum, Set<Pid>),
    ) -> Result<Self, ReplayError> {
        let algorithm = machine.algorithm();
        let n = traces[0].header.n;
        let first = Vec::from_iter(Pid::all(n).map(|p| execution.model().state(p)));

        let safety = specs_of(machine, &SpecKind::Safety);
        let predicate = |k: &usize| Predicate {
            name: algorithm.specs[*k].name.clone(),
            checked: 0,
            violated: vec![],
        };
        let outcome = |trace: &Trace| outcome(trace, algorithm, &first[trace.header.id.index()]);
        let replay = Replay {
            process_rounds: 0,
            rounds: execution.rounds(),
            complete_rounds: 0,
            mismatches: vec![],
            mismatch_count: 0,
            outcomes: traces.iter().map(outcome).collect::<Result<_, _>>()?,
            predicates: safety.iter().map(predicate).collect(),
        };

        let kernel = Pid::all(n).collect();
        let last =
            SystemData { now: first.clone(), first, round: 0, parameters, kernel, byzantine };
        Ok(Run {
            machine,
            execution,
            traces,
            safety,
            digests: vec![None; traces.len()],
            claims: budget.map(|budget| Claims::new(algorithm, budget, replay.rounds)),
            found: Findings {
                replay,
                compared_states: 0,
                claims: vec![],
                outside: None,
                terminated: None,
                last,
            },
        })
    }

    /// Whether the model is in a state that the claims must hold of, and they were asked for.
    fn is_judging(&self) -> bool {
        self.claims.is_some() && self.execution.outside().is_none()
    }

    /// Evaluates the assumptions and the claims about the first state.
    fn begin(&mut self) {
        if !self.is_judging() {
            return;
        }

        let algorithm = self.machine.algorithm();
        let SystemData { now, parameters, byzantine, .. } = &self.found.last;
        let model = self.execution.model();
        let size = Subject::Size(now.len(), parameters);
        let mut of_size = specs_of(self.machine, &SpecKind::Resilience).into_iter();
        let mut of_inputs = specs_of(self.machine, &SpecKind::Initial).into_iter();
        let violated = of_size
            .find(|k| self.machine.holds(*k, size) != Ok(true))
            .or_else(|| of_inputs.find(|k| model.holds(*k) != Ok(true)));

        if let Some(k) = violated {
            self.execution.leave(Outside::Start(algorithm.specs[k].name.clone()));
        } else if let Some(claims) = &mut self.claims {
            if byzantine.is_empty() {
                claims.clients = Clients::start(algorithm, model, now.len());
            }
            claims.select(model, 0);
            claims.evaluate(model, 0);
        }
    }

    fn round(&mut self) -> Result<(), ReplayError> {
        let round = self.execution.round();
        self.count(round);

        if self.is_judging()
            && let Some(claims) = &mut self.claims
        {
            if let Some(clients) = &mut claims.clients {
                let acts = self.execution.acts();
                let algorithm = (self.machine as _, &self.found.last.parameters);
                clients.offer(algorithm, self.execution.model(), round, &acts);
            }
            claims.select(self.execution.model(), round + 1);
        }

        self.execution.step()?;
        for position in (0..self.traces.len()).filter(|k| round < self.traces[*k].rounds.len()) {
            self.read_outcome(position, round);
        }

        if self.is_judging()
            && let Some(claims) = &mut self.claims
        {
            claims.evaluate(self.execution.model(), round + 1);
        }
        Ok(())
    }

    /// Adds the next round to the statistics.
    fn count(&mut self, round: usize) {
        let Findings { replay, last, .. } = &mut self.found;
        let acting = self.traces.iter().filter(|trace| round < trace.rounds.len());
        replay.process_rounds += acting.clone().count();

        let active = acting.filter(|trace| self.execution.is_running(trace.header.id)).count();
        let halted = Pid::all(last.now.len()).filter(|p| self.execution.has_halted(*p)).count();
        let is_complete = active + halted + last.byzantine.len() == last.now.len();
        replay.complete_rounds += usize::from(is_complete);

        for (spec, predicate) in self.safety.iter().zip(&mut replay.predicates) {
            predicate.checked += usize::from(self.execution.can_evaluate(*spec));
            predicate.violated.extend(self.execution.violated().contains(spec).then_some(round));
        }
    }

    /// Notes what `round` has made of the process with this trace.
    fn read_outcome(&mut self, position: usize, round: usize) {
        let trace = &self.traces[position];
        let p = trace.header.id;
        let digest = self.execution.digest(p);
        let previous = std::mem::replace(&mut self.digests[position], digest);
        self.found.compared_states += usize::from(digest.is_some());

        // Outputs are converted only where a digest was affordable, and at the end.
        let is_last = round + 1 == trace.rounds.len();
        if is_last || digest.is_some() && digest != previous {
            // After a round without a digest, an earlier one may have changed them.
            let cause = (round == 0 || previous.is_some()).then_some(round);
            for (name, value, changed) in &mut self.found.replay.outcomes[position].outputs {
                if let Some(now) = self.execution.model().output(p, name).filter(|now| now != value)
                {
                    *value = now;
                    *changed = cause;
                }
            }
        }
        if is_last {
            self.found.last.now[p.index()] = self.execution.model().state(p);
        }
    }

    fn finish(mut self) -> Findings {
        let termination = specs_of(self.machine, &SpecKind::Termination);
        if self.is_judging() && !termination.is_empty() {
            let model = self.execution.model();
            self.found.terminated = Some(termination.iter().all(|k| model.holds(*k) == Ok(true)));
        }
        self.execution.compare_forwarded();

        let Run { execution, claims, mut found, .. } = self;
        found.claims = claims.map_or_else(Vec::new, Claims::finish);
        found.outside = execution.outside().cloned();
        found.replay.mismatches = execution.mismatches().to_vec();
        found.replay.mismatch_count = execution.mismatch_count();
        found.last.round = execution.round();
        found.last.kernel = execution.kernel().clone();
        found
    }
}

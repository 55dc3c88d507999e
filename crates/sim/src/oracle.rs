//! The oracle of every run: the lock-step model on what each process recorded.
//!
//! An asynchronous run with faults has to be an execution of the model: in each round a process
//! received the messages that the model sends, and reached the model's state. The properties have
//! to hold for that execution.
//!
//! The [`Execution`] of `heardof_core::trace` makes that comparison, as it does for the recordings of
//! real processes. This module evaluates the claims between its rounds.

mod bound;
mod forged;
mod good_phases;
mod liveness;
mod waiting;

pub use bound::Bound;
pub(crate) use forged::Forged;
pub(crate) use waiting::may_block;

use crate::coverage::Coverage;
use crate::injected_bug::{Bug, injected};
use crate::liveness::{promises_outputs, terminates};
use crate::task::is_true;
use heardof_core::ir::adversary::about_histories;
use heardof_core::ir::{Boundary, Speaks, SpecKind};
use heardof_core::process::{Faults, Process, Rounds};
use heardof_core::spec::{Spec, Specified};
use heardof_core::trace::execution::{self, Depth, Execution, Setup, TypedModel};
use heardof_core::trace::{Mismatch, Record, ReplayError, RoundRecord, Sending, What};
use heardof_core::typed::Typed;
use heardof_core::{Datum, Pid, Set, System, Value};

/// What one process recorded of one instance.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Recording {
    /// The rounds that it executed, 0, 1, 2, ..
    pub rounds: Vec<RoundRecord>,
    /// Its coin and request in the round after them.
    pub sending: Option<Sending>,
    /// The outputs forwarded to it: field and value.
    pub forwarded: Vec<(String, String)>,
    /// The rounds in which it resumed after a crash.
    pub recovered: Vec<usize>,
    /// How many of the forwarded outputs arrived before its last restart, and were lost in the
    /// crash.
    pub lost: usize,
}

impl Recording {
    /// One record more.
    pub fn push(&mut self, record: Record) {
        match record {
            Record::Round(record) => self.rounds.push(record),
            Record::Sending(sending) => self.sending = Some(sending),
            Record::Forwarded { field, value, .. } => self.forwarded.push((field, value)),
            Record::Recovered(round) => {
                self.rounds.truncate(round);
                self.sending = None;
                self.recovered.push(round);
                self.lost = self.forwarded.len();
            }
            Record::End(_) => {}
        }
    }
    /// The coin that it was given in a round.
    fn coin(&self, round: usize) -> bool {
        let unfinished = || {
            self.sending
                .as_ref()
                .filter(|sending| sending.round == round)
                .and_then(|sending| sending.coin)
        };
        self.rounds.get(round).map_or_else(unfinished, |record| record.coin).unwrap_or(false)
    }
    /// The request that it was given in a round.
    fn request<R: Value>(&self, round: usize) -> Option<R> {
        let unfinished = || {
            self.sending
                .as_ref()
                .filter(|sending| sending.round == round)
                .and_then(|sending| sending.request.as_ref())
        };
        let text =
            self.rounds.get(round).map_or_else(unfinished, |record| record.request.as_ref())?;
        R::from_datum(&Datum::parse(text, &R::sort()).ok()?)
    }
}

/// What the oracle says of one instance.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Findings {
    /// How many rounds of processes were executed again.
    pub process_rounds: u64,
    /// The first difference between run and model.
    pub mismatch: Option<Mismatch>,
    /// The violated properties, each with the number of rounds before its first violation.
    pub broken: Vec<(&'static str, usize)>,
    /// In the earliest round in which a survivor waits, `ready` needs a message of a process that
    /// has crashed, or that is more than
    /// [`HISTORY_ROUNDS`](heardof_node::limits::HISTORY_ROUNDS) ahead and no longer has its messages
    /// of that round.
    pub blocked: bool,
    /// The assumed safety predicates that the run violates, each with the first such round.
    pub outside: Vec<(&'static str, usize)>,
    /// The result of checking the proved bound, if it was checked.
    pub bound: Option<Bound>,
}

type Examined = (Findings, Coverage);

/// The oracle for an algorithm.
pub struct Oracle<P: Process> {
    /// The properties, or the invariants if there are none.
    pub(crate) properties: Vec<Spec<P>>,
    /// Those that can be asked of what applications are told.
    pub(crate) told: Vec<Spec<P>>,
    safety: Vec<Spec<P>>,
    /// The predicates of good phases.
    liveness: Vec<Spec<P>>,
    termination: Vec<Spec<P>>,
    /// Whether the termination property requires every process to set its outputs.
    pub(crate) promises_outputs: bool,
    /// How many good phases the proof asks for; 0 if there is no such proof.
    stages: usize,
    /// Whether the algorithm sees to the safety predicates itself: it may wait in every round.
    enforces: bool,
    has_initial: bool,
    /// The names of all functions of the specification.
    names: Vec<&'static str>,
    model: TypedModel<P>,
}

/// One instance of a run.
pub(crate) struct Case<'a, P: Process> {
    /// Of every process, even one that never proposed.
    pub(crate) inputs: &'a [P::Input],
    pub(crate) parameters: &'a P::Parameters,
    pub(crate) recordings: &'a [Recording],
    pub(crate) forged: &'a Forged,
}

impl<P: Process> std::fmt::Debug for Oracle<P> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Oracle({:?}, {:?})", self.properties, self.safety)
    }
}

impl<P: Specified> Default for Oracle<P> {
    fn default() -> Oracle<P> {
        let of = |wanted: SpecKind| Spec::<P>::of(&|kind| *kind == wanted);
        let (properties, safety, enforces) = (
            of(SpecKind::Property),
            of(SpecKind::Safety),
            (0..P::Rounds::len()).all(may_block::<P>),
        );
        // An algorithm whose IR cannot be read is refused when it is registered.
        let text = Typed::of::<P>();
        let mut properties = if properties.is_empty() {
            // A node leaves the `#[sent]` fields empty.
            let unjudged = text.as_ref().map(about_histories).unwrap_or_default();
            let mut invariants = Spec::<P>::of(&|kind| matches!(kind, SpecKind::Invariant(_)));
            invariants.retain(|spec| unjudged.iter().all(|name| name != spec.name));
            invariants
        } else {
            properties
        };
        // These formulas would ask a halted process for its answer. The clients' history has none.
        if let Some(source) = text.iter().map(|it| &it.source).find(|it| it.halted.is_some()) {
            properties
                .retain(|it| source.spec(it.name).is_none_or(|spec| !source.is_of_object(spec)));
        }
        let liveness = Spec::of(&|kind| matches!(kind, SpecKind::Liveness { .. }));
        let stages = Spec::<P>::of(&|kind| matches!(kind, SpecKind::Progress { .. }));
        let stage = |most: usize, spec: &Spec<P>| {
            if let SpecKind::Progress { stage, .. } = spec.kind { most.max(stage) } else { most }
        };
        let stages = if terminates::<P>() { stages.iter().fold(0, stage) } else { 0 };
        let mut told = of(SpecKind::Property);
        let of_outputs = text.as_ref().map_or_else(Vec::new, Typed::properties_of_outputs);
        told.retain(|property| of_outputs.iter().any(|name| name == property.name));
        let (termination, promises_outputs) =
            (of(SpecKind::Termination), promises_outputs::<P>(text.as_ref()));
        Oracle {
            properties,
            told,
            safety,
            liveness,
            termination,
            promises_outputs,
            stages,
            enforces,
            has_initial: !of(SpecKind::Initial).is_empty(),
            names: P::specs().iter().map(|spec| spec.name).collect(),
            model: TypedModel::new(text.as_ref()),
        }
    }
}

impl<P: Specified> Oracle<P> {
    /// Judges the recordings of all processes. `inputs` covers every process, even one that never
    /// proposed. `alive` marks the survivors.
    pub fn judge(
        &self,
        inputs: &[P::Input],
        parameters: &P::Parameters,
        recordings: &[Recording],
        alive: &[bool],
    ) -> Findings {
        let forged = &Forged {
            byzantine: self.byzantine(parameters, &Set::new(), alive),
            ..Forged::default()
        };
        self.examine(&Case { inputs, parameters, recordings, forged }, alive).0
    }

    /// The processes that count as Byzantine. A crashed process violates an assumption such as
    /// synchrony unless it counts, so it does if the bound allows. `#[initial]` was evaluated with
    /// the faulty members alone, and rules that out.
    pub(crate) fn byzantine(
        &self,
        parameters: &P::Parameters,
        faulty: &Set<Pid>,
        alive: &[bool],
    ) -> Set<Pid> {
        let with_crashed: Set<Pid> =
            Pid::all(alive.len()).filter(|p| !alive[p.index()] || faulty.contains(p)).collect();
        let is_needed = !self.enforces && !self.safety.is_empty() && !self.has_initial;
        let is_allowed = matches!(P::faults(parameters), Faults::Byzantine { at_most } if with_crashed.len() <= at_most);
        if is_needed && is_allowed { with_crashed } else { faulty.clone() }
    }

    /// As [`Oracle::judge`], with the coverage of the rounds before the first violated predicate.
    pub(crate) fn examine(&self, case: &Case<'_, P>, alive: &[bool]) -> Examined {
        // What is enforced holds, and need not be evaluated in millions of rounds.
        let has_assumptions = !self.enforces && !self.safety.is_empty();
        let depth = if has_assumptions { Depth::Predicates } else { Depth::Comparison };
        let (mut found, mut coverage) = self.replay(case, alive, depth);
        if found.broken.is_empty() || injected(Bug::CrashedCompared) {
            return (found, coverage);
        }

        // Something is wrong, and there may be an excuse.
        if self.enforces {
            (found, coverage) = self.replay(case, alive, Depth::Predicates);
        }
        // The last state of an absent process and the later ones of the others are no state of the
        // model.
        found.broken = self.replay(case, alive, Depth::Continuation).0.broken;
        (found, coverage)
    }

    /// Calls `drive` with the execution of a case before its first round.
    fn execute<T>(
        &self,
        case: &Case<'_, P>,
        depth: Depth,
        drive: impl FnOnce(&mut Execution<'_>) -> T,
    ) -> Result<T, ReplayError> {
        let Case { inputs, parameters, recordings, forged } = *case;
        let recording = |p: Pid| {
            let Recording { rounds, sending, forwarded, .. } = &recordings[p.index()];
            let sending = sending.as_ref();
            let recording =
                execution::Recording { source: "simulation", rounds, sending, forwarded };
            (!forged.faulty.contains(&p)).then_some(recording)
        };
        let message: execution::Forged<'_> =
            &|round, to, from| Ok(forged.message::<P>(round, to, from));

        let setup = Setup {
            machine: self.model.machine(),
            parameters: &parameters.to_datum(),
            inputs: &Vec::from_iter(inputs.iter().map(Value::to_datum)),
            recordings: Pid::all(recordings.len()).map(recording).collect(),
            byzantine: forged.byzantine.union(&forged.faulty),
            forged: (!forged.messages.is_empty()).then_some(message),
            depth,
        };
        Ok(drive(&mut self.model.start(setup)?))
    }

    fn replay(&self, case: &Case<'_, P>, alive: &[bool], depth: Depth) -> Examined {
        let (mut findings, mut coverage) = Examined::default();
        let result = self.execute(case, depth, |execution| {
            let result = self.follow(case, execution, (&mut findings, &mut coverage));
            if result.is_ok() && execution.mismatches().is_empty() {
                execution.compare_forwarded();
                findings.blocked = is_true(|| waiting::is_blocked(case, execution.system(), alive));
            }

            findings.mismatch =
                execution.mismatches().first().cloned().or(findings.mismatch.take());
            result
        });

        if let Err(error) = result.flatten() {
            findings.mismatch.get_or_insert_with(|| without_result(&error));
        }
        (findings, coverage)
    }

    /// Executes the rounds up to the first mismatch, and evaluates predicates and properties.
    fn follow(
        &self,
        case: &Case<'_, P>,
        execution: &mut Execution<'_>,
        (findings, coverage): (&mut Findings, &mut Coverage),
    ) -> Result<(), ReplayError> {
        let relates = self.properties.iter().any(|property| property.run.speaks() == Speaks::Step);
        let mut old = relates.then(|| execution.system::<P>().clone());
        self.add_broken(None, execution.system(), &mut findings.broken);

        for round in 0..execution.rounds() {
            self.note_predicates(case, execution, findings);
            if let Some(old) = &mut old {
                let now = execution.system::<P>();
                let (states, number, kernel) = old.parts_mut();
                states.clone_from_slice(now.states());
                *number = round;
                kernel.clone_from(now.kernel());
            }

            execution.step()?;
            // From here on it is another execution, or none of the model.
            if !execution.mismatches().is_empty() || execution.outside().is_some() {
                break;
            }

            let acting = case.recordings.iter().filter(|recording| round < recording.rounds.len());
            findings.process_rounds += acting.count() as u64;
            if findings.outside.is_empty() {
                coverage.judged_rounds = findings.process_rounds;
                coverage.requests_read = execution.requests_read();
            }
            self.add_broken(old.as_ref(), execution.system(), &mut findings.broken);
        }
        Ok(())
    }

    /// Notes the safety predicates that the next round violates.
    fn note_predicates(&self, case: &Case<'_, P>, execution: &Execution<'_>, found: &mut Findings) {
        for spec in execution.violated() {
            let name = self.names[*spec];
            if found.outside.iter().all(|(known, _)| *known != name) {
                found.outside.push((name, execution.round()));
            }
            if case.forged.is_timely && found.mismatch.is_none() {
                found.mismatch = untimely(execution, *spec, name);
            }
        }
    }

    /// Adds the properties that do not hold of a state, and of the step that led to it.
    fn add_broken(
        &self,
        old: Option<&System<P>>,
        now: &System<P>,
        broken: &mut Vec<(&'static str, usize)>,
    ) {
        for property in self.properties.iter().filter(|it| is_due::<P>(&it.kind, now.round())) {
            let holds = is_true(|| property.run.of_state(old, now).unwrap_or(true));
            if !holds && broken.iter().all(|(name, _)| *name != property.name) {
                broken.push((property.name, now.round()));
            }
        }
    }
}

/// Executes the next round. Returns whether it agrees with the recordings.
fn agrees_in_step(execution: &mut Execution<'_>) -> bool {
    execution.step().is_ok() && execution.mismatches().is_empty()
}

/// Whether a claim has to hold after so many rounds.
fn is_due<P: Process>(kind: &SpecKind, rounds: usize) -> bool {
    match kind {
        SpecKind::Invariant(Boundary::Phase) => rounds.is_multiple_of(P::Rounds::len()),
        SpecKind::Invariant(Boundary::Before(names)) => {
            names.iter().any(|name| name == P::Rounds::names()[rounds % P::Rounds::len()])
        }
        _ => true,
    }
}

/// The model has no result for a step that the nodes have taken. The error names no process.
fn without_result(error: &ReplayError) -> Mismatch {
    let (round, expected) = match error {
        ReplayError::Stuck { round, why } => (round.unwrap_or(0), why.to_string()),
        other => (0, other.to_string()),
    };
    let expected = format!("none at some process ({expected})");
    Mismatch { process: Pid::new(0), round, what: What::State, expected, found: "one".into() }
}

/// The lost message that a violated predicate needed. On a timely network, the node is to blame for
/// that.
fn untimely(execution: &Execution<'_>, spec: usize, name: &str) -> Option<Mismatch> {
    let mut sets = execution.heard_of()?.clone();
    let acting = sets.active.clone();
    let mut pairs = acting.iter().flat_map(|p| acting.iter().map(move |q| (*p, *q)));
    let (process, sender) = pairs.find(|(p, q)| !sets.heard[p.index()].contains(q))?;

    sets.heard.iter_mut().chain(&mut sets.safe).for_each(|set| *set = set.union(&acting));
    let would_hold = !execution.violated_by(&sets).contains(&spec);
    would_hold.then(|| Mismatch {
        process,
        round: execution.round(),
        what: What::Message(sender),
        expected: format!("a message, because `{name}` is assumed and the network was timely"),
        found: "none".into(),
    })
}

#[cfg(test)]
mod tests;

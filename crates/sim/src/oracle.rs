//! The oracle of every run: the lock-step model on what each process recorded.
//!
//! An asynchronous run with faults has to be an execution of the model: in each round a process
//! received the messages that the model sends, and reached the model's state. The properties have
//! to hold for that execution.
//!
//! This is a faster version of [`heardof_core::trace::replay`], for millions of rounds. It uses
//! typed states instead of strings, updates them in place, and digests a broadcast only once.

mod bound;
mod choices;
mod faulty;
mod forged;
mod good_phases;
mod model;
mod step;

pub use bound::Bound;
pub(crate) use forged::Forged;

use crate::coverage::Coverage;
use crate::injected_bug::{Bug, injected};
use crate::liveness::{promises_outputs, terminates};
use crate::task::is_true;
use choices::may_choose;
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::adversary::about_histories;
use heardof_core::ir::{Speaks, SpecKind};
use heardof_core::process::{Faults, Process, Progress, Round, RoundVisitor, Rounds};
use heardof_core::spec::{Spec, Specified};
use heardof_core::trace::{Mismatch, Record, RoundRecord, Sending, What};
use heardof_core::typed::Typed;
use heardof_core::{Context, Datum, HeardOf, Mailbox, Phase, Pid, Set, System, Value};
use heardof_node::limits::HISTORY_ROUNDS;
use step::{Step, context};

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
    /// has crashed, or that is more than [`HISTORY_ROUNDS`] ahead and no longer has its messages of
    /// that round.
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
    /// Whether `update` may call `choose_from`.
    chooses: bool,
    has_initial: bool,
}

/// One instance of a run.
pub(crate) struct Case<'a, P: Process> {
    /// Of every process, even one that never proposed.
    pub(crate) inputs: &'a [P::Input],
    pub(crate) parameters: &'a P::Parameters,
    pub(crate) recordings: &'a [Recording],
    pub(crate) forged: &'a Forged,
}

/// What a replay evaluates besides the properties.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pass {
    Plain,
    WithPredicates,
    /// Absent processes execute the remaining rounds, too. Only for faults that are not benign.
    Completed,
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
        let (chooses, has_initial) = (may_choose(text.as_ref()), !of(SpecKind::Initial).is_empty());
        Oracle {
            properties,
            told,
            safety,
            liveness,
            termination,
            promises_outputs,
            stages,
            enforces,
            chooses,
            has_initial,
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

    /// As [`Oracle::judge`], with the coverage of the rounds before the first violated predicate.
    pub(crate) fn examine(&self, case: &Case<'_, P>, alive: &[bool]) -> Examined {
        let (mut found, mut coverage) = self.replay(
            case,
            alive,
            if self.enforces { Pass::Plain } else { Pass::WithPredicates },
        );
        if found.broken.is_empty() || injected(Bug::CrashedCompared) {
            return (found, coverage);
        }
        // What is enforced holds, and need not be looked at in millions of rounds; unless something
        // is wrong, and there may be an excuse.
        if self.enforces {
            (found, coverage) = self.replay(case, alive, Pass::WithPredicates);
        }
        if P::faults(case.parameters) != Faults::Benign {
            let completed = self.replay(case, alive, Pass::Completed).0;
            let is_required =
                |after: usize| completed.outside.iter().all(|(_, violated)| after <= *violated);
            found.broken =
                completed.broken.iter().copied().filter(|(_, after)| is_required(*after)).collect();
            return (found, coverage);
        }
        let rounds = match &found.mismatch {
            Some(Mismatch { round, what: What::Message(_) | What::State | What::Coin, .. }) => {
                *round
            }
            _ => case.recordings.iter().map(|recording| recording.rounds.len()).max().unwrap_or(0),
        };
        found.broken =
            self.broken_in_model(self.start(case, Pass::Plain).system, case.recordings, rounds);
        (found, coverage)
    }

    fn replay(&self, case: &Case<'_, P>, alive: &[bool], pass: Pass) -> Examined {
        let mut run = self.start(case, pass);
        run.properties();
        let rounds =
            case.recordings.iter().map(|recording| recording.rounds.len()).max().unwrap_or(0);
        let mut boxes = Default::default();
        for _ in 0..rounds {
            if let Err(mismatch) = run.round(&mut boxes) {
                // From here on it is another execution.
                run.findings.mismatch = mismatch;
                return (run.findings, run.coverage);
            }
        }
        run.forwarded();
        run.findings.blocked = is_true(|| run.blocked(alive));
        (run.findings, run.coverage)
    }

    /// The first states.
    fn start<'a>(&'a self, case: &Case<'a, P>, pass: Pass) -> Run<'a, P> {
        let Case { inputs, parameters, recordings, forged } = *case;
        let n = inputs.len();
        let coordinator = P::coordinator(Phase::new(0), n, parameters);
        let mut tossed = vec![];
        let first = |(p, input): (Pid, &P::Input)| {
            let ctx = Context::new(p, n, 0, Phase::new(0), coordinator, parameters.clone());
            let ctx =
                ctx.with_faults(P::faults(parameters)).with_coin(recordings[p.index()].coin(0));
            let state = P::init(input.clone(), &ctx);
            tossed.extend(ctx.drew_coin().then_some(p));
            state
        };
        let system =
            System::start(Pid::all(n).zip(inputs).map(first).collect(), parameters.clone());
        let system = if forged.byzantine.is_empty() {
            system
        } else {
            system.without(forged.byzantine.clone())
        };
        let relates = self.properties.iter().any(|property| property.run.speaks() == Speaks::Step);
        Run {
            oracle: self,
            recordings,
            parameters,
            old: relates.then(|| system.clone()),
            system,
            heard: [None, None],
            tossed,
            bytes: vec![],
            safety: if pass == Pass::Plain { &[] } else { &self.safety },
            forged,
            is_benign: P::faults(parameters) == Faults::Benign,
            pass,
            findings: Findings::default(),
            coverage: Coverage::default(),
        }
    }
}

struct Run<'a, P: Process> {
    oracle: &'a Oracle<P>,
    recordings: &'a [Recording],
    parameters: &'a P::Parameters,
    system: System<P>,
    /// The system a round before, where a property relates the two.
    old: Option<System<P>>,
    /// The heard-of sets of this round and of the one before, where predicates speak of them.
    heard: [Option<HeardOf<P>>; 2],
    /// The processes that read the first round's coin in `init`.
    tossed: Vec<Pid>,
    /// Where values are encoded to be digested.
    bytes: Vec<u8>,
    /// The safety predicates that are looked at.
    safety: &'a [Spec<P>],
    forged: &'a Forged,
    is_benign: bool,
    pass: Pass,
    findings: Findings,
    coverage: Coverage,
}

impl<P: Specified> Run<'_, P> {
    /// Executes the next round. It fails with a mismatch, or without one if an absent process has
    /// no next state.
    fn round(
        &mut self,
        boxes: &mut <P::Rounds as Rounds<P>>::Boxes,
    ) -> Result<(), Option<Mismatch>> {
        let round = self.system.round();
        if !self.safety.is_empty() || self.pass == Pass::Completed {
            if self.is_benign {
                self.hear(round, &[])
            } else {
                self.hear_with_faults(round)
            }
            self.predicates(round);
        }
        let continued =
            if self.pass == Pass::Completed { self.continued().ok_or(None)? } else { vec![] };
        if let Some(old) = &mut self.old {
            let (states, number, kernel) = old.parts_mut();
            states.clone_from_slice(self.system.states());
            *number = round;
            kernel.refill(self.system.kernel().iter().copied());
        }
        let Run { oracle, system, recordings, parameters, tossed, bytes, forged, .. } = self;
        let tossed = if round == 0 { tossed } else { &[][..] };
        let step = Step {
            system,
            recordings,
            parameters,
            tossed,
            bytes,
            round,
            chooses: oracle.chooses,
            forged,
        };
        let covered = P::Rounds::visit(round % P::Rounds::len(), boxes, step)?;
        self.findings.process_rounds += covered.judged_rounds;
        if self.findings.outside.is_empty() {
            self.coverage.add(&covered);
        }
        let (states, number, kernel) = self.system.parts_mut();
        continued.into_iter().for_each(|(p, state)| states[p.index()] = state);
        *number = round + 1;
        if let [Some(heard), _] = &mut self.heard {
            let heard = &*heard.data_mut();
            let speaks = |q: &Pid| heard.active.contains(q) || heard.byzantine.contains(q);
            kernel
                .retain(|q| speaks(q) && heard.active.all(|p| heard.heard[p.index()].contains(q)));
        } else {
            let records =
                || self.recordings.iter().filter_map(|recording| recording.rounds.get(round));
            kernel.retain(|q| {
                records().all(|record| record.heard.binary_search_by_key(q, |(q, _)| *q).is_ok())
            });
        }
        self.properties();
        Ok(())
    }

    /// The properties of the state, and of the step that led to it. Those that are gone have the
    /// state in which they went: see `model`.
    fn properties(&mut self) {
        let old = self.old.as_ref().filter(|_| self.system.round() > 0);
        self.oracle.properties_of(old, &self.system, &mut self.findings.broken);
    }

    /// Sets the heard-of sets of the processes that executed a round; the others may be assumed to
    /// satisfy the predicates. `silent` lists, for each process, the processes that sent it nothing
    /// but count as heard.
    fn hear(&mut self, round: usize, silent: &[Vec<Pid>]) {
        let n = self.recordings.len();
        self.heard.swap(0, 1);
        let now = self.heard[0].get_or_insert_with(|| {
            let data =
                HeardOfData::benign(vec![Default::default(); n], 0, self.parameters.to_datum());
            HeardOf::<P>::from_data(data)
                .expect("parameters written by `to_datum` are read by `from_datum`")
        });
        let data = now.data_mut();
        data.round = round;
        data.kernel_before.refill(self.system.kernel().iter().copied());
        data.active.refill(Pid::all(n).filter(|p| self.recordings[p.index()].rounds.len() > round));
        for (k, recording) in self.recordings.iter().enumerate() {
            let silent = silent.get(k).into_iter().flatten().copied();
            let heard = || {
                recording
                    .rounds
                    .get(round)
                    .into_iter()
                    .flat_map(|record| record.heard.iter().map(|(q, _)| *q))
                    .chain(silent.clone())
            };
            data.heard[k].refill(heard());
            data.safe[k].refill(heard());
            data.coins[k] = recording.coin(round);
        }
    }

    /// Whether a predicate holds of the round that was heard last.
    fn holds(&self, predicate: &Spec<P>) -> bool {
        let [Some(now), before] = &self.heard else { return true };
        is_true(|| predicate.run.of_round(Some(&self.system), before.as_ref(), now).unwrap_or(true))
    }

    fn predicates(&mut self, round: usize) {
        for predicate in self.safety {
            if !self.holds(predicate) {
                self.outside(predicate.name, round);
                self.findings.mismatch =
                    self.findings.mismatch.take().or_else(|| self.untimely(predicate, round));
            }
        }
    }

    fn outside(&mut self, predicate: &'static str, round: usize) {
        if self.findings.outside.iter().all(|(name, _)| *name != predicate) {
            self.findings.outside.push((predicate, round));
        }
    }

    fn blocked(&self, alive: &[bool]) -> bool {
        let survivors: Vec<Pid> = Pid::all(alive.len()).filter(|p| alive[p.index()]).collect();
        let rounds = |p: &Pid| self.recordings[p.index()].rounds.len();
        let Some(round) = survivors.iter().map(rounds).min() else { return false };
        let knows = |recording: &Recording| recording.forwarded.len() > recording.lost;
        let has_outputs = |p: &Pid| {
            self.system.states()[p.index()].settled() || knows(&self.recordings[p.index()])
        };
        if survivors.iter().any(|p| self.system[*p].halted()) || survivors.iter().all(has_outputs) {
            return false;
        }
        // For a process that is ahead, use the message that it would send now: `ready` mostly
        // counts messages and rarely reads them.
        let last: Vec<Pid> = survivors.iter().copied().filter(|p| rounds(p) == round).collect();
        // A process that is far ahead no longer has its messages of this round.
        let speakers: Vec<Pid> =
            survivors.iter().copied().filter(|p| rounds(p) <= round + HISTORY_ROUNDS).collect();
        // If every process can still be heard, no fault is to blame for the wait.
        if speakers.len() == alive.len() {
            return false;
        }
        let waits = Waits { run: self, round, speakers: &speakers, last: &last };
        P::Rounds::visit(round % P::Rounds::len(), &mut Default::default(), waits)
    }

    /// Forwarded outputs must be what the rounds of some process led to.
    fn forwarded(&mut self) {
        // Most are told the same: it is looked for once.
        let mut last = None;
        for (p, recording) in Pid::all(self.recordings.len()).zip(self.recordings) {
            for told in &recording.forwarded {
                if last == Some(told) {
                    continue;
                }
                let (field, found) = told;
                let own = |state: &P| {
                    state.to_datum().field(field).is_some_and(|value| value.to_string() == *found)
                };
                let mut correct =
                    Pid::all(self.recordings.len()).filter(|q| !self.forged.faulty.contains(q));
                if !correct.any(|q| own(&self.system.states()[q.index()])) {
                    let expected = "an output that some process computed in its own rounds".into();
                    let (round, found) = (recording.rounds.len(), found.clone());
                    self.findings.mismatch = Some(Mismatch {
                        process: p,
                        round,
                        what: What::Forwarded(field.clone()),
                        expected,
                        found,
                    });
                    return;
                }
                last = Some(told);
            }
        }
    }
}

/// Whether round `k` of a phase may wait without limit.
pub(crate) fn may_block<P: Process>(k: usize) -> bool {
    P::Rounds::visit(k, &mut Default::default(), MayBlock)
}

struct MayBlock;

impl<P: Process> RoundVisitor<P> for MayBlock {
    type Output = bool;
    fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> bool {
        R::may_block()
    }
}

/// Whether survivors wait for more than each other.
struct Waits<'a, 'b, P: Process> {
    run: &'a Run<'b, P>,
    round: usize,
    /// The processes that can still resend their messages of this round.
    speakers: &'a [Pid],
    /// Those in the earliest round.
    last: &'a [Pid],
}

impl<P: Process> RoundVisitor<P> for Waits<'_, '_, P> {
    type Output = bool;
    fn visit<R: Round<P>>(self, mailbox: &mut Mailbox<R::Message>) -> bool {
        let Run { system, recordings, parameters, .. } = self.run;
        let context = |p: Pid| context::<P>(recordings, parameters, self.round, p);
        self.last.iter().any(|p| {
            mailbox.clear();
            for q in self.speakers {
                R::send(&system[*q], &context(*q))
                    .message_to(*p)
                    .map(|message| mailbox.deliver(*q, message.clone()));
            }
            R::ready(&system[*p], mailbox, &context(*p)) == Progress::Block
        })
    }
}

#[cfg(test)]
mod tests;

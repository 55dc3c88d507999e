//! The oracle of every run: the lock-step model on what each process recorded.
//!
//! An asynchronous run with faults has to be an execution of the model: in each round a process received the messages that the model sends,
//! and reached the model's state. The properties have to hold for that execution.
//!
//! This is a faster version of [`heardof_core::trace::replay`], for millions of rounds. It uses typed states instead of strings, updates
//! them in place, and digests a broadcast only once.

mod bound;
mod choices;
mod model;

pub use bound::Bound;

use crate::coverage::Coverage;
use crate::injected_bug::{Bug, injected};
use crate::liveness::{promises_outputs, terminates};
use crate::task::is_true;
use choices::{may_choose, recorded_seed};
use heardof_core::heard_of::HeardOfData;
use heardof_core::ir::transfer::of_outputs;
use heardof_core::ir::{Speaks, SpecKind};
use heardof_core::mailbox::Tape;
use heardof_core::process::{Faults, Process, Progress, Round, RoundVisitor, Rounds, State};
use heardof_core::spec::{Spec, Specified};
use heardof_core::trace::{Mismatch, NO_DIGEST, Record, RoundRecord, Sending, What};
use heardof_core::value::digest_bytes;
use heardof_core::{Context, Datum, HeardOf, Mailbox, Outbox, Phase, Pid, System, Value};
use heardof_node::limits::HISTORY_ROUNDS;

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
    /// How many of the forwarded outputs arrived before its last restart, and were lost in the crash.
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
        let unfinished = || self.sending.as_ref().filter(|sending| sending.round == round).and_then(|sending| sending.coin);
        self.rounds.get(round).map_or_else(unfinished, |record| record.coin).unwrap_or(false)
    }
    /// The request that it was given in a round.
    fn request<R: Value>(&self, round: usize) -> Option<R> {
        let unfinished = || self.sending.as_ref().filter(|sending| sending.round == round).and_then(|sending| sending.request.as_ref());
        let text = self.rounds.get(round).map_or_else(unfinished, |record| record.request.as_ref())?;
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
    /// In the earliest round in which a survivor waits, `ready` needs a message of a process that has crashed, or that is more than
    /// [`HISTORY_ROUNDS`] ahead and no longer has its messages of that round.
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
}

impl<P: Process> std::fmt::Debug for Oracle<P> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Oracle({:?}, {:?})", self.properties, self.safety)
    }
}

impl<P: Specified> Default for Oracle<P> {
    fn default() -> Oracle<P> {
        let of = |wanted: SpecKind| Spec::<P>::of(&|kind| *kind == wanted);
        let (properties, safety, enforces) = (of(SpecKind::Property), of(SpecKind::Safety), (0..P::Rounds::len()).all(may_block::<P>));
        let properties = if properties.is_empty() { Spec::of(&|kind| matches!(kind, SpecKind::Invariant(_))) } else { properties };
        let liveness = Spec::of(&|kind| matches!(kind, SpecKind::Liveness { .. }));
        let stages = Spec::<P>::of(&|kind| matches!(kind, SpecKind::Progress { .. }));
        let stage = |most: usize, spec: &Spec<P>| if let SpecKind::Progress { stage, .. } = spec.kind { most.max(stage) } else { most };
        let stages = if terminates::<P>() { stages.iter().fold(0, stage) } else { 0 };
        let mut told = of(SpecKind::Property);
        // An algorithm whose IR cannot be read is refused when it is registered.
        let text = P::heardof_text();
        let of_outputs = text.as_ref().map_or_else(Vec::new, of_outputs);
        told.retain(|property| of_outputs.iter().any(|name| name == property.name));
        let (termination, promises_outputs) = (of(SpecKind::Termination), promises_outputs::<P>(text.as_ref()));
        Oracle { properties, told, safety, liveness, termination, promises_outputs, stages, enforces, chooses: may_choose(text.as_ref()) }
    }
}

impl<P: Specified> Oracle<P> {
    /// Judges the recordings of all processes. `inputs` covers every process, even one that never proposed. `alive` marks the survivors.
    pub fn judge(&self, inputs: &[P::Input], parameters: &P::Parameters, recordings: &[Recording], alive: &[bool]) -> Findings {
        self.examine(inputs, parameters, recordings, alive).0
    }

    /// As [`Oracle::judge`], with the coverage of the rounds before the first violated predicate.
    pub(crate) fn examine(&self, inputs: &[P::Input], parameters: &P::Parameters, recordings: &[Recording], alive: &[bool]) -> Examined {
        let (mut found, mut coverage) = self.replay(inputs, parameters, recordings, alive, !self.enforces);
        if found.broken.is_empty() || injected(Bug::CrashedCompared) {
            return (found, coverage);
        }
        // What is enforced holds, and need not be looked at in millions of rounds; unless something is wrong, and there may be an excuse.
        if self.enforces {
            (found, coverage) = self.replay(inputs, parameters, recordings, alive, true);
        }
        let rounds = match &found.mismatch {
            Some(Mismatch { round, what: What::Message(_) | What::State | What::Coin, .. }) => *round,
            _ => recordings.iter().map(|recording| recording.rounds.len()).max().unwrap_or(0),
        };
        found.broken = self.broken_in_model(self.start(inputs, parameters, recordings, &[]).system, recordings, rounds);
        (found, coverage)
    }

    fn replay(&self, inputs: &[P::Input], parameters: &P::Parameters, recordings: &[Recording], alive: &[bool], assumes: bool) -> Examined {
        let mut run = self.start(inputs, parameters, recordings, if assumes { &self.safety } else { &[] });
        run.properties();
        let rounds = recordings.iter().map(|recording| recording.rounds.len()).max().unwrap_or(0);
        let mut boxes = Default::default();
        for _ in 0..rounds {
            if let Err(mismatch) = run.round(&mut boxes) {
                // From here on it is another execution.
                run.findings.mismatch = Some(mismatch);
                return (run.findings, run.coverage);
            }
        }
        run.forwarded();
        run.findings.blocked = is_true(|| run.blocked(alive));
        (run.findings, run.coverage)
    }

    /// The first states. `safety` are the predicates that are looked at.
    fn start<'a>(
        &'a self,
        inputs: &[P::Input],
        parameters: &'a P::Parameters,
        recordings: &'a [Recording],
        safety: &'a [Spec<P>],
    ) -> Run<'a, P> {
        let n = inputs.len();
        let coordinator = P::coordinator(Phase::new(0), n, parameters);
        let mut tossed = vec![];
        let first = |(p, input): (Pid, &P::Input)| {
            let ctx = Context::new(p, n, 0, Phase::new(0), coordinator, parameters.clone()).with_coin(recordings[p.index()].coin(0));
            let state = P::init(input.clone(), &ctx);
            tossed.extend(ctx.drew_coin().then_some(p));
            state
        };
        let system = System::start(Pid::all(n).zip(inputs).map(first).collect(), parameters.clone());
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
            safety,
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
    findings: Findings,
    coverage: Coverage,
}

impl<P: Specified> Run<'_, P> {
    fn round(&mut self, boxes: &mut <P::Rounds as Rounds<P>>::Boxes) -> Result<(), Mismatch> {
        let round = self.system.round();
        if !self.safety.is_empty() {
            self.hear(round, &[]);
            self.predicates(round);
        }
        if let Some(old) = &mut self.old {
            let (states, number, kernel) = old.parts_mut();
            states.clone_from_slice(self.system.states());
            *number = round;
            kernel.refill(self.system.kernel().iter().copied());
        }
        let Run { oracle, system, recordings, parameters, tossed, bytes, .. } = self;
        let tossed = if round == 0 { tossed } else { &[][..] };
        let step = Step { system, recordings, parameters, tossed, bytes, round, chooses: oracle.chooses };
        let covered = P::Rounds::visit(round % P::Rounds::len(), boxes, step)?;
        self.findings.process_rounds += covered.judged_rounds;
        if self.findings.outside.is_empty() {
            self.coverage.add(&covered);
        }
        let (_, number, kernel) = self.system.parts_mut();
        *number = round + 1;
        if let [Some(heard), _] = &mut self.heard {
            let heard = &*heard.data_mut();
            kernel.retain(|q| heard.active.contains(q) && heard.active.all(|p| heard.heard[p.index()].contains(q)));
        } else {
            let records = || self.recordings.iter().filter_map(|recording| recording.rounds.get(round));
            kernel.retain(|q| records().all(|record| record.heard.binary_search_by_key(q, |(q, _)| *q).is_ok()));
        }
        self.properties();
        Ok(())
    }

    /// The properties of the state, and of the step that led to it. Those that are gone have the state in which they went: see `model`.
    fn properties(&mut self) {
        let old = self.old.as_ref().filter(|_| self.system.round() > 0);
        self.oracle.properties_of(old, &self.system, &mut self.findings.broken);
    }

    /// Sets the heard-of sets of the processes that executed a round; the others may be assumed to satisfy the predicates. `silent` lists,
    /// for each process, the processes that sent it nothing but count as heard.
    fn hear(&mut self, round: usize, silent: &[Vec<Pid>]) {
        let n = self.recordings.len();
        self.heard.swap(0, 1);
        let now = self.heard[0].get_or_insert_with(|| {
            let data = HeardOfData::benign(vec![Default::default(); n], 0, self.parameters.to_datum());
            HeardOf::<P>::from_data(data).expect("parameters written by `to_datum` are read by `from_datum`")
        });
        let data = now.data_mut();
        data.round = round;
        data.kernel_before.refill(self.system.kernel().iter().copied());
        data.active.refill(Pid::all(n).filter(|p| self.recordings[p.index()].rounds.len() > round));
        for (k, recording) in self.recordings.iter().enumerate() {
            let silent = silent.get(k).into_iter().flatten().copied();
            let heard =
                || recording.rounds.get(round).into_iter().flat_map(|record| record.heard.iter().map(|(q, _)| *q)).chain(silent.clone());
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
            }
        }
        // With Byzantine faults the predicates cover only honest processes, and an absent process counts as one of the faulty.
        let absent = self.recordings.iter().filter(|recording| recording.rounds.len() <= round).count();
        if matches!(P::faults(self.parameters), Faults::Byzantine { at_most } if absent > at_most) {
            self.outside("few are faulty", round);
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
        let has_outputs = |p: &Pid| self.system[*p].settled() || knows(&self.recordings[p.index()]);
        if survivors.iter().any(|p| self.system[*p].halted()) || survivors.iter().all(has_outputs) {
            return false;
        }
        // For a process that is ahead, use the message that it would send now: `ready` mostly counts messages and rarely reads them.
        let last: Vec<Pid> = survivors.iter().copied().filter(|p| rounds(p) == round).collect();
        // A process that is far ahead no longer has its messages of this round.
        let speakers: Vec<Pid> = survivors.iter().copied().filter(|p| rounds(p) <= round + HISTORY_ROUNDS).collect();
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
                let own = |state: &P| state.to_datum().field(field).is_some_and(|value| value.to_string() == *found);
                if !self.system.states().iter().any(own) {
                    let expected = "an output that some process computed in its own rounds".into();
                    let (round, found) = (recording.rounds.len(), found.clone());
                    self.findings.mismatch = Some(Mismatch { process: p, round, what: What::Forwarded(field.clone()), expected, found });
                    return;
                }
                last = Some(told);
            }
        }
    }
}

/// What a process sees in a round that it recorded.
fn context<P: Process>(recordings: &[Recording], parameters: &P::Parameters, round: usize, p: Pid) -> ContextOf<P> {
    let (n, phase) = (recordings.len(), Phase::new(round / P::Rounds::len()));
    let coordinator = P::coordinator(phase, n, parameters);
    let recording = &recordings[p.index()];
    Context::new(p, n, round, phase, coordinator, parameters.clone())
        .with_coin(recording.coin(round))
        .with_request(recording.request(round))
}

type ContextOf<P> = Context<<P as State>::Parameters, <P as State>::Request>;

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
                R::send(&system[*q], &context(*q)).message_to(*p).map(|message| mailbox.deliver(*q, message.clone()));
            }
            R::ready(&system[*p], mailbox, &context(*p)) == Progress::Block
        })
    }
}

/// One round of the processes that recorded it, in place; what it covers.
struct Step<'a, P: Process> {
    system: &'a mut System<P>,
    recordings: &'a [Recording],
    parameters: &'a P::Parameters,
    /// The processes that have already read their coin.
    tossed: &'a [Pid],
    bytes: &'a mut Vec<u8>,
    round: usize,
    chooses: bool,
}

/// What a process sends in a round.
struct Sent<M> {
    outbox: Outbox<M>,
    /// The digest of the message, if it is a broadcast.
    digest: Option<u64>,
    /// Whether it looked at its coin for it.
    tossed: bool,
    /// Whether it read a request for it.
    has_read: bool,
}

impl<P: Process> Step<'_, P> {
    fn digest<T: Value>(&mut self, value: &T) -> u64 {
        self.bytes.clear();
        value.encode(self.bytes);
        digest_bytes(self.bytes)
    }

    fn mismatch(&self, process: Pid, what: What, expected: String, found: u64) -> Mismatch {
        Mismatch { process, round: self.round, what, expected, found: format!("{found:016x}") }
    }

    /// The outbox of each process that some process heard.
    fn sent<R: Round<P>>(&mut self) -> Result<Vec<Option<Sent<R::Message>>>, Mismatch> {
        let (recordings, round) = (self.recordings, self.round);
        let mut sent: Vec<Option<Sent<R::Message>>> = recordings.iter().map(|_| None).collect();
        let records = Pid::all(recordings.len()).zip(recordings).filter_map(|(p, recording)| Some((p, recording.rounds.get(round)?)));
        for (p, (q, found)) in records.flat_map(|(p, record)| record.heard.iter().map(move |heard| (p, heard))) {
            if sent[q.index()].is_some() {
                continue;
            }
            let ends = recordings[q.index()].rounds.len();
            if ends < round {
                return Err(self.mismatch(p, What::Message(*q), format!("nothing, because {q} has not left round {ends}"), *found));
            }
            if self.system[*q].halted() {
                return Err(self.mismatch(p, What::Message(*q), format!("nothing, because {q} has halted"), *found));
            }
            let context = context::<P>(recordings, self.parameters, round, *q);
            let outbox = R::send(&self.system[*q], &context);
            let digest = if let Outbox::Broadcast(message) = &outbox { Some(self.digest(message)) } else { None };
            sent[q.index()] = Some(Sent { outbox, digest, tossed: context.drew_coin(), has_read: context.consumed_request().is_some() });
        }
        Ok(sent)
    }
}

impl<P: Process> RoundVisitor<P> for Step<'_, P> {
    type Output = Result<Coverage, Mismatch>;

    fn visit<R: Round<P>>(mut self, mailbox: &mut Mailbox<R::Message>) -> Self::Output {
        let (sent, mut covered) = (self.sent::<R>()?, Coverage::default());
        for (p, recording) in Pid::all(self.recordings.len()).zip(self.recordings) {
            let Some(record) = recording.rounds.get(self.round) else { continue };
            mailbox.clear();
            for (q, found) in &record.heard {
                let Some(Sent { outbox, digest, .. }) = &sent[q.index()] else {
                    unreachable!("`sent` covers every process that was heard")
                };
                let Some(message) = outbox.message_to(p) else {
                    return Err(self.mismatch(p, What::Message(*q), format!("nothing, because {q} sends {p} nothing"), *found));
                };
                let expected = digest.unwrap_or_else(|| self.digest(message));
                if expected != *found {
                    return Err(self.mismatch(p, What::Message(*q), format!("{expected:016x}"), *found));
                }
                mailbox.deliver(*q, message.clone());
            }
            let mut context = context::<P>(self.recordings, self.parameters, self.round, p);
            if R::may_block() && R::ready(&self.system[p], mailbox, &context) == Progress::Block {
                return Err(self.mismatch(p, What::State, "none yet, because `ready` returns `Block`".into(), record.state));
            }
            if self.chooses && record.state != NO_DIGEST {
                // The search copies its context, which would count as reading the request.
                let scratch = self::context::<P>(self.recordings, self.parameters, self.round, p);
                let seed = recorded_seed::<P, R>(&self.system[p], mailbox, &scratch, record.state);
                context = context.with_choices(seed.map(Tape::seeded));
            }
            R::update(&mut self.system.parts_mut().0[p.index()], mailbox, &context);
            if record.state != NO_DIGEST {
                self.bytes.clear();
                self.system[p].encode(self.bytes);
                let expected = digest_bytes(self.bytes);
                if expected != record.state {
                    return Err(self.mismatch(p, What::State, format!("{expected:016x}"), record.state));
                }
            }
            let tossed = || context.drew_coin() || self.tossed.contains(&p) || sent[p.index()].as_ref().is_some_and(|sent| sent.tossed);
            if record.coin.is_none() && tossed() {
                let (expected, found) = ("a coin, because the algorithm reads it".into(), "none".into());
                return Err(Mismatch { process: p, round: self.round, what: What::Coin, expected, found });
            }
            let has_read = context.consumed_request().is_some() || sent[p.index()].as_ref().is_some_and(|sent| sent.has_read);
            covered.judged_rounds += 1;
            covered.requests_read += u64::from(has_read);
        }
        Ok(covered)
    }
}

#[cfg(test)]
mod tests;

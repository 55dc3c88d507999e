//! Executes the recordings of one run in lock-step, round by round.
//!
//! This is the only comparison of recordings with the model. [`Replayer`](super::Replayer) and the
//! oracle of the simulator both drive it, and evaluate their claims between its steps.
//!
//! In each round, the processes that have recorded it act. The model computes what they must have
//! heard, whether `ready` has let them go, and where they must be now. A crashed process has no
//! further record. What it sent in the round after its last record can still be computed, and heard,
//! because a record is written before anything of the next round is sent.
//!
//! Claims compare all processes after the same number of rounds. So on request, an *absent* process,
//! whose recording has ended, is *continued*: it executes the remaining rounds with heard-of sets that
//! the safety predicates allow, and no recorded process hears it. The result is an execution of the
//! model that contains the run.
//!
//! Example: every process is done after the first round, and p2 crashes in it. Continued, p2 hears
//! what p0 has heard, and is done as well.

mod heard;
mod recorded;
mod typed;

pub use typed::TypedModel;

use super::model::Model;
use super::report::{MAX_MISMATCHES, Mismatch, Outside, ReplayError, What};
use super::{NO_DIGEST, RoundRecord, Sending, inadmissible};
use crate::datum::Datum;
use crate::heard_of::HeardOfData;
use crate::ir::SpecKind;
use crate::machine::{Compiled, Moment, Stuck};
use crate::process::{Faults, Process};
use crate::round::Act;
use crate::signatures::Knowledge;
use crate::system::System;
use crate::{Pid, Set};
use recorded::Recorded;

/// What one process has recorded.
#[derive(Clone, Copy, Debug)]
pub struct Recording<'a> {
    /// Its name in errors.
    pub source: &'a str,
    /// The rounds that it has completed, from 0.
    pub rounds: &'a [RoundRecord],
    /// Its coin and request in the round after them.
    pub sending: Option<&'a Sending>,
    /// The outputs that others have told it: field and value.
    pub forwarded: &'a [(String, String)],
}

/// The forged or altered message of a round, a receiver and a sender, if there is one.
pub type Forged<'a> = &'a dyn Fn(usize, Pid, Pid) -> Result<Option<Datum>, ReplayError>;

/// Runs `init` for each process, with its input.
pub(super) type Start<'s, 'a> =
    &'s dyn Fn(&[(&Datum, &Moment<'_>)]) -> Result<Box<dyn Model + 'a>, Stuck>;

/// What an execution does besides comparing. Each includes the earlier ones.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Depth {
    /// Nothing.
    Comparison,
    /// It derives the heard-of sets, and evaluates the safety predicates.
    Predicates,
    /// It continues the absent processes.
    Continuation,
}

/// A run of an algorithm.
pub struct Setup<'a> {
    /// The algorithm.
    pub machine: &'a dyn Compiled,
    /// Its parameters.
    pub parameters: &'a Datum,
    /// By process. That of a process without a recording is a guess.
    pub inputs: &'a [Datum],
    /// By process.
    pub recordings: Vec<Option<Recording<'a>>>,
    /// The processes that the specification does not cover. Those without a recording are faulty.
    pub byzantine: Set<Pid>,
    /// `None` if faults are benign.
    pub forged: Option<Forged<'a>>,
    /// How much is evaluated.
    pub depth: Depth,
}

/// The lock-step state between two rounds.
pub struct Execution<'a> {
    setup: Setup<'a>,
    model: Box<dyn Model + 'a>,
    /// The indices of the safety predicates among the specification functions.
    safety: Vec<usize>,
    /// The next round, and how many there are.
    round: usize,
    rounds: usize,
    recorded: Recorded<'a>,
    /// The heard-of sets of the next round and of the one before, as far as they were recorded.
    heard: Option<HeardOfData>,
    before: Option<HeardOfData>,
    /// Those of the round before, with the continued processes.
    completed_before: Option<HeardOfData>,
    /// The safety predicates that `heard` violates.
    violated: Vec<usize>,
    kernel: Set<Pid>,
    processes: Vec<Progress>,
    /// By receiver and sender: the digest of the model's message in the current round.
    digests: Vec<Option<u64>>,
    has_all_states: bool,
    mismatches: Vec<Mismatch>,
    mismatch_count: usize,
    outside: Option<Outside>,
}

/// How far the model has taken one process.
#[derive(Clone, Default)]
struct Progress {
    /// `init` has read the coin of round 0.
    has_tossed: bool,
    /// The round before which it has halted.
    halted: Option<usize>,
    /// The digest of its state after its last round, if the recording has one.
    digest: Option<u64>,
    /// Its last recorded state, once it is continued.
    last: Option<Datum>,
}

impl<'a> Execution<'a> {
    pub(super) fn start(setup: Setup<'a>, start: Start<'_, 'a>) -> Result<Self, ReplayError> {
        let n = setup.recordings.len();
        let stuck = |why| ReplayError::Stuck { round: None, why };
        let is_unknown =
            |p: &Pid| setup.recordings[p.index()].is_none() && !setup.byzantine.contains(p);
        let unknown = Pid::all(n).find(is_unknown);

        // `init` gets no request.
        let mut first = Recorded::new(n);
        for (coin, recording) in first.coins.iter_mut().zip(&setup.recordings) {
            *coin = recording.is_some_and(|recording| recording.draw(0).0 == Some(true));
        }
        let moments = first.moments(&setup, 0).map_err(stuck)?;
        let mut arguments = Vec::from_iter(setup.inputs.iter().zip(&moments));

        let mut outside = None;
        let mut model = start(&arguments);
        if model.is_err()
            && let Some(known) = setup.recordings.iter().position(Option::is_some)
        {
            // `init` refuses a guessed input. A process without a recording was never heard, so the
            // comparison can do with any state of it.
            for p in (0..n).filter(|p| setup.recordings[*p].is_none()) {
                arguments[p] = arguments[known];
            }
            model = start(&arguments);
            outside = unknown.map(|process| Outside::Absent { process, round: 0 });
        }
        let mut model = model.map_err(stuck)?;
        model.exclude(&setup.byzantine);

        let mut processes = vec![Progress::default(); n];
        for (at, progress) in moments.iter().zip(&mut processes) {
            progress.has_tossed = at.drew.get();
            if !setup.is_faulty(at.id) {
                progress.halted = model.halted(at.id).map_err(stuck)?.then_some(0);
            }
        }

        let specs = setup.machine.algorithm().specs.iter().enumerate();
        let lengths = setup.recordings.iter().flatten().map(|recording| recording.rounds.len());
        let mut execution = Execution {
            model,
            safety: specs.filter(|(_, it)| it.kind == SpecKind::Safety).map(|(k, _)| k).collect(),
            round: 0,
            rounds: lengths.max().unwrap_or(0),
            recorded: Recorded::default(),
            heard: None,
            before: None,
            completed_before: None,
            violated: vec![],
            kernel: Pid::all(n).collect(),
            processes,
            digests: vec![None; n * n],
            has_all_states: unknown.is_none(),
            mismatches: vec![],
            mismatch_count: 0,
            outside: outside.filter(|_| setup.depth == Depth::Continuation),
            setup,
        };
        drop(arguments);
        drop(moments);
        execution.prepare(first)?;
        Ok(execution)
    }

    /// The next round.
    pub fn round(&self) -> usize {
        self.round
    }

    /// The length of the longest recording.
    pub fn rounds(&self) -> usize {
        self.rounds
    }

    /// The heard-of sets of the next round, from [`Depth::Predicates`] on. Absent processes have none.
    pub fn heard_of(&self) -> Option<&HeardOfData> {
        self.heard.as_ref()
    }

    /// The safety predicates that they violate, as indices of the specification functions.
    pub fn violated(&self) -> &[usize] {
        &self.violated
    }

    /// The first differences between recordings and model.
    pub fn mismatches(&self) -> &[Mismatch] {
        &self.mismatches
    }

    /// Why the absent processes are no longer continued.
    pub fn outside(&self) -> Option<&Outside> {
        self.outside.as_ref()
    }

    /// In how many recorded rounds so far the algorithm has read a request. Only typed states tell.
    pub fn requests_read(&self) -> u64 {
        self.model.requests_read()
    }

    /// The states. Absent processes that are not continued have their last recorded one.
    ///
    /// # Panics
    /// Unless it is an execution of `P` on typed states.
    pub fn system<P: Process>(&self) -> &System<P> {
        self.model.system().downcast_ref().expect("the caller has started it with this type")
    }

    /// Whether a process follows the algorithm, and has not halted.
    pub fn is_running(&self, p: Pid) -> bool {
        self.processes[p.index()].halted.is_none() && !self.setup.byzantine.contains(&p)
    }

    /// Executes the next round. A mismatch is no error.
    ///
    /// # Errors
    /// If the model has no next state for a recorded process, or a text is not a value.
    pub fn step(&mut self) -> Result<(), ReplayError> {
        let recorded = std::mem::take(&mut self.recorded);
        let round = Some(self.round);
        self.execute(&recorded).map_err(|why| ReplayError::Stuck { round, why })?;

        match self.heard.take() {
            Some(sets) => {
                self.kernel.retain(|q| sets.active.all(|p| sets.heard[p.index()].contains(q)));
                self.before = Some(sets);
            }
            None => self.kernel.retain(|q| recorded.records().all(|(_, it)| has_heard(it, *q))),
        }
        self.round += 1;
        self.model.advance(&self.kernel);
        self.prepare(recorded)
    }

    /// Compares the forwarded outputs. Each must be one that some process has computed itself.
    pub fn compare_forwarded(&mut self) {
        // Most processes are told the same.
        let mut confirmed = None;
        for p in Pid::all(self.n()) {
            let Some(recording) = self.setup.recordings[p.index()] else { continue };
            for told in recording.forwarded {
                let (field, text) = told;
                if confirmed == Some(told) || self.is_computed(field, text) {
                    confirmed = Some(told);
                    continue;
                }

                self.differ(Mismatch {
                    process: p,
                    round: recording.rounds.len(),
                    what: What::Forwarded(field.clone()),
                    expected: "an output that some process computed in its own rounds".into(),
                    found: text.clone(),
                });
            }
        }
    }

    fn is_computed(&self, field: &str, text: &str) -> bool {
        let declared = self.setup.machine.algorithm().fields.iter().find(|it| it.name == field);
        let Some(Ok(value)) = declared.map(|it| Datum::parse(text, &it.sort)) else { return false };

        let output = |p: Pid| match &self.processes[p.index()].last {
            Some(state) => state.field(field).cloned(),
            None => self.model.output(p, field),
        };
        let mut recorded = Pid::all(self.n()).filter(|p| self.recorded_rounds(*p).is_some());
        recorded.any(|p| output(p).as_ref() == Some(&value))
    }

    pub(super) fn model(&mut self) -> &mut dyn Model {
        &mut *self.model
    }

    pub(super) fn mismatch_count(&self) -> usize {
        self.mismatch_count
    }

    pub(super) fn kernel(&self) -> &Set<Pid> {
        &self.kernel
    }

    /// The digest of the model's state after the last recorded round, if the recording has one.
    pub(super) fn digest(&self, p: Pid) -> Option<u64> {
        self.processes[p.index()].digest
    }

    /// Whether a process has halted in its recording.
    pub(super) fn has_halted(&self, p: Pid) -> bool {
        let halted = self.processes[p.index()].halted;
        halted.is_some_and(|before| before <= self.recorded_rounds(p).unwrap_or(0))
    }

    /// The choices of the next round, without forged messages and ties.
    pub(super) fn acts(&self) -> Vec<Act> {
        let act = |(p, coin): (Pid, &bool)| {
            Act::new(Set::new(), *coin, self.recorded.request(p).cloned())
        };
        let mut acts = Vec::from_iter(Pid::all(self.n()).zip(&self.recorded.coins).map(act));
        for (p, record) in self.recorded.records() {
            acts[p.index()].heard = record.heard.iter().map(|(q, _)| *q).collect();
        }
        acts
    }

    /// Continues no process from now on.
    pub(super) fn leave(&mut self, why: Outside) {
        self.outside.get_or_insert(why);
    }

    fn n(&self) -> usize {
        self.processes.len()
    }

    /// The index of the next round in its phase.
    fn place(&self) -> usize {
        self.round % self.setup.machine.algorithm().rounds.len()
    }

    fn recorded_rounds(&self, p: Pid) -> Option<usize> {
        self.setup.recordings[p.index()].map(|recording| recording.rounds.len())
    }

    /// Whether the model computes the messages of a process.
    fn may_send(&self, p: Pid) -> bool {
        self.processes[p.index()].halted.is_none() && !self.setup.is_faulty(p)
    }

    fn differ(&mut self, mismatch: Mismatch) {
        self.mismatch_count += 1;
        if self.mismatches.len() < MAX_MISMATCHES {
            self.mismatches.push(mismatch);
        }
    }

    /// Notes a mismatch in the current round.
    fn differ_now(&mut self, process: Pid, what: What, expected: String, found: String) {
        self.differ(Mismatch { process, round: self.round, what, expected, found });
    }

    /// Reads the next round into the memory of `recorded`.
    fn prepare(&mut self, mut recorded: Recorded<'a>) -> Result<(), ReplayError> {
        self.violated.clear();
        recorded.read(&self.setup, self.round)?;

        if self.setup.depth >= Depth::Predicates && self.round < self.rounds {
            let round = Some(self.round);
            let moments = recorded.moments(&self.setup, self.round);
            let moments = moments.map_err(|why| ReplayError::Stuck { round, why })?;
            let (sets, violated) = self.explain(&recorded, &moments);
            self.heard = Some(sets);
            self.violated = violated;
        }
        self.recorded = recorded;
        Ok(())
    }

    fn execute(&mut self, recorded: &Recorded<'_>) -> Result<(), Stuck> {
        let moments = recorded.moments(&self.setup, self.round)?;
        self.check_forged(recorded);
        let continued = self.deliver_to_absent(recorded, &moments);

        self.deliver(recorded, &moments)?;
        for (p, record) in recorded.records() {
            self.compare_messages(p, record);
        }
        for (p, record) in recorded.records() {
            self.update(&moments[p.index()], record)?;
        }

        for p in continued {
            self.continue_absent(&moments[p.index()]);
        }
        Ok(())
    }

    /// Reports the forged messages that no execution of the model has.
    fn check_forged(&mut self, recorded: &Recorded<'_>) {
        if recorded.forged.is_empty() {
            return;
        }

        let Setup { machine, parameters, .. } = self.setup;
        let algorithm = machine.algorithm();
        let sort = &algorithm.rounds[self.place()].message;
        let signers = Pid::all(self.n()).filter(|_| sort.has_signatures());
        let states = Vec::from_iter(signers.map(|p| self.model.state(p)));
        let faulty = self.setup.byzantine.filter(|p| self.setup.is_faulty(*p));
        let tolerated = match machine.faults(parameters) {
            Ok(Faults::Byzantine { at_most }) => at_most,
            _ => 0,
        };

        let knowledge = Knowledge::new(&algorithm.state, &states, &faulty, tolerated);
        for ((q, p), message) in &recorded.forged {
            if let Some(expected) = inadmissible(message, sort, self.n(), &knowledge) {
                self.differ_now(*p, What::Message(*q), expected, message.to_string());
            }
        }
    }

    /// Delivers what the recorded processes have heard, and notes the digests.
    fn deliver(&mut self, recorded: &Recorded<'_>, moments: &[Moment<'_>]) -> Result<(), Stuck> {
        let n = self.n();
        let k = self.place();
        self.digests.fill(None);
        for ((q, p), message) in &recorded.forged {
            self.digests[p.index() * n + q.index()] = Some(self.model.deliver(k, *q, *p, message)?);
        }

        let mut hearers = Vec::with_capacity(n);
        for at in moments {
            let hears = |(p, record): &(Pid, &RoundRecord)| {
                has_heard(record, at.id) && !recorded.is_forged(at.id, *p)
            };
            hearers.clear();
            hearers.extend(recorded.records().filter(hears).map(|(p, _)| p));

            // Only messages that are heard are computed: a recording may end in a panic of `send`.
            if !hearers.is_empty() && self.may_send(at.id) {
                let digests = &mut self.digests;
                let note =
                    &mut |p: Pid, digest| digests[p.index() * n + at.id.index()] = Some(digest);
                self.model.send(k, at, &hearers, note)?;
            }
        }
        Ok(())
    }

    fn compare_messages(&mut self, p: Pid, record: &RoundRecord) {
        for (q, found) in &record.heard {
            let rounds = self.recorded_rounds(*q).unwrap_or(self.round);
            let expected = match self.digests[p.index() * self.n() + q.index()] {
                Some(_) if rounds < self.round => {
                    format!("nothing, because the trace of {q} ends before round {rounds}")
                }
                Some(digest) if digest == *found => continue,
                Some(digest) => format!("{digest:016x}"),
                None if self.setup.is_faulty(*q) => {
                    format!("a message that the faulty {q} sent in this round")
                }
                None if !self.may_send(*q) => format!("nothing, because {q} has halted"),
                None => format!("nothing, because {q} sends {p} nothing"),
            };
            self.differ_now(p, What::Message(*q), expected, format!("{found:016x}"));
        }
    }

    /// Executes a recorded round of one process, and compares its state.
    fn update(&mut self, at: &Moment<'_>, record: &RoundRecord) -> Result<(), Stuck> {
        let p = at.id;
        let found = || format!("{:016x}", record.state);
        if self.may_send(p) && self.model.blocks(self.place(), at) {
            let expected = "none yet, because `ready` returns `Block`".into();
            self.differ_now(p, What::State, expected, found());
        }

        let expected = match self.may_send(p) {
            true => self.advance(at, record.state)?,
            false => self.setup.machine.digest_state(&self.model.state(p))?,
        };
        let digest = (record.state != NO_DIGEST).then_some(expected);
        self.processes[p.index()].digest = digest;
        if digest.is_some_and(|expected| expected != record.state) {
            self.differ_now(p, What::State, format!("{expected:016x}"), found());
        }

        let has_tossed = at.drew.get() || self.round == 0 && self.processes[p.index()].has_tossed;
        if has_tossed && record.coin.is_none() {
            let expected = "a coin, because the algorithm reads it".into();
            self.differ_now(p, What::Coin, expected, "none".into());
        }
        Ok(())
    }

    /// Runs `update` with the choices that lead to the digest `recorded`. Returns the new digest.
    fn advance(&mut self, at: &Moment<'_>, recorded: u64) -> Result<u64, Stuck> {
        let digest = self.model.update(self.place(), at, recorded)?;
        self.processes[at.id.index()].halted = self.model.halted(at.id)?.then_some(at.round + 1);
        Ok(digest)
    }

    /// Finds heard-of sets for the absent processes, and delivers their messages. Returns the
    /// processes that are continued.
    fn deliver_to_absent(&mut self, recorded: &Recorded<'_>, moments: &[Moment<'_>]) -> Vec<Pid> {
        let is_continuing = self.setup.depth == Depth::Continuation && self.outside.is_none();
        let Some(sets) = self.heard.as_ref().filter(|_| is_continuing) else { return vec![] };

        let is_absent = |p: &Pid| self.is_running(*p) && !recorded.has_completed(*p);
        let absent = Vec::from_iter(Pid::all(self.n()).filter(is_absent));
        if absent.is_empty() && self.safety.is_empty() {
            return absent;
        }

        let completed = self.completed(sets, &absent);
        self.completed_before =
            completed.filter(|sets| self.deliver_sets(sets, &absent, recorded, moments).is_ok());
        if self.completed_before.is_some() {
            return absent;
        }

        let round = self.round;
        let specs = &self.setup.machine.algorithm().specs;
        self.outside = Some(match self.violated.first() {
            Some(spec) => Outside::Predicate { name: specs[*spec].name.clone(), round },
            None => {
                Outside::Absent { process: absent.first().copied().unwrap_or(Pid::new(0)), round }
            }
        });
        vec![]
    }

    fn deliver_sets(
        &mut self,
        sets: &HeardOfData,
        receivers: &[Pid],
        recorded: &Recorded<'_>,
        moments: &[Moment<'_>],
    ) -> Result<(), Stuck> {
        let k = self.place();
        for at in moments {
            let hears = |p: &Pid| sets.heard[p.index()].contains(&at.id);
            let hearers = Vec::from_iter(receivers.iter().copied().filter(hears));
            if hearers.is_empty() {
                continue;
            }

            if self.may_send(at.id) {
                // A coin that is read only for these messages need not be in the recording.
                self.model.send(k, &at.clone(), &hearers, &mut |_, _| {})?;
            } else if let Some((_, message)) = recorded.forged.iter().find(|(it, _)| it.0 == at.id)
            {
                // They get the forgery that another process has recorded.
                for p in hearers {
                    self.model.deliver(k, at.id, p, message)?;
                }
            }
        }
        Ok(())
    }

    /// Executes a round that the process has not recorded.
    fn continue_absent(&mut self, at: &Moment<'_>) {
        if self.outside.is_some() {
            return;
        }

        let model = &self.model;
        self.processes[at.id.index()].last.get_or_insert_with(|| model.state(at.id));
        if self.advance(at, NO_DIGEST).is_err() {
            self.outside = Some(Outside::Absent { process: at.id, round: at.round });
            self.has_all_states = false;
        }
    }
}

impl Setup<'_> {
    /// Whether a process has no state in the model.
    fn is_faulty(&self, p: Pid) -> bool {
        self.recordings[p.index()].is_none() && self.byzantine.contains(&p)
    }
}

fn has_heard(record: &RoundRecord, q: Pid) -> bool {
    record.heard.binary_search_by_key(&q, |(sender, _)| *sender).is_ok()
}

//! One lock-step round on untyped values, with given choices of the adversary.
//!
//! Every tool that replays, samples or explains a run executes it here. This is independent of the
//! checker's stepper and of the prover's formulas, so it confirms their results.
//!
//! Example: `Round::after(machine, &system)?.execute(&mut acts, &active)` gives the next local states.

use crate::ir::SpecKind;
use crate::mailbox::{Mailbox, Outbox, Tape};
use crate::semantics::{Machine, Moment, Stuck, Subject};
use crate::system::SystemData;
use crate::{Datum, Map, Phase, Pid, Set};
use std::sync::Arc;

/// What a process is given in a round.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Act {
    /// Its heard-of set.
    pub heard: Set<Pid>,
    /// What it hears instead of what was sent, by sender.
    pub forged: Map<Pid, Datum>,
    /// Its coin.
    pub coin: bool,
    /// Its request.
    pub request: Option<Datum>,
    /// The script of a [`Tape`] that resolves its ties and choices.
    pub ties: Vec<usize>,
}

impl Act {
    /// An act without forged messages, which takes the first of all ties.
    pub fn new(heard: Set<Pid>, coin: bool, request: Option<Datum>) -> Act {
        Act { heard, coin, request, ..Act::default() }
    }

    /// The same with these forged messages and ties.
    #[must_use]
    pub fn with(self, forged: Map<Pid, Datum>, ties: Vec<usize>) -> Act {
        Act { forged, ties, ..self }
    }
}

/// A run: its systems, and the adversary's choices between them.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Run {
    /// One for each process; none if the run starts in a state that need not be reachable.
    pub inputs: Vec<Datum>,
    /// The start, and the system after each round.
    pub states: Vec<SystemData>,
    /// For each round, those of all processes.
    pub acts: Vec<Vec<Act>>,
}

/// One call of `update`.
#[non_exhaustive]
pub struct Outcome {
    /// The next state.
    pub state: Result<Datum, Stuck>,
    /// How it has resolved ties and choices.
    pub tape: Arc<Tape>,
    /// Whether it has read its coin.
    pub has_tossed: bool,
}

/// What each process sends; `None` for one that takes no step.
pub type Outboxes = Vec<Option<Outbox<Datum>>>;

/// A round before the adversary has chosen.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Round<'a> {
    /// The algorithm.
    pub machine: &'a dyn Machine,
    /// Its parameters.
    pub parameters: &'a Datum,
    /// The number of the round, over all phases.
    pub number: usize,
    /// Its index in its phase.
    pub place: usize,
    /// The coordinator of its phase.
    pub coordinator: Pid,
    /// The local states.
    pub before: &'a [Datum],
}

/// The system before the first round, without Byzantine processes.
pub fn start(
    machine: &dyn Machine,
    parameters: &Datum,
    inputs: &[Datum],
) -> Result<SystemData, Stuck> {
    let round = Round::new(machine, parameters, 0, inputs)?;
    let init = |(p, input)| machine.init(input, &round.moment(p, &Act::default()));
    let first: Vec<Datum> =
        Pid::all(inputs.len()).zip(inputs).map(init).collect::<Result<_, _>>()?;

    let (parameters, kernel) = (parameters.clone(), Pid::all(inputs.len()).collect());
    Ok(SystemData {
        now: first.clone(),
        first,
        round: 0,
        parameters,
        kernel,
        byzantine: Set::new(),
    })
}

/// Whether every `#[initial]` function holds.
pub fn may_begin(machine: &dyn Machine, first: &SystemData) -> Result<bool, Stuck> {
    let specs = machine.algorithm().specs.iter().enumerate();
    let mut initial = specs.filter(|(_, spec)| spec.kind == SpecKind::Initial);
    initial.try_fold(true, |holds, (k, _)| Ok(holds && machine.holds(k, Subject::State(first))?))
}

/// The mailbox of `p`.
pub fn deliver(p: Pid, act: &Act, outboxes: &[Option<Outbox<Datum>>]) -> Mailbox<Datum> {
    let sent = |q: &Pid| outboxes[q.index()].as_ref()?.message_to(p);
    let received = |q: &Pid| Some((*q, act.forged.get(q).or_else(|| sent(q))?.clone()));
    act.heard.iter().filter_map(received).collect()
}

impl<'a> Round<'a> {
    /// The round `number`, with the algorithm's own coordinator.
    pub fn new(
        machine: &'a dyn Machine,
        parameters: &'a Datum,
        number: usize,
        before: &'a [Datum],
    ) -> Result<Self, Stuck> {
        let round = Round::led_by(Pid::new(0), machine, parameters, number, before);
        let coordinator = machine.coordinator(round.phase(), before.len(), parameters)?;
        Ok(Round { coordinator, ..round })
    }

    /// The same with any coordinator.
    pub fn led_by(
        coordinator: Pid,
        machine: &'a dyn Machine,
        parameters: &'a Datum,
        number: usize,
        before: &'a [Datum],
    ) -> Self {
        let place = number % machine.algorithm().rounds.len();
        Round { machine, parameters, number, place, coordinator, before }
    }

    /// The round that follows `system`.
    pub fn after(machine: &'a dyn Machine, system: &'a SystemData) -> Result<Self, Stuck> {
        Round::new(machine, &system.parameters, system.round, &system.now)
    }

    /// Its phase.
    pub fn phase(&self) -> Phase {
        Phase::new(self.number / self.machine.algorithm().rounds.len())
    }

    /// The processes that are not `byzantine`, and have not halted.
    pub fn active(&self, byzantine: &Set<Pid>) -> Result<Set<Pid>, Stuck> {
        let mut active = Set::new();
        for (p, state) in Pid::all(self.before.len()).zip(self.before) {
            if !byzantine.contains(&p) && !self.machine.halted(state)? {
                active.insert(p);
            }
        }
        Ok(active)
    }

    /// The context of a process.
    pub fn moment(&self, id: Pid, act: &'a Act) -> Moment<'a> {
        Moment {
            id,
            n: self.before.len(),
            round: self.number,
            phase: self.phase(),
            coordinator: self.coordinator,
            parameters: self.parameters,
            coin: act.coin,
            request: act.request.as_ref(),
            drew: false.into(),
        }
    }

    /// The contexts of all processes.
    pub fn moments(&self, acts: &'a [Act]) -> Vec<Moment<'a>> {
        Pid::all(acts.len()).zip(acts).map(|(p, act)| self.moment(p, act)).collect()
    }

    /// What `q` sends.
    pub fn send(&self, q: Pid, act: &Act) -> Result<Outbox<Datum>, Stuck> {
        self.machine.send(self.place, &self.before[q.index()], &self.moment(q, act))
    }

    /// What the `senders` send.
    pub fn outboxes(&self, acts: &[Act], senders: &Set<Pid>) -> Result<Outboxes, Stuck> {
        let of = |(q, act)| senders.contains(&q).then(|| self.send(q, act)).transpose();
        Pid::all(acts.len()).zip(acts).map(of).collect()
    }

    /// The mailbox of `p`. Only the processes whose messages it receives send.
    pub fn mailbox(&self, p: Pid, acts: &[Act]) -> Result<Mailbox<Datum>, Stuck> {
        let act = &acts[p.index()];
        let senders = act.heard.filter(|q| act.forged.get(q).is_none());
        Ok(deliver(p, act, &self.outboxes(acts, &senders)?))
    }

    /// The `update` of `p` with the ties of `act`. An entry that is too large takes the last one.
    pub fn update(&self, p: Pid, act: &Act, mailbox: &Mailbox<Datum>) -> Outcome {
        self.update_with(p, act, mailbox, Tape::clamped(act.ties.clone()))
    }

    /// The same, with a tape that has the [`Tape::chosen_values`].
    pub fn update_recording(&self, p: Pid, act: &Act, mailbox: &Mailbox<Datum>) -> Outcome {
        self.update_with(p, act, mailbox, Tape::recording_values(act.ties.clone()))
    }

    /// The `update` of `p` for every way to resolve ties and choices, in the order of their scripts.
    pub fn outcomes(
        self,
        p: Pid,
        act: Act,
        mailbox: Mailbox<Datum>,
    ) -> impl Iterator<Item = Outcome> + 'a {
        let mut script = Some(vec![]);
        std::iter::from_fn(move || {
            let outcome = self.update_with(p, &act, &mailbox, Tape::new(script.take()?));
            script = outcome.tape.next_script();
            Some(outcome)
        })
    }

    /// The next local states. Those of the processes that are not `active` stay. The acts get the
    /// ties that were taken.
    pub fn execute(&self, acts: &mut [Act], active: &Set<Pid>) -> Result<Vec<Datum>, Stuck> {
        let outboxes = self.outboxes(acts, active)?;
        let mut after = self.before.to_vec();
        for p in active.iter().copied() {
            let act = &mut acts[p.index()];
            let Outcome { state, tape, .. } = self.update(p, act, &deliver(p, act, &outboxes));
            after[p.index()] = state?;
            act.ties = tape.script();
        }
        Ok(after)
    }

    fn update_with(&self, p: Pid, act: &Act, mailbox: &Mailbox<Datum>, tape: Arc<Tape>) -> Outcome {
        let at = self.moment(p, act);
        let mailbox = mailbox.clone().with_ties(tape.clone());
        let state = self.machine.update(self.place, &self.before[p.index()], &mailbox, &at);
        Outcome { state, tape, has_tossed: at.drew.get() }
    }
}

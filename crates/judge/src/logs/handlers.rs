//! The steps of one process of a model whose rounds are handlers: it reads no clock, and assumes
//! nothing of the network.
//!
//! Example: an `update` that tosses a coin has two outcomes, each with its [`Decision`].

use super::events::Update;
use super::records::System;
use crate::conform::with_ghosts;
use crate::input::Problem;
use crate::outcomes::{Decision, Outcomes, TooMany};
use heardof_core::ir::adversary::{self, Extension};
use heardof_core::ir::{Algorithm, SpecKind, SpecText};
use heardof_core::machine::{Machine, Moment, Stuck, Subject};
use heardof_core::mailbox::{Outbox, Tape};
use heardof_core::typed::Effects;
use heardof_core::{Datum, Mailbox, Phase, Pid};
use heardof_explorer::scenario::model::Model;

/// Refuses a model whose runs depend on more than the order of each process's events.
pub(super) fn check(model: &Model<'_>) -> Result<(), Problem> {
    let algorithm = model.algorithm();
    let typed = model.plain().typed_program().map_err(|why| Problem::Model(why.to_string()))?;
    let restart = adversary::restart(&typed);
    let sends = || typed.rounds.iter().map(|round| &round.send).chain(restart);
    let steps = || sends().chain(typed.rounds.iter().map(|round| &round.update));
    let has = |effect| typed.visibly_has(steps().chain([&typed.init]), effect);

    let obstacles = [
        (!adversary::has_late_messages(algorithm), "declare `LATE_MESSAGES`"),
        (has(Effects::NATIVE), "call no `#[native]` code"),
        (has(Effects::ROUND) || has(Effects::PHASE), "read neither the round nor the phase"),
        (has(Effects::COORDINATOR), "have no coordinator"),
        (algorithm.faults.is_some(), "have no `faults`"),
        (model.has_safety_predicate, "have no `#[safety]` predicate"),
        (
            [Effects::COIN, Effects::REQUEST]
                .into_iter()
                .any(|effect| typed.visibly_has(sends().chain([&typed.init]), effect)),
            "read coins and requests only in `update`",
        ),
    ];
    match obstacles.into_iter().find(|(applies, _)| *applies) {
        Some((_, demand)) => Err(Problem::Model(format!(
            "to explain the logs of processes, the model must {demand}"
        ))),
        None => Ok(()),
    }
}

#[derive(Clone)]
pub(super) struct Handlers<'a> {
    model: &'a Model<'a>,
    machine: &'a dyn Machine,
    extension: Option<Extension>,
    n: usize,
    parameters: Datum,
}

impl<'a> Handlers<'a> {
    /// Fails if the model excludes the system of the logs.
    pub(super) fn new(model: &'a Model<'a>, system: &System) -> Result<Self, Problem> {
        let extended = model.extended(None).map_err(|why| Problem::Model(why.to_string()))?;
        let extension = Extension::of(extended.algorithm());
        let parameters = system.parameters.clone().unwrap_or(Datum::Unit);
        let n = system.n();

        if let Some(misfit) = heardof_core::roles::misfit(&parameters, n) {
            return Err(Problem::Sequence(misfit));
        }
        let mut specs = model.algorithm().specs.iter().enumerate();
        let excludes = |(k, spec): &(usize, &SpecText)| {
            spec.kind == SpecKind::Resilience
                && model.plain().holds(*k, Subject::Size(n, &parameters)) != Ok(true)
        };
        if let Some((_, spec)) = specs.find(excludes) {
            let name = &spec.name;
            return Err(Problem::Model(format!("`{name}` excludes this system of {n} processes")));
        }
        Ok(Handlers { model, machine: model.plain(), extension, n, parameters })
    }

    /// The same steps on another machine of the algorithm.
    pub(super) fn on(&self, machine: &'a dyn Machine) -> Handlers<'a> {
        Handlers { machine, ..self.clone() }
    }

    pub(super) fn machine(&self) -> &dyn Machine {
        self.machine
    }

    pub(super) fn algorithm(&self) -> &'a Algorithm {
        self.model.algorithm()
    }

    pub(super) fn parameters(&self) -> &Datum {
        &self.parameters
    }

    /// The number of rounds in a phase.
    pub(super) fn rounds(&self) -> usize {
        self.algorithm().rounds.len()
    }

    /// Those that a run can decide, with their indices. `linearizable` needs the calls of clients.
    pub(super) fn properties(&self) -> impl Iterator<Item = (usize, &'a SpecText)> {
        let algorithm = self.algorithm();
        algorithm.specs.iter().enumerate().filter(|(k, spec)| {
            spec.kind == SpecKind::Property && algorithm.linearizable() != Some(*k)
        })
    }

    /// `input` is `None` for a process without a log.
    pub(super) fn init(&self, p: Pid, input: &Option<Datum>) -> Result<Datum, Problem> {
        let is_needed = self.algorithm().input != heardof_core::Sort::Unit;
        if input.is_none() && is_needed {
            return Err(Problem::Sequence(format!("{p} has no `init`, so its input is unknown")));
        }

        let input = input.as_ref().unwrap_or(&Datum::Unit);
        let state = self.machine.init(input, &self.moment(p, 0, false, None));
        state.map_err(|why| Problem::Model(format!("`init` of {p} has no result: {why}")))
    }

    pub(super) fn send(&self, p: Pid, place: usize, state: &Datum) -> Result<Outbox<Datum>, Stuck> {
        self.machine.send(place, state, &self.moment(p, place, false, None))
    }

    /// Adds the outcomes of a round. Without an `event`, nothing arrives.
    pub(super) fn updates<T>(
        &self,
        (p, place): (Pid, usize),
        state: &Datum,
        event: Option<&Update>,
        outcomes: &mut Outcomes<T>,
        outcome: impl Fn(Decision, Datum) -> T,
    ) -> Result<(), TooMany> {
        let sides: &[bool] = match event.and_then(|event| event.coin) {
            Some(true) => &[true],
            None if self.model.reads_coin(place) => &[false, true],
            _ => &[false],
        };
        outcomes.explore(
            sides,
            |coin, tape| self.run_update((p, place), state, event, coin, tape),
            outcome,
        )
    }

    /// One of these outcomes.
    pub(super) fn update(
        &self,
        at: (Pid, usize),
        state: &Datum,
        event: Option<&Update>,
        decision: &Decision,
    ) -> Result<Datum, Stuck> {
        self.run_update(at, state, event, decision.coin, &Tape::new(decision.script.to_vec()))
    }

    /// Adds the outcomes of a restart. There are none if the model has no restarts.
    pub(super) fn restarts<T>(
        &self,
        p: Pid,
        state: &Datum,
        outcomes: &mut Outcomes<T>,
        outcome: impl Fn(Decision, Datum) -> T,
    ) -> Result<(), TooMany> {
        let may_restart = self.extension.as_ref().is_some_and(Extension::may_restart);
        let sides: &[bool] = if may_restart { &[false] } else { &[] };
        outcomes.explore(sides, |_, tape| self.run_restart(p, state, tape), outcome)
    }

    /// One of these outcomes.
    pub(super) fn restart(
        &self,
        p: Pid,
        state: &Datum,
        decision: &Decision,
    ) -> Result<Datum, Stuck> {
        self.run_restart(p, state, &Tape::new(decision.script.to_vec()))
    }

    fn run_update(
        &self,
        (p, place): (Pid, usize),
        state: &Datum,
        event: Option<&Update>,
        coin: bool,
        tape: &SharedTape,
    ) -> Result<Datum, Stuck> {
        let messages = event.iter().flat_map(|event| &event.mailbox);
        let messages = messages.filter_map(|it| Some((it.peer, it.in_round(place)?.value.clone())));
        let mailbox = Mailbox::from_iter(messages).with_ties(tape.clone());

        let request = event.and_then(|event| event.request.as_ref());
        self.machine.update(place, state, &mailbox, &self.moment(p, place, coin, request))
    }

    fn run_restart(&self, p: Pid, state: &Datum, tape: &SharedTape) -> Result<Datum, Stuck> {
        let restarted = self.machine.restart(state, Some(tape), &self.moment(p, 0, false, None))?;
        let restarted = with_ghosts(self.algorithm(), restarted, state);
        Ok(self.extension.iter().fold(restarted, |state, it| it.counted(&state, true)))
    }

    /// [`check`] has shown that the phase and the coordinator do not matter.
    fn moment<'m>(
        &'m self,
        id: Pid,
        round: usize,
        coin: bool,
        request: Option<&'m Datum>,
    ) -> Moment<'m> {
        let phase = Phase::new(0);
        let coordinator = Pid::new(0);
        let parameters = &self.parameters;
        Moment {
            id,
            n: self.n,
            round,
            phase,
            coordinator,
            parameters,
            coin,
            request,
            drew: false.into(),
        }
    }
}

type SharedTape = std::sync::Arc<Tape>;

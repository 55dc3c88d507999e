//! One test: the calls that one process gets in one run, and how a machine reacts to them.
//!
//! Example: a run of one round with a restart has the calls `init`, `send`, `update` and `restart`.

use crate::outcomes::Part;
use heardof_check::run::search::survey::{LocalSetup, LocalStep};
use heardof_core::ir::{Algorithm, adversary, schedule};
use heardof_core::machine::{Machine, Moment, Stuck};
use heardof_core::mailbox::Tape;
use heardof_core::{Datum, Phase, Pid};
use heardof_explorer::scenario::model::Model;
use heardof_explorer::scenario::run::Run;
use heardof_explorer::scenario::step::Round;
use std::cell::Cell;
use std::sync::Arc;

/// A function of the algorithm that an implementation has too.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Op {
    /// Creates the process.
    Init,
    /// Gives the messages of a round.
    Send,
    /// Handles the mailbox of a round.
    Update,
    /// Loses what is not durable.
    Restart,
}

/// A call of a test. Calls are ordered as they are made.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Call {
    /// The index of its round in the test; 0 for `init`.
    pub step: usize,
    /// The function.
    pub op: Op,
}

/// The values that an implementation reports after a call.
pub(super) type Answer = Vec<(Part, Datum)>;

/// What a process is given.
pub(super) struct Script {
    pub(super) setup: LocalSetup,
    /// The state before the first step. `None`: the result of `init`.
    pub(super) start: Option<Datum>,
    /// At least one.
    pub(super) steps: Vec<LocalStep>,
}

/// A script with the model's reaction to each call.
pub(super) struct Case {
    pub(super) script: Script,
    pub(super) expected: Vec<(Call, Reaction)>,
}

/// The result of a call.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Reaction {
    pub(super) state: Datum,
    /// After `send` the messages, and otherwise whether the process has halted.
    result: Datum,
}

impl Op {
    /// Its name in the algorithm and in the protocol.
    pub fn name(self) -> &'static str {
        match self {
            Op::Init => "init",
            Op::Send => "send",
            Op::Update => "update",
            Op::Restart => "restart",
        }
    }
}

impl Reaction {
    /// The value of one of the [`Script::parts`] of its call.
    pub(super) fn value(&self, part: Part) -> &Datum {
        match part {
            Part::Field(k) => &fields(&self.state)[k],
            Part::Halted | Part::Messages(_) => &self.result,
        }
    }

    pub(super) fn gives(&self, answer: &Answer) -> bool {
        answer.iter().all(|(part, value)| self.value(*part) == value)
    }
}

impl Script {
    /// What `p` is given in `run`, until it halts or the run leaves the assumptions. `None` if it
    /// takes no step.
    fn of(model: &Model<'_>, run: &Run, p: Pid) -> Option<Script> {
        let frames = run.frames().iter().take_while(|it| !it.is_stuck() && !it.is_outside());
        let rounds = frames.filter_map(|frame| frame.round.as_ref());
        let active = rounds.take_while(|round| round.sets.active.contains(&p));
        let steps = Vec::from_iter(active.map(|round| step_of(round, p)));

        let first = &run.frames().first().filter(|_| !steps.is_empty())?.state;
        let parameters = schedule::given(&first.parameters).clone();
        let setup =
            LocalSetup { id: p, n: first.now.len(), parameters, input: run.input(model, p)? };
        Some(Script { setup, start: None, steps })
    }

    /// One step from a state of the checker.
    pub(super) fn single(setup: &LocalSetup, state: &Datum, step: LocalStep) -> Script {
        let start = (step.round > 0).then(|| adversary::visible(state));
        Script { setup: setup.clone(), start, steps: vec![step] }
    }

    fn calls(&self) -> impl Iterator<Item = Call> {
        let init = self.start.is_none().then_some(Call { step: 0, op: Op::Init });
        let rounds = self.steps.iter().enumerate().flat_map(|(step, given)| {
            let ops = [Op::Send, Op::Update].into_iter();
            ops.chain(given.restarts.then_some(Op::Restart)).map(move |op| Call { step, op })
        });
        init.into_iter().chain(rounds)
    }

    /// The index of the round of `call` in its phase.
    pub(super) fn place(&self, algorithm: &Algorithm, call: Call) -> usize {
        self.steps[call.step].round % algorithm.rounds.len()
    }

    /// What can be reported after `call`.
    pub(super) fn parts(&self, algorithm: &Algorithm, call: Call) -> impl Iterator<Item = Part> {
        Part::all(algorithm).filter(move |part| match part {
            Part::Messages(k) => call.op == Op::Send && *k == self.place(algorithm, call),
            Part::Field(_) | Part::Halted => call.op != Op::Send,
        })
    }

    /// The state before the first call, which `init` does not read.
    pub(super) fn first_state(&self) -> Datum {
        self.start.clone().unwrap_or(Datum::Unit)
    }

    /// The reactions of `machine` with the coins and choices of the script. Those after an error
    /// mean nothing.
    pub(super) fn play(
        &self,
        machine: &dyn Machine,
    ) -> impl Iterator<Item = Result<(Call, Reaction), Stuck>> {
        let mut state = self.first_state();
        let mut tape = Tape::new(vec![]);

        self.calls().map(move |call| {
            let step = &self.steps[call.step];
            // `restart` goes on reading the tape of `update`.
            if call.op == Op::Update {
                tape = Tape::clamped(step.script.clone());
            }
            let reaction = self.react(machine, call, &state, step.coin, &tape)?;
            state = reaction.state.clone();
            Ok((call, reaction))
        })
    }

    /// Makes one call in `state`.
    pub(super) fn react(
        &self,
        machine: &dyn Machine,
        call: Call,
        state: &Datum,
        coin: bool,
        tape: &Arc<Tape>,
    ) -> Result<Reaction, Stuck> {
        let algorithm = machine.algorithm();
        let step = &self.steps[call.step];
        let place = self.place(algorithm, call);
        let at = &Moment {
            id: self.setup.id,
            n: self.setup.n,
            round: step.round,
            phase: Phase::new(step.round / algorithm.rounds.len()),
            coordinator: step.coordinator,
            parameters: &self.setup.parameters,
            coin: coin && call.op != Op::Init,
            request: step.request.as_ref().filter(|_| call.op != Op::Init),
            drew: Cell::new(false),
        };

        let state = match call.op {
            Op::Init => machine.init(&self.setup.input, at)?,
            Op::Send => {
                let outbox = machine.send(place, state, at)?;
                let message = |q| Some((Datum::Pid(q), outbox.message_to(q)?.clone()));
                let result = Datum::map(Pid::all(at.n).filter_map(message).collect());
                return Ok(Reaction { state: state.clone(), result });
            }
            Op::Update => {
                machine.update(place, state, &step.mailbox.clone().with_ties(tape.clone()), at)?
            }
            Op::Restart => with_ghosts(algorithm, machine.restart(state, Some(tape), at)?, state),
        };
        Ok(Reaction { result: Datum::Bool(machine.halted(&state)?), state })
    }
}

impl Case {
    pub(super) fn new(machine: &dyn Machine, script: Script) -> Result<Case, Stuck> {
        let expected = script.play(machine).collect::<Result<_, _>>()?;
        Ok(Case { script, expected })
    }

    /// The test of `p` in `run`; `None` if it takes no step. It is an error if the process by itself
    /// does not reach the states that it has in the run.
    pub(super) fn of(model: &Model<'_>, run: &Run, p: Pid) -> Result<Option<Case>, Stuck> {
        let Some(script) = Script::of(model, run, p) else { return Ok(None) };
        let case = Case::new(model.plain(), script)?;

        for round in case.expected.chunk_by(|(one, _), (next, _)| one.step == next.step) {
            let (call, reaction) = &round[round.len() - 1];
            let in_run = fields(&run.frames()[call.step + 1].state.now[p.index()]);
            let mut each = model.algorithm().fields.iter().zip(in_run).zip(fields(&reaction.state));
            if let Some(((field, _), _)) = each.find(|((field, a), b)| !field.ghost && a != b) {
                return Err(Stuck::Sort(format!("`{}` depends on a ghost field", field.name)));
            }
        }
        Ok(Some(case))
    }

    /// The tests of all processes of `run`.
    pub(super) fn all(model: &Model<'_>, run: &Run) -> Result<Vec<Case>, Stuck> {
        let processes = Pid::all(run.scenario().setup.n);
        processes.filter_map(|p| Case::of(model, run, p).transpose()).collect()
    }
}

/// The values of the fields of a state.
pub fn fields(state: &Datum) -> &[Datum] {
    if let Datum::Struct(_, _, values) = state { values } else { &[] }
}

fn step_of(round: &Round, p: Pid) -> LocalStep {
    LocalStep {
        round: round.sets.round,
        coordinator: round.coordinator,
        coin: round.sets.coins[p.index()],
        request: round.request(p),
        mailbox: round.mailboxes[p.index()].clone(),
        script: round.scripts[p.index()].clone(),
        restarts: round.restarted().contains(&p),
        has_late: round.late().keys().any(|(_, to)| *to == p),
        has_forged: Pid::all(round.mailboxes.len()).any(|from| round.is_forged(from, p)),
    }
}

/// `restarted` with the ghost fields of `before`, which survive a restart.
pub fn with_ghosts(algorithm: &Algorithm, restarted: Datum, before: &Datum) -> Datum {
    let ghosts = algorithm.fields.iter().zip(fields(before)).filter(|(field, _)| field.ghost);
    ghosts.fold(restarted, |state, (field, value)| {
        state.with_field(field.name, value.clone()).expect("a state has every field")
    })
}

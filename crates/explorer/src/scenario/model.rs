//! An algorithm as a scenario needs it: its machine, and what each round reads.
//!
//! Example: only Raft's round `RequestVote` reads a request, so a scenario that gives one in `Vote`
//! does not apply.

use super::Setup;
use heardof_core::ir::{Algorithm, SpecKind, schedule};
use heardof_core::machine::{Compiled, Interpreted, Machine};
use heardof_core::typed::{Effects, Typed};
use heardof_core::{Datum, Pid, Sort};
use std::cell::Cell;
use std::sync::OnceLock;

pub struct Model<'a> {
    evaluator: Evaluator<'a>,
    /// The machine that takes its coordinators from the parameters.
    scheduled: OnceLock<Option<Interpreted>>,
    /// For each round of the phase: what it may read.
    effects: Vec<Effects>,
    /// Whether some predicate reads the coins.
    pub predicates_read_coins: bool,
    /// Whether a `#[safety]` predicate restricts the heard-of sets.
    pub has_safety_predicate: bool,
    /// Whether such a predicate depends on who was missed in earlier rounds.
    pub assumes_crashes: bool,
    pub has_coordinator: bool,
    /// How many rounds have been evaluated with it.
    pub evaluated: Cell<usize>,
    /// Whether the adversary chooses the coordinators.
    pub has_arbitrary_coordinator: bool,
}

enum Evaluator<'a> {
    Borrowed(&'a dyn Compiled),
    Owned(Box<Interpreted>),
}

impl Evaluator<'_> {
    fn machine(&self) -> &dyn Compiled {
        match self {
            Evaluator::Borrowed(machine) => *machine,
            Evaluator::Owned(machine) => &**machine,
        }
    }
}

impl<'a> Model<'a> {
    /// The model of a machine of the program.
    pub fn of(machine: &'a dyn Compiled) -> Model<'a> {
        Model::new(Evaluator::Borrowed(machine))
    }

    /// The model that interprets `algorithm`.
    pub fn interpreting(algorithm: &Algorithm) -> Model<'a> {
        Model::new(Evaluator::Owned(Box::new(Interpreted::new(algorithm.clone()))))
    }

    fn new(evaluator: Evaluator<'a>) -> Model<'a> {
        let rounds = evaluator.machine().algorithm().rounds.len();
        // The first step of an ill-typed algorithm reports the error.
        let typed = evaluator.machine().typed_program().ok();
        let of_round = |k: usize| {
            let Some(round) = typed.as_ref().map(|typed| &typed.rounds[k]) else {
                return Effects::ALL;
            };
            [&round.send, &round.update]
                .into_iter()
                .chain(&round.ready)
                .map(|function| function.effects())
                .collect()
        };
        let specs = || typed.iter().flat_map(|typed| &typed.specs);
        let mut predicates = specs()
            .filter(|spec| matches!(spec.kind, SpecKind::Safety | SpecKind::Liveness { .. }));
        Model {
            evaluator,
            scheduled: OnceLock::new(),
            evaluated: Cell::new(0),
            effects: (0..rounds).map(of_round).collect(),
            predicates_read_coins: predicates
                .any(|spec| spec.function.effects().contains(Effects::COIN)),
            has_safety_predicate: specs().any(|spec| spec.kind == SpecKind::Safety),
            assumes_crashes: typed.as_deref().is_some_and(Typed::models_crashes),
            has_coordinator: typed.as_ref().is_some_and(|typed| {
                typed.visibly_has(typed.round_functions(), Effects::COORDINATOR)
            }),
            has_arbitrary_coordinator: typed
                .as_deref()
                .is_some_and(Typed::has_arbitrary_coordinator),
        }
    }

    /// The machine of the algorithm as it is written.
    pub fn plain(&self) -> &dyn Compiled {
        self.evaluator.machine()
    }

    pub fn algorithm(&self) -> &Algorithm {
        self.plain().algorithm()
    }

    /// The machine of a run. Its parameters have a schedule if the adversary chooses coordinators,
    /// and no function is native.
    pub fn machine(&self, setup: &Setup) -> &dyn Machine {
        let is_chosen = self.has_arbitrary_coordinator
            || setup.origin.is_some() && !setup.coordinators.is_empty();
        let schedule = || {
            let has_text = self.algorithm().all_functions().all(|function| function.body.is_ok());
            schedule::scheduled(self.algorithm()).ok().filter(|_| has_text).map(Interpreted::new)
        };
        match is_chosen.then(|| self.scheduled.get_or_init(schedule)) {
            Some(Some(scheduled)) => scheduled,
            _ => self.plain(),
        }
    }

    pub fn reads_coin(&self, round: usize) -> bool {
        self.predicates_read_coins
            || self.effects[round % self.effects.len()].contains(Effects::COIN)
    }

    pub fn reads_request(&self, round: usize) -> bool {
        self.effects[round % self.effects.len()].contains(Effects::REQUEST)
    }

    pub fn round(&self, round: usize) -> &heardof_core::ir::Round {
        &self.algorithm().rounds[round % self.effects.len()]
    }

    /// The names and sorts of the parameters, as a scenario lists them.
    pub fn parameters(&self) -> Vec<(&str, &Sort)> {
        match &self.algorithm().parameters {
            Sort::Unit => vec![],
            Sort::Struct(_, fields) => fields.iter().map(|(name, sort)| (*name, sort)).collect(),
            other => vec![("value", other)],
        }
    }
}

/// Reads a value for a system of `n` processes.
pub fn value(text: &str, sort: &Sort, n: usize) -> Result<Datum, String> {
    let value =
        Datum::parse(text, sort).map_err(|error| format!("the value is not a {sort}: {error}"))?;
    let mut outside: Option<Pid> = None;
    value.occurrences(sort, &Sort::Pid, &mut |id| match id {
        Datum::Pid(p) if p.index() >= n => outside = Some(*p),
        _ => {}
    });
    outside.map_or(Ok(value), |p| Err(format!("there is no process {p}")))
}

/// The fields of a state, with their names.
pub fn fields<'a>(
    algorithm: &'a Algorithm,
    state: &'a Datum,
) -> impl Iterator<Item = (&'static str, &'a Datum)> {
    algorithm.fields.iter().filter_map(|field| Some((field.name, state.field(field.name)?)))
}

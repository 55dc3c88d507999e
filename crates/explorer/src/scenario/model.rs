//! An algorithm as a scenario needs it: its machine, and what each round reads.
//!
//! Example: only Raft's round `RequestVote` reads a request, so a scenario that gives one in `Vote`
//! does not apply.

use super::clients::Clients;
use super::{Setup, adversary};
use crate::diagnosis::predicates_read_coins;
use heardof_core::ir::adversary::RESTART;
use heardof_core::ir::sorts::SortError;
use heardof_core::ir::{Algorithm, SpecKind, schedule};
use heardof_core::machine::{Compiled, Interpreted, Machine};
use heardof_core::typed::{Effects, Typed};
use heardof_core::{Datum, Pid, Sort};
use std::cell::Cell;
use std::sync::OnceLock;

pub struct Model<'a> {
    evaluator: Evaluator<'a>,
    /// For no bound on late messages, then for each bound from 0 on.
    machines: Vec<OnceLock<Box<Machines>>>,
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
    pub(crate) clients: Option<Clients>,
}

/// The machines for one bound on late messages.
struct Machines {
    /// `None` without late messages and restarts.
    extended: Result<Option<Interpreted>, SortError>,
    /// The machine that also takes its coordinators from the parameters.
    scheduled: OnceLock<Option<Interpreted>>,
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
        // A restart may follow every round.
        let restart = typed.iter().flat_map(|typed| &typed.helpers).find(|f| f.name == RESTART);
        let of_round = |k: usize| {
            let Some(round) = typed.as_ref().map(|typed| &typed.rounds[k]) else {
                return Effects::ALL;
            };
            [&round.send, &round.update]
                .into_iter()
                .chain(&round.ready)
                .chain(restart)
                .map(|function| function.effects())
                .collect()
        };
        let specs = || typed.iter().flat_map(|typed| &typed.specs);
        Model {
            evaluator,
            machines: (0..usize::from(u8::MAX) + 2).map(|_| OnceLock::new()).collect(),
            evaluated: Cell::new(0),
            clients: typed.as_deref().and_then(Clients::of),
            effects: (0..rounds).map(of_round).collect(),
            predicates_read_coins: typed.as_deref().is_some_and(predicates_read_coins),
            has_safety_predicate: specs().any(|spec| spec.kind == SpecKind::Safety),
            assumes_crashes: typed.as_deref().is_some_and(Typed::models_crashes),
            has_coordinator: typed.as_ref().is_some_and(|typed| {
                typed.visibly_has(typed.round_functions().chain(restart), Effects::COORDINATOR)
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

    fn machines(&self, max_late: Option<u8>) -> &Machines {
        self.machines[max_late.map_or(0, |count| usize::from(count) + 1)].get_or_init(|| {
            let extended = adversary::extended(self.algorithm(), max_late);
            let extended = extended.map(|algorithm| algorithm.map(Interpreted::new));
            Box::new(Machines { extended, scheduled: OnceLock::new() })
        })
    }

    /// The machine with the restarts of the algorithm, and with at most `max_late` late messages or
    /// else those that it declares. Without any, it is the plain one.
    pub fn extended(&self, max_late: Option<u8>) -> Result<&dyn Machine, &SortError> {
        Ok(match self.machines(max_late).extended.as_ref()? {
            Some(extended) => extended,
            None => self.plain(),
        })
    }

    /// The machine of a run: the [extended](Model::extended) one. Its parameters have a schedule if
    /// the adversary chooses coordinators, and no function is native.
    pub(crate) fn machine(&self, setup: &Setup, max_late: Option<u8>) -> &dyn Machine {
        // If the extension is refused, the run has no first state, so nothing is evaluated.
        let Ok(extended) = self.extended(max_late) else { return self.plain() };

        let is_chosen = self.has_arbitrary_coordinator
            || setup.origin.is_some() && !setup.coordinators.is_empty();
        let schedule = || {
            let has_text = self.algorithm().all_functions().all(|function| function.body.is_ok());
            schedule::scheduled(extended.algorithm())
                .ok()
                .filter(|_| has_text)
                .map(Interpreted::new)
        };
        match is_chosen.then(|| self.machines(max_late).scheduled.get_or_init(schedule)) {
            Some(Some(scheduled)) => scheduled,
            _ => extended,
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
    if let Some(misfit) = heardof_core::roles::misfit(&value, n) {
        return Err(misfit);
    }

    let mut outside: Option<Pid> = None;
    value.occurrences(sort, &Sort::Pid, &mut |id| match id {
        Datum::Pid(p) if p.index() >= n => outside = Some(*p),
        _ => {}
    });
    outside.map_or(Ok(value), |p| Err(format!("there is no process {p}")))
}

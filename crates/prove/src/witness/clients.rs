//! Searches random runs for the calls that a proof of `Linearizable` needs: an answer to each kind of
//! operation, and one after the answer of another process.
//!
//! Example: if `answer` reads the old state's result, no run has an answer, and every condition is
//! valid.

use super::horizon::MAX_AWAITED_CONSTANT;
use super::model::Model;
use super::runs::random_run;
use super::starts;
use heardof_core::coverage::{Element, Evidence};
use heardof_core::history::{Calls, Object, Past, Service, kinds};
use heardof_core::ir::adversary::given_request;
use heardof_core::ir::{Algorithm, ExprNode};
use heardof_core::{Datum, Interpreted, Machine};
use std::cell::OnceCell;

/// The runs of one size.
const RUNS: u64 = 48;
/// The sizes that are tried, from the smallest on.
const SIZES: usize = 4;
/// The phases of most runs. Every eighth outlasts the constants.
const PHASES: usize = 16;
/// A timer that no run can outlast is cut to about this length.
const SHORT_TIMER: u64 = 64;

/// What the runs of an algorithm serve.
pub(super) struct Served<'a> {
    model: &'a Model<'a>,
    /// The sizes that are tried, each with its parameters.
    systems: Vec<(usize, Vec<Datum>)>,
    real: Service,
    /// The same with short timers, if it has long ones.
    hurried: OnceCell<Option<Service>>,
}

impl<'a> Served<'a> {
    pub(super) fn of(
        model: &'a Model<'a>,
        systems: impl Iterator<Item = (usize, Vec<Datum>)>,
    ) -> Served<'a> {
        let systems = Vec::from_iter(systems.take(SIZES));
        Served { model, real: search(&systems, model), systems, hurried: OnceCell::new() }
    }

    /// `None` if a run has the element, and otherwise why that leaves no gap.
    pub(super) fn excuse(&self, element: &Element) -> Result<Option<&'static str>, ()> {
        let judge = |service: &Service| {
            let mut evidence = Evidence::default();
            evidence.record_service(element, service);
            (evidence.is_covered(), element.excuse(evidence))
        };

        let (is_covered, excuse) = judge(&self.real);
        if is_covered {
            return Ok(None);
        }
        match self.hurried.get_or_init(|| self.hurry()).as_ref().map(judge) {
            Some((true, _)) => Ok(Some("it waits for a long timer")),
            hurried => hurried.map_or(excuse, |(_, excuse)| excuse).map(Some).ok_or(()),
        }
    }

    fn hurry(&self) -> Option<Service> {
        let model = self.model;
        let machine =
            Interpreted::new(with_short_timers(model.machine.algorithm(), &model.literals)?);
        let typed = Interpreted::new(with_short_timers(&model.typed.source, &model.literals)?)
            .typed_program()
            .ok()?;
        Some(search(&self.systems, &Model::new(&machine, &typed, model.fixed)))
    }
}

/// The algorithm with smaller constants in the same order. `None` if all are small.
fn with_short_timers(algorithm: &Algorithm, literals: &[u64]) -> Option<Algorithm> {
    literals.last().filter(|largest| **largest > MAX_AWAITED_CONSTANT)?;
    let long = &literals[literals.partition_point(|literal| *literal <= SHORT_TIMER)..];

    let mut result = algorithm.clone();
    for body in result.all_functions_mut().flat_map(|function| &mut function.body) {
        body.walk_mut(&mut |e| {
            if let ExprNode::Nat(literal) = &mut e.node
                && let Ok(rank) = long.binary_search(literal)
            {
                *literal = SHORT_TIMER + 1 + rank as u64;
            }
        });
    }
    Some(result)
}

fn search(systems: &[(usize, Vec<Datum>)], model: &Model<'_>) -> Service {
    let mut service = Service::default();
    let typed = model.machine.typed_program().ok();
    let Some(Ok(Some(object))) = typed.map(|typed| Object::of(&typed)) else { return service };
    let kinds = kinds(given_request(&model.typed.source));

    for (n, parameters) in systems {
        let starts =
            Vec::from_iter(parameters.iter().flat_map(|one| starts::draw(model, *n, one, 1)));
        let Some(first) = starts.first() else { continue };
        let longest = super::horizon::phases(model, &first.system);

        for seed in 0..RUNS {
            let run =
                random_run(model, &starts, seed, if seed % 8 == 7 { longest } else { PHASES });
            let rounds = Calls::of_run(&object, model.machine, &run).unwrap_or_default();
            rounds.iter().fold(Past::default(), |past, calls| service.record(past, calls));
            if service.has_succession() && kinds.iter().all(|kind| service.has_answered(kind)) {
                return service;
            }
        }
    }
    service
}

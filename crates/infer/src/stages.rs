//! Stages of progress, for a termination that has none.
//!
//! The candidates are single literals that hold for all processes, and the termination itself. A
//! stage has those that a good phase reaches from the previous stage, and that every phase keeps.
//! One lowering with all candidates at two stages has the conditions for any number of stages: the
//! search only leaves out hypotheses.
//!
//! Example: in parallel commits a first good phase creates the record, and a second resolves it.

use crate::atoms::{Kind, Tier};
use crate::budget::{Account, Budget};
use crate::finite::{self, Instance, Question, Side};
use crate::naming::{self, Function};
use crate::pass::{Level, Scope};
use crate::rows::Literal;
use crate::rust::MAX_STAGES;
use crate::search::Search;
use crate::source::{extended, joined};
use crate::system::System;
use crate::term::{J, K, Q};
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_prove::condition::ConditionKind;
use heardof_prove::origin::Origin;
use std::collections::BTreeSet;

/// The most candidates. The dearest are the first to go.
const MAX_CANDIDATES: usize = 64;
/// The work for one question, and for all, in propagations.
const WORK: [u64; 2] = [15_000_000, 150_000_000];

/// Positions among the candidates.
type Stage = BTreeSet<usize>;

/// Whether the algorithm claims termination, and has no stages that could imply it.
pub(crate) fn are_lacking(algorithm: &Algorithm, system: &System) -> bool {
    let has = |test: fn(&SpecKind) -> bool| algorithm.specs.iter().any(|spec| test(&spec.kind));
    has(SpecKind::is_goal)
        && has(|kind| matches!(kind, SpecKind::Liveness { .. }))
        && !has(|kind| matches!(kind, SpecKind::Progress { .. }))
        && terminations(algorithm, system).is_empty()
}

/// The goals that say that the algorithm terminates.
fn terminations(algorithm: &Algorithm, system: &System) -> Vec<usize> {
    let is_termination =
        |name: &String| algorithm.spec(name).is_some_and(|spec| spec.kind.is_goal());
    let goals = &system.open.goals;
    let is_wanted = |goal: &usize| {
        goals[*goal].condition.kind == ConditionKind::Liveness
            && goals[*goal].requirement.as_ref().is_some_and(is_termination)
    };
    (0..goals.len()).filter(is_wanted).collect()
}

/// Progress predicates that imply termination in all small systems, given suitable invariants.
pub(crate) fn stages(
    algorithm: &Algorithm,
    scope: Scope<'_>,
    budget: &Budget<'_>,
) -> Option<Vec<Function>> {
    let plain = System::new(algorithm, scope, budget).ok()?;
    let literals = candidates(&plain);
    let atoms = plain.atoms;
    let at_stage = |stage| literals.iter().map(move |literal| (*literal, stage));
    let twice: Vec<_> = at_stage(1).chain(at_stage(2)).collect();
    let functions = naming::progress(algorithm, &atoms, &twice);

    let staged = extended(algorithm, &joined(&functions)).ok()?;
    let system = System::new(&staged, scope, budget).ok()?;
    let (first, second) = functions.split_at(literals.len());
    let mut ladder = Ladder {
        terminations: terminations(&staged, &system),
        system: &system,
        search: Search::new(&system),
        account: budget.account(),
        first,
        second,
    };

    let stages = ladder.climb()?;
    let mut found = vec![];
    for (number, stage) in (1..).zip(ladder.minimal(stages)) {
        found.extend(stage.into_iter().map(|candidate| (literals[candidate], number)));
    }
    Some(naming::progress(algorithm, &atoms, &found))
}

/// In the order of preference.
fn candidates(system: &System) -> Vec<Literal> {
    let mut found = vec![];
    for (position, atom) in system.atoms.iter().enumerate() {
        let is_simple = matches!(atom.kind, Kind::Presence | Kind::Test)
            && ![J, K, Q].iter().any(|variable| atom.term.mentions(variable));
        for (positive, cost) in [false, true].into_iter().zip(atom.costs) {
            let literal = Literal { atom: position, positive };
            match cost {
                Some(_) if atom.property.is_some() => found.push((0, literal)),
                Some((cost, Tier::Core)) if is_simple => found.push((cost, literal)),
                _ => {}
            }
        }
    }

    // What holds from the start is no progress. What the invariants exclude is never reached.
    let mut instances = system.instances();
    let has_initially = |instance: &mut Instance<'_>, literal: Literal| {
        let question = Question::Clause(&[literal], Side::Before);
        instance.ask(finite::Stage::Initial, &[], Side::Before, question).follows()
    };
    found.retain(|(_, literal)| {
        !instances.iter_mut().all(|instance| has_initially(instance, *literal))
            && instances.last_mut().is_some_and(|largest| largest.allows(&[*literal]))
    });

    found.sort_by_key(|(cost, _)| *cost);
    found.into_iter().take(MAX_CANDIDATES).map(|(_, literal)| literal).collect()
}

struct Ladder<'a> {
    system: &'a System,
    search: Search<'a>,
    account: Account<'a>,
    /// The candidates as predicates of stage 1, and of stage 2.
    first: &'a [Function],
    second: &'a [Function],
    terminations: Vec<usize>,
}

impl Ladder<'_> {
    /// The strongest stages, up to the first that implies termination.
    fn climb(&mut self) -> Option<Vec<Stage>> {
        let mut stages = vec![];
        let mut previous = Stage::new();
        while stages.len() < MAX_STAGES {
            let all = 0..self.first.len();
            let mut stage: Stage = all.filter(|own| self.is_reached(*own, &previous)).collect();
            while let Some(lost) = stage.iter().copied().find(|own| !self.is_kept(*own, &stage)) {
                stage.remove(&lost);
            }
            if stage.is_subset(&previous) {
                break;
            }

            stages.push(stage.clone());
            if self.terminates(&stage) {
                return Some(stages);
            }
            previous = stage;
        }
        None
    }

    /// The stages without the predicates that nothing needs.
    fn minimal(&mut self, mut stages: Vec<Stage>) -> Vec<Stage> {
        for position in (0..stages.len()).rev() {
            for &candidate in stages[position].clone().iter().rev() {
                let mut rest = stages[position].clone();
                rest.remove(&candidate);

                let suffices = match stages.get(position + 1) {
                    Some(next) => next.iter().all(|own| self.is_reached(*own, &rest)),
                    None => self.terminates(&rest),
                };
                if suffices && rest.iter().all(|own| self.is_kept(*own, &rest)) {
                    stages[position] = rest;
                }
            }
        }
        stages.retain(|stage| !stage.is_empty());
        stages
    }

    fn is_reached(&mut self, candidate: usize, from: &Stage) -> bool {
        self.follow(&self.goals(&self.second[candidate]), self.first, from)
    }
    fn is_kept(&mut self, candidate: usize, stage: &Stage) -> bool {
        self.follow(&self.goals(&self.first[candidate]), self.first, stage)
    }
    fn terminates(&mut self, stage: &Stage) -> bool {
        self.follow(&self.terminations.clone(), self.second, stage)
    }

    /// The goals of a predicate that assume the predicates of stage 1.
    fn goals(&self, predicate: &Function) -> Vec<usize> {
        let is_of_stage = |origin| match origin {
            Origin::Progress(name) => self.first.iter().any(|function| function.name == name),
            _ => false,
        };
        let goals = &self.system.open.goals;
        let is_wanted = |goal: &usize| {
            goals[*goal].requirement.as_ref() == Some(&predicate.name)
                && goals[*goal].condition.hypotheses.iter().any(|h| is_of_stage(h.origin()))
        };
        (0..goals.len()).filter(is_wanted).collect()
    }

    /// Whether there are goals, and all follow from these of the `predicates`.
    fn follow(&mut self, goals: &[usize], predicates: &[Function], assumed: &Stage) -> bool {
        let omitted = predicates.iter().enumerate().filter(|(own, _)| !assumed.contains(own));
        self.search.omit(omitted.map(|(_, function)| function.name.clone()).collect());

        let limit = WORK[1].min(self.search.work() + WORK[0]);
        let go_on = |search: &Search<'_>| {
            self.account.goes_on(search.work(), || "stages of progress".into())
                && search.work() < limit
        };
        !goals.is_empty()
            && goals.iter().all(|goal| self.search.prove(*goal, Level::ALL[0], &go_on).is_ok())
    }
}

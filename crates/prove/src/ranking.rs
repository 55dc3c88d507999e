//! The parts of a ranking argument: a goal, its `#[rank]`, and the events that may lower the rank.
//!
//! Example: the goal `served(s, p)` has the rank `(place, holder)`, and `releases(ho, q)` is fair.
//! The events are `releases(p)` and `releases(holder)`.

use heardof_core::ir::adversary::is_calm;
use heardof_core::ir::{Algorithm, EVENTUALLY_ALWAYS, SpecKind};
use heardof_core::typed::Typed;
use heardof_core::{Datum, Pid, Sort};
use std::collections::BTreeSet;

/// The name of the symbol for the process that a goal takes.
pub(crate) const GOAL_PROCESS: &str = "goal_process";
/// The start of the names of the symbols for the value of a rank.
pub(crate) const RANK_SYMBOL: &str = "rank_of_";
/// From the start of the phase of one event to that of the next. The phase between them stands for
/// any positive number of phases.
pub(crate) const PHASES_PER_EVENT: usize = 2;

/// A goal with its rank. A number is the index of a function of the specification.
pub(crate) struct Ranking {
    pub(crate) goal: usize,
    pub(crate) rank: usize,
    pub(crate) sort: Sort,
    /// The stem of the symbols for the value of the rank.
    pub(crate) symbol: String,
    /// Each happens in infinitely many phases. Without any, every lasting phase has to help.
    pub(crate) events: Vec<Event>,
}

/// Something that happens in a phase.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Event {
    /// The phase is good for this stage.
    Good { stage: usize },
    /// A `#[fair]` function holds, of this process if it takes one.
    Fair { spec: usize, actor: Option<Actor> },
}

/// A process that stays the same as long as the rank does.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Actor {
    /// The one that the goal takes.
    OfGoal,
    /// The one at this position among the [`processes`] in the rank.
    InRank(usize),
}

impl Ranking {
    /// `None` if the goal has no rank.
    pub(crate) fn of(typed: &Typed, goal: usize) -> Option<Ranking> {
        let rank = rank_of(&typed.source, &typed.specs[goal].name)?;
        // A `#[native]` rank has no type, and no formula either.
        let body = typed.specs[rank].written_body();
        let sort = body.and_then(|(_, body)| typed.sort(&body.ty)).unwrap_or(Sort::Unit);

        let of_goal = typed.specs[goal].kind.is_for_each().then_some(Actor::OfGoal);
        let in_rank = (0..processes(&sort, None).len()).map(Actor::InRank);
        let actors = Vec::from_iter(of_goal.into_iter().chain(in_rank));

        let mut events = vec![];
        for (spec, function) in typed.specs.iter().enumerate() {
            match function.kind {
                SpecKind::Fair { is_for_each: true, .. } => {
                    let of = |actor: &Actor| Event::Fair { spec, actor: Some(*actor) };
                    events.extend(actors.iter().map(of));
                }
                SpecKind::Fair { .. } => events.push(Event::Fair { spec, actor: None }),
                _ => {}
            }
        }
        let stages = recurring_stages(&typed.source).into_iter();
        let stages = stages.filter(|stage| demands_more(&typed.source, *stage));
        events.extend(stages.map(|stage| Event::Good { stage }));

        let symbol = format!("{RANK_SYMBOL}{}", typed.specs[goal].name);
        Some(Ranking { goal, rank, sort, symbol, events })
    }
}

/// The index of the rank of the goal with this name.
pub(crate) fn rank_of(algorithm: &Algorithm, name: &str) -> Option<usize> {
    let mut kinds = algorithm.specs.iter().map(|spec| &spec.kind);
    kinds.position(|kind| matches!(kind, SpecKind::Rank { goal, .. } if goal == name))
}

/// Whether some goal has a rank.
pub(crate) fn has_rank(algorithm: &Algorithm) -> bool {
    algorithm.specs.iter().any(|spec| matches!(spec.kind, SpecKind::Rank { .. }))
}

/// The stages whose good phases a ranking argument may assume: those that the predicates name, or
/// else the first.
pub(crate) fn recurring_stages(algorithm: &Algorithm) -> BTreeSet<usize> {
    let named = algorithm.specs.iter().filter_map(|spec| match spec.kind {
        SpecKind::Liveness { stage, .. } => stage.filter(|stage| *stage != EVENTUALLY_ALWAYS),
        _ => None,
    });
    let named = BTreeSet::from_iter(named);
    if named.is_empty() { BTreeSet::from([1]) } else { named }
}

/// Whether a good phase of `stage` has a predicate that the phases around it lack.
pub(crate) fn demands_more(algorithm: &Algorithm, stage: usize) -> bool {
    algorithm.rounds.iter().any(|round| {
        let specs = algorithm.specs.iter().filter(|spec| spec.kind.constrains(stage, &round.name));
        let (lasting, others): (Vec<_>, Vec<_>) =
            specs.partition(|spec| spec.kind.is_eventually_always());
        let is_always_calm = lasting.iter().any(|spec| is_calm(&spec.function.name));
        others.iter().any(|spec| !is_always_calm || !is_calm(&spec.function.name))
    })
}

/// What a rank has at each place for a process, from the left.
pub(crate) fn processes(sort: &Sort, rank: Option<&Datum>) -> Vec<Option<Pid>> {
    match (sort, rank) {
        (Sort::Pid, Some(Datum::Pid(process))) => vec![Some(*process)],
        (Sort::Pid, _) => vec![None],
        (Sort::Option(inner), Some(Datum::Option(content))) => processes(inner, content.as_deref()),
        (Sort::Option(inner), _) => processes(inner, None),
        (Sort::Tuple(sorts), _) => {
            let item = |k: usize| match rank {
                Some(Datum::Tuple(items)) => items.get(k),
                _ => None,
            };
            sorts.iter().enumerate().flat_map(|(k, sort)| processes(sort, item(k))).collect()
        }
        _ => vec![],
    }
}

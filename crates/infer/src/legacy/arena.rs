//! The conditions of all items at once, taken apart so that any choice of items can be put together
//! again.
//!
//! Lowering is done once, with every item as an invariant. What a round must establish for an item
//! (`goal`) and what an item says before its round (`here`) are then formulas to combine: dropping
//! an item costs nothing.

use crate::legacy::candidate::{Item, item_of};
use heardof_core::ir::Algorithm;
use heardof_prove::condition::{Condition, Problem};
use heardof_prove::finite::evaluate::holds;
use heardof_prove::finite::{Model, Outcome, Sizes, search};
use heardof_prove::limit::within;
use heardof_prove::name::Topic;
use heardof_prove::origin::Origin;
use heardof_prove::prove::limits;
use heardof_prove::solver::{Choice, Options, Solver, SolverError};
use heardof_prove::term::{Term, Terms};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The most that one search for a counterexample may take.
const SEARCH: Duration = Duration::from_secs(3);

/// Conditions with the same hypotheses: what follows from a state, from a round, or from being a
/// first state.
#[derive(Clone, Default, Debug)]
pub struct Stage {
    /// What is assumed besides the items.
    common: Vec<Term>,
    /// What each item after it must satisfy.
    goals: BTreeMap<Item, Vec<Term>>,
    /// What is demanded, by name.
    demands: BTreeMap<String, Vec<Term>>,
}

impl Stage {
    #[inline]
    fn goals_of(&self, items: &BTreeSet<Item>) -> Vec<Term> {
        items.iter().filter_map(|item| self.goals.get(item)).flatten().copied().collect()
    }
}

/// All conditions.
pub struct Arena {
    terms: Terms,
    /// What an item says before its round.
    here: BTreeMap<Item, Term>,
    /// First states.
    first: Stage,
    /// For each round of the phase: the states before it, and the round.
    pub rounds: Vec<[Stage; 2]>,
    solver: Solver,
    /// How to start the solver again.
    launch: (Choice, Options),
}

/// A state, and perhaps a round from it, that satisfies what was assumed and not what was to
/// follow.
pub struct Counterexample {
    model: Box<Model>,
}

impl Arena {
    /// Takes apart the conditions of an algorithm whose invariants are items.
    ///
    /// # Errors
    /// When there is no solver.
    #[inline]
    pub fn new(a: &Algorithm, solver: &Choice, seed: u32) -> Result<Arena, SolverError> {
        let Problem { terms, conditions, .. } = heardof_prove::lower::lower(a);
        let launch = (solver.clone(), Options { seed, limit: SEARCH, ..Options::default() });
        let solver = Solver::start(&launch.0, &launch.1)?;
        let rounds = vec![Default::default(); a.rounds.len()];
        let (here, first) = Default::default();
        let mut arena = Arena { terms, here, first, rounds, solver, launch };
        conditions.into_iter().for_each(|c| arena.take(a, c));

        // An item without a formula is true, or says what another says: nothing is lost with it.
        for stage in arena.rounds.iter_mut().flatten().chain([&mut arena.first]) {
            stage.goals.retain(|item, _| arena.here.contains_key(item));
        }
        Ok(arena)
    }

    #[inline]
    fn take(&mut self, a: &Algorithm, condition: Condition) {
        let round = |name: &str| a.rounds.iter().position(|r| r.name == name);
        let stage = match condition.topic() {
            Some(Topic::Initial { claim }) => {
                item_of(claim).map(|item| (&mut self.first, Ok(item)))
            }
            Some(Topic::Inductive { round: name, claim }) => {
                round(name).zip(item_of(claim)).map(|(k, item)| (&mut self.rounds[k][1], Ok(item)))
            }
            Some(Topic::Property { round: name, claim }) => {
                let step =
                    condition.hypotheses.iter().any(|h| matches!(h.origin(), Origin::Round(_)));
                round(name)
                    .map(|k| (&mut self.rounds[k][usize::from(step)], Err(claim.to_string())))
            }
            _ => None,
        };
        let Some((stage, what)) = stage else { return };
        for h in &condition.hypotheses {
            match h.origin().invariant().and_then(item_of) {
                Some(item) => drop(self.here.insert(item, h.formula)),
                None if !stage.common.contains(&h.formula) => stage.common.push(h.formula),
                None => {}
            }
        }
        match what {
            Ok(item) => stage.goals.entry(item).or_default().push(condition.goal),
            Err(property) => stage.demands.entry(property).or_default().push(condition.goal),
        }
    }

    /// The items that have a formula.
    #[inline]
    pub fn items(&self) -> BTreeSet<Item> {
        self.here.keys().copied().collect()
    }

    /// Demands these properties no longer.
    #[inline]
    pub fn abandon(&mut self, properties: &[String]) {
        for stage in self.rounds.iter_mut().flatten() {
            stage.demands.retain(|name, _| !properties.contains(name));
        }
    }

    /// A counterexample with n processes in first states to one of the items.
    #[inline]
    pub fn refute_first(
        &mut self,
        items: &BTreeSet<Item>,
        n: u32,
    ) -> Result<Option<Counterexample>, SolverError> {
        self.refute(self.first.common.clone(), self.first.goals_of(items), n)
    }

    /// A counterexample with n processes in round k: all `assumed` items due before it hold, and
    /// not all `wanted` ones after it.
    #[inline]
    pub fn refute_round(
        &mut self,
        k: usize,
        assumed: &BTreeSet<Item>,
        wanted: &BTreeSet<Item>,
        n: u32,
    ) -> Result<Option<Counterexample>, SolverError> {
        self.refute(self.hypotheses(k, 1, assumed), self.rounds[k][1].goals_of(wanted), n)
    }

    /// A counterexample with n processes to what follows from the `chosen` items due before round
    /// k: that the `wanted` ones are kept, and with `demands`, what is demanded there. It breaks
    /// one of the `others` due before the round, if there are any: one can then be added.
    #[inline]
    pub fn refute_chosen(
        &mut self,
        k: usize,
        (chosen, wanted, others): (&BTreeSet<Item>, &BTreeSet<Item>, &BTreeSet<Item>),
        demands: bool,
        n: u32,
    ) -> Result<Option<Counterexample>, SolverError> {
        let due = self.due(k, others);
        let all = self.terms.and(due.iter().copied());
        let broken = (!due.is_empty()).then(|| self.terms.not(all));
        for stage in 0..2 {
            let mut goals = self.rounds[k][stage].goals_of(wanted);
            goals.extend(self.rounds[k][stage].demands.values().flatten().filter(|_| demands));
            let mut hypotheses = self.hypotheses(k, stage, chosen);
            hypotheses.extend(broken);
            if let Some(found) = self.refute(hypotheses, goals, n)? {
                return Ok(Some(found));
            }
        }
        Ok(None)
    }

    #[inline]
    fn hypotheses(&self, k: usize, stage: usize, assumed: &BTreeSet<Item>) -> Vec<Term> {
        [&self.rounds[k][stage].common[..], &self.due(k, assumed)].concat()
    }

    /// What these items say before round k.
    #[inline]
    fn due(&self, k: usize, items: &BTreeSet<Item>) -> Vec<Term> {
        let due = items.iter().filter(|(_, round)| *round == k);
        due.filter_map(|item| self.here.get(item)).copied().collect()
    }

    #[inline]
    fn refute(
        &mut self,
        mut formulas: Vec<Term>,
        goals: Vec<Term>,
        n: u32,
    ) -> Result<Option<Counterexample>, SolverError> {
        if goals.is_empty() {
            return Ok(None);
        }
        let all = self.terms.and(goals);
        formulas.push(self.terms.not(all));
        let work = || search(&mut self.solver, &self.terms, &formulas, &Sizes { from: n, to: n });
        match within(limits(SEARCH, Duration::ZERO), work) {
            Ok(Ok(Outcome::Found(model))) => Ok(Some(Counterexample { model })),
            Ok(Ok(Outcome::NotFound(_))) => Ok(None),
            Ok(Err(error)) if !error.is_limit() => Err(error),
            // Counterexamples only guide the search, so one that is not found within the limits
            // does no harm.
            Ok(Err(_)) | Err(_) => {
                self.solver = Solver::start(&self.launch.0, &self.launch.1)?;
                Ok(None)
            }
        }
    }

    /// Which of these items do not hold after the round (or, without a round, in the first state)
    /// of a counterexample.
    #[inline]
    pub fn broken_after(
        &self,
        k: Option<usize>,
        items: &BTreeSet<Item>,
        found: &Counterexample,
    ) -> BTreeSet<Item> {
        let stage = k.map_or(&self.first, |k| &self.rounds[k][1]);
        let breaks = |goals: &Vec<Term>| {
            goals.iter().any(|goal| holds(&self.terms, &found.model, *goal) == Ok(false))
        };
        items.iter().copied().filter(|item| stage.goals.get(item).is_some_and(breaks)).collect()
    }

    /// Which of these items do not hold before round k in a counterexample.
    #[inline]
    pub fn broken_before(
        &self,
        k: usize,
        items: &BTreeSet<Item>,
        found: &Counterexample,
    ) -> BTreeSet<Item> {
        let breaks = |item: &Item| {
            self.here.get(item).is_some_and(|f| holds(&self.terms, &found.model, *f) == Ok(false))
        };
        items.iter().copied().filter(|item| item.1 == k && breaks(item)).collect()
    }
}

//! Removes the clauses that a goal, or a whole proof, can do without.

use super::{ClauseId, Goal, Item, Search};
use crate::finite::Outcome;
use heardof_lean::LeanSort;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

impl Search<'_> {
    /// The clauses of `core` that a goal needs in one instance. The `kept` ones are needed
    /// elsewhere, and stay.
    pub(super) fn shrink(
        &mut self,
        goal: Goal,
        instance: usize,
        mut core: Vec<ClauseId>,
        kept: &BTreeSet<ClauseId>,
    ) -> Vec<ClauseId> {
        let round = self.round(goal);
        let mut doubtful: Vec<ClauseId> =
            core.iter().copied().filter(|clause| !kept.contains(clause)).collect();
        doubtful.lean_sort_by_key(|clause| {
            (
                goal == Goal::After(round, *clause),
                self.established.contains(&(round, *clause)),
                Reverse(self.cost(*clause)),
            )
        });
        for clause in doubtful {
            let rest: Vec<ClauseId> =
                core.iter().copied().filter(|other| *other != clause).collect();
            if rest.len() < core.len()
                && let Outcome::Follows(needed) = self.ask(goal, instance, &rest)
            {
                core = needed.into_iter().map(|position| rest[position]).collect();
            }
        }
        core
    }

    /// The items in the proofs of these conditions.
    pub fn items(&self, conditions: &[usize]) -> BTreeSet<Item> {
        self.needed(conditions).1
    }

    /// The dearest of the clauses from which a condition follows directly.
    pub fn dearest_support(&self, condition: usize) -> Option<ClauseId> {
        self.support(Goal::Condition(condition)).into_iter().max_by_key(|clause| self.cost(*clause))
    }

    /// Removes clauses from the proofs of these conditions. `go_on` is asked before each attempt.
    pub fn minimize(&mut self, conditions: &[usize], go_on: &dyn Fn(&Self) -> bool) {
        let items = self.items(conditions);
        let mut clauses: Vec<ClauseId> =
            items.iter().map(|(_, clause)| *clause).collect::<BTreeSet<_>>().into_iter().collect();
        clauses.lean_sort_by_key(|clause| Reverse(self.cost(*clause)));
        for clause in clauses {
            if go_on(self) {
                self.remove(conditions, clause);
            }
        }
    }

    /// The goals and the items that the conditions need, directly or not.
    fn needed(&self, conditions: &[usize]) -> (Vec<Goal>, BTreeSet<Item>) {
        let (mut goals, mut items, mut next): (Vec<Goal>, _, _) =
            (conditions.iter().copied().map(Goal::Condition).collect(), BTreeSet::new(), 0);
        while let Some(&goal) = goals.get(next) {
            next += 1;
            let new = self
                .support(goal)
                .into_iter()
                .map(|clause| (self.round(goal), clause))
                .filter(|item| items.insert(*item));
            goals.extend(new.flat_map(|item| self.goals(item)).collect::<Vec<_>>());
        }
        (goals, items)
    }
    fn support(&self, goal: Goal) -> BTreeSet<ClauseId> {
        self.supports
            .range((goal, 0)..=(goal, usize::MAX))
            .flat_map(|(_, core)| core)
            .copied()
            .collect()
    }

    /// Gives each goal that needs a clause other support, if all of them have some.
    fn remove(&mut self, conditions: &[usize], removed: ClauseId) {
        let (goals, items) = self.needed(conditions);
        let mut replaced = BTreeMap::new();
        for instance in 0..self.instances.len() {
            for &goal in goals
                .iter()
                .filter(|goal| !matches!(goal, Goal::After(_, clause) if *clause == removed))
            {
                let Some(core) =
                    self.supports.get(&(goal, instance)).filter(|core| core.contains(&removed))
                else {
                    continue;
                };
                // A proof without counts is easy for the prover, and must not become one with them.
                let (own, round) = (core.clone(), self.round(goal));
                let may_count = self.support(goal).into_iter().any(|clause| self.counts(clause));
                let others = items.iter().filter(|(before, clause)| {
                    *before == round
                        && !own.contains(clause)
                        && (may_count || !self.counts(*clause))
                });
                let assumed: Vec<ClauseId> = own
                    .iter()
                    .chain(others.map(|(_, clause)| clause))
                    .copied()
                    .filter(|clause| *clause != removed)
                    .collect();
                let Outcome::Follows(needed) = self.ask(goal, instance, &assumed) else { return };
                replaced.insert(
                    (goal, instance),
                    needed.into_iter().map(|position| assumed[position]).collect(),
                );
            }
        }
        self.supports.extend(replaced);
    }
}

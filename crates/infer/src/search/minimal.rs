//! Removes the clauses that a goal, or a whole proof, can do without.

use super::inductive::before_round;
use super::{ClauseId, Goal, Item, Search, Support};
use crate::finite::Outcome;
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
        doubtful.sort_by_key(|clause| {
            let is_established = self.established.contains(&(round, *clause));
            (goal == Goal::After(round, *clause), is_established, Reverse(self.cost(*clause)))
        });
        for clause in doubtful {
            let rest: Vec<ClauseId> =
                core.iter().copied().filter(|other| *other != clause).collect();
            if rest.len() < core.len()
                && let Outcome::Follows(needed) = self.ask(goal, instance, &rest)
            {
                core = needed;
            }
        }
        core
    }

    /// The items in the proofs of these conditions.
    pub(crate) fn items(&self, conditions: &[usize]) -> BTreeSet<Item> {
        self.needed(conditions).1
    }

    /// The dearest of the clauses from which a condition follows directly.
    pub(crate) fn dearest_support(&self, condition: usize) -> Option<ClauseId> {
        self.support(Goal::Condition(condition)).into_iter().max_by_key(|clause| self.cost(*clause))
    }

    /// Removes clauses from the proofs of these conditions. `go_on` is asked before each attempt.
    pub(crate) fn minimize(&mut self, conditions: &[usize], go_on: &dyn Fn(&Self) -> bool) {
        let items = self.items(conditions);
        let mut clauses: Vec<ClauseId> =
            items.iter().map(|(_, clause)| *clause).collect::<BTreeSet<_>>().into_iter().collect();
        clauses.sort_by_key(|clause| Reverse(self.cost(*clause)));
        for clause in clauses {
            if go_on(self) {
                self.remove(conditions, clause);
            }
        }
    }

    /// The goals and the items that the conditions need, directly or not.
    fn needed(&self, conditions: &[usize]) -> (Vec<Goal>, BTreeSet<Item>) {
        let mut goals = Vec::from_iter(conditions.iter().copied().map(Goal::Condition));
        let mut items = BTreeSet::new();
        let mut next = 0;
        while let Some(&goal) = goals.get(next) {
            next += 1;
            goals.extend(self.new_goals(goal, self.support(goal), &mut items));
        }
        (goals, items)
    }
    fn support(&self, goal: Goal) -> Support {
        let cores = self.supports.range((goal, 0)..=(goal, usize::MAX));
        cores.flat_map(|(_, core)| core).copied().collect()
    }

    /// Gives each goal that needs a clause other support, if all of them have some.
    fn remove(&mut self, conditions: &[usize], removed: ClauseId) {
        let (mut goals, items) = self.needed(conditions);
        goals.retain(|goal| !matches!(goal, Goal::After(_, clause) if *clause == removed));

        let mut replaced = BTreeMap::new();
        for instance in 0..self.instances.len() {
            for &goal in &goals {
                let own = self.supports.get(&(goal, instance));
                let Some(own) = own.filter(|core| core.contains(&removed)) else { continue };

                // A proof without counts is easy for the prover, and must not become one with them.
                let may_count = self.support(goal).into_iter().any(|clause| self.counts(clause));
                let mut others = before_round(&items, self.round(goal));
                others.retain(|it| !own.contains(it) && (may_count || !self.counts(*it)));

                let mut assumed = [&own[..], &others].concat();
                assumed.retain(|clause| *clause != removed);
                let Outcome::Follows(needed) = self.ask(goal, instance, &assumed) else { return };
                replaced.insert((goal, instance), needed);
            }
        }
        self.supports.extend(replaced);
    }
}

//! The clauses of a failed search that are inductive by themselves, in all small systems. They are
//! the largest such subset of the cheapest clauses, as in Houdini (Flanagan and Leino 2001).

use super::{ClauseId, Goal, Item, Search};
use crate::finite::{Question, Side, Stage};
use std::collections::BTreeSet;

/// The most clauses that are considered.
const MAX_CLAUSES: usize = 32;

impl Search<'_> {
    /// No item follows from the others. `None` if `go_on` has ended the work.
    pub(crate) fn inductive(&mut self, go_on: &dyn Fn(&Self) -> bool) -> Option<BTreeSet<Item>> {
        self.use_level(self.level);
        let mut clauses: Vec<ClauseId> = (0..self.clauses.len()).collect();
        clauses.retain(|clause| !self.counts(*clause));
        clauses.sort_by_key(|clause| self.cost(*clause));
        clauses.truncate(MAX_CLAUSES);

        let before = |round| clauses.iter().map(move |clause| (round, *clause));
        let mut items: BTreeSet<Item> = (0..self.allowed.len()).flat_map(before).collect();
        for instance in 0..self.instances.len() {
            // Dropping an item can break one that has passed, also in a smaller system. The prover
            // finds that.
            while self.drop_broken(&mut items, instance, go_on)? {}
        }

        for clause in clauses.into_iter().rev() {
            if !go_on(self) {
                return None;
            }
            let own: Vec<Item> = items.iter().copied().filter(|item| item.1 == clause).collect();
            if own.iter().all(|item| self.is_implied(*item, &items)) {
                items.retain(|item| item.1 != clause);
            }
        }
        Some(items)
    }

    /// Drops the items that fail initially or in a round. Returns whether there were some.
    fn drop_broken(
        &mut self,
        items: &mut BTreeSet<Item>,
        instance: usize,
        go_on: &dyn Fn(&Self) -> bool,
    ) -> Option<bool> {
        items.retain(|item| self.is_alive(*item));
        let before = items.len();

        for item in items.clone() {
            for goal in self.goals(item) {
                if !go_on(self) {
                    return None;
                }
                let assumed = match goal {
                    Goal::After(round, _) => before_round(items, round),
                    Goal::Initial(_) | Goal::Condition(_) => vec![],
                };
                if !self.ask(goal, instance, &assumed).follows() {
                    items.remove(&item);
                    break;
                }
            }
        }
        Some(items.len() < before)
    }

    fn is_implied(&mut self, (round, clause): Item, items: &BTreeSet<Item>) -> bool {
        let others = before_round(items, round).into_iter().filter(|other| *other != clause);
        let assumed: Vec<_> = others.map(|other| &self.clauses[other][..]).collect();
        let question = Question::Clause(&self.clauses[clause], Side::Before);

        self.instances.iter_mut().all(|instance| {
            instance.ask(Stage::Before(round), &assumed, Side::Before, question).follows()
        })
    }
}

pub(super) fn before_round(items: &BTreeSet<Item>, round: usize) -> Vec<ClauseId> {
    items.iter().filter(|item| item.0 == round).map(|item| item.1).collect()
}

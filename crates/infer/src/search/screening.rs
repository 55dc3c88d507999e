//! Screens new clauses: in the long runs, if there are some, and for a system that was added later.
//!
//! Such a system is larger, and one question about it can cost more than the whole search before.
//! Most clauses that exclude a counterexample are false, and the first systems refute them cheaply.
//! So a clause is assumed in an added system only once it is proved in the first ones.
//!
//! Example: Raft with five processes has a counterexample that "all logs agree up to each commit
//! index" excludes. Three processes refute this clause, and the next one is tried on the same state.

use super::{ClauseId, Failure, Goal, Item, Search, Source};
use crate::finite::Side;
use std::collections::BTreeSet;

impl Search<'_> {
    /// A clause that excludes the first state of the last counterexample of an instance.
    pub(super) fn screened(
        &mut self,
        goal: Goal,
        instance: usize,
        needed: &BTreeSet<Item>,
        go_on: &dyn Fn(&Self) -> bool,
    ) -> Result<Option<ClauseId>, Failure> {
        let rows = self.instances[instance].rows(Side::Before);
        let is_added = instance >= self.first_sizes;

        // Only the first systems are asked, so an added one keeps its counterexample.
        while let Some(clause) = self.exclude(goal, &rows, needed) {
            if self.fails_in_runs((self.round(goal), clause)) {
                if !go_on(self) {
                    return Err(Failure::OutOfWork);
                }
                continue;
            }
            if !is_added || self.holds_at_first_sizes((self.round(goal), clause), go_on)? {
                return Ok(Some(clause));
            }
        }
        Ok(None)
    }

    /// Whether a long run violates an item. Then an allowed row does too.
    fn fails_in_runs(&mut self, (round, clause): Item) -> bool {
        let Source::Runs(runs) = &mut self.source else { return false };
        let mut violations = runs.iter_mut().map(|it| it.refute(round, &self.clauses[clause]));
        let Some(rows) = violations.find(|rows| !rows.is_empty()) else { return false };

        self.sampled[round].extend(rows.clone());
        self.allowed[round].extend(rows) > 0
    }

    /// Adds the clauses that the proof has anyway, and that of the goal. Each would otherwise take
    /// a counterexample.
    pub(super) fn presume(
        &mut self,
        goal: Goal,
        needed: &BTreeSet<Item>,
        assumed: &mut Vec<ClauseId>,
    ) {
        let round = self.round(goal);
        let own = match goal {
            Goal::Initial(_) => return,
            Goal::Condition(_) => None,
            Goal::After(_, clause) => Some((round, clause))
                .filter(|item| self.is_alive(*item) && !self.fails_in_runs(*item)),
        };

        let known = BTreeSet::from_iter(needed.iter().chain(&self.established).copied());
        let known = Vec::from_iter(known);
        for item @ (before, clause) in own.into_iter().chain(known) {
            if before == round && !assumed.contains(&clause) && self.is_alive(item) {
                assumed.push(clause);
            }
        }
    }

    /// Whether an item has a proof in the first systems. If not, an allowed row violates it.
    fn holds_at_first_sizes(
        &mut self,
        item: Item,
        go_on: &dyn Fn(&Self) -> bool,
    ) -> Result<bool, Failure> {
        let mut sizes = 1;
        while sizes <= self.first_sizes && self.is_alive(item) {
            let is_proved = self.close(self.goals(item).collect(), sizes, go_on)?.is_some();
            sizes += usize::from(is_proved);
        }
        Ok(self.is_alive(item))
    }
}

#[cfg(test)]
mod tests {
    use super::{BTreeSet, Goal, Search, Side};
    use crate::atoms::Span;
    use crate::budget::Budget;
    use crate::finite::{Outcome, Size};
    use crate::pass::Scope;
    use crate::system::System as Formulas;
    use heardof::prelude::*;
    use heardof_core::describe::describe;
    use std::time::Duration;

    #[derive(State)]
    struct Fuse {
        armed: bool,
        fired: bool,
    }

    #[process]
    impl Process for Fuse {
        type Input = ();
        type Rounds = (Burn,);
        fn init(_input: (), _: &Context) -> Self {
            Self { armed: false, fired: false }
        }
    }

    struct Burn;

    #[round]
    impl Round<Fuse> for Burn {
        type Message = ();
        fn send(_: &Fuse, _: &Context) -> Outbox<()> {
            silent()
        }
        fn update(p: &mut Fuse, _: &Mailbox<()>, _: &Context) {
            p.fired = p.armed;
        }
    }

    #[spec]
    impl Fuse {
        #[property]
        fn never_fires(s: &System<Self>) -> bool {
            s.forall(|i| !s[i].fired)
        }
    }

    #[test]
    fn an_added_system_gets_no_clause_that_the_first_ones_refute() {
        let algorithm = describe::<Fuse>().expect("the fuse has a description");
        let scope = Scope { span: Span::State, pass: &crate::pass::TYPES, properties: &[] };
        let budget = Budget::start(Duration::MAX, &|_| {}, &|| false);
        let system = Formulas::new(&algorithm, scope, &budget).expect("the fuse has formulas");

        let mut runs = Search::new(&system);
        runs.sample(&|_| true);
        let reachable = runs.sampled[0].rows();

        // Without random runs, the cheapest clause is a false one.
        for is_added in [false, true] {
            let mut search = Search::new(&system);
            search.is_sampled = true;
            assert!(search.add_size(Size { n: 6, longest: 1 }));

            let instance = if is_added { search.instances.len() - 1 } else { 0 };
            let mut goals = (0..system.open.goals.len()).map(Goal::Condition);
            let goal = goals
                .find(|goal| matches!(search.ask(*goal, instance, &[]), Outcome::Fails))
                .expect("the property needs an invariant");
            let state = search.instances[instance].rows(Side::Before);

            let clause = search.screened(goal, instance, &BTreeSet::new(), &|_| true);
            let clause = &search.clauses[clause.ok().flatten().expect("a clause excludes it")];
            assert!(state.iter().any(|row| row.violates(clause)));
            assert_eq!(reachable.iter().all(|row| !row.violates(clause)), is_added);
        }
    }
}

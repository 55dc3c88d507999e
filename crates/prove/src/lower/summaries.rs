//! Summaries say less than the code does. These are the conditions that justify those of loops.
//!
//! Example: if a summary says that the loop in line 20 never lowers `x`, then `loop/step@20` says
//! that one iteration does not, from any state. Every claim depends on these conditions.

use super::conditions::{Assembly, Draft};
use super::dependencies::Conclusion;
use super::world::World;
use crate::condition::{ConditionKind, Hypothesis};
use crate::name::Topic;
use crate::requirement::Subject;
use crate::term::Fun;

impl World<'_> {
    /// Notes that the axioms of `symbol` allow results that `operation` does not have. No model
    /// refutes a condition that mentions it.
    pub(super) fn approximate(&mut self, symbol: Fun, operation: &str) {
        self.sources.approximations.push((symbol, operation.into()));
    }
}

impl Assembly<'_> {
    /// The steps of the inferred invariants that conditions assume. This must be the last pass that
    /// adds conditions.
    pub(super) fn loop_steps(&mut self) {
        // A step belongs to no round, so it must not relate the numbers of round and phase.
        let numbers = std::mem::take(&mut self.world.numbers);
        let mut withdrawn = vec![];
        // A step may assume only earlier summaries, such as those of inner loops.
        for (index, induction) in
            self.world.sources.inductions.clone().into_iter().enumerate().rev()
        {
            let facts: Vec<_> = self.world.facts.drain(induction.facts).collect();
            let conclusion = Conclusion::Loop(index);
            facts.iter().for_each(|fact| self.dependencies.add_axiom(fact.formula, conclusion));

            let conditions = self.conditions.iter().flat_map(|c| c.steps.iter().chain([c]));
            let is_own = |h: &Hypothesis| facts.iter().any(|fact| fact.formula == h.formula);
            if conditions.flat_map(|condition| &condition.hypotheses).any(is_own) {
                let name = Topic::LoopStep { line: induction.at.line };
                let draft = Draft::default().concluding(conclusion);
                for step in induction.steps {
                    let kind = ConditionKind::Helper;
                    self.prove(Subject::Algorithm, name, kind, &draft, Ok(step), "for");
                }
            }
            withdrawn.push(facts);
        }
        self.world.facts.extend(withdrawn.into_iter().rev().flatten());
        self.world.numbers = numbers;
    }
}

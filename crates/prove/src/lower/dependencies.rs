//! What each hypothesis rests on, and the check that no conclusion rests on itself.
//!
//! A proof is an induction on the rounds. Within one round, a condition may assume only what other
//! conditions conclude before it. For example, the relation of a round describes the next state
//! only if `update` does not panic, so no condition that shows this may assume the relation.

use crate::condition::Condition;
use crate::term::Term;
use std::collections::{BTreeMap, BTreeSet};

/// What some conditions establish together. A number is a round of the phase.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Conclusion {
    /// `init` is defined.
    Init,
    /// `halted`, `coordinator` and `send` are defined.
    Send(usize),
    Ready(usize),
    Update(usize),
    /// The limits on restarts are defined after the round.
    Limits(usize),
    /// A lemma or an invariant holds of the round, or of the state after it.
    Claim {
        spec: usize,
        round: usize,
    },
    /// A `#[safety]` predicate holds. Without conditions it is an assumption.
    Predicate {
        spec: usize,
        round: usize,
    },
    /// The component of the round may take its step.
    Component(usize),
    /// The inputs of the components are defined after the round, and the same as before.
    Inputs(usize),
    /// An iteration preserves the inferred invariants of the loop with this index.
    Loop(usize),
}

/// Why a hypothesis is true.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Basis {
    /// It restricts the runs, or selects a case of the goal.
    Assumption,
    /// It describes a symbol or a type.
    Definition,
    /// It is about the state before the step, for which an earlier step has established it.
    Induction,
    /// The same step establishes it.
    Step(Vec<Conclusion>),
}

impl Basis {
    pub(super) fn of(conclusion: Conclusion) -> Basis {
        Basis::Step(vec![conclusion])
    }
}

/// The dependencies between the conditions of an algorithm.
#[derive(Default)]
pub(super) struct Dependencies {
    /// For each conclusion: what its conditions assume of the same step, each with a condition and
    /// the label of a hypothesis.
    needs: BTreeMap<Conclusion, BTreeMap<Conclusion, (String, String)>>,
    /// The conclusion of each condition, by its name.
    conclusions: BTreeMap<String, Conclusion>,
    /// The axioms that hold only if a conclusion does.
    axioms: BTreeMap<Term, Conclusion>,
}

/// Why the conditions are no proof, even if all of them are valid.
#[derive(Debug)]
pub(super) enum Flaw {
    /// Each condition has a hypothesis that the next one helps to establish.
    Cycle(Vec<(String, String)>),
    /// No condition establishes this hypothesis of a condition.
    Unfounded(String, String),
}

impl Dependencies {
    /// Notes that the conditions for a conclusion are being made. A trivial goal has none.
    pub(super) fn attempt(&mut self, conclusion: Conclusion) {
        self.needs.entry(conclusion).or_default();
    }

    /// Notes a condition, with the basis of each hypothesis apart from the axioms.
    pub(super) fn add(
        &mut self,
        condition: &Condition,
        conclusion: Conclusion,
        bases: &BTreeMap<Term, Basis>,
    ) {
        self.conclusions.insert(condition.name.clone(), conclusion);
        for hypothesis in &condition.hypotheses {
            let Some(Basis::Step(needed)) = bases.get(&hypothesis.formula) else { continue };
            needed.iter().for_each(|needed| self.need(condition, &hypothesis.label, *needed));
        }
    }

    pub(super) fn add_axiom(&mut self, formula: Term, conclusion: Conclusion) {
        self.axioms.insert(formula, conclusion);
    }

    fn need(&mut self, condition: &Condition, label: &str, needed: Conclusion) {
        let Some(conclusion) = self.conclusions.get(&condition.name) else { return };
        let needs = self.needs.entry(*conclusion).or_default();
        needs.entry(needed).or_insert_with(|| (condition.name.clone(), label.into()));
    }

    /// Fails unless the conclusions have an order in which each needs only earlier ones.
    pub(super) fn check(mut self, conditions: &[Condition]) -> Result<(), Flaw> {
        for condition in conditions {
            for hypothesis in &condition.hypotheses {
                if let Some(needed) = self.axioms.get(&hypothesis.formula) {
                    self.need(condition, &hypothesis.label, *needed);
                }
            }
        }

        let is_unfounded = |needed: &Conclusion| {
            matches!(needed, Conclusion::Claim { .. }) && !self.needs.contains_key(needed)
        };
        if let Some((_, (condition, label))) =
            self.needs.values().flatten().find(|(needed, _)| is_unfounded(needed))
        {
            return Err(Flaw::Unfounded(condition.clone(), label.clone()));
        }

        // What remains needs something that remains.
        let mut open = BTreeSet::from_iter(self.needs.keys().copied());
        let open_need = |open: &BTreeSet<Conclusion>, conclusion: &Conclusion| {
            self.needs[conclusion].iter().find(|(needed, _)| open.contains(needed))
        };
        loop {
            let blocked = open.iter().filter(|own| open_need(&open, own).is_some());
            let blocked = BTreeSet::from_iter(blocked.copied());
            if std::mem::replace(&mut open, blocked).len() == open.len() {
                break;
            }
        }

        let Some(mut current) = open.first().copied() else { return Ok(()) };
        let mut path: Vec<(Conclusion, &(String, String))> = vec![];
        loop {
            if let Some(start) = path.iter().position(|(seen, _)| *seen == current) {
                return Err(Flaw::Cycle(
                    path[start..].iter().map(|(_, by)| (*by).clone()).collect(),
                ));
            }
            let (needed, by) = open_need(&open, &current).expect("it has remained");
            path.push((std::mem::replace(&mut current, *needed), by));
        }
    }
}

impl std::fmt::Display for Flaw {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Flaw::Cycle(links) => {
                f.write_str("the proof would be circular: ")?;
                for (condition, label) in links {
                    write!(f, "{condition} assumes `{label}`, which needs ")?;
                }
                f.write_str(&links[0].0)?;
            }
            Flaw::Unfounded(condition, label) => {
                write!(f, "{condition} assumes `{label}`, which no condition establishes")?;
            }
        }
        f.write_str("; this is a defect of Heardof")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::condition::{ConditionKind, Hypothesis};
    use crate::term::Terms;

    /// Claim `from` is proved from claim `to`, for each pair.
    fn check(pairs: &[(usize, usize)]) -> Result<(), String> {
        let claim = |spec| Conclusion::Claim { spec, round: 0 };
        let formula = Terms::new().bool(true);
        let mut dependencies = Dependencies::default();
        dependencies.attempt(claim(0));
        for (from, to) in pairs {
            let condition = Condition {
                name: format!("c{from}"),
                kind: ConditionKind::Property,
                hypotheses: vec![Hypothesis { label: format!("h{to}"), formula }],
                goal: formula,
                steps: vec![],
                missing: vec![],
            };
            let bases = BTreeMap::from([(formula, Basis::Step(vec![claim(*to)]))]);
            dependencies.add(&condition, claim(*from), &bases);
        }
        dependencies.check(&[]).map_err(|flaw| flaw.to_string())
    }

    #[test]
    fn cycles_and_unfounded_claims_are_named() {
        assert_eq!(check(&[(1, 0), (2, 1), (3, 1), (3, 2)]), Ok(()));
        for (pairs, expected) in [
            (&[(1, 1)][..], "circular: c1 assumes `h1`, which needs c1;"),
            (&[(1, 2), (2, 3), (3, 2)], ": c2 assumes `h3`, which needs c3 assumes `h2`, which"),
            (&[(1, 7)], "c1 assumes `h7`, which no condition establishes"),
        ] {
            let flaw = check(pairs).unwrap_err();
            assert!(flaw.contains(expected), "{flaw}");
        }
    }
}

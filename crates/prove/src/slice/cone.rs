//! The conjuncts of the hypotheses on which a goal depends.
//!
//! A round defines every field of the next state, and an invariant may claim several things. With
//! collections each of these conjuncts has many instances, and most goals need few of them.
//!
//! Worked example: the goal `∀i. commit_(i) ≤ len_(i)` keeps the conjuncts of the round that define
//! `commit_` and `len_`, and the axioms of the aggregates in these. It drops
//! `∀i, k. entry_(i, k) = ..`. [`Cone::Narrow`] then drops the invariants about entries, too.

use super::{claims, is_invariant, is_own};
use crate::condition::{Condition, Hypothesis};
use crate::origin::Origin;
use crate::portfolio::Cone;
use crate::term::{Fun, Role, Terms};
use std::collections::BTreeSet;

impl Cone {
    /// Some of `pieces`, the conjuncts of the hypotheses and, last, the negated goal, which always
    /// stays.
    pub(crate) fn of(
        self,
        terms: &Terms,
        condition: &Condition,
        pieces: &[Hypothesis],
    ) -> Vec<Hypothesis> {
        let symbols: Vec<BTreeSet<Fun>> =
            pieces.iter().map(|piece| terms.occurring(&[piece.formula])).collect();
        let role = |fun: &Fun| terms.symbol(*fun).role;
        // What a conjunct defines: the next state if it speaks of that, and otherwise aggregates.
        let defined = |k: usize| -> Vec<Fun> {
            let of = |wanted: Role| {
                symbols[k].iter().copied().filter(|fun| role(fun) == wanted).collect::<Vec<_>>()
            };
            match pieces[k].origin() {
                Origin::Round(_) | Origin::Frame(_) | Origin::Lemma(_)
                    if !of(Role::Primed).is_empty() =>
                {
                    of(Role::Primed)
                }
                Origin::Axiom(_) | Origin::Iterations(_) | Origin::Sort(_) => {
                    [of(Role::Primed), of(Role::Aggregate)].concat()
                }
                _ => vec![],
            }
        };
        let defined: Vec<Vec<Fun>> = (0..pieces.len()).map(defined).collect();
        let is_optional = |k: usize| {
            is_invariant(&pieces[k])
                || matches!(pieces[k].origin(), Origin::Sort(_) | Origin::InitialStates)
        };
        let mut kept: Vec<bool> =
            (0..pieces.len()).map(|k| defined[k].is_empty() && !is_optional(k)).collect();
        let mut needed: BTreeSet<Fun> =
            (0..pieces.len()).filter(|&k| kept[k]).flat_map(|k| &symbols[k]).copied().collect();
        let is_state =
            |fun: &&Fun| role(fun) != Role::Given && !terms.symbol(**fun).arguments.is_empty();
        let fits = |k: usize, needed: &BTreeSet<Fun>| {
            let mut state = symbols[k].iter().filter(is_state).peekable();
            let piece = &pieces[k];
            let is_plain = !is_invariant(piece) || !claims(terms, piece.formula, true);
            match self {
                Cone::Narrow | Cone::Universal
                    if matches!(piece.origin(), Origin::Iterations(_)) =>
                {
                    false
                }
                _ if !defined[k].is_empty() => defined[k].iter().any(|fun| needed.contains(fun)),
                _ if is_own(condition, piece) => true,
                Cone::Narrow => is_plain && state.all(|fun| needed.contains(fun)),
                Cone::Universal if !is_plain => false,
                Cone::Universal | Cone::Wide => {
                    state.peek().is_none() || state.any(|fun| needed.contains(fun))
                }
            }
        };
        while let Some(k) = (0..pieces.len()).find(|&k| !kept[k] && fits(k, &needed)) {
            kept[k] = true;
            needed.extend(&symbols[k]);
        }
        pieces.iter().zip(kept).filter(|(_, kept)| *kept).map(|(piece, _)| piece.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::condition::ConditionKind;
    use crate::term::{Sort, Term};

    /// A formula about all processes, or about some, that mentions the fields; those that end in
    /// `_` belong to the next state.
    fn about(terms: &mut Terms, fields: &str, all: bool) -> Term {
        let variable = terms.variable("i", Sort::Process);
        let i = terms.var(variable);
        let atom = |name: &str| {
            let role = if name.ends_with('_') { Role::Primed } else { Role::State };
            let fun = terms
                .find(name)
                .unwrap_or_else(|| terms.declare(name, &[Sort::Process], Sort::Bool, role));
            terms.app(fun, &[i])
        };
        let atoms: Vec<Term> = fields.split(' ').map(atom).collect();
        let body = terms.or(atoms);
        if all { terms.forall(&[variable], body) } else { terms.exists(&[variable], body) }
    }

    #[test]
    fn conjuncts_stay_if_the_goal_depends_on_them() {
        let mut terms = Terms::new();
        // The label, the fields, whether it is universal, and how many cones contain it.
        let table = [
            ("round R", "x_ x y", true, 3),
            ("round R", "log_ log x", true, 0),
            ("invariant plain", "x y", true, 3),
            ("invariant own", "x", false, 3),
            ("invariant linked", "y ghost", true, 2),
            ("invariant further", "ghost", true, 2),
            ("invariant some", "y", false, 1),
            ("invariant apart", "log", true, 0),
            ("negated goal", "x_", false, 3),
        ];
        let pieces = table.map(|(label, fields, all, _)| Hypothesis {
            label: label.into(),
            formula: about(&mut terms, fields, all),
        });
        let (name, goal) = ("inductive/R/own.2".into(), terms.bool(false));
        let condition = Condition {
            name,
            kind: ConditionKind::Inductive,
            hypotheses: vec![],
            goal,
            steps: vec![],
            missing: vec![],
        };
        let cones = [Cone::Narrow, Cone::Universal, Cone::Wide]
            .map(|cone| cone.of(&terms, &condition, &pieces));
        for (piece, (label, fields, _, expected)) in pieces.iter().zip(table) {
            assert_eq!(
                cones.iter().filter(|cone| cone.contains(piece)).count(),
                expected,
                "{label}: {fields}"
            );
        }
    }
}

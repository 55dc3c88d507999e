//! Which hypotheses to use: an attempt with fewer is faster where they suffice, and sound in any
//! case.
//!
//! Worked example: that estimates are inputs, `∀i. ∃j. x(i) = input(j)`, mentions the inputs; a
//! goal about locked values does not, nor does the round. [`Slice::Spoken`] leaves it out. "The
//! estimates differ, or all vote alike", `(∃i, j. x(i) ≠ x(j)) ∨ ..`, brings two processes along,
//! with all their heard-of sets; [`Slice::Universal`] leaves it out.

mod cone;
mod images;
mod ranks;

use crate::name::Topic;
pub use crate::portfolio::Slice;
pub use images::{counts_values, is_image_size};

use crate::condition::{Condition, Hypothesis};
use crate::lower::indices::INDEX_LAW;
use crate::lower::sums::is_about_sums;
use crate::origin::Origin;
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms};
use std::collections::BTreeSet;

impl Slice {
    /// The hypotheses and, last, `refuted`, the negated goal.
    pub fn of(self, terms: &Terms, condition: &Condition, refuted: &Hypothesis) -> Vec<Hypothesis> {
        let hypotheses = &condition.hypotheses;
        let others = hypotheses.iter().filter(|h| !is_invariant(h)).map(|h| h.formula);
        let spoken: BTreeSet<Fun> =
            others.chain([refuted.formula]).flat_map(|f| given(terms, f)).collect();
        let fits = |h: &&Hypothesis| {
            let own = is_own(condition, h);
            match self {
                _ if h.origin().summarised().is_some() || h.origin() == INDEX_LAW => false,
                Slice::All => true,
                _ if is_about_sums(h.origin()) => true,
                Slice::Lemmas if !is_invariant(h) => {
                    matches!(
                        h.origin(),
                        Origin::Lemma(_)
                            | Origin::Sort(_)
                            | Origin::Order(_)
                            | Origin::Resilience(_)
                    )
                }
                _ if !is_invariant(h) => true,
                Slice::Spoken => given(terms, h.formula).is_subset(&spoken),
                Slice::Universal | Slice::Lemmas => {
                    given(terms, h.formula).is_subset(&spoken)
                        && (own || !claims(terms, h.formula, true))
                }
            }
        };
        hypotheses.iter().filter(fits).chain([refuted]).cloned().collect()
    }
}

/// Something the programmer claims, not what the text does.
fn is_invariant(hypothesis: &Hypothesis) -> bool {
    matches!(hypothesis.origin(), Origin::Invariant(_))
}

/// Whether it is the invariant that the condition is about.
fn is_own(condition: &Condition, hypothesis: &Hypothesis) -> bool {
    let invariant = hypothesis.origin().invariant();
    invariant.is_some() && invariant == condition.topic().and_then(Topic::claim)
}

/// Whether the goal claims that something exists, as its invariant does before the step.
pub(crate) fn keeps_a_claim(terms: &Terms, condition: &Condition) -> bool {
    claims(terms, condition.goal, true)
        && condition
            .hypotheses
            .iter()
            .any(|h| is_own(condition, h) && claims(terms, h.formula, true))
}

/// The functions that do not change from round to round: inputs, heard-of sets.
fn given(terms: &Terms, formula: Term) -> BTreeSet<Fun> {
    let wanted = |fun: &Fun| {
        terms.symbol(*fun).role == Role::Given && !terms.symbol(*fun).arguments.is_empty()
    };
    terms.occurring(&[formula]).into_iter().filter(wanted).collect()
}

/// Whether a cardinality or n occurs.
pub(crate) fn counts(terms: &Terms, formula: Term) -> bool {
    let n = terms.find("n");
    terms.facts(formula).counts || terms.occurring(&[formula]).iter().any(|&fun| Some(fun) == n)
}

/// Whether the formula, true or false as `positive` says, claims that something exists.
pub(crate) fn claims(terms: &Terms, formula: Term, positive: bool) -> bool {
    match *terms.node(formula) {
        TermNode::Exists(_, body) => positive || claims(terms, body, positive),
        TermNode::Forall(_, body) => !positive || claims(terms, body, positive),
        TermNode::Not(inner) => claims(terms, inner, !positive),
        TermNode::And(ref list) | TermNode::Or(ref list) => {
            list.iter().any(|&part| claims(terms, part, positive))
        }
        TermNode::Ite(c, a, b) => {
            claims(terms, c, true)
                || claims(terms, c, false)
                || claims(terms, a, positive)
                || claims(terms, b, positive)
        }
        TermNode::Eq(a, b) if terms.sort(a) == Sort::Bool => {
            [a, b].iter().any(|&s| claims(terms, s, true) || claims(terms, s, false))
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::condition::ConditionKind;

    #[test]
    fn invariants_are_left_out_by_what_they_speak_of_and_by_what_they_claim() {
        let mut terms = Terms::new();
        let unary = |terms: &mut Terms, name: &str, role| {
            terms.declare(name, &[Sort::Process], Sort::Bool, role)
        };
        let [x, voted] = ["x", "voted"].map(|name| unary(&mut terms, name, Role::State));
        let input = unary(&mut terms, "input", Role::Given);
        let v = terms.variable("i", Sort::Process);
        let i = terms.var(v);
        let atom = |terms: &mut Terms, fun| terms.app(fun, &[i]);
        let [x, voted, input] = [x, voted, input].map(|fun| atom(&mut terms, fun));
        let all = terms.forall(&[v], x);
        let some = terms.exists(&[v], voted);
        let inputs = terms.forall(&[v], input);
        let hypothesis = |label: &str, formula| Hypothesis { label: label.into(), formula };
        let hypotheses = vec![
            hypothesis("invariant all", all),
            hypothesis("invariant some", some),
            hypothesis("invariant inputs", inputs),
            hypothesis("round R", some),
            hypothesis("lemma some", some),
        ];
        let refuted = hypothesis("negated goal", terms.not(all));
        let name = "inductive/R/all.1".into();
        let mut condition = Condition {
            name,
            kind: ConditionKind::Inductive,
            hypotheses,
            goal: all,
            steps: vec![],
            missing: vec![],
        };
        let left =
            |condition: &Condition, slice: Slice| slice.of(&terms, condition, &refuted).len();
        assert_eq!(
            [Slice::Lemmas, Slice::Universal, Slice::Spoken, Slice::All]
                .map(|s| left(&condition, s)),
            [3, 4, 5, 6]
        );
        // What the goal is about stays.
        condition.name = "inductive/R/some".into();
        assert_eq!(left(&condition, Slice::Universal), 5);
    }
}

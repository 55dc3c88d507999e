//! Choices of hypotheses for conditions that count the values of processes.
//!
//! The engine introduces witnesses for each pair of counted sets, and each witness leads to further
//! processes. So a needless count of values costs more than other needless hypotheses.
//!
//! Example: "no more values than before" follows from the lemma "each new value is an old one"
//! alone, and that lemma follows from the round without any count.

use super::{Slice, claims, is_invariant};
use crate::condition::{Condition, Hypothesis};
use crate::origin::Origin;
use crate::portfolio::Focus;
use crate::term::{Sort, Term, TermNode, Terms};
use std::collections::BTreeSet;

/// Whether a term is the size of an image: of a set of values that some process has.
pub fn is_image_size(terms: &Terms, term: Term) -> bool {
    let TermNode::Card(set) = *terms.node(term) else { return false };
    let TermNode::Comprehension(value, body) = *terms.node(set) else { return false };
    let TermNode::Exists(bound, _) = terms.node(body) else { return false };

    terms.variable_sort(value) != Sort::Process
        && bound.iter().all(|variable| terms.variable_sort(*variable) == Sort::Process)
}

/// Whether the size of an image occurs in a formula.
pub fn counts_values(terms: &Terms, formula: Term) -> bool {
    let mut seen = BTreeSet::new();
    let mut pending = vec![formula];
    while let Some(term) = pending.pop() {
        if is_image_size(terms, term) {
            return true;
        }
        if terms.facts(term).counts && seen.insert(term) {
            pending.extend(terms.children(term));
        }
    }
    false
}

impl Focus {
    /// The hypotheses and, last, `refuted`, the negated goal.
    pub(crate) fn of(
        self,
        terms: &Terms,
        condition: &Condition,
        refuted: &Hypothesis,
    ) -> Vec<Hypothesis> {
        let is_lemma = |h: &Hypothesis| matches!(h.origin(), Origin::Lemma(_));
        let last = condition.hypotheses.iter().rfind(|h| is_lemma(h));
        let slice = if self == Focus::LastLemma { Slice::Lemmas } else { Slice::Universal };

        let mut chosen = slice.of(terms, condition, refuted);
        chosen.retain(|h| match self {
            _ if !is_lemma(h) && !is_invariant(h) => true,
            Focus::LastLemma => last == Some(h),
            Focus::Round => is_invariant(h) && !counts_values(terms, h.formula),
            Focus::Sizes => {
                is_invariant(h)
                    || counts_values(terms, h.formula)
                    || !claims(terms, h.formula, true)
            }
        });
        chosen
    }
}

//! The number of processes at which the thresholds of formulas leave least room.
//!
//! More than 2n/3 are 5 of 6, and 5 of 7: only the latter exceeds the threshold by the smallest
//! margin. A quorum that is too small may show only where every quorum is that small, and that may
//! be beyond the sizes that are searched first.
//!
//! Worked example: `3·|A| > 2·n` and `2·|B| > n` both hold by the smallest margin with n = 7, as
//! 3·5 − 2·7 = 1 and 2·4 − 7 = 1.

use crate::term::linear::difference;
use crate::term::{Term, TermNode, Terms};
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

/// `whole·|A| > part·n`, or `≥` if not `strict`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct Threshold {
    part: i64,
    whole: i64,
    strict: bool,
}

impl Threshold {
    /// Whether no n has a smaller part of its processes above the threshold.
    fn is_tight(self, n: u32) -> bool {
        (self.part * i64::from(n) + i64::from(self.strict)) % self.whole == 0
    }
}

/// The smallest of these sizes at which all thresholds of the formulas are tight; `None` without
/// thresholds.
pub fn tightest(terms: &Terms, formulas: &[Term], mut sizes: RangeInclusive<u32>) -> Option<u32> {
    let (mut all, mut seen, mut pending) = (BTreeSet::new(), BTreeSet::new(), formulas.to_vec());
    while let Some(term) = pending.pop() {
        if seen.insert(term) {
            all.extend(threshold(terms, term));
            pending.extend(terms.children(term));
        }
    }
    sizes.find(|n| !all.is_empty() && all.iter().all(|threshold| threshold.is_tight(*n)))
}

fn threshold(terms: &Terms, comparison: Term) -> Option<Threshold> {
    let (sum, 0, strict) = difference(terms, comparison)? else { return None };
    let mut sum = sum.into_iter();
    let (Some(a), Some(b), None) = (sum.next(), sum.next(), sum.next()) else { return None };
    let is_n = |term: Term| matches!(terms.node(term), TermNode::App(fun, _) if Some(*fun) == terms.find("n"));
    let ((_, part), (size, whole)) = if is_n(a.0) { (a, b) } else { (b, a) };
    let fits = matches!(terms.node(size), TermNode::Card(_))
        && part.signum() == -whole.signum()
        && (1..1 << 20).contains(&part.abs());
    // Where the size has the smaller side, the opposite is the threshold.
    let strict = strict == (whole > 0);
    (fits && whole.abs() > 1).then_some(Threshold { part: part.abs(), whole: whole.abs(), strict })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::smtlib::read;

    #[test]
    fn thresholds_are_tight_together() {
        let text = |formula: &str| {
            format!(
                "(declare-sort Pid 0)(define-fun n () Int (set.card (as set.universe (Set \
                 Pid))))(declare-fun A () (Set Pid))(declare-fun B () (Set Pid))(assert {formula})"
            )
        };
        for (formula, expected) in [
            ("(and (> (* 3 (set.card A)) (* 2 n)) (> (* 2 (set.card B)) n))", Some(7)),
            (
                "(and (not (<= (* 3 (set.card A)) (* 2 n))) (not (<= (* 2 (set.card B)) n)))",
                Some(7),
            ),
            ("(> (* 4 (set.card A)) (* 3 n))", Some(5)),
            ("(>= (* 4 (set.card A)) (* 3 n))", Some(8)),
            ("(> (set.card A) (set.card B))", None),
            ("(and (> (* 2 (set.card A)) n) (>= (* 2 (set.card B)) n))", None),
        ] {
            let script = read(&text(formula)).expect("the text is read");
            let formulas: Vec<Term> = script.assertions.iter().map(|a| a.formula).collect();
            assert_eq!(tightest(&script.terms, &formulas, 5..=12), expected, "{formula}");
        }
    }
}

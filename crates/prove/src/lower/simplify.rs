//! Syntactic simplification under the path condition.
//!
//! Worked example: after `3 * mailbox.len() > 2 * n` the mailbox is not empty, so that `most_often`
//! is there; after `is_coordinator` the destination `to(coordinator, ..)` of every message is the
//! receiver.

use crate::injected_bug::{Bug, injected};
use crate::term::linear::difference;
use crate::term::{Fun, Sort, Term, TermNode, Terms};
use std::collections::BTreeSet;

/// `t` where all of `known` hold.
pub(super) fn under(terms: &mut Terms, known: &[Term], t: Term) -> Term {
    if known.is_empty() || terms.sort(t) != Sort::Bool {
        return t;
    }
    if known.contains(&t) {
        return terms.bool(true);
    }
    let not_t = terms.not(t);
    if known.contains(&not_t) {
        return terms.bool(false);
    }
    match terms.node(t).clone() {
        TermNode::And(list) => {
            // What comes first is known of the rest.
            let (mut known, mut parts) = (known.to_vec(), vec![]);
            for part in list.iter() {
                let part = under(terms, &known, *part);
                known.extend(terms.conjuncts(part));
                parts.push(part);
            }
            terms.and(parts)
        }
        TermNode::Eq(a, b) if terms.sort(a) == Sort::Bool => {
            let (a, b) = (under(terms, known, a), under(terms, known, b));
            terms.eq(a, b)
        }
        TermNode::Or(list) => {
            let parts: Vec<Term> = list.iter().map(|part| under(terms, known, *part)).collect();
            terms.or(parts)
        }
        TermNode::Not(inner) => {
            let inner = under(terms, known, inner);
            terms.not(inner)
        }
        _ => t,
    }
}

/// The set that has an element because of the comparison `t`: what it is compared with is not
/// negative. That sizes and `naturals` are not; other symbols of integers may be, as the one of an
/// option that is none.
pub(super) fn non_empty(terms: &Terms, naturals: &BTreeSet<Fun>, t: Term) -> Option<Term> {
    let (sum, constant, strict) = difference(terms, t)?;
    let natural = |t: &Term| match terms.node(*t) {
        TermNode::Card(_) => true,
        TermNode::App(fun, _) => {
            naturals.contains(fun) || injected(Bug::OptionIsNatural) && terms.sort(*t) == Sort::Int
        }
        _ => false,
    };
    let mut positive = sum.iter().filter(|(_, k)| **k > 0);
    let (only, rest) = (positive.next()?, positive.next());
    let fits =
        rest.is_none() && sum.keys().all(natural) && (constant < 0 || strict && constant == 0);
    match terms.node(*only.0) {
        TermNode::Card(set) if fits => Some(*set),
        _ => None,
    }
}

/// Whether a comparison holds because there are at least one and at most n of anything: `n < 2·n`.
pub(super) fn holds_of_sizes(terms: &mut Terms, t: Term) -> bool {
    let n = terms.n();
    let Some((sum, constant, strict)) = difference(terms, t) else { return false };
    match (sum.get(&n), sum.len()) {
        (Some(k), 1) => *k > 0 && *k + constant >= i64::from(strict),
        _ => false,
    }
}

/// How a comparison changes with the number `t`: whether more of it makes it true (`Some(true)`) or
/// false. Where `t` is also inside of another summand, as in
/// `t + 2·(if t ≤ n then n − t else t − n)`, nothing is known.
pub(super) fn direction(terms: &Terms, comparison: Term, t: Term) -> Option<bool> {
    let (sum, _, _) = difference(terms, comparison)?;
    let inside = |summand: &Term| *summand != t && mentions(terms, *summand, &|part| part == t);
    if sum.keys().any(inside) && !injected(Bug::OneOccurrence) {
        None
    } else {
        sum.get(&t).map(|k| *k > 0)
    }
}

/// Whether `wanted` occurs in `t`, outside or inside of sets.
pub(super) fn mentions(terms: &Terms, t: Term, wanted: &dyn Fn(Term) -> bool) -> bool {
    fn search(
        terms: &Terms,
        t: Term,
        wanted: &dyn Fn(Term) -> bool,
        seen: &mut BTreeSet<Term>,
    ) -> bool {
        seen.insert(t)
            && (wanted(t) || terms.children(t).into_iter().any(|c| search(terms, c, wanted, seen)))
    }
    search(terms, t, wanted, &mut BTreeSet::new())
}

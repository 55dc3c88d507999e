//! The order in which a proof is presented: facts first, then their consequences, then the
//! remaining cases.
//!
//! Worked example: `a ⇒ b`, `a`, `b ⇒ c ∨ d` are shown as `a`, `b`, `c ∨ d`: each formula
//! simplified by the earlier ones.

use crate::term::{Sort, Term, TermNode, Terms};
use std::collections::BTreeMap;

/// A formula with the number of the fact that it is a part of.
pub(super) type Part = (usize, Term);

/// The parts in their order, each without what those before it decide. Those for which `kept` holds
/// stay as they are, and are not told among the first.
pub(super) fn told(
    terms: &mut Terms,
    mut pending: Vec<Part>,
    kept: &dyn Fn(usize) -> bool,
) -> Vec<Part> {
    let mut known: BTreeMap<TermNode, bool> = BTreeMap::new();
    let mut told = Vec::new();
    loop {
        let mut next = None;
        for (k, &(fact, part)) in pending.iter().enumerate().filter(|(_, (fact, _))| !kept(*fact)) {
            let left = simplified(terms, part, &known);
            if *terms.node(left) == TermNode::Bool(false) {
                // It contradicts what is told, as it is.
                next = Some((k, (fact, part)));
                break;
            }
            if enter(terms, left, true, &mut known) {
                next = Some((k, (fact, left)));
                break;
            }
        }
        let Some((k, part)) = next else { break };
        pending.remove(k);
        told.push(part);
    }
    for (fact, part) in pending {
        told.push((fact, if kept(fact) { part } else { simplified(terms, part, &known) }));
    }
    told
}

fn simplified(terms: &mut Terms, formula: Term, known: &BTreeMap<TermNode, bool>) -> Term {
    terms.replace(formula, &mut BTreeMap::new(), &|terms, node| {
        known.get(node).map(|&value| terms.bool(value))
    })
}

/// Whether the formula is a conjunction of literals, which are then known.
fn enter(
    terms: &Terms,
    formula: Term,
    positive: bool,
    known: &mut BTreeMap<TermNode, bool>,
) -> bool {
    let node = terms.node(formula);
    match node {
        TermNode::Not(inner) => enter(terms, *inner, !positive, known),
        TermNode::And(list) if positive => {
            is_literals(terms, list) && list.iter().all(|&part| enter(terms, part, true, known))
        }
        TermNode::Or(_) | TermNode::And(_) | TermNode::Ite(..) => false,
        TermNode::Eq(a, _) if terms.sort(*a) == Sort::Bool => false,
        _ => {
            known.insert(node.clone(), positive);
            true
        }
    }
}
fn is_literals(terms: &Terms, list: &[Term]) -> bool {
    list.iter().all(|&part| enter(terms, part, true, &mut BTreeMap::new()))
}

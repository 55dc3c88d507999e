//! How many processes have an index below a bound.
//!
//! Indices are different and below n, so exactly k of them are below k. That is the pigeonhole
//! principle, which no finite number of instances gives. A condition assumes it for the bounds
//! with which it compares indices.
//!
//! Worked example: `2 ≤ index_of(i)` brings `0 ≤ 2 ≤ n ⇒ |{p | index_of(p) < 2}| = 2`. A counted
//! set whose bound depends on the state or on a variable brings the law for every k.

use super::conditions::Assembly;
use super::reserved::{Reserved, index};
use super::sources::Revision;
use super::world::{Fact, World};
use crate::condition::{Condition, Hypothesis};
use crate::origin::Origin;
use crate::term::linear::linear;
use crate::term::{Fun, Sort, Term, TermNode, Terms};
use std::collections::{BTreeMap, BTreeSet};

/// The origin of these laws.
pub(crate) const INDEX_LAW: Origin<'static> = Origin::Axiom("indices");

/// A bound on indices.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Bound {
    /// A sum of multiples of n and parameters, and a constant.
    Fixed(BTreeMap<Term, i64>, i64),
    Any,
}

impl Assembly<'_> {
    /// Adds the laws to all conditions. They rest on nothing.
    pub(super) fn count_indices(&mut self) {
        let world = &mut self.world;
        let Some(about) = world.terms.find(&Reserved::Index.name()) else { return };
        if world.sources.revision == Revision::Of013 {
            return;
        }

        let mut laws = BTreeMap::new();
        let mut extend = |condition: &mut Condition| {
            for bound in world.bounds(about, condition) {
                let terms = &mut world.terms;
                let formula = *laws.entry(bound).or_insert_with_key(|bound| law(terms, bound));
                condition.hypotheses.push(Hypothesis { label: INDEX_LAW.to_string(), formula });
            }
        };
        for condition in &mut self.conditions {
            condition.steps.iter_mut().for_each(&mut extend);
            extend(condition);
        }

        let fact = |formula| Fact { about, label: INDEX_LAW.to_string(), formula };
        world.sources.index_laws.extend(laws.into_values().map(fact));
    }
}

impl World<'_> {
    /// Whether a term is the same throughout an execution: it has only numbers, n and parameters.
    pub(super) fn is_fixed(&self, term: Term) -> bool {
        let mut fixed = Vec::from_iter(self.terms.find("n"));
        self.parameters.leaves(&mut fixed);
        !self.terms.facts(term).open
            && self.terms.occurring(&[term]).iter().all(|symbol| fixed.contains(symbol))
    }

    /// The bounds whose laws a condition may need.
    fn bounds(&self, index: Fun, condition: &Condition) -> BTreeSet<Bound> {
        let terms = &self.terms;
        let (axioms, stated): (Vec<&Hypothesis>, Vec<&Hypothesis>) =
            condition.hypotheses.iter().partition(|h| matches!(h.origin(), Origin::Axiom(_)));
        let stated = Vec::from_iter(stated.iter().map(|h| h.formula).chain([condition.goal]));
        let parts = subterms(terms, &stated);

        let mut bounds = BTreeSet::new();
        let mut counts = false;
        for &part in &parts {
            bounds.extend(self.compared(index, part));
            if let TermNode::Card(set) = *terms.node(part)
                && terms.sort(set) == Sort::ProcessSet
            {
                counts = true;
                bounds.extend(self.has_varying_bound(index, set).then_some(Bound::Any));
            }
        }

        // The index of a named process is in its axiom, and matters only for counts.
        let named = axioms.iter().filter(|h| counts && h.origin() == Origin::Axiom("pid"));
        let named = subterms(terms, &Vec::from_iter(named.map(|h| h.formula)));
        bounds.extend(named.into_iter().flat_map(|atom| self.compared(index, atom)));
        bounds.retain(|bound| !matches!(bound, Bound::Fixed(sum, ..=0) if sum.is_empty()));
        bounds
    }

    /// Whether a set compares the index of its element with something that is not fixed.
    fn has_varying_bound(&self, index: Fun, set: Term) -> bool {
        let terms = &self.terms;
        let TermNode::Comprehension(element, body) = *terms.node(set) else { return false };
        let is_own = |term: &Term| match terms.node(*term) {
            TermNode::App(fun, arguments) if *fun == index => {
                *terms.node(arguments[0]) == TermNode::Var(element)
            }
            _ => false,
        };
        subterms(terms, &[body]).into_iter().any(|atom| {
            is_comparison(terms, atom)
                && subterms(terms, &[atom]).iter().any(is_own)
                && self.compared(index, atom).is_empty()
        })
    }

    /// If the atom compares one index with a fixed number: the bounds at which its value changes.
    fn compared(&self, index: Fun, atom: Term) -> Vec<Bound> {
        let terms = &self.terms;
        // The offsets for an index on the left side, and on the right side.
        let (a, b, left, right): (_, _, &[i64], &[i64]) = match *terms.node(atom) {
            TermNode::Lt(a, b) => (a, b, &[0], &[1]),
            TermNode::Le(a, b) => (a, b, &[1], &[0]),
            TermNode::Eq(a, b) if is_comparison(terms, atom) => (a, b, &[0, 1], &[0, 1]),
            _ => return vec![],
        };
        let is_index = |t: &Term| matches!(terms.node(*t), TermNode::App(fun, _) if *fun == index);

        // The atom compares `sum + constant`, which is a − b, with 0.
        let (mut sum, constant) = linear(terms, a);
        let (subtracted, other) = linear(terms, b);
        for (term, factor) in subtracted {
            let own = sum.entry(term).or_default();
            *own = own.saturating_sub(factor);
        }
        let constant = constant.saturating_sub(other);
        let (sign, offsets) = match sum.keys().copied().find(is_index).and_then(|t| sum.remove(&t))
        {
            Some(1) => (-1, left),
            Some(-1) => (1, right),
            _ => return vec![],
        };
        if !sum.keys().all(|term| self.is_fixed(*term)) {
            return vec![];
        }

        sum.values_mut().for_each(|factor| *factor = factor.saturating_mul(sign));
        let constant = constant.saturating_mul(sign);
        offsets.iter().map(|k| Bound::Fixed(sum.clone(), constant.saturating_add(*k))).collect()
    }
}

fn is_comparison(terms: &Terms, atom: Term) -> bool {
    match *terms.node(atom) {
        TermNode::Lt(..) | TermNode::Le(..) => true,
        TermNode::Eq(a, _) => terms.sort(a).is_number(),
        _ => false,
    }
}

fn subterms(terms: &Terms, formulas: &[Term]) -> BTreeSet<Term> {
    let mut seen = BTreeSet::new();
    let mut pending = formulas.to_vec();
    while let Some(term) = pending.pop() {
        if seen.insert(term) {
            pending.extend(terms.children(term));
        }
    }
    seen
}

fn law(terms: &mut Terms, bound: &Bound) -> Term {
    if let Bound::Fixed(sum, constant) = bound {
        let mut parts = Vec::from_iter(sum.iter().map(|(term, k)| terms.times(*k, *term)));
        parts.push(terms.int(*constant));
        let bound = terms.add(parts);
        return size_below(terms, bound);
    }

    let variable = terms.variable("k", Sort::Int);
    let parts = [terms.var(variable), terms.int(1)];
    let next = terms.add(parts);
    let laws = [parts[0], next].map(|bound| size_below(terms, bound));
    let both = terms.and(laws);
    terms.forall(&[variable], both)
}

/// `0 ≤ bound ≤ n ⇒ |{p | index_of(p) < bound}| = bound`.
fn size_below(terms: &mut Terms, bound: Term) -> Term {
    let variable = terms.variable("p", Sort::Process);
    let process = terms.var(variable);
    let own = index(terms, process);
    let is_below = terms.lt(own, bound);
    let set = terms.comprehension(variable, is_below);
    let size = terms.card(set);
    let counted = terms.eq(size, bound);

    let zero = terms.int(0);
    let n = terms.n();
    let limits = [terms.le(zero, bound), terms.le(bound, n)];
    let in_range = terms.and(limits);
    terms.implies(in_range, counted)
}

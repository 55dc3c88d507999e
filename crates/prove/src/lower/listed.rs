//! Quantifiers and counts over sets whose elements are listed, as in `Set::from([a, b])`.
//!
//! The engine instantiates a variable only with applications, so it would not try `e := 95` or
//! `e := x + 1`. The formulas therefore spell the cases out, as the equivalent `if` does.
//!
//! Worked example: `∃e. (e = 95 ∨ e = x) ∧ e < y` becomes `95 < y ∨ x < y`, and
//! `|{e | e = 95 ∨ e = x}|` becomes `1 + (if x = 95 then 0 else 1)`.

use super::sources::Revision;
use super::substitute::substitute;
use super::world::World;
use crate::term::{Term, TermNode, Terms, Var};

/// A longer list keeps its quantifier, because nested lists multiply and a count is quadratic.
const MAX_LISTED: usize = 32;

impl World<'_> {
    /// An equivalent of `term` without its outermost binder, if that ranges over listed elements.
    pub(super) fn spelled_out(&mut self, term: Term) -> Term {
        if self.sources.revision == Revision::Of013 {
            return term;
        }
        by_cases(&mut self.terms, term).unwrap_or(term)
    }

    /// `∃ variable. inside`, without the binder for listed elements and for an interval.
    pub(super) fn has_element(&mut self, variable: Var, inside: Term) -> Term {
        if self.sources.revision > Revision::Of013
            && let Some(bounds) = lower_bounds(&mut self.terms, variable, inside)
        {
            let cases = cases(&mut self.terms, variable, inside, &bounds);
            return self.terms.or(cases);
        }
        let exists = self.terms.exists(&[variable], inside);
        self.spelled_out(exists)
    }
}

fn by_cases(terms: &mut Terms, term: Term) -> Option<Term> {
    match terms.node(term).clone() {
        TermNode::Not(inner) => by_cases(terms, inner).map(|inner| terms.not(inner)),
        TermNode::Exists(bound, body) if let [variable] = *bound => {
            let elements = listed(terms, variable, body, true)?;
            let cases = cases(terms, variable, body, &elements);
            Some(terms.or(cases))
        }
        TermNode::Forall(bound, body) if let [variable] = *bound => {
            let elements = listed(terms, variable, body, false)?;
            let cases = cases(terms, variable, body, &elements);
            Some(terms.and(cases))
        }
        TermNode::Card(set) if let TermNode::Comprehension(variable, body) = *terms.node(set) => {
            let elements = listed(terms, variable, body, true)?;
            Some(count(terms, variable, body, &elements))
        }
        _ => None,
    }
}

fn cases(terms: &mut Terms, variable: Var, body: Term, elements: &[Term]) -> Vec<Term> {
    elements.iter().map(|element| substitute(terms, body, &[(variable, *element)])).collect()
}

/// How many different elements satisfy the body. Of equal ones the first counts.
fn count(terms: &mut Terms, variable: Var, body: Term, elements: &[Term]) -> Term {
    let zero = terms.int(0);
    let one = terms.int(1);
    let mut summands = vec![];
    for (position, inside) in cases(terms, variable, body, elements).into_iter().enumerate() {
        let mut parts = vec![inside];
        for earlier in &elements[..position] {
            let same = terms.eq(*earlier, elements[position]);
            parts.push(terms.not(same));
        }
        let counts = terms.and(parts);
        summands.push(terms.ite(counts, one, zero));
    }
    terms.add(summands)
}

/// Terms without the variable, one of which it equals wherever the formula has this truth value.
fn listed(terms: &mut Terms, variable: Var, formula: Term, value: bool) -> Option<Vec<Term>> {
    let of_all = |terms: &mut Terms, parts: &[Term]| {
        let mut elements = vec![];
        for part in parts {
            for element in listed(terms, variable, *part, value)? {
                elements.extend((!elements.contains(&element)).then_some(element));
            }
        }
        (elements.len() <= MAX_LISTED).then_some(elements)
    };
    if !terms.free(formula).contains(&variable) {
        return None;
    }
    crate::limit::step();

    match terms.node(formula).clone() {
        TermNode::Not(inner) => listed(terms, variable, inner, !value),
        TermNode::Eq(a, b) if value => {
            let root = solved(terms, variable, a, b).or_else(|| solved(terms, variable, b, a))?;
            Some(vec![root])
        }
        TermNode::And(parts) if !value => of_all(terms, &parts),
        TermNode::Or(parts) if value => of_all(terms, &parts),
        TermNode::And(parts) | TermNode::Or(parts) => {
            parts.iter().find_map(|part| listed(terms, variable, *part, value))
        }
        TermNode::Ite(_, a, b) => of_all(terms, &[a, b]),
        _ => None,
    }
}

/// The inclusive lower bounds of the variable, if the formula describes an interval. An interval
/// that has an element contains the largest of them.
fn lower_bounds(terms: &mut Terms, variable: Var, formula: Term) -> Option<Vec<Term>> {
    let mut bounds = vec![];
    for part in terms.conjuncts(formula) {
        let (below, above, distance) = match *terms.node(part) {
            _ if !terms.free(part).contains(&variable) => continue,
            TermNode::Le(below, above) => (below, above, 0),
            TermNode::Lt(below, above) => (below, above, 1),
            _ => return None,
        };
        let is_upper_bound = solved(terms, variable, below, above).is_some();
        if !is_upper_bound {
            let parts = [below, terms.int(distance)];
            let least = terms.add(parts);
            bounds.push(solved(terms, variable, above, least)?);
        }
    }
    (!bounds.is_empty()).then_some(bounds)
}

/// The value of the variable at which `own` equals `other`, if `own` is the variable plus something
/// else, and that value may stand in the variable's place.
fn solved(terms: &mut Terms, variable: Var, own: Term, other: Term) -> Option<Term> {
    let name = terms.var(variable);
    let root = match terms.node(own).clone() {
        _ if own == name => other,
        TermNode::Add(summands) => {
            let mut rest = summands.to_vec();
            rest.remove(summands.iter().position(|summand| *summand == name)?);
            let rest = terms.add(rest);
            terms.minus(other, rest)
        }
        _ => return None,
    };
    let fits = terms.fits(root, terms.variable_sort(variable));
    (fits && !terms.free(root).contains(&variable)).then_some(root)
}

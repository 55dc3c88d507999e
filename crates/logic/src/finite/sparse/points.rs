//! Replaces a quantifier over numbers by the few cases that equations in its body leave.
//!
//! Worked example: `∀a, b. (a = 1 ∧ b = x ∨ a = 2 ∧ b = y) ⇒ φ(a, b)` can be false at two *points*,
//! so it is the conjunction of its body at (1, x) and at (2, y).

use crate::term::{Sort, Term, TermNode, Terms, Var};
use std::cmp::Reverse;
use std::collections::BTreeMap;

/// Terms for some variables. They mention none of the variables in question.
pub(super) type Point = Vec<(Var, Term)>;

/// Beyond this many points, trying numbers is no slower.
const MOST_POINTS: usize = 256;

/// An equivalent term with fewer quantifiers over numbers.
pub(super) fn narrow(terms: &mut Terms, term: Term, done: &mut BTreeMap<Term, Term>) -> Term {
    if let Some(known) = done.get(&term) {
        return *known;
    }

    let children = terms.children(term).into_iter();
    let children = Vec::from_iter(children.map(|child| narrow(terms, child, done)));
    let result = match terms.node(term).clone() {
        TermNode::Forall(vars, _) => Quantifier::Forall.over(terms, &vars, children[0]),
        TermNode::Exists(vars, _) => Quantifier::Exists.over(terms, &vars, children[0]),
        node => terms.rebuild(&node, &children),
    };
    done.insert(term, result);
    result
}

#[derive(Clone, Copy, PartialEq)]
enum Quantifier {
    Forall,
    Exists,
}

impl Quantifier {
    fn over(self, terms: &mut Terms, vars: &[Var], body: Term) -> Term {
        let is_open =
            |var: &Var| terms.variable_sort(*var).is_number() && terms.free(body).contains(var);
        let numbers = Vec::from_iter(vars.iter().copied().filter(is_open));
        let deciding = self == Quantifier::Exists;

        let parts = match (of(terms, &numbers, body, deciding), terms.node(body).clone(), self) {
            _ if numbers.is_empty() => return self.plain(terms, vars, body),
            (Some(points), ..) => points.iter().map(|it| terms.substitute(body, it)).collect(),
            (None, TermNode::And(parts), Quantifier::Forall)
            | (None, TermNode::Or(parts), Quantifier::Exists) => parts.to_vec(),
            (None, ..) => return self.plain(terms, vars, body),
        };

        // Each part is smaller, or has fewer of the variables.
        let parts = Vec::from_iter(parts.into_iter().map(|part| self.over(terms, vars, part)));
        if deciding { terms.or(parts) } else { terms.and(parts) }
    }

    fn plain(self, terms: &mut Terms, vars: &[Var], body: Term) -> Term {
        match self {
            Quantifier::Forall => terms.forall(vars, body),
            Quantifier::Exists => terms.exists(vars, body),
        }
    }
}

/// Points, none of them empty, such that `vars` agree with one whenever the formula has this value.
pub(super) fn of(terms: &Terms, vars: &[Var], formula: Term, value: bool) -> Option<Vec<Point>> {
    Search { terms, vars, known: BTreeMap::new() }.points(formula, value)
}

struct Search<'a> {
    terms: &'a Terms,
    vars: &'a [Var],
    known: BTreeMap<(Term, bool), Option<Vec<Point>>>,
}

impl Search<'_> {
    fn points(&mut self, formula: Term, value: bool) -> Option<Vec<Point>> {
        let terms = self.terms;
        if *terms.node(formula) == TermNode::Bool(!value) {
            return Some(vec![]);
        }
        if !self.is_open(formula) {
            return None;
        }
        if let Some(known) = self.known.get(&(formula, value)) {
            return known.clone();
        }

        let found = match (terms.node(formula), value) {
            (TermNode::Not(inner), _) => self.points(*inner, !value),
            (TermNode::And(parts), true) | (TermNode::Or(parts), false) => self.all(parts, value),
            (TermNode::And(parts) | TermNode::Or(parts), _) => self.any(parts, value),
            (&TermNode::Ite(_, a, b), _) => self.any(&[a, b], value),
            (TermNode::Exists(inner, body), true) | (TermNode::Forall(inner, body), false) => {
                let is_outer = |term: &Term| !terms.free(*term).iter().any(|it| inner.contains(it));
                let points = self.points(*body, value);
                points.filter(|all| all.iter().flatten().all(|(_, term)| is_outer(term)))
            }
            // One of two different truth values is true.
            (&TermNode::Eq(a, b), false) if terms.sort(a) == Sort::Bool => self.any(&[a, b], true),
            (&TermNode::Eq(a, b), true) => self.solved(a, b).or_else(|| self.solved(b, a)),
            _ => None,
        };
        self.known.insert((formula, value), found.clone());
        found
    }

    fn is_open(&self, term: Term) -> bool {
        self.terms.free(term).iter().any(|var| self.vars.contains(var))
    }

    fn solved(&self, variable: Term, value: Term) -> Option<Vec<Point>> {
        let TermNode::Var(var) = *self.terms.node(variable) else { return None };
        let fits = self.terms.fits(value, self.terms.variable_sort(var));
        (fits && self.vars.contains(&var) && !self.is_open(value)).then(|| vec![vec![(var, value)]])
    }

    /// If one of the formulas has the value.
    fn any(&mut self, formulas: &[Term], value: bool) -> Option<Vec<Point>> {
        let mut points = vec![];
        for formula in formulas {
            for point in self.points(*formula, value)? {
                if !points.contains(&point) {
                    points.push(point);
                }
            }
        }
        (points.len() <= MOST_POINTS).then_some(points)
    }

    /// If all have it. Those that fix the most variables come first, and the others add to them.
    fn all(&mut self, formulas: &[Term], value: bool) -> Option<Vec<Point>> {
        let mut each = Vec::from_iter(formulas.iter().filter_map(|it| self.points(*it, value)));
        each.sort_by_key(|points| Reverse(points.iter().map(Vec::len).min().unwrap_or(usize::MAX)));

        each.into_iter().reduce(|points, others| {
            let longer = Vec::from_iter(points.iter().flat_map(|point| extended(point, &others)));
            if longer.len() <= MOST_POINTS { longer } else { points }
        })
    }
}

/// The point with each of the others, or alone if one of them fixes no further variable.
fn extended(point: &Point, others: &[Point]) -> Vec<Point> {
    let is_new = |(var, _): &&(Var, Term)| point.iter().all(|(fixed, _)| fixed != var);
    let with =
        |other: &Point| Point::from_iter(point.iter().chain(other.iter().filter(is_new)).copied());
    let longer = Vec::from_iter(others.iter().map(with));
    if longer.contains(point) { vec![point.clone()] } else { longer }
}

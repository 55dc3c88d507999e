//! A goal as a universally quantified disjunction, and its cases.
//!
//! For example, `∀i. voted′(i) ⇒ n < 2·|votes′(i)|` has a case in which `voted(i)` held before.

use heardof_prove::term::{Role, Term, TermNode, Terms, Var};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone)]
pub(crate) struct Clause {
    variables: Vec<Var>,
    pub disjuncts: Vec<Term>,
}

impl Clause {
    pub(crate) fn of(terms: &mut Terms, goal: Term) -> Clause {
        let (variables, body) = match terms.node(goal) {
            TermNode::Forall(variables, body) => (variables.to_vec(), *body),
            _ => (vec![], goal),
        };
        let negated = terms.not(body);
        let disjuncts = terms.conjuncts(negated).into_iter().map(|part| terms.not(part)).collect();
        Clause { variables, disjuncts }
    }

    pub(crate) fn formula(&self, terms: &mut Terms) -> Term {
        let body = terms.or(self.disjuncts.clone());
        terms.forall(&self.variables, body)
    }

    /// The case in which `premise` holds.
    pub(crate) fn assuming(&self, terms: &mut Terms, premise: Term) -> Clause {
        let mut case = self.clone();
        case.disjuncts.insert(0, terms.not(premise));
        case
    }

    /// Premises under which the goal may be easy: one of its alternatives held before the round, an
    /// alternative of a hypothesis holds, a set loses nothing, a field is unchanged, or two
    /// variables are equal.
    pub(crate) fn easy_cases(&self, terms: &mut Terms, hypotheses: &[Term]) -> Vec<Term> {
        let mut cases = vec![];
        if self.disjuncts.len() > 1 {
            cases.extend(self.disjuncts.iter().filter_map(|part| before_round(terms, *part)));
        }

        for hypothesis in hypotheses {
            if let TermNode::Or(alternatives) = terms.node(*hypothesis) {
                cases.push(alternatives[0]);
            }
        }

        for new in subterms(terms, [hypotheses, &self.disjuncts].concat()) {
            if terms.sort(new).element().is_some()
                && !terms.facts(new).open
                && let Some(old) = before_round(terms, new)
            {
                cases.push(terms.subset(old, new));
            }
        }

        for new in self.subterms(terms) {
            if is_new_field(terms, new)
                && terms.free(new).iter().all(|free| self.variables.contains(free))
                && let Some(old) = before_round(terms, new)
            {
                cases.push(terms.eq(old, new));
            }
        }

        if let [first, second, ..] = self.variables[..]
            && terms.variable_sort(first) == terms.variable_sort(second)
        {
            let [first, second] = [first, second].map(|variable| terms.var(variable));
            cases.push(terms.eq(first, second));
        }

        // Copies of a formula differ in their bound variables, but not in their text.
        let mut seen = BTreeSet::from_iter(self.disjuncts.iter().map(|part| terms.display(*part)));
        cases.retain(|case| seen.insert(terms.display(*case)));
        cases
    }

    pub(crate) fn subterms(&self, terms: &Terms) -> BTreeSet<Term> {
        subterms(terms, self.disjuncts.clone())
    }
}

/// That the premises imply the claim, for all values of their free variables.
pub(crate) fn implication(terms: &mut Terms, premises: &[Term], claim: Term) -> Term {
    let premise = terms.and(premises.to_vec());
    let body = terms.implies(premise, claim);
    let variables = terms.free(body).to_vec();
    terms.forall(&variables, body)
}

/// The terms and all their parts.
pub(crate) fn subterms(terms: &Terms, mut pending: Vec<Term>) -> BTreeSet<Term> {
    let mut found = BTreeSet::new();
    while let Some(term) = pending.pop() {
        if found.insert(term) {
            pending.extend(terms.children(term));
        }
    }
    found
}

/// Whether it is a field of a process after the round, and not an entry of a collection.
pub(crate) fn is_new_field(terms: &Terms, term: Term) -> bool {
    matches!(terms.node(term), TermNode::App(fun, arguments)
        if terms.symbol(*fun).role == Role::Primed && arguments.len() == 1)
}

/// The same term about the state before the round; `None` if it does not read the new state.
pub(crate) fn before_round(terms: &mut Terms, term: Term) -> Option<Term> {
    let mut unprimed = BTreeMap::new();
    for fun in terms.occurring(&[term]) {
        let new = terms.symbol(fun);
        if new.role == Role::Primed
            && let Some(old) = new.name.strip_suffix('_').and_then(|name| terms.find(name))
            && terms.symbol(old).arguments == new.arguments
            && terms.symbol(old).result == new.result
        {
            unprimed.insert(fun, old);
        }
    }
    (!unprimed.is_empty()).then(|| terms.replace_symbols(term, &unprimed, &mut BTreeMap::new()))
}

//! The instances at which a round inserts a key into a collection.
//!
//! Triggers lead backwards from the applications in a goal. A goal which claims that some key exists
//! has none, so its proof has to begin at the keys that the round adds.
//!
//! Worked example: `∀i, k. has_(i, k) = (has(i, k) ∨ k = x(i))` gets the instance `i = p, k = x(p)`
//! for each process `p` of the goal.

use super::instances::Instance;
use crate::clause::{Clause, Clauses};
use crate::term::{Role, Sort, Term, TermNode, Terms, Var};
use std::collections::BTreeSet;

/// The most processes that an insertion may depend on: a sender and a receiver.
const MAX_PROCESSES: usize = 2;

/// Those of all clauses, at these ground processes.
pub(crate) fn instances(terms: &mut Terms, clauses: &Clauses, processes: &[Term]) -> Vec<Instance> {
    let mut found = vec![];
    for (number, clause) in clauses.list.iter().enumerate() {
        for key in inserted_keys(terms, clause) {
            let is_open = |variable: &&Var| key.iter().all(|(own, _)| own != *variable);
            let open = Vec::from_iter(clause.variables.iter().filter(is_open).copied());
            let is_process = |variable: &Var| terms.variable_sort(*variable) == Sort::Process;
            if open.len() > MAX_PROCESSES || !open.iter().all(is_process) {
                continue;
            }

            for mut binding in bindings(&open, processes) {
                let parts = key.iter().map(|(own, part)| (*own, terms.substitute(*part, &binding)));
                binding.extend(Vec::from_iter(parts));
                let term = |variable: &Var| binding.iter().find(|(own, _)| own == variable);
                let arguments = clause.variables.iter().filter_map(term).map(|(_, term)| *term);
                found.push((number, arguments.collect()));
            }
        }
    }
    found
}

/// Every assignment of these processes to the variables.
fn bindings(variables: &[Var], processes: &[Term]) -> Vec<Vec<(Var, Term)>> {
    variables.iter().fold(vec![vec![]], |shorter, variable| {
        let longer = |binding: &Vec<_>| {
            Vec::from_iter(processes.iter().map(|p| [&binding[..], &[(*variable, *p)]].concat()))
        };
        shorter.iter().flat_map(longer).collect()
    })
}

/// If the clause defines a collection of the next state: the equations of each conjunction in it,
/// which give the parts of a key in terms of the other variables.
fn inserted_keys(terms: &Terms, clause: &Clause) -> Vec<Vec<(Var, Term)>> {
    let mut parts = BTreeSet::new();
    let mut pending = vec![clause.matrix];
    while let Some(term) = pending.pop() {
        if terms.facts(term).open && parts.insert(term) {
            pending.extend(terms.children(term));
        }
    }

    // The first argument of a field is its process, and the others are the parts of a key.
    let key = parts.iter().find_map(|term| match terms.node(*term) {
        TermNode::App(fun, arguments) if terms.symbol(*fun).role == Role::Primed => {
            let variables = arguments.iter().skip(1).filter_map(|it| variable(terms, *it));
            Some(Vec::from_iter(variables)).filter(|key| !key.is_empty())
        }
        _ => None,
    });
    let Some(key) = key else { return vec![] };

    let equations = |term: &Term| {
        let TermNode::And(conjuncts) = terms.node(*term) else { return None };
        let mut found: Vec<(Var, Term)> = vec![];
        for (own, part) in conjuncts.iter().filter_map(|it| equation(terms, *it, &key)) {
            found.extend(found.iter().all(|(known, _)| *known != own).then_some((own, part)));
        }
        (!found.is_empty()).then_some(found)
    };
    parts.iter().filter_map(equations).collect()
}

/// `variable = part`, for a variable of the `key` and a part without any of these.
fn equation(terms: &Terms, formula: Term, key: &[Var]) -> Option<(Var, Term)> {
    let TermNode::Eq(a, b) = *terms.node(formula) else { return None };
    [(a, b), (b, a)].into_iter().find_map(|(left, part)| {
        let own = variable(terms, left).filter(|own| key.contains(own))?;
        let is_literal = matches!(terms.node(part), TermNode::Int(_));
        let fits = is_literal || terms.sort(part) == terms.variable_sort(own);
        (fits && terms.free(part).iter().all(|it| !key.contains(it))).then_some((own, part))
    })
}

fn variable(terms: &Terms, term: Term) -> Option<Var> {
    let TermNode::Var(variable) = *terms.node(term) else { return None };
    Some(variable)
}

//! How the instances of a clause are enumerated: in which order the variables get their terms, and
//! from where.
//!
//! Worked example: in `∀k, i. ¬leads(i) ∨ copy(i, k) = log(i, k + start(i))` the process comes
//! first, and no key is tried for a process that does not lead. The candidates for k are the known
//! keys t, and `t − start(i)` for each of them.

use crate::clause::Clause;
use crate::keys::{Classes, Place};
use crate::term::linear::linear;
use crate::term::{Role, Sort, Term, TermNode, Terms, Var};
use std::collections::{BTreeMap, BTreeSet};

/// The sort of a variable and, where there are collections, its class.
pub(crate) type Domain = (Sort, Option<Place>);

/// The choice of a term for one variable.
#[derive(Clone, Debug)]
pub(crate) struct Step {
    pub variable: Var,
    pub domain: Domain,
    /// How much its generation counts: not at all unless it occurs in sets that are counted or
    /// under Skolem functions, whose instances make new sets and new terms.
    pub making: u32,
    /// Whether only Skolem constants stand for it.
    pub is_kept: bool,
    /// What is added to it where it is a key. Only variables of earlier steps occur in these terms.
    pub offsets: Vec<Term>,
    /// The applications that have it in a key.
    pub triggers: Vec<Term>,
    /// The parts of the matrix whose last variable it is, each with the truth value that makes the
    /// matrix true.
    pub decisive: Vec<(Term, bool)>,
}

/// The steps for the clause with this number.
pub(crate) fn steps(
    terms: &mut Terms,
    number: usize,
    clause: &Clause,
    classes: Option<&Classes>,
    counted: u32,
) -> Vec<Step> {
    let mut order = clause.variables.clone();
    order.sort_by_key(|&variable| classes.is_some() && terms.variable_sort(variable).is_number());
    let mut made = BTreeMap::new();
    made_from(terms, clause.matrix, counted, &mut made);
    let mut parts = vec![];
    // The sets of true instances matter too, so these instances are all enumerated.
    if !terms.facts(clause.matrix).counts {
        disjuncts(terms, clause.matrix, true, &mut parts);
    }
    let keys = if classes.is_some() { keys(terms, clause.matrix) } else { vec![] };
    let step = |(position, &variable): (usize, &Var)| {
        let sort = terms.variable_sort(variable);
        let class = classes
            .filter(|_| sort.is_number())
            .map(|classes| classes.of(Place::Variable(number, variable)));
        let is_last =
            |terms: &Terms, term| terms.free(term).iter().all(|v| order[..=position].contains(v));
        let decisive = parts.extract_if(.., |(part, _)| is_last(terms, *part)).collect();
        let own: Vec<(Term, Term)> =
            keys.iter().copied().filter(|&(_, key)| terms.free(key).contains(&variable)).collect();
        let solvable: BTreeSet<Term> =
            own.iter().map(|&(_, key)| key).filter(|&key| is_last(terms, key)).collect();
        let offsets: BTreeSet<Term> =
            solvable.into_iter().filter_map(|key| offset(terms, key, variable)).collect();
        let triggers = own.into_iter().map(|(application, _)| application).collect();
        let making = made.get(&variable).copied().unwrap_or(0);
        Step {
            variable,
            domain: (sort, class),
            making,
            is_kept: false,
            offsets: offsets.into_iter().collect(),
            triggers,
            decisive,
        }
    };
    order.iter().enumerate().map(step).collect()
}

/// The sum in a normal form: `(t − s) + s` is t.
pub(crate) fn normal(terms: &mut Terms, sum: Term) -> Term {
    let (summands, constant) = linear(terms, sum);
    let mut parts: Vec<Term> =
        summands.into_iter().map(|(term, factor)| terms.times(factor, term)).collect();
    parts.push(terms.int(constant));
    terms.add(parts)
}

/// `key − variable`, if that is an integer other than 0 in which the variable does not occur.
fn offset(terms: &mut Terms, key: Term, variable: Var) -> Option<Term> {
    let alone = terms.var(variable);
    if key == alone || terms.sort(key) != Sort::Int {
        return None;
    }
    let difference = terms.minus(key, alone);
    let difference = normal(terms, difference);
    (!terms.free(difference).contains(&variable)).then_some(difference)
}

/// The applications of a collection to a number with variables, each with that number.
fn keys(terms: &Terms, matrix: Term) -> Vec<(Term, Term)> {
    let (mut found, mut seen, mut pending) = (vec![], BTreeSet::new(), vec![matrix]);
    while let Some(term) = pending.pop() {
        if !terms.facts(term).open || !seen.insert(term) {
            continue;
        }
        if let TermNode::App(fun, arguments) = terms.node(term)
            && !matches!(terms.symbol(*fun).role, Role::Skolem | Role::Comprehension)
            && terms.sort(term).element().is_none()
        {
            found.extend(
                arguments
                    .iter()
                    .filter(|&&argument| terms.sort(argument).is_number())
                    .map(|&key| (term, key)),
            );
        }
        pending.extend(terms.children(term));
    }
    found
}

/// Parts of a formula, each with a truth value that gives the formula the value `wanted`.
fn disjuncts(terms: &Terms, formula: Term, wanted: bool, found: &mut Vec<(Term, bool)>) {
    match (terms.node(formula), wanted) {
        (TermNode::Not(inner), _) => disjuncts(terms, *inner, !wanted, found),
        (TermNode::Or(list), true) | (TermNode::And(list), false) => {
            list.iter().for_each(|&part| disjuncts(terms, part, wanted, found))
        }
        _ => found.push((formula, wanted)),
    }
}

fn made_from(terms: &Terms, term: Term, counted: u32, found: &mut BTreeMap<Var, u32>) {
    let mut enter = |weight: u32| {
        terms.free(term).iter().for_each(|v| {
            let known = found.entry(*v).or_insert(0);
            *known = weight.max(*known);
        });
    };
    match terms.node(term) {
        TermNode::Card(_) => enter(counted),
        _ if terms.as_total(term).is_some() => enter(counted),
        TermNode::App(fun, _) if terms.symbol(*fun).role == Role::Skolem => enter(1),
        _ => terms.children(term).into_iter().for_each(|c| made_from(terms, c, counted, found)),
    }
}

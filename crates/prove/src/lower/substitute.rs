//! Substitution that is safe for any terms: it gives fresh variables to the binders that it passes,
//! and keeps arguments in their sorts.
//!
//! Counts, values and phases are all integers, but an argument of a function must have the declared
//! sort, and the sort of a term does not always follow from its Rust type: `phase.number()` is a
//! `usize` of the sort of phases. Such an argument is converted by a function of which a fact says
//! that it is the identity.
//!
//! Worked example: `x := len + 1` turns `if x ≤ len then log(i, x) else v` into `v`, and
//! `x := x − a` turns `log(i, x + a)` into `log(i, x)`.

use super::reserved::Reserved;
use crate::term::linear::linear;
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms, Var};
use std::collections::BTreeMap;

/// Terms for variables. What several terms share, their results share as well.
pub(super) struct Substitution {
    binding: Vec<(Var, Term)>,
    done: BTreeMap<Term, Term>,
}

impl Substitution {
    pub(super) fn new(binding: &[(Var, Term)]) -> Substitution {
        Substitution { binding: binding.to_vec(), done: BTreeMap::new() }
    }

    pub(super) fn apply(&mut self, terms: &mut Terms, t: Term) -> Term {
        let changes = |(variable, to): &(Var, Term)| {
            terms.free(t).contains(variable) && *terms.node(*to) != TermNode::Var(*variable)
        };
        if !self.binding.iter().any(changes) {
            return t;
        }
        if let Some(done) = self.done.get(&t) {
            return *done;
        }
        let result = match terms.node(t).clone() {
            TermNode::Var(variable) => {
                self.binding.iter().find(|(from, _)| *from == variable).map_or(t, |(_, to)| *to)
            }
            TermNode::Forall(bound, body) => {
                let (bound, body) = self.below(terms, &bound, body);
                terms.forall(&bound, body)
            }
            TermNode::Exists(bound, body) => {
                let (bound, body) = self.below(terms, &bound, body);
                terms.exists(&bound, body)
            }
            TermNode::Comprehension(bound, body) => {
                let (bound, body) = self.below(terms, &[bound], body);
                terms.comprehension(bound[0], body)
            }
            node => {
                let children: Vec<Term> =
                    terms.children(t).into_iter().map(|child| self.apply(terms, child)).collect();
                rebuilt(terms, &node, &children)
            }
        };
        self.done.insert(t, result);
        result
    }

    /// The body of a binder, with fresh variables.
    fn below(&self, terms: &mut Terms, bound: &[Var], body: Term) -> (Vec<Var>, Term) {
        let (variables, mut binding) = fresh(terms, bound);
        binding.extend(self.binding.iter().filter(|(variable, _)| !bound.contains(variable)));
        (variables, substitute(terms, body, &binding))
    }
}

/// `t` with terms in the place of variables.
pub(super) fn substitute(terms: &mut Terms, t: Term, binding: &[(Var, Term)]) -> Term {
    Substitution::new(binding).apply(terms, t)
}

/// New variables with the names and sorts of `old`, and the binding that renames these.
pub(super) fn fresh(terms: &mut Terms, old: &[Var]) -> (Vec<Var>, Vec<(Var, Term)>) {
    let copy = |old: &Var| {
        let (name, sort) = (terms.variable_name(*old).to_string(), terms.variable_sort(*old));
        terms.variable(&name, sort)
    };
    let new: Vec<Var> = old.iter().map(copy).collect();
    let binding = old.iter().copied().zip(as_terms(terms, &new)).collect();
    (new, binding)
}

pub(super) fn as_terms(terms: &mut Terms, variables: &[Var]) -> Vec<Term> {
    variables.iter().map(|variable| terms.var(*variable)).collect()
}

/// A new function of the variables, and its application to them.
pub(super) fn function_of(
    terms: &mut Terms,
    name: &str,
    variables: &[Var],
    result: Sort,
) -> (Fun, Term) {
    let sorts: Vec<Sort> = variables.iter().map(|v| terms.variable_sort(*v)).collect();
    let symbol = terms.declare(name, &sorts, result, Role::Aggregate);
    let arguments = as_terms(terms, variables);
    (symbol, terms.app(symbol, &arguments))
}

/// `∀ variables. body`, with variables of its own, so that those given can be bound again.
pub(super) fn for_all(terms: &mut Terms, variables: &[Var], body: Term) -> Term {
    let (variables, body) = Substitution::new(&[]).below(terms, variables, body);
    terms.forall(&variables, body)
}

/// `∃ variables. body`, with variables of its own. Those that an equation of the body defines are
/// eliminated.
pub(super) fn for_some(terms: &mut Terms, variables: &[Var], body: Term) -> Term {
    let (rest, binding) = defined(terms, variables, body);
    let body = substitute(terms, body, &binding);
    let (variables, body) = Substitution::new(&[]).below(terms, &rest, body);
    terms.exists(&variables, body)
}

/// The variables that no equation among the conjuncts of `formula` defines, and the definitions of
/// the others.
pub(super) fn defined(
    terms: &mut Terms,
    variables: &[Var],
    mut formula: Term,
) -> (Vec<Var>, Vec<(Var, Term)>) {
    let (mut rest, mut binding) = (vec![], Vec::<(Var, Term)>::new());
    for &variable in variables {
        let Some(value) =
            terms.conjuncts(formula).into_iter().find_map(|part| solved(terms, part, variable))
        else {
            rest.push(variable);
            continue;
        };
        let mut step = Substitution::new(&[(variable, value)]);
        formula = step.apply(terms, formula);
        binding.iter_mut().for_each(|(_, earlier)| *earlier = step.apply(terms, *earlier));
        binding.push((variable, value));
    }
    (rest, binding)
}

/// What an equation says that a variable is.
fn solved(terms: &mut Terms, equation: Term, variable: Var) -> Option<Term> {
    let (TermNode::Eq(a, b), name) = (terms.node(equation).clone(), terms.var(variable)) else {
        return None;
    };
    let value = if terms.sort(a).is_number() {
        let zero = terms.minus(a, b);
        let sign = *linear(terms, zero).0.get(&name).filter(|sign| sign.abs() == 1)?;
        let correction = terms.times(-sign, zero);
        sum(terms, [name, correction])
    } else {
        [(a, b), (b, a)].into_iter().find(|(side, _)| *side == name)?.1
    };
    (!terms.free(value).contains(&variable)).then_some(value)
}

/// The sum, in which opposite summands cancel.
pub(super) fn sum(terms: &mut Terms, parts: impl IntoIterator<Item = Term>) -> Term {
    let whole = terms.add(parts);
    let (summands, constant) = linear(terms, whole);
    let mut parts: Vec<Term> =
        summands.into_iter().map(|(summand, factor)| terms.times(factor, summand)).collect();
    parts.push(terms.int(constant));
    terms.add(parts)
}

/// `a − b`, in which equal summands cancel.
pub(super) fn minus(terms: &mut Terms, a: Term, b: Term) -> Term {
    let negated = terms.times(-1, b);
    sum(terms, [a, negated])
}

/// `element ∈ set`.
pub(super) fn member(terms: &mut Terms, element: Term, set: Term) -> Term {
    match (terms.node(set).clone(), terms.sort(set).element()) {
        (TermNode::Comprehension(variable, body), Some(sort)) if sort.is_number() => {
            substitute(terms, body, &[(variable, element)])
        }
        (_, Some(sort)) if !terms.fits(element, sort) => {
            let element = converted(terms, element, sort);
            terms.member(element, set)
        }
        _ => terms.member(element, set),
    }
}

pub(super) fn rebuilt(terms: &mut Terms, node: &TermNode, children: &[Term]) -> Term {
    match *node {
        TermNode::App(fun, _) => {
            let sorts = terms.symbol(fun).arguments.clone();
            let arguments: Vec<Term> = children
                .iter()
                .zip(sorts)
                .map(|(argument, sort)| converted(terms, *argument, sort))
                .collect();
            terms.app(fun, &arguments)
        }
        TermNode::Member(..) => member(terms, children[0], children[1]),
        TermNode::Add(_) => sum(terms, children.iter().copied()),
        TermNode::Eq(..) | TermNode::Le(..) | TermNode::Lt(..)
            if terms.sort(children[0]).is_number() =>
        {
            let ((a, x), (b, y)) = (linear(terms, children[0]), linear(terms, children[1]));
            let operands =
                if a == b { [terms.int(x), terms.int(y)] } else { [children[0], children[1]] };
            terms.rebuild(node, &operands)
        }
        _ => terms.rebuild(node, children),
    }
}

/// The same number as a term that fits `sort`, and still does when one of its choices is decided.
pub(super) fn converted(terms: &mut Terms, t: Term, sort: Sort) -> Term {
    let through = |terms: &mut Terms, t: Term| {
        let conversion = Reserved::Conversion(terms.sort(t), sort).symbol(terms);
        terms.app(conversion, &[t])
    };
    match terms.node(t).clone() {
        _ if !sort.is_number() => t,
        TermNode::Int(_) => t,
        TermNode::Add(parts) => {
            let parts: Vec<Term> = parts.iter().map(|part| converted(terms, *part, sort)).collect();
            terms.add(parts)
        }
        TermNode::Mul(factor, inner) => {
            let inner = converted(terms, inner, sort);
            terms.times(factor, inner)
        }
        // A choice between literals has the sort of counts.
        TermNode::Ite(c, a, b) => {
            let [a, b] = [a, b].map(|branch| {
                let branch = converted(terms, branch, sort);
                if terms.sort(branch) == sort { branch } else { through(terms, branch) }
            });
            terms.ite(c, a, b)
        }
        _ if terms.sort(t) == sort => t,
        _ => through(terms, t),
    }
}

//! Splits a predicate of the form "for all processes, .." into conditions on as few heard-of sets as
//! possible, however its quantifiers are spelled.
//!
//! A quantifier of `HeardOf` reads which processes take part. That is no choice of the adversary, so
//! a variable whose heard-of set is not read can be bound inside the condition.
//!
//! Example: `ho.forall_pairs(|p, q| ho.of(p).contains(&q))` is the condition
//! `ho.forall(|q| ho.of(p).contains(&q))` on each process `p`.

use super::{hearers, independent_conjuncts, on_variable, only_process, reads_only};
use crate::inline::quantified;
use heardof_core::typed::{Expr, HeardOfOp, Lambda, Node, Pattern, Ty, Typed, Variable};

/// A condition on few heard-of sets.
pub(super) enum Condition {
    /// On that of each process.
    Each(Variable, Expr),
    /// On those of each pair of processes.
    Pairs([Variable; 2], Expr),
    /// On that of the process that a term names.
    Named { body: Expr, process: Expr },
}

/// The conditions whose conjunction is `part`, if it is a universal formula that has such.
pub(super) fn conditions(typed: &Typed, part: &Expr) -> Option<Vec<Condition>> {
    let mut found = vec![];
    split(typed, &[], Universal::of(part)?, &mut found)?;
    Some(found)
}

/// `ho.forall`, `ho.forall_pairs` or `!ho.exists`.
struct Universal<'e> {
    ho: &'e Expr,
    variables: Vec<Variable>,
    body: Expr,
}

impl<'e> Universal<'e> {
    fn of(e: &'e Expr) -> Option<Universal<'e>> {
        let (args, is_negated) = match &e.node {
            Node::Not(inner) => (on_variable(inner, HeardOfOp::Exists)?, true),
            _ => (
                on_variable(e, HeardOfOp::Forall).or(on_variable(e, HeardOfOp::ForallPairs))?,
                false,
            ),
        };

        let (variables, body) = quantified(&args[1])?;
        let body = match &body.node {
            Node::Not(inner) if is_negated => Expr::clone(inner),
            _ if is_negated => Expr::new(Node::Not(Box::new(body.clone())), Ty::Bool, body.at),
            _ => body.clone(),
        };
        Some(Universal { ho: &args[0], variables, body })
    }
}

/// Adds the conditions of `formula`, around which the `outer` variables are bound.
fn split(
    typed: &Typed,
    outer: &[Variable],
    formula: Universal<'_>,
    found: &mut Vec<Condition>,
) -> Option<()> {
    let bound = [outer, &formula.variables].concat();
    for conjunct in independent_conjuncts(typed, &formula.body) {
        match Universal::of(conjunct) {
            Some(inner) => split(typed, &bound, inner, found)?,
            None => found.push(condition(typed, formula.ho, &bound, conjunct)?),
        }
    }
    Some(())
}

/// The condition that `body` holds for all values of the `bound` variables.
fn condition(typed: &Typed, ho: &Expr, bound: &[Variable], body: &Expr) -> Option<Condition> {
    // Conditions are evaluated only if some process takes part, so an unused variable can be dropped.
    let used = Vec::from_iter(bound.iter().filter(|variable| body.mentions(variable)));
    let closed_except = |free: Option<&Variable>| {
        let others = used.iter().rev().filter(|variable| Some(**variable) != free);
        others.fold(body.clone(), |body, variable| for_all(ho, variable, body))
    };

    let hearers = hearers(body)?;
    let is_only_hearer =
        |variable: &&Variable| hearers.iter().all(|it| it.variable() == Some(variable));
    if let Some(only) = used.iter().copied().chain(bound).find(is_only_hearer) {
        return Some(Condition::Each(only.clone(), closed_except(Some(only))));
    }

    if let [p, q] = used[..]
        && let pair = [p.clone(), q.clone()]
        && reads_only(body, &pair)
    {
        return Some(Condition::Pairs(pair, body.clone()));
    }

    // See `is_named_alone`.
    let body = closed_except(None);
    let process = only_process(&body).filter(|_| typed.faults.is_none())?.clone();
    Some(Condition::Named { body, process })
}

/// `ho.forall(|variable| body)`
fn for_all(ho: &Expr, variable: &Variable, body: Expr) -> Expr {
    let at = body.at;
    let params = vec![(Pattern::Bind(variable.clone()), Ty::Pid)];
    let closure = Expr::new(Node::Lambda(Lambda { params, body: Box::new(body) }), Ty::Bool, at);
    Expr::new(Node::Builtin(HeardOfOp::Forall.into(), vec![ho.clone(), closure]), Ty::Bool, at)
}

//! Claims that depend on which processes have an output. Handing outputs on may break them,
//! although all outputs are equal.
//!
//! Example: `s.count(|i| s[i].decision.is_some()) <= 1` is false once a second process is told the
//! decision. `s.forall(|i| s[i].decision != Some(0))` stays true, because what holds for the sender
//! holds for the receiver.
//!
//! Being told does not change the state of a process. A claim that relates an output to another
//! field that changes is therefore about states, and is not affected.

use super::conditions::{Part, parts};
use super::handed::{equal_of_two, is_output};
use super::trend::of_formula;
use super::{Read, Reading, applied, set_once};
use crate::typed::{Builtin, Expr, Node, OptionOp, Spec, SystemOp, Variable};
use heardof_model::ir::{Op, Speaks};
use std::collections::BTreeSet;

/// The outputs that a claim reads, unless it stays true when they are equal and handed on.
pub(super) fn relied_on<'e>(
    reading: &Reading<'_>,
    spec: &Spec,
    body: &'e Expr,
) -> BTreeSet<&'e str> {
    let mut read = BTreeSet::new();
    body.walk(&mut |e| {
        read.extend(
            Read::of(e).map(|read| read.field).filter(|field| reading.forwarded.contains(field)),
        )
    });
    // Being told sets several outputs in one step, which the own rounds may never do.
    let changes_at_once = spec.speaks == Speaks::State
        || reading.forwarded.len() == 1
        || set_once(spec, body).is_some();
    let scope = Scope {
        reading,
        speaks: spec.speaks,
        is_conjunct: true,
        universal: vec![],
        anonymous: vec![],
        uniform: vec![],
    };
    if read.is_empty() || (changes_at_once && scope.keeps(body, true)) {
        BTreeSet::new()
    } else {
        read
    }
}

/// What is known at a place in a claim.
#[derive(Clone)]
struct Scope<'a> {
    reading: &'a Reading<'a>,
    speaks: Speaks,
    /// Only conjunctions and universal quantifiers enclose the place.
    is_conjunct: bool,
    /// Variables that range over all processes, with only conjunctions and universal quantifiers
    /// between their binder and the place.
    universal: Vec<&'a Variable>,
    /// Those of such variables that serve only to read outputs. The sender can stand for the
    /// receiver.
    anonymous: Vec<&'a Variable>,
    /// Expressions that have the same value for every process as the variable.
    uniform: Vec<(&'a Variable, &'a Expr)>,
}

impl<'a> Scope<'a> {
    /// Whether `e` keeps its `value` when outputs are handed on.
    fn keeps(mut self, e: &'a Expr, value: bool) -> bool {
        let conjuncts = parts(e, value);
        if conjuncts[0].expr != e {
            return conjuncts.iter().all(|part| self.clone().keeps(part.expr, part.value));
        }
        if let Some((variables, body)) = universal(e, value) {
            self.universal.extend(variables);
            return (value && self.is_agreement(e)) || self.keeps(body, value);
        }
        if self.is_conjunct && self.reads_state(e) {
            return true;
        }
        let disjuncts = parts(e, !value);
        self.is_conjunct = false;
        self.uniform.extend(disjuncts.iter().filter_map(|part| uniform(self.reading, part)));
        let anonymous: Vec<_> = std::mem::take(&mut self.universal)
            .into_iter()
            .filter(|i| self.only_reads_outputs(e, i))
            .collect();
        self.anonymous.extend(anonymous);

        // Equal outputs that are handed on only become set.
        let trend = of_formula(self.reading, e);
        let is_monotone =
            self.speaks == Speaks::State && if value { trend.grows } else { trend.shrinks };
        if is_monotone || self.is_unchanged(e) {
            return true;
        }
        match &e.node {
            _ if disjuncts[0].expr != e => {
                disjuncts.iter().all(|part| self.clone().keeps(part.expr, !part.value))
            }
            Node::Builtin(Builtin::Option(OptionOp::IsNoneOr | OptionOp::IsSomeAnd), args) => {
                self.is_unchanged(&args[0])
                    && args[1].closure().is_some_and(|test| self.keeps(&test.body, value))
            }
            _ => universal(e, !value).is_some_and(|(_, body)| self.keeps(body, value)),
        }
    }

    /// Whether `e` reads a field that changes and is no output.
    fn reads_state(&self, e: &Expr) -> bool {
        e.any(&|e| {
            Read::of(e).is_some_and(|read| {
                !is_output(self.reading, read.field) && !self.reading.constant.contains(read.field)
            })
        })
    }

    /// Whether `e` reads outputs only of anonymous processes, or as the set of the values of all.
    fn is_unchanged(&self, e: &Expr) -> bool {
        if let Some((_, [i], value)) = applied(e, SystemOp::Image)
            && Read::of(value).is_some_and(|read| read.process.variable() == Some(i))
        {
            return true;
        }
        match Read::of(e) {
            Some(read) if is_output(self.reading, read.field) => {
                read.process.variable().is_some_and(|i| self.anonymous.contains(&i))
            }
            _ => e.children().into_iter().all(|child| self.is_unchanged(child)),
        }
    }

    fn only_reads_outputs(&self, e: &Expr, i: &Variable) -> bool {
        match Read::of(e) {
            Some(read)
                if is_output(self.reading, read.field) && read.process.variable() == Some(i) =>
            {
                true
            }
            _ if self
                .uniform
                .iter()
                .any(|(k, same)| same.ty == e.ty && renamed(same, k, i) == *e) =>
            {
                true
            }
            _ => {
                e.variable() != Some(i)
                    && e.children().into_iter().all(|child| self.only_reads_outputs(child, i))
            }
        }
    }

    /// Whether a formula over pairs says nothing but that an output is equal.
    fn is_agreement(&self, e: &Expr) -> bool {
        let outputs = &self.reading.forwarded;
        applied(e, SystemOp::ForallPairs).is_some_and(|(_, pair, body)| {
            !matches!(body.node, Node::Op(Op::And, ..))
                && outputs.iter().any(|output| equal_of_two(body, pair, output, outputs))
        })
    }
}

/// The variables and the body of a quantifier that has `value` exactly if the body has it for all
/// processes.
fn universal(e: &Expr, value: bool) -> Option<(Vec<&Variable>, &Expr)> {
    let Node::Builtin(Builtin::System(op), args) = &e.node else { return None };
    let closure = args.last()?.closure()?;
    let variables = closure.params.iter().flat_map(|(pattern, _)| pattern.variables()).collect();
    matches!(
        (op, value),
        (SystemOp::Forall | SystemOp::ForallPairs, true) | (SystemOp::Exists, false)
    )
    .then_some((variables, &closure.body))
}

/// `i` and `f(i)`, if the part states that `f(i) == f(j)` for all processes, where `f` never
/// changes: the premise of unanimity.
fn uniform<'e>(reading: &Reading<'_>, part: &Part<'e>) -> Option<(&'e Variable, &'e Expr)> {
    let (mut variables, mut body) = universal(part.expr, part.value)?;
    if let Some((more, inner)) = universal(body, part.value) {
        variables.extend(more);
        body = inner;
    }
    let (&[i, j], Node::Op(op, a, b)) = (variables.as_slice(), &body.node) else { return None };
    let trend = of_formula(reading, a);
    let is_equality = *op == if part.value { Op::Eq } else { Op::Ne };
    (is_equality && trend.grows && trend.shrinks && !a.mentions(j) && renamed(a, i, j) == **b)
        .then_some((i, a))
}

fn renamed(e: &Expr, from: &Variable, to: &Variable) -> Expr {
    e.clone().rewritten(&mut |e| {
        if e.variable() == Some(from) { Expr::new(Node::Var(to.clone()), e.ty, e.at) } else { e }
    })
}

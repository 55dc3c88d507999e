//! What the typed program says about `#[fair]`, `#[rank]` and `ho.is_calm()`, and where these may
//! stand.
//!
//! Example: `ho.is_calm() || ho.coin(p)` is refused, because the tools restrict the adversary in a
//! whole round or not at all.

use super::{Expr, Function, HeardOfOp, Node, Pattern, Spec, Typed, Variable};
use crate::sorts::SortError;
use heardof_model::Sort;
use heardof_model::ir::{Op, SpecKind};

impl Spec {
    /// The function as the user has written it: a process is its last parameter, and a rank is its
    /// result. A `#[native]` function has no parameter for the process.
    pub fn written(&self) -> Function {
        let Function { name, params, body } = &self.function;
        let process = body.as_ref().ok().and_then(|body| self.parts(body).0);
        let params = params.iter().chain(process).cloned().collect();
        let body = body.as_ref().map(|body| self.parts(body).1.clone()).map_err(String::clone);
        Function { name: name.clone(), params, body }
    }

    /// The parameter for the process, if it takes one, and the body as the user has written it.
    /// `None` for a `#[native]` function.
    pub fn written_body(&self) -> Option<(Option<&Variable>, &Expr)> {
        self.function.body.as_ref().ok().map(|body| self.parts(body))
    }

    /// Whether it has the conjunct `ho.is_calm()`. That call is `true` for every evaluator, so a
    /// tool has to exclude late messages and restarts itself.
    pub fn demands_calm(&self) -> bool {
        self.calm_conjuncts() > 0
    }

    fn calm_conjuncts(&self) -> usize {
        let is_predicate = matches!(self.kind, SpecKind::Liveness { .. } | SpecKind::Fair { .. });
        let body = self.function.body.as_ref().ok().filter(|_| is_predicate);
        body.map_or(0, |body| calm_conjuncts(self.parts(body).1, self.function.params.last()))
    }

    /// The process and the written body in `body`.
    fn parts<'a>(&self, mut body: &'a Expr) -> (Option<&'a Variable>, &'a Expr) {
        let mut process = None;
        if self.kind.is_for_each()
            && let Some(closure) = alone(body).children().last().and_then(|last| last.closure())
            && let [(Pattern::Bind(variable), _)] = closure.params.as_slice()
        {
            (process, body) = (Some(variable), &closure.body);
        }
        assert_eq!(process.is_some(), self.kind.is_for_each(), "assembly quantifies the process");

        if matches!(self.kind, SpecKind::Rank { .. }) {
            let Some(Node::Let(_, rank)) = alone(body).children().first().map(|e| &e.node) else {
                unreachable!("assembly binds the rank")
            };
            body = rank;
        }
        (process, body)
    }
}

/// Fails at a misplaced `is_calm`, and at a rank that could fall for ever.
pub(super) fn check(typed: &Typed) -> Result<(), SortError> {
    for function in typed.all_functions() {
        let Ok(body) = &function.body else { continue };
        let refuse = |at, message: &str| {
            Err(SortError { function: function.name.clone(), at, message: message.into() })
        };
        let spec = typed.specs.iter().find(|spec| std::ptr::eq(&spec.function, function));

        // The contract of a component has copies of its predicates. Nothing disturbs its rounds.
        let is_imported = function.name.contains('.') || function.name.starts_with('$');
        let mut calls = vec![];
        body.walk(&mut |e| calls.extend(e.call_of(HeardOfOp::IsCalm).map(|_| e.at)));
        if calls.len() > spec.map_or(0, Spec::calm_conjuncts) && !is_imported {
            return refuse(
                calls[0],
                "`is_calm` must be a conjunct of a `#[liveness]` or `#[fair]` function; write \
                 `ho.is_calm() && ..` as its result",
            );
        }

        if let Some(spec) = spec.filter(|spec| matches!(spec.kind, SpecKind::Rank { .. }))
            && !typed.sort(&spec.parts(body).1.ty).as_ref().is_some_and(is_well_founded)
        {
            return refuse(
                body.at,
                "a rank must be an unsigned number, a `bool`, a `Pid`, a `Phase`, or a tuple or \
                 `Option` of these; tuples may be nested",
            );
        }
    }
    Ok(())
}

fn is_well_founded(sort: &Sort) -> bool {
    match sort {
        Sort::Nat | Sort::Bool | Sort::Pid | Sort::Phase => true,
        Sort::Option(inner) => is_well_founded(inner),
        Sort::Word(name) => name.starts_with('u'),
        Sort::Tuple(parts) => parts.iter().all(is_well_founded),
        _ => false,
    }
}

/// `e` without the blocks that contain nothing else.
fn alone(e: &Expr) -> &Expr {
    match &e.node {
        Node::Block(statements) if statements.len() == 1 => alone(&statements[0]),
        _ => e,
    }
}

/// How many conjuncts of `e` call `is_calm` on `heard`.
fn calm_conjuncts(e: &Expr, heard: Option<&Variable>) -> usize {
    match &e.node {
        Node::Block(statements) => statements.last().map_or(0, |last| calm_conjuncts(last, heard)),
        Node::Op(Op::And, a, b) => calm_conjuncts(a, heard) + calm_conjuncts(b, heard),
        _ => usize::from(e.call_of(HeardOfOp::IsCalm).is_some_and(|it| it[0].variable() == heard)),
    }
}

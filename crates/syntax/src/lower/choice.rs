//! `if` and `match`.
//!
//! A `match` whose patterns the IR lacks becomes a chain of conditions:
//! `match x { 1..=3 => a, _ => b }` is `if 1 <= x && x <= 3 { a } else { b }`.

use super::Lower;
use super::order::before_reading;
use super::scope::Shape;
use super::text::{Step, call, choice, conjunction, has_exit, op, preceded, sequence, unit};
use crate::sexp::{list, plain};
use proc_macro2::Span;
use syn::{Arm, BinOp, Expr, ExprBinary, ExprIf, ExprMatch, Pat};

/// The texts of an arm.
struct Case {
    pattern: String,
    /// What the pattern demands beyond its text.
    steps: Vec<Step>,
    guard: Option<String>,
    body: String,
    /// Whether the IR has an arm of this form.
    is_plain: bool,
}

impl Lower<'_> {
    /// `if c { a } else { b }`
    pub(super) fn conditional(&mut self, e: &ExprIf) -> String {
        let [condition, then] =
            self.scoped(|lower| [lower.condition(&e.cond), lower.block(&e.then_branch)]);
        let otherwise = match &e.else_branch {
            Some((_, branch)) => self.value(branch),
            None => unit(e.if_token.span),
        };
        choice(e.if_token.span, &condition, &then, &otherwise)
    }

    /// A condition with `let` among its conjuncts; what they bind stays in scope.
    fn condition(&mut self, e: &Expr) -> String {
        match e {
            Expr::Binary(ExprBinary { left, op: BinOp::And(and), right, .. }) => {
                op(and.spans[0], "&&", &self.condition(left), &self.condition(right))
            }
            Expr::Let(e) => {
                let (at, mut steps) = (e.let_token.span, vec![]);
                self.suspect(|lower| {
                    let (value, shape) = lower.scrutinee(&e.expr, &[&e.pat], at, &mut steps);
                    lower.bind(&e.pat, value, &shape, &mut steps);
                });
                conjunction(at, &steps)
            }
            other => self.value(other),
        }
    }

    fn scrutinee(
        &mut self,
        e: &Expr,
        patterns: &[&Pat],
        at: Span,
        steps: &mut Vec<Step>,
    ) -> (String, Shape) {
        let (value, shape) = self.subject(e, patterns, steps);
        (self.matched(patterns.iter().copied(), at, value), shape)
    }

    pub(super) fn matching(&mut self, e: &ExprMatch) -> String {
        let (at, mut steps) = (e.match_token.span, vec![]);
        let (value, shape) = self.scrutinee(
            &e.expr,
            &e.arms.iter().map(unguarded).collect::<Vec<_>>(),
            at,
            &mut steps,
        );
        let mut cases: Vec<Case> =
            e.arms.iter().map(|arm| self.scoped(|lower| lower.case(arm, &shape))).collect();
        // Rust matches a place itself, so a later binding sees what a guard has changed.
        if self.root(self.origin(&e.expr)).is_some() {
            for case in &mut cases {
                case.guard = case.guard.take().map(|guard| before_reading(&value, guard));
            }
        }

        if cases.iter().all(|case| case.is_plain) {
            let arms = cases.into_iter().map(|case| {
                plain("arm", [case.pattern].into_iter().chain(case.guard).chain([case.body]))
            });
            return preceded(at, &steps, list("match", at, [value].into_iter().chain(arms)));
        }
        let value = self.held("value", value, &mut steps);
        let chain = cases.into_iter().rev().fold(call(at, "$panic", &[]), |otherwise, case| {
            let matches = (case.pattern != "_").then(|| Step::Bind(case.pattern, value.clone()));
            let tests: Vec<Step> =
                matches.into_iter().chain(case.steps).chain(case.guard.map(Step::Test)).collect();
            if tests.is_empty() {
                sequence(at, vec![self.anchor(otherwise), case.body])
            } else {
                choice(at, &conjunction(at, &tests), &case.body, &otherwise)
            }
        });
        preceded(at, &steps, chain)
    }

    fn case(&mut self, arm: &Arm, shape: &Shape) -> Case {
        let mut steps = vec![];
        let pattern = self.pattern(unguarded(arm), shape, &mut steps);
        let (mut guard, mut is_plain) = (None, steps.is_empty());
        if let Pat::Guard(guarded) = &arm.pat {
            let may_repeat = self.check_guard(&guarded.pat, &guarded.guard);
            let text = if may_repeat {
                self.frozen(|lower| lower.condition(&guarded.guard))
            } else {
                self.condition(&guarded.guard)
            };
            if may_repeat {
                self.refuse_advancing(&guarded.guard, &text);
            }
            is_plain &= !has_exit(&text) && !has_let(&guarded.guard);
            guard = Some(text);
        }
        Case { pattern, steps, guard, body: self.value(&arm.body), is_plain }
    }
}

fn unguarded(arm: &Arm) -> &Pat {
    if let Pat::Guard(guarded) = &arm.pat { &guarded.pat } else { &arm.pat }
}

fn has_let(condition: &Expr) -> bool {
    match condition {
        Expr::Binary(ExprBinary { left, op: BinOp::And(_), right, .. }) => {
            has_let(left) || has_let(right)
        }
        other => matches!(other, Expr::Let(_)),
    }
}

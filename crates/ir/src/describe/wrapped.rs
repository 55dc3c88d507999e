//! Gives each marked function one of the signatures of [`Speaks`], with the result `bool`. So a
//! tool that only evaluates or compares functions needs no rule for a process or a rank.
//! [`Spec::written`](crate::typed::Spec::written) is the inverse.
//!
//! Example: `#[fair] fn f(ho, p) { ho.coin(p) }` becomes `fn f(ho) { ho.forall(|p| ho.coin(p)) }`.

use crate::components::substitution::template;
use heardof_model::ir::{Expr, ExprNode, Pat, Speaks, SpecKind, SpecText};

/// `spec` with its process quantified, and with a rank computed but not returned.
pub(super) fn wrapped(mut spec: SpecText) -> SpecText {
    let function = &mut spec.function;
    let process = spec.kind.is_for_each().then(|| function.params.pop()).flatten();
    let Ok(body) = &mut function.body else { return spec };
    let at = body.at;

    if matches!(spec.kind, SpecKind::Rank { .. }) {
        let computed = Expr { at, node: ExprNode::Let(Pat::Wild, Box::new(body.clone())) };
        body.node = ExprNode::Block(vec![computed, Expr { at, node: ExprNode::Bool(true) }]);
    }

    if let Some(process) = process {
        let domain = &mut function.params[usize::from(spec.speaks == Speaks::StateHeard)];
        if domain == "_" {
            *domain = "$domain".into();
        }
        let process = if process == "_" { "$process" } else { &process };
        let text = format!("(method forall {domain} (lam ({process}) #0))");
        *body = Expr { at, ..template(&text, &[body]) };
    }
    spec
}

//! Assignments, their order, whole bodies, and what is sent.

use super::{Change, Role, Scope, boxed, change};
use crate::scope::{Part, variable};
use heardof_core::ir::{Expr, ExprNode};
use heardof_core::typed::source::call;
use heardof_core::typed::{Builtin, ContextOp, FunctionOp, PhaseOp, ValueOp};
use std::collections::BTreeSet;

pub(super) fn propose(e: &Expr, role: Role, scope: &Scope<'_>, out: &mut Vec<Change>) {
    match &e.node {
        ExprNode::Set(place, value) => assignment(place, value, scope, out),
        _ if !scope.assigned(e).is_empty() => {
            let words = if scope.calls_helper(e) {
                "a call is dropped"
            } else {
                "a change of a collection is dropped"
            };
            out.push(change("assignment", "drop", words, ExprNode::Unit));
        }
        ExprNode::Block(es) => order(es, scope, out),
        _ => sending(e, scope, out),
    }
    if role == Role::Body {
        body(e, scope, out);
    }
}

fn assignment(place: &Expr, value: &Expr, scope: &Scope<'_>, out: &mut Vec<Change>) {
    out.push(change("assignment", "drop", "an assignment is dropped", ExprNode::Unit));
    let Some(sort) = scope.sort(place) else { return };
    let generic =
        scope.algorithm.generics.iter().any(|(_, bounds, s)| *s == sort && bounds.contains("Ord"));
    if generic {
        for (op, words) in [(ValueOp::Min, "smaller"), (ValueOp::Max, "larger")] {
            let (name, kept) = (Builtin::from(op).name(), call(op, [place.clone(), value.clone()]));
            let new = ExprNode::Set(Box::new(place.clone()), boxed(kept));
            out.push(change(
                "assignment",
                format!("keep {name}"),
                format!("the {words} of old and new value is kept"),
                new,
            ));
        }
    }
    if let ExprNode::Field(p, field) = &place.node
        && scope.is_process(p)
    {
        for other in
            scope.algorithm.fields.iter().filter(|f| f.sort == sort && f.name != field && !f.ghost)
        {
            let target = ExprNode::Field(p.clone(), other.name.to_string());
            if target != value.node {
                let new = ExprNode::Set(boxed(target), Box::new(value.clone()));
                let words = format!("`{}` is assigned instead of `{field}`", other.name);
                out.push(change("target", format!("{field} to {}", other.name), words, new));
            }
        }
    }
}

/// The place without its indices.
fn collection(place: &Expr) -> &Expr {
    if let ExprNode::Index(of, _) = &place.node { collection(of.unascribed()) } else { place }
}

/// The fields and variables that `e` assigns, and all that it mentions.
fn touched<'e>(e: &'e Expr, scope: &Scope<'_>) -> (BTreeSet<&'e str>, BTreeSet<&'e str>) {
    let name = |e: &'e Expr| {
        if let ExprNode::Field(_, name) | ExprNode::Var(name) = &e.node {
            Some(name.as_str())
        } else {
            None
        }
    };
    let (mut written, mut mentioned) = (BTreeSet::new(), BTreeSet::new());
    e.walk(&mut |e| {
        mentioned.extend(name(e));
        written.extend(scope.assigned(e).into_iter().map(collection).filter_map(name));
    });
    (written, mentioned)
}

/// Neighbours that depend on each other, the other way round.
fn order(es: &[Expr], scope: &Scope<'_>, out: &mut Vec<Change>) {
    for k in 1..es.len() {
        let (a, b) = (es[k - 1].unascribed(), es[k].unascribed());
        if matches!(a.node, ExprNode::Let(..))
            || matches!(b.node, ExprNode::Let(..))
            || !super::is_statement(b, scope)
        {
            continue;
        }
        let ((wrote, saw), (writes, sees)) = (touched(a, scope), touched(b, scope));
        if wrote.is_disjoint(&sees) && writes.is_disjoint(&saw) {
            continue;
        }
        let mut swapped = es.to_vec();
        swapped.swap(k - 1, k);
        out.push(change(
            "order",
            format!("swap {k} and {}", k + 1),
            "two statements change places",
            ExprNode::Block(swapped),
        ));
    }
}

fn sending(e: &Expr, scope: &Scope<'_>, out: &mut Vec<Change>) {
    let (Part::Send(_), Some(Builtin::Function(op))) = (scope.part, scope.builtin(e)) else {
        return;
    };
    let message = match op {
        FunctionOp::Broadcast | FunctionOp::To | FunctionOp::ToAll => e.children().pop(),
        FunctionOp::Each => None,
        _ => return,
    };
    let mut to = |other: &str, words: &str, new: ExprNode| {
        out.push(change("send", format!("to {other}"), words, new))
    };
    to("nobody", "nothing is sent", call(FunctionOp::Silent, []));
    if let Some(m) = message {
        if op != FunctionOp::Broadcast {
            to("all", "the message goes to all", call(FunctionOp::Broadcast, [m.clone()]));
        }
        if let Some(own) = scope.context(ContextOp::Id) {
            to(
                "itself",
                "the message goes to the sender only",
                call(FunctionOp::To, [own, m.clone()]),
            );
        }
    }
}

/// Changes of a whole function.
fn body(e: &Expr, scope: &Scope<'_>, out: &mut Vec<Change>) {
    let later = |then: ExprNode, other: ExprNode| {
        let first = call(PhaseOp::IsFirst, [scope.context(ContextOp::Phase)?]);
        Some(ExprNode::If(boxed(ExprNode::Not(boxed(first))), boxed(then), boxed(other)))
    };
    match scope.part {
        Part::Update(_) if e.node != ExprNode::Unit => {
            if matches!(e.node, ExprNode::Block(_)) {
                out.push(change("body", "drop", "the round changes nothing", ExprNode::Unit));
            }
            let skipped = later(e.node.clone(), ExprNode::Unit);
            out.extend(skipped.map(|new| {
                change("body", "not in the first phase", "the first phase changes nothing", new)
            }));
        }
        Part::Send(_) => {
            let skipped = later(e.node.clone(), call(FunctionOp::Silent, []));
            out.extend(skipped.map(|new| {
                change("body", "not in the first phase", "nothing is sent in the first phase", new)
            }));
        }
        Part::Halted => {
            for b in [true, false] {
                let words = if b {
                    "every process has halted from the start"
                } else {
                    "no process ever halts"
                };
                out.push(change("body", b.to_string(), words, ExprNode::Bool(b)));
            }
        }
        Part::Coordinator => coordinator(e, scope, out),
        _ => {}
    }
}

fn coordinator(e: &Expr, scope: &Scope<'_>, out: &mut Vec<Change>) {
    if scope.builtin(e) == Some(PhaseOp::RotateFrom.into()) {
        out.push(change(
            "coordinator",
            "constant",
            "the first coordinator stays",
            e.children()[1].node.clone(),
        ));
    }
    let [phase, n, parameters] = scope.function.params.as_slice() else { return };
    if phase == "_" || n == "_" {
        return;
    }
    let rotates = call(PhaseOp::Rotate, [variable(phase), variable(n)]);
    out.push(change("coordinator", "rotate", "the coordinator rotates from process 0", rotates));
    if matches!(&e.node, ExprNode::Field(of, _) if of.node == variable(parameters).node) {
        let rotates = call(PhaseOp::RotateFrom, [variable(phase), e.clone(), variable(n)]);
        out.push(change(
            "coordinator",
            "rotate from",
            "the coordinator rotates from the fixed one",
            rotates,
        ));
    }
}

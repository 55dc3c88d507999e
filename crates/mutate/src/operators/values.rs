//! Values: options, truth values, and one operand for another of its sort.

use super::{Change, Role, Scope, boxed, change};
use crate::surface::surface;
use heardof_core::Sort;
use heardof_core::ir::{Expr, ExprNode};
use heardof_core::typed::source::option;

pub(super) fn propose(e: &Expr, role: Role, scope: &Scope<'_>, out: &mut Vec<Change>) {
    match &e.node {
        ExprNode::Bool(b) => {
            out.push(change(
                "truth",
                format!("{b} to {}", !b),
                format!("`{b}` becomes `{}`", !b),
                ExprNode::Bool(!b),
            ));
        }
        ExprNode::Variant(..) if scope.is_some(e) => {
            out.push(change(
                "option",
                "Some to None",
                "no value in place of a value",
                option(None),
            ));
        }
        ExprNode::Struct(name, fields, base)
            if scope.sort(e).as_ref() == Some(&scope.algorithm.state) =>
        {
            started(name, fields, base.as_deref(), scope, out);
        }
        ExprNode::Set(place, value) => assigned(place, value, scope, out),
        _ => {}
    }
    if role == Role::Value {
        operand(e, scope, out);
    }
}

/// `e` as another expression of the same sort.
fn operand(e: &Expr, scope: &Scope<'_>, out: &mut Vec<Change>) {
    let named = match &e.node {
        ExprNode::Var(_) => true,
        ExprNode::Field(of, _) => scope.is_process(of),
        _ => false,
    };
    let Some(sort) = scope.sort(e).filter(|s| named && *s != Sort::Unit) else { return };
    for other in scope.candidates(&sort) {
        if !same(&e.node, &other) {
            let (from, to) = (surface(e), surface(&Expr::new(other.clone())));
            out.push(change(
                "operand",
                format!("{from} to {to}"),
                format!("`{to}` stands for `{from}`"),
                other,
            ));
        }
    }
}

/// Equal but for the places in the file.
fn same(a: &ExprNode, b: &ExprNode) -> bool {
    let plain = |node: &ExprNode| surface(&Expr::new(node.clone()));
    plain(a) == plain(b)
}

/// The whole right side of an assignment: a variable or field, or `Some(..)`, as another value of
/// its sort.
fn assigned(place: &Expr, value: &Expr, scope: &Scope<'_>, out: &mut Vec<Change>) {
    let Some(sort) = scope.sort(place) else { return };
    let replaced = matches!(&value.unascribed().node, ExprNode::Var(_) | ExprNode::Field(..))
        || scope.is_some(value);
    for other in scope.candidates(&sort).into_iter().filter(|_| replaced) {
        // `p.x = p.x` is the assignment dropped.
        if !same(&other, &place.node) && !same(&other, &value.node) {
            let (from, to) = (surface(value), surface(&Expr::new(other.clone())));
            let new = ExprNode::Set(Box::new(place.clone()), boxed(other));
            out.push(change(
                "operand",
                format!("{from} to {to}"),
                format!("`{to}` stands for `{from}`"),
                new,
            ));
        }
    }
}

/// `None` in a first state as `Some` of something known.
fn started(
    name: &str,
    fields: &[(String, Expr)],
    base: Option<&Expr>,
    scope: &Scope<'_>,
    out: &mut Vec<Change>,
) {
    for (k, (field, value)) in fields.iter().enumerate() {
        let (ExprNode::Variant(..), Some(Sort::Option(inner))) =
            (&value.unascribed().node, scope.sort(value))
        else {
            continue;
        };
        if scope.is_some(value) {
            continue;
        }
        for other in scope.candidates(&inner) {
            let to = surface(&Expr::new(other.clone()));
            let mut fields = fields.to_vec();
            fields[k].1.node = option(Some(Expr::new(other)));
            let new = ExprNode::Struct(name.to_string(), fields, base.cloned().map(Box::new));
            out.push(change(
                "start",
                format!("{field} with {to}"),
                format!("`{field}` starts as `Some({to})`"),
                new,
            ));
        }
    }
}

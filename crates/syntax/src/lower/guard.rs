//! Guards on alternatives. Rust evaluates the guard again for each alternative that matches; the IR
//! evaluates it for the first one only. The two agree if at most one alternative can match, or if
//! the guard reads nothing that the alternatives bind.

use super::Lower;
use super::expr::member;
use super::names::{Name, classify, constant, constructor, is_result_variant, segments};
use super::scope::Variable;
use super::tree::Tree;
use super::types::has_name;
use crate::visit::{self, Visit};
use quote::ToTokens;
use syn::ext::IdentExt;
use syn::{Expr, ExprPath, Lit, Pat, PatIdent, PatOr};

impl Lower<'_> {
    /// Reports the alternatives of `pattern` for which `guard` could be evaluated twice with
    /// different results. Returns whether it may be evaluated twice at all.
    pub(super) fn check_guard(&mut self, pattern: &Pat, guard: &Expr) -> bool {
        let mut may_repeat = false;
        for alternatives in Parts::of(pattern).alternatives {
            let cases: Vec<&Pat> = alternatives.cases.iter().collect();
            let bound = cases.first().map(|case| Parts::of(case).bound).unwrap_or_default();
            let is_read = has_name(
                guard.to_token_stream(),
                &bound.iter().map(String::as_str).collect::<Vec<_>>(),
            );
            let overlap =
                cases.iter().enumerate().any(|(k, a)| cases[..k].iter().any(|b| !disjoint(a, b)));
            may_repeat |= overlap;
            if is_read && overlap {
                let help = "write an arm with the guard for each alternative";
                self.errors.add(
                    alternatives,
                    "a guard on overlapping alternatives is outside the subset",
                    help,
                );
            }
        }
        may_repeat
    }

    /// Reports a `guard` that may be evaluated twice, if its `text` may advance an iterator in a
    /// variable. The IR does not count that as a change.
    pub(super) fn refuse_advancing(&mut self, guard: &Expr, text: &str) {
        /// The methods of iterators that take `&mut self`.
        const ADVANCING: [&str; 9] =
            ["next", "next_back", "nth", "find", "find_map", "position", "rposition", "any", "all"];
        let is_mutable = |receiver: &Tree| {
            self.scope.iter().any(|(name, kind)| {
                *kind == Variable::Place && receiver.is_atom() && receiver.word == *name
            })
        };
        let advances = |node: &Tree| {
            ADVANCING.iter().any(|name| node.is("method", name)) && is_mutable(&node.parts[0])
        };
        if Tree::parse(text).is_some_and(|tree| tree.any(&advances)) {
            self.errors.add(
                guard,
                "a guard on overlapping alternatives must not advance an iterator",
                "write an arm with the guard for each alternative",
            );
        }
    }
}

/// Whether a path in a pattern is a constant.
pub(super) fn is_constant(path: &ExprPath) -> bool {
    match classify(path) {
        Name::Own(name) => constant(&name),
        other => matches!(other, Name::Constant(_)),
    }
}

/// The variables and the alternatives in a pattern.
#[derive(Default)]
struct Parts<'a> {
    bound: Vec<String>,
    alternatives: Vec<&'a PatOr>,
}

impl<'a> Parts<'a> {
    fn of(pattern: &'a Pat) -> Self {
        let mut parts = Parts::default();
        parts.visit_pat(pattern);
        parts
    }
}

impl<'a> Visit<'a> for Parts<'a> {
    fn visit_pat_ident(&mut self, pattern: &'a PatIdent) {
        self.bound.extend(
            Some(pattern.ident.unraw().to_string())
                .filter(|name| !name.starts_with(char::is_uppercase)),
        );
        visit::visit_pat_ident(self, pattern);
    }
    fn visit_pat_or(&mut self, pattern: &'a PatOr) {
        self.alternatives.push(pattern);
        visit::visit_pat_or(self, pattern);
    }
}

/// Whether no value matches both patterns. False if in doubt.
fn disjoint(a: &Pat, b: &Pat) -> bool {
    match (inner(a), inner(b)) {
        (Pat::Or(alternatives), other) | (other, Pat::Or(alternatives)) => {
            alternatives.cases.iter().all(|case| disjoint(case, other))
        }
        (a, b) => match (split(a), split(b)) {
            (Some((a, _)), Some((b, _))) if a != b => {
                !a.is_empty() && !b.is_empty() && a.rsplit("::").next() != b.rsplit("::").next()
            }
            (Some((_, a)), Some((_, b))) => a
                .iter()
                .any(|(field, a)| b.iter().any(|(other, b)| field == other && disjoint(a, b))),
            _ => false,
        },
    }
}

/// The pattern without parentheses, `&` and `name @`.
fn inner(pattern: &Pat) -> &Pat {
    match pattern {
        Pat::Paren(pattern) => inner(&pattern.pat),
        Pat::Reference(pattern) => inner(&pattern.pat),
        Pat::Ident(PatIdent { subpat: Some((_, pattern)), .. }) => inner(pattern),
        other => other,
    }
}

/// The variant or literal that a pattern requires, and the patterns of its fields.
fn split(pattern: &Pat) -> Option<(String, Vec<(String, &Pat)>)> {
    fn numbered<'a>(fields: impl IntoIterator<Item = &'a Pat>) -> Vec<(String, &'a Pat)> {
        fields.into_iter().enumerate().map(|(k, field)| (k.to_string(), field)).collect()
    }
    // The name is empty for a struct, and for a variant without its enum. `Ok` may be written with
    // and without.
    let variant = |path| match segments(path).pop() {
        Some(name) if is_result_variant(&name) && path.segments.len() == 1 => {
            format!("Result::{name}")
        }
        _ => constructor(path).variant().unwrap_or_default(),
    };
    Some(match pattern {
        Pat::Lit(literal) => match &literal.lit {
            Lit::Bool(value) => (value.value.to_string(), vec![]),
            Lit::Int(value) => (value.base10_parse::<i128>().ok()?.to_string(), vec![]),
            _ => return None,
        },
        Pat::Ident(name) if name.ident == "None" => ("None".to_string(), vec![]),
        Pat::Path(path) if !is_constant(path) => (variant(&path.path), vec![]),
        Pat::Tuple(tuple) => (String::new(), numbered(&tuple.elems)),
        Pat::TupleStruct(tuple) => (variant(&tuple.path), numbered(&tuple.elems)),
        Pat::Struct(named) => (
            variant(&named.path),
            named.fields.iter().map(|f| (member(&f.member), &*f.pat)).collect(),
        ),
        _ => return None,
    })
}

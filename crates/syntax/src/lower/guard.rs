//! Guards on alternatives. Rust evaluates the guard again for each alternative that matches; the IR evaluates it for the first one only.
//! The two agree if at most one alternative can match, or if the guard reads nothing that the alternatives bind.

use super::Lower;
use super::expr::member;
use super::names::constructor;
use super::types::has_name;
use quote::ToTokens;
use syn::ext::IdentExt;
use syn::visit::{self, Visit};
use syn::{Expr, Lit, Pat, PatIdent, PatOr};

impl Lower<'_> {
    /// Reports the alternatives of `pattern` for which `guard` could be evaluated twice with different results.
    pub(super) fn guard_runs_once(&mut self, pattern: &Pat, guard: &Expr) {
        for alternatives in Parts::of(pattern).alternatives {
            let cases: Vec<&Pat> = alternatives.cases.iter().collect();
            let bound = cases.first().map(|case| Parts::of(case).bound).unwrap_or_default();
            let is_read = has_name(guard.to_token_stream(), &bound.iter().map(String::as_str).collect::<Vec<_>>());
            if is_read && cases.iter().enumerate().any(|(k, a)| cases[..k].iter().any(|b| !disjoint(a, b))) {
                let help = "write an arm with the guard for each alternative";
                self.errors.add(alternatives, "a guard on overlapping alternatives is outside the subset", help);
            }
        }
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
        self.bound.extend(Some(pattern.ident.unraw().to_string()).filter(|name| name != "None"));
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
        (Pat::Or(alternatives), other) | (other, Pat::Or(alternatives)) => alternatives.cases.iter().all(|case| disjoint(case, other)),
        (a, b) => match (split(a), split(b)) {
            (Some((a, _)), Some((b, _))) if a != b => true,
            (Some((_, a)), Some((_, b))) => a.iter().any(|(field, a)| b.iter().any(|(other, b)| field == other && disjoint(a, b))),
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
    let variant = |path| constructor(path).variant().unwrap_or_default();
    Some(match pattern {
        Pat::Lit(literal) => match &literal.lit {
            Lit::Bool(value) => (value.value.to_string(), vec![]),
            Lit::Int(value) => (value.base10_digits().to_string(), vec![]),
            _ => return None,
        },
        Pat::Ident(name) if name.ident == "None" => ("None".to_string(), vec![]),
        Pat::Path(path) => (variant(&path.path), vec![]),
        Pat::Tuple(tuple) => (String::new(), numbered(&tuple.elems)),
        Pat::TupleStruct(tuple) => (variant(&tuple.path), numbered(&tuple.elems)),
        Pat::Struct(named) => (variant(&named.path), named.fields.iter().map(|f| (member(&f.member), &*f.pat)).collect()),
        _ => return None,
    })
}

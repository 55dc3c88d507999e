//! Checks that a certificate proves the intended condition.
//!
//! A certificate with other assumptions may be flawless and still prove nothing about the
//! algorithm. So the caller derives the condition from the algorithm again, and the certificate may
//! assume only the assumptions of that condition, or pieces of them.
//!
//! Worked example: `∀i. if c(i) then x_(i) = v else x_(i) = x(i)` has the pieces
//! `∀i. ¬c(i) ∨ x_(i) = v` and `∀i. c(i) ∨ x_(i) = x(i)`.

use crate::Checker;
use crate::sorts::Names;
use crate::term::{Term, junction, not, quantify, raw};
use std::borrow::Cow;

/// A condition.
pub(crate) struct Expected {
    name: String,
    names: Names,
    /// The assumptions, and the pieces of them, by what they are called.
    may_assume: Vec<(String, Term)>,
}

impl Expected {
    /// What was read of it.
    pub(crate) fn new(condition: Checker) -> Expected {
        let all = |(label, formula): (&String, &Term)| {
            let parts = std::iter::once(formula.clone()).chain(pieces(formula));
            parts.map(|part| (label.clone(), nameless(&part, &[]))).collect::<Vec<_>>()
        };
        let may_assume =
            condition.labels.iter().zip(&condition.assumptions).flat_map(all).collect();
        Expected { name: condition.accepted.condition, names: condition.clauses.names, may_assume }
    }
    /// Whether it is the condition's name, at any position in the source. The name only improves
    /// the message: the assumptions are what ties a certificate to its condition.
    pub(crate) fn name(&self, found: &str) -> Result<(), String> {
        if without_position(&self.name) == without_position(found) {
            Ok(())
        } else {
            Err(format!("this is a certificate of `{found}`, not of `{}`", self.name))
        }
    }
    /// Whether a symbol of the condition has the sorts that it has there. Other symbols are free:
    /// nothing is assumed about them.
    pub(crate) fn symbol(&self, name: &str, found: &Names) -> Result<(), String> {
        let same =
            self.names.symbols.get(name).is_none_or(|sorts| found.symbols.get(name) == Some(sorts));
        if same { Ok(()) } else { Err(format!("`{name}` has different sorts in the condition")) }
    }
    /// Whether the condition declares this sum.
    pub(crate) fn sum(&self, total: &str, summand: &str) -> Result<(), String> {
        if self.names.sums.get(total).is_some_and(|known| &**known == summand) {
            Ok(())
        } else {
            Err(format!("`{total}` is not the sum of `{summand}` in the condition"))
        }
    }
    /// Whether the condition assumes it under this name, whatever its variables are called.
    pub(crate) fn assumption(&self, label: &str, formula: &Term) -> Result<(), String> {
        let formula = nameless(formula, &[]);
        let known =
            self.may_assume.iter().any(|(called, known)| called == label && *known == formula);
        if known {
            Ok(())
        } else {
            Err(format!("the condition does not assume this formula as {label}"))
        }
    }
}

/// `defined/init:sub` for `defined/init:sub@31#2`. The suffix changes when lines move.
fn without_position(name: &str) -> &str {
    match name.split_once('@') {
        Some((operation, _)) if name.starts_with("defined/") || name.starts_with("loop/") => {
            operation
        }
        _ => name,
    }
}

/// Names each variable by the number of binders around its own. The prover numbers variables
/// throughout an algorithm, so a new condition would rename those of the others.
fn nameless(term: &Term, outer: &[&str]) -> Term {
    let mut scope = Cow::from(outer);
    if let ("forall" | "exists" | "set", [binders @ .., _]) = (&*term.head, &term.list[..]) {
        scope.to_mut().extend(binders.iter().map(|binder| &*binder.head));
    }

    let list = term.list.iter().map(|part| nameless(part, &scope)).collect();
    match scope.iter().rposition(|variable| term.is(variable)) {
        Some(depth) => raw(&format!("?{depth}"), list),
        None => raw(&term.head, list),
    }
}

/// Formulas whose conjunction is equivalent to the formula.
fn pieces(formula: &Term) -> Vec<Term> {
    match (&*formula.head, &formula.list[..]) {
        ("and", parts) => parts.iter().flat_map(pieces).collect(),
        ("forall", [binders @ .., body]) => {
            pieces(body).into_iter().map(|piece| quantify(true, binders, piece)).collect()
        }
        ("ite", [c, a, b]) => {
            let under = |guard: Term| move |piece| junction(false, vec![guard.clone(), piece]);
            pieces(a)
                .into_iter()
                .map(under(not(c.clone())))
                .chain(pieces(b).into_iter().map(under(c.clone())))
                .collect()
        }
        _ => vec![formula.clone()],
    }
}

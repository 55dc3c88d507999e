//! Indexing, slices, ranges and arrays.
//!
//! Example: `v[..=k]` is `(method $slice v 0 (op + k 1))`.

use super::Lower;
use super::expr::strip;
use super::order::{before_reading, before_reading_whole};
use super::text::{call, method, op, preceded};
use super::tree::may_change;
use crate::sexp::list;
use proc_macro2::Span;
use syn::spanned::Spanned;
use syn::{Expr, ExprIndex, ExprRange, RangeLimits};

impl Lower<'_> {
    pub(super) fn index(&mut self, e: &ExprIndex) -> String {
        let (at, base) = (e.bracket_token.span.open(), self.read(&e.expr));
        if let Expr::Range(range) = strip(&e.index) {
            return self.ranged(at, ["$slice", "$slice-from"], &base, range);
        }
        let (mut key, mut steps) = (self.read(&e.index), vec![]);
        // Rust reads an array after its index, which may change it.
        let root = self.root(self.origin(&e.expr));
        if let Some((variable, ..)) = root
            && !base.contains("(index@")
            && may_change(&key, &base)
        {
            // But it follows a reference to a `Vec` before the index.
            if self.state_parameter() != Some(&variable) {
                key = before_reading_whole(&base, key);
            }
            key = self.held("key", key, &mut steps);
        } else if is_place(&e.expr) {
            key = before_reading(&base, key);
        }
        preceded(at, &steps, list("index", at, [base, key]))
    }

    /// A method of a sequence that takes a range: `closed` with its two bounds, or `open` with its
    /// start.
    pub(super) fn ranged(
        &mut self,
        at: Span,
        [closed, open]: [&str; 2],
        sequence: &str,
        range: &ExprRange,
    ) -> String {
        match self.bounds(range) {
            (start, Some(end)) => method(at, closed, &[sequence, &start, &end]),
            (start, None) => method(at, open, &[sequence, &start]),
        }
    }

    /// The first index of a range, and the one after its last.
    pub(super) fn bounds(&mut self, range: &ExprRange) -> (String, Option<String>) {
        let start = range.start.as_ref().map_or("0".to_string(), |start| self.value(start));
        let end = range.end.as_ref().map(|end| self.value(end));
        let is_inclusive = matches!(range.limits, RangeLimits::Closed(_));
        (
            start,
            end.map(|end| if is_inclusive { op(range.limits.span(), "+", &end, "1") } else { end }),
        )
    }

    pub(super) fn range(&mut self, e: &ExprRange) -> String {
        let (Some(start), Some(end)) = (&e.start, &e.end) else {
            return self.refuse(
                e,
                "a range without both bounds is outside the subset here",
                "write both, `a..b`, or compare with `<=`",
            );
        };
        let name =
            if matches!(e.limits, RangeLimits::Closed(_)) { "$range-inclusive" } else { "$range" };
        call(e.limits.span(), name, &[&self.value(start), &self.value(end)])
    }

    /// `[a, b]` or `[a; n]`
    pub(super) fn array(&mut self, e: &Expr, at: Span) -> String {
        let (name, operands) = match e {
            Expr::Repeat(repeat) => ("$repeat", vec![&*repeat.expr, &*repeat.len]),
            Expr::Array(array) => ("$vec", array.elems.iter().collect()),
            other => return self.value(other),
        };
        let operands: Vec<String> = operands.into_iter().map(|e| self.value(e)).collect();
        list("call", at, [name.to_string()].into_iter().chain(operands))
    }
}

/// Whether `e` is a variable, or what fields, indices and `*` lead to from one.
fn is_place(e: &Expr) -> bool {
    match strip(e) {
        Expr::Field(e) => is_place(&e.base),
        Expr::Index(e) => is_place(&e.expr),
        Expr::Unary(e) => is_place(&e.expr),
        other => matches!(other, Expr::Path(_)),
    }
}

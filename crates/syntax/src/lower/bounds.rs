//! `range` of a `BTreeMap` or a `BTreeSet`. The bounds are written in the call, and each is followed
//! in the text by whether it is included.
//!
//! Example: `m.range(a..b)` is `(method $between m a true b false)`.

use super::Lower;
use super::expr::strip;
use super::names::segments;
use super::place::called;
use crate::sexp::list;
use syn::{Expr, ExprMethodCall, Path, RangeLimits};

/// One end of a range.
pub(crate) struct Bound<'e> {
    /// The key and whether it is included; `None` if this end is open.
    pub(crate) key: Option<(&'e Expr, bool)>,
    /// The variant of `std::ops::Bound` as it is written, and its path below `std`.
    pub(crate) variant: Option<(&'e Path, &'static str)>,
}

/// The receiver and the bounds, if `e` is a call of `range` with such an argument.
pub(crate) fn of_range(e: &Expr) -> Option<(&Expr, [Bound<'_>; 2])> {
    let (call, _) = called(e)?;
    Some((&call.receiver, bounds(call)?))
}

fn bounds(call: &ExprMethodCall) -> Option<[Bound<'_>; 2]> {
    let argument = call.args.first().filter(|_| call.method == "range" && call.args.len() == 1)?;
    match strip(argument) {
        Expr::Range(range) => {
            let is_closed = matches!(range.limits, RangeLimits::Closed(_));
            let keys =
                [range.start.as_deref().zip(Some(true)), range.end.as_deref().zip(Some(is_closed))];
            Some(keys.map(|key| Bound { key, variant: None }))
        }
        Expr::Tuple(pair) if pair.elems.len() == 2 => {
            Some([variant(&pair.elems[0])?, variant(&pair.elems[1])?])
        }
        _ => None,
    }
}

/// `Included(key)`, `Excluded(key)` or `Unbounded`
fn variant(e: &Expr) -> Option<Bound<'_>> {
    let (constructor, key) = match strip(e) {
        Expr::Call(call) if call.args.len() == 1 => (strip(&call.func), call.args.first()),
        other => (other, None),
    };
    let Expr::Path(syn::ExprPath { qself: None, path, .. }) = constructor else { return None };
    let (key, standard) = match (segments(path).pop()?.as_str(), key) {
        _ if path.segments.iter().any(|segment| !segment.arguments.is_none()) => return None,
        ("Included", Some(key)) => (Some((key, true)), "ops::Bound::Included"),
        ("Excluded", Some(key)) => (Some((key, false)), "ops::Bound::Excluded"),
        ("Unbounded", None) => (None, "ops::Bound::Unbounded"),
        _ => return None,
    };
    Some(Bound { key, variant: Some((path, standard)) })
}

impl Lower<'_> {
    /// The call, if it is one of `range` with its bounds.
    pub(super) fn keys_in_range(&mut self, call: &ExprMethodCall) -> Option<String> {
        let [start, end] = bounds(call)?.map(|bound| bound.key);
        let name = match (start, end) {
            (Some(_), Some(_)) => "$between",
            (Some(_), None) => "$from",
            (None, Some(_)) => "$until",
            (None, None) => "iter",
        };

        let mut parts = vec![name.to_string(), self.read(&call.receiver)];
        for (key, is_included) in start.into_iter().chain(end) {
            parts.extend([self.read(key), is_included.to_string()]);
        }
        Some(list("method", call.method.span(), parts))
    }
}

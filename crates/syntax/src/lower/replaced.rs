//! Functions and methods of the standard library that the text replaces by simpler operations.
//!
//! Example: `std::mem::take(&mut p.log)` is `{ let old = p.log; p.log = Default::default(); old }`.

use super::Lower;
use super::expr::strip;
use super::names::segments;
use super::order::separate;
use super::place::Used;
use super::text::{
    Step, call, changeable, check_before_exit, has_effects, has_exit, lambda, method, op, preceded,
};
use super::types::erased;
use crate::sexp::list;
use syn::spanned::Spanned;
use syn::{Expr, ExprCall, ExprMethodCall, ExprRange, RangeLimits};

impl Lower<'_> {
    /// The call, if it is one of `std::mem` or `std::iter`.
    pub(super) fn standard_function(&mut self, e: &ExprCall) -> Option<String> {
        let Expr::Path(path) = strip(&e.func) else { return None };
        let (words, at) = (segments(&path.path), e.func.span());
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let (["std" | "core", module, name] | [module, name]) = words.as_slice() else {
            return None;
        };
        let arguments: Vec<&Expr> = e.args.iter().collect();
        if path.qself.is_some()
            || path.path.segments.iter().any(|segment| !segment.arguments.is_none())
        {
            return None;
        }
        let sequence = match (*module, *name, arguments.as_slice()) {
            ("mem", "take", [target]) | ("mem", "replace" | "swap", [target, _])
                if self.is_mutable_reference(target) =>
            {
                return Some(self.exchange(e, name));
            }
            ("iter", "empty", []) => call(at, "$vec", &[]),
            ("iter", "once", [item]) => call(at, "$vec", &[&self.value(item)]),
            ("iter", "repeat_n", [item, count]) => {
                call(at, "$repeat", &[&self.value(item), &self.value(count)])
            }
            _ => return None,
        };
        Some(method(at, "into_iter", &[&sequence]))
    }

    /// `mem::take`, `mem::replace` and `mem::swap`
    fn exchange(&mut self, e: &ExprCall, name: &str) -> String {
        let (at, mut steps) = (e.func.span(), vec![]);
        let place = self.place(&e.args[0], Used::Repeatedly, &mut steps);
        let after_first = steps.len();
        let other = (name == "swap")
            .then(|| self.place(self.coerced(&e.args[1]), Used::Repeatedly, &mut steps));
        check_before_exit(at, &place, after_first, &mut steps);
        let old = self.held("old", place.clone(), &mut steps);
        let new = match (&other, e.args.get(1)) {
            (Some(other), _) => other.clone(),
            (None, Some(value)) => self.value(value),
            (None, None) => call(at, "$default", &[]),
        };
        let new = self.held("new", new, &mut steps);
        steps.push(Step::Run(list("set", at, [place, new])));
        preceded(at, &steps, other.map_or(old.clone(), |other| list("set", at, [other, old])))
    }

    /// The call, if the text has no method of this name and form.
    pub(super) fn standard_method(&mut self, e: &ExprMethodCall, name: &str) -> Option<String> {
        let at = e.method.span();
        let argument = e.args.first().filter(|_| e.args.len() == 1).map(strip);
        Some(match (name, argument) {
            ("for_each", Some(closure)) if self.as_closure(closure, 1).is_some() => {
                self.for_each(e)
            }
            ("append", Some(other)) if self.is_mutable_reference(other) => self.append(e, other),
            ("range", Some(_)) => self.keys_in_range(e)?,
            ("get", Some(Expr::Range(range))) => {
                let sequence = self.read(&e.receiver);
                // `get(..=usize::MAX)` is `None`, so the end must not be incremented first.
                if let (RangeLimits::Closed(_), Some(last)) = (&range.limits, &range.end) {
                    let start = range.start.as_ref().map_or("0".into(), |start| self.value(start));
                    return Some(method(
                        at,
                        "$get-slice-inclusive",
                        &[&sequence, &start, &self.value(last)],
                    ));
                }
                self.ranged(at, ["$get-slice", "$get-slice-from"], &sequence, range)
            }
            ("drain", Some(Expr::Range(range))) => {
                let mut steps = vec![];
                let sequence = changeable(at, &self.place(&e.receiver, Used::Once, &mut steps));
                preceded(at, &steps, self.ranged(at, ["$drain", "$drain-from"], &sequence, range))
            }
            ("zip", Some(other)) => match (open_range(&e.receiver), open_range(other)) {
                (None, Some(start)) => self.counted(e, &e.receiver, start, false),
                (Some(start), None) => self.counted(e, other, start, true),
                _ => return None,
            },
            ("as_deref", None) if e.args.is_empty() => {
                let item = self.fresh("value");
                let slice = method(at, "as_slice", &[&erased(name, true, at, item.clone())]);
                method(
                    at,
                    "map",
                    &[&erased(name, true, at, self.read(&e.receiver)), &lambda(at, &item, &slice)],
                )
            }
            _ => return None,
        })
    }

    /// `a.append(&mut b)` moves the elements of `b`.
    fn append(&mut self, e: &ExprMethodCall, other: &Expr) -> String {
        let (at, mut steps) = (e.method.span(), vec![]);
        let (target, value) = self.standard_receiver(e, Used::Repeatedly, &mut steps);
        steps.push(Step::Run(value));
        let moved = match strip(other) {
            Expr::Reference(temporary)
                if matches!(
                    strip(&temporary.expr),
                    Expr::Call(_) | Expr::MethodCall(_) | Expr::Macro(_)
                ) =>
            {
                self.value(&temporary.expr)
            }
            _ => {
                let source = self.place(self.coerced(other), Used::Repeatedly, &mut steps);
                let moved = self.held("moved", source.clone(), &mut steps);
                steps.push(Step::Run(method(at, "clear", &[&changeable(at, &source)])));
                moved
            }
        };
        preceded(at, &steps, method(at, "extend", &[&changeable(at, &target), &moved]))
    }

    /// `items.zip(start..)`, or `(start..).zip(items)` if the counter `is_first`.
    fn counted(
        &mut self,
        e: &ExprMethodCall,
        items: &Expr,
        start: &Expr,
        is_first: bool,
    ) -> String {
        let (at, index, item) = (e.method.span(), self.fresh("index"), self.fresh("item"));
        let (mut before, mut steps) = (vec![], vec![]);
        let mut first = self.value(start);
        let mut items = self.value(items);

        // The text evaluates the start first.
        if !is_first {
            if has_exit(&first) || has_exit(&items) && has_effects(&first) {
                return self.refuse(
                    start,
                    "the start of this range may depend on the order of evaluation",
                    "bind it with `let` first",
                );
            }
            separate(&mut first, &mut items, None);
        }

        let start = self.held("start", first, &mut before);
        before.extend(is_first.then(|| Step::check(op(at, "+", &start, "1"))));
        let counter =
            self.held("counter", op(at, "+", &start, &method(at, "$cast", &[&index])), &mut steps);
        // An open range computes the successor of what it yields. As the first of the two it yields
        // once more.
        steps.push(Step::Run(op(at, "+", &counter, if is_first { "2" } else { "1" })));
        let pair = list("tuple", at, if is_first { [&counter, &item] } else { [&item, &counter] });
        let numbered = method(
            at,
            "enumerate",
            &[&if is_first { method(at, "into_iter", &[&items]) } else { items }],
        );
        preceded(
            at,
            &before,
            method(
                at,
                "map",
                &[
                    &numbered,
                    &lambda(at, &format!("(tp {index} {item})"), &preceded(at, &steps, pair)),
                ],
            ),
        )
    }
}

/// The start of `start..`.
fn open_range(e: &Expr) -> Option<&Expr> {
    if let Expr::Range(ExprRange { start: Some(start), end: None, .. }) = strip(e) {
        Some(start)
    } else {
        None
    }
}

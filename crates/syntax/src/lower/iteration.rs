//! `for` loops, `for_each`, and iterators over mutable references.
//!
//! An iterator over mutable references runs over the indices or keys instead. In
//! `for e in v.iter_mut().rev()` the source is `v.$keys().rev()`, and `e` is an alias of the
//! element at the key.

use super::expr::strip;
use super::place::{Used, called};
use super::scope::Shape;
use super::text::{Step, call, check_before_exit, lambda, method, preceded, sequence, unit};
use super::{HOLE, Lower};
use crate::sexp::list;
use proc_macro2::Span;
use syn::spanned::Spanned;
use syn::{Expr, ExprForLoop, ExprMethodCall};

/// How an item of the source in the text stands for an item in Rust.
enum Item {
    /// It is the item.
    Same,
    /// It is an index or a key of this collection, whose `iter_mut` yields the item.
    Element(String),
    /// It is an index or a key of this collection, at which the item points to the value.
    Value(String),
    Pair(Box<Item>, Box<Item>),
}

impl Item {
    /// A copy of the item that `key` stands for, and its shape.
    fn at(&self, at: Span, key: &str) -> (String, Shape) {
        let place = match self {
            Item::Same => return (key.to_string(), Shape::Value),
            Item::Element(collection) => method(at, "$element", &[collection, key]),
            Item::Value(collection) => list("index", at, [collection, key]),
            Item::Pair(first, second) => {
                let (first, second) = (
                    first.at(at, &list("field", at, [key, "0"])),
                    second.at(at, &list("field", at, [key, "1"])),
                );
                return (
                    list("tuple", at, [first.0, second.0]),
                    Shape::Tuple(vec![first.1, second.1]),
                );
            }
        };
        (place.clone(), Shape::reference(place))
    }
}

impl Lower<'_> {
    pub(super) fn for_loop(&mut self, e: &ExprForLoop) -> String {
        let (at, mut steps) = (e.for_token.span, vec![]);
        let (source, item) = self.iterable(&e.expr, &mut steps);
        let text = self.scoped(|lower| {
            let mut bindings = vec![];
            let parameter = if matches!(item, Item::Same) && !super::types::names_a_type(&e.pat) {
                lower.pattern(&e.pat, &Shape::Value, &mut bindings)
            } else {
                let key = lower.fresh("key");
                let (value, shape) = item.at(at, &key);
                let value = lower.matched([&*e.pat], at, value);
                lower.bind(&e.pat, value, &shape, &mut bindings);
                key
            };
            lower.repeated(at, e.label.as_ref(), &source, &parameter, |lower| {
                preceded(at, &bindings, lower.block(&e.body))
            })
        });
        preceded(at, &steps, text)
    }

    /// `iterator.for_each(|item| ..)`
    pub(super) fn for_each(&mut self, e: &ExprMethodCall) -> String {
        let (at, key, mut steps) = (e.method.span(), self.fresh("item"), vec![]);
        let (source, item) = self.iterator(&e.receiver, &mut steps);
        let text = self.scoped(|lower| {
            // The copies of a `move` closure live as long as the loop, but the source is evaluated
            // before they are made.
            let body = lower.applied_repeatedly(&e.args[0], item.at(at, &key), &source, &mut steps);
            lower.repeated(at, None, &source, &key, |_| sequence(at, vec![body, unit(at)]))
        });
        preceded(at, &steps, text)
    }

    /// Whether `e` is an iterator whose items contain mutable references.
    pub(super) fn is_mutable_iterator(&self, e: &Expr) -> bool {
        called(e).is_some_and(|(call, name)| match (name.as_str(), call.args.len()) {
            ("iter_mut" | "values_mut", 0) => true,
            ("into_iter", 0) => self.is_mutable_iterable(&call.receiver),
            ("zip", 1) if self.is_mutable_iterable(&call.args[0]) => true,
            ("enumerate" | "rev", 0)
            | ("zip" | "skip" | "take" | "step_by" | "filter" | "skip_while" | "take_while", 1) => {
                self.is_mutable_iterator(&call.receiver)
            }
            _ => false,
        })
    }

    fn is_mutable_iterable(&self, e: &Expr) -> bool {
        self.is_mutable_reference(e) || self.is_mutable_iterator(e)
    }

    fn iterable(&mut self, e: &Expr, steps: &mut Vec<Step>) -> (String, Item) {
        if !self.is_mutable_reference(e) {
            return self.iterator(e, steps);
        }
        let collection =
            if let Expr::Reference(reference) = strip(e) { &reference.expr } else { e };
        let (keys, place) = self.keys(collection, steps);
        (keys, Item::Element(place))
    }

    /// The indices or keys of a collection or of a slice, and the place of the collection.
    fn keys(&mut self, collection: &Expr, steps: &mut Vec<Step>) -> (String, String) {
        let at = collection.span();
        if let Expr::Index(slice) = strip(collection)
            && let Expr::Range(range) = strip(&slice.index)
        {
            let place = self.place(&slice.expr, Used::Repeatedly, steps);
            let (start, end) = self.bounds(range);
            let start = self.held("start", start, steps);
            let end = self.held("end", end.unwrap_or_else(|| method(at, "len", &[&place])), steps);
            check_before_exit(at, &place, steps.len() - 2, steps);
            steps.push(Step::Run(method(at, "$slice", &[&place, &start, &end])));
            return (call(at, "$range", &[&start, &end]), place);
        }
        let place = self.place(collection, Used::Repeatedly, steps);
        (method(at, "$keys", &[&place]), place)
    }

    fn iterator(&mut self, e: &Expr, steps: &mut Vec<Step>) -> (String, Item) {
        let Some((e, name)) = called(e).filter(|_| self.is_mutable_iterator(e)) else {
            return (self.value(e), Item::Same);
        };
        let at = e.method.span();
        match name.as_str() {
            "into_iter" => return self.iterable(&e.receiver, steps),
            "iter_mut" | "values_mut" => {
                let (keys, place) = self.keys(&e.receiver, steps);
                return (
                    keys,
                    if name == "iter_mut" { Item::Element(place) } else { Item::Value(place) },
                );
            }
            _ => {}
        }
        let (source, item) = self.iterator(&e.receiver, steps);
        if name == "zip" {
            let mut later = vec![];
            let (other, second) = self.iterable(&e.args[0], &mut later);
            if !later.is_empty() {
                let help = "borrow the collection first: `let other = &mut ..;`, then `zip(other)`";
                self.errors.add(
                    &e.args[0],
                    "a computed place in `zip` is outside the subset",
                    help,
                );
            }
            return (
                method(at, "zip", &[&source, &other]),
                Item::Pair(Box::new(item), Box::new(second)),
            );
        }
        let source = self.on_keys(e, &name, &source, &item);
        (
            source,
            if name == "enumerate" {
                Item::Pair(Box::new(Item::Same), Box::new(item))
            } else {
                item
            },
        )
    }

    /// A method of an iterator that keeps or selects items, applied to their keys.
    fn on_keys(&mut self, e: &ExprMethodCall, name: &str, source: &str, item: &Item) -> String {
        let at = e.method.span();
        let argument = e.args.first().map(|argument| {
            if matches!(name, "skip" | "take" | "step_by" | "nth") {
                return self.value(argument);
            }
            if matches!(strip(argument), Expr::Closure(closure) if closure.capture.is_some()) {
                self.errors.add(argument, "`move` is outside the subset here", "delete it");
                return HOLE.to_string();
            }
            let key = self.fresh("key");
            let copy = (item.at(at, &key).0, Shape::Value);
            lambda(at, &key, &self.frozen(|lower| lower.applied(argument, Some(copy))))
        });
        list("method", at, [name, source].into_iter().chain(argument.as_deref()))
    }

    /// `v.iter_mut().find(..)` and its like: a copy of the option, and the shape of its content.
    pub(super) fn selected(
        &mut self,
        e: &ExprMethodCall,
        name: &str,
        steps: &mut Vec<Step>,
    ) -> (String, Shape) {
        let (at, key) = (e.method.span(), self.fresh("key"));
        let (source, item) = self.iterator(&e.receiver, steps);
        let found = self.on_keys(e, name, &source, &item);
        let found = self.held("found", found, steps);
        (
            method(at, "map", &[&found, &lambda(at, &key, &item.at(at, &key).0)]),
            item.at(at, &method(at, "unwrap", &[&found])).1,
        )
    }
}

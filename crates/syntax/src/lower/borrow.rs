//! Matched values that contain mutable references.
//!
//! The pattern is matched against a copy, and each of its variables is an alias of a place. In
//! `if let Some(e) = v.get_mut(k)` the copy is `v.get(k)`, and `e` stands for `v[k]`.

use super::expr::strip;
use super::place::{Used, called, is_entry};
use super::scope::{Borrowed, Shape};
use super::text::{Step, method};
use super::types::has_name;
use super::{HOLE, Item, Lower, Variable};
use crate::sexp::list;
use crate::visit::{self, Visit};
use quote::ToTokens;
use syn::{Expr, Pat, PatIdent};

impl Lower<'_> {
    /// The value that `patterns` are matched against, after `steps`.
    pub(super) fn subject(
        &mut self,
        e: &Expr,
        patterns: &[&Pat],
        steps: &mut Vec<Step>,
    ) -> (String, Shape) {
        match strip(e) {
            e if self.is_unknown(e) => {
                (self.value(e), Shape::Reference(Borrowed { place: None, kind: Variable::Unknown }))
            }
            e if is_entry(e)
                && patterns.iter().any(|pattern| {
                    has_name(pattern.to_token_stream(), &["Vacant", "Occupied"])
                }) =>
            {
                let help = "match on `get_mut(&key)`, and call `insert` in the arm `None`";
                let unknown = Shape::Reference(Borrowed { place: None, kind: Variable::Unknown });
                (
                    self.refuse(e, "matching on an entry of a map is outside the subset", help),
                    unknown,
                )
            }
            e if let Some(inner) = self.inner_reference(e)
                && !patterns.is_empty()
                && patterns.iter().all(|pattern| dereferences(pattern)) =>
            {
                let place = self.place(inner, Used::Repeatedly, steps);
                (place.clone(), Shape::reference(place))
            }
            e if self.holds_mutable_reference(e) => self.with_references(e, steps),
            e if patterns.iter().any(|pattern| has_ref_mut(pattern)) => {
                let place = self.place(e, Used::Repeatedly, steps);
                (place.clone(), Shape::Place(place))
            }
            _ => (self.value(e), Shape::Value),
        }
    }

    fn holds_mutable_reference(&self, e: &Expr) -> bool {
        match strip(e) {
            Expr::Tuple(tuple) => tuple.elems.iter().any(|e| self.holds_mutable_reference(e)),
            e => self.is_mutable_reference(e) || self.borrows_optionally(e),
        }
    }

    fn with_references(&mut self, e: &Expr, steps: &mut Vec<Step>) -> (String, Shape) {
        if let Some((name, variable, k)) = self.root(e) {
            let is_of_state = variable == Variable::Part
                || variable == Variable::Reference && self.rules.item == Item::Round;
            let kind = if is_of_state { Variable::Part } else { Variable::Alias };
            return (
                name.clone(),
                Shape::Reference(Borrowed { place: self.may_change(k).then_some(name), kind }),
            );
        }
        if let Expr::Tuple(tuple) = e {
            let element = |e| {
                let (value, shape) = self.subject(e, &[], steps);
                (self.held("value", value, steps), shape)
            };
            let (values, shapes): (Vec<String>, Vec<Shape>) =
                tuple.elems.iter().map(element).unzip();
            return (list("tuple", tuple.paren_token.span.open(), values), Shape::Tuple(shapes));
        }
        if self.borrows(e) {
            let place = self.place(e, Used::Repeatedly, steps);
            return (place.clone(), Shape::reference(place));
        }
        let (option, shape) = self.optional(e, Used::Repeatedly, steps);
        (option, Shape::Optional(Box::new(shape)))
    }

    /// Whether `e` creates an `Option` of a mutable reference.
    pub(super) fn borrows_optionally(&self, e: &Expr) -> bool {
        called(e).is_some_and(|(call, name)| match (name.as_str(), call.args.len()) {
            ("as_mut" | "first_mut" | "last_mut", 0) | ("get_mut", 1) => true,
            ("next" | "next_back" | "last", 0)
            | ("find" | "nth" | "max_by_key" | "min_by_key", 1) => {
                self.is_mutable_iterator(&call.receiver)
            }
            _ => false,
        })
    }

    /// For `e` that [borrows optionally](Self::borrows_optionally): a copy of the option, and the
    /// shape of its content.
    pub(super) fn optional(
        &mut self,
        e: &Expr,
        used: Used,
        steps: &mut Vec<Step>,
    ) -> (String, Shape) {
        let Some((call, name)) = called(e) else { return (HOLE.to_string(), Shape::Value) };
        if !name.ends_with("_mut") {
            return self.selected(call, &name, steps);
        }
        let (at, used) =
            (call.method.span(), if name == "last_mut" { Used::Repeatedly } else { used });
        let (place, value) = self.standard_receiver(call, used, steps);
        let (option, key) = match name.as_str() {
            "as_mut" => return (value, Shape::reference(method(at, "unwrap", &[&place]))),
            "first_mut" => (method(at, "first", &[&value]), "0".to_string()),
            // The length cannot change while the last element is borrowed.
            "last_mut" => (
                method(at, "last", &[&value]),
                method(at, "saturating_sub", &[&method(at, "len", &[&value]), "1"]),
            ),
            _ => {
                let key = self.key(&call.args[0], used, steps);
                (method(at, "get", &[&value, &key]), key)
            }
        };
        (option, Shape::reference(list("index", at, [place, key])))
    }
}

/// Whether the pattern looks through the references around the matched value, and binds none.
fn dereferences(pattern: &Pat) -> bool {
    match pattern {
        Pat::Ident(name) => name.ident.to_string().starts_with(char::is_uppercase),
        Pat::Or(alternatives) => alternatives.cases.iter().all(dereferences),
        other => !matches!(other, Pat::Paren(_) | Pat::Reference(_) | Pat::Type(_)),
    }
}

fn has_ref_mut(pattern: &Pat) -> bool {
    struct Finder(bool);
    impl<'ast> Visit<'ast> for Finder {
        fn visit_pat_ident(&mut self, binding: &'ast PatIdent) {
            self.0 |= binding.by_ref.is_some() && binding.mutability.is_some();
            visit::visit_pat_ident(self, binding);
        }
    }
    let mut finder = Finder(false);
    finder.visit_pat(pattern);
    finder.0
}

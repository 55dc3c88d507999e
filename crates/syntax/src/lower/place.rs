//! The places that may change, and the mutable references to them.
//!
//! A mutable reference is never a value: it stands for its place. `*m.entry(k).or_insert(0)` is the
//! place `(index m k)`, after a step that inserts the key if it is missing.

use super::expr::{field_position, member, strip};
use super::hygiene::untagged;
use super::scope::Shape;
use super::text::{
    Step, call, changeable, check_before_exit, choice, has_exit, method, preceded, sequence, some,
    unit,
};
use super::types::erased;
use super::{HOLE, Lower, Variable, reject};
use crate::injected_bug::{Bug, injected};
use crate::sexp::list;
use syn::spanned::Spanned;
use syn::{Expr, ExprMethodCall, Lit, UnOp};

/// How the text of a place is used.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Used {
    /// Once, right after its steps.
    Once,
    /// Later or several times, so steps evaluate its indices.
    Repeatedly,
}

/// The method call that `e` is, with its name.
pub(super) fn called(e: &Expr) -> Option<(&ExprMethodCall, String)> {
    let Expr::MethodCall(call) = strip(e) else { return None };
    Some((call, syn::ext::IdentExt::unraw(&call.method).to_string()))
}

/// Whether `e` is `map.entry(key)`, possibly followed by `and_modify`.
pub(super) fn is_entry(e: &Expr) -> bool {
    called(e).is_some_and(|(call, name)| {
        call.args.len() == 1
            && (name == "entry" || name == "and_modify" && is_entry(&call.receiver))
    })
}

impl Lower<'_> {
    /// Whether `e` creates a mutable reference.
    pub(super) fn borrows(&self, e: &Expr) -> bool {
        match (strip(e), called(e)) {
            (Expr::Reference(reference), _) => reference.mutability.is_some(),
            (Expr::Try(tried), _) => self.borrows_optionally(&tried.expr),
            (_, Some((call, name))) => match (name.as_str(), call.args.len()) {
                ("unwrap", 0) | ("expect", 1) => self.borrows_optionally(&call.receiver),
                ("or_insert" | "or_insert_with", 1) | ("or_default", 0) => is_entry(&call.receiver),
                ("get_or_insert" | "get_or_insert_with", 1) | ("as_mut_slice", 0) => true,
                _ => false,
            },
            _ => false,
        }
    }

    /// Whether `e` is a mutable reference, new or in a variable.
    pub(super) fn is_mutable_reference(&self, e: &Expr) -> bool {
        self.borrows(e) || self.mutable_reference(e).is_some()
    }

    /// The mutable reference `r`, if `e` is `&mut r`. Through `e`, code could make `r` point to
    /// another place.
    pub(super) fn inner_reference<'e>(&self, e: &'e Expr) -> Option<&'e Expr> {
        let Expr::Reference(outer) = strip(e) else { return None };
        (outer.mutability.is_some() && self.is_mutable_reference(&outer.expr))
            .then_some(&outer.expr)
    }

    /// `e` where Rust dereferences `&mut r` to `r`.
    pub(super) fn coerced<'e>(&self, e: &'e Expr) -> &'e Expr {
        self.inner_reference(e).unwrap_or(e)
    }

    /// The name that `e` is, if it is that of a mutable reference.
    pub(super) fn mutable_reference(&self, e: &Expr) -> Option<String> {
        self.root(strip(e))
            .filter(|(_, variable, _)| variable.is_mutable_reference())
            .map(|(name, ..)| untagged(&name).to_string())
    }

    /// The value behind `e`, which [borrows](Self::borrows).
    pub(super) fn pointed_to(&mut self, e: &Expr) -> String {
        let mut steps = vec![];
        let place = self.place(e, Used::Once, &mut steps);
        preceded(e.span(), &steps, place)
    }

    /// What a place begins with: a variable or a new mutable reference, unless `e` is no place.
    pub(super) fn origin<'e>(&self, e: &'e Expr) -> &'e Expr {
        match strip(e) {
            Expr::Field(field) => self.origin(&field.base),
            Expr::Index(index) if !matches!(strip(&index.index), Expr::Range(_)) => {
                self.origin(&index.expr)
            }
            Expr::Unary(unary)
                if matches!(unary.op, UnOp::Deref(_)) && self.is_mutable_reference(&unary.expr) =>
            {
                strip(&unary.expr)
            }
            other => other,
        }
    }

    /// The place that `e` is or points to, which must be changeable here. `steps` precede its use.
    pub(super) fn place(&mut self, e: &Expr, used: Used, steps: &mut Vec<Step>) -> String {
        match strip(e) {
            Expr::Field(e) => list(
                "field",
                field_position(e),
                [self.place(&e.base, used, steps), member(&e.member)],
            ),
            Expr::Index(index) if matches!(strip(&index.index), Expr::Range(_)) => self.refuse(
                e,
                "a change of a slice is outside the subset",
                "change its elements: `for k in a..b { v[k] = .. }`",
            ),
            Expr::Index(e) => {
                let base = self.place(&e.expr, used, steps);
                list("index", e.bracket_token.span.open(), [base, self.key(&e.index, used, steps)])
            }
            Expr::Unary(unary) if matches!(unary.op, UnOp::Deref(_)) => {
                if self.is_mutable_reference(&unary.expr) || self.is_unknown(&unary.expr) {
                    return self.place(&unary.expr, used, steps);
                }
                let (message, help) =
                    reject::place("what this reference points to cannot be changed");
                self.refuse(e, message, help)
            }
            e if self.inner_reference(e).is_some() && !injected(Bug::SwapThroughReferences) => self
                .refuse(
                    e,
                    "a mutable reference to a mutable reference is outside the subset here",
                    "delete `&mut` to change the value; a reference cannot be redirected",
                ),
            Expr::Reference(reference) if reference.mutability.is_some() => {
                self.place(&reference.expr, used, steps)
            }
            e if self.borrows(e) => self.borrowed_place(e, used, steps),
            e => self.changed_variable(e),
        }
    }

    fn changed_variable(&mut self, e: &Expr) -> String {
        let Some((text, variable, k)) = self.root(e) else {
            let (message, help) = reject::place("this expression cannot be changed");
            return self.refuse(e, message, help);
        };
        let name = untagged(&text);
        let (message, help) = match variable {
            _ if variable == Variable::Unknown || self.may_change(k) => return text,
            Variable::Value | Variable::Closure => {
                reject::place(format!("`{name}` is not mutable"))
            }
            _ if k < self.floor => reject::frozen(name),
            _ => {
                let help = "write an arm for each alternative that binds it; for `retain`, change \
                            the values in a `for` loop first"
                    .to_string();
                (format!("`{name}` does not point to one place that can change here"), help)
            }
        };
        self.refuse(e, message, help)
    }

    /// An index or a key of a place.
    pub(super) fn key(&mut self, e: &Expr, used: Used, steps: &mut Vec<Step>) -> String {
        let text = self.read(e);
        if has_exit(&text) {
            return self.refuse(
                e,
                "an exit in the index of a mutable place is outside the subset",
                "bind the index with `let` first",
            );
        }
        if used == Used::Once || self.is_constant(e) { text } else { self.held("key", text, steps) }
    }

    /// Whether `e` is a literal or a variable that never changes.
    pub(super) fn is_constant(&self, e: &Expr) -> bool {
        match strip(e) {
            Expr::Lit(_) => true,
            Expr::Reference(reference) => self.is_constant(&reference.expr),
            Expr::Unary(unary) => {
                matches!(unary.op, UnOp::Deref(_)) && self.is_constant(&unary.expr)
            }
            other => matches!(self.root(other), Some((_, Variable::Value, _))),
        }
    }

    /// The receiver of a method of the standard library that the text replaces. Inference refuses a
    /// type with an own method of that name.
    pub(super) fn standard_receiver(
        &mut self,
        call: &ExprMethodCall,
        used: Used,
        steps: &mut Vec<Step>,
    ) -> (String, String) {
        let place = self.place(&call.receiver, used, steps);
        let value = erased(&self.name(&call.method), true, call.method.span(), place.clone());
        (place, value)
    }

    fn borrowed_place(&mut self, e: &Expr, used: Used, steps: &mut Vec<Step>) -> String {
        if let Expr::Try(tried) = e {
            let (option, shape) = self.optional(&tried.expr, Used::Repeatedly, steps);
            steps.push(Step::Run(self.question(tried.question_token, &option)));
            return self.pointee(e, shape);
        }
        let Some((e, name)) = called(e) else { return HOLE.to_string() };
        let at = e.method.span();
        match name.as_str() {
            "unwrap" | "expect" => {
                if e.args.iter().any(|message| !is_text(message)) {
                    self.errors.add(
                        &e.args,
                        "the message of `expect` must be a string literal",
                        "write `expect(\"why\")`",
                    );
                }
                // The place panics where the option is `None`.
                let (_, shape) = self.optional(&e.receiver, used, steps);
                self.pointee(&e.receiver, shape)
            }
            "as_mut_slice" => {
                let (place, value) = self.standard_receiver(e, Used::Repeatedly, steps);
                steps.push(Step::Run(value));
                place
            }
            "get_or_insert" | "get_or_insert_with" => {
                let (place, option) = self.standard_receiver(e, Used::Repeatedly, steps);
                let fill =
                    list("set", at, [place.clone(), some(at, &self.filler(e, &place, steps))]);
                steps.push(Step::Run(choice(
                    at,
                    &method(at, "is_none", &[&option]),
                    &fill,
                    &unit(at),
                )));
                method(at, "unwrap", &[&place])
            }
            _ => {
                let [map, key, is_present] = self.entry(&e.receiver, steps);
                let insert = method(
                    at,
                    "insert",
                    &[&changeable(at, &map), &key, &self.filler(e, &map, steps)],
                );
                steps.push(Step::Run(choice(
                    at,
                    &is_present,
                    &unit(at),
                    &sequence(at, vec![insert, unit(at)]),
                )));
                list("index", at, [map, key])
            }
        }
    }

    fn pointee(&mut self, e: &Expr, shape: Shape) -> String {
        if let Shape::Reference(borrowed) = shape
            && let Some(place) = borrowed.place
        {
            return place;
        }
        self.refuse(
            e,
            "this option holds more than a mutable reference",
            "take it apart with `if let Some((a, b)) = ..`",
        )
    }

    /// The value that `or_insert` and its like store. Only a closure is evaluated lazily.
    fn filler(&mut self, e: &ExprMethodCall, receiver: &str, steps: &mut Vec<Step>) -> String {
        match e.args.first() {
            None => call(e.method.span(), "$default", &[]),
            Some(closure) if self.name(&e.method).ends_with("_with") => self.applied(closure, None),
            Some(value) if self.is_constant(value) => self.value(value),
            Some(value) => {
                let text = self.value(value);
                let variable = self.held("value", text, steps);
                check_before_exit(e.span(), receiver, steps.len() - 1, steps);
                variable
            }
        }
    }

    /// The place of the map, the key, and the test whether it is present, for `e` that
    /// [`is_entry`].
    pub(super) fn entry(&mut self, e: &Expr, steps: &mut Vec<Step>) -> [String; 3] {
        let Some((e, name)) = called(e) else { return [HOLE; 3].map(String::from) };
        let at = e.method.span();
        if name == "entry" {
            let (map, value) = self.standard_receiver(e, Used::Repeatedly, steps);
            let key = self.key(&e.args[0], Used::Repeatedly, steps);
            let is_present = method(at, "contains_key", &[&value, &key]);
            return [map, key, is_present];
        }
        let [map, key, is_present] = self.entry(&e.receiver, steps);
        let place = list("index", e.span(), [&map, &key]);
        let change = self.applied(&e.args[0], Some((place.clone(), Shape::reference(place))));
        steps.push(Step::Run(choice(at, &is_present, &change, &unit(at))));
        [map, key, is_present]
    }
}

/// Whether `e` is a string literal.
pub(super) fn is_text(e: &Expr) -> bool {
    matches!(strip(e), Expr::Lit(literal) if matches!(literal.lit, Lit::Str(_)))
}

//! Method calls. Inference selects the method by the type of the receiver, so this pass only
//! translates the operands.
//!
//! Example: `p.log.push(1)` is `(method push (ascribe ".&mut" (field p log)) 1)`. The mark says
//! that the receiver may change here.

use super::call::Arguments;
use super::expr::strip;
use super::names::{camel, is_result_variant, segments};
use super::order::before_reading;
use super::place::{Used, is_text};
use super::text::{NESTED, Step, UNCHANGEABLE, changeable, has_exit, method, preceded};
use super::tree::may_change;
use super::types::{arguments, ascribed, erased};
use super::{HOLE, Lower, Sibling, Variable, builtins, reject};
use crate::sexp::list;
use quote::ToTokens;
use syn::spanned::Spanned;
use syn::{Expr, ExprMethodCall, PathArguments};

impl Lower<'_> {
    /// `x.m(a, b)`
    pub(super) fn method_call(&mut self, e: &ExprMethodCall) -> String {
        let (name, at) = (self.name(&e.method), e.method.span());
        if builtins::ERASED.contains(&name.as_str()) && e.args.is_empty() {
            let is_never_standard = !builtins::ERASED_ON_EVERY_VALUE.contains(&name.as_str());
            return erased(&name, is_never_standard, at, self.read(&e.receiver));
        }
        if name == "unwrap" && e.args.is_empty()
            || name == "expect" && e.args.len() == 1 && is_text(&e.args[0])
        {
            return method(at, "unwrap", &[&self.read(&e.receiver)]);
        }
        if name == "expect_err" && e.args.len() == 1 && is_text(&e.args[0]) {
            return method(at, "unwrap_err", &[&self.read(&e.receiver)]);
        }
        if let Some(text) = self.standard_method(e, &name) {
            return text;
        }
        if self.rules.siblings.get(&name) == Some(&Sibling::Method) {
            self.calls.push(name.clone());
        } else if let Some((message, help)) = reject::method(
            &name,
            e.args.iter().any(|argument| self.is_closure(argument)),
            e.args.len(),
        ) {
            self.read(&e.receiver);
            return self.refuse(&e.method, message, help);
        }
        let mut steps = vec![];
        let (receiver, is_changeable) = self.receiver(&e.receiver, &name, &mut steps);
        let arguments = self.method_arguments(e, &name, &receiver, &mut steps);
        // An exit moves the arguments ahead of a receiver that stays a place. Rust may have copied
        // the receiver before them.
        let exits = arguments.iter().any(|text| has_exit(text));
        let is_overtaken = exits && arguments.iter().any(|text| may_change(text, &receiver));
        if is_changeable && is_overtaken && builtins::method(&name).is_none() {
            let message = "an argument that may leave the function and use the receiver is \
                           outside the subset";
            self.errors.add(&e.args, message, "bind the arguments with `let` first");
        }
        let is_marked =
            is_changeable && (!is_overtaken || builtins::MUTATING.contains(&name.as_str()));
        let guard = |text| if is_marked && exits { before_reading(&receiver, text) } else { text };
        let arguments: Vec<String> = arguments.into_iter().map(guard).collect();
        let receiver = if is_marked { changeable(at, &receiver) } else { receiver };
        let text = list("method", at, [name.clone(), receiver].into_iter().chain(arguments));
        preceded(at, &steps, self.with_type_argument(e, &name, text))
    }

    /// The receiver of the method `name`, and whether it is a place that the method may change.
    fn receiver(&mut self, e: &Expr, name: &str, steps: &mut Vec<Step>) -> (String, bool) {
        let origin = self.origin(e);
        let is_changeable = match self.root(origin) {
            // Assembly does not demand the mark for these methods of `Set` and `Map`.
            _ if name == "insert" || name == "remove" => true,
            Some((_, Variable::Part, _))
                if builtins::is_reserved_method(name) && !builtins::MUTATING.contains(&name) =>
            {
                false
            }
            Some((_, _, k)) => self.may_change(k),
            None => self.borrows(origin),
        };
        (
            if is_changeable {
                self.place(self.coerced(e), Used::Once, steps)
            } else {
                self.read(e)
            },
            is_changeable,
        )
    }

    /// `collect::<T>()` and `sum::<T>()` have the type `T`.
    fn with_type_argument(&mut self, e: &ExprMethodCall, name: &str, text: String) -> String {
        let Some(turbofish) = &e.turbofish else { return text };
        if let ([ty], "collect" | "sum") =
            (arguments(&PathArguments::AngleBracketed(turbofish.clone())).as_slice(), name)
        {
            return self.ascribe(ty, e.method.span(), text);
        }
        let help = heardof_builtins::missing::hint(None, name)
            .filter(|_| builtins::method(name).is_none());
        let help = help.as_deref().unwrap_or(
            "write the type on the parameter of the closure, `|v: &V| ..`, or on a \
             variable, `let x: T = ..`",
        );
        self.refuse(turbofish, "type arguments of this method are outside the subset", help)
    }

    fn method_arguments(
        &mut self,
        e: &ExprMethodCall,
        name: &str,
        receiver: &str,
        steps: &mut Vec<Step>,
    ) -> Vec<String> {
        let shapes = builtins::method(name).unwrap_or_default();
        let takes_closure = |k: usize| {
            shapes.iter().any(|shape| shape.len() == e.args.len() && shape.as_bytes()[k] != b'e')
        };
        let is_function = |(k, argument)| {
            self.is_closure(argument) || takes_closure(k) && self.names_function(argument, name)
        };
        let functions: Vec<bool> = e.args.iter().enumerate().map(is_function).collect();
        let values = "e".repeat(e.args.len());
        let fitting = shapes
            .iter()
            .filter(|shape| shape.chars().map(|kind| kind != 'e').eq(functions.iter().copied()));
        let fitting = fitting.min_by_key(|shape| {
            shape.chars().zip(&e.args).filter(|(kind, e)| self.has_other_arity(e, *kind)).count()
        });
        // The user's methods take no closures, and may have any name.
        let Some(shape) =
            fitting.copied().or((!functions.contains(&true)).then_some(values.as_str()))
        else {
            self.errors.add(
                &e.method,
                format!("`{name}` does not take these arguments"),
                ways(name, shapes),
            );
            return vec![];
        };
        let mut texts: Vec<String> = vec![];
        for (kind, argument) in shape.chars().zip(&e.args) {
            let closure = kind.to_digit(10).and_then(|arity| {
                Some((self.as_closure(argument, arity as usize)?, arity as usize))
            });
            let text = match closure {
                Some((closure, arity)) => self.scoped(|lower| {
                    let earlier: Vec<&str> =
                        texts.iter().map(String::as_str).chain([receiver]).collect();
                    lower.capture(&closure, &earlier, steps);
                    lower.closure(&closure, arity, name == "retain")
                }),
                // `unwrap_or` and its like return their argument, so a mutable reference would
                // become a value.
                None if builtins::may_keep_argument(name, e.args.len()) => self.value(argument),
                None => self.passed(argument),
            };
            texts.push(text);
        }
        texts
    }

    /// Whether `e` is the path of a function, where the method `name` may take one. Only `map` and
    /// its like take a constructor.
    fn names_function(&self, e: &Expr, name: &str) -> bool {
        let Expr::Path(path) = strip(e) else { return false };
        let last = segments(&path.path).pop().unwrap_or_default();
        let is_constructor = last == "Some"
            || is_result_variant(&last)
            || name.starts_with("map") && camel(&last) && last != "None";
        self.root(strip(e)).is_none() && (is_constructor || !last.starts_with(char::is_uppercase))
    }

    /// An argument of one of the user's functions, which may take it as a mutable reference.
    pub(super) fn passed(&mut self, e: &Expr) -> String {
        match self.root(strip(e)) {
            Some((text, Variable::Reference | Variable::Alias, k)) if self.may_change(k) => {
                changeable(e.span(), &text)
            }
            Some((text, variable, _)) if variable.is_mutable_reference() => {
                ascribed(UNCHANGEABLE, e.span(), text)
            }
            _ if self.borrows(e) => {
                let mut steps = vec![];
                let place = self.place(self.coerced(e), Used::Once, &mut steps);
                let place = if self.inner_reference(e).is_some() {
                    ascribed(NESTED, e.span(), place)
                } else {
                    place
                };
                if !steps.is_empty() {
                    self.errors.add(
                        e,
                        "this mutable reference is outside the subset as an argument",
                        "bind it with `let` first",
                    );
                }
                changeable(e.span(), &place)
            }
            _ => self.value(e),
        }
    }

    /// The arguments of a function of the language, which must fit one of `shapes`.
    pub(super) fn shaped(
        &mut self,
        name: &str,
        shapes: &[&str],
        args: &Arguments,
        place: &dyn ToTokens,
    ) -> Vec<String> {
        let Some(shape) = shapes.iter().find(|shape| shape.len() == args.len()) else {
            self.errors.add(
                place.to_token_stream(),
                format!("`{name}` of the language does not take these arguments"),
                ways(name, shapes),
            );
            return vec![];
        };
        let argument = |(kind, e): (char, &Expr)| {
            let Some(arity) = kind.to_digit(10) else { return self.read(e) };
            match self.as_closure(e, arity as usize) {
                Some(closure) => self.closure(&closure, arity as usize, false),
                None if self.is_unknown(e) => HOLE.to_string(),
                None => {
                    self.refuse(e, format!("`{name}` takes a closure here"), ways(name, shapes))
                }
            }
        };
        shape.chars().zip(args).map(argument).collect()
    }

    pub(super) fn is_unknown(&self, e: &Expr) -> bool {
        matches!(self.root(strip(e)), Some((_, Variable::Unknown, _)))
    }
}

/// The hint that lists the ways to call `name`.
fn ways(name: &str, shapes: &[&str]) -> String {
    let ways: Vec<String> =
        shapes.iter().map(|shape| format!("`{name}{}`", builtins::describe(shape))).collect();
    if ways.is_empty() {
        "pass values, not closures".to_string()
    } else {
        format!("write {}", ways.join(" or "))
    }
}

//! Method calls, and the closures that operations take.

use super::call::Arguments;
use super::expr::strip;
use super::types::{CLOSURE_PARAMETER, erased, names_a_type};
use super::{Lower, Sibling, Variable, builtins, reject};
use crate::errors::NATIVE;
use crate::sexp::{list, names, plain, quoted, tidy};
use quote::ToTokens;
use syn::spanned::Spanned;
use syn::{Expr, ExprClosure, ExprMethodCall, Pat, ReturnType};

impl Lower<'_> {
    /// `x.m(a, b)`
    pub(super) fn method_call(&mut self, e: &ExprMethodCall) -> String {
        let name = self.name(&e.method);
        if builtins::ERASED.contains(&name.as_str()) && e.args.is_empty() {
            let is_never_standard = !builtins::ERASED_ON_EVERY_VALUE.contains(&name.as_str());
            return erased(&name, is_never_standard, e.method.span(), self.read(&e.receiver));
        }
        let changes = builtins::MUTATING.contains(&name.as_str());
        let receiver = if changes { self.place(&e.receiver) } else { self.read(&e.receiver) };
        if let Some(turbofish) = &e.turbofish {
            let help = "write the type on the parameter of the closure: `|v: &V| ..`";
            self.errors.add(turbofish, "type arguments of a method are outside the subset", help);
        }
        let parts = match builtins::method(&name) {
            Some(shapes) => {
                // `unwrap_or` and its like return their argument, so a `&mut` parameter would get a second name.
                if !builtins::only_borrows(&name) {
                    e.args.iter().for_each(|arg| self.refuse_mutable_reference(arg));
                }
                self.shaped(&name, shapes, &e.args, &e.method)
            }
            None => {
                let count = self.errors.len();
                self.own_method(e, &name);
                if self.errors.len() == count { self.values(&e.args) } else { vec![] }
            }
        };
        list("method", e.method.span(), [name, receiver].into_iter().chain(parts))
    }

    /// A method that the language does not know: a problem's (`decision()`), or one of the same block.
    fn own_method(&mut self, e: &ExprMethodCall, name: &str) {
        if let Some((_, help)) = builtins::FOREIGN.iter().find(|(n, _)| *n == name) {
            self.errors.add(&e.method, format!("`{name}` is outside the subset"), format!("{help}, or {NATIVE}"));
        } else if builtins::COMPOSITION.contains(&name) {
            let (message, help) = reject::composition();
            self.errors.add(&e.method, message, help);
        } else if self.rules.siblings.get(name) == Some(&Sibling::Method) {
            self.calls.push(name.to_string());
        } else if !self.rules.item.speaks_of_systems() {
            let help = match builtins::nearest(name, builtins::METHODS.iter().map(|(n, _)| *n)) {
                Some(near) => format!("did you mean `{near}`?"),
                None => format!("write a `#[pure] fn {name}(..)` and call that, or {NATIVE}"),
            };
            self.errors.add(&e.method, format!("the method `{name}` is not in the subset"), help);
        } else if !e.args.is_empty() {
            let help = format!("write a `#[pure] fn {name}(..)` and call that; a problem's methods take `&self` alone");
            self.errors.add(&e.method, format!("the method `{name}` with arguments is not in the subset"), help);
        }
    }

    /// Arguments that must fit one of `shapes`.
    pub(super) fn shaped(&mut self, name: &str, shapes: &[&str], args: &Arguments, place: &dyn ToTokens) -> Vec<String> {
        let fits = |shape: &&&str| {
            let closure = |(c, e): (char, &Expr)| matches!(strip(e), Expr::Closure(_)) == (c != 'e');
            shape.len() == args.len() && shape.chars().zip(args).all(closure)
        };
        let same_length = shapes.iter().find(|shape| shape.len() == args.len());
        if let Some(shape) = shapes.iter().find(fits) {
            return shape.chars().zip(args).map(|(c, e)| self.argument(c, e)).collect();
        }
        let ways: Vec<String> = shapes.iter().map(|shape| format!("`{name}{}`", builtins::describe(shape))).collect();
        let help = format!("write {}", ways.join(" or "));
        match same_length.and_then(|shape| shape.chars().zip(args).find(|(c, e)| *c != 'e' && !matches!(strip(e), Expr::Closure(_)))) {
            Some((_, e)) if self.is_unknown(e) => {}
            Some((_, e)) => self.errors.add(e, format!("`{name}` takes a closure here"), help),
            None => self.errors.add(place.to_token_stream(), format!("`{name}` of the language does not take these arguments"), help),
        }
        vec![]
    }

    pub(super) fn is_unknown(&self, e: &Expr) -> bool {
        let Expr::Path(path) = strip(e) else { return false };
        let variable = path.path.get_ident().and_then(|i| self.variable(&self.name(i)));
        variable.is_some_and(|k| self.scope[k].1 == Variable::Unknown)
    }

    fn argument(&mut self, kind: char, e: &Expr) -> String {
        match (kind.to_digit(10), strip(e)) {
            (Some(arity), Expr::Closure(closure)) => self.closure(closure, arity as usize),
            _ => self.read(e),
        }
    }

    /// `|x, (a, _)| body`
    fn closure(&mut self, e: &ExprClosure, arity: usize) -> String {
        if let Some(word) = e.capture.as_ref().map(ToTokens::to_token_stream) {
            self.errors.add(word, "`move` is outside the subset", "delete it: closures of the language need no ownership");
        }
        if let Some(word) = e.asyncness.as_ref().map(ToTokens::to_token_stream) {
            self.errors.add(word, "`async` and `await` are outside the subset", "delete it");
        }
        if e.inputs.len() != arity {
            let help = if arity == 1 { "write `|x| ..`" } else { "write `|x, y| ..`" };
            self.errors.add(e, format!("a closure with {arity} parameter{} is expected here", if arity == 1 { "" } else { "s" }), help);
        }
        let floor = std::mem::replace(&mut self.floor, self.scope.len());
        let parts = self.scoped(|lower| {
            let params: Vec<String> = e.inputs.iter().map(|p| lower.closure_parameter(p)).collect();
            let mut body = lower.expr(&e.body);
            if let ReturnType::Type(arrow, ty) = &e.output {
                body = lower.ascribe(ty, arrow.spans[0], body);
            }
            // The IR keeps the spelling of a parameter's type. The ascription lets the reader resolve an alias in it.
            for (k, input) in e.inputs.iter().enumerate() {
                if let Pat::Type(typed) = input {
                    body = lower.ascribe_variable(&format!("{CLOSURE_PARAMETER}{k}"), &typed.ty, typed.colon_token.span, body);
                }
            }
            [names(params), body]
        });
        self.floor = floor;
        list("lam", e.span(), parts)
    }

    fn closure_parameter(&mut self, pat: &Pat) -> String {
        if names_a_type(pat) {
            self.errors.add(
                pat,
                "a type inside the pattern of a parameter is outside the subset",
                "write it behind the pattern: `|x: u8|`",
            );
        }
        match pat {
            Pat::Type(typed) => plain("typed", [self.pattern(&typed.pat), quoted(&tidy(typed.ty.to_token_stream()))]),
            Pat::Ident(ident) if ident.mutability.is_some() => {
                self.errors.add(pat, "a mutable parameter is outside the subset", "delete `mut` and compute a new value");
                let name = self.name(&ident.ident);
                self.scope.push((name.clone(), Variable::Unknown));
                name
            }
            other => self.pattern(other),
        }
    }
}

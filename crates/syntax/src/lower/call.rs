//! Calls: functions of the language, `#[pure]` helpers and constructors.

use super::expr::strip;
use super::names::{Name, classify};
use super::types::{MUTABLE_ARGUMENT, ascribed};
use super::{HOLE, Item, Lower, Sibling, builtins, reject};
use crate::errors::NATIVE;
use crate::sexp::{list, named, plain};
use proc_macro2::Span;
use quote::format_ident;
use syn::ext::IdentExt;
use syn::punctuated::Punctuated;
use syn::spanned::Spanned;
use syn::{Expr, ExprCall, ExprPath, Path, PathArguments, Token};

/// The hidden function that knows the text of the helper `name`.
pub fn hidden_name(name: &syn::Ident) -> syn::Ident {
    format_ident!("__heardof_pure_{}", name.unraw(), span = name.span())
}

fn without_arguments(path: &Path) -> Path {
    let mut path = path.clone();
    for segment in &mut path.segments {
        segment.arguments = PathArguments::None;
    }
    path
}

/// `match message { Some(v) => broadcast(v), None => silent() }`: the text has no word of its own for it.
fn broadcast_some(message: &str, at: Span) -> String {
    let broadcast = plain("arm", ["(pv Some ((0 v)))".to_string(), list("call", at, ["broadcast", "v"])]);
    let silent = plain("arm", ["(pv None ())".to_string(), list("call", at, ["silent"])]);
    list("match", at, [message, &broadcast, &silent])
}

pub(super) type Arguments = Punctuated<Expr, Token![,]>;

impl Lower<'_> {
    /// `f(a, b)`
    pub(super) fn call(&mut self, e: &ExprCall) -> String {
        let at = e.func.span();
        let Expr::Path(path) = strip(&e.func) else {
            self.errors.add(&e.func, "a call of a computed function is outside the subset", "call a `#[pure] fn` by its name");
            return HOLE.to_string();
        };
        if let Some(variable) = path.path.get_ident().map(|i| self.name(i)).filter(|n| self.variable(n).is_some()) {
            if self.is_unknown(&e.func) {
                return HOLE.to_string();
            }
            self.errors.add(path, format!("a call of the variable `{variable}` is outside the subset"), "make it a `#[pure] fn`");
            return HOLE.to_string();
        }
        match classify(path) {
            Name::Some => {
                let value = list("variant", at, ["Some".to_string(), self.positional(&e.args)]);
                ascribed(&self.constructed("Option", &path.path), at, value)
            }
            Name::Variant(name) => list("variant", at, [name, self.positional(&e.args)]),
            Name::Struct(name) => list("struct", at, [name, self.positional(&e.args)]),
            Name::Builtin(name) => self.builtin_call(e, path, &name),
            Name::Own(name) => self.own_call(e, path, &name),
            Name::Helper(name) => self.helper_call(e, path, &name),
            other => {
                let (message, help) = reject::callee(&other);
                self.errors.add(&e.func, message, help);
                self.values(&e.args);
                HOLE.to_string()
            }
        }
    }

    pub(super) fn values(&mut self, args: &Arguments) -> Vec<String> {
        args.iter().map(|e| self.read(e)).collect()
    }

    fn positional(&mut self, args: &Arguments) -> String {
        named(args.iter().enumerate().map(|(k, e)| (k.to_string(), self.value(e))).collect::<Vec<_>>())
    }

    fn builtin_call(&mut self, e: &ExprCall, path: &ExprPath, name: &str) -> String {
        let written = without_arguments(&path.path);
        if self.builtins.iter().all(|(known, _)| *known != written) {
            self.builtins.push((written, name.to_string()));
        }
        let shape = builtins::function(name).unwrap_or_default();
        let parts = match (shape, e.args.first().map(strip)) {
            ("[..]", Some(Expr::Array(array))) if e.args.len() == 1 => array.elems.iter().map(|e| self.value(e)).collect(),
            ("[..]", _) => {
                self.errors.add(e, format!("`{name}` takes one array literal"), format!("write `{name}([a, b])`"));
                vec![]
            }
            _ => self.shaped(name, &[shape], &e.args, e),
        };
        let call = match (name, parts.as_slice()) {
            ("broadcast_some", [message]) => broadcast_some(message, e.func.span()),
            _ => list("call", e.func.span(), [name.to_string()].into_iter().chain(parts)),
        };
        let ty = match name.split_once("::") {
            Some((container, _)) => self.constructed(container, &path.path),
            None => self.instantiated(&path.path),
        };
        ascribed(&ty, e.func.span(), call)
    }

    /// `Self::f(..)`: an unmarked function of the same block.
    fn own_call(&mut self, e: &ExprCall, path: &ExprPath, name: &str) -> String {
        match self.rules.siblings.get(name) {
            Some(Sibling::Function) => self.calls.push(name.to_string()),
            Some(Sibling::Method) => {
                self.errors.add(&e.func, format!("`{name}` is a method"), format!("write `x.{name}()`"));
            }
            Some(Sibling::Marked) => {
                let help = "move the formula into an unmarked function of the block and call that from both";
                self.errors.add(&e.func, format!("`{name}` is marked, so it cannot be called"), help);
            }
            None if builtins::COMPOSITION.contains(&name) => {
                let (message, help) = reject::composition();
                self.errors.add(&e.func, message, help);
            }
            None => {
                let help = match self.rules.item {
                    Item::Spec => format!("write it into this `#[spec]` block without a mark, or as a `#[pure] fn {name}(..)`"),
                    _ => format!("write a `#[pure] fn {name}(..)` and call it without `Self::`"),
                };
                self.errors.add(&e.func, format!("`Self::{name}` is not known here"), help);
            }
        }
        self.user_call(e, path, name)
    }

    /// `f(..)`, `module::f(..)`: a `#[pure]` helper, whose text its hidden twin knows.
    fn helper_call(&mut self, e: &ExprCall, path: &ExprPath, name: &str) -> String {
        if self.rules.item == Item::Helper && name == self.own && path.path.segments.len() == 1 {
            let help = format!("express it with `all`, `any`, `count`, `map` or a quantifier, or {NATIVE}");
            self.errors.add(&e.func, "recursion is outside the subset", help);
        }
        let mut hidden = without_arguments(&path.path);
        if let Some(last) = hidden.segments.last_mut() {
            last.ident = hidden_name(&last.ident);
        }
        if !self.helpers.contains(&hidden) {
            self.helpers.push(hidden);
        }
        self.user_call(e, path, name)
    }

    /// The call of one of the user's functions. Its type arguments may decide the type of any argument, and of the result.
    fn user_call(&mut self, e: &ExprCall, path: &ExprPath, name: &str) -> String {
        let (at, ty) = (e.func.span(), self.instantiated(&path.path));
        let args = self.values(&e.args).into_iter().zip(&e.args).map(|(text, arg)| match self.mutable_reference(arg) {
            Some(_) => ascribed(&ty, at, ascribed(MUTABLE_ARGUMENT, arg.span(), text)),
            None => ascribed(&ty, at, text),
        });
        ascribed(&ty, at, list("call", at, [name.to_string()].into_iter().chain(args)))
    }
}

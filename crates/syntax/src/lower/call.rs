//! Calls: functions of the language, `#[pure]` helpers and constructors.

use super::expr::strip;
use super::names::{self, Name, classify, hidden_member, hidden_name, without_arguments};
use super::types::ascribed;
use super::{HOLE, Item, Lower, Sibling, builtins, reject};
use crate::errors::{NATIVE, with_loops_recipe};
use crate::sexp::{list, named, plain};
use proc_macro2::Span;
use syn::punctuated::Punctuated;
use syn::spanned::Spanned;
use syn::{Expr, ExprCall, ExprPath, Path, Token};

/// `match message { Some(v) => broadcast(v), None => silent() }`: the text has no word of its own
/// for it.
fn broadcast_some(message: &str, at: Span) -> String {
    let broadcast =
        plain("arm", ["(pv Some ((0 v)))".to_string(), list("call", at, ["broadcast", "v"])]);
    let silent = plain("arm", ["(pv None ())".to_string(), list("call", at, ["silent"])]);
    list("match", at, [message, &broadcast, &silent])
}

pub(super) type Arguments = Punctuated<Expr, Token![,]>;

impl Lower<'_> {
    /// `f(a, b)`
    pub(super) fn call(&mut self, e: &ExprCall) -> String {
        let at = e.func.span();
        let Expr::Path(path) = strip(&e.func) else {
            self.errors.add(
                &e.func,
                "a call of a computed function is outside the subset",
                "call a `#[pure] fn` by its name",
            );
            return HOLE.to_string();
        };
        if let Some(variable) =
            path.path.get_ident().map(|i| self.name(i)).filter(|n| self.variable(n).is_some())
        {
            if self.is_unknown(&e.func) {
                return HOLE.to_string();
            }
            self.errors.add(
                path,
                format!("a call of the variable `{variable}` is outside the subset"),
                "make it a `#[pure] fn`",
            );
            return HOLE.to_string();
        }
        let is_sibling =
            matches!(classify(path), Name::Own(name) if self.rules.siblings.contains_key(&name));
        if let Some(function) = names::standard(path).filter(|_| !is_sibling) {
            return self.standard_call(e, path, function);
        }
        match classify(path) {
            Name::Some => {
                let value = list("variant", at, ["Some".to_string(), self.positional(&e.args)]);
                ascribed(&self.constructed("Option", &path.path), at, value)
            }
            Name::Variant(name) => {
                let value = list("variant", at, [name, self.positional(&e.args)]);
                self.with_result_type(&path.path, at, value)
            }
            Name::Struct(name) => {
                let value =
                    list("struct", at, [self.globbed(&path.path, name), self.positional(&e.args)]);
                self.with_result_type(&path.path, at, value)
            }
            // A constant cannot be called.
            Name::Constant(name) if path.path.segments.len() == 1 => {
                list("struct", at, [name, self.positional(&e.args)])
            }
            Name::Builtin(name) => self.builtin_call(e, path, &name),
            Name::Own(name) => self.own_call(e, path, &name),
            Name::Helper(_) => self.helper_call(e, path),
            Name::Associated(owner, name)
                if self.is_users(&owner) && !builtins::COMPOSITION.contains(&name.as_str()) =>
            {
                self.helper_call(e, path)
            }
            Name::Associated(owner, name)
                if self.is_users(&owner)
                    && builtins::CALLABLE.contains(&name.as_str())
                    && matches!(self.rules.item, Item::Process | Item::Round) =>
            {
                let args: Vec<String> = e.args.iter().map(|arg| self.passed(arg)).collect();
                list("call", at, [format!("{owner}::{name}")].into_iter().chain(args))
            }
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
        named(
            args.iter()
                .enumerate()
                .map(|(k, e)| (k.to_string(), self.value(e)))
                .collect::<Vec<_>>(),
        )
    }

    /// Records that the text takes `path` for the built-in function `name`.
    fn rely_on(&mut self, path: &Path, name: &str) {
        let written = without_arguments(path);
        if self.builtins.iter().all(|(known, _)| *known != written) {
            self.builtins.push((written, name.to_string()));
        }
    }

    fn builtin_call(&mut self, e: &ExprCall, path: &ExprPath, name: &str) -> String {
        self.rely_on(&path.path, name);
        let shape = builtins::function(name).unwrap_or_default();
        let parts = match (shape, e.args.first().map(strip)) {
            ("[..]", Some(Expr::Array(array))) if e.args.len() == 1 => {
                array.elems.iter().map(|e| self.value(e)).collect()
            }
            ("[..]", _) => {
                self.errors.add(
                    e,
                    format!("`{name}` takes one array literal"),
                    format!("write `{name}([a, b])`"),
                );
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

    /// `Self::f(..)`: an unmarked function of the same block, or a function of a `#[pure] impl`.
    fn own_call(&mut self, e: &ExprCall, path: &ExprPath, name: &str) -> String {
        match self.rules.siblings.get(name) {
            Some(Sibling::Function) => self.calls.push(name.to_string()),
            Some(Sibling::Method) => {
                self.errors.add(
                    &e.func,
                    format!("`{name}` is a method"),
                    format!("write `x.{name}()`"),
                );
            }
            Some(Sibling::Marked) => {
                let help = "move the formula into an unmarked function of the block and call that \
                            from both";
                self.errors.add(
                    &e.func,
                    format!("`{name}` is marked, so it cannot be called"),
                    help,
                );
            }
            None if builtins::COMPOSITION.contains(&name) => {
                let (message, help) = reject::composition();
                self.errors.add(&e.func, message, help);
            }
            None if self.owner.is_some() => return self.helper_call(e, path),
            None => {
                let help = format!("write a `#[pure] fn {name}(..)` and call it without `Self::`");
                self.errors.add(&e.func, format!("`Self::{name}` is not known here"), help);
            }
        }
        self.user_call(e, path, name)
    }

    /// `f(..)`, `module::f(..)`, `Type::f(..)`
    fn helper_call(&mut self, e: &ExprCall, path: &ExprPath) -> String {
        let name = self.helper(&path.path);
        self.user_call(e, path, &name)
    }

    /// The name in the text of the `#[pure]` function or constant at `path`. Its hidden twin, which
    /// knows its text, is recorded.
    pub(super) fn helper(&mut self, path: &Path) -> String {
        let mut hidden = without_arguments(&self.owner_of(path));
        let Some(last) = path.segments.last().map(|last| &last.ident) else { return String::new() };
        let (name, twin) = match hidden.segments.last().filter(|_| names::is_type(&hidden)) {
            Some(owner) => (
                format!("{}::{}", self.name(&owner.ident), self.name(last)),
                hidden_member(&owner.ident, last),
            ),
            None => (self.name(last), hidden_name(last)),
        };
        if self.rules.item == Item::Helper
            && name == self.own
            && path.segments.len() == name.split("::").count()
        {
            let help = format!(
                "express it with a `for` loop, `all`, `any`, `count` or a quantifier, or {NATIVE}"
            );
            self.errors.add(path, "recursion is outside the subset", with_loops_recipe(&help));
        }
        hidden.segments.push(twin.into());
        if !self.helpers.contains(&hidden) {
            self.helpers.push(hidden);
        }
        name
    }

    /// The path without its last segment, and with the type for `Self`.
    pub(super) fn owner_of(&self, path: &Path) -> Path {
        let parent = names::parent(path);
        self.owner.clone().filter(|_| parent.is_ident("Self")).unwrap_or(parent)
    }

    /// Whether a type of this name can have a `#[pure] impl`.
    pub(super) fn is_users(&self, name: &str) -> bool {
        const BUILT_IN: [&str; 14] = [
            "Option", "Vec", "Set", "Map", "BTreeSet", "BTreeMap", "HashSet", "HashMap",
            "VecDeque", "Box", "String", "Pid", "Phase", "Ord",
        ];
        !BUILT_IN.contains(&name) && !self.type_parameters.iter().any(|parameter| parameter == name)
    }

    /// The call of one of the user's functions. Its type arguments may decide the type of any
    /// argument, and of the result.
    fn user_call(&mut self, e: &ExprCall, path: &ExprPath, name: &str) -> String {
        let (at, ty) = (e.func.span(), self.instantiated(&path.path));
        let args: Vec<String> =
            e.args.iter().map(|arg| ascribed(&ty, at, self.passed(arg))).collect();
        ascribed(&ty, at, list("call", at, [name.to_string()].into_iter().chain(args)))
    }
}

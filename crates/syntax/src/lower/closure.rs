//! Closures: as arguments of operations, in variables, and functions in their place.
//!
//! A closure in a variable is inlined: after `let quorum = |k| k > n / 2;` the call `quorum(3)` is
//! `{ let k = 3; k > n / 2 }`. A function in place of a closure is called by one: `map(Some)` is
//! `map(|x| Some(x))`.

use super::expr::strip;
use super::flow::{StoredClosure, StoredParameter};
use super::hygiene::{resolve_aliases, untagged};
use super::names::{STANDARD_OWNERS, segments};
use super::order::INLINED;
use super::results::{Returned, is_method_of_result};
use super::scope::{Borrowed, Shape};
use super::text::{Step, call, preceded};
use super::tree::Tree;
use super::types::{CLOSURE_PARAMETER, ascribed, has_name, names_a_type};
use super::{HOLE, Lower, Variable, builtins};
use crate::sexp::{list, names, plain, quoted, tidy};
use quote::{ToTokens, format_ident};
use std::borrow::Cow;
use syn::spanned::Spanned;
use syn::{
    Expr, ExprCall, ExprClosure, ExprPath, Ident, Pat, PatIdent, ReturnType, Type,
    parse_quote_spanned,
};

/// How many bytes the calls of closures in variables may add to a function. Closures that call each
/// other multiply.
pub(super) const MAX_INLINED_BYTES: usize = 200_000;

/// The type of an inlined parameter or result that the closure does not write. It is no name, so
/// that nothing resolves it.
const UNTYPED: &str = "a parameter or result of the closure";

impl Lower<'_> {
    /// Whether `e` is a closure, or a variable that holds one.
    pub(super) fn is_closure(&self, e: &Expr) -> bool {
        match strip(e) {
            Expr::Reference(reference) => self.is_closure(&reference.expr),
            e => {
                matches!(e, Expr::Closure(_))
                    || matches!(self.root(e), Some((_, Variable::Closure, _)))
            }
        }
    }

    /// Whether `e` is a closure whose number of parameters is not the digit `kind`.
    pub(super) fn has_other_arity(&self, e: &Expr, kind: char) -> bool {
        let arity = match strip(e) {
            Expr::Reference(reference) => return self.has_other_arity(&reference.expr, kind),
            Expr::Closure(closure) => Some(closure.inputs.len()),
            e => self.root(e).and_then(|(variable, ..)| {
                Some(self.flow.closures.get(&variable)?.parameters.len())
            }),
        };
        arity.is_some_and(|arity| kind.to_string() != arity.to_string())
    }

    /// The closure that `e` is, or one with `arity` parameters that calls it.
    pub(super) fn as_closure<'e>(&self, e: &'e Expr, arity: usize) -> Option<Cow<'e, ExprClosure>> {
        match strip(e) {
            Expr::Closure(closure) => Some(Cow::Borrowed(closure)),
            Expr::Reference(reference) => self.as_closure(&reference.expr, arity),
            e @ Expr::Path(path) if self.root(e).is_none() || self.is_closure(e) => {
                Some(Cow::Owned(calling(path, arity)))
            }
            _ => None,
        }
    }

    /// `|x, (a, _)| body` as an argument of an operation. It cannot change the variables around it,
    /// nor its second parameter if the operation `lends_second` mutably, as `retain` of a map does.
    pub(super) fn closure(&mut self, e: &ExprClosure, arity: usize, lends_second: bool) -> String {
        self.check_head(e, arity);
        let parts = self.frozen(|lower| {
            lower.scoped(|lower| {
                let mut steps = vec![];
                let lent = Shape::Reference(Borrowed { place: None, kind: Variable::Alias });
                let parameter = |(k, pat): (usize, &Pat)| {
                    let text = lower.parameter(
                        pat,
                        if lends_second && k == 1 { &lent } else { &Shape::Value },
                        &mut steps,
                    );
                    if let Pat::Type(typed) = pat {
                        plain("typed", [text, quoted(&tidy(typed.ty.to_token_stream()))])
                    } else {
                        text
                    }
                };
                let parameters: Vec<String> = e.inputs.iter().enumerate().map(parameter).collect();
                let mut body = lower.closure_body(e, &steps);
                // The IR keeps the spelling of a parameter's type. The ascription lets the reader
                // resolve an alias in it.
                for (k, input) in e.inputs.iter().enumerate() {
                    if let Pat::Type(typed) = input {
                        body = lower.ascribe_variable(
                            &format!("{CLOSURE_PARAMETER}{k}"),
                            &typed.ty,
                            typed.colon_token.span,
                            body,
                        );
                    }
                }
                [names(parameters), body]
            })
        });
        list("lam", e.span(), parts)
    }

    fn check_head(&mut self, e: &ExprClosure, arity: usize) {
        if let Some(word) = &e.asyncness {
            self.errors.add(word, "`async` and `await` are outside the subset", "delete it");
        }
        if e.inputs.len() != arity {
            let help = format!(
                "write `{}`",
                builtins::describe(&arity.to_string()).trim_matches(['(', ')'])
            );
            self.errors.add(
                e,
                format!(
                    "a closure with {arity} parameter{} is expected here",
                    if arity == 1 { "" } else { "s" }
                ),
                help,
            );
        }
    }

    fn parameter(&mut self, pat: &Pat, shape: &Shape, steps: &mut Vec<Step>) -> String {
        if names_a_type(pat) {
            let help = "write it behind the pattern: `|x: u8|`";
            self.errors.add(
                pat,
                "a type inside the pattern of a parameter is outside the subset",
                help,
            );
        }
        self.pattern(pat, shape, steps)
    }

    fn closure_body(&mut self, e: &ExprClosure, steps: &[Step]) -> String {
        let body = self.returning(Returned::of_closure(e), |lower| lower.value(&e.body));
        let body = preceded(e.inputs_begin.span, steps, body);
        if let ReturnType::Type(arrow, ty) = &e.output {
            self.ascribe(ty, arrow.spans[0], body)
        } else {
            body
        }
    }

    /// Brings into scope the copies that a `move` closure makes of variables which can change.
    /// `steps` make them, ahead of the expressions `earlier`, which Rust evaluates first.
    pub(super) fn capture(&mut self, e: &ExprClosure, earlier: &[&str], steps: &mut Vec<Step>) {
        for k in (0..self.scope.len()).filter(|_| e.capture.is_some()) {
            let (variable, kind) = self.scope[k].clone();
            let name = untagged(&variable);
            if self.variable(name) != Some(k) || !has_name(e.body.to_token_stream(), &[name]) {
                continue;
            }
            self.refuse_copy(&variable, e.capture, "delete this `move`");
            if kind != Variable::Place {
                continue;
            }

            if earlier.iter().any(|text| self.changes(text, &variable)) {
                let help =
                    format!("delete `move`, or bind `let copy = {name};` first and use the copy");
                self.errors.add(
                    e.capture,
                    format!("`{name}` may change just before this closure copies it"),
                    help,
                );
            }
            let copy = self.held(name, variable.clone(), steps);
            self.scope.push((copy, Variable::Place));
        }
    }

    /// Whether `text` may change a part of `variable`, also through a mutable reference.
    fn changes(&self, text: &str, variable: &str) -> bool {
        Tree::parse(text).is_some_and(|mut tree| {
            resolve_aliases(&mut tree, &self.flow.aliases);
            tree.may_change(&Tree::atom(variable))
        })
    }

    /// Reports a use by value if `variable` is a closure with a state. All inlined calls share one.
    fn refuse_copy(&mut self, variable: &str, tokens: impl ToTokens, help: &str) {
        if self.flow.closures.get(variable).is_some_and(|closure| closure.has_state) {
            let name = untagged(variable);
            let message = format!("this may copy `{name}`, which changes variables of its own");
            self.errors.add(tokens, message, help);
        }
    }

    /// The call of a closure at this very point, with at most one argument.
    pub(super) fn applied(&mut self, e: &Expr, argument: Option<(String, Shape)>) -> String {
        let mut steps = vec![];
        let text = self.scoped(|lower| lower.application(e, argument, &[], &mut steps));
        preceded(e.span(), &steps, text)
    }

    /// The call of a closure in each iteration over `source`. `steps` precede the loop.
    pub(super) fn applied_repeatedly(
        &mut self,
        e: &Expr,
        argument: (String, Shape),
        source: &str,
        steps: &mut Vec<Step>,
    ) -> String {
        self.application(e, Some(argument), &[source], steps)
    }

    fn application(
        &mut self,
        e: &Expr,
        argument: Option<(String, Shape)>,
        earlier: &[&str],
        steps: &mut Vec<Step>,
    ) -> String {
        let arity = usize::from(argument.is_some());
        let Some(closure) = self.as_closure(e, arity) else {
            return self.refuse(e, "a closure is expected here", "write the closure");
        };
        if let Some((variable, ..)) = self.root(strip(e)) {
            self.refuse_copy(&variable, e, "write `&mut` before it");
        }
        self.check_head(&closure, arity);
        self.capture(&closure, earlier, steps);
        let mut bindings = vec![];
        if let Some((pat, (value, shape))) = closure.inputs.first().zip(argument) {
            let value = self.annotated(pat, pat.span(), value);
            self.bind(pat, value, &shape, &mut bindings);
        }
        self.closure_body(&closure, &bindings)
    }

    /// `let name = |..| ..;`
    pub(super) fn store_closure(
        &mut self,
        name: &PatIdent,
        e: &ExprClosure,
        steps: &mut Vec<Step>,
    ) {
        self.check_head(e, e.inputs.len());
        let is_mutable = name.mutability.is_some();
        let translate = |lower: &mut Self| {
            let mut bindings = vec![];
            let parameters: Vec<StoredParameter> =
                e.inputs.iter().map(|pat| lower.stored_parameter(pat, &mut bindings)).collect();
            let body = lower.closure_body(e, &bindings);
            let is_typed = matches!(&e.output, ReturnType::Type(_, ty) if is_complete(ty));
            StoredClosure {
                parameters,
                anchor: lower.dropped.len(),
                body: if is_typed { body } else { ascribed(UNTYPED, e.span(), body) },
                is_mutable,
                has_state: false,
            }
        };
        let closure = self.scoped(|lower| {
            let first_copy = lower.scope.len();
            lower.capture(e, &[], steps);
            let copies = lower.scope[first_copy..].to_vec();

            let closure = if is_mutable { translate(lower) } else { lower.frozen(translate) };
            let has_state = copies.iter().any(|(copy, _)| lower.changes(&closure.body, copy));
            StoredClosure { has_state, ..closure }
        });
        let at = e.span();
        let never = call(at, "$panic", &[]);
        let mut uncalled: Vec<Step> = closure
            .parameters
            .iter()
            .map(|parameter| {
                Step::Bind(parameter.pattern.clone(), ascribed(&parameter.ty, at, never.clone()))
            })
            .collect();
        uncalled.push(Step::Run(closure.body.clone()));
        steps.push(Step::Run(self.anchor(preceded(at, &uncalled, never))));

        let name = self.variable_name(&name.ident);
        let variable = self.fresh(&name);
        self.flow.closures.insert(variable.clone(), closure);
        self.scope.push((variable, Variable::Closure));
    }

    /// Rust gives a parameter one type for all calls. The copies cannot share it, so an integer
    /// type that one call leaves open is unknown.
    fn stored_parameter(&mut self, pat: &Pat, steps: &mut Vec<Step>) -> StoredParameter {
        let written = if let Pat::Type(typed) = pat { Some(&*typed.ty) } else { None };
        StoredParameter {
            pattern: self.parameter(pat, &Shape::Value, steps),
            ty: written
                .filter(|ty| is_complete(ty))
                .map_or(UNTYPED.to_string(), |ty| self.written(ty)),
            is_shared: matches!(written, Some(Type::Reference(reference)) if reference.mutability.is_none()),
        }
    }

    /// The call of the closure in the variable with the index `k`.
    pub(super) fn inline(&mut self, e: &ExprCall, k: usize) -> String {
        let variable = self.scope[k].0.clone();
        let (name, at) = (untagged(&variable), e.func.span());
        let Some(closure) = self.flow.closures.get(&variable).cloned() else {
            return HOLE.to_string();
        };
        if closure.parameters.len() != e.args.len() {
            return self.refuse(
                e,
                format!("`{name}` does not take these arguments"),
                "give it one for each parameter",
            );
        }
        if closure.is_mutable && k < self.floor {
            let message =
                format!("`{name}` may change variables, so another closure cannot call it");
            return self.refuse(
                &e.func,
                message,
                "call it in a `for` loop; if it changes nothing, declare it without `mut`",
            );
        }

        self.dropped[closure.anchor] = None;
        let was_within_limit = self.flow.inlined <= MAX_INLINED_BYTES;
        self.flow.inlined += closure.body.len();
        if self.flow.inlined > MAX_INLINED_BYTES {
            if was_within_limit {
                self.errors.add(
                    &e.func,
                    "the closures of this function are called too often",
                    "make them `#[pure]` functions",
                );
            }
            return HOLE.to_string();
        }
        let (mut steps, mut bindings) = (vec![], vec![]);
        for (parameter, argument) in closure.parameters.into_iter().zip(&e.args) {
            let value = ascribed(
                &parameter.ty,
                at,
                if parameter.is_shared { self.read(argument) } else { self.value(argument) },
            );
            // An argument may call the same closure, which binds the same variables.
            let value =
                if e.args.len() == 1 { value } else { self.held("argument", value, &mut steps) };
            bindings.push(Step::Bind(parameter.pattern, value));
        }
        steps.extend(bindings);
        preceded(at, &steps, plain(INLINED, [closure.anchor.to_string(), closure.body]))
    }
}

/// Whether a written type has no `_`.
fn is_complete(ty: &Type) -> bool {
    !has_name(ty.to_token_stream(), &["_"])
}

/// `|x| path(x)`; for a method of the standard library `|x| x.method()`.
fn calling(path: &ExprPath, arity: usize) -> ExprClosure {
    let (at, words) = (path.span(), segments(&path.path));
    let name = |letter: &&str| format_ident!("{letter}", span = at);
    let parameters: Vec<Ident> =
        ["x", "y", "z"].iter().filter(|letter| words != [**letter]).take(arity).map(name).collect();
    if let ([.., owner, function], [receiver, others @ ..], Some(last)) =
        (words.as_slice(), parameters.as_slice(), path.path.segments.last())
        && path.qself.is_none()
        && (STANDARD_OWNERS.contains(&owner.as_str()) || is_method_of_result(owner, function))
        && path.path.segments.iter().all(|segment| segment.arguments.is_none())
        && builtins::function(&format!("{owner}::{function}")).is_none()
        && (builtins::method(function).is_some() && function != "from"
            || builtins::ERASED.contains(&function.as_str()))
    {
        let method = &last.ident;
        return parse_quote_spanned!(at=> |#(#parameters),*| #receiver.#method(#(#others),*));
    }
    parse_quote_spanned!(at=> |#(#parameters),*| #path(#(#parameters),*))
}

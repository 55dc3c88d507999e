//! `?` on a `Result`.
//!
//! Exits are removed before types are known, so the source has to show whether a body returns an
//! `Option` or a `Result`. A wrong guess is a type error: `?` needs the same kind on both sides.
//!
//! Example: in `fn f() -> Result<u8, E>`, `g()?` is `match g() { Ok(v) => v, Err(e) => return Err(e) }`.

use super::Lower;
use super::expr::strip;
use super::names::{is_result_variant, path_of, segments};
use super::place::called;
use super::types::{ascribed, erased};
use crate::sexp::{list, plain};
use crate::visit::{self, Visit};
use heardof_builtins::{Derived, DerivedOwner};
use proc_macro2::Span;
use syn::{Block, Expr, ExprClosure, Path, ReturnType, Signature, Stmt};

/// What a `?` returns from a function or a closure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Returned {
    Option,
    Result,
}

impl Returned {
    pub(super) fn of_function(sig: &Signature, body: &Block) -> Returned {
        Returned::written(&sig.output).unwrap_or_else(|| {
            let mut exits = Exits { has_result: ends_with_result(body) };
            exits.visit_block(body);
            exits.returned()
        })
    }

    pub(super) fn of_closure(closure: &ExprClosure) -> Returned {
        Returned::written(&closure.output).unwrap_or_else(|| {
            let mut exits = Exits { has_result: is_result(&closure.body) };
            exits.visit_expr(&closure.body);
            exits.returned()
        })
    }

    fn written(output: &ReturnType) -> Option<Returned> {
        let ReturnType::Type(_, ty) = output else { return None };
        match segments(&path_of(ty)?).pop()?.as_str() {
            "Option" => Some(Returned::Option),
            "Result" => Some(Returned::Result),
            _ => None,
        }
    }
}

/// Looks at the operands of `return` and `?` outside of closures.
struct Exits {
    has_result: bool,
}

impl Exits {
    fn returned(&self) -> Returned {
        if self.has_result { Returned::Result } else { Returned::Option }
    }
}

impl<'ast> Visit<'ast> for Exits {
    fn visit_expr(&mut self, e: &'ast Expr) {
        match e {
            Expr::Closure(_) => return,
            Expr::Return(exit) => self.has_result |= exit.expr.as_deref().is_some_and(is_result),
            Expr::Try(exit) => self.has_result |= is_result(&exit.expr),
            _ => {}
        }
        visit::visit_expr(self, e);
    }
}

/// Whether the form of `e` shows that it is a `Result`.
fn is_result(e: &Expr) -> bool {
    match strip(e) {
        Expr::Call(call) => {
            matches!(strip(&call.func), Expr::Path(path) if is_constructor(&path.path))
        }
        Expr::Block(e) => ends_with_result(&e.block),
        Expr::If(e) => {
            ends_with_result(&e.then_branch) || e.else_branch.iter().any(|(_, e)| is_result(e))
        }
        Expr::Match(e) => e.arms.iter().any(|arm| is_result(&arm.body)),
        other => called(other).is_some_and(|(call, name)| match name.as_str() {
            "ok_or" | "ok_or_else" | "map_err" => true,
            "map" | "and" | "and_then" | "or" | "or_else" => is_result(&call.receiver),
            _ => false,
        }),
    }
}

fn ends_with_result(block: &Block) -> bool {
    matches!(block.stmts.last(), Some(Stmt::Expr(last, None)) if is_result(last))
}

/// Whether the path is spelled `Ok`, `Err`, `Result::Ok` or `Result::Err`.
fn is_constructor(path: &Path) -> bool {
    match segments(path).as_slice() {
        [name] => is_result_variant(name),
        [.., owner, name] => owner == "Result" && is_result_variant(name),
        [] => false,
    }
}

/// Whether `owner::name` is spelled like a method of `Result`.
pub(super) fn is_method_of_result(owner: &str, name: &str) -> bool {
    owner == "Result" && Derived::find(DerivedOwner::Result, name).is_some()
}

impl Lower<'_> {
    /// `result?`. Both errors must have one type: the text has no `From`.
    pub(super) fn propagated(&mut self, mark: syn::Token![?], result: &str) -> String {
        let at = mark.span;
        let value = self.fresh("value");
        let error = self.fresh("error");

        let converted = erased("?", false, at, error.clone());
        let returned = list("variant", at, ["$result::Err", &format!("((0 {converted}))")]);
        let leave = self.leave(mark, at, &returned);

        let arm = |variant: &str, variable: &str, body: &str| {
            plain("arm", [&format!("(pv $result::{variant} ((0 {variable})))"), body])
        };
        list("match", at, [result, &arm("Ok", &value, &value), &arm("Err", &error, &leave)])
    }

    /// `value`, which the constructor at `path` builds, with the type in `Ok::<u8, _>`.
    pub(super) fn with_result_type(&mut self, path: &Path, at: Span, value: String) -> String {
        if is_constructor(path) {
            ascribed(&self.constructed("Result", path), at, value)
        } else {
            value
        }
    }
}

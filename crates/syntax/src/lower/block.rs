//! Blocks and statements.
//!
//! Example: `let Some(x) = e else { return }; rest` is
//! `if let Some(x) = e { rest } else { return }`.

use super::expr::strip;
use super::place::{called, is_entry};
use super::scope::Shape;
use super::text::{Step, choice, conjunction, none, preceded, sequence, unit};
use super::tree::Tree;
use super::types::{ANY, ascribed};
use super::{Lower, Variable, reject};
use proc_macro2::Span;
use syn::spanned::Spanned;
use syn::{Block, Expr, Local, Pat, Stmt, Type};

/// Marks a call whose value a `;` discards. Assembly adds a `(unit)` unless the call has that type.
const DISCARDED: &str = ".;";

/// A statement of the source.
enum Statement {
    Plain(Vec<String>),
    /// `let .. else`: its position, its condition and its `else` block.
    Refutable(Span, String, String),
}

impl Lower<'_> {
    /// `{ a; b; c }`: one statement is itself, none is `(unit)`.
    pub(super) fn block(&mut self, block: &Block) -> String {
        let at = block.brace_token.span.open();
        let outer = self.constants.len();
        let outer_globs = self.globs.len();
        self.globs.extend(super::imports::globs(block));
        self.declare_constants(block);
        let statements: Vec<Statement> = self.scoped(|lower| {
            block.stmts.iter().map(|statement| lower.statement(statement)).collect()
        });
        self.constants.truncate(outer);
        self.globs.truncate(outer_globs);

        let mut reversed =
            if block.stmts.last().is_some_and(has_value) { vec![] } else { vec![unit(at)] };
        for statement in statements.into_iter().rev() {
            match statement {
                Statement::Plain(texts)
                    if reversed.is_empty() && block.stmts.last().is_some_and(discards_value) =>
                {
                    reversed.extend(texts.into_iter().map(|text| ascribed(DISCARDED, at, text)));
                }
                Statement::Plain(texts) => reversed.extend(texts.into_iter().rev()),
                Statement::Refutable(word, condition, otherwise) => {
                    let rest = sequence(at, reversed.drain(..).rev().collect());
                    reversed.push(choice(word, &condition, &rest, &otherwise));
                }
            }
        }
        sequence(at, reversed.into_iter().rev().collect())
    }

    fn statement(&mut self, statement: &Stmt) -> Statement {
        let text = match statement {
            Stmt::Local(local) => return self.binding(local),
            Stmt::Expr(e, Some(_)) => self.discarded(e),
            Stmt::Expr(e, None) => self.value(e),
            Stmt::Macro(statement) => self.macro_call(&statement.mac),
            Stmt::Item(syn::Item::Const(_) | syn::Item::Use(_)) => return Statement::Plain(vec![]),
            Stmt::Item(item) => self.refuse(
                item,
                "an item inside a function is outside the subset",
                "move it out of the function",
            ),
        };
        Statement::Plain(vec![text])
    }

    /// An expression before a `;`, which may be a mutable reference: `map.entry(k).or_insert(0);`.
    fn discarded(&mut self, e: &Expr) -> String {
        if !is_entry(e) || called(e).is_some_and(|(_, name)| name == "entry") {
            return self.read(e);
        }
        let mut steps = vec![];
        self.entry(e, &mut steps);
        preceded(e.span(), &steps, unit(e.span()))
    }

    /// `let pat = e;`
    fn binding(&mut self, local: &Local) -> Statement {
        let (at, mut steps) = (local.let_token.span, vec![]);
        let Some(init) = &local.init else {
            return Statement::Plain(vec![self.suspect(|lower| lower.deferred(local))]);
        };
        let otherwise = init.diverge.as_ref().map(|(_, block)| self.diverging(block));
        self.suspect(|lower| match (&local.pat, strip(&init.expr)) {
            (Pat::Ident(name), Expr::Closure(closure)) if name.subpat.is_none() && otherwise.is_none() => lower.store_closure(name, closure, &mut steps),
            (pat, e) => {
                let coerces = matches!(pat, Pat::Type(typed) if matches!(&*typed.ty, Type::Reference(ty) if ty.mutability.is_none()));
                let (value, shape) = if coerces { (lower.read(e), Shape::Value) } else { lower.subject(&init.expr, &[pat], &mut steps) };
                let value = lower.annotated(pat, at, value);
                lower.bind(pat, value, &shape, &mut steps);
            }
        });
        match otherwise {
            Some(otherwise) => Statement::Refutable(at, conjunction(at, &steps), otherwise),
            None => Statement::Plain(steps.iter().map(|step| step.statement(at)).collect()),
        }
    }

    /// `let x;`
    fn deferred(&mut self, local: &Local) -> String {
        let (at, mark) = (local.let_token.span, self.scope.len());
        let variable = self.pattern(&local.pat, &Shape::Value, &mut vec![]);
        let Some((_, kind)) = self.scope[mark..].first_mut().filter(|(name, _)| *name == variable)
        else {
            return self.refuse(
                local,
                "a pattern without a value is outside the subset",
                "declare each variable by itself: `let a; let b;`",
            );
        };
        *kind = Variable::Place;
        self.flow.deferred.insert(variable.clone());
        let ty = if let Pat::Type(typed) = &local.pat {
            self.written(&typed.ty)
        } else {
            ANY.to_string()
        };
        Step::Bind(
            variable,
            if ty == ANY { none(at) } else { ascribed(&format!("Option<{ty}>"), at, none(at)) },
        )
        .statement(at)
    }

    /// `value` with the types that the pattern of a `let` or of a parameter gives it.
    pub(super) fn annotated(&mut self, pat: &Pat, at: Span, value: String) -> String {
        match pat {
            Pat::Type(typed) => {
                let value = self.matched([&*typed.pat], at, value);
                self.ascribe(&typed.ty, at, value)
            }
            Pat::Ident(_) => value,
            _ => self.matched([pat], at, value),
        }
    }

    /// The `else` block of a `let`.
    fn diverging(&mut self, block: &Expr) -> String {
        let count = self.errors.len();
        let text = self.value(block);
        if self.errors.len() == count && Tree::parse(&text).is_some_and(|tree| !tree.diverges()) {
            self.errors.add(
                block,
                "the `else` of a `let` must not go on",
                "end it with `return`, `break`, `continue` or `panic!()`",
            );
        }
        text
    }
}

/// Whether the text of the last statement has the value of the block: an expression without `;`, or
/// a change, whose value is `()`.
fn has_value(last: &Stmt) -> bool {
    match last {
        Stmt::Expr(e, semicolon) => match strip(e) {
            Expr::Assign(_) => true,
            Expr::Binary(e) if reject::compound(&e.op).is_some() => true,
            _ => semicolon.is_none() || discards_value(last),
        },
        Stmt::Macro(statement) => statement.semi_token.is_none(),
        Stmt::Local(_) | Stmt::Item(_) => false,
    }
}

/// Whether the statement is `x.insert(..);` or `x.remove(..);`, whose value is `()` for `Set` and
/// `Map` only.
fn discards_value(statement: &Stmt) -> bool {
    matches!(statement, Stmt::Expr(e, Some(_)) if called(e).is_some_and(|(_, name)| name == "insert" || name == "remove"))
}

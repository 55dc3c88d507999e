//! Where the functions of a file, their statements and their branches begin and end. The IR has
//! only one position for each node.
//!
//! Example: `fn f(k: u8) -> u8 { if k > 0 { 1 } else { 2 } }` has one fork with two branches.

use crate::diagnostic::position;
use heardof_core::ir::Pos;
use heardof_syntax::visit::{self, Visit};
use proc_macro2::Span;
use std::ops::Range;
use syn::ext::IdentExt;
use syn::spanned::Spanned;

/// A function with a body.
#[derive(Debug)]
#[non_exhaustive]
pub struct Function {
    /// Its name.
    pub name: String,
    /// The type of the `impl` that contains it.
    pub owner: Option<String>,
    /// From `fn` to its closing brace.
    pub range: Range<Pos>,
    /// Its statements, at every depth.
    pub statements: Vec<Range<Pos>>,
    /// Its forks, at every depth.
    pub forks: Vec<Fork>,
}

/// An `if`, a `match`, or a `let` with `else`.
#[derive(Debug)]
#[non_exhaustive]
pub struct Fork {
    /// The position of its keyword, which is that of its node in the IR.
    pub at: Pos,
    /// The end of its condition, if it is an `if`.
    pub condition_end: Option<Pos>,
    /// Its arms, or the branches for true and false. `None` is one that is not written.
    pub branches: Vec<Option<Range<Pos>>>,
}

/// The functions in the text of a file. There are none if it cannot be parsed.
pub fn functions(text: &str) -> Vec<Function> {
    let collect = || {
        let mut collector = Collector::default();
        if crate::brackets::check(text).is_ok()
            && let Ok(file) = syn::parse_file(text)
        {
            collector.visit_file(&file);
        }
        Ok(collector.finished)
    };
    crate::with_stack(collect).unwrap_or_default()
}

fn range(span: Span) -> Range<Pos> {
    position(span.start())..position(span.end())
}

#[derive(Default)]
struct Collector {
    owner: Option<String>,
    current: Option<Function>,
    finished: Vec<Function>,
}

impl Collector {
    fn function(&mut self, signature: &syn::Signature, body: &syn::Block) {
        let outer = self.current.replace(Function {
            name: signature.ident.unraw().to_string(),
            owner: self.owner.clone(),
            range: range(signature.fn_token.span).start..range(body.brace_token.span.close()).end,
            statements: vec![],
            forks: vec![],
        });
        self.visit_block(body);
        self.finished.extend(std::mem::replace(&mut self.current, outer));
    }

    fn fork(&mut self, keyword: Span, condition: Option<Span>, branches: Vec<Option<Span>>) {
        let Some(function) = &mut self.current else { return };
        function.forks.push(Fork {
            at: range(keyword).start,
            condition_end: condition.map(|span| range(span).end),
            branches: branches.into_iter().map(|span| span.map(range)).collect(),
        });
    }
}

impl Visit<'_> for Collector {
    fn visit_item_impl(&mut self, item: &syn::ItemImpl) {
        let outer = self.owner.replace(crate::names::last(&item.self_ty));
        visit::visit_item_impl(self, item);
        self.owner = outer;
    }

    fn visit_item_fn(&mut self, item: &syn::ItemFn) {
        self.function(&item.sig, &item.block);
    }

    fn visit_impl_item_fn(&mut self, item: &syn::ImplItemFn) {
        self.function(&item.sig, &item.block);
    }

    fn visit_stmt(&mut self, statement: &syn::Stmt) {
        if let Some(function) = &mut self.current {
            function.statements.push(range(statement.span()));
        }
        visit::visit_stmt(self, statement);
    }

    fn visit_expr_if(&mut self, e: &syn::ExprIf) {
        let then = Some(e.then_branch.span());
        let otherwise = e.else_branch.as_ref().map(|(_, branch)| branch.span());
        self.fork(e.if_token.span, Some(e.cond.span()), vec![then, otherwise]);
        visit::visit_expr_if(self, e);
    }

    fn visit_expr_match(&mut self, e: &syn::ExprMatch) {
        self.fork(e.match_token.span, None, e.arms.iter().map(|arm| Some(arm.span())).collect());
        visit::visit_expr_match(self, e);
    }

    fn visit_local(&mut self, local: &syn::Local) {
        if let Some((_, otherwise)) = local.init.as_ref().and_then(|init| init.diverge.as_ref()) {
            self.fork(local.let_token.span, None, vec![None, Some(otherwise.span())]);
        }
        visit::visit_local(self, local);
    }
}

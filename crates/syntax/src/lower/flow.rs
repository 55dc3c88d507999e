//! Control flow: `return`, `?`, `for`, `break`, `continue` and labelled blocks.
//!
//! Each becomes a scope or an exit of the [`tree`](super::tree): `return 1` is `(exit L 1)` in the
//! body `(scope L ..)`. [`Lower::finished`] then runs the passes that leave the forms of the IR.

use super::exits::Exits;
use super::results::Returned;
use super::text::{ARRAY, Step, lambda, none, some_pattern, unit};
use super::tree::Tree;
use super::types::has_name;
use super::{HOLE, Lower, captures, dropped, hygiene, order};
use crate::sexp::{list, plain, quoted};
use proc_macro2::Span;
use quote::ToTokens;
use std::collections::{BTreeMap, BTreeSet};
use syn::{
    Block, ExprBreak, ExprContinue, ExprReturn, Label, Lifetime, ReturnType, Signature, Type,
};

/// What the translation of a body remembers besides the variables in scope.
#[derive(Clone, Default)]
pub(super) struct Flow {
    /// The last id of a variable or label.
    pub id: usize,
    /// The place of each mutable reference; `None` where it cannot be changed.
    pub aliases: BTreeMap<String, Option<String>>,
    /// The variables that are declared without a value.
    pub deferred: BTreeSet<String>,
    pub closures: BTreeMap<String, StoredClosure>,
    /// How many bytes of text the calls of stored closures have added.
    pub inlined: usize,
    /// What encloses the current expression, innermost last.
    targets: Vec<Target>,
    /// The label of the function, if it returns an `Outbox`.
    outbox: Option<String>,
}

/// A closure in a variable.
#[derive(Clone)]
pub(super) struct StoredClosure {
    pub parameters: Vec<StoredParameter>,
    pub body: String,
    /// The number of the anchor that stands for the closure until it is called.
    pub anchor: usize,
    /// Whether it is declared with `mut`, and so may change the variables around it.
    pub is_mutable: bool,
    /// Whether it may change its own copies of variables. A copy of the closure has further ones.
    pub has_state: bool,
}

/// A parameter of a closure in a variable.
#[derive(Clone)]
pub(super) struct StoredParameter {
    pub pattern: String,
    /// The text of its type.
    pub ty: String,
    /// Whether the type is `&T`, to which a mutable reference coerces.
    pub is_shared: bool,
}

/// What an exit can leave, with the labels of its scopes.
#[derive(Clone)]
enum Target {
    /// A function or a closure.
    Body(String, Returned),
    Loop {
        name: Option<Lifetime>,
        whole: String,
        iteration: String,
    },
    Block(Lifetime, String),
}

impl Lower<'_> {
    /// The body of a function.
    pub(super) fn function_body(&mut self, sig: &Signature, body: &Block) -> String {
        self.finished(sig, |lower| {
            lower.returning(Returned::of_function(sig, body), |lower| {
                lower.flow.outbox = lower.body_label().filter(|_| returns_outbox(sig));
                lower.block(body)
            })
        })
    }

    /// The text that `f` writes, in the forms and with the names of the IR.
    fn finished(&mut self, sig: &Signature, f: impl FnOnce(&mut Self) -> String) -> String {
        let count = self.errors.len();
        let text = f(self);
        let tree = Tree::parse(&text);
        self.is_too_deep |= tree.is_none();
        let Some(mut tree) = tree.filter(|_| self.errors.len() == count && !self.is_too_deep)
        else {
            return HOLE.to_string();
        };
        hygiene::resolve_aliases(&mut tree, &self.flow.aliases);
        captures::mark_replacements(&mut tree, self.state_parameter());
        order::mark_changes(&mut tree);
        let complete = self.complete_body(&mut tree);
        dropped::remove_anchors(&mut tree);
        hygiene::resolve_deferred(&mut tree, &self.flow.deferred);
        mark_arrays(
            &mut tree,
            self.has_unknown_bounds || has_name(sig.to_token_stream(), &["impl"]),
        );
        drop_array_types(&mut tree);

        let mut exits = Exits {
            id: self.flow.id,
            outbox: self.flow.outbox.take(),
            nesting: 0,
            is_too_deep: false,
        };
        exits.eliminate(&mut tree);
        self.is_too_deep |= exits.is_too_deep;
        dropped::joined(&tree.at, hygiene::without_tags(&tree), complete)
    }

    /// The body of a function or a closure, which `f` writes.
    pub(super) fn returning(
        &mut self,
        returned: Returned,
        f: impl FnOnce(&mut Self) -> String,
    ) -> String {
        let label = self.fresh("body");
        let body = self.within(Target::Body(label.clone(), returned), f);
        plain("scope", [label, body])
    }

    fn within(&mut self, target: Target, f: impl FnOnce(&mut Self) -> String) -> String {
        self.flow.targets.push(target);
        let text = f(self);
        self.flow.targets.pop();
        text
    }

    /// The label of the innermost function or closure, and what a `?` returns from it.
    fn innermost_body(&self) -> Option<(&String, Returned)> {
        self.flow.targets.iter().rev().find_map(|target| {
            if let Target::Body(label, returned) = target { Some((label, *returned)) } else { None }
        })
    }

    fn body_label(&self) -> Option<String> {
        self.innermost_body().map(|(label, _)| label.clone())
    }

    /// Leaves the function or the closure with `value`.
    pub(super) fn leave(&mut self, word: impl ToTokens, at: Span, value: &str) -> String {
        let Some(label) = self.body_label() else {
            self.errors.add(
                word,
                "there is no function to leave here",
                "write `if .. { .. } else { .. }`",
            );
            return HOLE.to_string();
        };
        list("exit", at, [&label, value])
    }

    pub(super) fn early_return(&mut self, e: &ExprReturn) -> String {
        let at = e.return_token.span;
        let value = e.expr.as_ref().map_or_else(|| unit(at), |value| self.value(value));
        self.leave(e.return_token, at, &value)
    }

    /// `option?`, or the same of a `Result`.
    pub(super) fn question(&mut self, mark: syn::Token![?], option: &str) -> String {
        if matches!(self.innermost_body(), Some((_, Returned::Result))) {
            return self.propagated(mark, option);
        }

        let (at, value) = (mark.span, self.fresh("value"));
        let leave = self.leave(mark, at, &none(at));
        list(
            "match",
            at,
            [
                option,
                &plain("arm", [some_pattern(&value), value]),
                &plain("arm", ["(pv None ())", &leave]),
            ],
        )
    }

    /// A loop over `source`. `body` writes one iteration, in which `item` is bound.
    pub(super) fn repeated(
        &mut self,
        at: Span,
        label: Option<&Label>,
        source: &str,
        item: &str,
        body: impl FnOnce(&mut Self) -> String,
    ) -> String {
        let (whole, iteration) = (self.fresh("loop"), self.fresh("iteration"));
        let target = Target::Loop {
            name: label.map(|label| label.name.clone()),
            whole: whole.clone(),
            iteration: iteration.clone(),
        };
        let body = self.within(target, body);
        plain("scope", [whole, list("loop", at, [&iteration, source, &lambda(at, item, &body)])])
    }

    /// `'name: { .. }`
    pub(super) fn labelled(&mut self, name: &Label, block: &Block) -> String {
        let label = self.fresh("block");
        let body = self
            .within(Target::Block(name.name.clone(), label.clone()), |lower| lower.block(block));
        plain("scope", [label, body])
    }

    pub(super) fn early_break(&mut self, e: &ExprBreak) -> String {
        let at = e.break_token.span;
        let label = match self.target(e.label.as_ref()) {
            Some(Target::Loop { whole, .. }) if e.expr.is_none() => whole.clone(),
            Some(Target::Block(_, label)) => label.clone(),
            _ => {
                return self.refuse(
                    e,
                    "this `break` has nothing to leave",
                    "write `break;` in a `for` loop, outside closures",
                );
            }
        };
        let value = e.expr.as_ref().map_or_else(|| unit(at), |value| self.value(value));
        list("exit", at, [label, value])
    }

    pub(super) fn early_continue(&mut self, e: &ExprContinue) -> String {
        let at = e.continue_token.span;
        match self.target(e.label.as_ref()) {
            Some(Target::Loop { iteration, .. }) => list("exit", at, [iteration, &unit(at)]),
            _ => self.refuse(
                e,
                "this `continue` has no loop",
                "write it in a `for` loop, outside closures",
            ),
        }
    }

    /// The loop or block with this name; without a name the innermost loop.
    fn target(&self, wanted: Option<&Lifetime>) -> Option<&Target> {
        let is_wanted = |name: &Lifetime| {
            wanted.is_some_and(|wanted| self.name(&wanted.ident) == self.name(&name.ident))
        };
        self.flow
            .targets
            .iter()
            .rev()
            .take_while(|target| !matches!(target, Target::Body(..)))
            .find(|target| match target {
                Target::Loop { name, .. } => {
                    wanted.is_none() || name.as_ref().is_some_and(is_wanted)
                }
                Target::Block(name, _) => is_wanted(name),
                Target::Body(..) => false,
            })
    }

    /// Reports an error, and returns what stands in its place.
    pub(super) fn refuse(
        &mut self,
        tokens: impl ToTokens,
        message: impl AsRef<str>,
        help: impl AsRef<str>,
    ) -> String {
        self.errors.add(tokens, message, help);
        HOLE.to_string()
    }

    /// A variable that `steps` binds to `value`.
    pub(super) fn held(&mut self, name: &str, value: String, steps: &mut Vec<Step>) -> String {
        let variable = self.fresh(name);
        steps.push(Step::Bind(variable.clone(), value));
        variable
    }
}

/// Marks the array literals and, if the signature `hides_types`, the defaults. Assembly refuses a
/// marked default that may be that of another function's array.
fn mark_arrays(body: &mut Tree, hides_types: bool) {
    let array = quoted(ARRAY);
    body.rewrite(&mut |node| {
        if node.is("ascribe", &array) {
            // An array that leaves as `impl Trait` can reach the default of any function.
            node.parts[0].mark = Some(if hides_types { ARRAY } else { ".array" }.into());
        } else if hides_types && is_default(node) {
            node.mark = Some(".generic-default".into());
        }
    });
}

fn is_default(node: &Tree) -> bool {
    node.is("call", "$default") || node.is("method", "unwrap_or_default")
}

/// Removes the types of the array literals that no default can replace: all in a body without one,
/// and those that are only iterated.
fn drop_array_types(body: &mut Tree) {
    let has_default = body.any(&is_default);
    let array = quoted(ARRAY);
    body.rewrite(&mut |node| {
        let iterates =
            node.head == "loop" || ["iter", "into_iter"].iter().any(|name| node.is("method", name));
        for part in node
            .parts
            .iter_mut()
            .filter(|part| part.is("ascribe", &array) && (iterates || !has_default))
        {
            *part = part.parts.remove(0);
        }
    });
}

fn returns_outbox(sig: &Signature) -> bool {
    let ReturnType::Type(_, ty) = &sig.output else { return false };
    matches!(&**ty, Type::Path(ty) if ty.path.segments.last().is_some_and(|last| last.ident == "Outbox"))
}

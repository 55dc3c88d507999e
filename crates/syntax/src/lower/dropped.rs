//! The code that the IR leaves out, and that rustc still infers types from: unreachable statements
//! and arms, closures that are never called, and the messages of panics.
//!
//! A function with such code, or with an exit, gets a second, *complete* body in which nothing is
//! dropped or moved. It is never run. Both bodies number their literals alike, so assembly can give
//! each literal the type that it has in the complete body.
//!
//! Example: `let a = 0; return; let b: u8 = a;` becomes
//! `(ascribe ".complete" (tuple BODY COMPLETE))`, with `(ascribe ".literal-1" 0)` in both.
//!
//! Until then the statement `(dropped K)`, an *anchor*, stands for the dropped code number K. That
//! code has the type of the anchor's block.

use super::expr::strip;
use super::hygiene::{self, untagged};
use super::text::{call, sequence};
use super::tree::Tree;
use super::types::ascribed;
use super::{Lower, Variable, builtins};
use crate::sexp::{self, plain};
use proc_macro2::Span;
use quote::ToTokens;
use std::collections::BTreeSet;
use std::mem::take;
use syn::{Expr, ExprLit, Lit};

pub(super) const ANCHOR: &str = "dropped";
/// The type of a variable that an untranslatable message uses. It is no name, so that nothing
/// resolves it.
const IN_MESSAGE: &str = "the message of a panic";
/// How many bytes of dropped code a complete body may have. Calls of closures copy their anchors.
const MAX_DROPPED_BYTES: usize = 200_000;
/// How deep a complete body may nest. The rest is left for the marks of the signature.
const MAX_COMPLETE_DEPTH: usize = super::MAX_DEPTH - 40;
/// A complete body beyond these limits. It has no literal, so it leaves each type unknown.
const TOO_LARGE: &str = "(call $panic)";

impl Lower<'_> {
    /// The anchor for `code`.
    pub(super) fn anchor(&mut self, code: String) -> String {
        self.dropped.push(Some(code));
        plain(ANCHOR, [(self.dropped.len() - 1).to_string()])
    }

    /// `panic`, with the format string and the arguments of its message as dropped code.
    pub(super) fn with_message(&mut self, at: Span, message: &[&Expr], panic: String) -> String {
        let Some((format, arguments)) = message.split_first() else { return panic };
        let format = match strip(format) {
            Expr::Lit(ExprLit { lit: Lit::Str(text), .. }) => text.value(),
            other => other.to_token_stream().to_string(),
        };

        // An argument that is a width or a precision is a `usize`.
        let has_width = format.contains('$') || format.contains(".*");
        let mut statements = if has_width { self.unknown_uses(at, &format) } else { vec![] };
        for argument in arguments {
            let value = if let Expr::Assign(named) = argument { &named.right } else { *argument };
            if !has_width && matches!(value, Expr::Path(_) | Expr::Lit(_)) {
                continue;
            }
            match self.tentatively(value).filter(|_| !has_width) {
                Some(text) => statements.push(text),
                None => {
                    statements.extend(self.unknown_uses(at, &value.to_token_stream().to_string()))
                }
            }
        }
        if statements.is_empty() {
            return panic;
        }

        statements.push(call(at, "$panic", &[]));
        sequence(at, vec![self.anchor(sequence(at, statements)), panic])
    }

    /// The text of `e`, if it is in the subset and needs no further function. A message may be any
    /// Rust, so the attempt leaves no error, and no trace in the rest of the function.
    fn tentatively(&mut self, e: &Expr) -> Option<String> {
        let flow = self.flow.clone();
        let errors = take(self.errors);
        let callees = |lower: &Self| [lower.helpers.len(), lower.builtins.len(), lower.calls.len()];
        let before = callees(self);

        let text = self.scoped(|lower| lower.read(e));
        let is_foreign = |node: &Tree| {
            node.head == "method"
                && !node.word.starts_with('$')
                && builtins::method(&node.word).is_none()
        };
        let is_understood = self.errors.is_empty()
            && callees(self) == before
            && Tree::parse(&text).is_some_and(|tree| !tree.any(&is_foreign));

        self.flow.inlined = std::mem::replace(&mut self.flow, flow).inlined;
        *self.errors = errors;
        self.helpers.truncate(before[0]);
        self.builtins.truncate(before[1]);
        self.calls.truncate(before[2]);
        is_understood.then_some(text)
    }

    /// Statements that give an unknown type to each variable that `source` may use.
    fn unknown_uses(&self, at: Span, source: &str) -> Vec<String> {
        let words: BTreeSet<&str> =
            source.split(|c: char| !c.is_alphanumeric() && c != '_').collect();
        let is_named = |variable: &str| words.contains(untagged(variable));
        let (closures, values): (Vec<_>, Vec<_>) =
            self.scope.iter().partition(|(_, kind)| *kind == Variable::Closure);
        let calls_closure = closures.iter().any(|(closure, _)| is_named(closure));

        values
            .into_iter()
            .filter(|(variable, _)| variable != "_" && (calls_closure || is_named(variable)))
            .map(|(variable, _)| ascribed(IN_MESSAGE, at, variable.clone()))
            .collect()
    }

    /// The complete body, if it may decide a type that `body` leaves open. Numbers the literals of
    /// `body` in that case.
    pub(super) fn complete_body(&self, body: &mut Tree) -> Option<String> {
        let loses_code = |node: &Tree| {
            node.head == "exit" || node.is("call", "$panic") || self.code_of(node).is_some()
        };
        if !body.any(&loses_code) || !body.any(&is_literal) {
            return None;
        }

        let mut count = 0;
        body.rewrite(&mut |node| {
            if is_literal(node) {
                count += 1;
                node.mark = Some(format!(".literal-{count}"));
            }
        });

        let mut complete = body.clone();
        let text = self.restore(&mut complete, &mut { MAX_DROPPED_BYTES }).map(|()| {
            hygiene::resolve_deferred(&mut complete, &self.flow.deferred);
            hygiene::without_tags(&complete)
        });
        Some(
            text.filter(|text| sexp::depth(text) <= MAX_COMPLETE_DEPTH).unwrap_or(TOO_LARGE.into()),
        )
    }

    /// The dropped code, if `node` is an anchor that has some.
    fn code_of(&self, node: &Tree) -> Option<&str> {
        let number: usize = node.word.parse().ok().filter(|_| node.head == ANCHOR)?;
        self.dropped[number].as_deref()
    }

    /// Puts the dropped code back, and replaces each form that the IR lacks by one with the same
    /// types. The label of a scope becomes a variable, to which each exit assigns.
    fn restore(&self, node: &mut Tree, bytes_left: &mut usize) -> Option<()> {
        let at = node.at.clone();
        let new = |head, word: &str, parts| Tree::new(head, &at, word, parts);
        let never = || new("call", "$panic", vec![]);
        let label = Tree::atom(&node.word);

        match node.head.as_str() {
            "block" => {
                // Such a block has any type, unless it ends in a value.
                if node.parts.last()?.head == "unit" && node.any(&Tree::diverges) {
                    node.parts.push(never());
                }
                let anchors: Vec<Tree> =
                    node.parts.extract_if(.., |part| part.head == ANCHOR).collect();
                let mut arms = vec![];
                for code in anchors.iter().filter_map(|anchor| self.code_of(anchor)) {
                    *bytes_left = bytes_left.checked_sub(code.len())?;
                    let mut code = Tree::parse(code)?;
                    super::order::mark_changes(&mut code);
                    arms.push(Tree::new("arm", "", "_", vec![code]));
                }
                if !arms.is_empty() {
                    arms.insert(0, Tree::atom("true"));
                    arms.push(Tree::new("arm", "", "_", vec![node.parts.pop()?]));
                    node.parts.push(new("match", "", arms));
                }
            }
            "scope" if !node.any(&|inner| inner.is("exit", &label.word)) => {
                *node = node.parts.remove(0);
                return self.restore(node, bytes_left);
            }
            "scope" => {
                let result = new("set", "", vec![label.clone(), node.parts.remove(0)]);
                *node =
                    new("block", "", vec![new("let", &label.word, vec![never()]), result, label]);
            }
            "exit" => {
                *node = new(
                    "block",
                    "",
                    vec![new("set", "", vec![label, node.parts.remove(0)]), never()],
                );
            }
            "loop" => {
                let iteration = new("scope", &label.word, take(&mut node.parts[1].parts));
                node.parts[1].parts.push(iteration);
                *node = new("for", "", take(&mut node.parts));
            }
            _ => {}
        }
        node.parts.iter_mut().try_for_each(|part| self.restore(part, bytes_left))
    }
}

/// Leaves the tree as if no anchor had been written.
pub(super) fn remove_anchors(body: &mut Tree) {
    body.rewrite(&mut |node| {
        let anchors = node.parts.extract_if(.., |part| part.head == ANCHOR).count();
        if anchors > 0 && node.parts.len() == 1 {
            *node = node.parts.remove(0);
        }
    });
}

/// The text of a body at the position `at`, with its complete form.
pub(super) fn joined(at: &str, body: String, complete: Option<String>) -> String {
    match complete {
        Some(complete) => format!("(ascribe{at} \".complete\" (tuple {body} {complete}))"),
        None => body,
    }
}

/// Whether the node is an integer whose type only its uses decide: a literal, a cast or a sum.
fn is_literal(node: &Tree) -> bool {
    node.is_atom() && node.word.parse::<u64>().is_ok()
        || node.is("method", "$cast")
        || node.is("method", "sum")
}

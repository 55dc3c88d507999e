//! A closure captures its variables when it is made, while the IR reads them when it runs.
//!
//! The borrow checker does not exclude a change in between: the closure may have moved the value,
//! or borrowed only what a shared reference points to. This pass marks such changes as
//! [`order`](super::order) does.
//!
//! Example: in `let f = || *r; r = &b; f()` Rust reads through the old `r`, so `r = &b` is marked.

use super::builtins::MUTATING;
use super::dropped::ANCHOR;
use super::order::{INLINED, Path, contains, mark_targets, reads};
use super::tree::Tree;
use heardof_builtins::{Builtin, Derived, Type};
use std::collections::BTreeMap;

/// Marks what replaces a captured value while its closure can still run. No part of `state` can be
/// moved or is a reference.
pub(super) fn mark_replacements(body: &mut Tree, state: Option<&str>) {
    Captures { state, iterators: BTreeMap::new() }.visit(body);
}

struct Captures<'a> {
    state: Option<&'a str>,
    /// The variables that hold an iterator, with what its closures capture.
    iterators: BTreeMap<String, Vec<Path>>,
}

impl Captures<'_> {
    fn visit(&mut self, node: &mut Tree) {
        node.parts.iter_mut().for_each(|part| self.visit(part));

        match node.head.as_str() {
            "let" => {
                let captured = self.of_iterator(&node.parts[0]);
                self.iterators.extend(captured.map(|captured| (node.word.clone(), captured)));
            }
            // The closures of an iterator run after the later operands, or between iterations.
            "loop" | "method" => {
                if let Some((first, later)) = node.parts.split_first_mut()
                    && let Some(captured) = self.of_iterator(first)
                {
                    for operand in later {
                        operand.rewrite(&mut |inner| self.mark(inner, &captured));
                    }
                }
            }
            "block" => self.stored_closures(&mut node.parts),
            _ => {}
        }
    }

    /// What the closures of `e` capture, if it is an iterator.
    fn of_iterator(&self, e: &Tree) -> Option<Vec<Path>> {
        match e.head.as_str() {
            _ if e.is_atom() => self.iterators.get(&e.word).cloned(),
            "ascribe" | "block" | "scope" | "exit" | INLINED => self.of_iterator(e.parts.last()?),
            "call" | "method" => {
                let source = e.parts.first().and_then(|receiver| self.of_iterator(receiver));
                if !returns_iterator(&e.word, source.is_some()) {
                    return None;
                }

                let of_argument = |argument: &Tree| match argument.head.as_str() {
                    "lam" => reads(argument),
                    _ => self.of_iterator(argument).unwrap_or_default(),
                };
                let mut captured = source.unwrap_or_default();
                captured.extend(e.parts.iter().skip(1).flat_map(of_argument));
                Some(captured)
            }
            _ => None,
        }
    }

    fn stored_closures(&self, mut statements: &mut [Tree]) {
        while let Some((first, later)) = statements.split_first_mut() {
            let mut call = None;
            for statement in later.iter().filter(|_| first.head == ANCHOR) {
                statement.walk(&mut |node| {
                    call = call.or(node.is(INLINED, &first.word).then_some(node))
                });
            }

            if let Some(captured) = call.map(reads) {
                self.until_last_call(later, &first.word, &captured, false);
            }
            statements = later;
        }
    }

    /// Goes backwards through `code`. `is_live` says whether the closure may be called after it,
    /// and the result whether it may be called from its start on.
    fn until_last_call(
        &self,
        code: &mut [Tree],
        closure: &str,
        captured: &[Path],
        mut is_live: bool,
    ) -> bool {
        let is_call = |node: &Tree| node.is(INLINED, closure);
        for node in code.iter_mut().rev() {
            // The closure sees its own changes.
            if is_call(node) {
                is_live = true;
                continue;
            }

            is_live |= node.head == "loop" && node.any(&is_call);
            if is_live {
                self.mark(node, captured);
            }
            is_live = self.until_last_call(&mut node.parts, closure, captured, is_live);
        }
        is_live
    }

    fn mark(&self, node: &mut Tree, captured: &[Path]) {
        // The borrow checker keeps these methods off a collection that is captured as a whole.
        let is_checked = node.head == "method" && MUTATING.contains(&node.word.as_str());
        mark_targets(node, &|target| {
            target.first().map(String::as_str) != self.state
                && captured
                    .iter()
                    .any(|read| contains(target, read) && !(is_checked && target == read))
        });
    }
}

/// Whether an operation of this name makes an iterator, from another one or from something else.
fn returns_iterator(name: &str, is_of_iterator: bool) -> bool {
    let primitives = Builtin::ALL.iter().map(|op| op.signature());
    primitives.chain(Derived::ALL.iter().map(|op| op.signature())).any(|op| {
        op.name == name
            && matches!(op.result, Type::Iter(_))
            && matches!(op.receiver, Some(Type::Iter(_))) == is_of_iterator
    })
}

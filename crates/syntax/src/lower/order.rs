//! Operands that the IR may evaluate in another order than Rust, relative to the reading of a
//! place: an index, the sides of `+=`, a guard, and the arguments around an exit.
//!
//! The two orders agree unless the operand changes the place. Only inference knows which calls
//! change something, so this pass marks each candidate, and assembly refuses the real changes.
//!
//! Example: the right side of `p.x += { let r = &mut p.x; *r = 5; 1 }` is `(before /x p ..)`. Once
//! `r` is replaced by its place, the target of the assignment gets the mark `.read-later`.

use super::hygiene::{is_tagged, words};
use super::text::has_effects;
use super::tree::Tree;
use crate::sexp::plain;
use std::collections::BTreeSet;

const BEFORE: &str = "before";
/// As [`BEFORE`], but a part of the place may change.
const BEFORE_WHOLE: &str = "before-whole";
/// `(inlined K body)` is a call of the closure whose anchor has the number K.
pub(super) const INLINED: &str = "inlined";
/// A step to an element whose index is not known.
const ANY_ELEMENT: &str = "_";

/// A variable, then fields and indices.
pub(super) type Path = Vec<String>;

/// `operand`, which must not change `place`.
pub(super) fn before_reading(place: &str, operand: String) -> String {
    guarded(BEFORE, &[path_of(place)], operand)
}

/// `operand`, which must not assign to `place` as a whole.
pub(super) fn before_reading_whole(place: &str, operand: String) -> String {
    guarded(BEFORE_WHOLE, &[path_of(place)], operand)
}

/// Makes the order of two expressions irrelevant: neither may change what the other reads, apart
/// from the collection around the place `borrowed`.
pub(super) fn separate(first: &mut String, second: &mut String, borrowed: Option<&str>) {
    let borrowed = borrowed
        .and_then(Tree::parse)
        .map(|place| path(&place).into_iter().take(place.path().len()).collect::<Path>());
    let read_by = |text: &str| {
        let mut all = Tree::parse(text).as_ref().map(reads).unwrap_or_default();
        all.retain(|read| !borrowed.as_ref().is_some_and(|borrowed| overlap(borrowed, read)));
        all
    };

    let of_first = read_by(first);
    *first = guarded(BEFORE, &read_by(second), std::mem::take(first));
    *second = guarded(BEFORE, &of_first, std::mem::take(second));
}

fn guarded(head: &str, paths: &[Path], operand: String) -> String {
    if !has_effects(&operand) {
        return operand;
    }
    paths.iter().filter_map(|path| path.split_first()).fold(operand, |operand, (variable, rest)| {
        plain(head, [&format!("/{}", rest.join("/")), variable, &operand])
    })
}

/// Removes the forms of this module, and marks the targets that they forbid.
pub(super) fn mark_changes(body: &mut Tree) {
    body.rewrite(&mut |node| {
        let conflicts = match node.head.as_str() {
            BEFORE => overlap,
            BEFORE_WHOLE => contains,
            INLINED => {
                *node = node.parts.remove(0);
                return;
            }
            _ => return,
        };
        let mut read = path(&node.parts[0]);
        read.extend(node.word.split('/').filter(|step| !step.is_empty()).map(String::from));

        *node = node.parts.remove(1);
        node.rewrite(&mut |inner| mark_targets(inner, &|target| conflicts(target, &read)));
    });
}

/// Marks the forbidden places among those that the node itself may change.
pub(super) fn mark_targets(node: &mut Tree, is_forbidden: &dyn Fn(&[String]) -> bool) {
    for (k, part) in node.parts.iter_mut().enumerate() {
        if (part.is_changeable() || k == 0 && node.head == "set") && is_forbidden(&path(part)) {
            part.mark = Some(".read-later".into());
        }
    }
}

fn overlap(a: &[String], b: &[String]) -> bool {
    a.iter().zip(b).all(|(a, b)| a == b || a == ANY_ELEMENT || b == ANY_ELEMENT)
}

/// Whether `inner` may be `outer` or a part of it.
pub(super) fn contains(outer: &[String], inner: &[String]) -> bool {
    outer.len() <= inner.len() && overlap(outer, inner)
}

/// The places outside of `code` that it uses. A place ends before an index that `code` binds.
pub(super) fn reads(code: &Tree) -> Vec<Path> {
    fn is_place(e: &Tree, own: &BTreeSet<&str>) -> bool {
        let is_step = matches!(e.head.as_str(), "field" | "ascribe" | "index")
            || e.is("method", "unwrap")
            || e.is("method", "$element");
        let is_own = |e: &Tree| e.is_atom() && own.contains(e.word.as_str());
        match e.parts.split_first() {
            Some((base, keys)) => {
                is_step && is_place(base, own) && !keys.iter().any(|key| key.any(&is_own))
            }
            None => e.is_atom() && !is_own(e) && !e.word.starts_with(char::is_numeric),
        }
    }

    fn collect(e: &Tree, own: &BTreeSet<&str>, is_base: bool, found: &mut BTreeSet<Path>) {
        let is_whole = !is_base && is_place(e, own);
        found.extend(is_whole.then(|| path(e)));

        // The variable of a `before` is not read.
        let skips_first = is_base || is_whole || e.head == BEFORE || e.head == BEFORE_WHOLE;
        for (k, part) in e.parts.iter().enumerate() {
            collect(part, own, k == 0 && skips_first, found);
        }
    }

    let mut own = BTreeSet::new();
    code.walk(&mut |node| {
        if matches!(node.head.as_str(), "let" | "letc" | "arm" | "lam") {
            own.extend(words(&node.word).filter(|word| is_tagged(word)));
        }
    });

    let mut found = BTreeSet::new();
    collect(code, &own, false, &mut found);
    found.into_iter().collect()
}

fn path_of(place: &str) -> Path {
    Tree::parse(place).as_ref().map(path).unwrap_or_default()
}

fn path(place: &Tree) -> Path {
    steps(place).into_iter().map(String::from).collect()
}

/// The variable of a place, then its fields and indices. Empty if it is no place.
fn steps(place: &Tree) -> Vec<&str> {
    let step = match place.head.as_str() {
        _ if place.is_atom() => return vec![&place.word],
        "ascribe" => None,
        // A pattern writes the struct or the variant before the field.
        "field" => place.word.rsplit('.').next(),
        "index" if place.parts[1].is_atom() && place.parts[1].word.parse::<u64>().is_ok() => {
            Some(place.parts[1].word.as_str())
        }
        "index" | "method" => Some(ANY_ELEMENT),
        // The statements evaluate an index.
        "block" => return place.parts.last().map(steps).unwrap_or_default(),
        _ => return vec![],
    };

    let mut path = steps(&place.parts[0]);
    path.extend(step.filter(|_| !path.is_empty()));
    path
}

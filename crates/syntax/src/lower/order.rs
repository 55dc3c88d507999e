//! Operands that Rust evaluates before it reads a place, while the IR reads the place first: an
//! index, the right side of `+=`, and a guard.
//!
//! The two orders agree unless the operand changes the place. Only inference knows which calls
//! change something, so this pass marks each candidate, and assembly refuses the real changes.
//!
//! Example: the right side of `p.x += { let r = &mut p.x; *r = 5; 1 }` is `(before /x p ..)`. Once
//! `r` is replaced by its place, the target of the assignment gets the mark `.read-later`.

use super::text::has_effects;
use super::tree::Tree;
use crate::sexp::plain;

const BEFORE: &str = "before";
/// A step to an element whose index is not known.
const ANY_ELEMENT: &str = "_";

/// `operand`, which must not change `place`.
pub(super) fn before_reading(place: &str, operand: String) -> String {
    let Some(place) = has_effects(&operand).then(|| Tree::parse(place)).flatten() else {
        return operand;
    };
    match steps(&place).split_first() {
        Some((variable, rest)) => {
            plain(BEFORE, [&format!("/{}", rest.join("/")), *variable, &operand])
        }
        None => operand,
    }
}

/// Replaces each `before` by its operand, with marks on the targets that overlap its place.
pub(super) fn mark_changes(body: &mut Tree) {
    body.rewrite(&mut |node| {
        if node.head != BEFORE {
            return;
        }
        let mut operand = node.parts.remove(1);
        let mut read = steps(&node.parts[0]);
        read.extend(node.word.split('/').filter(|step| !step.is_empty()));
        let overlaps = |target: &Tree| {
            steps(target)
                .into_iter()
                .zip(&read)
                .all(|(a, b)| a == *b || [a, *b].contains(&ANY_ELEMENT))
        };

        operand.rewrite(&mut |inner| {
            for (k, part) in inner.parts.iter_mut().enumerate() {
                if (part.is_changeable() || k == 0 && inner.head == "set") && overlaps(part) {
                    part.mark = Some(".read-later".into());
                }
            }
        });
        *node = operand;
    });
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

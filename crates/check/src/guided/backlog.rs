//! The numbers in the messages that may still arrive late at each process.
//!
//! Two equal states differ in their future if only one has an old acknowledgement on its way.
//!
//! Example: the successful answers that were sent to p0 have had the indices 2 and 4.

use super::digest::{Digest, variant};
use super::point::{Edge, Point};
use crate::hash::FastMap;
use heardof_core::Datum;
use std::rc::Rc;

/// The most slots of a process.
const MAX_SLOTS: usize = 64;

/// The cache is emptied at so many messages.
const MAX_MESSAGES: usize = 1 << 15;

/// A place for a number in one kind of message, and the largest number there.
pub(super) type Slot = (Digest, u64);

#[derive(Default)]
pub(super) struct Backlog {
    last: Option<Rc<Point>>,
    /// Those of `last`, by receiver.
    slots: Vec<Vec<Slot>>,
    messages: FastMap<Digest, Vec<Slot>>,
}

impl Backlog {
    /// By receiver. It is cheap for a successor of the last point.
    pub(super) fn at(&mut self, point: &Rc<Point>) -> &[Vec<Slot>] {
        let last = self.last.replace(point.clone());
        match point.edge.as_ref().zip(last) {
            Some((edge, last)) if Rc::ptr_eq(&edge.before, &last) => self.add(edge),
            _ => {
                self.slots = vec![vec![]; point.locals.len()];
                point.edges().for_each(|edge| self.add(edge));
            }
        }
        &self.slots
    }

    fn add(&mut self, edge: &Edge) {
        if self.messages.len() > MAX_MESSAGES {
            self.messages.clear();
        }

        for sent in edge.sent.iter().flatten() {
            for (known, message) in self.slots.iter_mut().zip(sent.iter()) {
                let Some(message) = message else { continue };
                let new = self.messages.entry(message.digest);
                let new = new.or_insert_with(|| slots(&message.value, None));
                new.iter().for_each(|slot| raise(known, *slot));
            }
        }
    }
}

fn raise(known: &mut Vec<Slot>, (place, number): Slot) {
    match known.iter().position(|slot| slot.0 == place) {
        Some(k) => known[k].1 = known[k].1.max(number),
        None if known.len() < MAX_SLOTS => known.push((place, number)),
        None => {}
    }
}

/// The numbers and sizes in a value at `place`, or in a whole message.
fn slots(value: &Datum, place: Option<Digest>) -> Vec<Slot> {
    let here = place.unwrap_or_default();
    match (value, value.as_sequence()) {
        // A whole message that is a sequence is a batch of messages.
        (_, Some(items)) if place.is_none() => {
            items.iter().flat_map(|it| slots(it, None)).collect()
        }
        (_, Some(items)) => vec![(here, items.len() as u64)],
        (Datum::Nat(number), _) => vec![(here, *number)],
        (Datum::Set(items), _) => vec![(here, items.len() as u64)],
        (Datum::Map(entries), _) => vec![(here, entries.len() as u64)],
        (Datum::Option(Some(inner)), _) => slots(inner, place),
        (Datum::Variant(.., parts) | Datum::Struct(.., parts) | Datum::Tuple(parts), _) => {
            let kind = parts.iter().map(variant).fold(here.and(variant(value)), Digest::and);
            let parts = parts.iter().enumerate();
            parts.flat_map(|(k, part)| slots(part, Some(kind.and(k)))).collect()
        }
        _ => vec![],
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answer(index: u64, is_success: bool) -> Datum {
        let parts = vec![Datum::Nat(index), Datum::Bool(is_success)];
        Datum::Variant(0, "Answer", &["index", "is_success"], parts.into())
    }

    #[test]
    fn each_kind_of_message_in_a_batch_keeps_its_largest_number() {
        let batch = Datum::sequence(vec![answer(4, true), answer(9, false), answer(2, true)]);
        let mut known = vec![];
        slots(&batch, None).into_iter().for_each(|slot| raise(&mut known, slot));

        assert_eq!(known, [slots(&answer(4, true), None), slots(&answer(9, false), None)].concat());
        assert_eq!(Vec::from_iter(known.iter().map(|(_, number)| *number)), [4, 9]);
    }
}

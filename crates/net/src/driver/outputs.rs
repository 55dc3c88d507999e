//! Finds what is new in the outputs of a long-lived process, at a cost that does not grow with a
//! `Vec`.
//!
//! Example: `applied` was `[a, b]` and is `[a, b, c]`, so the change is `c` at index 2. Only `b`
//! and `c` are converted.

use heardof_core::process::State;
use heardof_core::{Datum, Sort};
use std::hash::{DefaultHasher, Hash, Hasher};

/// A `Vec` up to this length is compared as a whole each time. Of a longer one only the last known
/// element is, and the whole once in as many comparisons as it has elements.
const ALWAYS_COMPARED: usize = 64;

/// A change of an output field.
#[derive(PartialEq, Debug)]
pub(super) enum Change {
    Value(Datum),
    /// An element was appended at this index.
    Appended(usize, Datum),
    /// A `Vec` has lost or changed an element. All its elements follow again.
    Cleared,
}

/// What was reported of a `Vec`.
#[derive(Default)]
struct Stream {
    len: usize,
    last: Option<Datum>,
    /// Over all elements.
    hasher: DefaultHasher,
    /// The comparisons since the last complete one.
    partial_comparisons: usize,
}

enum Reported {
    Value(Option<Datum>),
    Stream(Stream),
}

/// The output fields of a process, as they were last reported.
pub(super) struct Outputs(Vec<(&'static str, Reported)>);

impl Outputs {
    /// Nothing is reported yet. The values of `initial` count as known, except for a `Vec`.
    pub(super) fn new<P: State>(initial: Option<&P>) -> Outputs {
        let is_vec = |sort: &Sort| sort.as_sequence().is_some() && sort.array_len().is_none();
        let fields =
            P::fields().into_iter().filter(|field| field.output).map(|field| {
                match is_vec(&field.sort) {
                    true => (field.name, Reported::Stream(Stream::default())),
                    false => (
                        field.name,
                        Reported::Value(
                            initial.and_then(|state| state.heardof_output(field.name, 0)),
                        ),
                    ),
                }
            });
        Outputs(fields.collect())
    }

    /// Makes the next comparison a complete one.
    pub(super) fn distrust(&mut self) {
        for (_, reported) in &mut self.0 {
            if let Reported::Stream(stream) = reported {
                stream.partial_comparisons = stream.len;
            }
        }
    }

    /// Reports the changes. `read` is [`State::heardof_output`] of the current state.
    pub(super) fn compare(
        &mut self,
        read: &dyn Fn(&str, usize) -> Option<Datum>,
        report: &mut dyn FnMut(&'static str, Change),
    ) {
        for (field, reported) in &mut self.0 {
            match reported {
                Reported::Stream(stream) => {
                    stream.compare(&|skip| read(field, skip), &mut |change| report(field, change))
                }
                Reported::Value(known) => {
                    if let Some(value) =
                        read(field, 0).filter(|value| Some(value) != known.as_ref())
                    {
                        *known = Some(value.clone());
                        report(field, Change::Value(value));
                    }
                }
            }
        }
    }
}

fn elements(sequence: Option<&Datum>) -> &[Datum] {
    sequence.and_then(Datum::as_sequence).unwrap_or_default()
}

impl Stream {
    fn compare(&mut self, read: &dyn Fn(usize) -> Option<Datum>, report: &mut dyn FnMut(Change)) {
        let is_complete = self.len <= ALWAYS_COMPARED || self.partial_comparisons >= self.len;
        self.partial_comparisons = if is_complete { 0 } else { self.partial_comparisons + 1 };
        let skip = if is_complete { 0 } else { self.len - 1 };
        let suffix = read(skip);
        let is_unchanged = |known: &[Datum]| {
            let mut hasher = DefaultHasher::new();
            known.iter().for_each(|element| element.hash(&mut hasher));
            known.last() == self.last.as_ref()
                && (!is_complete || hasher.finish() == self.hasher.finish())
        };
        match elements(suffix.as_ref()).split_at_checked(self.len - skip) {
            Some((known, new)) if is_unchanged(known) => self.append(new, report),
            _ => {
                *self = Stream::default();
                report(Change::Cleared);
                self.append(elements(read(0).as_ref()), report);
            }
        }
    }

    fn append(&mut self, new: &[Datum], report: &mut dyn FnMut(Change)) {
        for element in new {
            element.hash(&mut self.hasher);
            self.last = Some(element.clone());
            report(Change::Appended(self.len, element.clone()));
            self.len += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;

    /// What a reader of the changes has after each state, and how many elements were converted in
    /// all.
    fn follow(states: &[Vec<u64>]) -> (Vec<Vec<u64>>, usize) {
        let (mut stream, mut copy, converted) = (Stream::default(), vec![], Cell::new(0));
        let after = |state: &Vec<u64>| {
            let read = |skip: usize| {
                let suffix = state.get(skip..)?;
                converted.set(converted.get() + suffix.len());
                Some(Datum::sequence(suffix.iter().copied().map(Datum::Nat).collect()))
            };
            stream.compare(&read, &mut |change| match change {
                Change::Appended(index, Datum::Nat(element)) if index == copy.len() => {
                    copy.push(element)
                }
                Change::Cleared => copy.clear(),
                other => panic!("{other:?} after {copy:?}"),
            });
            copy.clone()
        };
        let copies = states.iter().map(after).collect();
        (copies, converted.get())
    }

    #[test]
    fn a_reader_of_the_changes_has_the_vec() {
        let long: Vec<u64> = (0..100).collect();
        let states = [
            vec![],
            vec![1],
            vec![1, 2, 3],
            vec![7, 2, 3],
            vec![7],
            vec![],
            long.clone(),
            long[..80].to_vec(),
            vec![5; 90],
        ];
        assert_eq!(follow(&states).0, states);
    }

    #[test]
    fn a_change_in_the_middle_of_a_long_vec_is_found_eventually() {
        let (before, mut after) = (vec![1; 100], vec![1; 100]);
        after[50] = 2;
        assert_eq!(
            follow(&[vec![before], vec![after.clone(); 101]].concat()).0.last(),
            Some(&after)
        );
    }

    #[test]
    fn the_cost_of_an_element_does_not_grow_with_the_vec() {
        let states: Vec<Vec<u64>> = (0..1000).map(|len| (0..len).collect()).collect();
        let (_, converted) = follow(&states);
        assert!(converted < 6 * 1000, "{converted}");
    }
}

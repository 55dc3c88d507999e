//! The local states of an exploration, stored by their fields.
//!
//! Each value of a field is stored once, and a local state is a row of their numbers. States that
//! agree on some fields form a *class*, and a function that reads only these fields is evaluated
//! for one *representative* of each class.
//!
//! A state may have a *mark*, which says how it was reached. Marks distinguish numbers, but neither
//! values nor classes.
//!
//! Example: Raft's `send` of `Vote` reads `voted` and `commit`. Thousands of local states with
//! different logs form a dozen classes.

use crate::footprint::Fields;
use crate::hash::{Interner, States};
use heardof_core::{Datum, Sort};
use std::cell::OnceCell;
use std::sync::Arc;

const UNKNOWN: u32 = u32::MAX;

/// Room is made for so many partitions at a time.
const STRIDE_STEP: usize = 4;

/// The first word of a state that is stored by its fields. Any other value is stored whole, and
/// has its number in `parts` plus one there.
const BY_FIELDS: u32 = 0;

/// Numbers for local states: equal states, equal numbers, in the order of first sight.
pub(crate) struct Locals {
    /// The name of the state's struct and of its fields, once a state has shown them.
    names: Option<(&'static str, &'static [&'static str])>,
    /// The values of each word of a row. Values of different sorts must not share a table, because
    /// their hashes omit the names.
    parts: Vec<Interner<Datum>>,
    rows: States,
    /// A state is put together when a function first needs it.
    values: Vec<OnceCell<Datum>>,
    /// The fields of each partition.
    selections: Vec<Fields>,
    partitions: Vec<Partition>,
    /// A direct-mapped cache of positions in `selections`.
    hints: [u8; 256],
    /// For each state, `stride` words: its class in each partition, or [`UNKNOWN`]. They are
    /// together because a state is looked up in several partitions at once.
    classes: Vec<u32>,
    stride: usize,
    row: Vec<u32>,
}

/// How many states, and how many values of each word of a row, have been copied.
#[derive(Default)]
pub(crate) struct Counts {
    parts: Vec<usize>,
    rows: usize,
}

/// What came after some [`Counts`].
pub(crate) struct Additions {
    before: Counts,
    names: Option<(&'static str, &'static [&'static str])>,
    parts: Vec<Vec<Datum>>,
    rows: Vec<u32>,
}

/// The classes of states that agree on some fields.
struct Partition {
    /// The words of a row that these fields have.
    words: Vec<usize>,
    keys: States,
    /// For each class, its first state.
    representatives: Vec<u32>,
}

impl Locals {
    /// No states of this sort yet. With `has_marks`, a row has one more word for the mark.
    pub(crate) fn new(sort: &Sort, has_marks: bool) -> Locals {
        let parts = 1 + if let Sort::Struct(_, fields) = sort { fields.len() } else { 0 };
        let width = parts + usize::from(has_marks);
        Locals {
            names: None,
            parts: std::iter::repeat_with(Interner::default).take(parts).collect(),
            rows: States::new(width),
            values: vec![],
            selections: vec![],
            partitions: vec![],
            hints: [0; 256],
            classes: vec![],
            stride: 0,
            row: vec![0; width],
        }
    }

    /// The number of `state`.
    pub(crate) fn number(&mut self, state: Datum) -> u32 {
        self.number_near(None, state)
    }

    /// The same for a state that probably shares most fields with the state `near`.
    pub(crate) fn number_near(&mut self, near: Option<u32>, state: Datum) -> u32 {
        let near = near.map(|near| self.rows.row(near as usize)).filter(|row| row[0] == BY_FIELDS);
        match &state {
            Datum::Struct(name, names, fields)
                if fields.len() + 1 == self.parts.len()
                    && self.names.get_or_insert((name, names)).0 == *name =>
            {
                self.row[0] = BY_FIELDS;
                self.row[self.parts.len()..].fill(0);
                for (word, field) in (1..).zip(fields.iter()) {
                    let parts = &mut self.parts[word];
                    let kept =
                        near.map(|row| row[word]).filter(|k| is_copy(parts.value(*k), field));
                    self.row[word] = kept.unwrap_or_else(|| parts.number_of(field));
                }
            }
            _ => {
                self.row.fill(0);
                self.row[0] = 1 + self.parts[0].number(state);
            }
        }
        self.insert_row()
    }

    /// The mark of a state; 0 if it has none.
    #[inline]
    pub(crate) fn mark(&self, local: u32) -> u32 {
        self.rows.row(local as usize).get(self.parts.len()).copied().unwrap_or(0)
    }

    /// The same state with another mark.
    #[inline]
    pub(crate) fn marked(&mut self, local: u32, mark: u32) -> u32 {
        if self.mark(local) == mark {
            return local;
        }
        self.row.copy_from_slice(self.rows.row(local as usize));
        self.row[self.parts.len()] = mark;
        self.insert_row()
    }

    /// How many states have a number.
    pub(crate) fn count(&self) -> usize {
        self.values.len()
    }

    /// What has been added since `counts`, which then include it.
    pub(crate) fn additions(&self, counts: &mut Counts) -> Additions {
        let parts = self.parts.iter().map(|part| part.values().len()).collect();
        let mut before = std::mem::replace(counts, Counts { parts, rows: self.count() });
        before.parts.resize(self.parts.len(), 0);

        let parts = self.parts.iter().zip(&before.parts);
        let parts = parts.map(|(part, known)| part.values()[*known..].to_vec()).collect();
        let rows = (before.rows..self.count()).flat_map(|local| self.rows.row(local)).copied();
        Additions { names: self.names, parts, rows: rows.collect(), before }
    }

    /// Adds the states of another table, all of whose earlier states it has.
    pub(crate) fn add(&mut self, Additions { before, names, parts, rows }: Additions) {
        assert_eq!(self.count(), before.rows, "a copy numbers no state by itself");
        self.names = names;
        for (part, values) in self.parts.iter_mut().zip(parts) {
            values.into_iter().for_each(|value| _ = part.number(value));
        }

        for row in rows.chunks(self.row.len()) {
            self.row.copy_from_slice(row);
            self.insert_row();
        }
    }

    /// The state with this number.
    pub(crate) fn value(&self, local: u32) -> &Datum {
        let row = self.rows.row(local as usize);
        match self.names {
            Some((name, names)) if row[0] == BY_FIELDS => {
                self.values[local as usize].get_or_init(|| {
                    let fields = self.parts.iter().zip(row).skip(1);
                    let fields = fields.map(|(parts, k)| parts.value(*k).clone());
                    Datum::Struct(name, names, Arc::new(fields.collect()))
                })
            }
            _ => self.parts[0].value(row[0] - 1),
        }
    }

    /// The fields in which two states differ.
    #[inline]
    pub(crate) fn difference(&self, a: u32, b: u32) -> Fields {
        let (a, b) = (self.rows.row(a as usize), self.rows.row(b as usize));
        if a[0] != b[0] {
            return Fields::ALL;
        }
        Fields::of(a[1..].iter().zip(&b[1..]).map(|(a, b)| a != b))
    }

    /// The number of the class of `local` among the states that agree on `fields`. Classes are
    /// numbered from 0 without gaps.
    #[inline]
    pub(crate) fn class(&mut self, fields: Fields, local: u32) -> u32 {
        if fields == Fields::ALL {
            return local;
        }
        let partition = self.partition(fields);
        match self.classes[local as usize * self.stride + partition] {
            UNKNOWN => self.classify(partition, local),
            class => class,
        }
    }

    /// The first state that was found to agree with `local` on `fields`.
    pub(crate) fn representative(&mut self, fields: Fields, local: u32) -> u32 {
        if fields == Fields::ALL {
            return local;
        }
        let class = self.class(fields, local);
        let partition = self.partition(fields);
        self.partitions[partition].representatives[class as usize]
    }

    /// The state that has the `fields` and the mark of `changed`, and the others of `local`.
    pub(crate) fn patched(&mut self, local: u32, fields: Fields, changed: u32) -> u32 {
        let (old, new) = (self.rows.row(local as usize), self.rows.row(changed as usize));
        // A class of a state that is stored whole has no other member.
        if fields == Fields::ALL || old[0] != BY_FIELDS || new[0] != BY_FIELDS {
            return changed;
        }
        self.row[0] = BY_FIELDS;
        for word in 1..old.len() {
            let is_changed = fields.contains(word - 1) || word == self.parts.len();
            self.row[word] = if is_changed { new[word] } else { old[word] };
        }
        if self.row == old { local } else { self.insert_row() }
    }

    fn insert_row(&mut self) -> u32 {
        let (number, is_new) = self.rows.insert(&self.row);
        if is_new {
            self.values.push(OnceCell::new());
            self.classes.resize(self.values.len() * self.stride, UNKNOWN);
        }
        number as u32
    }

    #[inline]
    fn partition(&mut self, fields: Fields) -> usize {
        let hint = usize::from(self.hints[fields.digest()]);
        if self.selections.get(hint) == Some(&fields) { hint } else { self.find_partition(fields) }
    }

    #[cold]
    fn find_partition(&mut self, fields: Fields) -> usize {
        let known = self.selections.iter().position(|selection| *selection == fields);
        let partition = known.unwrap_or_else(|| self.add_partition(fields));
        self.hints[fields.digest()] = partition as u8;
        partition
    }

    fn add_partition(&mut self, fields: Fields) -> usize {
        let words: Vec<usize> =
            (0..self.parts.len()).filter(|word| *word == 0 || fields.contains(word - 1)).collect();
        let keys = States::new(words.len());

        if self.selections.len() == self.stride {
            let stride = self.stride + STRIDE_STEP;
            let mut classes = vec![UNKNOWN; self.values.len() * stride];
            for (local, row) in classes.chunks_exact_mut(stride).enumerate() {
                row[..self.stride]
                    .copy_from_slice(&self.classes[local * self.stride..][..self.stride]);
            }
            (self.classes, self.stride) = (classes, stride);
        }

        self.selections.push(fields);
        self.partitions.push(Partition { words, keys, representatives: vec![] });
        self.partitions.len() - 1
    }

    #[inline(never)]
    fn classify(&mut self, partition: usize, local: u32) -> u32 {
        let Partition { words, keys, representatives } = &mut self.partitions[partition];
        let row = self.rows.row(local as usize);
        let key = &mut self.row[..words.len()];
        key.iter_mut().zip(words).for_each(|(part, word)| *part = row[*word]);

        let (class, is_new) = keys.insert(key);
        if is_new {
            representatives.push(local);
        }
        self.classes[local as usize * self.stride + partition] = class as u32;
        class as u32
    }
}

/// Whether two values of one field are equal. Most share their parts, which spares comparing names.
fn is_copy(old: &Datum, new: &Datum) -> bool {
    match (old, new) {
        (Datum::Struct(_, _, a), Datum::Struct(_, _, b)) => a == b,
        (Datum::Variant(j, _, _, a), Datum::Variant(k, _, _, b)) => j == k && a == b,
        _ => old == new,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(fields: [u64; 3]) -> Datum {
        Datum::Struct("S", &["a", "b", "c"], Arc::new(fields.map(Datum::Nat).to_vec()))
    }

    #[test]
    fn classes_differences_and_patches_follow_the_fields() {
        let sort = Sort::Struct("S", ["a", "b", "c"].map(|name| (name, Sort::Nat)).into());
        let mut locals = Locals::new(&sort, true);
        let all: Vec<[u64; 3]> = (0..27).map(|k| [k / 9, k / 3 % 3, k % 3]).collect();
        for (k, fields) in (0u32..).zip(&all) {
            assert_eq!(locals.number_near(k.checked_sub(1), state(*fields)), k);
        }

        let outer = Fields::of([true, false, true]);
        for (j, x) in (0..).zip(&all) {
            assert_eq!(*locals.value(j), state(*x));
            for (k, y) in (0..).zip(&all) {
                let agree = (x[0], x[2]) == (y[0], y[2]);
                assert_eq!(locals.class(outer, j) == locals.class(outer, k), agree);
                assert_eq!(locals.difference(j, k), Fields::of([0, 1, 2].map(|f| x[f] != y[f])));

                let patched = locals.patched(j, outer, k);
                assert_eq!(*locals.value(patched), state([y[0], x[1], y[2]]));
            }
        }

        let marked = locals.marked(5, 2);
        assert_eq!((locals.mark(marked), locals.marked(marked, 0)), (2, 5));
        assert_eq!(locals.value(marked), locals.value(5));
        assert_eq!(locals.class(outer, marked), locals.class(outer, 5));
        let patched = locals.patched(0, outer, marked);
        assert_eq!((locals.mark(patched), locals.marked(patched, 0)), (2, 2));

        let other = locals.number(Datum::Unit);
        assert_eq!(*locals.value(other), Datum::Unit);
        assert_eq!(locals.representative(outer, other), other);
        assert_eq!(locals.difference(0, other), Fields::ALL);
    }
}

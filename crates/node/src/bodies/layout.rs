//! Finds the bodies in the canonical bytes of a value. For example, `(7_u8, text)` has one that
//! begins at byte 5, behind the number and the length of the text.

use super::{MAX_BODY, MAX_REFERENCES, MIN_BODY};
use heardof_core::value::{Value, take};
use heardof_core::{Sort, canonical};
use std::ops::Range;

/// The places of the first [`MAX_REFERENCES`] bodies of the value at the start of `bytes`, in
/// order. For malformed bytes they are still disjoint and within `bytes`.
pub(crate) fn find(sort: &Sort, bytes: &[u8]) -> Vec<Range<usize>> {
    let mut reader = Reader { length: bytes.len(), rest: bytes, found: vec![] };
    reader.value(sort);
    reader.found
}

/// The same for the durable record of an instance: a value of the sort `head`, and then the kept
/// messages. `messages` has their sorts, by round of the phase.
pub(crate) fn find_in_record(head: &Sort, messages: &[Sort], bytes: &[u8]) -> Vec<Range<usize>> {
    let mut reader = Reader { length: bytes.len(), rest: bytes, found: vec![] };
    reader.value(head).and_then(|()| reader.history(messages));
    reader.found
}

struct Reader<'a> {
    length: usize,
    rest: &'a [u8],
    found: Vec<Range<usize>>,
}

/// `None` ends the search.
impl Reader<'_> {
    fn value(&mut self, sort: &Sort) -> Option<()> {
        if self.rest.len() < MIN_BODY || self.found.len() == MAX_REFERENCES {
            return None;
        }

        match sort {
            Sort::Unit => Some(()),
            Sort::Bool => self.skip(1),
            Sort::Pid => self.skip(2),
            Sort::Nat | Sort::Phase => self.skip(8),
            Sort::Word(word) => self.skip(canonical::width(word)?),
            Sort::Text => self.string(),
            Sort::Option(inner) => match self.read()? {
                true => self.value(inner),
                false => Some(()),
            },
            Sort::Tuple(parts) => parts.iter().try_for_each(|part| self.value(part)),
            Sort::Struct(_, fields) => self.fields(fields),
            Sort::Enum(_, variants) => {
                let (_, fields) = variants.get(usize::from(self.read::<u8>()?))?;
                self.fields(fields)
            }
            Sort::Set(element) => self.elements(&[element]),
            Sort::Map(key, value) => match sort.as_sequence() {
                Some(Sort::Word("u8")) => self.string(),
                Some(element) => self.sequence(element),
                None => self.elements(&[key, value]),
            },
        }
    }

    /// The format is that of `instance/recovered.rs`.
    fn history(&mut self, messages: &[Sort]) -> Option<()> {
        for _ in 0..self.read::<u8>()? {
            let (round, kind) = self.read::<(u64, u8)>()?;
            let (count, receiver_bytes) = match kind {
                0 => (0, 0),
                1 => (1, 0),
                2 => (1, 2),
                _ => (self.read::<u64>()?, 2),
            };

            for _ in 0..count {
                self.skip(receiver_bytes)?;
                let length = usize::try_from(self.read::<u64>()?).ok()?;
                let later = self.rest.get(length..)?;
                self.value(&messages[(round % messages.len() as u64) as usize])?;
                // Signatures may follow the message.
                self.skip(self.rest.len().checked_sub(later.len())?)?;
            }
        }
        Some(())
    }

    fn fields(&mut self, fields: &[(&str, Sort)]) -> Option<()> {
        fields.iter().try_for_each(|(_, sort)| self.value(sort))
    }

    /// A set or a map. If an element takes no bytes, it is the only one.
    fn elements(&mut self, parts: &[&Sort]) -> Option<()> {
        for _ in 0..self.read::<u32>()? {
            let before = self.rest.len();
            parts.iter().try_for_each(|part| self.value(part))?;
            if self.rest.len() == before {
                break;
            }
        }
        Some(())
    }

    /// A `Vec` or an array. An element that takes no bytes is written as a zero.
    fn sequence(&mut self, element: &Sort) -> Option<()> {
        for _ in 0..self.read::<u32>()? {
            let before = self.rest.len();
            self.value(element)?;
            self.skip(usize::from(self.rest.len() == before))?;
        }
        Some(())
    }

    fn string(&mut self) -> Option<()> {
        let length = self.read::<u32>()? as usize;
        let start = self.length - self.rest.len();
        self.skip(length)?;
        if (MIN_BODY..=MAX_BODY).contains(&length) {
            self.found.push(start..start + length);
        }
        Some(())
    }

    fn read<T: Value>(&mut self) -> Option<T> {
        T::decode(&mut self.rest).ok()
    }

    fn skip(&mut self, count: usize) -> Option<()> {
        take(&mut self.rest, count).ok().map(drop)
    }
}

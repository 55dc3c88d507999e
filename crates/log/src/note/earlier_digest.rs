//! The digest that a replay has to reproduce in a directory of 0.1.6, which names no program.

use super::{LogNote, Notes};
use crate::machine::digests::Digest;
use crate::stored::earlier_digest::parse;

const NAME: &str = "digest";
const FORMAT: u8 = 1;

pub(crate) struct EarlierDigest {
    note: LogNote,
    /// The index and the digest in the file, until the replay has come there.
    expected: Option<(u64, Digest)>,
}

impl EarlierDigest {
    /// A damaged file expects nothing.
    pub(crate) fn open(notes: &Notes) -> EarlierDigest {
        let note = notes.named(NAME);
        let expected = note.read(FORMAT).ok().flatten().and_then(|body| parse(&body));
        EarlierDigest { note, expected }
    }

    pub(crate) fn is_pending(&self) -> bool {
        self.expected.is_some()
    }

    /// The digest, once, when the machine has reached this index.
    pub(crate) fn pass(&mut self, index: u64) -> Option<Digest> {
        self.expected.take_if(|(expected, _)| *expected <= index).map(|(_, digest)| digest)
    }

    pub(crate) fn end_replay(&mut self) {
        self.note.remove_if_stale();
    }
}

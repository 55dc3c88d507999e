//! The file `digest`, which release 0.1.6 has written at an orderly stop and after each comparison:
//!
//! ```text
//!   digest 1 CHECKSUM
//!   INDEX FIELDS DIGEST
//! ```
//!
//! Its directories name no program, so a replay has to reproduce that digest until a later state is
//! stored.

use crate::machine::digests::Digest;
use crate::note::{LogNote, Notes};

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

fn parse(body: &[u8]) -> Option<(u64, Digest)> {
    let words = Vec::from_iter(str::from_utf8(body).ok()?.split_whitespace());
    let [index, fields, value] = words[..] else { return None };

    let digest = Digest::new(Some(0), value.parse().ok()?);
    Some((index.parse().ok()?, Digest { fields: fields.parse().ok()?, ..digest }))
}

//! Notices a program whose replay of the log has other results than the last run had. At an orderly
//! stop and after each comparison, a replica stores the digest of its state in the file `digest`:
//!
//! ```text
//!   digest 1 CHECKSUM
//!   INDEX FIELDS DIGEST
//! ```
//!
//! The next run compares it when it has executed the record with that index. Earlier releases ignore
//! the file. It stays true for them, because a position in the log has only one state.

use super::fault::StateFault;
use crate::events::Event;
use crate::injected_bug::{Bug, injected};
use crate::machine::digests::{Digest, DigestJob};
use crate::note::{LogNote, Notes};
use crate::platform::environment::lock;
use std::sync::{Arc, Mutex};

const NAME: &str = "digest";
const FORMAT: u8 = 1;

pub(super) struct ReplayCheck {
    /// `None` if nothing is replayed: without a data directory, and for a state on disk.
    note: Option<LogNote>,
    /// The index and the digest in the file, until the replay has come there.
    expected: Option<(u64, Digest)>,
    accepts_changes: bool,
    /// The file or an installed snapshot has the state up to this index.
    covered: u64,
    /// The index of the last verdict. It changes the state if it undoes a command.
    judged: u64,
    /// What a job has computed for the file.
    computed: Arc<Mutex<Option<(u64, Digest)>>>,
}

impl ReplayCheck {
    /// A damaged file expects nothing.
    pub(super) fn open(notes: Option<&Notes>, accepts_changes: bool) -> ReplayCheck {
        let note = notes.map(|notes| notes.named(NAME));
        let body = note.as_ref().and_then(|note| note.read(FORMAT).ok().flatten());
        let expected = body.and_then(|body| parse(&body));
        let expected = expected.filter(|_| !injected(Bug::ReplayUnchecked));

        let covered = expected.as_ref().map_or(0, |(index, _)| *index);
        let computed = Arc::default();
        ReplayCheck { note, expected, accepts_changes, covered, judged: 0, computed }
    }

    pub(super) fn is_pending(&self) -> bool {
        self.expected.is_some()
    }

    /// The machine has installed a state that has all records up to this index.
    pub(super) fn skip_to(&mut self, index: u64) {
        self.expected.take_if(|(expected, _)| *expected <= index);
        self.covered = self.covered.max(index);
    }

    pub(super) fn note_verdict(&mut self, index: u64) {
        self.judged = index;
    }

    /// The digest to compare after the record with this index, if any.
    #[inline]
    pub(super) fn take_due(&mut self, index: u64) -> Option<Digest> {
        self.expected.take_if(|(expected, _)| *expected <= index).map(|(_, digest)| digest)
    }

    /// Digests of different fields show nothing.
    pub(super) fn compare(
        &mut self,
        index: u64,
        expected: &Digest,
        found: Option<Digest>,
    ) -> Result<(), StateFault> {
        let Some(found) = found else { return Ok(()) };
        if found.value == expected.value {
            return Ok(());
        }

        // The next stop stores the digest of this program.
        self.covered = 0;
        if !found.is_comparable(expected) {
            return Ok(());
        }
        let Some(note) = self.note.as_ref().filter(|_| self.accepts_changes) else {
            return Err(StateFault::OtherResults { index });
        };

        let why = "the replay gives another state than the last run had; remove \
                   `accept_changed_results` from the next deployment";
        note.events.emit(&Event::warn("results_changed").with("index", index).with("why", why));
        Ok(())
    }

    /// The index for a digest of the present state, if that is worth storing. `executed` is the
    /// index of the last command.
    pub(super) fn position(&self, executed: u64) -> Option<u64> {
        Some(executed.max(self.judged)).filter(|index| self.note.is_some() && *index > self.covered)
    }

    /// Makes a job keep its result for [`store`](ReplayCheck::store).
    pub(super) fn observe(&self, index: u64, job: DigestJob) -> DigestJob {
        let computed = self.computed.clone();
        Box::new(move || job().inspect(|digest| *lock(&computed) = Some((index, digest.clone()))))
    }

    pub(super) fn store(&mut self) {
        let computed = lock(&self.computed).take();
        if let Some((note, (index, digest))) = self.note.as_ref().zip(computed) {
            note.write(FORMAT, format!("{index} {} {}\n", digest.fields, digest.value).as_bytes());
            self.covered = index;
        }
    }

    pub(super) fn end_replay(&mut self) {
        self.note.iter_mut().for_each(LogNote::remove_if_stale);
    }
}

fn parse(body: &[u8]) -> Option<(u64, Digest)> {
    let words = Vec::from_iter(str::from_utf8(body).ok()?.split_whitespace());
    let [index, fields, value] = words[..] else { return None };

    let digest = Digest::new(Some(0), value.parse().ok()?);
    Some((index.parse().ok()?, Digest { fields: fields.parse().ok()?, ..digest }))
}

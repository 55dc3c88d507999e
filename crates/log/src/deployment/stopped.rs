//! The state at the last orderly stop. The next run replays its journals as usual, and then takes this
//! state unless it has the same program and has found the same one. So no acknowledged result depends
//! on a new program, and subscribers still find the commands.
//!
//! The file `stopped.state` has `index 8 │ snapshot`, and the file `stopped` describes it:
//!
//! ```text
//!   stopped 1 CHECKSUM
//!   INDEX PROGRAM MEMBERS ANSWERS DIGEST FIELDS WAY_BACK|-
//! ```

use crate::machine::digests::Digest;
use crate::note::{LogNote, Notes};
use crate::platform::fs::{FileSystem, Mode};
use crate::program_id::ProgramId;
use crate::{SnapshotReader, SnapshotWriter, journal};
use heardof_core::Pid;
use heardof_node::storage::Owner;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;

const NAME: &str = "stopped";
const FORMAT: u8 = 1;
const OWNER: Owner = Owner { cluster: 0, fingerprint: FORMAT as u64, process: Pid::new(0) };

/// What is known of a stored state without reading it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Description {
    /// Its [position](super::lineage::Lineage::position).
    pub(crate) index: u64,
    pub(crate) program: ProgramId,
    /// How many members the cluster had; 0 if the replica did not know.
    pub(crate) members: usize,
    /// The hash of all answers.
    pub(crate) answers: u64,
    pub(crate) digest: Digest,
    /// A rollback to this program is to keep the results of its own replay.
    pub(crate) way_back: Option<ProgramId>,
}

pub(crate) struct Stopped {
    note: LogNote,
    files: Arc<dyn FileSystem>,
    path: PathBuf,
    stored: Option<Description>,
    /// The replay has not come to the stored state yet.
    is_ahead: bool,
}

impl Stopped {
    /// A damaged file describes nothing.
    pub(crate) fn open(notes: &Notes) -> Stopped {
        let note = notes.named(NAME);
        let stored = note.read(FORMAT).ok().flatten().and_then(|body| parse(&body));
        let (files, path) = notes.file(&format!("{NAME}.state"));
        Stopped { note, files, path, is_ahead: stored.is_some(), stored }
    }

    /// The index of the stored state, until the replay has come there.
    #[inline]
    pub(crate) fn ahead(&self) -> Option<u64> {
        self.stored.as_ref().filter(|_| self.is_ahead).map(|stored| stored.index)
    }

    /// The description, once, when the machine has reached this index.
    pub(crate) fn pass(&mut self, index: u64) -> Option<Description> {
        self.ahead().filter(|ahead| *ahead <= index)?;
        self.is_ahead = false;
        self.stored.clone()
    }

    pub(crate) fn has(&self, index: u64, program: ProgramId) -> bool {
        self.stored.as_ref().is_some_and(|it| (it.index, it.program) == (index, program))
    }

    /// Gives the reader the state with this index. Returns whether it has got all of it.
    pub(crate) fn read(&self, index: u64, reader: &mut dyn SnapshotReader) -> bool {
        let Ok(mut file) = self.files.open(&self.path, Mode::Read) else { return false };
        let prefix = index.to_le_bytes();
        let mut expected = &prefix[..];
        let mut is_readable = true;

        // The first part is longer than the prefix.
        let visited = journal::visit_snapshot(&OWNER, &mut *file, |part| {
            let state = part.strip_prefix(std::mem::take(&mut expected));
            is_readable = is_readable && state.is_some_and(|state| reader.put(state));
        });
        is_readable && matches!(visited, Ok(Ok(_)))
    }

    /// `why` is the reason if the writer fails. The replica stops in any case, as after a crash.
    pub(crate) fn write(&self, it: &Description, state: &SnapshotWriter, why: impl Fn() -> String) {
        let new = self.part();
        let written = self.files.open(&new, Mode::Create).and_then(|mut file| {
            let content =
                |take: &mut crate::TakePiece<'_>| take(&it.index.to_le_bytes()) && state(take);
            let length =
                journal::write_snapshot_file(&OWNER, &content, |part| file.write_all(part))?;
            length.ok_or_else(|| io::Error::other(why()))?;
            file.sync_all()?;
            self.files.rename(&new, &self.path)
        });
        if written.is_err() {
            // The next start removes a part that is left.
            let _ = self.files.remove(&new);
            return self.note.report(written);
        }

        let Description { index, program, members, answers, digest, way_back } = it;
        let way_back = way_back.map_or("-".into(), |program| program.to_string());
        let Digest { value, fields, .. } = digest;
        let line = format!("{index} {program} {members} {answers} {value} {fields} {way_back}\n");
        self.note.write(FORMAT, line.as_bytes());
    }

    /// Removes a state from before this index.
    pub(crate) fn discard_before(&mut self, index: u64) {
        if self.stored.take_if(|stored| stored.index < index).is_some() {
            self.note.remove();
            // A file that is left only takes space.
            let _ = self.files.remove(&self.path);
        }
    }

    pub(crate) fn end_replay(&mut self) {
        self.note.remove_if_stale();

        // The process may have been killed during its stop. Usually neither file exists.
        let _ = self.files.remove(&self.part());
        if self.stored.is_none() {
            let _ = self.files.remove(&self.path);
        }
    }

    fn part(&self) -> PathBuf {
        self.path.with_extension("part")
    }
}

fn parse(body: &[u8]) -> Option<Description> {
    let words = Vec::from_iter(str::from_utf8(body).ok()?.split_whitespace());
    let [index, program, members, answers, value, fields, way_back] = words[..] else {
        return None;
    };

    let digest = Digest::new(Some(0), value.parse().ok()?);
    Some(Description {
        index: index.parse().ok()?,
        program: program.parse().ok()?,
        members: members.parse().ok()?,
        answers: answers.parse().ok()?,
        digest: Digest { fields: fields.parse().ok()?, ..digest },
        way_back: way_back.parse().ok(),
    })
}

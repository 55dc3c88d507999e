//! The state that an authority stores when it is idle, and at an orderly stop. The next run takes it
//! when its journals reach that index. So a new program executes no command of the earlier one, and
//! subscribers still find the commands.
//!
//! The file `stopped.state` has `index 8 │ snapshot`, and the file `stopped` describes it. Release
//! 0.1.7 needs the two zeros and the dash:
//!
//! ```text
//!   stopped 1 CHECKSUM
//!   INDEX PROGRAM 0 0 DIGEST FIELDS -
//! ```
//!
//! A new state is in `stopped.part` until the description names it, so a crash leaves one of the two.

use crate::journal;
use crate::machine::digests::Digest;
use crate::machine::{FaultCell, SnapshotWriter};
use crate::note::{LogNote, Notes};
use crate::platform::environment::{Environment, Job};
use crate::platform::fs::{FileSystem, Mode};
use crate::program_id::ProgramId;
use heardof_core::Pid;
use heardof_node::storage::Owner;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

const NAME: &str = "stopped";
const FORMAT: u8 = 1;
const OWNER: Owner = Owner { cluster: 0, fingerprint: FORMAT as u64, process: Pid::new(0) };
/// A state is idle after so many milliseconds without a command.
const IDLE: u64 = 150;
/// Storing idle states takes one part in so many of the time, averaged over so many milliseconds.
const SHARE: u64 = 20;
const PERIOD: u64 = 60_000;
const RETRY: u64 = 5000;

/// What is known of a stored state without reading it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Description {
    /// Its [position](super::lineage::Lineage::position).
    pub(crate) index: u64,
    pub(crate) program: ProgramId,
    pub(crate) digest: Digest,
}

/// A state, which a background job writes and digests.
pub(crate) struct FrozenState {
    pub(crate) writer: SnapshotWriter,
    pub(crate) fault: FaultCell,
    pub(crate) digest: Box<dyn FnOnce() -> Option<Digest> + Send>,
}

pub(crate) struct Stopped {
    place: Place,
    stored: Option<Description>,
    /// The replay has not come to the stored state yet.
    is_ahead: bool,
    /// It returns the new description, and has begun at this time.
    job: Option<(Job<Option<Description>>, u64)>,
    /// The last index, and since when it is that.
    quiet: (u64, u64),
    /// The states so far have used their share until this time.
    paid_until: u64,
    retry_at: u64,
}

#[derive(Clone)]
struct Place {
    note: LogNote,
    files: Arc<dyn FileSystem>,
    path: PathBuf,
    part: PathBuf,
}

impl Stopped {
    /// A damaged file describes nothing.
    pub(crate) fn open(notes: &Notes) -> Stopped {
        let note = notes.named(NAME);
        let stored = note.read(FORMAT).ok().flatten().and_then(|body| parse(&body));
        let (files, path) = notes.file(&format!("{NAME}.state"));
        let place = Place { note, files, part: path.with_extension("part"), path };
        let is_ahead = stored.is_some();
        Stopped { place, is_ahead, stored, job: None, quiet: (0, 0), paid_until: 0, retry_at: 0 }
    }

    /// The index of the stored state; 0 without one.
    pub(crate) fn index(&self) -> u64 {
        self.stored.as_ref().map_or(0, |stored| stored.index)
    }

    /// The same until the replay has come there.
    #[inline]
    pub(crate) fn ahead(&self) -> Option<u64> {
        self.is_ahead.then(|| self.index())
    }

    /// The description, once, when the machine has reached this index.
    pub(crate) fn pass(&mut self, index: u64) -> Option<Description> {
        self.ahead().filter(|ahead| *ahead <= index)?;
        self.is_ahead = false;
        self.stored.clone()
    }

    /// Visits the parts of the state. Returns false if it is damaged, and forgets it then.
    pub(crate) fn read(&mut self, visit: &mut dyn FnMut(&[u8])) -> bool {
        let Place { part, path, .. } = &self.place;
        let has_part = self.place.read(part, self.index(), &mut |_| ());
        let is_whole = self.place.read(if has_part { part } else { path }, self.index(), visit);
        self.stored.take_if(|_| !is_whole);
        is_whole
    }

    /// Whether a state with this last index is to be stored now. `is_urgent`: commands wait for it.
    pub(crate) fn is_due(&mut self, index: u64, is_urgent: bool, now: u64) -> bool {
        if self.quiet.0 != index {
            self.quiet = (index, now);
        }
        let is_idle = now >= self.quiet.1 + IDLE && self.paid_until <= now + PERIOD;
        self.job.is_none() && now >= self.retry_at && (is_idle || is_urgent)
    }

    pub(crate) fn start(
        &mut self,
        env: &Environment,
        it: Description,
        freeze: &dyn Fn() -> Option<FrozenState>,
    ) {
        let began = env.system.monotonic_time();
        let (place, state) = (self.place.clone(), freeze());
        self.job = Some((env.spawn(move || place.write(it, state?)), began));
    }

    /// Takes the result of the job if it has finished, or `waits` for that.
    pub(crate) fn collect(&mut self, waits: bool, now: u64) {
        let Some((job, began)) = self.job.take_if(|(job, _)| waits || job.is_finished()) else {
            return;
        };
        let stored = job.join().ok().flatten();
        self.paid_until = self.paid_until.max(now) + SHARE * now.saturating_sub(began);
        self.retry_at = if stored.is_some() { 0 } else { now + RETRY };
        self.stored = stored.or(self.stored.take());
    }

    /// Removes a state from before this index.
    pub(crate) fn discard_before(&mut self, index: u64) {
        if self.job.is_none() && self.stored.take_if(|stored| stored.index < index).is_some() {
            self.is_ahead = false;
            self.place.remove();
        }
    }

    pub(crate) fn end_replay(&mut self) {
        self.place.note.remove_if_stale();
        let Place { files, part, path, .. } = &self.place;

        // Usually there is no part. A file that is left only takes space.
        if self.stored.is_none() {
            self.place.remove();
        } else if self.place.read(part, self.index(), &mut |_| ()) {
            return self.place.note.report(files.rename(part, path));
        }
        let _ = files.remove(part);
    }
}

/// The job must not write under the next replica in this directory.
impl Drop for Stopped {
    fn drop(&mut self) {
        self.collect(true, 0);
    }
}

impl Place {
    /// Visits nothing unless the file has the state with this index.
    fn read(&self, path: &Path, index: u64, visit: &mut dyn FnMut(&[u8])) -> bool {
        let Ok(mut file) = self.files.open(path, Mode::Read) else { return false };
        let prefix = index.to_le_bytes();
        let mut expected = &prefix[..];
        let mut is_wanted = true;

        // The first part is longer than the prefix.
        let visited = journal::visit_snapshot(&OWNER, &mut *file, |part| {
            let state = part.strip_prefix(std::mem::take(&mut expected)).filter(|_| is_wanted);
            is_wanted = state.map(&mut *visit).is_some();
        });
        is_wanted && matches!(visited, Ok(Ok(_)))
    }

    fn write(&self, it: Description, state: FrozenState) -> Option<Description> {
        let Description { index, program, .. } = it;
        let written = self.files.open(&self.part, Mode::Create).and_then(|mut file| {
            let content = |take: &mut crate::TakePiece<'_>| {
                take(&index.to_le_bytes()) && (state.writer)(take)
            };
            let length = journal::write_snapshot_file(&OWNER, &content, |it| file.write_all(it))?;
            length.ok_or_else(|| io::Error::other(state.fault.reason()))?;
            file.sync_all()
        });
        if written.is_err() {
            let _ = self.files.remove(&self.part);
            self.note.report(written);
            return None;
        }

        let digest = (state.digest)().unwrap_or(it.digest);
        let line = format!("{index} {program} 0 0 {} {} -\n", digest.value, digest.fields);
        let named = self.note.try_write(FORMAT, line.as_bytes());
        let renamed = named.and_then(|()| self.files.rename(&self.part, &self.path));
        let is_stored = renamed.is_ok();
        self.note.report(renamed);
        is_stored.then_some(Description { index, program, digest })
    }

    fn remove(&self) {
        self.note.remove();
        let _ = self.files.remove(&self.path);
    }
}

fn parse(body: &[u8]) -> Option<Description> {
    let words = Vec::from_iter(str::from_utf8(body).ok()?.split_whitespace());
    let [index, program, _, _, value, fields, _] = words[..] else { return None };

    let digest = Digest::new(Some(0), value.parse().ok()?);
    let digest = Digest { fields: fields.parse().ok()?, ..digest };
    Some(Description { index: index.parse().ok()?, program: program.parse().ok()?, digest })
}

//! The file of a journal. It has its full length before it is used, so that a sync has to write no
//! metadata. A new file is filled for that; an obsolete stamped journal is only checked.

use super::files::{Files, fill, is_full};
use super::sizes::JOURNAL_BYTES;
use crate::journal::{FILLER, Generation, SECTOR, Stamper, TRAILER};
use crate::platform::environment::{Job, Worker, lock};
use crate::platform::fs::{File, Mode};
use std::io::{self, Seek, SeekFrom};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// A journal that is full grows by this many bytes at a time.
pub(super) const GROWTH_BYTES: u64 = 1 << 20;
/// The next journal is prepared in parts of this size, and read or written in such steps.
const PART_BYTES: u64 = 256 << 10;
const STEP_BYTES: u64 = 32 << 10;
/// A job that is behind writes up to so many parts before it syncs and pauses. One at a time would
/// fill only about 40 MB a second.
const MAX_PARTS_PER_SYNC: u64 = 8;

/// A journal with a write that is not durable yet.
#[must_use]
pub(super) struct Unsynced(Arc<Mutex<Box<dyn File>>>);

impl Unsynced {
    /// A failed sync is never repeated: the system may have dropped what it could not write, and
    /// report success the next time.
    pub(super) fn sync(self) -> io::Result<()> {
        lock(&self.0)
            .sync_data()
            .map_err(|error| io::Error::other(format!("cannot sync the journal to disk: {error}")))
    }
}

pub(super) struct JournalFile {
    file: Arc<Mutex<Box<dyn File>>>,
    /// `None` for a plain journal, which a start or a full disk begins.
    stamper: Option<Stamper>,
    /// Its path, as long as it is not named `journal.N`.
    pub(super) temporary: Option<PathBuf>,
    /// How many bytes are written, and how many are filled.
    pub(super) used: u64,
    pub(super) capacity: u64,
}

impl JournalFile {
    /// Creates a plain file of this size if that fits, or else an empty one.
    pub(super) fn create(
        files: &Files,
        path: PathBuf,
        size: Option<u64>,
    ) -> io::Result<JournalFile> {
        let mut file = JournalFile {
            file: Arc::new(Mutex::new(files.open(&path, Mode::Create)?)),
            stamper: None,
            temporary: Some(path),
            used: 0,
            capacity: 0,
        };
        match size.map(|size| file.grow(size)) {
            Some(Err(error)) if !is_full(&error) => Err(error),
            _ => Ok(file),
        }
    }

    fn grow(&mut self, bytes: u64) -> io::Result<()> {
        fill(&mut **lock(&self.file), bytes).map(|()| self.capacity += bytes)
    }

    /// If the disk is full, nothing is written. The first write stores `number`, which the name of
    /// the journal must get.
    pub(super) fn append(
        &mut self,
        files: &Files,
        number: u64,
        bytes: &[u8],
    ) -> io::Result<Unsynced> {
        let end = match &self.stamper {
            Some(stamper) => stamper.end_of(bytes.len()),
            None => self.used + (bytes.len() + TRAILER) as u64,
        };
        let missing = end.saturating_sub(self.capacity);
        if missing > 0 {
            let grown = self.grow(files.env.scaled(GROWTH_BYTES).max(missing));
            grown.or_else(|error| if is_full(&error) { self.grow(missing) } else { Err(error) })?;
        }

        let mut file = lock(&self.file);
        match &mut self.stamper {
            Some(stamper) => {
                stamper.append(number, bytes, |part, at| file.write_all_at(part, at))?
            }
            None => file.write_all_at(bytes, self.used)?,
        }

        self.used = self.stamper.as_ref().map_or(self.used + bytes.len() as u64, Stamper::offset);
        Ok(Unsynced(self.file.clone()))
    }

    /// Removes the file if it never became a journal.
    pub(super) fn discard(self, files: &Files) {
        self.temporary.inspect(|path| files.discard(path));
    }
}

/// The next journal, which a background job prepares as fast as the current one is used up.
pub(super) struct NextJournal {
    files: Files,
    path: PathBuf,
    file: Arc<Mutex<io::Result<Draft>>>,
    /// The length that the file gets.
    pub(super) size: u64,
    /// How many bytes the job has been told to prepare.
    requested: u64,
    /// How many requested parts the job has not begun.
    backlog: Arc<Mutex<u64>>,
    stage: Stage,
}

enum Stage {
    Filling(Box<dyn Worker>),
    Syncing(Job<()>),
}

impl NextJournal {
    /// Begins a file of this size. A spare file takes its space anyway, so that is used whole.
    pub(super) fn start(files: &Files, path: PathBuf, size: u64) -> NextJournal {
        let has_spare = files.numbers("spare").is_ok_and(|spares| !spares.is_empty());
        let size = if has_spare { files.env.scaled(JOURNAL_BYTES) } else { size };

        let file = Arc::new(Mutex::new(Err(io::Error::other("the next journal is not open yet"))));
        let worker = files.env.system.worker();
        let (job_files, job_path, job_file) = (files.clone(), path.clone(), file.clone());
        worker
            .submit(Box::new(move || *lock(&job_file) = Draft::open(&job_files, &job_path, size)));
        NextJournal {
            files: files.clone(),
            path,
            file,
            size,
            requested: 0,
            backlog: Arc::default(),
            stage: Stage::Filling(worker),
        }
    }

    /// Lets the job prepare the first `bytes` of the file.
    pub(super) fn request(mut self, bytes: u64) -> NextJournal {
        let Stage::Filling(worker) = self.stage else { return self };
        let size = self.size;
        let part = PART_BYTES.min(size / 4);
        while self.requested + part <= bytes.min(size) {
            self.requested += part;
            *lock(&self.backlog) += 1;
            let (files, file, backlog) =
                (self.files.clone(), self.file.clone(), self.backlog.clone());
            worker.submit(Box::new(move || {
                attempt(&file, |draft| draft.prepare(&files, &backlog, part))
            }));
        }
        if self.requested < size {
            return NextJournal { stage: Stage::Filling(worker), ..self };
        }
        let file = self.file.clone();
        NextJournal {
            stage: Stage::Syncing(Job::on(worker, move || {
                attempt(&file, |draft| draft.file.sync_all())
            })),
            ..self
        }
    }

    pub(super) fn is_ready(&self) -> bool {
        matches!(&self.stage, Stage::Syncing(job) if job.is_finished())
    }

    /// Waits for what was requested, and returns the file.
    pub(super) fn finish(self) -> io::Result<JournalFile> {
        match self.stage {
            Stage::Filling(worker) => worker.drain(),
            Stage::Syncing(job) => {
                job.join().map_err(|_| io::Error::other("filling the next journal has panicked"))?
            }
        }
        let file = std::mem::replace(
            &mut *lock(&self.file),
            Err(io::Error::other("the next journal is taken")),
        );
        let Draft { file, generation, .. } =
            file.inspect_err(|_| self.files.discard(&self.path))?;
        Ok(JournalFile {
            file: Arc::new(Mutex::new(file)),
            stamper: Some(Stamper::new(generation)),
            temporary: Some(self.path),
            used: 0,
            capacity: self.requested,
        })
    }
}

/// A file that is being prepared.
struct Draft {
    file: Box<dyn File>,
    generation: Generation,
    /// How many bytes it had from an earlier use, and how many are prepared.
    old_bytes: u64,
    prepared: u64,
}

impl Draft {
    fn open(files: &Files, path: &Path, size: u64) -> io::Result<Draft> {
        if let Some(spare) = files.numbers("spare")?.first() {
            // Durably, for its old name must not come back with new content.
            files.rename(&files.path("spare", *spare), path)?;
        }
        let mut file = files.open(path, Mode::Write)?;
        let old_bytes = file.length()?.min(size);
        file.set_length(old_bytes)?;

        let mut draft = Draft { file, generation: Generation::FIRST, old_bytes, prepared: 0 };
        if let Some(earlier) = draft.read_next(&mut [0; SECTOR]).and_then(Generation::of) {
            draft.generation = earlier.next();
        }
        Ok(draft)
    }

    /// The first bytes that are not prepared. What cannot be read is obsolete, and gets overwritten.
    fn read_next<'a>(&mut self, buffer: &'a mut [u8]) -> Option<&'a [u8]> {
        if self.prepared >= self.old_bytes {
            return None;
        }
        self.file.seek(SeekFrom::Start(self.prepared)).ok()?;
        self.file.read_exact(buffer).ok()?;
        Some(buffer)
    }

    /// Prepares the next requested parts, unless earlier steps have prepared them all.
    fn prepare(&mut self, files: &Files, backlog: &Mutex<u64>, part_bytes: u64) -> io::Result<()> {
        let parts = lock(backlog).min(MAX_PARTS_PER_SYNC);
        *lock(backlog) -= parts;

        let end = self.prepared + parts * part_bytes;
        let mut buffer = vec![0; STEP_BYTES.min(part_bytes) as usize];
        let mut has_written = false;
        while self.prepared < end {
            let offset = self.prepared;
            let generation = self.generation;
            let is_reusable =
                self.read_next(&mut buffer).is_some_and(|old| generation.ignores(offset, old));
            if !is_reusable {
                buffer.fill(FILLER);
                self.file.write_all_at(&buffer, offset)?;
                has_written = true;
            }
            self.prepared += buffer.len() as u64;
        }

        if has_written { files.write_slowly(&mut *self.file, &[]) } else { Ok(()) }
    }
}

/// Runs a step unless an earlier one has failed, and keeps the first error.
fn attempt(draft: &Mutex<io::Result<Draft>>, step: impl FnOnce(&mut Draft) -> io::Result<()>) {
    let mut draft = lock(draft);
    if let Ok(Err(error)) = draft.as_mut().map(step) {
        *draft = Err(error);
    }
}

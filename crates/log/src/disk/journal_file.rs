//! The file of a journal. It is filled before it is used, so that a sync has to write no metadata.

use super::files::{Files, JOURNAL_BYTES, fill, is_full};
use crate::environment::{Job, Worker, lock};
use crate::fs::{File, Mode};
use crate::journal::{FILLER, TRAILER};
use std::io::{self, Seek, SeekFrom};
use std::path::PathBuf;
use std::sync::{Arc, Mutex};

/// A journal that is full grows by this many bytes at a time.
pub(super) const GROWTH_BYTES: u64 = 1 << 20;
/// The next journal is filled in parts of this size.
const PART_BYTES: u64 = 256 << 10;
/// A job that is behind writes up to so many parts before it syncs and pauses. One at a time would
/// fill only about 40 MB a second.
const MAX_PARTS_PER_SYNC: u64 = 8;

pub(super) struct JournalFile {
    file: Box<dyn File>,
    /// Its path, as long as it is not named `journal.N`.
    pub(super) temporary: Option<PathBuf>,
    /// How many bytes are written, and how many are filled.
    pub(super) used: u64,
    pub(super) capacity: u64,
}

impl JournalFile {
    /// Creates a file with the first of these sizes for which there is space, or an empty one.
    pub(super) fn create(files: &Files, path: PathBuf, sizes: &[u64]) -> io::Result<JournalFile> {
        let mut file = JournalFile {
            file: files.open(&path, Mode::Create)?,
            temporary: Some(path),
            used: 0,
            capacity: 0,
        };
        for size in sizes {
            match file.grow(*size) {
                Err(error) if is_full(&error) => {}
                result => return result.map(|()| file),
            }
        }
        Ok(file)
    }

    fn grow(&mut self, bytes: u64) -> io::Result<()> {
        fill(&mut *self.file, bytes).map(|()| self.capacity += bytes)
    }

    /// Appends durably. If the disk is full, nothing is written.
    pub(super) fn append(&mut self, files: &Files, bytes: &[u8]) -> io::Result<()> {
        let missing = (self.used + (bytes.len() + TRAILER) as u64).saturating_sub(self.capacity);
        if missing > 0 {
            let grown = self.grow(files.env.scaled(GROWTH_BYTES).max(missing));
            grown.or_else(|error| if is_full(&error) { self.grow(missing) } else { Err(error) })?;
        }
        self.file.seek(SeekFrom::Start(self.used))?;
        self.file.write_all(bytes)?;
        // A failed sync is never repeated: the system may have dropped what it could not write, and
        // report success the next time.
        self.file.sync_data().map_err(|error| {
            io::Error::other(format!("cannot sync the journal to disk: {error}"))
        })?;
        self.used += bytes.len() as u64;
        Ok(())
    }

    /// Removes the file if it never became a journal.
    pub(super) fn discard(self, files: &Files) {
        self.temporary.inspect(|path| files.discard(path));
    }
}

/// The next journal, which a background job fills as fast as the current one is used up.
pub(super) struct NextJournal {
    files: Files,
    path: PathBuf,
    file: Arc<Mutex<io::Result<Box<dyn File>>>>,
    /// How many bytes the job has been told to fill.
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
    /// Begins with a spare file, if there is one.
    pub(super) fn start(files: &Files, path: PathBuf) -> NextJournal {
        let file = Arc::new(Mutex::new(Err(io::Error::other("the next journal is not open yet"))));
        let worker = files.env.system.worker();
        let (job_files, job_path, job_file) = (files.clone(), path.clone(), file.clone());
        worker.submit(Box::new(move || *lock(&job_file) = open_spare(&job_files, &job_path)));
        NextJournal {
            files: files.clone(),
            path,
            file,
            requested: 0,
            backlog: Arc::default(),
            stage: Stage::Filling(worker),
        }
    }

    /// Lets the job fill the first `bytes` of the file.
    pub(super) fn request(mut self, bytes: u64) -> NextJournal {
        let Stage::Filling(worker) = self.stage else { return self };
        let size = self.files.env.scaled(JOURNAL_BYTES);
        let part = PART_BYTES.min(size / 4);
        while self.requested + part <= bytes.min(size) {
            self.requested += part;
            *lock(&self.backlog) += 1;
            let (files, file, backlog) =
                (self.files.clone(), self.file.clone(), self.backlog.clone());
            worker.submit(Box::new(move || {
                attempt(&file, |file| fill_backlog(&files, file, &backlog, part))
            }));
        }
        if self.requested < size {
            return NextJournal { stage: Stage::Filling(worker), ..self };
        }
        let file = self.file.clone();
        NextJournal {
            stage: Stage::Syncing(Job::on(worker, move || attempt(&file, |file| file.sync_all()))),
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
        let file = file.inspect_err(|_| self.files.discard(&self.path))?;
        Ok(JournalFile { file, temporary: Some(self.path), used: 0, capacity: self.requested })
    }
}

/// Writes the next requested parts, unless earlier steps have written them all.
fn fill_backlog(
    files: &Files,
    file: &mut dyn File,
    backlog: &Mutex<u64>,
    part_bytes: u64,
) -> io::Result<()> {
    let parts = lock(backlog).min(MAX_PARTS_PER_SYNC);
    if parts == 0 {
        return Ok(());
    }
    *lock(backlog) -= parts;
    let part = vec![FILLER; part_bytes as usize];
    (1..parts).try_for_each(|_| file.write_all(&part))?;
    files.write_slowly(file, &part)
}

fn open_spare(files: &Files, path: &std::path::Path) -> io::Result<Box<dyn File>> {
    if let Some(spare) = files.numbers("spare")?.first() {
        // Durably, for its old name must not come back with new content.
        files.rename(&files.path("spare", *spare), path)?;
    }
    let mut file = files.open(path, Mode::Write)?;
    file.set_length(file.length()?.min(files.env.scaled(JOURNAL_BYTES)))?;
    Ok(file)
}

/// Runs a step unless an earlier one has failed, and keeps the first error.
fn attempt(
    file: &Mutex<io::Result<Box<dyn File>>>,
    step: impl FnOnce(&mut dyn File) -> io::Result<()>,
) {
    let mut file = lock(file);
    if let Ok(Err(error)) = file.as_mut().map(|file| step(&mut **file)) {
        *file = Err(error);
    }
}

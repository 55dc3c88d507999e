//! A small file beside the journals, which is replaced as a whole. Its first line has its name, its
//! format and a checksum of the rest, for example `stopped 1 9f3a`.

pub(crate) mod clock;
pub(crate) mod earlier_digest;
pub(crate) mod founding;

use crate::config::settings::Settings;
use crate::disk::Disk;
use crate::events::{Event, EventSink};
use crate::platform::environment::Environment;
use crate::platform::fs::{FileSystem, Mode, parent};
use heardof_core::value::digest_bytes;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::Arc;

#[derive(Clone)]
pub(crate) struct Note {
    files: Arc<dyn FileSystem>,
    path: PathBuf,
    name: &'static str,
}

/// The file cannot be read, is of another format, or has a wrong checksum.
pub(crate) struct Damaged;

/// The data directory, as a start finds it.
pub(crate) struct Notes {
    files: Arc<dyn FileSystem>,
    directory: PathBuf,
    has_log: bool,
    events: EventSink,
}

/// A note about the log in its directory. One without journals is left from another log.
#[derive(Clone)]
pub(crate) struct LogNote {
    note: Note,
    is_stale: bool,
    pub(crate) events: EventSink,
}

impl Note {
    pub(crate) fn new(files: Arc<dyn FileSystem>, directory: &Path, name: &'static str) -> Note {
        Note { files, path: directory.join(name), name }
    }

    /// What follows the first line; `None` if there is no file.
    pub(crate) fn read(&self, format: u8) -> Result<Option<Vec<u8>>, Damaged> {
        let Some(mut bytes) = self.files.read(&self.path).map_err(|_| Damaged)? else {
            return Ok(None);
        };
        let end = bytes.iter().position(|byte| *byte == b'\n').ok_or(Damaged)?;
        let body = bytes.split_off(end + 1);

        if bytes == self.header(format, &body).as_bytes() { Ok(Some(body)) } else { Err(Damaged) }
    }

    pub(crate) fn write(&self, format: u8, body: &[u8]) -> io::Result<()> {
        self.files.replace(&self.path, &[self.header(format, body).as_bytes(), body].concat())
    }

    /// Writes over a file of the same length, without a sync.
    fn overwrite(&self, format: u8, body: &[u8]) -> io::Result<()> {
        let content = [self.header(format, body).as_bytes(), body].concat();
        let mut file = self.files.open(&self.path, Mode::Write)?;
        file.write_all(&content)?;

        // The checksum has no leading zeros, so the length may vary.
        if file.length()? > content.len() as u64 {
            file.set_length(content.len() as u64)?;
        }
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        self.files.open(&self.path, Mode::Overwrite)?.sync_all()?;
        self.files.sync_directory(parent(&self.path))
    }

    fn header(&self, format: u8, body: &[u8]) -> String {
        format!("{} {format} {:x}\n", self.name, digest_bytes(body))
    }
}

impl Notes {
    /// `None` without a data directory.
    pub(crate) fn of(env: &Environment, settings: &Settings) -> Option<Notes> {
        let directory = settings.storage.clone()?;
        let has_log = Disk::exists(env, &directory);
        Some(Notes {
            files: env.files.clone(),
            directory,
            has_log,
            events: settings.events.clone(),
        })
    }

    /// For a file that is no note.
    pub(crate) fn file(&self, name: &str) -> (Arc<dyn FileSystem>, PathBuf) {
        (self.files.clone(), self.directory.join(name))
    }

    pub(crate) fn named(&self, name: &'static str) -> LogNote {
        let note = Note::new(self.files.clone(), &self.directory, name);
        let is_stale = !self.has_log && !matches!(note.read(0), Ok(None));
        LogNote { note, is_stale, events: self.events.clone() }
    }
}

impl LogNote {
    pub(crate) fn read(&self, format: u8) -> Result<Option<Vec<u8>>, Damaged> {
        if self.is_stale { Ok(None) } else { self.note.read(format) }
    }

    /// A replica goes on without the note, as it does on a full disk.
    pub(crate) fn write(&self, format: u8, body: &[u8]) {
        self.report(self.note.write(format, body));
    }

    pub(crate) fn try_write(&self, format: u8, body: &[u8]) -> io::Result<()> {
        self.note.write(format, body)
    }

    /// A power failure may damage it, and the next read then fails.
    pub(crate) fn overwrite(&self, format: u8, body: &[u8]) -> io::Result<()> {
        self.note.overwrite(format, body)
    }

    /// Makes durable what an [overwrite](LogNote::overwrite) has left, also that of an earlier run.
    pub(crate) fn sync(&self) {
        self.report(self.note.sync());
    }

    /// The replica is about to write its first journal, after which the file would count.
    pub(crate) fn remove_if_stale(&mut self) {
        if std::mem::take(&mut self.is_stale) {
            self.remove();
        }
    }

    pub(crate) fn remove(&self) {
        let removed = self.note.files.remove(&self.note.path);
        let is_gone = removed.as_ref().is_err_and(|error| error.kind() == ErrorKind::NotFound);
        self.report(if is_gone { Ok(()) } else { removed });
    }

    pub(crate) fn report(&self, result: Result<(), impl std::fmt::Display>) {
        if let Err(error) = result {
            let event = Event::warn("not_stored").with("file", self.note.name);
            self.events.emit(&event.with("why", error));
        }
    }
}

//! The files with the records and the nodes of the index. They only grow, and are removed whole.
//! For example, `p0.decisions.1048600` has the bytes from the position 1 048 600 on.

use super::link::Place;
use crate::disk::{Directory, DiskError, File, Mode, is_full};
use crate::injected_bug::{Bug, injected};
use crate::storage::Refusal;
use crate::wire::crc32;
use heardof_core::Pid;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind, SeekFrom};
use std::path::PathBuf;

/// How many segments stay open for reading.
const MAX_OPEN_FILES: usize = 8;

/// The bytes that one commit appends to a segment.
pub(super) struct Batch {
    pub(super) segment: u64,
    start: u64,
    bytes: Vec<u8>,
}

impl Batch {
    pub(super) fn new(segment: u64, start: u64) -> Batch {
        Batch { segment, start, bytes: vec![] }
    }

    pub(super) fn push(&mut self, bytes: &[u8]) -> Place {
        let position = self.end();
        let length = bytes.len().try_into().expect("a record takes less than 4 GiB");
        self.bytes.extend_from_slice(bytes);
        Place { segment: self.segment, position, length, checksum: crc32(bytes) }
    }

    pub(super) fn end(&self) -> u64 {
        self.start + self.bytes.len() as u64
    }
}

pub(super) struct Segments {
    directory: Directory,
    process: Pid,
    open: BTreeMap<u64, Box<dyn File>>,
}

impl Segments {
    pub(super) fn new(directory: &Directory, process: Pid) -> Segments {
        Segments { directory: directory.clone(), process, open: BTreeMap::new() }
    }

    fn prefix(&self) -> String {
        format!("{}.decisions.", self.process)
    }

    fn path(&self, segment: u64) -> PathBuf {
        self.directory.path.join(format!("{}{segment}", self.prefix()))
    }

    fn failed(&self, segment: u64, error: io::Error) -> DiskError {
        DiskError::Storage { process: self.process, path: self.path(segment), error }
    }

    pub(super) fn damaged(&self, place: &Place, why: &'static str) -> DiskError {
        let at = (place.position - place.segment) as usize;
        DiskError::Refused { path: self.path(place.segment), refusal: Refusal::Damaged { at, why } }
    }

    /// The bytes at a place; `None` if they are missing or have another checksum.
    pub(super) fn read(&mut self, place: &Place) -> Result<Option<Vec<u8>>, DiskError> {
        match self.read_unchecked(place) {
            Ok(bytes) => Ok((crc32(&bytes) == place.checksum).then_some(bytes)),
            Err(error)
                if [ErrorKind::NotFound, ErrorKind::UnexpectedEof].contains(&error.kind()) =>
            {
                Ok(None)
            }
            Err(error) => Err(self.failed(place.segment, error)),
        }
    }

    fn read_unchecked(&mut self, place: &Place) -> io::Result<Vec<u8>> {
        let mut file = match self.open.remove(&place.segment) {
            Some(file) => file,
            None => self.directory.files.open(&self.path(place.segment), Mode::Read)?,
        };
        let mut bytes = vec![0; place.length as usize];
        file.seek(SeekFrom::Start(place.position - place.segment))?;
        file.read_exact(&mut bytes)?;

        if self.open.len() >= MAX_OPEN_FILES {
            self.open.pop_first();
        }
        self.open.insert(place.segment, file);
        Ok(bytes)
    }

    /// Writes a batch durably, over whatever an unfinished commit has left. Returns false if the
    /// disk is full.
    pub(super) fn append(&self, batch: &Batch) -> Result<bool, DiskError> {
        let files = &self.directory.files;
        let fail = |error| self.failed(batch.segment, error);
        let offset = batch.start - batch.segment;
        let mode = if offset == 0 { Mode::Create } else { Mode::Overwrite };
        let mut file = match files.open(&self.path(batch.segment), mode) {
            Err(error) if is_full(&error) => return Ok(false),
            opened => opened.map_err(fail)?,
        };

        match file.write_all_at(&batch.bytes, offset) {
            Err(error) if is_full(&error) => {
                // The log of the node may need the room of the part that was written.
                return file.set_length(offset).map(|()| false).map_err(fail);
            }
            written => written.map_err(fail)?,
        }
        if !injected(Bug::DecisionsUnsynced) {
            file.sync_data().map_err(fail)?;
        }
        if offset == 0 {
            files.sync_directory(&self.directory.path).map_err(fail)?;
        }
        Ok(true)
    }

    /// Removes the segments before `oldest`. If a crash brings one back, the next start removes it.
    pub(super) fn remove_before(&mut self, oldest: u64) -> Result<(), DiskError> {
        self.open.retain(|segment, _| *segment >= oldest);

        let Directory { files, path, .. } = &self.directory;
        let prefix = self.prefix();
        let names = files.list(path).map_err(|error| self.failed(oldest, error))?;
        let segments = names.iter().filter_map(|name| name.strip_prefix(&prefix)?.parse().ok());
        for segment in segments.filter(|segment: &u64| *segment < oldest) {
            files.remove(&self.path(segment)).map_err(|error| self.failed(segment, error))?;
        }
        Ok(())
    }
}

//! The file that says what is committed, for example `p0.decisions`. It has two copies, 4 096 bytes
//! apart, which are overwritten in place and synced together. A loss of power leaves each of them
//! old or new, and the newer one counts. After the sync they are equal, so damage to one loses
//! nothing.
//!
//! ```text
//! copy  crc32 u32 | length u32 | "decisions 1" | cluster u64 | fingerprint u64 | process u16 | sequence u64 | floor u64
//!       | option of the last released range | segment u64 | end u64 | root link, if there is one
//! ```

use super::Floor;
use super::link::Link;
use crate::disk::{Directory, DiskError, Mode, is_full};
use crate::storage::{Owner, Refusal};
use crate::wire::crc32;
use heardof_core::value::{Value, take};
use std::io;
use std::path::PathBuf;

const FORMAT: &[u8] = b"decisions 1";
/// The distance of the two copies, in bytes: no disk has both in one sector.
const SECOND_COPY: usize = 4096;
/// The length of a copy with its padding, in bytes.
const COPY: usize = 256;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(super) struct Head {
    /// The number of commits.
    pub(super) sequence: u64,
    pub(super) floor: Floor,
    /// The last segment, and the position at which it ends.
    pub(super) segment: u64,
    pub(super) end: u64,
    pub(super) root: Option<Link>,
}

pub(super) struct HeadFile {
    directory: Directory,
    owner: Owner,
    exists: bool,
}

impl HeadFile {
    /// Reads the head, and makes it durable: its process may have been killed before the sync.
    pub(super) fn open(
        directory: &Directory,
        owner: &Owner,
    ) -> Result<(HeadFile, Head), DiskError> {
        let mut file = HeadFile { directory: directory.clone(), owner: *owner, exists: false };
        let read = directory.files.read(&file.path()).map_err(|error| file.failed(error))?;
        let Some(bytes) = read else { return Ok((file, Head::default())) };

        let copies = [0, SECOND_COPY].into_iter().filter_map(|at| checked(bytes.get(at..)?));
        let heads: Vec<Head> = copies.map(|copy| file.decode(copy)).collect::<Result<_, _>>()?;
        let Some(head) = heads.into_iter().max_by_key(|head| head.sequence) else {
            return Err(file.refused(Refusal::Damaged { at: 0, why: "both copies are invalid" }));
        };

        file.exists = true;
        file.write(&head)?;
        Ok((file, head))
    }

    pub(super) fn path(&self) -> PathBuf {
        self.directory.path.join(format!("{}.decisions", self.owner.process))
    }

    fn failed(&self, error: io::Error) -> DiskError {
        DiskError::Storage { process: self.owner.process, path: self.path(), error }
    }

    fn refused(&self, refusal: Refusal) -> DiskError {
        DiskError::Refused { path: self.path(), refusal }
    }

    /// Creates the file, unless it exists. Returns false if the disk is full.
    pub(super) fn create(&mut self) -> Result<bool, DiskError> {
        if !self.exists {
            let copy = self.encode(&Head::default());
            let content = [&copy[..], &[0; SECOND_COPY - COPY], &copy].concat();
            match self.directory.files.replace(&self.path(), &content) {
                Err(error) if is_full(&error) => {}
                replaced => self.exists = replaced.map(|()| true).map_err(|e| self.failed(e))?,
            }
        }
        Ok(self.exists)
    }

    /// Replaces the head durably. That needs no room on the disk.
    pub(super) fn write(&self, head: &Head) -> Result<(), DiskError> {
        let copy = self.encode(head);
        let write = || {
            let mut file = self.directory.files.open(&self.path(), Mode::Overwrite)?;
            file.write_all_at(&copy, 0)?;
            file.write_all_at(&copy, SECOND_COPY as u64)?;
            file.sync_data()
        };
        write().map_err(|error| self.failed(error))
    }

    fn encode(&self, head: &Head) -> Vec<u8> {
        let Owner { cluster, fingerprint, process } = self.owner;
        let mut content = FORMAT.to_vec();
        (cluster, fingerprint, process).encode(&mut content);
        (head.sequence, head.floor.below, head.floor.last_range, head.segment, head.end)
            .encode(&mut content);
        head.root.inspect(|root| root.encode(&mut content));

        let mut copy = vec![];
        (crc32(&content), content.len() as u32).encode(&mut copy);
        copy.extend(content);
        assert!(copy.len() <= COPY, "a head fits into its copy");
        copy.resize(COPY, 0);
        copy
    }

    fn decode(&self, content: &[u8]) -> Result<Head, DiskError> {
        let unknown = || self.refused(Refusal::NoLog);
        let input = &mut content.strip_prefix(FORMAT).ok_or_else(unknown)?;
        let (cluster, fingerprint, process) = Value::decode(input).map_err(|_| unknown())?;
        if self.owner != (Owner { cluster, fingerprint, process }) {
            return Err(self.refused(Refusal::Foreign { what: "cluster, algorithm or process" }));
        }

        let (sequence, below, last_range, segment, end) =
            Value::decode(input).map_err(|_| unknown())?;
        let root = (!input.is_empty()).then(|| Link::decode(input)).transpose();
        let root = root.map_err(|_| unknown())?;
        Ok(Head { sequence, floor: Floor { below, last_range }, segment, end, root })
    }
}

/// The content of the copy at the start of `bytes`, if its checksum is right.
fn checked(mut bytes: &[u8]) -> Option<&[u8]> {
    let (checksum, length) = <(u32, u32)>::decode(&mut bytes).ok()?;
    let content = take(&mut bytes, length as usize).ok()?;
    // Zeros would pass as an empty content.
    (!content.is_empty() && crc32(content) == checksum).then_some(content)
}

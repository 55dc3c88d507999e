//! The file of a backup: a [snapshot](crate::replica::Replica::snapshot) in records, which is written and
//! read as a stream.
//!
//! ```text
//!   heardof backup 1\n
//!   length 4 │ bytes │ checksum 8      any number of times; a checksum covers this record and all before it
//!   0 4 │ checksum 8                   the end
//! ```
//!
//! A first record of 8 bytes says that the age of the backup ends no lease (`age 1`). Earlier releases
//! write a longer one, and read both.

use crate::cluster::ClusterId;
use crate::injected_bug::{Bug, injected};
use crate::platform::environment::Environment;
use crate::platform::fs::{File, FileSystem, Mode, parent};
use crate::replica::HeadSplitter;
use crate::snapshot::extend_checksum;
use std::io::{self, BufRead, BufReader, ErrorKind, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

const MAGIC: &[u8] = b"heardof backup ";
const FORMAT: &str = "1";
const MAX_FIRST_LINE_BYTES: u64 = 32;
const FIRST_RECORD_BYTES: usize = 8;
const MAX_RECORD_BYTES: usize = 1 << 20;
/// A backup is synced after so many bytes. One sync of gigabytes would hold up the votes on the
/// same disk.
const SYNC_BYTES: u64 = 8 << 20;

/// What a backup contains.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Backup {
    /// The cluster that it was taken from; `None` during an upgrade from a release without
    /// identities.
    pub cluster: Option<ClusterId>,
    /// It has the effect of all slots before this one.
    pub slot: u64,
    /// The clock of the log at its last command, since 1970.
    pub time: Duration,
    /// The length of the file.
    pub bytes: u64,
}

/// A backup that was read to its end.
pub(crate) struct Verified {
    pub(crate) backup: Backup,
    pub(crate) head: HeadSplitter,
    /// An earlier release has written it, whose deadlines go by the wall clocks.
    pub(crate) ages_by_wall_clocks: bool,
}

/// Why a backup cannot be written or read.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum BackupError {
    /// The file cannot be opened, read or written.
    #[error("{path}: {error}")]
    Io {
        /// The file.
        path: PathBuf,
        /// Why.
        error: io::Error,
    },
    /// The destination is a directory, a link, a device, or a file with other content.
    #[error("{0}: it exists and is no backup, so it is not replaced")]
    Occupied(PathBuf),
    /// The destination is a backup of another cluster, and may be the last copy of its data.
    #[error(
        "{0}: it is a backup of another cluster, so it is not replaced. If the cluster was restored \
         or recovered, move the file aside; otherwise check that the replicas have their data"
    )]
    OtherCluster(PathBuf),
    /// The file does not begin as a backup does.
    #[error(
        "{0}: expected a backup, found another kind of file; a compressed backup has to be \
         unpacked first"
    )]
    NotABackup(PathBuf),
    /// The file was copied as text.
    #[error(
        "{0}: the line ends or the encoding of the backup were converted; copy it as a binary file"
    )]
    Converted(PathBuf),
    /// A later release has written the file.
    #[error(
        "{0}: the backup has a format that this release cannot read; use the release that has \
         written it"
    )]
    UnknownFormat(PathBuf),
    /// The end of the file is missing.
    #[error("{0}: the backup is truncated")]
    Truncated(PathBuf),
    /// A checksum does not match, or the file goes on after its end.
    #[error("{path}: the backup is damaged at or after byte {at}")]
    Damaged {
        /// The file.
        path: PathBuf,
        /// The bytes before this position are intact.
        at: u64,
    },
}

impl Backup {
    /// Reads a whole backup and checks its checksums. It does not decode the state.
    ///
    /// # Errors
    /// If the file is no complete and intact backup.
    pub fn verify(file: impl AsRef<Path>) -> Result<Backup, BackupError> {
        let path = file.as_ref();
        read(open(&Environment::os(), path)?, path, |_| ()).map(|read| read.backup)
    }

    fn of(head: &HeadSplitter, path: &Path, bytes: u64) -> Result<Backup, BackupError> {
        let (slot, time, cluster) =
            head.position().ok_or_else(|| BackupError::UnknownFormat(path.into()))?;
        Ok(Backup { cluster, slot, time: Duration::from_millis(time), bytes })
    }
}

fn io_error(path: &Path) -> impl Fn(io::Error) -> BackupError {
    move |error| BackupError::Io { path: path.into(), error }
}

pub(crate) fn open(env: &Environment, path: &Path) -> Result<Box<dyn File>, BackupError> {
    env.files.open(path, Mode::Read).map_err(io_error(path))
}

/// Gives `state` the bytes of the state machine, each after its checksum has matched.
pub(crate) fn read(
    file: impl Read,
    path: &Path,
    mut state: impl FnMut(&[u8]),
) -> Result<Verified, BackupError> {
    let (mut reader, mut head) = (Reader::new(file, path)?, HeadSplitter::default());
    let mut first_length = None;
    while let Some(record) = reader.next_record()? {
        first_length.get_or_insert(record.len());
        head.put(record, &mut state);
    }

    let Reader { mut file, at, .. } = reader;
    if !file.fill_buf().map_err(io_error(path))?.is_empty() {
        return Err(BackupError::Damaged { path: path.into(), at });
    }
    let ages_by_wall_clocks = first_length != Some(FIRST_RECORD_BYTES);
    Ok(Verified { backup: Backup::of(&head, path, at)?, head, ages_by_wall_clocks })
}

/// The cluster of a backup, from its first records.
fn cluster_in(file: impl Read, path: &Path) -> Result<Option<ClusterId>, BackupError> {
    let (mut reader, mut head) = (Reader::new(file, path)?, HeadSplitter::default());
    while !head.is_complete()
        && let Some(record) = reader.next_record()?
    {
        head.put(record, |_| ());
    }
    Ok(Backup::of(&head, path, reader.at)?.cluster)
}

struct Reader<'a, R> {
    file: BufReader<R>,
    path: &'a Path,
    /// The bytes before this position are intact.
    at: u64,
    record: Vec<u8>,
    checksum: u64,
}

impl<'a, R: Read> Reader<'a, R> {
    fn new(file: R, path: &'a Path) -> Result<Self, BackupError> {
        let (mut file, mut line) = (BufReader::new(file), vec![]);
        let read = file.by_ref().take(MAX_FIRST_LINE_BYTES).read_until(b'\n', &mut line);
        let at = read.map_err(io_error(path))? as u64;
        check_first_line(&line, path)?;
        Ok(Reader { file, path, at, record: vec![], checksum: 0 })
    }

    /// `None` after the last one.
    fn next_record(&mut self) -> Result<Option<&[u8]>, BackupError> {
        let Reader { file, path, at, record, checksum } = self;
        let mut fill = |bytes: &mut [u8]| match file.read_exact(bytes) {
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => {
                Err(BackupError::Truncated(path.to_path_buf()))
            }
            result => result.map_err(io_error(path)),
        };

        let (mut length, mut stored) = ([0; 4], [0; 8]);
        fill(&mut length)?;
        let length = u32::from_le_bytes(length) as usize;
        if length > MAX_RECORD_BYTES {
            return Err(BackupError::Damaged { path: path.to_path_buf(), at: *at });
        }

        record.resize(length, 0);
        fill(record).and_then(|()| fill(&mut stored))?;
        *checksum = extend_checksum(*checksum, record);
        if *checksum != u64::from_le_bytes(stored) {
            return Err(BackupError::Damaged { path: path.to_path_buf(), at: *at });
        }
        *at += (4 + length + 8) as u64;
        Ok((length > 0).then_some(&record[..]))
    }
}

fn first_line() -> Vec<u8> {
    [MAGIC, FORMAT.as_bytes(), b"\n"].concat()
}

fn check_first_line(line: &[u8], path: &Path) -> Result<(), BackupError> {
    let ascii: Vec<u8> =
        line.iter().copied().filter(|byte| byte.is_ascii() && *byte != 0).collect();
    match line {
        _ if line == first_line() => Ok(()),
        _ if first_line().starts_with(line) => Err(BackupError::Truncated(path.into())),
        _ if !ascii.starts_with(MAGIC) => Err(BackupError::NotABackup(path.into())),
        _ if !line.starts_with(MAGIC) || line.ends_with(b"\r\n") => {
            Err(BackupError::Converted(path.into()))
        }
        _ => Err(BackupError::UnknownFormat(path.into())),
    }
}

/// Writes a backup under a temporary name. The file gets its name when it is complete and durable,
/// and is removed otherwise.
pub(crate) struct Writer {
    files: Arc<dyn FileSystem>,
    path: PathBuf,
    temporary: PathBuf,
    file: Box<dyn File>,
    head: HeadSplitter,
    record: Vec<u8>,
    max_record_bytes: usize,
    checksum: u64,
    written: u64,
    synced: u64,
}

impl Writer {
    pub(crate) fn create(env: &Environment, path: &Path) -> Result<Writer, BackupError> {
        if path.file_name().is_none()
            || !is_replaceable(&*env.files, path).map_err(io_error(path))?
        {
            return Err(BackupError::Occupied(path.into()));
        }
        let mut temporary = path.as_os_str().to_owned();
        temporary.push(format!(".{:016x}.partial", env.system.random()));
        let file = env.files.open(temporary.as_ref(), Mode::Create).map_err(io_error(path))?;
        let mut writer = Writer {
            files: env.files.clone(),
            path: path.into(),
            temporary: temporary.into(),
            file,
            head: HeadSplitter::default(),
            record: vec![],
            max_record_bytes: env.scaled(MAX_RECORD_BYTES as u64) as usize,
            checksum: 0,
            written: first_line().len() as u64,
            synced: 0,
        };
        writer.file.write_all(&first_line()).map_err(io_error(path))?;
        Ok(writer)
    }

    /// Appends the next bytes of the snapshot.
    pub(crate) fn put(&mut self, mut bytes: &[u8]) -> Result<(), BackupError> {
        while !bytes.is_empty() {
            let is_first = self.written == first_line().len() as u64;
            let length = if is_first { FIRST_RECORD_BYTES } else { self.max_record_bytes };
            let (first, rest) = bytes.split_at(bytes.len().min(length - self.record.len()));
            self.record.extend_from_slice(first);
            bytes = rest;
            if self.record.len() == length {
                self.end_record()?;
            }
        }
        Ok(())
    }

    fn end_record(&mut self) -> Result<(), BackupError> {
        let had_head = self.head.is_complete();
        self.head.put(&self.record, |_| ());
        if self.head.is_complete() && !had_head {
            self.check_destination()?;
        }
        self.write_record().map_err(io_error(&self.path))
    }

    /// Refuses to replace a backup that may be of another cluster.
    fn check_destination(&self) -> Result<(), BackupError> {
        let path = &self.path;
        let file = match self.files.open(path, Mode::Read) {
            Err(error) if error.kind() == ErrorKind::NotFound => return Ok(()),
            file => file.map_err(io_error(path))?,
        };

        match cluster_in(file, path) {
            Ok(cluster) if cluster == Backup::of(&self.head, path, 0)?.cluster => Ok(()),
            Ok(_) => Err(BackupError::OtherCluster(path.clone())),
            // Nothing can be restored from such a file.
            Err(BackupError::Truncated(_) | BackupError::Damaged { .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }

    fn write_record(&mut self) -> io::Result<()> {
        self.checksum = extend_checksum(self.checksum, &self.record);
        for bytes in [
            &(self.record.len() as u32).to_le_bytes()[..],
            &self.record,
            &self.checksum.to_le_bytes(),
        ] {
            self.file.write_all(bytes)?;
            self.written += bytes.len() as u64;
        }
        self.record.clear();
        if self.written >= self.synced + SYNC_BYTES {
            self.synced = self.written;
            self.file.sync_data()?;
        }
        Ok(())
    }

    pub(crate) fn finish(mut self) -> Result<Backup, BackupError> {
        if !self.record.is_empty() {
            self.end_record()?;
        }
        self.end_record()?;
        let backup = Backup::of(&self.head, &self.path, self.written)?;
        self.publish().map(|()| backup).map_err(io_error(&self.path))
    }

    fn publish(&mut self) -> io::Result<()> {
        if !injected(Bug::BackupUnsynced) {
            self.file.sync_all()?;
        }
        self.files.rename(&self.temporary, &self.path)?;
        self.files.sync_directory(parent(&self.path))
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        // A complete backup no longer has this name, and a file that stays only takes space.
        let _ = self.files.remove(&self.temporary);
    }
}

/// Whether nothing is at this path but an empty file or an earlier backup.
fn is_replaceable(files: &dyn FileSystem, path: &Path) -> io::Result<bool> {
    if files.is_special(path) {
        return Ok(false);
    }
    let mut start = vec![];
    match files
        .open(path, Mode::Read)
        .and_then(|file| file.take(MAGIC.len() as u64).read_to_end(&mut start))
    {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(error),
        _ => Ok(MAGIC.starts_with(&start)),
    }
}

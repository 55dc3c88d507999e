//! The file operations of a node and of a replica. `heardof-net` implements them on the operating
//! system, and `heardof-sim` in memory. For example, `files.replace(path, b"text")` survives a power
//! failure whole or not at all.

use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;
use std::sync::Arc;

/// An exclusive lock, which is released when this is dropped.
pub type Lock = Arc<dyn HeldLock>;

/// The lock on a file.
pub trait HeldLock: Send + Sync {
    /// False if its path no longer leads to that file. For example, the directory was deleted or
    /// moved, or a mount covers it.
    fn is_in_place(&self) -> bool;
}

/// How a file is opened.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mode {
    /// For reading. The file must exist.
    Read,
    /// For reading and writing. It is created if it is missing, and keeps its content otherwise.
    Write,
    /// For writing. It is created or emptied.
    Create,
    /// For writing. The file must exist.
    Overwrite,
    /// For writing at its end. The file must exist.
    Append,
    /// For writing at its end. The file must not exist.
    AppendNew,
}

/// An open file.
pub trait File: Read + Write + Seek + Send + Sync {
    /// The length in bytes.
    fn length(&self) -> io::Result<u64>;
    /// Truncates the file, or extends it with zeros.
    fn set_length(&mut self, length: u64) -> io::Result<()>;
    /// Makes the content durable.
    fn sync_data(&mut self) -> io::Result<()>;
    /// Makes the content and all metadata durable.
    fn sync_all(&mut self) -> io::Result<()>;

    /// Writes at this offset. The position in the file is unspecified afterwards.
    fn write_all_at(&mut self, bytes: &[u8], offset: u64) -> io::Result<()> {
        self.seek(SeekFrom::Start(offset))?;
        self.write_all(bytes)
    }
}

/// A file system. A change of a directory is durable after
/// [`sync_directory`](FileSystem::sync_directory).
pub trait FileSystem: Send + Sync {
    /// Creates a directory and its missing ancestors, durably.
    fn create_directory(&self, path: &Path) -> io::Result<()>;
    /// Makes the names in a directory durable.
    fn sync_directory(&self, path: &Path) -> io::Result<()>;
    /// The names in a directory.
    fn list(&self, path: &Path) -> io::Result<Vec<String>>;
    /// Locks a file; `None` if it is locked already.
    fn lock(&self, path: &Path) -> io::Result<Option<Lock>>;
    /// Opens or creates a file, as `mode` says.
    fn open(&self, path: &Path, mode: Mode) -> io::Result<Box<dyn File>>;
    /// Replaces `to` atomically.
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
    /// Deletes a file.
    fn remove(&self, path: &Path) -> io::Result<()>;

    /// Whether something else than a regular file is at this path, such as a directory, a link or a
    /// device.
    fn is_special(&self, _path: &Path) -> bool {
        false
    }

    /// Reads a whole file; `None` if it does not exist.
    fn read(&self, path: &Path) -> io::Result<Option<Vec<u8>>> {
        let mut bytes = vec![];
        match self.open(path, Mode::Read) {
            Ok(mut file) => file.read_to_end(&mut bytes).map(|_| Some(bytes)),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error),
        }
    }

    /// Replaces a small file atomically and durably.
    fn replace(&self, path: &Path, content: &[u8]) -> io::Result<()> {
        let new = path.with_extension("new");
        let mut file = self.open(&new, Mode::Create)?;
        file.write_all(content)?;
        file.sync_all()?;
        self.rename(&new, path)?;
        self.sync_directory(parent_directory(path))
    }

    /// Creates a file with durable content, in place of any earlier one, and returns it for
    /// appending. Its name is not durable yet.
    fn write_new(&self, path: &Path, content: &[u8]) -> io::Result<Box<dyn File>> {
        match self.remove(path) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            _ => {}
        }

        let mut file = self.open(path, Mode::AppendNew)?;
        file.write_all(content)?;
        file.sync_all()?;
        Ok(file)
    }
}

/// Whether a write may succeed once the disk has room.
pub fn is_full(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded)
}

/// The directory that contains `path`. For a bare name, `Path::parent` returns an empty path, which
/// cannot be opened.
pub fn parent_directory(path: &Path) -> &Path {
    path.parent().filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

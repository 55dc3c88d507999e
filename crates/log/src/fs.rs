//! The file system of a replica. Files and directories are created so that only their owner can
//! read them.

pub(crate) use heardof_net::files::parent_directory as parent;

use heardof_net::{FileLock, files};
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::path::Path;

/// An exclusive lock, which is released when this is dropped.
pub(crate) type Lock = Box<dyn Send + Sync>;

/// How a file is opened.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Mode {
    /// For reading. The file must exist.
    Read,
    /// For reading and writing. It is created if it is missing, and keeps its content otherwise.
    Write,
    /// For writing. It is created or emptied.
    Create,
}

/// An open file.
pub(crate) trait File: Read + Write + Seek + Send + Sync {
    fn length(&self) -> io::Result<u64>;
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

/// The file operations that a replica uses. A change of a directory is durable after
/// [`sync_directory`](FileSystem::sync_directory).
pub(crate) trait FileSystem: Send + Sync {
    /// Creates a directory and its missing ancestors, durably.
    fn create_directory(&self, path: &Path) -> io::Result<()>;
    fn sync_directory(&self, path: &Path) -> io::Result<()>;
    /// The names in a directory.
    fn list(&self, path: &Path) -> io::Result<Vec<String>>;
    /// Locks a file; `None` if it is locked already.
    fn lock(&self, path: &Path) -> io::Result<Option<Lock>>;
    fn open(&self, path: &Path, mode: Mode) -> io::Result<Box<dyn File>>;
    fn rename(&self, from: &Path, to: &Path) -> io::Result<()>;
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
        self.sync_directory(parent(path))
    }
}

/// The files of the operating system.
pub(crate) struct OsFiles;

impl FileSystem for OsFiles {
    fn create_directory(&self, path: &Path) -> io::Result<()> {
        files::create_directory(path, files::sync_directory)
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        files::sync_directory(path)
    }

    fn list(&self, path: &Path) -> io::Result<Vec<String>> {
        std::fs::read_dir(path)?
            .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()))
            .collect()
    }

    fn lock(&self, path: &Path) -> io::Result<Option<Lock>> {
        Ok(FileLock::acquire(path)?.map(|lock| Box::new(lock) as Lock))
    }

    fn open(&self, path: &Path, mode: Mode) -> io::Result<Box<dyn File>> {
        let file = files::owner_only()
            .read(mode != Mode::Create)
            .write(mode != Mode::Read)
            .create(mode != Mode::Read)
            .truncate(mode == Mode::Create)
            .open(path)?;
        #[cfg(unix)]
        if mode == Mode::Write {
            // A file that is reused may come from a release that let everybody read it. Some file
            // systems have no permissions.
            let _ = file.set_permissions(std::os::unix::fs::PermissionsExt::from_mode(0o600));
        }
        Ok(Box::new(file))
    }

    fn rename(&self, from: &Path, to: &Path) -> io::Result<()> {
        std::fs::rename(from, to)
    }

    fn remove(&self, path: &Path) -> io::Result<()> {
        std::fs::remove_file(path)
    }

    fn is_special(&self, path: &Path) -> bool {
        std::fs::symlink_metadata(path).is_ok_and(|found| !found.is_file())
    }
}

impl File for std::fs::File {
    fn length(&self) -> io::Result<u64> {
        Ok(self.metadata()?.len())
    }

    fn set_length(&mut self, length: u64) -> io::Result<()> {
        self.set_len(length)
    }

    fn sync_data(&mut self) -> io::Result<()> {
        std::fs::File::sync_data(self)
    }

    fn sync_all(&mut self) -> io::Result<()> {
        std::fs::File::sync_all(self)
    }

    #[cfg(unix)]
    fn write_all_at(&mut self, bytes: &[u8], offset: u64) -> io::Result<()> {
        std::os::unix::fs::FileExt::write_all_at(self, bytes, offset)
    }
}

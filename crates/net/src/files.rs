//! The real file system, for nodes and for the replicated log. For example,
//! `create_directory(path, sync_directory)` survives a power failure.

pub use heardof_node::disk::{is_full, parent_directory};

use crate::lock::{FileLock, owner_only};
use heardof_node::disk::{self, FileSystem, Lock, Mode};
use std::fs::{DirBuilder, File, OpenOptions};
use std::io::{self, IoSlice, Read, Seek, SeekFrom, Write};
use std::path::Path;
use std::sync::Arc;

/// Creates a directory, with mode 0700 on Unix, and its missing ancestors, and calls `sync` with the
/// parent of each. Without that sync, a power failure can remove the new directory together with the
/// synced files in it.
pub fn create_directory(path: &Path, sync: impl FnMut(&Path) -> io::Result<()>) -> io::Result<()> {
    let is_missing = |directory: &&Path| !directory.as_os_str().is_empty() && !directory.is_dir();
    let missing: Vec<&Path> = path.ancestors().take_while(is_missing).collect();
    std::fs::create_dir_all(parent_directory(path))?;

    let mut builder = DirBuilder::new();
    #[cfg(unix)]
    std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
    builder.recursive(true).create(path)?;
    missing.into_iter().map(parent_directory).try_for_each(sync)
}

/// Makes the names in a directory durable.
pub fn sync_directory(path: &Path) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// Opens a file that may exist, and lets only its owner read it from now on. A device, such as a
/// terminal, keeps its mode.
pub(crate) fn open_private(options: &OpenOptions, path: &Path) -> io::Result<File> {
    let file = options.open(path)?;
    #[cfg(unix)]
    if file.metadata()?.is_file() {
        // Some file systems have no permissions.
        let _ = file.set_permissions(std::os::unix::fs::PermissionsExt::from_mode(0o600));
    }
    Ok(file)
}

/// The files of the operating system. Only their owner can read those that it creates.
#[derive(Debug)]
pub struct OsFiles;

impl FileSystem for OsFiles {
    fn create_directory(&self, path: &Path) -> io::Result<()> {
        create_directory(path, sync_directory)
    }

    fn sync_directory(&self, path: &Path) -> io::Result<()> {
        sync_directory(path)
    }

    fn list(&self, path: &Path) -> io::Result<Vec<String>> {
        std::fs::read_dir(path)?
            .map(|entry| Ok(entry?.file_name().to_string_lossy().into_owned()))
            .collect()
    }

    fn lock(&self, path: &Path) -> io::Result<Option<Lock>> {
        Ok(FileLock::acquire(path)?.map(|lock| Arc::new(lock) as Lock))
    }

    fn open(&self, path: &Path, mode: Mode) -> io::Result<Box<dyn disk::File>> {
        let mut options = owner_only();
        match mode {
            Mode::Read => options.read(true),
            Mode::Write => options.read(true).write(true).create(true),
            Mode::Create => options.write(true).create(true).truncate(true),
            Mode::Overwrite => options.write(true),
            Mode::Append => options.append(true),
            Mode::AppendNew => options.append(true).create_new(true),
        };
        let file =
            if mode == Mode::Write { open_private(&options, path) } else { options.open(path) };
        Ok(Box::new(OsFile(file?)))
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

struct OsFile(File);

impl Read for OsFile {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        self.0.read(out)
    }

    /// A file reserves its length at once.
    fn read_to_end(&mut self, out: &mut Vec<u8>) -> io::Result<usize> {
        self.0.read_to_end(out)
    }
}

impl Write for OsFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write(bytes)
    }

    fn write_vectored(&mut self, parts: &[IoSlice<'_>]) -> io::Result<usize> {
        self.0.write_vectored(parts)
    }

    fn flush(&mut self) -> io::Result<()> {
        self.0.flush()
    }
}

impl Seek for OsFile {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.0.seek(to)
    }
}

impl disk::File for OsFile {
    fn length(&self) -> io::Result<u64> {
        Ok(self.0.metadata()?.len())
    }

    fn set_length(&mut self, length: u64) -> io::Result<()> {
        self.0.set_len(length)
    }

    fn sync_data(&mut self) -> io::Result<()> {
        self.0.sync_data()
    }

    fn sync_all(&mut self) -> io::Result<()> {
        self.0.sync_all()
    }

    #[cfg(unix)]
    fn write_all_at(&mut self, bytes: &[u8], offset: u64) -> io::Result<()> {
        std::os::unix::fs::FileExt::write_all_at(&self.0, bytes, offset)
    }
}

/// A digest of the executable of this process.
///
/// # Errors
/// If that file cannot be read.
pub fn executable_digest() -> io::Result<u64> {
    // A deployment may have replaced the file under its name.
    let running = File::open("/proc/self/exe");
    let mut file = running.or_else(|_| File::open(std::env::current_exe()?))?;

    // This hash is quick without optimisation, too.
    let mut context = ring::digest::Context::new(&ring::digest::SHA256);
    let mut buffer = vec![0; 1 << 18];
    loop {
        match file.read(&mut buffer) {
            Ok(0) => return Ok(heardof_core::value::digest_bytes(context.finish().as_ref())),
            Ok(length) => context.update(&buffer[..length]),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
}

/// The free space at this directory; `None` if the file system does not report its size.
#[cfg(unix)]
pub fn free_bytes(directory: &Path) -> Option<u64> {
    let disk = rustix::fs::statvfs(directory).ok().filter(|disk| disk.f_blocks > 0)?;
    Some(disk.f_bavail.saturating_mul(disk.f_frsize))
}

/// The free space is not known on this platform.
#[cfg(not(unix))]
pub fn free_bytes(_: &Path) -> Option<u64> {
    None
}

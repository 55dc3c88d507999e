//! The archives in `testdata/releases`, which earlier releases wrote. Never regenerate them.

use std::collections::BTreeMap;
use std::fs;
use std::ops::Deref;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A temporary directory with an unpacked archive. It is removed on drop, because preallocated
/// journals take hundreds of megabytes.
#[derive(Debug)]
pub struct Sample(PathBuf);

impl Sample {
    /// Unpacks `testdata/releases/RELEASE/NAME.tar.xz`. Only one test of a binary may use it.
    ///
    /// # Panics
    /// If the archive, `tar` or `xz` is missing.
    #[must_use]
    pub fn unpack(release: &str, name: &str) -> Sample {
        let archive = format!("../../testdata/releases/{release}/{name}.tar.xz");
        let archive = Path::new(env!("CARGO_MANIFEST_DIR")).join(archive);
        let directory = format!("heardof-{release}-{name}-{}", std::process::id());
        let sample = Sample(std::env::temp_dir().join(directory));
        fs::create_dir(&*sample).expect("the temporary directory is new");

        let status = Command::new("tar").arg("-xJf").arg(&archive).current_dir(&*sample).status();
        assert!(status.is_ok_and(|status| status.success()), "tar unpacks {}", archive.display());
        sample
    }

    /// The names and contents of the files in one of its directories.
    ///
    /// # Panics
    /// If the directory is missing, or has a subdirectory.
    #[must_use]
    pub fn files(&self, directory: &str) -> BTreeMap<PathBuf, Vec<u8>> {
        let entries = fs::read_dir(self.join(directory)).expect("it is in the archive");
        let paths = entries.map(|entry| entry.expect("it can be listed").path());
        paths.map(|path| (path.clone(), fs::read(path).expect("it is a file"))).collect()
    }
}

impl Deref for Sample {
    type Target = Path;

    fn deref(&self) -> &Path {
        &self.0
    }
}

impl Drop for Sample {
    fn drop(&mut self) {
        // A replica of a failed test may still write here.
        let _ = fs::remove_dir_all(&self.0);
    }
}

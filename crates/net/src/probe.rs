//! Times a sync in the background, for a node whose last syncs were slow. For example, after a stall
//! of 20 s a probe takes a millisecond, and the node returns to its configured time-out.

use crate::clock::now;
use crate::host::nanos;
use std::fs::OpenOptions;
use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::thread::{Builder, JoinHandle};

/// A probe that is under way. One that cannot sync takes no time: it has not confirmed a slow disk.
pub(crate) struct Probe(Option<JoinHandle<u64>>);

impl Probe {
    /// Uses the lock file of a data directory, whose content means nothing.
    pub(crate) fn start(lock_file: Option<PathBuf>) -> Probe {
        let spawn = |path: PathBuf| {
            let thread = Builder::new().name("heardof-probe".into());
            thread.spawn(move || time_sync(&path).unwrap_or(0)).ok()
        };
        Probe(lock_file.and_then(spawn))
    }

    /// Its duration in nanoseconds, once it has ended.
    pub(crate) fn poll(&mut self) -> Option<u64> {
        let has_ended = self.0.as_ref().is_none_or(JoinHandle::is_finished);
        has_ended.then(|| self.0.take().and_then(|thread| thread.join().ok()).unwrap_or(0))
    }
}

fn time_sync(path: &Path) -> io::Result<u64> {
    let began = now();
    let mut file = OpenOptions::new().write(true).open(path)?;

    // The sync of an unchanged file need not reach the disk.
    file.write_all(b"\n")?;
    file.sync_data()?;
    let duration = nanos(now() - began);

    file.set_len(0)?;
    Ok(duration)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lock::FileLock;

    #[test]
    fn a_probe_creates_no_file_and_keeps_the_lock() {
        let path = std::env::temp_dir().join(format!("heardof-probe-{}", std::process::id()));
        assert!(time_sync(&path).is_err());

        let _lock = FileLock::acquire(&path).unwrap().unwrap();
        assert!(time_sync(&path).unwrap() > 0);
        assert_eq!(std::fs::read(&path).unwrap(), b"");
        assert!(FileLock::acquire(&path).unwrap().is_none());
        std::fs::remove_file(&path).unwrap();
    }
}

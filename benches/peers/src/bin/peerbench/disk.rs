//! Counts the writes and syncs of a cluster, and gives syncs a fixed latency, by preloading `disk.c`
//! into the replicas.

use anyhow::{Result, ensure};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};

pub const LIBRARY: &str = concat!(env!("OUT_DIR"), "/disk.so");
/// Longer than the pauses of a background job.
const QUIET_PERIOD: Duration = Duration::from_millis(10);
const QUIET_TIMEOUT: Duration = Duration::from_secs(30);

/// The file with the counters that the replicas of a cluster share.
pub struct Disk(PathBuf);

/// Of all replicas together, since their start.
#[derive(Clone, Copy, PartialEq)]
pub struct Counters {
    pub bytes: u64,
    begun_syncs: u64,
    pub syncs: u64,
}

impl Disk {
    pub fn create(dir: &Path) -> Result<Disk> {
        let path = dir.join("counters");
        fs::write(&path, [0; size_of::<Counters>()])?;
        Ok(Disk(path))
    }

    /// The replica also has to preload the [`LIBRARY`].
    pub fn attach(&self, replica: &mut Command, sync_microseconds: Option<u64>) {
        replica.env("PEERBENCH_COUNTERS", &self.0);
        if let Some(microseconds) = sync_microseconds {
            replica.env("PEERBENCH_SYNC_MICROSECONDS", microseconds.to_string());
        }
    }

    pub fn counters(&self) -> Result<Counters> {
        let content = fs::read(&self.0)?;
        let words: [[u8; 8]; 3] = content.as_chunks().0.try_into()?;
        let [bytes, begun_syncs, syncs] = words.map(u64::from_ne_bytes);
        Ok(Counters { bytes, begun_syncs, syncs })
    }

    /// Waits until the replicas have stopped writing, and returns for how long they went on.
    pub fn wait_until_quiet(&self) -> Result<Duration> {
        let start = Instant::now();
        let mut last = self.counters()?;
        let mut busy = Duration::ZERO;

        while start.elapsed() < busy + QUIET_PERIOD {
            std::thread::sleep(QUIET_PERIOD / 10);
            let now = self.counters()?;
            if now != last || now.begun_syncs != now.syncs {
                busy = start.elapsed();
            }
            last = now;
            ensure!(busy < QUIET_TIMEOUT, "the replicas keep writing without commands");
        }
        Ok(busy)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_writes_and_syncs_of_dd_are_counted_and_delayed() -> Result<()> {
        let dir = Path::new(LIBRARY).with_file_name("disk-test");
        fs::create_dir_all(&dir)?;

        for (arguments, bytes, syncs) in [
            (["of=file", "conv=fsync"], 3000, 1),
            (["of=file", "conv=fdatasync"], 3000, 1),
            (["of=file", "oflag=dsync"], 3000, 3),
            (["of=/dev/null", "conv=notrunc"], 0, 0),
        ] {
            let disk = Disk::create(&dir)?;
            let mut dd = Command::new("dd");
            dd.current_dir(&dir).args(["if=/dev/zero", "bs=1000", "count=3"]).args(arguments);
            disk.attach(dd.env("LD_PRELOAD", LIBRARY), Some(50_000));

            let start = Instant::now();
            assert!(dd.output()?.status.success());
            let counters = disk.counters()?;
            assert_eq!((counters.bytes, counters.syncs), (bytes, syncs), "{arguments:?}");
            assert!(start.elapsed() >= Duration::from_millis(50 * syncs));
        }
        Ok(())
    }
}

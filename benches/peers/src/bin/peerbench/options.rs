//! The command line.

use crate::system::{Subject, System};
use anyhow::{Context, Result, ensure};
use clap::{Args, Parser, ValueEnum, builder::RangedU64ValueParser};
use std::collections::BTreeSet;
use std::fmt;
use std::path::{Path, PathBuf};

/// The type of a Linux file system in RAM, where a sync does nothing.
const TMPFS_MAGIC: rustix::fs::FsWord = 0x0102_1994;

/// Where the log is kept.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
pub enum Storage {
    /// On disk, with a sync before every acknowledgement.
    Fsync,
    /// The same with files in RAM, and with a fixed latency for each sync.
    Fixed,
    /// In memory.
    Mem,
}

/// What the clusters are measured with.
#[derive(Clone, Copy, Args)]
pub struct Load {
    /// How many connections share the commands in flight.
    #[arg(long, default_value_t = 1, value_parser = RangedU64ValueParser::<usize>::new().range(1..=64))]
    pub clients: usize,
    /// Connects the clients to a follower. Systems that refuse commands there are left out.
    #[arg(long)]
    pub at_follower: bool,
    /// The size of a command.
    #[arg(long, default_value_t = 128, value_parser = RangedU64ValueParser::<usize>::new().range(8..=32_768))]
    pub bytes: usize,
    /// The round trip between replicas, in milliseconds. A slice then lasts for at least 20 of them.
    #[arg(long, default_value_t = 0, value_parser = clap::value_parser!(u64).range(0..=500))]
    pub round_trip: u64,
}

impl fmt::Display for Load {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Load { clients, at_follower, bytes, round_trip } = *self;
        write!(f, "of {bytes} bytes")?;
        if clients > 1 {
            write!(f, " from {clients} clients")?;
        }
        if at_follower {
            f.write_str(" at a follower")?;
        }
        if round_trip > 0 {
            write!(f, ", a round trip of {round_trip} ms")?;
        }
        Ok(())
    }
}

/// Measures heardof-log beside other replication libraries: three replicas and a client on this
/// machine.
#[derive(Clone, Parser)]
#[command(after_help = "Example: peerbench --systems handle-thread,omnipaxos --rounds 9")]
pub struct Options {
    /// What is measured. Ratios are to OmniPaxos, or else to the last one.
    #[arg(
        long,
        value_delimiter = ',',
        default_value = "handle,handle-thread,bare,floor,omnipaxos"
    )]
    pub systems: Vec<System>,
    /// Where the log is kept. In memory, all processes share one core.
    #[arg(long, value_delimiter = ',', default_value = "fsync,fixed,mem")]
    pub modes: Vec<Storage>,
    /// How many commands are in flight.
    #[arg(long, value_delimiter = ',', default_value = "1,64,512", value_parser = RangedU64ValueParser::<usize>::new().range(1..=4096))]
    pub windows: Vec<usize>,
    #[command(flatten)]
    pub load: Load,
    /// Prints one table for several clients, a follower, long commands and long round trips.
    #[arg(long, conflicts_with_all = ["Load", "windows", "counts"])]
    pub wide: bool,
    /// Makes each command an enum of structs, which every system encodes and decodes.
    #[arg(long)]
    pub structs: bool,
    /// Counts instructions, allocations and system calls instead of timing. Needs valgrind.
    #[arg(long, conflicts_with_all = ["clients", "round_trip"])]
    pub counts: bool,
    /// How often each system is measured.
    #[arg(long, default_value_t = 5, value_parser = RangedU64ValueParser::<usize>::new().range(1..))]
    pub rounds: usize,
    /// After so many rounds, every system gets a new cluster.
    #[arg(long, default_value_t = 3, value_parser = RangedU64ValueParser::<usize>::new().range(1..))]
    pub rounds_per_cluster: usize,
    /// The length of a measurement, which is the sum of its slices.
    #[arg(long, default_value_t = 1500, value_parser = clap::value_parser!(u64).range(100..=60_000))]
    pub milliseconds: u64,
    /// The longest turn of one system.
    #[arg(long, default_value_t = 150, value_parser = clap::value_parser!(u64).range(10..=60_000))]
    pub slice_milliseconds: u64,
    /// The requests that a new cluster gets before it is measured. In memory it gets a quarter.
    #[arg(long, default_value_t = 200, value_parser = clap::value_parser!(u64).range(0..=100_000))]
    pub warm_up_megabytes: u64,
    /// The latency of a sync in the mode `fixed`.
    #[arg(long, default_value_t = 300, value_parser = clap::value_parser!(u64).range(0..=20_000))]
    pub sync_microseconds: u64,
    /// A copy of `target/release/examples` from another commit, whose replicas are measured too.
    #[arg(long)]
    pub baseline: Option<PathBuf>,
    /// Where the data directories of the mode `fixed` and of `--counts` are created.
    #[arg(long, default_value = "/dev/shm")]
    pub ram_dir: PathBuf,
    /// Where the other data directories are created.
    #[arg(long, default_value = concat!(env!("CARGO_MANIFEST_DIR"), "/target"))]
    pub dir: PathBuf,
    /// The first port on 127.0.0.1. Each system takes six.
    #[arg(long, default_value_t = 25_000, value_parser = clap::value_parser!(u16).range(1..=65_530))]
    pub port: u16,
    /// Does not use real-time scheduling for runs with disks.
    #[arg(long)]
    pub no_real_time: bool,
    /// Uses the replicas as they were last built.
    #[arg(long)]
    pub no_build: bool,
}

impl Options {
    pub fn subjects(&self) -> Vec<Subject> {
        let mut seen = BTreeSet::new();
        let mut subjects = vec![];
        let able = self.systems.iter().filter(|it| it.forwards() || !self.load.at_follower);
        for &system in able.filter(|system| seen.insert(**system)) {
            subjects.push(Subject::Current(system));
            if self.baseline.is_some() && system.is_heardof() {
                subjects.push(Subject::Baseline(system));
            }
        }
        subjects
    }

    pub fn check_load(&self) -> Result<()> {
        ensure!(!self.subjects().is_empty(), "none of these systems takes commands at a follower");
        ensure!(
            self.windows.iter().all(|window| window % self.load.clients == 0),
            "expected multiples of --clients in --windows"
        );
        Ok(())
    }

    /// The modes to run. Counts do not depend on the kind of disk.
    pub fn storages(&self) -> Vec<Storage> {
        let mut storages = self.modes.clone();
        if self.counts && storages.contains(&Storage::Fixed) {
            storages.retain(|storage| *storage != Storage::Fsync);
        }
        storages
    }

    /// The parent of the data directories.
    pub fn directory(&self, storage: Storage) -> &Path {
        if self.counts || storage == Storage::Fixed { &self.ram_dir } else { &self.dir }
    }

    /// Creates the directories, and checks that each is on the right kind of file system.
    pub fn prepare_directories(&self) -> Result<()> {
        for storage in self.storages() {
            let dir = self.directory(storage);
            let name = dir.display();
            std::fs::create_dir_all(dir).with_context(|| format!("cannot create {name}"))?;

            let is_in_ram = rustix::fs::statfs(dir)?.f_type == TMPFS_MAGIC;
            if self.counts || storage == Storage::Fixed {
                ensure!(is_in_ram, "{name} is not in RAM: expected a tmpfs in --ram-dir");
            } else if storage == Storage::Fsync {
                ensure!(!is_in_ram, "{name} is in RAM: expected a directory on a disk in --dir");
            }
        }
        Ok(())
    }
}

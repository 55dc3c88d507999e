//! Measures replication libraries in alternating runs, and prints the medians as Markdown tables.
//!
//! `peerbench --systems handle,omnipaxos --modes fsync --rounds 9`

mod client;
mod cluster;
mod report;
mod system;

use anyhow::{Context, Result, ensure};
use clap::{Parser, Subcommand, builder::RangedU64ValueParser};
use cluster::{Cluster, Scheduling};
use peerbench::Mode;
use report::Samples;
use std::path::{Path, PathBuf};
use system::System;

/// The type of a Linux file system in RAM, where a sync does nothing.
const TMPFS_MAGIC: rustix::fs::FsWord = 0x0102_1994;
/// The length of the discarded measurement with which a cluster begins.
const SETTLE_MILLISECONDS: u64 = 150;

/// Measures heardof-log beside other replication libraries: three replicas and a client on this
/// machine.
#[derive(Parser)]
struct Options {
    /// What is measured. Ratios are to OmniPaxos, or else to the last one.
    #[arg(
        long,
        value_delimiter = ',',
        default_value = "handle,handle-thread,bare,floor,omnipaxos"
    )]
    systems: Vec<System>,
    /// Where the log is kept. In memory, all processes share one core.
    #[arg(long, value_delimiter = ',', default_value = "fsync,mem")]
    modes: Vec<Mode>,
    /// How many commands are in flight.
    #[arg(long, value_delimiter = ',', default_value = "1,64,512", value_parser = RangedU64ValueParser::<usize>::new().range(1..=4096))]
    windows: Vec<usize>,
    /// The size of a command.
    #[arg(long, default_value_t = 128, value_parser = RangedU64ValueParser::<usize>::new().range(8..=4096))]
    bytes: usize,
    /// How often each system is measured.
    #[arg(long, default_value_t = 5, value_parser = RangedU64ValueParser::<usize>::new().range(1..))]
    rounds: usize,
    /// The length of a measurement, which follows a warm-up of a third of that.
    #[arg(long, default_value_t = 1500, value_parser = clap::value_parser!(u64).range(100..=60_000))]
    milliseconds: u64,
    /// Where the data directories are created.
    #[arg(long, default_value = concat!(env!("CARGO_MANIFEST_DIR"), "/target"))]
    dir: PathBuf,
    /// The first of six ports on 127.0.0.1.
    #[arg(long, default_value_t = 25_000, value_parser = clap::value_parser!(u16).range(1..=65_530))]
    port: u16,
    /// Does not use real-time scheduling for runs with disks.
    #[arg(long)]
    no_real_time: bool,
    /// Uses the replicas as they were last built.
    #[arg(long)]
    no_build: bool,
    #[command(subcommand)]
    role: Option<Role>,
}

#[derive(Subcommand)]
enum Role {
    /// One measurement, in a process of its own.
    #[command(hide = true)]
    Client(client::Load),
}

fn main() -> Result<()> {
    let options = Options::parse();
    if let Some(Role::Client(load)) = &options.role {
        println!("{}", client::measure(load)?);
        return Ok(());
    }
    std::fs::create_dir_all(&options.dir)
        .with_context(|| format!("cannot create {}", options.dir.display()))?;
    if options.modes.contains(&Mode::Fsync) {
        check_disk(&options.dir)?;
    }
    if !options.no_build {
        system::build(&options.systems)?;
    }
    for &mode in &options.modes {
        let scheduling = Scheduling::choose(mode, !options.no_real_time)?;
        let samples = measure(&options, mode, scheduling)?;
        let Options { bytes, rounds, .. } = options;
        let place = if mode == Mode::Fsync { "With disks" } else { "In memory" };
        println!("{place}, commands of {bytes} bytes, {scheduling}, medians of {rounds} rounds.\n");
        print!("{}", samples.tables(&options.systems, &options.windows));
    }
    Ok(())
}

fn check_disk(dir: &Path) -> Result<()> {
    ensure!(
        rustix::fs::statfs(dir)?.f_type != TMPFS_MAGIC,
        "{} is in RAM: expected a directory on a disk in --dir",
        dir.display()
    );
    Ok(())
}

/// In each round, every system gets a new cluster. The order is reversed from one round to the
/// next.
fn measure(options: &Options, mode: Mode, scheduling: Scheduling) -> Result<Samples> {
    let (mut samples, mut order) = (Samples::default(), options.systems.clone());
    for round in 1..=options.rounds {
        for &system in &order {
            let mut cluster = Cluster::start(system, mode, scheduling, &options.dir, options.port)?;
            // The first commands may cause an election, and every measurement must go to the
            // leader.
            cluster
                .measure(1, options.bytes, SETTLE_MILLISECONDS)
                .with_context(|| cluster.describe())?;
            let mut progress = format!("round {round} of {}, {system}:", options.rounds);
            for &window in &options.windows {
                let sample = cluster
                    .measure(window, options.bytes, options.milliseconds)
                    .with_context(|| cluster.describe())?;
                progress += &format!(" {:.0}/s", sample.per_second);
                samples.add(system, window, sample);
            }
            cluster.check_agreement().with_context(|| cluster.describe())?;
            eprintln!("{progress}");
        }
        order.reverse();
    }
    Ok(samples)
}

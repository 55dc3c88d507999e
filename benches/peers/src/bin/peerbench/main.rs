//! Measures replication libraries side by side, and prints the results as Markdown tables.
//!
//! `peerbench --systems handle,omnipaxos --modes fsync --rounds 9`

#[path = "../../../../../xtask/src/instructions/callgrind.rs"]
mod callgrind;
mod client;
mod cluster;
mod counting;
mod disk;
mod links;
mod options;
mod report;
mod scheduling;
mod system;
mod timing;
mod wide;

use anyhow::Result;
use clap::Parser;
use options::{Options, Storage};
use scheduling::Scheduling;

fn main() -> Result<()> {
    let options = Options::parse();
    options.check_load()?;
    options.prepare_directories()?;
    if !options.no_build {
        system::build(&options.systems)?;
    }

    let Options { load, rounds, sync_microseconds, .. } = options;
    let load = if options.wide { String::new() } else { format!(" {load}") };
    let commands = if options.structs { "structured commands" } else { "commands" };
    for storage in options.storages() {
        let place = match storage {
            Storage::Fixed if !options.counts => &format!("With syncs of {sync_microseconds} µs"),
            Storage::Fsync | Storage::Fixed => "With disks",
            Storage::Mem => "In memory",
        };

        let (method, tables) = if options.counts {
            let tables = Scheduling::OneCore.run(|| counting::tables(&options, storage))?;
            ("three replicas together under callgrind".into(), tables)
        } else {
            let scheduling = Scheduling::choose(storage, !options.no_real_time);
            let tables = if options.wide {
                wide::table(&options, storage, scheduling)?
            } else {
                let samples = scheduling.run(|| timing::measure(&options, storage))?;
                samples.tables(&options.subjects(), &options.windows)
            };
            (format!("{scheduling}, medians of {rounds} rounds"), tables)
        };
        print!("{place}, {commands}{load}, {method}.\n\n{tables}");
    }
    Ok(())
}

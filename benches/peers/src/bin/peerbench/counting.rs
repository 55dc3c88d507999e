//! Counts the work for a command, with the replicas under callgrind.
//!
//! The client sends a whole window and waits for all replies, so that batches depend little on the
//! speed of the machine.

use crate::callgrind::Counts;
use crate::client::Extent;
use crate::cluster::{Cluster, REPLICAS};
use crate::options::{Options, Storage};
use crate::report::{rounded, table};
use anyhow::{Error, Result};
use std::collections::BTreeMap;
use std::path::Path;

/// Where the profiles are kept, for `callgrind_annotate`.
const PROFILES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/target/profiles");

pub fn tables(options: &Options, storage: Storage) -> Result<String> {
    std::fs::create_dir_all(PROFILES)?;
    let subjects = options.subjects();
    let mut results = BTreeMap::new();

    for &subject in &subjects {
        let mut cluster = Cluster::start(options, storage, subject, 0)?;
        let place = if storage == Storage::Mem { "mem" } else { "disk" };
        cluster.with_logs(|cluster| {
            cluster.settle()?;
            for &window in &options.windows {
                let name = format!("{}.{place}.{window}", subject.file_name());
                eprintln!("counting {PROFILES}/{name}.*");
                results.insert((subject, window), count(cluster, window, &name)?);
            }
            cluster.check_agreement()
        })?;
    }

    let of = |title, quantity: fn(&Counts) -> u64| {
        table(title, &subjects, &options.windows, |subject, window| {
            let total: u64 = results[&(subject, window)].iter().map(quantity).sum();
            rounded(total as f64 / (bursts(window) * window) as f64)
        })
    };
    let mut tables = of("instructions per command", |counts| counts.instructions)
        + &of("allocations per command", |counts| counts.allocations)
        + &of("system calls per command", |counts| counts.system_calls);
    if storage != Storage::Mem {
        tables += &of("syncs per command", |counts| counts.syncs);
    }
    Ok(tables)
}

/// How many windows are counted. Half as many come before them, as a warm-up.
fn bursts(window: usize) -> usize {
    (20_000 / window).clamp(50, 1000)
}

/// Returns the counts of each replica.
fn count(cluster: &mut Cluster, window: usize, name: &str) -> Result<Vec<Counts>> {
    let send = |cluster: &mut Cluster, bursts| {
        let client = &mut cluster.clients()?[0];
        (0..bursts).try_for_each(|_| client.run(window, Extent::Commands(window as u64), |_| {}))
    };
    send(cluster, bursts(window) / 2)?;
    cluster.dump_profiles()?;
    send(cluster, bursts(window))?;
    cluster.dump_profiles()?;

    let keep = |id| {
        let kept = Path::new(PROFILES).join(format!("{name}.{id}"));
        std::fs::copy(cluster.last_profile(id)?, &kept)?;
        Counts::read(&kept).map_err(Error::msg)
    };
    (1..=REPLICAS).map(keep).collect()
}

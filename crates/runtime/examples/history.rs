//! Whether the cost of a command depends on the length of the log. Three processes of the
//! catalogue's `stable_log` run in this program, with 64 commands in flight:
//! `history [DIRECTORY]`. With a directory, which must be empty, they use disks. Needs Linux.

use heardof_algorithms::StableLog;
use heardof_runtime::{Batch, Cluster, Runtime, TransportKind};
use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;

type Log = Runtime<StableLog<Batch<String>>>;

const IN_FLIGHT: u64 = 64;
/// The commands of one measurement.
const MEASURED: u64 = 300 * IN_FLIGHT;
const REPETITIONS: usize = 7;
const IDLE: Duration = Duration::from_secs(5);

/// The CPU time of all threads, in microseconds.
fn cpu() -> Result<f64, Box<dyn Error>> {
    let mut nanoseconds = 0.0;
    for task in std::fs::read_dir("/proc/self/task")? {
        let times = std::fs::read_to_string(task?.path().join("schedstat"))?;
        nanoseconds += times.split(' ').next().unwrap_or_default().parse::<f64>()?;
    }
    Ok(nanoseconds / 1e3)
}

/// Commits at least `count` commands of 128 bytes. Returns the CPU time of one.
fn commit(log: &Log, count: u64) -> Result<f64, Box<dyn Error>> {
    let (before, command) = (cpu()?, "x".repeat(128));
    for _ in 0..count.div_ceil(IN_FLIGHT) {
        log.submit_all((0..IN_FLIGHT).map(|_| command.clone()))
            .into_iter()
            .try_for_each(|answer| answer.wait().map(drop))?;
    }
    Ok((cpu()? - before) / count as f64)
}

/// Starts three processes, and commits `count` commands.
fn cluster(directory: Option<PathBuf>, count: u64) -> Result<Vec<Log>, Box<dyn Error>> {
    let addresses = heardof_net::reserve_addresses(3)?.leak();
    let start = |id| {
        let builder =
            Log::builder(Cluster::local("history", TransportKind::Tcp, addresses.clone()), id)
                .in_memory()
                .new_cluster();
        directory.iter().fold(builder, |builder, directory| builder.storage(directory)).start(())
    };
    let logs =
        [0, 1, 2].map(start).into_iter().map(|log| log.wait()).collect::<Result<Vec<_>, _>>()?;
    commit(&logs[0], count).map(|_| logs)
}

fn median(mut costs: Vec<f64>) -> f64 {
    costs.sort_by(f64::total_cmp);
    costs[costs.len() / 2]
}

fn main() -> Result<(), Box<dyn Error>> {
    let directory =
        |name: &str| std::env::args_os().nth(1).map(|root| PathBuf::from(root).join(name));
    let long = cluster(directory("long"), 1_000_000)?;
    // The measurements alternate. No cluster ends before the last one, because memory that was
    // freed is cheaper than new memory.
    let (mut short, mut early, mut late) = (vec![], vec![], vec![]);
    for k in 0..REPETITIONS {
        short.push(cluster(directory(&format!("short-{k}")), 10_000)?);
        early.push(commit(&short[k][0], MEASURED)?);
        late.push(commit(&long[0], MEASURED)?);
    }
    let (early, late) = (median(early), median(late));
    println!(
        "CPU per command: {early:.2} µs after 10 000, {late:.2} µs after 1 000 000: {:.2} times",
        late / early
    );
    short.iter().flatten().try_for_each(|log| log.close().wait())?;
    let idle = |time| {
        assert!(
            long[0].with_timeout(time).wait_for(|_| None::<()>).wait().is_err(),
            "only the time-out ends the wait"
        )
    };
    // The threads that were closed end meanwhile.
    idle(IDLE / 5);
    let before = cpu()?;
    idle(IDLE);
    println!(
        "idle, all three processes: {:.2} % of a core",
        (cpu()? - before) / IDLE.as_micros() as f64 * 100.0
    );
    Ok(())
}

//! What a call of a `Linearizable` algorithm costs: `objects latency|growth DIRECTORY`. All processes
//! run in this program, with their files in the directory, which must be empty. Needs Linux.
//!
//! - `latency`: the median call of one caller, with two time-outs, and beside a write of the log.
//! - `growth`: the memory, the files, the restart and a write after 10 000 and 100 000 writes.

#![allow(unreachable_pub, reason = "a program exports nothing")]

#[path = "../../../testdata/linearizable/backup_queue.rs"]
#[allow(missing_docs, reason = "the file is test data for the reader")]
mod backup_queue;

use backup_queue::{Node, Op};
use heardof_algorithms::abd::{Abd, Operation};
use heardof_log::{Builder, Config, Entry, State};
use heardof_runtime::{Cluster, Described, Pending, Runtime, TransportKind};
use std::path::Path;
use std::time::{Duration, Instant};
use std::{env, fs};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

/// The subjects take turns, so that a slow period of the disk meets all of them.
const TURNS: usize = 10;
const CALLS_PER_TURN: u64 = 100;
const TIMEOUTS: [Duration; 2] = [Duration::from_millis(50), Duration::from_millis(500)];
const SIZES: [u64; 2] = [10_000, 100_000];
const RESTARTS: usize = 9;

#[derive(Clone, Default, serde::Serialize, serde::Deserialize)]
struct Register(u64);

impl State for Register {
    type Command = u64;
    type Answer = ();

    fn apply(&mut self, value: u64, _: &Entry) {
        self.0 = value;
    }
}

fn cluster(n: usize, round_timeout: Duration) -> Result<Cluster> {
    let addresses = heardof_net::reserve_addresses(n)?.leak();
    let mut cluster = Cluster::local("objects", TransportKind::Tcp, addresses);
    cluster.round_timeout = round_timeout;
    Ok(cluster)
}

fn start<P: Described<Input = ()>>(cluster: &Cluster, directory: &Path) -> Result<Vec<Runtime<P>>> {
    let start = |id| {
        Runtime::builder(cluster.clone(), id).storage(directory).new_cluster().on_event(|_| ())
    };
    all((0..cluster.n()).map(|id| start(id).start(())).collect())
}

fn all<T>(pending: Vec<Pending<T>>) -> Result<Vec<T>> {
    pending.into_iter().map(|it| Ok(it.wait()?)).collect()
}

#[allow(clippy::disallowed_methods, reason = "a benchmark reads the clock")]
fn milliseconds<T>(work: impl FnOnce() -> T) -> (f64, T) {
    let began = Instant::now();
    let result = work();
    (began.elapsed().as_secs_f64() * 1e3, result)
}

fn median(mut times: Vec<f64>) -> f64 {
    times.sort_by(f64::total_cmp);
    times[times.len() / 2]
}

/// Makes the call with this number, and waits for its answer.
type Subject = Box<dyn Fn(u64) -> Result<()>>;

fn register(timeout: Duration, directory: &Path) -> Result<Subject> {
    let processes = start::<Abd>(&cluster(3, timeout)?, directory)?;
    Ok(Box::new(move |k| Ok(processes[0].call(Operation::Write(k)).wait().map(drop)?)))
}

fn queue(timeout: Duration, directory: &Path) -> Result<Subject> {
    let cluster = cluster(3, timeout)?.with_parameter("roles", "[Owner, Backup, Client]");
    let processes = start::<Node>(&cluster.with_barrier(["Owner", "Backup"]), directory)?;
    let operation = |k: u64| if k.is_multiple_of(2) { Op::Offer(1) } else { Op::Poll };
    Ok(Box::new(move |k| Ok(processes[2].call(operation(k)).wait().map(drop)?)))
}

fn log(directory: &Path) -> Result<Subject> {
    let addresses = heardof_net::reserve_addresses(6)?.leak();
    let addresses = Vec::from_iter(addresses.iter().map(ToString::to_string));
    let mut opening = vec![];
    for id in 0..3 {
        let mut config = Config::parse(id, &addresses[..3].join(","), &addresses[3..].join(","))?;
        config.storage = Some(directory.join(id.to_string()));
        opening.push(
            Builder::new(config)
                .in_memory()
                .new_cluster()
                .on_event(|_| ())
                .open(Register::default()),
        );
    }

    let replicas = all(opening)?;
    Ok(Box::new(move |k| Ok(replicas[0].propose(k).wait()?)))
}

fn latency(directory: &Path) -> Result<()> {
    let mut subjects = vec![log(&directory.join("log"))?];
    for (k, timeout) in TIMEOUTS.into_iter().enumerate() {
        subjects.push(register(timeout, &directory.join(format!("abd-{k}")))?);
        subjects.push(queue(timeout, &directory.join(format!("queue-{k}")))?);
    }

    let mut times = vec![vec![]; subjects.len()];
    for _ in 0..TURNS {
        for (subject, times) in subjects.iter().zip(&mut times) {
            for k in 0..CALLS_PER_TURN {
                let (time, answer) = milliseconds(|| subject(k));
                times.push(answer.map(|()| time)?);
            }
        }
    }

    let medians = Vec::from_iter(times.into_iter().map(median));
    println!("log: {:.2} ms", medians[0]);
    for (name, short, long) in [("abd", medians[1], medians[3]), ("queue", medians[2], medians[4])]
    {
        println!(
            "{name}: {short:.2} ms with a time-out of 50 ms, {:.2} times the log; {long:.2} ms with \
             500 ms, {:+.0} %",
            short / medians[0],
            (long / short - 1.0) * 100.0
        );
    }
    Ok(())
}

fn resident_kilobytes() -> Result<f64> {
    let status = fs::read_to_string("/proc/self/status")?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmRSS:")).ok_or("no VmRSS")?;
    Ok(line.trim_end_matches("kB").trim().parse()?)
}

fn stored_kilobytes(directory: &Path) -> Result<f64> {
    let sizes = fs::read_dir(directory)?.map(|file| Ok(file?.metadata()?.len() as f64 / 1024.0));
    sizes.sum()
}

/// Each figure is the median or the maximum over the last writes before a size, because the files
/// grow and shrink with their compactions.
fn growth(directory: &Path) -> Result<()> {
    let cluster = cluster(3, TIMEOUTS[0])?;
    let mut processes = start::<Abd>(&cluster, directory)?;
    let mut written = 0;
    let mut figures = vec![];
    for size in SIZES {
        let mut writes = vec![];
        let mut restarts = vec![];
        let mut stored = 0.0_f64;
        for sample in (0..RESTARTS as u64).rev() {
            writes.clear();
            let end = size - sample * SIZES[0] / RESTARTS as u64;
            for value in written..end {
                let (time, answer) =
                    milliseconds(|| processes[0].call(Operation::Write(value)).wait());
                writes.extend(answer.map(|_| time));
            }
            written = end;

            stored = stored.max(stored_kilobytes(directory)?);
            all(processes.iter().map(Runtime::close).collect())?;
            let (time, restarted) = milliseconds(|| start(&cluster, directory));
            processes = restarted?;
            restarts.push(time);
        }
        figures.push([resident_kilobytes()?, stored, median(restarts), median(writes)]);
    }

    for (k, name) in ["memory, kB", "files, kB", "restart, ms", "write, ms"].iter().enumerate() {
        let [early, late] = [figures[0][k], figures[1][k]];
        println!(
            "{name}: {early:.2} after 10 000, {late:.2} after 100 000: {:.2} times",
            late / early
        );
    }
    Ok(())
}

fn main() -> Result<()> {
    let arguments = Vec::from_iter(env::args().skip(1));
    match &Vec::from_iter(arguments.iter().map(String::as_str))[..] {
        ["latency", directory] => latency(directory.as_ref()),
        ["growth", directory] => growth(directory.as_ref()),
        _ => {
            Err("usage: objects latency|growth DIRECTORY, for example: objects latency data".into())
        }
    }
}

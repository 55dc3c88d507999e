//! The load for the budgets of `cargo run -p xtask -- instructions`. Three replicas with disks take
//! turns on one thread, so their order does not depend on the scheduler. Needs Linux.
//!
//! `counted DIRECTORY slots bytes 512 20 60` sends 20 windows of 512 commands as a warm-up, and 60
//! between two calls of [`mark`]. It prints the bytes that were written for those.

#![allow(unreachable_pub, reason = "a program exports nothing")]

#[path = "harness/state.rs"]
mod harness;
#[path = "harness/payload.rs"]
mod payload;

use harness::{Fold, Operation};
use heardof_algorithms::StableLog;
use heardof_log::{Batches, Builder, Config, LocalReplica, Log};
use heardof_net::reserve_addresses;
use payload::{Command, Folded, Payload};
use std::future::poll_fn;
use std::path::Path;
use std::task::{Context, Poll, Waker};

type Result<T> = std::result::Result<T, Box<dyn std::error::Error>>;

const USAGE: &str = "expected DIRECTORY slots|stable_log bytes|structs IN-FLIGHT WARM-UP WINDOWS";
const MEMBERS: usize = 3;
const COMMAND_BYTES: usize = 128;
/// After so many commands, the replica that proposes them leads.
const SETTLE_COMMANDS: u64 = 20 * heardof_log::internal::WINDOW;
/// A cluster that needs more turns for one step is stuck.
const MAX_TURNS: u32 = 1_000_000;

struct Cluster<C: Command> {
    replicas: Vec<LocalReplica>,
    logs: Vec<Log<Folded<C>>>,
    sent: u64,
}

impl<C: Command> Cluster<C> {
    fn open(directory: &Path, ordering: &str) -> Result<Self> {
        let addresses = reserve_addresses(2 * MEMBERS)?.leak();
        let (peers, clients) = addresses.split_at(MEMBERS);
        let mut replicas = vec![];
        let mut opening = vec![];

        for me in 0..MEMBERS {
            let storage = Some(directory.join(me.to_string()));
            let config = Config { storage, ..Config::new(me, peers.to_vec(), clients.to_vec()) };
            let builder = match ordering {
                "slots" => Builder::new(config).in_memory().new_cluster(),
                "stable_log" => Builder::new(config)
                    .in_memory()
                    .new_cluster()
                    .ordered_by::<StableLog<Batches>>(),
                _ => return Err(USAGE.into()),
            };
            // Small journals would need successors, whose background jobs vary in their timing.
            let (replica, log) = builder.large_journals().open_local(Folded::new())?;
            replicas.push(replica);
            opening.push(log);
        }

        // If the first replica founds the log, the others miss its first slot and may elect another
        // leader. The slots return to the replica that has the clients, but an algorithm does not.
        let founder = if ordering == "slots" { 0 } else { MEMBERS - 1 };
        replicas.swap(0, founder);
        let logs = opening.into_iter().map(|log| Ok(finish(&mut replicas, log)??));
        let logs = logs.collect::<Result<_>>()?;
        replicas.swap(0, founder);

        Ok(Cluster { logs, replicas, sent: 0 })
    }

    fn is_ordered_by(&self, ordering: &str) -> bool {
        self.logs.iter().all(|log| log.status().health.ordering() == ordering)
    }

    /// Proposes each window at the first replica, after the last one is answered.
    fn send(&mut self, in_flight: u64, windows: u64) -> Result<()> {
        for _ in 0..windows {
            let answers = self.logs[0].propose_all((self.sent..self.sent + in_flight).map(command));
            self.sent += in_flight;
            for answer in answers.into_iter().rev() {
                finish(&mut self.replicas, answer)??;
            }
        }
        Ok(())
    }

    /// A replica outside the quickest majority gets its slots late and in bulk, so it might do the
    /// work of the warm-up between the marks.
    fn await_followers(&mut self) -> Result<()> {
        let applied = self.logs[0].status().applied;
        let are_level = || self.logs.iter().all(|log| log.status().applied >= applied);
        let level = poll_fn(|_| if are_level() { Poll::Ready(()) } else { Poll::Pending });
        finish(&mut self.replicas, level)
    }

    fn check_states(&mut self) -> Result<()> {
        let mut expected = Fold::default();
        (0..self.sent).for_each(|serial| command::<C>(serial).apply_to(&mut expected));

        for log in &self.logs {
            let digest = finish(&mut self.replicas, log.read(Folded::digest))??;
            assert_eq!(digest, expected.fold ^ expected.count, "every command is applied once");
        }
        Ok(())
    }
}

fn command<C: Command>(serial: u64) -> C {
    let mut payload = [b'x'; COMMAND_BYTES];
    payload[..8].copy_from_slice(&serial.to_le_bytes());
    C::from_payload(&payload)
}

/// Gives the replicas turns until the future is ready.
fn finish<F: Future>(replicas: &mut [LocalReplica], future: F) -> Result<F::Output> {
    let mut future = std::pin::pin!(future);
    for _ in 0..MAX_TURNS {
        if let Poll::Ready(output) = future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            return Ok(output);
        }
        for replica in &mut *replicas {
            replica.turn().ok_or("a replica has ended")?;
        }
    }
    Err("the replicas do not answer".into())
}

/// Makes callgrind dump its counts, and returns the bytes that this process has written. Linux does
/// not count `send` on sockets there.
fn mark() -> Result<u64> {
    #[cfg(unix)]
    std::hint::black_box(std::os::unix::process::parent_id());

    let counters = std::fs::read_to_string("/proc/self/io")?;
    let written = counters.lines().find_map(|line| line.strip_prefix("wchar: "));
    Ok(written.ok_or("expected `wchar` in /proc/self/io")?.parse()?)
}

fn run<C: Command>(
    directory: &Path,
    ordering: &str,
    [in_flight, warm_up, windows]: [u64; 3],
) -> Result<()> {
    let mut cluster = Cluster::<C>::open(directory, ordering)?;
    // Every log begins with slots.
    while cluster.sent < SETTLE_COMMANDS || !cluster.is_ordered_by(ordering) {
        assert!(cluster.sent < MAX_TURNS.into(), "the log switches to {ordering}");
        cluster.send(1, 1)?;
    }
    cluster.send(in_flight, warm_up)?;
    if in_flight > 1 {
        // There are few such windows, so one bulk of them would weigh much.
        cluster.await_followers()?;
    }

    let before = mark()?;
    cluster.send(in_flight, windows)?;
    println!("{}", mark()? - before);

    assert!(cluster.is_ordered_by(ordering), "the log keeps its ordering");
    cluster.check_states()
}

fn main() -> Result<()> {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [directory, ordering, commands, in_flight, warm_up, windows] = &words[..] else {
        return Err(USAGE.into());
    };

    let numbers = [in_flight.parse()?, warm_up.parse()?, windows.parse()?];
    match commands.as_str() {
        "bytes" => run::<Payload>(directory.as_ref(), ordering, numbers),
        "structs" => run::<Operation>(directory.as_ref(), ordering, numbers),
        _ => Err(USAGE.into()),
    }
}

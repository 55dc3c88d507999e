//! Three replicas on loopback, and clients in the process of the leader: requests of 12 bytes, 300
//! in a slot. Prints how many a second are executed by all.
//!
//! `cargo run --profile production -p heardof-log -F examples --example workload`

use heardof_algorithms::SlotVoting;
use heardof_core::Pid;
use heardof_log::internal::{Batch, Replica, WINDOW};
use heardof_log::{Members, StateMachine};
use heardof_net::{
    Clients, Cluster, SHORTEST_SLEEP, ServeOptions, Service, reserve_addresses, serve, unix_time,
};
use heardof_node::{App, InstanceId, Join, Node};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::thread;
use std::time::Duration;

const REQUEST: usize = 12;
const TOGETHER: usize = 300;
/// Each has one request under way.
const CLIENTS: u32 = 9_600;
const SECONDS: u64 = 5;
const TIMEOUT: Duration = Duration::from_millis(50);
/// How long the leader may be silent, in nanoseconds: it does not stop.
const PATIENCE: u64 = 1_000_000_000;

/// How many requests there were, and a number that depends on all of them and on their order.
#[derive(Default)]
struct Fold(u64, u64);

impl StateMachine for Fold {
    #[inline]
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        let word = |from: usize| {
            command[from..from + 4].iter().fold(0, |word, byte| word << 8 | u64::from(*byte))
        };
        self.0 += 1;
        self.1 = (self.1 ^ word(0) ^ word(4) << 32 ^ word(8)).wrapping_mul(0x9e37_79b9_7f4a_7c15);
        answer.extend_from_slice(&self.1.to_le_bytes());
    }
    fn snapshot(&self, out: &mut Vec<u8>) {
        [self.0, self.1].iter().for_each(|word| out.extend_from_slice(&word.to_le_bytes()));
    }
    fn restore(&mut self, snapshot: &[u8]) -> bool {
        let word = |from: usize| {
            snapshot
                .get(from..from + 8)
                .map(|word| u64::from_le_bytes(word.try_into().expect("eight bytes")))
        };
        word(0).zip(word(8)).map(|(count, fold)| *self = Fold(count, fold)).is_some()
    }
}

/// What a replica misses of the log, and what it is told.
#[derive(Default)]
struct Missing {
    from: Option<u64>,
    slots: Vec<(u64, Batch)>,
    state: Option<Vec<u8>>,
}

/// A replica; the one that leads has clients.
struct Host<'a> {
    me: usize,
    replica: Replica<Fold>,
    /// Clients without a request under way.
    idle: Vec<u32>,
    asked: u32,
    /// How many requests there are in all, once clients have stopped.
    total: &'a AtomicU64,
    /// How many replicas have executed them, and whether this one is counted.
    done: &'a AtomicU64,
    is_done: bool,
    /// For each replica what it misses.
    behind: &'a [Mutex<Missing>; 3],
    /// When they began, in nanoseconds, and how many requests had been executed a second later and
    /// at the end.
    begun: Option<u64>,
    counts: [u64; 2],
}

impl Host<'_> {
    /// Replicas tell each other of the log as they like: here in memory.
    fn catch_up(&mut self) {
        const POISON: &str = "no thread panics while it holds the lock";
        if self.me > 0 {
            let mut own = self.behind[self.me].lock().expect(POISON);
            if let Some(state) = own.state.take() {
                self.replica.restore(&state).expect("another replica has written it");
            }
            own.slots.drain(..).for_each(|(slot, batch)| self.replica.learn(slot, batch));
            if self.replica.is_behind() {
                own.from = Some(self.replica.applied());
            }
            return;
        }
        for other in &self.behind[1..] {
            let mut other = other.lock().expect(POISON);
            if let Some(slot) = other.from.take() {
                match self.replica.log_from(slot) {
                    Some(log) => {
                        let batches =
                            log.map(|bytes| Batch::from_bytes(bytes).expect("it was one"));
                        other.slots = (slot..).zip(batches).take(4 * WINDOW as usize).collect();
                    }
                    None => other.state = Some(self.replica.snapshot()),
                }
            }
        }
    }
}

impl App<SlotVoting<Batch>> for Host<'_> {
    fn join(&mut self, slot: InstanceId) -> Join<SlotVoting<Batch>> {
        self.replica.join(slot)
    }
    fn decided(&mut self, slot: InstanceId, outputs: &SlotVoting<Batch>, told_by: Option<Pid>) {
        self.replica.decided(slot, outputs, told_by);
    }
}

impl Service<SlotVoting<Batch>> for Host<'_> {
    fn turn(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) -> bool {
        self.replica.set_clock(unix_time());
        if !self.idle.is_empty() && !node.is_gathering() {
            let since = now - *self.begun.get_or_insert(now);
            // The first second is to get warm.
            let executed = self.replica.machine().0;
            self.counts = [if since < 1_000_000_000 { executed } else { self.counts[0] }, executed];
            if since >= (SECONDS + 1) * 1_000_000_000 {
                self.total.store(executed + self.replica.open(), Relaxed);
                self.idle.clear();
            }
            for _ in 0..TOGETHER.min(self.idle.len()) {
                let client = self.idle.pop().expect("there are so many");
                self.asked = self.asked.wrapping_add(1);
                let mut request = [0; REQUEST];
                request[..4].copy_from_slice(&client.to_be_bytes());
                request[4..8].copy_from_slice(&self.asked.to_be_bytes());
                self.replica.submit(client, &request);
            }
        }
        self.catch_up();
        self.replica.turn(node, now, PATIENCE);
        if !self.is_done && self.replica.machine().0 == self.total.load(Relaxed) {
            self.is_done = true;
            self.done.fetch_add(1, Relaxed);
            // The others are to know what was decided last.
            node.hurry();
        }
        self.done.load(Relaxed) < 3
    }
    fn answer(&mut self, _: &mut Clients) {
        let (goes_on, idle) = (self.total.load(Relaxed) == u64::MAX, &mut self.idle);
        self.replica.answers(|answered, _| {
            idle.extend(answered.iter().filter(|_| goes_on).map(|answered| answered.session))
        });
    }
    fn patience(&self) -> Duration {
        if self.idle.is_empty() { Duration::from_millis(10) } else { Duration::ZERO }
    }
}

fn main() -> Result<(), Box<dyn std::error::Error>> {
    // No client comes from elsewhere, so the second address of each replica is not used.
    let addresses = reserve_addresses(3)?;
    let cluster =
        &Cluster::parse("workload", &Members::first(&addresses, &addresses).cluster_file(TIMEOUT))?;
    let behind = &Default::default();
    let (total, done) = (&AtomicU64::new(u64::MAX), &AtomicU64::new(0));
    let run = |me: usize| {
        let replica = Replica::new(Pid::new(me), 3, me as u64, Fold::default());
        let idle = (0..if me == 0 { CLIENTS } else { 0 }).collect();
        let mut host = Host {
            me,
            replica,
            idle,
            asked: 0,
            total,
            done,
            is_done: false,
            behind,
            begun: None,
            counts: [0; 2],
        };
        let slots = 4 * WINDOW as usize;
        let options = ServeOptions {
            linger: SHORTEST_SLEEP,
            max_instances: slots,
            max_finished: slots,
            ..ServeOptions::new(heardof_core::trace::fingerprint::<SlotVoting<Batch>>("workload"))
        };
        serve(cluster, Pid::new(me), &options, &mut host)
            .map(|_| (host.counts, [host.replica.machine().0, host.replica.machine().1]))
    };
    let ends = thread::scope(|scope| {
        let replicas: Vec<_> = (0..3).map(|me| scope.spawn(move || run(me))).collect();
        replicas
            .into_iter()
            .map(|replica| replica.join().expect("it does not panic"))
            .collect::<Result<Vec<_>, _>>()
    })?;
    let ([before, after], state) = ends[0];
    assert!(ends.iter().all(|(_, other)| *other == state), "all replicas have executed the same");
    println!(
        "{} requests a second; all replicas agree on {}",
        (after - before) / SECONDS,
        state[0]
    );
    Ok(())
}

//! Compares a proved object with the same state in plain Rust. One replica without a disk executes
//! the commands, so that neither the network nor a sync hides the difference.
//!
//! `cargo run --release -p heardof-log -F examples --example object`

#![expect(unreachable_pub, reason = "`#[pure]` writes public items")]

use heardof::objects::*;
use heardof::prelude::*;
use heardof_core::ir::objects::claims::describe;
use heardof_log::{Builder, Config, Entry, Log, Named, Proved};
use heardof_node::proof::{Record, Records};
use serde::{Deserialize, Serialize};
use std::error::Error;
use std::time::Duration;

const ROUNDS: usize = 15;
const BATCHES: u64 = 200;
const BATCH: u64 = 2000;

#[derive(Data, Serialize, Deserialize)]
enum Op {
    Acquire { name: u8, owner: u64, millis: u64 },
    Release { name: u8, owner: u64 },
}

#[derive(Data, Serialize, Deserialize)]
struct Lease {
    owner: u64,
    end: u64,
}

#[derive(Data, Default)]
struct Locks {
    now: u64,
    tokens: u64,
    leases: Map<u8, Lease>,
}

#[pure]
impl Sequential<Op, Option<u64>> for Locks {
    fn advance(&mut self, now: u64) {
        self.now = now;
    }

    fn apply(&mut self, operation: &Op) -> Option<u64> {
        match *operation {
            Op::Acquire { name, owner, millis }
                if self.leases.get(&name).is_none_or(|lease| lease.end <= self.now) =>
            {
                self.leases.insert(name, Lease { owner, end: self.now + millis });
                self.tokens += 1;
            }
            Op::Release { name, owner }
                if self.leases.get(&name).is_some_and(|lease| lease.owner == owner) =>
            {
                self.leases.remove(&name);
            }
            _ => return None,
        }
        Some(self.tokens)
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Plain {
    tokens: u64,
    leases: std::collections::BTreeMap<u8, Lease>,
}

impl heardof_log::State for Plain {
    type Command = Op;
    type Answer = Option<u64>;

    fn apply(&mut self, operation: Op, entry: &Entry) -> Option<u64> {
        let now = entry.time.as_millis() as u64;
        match operation {
            Op::Acquire { name, owner, millis }
                if self.leases.get(&name).is_none_or(|lease| lease.end <= now) =>
            {
                self.leases.insert(name, Lease { owner, end: now + millis });
                self.tokens += 1;
            }
            Op::Release { name, owner }
                if self.leases.get(&name).is_some_and(|lease| lease.owner == owner) =>
            {
                self.leases.remove(&name);
            }
            _ => return None,
        }
        Some(self.tokens)
    }
}

/// The record of a successful proof, so that the measurement needs no solver.
fn record() -> Result<String, Box<dyn Error>> {
    let algorithm = describe::<Locks, Op, Option<u64>>()?;
    let mut record = Record::new(&algorithm, "heardof prove object.rs --record".into());
    record.proved = algorithm.specs.iter().map(|spec| spec.name.clone()).collect();

    let mut records = Records::default();
    records.insert(record);
    Ok(records.to_string())
}

fn open<S: heardof_log::State>(state: S) -> Result<Log<S>, Box<dyn Error>> {
    let addresses = heardof_net::reserve_addresses(2)?.leak();
    let config = Config::new(0, vec![addresses[0]], vec![addresses[1]]);
    Ok(Builder::new(config).in_memory().new_cluster().open(state).wait()?)
}

fn measure<S: heardof_log::State>(log: &Log<S>, wrap: impl Fn(Op) -> S::Command) -> Duration {
    let operation = |k: u64| match (k / 2 % 16) as u8 {
        name if k.is_multiple_of(2) => Op::Acquire { name, owner: k, millis: 10_000 },
        name => Op::Release { name, owner: k - 1 },
    };

    let began = heardof_net::steady_time();
    for _ in 0..BATCHES {
        for answer in log.propose_all((0..BATCH).map(operation).map(&wrap)) {
            answer.wait().expect("the replica runs");
        }
    }
    Duration::from_nanos(heardof_net::steady_time() - began)
}

fn main() -> Result<(), Box<dyn Error>> {
    let plain = open(Plain::default())?;
    let proved = open(Proved::<Locks, Op, Option<u64>>::new(record()?.as_bytes())?)?;

    let mut best = [Duration::MAX; 2];
    for _ in 0..ROUNDS {
        best[0] = best[0].min(measure(&plain, |operation| operation));
        best[1] = best[1].min(measure(&proved, Named));
    }

    let [plain, proved] = best.map(|time| time.as_nanos() as f64 / (BATCHES * BATCH) as f64);
    println!("plain {plain:.0} ns, proved {proved:.0} ns for each command: {:.2}", proved / plain);
    Ok(())
}

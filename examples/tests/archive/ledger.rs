//! A ledger on three replicas of release 0.1.1, which were not closed. It has 208 commands and two
//! that panicked. The snapshots have the commands of version 1, and the journals those of
//! version 2.

#![expect(clippy::disallowed_types, reason = "users store collections with a random order")]

use super::cluster::{Cluster, SECRET, close_all, expect_final_formats};
use super::{wait, wait_all};
use heardof_log::admin::{Access, Admin};
use heardof_log::{Config, Entry, Log, SharedThread, State};
use heardof_test_support::Sample;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, HashMap};
use std::time::Duration;

#[derive(Clone, Default, PartialEq, Debug, Serialize, Deserialize)]
struct Ledger {
    accounts: BTreeMap<String, u128>,
    notes: HashMap<u32, String>,
    rate: Option<f64>,
    commands: u64,
    last: Duration,
}

#[derive(Serialize, Deserialize)]
enum Command {
    Deposit { to: String, amount: u128 },
    Transfer { from: String, to: String, amount: u128 },
    Note(u32, String),
    Rate(Option<f64>),
    Panic,
}

impl State for Ledger {
    type Command = Command;
    type Answer = Result<u64, String>;
    const VERSION: u16 = 2;
    fn apply(&mut self, command: Command, entry: &Entry) -> Self::Answer {
        (self.commands, self.last) = (self.commands + 1, entry.time);
        match command {
            Command::Deposit { to, amount } => *self.accounts.entry(to).or_default() += amount,
            Command::Transfer { from, to, amount } => {
                let source = self.accounts.get_mut(&from).ok_or("no such account")?;
                *source = source.checked_sub(amount).ok_or("too little")?;
                *self.accounts.entry(to).or_default() += amount;
            }
            Command::Note(key, text) => {
                _ = self.notes.insert(key, format!("v{} {text}", entry.version))
            }
            Command::Rate(rate) => self.rate = rate,
            Command::Panic => std::panic::resume_unwind(Box::new("on purpose")),
        }
        Ok(self.commands)
    }
}

#[track_caller]
fn assert_content(log: &Log<Ledger>, commands: u64) {
    let found = wait(log.read(Ledger::clone));
    let accounts = [("ann".into(), (1 << 101) - 10_100), ("bob".into(), 10_100)].into();
    let notes = [1, 2].map(|k| (k, format!("v{k} {}", "0123456789".repeat(20_000)))).into();
    let expected = Ledger { accounts, notes, rate: Some(0.5), commands, last: found.last };
    assert!(found == expected, "{} commands, and {:?}", found.commands, found.accounts);
    assert!(found.last.as_secs() > 1_700_000_000);
}

#[test]
#[ignore = "slow"]
fn a_log_of_0_1_1_without_a_charter_reopens() {
    let sample = Sample::unpack("0.1.1", "ledger");
    let cluster = Cluster::<()>::new(&sample, 3, |builder| builder).with_secret("");
    cluster.assert_undecided_votes(&[0, 1, 2]);
    assert_eq!(cluster.builder(0).inspect(sample.join("a")).unwrap().cluster, None);

    let reopen = |commands| {
        let logs = wait_all((0..3).map(|id| Log::open(cluster.config(id))));
        for log in &logs {
            expect_final_formats(log);
            assert_eq!(log.status().replicas, 3);
            assert_content(log, commands);
        }
        logs
    };
    let logs = reopen(208);
    assert_eq!(wait(logs[2].propose(Command::Rate(Some(0.5)))), Ok(209));
    close_all(&logs);
    let logs = reopen(209);

    let thread = Some(SharedThread::new().unwrap());
    let learner = Config { storage: None, thread, ..cluster.config(4) };
    let learner = wait(Log::follow(learner, cluster.contact()));
    assert_content(&learner, 209);
    wait(learner.close());

    let joined = wait(Log::join(cluster.config(3), cluster.contact()));
    assert_content(&joined, 209);
    let admin = Admin::new(&Access::of(SECRET, None).unwrap(), cluster.contact());
    assert_eq!(admin.remove("d").unwrap().list.len(), 3);
    assert_content(&logs[0], 209);
    wait(joined.close());

    // Recovery then reads a snapshot that this release wrote from the earlier data.
    logs[0].snapshot().wait().unwrap();
    close_all(&logs);
    assert!(logs[0].propose(Command::Rate(None)).wait().unwrap_err().is_not_executed());

    Log::recover(&cluster.config(0), Ledger::default()).unwrap();
    let alone = wait(Log::open_with(cluster.config(0), Ledger::default()));
    assert_content(&alone, 209);
    wait(alone.close());
}

//! Whether a large state stops the votes: `large_state NEW-DIRECTORY 10000000`.
//!
//! Three members with so many entries in a `HashMap` run in this program, and each has a client
//! that writes every millisecond. For each step it prints how often the leader has changed, and the
//! longest wait of a write at a follower that the step does not address. It fails after a change.

use heardof_log::{Builder, Config, Entry, Log, State};
use heardof_net::{reserve_addresses, unix_time};
use heardof_test_support::deliberate_delay;
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::time::Duration;

type Result<T = ()> = std::result::Result<T, Box<dyn std::error::Error>>;

const MEMBERS: usize = 3;
const ENTRIES_PER_COMMAND: u64 = 10_000;
const PAUSE: Duration = Duration::from_millis(1);
const PANIC: &str = "the benchmark asks for this panic";
const COMPARE_EVERY: Duration = Duration::from_secs(30);

#[expect(clippy::disallowed_types, reason = "applications use this map")]
type Map = std::collections::HashMap<u64, u64>;

#[derive(Clone, Default, Serialize, Deserialize)]
struct Table(Map);

#[derive(Serialize, Deserialize)]
enum Command {
    Fill { first: u64 },
    Add { key: u64 },
    Panic,
}

impl State for Table {
    type Command = Command;
    type Answer = ();

    fn apply(&mut self, command: Command, _: &Entry) {
        match command {
            Command::Fill { first } => {
                self.0.extend((first..first + ENTRIES_PER_COMMAND).map(|key| (key, key)));
            }
            Command::Add { key } => *self.0.entry(key).or_default() += 1,
            Command::Panic => std::panic::panic_any(PANIC),
        }
    }
}

struct Member {
    builder: Builder,
    log: Log<Table>,
    /// In milliseconds, since it was last taken.
    longest_wait: Arc<AtomicU64>,
}

impl Member {
    /// Its client writes until the log is closed.
    fn with_client(builder: Builder, log: Log<Table>) -> Member {
        let member = Member { builder, log: log.clone(), longest_wait: Arc::default() };
        let longest_wait = member.longest_wait.clone();

        std::thread::spawn(move || {
            for key in (0..ENTRIES_PER_COMMAND).cycle() {
                let began = unix_time();
                if let Err(heardof_log::Error::Closed) = log.propose(Command::Add { key }).wait() {
                    return;
                }
                longest_wait.fetch_max(unix_time().saturating_sub(began), SeqCst);
                deliberate_delay(PAUSE);
            }
        });
        member
    }

    fn leader_changes(&self) -> u64 {
        self.log.metrics().get("leader_changes_total").expect("a handle has this metric")
    }

    fn restart(&mut self) -> Result {
        self.log.close().wait()?;
        let log = self.builder.clone().open(Table::default()).wait()?;
        while !log.status().health.is_ready {
            deliberate_delay(PAUSE);
        }

        *self = Member::with_client(self.builder.clone(), log);
        Ok(())
    }
}

/// Runs a step on the leader and one follower, and watches the other one. Returns the number of
/// changes.
fn measure(
    name: &str,
    members: &mut [Member; MEMBERS],
    step: impl FnOnce(&Log<Table>, &mut Member) -> Result,
) -> Result<u64> {
    members.sort_by_key(|member| !member.log.status().leads);
    let [leader, follower, observer] = members;
    let before = observer.leader_changes();
    observer.longest_wait.store(0, SeqCst);

    let began = unix_time();
    step(&leader.log, follower)?;
    let took = unix_time().saturating_sub(began);

    // The write that has waited longest may be the last to return.
    observer.log.propose(Command::Add { key: 0 }).wait()?;
    deliberate_delay(Duration::from_millis(500));
    let changes = observer.leader_changes() - before;
    println!("| {name} | {took} | {changes} | {} |", observer.longest_wait.load(SeqCst));
    Ok(changes)
}

fn open(directory: &Path) -> Result<[Member; MEMBERS]> {
    let addresses = reserve_addresses(2 * MEMBERS)?.leak();
    let (peers, clients) = addresses.split_at(MEMBERS);
    let builders: [Builder; MEMBERS] = std::array::from_fn(|me| {
        Builder::new(Config {
            storage: Some(directory.join(me.to_string())),
            compare_every: COMPARE_EVERY,
            ..Config::new(me, peers.to_vec(), clients.to_vec())
        })
        .new_cluster()
    });

    let opening = builders.map(|builder| (builder.clone().open(Table::default()), builder));
    let [a, b, c] =
        opening.map(|(log, builder)| log.wait().map(|it| Member::with_client(builder, it)));
    Ok([a?, b?, c?])
}

fn main() -> Result {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let [directory, entries] = &words[..] else {
        return Err("expected NEW-DIRECTORY ENTRIES".into());
    };
    let entries: u64 = entries.parse()?;
    std::fs::create_dir(directory)?;

    // The deliberate panic would break the table.
    let report = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        if panic.payload_as_str() != Some(PANIC) {
            report(panic);
        }
    }));
    let members = &mut open(Path::new(directory))?;

    println!("| step | ms | changes of the leader | longest wait at another replica, ms |");
    println!("|---|---|---|---|");
    let mut changes = measure("the map grows", members, |leader, _| {
        let mut firsts = (0..entries).step_by(ENTRIES_PER_COMMAND as usize);
        Ok(firsts.try_for_each(|first| leader.propose(Command::Fill { first }).wait())?)
    })?;
    changes += measure("three calls of `read_snapshot`", members, |leader, _| {
        Ok((0..3).try_for_each(|_| leader.read_snapshot().wait().map(drop))?)
    })?;
    changes +=
        measure("a snapshot", members, |leader, _| Ok(leader.snapshot().wait().map(drop)?))?;
    changes += measure("a comparison", members, |leader, _| {
        let slot = leader.status().applied;
        while leader.status().health.verified < Some(slot) {
            deliberate_delay(PAUSE);
        }
        Ok(())
    })?;
    changes += measure("a command panics", members, |leader, _| {
        let refused = leader.propose(Command::Panic).wait().err();
        Ok(refused.map(drop).ok_or("the command has not panicked")?)
    })?;
    changes += measure("a follower restarts", members, |_, follower| follower.restart())?;

    if changes > 0 { Err("the leader has changed".into()) } else { Ok(()) }
}

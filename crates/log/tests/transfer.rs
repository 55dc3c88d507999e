//! A member joins a cluster that writes more during the transfer than it retains in memory.
//!
//! `STATE_MB=1000 WRITTEN_MB=500 RETAINED_MB=64 cargo test --release -p heardof-log --test all --
//! --ignored --nocapture transfer::a_joiner_gets` has the default settings.

use crate::cluster::{configs, consenting};
use crate::members::folder;
use heardof_log::{Commit, Config, DiskSnapshot, DiskState, Entry, Log, OnDisk, Pending};
use heardof_log::{Start, StorageError};
use heardof_test_support::{deliberate_delay, wait_until};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io::{self, Write};
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

const MB: u64 = 1 << 20;
const COMMAND_BYTES: u64 = 32 << 10;

type Fallible<T = ()> = Result<T, StorageError>;

fn megabytes(name: &str, default: u64) -> u64 {
    MB * std::env::var(name).map_or(default, |text| text.parse().expect("it is a number"))
}

#[derive(Default)]
struct Scene {
    state_bytes: u64,
    /// A transfer is slowed so that this much is written meanwhile.
    overlap: u64,
    written: AtomicU64,
    transfers: AtomicU64,
    events: Mutex<Vec<String>>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Content {
    index: u64,
    bytes: u64,
    records: BTreeMap<String, Vec<u8>>,
}

/// It sums the lengths of its commands. Its snapshot is padded.
struct Store {
    scene: Arc<Scene>,
    delay: Duration,
    committed: Content,
    bytes: u64,
}

struct Incoming {
    scene: Arc<Scene>,
    written_before: u64,
    received: u64,
    start: Vec<u8>,
}

impl Write for Incoming {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.received < MB {
            self.start.extend_from_slice(bytes);
        }
        self.received += bytes.len() as u64;

        let Scene { state_bytes, overlap, written, .. } = &*self.scene;
        let due = self.written_before + self.received * (overlap / MB) / (state_bytes / MB);
        wait_until("the writers go on", || written.load(SeqCst) >= due);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl DiskState for Store {
    type Command = String;
    type Answer = ();
    type Incoming = Incoming;

    fn apply(&mut self, command: String, _: &Entry) -> Fallible {
        deliberate_delay(self.delay);
        self.bytes += command.len() as u64;
        Ok(())
    }

    fn commit(&mut self, commit: &Commit) -> Fallible {
        self.committed.index = commit.index;
        self.committed.bytes = self.bytes;
        for (key, value) in commit.records.clone() {
            self.committed.records.remove(&key);
            self.committed.records.extend(value.map(|value| (key, value)));
        }
        Ok(())
    }

    fn sync(&mut self) -> Fallible<u64> {
        Ok(self.committed.index)
    }

    fn records(&self) -> Fallible<Vec<(String, Vec<u8>)>> {
        Ok(self.committed.records.clone().into_iter().collect())
    }

    fn snapshot(&self) -> Fallible<DiskSnapshot> {
        let content = rmp_serde::to_vec(&self.committed)?;
        let pieces = self.scene.state_bytes / MB;
        Ok(Box::new(move |out| {
            out.write_all(&content)?;
            let padding = vec![0; MB as usize];
            Ok((0..pieces).try_for_each(|_| out.write_all(&padding))?)
        }))
    }

    fn receive(&self) -> Fallible<Incoming> {
        self.scene.transfers.fetch_add(1, SeqCst);
        let written_before = self.scene.written.load(SeqCst);
        Ok(Incoming { scene: self.scene.clone(), written_before, received: 0, start: vec![] })
    }

    fn install(&mut self, snapshot: Incoming) -> Fallible {
        let written = self.scene.written.load(SeqCst) - snapshot.written_before;
        println!(
            "{} MB have arrived while {} MB were written",
            snapshot.received / MB,
            written / MB
        );
        self.committed = rmp_serde::from_read(&snapshot.start[..])?;
        self.bytes = self.committed.bytes;

        // The others take the replica for silent, as during the check of a large database.
        deliberate_delay(self.delay * 200);
        Ok(())
    }
}

/// Writes until a joiner that takes `delay` for each command is a member. Returns all events.
fn join_under_load(name: &str, delay: Duration) -> Fallible<Vec<String>> {
    let folder = folder(name);
    let retained = megabytes("RETAINED_MB", 16);
    // The default share does not slow these writers enough for a slow joiner.
    let share = if delay.is_zero() { 20 } else { 90 };
    let scene = Arc::new(Scene {
        state_bytes: megabytes("STATE_MB", 8),
        overlap: megabytes("WRITTEN_MB", 40),
        ..Scene::default()
    });
    let open = |config: Config, start, delay| {
        let label = format!("{}-{}", config.client_addresses.len(), config.me);
        let storage = Some(folder.join(&label));
        let store = Store { scene: scene.clone(), delay, committed: Content::default(), bytes: 0 };
        let scene = scene.clone();
        consenting(Config { storage, ..config })
            .retain_log(retained as usize)
            .transfer_share(share)
            .on_event(move |it| {
                // A failure shows what each replica did.
                println!("{label}: {it:?}");
                scene.events.lock().expect("no holder panics").push(it.event.into())
            })
            .start(start)
            .open(OnDisk::new(store))
    };

    let founders = configs(3);
    let opening = founders.iter().map(|config| open(config.clone(), Start::Member, Duration::ZERO));
    let logs = Vec::from_iter(opening).into_iter().map(Pending::wait);
    let logs = logs.collect::<Result<Vec<_>, _>>()?;
    let write = || {
        let command = "x".repeat(COMMAND_BYTES as usize);
        let pending = Vec::from_iter((0..6).map(|k| logs[k % 3].propose(command.clone())));
        pending.into_iter().for_each(|each| each.wait().expect("it is executed"));
        scene.written.fetch_add(6 * COMMAND_BYTES, SeqCst)
    };
    while write() < retained + 4 * MB {}

    let contact = founders[0].client_addresses[0].clone();
    let joining = open(configs(1).remove(0), Start::Join(contact), delay);
    let joining = std::thread::spawn(move || joining.wait());
    // With so little retained, a member that pauses for a second rightly needs the state again. So
    // the writes end when the joiner is added, or when a slow one asks for that.
    let last_event = String::from(if delay.is_zero() { "members" } else { "joins" });
    let has_ended = || scene.events.lock().expect("no holder panics").contains(&last_event);
    while !joining.is_finished() && !has_ended() {
        write();
        // The share leaves the writers a tenth of their speed, which on a fast machine would still
        // be more than a slow joiner applies.
        deliberate_delay(delay);
        assert!(scene.transfers.load(SeqCst) <= 1, "the transfer begins again");
    }

    let joiner = joining.join().expect("it only waits")?;
    let bytes = joiner.read(|store| store.bytes).timeout(Duration::from_secs(300)).wait()?;
    assert_eq!(bytes, scene.written.load(SeqCst));
    assert!(scene.transfers.load(SeqCst) >= 1);
    println!("it has joined after {} MB", bytes / MB);

    Vec::from_iter(logs.iter().chain([&joiner]).map(Log::close))
        .into_iter()
        .try_for_each(Pending::wait)?;
    let _ = std::fs::remove_dir_all(&folder);
    Ok(scene.events.lock().expect("no holder panics").clone())
}

#[test]
#[ignore = "slow"]
fn a_joiner_gets_the_state_once_however_much_is_written() -> Fallible {
    let events = join_under_load("busy-transfer", Duration::ZERO)?;
    assert!(!events.contains(&"copy_abandoned".into()));
    Ok(())
}

#[test]
#[ignore = "slow"]
fn the_writers_wait_for_a_slow_joiner() -> Fallible {
    let events = join_under_load("slow-joiner", Duration::from_millis(8))?;
    assert!(events.iter().filter(|event| *event == "paced").count() >= 3);
    Ok(())
}

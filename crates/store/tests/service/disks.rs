//! Disks without room, and what is found on them: a replica without a network, whose slots this
//! process decides.

use crate::cluster::folder;
use heardof_algorithms::SlotVoting;
use heardof_core::trace::fingerprint;
use heardof_core::value::digest_bytes;
use heardof_core::{Phase, Pid};
use heardof_log::StateMachine;
use heardof_log::internal::{Batch, Disk, Replica, put_command};
use heardof_node::App;
use heardof_node::storage::Owner;
use heardof_store::Store;
use heardof_store::put_request;
use heardof_test_support::{not_tested, wait_until};
use std::fs::File;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

const MS: u64 = 1_000_000;

fn owner() -> Owner {
    Owner { cluster: 1, fingerprint: 2, process: Pid::new(0) }
}

/// A folder with little room, which goes with the test.
struct Small(PathBuf);

impl Small {
    /// Making one needs root.
    fn new(name: &str, size: &str) -> Option<Small> {
        let small = Small(folder(name));
        let mut mount = Command::new("mount");
        mount
            .args(["-t", "tmpfs", "-o", &format!("size={size}"), "none"])
            .arg(&small.0)
            .stderr(Stdio::null());
        if mount.status().is_ok_and(|status| status.success()) {
            return Some(small);
        }
        not_tested("mounting a tmpfs needs root");
        None
    }

    /// Takes the last byte with a file of this name.
    fn fill(&self, name: &str) -> PathBuf {
        let path = self.0.join(name);
        let mut file = File::create(&path).expect("there is room for a name");
        while file.write_all(&[1; 4096]).is_ok() {}
        path
    }
}

impl Drop for Small {
    fn drop(&mut self) {
        // There may be nothing to undo.
        let _ = Command::new("umount").arg(&self.0).stderr(Stdio::null()).status();
    }
}

/// A slot that sets one of eight keys.
fn batch(slot: u64) -> Batch {
    let (key, value) = (slot % 8, vec![b'a' + (slot % 23) as u8; 30_000]);
    let request = [
        format!("*3\r\n$3\r\nSET\r\n$1\r\n{key}\r\n${}\r\n", value.len()).as_bytes(),
        &value,
        b"\r\n",
    ]
    .concat();
    let mut records = vec![];
    put_command(&mut records, 0, 1 + slot as u32, &request);
    Batch::new(7, slot, None, 0, &records)
}

struct Host {
    disk: Disk,
    replica: Replica<Store>,
    now: u64,
}

impl Host {
    fn start(folder: &Path) -> Host {
        let (mut disk, past) = Disk::open(folder, owner()).expect("it can be read");
        let mut replica =
            Replica::recovered(Pid::new(0), 1, 9, Store::default(), past).expect("its own state");
        disk.begin(&mut replica).expect("it can be written");
        Host { disk, replica, now: 0 }
    }

    /// Votes in a slot.
    fn votes(&mut self, slot: u64) {
        let state = SlotVoting {
            x: batch(slot),
            ts: Some(Phase::new(0)),
            vote: None,
            ready: false,
            decision: None,
        };
        self.replica.keep(slot, 2, &state);
    }

    /// Syncs a millisecond later. Returns whether that makes the vote in this slot durable.
    fn sync(&mut self, slot: u64) -> bool {
        self.now += MS;
        self.disk.sync(&mut self.replica, self.now).expect("it works").contains(&(slot, 2))
    }

    /// These slots are voted for and decided.
    fn goes_on(&mut self, slots: std::ops::Range<u64>) {
        for slot in slots {
            self.votes(slot);
            wait_until(&format!("the vote in slot {slot} is durable"), || self.sync(slot));
            self.replica.learn(slot, batch(slot));
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_small_disk_does_not_fill_with_journals() {
    let Some(small) = Small::new("small", "70m") else { return };
    // Four times as many bytes as there is room for.
    let slots = (280 << 20) / 30_000;
    let mut host = Host::start(&small.0);
    host.goes_on(0..slots);
    let Host { disk, replica: before, .. } = host;
    drop(disk);
    let mut host = Host::start(&small.0);
    assert!(
        host.replica.applied() + 1 >= slots,
        "{} of {slots} slots are there",
        host.replica.applied()
    );
    host.replica.learn(slots - 1, batch(slots - 1));
    assert!(host.replica.machine() == before.machine(), "it has the state of before");
    host.goes_on(slots..slots + 100);
}

#[test]
#[ignore = "slow"]
fn journals_that_reach_the_last_byte_are_replaced_by_a_snapshot() {
    let Some(small) = Small::new("last-byte", "40m") else { return };
    let mut host = Host::start(&small.0);
    host.goes_on(0..100);
    small.fill("other");
    // More than the whole disk.
    host.goes_on(100..2300);
    let Host { disk, replica: before, .. } = host;
    drop(disk);
    let mut host = Host::start(&small.0);
    host.replica.learn(2299, batch(2299));
    assert!(host.replica.machine() == before.machine(), "it has the state of before");
}

/// Removes the filler from the journals. A start would gain that space.
fn cut_journals(folder: &std::path::Path) {
    for entry in std::fs::read_dir(folder).expect("it is a folder").flatten() {
        if entry.file_name().to_string_lossy().starts_with("journal.") {
            let mut bytes = std::fs::read(entry.path()).expect("it is readable");
            let used = bytes.iter().rposition(|byte| Some(byte) != bytes.last()).unwrap_or(0);

            bytes.truncate((used + 1024).next_multiple_of(4096));
            std::fs::write(entry.path(), bytes).expect("it is writable");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_replica_starts_on_a_full_disk_and_waits_for_room() {
    let Some(small) = Small::new("full-at-start", "40m") else { return };
    let mut host = Host::start(&small.0);
    host.goes_on(0..100);
    drop(host);
    std::fs::remove_file(small.0.join("reserve")).expect("it has a reserve");
    cut_journals(&small.0);
    let other = small.fill("other");
    let mut host = Host::start(&small.0);
    assert!(host.replica.applied() >= 99);
    host.replica.learn(99, batch(99));
    host.votes(100);
    assert!(!(0..50).any(|_| host.sync(100)), "there is no room");
    std::fs::remove_file(other).expect("it is there");
    wait_until("there is room again", || host.sync(100));
    host.replica.learn(100, batch(100));
    host.goes_on(101..200);
}

#[test]
fn what_was_not_written_to_its_end_is_removed() {
    let folder = folder("new");
    Host::start(&folder).goes_on(0..3);
    for name in ["new.3", "new.17"] {
        std::fs::write(folder.join(name), [1; 1000]).expect("there is room");
    }
    let host = Host::start(&folder);
    assert!(
        host.replica.applied() >= 2
            && !folder.join("new.3").exists()
            && !folder.join("new.17").exists()
    );
}

/// `testdata/log3` was written by a replica at 127.0.0.1:7100 whose log was of version 3 and that
/// was killed twice, without the zeros at the end of its journal.
#[test]
fn a_log_of_an_earlier_release_opens_whole() {
    let folder = folder("log3");
    for name in ["snapshot.1", "journal.1"] {
        let from = Path::new(env!("CARGO_MANIFEST_DIR")).join("testdata/log3").join(name);
        std::fs::copy(from, folder.join(name)).expect("there is room");
    }
    let cluster = digest_bytes(b"127.0.0.1:7100");
    let (_disk, past) = Disk::open(
        &folder,
        Owner { cluster, fingerprint: fingerprint::<SlotVoting<Batch>>("log 3"), ..owner() },
    )
    .expect("it is understood");
    let replica = Replica::recovered(Pid::new(0), 1, 9, Store::default(), past)
        .expect("it is a state of the store");
    let mut store = replica.machine().clone();
    for (request, expected) in [
        ("GET greeting", "$5\r\nhello\r\n"),
        ("LRANGE list 0 -1", "*2\r\n$3\r\none\r\n$3\r\ntwo\r\n"),
        ("HGET hash field", "$5\r\nvalue\r\n"),
        ("SISMEMBER set member", ":1\r\n"),
        ("GET later", "$5\r\nthere\r\n"),
        ("GET counter", "$2\r\n42\r\n"),
        ("LOCK printer worker", ":1\r\n"),
        ("DBSIZE", ":6\r\n"),
    ] {
        let (mut command, mut answer) = (vec![], vec![]);
        put_request(&mut command, &request.split(' ').map(str::as_bytes).collect::<Vec<_>>());
        store.apply(&command, &mut answer);
        assert_eq!(String::from_utf8_lossy(&answer), expected, "{request}");
    }
}

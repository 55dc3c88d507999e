//! The space that a data directory takes.

use crate::cluster::{Command, Counters, add, consenting, open};
use crate::members::{folder, with_disks};
use heardof_log::{Answers, Entry, State};
use heardof_test_support::{deliberate_delay, wait_until};
use serde::{Deserialize, Serialize};
use std::path::Path;
use std::time::Duration;

const MB: u64 = 1 << 20;

/// The lengths of the files whose names begin with this.
fn lengths(directory: &Path, prefix: &str) -> impl Iterator<Item = u64> {
    let files = std::fs::read_dir(directory).expect("it exists").flatten();
    let named = files.filter(move |file| file.file_name().to_string_lossy().starts_with(prefix));
    // The replica may have removed a file meanwhile.
    named.flat_map(|file| file.metadata()).map(|file| file.len())
}

#[test]
fn an_idle_log_stays_small_through_restarts_and_snapshots() {
    let folder = folder("space-idle");
    let configs = with_disks(1, &folder);
    for count in 1..=3 {
        let log = open(&configs).remove(0);
        assert_eq!(add(&log, "a", 1), Ok(count));
        log.snapshot().wait().expect("there is room");
        log.close().wait().expect("it ends");

        let bytes: u64 = lengths(&folder.join("0"), "").sum();
        assert!(bytes < 7 * MB, "{bytes} bytes after start {count}");
    }
}

#[test]
#[ignore = "slow"]
fn a_busy_log_soon_has_large_journals() {
    let folder = folder("space-busy");
    let log = open(&with_disks(1, &folder)).remove(0);
    let write = || log.propose(Command::Text("x".repeat(20_000))).wait().expect("it is executed");
    while write() < 7 * MB {}

    // It is prepared in the background, and begins with a write.
    wait_until("a journal has the full size", || {
        write();
        lengths(&folder.join("0"), "journal.").any(|length| length >= 32 * MB)
    });
    assert!(lengths(&folder.join("0"), "journal.").count() <= 3);
    log.close().wait().expect("it ends");
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Sluggish(u64);

impl State for Sluggish {
    type Command = ();
    type Answer = ();
    const ANSWERS: Answers<()> = Answers::KEPT;

    fn apply(&mut self, (): (), _: &Entry) {
        deliberate_delay(Duration::from_millis(100));
        self.0 += 1;
    }
}

#[test]
#[ignore = "slow"]
fn slow_commands_make_a_snapshot_due_although_the_journal_is_short() {
    let folder = folder("space-slow");
    let builder = consenting(with_disks(1, &folder).remove(0));
    let log = builder.open(Sluggish::default()).wait().expect("it takes part");
    let write = || log.propose(()).wait().expect("it is executed");

    // The first journal has the number 0, and each snapshot begins another.
    wait_until("three journals are replaced", || {
        write();
        (3..9).any(|number| folder.join(format!("0/snapshot.{number}")).exists())
    });
    log.close().wait().expect("it ends");
}

#[test]
fn a_log_can_begin_with_a_large_journal() {
    let folder = folder("space-large");
    let builder = consenting(with_disks(1, &folder).remove(0)).large_journals();
    let log = builder.open(Counters::default()).wait().expect("it takes part");
    assert_eq!(Vec::from_iter(lengths(&folder.join("0"), "journal.")), [32 * MB]);
    log.close().wait().expect("it ends");
}

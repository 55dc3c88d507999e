//! Inspections and recoveries of real data directories, and what they refuse.

use crate::cluster::{Counters, add, consenting, open};
use crate::members::{folder, with_disks};
use heardof_algorithms::StableLog;
use heardof_log::{Batches, Builder, Config, Copies, Error, Log};
use heardof_test_support::wait_until;
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

fn directory(config: &Config) -> &Path {
    config.storage.as_deref().expect("it has a disk")
}

fn files(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let paths = fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path());
    paths.map(|path| (path.clone(), fs::read(path).unwrap())).collect()
}

fn copy(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for (path, bytes) in files(from) {
        fs::write(to.join(path.file_name().unwrap()), bytes).unwrap();
    }
}

fn close(logs: &[Log<Counters>]) {
    let closing: Vec<_> = logs.iter().map(Log::close).collect();
    closing.into_iter().for_each(|closing| closing.wait().unwrap());
}

/// Starts a single replica, adds to a counter, and stops it.
fn add_alone(config: &Config, amount: u64, takes_snapshot: bool) -> u64 {
    let logs = open(std::slice::from_ref(config));
    let count = add(&logs[0], "a", amount).unwrap();
    if takes_snapshot {
        logs[0].snapshot().wait().unwrap();
    }
    close(&logs);
    count
}

fn recover(builder: Builder, copies: &[&Path]) -> Result<u64, Error> {
    builder.recover_with(Copies::new(copies.iter().copied()), Counters::default())
}

#[test]
#[ignore = "slow"]
fn a_member_that_is_behind_keeps_what_the_others_have_committed() {
    let configs = with_disks(3, &folder("recover-behind"));
    let builder = |id: usize| consenting(configs[id].clone()).ordered_by::<StableLog<Batches>>();
    let logs = [0, 1, 2].map(|id| builder(id).open(Counters::default()));
    let logs = logs.map(|log| log.wait().unwrap());
    wait_until("the log switches", || logs[0].status().health.ordering() == "stable_log");
    let health = logs[0].status().health;

    close(&logs[..1]);
    assert_eq!(add(&logs[1], "a", 1), Ok(1));
    logs[1..].iter().for_each(|log| _ = log.snapshot().wait().unwrap());
    assert_eq!(add(&logs[2], "a", 1), Ok(2));

    let all = [0, 1, 2].map(|id| directory(&configs[id]));
    let in_use = recover(builder(0), &all).unwrap_err().to_string();
    assert!(in_use.contains("a replica runs in this directory"), "{in_use}");
    close(&logs[1..]);
    let before = files(all[1]);

    let [behind, ahead] = [0, 1].map(|id| builder(0).inspect(all[id]).unwrap());
    assert_eq!(ahead.member, Some(configs[1].peer_addresses[1].to_string()));
    assert_eq!((ahead.cluster, ahead.members.len()), (health.cluster, 3));
    assert_eq!(ahead.ordering_fingerprint, health.ordering_fingerprint());
    assert!(ahead.has_ordering && ahead.committed > behind.committed, "{behind}\n{ahead}");

    let lacking = consenting(configs[0].clone());
    let unknown = lacking.inspect(all[1]).unwrap();
    assert_eq!((unknown.has_ordering, unknown.committed), (false, None));
    assert!(recover(lacking, &all).unwrap_err().to_string().contains("this program lacks"));

    assert!(recover(builder(0), &all).ok() >= ahead.committed);
    assert_eq!(add_alone(&configs[0], 1, false), 3);
    assert!(files(all[1]) == before, "a copy is changed");
}

#[test]
#[ignore = "slow"]
fn other_clusters_and_histories_are_refused_before_anything_changes() {
    let folder = folder("recover-refusals");
    let own = with_disks(1, &folder).remove(0);
    let elsewhere = |name: &str| Config { storage: Some(folder.join(name)), ..own.clone() };
    add_alone(&own, 1, false);
    add_alone(&elsewhere("foreign"), 1, false);
    for name in ["old", "forked", "compacted"] {
        copy(directory(&own), &folder.join(name));
    }
    add_alone(&own, 2, false);
    add_alone(&elsewhere("forked"), 3, false);
    add_alone(&elsewhere("compacted"), 4, true);
    fs::create_dir(folder.join("empty")).unwrap();
    for (name, file) in [("diverged", "diverged"), ("unfinished", "restoring")] {
        copy(&folder.join("old"), &folder.join(name));
        fs::write(folder.join(name).join(file), "a reason").unwrap();
    }

    let before = files(directory(&own));
    for (name, expected) in [
        ("foreign", "belongs to another cluster"),
        ("forked", "The algorithm that orders the log may be wrong"),
        ("compacted", "another history"),
        ("diverged", "says: a reason"),
        ("unfinished", "has not finished"),
        ("empty", "found no journal"),
        ("missing", "missing: "),
    ] {
        let error = recover(consenting(own.clone()), &[&folder.join(name)]).expect_err(name);
        assert!(error.to_string().contains(expected), "{name}: {error}");
    }
    assert!(files(directory(&own)) == before, "a refused recovery changes the directory");

    recover(consenting(elsewhere("old")), &[directory(&own)]).unwrap();
    assert_eq!(add_alone(&elsewhere("old"), 0, false), 3);
}

//! Logs of release 0.1.6 with a state in memory: their founding state, the claims of directories, and
//! commands that have aborted the program.

use super::cluster::Cluster;
use super::{Events, copy, wait, wait_all};
use heardof_log::{Builder, Entry, Error, Log, State};
use heardof_test_support::{Sample, wait_until};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::Duration;

#[test]
#[ignore = "slow"]
fn the_founding_state_of_0_1_6_wins_and_a_changed_apply_is_refused() {
    let sample = Sample::unpack("0.1.6", "founding");
    let events = Events::default();
    let fresh = || {
        copy(&sample.join("a"), &sample.join("copy/a"));
        events.watch(alone(&sample.join("copy")))
    };

    for (state, is_other) in [(first(), false), (Book::default(), true)] {
        let log: Log<Book> = wait(fresh().open(state));
        assert_eq!(areas(&log), [1, 2, 3]);
        let shares = wait(log.read(|book| Vec::from_iter(book.shares.values().copied())));
        assert_eq!(shares, [(0.9, -1, true), (0.1, 7, false)]);
        assert_eq!(log.command_version(), Some(2));

        wait(log.close());
        assert_eq!(events.took("initial_state_ignored"), is_other);
    }

    let changed = fresh();
    assert!(matches!(changed.clone().open(first::<2>()).wait(), Err(Error::Failed(_))));

    let log = wait(changed.accept_changed_results().open(first::<2>()));
    assert_eq!(areas(&log), [1, 4, 6]);
    wait(log.close());
    assert!(events.took("results_changed"));
}

#[test]
#[ignore = "slow"]
fn a_directory_that_0_1_6_has_replaced_stops() {
    assert_old_copy_has_no_vote("claim", |old, _| {
        matches!(old.read_stale(|_| ()).wait(), Err(Error::Failed(_)))
    });
}

#[test]
#[ignore = "slow"]
fn an_older_copy_of_a_directory_of_0_1_6_is_noticed() {
    assert_old_copy_has_no_vote("witness", |_, events| events.took("older_copy"));
}

/// The commands were 2, 0, 3, 0 and 4, and each 0 has aborted the program. The log has no verdicts.
#[test]
#[ignore = "slow"]
fn commands_that_aborted_0_1_6_are_not_executed() {
    assert_no_zero(&Sample::unpack("0.1.6", "aborted"), 5);
}

/// The same after a third start, which has added the verdicts and a 5.
#[test]
#[ignore = "slow"]
fn verdicts_of_0_1_6_keep_commands_out_without_the_file_of_aborts() {
    let sample = Sample::unpack("0.1.6", "vouched");
    copy(&sample.join("a"), &sample.join("copy/a"));
    fs::remove_file(sample.join("copy/a/log/aborted")).unwrap();

    assert_no_zero(&sample.join("copy"), 6);
    assert_no_zero(&sample, 6);
}

/// The program that wrote the samples had the factor 1.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Book<const FACTOR: u64 = 1> {
    areas: Vec<u64>,
    shares: BTreeMap<String, (f64, i32, bool)>,
    last: Option<Change>,
}

#[derive(Clone, Serialize, Deserialize)]
enum Change {
    Add(u64),
    Share { owner: String, part: f64 },
}

impl<const FACTOR: u64> State for Book<FACTOR> {
    type Command = Change;
    type Answer = ();
    const VERSION: u16 = 2;

    fn required_version(change: &Change) -> u16 {
        if let Change::Add(_) = change { 1 } else { 2 }
    }

    fn apply(&mut self, change: Change, _: &Entry) {
        match self.last.insert(change).clone() {
            Change::Add(area) => self.areas.push(FACTOR * area),
            Change::Share { owner, part } => _ = self.shares.insert(owner, (part, -1, true)),
        }
    }
}

fn first<const FACTOR: u64>() -> Book<FACTOR> {
    Book { areas: vec![1], shares: [("Åsa".into(), (0.1, 7, false))].into(), last: None }
}

fn areas<const FACTOR: u64>(log: &Log<Book<FACTOR>>) -> Vec<u64> {
    wait(log.read_snapshot()).areas.clone()
}

fn cluster(directory: &Path, members: usize) -> Cluster {
    Cluster::new(directory, members, |builder| builder)
}

fn alone(directory: &Path) -> Builder {
    cluster(directory, 1).builder(0)
}

/// `old` is an earlier directory of `c`. It meets only `a`, which has a journal, and then only `b`,
/// which has a snapshot.
fn assert_old_copy_has_no_vote(name: &str, is_found: fn(&Log<Book>, &Events) -> bool) {
    let sample = Sample::unpack("0.1.6", name);
    let events = Events::default();
    let open = |cluster: &Cluster, id| events.watch(cluster.builder(id)).open(first::<1>());

    for (id, peer) in ["a", "b"].into_iter().enumerate() {
        let directory = sample.join(format!("with-{peer}"));
        copy(&sample.join("old"), &directory.join("c"));
        copy(&sample.join(peer), &directory.join(peer));
        let pair = cluster(&directory, 3);

        let old = wait(open(&pair, 2));
        assert_eq!(wait(old.read_stale(|book| book.areas.clone())).value, [1, 2, 3]);
        let other = wait(open(&pair, id));
        wait_until("the old copy is found", || is_found(&old, &events));
        assert!(other.submit(Change::Add(9)).timeout(Duration::from_secs(2)).wait().is_err());

        // A replica that has failed reports that again.
        let _ = old.close().wait();
        let _ = other.close().wait();
    }

    // The present directory of `c` votes at once.
    events.took("older_copy");
    let present = cluster(&sample, 3);
    for (id, last) in [(0, 5), (1, 6)] {
        let logs = wait_all([open(&present, id), open(&present, 2)]);
        wait(logs[0].propose(Change::Add(last)));
        assert_eq!(areas(&logs[1]), Vec::from_iter(1..=last));

        wait_all(logs.iter().map(Log::close));
        assert!(!events.took("older_copy"), "a false alarm");
    }
}

/// This program would execute a 0 that nothing kept out.
fn assert_no_zero(directory: &Path, next: u64) {
    for next in [next, next + 1] {
        let log = wait(alone(directory).open(first::<1>()));
        wait(log.propose(Change::Add(next)));
        assert_eq!(areas(&log), Vec::from_iter(1..=next));
        wait(log.close());
    }
}

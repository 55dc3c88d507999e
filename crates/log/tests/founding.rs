//! Starts that would begin a second history: without a directory, with the wrong one, or from a
//! backup beside the running cluster. These replicas get consent only where a test says so.

use crate::cluster::{Counters, add, configs, open};
use crate::members::{folder, with_disks};
use heardof_log::{BackupError, Builder, Config, Error, Log, OperationError, RestoreError};
use heardof_test_support::wait_until;
use std::sync::mpsc::channel;
use std::time::Duration;

fn start_all(builders: impl IntoIterator<Item = Builder>) -> Vec<Log<Counters>> {
    let opening = Vec::from_iter(builders.into_iter().map(|it| it.open(Counters::default())));
    opening.into_iter().map(|log| log.wait().expect("it takes part")).collect()
}

fn close(logs: &[Log<Counters>]) {
    logs.iter().for_each(|log| log.close().wait().expect("it ends"));
}

#[track_caller]
fn assert_says<T>(result: Result<T, Error>, words: &str) {
    let Err(error) = result else { panic!("expected an error with `{words}`") };
    assert!(error.to_string().contains(words), "{error}");
}

#[test]
fn a_member_needs_a_directory_or_the_choice_to_have_none() {
    let builder = Builder::new(configs(1).remove(0));
    let refused = builder.clone().new_cluster().open(Counters::default()).wait();
    assert_says(refused, "`Builder::in_memory`");
    assert_eq!(add(&start_all([builder.in_memory()])[0], "a", 1), Ok(1));
}

#[test]
#[ignore = "slow"]
fn only_the_first_start_needs_consent_and_that_of_one_member() {
    let folder = folder("consent");
    let configs = with_disks(3, &folder);
    let builders = || configs.iter().cloned().map(Builder::new);

    let first = builders().enumerate().map(|(k, it)| if k == 2 { it.new_cluster() } else { it });
    let logs = start_all(first);
    assert_eq!(add(&logs[0], "a", 1), Ok(1));
    close(&logs);

    std::fs::remove_dir_all(folder.join("1")).expect("it was there");
    let logs = start_all(builders());
    assert_eq!(add(&logs[1], "a", 1), Ok(2));

    wait_until("all vote", || logs.iter().all(|log| log.status().health.is_ready));
    close(&logs[..1]);
    let without = Builder::new(Config { storage: None, ..configs[0].clone() }).in_memory();
    assert_says(without.open(Counters::default()).wait(), "has voted with a data directory");
}

#[test]
#[ignore = "slow"]
fn empty_directories_wait_and_name_both_ways_on() {
    let folder = folder("no-consent");
    let mut configs = with_disks(3, &folder);
    // A member in memory gives no consent for the directories of the others.
    configs[2].storage = None;

    let (sender, events) = channel();
    let opening = Vec::from_iter(configs.into_iter().map(|config| {
        let sender = sender.clone();
        let builder = Builder::new(config).on_event(move |it| _ = sender.send(it.to_string()));
        builder.in_memory().open(Counters::default())
    }));
    let mut events = std::iter::from_fn(|| events.recv_timeout(Duration::from_secs(60)).ok());
    let event = events.find(|event| event.contains("for=cluster")).expect("they wait");
    assert!(event.contains("check the path") && event.contains("--new-cluster"), "{event}");

    let file = folder.join("1/new-cluster");
    std::fs::write(&file, "").expect("there is room");
    let logs = Vec::from_iter(opening.into_iter().map(|log| log.wait().expect("it takes part")));
    assert_eq!(add(&logs[0], "a", 1), Ok(1));
    assert!(!file.exists(), "the consent counts once");
}

#[test]
#[ignore = "slow"]
fn a_backup_does_not_replace_that_of_another_cluster() {
    let folder = folder("nightly");
    let logs = ["a", "b"].map(|name| open(&with_disks(1, &folder.join(name))).remove(0));
    let file = folder.join("backup");
    logs[0].backup(&file).wait().expect("it is written");
    let kept = std::fs::read(&file).expect("it is there");

    let refused = logs[1].backup(&file).wait();
    assert!(matches!(refused, Err(OperationError::Backup(BackupError::OtherCluster(_)))));
    assert_eq!(std::fs::read(&file).expect("it is there"), kept);
    assert_eq!(std::fs::read_dir(&folder).expect("it is there").count(), 3, "nothing is left");

    std::fs::write(&file, &kept[..30]).expect("there is room");
    logs[1].backup(&file).wait().expect("it replaces a file without data");
}

#[test]
#[ignore = "slow"]
fn no_history_is_forked_beside_a_majority() {
    let folder = folder("beside");
    let configs = with_disks(3, &folder);
    let (logs, file) = (open(&configs), folder.join("backup"));
    assert_eq!(add(&logs[2], "a", 1), Ok(1));
    logs[0].backup(&file).wait().expect("it is written");
    close(&logs[2..]);

    let recover = || Builder::new(configs[2].clone()).recover(Counters::default());
    assert_says(recover(), "still runs with a majority");
    let restore = |config: Config| {
        let config = Config { storage: Some(folder.join("restored")), ..config };
        Builder::new(config).restore(&file, Counters::default())
    };
    assert!(matches!(restore(configs[2].alone()), Err(RestoreError::ClusterRuns(_))));
    restore(crate::cluster::configs(1).remove(0)).expect("a rehearsal has other addresses");

    // The majority returns between the recovery and the start.
    close(&logs[..2]);
    recover().expect("no member runs");
    let logs = open(&configs[..2]);
    assert_eq!(add(&logs[0], "a", 1), Ok(2));
    let start = || Log::<Counters>::open(configs[2].clone()).wait();
    assert_says(start(), "still runs with a majority");

    close(&logs);
    assert_eq!(add(&start().expect("it is alone"), "a", 10), Ok(11));
}

#[test]
#[ignore = "slow"]
fn a_moved_directory_votes_beside_a_minority_only_on_the_word_of_the_operator() {
    let folder = folder("moved");
    let names = Vec::from(["a", "b", "c"].map(|name| Some(name.to_string())));
    let named = |config| Config { names: names.clone(), ..config };
    let mut members = Vec::from_iter(with_disks(3, &folder).into_iter().map(named));
    let logs = open(&members);
    assert_eq!(add(&logs[1], "a", 1), Ok(1));
    close(&logs);

    let free = configs(1).remove(0);
    members[1].peer_addresses[1] = free.peer_addresses[0].clone();
    members[1].client_addresses[1] = free.client_addresses[0].clone();
    let (sender, events) = channel();
    let moved =
        Builder::new(members[1].clone()).on_event(move |it| _ = sender.send(it.to_string()));
    let moved = moved.open(Counters::default());
    let _other = open(&members[2..]);

    let mut events = std::iter::from_fn(|| events.recv_timeout(Duration::from_secs(60)).ok());
    let event = events.find(|event| event.contains("for=moved")).expect("it waits");
    assert!(event.contains("start a.") && event.contains("assume-latest"), "{event}");
    std::fs::write(folder.join("1/assume-latest"), "").expect("there is room");
    assert_eq!(add(&moved.wait().expect("it takes part"), "a", 1), Ok(2));
}

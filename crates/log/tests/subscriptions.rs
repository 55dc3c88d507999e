//! Subscriptions to the applied commands.

use crate::cluster::{Command, Counters, add, configs, consenting, open};
use crate::members::{folder, with_disks};
use heardof_log::{Config, Error, Log, RequestId, SubscriptionError};
use heardof_test_support::wait_until;

fn keeping(configs: &[Config], bytes: usize) -> Vec<Log<Counters>> {
    let opening: Vec<_> = configs
        .iter()
        .map(|config| consenting(config.clone()).keep_entries(bytes).open(Counters::default()))
        .collect();
    opening.into_iter().map(|log| log.wait().expect("it takes part")).collect()
}

#[test]
fn each_executed_command_comes_once_at_any_replica() {
    let (logs, id) = (keeping(&configs(3), 1 << 20), RequestId::random());
    let mut entries = logs[1].subscribe(0);
    let waiting = std::thread::spawn(move || [(); 101].map(|()| entries.wait().expect("an entry")));
    let commands: Vec<_> = (0..101).map(|k| Command::Add("a".into(), k)).collect();
    logs[0]
        .propose_all(commands[..100].to_vec())
        .into_iter()
        .for_each(|answer| _ = answer.wait().expect("it is executed"));

    // After a panic, a replica that has applied nothing gets the state instead of the commands.
    logs.iter().for_each(|log| log.read(|_| ()).wait().expect("it is up to date"));
    assert!(matches!(
        logs[0].propose(Command::Take("a".into(), 9999)).wait(),
        Err(Error::Panicked(_))
    ));
    (0..2)
        .for_each(|k| assert_eq!(logs[k].submit_once(&id, commands[100].clone()).wait(), Ok(5050)));
    let seen = waiting.join().expect("its entries");
    assert!(
        seen.iter().map(|applied| &applied.command).eq(&commands)
            && seen.is_sorted_by(|a, b| a.index < b.index)
    );

    let mut resumed = logs[2].subscribe(seen[98].index);
    logs[2].read(|_| ()).wait().expect("it is up to date");
    logs[2].close().wait().expect("it ends");
    let expected =
        [Ok(seen[99].clone()), Ok(seen[100].clone()), Err(SubscriptionError::Ended(Error::Closed))];
    assert_eq!([(); 3].map(|()| resumed.wait()), expected);
}

#[test]
fn a_subscriber_that_has_fallen_behind_is_told_and_begins_again() {
    let log = keeping(&configs(1), 1000).remove(0);
    let mut slow = log.subscribe(0);
    (1..=20).for_each(|count| assert_eq!(add(&log, "a", 1), Ok(count)));
    assert!(
        [slow.wait(), slow.wait()]
            .iter()
            .all(|next| matches!(next, Err(SubscriptionError::Lagged { .. })))
    );
    let (count, mut entries) =
        log.read_and_subscribe(|counters| counters.counts["a"]).wait().expect("it reads");
    assert_eq!((count, entries.try_next()), (20, Ok(None)));
    let long = Command::Text("x".repeat(100_000));
    log.propose(long.clone()).wait().expect("it is executed");
    assert_eq!(
        entries.wait().map(|applied| applied.command),
        Ok(long),
        "the newest entry is kept, however long"
    );
    assert_eq!(open(&configs(1))[0].subscribe(0).wait(), Err(SubscriptionError::NotKept));
}

#[test]
#[ignore = "slow"]
fn a_subscriber_that_is_up_to_date_resumes_after_a_snapshot_and_a_restart() {
    let configs = with_disks(1, &folder("subscriber"));
    let (directory, mut position) = (configs[0].storage.clone().expect("it has one"), 0);
    for run in 0..3 {
        let log = keeping(&configs, 1 << 20).remove(0);
        let mut entries = log.subscribe(position);
        assert_eq!(entries.try_next(), Ok(None), "run {run}");
        if run == 0 {
            assert_eq!(add(&log, "a", 1), Ok(1));
            position = entries.wait().expect("an entry").index;
        } else if run == 1 {
            let is_snapshot = |entry: std::fs::DirEntry| {
                entry.file_name().to_string_lossy().starts_with("snapshot.")
            };
            wait_until("a restart leads to a snapshot", || {
                directory.read_dir().expect("it exists").flatten().any(is_snapshot)
            });
        } else {
            assert_eq!(
                log.subscribe(0).try_next(),
                Err(SubscriptionError::Lagged { missed_until: position })
            );
        }
        log.close().wait().expect("it ends");
    }
    consenting(configs[0].clone())
        .keep_entries(1 << 20)
        .recover(Counters::default())
        .expect("it has a log");
    let next = keeping(&configs, 1 << 20)[0].subscribe(position).try_next();
    assert!(
        matches!(next, Err(SubscriptionError::Lagged { .. })),
        "a recovery may have lost what the subscriber has seen: {next:?}"
    );
}

/// The slots that it lacks may say that a replayed command has panicked in an earlier program.
#[test]
#[ignore = "slow"]
fn a_restarted_replica_gives_out_entries_only_when_it_has_caught_up() {
    let configs = with_disks(2, &folder("unconfirmed"));
    let logs = keeping(&configs, 1 << 20);
    assert_eq!(add(&logs[0], "a", 1), Ok(1));
    logs.iter().for_each(|log| log.close().wait().expect("it ends"));
    let alone = keeping(&configs[..1], 1 << 20).remove(0);
    let mut entries = alone.subscribe(0);
    assert_eq!(
        (alone.metrics().get("commands_applied_total"), entries.try_next()),
        (Some(1), Ok(None))
    );
    let _other = open(&configs[1..]);
    assert_eq!(entries.wait().map(|applied| applied.command), Ok(Command::Add("a".into(), 1)));
}

#[test]
fn a_subscriber_of_a_cluster_that_had_come_further_is_told() {
    let [old, new] = [(); 2].map(|()| keeping(&configs(1), 1 << 20).remove(0));
    (1..=20).for_each(|count| assert_eq!(add(&old, "a", 1), Ok(count)));
    let position = old.read_and_subscribe(|_| ()).wait().expect("it reads").1.position();

    let mut entries = new.subscribe(position);
    assert!(matches!(entries.wait(), Err(SubscriptionError::Lagged { .. })));
    (1..=40).for_each(|count| assert_eq!(add(&new, "a", 1), Ok(count)));
    assert!(matches!(entries.wait(), Err(SubscriptionError::Lagged { .. })), "the error stays");
}

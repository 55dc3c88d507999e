//! Replicas in the event loop of the application.

#[path = "../examples/harness/drive.rs"]
mod drive;

use crate::cluster::{Command, Counters, add, configs, consenting};
use crate::members::{folder, with_disks};
use drive::drive;
use heardof_log::admin::{Access, Admin};
use heardof_log::{Config, Error, LocalReplica, Log, MAX_QUEUED, Pending, SharedThread};
use heardof_test_support::wait_until;
use std::io::ErrorKind;
use std::os::fd::AsFd;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::Duration;
use tokio::net::unix::pipe::Receiver;
use tokio::task::{LocalSet, spawn_blocking, spawn_local};

fn open_local(config: &Config) -> (LocalReplica, Pending<Log<Counters>>) {
    consenting(config.clone()).open_local(Counters::default()).expect("the configuration is valid")
}

fn increment(log: &Log<Counters>) -> Pending<u64> {
    log.propose(Command::Add("a".into(), 1))
}

/// One replica that has started, and that has no further turn unless the test gives it one.
fn alone() -> (LocalReplica, Log<Counters>) {
    let (mut replica, log) = open_local(&configs(1)[0]);
    let opening = std::thread::spawn(|| log.wait());
    wait_until("the replica takes part", || {
        replica.turn().expect("it runs");
        opening.is_finished()
    });
    (replica, opening.join().expect("it does not panic").expect("it takes part"))
}

#[tokio::test]
#[ignore = "slow"]
async fn local_replicas_go_on_after_a_change_of_members() {
    let configs = with_disks(3, &folder("local"));
    let program = async {
        let (replicas, opening): (Vec<_>, Vec<_>) = configs.iter().map(open_local).unzip();
        let tasks: Vec<_> =
            replicas.into_iter().map(|replica| spawn_local(drive(replica))).collect();
        let mut logs = vec![];
        for log in opening {
            logs.push(log.await.expect("it takes part"));
        }
        for (log, count) in logs.iter().zip(1..) {
            assert_eq!(increment(log).await, Ok(count));
        }
        let (address, removed) =
            (configs[0].client_addresses[0].clone(), configs[2].peer_addresses[2].to_string());
        let remove = move || Admin::new(&Access::default(), address).remove(&removed);
        spawn_blocking(remove).await.expect("it does not panic").expect("the replica is removed");
        let log = logs[0].clone();
        assert_eq!(
            spawn_blocking(move || add(&log, "a", 1)).await.expect("another thread may block"),
            Ok(4)
        );
        drop(logs.remove(1));
        let task = tasks.into_iter().nth(1).expect("there are three");
        task.await.expect("it does not panic").expect("it ends with its last handle");
    };
    LocalSet::new().run_until(program).await;
}

#[tokio::test]
async fn a_request_makes_the_descriptor_readable() {
    let (mut replica, log) = alone();
    let descriptor = replica
        .as_fd()
        .try_clone_to_owned()
        .and_then(Receiver::from_owned_fd_unchecked)
        .expect("it can be watched");
    let without_timer = async {
        while let Some(idle) = replica.turn() {
            if !idle.is_zero() {
                descriptor.readable().await.expect("the runtime runs");
                let _ = descriptor.try_io(|| Err::<(), _>(ErrorKind::WouldBlock.into()));
            }
        }
    };
    let client =
        spawn_blocking(move || [(); 20].map(|()| add(&log, "a", 1)).into_iter().next_back());
    tokio::select! {
        biased;
        answer = tokio::time::timeout(Duration::from_secs(60), client) => assert_eq!(answer.expect("in time").ok(), Some(Some(Ok(20)))),
        () = async { without_timer.await; std::future::pending().await } => {}
    }
}

#[test]
fn the_thread_of_a_local_replica_never_blocks() {
    let (replica, log) = alone();
    assert!(catch_unwind(AssertUnwindSafe(|| increment(&log).wait())).is_err());
    assert!(
        catch_unwind(AssertUnwindSafe(|| log.submit(Command::Add("a".into(), 1)).wait())).is_err()
    );
    assert!(catch_unwind(AssertUnwindSafe(|| log.members().wait())).is_err());
    let waiting = increment(&log);
    let [.., refused] = [(); 3].map(|()| log.propose(Command::Text("x".repeat(MAX_QUEUED / 3))));
    assert!(
        matches!(refused.wait(), Err(Error::Refused(why)) if why.to_string().contains("this thread runs a replica"))
    );
    drop(replica);
    assert_eq!([waiting.wait(), increment(&log).wait()], [Err(Error::Closed), Err(Error::Closed)]);
}

#[test]
fn a_local_replica_that_cannot_run_says_why() {
    let config = configs(1).remove(0);
    let shared =
        Config { thread: Some(SharedThread::new().expect("there are threads")), ..config.clone() };
    let error = consenting(shared)
        .open_local(Counters::default())
        .expect_err("it cannot be on two threads");
    assert!(error.to_string().contains("Config::thread"), "{error}");
    let (replica, log) = open_local(&config);
    drop(replica);
    assert_eq!(log.wait().err(), Some(Error::Closed));
}

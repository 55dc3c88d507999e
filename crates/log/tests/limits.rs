//! What a replica holds, and gives back: memory, its data directory, its claim to be ready.

use crate::cluster::{Command, Counters, add, configs, open, open_log};
use crate::members::{folder, with_disks};
use heardof_log::{Error, Log, MAX_QUEUED};
use heardof_test_support::wait_until;

#[test]
#[ignore = "slow"]
fn proposals_wait_for_a_log_that_makes_progress_and_are_refused_by_one_that_does_not() {
    const MEGABYTES: usize = (MAX_QUEUED >> 20) + 20;
    let logs = open(&configs(2));
    let flood = || {
        (0..MEGABYTES)
            .map(|_| logs[0].propose(Command::Text("x".repeat(1 << 20))))
            .collect::<Vec<_>>()
    };
    assert_eq!(flood().pop().expect("there are some").wait(), Ok((MEGABYTES as u64) << 20));
    logs[1].close().wait().expect("it ends");
    let refused = flood().pop().expect("there are some").wait();
    assert!(
        matches!(&refused, Err(Error::Refused(why)) if why.to_string().contains("no progress")),
        "{refused:?}"
    );
    assert!(refused.is_err_and(|error| error.is_transient()));

    let too_long = logs[0].propose(Command::Text("x".repeat(heardof_log::MAX_PROPOSAL))).wait();
    assert!(matches!(&too_long, Err(error @ Error::Refused(_)) if !error.is_transient()));
}

#[test]
fn giving_up_on_open_frees_the_data_directory_and_the_ports() {
    let configs = with_disks(2, &folder("abandoned-requests"));
    let abandoned = open_log::<Counters>(configs[0].clone());
    let is_listening =
        || std::net::TcpStream::connect(configs[0].peer_addresses[0].to_string()).is_ok();
    wait_until("it waits for the other one", is_listening);
    drop(abandoned);
    wait_until("it ends", || !is_listening());
    let _other = open_log::<Counters>(configs[1].clone());
    wait_until("it opens again", || {
        open_log(configs[0].clone()).wait().is_ok_and(|log| add(&log, "a", 1) == Ok(1))
    });
}

#[test]
fn a_replica_that_has_ended_is_not_ready() {
    let log = open(&configs(1)).remove(0);
    wait_until("it is ready", || log.status().health.is_ready && log.status().leads);
    log.close().wait().expect("it ends");
    let status = log.status();
    assert!(!status.health.is_ready && !status.leads && !status.takes_part, "{status:?}");
}

#[test]
fn a_replica_without_a_data_directory_cannot_join() {
    let config = configs(1).remove(0);
    let refused = Log::<Counters>::join(config.clone(), config.client_addresses[0].clone()).wait();
    assert!(
        matches!(&refused, Err(Error::Failed(why)) if why.contains("needs a storage folder")),
        "{refused:?}"
    );
}

#[cfg(unix)]
#[test]
fn only_the_owner_can_read_the_data() {
    use std::os::unix::fs::PermissionsExt;
    let configs = with_disks(1, &folder("private"));
    let directory = configs[0].storage.clone().expect("it has one");
    assert_eq!(add(&open(&configs)[0], "a", 1), Ok(1));
    let files: Vec<_> = std::fs::read_dir(&directory)
        .expect("it exists")
        .map(|entry| entry.expect("it can be listed").path())
        .collect();
    assert!(files.contains(&directory.join("journal.0")));
    for path in files.iter().chain([&directory]) {
        assert_eq!(
            path.metadata().expect("it exists").permissions().mode() & 0o077,
            0,
            "{}",
            path.display()
        );
    }
}

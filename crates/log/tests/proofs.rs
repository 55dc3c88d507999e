//! Real replicas compare their orderings with proof records.

use crate::cluster::{Counters, add, configs, consenting};
use crate::members::{folder, with_disks};
use heardof_algorithms::{Raft, StableLog};
use heardof_log::{Batches, Builder, Config, Error, Log, Ordering, UnprovedCause};
use heardof_test_support::wait_until;
use std::sync::mpsc;

#[path = "../../cli/template/src/algorithm.rs"]
mod starter;

const RECORD: &str = include_str!("../../cli/template/src/algorithm.proof");

fn ordering() -> Ordering {
    Ordering::of::<starter::ReplicatedLog<Batches>>()
}

/// The record of another source.
fn stale() -> String {
    let digest = RECORD.lines().find(|line| line.starts_with("digest")).unwrap();
    RECORD.replace(digest, "digest 1")
}

/// A replica, and whether it has warned.
fn open(
    config: &Config,
    set: impl FnOnce(Builder) -> Builder,
) -> Result<(Log<Counters>, bool), Error> {
    let (sender, events) = mpsc::channel();
    let builder = consenting(config.clone()).on_event(move |event| _ = sender.send(event.event));
    let log = set(builder).open(Counters::default()).wait()?;
    Ok((log, events.try_iter().any(|event| event == "unproved")))
}

#[test]
fn the_catalogue_and_the_slots_need_no_record() {
    let catalogue = [Ordering::of::<StableLog<Batches>>(), Ordering::of::<Raft<Batches>>()];
    for ordering in catalogue.into_iter().chain([Ordering::slots()]) {
        assert_eq!(ordering.unproved(), None);
    }
    assert_eq!(ordering().unproved().map(|why| &why.cause), Some(&UnprovedCause::NoRecord));
}

#[test]
fn a_record_that_does_not_cover_the_preferred_ordering_prevents_the_start() {
    let folder = folder("unproved");
    let config = &with_disks(1, &folder)[0];
    for (record, words) in [
        (stale(), "has changed since the proof; run `heardof prove src/algorithm.rs --record`"),
        (RECORD.replace(" append_only", ""), "lacks the claim `append_only`"),
        (RECORD.replace(" prefix_agreement", ""), "lacks the claim `prefix_agreement`"),
    ] {
        for opened in [
            open(config, |builder| builder.ordering(ordering().with_proof(&record))),
            open(config, |builder| builder.ordering(ordering()).proof(&record)),
            open(config, |builder| builder.proof(&record).ordering(ordering())),
        ] {
            let message = opened.expect_err("it is refused").to_string();
            assert!(message.contains(words) && message.contains("allow_unproved"), "{message}");
        }
    }
    assert!(!folder.exists());
}

#[test]
fn without_a_record_an_ordering_takes_no_log_over() {
    let folder = folder("unrecorded");
    let config = &with_disks(1, &folder)[0];
    let assert_refused = || {
        let refusal = open(config, |builder| builder.ordering(ordering()));
        let message = refusal.expect_err("it is refused").to_string();
        assert!(message.contains("--record") && message.contains("allow_unproved"), "{message}");
    };
    assert_refused();
    assert!(!folder.exists());

    let (log, _) = open(config, |builder| builder).unwrap();
    log.close().wait().unwrap();
    assert_refused();

    // A log that it already orders opens.
    for is_allowed in [true, false] {
        let set = |builder: Builder| builder.ordering(ordering()).allow_unproved(is_allowed);
        let (log, has_warned) = open(config, set).unwrap();
        wait_until("the log switches", || log.status().health.ordering() == "replicated_log");
        assert!(has_warned && add(&log, "a", 1).is_ok());
        log.close().wait().unwrap();
    }
}

#[test]
#[ignore = "slow"]
fn as_an_experiment_a_replica_warns() {
    for (ordering, is_allowed, is_unproved) in [
        (ordering().with_proof(RECORD), false, false),
        (ordering(), true, true),
        (ordering().with_proof(stale()), true, true),
    ] {
        let set = |builder: Builder| builder.ordering(ordering).allow_unproved(is_allowed);
        let (log, has_warned) = open(&configs(1)[0], set).unwrap();
        wait_until("the log switches", || log.status().health.ordering() == "replicated_log");

        assert_eq!(add(&log, "a", 1), Ok(1));
        assert_eq!([has_warned, log.status().health.is_unproved()], [is_unproved; 2]);
        assert_eq!(log.metrics().get("unproved"), Some(is_unproved.into()));
    }
}

#[test]
#[ignore = "slow"]
fn a_stale_record_does_not_block_the_way_out_of_an_ordering() {
    let config = &with_disks(1, &folder("leave-unproved"))[0];
    let (old, _) = open(config, |builder| builder.ordering(ordering()).proof(RECORD)).unwrap();
    wait_until("the log switches", || old.status().health.ordering() == "replicated_log");
    assert_eq!(add(&old, "a", 7), Ok(7));
    old.close().wait().unwrap();

    let (new, _) =
        open(config, |builder| builder.accepting(ordering().with_proof(stale()))).unwrap();
    wait_until("the log switches back", || new.status().health.ordering() == "slots");
    assert_eq!(add(&new, "a", 1), Ok(8));
    assert!(!new.status().health.is_unproved());
}

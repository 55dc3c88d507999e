//! Holding the formats of the previous release, and finalising those of this one.
//! `testing/upgrade` returns to that release itself.

use crate::cluster::{Counters, add};
use crate::members::{folder, with_disks};
use heardof_log::admin::{Access, Admin};
use heardof_log::{Builder, Config, Formats, Log, OperationError, Pending, Release, Start};
use heardof_test_support::wait_until;
use std::sync::mpsc::{Receiver, channel};

const HELD: Formats = Formats::Held(Release::V0_1_3);

/// Starts a replica, and returns the names of its events about formats.
fn start(config: &Config, start: Start, holds: bool) -> (Pending<Log<Counters>>, Receiver<String>) {
    let (sender, events) = channel();
    let builder = Builder::new(config.clone()).start(start).on_event(move |event| {
        if event.event.starts_with("formats_") || event.event == "hold_ignored" {
            _ = sender.send(event.event.to_string());
        }
    });
    let builder = if holds { builder.hold_formats(Release::V0_1_3) } else { builder };
    (builder.open(Counters::default()), events)
}

/// Starts all members, of which `holder` has the setting.
fn open(configs: &[Config], holder: Option<usize>) -> (Vec<Log<Counters>>, Vec<Receiver<String>>) {
    let started =
        configs.iter().map(|config| start(config, Start::Member, holder == Some(config.me)));
    let (opening, events): (Vec<_>, _) = started.unzip();
    (opening.into_iter().map(|log| log.wait().expect("it takes part")).collect(), events)
}

fn close(logs: &[Log<Counters>]) {
    let closing: Vec<_> = logs.iter().map(Log::close).collect();
    closing.into_iter().for_each(|log| log.wait().expect("it ends"));
}

fn expect(logs: &[Log<Counters>], formats: Formats) {
    let metrics = [HELD, Formats::Final].map(|kind| Some((formats == kind).into()));
    wait_until(&format!("the formats are {formats:?}"), || {
        logs.iter().all(|log| {
            let found = ["formats_held", "formats_final"].map(|name| log.metrics().get(name));
            log.status().health.formats() == formats && found == metrics
        })
    });
}

fn names(events: &Receiver<String>) -> Vec<String> {
    events.try_iter().collect()
}

#[test]
fn a_hold_lasts_until_it_is_finalised_and_cannot_return() {
    let configs = with_disks(1, &folder("formats-alone"));
    for holder in [Some(0), None] {
        let (logs, events) = open(&configs, holder);
        add(&logs[0], "a", 1).expect("it is executed");
        expect(&logs, HELD);
        close(&logs);
        assert_eq!(names(&events[0]), ["formats_held"]);
    }

    Builder::new(configs[0].clone()).recover(Counters::default()).expect("it has a log");
    let (logs, events) = open(&configs, None);
    expect(&logs, HELD);
    for _ in 0..2 {
        logs[0].finalize_formats().wait().expect("it is the only member");
    }
    expect(&logs, Formats::Final);
    close(&logs);
    assert_eq!(names(&events[0]), ["formats_held", "formats_final"]);

    let (logs, events) = open(&configs, Some(0));
    expect(&logs, Formats::Final);
    close(&logs);
    assert_eq!(names(&events[0]), ["hold_ignored"]);
}

#[test]
#[ignore = "slow"]
fn a_hold_of_one_member_outlives_that_member() {
    let folder = folder("formats-shared");
    let configs = with_disks(3, &folder);
    let name = |me: usize| configs[me].peer_addresses[me].to_string();
    let (mut logs, _) = open(&configs, Some(2));
    expect(&logs, HELD);
    logs[0].remove_member(&name(2)).wait().expect("a majority is up");
    logs.truncate(2);
    add(&logs[1], "a", 1).expect("it is executed");
    expect(&logs, HELD);

    close(&logs[1..]);
    let contact = configs[0].client_addresses[0].clone();
    let admin = Admin::new(&Access::of("", None).expect("it needs no file"), contact.clone());
    wait_until("the member is missed", || !logs[0].status().health.is_ready);
    let refused = admin.finalize_formats();
    assert!(matches!(&refused, Err(OperationError::NotUpgraded(who)) if *who == name(1)));

    logs[1] = start(&configs[1], Start::Member, false).0.wait().expect("it takes part");
    expect(&logs, HELD);
    admin.finalize_formats().expect("all members answer");
    expect(&logs, Formats::Final);

    // A joiner cannot know that its hold comes too late, and must not claim that it applies.
    let config = with_disks(1, &folder.join("joiner")).remove(0);
    let (joiner, events) = start(&config, Start::Join(contact), true);
    logs.push(joiner.wait().expect("it is added"));
    expect(&logs, Formats::Final);
    close(&logs);
    let events = names(&events);
    assert!(events.contains(&"hold_ignored".into()) && !events.contains(&"formats_held".into()));
}

#[test]
#[ignore = "slow"]
fn without_a_hold_the_formats_become_final() {
    let (logs, _) = open(&with_disks(3, &folder("formats-final")), None);
    expect(&logs, Formats::Final);
    close(&logs);
}

//! Final formats, and the setting that holds those of an earlier release. The simulation and
//! `testing/upgrade` have the directories and the members of such releases.

use crate::cluster::{Counters, add, consenting};
use crate::members::{folder, with_disks};
use heardof_log::admin::{Access, Admin};
use heardof_log::{Builder, Config, Formats, Log, Pending, Release, Start};
use heardof_test_support::wait_until;
use std::sync::mpsc::{Receiver, channel};

/// Starts a replica, and returns the names of its events about formats.
fn start(
    config: &Config,
    start: Start,
    hold: Option<Release>,
) -> (Pending<Log<Counters>>, Receiver<String>) {
    let (sender, events) = channel();
    let builder = consenting(config.clone()).start(start).on_event(move |event| {
        if event.event.starts_with("formats_") || event.event == "hold_ignored" {
            _ = sender.send(event.event.to_string());
        }
    });
    let builder = hold.into_iter().fold(builder, Builder::hold_formats);
    (builder.open(Counters::default()), events)
}

fn open(configs: &[Config], hold: Option<Release>) -> (Vec<Log<Counters>>, Vec<Receiver<String>>) {
    let started = configs.iter().map(|config| start(config, Start::Member, hold));
    let (opening, events): (Vec<_>, _) = started.unzip();
    (opening.into_iter().map(|log| log.wait().expect("it takes part")).collect(), events)
}

fn close(logs: &[Log<Counters>]) {
    let closing: Vec<_> = logs.iter().map(Log::close).collect();
    closing.into_iter().for_each(|log| log.wait().expect("it ends"));
}

fn expect_final(logs: &[Log<Counters>]) {
    wait_until("the formats are final", || {
        logs.iter().all(|log| {
            let found = ["formats_held", "formats_final"].map(|name| log.metrics().get(name));
            log.status().health.formats() == Formats::Final && found == [Some(0), Some(1)]
        })
    });
}

fn names(events: &Receiver<String>) -> Vec<String> {
    events.try_iter().collect()
}

#[test]
fn a_directory_without_old_data_ignores_a_hold() {
    let configs = with_disks(1, &folder("formats-alone"));
    for (hold, expected) in [
        (Some(Release::V0_1_6), &["hold_ignored", "formats_final"][..]),
        (Some(Release::V0_1_3), &["hold_ignored"]),
        (Some(Release::V0_1_7), &[]),
        (Some(Release::V0_2_0), &[]),
        (None, &[]),
    ] {
        let (logs, events) = open(&configs, hold);
        add(&logs[0], "a", 1).expect("it is executed");
        expect_final(&logs);
        logs[0].finalize_formats().wait().expect("they are final already");

        close(&logs);
        assert_eq!(names(&events[0]), expected, "{hold:?}");
    }
}

#[test]
#[ignore = "slow"]
fn the_formats_of_a_new_cluster_become_final() {
    let folder = folder("formats-final");
    let configs = with_disks(3, &folder);
    let (mut logs, _) = open(&configs, None);
    expect_final(&logs);

    let contact = configs[0].client_addresses[0].clone();
    let admin = Admin::new(&Access::of("", None).expect("it needs no file"), contact.clone());
    admin.finalize_formats().expect("they are final already");

    // A joiner cannot know that its hold comes too late, and must not claim that it applies.
    let config = with_disks(1, &folder.join("joiner")).remove(0);
    let (joiner, events) = start(&config, Start::Join(contact), Some(Release::V0_1_6));
    logs.push(joiner.wait().expect("it is added"));
    expect_final(&logs);
    close(&logs);
    let events = names(&events);
    assert!(events.contains(&"hold_ignored".into()) && !events.contains(&"formats_held".into()));
}

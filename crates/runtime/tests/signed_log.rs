//! A log that tolerates a faulty member, over TLS and with real signing keys.

#[path = "../src/simulation/echo_log.rs"]
mod echo_log;

use crate::byzantine::site;
use crate::support::{Site, all, assert_says};
use echo_log::EchoLog;
use heardof_net::make_certificates;
use heardof_runtime::{Batch, Error, Event, Runtime};
use heardof_test_support::wait_until;
use serde::{Deserialize, Serialize};
use std::sync::mpsc;
use std::time::Duration;

type Member = Runtime<EchoLog<Batch<String>>>;

fn start(site: &Site) -> Vec<Member> {
    site.all(|id| site.on_disk(id).start(()))
}

fn close(members: &[Member]) {
    all(members.iter().map(Member::close).collect());
}

fn commands(member: &Member, count: usize) -> Vec<String> {
    let mut commands = member.commands();
    (0..count).map(|_| commands.wait().unwrap().1).collect()
}

#[test]
#[ignore = "slow"]
fn a_seal_needs_two_members_and_outlives_them() {
    let site = site("two-seal");
    let members = start(&site);
    assert_eq!(members[1].submit("a".into()).wait(), Ok(0));
    assert_eq!(
        members[3].with_timeout(Duration::from_millis(500)).seal().wait(),
        Err(Error::Unknown)
    );
    assert_eq!(members[3].submit("b".into()).wait(), Ok(1));

    assert_says(members[2].seal(), "p3 has sealed");
    assert_eq!(members[3].seal().wait(), Ok(()));
    close(&members);

    let alone: Member = site.on_disk(3).start(()).wait().unwrap();
    assert_says(alone.submit("late".into()), "p3 has sealed");
    let carried: Result<Vec<_>, _> = alone.commands().until_seal().unwrap().collect();
    assert_eq!(carried.unwrap(), ["a", "b"]);
}

#[test]
#[ignore = "slow"]
fn a_cluster_signs_once_all_have_keys_and_then_needs_these() {
    let site = site("late-keys");
    let signers = site.cluster.certificates.join("signers.pem");
    let hidden = signers.with_extension("hidden");
    std::fs::rename(&signers, &hidden).unwrap();
    let strict = site.on_disk::<EchoLog<Batch<String>>>(0).require_signatures();
    assert_says(strict.start(()), "signers.pem");

    let (sender, events) = mpsc::channel();
    let members: Vec<Member> = site.all(|id| {
        let sender = sender.clone();
        site.on_disk(id).on_event(move |event| _ = sender.send(event.clone())).start(())
    });
    assert_eq!(members[1].submit("unsigned".into()).wait(), Ok(0));
    close(&members);
    assert_eq!(events.try_iter().filter(|event| matches!(event, Event::Unsigned(_))).count(), 4);

    // A signed batch has the format 2.
    std::fs::rename(&hidden, &signers).unwrap();
    let members = start(&site);
    let is_signed = |batch: &Batch<String>| heardof_core::value::encoded(batch)[4] == 2;
    members[0].wait_for(move |p| p.log.iter().any(is_signed).then_some(())).wait().unwrap();
    assert_eq!(members[2].submit("signed".into()).wait(), Ok(1));
    assert_eq!(commands(&members[0], 2), ["unsigned", "signed"]);
    close(&members);

    std::fs::remove_dir_all(&site.cluster.certificates).unwrap();
    make_certificates(&site.cluster).unwrap();
    assert_says(
        site.on_disk::<EchoLog<Batch<String>>>(0).start(()),
        "restore the earlier signing keys",
    );
}

#[derive(PartialEq, Debug, Serialize, Deserialize)]
enum Old {
    Add,
}

#[derive(PartialEq, Debug, Serialize, Deserialize)]
enum New {
    Add,
    Double,
}

#[test]
#[ignore = "slow"]
fn members_of_two_programs_skip_the_same_commands() {
    let site = site("versions");
    let builder = |id| site.on_disk::<EchoLog<Batch<New>>>(id);
    let old = site.all(|id| site.on_disk::<EchoLog<Batch<Old>>>(id).start(()));
    let upgrade = |id: usize| {
        old[id].close().wait().unwrap();
        builder(id).earlier_commands::<Old>().start(()).wait().unwrap()
    };
    assert_eq!(old[0].submit(Old::Add).wait(), Ok(0));

    // p3 is faulty: it submits a new command too early.
    let first = upgrade(1);
    assert_says(first.submit(New::Double), "later version");
    old[3].close().wait().unwrap();
    let faulty = builder(3).start(()).wait().unwrap();
    assert_eq!(faulty.submit(New::Double).wait(), Ok(1));
    assert_eq!(first.submit(New::Add).wait(), Ok(2));
    faulty.close().wait().unwrap();

    let _others = [2, 3].map(upgrade);
    wait_until("three members have the version", || first.command_version() == 2);
    assert_eq!(first.submit(New::Double).wait(), Ok(3));

    let mut outdated = old[0].commands().from(1);
    assert_eq!(outdated.wait(), Ok((2, Old::Add)));
    assert!(outdated.wait().unwrap_err().to_string().contains("upgrade this program"));

    for member in [first, upgrade(0)].iter() {
        let mut commands = member.commands();
        let expected = [(0, New::Add), (2, New::Add), (3, New::Double)];
        assert_eq!([(); 3].map(|()| commands.wait().unwrap()), expected);
    }
}

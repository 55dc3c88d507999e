//! What an application gets with its own Cargo profile, and with the default settings.

use crate::cluster::{configs, consenting, open_log, open_with};
use crate::members::{folder, with_disks};
use heardof_log::{Address, Config, Copies, Entry, Formats, State};
use heardof_test_support::wait_until;
use serde::{Deserialize, Serialize};
use std::process::Command;
use std::sync::mpsc::channel;

/// Makes the test a replica that aborts at a panic: `PEER CLIENT AMOUNT..`.
const ABORTING: &str = "HEARDOF_TEST_ABORTING";
const ABORT_TEST: &str = "profiles::a_command_aborts_a_replica_only_once";

/// A sum in a program with or without overflow checks.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Sum<const IS_CHECKED: bool>(u8);

impl<const IS_CHECKED: bool> State for Sum<IS_CHECKED> {
    type Command = u8;
    type Answer = u8;

    fn apply(&mut self, amount: u8, _: &Entry) -> u8 {
        let (sum, overflows) = self.0.overflowing_add(amount);
        assert!(!(IS_CHECKED && overflows), "attempt to add with overflow");
        self.0 = sum;
        sum
    }
}

fn serve_aborting(arguments: &str) {
    std::panic::set_hook(Box::new(|_| std::process::exit(134)));
    let words = Vec::from_iter(arguments.split_whitespace());
    let config =
        Config { storage: Some("0".into()), ..Config::parse(0, words[0], words[1]).unwrap() };
    let log = open_log::<Sum<true>>(config).wait().unwrap();
    for answer in log.propose_all(words[2..].iter().map(|amount| amount.parse().unwrap())) {
        answer.wait().unwrap();
    }
    println!("sum {};", log.read(|sum| sum.0).wait().unwrap());
}

/// The sum after one run of the first replica with these commands. `None` if it aborts.
fn life(configs: &[Config], amounts: &str) -> Option<u8> {
    let list = |all: &[Address]| Vec::from_iter(all.iter().map(Address::to_string)).join(",");
    let Config { peer_addresses, client_addresses, storage, .. } = &configs[0];
    let directory = storage.as_ref().unwrap().parent().unwrap();
    std::fs::create_dir_all(directory).unwrap();

    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args([ABORT_TEST, "--exact", "--ignored", "--nocapture"]).current_dir(directory);
    command.env(ABORTING, format!("{} {} {amounts}", list(peer_addresses), list(client_addresses)));
    let output = String::from_utf8(command.output().unwrap().stdout).unwrap();
    output.split_once("sum ")?.1.split_once(';')?.0.parse().ok()
}

#[test]
#[ignore = "slow"]
fn a_command_aborts_a_replica_only_once() {
    if let Ok(arguments) = std::env::var(ABORTING) {
        return serve_aborting(&arguments);
    }

    let alone = with_disks(1, &folder("abort-once"));
    let sums = ["100", "200 1 201", "", "2", "3"].map(|amounts| life(&alone, amounts));
    assert_eq!(sums, [Some(100), None, None, Some(103), Some(106)]);
}

#[test]
#[ignore = "slow"]
fn a_recovery_skips_a_command_that_has_aborted() {
    let alone = with_disks(1, &folder("abort-skipped"));
    assert_eq!(["100", "200"].map(|amounts| life(&alone, amounts)), [Some(100), None]);

    let builder = consenting(alone[0].clone()).accept_changed_results();
    let index = builder.inspect(alone[0].storage.as_ref().unwrap()).unwrap().unfinished.unwrap();
    builder.recover_with(Copies::default().skip_command(index), Sum::<false>(0)).unwrap();
    assert_eq!(life(&alone, "1"), Some(101));
}

#[test]
#[ignore = "slow"]
fn an_abort_does_not_void_what_another_replica_has_acknowledged() {
    let members = with_disks(3, &folder("abort-minority"));
    let opening = [0, 1, 2].map(|me| open_log::<Sum<false>>(members[me].clone()));
    let logs = opening.map(|log| log.wait().unwrap());
    assert_eq!(logs[0].propose(100).wait(), Ok(100));
    logs[0].close().wait().unwrap();
    assert_eq!(logs[1].propose(200).wait(), Ok(44));

    // The first run may try the command before it meets an authority, and abort.
    let sums = [(); 3].map(|()| life(&members, ""));
    assert!(matches!(sums, [None | Some(44), Some(44), Some(44)]), "{sums:?}");

    // After an abort, the first start stops at the verdict.
    let repaired = || {
        let log = open_log::<Sum<false>>(members[0].clone()).wait().ok()?;
        let sum = log.read(|sum| sum.0).wait();
        let _ = log.close().wait();
        sum.ok()
    };
    assert_eq!(repaired().or_else(repaired), Some(44));
    assert_eq!(logs[1].read(|sum| sum.0).wait(), Ok(44));
}

#[test]
#[ignore = "slow"]
fn a_member_vouches_for_its_aborted_run() {
    let members = with_disks(3, &folder("abort-vouched"));
    let opening = [0, 1, 2].map(|me| open_log::<Sum<true>>(members[me].clone()));
    let logs = opening.map(|log| log.wait().unwrap());
    wait_until("all are known", || logs[0].status().health.formats() == Formats::Final);
    assert_eq!(logs[0].propose(100).wait(), Ok(100));
    logs[0].close().wait().unwrap();

    assert_eq!([life(&members, "200"), life(&members, "1")], [None, Some(101)]);
    assert_eq!(logs[1].read(|sum| sum.0).wait(), Ok(101));
}

#[test]
fn a_caught_panic_leaves_no_record() {
    let config = with_disks(1, &folder("abort-caught")).remove(0);
    let log = open_with(config.clone(), Sum::<true>(100)).wait().unwrap();
    assert!(log.propose(200).wait().is_err_and(|error| !error.is_transient()));

    let directory = config.storage.unwrap();
    assert_eq!(["unfinished", "aborted"].map(|file| directory.join(file).exists()), [false; 2]);
}

#[test]
#[ignore = "slow"]
fn members_that_differ_in_overflow_checks_follow_the_reference() {
    let members = configs(3);
    let (sender, events) = channel();
    let builder = consenting(members[2].clone()).on_event(move |it| _ = sender.send(it.event));
    let checked = builder.open(Sum::<true>(100));
    let opening = [0, 1].map(|me| open_with(members[me].clone(), Sum::<false>(100)));
    let wrapping = opening.map(|log| log.wait().unwrap());
    let checked = checked.wait().unwrap();
    wait_until("there is a reference", || events.try_iter().any(|event| event == "reference"));
    assert_eq!(checked.propose(0).wait(), Ok(100));

    assert_eq!(checked.propose(200).wait(), Ok(44));
    assert_eq!(checked.read(|sum| sum.0).wait(), Ok(44));
    assert_eq!(wrapping[1].read(|sum| sum.0).wait(), Ok(44));
}

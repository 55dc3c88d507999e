//! Replicas of programs that understand different versions of the commands.

use crate::cluster::{configs, open_log};
use heardof_log::{Config, Entry, Error, Event, Log, Pending, State};
use heardof_test_support::{wait_for, wait_until};
use serde::{Deserialize, Serialize};
use std::sync::atomic::{AtomicBool, Ordering};

const NEW_COMMAND: u64 = 100;

/// A sum, in a program that understands commands up to version `V`.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Sum<const V: u16>(u64);

impl<const V: u16> State for Sum<V> {
    type Command = u64;
    type Answer = (u64, u16);
    const VERSION: u16 = V;
    fn required_version(more: &u64) -> u16 {
        if *more == NEW_COMMAND { 2 } else { 1 }
    }
    fn apply(&mut self, more: u64, entry: &Entry) -> (u64, u16) {
        self.0 += more;
        (self.0, entry.version)
    }
}

fn stored(name: &str, n: usize) -> Vec<Config> {
    let folder = std::path::Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = std::fs::remove_dir_all(&folder);
    let store = |(k, config)| Config { storage: Some(folder.join(format!("{k}"))), ..config };
    configs(n).into_iter().enumerate().map(store).collect()
}

fn open<const V: u16>(configs: &[Config]) -> Result<Vec<Log<Sum<V>>>, Error> {
    Vec::from_iter(configs.iter().cloned().map(open_log)).into_iter().map(Pending::wait).collect()
}

fn close<const V: u16>(logs: &[Log<Sum<V>>]) -> Result<(), Error> {
    logs.iter().try_for_each(|log| log.close().wait())
}

fn assert_refuses_new_command(log: &Log<Sum<2>>) {
    let proposed = log.propose(NEW_COMMAND).wait().expect_err("it is too early");
    assert!(
        matches!(&proposed, Error::Refused(why) if why.to_string().contains("needs version 2"))
    );

    let submitted = log.submit(NEW_COMMAND).wait().expect_err("it is too early");
    assert!(submitted.is_transient() && submitted.is_not_executed(), "{submitted}");
}

#[test]
#[ignore = "slow"]
fn a_canary_can_be_rolled_back_after_a_snapshot() -> Result<(), Error> {
    let configs = stored("canary", 3);
    let old = open::<1>(&configs)?;
    close(&old[2..])?;

    let canary = open::<2>(&configs[2..])?;
    assert_eq!(canary[0].propose(1).wait()?, (1, 1));
    assert_refuses_new_command(&canary[0]);
    assert_eq!(old[0].propose(1).wait()?, (2, 1));
    canary[0].snapshot().wait().expect("it has a disk");
    close(&canary)?;

    assert_eq!(open::<1>(&configs[2..])?[0].propose(1).wait()?, (3, 1));
    Ok(())
}

#[test]
#[ignore = "slow"]
fn a_member_that_is_down_keeps_the_version_of_the_log() -> Result<(), Error> {
    let configs = stored("version-down", 3);
    let old = open::<1>(&configs)?;
    old[0].propose(1).wait()?;
    close(&old)?;

    let mut new = open::<2>(&configs[..2])?;
    assert_eq!(new[0].propose(1).wait()?, (2, 1));
    assert_refuses_new_command(&new[1]);

    new.extend(open(&configs[2..])?);
    wait_until("all agree", || new.iter().all(|log| log.command_version() == Some(2)));
    assert_eq!(new[0].propose(NEW_COMMAND).wait()?, (102, 2));
    new[0].snapshot().wait().expect("it has a disk");
    close(&new)?;

    let newer = open::<3>(&configs[..2])?;
    assert_eq!(newer[0].propose(NEW_COMMAND).wait()?, (202, 2));
    Ok(())
}

#[test]
#[ignore = "slow"]
fn a_learner_follows_the_version_of_the_members_and_holds_it_back() -> Result<(), Error> {
    let members = configs(1);
    let member = open::<2>(&members)?.remove(0);
    let address = &members[0].client_addresses[0];
    let old = Log::<Sum<1>>::follow(configs(1).remove(0), address.clone()).wait()?;
    let new = Log::<Sum<3>>::follow(configs(1).remove(0), address.clone()).wait()?;
    assert_eq!(member.propose(1).wait()?, (1, 1));
    assert_eq!(new.propose(1).wait()?, (2, 1));
    assert_eq!(old.propose(1).wait()?, (3, 1));

    old.close().wait()?;
    wait_until("the old learner is forgotten", || new.command_version() == Some(2));
    assert_eq!(new.propose(1).wait()?, (4, 2));
    Ok(())
}

#[test]
fn a_new_cluster_begins_with_the_version_of_its_program() -> Result<(), Error> {
    open::<5>(&configs(3))?.iter().try_for_each(|log| {
        assert_eq!(log.propose(0).wait()?, (0, 5));
        Ok(())
    })
}

#[test]
fn an_old_program_ends_rather_than_guess() {
    let configs = configs(3);
    let old = open_log::<Sum<1>>(configs[0].clone());
    let new: Vec<Pending<Log<Sum<2>>>> = configs[1..]
        .iter()
        .map(|config| open_log(Config { propose_as: Some(1), ..config.clone() }))
        .collect();
    let old = old.wait().expect("it takes part");
    let new: Vec<Log<Sum<2>>> =
        new.into_iter().map(|log| log.wait().expect("it takes part")).collect();
    // While new programs speak as the old one does, all go on.
    assert_eq!(new[0].propose(1).wait(), Ok((1, 1)));
    assert_eq!(old.propose(1).wait(), Ok((2, 1)));
    new[0].close().wait().expect("it ends");
    let newest: Log<Sum<2>> = open_log(Config { propose_as: Some(2), ..configs[1].clone() })
        .wait()
        .expect("it takes part again");
    assert_eq!(newest.propose(1).wait(), Ok((3, 2)));
    // The old one ends when it comes to that command, and may take one before.
    let refused = match wait_for("the old program ends", || old.propose(0).wait().err()) {
        Error::Unknown => old.propose(0).wait().expect_err("it has ended"),
        why => why,
    };
    assert!(matches!(&refused, Error::Failed(why) if why.contains("version 2")), "{refused:?}");
    assert_eq!(new[1].propose(1).wait(), Ok((4, 1)), "two of three go on");
}

#[test]
#[ignore = "slow"]
fn a_rolling_upgrade_loses_nothing_and_is_reported() {
    static IS_REPORTED: AtomicBool = AtomicBool::new(false);
    let on_event =
        |event: &Event| _ = IS_REPORTED.fetch_or(event.event == "other_version", Ordering::Relaxed);
    let configs = configs(3);
    let old = [0, 1, 2]
        .map(|me| open_log::<Sum<1>>(configs[me].clone()))
        .map(|log| log.wait().expect("it takes part"));
    let mut new: Vec<Log<Sum<2>>> = vec![];
    for (step, propose_as) in [1, 1, 1, 2, 2, 2].into_iter().enumerate() {
        old.get(step).map_or_else(|| new[step - 3].close(), Log::close).wait().expect("it ends");
        new.push(
            open_log(Config {
                propose_as: Some(propose_as),
                on_event,
                ..configs[step % 3].clone()
            })
            .wait()
            .expect("it is back"),
        );
        assert_eq!(new[step].propose(1).wait(), Ok((step as u64 + 1, propose_as)));
    }
    assert!(IS_REPORTED.load(Ordering::Relaxed));
}

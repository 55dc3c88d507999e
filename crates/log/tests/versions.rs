//! Replicas of programs that understand different versions of the commands.

use crate::cluster::configs;
use heardof_log::{Config, Entry, Error, Event, Log, Pending, State};
use heardof_test_support::wait_for;
use serde::{Deserialize, Serialize};
use std::sync::atomic::{AtomicBool, Ordering};

/// A sum, in a program that understands commands up to version `V`.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Sum<const V: u16>(u64);

impl<const V: u16> State for Sum<V> {
    type Command = u64;
    type Answer = (u64, u16);
    const VERSION: u16 = V;
    fn apply(&mut self, more: u64, entry: &Entry) -> (u64, u16) {
        self.0 += more;
        (self.0, entry.version)
    }
}

#[test]
fn an_old_program_ends_rather_than_guess() {
    let configs = configs(3);
    let old = Log::<Sum<1>>::open(configs[0].clone());
    let new: Vec<Pending<Log<Sum<2>>>> = configs[1..]
        .iter()
        .map(|config| Log::open(Config { propose_as: Some(1), ..config.clone() }))
        .collect();
    let old = old.wait().expect("it takes part");
    let new: Vec<Log<Sum<2>>> =
        new.into_iter().map(|log| log.wait().expect("it takes part")).collect();
    // While new programs speak as the old one does, all go on.
    assert_eq!(new[0].propose(1).wait(), Ok((1, 1)));
    assert_eq!(old.propose(1).wait(), Ok((2, 1)));
    new[0].close().wait().expect("it ends");
    let newest: Log<Sum<2>> = Log::open(configs[1].clone()).wait().expect("it takes part again");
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
        .map(|me| Log::<Sum<1>>::open(configs[me].clone()))
        .map(|log| log.wait().expect("it takes part"));
    let mut new: Vec<Log<Sum<2>>> = vec![];
    for (step, propose_as) in [1, 1, 1, 2, 2, 2].into_iter().enumerate() {
        old.get(step).map_or_else(|| new[step - 3].close(), Log::close).wait().expect("it ends");
        new.push(
            Log::open(Config {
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

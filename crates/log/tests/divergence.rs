//! A replica whose state differs from that of the others.

use crate::cluster::{configs, open_log, open_with};
use crate::members::{folder, with_disks};
use heardof_log::{Config, Entry, Error, Log, State};
use heardof_test_support::wait_until;
use serde::{Deserialize, Serialize};
use std::time::Duration;

#[derive(Clone, Default, Serialize, Deserialize)]
struct Sum {
    total: u64,
    /// The defect: `apply` reads something that is not replicated.
    #[serde(skip)]
    bias: u64,
}

impl State for Sum {
    type Command = u64;
    type Answer = ();
    fn apply(&mut self, amount: u64, _: &Entry) {
        self.total += amount + self.bias;
    }
}

#[test]
#[ignore = "slow"]
fn a_replica_that_differs_ends_until_it_has_an_empty_folder() {
    let (folder, compare_every) = (folder("diverged"), Duration::from_millis(300));
    let with_disk = |config: Config| Config {
        storage: Some(folder.join(config.me.to_string())),
        compare_every,
        ..config
    };
    let configs: Vec<Config> = configs(3).into_iter().map(with_disk).collect();
    let opening = [0, 1, 2]
        .map(|me| open_with(configs[me].clone(), Sum { total: 0, bias: (me == 0).into() }));
    let logs = opening.map(|log| log.wait().expect("it takes part"));
    let differs = |error: Error| matches!(error, Error::Failed(why) if why.contains("differs from that of a majority"));
    wait_until("it answers no more", || {
        logs[1].propose(1).wait().is_ok() && logs[0].read(|_| ()).wait().is_err_and(differs)
    });
    assert!(open_log::<Sum>(configs[0].clone()).wait().is_err_and(differs), "nor after a restart");
    std::fs::remove_dir_all(folder.join("0")).expect("it was there");
    let again: Log<Sum> = open_log(configs[0].clone()).wait().expect("it takes part again");
    wait_until("its state is the same", || {
        again.propose(1).wait().is_ok() && again.status().health.verified.is_some()
    });
}

#[expect(clippy::disallowed_types, reason = "its random order is under test")]
type Tickets = std::collections::HashSet<u32>;

/// `apply` takes its order from a hash set.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Lottery {
    tickets: Tickets,
    winners: Vec<u32>,
}

impl State for Lottery {
    /// Whether the winners are drawn.
    type Command = bool;
    type Answer = ();
    fn apply(&mut self, draws: bool, _: &Entry) {
        self.tickets.extend(0..50);
        if draws {
            self.winners.extend(&self.tickets);
        }
    }
}

#[test]
#[ignore = "slow"]
fn replicas_that_all_differ_serve_nothing_until_a_recovery() {
    let (folder, compare_every) = (folder("disputed"), Duration::from_millis(200));
    let with_period = |config: Config| Config { compare_every, ..config };
    let configs = Vec::from_iter(with_disks(3, &folder).into_iter().map(with_period));
    let open = || {
        let opening = [0, 1, 2].map(|me| open_log::<Lottery>(configs[me].clone()));
        opening.map(|log| log.wait().expect("it takes part"))
    };
    let is_refused = |error: Error| {
        error.is_transient() && error.is_not_executed() && error.to_string().contains("differed")
    };
    let assert_closed = |logs: [Log<Lottery>; 3]| {
        for log in &logs {
            assert!(!log.status().health.is_ready);
            assert!(log.read(|_| ()).wait().is_err_and(is_refused));
            assert!(log.read_stale(|_| ()).wait().is_err_and(is_refused));
            assert!(log.propose(false).wait().is_err_and(is_refused));
            assert!(log.backup(folder.join("backup")).wait().is_err());
        }
        logs.iter().for_each(|log| log.close().wait().expect("it ends"));
    };

    let logs = open();
    logs[0].propose(false).wait().expect("it is executed");
    let filled = Some(logs[0].status().applied);
    wait_until("the sets count as equal", || {
        logs[0].propose(false).wait().is_ok() && logs[0].status().health.verified > filled
    });

    logs[0].propose(true).wait().expect("it is executed");
    wait_until("all know of the difference", || {
        _ = logs[0].propose(false).wait();
        logs.iter()
            .all(|log| log.status().health.waits_for().is_some_and(|it| it.contains("differed")))
    });
    assert_closed(logs);
    assert_closed(open());

    Log::recover(&configs[0], Lottery::default()).expect("it has the log");
    let alone = open_log::<Lottery>(configs[0].clone()).wait().expect("it takes part");
    assert_eq!(alone.read(|state| state.winners.len()).wait(), Ok(50));
}

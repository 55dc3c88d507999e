//! A replica whose state differs from that of the others.

use crate::cluster::configs;
use crate::members::folder;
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
        .map(|me| Log::open_with(configs[me].clone(), Sum { total: 0, bias: (me == 0).into() }));
    let logs = opening.map(|log| log.wait().expect("it takes part"));
    let differs = |error: Error| matches!(error, Error::Failed(why) if why.contains("differs from that of a majority"));
    wait_until("it answers no more", || {
        logs[1].propose(1).wait().is_ok() && logs[0].read(|_| ()).wait().is_err_and(differs)
    });
    assert!(Log::<Sum>::open(configs[0].clone()).wait().is_err_and(differs), "nor after a restart");
    std::fs::remove_dir_all(folder.join("0")).expect("it was there");
    let again: Log<Sum> = Log::open(configs[0].clone()).wait().expect("it takes part again");
    wait_until("its state is the same", || {
        again.propose(1).wait().is_ok() && again.status().health.verified.is_some()
    });
}

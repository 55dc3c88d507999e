//! A replica whose state differs from that of the others.

use crate::cluster::{Counters, add, configs};
use crate::members::folder;
use heardof_log::{Config, Error, Log};
use heardof_test_support::wait_until;
use std::time::Duration;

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
    let opening = [0, 1, 2].map(|me| {
        Log::open_with(
            configs[me].clone(),
            Counters { text: (me == 0).into(), ..Counters::default() },
        )
    });
    let logs = opening.map(|log| log.wait().expect("it takes part"));
    let differs = |error: Error| matches!(error, Error::Failed(why) if why.contains("differs from that of a majority"));
    wait_until("it answers no more", || {
        add(&logs[1], "a", 1).is_ok() && logs[0].read(|_| ()).wait().is_err_and(differs)
    });
    assert!(
        Log::<Counters>::open(configs[0].clone()).wait().is_err_and(differs),
        "nor after a restart"
    );
    std::fs::remove_dir_all(folder.join("0")).expect("it was there");
    let again: Log<Counters> = Log::open(configs[0].clone()).wait().expect("it takes part again");
    wait_until("its state is the same", || {
        add(&again, "a", 1).is_ok() && again.status().health.verified.is_some()
    });
}

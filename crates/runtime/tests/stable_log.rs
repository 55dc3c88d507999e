//! The catalogue's `stable_log`, whose leader answers before it has synced the commit.

use crate::support::{Site, all, assert_says};
use heardof_algorithms::StableLog;
use heardof_runtime::{Batch, Error, Runtime};
use std::sync::mpsc::channel;

type Log = Runtime<StableLog<Batch<String>>>;

#[test]
fn a_leader_that_was_closed_restarts_alone_with_all_that_it_has_acknowledged() {
    let site = Site::new("closed-leader", 3);
    let logs: Vec<Log> = site.all(|id| site.on_disk(id).start(()));
    (0..5).for_each(|k| assert_eq!(logs[0].submit(k.to_string()).wait(), Ok(k)));
    all(logs.iter().map(Log::close).collect());

    let log: Log = site.on_disk(0).start(()).wait().unwrap();
    assert_eq!(log.commands().from(4).try_next(), Ok(Some((4, "4".into()))));
}

#[test]
fn commands_are_applied_before_their_answers_until_a_panic_or_the_end() {
    let site = Site::new("apply", 1);
    let log: Log = site.in_memory(0).start(()).wait().unwrap();
    all(log.submit_all(["a", "b"].map(String::from)));

    let (sender, applied) = channel();
    let applying = log.apply(1, move |index, command| sender.send((index, command)).unwrap());
    let panicking = log.apply(0, |_, command| assert!(command != "c", "as asked"));
    log.submit("c".into()).wait().unwrap();
    assert_eq!(applied.try_iter().collect::<Vec<_>>(), [(1, "b".into()), (2, "c".into())]);
    assert_says(panicking, "as asked");

    log.close().wait().unwrap();
    assert_eq!(applying.wait(), Err(Error::Closed));
}

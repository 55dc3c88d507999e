//! Timers, the time of reads, and the index of a command.

use crate::cluster::{configs, consenting};
use heardof_log::{Entry, Error, Log, RequestId, State, WithReceipts};
use heardof_test_support::deliberate_delay;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A lease for so many milliseconds. The answer is the index of the command.
#[derive(Clone, Default, Serialize, Deserialize)]
struct Lease {
    end: Option<Duration>,
    expired: Vec<u64>,
}

impl State for Lease {
    type Command = u64;
    type Answer = u64;

    fn check(millis: &u64) -> Result<(), String> {
        if *millis <= 60_000 { Ok(()) } else { Err("too long".into()) }
    }

    fn apply(&mut self, millis: u64, entry: &Entry) -> u64 {
        self.end = Some(entry.time + Duration::from_millis(millis));
        entry.index
    }

    fn due(&self) -> Option<Duration> {
        self.end
    }

    fn on_timer(&mut self, entry: &Entry) {
        self.end = None;
        self.expired.push(entry.index);
    }
}

fn open() -> Vec<Log<WithReceipts<Lease>>> {
    let open = |config| consenting(config).keep_entries(1 << 20).open(WithReceipts::default());
    let opening = Vec::from_iter(configs(3).into_iter().map(open));
    opening.into_iter().map(|log| log.wait().expect("it takes part")).collect()
}

#[test]
fn a_lease_expires_without_a_client_and_only_some_subscribers_see_that() {
    let logs = open();
    let (mut commands, mut steps) = (logs[1].subscribe(0), logs[2].subscribe(0).with_timers());
    let granted = logs[0].propose(50).wait().unwrap();

    assert_eq!(steps.wait().unwrap().command, Some(50));
    let step = steps.wait().unwrap();
    assert!(step.command.is_none() && step.entry.time >= granted.time + Duration::from_millis(50));

    let next = logs[0].propose(60_000).wait().unwrap();
    assert_eq!([(); 2].map(|()| commands.wait().unwrap().index), [granted.index, next.index]);
    for log in &logs {
        assert_eq!(log.read(|lease| lease.expired.len()).wait(), Ok(1));
    }
}

#[test]
fn a_retry_gets_the_same_receipt_and_a_read_the_present_time() {
    let logs = open();
    let id = RequestId::new("a", 0);
    let first = logs[0].submit_once(&id, 60_000).wait().unwrap();
    assert_eq!(first.answer, first.index);

    for (log, pauses) in logs.iter().zip(1..) {
        deliberate_delay(Duration::from_millis(100));
        let now = log.read_timed(|_, now| now).wait().unwrap();
        assert!(now >= first.time + pauses * Duration::from_millis(80));
    }
    assert_eq!(logs[1].submit_once(&id, 60_000).wait(), Ok(first));
    assert_eq!(logs[0].propose(60_001).wait(), Err(Error::Refused("too long".into())));
}

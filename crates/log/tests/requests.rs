//! Deadlines, and request ids.

use crate::cluster::{Command, Counters, add, configs, consenting, open, open_log};
use heardof_log::{Answers, Entry, Error, Formats, Log, RequestError, RequestId, State};
use heardof_test_support::{deliberate_delay, wait_until};
use serde::{Deserialize, Serialize};
use std::time::Duration;

fn add_once(log: &Log<Counters>, id: &RequestId, more: u64) -> Result<u64, RequestError> {
    log.submit_once(id, Command::Add("a".into(), more)).timeout(Duration::MAX).wait()
}

#[test]
fn a_retry_gets_the_first_answer_at_any_replica() {
    let (logs, id) = (open(&configs(3)), RequestId::random());
    assert_eq!(add_once(&logs[0], &id, 5), Ok(5));
    assert_eq!(add_once(&logs[1], &id.next(), 5), Ok(10));
    assert_eq!([0, 1, 2].map(|k| add_once(&logs[k], &id, 5)), [Ok(5), Ok(5), Ok(5)]);
    assert_eq!(add_once(&logs[2], &id, 6), Err(RequestError::IdReused));
    assert!(!RequestError::IdReused.is_not_executed(), "another program may have written it");
    assert_eq!(add_once(&logs[0], &RequestId::new(&id.client, RequestId::WINDOW), 1), Ok(11));
    assert_eq!(add_once(&logs[0], &id, 5), Err(RequestError::TooOld));

    let (id, take) = (
        RequestId::new("x".repeat(RequestId::MAX_CLIENT), u64::MAX),
        Command::Take("a".into(), 20),
    );
    assert!(matches!(
        logs[0].submit_once(&id, take.clone()).wait(),
        Err(RequestError::NotExecuted(Error::Panicked(_)))
    ));
    assert_eq!(add(&logs[0], "a", 10), Ok(21));
    assert_eq!(
        logs[1].submit_once(&id, take).wait(),
        Ok(1),
        "a command that has panicked is not recorded"
    );

    let (id, long) = (RequestId::new("long", 0), Command::Text("x".repeat(200_000)));
    assert_eq!(
        [0, 1].map(|k| logs[k].submit_once(&id, long.clone()).wait()),
        [Ok(200_000), Ok(200_000)]
    );
    for client in [String::new(), "x".repeat(RequestId::MAX_CLIENT + 1)] {
        assert!(matches!(
            add_once(&logs[0], &RequestId::new(client, 0), 1),
            Err(RequestError::NotExecuted(Error::Refused(_)))
        ));
    }
}

#[test]
fn the_proposer_s_limit_on_keys_applies_at_all_replicas() {
    let limits = configs(2).into_iter().zip([2, 3]);
    let open = |(config, keys)| consenting(config).max_request_keys(keys).open(Counters::default());
    let opening = Vec::from_iter(limits.map(open));
    let logs = Vec::from_iter(opening.into_iter().map(|log| log.wait().expect("it takes part")));
    wait_until("the formats are final", || {
        logs.iter().all(|log| log.status().health.formats() == Formats::Final)
    });

    let refused = Err(RequestError::TooManyIds);
    for (replica, client, sequence, expected) in [
        (0, "till", 0, Ok(1)),
        (0, "a", 0, Ok(2)),
        (0, "b", 0, refused.clone()),
        (1, "b", 0, Ok(3)),
        (0, "b", 0, Ok(3)),
        (1, "c", 0, refused),
        (0, "till", 1, Ok(4)),
        (0, "paused", 9, Ok(5)),
    ] {
        let id = RequestId::new(client, sequence);
        assert_eq!(add_once(&logs[replica], &id, 1), expected, "{id}");
    }
}

#[test]
#[ignore = "slow"]
fn without_a_majority_a_request_times_out_and_is_never_executed() {
    let configs = crate::members::with_disks(2, &crate::members::folder("deadline"));
    let (logs, soon) = (open(&configs), Duration::from_millis(20));
    logs[1].close().wait().expect("it ends");
    wait_until("the other one notices", || !logs[0].status().health.is_ready);
    assert_eq!(
        logs[0].submit(Command::Add("a".into(), 1)).timeout(soon).wait(),
        Err(RequestError::Cancelled)
    );
    drop(logs[0].submit(Command::Add("a".into(), 10)));
    let (reads, run) = std::sync::mpsc::channel();
    let read = |reads: std::sync::mpsc::Sender<()>| logs[0].read(move |_| reads.send(()));
    let _never_awaited = read(reads.clone()).timeout(soon);
    assert_eq!(read(reads).timeout(soon).wait(), Err(RequestError::Unknown));
    let (held, behind) = (
        logs[0].submit(Command::Add("a".into(), 100)),
        logs[0].propose(Command::Add("a".into(), 1000)),
    );
    let _restarted = open(&configs[1..]);
    assert_eq!((held.wait(), behind.wait()), (Ok(100), Ok(1100)));
    assert!(run.recv().is_err(), "an expired read has run");
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Sum<const KEEPS: bool>(u64);

impl<const KEEPS: bool> State for Sum<KEEPS> {
    type Command = ();
    type Answer = u64;
    const ANSWERS: Answers<u64> =
        if KEEPS { Answers::kept_for(Duration::ZERO) } else { Answers::NOT_KEPT };
    fn apply(&mut self, (): (), _: &Entry) -> u64 {
        self.0 += 1;
        self.0
    }
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Brief(u64);

impl State for Brief {
    type Command = ();
    type Answer = u64;
    const ANSWERS: Answers<u64> = Answers::kept_for(Duration::from_secs(1));
    fn apply(&mut self, (): (), _: &Entry) -> u64 {
        self.0 += 1;
        self.0
    }
}

#[test]
#[ignore = "slow"]
fn idle_time_uses_up_a_key_and_downtime_does_not() {
    let config = crate::members::with_disks(1, &crate::members::folder("in-service")).remove(0);
    let submit_both = |log: &Log<Brief>| {
        [("key", 0), ("till", 7)]
            .map(|(name, k)| log.submit_once(&RequestId::new(name, k), ()).wait())
    };
    let outlast = || deliberate_delay(Duration::from_millis(2500));

    let log = open_log(config.clone()).wait().expect("it takes part");
    assert_eq!(submit_both(&log), [Ok(1), Ok(2)]);
    log.close().wait().expect("it ends");
    outlast();

    let log = open_log(config).wait().expect("it takes part");
    assert_eq!(submit_both(&log), [Ok(1), Ok(2)]);
    outlast();
    assert_eq!(submit_both(&log), [Ok(3), Ok(2)]);
}

#[test]
fn ids_expire_and_stop_a_program_that_keeps_no_answers() {
    let (configs, id) = (configs(3), RequestId::new("a", 0));
    let keeping = [0, 1].map(|k| open_log::<Sum<true>>(configs[k].clone()));
    let other = open_log::<Sum<false>>(configs[2].clone()).wait().expect("it takes part");
    let keeping = keeping.map(|log| log.wait().expect("it takes part"));
    assert!(
        matches!(other.submit_once(&id, ()).wait(), Err(RequestError::NotExecuted(Error::Refused(why))) if why.to_string().contains("ANSWERS"))
    );
    assert_eq!(keeping[0].submit_once(&id, ()).wait(), Ok(1));
    assert!(
        matches!(other.read(|_| ()).wait(), Err(Error::Failed(why)) if why.contains("ANSWERS"))
    );
    wait_until("the id expires", || keeping[1].submit_once(&id, ()).wait() == Ok(2));
}

//! Events, metrics and callbacks.

use crate::cluster::{Command, Counters, add, configs, consenting, open};
use heardof_log::{Config, Error, Log, MAX_PROPOSAL, RequestError};
use heardof_test_support::{deliberate_delay, wait_until};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, mpsc};
use std::time::Duration;

#[test]
fn closures_tracing_and_metrics_see_a_replica() {
    let lines = tempfile::NamedTempFile::new().expect("the directory is writable");
    // The replica has a thread of its own, so the subscriber must be global. It gets the events of
    // other tests, too.
    tracing_subscriber::fmt()
        .with_writer(std::sync::Mutex::new(lines.reopen().expect("it exists")))
        .init();
    let ((events, received), stops) = (mpsc::channel(), Arc::new(AtomicBool::new(false)));
    let mut config = configs(1).remove(0);
    config.names = vec![Some("traced".into())];
    let is_stopped = stops.clone();
    let builder = consenting(config)
        .on_event(move |event| _ = events.send(event.event))
        .stop_when(move || is_stopped.load(Relaxed));
    let log = builder.open(Counters::default()).wait().expect("it takes part");
    assert_eq!(
        (add(&log, "a", 1), add(&log, "a", 1), log.read(|_| ()).wait()),
        (Ok(1), Ok(2), Ok(()))
    );
    let counts =
        || ["commands_applied_total", "reads_total", "leads"].map(|name| log.metrics().get(name));
    wait_until("the metrics follow", || counts() == [Some(2), Some(1), Some(1)]);
    assert!(
        log.metrics()
            .to_string()
            .contains("# TYPE heardof_reads_total counter\nheardof_reads_total 1\n")
    );

    stops.store(true, Relaxed);
    wait_until("it ends", || add(&log, "a", 0) == Err(Error::Closed));
    assert_eq!(log.metrics().get("leads"), Some(0));
    assert!(received.try_iter().any(|event| event == "leader"));
    let traced = std::fs::read_to_string(lines.path()).expect("it is text");
    let is_leader = |line: &str| {
        line.contains("INFO heardof_log: leader slot=")
            && line.ends_with(r#"replica="traced" event="leader""#)
    };
    assert!(traced.lines().any(is_leader), "{traced}");
}

/// The count and the sum of a histogram.
fn totals(log: &Log<Counters>, name: &str) -> (u64, Duration) {
    let metrics = log.metrics();
    let histogram = metrics.histograms().iter().find(|it| it.name == name).expect("it exists");
    (histogram.count, histogram.sum)
}

#[test]
fn histograms_count_each_request_at_the_replica_that_took_it() {
    let directory = tempfile::tempdir().expect("it is writable");
    let on_disk = |config: Config| Config {
        storage: Some(directory.path().join(config.me.to_string())),
        ..config
    };
    let logs = open(&Vec::from_iter(configs(3).into_iter().map(on_disk)));

    let command = || Command::Add("a".into(), 1);
    for answer in logs[1].propose_all((0..100).map(|_| command())) {
        answer.wait().expect("there is a majority");
    }
    logs[1].submit(command()).wait().expect("there is a majority");
    logs[1].propose(Command::Text("x".repeat(2_000_000))).wait().expect("it goes in parts");

    let delay = Duration::from_millis(30);
    logs[1].read(move |_| deliberate_delay(delay)).wait().expect("there is a majority");
    logs[1].read_stale(|_| ()).wait().expect("it runs");

    let counts =
        |log| ["command_duration_seconds", "read_duration_seconds"].map(|it| totals(log, it).0);
    wait_until("all requests are counted", || counts(&logs[1]) == [102, 2]);
    assert_eq!(counts(&logs[0]), [0, 0]);
    assert!(totals(&logs[1], "read_duration_seconds").1 >= delay);
    assert!(totals(&logs[1], "sync_duration_seconds").0 > 0);
    assert_eq!(logs[1].metrics().get("request_errors_total"), Some(0));

    for closing in Vec::from_iter(logs.iter().map(Log::close)) {
        closing.wait().expect("it ends");
    }
}

#[test]
fn errors_are_counted() {
    let logs = open(&configs(2));
    let log = &logs[0];
    let counts =
        || ["request_errors_total", "requests_abandoned_total"].map(|name| log.metrics().get(name));

    log.propose(Command::Text("x".repeat(MAX_PROPOSAL))).wait().expect_err("it is too long");
    log.propose(Command::Take("a".into(), 1)).wait().expect_err("it panics");
    log.read(|_| panic!("a defect")).wait().expect_err("it panics");
    assert_eq!(counts(), [Some(3), Some(0)]);

    logs[1].close().wait().expect("it ends");
    wait_until("it misses the majority", || !log.status().health.is_ready);
    let timeout = Duration::from_millis(10);
    let command = log.submit(Command::Add("a".into(), 1)).timeout(timeout).wait();
    assert_eq!(command, Err(RequestError::Cancelled));
    log.read(|_| ()).timeout(timeout).wait().expect_err("there is no majority");

    wait_until("the replica drops both", || counts() == [Some(4), Some(2)]);
    assert_eq!(totals(log, "sync_duration_seconds").0, 0, "it has no disk");
}

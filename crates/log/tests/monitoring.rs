//! Events, metrics and callbacks.

use crate::cluster::{Counters, add, configs};
use heardof_log::{Builder, Error};
use heardof_test_support::wait_until;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, mpsc};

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
    let builder = Builder::new(config)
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

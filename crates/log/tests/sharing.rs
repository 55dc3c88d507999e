//! Several logs on one thread and one port.

use crate::cluster::{add, open};
use crate::members::folder;
use heardof_log::{Config, Event, Location, SharedThread};
use heardof_net::{issue_certificates, reserve_addresses};
use heardof_test_support::wait_until;
use std::sync::Mutex;
use std::thread::{self, ThreadId};
use std::time::Duration;

/// The thread of each event `leader`. A read would not show the thread of its replica, because on a
/// busy machine a worker runs it.
static THREADS: Mutex<Vec<ThreadId>> = Mutex::new(vec![]);

fn note_thread(event: &Event) {
    if event.event == "leader" {
        THREADS.lock().unwrap().push(thread::current().id());
    }
}

#[test]
fn logs_share_a_thread_and_a_port() {
    let (ports, certificates) =
        (reserve_addresses(3).expect("there are free ports").leak(), folder("shared certificates"));
    let threads = [(); 3].map(|()| SharedThread::new().expect("there are threads"));
    let config = |log: u64, me: usize| {
        let list = |of: &str| {
            ports
                .iter()
                .map(|port| format!("localhost:{}/{of}{log}", port.port()))
                .collect::<Vec<_>>()
                .join(",")
        };
        let config = Config::parse(me, &list("peers"), &list("clients")).expect("addresses");
        let certificates = (log == 1).then(|| certificates.clone());
        Config {
            thread: Some(threads[me].clone()),
            timeout: Duration::from_millis(200),
            certificates,
            on_event: note_thread,
            ..config
        }
    };
    let names: Vec<_> = config(1, 0)
        .locations()
        .expect("addresses")
        .iter()
        .map(Location::certificate_names)
        .collect();
    issue_certificates(&certificates, &names).expect("there is room");
    let logs =
        open(&(0..10).flat_map(|log| (0..3).map(move |me| config(log, me))).collect::<Vec<_>>());
    for (replicas, more) in logs.chunks(3).zip(1..) {
        assert_eq!(
            [0, 1, 2].map(|me| add(&replicas[me], "a", more)),
            [Ok(more), Ok(2 * more), Ok(3 * more)],
            "each has its own state"
        );
    }

    wait_until("the replicas have leaders", || THREADS.lock().unwrap().len() >= logs.len());
    let mut distinct = vec![];
    for id in THREADS.lock().unwrap().iter() {
        if !distinct.contains(id) {
            distinct.push(*id);
        }
    }
    assert_eq!(distinct.len(), threads.len(), "the replicas run in the shared threads");

    logs[0].close().wait().expect("it ends");
    assert_eq!(add(&logs[3], "a", 0), Ok(6), "the other logs of its thread go on");
    assert_eq!(add(&open(&[config(0, 0)])[0], "a", 0), Ok(3));
}

//! A long-lived algorithm with plain requests.

use crate::support::{Site, all, assert_says};
use heardof::prelude::*;
use heardof_runtime::{Error, Runtime, TransportKind};
use std::time::Duration;

/// Collects its own requests, which it reads only in every third round. 0 makes it panic, 1 forget,
/// and 2 halt.
#[derive(State)]
#[requests(u64)]
pub struct Collector {
    #[output]
    pub seen: Vec<u64>,
}

#[process]
impl Process for Collector {
    type Input = ();
    type Rounds = (Collect,);
    fn init(_input: (), _ctx: &Context<(), u64>) -> Self {
        Self { seen: Vec::new() }
    }
    fn halted(&self) -> bool {
        self.seen.last() == Some(&2)
    }
}

pub struct Collect;

#[round]
impl Round<Collector> for Collect {
    type Message = ();
    fn send(_p: &Collector, _ctx: &Context<(), u64>) -> Outbox<()> {
        broadcast(())
    }
    fn update(p: &mut Collector, _mailbox: &Mailbox<()>, ctx: &Context<(), u64>) {
        if ctx.round() % 3 == 2
            && let Some(request) = ctx.request()
        {
            assert!(*request != 0);
            if *request == 1 { p.seen.clear() } else { p.seen.push(*request) }
        }
    }
}

#[spec]
impl Collector {}

#[test]
#[ignore = "slow"]
fn each_request_is_read_once_and_survives_checkpoints_and_restarts() {
    let site = Site::new("requests", 2);
    let start = |id| site.on_disk::<Collector>(id).start(());
    let processes = site.all(start);
    all((3..150).map(|request| processes[0].request(request)).collect());
    all(processes.iter().map(Runtime::close).collect());
    let processes = site.all(start);
    processes[0].request(150).wait().unwrap();
    let mut outputs = processes[0].outputs(|collector| &collector.seen);
    assert!((3..=150).enumerate().all(|expected| outputs.wait() == Ok(expected)));
    assert_eq!(processes[1].read(|collector| collector.seen.len()).wait(), Ok(0));
}

#[test]
fn a_panic_or_a_shrinking_stream_ends_the_process() {
    for (request, words) in [(0, "`update` panicked"), (1, "may only grow")] {
        let site = Site::new("failure", 1);
        let process = site.in_memory::<Collector>(0).start(()).wait().unwrap();
        process.request(5).wait().unwrap();
        assert_eq!(process.request(request).wait(), Err(Error::Unknown));
        assert_says(process.ended(), words);
        assert_says(process.request(5), words);
    }
}

#[test]
fn a_halted_algorithm_can_be_read_and_refuses_requests() {
    let site = Site::new("halted", 1);
    let process = site.on_disk::<Collector>(0).start(()).wait().unwrap();
    process.request(2).wait().unwrap();
    process.close().wait().unwrap();
    let process = site.on_disk::<Collector>(0).start(()).wait().unwrap();
    assert!(assert_says(process.request(5), "has halted").is_not_executed());
    heardof_test_support::wait_until("it is not ready", || !process.health().is_ready);
    assert_eq!(process.read(|collector| collector.seen.clone()).wait(), Ok(vec![2]));
    assert_says(process.read(|collector| collector.seen[1]), "out of bounds");
    assert_says(
        process.with_timeout(Duration::from_millis(20)).wait_for(|_| None::<()>),
        "time-out",
    );
}

#[test]
fn a_wrong_configuration_is_named() {
    let mut site = Site::new("wrong", 1);
    assert_says(site.in_memory::<Collector>(1).start(()), "found 1");
    assert_says(
        site.in_memory::<Collector>(0).record("unused").start_instances(|_| None),
        "long-lived",
    );
    site.cluster.algorithm = Some("raft".into());
    assert_says(site.in_memory::<Collector>(0).start(()), "runs raft, not collector");
    site.cluster.transport = TransportKind::Udp;
    assert_says(site.in_memory::<Collector>(0).start(()), "expected transport");
}

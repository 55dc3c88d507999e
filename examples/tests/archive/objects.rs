//! The journals of `Linearizable` algorithms from release 0.1.5, each with three members. The
//! register depends on the fingerprint of `abd`.

use super::runtimes::cluster;
use super::till::Till;
use super::{wait, wait_all};
use crate::http::PATIENCE;
use heardof_algorithms::abd::{Abd, Operation};
use heardof_runtime::{Cluster, Described, Error, Runtime};
use heardof_test_support::Sample;
use std::time::Duration;

/// `abd` abandons an operation that misses a majority.
const MAX_ATTEMPTS: usize = 50;

/// p2 lacks the last nine of 20 writes, and the others were not closed.
#[test]
#[ignore = "slow"]
fn a_register_of_0_1_5_keeps_its_last_write() {
    let sample = Sample::unpack("0.1.5", "register");
    let cluster = cluster("vault", 3, "");
    for (id, value) in [20, 20, 11].into_iter().enumerate() {
        let alone = start::<Abd>(&sample, &cluster, id);
        assert_eq!(wait(alone.read(|p| p.stored.value)), value, "p{id}");

        let answer = alone.with_timeout(Duration::from_secs(1)).call(Operation::Read).wait();
        assert!(answer.unwrap_err().is_not_executed(), "p{id} has no majority");
        wait(alone.close());
    }

    let [current, lagging] = [1, 2].map(|id| start::<Abd>(&sample, &cluster, id));
    assert_eq!(call(&lagging, Operation::Read), 20);

    call(&lagging, Operation::Write(21));
    assert_eq!(call(&current, Operation::Read), 21);
    wait_all([current.close(), lagging.close()]);
}

/// The sum is 9, and p1 has asked to add 100 while p0 was down.
#[test]
#[ignore = "slow"]
fn an_open_operation_of_0_1_5_takes_effect_once() {
    let sample = Sample::unpack("0.1.5", "till");
    let cluster = cluster("vault", 3, "");
    let [caller, other] = [1, 2].map(|id| start::<Till>(&sample, &cluster, id));
    assert_eq!(wait(caller.read(|p| p.open)), Some(100));

    let equal = caller.call(100);
    let server = start::<Till>(&sample, &cluster, 0);
    assert_eq!(wait(equal), 209, "an equal call gets its own answer");
    assert_eq!(wait(other.call(0)), 209);
    wait_all([server.close(), caller.close(), other.close()]);
}

fn start<P: Described<Input = ()>>(sample: &Sample, cluster: &Cluster, id: usize) -> Runtime<P> {
    let builder = Runtime::builder(cluster.clone(), id).storage(sample.join(id.to_string()));
    wait(builder.on_event(|_| ()).start(()))
}

fn call(member: &Runtime<Abd>, operation: Operation) -> u64 {
    let member = member.with_timeout(PATIENCE);
    let mut answers = (0..MAX_ATTEMPTS).map(|_| member.call(operation).wait());
    answers.find(|answer| !answer.as_ref().is_err_and(Error::is_transient)).unwrap().unwrap()
}

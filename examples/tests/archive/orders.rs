//! Three members of a runtime of release 0.1.2, each with a checkpoint and a later journal. p0
//! and p1 were not closed.

use super::{wait, wait_all};
use heardof_algorithms::Raft;
use heardof_net::reserve_addresses;
use heardof_runtime::{Batch, Cluster, Runtime, TransportKind};
use heardof_test_support::Sample;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Serialize, Deserialize, PartialEq, Debug)]
enum Order {
    Place {
        item: String,
        cents: i128,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        note: Option<String>,
    },
    Rates(BTreeMap<u8, f64>),
    Limit(Option<Option<u32>>),
    Close,
}
type Member = Runtime<Raft<Batch<Order>>>;

/// p2 has only the first `SHARED` of `COUNT` orders.
const SHARED: u64 = 100;
const COUNT: u64 = 140;

fn order(k: u64) -> Order {
    match k % 4 {
        0 => Order::Place {
            item: format!("käse {k}"),
            cents: -(1 << 100) + i128::from(k),
            note: (k == 120).then(|| "n".repeat(100_000)),
        },
        1 => Order::Rates([(k as u8, 0.5)].into()),
        2 => Order::Limit(Some(None)),
        _ => Order::Close,
    }
}

fn check(member: &Member, count: u64) {
    let mut commands = member.commands();
    (0..count).for_each(|k| {
        assert!(commands.wait().expect("the member runs") == (k, order(k)), "order {k} differs")
    });
}

#[test]
#[ignore = "slow"]
fn a_runtime_of_0_1_2_reopens() {
    let sample = Sample::unpack("0.1.2", "orders");
    let addresses = reserve_addresses(3).expect("there are free ports").leak();
    let start = |id: usize| {
        let cluster = Cluster::local("orders", TransportKind::Tcp, addresses.clone());
        Member::builder(cluster, id).storage(sample.join(id.to_string())).start(())
    };

    // Alone, a member can have its orders only from its own directory.
    for (id, count) in [COUNT, COUNT, SHARED].into_iter().enumerate() {
        let member = wait(start(id));
        check(&member, count);
        wait(member.close());
    }

    let members = wait_all((0..3).map(start));
    for (member, k) in members.iter().zip(COUNT..) {
        assert_eq!(wait(member.submit(order(k))), k);
    }
    members.iter().for_each(|member| check(member, COUNT + 3));
    wait_all(members.iter().map(Runtime::close));
}

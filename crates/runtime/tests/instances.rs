//! Algorithms that decide once.

use crate::support::{Site, all, assert_says};
use heardof_algorithms::{FloodMin, LastVoting, OneThirdRule};
use heardof_runtime::{Payload, Runtime};

#[test]
fn all_processes_decide_one_of_their_large_payloads_and_remember_it() {
    let mut site = Site::new("decide", 3);
    site.cluster =
        site.cluster.clone().with_parameter("first", "p0").with_parameter("shortcut", "false");
    let start = |id| site.on_disk::<LastVoting<Payload<String>>>(id).start_instances(|_| None);
    let plan = |id: usize| Payload::new(&id.to_string().repeat(100_000)).unwrap();
    let processes = site.all(start);
    let decisions = site.all(|id| processes[id].propose(7, plan(id)));
    let winner = decisions[0].decision.clone().unwrap();
    assert!(
        (0..3).any(|id| plan(id).get() == winner.get())
            && decisions.iter().all(|state| state.decision.as_ref() == Some(&winner))
    );
    all(processes.iter().map(Runtime::close).collect());
    let alone = start(1).wait().unwrap();
    assert_eq!(alone.propose(7, plan(9)).wait().unwrap().decision, Some(winner));
    assert_says(alone.propose(u64::MAX, plan(9)), "reserved");
}

#[test]
fn peers_join_with_their_own_inputs() {
    let site = Site::new("join", 2);
    let processes = site.all(|id| site.in_memory::<OneThirdRule<u64>>(id).start_instances(Some));
    let decisions =
        all((0..100).map(|instance| processes[0].propose(instance, instance + 1)).collect());
    assert!(decisions.iter().zip(0..).all(|(state, instance)| state.decision == Some(instance)));
    assert_eq!(processes[1].propose(99, 0).wait().unwrap().decision, Some(99));
}

#[test]
fn a_forgotten_instance_never_starts_again() {
    let site = Site::new("forgotten", 1);
    let process = site.in_memory::<OneThirdRule<u64>>(0).start_instances(|_| None).wait().unwrap();
    all([1, 0].into_iter().chain(2..65_538).map(|instance| process.propose(instance, 7)).collect());
    (0..2).for_each(|instance| {
        _ = assert_says(process.propose(instance, 5), "no longer has its result")
    });
    assert_eq!(process.propose(2, 5).wait().unwrap().decision, Some(7));
}

#[test]
fn an_assumption_about_the_network_must_be_accepted() {
    assert_says(
        Site::new("assumes", 3).in_memory::<FloodMin<u64>>(0).start_instances(|_| None),
        "accept it with assume",
    );
}

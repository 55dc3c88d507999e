//! How promptly and how often the steps come.

use super::*;
use heardof_test_support::by_tier;

/// An idle cluster in which one alarm was just set, with this delay.
fn cluster_with_alarm(seed: u64, replicas: usize, delay: u64, defect: Defect) -> World {
    let mut world = cluster(seed, replicas, 1 << 6);
    DELAY.set(Some(delay));
    DEFECT.set(defect);
    world.await_handles();
    world.run_for(2 * SECOND);

    let order = world.order(1, 1);
    world.execute(0, &order);
    world
}

fn steps() -> usize {
    WITNESS.with_borrow(|witness| witness.steps.len())
}

#[test]
#[ignore = "slow"]
fn each_alarm_rings_once_under_faults() {
    for seed in 0..by_tier(4, 40) {
        let again = format!("log-canaries timer {seed}");
        std::panic::catch_unwind(|| run_timers(seed, false)).expect(&again);
    }
}

#[test]
#[ignore = "slow"]
fn an_idle_cluster_takes_one_prompt_step_and_rests_again() {
    for (seed, replicas, delay) in [(0, 1, 30), (1, 3, 30), (2, 3, 1500), (3, 3, 0)] {
        let mut world = cluster_with_alarm(seed, replicas, delay, Defect::None);
        let before = world.slots();

        assert!(world.await_alarms(2 * SECOND) <= 25, "seed {seed}");
        world.expect_rest();
        assert!(steps() == 1 && world.slots() <= before + 1, "seed {seed}");
    }
}

#[test]
fn an_alarm_outlives_the_leader_and_all_members() {
    let mut world = cluster_with_alarm(0, 3, 500, Defect::None);
    world.crash(world.hosts[0].view().leader, Crash::Power);
    assert!(world.await_alarms(3 * SECOND) <= 1000);

    let mut world = cluster_with_alarm(1, 3, 500, Defect::None);
    (0..3).for_each(|host| world.crash(host, Crash::Process));
    world.run_for(SECOND);
    (0..2).for_each(|host| world.start(host));
    world.await_alarms(5 * SECOND);

    world.start(2);
    world.expect_rest();
    assert_eq!(steps(), 1);
}

#[test]
#[ignore = "slow"]
fn a_defective_timer_does_not_flood_the_log_and_a_repaired_program_ends_it() {
    for (defect, expected) in [(Defect::StaysDue, 8..=14), (Defect::Panics, 3..=4)] {
        let mut world = cluster_with_alarm(0, 3, 0, defect);
        world.run_for(8 * SECOND);
        assert!(expected.contains(&steps()), "{} steps", steps());

        // The members still serve, and have undone what a step did before its panic.
        let order = world.order(1, 1);
        world.execute(1, &order);

        world.deploy(Program::Repaired);
        world.await_alarms(5 * SECOND);
        world.expect_rest();
        world.check();
    }
}

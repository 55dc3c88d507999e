//! The runs of the simulation with algorithms of the catalogue: for example
//! `run_ordered("raft", Kind::Faults, 7, true)`.

use super::availability::run_episodes;
use super::failing_node::Algorithms;
use super::oracle::Coverage;
use super::resources::run_limited;
use super::storm::run_among;
use crate::{Batches, Ordering};
use heardof_algorithms_log::{Raft, StableLog};
use heardof_sim::platform::Kind;
use std::sync::LazyLock;

/// The names for [`run_ordered`]. With `mixed`, the operator changes among the first three. With
/// `failing`, both algorithms stall, halt or panic at random points.
pub const ORDERINGS: [&str; 5] = ["slots", "raft", "stable_log", "mixed", "failing"];

static RAFT: LazyLock<Ordering> = LazyLock::new(Ordering::of::<Raft<Batches>>);
static STABLE_LOG: LazyLock<Ordering> = LazyLock::new(Ordering::of::<StableLog<Batches>>);

pub(super) fn orderings_named(ordering: &str) -> Vec<Ordering> {
    match ordering {
        "slots" => vec![],
        "raft" => vec![RAFT.clone()],
        "stable_log" => vec![STABLE_LOG.clone()],
        "mixed" => vec![Ordering::slots(), RAFT.clone(), STABLE_LOG.clone()],
        "failing" => vec![RAFT.clone(), STABLE_LOG.clone()],
        _ => panic!("expected one of {ORDERINGS:?}, found {ordering}"),
    }
}

/// Like [`run`](super::storm::run), with small segments of one of the [`ORDERINGS`].
pub fn run_ordered(ordering: &str, kind: Kind, seed: u64, is_traced: bool) -> Coverage {
    let orderings = orderings_named(ordering);
    let algorithms =
        if ordering == "failing" { Algorithms::Unreliable } else { Algorithms::Correct };
    match kind {
        Kind::Faults => run_among(seed, orderings, algorithms, is_traced),
        Kind::Resources => run_limited(seed, orderings, is_traced),
        Kind::Availability => run_episodes(seed, orderings, is_traced),
    }
}

#[cfg(test)]
mod tests {
    use super::super::failing_node::{Failure, Flaw};
    use super::super::resources::run_under;
    use super::super::sample::assert_covered;
    use super::super::world::{Crash, Shape, World};
    use super::super::{MS, TIMEOUT};
    use super::*;
    use crate::platform::environment::lock;
    use heardof_sim::platform::{Conditions, Limits, Random, availability};
    use heardof_test_support::by_tier;
    use std::panic::{AssertUnwindSafe, catch_unwind};

    #[test]
    #[ignore = "slow"]
    fn random_runs_with_algorithms_lose_no_acknowledged_write() {
        let events = [
            "seals",
            "returns to the slots",
            "rollouts with both orderings",
            "rollouts without the old ordering",
            "rounds of segments replayed",
            "crashes at the start of a segment",
            "faults while frames of a segment are held",
            "joins",
            "removals",
            "forced seals after a stall",
            "forced seals after a panic or a halt",
            "faults during a forced seal",
            "returns to an abandoned algorithm",
        ];
        assert_covered(&events, (18, 72), |seed| {
            let algorithms = &ORDERINGS[1..];
            let ordering = algorithms[seed as usize % algorithms.len()];
            let again = format!("to repeat: log-canaries trace {seed} {ordering} faults");
            catch_unwind(|| run_ordered(ordering, Kind::Faults, seed, false)).expect(&again)
        });
    }

    #[test]
    #[ignore = "slow"]
    fn no_replica_appends_a_slot_of_another_history() {
        let mut failed = vec![];
        for ordering in [None, Some(&*RAFT), Some(&*STABLE_LOG)] {
            for seed in 0..by_tier(8, 100) {
                let has_store = seed % 2 == 1;
                let shape = Shape {
                    replicas: 3,
                    has_disks: true,
                    is_typed: has_store,
                    has_store,
                    size_divisor: 1 << 8,
                };
                let run = || {
                    let mut world = World::new(seed, shape);
                    world.use_orderings(ordering.into_iter().cloned().collect());
                    world.roll_back();
                };
                if catch_unwind(AssertUnwindSafe(run)).is_err() {
                    failed.push(format!("{ordering:?}, seed {seed}"));
                }
            }
        }
        assert!(failed.is_empty(), "{failed:#?}");
    }

    #[test]
    #[ignore = "slow"]
    fn random_runs_need_no_more_than_their_resources_allow() {
        for (seed, ordering) in (0..by_tier(6, 60)).zip(["slots", "stable_log"].iter().cycle()) {
            let again = format!("to repeat: log-canaries trace {seed} {ordering} resources");
            std::panic::catch_unwind(|| run_ordered(ordering, Kind::Resources, seed, false))
                .expect(&again);
        }
    }

    #[test]
    #[ignore = "slow"]
    fn slow_disks_and_narrow_links_are_endured() {
        let slow = Limits { sync: 300 * MS, ..Limits::default() };
        let narrow = Limits { byte_time: 1000, ..Limits::default() };
        for ordering in ["slots", "stable_log"] {
            for (limits, command_bytes) in [(slow, 2000), (narrow, 1_200_000)] {
                let conditions = Conditions { limits: vec![limits; 3], command_bytes };
                run_under(&conditions, Random::new(0), orderings_named(ordering), false);
            }
        }
    }

    fn run_available(ordering: &str, seed: u64) -> Coverage {
        let again = format!("to repeat: log-canaries trace {seed} {ordering} availability");
        catch_unwind(|| run_ordered(ordering, Kind::Availability, seed, false)).expect(&again)
    }

    #[test]
    #[ignore = "slow"]
    fn a_healthy_majority_answers_in_time() {
        for (seed, ordering) in (0..).zip(["slots", "stable_log", "slots"]) {
            run_available(ordering, seed);
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_healthy_majority_answers_in_time_in_every_kind_of_episode() {
        for ordering in ["slots", "stable_log"] {
            let events = [&availability::EVENTS[..], &availability::ODD_EVENTS].concat();
            assert_covered(&events, (60, 500), |seed| run_available(ordering, seed));
        }
    }

    fn cluster(ordering: &Ordering) -> World {
        let shape = Shape {
            replicas: 3,
            has_disks: true,
            is_typed: false,
            has_store: false,
            size_divisor: 1 << 6,
        };
        let mut world = World::new(0, shape);
        world.use_orderings(vec![ordering.clone()]);
        world.hosts.iter().for_each(|host| host.machine.orderings.borrow_mut().segment_bytes = 1);
        world.await_preferred_ordering();
        world
    }

    #[test]
    #[ignore = "slow"]
    fn a_seal_waits_for_no_time_out_even_if_a_member_is_down() {
        for ordering in [&*RAFT, &*STABLE_LOG] {
            for down in [None, Some(0), Some(2)] {
                let mut world = cluster(ordering);
                down.inspect(|host| world.crash(*host, Crash::Power));
                world.load = Some(10 * MS);
                world.run_for(20 * TIMEOUT);

                let before = world.oracle.borrow().coverage["seals"];
                world.oracle.borrow_mut().silence.longest = 0;
                world.run_for(10 * TIMEOUT);
                let seals = world.oracle.borrow().coverage["seals"] - before;
                let silence = world.oracle.borrow().silence.longest;
                assert!(
                    seals > 5 && silence < TIMEOUT,
                    "{ordering:?} without {down:?}: {seals} seals, {silence} ns"
                );
            }
        }
    }

    /// These segments are shorter than an attempt at a forced seal.
    #[test]
    #[ignore = "slow"]
    fn ordinary_seals_do_not_keep_an_algorithm_that_fails_at_one_member() {
        let abandoners =
            |world: &World| (0..3).filter(|host| world.hosts[*host].view().has_abandoned).count();

        for (ordering, victim, failure, sync_time) in [
            (&*RAFT, 2, Failure::Panic, TIMEOUT),
            (&*STABLE_LOG, 2, Failure::Panic, 0),
            (&*STABLE_LOG, 1, Failure::Halt, TIMEOUT),
        ] {
            let case = format!("{ordering:?}: {failure:?} at {victim}, syncs of {sync_time} ns");
            let mut world = cluster(ordering);
            world.load = Some(10 * MS);
            world.run_for(4 * TIMEOUT);

            world.oracle.borrow_mut().seals.allows_failures = true;
            world.hosts[victim].machine.sync_time.set(sync_time);
            world.hosts[victim].machine.flaw.set(Some(Flaw { failure, events_left: 1 }));
            assert!(world.run_until(60 * TIMEOUT, |world| abandoners(world) == 3), "{case}");

            // That failure does not count after a retry.
            world.hosts[victim].machine.flaw.set(None);
            world.await_preferred_ordering();
            assert!(!world.run_until(10 * TIMEOUT, |world| abandoners(world) > 0), "{case}");
            world.check();
        }
    }

    /// After a kill, only the algorithm can tell what the rounds of that member have committed.
    #[test]
    #[ignore = "slow"]
    fn a_member_reports_without_the_algorithm_only_after_a_close() {
        for is_closed in [true, false] {
            let mut world = cluster(&STABLE_LOG);
            world.load = Some(2 * TIMEOUT);
            world.run_for(10 * TIMEOUT);

            let flaw = Flaw { failure: Failure::Stall, events_left: 0 };
            world.hosts.iter().for_each(|host| host.machine.flaw.set(Some(flaw)));
            world.oracle.borrow_mut().seals.allows_failures = true;
            world.run_for(2 * TIMEOUT);
            if is_closed {
                world.terminate(2)
            } else {
                world.crash(2, Crash::Process)
            }
            let program = world.hosts[2].machine.orderings.take();
            world.start(2);

            // The first attempt is cancelled, which must not erase what the close has stored.
            if world.run_until(300 * TIMEOUT, |world| world.hosts[2].machine.is_frozen.get()) {
                world.hosts[1].machine.blocked_until.set(world.now() + 100 * TIMEOUT);
            }

            let has_left = |world: &World| world.hosts[0].view().has_abandoned;
            assert_eq!(world.run_until(600 * TIMEOUT, has_left), is_closed);
            world.crash(2, Crash::Power);
            world.hosts[2].machine.orderings.replace(program);
            world.start(2);
            assert!(world.run_until(500 * TIMEOUT, has_left));
            world.check();
        }
    }

    /// A process that dies before its sync leaves a write that the next one reads from the cache.
    #[test]
    #[ignore = "slow"]
    fn a_loss_of_power_keeps_what_the_last_start_has_read() {
        for ordering in [&Ordering::slots(), &*RAFT] {
            for changes in 0..8 {
                let mut world = cluster(ordering);
                world.death = Some(Crash::Process);
                world.load = Some(20 * MS);
                lock(&world.hosts[0].volume).changes_left = Some(changes);
                assert!(world.run_until(20 * TIMEOUT, |world| !world.hosts[0].is_running()));

                world.calm();
                world.start(0);
                let applied = world.hosts[0].view().applied;
                world.crash(0, Crash::Power);
                world.start(0);
                assert!(world.hosts[0].view().applied >= applied, "{ordering:?}, {changes}");
            }
        }
    }

    #[test]
    #[ignore = "slow"]
    fn a_segment_that_begins_on_slow_links_fails_over_quickly_on_fast_ones() {
        for down in 0..3 {
            let mut world = cluster(&STABLE_LOG);
            world.network.borrow_mut().weather.min_delay = 200 * MS;
            world.load = Some(100 * MS);
            world.run_for(200 * TIMEOUT);
            let first = world.hosts[0].view().segment.first;
            let has_sealed = |world: &World| world.hosts[0].view().segment.first > first;
            assert!(world.run_until(400 * TIMEOUT, has_sealed));

            world.calm();
            world.load = None;
            world.run_for(40 * TIMEOUT);
            world.crash(down, Crash::Power);
            world.load = Some(10 * MS);
            let applied = |world: &World| world.hosts[(down + 1) % 3].view().applied;
            let before = applied(&world);
            assert!(world.run_until(60 * TIMEOUT, |world| applied(world) > before), "{down}");
        }
    }
}

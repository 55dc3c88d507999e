//! Samples of the simulation, and a crash at each file operation of one scenario.

use super::program::Algorithm;
use super::world::{Crash, SECOND, World};
use super::{Coverage, Kind, faults, pace, run, run_byzantine, run_calls};
use heardof_log::internal::lock;
use heardof_sim::platform::{Random, availability};
use heardof_test_support::by_tier;
use std::ops::Range;
use std::panic::{RefUnwindSafe, catch_unwind};

/// Runs these seeds, and checks that they have covered these events.
fn passes(kind: Kind, seeds: Range<u64>, events: &[&str]) {
    all_pass(kind.name(), &|seed| run(kind, seed, false), seeds, events);
}

fn all_pass(
    kind: &str,
    run: &(dyn Fn(u64) -> Coverage + RefUnwindSafe),
    seeds: impl Iterator<Item = u64>,
    events: &[&str],
) {
    let mut total = Coverage::new();
    for seed in seeds {
        let Ok(coverage) = catch_unwind(|| run(seed)) else {
            panic!(
                "to repeat: cargo run --release --manifest-path testing/canaries/Cargo.toml --bin \
                 runtime-canaries -- trace {seed} {kind}"
            )
        };
        coverage.into_iter().for_each(|(event, count)| *total.entry(event).or_default() += count);
    }

    for event in events {
        assert!(total.get(event).is_some_and(|count| *count > 0), "no {event} in {total:?}");
    }
}

#[test]
fn a_run_depends_on_its_seed_alone() {
    assert_eq!(run(Kind::Faults, 1, false), run(Kind::Faults, 1, false));
}

#[test]
#[ignore = "slow"]
fn no_acknowledged_command_is_lost_under_faults() {
    let events = [
        "closed processes",
        "compactions of a running process",
        "cuts",
        "deaths at a file operation",
        "full disks",
        "kills",
        "losses of power",
        "refusals",
        "releases",
        "unknown outcomes",
    ];
    passes(Kind::Faults, 0..by_tier(40, 1000), &events);
}

#[test]
#[ignore = "slow"]
fn calls_are_linearizable_under_faults() {
    let events = [
        "absent clients",
        "cuts",
        "distant callers",
        "losses of power",
        "refusals",
        "suspensions",
        "unknown outcomes",
    ];
    all_pass("calls", &|seed| run_calls(seed, false), 0..by_tier(20, 1000), &events);
}

/// After the pause it finds one of the two servers distant, but needs both.
#[test]
fn a_client_is_served_right_after_a_pause() {
    all_pass("calls", &|seed| run_calls(seed, false), 1855..1856, &["suspensions"]);
}

#[test]
#[ignore = "slow"]
fn commands_need_no_more_than_limited_resources_allow() {
    passes(Kind::Resources, 0..by_tier(20, 500), &["killed followers", "killed leaders"]);
}

#[test]
fn a_healthy_majority_answers_in_time() {
    passes(Kind::Availability, 0..3, &[]);
}

/// The last round trips to that member include the stall of the leader.
#[test]
fn no_round_keeps_waiting_for_a_slow_member_that_died_in_a_stall() {
    passes(Kind::Availability, 2518..2519, &[]);
}

#[test]
#[ignore = "slow"]
fn a_healthy_majority_answers_in_time_in_every_kind_of_episode() {
    passes(Kind::Availability, 0..by_tier(100, 500), &availability::EVENTS);
}

#[test]
#[ignore = "slow"]
fn one_faulty_member_breaks_nothing() {
    let events = [
        "altered sections",
        "certificates",
        "forged batches",
        "forged messages",
        "invented signals",
        "long absences",
        "losses of power",
        "releases",
        "restarts without peers",
        "runs with twins",
    ];
    all_pass("byzantine", &|seed| run_byzantine(seed, false), 0..by_tier(20, 1000), &events);
}

#[test]
#[ignore = "slow"]
fn members_that_are_far_behind_late_or_down_hold_nobody_up() {
    let events = ["absences of minutes", "dead leaders", "late entries"];
    // These are seeds that `run_byzantine` passes on, so that the printed command repeats them.
    let seeds = (0..by_tier(8, 200)).map(|k| 8 * k + 7);
    all_pass("byzantine", &|seed| pace::run(seed, false), seeds, &events);
}

#[test]
fn a_block_is_not_repeated_in_the_votes() {
    const BYTES: u64 = 30_000;
    for algorithm in [Algorithm::Tendermint, Algorithm::Hotstuff] {
        let mut world = World::new(Random::new(1), algorithm, 4, 1, false);
        world.run_until(10 * SECOND, World::are_all_started);
        let mut sent_for = |height| {
            let before = world.network.borrow().sent_bytes;
            (0..4).for_each(|host| _ = world.request(host, BYTES, height, SECOND));
            world.run_for(SECOND / 2);
            assert!(world.oracle.decided().contains(&height));
            world.network.borrow().sent_bytes - before
        };

        // The members learn that their peers read digests when they first send them a block.
        let sent = [0, 1, 2, 3, 4, 5].map(&mut sent_for);
        // A member that is slow may get a second copy with a decision.
        let is_few = |bytes: &u64| (3 * BYTES..6 * BYTES).contains(bytes);
        assert!(sent[4..].iter().all(is_few), "{algorithm:?}: {sent:?}");
    }
}

/// The process of host 0 dies after so many file operations, from its first start to its eighth
/// request. Returns whether it got that far.
fn dies_after(algorithm: Algorithm, n: usize, crash: Crash, operations: u64) -> bool {
    let mut world = World::new(Random::new(operations), algorithm, n, 1 << 16, false);
    world.hosts[0].death = (crash, 0);
    lock(&world.hosts[0].machine.volume).changes_left = Some(operations);

    for instance in 0..8 {
        world.run_until(10 * SECOND, World::are_all_started);
        world.request(0, 100, instance, SECOND);
        world.run_until(SECOND, |world| !world.has_open_requests());
    }
    faults::recover(&mut world);
    world.coverage().contains_key("deaths at a file operation")
}

#[test]
#[ignore = "slow"]
fn a_process_may_die_at_each_file_operation() {
    for algorithm in [Algorithm::StableLog, Algorithm::Raft, Algorithm::LastVoting] {
        for &n in by_tier(&[1][..], &[1, 3]) {
            for &crash in by_tier(&[Crash::Power][..], &[Crash::Power, Crash::Kill]) {
                let deaths = (0..).take_while(|k| dies_after(algorithm, n, crash, *k)).count();
                assert!(deaths > 30, "{algorithm:?} makes only {deaths} file operations");
            }
        }
    }
}

//! Whole logs in virtual time, for hundreds of seeds: messages are lost, delayed, duplicated and reordered, replicas crash and pause.
//! Histories are linearizable, every command is executed at most once, all replicas execute the same commands, and live replicas get
//! answers.

use crate::world;
use crate::world::{Cut, MS, TIMEOUT, World};
use heardof_core::Pid;

/// In the first of these a replica crashed that had joined and not yet learned so, and took itself for one that was removed. In the second one was
/// so slow that nearly nothing else was simulated.
const FOUND: [u64; 2] = [1027, 2049];

#[test]
fn what_clients_see_is_linearizable_whatever_the_network_does() {
    let seeds = std::env::var("SEEDS").map_or(150, |text| text.parse().expect("SEEDS is a number"));
    let mut sums = [0; 4];
    let first = std::env::var("FIRST").map_or(0, |text| text.parse().expect("FIRST is a number"));
    for of_one in (first..first + seeds).chain(FOUND).map(world::run) {
        sums.iter_mut().zip(of_one).for_each(|(sum, more)| *sum += more);
    }
    let [operations, restarts, changes, rounds] = sums;
    println!("{operations} operations, {restarts} replicas came back, they changed {changes} times, {rounds} rounds replayed");
    assert!(operations > 400 * seeds && restarts > seeds / 4 && changes > seeds / 10 && rounds > operations, "{sums:?}");
}

#[test]
fn when_the_leader_is_gone_another_one_leads_within_three_time_outs() {
    without(|world| world.hosts[0].alive = false);
}

/// What it says is heard: it may still propose when another one has been elected.
#[test]
fn when_the_leader_hears_nobody_another_one_leads_within_three_time_outs() {
    without(|world| world.net.cut = Some((u64::MAX, Cut::Deaf(0))));
}

/// Tests how long no client is answered after this fault hits the first leader.
fn without(strike: impl Fn(&mut World)) {
    let mut silences = vec![];
    for seed in 0..50 {
        let mut world = World::new(3, seed, 0, MS / 5);
        world.start();
        let when = 5 * TIMEOUT + world.chance(TIMEOUT);
        world.until(when, true);
        strike(&mut world);
        world.silence = 0;
        if std::env::var("TELL").is_ok_and(|of| of == seed.to_string()) {
            let struck = world.now;
            for _ in 0..40 {
                world.until(world.now + 10 * MS, true);
                println!("after {} ms\n{}", (world.now - struck) / MS, world.told());
            }
        }
        world.until(world.now + 20 * TIMEOUT, true);
        silences.push(world.silence);
        assert_ne!(world.hosts[1].replica.leader(), Pid::new(0), "seed {seed}\n{}", world.told());
        world.check(&format!("seed {seed}"));
    }
    silences.sort_unstable();
    println!("without answers: median {} ms, at most {} ms", silences[25] / MS, silences[49] / MS);
    assert!(silences[25] < 3 * TIMEOUT, "{silences:?}");
}

#[test]
fn a_restarted_replica_takes_part_again_without_clients() {
    // How many replicas, which are gone, which lose their votes, a broken link, and whether p0 still leads then.
    for (n, gone, restarted, cut, stays) in [
        (3, &[][..], &[0][..], None, false),
        (5, &[], &[0, 1], None, false),
        (5, &[1], &[0], None, false),
        (5, &[0], &[3], None, false),
        (3, &[], &[1], None, true),
        (3, &[], &[1], Some(Cut::OneWay(1, 0)), true),
    ] {
        for seed in (0..30).step_by(3) {
            let case = format!("seed {seed}: of {n}, {gone:?} gone and {restarted:?} restarted");
            let mut world = World::new(n, seed, 0, MS / 5);
            world.start();
            world.until(5 * TIMEOUT, false);
            gone.iter().for_each(|k| world.hosts[*k].alive = false);
            restarted.iter().for_each(|k| world.restart(*k));
            assert!(restarted.iter().all(|k| !world.hosts[*k].replica.is_member()), "{case}");
            world.net.cut = cut.map(|cut| (u64::MAX, cut));
            world.until(world.now + 80 * TIMEOUT, false);
            assert!(restarted.iter().all(|k| world.hosts[*k].replica.is_member()), "{case}\n{}", world.told());
            assert_eq!(world.hosts[2].replica.leader() == Pid::new(0), stays, "{case}\n{}", world.told());
            let applied = world.hosts[2].replica.applied();
            world.heal(&case);
            assert_eq!(world.hosts[2].replica.applied(), applied, "{case}: the log is idle again");
        }
    }
}

/// A replica that is cut off from the leader forwards its commands through others, and repeatedly catches up from them.
#[test]
fn a_replica_apart_from_the_leader_serves_its_clients() {
    for seed in 0..3 {
        let mut world = World::new(3, seed, 0, MS / 5);
        world.start();
        for cut in [Cut::OneWay(0, 1), Cut::OneWay(1, 0)].into_iter().cycle().take(8) {
            world.until(world.now + 5 * TIMEOUT, true);
            world.net.cut = Some((world.now + 30 * TIMEOUT, cut));
            let answered = |world: &World| -> u32 { (0..3).map(|session| world.hosts[1].replica.next(session)).sum() };
            let before = answered(&world);
            world.until(world.now + 30 * TIMEOUT, true);
            let count = answered(&world) - before;
            assert!(count > 5, "seed {seed}: the clients of p1 were answered {count} times\n{}", world.told());
        }
        world.heal(&format!("seed {seed}"));
    }
}

#[test]
fn clients_of_a_busy_leader_leave_room_for_those_of_others() {
    let mut world = World::new(3, 0, 0, MS / 5);
    world.start();
    world.until(5 * TIMEOUT, true);
    let answered = |world: &World| -> u32 { (0..3).map(|session| world.hosts[1].replica.next(session)).sum() };
    assert_eq!(world.hosts[0].replica.leader(), Pid::new(0));
    let before = answered(&world);
    for _ in 0..50 {
        // Each takes 18 bytes: five times what may be under way.
        world.flood(0, 300_000usize.saturating_sub(world.hosts[0].replica.waiting() / 18));
        world.until(world.now + MS / 5, true);
        assert!(world.hosts[0].replica.waiting() > 1 << 20, "it is busy all the time");
    }
    let count = answered(&world) - before;
    assert!(count > 10, "in 10 ms, the clients of p1 were answered {count} times\n{}", world.told());
}

#[test]
fn a_replica_that_has_all_the_clients_leads() {
    let mut world = World::new(3, 0, 0, MS / 5);
    world.start();
    let mut turns_with_clients_at = |replicas: &[usize], turns: u64| {
        for _ in 0..turns {
            replicas.iter().for_each(|k| world.flood(*k, 1));
            world.until(world.now + MS, false);
        }
        world.hosts[0].replica.leader()
    };
    assert_eq!(turns_with_clients_at(&[1], 1000), Pid::new(0), "it may be for a moment");
    assert_eq!(turns_with_clients_at(&[1], 4000), Pid::new(1), "it goes on");
    assert_eq!(turns_with_clients_at(&[0, 2], 8000), Pid::new(1), "others have clients as well");
    assert_eq!(turns_with_clients_at(&[2], 5000), Pid::new(2), "they are gone");
}

/// Keys and leases expire by the log's clock: it follows real time, regardless of wall clocks and leader changes.
#[test]
fn the_clock_of_the_log_passes_as_monotonic_clocks_do() {
    const HOUR: u64 = 3_600_000;
    type Strike = fn(&mut World);
    let strikes: [(&str, Strike); 7] = [
        ("the leader's clock goes ahead", |world| world.hosts[0].skew += HOUR),
        ("and back", |world| world.hosts[0].skew -= HOUR),
        ("the others' clocks go ahead", |world| (1..3).for_each(|k| world.hosts[k].skew += HOUR)),
        ("one of them leads", |world| world.hosts[0].alive = false),
        ("it comes back", |world| {
            world.hosts[0].alive = true;
            world.comes_back(0);
        }),
        ("the clocks of all are right again", |world| (1..3).for_each(|k| world.hosts[k].skew -= HOUR)),
        ("all start again", |world| (0..3).for_each(|k| world.comes_back(k))),
    ];
    for seed in [1, 4, 7] {
        let mut world = World::new(3, seed, 0, MS / 5);
        world.hosts.iter_mut().for_each(|host| host.skew = 100 * HOUR);
        world.start();
        world.until(10 * TIMEOUT, true);
        for (what, strike) in strikes {
            strike(&mut world);
            world.until(world.now + 20 * TIMEOUT, true);
            let time = world.hosts[1].replica.machine().clock;
            let off = time.abs_diff(100 * HOUR + world.now / MS);
            assert!(off < 1000, "seed {seed}, {what}: the log is off by {off} ms\n{}", world.told());
        }
        world.heal(&format!("seed {seed}"));
    }
}

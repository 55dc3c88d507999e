//! A sample of the random runs, and scenarios with an expected outcome.

use super::digest::digest_of;
use super::ledger::{Command, ID_LIFETIME, request};
use super::sample::assert_covered;
use super::storm::run;
use super::world::{Crash, Shape, World};
use super::{MS, TIMEOUT};
use crate::RequestId;
use crate::error::ReplicaError;
use crate::platform::environment::lock;
use heardof_sim::platform::{Cut, End, Weather};
use heardof_test_support::by_tier;

#[test]
#[ignore = "slow"]
fn random_runs_lose_no_acknowledged_write() {
    let events = [
        "writes",
        "reads",
        "rounds replayed",
        "dead connections",
        "directories lost under a replica",
        "joins",
        "removals",
        "crashes of joiners",
        "crashes within a disk operation",
        "restarts of removed replicas",
        "lost data directories",
        "places beyond forgotten votes",
        "foreign data directories",
        "data directories rolled back",
        "missing files",
        "truncated files",
        "zeroed ends of files",
        "flipped bits",
        "damaged journals in reused files",
        "slots with groups of commands",
        "damaged spare files",
        "repaired panics",
        "slots skipped",
        "cancelled requests",
        "answers after an unknown outcome",
        "repeated answers",
        "reused ids",
        "expired reads",
        "reads on a snapshot",
        "stale reads",
        "stale reads at unready replicas",
        "refused request keys",
        "answered late attempts",
        "retries after long outages",
        "rolling upgrades",
        "old directories",
        "local replicas",
        "large states",
        "entries for subscribers",
        "resumed subscriptions",
        "subscriptions that begin with a read",
        "subscribers that lag",
        "lost commits of a store",
        "old copies of data directories beside a store",
        "learners with a store",
        "stores that are completed from the log",
        "recoveries from one data directory",
        "recoveries from several data directories",
        "transfers of the leadership",
        "snapshots on demand",
        "backups through a handle",
        "backups over a connection",
        "restores among old members",
        "starts refused after an interrupted restore or recovery",
        "subscribers of another history",
        "neighbouring clusters",
    ];
    assert_covered(&events, (24, 72), |seed| {
        let again = format!(
            "to repeat: cargo run --release --manifest-path testing/canaries/Cargo.toml --bin \
             log-canaries -- trace {seed} faults"
        );
        std::panic::catch_unwind(|| run(seed, false)).expect(&again)
    });
}

#[test]
#[ignore = "slow"]
fn a_run_depends_on_its_seed_alone() {
    let digests = || [0, 1, 2, 3, 4, 5].map(|seed| digest_of(|| run(seed, false)));
    let first = digests();

    assert_eq!(first, digests());
    assert!(first.windows(2).all(|pair| pair[0] != pair[1]), "{first:?}");
}

/// After a restart, a store has to derive the hashes of its log at earlier slots.
#[test]
#[ignore = "slow"]
fn two_histories_also_stop_a_store_that_is_behind() {
    let shape =
        Shape { replicas: 3, has_disks: true, is_typed: true, has_store: true, size_divisor: 256 };
    (0..12).for_each(|seed| World::new(seed, shape).roll_back());
}

/// The paused replica finds a call from before the other history in a new connection.
#[test]
#[ignore = "slow"]
fn a_call_that_has_waited_does_not_vouch_for_later_slots() {
    let shape =
        Shape { replicas: 3, has_disks: true, is_typed: true, has_store: false, size_divisor: 256 };
    (0..40).for_each(|seed| World::new(seed, shape).roll_back());
}

/// Random runs seldom get there.
#[test]
#[ignore = "slow"]
fn a_wrong_store_is_refused() {
    let shape =
        Shape { replicas: 3, has_disks: true, is_typed: true, has_store: true, size_divisor: 4096 };
    let is_refused = |seed| {
        let mut world = World::new(seed, shape);
        world.make_whole();
        world.replace_store(1);
        world.check();
        world.oracle.borrow().coverage.contains_key("refused stores")
    };
    assert!((0..40).any(is_refused));
}

/// The receiver pauses during the transfer, until its source has spooled the later writes.
#[test]
#[ignore = "slow"]
fn a_backlog_spares_a_second_transfer_and_may_be_lost() {
    let shape = Shape {
        replicas: 3,
        has_disks: true,
        is_typed: true,
        has_store: true,
        size_divisor: 1 << 14,
    };
    let installs = |world: &World| lock(&world.hosts[1].volume).defects.installs;
    let source = |world: &World| {
        world.hosts.iter().position(|host| {
            lock(&host.volume).names().iter().any(|name| name.contains("backlog."))
        })
    };

    for seed in 0..by_tier(4, 80) {
        let mut world = World::new(seed, shape);
        world.make_whole();
        world.crash(1, Crash::Process);
        world.write_more(150);
        world.start(1);
        let has_begun = |world: &World| {
            world.hosts.iter().any(|host| lock(&host.volume).defects.written_views > 0)
        };
        assert!(world.run_until(100 * TIMEOUT, has_begun), "seed {seed}");
        world.hosts[1].machine.blocked_until.set(u64::MAX);

        world.load = Some(5 * MS);
        assert!(world.run_until(30_000 * MS, |world| source(world).is_some()), "seed {seed}");
        let host = source(&world).expect("it was just found");
        match seed % 4 {
            0 => world.crash(host, Crash::Power),
            1 => lock(&world.hosts[host].volume).is_full = true,
            _ => {}
        }
        world.run_for(2 * TIMEOUT);

        world.calm();
        world.check();
        assert!(seed % 4 < 2 || installs(&world) == 1, "seed {seed}: the transfer is repeated");
        assert!(world.run_until(70_000 * MS, |world| source(world).is_none()), "seed {seed}");
    }
}

/// About one random run in a hundred has each of these events, which is too rare for the sample.
#[test]
#[ignore = "slow"]
fn rare_faults_lose_no_acknowledged_write() {
    type Strike = fn(&mut World, usize);
    let cases: [(Strike, bool, &str); 3] = [
        (World::crash_after_install, true, "crashes after the installation of a snapshot"),
        (World::lose_log, true, "stores without their data directory"),
        (World::use_wrong_program, false, "starts refused for undecodable data"),
    ];
    let shape = Shape {
        replicas: 3,
        has_disks: true,
        is_typed: true,
        has_store: true,
        size_divisor: 1 << 14,
    };

    for (strike, has_store, event) in cases {
        let has_event = |seed| {
            let mut world = World::new(seed, Shape { has_store, ..shape });
            world.make_whole();
            world.write_more(20);
            strike(&mut world, 1);
            world.check();
            world.oracle.borrow().coverage.contains_key(event)
        };
        assert!((0..400).any(has_event), "no run has {event}");
    }
}

/// A cluster in which all members vote.
fn cluster(seed: u64, replicas: usize, has_disks: bool) -> World {
    let mut world = World::new(
        seed,
        Shape { replicas, has_disks, is_typed: false, has_store: false, size_divisor: 1 << 6 },
    );
    world.make_whole();
    world
}

impl World {
    /// A further client of a bare replica.
    pub(super) fn connect(&self, host: usize) -> End {
        self.network.borrow_mut().connect(None, host)
    }

    /// Sends commands that change nothing.
    fn send(&self, end: End, count: usize) {
        self.network.borrow_mut().send(end, request(false, Command::default()).repeat(count));
    }

    /// How long one such command takes.
    pub(super) fn write(&mut self, end: End) -> u64 {
        let begun = self.now();
        self.send(end, 1);
        assert!(
            self.run_until(60_000 * MS, |world| !world.network.borrow().sockets[end]
                .received
                .is_empty()),
            "{}",
            self.describe()
        );
        self.network.borrow_mut().sockets[end].received.clear();
        self.now() - begun
    }
}

#[test]
#[ignore = "slow"]
fn another_replica_leads_within_six_time_outs() {
    // A deaf leader is still heard, and may propose when another one has been elected.
    let faults: [fn(&mut World); 2] =
        [|world| world.crash(0, Crash::Power), |world| world.cut(20 * TIMEOUT, Cut::Deaf(0))];
    for fault in faults {
        let silence = |seed| {
            let mut world = cluster(seed, 3, false);
            world.load = Some(5 * MS);
            world.run_for(5 * TIMEOUT);
            fault(&mut world);
            world.oracle.borrow_mut().silence.longest = 0;
            world.run_for(10 * TIMEOUT);
            assert_ne!(world.leader_at(1), 0, "seed {seed}");
            let silence = world.oracle.borrow().silence.longest;
            world.check();
            silence
        };
        let mut silences: Vec<u64> = (0..11).map(silence).collect();
        silences.sort_unstable();
        assert!(silences[5] < 6 * TIMEOUT, "{silences:?}");
    }
}

#[test]
#[ignore = "slow"]
fn a_restarted_replica_votes_again_in_an_idle_cluster() {
    // How many replicas, which are down, which lose their votes, a broken link, and whether host 0
    // still leads then.
    for (n, down, restarted, cut, stays) in [
        (3, &[][..], &[0][..], None, false),
        (5, &[], &[0, 1], None, false),
        (5, &[1], &[0], None, false),
        (5, &[0], &[3], None, false),
        (3, &[], &[1], None, true),
        (5, &[], &[1], Some(Cut::OneWay(1, 0)), true),
    ] {
        for seed in 0..4 {
            let case = format!("seed {seed}: of {n}, {down:?} down and {restarted:?} restarted");
            let mut world = cluster(seed, n, false);
            down.iter().for_each(|host| world.crash(*host, Crash::Power));
            cut.inspect(|cut| world.cut(u64::MAX / 2, *cut));
            restarted.iter().for_each(|host| world.lose_data(*host));
            assert!(
                world.run_until(80 * TIMEOUT, |world| restarted
                    .iter()
                    .all(|host| world.hosts[*host].view().votes)),
                "{case}"
            );
            assert_eq!(world.leader_at(2) == 0, stays, "{case}");
            world.run_for(20 * TIMEOUT);
            let applied = world.hosts[2].view().applied;
            world.run_for(40 * TIMEOUT);
            assert_eq!(world.hosts[2].view().applied, applied, "{case}: the log is idle again");
        }
    }
}

/// It forwards its commands through another replica, and catches up from that one.
#[test]
#[ignore = "slow"]
fn a_replica_that_cannot_reach_the_leader_serves_its_clients() {
    let mut world = cluster(0, 3, false);
    world.load = Some(10 * MS);
    for cut in [Cut::OneWay(0, 1), Cut::OneWay(1, 0)].repeat(2) {
        world.run_for(5 * TIMEOUT);
        world.cut(30 * TIMEOUT, cut);
        let before = world.hosts[1].clients.answers;
        world.run_for(30 * TIMEOUT);
        assert!(world.hosts[1].clients.answers > before + 5, "{cut:?}");
    }
    world.check();
}

#[test]
#[ignore = "slow"]
fn clients_of_a_busy_leader_leave_room_for_those_of_others() {
    let mut world = cluster(0, 3, false);
    let (flood, other): (Vec<End>, End) =
        ((0..16).map(|_| world.connect(0)).collect(), world.connect(1));
    // Several times what may be in flight.
    flood.iter().for_each(|end| world.send(*end, 30_000));
    world.run_for(5 * MS);
    let time = world.write(other);
    let answered: usize = flood
        .iter()
        .map(|end| world.network.borrow().sockets[*end].received.len() / super::ledger::REPLY)
        .sum();
    assert!(answered < 16 * 30_000 && time < 5 * MS, "{time} ns, after {answered} other commands");
}

#[test]
#[ignore = "slow"]
fn a_replica_that_has_all_the_clients_leads() {
    let mut world = cluster(0, 3, false);
    let mut leader_after = |hosts: &[usize], writes: usize| {
        let ends: Vec<End> = hosts.iter().map(|host| world.connect(*host)).collect();
        ends.iter().cycle().take(writes).for_each(|end| _ = world.write(*end));
        world.leader_at(0)
    };
    assert_eq!(leader_after(&[1], 500), 0, "it may be for a moment");
    assert_eq!(leader_after(&[1], 700), 1, "it goes on");
    assert_eq!(leader_after(&[0, 2], 2400), 1, "others have clients as well");
    assert_eq!(leader_after(&[2], 1200), 2, "they are gone");
}

#[test]
#[ignore = "slow"]
fn the_successor_of_a_leader_waits_for_no_lingering_decision() {
    for has_disks in [false, true] {
        let mut world = cluster(0, 3, has_disks);
        world.network.borrow_mut().weather = Weather { jitter: 0, ..Weather::calm() };
        world.hosts.iter().for_each(|host| host.machine.sync_time.set(MS / 10));
        world.run_for(10 * TIMEOUT);

        let end = world.connect(1);
        let slowest = (0..1200).map(|_| world.write(end)).max();
        assert_eq!(world.leader_at(0), 1);
        assert!(slowest < Some(3 * MS), "{slowest:?} ns");
    }
}

#[test]
#[ignore = "slow"]
fn time_outs_adapt_to_the_round_trip() {
    for round_trip in [20 * MS, 100 * MS, 200 * MS, 400 * MS] {
        let mut world = World::new(
            0,
            Shape {
                replicas: 3,
                has_disks: true,
                is_typed: false,
                has_store: false,
                size_divisor: 1 << 6,
            },
        );
        world.network.borrow_mut().weather =
            Weather { min_delay: round_trip / 2, ..Weather::calm() };
        (0..3).for_each(|host| world.start(host));
        assert!(
            world.run_until(30 * round_trip + 1000 * MS, World::is_whole),
            "{}",
            world.describe()
        );
        let [leader, follower] = [0, 1].map(|host| world.connect(host));
        for (end, round_trips) in [(leader, 1), (follower, 2)].repeat(10) {
            let time = world.write(end);
            assert!(
                time < round_trips * round_trip + 15 * MS,
                "{} ms at a round trip of {} ms",
                time / MS,
                round_trip / MS
            );
        }
        assert_eq!(world.leader_at(2), 0);
    }
}

/// The first replica of a cluster that has grown from one to three, with its original command line
/// and an empty data directory.
#[test]
fn a_first_replica_that_has_lost_its_data_does_not_go_on_alone() {
    for is_reachable in [true, false] {
        let mut world = cluster(0, 1, true);
        for _ in 0..2 {
            world.join();
            world.check();
        }
        world.load = Some(20 * MS);
        world.check();
        assert_eq!(world.members(), [0, 1, 2]);
        if is_reachable {
            world.load = Some(20 * MS);
            world.lose_data(0);
            world.check();
            continue;
        }
        world.cut(40 * TIMEOUT, Cut::Isolate(0));
        world.hosts[0].machine.is_foreign.set(true);
        world.lose_data(0);
        world.run_for(80 * TIMEOUT);
        assert!(
            matches!(world.hosts[0].error, Some(ReplicaError::SplitFrom(_))),
            "{}",
            world.describe()
        );
        world.start(0);
        assert!(!world.hosts[0].is_running(), "its data directory is marked");
    }
}

#[test]
fn a_change_is_not_decided_after_its_caller_has_given_up() {
    let mut world = cluster(0, 3, true);
    (1..3).for_each(|host| world.crash(host, Crash::Process));
    world.run_for(TIMEOUT);
    world.remove(2);
    world.run_for(40 * TIMEOUT);
    world.check();
    assert_eq!(world.members(), [0, 1, 2]);
}

#[test]
fn a_store_refuses_an_old_copy_of_its_journals() {
    let mut world = World::new(
        0,
        Shape {
            replicas: 3,
            has_disks: true,
            is_typed: true,
            has_store: true,
            size_divisor: 1 << 6,
        },
    );
    world.make_whole();
    world.roll_back_log(0);
    world.check();
}

/// The clock of the log stands still while all replicas are down, and jumps when they have agreed
/// on the time.
#[test]
#[ignore = "slow"]
fn an_outage_uses_up_no_request_id() {
    for has_store in [false, true] {
        let mut world = World::new(
            0,
            Shape { replicas: 3, has_disks: true, is_typed: true, has_store, size_divisor: 1 << 6 },
        );
        let restart_after = |world: &mut World, downtime: u64| {
            (0..3).for_each(|host| world.crash(host, Crash::Process));
            world.hosts.iter_mut().for_each(|host| host.skew += downtime);
            world.supervise();
        };
        // How many commands there were when this one was executed.
        let submit = |world: &mut World, client: &str| {
            assert!(world.run_until(100 * TIMEOUT, |world| world.handle(0).is_some()));
            let command = Command { id: 1, amount: 1, ..Command::default() };
            let request = world
                .handle(0)
                .expect("it is open")
                .submit(Some(&RequestId::new(client, 0)), command);
            let answer =
                world.wait_for(0, request, 100 * TIMEOUT).expect("an outcome").expect("an answer");
            world.run_for(20 * TIMEOUT);
            answer.count
        };
        let lifetime = ID_LIFETIME.as_millis() as u64;
        world.make_whole();
        // An id is kept longer if its slot has the same time as the first takeover.
        world.run_for(20 * TIMEOUT);
        assert_eq!(submit(&mut world, "early"), 1);
        restart_after(&mut world, 2 * lifetime);
        assert_eq!(
            [submit(&mut world, "late"), submit(&mut world, "late"), submit(&mut world, "early")],
            [2, 2, 1],
            "{has_store}"
        );
        restart_after(&mut world, lifetime - 60_000);
        assert_eq!([submit(&mut world, "late"), submit(&mut world, "late")], [2, 2], "{has_store}");
    }
}

#[test]
#[ignore = "slow"]
fn requests_survive_long_pauses_and_upgrades() {
    for seed in 0..6 {
        for script in [World::stay_away, World::upgrade, World::retry_after_outages] {
            let shape = Shape {
                replicas: 3,
                has_disks: true,
                is_typed: true,
                has_store: seed % 2 == 1,
                size_divisor: 1 << 14,
            };
            script(&mut World::new(seed, shape));
        }
    }
}

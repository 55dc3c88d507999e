//! What distance, disks and sick members cost a log with a stable leader, and what a power loss
//! may take from it. All times are virtual.

use crate::timed::{Cluster, MS, SECOND};
use heardof::prelude::*;
use heardof_core::context::Coin;

type Sickness = (&'static str, fn(&mut Cluster));

/// Conditions of p2 under which it still reaches a majority.
const SLOW: [Sickness; 8] = [
    ("always last", |cluster| cluster.around(2, |link| link.delay = 4 * MS)),
    ("100 ms away", |cluster| cluster.around(2, |link| link.delay = 50 * MS)),
    ("400 ms away", |cluster| cluster.around(2, |link| link.delay = 200 * MS)),
    ("slow link", |cluster| cluster.links[0][2].delay = 150 * MS),
    ("slow link after an outage", |cluster| {
        cluster.links[0][2].delay = 12 * MS;
        cluster.links[0][2].is_cut = true;
        cluster.load(&[0, 2], 600 * MS);
        cluster.links[0][2].is_cut = false;
    }),
    ("slow disk", |cluster| cluster.members[2].sync_time = 30 * MS),
    ("deaf to the leader", |cluster| cluster.links[0][2].is_cut = true),
    ("unheard by the leader", |cluster| cluster.links[2][0].is_cut = true),
];

const CUT_OFF: [Sickness; 3] = [
    ("dead", |cluster| cluster.around(2, |link| link.is_cut = true)),
    ("deaf", |cluster| cluster.links.iter_mut().for_each(|links| links[2].is_cut = true)),
    ("mute", |cluster| cluster.links[2].iter_mut().for_each(|link| link.is_cut = true)),
];

fn longest(latencies: &[u64]) -> u64 {
    *latencies.last().unwrap()
}

#[test]
fn a_write_at_the_leader_takes_one_round_trip_whenever_it_comes() {
    for (n, round_trip) in [(3, 200 * MS), (5, 400 * MS)] {
        let mut cluster = Cluster::new(n, round_trip, MS);
        for pause in (0..20).map(|k| k * k * 7 * MS) {
            cluster.load(&[], pause);
            let latency = cluster.write(0);
            assert!(latency <= round_trip + 6 * MS, "{latency} ns after a pause of {pause} ns");
        }
    }
}

#[test]
fn a_write_waits_for_two_syncs_among_three_processes_and_for_three_among_five() {
    for (n, at_leader) in [(3, 1), (5, 2)] {
        let mut cluster = Cluster::new(n, 0, 10 * MS);
        cluster.members.iter_mut().for_each(|member| member.syncs = 0);

        assert_eq!([(); 20].map(|()| cluster.write(0)), [(at_leader as u64 + 1) * 10 * MS; 20]);
        assert_eq!([0, 1, 2].map(|p| cluster.members[p].syncs), [20 * at_leader, 20, 20]);
    }
}

#[test]
fn any_majority_keeps_a_write_whose_commit_the_leader_has_not_synced() {
    for gone in 0..3 {
        let mut cluster = Cluster::new(3, 4 * MS, 3 * MS);
        cluster.around(2, |link| link.is_cut = true);
        cluster.write(0);
        let acknowledged = cluster.members[0].reported.clone();

        cluster.around(0, |link| link.is_cut = true);
        (0..3).for_each(|p| _ = cluster.lose_power(p));
        assert_eq!([0, 1, 2].map(|p| cluster.applied(p).len()), [3, 4, 3]);

        let [a, b] = [1, 2].map(|k| (gone + k) % 3);
        cluster.links[a][b].is_cut = false;
        cluster.links[b][a].is_cut = false;
        cluster.load(&[], 10 * SECOND);
        assert!([a, b].iter().all(|p| cluster.applied(*p) == acknowledged), "without p{gone}");
    }
}

#[test]
#[ignore = "slow"]
fn a_sick_follower_costs_at_most_a_fifth_of_the_throughput() {
    for n in [3, 5] {
        let healthy = 6 * Cluster::new(n, 4 * MS, MS).load(&[0], SECOND)[0].len();
        for (name, sicken) in SLOW.iter().chain(&CUT_OFF) {
            let mut cluster = Cluster::new(n, 4 * MS, MS);
            sicken(&mut cluster);

            let sick = cluster.load(&[0], 6 * SECOND)[0].len();
            assert!(5 * sick >= 4 * healthy, "{name}, n = {n}: {sick} of {healthy} writes");
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_slow_follower_commits_and_catches_up_beside_a_busy_or_idle_leader() {
    for (name, sicken) in SLOW {
        for writers in [&[2][..], &[2, 0], &[2, 1]] {
            let mut cluster = Cluster::new(3, 4 * MS, MS);
            sicken(&mut cluster);

            let latency = longest(&cluster.load(writers, 8 * SECOND)[0]);
            assert!(latency < 5 * SECOND, "{name}, writers {writers:?}: {latency} ns");

            cluster.load(&[], 4 * SECOND);
            assert!(cluster.members[2].reported == cluster.members[0].reported, "{name}");
            assert_eq!(cluster.leader(2), Some(Pid::new(0)), "{name}");
        }
    }
}

#[test]
fn a_member_that_is_cut_off_does_not_disturb_a_distant_majority() {
    for (name, sicken) in CUT_OFF {
        let mut cluster = Cluster::new(3, 200 * MS, MS);
        sicken(&mut cluster);
        cluster.load(&[0, 2], 5 * SECOND);

        let latency = longest(&cluster.load(&[0, 2], 5 * SECOND)[0]);
        assert!(latency < 300 * MS, "{name}: {latency} ns");
    }
}

#[test]
fn the_survivors_replace_their_leader_within_a_few_time_outs() {
    for (round_trip, limit) in [(MS, SECOND), (200 * MS, 5 * SECOND)] {
        let mut cluster = Cluster::new(3, round_trip, MS);
        cluster.around(0, |link| link.is_cut = true);

        let latency = cluster.write(1);
        assert!(latency < limit, "{latency} ns");
    }
}

#[test]
#[ignore = "slow"]
fn the_leader_answers_while_a_follower_fetches_50_megabytes() {
    let mut cluster = Cluster::new(3, 4 * MS, MS);
    cluster.around(2, |link| link.is_cut = true);
    cluster.padding = 500_000;
    (0..100).for_each(|_| _ = cluster.write(0));

    cluster.padding = 0;
    cluster.around(2, |link| link.is_cut = false);
    cluster.around(2, |link| link.nanos_per_byte = 100);
    let latency = longest(&cluster.load(&[0], 10 * SECOND)[0]);
    assert!(latency < SECOND, "{latency} ns");
    assert!(cluster.members[2].reported.len() > 103);
}

#[test]
#[ignore = "slow"]
fn a_follower_catches_up_although_a_window_takes_seconds_to_encode() {
    let mut cluster = Cluster::new(3, 4 * MS, MS);
    cluster.around(2, |link| link.is_cut = true);
    cluster.padding = 3 << 20;
    (0..24).for_each(|_| _ = cluster.write(0));
    cluster.load(&[], 5 * SECOND);

    cluster.encoding_nanos_per_byte = 80;
    cluster.around(2, |link| link.is_cut = false);
    cluster.load(&[], 40 * SECOND);
    assert_eq!(cluster.members[2].reported.len(), 27);
}

#[test]
fn a_power_loss_takes_only_rounds_that_nobody_has_seen() {
    let mut cluster = Cluster::new(3, 4 * MS, 3 * MS);
    let mut lossy_restarts = 0;
    for bits in (0..60).map(Coin::scramble) {
        cluster.load(&[0, 1, 2], bits % (100 * MS));
        for p in (0..3).filter(|p| bits >> (40 + p) & 1 == 1) {
            lossy_restarts += usize::from(cluster.lose_power(p) > 0);
        }
    }

    cluster.load(&[], 5 * SECOND);
    let log = &cluster.members[0].reported;
    assert!(cluster.members.iter().all(|member| member.reported == *log));
    assert!((0..3).all(|p| cluster.applied(p) == *log));
    assert!(lossy_restarts >= 20 && log.len() >= 30, "{lossy_restarts}, {}", log.len());
}

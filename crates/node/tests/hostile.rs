//! Mutated frames: a short version of the example `hostile`, which says what it does and what has
//! to hold.

use crate::campaign::{Attack, MAX_INSTANCES, Plan, name};
use crate::mutate;
use crate::record::{Target, Value};
use heardof_algorithms::{LastVoting, OneThirdRule};
use heardof_node::Counters;

/// Attacks, and says what the node counted.
fn attack<P: Target>(park: bool) -> Counters {
    let mut attack = Attack::<P>::new(Plan { frames: 30_000, seed: 1, park, only: None });
    attack.part(0, 1);
    let report = attack.report();
    assert!(
        report.frames == 30_000 && report.most_live <= MAX_INSTANCES && report.decided > 100,
        "{report:?}"
    );
    for (mutation, count) in mutate::MUTATIONS.iter().zip(report.mutations) {
        assert!(count > 0, "no frame was {}", name(*mutation));
    }
    let c = report.counters;
    assert!(c.frames_in > 18_000, "most have a good checksum: {c:?}");
    c
}

/// How often each reason to drop something occurred.
fn dropped(c: &Counters) -> Vec<u64> {
    let refused = [
        c.frames_malformed,
        c.wrong_version,
        c.wrong_cluster,
        c.wrong_fingerprint,
        c.unknown_sender,
        c.refused_instance,
    ];
    let late = [
        c.unknown_instance,
        c.messages_malformed,
        c.messages_late,
        c.messages_duplicate,
        c.messages_too_far_ahead,
    ];
    let told = [c.early_dropped, c.decisions_malformed, c.decisions_known];
    [&refused[..], &late, &told].concat()
}

/// Without durable states and with them; the frames get as deep as they are meant to, though some
/// reasons are rare in one attack.
fn stands_mutated_frames<P: Target>() {
    let both = [false, true].map(attack::<P>);
    assert!(
        dropped(&both[0]).iter().zip(dropped(&both[1])).all(|(a, b)| a + b > 0),
        "every reason to drop something occurs: {both:?}"
    );
}

#[test]
#[ignore = "slow"]
fn last_voting_stands_mutated_frames() {
    stands_mutated_frames::<LastVoting<Value>>();
}

#[test]
#[ignore = "slow"]
fn one_third_rule_stands_mutated_frames() {
    stands_mutated_frames::<OneThirdRule<Value>>();
}

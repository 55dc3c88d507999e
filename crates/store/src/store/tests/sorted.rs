//! Sorted sets, and what takes members by chance.

use super::*;
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};
use std::collections::BTreeMap;

#[test]
fn sorted_sets() {
    let mut store = Store::default();
    says(
        &mut store,
        &[
            ("ZADD z 1 a 2 b 3 c", ":3"),
            ("ZADD z NX 9 a 4 d", ":1"),
            ("ZADD z GT CH 0 a 5 b", ":1"),
            ("ZADD z XX INCR 1.5 c", "$3 4.5"),
            ("ZADD z NX XX 1 a", "-ERR XX and NX options at the same time are not compatible"),
            ("ZADD z nan a", "-ERR value is not a valid float"),
            ("ZRANGE z 0 -1 WITHSCORES", "*8 $1 a $1 1 $1 d $1 4 $1 c $3 4.5 $1 b $1 5"),
            ("ZRANGE z (1 +inf BYSCORE LIMIT 1 1", "*1 $1 c"),
            ("ZRANGE z 0 0 REV", "*1 $1 b"),
            ("ZREVRANGEBYSCORE z 5 4 LIMIT 0 2", "*2 $1 b $1 c"),
            ("ZRANK z c", ":2"),
            ("ZREVRANK z c", ":1"),
            ("ZCOUNT z -inf (5", ":3"),
            ("ZINCRBY z inf a", "$3 inf"),
            ("ZINCRBY z -inf a", "-ERR resulting score is not a number (NaN)"),
            ("ZPOPMAX z", "*2 $1 a $3 inf"),
            ("ZMPOP 2 none z MIN COUNT 2", "*2 $1 z *2 *2 $1 d $1 4 *2 $1 c $3 4.5"),
            ("ZSCORE z b", "$1 5"),
            ("SADD s b x", ":2"),
            ("ZUNION 2 z s WEIGHTS 2 1 WITHSCORES", "*4 $1 x $1 1 $1 b $2 11"),
            ("ZINTERSTORE to 2 z s AGGREGATE MIN", ":1"),
            ("ZRANGE to 0 -1 WITHSCORES", "*2 $1 b $1 1"),
            ("ZDIFF 2 s z", "*1 $1 x"),
            ("ZADD same 0 a 0 b 0 c 0 d", ":4"),
            ("ZRANGE same [b (d BYLEX", "*2 $1 b $1 c"),
            ("ZLEXCOUNT same - +", ":4"),
            ("ZREMRANGEBYLEX same - [b", ":2"),
            ("TYPE same", "+zset"),
            ("ZREM same c d", ":2"),
            ("EXISTS same", ":0"),
            ("ZADD far 1e300 a 0.1 b -inf c", ":3"),
            ("ZRANGE far 0 -1 WITHSCORES", "*6 $1 c $4 -inf $1 b $3 0.1 $1 a $6 1e+300"),
        ],
    );
    comes_back(&store);
}

/// The same as a plain map that is sorted each time.
#[test]
fn members_are_in_order_whatever_comes_and_goes() {
    let (mut sorted, mut twin) = (Sorted::default(), BTreeMap::new());
    let mut random = SplitMix64::seed_from_u64(1);
    let mut next = || random.next_u64();
    for step in 0..20_000 {
        let (member, score) = ((next() % 2000).to_string().into_bytes(), (next() % 50) as f64);
        if next() % 3 > 0 {
            sorted.put(&member, score);
            twin.insert(member, score);
        } else {
            sorted.remove(&member);
            twin.remove(&member);
        }
        if step % 1000 == 999 {
            let mut expected: Vec<(f64, Vec<u8>)> =
                twin.iter().map(|(member, score)| (*score, member.clone())).collect();
            expected.sort_by(|a, b| a.partial_cmp(b).expect("scores are numbers"));
            let all: Vec<(f64, Vec<u8>)> = sorted
                .ranked
                .range(0..twin.len())
                .map(|(score, member)| (*score, member.to_vec()))
                .collect();
            assert_eq!(all, expected, "after {step} steps");
            let middle = expected.len() / 4..expected.len() / 2;
            let some: Vec<_> = sorted
                .ranked
                .range(middle.clone())
                .rev()
                .map(|(_, member)| member.to_vec())
                .collect();
            assert_eq!(
                some,
                expected[middle].iter().rev().map(|(_, member)| member.clone()).collect::<Vec<_>>()
            );
            assert!(
                expected
                    .iter()
                    .enumerate()
                    .all(|(rank, (score, member))| sorted.ranked.rank(*score, member) == rank)
            );
        }
    }
}

/// A command with a seed does the same everywhere, and each member has its turn.
#[test]
fn chance_comes_with_the_command() {
    let mut store = Store::default();
    says(
        &mut store,
        &[("SADD s a b c d e f g h", ":8"), ("HSET h a 1 b 2", ":2"), ("ZADD z 1 a 2 b", ":2")],
    );
    let seeded = |store: &mut Store, seed: u64, words: &[&[u8]]| {
        let (mut command, mut answer) = ([&[SEED][..], &seed.to_le_bytes()].concat(), vec![]);
        crate::encoding::put_request(&mut command, words);
        store.apply(&command, &mut answer);
        answer
    };
    for words in [
        &[&b"SRANDMEMBER"[..], b"s"][..],
        &[b"SRANDMEMBER", b"s", b"-3"],
        &[b"HRANDFIELD", b"h"],
        &[b"ZRANDMEMBER", b"z"],
        &[b"RANDOMKEY"],
    ] {
        let answers: BTreeSet<Vec<u8>> =
            (1..200).map(|seed| seeded(&mut store, seed, words)).collect();
        assert!(
            answers.len() > 1
                && seeded(&mut store, 7, words) == seeded(&mut store.clone(), 7, words),
            "{words:?}"
        );
    }
    let mut other = store.clone();
    assert_eq!(
        seeded(&mut store, 3, &[b"SPOP", b"s", b"5"]),
        seeded(&mut other, 3, &[b"SPOP", b"s", b"5"])
    );
    assert_eq!(store, other);
    assert_eq!(said(&mut store, "SCARD s"), ":3");
}

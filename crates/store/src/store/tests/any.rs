//! Whatever clients say: replicas that hear the same are the same, and a snapshot makes the same
//! state.

use super::*;
use crate::store::commands::COMMANDS;
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};

const WORDS: &[&str] = &[
    "a",
    "b",
    "c",
    "d",
    "e",
    "0",
    "1",
    "2",
    "-1",
    "-2",
    "10",
    "1.5",
    "inf",
    "-inf",
    "9223372036854775807",
    "-9223372036854775808",
    "x",
    "",
    "*",
    "#",
    "[a",
    "(1",
    "-",
    "+",
    "LEFT",
    "RIGHT",
    "MIN",
    "MAX",
    "BEFORE",
    "AFTER",
    "COUNT",
    "LIMIT",
    "WITHSCORES",
    "WITHVALUES",
    "BYSCORE",
    "BYLEX",
    "REV",
    "NX",
    "XX",
    "GT",
    "LT",
    "CH",
    "INCR",
    "GET",
    "SET",
    "INCRBY",
    "u8",
    "i64",
    "#1",
    "OVERFLOW",
    "SAT",
    "FAIL",
    "EX",
    "PX",
    "KEEPTTL",
    "PERSIST",
    "REPLACE",
    "AND",
    "XOR",
    "NOT",
    "BIT",
    "BYTE",
    "BY",
    "ALPHA",
    "DESC",
    "STORE",
    "WEIGHTS",
    "AGGREGATE",
    "SUM",
    "RANK",
    "MAXLEN",
    "LEN",
    "IDX",
    "USAGE",
    "MATCH",
    "TYPE",
    "list",
];

/// Requests that chance would hardly ever make; `?` is a key.
const SHAPES: &[&str] = &[
    "RPUSH ? x y z",
    "ZADD ? 1 x 2 y 3 z",
    "ZADD ? 0 x 0 y",
    "SADD ? x y",
    "HSET ? x 1 y 2",
    "DEL ? ? ?",
    "LMOVE ? ? LEFT RIGHT",
    "BLMOVE ? ? RIGHT LEFT 0",
    "LMPOP 2 ? ? LEFT",
    "BLMPOP 0 2 ? ? RIGHT COUNT 2",
    "ZMPOP 2 ? ? MIN",
    "BZMPOP 0 2 ? ? MAX COUNT 2",
    "LEASE ? 50",
    "LOCK ? ?",
    "SETBIT ? 17 1",
    "ZINTER 2 ? ? WITHSCORES",
    "ZUNION 2 ? ? WEIGHTS 2 3 AGGREGATE MAX",
    "ZDIFF 2 ? ?",
    "ZINTERSTORE ? 2 ? ?",
    "ZUNIONSTORE ? 2 ? ?",
    "ZDIFFSTORE ? 2 ? ?",
    "LTRIM ? 0 1",
    "SINTERCARD 2 ? ?",
    "ZINTERCARD 2 ? ?",
    "ZRANGE ? 0 -1",
    "ZRANGEBYSCORE ? 0 2",
    "OBJECT REFCOUNT ?",
    "ZRANGEBYLEX ? [x +",
    "ZLEXCOUNT ? - +",
    "ZREVRANGEBYLEX ? + (x LIMIT 0 1",
    "ZREMRANGEBYLEX ? - (y",
    "ZRANGESTORE ? ? 0 1",
    "ZREVRANGE ? 0 -1 WITHSCORES",
    "DEBUG QUICKLIST-PACKED-THRESHOLD 1",
];

pub(super) fn random_request(
    next: &mut dyn FnMut(usize) -> usize,
    step: u64,
) -> Option<Vec<&'static [u8]>> {
    let command = &COMMANDS[next(COMMANDS.len())];
    // There is to be something.
    if matches!(command.name, "FLUSHALL" | "FLUSHDB") && next(50) > 0 {
        return None;
    }
    let count =
        usize::from(command.words.unsigned_abs()) - 1 + if command.words < 0 { next(5) } else { 0 };
    // The first words are keys, mostly.
    let arguments =
        (0..count).map(|k| WORDS[if k == 0 && next(4) > 0 { next(5) } else { next(WORDS.len()) }]);
    let mut words: Vec<&[u8]> =
        [command.name].into_iter().chain(arguments).map(str::as_bytes).collect();
    if step.is_multiple_of(4) {
        words = SHAPES[next(SHAPES.len())]
            .split(' ')
            .map(|word| if word == "?" { WORDS[next(5)] } else { word }.as_bytes())
            .collect();
    }
    Some(words)
}

#[test]
#[ignore = "slow"]
fn whatever_clients_say_replicas_stay_the_same() {
    let mut random = SplitMix64::seed_from_u64(42);
    let mut next = |most: usize| random.next_u64() as usize % most;
    let (mut store, mut other, mut accepted) =
        (Store::default(), Store::default(), BTreeSet::new());
    // A replica with a tiny limit for replies must keep the same state.
    let (mut limited, limit) = (Store::default(), 16);
    for step in 0..200_000_u64 {
        let Some(words) = random_request(&mut next, step) else { continue };
        let name = String::from_utf8_lossy(words[0]).into_owned();
        let (mut request, mut answers) =
            ([&[SEED][..], &(step + 1).to_le_bytes(), &[NEW]].concat(), [vec![], vec![]]);
        crate::encoding::put_request(&mut request, &words);
        store.apply(&request, &mut answers[0]);
        other.apply(&request, &mut answers[1]);
        let said = String::from_utf8_lossy(&request[10..]).replace("\r\n", " ");
        assert_eq!(answers[0], answers[1], "{said}");
        let mut reply = vec![];
        limited.execute(&request, &mut reply, limit);
        let is_refused = String::from_utf8_lossy(&reply).contains("the limit of");
        assert!(if answers[0].len() > limit { is_refused } else { reply == answers[0] }, "{said}");
        if !answers[0].starts_with(b"-") {
            accepted.insert(name);
        }
        if step % 500 == 499 {
            assert_eq!(store, other, "{said}");
            assert_eq!(store, limited, "{said}");
            assert_eq!(store.digest_data(), other.digest_data(), "{said}");
            comes_back(&store);
            let (mut snapshot, mut again) = (vec![], Store::default());
            other.snapshot(&mut snapshot);
            assert!(again.restore(&snapshot));
            // One of them goes on from a snapshot.
            again.time(step / 10);
            store.time(step / 10);
            limited.time(step / 10);
            assert_eq!(store.digest_data(), again.digest_data(), "after a snapshot");
            other = again;
        }
    }
    let never: Vec<&str> = COMMANDS
        .iter()
        .map(|command| command.name)
        .filter(|name| !accepted.contains(*name))
        .collect();
    let is_known = |name: &&str| {
        *name == "RESTORE"
            || find(name.as_bytes()).is_some_and(|command| command.group == Group::Connection)
    };
    assert!(never.iter().all(is_known), "never accepted: {never:?}");
}

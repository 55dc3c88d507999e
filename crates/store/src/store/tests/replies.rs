//! A reply above the limit becomes an error, and the command has the same effect as without the
//! limit.

use super::*;

const READ: &str = "-ERR the reply would exceed the limit of 160 MB; request less data at once\r\n";
const WRITE: &str = "-ERR the command was executed, but its reply exceeds the limit of 160 MB and \
                     was discarded\r\n";
const TRANSACTION: &str = "-ERR the transaction was executed, including its writes, but its reply \
                           exceeds the limit of 160 MB and was discarded\r\n";

/// A command for the log, with a seed. Requests that are separated by `;` form a transaction.
pub(super) fn command(requests: &str) -> Vec<u8> {
    let mut command = [&[SEED][..], &7_u64.to_le_bytes(), &[NEW]].concat();
    command.extend(requests.contains(';').then_some(TOGETHER));
    for request in requests.split_terminator(';') {
        crate::encoding::put_request(
            &mut command,
            &request.split_whitespace().map(str::as_bytes).collect::<Vec<_>>(),
        );
    }
    command
}

/// A store in which each type has an element of `length` bytes.
fn store_with(length: usize) -> Store {
    let (mut store, large, ones) = (Store::default(), "x".repeat(length), " 1".repeat(20));
    let numbers: String = (0..100).map(|number| format!(" {number}")).collect();
    for request in [
        "SET k1 @",
        "HSET h f @",
        "SADD s @",
        "ZADD z 1 @",
        &format!("RPUSH l{ones}"),
        &format!("SADD numbers{numbers}"),
    ] {
        assert!(!said(&mut store, &request.replace('@', &large)).starts_with('-'), "{request}");
    }
    store
}

/// The reply, which must leave the earlier replies in the buffer intact. Only its start is
/// returned.
fn reply_to(store: &mut Store, requests: &str) -> String {
    let mut replies = b"earlier".to_vec();
    store.apply(&command(requests), &mut replies);
    let reply = replies.strip_prefix(b"earlier").expect("earlier replies are kept");
    String::from_utf8_lossy(&reply[..reply.len().min(200)]).into()
}

#[test]
#[ignore = "slow"]
fn requests_that_repeat_a_value_reach_the_limit() {
    let mut store = store_with(1 << 20);
    for (requests, expected) in [
        (format!("MGET{}", " k1".repeat(200)), READ),
        (format!("HMGET h{}", " f".repeat(200)), READ),
        ("SRANDMEMBER s -200".into(), READ),
        ("HRANDFIELD h -200 WITHVALUES".into(), READ),
        ("ZRANDMEMBER z -200 WITHSCORES".into(), READ),
        (format!("SORT_RO l{}", " GET k*".repeat(10)), READ),
        (format!("SORT l{}", " GET k*".repeat(10)), WRITE),
        (format!("INCR n;{} INCR n", "GET k1;".repeat(200)), TRANSACTION),
    ] {
        assert_eq!(reply_to(&mut store, &requests), expected, "{requests:.40}");
    }
    says(&mut store, &[("GET n", "$1 2")]);
    assert!(reply_to(&mut store, &format!("MGET{}", " k1".repeat(159))).starts_with("*159\r\n"));
}

/// `SPOP` shows whether the reads before it have consumed the same random numbers.
#[test]
fn a_transaction_has_the_same_effect_at_every_limit() {
    let before = store_with(40);
    for requests in [
        "GET k1; SRANDMEMBER numbers -9; SPOP numbers 3",
        "GET k1; SRANDMEMBER numbers 9; SRANDMEMBER none -9; SRANDMEMBER k1 -9; SPOP numbers 3",
        "GET k1; HRANDFIELD h -3 WITHVALUES; ZRANDMEMBER z -3; RANDOMKEY; SRANDMEMBER s; SPOP \
         numbers",
        "GET k1; SORT l BY k* ALPHA GET k* GET # GET none STORE sorted; LPOP l 9; GETDEL k1",
        "GETEX k1 EX never; BLPOP none 0; DUMP h; HSCAN h 0; UNKNOWN; ZPOPMIN z",
        "GETEX k1 EX never;",
    ] {
        let (mut expected, mut whole) = (before.clone(), vec![]);
        expected.apply(&command(requests), &mut whole);
        for limit in 0..=whole.len() {
            let (mut store, mut reply) = (before.clone(), vec![]);
            store.execute(&command(requests), &mut reply, limit);
            assert_eq!(store, expected, "{requests}, limit {limit}");
            assert_eq!(
                reply,
                if limit < whole.len() { TRANSACTION.as_bytes() } else { &whole },
                "{requests}, limit {limit}"
            );
        }
    }
}

/// Without the shortcuts after the limit, these take hours.
#[test]
fn reads_stop_at_the_limit() {
    let mut store = store_with(10_000);
    said(&mut store, &format!("RPUSH long{}", " 1".repeat(100_000)));
    for requests in [
        format!("SORT_RO long{}", " GET none".repeat(100_000)),
        format!("GET k1;{}", "LCS k1 k1 LEN; SORT_RO long;".repeat(50_000)),
        format!("GET k1;{}", "SRANDMEMBER numbers -1000000;".repeat(50_000)),
    ] {
        let mut reply = vec![];
        store.execute(&command(&requests), &mut reply, 1000);
        assert!(reply == READ.as_bytes() || reply == TRANSACTION.as_bytes(), "{requests:.40}");
    }
}

#[test]
fn skipping_random_numbers_equals_drawing_them() {
    // The generator replaces a state of 0, which the last seeds reach after 1 to 5 steps.
    let before_zero = (1..=5).map(|steps| reply::SEED_INCREMENT.wrapping_mul(steps).wrapping_neg());
    for seed in [0, 1, 7, u64::MAX].into_iter().chain(before_zero) {
        let mut buffers = [vec![], vec![]];
        let [mut drawing, mut skipping] = buffers.each_mut().map(Reply::new);
        drawing.seed = seed;
        for count in 0..8 {
            skipping.seed = seed;
            skipping.skip_random(count);
            assert_eq!(skipping.seed, drawing.seed, "seed {seed}, {count} numbers");
            drawing.random();
        }
    }
}

#[test]
fn picking_many_elements_equals_picking_each() {
    for length in [0, 1, 7, 1024, 1025] {
        let mut table = Table::default();
        (0..length).for_each(|number: u32| _ = table.insert(&number.to_le_bytes(), ()));
        let numbers = || (0..50).map(|step| reply::SEED_INCREMENT.wrapping_mul(step));
        let (expected, mut numbers): (Vec<_>, _) =
            (numbers().filter_map(|number| table.pick(number)).collect(), numbers());
        assert_eq!(
            table.pick_many(50, || numbers.next().expect("one for each")),
            expected,
            "{length} elements"
        );
    }
}

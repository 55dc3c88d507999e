//! What Redis says to the same requests.

use super::*;
use std::collections::BTreeSet;

mod any;
mod blocked;
mod limits;
mod memory;
mod pieces;
mod replies;
mod sorted;
mod transactions;

/// What the store says to a request as one types it, with spaces for ends of lines. `@ 5` is the
/// clock of the log instead.
fn said(store: &mut Store, request: &str) -> String {
    if let Some(now) = request.strip_prefix("@ ") {
        store.time(now.parse().expect("a number"));
        return String::new();
    }
    let (mut answer, mut command) = (vec![], vec![]);
    crate::encoding::put_request(
        &mut command,
        &request.split(' ').map(str::as_bytes).collect::<Vec<_>>(),
    );
    let before = store.is_read(&command).then(|| store.clone());
    if before.is_none() {
        command.insert(0, NEW);
    }
    store.apply(&command, &mut answer);
    assert!(before.is_none_or(|before| *store == before), "{request} changes nothing");
    String::from_utf8_lossy(&answer).replace("\r\n", " ").trim_end().into()
}

/// Compares answers with what is expected; after `~` in any order.
fn says(store: &mut Store, all: &[(&str, &str)]) {
    for (request, expected) in all {
        let said = said(store, request);
        match expected.strip_prefix('~') {
            None => assert_eq!(said, *expected, "{request}"),
            Some(expected) => {
                let sorted = |text: &str| {
                    let mut words: Vec<String> = text.split(' ').map(str::to_string).collect();
                    words.sort();
                    words
                };
                assert_eq!(sorted(&said), sorted(expected), "{request}: {said}");
            }
        }
    }
}

/// A snapshot makes the same state.
fn comes_back(store: &Store) {
    let (mut snapshot, mut again) = (vec![], Store::default());
    store.snapshot(&mut snapshot);
    assert!(again.restore(&snapshot));
    again.time(store.now);
    assert_eq!(&again, store);
}

/// Requests as one types them, and answers with spaces for ends of lines; after `~` in any order.
const SAID: &[(&str, &str)] = &[
    ("GET k", "$-1"),
    ("SET k v", "+OK"),
    ("GET k", "$1 v"),
    ("SET k w NX", "$-1"),
    ("SET k w XX", "+OK"),
    ("GETSET k 10", "$1 w"),
    ("INCR k", ":11"),
    ("DECRBY k 20", ":-9"),
    ("APPEND k 9", ":3"),
    ("INCRBY k x", "-ERR value is not an integer or out of range"),
    ("LPUSH k 1", "-WRONGTYPE Operation against a key holding the wrong kind of value"),
    ("MSET a 1 b 2", "+OK"),
    ("MGET a b c", "*3 $1 1 $1 2 $-1"),
    ("DEL a b c", ":2"),
    ("RPUSH l 1 2 3", ":3"),
    ("LPUSH l 0", ":4"),
    ("LRANGE l 0 -1", "*4 $1 0 $1 1 $1 2 $1 3"),
    ("LRANGE l 1 2", "*2 $1 1 $1 2"),
    ("LRANGE l -2 9", "*2 $1 2 $1 3"),
    ("LRANGE l 3 1", "*0"),
    ("LPOP l", "$1 0"),
    ("RPOP l", "$1 3"),
    ("LLEN l", ":2"),
    ("HSET h a 1 b 2", ":2"),
    ("HGET h b", "$1 2"),
    ("HGETALL h", "~*4 $1 a $1 1 $1 b $1 2"),
    ("HDEL h a", ":1"),
    ("HLEN h", ":1"),
    ("HDEL h b", ":1"),
    ("EXISTS h", ":0"),
    ("SADD s b a b", ":2"),
    ("SMEMBERS s", "~*2 $1 a $1 b"),
    ("SISMEMBER s a", ":1"),
    ("SREM s a", ":1"),
    ("SCARD s", ":1"),
    ("TYPE s", "+set"),
    ("DBSIZE", ":3"),
    ("ping", "+PONG"),
    ("ECHO x", "$1 x"),
    ("SET k", "-ERR wrong number of arguments for 'set' command"),
    ("NONE k 1", "-ERR unknown command 'NONE', with args beginning with: 'k' '1'"),
    ("SPOP s", "$1 b"),
    ("EXISTS s", ":0"),
    ("SET k 010", "+OK"),
    ("INCR k", "-ERR value is not an integer or out of range"),
    ("SET k 10 GET", "$3 010"),
    ("INCRBYFLOAT k 0.5", "$4 10.5"),
    ("GETRANGE k 1 -2", "$2 0."),
    ("GETRANGE k 0 -9", "$1 1"),
    ("GETRANGE k -1 -9", "$0"),
    ("SETRANGE k 5 x", ":6"),
    ("SET k v NX XX", "-ERR syntax error"),
    ("SET k v EX", "-ERR syntax error"),
    ("SET k v XX EX 0", "-ERR invalid expire time in 'set' command"),
    ("GETDEL k", "$6 10.5\0x"),
    ("MSETNX k 1 a 2", ":1"),
    ("MSETNX b 1 a 2", ":0"),
    ("RENAME a k", "+OK"),
    ("RENAMENX k k", ":0"),
    ("RENAME a k", "-ERR no such key"),
    ("RPUSH l a b a c", ":6"),
    ("LRANGE l 0 -1", "*6 $1 1 $1 2 $1 a $1 b $1 a $1 c"),
    ("LREM l -1 a", ":1"),
    ("LINSERT l BEFORE b x", ":6"),
    ("LINSERT l BEFORE z x", ":-1"),
    ("LTRIM l 2 -1", "+OK"),
    ("LMOVE l m LEFT RIGHT", "$1 a"),
    ("RPOPLPUSH l m", "$1 c"),
    ("LPOP m 5", "*2 $1 c $1 a"),
    ("LPOP m 5", "*-1"),
    ("LINDEX l -1", "$1 b"),
    ("LSET l 5 x", "-ERR index out of range"),
    ("LPOS l b", ":1"),
    ("HSET h a 1", ":1"),
    ("HINCRBY h a 2", ":3"),
    ("HSETNX h a 2", ":0"),
    ("HMGET h a b", "*2 $1 3 $-1"),
    ("HSCAN h 0", "*2 $1 0 *2 $1 a $1 3"),
    ("SSCAN h 0", "-WRONGTYPE Operation against a key holding the wrong kind of value"),
    ("SADD s a b c", ":3"),
    ("SADD t b c d", ":3"),
    ("SINTER s t", "~*2 $1 b $1 c"),
    ("SDIFFSTORE u s t", ":1"),
    ("SUNION u t", "~*4 $1 a $1 b $1 c $1 d"),
    ("SMOVE s none x", ":0"),
    ("SMISMEMBER s a x", "*2 :1 :0"),
    ("SPOP s 9", "~*3 $1 a $1 b $1 c"),
    ("KEYS [h-k]", "~*2 $1 h $1 k"),
    ("KEYS [^hk]", "~*3 $1 l $1 t $1 u"),
    ("KEYS \\h", "*1 $1 h"),
    ("RPUSH sort 3 20 1", ":3"),
    ("SORT sort DESC LIMIT 0 2", "*2 $2 20 $1 3"),
    ("SORT sort ALPHA", "*3 $1 1 $2 20 $1 3"),
    ("MSET w1 9 w3 5 w20 7", "+OK"),
    ("SORT sort BY w* GET # GET w*", "*6 $1 3 $1 5 $2 20 $1 7 $1 1 $1 9"),
    ("SORT sort BY none STORE m", ":3"),
    ("LRANGE m 0 -1", "*3 $1 3 $2 20 $1 1"),
    ("DEL sort w1 w3 w20 m", ":5"),
    ("SCAN 0 MATCH ? COUNT 99 TYPE hash", "*2 $1 0 *1 $1 h"),
];

#[test]
fn it_says_what_redis_says() {
    let mut store = Store::default();
    says(&mut store, SAID);
    comes_back(&store);
    assert!(!store.restore(b"*1\r\n$4\r\nNONE\r\n"));
}

/// `@` is the clock of the log.
#[test]
fn keys_expire_by_the_clock_of_the_log() {
    let mut store = Store::default();
    says(
        &mut store,
        &[
            ("@ 1000", ""),
            ("SET k v EX 2", "+OK"),
            ("TTL k", ":2"),
            ("INCR n", ":1"),
            ("PEXPIRE n 500", ":1"),
            ("PTTL n", ":500"),
            ("EXPIRE none 1", ":0"),
            ("TTL none", ":-2"),
            ("@ 1499", ""),
            ("INCR n", ":2"),
            ("@ 1500", ""),
            ("GET n", "$-1"),
            ("PERSIST k", ":1"),
            ("PERSIST k", ":0"),
            ("TTL k", ":-1"),
            ("SETEX k 1 w", "+OK"),
            ("SET k x", "+OK"),
            ("@ 9000", ""),
            ("GET k", "$1 x"),
            ("EXPIREAT k 9", ":1"),
            ("EXISTS k", ":0"),
            ("SETEX k 0 w", "-ERR invalid expire time in 'setex' command"),
            ("PSETEX k 10 w", "+OK"),
            ("DEL k", ":1"),
            ("SET k again", "+OK"),
            ("@ 10000", ""),
            ("DBSIZE", ":1"),
            ("SET l a PX 7", "+OK"),
        ],
    );
    comes_back(&store);
}

#[test]
fn absolute_times_follow_the_offset_and_durations_do_not() {
    let mut store = Store::default();
    says(&mut store, &[("@ 9000000", ""), ("SET lease 1 EX 60", "+OK")]);

    store.clock_offset(7_000_000);
    says(
        &mut store,
        &[
            ("TIME", "*2 $4 2000 $1 0"),
            ("TTL lease", ":60"),
            ("EXPIRETIME lease", ":2060"),
            ("SET session 1 EXAT 2100", "+OK"),
            ("TTL session", ":100"),
            ("PEXPIREAT session 2030000", ":1"),
            ("@ 9029999", ""),
            ("EXISTS lease session", ":2"),
            ("@ 9030000", ""),
            ("EXISTS lease session", ":1"),
        ],
    );

    // This time precedes the clock of the log.
    store.clock_offset(-7_000_000);
    says(&mut store, &[("SET past 1 EXAT 1", "+OK"), ("EXISTS past", ":0")]);
}

#[test]
fn a_dump_makes_another_key_the_same() {
    let mut store = Store::default();
    let mut says = |words: &[&[u8]]| {
        let (mut command, mut answer) = (vec![NEW], vec![]);
        crate::encoding::put_request(&mut command, words);
        store.apply(&command, &mut answer);
        answer
    };
    for (made, read) in [
        ("SET a v", "GET b"),
        ("ZADD a 1.5 x -inf y", "ZRANGE b 0 -1 WITHSCORES"),
        ("RPUSH a 1 2 3", "LRANGE b 0 -1"),
    ] {
        says(&[b"DEL", b"a"]);
        says(&made.split(' ').map(str::as_bytes).collect::<Vec<_>>());
        let dump = says(&[b"DUMP", b"a"]);
        let at = dump.iter().position(|byte| *byte == b'\n').expect("a text") + 1;
        let dump = &dump[at..dump.len() - 2];
        assert_eq!(says(&[b"RESTORE", b"b", b"0", dump, b"REPLACE"]), b"+OK\r\n", "{made}");
        assert!(says(&[b"RESTORE", b"b", b"0", dump]).starts_with(b"-BUSYKEY"));
        for at in 0..dump.len() {
            let mut damaged = dump.to_vec();
            damaged[at] ^= 1;
            assert!(
                says(&[b"RESTORE", b"c", b"0", &damaged]).starts_with(b"-ERR DUMP payload"),
                "{made}: byte {at}"
            );
        }
        let read = |key: &str| read.replace(" b", key).into_bytes();
        let [one, other] = [" a", " b"]
            .map(read)
            .map(|request| says(&request.split(|byte| *byte == b' ').collect::<Vec<_>>()));
        assert_eq!(one, other);
    }
}

#[test]
fn what_is_together_has_one_answer() {
    let (mut store, mut answer) = (Store::default(), vec![]);
    store.apply(b"T*2\r\n$4\r\nINCR\r\n$1\r\na\r\n*2\r\n$4\r\nINCR\r\n$1\r\na\r\n", &mut answer);
    assert_eq!(answer, b"*2\r\n:1\r\n:2\r\n");
}

#[test]
fn version_3_tells_maps_and_sets_from_lists() {
    let mut store = Store::default();
    for (request, expected) in [
        ("HSET h a 1", ":1"),
        ("HGETALL h", "%1 $1 a $1 1"),
        ("SADD s a", ":1"),
        ("SMEMBERS s", "~1 $1 a"),
        ("GET none", "_"),
        ("LPOP none 2", "_"),
    ] {
        let (mut answer, mut command) = (vec![], vec![THREE]);
        crate::encoding::put_request(
            &mut command,
            &request.split(' ').map(str::as_bytes).collect::<Vec<_>>(),
        );
        store.apply(&command, &mut answer);
        assert_eq!(
            String::from_utf8_lossy(&answer).replace("\r\n", " ").trim_end(),
            expected,
            "{request}"
        );
    }
}

#[test]
fn nothing_is_done_if_what_was_watched_has_changed() {
    let (mut store, mut watched) = (Store::default(), vec![]);
    store.apply(b"W*1\r\n$1\r\na\r\n", &mut watched);
    let both = [
        &[TOGETHER, UNCHANGED][..],
        &watched[1..],
        b"*1\r\n$1\r\na\r\n*2\r\n$4\r\nINCR\r\n$1\r\na\r\n",
    ]
    .concat();
    for expected in ["*1\r\n:1\r\n", "*-1\r\n"] {
        let mut answer = vec![];
        store.apply(&both, &mut answer);
        assert_eq!(String::from_utf8_lossy(&answer), expected);
    }
}

/// Replicas may have come to different places in such a log: all have to find there what was found
/// then.
#[test]
fn old_logs_mean_what_they_meant() {
    let mut store = Store::default();
    for (request, expected) in [
        ("SET k 0.1", "+OK"),
        ("INCRBYFLOAT k 0.2", "$19 0.30000000000000004"),
        ("HINCRBYFLOAT h f 1e17", "$18 100000000000000000"),
        ("ZADD z 1 a", "-ERR unknown command"),
        ("COPY k l", "-ERR unknown command"),
        ("BLPOP l 0", "-ERR unknown command"),
        ("EXPIRE k 100 XX GT", "-ERR syntax error"),
        ("SADD s b c a", ":3"),
        ("SPOP s", "$1 a"),
        ("DBSIZE", ":3"),
    ] {
        let (mut answer, mut command) = (vec![], vec![]);
        crate::encoding::put_request(
            &mut command,
            &request.split(' ').map(str::as_bytes).collect::<Vec<_>>(),
        );
        store.apply(&command, &mut answer);
        assert_eq!(
            String::from_utf8_lossy(&answer).replace("\r\n", " ").trim_end(),
            expected,
            "{request}"
        );
    }
}

/// A scan finds every key that is there all the time, whatever else comes and goes.
#[test]
fn a_scan_meets_every_key() {
    let mut store = Store::default();
    let key =
        |k: u32| format!("{}{k}", ["", "a long beginning ", "\u{f0}"][k as usize % 3]).into_bytes();
    (0..300).for_each(|k| store.put(&key(k), b""));
    let (mut cursor, mut met, mut steps) = (b"0".to_vec(), BTreeSet::new(), 0);
    while steps == 0 || cursor != b"0" {
        let (mut answer, mut command) = (vec![], vec![]);
        crate::encoding::put_request(&mut command, &[b"SCAN", &cursor]);
        store.apply(&command, &mut answer);
        let said: Vec<&[u8]> = answer
            .split(|byte| *byte == b'\n')
            .map(|line| line.strip_suffix(b"\r").unwrap_or(line))
            .collect();
        cursor = said[2].to_vec();
        assert!(cursor.len() < 17, "a floating-point number holds it");
        assert!(said.len() <= 6 + 2 * 10, "no more come at once than were asked for");
        met.extend(said[5..].iter().step_by(2).map(|key| key.to_vec()));
        // Those that are gone and come back are beside the point.
        store.remove(&key(steps % 10));
        steps += 1;
    }
    assert!(
        (10..300).all(|k| met.contains(&key(k))) && steps > 10,
        "{} keys in {steps} steps",
        met.len()
    );
}

/// `@` is the clock of the log.
#[test]
fn a_lock_has_one_owner_and_a_number_that_grows() {
    let mut store = Store::default();
    says(
        &mut store,
        &[
            (
                "LOCK printer a",
                "-NOLEASE the owner has no lease, or it has ended: LEASE owner milliseconds",
            ),
            ("LEASE a 100", "+OK"),
            ("LEASE b 1000", "+OK"),
            ("LOCK printer a", ":1"),
            ("LOCK printer a", ":1"),
            ("LOCK printer b", "$-1"),
            ("OWNER printer", "*2 $1 a :1"),
            ("UNLOCK printer b", ":0"),
            ("@ 99", ""),
            ("LEASE a 100", "+OK"),
            ("@ 198", ""),
            ("LOCK printer b", "$-1"),
            ("FLUSHALL", "+OK"),
            ("@ 199", ""),
            ("LOCK printer b", ":2"),
            ("LOCK door b", ":3"),
            (
                "LOCK printer a",
                "-NOLEASE the owner has no lease, or it has ended: LEASE owner milliseconds",
            ),
            ("UNLOCK printer b", ":1"),
            ("OWNER printer", "*-1"),
            ("LOCK printer b", ":4"),
            ("END b", ":2"),
            ("LEASE a 100", "+OK"),
            ("LOCK printer a", ":5"),
        ],
    );
    comes_back(&store);
}

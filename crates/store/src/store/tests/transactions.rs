//! Watched keys, and commands in parts.

use super::*;
use crate::store::parts::part;

fn watch(store: &mut Store, keys: &[&[u8]]) -> Vec<u8> {
    let (mut command, mut answer) = (vec![WATCH_KEYS], vec![]);
    crate::encoding::put_request(&mut command, keys);
    store.apply(&command, &mut answer);
    answer
}

/// Whether a transaction is done that depends on these keys.
fn is_done(store: &mut Store, watched: &[u8], keys: &[&[u8]]) -> bool {
    let (mut command, mut answer) = (vec![TOGETHER, UNTOUCHED], vec![]);
    command.extend_from_slice(&watched[1..]);
    crate::encoding::put_request(&mut command, keys);
    crate::encoding::put_request(&mut command, &[b"PING"]);
    store.apply(&command, &mut answer);
    assert!(answer == b"*1\r\n+PONG\r\n" || answer == b"*-1\r\n");
    answer != b"*-1\r\n"
}

#[test]
fn whatever_happens_to_a_watched_key_is_noticed() {
    for (requests, done) in [
        (
            &[
                "GET k",
                "SET other v",
                "DEL none",
                "SADD s a",
                "SREM s x",
                "LREM l 1 x",
                "EXPIRE none 1",
            ][..],
            true,
        ),
        (&["SET k w", "SET k v"], false),
        (&["@ 2000"], false),
        (&["EXPIRE k 100"], false),
        (&["PERSIST k"], false),
        (&["DEL k", "SET k v"], false),
        (&["RENAME k other", "RENAME other k"], false),
        (&["COPY s k REPLACE"], false),
        (&["SADD s b"], false),
        (&["SREM s a"], false),
        (&["RPUSH l 2"], false),
        (&["LPOP l"], false),
        (&["HSET h a 1"], false),
        (&["HDEL h a"], false),
        (&["ZADD z 2 a"], false),
        (&["ZPOPMIN z"], false),
        (&["SETBIT new 1 1"], false),
        (&["SUNIONSTORE new s"], false),
        (&["APPEND k x"], false),
        (&["SETRANGE k 0 x"], false),
        (&["GETEX k PERSIST"], false),
        (&["INCR new"], false),
        (&["FLUSHALL"], false),
    ] {
        let mut store = Store::default();
        let made = ["@ 1000", "SET k v EX 1", "SADD s a", "RPUSH l 1", "HSET h a 1", "ZADD z 1 a"];
        made.iter().for_each(|request| _ = said(&mut store, request));
        let keys: [&[u8]; 6] = [b"k", b"s", b"l", b"h", b"z", b"new"];
        let watched = watch(&mut store, &keys);
        assert_eq!(watch(&mut store, &keys), watched, "others may watch the same");
        requests.iter().for_each(|request| _ = said(&mut store, request));
        comes_back(&store);
        assert_eq!(is_done(&mut store, &watched, &keys), done, "{requests:?}");
    }
}

#[test]
fn a_command_in_parts_is_done_when_all_have_come() {
    let mut command = vec![];
    crate::encoding::put_request(&mut command, &[b"SET", b"k", &[b'x'; 1000]]);
    let parts = |number: u64| {
        let (mut from, mut parts) = (0, vec![]);
        while from < command.len() {
            let mut bytes = vec![PART];
            from = part(number, &command, from, 300, &mut bytes);
            parts.push(bytes);
        }
        parts
    };
    let mut store = Store::default();
    let says = |store: &mut Store, part: &[u8]| {
        let mut answer = vec![];
        store.apply(part, &mut answer);
        String::from_utf8_lossy(&answer).into_owned()
    };
    // Those of two clients, in turns.
    for (k, (one, other)) in parts(1).iter().zip(&parts(2)).enumerate() {
        comes_back(&store);
        let expected = if k == 3 { "+OK\r\n" } else { "P" };
        assert_eq!([says(&mut store, one), says(&mut store, other)], [expected, expected]);
    }
    assert_eq!(store.keys.get(b"k").map(|held| held.size()), Some(1056));
    assert_eq!(store.parts, Parts::default());
    // One that is given up leaves nothing, and what comes too late has one answer.
    let late = parts(3);
    says(&mut store, &late[0]);
    store.time(1_000_000);
    assert_eq!(store.parts, Parts::default());
    let answers: Vec<String> = late[1..].iter().map(|part| says(&mut store, part)).collect();
    assert!(answers[..2] == ["P", "P"] && answers[2].starts_with("-ERR a part"), "{answers:?}");
}

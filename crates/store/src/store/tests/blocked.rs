//! Commands that wait: the log has attempts, and what appears is told.

use super::*;
use crate::encoding::WAIT;

#[test]
fn nothing_to_take_is_no_answer() {
    let mut store = Store::default();
    let waits = (WAIT as char).to_string();
    for request in [
        "BLPOP a b 0",
        "BRPOP a 1.5",
        "BLMOVE a b LEFT RIGHT 0",
        "BRPOPLPUSH a b 0",
        "BLMPOP 0 2 a b LEFT",
        "BZPOPMIN a 0",
        "BZPOPMAX a 0",
        "BZMPOP 0 1 a MIN COUNT 3",
    ] {
        assert_eq!(said(&mut store, request), waits, "{request}");
        let together =
            [&[NEW, TOGETHER][..], b"*3\r\n$5\r\nBLPOP\r\n$1\r\na\r\n$1\r\n0\r\n"].concat();
        let mut answer = vec![];
        store.apply(&together, &mut answer);
        assert_eq!(answer, b"*1\r\n*-1\r\n", "a transaction does not wait");
    }
    says(
        &mut store,
        &[
            ("BLPOP a -1", "-ERR timeout is negative"),
            ("BLPOP a x", "-ERR timeout is not a float or out of range"),
            ("RPUSH b 1 2 3 4 5", ":5"),
            ("BLPOP a b 0", "*2 $1 b $1 1"),
            ("BLMPOP 0 2 a b RIGHT COUNT 2", "*2 $1 b *2 $1 5 $1 4"),
            ("BLMOVE b c LEFT LEFT 0", "$1 2"),
            ("ZADD z 1 a 2 b", ":2"),
            ("BZPOPMAX a z 0", "*3 $1 z $1 b $1 2"),
            ("SET a text", "+OK"),
            ("BLPOP a b 0", "-WRONGTYPE Operation against a key holding the wrong kind of value"),
        ],
    );
    // A retry after blocking ignores keys that now hold another type.
    let mut answer = vec![];
    store.apply(
        &[&[AGAIN, NEW][..], b"*4\r\n$5\r\nBLPOP\r\n$1\r\na\r\n$1\r\nb\r\n$1\r\n0\r\n"].concat(),
        &mut answer,
    );
    assert_eq!(answer, b"*2\r\n$1\r\nb\r\n$1\r\n3\r\n");
}

#[test]
fn what_appears_is_told_to_those_who_listen() {
    let mut store = Store::default();
    says(&mut store, &[("RPUSH a 1", ":1")]);
    assert!(store.appeared(true).is_empty(), "nobody has listened");
    says(
        &mut store,
        &[
            ("RPUSH a 2", ":2"),
            ("RPUSH b 1", ":1"),
            ("ZADD c 1 x", ":1"),
            ("SET d x", "+OK"),
            ("RENAME a e", "+OK"),
        ],
    );
    assert_eq!(store.appeared(false), [b"b", b"c", b"e"]);
    says(&mut store, &[("RPUSH f 1", ":1")]);
    assert!(store.appeared(true).is_empty());
    let mut snapshot = vec![];
    store.snapshot(&mut snapshot);
    assert!(store.restore(&snapshot));
    assert_eq!(store.appeared(true).len(), 4, "a snapshot may hold what is waited for");
}

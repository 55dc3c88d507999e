//! Times, sizes and numbers beyond what there can be are refused; nothing that is accepted makes a
//! snapshot that cannot be read.

use super::*;

const LAST: &str = "9223372036854775807";

#[test]
fn times_beyond_63_bits_are_refused() {
    let mut store = Store::default();
    says(&mut store, &[("@ 1000", ""), ("SET k v", "+OK")]);
    for (request, name) in [
        ("SET k w PX @", "set"),
        ("SET k w EX @", "set"),
        ("SET k w EXAT @", "set"),
        ("SETEX k @ w", "setex"),
        ("PSETEX k @ w", "psetex"),
        ("GETEX k PX @", "getex"),
        ("GETEX k EXAT @", "getex"),
        ("EXPIRE k @", "expire"),
        ("EXPIRE k -@", "expire"),
        ("PEXPIRE k @", "pexpire"),
        ("EXPIREAT k @", "expireat"),
        ("LEASE me @", "lease"),
    ] {
        let expected = format!("-ERR invalid expire time in '{name}' command");
        assert_eq!(said(&mut store, &request.replace('@', LAST)), expected, "{request}");
        let beyond = said(&mut store, &request.replace('@', "9223372036854775809"));
        assert_eq!(beyond, "-ERR value is not an integer or out of range", "{request}");
    }
    says(&mut store, &[("GET k", "$1 v"), ("TTL k", ":-1")]);
    comes_back(&store);
}

#[test]
fn the_last_time_there_is_comes_back() {
    let mut store = Store::default();
    for request in ["SET a v PXAT @", "SET b v", "PEXPIREAT b @", "LEASE me @"] {
        assert!(!said(&mut store, &request.replace('@', LAST)).starts_with('-'), "{request}");
    }
    says(
        &mut store,
        &[("PEXPIRETIME a", ":9223372036854775807"), ("PEXPIRETIME b", ":9223372036854775807")],
    );
    comes_back(&store);
}

/// Snapshots of release 0.1.0 may have such times.
#[test]
fn a_snapshot_with_times_beyond_63_bits_is_read() {
    let (mut store, mut snapshot) = (Store::default(), vec![]);
    for words in [
        ["SET", "k", "v"],
        ["PEXPIREAT", "k", "9223373794592531614"],
        ["LEASED", "me", "9223373794592531614"],
    ] {
        crate::encoding::put_request(&mut snapshot, &words.map(str::as_bytes));
    }
    assert!(store.restore(&snapshot));
    assert_eq!(said(&mut store, "PEXPIRETIME k"), format!(":{LAST}"));
    comes_back(&store);
}

#[test]
fn no_text_is_longer_than_a_snapshot_may_have() {
    let mut store = Store::default();
    store.insert(b"k", Held::Text(vec![0; LONGEST]));
    let too_long = TOO_LONG.trim_end();
    says(
        &mut store,
        &[
            ("APPEND k x", too_long),
            ("SETRANGE k 536870912 x", too_long),
            ("SETRANGE new 536870912 x", too_long),
            ("SETRANGE k 9223372036854775807 x", too_long),
            ("SETBIT k 4294967296 1", "-ERR bit offset is not an integer or out of range"),
            ("BITFIELD k SET u8 4294967290 1", "-ERR bit offset is not an integer or out of range"),
            ("STRLEN k", ":536870912"),
            ("EXISTS new", ":0"),
        ],
    );
}

//! A state that is written and read in pieces.

use super::*;

/// Makes `to` the state of `from`, in pieces of at most this length.
fn transfer(from: &Store, to: &mut Store, length: usize) {
    let mut reader = to.snapshot_reader();
    assert!(
        (from.snapshot_writer())(&mut |piece| piece.chunks(length).all(|piece| reader.put(piece)))
            && to.adopt(reader)
    );
}

#[test]
fn a_state_arrives_whole() {
    let mut store = Store::default();
    for k in 1..1200 {
        let request = [
            "RPUSH list $",
            "HSET hash # $",
            "SET # $ PX 5000",
            "APPEND long $",
            "ZADD sorted 0.# #",
        ][k % 5];
        said(
            &mut store,
            &request.replace('#', &(k % 400).to_string()).replace('$', &"v".repeat(37 * k)),
        );
    }
    for length in [usize::MAX, 60_001] {
        let mut arrived = Store::default();
        transfer(&store, &mut arrived, length);
        assert!(arrived == store, "in pieces of {length} bytes");
    }
}

/// Clients that wait for a list get one that has come with the state.
#[test]
fn what_comes_with_a_state_has_appeared() {
    let (mut other, mut store) = (Store::default(), Store::default());
    said(&mut other, "RPUSH list a");
    for (listens, expected) in [(false, vec![]), (true, vec![b"list".to_vec()])] {
        store.appeared(listens);
        transfer(&other, &mut store, usize::MAX);
        assert_eq!(store.appeared(false), expected, "listens: {listens}");
    }
}

#[test]
fn each_change_gives_another_digest_that_a_snapshot_keeps() {
    let (mut store, mut seen) = (Store::default(), BTreeSet::new());
    for request in [
        "SET a 1",
        "SET a 2",
        "RENAME a b",
        "PEXPIRE b 9",
        "RPUSH l x y",
        "LMOVE l l LEFT RIGHT",
        "ZADD z -0 m",
        "ZADD y 0 m",
        "ZUNIONSTORE u 1 y WEIGHTS -1",
        "LEASE w 9",
        "LOCK p w",
    ] {
        said(&mut store, request);
        let mut copy = Store::default();
        transfer(&store, &mut copy, usize::MAX);
        assert!(
            seen.insert(store.digest_data()) && copy.digest_data() == store.digest_data(),
            "{request}"
        );
    }
}

//! A replica that takes the state of others, which are played here, and hands it on.

use crate::behind::{heard, say};
use crate::cluster::{Client, Cluster, PATIENCE, now};
use heardof_core::Pid;
use heardof_log::batch::put_command;
use heardof_log::snapshot::{Incoming, Snapshot, SnapshotId};
use heardof_log::{Batch, Replica};
use heardof_store::Store;
use heardof_test_support::poll_for;
use std::io::{BufRead, Read, Write};
use std::net::{SocketAddr, TcpListener, TcpStream};
use std::time::Duration;

/// See `crates/log/src/message.rs`.
const ASK: u8 = 2;
const OLD_PART: u8 = 4;
const WHERE: u8 = 5;
const HERE: u8 = 6;
const OFFER: u8 = 15;
const PARTS: u8 = 16;
const A_PART: u8 = 17;

/// A state with one long text, made of this byte.
fn state(byte: u8, slot: u64) -> Vec<u8> {
    let mut replica = Replica::new(Pid::new(0), 3, 1, Store::default());
    let mut records = vec![];
    for (session, key) in (0..).zip(["one", "two", "three", "four"]) {
        let value = vec![byte; 9000];
        let request = [
            format!("*3\r\n$3\r\nSET\r\n${}\r\n{key}\r\n${}\r\n", key.len(), value.len())
                .as_bytes(),
            &value,
            b"\r\n",
        ]
        .concat();
        put_command(&mut records, session, 1, &request);
    }
    replica.learn(0, Batch::new(7, 0, None, 0, &records));
    (1..slot).for_each(|slot| replica.learn(slot, Batch::new(7, slot, None, 0, &[])));
    replica.snapshot()
}

/// One real replica and the listeners of two that are played here, and both its calls.
fn played() -> (Cluster, Vec<TcpStream>) {
    let mut cluster = Cluster::new(3);
    let listeners: Vec<TcpListener> =
        (0..2).map(|_| TcpListener::bind("127.0.0.1:0").expect("there are free ports")).collect();
    for (address, listener) in cluster.client_addresses[1..].iter_mut().zip(&listeners) {
        *address = listener.local_addr().expect("it is bound");
    }
    cluster.replicas.push(cluster.replica(0));
    let calls = listeners.iter().map(|listener| {
        let (mut stream, _) = listener.accept().expect("it calls");
        stream.read_exact(&mut [0]).expect("it says that it is a replica");
        stream
    });
    let calls = calls.collect();
    (cluster, calls)
}

/// How many slots it has applied, when that is as expected, or after a while.
fn applied(address: SocketAddr, expected: u64, patience: Duration) -> String {
    let read = || {
        let mut client = Client::new(address, now() + PATIENCE).expect("it lets clients in");
        client.0.get_mut().write_all(b"GET /metrics HTTP/1.1\r\n\r\n").expect("it listens");
        let figure = |line: std::io::Result<String>| {
            Some(line.ok()?.strip_prefix("heardof_slots_applied_total ")?.to_string())
        };
        client.0.lines().find_map(figure).expect("a figure")
    };
    poll_for(patience, || Some(read()).filter(|applied| *applied == expected.to_string()))
        .unwrap_or_else(read)
}

#[test]
fn parts_of_two_senders_are_not_one_state() {
    let (cluster, mut calls) = played();
    let (one, other) = (state(b'a', 300), state(b'b', 300));
    assert_eq!(one.len(), other.len(), "the parts of one fit into the other");
    let part = |from: &[u8], range: std::ops::Range<usize>| {
        [&(from.len() as u64).to_le_bytes()[..], &(range.start as u64).to_le_bytes(), &from[range]]
            .concat()
    };
    let half = one.len() / 2;
    say(&mut calls[0], OLD_PART, &[&part(&one, 0..half)]);
    assert_eq!(
        applied(cluster.client_addresses[0], 300, Duration::from_millis(200)),
        "0",
        "half of it"
    );
    say(&mut calls[1], OLD_PART, &[&part(&other, half..other.len())]);
    assert_eq!(
        applied(cluster.client_addresses[0], 300, Duration::from_millis(200)),
        "0",
        "the other half is of another state"
    );
    say(&mut calls[0], OLD_PART, &[&part(&one, half..one.len())]);
    assert_eq!(applied(cluster.client_addresses[0], 300, PATIENCE), "300", "the rest of the first");
}

#[test]
fn a_snapshot_is_asked_for_in_parts_and_handed_on() {
    let (cluster, mut calls) = played();
    let given = Snapshot::new(300, state(b'a', 300), 4000);
    let until = now() + PATIENCE;
    // It has just started, and is told that the log is long.
    let (mut whom, mut asked) = (0, vec![]);
    while applied(cluster.client_addresses[0], 300, Duration::ZERO) != "300" {
        assert!(now() < until, "it takes the snapshot");
        whom = 1 - whom;
        let call = &mut calls[whom];
        let Some(said) = heard(call, Duration::from_millis(5)) else { continue };
        match said[0] {
            WHERE => say(
                call,
                HERE,
                &[&7_u64.to_le_bytes(), &(1 + whom as u16).to_le_bytes(), &1000_u64.to_le_bytes()],
            ),
            ASK => {
                let id = given.id();
                let id = [
                    &id.length.to_le_bytes()[..],
                    &id.part.to_le_bytes(),
                    &id.digest.to_le_bytes(),
                ]
                .concat();
                say(call, OFFER, &[&300_u64.to_le_bytes(), &id]);
            }
            PARTS => {
                let word = |k: usize| {
                    u64::from_le_bytes(said[1 + 8 * k..9 + 8 * k].try_into().expect("eight bytes"))
                };
                assert_eq!(word(0), given.id().digest);
                asked.push(word(1)..word(2));
                for (place, part) in given.parts(word(1)..word(2)) {
                    say(
                        call,
                        A_PART,
                        &[&given.id().digest.to_le_bytes(), &place.to_le_bytes(), part],
                    );
                }
            }
            _ => {}
        }
    }
    assert!(
        asked.len() == 1 && asked[0] == (0..given.id().length),
        "each part is asked for once: {asked:?}"
    );

    // Its own log begins where the snapshot ends. Every request gets an offer of a snapshot,
    // however often it is repeated.
    let mut asker = TcpStream::connect(cluster.client_addresses[0]).expect("it listens");
    asker.write_all(&[0]).expect("it is let in");
    let mut offers = vec![];
    while offers.len() < 50 {
        say(&mut asker, ASK, &[&0_u64.to_le_bytes()]);
        let said = heard(&mut asker, PATIENCE).expect("an answer");
        assert!(said[0] == OFFER && said.len() < 100, "{} bytes of kind {}", said.len(), said[0]);
        // The first ones may come before it is written.
        offers.extend((said.len() > 9).then_some(said));
        assert!(now() < until, "it is written");
    }
    offers.dedup();
    assert_eq!(offers.len(), 1, "it is written once");
    let number = |from: usize, length: usize| {
        offers[0][from..from + length].iter().rev().fold(0, |sum, byte| sum << 8 | u64::from(*byte))
    };
    let id = SnapshotId {
        slot: number(1, 8),
        length: number(9, 8),
        part: number(17, 4) as u32,
        digest: number(21, 8),
    };
    let mut again = Incoming::new(id);
    let range = again.wants().expect("it has nothing");
    say(
        &mut asker,
        PARTS,
        &[&id.digest.to_le_bytes(), &range.start.to_le_bytes(), &range.end.to_le_bytes()],
    );
    while !again.is_complete() {
        let said = heard(&mut asker, PATIENCE).expect("the next part");
        let word = |k: usize| {
            u64::from_le_bytes(said[1 + 8 * k..9 + 8 * k].try_into().expect("eight bytes"))
        };
        assert!(
            said[0] == A_PART && again.put(word(0), word(1), &said[17..]),
            "the next one comes"
        );
    }
    let [one, other] =
        [given.bytes().to_vec(), again.into_whole().expect("what was offered")].map(|snapshot| {
            let mut replica = Replica::new(Pid::new(0), 3, 1, Store::default());
            replica.restore(&snapshot).expect("a snapshot");
            replica
        });
    assert!(
        one.machine() == other.machine() && one.applied() == other.applied(),
        "it is the same state"
    );
}

//! Hostile or faulty clients do not affect other clients.
//!
//! `CLIENTS=10000 cargo test --release -p heardof-store --test service hostile -- --include-ignored
//! --nocapture` has ten thousand of them at once, and says what that costs.

use crate::cluster::{Client, Cluster, PATIENCE, memory, now};
use std::io::{ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

/// Says something, as far as it is taken, and what is answered before the end.
fn told(address: SocketAddr, said: &[u8]) -> String {
    let mut stream = TcpStream::connect(address).expect("it listens");
    stream.set_read_timeout(Some(PATIENCE)).expect("a time");
    // It may be hung up on in the middle.
    let _ = stream.write_all(said);
    let (mut answer, mut part) = (vec![], [0; 4096]);
    while let Ok(count @ 1..) = stream.read(&mut part) {
        answer.extend_from_slice(&part[..count]);
    }
    String::from_utf8_lossy(&answer).into_owned()
}

/// The longest latency of a few commands from another client.
fn others_wait(address: SocketAddr) -> Duration {
    let mut client = Client::new(address, now() + PATIENCE).expect("it lets clients in");
    let one = |_| {
        let asked = now();
        assert!(
            client.ask("INCR calm").is_some_and(|answer| answer.starts_with(':')),
            "it answers others"
        );
        asked.elapsed()
    };
    (0..50).map(one).max().unwrap_or_default()
}

#[test]
fn who_says_nonsense_is_told_so() {
    let cluster = Cluster::start(3);
    let address = cluster.client_addresses[1];
    others_wait(address);
    let before = memory(&cluster, 1);
    let noise: Vec<u8> =
        (0..1_000_000_u32).map(|k| (k.wrapping_mul(2_654_435_761) >> 13) as u8 | 1).collect();
    let endless = [&b"*2\r\n$3\r\nGET\r\n$500000000\r\n"[..], &vec![b'x'; 20 << 20]].concat();
    for (name, said, expected) in [
        ("a request without end", &endless[..], "-ERR Protocol error: a request is too long"),
        (
            "a line without end",
            &vec![b'x'; 20 << 20],
            "-ERR Protocol error: too big inline request",
        ),
        ("too many words", b"*99999999\r\n", "-ERR Protocol error: invalid multibulk length"),
        ("another protocol", b"*1\r\n+GET\r\n", "-ERR Protocol error: expected '$' and a length"),
        (
            "one error among many requests",
            &[&b"PING\r\n".repeat(100)[..], b"*x\r\n"].concat(),
            "-ERR Protocol error",
        ),
    ] {
        let answer = told(address, said);
        assert!(answer.contains(expected), "{name}: {answer:?}");
    }
    // However the noise is parsed, the connection ends and other clients are unaffected.
    told(address, &[&noise, &b"\r\n*x\r\n"[..]].concat());
    let after = memory(&cluster, 1);
    println!(
        "{before} MB before, {after} MB after; others wait {:?} at most",
        others_wait(address)
    );
    assert!(after < before + 100, "{before} MB, then {after} MB");
}

#[test]
fn who_does_not_read_is_not_listened_to() {
    let cluster = Cluster::start(3);
    let address = cluster.client_addresses[1];
    let mut client = Client::new(address, now() + PATIENCE).expect("it lets clients in");
    assert_eq!(client.ask(&format!("SET long {}", "x".repeat(40_000))).as_deref(), Some("+OK"));
    let before = memory(&cluster, 1);
    let slow: Vec<TcpStream> = (0..20)
        .map(|_| {
            let mut stream = TcpStream::connect(address).expect("it listens");
            stream.set_write_timeout(Some(Duration::from_millis(50))).expect("a time");
            // Forty gigabytes of answers, if it was for them.
            let asked = stream.write_all(&b"GET long\r\n".repeat(50_000));
            assert!(
                asked.is_ok()
                    || asked.is_err_and(|error| matches!(
                        error.kind(),
                        ErrorKind::WouldBlock
                            | ErrorKind::TimedOut
                            | ErrorKind::ConnectionReset
                            | ErrorKind::BrokenPipe
                    ))
            );
            stream
        })
        .collect();
    let wait = others_wait(address);
    let after = memory(&cluster, 1);
    println!(
        "{} slow clients: {before} MB before, {after} MB after; others wait {wait:?} at most",
        slow.len()
    );
    assert!(after < before + 200, "{before} MB, then {after} MB");
}

#[test]
fn many_may_come_and_say_little() {
    let count =
        std::env::var("CLIENTS").map_or(400, |text| text.parse().expect("CLIENTS is a number"));
    let cluster = Cluster::start(3);
    let address = cluster.client_addresses[1];
    let (alone, before) = (others_wait(address), memory(&cluster, 1));
    let half = b"*2\r\n$3\r\nGET\r\n$1";
    let all: Vec<TcpStream> = (0..count)
        .map(|_| {
            let mut stream = TcpStream::connect(address).expect("it listens");
            stream.write_all(half).expect("it is let in");
            stream
        })
        .collect();
    let (wait, after) = (others_wait(address), memory(&cluster, 1));
    println!(
        "{} clients: {before} MB before, {after} MB after; others wait {wait:?} at most, \
         {alone:?} before",
        all.len()
    );
    assert!(after < before + 100, "{before} MB, then {after} MB");
    // Each can still finish what it has begun.
    let mut last = all.into_iter().next_back().expect("there is one");
    last.write_all(b"\r\nk\r\n").expect("it is listened to");
    last.set_read_timeout(Some(PATIENCE)).expect("a time");
    let mut answer = [0; 5];
    last.read_exact(&mut answer).expect("an answer");
    assert_eq!(&answer, b"$-1\r\n");
}

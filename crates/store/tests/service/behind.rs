//! A replica that has to learn the log, and another one, played here, that tells it slowly.

use crate::cluster::{Cluster, PATIENCE, now};
use heardof_log::internal::Batch;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::time::Duration;

/// See `crates/log/src/message.rs`.
const ASK: u8 = 2;
const DECIDED: u8 = 3;
const WHERE: u8 = 5;
const HERE: u8 = 6;
const TEXT: u8 = 7;
const NOTHING: u8 = 11;
const ASK_AGAIN: u64 = 100_000_000;

fn say(stream: &mut TcpStream, kind: u8, body: &[&[u8]]) {
    let body = body.concat();
    let frame = [&(1 + body.len() as u32).to_le_bytes()[..], &[kind], &body].concat();
    stream.write_all(&frame).expect("it listens");
}

/// What it says next, without its length; `None`: nothing for a while.
fn heard(stream: &mut TcpStream, patience: Duration) -> Option<Vec<u8>> {
    stream.set_read_timeout(Some(patience)).expect("a time");
    let mut length = [0; 4];
    stream.peek(&mut length).ok()?;
    stream.set_read_timeout(Some(PATIENCE)).expect("a time");
    stream.read_exact(&mut length).expect("the length of what follows");
    let mut said = vec![0; u32::from_le_bytes(length) as usize];
    stream.read_exact(&mut said).expect("what it announced");
    Some(said)
}

/// Once, each part of an answer made it ask for the rest again, part of which was on its way.
/// Replicas that were behind, as all are for a moment under load, kept the others busy with that,
/// and so fell further behind.
#[test]
fn a_part_of_the_log_is_asked_for_once() {
    const PARTS: u64 = 40;
    let mut cluster = Cluster::new(2);
    // Never release the port: another test that looks for a free one might take it.
    let listener = TcpListener::bind("127.0.0.1:0").expect("there are free ports");
    cluster.client_addresses[1] = listener.local_addr().expect("it is bound");
    let begun = now();
    cluster.replicas.push(cluster.replica(0));
    let (mut stream, _) = listener.accept().expect("it calls");
    let mut hello = [0];
    stream.read_exact(&mut hello).expect("it says that it is a replica");
    say(&mut stream, TEXT, &[&0_u64.to_le_bytes(), b"heartbeat 1\nprotocol 8 0 2\n"]);

    // It has just started, and is told that the log is long.
    let until = now() + 2 * PATIENCE;
    let mut asked = vec![];
    while asked.is_empty() {
        assert!(now() < until, "it asks for the log");
        match heard(&mut stream, PATIENCE) {
            Some(said) if said[0] == WHERE => say(
                &mut stream,
                HERE,
                &[&7_u64.to_le_bytes(), &1_u16.to_le_bytes(), &1000_u64.to_le_bytes()],
            ),
            Some(said) if said[0] == ASK => asked.push(said[1..9].to_vec()),
            _ => {}
        }
    }
    for slot in 0..PARTS {
        say(
            &mut stream,
            DECIDED,
            &[&slot.to_le_bytes(), Batch::new(7, slot, None, 0, &[]).bytes()],
        );
        while let Some(said) = heard(&mut stream, Duration::from_millis(10)) {
            asked.extend((said[0] == ASK).then(|| said[1..9].to_vec()));
        }
    }
    // Not once for each part. It takes the rest for lost when nothing comes for a while, as it does
    // if this process is slow, and asks again.
    let lost = begun.elapsed().as_nanos() as u64 / ASK_AGAIN;
    assert!(
        asked.len() as u64 <= 1 + lost,
        "it has asked {} times while it was told {PARTS} slots, {lost} of which may be lost",
        asked.len()
    );
    say(&mut stream, NOTHING, &[&0_u64.to_le_bytes()]);
    while asked.last() != Some(&PARTS.to_le_bytes().to_vec()) {
        assert!(now() < until, "it asks for what comes after all that it was told");
        let said = heard(&mut stream, PATIENCE);
        asked.extend(said.filter(|said| said[0] == ASK).map(|said| said[1..9].to_vec()));
    }
}

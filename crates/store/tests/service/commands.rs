//! What stock clients of Redis rely on, from replica to replica.

use crate::cluster::{Client, Cluster, PATIENCE, now};
use heardof_test_support::wait_until;
use std::io::{Read, Write};

fn client(cluster: &Cluster, id: usize) -> Client {
    Client::new(cluster.client_addresses[id], now() + PATIENCE).expect("it lets clients in")
}

fn request(words: &[&[u8]]) -> Vec<u8> {
    let mut request = vec![];
    heardof_store::put_request(&mut request, words);
    request
}

fn says(client: &mut Client, words: &[&[u8]]) {
    client.0.get_mut().write_all(&request(words)).expect("it takes everything");
}

fn line(client: &mut Client) -> String {
    let mut line = vec![];
    while !line.ends_with(b"\r\n") {
        let mut byte = [0];
        client.0.read_exact(&mut byte).expect("it answers");
        line.push(byte[0]);
    }
    String::from_utf8_lossy(&line).trim_end().into()
}

#[test]
fn long_values_and_transactions_reach_every_replica() {
    let cluster = Cluster::start(3);
    let value: Vec<u8> =
        (0..8_u32 << 20).map(|k| (k.wrapping_mul(2_654_435_761) >> 17) as u8).collect();
    let [mut one, mut other] = [1, 2].map(|id| client(&cluster, id));
    says(&mut one, &[b"SET", b"long", &value]);
    assert_eq!(line(&mut one), "+OK");
    says(&mut other, &[b"GET", b"long"]);
    assert_eq!(line(&mut other), format!("${}", value.len()));
    let mut held = vec![0; value.len()];
    other.0.read_exact(&mut held).expect("all of it");
    assert!(held == value && line(&mut other).is_empty());
    let mut all = request(&[b"MULTI"]);
    (0..5000).for_each(|k| all.extend(request(&[b"SET", format!("key{k}").as_bytes(), b"value"])));
    all.extend(request(&[b"EXEC"]));
    one.0.get_mut().write_all(&all).expect("it takes everything");
    assert!((0..5001).all(|_| matches!(&*line(&mut one), "+OK" | "+QUEUED")));
    assert_eq!(line(&mut one), "*5000");
    assert!((0..5000).all(|_| line(&mut one) == "+OK"));
    assert_eq!(other.ask("DBSIZE").expect("an answer"), ":5001");
}

#[test]
fn a_client_that_dies_in_the_middle_leaves_nothing() {
    let cluster = Cluster::start(3);
    let long = request(&[b"SET", b"half", &vec![b'x'; 4 << 20]]);
    let mut one = client(&cluster, 1);
    one.0.get_mut().write_all(&long[..long.len() - 1]).expect("it takes everything");
    drop(one);
    let mut waits = client(&cluster, 2);
    says(&mut waits, &[b"BLPOP", b"queue", b"0"]);
    // It has been heard when another one of its replica sees it.
    let mut other = client(&cluster, 2);
    wait_until("one client is blocked", || {
        other.text("INFO").expect("an answer").contains("blocked_clients:1\r")
    });
    drop(waits);
    wait_until("no client is blocked", || {
        other.text("INFO").expect("an answer").contains("blocked_clients:0\r")
    });
    for (asked, expected) in [("RPUSH queue a", ":1"), ("LLEN queue", ":1"), ("EXISTS half", ":0")]
    {
        assert_eq!(other.ask(asked).expect("an answer"), expected, "{asked}");
    }
}

#[test]
fn who_waits_is_served_by_any_replica() {
    let cluster = Cluster::start(3);
    let [mut worker, mut second, mut pushes] = [1, 1, 2].map(|id| client(&cluster, id));
    for (waiting, asked) in
        [(&mut worker, "BLPOP none queue 0"), (&mut second, "BLMOVE queue done LEFT RIGHT 0")]
    {
        waiting
            .0
            .get_mut()
            .write_all(format!("{asked}\r\nPING\r\n").as_bytes())
            .expect("it takes everything");
    }
    let mut other = client(&cluster, 1);
    wait_until("two clients are blocked", || {
        other.text("INFO").expect("an answer").contains("blocked_clients:2\r")
    });
    assert_eq!(pushes.ask("RPUSH queue a b c").expect("an answer"), ":3");
    let answers =
        |client: &mut Client, count: usize| (0..count).map(|_| line(client)).collect::<Vec<_>>();
    let mut taken = [answers(&mut worker, 6), answers(&mut second, 3)];
    assert_eq!(taken[0][..4], ["*2", "$5", "queue", "$1"]);
    // What they said while they waited comes afterwards.
    assert_eq!([taken[0].pop(), taken[1].pop()], [Some("+PONG".to_string()), Some("+PONG".into())]);
    let mut elements = taken.map(|answers| answers.last().cloned().unwrap_or_default());
    elements.sort();
    assert_eq!(elements, ["a", "b"]);
    assert_eq!(pushes.ask("LLEN queue").expect("an answer"), ":1");
    // The last answer comes before the end, whatever else happens to the connection in that moment.
    for id in [0, 1, 2].repeat(10) {
        let mut quits = client(&cluster, id);
        assert_eq!(quits.ask("BLPOP none 0.001").expect("an answer"), "*-1");
        assert_eq!(quits.ask("QUIT").expect("an answer"), "+OK");
        assert_eq!(quits.0.read(&mut [0]).expect("it is closed"), 0);
    }
}

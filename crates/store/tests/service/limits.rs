//! Limits of the system: open files, idle connections, lines that are too long.

use crate::cluster::{Client, Cluster, PATIENCE, answer, folder, now, takes_part};
use heardof_log::{MAX_COMMAND, Protocol, ReplicaHandle, Setup, StateMachine};
use heardof_net::reserve_addresses;
use heardof_test_support::{not_tested, wait_until};
use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// How many files and connections a replica has open.
fn open_files(cluster: &Cluster, id: usize) -> usize {
    std::fs::read_dir(format!("/proc/{}/fd", cluster.replicas[id].id())).expect("it runs").count()
}

#[test]
#[ignore = "slow"]
fn clients_leave_files_for_the_disk() {
    let mut cluster = Cluster::new(1);
    cluster.storage = Some(folder("open-files"));
    cluster.by = vec![["sh", "-c", r#"ulimit -n 150 && exec "$0" "$@""#].map(String::from).into()];
    let mut cluster = cluster.started();
    let mut client =
        Client::new(cluster.client_addresses[0], now() + PATIENCE).expect("it lets clients in");
    assert_eq!(client.ask("PING").as_deref(), Some("+PONG"));
    let _others: Vec<TcpStream> = (0..200)
        .map(|_| TcpStream::connect(cluster.client_addresses[0]).expect("the system takes it"))
        .collect();
    // More than one journal has room for.
    let value = "x".repeat(40_000);
    for k in 0..1000 {
        let answer = client.ask(&format!("SET key{} {value}", k % 8));
        assert_eq!(
            answer.as_deref(),
            Some("+OK"),
            "write {k}: {:?}",
            cluster.replicas[0].try_wait()
        );
    }
    assert!(open_files(&cluster, 0) < 150);
}

#[test]
fn idle_clients_do_not_keep_replicas_and_health_checks_out() {
    let mut cluster = Cluster::new(3);
    cluster.by =
        vec![["sh", "-c", r#"ulimit -n 150 && exec "$0" "$@""#].map(String::from).into(); 3];
    let mut cluster = cluster.started();
    let addresses = cluster.client_addresses.clone();
    assert!(addresses.iter().all(|address| takes_part(*address)));
    cluster.kill(2);
    assert_eq!(answer(addresses[0], "SET key value"), "+OK");
    let connect = |address| TcpStream::connect(address).expect("the system takes it");
    let idle: Vec<TcpStream> =
        addresses[..2].iter().flat_map(|address| [address; 150]).map(connect).collect();
    cluster.replicas[2] = cluster.replica(2);
    assert_eq!(answer(addresses[2], "STRLEN key"), ":5");
    assert!(answer(addresses[0], "GET /health HTTP/1.0\r\n").contains("200"));
    assert_eq!(answer(addresses[0], "PING"), "-ERR max number of clients reached");
    drop(idle);
    wait_until("it takes clients again", || answer(addresses[0], "PING") == "+PONG");
}

#[test]
fn pipelined_reads_of_a_large_value_take_bounded_memory() {
    if cfg!(not(target_os = "linux")) {
        return not_tested("reading the peak memory needs /proc");
    }
    let cluster = Cluster::start(1);
    let address = cluster.client_addresses[0];
    assert_eq!(answer(address, "SETRANGE large 1000000 x"), ":1000001");
    let mut stream = TcpStream::connect(address).expect("it listens");
    // After short answers, a client may have thousands of requests in flight.
    for _ in 0..120 {
        stream
            .write_all(b"GET missing\r\n")
            .and_then(|()| stream.read_exact(&mut [0; 5]))
            .expect("it answers");
    }
    stream.write_all(&b"GET large\r\n".repeat(1000)).expect("it reads");
    // The first byte of an answer, or the end of the connection.
    let _ = stream.read(&mut [0]);
    let status = std::fs::read_to_string(format!("/proc/{}/status", cluster.replicas[0].id()))
        .expect("it runs");
    let peak = status.lines().find_map(|line| {
        line.strip_prefix("VmHWM:")?.split_whitespace().next()?.parse::<u64>().ok()
    });
    assert!(peak.is_some_and(|kilobytes| kilobytes < 700_000), "{peak:?} KB");
    assert_eq!(answer(address, "PING"), "+PONG");
}

#[test]
fn who_has_gone_leaves_no_connection() {
    if cfg!(not(target_os = "linux")) {
        return not_tested("counting open files needs /proc");
    }
    let cluster = Cluster::start(1);
    let address = cluster.client_addresses[0];
    let mut client = Client::new(address, now() + PATIENCE).expect("it lets clients in");
    assert_eq!(client.ask("PING").as_deref(), Some("+PONG"));
    let before = open_files(&cluster, 0);
    let long = [&[0][..], &[0xff, 0xff, 0xff, 0].repeat(500_000)].concat();
    for said in [&[][..], &[0], &[0, 9, 0, 0, 0, 1], b"\0GET key\r\n", &long, &[b'*'; 3_000_000]] {
        let mut stream = TcpStream::connect(address).expect("it listens");
        stream.set_write_timeout(Some(Duration::from_millis(100))).expect("a time");
        // It may be hung up on in the middle.
        let _ = stream.write_all(said);
    }
    wait_until("it has closed those connections", || open_files(&cluster, 0) <= before);
}

/// Machines and networks go without a word. `/proc/net/tcp` says of each connection which timer
/// runs: 2 asks now and then whether the other side is there.
#[test]
fn connections_on_which_nothing_is_said_are_looked_after() {
    if cfg!(not(target_os = "linux")) {
        return not_tested("reading the timers of TCP needs /proc");
    }
    let cluster = Cluster::start(1);
    let mut client =
        Client::new(cluster.client_addresses[0], now() + PATIENCE).expect("it lets clients in");
    assert_eq!(client.ask("PING").as_deref(), Some("+PONG"));
    let at = |port: u16| format!("0100007F:{port:04X}");
    let (own, other) = (
        at(cluster.client_addresses[0].port()),
        at(client.0.get_ref().local_addr().expect("it is bound").port()),
    );
    let timer = || {
        let table = std::fs::read_to_string("/proc/net/tcp").expect("Linux has it");
        let words = |line: &str| line.split_whitespace().map(String::from).collect::<Vec<_>>();
        table
            .lines()
            .map(words)
            .find(|words| words[1] == own && words[2] == other)
            .map(|words| words[5][..2].to_string())
    };
    wait_until("the keep-alive timer runs", || timer().as_deref() == Some("02"));
}

/// As in the documentation of the crate.
#[derive(Default)]
struct Sum(i64);

impl StateMachine for Sum {
    fn apply(&mut self, command: &[u8], answer: &mut Vec<u8>) {
        self.0 += std::str::from_utf8(command)
            .ok()
            .and_then(|text| text.trim().parse().ok())
            .unwrap_or(0);
        answer.extend_from_slice(format!("{}\n", self.0).as_bytes());
    }
    fn snapshot(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&self.0.to_le_bytes());
    }
    fn restore(&mut self, snapshot: &[u8]) -> bool {
        snapshot.try_into().map(|bytes| self.0 = i64::from_le_bytes(bytes)).is_ok()
    }
}

struct Lines;

impl Protocol for Lines {
    type Connection = ();
    fn hear(
        &mut self,
        (): &mut (),
        bytes: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) -> Option<usize> {
        let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
        bytes[..whole].split_inclusive(|byte| *byte == b'\n').for_each(|line| replica.submit(line));
        Some(whole)
    }
    fn answer(&mut self, (): &mut (), answer: &[u8], out: &mut Vec<u8>) {
        out.extend_from_slice(answer);
    }
}

static ENDS: AtomicBool = AtomicBool::new(false);

#[test]
fn a_line_that_is_too_long_is_refused_to_its_client() {
    let addresses = reserve_addresses(2).expect("there are free ports").leak();
    let setup = Setup {
        ends: || ENDS.load(Ordering::Relaxed),
        ..Setup::new(0, vec![addresses[0]], vec![addresses[1]])
    };
    std::thread::scope(|scope| {
        let replica = scope.spawn(|| {
            heardof_log::Builder::new(setup).in_memory().run(Sum::default(), Lines).map(|_| ())
        });
        let until = now() + PATIENCE;
        let mut other = Client::new(addresses[1], until).expect("it lets clients in");
        let answers = |other: &mut Client, line: &str| other.ask(line);
        let before = answers(&mut other, "5");
        let mut ends = vec![];
        // One that ends, and one that does not.
        for length in [MAX_COMMAND, 3_000_000] {
            let mut client = TcpStream::connect(addresses[1]).expect("it listens");
            client.set_read_timeout(Some(PATIENCE)).expect("a time");
            let _ = client.write_all(&vec![b'1'; length]);
            let _ = client.write_all(if length == MAX_COMMAND { b"\n" } else { b"1" });
            let end = client.read(&mut [0; 9]);
            ends.push(
                matches!(end, Ok(0))
                    || end.is_err_and(|error| error.kind() == ErrorKind::ConnectionReset),
            );
        }
        let after = answers(&mut other, "7");
        ENDS.store(true, Ordering::Relaxed);
        assert!(replica.join().is_ok_and(|ended| ended.is_ok()), "it ends as it was told");
        assert_eq!(
            (before.as_deref(), ends, after.as_deref()),
            (Some("5"), vec![true, true], Some("12"))
        );
    });
}

//! The limits on the data, on one request and on the input of all clients, and the skip of a command.

use crate::cluster::{Client, Cluster, PATIENCE, STORE, answer, fails, folder, metric, now};
use crate::cluster::{succeeds, takes_part};
use heardof_log::{Builder, Config, Protocol, ReplicaHandle};
use heardof_store::{Store, put_request};
use heardof_test_support::wait_until;
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Sends the requests at once, and returns the first line of each answer.
fn pipeline(address: SocketAddr, requests: &[&str]) -> Vec<String> {
    let mut client = Client::new(address, now() + PATIENCE).expect("it lets clients in");
    let text = requests.join("\r\n") + "\r\n";
    client.0.get_mut().write_all(text.as_bytes()).expect("it reads");
    requests.iter().map(|_| client.line().expect("an answer")).collect()
}

#[test]
fn a_full_store_refuses_writes_at_every_replica_and_deletes() {
    let cluster = Cluster::start(3);
    let [first, second, third] = cluster.client_addresses[..] else { panic!("there are three") };
    assert_eq!(answer(first, "LEASE worker 100000"), "+OK");
    assert!(answer(first, "LOCK heardof:maxmemory=0 worker").contains("reserved"));
    assert_eq!(answer(first, "SETRANGE large 2000000 x"), ":2000001");
    assert_eq!(answer(first, "CONFIG SET maxmemory 1mb"), "+OK");
    assert!(answer(first, "END heardof:settings").contains("reserved"));

    for address in [second, third] {
        wait_until("it has the limit", || metric(address, "data_limit_bytes") == Some(1 << 20));
        let requests = ["SET k v", "MULTI", "INCR n", "EXEC", "LEASE new 9", "LEASE worker 99999"];
        let answers = pipeline(address, &requests);
        let starts = Vec::from_iter(answers.iter().map(|line| line.split(' ').next().unwrap()));
        assert_eq!(starts, ["-OOM", "+OK", "+QUEUED", "-EXECABORT", "-OOM", "+OK"]);
    }

    // No command but the refused ones moves the clock.
    assert_eq!(answer(first, "PEXPIRE large 200"), ":1");
    wait_until("the key has expired", || answer(second, "SET k v") == "+OK");

    // Writes in flight count.
    let answers =
        pipeline(third, &["SETRANGE a 400000 x", "COPY a b", "COPY a c", "DEL b", "COPY a c"]);
    assert!(answers[2].starts_with("-OOM"), "{answers:?}");
    assert_eq!([&answers[1], &answers[3], &answers[4]], [":1"; 3]);
}

#[test]
fn a_request_that_multiplies_data_is_refused() {
    let cluster = Cluster::start(1);
    let visits = format!("RPUSH visits{}", " 1".repeat(1000));
    let sort = "SORT visits BY nosort GET page:* STORE pages";
    let bits = ["MULTI", "SETBIT a 4000000000 1", "SETBIT b 4000000000 1", "EXEC", "DBSIZE"];
    let requests = [&["SETRANGE page:1 1000000 x", &visits, sort][..], &bits].concat();

    let answers = pipeline(cluster.client_addresses[0], &requests);
    assert!(answers[2].contains("512 MB") && answers[6].contains("512 MB"), "{answers:?}");
    assert_eq!(answers[7], ":2");
}

#[test]
#[ignore = "slow"]
fn the_client_with_the_most_unfinished_input_is_disconnected() {
    let cluster = Cluster::start(1);
    let address = cluster.client_addresses[0];
    assert!(takes_part(address));
    let clients = [60, 60, 60, 50, 29].map(|megabytes| {
        let mut stream = TcpStream::connect(address).expect("it listens");
        stream.write_all(b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$64000000\r\n").expect("it reads");
        stream.write_all(&vec![0; megabytes << 20]).expect("it reads");
        stream
    });

    let errors = clients.iter().filter_map(|mut stream| {
        stream.set_nonblocking(true).expect("it is open");
        let mut error = [0; 28];
        stream.read_exact(&mut error).ok().map(|()| error)
    });
    wait_until("one is told why", || {
        errors.clone().any(|it| it == *b"-ERR the unfinished requests")
    });
    assert_eq!(answer(address, "SET k v"), "+OK");
}

#[test]
fn info_needs_no_majority() {
    let mut cluster = Cluster::start(3);
    let address = cluster.client_addresses[0];
    assert_eq!(answer(address, "SET k v"), "+OK");
    (1..3).for_each(|id| cluster.kill(id));

    let mut client = Client::new(address, now() + PATIENCE).expect("it lets clients in");
    assert!(client.ask("CLIENT MAINT_NOTIFICATIONS ON").is_some_and(|it| it.starts_with("-ERR")));
    let info = client.text("INFO").expect("an answer");
    assert!(info.contains("db0:keys=1,") && info.contains("request_errors_total:0\r"), "{info}");
}

/// Submits what a client sends without any limit, as release 0.1.7 does.
struct Unlimited;

impl Protocol for Unlimited {
    type Connection = ();

    fn hear(
        &mut self,
        (): &mut (),
        bytes: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) -> Option<usize> {
        let Some(line) = bytes.strip_suffix(b"\n") else { return Some(0) };
        let mut command = b"NT".to_vec();
        for request in line.trim_ascii().split(|byte| *byte == b';') {
            put_request(&mut command, &Vec::from_iter(request.split(|byte| *byte == b' ')));
        }
        replica.submit(&command);
        Some(bytes.len())
    }

    fn answer(&mut self, (): &mut (), answer: &[u8], out: &mut Vec<u8>) {
        out.extend_from_slice(answer);
    }
}

/// The replica dies in the event, as it would in the command.
#[test]
#[ignore = "slow"]
fn a_recovery_skips_a_command_that_ends_the_replica() {
    let mut cluster = Cluster::new(1);
    let storage = folder("skip");
    cluster.storage = Some(storage.clone());
    let (address, directory) = (cluster.client_addresses[0], storage.join("0"));
    let config = Config {
        storage: Some(directory.clone()),
        ..Config::new(0, vec![cluster.peers[0]], vec![address])
    };

    let has_died = Arc::new(AtomicBool::new(false));
    let flag = has_died.clone();
    let builder = Builder::new(config).new_cluster().on_event(move |event| {
        if event.event == "command_hazardous" && !flag.swap(true, Ordering::SeqCst) {
            std::panic::resume_unwind(Box::new(event.to_string()));
        }
    });
    let replica = std::thread::spawn(move || builder.run(Store::default(), Unlimited).is_ok());
    assert_eq!(answer(address, "SET k kept"), "*1");
    let mut client = Client::new(address, now() + PATIENCE).expect("it lets clients in");
    assert_eq!(client.ask("SETBIT a 4000000000 1;SETBIT b 4000000000 1"), None);
    let event = *replica.join().expect_err("it dies").downcast::<String>().expect("the event");
    assert!(event.contains("MULTI of 2 requests, with SETBIT a"), "{event}");

    let index = event.split(' ').find_map(|field| field.strip_prefix("index=")).expect("an index");
    let recover = |index: &str| {
        let mut command = cluster.command(0, STORE);
        command.arg("--recover").arg(&directory).args(["--skip-command", index]);
        command
    };
    assert!(fails(&mut recover("1")).contains("no directory records the command"));
    succeeds(&mut recover(index));

    cluster.replicas = vec![cluster.replica(0)];
    assert!(takes_part(address));
    assert_eq!(pipeline(address, &["STRLEN k", "DBSIZE"]), [":4", ":1"]);
}

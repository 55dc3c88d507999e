//! Data directories and backups that earlier releases wrote. No replica was closed.

use crate::cluster::{Client, Cluster, PATIENCE, STORE, members, now, succeeds, takes_part};
use heardof_test_support::Sample;
use std::io::Read;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};

const NAMES: [&str; 4] = ["a", "b", "c", "x"];
/// Each key exists with both prefixes, which say where it is stored.
const PREFIXES: [&str; 2] = ["snapshot", "journal"];

#[test]
#[ignore = "slow"]
fn directories_of_0_1_0_reopen() {
    // These replicas have no names, so their addresses identify them.
    let addresses = |first: u16| (first..first + 3).map(|port| ([127, 0, 0, 1], port).into());
    for (name, keys) in [("kill9", "206"), ("snapshot", "256")] {
        let sample = Sample::unpack("0.1.0", name);
        let mut cluster = Cluster::default();
        cluster.peers = addresses(16100).collect();
        cluster.client_addresses = addresses(16380).collect();
        cluster.replicas = (0..3)
            .map(|id| start(&mut cluster.command(id, STORE), &sample.join(format!("d{id}"))))
            .collect();

        for &address in &cluster.client_addresses {
            assert!(takes_part(address));
            assert_eq!(ask(address, "DBSIZE"), keys);
            assert_eq!(ask(address, "MGET greeting counter k100"), "hello 42 v100");
            assert_eq!(ask(address, "HMGET user:1 name born"), "Ada 1815");
            assert_eq!(ask(address, "LRANGE queue 0 -1"), "a b c");
        }
        assert_eq!(ask(cluster.client_addresses[0], "INCR counter"), "43");
    }
}

#[test]
#[ignore = "slow"]
fn directories_of_0_1_1_reopen() {
    let sample = Sample::unpack("0.1.1", "store");
    let mut cluster = Cluster::new(3);
    for restarts in 0..2 {
        cluster.replicas = (0..3).map(|id| founder(&cluster, id, &[0, 1, 2], &sample)).collect();
        assert_continues(&cluster, restarts);
        (0..3).for_each(|id| cluster.kill(id));
    }
}

#[test]
#[ignore = "slow"]
fn directories_and_a_backup_of_0_1_2_reopen() {
    reopen_and_restore("0.1.2");
}

/// Each last journal is a reused file, which still has sectors of its earlier use.
#[test]
#[ignore = "slow"]
fn directories_and_a_backup_of_0_1_3_reopen() {
    reopen_and_restore("0.1.3");
}

fn reopen_and_restore(release: &str) {
    let sample = Sample::unpack(release, "store");
    let mut cluster = Cluster::new(4);
    let first = cluster.client_addresses[0];
    let [a, b] = [0, 1].map(|id| cluster.client_addresses[id].to_string());
    for restarts in 0..2 {
        // The command lines of the first start. The directories record that c has replaced x.
        cluster.replicas = (0..2).map(|id| founder(&cluster, id, &[0, 1, 3], &sample)).collect();
        assert_eq!(ask(first, "PING"), "PONG");
        let joined = start(named(&cluster, &[2]).args(["--join", &a]), &sample.join("c"));
        cluster.replicas.push(joined);
        assert_continues(&cluster, restarts);

        let listed = members(first);
        assert!(listed.starts_with("epoch 2\n") && listed.lines().count() == 4, "{listed}");
        succeeds(Command::new(STORE).args(["--members", &a, "--transfer-leader", "c"]));
        succeeds(Command::new(STORE).args(["--snapshot", &b]));
        (0..3).for_each(|id| cluster.kill(id));
    }

    let restore = ["--restore", "backup", "--storage", "restored"];
    succeeds(Command::new(STORE).args(["--verify-backup", "backup"]).current_dir(&*sample));
    succeeds(named(&cluster, &[0]).args(restore).current_dir(&*sample));
    let restored = start(named(&cluster, &[0]).args(["--id", "0"]), &sample.join("restored"));
    cluster.replicas = vec![restored];
    assert_content(first, &PREFIXES[..1]);
    assert_eq!(ask(first, "INCR counter"), "22");
    // The old cluster has granted the tokens up to 4.
    assert!(ask(first, "LOCK new snapshot:owner").parse::<u64>().is_ok_and(|token| token > 4));
}

/// The program with the names and the addresses of these replicas.
fn named(cluster: &Cluster, ids: &[usize]) -> Command {
    let peers: Vec<_> =
        ids.iter().map(|&id| format!("{}={}", NAMES[id], cluster.peers[id])).collect();
    let clients: Vec<_> = ids.iter().map(|&id| cluster.client_addresses[id].to_string()).collect();

    let mut command = Command::new(STORE);
    command.args(["--peers", &peers.join(","), "--clients", &clients.join(",")]);
    command
}

/// Starts one of the replicas that the cluster began with.
fn founder(cluster: &Cluster, id: usize, founders: &[usize], sample: &Path) -> Child {
    start(named(cluster, founders).args(["--id", &id.to_string()]), &sample.join(NAMES[id]))
}

fn start(command: &mut Command, storage: &Path) -> Child {
    command.args(["--timeout", "200", "--storage"]).arg(storage);
    command.stdout(Stdio::null()).spawn().expect("it starts")
}

/// All three replicas have the stored keys, and the counter and the fencing tokens continue.
fn assert_continues(cluster: &Cluster, restarts: usize) {
    cluster.client_addresses[..3].iter().for_each(|address| assert_content(*address, &PREFIXES));

    let ask = |request: &str| ask(cluster.client_addresses[restarts], request);
    assert_eq!(ask("INCR counter"), (43 + restarts).to_string());
    assert_eq!(ask("LOCK snapshot:lock journal:owner"), "nil");
    assert_eq!(ask(&format!("LOCK new{restarts} journal:owner")), (3 + restarts).to_string());
}

fn assert_content(address: SocketAddr, prefixes: &[&str]) {
    assert!(takes_part(address));
    let binary = (0..=u8::MAX).map(char::from).collect::<String>().repeat(400);
    for (token, prefix) in (1..).zip(prefixes) {
        for (request, expected) in [
            ("MGET @:text @:expired @:deleted", "hello nil nil"),
            ("GET @:binary", &binary),
            ("HLEN @:hash", "2"),
            ("HMGET @:hash f g", "1 2"),
            ("LRANGE @:list 0 -1", "a b c"),
            ("SCARD @:set", "2"),
            ("SMISMEMBER @:set m n", "1 1"),
            ("ZRANGE @:sorted 0 -1 WITHSCORES", "low -inf mid 1.5 high 7"),
            ("PEXPIRETIME @:lasting", "4102444800000"),
            ("OWNER @:lock", &format!("{prefix}:owner {token}")),
        ] {
            let request = request.replace('@', prefix);
            assert_eq!(ask(address, &request), expected, "{request}");
        }
    }
    assert_eq!(ask(address, "KEYS *").split(' ').count(), 1 + 7 * prefixes.len());
}

/// The whole reply to a request, with spaces between its elements and one character for each byte.
fn ask(address: SocketAddr, request: &str) -> String {
    let mut client = Client::new(address, now() + PATIENCE).expect("the replica listens");
    let reply = client.ask(request).and_then(|header| read_reply(&header, &mut client));
    reply.unwrap_or_else(|| panic!("no reply to {request}"))
}

fn read_reply(header: &str, client: &mut Client) -> Option<String> {
    match header.split_at_checked(1)? {
        ("$" | "*", "-1") => Some("nil".into()),
        ("$", length) => {
            let mut bytes = vec![0; length.parse().ok()?];
            client.0.read_exact(&mut bytes).ok()?;
            client.line().map(|_| bytes.into_iter().map(char::from).collect())
        }
        ("*", count) => {
            let elements =
                (0..count.parse::<usize>().ok()?).map(|_| read_reply(&client.line()?, client));
            Some(elements.collect::<Option<Vec<_>>>()?.join(" "))
        }
        (_, value) => Some(value.into()),
    }
}

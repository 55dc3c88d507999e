//! Data directories and backups that earlier releases wrote. No replica was closed.
//! `examples/tests/archive` has typed logs, also of the releases that are missing here.

use crate::cluster::{Client, Cluster, PATIENCE, STORE};
use crate::cluster::{fails, members, metric, now, spawned, succeeds, takes_part};
use heardof_test_support::{Sample, wait_until};
use std::fs;
use std::io::Read;
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Command, Stdio};

const NAMES: [&str; 4] = ["a", "b", "c", "x"];
/// Each key exists with both prefixes, which say where it is stored.
const PREFIXES: [&str; 2] = ["snapshot", "journal"];

#[test]
#[ignore = "slow"]
fn directories_of_0_1_0_reopen() {
    // These replicas have no names, so their addresses identify them.
    let addresses = |first: u16| (first..first + 3).map(|port| ([127, 0, 0, 1], port).into());
    for (name, votes, keys) in [("kill9", [1, 1, 1], "206"), ("snapshot", [0, 1, 0], "256")] {
        let sample = Sample::unpack("0.1.0", name);
        assert_undecided(&sample, ["d0", "d1", "d2"], votes);

        let mut cluster = Cluster::default();
        cluster.peers = addresses(16100).collect();
        cluster.client_addresses = addresses(16380).collect();
        // A later option replaces this folder.
        cluster.storage = Some(sample.to_path_buf());
        let member = |cluster: &Cluster, id| {
            stored(cluster.command(id, STORE), &sample.join(format!("d{id}")))
        };
        restart_together(&mut cluster, member, 42, |addresses, _| {
            for &address in addresses {
                assert_eq!(ask(address, "DBSIZE"), keys);
                assert_eq!(ask(address, "MGET greeting k100"), "hello v100");
                assert_eq!(ask(address, "HMGET user:1 name born"), "Ada 1815");
                assert_eq!(ask(address, "LRANGE queue 0 -1"), "a b c");
            }
        });
    }
}

/// Like that of 0.1.0, this log has no charter.
#[test]
#[ignore = "slow"]
fn directories_of_0_1_1_reopen() {
    let sample = Sample::unpack("0.1.1", "store");
    assert_undecided(&sample, ["a", "b", "c"], [1, 1, 1]);
    let inspection = succeeds(Command::new(STORE).arg("--inspect").arg(sample.join("a")));
    assert!(inspection.starts_with("cluster: unknown\n"), "{inspection}");

    let member = |cluster: &Cluster, id| founder(cluster, id, &[0, 1, 2], &sample);
    restart_together(&mut Cluster::new(3), member, 42, assert_continues);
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

/// The clocks were set forward by ten days, and then by one. `a` has only a journal, `b` a snapshot
/// between the two offsets, and `c` one after both. A lost offset would move deadlines by days.
#[test]
#[ignore = "slow"]
fn directories_and_a_backup_of_0_1_7_reopen_and_ignore_a_hold() {
    let sample = Sample::unpack("0.1.7", "store");
    assert_undecided(&sample, ["a", "b", "c"], [2, 2, 2]);

    let mut cluster = Cluster::new(3);
    let mut holding = founder(&cluster, 0, &[0, 1, 2], &sample);
    cluster.replicas = vec![spawned(holding.args(["--hold-formats", "0.1.6"]))];
    cluster.wait_for_event(0, "hold_ignored");
    cluster.kill(0);

    reopen_and_restore_with_replies(&mut cluster, &sample);
}

#[test]
#[ignore = "slow"]
fn a_hold_that_0_1_7_stored_ends_at_a_start_without_the_option() {
    let sample = Sample::unpack("0.1.7", "held");
    assert_undecided(&sample, ["a", "b", "c"], [1, 1, 1]);

    let mut cluster = Cluster::new(3);
    let before = sample.files("a");
    let error = fails(founder(&cluster, 0, &[0, 1, 2], &sample).args(["--hold-formats", "0.1.6"]));
    assert!(error.contains("cannot hold the formats of 0.1.6"), "{error}");
    assert!(sample.files("a") == before, "a refusal changes no file");

    reopen_and_restore_with_replies(&mut cluster, &sample);
}

/// The limit on the data was set twice. `a` has only a journal, `b` a snapshot between the two
/// settings, and `c` one after both. The keys `*:after` and the leases had ten minutes left, which
/// neither the downtime nor the age of the backup may use up.
#[test]
#[ignore = "slow"]
fn directories_and_a_backup_of_0_2_0_keep_their_limit_and_their_leases() {
    let sample = Sample::unpack("0.2.0", "store");
    assert_undecided(&sample, ["a", "b", "c"], [2, 4, 2]);
    reopen_and_restore_with_replies(&mut Cluster::new(3), &sample);
}

/// Each directory has so many votes for commands whose decision it has not stored.
fn assert_undecided(sample: &Path, names: [&str; 3], votes: [usize; 3]) {
    for (name, votes) in names.into_iter().zip(votes) {
        let inspection = succeeds(Command::new(STORE).arg("--inspect").arg(sample.join(name)));
        assert!(inspection.contains(&format!("open requests: {votes}\n")), "{name}: {inspection}");
    }
}

/// Starts three members, and then kills and starts them again. Each time they finalise their
/// formats, have every increment of `counter`, and take another one. `check` gets their addresses
/// and the number of restarts.
fn restart_together(
    cluster: &mut Cluster,
    member: impl Fn(&Cluster, usize) -> Command,
    counter: usize,
    check: impl Fn(&[SocketAddr], usize),
) {
    let addresses = cluster.client_addresses[..3].to_vec();
    for restarts in 0..2 {
        cluster.replicas.clear();
        for id in 0..3 {
            let mut command = member(cluster, id);
            cluster.replicas.push(command.stdout(Stdio::null()).spawn().expect("it starts"));
        }

        for &address in &addresses {
            assert!(takes_part(address));
            wait_until("the formats are final", || metric(address, "formats_final") == Some(1));
            assert_eq!(ask(address, "GET counter"), (counter + restarts).to_string());
        }
        assert_eq!(ask(addresses[restarts], "INCR counter"), (counter + restarts + 1).to_string());

        check(&addresses, restarts);
        (0..3).for_each(|id| cluster.kill(id));
    }
}

/// The members were killed under load. `replies.txt` stands for all that they had acknowledged.
fn reopen_and_restore_with_replies(cluster: &mut Cluster, sample: &Path) {
    let member = |cluster: &Cluster, id| founder(cluster, id, &[0, 1, 2], sample);
    restart_together(cluster, member, 63, |addresses, _| {
        for &address in addresses {
            assert_replies(address, &sample.join("replies.txt"));
            for prefix in ["early", "snapshot", "journal"] {
                assert!(ask(address, &format!("GET {prefix}:binary")) == binary(), "{prefix}");
            }
        }
    });

    restore(cluster, sample);
    assert_replies(cluster.client_addresses[0], &sample.join("backup.txt"));
}

/// Each line is `REQUEST = REPLY`. The reply is a range `LOW..HIGH`, or has ` | ` between the
/// outcomes of a write that was in flight.
fn assert_replies(address: SocketAddr, file: &Path) {
    let mut client = Client::new(address, now() + PATIENCE).expect("the replica listens");
    for line in fs::read_to_string(file).expect("it is in the archive").lines() {
        let (request, expected) = line.split_once(" = ").expect("it has a reply");
        let reply = ask_client(&mut client, request);

        let number = |text: &str| text.parse::<i64>().expect("it is a time");
        let is_expected = match expected.split_once("..") {
            Some((low, high)) => (number(low)..number(high)).contains(&number(&reply)),
            None => expected.split(" | ").any(|outcome| outcome == reply),
        };
        assert!(is_expected, "{line}, found {reply}");
    }
}

fn reopen_and_restore(release: &str) {
    let sample = Sample::unpack(release, "store");
    assert_undecided(&sample, ["a", "b", "c"], [1, 1, 1]);
    let mut cluster = Cluster::new(4);
    let first = cluster.client_addresses[0];
    let [a, b] = [0, 1].map(|id| cluster.client_addresses[id].to_string());

    // The command lines of the first start. The directories record that c has replaced x.
    let member = |cluster: &Cluster, id| {
        if id < 2 {
            return founder(cluster, id, &[0, 1, 3], &sample);
        }
        assert_eq!(ask(first, "PING"), "PONG");
        let mut joiner = stored(named(cluster, &[2]), &sample.join("c"));
        joiner.args(["--join", &a]);
        joiner
    };
    restart_together(&mut cluster, member, 42, |addresses, restarts| {
        assert_continues(addresses, restarts);

        let listed = members(first);
        assert!(listed.starts_with("epoch 2\n") && listed.lines().count() == 4, "{listed}");
        succeeds(Command::new(STORE).args(["--members", &a, "--transfer-leader", "c"]));
        succeeds(Command::new(STORE).args(["--snapshot", &b]));
    });

    restore(&mut cluster, &sample);
    assert_content(first, &PREFIXES[..1]);
    assert_eq!(ask(first, "INCR counter"), "22");
    // The old cluster has granted the tokens up to 4.
    assert!(ask(first, "LOCK new snapshot:owner").parse::<u64>().is_ok_and(|token| token > 4));
}

/// Starts `a` alone, from the backup of a sample.
fn restore(cluster: &mut Cluster, sample: &Path) {
    let restore = ["--restore", "backup", "--storage", "restored"];
    succeeds(Command::new(STORE).args(["--verify-backup", "backup"]).current_dir(sample));
    succeeds(named(cluster, &[0]).args(restore).current_dir(sample));

    let mut restored = stored(named(cluster, &[0]), &sample.join("restored"));
    cluster.replicas = vec![spawned(restored.args(["--id", "0"]))];
    assert!(takes_part(cluster.client_addresses[0]));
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

/// One of the replicas that the cluster began with.
fn founder(cluster: &Cluster, id: usize, founders: &[usize], sample: &Path) -> Command {
    let mut command = stored(named(cluster, founders), &sample.join(NAMES[id]));
    command.args(["--id", &id.to_string()]);
    command
}

fn stored(mut command: Command, storage: &Path) -> Command {
    command.args(["--timeout", "200", "--storage"]).arg(storage);
    command
}

/// All three replicas have the stored keys, and the fencing tokens continue.
fn assert_continues(addresses: &[SocketAddr], restarts: usize) {
    addresses.iter().for_each(|address| assert_content(*address, &PREFIXES));

    let ask = |request: &str| ask(addresses[restarts], request);
    assert_eq!(ask("LOCK snapshot:lock journal:owner"), "nil");
    assert_eq!(ask(&format!("LOCK new{restarts} journal:owner")), (3 + restarts).to_string());
}

fn binary() -> String {
    (0..=u8::MAX).map(char::from).collect::<String>().repeat(400)
}

fn assert_content(address: SocketAddr, prefixes: &[&str]) {
    for (token, prefix) in (1..).zip(prefixes) {
        for (request, expected) in [
            ("MGET @:text @:expired @:deleted", "hello nil nil"),
            ("GET @:binary", &binary()),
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

fn ask(address: SocketAddr, request: &str) -> String {
    ask_client(&mut Client::new(address, now() + PATIENCE).expect("the replica listens"), request)
}

/// The whole reply to a request, with spaces between its elements and one character for each byte.
fn ask_client(client: &mut Client, request: &str) -> String {
    let reply = client.ask(request).and_then(|header| read_reply(&header, client));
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

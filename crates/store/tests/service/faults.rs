//! Paused replicas, network partitions and full disks: acknowledged results stay valid, and clients
//! are soon answered again.
//!
//! `FAULTS=20 cargo test --release -p heardof-store --test service faults -- --include-ignored
//! --nocapture` injects each twenty times and prints the length of the outages. The test creates
//! its networks and disks (namespaces, tmpfs). That needs root; without it, the test is skipped.

use crate::cluster::{
    Client, Cluster, PATIENCE, folder, now, silence, under_load, under_watched_load,
};
use heardof_linear::broken;
use heardof_test_support::{Tool, deliberate_delay, not_tested, require, wait_until};
use std::net::{IpAddr, SocketAddr};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::time::Duration;

fn times(few: u64) -> u64 {
    std::env::var("FAULTS").map_or(few, |text| text.parse().expect("FAULTS is a number"))
}

/// Runs these words; whether that went well.
fn does(words: &str) -> bool {
    let mut words = words.split(' ');
    let mut command = Command::new(words.next().expect("a program"));
    command
        .args(words)
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status()
        .is_ok_and(|status| status.success())
}

/// Replicas in networks of their own, which this process reaches as long as they are there.
struct Nets {
    names: Vec<String>,
    bridge: String,
    addresses: Vec<IpAddr>,
}

impl Nets {
    fn new(n: usize) -> Option<Nets> {
        // The test that creates this bridge owns its addresses. Other names are unique to the test:
        // the system is slow to release them.
        let number =
            (0..250).find(|number| does(&format!("ip link add heardof{number} type bridge")))?;
        let bridge = format!("heardof{number}");
        let names: Vec<String> = (0..n).map(|k| format!("hd{}-{k}", std::process::id())).collect();
        let addresses = (0..n).map(|k| [10, 213, number as u8, 1 + k as u8].into()).collect();
        let nets = Nets { names, bridge, addresses };
        let Nets { names, bridge, .. } = &nets;
        let made = does(&format!("ip addr add 10.213.{number}.254/24 dev {bridge}"))
            && does(&format!("ip link set {bridge} up"));
        let own = |(name, address): (&String, &IpAddr)| {
            does(&format!("ip netns add {name}"))
                && does(&format!("ip link add {name} type veth peer name eth0 netns {name}"))
                && does(&format!("ip link set {name} master {bridge} up"))
                && does(&format!("ip -n {name} addr add {address}/24 dev eth0"))
                && does(&format!("ip -n {name} link set eth0 up"))
                && does(&format!("ip -n {name} link set lo up"))
        };
        (made && names.iter().zip(&nets.addresses).all(own)).then_some(nets)
    }

    /// What one sends to the other is lost, or arrives again.
    fn loses(&self, from: usize, to: usize, is_lost: bool) {
        let change = if is_lost { "add" } else { "del" };
        assert!(
            does(&format!(
                "ip -n {} route {change} blackhole {}/32",
                self.names[from], self.addresses[to]
            )),
            "{from} to {to}: {change}"
        );
    }
}

impl Drop for Nets {
    fn drop(&mut self) {
        self.names.iter().for_each(|name| _ = does(&format!("ip netns del {name}")));
        does(&format!("ip link del {}", self.bridge));
    }
}

/// What happens to a leader, and for how long.
#[derive(Clone, Copy, Debug)]
enum Fault {
    Paused,
    /// Nothing goes through in either direction, or in one, or between it and one other.
    Isolated,
    Mute,
    Deaf,
    ApartFromOne,
}

impl Fault {
    /// The pairs of replicas whose link is cut, for n replicas with this leader.
    fn cuts(self, n: usize, leader: usize) -> Vec<(usize, usize)> {
        let others = || (0..n).filter(move |k| *k != leader);
        let (out, back) = (others().map(|k| (leader, k)), others().map(|k| (k, leader)));
        match self {
            Fault::Paused => vec![],
            Fault::Isolated => out.chain(back).collect(),
            Fault::Mute => out.collect(),
            Fault::Deaf => back.collect(),
            Fault::ApartFromOne => out.take(1).chain(back.take(1)).collect(),
        }
    }
}

/// Each fault strikes the leader several times, under load.
fn strikes(cluster: &Cluster, nets: Option<&Nets>, faults: &[Fault], how_long: Duration) {
    let start = now();
    assert!(
        Client::new(cluster.client_addresses[2], start + PATIENCE)
            .and_then(|mut client| client.ask("PING"))
            .is_some(),
        "it answers"
    );
    let struck = Mutex::new(vec![]);
    let time = || start.elapsed().as_nanos() as u64;
    let history = under_watched_load(&cluster.client_addresses, start, |load| {
        for round in 0..times(1) {
            for fault in faults {
                let leader = cluster.leader();
                let cuts = fault.cuts(cluster.peers.len(), leader);
                let begun = time();
                let all = |is_lost| {
                    cuts.iter().for_each(|(from, to)| {
                        nets.expect("they have nets").loses(*from, *to, is_lost)
                    })
                };
                if let Fault::Paused = fault {
                    cluster.signal(leader, "-STOP")
                } else {
                    all(true)
                }
                let other = (0..cluster.client_addresses.len())
                    .rfind(|id| *id != leader)
                    .expect("there are others");
                let answers = Client::new(cluster.client_addresses[other], now() + PATIENCE)
                    .and_then(|mut client| client.ask("INCRBY 0 0"));
                assert!(
                    answers.is_some(),
                    "round {round}: {fault:?}: the others go on while it lasts"
                );
                deliberate_delay(how_long);
                if let Fault::Paused = fault {
                    cluster.signal(leader, "-CONT")
                } else {
                    all(false)
                }
                let healed = time();
                for address in &cluster.client_addresses {
                    let answers = Client::new(*address, now() + PATIENCE)
                        .and_then(|mut client| client.ask("PING"));
                    assert!(answers.is_some(), "round {round}: {fault:?}: {address} answers again");
                }
                struck.lock().expect("nobody panics").push((
                    format!("{fault:?}"),
                    begun,
                    healed,
                    time(),
                ));
                load.wait_for_answers();
            }
        }
    });
    assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
    // Also those whose commands were lost with a leader: no connection has ended.
    let forgotten = history.iter().filter(|operation| operation.returned.is_none()).count();
    assert_eq!(forgotten, 0, "operations that nobody answers");
    let struck = struck.into_inner().expect("nobody panics");
    for fault in faults.iter().map(|fault| format!("{fault:?}")) {
        let of = || struck.iter().filter(|(name, ..)| *name == fault);
        let mut silences: Vec<u64> =
            of().map(|(_, begun, healed, _)| silence(&history, *begun, *healed)).collect();
        silences.sort_unstable();
        let again =
            of().map(|(_, _, healed, again)| (again - healed) / 1_000_000).max().unwrap_or(0);
        let (median, most) = (silences[silences.len() / 2], silences[silences.len() - 1]);
        println!(
            "{fault}: {} times; nobody was answered for {median} ms (median), at most {most} ms; \
             all answer {again} ms after it at most",
            silences.len()
        );
    }
    println!("{} operations linearizable", history.len());
}

#[test]
fn a_leader_may_pause() {
    strikes(&Cluster::start(3), None, &[Fault::Paused], Duration::from_millis(1000));
}

#[test]
#[ignore = "slow"]
fn networks_may_part_replicas() {
    let mut cluster = Cluster::new(3);
    let Some(_) = require(Tool::Ip) else { return };
    let Some(nets) = Nets::new(3) else {
        return not_tested("creating network namespaces needs root");
    };
    let at = |port| nets.addresses.iter().map(|address| SocketAddr::new(*address, port)).collect();
    (cluster.peers, cluster.client_addresses) =
        (at(cluster.peers[0].port()), at(cluster.client_addresses[0].port()));
    cluster.by = nets
        .names
        .iter()
        .map(|name| ["ip", "netns", "exec", name].map(String::from).into())
        .collect();
    cluster.options.push("--insecure".into());
    let cluster = cluster.started();
    let faults = [Fault::Isolated, Fault::Mute, Fault::Deaf, Fault::ApartFromOne];
    strikes(&cluster, Some(&nets), &faults, Duration::from_millis(1500));
}

/// A folder with little room.
struct Small(std::path::PathBuf);

impl Drop for Small {
    fn drop(&mut self) {
        does(&format!("umount {}", self.0.display()));
    }
}

#[test]
#[ignore = "slow"]
fn a_disk_may_be_full() {
    let folder = folder("full");
    let small = Small(folder.join("1"));
    std::fs::create_dir_all(&small.0).expect("there is room");
    if !does(&format!("mount -t tmpfs -o size=70m none {}", small.0.display())) {
        return not_tested("mounting a tmpfs needs root");
    }
    let cluster = Cluster::with(3, Some(folder));
    let start = now();
    let mut client =
        Client::new(cluster.client_addresses[2], start + PATIENCE).expect("it answers");
    assert!(client.ask("PING").is_some(), "it answers");
    let history = under_load(&cluster.client_addresses, start, || {
        let (value, other) = ("x".repeat(30_000), small.0.join("of somebody else"));
        // Whatever the journals have left.
        std::fs::write(&other, vec![1; 30 << 20]).expect("there is room");
        for k in 0..1300 {
            assert_eq!(
                client.ask(&format!("SET key{} {value}", k % 8)).as_deref(),
                Some("+OK"),
                "the others go on"
            );
        }
        // It does not vote, so it learns what was decided from the others, and is behind.
        let ask = || {
            Client::new(cluster.client_addresses[1], now() + PATIENCE)
                .and_then(|mut client| client.text("INFO"))
        };
        wait_until("it says that its disk is full", || {
            ask().is_some_and(|figures| !figures.contains("disk_full_total:0"))
        });
        std::fs::remove_file(other).expect("it is there");
        let answers = Client::new(cluster.client_addresses[1], now() + PATIENCE)
            .and_then(|mut client| client.ask("INCRBY 0 0"));
        assert!(answers.is_some(), "it goes on when there is room");
    });
    assert_eq!(broken(&history), None, "a counter whose history is not linearizable");
    println!("{} operations linearizable", history.len());
}

//! Real processes under load, which end only by `kill -9`. The cluster goes from the slots to `raft`
//! and to `stable_log`, replaces a lost disk under each, and grows from three members to five.
//!
//! A member is this test program again. It reads `INDEX KEY AMOUNT` from its input, where 0 is a read,
//! and prints `answer INDEX SUM ORDERING MEMBERS TAKES_PART`.

use crate::cluster::{Counters, add, configs, consenting};
use crate::members::folder;
use heardof_algorithms::{Raft, StableLog};
use heardof_linear::{Object, Operation, broken};
use heardof_log::{Address, Batches, Config, Log, Start};
use heardof_test_support::wait_until;
use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, ChildStdin, ChildStdout, Command, Stdio};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

const TEST: &str = "processes::switches_lost_disks_and_growth_lose_no_write";
/// Makes the test a member: `ORDERING ID PEERS CLIENTS CONTACT`.
const MEMBER: &str = "HEARDOF_TEST_MEMBER";
const FOUNDERS: usize = 3;
const KEYS: u64 = 32;
/// The open requests at each member.
const IN_FLIGHT: u64 = 4;
/// After each step, every member has to give so many answers.
const ANSWERS: u64 = 3 * IN_FLIGHT;

#[derive(Clone, Debug)]
struct Counter;

impl Object for Counter {
    type Input = u64;
    type Output = u64;
    type State = u64;
    fn step(sum: &u64, amount: &u64) -> (u64, u64) {
        (sum + amount, sum + amount)
    }
}

fn serve(arguments: &str) {
    let [ordering, id, peers, clients, contact] = arguments.split(' ').collect::<Vec<_>>()[..]
    else {
        panic!("expected five words, found `{arguments}`")
    };
    let config = Config {
        storage: Some("data".into()),
        timeout: Duration::from_millis(200),
        ..Config::parse(id.parse().unwrap(), peers, clients).unwrap()
    };
    let start = contact.parse().map_or(Start::Member, Start::Join);
    let builder = consenting(config).start(start).segment_bytes(8000);
    let builder = match ordering {
        "raft" => builder.ordered_by::<Raft<Batches>>(),
        "stable_log" => builder.ordered_by::<StableLog<Batches>>(),
        _ => builder,
    };
    let log = builder.open(Counters::default()).wait().unwrap();

    std::thread::scope(|scope| (0..IN_FLIGHT).for_each(|_| _ = scope.spawn(|| answer(&log))));
}

fn answer(log: &Log<Counters>) {
    let next_line = || std::io::stdin().lines().next()?.ok();
    while let Some(line) = next_line() {
        let [index, key, amount] = line.split(' ').collect::<Vec<_>>()[..] else {
            panic!("expected three words, found `{line}`")
        };
        let key = key.to_string();
        let sum = match amount.parse().unwrap() {
            0 => log.read(move |state| state.counts.get(&key).copied().unwrap_or(0)).wait(),
            amount => add(log, &key, amount),
        };
        let sum = match sum {
            Ok(sum) => sum.to_string(),
            Err(heardof_log::Error::Unknown) => "unknown".into(),
            Err(error) => panic!("{error}"),
        };
        let status = log.status();
        println!(
            "answer {index} {sum} {} {} {}",
            status.health.ordering(),
            status.replicas,
            status.takes_part
        );
    }
}

#[derive(Default)]
struct History {
    clock: u64,
    operations: Vec<Operation<Counter>>,
}

impl History {
    /// Returns the line of the request. Each write has an amount of its own, so that one without an
    /// answer cannot stand in for a lost one.
    fn call(&mut self, key: u64, is_read: bool) -> String {
        self.clock += 1;
        let input = if is_read { 0 } else { self.clock };
        self.operations.push(Operation { key, input, called: self.clock, returned: None });
        format!("{} {key} {input}\n", self.operations.len() - 1)
    }

    fn answer(&mut self, index: usize, sum: u64) {
        self.clock += 1;
        self.operations[index].returned = Some((self.clock, sum));
    }
}

/// How many answers a member has given, and the rest of its last line.
#[derive(Default)]
struct Seen {
    answers: u64,
    status: String,
}

/// Calls one member until it is killed.
fn client(
    mut input: ChildStdin,
    output: ChildStdout,
    history: &Mutex<History>,
    seen: &Mutex<Seen>,
) {
    // The test harness prints lines of its own.
    let lines = BufReader::new(output).lines().map_while(Result::ok);
    let mut answers = lines.filter_map(|line| Some(line.split_once("answer ")?.1.to_string()));
    for k in 0_u64.. {
        let request = history.lock().unwrap().call(k % KEYS, k.is_multiple_of(3));
        // The answers of a killed member count, too. Its output ends after them.
        let _ = input.write_all(request.as_bytes());
        if k + 1 < IN_FLIGHT {
            continue;
        }

        let Some(answer) = answers.next() else { return };
        let [index, sum, status] = answer.splitn(3, ' ').collect::<Vec<_>>()[..] else { return };
        if let Ok(sum) = sum.parse() {
            history.lock().unwrap().answer(index.parse().unwrap(), sum);
            let mut seen = seen.lock().unwrap();
            seen.answers += 1;
            seen.status = status.into();
        }
    }
}

struct Member {
    process: Child,
    client: JoinHandle<()>,
    seen: Arc<Mutex<Seen>>,
}

impl Member {
    /// Waits for so many answers, and for a status that ends in this way.
    fn await_status(&self, answers: u64, end: &str) {
        wait_until(&format!("a member answers with `{end}`"), || {
            assert!(!self.client.is_finished(), "a member has stopped");
            let seen = self.seen.lock().unwrap();
            seen.answers >= answers && seen.status.ends_with(end)
        });
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

struct Cluster {
    directory: PathBuf,
    addresses: Config,
    members: [Option<Member>; 5],
    history: Arc<Mutex<History>>,
}

impl Cluster {
    /// Kills the member if it runs, and starts it.
    fn start(&mut self, id: usize, ordering: &str) {
        self.members[id] = None;
        let Config { peer_addresses, client_addresses, .. } = &self.addresses;
        let (listed, contact) = if id < FOUNDERS {
            (0..FOUNDERS, "-".to_string())
        } else {
            (id..id + 1, client_addresses[0].to_string())
        };
        let list = |all: &[Address]| {
            all[listed.clone()].iter().map(Address::to_string).collect::<Vec<_>>().join(",")
        };
        let arguments = format!(
            "{ordering} {} {} {} {contact}",
            id - listed.start,
            list(peer_addresses),
            list(client_addresses)
        );

        let directory = self.directory.join(id.to_string());
        std::fs::create_dir_all(&directory).unwrap();
        let mut process = Command::new(std::env::current_exe().unwrap())
            .args([TEST, "--exact", "--ignored", "--nocapture"])
            .env(MEMBER, arguments)
            .current_dir(directory)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();

        let input = process.stdin.take().unwrap();
        let output = process.stdout.take().unwrap();
        let history = self.history.clone();
        let seen = Arc::<Mutex<Seen>>::default();
        let shared = seen.clone();
        let client = std::thread::spawn(move || client(input, output, &history, &shared));
        self.members[id] = Some(Member { process, client, seen });
    }

    fn await_all(&self, end: &str) {
        let members = || self.members.iter().flatten();
        let before: Vec<u64> =
            members().map(|member| member.seen.lock().unwrap().answers).collect();
        members()
            .zip(&before)
            .for_each(|(member, before)| member.await_status(before + ANSWERS, end));
        println!("{} members report `{end}`", before.len());
    }

    fn roll_out(&mut self, ordering: &str, n: usize) {
        for id in 0..n {
            self.start(id, ordering);
            self.await_all("true");
        }
        self.await_all(&format!("{ordering} {n} true"));
    }

    /// Kills each founder in turn, and so the algorithm's leader, too. The others have to go on.
    fn kill_each(&mut self, ordering: &str) {
        for id in 0..FOUNDERS {
            self.members[id] = None;
            self.await_all("true");
            self.start(id, ordering);
            self.await_all("true");
        }
    }

    fn lose_disk(&mut self, id: usize, ordering: &str) {
        self.members[id] = None;
        std::fs::remove_dir_all(self.directory.join(id.to_string())).unwrap();
        self.await_all("true");
        self.start(id, ordering);
        self.await_all("true");
    }
}

#[test]
#[ignore = "slow"]
fn switches_lost_disks_and_growth_lose_no_write() {
    if let Ok(arguments) = std::env::var(MEMBER) {
        return serve(&arguments);
    }

    let mut cluster = Cluster {
        directory: folder("processes"),
        addresses: configs(5).remove(0),
        members: Default::default(),
        history: Arc::default(),
    };
    (0..FOUNDERS).for_each(|id| cluster.start(id, "slots"));
    cluster.await_all("slots 3 true");

    cluster.roll_out("raft", FOUNDERS);
    cluster.kill_each("raft");
    cluster.lose_disk(1, "raft");
    for id in FOUNDERS..5 {
        cluster.start(id, "raft");
        cluster.await_all(&format!("raft {} true", id + 1));
    }
    cluster.roll_out("stable_log", 5);
    cluster.kill_each("stable_log");
    cluster.lose_disk(0, "stable_log");

    // A lost write shows in the sums after this.
    cluster.members = Default::default();
    (0..5).for_each(|id| cluster.start(id, "stable_log"));
    for member in cluster.members.iter().flatten() {
        member.await_status(KEYS + IN_FLIGHT, "stable_log 5 true");
    }
    cluster.members = Default::default();

    let mut history = cluster.history.lock().unwrap().operations.clone();
    history.retain(|operation| operation.returned.is_some() || operation.input > 0);
    assert_eq!(broken(&history), None, "a key whose history is not linearizable");
    println!("{} operations are linearizable", history.len());

    // The check notices if a single acknowledged write has no effect.
    history.push(Operation { key: 0, input: 1 << 40, called: 0, returned: Some((0, 1 << 40)) });
    assert_eq!(broken(&history), Some(0));
    std::fs::remove_dir_all(&cluster.directory).unwrap();
}

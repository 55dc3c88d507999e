//! A rolling upgrade of a typed log under load, and the way back. `src/main.rs` and `src/on_disk.rs` are the
//! replicas, and describe the lines that they read and print.
//!
//! `HEARDOF_EARLIER=$(cargo run -p xtask -- earlier) cargo test -p heardof-upgrade -- --ignored`

use heardof_log::OperationError;
use heardof_log::admin::{Access, Admin};
use heardof_net::reserve_addresses;
use heardof_test_support::{by_tier, deliberate_delay, earlier_program, wait_until};
use std::collections::{BTreeMap, BTreeSet};
use std::io::{BufRead, BufReader, Write};
use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::time::Duration;

const REPLICAS: usize = 3;
/// How long the load runs after each replacement, for two comparisons of the states.
const MIN_STEP_TIME: Duration = Duration::from_millis(500);

/// How many commands each replica must acknowledge after that time.
fn commands_per_step() -> usize {
    by_tier(20, 200)
}
const MAX_STEPS_BEFORE_SNAPSHOT: usize = 120;
/// How long a replica may be silent, also on a busy machine.
const TIMEOUT: Duration = Duration::from_secs(60);

#[test]
#[ignore = "slow"]
fn a_rolling_upgrade_from_0_1_6_keeps_every_acknowledged_command() {
    upgrade_from("0.1.6");
}

#[test]
#[ignore = "slow"]
fn a_rolling_upgrade_from_0_1_6_keeps_request_ids_and_a_state_on_disk() {
    upgrade_on_disk_from("0.1.6", None);
}

#[test]
#[ignore = "slow"]
fn a_rolling_upgrade_from_0_1_6_stays_ordered_by_stable_log() {
    upgrade_on_disk_from("0.1.6", Some("stable_log"));
}

#[test]
#[ignore = "slow"]
fn all_members_can_return_to_0_1_6() {
    return_to("0.1.6", None);
}

#[test]
#[ignore = "slow"]
fn all_members_can_return_to_0_1_6_under_stable_log() {
    return_to("0.1.6", Some("stable_log"));
}

/// CI leaves these to `cargo run -p xtask -- deep releases`.
mod older_releases {
    use super::*;

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_1_keeps_every_acknowledged_command() {
        upgrade_from("0.1.1");
    }

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_2_keeps_every_acknowledged_command() {
        upgrade_from("0.1.2");
    }

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_2_keeps_request_ids_and_a_state_on_disk() {
        upgrade_on_disk_from("0.1.2", None);
    }

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_3_keeps_every_acknowledged_command() {
        upgrade_from("0.1.3");
    }

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_3_keeps_request_ids_and_a_state_on_disk() {
        upgrade_on_disk_from("0.1.3", None);
    }

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_3_stays_ordered_by_stable_log() {
        upgrade_on_disk_from("0.1.3", Some("stable_log"));
    }

    #[test]
    #[ignore = "slow"]
    fn held_formats_let_all_members_return_to_0_1_3() {
        return_to("0.1.3", None);
    }

    #[test]
    #[ignore = "slow"]
    fn held_formats_let_all_members_return_to_0_1_3_under_stable_log() {
        return_to("0.1.3", Some("stable_log"));
    }

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_4_keeps_every_acknowledged_command() {
        upgrade_from("0.1.4");
    }

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_4_keeps_request_ids_and_a_state_on_disk() {
        upgrade_on_disk_from("0.1.4", None);
    }

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_4_stays_ordered_by_stable_log() {
        upgrade_on_disk_from("0.1.4", Some("stable_log"));
    }

    #[test]
    #[ignore = "slow"]
    fn held_formats_let_all_members_return_to_0_1_4() {
        return_to("0.1.4", None);
    }

    #[test]
    #[ignore = "slow"]
    fn held_formats_let_all_members_return_to_0_1_4_under_stable_log() {
        return_to("0.1.4", Some("stable_log"));
    }

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_5_keeps_every_acknowledged_command() {
        upgrade_from("0.1.5");
    }

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_5_keeps_request_ids_and_a_state_on_disk() {
        upgrade_on_disk_from("0.1.5", None);
    }

    #[test]
    #[ignore = "slow"]
    fn a_rolling_upgrade_from_0_1_5_stays_ordered_by_stable_log() {
        upgrade_on_disk_from("0.1.5", Some("stable_log"));
    }

    #[test]
    #[ignore = "slow"]
    fn held_formats_let_all_members_return_to_0_1_5() {
        return_to("0.1.5", None);
    }

    #[test]
    #[ignore = "slow"]
    fn held_formats_let_all_members_return_to_0_1_5_under_stable_log() {
        return_to("0.1.5", Some("stable_log"));
    }
}

fn return_to(release: &'static str, ordering: Option<&'static str>) {
    let Some(earlier) = earlier_program(&format!("disk-replica-{release}")) else { return };
    let current = Path::new(env!("CARGO_BIN_EXE_disk-replica"));
    let name = format!("{release}-return-{}", ordering.unwrap_or("slots"));
    let mut cluster = Cluster { ordering, ..Cluster::new(&name) };
    cluster.start_all(&earlier);
    wait_until("the new log has switched to its ordering", || cluster.has_its_ordering());
    (0..REPLICAS).for_each(|id| cluster.load(id));
    cluster.retry_everywhere();

    // Only one start has the setting, and that member even loses its directory afterwards.
    cluster.hold = Some(release);
    cluster.replace(0, current);
    cluster.hold = None;
    let refused = cluster.admin(0).finalize_formats();
    assert!(matches!(refused, Err(OperationError::NotUpgraded(_))), "{refused:?}");
    for id in 1..REPLICAS {
        // Without the beginning of the log, they have to send their state.
        cluster.ask(id, "snapshot", "written");
        cluster.replace(id, current);
    }
    cluster.replace_with_empty(0, current);
    cluster.retry_everywhere();

    (0..REPLICAS).for_each(|id| _ = cluster.ask(id, "snapshot", "written"));
    cluster.wait_for_progress();
    (0..REPLICAS).for_each(|id| cluster.replace(id, &earlier));
    cluster.retry_everywhere();
    crash_and_check(&mut cluster, &earlier);

    // All members can also return at once, after a crash.
    cluster.hold = Some(release);
    crash_and_check(&mut cluster, current);
    (0..REPLICAS).for_each(|id| cluster.load(id));
    cluster.wait_for_progress();
    crash_and_check(&mut cluster, &earlier);

    crash_and_check(&mut cluster, current);
    cluster.admin(1).finalize_formats().expect("all members are upgraded");
    cluster.expect_refusal(2, &earlier);
    crash_and_check(&mut cluster, current);
    cluster.retry_everywhere();
}

/// The names and contents of the files in a directory, except for the lock. That has no data: a
/// replica with slow syncs writes to it to probe its disk, and every start empties it.
fn files_in(directory: &Path) -> BTreeMap<PathBuf, Vec<u8>> {
    let entries = std::fs::read_dir(directory).expect("the replica has run");
    let paths = entries.map(|entry| entry.expect("it can be listed").path());
    let paths = paths.filter(|path| !path.ends_with("lock"));
    paths.map(|path| (path.clone(), std::fs::read(path).expect("it is a file"))).collect()
}

fn upgrade_on_disk_from(release: &str, ordering: Option<&'static str>) {
    let Some(earlier) = earlier_program(&format!("disk-replica-{release}")) else { return };
    let current = Path::new(env!("CARGO_BIN_EXE_disk-replica"));
    let name = format!("{release}-on-disk-{}", ordering.unwrap_or("slots"));
    let mut cluster = Cluster { ordering, ..Cluster::new(&name) };
    cluster.start_all(&earlier);
    wait_until("the new log has switched to its ordering", || cluster.has_its_ordering());
    (0..REPLICAS).for_each(|id| cluster.load(id));
    cluster.retry_everywhere();

    // The first step can be undone. Afterwards no replica has the beginning of the log.
    for (id, program) in [(1, current), (1, &earlier), (2, &earlier)] {
        cluster.ask(id, "snapshot", "written");
        cluster.replace(id, program);
        cluster.retry_everywhere();
    }

    // Each release installs the state of the other one.
    for (emptied, program, upgraded) in [(0, current, 1), (2, &earlier, 2)] {
        cluster.replace_with_empty(emptied, program);
        cluster.retry_everywhere();
        cluster.replace(upgraded, current);
        cluster.retry_everywhere();
    }

    crash_and_check(&mut cluster, current);
    cluster.retry_everywhere();
}

fn upgrade_from(release: &str) {
    let Some(earlier) = earlier_program(&format!("typed-replica-{release}")) else { return };
    let current = Path::new(env!("CARGO_BIN_EXE_typed-replica"));
    let mut cluster = Cluster::new(release);
    cluster.start_all(&earlier);
    (0..REPLICAS).for_each(|id| cluster.load(id));
    cluster.wait_for_progress();

    // A restarted replica writes a snapshot. So the current release finds one in this data
    // directory, and only journals in the others.
    cluster.replace(1, &earlier);
    cluster.wait_for_snapshot(1);
    for id in 0..REPLICAS {
        cluster.replace(id, current);
    }
    crash_and_check(&mut cluster, current);
}

/// All replicas crash under load, and restart from their data directories.
fn crash_and_check(cluster: &mut Cluster, program: &Path) {
    cluster
        .replicas
        .iter_mut()
        .for_each(|replica| replica.process.kill().expect("the replica runs"));
    for id in 0..REPLICAS {
        cluster.wait_for_exit(id);
    }
    cluster.start_all(program);

    let states: Vec<Vec<String>> = (0..REPLICAS).map(|id| cluster.state(id)).collect();
    for (id, state) in states.iter().enumerate() {
        let mut applied = BTreeSet::new();
        for command in state {
            assert!(applied.insert(command), "replica {id} applied {command} twice");
            assert!(
                cluster.proposed.contains(command),
                "replica {id} applied {command}, which nobody proposed"
            );
        }
        let lost = cluster.acknowledged.iter().find(|command| !applied.contains(command));
        assert_eq!(lost, None, "replica {id} lost an acknowledged command");
    }
    // A command that was in flight during the crash may be decided between two reads.
    let common = states.iter().map(Vec::len).min().expect("there are replicas");
    assert!(
        states.iter().all(|state| state[..common] == states[0][..common]),
        "the replicas applied the commands in different orders"
    );
}

struct Replica {
    process: Child,
    /// The lines of its standard output.
    lines: Receiver<String>,
}

impl Drop for Replica {
    fn drop(&mut self) {
        // It may have exited already.
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

struct Cluster {
    directory: PathBuf,
    /// The addresses for peers, followed by those for clients.
    addresses: Vec<SocketAddr>,
    /// The algorithm that orders the commands instead of the slots.
    ordering: Option<&'static str>,
    /// The release whose formats the next replicas are started to hold.
    hold: Option<&'static str>,
    replicas: Vec<Replica>,
    clients: u32,
    proposed: BTreeSet<String>,
    acknowledged: BTreeSet<String>,
    /// The first answer to each client that retries.
    answers: BTreeMap<u32, String>,
}

impl Cluster {
    fn new(name: &str) -> Cluster {
        let directory =
            Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("typed-upgrade-{name}"));
        // It exists only if the test ran before.
        let _ = std::fs::remove_dir_all(&directory);
        let addresses = reserve_addresses(2 * REPLICAS).expect("there are free ports").leak();
        Cluster {
            directory,
            addresses,
            ordering: None,
            hold: None,
            replicas: vec![],
            clients: 0,
            proposed: BTreeSet::new(),
            acknowledged: BTreeSet::new(),
            answers: BTreeMap::new(),
        }
    }

    fn spawn(&self, id: usize, program: &Path) -> Replica {
        let list = |addresses: &[SocketAddr]| {
            addresses.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(",")
        };
        let (peers, clients) = self.addresses.split_at(REPLICAS);
        let mut command = Command::new(program);
        command
            .args([id.to_string(), list(peers), list(clients)])
            .arg(self.directory.join(id.to_string()))
            .args(self.ordering)
            .envs(self.hold.map(|release| ("HOLD_FORMATS", release)));
        let mut process = command
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("the replica starts");
        let output = BufReader::new(process.stdout.take().expect("stdout is piped"));
        let (sender, lines) = channel();
        std::thread::spawn(move || {
            output.lines().map_while(Result::ok).try_for_each(|line| sender.send(line))
        });
        Replica { process, lines }
    }

    fn start_all(&mut self, program: &Path) {
        self.replicas = (0..REPLICAS).map(|id| self.spawn(id, program)).collect();
        (0..REPLICAS).for_each(|id| self.wait_for(id, "ready"));
    }

    /// Closes a replica while commands are in flight, and starts `program` on its data directory.
    fn replace(&mut self, id: usize, program: &Path) {
        self.send(id, "close");
        assert!(self.wait_for_exit(id), "replica {id} closes without an error");
        self.replicas[id] = self.spawn(id, program);
        self.wait_for(id, "ready");
        self.load(id);
        self.wait_for_progress();
    }

    /// The same with an empty directory, so that the replica needs the state of another one.
    fn replace_with_empty(&mut self, id: usize, program: &Path) {
        self.send(id, "close");
        assert!(self.wait_for_exit(id), "replica {id} closes without an error");
        std::fs::remove_dir_all(self.directory.join(id.to_string())).expect("it has run");

        self.replicas[id] = self.spawn(id, program);
        self.wait_for(id, "installed");
        self.load(id);
        self.wait_for_progress();
    }

    fn admin(&self, id: usize) -> Admin {
        let access = Access::of("", None).expect("it needs no file");
        Admin::new(&access, self.addresses[REPLICAS + id].into())
    }

    /// Replaces a member of a finalised cluster by a program of an earlier release, first with its
    /// data directory and then with an empty one. The data directory stays as it is.
    fn expect_refusal(&mut self, id: usize, earlier: &Path) {
        self.send(id, "close");
        assert!(self.wait_for_exit(id), "replica {id} closes without an error");
        let directory = self.directory.join(id.to_string());
        let before = files_in(&directory);
        self.replicas[id] = self.spawn(id, earlier);
        assert!(!self.wait_for_exit(id), "the earlier release refuses the data directory");
        assert!(files_in(&directory) == before, "the earlier release changes no file");

        let aside = directory.with_extension("aside");
        std::fs::rename(&directory, &aside).expect("it exists");
        self.replicas[id] = self.spawn(id, earlier);
        let other = (id + 1) % REPLICAS;
        self.load(other);
        (0..commands_per_step()).for_each(|_| self.wait_for(other, "acknowledged"));
        deliberate_delay(4 * MIN_STEP_TIME);
        assert_eq!(self.replicas[id].lines.try_recv().ok(), None, "it gets no state, and no vote");

        self.replicas[id].process.kill().expect("the replica runs");
        self.wait_for_exit(id);
        std::fs::remove_dir_all(&directory).expect("it has run");
        std::fs::rename(&aside, &directory).expect("it exists");
    }

    /// Submits a new request at each replica, and then retries all requests at all replicas.
    fn retry_everywhere(&mut self) {
        for id in 0..REPLICAS {
            self.clients += 1;
            let answer = self.submit_once(id, self.clients);
            self.answers.insert(self.clients, answer);
        }

        for (client, first) in self.answers.clone() {
            for id in 0..REPLICAS {
                assert_eq!(self.submit_once(id, client), first, "client {client} at replica {id}");
            }
        }
        assert!(self.has_its_ordering(), "the log has left {:?}", self.ordering);
    }

    /// Whether every replica reports the algorithm that the cluster was started with, if any.
    fn has_its_ordering(&mut self) -> bool {
        let Some(ordering) = self.ordering else { return true };
        (0..REPLICAS)
            .all(|id| self.ask(id, "ordering", "ordering") == format!("ordering {ordering}"))
    }

    fn submit_once(&mut self, id: usize, client: u32) -> String {
        self.ask(id, &format!("once {client}"), "answer")
    }

    /// Sends a request, and returns the next line with this prefix.
    fn ask(&mut self, id: usize, request: &str, prefix: &str) -> String {
        self.send(id, request);
        let answer =
            std::iter::from_fn(|| self.next_line(id)).find(|line| line.starts_with(prefix));
        answer.unwrap_or_else(|| panic!("replica {id} exited at `{request}`"))
    }

    fn load(&mut self, id: usize) {
        self.clients += 1;
        self.send(id, &format!("load {}", self.clients));
    }

    /// Lets the replicas compare their states, and waits until each acknowledges further commands.
    fn wait_for_progress(&mut self) {
        deliberate_delay(MIN_STEP_TIME);
        // Earlier acknowledgements do not count.
        for id in 0..REPLICAS {
            let backlog: Vec<String> = self.replicas[id].lines.try_iter().collect();
            backlog.iter().for_each(|line| self.record(id, line));
        }
        for id in 0..REPLICAS {
            (0..commands_per_step()).for_each(|_| self.wait_for(id, "acknowledged"));
        }
    }

    /// Waits until a replica of the earlier release has replaced its first journal by a snapshot.
    fn wait_for_snapshot(&mut self, id: usize) {
        let first_journal = self.directory.join(id.to_string()).join("journal.0");
        let is_replaced = (0..MAX_STEPS_BEFORE_SNAPSHOT).any(|_| {
            self.wait_for_progress();
            !first_journal.exists()
        });
        assert!(is_replaced, "replica {id} writes a snapshot after its restart");
    }

    /// The commands in the state of a replica, in order.
    fn state(&mut self, id: usize) -> Vec<String> {
        self.send(id, "state");
        let lines = std::iter::repeat_with(|| {
            self.next_line(id).unwrap_or_else(|| panic!("replica {id} exited while it was read"))
        });
        lines
            .take_while(|line| line != "end")
            .filter_map(|line| line.strip_prefix("applied ").map(String::from))
            .collect()
    }

    fn send(&mut self, id: usize, request: &str) {
        let input = self.replicas[id].process.stdin.as_mut().expect("stdin is piped");
        writeln!(input, "{request}")
            .unwrap_or_else(|error| panic!("replica {id} does not read `{request}`: {error}"));
    }

    fn wait_for(&mut self, id: usize, prefix: &str) {
        while !self
            .next_line(id)
            .unwrap_or_else(|| panic!("replica {id} exited before it printed `{prefix}`"))
            .starts_with(prefix)
        {}
    }

    /// Records the remaining output of a replica, and returns whether it exited successfully.
    fn wait_for_exit(&mut self, id: usize) -> bool {
        while self.next_line(id).is_some() {}
        self.replicas[id].process.wait().expect("the replica was started").success()
    }

    /// Records and returns the next line of a replica, or `None` once it has exited.
    fn next_line(&mut self, id: usize) -> Option<String> {
        match self.replicas[id].lines.recv_timeout(TIMEOUT) {
            Ok(line) => Some(line).inspect(|line| self.record(id, line)),
            Err(RecvTimeoutError::Disconnected) => None,
            Err(RecvTimeoutError::Timeout) => {
                panic!("replica {id} printed nothing for {TIMEOUT:?}")
            }
        }
    }

    fn record(&mut self, id: usize, line: &str) {
        match line.split_once(' ') {
            Some(("proposed", command)) => _ = self.proposed.insert(command.into()),
            Some(("acknowledged", command)) => _ = self.acknowledged.insert(command.into()),
            Some(("error", error)) => panic!("a proposal at replica {id} failed: {error}"),
            _ => {}
        }
    }
}

//! A rolling upgrade from the last release under load, and the way back. The programs in `src` are
//! the replicas, and describe the lines that they read and print.
//!
//! `.ci/run upgrades`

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
fn a_rolling_upgrade_of_a_typed_log_and_the_way_back_keep_every_acknowledged_command() {
    let Some(earlier) = earlier_program("typed-replica") else { return };
    let mut cluster = Cluster::under_load("typed", &earlier, Settings::default());

    // A restarted replica writes a snapshot. So the current release finds one in this data
    // directory, and only journals in the others.
    cluster.replace(1, &earlier);
    cluster.wait_for_snapshot(1);

    // Each executable is another program, which takes over only a state that was stored.
    let current = Path::new(env!("CARGO_BIN_EXE_typed-replica"));
    switch_and_return(&mut cluster, &earlier, current, Stop::Close);
}

#[test]
#[ignore = "slow"]
fn the_way_back_from_an_upgrade_is_also_open_to_a_new_typed_log() {
    let Some(earlier) = earlier_program("typed-replica") else { return };
    let current = Path::new(env!("CARGO_BIN_EXE_typed-replica"));

    // Under one name, each release replays the journals of the other one after a crash.
    let settings = Settings { program_name: Some("history"), ..Settings::default() };
    let mut cluster = Cluster::under_load("created", current, settings);
    switch_and_return(&mut cluster, current, &earlier, Stop::Crash);
}

#[test]
#[ignore = "slow"]
fn a_rolling_upgrade_of_a_runtime_and_the_way_back_keep_every_acknowledged_command() {
    let Some(earlier) = earlier_program("runtime-replica") else { return };
    let current = Path::new(env!("CARGO_BIN_EXE_runtime-replica"));
    let mut cluster = Cluster::under_load("runtime", &earlier, Settings::default());
    switch_and_return(&mut cluster, &earlier, current, Stop::Crash);
}

#[test]
#[ignore = "slow"]
fn a_rolling_upgrade_and_the_way_back_keep_request_ids_and_a_state_on_disk() {
    upgrade_on_disk(None);
}

#[test]
#[ignore = "slow"]
fn a_rolling_upgrade_and_the_way_back_stay_ordered_by_stable_log() {
    upgrade_on_disk(Some("stable_log"));
}

fn upgrade_on_disk(ordering: Option<&'static str>) {
    let Some(earlier) = earlier_program("disk-replica") else { return };
    let current = Path::new(env!("CARGO_BIN_EXE_disk-replica"));
    let settings = Settings { ordering, ..Settings::default() };
    let mut cluster = Cluster::under_load(ordering.unwrap_or("slots"), &earlier, settings);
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
    restart_and_check(&mut cluster, Stop::Crash, current);
    cluster.retry_everywhere();

    // The last release reads the snapshots of this one.
    (0..REPLICAS).for_each(|id| _ = cluster.ask(id, "snapshot", "written"));
    cluster.load_all();
    switch_and_return(&mut cluster, current, &earlier, Stop::Crash);
    cluster.retry_everywhere();
}

/// Replaces the program `first` by `second` and back: one member at a time, and then all members
/// at once after this `stop`.
fn switch_and_return(cluster: &mut Cluster, first: &Path, second: &Path, stop: Stop) {
    for program in [second, first] {
        (0..REPLICAS).for_each(|id| cluster.replace(id, program));
        restart_and_check(cluster, Stop::Crash, program);
        cluster.load_all();
    }

    for program in [second, first] {
        restart_and_check(cluster, stop, program);
        cluster.load_all();
    }
}

/// All replicas stop under load, and restart from their data directories.
fn restart_and_check(cluster: &mut Cluster, stop: Stop, program: &Path) {
    for id in 0..REPLICAS {
        match stop {
            Stop::Crash => cluster.replicas[id].process.kill().expect("the replica runs"),
            Stop::Close => cluster.send(id, "close"),
        }
    }
    for id in 0..REPLICAS {
        assert_eq!(cluster.wait_for_exit(id), stop == Stop::Close, "the exit of replica {id}");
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
    // A command that was in flight at the stop may be decided between two reads.
    let common = states.iter().map(Vec::len).min().expect("there are replicas");
    assert!(
        states.iter().all(|state| state[..common] == states[0][..common]),
        "the replicas applied the commands in different orders"
    );
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Stop {
    Crash,
    Close,
}

/// The optional arguments of the replicas.
#[derive(Clone, Copy, Default)]
struct Settings {
    /// The algorithm that orders the commands instead of the slots.
    ordering: Option<&'static str>,
    /// What identifies the program instead of the hash of its executable.
    program_name: Option<&'static str>,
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

#[derive(Default)]
struct Cluster {
    directory: PathBuf,
    /// The addresses for peers, followed by those for clients.
    addresses: Vec<SocketAddr>,
    settings: Settings,
    replicas: Vec<Replica>,
    clients: u32,
    proposed: BTreeSet<String>,
    acknowledged: BTreeSet<String>,
    /// The first answer to each client that retries.
    answers: BTreeMap<u32, String>,
}

impl Cluster {
    /// A new cluster of this program, whose members all acknowledge commands.
    fn under_load(name: &str, program: &Path, settings: Settings) -> Cluster {
        let directory = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("upgrade-of-{name}"));
        // It exists only if the test ran before.
        let _ = std::fs::remove_dir_all(&directory);
        let mut cluster = Cluster {
            directory,
            addresses: reserve_addresses(2 * REPLICAS).expect("there are free ports").leak(),
            settings,
            ..Cluster::default()
        };

        cluster.start_all(program);
        wait_until("the new log has switched to its ordering", || cluster.has_its_ordering());
        cluster.load_all();
        cluster
    }

    fn spawn(&self, id: usize, program: &Path) -> Replica {
        let list = |addresses: &[SocketAddr]| {
            addresses.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(",")
        };
        let (peers, clients) = self.addresses.split_at(REPLICAS);
        let mut command = Command::new(program);
        command
            .env("HEARDOF_NEW_CLUSTER", "1")
            .args([id.to_string(), list(peers), list(clients)])
            .arg(self.directory.join(id.to_string()))
            .args(self.settings.ordering)
            .args(self.settings.program_name);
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
        assert!(self.has_its_ordering(), "the log has left {:?}", self.settings.ordering);
    }

    /// Whether every replica reports the algorithm that the cluster was started with, if any.
    fn has_its_ordering(&mut self) -> bool {
        let Some(ordering) = self.settings.ordering else { return true };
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

    fn load_all(&mut self) {
        (0..REPLICAS).for_each(|id| self.load(id));
        self.wait_for_progress();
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

//! Replicas in processes of their own, clients that load them, and what these have seen.

use heardof_linear::{Object, Operation};
use heardof_net::reserve_addresses;
use heardof_test_support::{poll_for, wait_for, wait_until};
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

pub const STORE: &str = env!("CARGO_BIN_EXE_heardof-store");
/// How long clients wait for an answer; an operation without one may have happened or not. Far
/// above what any takes, also on a busy machine.
pub const PATIENCE: Duration = Duration::from_secs(60);
/// How often each client is answered at least when what happens is over.
const ANSWERS: usize = 30;
/// How many clients a load has.
const CLIENTS: usize = 4;

#[expect(clippy::disallowed_methods, reason = "histories of real processes have real times")]
pub fn now() -> Instant {
    Instant::now()
}

/// An empty folder for a test.
pub fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    // It is there only if the test ran before.
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).expect("there is room");
    folder
}

#[derive(Default)]
pub struct Cluster {
    /// The folder of their disks, if they have any.
    pub storage: Option<PathBuf>,
    /// What else each is told, and what each is started by: the words before the program.
    pub options: Vec<String>,
    pub by: Vec<Vec<String>>,
    pub replicas: Vec<Child>,
    pub peers: Vec<SocketAddr>,
    pub client_addresses: Vec<SocketAddr>,
}

impl Cluster {
    pub fn start(n: usize) -> Cluster {
        Cluster::with(n, None)
    }

    pub fn with(n: usize, storage: Option<PathBuf>) -> Cluster {
        let mut cluster = Cluster::new(n);
        cluster.storage = storage;
        cluster.started()
    }

    /// Replicas that are not started yet.
    pub fn new(n: usize) -> Cluster {
        let addresses = reserve_addresses(2 * n).expect("there are free ports").leak();
        let (peers, client_addresses) = addresses.split_at(n);
        let mut cluster = Cluster::default();
        (cluster.peers, cluster.client_addresses) = (peers.to_vec(), client_addresses.to_vec());
        cluster
    }

    pub fn started(mut self) -> Cluster {
        self.replicas = (0..self.peers.len()).map(|id| self.replica(id)).collect();
        self
    }

    pub fn replica(&self, id: usize) -> Child {
        spawned(&mut self.command(id, STORE))
    }

    pub fn kill(&mut self, id: usize) {
        self.replicas[id].kill().expect("it runs");
        self.replicas[id].wait().expect("it is gone");
    }

    /// What starts a replica. An option that is added replaces the one of the same name.
    pub fn command(&self, id: usize, program: &str) -> Command {
        let list =
            |of: &[SocketAddr]| of.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(",");
        let words: Vec<String> =
            self.by.get(id).into_iter().flatten().cloned().chain([program.into()]).collect();
        let mut command = Command::new(&words[0]);
        command.args(&words[1..]).args(&self.options);
        command.args([
            "--id",
            &id.to_string(),
            "--peers",
            &list(&self.peers),
            "--clients",
            &list(&self.client_addresses),
        ]);
        match &self.storage {
            Some(folder) => command.arg("--storage").arg(folder.join(id.to_string())),
            None => command.arg("--in-memory"),
        };
        // Unlike the option, the variable is ignored by other commands.
        command.env("HEARDOF_NEW_CLUSTER", "1");
        command
    }

    /// Sends a signal to a replica.
    pub fn signal(&self, id: usize, signal: &str) {
        let sent =
            Command::new("kill").args([signal, &self.replicas[id].id().to_string()]).status();
        assert!(sent.is_ok_and(|status| status.success()), "kill {signal}");
    }

    /// Reads the log of a replica up to the next event of this name.
    pub fn wait_for_event(&mut self, id: usize, event: &str) {
        let (log, wanted) =
            (self.replicas[id].stdout.take().expect("it is piped"), format!("event={event}"));
        let (sender, found) = std::sync::mpsc::channel();
        std::thread::spawn(move || {
            let mut log = BufReader::new(log);
            let is_logged = log
                .by_ref()
                .lines()
                .map_while(Result::ok)
                .any(|line| line.split(' ').any(|word| word == wanted));
            // The test may have given up.
            let _ = sender.send(is_logged.then(|| log.into_inner()));
        });
        self.replicas[id].stdout = found.recv_timeout(PATIENCE).ok().flatten();
        assert!(self.replicas[id].stdout.is_some(), "replica {id} logs {event}");
    }

    /// The first replica that reports that it leads.
    pub fn leader(&self) -> usize {
        let until = now() + PATIENCE;
        let leads = |address: &SocketAddr| {
            let mut client = Client::new(*address, until)?;
            client.0.get_ref().set_read_timeout(Some(Duration::from_millis(300))).expect("a time");
            client.text("INFO").filter(|text| text.contains("\nleads:1\r"))
        };
        wait_for("a replica leads", || {
            self.client_addresses.iter().position(|address| leads(address).is_some())
        })
    }
}

/// A replica that has begun. It says so just before it lets clients in.
pub fn spawned(command: &mut Command) -> Child {
    let mut replica = command.stdout(Stdio::piped()).spawn().expect("it starts");
    let mut line = String::new();
    BufReader::new(replica.stdout.as_mut().expect("it is piped"))
        .read_line(&mut line)
        .expect("it speaks");
    assert!(line.contains("event=starts"), "{line}");
    replica
}

/// The standard output of a command that exits with code 0.
#[track_caller]
pub fn succeeds(command: &mut Command) -> String {
    let output = command.output().expect("it starts");
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8_lossy(&output.stdout).into()
}

/// The message of a command that exits with code 2.
#[track_caller]
pub fn fails(command: &mut Command) -> String {
    let output = command.output().expect("it starts");
    assert_eq!(output.status.code(), Some(2), "{command:?}: {output:?}");
    String::from_utf8_lossy(&output.stderr).into()
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for replica in &mut self.replicas {
            // It may be gone already.
            let _ = replica.kill();
            let _ = replica.wait();
        }
    }
}

/// What a replica has in memory, in megabytes.
pub fn memory(cluster: &Cluster, id: usize) -> u64 {
    if cfg!(not(target_os = "linux")) {
        let process = cluster.replicas[id].id().to_string();
        let listed = Command::new("ps").args(["-o", "rss=", "-p", &process]).output();
        let kilobytes = String::from_utf8(listed.expect("ps runs").stdout).expect("it is ASCII");
        return kilobytes.trim().parse::<u64>().expect("the replica runs") / 1024;
    }
    let status = std::fs::read_to_string(format!("/proc/{}/status", cluster.replicas[id].id()))
        .expect("it runs");
    let kilobytes = status.lines().find_map(|line| {
        line.strip_prefix("VmRSS:")?.trim().strip_suffix(" kB")?.parse::<u64>().ok()
    });
    kilobytes.expect("it has some") / 1024
}

pub struct Client(pub BufReader<TcpStream>);

impl Client {
    /// Tries until the address is open.
    pub fn new(address: SocketAddr, until: Instant) -> Option<Client> {
        let connect = || TcpStream::connect_timeout(&address, PATIENCE).ok();
        let stream = poll_for(until.saturating_duration_since(now()), connect)?;
        stream.set_read_timeout(Some(PATIENCE)).expect("a time");
        stream.set_nodelay(true).expect("a socket");
        Some(Client(BufReader::new(stream)))
    }

    /// Sends a line and reads one; `None` if the outcome is unknown.
    pub fn ask(&mut self, request: &str) -> Option<String> {
        self.0.get_mut().write_all(format!("{request}\r\n").as_bytes()).ok()?;
        self.line()
    }

    /// The next line of an answer.
    pub fn line(&mut self) -> Option<String> {
        let mut answer = String::new();
        self.0.read_line(&mut answer).ok().filter(|read| *read > 0)?;
        Some(answer.trim_end().to_string())
    }

    /// The same, for an answer of several lines.
    pub fn text(&mut self, request: &str) -> Option<String> {
        let length: usize = self.ask(request)?.strip_prefix('$')?.parse().ok()?;
        let mut text = vec![0; length + 2];
        self.0.read_exact(&mut text).ok()?;
        String::from_utf8(text).ok()
    }
}

/// Whether a replica takes part (again) before patience ends. Only then can the others do without
/// one more.
pub fn takes_part(address: SocketAddr) -> bool {
    let until = now() + PATIENCE;
    let asked = || Client::new(address, until)?.ask("GET /ready HTTP/1.1\r\n");
    poll_for(PATIENCE, || asked().filter(|answer| answer == "HTTP/1.1 200 OK")).is_some()
}

/// The first line of the answer to a request.
pub fn answer(address: SocketAddr, request: &str) -> String {
    Client::new(address, now() + PATIENCE)
        .and_then(|mut client| client.ask(request))
        .unwrap_or_default()
}

/// The value of a line of `/metrics`.
pub fn metric(address: SocketAddr, name: &str) -> Option<u64> {
    let mut client = Client::new(address, now() + PATIENCE)?;
    client.ask("GET /metrics HTTP/1.1\r\n")?;
    client
        .0
        .lines()
        .map_while(Result::ok)
        .find_map(|line| line.strip_prefix(&format!("heardof_{name} "))?.parse().ok())
}

/// What `--members` prints.
pub fn members(address: SocketAddr) -> String {
    let output =
        Command::new(STORE).args(["--members", &address.to_string()]).output().expect("it starts");
    String::from_utf8_lossy(&output.stdout).into()
}

pub struct Counter;
impl Object for Counter {
    type Input = i64;
    type Output = i64;
    type State = i64;
    fn step(state: &i64, by: &i64) -> (i64, i64) {
        (state + by, state + by)
    }
}

/// Adds to counters until the end, at one replica, or the next if that one is gone.
pub fn work(
    client_addresses: &[SocketAddr],
    first: usize,
    start: Instant,
    end: Instant,
) -> Vec<Operation<Counter>> {
    let (mut address, mut history) = (first, vec![]);
    let mut random = SplitMix64::seed_from_u64(first as u64);
    let mut client = None;
    while now() < end {
        let Some(asks) = &mut client else {
            client = Client::new(client_addresses[address % client_addresses.len()], now());
            address += usize::from(client.is_none());
            continue;
        };
        let (key, by) = (random.next_u64() % 32, (random.next_u64() % 4) as i64);
        let nanos = || start.elapsed().as_nanos() as u64;
        let called = nanos();
        let answer = asks.ask(&format!("INCRBY {key} {by}"));
        let sum = answer.as_ref().map(|answer| {
            answer
                .strip_prefix(':')
                .and_then(|sum| sum.parse().ok())
                .unwrap_or_else(|| panic!("{answer}"))
        });
        history.push(Operation { key, input: by, called, returned: sum.map(|sum| (nanos(), sum)) });
        if sum.is_none() {
            (client, address) = (None, address + 1);
        }
    }
    history
}

/// Ends the load, also when a test fails: its clients would be waited for for ever.
pub struct Ends<'a>(pub &'a AtomicBool);

impl Drop for Ends<'_> {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Counts the periods of work in which a client of a load was answered.
#[derive(Default)]
pub struct Load(AtomicUsize);

impl Load {
    /// Waits for answers to commands that are sent after this call.
    #[track_caller]
    pub fn wait_for_answers(&self) {
        // Each client may still report a period that began earlier.
        let enough = self.0.load(Ordering::Relaxed) + 3 * CLIENTS;
        wait_until("the clients are answered", || self.0.load(Ordering::Relaxed) >= enough);
    }
}

/// What four clients of these replicas see while something happens to them, and until each has been
/// answered some more times.
pub fn under_load(
    client_addresses: &[SocketAddr],
    start: Instant,
    happens: impl FnOnce(),
) -> Vec<Operation<Counter>> {
    under_watched_load(client_addresses, start, |_| happens())
}

/// The same, for what waits until the clients make progress.
pub fn under_watched_load(
    client_addresses: &[SocketAddr],
    start: Instant,
    happens: impl FnOnce(&Load),
) -> Vec<Operation<Counter>> {
    let load = Load::default();
    let stop = AtomicBool::new(false);
    let until_stopped = |k: usize| {
        let mut history = vec![];
        let (mut after, mut until) = (0, None);
        while after < ANSWERS {
            let more = work(client_addresses, k, start, now() + Duration::from_millis(50));
            let answered = more.iter().filter(|operation| operation.returned.is_some()).count();
            load.0.fetch_add(usize::from(answered > 0), Ordering::Relaxed);
            if stop.load(Ordering::Relaxed) {
                after += answered;
                assert!(
                    now() < *until.get_or_insert_with(|| now() + PATIENCE),
                    "client {k} is answered again"
                );
            }
            history.extend(more);
        }
        history
    };
    let until_stopped = &until_stopped;
    std::thread::scope(|scope| {
        let clients: Vec<_> = (0..CLIENTS).map(|k| scope.spawn(move || until_stopped(k))).collect();
        let ends = Ends(&stop);
        happens(&load);
        drop(ends);
        clients.into_iter().flat_map(|client| client.join().expect("a history")).collect()
    })
}

/// The longest gap between answers, in milliseconds, between the times `from` and `to`, in
/// nanoseconds.
pub fn silence(history: &[Operation<Counter>], from: u64, to: u64) -> u64 {
    let mut times: Vec<u64> = history
        .iter()
        .filter_map(|o| o.returned.map(|(at, _)| at))
        .filter(|at| (from..to).contains(at))
        .collect();
    times.extend([from, to]);
    times.sort_unstable();
    times.windows(2).map(|pair| pair[1] - pair[0]).max().unwrap_or(0) / 1_000_000
}

/// Writes a file that only its owner can read.
pub fn write_secret(path: &std::path::Path, text: &str) {
    std::fs::write(path, text).expect("there is room");
    std::fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(0o600))
        .expect("it is ours");
}

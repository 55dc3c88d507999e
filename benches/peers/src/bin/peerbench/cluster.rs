//! Three replica processes, and the clients at one of them.

use crate::callgrind;
use crate::client::{Client, Extent, ask};
use crate::disk::{self, Disk};
use crate::links::{self, Links};
use crate::options::{Load, Options, Storage};
use crate::system::{Subject, System};
use anyhow::{Context, Result, ensure};
use peerbench::{ASK_DIGEST, ASK_LEADER, NOT_LEADER};
use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

pub const REPLICAS: usize = 3;
const DUMP_LIBRARY: &str = concat!(env!("OUT_DIR"), "/dump.so");
/// The commands with which a cluster begins.
const SETTLE_COMMANDS: u64 = 300;
/// How long an election may take, and how long followers may take to apply the last commands.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(60);
const RETRY_PERIOD: Duration = Duration::from_millis(50);

/// Dropping it kills the replicas and removes their data.
pub struct Cluster {
    pub subject: Subject,
    pub disk: Disk,
    replicas: Vec<Child>,
    /// Their standard inputs, for `dump.c`.
    inputs: Vec<UnixStream>,
    pub links: Option<Links>,
    client_addresses: Vec<SocketAddr>,
    clients: Vec<Client>,
    load: Load,
    dir: PathBuf,
}

impl Cluster {
    /// Clusters that are alive together need different positions.
    pub fn start(
        options: &Options,
        storage: Storage,
        subject: Subject,
        position: usize,
    ) -> Result<Cluster> {
        let addresses = free_addresses(usize::from(options.port) + position * 2 * REPLICAS)?;
        let (peers, clients) = addresses.split_at(REPLICAS);
        let list = |addresses: &[SocketAddr]| {
            addresses.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(",")
        };
        let (program, arguments) = subject.command(options.baseline.as_deref());
        ensure!(program.exists(), "{} is not built", program.display());

        let dir =
            options.directory(storage).join(format!("peerbench-{}-{position}", std::process::id()));
        fs::create_dir(&dir).with_context(|| format!("cannot create {}", dir.display()))?;
        let mut cluster = Cluster {
            subject,
            disk: Disk::create(&dir)?,
            replicas: vec![],
            inputs: vec![],
            links: (options.load.round_trip > 0).then(|| Links::start(&addresses)).transpose()?,
            client_addresses: clients.to_vec(),
            clients: vec![],
            load: options.load,
            dir,
        };

        for id in 1..=REPLICAS {
            let (input, replica_input) = UnixStream::pair()?;
            input.set_read_timeout(Some(SETTLE_TIMEOUT))?;
            cluster.inputs.push(input);

            let mut command = Command::new(&program);
            let mut libraries = vec![];
            if options.counts {
                command = callgrind::command(&cluster.profile_path(id));
                command.arg(&program).arg("--slow-timers");
                libraries.push(DUMP_LIBRARY);
            } else if storage != Storage::Mem {
                let latency = (storage == Storage::Fixed).then_some(options.sync_microseconds);
                cluster.disk.attach(&mut command, latency);
                libraries.push(disk::LIBRARY);
            }
            if let Some(links) = &cluster.links {
                links.attach(&mut command);
                libraries.push(links::LIBRARY);
                // Its requests time out after one interval of its heartbeats.
                let is_impatient = subject == Subject::Current(System::Openraft);
                command.args(is_impatient.then_some("--slow-timers"));
            }

            command
                .env("LD_PRELOAD", libraries.join(":"))
                .args(arguments)
                .args(options.structs.then_some("--structs"))
                .args(["--id", &id.to_string()])
                .args(["--peers", &list(peers), "--clients", &list(clients)])
                .args(["--mode", if storage == Storage::Mem { "mem" } else { "fsync" }, "--dir"])
                .arg(cluster.dir.join(id.to_string()))
                .stdin(OwnedFd::from(replica_input))
                .stdout(Stdio::null())
                .stderr(File::create(cluster.log_path(id))?);
            let replica = command
                .spawn()
                .with_context(|| format!("cannot start {}", command.get_program().display()))?;
            cluster.replicas.push(replica);
        }
        Ok(cluster)
    }

    /// Sends the first commands, which may cause an election, and waits until all replicas have
    /// them.
    pub fn settle(&mut self) -> Result<()> {
        let leader = self.find(ASK_LEADER)?;
        let mut client = Client::connect(leader, self.load.bytes)?;
        client.run(1, Extent::Commands(SETTLE_COMMANDS), |_| {})?;
        self.check_agreement()
    }

    /// The clients, connected to a replica that has the role of the load at present.
    pub fn clients(&mut self) -> Result<&mut [Client]> {
        let role = if self.load.at_follower { NOT_LEADER } else { ASK_LEADER };
        if self.clients.first().and_then(Client::role) != Some(role) {
            if !self.clients.is_empty() {
                eprintln!("{}: the leader has changed", self.subject);
            }

            let address = self.find(role)?;
            let clients = (0..self.load.clients).map(|_| Client::connect(address, self.load.bytes));
            self.clients = clients.collect::<Result<_>>()?;
        }
        Ok(&mut self.clients)
    }

    /// The address of a replica with this reply to [`ASK_LEADER`].
    fn find(&mut self, role: u64) -> Result<SocketAddr> {
        let has_role = |address: &SocketAddr| ask(*address, ASK_LEADER).is_ok_and(|it| it == role);
        let address = retry(|| match self.check_alive() {
            Ok(()) => self.client_addresses.iter().copied().find(has_role).map(Ok),
            Err(error) => Some(Err(error)),
        });
        address.context("no replica leads")?
    }

    /// The user and system time of all replicas.
    pub fn cpu_seconds(&self) -> Result<f64> {
        self.replicas.iter().map(Child::id).map(cpu_seconds).sum()
    }

    /// Makes callgrind dump and reset its counts, in all replicas at once: idle time counts too.
    pub fn dump_profiles(&self) -> Result<()> {
        self.inputs.iter().try_for_each(|mut input| input.write_all(&[0]))?;
        let dumped = self.inputs.iter().try_for_each(|mut input| input.read_exact(&mut [0]));
        dumped.context("callgrind does not dump its profile")
    }

    /// The latest dump of a replica that runs under callgrind.
    pub fn last_profile(&self, id: usize) -> Result<PathBuf> {
        let dumps = (1_u32..).map(|dump| self.profile_path(id).with_extension(dump.to_string()));
        dumps.take_while(|path| path.exists()).last().context("callgrind has written no profile")
    }

    /// All replicas must reach the same state, and not the initial one.
    pub fn check_agreement(&self) -> Result<()> {
        let agree = || {
            let digests: Vec<u64> = self
                .client_addresses
                .iter()
                .map(|address| ask(*address, ASK_DIGEST).ok())
                .collect::<Option<_>>()?;
            digests.iter().all(|digest| *digest == digests[0] && *digest != 0).then_some(())
        };
        retry(agree).context("the replicas do not reach the same state")
    }

    /// Runs a step that all replicas must survive. An error includes what they have printed.
    pub fn with_logs(&mut self, step: impl FnOnce(&mut Cluster) -> Result<()>) -> Result<()> {
        step(self).and_then(|()| self.check_alive()).with_context(|| {
            let logs: String = (1..=REPLICAS)
                .filter_map(|id| fs::read_to_string(self.log_path(id)).ok())
                .collect();
            format!("the run of `{}` has failed\n{logs}", self.subject)
        })
    }

    fn check_alive(&mut self) -> Result<()> {
        for replica in &mut self.replicas {
            ensure!(replica.try_wait()?.is_none(), "a replica has exited");
        }
        Ok(())
    }

    fn profile_path(&self, id: usize) -> PathBuf {
        self.dir.join(format!("profile-{id}"))
    }

    fn log_path(&self, id: usize) -> PathBuf {
        self.dir.join(format!("{id}.log"))
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        for replica in &mut self.replicas {
            // It may have exited already.
            let _ = replica.kill();
            let _ = replica.wait();
        }
        if let Err(error) = fs::remove_dir_all(&self.dir) {
            eprintln!("warning: cannot remove {}: {error}", self.dir.display());
        }
    }
}

fn free_addresses(first_port: usize) -> Result<Vec<SocketAddr>> {
    let check = |port: usize| -> Result<SocketAddr> {
        Ok(TcpListener::bind((Ipv4Addr::LOCALHOST, u16::try_from(port)?))?.local_addr()?)
    };
    let hint = |port| format!("cannot listen at port {port}: choose another --port");
    (first_port..).take(2 * REPLICAS).map(|port| check(port).with_context(|| hint(port))).collect()
}

/// The user and system time of a process, with all its threads.
fn cpu_seconds(process: u32) -> Result<f64> {
    let stat = fs::read_to_string(format!("/proc/{process}/stat"))?;
    // They are fields 14 and 15. Field 2, the name, may contain spaces.
    let (_, fields) = stat.rsplit_once(')').context("expected a name in /proc/PID/stat")?;
    let ticks: u64 =
        fields.split_whitespace().skip(11).take(2).map(str::parse::<u64>).sum::<Result<_, _>>()?;
    Ok(ticks as f64 / rustix::param::clock_ticks_per_second() as f64)
}

fn retry<T>(mut attempt: impl FnMut() -> Option<T>) -> Option<T> {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    while Instant::now() < deadline {
        std::thread::sleep(RETRY_PERIOD);
        if let Some(result) = attempt() {
            return Some(result);
        }
    }
    None
}

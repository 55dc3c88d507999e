//! Three replica processes, and the client process that measures them.

use crate::client::{Sample, ask};
use crate::system::System;
use anyhow::{Context, Result, bail, ensure};
use peerbench::{ASK_DIGEST, ASK_LEADER, Mode};
use std::fmt;
use std::fs::{self, File};
use std::net::{Ipv4Addr, SocketAddr, TcpListener};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

const REPLICAS: usize = 3;
/// How long an election may take, and how long followers may take to apply the last commands.
const SETTLE_TIMEOUT: Duration = Duration::from_secs(20);
const RETRY_PERIOD: Duration = Duration::from_millis(50);

/// How the replicas and the client are scheduled.
#[derive(Clone, Copy, Debug)]
pub enum Scheduling {
    Normal,
    /// On a busy machine, a thread otherwise continues up to a scheduler tick after its sync has
    /// ended.
    RealTime,
    /// Wake-ups of idle cores would take longer than the work.
    OneCore,
}

impl Scheduling {
    pub fn choose(mode: Mode, allows_real_time: bool) -> Result<Scheduling> {
        let works = |scheduling: Scheduling| {
            scheduling.command("true".as_ref()).output().is_ok_and(|output| output.status.success())
        };
        match mode {
            Mode::Mem if works(Scheduling::OneCore) => Ok(Scheduling::OneCore),
            Mode::Mem => bail!("`taskset -c 0` fails: runs in memory need it"),
            Mode::Fsync if !allows_real_time => Ok(Scheduling::Normal),
            Mode::Fsync if works(Scheduling::RealTime) => Ok(Scheduling::RealTime),
            Mode::Fsync => {
                eprintln!(
                    "warning: `chrt --rr 1` fails, so the figures with disks are valid only if \
                     the machine is idle"
                );
                Ok(Scheduling::Normal)
            }
        }
    }

    /// Both tools replace themselves with the program, so the process id is that of the program.
    fn command(self, program: &Path) -> Command {
        let (tool, arguments) = match self {
            Scheduling::Normal => return Command::new(program),
            Scheduling::RealTime => ("chrt", ["--rr", "1"]),
            Scheduling::OneCore => ("taskset", ["-c", "0"]),
        };
        let mut command = Command::new(tool);
        command.args(arguments).arg(program);
        command
    }
}

impl fmt::Display for Scheduling {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        match self {
            Scheduling::Normal => write!(f, "{cores} cores"),
            Scheduling::RealTime => write!(f, "{cores} cores with real-time scheduling"),
            Scheduling::OneCore => write!(f, "one core"),
        }
    }
}

/// Dropping it kills the replicas and removes their data.
pub struct Cluster {
    system: System,
    scheduling: Scheduling,
    replicas: Vec<Child>,
    clients: Vec<SocketAddr>,
    dir: PathBuf,
}

impl Cluster {
    pub fn start(
        system: System,
        mode: Mode,
        scheduling: Scheduling,
        parent: &Path,
        port: u16,
    ) -> Result<Cluster> {
        let addresses: Vec<SocketAddr> =
            (0..2 * REPLICAS as u16).map(|k| (Ipv4Addr::LOCALHOST, port + k).into()).collect();
        for address in &addresses {
            TcpListener::bind(address)
                .with_context(|| format!("cannot listen at {address}: choose another --port"))?;
        }
        let (program, arguments) = system.command();
        ensure!(program.exists(), "{} is not built", program.display());
        let dir = parent.join(format!("peerbench-{}", std::process::id()));
        fs::create_dir(&dir).with_context(|| format!("cannot create {}", dir.display()))?;
        let (peers, clients) = addresses.split_at(REPLICAS);
        let mut cluster =
            Cluster { system, scheduling, replicas: vec![], clients: clients.to_vec(), dir };
        let list = |addresses: &[SocketAddr]| {
            addresses.iter().map(SocketAddr::to_string).collect::<Vec<_>>().join(",")
        };
        for id in 1..=REPLICAS {
            let mut command = scheduling.command(&program);
            command.args(arguments).args([
                "--id",
                &id.to_string(),
                "--peers",
                &list(peers),
                "--clients",
                &list(clients),
            ]);
            command
                .args(["--mode", if mode == Mode::Fsync { "fsync" } else { "mem" }, "--dir"])
                .arg(cluster.dir.join(id.to_string()));
            command
                .stdin(Stdio::null())
                .stdout(Stdio::null())
                .stderr(File::create(cluster.log_path(id))?);
            cluster.replicas.push(
                command.spawn().with_context(|| format!("cannot start {}", program.display()))?,
            );
        }
        Ok(cluster)
    }

    pub fn measure(&mut self, window: usize, bytes: usize, milliseconds: u64) -> Result<Sample> {
        let leads =
            |address: &SocketAddr| ask(*address, ASK_LEADER).is_ok_and(|reply| reply == ASK_LEADER);
        let leader =
            retry(|| self.clients.iter().copied().find(leads)).context("no replica leads")?;
        let mut client = self.scheduling.command(&std::env::current_exe()?);
        client.arg("client").args([
            leader.to_string(),
            window.to_string(),
            bytes.to_string(),
            milliseconds.to_string(),
        ]);
        let output =
            client.args(self.replicas.iter().map(|replica| replica.id().to_string())).output()?;
        ensure!(
            output.status.success(),
            "the client has failed: {}",
            String::from_utf8_lossy(&output.stderr)
        );
        for replica in &mut self.replicas {
            ensure!(replica.try_wait()?.is_none(), "a replica has exited");
        }
        String::from_utf8(output.stdout)?.parse()
    }

    /// All replicas must reach the same state, and not the initial one.
    pub fn check_agreement(&self) -> Result<()> {
        let agree = || {
            let digests: Vec<u64> = self
                .clients
                .iter()
                .map(|address| ask(*address, ASK_DIGEST).ok())
                .collect::<Option<_>>()?;
            digests.iter().all(|digest| *digest == digests[0] && *digest != 0).then_some(())
        };
        retry(agree).context("the replicas do not reach the same state")
    }

    /// The context of an error, with what the replicas have printed.
    pub fn describe(&self) -> String {
        let logs: String =
            (1..=REPLICAS).filter_map(|id| fs::read_to_string(self.log_path(id)).ok()).collect();
        format!("the run of `{}` has failed\n{logs}", self.system)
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

fn retry<T>(attempt: impl Fn() -> Option<T>) -> Option<T> {
    let deadline = Instant::now() + SETTLE_TIMEOUT;
    while Instant::now() < deadline {
        std::thread::sleep(RETRY_PERIOD);
        if let Some(result) = attempt() {
            return Some(result);
        }
    }
    None
}

//! How the replicas and the client are scheduled.

use crate::options::Storage;
use anyhow::{Context, Result, ensure};
use std::fmt;
use std::process::Command;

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
    pub fn choose(storage: Storage, allows_real_time: bool) -> Scheduling {
        match storage {
            Storage::Mem => Scheduling::OneCore,
            _ if !allows_real_time => Scheduling::Normal,
            _ if Scheduling::RealTime.run(|| Ok(())).is_ok() => Scheduling::RealTime,
            _ => {
                eprintln!(
                    "warning: `chrt --rr 1` fails, so the figures with disks are valid only if \
                     the machine is idle"
                );
                Scheduling::Normal
            }
        }
    }

    /// Runs `work` on a thread with this scheduling. The processes that it starts inherit it.
    pub fn run<T: Send>(self, work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
        std::thread::scope(|scope| scope.spawn(|| self.apply().and_then(|()| work())).join())
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
    }

    fn apply(self) -> Result<()> {
        let (tool, arguments) = match self {
            Scheduling::Normal => return Ok(()),
            Scheduling::RealTime => ("chrt", ["--rr", "--pid", "1"]),
            Scheduling::OneCore => ("taskset", ["--cpu-list", "--pid", "0"]),
        };
        let thread = std::fs::read_link("/proc/thread-self")?;
        let id = thread.file_name().context("expected a thread id in /proc/thread-self")?;

        let output = Command::new(tool).args(arguments).arg(id).output();
        let output = output.with_context(|| format!("cannot run {tool}"))?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        Ok(())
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

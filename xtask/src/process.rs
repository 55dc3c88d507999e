//! Runs a command until a deadline, and then kills it with all its children.
//!
//! For example, a campaign that hangs is killed together with its solvers.

use signal_hook::consts::TERM_SIGNALS;
use std::fmt;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::time::{Duration, Instant};

/// How often the deadline and the signals are checked.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Status {
    Passed,
    Failed,
    TimedOut,
    Interrupted,
    NotRun,
}

impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Status::Passed => "passed",
            Status::Failed => "FAILED",
            Status::TimedOut => "TIMED OUT",
            Status::Interrupted => "INTERRUPTED",
            Status::NotRun => "NOT RUN",
        })
    }
}

/// Runs commands within one overall limit. All times count from its creation.
pub(crate) struct Supervisor {
    start: Instant,
    limit: Duration,
    interrupted: Arc<AtomicBool>,
}

impl Supervisor {
    #[expect(clippy::disallowed_methods, reason = "the limits are in real time")]
    pub(crate) fn new(limit: Duration) -> Supervisor {
        Supervisor { start: Instant::now(), limit, interrupted: Arc::default() }
    }

    /// Each command has its own process group, which the signals of the terminal do not reach.
    pub(crate) fn stop_on_signals(self) -> Result<Supervisor, String> {
        for signal in TERM_SIGNALS {
            signal_hook::flag::register(*signal, self.interrupted.clone())
                .map_err(|error| format!("cannot handle signal {signal}: {error}"))?;
        }
        Ok(self)
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }

    pub(crate) fn is_over(&self) -> bool {
        self.reason_to_stop(self.limit).is_some()
    }

    /// Runs `command` until `deadline` at most, and prints it unless it passes.
    pub(crate) fn run(&self, mut command: Command, deadline: Duration) -> Result<Status, String> {
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        command.stdin(Stdio::null());
        let mut child = command.spawn().map_err(|error| format!("{command:?}: {error}"))?;
        let id = child.id();
        let (sender, exit) = mpsc::channel();
        std::thread::spawn(move || sender.send(child.wait()));

        let status = loop {
            match exit.recv_timeout(POLL_INTERVAL) {
                Ok(Ok(status)) if status.success() => return Ok(Status::Passed),
                Ok(_) => break Status::Failed,
                Err(_) => {}
            }
            if let Some(status) = self.reason_to_stop(deadline) {
                kill_tree(id)?;
                break status;
            }
        };
        eprintln!("{status}: {command:?}");
        Ok(status)
    }

    fn reason_to_stop(&self, deadline: Duration) -> Option<Status> {
        if self.interrupted.load(Ordering::Relaxed) {
            return Some(Status::Interrupted);
        }
        (self.elapsed() >= deadline.min(self.limit)).then_some(Status::TimedOut)
    }
}

/// The standard library kills only single processes.
fn kill_tree(id: u32) -> Result<(), String> {
    let result = if cfg!(unix) {
        Command::new("sh").args(["-c", &format!("kill -s KILL -- -{id}")]).status()
    } else {
        Command::new("taskkill").args(["/F", "/T", "/PID", &id.to_string()]).status()
    };
    // The exit code is ignored, because the processes may have exited meanwhile.
    result.map(drop).map_err(|error| format!("cannot kill process {id}: {error}"))
}

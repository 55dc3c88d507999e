//! The user's rustc and Cargo: `$RUSTC` and `$CARGO`, or those on the PATH.
//!
//! rustup selects a toolchain by the current directory. Builds run in the cache, so they name the
//! programs of that toolchain, such as `SYSROOT/bin/rustc`, directly.

use super::error::Error;
use crate::deadline::{Deadline, detach};
use std::env;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, TryRecvError};

pub struct Toolchain {
    pub rustc: PathBuf,
    pub cargo: PathBuf,
    /// The output of `rustc -vV`.
    pub version: String,
}

pub struct Output {
    pub status: ExitStatus,
    pub stdout: String,
    pub stderr: String,
}

impl Toolchain {
    pub fn find(deadline: Deadline) -> Result<Toolchain, Error> {
        let ask = |rustc: &Path, question: &str| {
            let mut command = Command::new(rustc);
            command.arg(question).env("RUSTUP_AUTO_INSTALL", "0");
            let why = match run(&mut command, deadline, &|_| ()) {
                Ok(output) if output.status.success() => return Ok(output.stdout),
                Ok(output) => {
                    output.stderr.lines().next().map_or(output.status.to_string(), String::from)
                }
                Err(error) => error.to_string(),
            };
            Err(Error::NoToolchain("rustc", why))
        };

        let given =
            |variable| env::var_os(variable).filter(|path| !path.is_empty()).map(PathBuf::from);
        let sysroot = ask(&given("RUSTC").unwrap_or("rustc".into()), "--print=sysroot")?;
        let program = |variable, name: &str| {
            let own = Path::new(sysroot.trim())
                .join("bin")
                .join(name)
                .with_extension(env::consts::EXE_EXTENSION);
            match given(variable).unwrap_or(name.into()) {
                path if path == Path::new(name) && own.is_file() => own,
                path if path.components().count() > 1 => std::path::absolute(&path).unwrap_or(path),
                on_path => on_path,
            }
        };

        let rustc = program("RUSTC", "rustc");
        Ok(Toolchain { version: ask(&rustc, "-vV")?, rustc, cargo: program("CARGO", "cargo") })
    }

    /// `1.95.0`
    pub fn release(&self) -> &str {
        self.field("release: ")
    }

    /// The target triple of this machine.
    pub fn host(&self) -> &str {
        self.field("host: ")
    }

    fn field(&self, label: &str) -> &str {
        self.version.lines().find_map(|line| line.strip_prefix(label)).unwrap_or_default()
    }
}

/// Runs a command, and passes each line of its standard error to `progress`.
///
/// # Errors
/// [`io::ErrorKind::TimedOut`] if it was killed at the deadline.
pub fn run(
    command: &mut Command,
    deadline: Deadline,
    progress: &dyn Fn(&str),
) -> io::Result<Output> {
    let mut child =
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
    let output = child.stdout.take().expect("it is piped");
    let output = detach(move || io::read_to_string(output));
    let errors = BufReader::new(child.stderr.take().expect("it is piped"));
    let (sender, lines) = mpsc::channel();
    detach(move || {
        errors.split(b'\n').map_while(Result::ok).try_for_each(|line| sender.send(line))
    });

    let mut stderr = String::new();
    loop {
        match lines.try_recv() {
            Ok(line) => {
                let line = String::from_utf8_lossy(&line);
                progress(&line);
                stderr += &format!("{line}\n");
            }
            Err(TryRecvError::Disconnected)
                if let Some(status) = child.try_wait()?
                    && let Ok(stdout) = output.try_recv() =>
            {
                return Ok(Output { status, stdout: stdout?, stderr });
            }
            Err(_) if deadline.pause() => {}
            Err(_) => {
                child.kill().and_then(|()| child.wait())?;
                return Err(io::ErrorKind::TimedOut.into());
            }
        }
    }
}

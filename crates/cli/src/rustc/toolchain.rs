//! The user's rustc and Cargo: `$RUSTC` and `$CARGO`, or those on the PATH.
//!
//! The working directory may select among the toolchains of rustup, but cannot supply one. Builds
//! run in the cache, so they name the programs of that toolchain, such as `SYSROOT/bin/rustc`.

use super::error::Error;
use crate::deadline::{Deadline, detach};
use heardof_prove::solver::tool;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, TryRecvError};
use std::{env, fs};

pub(crate) struct Toolchain {
    pub rustc: PathBuf,
    pub cargo: PathBuf,
    /// The output of `rustc -vV`.
    pub version: String,
}

pub(crate) struct Output {
    pub status: ExitStatus,
    pub stdout: String,
    pub stderr: String,
}

impl Toolchain {
    pub(crate) fn find(deadline: Deadline) -> Result<Toolchain, Error> {
        let ask = |rustc: &Path, question: &str| {
            let mut command = tool(rustc);
            command.envs(pinned_channel().map(|channel| ("RUSTUP_TOOLCHAIN", channel)));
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
    pub(crate) fn release(&self) -> &str {
        self.field("release: ")
    }

    /// The target triple of this machine.
    pub(crate) fn host(&self) -> &str {
        self.field("host: ")
    }

    fn field(&self, label: &str) -> &str {
        self.version.lines().find_map(|line| line.strip_prefix(label)).unwrap_or_default()
    }
}

/// The channel in the nearest toolchain file, unless the environment selects one. rustup itself
/// would also obey a `path` in that file.
fn pinned_channel() -> Option<String> {
    let here = env::current_dir().ok().filter(|_| env::var_os("RUSTUP_TOOLCHAIN").is_none())?;
    let in_directory =
        |at: &Path| ["rust-toolchain", "rust-toolchain.toml"].map(|name| at.join(name));
    let file = here.ancestors().flat_map(in_directory).find(|file| file.is_file())?;
    channel(&fs::read_to_string(file).ok()?).map(String::from)
}

/// Reads `channel = "1.95.0"`, or a file that has only the name. A path is no name.
fn channel(text: &str) -> Option<&str> {
    let setting = text.lines().find_map(|line| line.trim().strip_prefix("channel"));
    let name = setting.map_or(Some(text.trim()), |rest| rest.split(['"', '\'']).nth(1))?;
    let is_plain = name.chars().all(|c| c.is_ascii_alphanumeric() || "._-".contains(c));
    (is_plain && name.starts_with(char::is_alphanumeric)).then_some(name)
}

/// Runs a command, and passes each line of its standard error to `progress`.
///
/// # Errors
/// [`io::ErrorKind::TimedOut`] if it was killed at the deadline.
pub(crate) fn run(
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

#[cfg(test)]
mod tests {
    #[test]
    fn a_toolchain_file_names_no_directory() {
        for (text, expected) in [
            ("[toolchain]\r\nchannel = \"1.95.0\" # pinned\r\n", Some("1.95.0")),
            ("nightly-2026-01-01\n", Some("nightly-2026-01-01")),
            ("[toolchain]\npath = '/download/tools'", None),
            ("[toolchain]\nchannel = '/download/tools'", None),
            ("..", None),
        ] {
            assert_eq!(super::channel(text), expected, "{text}");
        }
    }
}

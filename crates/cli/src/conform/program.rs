//! The program under test, as a child process that answers each line with a line.
//!
//! Threads read and write its pipes, so that no call waits beyond the time limit. Example: a
//! program that never flushes its output gets "no answer within 10s".

use super::group::Group;
use crate::Failure;
use crate::show::now;
use encoding_rs::UTF_8;
use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

/// The longest answer.
const MAX_LINE_BYTES: u64 = 16 << 20;

/// The standard library cannot wait for a process with a deadline.
const EXIT_POLL: Duration = Duration::from_millis(2);

pub(crate) struct Program {
    child: Child,
    group: Group,
    /// `None` closes the standard input.
    calls: Option<Sender<String>>,
    answers: Receiver<io::Result<String>>,
    timeout: Duration,
}

impl Program {
    /// `None` without words. The program shares our standard error.
    pub(crate) fn start(words: &[OsString], timeout: Duration) -> Result<Option<Program>, Failure> {
        let [name, arguments @ ..] = words else { return Ok(None) };
        let mut command = Command::new(name);
        command.args(arguments).stdin(Stdio::piped()).stdout(Stdio::piped());
        let group = Group::of(&mut command);
        let mut child = command.spawn().map_err(|error| {
            Failure::usage(format!("cannot start the program `{}`: {error}", name.display()))
        })?;

        // If a write fails, the missing answer reports it.
        let mut input = child.stdin.take().expect("it is piped");
        let (calls, lines) = mpsc::channel::<String>();
        thread::spawn(move || lines.iter().try_for_each(|line| input.write_all(line.as_bytes())));

        // The bound stops a program that writes without end.
        let mut output = BufReader::new(child.stdout.take().expect("it is piped"));
        let (sender, answers) = mpsc::sync_channel(1);
        thread::spawn(move || {
            std::iter::from_fn(|| read_line(&mut output).transpose())
                .try_for_each(|line| sender.send(line))
        });
        Ok(Some(Program { child, group, calls: Some(calls), answers, timeout }))
    }

    pub(crate) fn ask(&mut self, line: &str) -> io::Result<String> {
        if let Some(calls) = &self.calls {
            let _ = calls.send(format!("{line}\n"));
        }

        match self.answers.recv_timeout(self.timeout) {
            Ok(answer) => answer,
            Err(RecvTimeoutError::Timeout) => Err(io::Error::other(format!(
                "no answer within {:?}; the program has to end each line and flush it, and \
                 --timeout allows more time",
                self.timeout
            ))),
            Err(RecvTimeoutError::Disconnected) => Err(match self.exit_status()? {
                Some(status) => exited(status),
                None => io::Error::other("the program closed its standard output"),
            }),
        }
    }

    /// Closes the input. The program has to exit with success, and to write nothing more.
    pub(crate) fn finish(mut self) -> io::Result<()> {
        self.calls = None;
        if self.answers.recv_timeout(self.timeout).is_ok() {
            return Err(io::Error::other("the program wrote more lines than it read"));
        }

        match self.exit_status()? {
            Some(status) if status.success() => Ok(()),
            Some(status) => Err(exited(status)),
            None => Err(io::Error::other("the program did not exit at the end of its input")),
        }
    }

    /// `None` if it still runs after the time limit.
    fn exit_status(&mut self) -> io::Result<Option<ExitStatus>> {
        let start = now();
        while self.child.try_wait()?.is_none() && start.elapsed() < self.timeout {
            thread::park_timeout(EXIT_POLL);
        }
        self.child.try_wait()
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        self.group.kill();
        // It may have exited already.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn exited(status: ExitStatus) -> io::Error {
    io::Error::other(format!("the program exited ({status})"))
}

/// `None` at the end of the output.
fn read_line(output: &mut impl BufRead) -> io::Result<Option<String>> {
    let mut bytes = vec![];
    match output.take(MAX_LINE_BYTES + 1).read_until(b'\n', &mut bytes)? as u64 {
        0 => Ok(None),
        1..=MAX_LINE_BYTES => match UTF_8.decode(&bytes) {
            (line, encoding, false) if encoding == UTF_8 => Ok(Some(line.trim_end().into())),
            _ => Err(io::Error::other("the answer is not in UTF-8")),
        },
        _ => Err(io::Error::other(format!("the answer exceeds {} MiB", MAX_LINE_BYTES >> 20))),
    }
}

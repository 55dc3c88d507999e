//! Tells the user of a debug build how to get a fast program, once a command has taken long.
//!
//! For example, ten seconds into `cargo run -- prove raft`, a note names `cargo install`.

use crate::args::{Command, shows_progress};
use crate::registry::quoted;
use std::io::{IsTerminal, Write};
use std::sync::OnceLock;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::time::Duration;

/// A command that ends sooner gets no note.
const LONG: Duration = Duration::from_secs(10);
/// Erases the line of a spinner, which draws itself again.
const CLEAR_LINE: &str = "\r\x1b[2K";

static PACKAGE: OnceLock<&'static str> = OnceLock::new();

/// Names the directory from which `cargo install` builds this program.
pub fn set_package_directory(directory: &'static str) {
    PACKAGE.get_or_init(|| directory);
}

/// A note that is printed after a delay, unless this value is dropped before.
#[must_use]
pub(crate) struct PendingNote {
    _cancellation: Sender<()>,
}

impl PendingNote {
    /// `None` in a release build, and for a command that is short or mostly waits.
    pub(crate) fn of(command: &Command) -> Option<PendingNote> {
        let is_wanted = cfg!(debug_assertions) && computes(command) && shows_progress();
        is_wanted.then(|| PendingNote::after(LONG, print))
    }

    fn after(delay: Duration, print: impl FnOnce() + Send + 'static) -> PendingNote {
        let (cancellation, cancelled) = mpsc::channel();
        std::thread::spawn(move || {
            if cancelled.recv_timeout(delay) == Err(RecvTimeoutError::Timeout) {
                print();
            }
        });
        PendingNote { _cancellation: cancellation }
    }
}

fn computes(command: &Command) -> bool {
    matches!(
        command,
        Command::Bench(_)
            | Command::Certify(_)
            | Command::Check(_)
            | Command::Conform(_)
            | Command::Demo(_)
            | Command::Judge(_)
            | Command::List(_)
            | Command::Mutants(_)
            | Command::Prove(_)
            | Command::Replay(_)
            | Command::Simulate(_)
            | Command::Solve(_)
    )
}

fn print() {
    let mut stderr = std::io::stderr();
    let clear = if stderr.is_terminal() { CLEAR_LINE } else { "" };

    // A closed output is for the command to report.
    let _ = writeln!(stderr, "{clear}{}", text(PACKAGE.get().copied()));
}

fn text(package: Option<&str>) -> String {
    let remedy = match package {
        Some(directory) => {
            format!("`cargo install --locked --path {}` installs", quoted(directory))
        }
        None => "`cargo build --release` builds".into(),
    };
    format!(
        "note: this is a debug build, which is slow in long runs; {remedy} the optimised program"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_command_that_outlasts_the_delay_gets_the_note() {
        let is_printed = |delay, outlasts| {
            let (printed, receiver) = mpsc::channel();
            let note = PendingNote::after(delay, move || printed.send(()).unwrap());
            let _running = Some(note).filter(|_| outlasts);
            receiver.recv().is_ok()
        };

        assert!(is_printed(Duration::ZERO, true));
        assert!(!is_printed(Duration::from_secs(3600), false));
    }

    #[test]
    fn the_note_names_a_command_for_the_shell() {
        assert!(text(Some("/a b")).contains("`cargo install --locked --path '/a b'` installs"));
        assert!(text(None).contains("`cargo build --release` builds"));
    }
}

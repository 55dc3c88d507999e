//! Rolls back a command that panicked halfway: restores an earlier copy of the state and replays the commands since.

use super::strings::Strings;
use crate::{Entry, Error, State};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// After so many commands a new copy is taken, if that is cheap.
const COMMANDS: usize = 1024;
/// After so many bytes of commands in any case.
const BYTES: usize = 32 << 20;
/// Copies take at most one part in so many of the time.
const SHARE: u64 = 100;

/// A state with the way back to where it was.
pub(crate) struct Undo<S> {
    state: S,
    copy: S,
    /// What was executed since the copy was taken.
    since: Strings<Entry>,
    /// When the copy was taken, and how long that took, in milliseconds.
    copied: u64,
    cost: u64,
}

impl<S: State> Undo<S> {
    pub(crate) fn new(state: S) -> Undo<S> {
        let copy = state.clone();
        Undo { state, copy, since: Strings::default(), copied: heardof_net::unix_time(), cost: 0 }
    }

    pub(crate) fn state(&self) -> &S {
        &self.state
    }

    /// Executes a command, or leaves the state as it was.
    pub(crate) fn apply(&mut self, command: &[u8], entry: Entry) -> Result<S::Answer, Error> {
        match execute(&mut self.state, command, &entry) {
            Ok(answer) => {
                self.since.push(entry, |out| out.extend_from_slice(command));
                if self.since.len().is_multiple_of(COMMANDS) || self.since.size() >= BYTES {
                    self.copy_if_due();
                }
                answer
            }
            Err(message) => {
                self.state = self.copy.clone();
                for (command, entry) in (0..).map_while(|k| self.since.get(k)) {
                    // None of them has panicked before.
                    let _ = execute(&mut self.state, command, entry);
                }
                Err(Error::Panicked(message))
            }
        }
    }

    fn copy_if_due(&mut self) {
        let now = heardof_net::unix_time();
        if self.since.size() >= BYTES || now.abs_diff(self.copied) >= SHARE * self.cost {
            self.copy = self.state.clone();
            self.copied = heardof_net::unix_time();
            self.cost = self.copied.saturating_sub(now);
            self.since.clear();
        }
    }
}

/// The answer, or the message of a panic. Bytes that are no command of this program are refused alike on all replicas.
fn execute<S: State>(state: &mut S, command: &[u8], entry: &Entry) -> Result<Result<S::Answer, Error>, String> {
    let command = match rmp_serde::from_slice(command) {
        Ok(command) => command,
        Err(error) => return Ok(Err(Error::Refused(format!("this program cannot deserialize the command: {error}")))),
    };
    catch_unwind(AssertUnwindSafe(|| state.apply(command, entry))).map(Ok).map_err(|panic| message(&*panic))
}

/// What a panic has to say.
pub(crate) fn message(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(ToString::to_string);
    text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_else(|| "no message".into())
}

//! Undoes a command: restores an earlier copy of the state and executes the other commands since.

use super::fault::StateFault;
use super::panics::CommandId;
use super::strings::Strings;
use crate::encoding::decode_command;
use crate::environment::System;
use crate::{Entry, State};
use std::collections::BTreeSet;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

/// After so many commands a new copy is taken, if that is cheap.
const COMMANDS: usize = 1024;
/// After so many bytes of commands in any case.
const BYTES: usize = 32 << 20;
/// Copies take at most one part in so many of the time.
const SHARE: u64 = 100;

/// Why a command has no answer.
pub(crate) enum Failure {
    /// The state is as before.
    Panicked(String),
    Fault(StateFault),
}

/// A command that is executed.
pub(crate) struct Execution {
    pub(crate) id: CommandId,
    pub(crate) entry: Entry,
    /// How many answers this replica had given before.
    pub(crate) answers: u64,
}

/// A state with the way back to where it was.
pub(crate) struct Undo<S> {
    state: S,
    copy: S,
    /// What was executed since the copy was taken, and which of those commands were revoked.
    since: Strings<Execution>,
    revoked: BTreeSet<CommandId>,
    /// When the copy was taken, and how long that took, in milliseconds.
    copied: u64,
    cost: u64,
    system: Arc<dyn System>,
}

impl<S: State> Undo<S> {
    pub(crate) fn new(state: S, system: Arc<dyn System>) -> Undo<S> {
        let (copy, copied) = (state.clone(), system.unix_time());
        Undo { state, copy, since: Strings::default(), revoked: BTreeSet::new(), copied, cost: 0, system }
    }

    pub(crate) fn state(&self) -> &S {
        &self.state
    }

    /// Executes a command, or leaves the state as it was. `dropped` gets the names of empty fields that this program does not know.
    #[inline]
    pub(crate) fn apply(&mut self, command: &[u8], execution: Execution, dropped: &mut impl FnMut(&str)) -> Result<S::Answer, Failure> {
        match execute(&mut self.state, command, &execution.entry, dropped) {
            Ok(answer) => {
                self.since.push(execution, |out| out.extend_from_slice(command));
                if self.since.len().is_multiple_of(COMMANDS) || self.since.size() >= BYTES {
                    self.copy_if_due();
                }
                Ok(answer)
            }
            Err(Failure::Panicked(message)) => Err(self.rebuild().map_or_else(Failure::Fault, |()| Failure::Panicked(message))),
            Err(fault) => Err(fault),
        }
    }

    /// Whether a command can be undone without changing any of the `answers` so far.
    pub(crate) fn can_revoke(&self, id: CommandId, answers: u64) -> bool {
        (0..).map_while(|k| self.since.get(k)).any(|(_, execution)| (execution.id, execution.answers) == (id, answers))
    }

    /// Undoes such a command.
    pub(crate) fn revoke(&mut self, id: CommandId) -> Result<(), StateFault> {
        self.revoked.insert(id);
        self.rebuild().map_err(|_| StateFault::ExecutedHere(id))
    }

    #[cold]
    fn rebuild(&mut self) -> Result<(), StateFault> {
        self.state = self.copy.clone();
        let executed = (0..).map_while(|k| self.since.get(k));
        for (command, Execution { id, entry, .. }) in executed.filter(|(_, execution)| !self.revoked.contains(&execution.id)) {
            execute(&mut self.state, command, entry, &mut |_| ()).map_err(|_| StateFault::PanicsHere(*id))?;
        }
        Ok(())
    }

    fn copy_if_due(&mut self) {
        let now = self.system.unix_time();
        if self.since.size() >= BYTES || now.abs_diff(self.copied) >= SHARE * self.cost {
            self.copy = self.state.clone();
            self.copied = self.system.unix_time();
            self.cost = self.copied.saturating_sub(now);
            self.since.clear();
            self.revoked.clear();
        }
    }
}

#[inline]
fn execute<S: State>(state: &mut S, command: &[u8], entry: &Entry, dropped: &mut impl FnMut(&str)) -> Result<S::Answer, Failure> {
    let command = decode_command(command, S::RETIRED_FIELDS, dropped);
    let command = command.map_err(|error| Failure::Fault(StateFault::Command { version: entry.version, error }))?;
    catch_unwind(AssertUnwindSafe(|| state.apply(command, entry))).map_err(|panic| Failure::Panicked(super::message(&*panic)))
}

//! Executes commands on a [`State`]. To undo one that panics, it restores an earlier copy of the state and
//! executes the other commands since.

use super::executor::{Executable, Execution, Executor, Failure, Replicated, check_version};
use super::head::Head;
use super::snapshot::Snapshot;
use crate::activity::Activity;
use crate::deployment::stopped::FrozenState;
use crate::encoding::{Layout, with_command};
use crate::machine::FaultCell;
use crate::machine::digests::{Digest, DigestJob};
use crate::machine::founding::InitialDigest;
use crate::platform::environment::Environment;
use crate::request::timer::Step;
use crate::state::command::TIMER_STEP;
use crate::state::digest::{digest_within, ordered_digest, state_digest};
use crate::state::fault::{StateFault, message};
use crate::state::{Answers, Entry, State};
use crate::strings::Strings;
use crate::{SnapshotReader, SnapshotWriter};
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::sync::Arc;

/// After so many commands or bytes a new copy is taken, if that is cheap. Their buffer then needs no
/// new memory.
const COMMANDS: usize = 1024;
const FEW_BYTES: usize = 512 << 10;
/// After so many bytes of commands in any case.
const BYTES: usize = 32 << 20;
/// Copies take at most one part in so many of the time.
const SHARE: u64 = 100;

impl<S: State> Replicated for S {
    type Command = S::Command;
    type Answer = S::Answer;
}

impl<S: State> Executable for S {
    type Executor = Undo<S>;
}

/// A state with the way back to where it was.
pub(crate) struct Undo<S> {
    state: S,
    copy: S,
    /// What was executed since the copy was taken.
    since: Strings<Execution>,
    /// When the copy was taken, and how long that took, in milliseconds.
    copied: u64,
    cost: u64,
    /// See [`Executor::take_copy_time`].
    unreported_cost: Option<u64>,
    /// See [`Executor::used_version`].
    version: u16,
    env: Environment,
    /// Copies and repetitions take long for a large state, but are no hang.
    activity: Arc<Activity>,
}

impl<S: State> Executor for Undo<S> {
    type State = S;
    const VERSION: u16 = S::VERSION;
    const RETIRED_FIELDS: &'static [&'static str] = S::RETIRED_FIELDS;
    const ANSWERS: Answers<S::Answer> = S::ANSWERS;
    const CODEC: Answers<S::Answer> = Answers::KEPT;

    fn new(state: S, env: &Environment, activity: &Arc<Activity>) -> Undo<S> {
        let began = env.system.monotonic_time();
        let copy = state.clone();
        let copied = env.system.monotonic_time();
        Undo {
            state,
            copy,
            since: Strings::default(),
            copied,
            cost: copied - began,
            unreported_cost: Some(copied - began),
            version: 0,
            env: env.clone(),
            activity: activity.clone(),
        }
    }

    #[inline]
    fn required_version(command: &S::Command) -> u16 {
        S::required_version(command)
    }

    #[inline]
    fn check(command: &S::Command) -> Result<(), String> {
        S::check(command)
    }

    fn used_version(&self) -> u16 {
        self.version
    }

    #[inline]
    fn take_copy_time(&mut self) -> Option<u64> {
        self.unreported_cost.take()
    }

    fn state(&self) -> &S {
        &self.state
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn apply(
        &mut self,
        command: &[u8],
        execution: Execution,
        dropped: &mut dyn FnMut(&str),
    ) -> Result<S::Answer, Failure> {
        self.version = self.version.max(execution.version);
        match execute(&mut self.state, command, &execution.entry(), dropped) {
            Ok(answer) => {
                self.remember(execution, command);
                Ok(answer)
            }
            Err(Failure::Panicked(message)) => Err(self.undo(message)),
            Err(fault) => Err(fault),
        }
    }

    #[inline]
    fn due(&self) -> Option<u64> {
        // The next step repeats a panic, and reports it like that of a command.
        catch_unwind(AssertUnwindSafe(|| due_millis(&self.state))).unwrap_or(Some(0))
    }

    fn step(&mut self, execution: Execution) -> Result<Step, Failure> {
        self.version = self.version.max(execution.version);
        let step = take_step(&mut self.state, execution).map_err(|message| self.undo(message))?;
        self.remember(execution, TIMER_STEP);
        Ok(step)
    }

    fn digest(&mut self) -> Option<DigestJob> {
        let state = self.env.bulky(self.state.clone());
        Some(Box::new(move || Ok(Digest::new(None, state_digest(state.get())))))
    }

    fn digest_within(&self, fields: &Layout) -> Option<Digest> {
        let outer = self.activity.suspend();
        let digest = catch_unwind(AssertUnwindSafe(|| digest_within(&self.state, fields)));
        self.activity.resume(outer);
        digest.ok()
    }

    fn initial_digest(&self) -> Option<InitialDigest> {
        initial_digest(&self.state)
    }

    fn adopt_initial(&mut self, snapshot: &[u8]) -> Result<(), StateFault> {
        let mut reader = self.reader();
        reader.put(snapshot);
        let (state, _) = state_of::<S>(Snapshot::from_reader(reader)?)?;

        if initial_digest(&state) != self.initial_digest() {
            *self = Undo::new(state, &self.env, &self.activity);
        }
        Ok(())
    }

    fn writer(&self, head: Head, fault: FaultCell) -> SnapshotWriter {
        let state = Box::new(self.state.clone());
        let writer = self.env.bulky(Snapshot::writer(self.version, head, state, fault));
        Arc::new(move |take| writer.get()(take))
    }

    fn reader(&self) -> Box<dyn SnapshotReader> {
        Snapshot::reader(&self.state)
    }

    fn install(&mut self, reader: Box<dyn Any>, _: u64) -> Result<Head, StateFault> {
        self.take(Snapshot::from_reader(reader)?)
    }

    fn install_if(
        &mut self,
        reader: Box<dyn Any>,
        is_wanted: &dyn Fn(&Head) -> bool,
    ) -> Result<Option<Head>, StateFault> {
        let snapshot = Snapshot::from_reader(reader)?;
        is_wanted(&snapshot.head).then(|| self.take(snapshot)).transpose()
    }

    fn freeze(&self, head: Head) -> Option<FrozenState> {
        let state = Box::new(self.state.clone());
        let snapshot = Arc::new(Snapshot { version: self.version, head, state });
        let fault = FaultCell::default();
        let writer = snapshot.clone().shared_writer(fault.clone());

        let digest = move || {
            let state: &dyn Any = &*snapshot.state;
            Some(digest_within(state.downcast_ref::<S>()?, &Layout::default()))
        };
        Some(FrozenState { writer, fault, digest: Box::new(digest) })
    }
}

fn state_of<S: State>(snapshot: Snapshot) -> Result<(S, Head), StateFault> {
    let state: Box<dyn Any> = snapshot.state;
    let state = state.downcast().map_err(|_| StateFault::UnknownSnapshotFormat)?;
    Ok((*state, snapshot.head))
}

fn initial_digest<S: State>(state: &S) -> Option<InitialDigest> {
    let value = catch_unwind(AssertUnwindSafe(|| ordered_digest(state))).ok()?;
    Some(InitialDigest::new(0, value))
}

impl<S: State> Undo<S> {
    /// After an error the state is as before.
    fn take(&mut self, snapshot: Snapshot) -> Result<Head, StateFault> {
        check_version::<Self>(snapshot.version)?;
        let version = self.version.max(snapshot.version);
        let (state, head) = state_of(snapshot)?;

        let installed = Undo { version, ..Undo::new(state, &self.env, &self.activity) };
        let old = std::mem::replace(self, installed);
        self.env.free(Some(old));
        Ok(head)
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn remember(&mut self, execution: Execution, command: &[u8]) {
        self.since.push(execution, |out| out.extend_from_slice(command));

        // `BYTES` is a multiple of `FEW_BYTES`.
        let has_passed_bytes = self.since.size() % FEW_BYTES < command.len();
        if self.since.len().is_multiple_of(COMMANDS) || has_passed_bytes {
            self.copy_if_due();
        }
    }

    /// Returns to the state before the command that has panicked with this message.
    #[cold]
    fn undo(&mut self, message: String) -> Failure {
        let outer = self.activity.suspend();
        let repeated = self.repeat();
        self.activity.resume(outer);
        repeated.map_or_else(Failure::Fault, |()| Failure::Panicked(message))
    }

    fn repeat(&mut self) -> Result<(), StateFault> {
        self.state = self.copy.clone();
        for (command, execution) in (0..).map_while(|k| self.since.get(k)) {
            let has_returned = if command == TIMER_STEP {
                take_step(&mut self.state, *execution).is_ok()
            } else {
                execute(&mut self.state, command, &execution.entry(), &mut |_| ()).is_ok()
            };
            if !has_returned {
                return Err(StateFault::PanicsHere(execution.id));
            }
        }
        Ok(())
    }

    #[cold]
    fn copy_if_due(&mut self) {
        let now = self.env.system.monotonic_time();
        // The last copy may have read the clock on another thread.
        let age = now.saturating_sub(self.copied);

        if self.since.size() >= BYTES || age >= SHARE * self.cost {
            let outer = self.activity.suspend();
            self.copy = self.state.clone();
            self.activity.resume(outer);

            self.copied = self.env.system.monotonic_time();
            self.cost = self.copied - now;
            self.unreported_cost = Some(self.cost);
            self.since.clear();
        }
    }
}

#[cfg_attr(not(debug_assertions), inline(always))]
fn execute<S: State>(
    state: &mut S,
    command: &[u8],
    entry: &Entry,
    dropped: &mut dyn FnMut(&str),
) -> Result<S::Answer, Failure> {
    // One `catch_unwind` around both steps saves a move of the command.
    let mut is_decoded = false;
    let apply = |command| {
        is_decoded = true;
        state.apply(command, entry)
    };
    let run = || with_command(command, S::RETIRED_FIELDS, dropped, apply);

    match catch_unwind(AssertUnwindSafe(run)) {
        Ok(Ok(answer)) => Ok(answer),
        Err(panic) if is_decoded => Err(Failure::Panicked(message(&*panic))),
        Err(panic) => resume_unwind(panic),
        Ok(Err(error)) => {
            Err(Failure::Fault(StateFault::Command { version: entry.version, error: *error }))
        }
    }
}

/// It is rounded up, so that no step is early.
#[inline]
fn due_millis<S: State>(state: &S) -> Option<u64> {
    state.due().map(|due| due.as_nanos().div_ceil(1_000_000).try_into().unwrap_or(u64::MAX))
}

/// The error is the message of a panic.
fn take_step<S: State>(state: &mut S, execution: Execution) -> Result<Step, String> {
    let step = || match due_millis(state) {
        Some(before) if before <= execution.time => {
            state.on_timer(&execution.entry());
            Step::Ran { before, after: due_millis(state) }
        }
        _ => Step::Needless,
    };
    catch_unwind(AssertUnwindSafe(step)).map_err(|panic| message(&*panic))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde::{Deserialize, Serialize};
    use std::sync::mpsc::{Sender, channel};
    use std::thread::{self, ThreadId};

    /// Reports the thread that drops it.
    #[derive(Clone, Default, Serialize, Deserialize)]
    struct Traced {
        #[serde(skip)]
        drops: Option<Sender<ThreadId>>,
    }

    impl Drop for Traced {
        fn drop(&mut self) {
            self.drops.iter().for_each(|drops| _ = drops.send(thread::current().id()));
        }
    }

    impl State for Traced {
        type Command = ();
        type Answer = ();

        fn apply(&mut self, (): (), _: &Entry) {}
    }

    #[test]
    fn a_frozen_state_is_not_dropped_by_the_thread_that_releases_it() {
        let (drops, dropped) = channel();
        let state = Traced { drops: Some(drops) };
        let mut executor = Undo::new(state, &Environment::os(), &Arc::default());

        drop(executor.writer(Head::default(), FaultCell::default()));
        drop(executor.digest());
        for _ in 0..2 {
            assert_ne!(dropped.recv(), Ok(thread::current().id()));
        }
    }
}

//! Compares two copies of a state on disk. One is opened again after every command, so it has no
//! past but its files. The other one runs on, with batches of any length and with reads.
//!
//! ```text
//!   reopened   open 1 commit │ open 2 commit │ open 3 commit │ open 4 commit
//!   running    open 1 read 2 commit read 3 4
//! ```
//!
//! An observation is a read too, and could hide a defect. So the states are compared only now and
//! then, and a second pass finds the first command after which they differ.

use super::failure::{Cause, Failure};
use super::on_disk::entry_for;
use super::recorder::{Draw, Observer};
use super::value::{Value, difference};
use crate::encoding::decode_command;
use crate::simulation::system::START;
use crate::state::fault::message;
use crate::{Commit, DiskState, Entry, StorageError};
use heardof_sim::platform::Random;
use std::any::Any;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;
use std::rc::Rc;
use std::time::Duration;
use tempfile::TempDir;

/// After one command in so many, the running copy commits, is read, and is observed.
const COMMIT_ODDS: u64 = 8;
const READ_ODDS: u64 = 3;
const OBSERVATION_ODDS: u64 = 16;
/// The most milliseconds between two commands.
const MAX_PAUSE: u64 = 2000;

type Fallible<T> = Result<T, StorageError>;
pub(super) type Open = Rc<dyn Fn(&Path) -> Fallible<Box<dyn Store>>>;
pub(super) type Read = Rc<dyn Fn(&dyn Any, &mut Random)>;

/// Any [`DiskState`].
pub(super) trait Store: Any {
    fn execute(&mut self, command: &[u8], time: Duration, index: u64) -> Fallible<Box<dyn Value>>;
    fn end_batch(&mut self, index: u64) -> Fallible<()>;
    fn make_durable(&mut self) -> Fallible<u64>;
    /// What replicas compare.
    fn compared_bytes(&self) -> Fallible<Vec<u8>>;
}

impl<D: DiskState<Answer: Value>> Store for D {
    fn execute(&mut self, command: &[u8], time: Duration, index: u64) -> Fallible<Box<dyn Value>> {
        let command = decode_command(command, &[], &mut |_| ())?;
        let entry = entry_for(self, Entry::new(time, D::VERSION), index);
        Ok(Box::new(self.apply(command, &entry)?))
    }

    fn end_batch(&mut self, index: u64) -> Fallible<()> {
        let records = vec![("position".into(), Some(index.to_le_bytes().into()))];
        self.commit(&Commit { index, records })
    }

    fn make_durable(&mut self) -> Fallible<u64> {
        self.sync()
    }

    fn compared_bytes(&self) -> Fallible<Vec<u8>> {
        let mut bytes = vec![];
        self.contents()?.map_or(Ok(()), |mut write| write(&mut bytes))?;
        Ok(bytes)
    }
}

pub(super) struct Reopening {
    pub(super) open: Open,
    pub(super) read: Option<Read>,
    pub(super) observer: Observer,
    pub(super) draw: Draw,
    pub(super) commands: usize,
}

/// Both copies. A store is dropped before its directory.
struct Pair {
    running: Box<dyn Store>,
    reopened: Option<Box<dyn Store>>,
    directories: [TempDir; 2],
}

/// How far a pass has come.
#[derive(Default)]
struct Trace {
    commands: Vec<String>,
    /// The states were equal after so many commands.
    equal_until: usize,
    has_state_changed: bool,
}

type Finding = (Cause, String);

fn storage(step: &str) -> impl Fn(StorageError) -> Finding {
    move |error| (Cause::Storage, format!("{step} has failed: {error}"))
}

fn compare(what: &str, [running, reopened]: [&dyn Value; 2]) -> Result<(), Finding> {
    let Some([running, reopened]) = difference([running, reopened]) else { return Ok(()) };
    let detail = format!(
        "the {what} differ\n  a copy that was never opened again: {running}\n  a copy that is \
         opened again after every command: {reopened}"
    );
    Err((Cause::Restart, detail))
}

impl Reopening {
    /// Returns whether a command has changed the state.
    pub(super) fn run(&self, seed: u64) -> Result<bool, Failure> {
        let (trace, result) = self.try_pass(seed, usize::MAX, self.commands);
        let Err(failure) = result else { return Ok(trace.has_state_changed) };

        let (_, earlier) = self.try_pass(seed, trace.equal_until, trace.commands.len());
        Err(earlier.err().unwrap_or(failure))
    }

    /// Executes so many commands, and observes each from `observed_from` on.
    fn try_pass(
        &self,
        seed: u64,
        observed_from: usize,
        commands: usize,
    ) -> (Trace, Result<(), Failure>) {
        let mut trace = Trace::default();
        let pass = AssertUnwindSafe(|| self.pass(seed, observed_from, commands, &mut trace));
        let result =
            catch_unwind(pass).unwrap_or_else(|panic| Err((Cause::Panic, message(&*panic))));

        let failure = |(cause, detail)| {
            let is_initial = cause == Cause::Restart && trace.commands.is_empty();
            let cause = if is_initial { Cause::InitialState } else { cause };
            Failure { cause, seed: Some(seed), commands: trace.commands.clone(), detail }
        };
        let result = result.map_err(failure);
        (trace, result)
    }

    fn pass(
        &self,
        seed: u64,
        observed_from: usize,
        commands: usize,
        trace: &mut Trace,
    ) -> Result<(), Finding> {
        // The commands of a seed are those of its simulation.
        let mut source = Random::new(!seed);
        let mut random = Random::new(seed);
        let mut time = Duration::from_millis(START);
        let mut pair = self.open_pair().map_err(storage("opening the store"))?;
        let initial = self.observe(&mut pair)?;

        for position in 1..=commands {
            let input = (self.draw)(position - 1, &mut source);
            trace.commands.push(input.text);
            let command = input.bytes.map_err(|error| (Cause::Command, error))?;
            time += Duration::from_millis(random.below(MAX_PAUSE));
            self.execute(&mut pair, &command, time, position as u64)?;

            if random.one_in(COMMIT_ODDS) {
                pair.running.end_batch(position as u64).map_err(storage("`commit`"))?;
            }
            while let Some(read) = self.read.as_ref().filter(|_| random.one_in(READ_ODDS)) {
                read(&*pair.running, &mut random);
            }
            if random.one_in(OBSERVATION_ODDS) || position > observed_from || position == commands {
                let state = self.observe(&mut pair)?;
                trace.equal_until = position;
                trace.has_state_changed |= difference([&*initial, &*state]).is_some();
            }
        }
        self.compare_contents(&mut pair, commands as u64)
    }

    fn open_pair(&self) -> Fallible<Pair> {
        let directories = [TempDir::new()?, TempDir::new()?];
        let running = (self.open)(directories[0].path())?;
        Ok(Pair { running, reopened: None, directories })
    }

    fn reopen<'a>(&self, pair: &'a mut Pair) -> Result<&'a mut dyn Store, Finding> {
        // The earlier store may hold a lock.
        pair.reopened = None;
        let store =
            (self.open)(pair.directories[1].path()).map_err(storage("opening the store"))?;
        Ok(&mut **pair.reopened.insert(store))
    }

    fn execute(
        &self,
        pair: &mut Pair,
        command: &[u8],
        time: Duration,
        index: u64,
    ) -> Result<(), Finding> {
        let expected = pair.running.execute(command, time, index).map_err(storage("`apply`"))?;

        let reopened = self.reopen(pair)?;
        let found =
            reopened.execute(command, time, index).map_err(storage("`apply` after a restart"))?;
        reopened.end_batch(index).map_err(storage("`commit`"))?;
        reopened.make_durable().map_err(storage("`sync`"))?;
        compare("answers", [&*expected, &*found])
    }

    /// Compares the states, and returns one.
    fn observe(&self, pair: &mut Pair) -> Result<Box<dyn Value>, Finding> {
        let found = self.observer.observe(&*self.reopen(pair)?);
        let expected = self.observer.observe(&*pair.running);
        compare("states", [&*expected, &*found]).map(|()| expected)
    }

    fn compare_contents(&self, pair: &mut Pair, index: u64) -> Result<(), Finding> {
        pair.running.end_batch(index).map_err(storage("`commit`"))?;
        let expected = pair.running.compared_bytes().map_err(storage("`contents`"))?;
        let found = self.reopen(pair)?.compared_bytes().map_err(storage("`contents`"))?;

        let common = expected.iter().zip(&found).take_while(|(one, other)| one == other).count();
        let excerpt = |bytes: &[u8]| {
            let rest = &bytes[common..bytes.len().min(common + 40)];
            format!("from byte {common}: {}", rest.escape_ascii())
        };
        compare("bytes of `contents`", [&excerpt(&expected), &excerpt(&found)])
    }
}

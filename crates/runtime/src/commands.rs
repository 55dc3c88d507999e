//! The commands in a stream of batches, each once. For example, the batches 0..2 and 0..3 of one
//! origin give three commands.

use crate::batch::RawBatch;
use crate::injected_bug::{Bug, injected};
use crate::versions::{FIRST_VERSION, Vocabulary};
use heardof_core::Pid;
use heardof_log::internal::{self, Waiters, known, lock};
use heardof_log::{Error, Pending};
use serde::{Serialize, de::DeserializeOwned};
use std::collections::BTreeSet;
use std::fmt::Display;
use std::marker::PhantomData;
use std::sync::{Arc, Mutex, OnceLock};

/// The batches of the stream that have new commands, shared by all readers.
#[derive(Default)]
pub(crate) struct Feed {
    state: Mutex<State>,
    /// Only where a command may be any bytes that a faulty member has chosen.
    vocabulary: OnceLock<Vocabulary>,
}

#[derive(Default)]
struct State {
    runs: Vec<Run>,
    readers: Waiters,
    end: Option<Error>,
    /// The number of commands before the seal, if there is one.
    sealed_at: Option<u64>,
    /// Each later version, after the index of its first command.
    versions: Vec<(u64, u64)>,
}

/// The new commands of a batch.
#[derive(Clone)]
pub(crate) struct Run {
    pub(crate) batch: RawBatch,
    /// How many commands at its start are repeated.
    pub(crate) repeated: u64,
    /// The index of the first new one among all commands.
    pub(crate) index: u64,
}

impl Run {
    pub(crate) fn end(&self) -> u64 {
        self.index + (self.batch.end - self.batch.first - self.repeated)
    }
}

impl Feed {
    /// Appends runs. Their readers learn of it when the result is dropped.
    pub(crate) fn extend(&self, runs: &[Run]) -> Wakeup {
        let mut state = lock(&self.state);
        state.runs.extend_from_slice(runs);
        Wakeup(std::mem::take(&mut state.readers))
    }

    pub(crate) fn expect_liars(&self, vocabulary: Vocabulary) {
        self.vocabulary.get_or_init(|| vocabulary);
    }

    pub(crate) fn set_version(&self, first: u64, version: u64) {
        if version > self.version_at(first) {
            lock(&self.state).versions.push((first, version));
        }
    }

    pub(crate) fn version_at(&self, index: u64) -> u64 {
        let state = lock(&self.state);
        let last = state.versions.iter().rfind(|(first, _)| *first <= index);
        last.map_or(FIRST_VERSION, |(_, version)| *version)
    }

    /// Whether all members skip this command at that index, although this program may decode it.
    #[inline]
    pub(crate) fn excludes(&self, index: u64, command: &[u8]) -> bool {
        self.vocabulary.get().is_some_and(|known| known.excludes(self.version_at(index), command))
    }

    /// Whether all members skip a command that this program cannot decode. `signers` have signed
    /// such commands.
    #[cold]
    fn check_skip(&self, index: u64, signers: usize, error: &dyn Display) -> Result<(), Error> {
        let failure = format!("command {index} cannot be decoded: {error}");
        let Some(known) = self.vocabulary.get().filter(|_| !injected(Bug::GarbageStops)) else {
            return Err(Error::Failed(failure));
        };
        let objection = known.objection(self.version_at(index), signers);
        objection.map_or(Ok(()), |why| Err(Error::Failed(format!("{failure}; {why}"))))
    }

    pub(crate) fn seal(&self, count: u64) {
        lock(&self.state).sealed_at = Some(count);
    }

    pub(crate) fn end(&self, error: &Error) -> Wakeup {
        let mut state = lock(&self.state);
        state.end = Some(error.clone());
        Wakeup(std::mem::take(&mut state.readers))
    }
}

/// Wakes readers when it is dropped.
pub(crate) struct Wakeup(Waiters);

impl Drop for Wakeup {
    fn drop(&mut self) {
        self.0.wake(Ok(()));
    }
}

/// A reader of the committed commands, in the order that all processes agree on: see
/// [`Runtime::commands`](crate::Runtime::commands). It buffers nothing, so it may be arbitrarily
/// slow.
pub struct Commands<T> {
    feed: Arc<Feed>,
    /// The index of the next command.
    index: u64,
    /// The run that has it, and its position there.
    current: Option<(Run, usize)>,
    /// The members that have signed commands that it cannot decode.
    strangers: BTreeSet<Pid>,
    command: PhantomData<fn() -> T>,
}

impl<T> std::fmt::Debug for Commands<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Commands(from {})", self.index)
    }
}

impl<T: Serialize + DeserializeOwned> Commands<T> {
    pub(crate) fn new(feed: Arc<Feed>) -> Commands<T> {
        Commands { feed, index: 0, current: None, strangers: BTreeSet::new(), command: PhantomData }
    }

    /// Continues at this index.
    #[must_use]
    pub fn from(self, index: u64) -> Commands<T> {
        Commands { index, current: None, ..self }
    }

    /// The next command and its index. Dropping the future loses nothing.
    ///
    /// # Errors
    /// As for [`try_next`](Commands::try_next).
    pub async fn next(&mut self) -> Result<(u64, T), Error> {
        loop {
            match self.try_next()? {
                Some(next) => return Ok(next),
                None => self.more().await?,
            }
        }
    }

    /// Like [`next`](Commands::next), but blocks this thread.
    ///
    /// # Errors
    /// As for [`try_next`](Commands::try_next).
    pub fn wait(&mut self) -> Result<(u64, T), Error> {
        loop {
            match self.try_next()? {
                Some(next) => return Ok(next),
                None => self.more().wait()?,
            }
        }
    }

    /// The next command, if this process has it. It has every command whose `submit` has completed
    /// here.
    ///
    /// # Errors
    /// After the last command of a process that has ended. Also if the command cannot be decoded as
    /// `T`. Only where members may lie is such a command skipped, together with its index, unless the
    /// cluster has a later [version](crate::Builder::earlier_commands).
    pub fn try_next(&mut self) -> Result<Option<(u64, T)>, Error> {
        loop {
            match self.step()? {
                Some((index, Some(command))) => return Ok(Some((index, command))),
                Some((_, None)) => {}
                None => return Ok(None),
            }
        }
    }

    /// Passes the next index, if this process has it. Its command is `None` if it is skipped.
    fn step(&mut self) -> Result<Option<(u64, Option<T>)>, Error> {
        if self.current.as_ref().is_none_or(|(run, _)| run.end() <= self.index) {
            self.current = self.find()?;
        }
        let Some((run, position)) = &mut self.current else { return Ok(None) };
        let (index, mut after) = (self.index, *position);
        let bytes =
            run.batch.command(&mut after).expect("a run has a command for each of its indices");
        let command = match internal::decode(bytes) {
            _ if self.feed.excludes(index, bytes) => None,
            Ok(command) => Some(command),
            Err(error) => {
                self.strangers.extend(run.batch.signer);
                self.feed.check_skip(index, self.strangers.len(), &error)?;
                None
            }
        };
        (*position, self.index) = (after, index + 1);
        Ok(Some((index, command)))
    }

    /// The remaining commands of a [sealed](crate::Runtime::seal) runtime, for
    /// [`heardof_log::Builder::import`]. The process may be closed.
    ///
    /// # Errors
    /// If this process knows of no seal, because the commands could then be incomplete. An item is
    /// an error if its command cannot be decoded as `T`.
    pub fn until_seal(mut self) -> Result<impl Iterator<Item = Result<T, Error>>, Error> {
        let end = lock(&self.feed.state).sealed_at.ok_or_else(|| {
            Error::Refused("this process knows of no seal; call `Runtime::seal` first".into())
        })?;
        Ok((self.index..end).filter_map(move |_| {
            let next = self.step().transpose().expect("the feed has all commands before the seal");
            next.map(|(_, command)| command).transpose()
        }))
    }

    fn find(&self) -> Result<Option<(Run, usize)>, Error> {
        let state = lock(&self.feed.state);
        let Some(run) =
            state.runs.get(state.runs.partition_point(|run| run.end() <= self.index)).cloned()
        else {
            return state.end.clone().map_or(Ok(None), Err);
        };
        drop(state);
        let mut position = run.batch.start();
        (0..run.repeated + (self.index - run.index))
            .for_each(|_| _ = run.batch.command(&mut position));
        Ok(Some((run, position)))
    }

    /// Completes when the feed may have the next command, or has ended.
    fn more(&self) -> Pending<()> {
        let mut state = lock(&self.feed.state);
        if state.end.is_some() || state.runs.last().is_some_and(|run| run.end() > self.index) {
            return known(Ok(()));
        }
        state.readers.add()
    }
}

//! Follows the commands that a replica applies.

use super::Log;
use crate::apply::entries::{Entries, Next};
use crate::apply::executor::{Executor, Replicated};
use crate::encoding::decode_command;
use crate::request::error::SubscriptionError;
use crate::request::pending::Pending;
use crate::state::Entry;
use crate::state::command::TIMER_STEP;
use std::fmt;
use std::marker::PhantomData;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};

/// A command that has been applied.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Applied<C> {
    /// Its position in the log, the same on all replicas. Indices increase, with gaps.
    pub index: u64,
    /// What [`State::apply`](crate::State::apply) got with it.
    pub entry: Entry,
    /// The command.
    pub command: C,
}

/// The applied commands after an index, each once and in order. Those that panicked, and
/// repetitions of a [request id](crate::RequestId), are left out. So are timer steps, except in
/// [`with_timers`](Subscription::with_timers).
///
/// A subscriber never slows the replica down, and does not keep it running.
#[non_exhaustive]
pub struct Subscription<S> {
    entries: Arc<Entries>,
    position: u64,
    /// The position is that of a command which this history lacks.
    is_foreign: Arc<AtomicBool>,
    /// The read that finds this out. It is dropped with the last clone.
    check: Option<Arc<Mutex<Pending<()>>>>,
    state: PhantomData<fn() -> S>,
}

/// A [`Subscription`] that also has the [timer steps](crate::State::on_timer), as entries without a
/// command. The state was not always due at such a step.
#[non_exhaustive]
pub struct Steps<S>(Subscription<S>);

/// The next entry, or what completes when there may be one.
type Found<C> = Result<Result<Applied<C>, Pending<()>>, SubscriptionError>;

async fn next<C>(mut find: impl FnMut() -> Found<C>) -> Result<Applied<C>, SubscriptionError> {
    loop {
        let later = match find()? {
            Ok(applied) => return Ok(applied),
            Err(later) => later,
        };
        later.await.map_err(SubscriptionError::Ended)?;
    }
}

fn wait<C>(mut find: impl FnMut() -> Found<C>) -> Result<Applied<C>, SubscriptionError> {
    loop {
        match find()? {
            Ok(applied) => return Ok(applied),
            Err(later) => later.wait().map_err(SubscriptionError::Ended)?,
        }
    }
}

impl<S: Replicated> Subscription<S> {
    pub(crate) fn new(entries: Arc<Entries>, position: u64) -> Subscription<S> {
        Subscription {
            entries,
            position,
            is_foreign: Arc::default(),
            check: None,
            state: PhantomData,
        }
    }

    /// Resumes at a stored position. If that is ahead of the replica, a read shows whether the
    /// replica is behind: it waits for all commands that any replica of this history has applied.
    pub(super) fn resume(log: &Log<S>, position: u64) -> Subscription<S> {
        let entries = log.0.0.entries.clone();
        let mut subscription = Subscription::new(entries.clone(), position);
        if entries.are_kept() && entries.lacks_command(position) {
            let is_foreign = subscription.is_foreign.clone();
            let read = log.read(move |_| {
                is_foreign.store(entries.lacks_command(position), Ordering::Relaxed);
                entries.wake();
            });
            subscription.check = Some(Arc::new(read.into()));
        }
        subscription
    }

    /// The index after which the next entry comes. [`Log::subscribe`](crate::Log::subscribe)
    /// resumes there, at any replica.
    pub fn position(&self) -> u64 {
        self.position
    }

    /// Waits for the next entry. Dropping the future loses none.
    ///
    /// # Errors
    /// [`Lagged`](SubscriptionError::Lagged) if this replica no longer has it, never had it, or has
    /// another history than the position. The position then stays as it is.
    pub async fn next(&mut self) -> Result<Applied<S::Command>, SubscriptionError> {
        next(|| self.find()).await
    }

    /// The blocking form of [`next`](Subscription::next).
    ///
    /// # Errors
    /// As for that.
    pub fn wait(&mut self) -> Result<Applied<S::Command>, SubscriptionError> {
        wait(|| self.find())
    }

    /// The next entry, if it is there already.
    ///
    /// # Errors
    /// As for [`next`](Subscription::next).
    pub fn try_next(&mut self) -> Result<Option<Applied<S::Command>>, SubscriptionError> {
        self.find().map(Result::ok)
    }

    /// Also follows the timer steps, from this position on.
    pub fn with_timers(self) -> Steps<S> {
        Steps(self)
    }

    fn find(&mut self) -> Found<S::Command> {
        loop {
            match self.find_step()? {
                Ok(Applied { command: None, .. }) => {}
                Ok(Applied { index, entry, command: Some(command) }) => {
                    return Ok(Ok(Applied { index, entry, command }));
                }
                Err(later) => return Ok(Err(later)),
            }
        }
    }

    fn find_step(&mut self) -> Found<Option<S::Command>> {
        let (entry, bytes) = match self.entries.after(self.position, &self.is_foreign)? {
            Next::Later(later) => return Ok(Err(later)),
            Next::Entry(execution, bytes) => (execution.entry(), bytes),
        };

        let index = entry.index;
        let decode = || decode_command(&bytes, S::Executor::RETIRED_FIELDS, &mut |_| ());
        let command = (bytes != TIMER_STEP).then(decode).transpose();
        let command = command
            .map_err(|error| SubscriptionError::Undecodable { index, why: error.to_string() })?;
        self.position = index;
        Ok(Ok(Applied { index, entry, command }))
    }
}

impl<S: Replicated> Steps<S> {
    /// As [`Subscription::position`].
    pub fn position(&self) -> u64 {
        self.0.position
    }

    /// Waits for the next command or timer step.
    ///
    /// # Errors
    /// As for [`Subscription::next`].
    pub async fn next(&mut self) -> Result<Applied<Option<S::Command>>, SubscriptionError> {
        next(|| self.0.find_step()).await
    }

    /// The blocking form of [`next`](Steps::next).
    ///
    /// # Errors
    /// As for that.
    pub fn wait(&mut self) -> Result<Applied<Option<S::Command>>, SubscriptionError> {
        wait(|| self.0.find_step())
    }

    /// The next command or timer step, if it is there already.
    ///
    /// # Errors
    /// As for [`next`](Steps::next).
    pub fn try_next(&mut self) -> Result<Option<Applied<Option<S::Command>>>, SubscriptionError> {
        self.0.find_step().map(Result::ok)
    }
}

impl<S> fmt::Debug for Steps<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Steps").field(&self.0).finish()
    }
}

impl<S> Clone for Subscription<S> {
    fn clone(&self) -> Subscription<S> {
        Subscription {
            entries: self.entries.clone(),
            is_foreign: self.is_foreign.clone(),
            check: self.check.clone(),
            ..*self
        }
    }
}

impl<S> fmt::Debug for Subscription<S> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Subscription").field("position", &self.position).finish_non_exhaustive()
    }
}

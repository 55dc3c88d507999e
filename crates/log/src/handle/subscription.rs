//! Follows the commands that a replica applies.

use super::Log;
use crate::apply::entries::{Entries, Label, Next};
use crate::apply::executor::{Executor, Replicated};
use crate::encoding::decode_command;
use crate::request::error::SubscriptionError;
use crate::request::pending::Pending;
use crate::state::Entry;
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
/// repetitions of a [request id](crate::RequestId), are left out.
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

type Found<S> = Result<Applied<<S as Replicated>::Command>, Pending<()>>;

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
        loop {
            let later = match self.find()? {
                Ok(applied) => return Ok(applied),
                Err(later) => later,
            };
            later.await.map_err(SubscriptionError::Ended)?;
        }
    }

    /// The blocking form of [`next`](Subscription::next).
    ///
    /// # Errors
    /// As for that.
    pub fn wait(&mut self) -> Result<Applied<S::Command>, SubscriptionError> {
        loop {
            match self.find()? {
                Ok(applied) => return Ok(applied),
                Err(later) => later.wait().map_err(SubscriptionError::Ended)?,
            }
        }
    }

    /// The next entry, if it is there already.
    ///
    /// # Errors
    /// As for [`next`](Subscription::next).
    pub fn try_next(&mut self) -> Result<Option<Applied<S::Command>>, SubscriptionError> {
        self.find().map(Result::ok)
    }

    fn find(&mut self) -> Result<Found<S>, SubscriptionError> {
        match self.entries.after(self.position, &self.is_foreign)? {
            Next::Later(later) => Ok(Err(later)),
            Next::Entry(Label { index, execution }, bytes) => {
                let command = decode_command(&bytes, S::Executor::RETIRED_FIELDS, &mut |_| ());
                let command = command.map_err(|error| SubscriptionError::Undecodable {
                    index,
                    why: error.to_string(),
                })?;
                self.position = index;
                Ok(Ok(Applied { index, entry: execution.entry(), command }))
            }
        }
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

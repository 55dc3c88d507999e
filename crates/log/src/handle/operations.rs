//! Operating a cluster through a handle: `log.transfer_leadership("b").await?`.

use super::{Log, Replicated};
use crate::operation::{Action, Answer, OperationError, Outcome};
use crate::request::blocking::assert_may_block;
use crate::{Backup, Progress};
use std::future::{Future, IntoFuture};
use std::path::Path;
use std::pin::Pin;
use std::task::{Context, Poll};

impl<S: Replicated> Log<S> {
    /// The members in their order, and then the learners, as this replica sees them. It needs no
    /// majority.
    ///
    /// # Errors
    /// If the replica has ended.
    pub fn members(&self) -> Operation<Vec<Progress>> {
        self.operate(Action::ListMembers, |outcome| {
            if let Outcome::Members(members) = outcome { Some(members) } else { None }
        })
    }

    /// Removes the member of this [name](crate::Location::name), which may be this replica. A
    /// removed replica ends. To add one, let it [join](Log::join).
    ///
    /// # Errors
    /// If there is no such member, it is the only one, the replicas have no data directories, or no
    /// majority answers.
    pub fn remove_member(&self, name: &str) -> Operation<()> {
        self.operate(Action::Remove { name: name.into(), was_member: false }, |_| Some(()))
    }

    /// Makes the member of this [name](crate::Location::name) the leader. Completes when this
    /// replica has applied its election.
    ///
    /// # Errors
    /// If there is no such member, it cannot lead now, or no majority answers.
    pub fn transfer_leadership(&self, name: &str) -> Operation<()> {
        self.operate(Action::Transfer(name.into()), |_| Some(()))
    }

    /// Lets the log return to the ordering that this replica prefers, after the members have
    /// [abandoned](crate::Health::ordering_abandoned) it. Completes when this replica has applied
    /// the switch, and at once if that ordering is not abandoned.
    ///
    /// # Errors
    /// If a member is silent, or prefers another ordering.
    pub fn retry_ordering(&self) -> Operation<()> {
        self.operate(Action::RetryOrdering, |_| Some(()))
    }

    /// Writes a snapshot of all that this replica has applied, which replaces its journals.
    /// Completes when that is durable, with the first slot that is not in it.
    ///
    /// # Errors
    /// If the replica has no data directory, or its disk is full.
    pub fn snapshot(&self) -> Operation<u64> {
        self.operate(Action::Snapshot, |outcome| {
            if let Outcome::Slot(slot) = outcome { Some(slot) } else { None }
        })
    }

    /// Writes a backup with every command that was answered anywhere before this call, while
    /// commands go on. The file appears when it is complete and durable, and may replace an earlier
    /// backup. [`Builder::restore`](crate::Builder::restore) reads it.
    ///
    /// # Errors
    /// If no majority answers, the file cannot be written, or the replica ends first.
    pub fn backup(&self, file: impl AsRef<Path>) -> Operation<Backup> {
        self.operate(Action::BackupTo(file.as_ref().into()), |outcome| {
            if let Outcome::Backup(backup) = outcome { Some(backup) } else { None }
        })
    }

    /// Reads the [certificates](crate::Config::certificates) of this replica again. New connections
    /// use them, and open ones stay.
    ///
    /// # Errors
    /// If the replica does not use TLS, or refuses the new files. The earlier certificates then
    /// stay in use.
    pub fn reload_certificates(&self) -> Operation<()> {
        self.operate(Action::ReloadCertificates, |_| Some(()))
    }

    /// Ends the [hold](crate::Builder::hold_formats) of the cluster for good: no replica can return
    /// to an earlier release afterwards. It succeeds if the formats are final already.
    ///
    /// # Errors
    /// If a member does not answer, or a member or learner runs an earlier release.
    pub fn finalize_formats(&self) -> Operation<()> {
        self.operate(Action::FinalizeFormats, |_| Some(()))
    }

    pub(crate) fn operate<T>(
        &self,
        action: Action,
        extract: fn(Outcome) -> Option<T>,
    ) -> Operation<T> {
        let (sender, receiver) = oneshot::channel();
        self.0.0.settings.control.push((action, sender));
        self.0.0.wake();
        Operation { receiver: Some(Receiver::Blocking(receiver)), extract }
    }
}

/// An operation that is under way: `.await` it in async code, or [`wait`](Operation::wait) for it
/// in a thread. It goes on when this is dropped.
#[must_use = "without the answer it is unknown whether the operation succeeded"]
#[derive(Debug)]
pub struct Operation<T> {
    receiver: Option<Receiver>,
    extract: fn(Outcome) -> Option<T>,
}

#[derive(Debug)]
enum Receiver {
    Blocking(oneshot::Receiver<Answer>),
    Polled(oneshot::AsyncReceiver<Answer>),
}

impl<T> Operation<T> {
    /// Blocks this thread until the operation has ended.
    ///
    /// # Errors
    /// Those of the operation.
    ///
    /// # Panics
    /// If it was polled as a future before, or if it would block a thread that runs a
    /// [`LocalReplica`](crate::LocalReplica).
    pub fn wait(mut self) -> Result<T, OperationError> {
        let Some(Receiver::Blocking(receiver)) = self.receiver.take() else {
            panic!("`wait` was called on an `Operation` that was already polled")
        };
        if !receiver.has_message() && !receiver.is_closed() {
            assert_may_block();
        }
        self.result(receiver.recv().ok())
    }

    fn result(&self, answer: Option<Answer>) -> Result<T, OperationError> {
        let outcome = answer.ok_or(OperationError::Stopped)??;
        Ok((self.extract)(outcome).expect("each action has its own kind of outcome"))
    }
}

impl<T> Future for Operation<T> {
    type Output = Result<T, OperationError>;
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let mut receiver = match self
            .receiver
            .take()
            .expect("an `Operation` is not polled after it has completed")
        {
            Receiver::Blocking(receiver) => receiver.into_future(),
            Receiver::Polled(receiver) => receiver,
        };
        let answer = Pin::new(&mut receiver).poll(context);
        if answer.is_pending() {
            self.receiver = Some(Receiver::Polled(receiver));
        }
        answer.map(|answer| self.result(answer.ok()))
    }
}

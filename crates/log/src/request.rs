//! An answer that is still to come, with a time-out and cancellation. The modules below keep the
//! [open requests](requests) of a program: its handles add them, and its machine answers them.

mod answering;
pub(crate) mod answers;
pub(crate) mod blocking;
pub(crate) mod claim;
pub(crate) mod clock;
pub(crate) mod error;
pub(crate) mod outcome;
pub(crate) mod pending;
pub(crate) mod questions;
pub(crate) mod request_id;
pub(crate) mod requests;
pub(crate) mod retained;
pub(crate) mod service_clock;
pub(crate) mod timer;
pub(crate) mod version;
pub(crate) mod waiters;

use crate::meters::Meters;
use answers::Giver;
use blocking::block_on;
use claim::{Claim, Claimant};
use error::{Error, RequestError};
use futures_timer::Delay;
use pending::{Pending, Sender};
use std::pin::Pin;
use std::task::{Context, Poll, Waker, ready};
use std::time::Duration;

/// Longer time-outs would overflow the clock.
const MAX_TIMEOUT: Duration = Duration::from_secs(10 * 365 * 24 * 60 * 60);

/// An answer that is still to come: `.await` it in async code, or [`wait`](Request::wait) for it in
/// a thread.
///
/// Dropping it cancels the request. The replica hands a request to the log only while it reaches a
/// majority; until then a cancelled command is certainly not executed. If the log stands still for
/// two seconds afterwards, the replica does not send that command again.
#[must_use = "a request is cancelled when it is dropped"]
#[derive(Debug)]
#[non_exhaustive]
pub struct Request<T> {
    source: Source<T>,
    timer: Option<Delay>,
}

#[derive(Debug)]
enum Source<T> {
    Cancellable(Pending<Result<T, RequestError>>),
    Other(Pending<T>),
}

/// Where the answer to a command goes.
pub(crate) enum Reply<T> {
    Plain(Sender<T>),
    Shared(Giver<T>),
    Cancellable(Sender<Result<T, RequestError>>, Claim),
}

impl<T> Reply<T> {
    /// The caller may have stopped waiting.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(crate) fn send(self, outcome: Result<T, RequestError>) {
        match self {
            Reply::Plain(sender) => _ = sender.send(outcome.map_err(RequestError::into_plain)),
            Reply::Shared(giver) => giver.give(outcome.map_err(RequestError::into_plain)),
            Reply::Cancellable(sender, _) => _ = sender.send(Ok(outcome)),
        }
    }

    pub(crate) fn fail(self, error: Error) {
        self.send(Err(error.into()));
    }

    /// Sends an error, and counts it.
    pub(crate) fn reject(self, error: impl Into<RequestError>, meters: &Meters) {
        let error = error.into();
        error.count(meters);
        self.send(Err(error));
    }

    /// Whether a [`Request`] was dropped or has expired. Any other command goes on without a caller.
    pub(crate) fn is_given_up(&self) -> bool {
        matches!(self, Reply::Cancellable(sender, claim) if sender.is_closed() || claim.has_expired())
    }

    #[inline]
    pub(crate) fn claim(&self) -> Option<&Claim> {
        if let Reply::Cancellable(_, claim) = self { Some(claim) } else { None }
    }
}

impl<T> Pending<T> {
    /// Stops waiting after this time, with [`RequestError::Unknown`]. A command goes on; a read that
    /// has not begun does not run.
    pub fn timeout(self, timeout: Duration) -> Request<T> {
        Request { source: Source::Other(self), timer: None }.timeout(timeout)
    }
}

impl<T> Request<T> {
    pub(crate) fn new() -> (Reply<T>, Request<T>) {
        let (sender, claim, pending) = Pending::claimed();
        (
            Reply::Cancellable(sender, claim),
            Request { source: Source::Cancellable(pending), timer: None },
        )
    }

    /// Sets a deadline, this long from now. When it has passed, the result is that of
    /// [`cancel`](Request::cancel).
    pub fn timeout(mut self, timeout: Duration) -> Request<T> {
        let timeout = timeout.min(MAX_TIMEOUT);
        self.claim().inspect(|claim| claim.expire_after(timeout));
        self.timer = Some(Delay::new(timeout));
        self
    }

    /// Gives up at once. Returns the answer if it has come.
    ///
    /// # Errors
    /// [`Cancelled`](RequestError::Cancelled) if the log never got the command, and
    /// [`Unknown`](RequestError::Unknown) if it did.
    pub fn cancel(mut self) -> Result<T, RequestError> {
        match self.peek() {
            Poll::Ready(outcome) => outcome,
            Poll::Pending => Err(self.withdraw()),
        }
    }

    /// Blocks this thread until the answer is there, or the deadline has passed.
    ///
    /// # Errors
    /// Those of the request.
    ///
    /// # Panics
    /// If it would block a thread that runs a [`LocalReplica`](crate::LocalReplica).
    pub fn wait(mut self) -> Result<T, RequestError> {
        block_on(|context| Pin::new(&mut self).poll(context))
    }

    /// The answer, if it has come. Nothing is woken when it does.
    pub(crate) fn peek(&mut self) -> Poll<Result<T, RequestError>> {
        self.poll_answer(&mut Context::from_waker(Waker::noop()))
    }

    fn poll_answer(&mut self, context: &mut Context<'_>) -> Poll<Result<T, RequestError>> {
        Poll::Ready(match &mut self.source {
            Source::Cancellable(pending) => ready!(Pin::new(pending).poll(context))?,
            Source::Other(pending) => Ok(ready!(Pin::new(pending).poll(context))?),
        })
    }

    fn claim(&self) -> Option<&Claim> {
        match &self.source {
            Source::Cancellable(pending) => pending.claim(),
            Source::Other(pending) => pending.claim(),
        }
    }

    fn withdraw(&self) -> RequestError {
        let is_withdrawn = self.claim().is_some_and(|claim| claim.take(Claimant::Caller));
        match self.source {
            Source::Cancellable(_) if is_withdrawn => RequestError::Cancelled,
            _ => RequestError::Unknown,
        }
    }
}

impl<T> Future for Request<T> {
    type Output = Result<T, RequestError>;
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let answer = self.poll_answer(context);
        let is_late = answer.is_pending()
            && self.timer.as_mut().is_some_and(|timer| Pin::new(timer).poll(context).is_ready());
        if is_late { Poll::Ready(Err(self.withdraw())) } else { answer }
    }
}

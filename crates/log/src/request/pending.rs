//! An answer that is still to come.

use super::answers::Taker;
use super::blocking::{assert_may_block, block_on};
use super::claim::{Claim, Interest};
use crate::Error;
use std::future::{Future, IntoFuture};
use std::pin::Pin;
use std::task::{Context, Poll};

/// An answer that is still to come: `.await` it in async code, or [`wait`](Pending::wait) for it in
/// a thread. A command goes on when this is dropped; a read that has not begun does not run.
#[must_use = "without the answer it is unknown whether the request succeeded"]
#[derive(Debug)]
pub struct Pending<T>(State<T>, Option<Interest>);

#[derive(Debug)]
enum State<T> {
    Asked(oneshot::Receiver<Result<T, Error>>),
    Polled(oneshot::AsyncReceiver<Result<T, Error>>),
    Shared(Taker<T>),
    Known(Result<T, Error>),
    Taken,
}

/// Gives the answer.
pub(crate) type Sender<T> = oneshot::Sender<Result<T, Error>>;

impl<T> Pending<T> {
    pub(crate) fn new() -> (Sender<T>, Pending<T>) {
        let (sender, receiver) = oneshot::channel();
        (sender, Pending(State::Asked(receiver), None))
    }

    #[inline]
    pub(crate) fn shared(taker: Taker<T>) -> Pending<T> {
        Pending(State::Shared(taker), None)
    }

    /// For a request that is given up when nobody waits for it.
    pub(crate) fn claimed() -> (Sender<T>, Claim, Pending<T>) {
        let (sender, Pending(state, _)) = Pending::new();
        let claim = Claim::default();
        (sender, claim.clone(), Pending(state, Some(Interest(claim))))
    }

    pub(crate) fn claim(&self) -> Option<&Claim> {
        self.1.as_ref().map(|interest| &interest.0)
    }

    pub(crate) fn known(answer: Result<T, Error>) -> Pending<T> {
        Pending(State::Known(answer), None)
    }

    /// Blocks this thread until the answer is there.
    ///
    /// # Errors
    /// Those of the request.
    ///
    /// # Panics
    /// If it would block a thread that runs a [`LocalReplica`](crate::LocalReplica). It may also
    /// panic if it was polled as a future before.
    pub fn wait(self) -> Result<T, Error> {
        match self.0 {
            State::Asked(receiver) => {
                if !receiver.has_message() && !receiver.is_closed() {
                    assert_may_block();
                }
                receiver.recv().unwrap_or(Err(Error::Unknown))
            }
            State::Shared(mut taker) => block_on(|context| taker.poll(context)),
            State::Known(answer) => answer,
            State::Polled(_) | State::Taken => {
                panic!("`wait` was called on a `Pending` that was already polled")
            }
        }
    }
}

/// No answer is ever pinned.
impl<T> Unpin for Pending<T> {}

impl<T> Future for Pending<T> {
    type Output = Result<T, Error>;
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        if let State::Shared(taker) = &mut self.0 {
            return taker.poll(context);
        }

        let mut receiver = match std::mem::replace(&mut self.0, State::Taken) {
            State::Asked(receiver) => receiver.into_future(),
            State::Polled(receiver) => receiver,
            State::Known(answer) => return Poll::Ready(answer),
            State::Shared(_) | State::Taken => {
                panic!("a `Pending` was polled after it had completed")
            }
        };
        let answer = Pin::new(&mut receiver)
            .poll(context)
            .map(|answer| answer.unwrap_or(Err(Error::Unknown)));
        if answer.is_pending() {
            self.0 = State::Polled(receiver);
        }
        answer
    }
}

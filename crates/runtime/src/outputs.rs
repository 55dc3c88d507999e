//! A reader of a stream of outputs, for example of `raft.outputs(|raft| &raft.applied)`.

use heardof_log::{Error, Pending};
use std::collections::VecDeque;
use std::sync::{Mutex, PoisonError};

/// How many elements a reader copies at once.
pub(crate) const ELEMENTS_PER_FETCH: usize = 256;

/// Asks the process for the next elements from an index on. Completes when there is one.
type Fetch<T> = Box<dyn Fn(usize) -> Pending<Vec<T>> + Send + Sync>;

/// A reader of a stream: see [`Runtime::outputs`](crate::Runtime::outputs). The algorithm retains
/// the stream, so a reader may be arbitrarily slow.
pub struct Outputs<T> {
    fetch: Fetch<T>,
    /// The index of the next element, and the elements from there on that were copied.
    index: usize,
    fetched: VecDeque<T>,
    /// The fetch of a `next` that was dropped. If each call began its own, one that always loses a
    /// `select!` would never complete. The mutex only keeps this type `Sync`.
    fetching: Mutex<Option<Pending<Vec<T>>>>,
}

impl<T> std::fmt::Debug for Outputs<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Outputs(from {})", self.index)
    }
}

impl<T> Outputs<T> {
    pub(crate) fn new(fetch: Fetch<T>) -> Outputs<T> {
        Outputs { fetch, index: 0, fetched: VecDeque::new(), fetching: Mutex::default() }
    }

    /// Continues at this index.
    #[must_use]
    pub fn from(self, index: usize) -> Outputs<T> {
        Outputs { index, ..Outputs::new(self.fetch) }
    }

    /// The next element and its index. Dropping the future loses nothing.
    ///
    /// # Errors
    /// If the process has ended.
    pub async fn next(&mut self) -> Result<(usize, T), Error> {
        if self.fetched.is_empty() {
            let fetching = self.fetching.get_mut().unwrap_or_else(PoisonError::into_inner);
            let fetched = fetching.get_or_insert_with(|| (self.fetch)(self.index)).await;
            *fetching = None;
            self.fetched = fetched?.into();
        }
        Ok(self.pop())
    }

    /// Like [`next`](Outputs::next), but blocks this thread.
    ///
    /// # Errors
    /// If the process has ended.
    pub fn wait(&mut self) -> Result<(usize, T), Error> {
        if self.fetched.is_empty() {
            self.fetching = Mutex::default();
            self.fetched = (self.fetch)(self.index).wait()?.into();
        }
        Ok(self.pop())
    }

    fn pop(&mut self) -> (usize, T) {
        self.index += 1;
        (
            self.index - 1,
            self.fetched.pop_front().expect("a fetch completes with at least one element"),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_log::internal::channel;
    use std::task::{Context, Poll, Waker};

    #[test]
    fn dropped_calls_share_one_fetch() {
        let (jobs, process) = std::sync::mpsc::channel();
        let mut outputs = Outputs::new(Box::new(move |_| {
            let (sender, pending) = channel();
            jobs.send(sender).expect("the test has the receiver");
            pending
        }));
        let mut poll_once =
            || std::pin::pin!(outputs.next()).poll(&mut Context::from_waker(Waker::noop()));

        assert_eq!([poll_once(), poll_once()], [Poll::Pending, Poll::Pending]);
        assert_eq!(
            process.try_iter().map(|fetch| fetch.send(Ok(vec![7])).is_ok()).collect::<Vec<_>>(),
            [true]
        );
        assert_eq!([poll_once(), poll_once()], [Poll::Ready(Ok((0, 7))), Poll::Pending]);
    }
}

//! A reader of a stream of outputs, for example of `raft.outputs(|raft| &raft.applied)`.

use heardof_log::{Error, Pending};
use std::collections::VecDeque;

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
}

impl<T> std::fmt::Debug for Outputs<T> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Outputs(from {})", self.index)
    }
}

impl<T> Outputs<T> {
    pub(crate) fn new(fetch: Fetch<T>) -> Outputs<T> {
        Outputs { fetch, index: 0, fetched: VecDeque::new() }
    }

    /// Continues at this index.
    #[must_use]
    pub fn from(self, index: usize) -> Outputs<T> {
        Outputs { index, fetched: VecDeque::new(), ..self }
    }

    /// The next element and its index. Dropping the future loses nothing.
    ///
    /// # Errors
    /// If the process has ended.
    pub async fn next(&mut self) -> Result<(usize, T), Error> {
        if self.fetched.is_empty() {
            self.fetched = (self.fetch)(self.index).await?.into();
        }
        Ok(self.pop())
    }

    /// Like [`next`](Outputs::next), but blocks this thread.
    ///
    /// # Errors
    /// If the process has ended.
    pub fn wait(&mut self) -> Result<(usize, T), Error> {
        if self.fetched.is_empty() {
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

//! The callers that wait for one event: `waiters.add().await` completes at `waiters.wake(Ok(()))`.

use super::pending::{Pending, Sender};
use crate::Error;

/// Callers that wait. Its memory is proportional to the most that have waited at once, however
/// many have given up.
#[derive(Debug, Default)]
#[non_exhaustive]
pub struct Waiters(Vec<Sender<()>>);

impl Waiters {
    /// Completes at the next [`wake`](Waiters::wake).
    pub fn add(&mut self) -> Pending<()> {
        if self.0.len() == self.0.capacity() {
            self.0.retain(|sender| !sender.is_closed());
            // Half of the places are free afterwards, so a call takes constant time on average.
            self.0.reserve(self.0.len());
        }

        let (sender, pending) = Pending::new();
        self.0.push(sender);
        pending
    }

    /// Gives all callers this outcome.
    #[inline]
    pub fn wake(&mut self, outcome: Result<(), &Error>) {
        for sender in self.0.drain(..) {
            // The caller may have given up.
            let _ = sender.send(outcome.map_err(Error::clone));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn callers_that_give_up_leave_nothing_behind() {
        let mut waiters = Waiters::default();
        let patient: Vec<_> = (0..15).map(|_| waiters.add()).collect();
        (0..10_000).for_each(|_| drop(waiters.add()));
        assert!((30..=64).contains(&waiters.0.capacity()));

        waiters.wake(Ok(()));
        assert!(patient.into_iter().all(|pending| pending.wait() == Ok(())));
    }
}

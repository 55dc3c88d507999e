//! The memory that the bodies of all clients take together. For example, of 300 requests that each
//! announce 1 MiB, 256 are read at once.
//!
//! Small bodies do not count, because the number of connections bounds them.

use std::collections::VecDeque;
use std::sync::{Arc, Weak};

/// The limit on the requests that are being read, and that on the answers that are not yet sent.
const MAX_BYTES: usize = 256 << 20;
const SMALL_BYTES: usize = 16 << 10;

/// A body counts until this is dropped.
pub(super) struct Share {
    _alive: Option<Arc<()>>,
}

/// The large bodies in one direction, oldest first.
pub(super) struct Bodies<Owner>(VecDeque<(Owner, usize, Weak<()>)>);

impl<Owner> Bodies<Owner> {
    pub(super) fn new() -> Self {
        Bodies(VecDeque::new())
    }

    /// For a request, which can be refused. A single one always fits.
    pub(super) fn admit(&mut self, owner: Owner, bytes: usize) -> Option<Share> {
        (!self.is_too_much(bytes)).then(|| self.add(owner, bytes))
    }

    /// For an answer, which exists already. Calls `close` for the oldest others until it fits.
    pub(super) fn displace(
        &mut self,
        owner: Owner,
        bytes: usize,
        mut close: impl FnMut(Owner),
    ) -> Share {
        while self.is_too_much(bytes)
            && let Some((oldest, ..)) = self.0.pop_front()
        {
            close(oldest);
        }
        self.add(owner, bytes)
    }

    fn is_too_much(&mut self, bytes: usize) -> bool {
        if bytes <= SMALL_BYTES {
            return false;
        }
        self.0.retain(|(.., alive)| alive.strong_count() > 0);
        let total = self.0.iter().map(|body| body.1).fold(bytes, usize::saturating_add);
        total > MAX_BYTES && !self.0.is_empty()
    }

    fn add(&mut self, owner: Owner, bytes: usize) -> Share {
        let alive = (bytes > SMALL_BYTES).then(Arc::default);
        self.0.extend(alive.as_ref().map(|alive| (owner, bytes, Arc::downgrade(alive))));
        Share { _alive: alive }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_request_is_refused_until_another_one_ends() {
        let mut requests = Bodies::new();
        let first = requests.admit(0, MAX_BYTES + 1).expect("it is the only one");
        assert!(requests.admit(1, SMALL_BYTES + 1).is_none());
        assert!(requests.admit(2, SMALL_BYTES).is_some());

        drop(first);
        let halves = [3, 4, 5].map(|owner| requests.admit(owner, MAX_BYTES / 2));
        assert_eq!(halves.map(|share| share.is_some()), [true, true, false]);
    }

    #[test]
    fn an_answer_displaces_the_oldest_ones_that_are_still_unread() {
        let (mut answers, mut closed) = (Bodies::new(), vec![]);
        let mut send = |owner| answers.displace(owner, MAX_BYTES / 2, |it| closed.push(it));

        drop(send(0));
        let _unread = [1, 2, 3].map(send);
        assert_eq!(closed, [1]);
    }
}

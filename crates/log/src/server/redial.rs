//! When the link to a member is given up, so that the next one looks its name up again. For example,
//! its IP address has passed to a process that accepts connections and never answers.

use crate::injected_bug::{Bug, injected};
use heardof_node::lineage::SILENT;

/// The wait doubles so often while links stay silent, because the member may only be slow.
const MAX_DOUBLINGS: u32 = 4;

#[derive(Default)]
pub(super) struct Redial {
    link: Link,
    doublings: u32,
}

#[derive(Default)]
enum Link {
    /// The member has answered on it, or there is none.
    #[default]
    Settled,
    /// It was opened at this time.
    Unanswered(u64),
    /// The member is known to be elsewhere.
    Outdated,
}

impl Redial {
    pub(super) fn note_call(&mut self, now: u64) {
        self.link = Link::Unanswered(now);
    }

    pub(super) fn note_member(&mut self) {
        *self = Redial::default();
    }

    /// A replica of another cluster has answered.
    pub(super) fn note_stranger(&mut self) {
        self.doublings = 0;
    }

    pub(super) fn note_move(&mut self) {
        *self = Redial { link: Link::Outdated, doublings: 0 };
    }

    /// Whether to end the link now. Slow turns and transfers explain a silence of `excused`.
    pub(super) fn take_due(&mut self, now: u64, excused: u64) -> bool {
        match self.link {
            _ if injected(Bug::WrongCalleeKept) => return false,
            Link::Unanswered(since) if (now - since).saturating_sub(excused) > self.timeout() => {
                self.doublings = MAX_DOUBLINGS.min(self.doublings + 1)
            }
            Link::Outdated => {}
            Link::Unanswered(_) | Link::Settled => return false,
        }

        self.link = Link::Settled;
        true
    }

    fn timeout(&self) -> u64 {
        SILENT << self.doublings
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_link_without_the_member_is_given_up() {
        let mut redial = Redial::default();
        for timeout in [1, 2, 4, 8, 16, 16].map(|factor| factor * SILENT) {
            redial.note_call(10);
            assert!(!redial.take_due(15 + timeout, 5));
            assert!(redial.take_due(16 + timeout, 5));
        }

        redial.note_call(10);
        redial.note_member();
        assert!(!redial.take_due(100 * SILENT, 0));

        redial.note_move();
        assert!(redial.take_due(100 * SILENT, 0));
    }
}

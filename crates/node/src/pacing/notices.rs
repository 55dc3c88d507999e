//! The rounds in which each peer has said that it sends nothing to this process.
//!
//! A notice speaks only of its own round. For example, p0 sends a message in round 4 and a notice in
//! round 5. If the notice arrives first, the message is still under way.

use heardof_core::Pid;

#[derive(Debug)]
pub(crate) struct Notices(Vec<Window>);

/// The last notice of a peer, and those of the rounds just before it. An older one is forgotten, and
/// its round then waits for the deadline.
#[derive(Clone, Copy, Debug, Default)]
struct Window {
    last: u64,
    /// Bit k is set if round `last - k` has a notice.
    rounds: u128,
}

impl Notices {
    pub(super) fn new(n: usize) -> Notices {
        Notices(vec![Window::default(); n])
    }

    #[inline]
    pub(crate) fn insert(&mut self, q: Pid, round: u64) {
        let window = &mut self.0[q.index()];
        if round > window.last {
            window.rounds = window.rounds.unbounded_shl(distance(window.last, round));
            window.last = round;
        }
        window.rounds |= 1_u128.unbounded_shl(distance(round, window.last));
    }

    /// Whether `q` sends nothing in this round.
    #[inline]
    pub(crate) fn is_silent(&self, q: Pid, round: u64) -> bool {
        let Window { last, rounds } = self.0[q.index()];
        round <= last && rounds.unbounded_shr(distance(round, last)) & 1 == 1
    }

    /// Whether `q` is silent in this round, or in a later one. Its message may still be under way
    /// then, so this serves only algorithms for which any message may be lost.
    #[inline]
    pub(crate) fn has_passed(&self, q: Pid, round: u64) -> bool {
        let Window { last, rounds } = self.0[q.index()];
        round <= last && rounds != 0
    }
}

fn distance(earlier: u64, later: u64) -> u32 {
    u32::try_from(later - earlier).unwrap_or(u32::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_notice_counts_for_its_round_in_any_order() {
        let q = Pid::new(0);
        let mut notices = Notices::new(1);
        assert!(!notices.is_silent(q, 0) && !notices.has_passed(q, 0));

        [5, 2, 0, 7].into_iter().for_each(|round| notices.insert(q, round));
        let silent =
            |notices: &Notices| Vec::from_iter((0..200).filter(|r| notices.is_silent(q, *r)));
        assert_eq!(silent(&notices), [0, 2, 5, 7]);
        assert!(notices.has_passed(q, 6) && !notices.has_passed(q, 8));

        [130, 1].into_iter().for_each(|round| notices.insert(q, round));
        assert_eq!(silent(&notices), [5, 7, 130]);
        notices.insert(q, u64::MAX);
        assert!(silent(&notices).is_empty());
    }
}

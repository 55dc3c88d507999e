//! Messages of later phases, kept until their phase is entered. Those of the same phase are in
//! their mailboxes already.
//!
//! Each sender has a quota per instance and one for the whole node, so it can neither exhaust the
//! memory nor evict other senders' messages. Above the quota, its message of the highest round is
//! dropped: the nearest rounds are needed first, and later messages can be requested again.

mod unjoined;

pub(crate) use unjoined::Unjoined;

use crate::limits::{EARLY_BYTES, EARLY_BYTES_PER_SENDER, EARLY_PER_SENDER};
use heardof_core::Pid;
use std::collections::BTreeMap;

/// The approximate overhead of a stored message, in bytes.
const AROUND: usize = 64;

/// [`EARLY_PER_SENDER`] for a long-lived instance.
const BACKLOG: usize = 1 << 14;

/// The memory that each sender's early messages take in all instances of a node.
#[derive(Debug)]
pub(crate) struct Kept {
    /// In bytes, by sender.
    of: Vec<usize>,
    share: usize,
    /// The limit of one sender in one instance.
    per_instance: usize,
    /// The same in messages.
    messages: usize,
    /// `None` unless the node [keeps](crate::Node::keep_unjoined_messages) such messages.
    pub(crate) unjoined: Option<Unjoined>,
}

impl Kept {
    /// An empty account for n senders.
    pub(crate) fn new(n: usize) -> Kept {
        Kept {
            of: vec![0; n],
            share: (EARLY_BYTES / n).max(EARLY_BYTES_PER_SENDER),
            per_instance: EARLY_BYTES_PER_SENDER,
            messages: EARLY_PER_SENDER,
            unjoined: None,
        }
    }

    /// Raises the limits so that a message of this length fits.
    pub(crate) fn allow(&mut self, bytes: usize) {
        (self.share, self.per_instance) = (self.share.max(bytes + AROUND), bytes);
    }

    /// Keeps the messages of the many phases that overtake a large message.
    pub(crate) fn allow_backlog(&mut self) {
        self.messages = BACKLOG;
    }

    /// In bytes, of all senders.
    pub(crate) fn total(&self) -> usize {
        self.of.iter().sum::<usize>() + self.unjoined.as_ref().map_or(0, Unjoined::total)
    }

    fn give_back(&mut self, from: Pid, payload: &[u8]) {
        self.of[from.index()] -= payload.len() + AROUND;
    }
}

#[derive(Debug, Default)]
pub(crate) struct Early {
    /// Payloads by sender and round.
    shares: BTreeMap<Pid, BTreeMap<u64, Vec<u8>>>,
}

impl Early {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.shares.is_empty()
    }

    /// Stores a message. Returns how many messages were dropped, possibly including this one. A
    /// second message of the same sender and round is ignored.
    pub(crate) fn insert(&mut self, from: Pid, round: u64, payload: &[u8], kept: &mut Kept) -> u64 {
        let share = self.shares.entry(from).or_default();
        share.entry(round).or_insert_with(|| {
            kept.of[from.index()] += payload.len() + AROUND;
            payload.to_vec()
        });
        let mut dropped = 0;
        while share.len() > kept.messages
            || kept.of[from.index()] > kept.share
            || kept.of[from.index()] > kept.per_instance
                && share.values().map(Vec::len).sum::<usize>() > kept.per_instance
        {
            // Stop when this instance has nothing left to drop: messages of other instances are
            // never evicted.
            let Some((_, payload)) = share.pop_last() else { break };
            kept.give_back(from, &payload);
            dropped += 1;
        }
        dropped
    }

    /// Takes the messages of rounds below `end`, in the order of process ids, then rounds.
    pub(crate) fn take(&mut self, end: u64, kept: &mut Kept) -> Vec<(Pid, u64, Vec<u8>)> {
        let mut taken = vec![];
        for (from, share) in &mut self.shares {
            let later = share.split_off(&end);
            let due = std::mem::replace(share, later);
            taken.extend(due.into_iter().map(|(round, payload)| (*from, round, payload)));
        }
        self.shares.retain(|_, share| !share.is_empty());
        taken.iter().for_each(|(from, _, payload)| kept.give_back(*from, payload));
        taken
    }

    /// Drops all messages and releases their quota.
    pub(crate) fn drop_all(self, kept: &mut Kept) {
        for (from, share) in self.shares {
            share.values().for_each(|payload| kept.give_back(from, payload));
        }
    }

    /// The sender and round of each stored message.
    pub(crate) fn senders(&self) -> impl Iterator<Item = (Pid, u64)> {
        self.shares.iter().flat_map(|(from, share)| share.keys().map(|round| (*from, *round)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_share_drops_the_farthest_round_and_nobody_elses() {
        let (p, q, kept) = (Pid::new(1), Pid::new(2), &mut Kept::new(3));
        let mut early = Early::default();
        assert_eq!(early.insert(q, 3, b"q", kept), 0);
        for round in (1..=EARLY_PER_SENDER as u64).rev() {
            assert_eq!(early.insert(p, 10 + round, &[round as u8], kept), 0);
        }
        assert_eq!(early.insert(p, 99, b"far", kept), 1, "the new one is the farthest");
        assert_eq!(early.insert(p, 9, b"near", kept), 1, "the farthest gives way");
        let farthest = early.take(u64::MAX, kept).into_iter().map(|(_, round, _)| round).max();
        assert_eq!(farthest, Some(10 + EARLY_PER_SENDER as u64 - 1), "it was dropped");
        let mut early = Early::default();
        early.insert(q, 3, b"q", kept);
        assert_eq!(early.insert(p, 3, &vec![0; EARLY_BYTES_PER_SENDER], kept), 0);
        assert_eq!(early.insert(p, 2, b"one byte too many", kept), 1);
        assert_eq!(early.take(3, kept), [(p, 2, b"one byte too many".to_vec())]);
        assert_eq!(early.take(4, kept), [(q, 3, b"q".to_vec())]);
        assert_eq!(kept.total(), 0);
    }

    #[test]
    fn the_first_message_of_a_round_stays() {
        let (p, kept) = (Pid::new(1), &mut Kept::new(2));
        let mut early = Early::default();
        early.insert(p, 2, b"old", kept);
        early.insert(p, 3, b"first", kept);
        early.insert(p, 3, b"second", kept);
        early.insert(p, 4, b"later", kept);
        assert_eq!(early.take(4, kept), [(p, 2, b"old".to_vec()), (p, 3, b"first".to_vec())]);
        assert_eq!(early.senders().collect::<Vec<_>>(), [(p, 4)]);
    }

    #[test]
    fn all_instances_together_keep_no_more_than_a_node_may() {
        let (p, q, kept) = (Pid::new(0), Pid::new(1), &mut Kept::new(2));
        let payload = vec![0; 60_000];
        let mut instances: Vec<Early> = (0..1000).map(|_| Early::default()).collect();
        let dropped: u64 =
            instances.iter_mut().map(|early| early.insert(p, 7, &payload, kept)).sum();
        let fit = EARLY_BYTES / 2 / (payload.len() + AROUND);
        assert_eq!((1000 - dropped, kept.total()), (fit as u64, fit * (payload.len() + AROUND)));
        assert_eq!(
            instances[999].insert(q, 7, &payload, kept),
            0,
            "another sender has its own share"
        );
        assert_eq!(instances[0].insert(p, 5, &payload, kept), 1);
        assert_eq!(instances[0].take(6, kept), [(p, 5, payload.clone())], "the nearer round stays");
        instances.into_iter().for_each(|early| early.drop_all(kept));
        assert_eq!(kept.total(), 0);
    }
}

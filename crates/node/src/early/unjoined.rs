//! Sections of instances that the application has not entered yet. For example, the proposal for
//! height 8 arrives while the application still applies block 7.
//!
//! Each sender has its own share, so it can neither exhaust the memory nor evict the sections of
//! others. A full share drops the instance that it has held longest. The application may never enter
//! that one, and the peers have probably decided it, so that they answer with the decision.

use crate::InstanceId;
use crate::limits::{UNJOINED_BYTES, UNJOINED_INSTANCES, UNJOINED_SECTIONS};
use crate::wire::{Section, SectionKind};
use heardof_core::Pid;
use std::collections::BTreeMap;

/// A copy of a section.
#[derive(PartialEq, Eq, Debug)]
pub(crate) struct Stored {
    pub(crate) from: Pid,
    kind: SectionKind,
    round: u64,
    payload: Box<[u8]>,
}

impl Stored {
    pub(crate) fn section(&self, instance: InstanceId) -> Section<'_> {
        Section { kind: self.kind, instance, count: 1, round: self.round, payload: &self.payload }
    }
}

/// The sections of one sender in one instance.
#[derive(Debug)]
struct Held {
    /// Its key in [`Share::arrivals`].
    arrival: u64,
    sections: Vec<Stored>,
    bytes: usize,
}

/// The sections of one sender.
#[derive(Debug, Default)]
struct Share {
    instances: BTreeMap<InstanceId, Held>,
    /// The same instances, in the order of their first sections.
    arrivals: BTreeMap<u64, InstanceId>,
    bytes: usize,
}

impl Share {
    fn entry(&mut self, instance: InstanceId) -> &mut Held {
        self.instances.entry(instance).or_insert_with(|| {
            let arrival = self.arrivals.last_key_value().map_or(0, |(last, _)| last + 1);
            self.arrivals.insert(arrival, instance);
            Held { arrival, sections: vec![], bytes: 0 }
        })
    }

    fn remove(&mut self, instance: InstanceId) -> Vec<Stored> {
        let Some(held) = self.instances.remove(&instance) else { return vec![] };
        self.arrivals.remove(&held.arrival);
        self.bytes -= held.bytes;
        held.sections
    }

    /// Drops the oldest instances other than `spared` until the rest fits. Returns the number of
    /// their sections.
    fn shrink(&mut self, spared: InstanceId) -> usize {
        let mut dropped = 0;
        while (self.bytes > UNJOINED_BYTES || self.instances.len() > UNJOINED_INSTANCES)
            && let Some(oldest) = self.arrivals.values().copied().find(|other| *other != spared)
        {
            dropped += self.remove(oldest).len();
        }
        dropped
    }
}

#[derive(Debug)]
pub(crate) struct Unjoined {
    /// By sender.
    shares: Vec<Share>,
}

impl Unjoined {
    pub(crate) fn new(n: usize) -> Unjoined {
        Unjoined { shares: (0..n).map(|_| Share::default()).collect() }
    }

    /// Stores a section for `instance`, unless it repeats the kind and round of an earlier one.
    /// Returns how many sections were dropped, possibly including this one.
    pub(crate) fn insert(&mut self, from: Pid, instance: InstanceId, section: &Section<'_>) -> u64 {
        let Section { kind, round, payload, .. } = *section;
        let bytes = payload.len() + size_of::<Stored>();
        if bytes > UNJOINED_BYTES {
            return 1;
        }

        let share = &mut self.shares[from.index()];
        let held = share.entry(instance);
        if held.sections.iter().any(|stored| (stored.kind, stored.round) == (kind, round)) {
            return 0;
        }
        if held.sections.len() == UNJOINED_SECTIONS || held.bytes + bytes > UNJOINED_BYTES {
            return 1;
        }

        held.sections.push(Stored { from, kind, round, payload: payload.into() });
        held.bytes += bytes;
        share.bytes += bytes;
        share.shrink(instance) as u64
    }

    /// Takes the sections of an instance, in the order of rounds. Messages come first, so that no
    /// announcement of a later round ends theirs before they are heard.
    pub(crate) fn take(&mut self, instance: InstanceId) -> Vec<Stored> {
        let mut taken: Vec<Stored> =
            self.shares.iter_mut().flat_map(|share| share.remove(instance)).collect();
        taken.sort_by_key(|stored| (stored.kind != SectionKind::Message, stored.round));
        taken
    }

    /// In bytes, of all senders.
    pub(crate) fn total(&self) -> usize {
        self.shares.iter().map(|share| share.bytes).sum()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use SectionKind::{Ask, Message};

    fn section(kind: SectionKind, round: u64, payload: &[u8]) -> Section<'_> {
        Section { kind, instance: 0, count: 1, round, payload }
    }

    fn taken(unjoined: &mut Unjoined, instance: InstanceId) -> Vec<(usize, SectionKind, u64)> {
        let summary = |stored: &Stored| (stored.from.index(), stored.kind, stored.round);
        unjoined.take(instance).iter().map(summary).collect()
    }

    #[test]
    fn messages_come_first_and_repetitions_take_no_room() {
        let mut unjoined = Unjoined::new(2);
        for _ in 0..2 * UNJOINED_SECTIONS {
            for (from, kind, round) in [(0, Ask, 0), (0, Message, 2), (1, Message, 1)] {
                assert_eq!(unjoined.insert(Pid::new(from), 7, &section(kind, round, b"")), 0);
            }
        }
        assert_eq!(taken(&mut unjoined, 7), [(1, Message, 1), (0, Message, 2), (0, Ask, 0)]);
        assert_eq!((taken(&mut unjoined, 7), unjoined.total()), (vec![], 0));
    }

    #[test]
    fn a_sender_with_too_many_instances_loses_its_oldest_and_no_other_sender_loses_any() {
        let mut unjoined = Unjoined::new(2);
        let last = UNJOINED_INSTANCES as u64;
        unjoined.insert(Pid::new(1), last, &section(Message, 0, b"correct"));

        let flood = |k| unjoined.insert(Pid::new(0), k, &section(Message, 0, b"flood"));
        assert_eq!((0..=last).rev().map(flood).sum::<u64>(), 1);
        assert_eq!(taken(&mut unjoined, last), [(1, Message, 0)]);
        assert_eq!(taken(&mut unjoined, last - 1), [(0, Message, 0)]);
    }

    #[test]
    fn an_instance_holds_a_limited_number_of_sections() {
        let mut unjoined = Unjoined::new(1);
        let insert = |round| unjoined.insert(Pid::new(0), 7, &section(Ask, round, b""));
        assert_eq!((0..UNJOINED_SECTIONS as u64 + 3).map(insert).sum::<u64>(), 3);
        assert_eq!(unjoined.take(7).len(), UNJOINED_SECTIONS);
    }

    #[test]
    fn a_share_holds_a_limited_number_of_bytes() {
        let mut unjoined = Unjoined::new(1);
        let whole = vec![0; UNJOINED_BYTES];
        let half = &whole[..UNJOINED_BYTES / 2];
        let mut insert = |instance, round, payload| {
            unjoined.insert(Pid::new(0), instance, &section(Message, round, payload))
        };

        assert_eq!(insert(1, 0, &[][..]) + insert(2, 0, half), 0);
        assert_eq!(insert(3, 0, &whole), 1, "it could never fit");
        assert_eq!(insert(2, 1, half), 1, "the earlier section of the instance stays");
        assert_eq!(insert(1, 1, half), 1, "the other instance gives way, although it is newer");
        assert_eq!([1, 2, 3].map(|instance| unjoined.take(instance).len()), [2, 0, 0]);
        assert_eq!(unjoined.total(), 0);
    }
}

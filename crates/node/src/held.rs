//! Sections that have arrived but do not count as received yet, for example a vote whose block is
//! still under way. Each sender has limits of its own.

use crate::InstanceId;
use crate::wire::{Section, SectionKind};
use heardof_core::Pid;

/// How many sections of one sender are held.
pub(crate) const HELD_PER_SENDER: usize = 256;

/// A sender's further sections are refused while so many of its bytes are held.
const HELD_BYTES_PER_SENDER: usize = 64 << 20;

/// A section for one instance, with its sender.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct OwnedSection {
    pub(crate) from: Pid,
    kind: SectionKind,
    instance: InstanceId,
    round: u64,
    payload: Vec<u8>,
}

impl OwnedSection {
    pub(crate) fn section(&self) -> Section<'_> {
        let OwnedSection { kind, instance, round, .. } = *self;
        Section { kind, instance, count: 1, round, payload: &self.payload }
    }
}

#[derive(Debug)]
struct Item<T> {
    section: OwnedSection,
    due_at: u64,
    reason: T,
}

/// Sections, each with a time at which it is due and a reason why it waits.
#[derive(Debug)]
pub(crate) struct Held<T> {
    /// By sender, in the order of arrival.
    items: Vec<Vec<Item<T>>>,
    due_at: u64,
}

impl<T> Held<T> {
    pub(crate) fn new(n: usize) -> Held<T> {
        Held { items: (0..n).map(|_| vec![]).collect(), due_at: u64::MAX }
    }

    pub(crate) fn bytes_of(&self, sender: Pid) -> usize {
        self.items[sender.index()].iter().map(|item| item.section.payload.len()).sum()
    }

    /// Returns false if the sender has reached a limit.
    pub(crate) fn insert(&mut self, from: Pid, of: &Section<'_>, due_at: u64, reason: T) -> bool {
        let bytes = self.bytes_of(from);
        let items = &mut self.items[from.index()];
        if items.len() >= HELD_PER_SENDER || bytes >= HELD_BYTES_PER_SENDER {
            return false;
        }

        let Section { kind, instance, round, payload, .. } = *of;
        let section = OwnedSection { from, kind, instance, round, payload: payload.to_vec() };
        items.push(Item { section, due_at, reason });
        self.due_at = self.due_at.min(due_at);
        true
    }

    /// Removes the sections whose time and reason `selects` accepts.
    pub(crate) fn take(&mut self, mut selects: impl FnMut(u64, &T) -> bool) -> Vec<OwnedSection> {
        let mut taken = vec![];
        for items in &mut self.items {
            let selected = items.extract_if(.., |item| selects(item.due_at, &item.reason));
            taken.extend(selected.map(|item| item.section));
        }
        self.reschedule(|_, _| ());
        taken
    }

    /// Lets `change` edit the time and the reason of each section.
    pub(crate) fn reschedule(&mut self, mut change: impl FnMut(&mut u64, &mut T)) {
        self.due_at = u64::MAX;
        for item in self.items.iter_mut().flatten() {
            change(&mut item.due_at, &mut item.reason);
            self.due_at = self.due_at.min(item.due_at);
        }
    }

    /// The earliest time of a section.
    pub(crate) fn due_at(&self) -> u64 {
        self.due_at
    }
}

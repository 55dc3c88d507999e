//! The sections that wait for a full link, in their order. A long message that has not begun to
//! leave gives way to a later one: for example, a leader's entries to the same entries of its next
//! phase. To the algorithm that is a lost message.

use super::BULK;
use crate::InstanceId;
use crate::limits::{MAX_LANE_BYTES, MAX_MESSAGES_PER_FRAME};
use crate::send_queues::ROOM;
use crate::signal::Signal;
use crate::wire::{self, SECTION_HEADER, Section, SectionKind};
use std::collections::{BTreeMap, VecDeque};

/// Beyond so many bytes, the oldest sections are lost.
const MAX_BYTES: usize = 2 * MAX_LANE_BYTES;

/// The instance and the round of a long message.
type Key = (InstanceId, u64);

#[derive(Debug)]
struct Held {
    bytes: Vec<u8>,
    messages: usize,
    /// `None` if it is short.
    key: Option<Key>,
    queued_at: u64,
}

/// The held sections of a long message.
#[derive(Debug)]
struct Message {
    sections: usize,
    has_begun: bool,
}

#[derive(Debug, Default)]
pub(super) struct Backlog {
    held: VecDeque<Held>,
    bytes: usize,
    messages: BTreeMap<Key, Message>,
    /// The last round that the receiver is known to have finished, of a long-lived instance.
    finished: Option<Key>,
}

/// Whether a section begins a long message, or continues one; `None` if it is no part of one.
fn begins_message(section: &Section<'_>) -> Option<bool> {
    if section.kind != SectionKind::Here {
        return (section.payload.len() >= BULK && section.count == 1).then_some(true);
    }
    let Signal::Fragment(fragment) = Signal::decode(section.payload)? else { return None };
    Some(fragment.offset == 0)
}

impl Backlog {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.held.is_empty()
    }

    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Whether a section is part of a long message that would come too late.
    pub(super) fn is_late(&self, section: &Section<'_>) -> bool {
        let is_over =
            |(instance, round): Key| instance == section.instance && section.round <= round;
        self.finished.is_some_and(is_over) && begins_message(section).is_some()
    }

    /// Appends a section of an algorithm with so many rounds in a phase.
    pub(super) fn push(&mut self, now: u64, section: &Section<'_>, phase_rounds: u64) {
        if self.is_late(section) {
            return;
        }

        let Section { instance, round, .. } = *section;
        let begins = begins_message(section);
        if begins == Some(true) {
            // A phase may need the messages of all its rounds, so they do not replace each other.
            self.discard(instance, round, |earlier, message| {
                !message.has_begun && (earlier == round || round - earlier >= phase_rounds)
            });
        }

        let key = begins.map(|begins| {
            let new = Message { sections: 0, has_begun: !begins };
            self.messages.entry((instance, round)).or_insert(new).sections += 1;
            (instance, round)
        });
        let mut bytes = Vec::with_capacity(SECTION_HEADER + section.payload.len());
        wire::put_section(&mut bytes, section);
        self.bytes += bytes.len();
        self.held.push_back(Held { bytes, messages: section.count.into(), key, queued_at: now });

        while self.bytes > MAX_BYTES {
            self.pop();
        }
    }

    /// The receiver has no use for long messages up to this round.
    #[inline]
    pub(super) fn discard_finished(&mut self, instance: InstanceId, last_round: u64) {
        self.finished = Some((instance, last_round));
        if !self.is_empty() {
            self.discard(instance, last_round, |_, _| true);
        }
    }

    /// The receiver may have restarted in an earlier round. Drops what was queued before `time`.
    pub(super) fn restart(&mut self, time: u64) {
        self.finished = None;
        while self.held.front().is_some_and(|oldest| oldest.queued_at < time) {
            self.pop();
        }
    }

    fn discard(
        &mut self,
        instance: InstanceId,
        last_round: u64,
        is_obsolete: impl Fn(u64, &Message) -> bool,
    ) {
        let range = (instance, 0)..=(instance, last_round);
        let mut obsolete = vec![];
        for (key, message) in self.messages.range(range) {
            if is_obsolete(key.1, message) {
                obsolete.push(*key);
            }
        }

        for key in &obsolete {
            self.messages.remove(key);
        }
        if !obsolete.is_empty() {
            self.held.retain(|held| held.key.is_none_or(|key| self.messages.contains_key(&key)));
            self.bytes = self.held.iter().map(|held| held.bytes.len()).sum();
        }
    }

    fn pop(&mut self) -> Held {
        let held = self.held.pop_front().expect("only a section that is held is taken");
        self.bytes -= held.bytes.len();
        if let Some(key) = held.key {
            let message = self.messages.get_mut(&key).expect("a held part has its message");
            message.sections -= 1;
            message.has_begun = true;
            if message.sections == 0 {
                self.messages.remove(&key);
            }
        }
        held
    }

    /// Takes as many sections as fit into a frame, and returns when the first was queued.
    pub(super) fn take_frame(&mut self, sections: &mut Vec<u8>) -> Option<u64> {
        let queued_at = self.held.front()?.queued_at;
        let mut messages = 0;
        while let Some(next) = self.held.front()
            && sections.len() + next.bytes.len() <= ROOM
            && messages + next.messages < MAX_MESSAGES_PER_FRAME
        {
            messages += next.messages;
            sections.extend_from_slice(&self.pop().bytes);
        }

        assert!(!sections.is_empty(), "a section of a frame fits into a frame");
        Some(queued_at)
    }
}

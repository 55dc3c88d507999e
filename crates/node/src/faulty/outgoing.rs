//! The frames of a faulty member. Sections for one receiver share a frame, and delayed sections
//! wait for their time.
//!
//! Example: a section that is put with a delay of 5 ms leaves at the first poll after
//! `advance(now + 5 ms)`.

use crate::limits::{MAX_FRAME, MAX_MESSAGES_PER_FRAME};
use crate::wire::{self, CHECKSUM, HEADER, Header, Section};
use heardof_core::Pid;
use std::collections::{BTreeMap, VecDeque};

// A frame of sections without payloads is within the limit of messages.
const _: () = assert!(MAX_FRAME / wire::SECTION_HEADER <= MAX_MESSAGES_PER_FRAME);

pub(super) struct Outgoing {
    header: Header,
    now: u64,
    /// Encoded sections, by the time at which they are due and by receiver.
    sections: BTreeMap<(u64, Pid), VecDeque<Vec<u8>>>,
    hellos: Vec<(Pid, Vec<u8>)>,
}

impl Outgoing {
    pub(super) fn new(header: Header) -> Outgoing {
        Outgoing { header, now: 0, sections: BTreeMap::new(), hellos: vec![] }
    }

    pub(super) fn advance(&mut self, now: u64) {
        self.now = now;
    }

    pub(super) fn put_hello(&mut self, to: Pid, frame: &[u8]) {
        self.hellos.push((to, frame.to_vec()));
    }

    /// Queues a section for `delay` nanoseconds.
    pub(super) fn put(&mut self, to: Pid, delay: u64, section: &Section<'_>) {
        let due = if delay == 0 { 0 } else { self.now.saturating_add(delay) };
        let bodies = self.sections.entry((due, to)).or_default();
        let room = (MAX_FRAME - HEADER - CHECKSUM - wire::SECTION_HEADER)
            .saturating_sub(section.payload.len());
        if bodies.back().is_none_or(|body| body.len() > room) {
            bodies.push_back(vec![]);
        }
        bodies.back_mut().into_iter().for_each(|body| wire::put_section(body, section));
    }

    pub(super) fn poll_transmit(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        if let Some((to, hello)) = self.hellos.pop() {
            *frame = hello;
            return Some(to);
        }
        let (&(due, to), bodies) = self.sections.iter_mut().next()?;
        if due > self.now {
            return None;
        }

        let body = bodies.pop_front()?;
        if bodies.is_empty() {
            self.sections.pop_first();
        }
        *frame = wire::frame(&self.header, &body);
        Some(to)
    }

    pub(super) fn poll_timer(&self) -> Option<u64> {
        self.sections.first_key_value().map(|((due, _), _)| *due)
    }
}

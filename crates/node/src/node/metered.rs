//! Connects a node to its [flow control](crate::flow) and its [meter](crate::meter). For example, a
//! frame that a full link cannot take is polled later.

use super::Node;
use crate::guard::Enrolment;
use crate::meter::Meter;
use crate::resources::Resources;
use crate::signal::{FlowSignal, Signal};
use crate::wire::{SectionKind, Sections};
use heardof_core::Pid;
use heardof_core::process::{Process, Rounds};

impl<P: Process> Node<P> {
    /// Makes the node send no faster than its links deliver, and lets its rounds wait for long
    /// messages and for the [turns](Meter::note_turn) of the process. Does nothing if processes may
    /// lie, or if the algorithm assumes synchrony.
    pub fn adapt_to_resources(&mut self) {
        let config = &self.shared.config;
        if self.gathering.faulty == 0 && !self.shared.assumes_synchrony() {
            let timeout = config.timing.round_timeout;
            let new = || Resources::new(config.me, config.n, timeout, P::Rounds::len()).into();
            self.shared.resources.get_or_insert_with(new);
        }
    }

    /// What it measures.
    #[inline]
    pub fn meter(&mut self) -> Meter<'_> {
        Meter(&mut self.shared)
    }

    /// Shows a peer that the frames of this node reach it. A node that waits for its peers sends
    /// hellos instead.
    pub fn send_keepalive(&mut self, to: Pid) {
        if !self.gathering.lasts() {
            self.shared.send(to, SectionKind::Here, 0, 0, &[]);
        }
    }

    /// The next durable frame that its link can take.
    #[inline]
    pub(super) fn next_paced_frame(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        loop {
            if self.shared.resources.as_ref().is_some_and(|all| !all.flow.is_idle(self.now))
                && let Some((flow, times)) = self.shared.flow(self.now)
                && let Some(to) = flow.next_frame(times, &self.header, frame)
            {
                return Some(to);
            }

            let to = self.shared.next_durable_frame(frame)?;
            if self.shared.resources.as_ref().is_none_or(|all| all.flow.ignores(to, frame))
                || self
                    .shared
                    .flow(self.now)
                    .is_none_or(|(flow, times)| flow.admit(times, to, frame))
            {
                return Some(to);
            }
        }
    }

    /// When the flow control has frames, if the guard lets any out.
    #[inline]
    pub(super) fn flow_due_at(&self) -> u64 {
        let is_storing =
            self.guard.as_ref().is_some_and(|guard| guard.enrolment == Enrolment::Storing);
        let resources = self.shared.resources.as_ref().filter(|_| !is_storing);
        resources.map_or(u64::MAX, |resources| resources.flow.due_at())
    }

    #[cold]
    pub(super) fn handle_hello(&mut self, now: u64, from: Pid) {
        if let Some((flow, times)) = self.shared.flow(now) {
            flow.handle_hello(times, from);
        }
        // The sender is waiting for its peers, and this process may have nothing else to send.
        self.send_keepalive(from);
    }

    /// Handles the signals of the flow control among these sections, and ignores the rest.
    #[cold]
    pub(super) fn flow_signals(&mut self, now: u64, from: Pid, sections: Sections<'_>) {
        for section in sections.filter(|section| section.kind == SectionKind::Here) {
            if let Some(Signal::Flow(signal)) = Signal::decode(section.payload) {
                self.flow_signal(now, from, signal);
            }
        }
    }

    pub(super) fn flow_signal(&mut self, now: u64, from: Pid, signal: FlowSignal) {
        if let Some((flow, times)) = self.shared.flow(now) {
            flow.handle_signal(times, from, signal);
        }
        if let FlowSignal::Confirm { .. } = signal
            && let Some(links) = self.shared.links().filter(|links| !links.is_unwrapping)
        {
            links.note_delivery(from);
        }
    }
}

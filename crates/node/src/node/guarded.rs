//! Connects a node to its [guard](crate::guard). For example, the first message of a peer puts its
//! life into the roster, which is stored before anything that follows from the message.

use super::Node;
use crate::guard::{Enrolment, Exclusion, Guard, Health, Notice, Provenance};
use crate::limits::HEARTBEAT_INTERVAL;
use crate::output::Output;
use crate::shared::Shared;
use crate::signal::Signal;
use crate::storage::{Entry, NODE_KEY};
use crate::wire::{Section, SectionKind, Sections};
use crate::{InstanceId, RecoverError, Status};
use heardof_core::process::Process;
use heardof_core::value::digest_bytes;
use heardof_core::{Datum, Pid};

impl<P: Process> Node<P> {
    /// Makes the node refuse peers whose data belongs to another cluster, was lost, or has
    /// [another history](Node::extend_history), and watch its [health](Node::health). Nodes
    /// without a guard are accepted until all processes have taken part with one.
    ///
    /// Call it before [`recover`](Node::recover), with a number that no other start of any process
    /// uses. The driver has to report the [notices](Node::poll_notice), and to end the process
    /// after an [exclusion](Node::exclusion). Implies large messages, and reserves [`NODE_KEY`].
    pub fn guard(&mut self, random: u64) {
        let config = &self.shared.config;
        self.guard = Some(Box::new(Guard::new(config.me, config.n, self.gathering.faulty, random)));
        self.allow_large_messages();
    }

    /// Keeps a guarded node that [checks for lost state](Node::check_amnesia) from founding a
    /// cluster: unless it [recovers](Node::recover) a record, it waits until its peers have begun.
    pub fn withhold_consent(&mut self) {
        self.admission.iter_mut().for_each(|admission| admission.awaits_consent = true);
    }

    /// Whether the node [waits](Node::withhold_consent) for its peers to begin.
    pub fn awaits_consent(&self) -> bool {
        self.admission.as_ref().is_some_and(|admission| admission.awaits_consent)
    }

    /// Tells a guarded node the next entry of a log on which all processes agree. The two numbers
    /// identify the entry. Report only durable entries; after a restart, all of them again, before
    /// the node handles or sends a frame.
    pub fn extend_history(&mut self, origin: u64, number: u64) {
        self.guard.iter_mut().for_each(|guard| guard.history.push(origin, number));
    }

    /// Makes this output of a long-lived instance its history: see [`crate::agreed_stream`].
    pub fn guard_stream(&mut self, field: Option<&'static str>) {
        self.guard.iter_mut().for_each(|guard| guard.stream = field);
    }

    /// [Extends the history](Node::extend_history) by the new elements of that stream, which must
    /// be durable.
    pub fn extend_history_from_stream(&mut self) {
        let Some(guard) = &self.guard else { return };
        let Some(field) = guard.stream else { return };

        let known = guard.history.length() as usize;
        let new = self.state(0).and_then(|state| state.heardof_output(field, known));
        for element in new.as_ref().and_then(Datum::as_sequence).unwrap_or_default() {
            self.extend_history(digest_bytes(element.to_string().as_bytes()), 0);
        }
    }

    /// Tells a guarded node, after recovery, the digest of the public keys with which its driver
    /// verifies batches. Returns false if the cluster has confirmed other ones.
    pub fn declare_signers(&mut self, digest: Option<u64>) -> bool {
        self.guard.as_mut().is_none_or(|guard| guard.signers.declare(digest))
    }

    /// Whether the cluster has begun with signed batches.
    pub fn provenance(&self) -> Provenance {
        self.guard.as_ref().map_or(Provenance::Undecided, |guard| guard.signers.provenance())
    }

    /// Tells a guarded node whether its records wait for room on the disk.
    pub fn set_disk_full(&mut self, is_full: bool) {
        self.guard.iter_mut().for_each(|guard| guard.set_disk_full(is_full));
    }

    /// The next notice for the operator of a guarded node.
    pub fn poll_notice(&mut self) -> Option<Notice> {
        self.guard.as_mut()?.notices.pop_front()
    }

    /// The health of a guarded node.
    pub fn health(&self) -> Option<Health> {
        let mut health = self.guard.as_ref()?.health();
        if let Some(place) = self.long_lived_place() {
            let instance = self.instances.get(place);
            health.is_behind |= instance.is_far_behind();
            health.is_ready &= !health.is_behind && !instance.may_be_far_behind(&self.shared);
        } else {
            // A long-lived instance that has halted takes no requests.
            health.is_ready &= self.shared.pacing.is_none();
        }
        Some(health)
    }

    /// Why this process takes no part any more, if so.
    pub fn exclusion(&self) -> Option<Exclusion> {
        let lost = self.amnesia_witness().map(Exclusion::LostState);
        lost.or_else(|| self.guard.as_ref()?.exclusion().cloned())
    }

    /// Shows a recovered entry to the guard.
    pub(super) fn recover_guard(
        &mut self,
        key: InstanceId,
        entry: &Entry,
    ) -> Result<(), RecoverError> {
        match (&mut self.guard, entry) {
            (Some(guard), Entry::State { bytes, .. }) if key == NODE_KEY => guard
                .recover_roster(bytes)
                .map_err(|why| RecoverError::Malformed { instance: key, why })?,
            (Some(guard), _) => guard.recover_other(),
            (None, _) => {}
        }
        Ok(())
    }

    /// Emits the roster if it has changed. Only an admitted process may call this, because any
    /// record counts as an admission after a restart.
    pub(super) fn store_roster(&mut self) {
        let Some(guard) = &mut self.guard else { return };
        let Some(bytes) = guard.take_roster() else { return };

        let has_disk = self.shared.config.park || self.shared.journal.is_some();
        if guard.enrolment == Enrolment::Provisional {
            guard.enrolment = if has_disk { Enrolment::Storing } else { Enrolment::Stored };
        }
        // Nothing waits for a later roster: the log keeps it before the records that depend on it.
        if has_disk {
            self.shared.emit(NODE_KEY, Output::Persist { round: 0, bytes });
        }
    }

    /// Returns whether `key` is that of the roster.
    #[inline]
    pub(super) fn confirm_roster(&mut self, key: InstanceId) -> bool {
        let Some(guard) = self.guard.as_mut().filter(|_| key == NODE_KEY) else { return false };
        guard.enrolment = Enrolment::Stored;
        true
    }

    /// The sections of a frame that may reach the rounds, if any.
    pub(super) fn screen<'a>(&mut self, from: Pid, sections: Sections<'a>) -> Option<Sections<'a>> {
        let Some(guard) = &mut self.guard else { return Some(sections) };
        let accepted = guard.screen(from, sections);
        if guard.enrolment != Enrolment::Provisional {
            self.store_roster();
        } else if let Some(admission) = &mut self.admission
            && admission.awaits_consent
            && guard.have_peers_begun()
        {
            admission.awaits_consent = false;
            if admission.is_granted() {
                self.store_roster();
            }
        }
        if self.shared.coordinators.is_any_down() {
            self.note_down_peers();
        }
        accepted
    }

    fn note_down_peers(&mut self) {
        let Shared { coordinators, config, .. } = &mut self.shared;
        if let Some(guard) = self.guard.as_ref().filter(|_| coordinators.adapts) {
            coordinators.set_down(config.n, |q| guard.is_down(q));
        }
    }

    /// Calls `handle` for a section of a peer that may lie, unless the section would take more
    /// than that peer's share of the node.
    pub(super) fn ration(
        &mut self,
        from: Pid,
        section: &Section<'_>,
        signal: Option<Signal<'_>>,
        handle: impl FnOnce(&mut Self),
    ) {
        // The record of such an instance would replace the roster.
        if section.instance == NODE_KEY {
            return;
        }

        // A short request can cause a long answer, which is encoded even if it is dropped then.
        let status = self.status(section.instance);
        let is_request = matches!(section.kind, SectionKind::Ask | SectionKind::Pull)
            || matches!(signal, Some(Signal::More { .. }))
            || status == Some(Status::Retired);
        if is_request && self.shared.send_queues.is_saturated(from) {
            self.shared.counters.lane_full += 1;
            return;
        }

        let is_of_rounds = matches!(signal, None | Some(Signal::Fragment(_)));
        if status.is_none() && is_of_rounds && !self.has_place_for(from) {
            self.shared.counters.refused_instance += 1;
            return;
        }

        handle(self);
        if status.is_none() && self.status(section.instance) == Some(Status::Running) {
            self.guard.iter_mut().for_each(|guard| guard.sponsors.push(from, section.instance));
        }
    }

    /// Whether `q` may make this process join another instance. It examines one earlier instance
    /// in turn, so a flood costs constant time for each section.
    fn has_place_for(&mut self, q: Pid) -> bool {
        let places = self.shared.config.max_instances;
        let oldest = self.guard.as_mut().and_then(|guard| guard.sponsors.pop_if_full(q, places));
        let Some(running) = oldest.filter(|id| self.status(*id) == Some(Status::Running)) else {
            return true;
        };
        self.guard.iter_mut().for_each(|guard| guard.sponsors.push(q, running));
        false
    }

    #[inline(never)]
    pub(super) fn tick_guard(&mut self) {
        let is_admitted = self.is_admitted();

        // A peer that is in the middle of a slow sync must not count as unresponsive. The interval
        // shrinks again with the estimate.
        let interval = HEARTBEAT_INTERVAL.max(self.shared.times(self.now).stall / 2);
        let next_tick = self.now.saturating_add(interval);
        self.guard.iter_mut().for_each(|guard| guard.tick_at = guard.tick_at.min(next_tick));

        if let Some(guard) = self.guard.as_mut().filter(|guard| self.now >= guard.tick_at) {
            guard.tick(self.now, is_admitted);
            guard.tick_at = next_tick;
            if interval > HEARTBEAT_INTERVAL {
                self.shared.note_wait();
            }

            self.note_down_peers();
            if let Some(place) = self.long_lived_place().filter(|_| !self.gathering.lasts()) {
                self.instances.get(place).probe_unknown_rounds(&mut self.shared);
            }
        }
    }

    /// The next frame that the guard, if there is one, lets out. Heartbeats come first, because a
    /// peer drops the frames of an incarnation that it does not know.
    #[inline(never)]
    pub(super) fn next_guarded_frame(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        let Some(guard) = &mut self.guard else { return self.next_routed_frame(frame) };
        if let Some(to) = guard.next_heartbeat(&self.header, frame) {
            // It takes both routes, because the direct link also looks down if the peer drops pings.
            if let Some(relay) = self.shared.links().and_then(|links| links.relay_for(to)) {
                self.shared.send_queues.express(relay, Signal::Relay { to, frame });
            }
            return Some(to);
        }

        if guard.enrolment == Enrolment::Storing {
            return None;
        }
        if !guard.is_active() {
            while self.next_routed_frame(frame).is_some() {}
            return None;
        }
        self.next_routed_frame(frame)
    }

    pub(super) fn stamp(&self, frame: &mut Vec<u8>) {
        self.guard.iter().for_each(|guard| guard.stamp(frame));
    }
}

//! Carries out the decisions of [`CatchUp`](super::CatchUp): for example, it sends the question for
//! the log, and gives the slots of the answer to the replica. The other side is [`super::serving`].

use super::catch_up::{Offer, Response, Step, Time, Transfer};
use super::clients::connections::Connections;
use super::peers::Peer;
use super::transfer::{Received, StateReceiver};
use super::{Protocol, Server};
use crate::batch::Batch;
use crate::events::Event;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::message::{Asker, Message};
use crate::platform::network::Network;

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    pub(super) fn time(&self) -> Time {
        Time { now: self.now, answer_delay: self.timing.answer_delay() }
    }

    /// A replica that does not hear the leader always asks. After its start, a replica holds its own
    /// commands back until it is clear whether it is behind.
    #[inline]
    pub(super) fn look_whether_behind(&mut self) {
        if self.catch_up.may_ask(self.now) && (self.replica.is_behind() || self.replica.tails_log())
        {
            match self.replica.access().relay() {
                Some(relay) => self.catch_up.ask_soon(relay.index(), self.time()),
                None => self.catch_up.ask_next(self.time()),
            }
        }
        if self.catch_up.releases_commands(self.now) {
            self.replica.hold(false);
        }
    }

    /// A member is in the segment with this first slot, in which this replica does not vote yet.
    pub(super) fn note_segment_of(&mut self, source: usize, first: u64) {
        if !self.catch_up.seek_seal(source, first, self.replica.segment().first, self.time()) {
            self.replica.note_behind();
        }
    }

    pub(super) fn ask_for_log(&mut self, source: usize, clients: &mut impl Network) {
        let Some(link) = self.link(source, clients) else { return };
        if self.catch_up.take_comparison() {
            self.ask_for_history(source, clients);
        }

        let (slot, asker) = match self.request(source, None) {
            (slot, Asker::Behind { .. }) if self.replica.tails_log() => (slot, Asker::Learner),
            request => request,
        };
        if self.peers.list[source].log_request.begin(slot, self.now, self.timing.allowance()) {
            clients.write(link, |out| Message::AskLog { slot, asker }.encode(out));
        }
    }

    /// From which slot on this replica asks that source, and as what.
    fn request(&self, source: usize, resumed: Option<u64>) -> (u64, Asker) {
        if let Some(slots) = self.programs.wanted_from(source) {
            let slot = slots.clamp(self.replica.first_retained(), self.replica.applied());
            (slot, Asker::Replacing { resumed })
        } else if self.replica.lacks_founding() && self.founders.has_log_begun() {
            (self.replica.applied(), Asker::Stateless { resumed })
        } else {
            (self.replica.applied(), Asker::Behind { resumed })
        }
    }

    /// A state is of use only if it has more slots than this.
    fn useless_slots(&self) -> u64 {
        if self.programs.wants_copy() {
            self.replica.first_retained().saturating_sub(1)
        } else {
            self.replica.applied()
        }
    }

    /// A replica has sent what a slot has decided.
    pub(super) fn learn(&mut self, source: Option<usize>, slot: u64, batch: Batch) {
        // Since the comparison, other replicas may have filled the first slots of this answer.
        if self.replica.contradicts(slot, &batch)
            && self.checks_histories()
            && !injected(Bug::ConflictIgnored)
        {
            return self.stop_for_conflict(slot + 1);
        }

        self.replica.learn(slot, batch);
        self.catch_up.note_slot(self.time());
        if let Some(source) = source {
            self.peers.list[source].log_request.note_slot(slot);
            self.programs.note_slot(source, slot);
        }
    }

    pub(super) fn heard_log_end(&mut self, source: Option<usize>, log_time: Option<u64>) {
        let has_sequel = source.is_some_and(|who| self.peers.list[who].log_request.end_answer());
        if let (Some(who), Some(time), false) = (source, log_time, has_sequel) {
            self.hear_time(who, time);
        }
        if !has_sequel && self.catch_up.note_log_end(source) {
            self.replica.hold(false);
        }
    }

    pub(super) fn heard_offer(&mut self, source: usize, offer: Offer<'_>) {
        self.peers.list[source].log_request.end_answer();
        match self.catch_up.consider(source, offer, self.useless_slots(), self.time()) {
            Response::Decline => return,
            Response::Continue => return self.replica.hold(!self.programs.wants_copy()),
            Response::Begin => self.replica.hold(!self.programs.wants_copy()),
        }

        match offer {
            Offer::Stream { slot, id, head } => {
                let reader = self.replica.machine().snapshot_reader();
                let receiver = StateReceiver::new(&self.env, slot, id, head, reader);
                // This program must not store the state of another one in its own words.
                let own = self.replica.machine().program().map(|own| own.status.id);
                let is_foreign = own != self.programs.status_of(source).map(|it| it.id);
                let is_kept =
                    (is_foreign || self.programs.wants_copy()) && !self.replica.has_own_storage();
                if let Some(disk) = self.disk.as_mut().filter(|_| is_kept && own.is_some()) {
                    receiver.store_in(disk.begin_copy(slot));
                }
                self.catch_up.receive(Transfer::Stream(receiver));

                let event = Event::info("takes_snapshot").with("slot", slot);
                self.events.emit(&event.with("from", self.name(source)));
            }
            Offer::NoCopy(why) => {
                let why = String::from_utf8_lossy(why);
                self.give_up_fetch(source, &format!("the source cannot copy its state: {why}"));
            }
        }
    }

    #[cold]
    pub(super) fn advance_fetch(&mut self, clients: &mut impl Network) {
        let is_in_doubt = |peer: &Peer| peer.link.is_some() && peer.redial.is_in_doubt(self.now);
        self.catch_up.note_link(|source| is_in_doubt(&self.peers.list[source]));

        match self.catch_up.step(self.useless_slots(), self.time()) {
            Step::Wait => {}
            Step::Discard(transfer) => self.env.free(Some(transfer)),
            Step::Fail { source, why } => {
                // The source frees its copy when the connection ends.
                self.peers.cut(source, clients);
                self.give_up_fetch(source, &format!("this replica cannot store the state: {why}"));
            }
            Step::Install { source, receiver } => {
                let is_ahead = receiver.slot > self.replica.applied();
                let bytes = receiver.received_bytes();
                let Some(Received { head, reader, is_readable, copy, .. }) = receiver.into_state()
                else {
                    let why = "its digest differs from the offered one";
                    return self.events.emit(&Event::warn("snapshot").with("why", why));
                };

                self.events.emit(&Event::info("restores").with("bytes", bytes));
                let is_taken = if is_ahead {
                    let unanswered = self.replica.adopt(&head, reader, is_readable);
                    self.finish_install(unanswered);
                    !self.replica.has_failed()
                } else if self.programs.lacks_state() {
                    let is_replaced = self.replica.machine().standstill().is_none()
                        && self.replica.replace_state(&head, reader);
                    self.finish_install(is_replaced.then(Vec::new));
                    is_replaced
                } else {
                    self.env.free(Some(reader));
                    true
                };
                if let Some((disk, copy)) = self.disk.as_mut().zip(copy).filter(|_| is_taken) {
                    disk.store_copy(copy);
                }
                self.programs.note_copy(is_taken, self.now);
                self.catch_up.note_installed(source);
            }
            Step::AskLog { source, resumed, silent } => {
                if let Some(silent) = silent {
                    self.peers.cut(silent, clients);
                }
                self.ask_for_history(source, clients);
                let (slot, asker) = self.request(source, resumed);
                self.ask([source], clients, &Message::AskLog { slot, asker });
            }
            Step::AskParts { source } => {
                while let Some((id, range)) = self.catch_up.next_range() {
                    self.ask([source], clients, &Message::AskParts { id, range });
                }
            }
        }
    }

    /// The own state is unchanged, so the replica goes on with it.
    fn give_up_fetch(&mut self, source: usize, why: &str) {
        // A member with another program than the reference is right to refuse.
        let status = self.programs.status_of(source);
        let is_usual = status.is_some_and(|it| it.reference.is_some_and(|id| id != it.id));
        let event =
            if is_usual { Event::info("waits_for_state") } else { Event::warn("waits_for_state") };
        self.events.emit(&event.with("from", self.name(source)).with("why", why));
        self.env.free(Some(self.catch_up.give_up(self.replica.applied(), self.now)));
    }

    /// This replica has the state of another one. The clients of these sessions have commands in it
    /// whose answers are lost.
    fn finish_install(&mut self, unanswered: Option<Vec<u32>>) {
        // Otherwise the replica has failed.
        let Some(unanswered) = unanswered else { return };
        let Connections { sessions, hang_up, .. } = &mut self.connections;
        for client in unanswered.into_iter().map(|session| sessions.client_of(session)) {
            if !self.embedded.as_mut().is_some_and(|sessions| sessions.forget(client)) {
                hang_up.push(client);
            }
        }

        self.events.emit(&Event::info("has_snapshot").with("slot", self.replica.applied()));
        // Its log can be compared with those of the others again.
        self.heartbeats.hurry();
    }
}

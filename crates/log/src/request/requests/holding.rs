//! What waits for other replicas. A command may take the [relay](super::relay). An answer from the own
//! state passes the [gate](crate::deployment::gate), and then waits for the verdicts on panics.

use super::relay::{Command, Route};
use super::{Requests, Tag, View};
use crate::deployment::lineage::{Access, Takeover};
use crate::deployment::panics::Delivery;
use crate::machine::programs::{Query, Reply};
use crate::state::command::RecordKind;
use crate::{Error, RequestError};

impl<A: Send + 'static> Requests<A> {
    #[inline]
    pub(crate) fn may_answer(&self) -> bool {
        self.doubts.is_empty() && self.gate.is_open()
    }

    pub(crate) fn holds_reads(&self) -> bool {
        self.gate.holds_reads()
    }

    pub(crate) fn route(&self) -> &Route {
        self.relay.route()
    }

    pub(crate) fn has_held(&self) -> bool {
        self.held.len() > 0
    }

    pub(crate) fn waits_for_peers(&self) -> bool {
        let has_commands = self.relay.len() + self.arrived.len() > 0;
        self.gate.has_answers() || has_commands || self.has_held() && self.is_diverted
    }

    /// Takes an answer from the present state.
    pub(crate) fn hold(&mut self, delivery: Delivery) {
        if let Some(delivery) = self.gate.hold(delivery) {
            self.pass(delivery);
        }
    }

    fn pass(&mut self, delivery: Delivery) {
        if self.doubts.is_empty() {
            delivery();
        } else {
            self.doubts.hold(delivery);
        }
    }

    /// An authority has confirmed the state up to this position.
    pub(crate) fn release_answers(&mut self, position: u64) {
        while let Some(delivery) = self.gate.release(position) {
            self.pass(delivery);
        }
    }

    /// The answers that wait are from a state that does not count.
    pub(crate) fn drop_answers(&mut self) {
        self.gate.drop_answers();
        self.doubts.drop_answers();
    }

    /// Returns whether reads were held, and are not any more.
    pub(crate) fn set_access(&mut self, access: Access) -> bool {
        let is_reopened = self.gate.holds_reads() && access != Access::Closed;
        self.gate.set(access);
        if access == Access::Open {
            self.release_answers(u64::MAX);
        }
        is_reopened
    }

    /// Answers the reads for which this state is recent enough, before a command can spoil it.
    pub(crate) fn answer_parked(&mut self, view: View<'_>) {
        for question in self.questions.unpark(view.last_index) {
            self.respond(question, view);
        }
    }

    pub(crate) fn put_takeover(&mut self, takeover: Takeover) {
        self.put_record(RecordKind::Takeover, Takeover::VERSION, &takeover.to_bytes(), None, true);
    }
}

/// The relay.
impl<A: Send + 'static> Requests<A> {
    pub(crate) fn set_route(&mut self, route: Route) {
        self.relay.set_route(route);
        self.admit();
    }

    fn admit(&mut self) {
        while let Some(Command { bytes, version, proposal }) = self.relay.pop_admitted() {
            self.put_parts(&bytes, version, proposal);
        }
        self.is_diverted = *self.route() != Route::Log || self.relay.len() > 0;
    }

    pub(crate) fn send_commands(&mut self, send: &mut dyn FnMut(usize, Query)) {
        // Commands that this replica has proposed itself come first.
        if !matches!(self.route(), Route::Pass(_)) || self.parts.len() == 0 {
            self.relay.send(send);
        }
        self.admit();
    }

    /// The members for which `is_lost` holds will not reply.
    pub(crate) fn lose_commands(&mut self, is_lost: impl Fn(usize) -> bool) {
        for command in self.relay.lose(is_lost) {
            command.proposal.reply.reject(Error::Unknown, &self.meters);
        }
        self.relay.forget_declines();
        self.admit();
    }

    pub(crate) fn hear(&mut self, who: usize, reply: Reply, decode: fn(&[u8]) -> Option<A>) {
        match reply {
            Reply::Outcome { ticket, index, outcome } => {
                let Some(command) = self.relay.take(ticket) else { return };
                let outcome = RequestError::decode(&outcome)
                    .and_then(|answer| decode(answer).ok_or(RequestError::AnswerLost))
                    .map_err(|error| self.judge_age(&command, error));
                outcome.as_ref().err().inspect(|error| error.count(&self.meters));
                let reply = command.proposal.reply;
                self.arrived.push_back((index, Box::new(move || reply.send(outcome))));
            }
            Reply::Declined { ticket, is_final } => self.relay.decline(who, ticket, is_final),
            Reply::Trial { ticket, refusal } if refusal.is_empty() => {
                self.relay.approve(who, ticket)
            }
            Reply::Trial { ticket, refusal } => {
                let Some(command) = self.relay.take(ticket) else { return };
                let error = Error::refused_for_now(String::from_utf8_lossy(&refusal));
                command.proposal.reply.reject(error, &self.meters);
            }
            Reply::Growth { .. } | Reply::Answers(_) => {}
        }
        self.admit();
    }

    /// Only this replica knows whether an attempt is older than the lifetime of its id.
    fn judge_age(&self, command: &Command<A>, error: RequestError) -> RequestError {
        let submitted = command.proposal.reply.claim().and_then(|claim| claim.submitted().get());
        let is_old = submitted
            .zip(Tag::read(&command.bytes))
            .is_some_and(|(submitted, (tag, _))| self.clock.least_age(*submitted) >= tag.lifetime);
        if is_old && error == RequestError::Unknown { RequestError::TooOld } else { error }
    }

    /// Delivers the outcomes up to this index. A stale read has all that its handle has answered.
    pub(crate) fn deliver_arrived(&mut self, index: u64) {
        while let Some((_, deliver)) = self.arrived.pop_front_if(|(needed, _)| *needed <= index) {
            deliver();
        }
    }
}

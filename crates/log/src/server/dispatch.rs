//! Admits the [messages](crate::message) of replicas and operators, and passes each to its handler.
//! For example, commands from a replica of another cluster are dropped before they are decoded.

use super::catch_up::Offer;
use super::clients::connections::Connection;
use super::{Protocol, Server};
use crate::batch::Batch;
use crate::events::Event;
use crate::machine::InnerMachine;
use crate::machine::programs::{Notice, Query, Reply};
use crate::message::{self, Asker, Envelope, MAX_MESSAGE_BYTES, Message, Side};
use crate::progress::Heartbeat;
use crate::replica::ForwardReason;
use heardof_core::Pid;
use heardof_core::value::decode_all;
use heardof_net::ClientId;

/// How long a message may be before its sender has proved the secret.
const MAX_UNPROVED_BYTES: usize = 16 << 10;

/// What happens to a message before it is decoded.
enum Admission {
    Handle,
    /// Its sender has the certificate of a removed member.
    Dismiss,
    Ignore,
    Close,
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Returns how many bytes are used; `None`: the connection is to be closed.
    pub(super) fn handle_messages(
        &mut self,
        from: ClientId,
        sender: Side,
        bytes: &[u8],
    ) -> Option<usize> {
        let callee = if sender == Side::Callee { self.peers.at(from) } else { None };
        if let Some(who) = callee {
            self.peers.list[who].redial.note_input();
            self.timing.peers.note_answer(who, self.now);
        } else if let Some(Connection::Caller { freshness, .. }) =
            self.connections.all.get_mut(&from)
        {
            freshness.note_bytes(self.timing.awake());
            if freshness.take_receipt(self.now) {
                // Every release accepts this answer at any time.
                self.connections.send(from, &Message::Version);
            }
        }

        let mut rest = bytes;
        while let Some((first, more)) = message::split(rest) {
            let envelope = Envelope::new(first)?;
            if envelope.is_authentication() || !self.is_authenticated(from, sender) {
                self.authenticate(from, callee, &envelope.decode(sender)?)?;
                rest = more;
                continue;
            }
            if self.replica.has_failed() {
                break;
            }

            match self.admission(from, sender, &envelope) {
                Admission::Handle => self.dispatch(from, callee, envelope.decode(sender)?)?,
                Admission::Dismiss => self.dismiss(from, &envelope.decode(sender)?),
                Admission::Ignore => {}
                Admission::Close => return None,
            }
            rest = more;
        }

        if let Some(who) = callee.filter(|_| !rest.is_empty()) {
            self.catch_up.note_arriving(who, self.time());
        }
        let is_allowed = message::announced_length(rest).is_none_or(|length| {
            length <= MAX_UNPROVED_BYTES
                || length <= MAX_MESSAGE_BYTES && self.is_authenticated(from, sender)
        });
        is_allowed.then_some(bytes.len() - rest.len())
    }

    #[inline]
    fn is_authenticated(&self, connection: ClientId, sender: Side) -> bool {
        match sender {
            Side::Callee => !self.authentication.awaits_proof(connection),
            Side::Caller => matches!(
                self.connections.all.get(&connection),
                Some(Connection::Caller { trust, .. }) if trust.is_established()
            ),
        }
    }

    /// Nothing may precede the proof of the secret. `None`: the connection is to be closed.
    #[cold]
    fn authenticate(
        &mut self,
        from: ClientId,
        callee: Option<usize>,
        message: &Message<'_>,
    ) -> Option<()> {
        if let Some(Connection::Caller { trust, .. }) = self.connections.all.get_mut(&from) {
            let answer = self.authentication.hear_caller(trust, message).ok()?;
            answer.inspect(|answer| self.connections.send(from, answer));
            return Some(());
        }

        let is_proved = self.authentication.hear_callee(from, message);
        if let Some(who) =
            callee.filter(|who| !is_proved && self.authentication.note_mismatch(*who))
        {
            let why =
                "it has another password (secret) or none, or another cluster has its address";
            let event = Event::warn("secret_refused").with("replica", self.name(who));
            self.events.emit(&event.with("why", why));
        }
        callee.filter(|_| is_proved).inspect(|who| self.table.note_proof(*who, self.now));
        is_proved.then_some(())
    }

    /// Notes what a heartbeat shows of its sender, which has the secret.
    fn note_authenticated(&mut self, from: ClientId, callee: Option<usize>, beat: &Heartbeat) {
        let Some((sender, progress)) = beat.sender() else { return };
        let member = callee.or_else(|| self.members.place(sender.identity));
        // A second process with the name of a member may be at other addresses.
        if let Some(who) = member.filter(|_| !self.rivals.contains(from)) {
            self.authentication.note_proof(who, beat.run);
        }

        if let Some(Connection::Caller { trust, .. }) = self.connections.all.get(&from)
            && let Some(location) = &progress.location
            && self.authentication.note_caller(*trust, &location.clients, self.now)
        {
            self.heartbeats.hurry();
        }
    }

    #[inline]
    fn admission(&self, from: ClientId, sender: Side, envelope: &Envelope<'_>) -> Admission {
        let credentials = self.credentials_at(from);
        let is_compared = || self.peers.at(from).is_some_and(|who| self.trusts_log_of(who));

        match credentials {
            _ if sender == Side::Caller && self.operators.removed(from).is_some() => {
                Admission::Dismiss
            }
            // It brings its own credentials.
            _ if envelope.is_heartbeat() => Admission::Handle,
            None if envelope.may_be_anonymous() => Admission::Handle,
            None => Admission::Close,
            Some(credentials) if !self.admits(credentials) => Admission::Ignore,
            _ if sender == Side::Callee && envelope.has_history() && !is_compared() => {
                Admission::Ignore
            }
            _ => Admission::Handle,
        }
    }

    /// `callee` is the sender, if this connection is the present link to it. `None`: the connection
    /// is to be closed.
    #[inline]
    fn dispatch(
        &mut self,
        from: ClientId,
        callee: Option<usize>,
        message: Message<'_>,
    ) -> Option<()> {
        match (message, callee) {
            (Message::Challenge(_) | Message::Proof { .. } | Message::Secret { .. }, _) => {
                return None;
            }
            (Message::Heartbeat(beat), Some(who)) => {
                self.note_authenticated(from, callee, &beat);
                self.heard_heartbeat(who, *beat)
            }
            (Message::Heartbeat(beat), None) => {
                self.answer_heartbeat(from, &beat)?;
                self.note_authenticated(from, None, &beat);
            }

            (
                Message::Forward { .. }
                | Message::Carry { .. }
                | Message::AskReach { .. }
                | Message::Poll { .. }
                | Message::AskPosition { .. }
                | Message::ChangeMembers(_)
                | Message::Operation(_),
                None,
            ) if self.rivals.contains(from) => {}

            // Commands.
            (Message::Forward { .. } | Message::Carry { .. }, _)
                if self.connections.is_stale(from) =>
            {
                self.timing.note_drop()
            }
            (Message::Forward { reason: ForwardReason::PassOn, incarnation, records }, _)
                if !self.callers.is_run(from, incarnation) =>
            {
                self.replica.receive(ForwardReason::Relayed, incarnation, records)
            }
            (Message::Forward { reason, incarnation, records }, _) => {
                self.replica.receive(reason, incarnation, records)
            }
            (Message::Carry { segment, batches }, _) => {
                self.replica.carry(segment, decode_all(batches).ok()?)
            }

            // Reads.
            (Message::AskReach { question }, _) => self.answer_reach(from, question),
            // Another directory of its name may have joined since that epoch.
            (Message::Reach { .. }, Some(who))
                if self.table.epoch_of(who).is_some_and(|epoch| epoch < self.members.epoch) => {}
            (Message::Reach { question, slot }, Some(who)) => {
                self.replica.reached(Pid::new(who), question, slot)
            }
            (Message::Poll { question }, _) => self.polls.push(from, question),
            (Message::PollReport { question, end }, Some(who)) => {
                self.replica.question.hear_report(Pid::new(who), question, end)
            }

            // The start without stored votes.
            (Message::AskPosition { .. }, _) => self.answer_position(from),
            (Message::Position { process, state }, _) => {
                self.heard_position(callee, process, state)
            }

            // The sender is behind.
            (Message::AskLog { slot, asker: Asker::Learner }, _)
                if slot >= self.replica.applied() =>
            {
                self.outgoing.learners.insert(from, slot);
            }
            (Message::AskLog { slot, asker }, _) => self.serve_log(from, slot, asker),
            (Message::AskParts { id, range }, _) => self.serve_parts(from, id, range),

            // This replica is behind.
            (Message::Decided { slot, batch }, _) => {
                self.learn(callee, slot, Batch::from_bytes(batch).ok()?)
            }
            (Message::LogEnd { time, .. }, _) => self.heard_log_end(callee, time),
            (Message::OfferStream { slot, id, head }, Some(who)) => {
                self.heard_offer(who, Offer::Stream { slot, id, head })
            }
            (Message::NoCopy(why), Some(who)) => self.heard_offer(who, Offer::NoCopy(why)),
            (Message::Part { id, place, bytes }, _) => {
                self.catch_up.put_part(id, place, bytes, self.time())
            }
            (Message::StreamEnd { id, length, digest }, _) => {
                self.catch_up.end_stream(id, length, digest)
            }

            // Programs.
            // Its sender learns from the end of the connection that the outcome is unknown.
            (Message::Query(Query::Pass { .. }), _)
                if self.connections.is_stale(from) || self.rivals.contains(from) =>
            {
                return None;
            }
            (Message::Piece(piece), _) => self.programs.put_piece(from, piece)?,
            (Message::Query(mut query), _) => {
                if let Query::Pass { command, .. } | Query::Trial { command, .. } = &mut query {
                    self.programs.complete(from, command);
                }
                self.tell_machine(Notice::Query(from, query));
            }
            (Message::Reply(mut reply), Some(who)) => {
                if let Reply::Outcome { outcome, .. } = &mut reply {
                    self.programs.complete(from, outcome);
                }
                self.tell_machine(Notice::Reply(who, reply));
            }

            // Members, versions and operations.
            (Message::AskMembers, _) => self.answer_members(from),
            (Message::Members(members), Some(who)) => {
                self.heard_members(who, &members);
                self.hear_dismissal(who, members);
            }
            (Message::ChangeMembers(request), _) => {
                let reply = self.change_members(request).to_string();
                self.connections.send(from, &Message::Text(&reply));
            }
            (Message::AskVersion, _) => self.connections.send(from, &Message::Version),
            (Message::Version, Some(_)) => {}
            (Message::Version, None) => self.peers.note_probe_answer(from, self.now),
            (Message::Operation(action), _) => self.operations.request(from, action, self.now)?,
            // Release 0.1.0 answers a heartbeat with other text.
            (Message::Text(_), Some(who)) if self.peers.list[who].credentials.is_none() => {
                self.refuse_release_of(who)
            }
            (Message::Text(reply), Some(_)) => self.heard_reply(reply),

            // Late answers on a link that this replica has given up.
            (
                Message::Reach { .. }
                | Message::PollReport { .. }
                | Message::OfferStream { .. }
                | Message::NoCopy(_)
                | Message::Reply(_)
                | Message::Members(_)
                | Message::Text(_),
                None,
            ) => {}
        }
        Some(())
    }
}

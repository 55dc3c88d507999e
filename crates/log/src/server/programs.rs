//! Carries what the [programs](crate::machine::programs) of the replicas tell each other. For example, a
//! member with a new program asks one with the old program for the hash of its answers, and that
//! query waits here until the command is applied.

use super::{Protocol, Server};
use crate::events::Event;
use crate::machine::InnerMachine;
use crate::machine::programs::{Needs, Peer, ProgramReport, ProgramSurvey, Query, Rank, Reply};
use crate::message::Message;
use crate::obstacle::Obstacle;
use crate::platform::network::Network;
use heardof_net::ClientId;
use std::collections::BTreeMap;

pub(super) struct Programs {
    /// The last answers of the members, by process id.
    reports: BTreeMap<usize, ProgramReport>,
    /// The position for which each caller waits.
    waiting: BTreeMap<ClientId, u64>,
    needs: Needs,
    /// A copy has replaced the state since the last review.
    is_replaced: bool,
}

impl Programs {
    /// Until its first review, a typed state may need its journals.
    pub(super) fn new(is_typed: bool) -> Programs {
        let needs = Needs { is_undecided: is_typed, ..Needs::default() };
        Programs { reports: BTreeMap::new(), waiting: BTreeMap::new(), needs, is_replaced: false }
    }

    /// Returns whether the member has another program than at its last answer.
    fn hear(&mut self, who: usize, report: Option<ProgramReport>) -> bool {
        let before = match report {
            Some(report) => self.reports.insert(who, report),
            None => self.reports.remove(&who),
        };
        before.map(|it| it.id) != report.map(|it| it.id)
    }

    pub(super) fn is_gone(&mut self, client: ClientId) {
        self.waiting.remove(&client);
    }

    #[inline]
    pub(super) fn is_busy(&self) -> bool {
        self.needs.has_queries || !self.waiting.is_empty()
    }

    #[inline]
    pub(super) fn keeps_journals(&self) -> bool {
        self.needs.is_undecided || self.needs.has_way_back
    }

    /// Whether the state of this replica is to be replaced, however far it is.
    #[inline]
    pub(super) fn wants_copy(&self) -> bool {
        !self.needs.sources.is_empty()
    }

    pub(super) fn is_source(&self, who: usize) -> bool {
        self.needs.sources.contains(&who)
    }

    pub(super) fn note_copy(&mut self) {
        self.needs.sources.clear();
    }

    pub(super) fn note_replacement(&mut self) {
        self.is_replaced = true;
    }

    pub(super) fn obstacle(&self) -> Option<Obstacle> {
        self.needs.obstacle.clone()
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    pub(super) fn hear_program(&mut self, who: usize, report: Option<ProgramReport>) {
        let is_new = self.programs.hear(who, report);
        if let Some((theirs, own)) = report.zip(self.replica.machine().program())
            && is_new
            && theirs.id != own.id
        {
            let event = Event::info("other_program").with("replica", self.name(who));
            self.events.emit(&event.with("program", theirs.id).with("own", own.id));
        }
    }

    /// The term in which this replica is an authority.
    pub(super) fn term_as_authority(&self) -> Option<u64> {
        self.replica.machine().program().filter(|own| own.rank == Rank::Authority).map(|it| it.term)
    }

    pub(super) fn review_programs(&mut self, is_serving: bool) {
        let reports = self.programs.reports.iter();
        let answering = reports.filter(|(who, _)| self.table.is_answering(**who, self.now));
        let peer = |(&who, &report)| Peer { who, name: self.name(who), report };
        let peers = Vec::from_iter(answering.map(peer));

        let survey = ProgramSurvey {
            peers: &peers,
            members: self.replica.place().1,
            me: self.me.index(),
            is_member: !self.replica.is_learner(),
            is_serving,
            is_ready: self.health.is_ready,
            stored_slots: self.disk.as_ref().and_then(|disk| disk.snapshot_slot()).unwrap_or(0),
            lacks_space: self.disk.as_ref().is_some_and(|disk| disk.full > 0),
        };
        if self.term_as_authority().is_none() {
            // The callers ask again with their next heartbeats.
            self.programs.waiting.clear();
        }
        let Some(deployment) = self.replica.deployment() else { return };
        let needs = deployment.review(&survey);

        if needs.wants_snapshot {
            self.disk.iter_mut().for_each(|disk| disk.renew_snapshot());
        }
        if std::mem::take(&mut self.programs.is_replaced) && !needs.has_way_back {
            self.disk.iter_mut().for_each(|disk| disk.note_replacement());
        }
        if needs.has_requests {
            self.embedded.iter_mut().for_each(|sessions| sessions.wake());
        }
        // Consecutive attempts go to different sources.
        let turn = (self.now / 1_000_000_000) as usize;
        if let Some(position) = turn.checked_rem(needs.sources.len()) {
            self.catch_up.ask_soon(needs.sources[position], self.time());
        }
        self.programs.needs = needs;
    }

    pub(super) fn answer_query(&mut self, from: ClientId, query: Query<'_>) {
        match query {
            Query::Answers { position } => _ = self.programs.waiting.insert(from, position),
            Query::Trial { number, command } => {
                let refusal = self.replica.deployment().and_then(|it| it.try_command(command));
                let refusal = refusal.as_ref().map_or(&[][..], String::as_bytes);
                self.connections.send(from, &Message::Reply(Reply::Trial { number, refusal }));
            }
        }
    }

    /// Sends the queries of this turn, and the attestations that have become possible.
    #[cold]
    pub(super) fn exchange_queries(&mut self, clients: &mut impl Network) {
        let Some(deployment) = self.replica.deployment() else { return };

        self.programs.waiting.retain(|client, position| {
            let reply = deployment.attest(*position).map(|it| Message::Reply(Reply::Answers(it)));
            reply.map(|reply| clients.write(*client, |out| reply.encode(out))).is_none()
        });

        let links = &self.peers.list;
        deployment.ask(&mut |who, query| {
            if let Some(link) = links.get(who).and_then(|peer| peer.link) {
                clients.write(link, |out| Message::Query(query).encode(out));
            }
        });
    }
}

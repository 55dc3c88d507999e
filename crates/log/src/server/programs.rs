//! Carries what the [programs](crate::machine::programs) of the replicas tell each other, and decides
//! when a copy of the state is fetched. For example, a canary whose cache is discarded again and again
//! spends at most a fifth of its time on copies.

use super::{Protocol, Server};
use crate::events::Event;
use crate::machine::InnerMachine;
use crate::machine::programs::{
    Bequest, Letter, Needs, Notice, Peer, ProgramReport, ProgramSurvey, Rank,
};
use crate::message::Message;
use crate::obstacle::Obstacle;
use crate::platform::network::Network;
use crate::program_id::ProgramStatus;
use heardof_net::ClientId;
use heardof_node::lineage::SILENT;
use std::collections::BTreeMap;

/// The pause after a copy is so many times its duration, and at least so many nanoseconds.
const PAUSE_PER_COPY_TIME: u64 = 4;
const MIN_PAUSE: u64 = 100_000_000;
const PAUSE_AFTER_UNREADABLE: u64 = 10_000_000_000;

#[derive(Default)]
pub(super) struct Programs {
    /// The last answers of the members, by process id.
    reports: BTreeMap<usize, ProgramReport>,
    /// The own one, as the others know it.
    announced: Option<ProgramReport>,
    /// A replica with another program counts as present until this time.
    strangers_until: u64,
    needs: Needs,
    /// Whether the machine knows that the connections of the last epoch are gone.
    is_reset: bool,
    /// The links over which queries have left.
    links: BTreeMap<usize, Option<ClientId>>,
    /// The first parts of long messages.
    pieces: BTreeMap<ClientId, Vec<u8>>,
    /// Since when a copy is wanted, and the slots that it should have.
    wanted: Option<(u64, u64)>,
    next_copy_at: u64,
}

/// Which state a replica may give to another one.
pub(super) enum Gift {
    Present,
    Bequest(Bequest),
    Nothing,
}

impl Programs {
    /// Until its first review, a typed state may need its journals.
    pub(super) fn new(is_typed: bool) -> Programs {
        let needs = Needs { keeps_journals: is_typed, ..Needs::default() };
        Programs { needs, ..Programs::default() }
    }

    pub(super) fn status_of(&self, who: usize) -> Option<ProgramStatus> {
        self.reports.get(&who).map(|report| report.status)
    }

    #[inline]
    pub(super) fn is_busy(&self) -> bool {
        self.needs.has_letters
    }

    #[inline]
    pub(super) fn keeps_journals(&self) -> bool {
        self.needs.keeps_journals
    }

    pub(super) fn is_dependent(&self) -> bool {
        self.needs.is_dependent
    }

    pub(super) fn lacks_state(&self) -> bool {
        self.needs.lacks_state
    }

    /// Whether this replica takes a copy however far it is.
    #[inline]
    pub(super) fn wants_copy(&self) -> bool {
        self.wanted.is_some()
    }

    /// How many slots a copy from that member should have, if one is wanted.
    pub(super) fn wanted_from(&self, who: usize) -> Option<u64> {
        self.wanted.filter(|_| self.needs.sources.contains(&who)).map(|(_, slots)| slots)
    }

    /// A source that cannot copy its state sends its log instead, and the next request continues that.
    /// Otherwise this replica could stay behind, and the inquiries that prevent the copy wait for it.
    pub(super) fn note_slot(&mut self, from: usize, slot: u64) {
        if let Some((_, slots)) = &mut self.wanted
            && self.needs.sources.contains(&from)
        {
            *slots = slot.saturating_add(1).max(*slots);
        }
    }

    pub(super) fn note_copy(&mut self, is_readable: bool, now: u64) {
        let spent = self.wanted.take().map_or(0, |(since, _)| now.saturating_sub(since));
        let least = if is_readable { MIN_PAUSE } else { PAUSE_AFTER_UNREADABLE };
        self.next_copy_at = now + least.max(PAUSE_PER_COPY_TIME * spent);
    }

    pub(super) fn obstacle(&self) -> Option<Obstacle> {
        self.needs.obstacle.clone()
    }

    /// Keeps a part of a long message. `None`: the connection is to be closed.
    pub(super) fn put_piece(&mut self, from: ClientId, piece: &[u8]) -> Option<()> {
        let pieces = self.pieces.entry(from).or_default();
        pieces.extend_from_slice(piece);
        (pieces.len() <= 2 * crate::MAX_PROPOSAL).then_some(())
    }

    /// Puts those parts before the body of the last one.
    pub(super) fn complete(&mut self, from: ClientId, body: &mut Vec<u8>) {
        if let Some(mut whole) = self.pieces.remove(&from) {
            whole.append(body);
            *body = whole;
        }
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// A member has answered, or any replica has called.
    pub(super) fn hear_program(&mut self, who: Option<usize>, report: Option<ProgramReport>) {
        let Some((theirs, own)) = report.zip(self.replica.machine().program()) else { return };
        let [id, own] = [theirs, own].map(|report| report.status.id);
        if id != own {
            if self.programs.strangers_until <= self.now {
                self.heartbeats.hurry();
            }
            self.programs.strangers_until = self.now + 2 * SILENT;
        }

        let Some(who) = who else { return };
        let before = self.programs.reports.insert(who, theirs);
        if id != own && before.is_none_or(|before| before.status.id != id) {
            let event = Event::info("other_program").with("replica", self.name(who));
            self.events.emit(&event.with("program", id).with("own", own));
        }
    }

    /// Only the reference program sends its state. Another one steps in while it has no authority.
    pub(super) fn gift(&self) -> Gift {
        let Some(own) = self.replica.machine().program().filter(|own| own.term > 0) else {
            return Gift::Present;
        };
        let has_authority = self.programs.reports.iter().any(|(who, report)| {
            report.is_authority_since(own.term) && self.table.is_answering(*who, self.now)
        });

        match (own.rank, &self.programs.needs.bequest) {
            (Rank::Authority, _) => Gift::Present,
            _ if has_authority => Gift::Nothing,
            (_, Some(bequest)) => Gift::Bequest(bequest.clone()),
            (Rank::Exact, None) if !self.programs.lacks_state() => Gift::Present,
            _ => Gift::Nothing,
        }
    }

    pub(super) fn tell_machine(&mut self, notice: Notice) {
        let Some(deployment) = self.replica.deployment() else { return };
        if !std::mem::replace(&mut self.programs.is_reset, true) {
            deployment.hear(Notice::Reset);
        }

        match &notice {
            Notice::Query(..) => self.programs.needs.has_letters = true,
            Notice::CallerGone(caller) => _ = self.programs.pieces.remove(caller),
            Notice::Reply(..) | Notice::LinkLost(_) | Notice::Reset => {}
        }
        deployment.hear(notice);
    }

    pub(super) fn review_programs(&mut self, is_serving: bool) {
        if !self.programs.is_reset {
            self.tell_machine(Notice::Reset);
        }
        let reports = self.programs.reports.iter();
        let answering = reports.filter(|(who, _)| self.table.is_answering(**who, self.now));
        let peer = |(&who, &report)| Peer { who, report };

        let disk = self.disk.as_ref();
        let survey = ProgramSurvey {
            peers: answering.map(peer).collect(),
            members: self.replica.place().1,
            me: self.me.index(),
            is_member: !self.replica.is_learner(),
            is_serving,
            is_ready: self.health.is_ready,
            has_strangers: self.now < self.programs.strangers_until,
            stored_slots: disk.and_then(|disk| disk.snapshot_slot()).unwrap_or(0),
            is_storing: disk.is_some_and(|disk| disk.is_storing()),
            lacks_space: disk.is_some_and(|disk| disk.full > 0),
        };
        let Some(deployment) = self.replica.deployment() else { return };
        let needs = deployment.review(survey);

        self.disk.iter_mut().for_each(|disk| disk.take_only_copies(needs.is_dependent));
        if needs.has_requests {
            self.embedded.iter_mut().for_each(|sessions| sessions.wake());
        }
        self.programs.needs = needs;
        self.review_copies();
    }

    fn review_copies(&mut self) {
        let time = self.time();
        let Programs { needs, wanted, next_copy_at, .. } = &mut self.programs;
        let is_needed = needs.lacks_state || self.disk.as_ref().is_some_and(|it| it.lacks_copy());
        // Commands wait for the copy of a member with the reference program.
        let own = self.replica.machine().program().map(|own| own.status);
        let is_urgent = needs.lacks_state && own.is_some_and(|own| own.reference == Some(own.id));

        let is_due = is_urgent || self.now >= *next_copy_at;
        if !is_needed || !is_due || needs.sources.is_empty() {
            wanted.take_if(|_| !self.catch_up.is_fetching());
            return;
        }
        wanted.get_or_insert((self.now, self.replica.applied()));

        // Consecutive attempts go to different sources.
        let turn = (self.now / 1_000_000_000) as usize;
        self.catch_up.ask_soon(needs.sources[turn % needs.sources.len()], time);
    }

    /// Sends the letters of this turn.
    #[cold]
    pub(super) fn exchange_letters(&mut self, clients: &mut impl Network) {
        let links = &self.peers.list;
        let is_lost = |who: &usize, link: &mut _| links[*who].link != *link;
        for (who, _) in Vec::from_iter(self.programs.links.extract_if(.., is_lost)) {
            self.tell_machine(Notice::LinkLost(who));
        }

        let Some(deployment) = self.replica.deployment() else { return };
        deployment.send(self.shutdown.is_draining(), &mut |letter| match letter {
            Letter::Reply(to, reply) => clients.write(to, |out| Message::Reply(reply).encode(out)),
            Letter::Query(who, query) => {
                let Some(link) = self.peers.list.get(who).map(|peer| peer.link) else { return };
                self.programs.links.insert(who, link);
                link.inspect(|link| clients.write(*link, |out| Message::Query(query).encode(out)));
            }
        });

        // Commands may wait at all members for this news.
        let gist = |it: ProgramReport| {
            (it.term, it.rank >= Rank::Exact, it.details.map(|it| (it.has_joined, it.is_stored)))
        };
        let own = self.replica.machine().program();
        let before = std::mem::replace(&mut self.programs.announced, own);
        if before.is_some() && before.map(gist) != own.map(gist) {
            self.update_health();
            self.heartbeats.hurry();
            if own.is_some_and(|own| own.term > 0) && self.programs.strangers_until > self.now {
                self.push_heartbeat();
            }
        }
    }
}

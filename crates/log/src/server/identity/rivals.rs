//! Callers that are not the [member of their name](crate::cluster::occupant). For example, the old
//! machine of a member boots beside its replacement.
//!
//! A rival may read the log, so that it can take over when the member ends. Nothing else that it
//! sends counts: no vote, no command, no address, and no report about another replica.

use super::Route;
use crate::cluster::occupant::{Caller, Doubt};
use crate::events::Event;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::message::Message;
use crate::progress::Heartbeat;
use crate::server::{Protocol, Server};
use heardof_net::{ClientId, Remote};
use std::collections::BTreeMap;

/// How many rivals a heartbeat lists.
const MAX_LISTED: usize = 32;

/// By connection.
#[derive(Default)]
pub(in crate::server) struct Rivals(BTreeMap<ClientId, Rival>);

struct Rival {
    /// The member whose name it uses.
    member: usize,
    doubt: Doubt,
    arrived_at: u64,
    heard_at: u64,
    /// Its last heartbeat, which counts if the member turns out to be gone.
    beat: Box<Heartbeat>,
}

impl Rivals {
    #[inline]
    pub(in crate::server) fn contains(&self, connection: ClientId) -> bool {
        !self.0.is_empty() && self.0.contains_key(&connection)
    }

    pub(in crate::server) fn remove(&mut self, connection: ClientId) {
        self.0.remove(&connection);
    }

    /// For a heartbeat.
    pub(in crate::server) fn report(&self) -> Vec<(u64, Doubt)> {
        self.0.values().map(|rival| (rival.beat.run, rival.doubt)).take(MAX_LISTED).collect()
    }

    #[inline]
    fn has_run(&self, run: Option<u64>) -> bool {
        !self.0.is_empty() && self.0.values().any(|rival| Some(rival.beat.run) == run)
    }

    fn unverified(&self, member: usize) -> Vec<(ClientId, Box<Heartbeat>, u64)> {
        let is_open = |rival: &Rival| rival.member == member && rival.doubt == Doubt::Unverified;
        let open = self.0.iter().filter(|(_, rival)| is_open(rival));
        open.map(|(connection, rival)| (*connection, rival.beat.clone(), rival.heard_at)).collect()
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Takes the heartbeat of a replica that has called, unless that is a rival or foreign.
    pub(in crate::server) fn hear_call(&mut self, from: ClientId, beat: &Heartbeat) {
        self.judge_call(from, beat, self.now);
    }

    fn judge_call(&mut self, from: ClientId, beat: &Heartbeat, heard_at: u64) {
        let before = self.rivals.0.remove(&from);
        let arrived_at = before.as_ref().map_or(self.now, |rival| rival.arrived_at);

        if let Some((member, doubt)) = self.doubt_about(beat, arrived_at, heard_at) {
            match (before.map(|rival| rival.doubt), doubt) {
                // The next answer of the member decides.
                (None, Doubt::Unverified) => self.heartbeats.hurry(),
                (None | Some(Doubt::Unverified), Doubt::Twin | Doubt::Copy) => {
                    self.events.emit(&duplicate_name(beat, doubt))
                }
                (Some(_), _) => {}
            }
            let beat = beat.clone().into();
            self.rivals.0.insert(from, Rival { member, doubt, arrived_at, heard_at, beat });
            return;
        }

        if before.is_some() {
            // It repeats the commands that were dropped meanwhile.
            self.timing.note_drop();
        }
        let own = self.members.list[self.me.index()].peer;
        let is_addressed = beat.to.is_some_and(|to| to.identity == own);
        if self.check_heartbeat(beat, Route::Call { is_addressed }) {
            self.note_caller(from, beat);
        }
    }

    /// The member whose name a caller uses, if the caller is not that member. Names mean something
    /// only within a cluster that has its identity.
    fn doubt_about(
        &self,
        beat: &Heartbeat,
        arrived_at: u64,
        heard_at: u64,
    ) -> Option<(usize, Doubt)> {
        self.replica.charter()?;
        self.replica.credentials().admit(&beat.credentials).ok()?;
        let (sender, progress) = beat.sender()?;
        let member = self.members.place(sender.identity).filter(|who| *who != self.me.index())?;

        let known = self.peers.directory.locate(&self.members.list[member]);
        let addresses = known.as_ref().zip(progress.location.as_ref());
        let has_known_address = addresses.is_none_or(|(known, own)| known.clients == own.clients);

        let caller = Caller { presence: beat.presence(), has_known_address, arrived_at, heard_at };
        Some((member, self.table.judge(member, &caller, self.now)?))
    }

    /// The member has answered, or its link has ended. Its callers learn at once what follows.
    pub(in crate::server) fn review_rivals(&mut self, member: usize) {
        for (from, beat, heard_at) in self.rivals.unverified(member) {
            self.judge_call(from, &beat, heard_at);

            if self.rivals.0.get(&from).is_none_or(|rival| rival.doubt != Doubt::Unverified) {
                self.connections.send(from, &Message::Heartbeat(self.heartbeat(None).into()));
            }
        }
    }

    /// Whether votes may pass between this replica and that process.
    #[inline]
    pub(in crate::server) fn admits_votes_of(&self, remote: Remote) -> bool {
        let member = remote.process.index();
        // Frames do not name a protocol, and such a member would misread their commands.
        if self.peers.list.get(member).is_some_and(|peer| peer.is_outdated) {
            return false;
        }

        let is_displacing = || {
            self.table.has_other_run(member, remote.run)
                && self.table.is_answering(member, self.now)
        };
        remote.run.is_none() || !self.rivals.has_run(remote.run) && !is_displacing()
    }

    /// Whether this replica may open connections for votes. Those of a duplicate must not take
    /// the place of the member's.
    #[inline]
    pub(in crate::server) fn may_call_voters(&self) -> bool {
        let has_vote = self.replica.knows_place() || self.replica.charter().is_none();
        has_vote && !self.acceptance.is_duplicate() || injected(Bug::RivalAccepted)
    }
}

fn duplicate_name(beat: &Heartbeat, doubt: Doubt) -> Event {
    let progress = beat.sender().map(|(_, progress)| progress);
    let location = progress.and_then(|progress| progress.location.as_ref());
    let why = if doubt == Doubt::Copy {
        "a copy of this member's data directory runs beside the member, and is ignored; stop it"
    } else {
        "a second process uses the name of this member, and is ignored while the member answers; \
         stop one of the two"
    };

    Event::warn("duplicate_name")
        .with("replica", progress.map_or_else(String::new, |progress| progress.name()))
        .with("caller", location.map_or_else(String::new, |location| location.clients.to_string()))
        .with("why", why)
}

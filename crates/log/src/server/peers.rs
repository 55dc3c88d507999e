//! The other replicas: how this one reaches them, and what it does with their messages.
//!
//! Each replica connects to the client addresses of the others and sends its requests there. It
//! trusts answers only on connections that it has opened.

use super::clients::connections::{Connection, Flow};
use super::messages::{FOLLOW, HELLO, POLL, frame, hello, is_equal, kind};
use super::startup::PeerState;
use super::versions::VERSION;
use super::{Protocol, Server};
use crate::batch::Batch;
use crate::cluster::Credentials;
use crate::cluster::directory::{Directory, Endpoints};
use crate::cluster::members::Members;
use crate::config::settings::{Listen, Settings};
use crate::injected_bug::{Bug, injected};
use crate::machine::StateMachine;
use crate::operation::Action;
use crate::platform::network::Network;
use crate::progress::Heartbeat;
use crate::replica::ForwardReason;
use heardof_core::Pid;
use heardof_core::value::{decode_all, encoded};
use heardof_net::{Address, ClientId, Endpoint};

/// How long a replica may owe an answer before it is called anew, in nanoseconds. After a while
/// without a network, a connection is silent for as long again: the system tries it less and less
/// often.
const SILENT: u64 = 1_000_000_000;
/// How long a message is at most. What announces more is none.
pub(crate) const MAX_MESSAGE_BYTES: usize = 512 * 1024;

/// What this server knows of all replicas, itself included, by process id.
pub(super) struct Peers {
    pub(super) list: Vec<Peer>,
    pub(super) directory: Directory,
    /// What another replica has to know; empty: nothing.
    pub(super) secret: String,
    /// Replicas show a certificate.
    pub(super) are_certified: bool,
    /// When they are asked again how far they are, or which replicas there are.
    pub(super) ask_at: u64,
    me: usize,
    listen: Listen,
}

pub(super) struct Peer {
    pub(super) endpoints: Endpoints,
    /// The connection that this server has opened to it.
    pub(super) link: Option<ClientId>,
    /// What it has last shown on that connection.
    pub(super) credentials: Option<Credentials>,
    /// Since when it owes an answer.
    owes_since: Option<u64>,
    /// It has gone on to the next epoch.
    pub(super) has_moved: bool,
}

impl Peers {
    pub(super) fn new(
        me: Pid,
        members: &Members,
        directory: Directory,
        config: &Settings,
    ) -> Peers {
        let peer = |member| {
            let endpoints = Endpoints::default();
            directory.locate(member).inspect(|location| endpoints.set(location));
            Peer { endpoints, link: None, credentials: None, owes_since: None, has_moved: false }
        };
        let list = members.list.iter().map(peer).collect();
        Peers {
            list,
            directory,
            secret: config.secret.clone(),
            are_certified: config.certificates.is_some(),
            ask_at: 0,
            me: me.index(),
            listen: config.listen.clone(),
        }
    }

    /// Where this replica listens for clients.
    pub(super) fn listen_address(&self) -> Option<Address> {
        self.listen.clients.clone().or_else(|| self.list[self.me].endpoints.clients.address())
    }

    /// Whether there are other replicas.
    #[inline]
    pub(super) fn has_others(&self) -> bool {
        self.list.len() > 1
    }

    /// The process ids of the other replicas.
    pub(super) fn others(&self) -> impl Iterator<Item = usize> + use<> {
        let me = self.me;
        (0..self.list.len()).filter(move |other| *other != me)
    }

    /// The next replica, not this one.
    pub(super) fn after(&self, who: usize) -> usize {
        let (next, n) = (who + 1, self.list.len());
        if next % n == self.me { (next + 1) % n } else { next % n }
    }

    /// Which replica this server has reached over a connection.
    pub(super) fn at(&self, link: ClientId) -> Option<usize> {
        self.list.iter().position(|peer| peer.link == Some(link))
    }
}

/// Why commands come with a message of this kind.
fn forward_reason(kind: u8) -> Option<ForwardReason> {
    match kind {
        kind::COMMANDS => Some(ForwardReason::Propose),
        kind::AFRESH => Some(ForwardReason::Afresh),
        kind::PASS_ON => Some(ForwardReason::PassOn),
        kind::LEAD => Some(ForwardReason::Lead),
        _ => None,
    }
}

impl<S: StateMachine, F: Protocol> Server<S, F> {
    /// Where the node sends its votes, by process id, and where it listens. That of a learner calls
    /// no other.
    pub(crate) fn peer_endpoints(&self) -> Vec<Endpoint> {
        let endpoint = |(who, peer): (usize, &Peer)| match &self.peers.listen.peers {
            Some(listen) if who == self.me.index() => {
                let endpoint = Endpoint::default();
                endpoint.set(listen);
                endpoint
            }
            _ if who == self.me.index() || !self.replica.is_learner() => {
                peer.endpoints.peers.clone()
            }
            _ => Endpoint::default(),
        };
        self.peers.list.iter().enumerate().map(endpoint).collect()
    }

    pub(super) fn name(&self, who: usize) -> String {
        self.peers.directory.name(&self.members.list[who])
    }

    /// Takes the messages of another replica. `answers`: over a connection that this one has
    /// opened.
    pub(super) fn replica_says(
        &mut self,
        from: ClientId,
        answers: bool,
        bytes: &[u8],
    ) -> Option<usize> {
        if answers && let Some(who) = self.peers.at(from) {
            self.peers.list[who].owes_since = None;
        }
        let mut rest = bytes;
        while let Some((head, more)) = rest.split_first_chunk::<4>()
            && let Some((body, more)) = more.split_at_checked(u32::from_le_bytes(*head) as usize)
        {
            let (kind, body) = body.split_first()?;
            let (word, body) = body.split_first_chunk::<8>()?;
            if let Some(Connection::Caller { is_trusted: is_trusted @ false, .. }) =
                self.connections.all.get_mut(&from)
            {
                // Nothing else before it.
                *is_trusted = *kind == kind::SECRET && is_equal(body, self.peers.secret.as_bytes());
                if !*is_trusted {
                    return None;
                }
            }
            let word = u64::from_le_bytes(*word);
            let credentials = self.credentials_at(from);
            let is_heartbeat = *kind == kind::MEMBERS && Heartbeat::is_in(body);
            // An operator shows no credentials, and the earliest release answers a heartbeat with
            // other text.
            let needs_none = matches!(*kind, kind::SECRET | kind::MEMBERS) && credentials.is_none();
            match (is_heartbeat || needs_none || self.admits(credentials), answers) {
                _ if self.replica.has_failed() => break,
                (true, true) => self.answered(from, *kind, word, body)?,
                (true, false) => self.asked(from, *kind, word, body)?,
                (false, _) if credentials.is_none() => return None,
                (false, _) => {}
            }
            rest = more;
        }
        if answers
            && !rest.is_empty()
            && let Some(who) = self.peers.at(from)
        {
            self.catch_up.note_arriving(who, self.now + self.timing.answer_delay());
        }

        let announced =
            rest.first_chunk::<4>().map_or(0, |length| u32::from_le_bytes(*length) as usize);
        (announced <= MAX_MESSAGE_BYTES).then_some(bytes.len() - rest.len())
    }

    /// A request of another replica, or commands. `None`: it is no message.
    fn asked(&mut self, from: ClientId, kind: u8, word: u64, body: &[u8]) -> Option<()> {
        if let Some(reason) = forward_reason(kind) {
            self.replica.receive(reason, word, body);
            return Some(());
        }
        match kind {
            kind::SECRET => {}
            kind::ASK if body == [FOLLOW] && word >= self.replica.applied() => {
                _ = self.outgoing.learners.insert(from, word)
            }
            kind::ASK => self.serve_log(from, word, body),
            kind::PARTS => self.asked_for_parts(from, word, body)?,
            kind::REACH if body == [POLL] => self.polls.push(from, word),
            kind::REACH => {
                self.replica.offer_barrier(word);
                if let Some(reach) = self.replica.reach() {
                    self.send(from, kind::REACHED, &[&word.to_le_bytes(), &reach.to_le_bytes()]);
                }
            }
            kind::CARRY => self.replica.carry(word, decode_all(body).ok()?),
            kind::WHERE => self.answer_where(from),
            kind::MEMBERS => {
                let text = std::str::from_utf8(body).ok()?;
                match (Heartbeat::parse(text), Action::parse(text)) {
                    (Some(beat), _) => self.answer_heartbeat(from, beat)?,
                    (None, Some(action)) => self.operations.request(from, action, self.now)?,
                    (None, None) => self.answer_members(from, text),
                }
            }
            _ => return None,
        }
        Some(())
    }

    /// What a replica answers that this one has called. `None`: it is no answer.
    fn answered(&mut self, from: ClientId, kind: u8, word: u64, body: &[u8]) -> Option<()> {
        match kind {
            kind::DECIDED | kind::SNAPSHOT | kind::OFFER | kind::STREAM
                if !self.peers.at(from).is_some_and(|who| self.trusts_log_of(who)) => {}
            kind::NOTHING => {
                if let Some(time) = body.first_chunk() {
                    self.replica.hear_time(u64::from_le_bytes(*time));
                }
                self.log_ended(from);
            }
            kind::DECIDED => self.learn(word, Batch::from_bytes(body).ok()?),
            kind::SNAPSHOT => self.old_part(from, word, body)?,
            kind::OFFER => self.offered(from, word, body)?,
            kind::PART => self.part_came(word, body)?,
            kind::STREAM => self.offered_stream(from, word, body)?,
            kind::NO_COPY => self.source_has_failed(from, &String::from_utf8_lossy(body)),
            kind::END => self.stream_ends(word, body)?,
            kind::REACHED => self.heard_reach(from, word, body)?,
            kind::MEMBERS if body == VERSION.as_bytes() => self.is_newer(from),
            kind::MEMBERS => {
                let text = std::str::from_utf8(body).ok()?;
                match (Members::parse(text), Heartbeat::parse(text)) {
                    (Some(members), _) => self.heard_members(from, &members),
                    (None, None)
                        if self
                            .peers
                            .at(from)
                            .is_some_and(|who| self.heartbeats.is_reporting(who)) =>
                    {
                        self.heard_reply(text)
                    }
                    (None, beat) => self.heard_heartbeat(from, beat),
                }
            }
            kind::HERE => {
                let (who, body) = body.split_first_chunk()?;
                self.heard_where(
                    from,
                    u16::from_le_bytes(*who),
                    PeerState::from_bytes(word, body)?,
                );
            }
            // Over such a connection a replica may ask, too.
            _ => return self.asked(from, kind, word, body),
        }
        Some(())
    }

    /// Sends a message over this connection at the end of the turn.
    pub(super) fn send(&mut self, to: ClientId, kind: u8, parts: &[&[u8]]) {
        let mut out = vec![];
        frame(&mut out, kind, parts);
        self.connections.out.push((to, out));
    }

    /// Sends a message to each of these replicas.
    pub(super) fn ask(
        &mut self,
        peers: impl Iterator<Item = usize>,
        clients: &mut impl Network,
        kind: u8,
        parts: &[&[u8]],
    ) {
        for to in peers {
            if let Some(link) = self.link(to, clients) {
                clients.write(link, |out| frame(out, kind, parts));
            }
        }
    }

    /// Sends commands to the replicas that are to propose them, or pass them on.
    pub(super) fn forward(&mut self, clients: &mut impl Network) {
        if self.is_unaffiliated() && !injected(Bug::ForwardsToNeighbour) {
            return;
        }
        while let Some((to, reason, incarnation, records)) = self.replica.forward() {
            let kind = match reason {
                ForwardReason::Propose => kind::COMMANDS,
                ForwardReason::Afresh => kind::AFRESH,
                ForwardReason::PassOn => kind::PASS_ON,
                ForwardReason::Lead => kind::LEAD,
            };
            let mut out = vec![];
            frame(&mut out, kind, &[&incarnation.to_le_bytes(), records]);
            if let Some(link) = self.link(to.index(), clients) {
                clients.send(link, &out);
            }
        }
    }

    /// Sends the other voters the batches that the algorithm does not commit when it gets them here.
    pub(super) fn relay(&mut self, clients: &mut impl Network) {
        let batches = self.replica.batches_to_relay(self.timing.timeout(), MAX_MESSAGE_BYTES / 2);
        if !batches.is_empty() {
            let voters = self.replica.voters().to_vec();
            let others = self.peers.others().filter(|who| voters.contains(&Pid::new(*who)));
            let first = self.replica.segment().first.to_le_bytes();
            self.ask(others, clients, kind::CARRY, &[&first, &encoded(&batches)]);
        }
    }

    /// Asks the other replicas what reads have to wait for.
    pub(super) fn ask_for_reads(&mut self, clients: &mut impl Network) {
        self.send_poll(clients);
        let (question, peers) = self.replica.questions();
        self.ask(
            peers.into_iter().map(Pid::index),
            clients,
            kind::REACH,
            &[&question.to_le_bytes()],
        );
    }

    /// The connection to a replica has ended. If it has answered there, it may have restarted.
    pub(super) fn replace_link(&mut self, to: usize, link: Option<ClientId>) {
        let peer = &mut self.peers.list[to];
        peer.link = link;
        if peer.credentials.take().is_some() {
            self.histories.forget(to, self.now);
        }
    }

    /// A connection for a request: a new one if the last request was not answered for long.
    pub(super) fn lively_link(
        &mut self,
        to: usize,
        clients: &mut impl Network,
    ) -> Option<ClientId> {
        let peer = &mut self.peers.list[to];
        let patience = SILENT + self.timing.answer_delay() + self.timing.allowance();
        if peer.owes_since.is_some_and(|since| self.now.saturating_sub(since) > patience)
            && let Some(silent) = peer.link.take()
        {
            clients.cut(silent);
            peer.owes_since = None;
        }
        peer.owes_since.get_or_insert(self.now);
        self.link(to, clients)
    }

    /// A connection with a replica, new if need be.
    pub(super) fn link(&mut self, to: usize, clients: &mut impl Network) -> Option<ClientId> {
        let peer = &self.peers.list[to];
        if peer.link.is_none() {
            let link = clients.call(Pid::new(to), &peer.endpoints.clients).ok()?;
            self.replace_link(to, Some(link));
            clients.send(link, &hello(&self.peers.secret));
            self.connections.all.insert(link, Connection::Called);
            self.send_heartbeat(to, link, clients);
        }
        self.peers.list[to].link
    }
}

impl<C: Default> Connection<C> {
    /// What a new connection is, by its first bytes; `next`: the number of the next command in its
    /// session. `None`: a replica that does not show a certificate where it has to.
    pub(super) fn identified(
        &self,
        bytes: &[u8],
        peers: &Peers,
        next: u32,
    ) -> Option<Connection<C>> {
        if bytes.first() != Some(&HELLO) {
            return Some(Connection::Client(C::default(), Flow::new(next)));
        }
        let is_welcome = !peers.are_certified || matches!(self, Connection::Certified);
        is_welcome
            .then(|| Connection::Caller { is_trusted: peers.secret.is_empty(), credentials: None })
    }
}

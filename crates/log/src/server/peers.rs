//! The links to the other replicas, and the commands that go over them.
//!
//! Each replica connects to the client addresses of the others and sends its requests there. It
//! trusts answers only on connections that it has opened.

use super::authentication::Trust;
use super::clients::connections::{Connection, Flow};
use super::clients::freshness::Freshness;
use super::log_request::LogRequest;
use super::{Protocol, Server};
use crate::cluster::Credentials;
use crate::cluster::directory::{Directory, Endpoints};
use crate::cluster::members::Members;
use crate::config::settings::{Listen, Settings};
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use crate::message::{HELLO, Message};
use crate::platform::network::Network;
use heardof_core::Pid;
use heardof_core::value::encoded;
use heardof_net::{Address, ClientId, Endpoint};
use heardof_node::redial::{OVERDUE, Redial};

/// What this server knows of all replicas, itself included, by process id.
pub(super) struct Peers {
    pub(super) list: Vec<Peer>,
    pub(super) directory: Directory,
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
    pub(super) redial: Redial,
    /// A second one, while the link is silent.
    pub(super) probe: Option<ClientId>,
    /// What it has last shown on that connection.
    pub(super) credentials: Option<Credentials>,
    /// What this server has asked for on that connection.
    pub(super) log_request: LogRequest,
    /// When commands were last sent to it.
    forwarded_at: u64,
    /// It has gone on to the next epoch.
    pub(super) has_moved: bool,
    /// Its last answer is of a release that cannot read the formats.
    pub(super) is_outdated: bool,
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
            Peer {
                endpoints,
                link: None,
                redial: Redial::default(),
                probe: None,
                credentials: None,
                log_request: LogRequest::default(),
                forwarded_at: 0,
                has_moved: false,
                is_outdated: false,
            }
        };
        let list = members.list.iter().map(peer).collect();
        Peers {
            list,
            directory,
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

    /// A connection that is no link has brought the answer that a probe asks for.
    pub(super) fn note_probe_answer(&mut self, connection: ClientId, now: u64) {
        let probed = self.list.iter_mut().filter(|peer| peer.probe == Some(connection));
        probed.for_each(|peer| peer.redial.note_probe_answer(now));
    }

    pub(super) fn note_probe_end(&mut self, connection: ClientId) {
        for peer in self.list.iter_mut().filter(|peer| peer.probe == Some(connection)) {
            peer.probe = None;
            peer.redial.hurry();
        }
    }

    /// Ends the connection to a replica. The next message opens a new one.
    pub(super) fn cut(&mut self, who: usize, clients: &mut impl Network) {
        if let Some(link) = self.list[who].link.take() {
            clients.cut(link);
        }
    }

    /// Which replica this server has reached over a connection.
    pub(super) fn at(&self, link: ClientId) -> Option<usize> {
        self.list.iter().position(|peer| peer.link == Some(link))
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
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

    /// Sends a message to each of these replicas.
    pub(super) fn ask(
        &mut self,
        peers: impl IntoIterator<Item = usize>,
        clients: &mut impl Network,
        message: &Message<'_>,
    ) {
        for to in peers {
            if let Some(link) = self.link(to, clients) {
                clients.write(link, |out| message.encode(out));
            }
        }
    }

    /// Sends commands to the replicas that are to propose them, or pass them on.
    pub(super) fn forward(&mut self, clients: &mut impl Network) {
        // Commands of own clients have this release's formats.
        let must_wait = self.is_unaffiliated() || !self.may_write();
        if must_wait && !injected(Bug::ForwardsToNeighbour) {
            return;
        }
        while let Some((to, reason, incarnation, records)) = self.replica.forward() {
            let out = Message::Forward { reason, incarnation, records }.to_bytes();
            let Some(link) = self.link(to.index(), clients) else { continue };

            // No heartbeat leaves while one is unanswered, so the commands would seem stale.
            let last = std::mem::replace(&mut self.peers.list[to.index()].forwarded_at, self.now);
            if self.now - last > OVERDUE && self.table.owes_answer(to.index()) {
                self.send_untimed_heartbeat(to.index(), link, clients);
            }
            clients.send(link, &out);
        }
    }

    /// Sends the other voters the batches that the algorithm does not commit when it gets them here.
    pub(super) fn relay(&mut self, clients: &mut impl Network) {
        let batches = self.replica.batches_to_relay(self.timing.timeout());
        if !batches.is_empty() {
            let voters = self.replica.membership.voters().to_vec();
            let others = self.peers.others().filter(|who| voters.contains(&Pid::new(*who)));
            let segment = self.replica.segment().first;
            self.ask(others, clients, &Message::Carry { segment, batches: &encoded(&batches) });
        }
    }

    /// The connection to a replica has ended. If it has answered there, it may have restarted.
    pub(super) fn replace_link(&mut self, to: usize, link: Option<ClientId>) {
        let peer = &mut self.peers.list[to];
        peer.link = link;
        peer.log_request = LogRequest::default();
        if peer.credentials.take().is_some() {
            self.histories.forget(to, self.now);
        }
    }

    /// A connection with a replica, new if need be.
    pub(super) fn link(&mut self, to: usize, clients: &mut impl Network) -> Option<ClientId> {
        let peer = &self.peers.list[to];
        if peer.link.is_none() {
            let link = clients.call(Pid::new(to), &peer.endpoints.clients).ok()?;
            self.replace_link(to, Some(link));
            self.peers.list[to].redial.note_call(self.now);
            self.connections.all.insert(link, Connection::Called);
            self.send_heartbeat(to, link, clients);
        }
        self.peers.list[to].link
    }
}

impl<C: Default> Connection<C> {
    /// What a new connection is, by its first bytes; a client gets the `flow` of a new session.
    /// `None`: a replica that does not show a certificate where it has to.
    pub(super) fn identified(
        &self,
        bytes: &[u8],
        peers: &Peers,
        trust: Trust,
        flow: impl FnOnce() -> Flow,
    ) -> Option<Connection<C>> {
        if bytes.first() != Some(&HELLO) {
            return Some(Connection::Client(C::default(), flow()));
        }
        let is_welcome = !peers.are_certified || matches!(self, Connection::Certified);
        is_welcome.then(|| Connection::Caller {
            trust,
            credentials: None,
            freshness: Freshness::default(),
        })
    }
}

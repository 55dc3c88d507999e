//! The connections of a server, and the limits on each client's requests in flight.

use super::freshness::Freshness;
use super::input::{DenialReports, InputTotal};
use super::sessions::SessionPool;
use crate::cluster::Credentials;
use crate::machine::InnerMachine;
use crate::message::Message;
use crate::platform::network::Network;
use crate::replica::Replica;
use crate::server::authentication::Trust;
use crate::server::{Protocol, Server};
use heardof_net::ClientId;
use std::collections::BTreeMap;
use std::time::Duration;

/// How many bytes of answers a client may wait for at once.
const ANSWERS: usize = 512 * 1024;
/// How many commands it may have under way in any case, and at most.
const AT_ONCE: (usize, usize) = (2, 4096);
/// How long an answer is assumed to be before there was one.
const UNKNOWN: usize = 32 * 1024;
/// When the replica has no [room](Replica::room), no client is read from until it has so many bytes.
const RESUMING_ROOM: usize = 512 * 1024;
/// With so many bytes of reads waiting, no client is read from until half of them have gone.
pub(crate) const WAITING_READS: usize = 16 << 20;

/// What is at the other end of a connection.
pub(crate) enum Connection<C> {
    /// It has not sent anything.
    New,
    /// Nor has this one, but its certificate is of the replicas' authority.
    Certified,
    /// A client, with what its protocol keeps.
    Client(C, Flow),
    /// A replica that has called this one, and may ask. An operator is such a caller, too, but
    /// shows no credentials.
    Caller { trust: Trust, credentials: Option<Box<Credentials>>, freshness: Freshness },
    /// A replica that this one has called: its answers are believed.
    Called,
    /// A client that is being disconnected.
    Denied,
}

impl<C> Connection<C> {
    /// Whether a replica has opened it, and not an operator or a client.
    pub(crate) fn is_from_replica(&self) -> bool {
        matches!(self, Connection::Caller { credentials: Some(_), .. })
    }
}

/// What a client has under way.
#[derive(Clone, Copy)]
pub(crate) struct Flow {
    pub(crate) session: u32,
    /// The number of its first command in the session.
    pub(crate) first: u32,
    /// How many commands are not answered.
    pub(crate) open: usize,
    /// How long its answers are: the longest, slowly forgotten.
    length: usize,
    /// When commands of it were last taken.
    pub(crate) served_at: u64,
    /// It has enough under way, and is read from later.
    pub(crate) is_held: bool,
    /// It waits for something besides answers.
    pub(crate) waits: bool,
    /// How many bytes it has sent that are not submitted, as of its last read.
    pub(crate) input: usize,
    /// An embedded program wants a turn within this time.
    pub(crate) wake_after: Option<Duration>,
}

impl Flow {
    /// Gives a client a session.
    pub(crate) fn new<S: InnerMachine>(
        client: ClientId,
        sessions: &mut SessionPool,
        replica: &Replica<S>,
    ) -> Flow {
        let session = sessions.take(client);
        let first = replica.next(session);
        Flow {
            session,
            first,
            open: 0,
            length: UNKNOWN,
            served_at: 0,
            is_held: false,
            waits: false,
            input: 0,
            wake_after: None,
        }
    }

    /// For commands whose answers are not sent.
    pub(crate) fn without_answers(self) -> Flow {
        Flow { length: 1, ..self }
    }

    /// How many commands it may have under way.
    pub(crate) fn most(&self) -> usize {
        (ANSWERS / self.length.max(1)).clamp(AT_ONCE.0, AT_ONCE.1)
    }

    pub(crate) fn answer(&mut self, length: usize) {
        self.open = self.open.saturating_sub(1);
        self.length = length.max(self.length - self.length / 16);
    }
}

/// All connections, and what is to be done with them at the end of the turn.
pub(crate) struct Connections<C> {
    pub(crate) all: BTreeMap<ClientId, Connection<C>>,
    pub(crate) sessions: SessionPool,
    /// Clients that are [held](Flow::is_held).
    pub(crate) held: Vec<ClientId>,
    /// Too many bytes of commands or reads have waited, and no client is read from yet.
    pub(crate) is_full: bool,
    pub(crate) input: InputTotal,
    pub(crate) denials: DenialReports,
    /// What is to be sent before the answers of this turn.
    pub(crate) early: Vec<(ClientId, Vec<u8>)>,
    /// What is to be sent after them.
    pub(crate) out: Vec<(ClientId, Vec<u8>)>,
    /// Which connections are to be closed.
    pub(crate) hang_up: Vec<ClientId>,
    /// The connections beyond the limit of clients. Only replicas, operators and health checks are
    /// served there.
    pub(crate) overflow: Vec<ClientId>,
}

impl<C> Default for Connections<C> {
    fn default() -> Connections<C> {
        Connections {
            all: BTreeMap::new(),
            sessions: SessionPool::default(),
            held: vec![],
            is_full: false,
            input: InputTotal::default(),
            denials: DenialReports::default(),
            early: vec![],
            out: vec![],
            hang_up: vec![],
            overflow: vec![],
        }
    }
}

impl<C> Connections<C> {
    /// Those that speak the protocol of the clients.
    pub(crate) fn clients(&self) -> impl Iterator<Item = ClientId> {
        let clients = self.all.iter().filter(|(_, it)| matches!(it, Connection::Client(..)));
        clients.map(|(client, _)| *client)
    }

    pub(crate) fn count_clients(&self) -> usize {
        self.all.values().filter(|connection| matches!(connection, Connection::Client(..))).count()
    }

    /// Whether a replica has called, and its bytes may be old.
    #[inline]
    pub(crate) fn is_stale(&self, client: ClientId) -> bool {
        matches!(self.all.get(&client), Some(Connection::Caller { freshness, .. }) if freshness.is_stale())
    }

    /// Notes which connections are beyond the limit of clients, and keeps those of replicas and
    /// operators.
    #[inline]
    pub(crate) fn update_overflow(&mut self, clients: &mut impl Network) {
        let is_trusted = |client: &&ClientId| match self.all.get(client) {
            Some(Connection::Caller { trust, .. }) => trust.is_established(),
            _ => false,
        };
        self.overflow.iter().filter(is_trusted).for_each(|client| clients.keep(*client));
        self.overflow.clear();
        self.overflow.extend(clients.overflow());
    }

    /// Sends a message at the end of the turn.
    pub(crate) fn send(&mut self, to: ClientId, message: &Message<'_>) {
        self.out.push((to, message.to_bytes()));
    }

    /// Sends what waits, and closes connections.
    pub(crate) fn flush(&mut self, clients: &mut impl Network) {
        for (client, bytes) in std::mem::take(&mut self.out) {
            clients.send(client, &bytes);
        }
        self.hang_up.drain(..).for_each(|client| clients.hang_up(client));
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    /// Reads again from clients that were held, once half of what they may have under way is
    /// answered. The one that was served longest ago goes first: a few may fill all there is.
    pub(crate) fn listen_again(&mut self, clients: &mut impl Network) {
        let has_reads = self.connections.is_full && self.replica.reads.bytes() > WAITING_READS / 2;
        if self.replica.room() < RESUMING_ROOM || has_reads {
            return;
        }
        let Connections { all, held, is_full, .. } = &mut self.connections;
        *is_full = false;
        let mut next = vec![];
        held.retain(|client| match all.get_mut(client) {
            Some(Connection::Client(_, flow)) => {
                flow.is_held =
                    2 * flow.open > flow.most() || self.outgoing.brake.holds(flow.session);
                if !flow.is_held {
                    next.push((flow.served_at, *client));
                }
                flow.is_held
            }
            _ => false,
        });
        next.sort_unstable();
        next.into_iter().for_each(|(_, client)| clients.listen(client));
    }
}

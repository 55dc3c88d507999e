//! The network interface of a driver: receive and send frames.
//!
//! It uses one readiness queue of the operating system and no thread. Frames are delivered directly
//! from the read buffer. Outgoing frames are collected until [`Transport::flush`], which does one
//! write per connection.

use crate::clock::now;
use crate::listener::Listener;
use crate::refused::{Losses, Receiver, Remote};
use crate::tcp::{Opening, Tcp};
use crate::tls::{Certificates, Tls};
use crate::udp::Udp;
use crate::{Cluster, NetError, TransportKind};
use heardof_core::Pid;
use mio::{Events, Poll, Registry};
use std::io::ErrorKind;
use std::time::{Duration, Instant};

/// How many readiness events are taken at once. More stay with the system for the next turn.
const EVENTS: usize = 256;

enum Link {
    Udp(Udp),
    Tcp(Box<Tcp>),
}

/// The network as one process sees it.
pub(crate) struct Transport {
    poll: Poll,
    events: Events,
    link: Link,
    pub(crate) losses: Losses,
}

impl Transport {
    /// Listens at the own address.
    pub(crate) fn open(
        cluster: &Cluster,
        opening: Opening,
        certificates: &Certificates,
    ) -> Result<Transport, NetError> {
        let me = opening.process();
        let listen = |error| NetError::Listen { me, address: cluster.addresses[me.index()], error };
        let poll = Poll::new().map_err(NetError::Network)?;
        let registry = poll.registry().try_clone().map_err(NetError::Network)?;
        let link = match cluster.transport {
            TransportKind::Udp => {
                let addresses = cluster.resolve()?;
                let listen = |error| NetError::Listen { me, address: addresses[me.index()], error };
                Link::Udp(Udp::open(&addresses, me, &registry).map_err(listen)?)
            }
            TransportKind::Tcp | TransportKind::Tls => {
                let tls = (cluster.transport == TransportKind::Tls)
                    .then(|| Tls::open(cluster, me, certificates))
                    .transpose()?;
                let own = cluster
                    .endpoint(me)
                    .address()
                    .unwrap_or_else(|| cluster.addresses[me.index()].into());
                Link::Tcp(
                    Tcp::open(cluster, opening, Listener::bind(me, &own)?, registry, tls)
                        .map_err(listen)?
                        .into(),
                )
            }
        };
        Ok(Transport {
            poll,
            events: Events::with_capacity(EVENTS),
            link,
            losses: Losses::default(),
        })
    }

    /// Whether something can be read without waiting.
    pub(crate) fn has_more(&self) -> bool {
        match &self.link {
            Link::Udp(udp) => udp.has_more(),
            Link::Tcp(tcp) => tcp.has_more(),
        }
    }

    /// Waits until something happens, at most so long, and says when that was.
    pub(crate) fn wait(&mut self, at_most: Duration) -> Result<Instant, NetError> {
        let more = self.has_more();
        match self.poll.poll(&mut self.events, Some(if more { Duration::ZERO } else { at_most })) {
            Err(error) if error.kind() != ErrorKind::Interrupted => Err(NetError::Network(error)),
            _ => Ok(now()),
        }
    }

    /// Hands over the frames that are there, up to a bound.
    pub(crate) fn receive(&mut self, now: Instant, receiver: &mut impl Receiver) {
        match &mut self.link {
            Link::Udp(udp) => {
                let is_ready = !self.events.is_empty();
                udp.receive(is_ready, &mut self.losses, &mut |from, bytes| {
                    receiver.frame(Remote::new(from, None), bytes);
                });
            }
            Link::Tcp(tcp) => tcp.turn(now, &self.events, &mut self.losses, receiver),
        }
    }

    /// What the last wait was told.
    pub(crate) fn events(&self) -> &Events {
        &self.events
    }

    /// Where other connections are to be watched, too.
    pub(crate) fn registry(&self) -> &Registry {
        self.poll.registry()
    }

    /// Sends a frame, at the latest with the next [`flush`](Transport::flush), or drops it: the
    /// network may lose what it likes.
    pub(crate) fn send(&mut self, to: Pid, frame: &[u8]) {
        match &mut self.link {
            Link::Udp(udp) => udp.send(to, frame, &mut self.losses),
            Link::Tcp(tcp) => tcp.send(to, frame, &mut self.losses),
        }
    }

    /// Whether [`send`](Transport::send) may open a connection.
    #[inline]
    pub(crate) fn allow_calls(&mut self, may_call: bool) {
        if let Link::Tcp(tcp) = &mut self.link {
            tcp.allow_calls(may_call);
        }
    }

    /// Hands to the system what waits, as far as it takes it.
    pub(crate) fn flush(&mut self) {
        match &mut self.link {
            Link::Udp(_) => {}
            Link::Tcp(tcp) => tcp.flush(),
        }
    }
}

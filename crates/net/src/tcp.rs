//! Frames over TCP: one connection for each pair of processes, opened by the first one that has a
//! frame to send.
//!
//! ```text
//!   p0 ── call ──► p1     p1 answers on the same connection: what the system acknowledges travels with what the processes say
//!   p0 ◄── call ── p1     both at once: the call of the higher id is used, the other one ends
//! ```
//!
//! A frame is preceded by its length: four bytes, little-endian. Both ends begin with an
//! [introduction], which identifies the sender of all their frames. Without TLS that identity is
//! trusted; with TLS it has to match the certificate. A connection that fails or violates the
//! protocol is closed. Frames sent before the next connection attempt are dropped, as the model
//! allows: they would arrive too late anyway.
//!
//! An address may have another owner by now, and a proxy may stop forwarding. So a call that reaches
//! another process is closed, and a connection that carries nothing is [replaced](heardof_node::redial).
//! A probe for that is a call with only an introduction. The next call looks the name up again.
//!
//! A caller is answered on its own connection only while the node accepts its frames. A process of
//! another cluster may call with the id of a peer, and must not get the frames for that peer.
//!
//! All connections read into one buffer, from which frames are delivered without copying. A
//! connection stores only its incomplete frame. Outgoing frames are collected for each peer and
//! written together.

mod call;
mod connection;
mod introduction;
#[cfg(test)]
mod tests;
mod traffic;

pub(crate) use introduction::Opening;

use crate::Cluster;
use crate::address::Endpoint;
use crate::clock::now;
use crate::error::would_block;
use crate::listener::Listener;
use crate::read_buffer::ReadBuffer;
use crate::refused::{Losses, Origin, Receiver};
use crate::stream::{LossTimeout, Stream};
use crate::tls::{Callee, Tls};
use call::{Call, Progress};
use connection::{Connection, Reading};
use heardof_core::Pid;
use heardof_node::limits::{MAX_FRAME, MAX_ROOM};
use heardof_node::redial::{Redial, Step};
use mio::event::Event;
use mio::net::TcpStream;
use mio::{Events, Interest, Registry, Token};
use std::io::{self, ErrorKind, Write};
use std::net::SocketAddr;
use std::time::{Duration, Instant};

/// How many bytes may wait for one peer. Further frames are dropped and counted.
pub(crate) const OUTBOX_BYTES: usize = 8 * 1024 * 1024;
/// How many wait for one that has not answered its call yet.
const FIRST_BYTES: usize = 64 * 1024;
/// The shortest and the longest pause before a peer is called again; the first is also that after a
/// failed accept.
pub(crate) const BACK_OFF: (Duration, Duration) =
    (Duration::from_millis(5), Duration::from_millis(200));
/// How long a connection may take to come about, to say hello, to complete a frame, and to accept
/// something.
pub(crate) const STALL: Duration = Duration::from_secs(1);
/// A peer that has answered in a moment is thought to be out of reach when it is silent for so
/// long.
pub(crate) const LOST: Duration = Duration::from_millis(250);
/// How many calls are answered at once, for each process of the cluster.
pub(crate) const CONNECTIONS_PER_PEER: usize = 4;
/// How many bytes are read at once, and how often from one connection before others have their
/// turn.
pub(crate) const READ: (usize, usize) = (256 * 1024, 4);

/// How often is looked for connections that stall.
const LOOK: Duration = Duration::from_millis(50);
/// What stands before a frame.
const LENGTH: usize = 4;
const LISTENER: Token = Token(0);
const BOTH: Interest = Interest::READABLE.add(Interest::WRITABLE);

/// Another process.
struct Peer {
    endpoint: Endpoint,
    line: Line,
    redial: Redial,
    /// A second connection, while the line is silent.
    probe: Line,
    /// Frames with their lengths, and how much of it is written.
    out: Vec<u8>,
    written: usize,
    pause: Duration,
    call_at: Instant,
    /// How long it may take to answer, as far as is known.
    patience: Duration,
    /// How many calls in a row it has not answered.
    unanswered: u32,
}

/// How a peer is spoken to.
enum Line {
    Down,
    Calling(Call),
    /// On this connection.
    Up(usize),
}

pub(crate) struct Tcp {
    me: Pid,
    registry: Registry,
    tls: Option<Tls>,
    listener: Listener,
    opening: Opening,
    /// Otherwise it uses only the connections that peers open.
    may_call: bool,
    /// By process; none to oneself.
    peers: Vec<Option<Peer>>,
    /// The peers with queued frames.
    waiting: Vec<usize>,
    connections: Vec<Option<Connection>>,
    /// Connections that were not read to their end in the last turn.
    unread: Vec<usize>,
    buffer: ReadBuffer,
    opened_at: Instant,
    now: Instant,
    look_at: Instant,
    /// Accepting failed; it is tried again then.
    accept_at: Option<Instant>,
}

impl Tcp {
    pub(crate) fn open(
        cluster: &Cluster,
        opening: Opening,
        mut listener: Listener,
        registry: Registry,
        tls: Option<Tls>,
    ) -> io::Result<Tcp> {
        listener.register(&registry, LISTENER)?;
        let me = opening.process();
        let now = now();
        let peer = |q: Pid| {
            (q != me).then_some(Peer {
                endpoint: cluster.endpoint(q),
                line: Line::Down,
                redial: Redial::default(),
                probe: Line::Down,
                out: vec![],
                written: 0,
                pause: BACK_OFF.0,
                call_at: now,
                patience: STALL,
                unanswered: 0,
            })
        };
        Ok(Tcp {
            me,
            registry,
            tls,
            listener,
            opening,
            may_call: true,
            peers: Pid::all(cluster.n()).map(peer).collect(),
            waiting: vec![],
            connections: vec![],
            unread: vec![],
            buffer: ReadBuffer::new(READ.0 + MAX_FRAME + LENGTH),
            opened_at: now,
            now,
            look_at: now,
            accept_at: None,
        })
    }

    pub(crate) fn has_more(&self) -> bool {
        !self.unread.is_empty()
    }

    /// Does what the events say.
    pub(crate) fn turn(
        &mut self,
        now: Instant,
        events: &Events,
        losses: &mut Losses,
        receiver: &mut impl Receiver,
    ) {
        self.now = now;
        for place in std::mem::take(&mut self.unread) {
            if let Some(Some(connection)) = self.connections.get_mut(place) {
                connection.more = false;
            }
            self.read(place, losses, receiver);
        }
        let n = self.peers.len();
        for event in events {
            match event.token() {
                LISTENER => self.accept(losses),
                Token(token) if token <= n => self.answered(token - 1),
                Token(token) if token <= 2 * n => self.probe_connected(token - n - 1),
                Token(token) => self.happened(token - 2 * n - 1, event, losses, receiver),
            }
        }
        if self.accept_at.is_some_and(|at| now >= at) {
            self.accept(losses);
        }
        if now >= self.look_at {
            self.look_at = now + LOOK;
            self.close_what_stalls();
            self.close_strangers(receiver);
            (0..n).for_each(|p| self.review_line(p));
        }
    }

    #[inline]
    pub(crate) fn allow_calls(&mut self, may_call: bool) {
        self.may_call = may_call;
    }

    /// Queues a frame for a peer, and calls it if need be.
    pub(crate) fn send(&mut self, to: Pid, frame: &[u8], losses: &mut Losses) {
        let Some(peer) = &mut self.peers[to.index()] else { return };
        if matches!(peer.line, Line::Down) && self.may_call && self.now >= peer.call_at {
            peer.call(&self.registry, Token(1 + to.index()), self.now);
        }
        match &peer.line {
            Line::Down => {}
            // Do not lose the first frames: followers may first talk to each other when their
            // leader is gone.
            Line::Calling(..) if peer.out.len() + LENGTH + frame.len() > FIRST_BYTES => {
                losses.overflow += 1
            }
            Line::Calling(..) => peer.put(frame),
            Line::Up(_) if peer.out.len() - peer.written + LENGTH + frame.len() > OUTBOX_BYTES => {
                losses.overflow += 1
            }
            Line::Up(_) => {
                if peer.out.is_empty() {
                    self.waiting.push(to.index());
                }
                peer.put(frame);
            }
        }
    }

    /// Writes what waits.
    pub(crate) fn flush(&mut self) {
        let count = self.waiting.len();
        (0..count).for_each(|k| self.write(self.waiting[k]));
        self.waiting.drain(..count);
    }

    /// Hands to the system as much for a peer as it takes.
    fn write(&mut self, p: usize) {
        let Some(peer) = &mut self.peers[p] else { return };
        let Line::Up(place) = peer.line else { return };
        let Some(Some(connection)) = self.connections.get_mut(place) else { return };
        connection.traffic.note_write();
        if !peer.write(connection, self.now) {
            self.hang_up(place);
        }
    }

    /// Ends a connection: dropping it closes it, and the system forgets it.
    fn hang_up(&mut self, place: usize) {
        let Some(connection) = self.connections[place].take() else { return };
        let Some(peer) = connection.with.and_then(|p| self.peers[p.index()].as_mut()) else {
            return;
        };
        if matches!(peer.line, Line::Up(used) if used == place) {
            peer.down(self.now);
        } else if matches!(peer.probe, Line::Up(used) if used == place) {
            peer.lose_probe();
        }
    }

    fn accept(&mut self, losses: &mut Losses) {
        self.accept_at = None;
        loop {
            let (mut stream, address) = match self.listener.accept() {
                Ok(accepted) => accepted,
                Err(error) if would_block(&error) => return,
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                Err(_) => {
                    // Too many open files, perhaps. Not at once again.
                    self.accept_at = Some(self.now + BACK_OFF.0);
                    return;
                }
            };
            let Some(place) = self.place(losses) else { continue };
            // A connection that the system does not watch is of no use; the peer calls again.
            if self.registry.register(&mut stream, self.token(place), BOTH).is_err() {
                continue;
            }
            // Without it frames wait for each other; it is still a connection.
            let _ = stream.set_nodelay(true);
            let stream = match &self.tls {
                None => Stream::Plain(stream),
                Some(tls) => Stream::Secured(tls.accept(stream).into()),
            };
            self.connections[place] = Some(Connection::new(stream, address, None, self.now));
        }
    }

    /// The tokens of connections follow that of the listener, and those of the calls and the probes.
    fn token(&self, place: usize) -> Token {
        Token(1 + 2 * self.peers.len() + place)
    }

    /// In the nanoseconds of a [`Redial`].
    fn time(&self) -> u64 {
        (self.now - self.opened_at).as_nanos() as u64
    }

    fn free(&mut self) -> usize {
        self.connections.iter().position(Option::is_none).unwrap_or_else(|| {
            self.connections.push(None);
            self.connections.len() - 1
        })
    }

    /// A place for an accepted connection. If all are taken, evicts the oldest unidentified
    /// connection, so that many silent connections cannot lock out the peers.
    fn place(&mut self, losses: &mut Losses) -> Option<usize> {
        let answered = || {
            self.connections
                .iter()
                .enumerate()
                .filter_map(|(place, c)| Some((place, c.as_ref().filter(|c| !c.called)?)))
        };
        if answered().count() < CONNECTIONS_PER_PEER * self.peers.len() {
            return Some(self.free());
        }
        losses.strangers += 1;
        let oldest = answered()
            .filter(|(_, connection)| connection.with.is_none())
            .min_by_key(|(_, connection)| connection.since);
        let place = oldest.map(|(place, _)| place)?;
        self.connections[place] = None;
        Some(place)
    }

    /// A caller has identified itself. Limits the connections with its id.
    #[cold]
    fn said_hello(&mut self, place: usize, caller: Pid) {
        let is_old = |c: &Option<Connection>| {
            c.as_ref().is_some_and(|c| c.with == Some(caller) && !c.called)
        };
        let mut others: Vec<usize> = (0..self.connections.len())
            .filter(|k| *k != place && is_old(&self.connections[*k]))
            .collect();
        if others.len() >= CONNECTIONS_PER_PEER {
            // It may call again where this process still holds old connections, but not without
            // end: the places are for all.
            others
                .sort_by_key(|k| self.connections[*k].as_ref().map(|connection| connection.since));
            self.hang_up(others[0]);
        }
    }

    /// A caller has turned out to belong to another cluster, so the peer of its id is called anew.
    #[cold]
    fn stop_answering(&mut self, place: usize, caller: Pid) {
        let Some(peer) = &mut self.peers[caller.index()] else { return };
        match peer.line {
            Line::Up(used) if used == place && peer.out.is_empty() => peer.down(self.now),
            // Half a frame may be written, so the connection cannot be used again.
            Line::Up(used) if used == place => self.hang_up(place),
            _ => {}
        }
    }

    /// Frames to a caller now use its connection, unless this process has also called and has the
    /// higher id.
    #[cold]
    fn start_answering(&mut self, place: usize, caller: Pid) {
        let Some(peer) = &mut self.peers[caller.index()] else { return };
        let mut unused = None;
        match peer.line {
            Line::Up(used) if self.connections[used].as_ref().is_some_and(|c| c.called) => {
                // Half a frame cannot be finished on another connection.
                if caller < self.me || !peer.out.is_empty() {
                    return peer.redial.hurry();
                }
                unused = Some(used);
            }
            // A peer that calls no longer uses its previous connection.
            Line::Up(_) | Line::Down | Line::Calling(..) => {}
        }
        // What waits for its own call to be answered goes this way.
        if !matches!(peer.line, Line::Calling(..)) {
            peer.out.clear();
        }
        (peer.line, peer.written) = (Line::Up(place), 0);
        peer.redial.note_peer();
        if !peer.out.is_empty() {
            self.waiting.push(caller.index());
        }
        if let Some(unused) = unused {
            self.connections[unused] = None;
        }
    }

    /// Something happened to a connection.
    fn happened(
        &mut self,
        place: usize,
        event: &Event,
        losses: &mut Losses,
        receiver: &mut impl Receiver,
    ) {
        let Some(Some(connection)) = self.connections.get_mut(place) else { return };
        connection.closed |= event.is_read_closed();
        // What is read may be what a secured connection waited for.
        connection.blocked = None;
        if event.is_readable() || event.is_read_closed() || event.is_error() {
            self.read(place, losses, receiver);
        }
        let Some(connection) = &mut self.connections[place] else { return };
        if !connection.unsent.is_empty() {
            connection.write_first_frame();
        }
        if let Some(p) = connection
            .with
            .filter(|p| self.peers[p.index()].as_ref().is_some_and(|peer| !peer.out.is_empty()))
        {
            self.write(p.index());
        }
    }

    /// Reads a connection and hands over its frames.
    fn read(&mut self, place: usize, losses: &mut Losses, receiver: &mut impl Receiver) {
        let Some(Some(connection)) = self.connections.get_mut(place) else { return };
        let mut reading = Reading {
            buffer: &mut self.buffer,
            now: self.now,
            n: self.peers.len(),
            opening: &self.opening,
            losses,
        };
        let was_silent = connection.with.is_none();
        let earlier_origin = connection.origin;
        match connection.read(&mut reading, receiver) {
            Ok(true) if !std::mem::replace(&mut connection.more, true) => self.unread.push(place),
            Ok(true) => {}
            Ok(false) => connection.more = false,
            Err(_) => {
                let (why, called) = (connection.stream.refusal(), connection.called);
                let Some(why) = why else { return self.hang_up(place) };
                losses.refuse(
                    connection.with.or(connection.stream.holder()),
                    connection.address,
                    why,
                );
                // An incoming connection stays open until the caller has read the reason, or
                // stalls.
                if called {
                    return self.hang_up(place);
                }
            }
        }

        let Some(Connection { with: Some(caller), called: false, origin, .. }) =
            self.connections[place]
        else {
            return;
        };
        if was_silent {
            self.said_hello(place, caller);
        }
        match origin {
            _ if origin == earlier_origin => {}
            Origin::Peer => self.start_answering(place, caller),
            Origin::OtherCluster | Origin::Unknown => self.stop_answering(place, caller),
        }
    }

    /// A peer that was called has answered, or there is an error.
    fn answered(&mut self, p: usize) {
        let time = self.time();
        let Some(peer) = &mut self.peers[p] else { return };
        let call = match std::mem::replace(&mut peer.line, Line::Down) {
            Line::Calling(call) => call,
            other => return peer.line = other,
        };
        let since = call.since;
        let (stream, address) = match call.advance() {
            Progress::Pending(call) => return peer.line = Line::Calling(call),
            Progress::Failed => return peer.down(self.now),
            Progress::Connected(stream, address) => (stream, address),
        };

        // Four times as long as it took now, or what a moment of load may take.
        (peer.patience, peer.unanswered) = (((self.now - since) * 4).clamp(LOST, STALL), 0);
        let loss_timeout = LossTimeout::new(&stream, peer.patience);
        let Some(place) = self.add_call(p, stream, address, Some(loss_timeout)) else { return };
        if let Some(peer) = &mut self.peers[p] {
            (peer.line, peer.written) = (Line::Up(place), 0);
            peer.redial.note_call(time);
            let first = std::mem::take(&mut peer.out);
            peer.put(&self.opening.introduction(Pid::new(p)));
            peer.put(self.opening.hello());
            peer.out.extend(first);
        }
        self.write(p);
    }

    /// The same for a probe. Without a hello, the peer answers the introduction and goes on using
    /// its line.
    #[cold]
    fn probe_connected(&mut self, p: usize) {
        let Some(peer) = &mut self.peers[p] else { return };
        let call = match std::mem::replace(&mut peer.probe, Line::Down) {
            Line::Calling(call) => call,
            other => return peer.probe = other,
        };
        let (stream, address) = match call.advance() {
            Progress::Pending(call) => return peer.probe = Line::Calling(call),
            Progress::Failed => return peer.lose_probe(),
            Progress::Connected(stream, address) => (stream, address),
        };

        let Some(place) = self.add_call(p, stream, address, None) else { return };
        if let (Some(peer), Some(connection)) = (&mut self.peers[p], &mut self.connections[place]) {
            peer.probe = Line::Up(place);
            connection.begin_with(&self.opening.introduction(Pid::new(p)));
        }
    }

    /// Returns the place of a connection that this process has opened.
    fn add_call(
        &mut self,
        p: usize,
        mut stream: TcpStream,
        address: SocketAddr,
        loss_timeout: Option<LossTimeout>,
    ) -> Option<usize> {
        let (place, with) = (self.free(), Pid::new(p));
        // As for accepted connections.
        let _ = stream.set_nodelay(true);
        self.registry.reregister(&mut stream, self.token(place), BOTH).ok()?;

        let stream = match &self.tls {
            None => Stream::Plain(stream),
            Some(tls) => Stream::Secured(tls.call(stream, &Callee::Process(with)).into()),
        };
        let connection = Connection::new(stream, address, Some(with), self.now);
        self.connections[place] = Some(Connection { loss_timeout, ..connection });
        Some(place)
    }

    /// Sends a receipt on the line to a peer, probes it, or replaces it.
    fn review_line(&mut self, p: usize) {
        let (time, probe_token) = (self.time(), Token(1 + self.peers.len() + p));
        let Some(peer) = &mut self.peers[p] else { return };
        let Line::Up(place) = peer.line else { return self.close_probe(p) };
        let has_probe_answer = matches!(peer.probe, Line::Up(probe)
            if self.connections[probe].as_ref().is_some_and(|it| it.remote.is_some()));
        let Some(connection) = &mut self.connections[place] else { return };

        if connection.remote.is_some() && peer.redial.is_new() {
            peer.redial.note_peer();
        }
        if has_probe_answer {
            peer.redial.note_probe_answer(time);
        }
        // Frames that wait for the system stand for a receipt.
        if connection.traffic.look(&mut peer.redial, time) && peer.out.is_empty() {
            peer.put(&[]);
            if !peer.write(connection, self.now) {
                return self.hang_up(place);
            }
        }

        let step = peer.redial.review(time, 0);
        if step == Step::Probe || !peer.redial.awaits_probe() {
            self.close_probe(p);
        }
        match (step, &mut self.peers[p]) {
            (Step::Probe, Some(peer)) if self.may_call => {
                let call = Call::start(&peer.endpoint, &self.registry, probe_token, self.now);
                peer.probe = call.map_or(Line::Down, Line::Calling);
            }
            (Step::Replace, _) => self.hang_up(place),
            _ => {}
        }
    }

    fn close_probe(&mut self, p: usize) {
        let Some(peer) = &mut self.peers[p] else { return };
        if let Line::Up(place) = std::mem::replace(&mut peer.probe, Line::Down) {
            self.connections[place] = None;
        }
    }

    fn close_what_stalls(&mut self) {
        let now = self.now;
        let stalls = |since: Instant| now >= since + STALL;
        for place in 0..self.connections.len() {
            let is_stuck = |c: &Connection| {
                (c.with.is_none() || !c.half.is_empty()) && !c.more && stalls(c.since)
                    || c.blocked.is_some_and(stalls)
            };
            if self.connections[place].as_ref().is_some_and(is_stuck) {
                self.hang_up(place);
            }
        }
        for peer in self.peers.iter_mut().flatten() {
            // It may be farther away than before.
            let patience = if peer.unanswered % 4 == 3 { STALL } else { peer.patience };
            if matches!(&peer.line, Line::Calling(call) if now >= call.since + patience) {
                peer.unanswered += 1;
                peer.down(now);
            }
        }
    }

    /// Ends the connections with a run of a peer that the receiver no longer admits.
    fn close_strangers(&mut self, receiver: &impl Receiver) {
        for place in 0..self.connections.len() {
            let remote = self.connections[place].as_ref().and_then(|connection| connection.remote);
            if remote.is_some_and(|remote| !receiver.admits(remote)) {
                self.hang_up(place);
            }
        }
    }
}

impl Peer {
    fn call(&mut self, registry: &Registry, token: Token, now: Instant) {
        self.call_at = now + self.pause;
        self.pause = (self.pause * 2).min(BACK_OFF.1);
        if let Some(call) = Call::start(&self.endpoint, registry, token, now) {
            self.line = Line::Calling(call);
        }
    }

    fn lose_probe(&mut self) {
        self.probe = Line::Down;
        self.redial.hurry();
    }

    fn down(&mut self, now: Instant) {
        self.line = Line::Down;
        // One that has lasted was a good one.
        if now > self.call_at + BACK_OFF.1 {
            self.pause = BACK_OFF.0;
        }
        self.call_at = now + self.pause;
        self.out.clear();
        self.written = 0;
    }

    fn put(&mut self, frame: &[u8]) {
        debug_assert!(frame.len() <= MAX_FRAME, "a node makes no longer frames");
        self.out.extend_from_slice(&(frame.len() as u32).to_le_bytes());
        self.out.extend_from_slice(frame);
    }

    /// Writes as much as the system takes; false: the connection is of no use any more.
    fn write(&mut self, connection: &mut Connection, now: Instant) -> bool {
        if let Some(timeout) =
            connection.loss_timeout.as_mut().filter(|_| connection.blocked.is_none())
        {
            timeout.note_write(&connection.stream, self.out.len() - self.written);
        }
        while connection.blocked.is_none() && self.written < self.out.len() {
            match connection.stream.write(&self.out[self.written..]) {
                Ok(0) => return false,
                Ok(count) => self.written += count,
                Err(error) if would_block(&error) => connection.blocked = Some(now),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(_) => return false,
            }
        }
        if self.written == self.out.len() {
            self.out.clear();
            self.out.shrink_to(MAX_ROOM);
            self.written = 0;
        } else if self.written > OUTBOX_BYTES / 2 {
            self.out.drain(..self.written);
            self.written = 0;
        }
        true
    }
}

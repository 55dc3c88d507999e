//! A single-threaded, level-triggered epoll loop, with one TCP connection for each pair of replicas
//! and any number of clients.
//!
//! Each turn handles everything that has arrived, and then writes once to each connection.

use crate::buffer::ReadBuffer;
use crate::{ASK_DIGEST, ASK_LEADER, NOT_LEADER, NodeArgs};
use rustix::buffer::spare_capacity;
use rustix::event::epoll::{self, Event, EventData, EventFlags};
use rustix::event::{EventfdFlags, eventfd};
use std::io::{self, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::fd::OwnedFd;
use std::time::{Duration, Instant};

const BUFFER_BYTES: usize = 256 << 10;
const LISTENER: u64 = u64::MAX;
const WAKER: u64 = u64::MAX - 1;
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// A replica in this loop.
pub trait Node {
    fn on_peer(&mut self, from: u64, message: &[u8]);
    fn on_client(&mut self, connection: u32, id: u64, payload: &[u8]);
    fn is_leader(&self) -> bool;
    fn digest(&self) -> u64;
    fn tick(&mut self);
    /// Called once in each turn, after the events and the tick.
    fn step(&mut self, net: &mut Net);
}

/// The connections of a replica.
pub struct Net {
    epoll: OwnedFd,
    events: Vec<Event>,
    connections: Vec<Option<Connection>>,
    /// The index of the connection with each replica, by its id.
    links: Vec<usize>,
    listener: TcpListener,
    me: u64,
}

#[derive(Clone, Copy, PartialEq)]
enum Kind {
    Peer(u64),
    Client,
}

struct Connection {
    socket: TcpStream,
    kind: Kind,
    input: ReadBuffer,
    filled: usize,
    output: Vec<u8>,
    written: usize,
    awaits_writable: bool,
}

impl Net {
    /// Listens, and blocks until all replicas are connected.
    pub fn start(args: &NodeArgs) -> io::Result<Net> {
        let (me, n) = (args.id, args.peers.len());
        let peer_listener = TcpListener::bind(args.peers[me as usize - 1])?;
        let listener = TcpListener::bind(args.clients[me as usize - 1])?;
        listener.set_nonblocking(true)?;
        let epoll = epoll::create(epoll::CreateFlags::CLOEXEC)?;
        epoll::add(&epoll, &listener, EventData::new_u64(LISTENER), EventFlags::IN)?;
        let mut net = Net {
            epoll,
            events: Vec::with_capacity(64),
            connections: vec![],
            links: vec![usize::MAX; n + 1],
            listener,
            me,
        };
        for id in 1..me {
            let deadline = Instant::now() + CONNECT_TIMEOUT;
            let mut socket = loop {
                match TcpStream::connect(args.peers[id as usize - 1]) {
                    Ok(socket) => break socket,
                    Err(error) if Instant::now() > deadline => return Err(error),
                    Err(_) => std::thread::sleep(Duration::from_millis(20)),
                }
            };
            socket.write_all(&me.to_le_bytes())?;
            net.links[id as usize] = net.add(socket, Kind::Peer(id))?;
        }
        for _ in me as usize..n {
            let (mut socket, mut id) = (peer_listener.accept()?.0, [0; 8]);
            socket.read_exact(&mut id)?;
            let id = u64::from_le_bytes(id);
            net.links[id as usize] = net.add(socket, Kind::Peer(id))?;
        }
        Ok(net)
    }

    /// Runs the replica until the process is killed.
    pub fn run(mut self, mut node: impl Node, tick: Duration) -> ! {
        let mut next_tick = Instant::now() + tick;
        loop {
            node.step(&mut self);
            self.flush();
            self.poll(next_tick.saturating_duration_since(Instant::now()), &mut node);
            if Instant::now() >= next_tick {
                node.tick();
                next_tick = Instant::now() + tick;
            }
        }
    }

    /// Returns a function with which another thread starts a turn.
    pub fn waker(&self) -> io::Result<impl Fn() + use<>> {
        let event = eventfd(0, EventfdFlags::CLOEXEC)?;
        epoll::add(
            &self.epoll,
            &event,
            EventData::new_u64(WAKER),
            EventFlags::IN | EventFlags::ET,
        )?;
        Ok(move || _ = rustix::io::write(&event, &1_u64.to_ne_bytes()).expect("it counts"))
    }

    /// The ids of the other replicas.
    pub fn peers(&self) -> impl Iterator<Item = u64> + use<> {
        let me = self.me;
        (1..self.links.len() as u64).filter(move |id| *id != me)
    }

    /// Queues a message for a replica. `body` writes it directly into the send buffer.
    #[inline]
    pub fn send(&mut self, to: u64, body: impl FnOnce(&mut Vec<u8>)) {
        let Some(Some(Connection { output, .. })) =
            self.connections.get_mut(self.links[to as usize])
        else {
            return;
        };
        let start = output.len();
        output.extend_from_slice(&[0; 4]);
        body(output);
        let length = (output.len() - start - 4) as u32;
        output[start..start + 4].copy_from_slice(&length.to_le_bytes());
    }

    /// Queues a reply for a client.
    #[inline]
    pub fn reply(&mut self, connection: u32, id: u64) {
        if let Some(Some(Connection { kind: Kind::Client, output, .. })) =
            self.connections.get_mut(connection as usize)
        {
            output.extend_from_slice(&id.to_le_bytes());
        }
    }

    /// Writes what is queued, as far as the sockets take it.
    pub fn flush(&mut self) {
        for (index, place) in self.connections.iter_mut().enumerate() {
            place.take_if(|connection| connection.write(&self.epoll, index).is_err());
        }
    }

    fn add(&mut self, socket: TcpStream, kind: Kind) -> io::Result<usize> {
        socket.set_nodelay(true)?;
        socket.set_nonblocking(true)?;
        let index = self.connections.iter().position(Option::is_none).unwrap_or_else(|| {
            self.connections.push(None);
            self.connections.len() - 1
        });
        epoll::add(&self.epoll, &socket, EventData::new_u64(index as u64), EventFlags::IN)?;
        let (input, output) = (ReadBuffer::new(BUFFER_BYTES), Vec::with_capacity(BUFFER_BYTES));
        self.connections[index] = Some(Connection {
            socket,
            kind,
            input,
            filled: 0,
            output,
            written: 0,
            awaits_writable: false,
        });
        Ok(index)
    }

    fn poll(&mut self, timeout: Duration, node: &mut impl Node) {
        self.events.clear();
        // After an interrupted wait there are no events.
        let _ = epoll::wait(
            &self.epoll,
            spare_capacity(&mut self.events),
            timeout.try_into().ok().as_ref(),
        );
        for k in 0..self.events.len() {
            let Event { flags, data, .. } = self.events[k];
            if data.u64() == LISTENER {
                while let Ok((socket, _)) = self.listener.accept() {
                    self.add(socket, Kind::Client).expect("the client can be registered");
                }
            } else if data.u64() != WAKER && flags.contains(EventFlags::IN) {
                let index = data.u64() as usize;
                self.connections[index].take_if(|connection| connection.read(index, node).is_err());
            }
        }
    }
}

impl Connection {
    fn write(&mut self, epoll: &OwnedFd, index: usize) -> io::Result<()> {
        while self.written < self.output.len() {
            match self.socket.write(&self.output[self.written..]) {
                Ok(count) => self.written += count,
                Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
            }
        }
        let has_more = self.written < self.output.len();
        if !has_more {
            self.output.clear();
            self.written = 0;
        }
        if std::mem::replace(&mut self.awaits_writable, has_more) != has_more {
            let flags = if has_more { EventFlags::IN | EventFlags::OUT } else { EventFlags::IN };
            epoll::modify(epoll, &self.socket, EventData::new_u64(index as u64), flags)?;
        }
        Ok(())
    }

    fn read(&mut self, index: usize, node: &mut impl Node) -> io::Result<()> {
        match self.socket.read(&mut self.input[self.filled..]) {
            Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
            Ok(count) => self.filled += count,
            Err(error) if error.kind() == ErrorKind::WouldBlock => return Ok(()),
            Err(error) => return Err(error),
        }
        let mut rest = &self.input[..self.filled];
        while let Some((length, body)) = rest.split_first_chunk()
            && let Some((frame, next)) = body.split_at_checked(u32::from_le_bytes(*length) as usize)
        {
            rest = next;
            if let Kind::Peer(from) = self.kind {
                node.on_peer(from, frame);
                continue;
            }
            let (id, payload) = frame.split_first_chunk().ok_or(ErrorKind::InvalidData)?;
            match u64::from_le_bytes(*id) {
                ASK_DIGEST => self.output.extend(node.digest().to_le_bytes()),
                ASK_LEADER => self
                    .output
                    .extend(if node.is_leader() { ASK_LEADER } else { NOT_LEADER }.to_le_bytes()),
                id => node.on_client(index as u32, id, payload),
            }
        }
        let used = self.filled - rest.len();
        if used > 0 {
            self.input.copy_within(used..self.filled, 0);
            self.filled -= used;
        } else if self.filled == self.input.len() {
            let mut larger = ReadBuffer::new(2 * self.filled);
            larger[..self.filled].copy_from_slice(&self.input);
            self.input = larger;
        }
        Ok(())
    }
}

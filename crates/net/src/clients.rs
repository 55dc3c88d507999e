//! Client connections as byte streams, served by the same event loop as the peers.
//!
//! ```text
//!   client ──► bytes ──► the service uses what it understands; the rest is kept until more has come
//!   client ◄── bytes ◄── what it answers, one write a turn
//! ```
//!
//! If a client does not read its replies, the node stops reading its requests, and disconnects it
//! when too much is queued. Other clients are not affected.
//!
//! At the limit of open files further clients wait, unless the service asks for an
//! [overflow](Clients::allow_overflow).

mod overflow;

use crate::address::{Endpoint, Tag};
use crate::descriptors::note_failure;
use crate::error::would_block;
use crate::listener::Listener;
use crate::queue::Queue;
use crate::read_buffer::ReadBuffer;
use crate::stream::{LossTimeout, Stream, ends_when_dead};
use crate::tls::{Callee, Tls};
use crate::{Address, NetError};
use heardof_core::Pid;
use mio::net::TcpStream;
use mio::{Events, Interest, Registry, Token};
use overflow::Overflow;
use std::io::{self, ErrorKind, Read, Write};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

/// A connection; no number is used twice.
pub type ClientId = u64;

/// The maximum number of clients, if the limit on open files allows it. Further clients wait until
/// one disconnects.
pub(crate) const MAX_CLIENTS: usize = 16_384;
/// The file descriptors reserved for disks and peers.
const NOT_FOR_CLIENTS: usize = 64;
/// The node stops reading from a client with more than this many bytes of queued replies.
pub(crate) const ENOUGH_TO_READ: usize = 1 << 20;
/// A client with more than this many bytes of queued replies is disconnected.
pub const TOO_MUCH_TO_READ: usize = 160 << 20;
/// The node stops reading from a client while more than this many of its bytes are unconsumed. Any
/// unit that the service parses as a whole has to be shorter.
pub const MOST_UNUSED: usize = 1 << 20;
/// When the queued replies of all clients exceed this many bytes, those with the most are
/// disconnected.
pub(crate) const TOO_MUCH_FOR_ALL: usize = 256 << 20;
const FEW: usize = 64 * 1024;
/// A connection with another process ends when nothing arrives there for so long.
const LOST: Duration = Duration::from_millis(500);
/// How many bytes are read from one client before others have their turn.
const READ: usize = 256 * 1024;

/// Tokens of clients begin here, beyond those of the network. The one before is the waker's.
const FIRST: usize = 1 << 40;
const BOTH: Interest = Interest::READABLE.add(Interest::WRITABLE);

/// Ends the wait of a node for the network, from any thread.
#[derive(Clone, Debug)]
pub struct Waker(Option<Arc<mio::Waker>>);

impl Waker {
    /// A waker that does nothing, for a driver that schedules the turns of its node itself.
    pub fn noop() -> Waker {
        Waker(None)
    }

    /// The node has its next turn at once.
    pub fn wake(&self) {
        // The only error is that of a full counter of wake-ups, and then the node is awake.
        let _ = self.0.as_ref().map(|waker| waker.wake());
    }
}

/// What comes from a client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum FromClient<'a> {
    /// It has presented a certificate of the cluster's authority, which ordinary clients lack.
    /// Reported before any bytes.
    Vouched,
    /// Received bytes, starting at the first unconsumed one.
    Bytes(&'a [u8]),
    /// Either side has closed the connection.
    Gone,
}

/// Takes what comes from the clients.
pub(crate) trait Handler {
    /// Returns how many bytes it has used, or `None` to hang up.
    fn hear(&mut self, client: ClientId, what: FromClient<'_>) -> Option<usize>;
    /// The client has a certificate of the authority, for these DNS names.
    fn certified(&mut self, client: ClientId, names: &[String]);
}

struct Client {
    id: ClientId,
    stream: Stream,
    /// `None` unless this process has called.
    loss_timeout: Option<LossTimeout>,
    /// This process has called that one at a shared port, and has not written the tag yet.
    untagged: Option<Box<(Callee, Tag)>>,
    /// Its certificate, if it has one, has been reported to the service.
    introduced: bool,
    /// What was not used.
    kept: Queue,
    out: Queue,
    /// The system takes nothing now.
    blocked: bool,
    /// There may be more to read.
    more: bool,
    /// It has ended what it says: there is an end to be read.
    closed: bool,
    /// To be closed when everything is written.
    last: bool,
}

/// How many clients this process may have: there are open files for so many.
fn most_clients() -> usize {
    max_open_files().map_or(MAX_CLIENTS, |files| {
        files.saturating_sub(NOT_FOR_CLIENTS).max(files / 2).min(MAX_CLIENTS)
    })
}

/// The limit that `ulimit -n` sets, if there is one.
#[cfg(unix)]
pub fn max_open_files() -> Option<usize> {
    let limit = rustix::process::getrlimit(rustix::process::Resource::Nofile);
    usize::try_from(limit.current?).ok()
}

/// This system has no such limit.
#[cfg(not(unix))]
pub fn max_open_files() -> Option<usize> {
    None
}

/// The clients of a process.
pub struct Clients {
    most: usize,
    overflow: Overflow,
    registry: Registry,
    tls: Option<Tls>,
    listener: Option<Listener>,
    /// A connection may be waiting to be accepted.
    knocks: bool,
    places: Vec<Option<Client>>,
    free: Vec<usize>,
    next: u64,
    /// How many bytes are to be read by all.
    unwritten: usize,
    buffer: ReadBuffer,
    /// Places with something to write.
    waiting: Vec<usize>,
    /// Places with something to read, perhaps.
    unread: Vec<usize>,
    /// Closed connections not yet reported to the service.
    gone: Vec<ClientId>,
}

impl Clients {
    /// With `tls`, all connections are secured.
    pub(crate) fn new(registry: Registry, tls: Option<Tls>) -> Clients {
        let (places, free, buffer) = (vec![], vec![], ReadBuffer::new(FEW + READ));
        let (waiting, unread, gone) = (vec![], vec![], vec![]);
        Clients {
            most: most_clients(),
            overflow: Overflow::default(),
            registry,
            tls,
            listener: None,
            knocks: false,
            places,
            free,
            next: 0,
            unwritten: 0,
            buffer,
            waiting,
            unread,
            gone,
        }
    }

    /// Accepts connections at this address from now on, or at none.
    ///
    /// # Errors
    /// If process `me` cannot listen there.
    pub fn bind(&mut self, me: Pid, address: Option<&Address>) -> Result<(), NetError> {
        (self.listener, self.knocks) = (None, false);
        let Some(address) = address else { return Ok(()) };
        self.listener
            .insert(Listener::bind(me, address)?)
            .register(&self.registry, Token(FIRST))
            .map_err(NetError::Network)
    }

    /// Takes a place for a client in this process, which has no connection: what is sent there is
    /// dropped.
    pub fn reserve(&mut self) -> ClientId {
        self.places.push(None);
        self.next += 1;
        self.next << 20 | (self.places.len() - 1) as u64
    }

    /// A waker for the node that serves these clients. A node can have only one.
    ///
    /// # Errors
    /// If the system has no more open files.
    pub fn waker(&self) -> io::Result<Waker> {
        mio::Waker::new(&self.registry, Token(FIRST - 1)).map(|waker| Waker(Some(waker.into())))
    }

    /// How many there are.
    pub fn count(&self) -> usize {
        self.places.len() - self.free.len()
    }

    /// Whether something can be done without waiting for the network.
    pub(crate) fn has_more(&self) -> bool {
        !self.unread.is_empty() || !self.gone.is_empty()
    }

    /// Connects to another process as a client, without blocking. With TLS, that process has to
    /// present its certificate. A failure to connect is reported later.
    ///
    /// # Errors
    /// If the operating system cannot start the connection attempt.
    pub fn call(&mut self, process: Pid, address: SocketAddr) -> io::Result<ClientId> {
        self.call_at(process, &address.into())
    }

    /// Like [`call`](Clients::call), at the current address of `endpoint`.
    ///
    /// # Errors
    /// As for [`call`](Clients::call); also if its address is not known yet.
    pub fn call_at(&mut self, process: Pid, endpoint: &Endpoint) -> io::Result<ClientId> {
        self.dial(Callee::Process(process), endpoint)
    }

    /// Like [`call_at`](Clients::call_at), for a process that may be no member. With TLS, its
    /// certificate has to be for this name.
    ///
    /// # Errors
    /// As for [`call_at`](Clients::call_at); also if no certificate can have that name.
    pub fn call_named(&mut self, name: &str, endpoint: &Endpoint) -> io::Result<ClientId> {
        let name = name.to_string().try_into().map_err(io::Error::other)?;
        self.dial(Callee::Named(name), endpoint)
    }

    fn dial(&mut self, callee: Callee, endpoint: &Endpoint) -> io::Result<ClientId> {
        let (address, tag) = endpoint.next().ok_or(ErrorKind::AddrNotAvailable)?;
        let stream = TcpStream::connect(address).inspect_err(note_failure)?;
        self.admit(stream, Some(callee), tag)
    }

    /// Queues bytes for this turn's write. Does nothing if the client has disconnected.
    pub fn send(&mut self, client: ClientId, bytes: &[u8]) {
        self.write(client, |out| out.extend_from_slice(bytes));
    }

    /// The same, with what `write` appends.
    #[inline]
    pub fn write(&mut self, client: ClientId, write: impl FnOnce(&mut Vec<u8>)) {
        let at = place(client);
        let Some(Some(found)) =
            self.places.get_mut(at).filter(|found| found.as_ref().is_some_and(|c| c.id == client))
        else {
            return;
        };
        let before = found.out.rest().len();
        if before == 0 {
            self.waiting.push(at);
        }
        write(found.out.end());
        let own = found.out.rest().len();
        self.unwritten += own - before;
        if own > TOO_MUCH_TO_READ {
            self.close(at);
        } else if self.unwritten > TOO_MUCH_FOR_ALL {
            self.shed_replies();
        }
    }

    /// Disconnects clients until the queued replies are within their limit. The longest queues go
    /// first, and among them those of clients that have stopped reading.
    #[cold]
    fn shed_replies(&mut self) {
        while self.unwritten > TOO_MUCH_FOR_ALL {
            let queues = self.places.iter().enumerate().filter_map(|(place, client)| {
                let client = client.as_ref()?;
                Some((client.out.rest().len() << u8::from(client.blocked), place))
            });
            let Some((_, longest)) = queues.max() else { return };
            self.close(longest);
        }
    }

    /// Offers the client's unconsumed bytes to the service again.
    pub fn listen(&mut self, client: ClientId) {
        let at = place(client);
        if let Some(Some(found)) = self.places.get_mut(at)
            && found.id == client
            && !std::mem::replace(&mut found.more, true)
        {
            self.unread.push(at);
        }
    }

    /// Ends a connection at once, whatever is under way: the other side may be out of reach.
    pub fn cut(&mut self, client: ClientId) {
        let at = place(client);
        if self
            .places
            .get(at)
            .is_some_and(|found| found.as_ref().is_some_and(|found| found.id == client))
        {
            self.close(at);
        }
    }

    /// Ends a connection once everything is written.
    pub fn hang_up(&mut self, client: ClientId) {
        let at = place(client);
        if let Some(Some(found)) = self.places.get_mut(at)
            && found.id == client
        {
            found.last = true;
            found.kept = Queue::default();
            self.waiting.push(at);
        }
    }

    /// `called`: this process has called that one.
    fn admit(
        &mut self,
        mut stream: TcpStream,
        called: Option<Callee>,
        tag: Option<Tag>,
    ) -> io::Result<ClientId> {
        let place = self.free.pop().unwrap_or_else(|| {
            self.places.push(None);
            self.places.len() - 1
        });
        if let Err(error) = self.registry.register(&mut stream, Token(FIRST + 1 + place), BOTH) {
            self.free.push(place);
            return Err(error);
        }
        ends_when_dead(&stream);
        let loss_timeout = called.as_ref().map(|_| LossTimeout::new(&stream, LOST));
        // Without it answers wait for each other; it is still a connection.
        let _ = stream.set_nodelay(true);
        let stream = match (self.tls.as_ref().filter(|_| tag.is_none()), &called) {
            (None, _) => Stream::Plain(stream),
            (Some(tls), None) => Stream::Secured(tls.let_in(stream).into()),
            (Some(tls), Some(callee)) => Stream::Secured(tls.call(stream, callee).into()),
        };
        self.next += 1;
        let id = self.next << 20 | place as u64;
        self.places[place] = Some(Client {
            id,
            stream,
            loss_timeout,
            untagged: called.zip(tag).map(Box::new),
            introduced: false,
            kept: Queue::default(),
            out: Queue::default(),
            blocked: false,
            more: false,
            closed: false,
            last: false,
        });
        Ok(id)
    }

    fn close(&mut self, place: usize) {
        if let Some(client) = self.places[place].take() {
            self.unwritten -= client.out.rest().len();
            self.gone.push(client.id);
            self.keep(client.id);
            self.free.push(place);
        }
    }

    /// Does what the events say.
    pub(crate) fn turn(&mut self, events: &Events, handler: &mut dyn Handler) {
        let unread = std::mem::take(&mut self.unread);
        for place in unread {
            if let Some(Some(client)) = self.places.get_mut(place) {
                client.more = false;
                self.read(place, true, handler);
            }
        }
        for event in events {
            match event.token().0.checked_sub(FIRST) {
                None => {}
                Some(0) => self.knocks = true,
                Some(token) => {
                    let place = token - 1;
                    let Some(Some(client)) = self.places.get_mut(place) else { continue };
                    if event.is_writable() {
                        client.blocked = false;
                        // A client that is being disconnected in this turn may still receive the
                        // reason.
                        if !client.out.rest().is_empty() {
                            self.put(place);
                        }
                    }
                    if event.is_readable() || event.is_read_closed() || event.is_error() {
                        if let Some(client) = &mut self.places[place] {
                            client.closed |= event.is_read_closed() || event.is_error();
                        }
                        self.read(place, false, handler);
                        self.put_again(place);
                    }
                }
            }
        }
        self.accept();
        for client in std::mem::take(&mut self.gone) {
            handler.hear(client, FromClient::Gone);
        }
    }

    fn accept(&mut self) {
        self.promote_overflow();
        while self.knocks && self.may_accept() {
            let Some(listener) = &self.listener else { return };
            match listener.accept() {
                // One that the system does not watch is of no use: it is dropped, and may come
                // again.
                Ok((stream, _)) => {
                    _ = self.admit(stream, None, None).map(|client| self.note_accepted(client))
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) if would_block(&error) => self.knocks = false,
                // Too many open files, perhaps: it is tried again in the next turn.
                Err(_) => return,
            }
        }
    }

    /// `again`: what was kept is worth another look, whether more has come or not.
    fn read(&mut self, place: usize, again: bool, handler: &mut dyn Handler) {
        let Some(Some(client)) = self.places.get_mut(place) else { return };
        if client.more || client.last {
            return;
        }
        if client.out.rest().len() > ENOUGH_TO_READ {
            // It is looked at again when it has read.
            return;
        }
        let id = client.id;
        let waits = client.kept.rest().len();
        let (has_backlog, is_full) = (waits > FEW, waits > MOST_UNUSED);
        if again && has_backlog {
            match handler.hear(id, FromClient::Bytes(client.kept.rest())) {
                None => return self.hang_up(id),
                // Without more it does not understand, or it wants nothing now.
                Some(0) => {}
                Some(used) => {
                    client.kept.skip(used);
                    client.more = true;
                    return self.unread.push(place);
                }
            }
        }
        // Few bytes are heard together with those that come. Many lie still, and what comes is put
        // behind them.
        let had = if has_backlog { 0 } else { waits };
        self.buffer[..had].copy_from_slice(&client.kept.rest()[..had]);
        let mut filled = had;
        let ended = loop {
            if is_full {
                break false;
            }
            match client.stream.read(&mut self.buffer[filled..had + READ]) {
                Ok(0) if filled == had + READ => {
                    client.more = true;
                    self.unread.push(place);
                    break false;
                }
                Ok(0) => break true,
                Ok(count) => {
                    filled += count;
                    if filled < had + READ && !client.closed {
                        // Less than there was room for: that was all. The system tells when there
                        // is more.
                        break false;
                    }
                }
                Err(error) if would_block(&error) || error.kind() == ErrorKind::NotConnected => {
                    break false;
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(_) => break true,
            }
        };
        if filled > 0
            && !std::mem::replace(&mut client.introduced, true)
            && let Some(names) = client.stream.certified_names()
        {
            handler.certified(id, &names);
        }
        if has_backlog {
            client.kept.end().extend_from_slice(&self.buffer[..filled]);
        }
        let bytes = if has_backlog { client.kept.rest() } else { &self.buffer[..filled] };
        let used = if filled > had || again && had > 0 {
            handler.hear(id, FromClient::Bytes(bytes))
        } else {
            Some(0)
        };
        let (all, first) = (bytes.len(), used.unwrap_or(0).min(bytes.len()));
        if has_backlog {
            client.kept.skip(first);
        } else {
            client.kept.skip(had);
            client.kept.end().extend_from_slice(&self.buffer[first..filled]);
        }
        match used {
            // What it is told last is still written, as far as the system takes it at once.
            None => self.hang_up(id),
            Some(_) if ended => self.close(place),
            // The service may have had enough for one turn.
            Some(used) if used > 0 && (is_full || used < all) && !client.more => {
                client.more = true;
                self.unread.push(place);
            }
            Some(_) => {}
        }
    }

    /// Writes what waits.
    pub(crate) fn flush(&mut self) {
        let count = self.waiting.len();
        (0..count).for_each(|k| self.put(self.waiting[k]));
        self.waiting.drain(..count);
    }

    /// What was read may be what a secured connection has waited for.
    fn put_again(&mut self, place: usize) {
        if let Some(Some(client)) = self.places.get_mut(place)
            && client.blocked
            && matches!(client.stream, Stream::Secured(_))
        {
            client.blocked = false;
            self.put(place);
        }
    }

    /// The tag is written: what follows is secured, if connections are.
    #[cold]
    fn tagged(&mut self, place: usize) {
        self.places[place] = self.places[place].take().map(|client| {
            let stream = match (&self.tls, client.stream, client.untagged.as_deref()) {
                (Some(tls), Stream::Plain(stream), Some((callee, _))) => {
                    Stream::Secured(tls.call(stream, callee).into())
                }
                (_, stream, _) => stream,
            };
            Client { stream, untagged: None, ..client }
        });
        self.put(place);
    }

    fn put(&mut self, place: usize) {
        let Some(Some(client)) = self.places.get_mut(place) else { return };
        if let Some(&(_, tag)) = client.untagged.as_deref() {
            return match client.stream.write(&tag) {
                Ok(count) if count == tag.len() => self.tagged(place),
                Err(error) if would_block(&error) || error.kind() == ErrorKind::NotConnected => {
                    client.blocked = true
                }
                _ => self.close(place),
            };
        }
        let was_full = client.out.rest().len() > ENOUGH_TO_READ;
        if let Some(timeout) = client.loss_timeout.as_mut().filter(|_| !client.blocked) {
            timeout.note_write(&client.stream, client.out.rest().len());
        }
        while !client.blocked && !client.out.rest().is_empty() {
            match client.stream.write(client.out.rest()) {
                Ok(0) => return self.close(place),
                Ok(count) => {
                    client.out.skip(count);
                    self.unwritten -= count;
                }
                Err(error) if would_block(&error) || error.kind() == ErrorKind::NotConnected => {
                    client.blocked = true
                }
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(_) => return self.close(place),
            }
        }
        if client.out.rest().is_empty() && client.last {
            client.stream.end();
            return self.close(place);
        }
        if was_full && client.out.rest().len() <= ENOUGH_TO_READ && !client.more {
            client.more = true;
            self.unread.push(place);
        }
    }
}

/// The index of a client: below `MAX_CLIENTS` plus a few for outgoing connections. It is reused
/// after the client disconnects.
pub fn place(client: ClientId) -> usize {
    (client & ((1 << 20) - 1)) as usize
}

impl std::fmt::Debug for Clients {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} clients", self.count())
    }
}

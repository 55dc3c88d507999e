//! Where connections come in: a port of its own, or one that the services of this process share.
//!
//! ```text
//!   connection ──► the thread of a shared port reads the [`Tag`] ──► the inbox of that service ──► its node
//! ```

use crate::NetError;
use crate::address::{Address, Tag};
use crate::descriptors::note_failure;
use crate::error::would_block;
use heardof_core::Pid;
use mio::net::{TcpListener, TcpStream, UdpSocket};
use mio::{Events, Interest, Poll, Registry, Token, Waker};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io::{self, ErrorKind, Read};
use std::net::SocketAddr;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

/// How many connections may wait without a tag, and how many in each inbox.
const BACKLOG: usize = 128;
/// How soon a port accepts again after an error, such as too many open files.
const RETRY: Duration = Duration::from_millis(100);
const PORT: Token = Token(0);
const CLOSE: Token = Token(1);

/// The shared ports of this process.
static PORTS: Mutex<BTreeMap<SocketAddr, Port>> = Mutex::new(BTreeMap::new());

type Accepted = (TcpStream, SocketAddr);
/// The other end of each [`Inbox`].
type Services = Mutex<BTreeMap<Tag, (SyncSender<Accepted>, std::net::UdpSocket)>>;

pub(crate) enum Listener {
    Own(TcpListener),
    Shared(Inbox),
}

/// The connections for one service of a shared port.
pub(crate) struct Inbox {
    address: SocketAddr,
    tag: Tag,
    /// Locked only so that `Clients` is `Sync`.
    accepted: Mutex<Receiver<Accepted>>,
    /// Becomes readable with each connection. A node has only one waker, which belongs to its
    /// application.
    signal: UdpSocket,
}

struct Port {
    services: Arc<Services>,
    close: Waker,
    thread: JoinHandle<()>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Listener {
    /// Listens at the first IP address of the host.
    pub(crate) fn bind(me: Pid, at: &Address) -> Result<Listener, NetError> {
        let address = at.resolve().map_err(|error| NetError::Cluster {
            file: format!("{me} cannot listen"),
            line: None,
            problem: error.to_string(),
        })?[0];
        let listener = match at.tag() {
            None => TcpListener::bind(address).map(Listener::Own),
            Some(tag) => Inbox::open(address, tag).map(Listener::Shared),
        };
        listener.map_err(|error| NetError::Listen { me, address, error })
    }

    pub(crate) fn register(&mut self, registry: &Registry, token: Token) -> io::Result<()> {
        match self {
            Listener::Own(listener) => registry.register(listener, token, Interest::READABLE),
            Listener::Shared(inbox) => {
                registry.register(&mut inbox.signal, token, Interest::READABLE)
            }
        }
    }

    pub(crate) fn accept(&self) -> io::Result<Accepted> {
        match self {
            Listener::Own(listener) => listener.accept().inspect_err(note_failure),
            Listener::Shared(inbox) => {
                while inbox.signal.recv(&mut [0]).is_ok() {}
                inbox
                    .accepted
                    .lock()
                    .unwrap_or_else(PoisonError::into_inner)
                    .try_recv()
                    .map_err(|_| ErrorKind::WouldBlock.into())
            }
        }
    }
}

impl Inbox {
    fn open(address: SocketAddr, tag: Tag) -> io::Result<Inbox> {
        let socket = std::net::UdpSocket::bind(SocketAddr::from(([127, 0, 0, 1], 0)))?;
        socket.connect(socket.local_addr()?)?;
        socket.set_nonblocking(true)?;
        let signal = UdpSocket::from_std(socket.try_clone()?);
        let mut ports = lock(&PORTS);
        let port = match ports.entry(address) {
            Entry::Occupied(port) => port.into_mut(),
            Entry::Vacant(place) => place.insert(Port::open(address)?),
        };
        let mut services = lock(&port.services);
        let Entry::Vacant(place) = services.entry(tag) else {
            return Err(ErrorKind::AddrInUse.into());
        };
        let (sender, accepted) = sync_channel(BACKLOG);
        place.insert((sender, socket));
        Ok(Inbox { address, tag, accepted: Mutex::new(accepted), signal })
    }
}

/// The last service closes the port.
impl Drop for Inbox {
    fn drop(&mut self) {
        let mut ports = lock(&PORTS);
        let Entry::Occupied(port) = ports.entry(self.address) else { return };
        lock(&port.get().services).remove(&self.tag);
        if lock(&port.get().services).is_empty() {
            let Port { close, thread, .. } = port.remove();
            if close.wake().is_ok() {
                // The port is free however the thread has ended.
                let _ = thread.join();
            }
        }
    }
}

impl Port {
    fn open(address: SocketAddr) -> io::Result<Port> {
        let (poll, mut listener) = (Poll::new()?, TcpListener::bind(address)?);
        poll.registry().register(&mut listener, PORT, Interest::READABLE)?;
        let (close, services) = (Waker::new(poll.registry(), CLOSE)?, Arc::<Services>::default());
        let shared = services.clone();
        let thread = std::thread::Builder::new()
            .name("heardof-port".into())
            .spawn(move || dispatch(poll, &listener, &shared))?;
        Ok(Port { services, close, thread })
    }
}

/// Accepts connections until the port is closed. Of too many without a tag the oldest is dropped.
fn dispatch(mut poll: Poll, listener: &TcpListener, services: &Services) {
    let (mut events, mut untagged, mut last) =
        (Events::with_capacity(BACKLOG), BTreeMap::<Token, Accepted>::new(), CLOSE);
    while !events.iter().any(|event| event.token() == CLOSE) {
        let mut route = |accepted| route(accepted, poll.registry(), services);
        for token in events.iter().map(|event| event.token()) {
            let waits = untagged.remove(&token).and_then(&mut route);
            untagged.extend(waits.map(|accepted| (token, accepted)));
        }
        while let Ok(mut accepted) = listener.accept().inspect_err(note_failure) {
            last.0 += 1;
            if poll.registry().register(&mut accepted.0, last, Interest::READABLE).is_ok() {
                untagged.extend(route(accepted).map(|accepted| (last, accepted)));
            }
            if untagged.len() > BACKLOG {
                untagged.pop_first();
            }
        }
        // A wait that is interrupted is repeated.
        let _ = poll.poll(&mut events, Some(RETRY));
    }
}

/// Passes a connection to its service, or closes it. Returns it if its tag has not arrived yet.
fn route(
    (mut stream, from): Accepted,
    registry: &Registry,
    services: &Services,
) -> Option<Accepted> {
    let mut tag = Tag::default();
    match stream.peek(&mut tag) {
        Ok(count) if count == tag.len() => {
            stream.read_exact(&mut tag).and_then(|()| registry.deregister(&mut stream)).ok()?
        }
        Ok(count) => return (count > 0).then_some((stream, from)),
        Err(error) => return would_block(&error).then_some((stream, from)),
    }
    let services = lock(services);
    let (inbox, signal) = services.get(&tag)?;
    inbox.try_send((stream, from)).ok()?;
    // If the socket is full, it is readable.
    let _ = signal.send(&[0]);
    None
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;

    #[test]
    fn a_shared_port_routes_by_tag_and_closes_with_its_last_service() {
        let port = crate::reserve_addresses(1).expect("there are free ports").leak()[0];
        let at =
            |service: &str| format!("{port}/{service}").parse::<Address>().expect("an address");
        let bind = |service: &str| Listener::bind(Pid::new(0), &at(service));
        let [a, b] = ["a", "b"].map(|service| bind(service).expect("it is free"));
        assert!(bind("a").is_err());
        let call = |bytes: &[u8]| {
            std::net::TcpStream::connect(port)
                .and_then(|mut stream| stream.write_all(bytes).map(|()| stream))
        };
        let tag = at("b").tag().expect("it has a service");
        let mut slow = call(&tag[..3]).expect("it listens");
        assert_eq!(
            call(&[7; 8]).and_then(|mut stranger| stranger.read(&mut [0])).ok(),
            Some(0),
            "there is no such service"
        );
        slow.write_all(&tag[3..]).expect("it is still open");
        let (_, from) = heardof_test_support::wait_for("it is accepted", || b.accept().ok());
        assert_eq!(Some(from), slow.local_addr().ok());
        assert!(a.accept().is_err());
        drop((a, b));
        assert!(!lock(&PORTS).contains_key(&port));
    }
}

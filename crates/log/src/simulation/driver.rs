//! The event loop of a simulated replica. It calls the server in the order of
//! [`heardof_net::serve_on`], and yields to the world where that waits for the network or the disk.

use super::oracle::{Oracle, View};
use super::volume::Volume;
use super::{CLIENT_PORT, MS, PEER_PORT};
use crate::environment::lock;
use crate::ordering::Orderings;
use crate::server::Segmented;
use crate::{Batch, Protocol, Server, StateMachine};
use heardof_algorithms::SlotVoting;
use heardof_core::Pid;
use heardof_core::trace::Record;
use heardof_net::clients::place;
use heardof_net::{
    Address, ClientId, Cluster, Endpoint, FromClient, NetError, SHORTEST_SLEEP, Served, Service,
    Waker, frame_header,
};
use heardof_node::{Config, Node, Output, Timing};
use heardof_sim::platform::{End, Input, Network};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::rc::Rc;
use std::task::Poll;

const LONGEST_SLEEP: u64 = 100 * MS;

/// What the world and the driver of a host share. It outlives the processes there.
#[derive(Default)]
pub(super) struct Machine {
    /// When the replica runs again, unless input wakes it.
    pub(super) wakes_at: Cell<u64>,
    /// Before this time it does not run at all.
    pub(super) blocked_until: Cell<u64>,
    /// The longest time that a sync takes, and that a turn takes.
    pub(super) sync_time: Cell<u64>,
    pub(super) turn_time: Cell<u64>,
    /// How many hundredths its monotonic clock is fast.
    pub(super) drift: Cell<u64>,
    pub(super) is_port_taken: Cell<bool>,
    /// It runs as a [`LocalReplica`](crate::LocalReplica) does: turns come early and late, and when
    /// it is dropped, its clients live on and believe what their handles say.
    pub(super) is_local: Cell<bool>,
    /// It reports protocol 2, and takes every other replica for one that does.
    pub(super) is_earlier_release: Cell<bool>,
    /// It runs with the data of another cluster, so the oracle does not compare its slots.
    pub(super) is_foreign: Cell<bool>,
    pub(super) view: RefCell<View>,
    /// What its program links.
    pub(super) orderings: RefCell<Orderings>,
    /// Set to get a snapshot of the state machine after the next turn.
    pub(super) snapshot: RefCell<Option<Vec<u8>>>,
}

pub(super) struct Driver {
    pub(super) host: usize,
    pub(super) machine: Rc<Machine>,
    pub(super) volume: Volume,
    pub(super) network: Rc<RefCell<Network>>,
    pub(super) oracle: Rc<RefCell<Oracle>>,
}

fn host_at(endpoint: &Endpoint, first_port: u16) -> Option<usize> {
    Some((endpoint.address()?.plain()?.port() - first_port).into())
}

async fn yield_to_world() {
    let mut has_yielded = false;
    std::future::poll_fn(|_| {
        if std::mem::replace(&mut has_yielded, true) { Poll::Ready(()) } else { Poll::Pending }
    })
    .await;
}

impl Driver {
    fn now(&self) -> u64 {
        self.network.borrow().now
    }

    /// Keeps the thread of the replica busy for up to so long.
    async fn block(&self, at_most: u64) {
        let until = self.now() + self.network.borrow_mut().random.below(at_most);
        self.machine.blocked_until.set(until);
        self.machine.wakes_at.set(until);
        yield_to_world().await;
    }

    /// The event loop of an application has other work, and spurious wake-ups.
    fn shift_local_turn(&self) {
        let Machine { is_local, wakes_at, blocked_until, .. } = &*self.machine;
        if !is_local.get() {
            return;
        }

        let Network { now, random, .. } = &mut *self.network.borrow_mut();
        match random.below(32) {
            0 => blocked_until.update(|until| until + random.below(10 * MS)),
            1 | 2 => wakes_at.set(*now),
            _ => {}
        }
    }

    /// The bytes of a connection as the release of this host writes and understands them.
    fn in_own_release(&self, mut bytes: Vec<u8>) -> Vec<u8> {
        const LINE: &[u8] = b"\nprotocol ";
        if self.machine.is_earlier_release.get() {
            for at in 0..bytes.len() {
                if bytes[..at].ends_with(LINE) {
                    bytes[at] = b'2';
                }
            }
        }
        bytes
    }

    /// Records the rounds of the node, and sends its frames.
    fn settle<S: StateMachine, F: Protocol>(
        &self,
        service: &mut Segmented<'_, S, F>,
        node: &mut Node<SlotVoting<Batch>>,
        peers: &[Option<usize>],
    ) {
        let me = service.server.me();
        let replica = service.server.replica();
        let mut oracle = self.oracle.borrow_mut();
        let mut recordings = oracle.recordings.as_mut().filter(|_| !self.machine.is_foreign.get());
        for begun in replica.begun() {
            recordings
                .iter_mut()
                .for_each(|all| all.begun(replica.epoch(), replica.place(), begun.clone()));
        }
        while let Some((slot, output)) = node.poll_output() {
            match (output, &mut recordings) {
                (Output::Record(Record::Round(record)), Some(all)) => {
                    all.round(replica.epoch(), slot, me, record)
                }
                (Output::Alarm(alarm), _) => {
                    panic!("host {} raises an alarm in slot {slot}: {alarm}", self.host)
                }
                _ => {}
            }
        }
        let mut frame = vec![];
        while let Some(to) = service.next_frame(node, &mut frame) {
            peers[to.index()]
                .inspect(|to| self.network.borrow_mut().send_frame((self.host, me), *to, &frame));
        }
        let recorded = service.recorded.as_mut().map(std::mem::take).unwrap_or_default();
        let replica = service.server.replica();
        if !self.machine.is_foreign.get() {
            if let Some(all) = &mut oracle.recordings {
                all.segments.add(replica.place(), &self.machine.orderings.borrow(), recorded);
            }
            oracle.observe(self.host, replica, &self.machine.view.borrow());
        }
        if let Some(out) = self.machine.snapshot.borrow_mut().as_mut().filter(|out| out.is_empty())
        {
            replica.machine().snapshot(out);
        }
        self.machine.view.replace(View::of(replica, node.live()));
    }

    fn node<S: StateMachine, F: Protocol>(
        &self,
        server: &mut Server<S, F>,
        cluster: &Cluster,
    ) -> Result<Node<SlotVoting<Batch>>, NetError> {
        let (me, options, record) =
            (server.me(), server.options(), self.oracle.borrow().recordings.is_some());
        let round_timeout = cluster.round_timeout.as_nanos() as u64;
        let fingerprint =
            frame_header::<SlotVoting<Batch>>(cluster, me, options.fingerprint)?.fingerprint;
        if record {
            server.replica().records();
        }
        let config = Config {
            timing: Timing {
                round_timeout,
                grace: round_timeout / 4,
                gather: options.gather.as_nanos() as u64,
            },
            linger: options.linger.as_nanos() as u64,
            votes: options.votes,
            max_instances: options.max_instances,
            max_finished: options.max_finished,
            record,
            ..Config::new(&cluster.name, fingerprint, me, cluster.n())
        };
        Node::new(config).map_err(NetError::Start)
    }
}

impl crate::run::Driver for Driver {
    async fn serve<S: StateMachine, F: Protocol>(
        &self,
        server: &mut Server<S, F>,
        cluster: &Cluster,
    ) -> Result<Served, NetError> {
        if self.machine.is_port_taken.get() {
            return Err(NetError::Network(io::ErrorKind::AddrInUse.into()));
        }
        assert!(
            server.keeps_its_segment(),
            "host {} has deleted votes, and lost the entries that replace them",
            self.host
        );
        let peers: Vec<_> =
            cluster.endpoints.iter().map(|endpoint| host_at(endpoint, PEER_PORT)).collect();
        let (mut node, mut connections) = (
            self.node(server, cluster)?,
            Connections::open(self, server.client_address().is_some()),
        );
        let (started, speed, mut now) = (self.now(), 100 + self.machine.drift.get(), 0);
        let clock = || (self.now() - started) * speed / 100;
        let service = &mut Segmented::new(server);
        service.recorded = self.oracle.borrow().recordings.as_ref().map(|_| vec![]);
        service.begin(&mut node);
        node.handle_start(0, service);
        loop {
            let goes_on = service.turn(&mut node, now);
            service.server.write_to(&mut connections);
            connections.flush();
            self.settle(service, &mut node, &peers);
            let syncs = lock(&self.volume).syncs;
            let has_resumed = service.sync(&mut node, now)?;
            if lock(&self.volume).syncs > syncs {
                self.block(self.machine.sync_time.get()).await;
            }
            if has_resumed {
                service.synced(clock());
                self.settle(service, &mut node, &peers);
            }
            if !goes_on {
                return Ok(Served {
                    counters: *node.counters(),
                    overflow: 0,
                    strangers: 0,
                    injected_loss: 0,
                    full_disk: 0,
                });
            }
            let patience = service.patience().as_nanos().min(LONGEST_SLEEP.into()) as u64;
            let idle = node
                .poll_timer()
                .map_or(patience, |timer| timer.saturating_sub(clock()).min(patience));
            let is_busy = has_resumed || idle == 0 || connections.has_more();
            let turn_ends = self.now()
                + 1000
                + self.network.borrow_mut().random.below(self.machine.turn_time.get());
            self.machine.blocked_until.set(turn_ends);
            self.machine.wakes_at.set(
                self.now()
                    + if is_busy {
                        0
                    } else {
                        idle.max(SHORTEST_SLEEP.as_nanos() as u64) * 100 / speed + 1
                    },
            );
            self.shift_local_turn();
            yield_to_world().await;
            now = clock();
            connections.receive(service, &mut node, now);
        }
    }
}

/// The connections of one server. They end with it.
struct Connections<'a> {
    driver: &'a Driver,
    accepts: bool,
    by_id: BTreeMap<ClientId, End>,
    by_end: BTreeMap<End, ClientId>,
    /// As with sockets, the place in an id is used again after its connection has ended.
    free_places: Vec<usize>,
    places: usize,
    count: u64,
    unsent: BTreeMap<End, Vec<u8>>,
    unread: BTreeSet<End>,
    hanging_up: Vec<ClientId>,
    gone: Vec<ClientId>,
}

impl<'a> Connections<'a> {
    fn open(driver: &'a Driver, accepts: bool) -> Connections<'a> {
        driver.network.borrow_mut().listen(driver.host);
        let (by_id, by_end, unsent, unread) = Default::default();
        Connections {
            driver,
            accepts,
            by_id,
            by_end,
            free_places: vec![],
            places: 0,
            count: 0,
            unsent,
            unread,
            hanging_up: vec![],
            gone: vec![],
        }
    }

    fn new_id(&mut self, place: Option<usize>) -> ClientId {
        self.places += usize::from(place.is_none());
        self.count += 1;
        self.count << 20 | place.unwrap_or(self.places - 1) as u64
    }

    fn add(&mut self, end: End) -> ClientId {
        let place = self.free_places.pop();
        let client = self.new_id(place);
        self.by_id.insert(client, end);
        self.by_end.insert(end, client);
        client
    }

    fn has_more(&self) -> bool {
        let has_input = !self.driver.network.borrow().ports[&self.driver.host].inbox.is_empty();
        has_input || !self.unread.is_empty() || !self.gone.is_empty()
    }

    fn flush(&mut self) {
        std::mem::take(&mut self.unsent).into_iter().for_each(|(end, bytes)| {
            self.driver.network.borrow_mut().send(end, self.driver.in_own_release(bytes))
        });
        std::mem::take(&mut self.hanging_up)
            .into_iter()
            .for_each(|client| crate::network::Network::cut(self, client));
    }

    fn receive<S: StateMachine, F: Protocol>(
        &mut self,
        server: &mut Segmented<'_, S, F>,
        node: &mut Node<SlotVoting<Batch>>,
        now: u64,
    ) {
        let network = &self.driver.network;
        let inbox = std::mem::take(
            &mut network.borrow_mut().ports.entry(self.driver.host).or_default().inbox,
        );
        for input in inbox {
            match input {
                Input::Frame(from, bytes) if server.take_frame(now, from, &bytes) => {}
                Input::Frame(from, bytes) => node.handle_frame(now, from, &bytes, server),
                Input::Accepted(end) if self.accepts => _ = self.add(end),
                Input::Accepted(end) => network.borrow_mut().close(end),
                Input::Readable(end) => _ = self.unread.insert(end),
            }
        }
        if node.poll_timer().is_some_and(|at| at <= now) {
            node.handle_timer(now, server);
        }
        for end in std::mem::take(&mut self.unread) {
            let Some(&client) =
                self.by_end.get(&end).filter(|client| !self.hanging_up.contains(client))
            else {
                continue;
            };
            let bytes = std::mem::take(&mut network.borrow_mut().sockets[end].received);
            let bytes = self.driver.in_own_release(bytes);
            let used = if bytes.is_empty() {
                Some(0)
            } else {
                server.client(client, FromClient::Bytes(&bytes))
            };
            network.borrow_mut().sockets[end].received = bytes[used.unwrap_or(0)..].to_vec();
            let is_broken = network.borrow().sockets[end].is_broken;
            match used {
                None => self.hanging_up.push(client),
                Some(_) if is_broken => crate::network::Network::cut(self, client),
                Some(used) => self.unread.extend((0 < used && used < bytes.len()).then_some(end)),
            }
        }
        std::mem::take(&mut self.gone)
            .into_iter()
            .for_each(|client| _ = server.client(client, FromClient::Gone));
    }
}

impl Drop for Connections<'_> {
    fn drop(&mut self) {
        // The network is still borrowed if an assertion of the simulation has failed.
        if let Ok(mut network) = self.driver.network.try_borrow_mut() {
            self.by_id.values().for_each(|end| network.close(*end));
            network.stop_listening(self.driver.host);
        }
    }
}

impl crate::network::Network for Connections<'_> {
    fn bind(&mut self, _: Pid, address: Option<&Address>) -> Result<(), NetError> {
        self.accepts = address.is_some();
        Ok(())
    }

    fn call(&mut self, _: Pid, endpoint: &Endpoint) -> io::Result<ClientId> {
        let to = host_at(endpoint, CLIENT_PORT).ok_or(io::ErrorKind::AddrNotAvailable)?;
        let end = self.driver.network.borrow_mut().connect(Some(self.driver.host), to);
        Ok(self.add(end))
    }

    fn write(&mut self, client: ClientId, write: impl FnOnce(&mut Vec<u8>)) {
        if let Some(end) = self.by_id.get(&client) {
            write(self.unsent.entry(*end).or_default());
        }
    }

    fn listen(&mut self, client: ClientId) {
        self.unread.extend(self.by_id.get(&client));
    }

    fn cut(&mut self, client: ClientId) {
        let Some(end) = self.by_id.remove(&client) else { return };
        self.by_end.remove(&end);
        self.unsent.remove(&end);
        self.driver.network.borrow_mut().close(end);
        self.free_places.push(place(client));
        self.gone.push(client);
    }

    fn hang_up(&mut self, client: ClientId) {
        self.hanging_up.push(client);
    }

    fn reserve(&mut self) -> ClientId {
        self.new_id(None)
    }

    fn waker(&self) -> io::Result<Waker> {
        Ok(Waker::noop())
    }

    fn overflow(&mut self) -> impl Iterator<Item = ClientId> {
        std::iter::empty()
    }

    fn keep(&mut self, _: ClientId) {}
}

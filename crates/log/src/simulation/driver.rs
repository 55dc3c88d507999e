//! The platform of a simulated replica. [`turn::serve`] runs the server on it, and yields to the
//! world where a real replica waits for the network or the disk.

use super::digest::{self, Effect};
use super::failing_node::{FailingNode, SharedFlaw};
use super::ledger::EXECUTED;
use super::lines::{Call, Lines, remote_of};
use super::oracle::{Oracle, View};
use super::volume::Volume;
use super::{CLIENT_PORT, MS, PEER_PORT};
use crate::batch::Batch;
use crate::machine::InnerMachine;
use crate::ordering::Orderings;
use crate::platform::environment::lock;
use crate::server::{Segmented, Server};
use crate::{Protocol, Release};
use heardof_algorithms_log::SlotVoting;
use heardof_core::Pid;
use heardof_core::trace::Record;
use heardof_net::clients::place;
use heardof_net::{
    Address, ClientId, Cluster, Endpoint, FromClient, NetError, Served, Service, Serving, Setup,
    Waker,
};
use heardof_node::turn::{self, Durable, Io, Platform};
use heardof_node::{Engine, Output};
use heardof_sim::platform::{Delays, End, Input, Limits, Network, Sender};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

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
    /// What each background task takes, such as saving a state.
    pub(super) task_time: Cell<u64>,
    /// What each sync and each command take besides.
    pub(super) limits: Cell<Limits>,
    pub(super) delays: Arc<Delays>,
    /// How often a replica has waited for its next turn.
    pub(super) turns: Cell<u64>,
    /// How many hundredths its monotonic clock is fast.
    pub(super) drift: Cell<u64>,
    /// Its next turn pauses for so long between reading the clock and reading its input.
    pub(super) pause_in_turn: Cell<u64>,
    pub(super) is_port_taken: Cell<bool>,
    /// The hosts whose names lead elsewhere here, each with the host that has its old address.
    pub(super) stale_names: RefCell<BTreeMap<usize, usize>>,
    /// It runs as a [`LocalReplica`](crate::LocalReplica) does: turns come early and late, and when
    /// it is dropped, its clients live on and believe what their handles say.
    pub(super) is_local: Cell<bool>,
    /// Its heartbeats have the second line in place of the first, and it reads them the other way
    /// round. So it seems to run another release. Both lines have the same length.
    pub(super) disguise: Cell<Option<[&'static str; 2]>>,
    /// The release whose formats its next process is started to hold.
    pub(super) hold: Cell<Option<Release>>,
    /// It runs with the data of another cluster, so the oracle does not compare its slots.
    pub(super) is_foreign: Cell<bool>,
    pub(super) view: RefCell<View>,
    /// Set to count what it sends on its connections.
    #[cfg(test)]
    pub(super) traffic: Cell<Option<super::traffic::Traffic>>,
    /// What its program links.
    pub(super) orderings: RefCell<Orderings>,
    pub(super) flaw: SharedFlaw,
    /// Its replica has frozen its algorithm for a forced seal.
    pub(super) is_frozen: Cell<bool>,
    /// Its replica takes the state of another one.
    pub(super) is_fetching: Cell<bool>,
    /// It leads in a segment, and delays the frames for a follower.
    pub(super) holds_rounds: Cell<bool>,
    /// Set to get a snapshot of the state machine after the next turn.
    pub(super) snapshot: RefCell<Option<Vec<u8>>>,
}

impl Machine {
    /// When a sync that begins at `now` ends under the present conditions, without jitter.
    pub(super) fn sync_ends_at(&self, now: u64) -> u64 {
        now.max(self.delays.stalled_until()) + self.limits.get().sync
    }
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

    fn look_up(&self, endpoint: &Endpoint, first_port: u16) -> Option<Call> {
        let host = host_at(endpoint, first_port)?;
        let owner = self.machine.stale_names.borrow().get(&host).copied();
        Some(owner.map_or(Call::Reaches(host), Call::Strays))
    }

    /// Keeps the thread of the replica busy for so long.
    async fn block(&self, duration: u64) {
        let until = self.now() + duration;
        self.machine.blocked_until.set(until);
        self.machine.wakes_at.set(until);
        yield_to_world().await;
    }

    /// Takes the time of the commands since the last call. The caller blocks for it at once.
    fn take_command_time(&self) -> u64 {
        let Machine { limits, delays, .. } = &*self.machine;
        EXECUTED.take() * limits.get().apply + delays.take_command_time(self.now())
    }

    /// How long so many syncs in a row take.
    fn sync_time(&self, begins_at: u64, count: u64) -> u64 {
        if count == 0 {
            return 0;
        }

        let ends_at = (0..count).fold(begins_at, |at, _| self.machine.sync_ends_at(at));
        let jitter = self.network.borrow_mut().random.below(self.machine.sync_time.get());
        ends_at - begins_at + jitter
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
}

fn replace_line(mut bytes: Vec<u8>, lines: Option<[&str; 2]>) -> Vec<u8> {
    if let Some([from, to]) = lines {
        for at in 0..bytes.len() {
            if bytes[at..].starts_with(from.as_bytes()) {
                bytes[at..at + to.len()].copy_from_slice(to.as_bytes());
            }
        }
    }
    bytes
}

impl crate::run::Driver for Driver {
    async fn serve<S: InnerMachine, F: Protocol>(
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

        let me = server.me();
        let options = server.options();
        let record = self.oracle.borrow().recordings.is_some();
        if record {
            server.replica().records();
        }
        let connections = Connections::open(self, server.client_address().is_some());
        let mut service = Segmented::new(server);
        service.recorded = record.then(Vec::new);
        let flaw = self.machine.flaw.clone();
        service.wrap_node = Some(Box::new(move |node| FailingNode::wrap(node, flaw.clone())));
        let sender = Sender { host: self.host, process: me, run: service.extensions().run };
        let setup = Setup::new(cluster, me, &options, &mut service)?;
        let incarnation = || self.network.borrow_mut().random.below(u64::MAX);
        let node = setup.node(None, record, incarnation, &mut service)?;

        let mut process = Process {
            driver: self,
            serving: Serving::start(node, &mut service),
            connections,
            sender,
            peers: cluster.endpoints.clone(),
            lines: Lines::new(cluster.endpoints.len()),
            started_at: self.now(),
            speed: 100 + self.machine.drift.get(),
            syncs: 0,
        };
        turn::serve(&mut process).await?;
        Ok(Served {
            counters: *process.serving.counters(),
            overflow: 0,
            strangers: 0,
            injected_loss: 0,
            full_disk: 0,
        })
    }
}

/// One server on the virtual network, disk and clock.
struct Process<'a, 's, S, F: Protocol> {
    driver: &'a Driver,
    serving: Serving<'a, SlotVoting<Batch>, Segmented<'s, S, F>>,
    connections: Connections<'a>,
    sender: Sender,
    /// The address of each member.
    peers: Vec<Endpoint>,
    lines: Lines,
    started_at: u64,
    /// The rate of its monotonic clock, in percent.
    speed: u64,
    /// How many syncs the volume had counted before the server's sync.
    syncs: u64,
}

impl<S: InnerMachine, F: Protocol> Process<'_, '_, S, F> {
    /// Shows the replica to the oracle and to the world.
    fn observe(&mut self) {
        let Driver { host, machine, oracle, .. } = self.driver;
        let service = &mut *self.serving.app;
        let recorded = service.recorded.as_mut().map(std::mem::take).unwrap_or_default();
        machine.is_frozen.set(service.is_frozen());
        machine.is_fetching.set(service.server.is_fetching());
        machine.holds_rounds.set(service.holds_rounds());
        if let Some(why) = service.failure.take().filter(|_| !oracle.borrow().seals.allows_failures)
        {
            panic!("the algorithm has failed at host {host}: {why}");
        }

        let is_ready = service.server.is_ready();
        let replica = service.server.replica();
        if !machine.is_foreign.get() {
            let mut oracle = oracle.borrow_mut();
            if let Some(all) = &mut oracle.recordings {
                all.segments.add(replica.place(), &machine.orderings.borrow(), recorded);
            }
            oracle.observe(*host, replica, &machine.view.borrow());
        }

        if let Some(out) = machine.snapshot.borrow_mut().as_mut().filter(|out| out.is_empty()) {
            replica.machine().snapshot(out);
        }
        machine.view.replace(View::of(replica, self.serving.node.live(), is_ready));
    }
}

impl<'a, 's, S: InnerMachine, F: Protocol> Io for Process<'a, 's, S, F> {
    type Node = Serving<'a, SlotVoting<Batch>, Segmented<'s, S, F>>;
    type Error = NetError;

    fn node(&mut self) -> &mut Self::Node {
        &mut self.serving
    }

    fn record(&mut self) -> Result<(), NetError> {
        let Driver { host, machine, oracle, .. } = self.driver;
        let me = self.serving.app.server.me();
        let replica = self.serving.app.server.replica();
        let epoch = replica.epoch();
        let mut oracle = oracle.borrow_mut();
        let mut recordings = oracle.recordings.as_mut().filter(|_| !machine.is_foreign.get());
        for begun in replica.begun() {
            recordings.iter_mut().for_each(|all| all.begun(epoch, replica.place(), begun.clone()));
        }

        while let Some((slot, output)) = self.serving.poll_output() {
            match (output, &mut recordings) {
                (Output::Record(Record::Round(record)), Some(all)) => {
                    all.round(epoch, slot, me, record)
                }
                (Output::Alarm(alarm), _) => {
                    panic!("host {host} raises an alarm in slot {slot}: {alarm}")
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn send(&mut self) {
        let mut frame = vec![];
        while let Some(to) = self.serving.poll_transmit(&mut frame) {
            let service = &*self.serving.app;
            let call = self.driver.look_up(&self.peers[to.index()], PEER_PORT);
            let call = call.filter(|_| service.may_call());

            let mut network = self.driver.network.borrow_mut();
            if let Some(host) = self.lines.route(&network, to, call, |to| service.admits(to)) {
                digest::note(Effect::Frame, &[host as u64], &frame);
                network.send_frame(self.sender, host, &frame);
            }
        }
        self.observe();
    }

    /// The node has no file: the server keeps the votes in its journal.
    async fn sync(&mut self) -> Result<Option<Durable>, NetError> {
        self.syncs = lock(&self.driver.volume).syncs;
        Ok(None)
    }
}

impl<S: InnerMachine, F: Protocol> Platform for Process<'_, '_, S, F> {
    /// When it begins and ends.
    type Probe = Range<u64>;

    fn start_probe(&self) -> Range<u64> {
        let now = self.driver.now();
        now..now + self.driver.sync_time(now, 1)
    }

    fn poll_probe(&self, probe: &mut Range<u64>) -> Option<u64> {
        (self.driver.now() >= probe.end).then_some(probe.end - probe.start)
    }

    fn clock(&self) -> u64 {
        (self.driver.now() - self.started_at) * self.speed / 100
    }

    fn answer(&mut self) {
        self.serving.app.server.write_to(&mut self.connections);
        self.connections.flush();
    }

    async fn await_commands(&mut self) {
        let duration = self.driver.take_command_time();
        if duration > 0 {
            self.driver.block(duration).await;
        }
    }

    async fn await_service_sync(&mut self) {
        let syncs = lock(&self.driver.volume).syncs - self.syncs;
        let command_time = self.driver.take_command_time();
        let duration =
            command_time + self.driver.sync_time(self.driver.now() + command_time, syncs);

        if syncs > 0 || duration > 0 {
            self.driver.block(duration).await;
        }
    }

    fn has_input(&self) -> bool {
        self.connections.has_more()
    }

    async fn wait(&mut self, sleep: Duration) -> Result<u64, NetError> {
        let Driver { machine, network, .. } = self.driver;
        machine.turns.update(|turns| turns + 1);
        let turn_time = 1000 + network.borrow_mut().random.below(machine.turn_time.get());
        machine.blocked_until.set(self.driver.now() + turn_time);

        let sleep = sleep.as_nanos() as u64;
        let sleep = if sleep == 0 { 0 } else { sleep * 100 / self.speed + 1 };
        machine.wakes_at.set(self.driver.now() + sleep);
        self.driver.shift_local_turn();
        yield_to_world().await;

        let now = self.clock();
        if machine.pause_in_turn.get() > 0 {
            self.driver.block(machine.pause_in_turn.take()).await;
        }
        let Process { connections, serving, lines, .. } = self;
        connections.receive(|from, frame| {
            if serving.app.admit_sender(now, remote_of(from))
                && serving.accept_frame(now, from.process, frame)
            {
                lines.note_frame(&network.borrow(), from);
            }
        });
        Ok(now)
    }

    fn read_clients(&mut self) {
        self.connections.read(self.serving.app);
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
            if !bytes.is_empty() {
                digest::note(Effect::Messages, &[end as u64], &bytes);
            }
            #[cfg(test)]
            self.driver.machine.traffic.update(|sent| sent.map(|sent| sent.with(&bytes)));
            let bytes = replace_line(bytes, self.driver.machine.disguise.get());
            self.driver.network.borrow_mut().send(end, bytes)
        });
        std::mem::take(&mut self.hanging_up)
            .into_iter()
            .for_each(|client| crate::platform::network::Network::cut(self, client));
    }

    /// Passes the frames on, and notes the connections that have input.
    fn receive(&mut self, mut take_frame: impl FnMut(Sender, &[u8])) {
        let network = &self.driver.network;
        let inbox = std::mem::take(
            &mut network.borrow_mut().ports.entry(self.driver.host).or_default().inbox,
        );
        for input in inbox {
            match input {
                Input::Frame(from, bytes) => take_frame(from, &bytes),
                Input::Accepted(end) if self.accepts => _ = self.add(end),
                Input::Accepted(end) => network.borrow_mut().close(end),
                Input::Readable(end) => _ = self.unread.insert(end),
            }
        }
    }

    fn read<S: InnerMachine, F: Protocol>(&mut self, server: &mut Segmented<'_, S, F>) {
        let network = &self.driver.network;
        for end in std::mem::take(&mut self.unread) {
            let Some(&client) =
                self.by_end.get(&end).filter(|client| !self.hanging_up.contains(client))
            else {
                continue;
            };
            let bytes = std::mem::take(&mut network.borrow_mut().sockets[end].received);
            let disguise = self.driver.machine.disguise.get();
            let bytes = replace_line(bytes, disguise.map(|[own, shown]| [shown, own]));
            let used = if bytes.is_empty() {
                Some(0)
            } else {
                server.client(client, FromClient::Bytes(&bytes))
            };
            network.borrow_mut().sockets[end].received = bytes[used.unwrap_or(0)..].to_vec();
            let is_broken = network.borrow().sockets[end].is_broken;
            match used {
                None => self.hanging_up.push(client),
                Some(_) if is_broken => crate::platform::network::Network::cut(self, client),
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

impl crate::platform::network::Network for Connections<'_> {
    fn bind(&mut self, _: Pid, address: Option<&Address>) -> Result<(), NetError> {
        self.accepts = address.is_some();
        Ok(())
    }

    fn call(&mut self, _: Pid, endpoint: &Endpoint) -> io::Result<ClientId> {
        self.call_named("", endpoint)
    }

    fn call_named(&mut self, _: &str, endpoint: &Endpoint) -> io::Result<ClientId> {
        let (Call::Reaches(to) | Call::Strays(to)) =
            self.driver.look_up(endpoint, CLIENT_PORT).ok_or(io::ErrorKind::AddrNotAvailable)?;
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
        digest::note(Effect::Disconnect, &[end as u64], &[]);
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

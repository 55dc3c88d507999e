//! A node that keeps running: many instances of an algorithm at one process, for an application.
//!
//! ```text
//!   ┌─► frames, timers, clients ──► the application proposes and answers ([`Service::turn`]) ──► disk ──► network ─┐
//!   └─────────────────────────────────────────────────────────────────────────────────────────────────────────────┘
//! ```
//!
//! Each turn handles its input as a batch. Decisions are reported before the application proposes,
//! new proposals share frames with those decisions, and all records share one sync. So the busier a
//! node is, the less a decision costs. The loop itself is [`heardof_node::turn::serve`].

use crate::clients::Handler;
use crate::disk::{Disk, Truncation};
use crate::host::{Host, Identity, Recipient, TraceFile, nanos};
use crate::probe::Probe;
use crate::{
    Address, Certificates, ClientId, Clients, Cluster, FromClient, NetError, Refused, Remote,
    Scheduler,
};
use heardof_core::Pid;
use heardof_core::process::Process;
use heardof_core::trace::{Header, Received};
use heardof_node::disk::Packer;
use heardof_node::storage::{Entry, Owner};
use heardof_node::turn::{self, Durable, Io, LONGEST_SLEEP, Platform, TurnTimes};
use heardof_node::{
    Alarm, App, Config, Counters, Engine, InstanceId, Keys, LongLived, Node, Output, Timing,
};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// The minimum sleep of a node, unless the network wakes it: one tick of the scheduler.
pub const SHORTEST_SLEEP: Duration = turn::SHORTEST_SLEEP;

/// An application that proposes by itself.
pub trait Service<P: Process>: App<P> {
    /// Called once a turn, after everything that has come was handled, and at least ten times a
    /// second. `now` is in nanoseconds since the node started. Proposals go to the node, with the
    /// service as its application. False: the node ends.
    fn turn(&mut self, node: &mut Node<P>, now: u64) -> bool;

    /// Called once, before the node is made.
    fn extensions(&mut self) -> Extensions {
        Extensions::default()
    }

    /// Called once, before the node recovers its instances.
    fn before_recovery(&mut self, _node: &mut Node<P>) {}

    /// Called once, before the node starts.
    fn begin(&mut self, _node: &mut Node<P>) {}

    /// Called after sending. Makes the states passed to [`App::keep`] durable, and confirms them
    /// with [`Node::handle_durable`]. Returns whether there were any; if so, the next turn starts
    /// at once.
    ///
    /// # Errors
    /// If the disk cannot be trusted any more: the node ends.
    fn sync(&mut self, _node: &mut Node<P>, _now: u64) -> Result<bool, NetError> {
        Ok(false)
    }

    /// Handles input from a client. Returns how many bytes were consumed; the rest is offered again
    /// with later bytes. `None` disconnects.
    fn client(&mut self, _client: ClientId, _what: FromClient<'_>) -> Option<usize> {
        None
    }

    /// Called after each turn to write replies to clients.
    fn answer(&mut self, _clients: &mut Clients) {}

    /// The longest time that the node may sleep now. It wakes at least ten times a second anyway.
    fn patience(&self) -> Duration {
        LONGEST_SLEEP
    }

    /// Something went wrong with an instance.
    fn alarm(&mut self, _instance: InstanceId, _alarm: &Alarm) {}

    /// The node refuses a peer, which needs the operator's attention. Called once for each peer and
    /// reason.
    fn refused(&mut self, _refused: &Refused) {}

    /// Whether refused frames under the cluster name with this digest are part of normal operation,
    /// such as those of an earlier configuration. They are not reported.
    fn expects(&self, _cluster: u64) -> bool {
        false
    }

    /// Whether frames may come from this run of a peer, and go to it.
    fn admits(&self, _remote: Remote) -> bool {
        true
    }

    /// The same for the sender of the next frame.
    fn admit_sender(&mut self, _now: u64, remote: Remote) -> bool {
        self.admits(remote)
    }

    /// Whether the node may open connections to its peers.
    fn may_call(&self) -> bool {
        true
    }

    /// A client has presented a certificate of the authority, for these DNS names.
    fn certified(&mut self, client: ClientId, _names: &[String]) {
        self.client(client, FromClient::Vouched);
    }

    /// Offers a frame to a further node that the service runs on the same connections. Returns
    /// whether it is a valid frame for that node.
    fn take_frame(&mut self, _now: u64, _from: Pid, _frame: &[u8]) -> bool {
        false
    }

    /// [`Node::poll_transmit`] of both nodes.
    fn next_frame(&mut self, node: &mut Node<P>, frame: &mut Vec<u8>) -> Option<Pid> {
        node.poll_transmit(frame)
    }

    /// [`sync`](Service::sync) has returned true at this time.
    fn synced(&mut self, _now: u64) {}

    /// Sees each output of the node before it is recorded.
    fn observe(&mut self, _output: &Output) {}

    /// Whether the service confirms this durable round itself, later.
    fn delays_durable(&mut self, _now: u64, _instance: InstanceId, _round: u64) -> bool {
        false
    }

    /// Whether the node's file waits for room after this turn.
    fn set_disk_full(&mut self, _is_full: bool) {}

    /// Called last in each turn. False: the node ends at once.
    fn end_turn(&mut self, _node: &mut Node<P>) -> bool {
        true
    }

    /// See [`turn::Service::sleep`].
    fn sleep_for(&self, idle: Duration) -> Duration {
        turn::bounded_sleep(idle.min(self.patience()))
    }

    /// [`turn::Service::note_turn`] for the node that orders.
    fn note_turn(&mut self, node: &mut Node<P>, times: TurnTimes) -> bool {
        node.meter().note_turn(times)
    }

    /// The lock file on the disk of [`sync`](Service::sync), for probes.
    fn lock_file(&self) -> Option<PathBuf> {
        None
    }
}

/// A node and its service, as [`turn::serve`] runs them on any platform.
pub struct Serving<'a, P: Process, S> {
    /// The node.
    pub node: Node<P>,
    /// Its service.
    pub app: &'a mut S,
    /// Those of this turn.
    alarms: Vec<(InstanceId, Alarm)>,
}

impl<'a, P: Process, S: Service<P>> Serving<'a, P, S> {
    /// Starts the node at the time 0.
    pub fn start(mut node: Node<P>, app: &'a mut S) -> Self {
        app.begin(&mut node);
        node.handle_start(0, app);
        Serving { node, app, alarms: vec![] }
    }
}

impl<P: Process, S: Service<P>> turn::Service for Serving<'_, P, S> {
    type Error = NetError;

    fn advance(&mut self, now: u64) -> bool {
        self.app.turn(&mut self.node, now)
    }
    fn sync(&mut self, now: u64) -> Result<bool, NetError> {
        self.app.sync(&mut self.node, now)
    }
    fn synced(&mut self, now: u64) {
        self.app.synced(now);
    }
    fn set_disk_full(&mut self, is_full: bool) {
        self.node.set_disk_full(is_full);
        self.app.set_disk_full(is_full);
    }
    fn note_turn(&mut self, times: TurnTimes) -> bool {
        self.app.note_turn(&mut self.node, times)
    }
    fn end_turn(&mut self) -> bool {
        self.alarms.drain(..).for_each(|(instance, alarm)| self.app.alarm(instance, &alarm));
        self.app.end_turn(&mut self.node)
    }
    fn sleep(&self, idle: Duration) -> Duration {
        self.app.sleep_for(idle)
    }
}

impl<P: Process, S: Service<P>> Engine for Serving<'_, P, S> {
    fn handle_start(&mut self, now: u64) {
        self.node.handle_start(now, self.app);
    }
    fn handle_frame(&mut self, now: u64, from: Pid, bytes: &[u8]) {
        self.accept_frame(now, from, bytes);
    }
    fn accept_frame(&mut self, now: u64, from: Pid, bytes: &[u8]) -> bool {
        if self.app.take_frame(now, from, bytes) {
            return true;
        }
        let known = self.counters().frames_in;
        self.node.handle_frame(now, from, bytes, self.app);
        self.counters().frames_in > known
    }
    fn handle_timer(&mut self, now: u64) {
        self.node.handle_timer(now, self.app);
    }
    fn handle_durable(&mut self, now: u64, instance: InstanceId, round: u64) -> bool {
        self.app.delays_durable(now, instance, round)
            || self.node.handle_durable(now, instance, round, self.app)
    }
    fn poll_output(&mut self) -> Option<(InstanceId, Output)> {
        let (instance, output) = self.node.poll_output()?;
        self.app.observe(&output);
        if let Output::Alarm(alarm) = &output {
            self.alarms.push((instance, alarm.clone()));
        }
        Some((instance, output))
    }
    fn poll_transmit(&mut self, frame: &mut Vec<u8>) -> Option<Pid> {
        self.app.next_frame(&mut self.node, frame)
    }
    fn poll_timer(&self) -> Option<u64> {
        self.node.poll_timer()
    }
    fn unfinished(&self, instance: InstanceId) -> Vec<Pid> {
        self.node.unfinished(instance)
    }
    fn counters(&self) -> &Counters {
        self.node.counters()
    }
    fn take_received(&mut self) -> Vec<Received> {
        self.node.take_received()
    }
}

impl<P: Process, S: Service<P>> Recipient for Serving<'_, P, S> {
    fn receive(&mut self, now: u64, from: Remote, frame: &[u8]) -> Option<bool> {
        self.app.admit_sender(now, from).then(|| self.accept_frame(now, from.process, frame))
    }
    fn admits(&self, remote: Remote) -> bool {
        self.app.admits(remote)
    }
    fn expects(&self, cluster: u64) -> bool {
        self.app.expects(cluster)
    }
}

impl<P: Process, S: Service<P>> Handler for Serving<'_, P, S> {
    fn hear(&mut self, client: ClientId, what: FromClient<'_>) -> Option<usize> {
        self.app.client(client, what)
    }
    fn certified(&mut self, client: ClientId, names: &[String]) {
        self.app.certified(client, names);
    }
}

/// What a [`Service`] may ask of its node beyond the [`ServeOptions`].
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Extensions {
    /// Makes the node [long-lived](Node::long_lived).
    pub long_lived: Option<LongLived>,
    /// The file for the recording of a long-lived node, and its header. After a restart the
    /// recording continues.
    pub recording: Option<(PathBuf, Header)>,
    /// See [`Node::check_amnesia`]. A log that was truncated is then refused, too.
    pub checks_amnesia: bool,
    /// See [`Node::withhold_consent`].
    pub lacks_consent: bool,
    /// The opposite of [`Config::passes_on`].
    pub withholds_outputs: bool,
    /// With a clone of these, the service can [reload](Certificates::reload) the certificates of
    /// its node.
    pub certificates: Certificates,
    /// See [`Node::guard`]. The service has to report the notices, and to end after an exclusion.
    pub is_guarded: bool,
    /// A digest of what the algorithm computes. Storage that was last used with the same digest is
    /// accepted whatever its fingerprint, which the node then keeps.
    pub behaviour: Option<u64>,
    /// If processes may lie, a guarded node sends and stores each long value once, and its digest
    /// after that.
    pub packs_bodies: bool,
    /// The state does not grow with the rounds, so the node's file is compacted while it is short.
    pub keeps_file_short: bool,
    /// The signing keys of a simulated process, in place of the files.
    pub keys: Option<Arc<dyn Keys>>,
    /// The [run](Remote::run) as which the node introduces itself.
    pub run: Option<u64>,
    /// For how long correct processes may disagree on their ids and addresses. A refusal that this
    /// explains is reported only if it recurs for longer.
    pub change_period: Duration,
}

/// How a node is set up, besides what the cluster file says.
#[derive(Clone, Debug)]
pub struct ServeOptions {
    /// The fingerprint of the algorithm (`heardof_core::trace::fingerprint`).
    pub fingerprint: u64,
    /// The folder for the durable state. With `None` the process must not be restarted.
    pub storage: Option<PathBuf>,
    /// How long to wait for the last peers before the first round, once some are there.
    pub gather: Duration,
    /// How long to wait in a round that others have left for messages that may still come; `None`:
    /// a quarter of the round time-out.
    pub grace: Option<Duration>,
    /// See [`Config::linger`].
    pub linger: Duration,
    /// See [`Config::votes`].
    pub votes: u8,
    /// How many instances may be live at once.
    pub max_instances: usize,
    /// How many finished instances are remembered to answer stragglers.
    pub max_finished: usize,
    /// What coins and injected loss are derived from; the process id is mixed in.
    pub seed: u64,
}

impl ServeOptions {
    /// A second to gather, 65 536 instances, as many finished ones, no storage.
    pub fn new(fingerprint: u64) -> ServeOptions {
        ServeOptions {
            fingerprint,
            storage: None,
            gather: Duration::from_secs(1),
            grace: None,
            linger: Duration::ZERO,
            votes: 0,
            max_instances: 1 << 16,
            max_finished: 1 << 16,
            seed: 0,
        }
    }
}

/// What a node counted.
#[derive(Clone, Copy, Debug)]
pub struct Served {
    /// In its rounds.
    pub counters: Counters,
    /// Frames dropped because too much waited.
    pub overflow: u64,
    /// Datagrams and connections refused as not coming from the cluster.
    pub strangers: u64,
    /// Frames thrown away on purpose.
    pub injected_loss: u64,
    /// How often the disk was full.
    pub full_disk: u64,
}

/// Runs process `me` of the cluster until the service ends it. Durable instances are recovered
/// first, and the service receives the decisions of the retired ones.
///
/// # Errors
/// Only those of the environment: a port in use, a disk that fails or whose content cannot be
/// trusted.
pub fn serve<P: Process>(
    cluster: &Cluster,
    me: Pid,
    options: &ServeOptions,
    service: &mut impl Service<P>,
) -> Result<Served, NetError> {
    Scheduler::block_on(async |scheduler| {
        serve_on(&scheduler, cluster, me, (options, None), service).await
    })
}

/// The same on a thread that may be [shared](crate::SharedThread), and with an address for
/// clients. With [TLS](crate::TransportKind::Tls) they use TLS too, but need no certificate.
///
/// # Errors
/// As for [`serve`].
pub async fn serve_on<P: Process>(
    scheduler: &Scheduler,
    cluster: &Cluster,
    me: Pid,
    (options, clients): (&ServeOptions, Option<&Address>),
    service: &mut impl Service<P>,
) -> Result<Served, NetError> {
    let (mut host, node) = open(cluster, me, options, service)?;
    let serving = Serving::start(node, service);
    let clients = host.clients(cluster, me, clients)?;
    let mut sockets = Sockets { scheduler, host: &mut host, clients, serving };
    scheduler.begin();
    turn::serve(&mut sockets).await?;

    let counters = *sockets.serving.counters();
    let losses = host.losses();
    Ok(Served {
        counters,
        overflow: losses.overflow,
        strangers: losses.strangers,
        injected_loss: host.injected_loss,
        full_disk: host.full_disk(),
    })
}

/// A service on the sockets, files and clock of the operating system.
pub(crate) struct Sockets<'a, P: Process, S> {
    pub(crate) scheduler: &'a Scheduler,
    pub(crate) host: &'a mut Host,
    pub(crate) clients: Clients,
    pub(crate) serving: Serving<'a, P, S>,
}

impl<'a, P: Process, S: Service<P>> Io for Sockets<'a, P, S> {
    type Node = Serving<'a, P, S>;
    type Error = NetError;

    fn node(&mut self) -> &mut Self::Node {
        &mut self.serving
    }
    fn record(&mut self) -> Result<(), NetError> {
        self.host.record(&mut self.serving, &mut |_, _| ())
    }
    fn send(&mut self) {
        self.host.allow_calls(self.serving.app.may_call());
        self.host.send(&mut self.serving);
    }
    async fn sync(&mut self) -> Result<Option<Durable>, NetError> {
        self.host.sync()
    }
}

impl<P: Process, S: Service<P>> Platform for Sockets<'_, P, S> {
    type Probe = Probe;

    fn start_probe(&self) -> Probe {
        let of_node = self.host.disk.as_ref().map(Disk::lock_file);
        Probe::start(of_node.or_else(|| self.serving.app.lock_file()))
    }
    fn poll_probe(&self, probe: &mut Probe) -> Option<u64> {
        probe.poll()
    }
    fn clock(&self) -> u64 {
        nanos(self.host.elapsed())
    }
    fn answer(&mut self) {
        self.serving.app.answer(&mut self.clients);
        self.clients.flush();
    }
    fn is_disk_full(&self) -> Option<bool> {
        self.host.disk.is_some().then(|| self.host.is_disk_full())
    }
    fn sync_due_at(&self, now: u64) -> Option<u64> {
        self.host.sync_due_at(now)
    }
    fn report_refusals(&mut self) {
        while let Some(refused) = self.host.refused() {
            self.serving.app.refused(&refused);
        }
    }
    fn has_input(&self) -> bool {
        self.clients.has_more()
    }
    async fn wait(&mut self, sleep: Duration) -> Result<u64, NetError> {
        let sleep = self.host.yield_to(self.scheduler, sleep).await;
        self.host.receive(sleep, &mut self.serving)
    }
    fn read_clients(&mut self) {
        self.clients.turn(self.host.events(), &mut self.serving);
    }
}

/// Opens network and disk, and makes the node with its durable instances.
fn open<P: Process>(
    cluster: &Cluster,
    me: Pid,
    options: &ServeOptions,
    service: &mut impl Service<P>,
) -> Result<(Host, Node<P>), NetError> {
    let mut setup = Setup::new(cluster, me, options, service)?;
    let storage = options.storage.as_deref();
    let (mut host, entries) =
        Host::open(cluster, &setup.identity, storage, setup.seed(), setup.truncation())?;
    // After a harmless edit of the algorithm, the node keeps the fingerprint of its file.
    setup.identity = host.identity.clone();
    host.set_change_period(setup.extensions.change_period);
    host.disk.iter_mut().for_each(|disk| setup.configure_disk::<P>(disk));

    let is_long_lived = setup.extensions.long_lived.is_some();
    let recording = setup.extensions.recording.take().filter(|_| is_long_lived);
    let node = setup.node(entries, recording.is_some(), crate::random_seed, service)?;
    host.trace = match recording {
        None => None,
        Some((path, _)) if node.status(0).is_some() => Some(TraceFile::append(&path)?),
        Some((path, header)) => {
            Some(TraceFile::create_long_lived(&path, &header, P::faults(&cluster.parameters()?))?)
        }
    };
    Ok((host, node))
}

/// Makes the node of a service, whatever its transport, clock and disk.
pub struct Setup<'a> {
    cluster: &'a Cluster,
    options: &'a ServeOptions,
    identity: Identity,
    extensions: Extensions,
}

impl<'a> Setup<'a> {
    /// Asks the service of process `me` for its [`Extensions`].
    ///
    /// # Errors
    /// If the cluster's parameters, transport or public keys do not fit the algorithm.
    pub fn new<P: Process>(
        cluster: &'a Cluster,
        me: Pid,
        options: &'a ServeOptions,
        service: &mut impl Service<P>,
    ) -> Result<Setup<'a>, NetError> {
        let extensions = service.extensions();
        let mut identity = match extensions.keys {
            Some(_) => Identity::with_signers::<P>(cluster, me, options.fingerprint, |_| Ok(None))?,
            None => Identity::of::<P>(cluster, me, options.fingerprint)?,
        };
        identity.certificates = extensions.certificates.clone();
        identity.behaviour = extensions.behaviour;
        identity.run = extensions.run;
        Ok(Setup { cluster, options, identity, extensions })
    }

    fn seed(&self) -> u64 {
        own_seed(self.options.seed, self.identity.header.sender)
    }

    /// The owner of the node's file.
    pub fn owner(&self) -> Owner {
        self.identity.owner()
    }

    /// Whether the node's file has a length mark.
    pub fn truncation(&self) -> Truncation {
        if self.extensions.checks_amnesia { Truncation::Refused } else { Truncation::Unnoticed }
    }

    fn packs_bodies(&self) -> bool {
        self.extensions.packs_bodies && self.extensions.is_guarded && self.identity.liars > 0
    }

    /// Configures the node's file, which has just been opened.
    pub fn configure_disk<P: Process>(&self, disk: &mut Disk) {
        disk.set_packer(self.packer::<P>());
        if self.extensions.keeps_file_short {
            disk.keep_short();
        }
    }

    /// What packs the records in the node's file. A journal is not packed.
    pub(crate) fn packer<P: Process>(&self) -> Option<Packer> {
        let has_records = self.extensions.long_lived.is_none();
        (self.packs_bodies() && has_records).then(|| Packer::new::<P>(crate::sha256))
    }

    /// The node with the `entries` of its file, which are `None` if it has no file. `record` is
    /// [`Config::record`]. `incarnation` draws the number of a [guarded](Node::guard) node.
    ///
    /// # Errors
    /// If the settings are invalid, a private key is missing, or an entry cannot be recovered.
    pub fn node<P: Process>(
        &self,
        entries: Option<BTreeMap<InstanceId, Entry>>,
        record: bool,
        incarnation: impl FnOnce() -> u64,
        service: &mut impl Service<P>,
    ) -> Result<Node<P>, NetError> {
        let Setup { cluster, options, identity, extensions } = self;
        let me = identity.header.sender;
        let timing = Timing {
            round_timeout: nanos(cluster.round_timeout),
            grace: nanos(options.grace.unwrap_or(cluster.round_timeout / 4)),
            gather: nanos(options.gather),
        };
        let config = Config {
            timing,
            seed: self.seed(),
            park: entries.is_some(),
            record,
            passes_on: !extensions.withholds_outputs,
            linger: nanos(options.linger),
            votes: options.votes,
            max_instances: options.max_instances,
            max_finished: options.max_finished,
            greeting: identity.greeting.bytes(),
            ..Config::new(&cluster.name, identity.header.fingerprint, me, cluster.n())
        };

        let node = match extensions.long_lived {
            Some(settings) => Node::long_lived(config, settings),
            None => Node::new(config),
        };
        let mut node = node.map_err(NetError::Start)?;
        match &extensions.keys {
            Some(keys) => node.set_keys(keys.clone()),
            None => crate::keys::equip(&mut node, cluster, me)?,
        }
        node.expect_liars(identity.liars);
        node.adapt_to_resources();
        if extensions.checks_amnesia {
            node.check_amnesia();
        }
        if extensions.is_guarded {
            node.guard(incarnation());
        }
        if extensions.lacks_consent {
            node.withhold_consent();
        }
        if self.packs_bodies() {
            node.pack_bodies(crate::sha256);
        }

        service.before_recovery(&mut node);
        for (instance, entry) in entries.into_iter().flatten() {
            node.recover(instance, &entry, service).map_err(NetError::Recover)?;
        }
        Ok(node)
    }
}

/// The seed from which process `me` derives coins and injected loss.
pub(crate) fn own_seed(seed: u64, me: Pid) -> u64 {
    seed.wrapping_add((me.index() as u64 + 1).wrapping_mul(0xd134_2543_de82_ef95))
}

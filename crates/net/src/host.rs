//! The sockets, files and clock of a node. [`heardof_node::turn`] decides in which order they are
//! used. For example, [`Host::sync`] makes the entries of one turn durable with one write and one
//! sync.

use crate::clients::Clients;
use crate::clock::now;
use crate::cluster::AUTHENTIC_LINKS;
use crate::disk::{self, Disk, Edition, FULL, Opened, Truncation};
use crate::files::{is_full, open_private};
use crate::lock::owner_only;
use crate::refused::Losses;
use crate::refused::{Greeting, Origin, Receiver, Refusals, Refused, Remote};
use crate::tcp::Opening;
use crate::tls::{Certificates, Tls};
use crate::transport::Transport;
use crate::{Address, Cluster, NetError, Scheduler, TransportKind};
use heardof_core::ir::typed::Typed;
use heardof_core::process::{Faults, Process};
use heardof_core::trace::{Header, algorithm_name, has_messages};
use heardof_core::value::{Value, digest_bytes};
use heardof_core::{Pid, Set};
use heardof_node::storage::{Entry, Owner, Refusal};
use heardof_node::turn::{self, Durable, Io};
use heardof_node::{Engine, InstanceId, Output, wire};
use mio::Events;
use rand_xoshiro::SplitMix64;
use rand_xoshiro::rand_core::{RngCore, SeedableRng};
use std::collections::BTreeMap;
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The trace file: one write for what happened at once. It has the requests, so it is private.
pub(crate) struct TraceFile {
    path: PathBuf,
    file: Box<dyn Write>,
    /// What is not written yet.
    lines: Vec<u8>,
    /// Whether its format has the received messages.
    has_messages: bool,
}

impl TraceFile {
    /// Begins a trace. It has the received messages if `faults` allows lies.
    pub(crate) fn create(
        path: &Path,
        header: &Header,
        faults: Faults,
    ) -> Result<TraceFile, NetError> {
        TraceFile::begin(path, header.lines_for_lies(faults).unwrap_or_else(|| header.lines()))
    }

    /// Begins a trace whose rounds may lack the digest of the state.
    pub(crate) fn create_long_lived(
        path: &Path,
        header: &Header,
        faults: Faults,
    ) -> Result<TraceFile, NetError> {
        TraceFile::begin(
            path,
            header.lines_for_lies(faults).unwrap_or_else(|| header.lines_long_lived()),
        )
    }

    fn begin(path: &Path, lines: String) -> Result<TraceFile, NetError> {
        let fail = |error| NetError::File { path: path.to_path_buf(), error };
        let file = open_private(owner_only().write(true).create(true).truncate(true), path);
        let file = file.map_err(fail)?;
        let has_messages = has_messages(lines.as_bytes());
        let mut trace = TraceFile {
            path: path.to_path_buf(),
            file: Box::new(file),
            lines: lines.into(),
            has_messages,
        };
        trace.flush()?;
        Ok(trace)
    }

    /// Goes on with a trace. A line that was not written to its end is cut off: nothing that
    /// depends on it was sent.
    pub(crate) fn append(path: &Path) -> Result<TraceFile, NetError> {
        let fail = |error| NetError::File { path: path.to_path_buf(), error };
        let bytes = std::fs::read(path).map_err(|error| {
            let missing = error.kind() == ErrorKind::NotFound;
            fail(if missing {
                io::Error::other("expected the trace from before the restart, found no file")
            } else {
                error
            })
        })?;
        let whole = bytes.iter().rposition(|byte| *byte == b'\n').map_or(0, |end| end + 1);
        let file = open_private(owner_only().append(true), path).map_err(fail)?;
        file.set_len(whole as u64).map_err(fail)?;
        Ok(TraceFile {
            path: path.to_path_buf(),
            file: Box::new(file),
            lines: vec![],
            has_messages: has_messages(&bytes),
        })
    }

    /// After an error, the next call continues where this one has stopped.
    fn flush(&mut self) -> Result<(), NetError> {
        let fail = |error| NetError::File { path: self.path.clone(), error };
        while !self.lines.is_empty() {
            match self.file.write(&self.lines) {
                Ok(0) => return Err(fail(ErrorKind::WriteZero.into())),
                Ok(written) => _ = self.lines.drain(..written),
                Err(error) if error.kind() == ErrorKind::Interrupted => {}
                Err(error) => return Err(fail(error)),
            }
        }
        Ok(())
    }
}

/// A pseudo-random sequence for injected loss.
pub(crate) struct Loss {
    share: f64,
    random: SplitMix64,
}

impl Loss {
    pub(crate) fn new(share: f64, seed: u64) -> Loss {
        Loss { share, random: SplitMix64::seed_from_u64(seed) }
    }
    fn strikes(&mut self) -> bool {
        if self.share == 0.0 {
            return false;
        }
        // 53 bits make a number of [0, 1).
        ((self.random.next_u64() >> 11) as f64) / ((1u64 << 53) as f64) < self.share
    }
}

/// The frame header of process `me`. Its fingerprint also covers the size of the cluster and the
/// parameters, so processes that disagree on these refuse each other's frames.
pub fn frame_header<P: Process>(
    cluster: &Cluster,
    me: Pid,
    fingerprint: u64,
) -> Result<wire::Header, NetError> {
    Identity::of::<P>(cluster, me, fingerprint).map(|identity| identity.header)
}

/// How a process identifies itself to its peers.
#[derive(Clone)]
pub(crate) struct Identity {
    pub(crate) header: wire::Header,
    pub(crate) greeting: Greeting,
    /// How many of its peers may lie.
    pub(crate) liars: usize,
    pub(crate) certificates: Certificates,
    /// The [digest](crate::behaviour) by which a log accepts other texts of the algorithm.
    pub(crate) behaviour: Option<u64>,
    /// See [`Remote::run`]; `None`: a random number.
    pub(crate) run: Option<u64>,
    parameters: String,
}

impl Identity {
    /// Process `me` of the cluster, which runs `P`.
    ///
    /// # Errors
    /// If the parameters do not fit, or processes may lie and could speak in the name of others.
    pub(crate) fn of<P: Process>(
        cluster: &Cluster,
        me: Pid,
        fingerprint: u64,
    ) -> Result<Identity, NetError> {
        Identity::with_signers::<P>(cluster, me, fingerprint, crate::keys::digest::<P>)
    }

    /// The same, where `signers` gives the digest of the public keys.
    pub(crate) fn with_signers<P: Process>(
        cluster: &Cluster,
        me: Pid,
        fingerprint: u64,
        signers: fn(&Cluster) -> Result<Option<u64>, NetError>,
    ) -> Result<Identity, NetError> {
        let parameters: P::Parameters = cluster.parameters()?;
        let liars =
            if let Faults::Byzantine { at_most } = P::faults(&parameters) { at_most } else { 0 };
        let vouched = cluster.transport == TransportKind::Tls
            || cluster.assume.iter().any(|assumed| assumed == AUTHENTIC_LINKS);
        if liars > 0 && !vouched {
            let (name, transport) = (algorithm_name::<P>(), cluster.transport);
            return Err(cluster.problem(format!(
                "{name} tolerates Byzantine processes, but over {transport} one can impersonate \
                 another: expected transport = \"tls\", or assume = [{AUTHENTIC_LINKS:?}] if the \
                 network authenticates senders"
            )));
        }
        // Processes with different public keys would lose each other's messages, so they refuse
        // each other as for different parameters.
        let keys = signers(cluster)?.map(|digest| format!(" and signers.pem {digest:016x}"));

        // Majorities of different barriers need not intersect, so a barrier cannot change either.
        let parameters = parameters.to_datum();
        let members = cluster.barrier_members(&parameters)?;
        let barrier = (members.len() < cluster.n())
            .then(|| format!(" and barrier {}", Set::from_iter(members).to_datum()));

        let parameters =
            format!("{parameters}{}{}", keys.unwrap_or_default(), barrier.unwrap_or_default());
        let greeting = Greeting::of::<P>(&cluster.name, fingerprint, cluster.n(), &parameters);
        Ok(Identity {
            header: header(cluster, me, fingerprint, &parameters),
            greeting,
            liars,
            certificates: Certificates::default(),
            behaviour: None,
            run: None,
            parameters,
        })
    }

    /// Accepts harmless edits of this text, unless the fingerprint stands for something else.
    pub(crate) fn with_text(self, typed: Option<&Typed>) -> Identity {
        let typed = typed.filter(|typed| typed.source.fingerprint() == self.greeting.fingerprint);
        Identity { behaviour: typed.map(crate::behaviour), ..self }
    }

    pub(crate) fn owner(&self) -> Owner {
        let wire::Header { cluster, fingerprint, sender } = self.header;
        Owner { cluster, fingerprint, process: sender }
    }

    /// Opens the log. After a harmless edit, this identity takes the fingerprint of the log.
    fn open_disk(
        &mut self,
        cluster: &Cluster,
        folder: &Path,
        truncation: Truncation,
    ) -> Result<Opened, NetError> {
        let Some(behaviour) = self.behaviour else {
            return disk::open(folder, &self.owner(), truncation);
        };
        let me = self.header.sender;
        let fingerprint = self.greeting.fingerprint;
        let own = Edition { first: fingerprint, last: fingerprint, behaviour };
        let stored = Edition::read(folder, me)?;

        let mut earlier = self.clone();
        if let Some(Edition { first, .. }) = stored.filter(|stored| stored.admits(&own)) {
            earlier.header = header(cluster, me, first, &self.parameters);
            earlier.greeting.fingerprint = first;
        }
        if earlier.header != self.header
            && Disk::belongs_to(&disk::directory(folder), &earlier.owner())
        {
            let opened = disk::open(folder, &earlier.owner(), truncation)?;
            if !opened.entries.is_empty() {
                *self = earlier;
                Edition { first: self.greeting.fingerprint, ..own }.store(folder, me)?;
                return Ok(opened);
            }
            // The process has never taken part, perhaps because its peers refused that fingerprint.
            opened.disk.remove_empty()?;
        }

        let opened =
            disk::open(folder, &self.owner(), truncation).map_err(|error| match error {
                NetError::Refused { path, refusal: Refusal::Foreign { what: "algorithm" } } => {
                    let what = Edition::explain(stored.as_ref(), &own);
                    NetError::Refused { path, refusal: Refusal::Foreign { what } }
                }
                error => error,
            })?;
        if stored != Some(own) {
            own.store(folder, me)?;
        }
        Ok(opened)
    }
}

fn header(cluster: &Cluster, me: Pid, fingerprint: u64, parameters: &str) -> wire::Header {
    let world = format!("{fingerprint:016x} {} {parameters}", cluster.n());
    let (cluster, fingerprint) =
        (digest_bytes(cluster.name.as_bytes()), digest_bytes(world.as_bytes()));
    wire::Header { cluster, fingerprint, sender: me }
}

/// The network, disk, trace file and clock of a node.
pub(crate) struct Host {
    transport: Transport,
    refusals: Refusals,
    hello: Vec<u8>,
    pub(crate) identity: Identity,
    pub(crate) disk: Option<Disk>,
    pub(crate) trace: Option<TraceFile>,
    /// Frames and outputs wait for the disk, so a trace without room can hold them back.
    is_durable_service: bool,
    loss: Loss,
    /// Frames thrown away on purpose.
    pub(crate) injected_loss: u64,
    /// Where frames are written before they are sent.
    frame: Vec<u8>,
    /// When the time of the node was 0.
    pub(crate) start: Instant,
}

/// In nanoseconds, as a node counts.
pub(crate) fn nanos(duration: Duration) -> u64 {
    u64::try_from(duration.as_nanos()).unwrap_or(u64::MAX)
}

impl Host {
    /// Opens network and disk, and says what was durable: `None` without a disk. `seed` is that of
    /// injected loss.
    pub(crate) fn open(
        cluster: &Cluster,
        identity: &Identity,
        storage: Option<&Path>,
        seed: u64,
        truncation: Truncation,
    ) -> Result<(Host, Option<BTreeMap<InstanceId, Entry>>), NetError> {
        cluster.check_transport()?;
        cluster.admits(storage)?;
        let mut identity = identity.clone();
        let (disk, entries) = storage
            .map(|folder| identity.open_disk(cluster, folder, truncation))
            .transpose()?
            .map(|Opened { disk, entries }| (disk, entries))
            .unzip();
        let Identity { header, greeting, .. } = &identity;
        let loss = Loss::new(cluster.loss, !seed);
        let run = identity.run.unwrap_or_else(crate::random_seed);
        let opening = Opening::new(*header, &greeting.bytes(), run);
        let hello = opening.hello().to_vec();
        let transport = Transport::open(cluster, opening, &identity.certificates)?;
        let refusals = Refusals::new(*header, greeting.clone(), &cluster.addresses)
            .with_endpoints(&cluster.endpoints);
        Ok((
            Host {
                transport,
                refusals,
                hello,
                identity,
                disk,
                trace: None,
                is_durable_service: storage.is_some() && truncation == Truncation::Refused,
                loss,
                injected_loss: 0,
                frame: vec![],
                start: now(),
            },
            entries,
        ))
    }

    /// Lets clients in at this address, if there is one; secured if the connections of the
    /// processes are.
    pub(crate) fn clients(
        &self,
        cluster: &Cluster,
        me: Pid,
        address: Option<&Address>,
    ) -> Result<Clients, NetError> {
        let tls = (cluster.transport == TransportKind::Tls)
            .then(|| Tls::open(cluster, me, &self.identity.certificates))
            .transpose()?;
        let registry = self.transport.registry().try_clone().map_err(NetError::Network)?;
        let mut clients = Clients::new(registry, tls);
        clients.bind(me, address).map(|()| clients)
    }

    /// Lets the other nodes of this thread run instead of waiting so long. Returns how long it may
    /// still [wait](Host::wait).
    pub(crate) async fn yield_to(&self, scheduler: &Scheduler, at_most: Duration) -> Duration {
        // The scheduler learns only of new events, and not of those for which the last wait had no
        // room.
        let has_more =
            self.transport.has_more() || self.events().iter().count() >= self.events().capacity();
        scheduler
            .wait(self.transport.registry(), if has_more { Duration::ZERO } else { at_most })
            .await
    }

    /// What the last wait was told of the network.
    pub(crate) fn events(&self) -> &Events {
        self.transport.events()
    }

    /// How long it has been running.
    pub(crate) fn elapsed(&self) -> Duration {
        self.start.elapsed()
    }
    pub(crate) fn losses(&self) -> &Losses {
        &self.transport.losses
    }
    /// How often the disk was full.
    pub(crate) fn full_disk(&self) -> u64 {
        self.disk.as_ref().map_or(0, Disk::full_count)
    }

    /// See [`Extensions::change_period`](crate::Extensions::change_period).
    pub(crate) fn set_change_period(&mut self, period: Duration) {
        self.refusals.set_change_period(period);
    }

    /// The next refusal to report.
    pub(crate) fn refused(&mut self) -> Option<Refused> {
        self.refusals.next()
    }

    /// Whether it is full now, and the node waits for room.
    pub(crate) fn is_disk_full(&self) -> bool {
        self.disk.as_ref().is_some_and(Disk::is_full) || self.is_trace_stuck()
    }

    fn is_trace_stuck(&self) -> bool {
        self.trace.as_ref().is_some_and(|trace| !trace.lines.is_empty())
    }

    /// When [`sync`](Host::sync) has to be called again, whatever the network does.
    pub(crate) fn sync_due_at(&self, now: u64) -> Option<u64> {
        if self.is_trace_stuck() {
            return Some(now + nanos(FULL));
        }
        self.disk.as_ref()?.again(now)
    }

    /// The time until the node or the disk needs a turn.
    pub(crate) fn idle(&self, node: &dyn Engine) -> Duration {
        let now = nanos(self.elapsed());
        turn::idle(node, now, self.sync_due_at(now))
    }

    /// [Receives](Host::receive) frames, tells `heard` of the valid ones, and fires the timers that
    /// are due.
    pub(crate) fn wait(
        &mut self,
        at_most: Duration,
        node: &mut dyn Engine,
        heard: &mut dyn FnMut(&dyn Engine, Pid, u64),
    ) -> Result<(), NetError> {
        let now = self.receive(at_most, &mut Trusting { node, heard })?;
        turn::fire_timer(node, now);
        Ok(())
    }

    /// Waits at most so long for frames, and passes them on. Returns the time at which it woke.
    pub(crate) fn receive(
        &mut self,
        at_most: Duration,
        recipient: &mut dyn Recipient,
    ) -> Result<u64, NetError> {
        let Host { transport, refusals, hello, loss, injected_loss, start, .. } = self;
        // One look at the clock for all that is there: it has come at the same time.
        let woken = transport.wait(at_most)?;
        let now = nanos(woken - *start);
        transport.receive(woken, &mut Delivery { recipient, now, refusals, loss, injected_loss });
        transport.losses.refused.drain(..).for_each(|refused| refusals.tell(refused));
        refusals.greet().into_iter().for_each(|peer| transport.send(peer, hello));
        Ok(now)
    }

    /// [`turn::settle`], which passes each output to `tell`.
    pub(crate) fn settle(
        &mut self,
        node: &mut dyn Engine,
        tell: &mut dyn FnMut(InstanceId, &Output),
    ) -> Result<(), NetError> {
        turn::settle_blocking(&mut Settling { host: self, node, tell })
    }

    /// See [`Service::may_call`](crate::Service::may_call).
    #[inline]
    pub(crate) fn allow_calls(&mut self, may_call: bool) {
        self.transport.allow_calls(may_call);
    }

    /// See [`Io::send`].
    pub(crate) fn send(&mut self, node: &mut dyn Engine) {
        while let Some(to) = node.poll_transmit(&mut self.frame) {
            self.transport.send(to, &self.frame);
        }
        self.transport.flush();
    }

    /// See [`Io::sync`].
    pub(crate) fn sync(&mut self) -> Result<Option<Durable>, NetError> {
        // A round that is durable must be in the trace.
        if self.is_trace_stuck() {
            return Ok(None);
        }
        let Some(disk) = &mut self.disk else { return Ok(None) };

        let rounds = disk.sync(nanos(self.start.elapsed()))?;
        Ok((!rounds.is_empty()).then(|| Durable { now: nanos(self.elapsed()), rounds }))
    }

    /// See [`Io::record`]. Passes each output to `tell`.
    pub(crate) fn record(
        &mut self,
        node: &mut dyn Engine,
        tell: &mut dyn FnMut(InstanceId, &Output),
    ) -> Result<(), NetError> {
        if let Some(trace) = self.trace.as_mut().filter(|trace| trace.has_messages) {
            trace.lines.extend(
                node.take_received().iter().flat_map(|received| received.line().into_bytes()),
            );
        }
        while let Some((instance, output)) = node.poll_output() {
            if let (Output::Record(record), Some(trace)) = (&output, &mut self.trace) {
                trace.lines.extend(record.line().as_bytes());
            }
            tell(instance, &output);
            if let Some((entry, waits)) = turn::entry_of(output) {
                let disk = self.disk.as_mut().expect("a node that persists has a disk");
                disk.put(instance, &entry, waits);
            }
        }

        match self.trace.as_mut().map_or(Ok(()), TraceFile::flush) {
            Err(NetError::File { error, .. }) if is_full(&error) && self.is_durable_service => {
                Ok(())
            }
            flushed => flushed,
        }
    }
}

/// A node, with what its service knows of the peers.
pub(crate) trait Recipient {
    /// Returns whether the frame is valid; `None` if its sender is not admitted.
    fn receive(&mut self, now: u64, from: Remote, frame: &[u8]) -> Option<bool>;
    fn admits(&self, remote: Remote) -> bool;
    /// See [`Service::expects`](crate::Service::expects).
    fn expects(&self, _cluster: u64) -> bool {
        false
    }
}

/// A node without a service, which admits every run of a peer.
struct Trusting<'a> {
    node: &'a mut dyn Engine,
    heard: &'a mut dyn FnMut(&dyn Engine, Pid, u64),
}

impl Recipient for Trusting<'_> {
    fn receive(&mut self, now: u64, from: Remote, frame: &[u8]) -> Option<bool> {
        let is_valid = self.node.accept_frame(now, from.process, frame);
        if is_valid {
            (self.heard)(self.node, from.process, now);
        }
        Some(is_valid)
    }

    fn admits(&self, _: Remote) -> bool {
        true
    }
}

/// The frames of one turn on their way to the node.
struct Delivery<'a> {
    recipient: &'a mut dyn Recipient,
    now: u64,
    refusals: &'a mut Refusals,
    loss: &'a mut Loss,
    injected_loss: &'a mut u64,
}

impl Receiver for Delivery<'_> {
    #[inline]
    fn frame(&mut self, from: Remote, bytes: &[u8]) -> Option<Origin> {
        if self.loss.strikes() {
            *self.injected_loss += 1;
            return Some(Origin::Unknown);
        }
        if self.recipient.receive(self.now, from, bytes)? {
            return Some(Origin::Peer);
        }

        if !self.expects(bytes) {
            self.refusals.frame(from.process, bytes);
        }
        Some(self.refusals.origin(bytes))
    }

    fn admits(&self, remote: Remote) -> bool {
        self.recipient.admits(remote)
    }

    #[cold]
    fn expects(&self, frame: &[u8]) -> bool {
        wire::names(frame).is_some_and(|(version, cluster, _)| {
            version == wire::VERSION && self.recipient.expects(cluster)
        })
    }
}

/// A node on its host, for a driver with a loop of its own.
struct Settling<'a> {
    host: &'a mut Host,
    node: &'a mut dyn Engine,
    tell: &'a mut dyn FnMut(InstanceId, &Output),
}

impl<'a> Io for Settling<'a> {
    type Node = dyn Engine + 'a;
    type Error = NetError;

    fn node(&mut self) -> &mut Self::Node {
        self.node
    }

    fn record(&mut self) -> Result<(), NetError> {
        self.host.record(self.node, self.tell)
    }

    fn send(&mut self) {
        self.host.send(self.node);
    }

    async fn sync(&mut self) -> Result<Option<Durable>, NetError> {
        self.host.sync()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_algorithms::LastVoting;
    use heardof_node::{Config, Hosted, NoApp, Node};

    /// A file with room for so many bytes.
    struct Small(std::fs::File, usize);

    impl Write for Small {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            match std::mem::take(&mut self.1) {
                0 => Err(ErrorKind::StorageFull.into()),
                room => self.0.write(&bytes[..room]),
            }
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[test]
    #[cfg(unix)]
    fn a_trace_is_private_even_if_its_file_was_not() {
        use std::os::unix::fs::PermissionsExt;

        let directory = crate::disk::tests::folder("private-trace");
        std::fs::create_dir_all(&directory).unwrap();
        let path = directory.join("trace");
        let begin = |path: &Path| TraceFile::begin(path, "a header\n".into());
        for open in [begin, begin, TraceFile::append] {
            open(&path).unwrap();
            assert_eq!(path.metadata().unwrap().permissions().mode() & 0o777, 0o600);
            std::fs::set_permissions(&path, PermissionsExt::from_mode(0o644)).unwrap();
        }
        std::fs::remove_dir_all(directory).unwrap();
    }

    #[test]
    fn a_service_waits_until_its_recording_has_room() {
        let directory = crate::disk::tests::folder("full-trace");
        let addresses = crate::reserve_addresses(1).unwrap().leak();
        let cluster = Cluster::local("full", TransportKind::Udp, addresses)
            .with_parameter("first", "p0")
            .with_parameter("shortcut", "false");
        let identity = Identity::of::<LastVoting<u64>>(&cluster, Pid::new(0), 0).unwrap();
        let (mut host, _) =
            Host::open(&cluster, &identity, Some(&directory), 0, Truncation::Refused).unwrap();
        let node = Node::<LastVoting<u64>>::new(Config::new("full", 0, Pid::new(0), 1)).unwrap();
        let mut hosted = Hosted { node, app: NoApp };

        let path = directory.join("trace");
        let file = std::fs::File::create(&path).unwrap();
        let small = Box::new(Small(file.try_clone().unwrap(), 3));
        let lines = b"a round\n".into();
        host.trace =
            Some(TraceFile { path: path.clone(), file: small, lines, has_messages: false });
        host.disk.as_mut().unwrap().put(0, &Entry::State { round: 1, bytes: vec![] }, Some(1));
        let is_stored = |host: &Host| host.disk.as_ref().unwrap().again(0).is_none();

        host.settle(&mut hosted, &mut |_, _| ()).unwrap();
        assert!(host.is_disk_full() && !is_stored(&host));
        assert_eq!(host.idle(&hosted), FULL);

        host.trace.as_mut().unwrap().file = Box::new(file);
        host.settle(&mut hosted, &mut |_, _| ()).unwrap();
        assert!(!host.is_disk_full() && is_stored(&host));
        assert_eq!(std::fs::read(path).unwrap(), b"a round\n");
        std::fs::remove_dir_all(directory).unwrap();
    }
}

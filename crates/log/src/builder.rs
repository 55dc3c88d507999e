//! Starts, restores, recovers or inspects a replica.

mod import;

use crate::apply::machine::Machine;
use crate::config::settings::Settings;
use crate::erased::BoxedMachine;
use crate::handle::Launcher;
use crate::platform::environment::Environment;
use crate::program_id::ProgramId;
use crate::{
    Address, Batches, Config, Copies, Error, Event, Inspection, LocalReplica, Log, Ordering,
    Pending, Protocol, Release, Replicated, RestoreError, Restored, Start, StateMachine,
};
use heardof_core::Described;
use heardof_net::{NetError, Served};
use std::convert::Infallible;
use std::fmt;
use std::path::Path;
use std::sync::Arc;

/// Starts a replica. Its callbacks are closures, so they can capture.
///
/// ```no_run
/// # use heardof_log::{Builder, Config, Entry, State};
/// # #[derive(Clone, Default, serde::Serialize, serde::Deserialize)]
/// # struct Counter(u64);
/// # impl State for Counter {
/// #     type Command = u64;
/// #     type Answer = ();
/// #     fn apply(&mut self, amount: u64, _: &Entry) { self.0 += amount; }
/// # }
/// let (events, received) = std::sync::mpsc::channel();
/// let mut config = Config::parse(0, "db1:7100,db2:7100,db3:7100", "db1:7200,db2:7200,db3:7200")?;
/// config.storage = Some("data".into());
/// let log = Builder::new(config).on_event(move |event| _ = events.send(event.clone())).open(Counter::default()).wait()?;
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Clone)]
#[must_use = "a builder starts nothing by itself"]
#[non_exhaustive]
pub struct Builder {
    pub(crate) settings: Settings,
    pub(crate) start: Start,
}

impl Builder {
    /// A member with this configuration.
    pub fn new(config: Config) -> Builder {
        Builder { settings: config.into(), start: Start::Member }
    }

    /// Sets how the replica enters the cluster.
    pub fn start(self, start: Start) -> Builder {
        Builder { start, ..self }
    }

    /// Lets this member start without a [data directory](Config::storage). **Acknowledged writes are
    /// lost if a majority stops.** A member that has voted with a directory exits instead. With a
    /// data directory this has no effect.
    pub fn in_memory(mut self) -> Builder {
        self.settings.is_in_memory = true;
        self
    }

    /// Consents to found a cluster if all members have empty data directories. Without the consent
    /// of any member they wait, because they may have the wrong directories. The environment
    /// variable `HEARDOF_NEW_CLUSTER=1` does the same.
    ///
    /// **Call it only for the first start**, for example behind a flag. A restart and the
    /// replacement of a disk need no consent, and neither does a cluster in memory.
    pub fn new_cluster(mut self) -> Builder {
        self.settings.is_new_cluster = true;
        self
    }

    /// Orders the commands with an algorithm that solves `ReplicatedLog`, such as
    /// `StableLog<Batches>`. Short for `ordering(Ordering::of::<P>())`.
    pub fn ordered_by<P: Described<Request = Batches, Input = (), Parameters = ()>>(
        self,
    ) -> Builder {
        self.ordering(Ordering::of::<P>())
    }

    /// Sets the ordering that this replica prefers. The log switches to it, while clients go on, as
    /// soon as all members run and prefer it. [`Health::ordering`](crate::Health::ordering) shows
    /// the current one.
    ///
    /// If a member lacks the current algorithm, the others switch to the [slots](Ordering::slots).
    /// So three or more members get another algorithm by restarting one at a time.
    pub fn ordering(mut self, ordering: Ordering) -> Builder {
        self.settings.orderings.prefer(ordering);
        self
    }

    /// Compares the preferred ordering with the file that `heardof prove FILE --record` has written:
    /// `proof(include_bytes!("algorithm.proof"))`. The replica does not start if the algorithm has
    /// changed since, is not proved, or has no record. The algorithms of the catalogue need none. A
    /// stored log that the algorithm already orders opens without one, and warns with `unproved`.
    pub fn proof(mut self, record: impl AsRef<[u8]>) -> Builder {
        self.settings.orderings.set_record(record.as_ref());
        self
    }

    /// With `true`, an algorithm that no [proof record](Builder::proof) covers is only a
    /// warning. This is for experiments: a wrong algorithm can lose writes.
    pub fn allow_unproved(mut self, is_allowed: bool) -> Builder {
        self.settings.orderings.allows_unproved = is_allowed;
        self
    }

    /// Lets this replica also vote under an ordering that it does not prefer, such as the previous
    /// version of its algorithm. That is needed if half of the members or more restart together.
    pub fn accepting(mut self, ordering: Ordering) -> Builder {
        self.settings.orderings.accepted.push(ordering);
        self
    }

    /// Restarts the algorithm from its initial state when it has committed about so many bytes. That
    /// bounds its memory and its share of a restart, and costs an election. The default is 8 MB, and
    /// the maximum 256 MB. It has no effect on the slots.
    pub fn segment_bytes(mut self, bytes: usize) -> Builder {
        self.settings.orderings.segment_bytes = bytes.min(256 << 20) as u64;
        self
    }

    /// Makes the cluster write only what this earlier release can read, so that all replicas can
    /// return to it until [`Log::finalize_formats`].
    ///
    /// Releases 0.1.7 and 0.2.0 have the protocol of this one, and need no hold. This release cannot
    /// write the formats before those. With such a hold, a data directory whose formats are not final
    /// is refused and stays unchanged. Any other replica starts, and warns with the event
    /// `hold_ignored`.
    pub fn hold_formats(mut self, release: Release) -> Builder {
        // No finalisation could end a hold of the current formats, so none is stored.
        self.settings.hold = release.needs_hold().then_some(release);
        self
    }

    /// Names the program of this replica, for example by its commit. **Programs with the same name must
    /// execute all commands alike.** By default a hash of the executable identifies it.
    ///
    /// Name it if `apply` depends on a setting or a shared library, or if the members run executables
    /// for different platforms. A replica with another program than the cluster's passes its commands
    /// on, which costs a round trip.
    pub fn program(mut self, name: impl AsRef<str>) -> Builder {
        self.settings.program = Some(ProgramId::named(name.as_ref()));
        self
    }

    /// Lets this program execute commands that the earlier one may have answered, if no member has
    /// that program's state any more. It never discards a stored state. **Acknowledged results may
    /// change**, so set this only for the deployment whose error asks for it.
    ///
    /// The environment variable `HEARDOF_ACCEPT_CHANGED_RESULTS` does the same for the program whose
    /// id it has.
    pub fn accept_changed_results(mut self) -> Builder {
        self.settings.remedies.accepts_changed_results = true;
        self
    }

    /// Lets the log leave out the command with this index, without the word of the runs that may have
    /// answered it. That command panics here, or has hung or ended the last run; the error or the event
    /// names the index. **If a program has executed the command, acknowledged writes are lost.** It
    /// still counts if a running replica can execute it.
    ///
    /// The environment variable `HEARDOF_ASSUME_UNANSWERED` does the same for the indices in it.
    pub fn assume_unanswered(mut self, index: u64) -> Builder {
        self.settings.remedies.unanswered.insert(index);
        self
    }

    /// Replaces [`Config::on_event`]. The closure runs on the replica's thread, and in another one
    /// for the events of a [hang](crate::Hang). `tracing` gets the events in any case.
    pub fn on_event(mut self, on_event: impl Fn(&Event) + Send + Sync + 'static) -> Builder {
        self.settings.events.set_callback(Arc::new(on_event));
        self
    }

    /// Replaces [`Config::ends`]. The replica calls the closure in every turn of its loop.
    pub fn stop_when(mut self, stops: impl Fn() -> bool + Send + Sync + 'static) -> Builder {
        self.settings.stops = Arc::new(stops);
        self
    }

    /// Keeps so many bytes of the last applied commands in memory, for
    /// [subscriptions](Log::subscribe). By default none are kept. Each command counts with 80 bytes
    /// more than its encoding.
    pub fn keep_entries(mut self, bytes: usize) -> Builder {
        self.settings.kept_entries = bytes;
        self
    }

    /// Refuses a new [request key](crate::RequestId) while the log keeps the requests of so many
    /// keys and clients. The default is a million, and the minimum 1. A key takes about 500 bytes of
    /// memory at every replica.
    ///
    /// The limit does not apply to a client that has a kept request. Another one that begins above
    /// the sequence number 0 has twice the limit. Each command carries the limit of its proposer,
    /// so replicas may differ.
    ///
    /// A replica also remembers as many clients that count up after their lifetime has ended.
    pub fn max_request_keys(mut self, keys: usize) -> Builder {
        self.settings.max_request_keys = keys.max(1);
        self
    }

    /// Keeps at least so many bytes of the log in memory for replicas that are behind, and twice as
    /// many while one of them receives a snapshot. Further writes during the transfer go to the
    /// data directory. The default is 64 MB, and the minimum 1 MB.
    pub fn retain_log(mut self, bytes: usize) -> Builder {
        self.settings.retained_log = bytes.clamp(1 << 20, usize::MAX / 4);
        self
    }

    /// Lets a replica that catches up after a transfer hold the writes of this one back for at most this
    /// percentage of the time. The default is 20, and the maximum 90. Reads never wait for it.
    pub fn transfer_share(mut self, percent: u8) -> Builder {
        self.settings.transfer_share = percent.min(90);
        self
    }

    /// Begins a new data directory with a journal of the full size, 32 MB. By default the first one
    /// has 2 MB, and a busy log prepares larger ones during its first 8 MB of writes.
    pub fn large_journals(mut self) -> Builder {
        self.settings.has_large_journals = true;
        self
    }

    /// Listens for peers at this address, such as `0.0.0.0:7100`. The one in the [`Config`] is then
    /// only advertised to other replicas.
    pub fn listen_for_peers(mut self, address: Address) -> Builder {
        self.settings.listen.peers = Some(address);
        self
    }

    /// The same for the client address.
    pub fn listen_for_clients(mut self, address: Address) -> Builder {
        self.settings.listen.clients = Some(address);
        self
    }

    /// Starts this replica although others could read or change its data: beyond loopback without
    /// [TLS](Config::certificates) or without credentials for clients, with a key that all users can
    /// read, or beside the authority's key. `HEARDOF_INSECURE=1` in the environment does the same.
    pub fn insecure(mut self) -> Builder {
        self.settings.protection = heardof_net::Protection::Waived;
        self
    }

    /// Lets the certificates with these DNS names act as an [operator](crate::admin), for example
    /// `operators(["backup.example.com"])`. Of the other certificates that the authority has signed,
    /// only those of replicas may. Give all replicas the same names.
    pub fn operators(mut self, names: impl IntoIterator<Item = impl Into<String>>) -> Builder {
        self.settings.operators = names.into_iter().map(Into::into).collect();
        self
    }

    /// [Reloads the certificates](Log::reload_certificates) whenever the closure returns true, for
    /// example after a signal. The replica calls it in every turn of its loop, and reports the
    /// result as the event `certificates` or `certificates_refused`.
    pub fn reload_certificates_when(
        mut self,
        is_due: impl Fn() -> bool + Send + Sync + 'static,
    ) -> Builder {
        self.settings.reloads = Some(Arc::new(is_due));
        self
    }

    /// Makes a [backup](Log::backup) the data of the only member of a new cluster, and blocks until
    /// that is durable. The configuration lists this replica alone, with an empty data directory.
    /// Afterwards [open](Builder::open) it, and let the others [join](Log::join).
    ///
    /// `state` is as for the first start of a replica. A state on disk must be empty, and has the
    /// content of the backup afterwards.
    ///
    /// # Errors
    /// If the backup is damaged or of another state machine, or the replica has data already. Also
    /// if a majority of the old members still runs, and one of them has this replica's address.
    pub fn restore<S: Replicated>(
        self,
        file: impl AsRef<Path>,
        state: S,
    ) -> Result<Restored, RestoreError> {
        self.offline(state, |machine| {
            self.clone().restore_boxed(file.as_ref(), BoxedMachine::new(machine))
        })
    }

    /// Gives `work` the machine of this state, and reports its panic as an error.
    pub(crate) fn offline<S: Replicated, T>(
        &self,
        state: S,
        work: impl FnOnce(Machine<S>) -> Result<T, RestoreError>,
    ) -> Result<T, RestoreError> {
        let work = |machine| Ok::<_, Infallible>(work(machine));
        match crate::handle::with_machine(&self.settings, state, work) {
            Ok(result) => result,
            Err(Error::Failed(panic)) => Err(RestoreError::Failed(panic)),
            Err(other) => Err(RestoreError::Failed(other.to_string())),
        }
    }

    /// Like [`restore`](Builder::restore), for a machine that is to be [run](Builder::run).
    ///
    /// # Errors
    /// Those of that function.
    pub fn restore_machine<S: StateMachine>(
        self,
        file: impl AsRef<Path>,
        machine: S,
    ) -> Result<Restored, RestoreError> {
        self.restore_boxed(file.as_ref(), BoxedMachine::new(machine))
    }

    fn restore_boxed(
        self,
        path: &Path,
        machine: BoxedMachine<'_>,
    ) -> Result<Restored, RestoreError> {
        let env = Environment::os();
        let file = (crate::backup::open(&env, path)?, path);
        crate::run::restore(&env, &self.settings, file, &crate::run::ask_replicas, machine)
    }

    /// Starts the replica of a log that begins with this state, as [`Log::start`] does.
    ///
    /// # Errors
    /// Those of that function.
    pub fn open<S: Replicated>(self, state: S) -> Pending<Log<S>> {
        Log::launch(self.settings.for_new_run(), self.start, state)
    }

    /// Like [`open`](Builder::open), but the replica has no thread: the caller runs the
    /// [`LocalReplica`] in its own event loop. For a joiner or a learner, the call blocks until a
    /// member has answered.
    ///
    /// # Errors
    /// If the configuration is invalid or names a [shared thread](Config::thread), or no member
    /// answers. The pending handle has the others.
    pub fn open_local<S: Replicated>(
        self,
        state: S,
    ) -> Result<(LocalReplica, Pending<Log<S>>), Error> {
        let (launcher, pending) = Launcher::new(self.settings.for_new_run(), state);
        launcher.into_local(&self.start).map(|replica| (replica, pending))
    }

    /// [Recovers](Builder::recover_machine) the folder of a log that began with this state, as
    /// [`Log::recover`] does.
    ///
    /// # Errors
    /// Those of that function. Also if the builder lacks the current algorithm, or needs
    /// [`Ordering::with_log`] to order the uncommitted requests.
    pub fn recover<S: Replicated>(self, state: S) -> Result<u64, Error> {
        self.recover_with(Copies::default(), state)
    }

    /// Like [`recover`](Builder::recover), and keeps all that any of the `copies` has committed,
    /// too. Only the own directory is changed. Returns how many slots were kept.
    ///
    /// No acknowledged write is lost if the directories of all members are given. For the slots,
    /// `raft` and `stable_log`, those of a majority suffice.
    ///
    /// # Errors
    /// Those of that function. Also if a directory is in use, is damaged, belongs to another
    /// cluster or has another history, or if only the state on disk of another member has some
    /// slots. Nothing is changed then.
    pub fn recover_with<S: Replicated>(self, copies: Copies, state: S) -> Result<u64, Error> {
        Log::recover_from(&self.settings, &copies, state)
    }

    /// Makes the replica in the data directory the only member, after most others are lost for good,
    /// for a machine that is to be [run](Builder::run). Commands that neither it nor one of the
    /// `copies` has stored are lost. No replica may run meanwhile. Returns how many slots were kept.
    ///
    /// The cluster gets a new identity. No replica starts from a directory whose recovery was
    /// interrupted, until this function is called again.
    ///
    /// # Errors
    /// If the directory has no log of this replica, is in use, or cannot be written, or if a
    /// majority of the members still runs. Also those of [`recover_with`](Builder::recover_with).
    pub fn recover_machine<S: StateMachine>(
        self,
        copies: Copies,
        machine: S,
    ) -> Result<u64, NetError> {
        let machine = crate::apply::bare::Bare::new(machine, self.settings.events.clone());
        crate::run::recover(&self.settings, &copies, BoxedMachine::new(machine))
    }

    /// Describes the data directory of any stopped replica, without changing it. The builder
    /// supplies the algorithms, and the names of replicas that the directory does not list.
    ///
    /// # Errors
    /// If the directory has no log, is in use or damaged, or has an unfinished restore or recovery.
    pub fn inspect(&self, directory: impl AsRef<Path>) -> Result<Inspection, NetError> {
        crate::run::inspect(&self.settings, directory.as_ref())
    }

    /// Replicates `machine` for clients that speak `protocol`, as [`run`](crate::run()) does.
    ///
    /// # Errors
    /// Those of that function. Also if no member answers a joiner, or the state of this replica
    /// differs from that of a majority.
    pub fn run<S: StateMachine, F: Protocol>(
        self,
        machine: S,
        protocol: F,
    ) -> Result<Served, NetError> {
        crate::run::serve(&self.settings.for_new_run(), &self.start, machine, protocol)
    }
}

impl fmt::Debug for Builder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Builder")
            .field("config", &self.settings.config)
            .field("start", &self.start)
            .finish_non_exhaustive()
    }
}

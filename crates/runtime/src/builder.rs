//! Sets up a process and starts its thread, for example
//! `Runtime::builder(cluster, 0).storage("data").start(())`.

use crate::commands::Feed;
use crate::decisions::{Members, Results};
use crate::event::Event;
use crate::halts::Halts;
use crate::handle::{self, Instances, Mode, Runtime};
use crate::inbox::Inbox;
use crate::notary::{Notary, Pen, Urgency};
use crate::payload::Payload;
use crate::service::{Work, Worker};
use crate::validator::{self, Validator};
use crate::versions::{Decodes, Versions};
use crate::{instances, long_lived};
use heardof_core::assumptions::{self, Assumption, Guarantee, Kind};
use heardof_core::describe::{Described, describe};
use heardof_core::ir::inflow::Inflow;
use heardof_core::ir::size_limits::SizeLimits;
use heardof_core::ir::typed::Typed;
use heardof_core::trace::Header;
use heardof_core::value::digest_bytes;
use heardof_core::{Faults, Pid, Process, Value};
use heardof_log::internal::{PROOFS, channel, decode, known, panic_message, random_number, thread};
use heardof_log::{Error, MAX_QUEUED, Pending};
use heardof_net::{Cluster, Extensions, ServeOptions, TransportKind, behaviour, serve};
use heardof_net::{directory, signers_digest, signing_keys};
use heardof_node::{Judge, LongLived, Node, Outdated, Unproved, Validity, proof};
use serde::{Serialize, de::DeserializeOwned};
use std::any::Any;
use std::fmt::Display;
use std::marker::PhantomData;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// The time-out of a request, unless [`Runtime::with_timeout`] sets another.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(30);

/// The settings of a process.
#[must_use = "the process runs only after `start`"]
pub struct Builder<P> {
    cluster: Cluster,
    id: usize,
    storage: Option<PathBuf>,
    is_in_memory: bool,
    is_new_cluster: bool,
    recording: Option<PathBuf>,
    queue_limit: usize,
    rotates: bool,
    keeps_ghosts: bool,
    proof: Option<Vec<u8>>,
    allows_unproved: bool,
    urgency: Urgency,
    earlier_commands: Vec<Decodes>,
    on_event: Box<dyn FnMut(&Event) + Send>,
    /// A `Judge<P::Input>`. The type of a builder has no bound that could name it.
    judge: Option<Box<dyn Any + Send>>,
    algorithm: PhantomData<fn() -> P>,
}

impl<P> std::fmt::Debug for Builder<P> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Builder(p{} of {})", self.id, self.cluster.name)
    }
}

impl<P: Described> Runtime<P> {
    /// Process `id` of the cluster. The cluster has the addresses, the transport (TCP or TLS), the
    /// round time-out and the parameters.
    pub fn builder(cluster: Cluster, id: usize) -> Builder<P> {
        let on_event = Box::new(move |event: &Event| eprintln!("p{id}: {event}"));
        Builder {
            cluster,
            id,
            storage: None,
            is_in_memory: false,
            is_new_cluster: heardof_net::consent::is_in_environment(),
            recording: None,
            queue_limit: MAX_QUEUED,
            rotates: true,
            keeps_ghosts: false,
            proof: None,
            allows_unproved: false,
            urgency: Urgency::None,
            earlier_commands: vec![],
            on_event,
            judge: None,
            algorithm: PhantomData,
        }
    }
}

/// What follows from the algorithm and the cluster. It is slow to compute, and the same for every
/// process and every start.
#[derive(Clone)]
pub(crate) struct Checked {
    typed: Arc<Typed>,
    limits: Arc<SizeLimits>,
    options: ServeOptions,
    pub(crate) extensions: Extensions,
    allows_rotation: bool,
    /// What the proof assumes of the first states, and no process can check.
    unchecked: Vec<Assumption>,
    unproved: Option<Unproved>,
    outdated: Option<Outdated>,
}

fn failed(why: impl Display) -> Error {
    Error::Failed(why.to_string())
}

/// The keys for batches and for decisions, or why they cannot be read.
fn pen(cluster: &Cluster, me: Pid, extensions: &Extensions) -> Result<Pen, String> {
    let (keys, digest) = match extensions.keys.clone() {
        Some(simulated) => (simulated, 0),
        None => signing_keys(cluster, me)
            .and_then(|keys| Ok((keys, signers_digest(cluster)?)))
            .map_err(|error| error.to_string())?,
    };
    Ok(Pen { cluster: cluster.name.clone(), keys, digest })
}

impl<P: Described> Builder<P> {
    /// Keeps the durable state in this directory, so that the process can restart. A process starts
    /// without one only [in memory](Builder::in_memory).
    pub fn storage(self, directory: impl Into<PathBuf>) -> Self {
        Builder { storage: Some(directory.into()), ..self }
    }

    /// Lets the process start without a [directory](Builder::storage). Its peers refuse it after a
    /// restart, and **all decisions are lost if all processes stop**. With a directory this has no
    /// effect.
    pub fn in_memory(self) -> Self {
        Builder { is_in_memory: true, ..self }
    }

    /// Consents to found a cluster if all processes have empty directories. Otherwise they wait,
    /// because they may have the wrong directories. The environment variable `HEARDOF_NEW_CLUSTER=1`
    /// does the same. The consent of one process suffices; if f may lie, that of f + 1.
    ///
    /// **Call it only for the first start**, for example behind a flag. A restart needs no consent,
    /// and neither does a cluster in memory.
    pub fn new_cluster(self) -> Self {
        Builder { is_new_cluster: true, ..self }
    }

    /// Records the rounds of a long-lived algorithm in this file, for `replay`. It must be set from
    /// the first start on.
    pub fn record(self, file: impl Into<PathBuf>) -> Self {
        Builder { recording: Some(file.into()), ..self }
    }

    /// Keeps all entries of the `#[ghost]` fields of a long-lived algorithm, for a program that reads
    /// them. By default each of their collections keeps its last 64, unless the process
    /// [records](Builder::record).
    pub fn keep_ghost_state(self) -> Self {
        Builder { keeps_ghosts: true, ..self }
    }

    /// Compares the algorithm with the file that `heardof prove FILE --record` has written:
    /// `proof(include_bytes!("algorithm.proof"))`. The process does not start if the algorithm has
    /// changed since, or is not proved. Without a record it starts, reports [`Event::Unproved`], and
    /// sets `is_unproved` in its [health](Runtime::health). The proved algorithms of the catalogue
    /// need none.
    pub fn proof(self, record: impl AsRef<[u8]>) -> Self {
        Builder { proof: Some(record.as_ref().into()), ..self }
    }

    /// With `true`, a [proof record](Builder::proof) that does not cover the algorithm is only a
    /// warning, and parameters may be larger than the proof assumes. This is for experiments.
    pub fn allow_unproved(self, is_allowed: bool) -> Self {
        Builder { allows_unproved: is_allowed, ..self }
    }

    /// Starts this process although others could read or change its data: beyond loopback without
    /// TLS, with a key that all users can read, or beside the authority's key. `HEARDOF_INSECURE=1`
    /// in the environment does the same.
    pub fn insecure(mut self) -> Self {
        self.cluster.protection = heardof_net::Protection::Waived;
        self
    }

    /// Refuses requests while this many bytes of them have no answer. The default is
    /// [`heardof_log::MAX_QUEUED`].
    pub fn queue_limit(self, bytes: usize) -> Self {
        Builder { queue_limit: bytes.max(1), ..self }
    }

    /// Begins every [instance](Builder::start_instances) with the same coordinator. By default the
    /// processes take turns, where the algorithm allows that. Processes with different settings work
    /// together, but more slowly.
    pub fn without_rotation(self) -> Self {
        Builder { rotates: false, ..self }
    }

    /// Where members may lie: offers only signed batches, and does not start without signing keys.
    /// A cluster that has begun without them otherwise signs once all its members have the keys,
    /// which a faulty one can prevent. With this setting at one member, n − f members with keys
    /// suffice, and the rest cannot go on until they have them.
    pub fn require_signatures(self) -> Self {
        Builder { urgency: Urgency::Required, ..self }
    }

    /// Where members may lie: declares the type that the commands had in an earlier program. Call it
    /// for each earlier type, the oldest first, whenever a program can decode more than the one
    /// before. The types are the versions 1, 2, .., and each must decode all that the earlier ones do.
    ///
    /// The cluster [changes to a version](Runtime::command_version) when n − f members have it. Until
    /// then, [`submit`](Runtime::submit) refuses its new commands, and all members skip those of a
    /// faulty one. Afterwards the readers of an earlier program fail at such a command.
    pub fn earlier_commands<T: Serialize + DeserializeOwned>(mut self) -> Self {
        self.earlier_commands.push(|bytes| decode::<T>(bytes).is_ok());
        self
    }

    /// Reports events to this function, on the thread of the process. The default prints them to
    /// standard error.
    pub fn on_event(self, on_event: impl FnMut(&Event) + Send + 'static) -> Self {
        Builder { on_event: Box::new(on_event), ..self }
    }

    /// Lets the application reject proposals for [instances](Builder::start_instances). `validate`
    /// gets the instance and the content of a payload, and returns a [`Validity`] or a `bool`.
    ///
    /// The process does not hear a message that contains an invalid payload, and
    /// [`propose`](Runtime::propose) refuses one. A payload is also invalid if it cannot be decoded,
    /// or if `validate` panics. While the verdict is [unknown](Validity::Unknown), both wait.
    ///
    /// `validate` runs on the thread of the process, possibly several times for one payload, and
    /// must not block. All correct members must reach the same verdict.
    pub fn validate<T, V>(self, mut validate: impl FnMut(u64, &T) -> V + Send + 'static) -> Self
    where
        P: Process<Input = Payload<T>>,
        T: Serialize + DeserializeOwned + 'static,
        V: Into<Validity>,
    {
        let judge = validator::judge(move |instance, block: &T| validate(instance, block).into());
        Builder { judge: Some(Box::new(judge)), ..self }
    }

    fn validator(&self) -> Validator<P::Input> {
        let typed = |judge: &(dyn Any + Send)| judge.downcast_ref::<Judge<P::Input>>().cloned();
        let judge = self.judge.as_deref().map(|judge| typed(judge).expect("it judges the inputs"));
        Validator::new(judge)
    }

    /// Starts an algorithm that runs for ever. `input` is that of `init`, and is ignored after a
    /// restart.
    ///
    /// Completes when the process has recovered its state. The first start completes only when all
    /// processes are up, because each has to confirm that this one has not lost an earlier state. It
    /// also needs [consent](Builder::new_cluster).
    ///
    /// # Errors
    /// [`Error::Failed`] with the cause, such as an address in use, the directory of another
    /// process, a lost state, or parameters or an input that the algorithm's assumptions exclude.
    pub fn start(self, input: P::Input) -> Pending<Runtime<P>> {
        let checked = self.check_long_lived();
        spawn(checked.and_then(|checked| self.prepare(checked, input, &mut random_number)))
    }

    /// Starts an algorithm that decides once, for any number of instances. Completes like
    /// [`start`](Builder::start).
    ///
    /// When a peer has started an instance, `join` gives the input of this process. With `None` it
    /// stays out until its own [`propose`](Runtime::propose), and keeps the messages until then. An
    /// input that `propose` would refuse counts as `None`.
    ///
    /// # Errors
    /// As for [`start`](Builder::start).
    pub fn start_instances(
        self,
        join: impl FnMut(u64) -> Option<P::Input> + Send + 'static,
    ) -> Pending<Runtime<P, Instances>> {
        let checked = self.check_instances();
        spawn(
            checked.and_then(|checked| {
                self.prepare_instances(checked, Box::new(join), random_number())
            }),
        )
    }

    pub(crate) fn check_long_lived(&self) -> Result<Checked, Error> {
        if self.judge.is_some() {
            return Err(failed("`validate` needs instances: call `start_instances`"));
        }

        let mut checked = self.check("long-lived")?;
        checked.extensions.long_lived =
            Some(LongLived::of_typed(&checked.typed).with_deferred_syncs());
        checked.extensions.keeps_file_short = checked.typed.source.linearizable().is_some();
        Ok(checked)
    }

    pub(crate) fn check_instances(&self) -> Result<Checked, Error> {
        let mut checked = self.check("instances")?;
        if self.recording.is_some() {
            return Err(failed("`record` needs a long-lived algorithm: call `start`"));
        }

        checked.extensions.withholds_outputs = !checked.typed.forwards_outputs();
        checked.allows_rotation = Node::<P>::allows_rotation(&checked.typed);
        Ok(checked)
    }

    /// The process of [`start`](Builder::start). `random` draws its origin and its seed.
    pub(crate) fn prepare(
        self,
        mut checked: Checked,
        input: P::Input,
        random: &mut dyn FnMut() -> u64,
    ) -> Result<Prepared<P, long_lived::Driver<P>, handle::LongLived>, Error> {
        let cluster = &self.cluster;
        let me = cluster.process(self.id).map_err(failed)?;
        let parameters: P::Parameters = cluster.parameters().map_err(failed)?;
        checked.limits.check_value(Inflow::Input, &input).map_err(failed)?;
        let typed = checked.typed.clone();
        checked.extensions.recording = self.recording.clone().map(|file| {
            let fingerprint = typed.source.fingerprint();
            (
                file,
                Header::of::<P>(fingerprint, &cluster.name, me, cluster.n(), &parameters, &input),
            )
        });

        let notary = match P::faults(&parameters) {
            Faults::Byzantine { at_most: faulty @ 1.. } => {
                let versions = Versions::new(self.earlier_commands.clone(), cluster.n(), faulty);
                let pen = pen(cluster, me, &checked.extensions);
                Some(Notary::new(me, faulty, pen, self.urgency, versions))
            }
            _ => None,
        };
        let barrier = cluster.barrier_members(&parameters.to_datum()).map_err(failed)?;
        let keeps_ghosts = self.keeps_ghosts || self.recording.is_some();
        let initial = long_lived::Initial { typed, parameters, input, barrier, keeps_ghosts };
        let driver = long_lived::Driver::new(me, initial, random(), notary);
        let feed = driver.batcher.feed.clone();
        Ok(self.assemble(me, checked, random(), driver, feed))
    }

    /// The process of [`start_instances`](Builder::start_instances).
    pub(crate) fn prepare_instances(
        self,
        checked: Checked,
        mut join: instances::JoinWith<P>,
        seed: u64,
    ) -> Result<Prepared<P, instances::Driver<P>, Instances>, Error> {
        let me = self.cluster.process(self.id).map_err(failed)?;
        let parameters = self.cluster.parameters().map_err(failed)?;
        let rotates = self.rotates && checked.allows_rotation;
        let keys = pen(&self.cluster, me, &checked.extensions).map(|pen| pen.keys);
        let passes_on = P::transferable() && !checked.extensions.withholds_outputs;
        let members = Members::new(me, self.cluster.n(), P::faults(&parameters), passes_on);
        let directory = self.storage.as_deref().map(directory);
        let results = Results::new(members, &self.cluster.name, keys, directory);
        let halts = Halts::new(self.cluster.n());
        let limits = checked.limits.clone();
        let join = Box::new(move |instance| {
            join(instance).filter(|input| limits.check_value(Inflow::Input, input).is_ok())
        });
        let driver =
            instances::Driver::new(parameters, join, rotates, results, self.validator(), halts);
        Ok(self.assemble(me, checked, seed, driver, Arc::default()))
    }

    fn check(&self, mode: &str) -> Result<Checked, Error> {
        let (cluster, algorithm) = (&self.cluster, describe::<P>().map_err(failed)?);
        if self.storage.is_none() && !self.is_in_memory {
            return Err(failed(
                "a process needs a directory for its state: call `Builder::storage`. To lose all \
                 decisions whenever all processes stop, call `Builder::in_memory` instead",
            ));
        }
        if cluster.transport == TransportKind::Udp {
            return Err(failed(
                cluster.problem(
                    "expected transport = \"tcp\" or \"tls\", found \"udp\", which loses large \
                     messages"
                        .into(),
                ),
            ));
        }
        let assumed = cluster.accepts(&algorithm, self.storage.is_some()).map_err(failed)?;
        let parameters = cluster.parameters().map_err(failed)?;
        assumptions::check::<P>(cluster.n(), &parameters)
            .map_err(|why| failed(format!("{} cannot run: {why}", algorithm.name)))?;

        let checked =
            proof::check(&algorithm, &parameters.to_datum(), self.proof.as_deref(), PROOFS);
        let (outdated, unproved) = (checked.clone().ok().flatten(), checked.err());
        let refusal = unproved.as_ref().and_then(Unproved::refusal);
        if let Some(why) = refusal.filter(|_| !self.allows_unproved) {
            return Err(failed(why));
        }

        // Processes and directories of the two modes refuse each other.
        let in_mode =
            |digest: u64| digest_bytes(format!("{digest:016x} runtime 1 {mode}").as_bytes());
        let mut options = ServeOptions::new(in_mode(algorithm.fingerprint()));
        // If synchrony is assumed, no process runs ahead of the clock.
        options.grace = (!assumed.is_empty()).then_some(cluster.round_timeout);

        let typed = Typed::new(&algorithm).map_err(failed)?;
        let limits = SizeLimits::of(&typed);

        let mut extensions = Extensions::default();
        extensions.checks_amnesia = true;
        extensions.lacks_consent = self.storage.is_some() && !self.is_new_cluster;
        extensions.is_guarded = true;
        extensions.packs_bodies = true;
        extensions.behaviour = self.storage.is_some().then(|| in_mode(behaviour(&typed)));

        let mut unchecked = assumptions::marked(&typed);
        unchecked.retain(|a| a.kind == Kind::Initial && a.guarantee == Guarantee::NotGuaranteed);
        Ok(Checked {
            typed: Arc::new(typed),
            limits: Arc::new(limits),
            options,
            extensions,
            allows_rotation: false,
            unchecked,
            unproved,
            outdated,
        })
    }

    fn assemble<M, W>(
        self,
        me: Pid,
        checked: Checked,
        seed: u64,
        work: W,
        feed: Arc<Feed>,
    ) -> Prepared<P, W, M>
    where
        M: Mode + 'static,
        W: Work<P, Job = M::Job<P>>,
    {
        let Builder { cluster, storage, queue_limit, on_event, .. } = self;
        let Checked { typed, limits, options, extensions, unchecked, unproved, outdated, .. } =
            checked;
        let directory = storage.clone().map(|path| std::path::absolute(&path).unwrap_or(path));
        let options = ServeOptions { storage, seed, ..options };

        let inbox = Arc::new(Inbox::new(queue_limit));
        let runtime = Runtime::new(inbox.clone(), feed, limits, DEFAULT_TIMEOUT);
        let (sender, pending) = channel();
        let mut worker = Worker::new(work, inbox, extensions, on_event);
        worker.directory = directory;
        worker.unchecked = unchecked;
        worker.unproved = unproved;
        worker.outdated = outdated;
        worker.typed = Some(typed);
        worker.starter = Some(Box::new((sender, runtime)));
        Prepared { process: Unstarted { cluster, me, options, worker }, started: pending }
    }
}

/// A process that is ready to be served, and the handle that its start yields.
pub(crate) struct Prepared<P: Process, W: Work<P>, M: Mode> {
    pub(crate) process: Unstarted<W, W::Job>,
    pub(crate) started: Pending<Runtime<P, M>>,
}

/// The arguments of [`serve`].
pub(crate) struct Unstarted<W, J> {
    pub(crate) cluster: Cluster,
    pub(crate) me: Pid,
    pub(crate) options: ServeOptions,
    pub(crate) worker: Worker<W, J>,
}

/// Serves a process in a thread of its own.
fn spawn<P, W, M>(prepared: Result<Prepared<P, W, M>, Error>) -> Pending<Runtime<P, M>>
where
    M: Mode,
    P: Process,
    W: Work<P, Job: Send + 'static> + Send + 'static,
{
    let Prepared { process, started } = match prepared {
        Ok(prepared) => prepared,
        Err(error) => return known(Err(error)),
    };

    let Unstarted { cluster, me, options, mut worker } = process;
    let process = move || {
        let served = catch_unwind(AssertUnwindSafe(|| serve(&cluster, me, &options, &mut worker)));
        worker.finish::<P>(match served {
            Ok(served) => served.map(drop).map_err(failed),
            Err(panic) => Err(failed(format!("a callback panicked: {}", panic_message(&*panic)))),
        });
    };
    thread("heardof").spawn(process).map_or_else(|error| known(Err(failed(error))), |_| started)
}

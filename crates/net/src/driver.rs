//! One instance at one process of a cluster, from its input to its end.

mod faulty;
mod impairment;
mod long_lived;
mod outputs;

pub use faulty::{FaultyOptions, run_faulty};
pub use impairment::Impairment;
pub use long_lived::{Application, Report, Session, Summary, run_long_lived};

use crate::disk::Truncation;
use crate::host::{Host, Identity, TraceFile, nanos};
use crate::{Cluster, NetError, Refused, TransportKind, random_seed};
use heardof_core::ir::typed::Typed;
use heardof_core::process::Process;
use heardof_core::spec::Specified;
use heardof_core::trace::{Header, Record, RoundRecord};
use heardof_core::{Datum, Pid};
use heardof_node::storage::Entry;
use heardof_node::turn::LONGEST_SLEEP;
use heardof_node::{
    Alarm, App, Config, Counters, Engine, Hosted, InstanceId, Join, Monitor, Node, Output, Seen,
    Status, Timing,
};
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::time::Duration;

/// The one instance that runs.
const INSTANCE: InstanceId = 0;

/// A retired process answers stragglers at most so many times as long as [`Options::linger`].
const LONGEST_LINGER: u32 = 10;

/// A process that knows that all have finished exits after this many round time-outs of silence.
/// Until then it answers the peers that do not know yet, which ask at growing intervals.
const SILENCE: u32 = 5;

/// How a process runs, besides what the cluster file says.
#[derive(Clone, Debug)]
pub struct Options {
    /// The fingerprint of the algorithm (`heardof_core::trace::fingerprint`).
    pub fingerprint: u64,
    /// Where to write the heard-of trace.
    pub trace: Option<PathBuf>,
    /// The folder for the durable state. Restarted with the same folder, the process continues
    /// where it was. Without a folder it must not be restarted.
    pub storage: Option<PathBuf>,
    /// How long to wait for the first peer before giving up.
    pub wait: Duration,
    /// How long to wait for the last peers before the first round, once some are there.
    pub gather: Duration,
    /// How long to wait in a round that others have left for messages that may still come; `None`:
    /// a quarter of the round time-out. As long as the round time-out for algorithms that assume
    /// synchrony.
    pub grace: Option<Duration>,
    /// How long to answer stragglers after the last one was heard.
    pub linger: Duration,
    /// When to end, decided or not.
    pub time_limit: Option<Duration>,
    /// What coins and injected loss are derived from; the process id is mixed in.
    pub seed: u64,
    /// Whether to end with the decision, or only when the process halts or the time is over.
    pub retire_when_decided: bool,
    /// Whether a decided process forwards its outputs to stragglers: see [`Config::passes_on`].
    pub passes_on: bool,
}

impl Options {
    /// The defaults: `wait` 10 s, `gather` 1 s, `linger` 2 s, no time limit, no trace, and a
    /// [random](random_seed) seed.
    pub fn new(fingerprint: u64) -> Options {
        Options {
            fingerprint,
            trace: None,
            storage: None,
            wait: Duration::from_secs(10),
            gather: Duration::from_secs(1),
            grace: None,
            linger: Duration::from_secs(2),
            time_limit: None,
            seed: random_seed(),
            retire_when_decided: true,
            passes_on: true,
        }
    }
}

/// An event that a process reports while it runs.
#[derive(Clone, PartialEq, Debug)]
pub enum Event<'a> {
    /// An output of its node.
    Output(&'a Output),
    /// It has recovered these outputs (field and value) from before a crash.
    Remembered(&'a [(&'static str, Datum)]),
    /// It refuses a peer. Reported once for each peer and reason.
    Refused(&'a Refused),
    /// An assumed safety predicate was violated, as far as this process can see. The algorithm's
    /// guarantees no longer apply.
    Broken {
        /// The safety predicate.
        predicate: &'static str,
        /// The round that did not satisfy it.
        round: usize,
    },
    /// The disk is full. The process waits, and sends nothing that depends on the unwritten state.
    DiskFull,
    /// There is room again, and it goes on.
    DiskHasRoom,
}

/// Why a run ended.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Ending {
    /// The process retired: its outputs are decided, or it halted.
    Retired,
    /// It could not go on.
    Stopped(Alarm),
    /// The time limit was reached.
    TimeLimit,
}

/// What became of a run.
#[derive(Clone, Debug)]
pub struct Outcome {
    /// Why it ended.
    pub ending: Ending,
    /// The outputs that changed: field, value and round. A recovered output has the round in which
    /// the process resumed.
    pub outputs: Vec<(&'static str, Datum, u64)>,
    /// The process that forwarded the outputs, if this one did not compute them.
    pub forwarded_by: Option<Pid>,
    /// The rounds executed.
    pub rounds: u64,
    /// How the communication predicates fared, as far as this process saw.
    pub seen: Vec<Seen>,
    /// The processes not known to have finished.
    pub unfinished: Vec<Pid>,
    /// What the node counted.
    pub counters: Counters,
    /// Frames dropped because too many waited.
    pub overflow: u64,
    /// Datagrams and connections refused as not coming from the cluster.
    pub strangers: u64,
    /// The refused peers, with reasons.
    pub refused: Vec<Refused>,
    /// Frames thrown away on purpose.
    pub injected_loss: u64,
    /// How often the disk was full. Nothing is lost by that but time.
    pub full_disk: u64,
    /// The round in which the process resumed, if it was restarted; 0 if its instance had retired.
    pub recovered: Option<u64>,
    /// From start to retirement (to the end, if it never came).
    pub decided_after: Duration,
}

/// Listens for the outputs of the one instance.
struct Single<P>(Option<P>);

impl<P: Process> App<P> for Single<P> {
    fn join(&mut self, _: InstanceId) -> Join<P> {
        Join::No
    }
    fn decided(&mut self, _: InstanceId, outputs: &P, _: Option<Pid>) {
        self.0 = Some(outputs.clone());
    }
}

struct Driver<'a, P: Specified> {
    host: Host,
    hosted: Hosted<P, Single<P>>,
    monitor: Monitor<P>,
    options: &'a Options,
    on_news: &'a mut dyn FnMut(&Event<'_>),
    /// Whether it has said that the disk is full.
    waits_for_room: bool,
    outcome: Outcome,
    alarm: Option<Alarm>,
    /// When this process retired, by its clock.
    retired: Option<Duration>,
    /// When an unfinished process was last heard.
    straggler: Duration,
    /// When any process was last heard.
    heard: Duration,
    /// When all were first known to have finished.
    complete: Option<Duration>,
}

/// Runs process `me` of the cluster to its end, and passes each event to `on_news`.
///
/// The parameters of the algorithm come from the cluster file. Every record of the trace is written
/// before a frame that depends on it is sent, so the trace of a process that is killed replays;
/// with [`Options::storage`] it goes on when the process is started again.
pub fn run<P: Specified>(
    cluster: &Cluster,
    me: Pid,
    input: P::Input,
    options: &Options,
    on_news: &mut dyn FnMut(&Event<'_>),
) -> Result<Outcome, NetError> {
    let typed = options.storage.as_ref().and_then(|_| Typed::of::<P>());
    let identity = Identity::of::<P>(cluster, me, options.fingerprint)?.with_text(typed.as_ref());
    let (host, entries) = Host::open(
        cluster,
        &identity,
        options.storage.as_deref(),
        own_seed(options, me),
        Truncation::Unnoticed,
    )?;
    run_on::<P>((host, entries), cluster, me, input, options, on_news)
}

/// What this process derives coins and injected loss from.
fn own_seed(options: &Options, me: Pid) -> u64 {
    crate::serve::own_seed(options.seed, me)
}

fn config(cluster: &Cluster, me: Pid, options: &Options, host: &Host) -> Config {
    let timing = Timing {
        round_timeout: nanos(cluster.round_timeout),
        grace: nanos(options.grace.unwrap_or(cluster.round_timeout / 4)),
        gather: nanos(options.gather),
    };
    Config {
        timing,
        seed: own_seed(options, me),
        retire_when_decided: options.retire_when_decided,
        passes_on: options.passes_on,
        park: host.disk.is_some(),
        greeting: host.identity.greeting.bytes(),
        ..Config::single(&cluster.name, host.identity.header.fingerprint, me, cluster.n())
    }
}

/// The error of a process that has heard no peer in time.
fn alone(cluster: &Cluster, me: Pid, waited: Duration) -> NetError {
    let others = Pid::all(cluster.n()).filter(|q| *q != me);
    match cluster.resolve() {
        Ok(addresses) => {
            NetError::Alone { waited, peers: others.map(|q| (q, addresses[q.index()])).collect() }
        }
        Err(unknown_host) => unknown_host,
    }
}

/// Passes a recorded round to the monitor, and reports the assumed predicates that it violates.
fn watch<P: Specified>(
    monitor: &mut Monitor<P>,
    record: &RoundRecord,
    on_news: &mut dyn FnMut(&Event<'_>),
) {
    let heard = record.heard.iter().map(|(q, _)| *q).collect();
    for predicate in monitor.round(record.round, heard, record.coin.unwrap_or(false)) {
        on_news(&Event::Broken { predicate, round: record.round });
    }
}

/// Reports a disk that has filled up or has room again. `waits_for_room` is what was reported last.
fn report_disk(is_full: bool, waits_for_room: &mut bool, on_news: &mut dyn FnMut(&Event<'_>)) {
    if std::mem::replace(waits_for_room, is_full) != is_full {
        on_news(if is_full { &Event::DiskFull } else { &Event::DiskHasRoom });
    }
}

/// Why an instance has stopped.
fn stopped(alarm: Option<Alarm>, round: u64) -> Ending {
    Ending::Stopped(alarm.unwrap_or_else(|| Alarm::Panic {
        round,
        function: "?",
        what: "stopped without an alarm".into(),
    }))
}

/// [`run`] with network and disk open, and what was found there.
fn run_on<P: Specified>(
    (mut host, entries): (Host, Option<BTreeMap<InstanceId, Entry>>),
    cluster: &Cluster,
    me: Pid,
    input: P::Input,
    options: &Options,
    on_news: &mut dyn FnMut(&Event<'_>),
) -> Result<Outcome, NetError> {
    let parameters: P::Parameters = cluster.parameters()?;
    let n = cluster.n();
    let config = config(cluster, me, options, &host);
    let monitor = Monitor::new(me, n, parameters.clone());
    let trace_header =
        Header::of::<P>(options.fingerprint, &cluster.name, me, n, &parameters, &input);
    let mut hosted =
        Hosted { node: Node::<P>::new(config).map_err(NetError::Start)?, app: Single(None) };
    crate::keys::equip(&mut hosted.node, cluster, me)?;
    hosted.node.expect_liars(host.identity.liars);
    if cluster.transport != TransportKind::Udp {
        hosted.node.allow_large_messages();
    }
    let back = entries.as_ref().and_then(|entries| entries.get(&INSTANCE));
    host.trace = match (&options.trace, back) {
        (None, _) => None,
        (Some(path), Some(_)) => Some(TraceFile::append(path)?),
        // Whatever happened before anything was durable is void.
        (Some(path), None) => Some(TraceFile::create(path, &trace_header, P::faults(&parameters))?),
    };
    match back {
        Some(entry) => {
            hosted.node.recover(INSTANCE, entry, &mut hosted.app).map_err(NetError::Recover)?
        }
        None => hosted
            .node
            .handle_propose(0, INSTANCE, parameters, input, &mut hosted.app)
            .map_err(NetError::Propose)?,
    }
    let recovered = back.and_then(|_| hosted.node.round(INSTANCE));
    let driver = Driver {
        host,
        hosted,
        monitor,
        options,
        on_news,
        waits_for_room: false,
        outcome: Outcome::new(recovered),
        alarm: None,
        retired: None,
        straggler: Duration::ZERO,
        heard: Duration::ZERO,
        complete: None,
    };
    driver.run(cluster, me)
}

impl Outcome {
    /// Takes over what node and host have counted.
    fn count(&mut self, host: &Host, counters: &Counters) {
        self.counters = *counters;
        (self.overflow, self.strangers) = (host.losses().overflow, host.losses().strangers);
        (self.injected_loss, self.full_disk) = (host.injected_loss, host.full_disk());
    }

    /// Of a process that starts.
    fn new(recovered: Option<u64>) -> Outcome {
        Outcome {
            ending: Ending::TimeLimit,
            outputs: vec![],
            forwarded_by: None,
            rounds: 0,
            seen: vec![],
            unfinished: vec![],
            counters: Counters::default(),
            overflow: 0,
            strangers: 0,
            refused: vec![],
            injected_loss: 0,
            full_disk: 0,
            recovered,
            decided_after: Duration::ZERO,
        }
    }
}

impl<P: Specified> Driver<'_, P> {
    fn run(mut self, cluster: &Cluster, me: Pid) -> Result<Outcome, NetError> {
        self.hosted.handle_start(0);
        loop {
            self.settle()?;
            let now = self.host.elapsed();
            // A process that has recovered its decision needs no peers.
            if cluster.n() > 1
                && now >= self.options.wait
                && !self.hosted.node.heard_anybody()
                && self.retired.is_none()
            {
                return Err(alone(cluster, me, self.options.wait));
            }
            if let Some(ending) = self.ending(now, cluster.round_timeout) {
                return Ok(self.finish(ending, now));
            }
            let (straggler, heard) = (&mut self.straggler, &mut self.heard);
            self.host.wait(
                self.host.idle(&self.hosted).min(LONGEST_SLEEP),
                &mut self.hosted,
                &mut |node, from, now| {
                    *heard = Duration::from_nanos(now);
                    if node.unfinished(INSTANCE).contains(&from) {
                        *straggler = *heard;
                    }
                },
            )?;
        }
    }

    fn settle(&mut self) -> Result<(), NetError> {
        let Driver { host, hosted, monitor, outcome, alarm, on_news, waits_for_room, .. } = self;
        hosted.node.finished_peers(INSTANCE).into_iter().for_each(|q| monitor.note_finished(q));
        // A helping instance runs rounds that other finished processes need not join.
        let is_helping = self.retired.is_some();
        host.settle(hosted, &mut |_, output| {
            match output {
                // It has reported these outputs already.
                Output::Changed { .. } if outcome.forwarded_by.is_some() => return,
                Output::Changed { round, field, value } => {
                    outcome.outputs.retain(|(name, ..)| name != field);
                    outcome.outputs.push((field, value.clone(), *round));
                }
                Output::Forwarded { round, from, outputs } => {
                    outcome.outputs = outputs
                        .iter()
                        .map(|(field, value)| (*field, value.clone(), *round))
                        .collect();
                    outcome.forwarded_by = Some(*from);
                }
                Output::Alarm(what) => *alarm = Some(what.clone()),
                Output::Record(Record::Round(record))
                    if !is_helping && outcome.forwarded_by.is_none() =>
                {
                    watch(monitor, record, on_news)
                }
                _ => {}
            }
            on_news(&Event::Output(output));
        })?;
        while let Some(refused) = host.refused() {
            on_news(&Event::Refused(&refused));
            outcome.refused.push(refused);
        }
        report_disk(host.is_disk_full(), waits_for_room, on_news);
        // A recovered decision causes no `Output::Changed`: that was emitted before the restart.
        if let Some(outputs) = hosted.app.0.take()
            && outcome.outputs.is_empty()
        {
            let (round, datum) = (hosted.node.round(INSTANCE).unwrap_or(0), outputs.to_datum());
            let fields = P::fields().into_iter().filter(|field| field.output);
            let told: Vec<(&'static str, Datum)> =
                fields.filter_map(|f| Some((f.name, datum.field(f.name)?.clone()))).collect();
            outcome.outputs =
                told.iter().map(|(field, value)| (*field, value.clone(), round)).collect();
            on_news(&Event::Remembered(&told));
        }
        Ok(())
    }

    /// Whether, and why, it is time to end.
    fn ending(&mut self, now: Duration, round_timeout: Duration) -> Option<Ending> {
        let options = self.options;
        let round = self.hosted.node.round(INSTANCE).unwrap_or(0);
        match self.hosted.node.status(INSTANCE).unwrap_or(Status::Running) {
            Status::Stopped => return Some(stopped(self.alarm.clone(), round)),
            Status::Retired => {
                let retired = *self.retired.get_or_insert(now);
                let quiet = now >= self.straggler.max(retired) + options.linger;
                let too_long = now >= retired + options.linger * LONGEST_LINGER;
                let complete = self
                    .hosted
                    .node
                    .all_finished(INSTANCE)
                    .then(|| *self.complete.get_or_insert(now));
                let silence = (round_timeout * SILENCE).min(options.linger);
                let told = complete.is_some_and(|since| now >= since.max(self.heard) + silence);
                if quiet || too_long || told {
                    return Some(Ending::Retired);
                }
            }
            Status::Running => {}
        }
        options.time_limit.is_some_and(|limit| now >= limit).then_some(match self.retired {
            Some(_) => Ending::Retired,
            None => Ending::TimeLimit,
        })
    }

    fn finish(mut self, ending: Ending, now: Duration) -> Outcome {
        self.outcome.ending = ending;
        self.outcome.rounds = self.hosted.node.counters().rounds;
        self.outcome.seen = self.monitor.seen().cloned().collect();
        self.outcome.unfinished = self.hosted.node.unfinished(INSTANCE);
        self.outcome.count(&self.host, self.hosted.node.counters());
        self.outcome.decided_after = self.retired.unwrap_or(now);
        self.outcome
    }
}

#[cfg(test)]
mod tests;

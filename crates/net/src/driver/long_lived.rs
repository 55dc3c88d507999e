//! The one instance of a long-lived algorithm at one process: requests go in, and outputs come out
//! once they are durable.
//!
//! ```text
//!   ┌─► network, timers ─► trace, disk, network ─► outputs to the application ─► its next request ─┐
//!   └──────────────────────────────────────────────────────────────────────────────────────────────┘
//! ```

use super::impairment::Impairment;
use super::outputs::{Change, Outputs};
use super::{
    Ending, Event, INSTANCE, LONGEST_WAIT, Options, Outcome, Single, alone, config, own_seed,
    report_host, stopped, watch,
};
use crate::clock::cpu_time;
use crate::disk::Truncation;
use crate::host::{Host, Identity, TraceFile};
use crate::{Cluster, NetError, Waker};
use heardof_core::ir::SpecKind;
use heardof_core::ir::typed::Typed;
use heardof_core::spec::{Spec, Specified};
use heardof_core::trace::{Header, Record};
use heardof_core::{Datum, Pid, Value};
use heardof_node::storage::NODE_KEY;
use heardof_node::{
    Alarm, Attempt, Config, Engine, Hosted, LongLived, Monitor, Node, Notice, Offer, Output,
    Status, agreed_stream,
};
use std::time::Duration;

/// How a long-lived process runs.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Session {
    /// What it shares with [`run`](super::run). The options about decisions have no effect.
    pub options: Options,
    /// The settings of its node.
    pub settings: LongLived,
    /// It ends when it has completed at least this number of rounds, those before a restart
    /// included.
    pub rounds: Option<u64>,
    /// The delays that a test injects. **No stable API.**
    #[doc(hidden)]
    pub impairment: Option<Impairment>,
}

impl Session {
    /// Without a limit of rounds.
    pub fn new(options: Options, settings: LongLived) -> Session {
        Session { options, settings, rounds: None, impairment: None }
    }
}

/// The source of the requests of a long-lived process, and the receiver of its outputs. Values are
/// untyped.
pub trait Application {
    /// Called once, before all else. Use `waker` when a request becomes available.
    fn begin(&mut self, _waker: Waker) {}
    /// The next request, without waiting. Called only when the previous one was
    /// [read](Report::Read) or [rejected](Report::Rejected).
    fn request(&mut self) -> Option<Datum>;
    /// Handles a report.
    fn report(&mut self, report: Report<'_>);
    /// Called before the process waits or ends.
    fn flush(&mut self) {}
}

/// What a long-lived process tells its application. Reads and outputs are reported only when a
/// crash cannot undo them.
#[derive(Clone, Copy, PartialEq, Debug)]
#[non_exhaustive]
pub enum Report<'a> {
    /// Its first round, its recovery, an alarm, or an event of its network or disk.
    Event(&'a Event<'a>),
    /// A change in the health of the cluster, or a peer with the wrong data.
    Notice(&'a Notice),
    /// The algorithm has read the last request.
    Read {
        /// In this round.
        round: u64,
    },
    /// The last request is not a value of the algorithm's type, and was dropped.
    Rejected,
    /// An output has a new value, or an output that is a `Vec` has a new element. After a restart
    /// all outputs are reported again.
    Output {
        /// The field.
        field: &'static str,
        /// The position of the element.
        index: Option<usize>,
        /// The value or the element.
        value: &'a Datum,
        /// How many rounds the process has completed.
        rounds: u64,
    },
    /// An output that is a `Vec` has lost or changed an element. Its elements are reported again.
    Cleared {
        /// The field.
        field: &'static str,
    },
}

/// What became of a long-lived process.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Summary {
    /// Its ending and its counters. A limit of rounds ends it with [`Ending::TimeLimit`], too. The
    /// outputs are not repeated here.
    pub outcome: Outcome,
    /// The time since its first round.
    pub elapsed: Duration,
    /// The CPU time of its thread meanwhile, if the system tells it.
    pub cpu: Option<Duration>,
}

/// Runs process `me` of a long-lived algorithm until it reaches a limit of `session`, halts or
/// stops.
///
/// # Errors
/// Those of the environment, as for [`run`](super::run), and an
/// [exclusion](heardof_node::Exclusion) of the process.
pub fn run_long_lived<P: Specified>(
    cluster: &Cluster,
    me: Pid,
    input: P::Input,
    session: &Session,
    application: &mut dyn Application,
) -> Result<Summary, NetError> {
    let options = &session.options;
    let typed = Typed::of::<P>();
    let identity = Identity::of::<P>(cluster, me, options.fingerprint)?.with_text(typed.as_ref());
    let (mut host, entries) = Host::open_with(
        cluster,
        &identity,
        options.storage.as_deref(),
        own_seed(options, me),
        Truncation::Refused,
    )?;
    let (entries, parameters) =
        (entries.unwrap_or_default(), cluster.parameters::<P::Parameters>()?);
    let has_predicates = !Spec::<P>::of(&|kind| *kind == SpecKind::Safety).is_empty();
    let monitor = has_predicates.then(|| Monitor::new(me, cluster.n(), parameters.clone()));
    let config = Config {
        record: options.trace.is_some() || has_predicates,
        tell: false,
        ..config(cluster, me, options, &host)
    };
    let mut hosted = Hosted {
        node: Node::<P>::long_lived(config, session.settings).map_err(NetError::Start)?,
        app: Single(None),
    };
    hosted.node.expect_liars(identity.liars);
    hosted.node.guard(crate::random_seed());
    hosted.node.guard_stream(typed.as_ref().and_then(agreed_stream));
    crate::keys::equip(&mut hosted.node, cluster, me)?;
    let header =
        Header::of::<P>(options.fingerprint, &cluster.name, me, cluster.n(), &parameters, &input);
    let is_restart = entries.keys().any(|key| *key != NODE_KEY);
    host.trace = match &options.trace {
        None => None,
        Some(path) if !is_restart => {
            Some(TraceFile::create_long_lived(path, &header, P::faults(&parameters))?)
        }
        Some(path) => Some(TraceFile::append(path)?),
    };
    if !is_restart {
        hosted
            .node
            .handle_propose(0, INSTANCE, parameters, input, &mut hosted.app)
            .map_err(NetError::Propose)?;
    }
    for (key, entry) in entries {
        hosted.node.recover(key, &entry, &mut hosted.app).map_err(NetError::Recover)?;
    }
    hosted.node.extend_history_from_stream();
    let outputs = Outputs::new(hosted.node.state(INSTANCE).filter(|_| !is_restart));
    let outcome = Outcome::new(hosted.node.round(INSTANCE).filter(|_| is_restart));
    application.begin(host.clients(cluster, me, None)?.waker().map_err(NetError::Network)?);
    let driver = Driver {
        host,
        hosted,
        monitor,
        application,
        outputs,
        outcome,
        compared: None,
        now: 0,
        begun: None,
        waits_for_room: false,
        alarm: None,
        impairment: session.impairment.clone(),
    };
    driver.run(cluster, me, session)
}

struct Driver<'a, P: Specified> {
    host: Host,
    hosted: Hosted<P, Single<P>>,
    monitor: Option<Monitor<P>>,
    application: &'a mut dyn Application,
    outputs: Outputs,
    outcome: Outcome,
    /// After how many rounds the outputs were last compared.
    compared: Option<u64>,
    /// The time and the CPU time of its first round.
    begun: Option<(Duration, Option<Duration>)>,
    waits_for_room: bool,
    /// When the turn began.
    now: u64,
    alarm: Option<Alarm>,
    impairment: Option<Impairment>,
}

impl<P: Specified> Driver<'_, P> {
    fn run(mut self, cluster: &Cluster, me: Pid, session: &Session) -> Result<Summary, NetError> {
        let options = &session.options;
        if let Some(round) = self.outcome.recovered {
            self.tell(&Output::Record(Record::Recovered(round as usize)));
        }
        self.hosted.handle_start(0);
        loop {
            self.settle()?;
            if let Some(exclusion) = self.hosted.node.exclusion() {
                self.application.flush();
                return Err(match &options.storage {
                    Some(path) => NetError::File {
                        path: path.clone(),
                        error: std::io::Error::other(exclusion),
                    },
                    None => cluster.problem(exclusion.to_string()),
                });
            }
            let now = self.host.elapsed();
            if cluster.n() > 1 && now >= options.wait && !self.hosted.node.heard_anybody() {
                return Err(alone(cluster, me, options.wait));
            }
            if let Some(ending) = self.ending(now, session) {
                // Like a real sync, a slowed one completes first, and its outputs are reported.
                if self.impairment.as_mut().is_some_and(Impairment::release_syncs) {
                    continue;
                }
                return Ok(self.finish(ending, now));
            }
            let has_offered = self.offer();
            self.application.flush();
            let remaining =
                options.time_limit.map_or(Duration::MAX, |limit| limit.saturating_sub(now));
            let idle = if has_offered {
                Duration::ZERO
            } else {
                self.host.idle(&self.hosted).min(LONGEST_WAIT).min(remaining)
            };
            let held = self.impairment.as_ref().map_or(idle, |held| held.idle(self.now));
            self.now = self.host.wait(idle.min(held), &mut self.hosted, &mut |_, _, _| ())?;
        }
    }

    fn tell(&mut self, output: &Output) {
        self.application.report(Report::Event(&Event::Output(output)));
    }

    fn rounds(&self) -> u64 {
        self.hosted.node.round(INSTANCE).or(self.compared).unwrap_or(0)
    }

    fn settle(&mut self) -> Result<(), NetError> {
        if self.begun.is_none() && !self.hosted.node.is_gathering() {
            self.begun = Some((self.host.elapsed(), cpu_time()));
            self.tell(&Output::Entered { round: self.outcome.recovered.unwrap_or(0) });
        }
        let Driver { host, hosted, monitor, application, outcome, alarm, waits_for_room, .. } =
            self;
        let on_news = &mut |event: &Event<'_>| application.report(Report::Event(event));
        let node: &mut dyn Engine = match &mut self.impairment {
            Some(impairment) => &mut impairment.apply(hosted, self.now),
            None => hosted,
        };
        host.settle(node, &mut |_, output| match (output, &mut *monitor) {
            (Output::Record(Record::Round(record)), Some(monitor)) => {
                watch(monitor, record, on_news)
            }
            (Output::Alarm(what), _) => {
                *alarm = Some(what.clone());
                on_news(&Event::Output(output));
            }
            _ => {}
        })?;
        report_host(host, outcome, waits_for_room, on_news);
        hosted.node.set_disk_full(host.is_disk_full());
        while let Some(notice) = hosted.node.poll_notice() {
            // `report_host` has reported the disk.
            if !matches!(notice, Notice::DiskFull | Notice::DiskHasRoom) {
                application.report(Report::Notice(&notice));
            }
        }
        if self.compared != Some(self.rounds()) {
            self.report_outputs();
        }
        Ok(())
    }

    fn report_outputs(&mut self) {
        let (node, rounds) = (&self.hosted.node, self.rounds());
        // A panic may have left half an update in the state.
        let is_sound = node.is_durable() && node.status(INSTANCE) != Some(Status::Stopped);
        let Some(state) = node.state(INSTANCE).filter(|_| is_sound) else { return };
        self.compared = Some(rounds);
        self.outputs.compare(
            &|field, skip| state.heardof_output(field, skip),
            &mut |field, change| {
                self.application.report(match &change {
                    Change::Value(value) => Report::Output { field, index: None, value, rounds },
                    Change::Appended(index, value) => {
                        Report::Output { field, index: Some(*index), value, rounds }
                    }
                    Change::Cleared => Report::Cleared { field },
                });
            },
        );
        self.hosted.node.extend_history_from_stream();
    }

    /// Reports a request that was read. Returns whether there was one.
    fn report_read(&mut self) -> bool {
        let (Offer::Read { round }, true) =
            (self.hosted.node.offer(), self.hosted.node.is_durable())
        else {
            return false;
        };
        self.application.report(Report::Read { round });
        true
    }

    /// Replaces a request that was read by the next one. Returns whether the loop must not wait.
    fn offer(&mut self) -> bool {
        let was_read = self.report_read();
        if !was_read && self.hosted.node.offer() != Offer::Empty {
            return false;
        }
        let datum = self.application.request();
        let request = datum.as_ref().and_then(P::Request::from_datum);
        if datum.is_some() && request.is_none() {
            self.application.report(Report::Rejected);
        }
        if was_read || request.is_some() {
            self.hosted.node.handle_offer(self.now, request, Attempt::First, &mut self.hosted.app);
        }
        was_read || datum.is_some()
    }

    fn ending(&self, now: Duration, session: &Session) -> Option<Ending> {
        let is_durable = self.hosted.node.is_durable();
        let has_all_rounds =
            is_durable && session.rounds.is_some_and(|limit| self.rounds() >= limit);
        match self.hosted.node.status(INSTANCE) {
            Some(Status::Stopped) => Some(stopped(self.alarm.clone(), self.rounds())),
            Some(Status::Retired) if is_durable => Some(Ending::Retired),
            _ => (has_all_rounds || session.options.time_limit.is_some_and(|limit| now >= limit))
                .then_some(Ending::TimeLimit),
        }
    }

    fn finish(mut self, ending: Ending, now: Duration) -> Summary {
        self.outputs.distrust();
        self.report_outputs();
        self.report_read();
        self.application.flush();
        let rounds = self.rounds();
        let seen = self.monitor.iter().flat_map(Monitor::seen).cloned().collect();
        let mut outcome = Outcome { ending, rounds, seen, decided_after: now, ..self.outcome };
        outcome.count(&self.host, self.hosted.node.counters());
        let (begun, cpu) = self.begun.unwrap_or((now, None));
        Summary {
            outcome,
            elapsed: now.saturating_sub(begun),
            cpu: cpu_time().zip(cpu).map(|(now, begun)| now.saturating_sub(begun)),
        }
    }
}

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
    Ending, Event, INSTANCE, Options, Outcome, alone, config, own_seed, report_disk, stopped, watch,
};
use crate::clock::cpu_time;
use crate::disk::Truncation;
use crate::host::{Host, Identity, TraceFile};
use crate::serve::Sockets;
use crate::{Cluster, NetError, Refused, Scheduler, Service, Serving, Waker};
use heardof_core::ir::SpecKind;
use heardof_core::ir::typed::Typed;
use heardof_core::spec::{Spec, Specified};
use heardof_core::trace::{Header, Record};
use heardof_core::value::encoded;
use heardof_core::{Datum, Pid, Value};
use heardof_node::ghosts::Ghosts;
use heardof_node::operations::{CallEvent, Unserved, served_object};
use heardof_node::proposer::{Progress, Proposal, Proposer, Retries};
use heardof_node::storage::NODE_KEY;
use heardof_node::turn::{self, LONGEST_SLEEP};
use heardof_node::{
    Alarm, App, Attempt, Config, InstanceId, Join, LongLived, Monitor, NoApp, Node, Notice, Output,
    Status, agreed_stream,
};
use std::time::{Duration, Instant};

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
    /// The delays that a test injects.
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
    /// How many unread requests a `Linearizable` algorithm may take, in spite of the rule above. They
    /// are read in their order, and share the round trip that precedes that.
    fn max_unread(&self) -> usize {
        1
    }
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
    /// A `Linearizable` algorithm is done with a request. Requests end in their order.
    Answer {
        /// `None` if the outcome is unknown: the request may take effect at any time, or never.
        value: Option<&'a Datum>,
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
    let unserved = |why: Unserved| cluster.problem(why.to_string());
    let object = match &typed {
        Some(typed) => served_object(typed, P::faults(&cluster.parameters()?)).map_err(unserved)?,
        None => None,
    };
    let identity = Identity::of::<P>(cluster, me, options.fingerprint)?.with_text(typed.as_ref());
    let (mut host, entries) = Host::open(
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
    let mut node = Node::<P>::long_lived(config, session.settings).map_err(NetError::Start)?;
    node.expect_liars(identity.liars);
    node.guard(crate::random_seed());
    node.guard_stream(typed.as_ref().and_then(agreed_stream));
    crate::keys::equip(&mut node, cluster, me)?;
    let header =
        Header::of::<P>(options.fingerprint, &cluster.name, me, cluster.n(), &parameters, &input);
    let members = cluster.barrier_members(&parameters.to_datum())?;
    let is_restart = entries.keys().any(|key| *key != NODE_KEY);
    host.trace = match &options.trace {
        None => None,
        Some(path) if !is_restart => {
            Some(TraceFile::create_long_lived(path, &header, P::faults(&parameters))?)
        }
        Some(path) => Some(TraceFile::append(path)?),
    };
    if let Some(typed) = typed.as_ref().filter(|_| options.trace.is_none()) {
        node.bound_ghosts(Ghosts::of(typed, object.as_deref()));
    }
    if !is_restart {
        node.handle_propose(0, INSTANCE, parameters, input, &mut NoApp)
            .map_err(NetError::Propose)?;
    }
    for (key, entry) in entries {
        node.recover(key, &entry, &mut NoApp).map_err(NetError::Recover)?;
    }
    node.extend_history_from_stream();
    if let Some(object) = object {
        node.serve_object(object, &members, crate::random_seed()).map_err(unserved)?;
    }
    let outputs = Outputs::new(node.state(INSTANCE).filter(|_| !is_restart));
    let outcome = Outcome::new(node.round(INSTANCE).filter(|_| is_restart));
    let clients = host.clients(cluster, me, None)?;
    application.begin(clients.waker().map_err(NetError::Network)?);
    let mut driver = Driver {
        cluster,
        me,
        session,
        monitor,
        application,
        proposer: Proposer::default(),
        callers: Callers::default(),
        outputs,
        outcome,
        compared: None,
        start: host.start,
        woke_at: 0,
        has_offered: false,
        begun: None,
        waits_for_room: false,
        alarm: None,
        impairment: session.impairment.clone(),
        failure: None,
    };

    let node = Scheduler::block_on(async |scheduler| {
        let serving = Serving::start(node, &mut driver);
        let mut sockets = Sockets { scheduler: &scheduler, host: &mut host, clients, serving };
        turn::serve(&mut sockets).await.map(|()| sockets.serving.node)
    })?;
    driver.finish(node, &host)
}

/// The requests of a `Linearizable` algorithm, which take the place of proposals.
#[derive(Default)]
struct Callers {
    unread: usize,
    unanswered: usize,
}

impl Callers {
    fn report<P: Specified>(&mut self, node: &mut Node<P>, application: &mut dyn Application) {
        while let Some((_, event)) = node.poll_call() {
            let (count, report) = match &event {
                CallEvent::Read(round) => (&mut self.unread, Report::Read { round: *round }),
                CallEvent::Answered(it) => {
                    (&mut self.unanswered, Report::Answer { value: Some(it) })
                }
                CallEvent::Unknown | CallEvent::Dropped => {
                    (&mut self.unanswered, Report::Answer { value: None })
                }
            };
            *count -= 1;
            application.report(report);
        }
    }

    /// Takes new requests. Returns whether there were any.
    fn take<P: Specified>(
        &mut self,
        node: &mut Node<P>,
        application: &mut dyn Application,
    ) -> bool {
        let mut has_taken = false;
        for _ in self.unread..application.max_unread().max(1) {
            let Some(request) = application.request() else { break };
            has_taken = true;
            match P::Request::from_datum(&request).zip(node.operations()) {
                Some((request, operations)) => {
                    operations.call(request.to_datum());
                    self.unread += 1;
                    self.unanswered += 1;
                }
                None => application.report(Report::Rejected),
            }
        }
        has_taken
    }

    /// The process ends.
    fn finish<P: Specified>(&mut self, node: &mut Node<P>, application: &mut dyn Application) {
        self.report(node, application);
        (0..self.unanswered).for_each(|_| application.report(Report::Answer { value: None }));
    }
}

/// The service that connects the node to an [`Application`].
struct Driver<'a, P: Specified> {
    cluster: &'a Cluster,
    me: Pid,
    session: &'a Session,
    monitor: Option<Monitor<P>>,
    application: &'a mut dyn Application,
    /// It scans no stream: `outputs` follows all fields of the durable state.
    proposer: Proposer<P::Request, (), ()>,
    callers: Callers,
    outputs: Outputs,
    outcome: Outcome,
    /// After how many rounds the outputs were last compared.
    compared: Option<u64>,
    /// When the time of the node was 0, and its time at the start of this turn.
    start: Instant,
    woke_at: u64,
    /// Whether this turn has taken or completed a request, so that the next one must not wait.
    has_offered: bool,
    /// The time and the CPU time of its first round.
    begun: Option<(Duration, Option<Duration>)>,
    waits_for_room: bool,
    alarm: Option<Alarm>,
    impairment: Option<Impairment>,
    failure: Option<NetError>,
}

impl<P: Specified> App<P> for Driver<'_, P> {
    fn join(&mut self, _: InstanceId) -> Join<P> {
        Join::No
    }
    fn decided(&mut self, _: InstanceId, _: &P, _: Option<Pid>) {}
}

impl<P: Specified> Service<P> for Driver<'_, P> {
    fn begin(&mut self, _: &mut Node<P>) {
        if let Some(round) = self.outcome.recovered {
            self.tell(&Output::Record(Record::Recovered(round as usize)));
        }
    }

    fn turn(&mut self, node: &mut Node<P>, now: u64) -> bool {
        self.woke_at = now;
        if self.begun.is_none() && !node.is_gathering() {
            self.begun = Some((self.start.elapsed(), cpu_time()));
            self.tell(&Output::Entered { round: self.outcome.recovered.unwrap_or(0) });
        }

        while let Some((key, round)) = self.impairment.as_mut().and_then(|held| held.poll_sync(now))
        {
            node.handle_durable(now, key, round, &mut NoApp);
        }
        true
    }

    fn observe(&mut self, output: &Output) {
        match (output, &mut self.monitor) {
            (Output::Record(Record::Round(record)), Some(monitor)) => {
                watch(monitor, record, &mut |event| self.application.report(Report::Event(event)))
            }
            (Output::Alarm(alarm), _) => {
                self.alarm = Some(alarm.clone());
                self.tell(output);
            }
            _ => {}
        }
    }

    fn next_frame(&mut self, node: &mut Node<P>, frame: &mut Vec<u8>) -> Option<Pid> {
        match &mut self.impairment {
            Some(held) => {
                held.next_frame(self.woke_at, frame, &mut |frame| node.poll_transmit(frame))
            }
            None => node.poll_transmit(frame),
        }
    }

    fn delays_durable(&mut self, now: u64, key: InstanceId, round: u64) -> bool {
        self.impairment.as_mut().is_some_and(|held| held.delay_sync(now, key, round))
    }

    fn sync(&mut self, node: &mut Node<P>, now: u64) -> Result<bool, NetError> {
        Ok(self.proposer.handle_sent(node, now))
    }

    fn set_disk_full(&mut self, is_full: bool) {
        let on_news = &mut |event: &Event<'_>| self.application.report(Report::Event(event));
        report_disk(is_full, &mut self.waits_for_room, on_news);
    }

    fn refused(&mut self, refused: &Refused) {
        self.application.report(Report::Event(&Event::Refused(refused)));
        self.outcome.refused.push(refused.clone());
    }

    /// The state is durable only now, unless the disk is full or slowed.
    fn end_turn(&mut self, node: &mut Node<P>) -> bool {
        while let Some(notice) = node.poll_notice() {
            // `set_disk_full` has reported the disk.
            if !matches!(notice, Notice::DiskFull | Notice::DiskHasRoom) {
                self.application.report(Report::Notice(&notice));
            }
        }
        if self.compared != Some(self.rounds(node)) {
            self.report_outputs(node);
        }

        let now = self.start.elapsed();
        self.failure = self.check(node, now).err();
        if self.failure.is_some() {
            self.application.flush();
            return false;
        }
        if let Some(ending) = self.ending(node, now) {
            self.outcome.ending = ending;
            self.outcome.decided_after = now;
            // Like a real sync, a slowed one completes first, and its outputs are reported.
            return self.impairment.as_mut().is_some_and(Impairment::release_syncs);
        }

        self.has_offered = self.offer(node);
        self.application.flush();
        true
    }

    /// It has no minimum, so that short time-outs and injected delays are exact.
    fn sleep_for(&self, idle: Duration) -> Duration {
        if self.has_offered {
            return Duration::ZERO;
        }
        let time_limit = self.session.options.time_limit;
        let remaining = time_limit.map_or(idle, |limit| limit.saturating_sub(self.start.elapsed()));
        let held = self.impairment.as_ref().map_or(idle, |held| held.idle(self.woke_at));
        idle.min(LONGEST_SLEEP).min(remaining).min(held)
    }
}

impl<P: Specified> Driver<'_, P> {
    fn tell(&mut self, output: &Output) {
        self.application.report(Report::Event(&Event::Output(output)));
    }

    fn rounds(&self, node: &Node<P>) -> u64 {
        node.round(INSTANCE).or(self.compared).unwrap_or(0)
    }

    /// Fails if the process is excluded, or has heard no peer in time.
    fn check(&self, node: &Node<P>, now: Duration) -> Result<(), NetError> {
        let options = &self.session.options;
        if let Some(exclusion) = node.exclusion() {
            return Err(match &options.storage {
                Some(path) => {
                    NetError::File { path: path.clone(), error: std::io::Error::other(exclusion) }
                }
                None => self.cluster.problem(exclusion.to_string()),
            });
        }
        if self.cluster.n() > 1 && now >= options.wait && !node.has_company() {
            return Err(alone(self.cluster, self.me, options.wait));
        }
        Ok(())
    }

    fn report_outputs(&mut self, node: &mut Node<P>) {
        let rounds = self.rounds(node);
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
        node.extend_history_from_stream();
    }

    /// Reports and closes a request that was delivered. Returns whether there was one.
    fn report_read(&mut self, node: &Node<P>) -> bool {
        let Progress::Delivered { round } = self.proposer.progress(node, self.woke_at) else {
            return false;
        };
        self.proposer.close();
        self.application.report(Report::Read { round });
        true
    }

    /// Replaces a request that was read by the next one. Returns whether the loop must not wait.
    fn offer(&mut self, node: &mut Node<P>) -> bool {
        if node.operations().is_some() {
            self.callers.report(node, self.application);
            let has_taken = self.callers.take(node, self.application);
            return node.advance_calls(self.woke_at) || has_taken;
        }

        let was_read = self.report_read(node);
        if self.proposer.open().is_some() {
            return false;
        }
        let Some(datum) = self.application.request() else { return was_read };

        match P::Request::from_datum(&datum) {
            Some(request) => {
                let proposal = Proposal {
                    bytes: encoded(&request).len(),
                    request,
                    tag: (),
                    attempt: Attempt::First,
                    retries: Retries::Never,
                };
                self.proposer.propose(node, self.woke_at, proposal);
            }
            None => self.application.report(Report::Rejected),
        }
        true
    }

    fn ending(&self, node: &Node<P>, now: Duration) -> Option<Ending> {
        let Session { rounds, options, .. } = self.session;
        let is_durable = node.is_durable();
        let has_all_rounds = is_durable && rounds.is_some_and(|limit| self.rounds(node) >= limit);
        match node.status(INSTANCE) {
            Some(Status::Stopped) => Some(stopped(self.alarm.clone(), self.rounds(node))),
            Some(Status::Retired) if is_durable => Some(Ending::Retired),
            _ => (has_all_rounds || options.time_limit.is_some_and(|limit| now >= limit))
                .then_some(Ending::TimeLimit),
        }
    }

    fn finish(mut self, mut node: Node<P>, host: &Host) -> Result<Summary, NetError> {
        if let Some(failure) = self.failure.take() {
            return Err(failure);
        }
        self.outputs.distrust();
        self.report_outputs(&mut node);
        self.report_read(&node);
        self.callers.finish(&mut node, self.application);
        self.application.flush();

        let rounds = self.rounds(&node);
        let seen = self.monitor.iter().flat_map(Monitor::seen).cloned().collect();
        let mut outcome = Outcome { rounds, seen, ..self.outcome };
        outcome.count(host, node.counters());
        let ended = outcome.decided_after;
        let (begun, cpu) = self.begun.unwrap_or((ended, None));
        Ok(Summary {
            outcome,
            elapsed: ended.saturating_sub(begun),
            cpu: cpu_time().zip(cpu).map(|(now, begun)| now.saturating_sub(begun)),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::TransportKind;
    use heardof_algorithms::Raft;
    use heardof_node::proposer::MAX_UNANNOUNCED_BYTES;

    type Algorithm = Raft<String>;

    /// Makes its requests from the last to the first, and notes what becomes of them.
    #[derive(Default)]
    struct Client {
        requests: Vec<Datum>,
        answers: Vec<&'static str>,
        entries: usize,
    }

    impl Application for Client {
        fn request(&mut self) -> Option<Datum> {
            self.requests.pop()
        }

        fn report(&mut self, report: Report<'_>) {
            match report {
                Report::Read { .. } => self.answers.push("read"),
                Report::Rejected => self.answers.push("rejected"),
                Report::Output { index: Some(_), .. } => self.entries += 1,
                _ => {}
            }
        }
    }

    #[test]
    fn each_request_is_read_once_and_its_entry_survives_a_restart() {
        let directory = crate::disk::tests::folder("long-lived-requests");
        let addresses = crate::reserve_addresses(1).unwrap().leak();
        let cluster = Cluster::local("requests", TransportKind::Udp, addresses);
        let options = Options { storage: Some(directory.clone()), ..Options::new(0) };
        let settings = LongLived::of_typed(&Typed::of::<Algorithm>().unwrap());
        let mut session = Session::new(options, settings);
        session.rounds = Some(40);
        let run = |requests| {
            let mut client = Client { requests, ..Client::default() };
            let summary =
                run_long_lived::<Algorithm>(&cluster, Pid::new(0), (), &session, &mut client);
            (summary.unwrap().outcome, client)
        };

        let announced = "x".repeat(MAX_UNANNOUNCED_BYTES).to_datum();
        let (outcome, client) = run(vec![announced, Datum::Nat(7), "small".to_string().to_datum()]);
        assert_eq!((&client.answers[..], client.entries), (&["read", "rejected", "read"][..], 2));
        assert!(outcome.ending == Ending::TimeLimit && outcome.rounds >= 40, "{outcome:?}");

        let (outcome, client) = run(vec![]);
        assert!(outcome.recovered >= Some(40), "{outcome:?}");
        assert_eq!(client.entries, 2);
        std::fs::remove_dir_all(directory).unwrap();
    }
}

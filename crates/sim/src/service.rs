//! One process of a long-lived algorithm: the node that services run, and an application that
//! offers it requests.
//!
//! Example: the application offers `Add`, waits until the algorithm has read it, and later offers
//! `Remove`.

use crate::adversary::Liars;
use crate::caller::{Caller, Served};
use crate::chance::Chance;
use crate::faulty;
use crate::machine::{Member, config, node};
use crate::plan::Plan;
use crate::requests::Requests;
use crate::rotation::Rotation;
use crate::workload::Client;
use heardof_core::value::digest;
use heardof_core::{Datum, Pid, Process, Value};
use heardof_node::disk::Truncation;
use heardof_node::proposer::{Progress, Proposal, Proposer, Retries};
use heardof_node::storage::Entry;
use heardof_node::{
    App, Attempt, Config, Hosted, InstanceId, Join, LongLived, Node, RecoverError, Status,
};
use std::ops::Range;

/// The only instance of a long-lived algorithm.
const INSTANCE: InstanceId = 0;

/// The application.
struct Service<'a, P: Process> {
    input: &'a P::Input,
    parameters: &'a P::Parameters,
    settings: LongLived,
    source: Source<'a, P::Request>,
    proposer: Serials<P::Request>,
}

/// A proposer that knows a request by its serial number.
type Serials<R> = Proposer<R, u64, Datum>;

impl<P: Process> Service<'_, P> {
    /// The node of a log is guarded, so a peer that it refuses by mistake shows as a stall.
    fn node(&self, config: Config) -> Node<P> {
        let incarnation = config.seed;
        let mut node = node(config, Some(self.settings), Rotation::Nowhere);
        if let Source::Client(client, _) = self.source {
            node.guard(incarnation);
            node.guard_stream(client.agreed_field());
        }
        node
    }
}

/// Where the requests of a process come from.
pub(crate) enum Source<'a, R> {
    /// Bursts of random requests, whatever becomes of them.
    Random(Requests<'a, R>, Attempt),
    /// The client of a log, and the serial number of the request that the node got last.
    Client(&'a Client<'a>, Option<u64>),
    /// The clients of a `Linearizable` algorithm.
    Calls(Caller<'a, R>),
}

impl<'a, R: Clone> Source<'a, R> {
    pub(crate) fn random(plan: &Plan, k: usize, pool: &'a [R], attempt: Attempt) -> Self {
        Source::Random(Requests::new(plan, k, pool, plan.burst), attempt)
    }

    pub(crate) fn client(client: &'a Client<'a>) -> Self {
        Source::Client(client, None)
    }
}

/// In three instances of four the nodes defer syncs, as those of a runtime do.
pub(crate) fn with_random_syncs(settings: LongLived, plan: &Plan) -> LongLived {
    if Chance::of(plan.seed, 9104).below(4) == 0 {
        settings
    } else {
        settings.with_deferred_syncs()
    }
}

/// The correct process `k`.
pub(crate) fn member<'a, P: Process>(
    plan: &Plan,
    k: usize,
    input: &'a P::Input,
    parameters: &'a P::Parameters,
    settings: LongLived,
    source: Source<'a, P::Request>,
) -> Box<dyn Member + 'a> {
    let app = Service::<P> { input, parameters, settings, source, proposer: Proposer::default() };
    Box::new(Hosted { node: app.node(config(plan, k, 0)), app })
}

/// The processes of one instance, with these inputs. In one instance of three the nodes do not rest
/// between phases.
pub(crate) fn members<'a, P: Process>(
    plan: &Plan,
    inputs: &'a Vec<P::Input>,
    parameters: &'a P::Parameters,
    settings: LongLived,
    pool: &'a [P::Request],
    liars: &Liars,
    served: Option<&'a Served>,
) -> Vec<Box<dyn Member + 'a>> {
    let mut chance = Chance::of(plan.seed, 9102);
    let settings = if chance.below(3) == 0 { settings.without_rest() } else { settings };
    // A node skips fewer phases for a retried request.
    let attempt = *chance.of_these(&[Attempt::First, Attempt::Retry]);
    let settings = with_random_syncs(settings, plan);
    let member = |(k, input)| -> Box<dyn Member + 'a> {
        if liars.members.contains(&Pid::new(k)) {
            let inputs = std::slice::from_ref(inputs);
            let mut member = faulty::member::<P>(
                &config(plan, k, 0),
                &liars.behaviour(plan.seed),
                parameters,
                inputs,
                Some(settings),
                Rotation::Nowhere,
            );
            member.propose(0, INSTANCE);
            return Box::new(member);
        }
        let source = match served {
            Some(served) => Source::Calls(Caller::new(plan, k, pool, served)),
            None => Source::random(plan, k, pool, attempt),
        };
        member::<P>(plan, k, input, parameters, settings, source)
    };
    inputs.iter().enumerate().map(member).collect()
}

/// A simulated request is too small for an announcement.
fn proposal<R>(request: R, serial: u64, attempt: Attempt) -> Proposal<R, u64> {
    Proposal { request, tag: serial, bytes: 0, attempt, retries: Retries::Always }
}

/// Proposes and syncs at random, whatever becomes of the requests.
fn propose_randomly<P: Process>(
    proposer: &mut Serials<P::Request>,
    node: &mut Node<P>,
    now: u64,
    requests: &mut Requests<'_, P::Request>,
    attempt: Attempt,
) {
    if !node.is_durable() && requests.rarely() {
        node.request_sync();
    }

    // An unread request is mostly left alone, and sometimes replaced or withdrawn, as after a
    // deadline.
    if matches!(proposer.progress(node, now), Progress::Unread(_)) && !requests.rarely() {
        return;
    }
    match requests.poll() {
        Some(request) => proposer.propose(node, now, proposal(request, 0, attempt)),
        None => proposer.withdraw(node, now),
    }
}

/// Shows the client the durable log, and proposes its request until it is in the log.
fn serve_client<P: Process>(
    proposer: &mut Serials<P::Request>,
    node: &mut Node<P>,
    now: u64,
    client: &Client<'_>,
    last_serial: &mut Option<u64>,
) {
    let is_whole = node.status(INSTANCE) != Some(Status::Stopped);
    let Some(state) = node.state(INSTANCE).filter(|_| is_whole) else { return };
    let scanned = proposer.scan(node, |from, entries| {
        let new = client.entries_from(from, &|field, skip| state.heardof_output(field, skip));
        let length = from + new.len();
        new.into_iter().for_each(|entry| entries.push(entry));
        length
    });
    scanned.expect("a log that has shrunk counts as one without new entries");
    if proposer.has_durable() {
        client.report(&std::iter::from_fn(|| proposer.pop_durable()).collect::<Vec<_>>());
        node.extend_history_from_stream();
    }

    let unreported: Vec<Datum> = proposer.unreported().cloned().collect();
    match client.request(&unreported) {
        Some((serial, request)) => {
            let is_new = proposer.open() != Some(&serial);
            if (is_new || proposer.progress(node, now) == Progress::RetryDue)
                && let Some(request) = P::Request::from_datum(&request)
            {
                let is_first = last_serial.replace(serial) < Some(serial);
                let attempt = if is_first { Attempt::First } else { Attempt::Retry };
                proposer.propose(node, now, proposal(request, serial, attempt));
            }
        }
        None if matches!(proposer.progress(node, now), Progress::Unread(_)) => {
            proposer.withdraw(node, now);
            *last_serial = None;
        }
        None => {}
    }
    proposer.request_sync(node);
}

impl<P: Process> Member for Hosted<P, Service<'_, P>> {
    fn start(&mut self, now: u64) {
        let Hosted { node, app } = self;
        if node.status(INSTANCE).is_none() {
            let (input, parameters) = (app.input.clone(), app.parameters.clone());
            node.handle_propose(now, INSTANCE, parameters, input, app)
                .expect("the node has no instance yet");
        }
        self.request(now);
        self.node.handle_start(now, &mut self.app);
    }
    fn request(&mut self, now: u64) {
        let Hosted { node, app: Service { source, proposer, .. } } = self;
        match source {
            Source::Random(requests, attempt) => {
                propose_randomly(proposer, node, now, requests, *attempt)
            }
            Source::Calls(caller) => caller.turn(node, now),
            Source::Client(client, serial) => serve_client(proposer, node, now, client, serial),
        }
    }
    fn has_callers(&self) -> bool {
        matches!(self.app.source, Source::Calls(_))
    }
    fn propose(&mut self, _: u64, _: Range<InstanceId>) {}
    fn decided(&self) -> &[bool] {
        &[]
    }
    fn open(&self) -> usize {
        usize::from(self.node.status(INSTANCE) == Some(Status::Running))
    }
    fn recover(&mut self, key: InstanceId, entry: &Entry) -> Result<(), RecoverError> {
        self.node.recover(key, entry, &mut self.app)
    }
    fn forget(&mut self, config: Config) {
        self.node = self.app.node(config);
        self.app.proposer = Proposer::default();
        if let Source::Client(client, _) = self.app.source {
            client.rewind();
        }
    }
    fn truncation(&self) -> Truncation {
        Truncation::Refused
    }
    fn durable_state(&self) -> Option<u64> {
        let shows = self.open() > 0 && self.node.is_durable();
        self.node.state(INSTANCE).filter(|_| shows).map(digest)
    }
}

impl<P: Process> App<P> for Service<'_, P> {
    fn join(&mut self, _: InstanceId) -> Join<P> {
        Join::No
    }
    fn decided(&mut self, _: InstanceId, _: &P, _: Option<Pid>) {}
}

//! One process of a run: node, application, clock, disk.

use crate::clock::Clock;
use crate::disk::{Disk, Found, Written};
use crate::durability::Durability;
use crate::faults::Fired;
use crate::keys;
use crate::oracle::Recording;
use crate::plan::Plan;
use crate::requests::Requests;
use crate::rotation::Rotation;
use crate::task::Task;
use heardof_core::process::Process;
use heardof_core::trace::Record;
use heardof_core::{Pid, Set};
use heardof_node::disk::Truncation;
use heardof_node::faulty::Lie;
use heardof_node::storage::Entry;
use heardof_node::turn::{self, Durable};
use heardof_node::{
    Alarm, App, Config, Engine, Hosted, InstanceId, Join, LongLived, Node, Output, RecoverError,
    Status, Steady, Timing,
};
use std::ops::Range;

/// The fingerprint that all nodes of a run have.
pub(crate) const FINGERPRINT: u64 = 0x51;

/// A node with its application, whatever the algorithm.
pub(crate) trait Member: Engine {
    /// Starts the node, after any recovery.
    fn start(&mut self, now: u64) {
        self.handle_start(now);
    }
    /// Gives the application an opportunity to make requests.
    fn request(&mut self, now: u64);
    /// Whether it also needs that opportunity before each frame, as for a call during a pause.
    fn has_callers(&self) -> bool {
        false
    }
    /// Proposes those of these instances that are not decided here.
    fn propose(&mut self, now: u64, instances: Range<InstanceId>);
    /// For each instance whether it is decided here. A crash forgets it: what is durable is told
    /// again.
    fn decided(&self) -> &[bool];
    /// How many instances are still to run.
    fn open(&self) -> usize;
    /// See [`Node::recover`].
    fn recover(&mut self, instance: InstanceId, entry: &Entry) -> Result<(), RecoverError>;
    /// It is started anew, and knows nothing.
    fn forget(&mut self, config: Config);
    /// The digest of a long-lived instance's state, while the application may report its outputs.
    fn durable_state(&self) -> Option<u64> {
        None
    }
    /// Whether its log has a length mark, and is filled ahead.
    fn truncation(&self) -> Truncation {
        Truncation::Unnoticed
    }
    /// Whether an instance has halted without a decision.
    fn has_halted(&self, _: InstanceId) -> bool {
        false
    }
    /// How often it has told this lie.
    fn times(&self, _: Lie) -> u64 {
        0
    }
}

/// The application of one process: it joins what others have started, and knows what has been
/// decided.
#[derive(Debug)]
pub(crate) struct Inputs<'a, P: Process> {
    me: usize,
    task: &'a Task<P>,
    passes_on: bool,
    rotation: Rotation,
    decided: Vec<bool>,
    /// How many are not.
    open: usize,
    /// The instances that have ended without a decision.
    halted: Set<InstanceId>,
    requests: Requests<'a, P::Request>,
}

/// Process `k` of a run, which draws its requests from `pool`.
pub(crate) fn member<'a, P: Process>(
    plan: &Plan,
    task: &'a Task<P>,
    passes_on: bool,
    rotation: Rotation,
    pool: &'a [P::Request],
    k: usize,
) -> Box<dyn Member + 'a> {
    let node = node(Config { passes_on, ..config(plan, k, 0) }, None, rotation);
    let (open, requests) =
        (plan.slots as usize, Requests::new(plan, k, pool, plan.burst * plan.slots));
    Box::new(Hosted {
        node,
        app: Inputs {
            me: k,
            task,
            passes_on,
            rotation,
            decided: vec![false; open],
            open,
            halted: Set::new(),
            requests,
        },
    })
}

impl<P: Process> Member for Hosted<P, Inputs<'_, P>> {
    fn request(&mut self, _: u64) {
        let Hosted { node, app } = self;
        if app.requests.is_empty() {
            return;
        }
        for instance in 0..app.decided.len() as InstanceId {
            if node.status(instance) == Some(Status::Running)
                && let Some(request) = app.requests.poll()
            {
                // A request that finds the queue full is dropped, as if it had never been made.
                node.handle_request(instance, request);
            }
        }
    }
    fn propose(&mut self, now: u64, instances: Range<InstanceId>) {
        let Hosted { node, app } = self;
        for instance in instances {
            if !app.decided[instance as usize] && !app.halted.contains(&instance) {
                let (input, parameters) = (
                    app.task.inputs[instance as usize][app.me].clone(),
                    app.task.parameters.clone(),
                );
                // That it runs already is what one expects of an instance that was joined.
                let _ = node.handle_propose(now, instance, parameters, input, app);
            }
        }
    }
    fn decided(&self) -> &[bool] {
        &self.app.decided
    }
    fn open(&self) -> usize {
        self.app.open
    }
    fn has_halted(&self, instance: InstanceId) -> bool {
        self.app.halted.contains(&instance)
    }
    fn recover(&mut self, instance: InstanceId, entry: &Entry) -> Result<(), RecoverError> {
        self.node.recover(instance, entry, &mut self.app)
    }
    fn forget(&mut self, config: Config) {
        self.node =
            node(Config { passes_on: self.app.passes_on, ..config }, None, self.app.rotation);
        self.app.decided.fill(false);
        self.app.halted = Set::new();
        self.app.open = self.app.decided.len();
    }
}

impl<P: Process> App<P> for Inputs<'_, P> {
    fn join(&mut self, instance: InstanceId) -> Join<P> {
        match self.decided.get(instance as usize) {
            None => Join::No,
            Some(true) => Join::Finished,
            Some(false) if self.halted.contains(&instance) => Join::Finished,
            Some(false) => Join::Yes {
                parameters: self.task.parameters.clone(),
                input: self.task.inputs[instance as usize][self.me].clone(),
            },
        }
    }
    fn halted(&mut self, instance: InstanceId) {
        self.halted.insert(instance);
    }
    fn decided(&mut self, instance: InstanceId, outputs: &P, _: Option<Pid>) {
        self.open -= usize::from(!std::mem::replace(&mut self.decided[instance as usize], true));
        self.task.told.borrow_mut().push((instance, Pid::new(self.me), outputs.clone()));
    }
}

/// What a process is doing.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Life {
    /// It runs.
    Up,
    /// It has crashed and will come back.
    Down,
    /// It does not come back.
    Gone,
}

/// How far a process gets in the event in which it crashes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Crash {
    /// How many frames it still sends; `None`: it does not even tell what is to be written.
    pub frames: Option<u64>,
    /// When it comes back; `None`: never.
    pub back: Option<u64>,
}

/// One process.
pub(crate) struct Machine<'a> {
    /// Its node and application.
    pub member: Box<dyn Member + 'a>,
    /// Its clock.
    pub clock: Clock,
    steady: Steady,
    /// Its disk, if it has one.
    pub disk: Option<Disk>,
    /// Whether it runs.
    pub life: Life,
    /// How often it has crashed.
    pub crashes: u64,
    /// It crashes in its next event.
    pub crash: Option<Crash>,
    /// Slow: it does nothing before.
    pub busy: u64,
    /// The virtual time of the turn in which its timer fires.
    pub armed: u64,
    /// What it recorded, by instance.
    pub recordings: Vec<Recording>,
    /// What its application has seen, if the algorithm is long-lived.
    pub durability: Option<Durability>,
    /// The digest of the state that it has recovered, until the node records the recovery.
    recovered: Option<u64>,
    /// Whether its node has ever started.
    has_started: bool,
}

/// What came of coming back.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Back {
    /// It takes part.
    Here,
    /// It takes part and has forgotten something that the disk had promised to keep.
    Forgetful,
    /// It rightly refuses to.
    Refuses,
    /// Something that must not be.
    Wrong(String),
}

impl<'a> Machine<'a> {
    /// Process `k` of a run.
    pub(crate) fn new(
        plan: &Plan,
        member: Box<dyn Member + 'a>,
        k: usize,
        fired: &mut Fired,
    ) -> Machine<'a> {
        let truncation = member.truncation();
        Machine {
            member,
            clock: Clock::of(plan.seed, k, &plan.weather, plan.stormy, fired),
            steady: Steady::default(),
            disk: plan
                .durable
                .then(|| Disk::new(plan.seed, Pid::new(k), FINGERPRINT, truncation, &plan.weather)),
            life: Life::Up,
            crashes: 0,
            crash: None,
            busy: 0,
            armed: u64::MAX,
            recordings: vec![Recording::default(); plan.slots as usize],
            durability: None,
            recovered: None,
            has_started: false,
        }
    }

    /// Starts its node.
    pub(crate) fn start(&mut self, now: u64) {
        let now = self.time(now);
        self.member.start(now);
        self.has_started = true;
    }

    /// Gives its application an opportunity to make requests.
    pub(crate) fn request(&mut self, now: u64) {
        if self.has_started {
            let now = self.time(now);
            self.member.request(now);
        }
    }

    /// Whether it is up, and has an instance to run or is yet to start.
    pub(crate) fn is_running(&self) -> bool {
        self.life == Life::Up && (!self.has_started || self.member.open() > 0)
    }

    /// What the node takes for the time.
    pub(crate) fn time(&mut self, now: u64) -> u64 {
        self.steady.time(self.clock.shows(now))
    }

    /// When the node is to be woken, if it wants to be: at least a microsecond from now, for what
    /// is due now has been done, up to a bound for each event.
    pub(crate) fn wakes(&self, now: u64) -> Option<u64> {
        let wanted = self.member.poll_timer()?;
        Some(self.clock.reaches(now, self.steady.reading(wanted)).max(now + 1000))
    }

    /// Takes what the node has to tell: records are kept while `keeps`, what is to be durable goes
    /// to the disk, alarms come back. Whether there was anything.
    pub(crate) fn outputs(
        &mut self,
        keeps: bool,
        log: &mut impl FnMut(u64),
        mut alarm: impl FnMut(InstanceId, Alarm),
    ) -> bool {
        let mut told = false;
        while let Some((instance, output)) = self.member.poll_output() {
            told = true;
            match output {
                Output::Record(record) => {
                    if let Record::Round(round) = &record {
                        log(round.state);
                    }
                    if keeps {
                        self.record(instance, record);
                    }
                }
                Output::Alarm(what) => alarm(instance, what),
                output => {
                    if let Some((entry, waits)) = turn::entry_of(output) {
                        let disk = self.disk.as_mut().expect("a node that persists has a disk");
                        disk.put(instance, entry, waits);
                    }
                }
            }
        }
        if let Some(durability) = self.durability.as_mut().filter(|_| keeps) {
            durability.report(&mut self.recordings[0], || self.member.durable_state());
        }
        told
    }

    fn record(&mut self, instance: InstanceId, record: Record) {
        let (recording, resumes) =
            (&mut self.recordings[instance as usize], matches!(record, Record::Recovered(_)));
        recording.push(record);
        if let Some(durability) = self.durability.as_mut().filter(|_| resumes) {
            durability.recover(recording, self.recovered.take());
        }
    }

    /// The write under way ends; false: the disk failed, and the process has to stop.
    pub(crate) fn written(&mut self, now: u64, fired: &mut Fired) -> bool {
        let now = self.time(now);
        match self.disk.as_mut().expect("something was written").end(fired) {
            Written::Failed => false,
            Written::Durable(rounds) => {
                turn::confirm(&mut *self.member, Durable { now, rounds });
                true
            }
        }
    }

    /// It crashes.
    pub(crate) fn crash(&mut self, comes_back: bool, fired: &mut Fired) {
        self.life = if comes_back { Life::Down } else { Life::Gone };
        self.crashes += 1;
        self.armed = u64::MAX;
        if let Some(disk) = &mut self.disk {
            disk.crash(fired);
        }
    }

    /// It comes back, with what its disk has kept. `keeps`: whether anything is still recorded.
    pub(crate) fn come_back(
        &mut self,
        plan: &Plan,
        k: usize,
        keeps: bool,
        fired: &mut Fired,
    ) -> Back {
        let disk = self.disk.as_mut().expect("a process that restarts has a disk");
        let (entries, forgot) = match disk.restart(fired) {
            Found::Entries { entries, forgot } => (entries, forgot),
            Found::Refused { rightly: true, .. } => {
                self.life = Life::Gone;
                return Back::Refuses;
            }
            Found::Refused { why, rightly: false } => {
                return Back::Wrong(format!("recovery refused an undamaged log: {why}"));
            }
            Found::Wrong => {
                return Back::Wrong("the recovered log differs from what was written".into());
            }
        };
        self.life = Life::Up;
        self.member.forget(config(plan, k, self.crashes));
        self.steady = Steady::default();
        // What it recorded before it ever was durable is void.
        for (instance, recording) in
            self.recordings.iter_mut().enumerate().filter(|_| keeps && !forgot)
        {
            if !entries.contains_key(&(instance as u64)) {
                *recording = Recording::default();
                self.durability
                    .iter_mut()
                    .for_each(|durability| durability.recover(recording, None));
            }
        }
        for (instance, entry) in &entries {
            if let Err(error) = self.member.recover(*instance, entry) {
                return Back::Wrong(error.to_string());
            }
        }
        self.recovered = self.member.durable_state();
        if forgot { Back::Forgetful } else { Back::Here }
    }
}

/// A node with the key of its process.
pub(crate) fn node<P: Process>(
    config: Config,
    long_lived: Option<LongLived>,
    rotation: Rotation,
) -> Node<P> {
    let rotates = rotation.includes(&config);
    let keys = keys::of(Set::of([config.me]));
    let node = match long_lived {
        Some(settings) => Node::long_lived(config, settings),
        None => Node::new(config),
    };
    let mut node = node.expect("a plan has processes and a time-out");
    node.set_keys(keys);
    node.rotate_first_coordinator(rotates);
    node
}

/// The settings of the node of process `k`, after so many crashes.
pub(crate) fn config(plan: &Plan, k: usize, crashes: u64) -> Config {
    let timing = Timing { round_timeout: plan.timeout, grace: plan.grace, gather: 0 };
    Config {
        timing,
        seed: plan.seed ^ (k as u64) << 40 ^ crashes << 52,
        record: true,
        park: plan.durable,
        max_finished: plan.remembers as usize,
        ..Config::new("simulated", FINGERPRINT, Pid::new(k), plan.n)
    }
}

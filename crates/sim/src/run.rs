//! One run: real nodes, virtual time, one seed.
//!
//! First the plan's faults are injected. Then all faults end, except permanent crashes, and each
//! survivor proposes the instances that it has not heard of. The survivors then have to decide if
//! they can. A long-lived algorithm takes the course in `long_lived`.

mod drain;
mod long_lived;
mod progress;
mod schedule;
mod stall;

use crate::rotation::Rotation;
pub use crate::task::Task;
pub use progress::MAX_PROGRESS_MEMBERS;
pub(crate) use progress::{Defect, ProgressTest};

use crate::adversary::{Adversary, Liars};
use crate::agenda::Agenda;
use crate::chance::Chance;
use crate::coverage::Coverage;
use crate::faults::{FaultKind, Fired, MS, Window, windows};
use crate::faulty;
use crate::liveness::{endless, obliged};
use crate::machine::{Back, Crash, Life, Machine, Member, config, member};
use crate::network::Network;
use crate::oracle::{Case, Findings, Forged, Oracle, Recording};
use crate::plan::Plan;
use crate::told;
use heardof_core::history::Object;
use heardof_core::process::{Faults, Rounds};
use heardof_core::spec::Specified;
use heardof_core::{Pid, Process};
use heardof_node::faulty::Lie;
use heardof_node::{Alarm, Config, InstanceId, LongLived};
use schedule::starts;
use std::sync::Arc;

/// How long the survivors have to decide once everything is healed: so many round time-outs. A
/// time-out that has grown takes long to go back, and a coordinator that has crashed takes a phase.
const PATIENCE: u64 = 10_000;

/// How long they have when they need not.
const SHORT: u64 = 20;

/// A run ends after this many round time-outs without output from any node. A blocked process
/// repeats its request after at most 32 time-outs, or 40 with a slow clock.
const QUIET: u64 = 200;

/// The period with faults ends early after this many node events. A few long runs would otherwise
/// take a quarter of the total time, and find no bugs that others miss.
const LONG: u64 = 1000;
/// The same for each process, where there are many.
const LONG_FOR_EACH: u64 = 100;

/// A run of an algorithm without outputs to decide ends after this many node events.
const ENOUGH: u64 = 100;

/// The limit of node events after the faults end, if no process has to decide. Undecided processes
/// run rounds as fast as they hear each other.
const IDLE: u64 = 300;

/// How long a full disk is left alone before the next try, in nanoseconds.
const FULL: u64 = 10 * MS;

/// What came of a run.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// For each instance what the oracle says of it.
    pub findings: Vec<Findings>,
    /// The properties that the outputs reported to applications violate, each with its instance.
    pub told: Vec<(InstanceId, &'static str)>,
    /// The alarms of nodes, with process and instance.
    pub alarms: Vec<(Pid, InstanceId, Alarm)>,
    /// Incorrect recoveries: the process and a description.
    pub recoveries: Vec<(Pid, String)>,
    /// The first process that restarted without data that its disk had reported as durable.
    /// Recording stopped then.
    pub forgot: Option<Pid>,
    /// For each process, whether it survived; in the first instance, if the algorithm is
    /// long-lived.
    pub alive: Vec<bool>,
    /// Why the survivors need not decide, if so.
    pub excuse: Option<String>,
    /// What survivors have not decided. For a long-lived algorithm: the survivors whose rounds
    /// stopped although they cannot block.
    pub undecided: Vec<(Pid, InstanceId)>,
    /// How often each fault fired.
    pub fired: Fired,
    /// A digest of everything that happened, in its order.
    pub log: u64,
    /// Events of nodes.
    pub events: u64,
}

enum Event {
    Start,
    Frame(usize, Vec<u8>),
    Timer,
    /// The clock jumps: timers are due at another time.
    Jump,
    /// These instances, from the first one up to the second.
    Propose(u64, u64),
    /// A write ends, of a process that had crashed so often when it began.
    Written(u64),
    /// The application wakes up, and may make a request.
    WakeUp,
    Crash(Crash),
    Back,
}

/// How the nodes of a run are set up, besides its plan and task.
pub(crate) struct Setup<'a, P: Process> {
    /// See [`heardof_node::Config::passes_on`].
    pub(crate) passes_on: bool,
    pub(crate) rotation: Rotation,
    /// See [`promises_outputs`].
    pub(crate) promises_outputs: bool,
    /// The settings of the nodes, if the algorithm is long-lived.
    pub(crate) long_lived: Option<LongLived>,
    /// How many rounds the first instance of a long-lived algorithm runs under faults.
    pub(crate) rounds: usize,
    /// What requests are drawn from.
    pub(crate) requests: &'a [P::Request],
    pub(crate) liars: Liars,
    /// The object of a `Linearizable` algorithm.
    pub(crate) object: Option<Arc<Object>>,
}

/// Runs a plan, and examines each instance.
pub(crate) fn run<P: Specified>(
    plan: &Plan,
    task: &Task<P>,
    setup: &Setup<'_, P>,
    oracle: &Oracle<P>,
) -> (Outcome, Coverage) {
    let (mut coverage, parameters, faults) =
        (Coverage::default(), &task.parameters, P::faults(&task.parameters));
    let is_synchronous =
        matches!(faults, Faults::Byzantine { at_most: 1.. }) && plan.grace == plan.timeout;
    let is_timely = is_synchronous && plan.weather.kinds().next().is_none();
    let (outcome, lies) =
        run_members(plan, task, setup, &mut |instance, recordings, alive, forged| {
            let forged = &Forged {
                byzantine: oracle.byzantine(parameters, &forged.faulty, alive),
                is_timely,
                ..forged
            };
            let case = Case { inputs: &task.inputs[instance], parameters, recordings, forged };
            let (mut findings, covered) = oracle.examine(&case, alive);
            if findings.outside.is_empty() || setup.long_lived.is_some() || faults != Faults::Benign
            {
                coverage.add(&covered);
            }
            coverage.forged_delivered += forged.messages.len() as u64;
            // One instance of each run: it is executed once more.
            let whole = instance == 0 && findings.mismatch.is_none() && findings.outside.is_empty();
            findings.bound = whole.then(|| oracle.bound_of(&case));
            findings
        });
    coverage.add(&lies);
    coverage.faulty_runs = u64::from(!setup.liars.members.is_empty());
    let byzantine = oracle.byzantine(parameters, &setup.liars.members, &outcome.alive);
    let told =
        if outcome.forgot.is_none() { told::broken(task, oracle, &byzantine) } else { vec![] };
    (Outcome { told, ..outcome }, coverage)
}

/// Runs a plan as [`run`] does. Returns each process's recording of one instance, whether it
/// survived, and what was forged.
pub(crate) fn recordings<P: Specified>(
    plan: &Plan,
    task: &Task<P>,
    setup: &Setup<'_, P>,
    instance: usize,
) -> (Vec<Recording>, Vec<bool>, Forged) {
    let mut kept = Default::default();
    run_members(plan, task, setup, &mut |judged, recordings, alive, forged| {
        if judged == instance {
            kept = (recordings.to_vec(), alive.to_vec(), forged);
        }
        Findings::default()
    });
    kept
}

/// What the oracle says of an instance, of these recordings, survivors and lies.
type Judge<'a> = &'a mut dyn FnMut(usize, &[Recording], &[bool], Forged) -> Findings;

/// Returns the outcome, and how often each lie was told.
fn run_members<P: Specified>(
    plan: &Plan,
    task: &Task<P>,
    setup: &Setup<'_, P>,
    judge: Judge<'_>,
) -> (Outcome, Coverage) {
    if let Some(settings) = setup.long_lived {
        return long_lived::run(plan, task, setup, settings, judge);
    }
    let (liars, mut lies) = (&setup.liars, Coverage::default());
    let member = |k: usize| match liars.members.contains(&Pid::new(k)) {
        false => member(plan, task, setup.passes_on, setup.rotation, setup.requests, k),
        true => {
            let config = Config { passes_on: setup.passes_on, ..config(plan, k, 0) };
            Box::new(faulty::member::<P>(
                &config,
                &liars.behaviour(plan.seed),
                &task.parameters,
                &task.inputs,
                None,
                setup.rotation,
            ))
        }
    };
    let world = World::new(
        plan,
        (0..plan.n).map(member).collect(),
        Adversary::new::<P>(liars, plan.n, plan.seed),
    );
    let mut world = World { most_events: if endless::<P>() { ENOUGH } else { u64::MAX }, ..world };
    world.storm();
    world.calm(&|alive| {
        obliged::<P>(alive, &liars.members, &task.parameters, setup.promises_outputs)
    });
    if setup.promises_outputs && !liars.members.is_empty() {
        world.look_for_stalls(P::Rounds::len());
    }
    world.count_lies(&mut lies);
    (world.judge(judge), lies)
}

struct World<'a> {
    plan: &'a Plan,
    machines: Vec<Machine<'a>>,
    network: Network,
    adversary: Option<Adversary<'a>>,
    windows: Vec<Window>,
    /// Which instances begin together, from the first one up to the second, and when.
    starts: Vec<(u64, u64, u64)>,
    agenda: Agenda<Event>,
    /// The frame that is being sent.
    frame: Vec<u8>,
    /// The memory of frames that have arrived.
    spare: Vec<Vec<u8>>,
    slowness: Chance,
    disks: Chance,
    healed: bool,
    /// How many events of nodes there may be.
    most_events: u64,
    now: u64,
    /// When a node last had something to tell.
    news: u64,
    /// The processes and instances whose rounds have stopped in the calm, if that was examined.
    stalled: Vec<(usize, usize)>,
    outcome: Outcome,
}

impl<'a> World<'a> {
    fn new(
        plan: &'a Plan,
        members: Vec<Box<dyn Member + 'a>>,
        adversary: Option<Adversary<'a>>,
    ) -> World<'a> {
        let mut outcome = Outcome::default();
        let machine = |(k, member)| Machine::new(plan, member, k, &mut outcome.fired);
        let machines = members.into_iter().enumerate().map(machine).collect();
        let windows = windows(&plan.weather, plan.seed, plan.n, plan.stormy);
        let mut world = World {
            plan,
            machines,
            network: Network::new(plan.seed, plan.n, &plan.weather, &windows, plan.timeout),
            adversary,
            windows,
            starts: starts(plan),
            agenda: Agenda::new(plan.n, plan.turn),
            frame: vec![],
            spare: vec![],
            slowness: Chance::of(plan.seed, 6000),
            disks: Chance::of(plan.seed, 6001),
            healed: false,
            most_events: u64::MAX,
            now: 0,
            news: 0,
            stalled: vec![],
            outcome,
        };
        world.schedule();
        world
    }

    fn storm(&mut self) {
        let most = LONG.max(LONG_FOR_EACH * self.plan.n as u64);
        self.until(self.plan.stormy, &|world| world.outcome.events > most);
    }

    /// Ends all faults. Each process proposes the instances that it has not heard of, as a log that
    /// waits for them would.
    fn heal(&mut self) {
        // A paused process resumes only at the planned end of its pause, so silence before then
        // does not count.
        self.news = self.windows.drain(..).map(|window| window.until).fold(self.now, u64::max);
        self.network.heal();
        self.adversary.iter_mut().for_each(Adversary::heal);
        for p in 0..self.plan.n {
            let machine = &mut self.machines[p];
            (machine.busy, machine.crash) = (0, None);
            machine.clock.heal(self.now);
            machine.disk.iter_mut().for_each(|disk| disk.heal());
            self.agenda.put(self.now, p, Event::Propose(0, self.plan.slots));
        }
        self.healed = true;
    }

    /// Runs without faults until the survivors have decided. `obliged` says why they need not.
    fn calm(&mut self, obliged: &dyn Fn(&[bool]) -> Result<(), String>) {
        self.heal();
        let forgotten = (self.plan.remembers < self.plan.slots)
            .then(|| "the processes forget finished instances in this run".into());
        self.outcome.excuse = obliged(&self.alive()).err().or(forgotten);
        let patience = if self.outcome.excuse.is_none() { PATIENCE } else { SHORT };
        if self.outcome.excuse.is_some() {
            self.most_events = self.most_events.min(self.outcome.events + IDLE);
        }
        let end = self.now + patience * self.plan.timeout;
        let quiet = QUIET * self.plan.timeout;
        self.until(end, &|world| {
            world.now > world.news + quiet
                || world.machines.iter().all(|m| m.life == Life::Gone || m.member.open() == 0)
        });
        // A process that was to restart may have found its disk damaged.
        self.outcome.excuse = self.outcome.excuse.take().or_else(|| obliged(&self.alive()).err());
    }

    /// For each process, whether it is correct, and is up or will restart.
    fn alive(&self) -> Vec<bool> {
        self.machines
            .iter()
            .enumerate()
            .map(|(p, m)| m.life != Life::Gone && !self.is_faulty(p))
            .collect()
    }

    fn is_faulty(&self, p: usize) -> bool {
        self.adversary
            .as_ref()
            .is_some_and(|adversary| adversary.liars.members.contains(&Pid::new(p)))
    }

    fn count_lies(&self, coverage: &mut Coverage) {
        let Some(adversary) = &self.adversary else { return };
        adversary.count(coverage);
        for lie in Lie::OF_MEMBERS {
            coverage.count_lie(
                *lie,
                self.machines.iter().map(|machine| machine.member.times(*lie)).sum(),
            );
        }
    }

    /// Lets things happen, up to this time or until it is over.
    fn until(&mut self, end: u64, over: &dyn Fn(&Self) -> bool) {
        for turns in 0_usize.. {
            // Asked once for all processes, for it looks at all of them.
            if turns.is_multiple_of(self.plan.n)
                && (over(self) || self.outcome.events > self.most_events)
            {
                return;
            }
            let Some((at, p, mut events)) = self.agenda.take(end) else { break };
            self.now = at;
            self.turn(p, &mut events);
            self.agenda.give_back(events);
        }
        self.now = end;
    }

    /// A process handles what has come in; then it writes and sends.
    fn turn(&mut self, p: usize, events: &mut Vec<Event>) {
        events.retain(|event| is_expected(event, &self.machines[p], self.now, self.healed));
        if events.is_empty() {
            return;
        }
        self.log(p as u64 * (1 << 40) + events.len() as u64);
        self.log(self.now);
        self.outcome.events += events.len() as u64;
        let (waits, mut acts) = (self.waits(p), false);
        for event in events.drain(..) {
            match (self.machines[p].life, event) {
                (_, Event::Crash(_)) if self.is_faulty(p) => {}
                (Life::Up, Event::Crash(crash)) => self.machines[p].crash = Some(crash),
                (Life::Up, event) => match waits {
                    Some(until) => self.postpone(until, p, event),
                    None => acts |= self.handle(p, event),
                },
                (Life::Down, Event::Back) => self.come_back(p),
                // Retry the proposal until the process has restarted.
                (Life::Down, event @ Event::Propose(..)) => {
                    self.postpone(self.now + self.plan.timeout, p, event)
                }
                _ => {}
            }
        }
        if acts && self.machines[p].life == Life::Up {
            self.drain(p);
        }
    }

    fn postpone(&mut self, until: u64, p: usize, event: Event) {
        let is_timer = matches!(event, Event::Timer);
        let turn = self.agenda.put(until, p, event);
        if is_timer {
            self.machines[p].armed = turn;
        }
    }

    /// A process that is up handles an event; whether there may be something to write or to send.
    fn handle(&mut self, p: usize, event: Event) -> bool {
        let machine = &mut self.machines[p];
        let now = machine.time(self.now);
        let what = match event {
            Event::Start => {
                machine.start(self.now);
                1
            }
            Event::Frame(from, bytes) => {
                if machine.member.has_callers() {
                    machine.request(self.now);
                }
                machine.member.handle_frame(now, Pid::new(from), &bytes);
                let what = 2 + (from as u64) + (bytes.len() as u64) * 64;
                self.spare.push(bytes);
                what
            }
            Event::Timer | Event::Jump => {
                machine.armed = u64::MAX;
                machine.member.handle_timer(now);
                3
            }
            Event::Propose(first, end) => {
                machine.member.propose(now, first..end);
                4
            }
            Event::Written(_) if self.is_in(p, FaultKind::DiskFull) => {
                self.outcome.fired.count(FaultKind::DiskFull);
                self.machines[p].disk.iter_mut().for_each(|disk| disk.try_without_room());
                self.postpone(self.now + FULL, p, event);
                return false;
            }
            Event::Written(_) => {
                if !self.machines[p].written(self.now, &mut self.outcome.fired) {
                    // Nothing can be said of this file any more: the process stops itself, and is
                    // started again.
                    self.crash(p, Some(self.plan.timeout));
                }
                5
            }
            Event::WakeUp => 8,
            Event::Crash(_) | Event::Back => unreachable!("these are no events of a node"),
        };
        self.log(what);
        true
    }

    fn crash(&mut self, p: usize, back: Option<u64>) {
        self.machines[p].crash(back.is_some(), &mut self.outcome.fired);
        self.log(6 + (p as u64) * (1 << 40));
        match back {
            None => self.outcome.fired.count(FaultKind::Crash),
            Some(after) => {
                self.agenda.put(self.now + after, p, Event::Back);
            }
        }
    }

    fn come_back(&mut self, p: usize) {
        self.log(7 + (p as u64) * (1 << 40));
        let keeps = self.outcome.forgot.is_none();
        match self.machines[p].come_back(self.plan, p, keeps, &mut self.outcome.fired) {
            Back::Here => {}
            Back::Forgetful => {
                self.outcome.forgot.get_or_insert(Pid::new(p));
            }
            Back::Refuses => return,
            Back::Wrong(what) => {
                self.machines[p].life = Life::Gone;
                return self.outcome.recoveries.push((Pid::new(p), what));
            }
        }
        self.machines[p].start(self.now);
        self.drain(p);
    }

    /// Until when a process that is paused or busy leaves everything. A crash does not wait.
    fn waits(&mut self, p: usize) -> Option<u64> {
        if self.machines[p].life != Life::Up {
            return None;
        }
        if let Some(window) = self.windows.iter().find(|w| w.is_of(FaultKind::Pause, p, self.now)) {
            self.outcome.fired.count(FaultKind::Pause);
            return Some(window.until);
        }
        if self.machines[p].busy > self.now {
            return Some(self.machines[p].busy);
        }
        if self.is_in(p, FaultKind::Slow) {
            self.outcome.fired.count(FaultKind::Slow);
            self.machines[p].busy = self.now + self.slowness.below(self.plan.timeout.max(3 * MS));
        }
        None
    }

    /// Whether a process is in a window of this kind.
    fn is_in(&self, p: usize, kind: FaultKind) -> bool {
        self.windows.iter().any(|w| w.is_of(kind, p, self.now))
    }

    /// Hands up to so many frames to the network.
    fn send(&mut self, p: usize, mut left: u64) {
        let World { machines, network, adversary, agenda, frame, spare, now, outcome, .. } = self;
        while left > 0
            && let Some(to) = machines[p].member.poll_transmit(frame)
        {
            left -= 1;
            adversary.iter_mut().for_each(|adversary| adversary.intercept(Pid::new(p), to, frame));
            network.send(*now, p, to.index(), frame, &mut outcome.fired, |arrival, frame| {
                let mut bytes = spare.pop().unwrap_or_default();
                arrival.copy(frame, &mut bytes);
                agenda.put(arrival.at, to.index(), Event::Frame(p, bytes));
            });
        }
    }

    /// How long a write takes.
    fn latency(&mut self, p: usize) -> u64 {
        let slow = self.is_in(p, FaultKind::SlowDisk);
        if slow {
            self.outcome.fired.count(FaultKind::SlowDisk);
        }
        self.disks.between(MS / 20, if slow { 10 * self.plan.timeout } else { MS })
    }

    fn log(&mut self, what: u64) {
        self.outcome.log = mixed(self.outcome.log, what);
    }

    fn judge(mut self, judge: Judge<'_>) -> Outcome {
        if let Some(p) = self.outcome.forgot {
            self.outcome.excuse =
                Some(format!("the disk of {p} lost data that it had reported as durable"));
        }
        self.outcome.alive = self.alive();
        for instance in 0..self.plan.slots as usize {
            let recordings: Vec<Recording> = self
                .machines
                .iter_mut()
                .map(|m| std::mem::take(&mut m.recordings[instance]))
                .collect();
            let forged = self
                .adversary
                .as_ref()
                .map(|adversary| adversary.forged(instance as u64, &recordings));
            self.outcome.findings.push(judge(
                instance,
                &recordings,
                &self.outcome.alive,
                forged.unwrap_or_default(),
            ));
        }
        for (p, machine) in self.machines.iter().enumerate() {
            let open = machine
                .member
                .decided()
                .iter()
                .enumerate()
                .filter(|(_, decided)| machine.life != Life::Gone && !**decided);
            let open = open.filter(|(instance, _)| {
                self.stalled.is_empty() || self.stalled.contains(&(p, *instance))
            });
            self.outcome.undecided.extend(open.map(|(instance, _)| (Pid::new(p), instance as u64)));
            let violation = machine.durability.as_ref().and_then(|durability| durability.violation);
            self.outcome
                .recoveries
                .extend(violation.map(|violation| (Pid::new(p), violation.to_string())));
        }
        self.outcome
    }
}

/// Whether something still happens to a process when its time has come.
fn is_expected(event: &Event, machine: &Machine<'_>, now: u64, healed: bool) -> bool {
    match (machine.life, event) {
        (Life::Gone, _) | (Life::Up, Event::Back) => false,
        (Life::Up, Event::Timer) => machine.armed == now,
        (Life::Up, Event::Written(life)) => *life == machine.crashes,
        // Ignore a crash that was scheduled in the last turn before the faults ended.
        (Life::Up, Event::Crash(_)) => !healed,
        (Life::Up, _) | (Life::Down, Event::Back) => true,
        (Life::Down, event) => healed && matches!(event, Event::Propose(..)),
    }
}

/// A digest with one thing more.
fn mixed(digest: u64, what: u64) -> u64 {
    (digest ^ what).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(23)
}

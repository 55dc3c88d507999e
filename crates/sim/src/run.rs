//! One run: real nodes, virtual time, one seed.
//!
//! First the plan's faults are injected. Then all faults end, except permanent crashes, and each survivor proposes the instances that it
//! has not heard of. The survivors then have to decide if they can.

pub use crate::task::Task;

use crate::agenda::Agenda;
use crate::chance::Chance;
use crate::faults::{FaultKind, Fired, MS, Window, windows};
use crate::liveness::{endless, obliged};
use crate::machine::{Back, Crash, Life, Machine, Member, member};
use crate::network::Network;
use crate::oracle::{Findings, Oracle, Recording};
use crate::plan::Plan;
use crate::told;
use heardof_core::Pid;
use heardof_core::spec::Specified;
use heardof_node::{Alarm, InstanceId};
use std::cell::RefCell;

/// How long the survivors have to decide once everything is healed: so many round time-outs. A time-out that has grown takes long to go
/// back, and a coordinator that has crashed takes a phase.
const PATIENCE: u64 = 10_000;

/// How long they have when they need not.
const SHORT: u64 = 20;

/// What a few rounds take where nothing goes wrong, in nanoseconds.
const FEW_ROUNDS: u64 = 10 * MS;
/// A run ends after this many round time-outs without output from any node. A blocked process repeats its request after at most 32
/// time-outs, or 40 with a slow clock.
const QUIET: u64 = 200;

/// The period with faults ends early after this many node events. A few long runs would otherwise take a quarter of the total time, and
/// find no bugs that others miss.
const LONG: u64 = 1000;
/// The same for each process, where there are many.
const LONG_FOR_EACH: u64 = 100;

/// A run of an endless algorithm ends after this many node events.
const ENOUGH: u64 = 100;

/// The limit of node events after the faults end, if no process has to decide. Undecided processes run rounds as fast as they hear each
/// other.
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
    /// The first process that restarted without data that its disk had reported as durable. Recording stopped then.
    pub forgot: Option<Pid>,
    /// For each process, whether it survived.
    pub alive: Vec<bool>,
    /// Why the survivors need not decide, if so.
    pub excuse: Option<String>,
    /// What survivors have not decided.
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
    Crash(Crash),
    Back,
}

/// Runs a plan.
pub fn run<P: Specified>(plan: &Plan, task: &Task<P>, oracle: &Oracle<P>) -> Outcome {
    run_with(plan, task, true, oracle)
}

/// `passes_on` is that of [`heardof_node::Config`].
pub(crate) fn run_with<P: Specified>(plan: &Plan, task: &Task<P>, passes_on: bool, oracle: &Oracle<P>) -> Outcome {
    let members = (0..plan.n).map(|k| member(plan, task, passes_on, k)).collect();
    let judge = |instance: usize, recordings: &[Recording], alive: &[bool]| {
        let mut findings = oracle.judge(&task.inputs[instance], &task.parameters, recordings, alive);
        // One instance of each run: it is executed once more.
        let whole = instance == 0 && findings.mismatch.is_none() && findings.outside.is_empty();
        findings.bound = whole.then(|| oracle.bound(&task.inputs[instance], &task.parameters, recordings));
        findings
    };
    let outcome = run_members(plan, members, endless::<P>(), &|alive| obliged::<P>(alive, &task.parameters), &judge);
    let told = if outcome.forgot.is_none() { told::broken(task, oracle) } else { vec![] };
    Outcome { told, ..outcome }
}

/// Runs a plan. Returns each process's recording of one instance, and whether it survived.
pub fn recordings<P: Specified>(plan: &Plan, task: &Task<P>, instance: usize) -> (Vec<Recording>, Vec<bool>) {
    recordings_with(plan, task, true, instance)
}

pub(crate) fn recordings_with<P: Specified>(plan: &Plan, task: &Task<P>, passes_on: bool, instance: usize) -> (Vec<Recording>, Vec<bool>) {
    let members = (0..plan.n).map(|k| member(plan, task, passes_on, k)).collect();
    let kept = RefCell::new(vec![]);
    let keep = |judged: usize, recordings: &[Recording], _: &[bool]| {
        if judged == instance {
            kept.replace(recordings.to_vec());
        }
        Findings::default()
    };
    let outcome = run_members(plan, members, endless::<P>(), &|alive| obliged::<P>(alive, &task.parameters), &keep);
    (kept.into_inner(), outcome.alive)
}

/// What the oracle says of an instance, of these recordings and survivors.
type Judge<'a> = &'a dyn Fn(usize, &[Recording], &[bool]) -> Findings;

/// The same for any algorithm, which may be `endless`. `obliged` says why these survivors need not decide.
fn run_members(
    plan: &Plan,
    members: Vec<Box<dyn Member + '_>>,
    endless: bool,
    obliged: &dyn Fn(&[bool]) -> Result<(), String>,
    judge: Judge<'_>,
) -> Outcome {
    let mut world = World { most_events: if endless { ENOUGH } else { u64::MAX }, ..World::new(plan, members) };
    world.storm();
    world.calm(obliged);
    world.judge(judge)
}

struct World<'a> {
    plan: &'a Plan,
    machines: Vec<Machine<'a>>,
    network: Network,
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
    outcome: Outcome,
}

impl<'a> World<'a> {
    fn new(plan: &'a Plan, members: Vec<Box<dyn Member + 'a>>) -> World<'a> {
        let mut outcome = Outcome::default();
        let machine = |(k, member)| Machine::new(plan, member, k, &mut outcome.fired);
        let machines = members.into_iter().enumerate().map(machine).collect();
        let windows = windows(&plan.weather, plan.seed, plan.n, plan.stormy);
        let mut world = World {
            plan,
            machines,
            network: Network::new(plan.seed, plan.n, &plan.weather, &windows, plan.timeout),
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
            outcome,
        };
        world.schedule();
        world
    }

    /// Everything that will happen whatever the nodes do.
    fn schedule(&mut self) {
        let plan = self.plan;
        for p in 0..plan.n {
            self.agenda.put(0, p, Event::Start);
            for at in self.machines[p].clock.jumps() {
                self.agenda.put(at, p, Event::Jump);
            }
            let mut chance = Chance::of(plan.seed, 7000 + p as u64);
            if chance.permille(plan.weather.share(FaultKind::Crash)) {
                let (at, frames) = (self.moment(&mut chance, p), how_far(&mut chance));
                self.agenda.put(at, p, Event::Crash(Crash { frames, back: None }));
            }
        }
        if plan.durable {
            self.schedule_restarts();
        }
        let mut chance = Chance::of(plan.seed, 8000);
        for (first, end, at) in self.starts.clone() {
            let one = chance.below(plan.n as u64) as usize;
            for p in (0..plan.n).filter(|p| plan.hostile || *p == one) {
                self.agenda.put(at + chance.below(2 * plan.timeout), p, Event::Propose(first, end));
            }
        }
    }

    /// Crashes of which processes come back.
    fn schedule_restarts(&mut self) {
        let plan = self.plan;
        let crash = |world: &mut Self, kind: FaultKind, chance: &mut Chance, p: usize, at: u64, away: u64| {
            world.outcome.fired.count(kind);
            let (frames, back) = (how_far(chance), Some(1 + chance.below(away)));
            world.agenda.put(at, p, Event::Crash(Crash { frames, back }));
        };
        for p in 0..plan.n {
            let mut chance = Chance::of(plan.seed, 7500 + p as u64);
            while chance.permille(plan.weather.share(FaultKind::Restart)) {
                let at = self.moment(&mut chance, p);
                crash(self, FaultKind::Restart, &mut chance, p, at, 10 * plan.timeout);
            }
        }
        let mut chance = Chance::of(plan.seed, 7900);
        if chance.permille(plan.weather.share(FaultKind::Blackout)) {
            let at = self.moment(&mut chance, 0);
            (0..plan.n).for_each(|p| crash(self, FaultKind::Blackout, &mut chance, p, at, 4 * plan.timeout));
        }
        let storms: Vec<Window> = self.windows.iter().filter(|w| w.kind == FaultKind::RestartStorm).cloned().collect();
        for storm in storms {
            let mut at = storm.from;
            while at < storm.until {
                crash(self, FaultKind::RestartStorm, &mut chance, storm.pair[0], at, plan.timeout);
                at += chance.between(plan.timeout, 4 * plan.timeout);
            }
        }
    }

    /// When a process crashes: at any time, or while something else is wrong with it, or while an instance has just begun. Trouble seldom
    /// comes alone, and the crash of a process that has nothing to do shows nothing.
    fn moment(&self, chance: &mut Chance, p: usize) -> u64 {
        let wrong: Vec<&Window> = self.windows.iter().filter(|w| w.pair[0] == p).collect();
        match chance.below(3) {
            0 if !wrong.is_empty() => {
                let window = chance.of_these(&wrong);
                chance.between(window.from, window.until)
            }
            1 if !self.starts.is_empty() => (chance.of_these(&self.starts).2 + chance.below(FEW_ROUNDS)).min(self.plan.stormy - 1),
            _ => chance.below(self.plan.stormy),
        }
    }

    fn storm(&mut self) {
        let most = LONG.max(LONG_FOR_EACH * self.plan.n as u64);
        self.until(self.plan.stormy, &|world| world.outcome.events > most);
    }

    /// Ends all faults. Each process proposes the instances that it has not heard of, as a log that waits for them would.
    fn calm(&mut self, obliged: &dyn Fn(&[bool]) -> Result<(), String>) {
        // A paused process resumes only at the planned end of its pause, so silence before then does not count.
        self.news = self.windows.drain(..).map(|window| window.until).fold(self.now, u64::max);
        self.network.heal();
        for p in 0..self.plan.n {
            let machine = &mut self.machines[p];
            (machine.busy, machine.crash) = (0, None);
            machine.clock.heal(self.now);
            machine.disk.iter_mut().for_each(|disk| disk.heal());
            self.agenda.put(self.now, p, Event::Propose(0, self.plan.slots));
        }
        self.healed = true;
        let forgotten = (self.plan.remembers < self.plan.slots).then(|| "the processes forget finished instances in this run".into());
        self.outcome.excuse = obliged(&self.alive()).err().or(forgotten);
        let patience = if self.outcome.excuse.is_none() { PATIENCE } else { SHORT };
        if self.outcome.excuse.is_some() {
            self.most_events = self.most_events.min(self.outcome.events + IDLE);
        }
        let end = self.now + patience * self.plan.timeout;
        let quiet = QUIET * self.plan.timeout;
        self.until(end, &|world| {
            world.now > world.news + quiet || world.machines.iter().all(|m| m.life == Life::Gone || m.member.open() == 0)
        });
        // A process that was to restart may have found its disk damaged.
        self.outcome.excuse = self.outcome.excuse.take().or_else(|| obliged(&self.alive()).err());
    }

    /// For each process, whether it is up or will restart.
    fn alive(&self) -> Vec<bool> {
        self.machines.iter().map(|m| m.life != Life::Gone).collect()
    }

    /// Lets things happen, up to this time or until it is over.
    fn until(&mut self, end: u64, over: &dyn Fn(&Self) -> bool) {
        for turns in 0_usize.. {
            // Asked once for all processes, for it looks at all of them.
            if turns.is_multiple_of(self.plan.n) && (over(self) || self.outcome.events > self.most_events) {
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
                (Life::Up, Event::Crash(crash)) => self.machines[p].crash = Some(crash),
                (Life::Up, event) => match waits {
                    Some(until) => self.postpone(until, p, event),
                    None => acts |= self.handle(p, event),
                },
                (Life::Down, Event::Back) => self.come_back(p),
                // Retry the proposal until the process has restarted.
                (Life::Down, event @ Event::Propose(..)) => self.postpone(self.now + self.plan.timeout, p, event),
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
                machine.member.handle_start(now);
                1
            }
            Event::Frame(from, bytes) => {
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
                self.postpone(self.now + FULL, p, event);
                return false;
            }
            Event::Written(_) => {
                if !self.machines[p].written(self.now, &mut self.outcome.fired) {
                    // Nothing can be said of this file any more: the process stops itself, and is started again.
                    self.crash(p, Some(self.plan.timeout));
                }
                5
            }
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
        let machine = &mut self.machines[p];
        let now = machine.time(self.now);
        machine.member.handle_start(now);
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

    /// Takes a node's outputs, frames and timer. A pending crash takes effect during these steps.
    fn drain(&mut self, p: usize) {
        let crash = self.machines[p].crash.take();
        if let Some(Crash { frames: None, back: back @ Some(_) }) = crash {
            return self.crash(p, back);
        }
        let (mut digest, keeps) = (self.outcome.log, self.outcome.forgot.is_none());
        let alarms = &mut self.outcome.alarms;
        let alarm = |instance, alarm| alarms.push((Pid::new(p), instance, alarm));
        if self.machines[p].outputs(keeps, &mut |what| digest = mixed(digest, what), alarm) {
            self.news = self.news.max(self.now);
        }
        self.outcome.log = digest;
        // A process that never restarts is judged by its full recording: its application may have received a decision in this event.
        if let Some(Crash { frames: None, back }) = crash {
            return self.crash(p, back);
        }
        if self.machines[p].disk.as_mut().is_some_and(|disk| disk.begin()) {
            let at = self.now + self.latency(p);
            self.agenda.put(at, p, Event::Written(self.machines[p].crashes));
        }
        self.send(p, crash.and_then(|crash| crash.frames).unwrap_or(u64::MAX));
        if let Some(Crash { back, .. }) = crash {
            return self.crash(p, back);
        }
        let machine = &mut self.machines[p];
        if let Some(at) = machine.wakes(self.now)
            && at < machine.armed
        {
            machine.armed = self.agenda.put(at, p, Event::Timer);
        }
    }

    /// Hands up to so many frames to the network.
    fn send(&mut self, p: usize, mut left: u64) {
        let World { machines, network, agenda, frame, spare, now, outcome, .. } = self;
        while left > 0
            && let Some(to) = machines[p].member.poll_transmit(frame)
        {
            left -= 1;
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
            self.outcome.excuse = Some(format!("the disk of {p} lost data that it had reported as durable"));
        }
        self.outcome.alive = self.alive();
        for instance in 0..self.plan.slots as usize {
            let recordings: Vec<Recording> = self.machines.iter_mut().map(|m| std::mem::take(&mut m.recordings[instance])).collect();
            self.outcome.findings.push(judge(instance, &recordings, &self.outcome.alive));
        }
        for (p, machine) in self.machines.iter().enumerate() {
            let open = machine.member.decided().iter().enumerate().filter(|(_, decided)| machine.life != Life::Gone && !**decided);
            self.outcome.undecided.extend(open.map(|(instance, _)| (Pid::new(p), instance as u64)));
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

/// Which instances begin together, and when.
fn starts(plan: &Plan) -> Vec<(u64, u64, u64)> {
    let (mut chance, mut first, mut starts) = (Chance::of(plan.seed, 8001), 0, vec![]);
    while first < plan.slots {
        let end = (first + chance.between(1, plan.burst + 1)).min(plan.slots);
        starts.push((first, end, chance.below(plan.stormy)));
        first = end;
    }
    starts
}

/// How far a process gets in the event in which it crashes.
fn how_far(chance: &mut Chance) -> Option<u64> {
    if chance.permille(300) { None } else { Some(chance.below(4)) }
}

/// A digest with one thing more.
fn mixed(digest: u64, what: u64) -> u64 {
    (digest ^ what).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(23)
}

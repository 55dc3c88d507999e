//! The course of a run of a long-lived algorithm. Each instance has its own nodes, and goes through
//! periods with faults until a process has executed the planned rounds.
//!
//! Only the first instance is long, and ends with a few phases without faults. The others are
//! short, because many bugs need a certain order of events soon after the start. For example, a
//! replica of a set that adds an element only once has one chance per instance.

use super::{Event, Judge, Outcome, QUIET, Setup, World, mixed};
use crate::adversary::Adversary;
use crate::caller::Served;
use crate::chance::Chance;
use crate::coverage::Coverage;
use crate::durability::Durability;
use crate::faults::{FaultKind, FaultPlan, MS, Window, windows};
use crate::machine::Life;
use crate::oracle::may_block;
use crate::plan::Plan;
use crate::service;
use crate::task::Task;
use heardof_core::process::{Faults, Rounds};
use heardof_core::{Pid, Process};
use heardof_node::detector::{MAX_ROUND_TRIP, MAX_TURN, TURNS_PER_ROUND};
use heardof_node::{InstanceId, LongLived};

/// The phases of a short instance.
const SHORT_PHASES: usize = 12;

/// In a plan with loss, one instance in this many has the other faults too.
const ALL_FAULTS_EVERY: usize = 5;

/// A stale answer needs a process that gets old messages late, while the others make progress. So
/// one instance in this many of a `Linearizable` algorithm has only these faults.
const LAG_EVERY: usize = 3;
const LAGS: [FaultKind; 3] = [FaultKind::Pause, FaultKind::Reorder, FaultKind::Delay];

/// The limit of such an instance, for an algorithm whose rounds do not wait.
const MAX_ROUNDS_WITH_PAUSE: usize = 100;

/// The faults end early if no process advances in this many consecutive periods.
const STALLED_PERIODS: u64 = 8;

/// How often in a period each application wakes up to make a request, besides at the events of its
/// node.
const WAKE_UPS: u64 = 4;

/// After the faults, no process runs more than this many phases while the others catch up.
const CALM_PHASES: usize = 3;

/// No majority waits longer for a dead process whose last round trips were long.
const LONGEST_DETECTION: u64 = 4 * MAX_ROUND_TRIP;

/// No round waits longer for a majority, even at a follower with a slow clock.
const LONGEST_ROUND: u64 = 4 * TURNS_PER_ROUND * MAX_TURN;

pub(super) fn run<P: Process>(
    plan: &Plan,
    task: &Task<P>,
    setup: &Setup<'_, P>,
    settings: LongLived,
    judge: Judge<'_>,
) -> (Outcome, Coverage) {
    let (phase, mut outcome, mut coverage) =
        (P::Rounds::len(), Outcome::default(), Coverage::default());
    for (instance, inputs) in task.inputs.iter().enumerate() {
        let plan = Plan {
            seed: Chance::of(plan.seed, 30_000 + instance as u64).bits(),
            slots: 1,
            ..plan.clone()
        };
        let lags = setup.object.is_some()
            && instance % LAG_EVERY == 1
            && LAGS.iter().any(|kind| plan.weather.share(*kind) > 0);
        let plan = match instance {
            _ if lags => with_lags_only(plan),
            _ if instance.is_multiple_of(ALL_FAULTS_EVERY) => plan,
            _ => with_loss_only(plan),
        };
        let served = setup.object.clone().map(Served::new);
        let members = service::members::<P>(
            &plan,
            inputs,
            &task.parameters,
            settings,
            setup.requests,
            &setup.liars,
            served.as_ref(),
        );
        let mut world =
            World::new(&plan, members, Adversary::new::<P>(&setup.liars, plan.n, plan.seed));
        world
            .machines
            .iter_mut()
            .for_each(|machine| machine.durability = Some(Durability::default()));
        if lags {
            world.serve_with_pause();
        } else if instance > 0 {
            world.serve(setup.rounds.min(SHORT_PHASES * phase));
        } else {
            world.serve(setup.rounds);
            world.resume(
                CALM_PHASES * phase,
                (0..phase).any(may_block::<P>),
                P::faults(&task.parameters),
            );
        }
        world.count_lies(&mut coverage);
        let judged = world
            .judge(&mut |_, recordings, alive, forged| judge(instance, recordings, alive, forged));

        let is_assumed =
            judged.forgot.is_none() && judged.findings.iter().all(|it| it.outside.is_empty());
        if let Some(Served { object, history, .. }) = served.as_ref().filter(|_| is_assumed) {
            coverage.count_history(instance, history.borrow().judge(object));
        }
        outcome.append(instance as InstanceId, judged);
    }
    (outcome, coverage)
}

/// The plan with loss as its only fault, if it has loss, and with rounds that wait for every
/// message that is not lost. The other faults test the node, but mostly give the algorithm empty
/// mailboxes. Independent losses give it the most varied heard-of sets.
fn with_loss_only(plan: Plan) -> Plan {
    let (loss, timeout) = (plan.weather.share(FaultKind::Loss), plan.timeout.max(10 * MS));
    if loss == 0 {
        return plan;
    }
    Plan {
        weather: FaultPlan::default().with(FaultKind::Loss, loss),
        durable: false,
        timeout,
        grace: timeout,
        turn: timeout / 4,
        ..plan
    }
}

fn with_lags_only(plan: Plan) -> Plan {
    let keep = |weather: FaultPlan, kind| weather.with(kind, plan.weather.share(kind));
    let weather = LAGS.into_iter().fold(FaultPlan::default(), keep);
    let timeout = plan.timeout.max(10 * MS);
    Plan { weather, durable: false, timeout, grace: timeout, turn: timeout / 6, ..plan }
}

impl Outcome {
    /// Adds the outcome of an instance that ran on nodes of its own.
    pub(super) fn append(&mut self, instance: InstanceId, other: Outcome) {
        if instance == 0 {
            self.alive = other.alive;
        }
        self.findings.extend(other.findings);
        self.alarms.extend(other.alarms.into_iter().map(|(p, _, alarm)| (p, instance, alarm)));
        self.recoveries.extend(
            other
                .recoveries
                .into_iter()
                .map(|(p, what)| (p, format!("in instance {instance}, {what}"))),
        );
        self.undecided.extend(other.undecided.into_iter().map(|(p, _)| (p, instance)));
        self.forgot = self.forgot.or(other.forgot);
        self.fired.add(&other.fired);
        self.log = mixed(self.log, other.log);
        self.events += other.events;
    }
}

impl World<'_> {
    /// Runs under faults until a process has executed `rounds` rounds.
    pub(super) fn serve(&mut self, rounds: usize) {
        let (mut period, mut stalled) = (0, 0);
        while stalled < STALLED_PERIODS && !self.is_over(rounds) {
            let before = self.furthest();
            self.begin_period(period);
            period += 1;
            self.until(period * self.plan.stormy, &|world| world.is_over(rounds));
            stalled = if self.furthest() > before { 0 } else { stalled + 1 };
        }
    }

    /// Runs for a few time-outs. If the plan has pauses, there is one that the run outlasts.
    fn serve_with_pause(&mut self) {
        let Plan { seed, n, timeout, .. } = *self.plan;
        let mut chance = Chance::of(seed, 9106);
        let from = chance.between(timeout, 3 * timeout);
        let until = from + chance.between(4 * timeout, 8 * timeout);
        let paused = chance.below(n as u64) as usize;

        self.begin_period(0);
        self.windows.clear();
        if self.plan.weather.share(FaultKind::Pause) > 0 {
            let part = vec![false; n];
            self.windows.push(Window {
                kind: FaultKind::Pause,
                from,
                until,
                pair: [paused; 2],
                part,
            });
        }
        self.until(until + 2 * timeout, &|world| world.is_over(MAX_ROUNDS_WITH_PAUSE));
    }

    /// Ends the faults, and runs `rounds` more rounds. Unless the algorithm `may_block`, it is a
    /// failure if the rounds stop before that.
    fn resume(&mut self, rounds: usize, may_block: bool, faults: Faults) {
        self.heal();
        self.news = self.news.max(self.now);
        let (last, quiet) = (self.furthest() + rounds, QUIET * self.plan.timeout);
        while !self.is_over(last) && self.now <= self.news + quiet {
            self.until(self.news + quiet + 1, &|world| world.is_over(last));
        }
        let absent = self.alive().iter().filter(|alive| !**alive).count();
        // With Byzantine faults a round waits for all but f processes.
        let are_too_few = matches!(faults, Faults::Byzantine { at_most: f @ 1.. } if absent > f);
        if !self.is_over(last) && !may_block && !are_too_few && !self.advances_late(last) {
            let running = Pid::all(self.plan.n).filter(|p| self.machines[p.index()].is_running());
            self.outcome.undecided.extend(running.map(|p| (p, 0)));
        }
    }

    /// Whether the rounds go on after a wait that the configured time-out does not bound. A
    /// majority has to reach round `last`. A minority, whose rounds grow longer, has to end one.
    fn advances_late(&mut self, last: usize) -> bool {
        let running = self.machines.iter().filter(|machine| machine.is_running()).count();
        if 2 * running > self.plan.n {
            self.until(self.now + LONGEST_DETECTION, &|world| world.is_over(last));
            return self.is_over(last);
        }

        let before = self.total_rounds();
        self.until(self.now + LONGEST_ROUND, &|world| world.total_rounds() > before);
        self.total_rounds() > before
    }

    fn total_rounds(&self) -> usize {
        self.machines.iter().map(|machine| machine.recordings[0].rounds.len()).sum()
    }

    /// Schedules the faults and wake-ups of a period. The faults of the first one are those of any
    /// run.
    fn begin_period(&mut self, period: u64) {
        let (plan, start) = (self.plan, period * self.plan.stormy);
        let seed = Chance::of(plan.seed, 20_000 + period).bits();
        if period > 0 {
            self.windows = windows(&plan.weather, seed, plan.n, plan.stormy);
            if plan.durable {
                self.schedule_restarts(seed, start);
            }
            self.windows.iter_mut().for_each(|window| {
                (window.from, window.until) = (start + window.from, start + window.until)
            });
            self.network.replace_windows(&self.windows);
        }
        let mut chance = Chance::of(seed, 9103);
        for p in (0..plan.n).flat_map(|p| (0..WAKE_UPS).map(move |_| p)) {
            self.agenda.put(start + chance.below(plan.stormy), p, Event::WakeUp);
        }
    }

    /// The most rounds that any process has recorded.
    pub(super) fn furthest(&self) -> usize {
        self.machines.iter().map(|machine| machine.recordings[0].rounds.len()).max().unwrap_or(0)
    }

    /// Whether a process has executed `rounds` rounds, recording has stopped, or no process runs or
    /// will restart.
    pub(super) fn is_over(&self, rounds: usize) -> bool {
        let goes_on =
            self.machines.iter().any(|machine| machine.life == Life::Down || machine.is_running());
        self.furthest() >= rounds || self.outcome.forgot.is_some() || !goes_on
    }
}

//! The instance that tests the progress of a long-lived algorithm. It follows the other instances of
//! a run, and its nodes have the default settings of a service.
//!
//! ```text
//!   the plan's faults, for a few phases │ a lasting condition: under load, then at rest
//! ```

use super::{Event, Outcome, Setup, World};
use crate::chance::Chance;
use crate::conditions::{Condition, Lasting, quorum};
use crate::coverage::{Coverage, Finding};
use crate::durability::Durability;
use crate::faults::{FaultKind, MS};
use crate::lock_step::LockStep;
use crate::log_output::LogOutput;
use crate::oracle::{Case, Findings, Forged, Oracle, Recording, may_block};
use crate::plan::Plan;
use crate::service::{self, Source};
use crate::task::Task;
use crate::workload::{Cluster, Stall, Workload};
use heardof_core::ir::SpecKind;
use heardof_core::process::{Faults, Rounds};
use heardof_core::spec::Specified;
use heardof_core::typed::Typed;
use heardof_core::{Pid, Set};
use heardof_node::{Attempt, Config, InstanceId};

/// Progress is tested with at most this many members. The cost of the test grows with n³.
pub const MAX_PROGRESS_MEMBERS: usize = 16;

/// The faults last for fewer than this many phases.
const MAX_FAULTY_PHASES: u64 = 24;

/// A client gives up after this time for each member, in nanoseconds.
const STALL_TIME_PER_MEMBER: u64 = 20_000 * MS;

/// It also gives up after this many node events for each link, in case the nodes spin.
const STALL_EVENTS_PER_LINK: u64 = 20_000;

/// A client starves if the log has grown by this many entries for each member while it waited, and
/// the [starvation time](Lasting::starvation_time) has passed.
const STARVATION_ENTRIES_PER_MEMBER: usize = 40;

/// That time begins no earlier than this after the faults, because they have inflated time-outs.
const RECOVERY_TIME: u64 = 15_000 * MS;

/// An algorithm without a log runs this many phases for each member after the faults.
const PHASES_PER_MEMBER: usize = 4;

/// At most this many rounds are replayed. Properties read whole logs, so the cost is quadratic.
const MAX_REPLAYED_ROUNDS: usize = 300;

/// The faults after which a member forgets its promises or refuses to start.
const DATA_LOSS: [FaultKind; 5] = [
    FaultKind::LostSync,
    FaultKind::BitRot,
    FaultKind::Misdirected,
    FaultKind::Rollback,
    FaultKind::TotalLoss,
];

/// How the progress of an algorithm is tested.
#[derive(Debug)]
pub(crate) struct ProgressTest {
    /// Without a log, only the good phases are examined.
    log: Option<LogOutput>,
    conditions: Vec<Condition>,
    /// A `#[safety]` predicate restricts the network, so there are no faults or conditions.
    assumes: bool,
}

/// What the nodes did in the instance.
pub(crate) struct Trial {
    pub(crate) recordings: Vec<Recording>,
    pub(crate) outcome: Outcome,
    lasting: Lasting,
    /// The first round that no process had entered when the faults ended.
    calm_from: usize,
    verdict: Verdict,
}

/// How the instance fails, besides what its replay finds; with a description.
pub(crate) enum Defect {
    Stall(Pid, String),
    WrongEntry(String),
}

enum Verdict {
    /// There is no log, or no member is connected to a quorum.
    Untested,
    /// This many requests have committed.
    Live(u64),
    Stalled(Stall, String),
    WrongEntry(String),
    /// The lock-step model stalls too, and the algorithm does not claim `ReplicatedLog`.
    Limited(String),
}

impl ProgressTest {
    /// `None` if the algorithm decides once, or has neither a log nor liveness predicates.
    pub(crate) fn of(typed: &Typed, allowed: &[Condition]) -> Option<ProgressTest> {
        let kinds = || typed.specs.iter().map(|spec| &spec.kind);
        let assumes = kinds().any(|kind| *kind == SpecKind::Safety);
        let has_good_phases = kinds().any(|kind| matches!(kind, SpecKind::Liveness { .. }));
        let log = LogOutput::of(typed);

        let mut conditions = if assumes { vec![] } else { allowed.to_vec() };
        conditions.retain(|condition| log.is_some() || *condition == Condition::AnswersLast);
        let applies = typed.lifetime().is_long_lived() && (log.is_some() || has_good_phases);
        applies.then_some(ProgressTest { log, conditions, assumes })
    }

    /// Runs and replays the instance, and adds it to the results of the run.
    pub(crate) fn judge<P: Specified>(
        &self,
        plan: &Plan,
        task: &Task<P>,
        setup: &Setup<'_, P>,
        oracle: &Oracle<P>,
        (outcome, coverage): (&mut Outcome, &mut Coverage),
    ) -> Option<Defect> {
        let mut trial = self.run(plan, task, setup)?;
        let parameters = &task.parameters;
        let alive = &trial.outcome.alive;
        let byzantine = oracle.byzantine(parameters, &Set::new(), alive);
        let forged = &Forged { byzantine, ..Forged::default() };
        let case =
            Case { inputs: &task.inputs[0], parameters, recordings: &trial.recordings, forged };

        let (findings, covered) = oracle.examine(&case, alive);
        coverage.add(&covered);
        let is_sound = findings.mismatch.is_none()
            && findings.outside.is_empty()
            && trial.outcome.alarms.is_empty();
        let rates_phases = is_sound && trial.lasting.is_timely() && plan.n > 1;
        let early = rates_phases.then(|| oracle.early_ready(&case, trial.calm_from)).flatten();
        trial.outcome.findings = vec![findings];
        outcome.append(plan.slots as InstanceId, trial.outcome);

        let progress = &mut coverage.progress;
        progress.timely_runs = rates_phases.into();
        progress.early_ready.extend(early.map(|early| (early, 1)));
        let mut failure = None;
        let condition = trial.lasting.condition;
        match if is_sound { trial.verdict } else { Verdict::Untested } {
            Verdict::Untested => return None,
            Verdict::WrongEntry(says) => return Some(Defect::WrongEntry(says)),
            Verdict::Live(committed) => progress.committed = committed,
            Verdict::Limited(says) => {
                progress.limitations.insert(condition, Finding::new(plan.seed, says));
            }
            Verdict::Stalled(stall, says) => {
                let says = early.map_or_else(|| says.clone(), |early| format!("{says}; {early}"));
                progress.stalls.insert(condition, Finding::new(plan.seed, says.clone()));
                failure = Some(Defect::Stall(stall.member(), says));
            }
        }
        progress.runs.insert(condition, 1);
        failure
    }

    /// Runs the instance, if the plan has one.
    pub(crate) fn run<P: Specified>(
        &self,
        plan: &Plan,
        task: &Task<P>,
        setup: &Setup<'_, P>,
    ) -> Option<Trial> {
        let Task { inputs, parameters, .. } = task;
        let faults = P::faults(parameters);
        // Without a log there are only good phases to rate, and that needs benign faults.
        if plan.n > MAX_PROGRESS_MEMBERS || (self.log.is_none() && faults != Faults::Benign) {
            return None;
        }

        let phase = P::Rounds::len();
        let lasting = Lasting::draw(plan.seed, plan.n, &self.conditions);
        // A blocked process that falls far behind is stranded, so faults would excuse it.
        let has_faults = self.log.is_some() && !self.assumes && !(0..phase).any(may_block::<P>);
        let plan = &with_default_settings(plan, &lasting, has_faults);
        let draw = || self.log.as_ref().map(|log| Workload::draw(plan.seed, plan.n, log));
        let workload = draw();

        let settings = service::with_random_syncs(setup.long_lived?, plan);
        let member = |(k, input): (usize, _)| {
            let source = match &workload {
                Some(Workload { clients, .. }) => Source::client(&clients[k]),
                None => Source::random(plan, k, setup.requests, Attempt::Retry),
            };
            service::member::<P>(plan, k, input, parameters, settings, source)
        };
        let mut world = World::new(plan, inputs[0].iter().enumerate().map(member).collect(), None);
        world.reach_condition(lasting, if has_faults { phase } else { 0 });
        let calm_from = world.furthest() + 1;

        let quorum = quorum(faults, plan.n);
        let is_by_design = |stall: Stall, alive: &[bool]| {
            let mut model = LockStep::<P>::new(&inputs[0], parameters, &lasting);
            (0..plan.n).filter(|p| !alive[*p]).for_each(|p| model.kill(p));
            self.log.as_ref().is_some_and(|log| !log.is_declared)
                && draw()
                    .and_then(|same| same.run(&mut model, &lasting, alive, quorum).err())
                    .is_some_and(|in_model| is_lag(in_model) || !is_lag(stall))
        };
        let verdict = match &workload {
            Some(workload) => world.expect_progress(workload, quorum, &is_by_design),
            None => {
                let rounds = PHASES_PER_MEMBER * plan.n * phase;
                world.until(STALL_TIME_PER_MEMBER * plan.n as u64, &|world| world.is_over(rounds));
                Verdict::Untested
            }
        };

        let (outcome, recordings) = world.into_recordings();
        Some(Trial { recordings, outcome, lasting, calm_from, verdict })
    }
}

/// Whether the member is left behind. A model that only drops its requests does not excuse that.
fn is_lag(stall: Stall) -> bool {
    match stall {
        Stall::Uncommitted { length, longest, .. } => {
            longest >= length + STARVATION_ENTRIES_PER_MEMBER
        }
        Stall::Behind { .. } => true,
    }
}

/// The plan of the instance. It does not depend on the number of other instances, so that a failing
/// run can shrink.
fn with_default_settings(plan: &Plan, lasting: &Lasting, has_faults: bool) -> Plan {
    let timing = Config::new("", 0, Pid::new(0), plan.n).timing;
    let left_out = if has_faults { &DATA_LOSS[..] } else { &FaultKind::ALL };
    let is_synchronous = plan.grace == plan.timeout;
    Plan {
        seed: Chance::of(plan.seed, 9304).bits(),
        slots: 1,
        durable: plan.durable || lasting.condition == Some(Condition::SlowSyncs),
        weather: left_out.iter().fold(plan.weather.clone(), |faults, kind| faults.with(*kind, 0)),
        stormy: 20 * timing.round_timeout,
        timeout: timing.round_timeout,
        grace: if is_synchronous { timing.round_timeout } else { timing.grace },
        turn: MS / 20,
        ..plan.clone()
    }
}

impl World<'_> {
    /// Runs some phases of this length under faults, and ends the faults. The lasting condition
    /// begins before or after them.
    fn reach_condition(&mut self, lasting: Lasting, rounds_per_phase: usize) {
        let mut chance = Chance::of(self.plan.seed, 9305);
        self.network.lasting = if chance.permille(300) { lasting } else { lasting.healthy() };
        for machine in &mut self.machines {
            machine.durability = Some(Durability::default());
        }

        self.serve(chance.below(MAX_FAULTY_PHASES) as usize * rounds_per_phase);
        self.heal();
        self.network.lasting = lasting;
    }

    /// `is_by_design` tells whether a stall with these live members is excused.
    fn expect_progress(
        &mut self,
        workload: &Workload<'_>,
        quorum: usize,
        is_by_design: &dyn Fn(Stall, &[bool]) -> bool,
    ) -> Verdict {
        let lasting = self.network.lasting;
        let alive = self.alive();
        if lasting.connected(&alive, quorum).is_empty() {
            return Verdict::Untested;
        }

        let mut nodes =
            Nodes { recovered_at: self.now + RECOVERY_TIME, world: self, waited: 0, growth: 0 };
        let result = workload.run(&mut nodes, &lasting, &alive, quorum);
        if let Some((member, command)) = workload.unrequested() {
            let says = format!("{member} has committed {command}, which no client requested");
            return Verdict::WrongEntry(says);
        }
        if let Some(index) = workload.conflict() {
            return Verdict::WrongEntry(format!("clients have seen two entries at index {index}"));
        }
        let Err(stall) = result else {
            return Verdict::Live(workload.committed());
        };

        let Nodes { waited, growth, .. } = nodes;
        let crashed = Pid::all(self.plan.n).zip(self.alive()).filter(|(_, is_alive)| !is_alive);
        let crashed: Vec<String> = crashed.map(|(p, _)| format!(", {p} crashed")).collect();
        let says = format!(
            "{stall} within {} s, while the log grows by {growth}: {} members, {lasting}, \
             {}{}",
            waited / (1000 * MS),
            self.plan.n,
            workload.load(),
            crashed.concat()
        );
        if is_by_design(stall, &alive) {
            Verdict::Limited(says)
        } else {
            Verdict::Stalled(stall, says)
        }
    }

    fn into_recordings(mut self) -> (Outcome, Vec<Recording>) {
        let mut recordings = vec![];
        for machine in &mut self.machines {
            let mut recording = std::mem::take(&mut machine.recordings[0]);
            recording.rounds.truncate(MAX_REPLAYED_ROUNDS);
            recording.sending.take_if(|sending| sending.round > MAX_REPLAYED_ROUNDS);
            recordings.push(recording);
        }
        (self.judge(&mut |_, _, _, _| Findings::default()), recordings)
    }
}

/// The simulated nodes as a workload sees them.
struct Nodes<'a, 'b> {
    world: &'a mut World<'b>,
    recovered_at: u64,
    /// How long the last wait took.
    waited: u64,
    /// By how many entries the longest log grew meanwhile.
    growth: usize,
}

impl Cluster for Nodes<'_, '_> {
    fn wait(&mut self, workload: &Workload<'_>, is_done: &dyn Fn() -> bool) {
        let world = &mut *self.world;
        let n = world.plan.n;
        let begun = world.now;
        let length = workload.longest();

        let starves_at = begun.max(self.recovered_at) + world.network.lasting.starvation_time();
        let starves = |now| {
            now >= starves_at && workload.longest() >= length + STARVATION_ENTRIES_PER_MEMBER * n
        };

        for p in 0..n {
            world.agenda.put(begun, p, Event::WakeUp);
        }
        world.most_events = world.outcome.events + STALL_EVENTS_PER_LINK * (n * n) as u64;
        let end = begun + STALL_TIME_PER_MEMBER * n as u64;
        let is_over = |world: &World<'_>| is_done() || starves(world.now);

        // The check of durability digests whole logs too, so it ends where the replay does.
        world.until(end, &|world| is_over(world) || world.furthest() > MAX_REPLAYED_ROUNDS);
        if !is_over(world) {
            for machine in &mut world.machines {
                machine.durability.take_if(|durability| durability.violation.is_none());
            }
            world.until(end, &is_over);
        }

        self.waited = world.now - begun;
        self.growth = workload.longest() - length;
    }

    fn kill(&mut self, member: usize) {
        self.world.crash(member, None);
    }
}

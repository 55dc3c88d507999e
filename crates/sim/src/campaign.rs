//! Runs and judges many seeds, and shrinks a failing run.

pub use crate::choices::{
    Choices, DEFAULT_ROUNDS, MAX_CHOICES, Possible, byzantine, open_parameters, tolerated,
};

use crate::coverage::Coverage;
use crate::faults::{FaultKind, Fired};
use crate::oracle::{Bound, Findings, Oracle};
use crate::plan::{Plan, Swarm};
use crate::run::{Defect, Outcome, run};
use heardof_core::process::Faults;
use heardof_core::program::InForce;
use heardof_core::spec::Specified;
use std::collections::BTreeMap;
use std::convert::Infallible;

/// What is wrong with a run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Failure {
    /// The kind of failure.
    pub what: What,
    /// The message.
    pub says: String,
}

/// How a run fails.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum What {
    /// It is no execution of the model.
    Replay,
    /// A property does not hold.
    Property,
    /// A node has raised an alarm.
    Alarm,
    /// A survivor that has to decide has not, a termination property is missed, the rounds of a
    /// long-lived algorithm stop, or a log makes no progress.
    Undecided,
    /// A process recovered data that it never wrote, refused an undamaged log, or lost a state that
    /// it had reported.
    Recovery,
}

impl What {
    /// All of them.
    pub const ALL: [What; 5] =
        [What::Replay, What::Property, What::Alarm, What::Undecided, What::Recovery];
    /// In a word.
    pub fn name(self) -> &'static str {
        match self {
            What::Replay => "replay",
            What::Property => "property",
            What::Alarm => "alarm",
            What::Undecided => "undecided",
            What::Recovery => "recovery",
        }
    }
}

/// One run, judged.
#[derive(Clone, Debug)]
pub struct Judged {
    /// What was run.
    pub plan: Plan,
    /// What came of it.
    pub outcome: Outcome,
    /// What is wrong.
    pub failures: Vec<Failure>,
    /// The assumptions that the run violated. Properties are not required of an instance that
    /// violates an assumed predicate; of a long-lived one, and with faults that are not benign,
    /// they are required until then.
    pub outside: Vec<&'static str>,
    /// Why survivors need not decide, when they have not.
    pub excused: Option<String>,
}

/// Runs a plan and judges it.
pub fn judged<P: Specified>(plan: Plan, choices: &Choices<P>, oracle: &Oracle<P>) -> Judged {
    judged_with_coverage(plan, choices, oracle).0
}

fn judged_with_coverage<P: Specified>(
    plan: Plan,
    choices: &Choices<P>,
    oracle: &Oracle<P>,
) -> (Judged, Coverage) {
    let task = choices.task(&plan);
    let setup = choices.setup(&plan);
    let (mut outcome, mut coverage) = run(&plan, &task, &setup, oracle);
    let progress = choices.progress.as_ref();
    let defect = progress
        .and_then(|test| test.judge(&plan, &task, &setup, oracle, (&mut outcome, &mut coverage)));

    let goal = match (&choices.long_lived, choices.promises_outputs) {
        (Some(_), _) => Goal::Serve,
        (None, true) => Goal::Decide,
        (None, false) => Goal::Terminate,
    };
    let mut judged = judge(plan, outcome, goal, P::faults(&task.parameters));
    let anomalies = coverage.anomalies.drain(..).map(|says| Failure { what: What::Property, says });
    judged.failures.splice(0..0, anomalies);
    if let Some(defect) = defect {
        let instance = judged.plan.slots;
        let (what, says) = match defect {
            Defect::Stall(member, says) => {
                judged.outcome.undecided.push((member, instance));
                (What::Undecided, says)
            }
            Defect::WrongEntry(says) => (What::Property, says),
        };
        judged.failures.push(Failure { what, says: format!("instance {instance}: {says}") });
    }

    let violated = judged.outside.iter().map(|name| (*name, 1)).collect();
    (judged, Coverage { violated, ..coverage })
}

/// What the processes of a run are expected to do.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Goal {
    /// Set their outputs.
    Decide,
    /// Satisfy a termination property that does not require outputs, if there is one.
    Terminate,
    /// The same, and keep running rounds.
    Serve,
}

fn judge(plan: Plan, outcome: Outcome, goal: Goal, faults: Faults) -> Judged {
    let mut outside: Vec<&'static str> =
        outcome.findings.iter().flat_map(|f| f.outside.iter().map(|(name, _)| *name)).collect();
    outside.extend(outcome.forgot.map(|_| "stable storage"));
    outside.sort_unstable();
    outside.dedup();
    let mut failures = vec![];
    for (instance, Findings { mismatch, broken, outside, bound, .. }) in
        outcome.findings.iter().enumerate()
    {
        if let Some(mismatch) = mismatch {
            failures.push(Failure {
                what: What::Replay,
                says: format!("instance {instance}: {mismatch}"),
            });
        }
        if let Some(Bound::Missed(p)) = bound {
            let missed = if goal == Goal::Decide {
                format!("{p} has not decided")
            } else {
                "`#[termination]` does not hold".into()
            };
            let says = format!(
                "instance {instance}: {missed} after as many good phases as the proof requires"
            );
            failures.push(Failure { what: What::Undecided, says });
        }
        let has_prefix = goal == Goal::Serve || faults != Faults::Benign;
        let is_required =
            |after: usize| outside.iter().all(|(_, violated)| has_prefix && after <= *violated);
        for (name, round) in broken.iter().filter(|(_, after)| is_required(*after)) {
            let says = format!("instance {instance}: `{name}` does not hold after {round} rounds");
            failures.push(Failure { what: What::Property, says });
        }
    }
    for (instance, name) in outcome
        .told
        .iter()
        .filter(|(instance, _)| outcome.findings[*instance as usize].outside.is_empty())
    {
        let says = format!(
            "instance {instance}: `{name}` does not hold for the outputs reported to applications"
        );
        failures.push(Failure { what: What::Property, says });
    }
    for (p, instance, alarm) in &outcome.alarms {
        failures.push(Failure {
            what: What::Alarm,
            says: format!("instance {instance}, {p}: {alarm}"),
        });
    }
    for (p, what) in &outcome.recoveries {
        failures.push(Failure { what: What::Recovery, says: format!("{p}: {what}") });
    }
    let mut excused = None;
    if let Some((p, instance)) = outcome.undecided.first().filter(|_| goal == Goal::Serve) {
        failures.push(Failure {
            what: What::Undecided,
            says: format!(
                "instance {instance}: {p} executes no more rounds after all faults ended"
            ),
        });
    } else if !outcome.undecided.is_empty() {
        let blocked = |instance: u64| outcome.findings[instance as usize].blocked;
        let open: Vec<_> =
            outcome.undecided.iter().filter(|(_, instance)| !blocked(*instance)).collect();
        excused = match (&outcome.excuse, open.first()) {
            (Some(why), _) => Some(why.clone()),
            (None, None) => Some("a round waits for more processes than survive".into()),
            (None, Some(_)) if !outside.is_empty() => {
                Some(format!("the run violates assumptions: {}", outside.join(", ")))
            }
            (None, Some((p, instance))) => {
                let says = format!(
                    "instance {instance}: {p} has not decided after all faults ended (missing \
                     decisions: {})",
                    open.len()
                );
                failures.push(Failure { what: What::Undecided, says });
                None
            }
        };
    }
    Judged { plan, outcome, failures, outside, excused }
}

/// The sum of many runs.
#[derive(Clone, Debug, Default)]
pub struct Tally {
    /// How many.
    pub runs: u64,
    /// Rounds of processes executed again by the oracle.
    pub process_rounds: u64,
    /// The decisions expected: instances times surviving processes. None of a long-lived algorithm.
    pub pairs: u64,
    /// How many of them are missing but excused.
    pub excused: u64,
    /// Runs outside the assumed predicates.
    pub outside: u64,
    /// Runs whose first instance had as many good phases as the proof requires. All processes had
    /// decided by then, or the run fails. For a termination property that requires no outputs and
    /// has no bound: the runs in whose first instance it held.
    pub bounded: u64,
    /// Runs in which all processes proposed and the loss rate was at least 20%.
    pub hostile: u64,
    /// Runs that fail, by how.
    pub failed: BTreeMap<What, u64>,
    /// Runs that fail.
    pub failed_runs: u64,
    /// How often each fault fired.
    pub fired: Fired,
    /// For each kind in how many runs it fired.
    pub with: BTreeMap<FaultKind, u64>,
    /// In how many runs two kinds fired both.
    pub together: BTreeMap<(FaultKind, FaultKind), u64>,
    /// The first runs that fail, by seed.
    pub first: BTreeMap<u64, (Plan, Vec<Failure>)>,
    /// A digest of the logs of all runs, whatever their order.
    pub log: u64,
}

/// How many failed runs are kept.
const KEPT: usize = 10;

impl Tally {
    fn enter(&mut self, judged: Judged, decides: bool) {
        let Judged { plan, outcome, failures, outside, excused } = judged;
        self.runs += 1;
        self.process_rounds += outcome.findings.iter().map(|f| f.process_rounds).sum::<u64>();
        self.pairs += if decides {
            plan.slots * outcome.alive.iter().filter(|alive| **alive).count() as u64
        } else {
            0
        };
        self.excused += if excused.is_some() { outcome.undecided.len() as u64 } else { 0 };
        self.outside += u64::from(!outside.is_empty());
        self.bounded += u64::from(
            outcome.findings.first().is_some_and(|first| first.bound == Some(Bound::Kept)),
        );
        self.hostile += u64::from(plan.hostile && plan.weather.share(FaultKind::Loss) >= 200);
        self.fired.add(&outcome.fired);
        let fired: Vec<FaultKind> =
            FaultKind::ALL.into_iter().filter(|kind| outcome.fired.times(*kind) > 0).collect();
        for (k, a) in fired.iter().enumerate() {
            *self.with.entry(*a).or_default() += 1;
            fired[k + 1..].iter().for_each(|b| *self.together.entry((*a, *b)).or_default() += 1);
        }
        self.log = self.log.wrapping_add(outcome.log.wrapping_mul(plan.seed | 1));
        for what in What::ALL.into_iter().filter(|what| failures.iter().any(|f| f.what == *what)) {
            *self.failed.entry(what).or_default() += 1;
        }
        if !failures.is_empty() {
            self.failed_runs += 1;
            self.first.insert(plan.seed, (plan, failures));
            if self.first.len() > KEPT {
                self.first.pop_last();
            }
        }
    }

    /// Adds those of other runs.
    pub fn add(&mut self, other: Tally) {
        self.runs += other.runs;
        self.process_rounds += other.process_rounds;
        self.pairs += other.pairs;
        self.excused += other.excused;
        self.outside += other.outside;
        self.bounded += other.bounded;
        self.hostile += other.hostile;
        self.failed_runs += other.failed_runs;
        self.fired.add(&other.fired);
        self.log = self.log.wrapping_add(other.log);
        other
            .failed
            .into_iter()
            .for_each(|(what, count)| *self.failed.entry(what).or_default() += count);
        other
            .with
            .into_iter()
            .for_each(|(kind, count)| *self.with.entry(kind).or_default() += count);
        other
            .together
            .into_iter()
            .for_each(|(pair, count)| *self.together.entry(pair).or_default() += count);
        self.first.extend(other.first);
        while self.first.len() > KEPT {
            self.first.pop_last();
        }
    }

    /// How many pairs of fault kinds fired together in some run, and how many pairs are possible.
    pub fn pairs_of_kinds(&self, allowed: &[FaultKind]) -> (usize, usize) {
        (self.together.len(), allowed.len() * allowed.len().saturating_sub(1) / 2)
    }
}

/// Runs a plan and judges it, whatever the algorithm.
type Judging<'a> = Box<dyn Fn(Plan) -> (Judged, Coverage) + 'a>;

fn judging<P: Specified>(choices: &Choices<P>) -> Judging<'_> {
    let oracle = Oracle::<P>::default();
    Box::new(move |plan| judged_with_coverage(plan, choices, &oracle))
}

/// Runs seeds on several threads; the result does not depend on their number. Before each run,
/// `going` gets the number of runs so far and returns whether to continue. Also returns how much
/// the runs have tested.
pub fn campaign<P: Specified>(
    swarm: &Swarm,
    choices: &Choices<P>,
    seeds: std::ops::Range<u64>,
    threads: usize,
    going: &(dyn Fn(u64) -> bool + Sync),
) -> (Tally, Coverage) {
    campaign_of(
        &|seed| choices.plan(swarm, seed),
        &|| judging(choices),
        choices.long_lived.is_none(),
        seeds,
        threads,
        going,
    )
}

fn campaign_of<'a>(
    plan: &(dyn Fn(u64) -> Plan + Sync),
    judging: &(dyn Fn() -> Judging<'a> + Sync),
    decides: bool,
    seeds: std::ops::Range<u64>,
    threads: usize,
    going: &(dyn Fn(u64) -> bool + Sync),
) -> (Tally, Coverage) {
    // If the algorithm is interpreted, the worker threads run the one that is in force on this
    // thread.
    let in_force = InForce::here();
    let Ok(tallies) = heardof_parallel::fold(
        threads,
        seeds.clone().take_while(|seed| going(seed - seeds.start)),
        |seeds| {
            in_force.during(|| {
                let (judged, mut tally, mut coverage) =
                    (judging(), Tally::default(), Coverage::default());
                for (run, covered) in seeds.map(|seed| judged(plan(seed))) {
                    tally.enter(run, decides);
                    coverage.add(&covered);
                }
                Ok::<_, Infallible>((tally, coverage))
            })
        },
    );
    let (mut total, mut coverage) = (Tally::default(), Coverage::default());
    for (tally, covered) in tallies {
        total.add(tally);
        coverage.add(&covered);
    }
    (total, coverage)
}

/// The smallest plan found that still fails in the same way: fewer faults, instances, requests,
/// processes.
pub fn shrink<P: Specified>(plan: &Plan, what: What, choices: &Choices<P>) -> Judged {
    let (sizes, judged) =
        (choices.of_size.keys().iter().copied().collect::<Vec<_>>(), judging(choices));
    shrink_of(plan, what, &sizes, !choices.requests.is_empty(), &|plan| judged(plan).0)
}

fn shrink_of(
    plan: &Plan,
    what: What,
    sizes: &[usize],
    has_requests: bool,
    judged: &dyn Fn(Plan) -> Judged,
) -> Judged {
    let fails = |plan: &Plan| {
        let judged = judged(plan.clone());
        judged.failures.iter().any(|f| f.what == what).then_some(judged)
    };
    let mut best = judged(plan.clone());
    loop {
        let now = best.plan.clone();
        let mut smaller: Vec<Plan> = vec![];
        for slots in [1, now.slots / 2, now.slots - 1] {
            smaller.extend((slots > 0 && slots < now.slots).then(|| Plan { slots, ..now.clone() }));
        }
        for burst in [1, now.burst / 2, now.burst.saturating_sub(1)] {
            smaller.extend(
                (has_requests && burst > 0 && burst < now.burst)
                    .then(|| Plan { burst, ..now.clone() }),
            );
        }
        smaller.extend(sizes.iter().filter(|n| **n < now.n).map(|n| Plan { n: *n, ..now.clone() }));
        smaller.extend(
            now.weather
                .kinds()
                .map(|kind| Plan { weather: now.weather.clone().with(kind, 0), ..now.clone() }),
        );
        smaller.extend(
            [2, 4]
                .map(|part| Plan { stormy: now.stormy - now.stormy / part, ..now.clone() })
                .into_iter()
                .filter(|p| p.stormy >= 10 * p.timeout),
        );
        smaller.extend(now.weather.kinds().filter(|kind| now.weather.share(*kind) > 1).map(
            |kind| {
                let share = now.weather.share(kind) / 2;
                Plan { weather: now.weather.clone().with(kind, share), ..now.clone() }
            },
        ));
        match smaller.iter().find_map(fails) {
            Some(judged) => best = judged,
            None => return best,
        }
    }
}

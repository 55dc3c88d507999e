//! Runs and judges many seeds, and shrinks a failing run.

use crate::chance::Chance;
use crate::coverage::Coverage;
use crate::faults::{FaultKind, Fired};
use crate::injected_bug::{Bug, injected};
use crate::liveness::promises_outputs;
use crate::oracle::{Bound, Findings, Oracle};
use crate::plan::{Plan, Swarm};
use crate::requests;
use crate::run::{Outcome, Setup, Task, run_with};
use crate::task::is_true;
use crate::told::first;
use heardof_core::ir::lifetime::{Lifetime, reads_requests};
use heardof_core::ir::transfer::passes_on;
use heardof_core::process::{Process, State};
use heardof_core::program::InForce;
use heardof_core::spec::{Spec, Specified};
use heardof_core::{Bounds, Datum, Map, Pid, Sort, System, Value, ir};
use heardof_node::LongLived;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::convert::Infallible;

/// What instances may be started with: for each number of processes the inputs and the parameters.
pub struct Choices<P: Specified> {
    /// By number of processes: inputs and parameters, at least one of each. A number that is not there is not simulated.
    pub of_size: Map<usize, Possible<P>>,
    /// What has to hold of the inputs of all processes together.
    initial: Vec<Spec<P>>,
    passes_on: bool,
    promises_outputs: bool,
    /// The settings of the nodes, if the algorithm is long-lived.
    long_lived: Option<LongLived>,
    rounds: usize,
    /// By number of processes: what requests are drawn from. Empty if the algorithm reads none.
    requests: BTreeMap<usize, Vec<P::Request>>,
}

/// How often inputs are drawn anew that an instance must not begin with.
const DRAWS: usize = 10_000;

/// The most inputs, and the most parameters, that are listed for one number of processes.
pub const MAX_CHOICES: u128 = 1 << 21;

/// How many rounds the first instance of a long-lived algorithm runs under faults, unless [`Choices::with_rounds`] gives another number.
pub const DEFAULT_ROUNDS: usize = 100;

/// Inputs and parameters.
pub type Possible<P> = (Vec<<P as Process>::Input>, Vec<<P as State>::Parameters>);

impl<P: Specified> Choices<P> {
    /// All inputs and admissible parameters, where a word has so many values. Sizes and parameters are left out for which no inputs
    /// are found that satisfy `#[initial]`, and sizes with more than [`MAX_CHOICES`] inputs or parameters.
    pub fn all(sizes: &[usize], values: usize) -> Choices<P> {
        Choices::with_parameters(sizes, values, &[])
    }
    /// As [`Choices::all`], with these values for some fields of the parameters. A size that lacks a process that they name is left out.
    pub fn with_parameters(sizes: &[usize], values: usize, fixed: &[(String, Datum)]) -> Choices<P> {
        let open = open_parameters(&P::Parameters::sort(), fixed);
        let of = |wanted: ir::SpecKind| Spec::<P>::of(&|kind| *kind == wanted);
        let (resilience, initial) = (of(ir::SpecKind::Resilience), of(ir::SpecKind::Initial));
        let mut of_size = Map::new();
        for n in sizes.iter().copied() {
            let bounds = Bounds { n, values, phases: 1, nat: n };
            if [&P::Input::sort(), &open].iter().any(|sort| sort.count(&bounds) > MAX_CHOICES) {
                continue;
            }
            let inputs: Vec<P::Input> = P::Input::sort().enumerate(&bounds).iter().filter_map(P::Input::from_datum).collect();
            let parameters = with_fixed(open.enumerate(&bounds), fixed, n);
            let mut parameters: Vec<P::Parameters> = parameters.iter().filter_map(P::Parameters::from_datum).collect();
            parameters.retain(|q| resilience.iter().all(|spec| is_true(|| spec.run.of_size(n, q).unwrap_or(true))));
            parameters.retain(|q| !inputs.is_empty() && (initial.is_empty() || some_inputs(&initial, n, &inputs, q).is_some()));
            if !parameters.is_empty() {
                of_size.insert(n, (inputs, parameters));
            }
        }
        let text = P::heardof_text();
        let long_lived = text.as_ref().filter(|text| Lifetime::of(text).is_long_lived()).map(LongLived::of);
        let requests = match text.as_ref().is_some_and(reads_requests) {
            true => of_size.keys().iter().map(|n| (*n, requests::pool(*n))).collect(),
            false => BTreeMap::new(),
        };
        Choices {
            of_size,
            initial,
            passes_on: true,
            promises_outputs: promises_outputs::<P>(text.as_ref()),
            long_lived,
            rounds: DEFAULT_ROUNDS,
            requests,
        }
    }
    /// Forwards outputs to stragglers only if the algorithm's properties state that outputs are equal, or do not depend on it.
    pub fn heeding_text(self) -> Choices<P> {
        // An algorithm whose IR cannot be read is refused when it is registered.
        let passes_on = P::heardof_text().is_none_or(|algorithm| passes_on(&algorithm)) || injected(Bug::AlwaysPassedOn);
        Choices { passes_on, ..self }
    }
    /// Runs the first instance of a long-lived algorithm for this many rounds under faults. Its other instances run for a few phases.
    #[must_use]
    pub fn with_rounds(self, rounds: usize) -> Choices<P> {
        Choices { rounds, ..self }
    }

    /// What the processes of a run propose.
    ///
    /// # Panics
    /// If there are no inputs for the plan's number of processes.
    pub fn task(&self, plan: &Plan) -> Task<P> {
        let mut chance = Chance::of(plan.seed, 9000);
        let (inputs, parameters) = self.of_size.get(&plan.n).expect("sizes are taken from those that there is something for");
        let parameters = chance.of_these(parameters).clone();
        let mut draw = || (0..plan.n).map(|_| chance.of_these(inputs).clone()).collect::<Vec<_>>();
        let one = |_| {
            let drawn = (0..DRAWS).map(|_| draw()).find(|inputs| may_begin(&self.initial, inputs, &parameters));
            drawn.or_else(|| some_inputs(&self.initial, plan.n, inputs, &parameters)).expect("parameters without inputs are left out")
        };
        Task { inputs: (0..plan.slots).map(one).collect(), parameters, told: RefCell::default() }
    }

    pub(crate) fn setup(&self, plan: &Plan) -> Setup<'_, P> {
        let requests = self.requests.get(&plan.n).map_or(&[][..], Vec::as_slice);
        Setup {
            passes_on: self.passes_on,
            promises_outputs: self.promises_outputs,
            long_lived: self.long_lived,
            rounds: self.rounds,
            requests,
        }
    }
}

/// The sort of the parameters with `()` in the place of each fixed field: what is left to enumerate.
pub fn open_parameters(sort: &Sort, fixed: &[(String, Datum)]) -> Sort {
    let mut open = sort.clone();
    if let Sort::Struct(_, fields) = &mut open {
        fields.iter_mut().filter(|(field, _)| fixed.iter().any(|(name, _)| name == field)).for_each(|(_, sort)| *sort = Sort::Unit);
    }
    open
}

/// Each of `open` with the fixed fields; none if these name a process beyond `n`.
fn with_fixed(open: Vec<Datum>, fixed: &[(String, Datum)], n: usize) -> Vec<Datum> {
    let exists = |value: &Datum| value.rename(&|p| Pid::new(p.index() % n.max(1))) == *value;
    let set = |d: Datum| fixed.iter().try_fold(d, |d, (name, value)| d.with_field(name, value.clone()).filter(|_| exists(value)));
    open.into_iter().filter_map(set).collect()
}

/// Whether the inputs of all processes satisfy `#[initial]`.
fn may_begin<P: Specified>(initial: &[Spec<P>], inputs: &[P::Input], parameters: &P::Parameters) -> bool {
    let first = || System::start(first(inputs, parameters), parameters.clone());
    initial.iter().all(|spec| is_true(|| spec.run.of_state(None, &first()).unwrap_or(true)))
}

/// Inputs of n processes that satisfy `#[initial]`, always the same. Equal ones come first: among many processes they are never drawn.
fn some_inputs<P: Specified>(initial: &[Spec<P>], n: usize, inputs: &[P::Input], parameters: &P::Parameters) -> Option<Vec<P::Input>> {
    let mut chance = Chance::of(0, 9001);
    let drawn = (0..DRAWS).map(|_| (0..n).map(|_| chance.of_these(inputs).clone()).collect());
    inputs.iter().map(|input| vec![input.clone(); n]).chain(drawn).find(|inputs| may_begin(initial, inputs, parameters))
}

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
    /// A survivor that has to decide has not, a termination property is missed, or the rounds of a long-lived algorithm stop.
    Undecided,
    /// A process recovered data that it never wrote, refused an undamaged log, or lost a state that it had reported.
    Recovery,
}

impl What {
    /// All of them.
    pub const ALL: [What; 5] = [What::Replay, What::Property, What::Alarm, What::Undecided, What::Recovery];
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
    /// The assumptions that the run violated. Properties are not required of an instance that violates an assumed predicate;
    /// of a long-lived one they are required until then.
    pub outside: Vec<&'static str>,
    /// Why survivors need not decide, when they have not.
    pub excused: Option<String>,
}

/// Runs a plan and judges it.
pub fn judged<P: Specified>(plan: Plan, choices: &Choices<P>, oracle: &Oracle<P>) -> Judged {
    judged_with_coverage(plan, choices, oracle).0
}

fn judged_with_coverage<P: Specified>(plan: Plan, choices: &Choices<P>, oracle: &Oracle<P>) -> (Judged, Coverage) {
    let (outcome, coverage) = run_with(&plan, &choices.task(&plan), &choices.setup(&plan), oracle);
    let goal = match (&choices.long_lived, choices.promises_outputs) {
        (Some(_), _) => Goal::Serve,
        (None, true) => Goal::Decide,
        (None, false) => Goal::Terminate,
    };
    let judged = judge(plan, outcome, goal);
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

fn judge(plan: Plan, outcome: Outcome, goal: Goal) -> Judged {
    let mut outside: Vec<&'static str> = outcome.findings.iter().flat_map(|f| f.outside.iter().map(|(name, _)| *name)).collect();
    outside.extend(outcome.forgot.map(|_| "stable storage"));
    outside.sort_unstable();
    outside.dedup();
    let mut failures = vec![];
    for (instance, Findings { mismatch, broken, outside, bound, .. }) in outcome.findings.iter().enumerate() {
        if let Some(mismatch) = mismatch {
            failures.push(Failure { what: What::Replay, says: format!("instance {instance}: {mismatch}") });
        }
        if let Some(Bound::Missed(p)) = bound {
            let missed = if goal == Goal::Decide { format!("{p} has not decided") } else { "`#[termination]` does not hold".into() };
            let says = format!("instance {instance}: {missed} after as many good phases as the proof requires");
            failures.push(Failure { what: What::Undecided, says });
        }
        let is_required = |after: usize| outside.iter().all(|(_, violated)| goal == Goal::Serve && after <= *violated);
        for (name, round) in broken.iter().filter(|(_, after)| is_required(*after)) {
            let says = format!("instance {instance}: `{name}` does not hold after {round} rounds");
            failures.push(Failure { what: What::Property, says });
        }
    }
    for (instance, name) in outcome.told.iter().filter(|(instance, _)| outcome.findings[*instance as usize].outside.is_empty()) {
        let says = format!("instance {instance}: `{name}` does not hold for the outputs reported to applications");
        failures.push(Failure { what: What::Property, says });
    }
    for (p, instance, alarm) in &outcome.alarms {
        failures.push(Failure { what: What::Alarm, says: format!("instance {instance}, {p}: {alarm}") });
    }
    for (p, what) in &outcome.recoveries {
        failures.push(Failure { what: What::Recovery, says: format!("{p}: {what}") });
    }
    let mut excused = None;
    if let Some((p, instance)) = outcome.undecided.first().filter(|_| goal == Goal::Serve) {
        failures.push(Failure {
            what: What::Undecided,
            says: format!("instance {instance}: {p} executes no more rounds after all faults ended"),
        });
    } else if !outcome.undecided.is_empty() {
        let blocked = |instance: u64| outcome.findings[instance as usize].blocked;
        let open: Vec<_> = outcome.undecided.iter().filter(|(_, instance)| !blocked(*instance)).collect();
        excused = match (&outcome.excuse, open.first()) {
            (Some(why), _) => Some(why.clone()),
            (None, None) => Some("a round waits for more processes than survive".into()),
            (None, Some(_)) if !outside.is_empty() => Some(format!("the run violates assumptions: {}", outside.join(", "))),
            (None, Some((p, instance))) => {
                let says = format!("instance {instance}: {p} has not decided after all faults ended (missing decisions: {})", open.len());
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
    /// Runs whose first instance had as many good phases as the proof requires. All processes had decided by then, or the run fails.
    /// For a termination property that requires no outputs and has no bound: the runs in whose first instance it held.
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
        self.pairs += if decides { plan.slots * outcome.alive.iter().filter(|alive| **alive).count() as u64 } else { 0 };
        self.excused += if excused.is_some() { outcome.undecided.len() as u64 } else { 0 };
        self.outside += u64::from(!outside.is_empty());
        self.bounded += u64::from(outcome.findings.first().is_some_and(|first| first.bound == Some(Bound::Kept)));
        self.hostile += u64::from(plan.hostile && plan.weather.share(FaultKind::Loss) >= 200);
        self.fired.add(&outcome.fired);
        let fired: Vec<FaultKind> = FaultKind::ALL.into_iter().filter(|kind| outcome.fired.times(*kind) > 0).collect();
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
        other.failed.into_iter().for_each(|(what, count)| *self.failed.entry(what).or_default() += count);
        other.with.into_iter().for_each(|(kind, count)| *self.with.entry(kind).or_default() += count);
        other.together.into_iter().for_each(|(pair, count)| *self.together.entry(pair).or_default() += count);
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

/// Runs seeds on several threads; the result does not depend on their number. Before each run, `going` gets the number of runs so far and
/// returns whether to continue.
pub fn campaign<P: Specified>(
    swarm: &Swarm,
    choices: &Choices<P>,
    seeds: std::ops::Range<u64>,
    threads: usize,
    going: &(dyn Fn(u64) -> bool + Sync),
) -> Tally {
    campaign_with_coverage(swarm, choices, seeds, threads, going).0
}

/// As [`campaign`], and also returns how much the runs have tested.
pub fn campaign_with_coverage<P: Specified>(
    swarm: &Swarm,
    choices: &Choices<P>,
    seeds: std::ops::Range<u64>,
    threads: usize,
    going: &(dyn Fn(u64) -> bool + Sync),
) -> (Tally, Coverage) {
    campaign_of(swarm, &|| judging(choices), choices.long_lived.is_none(), seeds, threads, going)
}

fn campaign_of<'a>(
    swarm: &Swarm,
    judging: &(dyn Fn() -> Judging<'a> + Sync),
    decides: bool,
    seeds: std::ops::Range<u64>,
    threads: usize,
    going: &(dyn Fn(u64) -> bool + Sync),
) -> (Tally, Coverage) {
    // If the algorithm is interpreted, the worker threads run the one that is in force on this thread.
    let in_force = InForce::here();
    let Ok(tallies) = heardof_parallel::fold(threads, seeds.clone().take_while(|seed| going(seed - seeds.start)), |seeds| {
        in_force.during(|| {
            let (judged, mut tally, mut coverage) = (judging(), Tally::default(), Coverage::default());
            for (run, covered) in seeds.map(|seed| judged(swarm.plan(seed))) {
                tally.enter(run, decides);
                coverage.add(&covered);
            }
            Ok::<_, Infallible>((tally, coverage))
        })
    });
    let (mut total, mut coverage) = (Tally::default(), Coverage::default());
    for (tally, covered) in tallies {
        total.add(tally);
        coverage.add(&covered);
    }
    (total, coverage)
}

/// The smallest plan found that still fails in the same way: fewer faults, instances, requests, processes.
pub fn shrink<P: Specified>(plan: &Plan, what: What, choices: &Choices<P>) -> Judged {
    let (sizes, judged) = (choices.of_size.keys().iter().copied().collect::<Vec<_>>(), judging(choices));
    shrink_of(plan, what, &sizes, !choices.requests.is_empty(), &|plan| judged(plan).0)
}

fn shrink_of(plan: &Plan, what: What, sizes: &[usize], has_requests: bool, judged: &dyn Fn(Plan) -> Judged) -> Judged {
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
            smaller.extend((has_requests && burst > 0 && burst < now.burst).then(|| Plan { burst, ..now.clone() }));
        }
        smaller.extend(sizes.iter().filter(|n| **n < now.n).map(|n| Plan { n: *n, ..now.clone() }));
        smaller.extend(now.weather.kinds().map(|kind| Plan { weather: now.weather.clone().with(kind, 0), ..now.clone() }));
        smaller.extend(
            [2, 4]
                .map(|part| Plan { stormy: now.stormy - now.stormy / part, ..now.clone() })
                .into_iter()
                .filter(|p| p.stormy >= 10 * p.timeout),
        );
        smaller.extend(now.weather.kinds().filter(|kind| now.weather.share(*kind) > 1).map(|kind| {
            let share = now.weather.share(kind) / 2;
            Plan { weather: now.weather.clone().with(kind, share), ..now.clone() }
        }));
        match smaller.iter().find_map(fails) {
            Some(judged) => best = judged,
            None => return best,
        }
    }
}

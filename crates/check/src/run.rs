//! `check`: all sizes, parameters and initial configurations, on any number of threads.

mod assemble;
mod glance;
mod patience;
mod shown;

use crate::counterexample::Counterexample;
use crate::explore::{Budget, Halt, Reach, explore};
use crate::fault::{Fault, faults};
use crate::joint::Numbered;
use crate::judge::Judge;
use crate::live::{self, Liveness, Phases};
use crate::options::{CheckError, MAX_N, Options, configurations, parameters, requests};
use crate::predicate::{Rule, Unsupported, of_round};
use crate::step::{Setting, Stepper};
use crate::text::Facts;
use assemble::{assemble, smallest_of_each};
use glance::glance;
use heardof_core::datum::Bounds;
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::{Datum, Pid, Set};
use shown::{show_failure, show_found};
use std::sync::Mutex;
use std::sync::PoisonError;
use std::sync::atomic::{AtomicBool, Ordering};

/// The figures of one size and one value of the parameters.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Figures {
    /// The number of processes.
    pub n: usize,
    /// The parameters.
    pub parameters: Datum,
    /// First configurations, up to renaming.
    pub configurations: u64,
    /// States, up to renaming.
    pub states: u64,
    /// Successors: products of the distinct outcomes of the processes, over all states.
    pub successors: u128,
    /// Of them generated, the others being renamings of these.
    pub generated: u64,
    /// Heard-of assignments covered, over all states.
    pub assignments: u128,
    /// Rounds to the deepest state.
    pub depth: usize,
    /// Rounds explored, if the text tells them apart; `None`: all rounds.
    pub rounds: Option<usize>,
    /// Consecutive good phases after which all processes have terminated, from every reachable state; `None`: not checked.
    pub good_phases: Option<usize>,
    /// Boundary states, not terminated, in which the predicates admit nothing any more and some process has halted.
    pub blocked: u64,
    /// The same with no process halted: runs that no admissible run continues.
    pub dead_ends: u64,
}

/// A violation with a run that shows it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Violation {
    /// The name of what is violated, `validity` say, or `stuck`.
    pub property: String,
    /// How: "property", "invariant", "lemma", "liveness", "stuck", "vacuous".
    pub kind: &'static str,
    /// In words.
    pub explanation: String,
    /// The run.
    pub run: Counterexample,
}

/// What `check` found.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Report {
    /// For each size and value of the parameters.
    pub figures: Vec<Figures>,
    /// The smallest violation of each property.
    pub violations: Vec<Violation>,
    /// How processes were told apart, what was assumed, what was not looked at.
    pub notes: Vec<String>,
}

impl Report {
    /// Whether nothing is violated.
    pub fn holds(&self) -> bool {
        self.violations.is_empty()
    }
}

/// News of a running check.
#[derive(Clone, Copy, Debug)]
pub struct Progress {
    /// The number of processes being looked at.
    pub n: usize,
    /// First configurations done.
    pub done: usize,
    /// Of so many.
    pub total: usize,
}

/// The input of each process, for every initial configuration.
type Configurations = Vec<Vec<Datum>>;

/// A system to explore.
pub(crate) struct Size {
    pub(crate) n: usize,
    pub(crate) parameters: Datum,
    pub(crate) phases: usize,
    pub(crate) fault: Fault,
    pub(crate) requests: Vec<Datum>,
}

struct Task {
    size: usize,
    inputs: Vec<Datum>,
}

/// Every system within `options`, with its first configurations.
pub(crate) fn cases(
    machine: &dyn Machine,
    facts: &Facts,
    options: &Options,
    relating: bool,
) -> Result<Vec<(Size, Configurations)>, CheckError> {
    let a = machine.algorithm();
    let mut cases = vec![];
    let sizes = options.sizes(machine, facts, relating)?;
    let last = *sizes.end();
    for n in sizes {
        if n > MAX_N {
            let size = format!("{n} processes have 2^{} heard-of assignments per round", n * n);
            return Err(CheckError::TooLarge { what: format!("n = {n}"), size, advice: format!("lower -n to at most {MAX_N}") });
        }
        let phases = options.phases(a, n);
        let all = match parameters(machine, facts, options, n) {
            Err(CheckError::NoParameters { .. }) if options.n.is_none() => vec![],
            other => other?,
        };
        for d in all {
            let apart = facts.told_apart(machine, n, &d, 0, if facts.uses_round { phases } else { 1 });
            let apart = apart.map_err(|why| CheckError::Stuck { function: "coordinator".into(), why })?;
            let bounds = Bounds { n, values: options.values.count(n), phases, nat: n };
            let requests = requests(a, facts, &bounds)?;
            for fault in faults(machine, facts, &d, &bounds, apart)? {
                let all = configurations(&a.input, &bounds, apart, fault.byzantine)?;
                cases.push((Size { n, parameters: d.clone(), phases, fault, requests: requests.clone() }, all));
            }
        }
    }
    if cases.is_empty() { Err(CheckError::NoParameters { n: last }) } else { Ok(cases) }
}

/// What the text says, with renaming switched off where that is asked for.
pub(crate) fn facts(a: &Algorithm, options: &Options) -> Facts {
    let mut facts = Facts::of(a);
    if !options.reduce {
        facts.asymmetric = Some("reduction is switched off".into());
        facts.split = false;
    }
    facts
}

/// The rules of each round: any phase, and a good phase for `stage`. They are evaluated, so `a` is [`Interpreted::text`].
pub(crate) fn rules(a: &Algorithm, stage: Option<usize>, first_number: u32) -> Result<Vec<Numbered>, CheckError> {
    let rule = |(k, round): (usize, &heardof_core::ir::Round)| {
        let unsupported = |u: Unsupported| CheckError::Unsupported { what: format!("the predicate `{}` {}", u.predicate, u.why) };
        let rule = Rule::of(of_round(&a.specs, &round.name, stage)).map_err(unsupported)?;
        Ok(Numbered::new(rule, first_number + k as u32))
    };
    a.rounds.iter().enumerate().map(rule).collect()
}

/// The rules of any phase and of the good phases of every stage.
pub(crate) fn phases(a: &Algorithm) -> Result<Phases, CheckError> {
    let live = a.specs.iter().any(|s| matches!(s.kind, SpecKind::Liveness { .. }));
    let stages = a.specs.iter().filter_map(|s| if let SpecKind::Progress { stage, .. } = s.kind { Some(stage) } else { None }).max();
    let rounds = a.rounds.len() as u32;
    let stages = if live { stages.unwrap_or(1) } else { 0 };
    let good = (1..=stages).map(|stage| rules(a, Some(stage), rounds * stage as u32)).collect::<Result<_, _>>()?;
    Ok(Phases { good, any: rules(a, None, 0)? })
}

/// Checks `machine`; `progress` is called after every first configuration.
pub fn check(machine: &dyn Machine, options: &Options, progress: &(dyn Fn(Progress) + Sync)) -> Result<Report, CheckError> {
    check_until(machine, options, progress, &AtomicBool::new(false))
}

/// The same with a deadline: once `late` is true, cases that the user did not request are left out and reported.
pub fn check_until(
    machine: &dyn Machine,
    options: &Options,
    progress: &(dyn Fn(Progress) + Sync),
    late: &AtomicBool,
) -> Result<Report, CheckError> {
    check_reporting(machine, options, progress, &|_| {}, late)
}

/// As [`check_until`]. `on_violation` gets the violations of one number of processes before the next number begins.
pub fn check_reporting(
    machine: &dyn Machine,
    options: &Options,
    progress: &(dyn Fn(Progress) + Sync),
    on_violation: &dyn Fn(&Violation),
    late: &AtomicBool,
) -> Result<Report, CheckError> {
    let a = machine.algorithm();
    let facts = facts(a, options);
    let text = Interpreted::new(a.clone());
    let relating = phases(a)?.any.iter().any(|r| !r.rule.is_local()) || facts.uses_kernel;
    let cases = cases(machine, &facts, options, relating)?;
    let smallest = cases.first().map(|(size, _)| size.n);
    let (mut sizes, mut outcomes, mut left_out, mut told) = (vec![], vec![], vec![], vec![]);
    let mut cases = cases.into_iter().peekable();
    while let Some((size, configurations)) = cases.next() {
        let (start, n, parameters) = (sizes.len(), size.n, size.parameters.clone());
        let mut tasks: Vec<Task> = configurations.into_iter().map(|inputs| Task { size: start, inputs }).collect();
        sizes.push(size);
        while let Some((size, configurations)) = cases.next_if(|(other, _)| other.n == n && other.parameters == parameters) {
            tasks.extend(configurations.into_iter().map(|inputs| Task { size: sizes.len(), inputs }));
            sizes.push(size);
        }
        // Where nothing of one number of processes could be looked at in time, that is so of the next as well.
        if left_out.last().is_some_and(|(last, _)| *last < n && !sizes[..start].iter().any(|size: &Size| size.n >= *last)) {
            left_out.push((n, parameters));
            sizes.truncate(start);
            continue;
        }
        let unasked = options.n.is_none() && Some(n) != smallest;
        let budget = if unasked { Some(options.limit_unasked) } else { options.limit_asked }.map(|limit| Budget::new(limit, late));
        let shared =
            Shared { machine, text: &text, facts: &facts, options, sizes: &sizes, tasks: &tasks, budget: budget.as_ref(), depth: None };
        let found = shared.run(progress);
        let too_large = budget.is_some() && matches!(found, Err(CheckError::TooLarge { .. }));
        if too_large || budget.is_some_and(|budget| budget.overspent()) {
            sizes.truncate(start);
            left_out.push((n, parameters));
        } else {
            outcomes.extend(found?);
        }
        if options.hurry && outcomes.iter().any(|outcome: &Outcome| !outcome.violations.is_empty()) {
            break;
        }
        if cases.peek().is_some_and(|(next, _)| next.n > n) {
            let mut found = smallest_of_each(outcomes.iter().flat_map(|outcome| &outcome.violations).cloned().collect());
            found.retain(|violation| !told.contains(violation));
            found.iter().for_each(on_violation);
            told.extend(found);
        }
    }
    let fine = outcomes.iter().all(|outcome| outcome.violations.is_empty());
    let most = sizes.iter().map(|size| size.n).max().unwrap_or(0);
    let glanced = if fine && options.n.is_none() { glance(machine, &text, &facts, options, most) } else { None };
    let mut report = assemble(a, &facts, &sizes, outcomes);
    if let Some((n, found)) = glanced {
        report.violations = smallest_of_each(report.violations.into_iter().chain(found).collect());
        report.notes.push(format!("n = {n} was also explored for a few rounds: the algorithm's thresholds are tightest at this size"));
    }
    report.notes.extend(left_out.chunk_by(|(n, _), (next, _)| n == next).map(|those| {
        let (n, parameters) = &those[0];
        let with = match (parameters, those.len() - 1) {
            (Datum::Unit, _) => String::new(),
            (_, 0) => format!(" and {parameters}"),
            (_, others) => format!(" and {parameters}, and with {others} other parameters"),
        };
        format!("left out, because it takes long: n = {n}{with}; check it with `-n {n}`")
    }));
    Ok(report)
}

/// What is violated within few rounds at the one size above `looked_at` at which the thresholds of the text leave least room; and that size.
pub fn least_room(machine: &dyn Machine, looked_at: usize) -> Option<(usize, Vec<Violation>)> {
    let (a, options) = (machine.algorithm(), Options::default());
    glance(machine, &Interpreted::new(a.clone()), &facts(a, &options), &options, looked_at)
}

struct Shared<'a> {
    machine: &'a dyn Machine,
    text: &'a Interpreted,
    facts: &'a Facts,
    options: &'a Options,
    sizes: &'a [Size],
    tasks: &'a [Task],
    budget: Option<&'a Budget<'a>>,
    /// Rounds to explore at most, whatever the text tells apart.
    depth: Option<u32>,
}

struct Outcome {
    size: usize,
    figures: Figures,
    good_phases_seen: u64,
    /// The rounds of the phase that are due in some state, and those that are admitted in some, as masks.
    due: u64,
    admitted: u64,
    violations: Vec<Violation>,
}

/// What one thread remembers as long as it stays with one size.
struct Worker<'a> {
    stepper: Stepper<'a>,
    judge: Judge<'a>,
    phases: Phases,
}

impl Shared<'_> {
    fn run(&self, progress: &(dyn Fn(Progress) + Sync)) -> Result<Vec<Outcome>, CheckError> {
        let (done, stop) = (Mutex::new(0), AtomicBool::new(false));
        let tasks = self.tasks.iter().take_while(|_| !stop.load(Ordering::Relaxed));
        let work = |kept: &mut Option<_>, task: &Task| -> Result<Option<Outcome>, CheckError> {
            let size = &self.sizes[task.size];
            let (worker, fresh) = match kept {
                Some((of, worker)) if *of == task.size => (worker, false),
                _ => (&mut kept.insert((task.size, self.worker(size)?)).1, true),
            };
            let Some(outcome) = self.one(task, worker, fresh)? else { return Ok(None) };
            stop.fetch_or(self.options.hurry && !outcome.violations.is_empty(), Ordering::Relaxed);
            let mut done = done.lock().unwrap_or_else(PoisonError::into_inner);
            *done += 1;
            progress(Progress { n: size.n, done: *done, total: self.tasks.len() });
            Ok(Some(outcome))
        };
        Ok(heardof_parallel::map(self.options.threads, tasks, || Ok(None), work)?.into_iter().flatten().collect())
    }

    fn worker<'b>(&'b self, size: &'b Size) -> Result<Worker<'b>, CheckError> {
        let Size { n, parameters, phases: explored, fault, requests } = size;
        let (machine, a) = (self.machine, self.text.text());
        let set = Setting { machine, text: self.text, facts: self.facts, n: *n, parameters, phases: *explored, fault, requests };
        Ok(Worker { stepper: Stepper::new(set), judge: Judge::new(a), phases: phases(a)? })
    }

    /// One first configuration. States are visited in an order that depends on what the worker saw before; which run is shown must not:
    /// one that is not `fresh` leaves what is violated to one that is.
    fn one(&self, task: &Task, worker: &mut Worker<'_>, fresh: bool) -> Result<Option<Outcome>, CheckError> {
        let Worker { stepper, judge, phases } = worker;
        let a = self.machine.algorithm();
        let size = &self.sizes[task.size];
        let again = || self.one(task, &mut self.worker(size)?, true);
        let rounds = size.phases * a.rounds.len();
        let Options { limit_states, hurry, goals_only, .. } = *self.options;
        let reach = Reach { rounds, depth: self.depth, states: limit_states, hurry, goals_only, budget: self.budget };
        let halted = |halt: Halt| too_large(a, size.n, halt);
        let Some(explored) = explore(stepper, judge, &phases.any, &task.inputs, reach).map_err(halted)? else { return Ok(None) };
        if !fresh && !explored.found.is_empty() {
            return again();
        }
        let mut violations = vec![];
        for found in &explored.found {
            violations.push(show_found(a, stepper, phases, &explored, found)?);
        }
        let mut figures = Figures {
            n: size.n,
            parameters: size.parameters.clone(),
            configurations: 1,
            states: explored.states.len() as u64,
            successors: explored.successors,
            generated: explored.generated,
            assignments: explored.assignments,
            depth: explored.depth,
            rounds: self.facts.uses_round.then_some(rounds),
            good_phases: None,
            blocked: 0,
            dead_ends: 0,
        };
        let mut good_phases_seen = 0;
        if self.options.liveness && !phases.good.is_empty() && violations.is_empty() {
            let reach = live::Reach { rounds, patience: 0, ladder: !goals_only };
            let mut live = Liveness::of(stepper, judge, phases, &explored, reach).map_err(halted)?;
            if !fresh && !live.failures.is_empty() {
                return again();
            }
            let shown = live.failures.iter().map(|failure| show_failure(a, stepper, phases, &explored, failure));
            violations = shown.collect::<Result<_, _>>()?;
            // A mutant that needs more phases than were explored is noticed, and there are many mutants.
            if self.facts.uses_round && !goals_only {
                self.confirm(size, &task.inputs, &mut live, &mut violations)?;
            }
            (figures.good_phases, good_phases_seen) = (Some(live.bound), live.good_phases);
            [figures.blocked, figures.dead_ends] = live.blocked;
        }
        let (due, admitted) = (explored.due, explored.admitted);
        Ok(Some(Outcome { size: task.size, figures, good_phases_seen, due, admitted, violations }))
    }
}

pub(crate) fn too_large(a: &Algorithm, n: usize, halt: Halt) -> CheckError {
    let what = format!("{} with n = {n}", a.name);
    match halt {
        Halt::States(count) => CheckError::TooLarge {
            what,
            size: format!("more than {count} states from one initial configuration"),
            advice: "lower -n, --values or --phases".into(),
        },
        Halt::Assignments(count) => {
            let advice = "lower -n, or write the predicate over one or two processes".into();
            CheckError::TooLarge { what, size: format!("{count} heard-of assignments for a single state"), advice }
        }
        Halt::Spec(spec, why) => CheckError::Stuck { function: a.specs[spec].name.clone(), why },
        Halt::Function(function, why) => CheckError::Stuck { function: function.into(), why },
    }
}

/// A set of process ids from a list of numbers: for tests and printed runs.
pub fn pids(numbers: &[usize]) -> Set<Pid> {
    numbers.iter().map(|k| Pid::new(*k)).collect()
}

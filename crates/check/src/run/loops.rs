//! Decides termination by a search for *fair loops*: loops without the goal in which every fair
//! event happens. An event is a `#[fair]` function, for one process if it takes one, or the good
//! phase of a stage.
//!
//! It decides the goals that `live` leaves open: those with a process or with fairness, and those
//! whose states never close. A run has two parts. It begins with arbitrary phases, and then
//! *settles*: its phases satisfy the `eventually_always` predicates. The search deepens the first
//! part, and follows the second from every state for as long as the goal does not hold.
//!
//! Example: two readers end their reads in turn, so a server that waits for both never runs. The
//! loop has two phases, and each makes one event happen.

mod growth;
mod region;
mod shown;
mod system;

use super::batch::{Batch, Outcome};
use super::cases::{Size, cases};
use super::period::{folded_facts, period};
use super::{Sweep, Violation, smallest_of_each, stages};
use crate::explore::Halt;
use crate::hash::members;
use crate::limits::Signals;
use crate::live::{has_ladder, marked, needs_loops};
use crate::options::{CheckError, Options, Values};
use crate::requirement::Reason;
use crate::scope::{Scope, depths, ranges};
use crate::work::{Meter, Metered, PER_SECOND};
use heardof_core::Datum;
use heardof_core::ir::{Algorithm, SpecKind, schedule};
use heardof_core::typed::{Node, Spec, Typed};
use region::Region;
use std::collections::{BTreeMap, BTreeSet};
use system::{Goal, System};

/// The most arbitrary phases before a run settles.
const MAX_PREFIX_PHASES: usize = 64;

/// The same if the states are known to be finite.
const MAX_FINITE_PHASES: usize = 1024;

/// Up to this number of arbitrary phases, each is judged. Beyond it, the powers of two are.
const DENSE_PREFIX_PHASES: usize = 8;

/// The settled phases that are followed first, and at most, if their states do not close.
const SETTLED_PHASES: [usize; 2] = [16, 128];

/// Systems of up to so many processes must be decided. Larger ones may be left out.
const REQUIRED_N: usize = 3;

/// The work for [`Effort::Phases`].
const PATIENT_WORK: u64 = 10 * PER_SECOND;

/// The same if the caller has limited the check.
const HURRIED_WORK: u64 = PER_SECOND;

/// How far the search goes.
#[derive(Clone, Copy)]
pub(super) enum Effort {
    /// As deep as this work allows.
    Work(u64),
    /// The phases of the check.
    Phases,
}

/// What is known of one goal in one system. The worst is last.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Verdict {
    /// No run has a fair loop.
    Holds,
    /// No run that settles within so many phases has one.
    HoldsWithin(std::cmp::Reverse<usize>),
    /// The budget did not suffice for one phase, or to follow a suspect run.
    Unfinished,
    Unknown(Reason),
    Violated,
}

/// The results of one row.
#[derive(Clone, Default)]
struct Findings {
    verdicts: BTreeMap<usize, Verdict>,
    violations: Vec<Violation>,
    notes: Vec<String>,
    has_fair_run: bool,
    /// Some initial configuration has states that were not explored.
    is_cut: bool,
}

/// What a search has found, by the number of processes and the parameters.
#[derive(Default)]
pub(super) struct Found(Vec<((usize, Datum), Findings)>);

impl Found {
    /// The loops that only this search can find.
    pub(super) fn own_loops(&self, a: &Algorithm) -> Vec<Violation> {
        let is_own = |it: &&Violation| {
            let goal = a.specs.iter().position(|spec| spec.name == it.property);
            it.loop_grows || goal.is_some_and(|goal| needs_loops(a, goal))
        };
        self.0.iter().flat_map(|(_, it)| &it.violations).filter(is_own).cloned().collect()
    }

    fn of(&self, row: &Outcome) -> Option<&Findings> {
        let key = (row.figures.n, row.figures.parameters.clone());
        self.0.iter().find(|(known, _)| *known == key).map(|(_, findings)| findings)
    }
}

/// Decides the open goals of `sweep`. What an `earlier`, shorter search has found stands where a
/// limit ends this one.
pub(super) fn decide(
    batch: Batch<'_>,
    sweep: &mut Sweep,
    effort: Effort,
    earlier: &Found,
) -> Result<Found, CheckError> {
    let (a, options) = (batch.machine.algorithm(), batch.options);
    let is_open = |row: &Outcome, goal: usize| {
        row.coverage.reason(goal) == Some(Reason::Bounded)
            && (needs_loops(a, goal) || !options.goals_only)
    };
    let mut goals = marked(a, SpecKind::is_goal);
    goals.retain(|goal| sweep.rows.iter().any(|row| is_open(row, *goal)));
    if sweep.violations.is_empty() {
        sweep.violations = earlier.own_loops(a);
    }
    if !sweep.violations.is_empty() {
        for goal in goals.into_iter().filter(|goal| needs_loops(a, *goal)) {
            sweep.rows.iter_mut().for_each(|row| row.coverage.doubt(goal, Reason::OtherViolation));
        }
        return Ok(Found::default());
    }
    // A schedule has no coordinators for later phases.
    if goals.is_empty() || schedule::is_scheduled(a) {
        return Ok(Found::default());
    }

    // If there are larger systems, the required ones get two thirds of the work.
    let is_required = |row: &Outcome| row.figures.n <= required_size(batch);
    let required = sweep.rows.iter().filter(|row| is_required(row)).count() as u64;
    let larger = sweep.rows.len() as u64 - required;
    let parts = |row: &Outcome| match is_required(row) {
        _ if required == 0 || larger == 0 => required + larger,
        true => (3 * required).div_ceil(2),
        false => 3 * larger,
    };

    let mut all = vec![];
    for row in &sweep.rows {
        let open = Vec::from_iter(goals.iter().copied().filter(|goal| is_open(row, *goal)));
        let mut findings = of_row(batch, row, &open, (effort, parts(row)))?;
        let is_unfinished = findings.verdicts.values().max() == Some(&Verdict::Unfinished);
        if is_unfinished
            && batch.signals.limit().is_some()
            && let Some(known) = earlier.of(row)
        {
            findings = known.clone();
        }
        sweep.violations.extend(findings.violations.iter().cloned());
        sweep.notes.extend(findings.notes.iter().cloned());
        all.push(findings);
        if !sweep.violations.is_empty() {
            break;
        }
    }
    sweep.notes.dedup();

    if sweep.violations.is_empty() && a.has_fairness() {
        report_vacuity(batch, sweep, &mut all);
    }
    for goal in goals {
        record(batch, sweep, &all, goal);
    }
    sweep.violations = smallest_of_each(std::mem::take(&mut sweep.violations));

    let keys = sweep.rows.iter().map(|row| (row.figures.n, row.figures.parameters.clone()));
    Ok(Found(keys.zip(all).collect()))
}

/// Whether some goal may be left to this search.
pub(super) fn may_be_needed(Batch { machine, facts, options, .. }: Batch<'_>) -> bool {
    let a = machine.algorithm();
    let may_stay_open = |goal| needs_loops(a, goal) || facts.uses_round && !has_ladder(a);
    options.liveness
        && !stages(a).is_empty()
        && marked(a, SpecKind::is_goal).into_iter().any(may_stay_open)
}

/// One note for each assumption of liveness that reads a field which `goal` reads too.
pub(super) fn circular_assumptions(typed: &Typed, goal: &str) -> Vec<String> {
    let fields = |spec: &Spec| {
        let mut found = BTreeSet::new();
        for body in typed.reachable([&spec.function]) {
            body.walk(&mut |e| {
                if let Node::Field(of, member) = &e.node
                    && typed.sort(&of.ty).as_ref() == Some(&typed.source.state)
                {
                    found.insert(member.name.clone());
                }
            });
        }
        found
    };

    let of_goal = typed.specs.iter().find(|it| it.name == goal).map(fields).unwrap_or_default();
    let is_assumed =
        |it: &&Spec| matches!(it.kind, SpecKind::Liveness { .. } | SpecKind::Fair { .. });
    let note = |spec: &Spec| {
        let field = fields(spec).intersection(&of_goal).next()?.clone();
        Some(format!(
            "the assumption `{}` reads the state: `{field}`, as the goal `{goal}` does; make sure that \
             it does not assume the goal",
            spec.name
        ))
    };
    typed.specs.iter().filter(is_assumed).filter_map(note).collect()
}

/// Searches every initial configuration of `row`, with one of so many parts of the work.
fn of_row(
    batch: Batch<'_>,
    row: &Outcome,
    goals: &[usize],
    (effort, parts): (Effort, u64),
) -> Result<Findings, CheckError> {
    let (a, n) = (batch.machine.algorithm(), row.figures.n);
    let mut findings = Findings::default();
    // The report says by itself that such a row has no runs, or no good phase.
    if !row.has_runs() || row.good_stages.as_ref().is_none_or(BTreeSet::is_empty) {
        let known = goals.iter().filter(|goal| needs_loops(a, **goal));
        findings.verdicts.extend(known.map(|goal| (*goal, Verdict::Holds)));
        findings.has_fair_run = true;
        return Ok(findings);
    } else if goals.is_empty() {
        return Ok(findings);
    }

    let period = batch.text.program().ok().and_then(|program| period(program.typed(), n));
    // If an algorithm reads the time, a few given phases say little about later ones.
    let is_shallow = period.is_none() && matches!(effort, Effort::Phases);
    if is_shallow && !goals.iter().any(|goal| needs_loops(a, *goal)) {
        return Ok(findings);
    }

    let mut facts = batch.facts.with_widened(row.widened);
    if let Some(period) = period {
        facts = folded_facts(&facts, period);
    }
    // An event belongs to one process, so a loop up to renaming need not be fair.
    facts.forbid_renaming("fairness tells the processes apart");

    let options = &Options { values: Values::Fixed(row.bounds.values), ..batch.options.clone() };
    let batch = Batch { facts: &facts, options, period: period.unwrap_or(1), ..batch };
    let cases = match cases(batch.machine, &facts, options, n, &row.figures.parameters) {
        Err(CheckError::TooLarge { .. }) => {
            findings.verdicts.extend(goals.iter().map(|goal| (*goal, Verdict::Unfinished)));
            findings.is_cut = true;
            return Ok(findings);
        }
        other => other?,
    };

    let shares = parts * cases.iter().map(|case| case.inputs.len() as u64).sum::<u64>().max(1);
    let (work, phases) = match (effort, row.figures.rounds) {
        (Effort::Work(work), Some(_)) => (work, MAX_PREFIX_PHASES),
        (Effort::Work(work), None) => (work, MAX_FINITE_PHASES),
        (Effort::Phases, rounds) => (
            if options.limit_asked.is_some() { HURRIED_WORK } else { PATIENT_WORK },
            rounds.map_or(MAX_FINITE_PHASES, |rounds| rounds / a.rounds.len()),
        ),
    };
    let budget = Budget { limit: work / shares, phases };

    for case in &cases {
        for inputs in case.inputs.iter() {
            search(batch, (&case.size, &inputs), goals, budget, &mut findings)?;
            if !findings.violations.is_empty() {
                return Ok(findings);
            }
        }
    }
    Ok(findings)
}

/// The work for one initial configuration.
#[derive(Clone, Copy)]
struct Budget {
    limit: u64,
    /// The most arbitrary phases.
    phases: usize,
}

/// Adds what the runs from one initial configuration show to `findings`.
fn search(
    batch: Batch<'_>,
    (size, inputs): (&Size, &[Datum]),
    goals: &[usize],
    budget: Budget,
    findings: &mut Findings,
) -> Result<(), CheckError> {
    let a = batch.machine.algorithm();
    let meter = Meter::new(budget.limit);
    let machine = Metered::new(batch.machine, batch.text, size.n, &meter);
    let signals = Signals { meter: Some(&meter), ..batch.signals };
    let metered = Batch { machine: &machine, signals, ..batch };
    let Some(system) = System::new(metered.worker(size, batch.facts)?, inputs)? else {
        return Ok(());
    };

    let verdicts = goals.iter().map(|goal| (*goal, Verdict::Unfinished)).collect();
    let mut search = Search { system, verdicts, suspect: None, findings, unmetered: batch.signals };
    match search.deepen(budget, &meter) {
        Ok(()) => {}
        Err(Halt::Spec(spec, why)) if !signals.stopped() => {
            return Err(CheckError::Stuck { function: a.specs[spec].name.clone(), why });
        }
        Err(Halt::Function(_, why)) if !signals.stopped() => {
            search.findings.notes.push(format!(
                "n = {}: a round of the search for fair loops has no result: {why}",
                size.n
            ));
            search.verdicts.values_mut().for_each(|it| *it = Verdict::Unknown(Reason::Bounded));
        }
        // The verdicts of fewer phases stand, unless a run was seen that may never reach its goal.
        Err(_) => search.verdicts.extend(search.suspect.map(|it| (it, Verdict::Unfinished))),
    }

    let Search { system, verdicts, findings, .. } = search;
    findings.is_cut |=
        !system.is_closed() || verdicts.values().any(|it| *it == Verdict::Unfinished);
    for (goal, verdict) in verdicts {
        findings.verdicts.entry(goal).and_modify(|it| *it = verdict.max(*it)).or_insert(verdict);
    }
    Ok(())
}

/// The search from one initial configuration.
struct Search<'a, 'f> {
    system: System<'a>,
    verdicts: BTreeMap<usize, Verdict>,
    /// The goal that some run is still avoiding, while the search follows that run further.
    suspect: Option<usize>,
    findings: &'f mut Findings,
    /// The signals without the budget, which must not stop the building of a run.
    unmetered: Signals<'a>,
}

impl Search<'_, '_> {
    fn deepen(&mut self, budget: Budget, meter: &Meter) -> Result<(), Halt> {
        for phases in 1.. {
            self.system.deepen()?;
            let is_closed = self.system.is_closed();
            // The next level costs more than all before it, and a suspect needs work too.
            let is_last = is_closed || meter.spent() > budget.limit / 3 || phases >= budget.phases;
            if !is_last && phases > DENSE_PREFIX_PHASES && !phases.is_power_of_two() {
                continue;
            }

            if !self.findings.has_fair_run {
                self.findings.has_fair_run = region::has_fair_run(&mut self.system)?;
            }
            for spec in Vec::from_iter(self.verdicts.keys().copied()) {
                let verdict = self.judge(spec, phases)?;
                self.verdicts.insert(spec, verdict);
            }
            if is_last || !self.findings.violations.is_empty() || meter.spent() > budget.limit / 3 {
                break;
            }
        }
        Ok(())
    }

    /// The verdict on the runs that settle within `phases`.
    fn judge(&mut self, spec: usize, phases: usize) -> Result<Verdict, Halt> {
        let mut verdict = match self.system.is_closed() {
            true => Verdict::Holds,
            false => Verdict::HoldsWithin(std::cmp::Reverse(phases)),
        };
        let stepper = &self.system.stepper;
        let processes = match stepper.set.machine.algorithm().specs[spec].kind.is_for_each() {
            true => members(stepper.following()).map(Some).collect(),
            false => vec![None],
        };

        for process in processes {
            let goal = self.system.goal(spec, process)?;
            verdict = verdict.max(self.follow(&goal)?.unwrap_or(verdict));
            self.suspect = None;
            if verdict == Verdict::Violated {
                break;
            }
        }
        Ok(verdict)
    }

    /// Follows the settled runs without `goal`. `None` if all fair ones reach it.
    fn follow(&mut self, goal: &Goal) -> Result<Option<Verdict>, Halt> {
        let mut region = Region::new(&mut self.system, Some(goal))?;
        let mut horizon = if self.system.is_closed() { usize::MAX } else { SETTLED_PHASES[0] };
        loop {
            region.extend(&mut self.system, horizon)?;
            let lasso = match region.fair_loop(&self.system) {
                None if region.is_cut() => growth::repeating(&mut self.system, &region, goal)?,
                exact => exact,
            };
            if let Some(lasso) = lasso {
                let signals = std::mem::replace(&mut self.system.stepper.signals, self.unmetered);
                let violation = shown::violation(&mut self.system, goal, &lasso);
                self.system.stepper.signals = signals;
                self.findings.violations.push(violation?);
                return Ok(Some(Verdict::Violated));
            }

            if !region.is_cut() || region.is_cut_unfair(&self.system, horizon)? {
                return Ok(region.doubt(&mut self.system)?.map(Verdict::Unknown));
            } else if horizon >= SETTLED_PHASES[1] {
                return Ok(Some(Verdict::Unknown(Reason::Bounded)));
            }
            self.suspect = Some(goal.spec);
            horizon *= 2;
        }
    }
}

/// Reports the rows in which no run satisfies the fairness. As with good phases, the assumptions
/// may exclude some parameters, but not a number of processes.
fn report_vacuity(batch: Batch<'_>, sweep: &mut Sweep, all: &mut [Findings]) {
    let a = batch.machine.algorithm();
    let sizes = sweep.rows.iter().map(|row| row.figures.n);
    let fair = sizes.zip(&*all).filter(|(_, it)| it.has_fair_run).map(|(n, _)| n);
    let fair = BTreeSet::from_iter(fair);
    let names = marked(a, |kind| matches!(kind, SpecKind::Fair { .. }));
    let names = Vec::from_iter(names.into_iter().map(|spec| a.specs[spec].name.clone()));

    for (row, findings) in sweep.rows.iter().zip(all).filter(|(_, it)| !it.has_fair_run) {
        let (n, listed) = (row.figures.n, names.join(", "));
        let verdicts = findings.verdicts.values_mut().filter(|it| **it != Verdict::Unfinished);
        if !findings.is_cut && fair.contains(&n) {
            verdicts.for_each(|it| *it = Verdict::Holds);
            sweep.notes.push(format!(
                "n = {n} and {}: no run is fair ({listed}), so liveness is vacuous",
                row.figures.parameters
            ));
            continue;
        }

        verdicts.for_each(|it| *it = Verdict::Unknown(Reason::NoFairRun));
        if !findings.is_cut && !findings.verdicts.is_empty() {
            let why = format!("no run is fair ({listed}) with n = {n}: liveness is vacuous");
            sweep.violations.push(super::assemble::vacuous(names.clone(), why, &row.figures));
        }
    }
}

/// The largest system that a verdict must cover.
pub(super) fn required_size(batch: Batch<'_>) -> usize {
    REQUIRED_N.max(batch.facts.sizes.contended())
}

/// Enters the verdicts on `goal` into the rows, and its bounds into `sweep`.
fn record(batch: Batch<'_>, sweep: &mut Sweep, all: &[Findings], goal: usize) {
    let required = required_size(batch);
    let smallest = sweep.rows.iter().find(|row| row.has_runs()).map_or(0, |row| row.figures.n);
    let (mut scopes, mut left_out) = (Vec::<Scope>::new(), BTreeSet::new());

    for (k, row) in sweep.rows.iter_mut().enumerate() {
        let (n, rounds) = (row.figures.n, batch.machine.algorithm().rounds.len());
        let is_optional = n > required.max(smallest) && batch.options.n.is_none();
        let verdict = all.get(k).and_then(|findings| findings.verdicts.get(&goal));
        let phases = match verdict {
            _ if !sweep.violations.is_empty() => {
                row.coverage.doubt(goal, Reason::OtherViolation);
                continue;
            }
            None => row.figures.rounds.map(|explored| explored / rounds),
            Some(Verdict::Holds) => None,
            Some(Verdict::HoldsWithin(phases)) => Some(phases.0),
            Some(Verdict::Unfinished) if is_optional => {
                left_out.insert(n);
                None
            }
            Some(Verdict::Unknown(reason)) => {
                row.coverage.withdraw(goal, Reason::Bounded);
                row.coverage.doubt(goal, *reason);
                row.figures.good_phases = None;
                continue;
            }
            Some(Verdict::Unfinished | Verdict::Violated) => continue,
        };
        if verdict.is_some() {
            row.coverage.withdraw(goal, Reason::Bounded);
            row.figures.good_phases = None;
        }

        match scopes.last_mut().filter(|scope| scope.n == n) {
            Some(scope) => scope.phases = scope.phases.into_iter().chain(phases).min(),
            None if !row.has_runs() => {}
            None => {
                scopes.push(Scope { n, values: row.bounds.values, phases, all_parameters: true })
            }
        }
    }
    scopes.retain(|scope| !left_out.contains(&scope.n));

    let name = &batch.machine.algorithm().specs[goal].name;
    let holds = sweep.rows.iter().all(|row| row.coverage.reason(goal).is_none());
    if holds && scopes.iter().any(|scope| scope.phases.is_some()) {
        sweep.notes.push(format!(
            "`{name}` holds within bounds: the runs that settle within {} have no fair loop; those \
             that go on without it were followed for at least {} more phases",
            depths(&scopes).replace("all rounds", "any number of phases"),
            SETTLED_PHASES[0]
        ));
    }
    if holds && !left_out.is_empty() {
        let sizes = ranges(left_out.iter().map(|n| *n as i128)).join(", ");
        sweep.notes.push(format!(
            "`{name}` is NOT CHECKED with n = {sizes}, because it takes long; raise --time-limit"
        ));
    }
    sweep.goal_scopes.insert(name.clone(), scopes);
}

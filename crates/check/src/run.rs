//! `check`: all sizes, parameters and initial configurations, on any number of threads.

mod assemble;
mod batch;
pub(crate) mod cases;
mod closure;
mod contents;
mod covered;
pub mod engines;
pub(crate) mod gaps;
mod glance;
mod lasso;
mod loops;
pub mod onward;
mod period;
pub mod search;
mod shown;
mod sighting;
mod stall;
mod termination;
mod witness;

use crate::cuts::Probe;
use crate::domain::{self, Widened};
use crate::explore::{Budget, Halt};
use crate::fault::drawn_from;
use crate::joint::Numbered;
use crate::limits::{Cause, Incomplete, Interrupt, Limit, MAX_SUCCESSORS, Signals};
use crate::live::Phases;
use crate::note::Note;
use crate::options::{CheckError, Options, Values};
use crate::predicate::{Rule, of_round};
use crate::quorums::tightest;
use crate::requirement::{Assessment, Reason, Status, is_liveness};
use crate::scope::{Scope, intersect};
use crate::text::{Engine, Facts};
use crate::violation::Violation;
use assemble::assemble;
use batch::{Batch, Outcome};
use cases::{admissible, cases};
use glance::glance;
use heardof_core::coverage::Sizes;
use heardof_core::history::MAX_POSSIBILITIES;
use heardof_core::ir::adversary::has_late_messages;
use heardof_core::ir::{Algorithm, EVENTUALLY_ALWAYS, SpecKind};
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::{Datum, Sort};
use std::collections::BTreeMap;

/// The figures of one size and one value of the parameters.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Figures {
    /// The number of processes.
    pub n: usize,
    /// The parameters.
    pub parameters: Datum,
    /// First configurations, up to renaming.
    pub configurations: u64,
    /// States, up to renaming. Decision diagrams count all states, and the count saturates.
    pub states: u64,
    /// Successors: products of the distinct outcomes of the processes, over all states. It is 0
    /// with decision diagrams, as is `assignments`.
    pub successors: u128,
    /// Of them generated, the others being renamings of these. Decision diagrams count their work in
    /// this unit.
    pub generated: u64,
    /// Heard-of assignments covered, over all states.
    pub assignments: u128,
    /// Rounds to the deepest state.
    pub depth: usize,
    /// Rounds explored, if the text tells them apart; `None`: all rounds.
    pub rounds: Option<usize>,
    /// Consecutive good phases after which all processes have terminated, from every reachable
    /// state; `None`: not checked.
    pub good_phases: Option<usize>,
    /// Boundary states, not terminated, in which the predicates admit nothing any more and some
    /// process has halted.
    pub blocked: u64,
    /// The same with no process halted: runs that no admissible run continues.
    pub dead_ends: u64,
}

/// What `check` found.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Report {
    /// For each size and value of the parameters.
    pub figures: Vec<Figures>,
    /// The smallest violation of each property.
    pub violations: Vec<Violation>,
    /// How processes were told apart, what was assumed, what was not looked at.
    pub notes: Vec<Note>,
}

impl Report {
    /// Whether no violation was found. That is not the verdict: it is also true if termination or
    /// another function is unknown or not covered, or if no size was finished. [`check`] names such
    /// functions in the notes. For the verdict of the command line, call [`assess`] or
    /// [`search()`](crate::search()), and then [`Assessment::holds`].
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

/// The caller's connection to a running check: callbacks, and an interrupt.
#[derive(Clone, Copy)]
pub struct Monitor<'a> {
    pub(crate) progress: &'a (dyn Fn(Progress) + Sync),
    on_violation: &'a dyn Fn(&Violation),
    pub(crate) signals: Signals<'a>,
}

impl Default for Monitor<'_> {
    fn default() -> Self {
        Monitor { progress: &|_| {}, on_violation: &|_| {}, signals: Signals::default() }
    }
}

impl std::fmt::Debug for Monitor<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Monitor").field("signals", &self.signals).finish_non_exhaustive()
    }
}

impl<'a> Monitor<'a> {
    /// Calls `progress` after every initial configuration.
    #[must_use]
    pub fn on_progress(self, progress: &'a (dyn Fn(Progress) + Sync)) -> Self {
        Monitor { progress, ..self }
    }
    /// Calls `on_violation` with the violations of one number of processes before the next number
    /// begins.
    #[must_use]
    pub fn on_violation(self, on_violation: &'a dyn Fn(&Violation)) -> Self {
        Monitor { on_violation, ..self }
    }
    /// Stops the check when `interrupt` is raised.
    #[must_use]
    pub fn interrupted_by(self, interrupt: &'a Interrupt) -> Self {
        Monitor { signals: Signals { interrupt: Some(interrupt), ..self.signals }, ..self }
    }
}

/// The systems that fill the roles of `a`, with these `fixed` parameters.
pub fn role_sizes(a: &Algorithm, fixed: &[(String, Datum)]) -> Sizes {
    if !a.parameters.has_roles() {
        return Sizes::default();
    }

    let written = Interpreted::new(a.clone());
    let explored = crate::coordinators::explored_machine(&written).ok().flatten();
    let options = Options { parameters: fixed.to_vec(), ..Options::default() };
    Sizes::clone(&facts(&explored.unwrap_or(written), &options).sizes)
}

/// What the text says, with renaming switched off where that is asked for.
pub(crate) fn facts(machine: &dyn Machine, options: &Options) -> Facts {
    let mut facts = Facts::of_program(machine.typed_program());
    if options.parameters.iter().any(|(name, value)| is_large(machine.algorithm(), name, value)) {
        let why = "whether a large parameter overflows may depend on the order of process ids";
        facts.forbid_renaming(why);
    }
    if !options.reduce {
        facts.asymmetric = Some("reduction is switched off".into());
        facts.split = false;
        facts.shares_results = false;
        facts.engine = Engine::Rows;
    }
    facts.sizes = options.role_sizes(machine, &facts).into();
    facts
}

/// Whether the value of a parameter has a `usize` that the analysis of panics must not take for
/// small.
fn is_large(a: &Algorithm, name: &str, value: &Datum) -> bool {
    let Sort::Struct(_, fields) = heardof_core::ir::schedule::given_sort(a) else { return false };
    let mut found = false;
    for (_, sort) in fields.iter().filter(|(field, _)| *field == name) {
        value.occurrences(sort, &Sort::Nat, &mut |k| found |= *k > Datum::Nat(u16::MAX.into()));
    }
    found
}

/// The rules of each round: any phase, and a good phase for `stage`.
pub(crate) fn rules(
    text: &Interpreted,
    stage: Option<usize>,
    first_number: u32,
) -> Result<Vec<Numbered>, CheckError> {
    let program = text
        .program()
        .map_err(|why| CheckError::Stuck { function: text.algorithm().name.clone(), why })?;
    let a = program.typed();
    let rule = |(k, round): (usize, &heardof_core::typed::Round)| {
        let rule = Rule::of(program, of_round(&a.specs, &round.name, stage))?;
        Ok(Numbered::new(rule, first_number + k as u32))
    };
    a.rounds.iter().enumerate().map(rule).collect()
}

/// The stage numbers that the specification mentions, in order. It has none if it has neither
/// liveness predicates nor stages of progress.
pub(crate) fn stages(a: &Algorithm) -> Vec<usize> {
    let number = |kind: &SpecKind| match kind {
        SpecKind::Progress { stage, .. } => Some(*stage),
        SpecKind::Liveness { stage, .. } if !kind.is_eventually_always() => *stage,
        _ => None,
    };
    let numbers =
        crate::step::distinct(a.specs.iter().filter_map(|spec| number(&spec.kind)).collect());
    let has_predicate = a.has_fairness()
        || a.specs.iter().any(|spec| matches!(spec.kind, SpecKind::Liveness { .. }));
    if numbers.is_empty() && has_predicate { vec![1] } else { numbers }
}

/// The rules of any phase and of the good phases of every stage.
pub(crate) fn phases(text: &Interpreted) -> Result<Phases, CheckError> {
    let a = text.algorithm();
    let stages = stages(a);
    let good = stages
        .iter()
        .zip(1..)
        .map(|(stage, k)| rules(text, Some(*stage), k * a.rounds.len() as u32))
        .collect::<Result<_, _>>()?;
    let has_lasting = a.specs.iter().any(|spec| spec.kind.is_eventually_always());
    let lasting = has_lasting
        .then(|| rules(text, Some(EVENTUALLY_ALWAYS), ((stages.len() + 1) * a.rounds.len()) as u32))
        .transpose()?;
    Ok(Phases { stages, good, lasting, any: rules(text, None, 0)? })
}

/// Checks `machine`; `progress` is called after every first configuration.
pub fn check(
    machine: &dyn Machine,
    options: &Options,
    progress: &(dyn Fn(Progress) + Sync),
) -> Result<Report, CheckError> {
    let mut assessment = assess(machine, options, Monitor::default().on_progress(progress))?;
    assessment.report.notes.extend(assessment.undecided().into_iter().map(Note::Scope));
    assessment.into_report()
}

/// Checks `machine` and returns a result for each of its marked functions. If a size exceeds a
/// limit, the result is partial: see [`Assessment::incomplete`].
///
/// # Errors
/// If the options are invalid, the algorithm is outside what the checker covers, or a specification
/// function has no result.
pub fn assess(
    machine: &dyn Machine,
    options: &Options,
    monitor: Monitor<'_>,
) -> Result<Assessment<Report>, CheckError> {
    assess_with(machine, options, monitor, |facts| facts)
}

/// [`assess`] with every reduction except the renaming of stored process ids, for tests of that
/// reduction.
pub fn assess_without_renamed_ids(
    machine: &dyn Machine,
    options: &Options,
    monitor: Monitor<'_>,
) -> Result<Assessment<Report>, CheckError> {
    assess_with(machine, options, monitor, |facts| {
        facts.without_renamed_ids().with_engine(Engine::Rows)
    })
}

fn assess_with(
    machine: &dyn Machine,
    options: &Options,
    monitor: Monitor<'_>,
    restrict: fn(Facts) -> Facts,
) -> Result<Assessment<Report>, CheckError> {
    if let Some(explored) = crate::coordinators::explored_machine(machine)? {
        return assess_with(&explored, options, monitor, restrict);
    }
    options.validate()?;
    let facts = restrict(facts(machine, options));
    let text = Interpreted::of(machine);
    let batch = Batch::new(machine, &text, &facts, options, monitor.signals);
    let mut sweep = Sweep::default();
    sweep.run(batch, monitor, default_sizes(batch)?)?;
    let largest = sweep.rows.iter().map(|row| row.figures.n).max().unwrap_or(0);
    let cut_short =
        sweep.violations.iter().map(|violation| violation.run.n).max().filter(|_| options.hurry);
    sweep.ended_early = cut_short.is_some();
    if sweep.violations.is_empty() && options.n.is_none() && sweep.incomplete.is_none() {
        let tight = "the algorithm's thresholds are tightest at this size";
        if let Some((n, found)) = glance(batch, largest) {
            sweep.violations.extend(found);
            sweep.notes.push(format!("n = {n} was also explored for a few rounds: {tight}"));
        } else if let Some((n, limit)) =
            tightest(machine).filter(|n| *n > largest).zip(batch.signals.limit())
        {
            sweep.notes.push(format!(
                "n = {n} was not explored, because the {limit} was reached: {tight}"
            ));
        }
    }
    loops::decide(batch, &mut sweep, loops::Effort::Phases, &loops::Found::default())?;
    search::probes::after_check(batch, monitor, &mut sweep);
    let mut assessment = assessment(batch, sweep);
    assessment.scope.retain(|scope| Some(scope.n) != cut_short);
    Ok(assessment)
}

/// The sizes that the options name, or else those that a check takes by default.
fn default_sizes(
    Batch { machine, text, facts, options, .. }: Batch<'_>,
) -> Result<std::ops::RangeInclusive<usize>, CheckError> {
    let relating = phases(text)?.any.iter().any(|r| !r.rule.is_local()) || facts.uses_kernel;
    options.sizes(machine, facts, relating)
}

/// The report and the result for each marked function.
fn assessment(batch: Batch<'_>, sweep: Sweep) -> Assessment<Report> {
    let (a, options) = (batch.machine.algorithm(), batch.options);
    let Sweep {
        rows,
        violations,
        left_out,
        incomplete,
        forged,
        notes,
        ended_early,
        probes,
        mut goal_scopes,
    } = sweep;
    let is_finished = |n: usize| {
        left_out.iter().all(|row| row.n != n)
            && incomplete.as_ref().is_none_or(|stopped| stopped.n != n)
    };
    let (mut scope, cuts) = covered::covered(batch, &rows, &is_finished, forged.is_some(), probes);
    let is_empty = || search::probes::excludes_all_runs(batch, &rows);
    let (mut report, mut coverage) = assemble(batch, &rows, violations, forged, &is_empty);
    report.notes.extend(notes.into_iter().map(Note::Scope));
    let sizes = left_out.chunk_by(|one, next| one.n == next.n);
    report
        .notes
        .extend(sizes.map(|rows| search::advice::left_out_note(batch, rows)).map(Note::Scope));
    coverage.doubt_all(a, |_| incomplete.is_some(), Reason::Incomplete);
    coverage.doubt_all(a, |_| ended_early, Reason::OtherViolation);
    let skipped = |kind: &SpecKind| match kind {
        _ if is_liveness(kind) && !options.liveness => Some(Reason::LivenessOff),
        SpecKind::Invariant(_)
        | SpecKind::Lemma { .. }
        | SpecKind::Progress { .. }
        | SpecKind::Sometimes
            if options.goals_only =>
        {
            Some(Reason::GoalsOnly)
        }
        _ if kind.is_goal() && stages(a).is_empty() => {
            let is_own = a.specs.iter().any(|spec| spec.kind.is_goal() && spec.problem.is_none());
            Some(if is_own { Reason::NoLivenessPredicate } else { Reason::SafetyOnly })
        }
        _ => None,
    };
    let violated = |name: &str| report.violations.iter().any(|violation| violation.blames(name));
    let mut requirements = coverage.requirements(a, violated, skipped);
    report.notes.extend(batch.add_witnesses(&rows, &mut requirements).into_iter().map(Note::Scope));
    stall::attach(&rows, &mut requirements);
    for goal in requirements.iter_mut().filter(|it| it.kind.is_goal() && it.status == Status::Holds)
    {
        goal.scope = goal_scopes.remove(&goal.name);
        goal.scope.iter().for_each(|own| intersect(&mut scope, own));
        let notes =
            batch.text.program().map(|it| loops::circular_assumptions(it.typed(), &goal.name));
        report.notes.extend(notes.into_iter().flatten().map(Note::Scope));
    }

    let mut assessment =
        Assessment { report, requirements, incomplete, scope, cuts, contents: vec![] };
    gaps::apply(batch, &rows, &mut assessment);
    assessment
}

/// What is violated within few rounds at the one size above `looked_at` at which the thresholds of
/// the text leave least room; and that size. An interrupt ends the search without a result.
pub fn least_room(
    machine: &dyn Machine,
    looked_at: usize,
    monitor: Monitor<'_>,
) -> Option<(usize, Vec<Violation>)> {
    if let Some(explored) = crate::coordinators::explored_machine(machine).ok()? {
        return least_room(&explored, looked_at, monitor);
    }
    let options = &Options::default();
    let facts = &facts(machine, options);
    let text = &Interpreted::of(machine);
    glance(Batch::new(machine, text, facts, options, monitor.signals), looked_at)
}

/// The results of the sizes so far, from the smallest upwards.
#[derive(Default)]
struct Sweep {
    /// One for each number of processes and value of the parameters that was finished.
    rows: Vec<Outcome>,
    /// Includes those of rows that were not finished.
    violations: Vec<Violation>,
    left_out: Vec<LeftOut>,
    incomplete: Option<Incomplete>,
    /// The note on forged messages.
    forged: Option<String>,
    notes: Vec<String>,
    /// A violation ended a row before it was complete.
    ended_early: bool,
    probes: Vec<Probe>,
    /// By the name of a termination: the bounds of its search for fair loops.
    goal_scopes: BTreeMap<String, Vec<Scope>>,
}

/// A row that was not finished, and whose absence does not end the check.
pub(crate) struct LeftOut {
    pub(crate) n: usize,
    /// `Datum::Unit` stands for all parameters.
    pub(crate) parameters: Datum,
    pub(crate) cause: Cause,
}

impl LeftOut {
    /// The note for this row and `others` more with the same number of processes.
    pub(crate) fn note(&self, others: usize) -> String {
        let LeftOut { n, parameters, cause } = self;
        let parameters = heardof_core::ir::schedule::given(parameters);
        let with = match (parameters, others) {
            (Datum::Unit, _) => String::new(),
            (_, 0) => format!(" and {parameters}"),
            (_, others) => format!(" and {parameters}, and with {others} other parameters"),
        };
        match cause {
            Cause::Budget | Cause::Limit(Limit::Time) => {
                format!("left out, because it takes long: n = {n}{with}; check it with `-n {n}`")
            }
            Cause::Limit(limit) => {
                format!("left out, because the {limit} was reached: n = {n}{with}")
            }
            Cause::TooLarge(error) => {
                format!("left out, because it is too large: n = {n}{with} ({error})")
            }
        }
    }
}

impl Sweep {
    fn run(
        &mut self,
        batch: Batch<'_>,
        monitor: Monitor<'_>,
        sizes: std::ops::RangeInclusive<usize>,
    ) -> Result<(), CheckError> {
        let Batch { machine, facts, options, .. } = batch;
        // A requested size without parameters is a mistake of the caller, who learns of it before
        // any work is done.
        for n in sizes.clone().filter(|_| options.n.is_some() && sizes.start() < sizes.end()) {
            if let Err(error @ CheckError::NoParameters { .. }) =
                admissible(machine, facts, options, n)
            {
                return Err(error);
            }
        }
        let (mut smallest, mut told) = (None, vec![]);
        for n in sizes.clone() {
            let all = match admissible(machine, facts, options, n) {
                Ok(all) if all.is_empty() => continue,
                Err(error) if !matches!(error, CheckError::TooLarge { .. }) => return Err(error),
                other => other,
            };
            let asked = options.n.is_some() || n == *smallest.get_or_insert(n);
            for violation in self.violations.iter().filter(|violation| !told.contains(*violation)) {
                (monitor.on_violation)(violation);
            }
            told.clone_from(&self.violations);
            // Where nothing of one number of processes could be finished, that is so of the next as
            // well.
            let hopeless = self
                .left_out
                .last()
                .filter(|last| self.rows.iter().all(|row| row.figures.n < last.n));
            let hopeless = hopeless.map(|last| last.cause.clone());
            match all {
                Err(error) => self.give_up(
                    LeftOut { n, parameters: Datum::Unit, cause: Cause::TooLarge(error) },
                    asked,
                    options,
                ),
                Ok(all) => {
                    for parameters in all {
                        let cause = match &hopeless {
                            Some(cause) => Some(cause.clone()),
                            None => self.row(batch, monitor, n, &parameters, asked)?,
                        };
                        if let Some(cause) = cause {
                            self.give_up(LeftOut { n, parameters, cause }, asked, options);
                        }
                        if self.is_over(options) {
                            break;
                        }
                    }
                }
            }
            if self.is_over(options) {
                break;
            }
        }
        let nothing = self.rows.is_empty() && self.left_out.is_empty() && self.incomplete.is_none();
        if nothing { Err(CheckError::NoParameters { n: *sizes.end() }) } else { Ok(()) }
    }

    /// Explores one row, with more values if no inputs satisfy `#[initial]`: unique identifiers
    /// need n of them. Returns the cause if it could not be finished.
    fn row(
        &mut self,
        batch: Batch<'_>,
        monitor: Monitor<'_>,
        n: usize,
        parameters: &Datum,
        asked: bool,
    ) -> Result<Option<Cause>, CheckError> {
        let input = &batch.machine.algorithm().input;
        let given = batch.options.values.count(n);
        let more_values = crate::step::distinct(vec![given.saturating_add(1), n, n + 1])
            .into_iter()
            .filter(|values| *values > given && domain::depends_on_values(input))
            .map(|values| (values, batch.facts.widened));
        let constants =
            batch.facts.constants.can_vary(input).then_some((given, Widened::Constants));

        let mut cause = self.row_within_bounds(batch, monitor, n, parameters, asked)?;
        for (values, widened) in more_values.chain(constants) {
            if cause.is_some() || self.rows.pop_if(|row| row.figures.configurations == 0).is_none()
            {
                break;
            }
            let options = &Options { values: Values::Fixed(values), ..batch.options.clone() };
            let facts = &batch.facts.with_widened(widened);
            let wider = Batch { options, facts, ..batch };
            cause = self.row_within_bounds(wider, monitor, n, parameters, asked)?;
        }
        Ok(cause)
    }

    fn row_within_bounds(
        &mut self,
        batch: Batch<'_>,
        monitor: Monitor<'_>,
        n: usize,
        parameters: &Datum,
        asked: bool,
    ) -> Result<Option<Cause>, CheckError> {
        let Batch { machine, facts, options, .. } = batch;
        let budget =
            if asked { options.limit_asked } else { Some(options.limit_unasked) }.map(Budget::new);
        let signals = if budget.is_some() { monitor.signals } else { batch.signals };
        if let Some(limit) = signals.limit() {
            return Ok(Some(Cause::Limit(limit)));
        }
        let cases = match cases(machine, facts, options, n, parameters) {
            Err(error @ CheckError::TooLarge { .. }) => return Ok(Some(Cause::TooLarge(error))),
            other => other?,
        };
        let is_no_larger =
            |row: &Figures| row.n < n || crate::roles::differ_in_order(&row.parameters, parameters);
        let unfoldable = batch.unfoldable
            || self.rows.iter().any(|row| row.unfoldable && is_no_larger(&row.figures));
        let (mut row, result) = Batch { budget: budget.as_ref(), signals, unfoldable, ..batch }
            .run(&cases, monitor.progress);
        self.violations =
            smallest_of_each(self.violations.drain(..).chain(row.violations.drain(..)).collect());
        match (result, signals.limit()) {
            (Err(_), Some(limit)) => Ok(Some(Cause::Limit(limit))),
            (Ok(()) | Err(CheckError::TooLarge { .. }), _)
                if budget.as_ref().is_some_and(Budget::overspent) =>
            {
                Ok(Some(Cause::Budget))
            }
            (Err(error @ CheckError::TooLarge { .. }), None) => Ok(Some(Cause::TooLarge(error))),
            (Err(error), None) => Err(error),
            (Ok(()), _) => {
                self.forged = cases
                    .iter()
                    .rev()
                    .find_map(|case| drawn_from(machine.algorithm(), &case.size.fault))
                    .or(self.forged.take());
                self.rows.push(row);
                Ok(None)
            }
        }
    }

    fn give_up(&mut self, row: LeftOut, asked: bool, options: &Options) {
        // With a budget for requested sizes the caller expects them to be left out, not refused.
        let has_budget = options.limit_asked.is_some();
        if asked && self.incomplete.is_none() {
            let cause = if has_budget && matches!(row.cause, Cause::TooLarge(_)) {
                Cause::Budget
            } else {
                row.cause.clone()
            };
            self.incomplete = Some(Incomplete { n: row.n, cause });
        }
        if !asked || has_budget {
            self.left_out.push(row);
        }
    }

    fn is_over(&self, options: &Options) -> bool {
        self.incomplete.is_some() && options.limit_asked.is_none()
            || options.hurry && !self.violations.is_empty()
    }
}

/// The smallest violation of each property, the smallest first.
fn smallest_of_each(mut violations: Vec<Violation>) -> Vec<Violation> {
    let size = |v: &Violation| {
        (
            v.run.n,
            v.run.rounds.len(),
            v.run.start().byzantine.len(),
            v.run.altered(),
            v.run.dropped(),
        )
    };
    violations.sort_by(|x, y| {
        x.property.cmp(&y.property).then(x.kind.cmp(&y.kind)).then(size(x).cmp(&size(y)))
    });
    violations.dedup_by(|later, earlier| {
        later.property == earlier.property && later.kind == earlier.kind
    });
    violations.sort_by_key(size);
    violations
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
            CheckError::TooLarge {
                what,
                size: format!("{count} heard-of assignments for a single state"),
                advice,
            }
        }
        Halt::Successors => CheckError::TooLarge {
            what,
            size: format!("more than {MAX_SUCCESSORS} successors of a single state"),
            advice: "lower -n or --values".into(),
        },
        Halt::Forgeries(count) if has_late_messages(a) => CheckError::TooLarge {
            what,
            size: format!("late messages give a process {count} mailboxes in a single state"),
            advice: "lower -n or --phases, or bound them with --late".into(),
        },
        Halt::Forgeries(count) => CheckError::TooLarge {
            what,
            size: format!(
                "{count} or more ways to forge messages with the signatures of a single state"
            ),
            advice: "lower -n, --values or --phases".into(),
        },
        Halt::Interrupted(limit) => CheckError::TooLarge {
            what,
            size: format!("the {limit} was reached"),
            advice: "raise it".into(),
        },
        Halt::Spec(_, why) if heardof_core::history::is_limit(&why) => {
            let size =
                format!("the open operations have more than {MAX_POSSIBILITIES} possible outcomes");
            CheckError::TooLarge { what, size, advice: "lower --phases, -n or --values".into() }
        }
        Halt::Spec(spec, why) => CheckError::Stuck { function: a.specs[spec].name.clone(), why },
        Halt::Function(function, why) => CheckError::Stuck { function: function.into(), why },
    }
}

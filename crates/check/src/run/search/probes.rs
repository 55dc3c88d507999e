//! Looks for violations beyond the values and parameters that a verdict covers.
//!
//! A probe has a budget of its own. It can find a violation, and never establishes anything, so one
//! that is too large or has no result only ends early.
//!
//! Example: with `limit <= 10` as the constraint, a check of n = 3 covers the limits 0 to 3, and
//! probes 4, 7, 9 and 10.

use super::ladder::Depth;
use super::level::level;
use super::schedule::Schedule;
use super::{End, MAX_ADDED_N, Origin, Search, Strategies, gathered};
use crate::cuts::{Beyond, Probe};
use crate::domain::{self, MAX_ADDED_VALUES, Widened};
use crate::options::{Options, Values, open_fields};
use crate::run::batch::{Batch, Outcome};
use crate::run::covered::covered;
use crate::run::{Monitor, Sweep};
use crate::text::Facts;
use crate::work::PER_SECOND;
use heardof_core::Sort;
use heardof_core::ir::adversary::given_request;
use heardof_core::ir::schedule::given_sort;

/// The probes of a search get this part of its budget, and so do the groups of its constants.
const BUDGET_PART: u64 = 10;

/// If messages are tailored, the probe without them gets this part of the budget.
const DEPTH_PART: u64 = 2;

/// The most values that a search deepens to.
const MAX_PROBED_VALUES: usize = 5;

/// The least work for the probe of one size after a check with given bounds.
const MIN_WORK_PER_SIZE: u64 = PER_SECOND / 10;

/// Its further work for each successor that the check of this size has generated.
const WORK_PER_SUCCESSOR: u64 = 50;

/// The work for finding out whether one size has a run.
const WORK_FOR_A_RUN: u64 = PER_SECOND / 50;

/// Probes the parameters of the sizes that a check has finished, for the same phases. A caller that
/// limits the work or judges mutants gets no probe.
pub(in crate::run) fn after_check(batch: Batch<'_>, monitor: Monitor<'_>, sweep: &mut Sweep) {
    let Batch { machine, options, .. } = batch;
    let is_wanted = !options.goals_only && options.limit_asked.is_none();
    let is_open = sweep.violations.is_empty() && sweep.incomplete.is_none();
    if !(is_wanted && is_open && has_cut_parameters(batch)) {
        return;
    }

    let facts = &batch.facts.with_widened(Widened::Parameters);
    let batch = Batch { facts, ..batch };
    let mut finished = vec![];
    for rows in sweep.rows.chunk_by(|one, next| one.figures.n == next.figures.n) {
        let n = rows[0].figures.n;
        let phases = options.phases(machine.algorithm(), n);
        let depth = if facts.uses_round { Depth::Phases(phases) } else { Depth::Fixpoint };
        let generated: u64 = rows.iter().map(|row| row.figures.generated).sum();
        let cap = MIN_WORK_PER_SIZE + WORK_PER_SUCCESSOR * generated;

        let Ok(level) = level(batch, monitor, n, depth, Some(cap)) else { break };
        sweep.violations = level.sweep.violations;
        if level.cause.is_some() || !sweep.violations.is_empty() {
            break;
        }
        finished.extend(level.sweep.rows);
    }
    sweep.probes.extend(probe(batch, Beyond::Parameters, &finished));
}

/// The search for a verdict. It leaves a part of the budget to the probes.
pub(super) fn main_search<'a>(batch: Batch<'_>, search: Search<'a>) -> Search<'a> {
    let kinds = kinds(batch, search);
    let parts = u64::from(!kinds.is_empty()) + u64::from(kinds.contains(&Beyond::SomeConstants));
    let depth = if batch.facts.tailors { search.work / DEPTH_PART } else { 0 };
    let for_probes = search.work / BUDGET_PART * parts + depth;
    Search {
        work: search.work - if search.max_phases.is_none() { for_probes } else { 0 },
        ..search
    }
}

/// Repeats a search that has ended without a violation: with larger parameters, with constants, and
/// with more and more values. `work` is the caller's budget. Returns the probes and their work.
/// Violations are added to `main`.
pub(super) fn after_search(main: &mut Schedule<'_>, end: End, work: u64) -> (Vec<Probe>, u64) {
    let mut pending = kinds(main.batch, main.search);
    let budget = work / BUDGET_PART;
    let mut spent = 0;
    let mut probes = vec![];

    while let Some(beyond) = pending.pop().filter(|_| spent < budget) {
        let share = (budget - spent) / (pending.len() as u64 + 1);
        spent += repeat(main, main.batch.facts.clone(), beyond, share, &mut probes);
        if let (Beyond::Values(count @ ..MAX_PROBED_VALUES), []) = (beyond, &pending[..]) {
            pending.push(Beyond::Values(count + 1));
        }
    }

    if kinds(main.batch, main.search).contains(&Beyond::SomeConstants) {
        spent += repeat_for_groups(main, budget, &mut probes);
    }

    // Tailored messages make a step many times dearer, and many deep bugs need none.
    if main.batch.facts.tailors && end == End::Budget {
        let share = work / DEPTH_PART;
        spent += repeat(main, main.batch.facts.clone(), Beyond::Depth, share, &mut probes);
    }
    (probes, spent)
}

/// Probes constants that are too many for one search, a few at a time, and returns the work.
fn repeat_for_groups(main: &mut Schedule<'_>, work: u64, probes: &mut Vec<Probe>) -> u64 {
    let given = given_values(main.batch);
    let bounds = main.batch.options.bounds(1, 1);
    let groups = main.batch.facts.constants.groups(&given, &bounds, MAX_ADDED_VALUES);
    let count = groups.len();
    if count == 1 {
        return 0;
    }

    let has_all = groups.iter().all(|group| group.fits(&given, &bounds, MAX_ADDED_VALUES));
    let mut finished = vec![];
    let mut spent = 0;
    for (k, group) in groups.into_iter().enumerate() {
        let Some(left) = work.checked_sub(spent) else { break };
        let mut facts = main.batch.facts.clone();
        facts.constants = group.into();
        spent += repeat(main, facts, Beyond::Constants, left / (count - k) as u64, &mut finished);
    }

    if has_all && finished.len() == count {
        probes.extend(finished.into_iter().reduce(common).filter(|probe| !probe.scope.is_empty()));
    }
    spent
}

/// The sizes and phases that both probes have finished.
fn common(mut probe: Probe, other: Probe) -> Probe {
    probe.scope.retain_mut(|scope| {
        let Some(same) = other.scope.iter().find(|same| same.n == scope.n) else { return false };
        scope.phases = scope.phases.into_iter().chain(same.phases).min();
        scope.all_parameters &= same.all_parameters;
        true
    });
    probe
}

/// Runs one probe unless the search is over, and returns its work.
fn repeat(
    main: &mut Schedule<'_>,
    mut facts: Facts,
    beyond: Beyond,
    work: u64,
    probes: &mut Vec<Probe>,
) -> u64 {
    if main.is_over().is_some() {
        return 0;
    }

    let mut options = main.batch.options.clone();
    match beyond {
        Beyond::Parameters => facts.widened = Widened::Parameters,
        Beyond::Constants | Beyond::SomeConstants => facts.widened = Widened::Constants,
        Beyond::Values(count) => options.values = Values::Fixed(count),
        Beyond::Depth => facts.tailors = false,
    }
    let batch = Batch { facts: &facts, options: &options, ..main.batch };
    let strategies =
        if beyond == Beyond::Depth { main.search.strategies } else { Strategies::LevelsAndWalks };
    let search = Search { work, on_event: &|_| {}, is_probe: true, strategies, ..main.search };

    let Ok(mut schedule) = Schedule::new(batch, main.monitor, search) else { return 0 };
    // After an error, the finished levels and their violations are still valid.
    _ = schedule.run(&|_| false);
    if !schedule.violations.is_empty() {
        main.violations.clone_from(&schedule.violations);
        main.origin = match schedule.origin {
            Origin::Walk => Origin::Walk,
            _ => Origin::Search,
        };
    } else {
        probes.extend(probe(batch, beyond, &gathered(&schedule, &|_| true).rows));
    }
    schedule.spent()
}

/// The probes that apply to a search, the last one first.
fn kinds(batch: Batch<'_>, search: Search<'_>) -> Vec<Beyond> {
    let Batch { machine, facts, options, .. } = batch;
    let a = machine.algorithm();
    let given = given_values(batch);
    let forged = a.rounds.iter().map(|round| &round.message).filter(|_| a.faults.is_some());
    let open = open_fields(given_sort(a), &options.parameters);

    let mut kinds = vec![];
    if let (Values::Fixed(count @ ..MAX_PROBED_VALUES), false) =
        (options.values, search.has_fixed_values)
    {
        if forged.chain([&given, &open]).any(domain::depends_on_values) {
            kinds.extend([count + 2, count + 1].map(Beyond::Values));
        }
        let bounds = options.bounds(1, 1);
        if !facts.constants.pool(&given, &bounds).is_empty() {
            let has_all = facts.constants.fits(&given, &bounds, MAX_ADDED_VALUES);
            kinds.push(if has_all { Beyond::Constants } else { Beyond::SomeConstants });
        }
    }
    kinds.extend(has_cut_parameters(batch).then_some(Beyond::Parameters));
    kinds
}

/// The inputs, and the requests if there are any.
fn given_values(Batch { machine, facts, .. }: Batch<'_>) -> Sort {
    let a = machine.algorithm();
    Sort::Tuple(
        [&a.input].into_iter().chain(facts.asks.then_some(given_request(a))).cloned().collect(),
    )
}

fn has_cut_parameters(Batch { machine, facts, options, .. }: Batch<'_>) -> bool {
    facts.constants.can_vary(&open_fields(given_sort(machine.algorithm()), &options.parameters))
}

/// The record of a probe that has finished these rows, if any of them has runs.
fn probe(batch: Batch<'_>, beyond: Beyond, rows: &[Outcome]) -> Option<Probe> {
    let (scope, _) = covered(batch, rows, &|_| true, false, vec![]);
    (!scope.is_empty()).then_some(Probe { beyond, scope })
}

/// Whether the assumptions are to blame that none of `rows` has a run: no inputs were left out that
/// might satisfy them, and no other small size has a run either.
pub(in crate::run) fn excludes_all_runs(batch: Batch<'_>, rows: &[Outcome]) -> bool {
    let lacks_inputs = rows.iter().any(|row| row.figures.configurations == 0);
    let options = &Options { n: None, liveness: false, ..batch.options.clone() };
    let has_runs = |n| {
        let batch = Batch { options, ..batch };
        level(batch, Monitor::default(), n, Depth::Phases(1), Some(WORK_FOR_A_RUN))
            .is_ok_and(|level| level.sweep.rows.iter().any(Outcome::has_runs))
    };

    let mut others = (1..=MAX_ADDED_N).filter(|n| rows.iter().all(|row| row.figures.n != *n));
    let may_lack_values = lacks_inputs && domain::is_cut(&batch.machine.algorithm().input);
    // A mutant that loses the runs of the original is killed.
    options.goals_only || !(may_lack_values || others.any(has_runs))
}

/// The rows of short checks of small sizes, as far as little work finishes them.
pub(in crate::run) fn small_systems(batch: Batch<'_>) -> impl Iterator<Item = Vec<Outcome>> {
    let sizes = batch.facts.sizes.least().max(2)..=MAX_ADDED_N;
    sizes.flat_map(move |n| short_checks(batch, n, WORK_FOR_A_RUN))
}

/// The same for the least sizes with two clients. A check that finds a violation is left out.
pub(in crate::run) fn small_services(batch: Batch<'_>) -> impl Iterator<Item = Vec<Outcome>> {
    let sizes = &batch.facts.sizes;
    let sizes = sizes.least().max(2)..=sizes.contended().clamp(3, MAX_ADDED_N);
    let sweeps = sizes.flat_map(move |n| short_sweeps(batch, n, WORK_FOR_A_RUN));
    sweeps.filter(|sweep| sweep.violations.is_empty()).map(|sweep| sweep.rows)
}

/// The rows of checks of one size with more and more phases, as far as `work` finishes each.
pub(in crate::run) fn short_checks(
    batch: Batch<'_>,
    n: usize,
    work: u64,
) -> impl Iterator<Item = Vec<Outcome>> {
    short_sweeps(batch, n, work).map(|sweep| sweep.rows)
}

fn short_sweeps(batch: Batch<'_>, n: usize, work: u64) -> impl Iterator<Item = Sweep> {
    let depths: &[Depth] = match batch.facts.uses_round {
        true => &[Depth::Phases(1), Depth::Phases(2), Depth::Phases(4)],
        false => &[Depth::Phases(1), Depth::Fixpoint],
    };
    depths.iter().filter_map(move |depth| {
        Some(level(batch, Monitor::default(), n, *depth, Some(work)).ok()?.sweep)
    })
}

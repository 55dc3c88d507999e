//! A check that chooses its own bounds: it deepens phases and sizes within a budget of work, checks
//! safety alone for more phases, and samples runs beyond them.
//!
//! The result depends on the budget, but not on the clock or the number of threads. It claims only
//! what the exhaustive levels cover: samples can find a violation, and never establish anything.
//!
//! Example: Raft with the bug of Figure 8 holds for two phases, and is violated with three
//! processes in the fifth.

pub(super) mod advice;
mod completion;
mod episode;
mod job;
mod ladder;
mod lanes;
mod level;
mod pool;
pub(super) mod probes;
mod sampler;
mod schedule;
pub mod survey;
mod systems;
mod track;
pub mod trial;
mod weights;

use super::assemble::engine_note;
use super::batch::Batch;
use super::{LeftOut, Monitor, Report, Sweep, assessment, facts, loops, smallest_of_each};
use crate::coordinators::explored_machine;
use crate::limits::{Cause, Incomplete, Limit};
use crate::note::Note;
use crate::options::{CheckError, Options};
use crate::requirement::{Assessment, Reason, Requirement, Status};
use crate::scope::{Scope, counted};
use crate::text::Facts;
use crate::work::PER_SECOND;
use heardof_core::Datum;
use heardof_core::ir::SpecKind;
use heardof_core::machine::{Interpreted, Machine};
use ladder::MAX_PHASES;
use schedule::Schedule;
use std::time::Duration;
use track::{Extent, Track};

/// The budget of a search if the caller has no preference.
pub const DEFAULT_BUDGET: Duration = Duration::from_secs(20);

/// The largest size that a search adds to the default ones, besides the size with the tightest
/// thresholds.
const MAX_ADDED_N: usize = 7;

/// The budget of a search, and a callback.
#[derive(Clone, Copy)]
pub struct Search<'a> {
    work: u64,
    on_event: &'a dyn Fn(Event),
    /// Run only exhaustive levels, of at most so many phases.
    max_phases: Option<usize>,
    has_fixed_values: bool,
    /// The search for fair loops takes its work out of the budget.
    is_total: bool,
    /// No size has to be finished.
    is_probe: bool,
    strategies: Strategies,
    seed: u64,
    /// How many threads have a budget of their own for samples.
    samplers: usize,
    /// The machine of the samples, if they have their own.
    sampled: Option<&'a dyn Machine>,
}

/// The kinds of jobs that a search runs.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Strategies {
    /// Exhaustive levels of all sizes.
    Levels,
    /// Also broad episodes. That suits a budget of a second or less.
    LevelsAndWalks,
    /// Also a deep track, and the other styles of episodes.
    All,
}

impl std::fmt::Debug for Search<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Search").field("work", &self.work).finish_non_exhaustive()
    }
}

impl<'a> Search<'a> {
    /// As much work as a release build does in about `budget` on one core. With more
    /// [`Options::threads`] the search ends sooner, with the same result. It reads no clock.
    pub fn new(budget: Duration) -> Self {
        let work = (budget.as_nanos() * u128::from(PER_SECOND) / 1_000_000_000)
            .min(u128::from(u64::MAX >> 8)) as u64;
        Search {
            work,
            on_event: &|_| {},
            max_phases: None,
            has_fixed_values: false,
            is_total: false,
            is_probe: false,
            strategies: Strategies::All,
            seed: 0,
            samplers: 1,
            sampled: None,
        }
    }
    /// Draws other samples. The default is 0.
    #[must_use]
    pub fn with_seed(self, seed: u64) -> Self {
        Search { seed, ..self }
    }
    /// Gives each further one of so many threads the whole budget once more, for samples of an
    /// algorithm with requests, restarts or late messages. The result then depends on this number.
    #[must_use]
    pub fn with_samplers(self, threads: usize) -> Self {
        Search { samplers: threads.max(1), ..self }
    }
    /// Runs the samples on an equal machine, which can so tell their calls from the others.
    #[must_use]
    pub fn sampling_on(self, machine: &'a dyn Machine) -> Self {
        Search { sampled: Some(machine), ..self }
    }
    /// Keeps to [`Options::values`]. By default, a search that finds nothing goes on with more
    /// values and with the constants of the algorithm, for a tenth of its budget.
    #[must_use]
    pub fn with_fixed_values(self) -> Self {
        Search { has_fixed_values: true, ..self }
    }
    /// Whether the budget includes the search for fair loops, as it must if a time limit follows
    /// soon after it. By default that search gets half the budget once more.
    #[must_use]
    pub fn including_loops(self, is_total: bool) -> Self {
        Search { is_total, ..self }
    }
    /// Calls `on_event` as the search proceeds.
    #[must_use]
    pub fn on_event(self, on_event: &'a dyn Fn(Event)) -> Self {
        Search { on_event, ..self }
    }
}

/// News of a running search.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Event {
    /// An exhaustive check found no violation.
    Finished {
        /// Its bounds.
        scope: Scope,
        /// Its states.
        states: u64,
        /// The part of the budget that the search has spent.
        spent: Duration,
    },
    /// An exhaustive check of safety alone found no violation: see [`Searched::safety`].
    FinishedSafety {
        /// Its bounds.
        scope: Scope,
        /// Its states.
        states: u64,
        /// The part of the budget that the search has spent.
        spent: Duration,
    },
    /// Random walks, or runs with few deviations, begin.
    Walking {
        /// The number of processes.
        n: usize,
        /// The most phases of a run.
        phases: usize,
    },
}

/// The result of a search.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Searched {
    /// The deepest exhaustive check of each size, and the violations of all checks and walks.
    pub assessment: Assessment<Report>,
    /// Further bounds within which every property, invariant and lemma holds, and nothing panics.
    /// They have more phases than those of the assessment, and perhaps fewer values. They say
    /// nothing about termination and progress.
    pub safety: Vec<Scope>,
    /// The walks of each size that has some.
    pub walks: Vec<Walked>,
    /// The states that were visited on runs with few deviations from a fault-free run.
    pub deviating_states: u64,
    /// The `#[sometimes]` functions that only samples have reached.
    pub reached_by_samples: Vec<String>,
    /// What found the violations.
    pub origin: Origin,
    /// Why the search ended.
    pub end: End,
    /// The part of the budget that it spent.
    pub spent: Duration,
}

/// The random walks of one size.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Walked {
    /// The number of processes.
    pub n: usize,
    /// The number of runs. Most share a prefix with an earlier one.
    pub runs: u64,
    /// The phases of the longest run.
    pub phases: usize,
}

/// What found a violation, and so what shows it again.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Origin {
    /// A check of the size of the violation.
    Bounds {
        /// Its [`Options::phases`].
        phases: Option<usize>,
    },
    /// An exhaustive check that only a search runs, or that it did not finish.
    Search,
    /// A sampled run.
    Walk,
    /// A check of the size of the violation without liveness.
    Safety {
        /// Its [`Options::phases`].
        phases: Option<usize>,
        /// Whether it had one value instead of [`Options::values`].
        has_one_value: bool,
    },
}

/// Why a search ended.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum End {
    /// It found a violation.
    Violation,
    /// No new state appears in the default or requested sizes.
    Fixpoint,
    /// Its budget is spent.
    Budget,
    /// It was interrupted. Another run may end elsewhere.
    Limit(Limit),
}

/// Searches for violations of `machine`. It chooses the phases itself, and the sizes unless
/// [`Options::n`] names them. A named size is checked at least as far as by
/// [`assess`](super::assess), even beyond the budget.
///
/// # Errors
/// Those of [`assess`](super::assess), and if [`Options::phases`] is set.
pub fn search(
    machine: &dyn Machine,
    options: &Options,
    search: Search<'_>,
    monitor: Monitor<'_>,
) -> Result<Searched, CheckError> {
    if let Some(explored) = explored_machine(machine)? {
        return self::search(&explored, options, Search { sampled: None, ..search }, monitor);
    }
    options.validate()?;
    if options.phases.is_some() {
        return Err(CheckError::Unsupported {
            what: "a search chooses the number of phases itself".into(),
        });
    }
    let facts = facts(machine, options);
    let text = Interpreted::of(machine);
    let options = &Options { hurry: false, ..options.clone() };
    let batch = Batch::new(machine, &text, &facts, options, monitor.signals);
    search_batch(batch, search, monitor)
}

fn search_batch<'a>(
    batch: Batch<'a>,
    search: Search<'a>,
    monitor: Monitor<'a>,
) -> Result<Searched, CheckError> {
    let is_shared = search.is_total && loops::may_be_needed(batch);
    let search =
        Search { work: if is_shared { search.work / 3 * 2 } else { search.work }, ..search };
    let has_loops = search.max_phases.is_none() && !search.is_probe;

    // A loop leaves work only for the violations of safety that are as easy to find.
    let early = match has_loops && loops::may_be_needed(batch) {
        true => completion::first_loops(batch, monitor, search)?,
        false => loops::Found::default(),
    };
    let is_refuted = !early.own_loops(batch.machine.algorithm()).is_empty();
    let parts = if is_refuted { completion::FIRST_LOOPS_PART } else { 1 };
    let search = Search { work: search.work / parts, ..search };

    let mut schedule = Schedule::new(batch, monitor, probes::main_search(batch, search))?;
    let mut end = schedule.run(&|schedule| {
        !combined(schedule, &|track| track.is_default).report.violations.is_empty()
    })?;

    let is_open = matches!(end, End::Fixpoint | End::Budget) && search.max_phases.is_none();
    let (probes, mut probed) =
        if is_open { probes::after_search(&mut schedule, end, search.work) } else { (vec![], 0) };
    if is_open && schedule.is_over().is_none() {
        probed += completion::complete_liveness(&mut schedule, end, search.work);
    }
    if is_open && !search.is_probe && schedule.is_over().is_none() {
        probed += completion::add_small_sizes(&mut schedule, end, search.work);
    }
    end = schedule.is_over().filter(|_| is_open).unwrap_or(end);
    let mut sweep = concluded(&schedule, end);
    if has_loops {
        loops::decide(batch, &mut sweep, loops::Effort::Work(search.work / 2), &early)?;
        if end != End::Violation && !sweep.violations.is_empty() {
            (end, schedule.origin) = (End::Violation, Origin::Search);
        }
    }
    let mut assessment = assessment(schedule.batch, sweep);
    add_safety_verdicts(&schedule, &mut assessment);
    assessment.cuts.probes = probes;
    let narrower = schedule.tracks.iter().filter(|track| !track.is_full());
    let rows = narrower.flat_map(|track| &track.best).flat_map(|level| &level.rows);
    assessment
        .report
        .notes
        .extend(engine_note(rows, "the further phases of ").map(Note::Reduction));
    let reached_by_samples = add_sampled_witnesses(&schedule, &mut assessment.requirements);

    let walks = schedule.sampler.walked.iter().filter(|walked| walked.runs > 0).cloned().collect();
    Ok(Searched {
        safety: safety_beyond(&schedule, &assessment),
        assessment,
        walks,
        deviating_states: schedule.sampler.deviating_states,
        reached_by_samples,
        origin: schedule.origin,
        end,
        spent: duration(schedule.spent() + probed),
    })
}

/// Answers the `#[sometimes]` functions that no level has reached, and returns their names.
fn add_sampled_witnesses(schedule: &Schedule<'_>, requirements: &mut [Requirement]) -> Vec<String> {
    let marked = requirements.iter_mut().filter(|it| it.kind == SpecKind::Sometimes);
    let mut names = vec![];
    for (requirement, (spec, _)) in marked.zip(schedule.batch.machine.algorithm().sometimes()) {
        if let Some(run) = schedule.sampler.witnesses.get(&spec)
            && requirement.status == Status::NotReached
        {
            requirement.status = Status::Reached;
            requirement.witness = Some(run.clone());
            names.push(requirement.name.clone());
        }
    }
    names
}

/// Whether a check of `machine` covers only a number of phases, so that a search can get deeper.
pub fn can_deepen(machine: &dyn Machine) -> bool {
    Facts::of_program(machine.typed_program()).uses_round
}

/// Adds to a check that a limit has stopped what fewer phases show for the size at which it
/// stopped. What was unknown stays unknown.
///
/// # Errors
/// Those of [`assess`](super::assess).
pub fn add_complete_part(
    machine: &dyn Machine,
    options: &Options,
    stopped: &mut Assessment<Report>,
    monitor: Monitor<'_>,
) -> Result<(), CheckError> {
    let Some(Incomplete { n, .. }) = stopped.incomplete else { return Ok(()) };
    if let Some(explored) = explored_machine(machine)? {
        return add_complete_part(&explored, options, stopped, monitor);
    }
    let a = machine.algorithm();
    let max_phases =
        if facts(machine, options).uses_round { options.phases(a, n) - 1 } else { MAX_PHASES };
    let options = Options { n: Some(n..=n), phases: None, liveness: false, ..options.clone() };
    let shallower = Search {
        max_phases: Some(max_phases),
        strategies: Strategies::Levels,
        ..Search::new(DEFAULT_BUDGET)
    };
    let Assessment { report, scope, requirements, cuts, .. } =
        search(machine, &options, shallower, monitor)?.assessment;
    if !scope.is_empty() {
        stopped.scope.retain(|scope| scope.n != n);
        stopped.scope.extend(scope);
        stopped.cuts.domains = cuts.domains;
        stopped.report.figures.extend(report.figures);
    }
    for (requirement, shallow) in stopped.requirements.iter_mut().zip(requirements) {
        if shallow.status == Status::Reached && requirement.status != Status::Reached {
            *requirement = shallow;
        }
        if report.violations.iter().any(|violation| violation.property == requirement.name) {
            requirement.status = Status::Violated;
        }
    }
    stopped.report.violations =
        smallest_of_each(stopped.report.violations.drain(..).chain(report.violations).collect());
    Ok(())
}

fn duration(work: u64) -> Duration {
    Duration::from_nanos((u128::from(work) * 1_000_000_000 / u128::from(PER_SECOND)) as u64)
}

fn is_safety(requirement: &Requirement) -> bool {
    use SpecKind::{Invariant, Lemma, Property};
    matches!(requirement.kind, Property | Invariant(_) | Lemma { .. })
}

/// If only liveness has kept the last required size from its default phases, the claims of safety
/// get the verdict of a search without liveness.
fn add_safety_verdicts(schedule: &Schedule<'_>, verdict: &mut Assessment<Report>) {
    let Some(Incomplete { n, .. }) = verdict.incomplete else { return };
    let full = schedule.full_tracks();
    let is_last = schedule.batch.options.n.is_none() || full.iter().all(|track| track.n <= n);
    let Some(base) = full.iter().find(|track| track.n == n && is_last).map(|it| it.ladder.base)
    else {
        return;
    };

    let is_deep_enough = |track: &&Track| {
        track.n == n && track.extent == Extent::Safety && track.ladder.finished >= Some(base)
    };
    let Some(level) = schedule.tracks.iter().find(is_deep_enough).and_then(|it| it.best.as_ref())
    else {
        return;
    };

    // The sizes before the incomplete one have their default phases.
    let mut sweep = gathered(schedule, &|track| track.n < n);
    sweep.rows.extend(level.rows.iter().cloned());
    sweep.rows.iter_mut().for_each(|row| row.sightings.0.clear());
    let options = &Extent::Safety.options(schedule.batch.options);
    let safety = assessment(Batch { options, ..schedule.batch }, sweep);

    for (open, decided) in verdict.requirements.iter_mut().zip(safety.requirements) {
        if is_safety(open) && open.status == Status::Unknown(Reason::Incomplete) {
            *open = decided;
        }
    }
}

/// The bounds of the narrower tracks that add to `verdict` and to each other.
fn safety_beyond(schedule: &Schedule<'_>, verdict: &Assessment<Report>) -> Vec<Scope> {
    let includes = |wider: &Scope, scope: &Scope| {
        let phases = |scope: &Scope| scope.phases.unwrap_or(usize::MAX);
        wider.n == scope.n && wider.values >= scope.values && phases(wider) >= phases(scope)
    };

    let mut beyond: Vec<Scope> = vec![];
    // The search for fair loops may have covered less than the full tracks.
    let is_reduced = verdict.requirements.iter().any(|it| it.scope.is_some());
    let narrower = schedule.tracks.iter().filter(|track| !track.is_full() || is_reduced);
    for track in narrower.filter(|_| verdict.report.violations.is_empty()) {
        let Some(best) = &track.best else { continue };
        let mut rows = best.rows.clone();
        rows.iter_mut().for_each(|row| row.sightings.0.clear());
        let options = &track.extent.options(schedule.batch.options);
        let Assessment { requirements, scope, .. } =
            assessment(Batch { options, ..schedule.batch }, Sweep { rows, ..Sweep::default() });

        // A function that was never due, or runs that end, leave safety undecided. Gaps are judged
        // over all tracks.
        let mut statuses =
            requirements.iter().filter(|it| is_safety(it)).map(|it| it.status).peekable();
        let holds = statuses.peek().is_some()
            && statuses
                .all(|status| matches!(status, Status::Holds | Status::Unknown(Reason::Gap)));
        for scope in scope.into_iter().filter(|_| holds) {
            if !verdict.scope.iter().chain(&beyond).any(|wider| includes(wider, &scope)) {
                beyond.push(scope);
            }
        }
    }
    beyond
}

/// The deepest levels of the `counted` full tracks, and all violations.
fn gathered(schedule: &Schedule<'_>, counted: &dyn Fn(&Track) -> bool) -> Sweep {
    let mut sweep = Sweep { violations: schedule.violations.clone(), ..Sweep::default() };
    for best in
        schedule.full_tracks().iter().filter(|track| counted(track)).flat_map(|track| &track.best)
    {
        sweep.rows.extend(best.rows.iter().cloned());
        sweep.forged = best.forged.clone().or(sweep.forged);
    }
    sweep
}

/// What the `counted` tracks say, apart from `#[sometimes]`: its runs are built only once, for the
/// conclusion.
fn combined(schedule: &Schedule<'_>, counted: &dyn Fn(&Track) -> bool) -> Assessment<Report> {
    let mut sweep = gathered(schedule, counted);
    sweep.rows.iter_mut().for_each(|row| row.sightings.0.clear());
    assessment(schedule.batch, sweep)
}

fn conclusion(schedule: &Schedule<'_>, end: End) -> Assessment<Report> {
    assessment(schedule.batch, concluded(schedule, end))
}

/// The verdict rests on the default sizes that have at least their default phases. Another level
/// counts unless it leaves more undecided.
fn concluded(schedule: &Schedule<'_>, end: End) -> Sweep {
    let Schedule { batch, violations, .. } = schedule;
    let tracks = schedule.full_tracks();
    let is_core = |track: &Track| track.is_default && track.ladder.has_base();
    let cause = |track: &Track| match (&track.too_large, end) {
        (Some(error), _) => Cause::TooLarge(error.clone()),
        (_, End::Limit(limit)) => Cause::Limit(limit),
        _ => Cause::Budget,
    };
    let missing = tracks
        .iter()
        .take(if batch.options.n.is_some() { tracks.len() } else { 1 })
        .find(|track| !is_core(track));
    let mut core = combined(schedule, &is_core);
    let mut needed = vec![];
    let mut uncounted = vec![];
    let mut notes = vec![];
    for track in tracks.iter().filter(|track| {
        track.best.is_some() && !is_core(track) && missing.is_none() && violations.is_empty()
    }) {
        let with = combined(schedule, &|other| {
            is_core(other) || needed.contains(&other.n) || other.n == track.n
        });
        let changes = with
            .requirements
            .iter()
            .zip(&core.requirements)
            .filter(|(new, old)| new.status != old.status);
        let undecided: Vec<&str> = changes
            .filter(|(new, _)| new.status != Status::Holds)
            .map(|(new, _)| new.name.as_str())
            .collect();

        // Leaving a level out must hide neither a blocked process nor what the core lacks.
        let is_blocked = |it: &Requirement| it.status == Status::Unknown(Reason::Deadlock);
        if with.contents.len() > core.contents.len() || with.requirements.iter().any(is_blocked) {
            needed.push(track.n);
            core = with;
        } else if !undecided.is_empty() {
            let depth = if track.ladder.is_closed() {
                "any round".into()
            } else {
                counted(track.ladder.phases(), "phase")
            };
            notes.push(format!(
                "n = {}: no violation in {depth}; not counted, because it does not decide {}",
                track.n,
                undecided.join(", ")
            ));
            uncounted.push(track.n);
        }
    }
    let mut sweep = Sweep { notes, ..gathered(schedule, &|track| !uncounted.contains(&track.n)) };
    // A run of a track that is not counted still answers `#[sometimes]`.
    if let Some(first) = sweep.rows.first_mut() {
        let is_uncounted = |track: &&Track| !track.is_full() || uncounted.contains(&track.n);
        let levels = schedule.tracks.iter().filter(is_uncounted).flat_map(|track| &track.best);
        levels.flat_map(|level| &level.rows).for_each(|row| first.sightings.merge(&row.sightings));
    }
    // The levels of safety alone stand behind the claims of safety too.
    let narrower = schedule.tracks.iter().filter(|track| !track.is_full());
    for row in narrower.flat_map(|track| &track.best).flat_map(|level| &level.rows) {
        sweep.rows.first_mut().into_iter().for_each(|first| first.contents.merge(&row.contents));
    }
    if end == End::Violation {
        sweep.ended_early = missing.is_some();
        return sweep;
    }
    sweep.incomplete = missing.map(|track| Incomplete { n: track.n, cause: cause(track) });
    for track in
        tracks.iter().filter(|track| track.is_default && track.best.is_none() && missing.is_none())
    {
        sweep.left_out.push(LeftOut { n: track.n, parameters: Datum::Unit, cause: cause(track) });
    }
    if let End::Limit(limit) = end {
        sweep.notes.push(format!("the {limit} ended the search before its budget was spent"));
    }
    sweep
}

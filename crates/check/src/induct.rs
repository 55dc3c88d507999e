//! `check --induction`: every state that satisfies the invariants, reachable or not, through one
//! round.
//!
//! For each round of a phase: whatever satisfies the invariants due before it and takes any
//! admitted step must satisfy the invariants due before the next round and every two-state
//! property; and whatever satisfies the invariants must satisfy the state properties. The states
//! are all combinations of local states within the bounds, put together process by process, so that
//! a conjunct that reads one or two processes cuts off everything below it.
//!
//! Worked example: before LastVoting's first round `no_vote`, `not_ready` and `in_the_past` leave
//! 18 of 144 local states at φ = 2; four interchangeable processes give 5 985 states to look at
//! instead of 144^4.

mod search;

use crate::cuts::{Cuts, Largest};
use crate::fault::faults;
use crate::inputs::{Inputs, values_of, within_limit};
use crate::limits::{Cause, Incomplete, Signals};
use crate::options::{CheckError, Options, parameters, requests};
use crate::requirement::{Assessment, Coverage, Reason, Status, is_liveness};
use crate::roles::Groups;
use crate::run::{LeftOut, Monitor, Progress, facts, gaps};
use crate::scope::Scope;
use crate::text::Facts;
use crate::violation::Violation;
use heardof_core::Datum;
use heardof_core::datum::Bounds;
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::machine::{Interpreted, Machine};
use heardof_core::typed::{Effects, Typed};
use search::{Searched, Task, poll, search};
use std::collections::BTreeSet;
use std::convert::Infallible;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

/// Combinations looked at for one round before it is refused.
pub(crate) const LIMIT: u128 = 400_000_000;

/// The figures of one size.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct InductionFigures {
    /// The number of processes.
    pub n: usize,
    /// States that satisfy the invariants, up to renaming, over all rounds, phases, parameters and
    /// first states.
    pub states: u64,
    /// Successors: products of distinct outcomes.
    pub successors: u128,
    /// Heard-of assignments covered.
    pub assignments: u128,
}

/// What induction by enumeration found.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct InductionReport {
    /// For each size.
    pub figures: Vec<InductionFigures>,
    /// The smallest counterexample for each function and round.
    pub violations: Vec<Violation>,
    /// What was not looked at.
    pub notes: Vec<String>,
}

/// Looks at every state within the bounds; `phases` defaults to 3 here (phases 0, 1 and 2). A
/// report without violations may leave functions undecided, which its notes name.
pub fn induction(
    machine: &dyn Machine,
    options: &Options,
    progress: &(dyn Fn(usize, usize) + Sync),
) -> Result<InductionReport, CheckError> {
    let progress = |news: Progress| progress(news.done, news.total);
    let mut assessment =
        assess_induction(machine, options, Monitor::default().on_progress(&progress))?;
    assessment.report.notes.extend(assessment.undecided());
    assessment.into_report()
}

/// As [`induction`], with a result for each marked function. If a size exceeds a limit, the result
/// is partial: see [`Assessment::incomplete`].
///
/// # Errors
/// If the options are invalid, the algorithm is outside what the checker covers, or a specification
/// function has no result.
pub fn assess_induction(
    machine: &dyn Machine,
    options: &Options,
    monitor: Monitor<'_>,
) -> Result<Assessment<InductionReport>, CheckError> {
    if let Some(explored) = crate::coordinators::explored_machine(machine)? {
        return assess_induction(&explored, options, monitor);
    }
    options.validate()?;
    let a = machine.algorithm();
    // The enumeration of states knows each process by its local state alone.
    let facts = facts(machine, options).without_renamed_ids();
    let text = Interpreted::of(machine);
    let given = options;
    let options = Options { phases: Some(given.phases.unwrap_or(3)), ..given.clone() };
    let largest = facts.sizes.least().max(given.first_faulty(machine, &facts)?.unwrap_or(0)).max(4);
    let (mut report, mut coverage, mut incomplete) =
        (InductionReport::default(), Coverage::default(), None);
    let mut with_inputs = BTreeSet::new();
    for n in options.n.clone().unwrap_or(2..=largest) {
        let mut sum = InductionFigures { n, ..Default::default() };
        let result = tasks(machine, &facts, &options, n, monitor.signals).and_then(|tasks| {
            let (results, error) = run(machine, &text, &facts, &tasks, options.threads, monitor);
            for Searched { figures, violations, examined, has_inputs } in results {
                with_inputs.extend(has_inputs.then_some(n));
                sum.states += figures.states;
                sum.successors = sum.successors.saturating_add(figures.successors);
                sum.assignments = sum.assignments.saturating_add(figures.assignments);
                coverage.examined.extend(examined);
                for violation in violations {
                    if !report.violations.iter().any(|v| {
                        v.property == violation.property && v.explanation == violation.explanation
                    }) {
                        report.violations.push(violation);
                    }
                }
            }
            error.map_or(Ok(()), Err)
        });
        let cause = match (result, monitor.signals.limit()) {
            (Ok(()), _) => {
                report.figures.push(sum);
                continue;
            }
            (Err(_), Some(limit)) => Cause::Limit(limit),
            (Err(error @ CheckError::TooLarge { .. }), None) => Cause::TooLarge(error),
            (Err(error), None) => return Err(error),
        };
        if options.n.is_none() && !report.figures.is_empty() {
            report.notes.extend(
                (n..=largest)
                    .map(|n| LeftOut { n, parameters: Datum::Unit, cause: cause.clone() }.note(0)),
            );
        } else {
            incomplete = Some(Incomplete { n, cause });
        }
        break;
    }
    if a.rounds.len() > 1 && a.specs.iter().any(|s| matches!(s.kind, SpecKind::Progress { .. })) {
        report.notes.push(
            "stages of progress are checked from reachable states only (see `check` without \
             --induction)"
                .into(),
        );
    }
    coverage.doubt_all(a, |_| incomplete.is_some(), Reason::Incomplete);
    coverage.doubt_all(a, |_| with_inputs.is_empty() && incomplete.is_none(), Reason::NoInputs);
    let runs_end = incomplete.is_none() && crate::ending::runs_end(machine).is_some();
    coverage.doubt_all(a, |_| runs_end, Reason::RunsEnd);
    // Each function is inductive relative to all invariants, so one violation undermines the
    // others.
    coverage.doubt_all(a, |_| !report.violations.is_empty(), Reason::Invariants);
    let violated =
        |name: &str| report.violations.iter().any(|violation| violation.property == name);
    let mut requirements = coverage.requirements(a, violated, |kind| {
        (is_liveness(kind) || *kind == SpecKind::Sometimes).then_some(Reason::Induction)
    });
    // An arbitrary state has no history. An order would imply `linearizable` only with the rules
    // about calls, and no step here is judged by them.
    if let Some(spec) = a.linearizable() {
        let held = requirements.iter_mut().filter(|it| it.status == Status::Holds);
        held.filter(|it| it.name == a.specs[spec].name)
            .for_each(|it| it.status = Status::NotCovered(Reason::Induction));
    }
    let (checked, without_runs): (Vec<_>, Vec<_>) =
        report.figures.iter().map(|f| f.n).partition(|n| with_inputs.contains(n));
    let (scope, cuts) = covered(machine, &facts, &options, &checked)?;
    let cuts = Cuts { without_runs, ..cuts };

    let mut assessment =
        Assessment { report, requirements, incomplete, scope, cuts, contents: vec![] };
    let notes = gaps::apply_to_induction(machine, given, &mut assessment);
    assessment.report.notes.extend(notes);
    Ok(assessment)
}

/// The bounds of an induction that has finished these sizes.
fn covered(
    machine: &dyn Machine,
    facts: &Facts,
    options: &Options,
    sizes: &[usize],
) -> Result<(Vec<Scope>, Cuts), CheckError> {
    let a = machine.algorithm();
    let Some(&n) = sizes.last() else { return Ok((vec![], Cuts::default())) };
    let all = parameters(machine, facts, options, n)?;
    let largest = Largest {
        bounds: options.bounds(n, options.phases(a, n)),
        parameters: all.iter().map(heardof_core::ir::schedule::given).collect(),
        has_forgeries: a.faults.is_some(),
        has_states: true,
    };

    let phases = options.phases.filter(|_| facts.uses_round);
    let scope = |&n| Scope { n, values: options.values.count(n), phases, all_parameters: true };
    let cuts = Cuts { domains: largest.cuts(a, facts, options), ..Cuts::default() };
    Ok((sizes.iter().map(scope).collect(), cuts))
}

/// The results of the tasks that were finished, and the error that ended the others.
fn run(
    machine: &dyn Machine,
    text: &Interpreted,
    facts: &Facts,
    tasks: &[Task],
    threads: usize,
    Monitor { progress, signals, .. }: Monitor<'_>,
) -> (Vec<Searched>, Option<CheckError>) {
    let (done, failed) = (AtomicUsize::new(0), AtomicBool::new(false));
    let work = |(): &mut (), task: &Task| {
        let result = search(machine, text, facts, task, signals);
        // After a signal, steps are cut short, and the result means nothing.
        let result = poll(machine.algorithm(), task.n, signals).and(result);
        failed.fetch_or(result.is_err(), Ordering::Relaxed);
        progress(Progress {
            n: task.n,
            done: done.fetch_add(1, Ordering::Relaxed) + 1,
            total: tasks.len(),
        });
        Ok::<_, Infallible>(result)
    };
    let Ok(results) = heardof_parallel::map(
        threads,
        tasks.iter().take_while(|_| !failed.load(Ordering::Relaxed)),
        || Ok(()),
        work,
    );
    let error = results.iter().find_map(|result| result.as_ref().err().cloned());
    (results.into_iter().flatten().collect(), error)
}

fn tasks(
    machine: &dyn Machine,
    facts: &Facts,
    options: &Options,
    n: usize,
    signals: Signals<'_>,
) -> Result<Vec<Task>, CheckError> {
    let a = machine.algorithm();
    let (values, phases) = (options.values.count(n), options.phases.unwrap_or(3));
    let bounds = Bounds { n, values, phases, nat: n };
    let (all, requests) = (parameters(machine, facts, options, n)?, requests(a, facts, &bounds)?);
    let typed = machine.typed_program();
    let mut tasks = vec![];
    for phase in 0..if facts.uses_round { phases } else { 1 } {
        for k in 0..a.rounds.len() {
            // Parameters that nothing here reads matter only through the coordinator, up to
            // renaming.
            let interchangeable = facts.asymmetric.is_none()
                && a.faults.is_none()
                && typed.as_ref().is_ok_and(|typed| !reads_parameters(typed, k));
            let mut leaders = BTreeSet::new();
            let scheduled: Result<Vec<_>, _> = all
                .iter()
                .map(|d| crate::coordinators::schedules(a, facts, n, d, phase + 1))
                .collect();
            let interchangeable = interchangeable && !heardof_core::ir::schedule::is_scheduled(a);
            for d in &scheduled?.concat() {
                poll(a, n, signals)?;
                let stuck = |why| CheckError::Stuck { function: "coordinator".into(), why };
                let apart = facts
                    .told_apart(machine, n, d, phase * a.rounds.len(), phase + 1)
                    .map_err(stuck)?;
                if !leaders.insert(apart) && interchangeable {
                    continue;
                }
                for fault in faults(machine, facts, d, &bounds, apart)? {
                    let fault = Arc::new(fault);
                    for inputs in
                        first_states(a, facts, &bounds, &Groups::of(d, n), fault.byzantine)?
                    {
                        let (parameters, fault, requests) =
                            (d.clone(), fault.clone(), requests.clone());
                        tasks.push(Task {
                            n,
                            parameters,
                            fault,
                            phase,
                            k,
                            inputs,
                            requests,
                            values,
                            phases,
                        });
                    }
                    within_limit(tasks.len() as u128, n)?;
                }
            }
        }
    }
    Ok(tasks)
}

fn reads_parameters(a: &Typed, k: usize) -> bool {
    let round = [&a.init, &a.rounds[k].send, &a.rounds[k].update];
    let specs = a.specs.iter().filter(|s| s.kind != SpecKind::Resilience).map(|s| &s.function);
    round
        .into_iter()
        .chain(&a.halted)
        .chain(specs)
        .any(|f| f.effects().contains(Effects::PARAMETERS))
}

/// The input vectors whose first states are to be told apart.
fn first_states(
    a: &Algorithm,
    facts: &Facts,
    bounds: &Bounds,
    groups: &Groups,
    byzantine: u64,
) -> Result<Vec<Vec<Datum>>, CheckError> {
    if !facts.split {
        // First states belong to their processes and are enumerated with them.
        return Ok(vec![vec![values_of("inputs", &a.input, bounds)?.swap_remove(0); bounds.n]]);
    }
    let all = Inputs::new(&a.input, bounds, groups, 0, byzantine)?;
    let mut seen = BTreeSet::new();
    let of_followers = |inputs: &[Datum]| -> BTreeSet<(u64, Datum)> {
        inputs
            .iter()
            .enumerate()
            .filter(|(p, _)| byzantine >> p & 1 == 0)
            // `init` may read the role.
            .map(|(p, input)| (groups.peers(p), input.clone()))
            .collect()
    };
    Ok(all
        .iter()
        .filter(|inputs| !facts.first_as_set || seen.insert(of_followers(inputs)))
        .collect())
}

//! `check` without bounds: runs the search, shows its progress, and describes its walks.
//!
//! Example: `heardof check raft.rs` and `heardof check raft.rs -n 3` search;
//! `heardof check raft.rs --phases 3` does not.

use super::watchdog::Limits;
use crate::args;
use crate::brief::Detail;
use heardof_check::run::search::{End, Event};
use heardof_check::{CheckError, Monitor, Options, Search, Searched};
use heardof_core::machine::Machine;
use heardof_explorer::report::{finished_safety_text, finished_text, progress_text, walking_text};
use indicatif::ProgressBar;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// Ends a search with the default budget on a machine that is very slow or busy.
const DEFAULT_DEADLINE: Duration = Duration::from_secs(120);

/// Results are printed as they come once the search has spent so much of its budget. A shorter
/// search prints only its report.
const QUIET: Duration = Duration::from_secs(1);

/// The samples run on the second of two equal machines. The time limit has `begun` earlier.
pub(crate) fn run(
    name: &str,
    [machine, sampled]: [&dyn Machine; 2],
    (options, search): (&Options, Search<'_>),
    (args, begun): (&args::Check, Instant),
    bar: &ProgressBar,
) -> Result<Searched, CheckError> {
    let prints_levels = !args.json && args.detail() != Detail::Short;
    let on_event = |event: Event| match event {
        Event::Finished { scope, states, spent, .. } if spent > QUIET && prints_levels => {
            bar.suspend(|| eprintln!("{}", finished_text(name, &scope, states)));
        }
        Event::FinishedSafety { scope, states, spent, .. } if spent > QUIET && prints_levels => {
            bar.suspend(|| eprintln!("{}", finished_safety_text(name, &scope, states)));
        }
        Event::Walking { n, phases, .. } => bar.set_message(walking_text(name, n, phases)),
        _ => {}
    };
    let on_progress = |news| bar.set_message(progress_text(name, news));
    let search = search.sampling_on(sampled).on_event(&on_event);
    // A size that the user has named is finished, however long that takes.
    let time = args.time_limit.or(args.n.is_none().then_some(DEFAULT_DEADLINE));
    let time = time.map(|limit| limit.saturating_sub(begun.elapsed()));
    let limits = Limits { time, ..super::limits(args, begun) };
    limits.enforce(|interrupt| {
        heardof_check::search(
            machine,
            options,
            search,
            Monitor::default().on_progress(&on_progress).interrupted_by(interrupt),
        )
    })
}

/// The end of the last line, if only samples have reached something: `; reached only by samples:
/// commits, 4 branches`.
pub(crate) fn only_sampled(searched: &Searched, branches: usize) -> String {
    let noun = if branches == 1 { "branch" } else { "branches" };
    let mut items = searched.reached_by_samples.clone();
    items.extend((branches > 0).then(|| format!("{branches} {noun}")));

    match items.is_empty() || !searched.assessment.report.violations.is_empty() {
        true => String::new(),
        false => format!("; reached only by samples: {}", items.join(", ")),
    }
}

/// `branches` were taken only by samples.
pub(crate) fn to_json(searched: &Searched, branches: usize) -> Value {
    let end = match searched.end {
        End::Violation => "violation".into(),
        End::Fixpoint => "fixpoint".into(),
        End::Limit(limit) => limit.to_string(),
        _ => "budget".into(),
    };
    let walks: Vec<Value> = searched
        .walks
        .iter()
        .map(|walked| json!({ "n": walked.n, "runs": walked.runs, "phases": walked.phases }))
        .collect();
    json!({
        "end": end,
        "work_seconds": searched.spent.as_secs_f64(),
        "safety_bounds": super::bounds::to_json(&searched.safety),
        "walks": walks,
        "deviating_states": searched.deviating_states,
        "only_sampled": { "sometimes": searched.reached_by_samples, "branches": branches },
    })
}

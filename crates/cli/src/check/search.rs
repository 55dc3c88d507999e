//! `check` without bounds: runs the search, shows its progress, and describes its walks.
//!
//! Example: `heardof check raft.rs` and `heardof check raft.rs -n 3 --time-limit 5m` search;
//! `heardof check raft.rs -n 3` does not.

use super::watchdog::Limits;
use crate::args;
use crate::brief::Detail;
use heardof_check::run::search::{DEFAULT_BUDGET, End, Event};
use heardof_check::{CheckError, Monitor, Options, Search, Searched};
use heardof_core::machine::Machine;
use heardof_explorer::report::{finished_safety_text, finished_text, progress_text, walking_text};
use indicatif::ProgressBar;
use serde_json::{Value, json};
use std::time::Duration;

/// Ends a search with the default budget on a machine that is very slow or busy.
const DEFAULT_DEADLINE: Duration = Duration::from_secs(120);

/// Results are printed as they come once the search has spent so much of its budget. A shorter
/// search prints only its report.
const QUIET: Duration = Duration::from_secs(1);

/// Whether these arguments leave the phases to a search.
pub fn is_requested(args: &args::Check) -> bool {
    args.phases.is_none() && !args.all && (args.n.is_none() || args.time_limit.is_some())
}

pub fn run(
    name: &str,
    machine: &dyn Machine,
    options: &Options,
    args: &args::Check,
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
    // The budget leaves a margin, so that usually the work ends the search and not the clock.
    let search = Search::new(args.time_limit.map_or(DEFAULT_BUDGET, |limit| limit / 4 * 3))
        .on_event(&on_event);
    let search = if args.values.is_some() { search.with_fixed_values() } else { search };
    let limits = Limits { time: args.time_limit.or(Some(DEFAULT_DEADLINE)), ..super::limits(args) };
    limits.enforce(|interrupt| {
        heardof_check::search(
            machine,
            options,
            search,
            Monitor::default().on_progress(&on_progress).interrupted_by(interrupt),
        )
    })
}

pub fn to_json(searched: &Searched) -> Value {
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
    })
}

//! The verdict and the report of `check`, for the command line and the playground.
//!
//! Example: a report is [`figures_text`], then [`requirements_text`], then [`summary()`].

mod figures;
mod requirements;
mod summary;

pub use figures::{figures_text, induction_figures_text, states_text, table};
pub use requirements::{
    is_conjunct, omit_conjuncts, requirements_text, requirements_text_with, stopped, verdict,
};
pub use summary::{induction_summary, short_summary, summary};

use crate::Verdict;
use crate::scenario::model::Model;
use crate::scenario::run::Run;
use heardof_check::Progress;
use heardof_check::scope::{Scope, counted};

pub fn progress_text(name: &str, Progress { n, done, total }: Progress) -> String {
    format!("{name}: n = {n}, {done} of {total} initial configurations")
}

/// A search has finished an exhaustive check.
pub fn finished_text(name: &str, scope: &Scope, states: u64) -> String {
    let depth = scope.phases.map_or("all rounds".into(), |phases| counted(phases, "phase"));
    let states = states_text(states);
    format!("{name}: no violation with n = {} in {depth} ({states} states)", scope.n)
}

/// A search has finished an exhaustive check of safety alone.
pub fn finished_safety_text(name: &str, scope: &Scope, states: u64) -> String {
    let bounds = summary::safety_bounds(scope);
    format!("{name}: no violation of safety for {bounds} ({} states)", states_text(states))
}

/// A search begins random walks.
pub fn walking_text(name: &str, n: usize, phases: usize) -> String {
    format!("{name}: n = {n}, random walks of up to {}", counted(phases, "phase"))
}

/// The remark on a counterexample that the explorer does not mark, such as one to liveness.
pub fn caveat(model: &Model<'_>, run: &Run) -> Option<&'static str> {
    (run.report(model).verdict != Verdict::Violated).then_some(
        "No property or invariant fails in these rounds, so the run does not fail as a scenario.",
    )
}

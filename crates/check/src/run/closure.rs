//! Safety and liveness for any number of phases, if phases are stored by rank.
//!
//! The diagrams explore until no new state appears. Every reachable state then has a listed one that
//! behaves alike. The stages of progress speak of one phase at a time, so they hold in all phases if
//! they hold from the listed states. Such a check only confirms liveness, and leaves every failure and
//! doubt to the checks with a bound.
//!
//! Example: LastVoting with three processes has no new state after six phases, and one good phase
//! decides from each of its states.

use super::stages;
use crate::explore::Explored;
use crate::live::{Liveness, has_ladder, marked, needs_loops};
use crate::options::{CheckError, Options};
use crate::phase_order::PhaseOrder;
use crate::text::{Engine, Facts};
use heardof_core::ir::{Algorithm, SpecKind};
use heardof_core::machine::{Interpreted, Machine};

/// The phases of such a check. No new state may appear in their second half, which leaves room for
/// the good phases.
pub(super) const PHASES: usize = 64;

/// The facts for such a check, if the options ask for liveness, and stages decide all of it.
pub(super) fn closing_facts(text: &Interpreted, facts: &Facts, options: &Options) -> Option<Facts> {
    let a = text.algorithm();
    let has_stages = has_ladder(a) && stages(a).len() < PHASES / 4;
    let has_loops = marked(a, SpecKind::is_goal).into_iter().any(|goal| needs_loops(a, goal));
    let is_wanted = options.liveness && !options.goals_only && facts.engine != Engine::Rows;
    if !is_wanted || !has_stages || has_loops || !facts.uses_round || facts.phase_order.is_none() {
        return None;
    }

    let mut facts = facts.clone().with_engine(Engine::Closing);
    facts.phase_order = Some(PhaseOrder::with_liveness(text.program().ok()?.typed())?);
    Some(facts)
}

/// The states that stand for all reachable ones.
pub(super) fn all_states<'e>(
    a: &Algorithm,
    explored: &'e Explored,
) -> Result<&'e Explored, CheckError> {
    let has_room = explored.depth <= PHASES / 2 * a.rounds.len();
    let summary = explored.summary.as_ref().filter(|summary| summary.is_closed && has_room);
    summary.map(|summary| &summary.sample).ok_or_else(|| unconfirmed(a))
}

/// `live`, if it has neither a failure nor a doubt.
pub(super) fn confirmed(a: &Algorithm, live: Option<Liveness>) -> Result<Liveness, CheckError> {
    let is_decided =
        |live: &Liveness| (0..a.specs.len()).all(|k| live.coverage.reason(k).is_none());
    live.filter(|live| live.failures.is_empty() && is_decided(live)).ok_or_else(|| unconfirmed(a))
}

fn unconfirmed(a: &Algorithm) -> CheckError {
    CheckError::TooLarge {
        what: a.name.clone(),
        size: "runs of any length".into(),
        advice: "set --phases".into(),
    }
}

//! Tries a command before a note recommends it.
//!
//! Example: a request with two `usize` fields has 36 values with five processes, and at most 31 are
//! enumerated. So the note on n = 5 names this limit, and does not recommend `-n 5`.

use super::ladder::Depth;
use super::level::level;
use crate::limits::{Cause, Limit, Signals};
use crate::options::Options;
use crate::run::batch::Batch;
use crate::run::{LeftOut, Monitor};
use crate::work::PER_SECOND;

/// The work for the start of a check.
const WORK_FOR_A_START: u64 = PER_SECOND / 30;

/// The note on the rows of one size that were left out, of which there is at least one.
pub(in crate::run) fn left_out_note(batch: Batch<'_>, rows: &[LeftOut]) -> String {
    let LeftOut { n, ref parameters, ref cause } = rows[0];
    let is_recommended = matches!(cause, Cause::Budget | Cause::Limit(Limit::Time));
    // The check of a mutant shows no notes.
    let obstacle = (is_recommended && !batch.options.goals_only).then(|| obstacle(batch, n));
    let cause = obstacle.flatten().unwrap_or_else(|| cause.clone());
    LeftOut { n, parameters: parameters.clone(), cause }.note(rows.len() - 1)
}

/// The limit at which a check with `-n` stops soon after its start.
fn obstacle(batch: Batch<'_>, n: usize) -> Option<Cause> {
    let options = &Options { n: Some(n..=n), ..batch.options.clone() };
    let phases = options.phases(batch.machine.algorithm(), n);
    let depth = if batch.facts.uses_round { Depth::Phases(phases) } else { Depth::Fixpoint };

    // The time limit may have been reached, and the cap ends this check anyway.
    let batch = Batch { options, signals: Signals::default(), ..batch };
    let started = level(batch, Monitor::default(), n, depth, Some(WORK_FOR_A_START)).ok()?;
    started.cause.filter(|cause| matches!(cause, Cause::TooLarge(_)))
}

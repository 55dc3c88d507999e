//! One exhaustive check within a search: one number of processes, every value of the parameters,
//! and a limit on the work.
//!
//! Example: Raft with n = 3 for five phases is one level. A counter modulo 10 has a level for all
//! rounds, although it is a `usize`.

use super::ladder::Depth;
use crate::limits::{Cause, Signals};
use crate::options::{CheckError, Options};
use crate::requirement::{Reason, is_liveness};
use crate::run::batch::Batch;
use crate::run::cases::admissible;
use crate::run::closure::{self, closing_facts};
use crate::run::period::{folded_facts, period};
use crate::run::{Monitor, Sweep, stages};
use crate::work::{Meter, Metered};
use heardof_core::ir::adversary::given_request;
use heardof_core::{Program, Sort};

/// The estimated work for a successor, where it is not measured.
const WORK_PER_SUCCESSOR: u64 = 1_000;

pub(super) struct Level {
    /// Its rows are complete if `cause` is `None` and no violation ended it early.
    pub(super) sweep: Sweep,
    pub(super) cost: u64,
    /// What it covers if it is complete. That is more than was asked for if no new state appears.
    pub(super) depth: Depth,
    /// Why it was not finished.
    pub(super) cause: Option<Cause>,
}

/// The period in phases of an algorithm whose states store the round number, if that number can be
/// stored modulo a period.
pub(super) fn foldable(batch: Batch<'_>, n: usize) -> Option<usize> {
    let a = batch.machine.algorithm();
    // The values of these sorts are enumerated up to the number of phases.
    let forged = a.rounds.iter().map(|round| &round.message).filter(|_| a.faults.is_some());
    let mut enumerated = [&a.input, given_request(a), &a.parameters].into_iter().chain(forged);
    let has_phase = enumerated.any(|sort| sort.any(&|sort| *sort == Sort::Phase));
    period(batch.text.program().ok()?.typed(), n).filter(|_| batch.facts.uses_round && !has_phase)
}

/// Runs a level. With a `cap` on its work it runs on one thread, because what a worker has cached
/// changes the work.
pub(super) fn level(
    batch: Batch<'_>,
    monitor: Monitor<'_>,
    n: usize,
    depth: Depth,
    cap: Option<u64>,
) -> Result<Level, CheckError> {
    let (a, meter) = (batch.machine.algorithm(), Meter::new(cap.unwrap_or(u64::MAX)));
    let (metered, mut options) = (
        Metered::new(batch.machine, batch.text, n, &meter),
        Options { limit_asked: None, ..batch.options.clone() },
    );
    let is_deeper = batch.facts.uses_round && depth > Depth::Phases(batch.options.phases(a, n));
    let (outer, mut batch, folded) = (
        batch.signals,
        batch,
        foldable(batch, n).map(|period| (period, folded_facts(batch.facts, period))),
    );
    let closing = || closing_facts(batch.text, batch.facts, batch.options);
    let closing = (depth == Depth::Fixpoint).then(closing).flatten();
    if cap.is_some() {
        (batch.machine, batch.signals, options.threads) =
            (&metered, Signals { meter: Some(&meter), ..outer }, 1);
    }
    match (depth, &folded) {
        (Depth::Phases(phases), _) if batch.facts.uses_round => options.phases = Some(phases),
        // Liveness needs every reachable state of a system that does not store the round number.
        (Depth::Phases(phases), _) => {
            (batch.depth, options.liveness) = (Some((phases * a.rounds.len()) as u32), false)
        }
        (Depth::Fixpoint, Some((period, facts))) => (batch.period, batch.facts) = (*period, facts),
        (Depth::Fixpoint, None) if let Some(facts) = &closing => {
            (batch.facts, options.phases) = (facts, Some(closure::PHASES))
        }
        (Depth::Fixpoint, None) => assert!(
            !batch.facts.uses_round,
            "a fixpoint is planned only if the round number is bounded"
        ),
    }
    let skips_liveness = batch.options.liveness && !options.liveness && !stages(a).is_empty();
    let (batch, mut sweep, mut cause) =
        (Batch { options: &options, ..batch }, Sweep::default(), None);
    match admissible(batch.machine, batch.facts, &options, n) {
        Ok(all) => {
            for parameters in &all {
                cause = match sweep.row(batch, monitor, n, parameters, true) {
                    Err(error) if is_deeper => Some(outgrown(error)?),
                    other => other?,
                };
                sweep.ended_early = options.hurry && !sweep.violations.is_empty();
                if cause.is_some() || sweep.ended_early {
                    break;
                }
            }
        }
        Err(error @ CheckError::TooLarge { .. }) => cause = Some(Cause::TooLarge(error)),
        Err(error) => return Err(error),
    }
    for row in sweep.rows.iter_mut().filter(|_| batch.depth.is_some()) {
        row.figures.rounds = batch.depth.map(|rounds| rounds as usize);
        row.coverage.doubt_all(a, |kind| skips_liveness && is_liveness(kind), Reason::Incomplete);
    }
    let cause = cause.map(|cause| {
        outer.limit().map_or(if meter.is_exceeded() { Cause::Budget } else { cause }, Cause::Limit)
    });

    // With n phases every process has led, so the initial configurations stand for all in longer runs.
    let is_closed = batch.facts.uses_round
        && depth >= Depth::Phases(n)
        && cause.is_none()
        && sweep.violations.is_empty()
        && sweep.rows.iter().any(|row| row.closed > 0)
        && sweep.rows.iter().all(|row| row.closed == row.figures.configurations);
    for row in sweep.rows.iter_mut().filter(|_| is_closed) {
        row.figures.rounds = None;
    }
    let depth = if is_closed { Depth::Fixpoint } else { depth };

    let generated: u64 = sweep.rows.iter().map(|row| row.figures.generated).sum();
    let cost =
        if cap.is_some() { meter.spent() } else { generated.saturating_mul(WORK_PER_SUCCESSOR) };
    Ok(Level { sweep, cost, depth, cause })
}

/// A level beyond the default phases is too large if its states outgrow the evaluator. Other errors
/// remain.
fn outgrown(error: CheckError) -> Result<Cause, CheckError> {
    match error {
        CheckError::Stuck { function, why } if Program::is_limit(&why) => {
            let (what, advice) = (format!("`{function}`"), "lower --phases".into());
            Ok(Cause::TooLarge(CheckError::TooLarge { what, size: why.to_string(), advice }))
        }
        error => Err(error),
    }
}

//! Sets up the guided sampler for one system of a search, or of a test suite.
//!
//! Example: an episode of Raft with n = 3, for at most 48 rounds and three seconds of work.

use super::walks::{Episode, Style, system};
use crate::guided::{Due, Guide, Inputs, Setup};
use crate::limits::Signals;
use crate::options::CheckError;
use crate::quorums::boundaries;
use crate::run::batch::Batch;
use crate::run::cases::{Size, input_values};
use crate::violation::Violation;
use crate::walk::{Random, inputs};
use crate::work::{Meter, PER_SECOND};
use heardof_core::ir::SpecKind;
use heardof_core::ir::adversary::Extension;

/// The work for preparing a system.
const WORK_PER_SYSTEM: u64 = PER_SECOND / 1_000;

/// A system is given up if it has no run after so much work.
const WORK_FOR_A_FIRST_RUN: u64 = PER_SECOND / 200;

/// Whether the sampler can run the algorithm. It forges no messages.
pub(super) fn can_sample(batch: Batch<'_>) -> bool {
    batch.machine.algorithm().faults.is_none()
}

/// Whether a search samples the algorithm with it. Without such events, the other walks do well.
pub(super) fn is_useful(batch: Batch<'_>) -> bool {
    can_sample(batch) && (batch.facts.asks || Extension::of(batch.machine.algorithm()).is_some())
}

/// Whether any event may happen in any round, and the states have no end. Each further round then
/// multiplies the states many times, and exhaustive levels rarely finish more than a few.
pub(super) fn has_handlers(batch: Batch<'_>) -> bool {
    is_useful(batch) && batch.facts.uses_round && batch.machine.algorithm().rounds.len() == 1
}

/// Samples with `n` processes for at most `phases`, and spends about `quota`. `None`: this size has
/// no system that can be built.
pub(super) fn episode(
    batch: Batch<'_>,
    (n, phases): (usize, usize),
    style: Style,
    quota: u64,
    random: &mut Random,
) -> Result<Option<Episode>, CheckError> {
    let meter = Meter::new(u64::MAX);
    let metered = Batch { signals: Signals { meter: Some(&meter), ..batch.signals }, ..batch };
    let has_time = || meter.spent() < quota && !batch.signals.stopped();

    // An `#[initial]` function may exclude some parameters.
    while has_time() {
        let Some(size) = system(metered, n, phases, Style::Guided, random)? else { break };
        let due = due(batch, &size)?;
        let sampled =
            with_guide(batch, (&size, &due, &meter), random, |mut guide, inputs, random| {
                if style == Style::Decisions {
                    guide.prefer_few_decisions();
                }

                let trial = meter.spent() + WORK_FOR_A_FIRST_RUN;
                let mut found = guide.search(inputs, &|| meter.spent() < trial, random);
                if found.is_none() && guide.extent().0 > 0 {
                    found = guide.search(inputs, &has_time, random);
                }

                let (walks, depth) = guide.extent();
                let witnesses = guide.into_witnesses().into_iter();
                let shown =
                    |(spec, run)| Some((spec, Violation::of_run(batch.machine, "", &run)?.run));
                let violation =
                    found.and_then(|(it, run)| Violation::of_sample(batch.machine, it, &run));
                Episode {
                    walks,
                    depth,
                    work: meter.spent(),
                    violations: violation.into_iter().collect(),
                    witnesses: witnesses.filter_map(shown).collect(),
                }
            })?;

        match sampled {
            Some(episode) if episode.walks == 0 => {}
            other => return Ok(other),
        }
    }
    Ok(None)
}

/// Calls `work` with a sampler of this system. `None` if it has too many inputs, or assumptions
/// that the sampler cannot decide.
pub(super) fn with_guide<T>(
    batch: Batch<'_>,
    (size, due, meter): (&Size, &Due, &Meter),
    random: &mut Random,
    work: impl FnOnce(Guide<'_>, Inputs<'_>, &mut Random) -> T,
) -> Result<Option<T>, CheckError> {
    let Batch { machine, facts, .. } = batch;
    meter.spend(WORK_PER_SYSTEM);
    let values = match input_values(machine, facts, &size.bounds) {
        Err(CheckError::TooLarge { .. }) => return Ok(None),
        other => other?,
    };
    let quorums = boundaries(batch.text, size.n);
    let inputs = |random: &mut Random| inputs(&values, size.n, 0, &quorums, random);

    let Size { n, parameters, requests, .. } = size;
    let dependences = &facts.dependences;
    let setup = Setup { machine, dependences, n: *n, parameters, requests, meter };
    let horizon = size.phases * machine.algorithm().rounds.len();
    Ok(Guide::new(setup, due, horizon, random).map(|guide| work(guide, &inputs, random)))
}

fn due(batch: Batch<'_>, size: &Size) -> Result<Due, CheckError> {
    let algorithm = batch.machine.algorithm();
    let judge = batch.worker(size, batch.facts)?.judge;
    let has_proof = !batch.options.goals_only;
    let is_wanted = |kind: &SpecKind| {
        *kind == SpecKind::Property || has_proof && matches!(kind, SpecKind::Invariant(_))
    };

    let rounds = 0..algorithm.rounds.len();
    Ok(Due {
        before: rounds.clone().map(|k| judge.due(k, is_wanted)).collect(),
        steps: rounds.map(|k| judge.step_properties(k, has_proof)).collect(),
        sometimes: algorithm.sometimes().map(|(spec, _)| spec).collect(),
    })
}

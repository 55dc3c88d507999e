//! A last try at liveness, if a search has checked only the safety of the smallest system that has
//! all roles and faults.
//!
//! Example: HotStuff spends its budget on n = 1..3 and on the safety of n = 4. One more level, of
//! one phase with n = 4, shows termination with a Byzantine process.

use super::ladder::Depth;
use super::level::level;
use super::schedule::Schedule;
use super::track::{Extent, Track, tracks};
use super::{End, Origin, Search, conclusion};
use crate::options::{CheckError, Options};
use crate::requirement::{Reason, Requirement, Status};
use crate::run::batch::Batch;
use crate::run::loops::{self, Effort, Found, required_size};
use crate::run::{Monitor, Sweep};
use heardof_core::coverage::Claim;

/// The first search for fair loops gets this part of the budget.
pub(super) const FIRST_LOOPS_PART: u64 = 20;

/// Each try gets this part of the caller's budget.
const BUDGET_PART: u64 = 8;

/// Tries the shortest level with liveness, first with all values and then with one. It keeps a level
/// only if more claims hold with it. Returns the work, and adds violations to `main`.
pub(super) fn complete_liveness(main: &mut Schedule<'_>, end: End, work: u64) -> u64 {
    let depth = if main.batch.facts.uses_round { Depth::Phases(1) } else { Depth::Fixpoint };
    let is_promising = |track: &&Track| match track.extent {
        Extent::Full => false,
        Extent::Safety => track.ladder.finished >= Some(depth),
        Extent::OneValue => true,
    };
    let promising = main.tracks.iter().filter(is_promising);
    let tries = Vec::from_iter(promising.map(|track| (track.n, track.extent)));

    let mut spent = 0;
    for (n, extent) in tries {
        let is_open = |track: &Track| track.n == n && track.ladder.finished < Some(depth);
        let Some(k) = main.full_tracks().iter().position(is_open) else { break };
        let before = conclusion(main, end).requirements;
        if !before.iter().flat_map(|it| &it.gap).any(|gap| gap.claim == Claim::Liveness) {
            break;
        }

        let options = &Options { liveness: true, ..extent.options(main.batch.options) };
        let batch = Batch { options, ..main.batch };
        // After an error, the claims stay unknown.
        let Ok(level) = level(batch, main.monitor, n, depth, Some(work / BUDGET_PART)) else {
            break;
        };
        spent += level.cost;

        if !level.sweep.violations.is_empty() {
            main.violations = level.sweep.violations;
            main.origin = Origin::Search;
            break;
        }
        if level.cause.is_none() {
            let earlier = main.tracks[k].best.replace(level.sweep);
            let after = conclusion(main, end).requirements;
            let [held, hold] = [before, after]
                .map(|all| all.iter().filter(|it| it.status == Status::Holds).count());
            if hold <= held {
                main.tracks[k].best = earlier;
            }
            break;
        }
    }
    spent
}

/// A short search for fair loops in the small sizes, before any other: most loops are that easy to
/// find, and a time limit may leave nothing for the full search.
pub(super) fn first_loops<'a>(
    batch: Batch<'a>,
    monitor: Monitor<'a>,
    search: Search<'a>,
) -> Result<Found, CheckError> {
    let (work, mut sweep) = (search.work / FIRST_LOOPS_PART, Sweep::default());
    let depth = if batch.facts.uses_round { Depth::Phases(1) } else { Depth::Fixpoint };
    let is_small = |track: &Track| track.is_full() && track.n <= required_size(batch);

    for Track { n, .. } in tracks(batch, search)?.into_iter().filter(is_small) {
        match level(Batch { unfoldable: true, ..batch }, monitor, n, depth, Some(work / 2)) {
            Ok(level) if level.cause.is_none() && level.sweep.violations.is_empty() => {
                sweep.rows.extend(level.sweep.rows);
            }
            // The main search reports an error or a violation.
            _ => break,
        }
    }
    loops::decide(batch, &mut sweep, Effort::Work(work), &Found::default())
}

/// Gives the small sizes that have no level one of a single phase, if a termination is left to the
/// search for fair loops: that search covers only sizes with a level. Returns the work, and adds
/// violations to `main`.
pub(super) fn add_small_sizes(main: &mut Schedule<'_>, end: End, work: u64) -> u64 {
    let is_missing = |track: &Track| track.best.is_none() && track.n <= required_size(main.batch);
    let tracks = main.full_tracks().iter().enumerate();
    let missing = Vec::from_iter(tracks.filter(|(_, it)| is_missing(it)).map(|(k, it)| (k, it.n)));
    let is_open = |it: &Requirement| it.status == Status::Unknown(Reason::Bounded);
    if missing.is_empty()
        || !main.batch.facts.uses_round
        || !conclusion(main, end).requirements.iter().any(is_open)
    {
        return 0;
    }

    let (batch, mut spent) = (Batch { unfoldable: true, ..main.batch }, 0);
    for (k, n) in missing {
        let Ok(level) = level(batch, main.monitor, n, Depth::Phases(1), Some(work / BUDGET_PART))
        else {
            break;
        };
        spent += level.cost;

        if !level.sweep.violations.is_empty() {
            main.violations = level.sweep.violations;
            main.origin = Origin::Search;
            break;
        } else if level.cause.is_none() {
            main.tracks[k].best = Some(level.sweep);
        }
    }
    spent
}

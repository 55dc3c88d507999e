//! The sequences of exhaustive checks in a search: one for each size, and narrower ones that get
//! deeper at the smallest size that tolerates a fault.
//!
//! Example: Raft has tracks for n = 1..7, one for the safety of n = 3, and one for the safety of
//! n = 3 with one value.

use super::ladder::{Depth, Ladder, MAX_PHASES, Plan};
use super::{MAX_ADDED_N, Search, Strategies};
use crate::domain::depends_on_values;
use crate::options::{CheckError, MAX_N, Options, Values};
use crate::quorums::{boundaries, tightest};
use crate::run::batch::Batch;
use crate::run::cases::admissible;
use crate::run::{Sweep, default_sizes, stages};
use heardof_core::ir::adversary::given_request;

/// No majority of fewer processes can miss one.
const LEAST_TOLERANT_N: usize = 3;

/// What the levels of a track check. A later extent includes an earlier one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Extent {
    /// Safety with one value.
    OneValue,
    /// Properties, invariants, lemmas and panics.
    Safety,
    /// All that the options ask for. Only these levels decide the verdict.
    Full,
}

impl Extent {
    pub(super) fn options(self, full: &Options) -> Options {
        Options {
            liveness: full.liveness && self == Extent::Full,
            values: if self == Extent::OneValue { Values::Fixed(1) } else { full.values },
            ..full.clone()
        }
    }
}

/// What is known about one number of processes, to one extent.
pub(super) struct Track {
    pub(super) n: usize,
    pub(super) extent: Extent,
    /// Whether a check without a search includes it.
    pub(super) is_default: bool,
    /// Whether it has a share of the budget to itself. The last such track has most of it.
    pub(super) is_deep: bool,
    pub(super) ladder: Ladder,
    /// The deepest level that was finished.
    pub(super) best: Option<Sweep>,
    /// Why its base level cannot be finished with any budget.
    pub(super) too_large: Option<CheckError>,
}

impl Track {
    fn new(n: usize, extent: Extent, ladder: Ladder) -> Track {
        Track { n, extent, is_default: false, is_deep: false, ladder, best: None, too_large: None }
    }

    pub(super) fn is_full(&self) -> bool {
        self.extent == Extent::Full
    }
}

/// One full track for each size with admissible parameters, sorted by size, and then the narrower
/// ones. There is at least one, and the first has a plan.
pub(super) fn tracks(batch: Batch<'_>, search: Search<'_>) -> Result<Vec<Track>, CheckError> {
    let Batch { machine, facts, options, .. } = batch;
    let defaults = default_sizes(batch)?;
    let tight = tightest(machine);
    let is_added = |n: &usize| options.n.is_none() && (*n <= MAX_ADDED_N || Some(*n) == tight);

    let mut tracks: Vec<Track> = vec![];
    for n in (1..=MAX_N).filter(|n| defaults.contains(n) || is_added(n)) {
        match admissible(machine, facts, options, n) {
            Ok(all) if all.is_empty() => continue,
            // The first level reports a size that is too large.
            Ok(_) | Err(CheckError::TooLarge { .. }) => {}
            Err(error) => return Err(error),
        }
        let base = match search.max_phases {
            Some(_) => Depth::Phases(1),
            None if facts.uses_round => Depth::Phases(options.phases(machine.algorithm(), n)),
            None => Depth::Fixpoint,
        };
        let ladder = Ladder::new(base, search.max_phases.unwrap_or(MAX_PHASES));
        let is_default = defaults.contains(&n) || tracks.is_empty();
        tracks.push(Track { is_default, ..Track::new(n, Extent::Full, ladder) });
    }
    let first = tracks.first_mut().ok_or(CheckError::NoParameters { n: *defaults.end() })?;
    first.ladder.offer(Plan { depth: first.ladder.base, estimate: 0 });

    if search.strategies == Strategies::All {
        add_deep_tracks(batch, &mut tracks)?;
    }
    Ok(tracks)
}

/// Adds the narrower tracks that differ from the full one, and marks the deep one.
fn add_deep_tracks(batch: Batch<'_>, tracks: &mut Vec<Track>) -> Result<(), CheckError> {
    let Batch { machine, text, facts, options, .. } = batch;
    let a = machine.algorithm();
    let least = options.first_faulty(machine, facts)?.unwrap_or(0);
    let least = least.max(facts.sizes.least()).max(LEAST_TOLERANT_N);
    let is_tolerant = |n: usize| n >= least && boundaries(text, n).iter().all(|size| *size < n);
    let mut deep = (tracks.iter().position(|track| is_tolerant(track.n)))
        .or_else(|| tracks.iter().position(|track| track.n >= least))
        .unwrap_or(tracks.len() - 1);

    let n = tracks[deep].n;
    let base = if facts.uses_round { Depth::Phases(1) } else { Depth::Fixpoint };
    let narrower = |extent| Track::new(n, extent, Ladder::new(base, MAX_PHASES));
    if options.liveness && !stages(a).is_empty() {
        deep = tracks.len();
        tracks.push(narrower(Extent::Safety));
    }
    if is_smaller_with_one_value(batch, n) {
        // Processes with equal inputs cannot disagree. Equal requests still differ in their place.
        if !depends_on_values(&a.input) {
            deep = tracks.len();
        }
        tracks.push(narrower(Extent::OneValue));
    }
    tracks[deep].is_deep = true;

    // One client and one server get further than three processes.
    let is_smallest =
        |track: &&mut Track| (2..n).contains(&track.n) && track.n == facts.sizes.least();
    tracks.iter_mut().filter(is_smallest).for_each(|track| track.is_deep = true);
    Ok(())
}

/// Whether one value leaves fewer runs, but the same parameters.
fn is_smaller_with_one_value(Batch { machine, facts, options, .. }: Batch<'_>, n: usize) -> bool {
    let a = machine.algorithm();
    let forged = a.rounds.iter().map(|round| &round.message).filter(|_| a.faults.is_some());
    let mut enumerated = forged.chain([&a.input]).chain(facts.asks.then_some(given_request(a)));
    let parameters = |options: &Options| admissible(machine, facts, options, n).ok();

    options.values.count(n) > 1
        && enumerated.any(depends_on_values)
        && parameters(&Extent::OneValue.options(options)) == parameters(options)
}

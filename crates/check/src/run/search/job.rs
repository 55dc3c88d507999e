//! The units of a search that any thread can run. The result of a job depends only on its fields.
//!
//! Example: "five phases with n = 3 and one value, given up after eight seconds of work".

use super::episode::{Episode, episode};
use super::ladder::Depth;
use super::level::{Level, level};
use super::sampler::Sample;
use super::track::Extent;
use crate::options::{CheckError, Options};
use crate::random::Random;
use crate::run::Monitor;
use crate::run::batch::Batch;

#[derive(Clone, Copy)]
pub(super) enum Job {
    Level(Attempt),
    Sample(Sample),
}

/// A try of an exhaustive level.
#[derive(Clone, Copy)]
pub(super) struct Attempt {
    /// The position of its track.
    pub(super) track: usize,
    pub(super) n: usize,
    pub(super) extent: Extent,
    pub(super) depth: Depth,
    /// The work after which it is given up.
    pub(super) cap: Option<u64>,
    /// It ends at its first violation.
    pub(super) hurry: bool,
    /// See [`Batch::unfoldable`].
    pub(super) unfoldable: bool,
}

/// A job with its result.
pub(super) enum Done {
    Level(Attempt, Box<Level>),
    Sample(Sample, Episode),
}

impl Job {
    /// A sample runs on the machine of `sampled`.
    pub(super) fn run(
        self,
        batch: Batch<'_>,
        sampled: Batch<'_>,
        monitor: Monitor<'_>,
    ) -> Result<Done, CheckError> {
        Ok(match self {
            Job::Level(attempt) => Done::Level(attempt, attempt.run(batch, monitor)?.into()),
            Job::Sample(sample) => Done::Sample(sample, run_sample(sampled, sample)?),
        })
    }
}

impl Attempt {
    pub(super) fn run(self, batch: Batch<'_>, monitor: Monitor<'_>) -> Result<Level, CheckError> {
        let Attempt { n, extent, depth, cap, hurry, unfoldable, .. } = self;
        let options = &Options { hurry, ..extent.options(batch.options) };
        level(Batch { options, unfoldable, ..batch }, monitor, n, depth, cap)
    }
}

pub(super) fn run_sample(batch: Batch<'_>, sample: Sample) -> Result<Episode, CheckError> {
    let Sample { n, phases, quota, style, seed } = sample;
    let random = &mut Random::new(seed);
    let episode = episode(batch, (n, phases), style, quota, random)?.unwrap_or_default();
    // An episode without a system costs its quota too, so that the search ends.
    Ok(Episode { work: episode.work.max(quota), ..episode })
}

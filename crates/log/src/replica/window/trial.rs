//! Tells a link that has become longer under load from a queue of the own commands. Both lengthen the
//! round trip, but only on the longer link does a larger window raise the rate.
//!
//! So the window takes the long round trip on trial now and then. For example, on a link of 10 MB/s
//! it has 2 MB for a second, and is then back at one for four times as long as before.

use super::MIN_BYTES;
use std::ops::Range;

/// The round trips that are tried, in nanoseconds. Behind a longer queue, heartbeats would be late.
const TRIED: Range<u64> = 10_000_000..500_000_000;
/// A window that follows its link causes no more than twice the round trip.
const DOUBTFUL_FACTOR: u64 = 3;
/// So many periods precede the first trial. They are quadrupled after so many failures at most.
const FIRST_PAUSE: u32 = 3;
const MAX_FAILURES: u32 = 4;
const TRIAL_PERIODS: u32 = 6;

/// Round trips are nanoseconds.
#[derive(Default)]
pub(super) struct Trial {
    /// Since the doubt or the trial has begun.
    periods: u32,
    failures: u32,
    before: Option<Before>,
}

/// The round trip before a trial, and the bytes a second.
#[derive(Clone, Copy)]
struct Before {
    round_trip: u64,
    rate: u64,
}

impl Trial {
    /// A period under load has ended with this `rate` of bytes a second, and this `measured` round
    /// trip. Returns the round trip that takes the place of the `known` one.
    pub(super) fn review(&mut self, known: u64, measured: u64, rate: u64) -> u64 {
        self.periods += 1;
        match self.before {
            None => self.doubt(known, measured, rate),
            Some(before) => self.judge(before, known, rate),
        }
    }

    fn doubt(&mut self, known: u64, measured: u64, rate: u64) -> u64 {
        let under_way = rate.saturating_mul(measured) / super::SECOND;
        let is_doubtful = TRIED.contains(&measured)
            && measured > DOUBTFUL_FACTOR * known
            && 2 * under_way > MIN_BYTES as u64;
        if !is_doubtful {
            self.periods = 0;
        }
        if self.periods < FIRST_PAUSE << (2 * self.failures) {
            return known;
        }

        self.periods = 0;
        self.before = Some(Before { round_trip: known, rate });
        measured
    }

    fn judge(&mut self, before: Before, known: u64, rate: u64) -> u64 {
        if self.periods < TRIAL_PERIODS {
            return known;
        }

        if rate > before.rate + before.rate / 2 {
            *self = Trial::default();
            known
        } else {
            *self = Trial { failures: MAX_FAILURES.min(self.failures + 1), ..Trial::default() };
            known.min(before.round_trip)
        }
    }
}

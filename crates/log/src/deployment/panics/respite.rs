//! No state is copied, stored or handed over during an inquiry. If clients keep sending commands that
//! panic, one is always open, and not even a rollback could end. So new commands then wait for a moment.

use std::ops::Range;

/// These count in milliseconds. A shorter time without an inquiry does not end a series.
const GAP: u64 = 25;
const MAX_SERIES: u64 = 1000;
/// So long commands wait after the last inquiry. A replica asks for a copy twice in that time.
const QUIET: u64 = 250;
/// Another replica may go on proposing. This is too short to make one unready.
const MAX_PAUSE: u64 = 1500;

#[derive(Default)]
pub(crate) struct Respite {
    phase: Phase,
    /// When an inquiry was last seen.
    open_at: u64,
}

#[derive(Clone, Copy, Default)]
enum Phase {
    #[default]
    Calm,
    /// It has begun with the inquiry of this number.
    Series {
        since: u64,
        first: u64,
    },
    Pause {
        since: u64,
    },
}

impl Respite {
    pub(crate) fn holds_commands(&self) -> bool {
        matches!(self.phase, Phase::Pause { .. })
    }

    /// Takes the numbers of the open inquiries.
    pub(crate) fn review(&mut self, open: Range<u64>, now: u64) {
        if !open.is_empty() {
            self.open_at = now;
        }
        let quiet = now.saturating_sub(self.open_at);

        self.phase = match self.phase {
            Phase::Calm if !open.is_empty() => Phase::Series { since: now, first: open.start },
            Phase::Series { .. } if quiet >= GAP => Phase::Calm,
            // One inquiry that takes long does not end sooner without commands.
            Phase::Series { since, first } if now >= since + MAX_SERIES && open.start != first => {
                Phase::Pause { since: now }
            }
            Phase::Pause { since } if quiet >= QUIET || now >= since + MAX_PAUSE => Phase::Calm,
            phase => phase,
        };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The milliseconds of the first three seconds in which commands wait.
    fn pauses(open: fn(u64) -> Range<u64>) -> Vec<u64> {
        let mut respite = Respite::default();
        let holds = |now: &u64| {
            respite.review(open(*now), *now);
            respite.holds_commands()
        };
        (0..3000).filter(holds).collect()
    }

    #[test]
    fn only_an_unbroken_series_holds_commands() {
        assert!(pauses(|_| 0..1).is_empty());
        assert!(pauses(|now| now / 100..now / 100 + u64::from(now % 100 < 5)).is_empty());

        assert_eq!(pauses(|now| now..(now + 1).min(1011)), Vec::from_iter(1000..1260));
        assert_eq!(pauses(|now| now..now + 1), Vec::from_iter(1000..2500));
    }
}

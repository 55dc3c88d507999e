//! The rule for leases: **since any command, this clock has advanced by no more than the steady
//! clocks have.** For example, a follower applies a command with the time 12:00:00 five seconds late.
//! Its clock then shows 12:00:00, because that command may have been sent just now.
//!
//! | the replica | its clock |
//! |---|---|
//! | applies commands that another clock has timed | restarts at the time of the log |
//! | has a [`Reading`] that covers all commands that it has applied | moves up to it, unless own commands are open |
//! | otherwise | runs with the steady clock, and slews by a thousandth at most |
//!
//! `testdata/models/leases.rs` is the proved model of this rule; change it with them.

use crate::cluster::log_time::{LogTime, Reading, Steady};
use crate::injected_bug::{Bug, injected};
use std::collections::BTreeMap;

/// The clock slews by at most one part in so many.
const SLEW: u64 = 1024;

#[derive(Default)]
pub(super) struct LeaseClock {
    /// What it has shown at that moment.
    time: LogTime,
    read_at: Steady,
    /// How many nanoseconds it has yet to gain by slewing; negative to lose them.
    to_gain: i64,
    grants: Grants,
    /// The last reading from each source. It may cover slots that are not applied yet.
    hints: BTreeMap<Source, Hint>,
}

/// Where a reading comes from.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Source {
    Member(usize),
    /// The run of this replica with this incarnation. Its clock has also timed its later commands.
    EarlierRun(u64),
}

/// Which applied slots may have granted leases.
#[derive(Clone, Copy, Default)]
struct Grants {
    /// The slot after the last of them, and the incarnation that has timed it.
    end: u64,
    origin: u64,
    /// The slot after the last one that another incarnation has timed.
    end_of_others: u64,
}

#[derive(Clone, Copy)]
struct Hint {
    reading: Reading,
    /// The reading was taken at this moment or earlier.
    at: Steady,
}

impl Grants {
    fn are_covered_by(self, source: Source, slot: u64) -> bool {
        let is_author = source == Source::EarlierRun(self.origin);
        slot >= if is_author { self.end_of_others } else { self.end }
    }
}

impl Hint {
    /// The clock that was read may have slewed down since.
    fn time(self, now: Steady) -> LogTime {
        let passed = now.nanos_since(self.at);
        self.reading.time.plus_nanos(passed - passed.div_ceil(SLEW))
    }
}

impl LeaseClock {
    #[inline]
    pub(super) fn read(&mut self, now: Steady) -> LogTime {
        self.time = self.peek(now);
        self.to_gain -= self.slew_until(now);
        self.read_at = now;
        self.time
    }

    #[inline]
    pub(super) fn peek(&self, now: Steady) -> LogTime {
        let passed = now.nanos_since(self.read_at);
        self.time.plus_nanos(passed.saturating_add_signed(self.slew_until(now)))
    }

    #[inline]
    fn slew_until(&self, now: Steady) -> i64 {
        let most = (now.nanos_since(self.read_at) / SLEW).cast_signed();
        self.to_gain.clamp(-most, most)
    }

    /// The time and the moment of the last reading.
    pub(super) fn last(&self) -> (LogTime, Steady) {
        (self.time, self.read_at)
    }

    /// Goes on from the last reading with another steady clock, which shows `now`.
    pub(super) fn rebase(&mut self, now: Steady) {
        self.read_at = now;
    }

    /// Slews so as to gain so many milliseconds from the last reading on, or to lose them.
    pub(super) fn slew_by(&mut self, millis: i64) {
        self.to_gain = millis.saturating_mul(1_000_000);
    }

    /// This incarnation has timed the commands of an applied slot.
    #[inline]
    pub(super) fn note_grant(&mut self, slot: u64, origin: u64) {
        if origin != self.grants.origin {
            (self.grants.origin, self.grants.end_of_others) = (origin, self.grants.end);
        }
        self.grants.end = slot + 1;
    }

    /// A snapshot has replaced the slots before this one.
    pub(super) fn note_unknown_grants(&mut self, end: u64) {
        self.grants = Grants { end, origin: 0, end_of_others: end };
    }

    /// Shows this time now, although that may be a step back.
    #[inline]
    pub(super) fn restart(&mut self, time: LogTime, now: Steady) {
        (self.time, self.read_at, self.to_gain) = (time, now, 0);
    }

    /// Moves up to a time that is safe for all commands so far.
    #[inline]
    pub(super) fn raise(&mut self, time: LogTime, now: Steady) {
        if time > self.read(now) {
            self.restart(time, now);
        }
    }

    /// Keeps a reading that was taken at this moment or earlier. Returns whether it covers the
    /// applied commands.
    pub(super) fn hear(&mut self, source: Source, reading: Reading, at: Steady) -> bool {
        let at = if injected(Bug::StallCountsTwice) { self.read_at } else { at };
        self.hints.insert(source, Hint { reading, at });
        self.grants.are_covered_by(source, reading.slot)
    }

    #[inline]
    pub(super) fn has_hints(&self) -> bool {
        !self.hints.is_empty()
    }

    /// Moves up to the best reading. None covers open commands that this clock has timed, so the
    /// caller must have none.
    #[cold]
    pub(super) fn follow_hints(&mut self, now: Steady) {
        let grants = self.grants;
        self.hints.retain(|source, hint| {
            grants.are_covered_by(*source, hint.reading.slot) || injected(Bug::OldReadingFollowed)
        });

        if let Some(best) = self.hints.values().map(|hint| hint.time(now)).max() {
            self.raise(best, now);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(millis: u64) -> Steady {
        Steady(millis * 1_000_000)
    }

    #[test]
    fn a_reading_counts_only_if_it_covers_all_commands() {
        use Source::{EarlierRun, Member};

        // The incarnation 7 has timed slot 3, and 8 the slots 5 and 6.
        for case @ (source, slot, is_followed) in [
            (Member(1), 6, false),
            (Member(1), 7, true),
            (Member(1), 900, true),
            (EarlierRun(8), 3, false),
            (EarlierRun(8), 4, true),
            (EarlierRun(7), 4, false),
        ] {
            let mut clock = LeaseClock::default();
            let reading = Reading { slot, time: LogTime::from_millis(9000), is_starting: false };
            clock.hear(source, reading, at(0));
            [(3, 7), (5, 8), (6, 8)].into_iter().for_each(|(slot, by)| clock.note_grant(slot, by));
            clock.restart(LogTime::from_millis(1000), at(1024));

            clock.follow_hints(at(1024));
            let expected = if is_followed { 9000 + 1023 } else { 1000 };
            assert_eq!(clock.read(at(1024)).millis(), expected, "{case:?}");
        }
    }

    #[test]
    fn it_slews_by_a_thousandth_until_it_is_there() {
        for (gain, expected) in [(-5000, 107_300), (30, 107_430), (i64::MAX, 107_500)] {
            let mut clock = LeaseClock::default();
            clock.restart(LogTime::from_millis(5000), at(0));
            clock.slew_by(gain);

            (0..100).for_each(|turn| _ = clock.read(at(turn * 1024)));
            assert_eq!(clock.read(at(102_400)).millis(), expected, "{gain}");
        }
    }
}

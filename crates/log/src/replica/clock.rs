//! The clock of the log, by which keys and leases expire. [`crate::batch`] describes how it
//! advances.

use super::Replica;
use crate::machine::StateMachine;

/// So long after its start a replica waits for another one that knows the time, in milliseconds.
const UNKNOWN: u64 = 300;
/// How often it asks, in nanoseconds.
const ASKS: u64 = 100_000_000;
/// In so many milliseconds the clock of the log comes nearer to that on the wall by one.
const LEANS: u64 = 1000;
const MS: u64 = 1_000_000;

/// How a replica knows the time.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Source {
    /// Not at all: it has just started, and does not know how much has passed since the log's last
    /// time.
    #[default]
    None,
    /// From the clock on the wall, for no other replica knew.
    Wall,
    /// From the log, or another replica that knew it; and since then by its monotonic clock.
    Log,
}

/// What a replica takes for the time of the log; in milliseconds since 1970, if nothing else is
/// said.
#[derive(Clone, Debug, Default)]
pub(super) struct Clock {
    /// What the clock on the wall shows.
    pub wall: u64,
    /// What that of the log shows now, as far as this replica knows.
    pub time: u64,
    /// The latest time of what is applied.
    pub log: u64,
    /// When a slot was last applied, in nanoseconds of the monotonic clock.
    pub applied_at: u64,
    source: Source,
    /// When `time` was counted on, in nanoseconds of the monotonic clock.
    at: Option<u64>,
    /// How much has passed since the start, and since it came nearer to the clock on the wall.
    age: u64,
    leans: u64,
    asked: u64,
}

impl Clock {
    /// Time has passed: it is `now` by the monotonic clock, in nanoseconds.
    pub(super) fn pass(&mut self, now: u64, is_alone: bool) {
        let log = self.log;
        let at = *self.at.get_or_insert(now);
        let passed = now.saturating_sub(at) / MS;
        self.at = Some(at + passed * MS);
        self.age += passed;
        if self.source == Source::None {
            self.time = log;
            if log == 0 || is_alone || self.age >= UNKNOWN {
                (self.time, self.source) = (self.wall.max(log), Source::Wall);
            }
            return;
        }
        self.leans += passed;
        let step = self.leans / LEANS;
        self.leans %= LEANS;
        let time = self.time.saturating_add(passed);
        self.time = self.wall.clamp(time.saturating_sub(step), time.saturating_add(step)).max(log);
    }

    /// A batch of this time is applied. Whether the clock of the log goes on with it.
    #[inline]
    pub(super) fn applies(&mut self, time: u64) -> bool {
        // A guess from before the log had a time gives way. Otherwise this replica would make the
        // clock jump to its wall clock when it leads, and ids would expire early.
        let is_first = self.source == Source::Wall && self.log == 0 && time > 0;
        if is_first && self.time.saturating_sub(time) > UNKNOWN {
            self.time = time;
        }

        let is_later = time > self.log;
        self.log = self.log.max(time);
        is_later
    }

    /// What this replica has proposed is in the log, and others go by it.
    pub(super) fn is_in_log(&mut self) {
        if self.source == Source::Wall {
            self.source = Source::Log;
        }
    }

    /// Another replica knows the time.
    pub(super) fn hears(&mut self, time: u64) {
        self.time = if self.source == Source::Log { self.time.max(time) } else { time };
        self.source = Source::Log;
    }

    /// The time, if it is more than a guess.
    pub(super) fn known(&self) -> Option<u64> {
        (self.source == Source::Log).then_some(self.time)
    }

    pub(super) fn is_guessing(&self) -> bool {
        self.source == Source::Wall
    }

    /// Whether to ask others for it now.
    pub(super) fn asks(&mut self, now: u64) -> bool {
        let asks = self.source != Source::Log
            && (self.asked == 0 || now >= self.asked.saturating_add(ASKS));
        if asks {
            self.asked = now.max(1);
        }
        asks
    }

    /// The same in the next epoch, where the monotonic clock begins anew.
    pub(super) fn next_epoch(self) -> Clock {
        Clock { at: None, asked: 0, applied_at: 0, ..self }
    }
}

impl<S: StateMachine> Replica<S> {
    /// Sets the wall-clock time, in milliseconds since 1970. The log's clock starts from it, and
    /// resumes from it after all were down.
    pub fn set_clock(&mut self, now: u64) {
        self.clock.wall = now;
    }

    /// The time of the log, if this replica knows it: for others that have just started.
    pub fn log_time(&self) -> Option<u64> {
        self.clock.known()
    }

    /// Another replica has sent the time of the log.
    pub fn hear_time(&mut self, time: u64) {
        self.clock.hears(time);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: u64 = 3_600_000;
    const THEN: u64 = 1_767_225_600_000;

    /// What a replica takes for the time a second after its start, and a minute later. The log is
    /// at `THEN`.
    #[test]
    fn time_passes_as_on_the_monotonic_clock() {
        // Its clock at the start and after a second, what it hears meanwhile, whether it is alone,
        // and the times expected.
        for (case, walls, heard, is_alone, expected) in [
            (
                "others know",
                [THEN + HOUR, THEN + HOUR],
                Some(THEN + 5000),
                false,
                [THEN + 6000, THEN + 66_000],
            ),
            (
                "no replica knows",
                [THEN + 5000, THEN + 6000],
                None,
                false,
                [THEN + 6000, THEN + 66_000],
            ),
            (
                "there is no other replica",
                [THEN + 5000, THEN + 6000],
                None,
                true,
                [THEN + 6000, THEN + 66_000],
            ),
            (
                "its clock jumps ahead",
                [THEN + 5000, THEN + HOUR],
                None,
                true,
                [THEN + 6000, THEN + 66_000],
            ),
            (
                "its clock jumps back",
                [THEN + 5000, THEN - HOUR],
                None,
                true,
                [THEN + 6000, THEN + 66_000],
            ),
            (
                "its clock is behind the log",
                [THEN - HOUR, THEN - HOUR],
                None,
                true,
                [THEN + 1000, THEN + 61_000],
            ),
        ] {
            let (mut clock, mut now) =
                (Clock { wall: walls[0], log: THEN, ..Clock::default() }, 17);
            clock.pass(now, is_alone);
            heard.into_iter().for_each(|time| clock.hears(time));
            for (k, expected) in expected.into_iter().enumerate() {
                for _ in 0..[100, 6000][k] {
                    now += 10 * MS;
                    clock.wall += 10;
                    clock.pass(now, is_alone);
                }
                // It comes nearer to the clock on the wall by a thousandth, and a guess is made
                // after a while.
                assert!(
                    clock.time.abs_diff(expected) <= 100,
                    "{case}: {} instead of {}",
                    clock.time - THEN,
                    expected - THEN
                );
                clock.wall = walls[1];
            }
        }
    }

    #[test]
    fn a_guess_gives_way_to_the_first_time_in_the_log() {
        let mut clock = Clock { wall: THEN + HOUR, ..Clock::default() };
        clock.pass(0, false);
        clock.applies(THEN);
        clock.pass(10 * MS, false);
        assert_eq!((clock.time, clock.known()), (THEN + 10, None));
    }

    #[test]
    fn a_guess_gives_way_to_who_knows() {
        let mut clock = Clock { wall: THEN + HOUR, ..Clock::default() };
        clock.pass(0, false);
        assert_eq!(
            (clock.time, clock.known(), clock.asks(0), clock.asks(1)),
            (THEN + HOUR, None, true, false)
        );
        clock.hears(THEN);
        assert_eq!((clock.known(), clock.asks(ASKS)), (Some(THEN), false));
        // It never goes back from what it knows, nor behind the log.
        clock.hears(THEN - 1);
        clock.log = THEN + 5;
        clock.pass(0, false);
        assert_eq!(clock.known(), Some(THEN + 5));
        let mut first = Clock { wall: THEN, ..Clock::default() };
        first.pass(0, false);
        first.is_in_log();
        assert_eq!(first.known(), Some(THEN));
    }
}

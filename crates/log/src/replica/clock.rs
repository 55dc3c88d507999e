//! The clock of the log, by which keys and leases expire. [`crate::batch`] describes how it
//! advances.

mod offset;
mod uptime;

pub(super) use uptime::Monotonic;

use super::Replica;
use crate::cluster::wall_time::{TOLERANCE, WallTime};
use crate::machine::InnerMachine;
use crate::ordering::segment::Marker;
use offset::Offset;
use uptime::{Age, Uptime};

/// So long after its start a replica waits for another one that knows the time.
const UNKNOWN_MILLIS: u64 = 300;
/// So long it then waits for further members if the wall clocks disagree, and for the leader to
/// start the clock.
const START_MILLIS: u64 = 1000;
/// How often it asks.
const ASK_MILLIS: u64 = 100;
/// In so many milliseconds the clock of the log comes nearer to the wall time by one.
const SLEW_MILLIS: u64 = 1000;

/// How a replica knows the time. It passes through these states in this order.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Source {
    /// Not at all: it has just started, and does not know how much has passed since the log's last
    /// time.
    #[default]
    Unknown,
    /// Not yet, because the wall clocks of the starting majority disagree.
    Disputed { since: Age },
    /// From the wall time, because no other replica knew.
    Guessed { at: Age },
    /// From the log, or another replica that knew it; and since then by its monotonic clock.
    Log,
}

impl Source {
    #[inline]
    fn has_time(self) -> bool {
        matches!(self, Source::Guessed { .. } | Source::Log)
    }
}

/// Whose wall clocks a replica goes by.
#[derive(Clone, Copy, Debug)]
enum Wall {
    /// It runs without a server.
    Own(u64),
    /// `None` while no majority answers.
    Majority(Option<WallTime>),
}

impl Default for Wall {
    fn default() -> Wall {
        Wall::Own(0)
    }
}

/// What a replica takes for the time of the log. Times without a type are milliseconds since 1970,
/// as in a batch.
#[derive(Clone, Debug, Default)]
pub(super) struct LogClock {
    /// What the clock of the log shows now, as far as this replica knows.
    pub time: u64,
    /// The latest time of what is applied.
    pub log: u64,
    source: Source,
    offset: Offset,
    uptime: Uptime,
    /// The milliseconds that have passed since the last slew.
    unslewed: u64,

    wall: Wall,
    /// The age at that reading, and whether the next turn is to review it.
    read_at: Age,
    is_wall_new: bool,

    /// When a slot was last applied, and when the others are next asked for the time.
    pub applied_at: Monotonic,
    ask_at: Monotonic,
}

impl LogClock {
    /// Lets the time pass until `now`.
    fn pass(&mut self, now: Monotonic, is_alone: bool) {
        let passed = self.uptime.pass(now);
        if self.is_wall_new {
            self.read_at = self.uptime.age();
        }

        if !self.source.has_time() {
            return self.guess(is_alone);
        }

        self.unslewed += passed;
        self.time = self.time.saturating_add(passed);
        if self.unslewed >= SLEW_MILLIS {
            self.slew();
        }
        self.time = self.time.max(self.log);
    }

    #[cold]
    fn slew(&mut self) {
        let step = self.unslewed / SLEW_MILLIS;
        self.unslewed %= SLEW_MILLIS;

        if let Some(wall) = self.wall_time() {
            let target = wall.shifted(self.offset.applied()).nearest(self.time);
            self.time =
                target.clamp(self.time.saturating_sub(step), self.time.saturating_add(step));
        }
    }

    fn wall_time(&self) -> Option<WallTime> {
        let elapsed = self.uptime.age().millis() - self.read_at.millis();
        match self.wall {
            Wall::Own(time) => Some(WallTime::exact(time)),
            Wall::Majority(time) => Some(time?.shifted(elapsed.cast_signed())),
        }
    }

    /// Starts from the wall time, if no other replica has known better.
    #[cold]
    fn guess(&mut self, is_alone: bool) {
        self.time = self.log;
        let age = self.uptime.age();
        let is_due = self.log == 0 || is_alone || age.millis() >= UNKNOWN_MILLIS;
        let Some(wall) = self.wall_time().filter(|_| is_due) else {
            return self.source = Source::Unknown;
        };

        let since = if let Source::Disputed { since } = self.source { since } else { age };
        if wall.is_disputed() && age < since.plus_millis(START_MILLIS) {
            return self.source = Source::Disputed { since };
        }

        // The earliest possible time ends no lease early. A restart may have set the wall clocks,
        // so the offset may be gone.
        let earliest = wall.shifted(self.offset.applied().min(0)).earliest();
        self.time = earliest.max(self.log);
        self.source = Source::Guessed { at: age };
        self.is_wall_new = true;
    }

    /// Follows wall clocks that are set before the guess is in the log. Only in a new log can a step
    /// forward end no lease.
    #[cold]
    fn review_guess(&mut self) {
        let Some(wall) = self.wall_time().filter(|_| self.is_guessing()) else { return };
        let wall = wall.shifted(self.offset.applied().min(0));

        let error = wall.error_of(self.time);
        if error.unsigned_abs() > TOLERANCE && (error > 0 || self.log == 0) {
            self.time = wall.earliest().max(self.log);
        }
    }

    /// Whether this replica must not propose yet. A lease that began at the log's last time would
    /// end as soon as the downtime is added.
    #[inline]
    pub(super) fn is_unknown(&self) -> bool {
        !self.source.has_time() && matches!(self.wall, Wall::Majority(_))
    }

    /// Whether the applied slots have yet to bring the time after a start. The wait for that is
    /// limited, because only one member proposes it.
    #[inline]
    pub(super) fn is_outdated(&self) -> bool {
        let Source::Guessed { at } = self.source else { return self.is_unknown() };
        let differs =
            self.time.saturating_sub(self.log) > UNKNOWN_MILLIS || self.offset.found().is_some();
        differs && self.uptime.age() < at.plus_millis(START_MILLIS)
    }

    /// Compares the clocks.
    #[cold]
    fn review_offset(&mut self) {
        let wall = self.wall_time().filter(|_| self.source.has_time() && self.log > 0);
        let error = wall.map_or(0, |wall| wall.shifted(self.offset.applied()).error_of(self.time));
        self.offset.review(error, self.is_guessing(), self.uptime.age());
    }

    /// The offset in the applied slots.
    pub(super) fn applied_offset(&self) -> i64 {
        self.offset.applied()
    }

    #[inline]
    pub(super) fn has_correction(&self) -> bool {
        self.offset.is_due()
    }

    /// The entry that corrects the offset.
    #[inline]
    pub(super) fn take_correction(&mut self) -> Option<Marker> {
        self.offset.take_due(self.uptime.age()).map(|offset| Marker::Clock { offset })
    }

    /// A batch of this time is applied. Whether the clock of the log goes on with it.
    #[inline]
    pub(super) fn applies(&mut self, time: u64) -> bool {
        // A guess from before the log had a time gives way. Otherwise this replica would make the
        // clock jump to its wall clock when it leads, and ids would expire early.
        let is_first = self.is_guessing() && self.log == 0 && time > 0;
        if is_first && self.time.saturating_sub(time) > UNKNOWN_MILLIS {
            self.time = time;
        }

        let is_later = time > self.log;
        self.log = self.log.max(time);
        is_later
    }

    /// What this replica has proposed is in the log, and others go by it.
    pub(super) fn is_in_log(&mut self) {
        if self.is_guessing() {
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
        matches!(self.source, Source::Guessed { .. })
    }

    /// Whether to ask others for it now.
    fn asks(&mut self, now: Monotonic) -> bool {
        let asks = self.source != Source::Log && now >= self.ask_at;
        if asks {
            self.ask_at = now.plus_millis(ASK_MILLIS);
        }
        asks
    }

    /// The same in the next epoch, where the monotonic clock begins anew.
    pub(super) fn next_epoch(self) -> LogClock {
        let start = Monotonic::default();
        LogClock { uptime: self.uptime.next_epoch(), applied_at: start, ask_at: start, ..self }
    }
}

impl<S: InnerMachine> Replica<S> {
    /// Sets the wall-clock time, in milliseconds since 1970. The log's clock starts from it, and
    /// resumes from it after all were down.
    pub fn set_clock(&mut self, now: u64) {
        self.clock.wall = Wall::Own(now);
    }

    /// The same by the clocks of a majority, if one answers.
    pub(crate) fn set_wall_time(&mut self, wall: Option<WallTime>) {
        self.clock.wall = Wall::Majority(wall);
        self.clock.is_wall_new = true;
    }

    /// Lets the time pass until `now`, and reviews a new reading of the wall clocks.
    #[inline]
    pub(super) fn run_clock(&mut self, now: Monotonic) {
        self.clock.pass(now, self.membership.n() == 1);
        self.catch_up.is_behind |= self.clock.asks(now);

        if self.clock.is_wall_new {
            self.clock.is_wall_new = false;
            self.clock.review_guess();
            self.clock.review_offset();
        }
    }

    #[cfg(test)]
    pub(crate) fn applied_clock(&self) -> (u64, i64) {
        (self.clock.log, self.clock.applied_offset())
    }

    pub(super) fn apply_offset(&mut self, offset: i64) {
        self.clock.offset.apply(offset);
        self.machine.clock_offset(offset);
    }

    /// By how many milliseconds the clock of the log is ahead of the wall time. That is the offset
    /// in the log, unless a correction is due.
    pub(crate) fn clock_offset(&self) -> i64 {
        self.clock.offset.found().unwrap_or(self.clock.applied_offset())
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

    fn at(millis: u64) -> Monotonic {
        Monotonic::default().plus_millis(millis)
    }

    fn showing(wall: u64) -> LogClock {
        LogClock { wall: Wall::Own(wall), ..LogClock::default() }
    }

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
            let (mut clock, mut now) = (LogClock { log: THEN, ..showing(walls[0]) }, Monotonic(17));
            clock.pass(now, is_alone);
            heard.into_iter().for_each(|time| clock.hears(time));
            for (k, expected) in expected.into_iter().enumerate() {
                for _ in 0..[100, 6000][k] {
                    now = now.plus_millis(10);
                    clock.wall = Wall::Own(clock.wall_time().unwrap().earliest() + 10);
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
                clock.wall = Wall::Own(walls[1]);
            }
        }
    }

    #[test]
    fn a_guess_gives_way_to_the_first_time_in_the_log() {
        let mut clock = showing(THEN + HOUR);
        clock.pass(at(0), false);
        clock.applies(THEN);
        clock.pass(at(10), false);
        assert_eq!((clock.time, clock.known()), (THEN + 10, None));
    }

    #[test]
    fn a_guess_follows_a_correction_unless_that_ends_leases() {
        for case @ (log, corrected, expected) in [
            (0, THEN, THEN),
            (0, THEN + 3 * HOUR, THEN + 3 * HOUR),
            (THEN, THEN + HOUR, THEN + HOUR),
            (THEN, THEN - HOUR, THEN),
            (THEN, THEN + 3 * HOUR, THEN + 2 * HOUR),
        ] {
            let mut clock = LogClock { log, ..showing(THEN + 2 * HOUR) };
            clock.pass(at(0), true);

            clock.wall = Wall::Own(corrected);
            clock.review_guess();
            assert_eq!(clock.time, expected, "{case:?}");
        }
    }

    #[test]
    fn a_guess_gives_way_to_who_knows() {
        let mut clock = showing(THEN + HOUR);
        clock.pass(at(0), false);
        assert_eq!(
            (clock.time, clock.known(), clock.asks(at(0)), clock.asks(at(1))),
            (THEN + HOUR, None, true, false)
        );
        clock.hears(THEN);
        assert_eq!((clock.known(), clock.asks(at(ASK_MILLIS))), (Some(THEN), false));
        // It never goes back from what it knows, nor behind the log.
        clock.hears(THEN - 1);
        clock.log = THEN + 5;
        clock.pass(at(0), false);
        assert_eq!(clock.known(), Some(THEN + 5));
        let mut first = showing(THEN);
        first.pass(at(0), false);
        first.is_in_log();
        assert_eq!(first.known(), Some(THEN));
    }
}

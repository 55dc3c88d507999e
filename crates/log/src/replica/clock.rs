//! The clock of the log, by which keys and leases expire. [`crate::batch`] describes how it
//! advances.

use super::Replica;
use crate::cluster::wall_time::{LastingError, TOLERANCE, WallTime};
use crate::machine::InnerMachine;
use crate::ordering::segment::Marker;

/// So long after its start a replica waits for another one that knows the time, in milliseconds.
const UNKNOWN: u64 = 300;
/// So long it then waits for further members if the wall clocks disagree, and for the leader to
/// start the clock.
const PATIENCE: u64 = 1000;
/// How often it asks, in nanoseconds.
const ASKS: u64 = 100_000_000;
/// In so many milliseconds the clock of the log comes nearer to the wall time by one.
const LEANS: u64 = 1000;
/// An offset that is not in the log after so many milliseconds is proposed again.
const REPEAT_OFFSET: u64 = 1000;
const MS: u64 = 1_000_000;

/// How a replica knows the time.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum Source {
    /// Not at all: it has just started, and does not know how much has passed since the log's last
    /// time.
    #[default]
    None,
    /// From the wall time, because no other replica knew.
    Wall,
    /// From the log, or another replica that knew it; and since then by its monotonic clock.
    Log,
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

/// What a replica takes for the time of the log; in milliseconds since 1970, if nothing else is
/// said.
#[derive(Clone, Debug, Default)]
pub(super) struct Clock {
    wall: Wall,
    /// The age at that reading, and whether the next turn is to review it.
    read_at: u64,
    is_wall_new: bool,
    /// By how much the clock of the log is ahead of the wall time, as the applied slots say.
    pub offset: i64,
    /// The age since which the clocks of a starting majority disagree.
    disputed_since: Option<u64>,
    guessed_at: u64,
    error: LastingError,
    /// The offset that the clocks show, if that is another one.
    found_offset: Option<i64>,
    /// This replica is to propose it if it leads, but not again before this age.
    has_correction: bool,
    corrects_at: u64,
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
        let at = *self.at.get_or_insert(now);
        let passed = now.saturating_sub(at) / MS;
        self.at = Some(at + passed * MS);
        self.age += passed;
        if self.is_wall_new {
            self.read_at = self.age;
        }

        if self.source == Source::None {
            return self.guess(is_alone);
        }

        self.leans += passed;
        self.time = self.time.saturating_add(passed);
        if self.leans >= LEANS {
            self.slew();
        }
        self.time = self.time.max(self.log);
    }

    #[cold]
    fn slew(&mut self) {
        let step = self.leans / LEANS;
        self.leans %= LEANS;

        if let Some(wall) = self.wall_time() {
            let target = wall.shifted(self.offset).nearest(self.time);
            self.time =
                target.clamp(self.time.saturating_sub(step), self.time.saturating_add(step));
        }
    }

    fn wall_time(&self) -> Option<WallTime> {
        match self.wall {
            Wall::Own(time) => Some(WallTime::exact(time)),
            Wall::Majority(time) => Some(time?.shifted((self.age - self.read_at).cast_signed())),
        }
    }

    /// Starts from the wall time, if no other replica has known better.
    #[cold]
    fn guess(&mut self, is_alone: bool) {
        self.time = self.log;
        let is_due = self.log == 0 || is_alone || self.age >= UNKNOWN;
        let wall = self.wall_time().filter(|_| is_due);

        let disputed = wall.filter(|wall| wall.is_disputed());
        self.disputed_since = disputed.map(|_| self.disputed_since.unwrap_or(self.age));
        let waits = self.disputed_since.is_some_and(|since| self.age < since + PATIENCE);
        if let Some(wall) = wall.filter(|_| !waits) {
            // The earliest possible time ends no lease early. A restart may have set the wall clocks,
            // so the offset may be gone.
            let earliest = wall.shifted(self.offset.min(0)).earliest();
            self.time = earliest.max(self.log);
            self.source = Source::Wall;
            self.guessed_at = self.age;
            self.is_wall_new = true;
        }
    }

    /// Follows wall clocks that are set before the guess is in the log. Only in a new log can a step
    /// forward end no lease.
    #[cold]
    fn review_guess(&mut self) {
        let Some(wall) = self.wall_time().filter(|_| self.is_guessing()) else { return };
        let wall = wall.shifted(self.offset.min(0));

        let error = wall.error_of(self.time);
        if error.unsigned_abs() > TOLERANCE && (error > 0 || self.log == 0) {
            self.time = wall.earliest().max(self.log);
        }
    }

    /// Whether this replica must not propose yet. A lease that began at the log's last time would
    /// end as soon as the downtime is added.
    #[inline]
    pub(super) fn is_unknown(&self) -> bool {
        self.source == Source::None && matches!(self.wall, Wall::Majority(_))
    }

    /// Whether the applied slots have yet to bring the time after a start. The wait for that is
    /// limited, because only one member proposes it.
    #[inline]
    pub(super) fn is_outdated(&self) -> bool {
        let differs =
            || self.time.saturating_sub(self.log) > UNKNOWN || self.found_offset.is_some();
        self.is_unknown()
            || self.is_guessing() && self.age < self.guessed_at + PATIENCE && differs()
    }

    /// Compares the clocks.
    #[cold]
    fn review_offset(&mut self) {
        let wall = self.wall_time().filter(|_| self.source != Source::None && self.log > 0);
        let error = wall.map_or(0, |wall| wall.shifted(self.offset).error_of(self.time));
        let confirmed = self.error.confirm(error, self.age);

        // The first commands after a start need the offset.
        let is_evident = self.is_guessing() && error.unsigned_abs() > TOLERANCE;
        let error = confirmed.or(is_evident.then_some(error));
        let found = error.map(|error| self.offset.saturating_add(error));

        // A small rest would only make absolute times odd.
        self.found_offset =
            found.map(|found| if found.unsigned_abs() > TOLERANCE / 2 { found } else { 0 });
        self.has_correction = found.is_some() && self.age >= self.corrects_at;
    }

    #[inline]
    pub(super) fn has_correction(&self) -> bool {
        self.has_correction
    }

    /// The entry that corrects the offset.
    #[inline]
    pub(super) fn take_correction(&mut self) -> Option<Marker> {
        let offset = self.found_offset.filter(|_| std::mem::take(&mut self.has_correction))?;
        self.corrects_at = self.age + REPEAT_OFFSET;
        Some(Marker::Clock { offset })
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

    /// The monotonic clock shows `now`, in nanoseconds.
    #[inline]
    pub(super) fn run_clock(&mut self, now: u64) {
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
        (self.clock.log, self.clock.offset)
    }

    pub(super) fn apply_offset(&mut self, offset: i64) {
        self.clock.offset = offset;
        self.clock.found_offset = None;
        self.clock.has_correction = false;
        self.machine.clock_offset(offset);
    }

    /// By how many milliseconds the clock of the log is ahead of the wall time. That is the offset
    /// in the log, unless a correction is due.
    pub(crate) fn clock_offset(&self) -> i64 {
        self.clock.found_offset.unwrap_or(self.clock.offset)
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

    fn showing(wall: u64) -> Clock {
        Clock { wall: Wall::Own(wall), ..Clock::default() }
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
            let (mut clock, mut now) = (Clock { log: THEN, ..showing(walls[0]) }, 17);
            clock.pass(now, is_alone);
            heard.into_iter().for_each(|time| clock.hears(time));
            for (k, expected) in expected.into_iter().enumerate() {
                for _ in 0..[100, 6000][k] {
                    now += 10 * MS;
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
        clock.pass(0, false);
        clock.applies(THEN);
        clock.pass(10 * MS, false);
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
            let mut clock = Clock { log, ..showing(THEN + 2 * HOUR) };
            clock.pass(0, true);

            clock.wall = Wall::Own(corrected);
            clock.review_guess();
            assert_eq!(clock.time, expected, "{case:?}");
        }
    }

    #[test]
    fn a_guess_gives_way_to_who_knows() {
        let mut clock = showing(THEN + HOUR);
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
        let mut first = showing(THEN);
        first.pass(0, false);
        first.is_in_log();
        assert_eq!(first.known(), Some(THEN));
    }
}

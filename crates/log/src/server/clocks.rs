//! Reads the wall clocks of the members, tells the operator of a wrong one, and stores the clock of
//! the log for the next start.

mod walls;

use super::{Protocol, Server};
use crate::cluster::log_time::{Reading, Steady};
use crate::cluster::wall_time::{LastingError, TOLERANCE, WallTime};
use crate::disk::Disk;
use crate::events::{Event, Level};
use crate::machine::InnerMachine;
use crate::note::clock::ClockFile;
use crate::platform::environment::Environment;
use crate::progress::ClockErrors;
use std::collections::BTreeSet;
use walls::Walls;

const MS: u64 = 1_000_000;
/// How often the clocks are compared while no heartbeat arrives.
const PERIOD: u64 = 200 * MS;

#[derive(Default)]
pub(super) struct Clocks {
    pub(super) walls: Walls,
    /// It keeps its capacity.
    readings: Vec<WallTime>,
    due_at: u64,
    own_error: LastingError,
    errors: ClockErrors,
    reported: ClockErrors,
    /// How far the wall clock of this machine was ahead of the steady clock, in milliseconds, and
    /// whether that has jumped since the last event about an offset.
    lead: Option<u64>,
    was_set: bool,
    /// The members whose heartbeats have no [`Reading`].
    earlier_releases: BTreeSet<usize>,
    file: Option<ClockFile>,
}

impl Clocks {
    pub(super) fn new(env: &Environment, disk: Option<&Disk>) -> Clocks {
        Clocks { file: disk.map(|disk| ClockFile::new(env, disk.directory())), ..Clocks::default() }
    }

    #[inline]
    pub(super) fn is_due(&self, now: u64) -> bool {
        now >= self.due_at
    }

    pub(super) fn errors(&self) -> ClockErrors {
        self.errors
    }

    fn note_wall_clock(&mut self, wall: u64, steady: Steady) {
        let lead = wall.wrapping_sub(steady.millis());
        let step = self.lead.replace(lead).map_or(0, |before| lead.wrapping_sub(before));
        self.was_set |= step.cast_signed().unsigned_abs() > TOLERANCE;
    }

    /// The events for errors that have changed since their last one. An offset is a warning only if
    /// this replica has seen its wall clock being set.
    pub(super) fn take_events(&mut self) -> impl Iterator<Item = Event> + use<> {
        let offset = take_change(&mut self.reported.log, self.errors.log).map(|ahead| {
            if std::mem::take(&mut self.was_set) {
                let why = "the wall clocks of a majority have been set; leases keep their duration, \
                           and absolute times follow those clocks";
                event(Event::warn("clock_offset"), ahead, why)
            } else {
                let why = "the clock of the log leaves out time that it cannot measure, and follows \
                           no wall clock that is set; absolute times follow the wall clocks";
                event(Event::info("clock_offset"), ahead, why)
            }
        });
        let own = take_change(&mut self.reported.own, self.errors.own).map(|ahead| {
            let why = "the wall clock of this machine differs from those of a majority, which count; \
                       synchronise the clocks";
            event(Event::warn("clock_error"), ahead, why)
        });
        offset.into_iter().chain(own)
    }
}

/// Returns the new error if it is another one than was reported. A small one counts as 0.
fn take_change(reported: &mut i64, error: i64) -> Option<i64> {
    (reported.abs_diff(error) > TOLERANCE).then(|| {
        *reported = if error.unsigned_abs() > TOLERANCE { error } else { 0 };
        *reported
    })
}

fn event(warning: Event, ahead: i64, why: &str) -> Event {
    match ahead {
        0 => Event { level: Level::Info, ..warning }.with("ahead_ms", ahead),
        _ => warning.with("ahead_ms", ahead).with("why", why),
    }
}

impl<S: InnerMachine, F: Protocol> Server<S, F> {
    #[cold]
    pub(super) fn read_clocks(&mut self, now: u64) {
        self.clocks.due_at = now + PERIOD;
        let own = self.env.system.unix_time();
        let steady = Steady(self.env.system.steady_time());
        self.clocks.note_wall_clock(own, steady);
        let (me, n) = self.replica.place();

        let Clocks { walls, readings, own_error, errors, .. } = &mut self.clocks;
        let others = (0..n).filter(|who| *who != me.index() && self.table.is_answering(*who, now));
        readings.clear();
        readings.extend(others.filter_map(|who| walls.time_of(who, steady)));
        readings.extend((me.index() < n).then(|| WallTime::exact(own)));
        let wall = WallTime::of_majority(readings, n);

        self.replica.set_wall_time(wall);
        errors.log = self.replica.clock_offset().unwrap_or(errors.log);
        if let Some(wall) = wall {
            errors.own = own_error.confirm(wall.error_of(own), now / MS).unwrap_or(0);
        }
        self.store_clock(false);
    }

    /// A member has sent this reading, at most `age` nanoseconds ago if that is known.
    pub(super) fn hear_clocks(&mut self, who: usize, reading: Option<Reading>, age: Option<u64>) {
        self.clocks.due_at = 0;
        if let Some(reading) = reading {
            self.clocks.earlier_releases.remove(&who);
            self.replica.hear_reading(who, reading, age);
        } else {
            self.clocks.earlier_releases.insert(who);
        }
    }

    /// A member has sent all its slots, and then this time. Only 0.1.7 has no better way.
    pub(super) fn hear_time(&mut self, who: usize, time: u64) {
        if self.clocks.earlier_releases.contains(&who) {
            self.replica.hear_time(who, time);
        }
    }

    /// `is_last`: this server ends.
    pub(super) fn store_clock(&mut self, is_last: bool) {
        if let (Some(file), Some(charter)) = (&mut self.clocks.file, self.replica.charter())
            && self.replica.applied() > 0
            && self.replica.has_own_clock()
        {
            let run = (charter.id, self.replica.incarnation());
            file.store(run, self.replica.clock_reading(), is_last);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_offset_is_a_warning_only_after_a_step() {
        for (step, expected) in [(0, Level::Info), (60_000, Level::Warn), (-60_000, Level::Warn)] {
            let mut clocks = Clocks::default();
            clocks.note_wall_clock(1_000_000, Steady(0));
            clocks.note_wall_clock(1_090_000_u64.saturating_add_signed(step), Steady(90_000 * MS));

            clocks.errors.log = -60_000;
            assert_eq!(Vec::from_iter(clocks.take_events().map(|it| it.level)), [expected]);
        }
    }
}

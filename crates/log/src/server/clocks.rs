//! Reads the wall clocks of the members, and tells the operator of a wrong one.

use super::{Protocol, Server};
use crate::cluster::wall_time::{LastingError, TOLERANCE, WallTime};
use crate::events::{Event, Level};
use crate::machine::InnerMachine;
use crate::progress::ClockErrors;

const MS: u64 = 1_000_000;
/// How often the clocks are compared while no heartbeat arrives.
const PERIOD: u64 = 200 * MS;

#[derive(Default)]
pub(super) struct Clocks {
    /// It keeps its capacity.
    readings: Vec<WallTime>,
    due_at: u64,
    own_error: LastingError,
    errors: ClockErrors,
    reported: ClockErrors,
}

impl Clocks {
    #[inline]
    pub(super) fn is_due(&self, now: u64) -> bool {
        now >= self.due_at
    }

    /// A member has reported its clock.
    pub(super) fn hurry(&mut self) {
        self.due_at = 0;
    }

    pub(super) fn errors(&self) -> ClockErrors {
        self.errors
    }

    /// The events for errors that have changed since their last one.
    pub(super) fn take_events(&mut self) -> impl Iterator<Item = Event> + use<> {
        let offset = take_change(&mut self.reported.log, self.errors.log).map(|ahead| {
            let why = "the wall clocks of a majority have been set; leases keep their duration, and \
                       absolute times follow those clocks";
            event(Event::warn("clock_offset"), ahead, why)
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
        let n = self.replica.place().1;

        let Clocks { readings, own_error, errors, .. } = &mut self.clocks;
        readings.clear();
        readings.extend((0..n).filter_map(|who| self.table.wall_time_of(who, own, now)));
        let wall = WallTime::of_majority(readings, n);

        errors.log = self.replica.clock_offset();
        if let Some(wall) = wall {
            errors.own = own_error.confirm(wall.error_of(own), now / MS).unwrap_or(0);
        }
        self.replica.set_wall_time(wall);
    }
}

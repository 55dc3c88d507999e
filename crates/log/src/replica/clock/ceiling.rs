//! How far a clock may be ahead while an algorithm orders the log. For example, a member returns from
//! a pause in which the others have booted and left out an hour. Its clock then goes back by that hour.
//!
//! All members propose at once there, so their clocks have to stay together. If each restarted at the
//! commands of the others, one that applies late would fall behind, and shorten its own leases. So a
//! clock goes back only if it is ahead of the last command and of another member's clock.

use crate::cluster::log_time::{LogTime, Steady};
use std::collections::BTreeMap;

/// By so many nanoseconds a clock may be ahead of both.
pub(crate) const SLACK: u64 = 500_000_000;
/// Another clock may be faster than this one by one part in so many.
const DRIFT: u64 = 512;

#[derive(Default)]
pub(super) struct Ceiling {
    /// The time of the log when a command of another member was last applied, and that moment.
    command: Option<(LogTime, Steady)>,
    /// The most that the clock of each member can have shown at that moment.
    members: BTreeMap<usize, (LogTime, Steady)>,
}

impl Ceiling {
    #[inline]
    pub(super) fn note_command(&mut self, log: LogTime, now: Steady) {
        self.command = Some((log, now));
    }

    /// `None` if that member times no batches.
    pub(super) fn note_member(&mut self, who: usize, most: Option<LogTime>, now: Steady) {
        match most {
            Some(most) => self.members.insert(who, (most, now)),
            None => self.members.remove(&who),
        };
    }

    /// The time to which a clock that shows `time` has to go back, if any.
    #[inline]
    pub(super) fn lower(&self, time: LogTime, now: Steady) -> Option<LogTime> {
        let at_most = |(time, at): (LogTime, Steady)| {
            let passed = now.nanos_since(at);
            time.plus_nanos(passed + passed / DRIFT + SLACK)
        };

        let by_command = self.command.map(at_most).filter(|limit| *limit < time)?;
        let by_member = self.members.values().copied().map(at_most).min()?;
        Some(by_command.max(by_member)).filter(|limit| *limit < time)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_goes_back_only_if_a_command_and_a_member_are_behind() {
        for case @ (command, member, expected) in [
            (1000, None, None),
            (1000, Some(8600), None),
            (8600, Some(1000), None),
            (1000, Some(3000), Some(3500)),
        ] {
            let (mut ceiling, now) = (Ceiling::default(), Steady(7));
            ceiling.note_command(LogTime::from_millis(command), now);
            ceiling.note_member(1, member.map(LogTime::from_millis), now);

            let found = ceiling.lower(LogTime::from_millis(9000), now);
            assert_eq!(found.map(LogTime::millis), expected, "{case:?}");
        }
    }
}

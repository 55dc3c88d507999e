//! By how many milliseconds the clock of the log is ahead of the
//! [wall time](crate::cluster::wall_time). For example, the wall clocks are set back by an hour. A
//! second later the leader proposes the offset 3 600 000. Time that the log has left out makes it
//! negative.

use crate::cluster::wall_time::{LastingError, TOLERANCE};

/// An offset that is not in the log after so many milliseconds is proposed again.
const REPEAT_MILLIS: u64 = 1000;

#[derive(Clone, Debug, Default)]
pub(super) struct Offset {
    /// As the applied slots say.
    applied: i64,
    error: LastingError,
    /// The offset that the clocks show, if that is another one.
    found: Option<i64>,
    /// The last review has found no error in the applied offset.
    is_confirmed: bool,
    /// This replica is to propose it if it leads, but not again before this steady time.
    is_due: bool,
    repeat_at: u64,
    reviewed_at: u64,
}

impl Offset {
    #[inline]
    pub(super) fn applied(&self) -> i64 {
        self.applied
    }

    /// The offset that the clocks show, if the log has another one.
    #[inline]
    pub(super) fn found(&self) -> Option<i64> {
        self.found
    }

    /// The applied offset, if the clocks show it.
    pub(super) fn confirmed(&self) -> Option<i64> {
        self.is_confirmed.then_some(self.applied)
    }

    /// Takes how far the clock of the log is ahead beyond the applied offset. `now` is the steady
    /// time in milliseconds.
    pub(super) fn review(&mut self, error: i64, has_just_started: bool, now: u64) {
        let confirmed = self.error.confirm(error, now);
        self.is_confirmed = error.unsigned_abs() <= TOLERANCE;
        self.reviewed_at = now;

        // The first commands after a start need the offset.
        let is_evident = has_just_started && !self.is_confirmed;
        let error = confirmed.or(is_evident.then_some(error));
        let found = error.map(|error| self.applied.saturating_add(error));

        // A small rest would only make absolute times odd.
        self.found =
            found.map(|found| if found.unsigned_abs() > TOLERANCE / 2 { found } else { 0 });
        self.is_due = found.is_some() && now >= self.repeat_at;
    }

    #[inline]
    pub(super) fn is_due(&self) -> bool {
        self.is_due
    }

    /// The offset to propose now.
    #[inline]
    pub(super) fn take_due(&mut self) -> Option<i64> {
        let offset = self.found.filter(|_| std::mem::take(&mut self.is_due))?;
        self.repeat_at = self.reviewed_at + REPEAT_MILLIS;
        Some(offset)
    }

    /// A slot or a snapshot has this offset.
    pub(super) fn apply(&mut self, offset: i64) {
        self.applied = offset;
        self.found = None;
        self.is_confirmed = false;
        self.is_due = false;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_lasting_error_is_proposed_until_it_is_applied() {
        let mut offset = Offset::default();
        for (millis, expected) in [(0, None), (1000, Some(5000)), (1999, None), (2000, Some(5000))]
        {
            offset.review(5000, false, millis);
            assert_eq!(offset.take_due(), expected, "at {millis} ms");
        }

        offset.apply(5000);
        assert_eq!((offset.applied(), offset.found(), offset.is_due()), (5000, None, false));
    }
}

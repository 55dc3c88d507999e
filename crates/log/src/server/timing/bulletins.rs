//! When a replica tells the others of a change without being asked. For example, two members whose
//! reports change each other's outlook would otherwise answer each other without a pause.

/// A replica sends so many reports at once, and then one in this many nanoseconds.
const BURST: u64 = 8;
const INTERVAL: u64 = 5_000_000;

#[derive(Default)]
pub(super) struct Bulletins {
    /// When all reports so far would have left at the steady rate.
    busy_until: u64,
    is_owed: bool,
}

impl Bulletins {
    /// Whether a report leaves now, because of this news or of earlier ones.
    pub(super) fn take(&mut self, has_news: bool, now: u64) -> bool {
        self.is_owed |= has_news;
        let is_due = self.is_owed && self.busy_until < now + BURST * INTERVAL;
        if is_due {
            *self = Bulletins { busy_until: self.busy_until.max(now) + INTERVAL, is_owed: false };
        }
        is_due
    }

    #[inline]
    pub(super) fn is_owed(&self) -> bool {
        self.is_owed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_burst_is_bounded_and_its_last_news_are_told() {
        let mut bulletins = Bulletins::default();
        assert_eq!((0..100).filter(|_| bulletins.take(true, 0)).count() as u64, BURST);
        assert!(bulletins.take(false, INTERVAL));
        assert!(!bulletins.take(false, 100 * INTERVAL));
    }
}

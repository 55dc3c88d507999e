//! How long the commands of a follower take to reach its leader. For example, at 100 KB/s the leader
//! can fill a slot only every 0.6 s, and is not silent meanwhile.

use crate::replica::MOST;
use heardof_node::meter::{ASSUMED_RATE, BULK};

const SECOND: u64 = 1_000_000_000;
/// The leader counts as silent after so many of the usual gaps between two applied commands.
const GAPS: u64 = 4;
/// A longer gap is not explained by the link.
const MAX_GAP: u64 = 2 * MOST as u64 * SECOND / ASSUMED_RATE;

/// Times are nanoseconds.
#[derive(Default)]
pub(super) struct Upload {
    /// Since when many forwarded bytes are open without progress.
    since: Option<u64>,
    applied: u64,
    /// The longest recent gap, and when one was last measured.
    measured: Option<(u64, u64)>,
    is_lost: bool,
    patience: u64,
}

impl Upload {
    /// `bytes` of forwarded commands are open, and so many own commands were `applied` in all.
    /// Returns whether a long upload has advanced.
    pub(super) fn update(&mut self, now: u64, bytes: usize, applied: u64) -> bool {
        let has_applied = std::mem::replace(&mut self.applied, applied) != applied;
        let has_advanced = has_applied && self.since.is_some();
        if has_applied {
            // A gap with a broken connection says nothing about the link.
            let was_lost = std::mem::take(&mut self.is_lost);
            if let Some(since) = self.since.take().filter(|_| !was_lost) {
                let earlier = self.measured.map_or(0, |(gap, _)| gap - gap / 4);
                self.measured = Some(((now - since).min(MAX_GAP).max(earlier), now));
            }
        }

        if bytes < BULK {
            self.since = None;
            self.is_lost = false;
        } else if self.since.is_none() {
            self.since = Some(now);
            self.measured.take_if(|(_, at)| now - *at > SECOND);
        }

        let assumed = bytes.min(MOST) as u64 * SECOND / ASSUMED_RATE;
        let gap = self.measured.map_or(assumed, |(gap, _)| gap);
        self.patience = if self.since.is_some() && !self.is_lost { GAPS * gap } else { 0 };
        has_advanced
    }

    pub(super) fn lose(&mut self) {
        self.is_lost = true;
        self.patience = 0;
    }

    /// How long the next command may take to be applied.
    #[inline]
    pub(super) fn patience(&self) -> u64 {
        self.patience
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MS: u64 = SECOND / 1000;

    #[test]
    fn a_link_is_assumed_narrow_until_it_is_measured_or_broken() {
        let mut upload = Upload::default();
        let mut patience = |now, bytes, applied| {
            upload.update(now * MS, bytes, applied);
            upload.patience() / MS
        };
        assert_eq!(patience(0, BULK - 1, 0), 0);
        assert_eq!(patience(1, 50_000, 0), 2000);
        assert_eq!(patience(3, 50_000, 1), 8);
        assert_eq!(patience(103, 50_000, 2), 400);
        assert_eq!(patience(104, 0, 3), 0);
        assert_eq!(patience(2000, 10_000, 3), 400, "the measurement is old");

        upload.lose();
        upload.update(2001 * MS, 10_000, 3);
        assert_eq!(upload.patience(), 0);
    }
}

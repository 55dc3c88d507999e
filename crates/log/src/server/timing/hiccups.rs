//! How long a leader may be silent before it counts as lost. For example, after a leader has come
//! back from a sync of 150 ms, the next one gets 350 ms, and not the usual 200.
//!
//! A process that syncs cannot be told from one that has lost its power. So the limit follows the
//! short silences that have ended. A long stall teaches nothing, because a failover is quicker.

/// In configured time-outs: the least and the greatest limit, and the longest silence that counts.
const MIN_LIMIT: u64 = 4;
const MAX_LIMIT: u64 = 16;
const MAX_HICCUP: u64 = 12;
/// For how many nanoseconds a silence counts.
const MEMORY: u64 = 300_000_000_000;

/// Times are nanoseconds.
pub(super) struct Hiccups {
    configured: u64,
    longest: u64,
    forget_at: u64,
}

impl Hiccups {
    pub(super) fn new(configured: u64) -> Hiccups {
        Hiccups { configured, longest: 0, forget_at: 0 }
    }

    /// A leader has answered after this silence.
    pub(super) fn note(&mut self, silence: u64, now: u64) {
        let known = self.longest(now);
        if silence <= self.configured.saturating_mul(MAX_HICCUP) && silence > known / 2 {
            self.longest = known.max(silence);
            self.forget_at = now + MEMORY;
        }
    }

    /// It allows for two such syncs in a row.
    pub(super) fn limit(&self, now: u64) -> u64 {
        let [least, most] =
            [MIN_LIMIT, MAX_LIMIT].map(|count| self.configured.saturating_mul(count));
        self.configured.saturating_add(2 * self.longest(now)).clamp(least, most)
    }

    fn longest(&self, now: u64) -> u64 {
        if now < self.forget_at { self.longest } else { 0 }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_recent_short_silences_raise_the_limit() {
        for (silences, now, limit) in [
            (&[][..], 0, 200),
            (&[(20, 0)], 0, 200),
            (&[(150, 0), (20, 1)], 1, 350),
            (&[(590, 0)], 0, 800),
            (&[(20_000, 0)], 0, 200),
            (&[(150, 0), (20, MEMORY - 1)], MEMORY, 200),
            (&[(150, 0), (100, MEMORY - 1)], MEMORY, 350),
        ] {
            let mut hiccups = Hiccups::new(50);
            silences.iter().for_each(|(silence, at)| hiccups.note(*silence, *at));
            assert_eq!(hiccups.limit(now), limit, "{silences:?}");
        }
    }
}

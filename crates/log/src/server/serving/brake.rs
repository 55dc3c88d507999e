//! Holds the own clients back while the log grows faster than a [backlog](super::backlog) allows.
//! For example, at a pace of 10 MB a second, they wait for 100 ms after each megabyte.
//!
//! Every replica sees the whole growth of the log, so the pace needs no division among them.

const SECOND: u64 = 1_000_000_000;
/// Clients never wait longer at a time, in nanoseconds.
const MAX_PAUSE: u64 = SECOND;
/// Time without writes counts for later ones up to this, in nanoseconds.
const MAX_CREDIT: u64 = SECOND / 5;

pub(crate) struct Brake {
    /// In bytes per second.
    pace: u64,
    log_bytes: u64,
    /// When the log would have had that length at this pace.
    due_at: u64,
    /// When the clients were last let through.
    released_at: u64,
}

impl Brake {
    pub(crate) fn new(log_bytes: u64, now: u64) -> Brake {
        Brake { pace: u64::MAX, log_bytes, due_at: now, released_at: now }
    }

    pub(crate) fn set_pace(&mut self, pace: u64) {
        self.pace = pace.max(1);
    }

    /// Whether the clients have to wait, now that the log has had so many bytes.
    #[cold]
    pub(crate) fn holds(&mut self, log_bytes: u64, now: u64) -> bool {
        let growth = log_bytes.saturating_sub(std::mem::replace(&mut self.log_bytes, log_bytes));
        let start = self.due_at.max(now.saturating_sub(MAX_CREDIT));
        let due_at = start.saturating_add(growth.saturating_mul(SECOND) / self.pace);
        self.due_at = due_at.min(self.released_at + MAX_PAUSE);

        if now >= self.due_at {
            self.released_at = now;
        }
        now < self.due_at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn eager_clients_get_the_pace_and_a_turn_in_every_second() {
        for (pace, expected) in [(10_000, 100), (1, 10)] {
            let mut brake = Brake::new(0, 0);
            brake.set_pace(pace);

            let mut writes = 0;
            for now in (0..10 * SECOND).step_by(1_000_000) {
                writes += u64::from(!brake.holds(1000 * writes, now));
            }
            assert_eq!(writes, expected);
        }
    }
}

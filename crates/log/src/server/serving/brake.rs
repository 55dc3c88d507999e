//! Holds the writes of the own clients back while the log grows faster than a
//! [backlog](super::backlog) allows. For example, with a share of 20 %, they wait at most for the
//! first 40 ms of every 200. Reads pass, unless they follow a held write of their connection.
//!
//! Every replica sees the whole growth of the log, so the pace needs no division among them.

use std::collections::BTreeMap;

const SECOND: u64 = 1_000_000_000;
/// Writes wait for a share of each such period, in nanoseconds. Time without writes counts for
/// later ones up to this, and writes beyond the pace up to a second.
const PERIOD: u64 = SECOND / 5;

#[derive(Default)]
pub(crate) struct Brake {
    /// How long writes may wait in each period.
    max_pause: u64,
    pace: Option<Pace>,
    is_holding: bool,
    /// The commands that wait, by session. A client has no room for more meanwhile.
    held: BTreeMap<u32, Vec<Vec<u8>>>,
}

struct Pace {
    bytes_per_second: u64,
    log_bytes: u64,
    /// When the log would have had that length at this pace.
    due_at: u64,
}

impl Brake {
    pub(crate) fn new(percent: u8) -> Brake {
        Brake { max_pause: PERIOD / 100 * u64::from(percent), ..Brake::default() }
    }

    /// The part of so many bytes that writers get even against this brake.
    pub(crate) fn unbraked(&self, bytes: u64) -> u64 {
        if self.is_on() { bytes } else { bytes - bytes / 100 * (self.max_pause * 100 / PERIOD) }
    }

    #[inline]
    pub(crate) fn is_on(&self) -> bool {
        self.pace.is_some()
    }

    pub(crate) fn set_pace(&mut self, pace: Option<u64>, log_bytes: u64, now: u64) {
        let new = Pace { bytes_per_second: 0, log_bytes, due_at: now };
        let earlier = self.pace.take().unwrap_or(new);
        let pace = pace.filter(|_| self.max_pause > 0);
        self.pace = pace.map(|pace| Pace { bytes_per_second: pace.max(1), ..earlier });
    }

    /// Whether it has to [take a turn](Brake::turn).
    #[inline]
    pub(crate) fn is_active(&self) -> bool {
        self.is_on() || self.is_holding
    }

    /// Decides whether writes wait, now that the log has had so many bytes. Passes those that wait
    /// no longer to `submit`.
    #[cold]
    pub(crate) fn turn(&mut self, log_bytes: u64, now: u64, submit: impl FnMut(u32, &[u8])) {
        let is_ahead = self.pace.as_mut().is_some_and(|pace| pace.is_exceeded(log_bytes, now));
        self.is_holding = is_ahead && now % PERIOD < self.max_pause;
        if !self.is_holding {
            self.release(submit);
        }
    }

    pub(crate) fn release(&mut self, mut submit: impl FnMut(u32, &[u8])) {
        for (session, commands) in std::mem::take(&mut self.held) {
            commands.iter().for_each(|command| submit(session, command));
        }
    }

    /// The client of this session has gone, and its commands still count.
    pub(crate) fn release_session(&mut self, session: u32, mut submit: impl FnMut(&[u8])) {
        self.held.remove(&session).iter().flatten().for_each(|command| submit(command));
    }

    #[inline]
    pub(crate) fn is_holding(&self) -> bool {
        self.is_holding
    }

    #[inline]
    pub(crate) fn holds(&self, session: u32) -> bool {
        self.is_holding && self.held.contains_key(&session)
    }

    pub(crate) fn hold(&mut self, session: u32, command: &[u8]) {
        assert!(self.is_holding, "the next turn that ends the pause releases the command");
        self.held.entry(session).or_default().push(command.to_vec());
    }
}

impl Pace {
    fn is_exceeded(&mut self, log_bytes: u64, now: u64) -> bool {
        let growth = log_bytes.saturating_sub(std::mem::replace(&mut self.log_bytes, log_bytes));
        let start = self.due_at.max(now.saturating_sub(PERIOD));
        let due_at = start.saturating_add(growth.saturating_mul(SECOND) / self.bytes_per_second);
        self.due_at = due_at.min(now + SECOND);
        now < self.due_at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn eager_clients_lose_at_most_the_share() {
        // The share, the pace, and the writes of 1 KB in 10 000 turns.
        for (percent, pace, expected) in [
            (20, 1, 8000..=8001),
            (90, 1, 1000..=1001),
            (0, 1, 10_000..=10_000),
            (90, 500_000, 4950..=5150),
            (20, 2_000_000, 10_000..=10_000),
        ] {
            let mut brake = Brake::new(percent);
            brake.set_pace(Some(pace), 0, 0);

            let mut writes = 0;
            for now in (0..10 * SECOND).step_by(1_000_000) {
                brake.turn(1000 * writes, now, |_, _| ());
                writes += u64::from(!brake.is_holding());
            }
            assert!(expected.contains(&writes), "{percent} % at {pace}: {writes}");
        }
    }

    #[test]
    fn held_commands_leave_in_order_when_the_pace_ends() {
        let mut brake = Brake::new(20);
        brake.set_pace(Some(1), 0, 0);
        brake.turn(1000, 0, |_, _| unreachable!("nothing is held"));
        [b"a", b"b"].into_iter().for_each(|command| brake.hold(7, command));
        assert!(brake.holds(7) && !brake.holds(8));

        let mut submitted = vec![];
        brake.set_pace(None, 1000, 1);
        assert!(brake.is_active());
        brake.turn(1000, 1, |session, command| submitted.push((session, command[0])));
        assert_eq!(submitted, [(7, b'a'), (7, b'b')]);
        assert!(!brake.is_active());
    }
}

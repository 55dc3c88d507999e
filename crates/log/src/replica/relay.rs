//! Requests that the algorithm does not commit where they are offered. For example, textbook Raft
//! reads requests only at its leader.
//!
//! A member whose batches stay open sends them to all others, which *carry* them in their own
//! requests. From then on it sends new batches at once, until a request of its own is committed.

use crate::batch::Batch;
use crate::elapsed::Elapsed;
use crate::ordering::stall_clock::STALL_TIMEOUTS;
use heardof_node::meter::BULK;
use std::collections::BTreeMap;

/// Open batches are sent again after so many time-outs. The pause then doubles, up to the maximum.
const MIN_PAUSE_TIMEOUTS: u64 = 3;
const MAX_PAUSE_TIMEOUTS: u64 = 32;
/// The first pause, unless the algorithm has passed them over. It may only be slow, and copies would
/// add to that.
const SLOW_PAUSE_TIMEOUTS: u64 = 24;
/// A batch is carried for so many time-outs. Its sender may have withdrawn it, or may be gone.
const CARRY_TIMEOUTS: u64 = 2 * MAX_PAUSE_TIMEOUTS;

#[derive(Default)]
pub(super) struct Relay {
    pub(super) is_needed: bool,
    oldest: Option<Oldest>,
    /// By origin.
    carried: BTreeMap<u64, Carried>,
}

/// The oldest own batch that is open.
struct Oldest {
    number: u64,
    since: u64,
    send_at: u64,
    /// How long it was open at the last turn, and when that was.
    elapsed: Elapsed,
    turned_at: u64,
    /// The algorithm has run a whole phase without reading it, and has not read it since.
    is_passed_over: bool,
}

struct Carried {
    batches: Vec<Batch>,
    since: u64,
}

impl Relay {
    pub(super) fn next_segment(&mut self) {
        *self = Relay { is_needed: self.is_needed, ..Relay::default() };
    }

    #[inline]
    pub(super) fn is_idle(&self) -> bool {
        self.oldest.is_none() && self.carried.is_empty()
    }

    /// Returns whether to send the open batches now. `oldest` is the number of the first.
    pub(super) fn turn(&mut self, oldest: Option<u64>, now: u64, timeout: u64) -> bool {
        self.carried.retain(|_, carried| now - carried.since < CARRY_TIMEOUTS * timeout);
        self.oldest.take_if(|known| Some(known.number) != oldest);
        let Some(number) = oldest else { return false };

        let oldest = self.oldest.get_or_insert(Oldest {
            number,
            since: now,
            send_at: now,
            elapsed: Elapsed::default(),
            turned_at: now,
            is_passed_over: false,
        });
        oldest.elapsed.add(now - std::mem::replace(&mut oldest.turned_at, now), timeout);
        oldest.send_at = oldest.send_at.min(now + MAX_PAUSE_TIMEOUTS * timeout);

        let may_be_slow = !oldest.is_passed_over && !oldest.elapsed.exceeds(SLOW_PAUSE_TIMEOUTS);
        now >= oldest.send_at && (self.is_needed || !may_be_slow)
    }

    /// So many bytes were sent in this turn. Long batches may be on their way for long.
    pub(super) fn note_sent(&mut self, bytes: usize, timeout: u64) {
        let Some(oldest) = &mut self.oldest else { return };
        let least = if bytes < BULK { MIN_PAUSE_TIMEOUTS } else { MAX_PAUSE_TIMEOUTS };
        let age = oldest.turned_at - oldest.since;

        oldest.send_at =
            oldest.turned_at + age.clamp(least * timeout, MAX_PAUSE_TIMEOUTS * timeout);
        self.is_needed = true;
    }

    #[inline]
    pub(super) fn set_passed_over(&mut self, is_passed_over: bool) {
        self.oldest.iter_mut().for_each(|oldest| oldest.is_passed_over = is_passed_over);
    }

    pub(super) fn has_stalled(&self) -> bool {
        self.oldest.as_ref().is_some_and(|oldest| oldest.elapsed.exceeds(STALL_TIMEOUTS))
    }

    /// Replaces what is carried for the origin of these batches.
    pub(super) fn carry(&mut self, batches: Vec<Batch>, now: u64) {
        if let Some(first) = batches.first() {
            self.carried.insert(first.origin(), Carried { batches, since: now });
        }
    }

    pub(super) fn carried(&self) -> impl Iterator<Item = &Batch> {
        self.carried.values().flat_map(|carried| &carried.batches)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_changing_time_out_neither_fakes_a_stall_nor_hides_one() {
        let mut relay = Relay::default();
        for (now, timeout) in [(0, 50), (20_000, 10_000), (20_001, 50)] {
            relay.turn(Some(1), now, timeout);
        }
        assert!(!relay.has_stalled());

        for step in 1..=2 * STALL_TIMEOUTS {
            relay.turn(Some(1), 20_001 + 50 * step, if step % 2 == 0 { 50 } else { 500 });
        }
        assert!(relay.has_stalled());
    }
}

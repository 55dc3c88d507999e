//! Requests that the algorithm does not commit where they are offered. For example, textbook Raft
//! reads requests only at its leader.
//!
//! A member whose batches stay open sends them to all others, which *carry* them in their own
//! requests. From then on it [needs](Need) no wait for new batches, until a request of its own is
//! committed, or a delegate commits its commands.

use crate::batch::Batch;
use crate::elapsed::Elapsed;
use crate::ordering::stall_clock::STALL_TIMEOUTS;
use heardof_node::meter::BULK;
use std::collections::{BTreeMap, VecDeque};

/// Open batches are sent again after so many time-outs. The pause then doubles, up to the maximum.
const MIN_PAUSE_TIMEOUTS: u64 = 3;
const MAX_PAUSE_TIMEOUTS: u64 = 32;
/// The first pause, unless the algorithm has passed them over. It may only be slow, and copies would
/// add to that.
const SLOW_PAUSE_TIMEOUTS: u64 = 24;
/// A batch is carried for so many time-outs. Its sender may have withdrawn it, or may be gone.
const CARRY_TIMEOUTS: u64 = 2 * MAX_PAUSE_TIMEOUTS;
/// So many bytes of batches are sent at once.
pub(crate) const MAX_RELAYED_BYTES: usize = 256 << 10;

/// When an algorithm reads the request of a member.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Intake {
    AnyPhase,
    /// Only while that member coordinates or leads.
    InTurns,
}

/// Which open batches are sent without a wait.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
enum Need {
    #[default]
    None,
    /// Those that fit into one message. This member may still get a turn, and the others would spend
    /// theirs on parts of a long request.
    Short,
    All,
}

#[derive(Default)]
pub(super) struct Relay {
    need: Need,
    oldest: Option<Oldest>,
    sent: Option<Sent>,
    /// By origin.
    carried: BTreeMap<u64, Carried>,
}

/// The oldest own batch that is open.
struct Oldest {
    number: u64,
    /// How long it was open at the last turn, and when that was.
    elapsed: Elapsed,
    turned_at: u64,
}

/// The batches that were last sent, while some of them are open.
struct Sent {
    last: u64,
    /// After how many time-outs they are sent again.
    pause: u64,
    elapsed: Elapsed,
}

struct Carried {
    batches: Vec<Batch>,
    since: u64,
}

impl Relay {
    pub(super) fn next_segment(&mut self) {
        *self = Relay { need: self.need, ..Relay::default() };
    }

    #[inline]
    pub(super) fn is_idle(&self) -> bool {
        self.oldest.is_none() && self.carried.is_empty()
    }

    /// The algorithm has run a whole phase without reading the request.
    pub(super) fn note_passed_over(&mut self) {
        self.need = self.need.max(Need::Short);
    }

    /// This member is too slow to be heard in the rounds.
    pub(super) fn note_unheard(&mut self) {
        self.need = Need::All;
    }

    /// A delegate has committed the commands of open batches, and is likely to take the next ones.
    pub(super) fn note_other_route(&mut self) {
        self.need = Need::None;
    }

    /// The algorithm has committed this request. If members take turns and the incarnation `own` has
    /// carried batches of others, its next request would have to wait for theirs.
    pub(super) fn note_request(&mut self, request: &[Batch], own: u64, intake: Intake) {
        let is_own = |batch: &Batch| batch.origin() == own;
        if request.last().is_some_and(is_own) {
            let has_rivals = intake == Intake::InTurns && !request.iter().all(is_own);
            self.need = if has_rivals { Need::Short } else { Need::None };
        }
    }

    /// Returns the first of the `open` batches, if they are to be sent now. `None`: none waits.
    pub(super) fn turn(
        &mut self,
        open: Option<&VecDeque<Batch>>,
        now: u64,
        timeout: u64,
    ) -> Vec<Batch> {
        self.carried.retain(|_, carried| now - carried.since < CARRY_TIMEOUTS * timeout);
        let first = open.and_then(VecDeque::front).map(Batch::number);
        self.oldest.take_if(|known| Some(known.number) != first);
        self.sent.take_if(|sent| first.is_none_or(|first| first > sent.last));
        let Some((open, number)) = open.zip(first) else { return vec![] };

        let fresh = Oldest { number, elapsed: Elapsed::default(), turned_at: now };
        let oldest = self.oldest.get_or_insert(fresh);
        let passed = now - std::mem::replace(&mut oldest.turned_at, now);
        oldest.elapsed.add(passed, timeout);
        self.sent.iter_mut().for_each(|sent| sent.elapsed.add(passed, timeout));
        if oldest.elapsed.exceeds(SLOW_PAUSE_TIMEOUTS) {
            self.need = Need::All;
        }

        if self.is_due(open) { self.send(open) } else { vec![] }
    }

    fn is_due(&self, open: &VecDeque<Batch>) -> bool {
        match self.need {
            _ if self.sent.as_ref().is_some_and(|sent| !sent.elapsed.exceeds(sent.pause)) => false,
            Need::None => false,
            Need::Short => {
                open.iter().map(|batch| batch.bytes().len()).sum::<usize>() <= MAX_RELAYED_BYTES
            }
            Need::All => true,
        }
    }

    #[cold]
    fn send(&mut self, open: &VecDeque<Batch>) -> Vec<Batch> {
        let mut bytes = 0;
        let fitting = open.iter().take_while(|batch| {
            bytes += batch.bytes().len();
            bytes <= MAX_RELAYED_BYTES
        });
        let batches = Vec::from_iter(fitting.cloned());

        // Long batches may be on their way for long.
        let least = if bytes < BULK { MIN_PAUSE_TIMEOUTS } else { MAX_PAUSE_TIMEOUTS };
        let pause = self.sent.as_ref().map_or(0, |sent| 2 * sent.pause);
        let pause = pause.clamp(least, MAX_PAUSE_TIMEOUTS);

        let sent = |last: &Batch| Sent { last: last.number(), pause, elapsed: Elapsed::default() };
        self.sent = batches.last().map(sent);
        batches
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
    use crate::batch::put_command;
    use std::ops::RangeInclusive;

    /// Batches with these numbers, and a command of so many bytes in each.
    fn batches(numbers: RangeInclusive<u64>, bytes: usize) -> VecDeque<Batch> {
        let mut records = vec![];
        put_command(&mut records, 0, 1, &vec![0; bytes]);
        numbers.map(|number| Batch::new(7, number, None, 0, &records)).collect()
    }

    /// The numbers of the batches that are sent, under a time-out of 10.
    fn sent(relay: &mut Relay, open: &VecDeque<Batch>, now: u64) -> Vec<u64> {
        relay.turn(Some(open), now, 10).iter().map(Batch::number).collect()
    }

    #[test]
    fn a_long_request_waits_for_the_turn_of_its_member() {
        let mut relay = Relay { need: Need::Short, ..Relay::default() };
        assert_eq!(sent(&mut relay, &batches(1..=2, 50_000), 0), [1, 2]);

        let long = batches(3..=12, 50_000);
        assert!(sent(&mut relay, &long, 1).is_empty());
        assert_eq!(sent(&mut relay, &long, 2 + 10 * SLOW_PAUSE_TIMEOUTS), [3, 4, 5, 6, 7]);
    }

    #[test]
    fn batches_that_are_applied_one_by_one_are_sent_once() {
        let mut relay = Relay { need: Need::All, ..Relay::default() };
        let all = (1..=10).flat_map(|first| sent(&mut relay, &batches(first..=10, 50_000), first));
        assert!(all.eq(1..=10));
    }

    #[test]
    fn a_changing_time_out_neither_fakes_a_stall_nor_hides_one() {
        let (mut relay, open) = (Relay::default(), batches(1..=1, 10));
        for (now, timeout) in [(0, 50), (20_000, 10_000), (20_001, 50)] {
            relay.turn(Some(&open), now, timeout);
        }
        assert!(!relay.has_stalled());

        for step in 1..=2 * STALL_TIMEOUTS {
            relay.turn(Some(&open), 20_001 + 50 * step, if step % 2 == 0 { 50 } else { 500 });
        }
        assert!(relay.has_stalled());
    }
}

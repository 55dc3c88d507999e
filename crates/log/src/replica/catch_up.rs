//! Replicas that are behind: how one notices it, what it learns, and what the others serve from
//! their [log](super::log).
//!
//! ```text
//!   behind ──► asks another replica ──► `log_from` ──► `learn`
//!                                          └ none: the log does not go back so far ──► a snapshot, see `super::snapshots`
//! ```
//!
//! A replica suspects that it is behind if
//!
//! - it hears of a slot beyond its window or in which it may not vote, or of a later segment;
//! - it applies nothing for [`QUIET`] time-outs, or for three while something waits;
//! - a replica has reported more slots, and their logs cannot be compared;
//! - the others may go on without it: its run has stopped, it is slow, or it hears no majority;
//! - it does not know the time of the log.

use super::{Block, QUIET, Replica, WINDOW};
use crate::batch::Batch;
use crate::injected_bug::{Bug, injected};
use crate::machine::InnerMachine;
use heardof_algorithms_log::SlotVoting;
use heardof_node::Node;
use std::ops::Range;

/// The log that is kept may take one part in so many of the state.
const SHARE: u64 = 8;

/// Whether other replicas have applied more than this one.
#[derive(Default)]
pub(super) struct CatchUp {
    /// Another replica is to be asked for the log.
    pub(super) is_behind: bool,
    /// When a slot was last applied, or another replica was to be asked because none was.
    quiet_since: u64,
    /// What was applied when other replicas began to send decisions, since the last turn.
    pub(super) learns_from: Option<u64>,
    /// Slots that a snapshot has skipped, and that were never open here. There may be too many to
    /// go through.
    skipped: Range<u64>,
}

impl CatchUp {
    /// A snapshot takes the replica from one slot to another.
    pub(super) fn skip(&mut self, from: u64, to: u64) {
        self.learns_from.get_or_insert(from);
        if to.saturating_sub(from + WINDOW) > self.skipped.end - self.skipped.start {
            self.skipped = from + WINDOW..to;
        }
    }

    #[inline]
    pub(super) fn turn(&mut self, now: u64, patience: u64, has_applied: bool) {
        if has_applied {
            self.quiet_since = now;
        }
        if now.saturating_sub(self.quiet_since) > QUIET * patience {
            // What was decided last may have been lost on its way here.
            (self.is_behind, self.quiet_since) = (true, now);
        }
    }
}

impl<S: InnerMachine> Replica<S> {
    /// Whether this replica is to ask another one for the log: there may be more than it can catch
    /// up with by itself. Each suspicion is reported once.
    pub fn is_behind(&mut self) -> bool {
        std::mem::take(&mut self.catch_up.is_behind)
    }

    /// Whether it gets every slot from another replica's log, because the leader sends it none.
    #[inline]
    pub(crate) fn tails_log(&self) -> bool {
        self.is_learner()
            || self.relay().is_some_and(|relay| self.elected().is_some_and(|it| it != relay))
    }

    pub(crate) fn note_behind(&mut self) {
        self.catch_up.is_behind = true;
    }

    /// Serves a replica that is behind: what the applied slots from `slot` on have decided, as
    /// [`Batch::bytes`], if they are still there.
    pub fn log_from(&self, slot: u64) -> Option<impl Iterator<Item = &[u8]>> {
        let mut first = self.first_retained();
        if injected(Bug::Truncated) {
            first = first.min(slot);
        }
        (first..=self.applied).contains(&slot).then(|| {
            self.log.skip((slot - first) as usize + usize::from(injected(Bug::LogShifted)))
        })
    }

    #[inline]
    pub(crate) fn first_retained(&self) -> u64 {
        self.applied - self.log.len() as u64
    }

    /// The length of the slots that were applied since the last snapshot was read.
    pub(crate) fn log_bytes(&self) -> u64 {
        self.log.total_bytes()
    }

    /// Whether old slots stay until they are [taken](Replica::take_surplus).
    pub(crate) fn keep_surplus(&mut self, keeps: bool) {
        self.log.keeps_surplus = keeps;
    }

    /// The oldest slots, after the number of the first, if they are no longer to be retained.
    pub(crate) fn take_surplus(&mut self) -> Option<(u64, Block)> {
        Some((self.first_retained(), self.log.take_surplus()?))
    }

    /// Keeps more of the log beside a large state, so that a short absence does not cost a transfer
    /// of all of it. Twice as much is kept while another replica takes a snapshot, and needs what
    /// follows it.
    pub(crate) fn retain_for(&mut self, min_bytes: u64, state_bytes: u64, is_sent: bool) {
        let bytes = min_bytes.max(state_bytes / SHARE).min(usize::MAX as u64 / 4);
        self.log.retained = (bytes as usize) << usize::from(is_sent);
    }

    /// The journal has read the log. Later slots are retained until the next call: an algorithm may
    /// commit more at once than is usually retained.
    #[inline]
    pub(crate) fn note_journaled(&mut self) {
        self.log.unjournaled = Some(0);
    }

    /// Another replica has sent what a slot has decided.
    pub fn learn(&mut self, slot: u64, batch: Batch) {
        if let Some(k) = slot.checked_sub(self.applied).filter(|k| *k < 4 * WINDOW) {
            self.catch_up.learns_from.get_or_insert(self.applied);
            self.put_decision(k as usize, batch);
        }
    }

    /// Ends the instances of slots whose decisions came from other replicas: these speak of them no
    /// more, and there would be no place for new ones.
    pub(super) fn abandon_learned(&mut self, node: &mut Node<SlotVoting<Batch>>, now: u64) {
        let Some(from) = self.catch_up.learns_from.take() else { return };
        let (skipped, end) = (
            std::mem::take(&mut self.catch_up.skipped),
            self.voting.end.min(self.decisions.end(self.applied)),
        );
        for slot in (from..skipped.start.min(end)).chain(skipped.end.max(from)..end) {
            if self.is_decided(slot) && !injected(Bug::PlacesKept) {
                node.handle_abandon(now, slot, self);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::machine::Plain;

    #[test]
    fn a_larger_state_retains_more_of_the_log() {
        const MB: u64 = 1 << 20;
        let slot = vec![0; 1 << 16];
        for (state, is_sent, retained) in [(0, false, 64), (800, false, 100), (0, true, 128)] {
            let mut replica = Replica::new(heardof_core::Pid::new(0), 1, 7, Plain::default());
            replica.retain_for(crate::replica::RETAINED as u64, state * MB, is_sent);
            replica.applied = 160 * 16;
            (0..replica.applied).for_each(|_| replica.log.push(&slot, None));
            let serves =
                |megabytes: u64| replica.log_from(replica.applied - 16 * megabytes).is_some();
            assert!(
                serves(retained * 8 / 10) && !serves(retained * 11 / 10),
                "a state of {state} MB"
            );
        }
    }
}

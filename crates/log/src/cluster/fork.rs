//! The beginning of a new history from an old state, by a restore or a recovery.
//!
//! The same state may be forked any number of times, by processes that know nothing of each other.
//! So each fork draws both things by which a history is recognised: replicas compare its identity,
//! and the positions of subscribers contain its slots.
//!
//! ```text
//!   0 ── backup ── lost writes
//!          ├╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌ first restore ──
//!          └╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌ second restore ──
//! ```

use super::{Charter, ClusterId};
use crate::injected_bug::{Bug, injected};
use crate::platform::environment::System;
use std::fmt;

const FORMAT: &str = "fork 1";
/// A fork skips at least so many slots, and so lies beyond all that the old history has reached.
pub(crate) const SKIPPED_SLOTS: u64 = 1 << 40;
/// It skips up to so many more, at random.
const RANDOM_SLOTS: u64 = 1 << 42;
/// No history begins after this slot, so that every index fits into an `i64`.
const MAX_FIRST_SLOT: u64 = (1 << 51) - SKIPPED_SLOTS;
const SKIPPED_EPOCHS: u64 = 1000;

#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Fork {
    /// How many slots of the old history the state has.
    pub(crate) kept: u64,
    /// The first slot and the first epoch of the new history.
    pub(crate) slot: u64,
    pub(crate) epoch: u64,
    pub(crate) charter: Charter,
}

#[derive(Debug, thiserror::Error)]
#[error(
    "this state descends from more than 400 restores and recoveries, which have used up the slot \
     numbers; copy its content into a new cluster"
)]
pub(crate) struct SlotsExhausted;

impl Fork {
    /// Draws a fork of the state with so many slots, of this epoch and cluster.
    pub(crate) fn draw(
        system: &dyn System,
        kept: u64,
        epoch: u64,
        old: Option<&Charter>,
    ) -> Result<Fork, SlotsExhausted> {
        if kept > MAX_FIRST_SLOT - SKIPPED_SLOTS - RANDOM_SLOTS {
            return Err(SlotsExhausted);
        }
        let offset = if injected(Bug::ForksOverlap) { 0 } else { system.random() % RANDOM_SLOTS };

        // The clock of this machine may be behind that of an earlier fork.
        let earliest = old.and_then(Charter::restored_at).unwrap_or(0).saturating_add(1);
        let charter = match old {
            Some(old) if injected(Bug::RestoreKeepsIdentity) => old.clone(),
            _ => Charter::restored(ClusterId::random(system), system.unix_time().max(earliest)),
        };
        Ok(Fork {
            kept,
            slot: kept + SKIPPED_SLOTS + offset,
            epoch: epoch + SKIPPED_EPOCHS,
            charter,
        })
    }

    /// Whether a state with so many slots and this charter is the first one of the new history.
    pub(crate) fn begins_at(&self, slot: u64, charter: Option<&Charter>) -> bool {
        slot == self.slot && charter == Some(&self.charter)
    }

    /// Parses the output of [`Display`](fmt::Display).
    pub(crate) fn parse(text: &str) -> Option<Fork> {
        let lines: Vec<&str> = text.lines().collect();
        let [FORMAT, kept, slot, epoch, charter] = lines[..] else { return None };
        Some(Fork {
            kept: kept.strip_prefix("kept ")?.parse().ok()?,
            slot: slot.strip_prefix("slot ")?.parse().ok()?,
            epoch: epoch.strip_prefix("epoch ")?.parse().ok()?,
            charter: charter.parse().ok()?,
        })
    }
}

impl fmt::Display for Fork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Fork { kept, slot, epoch, charter } = self;
        writeln!(f, "{FORMAT}\nkept {kept}\nslot {slot}\nepoch {epoch}\n{charter}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::platform::environment::Environment;

    #[test]
    fn a_chain_of_forks_is_refused_before_an_index_overflows() {
        let system = Environment::os().system;
        let next =
            |last: &Fork| Fork::draw(&*system, last.slot, last.epoch, Some(&last.charter)).ok();
        let chain: Vec<Fork> =
            std::iter::successors(Fork::draw(&*system, 7, 0, None).ok(), next).collect();

        assert!(chain.len() > 400);
        assert!(chain.is_sorted_by(|a, b| a.charter.restored_at() < b.charter.restored_at()));
        for fork in chain {
            assert!((fork.kept + SKIPPED_SLOTS..=MAX_FIRST_SLOT).contains(&fork.slot));
            assert_eq!(Fork::parse(&fork.to_string()), Some(fork));
        }
    }
}

//! What slots have decided: those that are not applied yet, and the last ones that are.
//!
//! ```text
//!   slots  ··· │ kept for followers that are behind │ decided, waiting for a slot before │ not decided
//!              │               [`Log`]              │            [`Decisions`]           │
//!                                                applied
//! ```

use super::RETAINED;
use super::integrity::History;
use crate::batch::Batch;
use heardof_node::lineage::retract_history;
use std::collections::{BTreeMap, VecDeque};
use std::num::NonZeroU64;

/// What slots have decided that are not applied.
#[derive(Default)]
pub(super) struct Decisions {
    /// From the first slot that is not applied on.
    slots: VecDeque<Option<Batch>>,
    /// Decisions that an earlier incarnation had applied, after a gap: its disk had no snapshot yet
    /// of the slots before.
    remembered: BTreeMap<u64, Batch>,
}

impl Decisions {
    /// Whether no slot waits for another one, but for what an earlier incarnation had applied.
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.slots.is_empty()
    }

    /// How many slots are known, for people.
    pub(super) fn count(&self) -> usize {
        self.slots.iter().flatten().count()
    }

    /// Before which slot there are decisions, if `applied` are applied.
    pub(super) fn end(&self, applied: u64) -> u64 {
        applied + self.slots.len() as u64
    }

    /// Whether it is known what a slot has decided that is not applied.
    #[inline]
    pub(super) fn is_known(&self, slot: u64, applied: u64) -> bool {
        self.slots.get((slot - applied) as usize).is_some_and(Option::is_some)
            || self.remembered.contains_key(&slot)
    }

    /// The `k`th slot that is not applied has decided this.
    #[inline]
    pub(super) fn put(&mut self, k: usize, batch: Batch) {
        if self.slots.len() <= k {
            self.slots.resize(k + 1, None);
        }
        self.slots[k] = Some(batch);
    }

    /// What the next slot has decided, if that is known.
    #[inline]
    pub(super) fn next(&mut self, applied: u64) -> Option<Batch> {
        let oldest = self.remembered.first_entry();
        assert!(
            oldest.as_ref().is_none_or(|oldest| *oldest.key() >= applied),
            "a stored decision is kept only until its slot is applied"
        );
        let remembered = oldest.filter(|oldest| *oldest.key() == applied).map(|next| next.remove());
        let is_known = remembered.is_some() || matches!(self.slots.front(), Some(Some(_)));
        // Where it is not, its place has to stay.
        is_known.then(|| self.slots.pop_front().flatten().or(remembered)).flatten()
    }

    /// `applied` slots were applied, and now so many `more` are.
    pub(super) fn skip(&mut self, applied: u64, more: u64) {
        self.slots.drain(..more.min(self.slots.len() as u64) as usize);
        self.remembered = self.remembered.split_off(&(applied + more));
    }

    /// What instances have decided after a seal is void.
    pub(super) fn discard(&mut self) {
        self.slots.clear();
    }

    /// An earlier incarnation had applied these slots.
    pub(super) fn remember(&mut self, mut decided: BTreeMap<u64, Batch>) {
        self.remembered.append(&mut decided);
    }

    pub(super) fn remembered(&self) -> &BTreeMap<u64, Batch> {
        &self.remembered
    }

    /// Before which slot an earlier incarnation had applied something.
    pub(super) fn remembered_end(&self) -> u64 {
        self.remembered.keys().next_back().map_or(0, |slot| slot + 1)
    }

    /// The same in the next epoch: what slots have decided in the last one is void.
    pub(super) fn next_epoch(self) -> Decisions {
        Decisions { slots: VecDeque::new(), ..self }
    }
}

/// Slots lie one after the other in blocks that are all as long, and are used again. Were each in
/// memory of its own, what has to live longer would come between them, and the room that they leave
/// when they go would suit nothing that comes later.
const BLOCK: usize = 1 << 20;
/// Blocks are smaller where fewer than this many would be retained.
const MIN_BLOCKS: usize = 16;

/// What the last applied slots have decided, as bytes, for followers that are behind.
pub(super) struct Log {
    blocks: VecDeque<Block>,
    slots: usize,
    /// How many bytes are kept.
    pub retained: usize,
    /// How many of the last slots a journal has yet to read. They are kept whatever their size.
    pub(super) unjournaled: Option<usize>,
}

impl Default for Log {
    fn default() -> Log {
        Log { blocks: VecDeque::new(), slots: 0, retained: RETAINED, unjournaled: None }
    }
}

#[derive(Default)]
struct Block {
    bytes: Vec<u8>,
    /// Where each slot ends.
    ends: Vec<u32>,
    /// The hash of the log before each slot.
    histories: Vec<History>,
}

impl Log {
    /// How many slots there are.
    pub(super) fn len(&self) -> usize {
        self.slots
    }

    /// One more. The oldest ones go when there are more bytes than are to be kept without them.
    pub(super) fn push(&mut self, slot: &[u8], before: History) {
        let block = BLOCK.min(self.retained / MIN_BLOCKS);
        if self.blocks.back().is_none_or(|last| last.bytes.len() + slot.len() > block) {
            let mut next = Block::default();
            while self.blocks.len() > self.retained / block
                && self.slots - self.blocks[0].ends.len() >= self.unjournaled.unwrap_or(0)
            {
                next = self.blocks.pop_front().expect("there are some");
                self.slots -= next.ends.len();
                next.bytes.clear();
                next.ends.clear();
                next.histories.clear();
            }
            next.bytes.reserve_exact(block.max(slot.len()));
            self.blocks.push_back(next);
        }
        let last = self.blocks.back_mut().expect("it was just made");
        last.bytes.extend_from_slice(slot);
        last.ends.push(last.bytes.len() as u32);
        last.histories.push(before);
        self.slots += 1;
        self.unjournaled = self.unjournaled.map(|count| count + 1);
        assert!(
            self.unjournaled <= Some(self.slots),
            "slots are retained until they are journaled"
        );
    }

    /// The hash of the log without its last `back` slots, if these are retained.
    pub(super) fn history_before(&self, back: u64) -> History {
        let mut back = usize::try_from(back).ok()?;
        for block in self.blocks.iter().rev() {
            match block.histories.len().checked_sub(back) {
                Some(k) => return block.histories[k],
                None => back -= block.histories.len(),
            }
        }
        None
    }

    /// Derives the hash before each slot from the hash after the last one. The hashes begin with
    /// `first`, after the charter.
    pub(super) fn derive_histories(&mut self, last: NonZeroU64, first: NonZeroU64) {
        let mut hash = Some(last);
        for block in self.blocks.iter_mut().rev() {
            for k in (0..block.ends.len()).rev() {
                let (origin, number) = Batch::id_in(block.slot(k));
                hash = hash.filter(|after| *after != first);
                hash = hash.and_then(|after| retract_history(after, origin, number));
                block.histories[k] = hash;
            }
        }
    }

    /// All but the first `count`.
    pub(super) fn skip(&self, count: usize) -> impl Iterator<Item = &[u8]> {
        // The journal asks for the last few slots in every turn, so the search begins at the end.
        let mut whole = self.blocks.len();
        let mut before = self.slots;
        while before > count {
            whole -= 1;
            before -= self.blocks[whole].ends.len();
        }

        let starts = std::iter::once(count - before).chain(std::iter::repeat(0));
        self.blocks
            .range(whole..)
            .zip(starts)
            .flat_map(|(block, first)| (first..block.ends.len()).map(|k| block.slot(k)))
    }
}

impl Block {
    fn slot(&self, k: usize) -> &[u8] {
        let start = k.checked_sub(1).map_or(0, |before| self.ends[before]);
        &self.bytes[start as usize..self.ends[k] as usize]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slots_stay_until_the_journal_has_them() {
        let mut log = Log { retained: 1600, unjournaled: Some(0), ..Log::default() };
        (0..50).for_each(|_| log.push(&[0; 100], None));
        assert_eq!(log.len(), 50);

        log.unjournaled = Some(0);
        log.push(&[0; 100], None);
        assert_eq!(log.len(), 17);
    }

    #[test]
    fn hashes_are_derived_back_to_the_charter() {
        let mut log = Log { retained: 1600, ..Log::default() };
        let mut hashes = vec![None, None, Some(NonZeroU64::MIN)];
        for number in 0..20 {
            log.push(Batch::new(7, number, None, 0, &[]).bytes(), None);
            if let Some(before) = hashes[number as usize] {
                hashes.push(Some(heardof_node::lineage::extend_history(before, 7, number)));
            }
        }

        log.derive_histories(hashes.pop().flatten().expect("a hash"), NonZeroU64::MIN);
        assert!((1..=20).rev().map(|back| log.history_before(back)).eq(hashes));
    }

    #[test]
    fn the_log_is_the_last_slots() {
        let (mut log, mut all) = (Log::default(), vec![]);
        for k in 0..2200u32 {
            let slot = vec![k as u8; (k as usize).wrapping_mul(7919) % 70_000];
            log.push(&slot, std::num::NonZeroU64::new(k.into()));
            all.push(slot);
            if k % 97 == 0 || k > 2190 {
                let kept = &all[all.len() - log.len()..];
                let bytes: usize = kept.iter().map(Vec::len).sum();
                assert!(
                    log.len() == all.len()
                        || (RETAINED - 5 * BLOCK..=RETAINED + BLOCK).contains(&bytes),
                    "{bytes} bytes"
                );
                let oldest = [0, 1]
                    .map(|more| log.history_before(kept.len() as u64 + more).map_or(0, u64::from));
                assert_eq!(oldest, [(all.len() - kept.len()) as u64, 0]);
                for skipped in [0, 1, kept.len() / 2, kept.len() - 1, kept.len()] {
                    assert!(
                        log.skip(skipped).eq(&kept[skipped..]),
                        "slot {k}, without the first {skipped}"
                    );
                }
            }
        }
        assert!(log.len() < all.len());
    }
}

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
    /// Blocks beyond the retained ones stay until they are [taken](Log::take_surplus).
    pub(super) keeps_surplus: bool,
    /// The length of all blocks that there have been, but for the last.
    closed_bytes: u64,
}

impl Default for Log {
    fn default() -> Log {
        Log {
            blocks: VecDeque::new(),
            slots: 0,
            retained: RETAINED,
            unjournaled: None,
            keeps_surplus: false,
            closed_bytes: 0,
        }
    }
}

/// Consecutive slots.
#[derive(Default)]
pub(crate) struct Block {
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
        let block = self.block_bytes();
        if self.blocks.back().is_none_or(|last| last.bytes.len() + slot.len() > block) {
            let mut next = Block::default();
            self.closed_bytes = self.total_bytes();
            while !self.keeps_surplus
                && let Some(oldest) = self.take_beyond(0)
            {
                next = oldest;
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

    #[inline]
    fn block_bytes(&self) -> usize {
        BLOCK.min(self.retained / MIN_BLOCKS)
    }

    /// The oldest block, if it is not retained. The last one is still being filled.
    pub(super) fn take_surplus(&mut self) -> Option<Block> {
        self.take_beyond(1)
    }

    fn take_beyond(&mut self, more_blocks: usize) -> Option<Block> {
        let is_surplus = self.blocks.len() > self.retained / self.block_bytes() + more_blocks;
        let journaled = self.slots - self.unjournaled.unwrap_or(0);
        let oldest = self.blocks.pop_front_if(|oldest| is_surplus && oldest.len() <= journaled)?;
        self.slots -= oldest.len();
        Some(oldest)
    }

    /// The length of all slots that it has had.
    pub(super) fn total_bytes(&self) -> u64 {
        self.closed_bytes + self.blocks.back().map_or(0, Block::bytes) as u64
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
    /// The number of slots.
    pub(crate) fn len(&self) -> usize {
        self.ends.len()
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes.len()
    }

    pub(crate) fn history_before(&self, k: usize) -> Option<NonZeroU64> {
        self.histories[k]
    }

    /// For each slot `hash 8 │ length 4 │ bytes`.
    pub(crate) fn encode(&self) -> Vec<u8> {
        let mut out = Vec::with_capacity(self.bytes() + 12 * self.len());
        for (k, hash) in self.histories.iter().enumerate() {
            out.extend_from_slice(&hash.map_or(0, u64::from).to_le_bytes());
            out.extend_from_slice(&(self.slot(k).len() as u32).to_le_bytes());
            out.extend_from_slice(self.slot(k));
        }
        out
    }

    pub(crate) fn decode(mut input: &[u8]) -> Option<Block> {
        let mut block = Block { bytes: Vec::with_capacity(input.len()), ..Block::default() };
        while let Some((hash, rest)) = input.split_first_chunk() {
            let (length, rest) = rest.split_first_chunk()?;
            let (slot, rest) = rest.split_at_checked(u32::from_le_bytes(*length) as usize)?;
            block.bytes.extend_from_slice(slot);
            block.ends.push(block.bytes.len() as u32);
            block.histories.push(NonZeroU64::new(u64::from_le_bytes(*hash)));
            input = rest;
        }
        Some(block)
    }

    pub(crate) fn slot(&self, k: usize) -> &[u8] {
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

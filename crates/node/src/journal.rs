//! The journal of a long-lived instance: a checkpoint of its state, and what each later round
//! heard. Rounds are pure, so recovery executes them again, and a round costs what its messages
//! cost, whatever the size of the state.
//!
//! The records are entries of a [log](crate::storage), with keys in the place of instance numbers.
//! This is `journal 1`:
//!
//! ```text
//! key 0        magic "HOJOURN1" | generation u64 | seed u64 | coin drawn u8 | the record of an instance
//! key 1, 2, .. magic "HOJOURN1" | generation u64 | step ..             (the entry's round is that of its first step)
//! step         0 | count u32                                           rounds that heard no peer and read no request
//!              1 | (sender u16 | length u32 | message) .. | 0xFFFF | option of a request       a round
//!              2 | request                                             the round was entered, and `send` read this request
//! ```
//!
//! A checkpoint begins a new generation, whose entries overwrite those of the earlier ones key by
//! key.
//!
//! A message leaves only when all steps before it are durable. Other steps may be *deferred*, and
//! then share a later sync. `docs/reasons/node.md` shows why a crash may lose them.

use crate::InstanceId;
use crate::injected_bug::{Bug, injected};
use crate::limits::{JOURNAL_GROWTH, SHORTEST_JOURNAL};
use crate::output::Output;
use heardof_core::value::Value;

pub(crate) const MAGIC: [u8; 8] = *b"HOJOURN1";
pub(crate) const QUIET: u8 = 0;
pub(crate) const ROUND: u8 = 1;
pub(crate) const ENTERED: u8 = 2;
/// Ends the messages of a round. No process has this number.
pub(crate) const NO_MORE_SENDERS: u16 = u16::MAX;

/// Deferred steps of this many bytes are written although nothing depends on them.
const MAX_DEFERRED_BYTES: usize = 1 << 20;

/// The most memory that an entry has before its first step.
const MAX_RESERVED_BYTES: usize = 1024;

/// An entry that was emitted but not confirmed.
#[derive(Debug)]
struct Unconfirmed {
    /// Its position among the entries of this incarnation, from 1.
    serial: u64,
    key: InstanceId,
    round: u64,
    length: usize,
}

#[derive(Debug, Default)]
pub(crate) struct Journal {
    /// Steps are emitted only when they are required.
    defers: bool,
    /// A message or an output depends on the steps that were not emitted yet.
    is_required: bool,
    /// How many entries were emitted, and how many of them the staged frames depend on.
    emitted: u64,
    barrier: u64,
    /// The number of the last checkpoint; 0 before the first.
    pub(crate) generation: u64,
    /// The last key of this generation.
    pub(crate) last_key: InstanceId,
    /// A checkpoint that is still to be emitted, with its round.
    checkpoint: Option<(u64, Vec<u8>)>,
    /// The entry that is being filled, and the round of its first step.
    entry: Vec<u8>,
    first_round: u64,
    /// The length of its complete steps. A round is complete when `update` has returned.
    complete: usize,
    /// Where the count of its last step is, if that step is `QUIET`.
    quiet: Option<usize>,
    unconfirmed: Vec<Unconfirmed>,
    /// The bytes since the last checkpoint, and the last known size of the encoded state.
    pub(crate) length: usize,
    pub(crate) state_size: usize,
}

impl Journal {
    pub(crate) fn new(defers: bool) -> Journal {
        Journal { defers, ..Journal::default() }
    }

    /// Makes the next [`seal`](Journal::seal) emit all steps until then.
    pub(crate) fn require(&mut self) {
        self.is_required = true;
    }

    /// Whether steps are held back until something requires them.
    pub(crate) fn has_deferred_steps(&self) -> bool {
        self.complete > 0 && !self.has_due_steps()
    }

    #[inline]
    pub(crate) fn is_syncing(&self) -> bool {
        !self.unconfirmed.is_empty()
    }

    #[inline]
    fn has_due_steps(&self) -> bool {
        self.complete > 0
            && (self.is_required || !self.defers || self.complete >= MAX_DEFERRED_BYTES)
    }

    /// Sets the barrier behind all entries on which the queued frames depend. Returns false if one
    /// of these entries is still to be emitted.
    #[inline]
    pub(crate) fn set_barrier(&mut self) -> bool {
        self.barrier = self.emitted;
        self.checkpoint.is_none() && !self.has_due_steps()
    }

    /// Whether the entries before the barrier are durable.
    #[inline]
    pub(crate) fn has_passed_barrier(&self) -> bool {
        self.unconfirmed.first().is_none_or(|oldest| oldest.serial > self.barrier)
            || injected(Bug::BarrierIgnored)
    }

    #[inline]
    pub(crate) fn is_durable(&self) -> bool {
        self.complete == 0 && self.checkpoint.is_none() && self.unconfirmed.is_empty()
    }

    /// Begins a step. It counts once [`complete`](Journal::complete) is called.
    pub(crate) fn step(&mut self, round: u64, kind: u8) -> &mut Vec<u8> {
        self.entry.truncate(self.complete);
        if self.entry.is_empty() {
            self.entry.extend(MAGIC);
            self.generation.encode(&mut self.entry);
            self.first_round = round;
        }
        self.entry.push(kind);
        &mut self.entry
    }

    /// The step that was begun and not completed.
    pub(crate) fn open_step(&mut self) -> Option<&mut Vec<u8>> {
        (self.entry.len() > self.complete).then_some(&mut self.entry)
    }

    /// Completes the step of `round`, or adds a quiet round if none was begun.
    pub(crate) fn complete(&mut self, round: u64) {
        if self.open_step().is_some() {
            self.quiet = None;
        } else if !self.extend_quiet() {
            1_u32.encode(self.step(round, QUIET));
            self.quiet = Some(self.entry.len() - size_of::<u32>());
        }
        self.length += self.entry.len() - self.complete;
        self.complete = self.entry.len();
    }

    fn extend_quiet(&mut self) -> bool {
        let Some(count) = self.quiet.and_then(|at| self.entry[at..].first_chunk_mut()) else {
            return false;
        };
        u32::from_le_bytes(*count).checked_add(1).is_some_and(|more| {
            *count = more.to_le_bytes();
            true
        })
    }

    /// Whether the journal is so long that the state is worth encoding. The intervals grow with the
    /// state, so the cost per round does not.
    #[inline]
    pub(crate) fn is_long(&self) -> bool {
        self.generation == 0
            || self.length >= SHORTEST_JOURNAL.max(self.state_size.saturating_mul(JOURNAL_GROWTH))
    }

    /// Replaces the journal by the checkpoint that `write` encodes, unless that saves little, as
    /// for a state that holds a whole log.
    pub(crate) fn checkpoint(&mut self, round: u64, write: impl FnOnce(&mut Vec<u8>)) {
        let mut bytes = MAGIC.to_vec();
        (self.generation + 1).encode(&mut bytes);
        write(&mut bytes);
        self.state_size = bytes.len();
        if self.generation == 0 || bytes.len() <= (self.length / 2).min(i32::MAX as usize) {
            let unconfirmed = std::mem::take(&mut self.unconfirmed);
            let (generation, state_size) = (self.generation + 1, self.state_size);
            *self = Journal {
                defers: self.defers,
                is_required: self.is_required,
                emitted: self.emitted,
                barrier: self.barrier,
                generation,
                state_size,
                unconfirmed,
                checkpoint: Some((round, bytes)),
                ..Journal::default()
            };
        }
    }

    /// The next entry to write.
    pub(crate) fn seal(&mut self) -> Option<(InstanceId, Output)> {
        let (key, (round, bytes)) = match self.checkpoint.take() {
            Some(checkpoint) => (0, checkpoint),
            None => {
                let is_due = self.has_due_steps();
                self.is_required = false;
                if !is_due {
                    return None;
                }

                self.entry.truncate(std::mem::take(&mut self.complete));
                self.quiet = None;
                self.last_key += 1;
                // The next entry is probably as long, and would be copied each time that it grows.
                let next = Vec::with_capacity(self.entry.len().min(MAX_RESERVED_BYTES));
                (self.last_key, (self.first_round, std::mem::replace(&mut self.entry, next)))
            }
        };
        self.emitted += 1;
        self.unconfirmed.push(Unconfirmed {
            serial: self.emitted,
            key,
            round,
            length: bytes.len(),
        });
        Some((key, Output::Persist { round, bytes }))
    }

    /// Returns the length of that entry, if it was waiting.
    pub(crate) fn confirm(&mut self, key: InstanceId, round: u64) -> Option<usize> {
        let position =
            self.unconfirmed.iter().position(|entry| (entry.key, entry.round) == (key, round))?;
        Some(self.unconfirmed.remove(position).length)
    }
}

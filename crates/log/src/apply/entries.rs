//! The last applied commands, which subscribers read in their own threads.

use super::executor::Execution;
use crate::injected_bug::{Bug, injected};
use crate::platform::environment::lock;
use crate::request::error::{Error, SubscriptionError};
use crate::request::pending::Pending;
use crate::request::waiters::Waiters;
use crate::state::command::HEAD;
use crate::state::group::MIN_BYTES_PER_COMMAND;
use crate::strings::Strings;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// An index is `slot │ position in the slot`, and the position has this many bits. Positions count
/// from 1.
const POSITION_BITS: u32 = 12;
const _: () = assert!(HEAD >= MIN_BYTES_PER_COMMAND);
const _: () = assert!(crate::replica::MOST / MIN_BYTES_PER_COMMAND < 1 << POSITION_BITS);
/// The memory that an entry takes besides its command.
const ENTRY_BYTES: usize = 80;
/// A replica that has caught up since its start refuses a position that is more slots ahead of it.
/// The positions of another [history](crate::cluster::Fork) are about a million times as far away.
const MAX_LEAD_SLOTS: u64 = 1 << 22;

/// Greater than the indices of earlier slots, and less than those of this one.
pub(crate) fn first_index(slot: u64) -> u64 {
    slot.saturating_mul(1 << POSITION_BITS)
}

/// What a subscriber finds after its position.
pub(crate) enum Next {
    Entry(Execution, Vec<u8>),
    /// Completes when there may be one.
    Later(Pending<()>),
}

pub(crate) struct Entries {
    /// In bytes; 0: none are kept.
    capacity: usize,
    /// No command of a later slot has been applied.
    slot: AtomicU64,
    buffer: Mutex<Buffer>,
}

#[derive(Default)]
struct Buffer {
    entries: Strings<Execution>,
    /// It has all entries after this index.
    floor: u64,
    /// Later entries wait for the verdict on a command that has panicked.
    released: u64,
    /// A read has been answered since the start. Until then the log may hold a verdict against a
    /// command that an earlier program has panicked at, and that this one has executed.
    is_current: bool,
    waiting: Waiters,
    ended: Option<Error>,
}

impl Buffer {
    fn wake(&mut self) {
        self.waiting.wake(Ok(()));
    }
}

impl Entries {
    pub(crate) fn new(capacity: usize) -> Entries {
        Entries { capacity, slot: AtomicU64::new(0), buffer: Mutex::default() }
    }

    #[inline]
    pub(crate) fn are_kept(&self) -> bool {
        self.capacity > 0
    }

    #[inline]
    pub(crate) fn enter_slot(&self, slot: u64) {
        self.slot.store(slot, Ordering::Relaxed);
    }

    /// How many slots an index is ahead of this replica.
    fn lead(&self, index: u64) -> u64 {
        if injected(Bug::PositionUnchecked) {
            return 0;
        }
        (index >> POSITION_BITS).saturating_sub(self.slot.load(Ordering::Relaxed))
    }

    /// Whether this is the index of a command that the replica has not reached. An index between
    /// two slots may follow a change of the members, which the state machine does not see.
    pub(crate) fn lacks_command(&self, index: u64) -> bool {
        self.lead(index) > 0 && !index.is_multiple_of(1 << POSITION_BITS)
    }

    /// Appends an entry. The newest one is kept even if it exceeds the capacity.
    pub(crate) fn push(&self, execution: Execution, command: &[u8]) {
        let mut buffer = lock(&self.buffer);
        while buffer.entries.total_length()
            + command.len()
            + ENTRY_BYTES * (buffer.entries.len() + 1)
            > self.capacity
            && let Some(oldest) = buffer.entries.pop_front_if(|_| true)
        {
            buffer.floor = oldest.index;
        }
        buffer.entries.push(execution, |out| out.extend_from_slice(command));
    }

    /// Lets subscribers take the entries up to this index.
    pub(crate) fn release(&self, index: u64) {
        let mut buffer = lock(&self.buffer);
        buffer.released = buffer.released.max(index);
        buffer.wake();
    }

    pub(crate) fn wake(&self) {
        lock(&self.buffer).wake();
    }

    /// The replica has answered a read.
    pub(crate) fn confirm(&self) {
        let mut buffer = lock(&self.buffer);
        buffer.is_current = true;
        buffer.wake();
    }

    /// The replica has installed a state that has the commands up to this index.
    pub(crate) fn skip_to(&self, index: u64) {
        let mut buffer = lock(&self.buffer);
        buffer.entries.clear();
        (buffer.floor, buffer.released) =
            (if injected(Bug::GapUnreported) { 0 } else { index }, index);
        buffer.wake();
    }

    /// The same for a state that replaces a cache, whose commands up to this index it shares.
    pub(crate) fn return_to(&self, index: u64) {
        let mut buffer = lock(&self.buffer);
        let mut kept = Strings::default();
        buffer.entries.drain(|command, execution| {
            if execution.index <= index {
                kept.push(execution, |out| out.extend_from_slice(command));
            }
        });
        buffer.entries = kept;
        buffer.released = buffer.released.min(index);
    }

    pub(crate) fn end(&self, why: &Error) {
        let mut buffer = lock(&self.buffer);
        buffer.ended.get_or_insert_with(|| why.clone());
        buffer.wake();
    }

    /// The first entry after this index. `is_foreign` is set before the replica passes an index
    /// that its history lacks, so it is read under the lock.
    pub(crate) fn after(
        &self,
        index: u64,
        is_foreign: &AtomicBool,
    ) -> Result<Next, SubscriptionError> {
        if !self.are_kept() {
            return Err(SubscriptionError::NotKept);
        }
        let mut buffer = lock(&self.buffer);
        let is_far_ahead = buffer.is_current && self.lead(index) > MAX_LEAD_SLOTS;
        if index < buffer.floor || is_far_ahead || is_foreign.load(Ordering::Relaxed) {
            return Err(SubscriptionError::Lagged { missed_until: buffer.floor });
        }
        let next = buffer
            .entries
            .get(buffer.entries.partition_point(|execution| execution.index <= index));
        if let Some((command, &execution)) =
            next.filter(|(_, execution)| buffer.is_current && execution.index <= buffer.released)
        {
            return Ok(Next::Entry(execution, command.to_vec()));
        }
        if let Some(why) = &buffer.ended {
            return Err(SubscriptionError::Ended(why.clone()));
        }
        Ok(Next::Later(buffer.waiting.add()))
    }
}

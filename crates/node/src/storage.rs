//! Stable storage: the log format for state that must survive a crash.
//!
//! The log consists of batches, each written and synced at once. After a crash, [`recover`] returns
//! the last durable state of each instance, or refuses the log. It never guesses.
//!
//! ```text
//! log      magic "HRLG" | version u8 | cluster u64 | fingerprint u64 | process u16 | crc32 u32 | batch ..
//! batch    magic "BTCH" | length u32 | number u64 | entry .. | crc32 u32            (crc32 over all before it)
//! entry    kind u8 | instance u64 | round u64 | length u32 | bytes
//! kind     0: state; 1: over; 8: SHA-256 and bytes of a body; 9, 10: packed state, packed over
//! ```
//!
//! A packed entry names [bodies](crate::bodies) that precede it in the same file.
//!
//! Integers are little-endian; `length` of a batch is that of its entries. Batches are numbered 0,
//! 1, 2, .. What can be wrong at the end of a log, and what that means:
//!
//! * **The last batch was not written completely.** It was never synced, so nothing that depends on
//!   it was sent: it is dropped.
//! * **One bit of the last batch has flipped.** The batch may have been synced, so it must not be
//!   dropped. The checksum distinguishes this from a torn write: if flipping one bit makes the
//!   batch valid, the process refuses to vote. The same applies if a torn batch follows.
//! * **Anything else is damaged**: a whole batch follows the damage, or a number is missing. The
//!   process refuses.
//!
//! A process cannot detect by itself that its disk has rolled the log back by whole batches.

use crate::bodies::Digest;
use crate::bodies::packed::Packed;
use crate::injected_bug::{Bug, injected};
use crate::wire::{CHECKSUM, crc32};
use heardof_core::Pid;
use heardof_core::value::take;
use std::collections::BTreeMap;
use std::fmt;

const MAGIC: [u8; 4] = *b"HRLG";
const VERSION: u8 = 1;
/// The length of the log header, in bytes.
pub const HEADER: usize = 4 + 1 + 8 + 8 + 2 + 4;
const BATCH: [u8; 4] = *b"BTCH";
/// The overhead of a batch, in bytes.
const AROUND: usize = 4 + 4 + 8 + 4;
/// The overhead of an entry, in bytes.
const ENTRY: usize = 1 + 8 + 8 + 4;

/// The kinds of entries.
const STATE: u8 = 0;
const OVER: u8 = 1;
const BODY: u8 = 8;
const PACKED_STATE: u8 = 9;
const PACKED_OVER: u8 = 10;

/// The key of the record about the process itself, if its node [checks for lost
/// state](crate::Node::check_amnesia) or is [guarded](crate::Node::guard).
pub const NODE_KEY: u64 = u64::MAX;

/// The owner of a log. A process refuses a log with another owner.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Owner {
    /// The digest of the cluster's name.
    pub cluster: u64,
    /// The fingerprint of the algorithm.
    pub fingerprint: u64,
    /// The process.
    pub process: Pid,
}

/// The stored record of an instance.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Entry {
    /// The instance is about to enter `round` with this state. The bytes are opaque to the log.
    State {
        /// The round.
        round: u64,
        /// The bytes.
        bytes: Vec<u8>,
    },
    /// The instance has retired. The bytes are needed only to answer stragglers.
    Over {
        /// The bytes.
        bytes: Vec<u8>,
    },
}

/// The bytes of an [`Entry::Over`] whose instance is in the [decisions](crate::disk::decisions) of
/// the process. Releases up to 0.1.3 cannot decode it. So they refuse the log, and do not run that
/// instance again.
pub(crate) const MOVED: &[u8] = b"moved to decisions 1";

impl Entry {
    pub(crate) fn is_moved(&self) -> bool {
        matches!(self, Entry::Over { bytes } if bytes == MOVED)
    }
}

/// The writing end of a log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Log {
    next: u64,
    batch: Vec<u8>,
}

/// The first bytes of a new log, and its writing end.
pub fn create(owner: &Owner) -> (Vec<u8>, Log) {
    let mut out = MAGIC.to_vec();
    out.push(VERSION);
    out.extend(owner.cluster.to_le_bytes());
    out.extend(owner.fingerprint.to_le_bytes());
    out.extend((owner.process.index() as u16).to_le_bytes());
    out.extend(crc32(&out).to_le_bytes());
    (out, Log { next: 0, batch: vec![] })
}

impl Log {
    /// Adds an entry to the batch.
    ///
    /// # Panics
    /// If the bytes are 4 GiB or more.
    pub fn put(&mut self, instance: u64, entry: &Entry) {
        match entry {
            Entry::State { round, bytes } => self.put_parts(instance, Some(*round), &[bytes]),
            Entry::Over { bytes } => self.put_parts(instance, None, &[bytes]),
        }
    }

    /// Like [`put`](Log::put), with the bytes in several slices: an [`Entry::State`] if there is a
    /// `round`, otherwise an [`Entry::Over`].
    ///
    /// # Panics
    /// If the bytes are 4 GiB or more.
    pub fn put_parts(&mut self, instance: u64, round: Option<u64>, parts: &[&[u8]]) {
        self.put_kind(if round.is_some() { STATE } else { OVER }, instance, round, parts);
    }

    pub(crate) fn put_body(&mut self, digest: &Digest, body: &[u8]) {
        self.put_kind(BODY, 0, None, &[digest, body]);
    }

    /// Like [`put_parts`](Log::put_parts), for bytes whose bodies were put before.
    pub(crate) fn put_packed(&mut self, instance: u64, round: Option<u64>, packed: &[u8]) {
        let kind = if round.is_some() { PACKED_STATE } else { PACKED_OVER };
        self.put_kind(kind, instance, round, &[packed]);
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn put_kind(&mut self, kind: u8, instance: u64, round: Option<u64>, parts: &[&[u8]]) {
        if self.batch.is_empty() {
            self.batch.extend(BATCH);
            self.batch.extend([0; 4]);
            self.batch.extend(self.next.to_le_bytes());
        }
        let length: usize = parts.iter().map(|part| part.len()).sum();
        self.batch.push(kind);
        self.batch.extend(instance.to_le_bytes());
        self.batch.extend(round.unwrap_or(0).to_le_bytes());
        self.batch
            .extend(u32::try_from(length).expect("a state takes less than 4 GiB").to_le_bytes());
        parts.iter().for_each(|part| self.batch.extend_from_slice(part));
    }

    /// The batch, to be appended in one write and synced before anything is sent that depends on
    /// it. `None` if there is nothing in it.
    ///
    /// # Panics
    /// If the batch takes 4 GiB or more.
    pub fn seal(&mut self) -> Option<Vec<u8>> {
        if self.batch.is_empty() {
            return None;
        }
        // The next one will be about as long.
        let next = Vec::with_capacity(self.batch.len() + CHECKSUM);
        let mut batch = std::mem::replace(&mut self.batch, next);
        let length =
            u32::try_from(batch.len() + 4 - AROUND).expect("a batch takes less than 4 GiB");
        batch[4..8].copy_from_slice(&length.to_le_bytes());
        batch.extend(crc32(&batch).to_le_bytes());
        self.next += 1;
        Some(batch)
    }
}

/// The content of a recovered log.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Recovered {
    /// The writing end.
    pub log: Log,
    /// The last entry of each instance.
    pub entries: BTreeMap<u64, Entry>,
    /// The length of the valid prefix, in bytes. The rest is a batch that was never synced:
    /// truncate it before appending. 0: the header is incomplete, and the log has to be created
    /// again.
    pub whole: usize,
}

/// Why a process must not vote.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Refusal {
    /// The file is not a log, or has another format version.
    NoLog,
    /// The log belongs to another cluster, algorithm or process.
    Foreign {
        /// What differs.
        what: &'static str,
    },
    /// Something that may have been durable cannot be read.
    Damaged {
        /// Where, in bytes from the beginning.
        at: usize,
        /// A description of the damage.
        why: &'static str,
    },
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Refusal::NoLog => f.write_str("expected a log of this version, found something else"),
            Refusal::Foreign { what } => write!(f, "a log of another {what}"),
            Refusal::Damaged { at, why } => write!(f, "damaged at byte {at}: {why}"),
        }?;
        f.write_str("; this process refuses to vote with this log")
    }
}

impl std::error::Error for Refusal {}

/// Reads a log.
///
/// # Errors
/// If the log is damaged or not that of `owner`. The process must then not take part.
pub fn recover(owner: &Owner, bytes: &[u8]) -> Result<Recovered, Refusal> {
    let (header, log) = create(owner);
    if bytes.len() < HEADER && header.starts_with(bytes) {
        return Ok(Recovered { log, entries: BTreeMap::new(), whole: 0 });
    }
    owned(owner, bytes)?;
    let mut found = Recovered { log, entries: BTreeMap::new(), whole: HEADER };
    let mut bodies = BTreeMap::new();
    while found.whole < bytes.len() {
        let rest = &bytes[found.whole..];
        match batch(rest) {
            Some((number, entries)) if number == found.log.next => {
                let length = AROUND + entries.len();
                let unread = injected(Bug::LastBatchUnread) && length == rest.len();
                apply(if unread { &[] } else { entries }, &mut bodies, &mut found.entries)
                    .ok_or(Refusal::Damaged { at: found.whole, why: "an entry is malformed" })?;
                found.whole += length;
                found.log.next += 1;
            }
            Some(_) => {
                return Err(Refusal::Damaged {
                    at: found.whole,
                    why: "a batch is missing before it",
                });
            }
            None if !injected(Bug::DamageIsTheEnd)
                && (1..rest.len())
                    .any(|k| rest[k..].starts_with(&BATCH) && batch(&rest[k..]).is_some()) =>
            {
                return Err(Refusal::Damaged {
                    at: found.whole,
                    why: "an invalid batch is followed by a valid one",
                });
            }
            None if !injected(Bug::FlipIsTorn) && is_one_flip(rest) => {
                return Err(Refusal::Damaged {
                    at: found.whole,
                    why: "the last batch has a flipped bit, and cannot be dropped because it may \
                          have been durable",
                });
            }
            None if injected(Bug::TornBatchStays) => found.whole = bytes.len(),
            None => break,
        }
    }
    Ok(found)
}

/// Checks that the header is valid and names `owner`.
fn owned(owner: &Owner, bytes: &[u8]) -> Result<(), Refusal> {
    let (expected, _) = create(owner);
    let header =
        bytes.get(..HEADER).ok_or(Refusal::Damaged { at: 0, why: "the header is invalid" })?;
    if header[..5] != expected[..5] {
        return Err(Refusal::NoLog);
    }
    if crc32(&header[..HEADER - 4]).to_le_bytes() != header[HEADER - 4..] {
        return Err(Refusal::Damaged { at: 0, why: "the header is invalid" });
    }
    for (what, part) in [("cluster", 5..13), ("algorithm", 13..21), ("process", 21..23)] {
        if header[part.clone()] != expected[part] {
            return Err(Refusal::Foreign { what });
        }
    }
    Ok(())
}

/// The number and entries of the batch at the start of `bytes`, if it is valid.
fn batch(bytes: &[u8]) -> Option<(u64, &[u8])> {
    let length = u32::from_le_bytes(bytes.get(4..8)?.try_into().ok()?) as usize;
    let whole = bytes.get(..length.checked_add(AROUND)?)?;
    let (checked, sum) = whole.split_at(whole.len() - 4);
    let is_whole = whole.starts_with(&BATCH)
        && (crc32(checked).to_le_bytes() == sum || injected(Bug::BatchUnchecked));
    is_whole.then(|| {
        (u64::from_le_bytes(whole[8..16].try_into().expect("eight bytes")), &whole[16..16 + length])
    })
}

fn apply<'a>(
    mut entries: &'a [u8],
    bodies: &mut BTreeMap<Digest, &'a [u8]>,
    found: &mut BTreeMap<u64, Entry>,
) -> Option<()> {
    while !entries.is_empty() {
        let (kind, instance, round, bytes) = entry(&mut entries)?;
        let bytes = match kind {
            STATE | OVER => bytes.to_vec(),
            PACKED_STATE | PACKED_OVER => {
                Packed::read(bytes)?.expand(usize::MAX, |digest| bodies.get(digest).copied())?
            }
            BODY => {
                let (digest, body) = bytes.split_first_chunk()?;
                bodies.insert(*digest, body);
                continue;
            }
            _ => return None,
        };

        let is_state = matches!(kind, STATE | PACKED_STATE);
        let entry = if is_state { Entry::State { round, bytes } } else { Entry::Over { bytes } };
        found.insert(instance, entry);
    }
    Some(())
}

/// Takes the first entry: its kind, instance, round and bytes.
fn entry<'a>(entries: &mut &'a [u8]) -> Option<(u8, u64, u64, &'a [u8])> {
    let head = take(entries, ENTRY).ok()?;
    let number =
        |part: std::ops::Range<usize>| Some(u64::from_le_bytes(head[part].try_into().ok()?));
    let (instance, round) = (number(1..9)?, number(9..17)?);
    let length = u32::from_le_bytes(head[17..21].try_into().ok()?) as usize;
    Some((head[0], instance, round, take(entries, length).ok()?))
}

/// The length of the batch that begins with `head`, or `None` if `head` begins no batch. For
/// reading a long log one batch at a time.
pub fn batch_length(head: [u8; 8]) -> Option<usize> {
    let (magic, length) = head.split_at(4);
    let length = u32::from_le_bytes(length.try_into().ok()?) as usize;
    (magic == BATCH).then(|| length.checked_add(AROUND)).flatten()
}

/// A callback for each entry: its instance, its round if it is a state, and its bytes.
pub type VisitEntry<'a> = dyn FnMut(u64, Option<u64>, &[u8]) + 'a;

/// Visits the entries of a batch. Returns whether the batch is valid and has this number. Use
/// [`recover`] to diagnose a damaged log.
pub fn visit_batch(bytes: &[u8], number: u64, visit: &mut VisitEntry<'_>) -> bool {
    let Some((_, mut entries)) = batch(bytes)
        .filter(|(found, entries)| *found == number && entries.len() + AROUND == bytes.len())
    else {
        return false;
    };
    while !entries.is_empty() {
        let Some((kind @ (STATE | OVER), instance, round, bytes)) = entry(&mut entries) else {
            return false;
        };
        visit(instance, (kind == STATE).then_some(round), bytes);
    }
    true
}

/// Whether flipping one bit gives a valid batch at the start of `bytes`. A torn batch may follow
/// it.
fn is_one_flip(bytes: &[u8]) -> bool {
    let Some(length) =
        bytes.get(4..8).map(|length| u32::from_le_bytes(length.try_into().expect("four bytes")))
    else {
        return false;
    };
    let as_long = |length: u32| bytes.get(..(length as usize).checked_add(AROUND)?);
    // The flipped bit may be in the length field, so try all 32 candidates.
    let is_right = |length: u32| {
        as_long(length).is_some_and(|found| {
            let mended = [&found[..4], &length.to_le_bytes(), &found[8..]].concat();
            batch(&mended).is_some()
        })
    };
    (0..32).any(|bit| is_right(length ^ 1 << bit)) || as_long(length).is_some_and(is_flipped)
}

/// Whether one bit has flipped in a batch of the right length. The checksum is linear, so the
/// effect of a flip depends only on its distance from the end.
fn is_flipped(batch: &[u8]) -> bool {
    let (checked, sum) = batch.split_at(batch.len() - 4);
    let differs = crc32(checked) ^ u32::from_le_bytes(sum.try_into().expect("four bytes"));
    // The flipped bit may be in the checksum itself.
    if differs.count_ones() <= 1 {
        return differs.count_ones() == 1;
    }
    // From the last bit to the first: what a flip there does to the checksum.
    let mut change = 1_u32;
    let step = |change: u32| (change >> 1) ^ if change & 1 == 1 { 0xedb8_8320 } else { 0 };
    for _ in 0..8 * checked.len() {
        change = step(change);
        if change == differs {
            return true;
        }
    }
    false
}

#[cfg(test)]
mod tests;

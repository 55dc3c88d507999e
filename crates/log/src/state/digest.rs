//! Digests of states and commands. Like the encoding, they go by the names of fields and variants:
//! `{ debit: 100 }` differs from `{ credit: 100 }`, and equals `{ debit: 100, note: None }`.
//!
//! Equal hash maps and hash sets are written in different orders, and only the names of types tell
//! a set from a list. A false alarm would stop replicas, so in a state the order counts only in a
//! list that it [stores](origin), and in an answer never. In a command it counts in every list:
//! another command would silently not be executed.

mod origin;
#[cfg(test)]
mod tests;
mod walk;

pub(crate) use walk::pair;

use super::command::CommandId;
use crate::encoding::Layout;
use crate::machine::digests::Digest;
use heardof_core::value::digest_bytes;
use origin::Frame;
use serde::{Deserialize, Serialize};
use std::panic::{AssertUnwindSafe, catch_unwind};
use walk::Walk;

/// How many combinations of added fields [`had_positional`] tries, and how many bytes it may hash
/// after the first one.
const MAX_GUESSES: usize = 256;
const MAX_GUESSED_BYTES: usize = 4 << 20;

/// Replicas compare the results of [`state_digest`] only if this is equal. Release 0.1.7 has none.
pub(crate) const STATE_DIGEST_VERSION: u64 = 2;

/// The digest by which replicas compare their states in memory.
pub(crate) fn state_digest<T: Serialize>(state: &T) -> u64 {
    Frame::above(&mut |frame| Walk { frame: Some(frame), ..Walk::default() }.run(state).values)
}

/// The digest of an answer. Adds its fields to `layout`.
pub(crate) fn unordered_digest<T: Serialize + ?Sized>(
    value: &T,
    layout: Option<&mut Layout>,
) -> u64 {
    Walk { layout, ..Walk::default() }.run(value).values
}

/// What the answer of this command adds to the sum of all answers.
#[inline]
pub(crate) fn answer_digest(id: CommandId, digest: impl FnOnce() -> u64) -> u64 {
    // An answer whose serializer panics would otherwise stop all replicas.
    let digest = catch_unwind(AssertUnwindSafe(digest)).unwrap_or(0);
    digest_bytes([id.incarnation, id.number, digest].map(u64::to_le_bytes).as_flattened())
}

/// The digest of a state without the fields that were added since `known` was noted.
pub(crate) fn digest_within<T: Serialize>(state: &T, known: &Layout) -> Digest {
    let mut digest = Digest::new(Some(0), 0);
    let mut walk = Walk { layout: Some(&mut digest.fields), known: Some(known), ..Walk::default() };
    digest.value = walk.run(state).values;
    digest
}

/// A digest in which the order in a list counts.
pub(crate) fn ordered_digest<T: Serialize>(value: &T) -> u64 {
    Walk { is_ordered: true, ..Walk::default() }.run(value).values
}

/// Identifies a command with a request id. It is stored, so its computation must never change.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub(crate) struct CommandDigest {
    /// Of all that serde writes.
    pub(crate) exact: u64,
    /// Without the empty fields.
    pub(crate) values: u64,
    /// If this differs and `values` does not, different programs have written the commands.
    pub(crate) program: u64,
}

impl CommandDigest {
    /// Also returns the digest by position, which tag 1 has. `version` is that of the program.
    ///
    /// `is_buffered`: the command has an untagged, internally tagged or flattened part. There one
    /// program writes different sets of fields, so only the version identifies a program.
    pub(crate) fn new<T: Serialize>(
        command: &T,
        version: u16,
        is_buffered: bool,
    ) -> (CommandDigest, u64) {
        let hashes = Walk { is_ordered: true, ..Walk::default() }.run(command);
        let program = pair(version.into(), if is_buffered { 0 } else { hashes.declared });
        (CommandDigest { exact: hashes.exact, values: hashes.values, program }, hashes.positional)
    }

    /// Only between programs is an empty field the same as none. Within one, a field that is left
    /// out may stand for a default such as `true`.
    pub(crate) fn matches(&self, other: &CommandDigest) -> bool {
        self.exact == other.exact || self.program != other.program && self.values == other.values
    }
}

/// Whether a command of so many bytes had this digest by position in an earlier program, whose
/// structs lacked some of the empty fields at their ends.
pub(crate) fn had_positional<T: Serialize>(command: &T, bytes: usize, stored: u64) -> bool {
    let mut walk = Walk { is_ordered: true, empty_ends: Some(vec![]), ..Walk::default() };
    walk.run(command);
    let candidates = walk.empty_ends.take().unwrap_or_default();

    let count = candidates.len().min(MAX_GUESSES.ilog2() as usize);
    (1..1_usize << count).take(1 + MAX_GUESSED_BYTES / bytes.max(1)).any(|subset| {
        walk.omitted = (0..count).filter(|k| subset >> k & 1 == 1).map(|k| candidates[k]).collect();
        walk.run(command).positional == stored
    })
}

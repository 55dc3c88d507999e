//! Consecutive commands of one program in one record of the log (`group 1`). The replica handles
//! them as one command, and they share a head.
//!
//! ```text
//!   5 │ version 2 │ incarnation 8 │ first number 8 │ length 2 │ command │ length 2 │ command ..
//! ```
//!
//! A group means the same as a [record](super::command) of the kind `Last` for each command.

use super::command::{HEAD, Record, RecordKind};
use super::fault::StateFault;

/// A group has at least so many bytes for each command, which bounds the commands in a slot.
pub(crate) const MIN_BYTES_PER_COMMAND: usize = 15;
/// Larger groups would leave more of a slot unused.
const MAX_BYTES: usize = 8000;
const LENGTH: usize = size_of::<u16>();

/// The size of a group, while commands are added.
pub(crate) struct Size {
    commands: usize,
    bytes: usize,
}

impl Size {
    pub(crate) const EMPTY: Size = Size { commands: 0, bytes: HEAD };

    /// Adds a command if it fits.
    #[inline]
    pub(crate) fn admits(&mut self, command: &[u8]) -> bool {
        let larger =
            Size { commands: self.commands + 1, bytes: self.bytes + LENGTH + command.len() };
        let fits = (larger.commands * MIN_BYTES_PER_COMMAND..=MAX_BYTES).contains(&larger.bytes);
        if fits {
            *self = larger;
        }
        fits
    }
}

/// Appends as many of the commands as fit to `record`, which is the head of a group. Returns their
/// number.
#[inline]
pub(crate) fn fill<'a>(record: &mut Vec<u8>, commands: impl Iterator<Item = &'a [u8]>) -> usize {
    let mut size = Size::EMPTY;
    for command in commands.take_while(|command| size.admits(command)) {
        record.extend_from_slice(&(command.len() as u16).to_le_bytes());
        record.extend_from_slice(command);
    }
    size.commands
}

/// Takes the first command out of a group.
#[inline]
pub(crate) fn take<'a>(group: &mut Record<'a>) -> Result<Record<'a>, StateFault> {
    let split = |(length, rest): (&[u8; LENGTH], &'a [u8])| {
        rest.split_at_checked(u16::from_le_bytes(*length).into())
    };
    let Some((bytes, rest)) = group.bytes.split_first_chunk().and_then(split) else {
        return Err(StateFault::UnknownRecord);
    };

    let first = Record { kind: RecordKind::Last, bytes, ..*group };
    group.bytes = rest;
    group.number = group.number.wrapping_add(1);
    Ok(first)
}

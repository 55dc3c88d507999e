//! The encoding of commands in the log.
//!
//! ```text
//!   kind 1 │ version 2 │ incarnation 8 │ number 8 │ command, in a [format](crate::encoding)
//! ```
//!
//! A command that does not fit in a slot is split into parts, each with its own number; it is
//! executed with the last part.

use serde::{Deserialize, Serialize};
use std::fmt;

/// How many bytes a command may have when it is written down.
pub const MAX_PROPOSAL: usize = 64 << 20;

/// How many bytes stand before the command.
pub(crate) const HEAD: usize = 19;
/// How many bytes of a command one part has at most.
pub(crate) const PART: usize = crate::MAX_COMMAND - HEAD;
/// Stands for a timer step in a list of encoded commands. It is format 2 without a value.
pub(crate) const TIMER_STEP: &[u8] = &[0xC1, 2];
/// After so long a run of a program without commands is forgotten, and so is a verdict; in
/// milliseconds.
pub(crate) const FORGOTTEN: u64 = 24 * 60 * 60 * 1000;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub(crate) struct CommandId {
    /// The run of the program that has proposed it, and the number of its last part there.
    pub(crate) incarnation: u64,
    pub(crate) number: u64,
}

impl fmt::Display for CommandId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "command {} of proposer {:016x}", self.number, self.incarnation)
    }
}

/// What a record of the log is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum RecordKind {
    /// The last part of a command, or the whole.
    Last,
    /// A part after which others come.
    Part,
    /// A question about the state, which only the replica that asks understands.
    Read,
    /// A [verdict](crate::deployment::panics) on a command that has panicked.
    Verdict,
    /// Like `Last`, for a command that begins with a [tag](crate::request::request_id::Tag).
    Tagged,
    /// Several [whole commands](super::group).
    Group,
    /// A [takeover](crate::deployment::lineage).
    Takeover,
    /// A [timer step](crate::request::timer).
    Timer,
}

/// A record of the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Record<'a> {
    pub(crate) kind: RecordKind,
    /// The [version](crate::State::VERSION) of the command.
    pub(crate) version: u16,
    /// Which run of which program has proposed it.
    pub(crate) incarnation: u64,
    /// Its number in that run. Reads have their own numbers.
    pub(crate) number: u64,
    pub(crate) bytes: &'a [u8],
}

impl<'a> Record<'a> {
    /// `None`: it is of a later release, or of another state machine.
    #[inline]
    pub(crate) fn read(record: &'a [u8]) -> Option<Record<'a>> {
        let (kind, rest) = record.split_first()?;
        let (version, rest) = rest.split_first_chunk::<2>()?;
        let (incarnation, rest) = rest.split_first_chunk::<8>()?;
        let (number, bytes) = rest.split_first_chunk::<8>()?;
        let kind = match kind {
            0 => RecordKind::Last,
            1 => RecordKind::Part,
            2 => RecordKind::Read,
            3 => RecordKind::Verdict,
            4 => RecordKind::Tagged,
            5 => RecordKind::Group,
            6 => RecordKind::Takeover,
            7 => RecordKind::Timer,
            _ => return None,
        };
        let (incarnation, number) = (u64::from_le_bytes(*incarnation), u64::from_le_bytes(*number));
        Some(Record { kind, version: u16::from_le_bytes(*version), incarnation, number, bytes })
    }

    #[inline]
    pub(crate) fn is_read(record: &[u8]) -> bool {
        Record::read(record).is_some_and(|record| record.kind == RecordKind::Read)
    }

    #[inline]
    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        out.push(self.kind as u8);
        out.extend_from_slice(&self.version.to_le_bytes());
        out.extend_from_slice(&self.incarnation.to_le_bytes());
        out.extend_from_slice(&self.number.to_le_bytes());
        out.extend_from_slice(self.bytes);
    }
}

/// The leading parts of a command, and the last one. An empty command is one part.
#[inline]
pub(crate) fn parts(command: &[u8]) -> (impl Iterator<Item = &[u8]>, &[u8]) {
    let (leading, last) = command.split_at(command.len().saturating_sub(1) / PART * PART);
    (leading.chunks(PART), last)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_are_read_as_they_were_written() {
        for length in [0, 1, PART, PART + 1, 3 * PART, 3 * PART + 5] {
            let command: Vec<u8> = (0..length).map(|k| k as u8).collect();
            let mut whole = vec![];
            let mut ends = 0;
            let (leading, last) = parts(&command);
            let parts =
                leading.map(|part| (RecordKind::Part, part)).chain([(RecordKind::Last, last)]);
            for (number, (kind, bytes)) in parts.enumerate() {
                let record = Record {
                    kind,
                    version: 3,
                    incarnation: u64::MAX - 1,
                    number: number as u64,
                    bytes,
                };
                let mut written = vec![];
                record.write(&mut written);
                assert!(written.len() <= crate::MAX_COMMAND);
                assert_eq!(Record::read(&written), Some(record));
                whole.extend_from_slice(bytes);
                ends += usize::from(kind == RecordKind::Last);
            }
            assert_eq!((whole, ends), (command, 1), "{length} bytes");
        }
        assert_eq!(Record::read(&[9; 40]), None);
        assert_eq!(Record::read(&[0; 18]), None);
    }
}

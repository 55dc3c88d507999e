//! Commands that an algorithm orders as one request. For example, `Raft<Batch<Command>>` appends a
//! batch in each term. These are `batch 1`, and `batch 2` with the signature of a
//! [notary](crate::notary):
//!
//! ```text
//! batch    1 | origin u64 | first u64 | command ..
//!          2 | origin u64 | first u64 | signer u16 | signature of 64 bytes | command ..
//! command  length u32 | the command, encoded as for a log
//! ```
//!
//! `origin` is a random number of the running process, which numbers its commands from 0. A batch
//! begins at the first command that its origin has not seen in the stream. So a stream may repeat
//! commands, but has no gaps.
//!
//! `end 1` is the [seal](crate::seal): a batch without commands, whose `first` is `u64::MAX` and whose
//! `origin` is a process id.
//!
//! `version 1` announces a [version](crate::versions): a signed batch without commands, whose `first`
//! is `u64::MAX - 1` and whose `origin` is the version.

use crate::payload::{Content, opaque};
use heardof_core::value::{DecodeError, Value, take};
use heardof_core::{Datum, Pid, Sort};
use heardof_node::Signature;
use std::marker::PhantomData;
use std::sync::Arc;

const UNSIGNED: u8 = 1;
const SIGNED: u8 = 2;
const ANNOUNCEMENT: u64 = u64::MAX - 1;
/// The position of the first command in each format.
const HEADER: usize = 1 + 8 + 8;
const SIGNED_HEADER: usize = HEADER + 2 + size_of::<Signature>();

/// Commands of type `T`, as the request of a replicated log: see
/// [`Runtime::submit`](crate::Runtime::submit). A clone copies no commands.
pub struct Batch<T>(pub(crate) RawBatch, PhantomData<fn() -> T>);

opaque!(Batch);

impl<T> Batch<T> {
    pub(crate) fn of(raw: RawBatch) -> Batch<T> {
        Batch(raw, PhantomData)
    }
}

/// No commands.
impl<T> Default for Batch<T> {
    fn default() -> Batch<T> {
        Batch::of(RawBatch::new(0, 0, std::iter::empty()))
    }
}

/// A well-formed batch of any type.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub(crate) struct RawBatch {
    pub(crate) origin: u64,
    /// The numbers of its first command and of the one after its last.
    pub(crate) first: u64,
    pub(crate) end: u64,
    /// The member that it names as its signer.
    pub(crate) signer: Option<Pid>,
    bytes: Arc<Vec<u8>>,
}

impl RawBatch {
    pub(crate) fn new<'a>(
        origin: u64,
        first: u64,
        commands: impl Iterator<Item = &'a [u8]> + Clone,
    ) -> RawBatch {
        let mut bytes = Vec::with_capacity(
            HEADER
                + commands.clone().map(|command| size_of::<u32>() + command.len()).sum::<usize>(),
        );
        (UNSIGNED, origin, first).encode(&mut bytes);
        let mut end = first;
        for command in commands {
            u32::try_from(command.len())
                .expect("a command is limited far below 4 GiB")
                .encode(&mut bytes);
            bytes.extend_from_slice(command);
            end += 1;
        }
        RawBatch { origin, first, end, signer: None, bytes: Arc::new(bytes) }
    }

    /// The same commands with this signature.
    pub(crate) fn signed(&self, signer: Pid, signature: &Signature) -> RawBatch {
        let mut bytes = Vec::with_capacity(SIGNED_HEADER + self.body().len());
        (SIGNED, self.origin, self.first, signer).encode(&mut bytes);
        bytes.extend_from_slice(signature);
        bytes.extend_from_slice(self.body());
        RawBatch { signer: Some(signer), bytes: Arc::new(bytes), ..*self }
    }

    pub(crate) fn signature(&self) -> Option<&Signature> {
        self.signer.and(self.bytes[..self.start()].last_chunk())
    }

    /// The position of the first command.
    pub(crate) fn start(&self) -> usize {
        if self.signer.is_some() { SIGNED_HEADER } else { HEADER }
    }

    /// The commands with their lengths.
    pub(crate) fn body(&self) -> &[u8] {
        &self.bytes[self.start()..]
    }

    pub(crate) fn seal(by: Pid) -> RawBatch {
        RawBatch::new(by.index() as u64, u64::MAX, std::iter::empty())
    }

    pub(crate) fn is_seal(&self) -> bool {
        self.first == u64::MAX
    }

    pub(crate) fn announcement(version: u64) -> RawBatch {
        RawBatch::new(version, ANNOUNCEMENT, std::iter::empty())
    }

    pub(crate) fn announced_version(&self) -> Option<u64> {
        (self.first == ANNOUNCEMENT && self.end == self.first).then_some(self.origin)
    }

    /// The command at `position`, which then moves to the next one. `None` at the end.
    pub(crate) fn command(&self, position: &mut usize) -> Option<&[u8]> {
        let rest = &mut self.bytes.get(*position..)?;
        let command = next_command(rest).ok()?;
        *position = self.bytes.len() - rest.len();
        Some(command)
    }
}

fn next_command<'a>(rest: &mut &'a [u8]) -> Result<&'a [u8], DecodeError> {
    let length = u32::decode(rest)? as usize;
    take(rest, length)
}

impl Content for RawBatch {
    fn parse(bytes: Vec<u8>) -> Option<RawBatch> {
        let rest = &mut &bytes[..];
        let (format, origin, first) = <(u8, u64, u64)>::decode(rest).ok()?;
        let signer = match format {
            UNSIGNED => None,
            SIGNED => {
                let signer = Pid::decode(rest).ok()?;
                take(rest, size_of::<Signature>()).ok()?;
                Some(signer)
            }
            _ => return None,
        };

        let mut end = first;
        while !rest.is_empty() {
            next_command(rest).ok()?;
            end = end.checked_add(1)?;
        }
        Some(RawBatch { origin, first, end, signer, bytes: Arc::new(bytes) })
    }
    fn bytes(&self) -> &[u8] {
        &self.bytes
    }
}

//! The value that a slot of the log decides: client commands, in order, and optionally the next
//! leader.
//!
//! ```text
//!   origin 8 │ number 8 │ lead 2 │ time 8 │ record │ record │ ..
//!                                           └ command: length 4 │ session 4 │ number 4 │ bytes
//!                                           └ origin:  mark 4   │ origin 8: whose sessions the commands that follow belong to
//! ```
//!
//! **Time.** Keys and leases expire by the log's clock: the greatest time of the applied batches,
//! in milliseconds since 1970. A batch with the time 0 leaves it as it is. `replica/clock.rs` has the
//! rule by which a replica times its batches.
//!
//! Cheap to clone: rounds and the archive of the node share the bytes.

use crate::cluster::Charter;
use crate::cluster::members::Members;
use heardof_core::datum::{Datum, Sort};
use heardof_core::value::{DecodeError, Value, take};
use heardof_core::{MAX_PROCESSES, Pid};
use std::any::Any;
use std::fmt;
use std::sync::Arc;

/// The length of what comes before the records.
pub(crate) const HEADER: usize = 26;
/// Stands where a command has its length.
const ORIGIN: u32 = u32::MAX;
/// The batch names no leader.
const NOBODY: u16 = u16::MAX;
/// The batch holds text instead of commands: the new members, the charter, or a marker.
const CHANGE: u16 = u16::MAX - 1;

/// How long a command may be, in bytes: one slot has to have room for it.
pub const MAX_COMMAND: usize = 48 * 1024;

/// What a slot decides.
#[derive(Clone, PartialEq, Eq, Hash)]
pub struct Batch(Arc<[u8]>);

/// A part of a batch.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Record<'a> {
    /// The commands that follow belong to sessions of this origin.
    Origin(u64),
    /// A command of a client.
    Command {
        /// The session, among those of its origin.
        session: u32,
        /// Which command of the session it is.
        number: u32,
        /// The command, encoded for the state machine.
        bytes: &'a [u8],
    },
}

/// Appends a command as a record.
#[inline]
pub fn put_command(out: &mut Vec<u8>, session: u32, number: u32, bytes: &[u8]) {
    out.reserve(12 + bytes.len());
    let head = [bytes.len() as u32, session, number].map(u32::to_le_bytes);
    out.extend_from_slice(head.as_flattened());
    out.extend_from_slice(bytes);
}

/// How many bytes [`put_origin`] appends.
pub(crate) const ORIGIN_LENGTH: usize = 12;

/// Appends a record that names the origin of the following commands.
pub(crate) fn put_origin(out: &mut Vec<u8>, origin: u64) {
    out.extend_from_slice(&ORIGIN.to_le_bytes());
    out.extend_from_slice(&origin.to_le_bytes());
}

impl Record<'_> {
    /// How many bytes it takes.
    #[inline]
    pub(crate) fn length(&self) -> usize {
        12 + if let Record::Command { bytes, .. } = self { bytes.len() } else { 0 }
    }
    /// Appends it.
    pub(crate) fn put(&self, out: &mut Vec<u8>) {
        match self {
            Record::Origin(origin) => put_origin(out, *origin),
            Record::Command { session, number, bytes } => {
                put_command(out, *session, *number, bytes)
            }
        }
    }
}

/// An iterator over records that stops at the first malformed one.
#[derive(Clone, Debug)]
pub struct Records<'a>(pub &'a [u8]);

impl<'a> Iterator for Records<'a> {
    type Item = Record<'a>;
    #[inline]
    fn next(&mut self) -> Option<Record<'a>> {
        let (head, rest) = self.0.split_first_chunk::<12>()?;
        let word = |k: usize| u32::from_le_bytes([head[k], head[k + 1], head[k + 2], head[k + 3]]);
        if word(0) == ORIGIN {
            self.0 = rest;
            return Some(Record::Origin(u64::from(word(4)) | u64::from(word(8)) << 32));
        }
        let (bytes, rest) = rest.split_at_checked(word(0) as usize)?;
        self.0 = rest;
        Some(Record::Command { session: word(4), number: word(8), bytes })
    }
}

/// Whether these are commands and nothing else, to their end.
pub(crate) fn are_commands(bytes: &[u8]) -> bool {
    let mut records = Records(bytes);
    while let Some(Record::Command { .. }) = records.next() {}
    records.0.is_empty()
}

/// The sessions of commands.
pub(crate) fn speakers(records: &[u8]) -> Vec<u32> {
    Records(records)
        .filter_map(
            |record| {
                if let Record::Command { session, .. } = record { Some(session) } else { None }
            },
        )
        .collect()
}

/// The length of the records at the beginning that fit into `room`.
pub(crate) fn whole(records: &[u8], room: usize) -> usize {
    if records.len() <= room {
        return records.len();
    }
    let (mut rest, mut end) = (Records(records), 0);
    while rest.next().is_some() && records.len() - rest.0.len() <= room {
        end = records.len() - rest.0.len();
    }
    end
}

impl Batch {
    /// Creates a batch. The pair of `origin` and `number` must be unique; `time` is the creation
    /// time, in milliseconds since 1970; `records` is the output of [`put_command`] and
    /// [`put_origin`].
    pub fn new(origin: u64, number: u64, lead: Option<Pid>, time: u64, records: &[u8]) -> Batch {
        let mut bytes = vec![0; HEADER];
        bytes.extend_from_slice(records);
        Batch::filled(&mut bytes, origin, number, lead, time)
    }

    /// The same, from a buffer with room for the header before the records.
    pub(crate) fn filled(
        bytes: &mut [u8],
        origin: u64,
        number: u64,
        lead: Option<Pid>,
        time: u64,
    ) -> Batch {
        bytes[..8].copy_from_slice(&origin.to_le_bytes());
        bytes[8..16].copy_from_slice(&number.to_le_bytes());
        bytes[16..18].copy_from_slice(&lead.map_or(NOBODY, |p| p.index() as u16).to_le_bytes());
        bytes[18..HEADER].copy_from_slice(&time.to_le_bytes());
        Batch((&*bytes).into())
    }

    /// Creates a batch that changes the members from the next slot on.
    pub fn change(origin: u64, number: u64, members: &Members) -> Batch {
        Batch::with_text(origin, number, members)
    }

    pub(crate) fn with_text(origin: u64, number: u64, text: &impl fmt::Display) -> Batch {
        Batch::with_timed_text(origin, number, 0, text)
    }

    pub(crate) fn with_timed_text(
        origin: u64,
        number: u64,
        time: u64,
        text: &dyn fmt::Display,
    ) -> Batch {
        let header = [
            &origin.to_le_bytes()[..],
            &number.to_le_bytes(),
            &CHANGE.to_le_bytes(),
            &time.to_le_bytes(),
        ]
        .concat();
        Batch([header, text.to_string().into_bytes()].concat().into())
    }

    /// The new members, if this batch is a membership change.
    pub fn changes(&self) -> Option<Members> {
        Members::parse(self.text()?)
    }

    pub(crate) fn charter(&self) -> Option<Charter> {
        self.text()?.parse().ok()
    }

    /// Its origin and its number.
    #[inline]
    pub(crate) fn id(&self) -> (u64, u64) {
        (self.origin(), self.number())
    }

    #[inline]
    pub(crate) fn has_commands(&self) -> bool {
        self.0[16..18] != CHANGE.to_le_bytes()
    }

    /// Whether it has a command, and not only room for some.
    #[inline]
    pub(crate) fn has_records(&self) -> bool {
        self.has_commands() && self.0.len() > HEADER
    }

    pub(crate) fn text(&self) -> Option<&str> {
        if self.has_commands() { None } else { std::str::from_utf8(&self.0[HEADER..]).ok() }
    }

    pub(crate) fn to_hex(&self) -> String {
        hex::encode(&*self.0)
    }

    pub(crate) fn from_hex(text: &str) -> Option<Batch> {
        Batch::from_bytes(&hex::decode(text).ok()?).ok()
    }

    #[inline]
    fn word(&self, at: usize) -> u64 {
        let bytes = self.0[at..at + 8].try_into().expect("eight bytes");
        u64::from_le_bytes(bytes)
    }

    /// The incarnation of the replica that created the batch.
    #[inline]
    pub fn origin(&self) -> u64 {
        self.word(0)
    }

    /// The number of the batch among those of its origin.
    #[inline]
    pub fn number(&self) -> u64 {
        self.word(8)
    }

    /// The origin and the number in the [bytes](Batch::bytes) of a batch.
    pub(crate) fn id_in(bytes: &[u8]) -> (u64, u64) {
        let (words, _) = bytes.as_chunks();
        (u64::from_le_bytes(words[0]), u64::from_le_bytes(words[1]))
    }

    /// The creation time by its origin's clock, in milliseconds since 1970.
    pub fn time(&self) -> u64 {
        self.word(18)
    }

    /// The replica that this batch elects. It starts to lead one window of slots later.
    pub fn lead(&self) -> Option<Pid> {
        let lead = u16::from_le_bytes([self.0[16], self.0[17]]);
        (lead < CHANGE).then(|| Pid::new(lead.into()))
    }

    /// Its commands.
    pub fn records(&self) -> Records<'_> {
        Records(if self.has_commands() { &self.0[HEADER..] } else { &[] })
    }

    /// The encoded batch.
    #[inline]
    pub fn bytes(&self) -> &[u8] {
        &self.0
    }

    /// Decodes the output of [`bytes`](Batch::bytes).
    ///
    /// # Errors
    /// If it is too short, or names a leader that no cluster has.
    pub fn from_bytes(bytes: &[u8]) -> Result<Batch, DecodeError> {
        if bytes.len() < HEADER {
            return Err(DecodeError::Truncated { missing: HEADER - bytes.len() });
        }
        let lead = u16::from_le_bytes([bytes[16], bytes[17]]);
        if lead < CHANGE && usize::from(lead) >= MAX_PROCESSES {
            return Err(DecodeError::NotCanonical { of: "process id" });
        }
        Ok(Batch(bytes.into()))
    }
}

impl fmt::Debug for Batch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "batch {} of {:x}: {} bytes, {} records",
            self.number(),
            self.origin(),
            self.0.len(),
            self.records().count()
        )?;
        self.lead().map_or(Ok(()), |p| write!(f, ", {p} is to lead"))
    }
}

impl Value for Batch {
    fn sort() -> Sort {
        Sort::Text
    }
    fn to_datum(&self) -> Datum {
        Datum::Text(self.to_hex().into())
    }
    fn from_datum(datum: &Datum) -> Option<Batch> {
        let Datum::Text(text) = datum else { return None };
        Batch::from_hex(text)
    }
    fn visit(&self, f: &mut dyn FnMut(&dyn Any)) {
        f(self);
    }
    fn encode(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(&(self.0.len() as u32).to_le_bytes());
        out.extend_from_slice(&self.0);
    }
    fn decode(input: &mut &[u8]) -> Result<Batch, DecodeError> {
        let length = u32::decode(input)?;
        Batch::from_bytes(take(input, length as usize)?)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::value::{decode_all, encoded};

    #[test]
    fn what_is_put_in_comes_out() {
        let mut records = vec![];
        put_command(&mut records, 7, 1, b"one");
        put_origin(&mut records, 0x1234_5678_9abc_def0);
        put_command(&mut records, 0, u32::MAX, b"");
        let batch = Batch::new(5, 6, Some(Pid::new(2)), 7, &records);
        let expected = [
            Record::Command { session: 7, number: 1, bytes: b"one" },
            Record::Origin(0x1234_5678_9abc_def0),
            Record::Command { session: 0, number: u32::MAX, bytes: b"" },
        ];
        for batch in [
            decode_all(&encoded(&batch)).expect("a batch"),
            Batch::from_datum(&batch.to_datum()).expect("a batch"),
        ] {
            assert_eq!(
                (batch.origin(), batch.number(), batch.lead(), batch.time()),
                (5, 6, Some(Pid::new(2)), 7)
            );
            assert_eq!(batch.records().collect::<Vec<_>>(), expected);
        }
        assert_eq!(Batch::new(5, 6, None, 0, &[]).lead(), None);
        let members = Members { epoch: 7, list: vec![] };
        let change: Batch = decode_all(&encoded(&Batch::change(5, 6, &members))).expect("a batch");
        assert_eq!(
            (change.changes(), change.lead(), change.records().count()),
            (Some(members), None, 0)
        );
        assert_eq!(Batch::new(5, 6, None, 0, &[]).changes(), None);
    }

    #[test]
    fn other_bytes_are_refused_or_cut_short() {
        assert!(Batch::from_bytes(&[0; HEADER - 1]).is_err());
        assert!(Batch::from_bytes(&[0xfe; HEADER]).is_err(), "there is no process 65 278");
        let mut records = vec![];
        put_command(&mut records, 7, 1, b"one");
        assert!(are_commands(&records));
        for cut in 0..records.len() {
            assert_eq!(Records(&records[..cut]).count(), 0, "{cut} bytes");
            assert!(cut == 0 || !are_commands(&records[..cut]), "{cut} bytes");
        }
    }
}

//! The wire format: frames of sections.
//!
//! ```text
//! frame    magic "HROF" | version u8 | cluster u64 | fingerprint u64 | sender u16 | section .. or hello | crc32 u32
//! section  kind u8 | count u16 | length u16 | instance u64 | round u64 | payload
//! hello    nothing, or 255 u8 | greeting
//! ```
//!
//! Integers are little-endian. `cluster` is the digest of the cluster's name. A frame carries
//! sections of many instances. A frame without sections is a hello; its optional greeting describes
//! the sender, for the error message of a peer that refuses it. A section stands for `count`
//! consecutive instances that send the same in the same round, which is common for
//! acknowledgements. The checksum (CRC-32 as in Ethernet, over everything before it) detects
//! damage, not forgery. Every length is checked before it is used, the counts of a frame have a
//! limit, and [`decode`] never panics.

use crate::injected_bug::{Bug, injected};
use crate::limits::{MAX_FRAME, MAX_MESSAGES_PER_FRAME};
use heardof_core::value::{DecodeError, Value, take};
use heardof_core::{MAX_PROCESSES, Pid};
use std::fmt;

/// The first bytes of a frame.
pub const MAGIC: [u8; 4] = *b"HROF";
/// The version of the format.
pub const VERSION: u8 = 3;
/// The length of the frame header, in bytes.
pub const HEADER: usize = 4 + 1 + 8 + 8 + 2;
/// The length of the checksum, in bytes.
pub const CHECKSUM: usize = 4;
/// The byte that marks a greeting, in the position of a section's kind.
const GREETING: u8 = u8::MAX;
/// The length of a section header, in bytes.
pub const SECTION_HEADER: usize = 1 + 2 + 2 + 8 + 8;

/// The sender of a frame, with its cluster and algorithm.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Header {
    /// The digest of the cluster's name.
    pub cluster: u64,
    /// The fingerprint of the algorithm.
    pub fingerprint: u64,
    /// The sender.
    pub sender: Pid,
}

/// What a section is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum SectionKind {
    /// A message of a round. Payload: the encoded message.
    Message,
    /// The sender is blocked in a round and has not heard the receiver there. No payload.
    Pull,
    /// The sender asks whether the receiver knows the decision, for example after a round that
    /// ended at its deadline. No payload.
    Ask,
    /// The sender is helping or retired. Payload: one byte of flags, even if it wants a reply; then
    /// an encoded state whose output fields are the decision.
    Decision,
    /// The answer to a hello, from a process that has already started. It belongs to no instance.
    /// No payload.
    Here,
}

impl SectionKind {
    const ALL: [SectionKind; 5] = [
        SectionKind::Message,
        SectionKind::Pull,
        SectionKind::Ask,
        SectionKind::Decision,
        SectionKind::Here,
    ];

    fn number(self) -> u8 {
        self as u8
    }

    #[inline]
    fn of(number: u8) -> Option<SectionKind> {
        match number {
            0 => Some(SectionKind::Message),
            1 => Some(SectionKind::Pull),
            2 => Some(SectionKind::Ask),
            3 => Some(SectionKind::Decision),
            4 => Some(SectionKind::Here),
            _ => None,
        }
    }
}

/// A part of a frame.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Section<'a> {
    /// What it is.
    pub kind: SectionKind,
    /// The first instance it belongs to.
    pub instance: u64,
    /// To how many consecutive instances it belongs, at least 1.
    pub count: u16,
    /// The round it belongs to.
    pub round: u64,
    /// Its content.
    pub payload: &'a [u8],
}

/// A decoded frame.
#[derive(Clone, Debug)]
pub struct Frame<'a> {
    /// The header.
    pub header: Header,
    /// The sections.
    pub sections: Sections<'a>,
    /// The sender's description of itself in a hello; empty in other frames.
    pub greeting: &'a [u8],
}

/// The sections of a frame, in order; they have been checked.
#[derive(Clone, Debug)]
pub struct Sections<'a>(&'a [u8]);

impl<'a> Iterator for Sections<'a> {
    type Item = Section<'a>;
    #[inline]
    fn next(&mut self) -> Option<Section<'a>> {
        section(&mut self.0).ok()
    }
}

impl<'a> Sections<'a> {
    /// Those that [`put_section`] has written.
    pub(crate) fn of_checked(bytes: &'a [u8]) -> Sections<'a> {
        Sections(bytes)
    }

    /// All sections but the last, and the last.
    pub(crate) fn split_last(&self) -> Option<(Sections<'a>, Section<'a>)> {
        let last = self.clone().last()?;
        Some((Sections(&self.0[..self.0.len() - SECTION_HEADER - last.payload.len()]), last))
    }

    /// Whether the first section is of this kind.
    #[inline]
    pub(crate) fn begin_with(&self, kind: SectionKind) -> bool {
        self.0.first() == Some(&kind.number())
    }

    /// Whether there are no sections, so that the frame is a hello.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

/// Why bytes are not a frame.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum WireError {
    /// The length cannot be that of a frame.
    Length {
        /// How many bytes.
        found: usize,
    },
    /// The first bytes are wrong.
    Magic {
        /// What they are.
        found: [u8; 4],
    },
    /// Another version.
    Version {
        /// The version of the frame.
        found: u8,
    },
    /// The checksum does not match.
    Checksum {
        /// What it should be.
        expected: u32,
        /// What it is.
        found: u32,
    },
    /// The sender's id is out of range.
    Sender {
        /// Its number.
        found: u16,
    },
    /// There is no such kind of section.
    Kind {
        /// Its number.
        found: u8,
    },
    /// A section is longer than the frame.
    Section {
        /// How many bytes are missing.
        missing: usize,
    },
    /// A section's count is 0, overflows the instance numbers, or exceeds the limit for a frame.
    Count {
        /// The count of the section.
        found: u16,
    },
}

impl fmt::Display for WireError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            WireError::Length { found } => write!(
                f,
                "expected a frame of {} to {MAX_FRAME} bytes, found {found}",
                HEADER + CHECKSUM
            ),
            WireError::Magic { found } => {
                write!(f, "expected the bytes {MAGIC:?} first, found {found:?}")
            }
            WireError::Version { found } => write!(f, "expected version {VERSION}, found {found}"),
            WireError::Checksum { expected, found } => {
                write!(f, "expected checksum {expected:08x}, found {found:08x}")
            }
            WireError::Sender { found } => {
                write!(f, "expected a sender below {MAX_PROCESSES}, found {found}")
            }
            WireError::Kind { found } => write!(
                f,
                "expected a kind of section below {}, found {found}",
                SectionKind::ALL.len()
            ),
            WireError::Count { found } => {
                write!(
                    f,
                    "expected at most {MAX_MESSAGES_PER_FRAME} instances in a frame and 1 or more \
                     in a section, found {found}"
                )
            }
            WireError::Section { missing } => {
                write!(f, "expected a whole section, found the end {missing} bytes early")
            }
        }
    }
}

impl std::error::Error for WireError {}

/// Appends a section.
///
/// # Panics
/// If the payload is longer than a frame.
pub fn put_section(out: &mut Vec<u8>, section: &Section<'_>) {
    let length = u16::try_from(section.payload.len())
        .expect("payloads are bounded by the length of a frame");
    let at = out.len();
    out.extend_from_slice(&[0; SECTION_HEADER]);
    out.extend_from_slice(section.payload);
    set_header(out, at, section.kind, length, section.instance, section.round);
    set_count(out, at, section.count);
}

/// Writes the header, for one instance, of the section that begins at `at`.
#[inline]
pub(crate) fn set_header(
    out: &mut [u8],
    at: usize,
    kind: SectionKind,
    length: u16,
    instance: u64,
    round: u64,
) {
    let header = &mut out[at..at + SECTION_HEADER];
    header[0] = kind.number();
    header[1..3].copy_from_slice(&1u16.to_le_bytes());
    header[3..5].copy_from_slice(&length.to_le_bytes());
    header[5..13].copy_from_slice(&instance.to_le_bytes());
    header[13..21].copy_from_slice(&round.to_le_bytes());
}

/// Changes the count of the section that begins at `at`.
#[inline]
pub(crate) fn set_count(out: &mut [u8], at: usize, count: u16) {
    out[at + 1..at + 3].copy_from_slice(&count.to_le_bytes());
}

/// The encoded frame header.
pub(crate) fn prefix(header: &Header) -> Vec<u8> {
    let mut out = Vec::with_capacity(HEADER);
    put_header(&mut out, header);
    out
}

fn put_header(out: &mut Vec<u8>, header: &Header) {
    out.extend(MAGIC);
    out.push(VERSION);
    header.cluster.encode(out);
    header.fingerprint.encode(out);
    header.sender.encode(out);
}

/// Appends the checksum of `out`.
pub(crate) fn seal(out: &mut Vec<u8>) {
    let sum = crc32(out);
    out.extend_from_slice(&sum.to_le_bytes());
}

/// Adds a section to a sealed frame. The checksum continues, so the cost is that of the section.
pub(crate) fn append_section(frame: &mut Vec<u8>, section: &Section<'_>) {
    let sum = *frame.last_chunk().expect("a sealed frame ends with its checksum");
    let end = frame.len() - CHECKSUM;
    frame.truncate(end);
    put_section(frame, section);

    let mut sum = crc32fast::Hasher::new_with_initial(u32::from_le_bytes(sum));
    sum.update(&frame[end..]);
    frame.extend_from_slice(&sum.finalize().to_le_bytes());
}

/// The frame of these encoded sections.
pub fn frame(header: &Header, sections: &[u8]) -> Vec<u8> {
    let mut out = Vec::with_capacity(HEADER + sections.len() + CHECKSUM);
    write_frame(&mut out, header, sections);
    out
}

/// The same in the memory of an earlier frame.
pub(crate) fn write_frame(out: &mut Vec<u8>, header: &Header, sections: &[u8]) {
    out.clear();
    put_header(out, header);
    out.extend_from_slice(sections);
    seal(out);
}

/// A hello frame with this greeting.
pub fn hello(header: &Header, greeting: &[u8]) -> Vec<u8> {
    frame(header, &said(greeting))
}

/// The body of a hello.
pub(crate) fn said(greeting: &[u8]) -> Vec<u8> {
    if greeting.is_empty() { vec![] } else { [&[GREETING], greeting].concat() }
}

/// The version, cluster and fingerprint of a frame, without validating the rest. `None` if the
/// bytes do not begin like a frame.
pub fn names(bytes: &[u8]) -> Option<(u8, u64, u64)> {
    let (magic, rest) = bytes.split_first_chunk::<4>()?;
    let (version, mut rest) = rest.split_first()?;
    let named = (*version, u64::decode(&mut rest).ok()?, u64::decode(&mut rest).ok()?);
    (*magic == MAGIC).then_some(named)
}

/// The sections of a frame that is known to be valid: nothing is checked. For other bytes, yields
/// as many sections as can be read.
pub fn sections(frame: &[u8]) -> Sections<'_> {
    Sections(frame.get(HEADER..frame.len().saturating_sub(CHECKSUM)).unwrap_or_default())
}

/// Decodes and validates a frame.
pub fn decode(bytes: &[u8]) -> Result<Frame<'_>, WireError> {
    let length = WireError::Length { found: bytes.len() };
    if bytes.len() > MAX_FRAME {
        return Err(length);
    }
    let Some((mut rest, mut sum)) =
        bytes.len().checked_sub(CHECKSUM).and_then(|at| bytes.split_at_checked(at))
    else {
        return Err(length);
    };
    let checked = rest;
    let short = |_: DecodeError| length.clone();
    let magic = take(&mut rest, MAGIC.len()).map_err(short)?;
    if magic != MAGIC {
        return Err(WireError::Magic { found: magic.try_into().expect("four bytes were taken") });
    }
    let version = u8::decode(&mut rest).map_err(short)?;
    if version != VERSION {
        return Err(WireError::Version { found: version });
    }
    let (cluster, fingerprint) =
        (u64::decode(&mut rest).map_err(short)?, u64::decode(&mut rest).map_err(short)?);
    let sender = u16::decode(&mut rest).map_err(short)?;
    let sum = u32::decode(&mut sum).map_err(short)?;
    content(cluster, fingerprint, sender, rest, crc32(checked), sum)
}

/// The header bytes before the sender, which all frames of a cluster share, and their checksum.
/// Comparing them saves parsing and hashing them for every frame.
#[derive(Debug)]
pub(crate) struct Opening {
    header: Header,
    bytes: [u8; HEADER - 2],
    sum: crc32fast::Hasher,
}

impl Opening {
    pub(crate) fn new(header: Header) -> Opening {
        let (bytes, mut sum) =
            (*prefix(&header).first_chunk().expect("a header is longer"), crc32fast::Hasher::new());
        sum.update(&bytes);
        Opening { header, bytes, sum }
    }

    /// The same as [`decode`].
    #[inline]
    pub(crate) fn decode<'a>(&self, bytes: &'a [u8]) -> Result<Frame<'a>, WireError> {
        let ours = bytes
            .split_first_chunk()
            .filter(|(opening, _)| **opening == self.bytes && bytes.len() <= MAX_FRAME);
        let Some((checked, found)) = ours.and_then(|(_, rest)| rest.split_last_chunk::<CHECKSUM>())
        else {
            return decode(bytes);
        };
        let Some((sender, rest)) = checked.split_first_chunk::<2>() else { return decode(bytes) };
        let mut sum = self.sum.clone();
        sum.update(checked);
        let Header { cluster, fingerprint, .. } = self.header;
        content(
            cluster,
            fingerprint,
            u16::from_le_bytes(*sender),
            rest,
            sum.finalize(),
            u32::from_le_bytes(*found),
        )
    }
}

/// Decodes the body of a frame, if the checksum is as `expected`.
#[inline]
fn content(
    cluster: u64,
    fingerprint: u64,
    sender: u16,
    mut rest: &[u8],
    expected: u32,
    found: u32,
) -> Result<Frame<'_>, WireError> {
    if expected != found && !injected(Bug::FrameUnchecked) {
        return Err(WireError::Checksum { expected, found });
    }
    if usize::from(sender) >= MAX_PROCESSES {
        return Err(WireError::Sender { found: sender });
    }
    let header = Header { cluster, fingerprint, sender: Pid::new(sender.into()) };
    if let Some((&GREETING, greeting)) = rest.split_first() {
        return Ok(Frame { header, sections: Sections(&[]), greeting });
    }
    let (sections, mut messages) = (Sections(rest), 0);
    while !rest.is_empty() {
        let Section { count, instance, .. } = section(&mut rest)?;
        messages += usize::from(count);
        if count == 0
            || messages > MAX_MESSAGES_PER_FRAME
            || instance.checked_add(u64::from(count) - 1).is_none()
        {
            return Err(WireError::Count { found: count });
        }
    }
    Ok(Frame { header, sections, greeting: &[] })
}

#[cfg_attr(not(debug_assertions), inline(always))]
fn section<'a>(rest: &mut &'a [u8]) -> Result<Section<'a>, WireError> {
    let Some((header, body)) = rest.split_first_chunk::<SECTION_HEADER>() else {
        return Err(WireError::Section { missing: SECTION_HEADER - rest.len() });
    };
    let [kind, c0, c1, l0, l1, numbers @ ..] = *header;
    let [i0, i1, i2, i3, i4, i5, i6, i7, r0, r1, r2, r3, r4, r5, r6, r7] = numbers;
    let kind = SectionKind::of(kind).ok_or(WireError::Kind { found: kind })?;
    let length = usize::from(u16::from_le_bytes([l0, l1]));
    let Some((payload, after)) = body.split_at_checked(length) else {
        return Err(WireError::Section { missing: length - body.len() });
    };
    *rest = after;
    let instance = u64::from_le_bytes([i0, i1, i2, i3, i4, i5, i6, i7]);
    let round = u64::from_le_bytes([r0, r1, r2, r3, r4, r5, r6, r7]);
    Ok(Section { kind, instance, count: u16::from_le_bytes([c0, c1]), round, payload })
}

/// CRC-32 with the polynomial of Ethernet, reflected.
pub fn crc32(bytes: &[u8]) -> u32 {
    crc32fast::hash(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn me() -> Header {
        Header { cluster: 1, fingerprint: 2, sender: Pid::new(3) }
    }

    fn two_sections() -> Vec<u8> {
        let mut sections = vec![];
        put_section(
            &mut sections,
            &Section {
                kind: SectionKind::Message,
                instance: 7,
                count: 1,
                round: 9,
                payload: b"hello",
            },
        );
        put_section(
            &mut sections,
            &Section {
                kind: SectionKind::Decision,
                instance: 8,
                count: 300,
                round: u64::MAX,
                payload: b"",
            },
        );
        sections
    }

    #[test]
    fn what_is_framed_is_taken_apart_again() {
        assert_eq!(crc32(b"123456789"), 0xcbf4_3926, "the check value of CRC-32");
        let bytes = frame(&me(), &two_sections());
        let parts = decode(&bytes).expect("a frame");
        let sections: Vec<Section<'_>> = parts.sections.collect();
        assert_eq!((parts.header, sections.len()), (me(), 2));
        assert_eq!(
            sections[0],
            Section {
                kind: SectionKind::Message,
                instance: 7,
                count: 1,
                round: 9,
                payload: b"hello"
            }
        );
        assert_eq!((sections[1].round, sections[1].count), (u64::MAX, 300));
        assert!(decode(&frame(&me(), &[])).expect("a hello").sections.is_empty());
        assert!(super::sections(&bytes).eq(decode(&bytes).expect("a frame").sections));
        assert!(
            (0..HEADER + SECTION_HEADER)
                .all(|length| super::sections(&bytes[..length]).count() == 0)
        );
    }

    #[test]
    fn a_hello_may_say_who_speaks() {
        let bytes = hello(&me(), b"p3 of demo");
        let parts = decode(&bytes).expect("a hello");
        assert!(
            parts.sections.is_empty() && parts.greeting == b"p3 of demo" && parts.header == me()
        );
        assert_eq!(hello(&me(), b""), frame(&me(), &[]));
        assert_eq!(
            (names(&bytes), names(&bytes[..HEADER - 3]), names(b"HTTP/1.1 200 OK, and so on")),
            (Some((VERSION, 1, 2)), None, None)
        );
    }

    #[test]
    fn everything_else_is_refused_by_name() {
        let good = frame(&me(), &two_sections());
        let refused = |bytes: &[u8]| decode(bytes).expect_err("refused");
        let sealed = |mut bytes: Vec<u8>| {
            let sum = crc32(&bytes);
            sum.encode(&mut bytes);
            bytes
        };
        let body = |change: &dyn Fn(&mut Vec<u8>)| {
            let mut bytes = good[..good.len() - CHECKSUM].to_vec();
            change(&mut bytes);
            sealed(bytes)
        };
        assert_eq!(refused(&[]), WireError::Length { found: 0 });
        assert_eq!(refused(&vec![0; MAX_FRAME + 1]), WireError::Length { found: MAX_FRAME + 1 });
        assert_eq!(refused(&good[..HEADER]), WireError::Length { found: HEADER });
        assert_eq!(refused(&body(&|b| b[0] = b'X')), WireError::Magic { found: *b"XROF" });
        assert_eq!(refused(&body(&|b| b[4] = 1)), WireError::Version { found: 1 });
        assert_eq!(refused(&body(&|b| b[HEADER - 1] = 9)), WireError::Sender { found: 9 << 8 | 3 });
        assert_eq!(refused(&body(&|b| b[HEADER] = 5)), WireError::Kind { found: 5 });
        assert_eq!(
            refused(&body(&|b| b[HEADER + 3] = 255)),
            WireError::Section { missing: 255 - 5 - SECTION_HEADER }
        );
        assert_eq!(
            refused(&body(&|b| b.push(0))),
            WireError::Section { missing: SECTION_HEADER - 1 }
        );
    }

    #[test]
    fn counts_are_believed_within_limits_only() {
        let of = |sections: &[(u64, u16)]| {
            let mut out = vec![];
            for (instance, count) in sections {
                put_section(
                    &mut out,
                    &Section {
                        kind: SectionKind::Message,
                        instance: *instance,
                        count: *count,
                        round: 0,
                        payload: b"",
                    },
                );
            }
            decode(&frame(&me(), &out)).map(|f| f.sections.map(|s| s.count).collect::<Vec<_>>())
        };
        let half = (MAX_MESSAGES_PER_FRAME / 2) as u16;
        assert_eq!(of(&[(0, half), (7, half)]), Ok(vec![half, half]));
        assert_eq!(of(&[(0, half), (7, half), (0, 1)]), Err(WireError::Count { found: 1 }));
        assert_eq!(of(&[(0, 1), (0, 0)]), Err(WireError::Count { found: 0 }));
        assert_eq!(of(&[(u64::MAX - 1, 2)]), Ok(vec![2]));
        assert_eq!(of(&[(u64::MAX - 1, 3)]), Err(WireError::Count { found: 3 }));
    }

    proptest! {
        #[test]
        fn random_bytes_never_panic(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
            prop_assert!(decode(&bytes).is_err());
            prop_assert!(decode(&frame(&me(), &bytes)).is_ok_and(|f| f.sections.count() <= bytes.len() / SECTION_HEADER) || decode(&frame(&me(), &bytes)).is_err());
        }

        /// The fast decoder agrees with the general one on valid, damaged, truncated and foreign
        /// frames.
        #[test]
        fn an_opening_changes_nothing(at in 0usize..74, by in 0u8.., length in 0usize..75, ours: bool, sealed: bool) {
            let mut bytes = frame(&me(), &two_sections());
            bytes[at] ^= by;
            bytes.truncate(length);
            if sealed {
                seal(&mut bytes);
            }
            let opening = Opening::new(Header { cluster: if ours { 1 } else { 4 }, ..me() });
            prop_assert_eq!(format!("{:?}", opening.decode(&bytes)), format!("{:?}", decode(&bytes)));
        }

        #[test]
        fn every_changed_byte_is_noticed(at in 0usize..74, by in 1u8..) {
            let mut bytes = frame(&me(), &two_sections());
            prop_assert_eq!(bytes.len(), 74);
            bytes[at] ^= by;
            prop_assert!(decode(&bytes).is_err());
        }
    }
}

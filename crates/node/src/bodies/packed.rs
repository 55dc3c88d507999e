//! Bytes whose bodies are replaced by digests. Format `packed 1`:
//!
//! ```text
//! packed     count u8 | reference .. | rest          the rest is all but the bodies
//! reference  offset u32 | length u32 | SHA-256       the body belongs before this byte of the rest
//! ```
//!
//! For example, a vote for a block of any size takes 41 bytes more than a vote for an empty one.

use super::{Digest, MAX_REFERENCES, Reference};
use heardof_core::value::{Value, take};

/// `whole` without the bodies at these places, which are disjoint and in order.
pub(crate) fn pack(whole: &[u8], references: &[Reference]) -> Vec<u8> {
    let word = |number: usize| u32::try_from(number).expect("a value takes less than 4 GiB");
    let mut out = vec![u8::try_from(references.len()).expect("a value has few references")];

    let mut removed = 0;
    for (range, digest) in references {
        (word(range.start - removed), word(range.len())).encode(&mut out);
        out.extend_from_slice(digest);
        removed += range.len();
    }

    let mut copied = 0;
    for (range, _) in references {
        out.extend_from_slice(&whole[copied..range.start]);
        copied = range.end;
    }
    out.extend_from_slice(&whole[copied..]);
    out
}

struct Gap {
    offset: usize,
    length: usize,
    digest: Digest,
}

/// The result of [`pack`], decoded.
pub(crate) struct Packed<'a> {
    gaps: Vec<Gap>,
    rest: &'a [u8],
}

impl<'a> Packed<'a> {
    /// `None` if the bytes are malformed.
    pub(crate) fn read(mut bytes: &'a [u8]) -> Option<Packed<'a>> {
        let count = u8::decode(&mut bytes).ok()?;
        let gap = |_| {
            let (offset, length) = <(u32, u32)>::decode(&mut bytes).ok()?;
            let digest = take(&mut bytes, size_of::<Digest>()).ok()?.try_into().ok()?;
            Some(Gap { offset: offset as usize, length: length as usize, digest })
        };
        let gaps: Vec<Gap> = (0..count).map(gap).collect::<Option<_>>()?;

        let is_valid = gaps.len() <= MAX_REFERENCES
            && gaps.is_sorted_by_key(|gap| gap.offset)
            && gaps.last().is_some_and(|gap| gap.offset <= bytes.len());
        is_valid.then_some(Packed { gaps, rest: bytes })
    }

    pub(crate) fn digests(&self) -> impl Iterator<Item = &Digest> {
        self.gaps.iter().map(|gap| &gap.digest)
    }

    /// The digest and the stated length of the first body for which `has` is false.
    pub(crate) fn first_missing(&self, has: impl Fn(&Digest) -> bool) -> Option<(Digest, usize)> {
        self.gaps.iter().find(|gap| !has(&gap.digest)).map(|gap| (gap.digest, gap.length))
    }

    /// The whole bytes. `None` if a body is missing or has another length, or if they would be more
    /// than `limit`.
    pub(crate) fn expand<'b>(
        &self,
        limit: usize,
        body: impl Fn(&Digest) -> Option<&'b [u8]>,
    ) -> Option<Vec<u8>> {
        let of_gap = |gap: &Gap| body(&gap.digest).filter(|body| body.len() == gap.length);
        let bodies: Vec<&[u8]> = self.gaps.iter().map(of_gap).collect::<Option<_>>()?;
        let length = bodies.iter().try_fold(self.rest.len(), |sum, it| sum.checked_add(it.len()));

        let mut whole = Vec::with_capacity(length.filter(|length| *length <= limit)?);
        let mut copied = 0;
        for (gap, body) in self.gaps.iter().zip(bodies) {
            whole.extend_from_slice(&self.rest[copied..gap.offset]);
            whole.extend_from_slice(body);
            copied = gap.offset;
        }
        whole.extend_from_slice(&self.rest[copied..]);
        Some(whole)
    }
}

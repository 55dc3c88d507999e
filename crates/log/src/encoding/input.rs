//! The sources of the decoder: a slice, which lends its strings, and a stream. For example,
//! `Slice::new(&[7]).array()` returns `[7]`.

use super::error::{DecodeError, fail};
use super::wire;
use std::io::{self, BufRead, Read};

pub(super) type Result<T = ()> = std::result::Result<T, Box<DecodeError>>;

/// The most elements for which a collection in a stream reserves memory in advance.
const MAX_RESERVED_ELEMENTS: usize = 4096;

/// The content of a string.
pub(super) enum Content<'de, 'a> {
    Borrowed(&'de [u8]),
    Transient(&'a [u8]),
    Owned(Vec<u8>),
}

impl Content<'_, '_> {
    #[inline]
    pub(super) fn bytes(&self) -> &[u8] {
        match self {
            Content::Borrowed(bytes) => bytes,
            Content::Transient(bytes) => bytes,
            Content::Owned(bytes) => bytes,
        }
    }
}

/// A source of bytes.
pub(super) trait Input<'de> {
    fn peek(&mut self) -> Result<u8>;
    fn array<const N: usize>(&mut self) -> Result<[u8; N]>;
    /// Passes the next `length` bytes to `visit`. A damaged length does not allocate more than a
    /// multiple of the remaining input.
    fn content<T>(
        &mut self,
        length: u64,
        visit: impl FnOnce(Content<'de, '_>) -> Result<T>,
    ) -> Result<T>;
    /// Consumes a text if it is among `candidates`, shorter than 24 bytes and already in memory.
    fn short_text_among(&mut self, candidates: &[&'static str]) -> Result<Option<&'static str>>;
    /// An upper bound for size hints, in elements.
    fn max_size_hint(&self) -> usize;
}

/// Input that is in memory.
pub(super) struct Slice<'de>(&'de [u8]);

impl<'de> Slice<'de> {
    #[inline]
    pub(super) fn new(bytes: &'de [u8]) -> Self {
        Slice(bytes)
    }

    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<'de> Input<'de> for Slice<'de> {
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn peek(&mut self) -> Result<u8> {
        self.0.first().map_or_else(|| fail(DecodeError::Truncated), |&byte| Ok(byte))
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn array<const N: usize>(&mut self) -> Result<[u8; N]> {
        let Some((bytes, rest)) = self.0.split_first_chunk() else {
            return fail(DecodeError::Truncated);
        };
        self.0 = rest;
        Ok(*bytes)
    }

    #[inline]
    fn content<T>(
        &mut self,
        length: u64,
        visit: impl FnOnce(Content<'de, '_>) -> Result<T>,
    ) -> Result<T> {
        let Some(bytes) =
            usize::try_from(length).ok().and_then(|length| self.0.split_off(..length))
        else {
            return fail(DecodeError::Truncated);
        };
        visit(Content::Borrowed(bytes))
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn short_text_among(&mut self, candidates: &[&'static str]) -> Result<Option<&'static str>> {
        Ok(find_short_text(self.0, candidates).inspect(|text| self.0 = &self.0[1 + text.len()..]))
    }

    #[inline]
    fn max_size_hint(&self) -> usize {
        self.0.len()
    }
}

/// Input that arrives in pieces. No byte after the value is consumed.
pub(super) struct Stream<R>(R);

impl<R: BufRead> Stream<R> {
    pub(super) fn new(reader: R) -> Self {
        Stream(reader)
    }

    /// The next bytes, at least one.
    fn buffered(&mut self) -> Result<&[u8]> {
        self.peek()?;
        self.0.fill_buf().or_else(|error| fail(error.into()))
    }
}

impl<'de, R: BufRead> Input<'de> for Stream<R> {
    #[cfg_attr(not(debug_assertions), inline(always))]
    fn peek(&mut self) -> Result<u8> {
        loop {
            match self.0.fill_buf() {
                Ok([byte, ..]) => return Ok(*byte),
                Ok([]) => return fail(DecodeError::Truncated),
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return fail(error.into()),
            }
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    fn array<const N: usize>(&mut self) -> Result<[u8; N]> {
        let mut bytes = [0; N];
        self.0.read_exact(&mut bytes).or_else(|error| fail(error.into()))?;
        Ok(bytes)
    }

    fn content<T>(
        &mut self,
        length: u64,
        visit: impl FnOnce(Content<'de, '_>) -> Result<T>,
    ) -> Result<T> {
        // An empty string can be the end of the value, after which the reader might block.
        if length == 0 {
            return visit(Content::Transient(&[]));
        }
        let buffered = self.buffered()?;
        if let Some(bytes) = usize::try_from(length).ok().and_then(|length| buffered.get(..length))
        {
            let (count, result) = (bytes.len(), visit(Content::Transient(bytes)));
            self.0.consume(count);
            return result;
        }
        let mut bytes = Vec::new();
        self.0.by_ref().take(length).read_to_end(&mut bytes).or_else(|error| fail(error.into()))?;
        // The value may keep this allocation.
        bytes.shrink_to_fit();
        if bytes.len() as u64 == length {
            visit(Content::Owned(bytes))
        } else {
            fail(DecodeError::Truncated)
        }
    }

    fn short_text_among(&mut self, candidates: &[&'static str]) -> Result<Option<&'static str>> {
        Ok(find_short_text(self.buffered()?, candidates)
            .inspect(|text| self.0.consume(1 + text.len())))
    }

    fn max_size_hint(&self) -> usize {
        MAX_RESERVED_ELEMENTS
    }
}

#[cfg_attr(not(debug_assertions), inline(always))]
fn find_short_text(input: &[u8], candidates: &[&'static str]) -> Option<&'static str> {
    let (initial, rest) = input.split_first()?;
    let length = initial.wrapping_sub(wire::TEXT);
    let stored = rest.get(..length.into()).filter(|_| length < 24)?;
    candidates.iter().copied().find(|candidate| {
        candidate.len() == stored.len() && are_equal(candidate.as_bytes(), stored)
    })
}

/// Compares slices of the same length. For short ones, two overlapping loads are faster than a call
/// of `memcmp`.
#[cfg_attr(not(debug_assertions), inline(always))]
fn are_equal(a: &[u8], b: &[u8]) -> bool {
    #[inline]
    fn have_equal_ends<const N: usize>(a: &[u8], b: &[u8]) -> bool {
        a.first_chunk::<N>() == b.first_chunk() && a.last_chunk::<N>() == b.last_chunk()
    }
    match a.len() {
        1 => have_equal_ends::<1>(a, b),
        2..=4 => have_equal_ends::<2>(a, b),
        5..=8 => have_equal_ends::<4>(a, b),
        9..=16 => have_equal_ends::<8>(a, b),
        _ => a == b,
    }
}

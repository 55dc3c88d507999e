//! The sources of the decoder: a slice, which lends its strings, and a stream. For example,
//! `Input::slice(&[7]).array()` returns `[7]`.

use super::error::{DecodeError, fail};
use super::wire;
use std::io::{self, BufRead, BufReader, Read};

pub(crate) type Result<T = ()> = std::result::Result<T, Box<DecodeError>>;

/// The most elements for which a collection in a stream reserves memory in advance.
const MAX_RESERVED_ELEMENTS: usize = 4096;

/// The content of a string.
pub(super) enum Content<'de, 'a, T: ToOwned + ?Sized = [u8]> {
    Borrowed(&'de T),
    Transient(&'a T),
    Owned(T::Owned),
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

/// Any reader, behind a buffer that is read without indirect calls.
pub(crate) type Reader<'a> = BufReader<dyn Read + 'a>;

/// A source of bytes. One type serves both sources, so that a `Deserialize` is compiled once: for a
/// stream the slice is empty, and each method turns to the stream where the slice is too short.
pub(super) struct Input<'de> {
    slice: &'de [u8],
    stream: Stream<'de>,
}

impl<'de> Input<'de> {
    #[inline]
    pub(super) fn slice(slice: &'de [u8]) -> Self {
        Input { slice, stream: Stream { reader: None, lent: 0 } }
    }

    pub(super) fn stream(reader: &'de mut Reader<'_>) -> Self {
        Input { slice: &[], stream: Stream { reader: Some(reader), lent: 0 } }
    }

    #[inline]
    pub(super) fn is_slice_empty(&self) -> bool {
        self.slice.is_empty()
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn peek(&mut self) -> Result<u8> {
        match self.slice {
            [byte, ..] => Ok(*byte),
            [] => self.stream.peek(),
        }
    }

    /// Consumes the byte that [`peek`](Input::peek) has just returned.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn skip_peeked(&mut self) {
        match self.slice {
            [_, rest @ ..] => self.slice = rest,
            [] => self.stream.lent = 1,
        }
    }

    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn array<const N: usize>(&mut self) -> Result<[u8; N]> {
        let Some((bytes, rest)) = self.slice.split_first_chunk() else {
            return self.stream.array();
        };
        self.slice = rest;
        Ok(*bytes)
    }

    /// A big-endian number of at most 8 bytes. Unlike an array, it is returned in a register.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn number<const N: usize>(&mut self) -> Result<u64> {
        let Some((bytes, rest)) = self.slice.split_first_chunk::<N>() else {
            return self.stream.number::<N>();
        };
        self.slice = rest;
        Ok(big_endian(*bytes))
    }

    /// The next `length` bytes. A damaged length does not allocate more than a multiple of the
    /// remaining input.
    #[inline]
    pub(super) fn content(&mut self, length: u64) -> Result<Content<'de, '_>> {
        // An empty string never reaches the stream. It can be the end of the value, after which the
        // reader might block.
        match usize::try_from(length).ok().and_then(|length| self.slice.split_off(..length)) {
            Some(bytes) => Ok(Content::Borrowed(bytes)),
            None => self.stream.content(length),
        }
    }

    /// Consumes a text if it is among `candidates`, shorter than 24 bytes and already in memory.
    #[cfg_attr(not(debug_assertions), inline(always))]
    pub(super) fn short_text_among(
        &mut self,
        candidates: &[&'static str],
    ) -> Result<Option<&'static str>> {
        if self.slice.is_empty() {
            return self.stream.short_text_among(candidates);
        }
        let text = find_short_text(self.slice, candidates);
        Ok(text.inspect(|text| self.slice = &self.slice[1 + text.len()..]))
    }

    /// An upper bound for size hints, in elements.
    #[inline]
    pub(super) fn max_size_hint(&self) -> usize {
        if self.stream.reader.is_some() { MAX_RESERVED_ELEMENTS } else { self.slice.len() }
    }
}

/// Input that arrives in pieces. No byte after the value is consumed.
struct Stream<'a> {
    reader: Option<&'a mut Reader<'a>>,
    /// So many bytes in the buffer have been read. They are consumed before the next access.
    lent: usize,
}

impl Drop for Stream<'_> {
    #[inline]
    fn drop(&mut self) {
        if let Some(reader) = &mut self.reader {
            reader.consume(self.lent);
        }
    }
}

impl<'a> Stream<'a> {
    /// The reader, with at least one byte in its buffer, and `lent`, which is 0.
    #[inline]
    fn filled(&mut self) -> Result<(&mut Reader<'a>, &mut usize)> {
        let Some(reader) = &mut self.reader else { return fail(DecodeError::Truncated) };
        reader.consume(std::mem::take(&mut self.lent));
        if reader.buffer().is_empty() {
            fill(reader)?;
        }
        Ok((reader, &mut self.lent))
    }

    #[cold]
    fn peek(&mut self) -> Result<u8> {
        self.filled().map(|(reader, _)| reader.buffer()[0])
    }

    #[inline(never)]
    fn array<const N: usize>(&mut self) -> Result<[u8; N]> {
        let (reader, _) = self.filled()?;
        let mut bytes = [0; N];
        reader.read_exact(&mut bytes).or_else(|error| fail(error.into()))?;
        Ok(bytes)
    }

    #[inline(never)]
    fn number<const N: usize>(&mut self) -> Result<u64> {
        self.array::<N>().map(big_endian)
    }

    fn content(&mut self, length: u64) -> Result<Content<'static, '_>> {
        let (reader, lent) = self.filled()?;
        if length <= reader.buffer().len() as u64 {
            *lent = length as usize;
            return Ok(Content::Transient(&reader.buffer()[..*lent]));
        }

        let mut bytes = Vec::new();
        reader.take(length).read_to_end(&mut bytes).or_else(|error| fail(error.into()))?;
        // The value may keep this allocation.
        bytes.shrink_to_fit();
        if bytes.len() as u64 == length {
            Ok(Content::Owned(bytes))
        } else {
            fail(DecodeError::Truncated)
        }
    }

    fn short_text_among(&mut self, candidates: &[&'static str]) -> Result<Option<&'static str>> {
        let (reader, lent) = self.filled()?;
        Ok(find_short_text(reader.buffer(), candidates).inspect(|text| *lent = 1 + text.len()))
    }
}

#[inline]
fn big_endian<const N: usize>(bytes: [u8; N]) -> u64 {
    let mut word = [0; 8];
    word[8 - N..].copy_from_slice(&bytes);
    u64::from_be_bytes(word)
}

#[cold]
fn fill(reader: &mut Reader<'_>) -> Result {
    loop {
        match reader.fill_buf() {
            Ok([]) => return fail(DecodeError::Truncated),
            Ok(_) => return Ok(()),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return fail(error.into()),
        }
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
pub(super) fn are_equal(a: &[u8], b: &[u8]) -> bool {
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

//! Requests as bytes, and the marks that stand before them in the log: what the protocol writes and
//! the state reads.

/// A command of the log that is several requests.
pub(crate) const TOGETHER: u8 = b'T';

/// A command of the log that is nothing but its answer: errors have their place in the order of
/// answers, too.
pub(crate) const SAYS: u8 = b'!';

/// Before a command whose client speaks version 3.
pub(crate) const THREE: u8 = b'3';

/// A command of the log that asks what keys hold, in short; so does its answer begin, with eight
/// bytes behind. Logs of release 0.1.0 have it.
pub(crate) const WATCH: u8 = b'W';

/// In a command that is several requests, before them: `digest 8 │ request`. They happen only if
/// the keys still hold what they did. Logs of release 0.1.0 have it.
pub(crate) const UNCHANGED: u8 = b'U';

/// A command of the log that watches keys from now on; so does its answer begin, with eight bytes
/// behind.
pub(crate) const WATCH_KEYS: u8 = b'w';

/// In a command that is several requests, before them: `digest 8 │ request`. They happen only if
/// nothing has happened to the keys since they are watched.
pub(crate) const UNTOUCHED: u8 = b'u';

/// Before a command that depends on random numbers: `seed 8`.
pub(crate) const SEED: u8 = b'R';

/// Before a command that means something else in logs of release 0.1.0, or nothing, and before all
/// transactions since.
pub(crate) const NEW: u8 = b'N';

/// Before a command whose client has waited for something to take.
pub(crate) const AGAIN: u8 = b'A';

/// A part of a command that is longer than [`MAX_COMMAND`]; the whole answer of all but the last.
pub(crate) const PART: u8 = b'P';

/// The whole answer of a command that waits until there is something to take.
pub(crate) const WAIT: u8 = b'B';

/// How many words a request may have.
pub(crate) const MAX_WORDS: usize = 1024 * 1024;

/// How many bytes a request may have, or a transaction: a value of 64 MB, and what is around it.
pub(crate) const MAX_REQUEST: usize = 65 << 20;

/// What stands at the beginning of some bytes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Parsed<'a> {
    /// A request: its words, and how many bytes it is long.
    Request(Vec<&'a [u8]>, usize),
    /// There is more to come.
    Part,
    /// This is not the protocol.
    Wrong(&'static str),
}

/// How long a line may be that is no part of a text.
pub(crate) const MAX_LINE: usize = 64 * 1024;

/// A line without its end, and how long it is with it.
pub(crate) fn line(bytes: &[u8]) -> Option<(&[u8], usize)> {
    let end = bytes.iter().position(|byte| *byte == b'\n')?;
    Some((bytes[..end].strip_suffix(b"\r").unwrap_or(&bytes[..end]), end + 1))
}

pub(crate) fn number(digits: &[u8]) -> Option<usize> {
    std::str::from_utf8(digits).ok()?.parse().ok()
}

/// How long the text is that follows this line.
pub(crate) fn size(head: &[u8]) -> Result<usize, &'static str> {
    head.strip_prefix(b"$")
        .and_then(number)
        .filter(|size| *size <= 512 << 20)
        .ok_or("expected '$' and a length")
}

/// How many words follow this line; `None`: they are in it.
pub(crate) fn words(head: &[u8]) -> Result<Option<usize>, &'static str> {
    let Some(count) = head.strip_prefix(b"*") else { return Ok(None) };
    number(count).filter(|count| *count <= MAX_WORDS).map(Some).ok_or("invalid multibulk length")
}

/// Reads a request.
pub(crate) fn parse(bytes: &[u8]) -> Parsed<'_> {
    let part = |at: usize| {
        if bytes.len() - at > MAX_LINE {
            Parsed::Wrong("too big inline request")
        } else {
            Parsed::Part
        }
    };
    let Some((head, mut at)) = line(bytes) else { return part(0) };
    let count = match words(head) {
        Ok(Some(count)) => count,
        Ok(None) => {
            return Parsed::Request(
                head.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty()).collect(),
                at,
            );
        }
        Err(why) => return Parsed::Wrong(why),
    };
    let mut words = Vec::with_capacity(count.min(16));
    for _ in 0..count {
        let Some((head, length)) = line(&bytes[at..]) else { return part(at) };
        let size = match size(head) {
            Ok(size) => size,
            Err(why) => return Parsed::Wrong(why),
        };
        at += length;
        let Some(word) = bytes.get(at..at + size) else { return Parsed::Part };
        match bytes.get(at + size..at + size + 2) {
            None => return Parsed::Part,
            Some(b"\r\n") => {}
            Some(_) => return Parsed::Wrong("expected the end of a line"),
        }
        words.push(word);
        at += size + 2;
    }
    Parsed::Request(words, at)
}

/// Appends words as a request.
pub fn put_request(out: &mut Vec<u8>, words: &[&[u8]]) {
    out.extend_from_slice(format!("*{}\r\n", words.len()).as_bytes());
    words.iter().for_each(|word| put_bulk(out, word));
}

/// Appends bytes of any kind.
pub(crate) fn put_bulk(out: &mut Vec<u8>, bytes: &[u8]) {
    out.extend_from_slice(format!("${}\r\n", bytes.len()).as_bytes());
    out.extend_from_slice(bytes);
    out.extend_from_slice(b"\r\n");
}

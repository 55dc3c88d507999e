//! Commands that are longer than the log takes at once: they come in parts, and are executed when
//! the last one has come.
//!
//! ```text
//!   command 8 │ from 8 │ length 8 │ bytes
//! ```
//!
//! `command` is a number that no other command has, `length` that of the whole. What a replica that
//! has died leaves unfinished is forgotten.

use crate::encoding::put_request;
use std::collections::BTreeMap;
use std::sync::Arc;

/// How many bytes of unfinished commands there are at most: the one that has waited longest for its
/// next part makes room.
const MOST: usize = 1 << 30;
/// How long a command may wait for its next part, in milliseconds.
const PATIENCE: u64 = 60_000;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
struct Part {
    since: u64,
    bytes: Arc<Vec<u8>>,
}

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Parts(BTreeMap<u64, Part>);

/// A command in parts of this many bytes at most, to be executed one after the other.
pub(crate) fn part(
    number: u64,
    command: &[u8],
    from: usize,
    most: usize,
    out: &mut Vec<u8>,
) -> usize {
    let to = command.len().min(from + most);
    [number, from as u64, command.len() as u64]
        .iter()
        .for_each(|word| out.extend_from_slice(&word.to_le_bytes()));
    out.extend_from_slice(&command[from..to]);
    to
}

/// How many bytes a part has besides those of the command.
pub(crate) const HEAD: usize = 24;

/// The number of the command, the position of the part, the length of the whole, and the bytes.
fn split(part: &[u8]) -> Option<(u64, usize, usize, &[u8])> {
    let (head, bytes) = part.split_first_chunk::<HEAD>()?;
    let word =
        |k: usize| u64::from_le_bytes(*head[8 * k..].first_chunk().expect("there are three words"));
    Some((word(0), word(1) as usize, word(2) as usize, bytes))
}

impl Parts {
    pub(super) fn bytes(&self) -> usize {
        self.0.values().map(|part| part.bytes.len()).sum()
    }

    /// If this part completes a command: the bytes before it, and its own.
    pub(super) fn before_last<'a>(&self, part: &'a [u8]) -> Option<(&[u8], &'a [u8])> {
        let (number, from, length, bytes) = split(part)?;
        let before = self.0.get(&number).filter(|known| known.bytes.len() == from)?;
        (from + bytes.len() >= length).then_some((&before.bytes[..], bytes))
    }

    /// The whole command, if this was its last part.
    pub(super) fn put(&mut self, now: u64, part: &[u8]) -> Result<Option<Vec<u8>>, &'static str> {
        let Some((number, from, length, bytes)) = split(part) else {
            return Err("-ERR syntax error\r\n");
        };
        let known = self.0.entry(number).or_default();
        if known.bytes.len() != from {
            self.0.remove(&number);
            if from.saturating_add(bytes.len()) < length {
                // The last part is told.
                return Ok(None);
            }
            return Err("-ERR a part of the request was forgotten, and nothing is done: the \
                        replicas were busy for too long\r\n");
        }
        known.since = now;
        let all = Arc::make_mut(&mut known.bytes);
        all.extend_from_slice(bytes);
        if all.len() >= length {
            return Ok(self.0.remove(&number).map(|part| Arc::unwrap_or_clone(part.bytes)));
        }
        while self.bytes() > MOST {
            let oldest = self
                .0
                .iter()
                .min_by_key(|(number, part)| (part.since, **number))
                .map(|(number, _)| *number);
            oldest.map(|number| self.0.remove(&number));
        }
        Ok(None)
    }

    pub(super) fn time(&mut self, now: u64) {
        if !self.0.is_empty() {
            self.0.retain(|_, part| part.since.saturating_add(PATIENCE) > now);
        }
    }

    /// As requests that only a snapshot has.
    pub(super) fn snapshot(&self, out: &mut Vec<u8>) {
        for (number, part) in &self.0 {
            put_request(
                out,
                &[
                    b"PARTED",
                    number.to_string().as_bytes(),
                    part.since.to_string().as_bytes(),
                    &part.bytes,
                ],
            );
        }
    }

    /// What [`snapshot`](Parts::snapshot) wrote; false: it is something else.
    pub(super) fn restore(&mut self, words: &[&[u8]]) -> bool {
        let number = |word: &[u8]| std::str::from_utf8(word).ok()?.parse().ok();
        let [b"PARTED", command, since, bytes] = words else { return false };
        let (Some(command), Some(since)) = (number(command), number(since)) else { return false };
        self.0.insert(command, Part { since, bytes: bytes.to_vec().into() });
        true
    }
}

//! The identity of a command that may be sent more than once.

use crate::config::settings::DEFAULT_REQUEST_KEYS;
use crate::platform::environment::random_number;
use crate::state::digest::CommandDigest;
use std::fmt;

/// Identifies a command across retries, replicas and restarts: the name of a client, and a sequence
/// number.
///
/// A client that sends many commands keeps its name and counts up, so the log keeps at most
/// [`RequestId::WINDOW`] answers for it. An idempotency key is a client with one command:
/// `RequestId::new(key, 0)`.
#[derive(
    Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug, serde::Serialize, serde::Deserialize,
)]
#[non_exhaustive]
pub struct RequestId {
    /// The name of the client, of at most [`RequestId::MAX_CLIENT`] bytes. No other client may use
    /// it.
    pub client: String,
    /// The number of the command at that client.
    pub sequence: u64,
}

impl RequestId {
    /// The greatest length of a client's name, in bytes.
    pub const MAX_CLIENT: usize = 255;
    /// The log keeps a request until its client has completed one whose sequence number is greater
    /// by this much.
    pub const WINDOW: u64 = 64;
    /// The default of [`Builder::max_request_keys`](crate::Builder::max_request_keys).
    pub const MAX_KEPT: usize = DEFAULT_REQUEST_KEYS;

    /// The command with this number of that client.
    pub fn new(client: impl Into<String>, sequence: u64) -> RequestId {
        RequestId { client: client.into(), sequence }
    }

    /// The first command of a new client with a random name.
    pub fn random() -> RequestId {
        RequestId::new(format!("{:016x}{:016x}", random_number(), random_number()), 0)
    }

    /// The next command of the same client.
    ///
    /// # Panics
    /// After `u64::MAX`.
    #[must_use]
    pub fn next(&self) -> RequestId {
        RequestId::new(
            self.client.clone(),
            self.sequence.checked_add(1).expect("a client has fewer than 2^64 commands"),
        )
    }
}

impl fmt::Display for RequestId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "request {} of client {:?}", self.sequence, self.client)
    }
}

/// What precedes a command with an id in the log:
///
/// ```text
///   format 1 │ lifetime 8 │ digest 8 │ sequence 8 │ length 1 │ client      every tag
///   submitted 8 │ digest by names 24                                       from tag 2
///   limit on keys 8                                                        from tag 3
/// ```
///
/// Tags 1 and 2 are only read.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Tag<'a> {
    pub(crate) client: &'a str,
    pub(crate) sequence: u64,
    /// How long the id is kept, in milliseconds. It is in the log so that programs with different
    /// settings agree.
    pub(crate) lifetime: u64,
    /// Of the command, by the positions of its fields.
    pub(crate) digest: u64,
    /// `None` in tag 1.
    pub(crate) attempt: Option<Attempt>,
}

/// What tag 2 adds.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Attempt {
    /// When the caller has submitted it, by the clock of the log.
    pub(crate) submitted: u64,
    pub(crate) digest: CommandDigest,
    /// From tag 3: the proposer's limit on the names of clients. Like the lifetime, it is in the log
    /// so that replicas with different settings agree.
    pub(crate) max_keys: Option<u64>,
}

impl<'a> Tag<'a> {
    pub(crate) fn max_keys(&self) -> Option<u64> {
        self.attempt?.max_keys
    }

    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        let Some(Attempt { submitted, digest, max_keys: Some(max_keys) }) = self.attempt else {
            unreachable!("a handle gives each attempt all fields of tag 3")
        };

        out.push(3);
        out.extend_from_slice(
            [self.lifetime, self.digest, self.sequence].map(u64::to_le_bytes).as_flattened(),
        );
        out.push(self.client.len().try_into().expect("longer names are refused"));
        out.extend_from_slice(self.client.as_bytes());

        let words = [submitted, digest.exact, digest.values, digest.program, max_keys];
        out.extend_from_slice(words.map(u64::to_le_bytes).as_flattened());
    }

    /// The same id for a command that no attempt matches.
    pub(crate) fn of_another_command(&self) -> Tag<'a> {
        let attempt = self.attempt.map(|attempt| {
            let CommandDigest { exact, values, program } = attempt.digest;
            let digest = CommandDigest { exact: !exact, values: !values, program };
            Attempt { digest, ..attempt }
        });
        Tag { digest: !self.digest, attempt, ..*self }
    }

    /// The tag, and the command after it.
    pub(crate) fn read(mut bytes: &'a [u8]) -> Option<(Tag<'a>, &'a [u8])> {
        let format = *bytes.split_off_first()?;
        let [lifetime, digest, sequence] = take_words(&mut bytes)?;
        let length = usize::from(*bytes.split_off_first()?);
        let client = str::from_utf8(bytes.split_off(..length)?).ok()?;

        let attempt = match format {
            1 => None,
            2 | 3 => {
                let [submitted, exact, values, program] = take_words(&mut bytes)?;
                let digest = CommandDigest { exact, values, program };
                let max_keys =
                    if format == 3 { Some(take_words::<1>(&mut bytes)?[0]) } else { None };
                Some(Attempt { submitted, digest, max_keys })
            }
            _ => return None,
        };
        Some((Tag { client, sequence, lifetime, digest, attempt }, bytes))
    }
}

fn take_words<const N: usize>(bytes: &mut &[u8]) -> Option<[u64; N]> {
    Some(bytes.split_off(..8 * N)?.as_chunks().0.first_chunk()?.map(u64::from_le_bytes))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_tags_are_read_and_the_last_is_written() {
        let words = |words: &[u64]| Vec::from_iter(words.iter().flat_map(|it| it.to_le_bytes()));
        let digest = CommandDigest { exact: 5, values: 6, program: 7 };
        let attempt = |max_keys| Some(Attempt { submitted: 4, digest, max_keys });

        for (format, more, attempt) in [
            (1, &[][..], None),
            (2, &[4, 5, 6, 7], attempt(None)),
            (3, &[4, 5, 6, 7, 8], attempt(Some(8))),
        ] {
            let stored = [vec![format], words(&[1, 2, 3]), b"\x01c".into(), words(more)].concat();
            let tag = Tag { client: "c", lifetime: 1, digest: 2, sequence: 3, attempt };
            assert_eq!(Tag::read(&[&stored[..], b"rest"].concat()), Some((tag, &b"rest"[..])));

            if format == 3 {
                let mut written = vec![];
                tag.write(&mut written);
                assert_eq!(written, stored);
            }
        }
    }
}

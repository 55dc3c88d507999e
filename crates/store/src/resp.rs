//! The Redis protocol, versions 2 and 3: what clients say and are told.
//!
//! `*2 $3 GET $1 k`, each part on a line of its own, is a request; `GET k` on one line is the same by hand. A command of the log is a request as it
//! came, so that nothing is written twice. Answers are in the order of requests: each goes through the log, whatever it asks for.
//!
//! `MULTI`, commands, `EXEC` are one command of the log: nothing happens between its parts. After `WATCH` it does nothing if something has happened to the keys.
//!
//! What is longer than the log takes at once goes there in parts, once all of it has come: a client that dies before leaves nothing.
//!
//! Source: Redis serialization protocol specification, redis.io/docs/reference/protocol-spec.

mod figures;
mod gather;
mod speaker;

pub use speaker::Speaker;

use gather::Gathered;
use heardof_log::batch::MAX_COMMAND;
use heardof_log::server::{Protocol, ReplicaHandle, Wait, Wake, is_equal};

/// A command of the log that is several requests.
pub const TOGETHER: u8 = b'T';
/// A command of the log that is nothing but its answer: errors have their place in the order of answers, too.
pub const SAYS: u8 = b'!';
/// Before a command whose client speaks version 3.
pub const THREE: u8 = b'3';
/// A command of the log that asks what keys hold, in short; so does its answer begin, with eight bytes behind. Logs of commit 4b19c3d have it.
pub const WATCH: u8 = b'W';
/// In a command that is several requests, before them: `digest 8 │ request`. They happen only if the keys still hold what they did. Logs of commit 4b19c3d have it.
pub const UNCHANGED: u8 = b'U';
/// A command of the log that watches keys from now on; so does its answer begin, with eight bytes behind.
pub(crate) const WATCH_KEYS: u8 = b'w';
/// In a command that is several requests, before them: `digest 8 │ request`. They happen only if nothing has happened to the keys since they are watched.
pub(crate) const UNTOUCHED: u8 = b'u';
/// Before a command that depends on random numbers: `seed 8`.
pub(crate) const SEED: u8 = b'R';
/// Before a command that means something else in logs of commit 4b19c3d, or nothing, and before all transactions since.
pub(crate) const NEW: u8 = b'N';
/// Before a command whose client has waited for something to take.
pub(crate) const AGAIN: u8 = b'A';
/// A part of a command that is longer than [`MAX_COMMAND`]; the whole answer of all but the last.
pub(crate) const PART: u8 = b'P';
/// The whole answer of a command that waits until there is something to take.
pub(crate) const WAIT: u8 = b'B';

/// How many requests of a connection are taken at once: their answers may be long.
pub const MOST_AT_ONCE: usize = 1024;
/// How many words a request may have.
pub const MAX_WORDS: usize = 1024 * 1024;
/// How many bytes a request may have, or a transaction: a value of 64 MB, and what is around it.
pub const MAX_REQUEST: usize = 65 << 20;

/// The protocol, and the password that clients have to say; empty: none.
#[derive(Clone, Debug, Default)]
pub struct Resp(pub String);

/// What stands at the beginning of some bytes.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Parsed<'a> {
    /// A request: its words, and how many bytes it is long.
    Request(Vec<&'a [u8]>, usize),
    /// There is more to come.
    Part,
    /// This is not the protocol.
    Wrong(&'static str),
}

/// How long a line may be that is no part of a text.
const MAX_LINE: usize = 64 * 1024;

/// A line without its end, and how long it is with it.
fn line(bytes: &[u8]) -> Option<(&[u8], usize)> {
    let end = bytes.iter().position(|byte| *byte == b'\n')?;
    Some((bytes[..end].strip_suffix(b"\r").unwrap_or(&bytes[..end]), end + 1))
}

fn number(digits: &[u8]) -> Option<usize> {
    std::str::from_utf8(digits).ok()?.parse().ok()
}

/// How long the text is that follows this line.
fn size(head: &[u8]) -> Result<usize, &'static str> {
    head.strip_prefix(b"$").and_then(number).filter(|size| *size <= 512 << 20).ok_or("expected '$' and a length")
}

/// How many words follow this line; `None`: they are in it.
fn words(head: &[u8]) -> Result<Option<usize>, &'static str> {
    let Some(count) = head.strip_prefix(b"*") else { return Ok(None) };
    number(count).filter(|count| *count <= MAX_WORDS).map(Some).ok_or("invalid multibulk length")
}

/// Reads a request.
pub fn parse(bytes: &[u8]) -> Parsed<'_> {
    let part = |at: usize| if bytes.len() - at > MAX_LINE { Parsed::Wrong("too big inline request") } else { Parsed::Part };
    let Some((head, mut at)) = line(bytes) else { return part(0) };
    let count = match words(head) {
        Ok(Some(count)) => count,
        Ok(None) => return Parsed::Request(head.split(u8::is_ascii_whitespace).filter(|word| !word.is_empty()).collect(), at),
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
pub fn put_bulk(out: &mut Vec<u8>, bytes: &[u8]) {
    out.extend_from_slice(format!("${}\r\n", bytes.len()).as_bytes());
    out.extend_from_slice(bytes);
    out.extend_from_slice(b"\r\n");
}

/// The most of a request that has not come completely that is left where it is: more is gathered by the connection.
const LONGEST: usize = 2 * MAX_COMMAND;

impl Protocol for Resp {
    type Connection = Speaker;

    fn hear(&mut self, speaker: &mut Speaker, bytes: &[u8], replica: &mut dyn ReplicaHandle) -> Option<usize> {
        let mut at = 0;
        if let Some(gathered) = &mut speaker.gathered {
            match gathered.add(bytes) {
                Ok((used, false)) => return Some(used),
                Ok((used, true)) => {
                    let whole = speaker.gathered.take().map(Gathered::bytes).unwrap_or_default();
                    let Parsed::Request(words, _) = parse(&whole) else { return refuse(replica, "expected a request") };
                    self.request(speaker, &words, &whole, replica)?;
                    at = used;
                }
                Err(why) => return refuse(replica, why),
            }
        }
        for _ in 0..MOST_AT_ONCE.min(replica.room()) {
            if speaker.is_busy(replica) {
                break;
            }
            let (words, length) = match parse(&bytes[at..]) {
                Parsed::Request(words, length) => (words, length),
                Parsed::Part if bytes.len() - at <= LONGEST => break,
                Parsed::Part => match Gathered::begin(&bytes[at..]) {
                    Ok(gathered) => {
                        speaker.gathered = Some(gathered);
                        return Some(bytes.len());
                    }
                    Err(why) => return refuse(replica, why),
                },
                Parsed::Wrong(why) => return refuse(replica, why),
            };
            let request = &bytes[at..at + length];
            if speaker.has_to_wait(&words, replica)? {
                break;
            }
            at += length;
            self.request(speaker, &words, request, replica)?;
        }
        // Something has to be left of what is not done with, to be looked at again: an empty line says nothing.
        Some(if speaker.has_parts() { at.saturating_sub(1) } else { at })
    }

    #[inline]
    fn answer(&mut self, speaker: &mut Speaker, answer: &[u8], out: &mut Vec<u8>) {
        speaker.answer(answer, out);
    }

    fn waits<'a>(&self, speaker: &'a Speaker) -> Option<Wait<'a>> {
        speaker.waits()
    }

    fn wake(&mut self, speaker: &mut Speaker, why: Wake, replica: &mut dyn ReplicaHandle) {
        speaker.wake(why, replica);
    }
}

const WRONG_PASSWORD: &str = "-WRONGPASS invalid username-password pair or user is disabled.";
const NO_PASSWORD: &str =
    "-ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?";

impl Resp {
    /// Whether a password is the right one. Where none is set, any is, if it comes with the name of the user that everybody is.
    fn is_right(&self, user: Option<&[u8]>, said: &[u8]) -> bool {
        if self.0.is_empty() { user == Some(b"default") } else { is_equal(said, self.0.as_bytes()) }
    }

    /// Does what a request says; `None`: the connection ends.
    fn request(&self, speaker: &mut Speaker, words: &[&[u8]], request: &[u8], replica: &mut dyn ReplicaHandle) -> Option<()> {
        match words {
            [] => {}
            // A browser, or whoever looks after the machines: the line is no request of Redis.
            [_, path, version] if version.starts_with(b"HTTP/") && request.first() != Some(&b'*') => {
                replica.say(figures::page(path, &replica.figures(), &replica.health().cloned().unwrap_or_default()).as_bytes());
                return None;
            }
            [word, said @ ..] if word.eq_ignore_ascii_case(b"AUTH") && matches!(said.len(), 1 | 2) => {
                let user = if let [user, _] = said { Some(*user) } else { None };
                let is_right = said.last().is_some_and(|said| self.is_right(user, said));
                speaker.known = is_right;
                let refusal = if self.0.is_empty() && user.is_none() { NO_PASSWORD } else { WRONG_PASSWORD };
                speaker.says(replica, if is_right { "+OK" } else { refusal });
            }
            [word, options @ ..] if word.eq_ignore_ascii_case(b"HELLO") => speaker.hello(options, self, replica),
            _ if !self.0.is_empty() && !speaker.known => speaker.says(replica, "-NOAUTH Authentication required."),
            [word, ..] => speaker.request(word, words, request, replica),
        }
        Some(())
    }
}

/// The last thing that somebody is told who speaks another protocol.
fn refuse(replica: &mut dyn ReplicaHandle, why: &str) -> Option<usize> {
    replica.say(format!("-ERR Protocol error: {why}\r\n").as_bytes());
    None
}

#[cfg(test)]
mod tests;

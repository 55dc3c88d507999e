//! The Redis protocol, versions 2 and 3: what clients say and are told.
//!
//! `*2 $3 GET $1 k`, each part on a line of its own, is a request; `GET k` on one line is the same
//! by hand. A command of the log is a request as it came, so that nothing is written twice. Answers
//! are in the order of requests: each goes through the log, whatever it asks for.
//!
//! `MULTI`, commands, `EXEC` are one command of the log: nothing happens between its parts. After
//! `WATCH` it does nothing if something has happened to the keys.
//!
//! What is longer than the log takes at once goes there in parts, once all of it has come: a client
//! that dies before leaves nothing.
//!
//! Source: Redis serialization protocol specification, redis.io/docs/reference/protocol-spec.

mod figures;
mod gather;
mod speaker;

use crate::encoding::*;
use gather::Gathered;
use heardof_log::internal::is_equal;
use heardof_log::{MAX_COMMAND, Protocol, ReplicaHandle, Wait, Wake};
use speaker::Speaker;

/// How many requests of a connection are taken at once: their answers may be long.
pub(crate) const MOST_AT_ONCE: usize = 1024;

/// The protocol, and the password that clients have to say; empty: none.
#[derive(Clone, Default)]
pub struct Resp(pub String);

/// Shows only whether a password is set.
impl std::fmt::Debug for Resp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("Resp").field(&if self.0.is_empty() { "" } else { "<redacted>" }).finish()
    }
}

/// The most of a request that has not come completely that is left where it is: more is gathered by
/// the connection.
const LONGEST: usize = 2 * MAX_COMMAND;

impl Protocol for Resp {
    type Connection = Speaker;

    fn authenticates_clients(&self) -> bool {
        !self.0.is_empty()
    }

    fn hear(
        &mut self,
        speaker: &mut Speaker,
        bytes: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) -> Option<usize> {
        let mut at = 0;
        if let Some(gathered) = &mut speaker.gathered {
            match gathered.add(bytes) {
                Ok((used, false)) => return Some(used),
                Ok((used, true)) => {
                    let whole = speaker.gathered.take().map(Gathered::bytes).unwrap_or_default();
                    let Parsed::Request(words, _) = parse(&whole) else {
                        return refuse(replica, "expected a request");
                    };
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
        // Something has to be left of what is not done with, to be looked at again: an empty line
        // says nothing.
        Some(if speaker.has_parts() { at.saturating_sub(1) } else { at })
    }

    #[inline]
    fn answer(&mut self, speaker: &mut Speaker, answer: &[u8], out: &mut Vec<u8>) {
        speaker.answer(answer, out);
    }

    #[inline]
    fn is_error(&self, answer: &[u8]) -> bool {
        answer.first() == Some(&b'-')
    }

    fn is_health_check(&self, bytes: &[u8]) -> bool {
        let line = bytes.split(|byte| *byte == b'\r' || *byte == b'\n').next().unwrap_or_default();
        let words: Vec<&[u8]> = line.splitn(4, |byte| *byte == b' ').collect();
        matches!(words[..], [_, path, version] if path.starts_with(b"/") && version.starts_with(b"HTTP/"))
    }

    fn refusal(&self, why: &str) -> Vec<u8> {
        format!("-CLUSTERDOWN {why}\r\n").into()
    }

    fn waits<'a>(&self, speaker: &'a Speaker) -> Option<Wait<'a>> {
        speaker.waits()
    }

    fn wake(&mut self, speaker: &mut Speaker, why: Wake, replica: &mut dyn ReplicaHandle) {
        speaker.wake(why, replica);
    }
}

const WRONG_PASSWORD: &str = "-WRONGPASS invalid username-password pair or user is disabled.";
const NO_PASSWORD: &str = "-ERR AUTH <password> called without any password configured for the \
                           default user. Are you sure your configuration is correct?";

impl Resp {
    /// Whether a password is correct. If none is set, any password is accepted together with the
    /// default user's name.
    fn is_right(&self, user: Option<&[u8]>, said: &[u8]) -> bool {
        if self.0.is_empty() { user == Some(b"default") } else { is_equal(said, self.0.as_bytes()) }
    }

    /// Does what a request says; `None`: the connection ends.
    fn request(
        &self,
        speaker: &mut Speaker,
        words: &[&[u8]],
        request: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) -> Option<()> {
        match words {
            [] => {}
            // An HTTP request from a browser or a monitoring system, not a Redis request.
            [_, path, version]
                if version.starts_with(b"HTTP/") && request.first() != Some(&b'*') =>
            {
                replica.say(figures::page(path, replica).as_bytes());
                return None;
            }
            [word, said @ ..]
                if word.eq_ignore_ascii_case(b"AUTH") && matches!(said.len(), 1 | 2) =>
            {
                let user = if let [user, _] = said { Some(*user) } else { None };
                let is_right = said.last().is_some_and(|said| self.is_right(user, said));
                speaker.known = is_right;
                let refusal =
                    if self.0.is_empty() && user.is_none() { NO_PASSWORD } else { WRONG_PASSWORD };
                speaker.says(replica, if is_right { "+OK" } else { refusal });
            }
            [word, options @ ..] if word.eq_ignore_ascii_case(b"HELLO") => {
                speaker.hello(options, self, replica)
            }
            _ if !self.0.is_empty() && !speaker.known => {
                speaker.says(replica, "-NOAUTH Authentication required.")
            }
            [word, ..] => speaker.request(word, words, request, replica),
        }
        Some(())
    }
}

/// Sends a final error to a client that violates the protocol.
fn refuse(replica: &mut dyn ReplicaHandle, why: &str) -> Option<usize> {
    replica.say(format!("-ERR Protocol error: {why}\r\n").as_bytes());
    None
}

#[cfg(test)]
mod tests;

//! The Redis protocol, versions 2 and 3: what clients say and are told.
//!
//! `*2 $3 GET $1 k`, each part on a line of its own, is a request; `GET k` on one line is the same
//! by hand. A command of the log is a request as it came, so that nothing is written twice. Answers
//! are in the order of requests. One that needs no state is sent at once, unless it has to follow
//! others; so `AUTH` and `INFO` work without a majority.
//!
//! `MULTI`, commands, `EXEC` are one command of the log: nothing happens between its parts. After
//! `WATCH` it does nothing if something has happened to the keys.
//!
//! What is longer than the log takes at once goes there in parts, once all of it has come: a client
//! that dies before leaves nothing.
//!
//! Source: Redis serialization protocol specification, redis.io/docs/reference/protocol-spec.

mod admission;
mod figures;
mod gather;
mod speaker;

use crate::encoding::*;
use crate::store::commands::find;
use admission::Reservations;
use gather::Gathered;
use heardof_log::internal::is_equal;
use heardof_log::{Denial, MAX_COMMAND, Protocol, ReplicaHandle, Wait, Wake};
use speaker::{Speaker, Step, Turn};

/// How many requests of a connection are taken at once: their answers may be long.
pub(crate) const MOST_AT_ONCE: usize = 1024;

/// How many bytes a connection may send before it has authenticated, besides the password.
const MAX_UNAUTHENTICATED: usize = 16 << 10;

/// The protocol of one replica.
#[derive(Clone, Default)]
pub struct Resp {
    /// Empty: none.
    password: String,
    reservations: Reservations,
}

/// Shows only whether a password is set.
impl std::fmt::Debug for Resp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let password = if self.password.is_empty() { "" } else { "<redacted>" };
        f.debug_tuple("Resp").field(&password).finish()
    }
}

/// The most of a request that has not come completely that is left where it is: more is gathered by
/// the connection.
const LONGEST: usize = 2 * MAX_COMMAND;

impl Protocol for Resp {
    type Connection = Speaker;

    fn authenticates_clients(&self) -> bool {
        !self.password.is_empty()
    }

    fn hear(
        &mut self,
        speaker: &mut Speaker,
        bytes: &[u8],
        replica: &mut dyn ReplicaHandle,
    ) -> Option<usize> {
        let mut turn = speaker.begin_turn(replica.room().min(MOST_AT_ONCE));
        let mut at = 0;
        if let Some(gathered) = &mut speaker.gathered {
            match gathered.add(bytes) {
                Ok((used, false)) => return Some(used),
                Ok((used, true)) => at = used,
                Err(why) => return refuse(replica, why),
            }
            speaker.whole = speaker.gathered.take().map(Gathered::bytes);
        }
        if !speaker.is_busy(replica)
            && let Some(whole) = speaker.whole.take()
        {
            let Parsed::Request(words, length) = parse(&whole) else {
                return refuse(replica, "expected a request");
            };
            if self.step(speaker, &words, (&whole, length), &mut turn, replica)? == Step::Later {
                speaker.whole = Some(whole);
            }
        }

        for _ in 0..MOST_AT_ONCE {
            if speaker.is_busy(replica) || speaker.whole.is_some() || speaker.has_said_enough() {
                break;
            }
            let rest = &bytes[at..];
            let parsed = parse(rest);
            if !self.is_known(speaker) && self.is_too_long(speaker, &parsed, rest) {
                return refuse(replica, "too much input before authentication");
            }
            let (words, length) = match parsed {
                Parsed::Request(words, length) => (words, length),
                Parsed::Part if rest.len() <= LONGEST => break,
                Parsed::Part => match Gathered::begin(rest) {
                    Ok(gathered) => {
                        speaker.gathered = Some(gathered);
                        return Some(bytes.len());
                    }
                    Err(why) => return refuse(replica, why),
                },
                Parsed::Wrong(why) => return refuse(replica, why),
            };
            match self.step(speaker, &words, (rest, length), &mut turn, replica)? {
                Step::Done => at += length,
                Step::Later => break,
            }
        }
        // Something has to be left of what is not done with, to be looked at again: an empty line
        // says nothing.
        let is_unfinished = speaker.has_parts() || speaker.whole.is_some();
        Some(if is_unfinished { at.saturating_sub(1) } else { at })
    }

    #[inline]
    fn answer(&mut self, speaker: &mut Speaker, answer: &[u8], out: &mut Vec<u8>) {
        speaker.answer(answer, out, &mut self.reservations);
    }

    #[inline]
    fn is_error(&self, answer: &[u8]) -> bool {
        // Client libraries ask for these notifications at each connect, and expect the error.
        answer.first() == Some(&b'-') && !answer.starts_with(NO_NOTIFICATIONS.as_bytes())
    }

    fn is_health_check(&self, bytes: &[u8]) -> bool {
        let line = bytes.split(|byte| *byte == b'\r' || *byte == b'\n').next().unwrap_or_default();
        let words: Vec<&[u8]> = line.splitn(4, |byte| *byte == b' ').collect();
        matches!(words[..], [_, path, version] if path.starts_with(b"/") && version.starts_with(b"HTTP/"))
    }

    fn buffered_bytes(&self, speaker: &Speaker) -> usize {
        speaker.buffered_bytes()
    }

    fn refusal(&self, why: Denial<'_>) -> Vec<u8> {
        let code = if let Denial::Unavailable(_) = why { "CLUSTERDOWN" } else { "ERR" };
        format!("-{code} {why}\r\n").into()
    }

    fn waits<'a>(&self, speaker: &'a Speaker) -> Option<Wait<'a>> {
        speaker.waits()
    }

    fn wake(&mut self, speaker: &mut Speaker, why: Wake, replica: &mut dyn ReplicaHandle) {
        speaker.wake(why, replica);
    }
}

const NO_NOTIFICATIONS: &str = "-ERR the store sends no maintenance notifications";
const WRONG_PASSWORD: &str = "-WRONGPASS invalid username-password pair or user is disabled.";
const NO_PASSWORD: &str = "-ERR AUTH <password> called without any password configured for the \
                           default user. Are you sure your configuration is correct?";

impl Resp {
    /// Clients have to say this password, unless it is empty.
    pub fn new(password: String) -> Resp {
        Resp { password, ..Resp::default() }
    }

    #[inline]
    fn is_known(&self, speaker: &Speaker) -> bool {
        speaker.known || self.password.is_empty()
    }

    /// Whether the next request of a connection without the password exceeds what that may send.
    #[cold]
    fn is_too_long(&self, speaker: &Speaker, next: &Parsed<'_>, rest: &[u8]) -> bool {
        let length = if let Parsed::Request(_, length) = next { *length } else { rest.len() };
        speaker.unauthenticated + length > MAX_UNAUTHENTICATED + self.password.len()
    }

    /// Takes a request, unless it has to wait; `None`: the connection ends. The request is the first
    /// `length` bytes of the pipeline.
    #[inline]
    fn step(
        &mut self,
        speaker: &mut Speaker,
        words: &[&[u8]],
        (pipeline, length): (&[u8], usize),
        turn: &mut Turn,
        replica: &mut dyn ReplicaHandle,
    ) -> Option<Step> {
        let request = &pipeline[..length];
        if turn.room == 0 && !(speaker.is_answered() && needs_no_log(words, request)) {
            return Some(Step::Later);
        }
        if speaker.has_to_wait(words, replica)? {
            return Some(Step::Later);
        }

        if !self.is_known(speaker) {
            speaker.unauthenticated += length;
        } else if let Some(step) =
            speaker.check_memory(words, (pipeline, length), turn, &mut self.reservations, replica)
        {
            turn.room = turn.room.saturating_sub(1);
            return Some(step);
        }
        turn.room = turn.room.saturating_sub(1);
        self.request(speaker, words, request, replica)?;
        Some(Step::Done)
    }

    /// Whether a password is correct. If none is set, any password is accepted together with the
    /// default user's name.
    fn is_right(&self, user: Option<&[u8]>, said: &[u8]) -> bool {
        if self.password.is_empty() {
            user == Some(b"default")
        } else {
            is_equal(said, self.password.as_bytes())
        }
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
            [_, path, _] if is_http(words, request) => {
                replica.say(figures::page(path, replica).as_bytes());
                return None;
            }
            [word, said @ ..]
                if word.eq_ignore_ascii_case(b"AUTH") && matches!(said.len(), 1 | 2) =>
            {
                let user = if let [user, _] = said { Some(*user) } else { None };
                let is_right = said.last().is_some_and(|said| self.is_right(user, said));
                speaker.authenticate(is_right);
                let refusal = if self.password.is_empty() && user.is_none() {
                    NO_PASSWORD
                } else {
                    WRONG_PASSWORD
                };
                speaker.says(replica, if is_right { "+OK" } else { refusal });
            }
            [word, options @ ..] if word.eq_ignore_ascii_case(b"HELLO") => {
                speaker.hello(options, self, replica)
            }
            _ if !self.is_known(speaker) => {
                speaker.says(replica, "-NOAUTH Authentication required.")
            }
            [word, ..] => speaker.request(word, words, request, replica),
        }
        Some(())
    }
}

fn is_http(words: &[&[u8]], request: &[u8]) -> bool {
    matches!(words, [_, _, version] if version.starts_with(b"HTTP/") && !request.starts_with(b"*"))
}

/// Whether a request is answered even while the log takes no more commands.
fn needs_no_log(words: &[&[u8]], request: &[u8]) -> bool {
    let command = words.first().and_then(|name| find(name));
    is_http(words, request)
        || command.is_some_and(|it| matches!(it.name, "AUTH" | "HELLO" | "CLIENT" | "INFO"))
}

/// Sends a final error to a client that violates the protocol.
fn refuse(replica: &mut dyn ReplicaHandle, why: &str) -> Option<usize> {
    replica.say(format!("-ERR Protocol error: {why}\r\n").as_bytes());
    None
}

#[cfg(test)]
mod tests;

//! The errors of requests.

use crate::meters::Meters;
use std::fmt;

/// Why a request has no answer. Each variant says whether the command may have been executed.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Error {
    /// The replica did not start, or has ended with an error. The command was not executed, and
    /// will not be.
    #[error("the replica is not running: {0}")]
    Failed(String),
    /// The replica was closed. The command was not executed, and will not be.
    #[error("not executed: the replica was closed")]
    Closed,
    /// The command would not be read back unchanged, is longer than
    /// [`MAX_PROPOSAL`](crate::MAX_PROPOSAL), finds [`MAX_QUEUED`](crate::MAX_QUEUED) bytes
    /// waiting in a log that makes no progress,
    /// [needs a later version](crate::State::required_version), or finds a replica whose state no
    /// majority shares. It was not executed.
    /// [`is_transient`](Error::is_transient) tells the last three cases from the others.
    #[error("not executed: {0}")]
    Refused(Refusal),
    /// The command may have been executed: the replica stopped before it knew the outcome, or
    /// installed a snapshot that includes it.
    #[error("unknown whether the command was executed")]
    Unknown,
    /// [`State::apply`](crate::State::apply) panicked with this message. The state is as it was
    /// before the command, and the log records that, so that a repaired program does not execute it
    /// either.
    #[error("not executed: the state machine panicked: {0}")]
    Panicked(String),
}

/// Why a request was [refused](Error::Refused). One that is made from a text is permanent.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refusal {
    reason: Box<str>,
    is_transient: bool,
}

impl From<String> for Refusal {
    fn from(reason: String) -> Refusal {
        Refusal { reason: reason.into(), is_transient: false }
    }
}

impl From<&str> for Refusal {
    fn from(reason: &str) -> Refusal {
        reason.to_owned().into()
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let advice = if self.is_transient { "; try again later" } else { "" };
        write!(f, "{}{advice}", self.reason)
    }
}

impl Error {
    /// A refusal whose cause passes, such as a full queue.
    pub(crate) fn refused_for_now(why: impl fmt::Display) -> Error {
        Error::Refused(Refusal { reason: why.to_string().into(), is_transient: true })
    }

    /// Whether the same request may succeed later, at this replica or another one. Unless it
    /// [is not executed](Error::is_not_executed), a retry may execute a command twice;
    /// [`Log::submit_once`](crate::Log::submit_once) prevents that.
    ///
    /// After [`Failed`](Error::Failed) and [`Closed`](Error::Closed), only another replica can help.
    /// So do not repeat `open` or a recovery until you have removed the cause that the error names.
    pub fn is_transient(&self) -> bool {
        match self {
            Error::Failed(_) | Error::Closed | Error::Unknown => true,
            Error::Refused(refusal) => refusal.is_transient,
            Error::Panicked(_) => false,
        }
    }

    /// Whether the command has certainly changed nothing, so that it can be proposed again.
    pub fn is_not_executed(&self) -> bool {
        !matches!(self, Error::Unknown)
    }
}

/// Why a [`Request`](crate::Request) has no answer.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum RequestError {
    /// The command may have been executed, or may still be: the deadline passed or the replica
    /// stopped after the log had it, or the log has forgotten ids while this attempt was delayed.
    #[error("no answer came: unknown whether the request was executed")]
    Unknown,
    /// The request was cancelled, or its deadline passed, before the log had it. This attempt was
    /// not executed, and will not be.
    #[error("this attempt was not executed: it timed out or was cancelled before the log had it")]
    Cancelled,
    /// This attempt was not executed, for a reason that any command can have. It is never
    /// [`Error::Unknown`].
    #[error(transparent)]
    NotExecuted(Error),
    /// [`MAX_QUEUED`](crate::MAX_QUEUED) bytes of requests wait at this replica. This attempt was
    /// not executed.
    #[error("this attempt was not executed: the replica cannot take the request now")]
    Busy,
    /// The log keeps its [most keys](crate::Builder::max_request_keys), and takes no new one until
    /// some expire. It was not executed.
    #[error(
        "not executed: the log keeps as many request ids as it can; number a client's \
         requests with `RequestId::next`, keep ids for a shorter time, or raise \
         `Builder::max_request_keys`"
    )]
    TooManyIds,
    /// The log has this id for a command that differs from this one, and has not executed this
    /// attempt. The two may be the same request, written by programs with different types.
    #[error(
        "the log has this request id for another command: the id was used twice, or the type of \
         the command has changed since it was executed"
    )]
    IdReused,
    /// The client has completed a request that is a [window](crate::RequestId::WINDOW) later, or this
    /// attempt was delayed for longer than ids are kept. Another attempt may have been executed.
    #[error("the request is too old for the log to know whether it was executed")]
    TooOld,
    /// An earlier attempt was executed. Its answer was too large to keep, or cannot be encoded or
    /// decoded.
    #[error("the request was executed before, but its answer is not kept")]
    AnswerLost,
}

impl RequestError {
    /// Whether another attempt with the same [id](crate::RequestId) may get an answer, at this
    /// replica or another one.
    pub fn is_transient(&self) -> bool {
        match self {
            RequestError::Unknown
            | RequestError::Cancelled
            | RequestError::TooManyIds
            | RequestError::Busy => true,
            RequestError::NotExecuted(error) => error.is_transient(),
            RequestError::IdReused | RequestError::TooOld | RequestError::AnswerLost => false,
        }
    }

    /// Whether this attempt has certainly changed nothing, and no earlier one is known or forgotten.
    /// A command without an id can then be submitted again.
    pub fn is_not_executed(&self) -> bool {
        match self {
            RequestError::Cancelled
            | RequestError::NotExecuted(_)
            | RequestError::Busy
            | RequestError::TooManyIds => true,
            RequestError::Unknown
            | RequestError::IdReused
            | RequestError::TooOld
            | RequestError::AnswerLost => false,
        }
    }

    #[cold]
    pub(crate) fn count(&self, meters: &Meters) {
        meters.errors.add(1);
        match self {
            RequestError::Cancelled => meters.abandoned.add(1),
            RequestError::Unknown | RequestError::TooOld => meters.unknown.add(1),
            _ => {}
        }
    }

    /// An encoded answer or an error, for the replica that has passed the command on: its bytes or its
    /// text, and then its kind.
    pub(crate) fn encode(outcome: Result<Vec<u8>, RequestError>) -> Vec<u8> {
        let (mut bytes, kind) = match outcome {
            Ok(answer) => (answer, 0),
            Err(RequestError::NotExecuted(Error::Panicked(message))) => (message.into(), 1),
            Err(RequestError::NotExecuted(Error::Refused(it))) => {
                (it.reason.as_bytes().into(), 2 + u8::from(it.is_transient))
            }
            Err(RequestError::TooManyIds) => (vec![], 4),
            Err(RequestError::IdReused) => (vec![], 5),
            Err(RequestError::TooOld) => (vec![], 6),
            Err(RequestError::AnswerLost) => (vec![], 7),
            Err(_) => (vec![], 8),
        };
        bytes.push(kind);
        bytes
    }

    pub(crate) fn decode(outcome: &[u8]) -> Result<&[u8], RequestError> {
        let (kind, bytes) = outcome.split_last().ok_or(RequestError::Unknown)?;
        let text = || String::from_utf8_lossy(bytes).into_owned();
        Err(match kind {
            0 => return Ok(bytes),
            1 => Error::Panicked(text()).into(),
            2 => Error::Refused(text().into()).into(),
            3 => Error::refused_for_now(text()).into(),
            4 => RequestError::TooManyIds,
            5 => RequestError::IdReused,
            6 => RequestError::TooOld,
            7 => RequestError::AnswerLost,
            _ => RequestError::Unknown,
        })
    }

    /// For a command without an id and a deadline.
    pub(crate) fn into_plain(self) -> Error {
        if let RequestError::NotExecuted(error) = self { error } else { Error::Unknown }
    }
}

impl From<Error> for RequestError {
    fn from(error: Error) -> RequestError {
        if error == Error::Unknown {
            RequestError::Unknown
        } else {
            RequestError::NotExecuted(error)
        }
    }
}

/// Why a [`Subscription`](crate::Subscription) has no next entry.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[non_exhaustive]
pub enum SubscriptionError {
    /// This replica lacks entries after the position of the subscriber, or the position is of
    /// another history: see [`Builder::restore`](crate::Builder::restore). Another replica may have
    /// the entries; otherwise begin again with
    /// [`Log::read_and_subscribe`](crate::Log::read_and_subscribe).
    #[error(
        "the subscriber has fallen behind, or has followed another history: this replica has only \
         the entries after index {missed_until}"
    )]
    Lagged {
        /// The replica has all entries after this index.
        missed_until: u64,
    },
    /// The replica has ended, and the subscriber has taken all its entries.
    #[error("the replica has ended")]
    Ended(#[source] Error),
    /// The replica was not started with [`Builder::keep_entries`](crate::Builder::keep_entries).
    #[error(
        "the replica keeps no entries for subscriptions: start it with `Builder::keep_entries`"
    )]
    NotKept,
    /// The replica has decoded the command, but the subscriber's thread cannot.
    #[error("the command at index {index} cannot be decoded: {why}")]
    Undecodable {
        /// Its index.
        index: u64,
        /// The message of the decoder.
        why: String,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_text_of_a_refusal_does_not_make_it_transient() {
        let transient = Error::refused_for_now("it is full");
        let permanent = Error::Refused("it is full; try again later".into());

        assert_eq!(transient.to_string(), permanent.to_string());
        assert_eq!([transient, permanent].map(|error| error.is_transient()), [true, false]);
    }
}

//! What is kept of a command that had a [request id](crate::RequestId). For example, a retry of
//! request 58 [finds](search) the answer of its first attempt.

use super::error::RequestError;
use super::request_id::{RequestId, Tag};
use crate::injected_bug::{Bug, injected};
use crate::state::digest::CommandDigest;
use serde::{Deserialize, Serialize};
use serde_bytes::ByteBuf;

/// The greatest length of all answers in a table, in bytes.
pub(crate) const MAX_ANSWERS: usize = 64 << 20;
/// How long expired requests stay for the attempts that are under way, in milliseconds. It counts
/// from the slot that finds them expired, so an outage of the whole cluster does not use it up.
pub(crate) const GRACE: u64 = 30_000;

/// What a table knows of a request.
pub(crate) enum Found<'a> {
    /// Only then is the command executed.
    New,
    Executed(&'a Outcome),
    /// Its id may have been forgotten since it was submitted.
    Late,
    Refused(RequestError),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Outcome {
    pub(crate) sequence: u64,
    pub(crate) digest: u64,
    pub(crate) answer: Option<ByteBuf>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) named: Option<CommandDigest>,
}

impl Outcome {
    /// The answer for another attempt. `had_digest` says whether its command had a digest by
    /// position in an earlier program.
    pub(crate) fn answer_for(
        &self,
        tag: &Tag<'_>,
        had_digest: &dyn Fn(u64) -> bool,
    ) -> Result<&[u8], RequestError> {
        let is_same = match (self.named, tag.attempt) {
            _ if injected(Bug::CommandsByPosition) => self.digest == tag.digest,
            (Some(first), Some(attempt)) => first.matches(&attempt.digest),
            _ => self.digest == tag.digest || had_digest(self.digest),
        };
        if !is_same {
            return Err(RequestError::IdReused);
        }

        self.answer.as_ref().map(|answer| &answer[..]).ok_or(RequestError::AnswerLost)
    }
}

/// `None` if the request is new. `requests` are in the order of their sequence numbers.
pub(crate) fn search(requests: &[Outcome], sequence: u64) -> Option<Found<'_>> {
    if let Ok(k) = requests.binary_search_by_key(&sequence, |outcome| outcome.sequence) {
        return Some(Found::Executed(&requests[k]));
    }

    let is_too_old = requests.last()?.sequence.saturating_sub(sequence) >= RequestId::WINDOW;
    is_too_old.then_some(Found::Refused(RequestError::TooOld))
}

pub(crate) fn answer_bytes(requests: &[Outcome]) -> usize {
    requests.iter().flat_map(|outcome| &outcome.answer).map(|answer| answer.len()).sum()
}

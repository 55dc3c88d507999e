//! The executed commands that had a [request id](crate::RequestId), with their answers.
//!
//! Whether a command is executed depends only on the log: on ids, digests and times. Whether an
//! answer is kept may differ between versions of a program, and changes no state.

use super::error::RequestError;
use super::request_id::{RequestId, Tag};
use serde::{Deserialize, Serialize, Serializer};
use serde_bytes::ByteBuf;
use std::collections::{BTreeMap, BTreeSet};

/// The greatest length of an answer that is kept, and of all of them, in bytes.
const MAX_ANSWER: usize = 1 << 20;
const MAX_ANSWERS: usize = 64 << 20;
/// Times of expiry are rounded up to this many milliseconds, so that a busy client seldom moves in
/// the queue.
const GRANULARITY: u64 = 1000;

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(from = "BTreeMap<String, Client>")]
pub(crate) struct Completed {
    clients: BTreeMap<String, Client>,
    by_expiry: BTreeSet<(u64, String)>,
    /// The clients with a [`renewal`](Client::renewal).
    renewing: Vec<String>,
    /// How many requests there are, and the length of their answers.
    count: usize,
    bytes: usize,
    /// The clients that have changed since the last commit of a state on disk; `None` in memory.
    changed: Option<BTreeSet<String>>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Client {
    /// By the clock of the log.
    expires: u64,
    /// A lifetime that begins when that clock moves next.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    renewal: Option<u64>,
    /// In the order of their sequence numbers, which are less than a window apart.
    requests: Vec<Outcome>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Outcome {
    sequence: u64,
    digest: u64,
    answer: Option<ByteBuf>,
}

fn answer_bytes(requests: &[Outcome]) -> usize {
    requests.iter().flat_map(|outcome| &outcome.answer).map(|answer| answer.len()).sum()
}

impl Client {
    /// How many requests leave the window if one with this sequence number comes.
    fn displaced_by(&self, sequence: u64) -> usize {
        self.requests.partition_point(|outcome| {
            sequence.saturating_sub(outcome.sequence) >= RequestId::WINDOW
        })
    }
}

impl Serialize for Completed {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.clients.serialize(serializer)
    }
}

impl From<BTreeMap<String, Client>> for Completed {
    fn from(clients: BTreeMap<String, Client>) -> Completed {
        Completed {
            by_expiry: clients
                .iter()
                .map(|(name, client)| (client.expires, name.clone()))
                .collect(),
            renewing: clients
                .iter()
                .filter(|(_, client)| client.renewal.is_some())
                .map(|(name, _)| name.clone())
                .collect(),
            count: clients.values().map(|client| client.requests.len()).sum(),
            bytes: clients.values().map(|client| answer_bytes(&client.requests)).sum(),
            clients,
            changed: None,
        }
    }
}

impl Completed {
    pub(crate) fn is_empty(&self) -> bool {
        self.clients.is_empty()
    }

    pub(crate) fn len(&self) -> usize {
        self.count
    }

    /// The clock of the log has moved: forgets the clients whose time has passed.
    #[inline]
    pub(crate) fn expire(&mut self, now: u64) {
        while let Some(name) = self.renewing.pop() {
            let lifetime = self.clients.get_mut(&name).and_then(|client| client.renewal.take());
            self.keep_until(&name, now.saturating_add(lifetime.unwrap_or(0)));
        }
        while self.by_expiry.first().is_some_and(|(expires, _)| *expires < now)
            && let Some((_, name)) = self.by_expiry.pop_first()
        {
            let requests = self.clients.remove(&name).unwrap_or_default().requests;
            (self.count, self.bytes) =
                (self.count - requests.len(), self.bytes - answer_bytes(&requests));
            self.note_change(&name);
        }
    }

    /// The first answer to a request, or `None` if it is to be executed now. After an error it must
    /// not be executed.
    pub(crate) fn look_up(&self, tag: &Tag<'_>) -> Result<Option<&[u8]>, RequestError> {
        let client = self.clients.get(tag.client);
        let requests = client.map_or(&[][..], |client| &client.requests);
        match requests
            .binary_search_by_key(&tag.sequence, |outcome| outcome.sequence)
            .map(|k| &requests[k])
        {
            Ok(outcome) if outcome.digest != tag.digest => Err(RequestError::IdReused),
            Ok(outcome) => outcome
                .answer
                .as_ref()
                .map(|answer| Some(&answer[..]))
                .ok_or(RequestError::AnswerLost),
            Err(_)
                if requests.last().is_some_and(|last| {
                    last.sequence.saturating_sub(tag.sequence) >= RequestId::WINDOW
                }) =>
            {
                Err(RequestError::TooOld)
            }
            Err(_)
                if self.count - client.map_or(0, |client| client.displaced_by(tag.sequence))
                    >= RequestId::MAX_KEPT =>
            {
                Err(RequestError::TooManyIds)
            }
            Err(_) => Ok(None),
        }
    }

    /// Records a request that [`look_up`](Completed::look_up) has not found.
    pub(crate) fn insert(&mut self, tag: &Tag<'_>, answer: Option<Vec<u8>>, now: u64) {
        let client = self.clients.entry(tag.client.into()).or_insert_with(|| Client {
            expires: 0,
            renewal: None,
            requests: Vec::with_capacity(1),
        });
        let displaced = client.displaced_by(tag.sequence);
        self.bytes -= answer_bytes(&client.requests[..displaced]);
        client.requests.drain(..displaced);
        let answer = answer.filter(|answer| {
            answer.len() <= MAX_ANSWER && self.bytes + answer.len() <= MAX_ANSWERS
        });
        (self.count, self.bytes) =
            (self.count + 1 - displaced, self.bytes + answer.as_ref().map_or(0, Vec::len));
        let place = client.requests.partition_point(|outcome| outcome.sequence < tag.sequence);
        client.requests.insert(
            place,
            Outcome {
                sequence: tag.sequence,
                digest: tag.digest,
                answer: answer.map(ByteBuf::from),
            },
        );
        self.keep_until(tag.client, now.saturating_add(tag.lifetime));
    }

    /// Lets the lifetime of a request that was just inserted begin anew when the clock of the log
    /// moves. After all replicas were down, that clock stands still for a moment and then jumps by
    /// the downtime, which would end the lifetime at once.
    pub(crate) fn renew_later(&mut self, tag: &Tag<'_>) {
        let Some(client) = self.clients.get_mut(tag.client) else { return };
        if client.renewal.is_none() {
            self.renewing.push(tag.client.into());
        }
        client.renewal = client.renewal.max(Some(tag.lifetime));
    }

    fn keep_until(&mut self, name: &str, time: u64) {
        let expires =
            time.checked_next_multiple_of(GRANULARITY).unwrap_or(u64::MAX).max(GRANULARITY);
        if let Some(client) = self.clients.get_mut(name).filter(|client| expires > client.expires) {
            self.by_expiry.remove(&(client.expires, name.into()));
            self.by_expiry.insert((expires, name.into()));
            client.expires = expires;
        }
        self.note_change(name);
    }

    pub(crate) fn track_changes(&mut self) {
        self.changed = Some(BTreeSet::new());
    }

    fn note_change(&mut self, client: &str) {
        if let Some(changed) = self.changed.as_mut().filter(|changed| !changed.contains(client)) {
            changed.insert(client.into());
        }
    }

    /// The clients that have changed since the last call; `None` for one that has expired.
    pub(crate) fn take_changes(&mut self) -> impl Iterator<Item = (String, Option<&Client>)> {
        let (changed, clients) = (self.changed.as_mut().map(std::mem::take), &self.clients);
        changed.into_iter().flatten().map(|name| {
            let client = clients.get(&name);
            (name, client)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn tag(client: &str, sequence: u64) -> Tag<'_> {
        Tag { client, sequence, lifetime: 5000, digest: sequence }
    }

    #[test]
    fn a_request_is_executed_again_only_after_its_client_has_expired() {
        let mut completed = Completed::default();
        for (sequence, now) in [(1, 0), (3, 10), (2, 20), (RequestId::WINDOW + 1, 1500)] {
            assert_eq!(completed.look_up(&tag("a", sequence)), Ok(None));
            completed.insert(
                &tag("a", sequence),
                (sequence != 3).then(|| vec![sequence as u8]),
                now,
            );
        }
        completed.expire(6500);
        let table = [
            (tag("a", 1), Err(RequestError::TooOld)),
            (tag("a", 2), Ok(Some(&[2][..]))),
            (Tag { digest: 9, ..tag("a", 2) }, Err(RequestError::IdReused)),
            (tag("a", 3), Err(RequestError::AnswerLost)),
            (tag("a", 4), Ok(None)),
            (tag("a", u64::MAX), Ok(None)),
            (tag("b", 2), Ok(None)),
        ];
        let restored = Completed::from(completed.clients.clone());
        for (tag, expected) in table {
            assert_eq!(
                (completed.look_up(&tag), restored.look_up(&tag)),
                (expected.clone(), expected),
                "{tag:?}"
            );
        }
        assert_eq!(
            (completed.count, completed.bytes, &completed.by_expiry),
            (restored.count, restored.bytes, &restored.by_expiry)
        );
        completed.expire(7001);
        assert_eq!(
            (completed.look_up(&tag("a", 2)), completed.count, completed.bytes),
            (Ok(None), 0, 0)
        );
    }

    #[test]
    fn a_full_table_forgets_no_id() {
        let mut completed = Completed::default();
        for sequence in 0..=RequestId::WINDOW {
            completed.insert(
                &tag(if sequence == 0 { "first" } else { "busy" }, sequence),
                Some(vec![0; MAX_ANSWER]),
                0,
            );
        }
        completed.insert(&tag("large", 0), Some(vec![0; MAX_ANSWER + 1]), 0);
        for lost in [tag("busy", RequestId::WINDOW), tag("large", 0)] {
            assert_eq!(completed.look_up(&lost), Err(RequestError::AnswerLost));
        }
        completed.count = RequestId::MAX_KEPT;
        assert_eq!(completed.look_up(&tag("new", 0)), Err(RequestError::TooManyIds));
        assert_eq!(
            completed.look_up(&tag("busy", RequestId::WINDOW + 1)),
            Ok(None),
            "it takes the place of an earlier one"
        );
    }
}

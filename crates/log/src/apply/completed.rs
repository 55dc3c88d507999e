//! The executed commands that had a [request id](crate::RequestId), with their answers.
//!
//! Whether a command is executed depends only on the log: on ids and times. Whether an answer is
//! kept, or a digest recognised, may differ between versions of a program, and changes no state.
//!
//! An attempt can be under way for any time, so it is judged as of its submission:
//!
//! ```text
//!   kept ── lifetime ──► expired ── GRACE ──► forgotten
//!                        only attempts from   attempts from before the expiry are
//!                        before see it        behind the horizon, and are refused
//! ```
//!
//! Until the log has a tag 2 there is no [`Horizon`], and an id is forgotten when it expires. So a
//! replay repeats the decisions on a log with tag 1.
//!
//! The clock of the log may count downtime, too. So each replica [retains](Retained) expired ids, and
//! dates an attempt with one of them so far back that this table never takes it for new.

mod enclosed;

use crate::injected_bug::{Bug, injected};
use crate::request::error::RequestError;
use crate::request::outcome::{Found, GRACE, MAX_ANSWERS, Outcome, answer_bytes, search};
use crate::request::request_id::{RequestId, Tag};
use crate::request::retained::Retained;
use serde::{Deserialize, Serialize, Serializer};
use serde_bytes::ByteBuf;
use std::collections::{BTreeMap, BTreeSet};

/// The greatest length of an answer that is kept, in bytes.
const MAX_ANSWER: usize = 1 << 20;
/// A higher limit on keys raises [`MAX_ANSWERS`] to so many bytes for each.
const ANSWER_BYTES_PER_KEY: u64 = 64;
/// Times of expiry are rounded up to this many milliseconds, so that a busy client seldom moves in
/// the queue.
const GRANULARITY: u64 = 1000;

/// Which attempts are too old to be judged, by the clock of the log.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(crate) struct Horizon {
    /// The time of the first tag 2. A tag 1 that follows it counts as submitted then.
    since: u64,
    /// All forgotten clients have expired before this time.
    forgotten: u64,
}

impl Horizon {
    /// At the first tag 2, whose slot has moved the clock from `before` to `now`. Nothing records
    /// what was forgotten so far, but it was executed before this slot, and a lifetime ago.
    pub(crate) fn first(tag: &Tag<'_>, before: u64, now: u64) -> Horizon {
        let forgotten = now.saturating_sub(tag.lifetime.max(GRANULARITY)).min(before);
        Horizon { since: now, forgotten }
    }
}

#[derive(Clone, Debug, Default, Deserialize)]
#[serde(from = "BTreeMap<String, Client>")]
pub(crate) struct Completed {
    clients: BTreeMap<String, Client>,
    by_expiry: BTreeSet<(u64, String)>,
    /// The clients with a [`renewal`](Client::renewal).
    renewing: Vec<String>,
    /// How many clients have requests that have not expired.
    names: usize,
    /// How many requests there are, and the length of their answers.
    count: usize,
    bytes: usize,
    /// The same for the expired requests, which have the same limits.
    expired_count: usize,
    expired_bytes: usize,
    /// The clients that have changed since the last commit of a state on disk; `None` in memory.
    changed: Option<BTreeSet<String>>,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Client {
    /// By the clock of the log. Without requests, it is the end of the grace period.
    expires: u64,
    /// A lifetime that begins when that clock moves next.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    renewal: Option<u64>,
    /// In the order of their sequence numbers, which are less than a window apart.
    requests: Vec<Outcome>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    expired: Option<Box<Expired>>,
}

/// The requests that a client had when it last expired.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Expired {
    /// Attempts from before this time see them.
    before: u64,
    requests: Vec<Outcome>,
    /// The horizon for the requests of this client that are gone.
    forgotten: u64,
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
        let expired = || clients.values().flat_map(|client| &client.expired);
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
            names: clients.values().filter(|client| !client.requests.is_empty()).count(),
            count: clients.values().map(|client| client.requests.len()).sum(),
            bytes: clients.values().map(|client| answer_bytes(&client.requests)).sum(),
            expired_count: expired().map(|expired| expired.requests.len()).sum(),
            expired_bytes: expired().map(|expired| answer_bytes(&expired.requests)).sum(),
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

    /// No request expires until this time.
    pub(crate) fn next_expiry(&self) -> u64 {
        self.by_expiry.first().map_or(u64::MAX, |(expires, _)| *expires)
    }

    /// The clock of the log has moved: expires the clients whose time has passed.
    #[inline]
    pub(crate) fn expire(
        &mut self,
        now: u64,
        horizon: &mut Option<Horizon>,
        retained: &mut Retained,
    ) {
        while let Some(name) = self.renewing.pop() {
            let lifetime = self.clients.get_mut(&name).and_then(|client| client.renewal.take());
            self.keep_until(&name, now.saturating_add(lifetime.unwrap_or(0)));
        }
        while self.by_expiry.first().is_some_and(|(expires, _)| *expires < now)
            && let Some((_, name)) = self.by_expiry.pop_first()
        {
            if let Some(client) = self.clients.get(&name) {
                retained.offer(&name, &client.requests, client.expires);
            }
            self.expire_client(&name, now, horizon);
        }
    }

    fn expire_client(&mut self, name: &str, now: u64, horizon: &mut Option<Horizon>) {
        let Client { expires, mut requests, expired, .. } =
            self.clients.remove(name).unwrap_or_default();
        let earlier = expired.map(|expired| *expired).unwrap_or_default();
        self.names -= usize::from(!requests.is_empty());
        self.count -= requests.len();
        self.bytes -= answer_bytes(&requests);
        self.expired_count -= earlier.requests.len();
        self.expired_bytes -= answer_bytes(&earlier.requests);
        self.note_change(name);

        let Some(horizon) = horizon else { return };
        let before = if requests.is_empty() { earlier.before } else { expires + 1 };
        if requests.is_empty() || self.expired_count + requests.len() > RequestId::MAX_KEPT {
            horizon.forgotten = horizon.forgotten.max(before);
            return;
        }

        if self.expired_bytes + answer_bytes(&requests) > MAX_ANSWERS {
            requests.iter_mut().for_each(|outcome| outcome.answer = None);
        }
        self.expired_count += requests.len();
        self.expired_bytes += answer_bytes(&requests);
        let expired = Some(Box::new(Expired { before, requests, forgotten: earlier.before }));
        self.clients.insert(name.into(), Client { expired, ..Client::default() });
        self.keep_until(name, now.saturating_add(GRACE));
    }

    pub(crate) fn look_up(&self, tag: &Tag<'_>, horizon: Option<Horizon>) -> Found<'_> {
        let submitted = match horizon.filter(|_| !injected(Bug::LateAttemptRuns)) {
            Some(horizon) => tag.attempt.map_or(horizon.since, |attempt| attempt.submitted),
            None => u64::MAX,
        };
        let client = self.clients.get(tag.client);
        let expired = client
            .and_then(|client| client.expired.as_deref())
            .filter(|expired| submitted < expired.before);

        let found = expired.and_then(|expired| search(&expired.requests, tag.sequence));
        if let Some(found) = found.or_else(|| search(&client?.requests, tag.sequence)) {
            return found;
        }

        if horizon.is_some_and(|horizon| submitted < horizon.forgotten)
            || expired.is_some_and(|expired| submitted < expired.forgotten)
        {
            Found::Late
        } else if self.has_room(tag, client.filter(|client| !client.requests.is_empty())) {
            Found::New
        } else {
            Found::Refused(RequestError::TooManyIds)
        }
    }

    /// `known` is the client of the new request, if it has others.
    fn has_room(&self, tag: &Tag<'_>, known: Option<&Client>) -> bool {
        let Some(max_keys) = tag.max_keys() else {
            let displaced = known.map_or(0, |client| client.displaced_by(tag.sequence));
            return self.count - displaced < RequestId::MAX_KEPT;
        };

        // Keys cannot take the second half, so a client that counts on after a pause finds room.
        let max_names = if tag.sequence == 0 { max_keys } else { max_keys.saturating_mul(2) };
        known.is_some() || (self.names as u64) < max_names
    }

    /// Records a request that [`look_up`](Completed::look_up) has not found.
    pub(crate) fn insert(&mut self, tag: &Tag<'_>, answer: Option<Vec<u8>>, now: u64) {
        let client = self
            .clients
            .entry(tag.client.into())
            .or_insert_with(|| Client { requests: Vec::with_capacity(1), ..Client::default() });
        self.names += usize::from(client.requests.is_empty());
        if client.requests.is_empty() && client.expired.is_some() {
            // The lifetime replaces the grace period, which may be longer.
            self.by_expiry.remove(&(std::mem::take(&mut client.expires), tag.client.into()));
        }

        let displaced = client.displaced_by(tag.sequence);
        self.bytes -= answer_bytes(&client.requests[..displaced]);
        client.requests.drain(..displaced);
        let scaled = tag.max_keys().unwrap_or(0).saturating_mul(ANSWER_BYTES_PER_KEY);
        let max_bytes = usize::try_from(scaled).unwrap_or(usize::MAX).max(MAX_ANSWERS);
        let answer = answer
            .filter(|answer| answer.len() <= MAX_ANSWER && self.bytes + answer.len() <= max_bytes);
        (self.count, self.bytes) =
            (self.count + 1 - displaced, self.bytes + answer.as_ref().map_or(0, Vec::len));
        let place = client.requests.partition_point(|outcome| outcome.sequence < tag.sequence);
        client.requests.insert(
            place,
            Outcome {
                sequence: tag.sequence,
                digest: tag.digest,
                answer: answer.map(ByteBuf::from),
                named: tag.attempt.map(|attempt| attempt.digest),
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
    use crate::encoding::shapes::samples;
    use crate::encoding::{read_cbor, write_cbor};
    use crate::request::request_id::Attempt;
    use crate::state::digest::CommandDigest;

    impl Completed {
        fn answer(&self, tag: &Tag<'_>) -> Result<Option<&[u8]>, RequestError> {
            match self.look_up(tag, None) {
                Found::New => Ok(None),
                Found::Executed(outcome) => outcome.answer_for(tag, &|_| false).map(Some),
                Found::Refused(error) => Err(error),
                Found::Late => panic!("there is no horizon"),
            }
        }
    }

    pub(super) fn attempt(client: &str, sequence: u64, submitted: u64) -> Tag<'_> {
        let digest = CommandDigest { exact: 1, values: 2, program: 3 };
        Tag {
            attempt: Some(Attempt { submitted, digest, max_keys: None }),
            ..tag(client, sequence)
        }
    }

    /// The reference never forgets an execution.
    #[test]
    fn an_attempt_from_within_the_lifetime_is_never_executed_again() {
        let mut completed = Completed::default();
        let mut horizon = Some(Horizon { since: 0, forgotten: 0 });
        let mut executed = BTreeMap::new();
        let mut now = 1 << 30;
        let mut late = 0;

        let steps = (0..4_usize, 0..3_u64, 0..17_u32, 0..19_u32);
        for (client, sequence, pause, delay) in samples(steps, 1, 2000) {
            now += 1 << pause;
            completed.expire(now, &mut horizon, &mut Retained::default());
            if pause == 0 {
                let bytes = write_cbor(&completed).expect("it can be written");
                completed = read_cbor(&bytes, &[]).expect("it was just written");
            }

            let submitted = now - (1 << delay);
            let tag = attempt(["a", "b", "c", "d"][client], sequence, submitted);
            match completed.look_up(&tag, horizon) {
                Found::New => {
                    let earlier = executed.insert((client, sequence), now);
                    assert!(earlier.is_none_or(|earlier| earlier + tag.lifetime < submitted));
                    completed.insert(&tag, Some(vec![0]), now);
                }
                Found::Executed(_) => assert!(executed.contains_key(&(client, sequence))),
                Found::Late | Found::Refused(_) => {
                    assert!(now - submitted > tag.lifetime, "a fresh attempt is refused");
                    late += 1;
                }
            }
        }
        assert!(late > 0);

        (2..6).step_by(2).for_each(|k| {
            completed.expire(now + k * GRACE, &mut horizon, &mut Retained::default())
        });
        assert!(completed.is_empty() && completed.by_expiry.is_empty());
        assert_eq!([completed.expired_count, completed.expired_bytes], [0, 0]);
    }

    #[test]
    fn without_room_for_expired_requests_the_horizon_moves() {
        let mut completed =
            Completed { expired_count: RequestId::MAX_KEPT, ..Completed::default() };
        let mut horizon = Some(Horizon { since: 0, forgotten: 0 });
        completed.insert(&attempt("a", 0, 0), None, 0);
        completed.expire(5001, &mut horizon, &mut Retained::default());

        assert!(matches!(completed.look_up(&tag("a", 0), horizon), Found::Late));
        assert!(matches!(completed.look_up(&attempt("a", 0, 5000), horizon), Found::Late));
        assert!(matches!(completed.look_up(&attempt("a", 0, 5001), horizon), Found::New));
    }

    fn tag(client: &str, sequence: u64) -> Tag<'_> {
        Tag { client, sequence, lifetime: 5000, digest: sequence, attempt: None }
    }

    #[test]
    fn a_request_is_executed_again_only_after_its_client_has_expired() {
        let mut completed = Completed::default();
        for (sequence, now) in [(1, 0), (3, 10), (2, 20), (RequestId::WINDOW + 1, 1500)] {
            assert_eq!(completed.answer(&tag("a", sequence)), Ok(None));
            completed.insert(
                &tag("a", sequence),
                (sequence != 3).then(|| vec![sequence as u8]),
                now,
            );
        }
        completed.expire(6500, &mut None, &mut Retained::default());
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
                (completed.answer(&tag), restored.answer(&tag)),
                (expected.clone(), expected),
                "{tag:?}"
            );
        }
        assert_eq!(
            (completed.count, completed.bytes, &completed.by_expiry),
            (restored.count, restored.bytes, &restored.by_expiry)
        );
        completed.expire(7001, &mut None, &mut Retained::default());
        assert_eq!(
            (completed.answer(&tag("a", 2)), completed.count, completed.bytes),
            (Ok(None), 0, 0)
        );
    }

    #[test]
    fn the_limit_on_keys_stops_no_counting_client() {
        let limited = |client, sequence| {
            let tag = attempt(client, sequence, 0);
            Tag { attempt: tag.attempt.map(|it| Attempt { max_keys: Some(2), ..it }), ..tag }
        };
        let counting = (1..3 * RequestId::WINDOW).map(|sequence| ("till", sequence, true));
        let names = [("b", 0, false), ("paused", 7, true), ("c", 1, true), ("d", 1, false)];
        let steps = [("till", 0, true), ("a", 0, true)].into_iter().chain(names).chain(counting);

        let mut completed = Completed::default();
        for (client, sequence, has_room) in steps {
            let tag = limited(client, sequence);
            let expected = if has_room { Ok(None) } else { Err(RequestError::TooManyIds) };
            assert_eq!(completed.answer(&tag), expected, "{tag:?}");
            if has_room {
                completed.insert(&tag, Some(vec![1]), 0);
            }
        }
        assert_eq!(completed.answer(&limited("a", 0)), Ok(Some(&[1][..])));
        assert_eq!(Completed::from(completed.clients.clone()).names, 4);

        completed.expire(
            5001,
            &mut Some(Horizon { since: 0, forgotten: 0 }),
            &mut Retained::default(),
        );
        assert_eq!(completed.answer(&limited("b", 0)), Ok(None));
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
            assert_eq!(completed.answer(&lost), Err(RequestError::AnswerLost));
        }
        completed.count = RequestId::MAX_KEPT;
        assert_eq!(completed.answer(&tag("new", 0)), Err(RequestError::TooManyIds));
        assert_eq!(
            completed.answer(&tag("busy", RequestId::WINDOW + 1)),
            Ok(None),
            "it takes the place of an earlier one"
        );
    }
}

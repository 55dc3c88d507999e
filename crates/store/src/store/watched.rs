//! Keys that clients watch, each with a number until it changes.
//!
//! `WATCH` gives a key its number, or finds the one it has; whatever happens to the key takes it
//! away. So `EXEC` knows whether anything has happened, also if the key holds the same as before;
//! and clients that have gone leave nothing behind but a number.

use super::keyspace::Keyspace;
use super::numbers::integer;
use crate::encoding::put_request;
use heardof_core::value::digest_bytes;
use imbl::{OrdMap, OrdSet};

/// How many keys are watched at most. The transaction of a client that watches the oldest one is
/// refused, as if it had changed.
const MOST: usize = 1 << 16;
/// How long a key is watched, in milliseconds: a day.
const LONGEST: u64 = 24 * 60 * 60 * 1000;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Watched {
    /// By the digest of the key: a change of another key with the same one refuses a transaction
    /// without need, and does no harm.
    numbers: OrdMap<u64, Watch>,
    /// Digest of the key, and since when it is watched, by number.
    since: OrdMap<u64, (u64, u64)>,
    /// The deadlines of watched keys, each with the digest. An expiry ends a watch at once, however
    /// late the key is reclaimed.
    deadlines: OrdSet<(u64, u64)>,
    last: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
struct Watch {
    number: u64,
    /// That of the key. Another deadline is a change, which ends the watch.
    deadline: Option<u64>,
}

impl Watched {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.numbers.is_empty()
    }

    /// From now on changes of these keys show in their [`digest`](Watched::digest), which comes
    /// back.
    pub(super) fn watch(&mut self, now: u64, keys: &[&[u8]], keyspace: &Keyspace) -> u64 {
        for key in keys {
            let key = digest_bytes(key);
            if !self.numbers.contains_key(&key) {
                self.last += 1;
                self.put(key, self.last, now, keyspace);
            }
        }
        while self.numbers.len() > MOST {
            self.forget_oldest();
        }
        self.digest(keys).unwrap_or_default()
    }

    fn put(&mut self, key: u64, number: u64, since: u64, keyspace: &Keyspace) {
        let deadline = keyspace.deadline_by_digest(key);
        self.deadlines.extend(deadline.map(|deadline| (deadline, key)));
        self.numbers.insert(key, Watch { number, deadline });
        self.since.insert(number, (key, since));
    }

    /// The numbers of these keys, in short; `None`: some have changed.
    pub(super) fn digest(&self, keys: &[&[u8]]) -> Option<u64> {
        let numbers = keys
            .iter()
            .map(|key| self.numbers.get(&digest_bytes(key)).map(|it| it.number.to_le_bytes()));
        numbers.collect::<Option<Vec<_>>>().map(|numbers| digest_bytes(numbers.as_flattened()))
    }

    /// The key has changed.
    #[inline]
    pub(super) fn forget(&mut self, key: &[u8]) {
        if !self.is_empty() {
            self.forget_digest(digest_bytes(key));
        }
    }

    fn forget_digest(&mut self, key: u64) {
        if let Some(Watch { number, deadline }) = self.numbers.remove(&key) {
            self.since.remove(&number);
            deadline.and_then(|deadline| self.deadlines.remove(&(deadline, key)));
        }
    }

    fn forget_oldest(&mut self) {
        if let Some((number, (key, _))) = self.since.get_min().copied() {
            self.since.remove(&number);
            self.forget_digest(key);
        }
    }

    pub(super) fn time(&mut self, now: u64) {
        while self.deadlines.get_min().is_some_and(|(deadline, _)| *deadline <= now)
            && let Some((_, key)) = self.deadlines.remove_min()
        {
            self.forget_digest(key);
        }
        while self
            .since
            .get_min()
            .is_some_and(|(_, (_, since))| since.saturating_add(LONGEST) <= now)
        {
            self.forget_oldest();
        }
    }

    /// As requests that only a snapshot has.
    pub(super) fn snapshot(&self, out: &mut Vec<u8>) {
        let mut put = |name: &[u8], numbers: &[u64]| {
            let numbers: Vec<String> = numbers.iter().map(u64::to_string).collect();
            put_request(
                out,
                &[&[name], &numbers.iter().map(|number| number.as_bytes()).collect::<Vec<_>>()[..]]
                    .concat(),
            );
        };
        self.since
            .iter()
            .for_each(|(number, (key, since))| put(b"WATCHED", &[*number, *key, *since]));
        if self.last > 0 {
            put(b"WATCHES", &[self.last]);
        }
    }

    /// What [`snapshot`](Watched::snapshot) wrote; false: it is something else.
    pub(super) fn restore(&mut self, words: &[&[u8]], keyspace: &Keyspace) -> bool {
        let number = |word: &[u8]| std::str::from_utf8(word).ok()?.parse().ok();
        match words {
            [b"WATCHED", own, key, since] => match (number(own), number(key), number(since)) {
                (Some(own), Some(key), Some(since)) => self.put(key, own, since, keyspace),
                _ => return false,
            },
            [b"WATCHES", last] => match integer(last) {
                Ok(last) => self.last = last as u64,
                Err(_) => return false,
            },
            _ => return false,
        }
        true
    }
}

//! Keys that clients watch, each with a number until it changes.
//!
//! `WATCH` gives a key its number, or finds the one it has; whatever happens to the key takes it
//! away. So `EXEC` knows whether anything has happened, also if the key holds the same as before;
//! and clients that have gone leave nothing behind but a number.

use super::numbers::integer;
use crate::encoding::put_request;
use heardof_core::value::digest_bytes;
use imbl::OrdMap;

/// How many keys are watched at most. The transaction of a client that watches the oldest one is
/// refused, as if it had changed.
const MOST: usize = 1 << 16;
/// How long a key is watched, in milliseconds: a day.
const LONGEST: u64 = 24 * 60 * 60 * 1000;

#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(super) struct Watched {
    /// By the digest of the key: a change of another key with the same one refuses a transaction
    /// without need, and does no harm.
    numbers: OrdMap<u64, u64>,
    /// Digest of the key, and since when it is watched, by number.
    since: OrdMap<u64, (u64, u64)>,
    last: u64,
}

impl Watched {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.numbers.is_empty()
    }

    /// From now on changes of these keys show in their [`digest`](Watched::digest), which comes
    /// back.
    pub(super) fn watch(&mut self, now: u64, keys: &[&[u8]]) -> u64 {
        for key in keys {
            let key = digest_bytes(key);
            if !self.numbers.contains_key(&key) {
                self.last += 1;
                self.put(key, self.last, now);
            }
        }
        while self.numbers.len() > MOST {
            self.forget_oldest();
        }
        self.digest(keys).unwrap_or_default()
    }

    fn put(&mut self, key: u64, number: u64, since: u64) {
        self.numbers.insert(key, number);
        self.since.insert(number, (key, since));
    }

    /// The numbers of these keys, in short; `None`: some have changed.
    pub(super) fn digest(&self, keys: &[&[u8]]) -> Option<u64> {
        let numbers = keys
            .iter()
            .map(|key| self.numbers.get(&digest_bytes(key)).map(|number| number.to_le_bytes()));
        numbers.collect::<Option<Vec<_>>>().map(|numbers| digest_bytes(numbers.as_flattened()))
    }

    pub(super) fn forget(&mut self, key: &[u8]) {
        if let Some(number) = self.numbers.remove(&digest_bytes(key)) {
            self.since.remove(&number);
        }
    }

    fn forget_oldest(&mut self) {
        if let Some((number, (key, _))) = self.since.get_min().copied() {
            self.since.remove(&number);
            self.numbers.remove(&key);
        }
    }

    pub(super) fn time(&mut self, now: u64) {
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
    pub(super) fn restore(&mut self, words: &[&[u8]]) -> bool {
        let number = |word: &[u8]| std::str::from_utf8(word).ok()?.parse().ok();
        match words {
            [b"WATCHED", own, key, since] => match (number(own), number(key), number(since)) {
                (Some(own), Some(key), Some(since)) => self.put(key, own, since),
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

//! The state as requests that make it: what a snapshot holds.
//!
//! ```text
//!   SET key text          HSET key field value ..    RPUSH key element ..    SADD key member ..    ZADD key score member ..
//!   PEXPIREAT key time    LEASED, LOCKED, LOCKS      WATCHED, WATCHES        PARTED        VERSION
//! ```

use super::footprint::{ELEMENT, Footprint, NODE, free_in_background};
use super::numbers::put_score;
use super::reply::Reply;
use super::{Bytes, Held, Store};
use crate::encoding::{Parsed, parse, put_request};
use heardof_core::value::digest_bytes;
use heardof_log::{SnapshotReader, TakePiece};
use std::any::Any;
use std::borrow::Cow;

/// How many elements are in one request at most.
const AT_ONCE: usize = 1024;
/// About how many bytes a piece has that goes to another replica.
const PIECE: usize = 128 << 10;

impl Held {
    pub(super) fn is_empty(&self) -> bool {
        match self {
            Held::Text(_) => false,
            Held::Hash(held) => held.is_empty(),
            Held::List(held) => held.is_empty(),
            Held::Set(held) => held.is_empty(),
            Held::Sorted(held) => held.scores.is_empty(),
        }
    }

    /// As `TYPE` says it.
    pub(super) fn kind(&self) -> &'static str {
        match self {
            Held::Text(_) => "+string",
            Held::Hash(_) => "+hash",
            Held::List(_) => "+list",
            Held::Set(_) => "+set",
            Held::Sorted(_) => "+zset",
        }
    }

    /// Its [footprint](super::footprint), in bytes.
    #[inline]
    pub(super) fn size(&self) -> usize {
        match self {
            Held::Text(text) => text.footprint(),
            Held::List(list) => ELEMENT + list.footprint(),
            Held::Hash(hash) => NODE + hash.footprint(),
            Held::Set(set) => NODE + set.footprint(),
            Held::Sorted(sorted) => NODE + sorted.footprint(),
        }
    }

    /// A lower bound for the number of bytes that [`write`](Held::write) appends.
    pub(super) fn data_length(&self) -> usize {
        self.parts().1.iter().map(|part| part.len()).sum()
    }

    /// Appends the requests that make a key what it is.
    pub(super) fn write(&self, out: &mut Vec<u8>, key: &[u8]) {
        self.write_with(out, key, &mut |_| ());
    }

    /// The same; `written` is called after each request.
    fn write_with(&self, out: &mut Vec<u8>, key: &[u8], written: &mut dyn FnMut(&mut Vec<u8>)) {
        let (command, parts) = self.parts();
        put(out, key, command, &parts, written);
    }

    /// The command that makes it, and what it is told.
    fn parts(&self) -> (&'static [u8], Vec<Cow<'_, [u8]>>) {
        match self {
            Held::Text(text) => (b"SET", vec![text.into()]),
            Held::Hash(hash) => (
                b"HSET",
                hash.iter().flat_map(|(field, value)| [field.into(), value.into()]).collect(),
            ),
            Held::List(list) => (b"RPUSH", list.iter().map(Cow::from).collect()),
            Held::Set(set) => (b"SADD", set.names().map(Cow::from).collect()),
            Held::Sorted(sorted) => {
                let score = |score: f64| {
                    let mut text = vec![];
                    put_score(&mut text, score);
                    text.into()
                };
                (
                    b"ZADD",
                    sorted
                        .scores
                        .iter()
                        .flat_map(|(member, at)| [score(*at), member.into()])
                        .collect(),
                )
            }
        }
    }
}

fn put(
    out: &mut Vec<u8>,
    key: &[u8],
    command: &[u8],
    parts: &[Cow<'_, [u8]>],
    written: &mut dyn FnMut(&mut Vec<u8>),
) {
    for parts in parts.chunks(AT_ONCE) {
        let words: Vec<&[u8]> =
            [command, key].into_iter().chain(parts.iter().map(|part| &**part)).collect();
        put_request(out, &words);
        written(out);
    }
}

/// A state that is being read.
#[derive(Default)]
struct Reading {
    store: Store,
    /// A request that has not come completely.
    rest: Vec<u8>,
}

impl SnapshotReader for Reading {
    fn put(&mut self, bytes: &[u8]) -> bool {
        self.rest.extend_from_slice(bytes);
        let used = self.store.read_requests(&self.rest);
        used.map(|used| self.rest.drain(..used)).is_some()
    }
}

impl Store {
    pub(super) fn write(&self, out: &mut Vec<u8>) {
        self.write_with(out, &mut |_| ());
    }

    /// The same in pieces. Returns false if `take` refuses a piece.
    pub(super) fn write_pieces(&self, take: &mut TakePiece<'_>) -> bool {
        let (mut out, mut is_wanted) = (Vec::with_capacity(2 * PIECE), true);
        self.write_with(&mut out, &mut |out| {
            if out.len() >= PIECE || !is_wanted {
                is_wanted = is_wanted && take(out);
                out.clear();
            }
        });
        is_wanted && take(&out)
    }

    fn write_with(&self, out: &mut Vec<u8>, written: &mut dyn FnMut(&mut Vec<u8>)) {
        for (key, held) in self.keys.iter() {
            held.write_with(out, key, written);
        }
        for (key, until) in self.keys.deadlines() {
            put_request(out, &[b"PEXPIREAT", key, until.to_string().as_bytes()]);
            written(out);
        }
        self.locks.snapshot(out);
        self.watched.snapshot(out);
        self.parts.snapshot(out);
        if self.is_marked {
            put_request(out, &[b"VERSION", b"2"]);
        }
    }

    /// Becomes what was written; false: it was something else.
    pub(super) fn read(&mut self, snapshot: &[u8]) -> bool {
        let appeared = std::mem::take(&mut self.appeared);
        *self = Store { appeared, ..Store::default() };
        self.read_requests(snapshot) == Some(snapshot.len())
    }

    pub(super) fn reader() -> Box<dyn SnapshotReader> {
        Box::new(Reading::default())
    }

    /// Becomes what a [reader](Store::reader) has read; false: that was something else, or not all
    /// of it.
    pub(super) fn become_read(&mut self, reader: Box<dyn SnapshotReader>) -> bool {
        let reader: Box<dyn Any> = reader;
        let Ok(reading) = reader.downcast::<Reading>() else { return false };
        let Reading { store, rest } = *reading;
        let mut before = std::mem::replace(self, store);
        self.appeared = std::mem::take(&mut before.appeared);
        if let Some(appeared) = &mut self.appeared.0 {
            let can_be_taken = |held: &Held| matches!(held, Held::List(_) | Held::Sorted(_));
            appeared.extend(
                self.keys
                    .iter()
                    .filter(|(_, held)| can_be_taken(held))
                    .map(|(key, _)| key.to_vec()),
            );
        }
        free_in_background(before);
        rest.is_empty()
    }

    /// Executes all requests of a snapshot that are whole. How many bytes they are; `None`: they
    /// are something else.
    fn read_requests(&mut self, snapshot: &[u8]) -> Option<usize> {
        let (mut answers, mut used) = (vec![], 0);
        while let Parsed::Request(words, length) = parse(&snapshot[used..]) {
            used += length;
            if let [b"VERSION", b"2"] = words[..] {
                self.is_marked = true;
                continue;
            }
            if let [b"PEXPIREAT", key, until] = words[..] {
                // Times beyond 63 bits were accepted once.
                let until = std::str::from_utf8(until).ok()?.parse::<u64>().ok()?;
                self.expire_at(key, until.min(i64::MAX as u64));
                continue;
            }
            if self.locks.restore(&words)
                || self.watched.restore(&words, &self.keys)
                || self.parts.restore(&words)
            {
                continue;
            }
            let done = self.request(&words, &mut Reply::new(&mut answers));
            if done.is_err() || answers.starts_with(b"-") {
                return None;
            }
            answers.clear();
        }
        Some(used)
    }

    /// A digest of keys, times and locks. The version is left out: a read sets it at one replica
    /// alone.
    pub(super) fn digest_data(&self) -> u64 {
        let mut digest = 0;
        let mut add = |bytes: &[u8]| {
            digest =
                digest_bytes([digest, digest_bytes(bytes)].map(u64::to_le_bytes).as_flattened())
        };
        for (key, held) in self.keys.iter() {
            let (command, parts) = held.parts();
            [command, key].into_iter().chain(parts.iter().map(|part| &**part)).for_each(&mut add);
        }
        for (key, until) in self.keys.deadlines() {
            add(key);
            // As a snapshot is read.
            add(&until.min(i64::MAX as u64).to_le_bytes());
        }
        let mut locks = vec![];
        self.locks.snapshot(&mut locks);
        add(&locks);
        digest
    }

    /// What these keys hold, in short, as transactions of logs that were written by release 0.1.0
    /// compare it.
    pub(super) fn digest_keys(&self, keys: &[&[u8]]) -> u64 {
        let mut held = vec![];
        for key in keys {
            if let Some(value) = self.keys.get(key) {
                let (command, parts) = value.parts();
                let mut parts: Vec<Bytes> = parts.into_iter().map(Cow::into_owned).collect();
                match &**value {
                    Held::Hash(_) => {
                        let (pairs, _) = parts.as_chunks_mut::<2>();
                        pairs.sort();
                    }
                    Held::Set(_) => parts.sort(),
                    _ => {}
                }
                put(
                    &mut held,
                    key,
                    command,
                    &parts.into_iter().map(Cow::Owned).collect::<Vec<_>>(),
                    &mut |_| (),
                );
            }
            held.push(0);
        }
        digest_bytes(&held)
    }
}

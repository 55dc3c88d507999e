//! What a key holds, as bytes for another store of this kind: `DUMP` and `RESTORE`.
//!
//! ```text
//!   request │ request │ .. │ version 1 │ digest 8
//! ```
//!
//! The requests make the key `k` what it was, as in a snapshot. What Redis dumps is something else,
//! and refused.

use super::numbers::{integer, is};
use super::reply::Reply;
use super::{Answer, NO_TIME, SYNTAX, Store};
use crate::encoding::{Parsed, parse};
use heardof_core::value::digest_bytes;

const VERSION: u8 = 1;
const WRONG: &str = "-ERR DUMP payload version or checksum are wrong\r\n";

impl Store {
    pub(super) fn dump(&self, key: &[u8], out: &mut Reply<'_>) {
        let Some(held) = self.keys.get(key) else { return out.nothing() };
        // A dump is a copy of the value, so check the limit before making it.
        if !out.admit(held.data_length()) {
            return;
        }
        let mut dump = vec![];
        held.write(&mut dump, b"k");
        dump.push(VERSION);
        dump.extend_from_slice(&digest_bytes(&dump).to_le_bytes());
        out.bulk(&dump);
    }

    pub(super) fn undump(&mut self, words: &[&[u8]], out: &mut Reply<'_>) -> Answer {
        let [key, time, dump, options @ ..] = words else { return Err(SYNTAX) };
        let (mut replaces, mut absolute) = (false, false);
        for option in options {
            match option {
                _ if is(option, "REPLACE") => replaces = true,
                _ if is(option, "ABSTTL") => absolute = true,
                _ => return Err(SYNTAX),
            }
        }
        if !replaces && self.keys.contains(key) {
            return Err("-BUSYKEY Target key name already exists.\r\n");
        }
        let time = integer(time)?;
        if time < 0 {
            return Err("-ERR Invalid TTL value, must be >= 0\r\n");
        }
        let from = if absolute { self.clock_offset } else { self.now as i64 };
        let until = time.checked_add(from).ok_or(NO_TIME)?;
        let held = made(dump).ok_or(WRONG)?;
        self.remove(key);
        self.insert(key, held);
        self.watched.forget(key);
        if time > 0 {
            self.expire_at(key, until.max(0) as u64);
        }
        out.ok();
        Ok(())
    }
}

/// What is in a dump, if it is one.
fn made(dump: &[u8]) -> Option<std::sync::Arc<super::Held>> {
    let (rest, digest) = dump.split_last_chunk::<8>()?;
    let (VERSION, mut requests) =
        rest.split_last().map(|(version, requests)| (*version, requests))?
    else {
        return None;
    };
    if digest_bytes(rest) != u64::from_le_bytes(*digest) {
        return None;
    }
    let (mut store, mut answers) = (Store::default(), vec![]);
    while !requests.is_empty() {
        let Parsed::Request(words, length) = parse(requests) else { return None };
        let may =
            matches!(words[..], [b"SET" | b"HSET" | b"RPUSH" | b"SADD" | b"ZADD", b"k", _, ..]);
        if !may
            || store.request(&words, &mut Reply::new(&mut answers)).is_err()
            || answers.starts_with(b"-")
        {
            return None;
        }
        answers.clear();
        requests = &requests[length..];
    }
    store.keys.get(b"k").cloned()
}

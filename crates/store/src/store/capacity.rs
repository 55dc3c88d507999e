//! The limit on the data: Redis' `maxmemory`. For example, `CONFIG SET maxmemory 8gb` at one replica
//! changes it for all.
//!
//! The setting is stored as the name of a lock whose lease never ends (`settings 1`). So a member of
//! 0.1.7 keeps it in its state and its snapshots, without knowing what it means.

use super::Store;
use super::footprint::Footprint;
use crate::encoding::put_request;

/// In bytes.
const DEFAULT_LIMIT: usize = 2 << 30;

const OWNER: &[u8] = b"heardof:settings";
const PREFIX: &str = "heardof:maxmemory=";
/// In milliseconds.
const FOREVER: &[u8] = b"4000000000000000000";

/// The units of Redis' configuration.
const UNITS: [(&str, usize); 8] = [
    ("", 1),
    ("b", 1),
    ("k", 1000),
    ("kb", 1 << 10),
    ("m", 1_000_000),
    ("mb", 1 << 20),
    ("g", 1_000_000_000),
    ("gb", 1 << 30),
];

impl Store {
    /// The footprint of keys, locks, and long commands that have not arrived completely.
    pub(crate) fn used_bytes(&self) -> usize {
        self.keys.footprint() + self.locks.footprint() + self.parts.bytes()
    }

    /// In bytes; 0: there is no limit.
    pub(crate) fn limit_bytes(&self) -> usize {
        let parse = |lock: &[u8]| str::from_utf8(lock).ok()?.strip_prefix(PREFIX)?.parse().ok();
        self.locks.newest_of(OWNER).and_then(parse).unwrap_or(DEFAULT_LIMIT)
    }

    /// By how many bytes the data may still grow.
    pub(crate) fn free_bytes(&self) -> usize {
        match self.limit_bytes() {
            0 => usize::MAX,
            limit => limit.saturating_sub(self.used_bytes()),
        }
    }

    /// Whether expired keys or locks still count as used.
    pub(crate) fn is_reclaiming(&self) -> bool {
        self.keys.has_expired() || self.locks.has_ended()
    }

    /// Whether the request only extends a lease. A full store must not end leases early.
    pub(crate) fn is_renewal(&self, words: &[&[u8]]) -> bool {
        matches!(words, [name, owner, _]
            if name.eq_ignore_ascii_case(b"LEASE") && self.locks.has_lease(owner))
    }
}

/// Whether a client would change the setting with this owner or lock.
pub(crate) fn is_reserved(name: &[u8]) -> bool {
    name == OWNER || name.starts_with(PREFIX.as_bytes())
}

/// A number of bytes, such as `100mb`.
pub(crate) fn parse_bytes(word: &[u8]) -> Option<usize> {
    let text = str::from_utf8(word).ok()?;
    let (digits, unit) = text.split_at(text.bytes().take_while(u8::is_ascii_digit).count());
    let (_, factor) = UNITS.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(unit))?;
    digits.parse::<usize>().ok()?.checked_mul(factor)
}

/// Appends the requests of a transaction that sets the limit.
pub(crate) fn put_limit(out: &mut Vec<u8>, bytes: usize) {
    put_request(out, &[b"END", OWNER]);
    put_request(out, &[b"LEASE", OWNER, FOREVER]);
    put_request(out, &[b"LOCK", format!("{PREFIX}{bytes}").as_bytes(), OWNER]);
}

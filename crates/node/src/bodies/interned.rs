//! One copy in memory of equal bodies. For example, the vote, the lock and the decision of a state
//! share their block, although each was decoded from another message.
//!
//! The table belongs to the whole program, because `Value::decode` has no context. It keeps no body
//! alive, and no result depends on its content.

use super::{Digest, Hash, MIN_BODY};
use heardof_core::value::digest_bytes;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

#[derive(Clone)]
struct Entry {
    body: Weak<Vec<u8>>,
    digest: Option<Digest>,
}

struct Table {
    /// By a fast digest. A collision only costs a copy, because the bytes are compared.
    entries: BTreeMap<u64, Entry>,
    /// With so many entries, those of freed bodies are removed.
    purge_at: usize,
}

static TABLE: Mutex<Table> = Mutex::new(Table { entries: BTreeMap::new(), purge_at: 0 });

/// These bytes, shared with an equal body if there is one.
pub fn intern(bytes: Vec<u8>) -> Arc<Vec<u8>> {
    if bytes.len() < MIN_BODY {
        return Arc::new(bytes);
    }

    let key = digest_bytes(&bytes);
    lookup(key, &bytes).map_or_else(|| insert(key, owned(bytes.into()), None), |(body, _)| body)
}

/// The shared copy of a body, and its digest. A body is hashed once in its life.
pub(crate) fn with_digest(bytes: &[u8], hash: Hash) -> (Arc<Vec<u8>>, Digest) {
    let key = digest_bytes(bytes);
    let body = match lookup(key, bytes) {
        Some((body, Some(digest))) => return (body, digest),
        Some((body, None)) => body,
        None => owned(bytes.into()),
    };

    let digest = hash(bytes);
    (insert(key, body, Some(digest)), digest)
}

fn owned(bytes: Cow<'_, [u8]>) -> Arc<Vec<u8>> {
    let mut bytes = bytes.into_owned();
    bytes.shrink_to_fit();
    Arc::new(bytes)
}

fn table() -> MutexGuard<'static, Table> {
    TABLE.lock().unwrap_or_else(PoisonError::into_inner)
}

fn lookup(key: u64, bytes: &[u8]) -> Option<(Arc<Vec<u8>>, Option<Digest>)> {
    let Entry { body, digest } = table().entries.get(&key)?.clone();
    body.upgrade().filter(|body| body.as_slice() == bytes).map(|body| (body, digest))
}

fn insert(key: u64, body: Arc<Vec<u8>>, digest: Option<Digest>) -> Arc<Vec<u8>> {
    let mut table = table();
    if table.entries.len() >= table.purge_at {
        table.entries.retain(|_, entry| entry.body.strong_count() > 0);
        table.purge_at = 2 * table.entries.len() + 16;
    }

    table.entries.insert(key, Entry { body: Arc::downgrade(&body), digest });
    body
}

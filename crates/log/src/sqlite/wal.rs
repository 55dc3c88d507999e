//! Bounds the write-ahead log under overlapping views.
//!
//! SQLite restarts that log only while no reader uses it
//! (<https://sqlite.org/wal.html#avoiding_excessively_large_wal_files>). So while it is too long,
//! new views wait until the open ones are dropped.
//!
//! A program may keep a view until it has the next one, so a pause is limited. After a pause in
//! vain the log may double, and the next pause is twice as long. For example, views of 5 s defeat
//! the pauses of 2 s and 4 s, and from then on every pause succeeds.

use super::binding::{Access, Open};
use std::path::Path;
use std::time::Duration;

const MAX_WAL_BYTES: u64 = 64 << 20;
const FIRST_MAX_PAUSE: Duration = Duration::from_secs(2);

/// It waits for no reader, and is as durable as the checkpoints of the session.
const CHECKPOINT: &str = "
    PRAGMA busy_timeout = 0;
    PRAGMA synchronous = FULL;
    PRAGMA fullfsync = ON;
    PRAGMA wal_checkpoint(TRUNCATE);";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Admission {
    Open,
    Wait,
    /// The view opens, although the pause has not shortened the log.
    OpenAfterPause,
}

/// Decides when a new view opens.
#[derive(Clone, Copy)]
pub(super) struct ViewGate {
    max_bytes: u64,
    max_pause: Duration,
    paused_at: Option<Duration>,
}

impl ViewGate {
    pub(super) fn new() -> ViewGate {
        ViewGate { max_bytes: MAX_WAL_BYTES, max_pause: FIRST_MAX_PAUSE, paused_at: None }
    }

    /// `wal_bytes` is the result of [`shorten`], and `now` a monotonic time.
    pub(super) fn admit(&mut self, wal_bytes: u64, now: Duration) -> Admission {
        if wal_bytes <= MAX_WAL_BYTES {
            // The longer pause stays, because later views are probably as long.
            *self = ViewGate { max_pause: self.max_pause, ..ViewGate::new() };
        }
        if wal_bytes <= self.max_bytes {
            return Admission::Open;
        }

        let paused_at = *self.paused_at.get_or_insert(now);
        if now.saturating_sub(paused_at) < self.max_pause {
            return Admission::Wait;
        }

        let max_pause = self.max_pause.saturating_mul(2);
        *self = ViewGate { max_bytes: 2 * wal_bytes, max_pause, paused_at: None };
        Admission::OpenAfterPause
    }
}

/// Empties the write-ahead log of a database if it is too long and nothing uses it. Returns the
/// length that remains.
pub(super) fn shorten(open: Open, database: &Path) -> u64 {
    let path = database
        .with_file_name(format!("{}-wal", database.file_name().unwrap_or_default().display()));
    let length = || std::fs::metadata(&path).map_or(0, |file| file.len());

    if length() > MAX_WAL_BYTES {
        // A checkpoint that fails changes no data, and the length shows its failure.
        let _ = open(database, Access::Write).and_then(|db| db.script(CHECKPOINT));
    }
    length()
}

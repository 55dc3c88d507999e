//! What a command takes from the log: its time, and random numbers. For example, all replicas
//! compute the second `random()` of a command as
//!
//! ```text
//!   SHA-256 of  seed 16 │ time in ms 8 │ draw = 1, in 8 │ block = 0, in 8      little-endian
//! ```
//!
//! A stored command keeps its outcome, so this never changes.

use heardof_net::sha256;
use std::time::Duration;

/// The most bytes of `randomblob`. The limit on steps does not count their computation.
pub(super) const MAX_RANDOM_BYTES: u64 = 16 << 20;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) struct Inputs {
    pub(super) time: Duration,
    /// `None` under the rules that reject `'now'` and random numbers.
    pub(super) seed: Option<[u64; 2]>,
}

impl Inputs {
    /// The endless bytes of the call with this number.
    fn bytes(self, draw: u64) -> Option<impl Iterator<Item = u8>> {
        let [first, second] = self.seed?;
        let time = self.time.as_millis() as u64;
        Some((0..).flat_map(move |block| {
            sha256([first, second, time, draw, block].map(u64::to_le_bytes).as_flattened())
        }))
    }

    /// As in SQLite, it is never the least integer, whose `abs` would fail.
    pub(super) fn random(self, draw: u64) -> Option<i64> {
        let bytes = self.bytes(draw)?.take(8);
        let number = bytes.fold(0, |number, byte| number << 8 | i64::from(byte));
        Some(if number == i64::MIN { 0 } else { number })
    }

    pub(super) fn random_blob(self, draw: u64, length: usize) -> Option<Vec<u8>> {
        Some(self.bytes(draw)?.take(length).collect())
    }
}

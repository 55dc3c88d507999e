//! How large journals are. A journal is filled before its use, so it takes all its space at once.
//! A log therefore begins with a small one, and each that is used up has a larger successor:
//! 2, 8, 32, 32 .. MB.

use crate::journal::SECTOR;
use crate::platform::environment::Environment;

/// The size of the journals of a busy log. Only these are reused.
pub(super) const JOURNAL_BYTES: u64 = 32 << 20;
const MIN_JOURNAL_BYTES: u64 = 2 << 20;
/// The journal after a restart is needed at once, and so has at most this size.
pub(super) const MAX_RESTART_BYTES: u64 = 8 << 20;
/// The next journal begins when a large one has this much space left.
pub(super) const SWITCH_BYTES: u64 = 2 << 20;
/// The successor of a journal has this multiple of what was written when its preparation begins,
/// which is after a quarter.
const BYTES_PER_WRITTEN_BYTE: u64 = 16;

/// The size of the first journal of a run. `last` is the length of the one before it, or 0.
pub(super) fn first(env: &Environment, last: u64) -> u64 {
    rounded(env, last.min(env.scaled(MAX_RESTART_BYTES)))
}

/// The size of the successor of a journal, of whose `capacity` so many bytes are `used`.
pub(super) fn next(env: &Environment, used: u64, capacity: u64) -> u64 {
    rounded(env, capacity.max(BYTES_PER_WRITTEN_BYTE * used))
}

/// How much space a journal has left when its successor begins.
pub(super) fn margin(env: &Environment, capacity: u64) -> u64 {
    env.scaled(SWITCH_BYTES).min(capacity / 4)
}

/// A power of two within the bounds, so that each quarter of it is whole sectors.
fn rounded(env: &Environment, bytes: u64) -> u64 {
    let least = env.scaled(MIN_JOURNAL_BYTES).max(4 * SECTOR as u64);
    (1 << bytes.max(least).ilog2()).min(env.scaled(JOURNAL_BYTES))
}

#[cfg(test)]
mod tests {
    use super::*;

    const KB: u64 = 1 << 10;
    const MB: u64 = 1 << 20;

    #[test]
    fn only_writes_make_journals_larger() {
        let env = Environment::os();
        for (last, expected) in [(0, 2), (2, 2), (3, 2), (8, 8), (32, 8), (100, 8)] {
            assert_eq!(first(&env, last * MB), expected * MB, "after {last} MB");
        }
        for (used, capacity, expected) in [
            (KB, 2, 2),
            (513 * KB, 2, 8),
            (KB, 8, 8),
            (2 * MB + 1, 8, 32),
            (KB, 32, 32),
            (64 * MB, 65, 32),
            (0, 0, 2),
        ] {
            assert_eq!(next(&env, used, capacity * MB), expected * MB, "{used} of {capacity} MB");
        }
    }
}

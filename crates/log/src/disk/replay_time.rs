//! How long a start would take to replay the journals. For example, a hundred short commands that
//! each sort a large collection make a snapshot due, although the journals have hardly grown.
//!
//! The watchdog's samples estimate that time, so no command reads a clock.

use crate::platform::environment::TICK;

/// A replay of so many ticks is too long, unless the state is large.
const MAX_TICKS: u32 = 2;
/// A replay may take so many nanoseconds for each byte of the snapshot. Writing that byte takes
/// about a tenth, so snapshots add little to the work of the commands.
const NANOS_PER_SNAPSHOT_BYTE: u64 = 100;

/// Its methods take the [ticks of all commands](crate::activity::Activity::command_ticks).
#[derive(Default)]
pub(super) struct ReplayTime {
    ticks_in_snapshot: u32,
}

impl ReplayTime {
    /// A snapshot has all commands so far.
    pub(super) fn reset(&mut self, ticks: u32) {
        self.ticks_in_snapshot = ticks;
    }

    #[inline]
    pub(super) fn is_long(&self, ticks: u32, snapshot_bytes: u64) -> bool {
        let ticks = ticks.wrapping_sub(self.ticks_in_snapshot);
        ticks >= MAX_TICKS
            && (TICK * ticks).as_nanos() >= (snapshot_bytes * NANOS_PER_SNAPSHOT_BYTE).into()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_large_state_allows_a_longer_replay() {
        let mut time = ReplayTime::default();
        time.reset(7);
        for (ticks, bytes, is_long) in
            [(8, 0, false), (9, 0, true), (26, 100_000_000, false), (27, 100_000_000, true)]
        {
            assert_eq!(time.is_long(ticks, bytes), is_long, "{ticks} ticks, {bytes} bytes");
        }
    }
}

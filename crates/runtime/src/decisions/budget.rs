//! Limits the work that a peer can cause. For example, a peer that asks for the same block again
//! and again gets 32 MB a second, and other peers get as much.

/// The time that a byte costs, in nanoseconds.
const NANOS_PER_BYTE: u64 = 30;
/// A look into the store costs at least as much as this many bytes: 8 000 fit into a second.
const LOOKUP_BYTES: usize = 4096;
/// How far a peer may be in advance, in nanoseconds.
const BURST: u64 = 250_000_000;

#[derive(Clone, Copy, Default)]
pub(super) struct Budget {
    /// When all that was spent is paid for.
    paid_at: u64,
}

impl Budget {
    pub(super) fn allows(self, now: u64) -> bool {
        self.paid_at <= now + BURST
    }

    pub(super) fn spend(&mut self, now: u64, bytes: usize) {
        self.paid_at = self.paid_at.max(now) + bytes.max(LOOKUP_BYTES) as u64 * NANOS_PER_BYTE;
    }
}

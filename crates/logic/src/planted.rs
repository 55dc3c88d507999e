//! Bugs to plant, which the campaign of random algorithms has to find (`crates/canaries`). `heardof_prove::planted` describes them.

use std::sync::atomic::{AtomicBool, Ordering};

/// Whether `choice-drawn-out` is planted.
pub static CHOICE_DRAWN_OUT: AtomicBool = AtomicBool::new(false);
/// Whether `phase-is-count` is planted.
pub static PHASE_IS_COUNT: AtomicBool = AtomicBool::new(false);

#[inline(always)]
pub(crate) fn planted(bug: &AtomicBool) -> bool {
    cfg!(feature = "canaries") && bug.load(Ordering::Relaxed)
}

//! Bugs to inject, which the campaign of random algorithms has to find (`testing/canaries`).
//! `heardof_prove::injected_bug` describes them.

use std::sync::atomic::{AtomicBool, Ordering};

/// Whether `choice-drawn-out` is injected.
pub static CHOICE_DRAWN_OUT: AtomicBool = AtomicBool::new(false);
/// Whether `phase-is-count` is injected.
pub static PHASE_IS_COUNT: AtomicBool = AtomicBool::new(false);

#[inline(always)]
pub(crate) fn injected(bug: &AtomicBool) -> bool {
    cfg!(feature = "canaries") && bug.load(Ordering::Relaxed)
}

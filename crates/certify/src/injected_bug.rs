//! A bug to inject, which the campaign of random algorithms has to find (`testing/canaries`). This
//! crate depends on no other, so it has its own switch.

#[cfg(feature = "canaries")]
use std::sync::atomic::{AtomicBool, Ordering};

/// Whether counts, values and phases do not meet in formulas: good certificates are rejected.
#[cfg(feature = "canaries")]
pub static SORTS_APART: AtomicBool = AtomicBool::new(false);

#[cfg(feature = "canaries")]
pub(crate) fn sorts_apart() -> bool {
    SORTS_APART.load(Ordering::Relaxed)
}

#[cfg(not(feature = "canaries"))]
pub(crate) const fn sorts_apart() -> bool {
    false
}

//! Finds out whether the crate of an object has overflow checks. No `cfg` tells that, so it computes
//! `0 - 1` in code of that crate, and expects a panic.

use super::ObjectError;
use heardof_core::Value;
use std::cell::Cell;
use std::hint::black_box;
use std::panic;
use std::sync::Once;

thread_local! {
    static IS_PROBING: Cell<bool> = const { Cell::new(false) };
}

pub(super) fn check<O: Value>() -> Result<(), ObjectError> {
    if cfg!(panic = "abort") {
        return Err(ObjectError::Aborts);
    }

    // The hook stays, because a second exchange could lose one that another thread sets meanwhile.
    static HOOK: Once = Once::new();
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if !IS_PROBING.get() {
                previous(info);
            }
        }));
    });

    IS_PROBING.set(true);
    let wraps = panic::catch_unwind(|| O::heardof_decrement(black_box(0))).is_ok();
    IS_PROBING.set(false);
    if wraps { Err(ObjectError::Wraps) } else { Ok(()) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(heardof::prelude::Data)]
    struct Checked;

    #[test]
    fn only_code_that_panics_at_an_overflow_passes() {
        // All profiles of this workspace have the checks. A type without the derive wraps.
        assert_eq!(check::<Checked>(), Ok(()));
        assert_eq!(check::<u64>(), Err(ObjectError::Wraps));
    }
}

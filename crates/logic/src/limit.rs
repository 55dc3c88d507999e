//! Limits on the work, the memory and the time of passes over terms.
//!
//! A formula shares its subterms, so a pass can take exponentially longer than the formula is
//! large. No pass has to guard against that itself: [`Terms`](crate::term::Terms) counts every term
//! that is read or built, and once a limit is exceeded the stack unwinds to [`within`], which
//! returns an error. The panic hook is not called. Limits belong to the thread; outside of `within`
//! there are none.
//!
//! ```
//! use heardof_logic::limit::{Exceeded, Limits, within};
//! use heardof_logic::term::Terms;
//!
//! let mut terms = Terms::new();
//! let endless = || (0..).for_each(|k| _ = terms.int(k));
//! assert_eq!(within(Limits::memory(1 << 20), endless), Err(Exceeded::Memory(1 << 20)));
//! ```

use crate::clock::Stopwatch;
use std::cell::Cell;
use std::fmt;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::time::Duration;

/// Steps between two comparisons with the limits on steps and time.
const STEPS_PER_CHECK: u32 = 4096;

/// What a computation may use.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limits {
    bytes: u64,
    steps: u64,
    time: Duration,
}

impl Limits {
    /// At most about `bytes` for new terms.
    pub const fn memory(bytes: u64) -> Limits {
        Limits { bytes, steps: u64::MAX, time: Duration::MAX }
    }
    /// Also at most about `steps` accesses to terms. This limit is the same on every machine.
    pub const fn and_steps(self, steps: u64) -> Limits {
        Limits { steps, ..self }
    }
    /// Also at most `time` on the clock.
    pub const fn and_time(self, time: Duration) -> Limits {
        Limits { time, ..self }
    }
}

/// The limit that stopped a computation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Exceeded {
    /// The limit on memory, in bytes.
    Memory(u64),
    /// The limit on steps.
    Steps(u64),
    /// The limit on time.
    Time,
    /// A constant in a formula does not fit into 64 bits.
    Number,
}

impl fmt::Display for Exceeded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Exceeded::Memory(bytes) => {
                write!(f, "the memory limit of {} MiB was reached", bytes >> 20)
            }
            Exceeded::Steps(steps) => write!(f, "the limit of {steps} steps was reached"),
            Exceeded::Time => f.write_str("the time limit was reached"),
            Exceeded::Number => f.write_str("a constant in a formula does not fit into 64 bits"),
        }
    }
}

impl std::error::Error for Exceeded {}

/// What the innermost call of [`within`] has used.
#[derive(Clone, Copy)]
struct Usage {
    limits: Limits,
    clock: Stopwatch,
    steps: u64,
    bytes: u64,
}

thread_local! {
    static USAGE: Cell<Option<Usage>> = const { Cell::new(None) };
    static STEPS_SINCE_CHECK: Cell<u32> = const { Cell::new(0) };
}

/// Runs `work` under `limits`, which replace those of an enclosing call until it returns.
///
/// # Errors
/// When a limit is exceeded. Terms remain valid then; anything else that `work` was changing may be
/// incomplete.
pub fn within<T>(limits: Limits, work: impl FnOnce() -> T) -> Result<T, Exceeded> {
    let outer =
        USAGE.replace(Some(Usage { limits, clock: Stopwatch::start(), steps: 0, bytes: 0 }));
    let outer_steps = STEPS_SINCE_CHECK.replace(0);
    let result = catch_unwind(AssertUnwindSafe(work));
    USAGE.set(outer);
    STEPS_SINCE_CHECK.set(outer_steps);
    result.map_err(|payload| match payload.downcast::<Exceeded>() {
        Ok(exceeded) => *exceeded,
        Err(panic) => resume_unwind(panic),
    })
}

/// Counts one step. For loops that may run long without touching a term.
#[inline]
pub fn step() {
    // One access: `LocalKey::set` is slow where the code is optimised for size.
    let steps = STEPS_SINCE_CHECK.with(|steps| steps.replace(steps.get() + 1)) + 1;
    if steps == STEPS_PER_CHECK {
        check();
    }
}

#[cold]
fn check() {
    STEPS_SINCE_CHECK.set(0);
    let Some(mut usage) = USAGE.get() else { return };
    usage.steps += u64::from(STEPS_PER_CHECK);
    USAGE.set(Some(usage));
    if usage.steps > usage.limits.steps {
        stop(Exceeded::Steps(usage.limits.steps));
    }
    check_time();
}

/// Looks at the clock now. For loops whose iterations are slow.
pub fn check_time() {
    if let Some(usage) = USAGE.get()
        && usage.clock.elapsed() > usage.limits.time
    {
        stop(Exceeded::Time);
    }
}

/// Counts memory that is about to be allocated.
pub fn allocate(bytes: usize) {
    let Some(mut usage) = USAGE.get() else { return };
    usage.bytes = usage.bytes.saturating_add(bytes as u64);
    USAGE.set(Some(usage));
    if usage.bytes > usage.limits.bytes {
        stop(Exceeded::Memory(usage.limits.bytes));
    }
}

/// The result of checked arithmetic on the constants of a formula. A wrapped number would make the
/// formula wrong.
///
/// # Panics
/// When there is none, outside of [`within`].
pub(crate) fn representable(number: Option<i64>) -> i64 {
    number.unwrap_or_else(|| {
        assert!(USAGE.get().is_some(), "{}", Exceeded::Number);
        stop(Exceeded::Number)
    })
}

fn stop(exceeded: Exceeded) -> ! {
    // Destructors that run during unwinding must not be stopped again.
    USAGE.set(None);
    resume_unwind(Box::new(exceeded))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::term::{Term, Terms};

    const ROOMY: Limits = Limits::memory(1 << 30);

    /// A formula of 180 terms that is 2^60 terms when written out.
    fn shared(terms: &mut Terms) -> Term {
        let one = terms.int(1);
        (0..60).fold(terms.n(), |k, _| {
            let (small, next) = (terms.le(k, one), terms.add([k, one]));
            terms.ite(small, next, k)
        })
    }

    #[test]
    fn a_pass_that_only_reads_terms_is_stopped_by_steps_and_by_time() {
        let mut terms = Terms::new();
        let formula = shared(&mut terms);
        assert_eq!(terms.extent(formula).size, u32::MAX);
        assert_eq!(
            within(ROOMY.and_steps(10_000), || terms.show(formula)),
            Err(Exceeded::Steps(10_000))
        );
        assert_eq!(
            within(ROOMY.and_time(Duration::ZERO), || terms.show(formula)),
            Err(Exceeded::Time)
        );
    }

    #[test]
    fn an_overflow_is_an_error() {
        let mut terms = Terms::new();
        let large = terms.int(i64::MAX);
        assert_eq!(within(ROOMY, || terms.times(2, large)), Err(Exceeded::Number));
        assert_eq!(within(ROOMY, || terms.add([large, large])), Err(Exceeded::Number));
    }

    #[test]
    fn the_outer_limits_apply_again_after_an_inner_call() {
        let outer = within(Limits::memory(100), || {
            assert_eq!(within(Limits::memory(1), || allocate(2)), Err(Exceeded::Memory(1)));
            assert_eq!(within(ROOMY, || allocate(200)), Ok(()));
            allocate(101);
        });
        assert_eq!(outer, Err(Exceeded::Memory(100)));
    }

    #[test]
    #[should_panic = "a defect"]
    fn a_panic_is_not_taken_for_a_limit() {
        let _ = within(ROOMY, || panic!("a defect"));
    }
}

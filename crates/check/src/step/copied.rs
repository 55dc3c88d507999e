//! Gives the stepper of another thread the same numbers for states, so that rows need no translation.
//!
//! Numbers are given in the order of first sight. So a stepper that numbers nothing by itself gets the
//! same ones by adding the same values in the same order.

use super::Stepper;
use super::locals::{Additions, Counts};

/// How many numbers have been copied.
#[derive(Default)]
pub(crate) struct Copied {
    locals: Counts,
    procs: usize,
}

/// The local states and processes that a stepper has numbered since the last copy.
pub(crate) struct Numbers {
    locals: Additions,
    procs: Vec<(u32, u32)>,
    /// The number of the first of `procs`.
    first_proc: usize,
}

impl Stepper<'_> {
    /// What has a number and is not yet `copied`. It then counts as copied.
    pub(crate) fn numbers_after(&self, copied: &mut Copied) -> Numbers {
        let first_proc = std::mem::replace(&mut copied.procs, self.procs.values().len());
        Numbers {
            locals: self.locals.additions(&mut copied.locals),
            procs: self.procs.values()[first_proc..].to_vec(),
            first_proc,
        }
    }

    pub(crate) fn copy_numbers(&mut self, Numbers { locals, procs, first_proc }: Numbers) {
        self.locals.add(locals);
        for (number, proc) in (first_proc..).zip(procs) {
            assert_eq!(self.procs.number(proc) as usize, number, "a copy has the same numbers");
        }
    }
}

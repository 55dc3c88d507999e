//! Members of an `impl` that could override a marked function of the problem.

mod base;
use base::*;

macro_rules! nothing {
    () => {};
}

#[pure]
impl AtomicCommit for X {
    nothing!();
    fn vote(&self) -> bool {
        self.ready
    }
    fn decision(&self) -> Option<bool> {
        None
    }
}

fn main() {}

//! What a session needs from its environment. The command `explore` provides files and a clock.

use heardof_check::Interrupt;
use heardof_core::ir::Algorithm;
use heardof_reader::File;
use std::time::Duration;

/// The environment of a session.
pub trait Host {
    /// Reads the algorithm `name` if its source has changed since the last call. An error contains
    /// the rendered diagnostics.
    fn changed_algorithm(&mut self, name: &str) -> Option<Result<Algorithm, String>>;

    /// The files from which the algorithm was last read. A compiled algorithm has none.
    fn sources(&self) -> &[File];

    /// A monotonic clock.
    fn now(&self) -> Duration;

    /// Calls `work` once, and raises its interrupt after `time` or when memory runs short.
    fn run_limited(&self, time: Duration, work: &mut dyn FnMut(&Interrupt));
}

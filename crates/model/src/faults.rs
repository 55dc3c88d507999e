//! The fault models. The public path is `process`.

/// What faulty processes may do.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Debug)]
pub enum Faults {
    /// Messages may be missing, nothing else.
    Benign,
    /// In each round up to `at_most` of the messages that a process hears are arbitrary.
    Value {
        /// α
        at_most: usize,
    },
    /// Up to `at_most` processes may send arbitrary messages.
    Byzantine {
        /// f
        at_most: usize,
    },
}

/// The most Byzantine processes that `faults` allows.
pub fn max_byzantine(faults: Faults) -> usize {
    if let Faults::Byzantine { at_most } = faults { at_most } else { 0 }
}

//! What the report of a proof says of a `Sequential` object, in place of processes and rounds.
//!
//! Example: `covers: every sequence of operations and timers, at any times that never go back`.

use heardof_core::ir::Algorithm;
use heardof_core::ir::objects::claims::{is_implicit, is_timed};

/// Whether a requirement is one that the user has written, or that the inference has found.
pub(super) fn is_shown(algorithm: &Algorithm, requirement: &str) -> bool {
    !algorithm.is_object() || !is_implicit(algorithm, requirement)
}

/// What is proved, and what is only tested.
pub(super) fn coverage(algorithm: &Algorithm) -> String {
    let steps = match is_timed(algorithm) {
        true => "operations and timers, at any times below 2^48 ms that never go back",
        false => "operations",
    };
    format!(
        "covers: every sequence of {steps}\n\
         in a service, also proved: the algorithm by which the replicas agree on that sequence\n\
         tested, not proved: the code around it: storage, snapshots, membership, timers and clients\n"
    )
}

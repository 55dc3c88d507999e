//! Finds the records that may rest on a fault of an earlier prover.
//!
//! Example: 0.1.7 proved the object of a `Replicated` on a copy with other integer types. Its record
//! for `Raft`, which it proved as written, is as good as a new one.

use super::Record;
use heardof_core::ir::Algorithm;
use std::fmt;

/// The version of the rules by which `prove` derives one algorithm from another.
pub(super) const PROVER_VERSION: u8 = 2;

/// A record that covers its algorithm, and should be renewed. The service starts, so that its data
/// stays available.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Outdated {
    /// The name of the algorithm.
    pub algorithm: String,
    /// The command that renews its record.
    pub command: String,
}

impl Outdated {
    /// `None` unless the proof in `record` is of an algorithm that earlier rules have derived.
    pub(super) fn of(record: &Record, algorithm: &Algorithm) -> Option<Outdated> {
        let has_object =
            algorithm.generics.iter().any(|(_, bounds, _)| bounds.contains("Sequential"));
        let is_derived = has_object
            || !algorithm.components.is_empty()
            || algorithm.adversary.is_some()
            || algorithm.linearization_order().is_some();

        let is_earlier = record.prover.is_none_or(|version| version < PROVER_VERSION);
        (is_derived && is_earlier).then(|| Outdated {
            algorithm: algorithm.name.clone(),
            command: record.command.clone(),
        })
    }
}

impl fmt::Display for Outdated {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Outdated { algorithm, command } = self;
        write!(
            f,
            "the proof record of {algorithm} is from a release before 0.2.0, whose proof could miss \
             an overflow or a panic; renew it: run `{command}` in its crate, and build again"
        )
    }
}

//! The wrong axioms that can be injected into the prover, each with an algorithm that uses the
//! operation.

use heardof_prove::injected_bug::Bug;

/// Each bug, and the file of its algorithm relative to the root of the repository.
pub const WRONG_AXIOMS: [(Bug, &str); 14] = [
    (Bug::RankedBelowZero, "crates/prove/testdata/translation/negative_rank.rs"),
    (Bug::SumEndsAtN, "testdata/sums/tally.rs"),
    (Bug::MinOfNothing, "algorithms/src/flood_min.rs"),
    (Bug::TieTakesLargest, "algorithms/src/one_third_rule.rs"),
    (Bug::KeysNeverTie, "algorithms/src/short_last_voting.rs"),
    (Bug::SuccessorDiffers, "crates/prove/testdata/translation/ring.rs"),
    (Bug::RemainderPositive, "crates/prove/testdata/translation/ring.rs"),
    (Bug::JoinIsArgument, "algorithms/src/lattice_agreement.rs"),
    (Bug::LoopChangesOnce, "crates/prove/testdata/loops/ladder.rs"),
    (Bug::LoopStepSkipped, "crates/prove/testdata/loops/handler.rs"),
    (Bug::FewerFaults, "algorithms/src/ate.rs"),
    (Bug::KernelForgets, "algorithms/src/flood_min.rs"),
    (Bug::WordTooNarrow, "crates/prove/testdata/translation/ring.rs"),
    (Bug::AnyValueOccurs, "crates/prove/testdata/translation/first_coordinator.rs"),
];

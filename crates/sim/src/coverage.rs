//! How much of an algorithm a run has tested. A run without failures is evidence only as far as its properties were required.
//!
//! Example: a long-lived run of three processes that violates `#[safety] fn uniform` in round 4 covers twelve process-rounds.

use std::collections::BTreeMap;

/// What one run, or the sum of many, has tested.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Coverage {
    /// The replayed process-rounds after which the properties were required, because the assumed predicates held.
    pub judged_rounds: u64,
    /// In how many of these rounds the algorithm read a request.
    pub requests_read: u64,
    /// For each assumption, the number of runs that violated it.
    pub violated: BTreeMap<&'static str, u64>,
}

impl Coverage {
    /// Adds the coverage of other runs.
    pub fn add(&mut self, other: &Coverage) {
        self.judged_rounds += other.judged_rounds;
        self.requests_read += other.requests_read;
        other.violated.iter().for_each(|(name, runs)| *self.violated.entry(name).or_default() += runs);
    }
}

//! How much of an algorithm a run has tested. A run without failures is evidence only as far as its
//! properties were required.
//!
//! Example: a long-lived run of three processes that violates `#[safety] fn uniform` in round 4
//! covers twelve process-rounds.

use heardof_node::faulty::Lie;
use std::collections::BTreeMap;

/// What one run, or the sum of many, has tested.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct Coverage {
    /// The replayed process-rounds after which the properties were required, because the assumed
    /// predicates held.
    pub judged_rounds: u64,
    /// In how many of these rounds the algorithm read a request.
    pub requests_read: u64,
    /// For each assumption, the number of runs that violated it.
    pub violated: BTreeMap<&'static str, u64>,
    /// For each lie, the number of runs in which it was told.
    pub runs_with_lie: BTreeMap<Lie, u64>,
    /// For each lie, the number of messages and claims that it affected.
    pub lies: BTreeMap<Lie, u64>,
    /// The runs with faulty members.
    pub faulty_runs: u64,
    /// How many forged and altered messages were delivered to the algorithm.
    pub forged_delivered: u64,
}

impl Coverage {
    /// Adds the coverage of other runs.
    pub fn add(&mut self, other: &Coverage) {
        self.judged_rounds += other.judged_rounds;
        self.requests_read += other.requests_read;
        other
            .violated
            .iter()
            .for_each(|(name, runs)| *self.violated.entry(name).or_default() += runs);
        other
            .runs_with_lie
            .iter()
            .for_each(|(lie, runs)| *self.runs_with_lie.entry(*lie).or_default() += runs);
        other.lies.iter().for_each(|(lie, times)| *self.lies.entry(*lie).or_default() += times);
        self.faulty_runs += other.faulty_runs;
        self.forged_delivered += other.forged_delivered;
    }

    /// Counts lies of a single run.
    pub(crate) fn count_lie(&mut self, lie: Lie, times: u64) {
        if times > 0 {
            self.runs_with_lie.insert(lie, 1);
            *self.lies.entry(lie).or_default() += times;
        }
    }
}

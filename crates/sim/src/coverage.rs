//! How much of an algorithm a run has tested. A run without failures is evidence only as far as its
//! properties were required.
//!
//! Example: a long-lived run of three processes that violates `#[safety] fn uniform` in round 4
//! covers twelve process-rounds.

use crate::conditions::Condition;
use crate::history::Judgement;
use heardof_node::faulty::Lie;
use std::collections::BTreeMap;
use std::fmt;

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
    /// See [`Choices::with_progress`](crate::Choices::with_progress).
    pub progress: ProgressCoverage,
    /// The answers of a `Linearizable` algorithm in the instances within its assumptions.
    pub answers: u64,
    /// How many of them were found to be linearizable in real time.
    pub linearizable_answers: u64,
    /// The histories that are not, until they become the failures of their run.
    pub(crate) anomalies: Vec<String>,
}

/// What runs have shown of the progress of a long-lived algorithm. The key `None` stands for a
/// healthy network.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[non_exhaustive]
pub struct ProgressCoverage {
    /// The runs in which a log had to make progress.
    pub runs: BTreeMap<Option<Condition>, u64>,
    /// Those that fail because it did not.
    pub stalls: BTreeMap<Option<Condition>, Finding>,
    /// Those that stall without failing: the lock-step model stalls too, and the algorithm does not
    /// claim `ReplicatedLog`.
    pub limitations: BTreeMap<Option<Condition>, Finding>,
    /// The requests that committed in the other runs.
    pub committed: u64,
    /// The runs in which every message arrived in time after the faults.
    pub timely_runs: u64,
    /// In how many of these a `ready` prevented all good phases.
    pub early_ready: BTreeMap<EarlyReady, u64>,
}

/// Runs that stall, and the first of them.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Finding {
    /// How many.
    pub runs: u64,
    /// The lowest seed.
    pub seed: u64,
    /// What happens with that seed.
    pub says: String,
}

/// A `ready` that ends its round before a liveness predicate holds.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub struct EarlyReady {
    /// The name of the round.
    pub round: &'static str,
    /// The name of the predicate.
    pub predicate: &'static str,
}

impl fmt::Display for EarlyReady {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`ready` ends {} before `{}` holds", self.round, self.predicate)
    }
}

impl Finding {
    pub(crate) fn new(seed: u64, says: String) -> Finding {
        Finding { runs: 1, seed, says }
    }

    fn add(&mut self, other: &Finding) {
        let first = if other.seed < self.seed { other } else { &*self };
        *self = Finding { runs: self.runs + other.runs, ..first.clone() };
    }
}

impl ProgressCoverage {
    fn add(&mut self, other: &ProgressCoverage) {
        self.committed += other.committed;
        self.timely_runs += other.timely_runs;
        for (condition, runs) in &other.runs {
            *self.runs.entry(*condition).or_default() += runs;
        }
        for (early, runs) in &other.early_ready {
            *self.early_ready.entry(*early).or_default() += runs;
        }

        for (sum, more) in
            [(&mut self.stalls, &other.stalls), (&mut self.limitations, &other.limitations)]
        {
            for (condition, found) in more {
                let entry = sum.entry(*condition);
                entry.and_modify(|known| known.add(found)).or_insert_with(|| found.clone());
            }
        }
    }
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
        self.progress.add(&other.progress);
        self.answers += other.answers;
        self.linearizable_answers += other.linearizable_answers;
        self.anomalies.extend_from_slice(&other.anomalies);
    }

    /// Counts the history of one instance.
    pub(crate) fn count_history(&mut self, instance: usize, judgement: Judgement) {
        self.answers += judgement.answers;
        self.linearizable_answers += judgement.linearizable;
        self.anomalies.extend(judgement.violation.map(|why| format!("instance {instance}: {why}")));
    }

    /// Counts lies of a single run.
    pub(crate) fn count_lie(&mut self, lie: Lie, times: u64) {
        if times > 0 {
            self.runs_with_lie.insert(lie, 1);
            *self.lies.entry(lie).or_default() += times;
        }
    }
}

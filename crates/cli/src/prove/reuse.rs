//! Reuses the proofs of earlier runs on a file. Reasons: docs/reasons/prover.md.
//!
//! For example, a run proves the goal G from the hypotheses A and B, and stores that fact. A later
//! condition with the goal G and the hypotheses A, B and C is then valid without a search.

mod digest;
mod store;

use crate::args::{self, SolverChoice};
use crate::registry::Entry;
use digest::Digests;
use heardof_prove::condition::{Condition, Hypothesis, Problem};
use heardof_prove::prove::{Method, Proof, Settings, Verdict};
use heardof_prove::solver::cache_directory;
use heardof_prove::solver::{Options, Solver};
use std::time::Duration;
use store::Store;

/// The proofs of one problem that earlier runs have found, and the store for new ones.
pub(crate) struct Reuse<'a> {
    pub problem: &'a Problem,
    cache: Option<Cache>,
    /// In the order of the conditions.
    is_reused: Vec<bool>,
}

impl<'a> Reuse<'a> {
    /// Looks up every condition. Without a usable cache nothing is reused.
    pub(crate) fn new(
        entry: &Entry,
        problem: &'a Problem,
        args: &args::Prove,
        settings: &Settings,
    ) -> Reuse<'a> {
        // A second solver may doubt a proof after it would have been stored.
        let is_enabled =
            !entry.sources.is_empty() && args.aids.reuses() && args.solver != SolverChoice::Both;
        let cache = is_enabled.then(|| Cache::open(entry, problem, settings)).flatten();

        // The cache has neither the steps of a proof nor its strategy.
        let readable = cache.as_ref().filter(|_| !args.asks_for_proofs() && args.ways.is_none());
        let is_known = |condition| readable.is_some_and(|cache| cache.proves(condition));
        let is_reused = problem.conditions.iter().map(is_known).collect();
        Reuse { problem, cache, is_reused }
    }

    /// Whether each condition has a proof from an earlier run.
    pub(crate) fn reused(&self) -> &[bool] {
        &self.is_reused
    }

    /// The problem with only the conditions that need a search.
    pub(crate) fn remaining(&self) -> Problem {
        let mut problem = self.problem.clone();
        let mut is_reused = self.is_reused.iter();
        problem.conditions.retain(|_| is_reused.next() == Some(&false));
        problem
    }

    /// Stores a result at once if it is a proof, so that an interrupted run keeps its work.
    pub(crate) fn record(&self, proof: &Proof) {
        let Some(cache) = &self.cache else { return };
        let mut named = self.problem.conditions.iter().filter(|c| c.name == proof.name);
        if let (Some(condition), None) = (named.next(), named.next()) {
            cache.record(condition, proof);
        }
    }

    /// The results of all conditions, given those of [`Reuse::remaining`].
    pub(crate) fn complete(&self, searched: Vec<Proof>) -> Vec<Proof> {
        let mut searched = searched.into_iter();
        let result = |(condition, is_reused): (&Condition, &bool)| match is_reused {
            // Like the solver's own proofs, a reused one has no steps.
            true => Proof {
                name: condition.name.clone(),
                kind: condition.kind,
                verdict: Verdict::Proved(Method::Quantified),
                way: None,
                time: Duration::ZERO,
            },
            false => searched.next().expect("every remaining condition has a result"),
        };
        self.problem.conditions.iter().zip(&self.is_reused).map(result).collect()
    }
}

struct Cache {
    store: Store,
    digests: Digests,
}

impl Cache {
    fn open(entry: &Entry, problem: &Problem, settings: &Settings) -> Option<Cache> {
        let owner = format!("{} {}", entry.name, prover_identity(settings)?);
        let store = Store::open(&cache_directory()?.join("proofs"), &owner);
        Some(Cache { store, digests: Digests::of(problem)? })
    }

    fn proves(&self, condition: &Condition) -> bool {
        let Condition { hypotheses, goal, steps, .. } = condition;
        let hypotheses = Vec::from_iter(hypotheses.iter().map(|h| self.digests.get(h.formula)));
        self.store.implies(&hypotheses, self.digests.get(*goal))
            || !steps.is_empty() && steps.iter().all(|step| self.proves(step))
    }

    fn record(&self, condition: &Condition, proof: &Proof) {
        let used = match &proof.verdict {
            Verdict::Refuted(_) | Verdict::Unknown(_) => return,
            Verdict::Proved(Method::Rounds(proofs)) => {
                let steps = condition.steps.iter().zip(proofs);
                return steps.for_each(|(step, proof)| self.record(step, proof));
            }
            Verdict::Proved(Method::Quantified) => condition.hypotheses.iter().collect(),
            Verdict::Proved(Method::Ground { assumptions, .. }) => used(condition, assumptions),
        };

        let used = Vec::from_iter(used.iter().map(|h| self.digests.get(h.formula)));
        self.store.add(&used, self.digests.get(condition.goal));
    }
}

/// Hypotheses that imply the assumptions of a proof, except for the negated goal at their end. Each
/// assumption is a conjunct of a hypothesis with the same label.
fn used<'c>(condition: &'c Condition, assumptions: &[Hypothesis]) -> Vec<&'c Hypothesis> {
    let has_label = |list: &[Hypothesis], of: &Hypothesis| list.iter().any(|h| h.label == of.label);
    let are_traced = assumptions.iter().rev().skip(1).all(|a| has_label(&condition.hypotheses, a));
    condition.hypotheses.iter().filter(|h| !are_traced || has_label(assumptions, h)).collect()
}

/// Identifies this build of the program and its solver. A wrong proof must not outlive the defect
/// that caused it.
fn prover_identity(settings: &Settings) -> Option<String> {
    let path = std::env::current_exe().ok()?;
    let file = path.metadata().ok()?;
    let program = (env!("CARGO_PKG_VERSION"), path, file.len(), file.modified().ok()?);

    let solver = Solver::start(&settings.solver, &Options::default()).ok()?;
    Some(format!("{program:?} {:?} {} {}", settings.solver, solver.version(), settings.seed))
}

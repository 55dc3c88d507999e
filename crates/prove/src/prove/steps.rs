//! Proofs of steps, which several conditions share.

use super::Failure;
use crate::condition::{Condition, Problem};
use crate::prove::{Context, Method, Proof, Settings, Verdict, one};
use crate::solver::{Solver, SolverError};
use std::collections::BTreeMap;
use std::sync::{Mutex, TryLockError};
use std::time::Duration;

/// What became of each step so far, by its name.
pub(crate) struct Steps<'a>(BTreeMap<&'a str, Mutex<Option<Tried>>>);

/// The last attempt at a step.
struct Tried {
    proof: Proof,
    /// How long it might take.
    limit: Duration,
}

impl<'a> Steps<'a> {
    pub(crate) fn new(problem: &'a Problem) -> Steps<'a> {
        let mut known: BTreeMap<&str, &Condition> = BTreeMap::new();
        for step in problem.conditions.iter().flat_map(|condition| &condition.steps) {
            let same = known.entry(&step.name).or_insert(step);
            assert!(*same == step, "there are two steps {}", step.name);
        }
        Steps(known.into_keys().map(|name| (name, Mutex::new(None))).collect())
    }

    /// Proofs of all these, or which of them has none. What another thread is at comes last.
    pub(crate) fn prove(
        &self,
        context: Context<'_>,
        steps: &[Condition],
        settings: &Settings,
        solvers: &mut [Solver; 2],
    ) -> Result<Result<Verdict, Failure>, SolverError> {
        // A remembered way may ask for the steps of a condition that has none.
        if steps.is_empty() {
            return Ok(Err(Failure::Obstacle("the condition has no steps".into())));
        }

        let mut proofs = vec![None; steps.len()];
        for waits in [false, true] {
            for (step, proof) in steps.iter().zip(&mut proofs).filter(|(_, proof)| proof.is_none())
            {
                let place = &self.0[step.name.as_str()];
                let mut tried = match place.try_lock() {
                    Err(TryLockError::WouldBlock) if !waits => continue,
                    Err(TryLockError::WouldBlock) => place.lock().expect(NO_PANIC),
                    free => free.expect(NO_PANIC),
                };
                let stale = |tried: &Tried| {
                    matches!(tried.proof.verdict, Verdict::Unknown(_))
                        && tried.limit < settings.timeout
                };
                if tried.as_ref().is_none_or(stale) {
                    *tried = Some(Tried {
                        proof: one(context, step, settings, solvers)?,
                        limit: settings.timeout,
                    });
                }
                let known = tried
                    .as_ref()
                    .map(|tried| tried.proof.clone())
                    .filter(|proof| matches!(proof.verdict, Verdict::Proved(_)));
                if known.is_none() {
                    return Ok(Err(Failure::Obstacle(format!("{} is not proved", step.name))));
                }
                *proof = known;
            }
        }
        Ok(Ok(Verdict::Proved(Method::Rounds(proofs.into_iter().flatten().collect()))))
    }
}

const NO_PANIC: &str = "no thread panics while it holds the lock";

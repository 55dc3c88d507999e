//! Minimises proofs for explanations and certificates.
//!
//! That takes about as long as finding a proof, so it is a separate step, skipped when only the
//! verdict is needed.

use crate::ground;
use crate::prove::{Method, Proof, Settings, Verdict};
use crate::solver::{self, Solver, SolverError};
use std::time::Duration;

/// The most that one proof may take, as far as that can be decided between two questions.
const BUDGET: Duration = Duration::from_secs(5);

/// Leaves, in every proof by ground formulas, those that it needs: see [`ground::needed`].
///
/// # Errors
/// When the solver cannot be started or dies.
pub fn minimise(proofs: &mut [Proof], settings: &Settings) -> Result<(), SolverError> {
    let mut all = Vec::new();
    proofs.iter_mut().for_each(|proof| collect(proof, &mut all));
    let options = solver::Options {
        seed: settings.seed,
        limit: BUDGET,
        cores: true,
        ..solver::Options::default()
    };
    let start = || Solver::start(&settings.solver, &options);
    let work = |solver: &mut Solver, method: &mut Method| {
        let Method::Ground { terms, clauses, facts, .. } = method else { return Ok(()) };
        solver.reset(&options);
        match ground::needed(solver, terms, clauses, facts, BUDGET) {
            Ok(fewer) => *facts = fewer,
            // The solver was killed. The proof stays as it is.
            Err(error) if error.is_limit() => *solver = start()?,
            Err(error) => return Err(error),
        }
        Ok(())
    };
    heardof_parallel::map(settings.threads, all.into_iter().rev(), start, work).map(drop)
}

/// The proofs by ground formulas, those of rounds among them.
fn collect<'a>(proof: &'a mut Proof, found: &mut Vec<&'a mut Method>) {
    match &mut proof.verdict {
        Verdict::Proved(Method::Rounds(steps)) => {
            steps.iter_mut().for_each(|step| collect(step, found))
        }
        Verdict::Proved(method @ Method::Ground { .. }) => found.push(method),
        _ => {}
    }
}

//! The prover against the node: what is proved holds in simulated runs, and of the outputs that
//! applications get.

use super::explored::is_large;
use super::{Fault, Findings};
use crate::panics::guarded;
use heardof_core::ir::{Algorithm, Boundary, Speaks, SpecKind};
use heardof_core::{Program, TextProcess};
use heardof_sim::oracle::Oracle;
use heardof_sim::{Choices, Failure, Swarm, What, judged};

/// Runs for each text. Each has faults of its own.
const RUNS: u64 = 12;
/// Instances in each run.
const INSTANCES: u64 = 2;
/// Rounds of a long-lived text.
const ROUNDS: usize = 12;

/// Simulates a text whose invariants and definedness are proved, and of whose properties those that
/// `is_proved` accepts.
pub(crate) fn simulated(
    algorithm: &Algorithm,
    is_proved: &dyn Fn(&str) -> bool,
    findings: &mut Findings,
) {
    let mut algorithm = algorithm.clone();
    algorithm.specs.retain(|spec| match spec.kind {
        SpecKind::Property => is_proved(&spec.name),
        // A random predicate need not come true when the network is healed.
        SpecKind::Liveness { .. } | SpecKind::Progress { .. } | SpecKind::Termination => false,
        _ => true,
    });
    let has_one_round = algorithm.rounds.len() == 1;
    for spec in algorithm.specs.iter_mut().filter(|spec| spec.speaks == Speaks::State) {
        if matches!(&spec.kind, SpecKind::Invariant(at) if has_one_round || *at == Boundary::Always)
        {
            spec.kind = SpecKind::Property;
        }
    }
    // Proofs do not cover counts of 2^64 and more, and a run does not say why a claim has failed.
    if is_large(&algorithm) || algorithm.all_functions().any(|function| function.body.is_err()) {
        return;
    }
    // `explored` has reported a text without a program.
    let Ok(program) = Program::new(&algorithm) else { return };
    let synchronous = algorithm.specs.iter().any(|spec| spec.kind == SpecKind::Safety);
    if let Err(panic) = guarded(|| program.permanent().in_force(|| run(synchronous, findings))) {
        findings.faults.push(Fault::new("simulate panics", panic));
    }
}

fn run(synchronous: bool, findings: &mut Findings) {
    let mut swarm =
        Swarm { sizes: vec![1, 2, 3, 3, 3, 4], slots: INSTANCES, synchronous, ..Swarm::default() };
    let choices = Choices::<TextProcess>::all(&swarm.sizes, 2).heeding_text().with_rounds(ROUNDS);
    swarm.sizes.retain(|n| choices.of_size.get(n).is_some());
    if swarm.sizes.is_empty() {
        return;
    }
    let oracle = Oracle::default();
    for seed in 0..RUNS {
        let run = judged(swarm.plan(seed), &choices, &oracle);
        findings.figures.simulated += 1;
        // Definedness is proved under the predicates, and for counts below 2^64.
        let overflows = [
            heardof_core::machine::Stuck::Overflow.to_string(),
            "attempt to calculate with overflow".into(),
        ];
        let is_overflow =
            |failure: &Failure| overflows.iter().any(|text| failure.says.contains(text));
        let is_excused = |failure: &Failure| {
            failure.what == What::Alarm && (synchronous || is_overflow(failure))
        };
        if let Some(Failure { what, says }) =
            run.failures.iter().find(|failure| !is_excused(failure))
        {
            return findings.faults.push(Fault::new(
                format!("proved, and a simulated run fails ({})", what.name()),
                format!("{}: {says}", run.plan),
            ));
        }
    }
}

//! The prover as a judge of mutants: is a mutant right for every n?
//!
//! The conditions of a mutant are worked on one after the other, each for a short time, until one
//! is refuted or too many are open. What was found of a condition holds of the same condition of
//! another mutant (`heardof_prove::canonical`), and most mutants share most conditions with the
//! original; so the original goes first.
//!
//! A refuted condition does not make a mutant wrong: the invariants were written for the original,
//! and another correct algorithm may need different ones. Only a proof of all conditions is a
//! verdict on the mutant itself.

use crate::prove::components::contracts;
use crate::prove::cross_check;
use heardof_check::mutants::Mutant;
use heardof_core::ir::Algorithm;
use heardof_core::ir::components::standalone;
use heardof_prove::canonical;
use heardof_prove::condition::{Condition, Problem};
use heardof_prove::crosscheck::Disagreement;
use heardof_prove::lower::{Lowering, lower};
use heardof_prove::prove::{Settings, Verdict, prove};
use heardof_prove::solver::SolverError;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// How many conditions of a mutant may turn out open before it is given up.
const OPEN: usize = 3;
/// The part of the time that a condition gets when another is open already.
const HURRY: u32 = 5;

/// What the prover says of a mutant.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Proved {
    /// Every condition is proved, nothing is left uncovered, and the formulas pass the cross-check.
    InFull,
    /// A condition has a counterexample to induction, which may be unreachable.
    Refuted {
        /// The condition.
        condition: String,
        /// The number of processes of the counterexample.
        n: u32,
    },
    /// Neither.
    Unknown {
        /// The first condition that is open, or what no condition covers.
        what: String,
    },
    /// Every condition is proved, but a formula disagrees with the mutant.
    Defect(Box<Disagreement>),
}

/// What became of a condition.
#[derive(Clone)]
enum Known {
    Proved,
    Refuted(u32),
    Open,
}

/// The prover with what it has found so far.
pub(crate) struct Prover<'a> {
    settings: &'a Settings,
    known: Mutex<BTreeMap<String, Known>>,
    /// A component that is not proved. The proofs of all mutants assume its properties.
    open_component: Option<String>,
}

impl<'a> Prover<'a> {
    /// Begins with the original, as far as it is proved; also tells how many of how many conditions
    /// are.
    ///
    /// # Errors
    /// When the solver cannot be started or dies.
    pub(crate) fn new(
        original: &Algorithm,
        settings: &'a Settings,
    ) -> Result<(Prover<'a>, usize, usize), SolverError> {
        let problem = lower(&modular(original), Duration::MAX).problem;
        let proofs = prove(&problem, settings, &|_| {})?;
        let known: BTreeMap<String, Known> = problem
            .conditions
            .iter()
            .zip(&proofs)
            .map(|(c, p)| (canonical::text(&problem.terms, c), known(&p.verdict)))
            .collect();
        let proved = proofs.iter().filter(|p| matches!(p.verdict, Verdict::Proved(_))).count();

        let mut prover = Prover { settings, known: Mutex::new(known), open_component: None };
        for component in original.contracted_components() {
            let inner = standalone(component, original).expect("assembly has checked its types");
            if Prover::new(&inner, settings)?.0.mutant(&inner)? != Proved::InFull {
                prover.open_component = Some(format!("the component `{}`", component.name));
            }
        }
        Ok((prover, proved, proofs.len()))
    }

    /// Judges mutants, one on each thread; the answers in their order. `done` hears how many are
    /// judged.
    ///
    /// # Errors
    /// When the solver cannot be started or dies.
    pub(crate) fn judge(
        &self,
        mutants: &[Mutant],
        done: &(dyn Fn(usize) + Sync),
    ) -> Result<Vec<Proved>, SolverError> {
        let finished = AtomicUsize::new(0);
        let work = |(): &mut (), mutant: &Mutant| {
            self.mutant(&mutant.algorithm)
                .inspect(|_| done(finished.fetch_add(1, Ordering::Relaxed) + 1))
        };
        heardof_parallel::map(self.settings.threads, mutants, || Ok(()), work)
    }

    fn mutant(&self, mutant: &Algorithm) -> Result<Proved, SolverError> {
        let mutant = &modular(mutant);
        let lowering = lower(mutant, Duration::MAX);
        let problem = &lowering.problem;
        let texts: Vec<String> =
            problem.conditions.iter().map(|c| canonical::text(&problem.terms, c)).collect();
        let known_open =
            || texts.iter().position(|text| matches!(self.find(text), Some(Known::Open)));
        let nothing = || problem.conditions.is_empty().then(|| "no condition".to_string());
        let uncovered = problem
            .uncovered
            .first()
            .map(ToString::to_string)
            .or_else(|| self.open_component.clone())
            .or_else(nothing);
        let mut unknown =
            uncovered.or_else(|| known_open().map(|k| problem.conditions[k].name.clone()));
        let mut open = 0;
        for (condition, text) in problem.conditions.iter().zip(texts) {
            let (found, is_new) = match self.find(&text) {
                Some(found) => (found, false),
                None => (self.condition(problem, condition, text, unknown.is_some())?, true),
            };
            match found {
                Known::Proved => {}
                Known::Refuted(n) => {
                    return Ok(Proved::Refuted { condition: condition.name.clone(), n });
                }
                Known::Open => {
                    open += usize::from(is_new);
                    unknown = unknown.or_else(|| Some(condition.name.clone()));
                }
            }
            if open == OPEN {
                break;
            }
        }
        Ok(unknown
            .map_or_else(|| self.confirmed(mutant, &lowering), |what| Proved::Unknown { what }))
    }

    /// The verdict on a mutant whose conditions are all proved.
    fn confirmed(&self, mutant: &Algorithm, lowering: &Lowering) -> Proved {
        match cross_check::run(
            &heardof_core::Interpreted::new(mutant.clone()),
            lowering,
            self.settings.timeout,
        ) {
            Ok(report) if report.confirms_a_step() => Proved::InFull,
            Ok(report) => Proved::Unknown { what: format!("cross-check: {report}") },
            Err(disagreement) => Proved::Defect(disagreement),
        }
    }

    fn find(&self, text: &str) -> Option<Known> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner).get(text).cloned()
    }

    /// One condition. Where another is open already it can only be refuted, and that takes little
    /// time or does not happen.
    fn condition(
        &self,
        problem: &Problem,
        condition: &Condition,
        text: String,
        hurry: bool,
    ) -> Result<Known, SolverError> {
        let one = Problem {
            terms: problem.terms.clone(),
            conditions: vec![condition.clone()],
            assumed: vec![],
            uncovered: vec![],
            ways: Default::default(),
        };
        let timeout = self.settings.timeout / if hurry { HURRY } else { 1 };
        let proofs =
            prove(&one, &Settings { threads: 1, timeout, ..self.settings.clone() }, &|_| {})?;
        let found = proofs.first().map_or(Known::Open, |p| known(&p.verdict));
        if !(hurry && matches!(found, Known::Open)) {
            self.known.lock().unwrap_or_else(PoisonError::into_inner).insert(text, found.clone());
        }
        Ok(found)
    }
}

/// The algorithm for the prover. Without the contracts of its components its proof assumes nothing,
/// and without its late messages and restarts it has no conditions.
fn modular(algorithm: &Algorithm) -> Algorithm {
    contracts(algorithm).unwrap_or_else(|_| algorithm.clone())
}

fn known(verdict: &Verdict) -> Known {
    match verdict {
        Verdict::Proved(_) => Known::Proved,
        Verdict::Refuted(model) => Known::Refuted(model.n),
        Verdict::Unknown(_) => Known::Open,
    }
}

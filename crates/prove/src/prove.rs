//! The portfolio: every condition of a problem, on all cores, with the means that suit it.
//!
//! Each goes to the ground engine, with fewer hypotheses first, and soon with only the hypotheses
//! needed for small n, which also finds small counterexamples; then to the solver with its
//! quantifiers and to the engine again in other ways, in passes that take longer and longer. The
//! conditions of a problem take turns, stage by stage. Each attempt begins in a fresh solver state
//! with terms of its own, so that the outcome does not depend on which condition ran before, nor on
//! the number of threads.

mod queue;
mod steps;
mod survey;
mod task;
mod unknown;

pub use unknown::{Failure, Unknown};

use crate::certificate;
use crate::clause::Clauses;
use crate::condition::{Condition, ConditionKind, Hypothesis, Problem};
use crate::effort::SLACK;
use crate::finite::Model;
use crate::ground::{Fact, Figures};
use crate::limit::Limits;
use crate::solver::{self, Choice, Solver, SolverError};
use crate::term::{Term, Terms};
use crate::ways::Way;
use queue::{Queue, Turn};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use steps::Steps;
use survey::survey;
use task::Task;

/// How to prove.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Which solver.
    pub solver: Choice,
    /// The solver's seed.
    pub seed: u32,
    /// The work that one condition may take, as the time that an idle machine needs for it: see
    /// [`crate::effort`].
    pub timeout: Duration,
    /// How many conditions are worked on at a time.
    pub threads: usize,
}

/// What a search may give up to end sooner. By default it gives up nothing.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Shortcuts {
    /// Once a condition is refuted, the others of its problem get only as many attempts as it took.
    /// Those that need more are unknown: see [`Proof::is_abandoned`]. Where there are collections,
    /// a search for small counterexamples precedes all attempts.
    pub stop_at_refutation: bool,
    /// The solver's own quantifiers take turns with the engine from the start, although their
    /// proofs have no certificate or explanation.
    pub early_quantifiers: bool,
}

/// The verdict on one condition.
#[derive(Clone, Debug)]
pub enum Verdict {
    /// Valid for every n.
    Proved(Method),
    /// A state (or a round) with few processes in which the hypotheses hold and the goal does not:
    /// a counterexample to induction, which may be unreachable.
    Refuted(Box<Model>),
    /// Neither proved nor refuted, and why.
    Unknown(Unknown),
}

/// How a condition was proved.
#[derive(Clone, Debug)]
pub enum Method {
    /// By ground formulas; they are the certificate.
    Ground {
        /// What was assumed, the negated goal last: perhaps not all hypotheses, perhaps only pieces
        /// of them.
        assumptions: Vec<Hypothesis>,
        /// The terms after the run.
        terms: Box<Terms>,
        /// The clauses after the run.
        clauses: Box<Clauses>,
        /// The ground formulas.
        facts: Vec<Fact>,
        /// What the run took.
        figures: Figures,
    },
    /// By the solver's own quantifiers.
    Quantified,
    /// Round by round: by proofs of its [`Condition::steps`].
    Rounds(Vec<Proof>),
}

/// One condition and what became of it.
#[derive(Clone, Debug)]
pub struct Proof {
    /// The condition's name.
    pub name: String,
    /// Its kind.
    pub kind: ConditionKind,
    /// The verdict.
    pub verdict: Verdict,
    /// What led to it, if it was remembered, or something else was tried before.
    pub way: Option<Way>,
    /// Wall-clock time.
    pub time: Duration,
}

/// Proves what can be proved; the answers in the order of the conditions. `done` hears of each as
/// it ends.
///
/// The verdicts are about formulas: a [`Problem`] does not contain its algorithm. Run
/// [`cross_check`](crate::crosscheck::cross_check) before taking them for verdicts on the
/// algorithm.
///
/// # Errors
/// When the solver cannot be started or dies.
pub fn prove(
    problem: &Problem,
    settings: &Settings,
    done: &(dyn Fn(&Proof) + Sync),
) -> Result<Vec<Proof>, SolverError> {
    let mut proofs = vec![];
    prove_each(
        std::slice::from_ref(problem),
        settings,
        Shortcuts::default(),
        &|_, proof| done(proof),
        &mut |_, found| proofs = found,
    )?;
    Ok(proofs)
}

/// The same for several problems. A thread that has nothing left to do for one begins with the
/// next: no thread waits for the last condition of each. `ended` gets the answers of one problem
/// after the other, in their order; both say which problem it is, from 0. With `shortcuts`,
/// `done` may hear of a verdict that `ended` gets as unknown.
///
/// # Errors
/// When the solver cannot be started or dies.
pub fn prove_each(
    problems: &[Problem],
    settings: &Settings,
    shortcuts: Shortcuts,
    done: &(dyn Fn(usize, &Proof) + Sync),
    ended: &mut dyn FnMut(usize, Vec<Proof>),
) -> Result<(), SolverError> {
    let evidence = if shortcuts.early_quantifiers { Evidence::Quickest } else { Evidence::Any };
    search(problems, evidence, shortcuts.stop_at_refutation, settings, done, ended)
}

/// Replaces the proofs that have no certificate by proofs that have one, where such a proof is
/// found within the timeout.
///
/// # Errors
/// When the solver cannot be started or dies.
pub fn make_certifiable(
    problem: &Problem,
    proofs: &mut [Proof],
    settings: &Settings,
) -> Result<(), SolverError> {
    let (conditions, lacking): (Vec<Condition>, Vec<&mut Proof>) = problem
        .conditions
        .iter()
        .zip(proofs)
        .filter(|(_, proof)| proof.uses_solver_quantifiers())
        .map(|(c, p)| (c.clone(), p))
        .unzip();
    if conditions.is_empty() {
        return Ok(());
    }
    let mut found = vec![];
    let problems = [Problem { conditions, ..problem.clone() }];
    search(&problems, Evidence::Certificate, false, settings, &|_, _| (), &mut |_, proofs| {
        found = proofs
    })?;
    for (old, new) in lacking.into_iter().zip(found) {
        if matches!(new.verdict, Verdict::Proved(_)) {
            *old = Proof { time: old.time + new.time, ..new };
        }
    }
    Ok(())
}

fn search(
    problems: &[Problem],
    evidence: Evidence,
    stop_at_refutation: bool,
    settings: &Settings,
    done: &(dyn Fn(usize, &Proof) + Sync),
    ended: &mut dyn FnMut(usize, Vec<Proof>),
) -> Result<(), SolverError> {
    let stored: Vec<AtomicUsize> = problems.iter().map(|_| AtomicUsize::new(0)).collect();
    let turns = |(problem, of)| {
        longest_first(of).into_iter().enumerate().map(move |(rank, condition)| Turn {
            problem,
            stage: 0,
            rank,
            condition,
        })
    };
    let queue = Queue::new(problems.iter().enumerate().flat_map(turns));
    let steps: Vec<Steps<'_>> = problems.iter().map(Steps::new).collect();
    let task = |turn: Turn| {
        let problem = &problems[turn.problem];
        let context = Context {
            problem,
            steps: &steps[turn.problem],
            evidence,
            allowance: settings.timeout / ALLOWANCES,
        };
        Task::new(
            context,
            &problem.conditions[turn.condition],
            settings,
            settings.timeout.saturating_mul(SLACK),
        )
    };
    let early =
        |problem| if stop_at_refutation { survey(problem, settings) } else { Ok(BTreeMap::new()) };
    let early = problems.iter().map(early).collect::<Result<Vec<_>, _>>()?;
    // A job takes turns until any one condition has its answer.
    let work = |solvers: &mut _, _| {
        let mut back = None;
        let (turn, mut proof) = loop {
            let (turn, begun) = queue.next(back);
            let mut task = begun.unwrap_or_else(|| task(turn));
            if queue.is_late(turn) || !early[turn.problem].is_empty() {
                break (
                    turn,
                    early[turn.problem]
                        .get(&turn.condition)
                        .cloned()
                        .unwrap_or_else(|| task.proof(abandoned(), None)),
                );
            }
            match task.run(turn.stage, solvers)? {
                Some(proof) => break (turn, proof),
                None => back = Some((Turn { stage: turn.stage + 1, ..turn }, task)),
            }
        };
        if stop_at_refutation && matches!(proof.verdict, Verdict::Refuted(_)) {
            queue.refuted(turn);
        }
        let bytes = proof.bytes();
        if bytes > 0 && stored[turn.problem].fetch_add(bytes, Ordering::Relaxed) > MAX_STORED_BYTES
        {
            proof.verdict = Verdict::Unknown(Unknown::Stopped(format!(
                "the memory limit of {} MiB for all proofs was reached",
                MAX_STORED_BYTES >> 20
            )));
        }
        done(turn.problem, &proof);
        Ok((turn, proof))
    };
    let jobs = 0..problems.iter().map(|problem| problem.conditions.len()).sum();
    let start = || start(settings);
    heardof_parallel::stream(settings.threads, jobs, start, work, |mut answers| {
        let mut found: Vec<BTreeMap<usize, (Turn, Proof)>> = vec![BTreeMap::new(); problems.len()];
        let in_time = |(turn, proof)| {
            if queue.is_late(turn) {
                Proof { verdict: abandoned(), way: None, ..proof }
            } else {
                proof
            }
        };
        for (which, problem) in problems.iter().enumerate() {
            while found[which].len() < problem.conditions.len() {
                let Some((turn, proof)) = answers.next() else { return };
                found[turn.problem].insert(turn.condition, (turn, proof));
            }
            ended(which, std::mem::take(&mut found[which]).into_values().map(in_time).collect());
        }
    })
}

fn abandoned() -> Verdict {
    Verdict::Unknown(Unknown::Abandoned)
}

/// What is known to take long comes first, so that no thread is left alone with it at the end.
fn longest_first(problem: &Problem) -> Vec<usize> {
    let time = |condition: &Condition| {
        problem.ways.get(&condition.name).map_or(Duration::ZERO, |way| way.time())
    };
    let mut order: Vec<usize> = (0..problem.conditions.len()).collect();
    order.sort_by_key(|&k| Reverse(time(&problem.conditions[k])));
    order
}

/// Two solvers: the engine keeps its ground formulas in one and asks the other about single
/// elements.
fn start(settings: &Settings) -> Result<[Solver; 2], SolverError> {
    solver::pair(&settings.solver, &solver_options(settings.seed, settings.timeout))
}

fn solver_options(seed: u32, limit: Duration) -> solver::Options {
    solver::Options { seed, limit, cores: true, logic: None, ..solver::Options::default() }
}

/// An attempt may take this fraction of the timeout longer on the clock than its budget says: see
/// [`crate::effort::Effort::allowing`].
const ALLOWANCES: u32 = 4;
/// The memory for the terms of one attempt.
const ATTEMPT_MEMORY: Limits = Limits::memory(512 << 20);
/// The memory for the terms of all proofs of one problem.
const MAX_STORED_BYTES: usize = 2 << 30;
/// How long an attempt may continue after the outer limit of its condition, before it is
/// interrupted.
const GRACE: Duration = Duration::from_secs(1);

/// The limits of work on formulas that has `timeout` on an idle machine, of which `elapsed` has
/// passed on the clock.
pub fn limits(timeout: Duration, elapsed: Duration) -> Limits {
    within(timeout.saturating_mul(SLACK).saturating_sub(elapsed))
}

/// The limits of work on formulas that has `clock` left on the clock.
fn within(clock: Duration) -> Limits {
    ATTEMPT_MEMORY.and_time(clock.saturating_add(GRACE))
}

/// Which proofs are acceptable.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Evidence {
    /// Any, as soon as possible.
    Quickest,
    /// Any, but those with a certificate are tried first.
    Any,
    /// Only those that have a certificate.
    Certificate,
}

/// What conditions have in common.
#[derive(Clone, Copy)]
pub(crate) struct Context<'a> {
    pub problem: &'a Problem,
    pub steps: &'a Steps<'a>,
    pub evidence: Evidence,
    /// How much longer than its budget says an attempt may take on the clock.
    pub allowance: Duration,
}

/// Proves a step of a condition, or says why not.
pub(crate) fn one(
    context: Context<'_>,
    step: &Condition,
    settings: &Settings,
    solvers: &mut [Solver; 2],
) -> Result<Proof, SolverError> {
    let mut task =
        Task::new(context, step, settings, solvers[0].effort().clock_limit(settings.timeout));
    (0..).find_map(|stage| task.run(stage, solvers).transpose()).expect("the stages come to an end")
}

impl Proof {
    /// Whether it is unknown only because [`Shortcuts::stop_at_refutation`] has cut it short.
    pub fn is_abandoned(&self) -> bool {
        matches!(self.verdict, Verdict::Unknown(Unknown::Abandoned))
    }
    /// Whether it is unknown because the summary of a loop or an operation allows a counterexample
    /// that the code may not have.
    pub fn has_weak_summary(&self) -> bool {
        matches!(self.verdict, Verdict::Unknown(Unknown::WeakSummary { .. }))
    }
    /// Whether some part of it is by the solver's own quantifiers.
    fn uses_solver_quantifiers(&self) -> bool {
        match &self.verdict {
            Verdict::Proved(Method::Quantified) => true,
            Verdict::Proved(Method::Rounds(steps)) => {
                steps.iter().any(Proof::uses_solver_quantifiers)
            }
            Verdict::Proved(Method::Ground { .. }) | Verdict::Refuted(_) | Verdict::Unknown(_) => {
                false
            }
        }
    }
    /// An estimate of the memory of the terms that it does not share with its problem.
    fn bytes(&self) -> usize {
        match &self.verdict {
            Verdict::Proved(Method::Ground { terms, .. }) => terms.own_bytes(),
            Verdict::Proved(Method::Rounds(steps)) => steps.iter().map(Proof::bytes).sum(),
            Verdict::Proved(Method::Quantified) | Verdict::Refuted(_) | Verdict::Unknown(_) => 0,
        }
    }
    /// The certificates of a proof by ground formulas, under the name of what they prove: the
    /// condition, or each of its steps. The solver's own quantifiers leave none.
    pub fn certificates(&self, condition: &Condition) -> Vec<(String, String)> {
        match &self.verdict {
            Verdict::Proved(Method::Ground { assumptions, terms, clauses, facts, .. }) => {
                let assumptions: Vec<(String, Term)> =
                    assumptions.iter().map(|h| (h.label.clone(), h.formula)).collect();
                let proof = certificate::Proof {
                    terms,
                    clauses,
                    name: &self.name,
                    assumptions: &assumptions,
                    facts,
                };
                vec![(self.name.clone(), certificate::write(&proof))]
            }
            Verdict::Proved(Method::Rounds(proofs)) => proofs
                .iter()
                .zip(&condition.steps)
                .flat_map(|(proof, step)| proof.certificates(step))
                .collect(),
            _ => vec![],
        }
    }
}

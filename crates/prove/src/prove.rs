//! The portfolio: every condition of a problem, on all cores, with the means that suit it.
//!
//! Each goes to the ground engine, with fewer hypotheses first; where the goal has no cardinality, soon with only the hypotheses needed for
//! small n; then to the solver with its quantifiers, to a finite search for a counterexample, and to the engine again in other ways, in
//! passes that take longer and longer. Each attempt begins in a fresh solver state with terms of its own, so that the outcome does not
//! depend on which condition ran before, nor on the number of threads.

mod steps;

use crate::certificate;
use crate::clause::Clauses;
use crate::clock::Stopwatch;
use crate::condition::{Condition, ConditionKind, Hypothesis, Problem};
use crate::effort::{Meter, SLACK};
use crate::finite::{self, Model, Sizes};
use crate::ground::{Engine, Fact, Figures, Options, Outcome};
use crate::limit::{self, Limits};
use crate::origin::Origin;
use crate::pieces;
use crate::portfolio::{Attempt, BY_LEMMAS, FIRST, LARGE_SYSTEMS, MAX_PASSES, PARAMETRIC, PASS, STEPS};
use crate::slice::Slice;
use crate::solve::{Refutation, quantified};
use crate::solver::{self, Choice, Solver, SolverError};
use crate::term::{Term, Terms};
use crate::ways::Way;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use steps::Steps;

/// How to prove.
#[derive(Clone, Debug)]
pub struct Settings {
    /// Which solver.
    pub solver: Choice,
    /// The solver's seed.
    pub seed: u32,
    /// The work that one condition may take, as the time that an idle machine needs for it: see [`crate::effort`].
    pub timeout: Duration,
    /// How many conditions are worked on at a time.
    pub threads: usize,
}

/// The verdict on one condition.
#[derive(Clone, Debug)]
pub enum Verdict {
    /// Valid for every n.
    Proved(Method),
    /// A state (or a round) with few processes in which the hypotheses hold and the goal does not: a counterexample to induction, which may
    /// be unreachable.
    Refuted(Box<Model>),
    /// Neither proved nor refuted, and why.
    Unknown(String),
}

/// How a condition was proved.
#[derive(Clone, Debug)]
pub enum Method {
    /// By ground formulas; they are the certificate.
    Ground {
        /// What was assumed, the negated goal last: perhaps not all hypotheses, perhaps only pieces of them.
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

/// Proves what can be proved; the answers in the order of the conditions. `done` hears of each as it ends.
///
/// The verdicts are about formulas: a [`Problem`] does not contain its algorithm. Run [`cross_check`](crate::crosscheck::cross_check)
/// before taking them for verdicts on the algorithm.
///
/// # Errors
/// When the solver cannot be started or dies.
pub fn prove(problem: &Problem, settings: &Settings, done: &(dyn Fn(&Proof) + Sync)) -> Result<Vec<Proof>, SolverError> {
    let mut proofs = vec![];
    prove_each(std::slice::from_ref(problem), settings, &|_, proof| done(proof), &mut |_, found| proofs = found)?;
    Ok(proofs)
}

/// The same for several problems. A thread that has nothing left to do for one begins with the next: no thread waits for the last condition
/// of each. `ended` gets the answers of one problem after the other, in their order; both say which problem it is, from 0.
///
/// # Errors
/// When the solver cannot be started or dies.
pub fn prove_each(
    problems: &[Problem],
    settings: &Settings,
    done: &(dyn Fn(usize, &Proof) + Sync),
    ended: &mut dyn FnMut(usize, Vec<Proof>),
) -> Result<(), SolverError> {
    search(problems, Evidence::Any, settings, done, ended)
}

/// Replaces the proofs that have no certificate by proofs that have one, where such a proof is found within the timeout.
///
/// # Errors
/// When the solver cannot be started or dies.
pub fn make_certifiable(problem: &Problem, proofs: &mut [Proof], settings: &Settings) -> Result<(), SolverError> {
    let (conditions, lacking): (Vec<Condition>, Vec<&mut Proof>) =
        problem.conditions.iter().zip(proofs).filter(|(_, proof)| proof.uses_solver_quantifiers()).map(|(c, p)| (c.clone(), p)).unzip();
    if conditions.is_empty() {
        return Ok(());
    }
    let mut found = vec![];
    search(&[Problem { conditions, ..problem.clone() }], Evidence::Certificate, settings, &|_, _| (), &mut |_, proofs| found = proofs)?;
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
    settings: &Settings,
    done: &(dyn Fn(usize, &Proof) + Sync),
    ended: &mut dyn FnMut(usize, Vec<Proof>),
) -> Result<(), SolverError> {
    let stored: Vec<AtomicUsize> = problems.iter().map(|_| AtomicUsize::new(0)).collect();
    let of = |(which, problem)| longest_first(problem).into_iter().map(move |k| (which, k));
    let order: Vec<(usize, usize)> = problems.iter().enumerate().flat_map(of).collect();
    let steps: Vec<Steps<'_>> = problems.iter().map(Steps::new).collect();
    let work = |solvers: &mut _, (which, k): (usize, usize)| {
        let problem = &problems[which];
        let mut proof = one(Context { problem, steps: &steps[which], evidence }, &problem.conditions[k], settings, solvers)?;
        let bytes = proof.bytes();
        if bytes > 0 && stored[which].fetch_add(bytes, Ordering::Relaxed) > MAX_STORED_BYTES {
            proof.verdict = Verdict::Unknown(format!("the memory limit of {} MiB for all proofs was reached", MAX_STORED_BYTES >> 20));
        }
        done(which, &proof);
        Ok((which, k, proof))
    };
    let start = || start(settings);
    heardof_parallel::stream(settings.threads, order, start, work, |mut answers| {
        let mut found: Vec<BTreeMap<usize, Proof>> = vec![BTreeMap::new(); problems.len()];
        for (which, problem) in problems.iter().enumerate() {
            while found[which].len() < problem.conditions.len() {
                let Some((of, k, proof)) = answers.next() else { return };
                found[of].insert(k, proof);
            }
            ended(which, std::mem::take(&mut found[which]).into_values().collect());
        }
    })
}

/// What is known to take long comes first, so that no thread is left alone with it at the end.
fn longest_first(problem: &Problem) -> Vec<usize> {
    let time = |condition: &Condition| problem.ways.get(&condition.name).map_or(Duration::ZERO, |way| way.time());
    let mut order: Vec<usize> = (0..problem.conditions.len()).collect();
    order.sort_by_key(|&k| Reverse(time(&problem.conditions[k])));
    order
}

/// Two solvers: the engine keeps its ground formulas in one and asks the other about single elements.
fn start(settings: &Settings) -> Result<[Solver; 2], SolverError> {
    solver::pair(&settings.solver, &solver_options(settings.seed, settings.timeout))
}

fn solver_options(seed: u32, limit: Duration) -> solver::Options {
    solver::Options { seed, limit, cores: true, logic: None, ..solver::Options::default() }
}

/// The label of the last assumption.
const NEGATED_GOAL: &str = "negated goal";

/// The sizes of [`Attempt::Large`].
const LARGE: Sizes = Sizes { from: 5, to: 12 };

/// How the engine says that it has found none.
const SATURATED: &str = "no contradiction up to level";
/// How many times as much work as the first time a known way may take: another version of the solver may need more, and everything else takes
/// longer still.
const PATIENCE: u32 = 4;

/// The least that an attempt counts for, whatever it finds out.
const ATTEMPT: Duration = Duration::from_millis(1);

/// The memory for the terms of one attempt.
const ATTEMPT_MEMORY: Limits = Limits::memory(512 << 20);
/// The memory for the terms of all proofs of one problem.
const MAX_STORED_BYTES: usize = 2 << 30;
/// How long an attempt may continue after the outer limit of its condition, before it is interrupted.
const GRACE: Duration = Duration::from_secs(1);

/// The limits of work on formulas that has `timeout` on an idle machine, of which `elapsed` has passed on the clock.
pub fn limits(timeout: Duration, elapsed: Duration) -> Limits {
    ATTEMPT_MEMORY.and_time(timeout.saturating_mul(SLACK).saturating_sub(elapsed).saturating_add(GRACE))
}

/// Which proofs are acceptable.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Evidence {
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
}

/// Everything that the attempts at one condition share.
struct Task<'a> {
    terms: Terms,
    /// The hypotheses and, last, the negated goal.
    assumptions: Vec<Hypothesis>,
    /// The same with the hypotheses in pieces.
    pieces: Vec<Hypothesis>,
    /// The condition itself.
    condition: &'a Condition,
    /// What it is a condition of.
    context: Context<'a>,
    settings: &'a Settings,
    /// The work since the start.
    meter: Meter,
    started: Stopwatch,
}

/// Proves a condition, or says why not.
pub(crate) fn one(
    context: Context<'_>,
    condition: &Condition,
    settings: &Settings,
    solvers: &mut [Solver; 2],
) -> Result<Proof, SolverError> {
    let started = Stopwatch::start();
    // Each attempt has its own limits. These are for the work between the attempts, which does not involve the solvers.
    let outcome = limit::within(limits(settings.timeout, Duration::ZERO), || attempts(context, condition, settings, solvers));
    let (verdict, way) = outcome.unwrap_or_else(|exceeded| Ok((Verdict::Unknown(exceeded.to_string()), None)))?;
    Ok(Proof { name: condition.name.clone(), kind: condition.kind, verdict: covered(condition, verdict), way, time: started.elapsed() })
}

/// Tries the portfolio until an attempt succeeds or the time is up.
fn attempts(
    context: Context<'_>,
    condition: &Condition,
    settings: &Settings,
    solvers: &mut [Solver; 2],
) -> Result<(Verdict, Option<Way>), SolverError> {
    let (problem, started) = (context.problem, Stopwatch::start());
    let mut terms = problem.terms.clone();
    let refuted = Hypothesis { label: NEGATED_GOAL.into(), formula: terms.not(condition.goal) };
    let mut assumptions = condition.hypotheses.clone();
    assumptions.push(refuted.clone());
    let mut pieces = in_pieces(&mut terms, &condition.hypotheses);
    pieces.push(refuted);
    let mut first = if counts(&terms, condition.goal) { vec![] } else { FIRST.to_vec() };
    if assumptions.iter().any(|h| matches!(h.origin(), Origin::Lemma(_))) {
        first.insert(0, BY_LEMMAS);
    }
    let parametric = assumptions.iter().any(|h| matches!(h.origin(), Origin::Resilience(_)));
    let parametric: &[(Attempt, u32)] = if parametric { &PARAMETRIC } else { &[] };
    first.extend_from_slice(parametric);
    let task = Task { terms, assumptions, pieces, condition, context, settings, meter: solvers[0].effort().meter(), started };
    if let Some(way) = problem.ways.get(&condition.name)
        && let Some(Ok(verdict)) = task.try_out(*way, way.time() * PATIENCE, solvers)?
    {
        return Ok((verdict, Some(*way)));
    }
    let mut reasons: Vec<String> = Vec::new();
    let mut tried = vec![];
    for pass in 0..MAX_PASSES {
        let steps = Some(&STEPS).filter(|_| !condition.steps.is_empty());
        let begin = if pass == 0 { &first[..] } else { parametric };
        let end = Some(&LARGE_SYSTEMS).filter(|_| pass == 0 && condition.kind == ConditionKind::Defined);
        for (attempt, shares) in steps.into_iter().chain(begin).chain(&PASS).chain(end).copied() {
            if matches!(attempt, Attempt::Large) && !reasons.iter().any(|why| why.starts_with(SATURATED)) {
                continue;
            }
            if let Attempt::Ground(slice, manner) = attempt {
                // Of two slices of one size one is the other.
                let size = task.slice(slice).len();
                if tried.contains(&(pass, shares, size, manner)) {
                    continue;
                }
                tried.push((pass, shares, size, manner));
            }
            let way = Way { attempt, shares, pass };
            match task.try_out(way, way.time(), solvers)? {
                Some(Ok(verdict)) => return Ok((verdict, Some(way).filter(|_| !reasons.is_empty()))),
                Some(Err(reason)) if reasons.contains(&reason) => {}
                Some(Err(reason)) => reasons.push(reason),
                None => return Ok((Verdict::Unknown(reasons.join("; ")), None)),
            }
        }
    }
    Ok((Verdict::Unknown(reasons.join("; ")), None))
}

/// A counterexample counts only where all is assumed that the text assumes.
fn covered(condition: &Condition, verdict: Verdict) -> Verdict {
    match verdict {
        Verdict::Refuted(model) if !condition.missing.is_empty() => {
            let missing: Vec<String> = condition.missing.iter().map(|name| format!("`{name}`")).collect();
            let (have, missing) = (if missing.len() == 1 { "has" } else { "have" }, missing.join(", "));
            Verdict::Unknown(format!(
                "not covered: {missing} {have} no translation to logic and may exclude the counterexample with n = {}",
                model.n
            ))
        }
        other => other,
    }
}

impl Task<'_> {
    fn slice(&self, slice: Slice) -> Vec<Hypothesis> {
        let (refuted, _) = self.assumptions.split_last().expect("the negated goal is there");
        slice.of(&self.terms, self.condition, refuted)
    }
    fn formulas(&self) -> Vec<Term> {
        self.assumptions.iter().map(|h| h.formula).collect()
    }
    /// One attempt, if there is time.
    fn try_out(&self, way: Way, budget: Duration, solvers: &mut [Solver; 2]) -> Result<Option<Result<Verdict, String>>, SolverError> {
        let left = self.meter.left(self.settings.timeout);
        if left.is_zero() {
            return Ok(None);
        }
        self.meter.add(ATTEMPT);
        let attempt = || self.attempt(way.attempt, way.pass, budget.min(left), solvers);
        let reason = match limit::within(limits(self.settings.timeout, self.started.elapsed()), attempt) {
            Ok(Err(error)) if error.is_limit() => error.to_string(),
            Ok(outcome) => return outcome.map(Some),
            Err(exceeded) => exceeded.to_string(),
        };
        // A solver has ended, or the attempt left it in an unknown state. Other attempts may succeed with new ones.
        let effort = solvers[0].effort().clone();
        *solvers = start(self.settings)?;
        solvers.iter_mut().for_each(|solver| solver.count_in(&effort));
        Ok(Some(Err(reason)))
    }
    /// One attempt; the error says why it led nowhere.
    fn attempt(
        &self,
        attempt: Attempt,
        pass: u32,
        budget: Duration,
        solvers: &mut [Solver; 2],
    ) -> Result<Result<Verdict, String>, SolverError> {
        let meter = solvers[0].effort().meter();
        let seed = self.settings.seed.wrapping_add(pass);
        Ok(match attempt {
            Attempt::Rounds => {
                let settings = Settings { timeout: budget / (self.condition.steps.len().max(1) as u32), ..self.settings.clone() };
                self.context.steps.prove(self.context, &self.condition.steps, &settings, solvers)?
            }
            Attempt::Finite(largest) => self.find(Sizes { from: 1, to: largest }, seed, budget, &mut solvers[0])?,
            Attempt::Large => self.large(seed, budget, &mut solvers[0])?,
            Attempt::Tight => match finite::tightest(&self.terms, &self.formulas(), LARGE.from..=LARGE.to) {
                Some(n) => self.find(Sizes { from: n, to: n }, seed, budget, &mut solvers[0])?,
                None => Err("no counterexample found".into()),
            },
            Attempt::Quantified if self.context.evidence == Evidence::Certificate => Err("quantifier reasoning has no certificate".into()),
            Attempt::Quantified => {
                solvers[0].reset(&solver_options(seed, budget));
                by_quantifiers(&self.terms, &self.formulas(), &mut solvers[0])?.map(Verdict::Proved)
            }
            Attempt::Ground(slice, manner) => {
                by_instances(&self.terms, &self.slice(slice), seed, manner.options(budget), solvers)?.map(Verdict::Proved)
            }
            Attempt::Core(n, manner) => match self.core(n, seed, budget, solvers)? {
                Some(pieces) => {
                    let left = meter.left(budget);
                    by_instances(&self.terms, &pieces, seed, manner.options(left), solvers)?.map(Verdict::Proved)
                }
                // Perhaps it does not hold.
                None => self.attempt(Attempt::Finite(n), pass, budget, solvers)?,
            },
        })
    }

    /// A counterexample of one of these sizes.
    fn find(&self, sizes: Sizes, seed: u32, budget: Duration, solver: &mut Solver) -> Result<Result<Verdict, String>, SolverError> {
        solver.reset(&solver_options(seed, budget));
        Ok(match finite::search(solver, &self.terms, &self.formulas(), &sizes)? {
            finite::Outcome::Found(model) => Ok(self.refuted(model)),
            finite::Outcome::NotFound(_) if sizes.from == sizes.to => Err(format!("no counterexample found with n = {}", sizes.to)),
            finite::Outcome::NotFound(_) => Err(format!("no counterexample found with n = {}..{}", sizes.from, sizes.to)),
        })
    }
    /// The largest size comes first and each gets a part of the time: that a large one has no model takes long to show, and a model, if
    /// there is one, does not. From the first on that is found smaller ones follow, as long as there are.
    fn large(&self, seed: u32, budget: Duration, solver: &mut Solver) -> Result<Result<Verdict, String>, SolverError> {
        let Sizes { from, to } = LARGE;
        solver.reset(&solver_options(seed, budget / (1 + to - from)));
        let mut smallest = None;
        for n in (from..=to).rev() {
            match finite::search(solver, &self.terms, &self.formulas(), &Sizes { from: n, to: n })? {
                finite::Outcome::Found(model) => smallest = Some(model),
                finite::Outcome::NotFound(_) if smallest.is_some() => break,
                finite::Outcome::NotFound(_) => {}
            }
        }
        Ok(smallest.map(|model| self.refuted(model)).ok_or_else(|| format!("no counterexample found with n = {from}..{to}")))
    }
    fn refuted(&self, model: Box<Model>) -> Verdict {
        Verdict::Refuted(finite::from_zero(&self.terms, &model, &self.formulas()).map_or(model, Box::new))
    }

    /// The pieces of hypotheses that refute the negated goal in each system of `n` processes, and the negated goal.
    fn core(&self, n: u32, seed: u32, budget: Duration, solvers: &mut [Solver; 2]) -> Result<Option<Vec<Hypothesis>>, SolverError> {
        let formulas: Vec<Term> = self.pieces.iter().map(|h| h.formula).collect();
        let refuted = formulas.len() - 1;
        solvers[1].reset(&solver_options(seed, budget));
        let Some(mut core) = finite::core::core(&mut solvers[1], &self.terms, &formulas, n)? else { return Ok(None) };
        core.retain(|&k| k != refuted);
        core.push(refuted);
        Ok(Some(core.into_iter().map(|k| self.pieces[k].clone()).collect()))
    }
}

/// What does not count goes to the solver with its quantifiers, if the goal does not. Leaving hypotheses out is sound.
fn by_quantifiers(terms: &Terms, assumptions: &[Term], solver: &mut Solver) -> Result<Result<Method, String>, SolverError> {
    let plain: Vec<Term> = assumptions.iter().copied().filter(|&f| !counts(terms, f)).collect();
    if plain.last() != assumptions.last() {
        return Ok(Err("the goal contains a cardinality".into()));
    }
    Ok(match quantified::refute(solver, &mut terms.clone(), &plain)? {
        Refutation::Unsat => Ok(Method::Quantified),
        Refutation::GaveUp(why) => Err(format!("with quantifiers: {why}")),
    })
}

/// Whether a cardinality or n occurs.
fn counts(terms: &Terms, formula: Term) -> bool {
    let n = terms.find("n");
    terms.facts(formula).counts || terms.occurring(&[formula]).iter().any(|&fun| Some(fun) == n)
}

fn by_instances(
    terms: &Terms,
    assumptions: &[Hypothesis],
    seed: u32,
    options: Options,
    solvers: &mut [Solver; 2],
) -> Result<Result<Method, String>, SolverError> {
    let mut terms = terms.clone();
    let formulas: Vec<Term> = assumptions.iter().map(|h| h.formula).collect();
    let goal = *formulas.last().expect("the negated goal");
    let mut clauses = Clauses::new(&mut terms, &formulas);
    for solver in solvers.iter_mut() {
        solver.reset(&solver_options(seed, options.budget));
        if !counts(&terms, goal) {
            // Within a scope z3 is in its incremental mode from the first question on, and does not set up the other one.
            solver.push();
        }
    }
    let [first, second] = solvers;
    let mut engine = Engine::new(&mut terms, &mut clauses, (first, second), options)?;
    let outcome = engine.run()?;
    let figures = engine.figures;
    Ok(match outcome {
        Outcome::Proved(facts) => {
            Ok(Method::Ground { assumptions: assumptions.to_vec(), terms: Box::new(terms), clauses: Box::new(clauses), facts, figures })
        }
        Outcome::Saturated => Err(format!("{SATURATED} {}", figures.level)),
        Outcome::OutOfTime => Err("out of time".into()),
        Outcome::SolverUnknown(why) => Err(format!("the solver answered: {why}")),
    })
}

impl Proof {
    /// Whether some part of it is by the solver's own quantifiers.
    fn uses_solver_quantifiers(&self) -> bool {
        match &self.verdict {
            Verdict::Proved(Method::Quantified) => true,
            Verdict::Proved(Method::Rounds(steps)) => steps.iter().any(Proof::uses_solver_quantifiers),
            Verdict::Proved(Method::Ground { .. }) | Verdict::Refuted(_) | Verdict::Unknown(_) => false,
        }
    }
    /// An estimate of the memory of its terms.
    fn bytes(&self) -> usize {
        match &self.verdict {
            Verdict::Proved(Method::Ground { terms, .. }) => terms.bytes(),
            Verdict::Proved(Method::Rounds(steps)) => steps.iter().map(Proof::bytes).sum(),
            Verdict::Proved(Method::Quantified) | Verdict::Refuted(_) | Verdict::Unknown(_) => 0,
        }
    }
    /// The certificates of a proof by ground formulas, under the name of what they prove: the condition, or each of its steps. The
    /// solver's own quantifiers leave none.
    pub fn certificates(&self, condition: &Condition) -> Vec<(String, String)> {
        match &self.verdict {
            Verdict::Proved(Method::Ground { assumptions, terms, clauses, facts, .. }) => {
                let assumptions: Vec<(String, Term)> = assumptions.iter().map(|h| (h.label.clone(), h.formula)).collect();
                let proof = certificate::Proof { terms, clauses, name: &self.name, assumptions: &assumptions, facts };
                vec![(self.name.clone(), certificate::write(&proof))]
            }
            Verdict::Proved(Method::Rounds(proofs)) => {
                proofs.iter().zip(&condition.steps).flat_map(|(proof, step)| proof.certificates(step)).collect()
            }
            _ => vec![],
        }
    }
}

/// The pieces of some hypotheses, each with the label of what it is a piece of.
fn in_pieces(terms: &mut Terms, hypotheses: &[Hypothesis]) -> Vec<Hypothesis> {
    let mut all = Vec::new();
    for hypothesis in hypotheses {
        let parts = pieces::cut(terms, hypothesis.formula);
        all.extend(parts.into_iter().map(|formula| Hypothesis { label: hypothesis.label.clone(), formula }));
    }
    all
}

//! The attempts at one condition, stage by stage.

use super::{
    Context, Evidence, Failure, Method, Proof, Settings, Unknown, Verdict, solver_options, start,
};
use crate::clause::Clauses;
use crate::clock::Stopwatch;
use crate::condition::{Condition, ConditionKind, Hypothesis};
use crate::effort::Meter;
use crate::finite::{self, Model, Sizes};
use crate::ground::{Engine, Outcome};
use crate::limit;
use crate::lower::indices::INDEX_LAW;
use crate::lower::reserved::defines_conversion;
use crate::lower::sums::is_about_sums;
use crate::name::Topic;
use crate::origin::Origin;
use crate::pieces;
use crate::portfolio::{self, Attempt, Manner, Profile, Support};
use crate::slice::{claims, counts, counts_values, keeps_a_claim};
use crate::solve::{Refutation, quantified};
use crate::solver::{Solver, SolverError};
use crate::term::{Role, Sort, Term, Terms};
use crate::ways::Way;
use heardof_logic::keys;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

/// The assumptions, the manner and the seed.
type EngineRun = (Vec<Term>, Manner, u32);

/// The label of the last assumption.
const NEGATED_GOAL: &str = "negated goal";

/// The sizes of [`Attempt::Large`].
const LARGE: Sizes = Sizes { from: 5, to: 12 };

/// The shares of the time for a counterexample with unrolled loops.
const UNROLLING_SHARES: u32 = 24;
/// It may have this many processes, even if that to the summary has fewer.
const UNROLLED_PROCESSES: u32 = 4;

/// How many times as much work as the first time a known way may take: another version of the
/// solver may need more, and everything else takes longer still.
const PATIENCE: u32 = 4;

/// An attempt with triggers gets at most this fraction of the work for a condition.
const TRIGGERS_SHARE: u32 = 3;
/// The least that an attempt counts for, whatever it finds out.
const ATTEMPT: Duration = Duration::from_millis(1);

/// What an attempt ends with: a verdict, or why it led nowhere.
type Attempted = Result<Result<Verdict, Failure>, SolverError>;

/// One condition between its stages.
pub(super) struct Task<'a> {
    condition: &'a Condition,
    context: Context<'a>,
    settings: &'a Settings,
    /// Made in the first stage, under its limits.
    formulas: Option<Formulas>,
    history: History,
    /// The work and the time on the clock that are left.
    work: Duration,
    clock: Duration,
    /// The time on the clock that its stages have taken.
    time: Duration,
}

/// Everything that the attempts at one condition share.
struct Formulas {
    terms: Terms,
    /// The hypotheses and, last, the negated goal. The laws that count indices are left out: they
    /// hold in every finite system.
    assumptions: Vec<Hypothesis>,
    /// The same with the hypotheses in pieces.
    pieces: Vec<Hypothesis>,
    profile: Profile,
}

/// What the attempts so far have found out.
#[derive(Default)]
struct History {
    /// Why they failed, without repetitions.
    reasons: Vec<Failure>,
    /// The runs of the engine, each with the largest budget with which it would fail again.
    runs: Vec<(EngineRun, Duration)>,
    /// The pieces that suffice, by the number of processes and the seed.
    cores: BTreeMap<(u32, u32), Vec<Hypothesis>>,
    /// The universes that may still have a counterexample, by the largest number of processes: see
    /// [`finite::resume`].
    searched: BTreeMap<u32, Range<usize>>,
}

impl<'a> Task<'a> {
    /// A condition that may take the work of `settings`, and `clock` on the clock.
    pub(crate) fn new(
        context: Context<'a>,
        condition: &'a Condition,
        settings: &'a Settings,
        clock: Duration,
    ) -> Task<'a> {
        let (work, time) = (settings.timeout, Duration::ZERO);
        Task {
            condition,
            context,
            settings,
            formulas: None,
            history: History::default(),
            work,
            clock,
            time,
        }
    }

    /// Makes the attempts of a stage; none if the condition needs the next stage.
    pub(crate) fn run(
        &mut self,
        stage: usize,
        solvers: &mut [Solver; 2],
    ) -> Result<Option<Proof>, SolverError> {
        let (meter, started) = (solvers[0].effort().meter(), Stopwatch::start());
        // Each attempt has its own limits. These are for the work between the attempts, which does
        // not involve the solvers.
        let outcome = limit::within(super::within(self.clock), || {
            self.attempts(stage, &meter, started, solvers)
        });
        self.work = self.work.saturating_sub(meter.work());
        self.clock = self.clock.saturating_sub(started.elapsed());
        self.time += started.elapsed();
        let outcome = outcome.unwrap_or_else(|exceeded| {
            Ok(Some((Verdict::Unknown(Unknown::Stopped(exceeded.to_string())), None)))
        })?;
        Ok(outcome.map(|(verdict, way)| self.proof(covered(self.condition, verdict), way)))
    }
    /// The answer on the condition, with the time so far.
    pub(crate) fn proof(&self, verdict: Verdict, way: Option<Way>) -> Proof {
        Proof {
            name: self.condition.name.clone(),
            kind: self.condition.kind,
            verdict,
            way,
            time: self.time,
        }
    }

    fn attempts(
        &mut self,
        stage: usize,
        meter: &Meter,
        started: Stopwatch,
        solvers: &mut [Solver; 2],
    ) -> Result<Option<(Verdict, Option<Way>)>, SolverError> {
        let Task { condition, context, settings, work, clock, .. } = *self;
        let formulas = &*self.formulas.get_or_insert_with(|| Formulas::new(context, condition));
        let mut run =
            Run { formulas, condition, context, settings, history: &mut self.history, solvers };
        let unknown = |run: &Run<'_>| {
            Ok(Some((Verdict::Unknown(Unknown::Failed(run.history.reasons.clone())), None)))
        };
        let Some((pass, entries)) = portfolio::stage(stage) else { return unknown(&run) };
        let remembered = context
            .problem
            .ways
            .get(&condition.name)
            .filter(|_| stage == 0)
            .map(|&way| (way, true));
        let suited = entries.iter().filter(|(_, _, suits)| suits(&formulas.profile));
        for (way, is_remembered) in remembered
            .into_iter()
            .chain(suited.map(|&(attempt, shares, _)| (Way { attempt, shares, pass }, false)))
        {
            let (work, clock) =
                (work.saturating_sub(meter.work()), clock.saturating_sub(started.elapsed()));
            if work.is_zero() || clock.is_zero() {
                return unknown(&run);
            }
            if way.attempt == Attempt::Large
                && !run.history.reasons.iter().any(Failure::is_saturated)
            {
                continue;
            }
            meter.add(ATTEMPT);
            let budget = work.min(if is_remembered { way.time() * PATIENCE } else { way.time() });
            match run.try_out(way, budget, clock)? {
                Ok(verdict) => {
                    return Ok(Some((
                        verdict,
                        Some(way).filter(|_| is_remembered || !run.history.reasons.is_empty()),
                    )));
                }
                Err(reason) if is_remembered || run.history.reasons.contains(&reason) => {}
                Err(reason) => run.history.reasons.push(reason),
            }
        }
        Ok(None)
    }
}

impl Formulas {
    fn new(context: Context<'_>, condition: &Condition) -> Formulas {
        let mut terms = context.problem.terms.clone();
        let refuted = Hypothesis { label: NEGATED_GOAL.into(), formula: terms.not(condition.goal) };
        let mut assumptions = condition.hypotheses.clone();
        assumptions.retain(|h| h.origin().summarised().is_none() && h.origin() != INDEX_LAW);
        let mut pieces = in_pieces(&mut terms, &assumptions);
        assumptions.push(refuted.clone());
        pieces.push(refuted);
        let keyed = keys::occur(&terms, &formulas_of(&assumptions));
        let has_value_count = |formula| !keyed && counts_values(&terms, formula);
        let profile = Profile {
            counts: counts(&terms, condition.goal),
            counts_values: has_value_count(condition.goal),
            assumes_value_counts: assumptions.iter().any(|h| has_value_count(h.formula)),
            keyed,
            has_summary: assumptions.iter().any(|h| matches!(h.origin(), Origin::Iterations(_))),
            has_channels: keyed && has_channels(&terms, &assumptions),
            is_lemma: matches!(condition.topic(), Some(Topic::Lemma { .. })),
            is_of_rank: matches!(
                condition.topic(),
                Some(Topic::NeverRises { .. } | Topic::Falls { .. })
            ),
            has_lemmas: assumptions.iter().any(|h| matches!(h.origin(), Origin::Lemma(_))),
            has_steps: !condition.steps.is_empty(),
            has_index_laws: condition.hypotheses.iter().any(|h| h.origin() == INDEX_LAW),
            keeps_a_claim: keeps_a_claim(&terms, condition),
            claims: claims(&terms, condition.goal, true),
            assumes_claims: assumptions
                .iter()
                .any(|h| h.origin().invariant().is_some() && claims(&terms, h.formula, true)),
            parametric: assumptions.iter().any(|h| matches!(h.origin(), Origin::Resilience(_))),
            defined: condition.kind == ConditionKind::Defined,
            hasty: context.evidence == Evidence::Quickest,
        };
        Formulas { terms, assumptions, pieces, profile }
    }
}

/// A counterexample counts only where all is assumed that the text assumes.
fn covered(condition: &Condition, verdict: Verdict) -> Verdict {
    let summarised = condition.missing.iter().find_map(|name| Origin::of(name).summarised());
    match verdict {
        Verdict::Refuted(model) if let Some(code) = summarised => {
            Verdict::Unknown(Unknown::WeakSummary {
                code: code.into(),
                n: model.n,
                is_unrolled: false,
            })
        }
        Verdict::Refuted(model) if !condition.missing.is_empty() => {
            Verdict::Unknown(Unknown::NotCovered { missing: condition.missing.clone(), n: model.n })
        }
        other => other,
    }
}

/// What an attempt reads and changes.
struct Run<'a> {
    formulas: &'a Formulas,
    condition: &'a Condition,
    context: Context<'a>,
    settings: &'a Settings,
    history: &'a mut History,
    solvers: &'a mut [Solver; 2],
}

impl Run<'_> {
    /// One attempt, which ends when `clock` has passed at the latest.
    fn try_out(&mut self, way: Way, budget: Duration, clock: Duration) -> Attempted {
        let effort = self.solvers[0].effort().allowing(self.context.allowance.min(clock));
        self.solvers.iter_mut().for_each(|solver| solver.count_in(&effort));
        let seed = self.settings.seed.wrapping_add(way.pass);
        let attempt = || match self.attempt(way.attempt, seed, budget)? {
            Ok(Verdict::Refuted(model)) => self.unrolled(model, seed).map(Ok),
            other => Ok(other),
        };
        let reason = match limit::within(super::within(clock), attempt) {
            Ok(Err(error)) if error.is_limit() => error.to_string(),
            Ok(outcome) => return outcome,
            Err(exceeded) => exceeded.to_string(),
        };
        // A solver has ended, or the attempt left it in an unknown state. Other attempts may
        // succeed with new ones.
        *self.solvers = start(self.settings)?;
        self.solvers.iter_mut().for_each(|solver| solver.count_in(&effort));
        Ok(Err(Failure::Obstacle(reason)))
    }
    fn attempt(&mut self, attempt: Attempt, seed: u32, budget: Duration) -> Attempted {
        let Formulas { terms, assumptions, pieces, .. } = self.formulas;
        match attempt {
            Attempt::Rounds => {
                let settings = Settings {
                    timeout: budget / (self.condition.steps.len().max(1) as u32),
                    ..self.settings.clone()
                };
                self.context.steps.prove(
                    self.context,
                    &self.condition.steps,
                    &settings,
                    self.solvers,
                )
            }
            Attempt::Finite(largest) => self.small(largest, seed, budget),
            Attempt::Large => self.large(seed, budget),
            Attempt::Tight => {
                match finite::tightest(terms, &formulas_of(assumptions), LARGE.from..=LARGE.to) {
                    Some(n) => {
                        Ok(self.exactly(n, seed, budget)?.ok_or(Failure::NoCounterexampleWith(n)))
                    }
                    None => Ok(Err(Failure::NoTightSize)),
                }
            }
            Attempt::Quantified | Attempt::RankQuantified
                if self.context.evidence == Evidence::Certificate =>
            {
                Ok(Err(Failure::Obstacle("quantifier reasoning has no certificate".into())))
            }
            Attempt::Quantified => self.quantified(assumptions, seed, budget),
            Attempt::RankQuantified => {
                self.quantified(&Support::Uncounted.of(terms, pieces), seed, budget)
            }
            Attempt::Rank(support, manner) => {
                self.ground(&support.of(terms, pieces), manner, seed, budget)
            }
            Attempt::Ground(slice, manner) => {
                let refuted = assumptions.last().expect("the negated goal is there");
                self.ground(&slice.of(terms, self.condition, refuted), manner, seed, budget)
            }
            Attempt::Indices(slice, manner) => {
                let refuted = assumptions.last().expect("the negated goal is there");
                let laws = self.condition.hypotheses.iter().filter(|h| h.origin() == INDEX_LAW);
                let mut chosen = Vec::from_iter(laws.cloned());
                chosen.extend(slice.of(terms, self.condition, refuted));
                self.ground(&chosen, manner, seed, budget)
            }
            Attempt::Values(focus, manner) => {
                let refuted = assumptions.last().expect("the negated goal is there");
                self.ground(&focus.of(terms, self.condition, refuted), manner, seed, budget)
            }
            Attempt::Conjuncts(cone, manner) => {
                // Triggers come first, and must leave time for a counterexample.
                let most = self.settings.timeout / TRIGGERS_SHARE;
                let budget = if manner == Manner::Triggered { budget.min(most) } else { budget };
                self.ground(&cone.of(terms, self.condition, pieces), manner, seed, budget)
            }
            Attempt::Restart(cone, manner) => {
                self.attempt(Attempt::Conjuncts(cone, manner), seed.wrapping_add(1), budget)
            }
            Attempt::Core(n, manner) => {
                let meter = self.solvers[0].effort().meter();
                match self.core(n, seed, budget)? {
                    Some(pieces) => self.ground(&pieces, manner, seed, meter.left(budget)),
                    None if meter.exceeds(budget) => Ok(Err(Failure::OutOfTime)),
                    // Perhaps it does not hold.
                    None => self.small(n, seed, budget),
                }
            }
        }
    }

    /// A model of the summaries shows that there is no proof. Only one that also satisfies the
    /// definitions of the loops refutes the condition.
    fn unrolled(&mut self, model: Box<Model>, seed: u32) -> Result<Verdict, SolverError> {
        let hypotheses = &self.condition.hypotheses;
        let mut loops: Vec<&str> = vec![];
        for name in hypotheses.iter().filter_map(|h| h.origin().summarised()) {
            loops.extend((!loops.contains(&name)).then_some(name));
        }
        if loops.is_empty() {
            return Ok(Verdict::Refuted(model));
        }

        let Formulas { terms, assumptions, .. } = self.formulas;
        let mut formulas = formulas_of(hypotheses);
        formulas.extend(assumptions.last().map(|refuted| refuted.formula));
        let budget = self.settings.timeout.min(portfolio::SHARE * UNROLLING_SHARES);
        let sizes = Sizes { from: model.n, to: model.n.max(UNROLLED_PROCESSES) };
        let solver = &mut self.solvers[0];
        solver.reset(&solver_options(seed, budget));
        Ok(match finite::resume(solver, terms, &formulas, &sizes, budget, &mut (0..usize::MAX))? {
            Some(exact) => Verdict::Refuted(
                finite::from_zero(terms, &exact, &formulas).map_or(exact, Box::new),
            ),
            None => Verdict::Unknown(Unknown::WeakSummary {
                code: loops.join(" or "),
                n: model.n,
                is_unrolled: true,
            }),
        })
    }

    fn quantified(&mut self, assumptions: &[Hypothesis], seed: u32, budget: Duration) -> Attempted {
        let (terms, solver) = (&self.formulas.terms, &mut self.solvers[0]);
        solver.reset(&solver_options(seed, budget));
        Ok(by_quantifiers(terms, &formulas_of(assumptions), solver)?.map(Verdict::Proved))
    }

    /// A run of the engine, unless it would repeat one that has failed.
    fn ground(
        &mut self,
        assumptions: &[Hypothesis],
        manner: Manner,
        seed: u32,
        budget: Duration,
    ) -> Attempted {
        let run = (formulas_of(assumptions), manner, seed);
        if self.history.runs.iter().any(|(earlier, enough)| *earlier == run && budget <= *enough) {
            return Ok(Err(self.history.reasons.last().cloned().unwrap_or(Failure::OutOfTime)));
        }
        let outcome =
            by_instances(&self.formulas.terms, assumptions, seed, manner, budget, self.solvers)?;
        let is_saturated = outcome.as_ref().is_err_and(Failure::is_saturated);
        self.history.runs.push((run, if is_saturated { Duration::MAX } else { budget }));
        Ok(outcome.map(Verdict::Proved))
    }

    /// A counterexample with at most so many processes.
    fn small(&mut self, largest: u32, seed: u32, budget: Duration) -> Attempted {
        let (terms, formulas) = (&self.formulas.terms, formulas_of(&self.formulas.assumptions));
        let sizes = Sizes { from: 1, to: largest };
        self.solvers[0].reset(&solver_options(seed, budget));
        let found = finite::resume(
            &mut self.solvers[0],
            terms,
            &formulas,
            &sizes,
            budget,
            self.history.searched.entry(largest).or_insert(0..usize::MAX),
        )?;
        Ok(found
            .map(|model| self.refuted(model))
            .ok_or(Failure::NoCounterexampleBetween(1, largest)))
    }
    /// A counterexample with `n` processes.
    fn exactly(
        &mut self,
        n: u32,
        seed: u32,
        budget: Duration,
    ) -> Result<Option<Verdict>, SolverError> {
        self.solvers[0].reset(&solver_options(seed, budget));
        self.search(n)
    }
    fn search(&mut self, n: u32) -> Result<Option<Verdict>, SolverError> {
        let Formulas { terms, assumptions, .. } = self.formulas;
        Ok(
            match finite::search(
                &mut self.solvers[0],
                terms,
                &formulas_of(assumptions),
                &Sizes { from: n, to: n },
            )? {
                finite::Outcome::Found(model) => Some(self.refuted(model)),
                finite::Outcome::NotFound(_) => None,
            },
        )
    }
    /// The largest size comes first and each gets a part of the time: that a large one has no model
    /// takes long to show, and a model, if there is one, does not. From the first on that is found
    /// smaller ones follow, as long as there are.
    fn large(&mut self, seed: u32, budget: Duration) -> Attempted {
        let Sizes { from, to } = LARGE;
        self.solvers[0].reset(&solver_options(seed, budget / (1 + to - from)));
        let mut smallest = None;
        for n in (from..=to).rev() {
            match self.search(n)? {
                None if smallest.is_some() => break,
                found => smallest = found,
            }
        }
        Ok(smallest.ok_or(Failure::NoCounterexampleBetween(from, to)))
    }
    fn refuted(&self, model: Box<Model>) -> Verdict {
        let Formulas { terms, assumptions, .. } = self.formulas;
        Verdict::Refuted(
            finite::from_zero(terms, &model, &formulas_of(assumptions)).map_or(model, Box::new),
        )
    }

    /// The pieces of hypotheses that refute the negated goal in each system of `n` processes, and
    /// the negated goal.
    fn core(
        &mut self,
        n: u32,
        seed: u32,
        budget: Duration,
    ) -> Result<Option<Vec<Hypothesis>>, SolverError> {
        if let Some(known) = self.history.cores.get(&(n, seed)) {
            return Ok(Some(known.clone()));
        }
        let Formulas { terms, pieces, .. } = self.formulas;
        let refuted = pieces.len() - 1;
        self.solvers[1].reset(&solver_options(seed, budget));
        let Some(mut core) =
            finite::core::core(&mut self.solvers[1], terms, &formulas_of(pieces), n)?
        else {
            return Ok(None);
        };
        // Finite systems compute sums and conversions, so no core has their definitions and laws.
        let is_implicit = |k: &usize| {
            is_about_sums(pieces[*k].origin()) || defines_conversion(pieces[*k].origin())
        };
        core.retain(|k| *k != refuted && !is_implicit(k));
        core.extend((0..refuted).filter(is_implicit));
        core.push(refuted);
        let core: Vec<Hypothesis> = core.into_iter().map(|k| pieces[k].clone()).collect();
        self.history.cores.insert((n, seed), core.clone());
        Ok(Some(core))
    }
}

fn formulas_of(hypotheses: &[Hypothesis]) -> Vec<Term> {
    hypotheses.iter().map(|h| h.formula).collect()
}

/// What does not count goes to the solver with its quantifiers, if the goal does not. Leaving
/// hypotheses out is sound.
fn by_quantifiers(
    terms: &Terms,
    assumptions: &[Term],
    solver: &mut Solver,
) -> Result<Result<Method, Failure>, SolverError> {
    let plain: Vec<Term> = assumptions.iter().copied().filter(|&f| !counts(terms, f)).collect();
    if plain.last() != assumptions.last() {
        return Ok(Err(Failure::Cardinality));
    }
    Ok(match quantified::refute(solver, &mut terms.clone(), &plain)? {
        Refutation::Unsat => Ok(Method::Quantified),
        Refutation::GaveUp(why) => Err(Failure::Quantifiers(why)),
    })
}

/// Whether a state has a collection for each peer, such as the messages that it has sent.
pub(super) fn has_channels(terms: &Terms, assumptions: &[Hypothesis]) -> bool {
    terms.occurring(&formulas_of(assumptions)).into_iter().any(|fun| {
        let symbol = terms.symbol(fun);
        symbol.role == Role::State && matches!(symbol.arguments[..], [_, Sort::Process, _, ..])
    })
}

fn by_instances(
    terms: &Terms,
    assumptions: &[Hypothesis],
    seed: u32,
    manner: Manner,
    budget: Duration,
    solvers: &mut [Solver; 2],
) -> Result<Result<Method, Failure>, SolverError> {
    let mut terms = terms.clone();
    let formulas = formulas_of(assumptions);
    let goal = *formulas.last().expect("the negated goal");
    let mut clauses = Clauses::new(&mut terms, &formulas);
    match manner {
        Manner::Sizes => clauses.hide_values(&mut terms),
        Manner::Kept => clauses.keep_witnesses(&terms, formulas.len() - 1),
        Manner::Plain
        | Manner::Heavy
        | Manner::Few
        | Manner::Strict
        | Manner::Triggered
        | Manner::Forward => {}
    }

    let options = manner.options(budget);
    for solver in solvers.iter_mut() {
        solver.reset(&solver_options(seed, options.budget));
        if !counts(&terms, goal) {
            // Within a scope z3 is in its incremental mode from the first question on, and does not
            // set up the other one.
            solver.push();
        }
    }
    let [first, second] = solvers;
    let mut engine = Engine::new(&mut terms, &mut clauses, (first, second), options)?;
    match manner {
        Manner::Triggered => engine.follow_triggers(),
        Manner::Forward => engine.follow_insertions(),
        _ => {}
    }
    let outcome = engine.run()?;

    let figures = engine.figures;
    Ok(match outcome {
        Outcome::Proved(facts) => Ok(Method::Ground {
            assumptions: assumptions.to_vec(),
            terms: Box::new(terms),
            clauses: Box::new(clauses),
            facts,
            figures,
        }),
        Outcome::Saturated => Err(Failure::Saturated(figures.level)),
        Outcome::OutOfTime => Err(Failure::OutOfTime),
        Outcome::SolverUnknown(why) => {
            Err(Failure::Obstacle(format!("the solver answered: {why}")))
        }
    })
}

/// The pieces of some hypotheses, each with the label of what it is a piece of.
fn in_pieces(terms: &mut Terms, hypotheses: &[Hypothesis]) -> Vec<Hypothesis> {
    let mut all = Vec::new();
    for hypothesis in hypotheses {
        let parts = pieces::cut(terms, hypothesis.formula);
        all.extend(
            parts
                .into_iter()
                .map(|formula| Hypothesis { label: hypothesis.label.clone(), formula }),
        );
    }
    all
}

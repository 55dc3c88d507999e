//! Can the hypotheses of a condition all be true? If not, its proof is vacuous.
//!
//! Each distinct set of hypotheses is asked for a model with few processes, the largest sets first:
//! what satisfies a set satisfies every part of it. Where none is found the hypotheses are given to
//! the prover with the goal `false`; if it proves that, they contradict each other for every n, and
//! whatever was proved from them is vacuous.
//!
//! Worked example: a liveness predicate that asks for `|HO(p)| > n` has no model with n = 1, 2 or
//! 3, and `false` follows from it.

use crate::condition::{Condition, Hypothesis, Problem};
use crate::finite::{self, Outcome, Sizes};
use crate::limit;
use crate::prove::{self, Settings, Verdict};
use crate::solver::{self, Solver, SolverError};
use crate::term::Term;
use crate::ways::Ways;
use std::collections::BTreeSet;
use std::time::Duration;

/// Up to how many processes a model is looked for.
const MOST_PROCESSES: u32 = 3;
/// The most that the search for a model, or for a contradiction, takes for each set of hypotheses.
const LIMIT: Duration = Duration::from_secs(10);
/// Each set that stays unknown halves the limit of the later searches for a model, down to this.
/// The sets of one algorithm are much alike, and the search for a contradiction follows anyway.
const MIN_MODEL_LIMIT: Duration = Duration::from_millis(100);

/// What is known of the hypotheses of a condition.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Consistency {
    /// A system of so many processes satisfies them.
    Satisfied(u32),
    /// They contradict each other for every n: the condition is vacuous.
    Contradictory,
    /// Neither was shown, and why.
    Unknown(String),
}

impl Consistency {
    /// How bad it is.
    fn rank(&self) -> u8 {
        match self {
            Consistency::Satisfied(_) => 0,
            Consistency::Unknown(_) => 1,
            Consistency::Contradictory => 2,
        }
    }
}

/// The most work of [`consistency`].
pub fn max_work(problem: &Problem, settings: &Settings) -> Duration {
    let sets: usize = problem.conditions.iter().map(|c| c.steps.len().max(1)).sum();
    // An attempt at either question may continue for a second before it is interrupted.
    let each = 2 * (LIMIT.min(settings.timeout) + Duration::from_secs(1));
    each.saturating_mul(u32::try_from(sets).unwrap_or(u32::MAX))
}

/// The hypotheses of every condition, in the order of the conditions. One that goes over several
/// rounds is as good as the worst of its steps.
///
/// `progress` gets the number of each set of hypotheses, from 1, and the number of all.
///
/// # Errors
/// When the solver cannot be started or dies.
pub fn consistency(
    problem: &Problem,
    settings: &Settings,
    progress: &dyn Fn(usize, usize),
) -> Result<Vec<Consistency>, SolverError> {
    let parts = |condition: &Condition| -> Vec<BTreeSet<Term>> {
        let own = if condition.steps.is_empty() {
            std::slice::from_ref(condition)
        } else {
            condition.steps.as_slice()
        };
        own.iter().map(|c| c.hypotheses.iter().map(|h| h.formula).collect()).collect()
    };
    let mut sets: Vec<BTreeSet<Term>> = problem.conditions.iter().flat_map(parts).collect();
    sets.sort_by(|a, b| b.len().cmp(&a.len()).then_with(|| a.cmp(b)));
    sets.dedup();
    let mut known: Vec<(BTreeSet<Term>, Consistency)> = vec![];
    let mut model_limit = LIMIT.min(settings.timeout);
    let mut solver = Solver::start(&settings.solver, &options(settings, model_limit))?;
    let total = sets.len();
    let mut searched = Searched::new(problem);
    for set in sets {
        progress(known.len() + 1, total);
        let part_of = |(larger, answer): &&(BTreeSet<Term>, Consistency)| {
            matches!(answer, Consistency::Satisfied(_)) && set.is_subset(larger)
        };
        let answer = match known.iter().find(part_of) {
            Some((_, answer)) => answer.clone(),
            None => match model(problem, &set, settings, model_limit, &mut solver)? {
                Ok(n) => Consistency::Satisfied(n),
                Err(failures) if searched.has_alike(&set) => {
                    Consistency::Unknown(failures.join("; "))
                }
                Err(failures) => contradiction(problem, &set, settings, failures)?,
            },
        };
        if matches!(answer, Consistency::Unknown(_)) {
            searched.add(&set);
            model_limit = (model_limit / 2).max(MIN_MODEL_LIMIT).min(model_limit);
        }
        known.push((set, answer));
    }
    let of = |set: BTreeSet<Term>| {
        known.iter().find(|(other, _)| *other == set).map(|(_, answer)| answer.clone())
    };
    let worst = |condition: &Condition| {
        parts(condition).into_iter().filter_map(of).max_by_key(Consistency::rank)
    };
    Ok(problem.conditions.iter().map(|c| worst(c).unwrap_or(Consistency::Satisfied(1))).collect())
}

/// The sets in which no contradiction was found. Many sets differ only in definitions, which are
/// true, so the search in the largest of them stands for the others.
struct Searched {
    definitions: BTreeSet<Term>,
    without_definitions: Vec<Vec<Term>>,
}

impl Searched {
    fn new(problem: &Problem) -> Searched {
        let conditions = problem.conditions.iter().flat_map(|it| it.steps.iter().chain([it]));
        let hypotheses = conditions.flat_map(|condition| &condition.hypotheses);
        let definitions = hypotheses.filter(|it| it.origin().is_definition());
        Searched {
            definitions: definitions.map(|it| it.formula).collect(),
            without_definitions: vec![],
        }
    }

    fn add(&mut self, set: &BTreeSet<Term>) {
        self.without_definitions.push(self.claims(set));
    }

    fn has_alike(&self, set: &BTreeSet<Term>) -> bool {
        self.without_definitions.contains(&self.claims(set))
    }

    fn claims(&self, set: &BTreeSet<Term>) -> Vec<Term> {
        set.iter().copied().filter(|formula| !self.definitions.contains(formula)).collect()
    }
}

fn options(settings: &Settings, limit: Duration) -> solver::Options {
    solver::Options { seed: settings.seed, limit, ..solver::Options::default() }
}

/// The number of processes in a model of the set, or why none was found.
fn model(
    problem: &Problem,
    set: &BTreeSet<Term>,
    settings: &Settings,
    model_limit: Duration,
    solver: &mut Solver,
) -> Result<Result<u32, Vec<String>>, SolverError> {
    let formulas: Vec<Term> = set.iter().copied().collect();
    solver.reset(&options(settings, model_limit));
    let search = || {
        finite::search(solver, &problem.terms, &formulas, &Sizes { from: 1, to: MOST_PROCESSES })
    };
    let searched = match limit::within(prove::limits(model_limit, Duration::ZERO), search) {
        Ok(Err(error)) if error.is_limit() => Err(error.to_string()),
        Ok(outcome) => Ok(outcome?),
        Err(exceeded) => Err(exceeded.to_string()),
    };
    Ok(match searched {
        Ok(Outcome::Found(model)) => Ok(model.n),
        Ok(Outcome::NotFound(failures)) => Err(failures),
        Err(reason) => {
            *solver = Solver::start(&settings.solver, &options(settings, model_limit))?;
            Err(vec![reason])
        }
    })
}

/// Tries to prove `false` from a set for which the search for a model has ended with `failures`.
fn contradiction(
    problem: &Problem,
    set: &BTreeSet<Term>,
    settings: &Settings,
    failures: Vec<String>,
) -> Result<Consistency, SolverError> {
    let mut terms = problem.terms.clone();
    let goal = terms.bool(false);
    let hypotheses =
        set.iter().map(|&formula| Hypothesis { label: "hypothesis".into(), formula }).collect();
    let kind = crate::condition::ConditionKind::Defined;
    let condition = Condition {
        name: "vacuity".into(),
        kind,
        hypotheses,
        goal,
        steps: vec![],
        missing: vec![],
    };
    let question = Problem {
        terms,
        conditions: vec![condition],
        assumed: vec![],
        uncovered: vec![],
        ways: Ways::new(),
    };
    let limited = Settings { timeout: LIMIT.min(settings.timeout), threads: 1, ..settings.clone() };
    let proofs = prove::prove(&question, &limited, &|_| ())?;
    Ok(match proofs.into_iter().next().map(|proof| proof.verdict) {
        Some(Verdict::Proved(_)) => Consistency::Contradictory,
        Some(Verdict::Refuted(model)) => Consistency::Satisfied(model.n),
        Some(Verdict::Unknown(why)) => {
            Consistency::Unknown([failures, vec![why.to_string()]].concat().join("; "))
        }
        None => Consistency::Unknown(failures.join("; ")),
    })
}

//! Asks the solver for arguments that reach a branch.
//!
//! Each wanted branch gets a panic, in a line of its own. A counterexample to the prover's condition
//! for that panic, such as `defined/Collect/update:panic@16777219`, is a round that reaches the
//! branch. Nothing here is trusted: a branch counts only when the evaluator has run it.

use crate::branches::Branches;
use heardof_core::program::branches::Marks;
use heardof_core::{Machine, Program};
use heardof_prove::clock::Stopwatch;
use heardof_prove::condition::{Condition, Problem};
use heardof_prove::effort::SLACK;
use heardof_prove::finite::{self, Sizes};
use heardof_prove::lower::{Revision, lower_machine};
use heardof_prove::name::Topic;
use heardof_prove::origin::Origin;
use heardof_prove::refutation::{Witness, witness};
use heardof_prove::solver::{Choice, Options, Solver, SolverError};
use heardof_prove::term::Term;
use heardof_prove::{limit, prove};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

/// What the name of a condition calls the panic that marks a branch.
const PANIC: &str = "panic";

/// The line of the panic in branch 0. No file has so many lines.
const FIRST_LINE: u32 = 1 << 24;
/// The work for one question.
const QUESTION_BUDGET: Duration = Duration::from_millis(300);
/// Every branch is tried in one pass before any in the next.
const PASSES: [(Sizes, Aim); 3] = [
    (Sizes { from: 1, to: 3 }, Aim::Reach),
    (Sizes { from: 1, to: 3 }, Aim::Return),
    (Sizes { from: 4, to: 7 }, Aim::Reach),
];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Aim {
    /// The branch is reached.
    Reach,
    /// Nothing else in its function panics either. Models of that are harder to find.
    Return,
}

pub(crate) struct Question {
    pub(crate) branch: usize,
    condition: usize,
    sizes: Sizes,
    aim: Aim,
}

pub(crate) struct Search<'a> {
    problem: Problem,
    choice: &'a Choice,
    solver: Option<Solver>,
    /// The work that is left.
    budget: Duration,
    clock: Stopwatch,
    /// The limit on `clock`, for a busy machine.
    time_limit: Duration,
}

impl<'a> Search<'a> {
    /// `wanted` is sorted.
    pub(crate) fn new(
        branches: &Branches<'_>,
        wanted: &[usize],
        choice: &'a Choice,
        budget: Duration,
    ) -> Self {
        let clock = Stopwatch::start();
        let line = |branch| wanted.binary_search(&branch).ok().map(|_| FIRST_LINE + branch as u32);
        let program = Program::marking(Arc::new(branches.with_panics(&line)), &Marks::new());
        let problem = lower_machine(&program, budget, Revision::Current).problem;
        Search { problem, choice, solver: None, budget, clock, time_limit: budget * SLACK }
    }

    /// A branch has a condition for each way to reach it. The first ones of all branches come first.
    pub(crate) fn questions(&self) -> Vec<Question> {
        let mut goals: BTreeMap<usize, BTreeSet<Term>> = BTreeMap::new();
        let mut ranked = vec![];
        for (index, condition) in self.problem.conditions.iter().enumerate() {
            let Some(branch) = branch(condition) else { continue };
            let known = goals.entry(branch).or_default();
            if known.insert(condition.goal) {
                ranked.push((known.len(), branch, index));
            }
        }
        ranked.sort_unstable();

        let mut questions = vec![];
        for (sizes, aim) in PASSES {
            for &(_, branch, condition) in &ranked {
                questions.push(Question { branch, condition, sizes: sizes.clone(), aim });
            }
        }
        questions
    }

    pub(crate) fn ask(
        &mut self,
        question: &Question,
        evaluator: &dyn Machine,
    ) -> Result<Option<Witness>, SolverError> {
        let budget = self.budget.min(QUESTION_BUDGET);
        if budget.is_zero() || self.clock.elapsed() >= self.time_limit {
            return Ok(None);
        }

        let options = Options { limit: budget, ..Options::default() };
        let mut solver =
            self.solver.take().map_or_else(|| Solver::start(self.choice, &options), Ok)?;
        let meter = solver.effort().meter();
        let mut condition = self.problem.conditions[question.condition].clone();
        let formulas = self.formulas(&condition, question.aim);
        let searched = limit::within(prove::limits(budget, Duration::ZERO), || {
            let universes = &mut (0..usize::MAX);
            finite::resume(
                &mut solver,
                &self.problem.terms,
                &formulas,
                &question.sizes,
                budget,
                universes,
            )
        });
        self.budget = meter.left(self.budget);

        // A solver that a limit has interrupted is not used again.
        let model = match searched {
            Ok(Err(error)) if error.is_limit() => return Ok(None),
            Ok(model) => model?,
            Err(_) => return Ok(None),
        };
        self.solver = Some(solver);

        // A witness has heard-of sets only if the name of its condition has a round.
        let rounds = &evaluator.algorithm().rounds;
        if condition.topic().and_then(Topic::round).is_none() {
            let round = Some(rounds[0].name.as_str());
            condition.name =
                Topic::Defined { round, function: "any", operation: PANIC, line: 0 }.to_string();
        }
        Ok(model.and_then(|model| witness(&self.problem, evaluator, &condition, &model).ok()))
    }

    /// The specification is not assumed: any state will do, and a misread invariant must not hide a
    /// branch.
    fn formulas(&mut self, condition: &Condition, aim: Aim) -> Vec<Term> {
        let is_obligation = |other: &&Condition| {
            aim == Aim::Return && branch(other).is_none() && caller(other) == caller(condition)
        };
        let obligations: Vec<&Condition> =
            self.problem.conditions.iter().filter(is_obligation).collect();

        let mut formulas: BTreeSet<Term> = obligations.iter().map(|other| other.goal).collect();
        for hypothesis in obligations.into_iter().chain([condition]).flat_map(|c| &c.hypotheses) {
            if !matches!(
                hypothesis.origin(),
                Origin::Invariant(_) | Origin::Safety(_) | Origin::Resilience(_)
            ) {
                formulas.insert(hypothesis.formula);
            }
        }
        // The search expects the negated goal last.
        formulas.into_iter().chain([self.problem.terms.not(condition.goal)]).collect()
    }
}

/// The round and the function that a condition about definedness names.
fn caller(condition: &Condition) -> Option<(Option<&str>, &str)> {
    let Topic::Defined { round, function, .. } = condition.topic()? else { return None };
    Some((round, function))
}

/// The branch whose panic a condition excludes.
fn branch(condition: &Condition) -> Option<usize> {
    let (PANIC, line) = condition.topic()?.operation()? else { return None };
    Some(line.checked_sub(FIRST_LINE)? as usize)
}

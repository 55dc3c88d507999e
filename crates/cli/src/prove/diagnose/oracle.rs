//! Short questions about other goals under the hypotheses of one condition.
//!
//! For example: is this candidate for a lemma true with three processes? A question that fails, or
//! exceeds the allowance, has a negative answer.

use crate::deadline::Deadline;
use heardof_prove::condition::{Condition, Hypothesis, Problem};
use heardof_prove::effort::SLACK;
use heardof_prove::finite::{self, Sizes};
use heardof_prove::origin::Origin;
use heardof_prove::prove::{self, Settings, Shortcuts, Verdict};
use heardof_prove::solver::{Options, Solver, SolverError};
use heardof_prove::term::{Term, Terms};
use heardof_prove::ways::Ways;
use std::collections::BTreeMap;

/// The result of a search for counterexamples with small numbers and short collections.
pub(crate) enum Search<'a> {
    /// The universe has models of the hypotheses, and these hypotheses exclude a counterexample.
    Excluded(Vec<&'a Hypothesis>),
    /// The universe has no model of the hypotheses. They may need more processes, or more values:
    /// no finite set of collections is closed under insertion.
    Empty,
    /// There may be a counterexample.
    Open,
}

pub(crate) struct Oracle<'a> {
    pub terms: Terms,
    pub condition: &'a Condition,
    /// The timeout is that of one question.
    settings: Settings,
    /// How many more searches for a proof may use up their timeout.
    timeouts_left: u32,
    deadline: Deadline,
    idle: Option<Solver>,
    /// By the number of processes: whether the hypotheses have a model in the searched universe.
    has_model: BTreeMap<u32, bool>,
}

impl<'a> Oracle<'a> {
    pub(crate) fn new(
        problem: &Problem,
        condition: &'a Condition,
        settings: Settings,
    ) -> Oracle<'a> {
        let deadline = Deadline::after(settings.timeout);
        Oracle {
            terms: problem.terms.clone(),
            condition,
            settings,
            timeouts_left: 0,
            deadline,
            idle: None,
            has_model: BTreeMap::new(),
        }
    }

    /// Allows the work of so many unanswered questions from now on.
    pub(crate) fn allow(&mut self, questions: u32) {
        self.timeouts_left = questions;
        self.deadline = Deadline::after(self.settings.timeout * questions * SLACK);
    }

    /// Whether `goal` is proved for every n if the lemmas are assumed, too.
    pub(crate) fn proves(&mut self, lemmas: &[Term], goal: Term) -> bool {
        if self.timeouts_left == 0 || self.deadline.has_passed() {
            return false;
        }

        let mut condition = Condition { goal, steps: vec![], ..self.condition.clone() };
        let assume = |&formula| Hypothesis { label: Origin::Lemma("hint").to_string(), formula };
        condition.hypotheses.extend(lemmas.iter().map(assume));
        let problem = Problem {
            terms: self.terms.clone(),
            conditions: vec![condition],
            assumed: vec![],
            uncovered: vec![],
            ways: Ways::new(),
        };

        let shortcuts = Shortcuts { early_quantifiers: true, ..Shortcuts::default() };
        let mut proofs = vec![];
        let keep = &mut |_, found| proofs = found;
        let searched = prove::prove_each(&[problem], &self.settings, shortcuts, &|_, _| (), keep);
        let Some(proof) = searched.ok().and(proofs.pop()) else { return false };
        if matches!(proof.verdict, Verdict::Unknown(_)) && !proof.has_weak_summary() {
            self.timeouts_left -= 1;
        }
        matches!(proof.verdict, Verdict::Proved(_))
    }

    /// The same for the goal of the condition.
    pub(crate) fn proves_goal(&mut self, lemmas: &[Term]) -> bool {
        self.proves(lemmas, self.condition.goal)
    }

    /// Searches for a counterexample to `goal` with `n` processes.
    pub(crate) fn search(&mut self, goal: Term, n: u32) -> Search<'a> {
        if self.has_model.get(&n) == Some(&false) {
            return Search::Empty;
        }
        let core = self.ask(goal, |solver, terms, all| finite::core::core(solver, terms, all, n));
        let Some(core) = core else { return Search::Open };

        let hypotheses = &self.condition.hypotheses;
        match self.hypotheses_have_model(n) {
            Some(true) => {
                Search::Excluded(core.iter().filter_map(|k| hypotheses.get(*k)).collect())
            }
            Some(false) => Search::Empty,
            None => Search::Open,
        }
    }

    fn hypotheses_have_model(&mut self, n: u32) -> Option<bool> {
        if let Some(known) = self.has_model.get(&n) {
            return Some(*known);
        }

        let found = self.ask(self.condition.goal, |solver, terms, all| {
            finite::core::premises_have_model(solver, terms, all, n)
        })?;
        self.has_model.insert(n, found);
        Some(found)
    }

    /// Whether a validated model with `n` processes violates `goal`.
    pub(crate) fn has_counterexample(&mut self, goal: Term, n: u32) -> bool {
        let budget = self.settings.timeout;
        let model = self.ask(goal, |solver, terms, all| {
            finite::resume(solver, terms, all, &Sizes { from: n, to: n }, budget, &mut (0..1))
        });
        model.is_some()
    }

    /// Asks about the hypotheses and, last, the negated goal.
    fn ask<T>(
        &mut self,
        goal: Term,
        question: impl FnOnce(&mut Solver, &Terms, &[Term]) -> Result<Option<T>, SolverError>,
    ) -> Option<T> {
        if self.deadline.has_passed() {
            return None;
        }

        let Settings { solver, seed, timeout, .. } = &self.settings;
        let options = Options { seed: *seed, limit: *timeout, cores: true, ..Options::default() };
        let mut solver = self.idle.take().or_else(|| Solver::start(solver, &options).ok())?;
        solver.reset(&options);

        let hypotheses = self.condition.hypotheses.iter().map(|h| h.formula);
        let formulas = Vec::from_iter(hypotheses.chain([self.terms.not(goal)]));
        // A solver that has failed is not used again.
        let answer = question(&mut solver, &self.terms, &formulas).ok()?;
        self.idle = Some(solver);
        answer
    }
}

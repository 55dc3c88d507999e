//! Searches for values of auxiliary symbols under which some formulas have given truth values.
//!
//! An auxiliary symbol, such as the result of `most_often`, has no value in an execution; axioms
//! define it. When an evaluation needs one, the search chooses a value and checks the symbol's
//! axioms for these arguments first. The first candidate for a number is one that occurs nowhere,
//! so that the axiom fails after comparing it with every message, and each comparison suggests
//! another candidate. If a formula fails, the search returns to the latest choice on which the
//! failure depends.
//!
//! Suggestions can miss a value: `table(p).contains_key(choice)` compares nothing. So before a
//! formula counts as false, a second search also tries all numbers of the execution.
//!
//! Worked example: for the mailbox {p0: 4, p1: 2}, `min` is tried as 7919, which suggests 4 and 2;
//! then as 4, which is not the smallest; then as 2.

use super::Obstacle;
use super::evaluate::{Cell, Choice, Choices, Evaluator, Interrupt, UNUSED_NUMBER, add};
use super::window::Window;
use crate::lower::record::CODE;
use crate::term::{Term, Var};

/// How many terms one search may evaluate.
const MAX_WORK: u64 = 200_000;
/// The same for a search with [`Candidates::All`].
const MAX_WORK_WITH_ALL: u64 = 2_000_000;
/// Such a search also tries the numbers up to this one, as places in sequences and as counts.
const MAX_SMALL_CANDIDATE: i64 = 12;

/// The numbers that a search tries for an auxiliary symbol.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Candidates {
    /// Those that evaluations suggest.
    Suggested,
    /// Also small numbers, and those of the execution.
    All,
}

/// A conjunction that must have a truth value.
#[derive(Clone)]
pub(super) struct Goal<'g> {
    pub(super) formulas: &'g [Term],
    /// Values for outermost universal variables.
    pub(super) bound: Vec<(Var, i64)>,
    pub(super) wanted: bool,
}

/// A goal that is not yet known to hold.
#[derive(Clone)]
struct Pending<'g> {
    goal: Goal<'g>,
    /// The level of the choice whose axiom it is.
    defines: Option<usize>,
}

enum Search {
    Found,
    /// There are no values as long as these choices stay.
    Conflict(Choices),
    /// The axiom of the choice at this level needs an earlier symbol, which must be chosen before
    /// it.
    ChooseFirst(usize, Cell),
}

impl<'a> Evaluator<'a> {
    /// Whether some values of the auxiliary symbols satisfy their axioms and all goals.
    pub(super) fn has_witness(
        &mut self,
        window: &Window<'_>,
        goals: &[Goal<'_>],
    ) -> Result<bool, Obstacle> {
        // An obstacle in the second search must not hide the disagreement that the first has found.
        Ok(self.has_witness_among(Candidates::Suggested, window, goals)?
            || self.has_witness_among(Candidates::All, window, goals) == Ok(true))
    }

    /// The same, in one search.
    pub(super) fn has_witness_among(
        &mut self,
        candidates: Candidates,
        window: &Window<'_>,
        goals: &[Goal<'_>],
    ) -> Result<bool, Obstacle> {
        match candidates {
            Candidates::Suggested => self.reset(MAX_WORK),
            Candidates::All => {
                self.reset(MAX_WORK_WITH_ALL);
                self.visited.extend(&window.universe.numbers);
                self.visited.extend(window.numbers_of_result());
                self.visited.extend(-1..=MAX_SMALL_CANDIDATE);
            }
        }

        window.universe.codes.begin_formula();
        self.choices.clear();
        self.of_result =
            if self.plan.has_collections { window.numbers_of_result() } else { vec![] };
        let pending =
            goals.iter().rev().map(|goal| Pending { goal: goal.clone(), defines: None }).collect();
        Ok(matches!(self.solve(window, pending)?, Search::Found))
    }

    /// `pending` is a stack.
    fn solve<'g>(
        &mut self,
        window: &Window<'_>,
        mut pending: Vec<Pending<'g>>,
    ) -> Result<Search, Obstacle>
    where
        'a: 'g,
    {
        while let Some(Pending { goal, defines }) = pending.last() {
            match self.all_hold(window, goal.formulas, &goal.bound) {
                Ok(truth) if truth == goal.wanted => _ = pending.pop(),
                Ok(_) => return Ok(Search::Conflict(self.depends_on)),
                // Axioms can mention each other: that of `max_by_key` mentions a quotient in the
                // key, which depends on the chosen message. The earlier symbol is then the input of
                // the later one, and only in this order do both get their candidates.
                Err(Interrupt::Unchosen(cell)) => match *defines {
                    Some(level) if cell.fun < self.choices[level].cell.fun => {
                        return Ok(Search::ChooseFirst(level, cell));
                    }
                    _ => return self.choose(window, cell, pending),
                },
                Err(Interrupt::Obstacle(obstacle)) => return Err(obstacle),
            }
        }
        Ok(Search::Found)
    }

    fn choose<'g>(
        &mut self,
        window: &Window<'_>,
        cell: Cell,
        pending: Vec<Pending<'g>>,
    ) -> Result<Search, Obstacle>
    where
        'a: 'g,
    {
        let (plan, level) = (self.plan, self.choices.len());
        let this = Choices::checked_shl(1, level as u32).ok_or(Obstacle::TooLong)?;
        let mut with_axioms = pending.clone();
        for definition in plan.definitions(cell.fun) {
            let bound =
                definition.parameters.iter().copied().zip(cell.arguments.iter().copied()).collect();
            let goal =
                Goal { formulas: std::slice::from_ref(&definition.formula), bound, wanted: true };
            with_axioms.push(Pending { goal, defines: Some(level) });
        }
        let candidates = match plan.terms.symbol(cell.fun).result {
            CODE => vec![0],
            sort if sort.is_number() => vec![UNUSED_NUMBER],
            sort if sort.element().is_some_and(|element| element.is_number()) => {
                vec![self.set(vec![UNUSED_NUMBER]), self.set(vec![])]
            }
            sort => Evaluator::domain(window, sort)?.collect(),
        };
        self.choices.push(Choice { cell, value: 0, candidates });
        let (mut conflicts, mut next) = (0, 0);
        let result = loop {
            let choice = &mut self.choices[level];
            if next == choice.candidates.len()
                && plan.terms.symbol(choice.cell.fun).result.is_number()
            {
                self.visited.iter().for_each(|value| add(&mut choice.candidates, *value));
            }
            if next == choice.candidates.len() && plan.terms.symbol(choice.cell.fun).result == CODE
            {
                window
                    .universe
                    .codes
                    .all()
                    .into_iter()
                    .for_each(|c| add(&mut choice.candidates, c));
            }
            let Some(&value) = self.choices[level].candidates.get(next) else {
                break Search::Conflict(conflicts);
            };
            self.choices[level].value = value;
            self.choices_changed();
            match self.solve(window, with_axioms.clone())? {
                Search::Conflict(conflict) if conflict & this != 0 => conflicts |= conflict & !this,
                result => break result,
            }
            next += 1;
        };
        self.choices.truncate(level);
        match result {
            Search::ChooseFirst(before, earlier) if before == level => {
                self.choose(window, earlier, pending)
            }
            result => Ok(result),
        }
    }
}

//! Evaluates a closed formula in a finite model. Shares no code with the search, so that it can
//! validate the models found.
//!
//! Quantifiers over processes, truth values, opaque sorts and their sets try every element. Those
//! over numbers mean all integers, and the answer is exact: `range` computes how many must be
//! tried. Where it finds no bound, the evaluation fails.
//!
//! Worked example: with n = 2, x = (0, 1), `∀v. |{i | x(i) = v}| ≤ 1` is tried for v from −3 to 3
//! and found true.

mod guards;
mod range;
mod rows;
mod support;

use super::conversion::converted;
use super::model::{Element, Model};
use crate::term::{Sort, Sum, Term, TermNode, Terms, Var};
use range::Range;
use std::collections::BTreeSet;
use std::fmt;

/// How many terms may be looked at, repetitions counted.
pub const MOST_STEPS: u64 = 40_000_000;

/// With this many numbers in a body, it pays to find out which of them matter.
const WIDE_BODY: usize = 3;

/// Why a formula could not be evaluated.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Obstacle {
    /// It takes more than [`MOST_STEPS`].
    TooLong,
    /// A quantifier over numbers whose meaning cannot be found by trying finitely many.
    Range(String),
    /// A number is too large.
    Overflow,
    /// The model says nothing about a symbol.
    Missing(String),
    /// A set of numbers is infinite.
    Infinite(String),
    /// There are too many sets to try them all.
    Sets,
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Obstacle::TooLong => write!(f, "it takes more than {MOST_STEPS} steps"),
            Obstacle::Range(what) => {
                write!(f, "`{what}` cannot be decided by trying finitely many numbers")
            }
            Obstacle::Overflow => f.write_str("a number is too large"),
            Obstacle::Missing(what) => write!(f, "the model has no value for `{what}`"),
            Obstacle::Infinite(what) => write!(f, "the set `{what}` is infinite"),
            Obstacle::Sets => f.write_str("there are too many sets to try them all"),
        }
    }
}

/// Whether `formula`, which is closed, is true in `model`.
///
/// # Errors
/// Where the formula cannot be evaluated.
pub fn holds(terms: &Terms, model: &Model, formula: Term) -> Result<bool, Obstacle> {
    // Summands are computed by their definitions.
    Ok(terms.defines_summand(formula) || Evaluation::of(terms, model, formula)?.truth(formula)?)
}

/// An evaluation of one formula and its parts.
pub(super) struct Evaluation<'a> {
    pub(super) terms: &'a Terms,
    model: &'a Model,
    range: Range,
    /// The variables with their values, outermost first.
    scope: Vec<(Var, Element)>,
    /// The numbers among them, outermost first.
    pebbles: Vec<i64>,
    /// A stack of the arguments of the applications that are being evaluated.
    arguments: Vec<Element>,
    steps: u64,
}

impl<'a> Evaluation<'a> {
    pub(super) fn of(
        terms: &'a Terms,
        model: &'a Model,
        formula: Term,
    ) -> Result<Evaluation<'a>, Obstacle> {
        let range = Range::of(terms, model, formula)?;
        Ok(Evaluation {
            terms,
            model,
            range,
            scope: vec![],
            pebbles: vec![],
            arguments: vec![],
            steps: 0,
        })
    }
    pub(super) fn truth(&mut self, term: Term) -> Result<bool, Obstacle> {
        self.step()?;
        let terms = self.terms;
        Ok(match terms.node(term) {
            TermNode::Bool(value) => *value,
            TermNode::Not(a) => !self.truth(*a)?,
            TermNode::And(list) => self.find(list, false)?.is_none(),
            TermNode::Or(list) => self.find(list, true)?.is_some(),
            TermNode::Eq(a, b) if terms.sort(*a).is_number() => {
                self.number(*a)? == self.number(*b)?
            }
            TermNode::Eq(a, b) => self.element(*a)? == self.element(*b)?,
            TermNode::Le(a, b) => self.number(*a)? <= self.number(*b)?,
            TermNode::Lt(a, b) => self.number(*a)? < self.number(*b)?,
            TermNode::Forall(vars, body) => self.try_all(vars, *body, false)?,
            TermNode::Exists(vars, body) => !self.try_all(vars, *body, true)?,
            TermNode::Member(e, set) => {
                let e = self.element(*e)?;
                self.set(*set)?.contains(&e)
            }
            _ => match self.reference(term)? {
                Element::Bool(value) => value,
                _ => return Err(self.missing(term)),
            },
        })
    }
    fn number(&mut self, term: Term) -> Result<i64, Obstacle> {
        self.step()?;
        let terms = self.terms;
        Ok(match terms.node(term) {
            TermNode::Int(value) => *value,
            TermNode::Add(list) => {
                let mut sum = 0i64;
                for &t in list.iter() {
                    sum = sum.checked_add(self.number(t)?).ok_or(Obstacle::Overflow)?;
                }
                sum
            }
            TermNode::Mul(k, a) => k.checked_mul(self.number(*a)?).ok_or(Obstacle::Overflow)?,
            _ if let Some(number) = converted(terms, term) => self.number(number)?,
            TermNode::Card(set) => {
                i64::try_from(self.set(*set)?.len()).map_err(|_| Obstacle::Overflow)?
            }
            _ => match self.reference(term)? {
                Element::Number(value) => value,
                _ => return Err(self.missing(term)),
            },
        })
    }
    pub(super) fn element(&mut self, term: Term) -> Result<Element, Obstacle> {
        match self.terms.sort(term) {
            Sort::Bool => Ok(Element::Bool(self.truth(term)?)),
            Sort::Int | Sort::Value | Sort::Time => Ok(Element::Number(self.number(term)?)),
            sort if sort.element().is_some() => Ok(Element::Set(self.set(term)?)),
            _ => self.reference(term),
        }
    }
    /// A variable, a function applied, or an `ite`: terms of any sort.
    fn reference(&mut self, term: Term) -> Result<Element, Obstacle> {
        let terms = self.terms;
        match terms.node(term) {
            TermNode::Var(var) => match self.scope.iter().rfind(|(bound, _)| bound == var) {
                Some((_, value)) => Ok(value.clone()),
                None => Err(self.missing(term)),
            },
            TermNode::App(fun, list) if list.is_empty() && terms.symbol(*fun).name == "n" => {
                Ok(Element::Number(self.model.n.into()))
            }
            TermNode::App(fun, list) if let Some(sum) = terms.sum(*fun) => {
                self.sum(sum, list).map(Element::Number)
            }
            TermNode::App(fun, list) => {
                let first = self.arguments.len();
                for &argument in list {
                    let value = self.element(argument)?;
                    self.arguments.push(value);
                }

                let value = self.model.look_up(*fun, &mut self.arguments[first..]);
                self.arguments.truncate(first);
                value.cloned().ok_or_else(|| self.missing(term))
            }
            TermNode::Ite(c, a, b) => {
                let taken = if self.truth(*c)? { *a } else { *b };
                self.element(taken)
            }
            _ => Err(self.missing(term)),
        }
    }
    /// The total of a sum, or its summand if the arguments include a key.
    fn sum(&mut self, sum: &Sum, arguments: &[Term]) -> Result<i64, Obstacle> {
        let values = arguments.iter().map(|argument| self.element(*argument));
        let mut values = values.collect::<Result<Vec<Element>, Obstacle>>()?;
        let key = values.split_off(sum.parameters().len()).pop();

        sum.variables.iter().zip(&values).for_each(|(var, value)| self.enter(*var, value));
        let keys = key.map_or_else(|| self.set(sum.support), |key| Ok(BTreeSet::from([key])));
        let total = keys.and_then(|keys| {
            keys.iter().try_fold(0i64, |total, key| {
                let summand = self.with(sum.key(), key, |this| this.number(sum.body))?;
                total.checked_add(summand).ok_or(Obstacle::Overflow)
            })
        });
        sum.parameters().iter().rev().for_each(|var| self.leave(*var));
        total
    }
    fn missing(&self, term: Term) -> Obstacle {
        Obstacle::Missing(self.terms.show(term))
    }
    fn step(&mut self) -> Result<(), Obstacle> {
        self.steps += 1;
        if self.steps > MOST_STEPS { Err(Obstacle::TooLong) } else { Ok(()) }
    }
    /// The first of the formulas whose truth value is `wanted`.
    fn find(&mut self, list: &[Term], wanted: bool) -> Result<Option<Term>, Obstacle> {
        for &t in list {
            if self.truth(t)? == wanted {
                return Ok(Some(t));
            }
        }
        Ok(None)
    }

    fn set(&mut self, term: Term) -> Result<BTreeSet<Element>, Obstacle> {
        let TermNode::Comprehension(var, body) = self.terms.node(term) else {
            return match self.reference(term)? {
                Element::Set(set) => Ok(set),
                _ => Err(self.missing(term)),
            };
        };
        let candidates = self.candidates(*var, self.range.rank(*body))?;
        let is_unbounded =
            self.terms.variable_sort(*var).is_number() && self.range.guarded(*var).is_none();
        let ends = if is_unbounded {
            [candidates.first().cloned(), candidates.last().cloned()]
        } else {
            [None, None]
        };
        let mut set = BTreeSet::new();
        for candidate in candidates {
            if self.with(*var, &candidate, |evaluation| evaluation.truth(*body))? {
                if ends.contains(&Some(candidate.clone())) {
                    // What holds of the outermost number holds of all beyond.
                    return Err(Obstacle::Infinite(self.terms.show(term)));
                }
                set.insert(candidate);
            }
        }
        Ok(set)
    }
    /// Whether no choice of the variables gives the body the truth value `breaks`.
    fn try_all(&mut self, vars: &[Var], body: Term, breaks: bool) -> Result<bool, Obstacle> {
        let Some((&var, rest)) = vars.split_first() else { return Ok(self.truth(body)? != breaks) };
        for candidate in self.deciding(var, rest, body, breaks)? {
            if !self.with(var, &candidate, |evaluation| evaluation.try_all(rest, body, breaks))? {
                return Ok(false);
            }
        }
        Ok(true)
    }
    /// Those of the [choices](Evaluation::choices) that may give the body this truth value.
    pub(super) fn deciding(
        &mut self,
        var: Var,
        rest: &[Var],
        body: Term,
        value: bool,
    ) -> Result<Vec<Element>, Obstacle> {
        let is_number = |var: &&Var| self.terms.variable_sort(**var).is_number();
        let is_wide = self.terms.free(body).iter().filter(is_number).count() >= WIDE_BODY;
        if !is_wide || !is_number(&&var) {
            return self.choices(var, rest, body);
        }

        let Some(possible) = self.possible(var, body, value)? else {
            return self.choices(var, rest, body);
        };
        // The range of other variables relies on the bounds of this one.
        let (low, high) = self.range.guarded(var).unwrap_or((i64::MIN, i64::MAX));
        Ok(possible.range(low..=high).copied().map(Element::Number).collect())
    }
    /// The values that a variable is tried with, the variables `rest` and `body` standing below it.
    pub(super) fn choices(
        &self,
        var: Var,
        rest: &[Var],
        body: Term,
    ) -> Result<Vec<Element>, Obstacle> {
        let below =
            rest.iter().filter(|&&v| self.terms.variable_sort(v).is_number()).count() as u32;
        self.candidates(var, below + self.range.rank(body))
    }
    /// Does something while a variable has a value.
    fn with<T>(&mut self, var: Var, value: &Element, work: impl FnOnce(&mut Self) -> T) -> T {
        self.enter(var, value);
        let result = work(self);
        self.leave(var);
        result
    }
    /// Gives a variable a value, until [`Evaluation::leave`]; variables are left in the opposite
    /// order.
    pub(super) fn enter(&mut self, var: Var, value: &Element) {
        self.scope.push((var, value.clone()));
        if let Element::Number(k) = value {
            self.pebbles.push(*k);
        }
    }
    /// Takes the value away.
    pub(super) fn leave(&mut self, var: Var) {
        let (_, value) = self.scope.pop_if(|(last, _)| *last == var).expect("it was entered last");
        if let Element::Number(_) = value {
            self.pebbles.pop();
        }
    }
    /// The elements to try, in order; `inside` is how deep binders of numbers are nested below.
    fn candidates(&self, var: Var, inside: u32) -> Result<Vec<Element>, Obstacle> {
        let sort = self.terms.variable_sort(var);
        if !sort.is_number() {
            return self.model.elements(sort).ok_or(Obstacle::Sets);
        }
        let (low, high) = match self.range.guarded(var) {
            Some(interval) => interval,
            None => self.range.interval(self.pebbles.iter().copied(), inside)?,
        };
        Ok((low..=high).map(Element::Number).collect())
    }
}

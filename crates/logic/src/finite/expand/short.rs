//! The expansion for short collections: keys are 0 to a small number, and every number has a known
//! range.
//!
//! Comparisons that the ranges decide disappear, and with them the instances of a quantifier beyond
//! the end of every log. An application to an unknown argument becomes a choice among the entries
//! of its table, and a comparison becomes a formula about the bounds of single entries (the order
//! encoding of Tamura et al. 2009). This leaves the solver a nearly propositional problem.
//!
//! Worked example: with keys up to 1, `entry(0, len(0))` is
//! `if len(0) = 0 then entry(0, 0) else if len(0) = 1 then entry(0, 1) else e`, where e is the
//! entry for all other keys.

use super::super::{Element, Obstacle};
use super::{Bound, Expander};
use crate::keys::{Classes, Place};
use crate::term::{Fun, Sort, Term, TermNode, Var};

/// The least and the largest value of a number.
pub(super) type Interval = (i64, i64);

/// The most values of an argument that are told apart by a choice.
const MOST_CASES: i64 = 16;
/// The largest of these values, ignoring signs.
const MOST_MAGNITUDE: i64 = 1 << 20;

/// The bound on collections in a scope.
#[derive(Clone, Debug)]
pub(in crate::finite) struct Short {
    pub(in crate::finite) classes: Classes,
    /// The largest key, and the largest number that is compared with keys.
    pub(in crate::finite) longest: i64,
}

impl Expander<'_> {
    /// The largest number in a place that holds keys, if collections are short.
    pub(super) fn longest(&self, place: Place) -> Option<i64> {
        let Short { classes, longest } = self.scope.short.as_ref()?;
        let counts = classes.of(place) == classes.of(Place::Count);
        classes
            .is_key(place)
            .then(|| if counts { i64::from(self.scope.frame.n).max(*longest) } else { *longest })
    }
    /// The values of a function, if they are bounded.
    pub(super) fn results(&self, fun: Fun) -> Option<Interval> {
        let (result, frame) = (self.source.symbol(fun).result, &self.scope.frame);
        if !result.is_number() || !self.scope.bounded {
            return frame.size(result).map(|size| (0, i64::from(size) - 1));
        }
        Some((
            *frame.numbers.first()?,
            self.longest(Place::Result(fun)).or(frame.numbers.last().copied())?,
        ))
    }
    /// The values of an expanded number, if collections are short.
    fn interval(&mut self, number: Term) -> Option<Interval> {
        self.scope.short.as_ref()?;
        if let Some(&known) = self.intervals.get(&number) {
            return Some(known);
        }
        let interval = match self.ground.node(number).clone() {
            TermNode::Int(k) => (k, k),
            TermNode::Ite(_, a, b) => {
                let (a, b) = (self.interval(a)?, self.interval(b)?);
                (a.0.min(b.0), a.1.max(b.1))
            }
            TermNode::Add(list) => list.iter().try_fold((0i64, 0i64), |sum, &part| {
                let part = self.interval(part)?;
                Some((sum.0.checked_add(part.0)?, sum.1.checked_add(part.1)?))
            })?,
            TermNode::Mul(k, a) => {
                let (low, high) = self.interval(a)?;
                let (a, b) = (low.checked_mul(k)?, high.checked_mul(k)?);
                (a.min(b), a.max(b))
            }
            TermNode::App(fun, _) => {
                self.results(*self.symbols.iter().find(|(_, ground)| **ground == fun)?.0)?
            }
            _ => return None,
        };
        self.intervals.insert(number, interval);
        Some(interval)
    }

    /// The values of an expanded number, if collections are short and these are few.
    fn few(&mut self, number: Term) -> Option<Interval> {
        let is_small = |k: i64| (-MOST_MAGNITUDE..=MOST_MAGNITUDE).contains(&k);
        self.interval(number)
            .filter(|&(low, high)| is_small(low) && is_small(high) && high - low < MOST_CASES)
    }

    /// `a ≤ b`, or `a < b` if `strict`.
    pub(super) fn below(&mut self, a: Term, b: Term, strict: bool) -> Term {
        let holds = |x: i64, y: i64| if strict { x < y } else { x <= y };
        if let Some((x, y)) = self.interval(a).zip(self.interval(b))
            && (holds(x.1, y.0) || !holds(x.0, y.1))
        {
            return self.ground.bool(holds(x.1, y.0));
        }
        let Some((low, high)) = self.few(a) else {
            return if strict { self.ground.lt(a, b) } else { self.ground.le(a, b) };
        };
        let mut parts = vec![];
        for k in low..=high {
            let (premise, claim) = (self.at_least(a, k), self.at_least(b, k + i64::from(strict)));
            parts.push(self.ground.implies(premise, claim));
        }
        self.ground.and(parts)
    }
    /// `a = b`.
    pub(super) fn equal(&mut self, a: Term, b: Term) -> Term {
        let numbers = self.ground.sort(a) != Sort::Bool;
        let Some((x, y)) = numbers.then(|| self.few(a).zip(self.few(b))).flatten() else {
            return self.ground.eq(a, b);
        };
        let (low, high) = (x.0.max(y.0), x.1.min(y.1));
        if high < low {
            return self.ground.bool(false);
        }
        let mut parts = vec![];
        for k in low..=high + 1 {
            let (left, right) = (self.at_least(a, k), self.at_least(b, k));
            parts.push(self.ground.eq(left, right));
        }
        self.ground.and(parts)
    }
    /// `k ≤ number`, as far as possible in terms of bounds on single entries of tables.
    fn at_least(&mut self, number: Term, k: i64) -> Term {
        if let Some((low, high)) = self.interval(number)
            && (k <= low || high < k)
        {
            return self.ground.bool(k <= low);
        }
        if let Some(&known) = self.bounds.get(&(number, k)) {
            return known;
        }
        let formula = match (self.ground.node(number).clone(), self.few(number)) {
            (TermNode::Ite(c, a, b), Some(_)) => {
                let (a, b) = (self.at_least(a, k), self.at_least(b, k));
                self.ground.ite(c, a, b)
            }
            (TermNode::Mul(factor @ 1.., a), Some(_)) => {
                self.at_least(a, (k - 1).div_euclid(factor) + 1)
            }
            (TermNode::Mul(factor, a), Some(_)) if factor >= -MOST_MAGNITUDE => {
                let above = self.at_least(a, (-k).div_euclid(-factor) + 1);
                self.ground.not(above)
            }
            (TermNode::Add(list), Some(_)) if let Some((low, high)) = self.few(list[0]) => {
                let rest = self.ground.add(list[1..].iter().copied());
                let mut cases = vec![];
                for first in low..=high {
                    let both = [self.at_least(list[0], first), self.at_least(rest, k - first)];
                    cases.push(self.ground.and(both));
                }
                self.ground.or(cases)
            }
            _ => {
                let bound = self.ground.int(k);
                self.ground.le(bound, number)
            }
        };
        self.bounds.insert((number, k), formula);
        formula
    }

    /// A formula, or its negation, in which the processes that it claims to exist are the first
    /// ones: no formula names a process, so every model can be permuted to fit. `named` processes
    /// have been chosen. Only one formula of a question may be expanded like this.
    pub(super) fn first_witnesses(
        &mut self,
        formula: Term,
        positive: bool,
        named: u32,
    ) -> Result<Term, Obstacle> {
        let source = self.source;
        match (source.node(formula), positive) {
            _ if !source.facts(formula).quantified || named + 1 >= self.scope.frame.n => {
                self.signed(formula, positive)
            }
            (TermNode::Not(inner), _) => self.first_witnesses(*inner, !positive, named),
            (TermNode::Exists(vars, body), true) | (TermNode::Forall(vars, body), false) => {
                self.choose(vars, *body, positive, named)
            }
            (TermNode::Or(list), true) | (TermNode::And(list), false) => {
                let cases = list
                    .iter()
                    .map(|&case| self.first_witnesses(case, positive, named))
                    .collect::<Result<Vec<_>, _>>()?;
                Ok(self.ground.or(cases))
            }
            (TermNode::And(list), true) | (TermNode::Or(list), false) => {
                let quantified = list.iter().rposition(|&part| source.facts(part).quantified);
                let mut parts = vec![];
                for (k, &part) in list.iter().enumerate() {
                    parts.push(self.first_witnesses(
                        part,
                        positive,
                        if Some(k) == quantified { named } else { self.scope.frame.n },
                    )?);
                }
                Ok(self.ground.and(parts))
            }
            _ => self.signed(formula, positive),
        }
    }
    fn signed(&mut self, formula: Term, positive: bool) -> Result<Term, Obstacle> {
        let expanded = self.expand(formula)?;
        Ok(if positive { expanded } else { self.ground.not(expanded) })
    }
    fn choose(
        &mut self,
        vars: &[Var],
        body: Term,
        positive: bool,
        named: u32,
    ) -> Result<Term, Obstacle> {
        let Some((&var, rest)) = vars.split_first() else {
            return self.first_witnesses(body, positive, named);
        };
        let mut cases = vec![];
        for tried in self.tried(var)? {
            let named = match (self.source.variable_sort(var), &tried) {
                (Sort::Process, Bound::Element(Element::Member(k))) if *k > named => break,
                (Sort::Process, Bound::Element(Element::Member(k))) => named.max(k + 1),
                (Sort::ProcessSet, _) => self.scope.frame.n,
                _ => named,
            };
            self.environment.insert(var, tried);
            cases.push(self.choose(rest, body, positive, named)?);
        }
        self.environment.remove(&var);
        Ok(self.ground.or(cases))
    }

    /// The entry of a table at expanded arguments, of which those before `position` are literals
    /// that the table tells apart.
    pub(super) fn select(&mut self, fun: Fun, arguments: &mut [Term], position: usize) -> Term {
        let Some(&argument) = arguments.get(position) else { return self.apply(fun, arguments) };
        let sort = self.source.symbol(fun).arguments[position];
        let interval = self.few(argument);
        let mut at = |expander: &mut Self, literal: Term| {
            arguments[position] = literal;
            let entry = expander.select(fun, arguments, position + 1);
            arguments[position] = argument;
            entry
        };
        let (cases, otherwise): (Vec<i64>, i64) = match interval {
            _ if sort.is_number() => {
                let (low, high) = interval.unwrap_or((i64::MIN, i64::MAX));
                let mut cases: Vec<i64> =
                    self.told_apart(fun, position).filter(|k| (low..=high).contains(k)).collect();
                let is_complete = interval.is_some() && cases.len() as i64 == high - low + 1;
                let last = if is_complete { cases.pop() } else { None };
                (cases, last.unwrap_or(self.elsewhere()))
            }
            Some((low, high)) => ((low..high).collect(), high),
            None => return at(self, argument),
        };
        let otherwise = self.ground.int(otherwise);
        let mut choice = at(self, otherwise);
        for case in cases.into_iter().rev() {
            let literal = self.ground.int(case);
            let (is_case, entry) = (self.equal(argument, literal), at(self, literal));
            choice = self.ground.ite(is_case, entry, choice);
        }
        choice
    }
    /// The numbers that the sets of a function may contain. A quantifier over keys tries no others,
    /// so no formula would constrain them.
    pub(in crate::finite) fn possible_members(&self, fun: Fun) -> Vec<i64> {
        let longest = self.longest(Place::Result(fun));
        let numbers = self.scope.frame.numbers.iter().copied();
        numbers.filter(|k| longest.is_none_or(|longest| *k <= longest + 1)).collect()
    }
    /// The numbers in an argument for which a table has entries of their own.
    pub(super) fn told_apart(&self, fun: Fun, position: usize) -> impl Iterator<Item = i64> {
        let longest = self.longest(Place::Argument(fun, position));
        self.scope
            .frame
            .numbers
            .iter()
            .copied()
            .filter(move |k| longest.is_none_or(|longest| (0..=longest).contains(k)))
    }
}

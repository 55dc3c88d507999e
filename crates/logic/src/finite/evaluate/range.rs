//! How far one must look to decide a quantifier over the integers in a finite model.
//!
//! Let all numbers that a formula can compare a quantified number with lie between −B and B, and
//! let every comparison of two quantified numbers be of the form `v - w ≤ d` with |d| ≤ B. Then a
//! comparison cannot tell apart distances above B: with K = B + 1, an Ehrenfeucht–Fraïssé game of r
//! rounds on the integers, with −B..B named, is won by the duplicator as long as distances are
//! equal or both at least 2^r·K. So a number that lies 2^r·K or more outside everything named or
//! chosen before satisfies the same formulas with r nested quantifiers as any other beyond: trying
//! the numbers up to there decides the quantifier. A function or set of numbers compares its
//! argument with the numbers that its table tells apart, and is the same for all others.
//!
//! A variable that its binder bounds on both sides (`guards`), or that a finite table bounds
//! (`support`), is tried between these bounds, and counts as a number of a known size.
//!
//! The application of a sum counts as a binder of its variables, which it equates with its
//! arguments.
//!
//! What has another form, such as `2·v ≤ t`, `v + w ≤ t`, or a cardinality that depends on a set of
//! numbers, is refused.

use super::super::conversion::converted;
use super::super::model::{Element, Model};
use super::Obstacle;
use super::guards::{Guards, Sum};
use super::support::{EMPTY, Interval, Support, hull};
use crate::term::{Term, TermNode, Terms, Var};
use std::collections::{BTreeMap, BTreeSet};

/// The widest interval that is tried.
const WIDEST: i64 = 1 << 20;
/// The largest bound of a guard that is used.
const LARGEST_GUARD: i64 = 1 << 10;

pub(super) struct Range {
    /// B.
    bound: i64,
    /// How deep binders of numbers are nested in a term; terms without are left out.
    ranks: BTreeMap<Term, u32>,
    /// Where the guarded variables matter.
    guarded: BTreeMap<Var, Interval>,
}

impl Range {
    pub(super) fn of(terms: &Terms, model: &Model, formula: Term) -> Result<Range, Obstacle> {
        let mut scan =
            Scan { terms, model, bound: 1, ranks: BTreeMap::new(), guarded: BTreeMap::new() };
        let rank = scan.rank(formula);
        if rank > 0 {
            scan.guard(formula);
            let mut seen = BTreeMap::new();
            scan.visit(formula, &mut seen)?;
        }
        Ok(Range { bound: scan.bound, ranks: scan.ranks, guarded: scan.guarded })
    }
    pub(super) fn rank(&self, term: Term) -> u32 {
        self.ranks.get(&term).copied().unwrap_or(0)
    }
    pub(super) fn guarded(&self, var: Var) -> Option<Interval> {
        self.guarded.get(&var).copied()
    }
    /// The numbers to try for a variable when `pebbles` have been chosen and binders are nested
    /// `inside` deep below.
    pub(super) fn interval(
        &self,
        pebbles: impl Iterator<Item = i64>,
        inside: u32,
    ) -> Result<(i64, i64), Obstacle> {
        let reach = 1i64
            .checked_shl(inside)
            .and_then(|power| power.checked_mul(self.bound + 1))
            .filter(|&reach| reach <= WIDEST);
        let reach = reach.ok_or(Obstacle::Overflow)?;
        let (low, high) =
            pebbles.fold((-self.bound, self.bound), |(low, high), p| (low.min(p), high.max(p)));
        match high - low <= WIDEST {
            true => Ok((low - reach, high + reach)),
            false => Err(Obstacle::Overflow),
        }
    }
}

struct Scan<'a> {
    terms: &'a Terms,
    model: &'a Model,
    bound: i64,
    ranks: BTreeMap<Term, u32>,
    guarded: BTreeMap<Var, Interval>,
}

impl Scan<'_> {
    /// Finds the variables that all their binders bound. A bound may contain variables that were
    /// found before.
    fn guard(&mut self, formula: Term) {
        let terms = self.terms;
        let mut binders: BTreeMap<Var, Vec<Guards>> = BTreeMap::new();
        let mut supports = BTreeMap::new();
        let (mut seen, mut pending) = (BTreeSet::new(), vec![formula]);
        while let Some(term) = pending.pop() {
            if self.rank(term) == 0 || !seen.insert(term) {
                continue;
            }
            pending.extend(self.parts(term));
            let (vars, body, matters) = match terms.node(term) {
                TermNode::Forall(vars, body) => (&vars[..], *body, false),
                TermNode::Exists(vars, body) => (&vars[..], *body, true),
                TermNode::Comprehension(var, body) => (std::slice::from_ref(var), *body, true),
                _ => continue,
            };
            for &var in vars.iter().filter(|&&var| terms.variable_sort(var).is_number()) {
                binders.entry(var).or_default().push(Guards::of(terms, var, body, matters));

                let own = Support::new(terms, self.model, var).of(body, matters);
                let all: &mut Option<Interval> = supports.entry(var).or_insert(Some(EMPTY));
                *all = all.zip(own).map(|(all, own)| hull(all, own));
            }
        }

        // One variable is cheap anyway, and explanations show the numbers that nearly matter.
        let is_nested = self.rank(formula) > 1;
        for (var, support) in supports.into_iter().filter(|_| is_nested) {
            // If no number matters, any one will do.
            if let Some((low, high)) = support.map(|it| if it == EMPTY { (0, 0) } else { it })
                && -LARGEST_GUARD <= low
                && high <= LARGEST_GUARD
            {
                binders.remove(&var);
                self.guarded.insert(var, (low, high));
            }
        }
        while let Some((var, size)) =
            binders.iter().find_map(|(&var, all)| Some((var, self.largest(all)?)))
        {
            binders.remove(&var);
            self.guarded.insert(var, (-size, size));
        }
    }
    /// How large a variable with these binders can be, ignoring its sign.
    fn largest(&self, binders: &[Guards]) -> Option<i64> {
        let side = |sums: &[Sum]| sums.iter().filter_map(|sum| self.size_of_sum(sum)).min();
        let size = binders.iter().try_fold(0, |size: i64, guards| {
            Some(size.max(side(&guards.lower)?).max(side(&guards.upper)?))
        })?;
        (size <= LARGEST_GUARD).then_some(size)
    }
    fn size_of_sum(&self, sum: &[(i64, Term)]) -> Option<i64> {
        sum.iter().try_fold(0i64, |size, &(factor, term)| {
            size.checked_add(factor.checked_abs()?.checked_mul(self.size(term)?)?)
        })
    }

    /// The terms that the evaluation of a term evaluates.
    fn parts(&self, term: Term) -> Vec<Term> {
        let mut parts = self.terms.children(term);
        if let TermNode::App(fun, _) = self.terms.node(term)
            && let Some(sum) = self.terms.sum(*fun)
        {
            parts.extend([sum.support, sum.body]);
        }
        parts
    }

    fn rank(&mut self, term: Term) -> u32 {
        if let Some(&rank) = self.ranks.get(&term) {
            return rank;
        }
        let below = self.parts(term).into_iter().map(|c| self.rank(c)).max().unwrap_or(0);
        let own = match self.terms.node(term) {
            TermNode::Forall(vars, _) | TermNode::Exists(vars, _) => {
                vars.iter().filter(|&&v| self.terms.variable_sort(v).is_number()).count() as u32
            }
            TermNode::Comprehension(var, _) => {
                u32::from(self.terms.variable_sort(*var).is_number())
            }
            TermNode::App(fun, _) if let Some(sum) = self.terms.sum(*fun) => {
                let sorts = &self.terms.symbol(sum.summand).arguments;
                sorts.iter().filter(|sort| sort.is_number()).count() as u32
            }
            _ => 0,
        };
        self.ranks.insert(term, own + below);
        own + below
    }

    /// Makes the bound large enough for every comparison with a quantified number in `term`.
    fn visit(&mut self, term: Term, seen: &mut BTreeMap<Term, ()>) -> Result<(), Obstacle> {
        if seen.insert(term, ()).is_some() {
            return Ok(());
        }
        let terms = self.terms;
        match terms.node(term) {
            TermNode::Eq(a, b) | TermNode::Le(a, b) | TermNode::Lt(a, b)
                if terms.sort(*a).is_number() =>
            {
                self.comparison(term, &[(1, *a), (-1, *b)], 0)?
            }
            TermNode::Member(e, _) if terms.sort(*e).is_number() => {
                self.comparison(term, &[(1, *e)], self.numbers())?
            }
            TermNode::App(fun, list) => {
                // A sum could multiply a quantified number.
                let is_unbounded = |var: &Var| {
                    terms.variable_sort(*var).is_number() && !self.guarded.contains_key(var)
                };
                if terms.sum(*fun).is_some()
                    && terms.free(term).iter().any(is_unbounded)
                    && self.size(term).is_none()
                {
                    return Err(Obstacle::Range(terms.show(term)));
                }
                for &argument in list.iter().filter(|&&a| terms.sort(a).is_number()) {
                    self.comparison(term, &[(1, argument)], self.numbers())?;
                }
            }
            _ => {}
        }
        for child in self.parts(term) {
            self.visit(child, seen)?;
        }
        Ok(())
    }
    /// The largest number, ignoring signs, that tables and sets tell apart.
    fn numbers(&self) -> i64 {
        self.model.numbers.iter().map(|k| k.saturating_abs()).max().unwrap_or(0).saturating_add(1)
    }
    /// A sum is compared with numbers up to `with`.
    fn comparison(&mut self, whole: Term, sum: &[(i64, Term)], with: i64) -> Result<(), Obstacle> {
        let refuse = || Obstacle::Range(self.terms.show(whole));
        let mut chosen: BTreeMap<Term, i64> = BTreeMap::new();
        let mut rest = Vec::new();
        for &(factor, term) in sum {
            self.summands(factor, term, &mut chosen, &mut rest);
        }
        chosen.retain(|_, factor| *factor != 0);
        let factors: Vec<i64> = chosen.values().copied().collect();
        match factors.as_slice() {
            [] => return Ok(()),
            [1] | [-1] | [1, -1] | [-1, 1] => {}
            _ => return Err(refuse()),
        }
        let mut bound = with;
        for (factor, term) in rest {
            let size = self.size(term).ok_or_else(refuse)?;
            bound = factor
                .checked_abs()
                .and_then(|f| f.checked_mul(size))
                .and_then(|b| bound.checked_add(b))
                .ok_or(Obstacle::Overflow)?;
        }
        self.bound = self.bound.max(bound);
        if self.bound > WIDEST { Err(Obstacle::Overflow) } else { Ok(()) }
    }
    fn summands(
        &self,
        factor: i64,
        term: Term,
        chosen: &mut BTreeMap<Term, i64>,
        rest: &mut Vec<(i64, Term)>,
    ) {
        match self.terms.node(term) {
            TermNode::Add(list) => {
                list.iter().for_each(|&t| self.summands(factor, t, chosen, rest))
            }
            // A factor that does not fit is one that no comparison may have: it ends up among those
            // refused.
            TermNode::Mul(k, inner) => {
                self.summands(factor.saturating_mul(*k), *inner, chosen, rest)
            }
            TermNode::Var(var) if !self.guarded.contains_key(var) => {
                let sum = chosen.entry(term).or_insert(0);
                *sum = sum.saturating_add(factor);
            }
            _ if let Some(number) = converted(self.terms, term) => {
                self.summands(factor, number, chosen, rest)
            }
            _ => rest.push((factor, term)),
        }
    }
    /// How large a number can be, ignoring its sign, whatever the variables are; none if that
    /// cannot be told.
    fn size(&self, term: Term) -> Option<i64> {
        match self.terms.node(term) {
            TermNode::Int(value) => value.checked_abs(),
            _ if let Some(number) = converted(self.terms, term) => self.size(number),
            TermNode::Var(var) => self.guarded.get(var).map(|(low, high)| (-low).max(*high)),
            TermNode::App(fun, list) if list.is_empty() && Some(*fun) == self.terms.find("n") => {
                Some(self.model.n.into())
            }
            TermNode::App(fun, _) if let Some(sum) = self.terms.sum(*fun) => {
                self.most_members(sum.support)?.max(1).checked_mul(self.size(sum.body)?)
            }
            TermNode::App(fun, _) => {
                let sizes = self
                    .model
                    .tables
                    .get(fun)?
                    .values()
                    .map(|e| if let Element::Number(k) = e { k.checked_abs() } else { None });
                sizes.collect::<Option<Vec<i64>>>()?.into_iter().max()
            }
            TermNode::Ite(_, a, b) => Some(self.size(*a)?.max(self.size(*b)?)),
            TermNode::Add(list) => {
                list.iter().try_fold(0i64, |sum, &t| sum.checked_add(self.size(t)?))
            }
            TermNode::Mul(k, a) => k.checked_abs()?.checked_mul(self.size(*a)?),
            TermNode::Card(set) => self.most_members(*set),
            _ => None,
        }
    }
    /// How many members a set can have.
    fn most_members(&self, set: Term) -> Option<i64> {
        match self.model.size(self.terms.sort(set).element()?) {
            Some(size) => Some(size.into()),
            // A table's set of numbers is among those it tells apart; one without guards may
            // have any number of elements.
            None => match self.terms.node(set) {
                TermNode::App(..) => i64::try_from(self.model.numbers.len()).ok(),
                TermNode::Comprehension(var, _) => {
                    self.guarded.get(var).map(|(low, high)| high - low + 1)
                }
                _ => None,
            },
        }
    }
}

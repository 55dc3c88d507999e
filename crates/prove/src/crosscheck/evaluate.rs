//! Evaluates terms in a [`Window`], given the values that the search has chosen for auxiliary
//! symbols.
//!
//! A variable over numbers takes the numbers in the states, one that occurs nowhere, and every
//! value that the evaluation equates it with. That decides the quantifiers that the lowering
//! produces, which range over the phases so far, the values in states or messages, or the elements
//! of a finite set. `finite::evaluate` decides more formulas, but needs complete tables and tries
//! whole intervals.
//!
//! In an algorithm with collections, a variable that its quantifier bounds on both sides takes
//! exactly that [`Interval`]. Any other also takes the small numbers up to those that it is
//! compared with.
//!
//! Comparisons also suggest values for the auxiliary symbols in them, and each result records the
//! choices that it depends on. The search in `witness` uses both.

mod recursion;

mod nested;
mod partial;

use super::Obstacle;
use super::interval::{Interval, Sum};
use super::plan::Plan;
use super::window::{Reading, Window};
use crate::lower::record::{Aspect, CODE, Meaning, Nested};
use crate::term::{self, Fun, Sort, Term, TermNode, Terms, Var};
use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::rc::Rc;

/// A number that no state or message is likely to contain.
pub(super) const UNUSED_NUMBER: i64 = 7_919;

/// The most values that a variable takes from an interval.
const MAX_INTERVAL: i64 = 300;
/// The largest number up to which a variable without an interval takes all numbers.
const MAX_FILLED: i64 = 24;

/// The body of a quantifier, with the truth value that is searched for.
#[derive(Clone, Copy)]
struct Body<'b> {
    /// The variables of the quantifier that are bound after the present one.
    later: &'b [Var],
    formula: Term,
    wanted: bool,
}

/// A set of choices, by their level in the search.
pub(super) type Choices = u128;

/// A symbol with its arguments.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Cell {
    pub(super) fun: Fun,
    pub(super) arguments: Vec<i64>,
}

/// The value that the search currently gives a cell.
pub(super) struct Choice {
    pub(super) cell: Cell,
    pub(super) value: i64,
    /// All values to try, including those tried already. Evaluations add to them.
    pub(super) candidates: Vec<i64>,
}

/// Why an evaluation has no result.
pub(super) enum Interrupt {
    /// The search must first choose a value for this.
    Unchosen(Cell),
    Obstacle(Obstacle),
}

impl From<Obstacle> for Interrupt {
    fn from(obstacle: Obstacle) -> Interrupt {
        Interrupt::Obstacle(obstacle)
    }
}

type Evaluated<T> = Result<T, Interrupt>;

/// The last value of a term.
#[derive(Clone, Copy, Default)]
struct Memo {
    value: i64,
    depends_on: Choices,
    time: u64,
}

/// The current value of a variable.
#[derive(Clone, Copy)]
struct Binding {
    value: i64,
    time: u64,
}

/// A variable over numbers whose quantifier is being evaluated.
struct Range {
    variable: Var,
    values: Vec<i64>,
}

pub(super) struct Evaluator<'a> {
    pub(super) plan: &'a Plan<'a>,
    terms: &'a Terms,
    /// Terms share subterms, so evaluation without a memo can take exponential time.
    memo: Vec<Memo>,
    /// By the number of the variable.
    bindings: Vec<Option<Binding>>,
    /// Outermost first.
    ranges: Vec<Range>,
    intervals: BTreeMap<(Var, Term, bool), Rc<Interval>>,
    /// With collections: the numbers of the window's result, which the universe lacks.
    pub(super) of_result: Vec<i64>,
    /// With collections: the values that variables over numbers have taken. They are the last
    /// candidates for a chosen place or key, and the search may add others.
    pub(super) visited: Vec<i64>,
    /// The sets of numbers; the value of one is its index.
    sets: Vec<Vec<i64>>,
    set_indices: BTreeMap<Vec<i64>, i64>,
    pub(super) choices: Vec<Choice>,
    unfolded: recursion::Unfolded,
    /// The choices that the current result depends on.
    pub(super) depends_on: Choices,
    /// A logical clock. A memo is valid if it is newer than the window, and than the variables and
    /// choices that it depends on.
    time: u64,
    window_time: u64,
    choice_time: u64,
    work: u64,
    work_limit: u64,
}

impl<'a> Evaluator<'a> {
    pub(super) fn new(plan: &'a Plan<'a>) -> Evaluator<'a> {
        Evaluator {
            plan,
            terms: plan.terms,
            memo: vec![Memo::default(); plan.terms.len()],
            bindings: vec![],
            ranges: vec![],
            intervals: BTreeMap::new(),
            of_result: vec![],
            visited: vec![],
            sets: vec![],
            set_indices: BTreeMap::new(),
            choices: vec![],
            unfolded: recursion::Unfolded::default(),
            depends_on: 0,
            time: 0,
            window_time: 0,
            choice_time: 0,
            work: 0,
            work_limit: 0,
        }
    }

    /// The number of terms evaluated so far.
    pub(super) fn work(&self) -> u64 {
        self.work
    }
    /// Forgets all results, and allows this much more work.
    pub(super) fn reset(&mut self, work: u64) {
        self.window_time = self.tick();
        self.work_limit = self.work + work;
        self.visited.clear();
        self.unfolded.known.clear();
        self.sets.clear();
        self.set_indices.clear();
    }
    /// Forgets the results that depend on choices.
    pub(super) fn choices_changed(&mut self) {
        self.choice_time = self.tick();
        // Only the latest choice has changed, and later ones are undone.
        let level = self.choices.len().saturating_sub(1);
        self.unfolded.known.retain(|known| known.depends_on >> level == 0);
    }
    fn tick(&mut self) -> u64 {
        self.time += 1;
        self.time
    }

    /// Whether all formulas hold. If one is universal, `bound` gives values to some of its
    /// outermost variables.
    pub(super) fn all_hold(
        &mut self,
        window: &Window<'_>,
        formulas: &[Term],
        bound: &[(Var, i64)],
    ) -> Evaluated<bool> {
        self.depends_on = 0;
        self.ranges.clear();
        bound.iter().for_each(|(variable, value)| self.bind(*variable, *value));
        let fails = |this: &mut Self, formula: Term| match this.terms.node(formula) {
            TermNode::Forall(variables, body) if !bound.is_empty() => {
                let rest: Vec<Var> = variables
                    .iter()
                    .copied()
                    .filter(|v| bound.iter().all(|(given, _)| given != v))
                    .collect();
                this.exists(window, &rest, *body, false)
            }
            _ => Ok(!this.truth(window, formula)?),
        };
        Ok(!self.any(formulas.iter().copied(), fails)?)
    }

    fn bind(&mut self, variable: Var, value: i64) {
        let (time, index) = (self.tick(), variable.0 as usize);
        if self.bindings.len() <= index {
            self.bindings.resize(index + 1, None);
        }
        self.bindings[index] = Some(Binding { value, time });
    }
    fn binding(&self, variable: Var) -> Option<Binding> {
        self.bindings.get(variable.0 as usize).copied().flatten()
    }

    /// Whether some item passes the test. If one does, the result depends only on that one.
    fn any<T>(
        &mut self,
        items: impl Iterator<Item = T>,
        mut test: impl FnMut(&mut Self, T) -> Evaluated<bool>,
    ) -> Evaluated<bool> {
        let (outer, mut all) = (self.depends_on, 0);
        for item in items {
            self.depends_on = 0;
            if test(self, item)? {
                self.depends_on |= outer;
                return Ok(true);
            }
            all |= self.depends_on;
        }
        self.depends_on = outer | all;
        Ok(false)
    }

    fn truth(&mut self, window: &Window<'_>, formula: Term) -> Evaluated<bool> {
        Ok(self.value(window, formula)? != 0)
    }

    fn value(&mut self, window: &Window<'_>, term: Term) -> Evaluated<i64> {
        self.work += 1;
        if self.work > self.work_limit {
            return Err(Obstacle::TooLong.into());
        }
        let node = self.terms.node(term);
        match node {
            TermNode::Bool(truth) => return Ok((*truth).into()),
            TermNode::Int(k) => return Ok(*k),
            TermNode::Var(variable) => {
                return Ok(self.binding(*variable).ok_or(Obstacle::Unsupported)?.value);
            }
            _ => {}
        }
        let memo = self.memo[term.0 as usize];
        let is_older = |variable: &Var| {
            self.binding(*variable).is_some_and(|binding| binding.time <= memo.time)
        };
        if memo.time >= self.window_time
            && (memo.depends_on == 0 || memo.time >= self.choice_time)
            && self.terms.free(term).iter().all(is_older)
        {
            self.depends_on |= memo.depends_on;
            return Ok(memo.value);
        }
        let outer = std::mem::take(&mut self.depends_on);
        let value = self.compute(window, node)?;
        self.memo[term.0 as usize] = Memo { value, depends_on: self.depends_on, time: self.time };
        self.depends_on |= outer;
        Ok(value)
    }

    fn compute(&mut self, window: &Window<'_>, node: &'a TermNode) -> Evaluated<i64> {
        let truth = match node {
            TermNode::Bool(_) | TermNode::Int(_) | TermNode::Var(_) => {
                unreachable!("`value` evaluates leaves")
            }
            TermNode::App(fun, arguments) => return self.apply(window, *fun, arguments),
            TermNode::Ite(condition, a, b) => {
                let taken = if self.truth(window, *condition)? { a } else { b };
                return self.value(window, *taken);
            }
            TermNode::Add(parts) => {
                return parts.iter().try_fold(0i64, |sum, part| {
                    Ok(sum.checked_add(self.value(window, *part)?).ok_or(Obstacle::Overflow)?)
                });
            }
            TermNode::Mul(k, a) => {
                return Ok(k.checked_mul(self.value(window, *a)?).ok_or(Obstacle::Overflow)?);
            }
            TermNode::Comprehension(variable, body) => {
                return self.comprehension(window, *variable, *body);
            }
            TermNode::Card(set) => {
                let value = self.value(window, *set)?;
                let is_mask = self.terms.sort(*set) == Sort::ProcessSet;
                return Ok(if is_mask {
                    value.count_ones().into()
                } else {
                    self.sets[value as usize].len() as i64
                });
            }
            TermNode::Not(a) => !self.truth(window, *a)?,
            TermNode::And(parts) => {
                !self.any(parts.iter(), |this, part| Ok(!this.truth(window, *part)?))?
            }
            TermNode::Or(parts) => {
                self.any(parts.iter(), |this, part| this.truth(window, *part))?
            }
            TermNode::Eq(a, b) => {
                let (x, y) = (self.value(window, *a)?, self.value(window, *b)?);
                if x != y && self.terms.sort(*a).is_number() {
                    self.equated(window, *a, (*b, y))?;
                    self.equated(window, *b, (*a, x))?;
                    self.equated_sum(window, (*a, x), (*b, y))?;
                    self.equated_sum(window, (*b, y), (*a, x))?;
                } else if x != y && self.terms.sort(*a) == CODE {
                    self.equated(window, *a, (*b, y))?;
                    self.equated(window, *b, (*a, x))?;
                }
                x == y
            }
            TermNode::Le(a, b) | TermNode::Lt(a, b) => {
                let (x, y) = (self.value(window, *a)?, self.value(window, *b)?);
                // `k·q ≤ a` suggests the quotient.
                match *self.terms.node(*a) {
                    TermNode::Mul(k @ 1.., factor) => {
                        self.suggest(window, factor, y.div_euclid(k))?
                    }
                    _ => self.suggest(window, *a, y)?,
                }
                self.compared(*a, (*b, y));
                self.compared(*b, (*a, x));
                x < y || x == y && matches!(node, TermNode::Le(..))
            }
            TermNode::Member(element, set) => self.contains(window, *element, *set)?,
            TermNode::Exists(variables, body) => self.exists(window, variables, *body, true)?,
            TermNode::Forall(variables, body) => {
                self.suggest_set(window, variables, *body)?;
                !self.exists(window, variables, *body, false)?
            }
        };
        Ok(truth.into())
    }

    fn arguments(&mut self, window: &Window<'_>, arguments: &[Term]) -> Evaluated<Vec<i64>> {
        let mut values = Vec::with_capacity(arguments.len());
        for argument in arguments {
            values.push(self.value(window, *argument)?);
        }
        Ok(values)
    }

    fn apply(&mut self, window: &Window<'_>, fun: Fun, arguments: &[Term]) -> Evaluated<i64> {
        if let Some(recursion) = self.plan.recursions[fun.0 as usize] {
            let cell = Cell { fun, arguments: self.arguments(window, arguments)? };
            return self.unfold(window, recursion, cell, arguments);
        }
        if let Some(Meaning::Nested(Nested::Of(shape, Aspect::Has))) = self.plan.meaning(fun) {
            self.suggest_keys(window, shape, arguments)?;
        }
        let arguments = self.arguments(window, arguments)?;
        if let Some(sum) = self.terms.sum(fun) {
            return self.total(window, sum, &arguments);
        }
        let symbol = (fun, self.terms.symbol(fun).result);
        match self
            .plan
            .meaning(fun)
            .map_or(Ok(Reading::Open), |meaning| window.read(symbol, meaning, &arguments))?
        {
            Reading::Scalar(value) => Ok(value),
            Reading::Set(elements) => Ok(self.set(elements)),
            Reading::Open if let Some(coding) = self.plan.coding(fun) => {
                self.code(window, coding, &arguments)
            }
            Reading::Open => {
                let cell = Cell { fun, arguments };
                let Some(level) = self.choices.iter().position(|choice| choice.cell == cell) else {
                    return Err(Interrupt::Unchosen(cell));
                };
                self.depends_on |= 1 << level;
                Ok(self.choices[level].value)
            }
        }
    }

    /// The total of a sum, or its summand if the arguments include a key.
    fn total(&mut self, window: &Window<'_>, sum: &term::Sum, arguments: &[i64]) -> Evaluated<i64> {
        // Within a loop, the summand may depend on the same sum in an earlier iteration.
        let outer: Vec<_> = sum.variables.iter().map(|variable| self.binding(*variable)).collect();
        sum.variables
            .iter()
            .zip(arguments)
            .for_each(|(variable, value)| self.bind(*variable, *value));
        let keys = match arguments.get(sum.parameters().len()) {
            Some(key) => vec![*key],
            None if self.terms.variable_sort(sum.key()) == Sort::Process => {
                Self::domain(window, Sort::Process)?.collect()
            }
            None => {
                let support = self.value(window, sum.support)?;
                self.sets[support as usize].clone()
            }
        };

        let total = keys.into_iter().try_fold(0i64, |total, key| {
            self.bind(sum.key(), key);
            Ok(total.checked_add(self.value(window, sum.body)?).ok_or(Obstacle::Overflow)?)
        });
        for (variable, binding) in sum.variables.iter().zip(outer) {
            if let Some(binding) = binding {
                self.bind(*variable, binding.value);
            }
        }
        total
    }

    /// The value of a set of numbers, which must be in order.
    pub(super) fn set(&mut self, elements: Vec<i64>) -> i64 {
        *self.set_indices.entry(elements).or_insert_with_key(|elements| {
            self.sets.push(elements.clone());
            self.sets.len() as i64 - 1
        })
    }

    fn contains(&mut self, window: &Window<'_>, element: Term, set: Term) -> Evaluated<bool> {
        let (member, value) = (self.value(window, element)?, self.value(window, set)?);
        if self.terms.sort(set) == Sort::ProcessSet {
            return Ok(value >> member & 1 == 1);
        }
        if let Some(range) = self.range_of(element, set) {
            self.sets[value as usize]
                .iter()
                .for_each(|member| add(&mut self.ranges[range].values, *member));
        }
        if let Some(level) = self.choice_of(window, element)? {
            self.sets[value as usize]
                .iter()
                .for_each(|member| add(&mut self.choices[level].candidates, *member));
        }
        Ok(self.sets[value as usize].binary_search(&member).is_ok())
    }

    /// All values of a sort that has few.
    pub(super) fn domain(
        window: &Window<'_>,
        sort: Sort,
    ) -> Result<std::ops::Range<i64>, Obstacle> {
        match sort {
            Sort::Bool => Ok(0..2),
            Sort::Process => Ok(0..window.run.n as i64),
            Sort::ProcessSet => Ok(0..1 << window.run.n),
            Sort::Opaque(_) if !window.universe.elements.is_empty() => {
                Ok(0..window.universe.elements.len() as i64)
            }
            _ => Err(Obstacle::Unsupported),
        }
    }

    /// Binds the variable to each of its values until the test passes; returns whether it did.
    fn search(
        &mut self,
        window: &Window<'_>,
        variable: Var,
        body: Body<'_>,
        mut test: impl FnMut(&mut Self, i64) -> Evaluated<bool>,
    ) -> Evaluated<bool> {
        // Substitution can nest two binders of the same variable.
        let shadowed = self.binding(variable);
        let sort = self.terms.variable_sort(variable);
        let is_key = sort.is_number() && self.plan.has_collections;
        let mut bound = |this: &mut Self, value: i64| {
            this.bind(variable, value);
            if is_key {
                add(&mut this.visited, value);
            }
            test(this, value)
        };
        let outer = std::mem::take(&mut self.depends_on);
        let interval = if is_key { self.interval(window, variable, body)? } else { None };
        let of_interval = std::mem::replace(&mut self.depends_on, outer);
        let found = if let Some(interval) = interval {
            let is_long = interval.end().saturating_sub(*interval.start()) >= MAX_INTERVAL;
            let found = self.any(interval.take(MAX_INTERVAL as usize), bound)?;
            if is_long && !found {
                return Err(Obstacle::TooLong.into());
            }
            self.depends_on |= of_interval;
            found
        } else if sort.is_number() || sort == CODE {
            let mut values = match sort {
                // The filler of absent parts.
                CODE => vec![0],
                Sort::Time => window.universe.phases.clone(),
                _ => window.universe.numbers.clone(),
            };
            if sort != CODE {
                self.of_result.iter().for_each(|value| add(&mut values, *value));
            }
            add(&mut values, UNUSED_NUMBER);
            let level = self.ranges.len();
            self.ranges.push(Range { variable, values });
            // The range grows while it is searched, so its end shows only inside the test.
            let (outer, mut all, mut next, mut found) = (self.depends_on, 0, 0, false);
            while !found && let Some(&value) = self.ranges[level].values.get(next) {
                self.depends_on = 0;
                found = bound(self, value)?;
                all |= self.depends_on;
                if sort == CODE {
                    let values = &mut self.ranges[level].values;
                    window.universe.codes.candidates().into_iter().for_each(|c| add(values, c));
                }
                next += 1;
            }
            self.depends_on = outer | all;
            self.ranges.pop();
            found
        } else {
            self.any(Self::domain(window, sort)?, bound)?
        };
        if let Some(shadowed) = shadowed {
            self.bind(variable, shadowed.value);
        }
        Ok(found)
    }

    /// The only values of a variable for which the body can have the wanted truth value, if it
    /// shows them.
    fn interval(
        &mut self,
        window: &Window<'_>,
        variable: Var,
        body: Body<'_>,
    ) -> Evaluated<Option<RangeInclusive<i64>>> {
        let Body { later, formula, wanted } = body;
        let of = || Rc::new(Interval::of(self.terms, variable, later, formula, wanted));
        let interval =
            Rc::clone(self.intervals.entry((variable, formula, wanted)).or_insert_with(of));
        if interval.least.is_empty() || interval.most.is_empty() {
            return Ok(None);
        }
        if self.any(interval.premises.iter(), |this, (premise, truth)| {
            Ok(this.truth(window, *premise)? != *truth)
        })? {
            return Ok(Some(RangeInclusive::new(1, 0)));
        }
        let least = interval
            .least
            .iter()
            .try_fold(i64::MIN, |least, sum| self.sum(window, sum).map(|value| least.max(value)))?;
        let most = interval
            .most
            .iter()
            .try_fold(i64::MAX, |most, sum| self.sum(window, sum).map(|value| most.min(value)))?;
        Ok(Some(least..=most))
    }

    fn sum(&mut self, window: &Window<'_>, sum: &Sum) -> Evaluated<i64> {
        sum.summands.iter().try_fold(sum.constant, |total, (term, factor)| {
            Ok(self
                .value(window, *term)?
                .checked_mul(*factor)
                .and_then(|value| total.checked_add(value))
                .ok_or(Obstacle::Overflow)?)
        })
    }

    /// Whether some values of the variables give the body this truth value.
    fn exists(
        &mut self,
        window: &Window<'_>,
        variables: &[Var],
        body: Term,
        wanted: bool,
    ) -> Evaluated<bool> {
        if self.plan.has_histories {
            return self.exists_pruned(window, variables, body, wanted);
        }

        match variables.split_first() {
            Some((first, later)) => {
                self.search(window, *first, Body { later, formula: body, wanted }, |this, _| {
                    this.exists(window, later, body, wanted)
                })
            }
            None => Ok(self.truth(window, body)? == wanted),
        }
    }

    fn comprehension(&mut self, window: &Window<'_>, variable: Var, body: Term) -> Evaluated<i64> {
        let mut members = vec![];
        self.search(
            window,
            variable,
            Body { later: &[], formula: body, wanted: true },
            |this, value| {
                members.extend(this.truth(window, body)?.then_some(value));
                Ok(false)
            },
        )?;
        if self.terms.variable_sort(variable) == Sort::Process {
            return Ok(members.into_iter().map(|p| 1 << p).sum());
        }
        members.sort_unstable();
        Ok(self.set(members))
    }

    // Suggestions.

    /// The range of `term`, if it is a variable over numbers and `other` does not vary with it.
    /// Otherwise the range could grow for ever.
    fn range_of(&self, term: Term, other: Term) -> Option<usize> {
        let TermNode::Var(variable) = self.terms.node(term) else { return None };
        let level = self.ranges.iter().rposition(|range| range.variable == *variable)?;
        // An element of an image is equated with a function of an inner variable.
        let end = if self.plan.has_collections { level + 1 } else { self.ranges.len() };
        let varies = self.ranges[level..end]
            .iter()
            .any(|range| self.terms.free(other).contains(&range.variable));
        (!varies).then_some(level)
    }

    /// `term` was compared for equality with another term, which has this value.
    fn equated(
        &mut self,
        window: &Window<'_>,
        term: Term,
        (other, value): (Term, i64),
    ) -> Evaluated<()> {
        if let Some(range) = self.range_of(term, other) {
            add(&mut self.ranges[range].values, value);
        }
        self.suggest(window, term, value)
    }

    /// Two terms with different values were compared for equality. If the first is a sum, each
    /// summand could make up the difference.
    fn equated_sum(
        &mut self,
        window: &Window<'_>,
        (sum, value): (Term, i64),
        (other, wanted): (Term, i64),
    ) -> Evaluated<()> {
        let (TermNode::Add(parts), true) = (self.terms.node(sum), self.plan.has_collections) else {
            return Ok(());
        };
        for part in parts {
            let corrected = self.value(window, *part)?.saturating_add(wanted.saturating_sub(value));
            self.equated(window, *part, (other, corrected))?;
        }
        Ok(())
    }

    /// `term` was compared by size with another term, which has this value.
    fn compared(&mut self, term: Term, (other, value): (Term, i64)) {
        let is_fixed = |level: &usize| {
            self.ranges[*level..]
                .iter()
                .all(|range| !self.terms.free(other).contains(&range.variable))
        };
        if let Some(range) =
            self.range_of(term, other).filter(|level| self.plan.has_collections && is_fixed(level))
        {
            let least = if (0..=MAX_FILLED).contains(&value) { 0 } else { value.saturating_sub(1) };
            (least..=value.saturating_add(1))
                .for_each(|value| add(&mut self.ranges[range].values, value));
        }
    }

    /// The choice that determines `term`, which has just been evaluated, if it is an application of
    /// an auxiliary symbol.
    fn choice_of(&mut self, window: &Window<'_>, term: Term) -> Evaluated<Option<usize>> {
        let TermNode::App(fun, arguments) = self.terms.node(term) else { return Ok(None) };
        if self.choices.iter().all(|choice| choice.cell.fun != *fun) {
            return Ok(None);
        }
        let cell = Cell { fun: *fun, arguments: self.arguments(window, arguments)? };
        Ok(self.choices.iter().position(|choice| choice.cell == cell))
    }

    fn suggest(&mut self, window: &Window<'_>, term: Term, value: i64) -> Evaluated<()> {
        if let Some(level) = self.choice_of(window, term)? {
            add(&mut self.choices[level].candidates, value);
        }
        Ok(())
    }

    /// `∀e. e ∈ S ⇔ φ(e)` suggests `{e | φ(e)}` for the set of numbers S.
    fn suggest_set(&mut self, window: &Window<'_>, variables: &[Var], body: Term) -> Evaluated<()> {
        let (&[variable], &TermNode::Eq(a, b)) = (variables, self.terms.node(body)) else {
            return Ok(());
        };
        for (membership, other) in [(a, b), (b, a)] {
            let TermNode::Member(element, set) = *self.terms.node(membership) else { continue };
            let is_fixed_set = self.terms.sort(set) != Sort::ProcessSet
                && !self.terms.free(set).contains(&variable);
            if *self.terms.node(element) == TermNode::Var(variable) && is_fixed_set {
                self.value(window, set)?;
                if let Some(level) = self.choice_of(window, set)? {
                    let value = self.comprehension(window, variable, other)?;
                    add(&mut self.choices[level].candidates, value);
                }
            }
        }
        Ok(())
    }
}

pub(super) fn add(values: &mut Vec<i64>, value: i64) {
    if !values.contains(&value) {
        values.push(value);
    }
}

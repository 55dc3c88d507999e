//! Atoms about counters and time, with the constants of the rounds.
//!
//! | atom | example |
//! |---|---|
//! | a bound | `s[i].valid_for <= TTL` |
//! | a bound on a difference | `s[i].now + TIMEOUT <= s[i].until + 105` |
//! | a timer keeps up with another, at these rates | `95 * s[i].waited <= 105 * s[j].elapsed` |
//! | a deadline outlasts another, on clocks with these rates | `105 * s[i].lease + 95 * s[q].now <= 95 * s[q].until + 105 * s[i].now` |

use super::operand::{Form, Operand, Root};
use super::phrases::{constant, words};
use super::program::nodes;
use super::relation::{Test, if_present, less, widened};
use super::sorts::Sorts;
use super::{Generator, Kind, Placed, core};
use crate::scale::{Scale, calculate};
use crate::term::{I, J, K, Q, Term, number};
use heardof_core::Sort;
use heardof_core::ir::Op;
use heardof_core::typed::{ContextOp, Expr, Node, Typed};
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

/// A counter with smaller constants is not taken for a clock.
const MIN_DURATION: u64 = 13;
/// The most constants of one sort. The smallest are the first to go.
const MAX_CONSTANTS: usize = 5;
/// So much that a clause with two such bounds is the last resort.
const DIFFERENCE_COST: u32 = 30;
/// That of a bound with one constant, between numbers that are not local times.
const OFFSET_COST: u32 = 16;
/// That of a bound by one step.
const STEP_COST: u32 = 24;
/// With drift, no other comparison of two timers is inductive.
const RATE_COST: u32 = 8;

/// The numbers above 1 that a program names, and the fields that it advances.
#[derive(Default)]
pub(super) struct Constants {
    by_sort: BTreeMap<Sort, BTreeMap<u64, Term>>,
    /// With their sorts.
    clocks: BTreeMap<String, Sort>,
    /// The fields that it sets to a constant. Such a clock is a stopwatch.
    reset: BTreeSet<String>,
    /// The constants that the adversary chooses from, as it does for the tick of a clock.
    ticks: BTreeSet<u64>,
    /// The fields whose order the program tests.
    compared: BTreeSet<String>,
    /// The sorts of the messages.
    sent: Vec<Sort>,
}

impl Constants {
    pub(crate) fn of(typed: &Typed, bodies: &[Expr], sorts: &Sorts) -> Constants {
        let sent = typed.rounds.iter().map(|round| round.message.clone()).collect();
        let mut found = Constants { sent, ..Constants::default() };
        nodes(bodies).into_iter().for_each(|e| found.note(typed, e));
        found.by_sort.retain(|sort, _| sorts.is_copy(sort));
        found.clocks.retain(|field, _| !found.reset.contains(field));
        found
    }

    /// Small constants keep no ratios, so clocks are then ordinary counters.
    pub(crate) fn for_scale(mut self, scale: &Scale) -> Constants {
        if !scale.is_real() {
            self.clocks.clear();
            self.ticks.clear();
        }
        self
    }

    pub(crate) fn has_drift(&self) -> bool {
        self.by_sort.keys().any(|sort| self.drift(sort).is_some())
    }

    /// The constants that may bound a number, in ascending order.
    pub(crate) fn of_number(
        &self,
        number: &Operand,
    ) -> impl Iterator<Item = (&u64, &Term)> + use<'_> {
        let has_constants = number.dimension.is_none_or(|it| it.has_constants);
        self.with_sort(&number.sort).filter(move |_| has_constants)
    }

    fn note(&mut self, typed: &Typed, e: &Expr) {
        if let Node::Set(place, value) = &e.node
            && let Node::Field(_, field) = &place.node
        {
            let is_field = |e: &Expr| matches!(&e.node, Node::Field(_, own) if own == field);
            if value.any(&|e| matches!(&e.node, Node::Op(Op::Add, a, _) if is_field(a))) {
                self.clocks.extend(typed.sort(&place.ty).map(|sort| (field.name.clone(), sort)));
            }
            self.reset.extend(value_of(typed, value).map(|_| field.name.clone()));
        }

        if let Node::Op(Op::Lt | Op::Le | Op::Gt | Op::Ge, ..) = e.node {
            e.walk(&mut |part| {
                if let Node::Field(_, field) = &part.node {
                    self.compared.insert(field.name.clone());
                }
            });
        }
        if e.call_of(ContextOp::ChooseFrom).is_some() {
            e.walk(&mut |part| self.ticks.extend(value_of(typed, part)));
        }

        if let Node::If(condition, a, b) = &e.node
            && condition.call_of(ContextOp::Coin).is_some()
        {
            self.ticks.extend([a, b].into_iter().filter_map(|tick| value_of(typed, tick)));
        }

        if let Some(value @ 2..) = value_of(typed, e)
            && let Some(sort) = typed.sort(&e.ty)
        {
            let own = self.by_sort.entry(sort).or_default();
            let term = own.entry(value).or_insert_with(|| number(value));
            if let Node::Call(callee, _) = e.node {
                *term = constant(typed.function(callee));
            }
            if own.len() > MAX_CONSTANTS {
                own.pop_first();
            }
        }
    }

    fn has_bounds(&self, number: &Operand) -> bool {
        self.of_number(number).next().is_some()
    }

    fn is_clock(&self, operand: &Operand) -> bool {
        operand.term.field_name().is_some_and(|field| self.clocks.contains_key(field))
    }

    /// Whether the numbers of a sort are times on a clock that no message reveals.
    pub(crate) fn is_local_time(&self, sort: &Sort) -> bool {
        self.with_sort(sort).any(|(value, _)| *value >= MIN_DURATION)
            && self.clocks.values().any(|own| own == sort)
            && !self.sent.iter().any(|message| message.any(&|part| part == sort))
    }

    fn with_sort(&self, sort: &Sort) -> impl Iterator<Item = (&u64, &Term)> + use<'_> {
        self.by_sort.get(sort).into_iter().flatten()
    }

    /// That a deadline of q comes no earlier than one of i, even if the clock of q is the fast one.
    pub(crate) fn outlasting(&self, of_q: &[Operand]) -> Vec<Test> {
        let is_number = |it: &&Operand| it.form == Form::Plain && self.has_bounds(it);
        let numbers = || of_q.iter().filter(is_number).filter(|it| it.mentions(&Q));
        let is_clock = |it: &&Operand| self.is_clock(it);
        let is_deadline = |it: &&Operand| {
            !is_clock(it) && it.term.field_name().is_some_and(|field| self.compared.contains(field))
        };

        let mut tests = vec![];
        for clock in numbers().filter(is_clock) {
            let deadlines = || numbers().filter(is_deadline).filter(|it| it.sort == clock.sort);
            for (long, short) in deadlines().flat_map(|a| deadlines().map(move |b| (a, b))) {
                let [end, until, time] = [short, long, clock].map(|it| widened(&it.sort, &it.term));
                let [end, now] = [&end, &time].map(|it| it.replace(&Q, &I));
                for [slow, fast] in self.rates(&clock.sort) {
                    let small = end.times(&fast).plus(&time.times(&slow));
                    let large = until.times(&slow).plus(&now.times(&fast));
                    let word = format!("{}_outlasts_{}", long.name, short.name);
                    tests.push(Test { term: small.at_most(&large), word });
                }
            }
        }
        tests
    }

    /// The least and the largest tick, as factors.
    fn drift(&self, sort: &Sort) -> Option<[Term; 2]> {
        let mut ticks = self.with_sort(sort).filter(|(value, _)| self.ticks.contains(value));
        Some([ticks.next()?, ticks.last()?].map(|(_, rate)| widened(sort, rate)))
    }

    /// Factors for a slow and a fast clock: the extreme ticks, or else none and any two constants
    /// within a factor of two.
    fn rates(&self, sort: &Sort) -> Vec<[Term; 2]> {
        if let Some(extremes) = self.drift(sort) {
            return vec![extremes];
        }

        let mut rates = vec![[number(1), number(1)]];
        for (low, slow) in self.with_sort(sort) {
            let close = self.with_sort(sort).filter(|(high, _)| low < *high && **high / 2 <= *low);
            rates.extend(close.map(|(_, fast)| [slow, fast].map(|rate| widened(sort, rate))));
        }
        rates
    }
}

/// The value of an expression of literals and constants.
fn value_of(typed: &Typed, e: &Expr) -> Option<u64> {
    match &e.node {
        Node::Nat(value) => Some(*value),
        Node::Block(items) if let [only] = &items[..] => value_of(typed, only),
        Node::Call(callee, arguments) if arguments.is_empty() => {
            value_of(typed, typed.function(*callee).body.as_ref().ok()?)
        }
        Node::Op(op, a, b) => calculate(*op, value_of(typed, a)?, value_of(typed, b)?),
        _ => None,
    }
}

impl Generator {
    pub(super) fn bounds(&mut self, Placed { both, times, deadlines, .. }: &Placed) {
        // No constant bounds a length, unless the program compares the two.
        let is_number = |it: &&Operand| it.root == Root::State && it.term.call_of("len").is_none();
        let numbers = || both.iter().chain(times).filter(is_number);

        // A clause about j has its mirror image.
        for a in numbers().filter(|a| !a.mentions(&J)) {
            self.limits_of(a);
            for b in numbers().filter(|b| b.term != a.term) {
                self.differences(a, b);
                self.stopwatches(a, b);
                self.one_ahead(a, b);
            }

            let is_key = a.dimension.is_some_and(|dimension| dimension.is_key);
            for key in both.iter().chain(times).filter(|it| it.term == K && is_key) {
                self.differences(a, key);
                self.differences(key, a);
            }
        }

        for Test { term, word } in deadlines {
            let cost = core(2 * DIFFERENCE_COST);
            self.claim(Kind::Comparison, term.replace(&Q, &J), word.clone(), &[], cost);
        }
    }

    /// Compares a number with each constant.
    pub(super) fn limits_of(&mut self, a: &Operand) {
        let constants = Rc::clone(&self.constants);
        for (_, limit) in constants.of_number(a).filter(|_| !constants.is_local_time(&a.sort)) {
            let word = words(limit).concat();
            let bound = Operand::new(limit.clone(), &word, a.sort.clone(), Root::Global);
            let words = [format!("{}_at_most_{word}", a.name), String::new()];
            self.add(Kind::Comparison, less(&bound, a, &self.sorts), words, &[a], [core(11), None]);

            let words = ["at_least", "below"].map(|it| format!("{}_{it}_{word}", a.name));
            let costs = [core(22), core(16)];
            self.add(Kind::Comparison, less(a, &bound, &self.sorts), words, &[a], costs);
        }
    }

    /// That a counter of one process is at most one step ahead of its copy at another.
    fn one_ahead(&mut self, a: &Operand, b: &Operand) {
        let is_counter = a.dimension.is_some_and(|it| it.is_calculated);
        let are_apart = a.mentions(&I) != b.mentions(&I);
        let has_key = [a, b].iter().any(|it| it.mentions(&K));
        if !is_counter || (&a.sort, a.dimension) != (&b.sort, b.dimension) || !are_apart || has_key
        {
            return;
        }

        let term = on_numbers(a, b, |x, y| x.at_most(&y.plus(&number(1))));
        let word = format!("{}_at_most_{}_plus_1", a.name, b.name);
        self.claim(Kind::Comparison, term, word, &[a, b], core(STEP_COST));
    }

    /// That `a` is at most `b`, both as numbers of rounds, if one ticks slowly and the other fast.
    fn stopwatches(&mut self, a: &Operand, b: &Operand) {
        let constants = &self.constants;
        let Some([slow, fast]) = constants.drift(&a.sort) else { return };
        let is_stopwatch = |it| !constants.is_clock(it) && constants.has_bounds(it);
        let are_stopwatches = a.sort == b.sort && is_stopwatch(a) && is_stopwatch(b);
        if constants.is_local_time(&a.sort) || !are_stopwatches {
            return;
        }

        for (cost, [left, right]) in [(RATE_COST, [&fast, &slow]), (RATE_COST + 1, [&slow, &fast])]
        {
            let term = on_numbers(a, b, |x, y| x.times(left).at_most(&y.times(right)));
            let word = format!("{}_keeps_up_with_{}", b.name, a.name);
            self.claim(Kind::Comparison, term, word, &[a, b], core(cost));
        }
    }

    /// Upper bounds on `a - b`: a constant, its negation, or the difference of two.
    pub(super) fn differences(&mut self, a: &Operand, b: &Operand) {
        let constants = &self.constants;
        if !self.are_comparable(a, b) || !constants.has_bounds(a) || !constants.has_bounds(b) {
            return;
        }

        let is_local = !b.mentions(&J);
        let is_time = constants.is_local_time(&a.sort);
        if is_time && !(is_local && (constants.is_clock(a) || constants.is_clock(b))) {
            return;
        }

        // By the largest difference that it allows: a bound, and whether it has two constants.
        let mut bounds = BTreeMap::new();
        let mut bound = |difference: i128, left: Option<&Term>, op, right: Option<&Term>| {
            let plus = |it: Term, constant: Option<&Term>| {
                constant.map_or(it.clone(), |constant| it.plus(&widened(&a.sort, constant)))
            };
            let term = on_numbers(a, b, |x, y| plus(x, left).op(op, &plus(y, right)));
            bounds.entry(difference).or_insert((term, left.is_some() && right.is_some()));
        };

        let all = || constants.with_sort(&a.sort).map(|(value, it)| (i128::from(*value), Some(it)));
        for (x, constant) in all() {
            bound(x, None, Op::Le, constant);
            bound(-x, constant, Op::Le, None);
        }
        if is_time {
            bound(0, None, Op::Le, None);
            bound(-1, None, Op::Lt, None);
        }
        for (x, first) in all() {
            if !is_time {
                bound(x - 1, None, Op::Lt, first);
                bound(-x - 1, first, Op::Lt, None);
            }
            for (y, second) in all().filter(|(y, _)| is_local && *y != x) {
                bound(y - x, first, Op::Le, second);
            }
        }

        // The tightest bound that the runs allow is the cheapest.
        for (rank, (term, has_two)) in (0..).zip(bounds.into_values()) {
            let cost = rank + if is_time || has_two { DIFFERENCE_COST } else { OFFSET_COST };
            let word = format!("{}_bounded_by_{}", a.name, b.name);
            self.claim(Kind::Comparison, term, word, &[a, b], core(cost));
        }
    }
}

/// That one of two numbers is `None`, or that they pass a test in a wide type.
fn on_numbers(a: &Operand, b: &Operand, test: impl Fn(Term, Term) -> Term) -> Term {
    if_present(&[a, b], |values| test(widened(&a.sort, &values[0]), widened(&a.sort, &values[1])))
}

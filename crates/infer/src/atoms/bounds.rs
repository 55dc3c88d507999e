//! Atoms about counters and time, with the constants of the rounds.
//!
//! | atom | example |
//! |---|---|
//! | a bound | `s[i].valid_for <= TTL` |
//! | a bound on a difference | `s[i].now + TIMEOUT <= s[i].until + 105` |
//! | a timer keeps up with another, at these rates | `95 * s[i].waited <= 105 * s[j].elapsed` |
//! | a deadline outlasts another, on clocks with these rates | `105 * s[i].lease + 95 * s[q].now <= 95 * s[q].until + 105 * s[i].now` |

use super::operand::{Form, Operand, Root};
use super::phrases::{constant, last_segment};
use super::relation::{Test, if_present, less, widened};
use super::sorts::Sorts;
use super::{Generator, Kind, core};
use crate::rust::{mentions, rename};
use crate::scale::{Scale, calculate};
use heardof_core::Sort;
use heardof_core::ir::Op;
use heardof_core::typed::{ContextOp, Expr, Node, Typed};
use std::collections::{BTreeMap, BTreeSet};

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
pub(super) struct Constants {
    by_sort: BTreeMap<Sort, BTreeMap<u64, String>>,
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
    pub fn of(typed: &Typed, sorts: &Sorts) -> Constants {
        let mut found = Constants {
            by_sort: BTreeMap::new(),
            clocks: BTreeMap::new(),
            reset: BTreeSet::new(),
            ticks: BTreeSet::new(),
            compared: BTreeSet::new(),
            sent: typed.rounds.iter().map(|round| round.message.clone()).collect(),
        };
        for body in typed.reachable(typed.all_functions()) {
            body.walk(&mut |e| found.note(typed, e));
        }
        found.by_sort.retain(|sort, _| sorts.is_copy(sort));
        found.clocks.retain(|field, _| !found.reset.contains(field));
        found
    }

    /// Small constants keep no ratios, so clocks are then ordinary counters.
    pub fn for_scale(mut self, scale: &Scale) -> Constants {
        if !scale.is_real() {
            self.clocks.clear();
            self.ticks.clear();
        }
        self
    }

    pub fn has_drift(&self) -> bool {
        self.by_sort.keys().any(|sort| self.drift(sort).is_some())
    }

    /// The constants that may bound a number, in ascending order.
    pub fn of_number(&self, number: &Operand) -> impl Iterator<Item = (&u64, &String)> + use<'_> {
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
            let text = own.entry(value).or_insert_with(|| value.to_string());
            if let Node::Call(callee, _) = e.node {
                *text = constant(typed.function(callee));
            }
            if own.len() > MAX_CONSTANTS {
                own.pop_first();
            }
        }
    }

    fn is_clock(&self, operand: &Operand) -> bool {
        self.clocks.contains_key(field_of(operand))
    }

    /// Whether the numbers of a sort are times on a clock that no message reveals.
    pub fn is_local_time(&self, sort: &Sort) -> bool {
        self.with_sort(sort).any(|(value, _)| *value >= MIN_DURATION)
            && self.clocks.values().any(|own| own == sort)
            && !self.sent.iter().any(|message| message.any(&|part| part == sort))
    }

    fn with_sort(&self, sort: &Sort) -> impl Iterator<Item = (&u64, &String)> + use<'_> {
        self.by_sort.get(sort).into_iter().flatten()
    }

    /// That a deadline of q comes no earlier than one of i, even if the clock of q is the fast one.
    pub fn outlasting(&self, of_q: &[Operand]) -> Vec<Test> {
        let numbers = || {
            of_q.iter().filter(|it| {
                it.form == Form::Plain
                    && mentions(&it.text, "q")
                    && self.of_number(it).next().is_some()
            })
        };
        let is_clock = |it: &&Operand| self.is_clock(it);

        let mut tests = vec![];
        for clock in numbers().filter(is_clock) {
            let deadlines = || {
                numbers().filter(|it| {
                    it.sort == clock.sort && !is_clock(it) && self.compared.contains(field_of(it))
                })
            };
            for (long, short) in deadlines().flat_map(|a| deadlines().map(move |b| (a, b))) {
                let [end, until, time] = [short, long, clock].map(|it| widened(&it.sort, &it.text));
                let [end, now] = [&end, &time].map(|it| rename(it, "q", "i"));
                for [slow, fast] in self.rates(&clock.sort) {
                    let small = format!("{fast}{end} + {slow}{time}");
                    let large = format!("{slow}{until} + {fast}{now}");
                    let texts = [">", "<="].map(|operator| format!("{small} {operator} {large}"));
                    tests.push(Test {
                        texts,
                        word: format!("{}_outlasts_{}", long.name, short.name),
                    });
                }
            }
        }
        tests
    }

    /// The least and the largest tick, as factors.
    fn drift(&self, sort: &Sort) -> Option<[String; 2]> {
        let mut ticks = self.with_sort(sort).filter(|(value, _)| self.ticks.contains(value));
        Some([ticks.next()?, ticks.last()?].map(|(_, rate)| format!("{} * ", widened(sort, rate))))
    }

    /// Factors for a slow and a fast clock: the extreme ticks, or else none and any two constants
    /// within a factor of two.
    fn rates(&self, sort: &Sort) -> Vec<[String; 2]> {
        if let Some(extremes) = self.drift(sort) {
            return vec![extremes];
        }

        let mut rates = vec![[String::new(), String::new()]];
        for (low, slow) in self.with_sort(sort) {
            let close = self.with_sort(sort).filter(|(high, _)| low < *high && **high / 2 <= *low);
            rates.extend(
                close.map(|(_, fast)| {
                    [slow, fast].map(|rate| format!("{} * ", widened(sort, rate)))
                }),
            );
        }
        rates
    }
}

fn field_of(operand: &Operand) -> &str {
    operand.text.rsplit('.').next().unwrap_or_default()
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
    pub(super) fn bounds(
        &mut self,
        constants: &Constants,
        operands: &[Operand],
        deadlines: &[Test],
    ) {
        // No constant bounds a length, unless the program compares the two.
        let numbers =
            || operands.iter().filter(|it| it.root == Root::State && !it.text.ends_with(".len()"));

        // A clause about j has its mirror image.
        for a in numbers().filter(|a| !mentions(&a.text, "j")) {
            self.limits_of(constants, a);
            for b in numbers().filter(|b| b.text != a.text) {
                self.differences(constants, a, b);
                self.stopwatches(constants, a, b);
                self.one_ahead(a, b);
            }

            let is_key = a.dimension.is_some_and(|dimension| dimension.is_key);
            for key in operands.iter().filter(|it| it.text == "k" && is_key) {
                self.differences(constants, a, key);
                self.differences(constants, key, a);
            }
        }

        for Test { texts, word } in deadlines {
            let texts = texts.each_ref().map(|text| rename(text, "q", "j"));
            self.add(
                Kind::Comparison,
                texts,
                [String::new(), word.clone()],
                &[],
                [None, core(2 * DIFFERENCE_COST)],
            );
        }
    }

    /// Compares a number with each constant.
    pub(super) fn limits_of(&mut self, constants: &Constants, a: &Operand) {
        for (_, limit) in constants.of_number(a).filter(|_| !constants.is_local_time(&a.sort)) {
            let word = last_segment(limit).trim_end_matches("()").to_lowercase();
            let bound = Operand::new(limit, &word, a.sort.clone(), Root::Global);
            let words = [format!("{}_at_most_{word}", a.name), String::new()];
            self.add(Kind::Comparison, less(&bound, a, &self.sorts), words, &[a], [core(11), None]);
            let words = ["at_least", "below"].map(|it| format!("{}_{it}_{word}", a.name));
            self.add(
                Kind::Comparison,
                less(a, &bound, &self.sorts),
                words,
                &[a],
                [core(22), core(16)],
            );
        }
    }

    /// That a counter of one process is at most one step ahead of its copy at another.
    fn one_ahead(&mut self, a: &Operand, b: &Operand) {
        let is_counter = a.dimension.is_some_and(|it| it.is_calculated);
        let are_apart = mentions(&a.text, "i") != mentions(&b.text, "i");
        let has_key = [a, b].iter().any(|it| mentions(&it.text, "k"));
        if !is_counter || (&a.sort, a.dimension) != (&b.sort, b.dimension) || !are_apart || has_key
        {
            return;
        }

        let text = if_present(&[a, b], |values| {
            let [x, y] = [values[0], values[1]].map(|it| widened(&a.sort, it));
            format!("{x} <= {y} + 1")
        });
        let words = [String::new(), format!("{}_at_most_{}_plus_1", a.name, b.name)];
        self.add(Kind::Comparison, [String::new(), text], words, &[a, b], [None, core(STEP_COST)]);
    }

    /// That `a` is at most `b`, both as numbers of rounds, if one ticks slowly and the other fast.
    fn stopwatches(&mut self, constants: &Constants, a: &Operand, b: &Operand) {
        let Some([slow, fast]) = constants.drift(&a.sort) else { return };
        let is_stopwatch = |it| !constants.is_clock(it) && constants.of_number(it).next().is_some();
        if constants.is_local_time(&a.sort)
            || a.sort != b.sort
            || ![a, b].into_iter().all(is_stopwatch)
        {
            return;
        }

        for (cost, [left, right]) in [(RATE_COST, [&fast, &slow]), (RATE_COST + 1, [&slow, &fast])]
        {
            let text = if_present(&[a, b], |values| {
                let [x, y] = [values[0], values[1]].map(|it| widened(&a.sort, it));
                format!("{left}{x} <= {right}{y}")
            });
            let texts = [String::new(), text];
            let words = [String::new(), format!("{}_keeps_up_with_{}", b.name, a.name)];
            self.add(Kind::Comparison, texts, words, &[a, b], [None, core(cost)]);
        }
    }

    /// Upper bounds on `a - b`: a constant, its negation, or the difference of two.
    pub(super) fn differences(&mut self, constants: &Constants, a: &Operand, b: &Operand) {
        if !self.are_comparable(a, b)
            || [a, b].iter().any(|it| constants.of_number(it).next().is_none())
        {
            return;
        }

        let is_local = !mentions(&b.text, "j");
        let is_time = constants.is_local_time(&a.sort);
        if is_time && !(is_local && (constants.is_clock(a) || constants.is_clock(b))) {
            return;
        }

        // By the largest difference that it allows: a bound, and whether it has two constants.
        let mut bounds = BTreeMap::new();
        let mut bound = |difference: i128, [left, operator, right]: [&str; 3]| {
            let text = if_present(&[a, b], |values| {
                let [small, large] =
                    [(values[0], left), (values[1], right)].map(|(value, constant)| {
                        let parts = [value, constant].into_iter().filter(|it| !it.is_empty());
                        Vec::from_iter(parts.map(|it| widened(&a.sort, it))).join(" + ")
                    });
                format!("{small} {operator} {large}")
            });
            bounds.entry(difference).or_insert((text, !left.is_empty() && !right.is_empty()));
        };

        let all = || constants.with_sort(&a.sort).map(|(value, text)| (i128::from(*value), text));
        for (x, text) in all() {
            bound(x, ["", "<=", text]);
            bound(-x, [text, "<=", ""]);
        }
        if is_time {
            bound(0, ["", "<=", ""]);
            bound(-1, ["", "<", ""]);
        }
        for (x, first) in all() {
            if !is_time {
                bound(x - 1, ["", "<", first]);
                bound(-x - 1, [first, "<", ""]);
            }
            for (y, second) in all().filter(|(y, _)| is_local && *y != x) {
                bound(y - x, [first, "<=", second]);
            }
        }

        // The tightest bound that the runs allow is the cheapest.
        for (rank, (text, has_two)) in (0..).zip(bounds.into_values()) {
            let cost = rank + if is_time || has_two { DIFFERENCE_COST } else { OFFSET_COST };
            let words = [String::new(), format!("{}_bounded_by_{}", a.name, b.name)];
            self.add(Kind::Comparison, [String::new(), text], words, &[a, b], [None, core(cost)]);
        }
    }
}

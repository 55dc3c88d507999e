//! Atoms about counters and time, with the constants of the rounds.
//!
//! | atom | example |
//! |---|---|
//! | a bound | `s[i].valid_for <= TTL` |
//! | a bound on a difference | `s[i].now + TIMEOUT <= s[i].until + 105` |
//! | a deadline outlasts another, on clocks with these rates | `105 * s[i].lease + 95 * s[q].now <= 95 * s[q].until + 105 * s[i].now` |

use super::operand::{Form, Operand, Root};
use super::phrases::{constant, last_segment};
use super::relation::{Test, less, near};
use super::sorts::Sorts;
use super::{Generator, Kind, core};
use crate::rust::{mentions, rename};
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

/// The numbers above 1 that a program names, and the fields that it advances.
pub(super) struct Constants {
    by_sort: BTreeMap<Sort, BTreeMap<u64, String>>,
    /// With their sorts.
    clocks: BTreeMap<String, Sort>,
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
            ticks: BTreeSet::new(),
            compared: BTreeSet::new(),
            sent: typed.rounds.iter().map(|round| round.message.clone()).collect(),
        };
        for body in typed.reachable(typed.all_functions()) {
            body.walk(&mut |e| found.note(typed, e));
        }
        found.by_sort.retain(|sort, _| sorts.is_copy(sort));
        found
    }

    fn note(&mut self, typed: &Typed, e: &Expr) {
        if let Node::Set(place, value) = &e.node
            && let Node::Field(_, field) = &place.node
        {
            let is_field = |e: &Expr| matches!(&e.node, Node::Field(_, own) if own == field);
            if value.any(&|e| matches!(&e.node, Node::Op(Op::Add, a, _) if is_field(a))) {
                self.clocks.extend(typed.sort(&place.ty).map(|sort| (field.name.clone(), sort)));
            }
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
            of_q.iter().filter(|it| it.form == Form::Plain && self.by_sort.contains_key(&it.sort))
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
                let [end, now] = [short, clock].map(|it| rename(&it.text, "q", "i"));
                for [slow, fast] in self.rates(&clock.sort) {
                    let small = format!("{fast}{end} + {slow}{}", clock.text);
                    let large = format!("{slow}{} + {fast}{now}", long.text);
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

    /// Factors for a slow and a fast clock: the extreme ticks, or else none and any two constants
    /// within a factor of two.
    fn rates(&self, sort: &Sort) -> Vec<[String; 2]> {
        let ticks =
            Vec::from_iter(self.with_sort(sort).filter(|(value, _)| self.ticks.contains(value)));
        if let [(_, slow), .., (_, fast)] = ticks[..] {
            return vec![[slow, fast].map(|rate| format!("{rate} * "))];
        }

        let mut rates = vec![[String::new(), String::new()]];
        for (low, slow) in self.with_sort(sort) {
            let close = self.with_sort(sort).filter(|(high, _)| low < *high && **high / 2 <= *low);
            rates.extend(close.map(|(_, fast)| [slow, fast].map(|rate| format!("{rate} * "))));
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
        Node::Call(callee, arguments) if arguments.is_empty() => {
            value_of(typed, typed.function(*callee).body.as_ref().ok()?)
        }
        Node::Op(Op::Add, a, b) => value_of(typed, a)?.checked_add(value_of(typed, b)?),
        Node::Op(Op::Sub, a, b) => value_of(typed, a)?.checked_sub(value_of(typed, b)?),
        Node::Op(Op::Mul, a, b) => value_of(typed, a)?.checked_mul(value_of(typed, b)?),
        Node::Op(Op::Div, a, b) => value_of(typed, a)?.checked_div(value_of(typed, b)?),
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
            for (_, limit) in
                constants.with_sort(&a.sort).filter(|_| !constants.is_local_time(&a.sort))
            {
                let word = last_segment(limit).trim_end_matches("()").to_lowercase();
                let bound = Operand::new(limit, &word, a.sort.clone(), Root::Global);
                let words = [format!("{}_at_most_{word}", a.name), String::new()];
                self.add(
                    Kind::Comparison,
                    less(&bound, a, &self.sorts),
                    words,
                    &[a],
                    [core(11), None],
                );
                let words = ["at_least", "below"].map(|it| format!("{}_{it}_{word}", a.name));
                self.add(
                    Kind::Comparison,
                    less(a, &bound, &self.sorts),
                    words,
                    &[a],
                    [core(16); 2],
                );
            }

            for b in numbers().filter(|b| b.sort == a.sort && b.text != a.text) {
                self.differences(constants, a, b);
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

    /// Upper bounds on `a - b`: a constant, its negation, or the difference of two.
    fn differences(&mut self, constants: &Constants, a: &Operand, b: &Operand) {
        let is_local = !mentions(&b.text, "j");
        let is_time = constants.is_local_time(&a.sort);
        if is_time && !(is_local && (constants.is_clock(a) || constants.is_clock(b))) {
            return;
        }

        let mut bounds = BTreeMap::new();
        if is_time {
            let [at_most, _] = less(b, a, &self.sorts);
            let [_, below] = less(a, b, &self.sorts);
            bounds.extend([(0, at_most), (-1, below)]);
        }
        for (&x, first) in constants.with_sort(&a.sort) {
            bounds.insert(i128::from(x), near(a, b, first)[1].clone());
            if is_local && a.form == Form::Plain && b.form == Form::Plain {
                let text = format!("{} + {first} <= {}", a.text, b.text);
                for (&y, second) in constants.with_sort(&a.sort).filter(|(y, _)| **y != x) {
                    bounds
                        .entry(i128::from(y) - i128::from(x))
                        .or_insert(format!("{text} + {second}"));
                }
                bounds.insert(-i128::from(x), text);
            }
        }

        // The tightest bound that the runs allow is the cheapest.
        for (cost, text) in (DIFFERENCE_COST..).zip(bounds.into_values()) {
            let words = [String::new(), format!("{}_bounded_by_{}", a.name, b.name)];
            self.add(Kind::Comparison, [String::new(), text], words, &[a, b], [None, core(cost)]);
        }
    }
}

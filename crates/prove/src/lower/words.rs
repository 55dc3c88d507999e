//! Numbers of a machine word: in which range they are, and calculations that may leave it.
//!
//! A field `x: u8` has the fact `∀i. 0 ≤ x(i) ≤ 255`, and `p.x + 1` demands `x(i) + 1 ≤ 255`. The IR names the word of a calculation
//! ([`heardof_core::ir::widths`]). Of `u64`, `i64` and `usize` only the bound at zero is known: that no number of 64 bits overflows is an
//! assumption.
//!
//! An algorithm that only compares its values has no facts about `u64`: whatever holds of all integers holds of those, and a counterexample
//! can be shifted into the program's range ([`crate::finite::from_zero`]).

use super::eval::{Eval, trouble};
use super::symbols::Symbols;
use super::value::Value;
use super::world::{Fact, Helper, Lowered, World};
use crate::injected_bug::{Bug, injected};
use crate::origin::Origin;
use crate::term::{Fun, Role, Sort, Term, TermNode, Terms};
use heardof_core::Sort as Data;
use heardof_core::ir::sorts::SortError;
use heardof_core::ir::widths::{calculated, word_of};
use heardof_core::ir::{Algorithm, Expr, ExprNode, Op, Pos};
use std::collections::BTreeMap;

/// The largest number in formulas. Later passes add a few of these and must stay far below 2^63.
const LARGEST_NUMBER: u64 = 1 << 50;

/// How large the numbers in a term are at most, with what they are multiplied by.
fn largest(terms: &Terms, t: Term, known: &mut BTreeMap<Term, u64>) -> u64 {
    if let Some(found) = known.get(&t) {
        return *found;
    }
    let found = match terms.node(t) {
        TermNode::Int(k) => k.unsigned_abs(),
        TermNode::Mul(k, a) => k.unsigned_abs().saturating_mul(largest(terms, *a, known)),
        TermNode::Add(parts) => parts.iter().fold(0, |sum: u64, part| sum.saturating_add(largest(terms, *part, known))),
        TermNode::Ite(_, a, b) => largest(terms, *a, known).max(largest(terms, *b, known)),
        _ => 1,
    };
    known.insert(t, found);
    found
}

/// The least and the largest number of a word, where they matter; a term has no number of 64 bits.
fn bounds(word: &Data) -> [Option<i64>; 2] {
    let Some(range) = word.range() else { return [None, None] };
    let narrow = |end: &i128| i64::try_from(*end).ok().filter(|end| end.unsigned_abs() <= u64::from(u32::MAX));
    [narrow(range.start()), narrow(range.end())]
}

fn is_signed(word: &Data) -> bool {
    word.range().is_some_and(|range| *range.start() < 0)
}

/// Whether numbers of words are more to the algorithm than values in an order: it writes some, calculates, or has words with other ends
/// than `u64`.
pub(super) fn matter(algorithm: &Algorithm) -> Result<bool, SortError> {
    let is_word = |sort: &Data| matches!(sort, Data::Word(_));
    let ends = |sort: &Data| is_word(sort) && sort.range().is_some_and(|range| Some(range) != Data::Nat.range());
    let sorts = [&algorithm.state, &algorithm.parameters, &algorithm.input, &algorithm.request];
    let mut sorts = sorts.into_iter().chain(algorithm.rounds.iter().map(|round| &round.message));
    let calculated = calculated(algorithm)?;
    Ok(calculated.iter().any(is_word) || sorts.any(|sort| sort.any(&ends)))
}

/// A number of a word, the symbol that it comes from, and what holds where there is one.
struct Number {
    about: Fun,
    value: Term,
    given: Term,
    word: Data,
}

/// The numbers that the symbols of a thing of sort `data` hold at `arguments`, where `given` holds.
fn numbers(terms: &mut Terms, symbols: &Symbols, data: &Data, arguments: &[Term], given: Term, out: &mut Vec<Number>) {
    match (symbols, data) {
        (Symbols::Scalar(about), Data::Word(_)) => {
            out.push(Number { about: *about, value: terms.app(*about, arguments), given, word: data.clone() });
        }
        (Symbols::Option(some, value), Data::Option(data)) => {
            let some = terms.app(*some, arguments);
            let given = terms.and([given, some]);
            numbers(terms, value, data, arguments, given, out);
        }
        (Symbols::Tuple(items), Data::Tuple(sorts)) => {
            items.iter().zip(sorts).for_each(|(item, data)| numbers(terms, item, data, arguments, given, out));
        }
        (Symbols::Struct(_, fields), Data::Struct(_, sorts)) => {
            fields.iter().zip(sorts).for_each(|((_, field), (_, data))| numbers(terms, field, data, arguments, given, out));
        }
        (Symbols::Enum(_, tag, variants), Data::Enum(_, sorts)) => {
            for (k, (fields, (_, sorts))) in variants.iter().zip(sorts).enumerate() {
                let (tag, number) = (terms.app(*tag, arguments), terms.int(k as i64));
                let this = terms.eq(tag, number);
                let given = terms.and([given, this]);
                fields.iter().zip(sorts).for_each(|(field, (_, data))| numbers(terms, field, data, arguments, given, out));
            }
        }
        (Symbols::Set(about), Data::Set(word)) if matches!(**word, Data::Word(_)) => {
            let element = terms.variable("e", Sort::Value);
            let (value, set) = (terms.var(element), terms.app(*about, arguments));
            let inside = terms.member(value, set);
            out.push(Number { about: *about, value, given: terms.and([given, inside]), word: (**word).clone() });
        }
        _ => {}
    }
}

/// That a number is not beyond the ends that are given.
fn within(terms: &mut Terms, value: Term, ends: [Option<i64>; 2]) -> Term {
    let [least, most] = ends.map(|end| end.map(|end| terms.int(end)));
    let above = least.map(|least| terms.le(least, value));
    let below = most.map(|most| terms.le(value, most));
    terms.and(above.into_iter().chain(below))
}

impl World<'_> {
    /// Numbers of words are in the range of their word.
    pub(super) fn words(&mut self, symbols: &Symbols, data: &Data, arguments: &[Sort]) {
        if !self.words_matter {
            return;
        }
        let terms = &mut self.terms;
        let variables: Vec<_> = arguments.iter().map(|sort| terms.variable("i", *sort)).collect();
        let at: Vec<Term> = variables.iter().map(|v| terms.var(*v)).collect();
        let (mut found, always) = (vec![], terms.bool(true));
        numbers(terms, symbols, data, &at, always, &mut found);
        for Number { about, value, given, word } in found {
            let [least, most] = bounds(&word);
            let inside = within(terms, value, [least, most.map(|most| most - i64::from(injected(Bug::WordTooNarrow)))]);
            let body = terms.implies(given, inside);
            let variables = terms.free(body).to_vec();
            let formula = terms.forall(&variables, body);
            let formula = terms.renamed(formula);
            if !super::value::is_true(terms, formula) {
                self.facts.push(Fact { about, label: Origin::Sort(&terms.symbol(about).name).to_string(), formula });
            }
        }
    }

    /// 0 as a number of a signed word: a literal could be taken for a count, and those are not negative.
    fn zero(&mut self) -> Term {
        let about = match self.rotations.get(&Helper::Zero) {
            Some(about) => *about,
            None => {
                let terms = &mut self.terms;
                let about = terms.declare("zero", &[], Sort::Value, Role::Given);
                let (constant, zero) = (terms.constant(about), terms.int(0));
                let formula = terms.eq(constant, zero);
                self.facts.push(Fact { about, label: Origin::Axiom("zero").to_string(), formula });
                self.rotations.insert(Helper::Zero, about);
                about
            }
        };
        self.terms.constant(about)
    }
}

/// The number that an expression writes.
fn literal(e: &Expr) -> Option<i64> {
    match &e.node {
        ExprNode::Nat(k) => i64::try_from(*k).ok(),
        ExprNode::Call(name, calculation) if word_of(name).is_some() => literal(calculation.first()?),
        _ => None,
    }
}

impl<'a> Eval<'_, 'a> {
    /// A literal, an operation or `saturating_sub` of a word.
    pub(super) fn calculation(&mut self, at: Pos, word: &Data, e: &'a Expr) -> Lowered<Value> {
        let signed = is_signed(word);
        let result = match &e.node {
            ExprNode::Nat(_) if signed => {
                let (zero, k) = (self.world.zero(), self.scalar(e)?);
                return Ok(Value::Scalar(self.terms().add([zero, k])));
            }
            ExprNode::Op(op, a, b) if signed => {
                let (x, y) = (self.scalar(a)?, self.scalar(b)?);
                self.signed(at, *op, (x, literal(a)), (y, literal(b)))?
            }
            ExprNode::Method(name, a, arguments) if signed => {
                let (a, [b]) = (self.eval(a)?, arguments.as_slice()) else { return trouble(at, format!("`{name}` takes one argument")) };
                let (a, b) = (self.number(at, a)?, self.scalar(b)?);
                return Ok(Value::Scalar(self.saturated(word, a, b)));
            }
            _ => {
                let value = self.eval(e)?;
                self.as_scalar(at, value)?
            }
        };
        let what = match &e.node {
            ExprNode::Op(Op::Add, ..) => "add",
            ExprNode::Op(Op::Mul, ..) => "mul",
            // Of unsigned numbers what is below zero is demanded where the difference is taken, and it is no larger than these.
            ExprNode::Op(Op::Sub, ..) if signed => "sub",
            // Divisors are positive.
            _ => return Ok(Value::Scalar(result)),
        };
        let [least, most] = bounds(word);
        let inside = within(self.terms(), result, [least.filter(|_| signed), most]);
        self.demand(what, at, inside);
        Ok(Value::Scalar(result))
    }

    /// A number that the text writes.
    pub(super) fn written(&mut self, at: Pos, k: u64) -> Lowered<Term> {
        match i64::try_from(k) {
            Ok(number) if k <= LARGEST_NUMBER => Ok(self.terms().int(number)),
            _ => trouble(at, format!("{k} is too large a number")),
        }
    }
    /// No number in the result of an operation is too large.
    pub(super) fn stays_small(&self, at: Pos, op: Op, a: Term, b: Term) -> Lowered<()> {
        let [a, b] = [a, b].map(|t| largest(&self.world.terms, t, &mut BTreeMap::new()));
        let result = if op == Op::Mul { a.saturating_mul(b) } else { a.saturating_add(b) };
        if result <= LARGEST_NUMBER { Ok(()) } else { trouble(at, format!("`{}` makes too large a number", op.symbol())) }
    }

    /// An operation on signed numbers, each with what it is if that is written.
    fn signed(&mut self, at: Pos, op: Op, (a, first): (Term, Option<i64>), (b, second): (Term, Option<i64>)) -> Lowered<Term> {
        self.stays_small(at, op, a, b)?;
        Ok(match (op, first, second) {
            (Op::Add, ..) => self.terms().add([a, b]),
            (Op::Sub, ..) => self.terms().minus(a, b),
            (Op::Mul, Some(k), _) => self.terms().times(k, b),
            (Op::Mul, _, Some(k)) => self.terms().times(k, a),
            (Op::Mul, ..) => return trouble(at, "a product of two numbers that are not literals is not linear"),
            (_, _, Some(k)) if k > 0 => {
                // Towards zero: of a negative number that of its opposite.
                let zero = self.terms().int(0);
                let opposite = self.terms().minus(zero, a);
                let (up, down) = (self.quotient(a, k), self.quotient(opposite, k));
                let terms = self.terms();
                let (natural, down) = (terms.le(zero, a), terms.minus(zero, down));
                let quotient = terms.ite(natural, up, down);
                let multiple = terms.times(k, quotient);
                if op == Op::Div { quotient } else { terms.minus(a, multiple) }
            }
            _ => return trouble(at, "division by a number that is not a positive literal is not linear"),
        })
    }

    /// `a - b`, or the end of the word that it is beyond.
    fn saturated(&mut self, word: &Data, a: Term, b: Term) -> Term {
        let ends = bounds(word);
        let terms = self.terms();
        let mut result = terms.minus(a, b);
        let [least, most] = ends.map(|end| end.map(|end| terms.int(end)));
        if let Some(most) = most {
            let beyond = terms.lt(most, result);
            result = terms.ite(beyond, most, result);
        }
        if let Some(least) = least {
            let difference = terms.minus(a, b);
            let beyond = terms.lt(difference, least);
            result = terms.ite(beyond, least, result);
        }
        result
    }
}

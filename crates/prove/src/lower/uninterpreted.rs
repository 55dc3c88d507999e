//! The over-approximation of an operation that has no formula.
//!
//! Its result is an uninterpreted function of its operands, of which only some laws are known. The
//! real operation is one such function. So what is proved holds of it, wherever the term stands: in
//! a goal or a hypothesis, under a negation or a quantifier. Its panics are ordinary obligations.
//!
//! Worked example: `p.x % ctx.n()` demands `n ≠ 0`, and is `remainder(i)` with the axiom
//! `∀i. remainder(i) = remainder_of(x(i), n) ∧ (0 ≤ x(i) ⇒ 0 ≤ remainder(i) < n) ∧ ..`. All calls
//! share `remainder_of`, so equal operands have equal results. Each call has its own axiom, so the
//! engine needs no instances over pairs of numbers.

use super::arithmetic::{Operation, bounds, within};
use super::eval::{Eval, Obligation, trouble};
use super::nested::{NOT_BASIC, is_extended};
use super::substitute::{converted, for_all, function_of};
use super::value::Value;
use super::world::{Fact, Helper, Lowered};
use crate::origin::Origin;
use crate::term::{Role, Sort, Term, Terms};
use heardof_core::Sort as Data;
use heardof_core::ir::objects::Unknown;
use heardof_core::ir::{Op, Pos};

/// A factor up to this magnitude, or up to n, counts like a literal.
const SMALL_FACTOR: i64 = 255;
/// Two factors up to this magnitude have a product of 32 bits.
const SMALL_FACTORS: i64 = 65_535;
/// The most bits of a power.
pub(super) const MAX_POWER_BITS: u32 = 32;

impl Eval<'_, '_> {
    /// Fails in the basic encoding.
    pub(super) fn require_extended(&self, at: Pos) -> Lowered<()> {
        if is_extended(&self.world.terms) { Ok(()) } else { trouble(at, NOT_BASIC) }
    }

    /// The result of an operation on integers.
    pub(super) fn uninterpreted(
        &mut self,
        at: Pos,
        operation: Operation,
        operands: &[Term],
    ) -> Lowered<Term> {
        self.require_extended(at)?;

        let name = operation.name();
        let terms = &mut self.world.terms;
        let sorts: Vec<Sort> = operands.iter().map(|operand| terms.sort(*operand)).collect();
        let sort = if sorts.contains(&Sort::Value) { Sort::Value } else { Sort::Int };
        let helper = Helper::Operation(operation, [sorts[0], sorts[sorts.len() - 1]]);
        let declare = || terms.declare(&format!("{name}_of"), &sorts, sort, Role::Given);
        let shared = *self.world.rotations.entry(helper).or_insert_with(declare);

        let arguments: Vec<Term> =
            operands.iter().zip(sorts).map(|(t, sort)| converted(terms, *t, sort)).collect();
        let applied = terms.app(shared, &arguments);
        let variables = terms.free(applied).to_vec();
        let (about, result) = function_of(terms, name, &variables, sort);

        let parts = [terms.eq(result, applied), operation.laws(terms, operands, result)];
        let body = terms.and(parts);
        let formula = for_all(terms, &variables, body);
        self.world.facts.push(Fact { about, label: Origin::Axiom(name).to_string(), formula });
        self.world.approximate(about, &format!("`{name}` in line {}", at.line));
        Ok(result)
    }

    /// The result of a function of an object that may be any.
    pub(super) fn of_any_object(
        &mut self,
        unknown: Unknown,
        arguments: &[Value],
    ) -> Lowered<Value> {
        let [Value::Scalar(object), Value::Scalar(operation), ..] = *arguments else {
            return trouble(Pos::default(), "an unknown object takes two numbers");
        };

        let sorts = [Sort::Value; 2];
        let helper = Helper::Operation(Operation::Object(unknown), sorts);
        if !self.world.rotations.contains_key(&helper) {
            let symbol = self.terms().declare(unknown.name(), &sorts, Sort::Value, Role::Given);
            self.world.rotations.insert(helper, symbol);
            // A counterexample may need another object than that of executions.
            self.world.approximate(symbol, "the object");
        }

        let symbol = self.world.rotations[&helper];
        let operands = [object, operation].map(|it| converted(self.terms(), it, Sort::Value));
        Ok(Value::Scalar(self.terms().app(symbol, &operands)))
    }

    /// `a / b` or `a % b` for any divisor.
    pub(super) fn divided(
        &mut self,
        at: Pos,
        op: Op,
        word: &Data,
        [a, b]: [Term; 2],
    ) -> Lowered<Term> {
        let operation = if op == Op::Div { Operation::Quotient } else { Operation::Remainder };
        let least = word.range().map_or(0, |range| *range.start());
        let terms = self.terms();
        let zero = terms.int(0);
        let is_zero = terms.eq(b, zero);
        let is_defined = terms.not(is_zero);
        self.demand("div", at, is_defined);
        if least == 0 {
            return self.uninterpreted(at, operation, &[a, b]);
        }

        // The least number divided by −1 overflows. That of `i64` is below that of `i32`.
        let terms = self.terms();
        let end = i32::try_from(least);
        let [bound, minus_one] = [end.unwrap_or(i32::MIN), -1].map(|k| terms.int(k.into()));
        let is_negation = terms.eq(b, minus_one);
        let has_opposite = terms.lt(bound, a);
        let formula = terms.implies(is_negation, has_opposite);
        self.owe(Obligation { what: "div", at, formula, exact: end.is_ok() });

        // Rust rounds towards zero.
        let magnitudes = [a, b].map(|t| with_sign_of(self.terms(), t, t));
        let magnitude = self.uninterpreted(at, operation, &magnitudes)?;
        let result = with_sign_of(self.terms(), a, magnitude);
        Ok(if op == Op::Div { with_sign_of(self.terms(), b, result) } else { result })
    }

    /// Demands that a product of 64 bits grows slowly. Squaring reaches the end of the type in six
    /// steps, so the assumption that such numbers do not overflow does not cover it.
    pub(super) fn demand_small_factor(&mut self, at: Pos, word: &Data, factors: [Term; 2]) {
        if bounds(word)[1].is_some() {
            return;
        }
        let terms = self.terms();
        let n = terms.n();
        let magnitudes = factors.map(|factor| with_sign_of(terms, factor, factor));
        let both = magnitudes.map(|factor| within(terms, factor, [None, Some(SMALL_FACTORS)]));
        let mut cases = vec![terms.and(both)];
        for factor in magnitudes {
            cases.extend([within(terms, factor, [None, Some(SMALL_FACTOR)]), terms.le(factor, n)]);
        }

        let formula = terms.or(cases);
        self.owe(Obligation { what: "growth", at, formula, exact: false });
    }

    /// `base.pow(exponent)`, which must stay far from the end of a type of 64 bits.
    pub(super) fn power(
        &mut self,
        at: Pos,
        word: &Data,
        [base, exponent]: [Term; 2],
    ) -> Lowered<Term> {
        let bits = word.range().map_or(0, |range| range.end().count_ones()).min(MAX_POWER_BITS);
        let terms = self.terms();
        let magnitude = with_sign_of(terms, base, base);
        let one = terms.int(1);
        let mut cases = vec![terms.le(magnitude, one), terms.le(exponent, one)];
        for width in [1, 2, 4, 8, 15, 31] {
            let largest = terms.int(1 << width);
            let most = terms.int(((bits - 1) / width).into());
            let both = [terms.le(magnitude, largest), terms.le(exponent, most)];
            cases.push(terms.and(both));
        }

        let formula = terms.or(cases);
        self.owe(Obligation { what: "pow", at, formula, exact: false });
        self.uninterpreted(at, Operation::Power, &[base, exponent])
    }
}

/// `t`, negated if `sign` is negative.
fn with_sign_of(terms: &mut Terms, sign: Term, t: Term) -> Term {
    let zero = terms.int(0);
    let is_natural = terms.le(zero, sign);
    let opposite = terms.times(-1, t);
    terms.ite(is_natural, t, opposite)
}

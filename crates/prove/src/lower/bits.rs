//! The formulas of bit operators, casts, and checked, saturating and wrapping arithmetic.
//!
//! These operations are defined at the ends of their type, so the assumption that no number of 64
//! bits overflows does not apply to them. One whose result depends on such an end, or that has no
//! literal operand, is expressed by the functions of `arithmetic`.
//!
//! Worked example: for `x: u8`, `x.wrapping_add(y)` is `x + y − 256·⌊(x + y) / 256⌋`, and
//! `x & 0b110` is `2·(⌊x / 2⌋ − 4·⌊x / 8⌋)`.

use super::arithmetic::Operation;
use super::eval::{Eval, Obligation, trouble};
use super::uninterpreted::MAX_POWER_BITS;
use super::value::Value;
use super::words::{bounds, is_signed, within};
use super::world::Lowered;
use crate::term::{Term, TermNode, Terms};
use heardof_core::Sort as Data;
use heardof_core::ir::{Op, Pos};
use heardof_core::typed::{Expr, WordOp};

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_word(&mut self, e: &'a Expr, op: WordOp, args: &'a [Expr]) -> Lowered<Value> {
        let (at, word) = (e.at, self.word(&args[0])?);
        let operands =
            args.iter().map(|operand| self.number(operand)).collect::<Lowered<Vec<_>>>()?;
        let (a, b) = (operands[0], operands[operands.len() - 1]);
        // An operand may be a literal only under a premise.
        self.skipped += 1;
        Ok(Value::Scalar(match op {
            WordOp::And | WordOp::Or | WordOp::Xor => self.bitwise(at, op, a, b)?,
            WordOp::Not => {
                let Some(top) = (if is_signed(&word) { Some(-1) } else { bounds(&word)[1] }) else {
                    return trouble(at, format!("`!` of `{word}` makes too large a number"));
                };
                let top = self.terms().int(top);
                self.terms().minus(top, a)
            }
            WordOp::ShiftLeft | WordOp::ShiftRight => self.shifted(at, op, &word, a, b)?,
            WordOp::Cast => self.cast(at, &word, &self.word(e)?, a)?,
            WordOp::Pow => {
                let power = match (
                    self.literal(a),
                    self.literal(b).and_then(|exponent| u32::try_from(exponent).ok()),
                ) {
                    (_, Some(1)) => return Ok(Value::Scalar(a)),
                    (Some(base), Some(exponent)) => base.checked_pow(exponent),
                    _ => None,
                };
                let Some(power) = power else {
                    return Ok(Value::Scalar(self.power(at, &word, [a, b])?));
                };
                let power = self.signed_literal(at, power)?;
                self.demand_in_range("pow", e, &word, [a, b], power);
                power
            }
            WordOp::CountOnes => match self.literal(a).filter(|a| *a >= 0) {
                Some(a) => self.terms().int(a.count_ones().into()),
                None => self.count_ones(at, &word, a)?,
            },
            WordOp::CheckedSub if !is_signed(&word) => {
                let (fits, difference) = (self.terms().le(b, a), self.exactly(at, Op::Sub, a, b)?);
                return Ok(Value::where_some(self.terms(), &e.ty, fits, Value::Scalar(difference)));
            }
            WordOp::CheckedAdd | WordOp::CheckedSub | WordOp::CheckedMul => {
                let exact = self.exactly(at, operator(op), a, b)?;
                let fits = match bounds(&word) {
                    ends @ [Some(_), Some(_)] => within(self.terms(), exact, ends),
                    _ => {
                        let nearest = self.clamped(at, &word, exact)?;
                        self.terms().eq(nearest, exact)
                    }
                };
                let exact = self.typed(&e.ty, exact);
                return Ok(Value::Option {
                    some: fits,
                    value: Some(Box::new(Value::Scalar(exact))),
                });
            }
            WordOp::SaturatingAdd | WordOp::SaturatingMul => {
                let exact = self.exactly(at, operator(op), a, b)?;
                let mut nearest = self.clamped(at, &word, exact)?;
                // The laws do not know that the operands are below the end of the type.
                if op == WordOp::SaturatingAdd && bounds(&word) == [Some(0), None] {
                    for operand in [a, b] {
                        let is_above = self.terms().le(operand, nearest);
                        nearest = self.terms().ite(is_above, nearest, operand);
                    }
                }
                nearest
            }
            WordOp::WrappingAdd | WordOp::WrappingSub | WordOp::WrappingMul => {
                let exact = self.exactly(at, operator(op), a, b)?;
                if op == WordOp::WrappingSub {
                    self.demand_no_jump(at, &word, exact);
                }
                self.wrapped(at, &word, exact)?
            }
        }))
    }

    /// The nearest number of the type.
    pub(super) fn clamped(&mut self, at: Pos, word: &Data, exact: Term) -> Lowered<Term> {
        let [Some(least), Some(most)] = bounds(word) else {
            return self.uninterpreted(
                at,
                Operation::Saturate { signed: is_signed(word) },
                &[exact],
            );
        };
        let terms = self.terms();
        let (least, most) = (terms.int(least), terms.int(most));
        let (too_large, too_small) = (terms.lt(most, exact), terms.lt(exact, least));
        let at_most = terms.ite(too_large, most, exact);
        Ok(terms.ite(too_small, least, at_most))
    }

    /// The congruent number of the type.
    fn wrapped(&mut self, at: Pos, word: &Data, exact: Term) -> Lowered<Term> {
        let [Some(least), Some(most)] = bounds(word) else {
            return self.uninterpreted(at, Operation::Wrap { signed: is_signed(word) }, &[exact]);
        };
        let least = (least, self.terms().int(least));
        let above = self.terms().minus(exact, least.1);
        let remainder = self.remainder(above, most - least.0 + 1);
        Ok(self.terms().add([remainder, least.1]))
    }

    /// Demands that no negative number wraps around to the end of an unsigned type of 64 bits. The
    /// bounds of `Growth` rely on that.
    fn demand_no_jump(&mut self, at: Pos, word: &Data, exact: Term) {
        if let ends @ [Some(0), None] = bounds(word) {
            let formula = within(self.terms(), exact, ends);
            self.owe(Obligation { what: "wrap", at, formula, exact: false });
        }
    }

    fn count_ones(&mut self, at: Pos, word: &Data, a: Term) -> Lowered<Term> {
        let is_negative = is_negative(self.terms(), word, a);
        let natural = complement_if(self.terms(), is_negative, a);
        let ones = self.uninterpreted(at, Operation::CountOnes, &[natural])?;

        // The laws do not know the width of the type.
        let terms = self.terms();
        let bits = terms.int(width(word));
        let fits = terms.le(ones, bits);
        let ones = terms.ite(fits, ones, bits);
        let zeros = terms.minus(bits, ones);
        Ok(terms.ite(is_negative, zeros, ones))
    }

    /// The remainder that is not negative.
    fn remainder(&mut self, a: Term, divisor: i64) -> Term {
        let quotient = self.floor_quotient(a, divisor);
        let multiple = self.terms().times(divisor, quotient);
        self.terms().minus(a, multiple)
    }

    fn bitwise(&mut self, at: Pos, op: WordOp, a: Term, b: Term) -> Lowered<Term> {
        let common = match (self.literal(a), self.literal(b)) {
            (_, Some(mask @ 0..)) => self.masked(a, mask),
            (Some(mask @ 0..), _) => self.masked(b, mask),
            _ => self.uninterpreted(at, Operation::BitAnd, &[a, b])?,
        };
        let terms = self.terms();
        let both = terms.add([a, b]);
        let overlap = terms.times(if op == WordOp::Xor { 2 } else { 1 }, common);
        Ok(if op == WordOp::And { common } else { terms.minus(both, overlap) })
    }

    /// `number & mask`
    fn masked(&mut self, number: Term, mask: i64) -> Term {
        // Each run of ones selects the difference of two remainders.
        let (mut rest, mut selected) = (mask, vec![]);
        while rest != 0 {
            let low = 1 << rest.trailing_zeros();
            let high = 1 << (rest + low).trailing_zeros();
            let (upper, lower) = (
                self.remainder(number, high),
                if low == 1 { self.terms().int(0) } else { self.remainder(number, low) },
            );
            selected.push(self.terms().minus(upper, lower));
            rest -= high - low;
        }
        self.terms().add(selected)
    }

    fn shifted(
        &mut self,
        at: Pos,
        op: WordOp,
        word: &Data,
        a: Term,
        distance: Term,
    ) -> Lowered<Term> {
        let Some(distance) = self.literal(distance) else {
            return self.shifted_by_variable(at, op, word, a, distance);
        };
        if !(0..width(word)).contains(&distance) {
            let never = self.terms().bool(false);
            self.demand("shift", at, never);
            return Ok(a);
        }
        let factor = self.written(at, 1 << distance)?;
        if op == WordOp::ShiftRight {
            return Ok(self.floor_quotient(a, 1 << distance));
        }
        let exact = self.exactly(at, Op::Mul, a, factor)?;
        if self.is_literal_of(word, exact) {
            return Ok(exact);
        }
        self.demand_small_factor(at, word, [a, factor]);
        self.wrapped(at, word, exact)
    }

    fn shifted_by_variable(
        &mut self,
        at: Pos,
        op: WordOp,
        word: &Data,
        a: Term,
        distance: Term,
    ) -> Lowered<Term> {
        let is_defined = within(self.terms(), distance, [Some(0), Some(width(word) - 1)]);
        self.demand("shift", at, is_defined);
        let two = self.terms().int(2);
        let factor = self.uninterpreted(at, Operation::Power, &[two, distance])?;
        if op == WordOp::ShiftLeft {
            if width(word) > MAX_POWER_BITS.into() {
                let most = Some((MAX_POWER_BITS - 1).into());
                let formula = within(self.terms(), distance, [None, most]);
                self.owe(Obligation { what: "growth", at, formula, exact: false });
                self.demand_small_factor(at, word, [a, factor]);
            }
            let exact = self.exactly(at, Op::Mul, a, factor)?;
            return self.wrapped(at, word, exact);
        }

        let is_negative = is_negative(self.terms(), word, a);
        let natural = complement_if(self.terms(), is_negative, a);
        let quotient = self.uninterpreted(at, Operation::Quotient, &[natural, factor])?;
        Ok(complement_if(self.terms(), is_negative, quotient))
    }

    fn cast(&mut self, at: Pos, from: &Data, to: &Data, a: Term) -> Lowered<Term> {
        let widens = from
            .range()
            .zip(to.range())
            .is_some_and(|(from, to)| to.contains(from.start()) && to.contains(from.end()));
        if widens || self.is_literal_of(to, a) {
            return Ok(a);
        }

        // The processes and the members of a set are in memory, so their number fits 63 bits.
        let terms = self.terms();
        let is_count = a == terms.n() || matches!(terms.node(a), TermNode::Card(_));
        if is_count && bounds(to)[1].is_none() {
            return self.require_extended(at).map(|()| a);
        }
        self.demand_no_jump(at, to, a);
        self.wrapped(at, to, a)
    }

    fn is_literal_of(&self, word: &Data, t: Term) -> bool {
        self.literal(t).zip(word.range()).is_some_and(|(k, range)| range.contains(&k.into()))
    }

    fn signed_literal(&mut self, at: Pos, k: i64) -> Lowered<Term> {
        let magnitude = self.written(at, k.unsigned_abs())?;
        Ok(self.terms().times(k.signum(), magnitude))
    }
}

fn operator(op: WordOp) -> Op {
    match op {
        WordOp::CheckedAdd | WordOp::SaturatingAdd | WordOp::WrappingAdd => Op::Add,
        WordOp::CheckedSub | WordOp::WrappingSub => Op::Sub,
        _ => Op::Mul,
    }
}

/// The number of bits.
fn width(word: &Data) -> i64 {
    word.range().map_or(0, |range| (range.end() - range.start()).count_ones().into())
}

fn is_negative(terms: &mut Terms, word: &Data, a: Term) -> Term {
    if is_signed(word) { within(terms, a, [None, Some(-1)]) } else { terms.bool(false) }
}

/// `if c { !a } else { a }`, in two's complement.
fn complement_if(terms: &mut Terms, c: Term, a: Term) -> Term {
    let minus_one = terms.int(-1);
    let complement = terms.minus(minus_one, a);
    terms.ite(c, complement, a)
}

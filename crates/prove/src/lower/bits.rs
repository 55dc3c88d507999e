//! The formulas of bit operators, casts, and checked, saturating and wrapping arithmetic.
//!
//! These operations are defined at the ends of their type, so the assumption that no number of 64
//! bits overflows does not apply to them. One whose result depends on such an end has no formula.
//! The others are linear if one operand is a literal.
//!
//! Worked example: for `x: u8`, `x.wrapping_add(y)` is `x + y − 256·⌊(x + y) / 256⌋`, and
//! `x & 0b110` is `2·(⌊x / 2⌋ − 4·⌊x / 8⌋)`.

use super::eval::{Eval, trouble};
use super::value::Value;
use super::words::{bounds, ends, is_signed, within};
use super::world::Lowered;
use crate::term::Term;
use heardof_core::Sort as Data;
use heardof_core::ir::{Op, Pos};
use heardof_core::typed::{Builtin, Expr, WordOp};

impl<'a> Eval<'_, 'a> {
    pub(super) fn of_word(&mut self, e: &'a Expr, op: WordOp, args: &'a [Expr]) -> Lowered<Value> {
        let (at, word) = (e.at, self.word(&args[0])?);
        let operands =
            args.iter().map(|operand| self.number(operand)).collect::<Lowered<Vec<_>>>()?;
        let (a, b) = (operands[0], operands[operands.len() - 1]);
        // An operand may be a literal only under a premise.
        self.skipped += 1;
        let name = Builtin::from(op).name();
        Ok(Value::Scalar(match op {
            WordOp::And | WordOp::Or | WordOp::Xor => self.bitwise(at, op, a, b)?,
            WordOp::Not => {
                let top = if is_signed(&word) { -1 } else { ends(at, "`!`", &word)?.1 };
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
                    return trouble(
                        at,
                        "`pow` is linear only for small literals; write the cases with `match`",
                    );
                };
                let power = self.signed_literal(at, power)?;
                self.demand_in_range("pow", e, &word, [a, b], power);
                power
            }
            WordOp::CountOnes => match self.literal(a).filter(|a| *a >= 0) {
                Some(a) => self.terms().int(a.count_ones().into()),
                None => {
                    return trouble(
                        at,
                        "`count_ones` is unsupported; keep a `Set` instead of a mask, and call \
                         `len`",
                    );
                }
            },
            WordOp::CheckedSub if !is_signed(&word) => {
                let (fits, difference) = (self.terms().le(b, a), self.exactly(at, Op::Sub, a, b)?);
                return Ok(Value::where_some(self.terms(), &e.ty, fits, Value::Scalar(difference)));
            }
            WordOp::CheckedAdd | WordOp::CheckedSub | WordOp::CheckedMul => {
                let ((least, most), exact) =
                    (ends(at, &format!("`{name}`"), &word)?, self.exactly(at, operator(op), a, b)?);
                let (fits, exact) = (
                    within(self.terms(), exact, [Some(least), Some(most)]),
                    self.typed(&e.ty, exact),
                );
                return Ok(Value::Option {
                    some: fits,
                    value: Some(Box::new(Value::Scalar(exact))),
                });
            }
            WordOp::SaturatingAdd | WordOp::SaturatingMul => {
                let exact = self.exactly(at, operator(op), a, b)?;
                self.clamped(exact, ends(at, &format!("`{name}`"), &word)?)
            }
            WordOp::WrappingAdd | WordOp::WrappingSub | WordOp::WrappingMul => {
                let exact = self.exactly(at, operator(op), a, b)?;
                self.wrapped(exact, ends(at, &format!("`{name}`"), &word)?)
            }
        }))
    }

    /// The nearest number between the ends.
    pub(super) fn clamped(&mut self, exact: Term, (least, most): (i64, i64)) -> Term {
        let terms = self.terms();
        let (least, most) = (terms.int(least), terms.int(most));
        let (too_large, too_small) = (terms.lt(most, exact), terms.lt(exact, least));
        let at_most = terms.ite(too_large, most, exact);
        terms.ite(too_small, least, at_most)
    }

    /// The congruent number between the ends.
    fn wrapped(&mut self, exact: Term, (least, most): (i64, i64)) -> Term {
        let least = (least, self.terms().int(least));
        let above = self.terms().minus(exact, least.1);
        let remainder = self.remainder(above, most - least.0 + 1);
        self.terms().add([remainder, least.1])
    }

    /// The remainder that is not negative.
    fn remainder(&mut self, a: Term, divisor: i64) -> Term {
        let quotient = self.floor_quotient(a, divisor);
        let multiple = self.terms().times(divisor, quotient);
        self.terms().minus(a, multiple)
    }

    fn bitwise(&mut self, at: Pos, op: WordOp, a: Term, b: Term) -> Lowered<Term> {
        let (number, mask) = match (self.literal(a), self.literal(b)) {
            (_, Some(mask @ 0..)) => (a, mask),
            (Some(mask @ 0..), _) => (b, mask),
            _ => {
                return trouble(
                    at,
                    "a bit operator is linear only with a literal that is not negative; keep a \
                     `Set` instead of a mask",
                );
            }
        };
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
        let terms = self.terms();
        let (common, both) = (terms.add(selected), terms.add([a, b]));
        let overlap = terms.times(if op == WordOp::Xor { 2 } else { 1 }, common);
        Ok(if op == WordOp::And { common } else { terms.minus(both, overlap) })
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
            return trouble(
                at,
                "a shift is linear only by a literal; write the cases with `match`, or keep a \
                 `Set` instead of a mask",
            );
        };
        let bits = word.range().map_or(0, |range| (range.end() - range.start()).count_ones());
        if !(0..bits.into()).contains(&distance) {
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
            Ok(exact)
        } else {
            Ok(self.wrapped(exact, ends(at, "`<<`", word)?))
        }
    }

    fn cast(&mut self, at: Pos, from: &Data, to: &Data, a: Term) -> Lowered<Term> {
        let widens = from
            .range()
            .zip(to.range())
            .is_some_and(|(from, to)| to.contains(from.start()) && to.contains(from.end()));
        if widens || self.is_literal_of(to, a) {
            return Ok(a);
        }
        match bounds(to) {
            [Some(least), Some(most)] => Ok(self.wrapped(a, (least, most))),
            _ => trouble(
                at,
                format!(
                    "a cast from `{from}` to `{to}` is unsupported; use one of the two types \
                     throughout"
                ),
            ),
        }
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

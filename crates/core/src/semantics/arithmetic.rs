//! Arithmetic that gets stuck where compiled code panics.
//!
//! Worked example: of `u8` the numbers are 0..=255, so 200 + 100 is [`Stuck::Overflow`] and 100 - 200 [`Stuck::Underflow`]; of `i32`
//! the second is -100.

use super::Stuck;
use crate::datum::{Datum, Sort};
use crate::ir::Op;

impl Sort {
    /// `a op b` between numbers of this sort, as compiled code with overflow checks has it.
    pub(crate) fn calculate(&self, op: Op, a: i128, b: i128) -> Result<Datum, Stuck> {
        let too_large = if op == Op::Sub { Stuck::Underflow } else { Stuck::Overflow };
        let result = match op {
            // The numbers have at most 64 bits: only of two of them the product may have more than 127.
            Op::Add => a + b,
            Op::Sub => a - b,
            Op::Mul => match a.checked_mul(b) {
                Some(product) => product,
                None => return Err(too_large),
            },
            Op::Div | Op::Rem if b == 0 => return Err(Stuck::DivisionByZero),
            Op::Div => a / b,
            // `MIN % -1` is 0, and stuck all the same: the processor divides.
            Op::Rem if self.number(a / b).is_none() => return Err(too_large),
            Op::Rem => a % b,
            _ => return Err(Stuck::Sort(format!("`{}` is not an arithmetic operator", op.symbol()))),
        };
        self.number(result).ok_or(too_large)
    }

    /// `a.saturating_sub(b)`.
    pub(crate) fn saturating_sub(&self, a: i128, b: i128) -> Option<Datum> {
        let range = self.range()?;
        self.number((a - b).clamp(*range.start(), *range.end()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Every operation on every pair of interesting numbers, beside what the standard library says.
    macro_rules! same_as_std {
        ($($word:ident, $sort:expr;)*) => {$(
            let sort: Sort = $sort;
            let values = [$word::MIN, $word::MIN + 1, $word::MAX / 2, $word::MAX - 1, $word::MAX, 0, 1, 2, 3, 7, (0 as $word).wrapping_sub(1)];
            for (a, b) in values.iter().flat_map(|a| values.iter().map(|b| (*a, *b))) {
                let table = [
                    (Op::Add, a.checked_add(b), Stuck::Overflow),
                    (Op::Sub, a.checked_sub(b), Stuck::Underflow),
                    (Op::Mul, a.checked_mul(b), Stuck::Overflow),
                    (Op::Div, a.checked_div(b), if b == 0 { Stuck::DivisionByZero } else { Stuck::Overflow }),
                    (Op::Rem, a.checked_rem(b), if b == 0 { Stuck::DivisionByZero } else { Stuck::Overflow }),
                ];
                for (op, wanted, stuck) in table {
                    let wanted = wanted.map(|k| crate::Value::to_datum(&k)).ok_or(stuck);
                    assert_eq!(sort.calculate(op, a as i128, b as i128), wanted, "{a} {} {b} of {sort}", op.symbol());
                }
                assert_eq!(sort.saturating_sub(a as i128, b as i128), Some(crate::Value::to_datum(&a.saturating_sub(b))));
            }
            assert_eq!((sort.number($word::MIN as i128 - 1), sort.number($word::MAX as i128 + 1)), (None, None), "{sort}");
        )*};
    }

    #[test]
    fn words_calculate_as_the_standard_library_does() {
        same_as_std! {
            u8, Sort::Word("u8");
            u16, Sort::Word("u16");
            u32, Sort::Word("u32");
            u64, Sort::Word("u64");
            usize, Sort::Nat;
            i32, Sort::Word("i32");
            i64, Sort::Word("i64");
        }
    }
}

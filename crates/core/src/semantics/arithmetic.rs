//! Arithmetic that gets stuck where compiled code panics.
//!
//! Worked example: of `u8` the numbers are 0..=255, so 200 + 100 is [`Stuck::Overflow`] and 100 -
//! 200 [`Stuck::Underflow`]; of `i32` the second is -100.

use super::Stuck;
use crate::datum::{Datum, Sort};
use crate::ir::Op;
use heardof_builtins::WordOp;

/// `a op b` between numbers of `sort`, as compiled code with overflow checks has it.
pub(crate) fn calculate(sort: &Sort, op: Op, a: i128, b: i128) -> Result<Datum, Stuck> {
    let too_large = if op == Op::Sub { Stuck::Underflow } else { Stuck::Overflow };
    let result = match op {
        // The numbers have at most 64 bits: only of two of them the product may have more
        // than 127.
        Op::Add => a + b,
        Op::Sub => a - b,
        Op::Mul => match a.checked_mul(b) {
            Some(product) => product,
            None => return Err(too_large),
        },
        Op::Div | Op::Rem if b == 0 => return Err(Stuck::DivisionByZero),
        Op::Div => a / b,
        // `MIN % -1` is 0, and stuck all the same: the processor divides.
        Op::Rem if sort.number(a / b).is_none() => return Err(too_large),
        Op::Rem => a % b,
        _ => {
            return Err(Stuck::Sort(format!("`{}` is not an arithmetic operator", op.symbol())));
        }
    };
    sort.number(result).ok_or(too_large)
}

/// `a.op(b)` for an `a` of `sort`. `result` is the sort of the number that it returns.
pub(crate) fn word_operation(
    sort: &Sort,
    op: WordOp,
    a: i128,
    b: i128,
    result: &Sort,
) -> Result<Datum, Stuck> {
    let range = result.range().zip(sort.range());
    let Some((range, own)) = range else {
        return Err(Stuck::Sort("not an integer type".into()));
    };
    let (least, most, own_size) = (*range.start(), *range.end(), own.end() - own.start() + 1);
    let checked =
        |k: Option<i128>| Ok(Datum::Option(k.and_then(|k| result.number(k)).map(Into::into)));
    // The number of values is a power of two, so the low bits of a wrapped `i128` are right.
    let wrapped = |k: i128| (k.wrapping_sub(least) & (most - least)) + least;
    let shift =
        || u32::try_from(b).ok().filter(|bits| *bits < own_size.ilog2()).ok_or(Stuck::Overflow);
    let k = match op {
        WordOp::And => a & b,
        WordOp::Or => a | b,
        WordOp::Xor => a ^ b,
        WordOp::Not => wrapped(!a),
        WordOp::ShiftLeft => wrapped(a << shift()?),
        WordOp::ShiftRight => a >> shift()?,
        WordOp::Cast => wrapped(a),
        WordOp::Pow => u32::try_from(b)
            .ok()
            .and_then(|exponent| a.checked_pow(exponent))
            .ok_or(Stuck::Overflow)?,
        WordOp::CountOnes => (a & (own_size - 1)).count_ones().into(),
        WordOp::CheckedAdd => return checked(a.checked_add(b)),
        WordOp::CheckedSub => return checked(a.checked_sub(b)),
        WordOp::CheckedMul => return checked(a.checked_mul(b)),
        WordOp::SaturatingAdd => (a + b).clamp(least, most),
        WordOp::SaturatingMul => a.saturating_mul(b).clamp(least, most),
        WordOp::WrappingAdd => wrapped(a + b),
        WordOp::WrappingSub => wrapped(a - b),
        WordOp::WrappingMul => wrapped(a.wrapping_mul(b)),
    };
    result.number(k).ok_or(Stuck::Overflow)
}

/// `a.saturating_sub(b)`.
pub(crate) fn saturating_sub(sort: &Sort, a: i128, b: i128) -> Option<Datum> {
    let range = sort.range()?;
    sort.number((a - b).clamp(*range.start(), *range.end()))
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
                    assert_eq!(calculate(&sort, op, a as i128, b as i128), wanted, "{a} {} {b} of {sort}", op.symbol());
                }
                let datum = |k: $word| Ok(crate::Value::to_datum(&k));
                let checked = |k: Option<$word>| Ok(crate::Value::to_datum(&k));
                let panicking = |k: Option<$word>| k.map_or(Err(Stuck::Overflow), datum);
                let small = u32::try_from(b).ok();
                let table = [
                    (WordOp::And, datum(a & b)),
                    (WordOp::Or, datum(a | b)),
                    (WordOp::Xor, datum(a ^ b)),
                    (WordOp::Not, datum(!a)),
                    (WordOp::ShiftLeft, panicking(small.and_then(|b| a.checked_shl(b)))),
                    (WordOp::ShiftRight, panicking(small.and_then(|b| a.checked_shr(b)))),
                    (WordOp::Pow, panicking(small.and_then(|b| a.checked_pow(b)))),
                    (WordOp::CheckedAdd, checked(a.checked_add(b))),
                    (WordOp::CheckedSub, checked(a.checked_sub(b))),
                    (WordOp::CheckedMul, checked(a.checked_mul(b))),
                    (WordOp::SaturatingAdd, datum(a.saturating_add(b))),
                    (WordOp::SaturatingMul, datum(a.saturating_mul(b))),
                    (WordOp::WrappingAdd, datum(a.wrapping_add(b))),
                    (WordOp::WrappingSub, datum(a.wrapping_sub(b))),
                    (WordOp::WrappingMul, datum(a.wrapping_mul(b))),
                ];
                for (op, wanted) in table {
                    assert_eq!(word_operation(&sort, op, a as i128, b as i128, &sort), wanted, "{op:?} of {a} and {b} of {sort}");
                }
                let to = |op, word| word_operation(&sort, op, a as i128, 0, &Sort::Word(word));
                assert_eq!(to(WordOp::CountOnes, "u32"), Ok(Datum::Nat(a.count_ones().into())));
                assert_eq!((to(WordOp::Cast, "u8"), to(WordOp::Cast, "i32")), (Ok(Datum::Nat((a as u8).into())), Ok(Datum::Int((a as i32).into()))));
                assert_eq!(saturating_sub(&sort, a as i128, b as i128), Some(crate::Value::to_datum(&a.saturating_sub(b))));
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

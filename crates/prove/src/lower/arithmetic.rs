//! Functions on the integers that linear arithmetic lacks, their laws, and the ranges of types.
//!
//! Each is total, and its laws hold for all integers: an axiom is also assumed where control does
//! not reach the operation, and there an operand may be outside of its type.
//!
//! Worked example: `r = a % b` has `0 ≤ r < b` if `0 ≤ a` and `0 < b`, and `r = a − b` if
//! `b ≤ a < 2·b`.

use crate::term::{Term, Terms};
use heardof_core::Sort as Data;
use heardof_core::ir::objects::Unknown;

/// Up to this quotient, factor or exponent, the laws determine the result.
const MAX_EXACT: i64 = 2;
/// A product is bounded by these multiples of one factor, if the other is at most that.
const FACTOR_BOUNDS: [i64; 3] = [15, 255, 65_535];
/// The laws give the powers of two for these exponents, and bound those between them.
const EXPONENTS: [u32; 9] = [2, 3, 4, 5, 6, 7, 10, 15, 31];
/// A magnitude that every type of 64 bits holds. Formulas have no number of 64 bits.
const FITS: i64 = 1 << 40;

/// A function of one or two integers.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Operation {
    Product,
    /// Of a natural number by a positive one.
    Quotient,
    /// Of a natural number by a positive one.
    Remainder,
    /// With a natural exponent.
    Power,
    /// In two's complement.
    BitAnd,
    /// Of a natural number.
    CountOnes,
    /// The nearest number of 64 bits.
    Saturate {
        signed: bool,
    },
    /// The congruent number of 64 bits.
    Wrap {
        signed: bool,
    },
    /// Of an object that may be any. It has no laws.
    Object(Unknown),
}

impl Operation {
    pub(super) fn name(self) -> &'static str {
        match self {
            Operation::Product => "product",
            Operation::Quotient => "ratio",
            Operation::Remainder => "remainder",
            Operation::Power => "power",
            Operation::BitAnd => "bit_and",
            Operation::CountOnes => "count_ones",
            Operation::Saturate { .. } => "saturated",
            Operation::Wrap { .. } => "wrapped",
            Operation::Object(unknown) => unknown.name(),
        }
    }

    /// The result, unless it is beyond `i64`. Outside of the domain it is 0.
    pub(crate) fn apply(self, operands: &[i64]) -> Option<i64> {
        let a = operands[0];
        let b = operands[operands.len() - 1];
        match self {
            Operation::Product => a.checked_mul(b),
            Operation::Quotient | Operation::Remainder if a < 0 || b <= 0 => Some(0),
            Operation::Quotient => Some(a / b),
            Operation::Remainder => Some(a % b),
            Operation::Power | Operation::CountOnes if b < 0 => Some(0),
            Operation::Power => a.checked_pow(b.try_into().ok()?),
            Operation::BitAnd => Some(a & b),
            Operation::CountOnes => Some(a.count_ones().into()),
            Operation::Saturate { signed } => Some(if signed { a } else { a.max(0) }),
            Operation::Wrap { signed } => (signed || a >= 0).then_some(a),
            Operation::Object(unknown) => Some(unknown.in_executions(a, b)),
        }
    }

    /// What is true of the result `r`.
    pub(super) fn laws(self, terms: &mut Terms, operands: &[Term], r: Term) -> Term {
        let a = operands[0];
        let b = operands[operands.len() - 1];
        let [minus_one, zero, one, two] = [-1, 0, 1, 2].map(|k| terms.int(k));
        let mut laws = Laws { terms, list: vec![], zero, one };

        match self {
            Operation::Product => {
                laws.product(a, b, r);
                laws.product(b, a, r);
                laws.add(&[&[a, minus_one], &[b, minus_one]], &[one, r]);
            }
            Operation::Object(_) => {}
            Operation::Quotient => laws.quotient(a, b, r),
            Operation::Remainder => laws.remainder(a, b, r),
            Operation::Power => laws.power(a, b, r),
            Operation::BitAnd => {
                let sum = laws.terms.add([a, b, one]);
                for (a, b) in [(a, b), (b, a)] {
                    laws.add(&[&[zero, a]], &[zero, r, a]);
                    laws.add(&[&[b, minus_one]], &[sum, r, a]);
                }
                laws.add(&[&[a, b, a]], &[a, r, a]);
            }
            Operation::CountOnes => {
                laws.add(&[&[zero, a]], &[zero, r, a]);
                laws.add(&[&[one, a]], &[one, r]);
                laws.add(&[&[one, a, two]], &[r, one]);
            }
            Operation::Saturate { signed } | Operation::Wrap { signed } => {
                let least = laws.terms.int(if signed { -FITS } else { 0 });
                let most = laws.terms.int(FITS);
                laws.add(&[&[least, a, most]], &[a, r, a]);
                laws.add(&[&[zero, a]], &[r, a]);
                if !signed {
                    laws.add(&[], &[zero, r]);
                }
                if matches!(self, Operation::Saturate { .. }) {
                    laws.add(&[&[most, a]], &[most, r]);
                    laws.add(&[&[a, least]], &[a, r, least]);
                }
            }
        }
        laws.terms.and(laws.list)
    }
}

/// The least and the largest number of a word, where they matter; a term has no number of 64 bits.
pub(super) fn bounds(word: &Data) -> [Option<i64>; 2] {
    let Some(range) = word.range() else { return [None, None] };
    let narrow = |end: &i128| {
        i64::try_from(*end).ok().filter(|end| end.unsigned_abs() <= u64::from(u32::MAX))
    };
    [narrow(range.start()), narrow(range.end())]
}

/// That a number is not beyond the ends that are given.
pub(super) fn within(terms: &mut Terms, value: Term, ends: [Option<i64>; 2]) -> Term {
    let [least, most] = ends.map(|end| end.map(|end| terms.int(end)));
    let above = least.map(|least| terms.le(least, value));
    let below = most.map(|most| terms.le(value, most));
    terms.and(above.into_iter().chain(below))
}

/// Implications between chains: `[x, y, z]` stands for `x ≤ y ≤ z`, so `[x, y, x]` is an equation.
struct Laws<'t> {
    terms: &'t mut Terms,
    list: Vec<Term>,
    zero: Term,
    one: Term,
}

impl Laws<'_> {
    fn add(&mut self, premises: &[&[Term]], conclusion: &[Term]) {
        let premises: Vec<Term> = premises.iter().map(|chain| self.ascends(chain)).collect();
        let premise = self.terms.and(premises);
        let conclusion = self.ascends(conclusion);
        self.list.push(self.terms.implies(premise, conclusion));
    }

    fn ascends(&mut self, chain: &[Term]) -> Term {
        let links: Vec<Term> = chain.windows(2).map(|w| self.terms.le(w[0], w[1])).collect();
        self.terms.and(links)
    }

    /// The number `k`, and `k·b`.
    fn multiple(&mut self, k: i64, b: Term) -> [Term; 2] {
        [self.terms.int(k), self.terms.times(k, b)]
    }

    /// The least and the largest number whose quotient by `b` is `k`.
    fn dividends(&mut self, k: i64, b: Term) -> [Term; 2] {
        let next = self.terms.times(k + 1, b);
        [self.terms.times(k, b), self.terms.minus(next, self.one)]
    }

    fn product(&mut self, a: Term, b: Term, r: Term) {
        for k in 0..=MAX_EXACT {
            let [k, multiple] = self.multiple(k, b);
            self.add(&[&[k, a, k]], &[multiple, r, multiple]);
        }

        let [k, multiple] = self.multiple(MAX_EXACT + 1, b);
        self.add(&[&[k, a], &[self.zero, b]], &[multiple, r]);
        for k in [-1].into_iter().chain(FACTOR_BOUNDS) {
            let [k, multiple] = self.multiple(k, b);
            self.add(&[&[a, k], &[self.zero, b]], &[r, multiple]);
        }
    }

    fn quotient(&mut self, a: Term, b: Term, r: Term) {
        let Laws { zero, one, .. } = *self;
        for k in 0..=MAX_EXACT {
            let [least, most] = self.dividends(k, b);
            let [next, multiple] = self.multiple(k + 1, r);
            let k = self.terms.int(k);
            self.add(&[&[one, b], &[least, a]], &[k, r]);
            self.add(&[&[zero, a, most]], &[r, k]);
            self.add(&[&[zero, a], &[next, b]], &[multiple, a]);
        }
        self.add(&[&[zero, a], &[one, b, one]], &[a, r]);
    }

    fn remainder(&mut self, a: Term, b: Term, r: Term) {
        let Laws { zero, one, .. } = *self;
        let largest = self.terms.minus(b, one);
        self.add(&[&[zero, a], &[one, b]], &[zero, r, largest]);

        for k in 0..=MAX_EXACT {
            let [least, most] = self.dividends(k, b);
            let rest = self.terms.minus(a, least);
            self.add(&[&[least, a, most]], &[rest, r, rest]);
        }
    }

    fn power(&mut self, a: Term, b: Term, r: Term) {
        let Laws { zero, one, .. } = *self;
        let two = self.terms.int(2);
        self.add(&[&[zero, b, zero]], &[one, r, one]);
        self.add(&[&[one, b, one]], &[a, r, a]);
        self.add(&[&[zero, a], &[one, b]], &[a, r]);
        self.add(&[&[zero, a, one], &[one, b]], &[r, a]);

        for exponent in EXPONENTS {
            let power = self.terms.int(1 << exponent);
            let exponent = self.terms.int(exponent.into());
            self.add(&[&[two, a], &[exponent, b]], &[power, r]);
            self.add(&[&[zero, a, two], &[zero, b, exponent]], &[r, power]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_laws_hold_of_the_results_and_exclude_others() {
        use Operation::*;
        let ends = [false, true].map(|signed| [Saturate { signed }, Wrap { signed }]);
        let unary = ends.into_iter().flatten().chain([CountOnes]).map(|unary| (unary, 1));
        let binary = [Product, Quotient, Remainder, Power, BitAnd].map(|binary| (binary, 2));
        let numbers = Vec::from_iter((-5..=17).chain([31, 32, 255, 256, -FITS - 1, FITS + 1]));
        let mut terms = Terms::new();

        for (operation, arity) in unary.chain(binary) {
            let mut allows = |operands: &[i64], result: i64| {
                let operands: Vec<Term> = operands.iter().map(|k| terms.int(*k)).collect();
                let result = terms.int(result);
                operation.laws(&mut terms, &operands, result) == terms.bool(true)
            };
            for pair in numbers.iter().flat_map(|a| numbers.iter().map(|b| [*a, *b])) {
                let operands = &pair[..arity];
                let result = operation.apply(operands);
                assert!(result.is_none_or(|r| allows(operands, r)), "{operation:?} {operands:?}");
            }
            assert!(!allows(&[2, 2][..arity], 3), "{operation:?}");
        }
    }
}

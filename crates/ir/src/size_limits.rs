//! The numbers that a service must refuse, because the proof of its algorithm assumes smaller ones.
//! They come from the [analysis](Growth) on which that proof rests.
//!
//! Example: if `Deposit { account, amount }` adds the amount to a balance, an amount of 2^22 is
//! refused. The account is only compared, so it may be any number.

use crate::growth::Growth;
use crate::inflow::Inflow;
use crate::objects::{self, Split};
use crate::typed::Typed;
use crate::typed::flow::Taint;
use heardof_model::value::Value;
use heardof_model::{Datum, Sort};
use std::fmt;

/// The limits of one algorithm.
#[derive(Default)]
pub struct SizeLimits(Vec<Limit>);

/// A number that is beyond its limit.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct TooLarge {
    inflow: Inflow,
    number: i128,
    /// The magnitude must be below 2 to this power.
    bits: u32,
}

/// Limits every value of the sort `part` within an inflow of the sort `whole`.
struct Limit {
    inflow: Inflow,
    whole: Sort,
    part: Sort,
    bits: Taint<u32>,
}

impl SizeLimits {
    /// Analyses the algorithm as it is proved: one that is generic in an object without the object,
    /// and the object alone.
    pub fn of(typed: &Typed) -> SizeLimits {
        let mut limits = SizeLimits::default();
        let sorts = Inflow::ALL.map(|inflow| (inflow, inflow.sort(&typed.source)));
        let is_number = |sort: &Sort| matches!(sort, Sort::Nat | Sort::Word(_) | Sort::Phase);
        if !sorts.iter().any(|(_, sort)| sort.any(&is_number)) {
            return limits;
        }

        let own = match objects::split(&typed.source) {
            None => Growth::of(typed).assumed_bits(),
            Some(Split { general, object }) => {
                let [own, alone] = [&general, &object].map(|half| {
                    let typed = Typed::new(half).expect("`split` has checked its types");
                    Growth::of(&typed).assumed_bits()
                });
                // The requests of the object are the operations, wherever they enter.
                for (inflow, whole) in sorts {
                    limits.add(inflow, whole, &object.request, &alone[Inflow::Request as usize]);
                }
                own
            }
        };
        for ((inflow, whole), bits) in sorts.into_iter().zip(&own) {
            limits.add(inflow, whole, whole, bits);
        }
        limits
    }

    /// Succeeds if the algorithm may be given this value.
    ///
    /// # Errors
    /// One of the numbers that are beyond their limits.
    pub fn check(&self, inflow: Inflow, value: &Datum) -> Result<(), TooLarge> {
        let mut found = None;
        for Limit { whole, part, bits, .. } in self.0.iter().filter(|it| it.inflow == inflow) {
            value.occurrences(whole, part, &mut |part| found = found.or(excess(part, bits)));
        }
        found.map_or(Ok(()), |(number, bits)| Err(TooLarge { inflow, number, bits }))
    }

    /// The same for a typed value, which is converted only if it has a limit.
    ///
    /// # Errors
    /// As for [`check`](SizeLimits::check).
    pub fn check_value<V: Value>(&self, inflow: Inflow, value: &V) -> Result<(), TooLarge> {
        let is_limited = self.0.iter().any(|limit| limit.inflow == inflow);
        if is_limited { self.check(inflow, &value.to_datum()) } else { Ok(()) }
    }

    /// Every number below 2 to this power is allowed. `None` if every value is.
    pub fn least_bits(&self) -> Option<u32> {
        fn least(bits: &Taint<u32>) -> Option<u32> {
            bits.whole
                .first()
                .copied()
                .into_iter()
                .chain(bits.parts.values().filter_map(least))
                .min()
        }
        self.0.iter().filter_map(|limit| least(&limit.bits)).min()
    }

    fn add(&mut self, inflow: Inflow, whole: &Sort, part: &Sort, bits: &Taint<u32>) {
        if !bits.is_empty() && whole.any(&|sort| sort == part) {
            let (whole, part, bits) = (whole.clone(), part.clone(), bits.clone());
            self.0.push(Limit { inflow, whole, part, bits });
        }
    }
}

/// A number in `value` that is beyond its limit, and that limit. The parts of `bits` are those of
/// [`Taint::of_sort`].
fn excess(value: &Datum, bits: &Taint<u32>) -> Option<(i128, u32)> {
    let of_number = |number: i128| {
        let bits = *bits.whole.first()?;
        (number.unsigned_abs() >> bits > 0).then_some((number, bits))
    };
    let of_part = |index: usize, part: &Datum| excess(part, bits.parts.get(&index)?);

    match value {
        Datum::Unit | Datum::Bool(_) | Datum::Text(_) | Datum::Pid(_) => None,
        Datum::Nat(number) => of_number((*number).into()),
        Datum::Int(number) => of_number((*number).into()),
        Datum::Phase(phase) => of_number(phase.number() as i128),
        Datum::Option(content) => excess(content.as_deref()?, bits),
        Datum::Set(elements) => elements.iter().find_map(|element| excess(element, bits)),
        Datum::Map(entries) => {
            entries.iter().find_map(|(key, value)| of_part(0, key).or(of_part(1, value)))
        }
        Datum::Struct(..) if let Some(elements) = value.as_sequence() => {
            elements.iter().find_map(|element| excess(element, bits))
        }
        Datum::Tuple(parts) | Datum::Struct(_, _, parts) => {
            parts.iter().enumerate().find_map(|(index, part)| of_part(index, part))
        }
        Datum::Variant(variant, _, _, fields) => {
            let bits = bits.parts.get(&(*variant as usize))?;
            bits.parts.iter().find_map(|(index, bits)| excess(fields.get(*index)?, bits))
        }
    }
}

impl fmt::Display for TooLarge {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let TooLarge { inflow, number, bits } = self;
        let bound = if *number < 0 { "above -" } else { "below " };
        write!(
            f,
            "expected a number {bound}2^{bits} in the {}, found {number}, which could make the \
             algorithm overflow",
            inflow.name()
        )
    }
}

impl std::error::Error for TooLarge {}

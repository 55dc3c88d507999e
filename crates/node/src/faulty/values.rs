//! Changes to untyped values that keep their sort.
//!
//! Example: `inflated` turns `(p1, {7})` into `(p1, {0, 1, .., 7599})`.

use super::dice::Dice;
use heardof_core::{Datum, MAX_PROCESSES, Phase, Pid, Sort};
use std::sync::Arc;

/// Returns a replacement for a part of a value, or `None` to look at the parts of that part.
pub(super) type Replace<'a> = &'a mut dyn FnMut(&Datum, &Sort) -> Option<Datum>;

/// `value` with some parts replaced, outermost first.
pub(super) fn replaced(value: &Datum, sort: &Sort, replace: Replace<'_>) -> Datum {
    if let Some(other) = replace(value, sort) {
        return other;
    }
    if let (Some(elements), Some(element)) = (value.as_sequence(), sort.as_sequence()) {
        return Datum::sequence(
            elements.iter().map(|value| replaced(value, element, replace)).collect(),
        );
    }
    let mut fields = |values: &[Datum], sorts: &[(&'static str, Sort)]| {
        Arc::new(
            values
                .iter()
                .zip(sorts)
                .map(|(value, (_, sort))| replaced(value, sort, replace))
                .collect::<Vec<_>>(),
        )
    };
    match (value, sort) {
        (Datum::Struct(name, names, values), Sort::Struct(_, sorts)) => {
            Datum::Struct(name, names, fields(values, sorts))
        }
        (Datum::Variant(k, name, names, values), Sort::Enum(_, variants)) => {
            Datum::Variant(*k, name, names, fields(values, &variants[*k as usize].1))
        }
        (Datum::Tuple(values), Sort::Tuple(sorts)) => Datum::tuple(
            values.iter().zip(sorts).map(|(value, sort)| replaced(value, sort, replace)).collect(),
        ),
        (Datum::Option(Some(value)), Sort::Option(sort)) => {
            Datum::some(replaced(value, sort, replace))
        }
        (Datum::Set(values), Sort::Set(sort)) => {
            Datum::set(values.iter().map(|value| replaced(value, sort, replace)))
        }
        (Datum::Map(entries), Sort::Map(key, sort)) => Datum::map(
            entries
                .iter()
                .map(|(k, value)| (replaced(k, key, replace), replaced(value, sort, replace)))
                .collect(),
        ),
        _ => value.clone(),
    }
}

/// The number, truth value or string that stands for `index`, if the sort is one of these.
pub(super) fn scalar(sort: &Sort, index: u64) -> Option<Datum> {
    match sort {
        Sort::Bool => Some(Datum::Bool(index % 2 == 1)),
        Sort::Text => Some(Datum::Text(format!("value-{index}").into())),
        _ => sort.number(i128::from(index) % (sort.range()?.end() + 1)),
    }
}

/// A number at an end of its range, a far phase, or an id outside a cluster of `n`, if the sort is
/// one of these.
pub(super) fn extreme(sort: &Sort, n: usize, dice: &mut Dice) -> Option<Datum> {
    match sort {
        Sort::Pid => Some(Datum::Pid(Pid::new(
            dice.pick(&[n, n + 196, MAX_PROCESSES]).min(MAX_PROCESSES - 1),
        ))),
        Sort::Phase => {
            Some(Datum::Phase(Phase::new(dice.pick(&[usize::MAX, usize::MAX / 2, 1 << 16]))))
        }
        _ => {
            let (least, most) = sort.range()?.into_inner();
            sort.number(dice.pick(&[most, most, most - 1, most / 2 + 1, least]))
        }
    }
}

/// `value` with `count` elements in each outermost collection and string, as far as there are so
/// many different ones.
pub(super) fn inflated(value: &Datum, sort: &Sort, count: u64, n: usize, dice: Dice) -> Datum {
    let elements = |sort: &Sort| -> Vec<Datum> {
        let mut dice = dice;
        let Some(first) = sort.draw(n, &mut |bound| dice.below(bound)) else { return vec![] };
        (0..count).map(|index| replaced(&first, sort, &mut |_, sort| scalar(sort, index))).collect()
    };
    replaced(value, sort, &mut |_, sort| match (sort, sort.as_sequence()) {
        (_, Some(element)) => {
            sort.array_len().is_none().then(|| Datum::sequence(elements(element)))
        }
        (Sort::Text, _) => Some(Datum::Text("x".repeat(count as usize).into())),
        (Sort::Set(element), _) => Some(Datum::set(elements(element))),
        (Sort::Map(key, value), _) => {
            Some(Datum::map(elements(key).into_iter().zip(elements(value)).collect()))
        }
        _ => None,
    })
}

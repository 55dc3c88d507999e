//! The messages of a small system, as the lists of numbers that the formulas have for them.
//!
//! Most lists are no message, because the parts of the other variants are 0. So a quantifier over
//! sent messages takes these lists, and not all combinations of its variables.
//!
//! Example: `enum Call { Get, Put(bool) }` has `[0, 0]`, `[1, 0]` and `[1, 1]`.

use super::ranges::Range;
use heardof_core::Sort;

/// The most messages of one round.
const MAX_MESSAGES: usize = 2000;

/// Each message is a list of numbers.
type Messages = Vec<Vec<i64>>;

/// All messages of a sort, in ascending order. `ranges` has the values of each part. `None` if they
/// are too many, or have collections.
pub(super) fn messages(sort: &Sort, ranges: &mut dyn Iterator<Item = Range>) -> Option<Messages> {
    let from = |least, range: Range| range.filter(|it| *it >= least).map(|it| vec![it]).collect();
    match sort {
        Sort::Unit => product(&[], ranges),
        Sort::Bool => choice(&[vec![], vec![]], ranges),
        Sort::Nat | Sort::Phase => Some(from(0, ranges.next()?)),
        Sort::Pid | Sort::Word(_) | Sort::Text => Some(from(-1, ranges.next()?)),
        Sort::Option(content) if matches!(**content, Sort::Nat | Sort::Phase) => {
            Some(from(-1, ranges.next()?))
        }
        Sort::Option(content) => choice(&[vec![], vec![content]], ranges),
        Sort::Tuple(parts) => product(&Vec::from_iter(parts), ranges),
        Sort::Struct(_, fields) => product(&sorts(fields), ranges),
        Sort::Enum(_, variants) => {
            choice(&Vec::from_iter(variants.iter().map(|(_, fields)| sorts(fields))), ranges)
        }
        Sort::Set(_) | Sort::Map(..) => None,
    }
}

fn sorts<'a>(fields: &'a [(&str, Sort)]) -> Vec<&'a Sort> {
    fields.iter().map(|(_, sort)| sort).collect()
}

fn product(parts: &[&Sort], ranges: &mut dyn Iterator<Item = Range>) -> Option<Messages> {
    let mut all = vec![vec![]];
    for part in parts {
        let ends = messages(part, ranges).filter(|ends| all.len() * ends.len() <= MAX_MESSAGES)?;
        let longer = all.iter().flat_map(|start| ends.iter().map(|end| [&start[..], end].concat()));
        all = longer.collect();
    }
    Some(all)
}

fn choice(variants: &[Vec<&Sort>], ranges: &mut dyn Iterator<Item = Range>) -> Option<Messages> {
    ranges.next()?;

    let mut all = vec![];
    let mut width = 1;
    for (tag, fields) in (0..).zip(variants) {
        let mut start = vec![0; width];
        start[0] = tag;
        let own = product(fields, ranges)?;
        width += own.first()?.len();
        all.extend(own.iter().map(|parts| [&start[..], parts].concat()));
    }

    all.iter_mut().for_each(|message| message.resize(width, 0));
    (all.len() <= MAX_MESSAGES).then_some(all)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parts_of_other_variants_are_zero() {
        let variants =
            vec![("A", vec![("0", Sort::Nat)]), ("B", vec![]), ("C", vec![("0", Sort::Bool)])];
        let all = messages(&Sort::Enum("E", variants), &mut std::iter::repeat(-1..=1)).unwrap();
        assert_eq!(all, [[0, 0, 0], [0, 1, 0], [1, 0, 0], [2, 0, 0], [2, 0, 1]]);

        let large = Sort::Tuple(vec![Sort::Nat; 4]);
        assert_eq!(messages(&large, &mut std::iter::repeat(0..=9)), None);
    }
}

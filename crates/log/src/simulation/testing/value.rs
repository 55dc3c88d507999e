//! Answers and states of any type, and how two of them differ.

use std::any::Any;
use std::collections::BTreeMap;
use std::fmt::Debug;

/// Values are shown whole up to this many characters, and otherwise by so many lines.
const MAX_WIDTH: usize = 200;
const MAX_LINES: usize = 6;

pub(super) trait Value: Any + Debug {
    fn equals(&self, other: &dyn Value) -> bool;
}

impl<T: PartialEq + Debug + 'static> Value for T {
    fn equals(&self, other: &dyn Value) -> bool {
        (other as &dyn Any).downcast_ref() == Some(self)
    }
}

/// How two values differ, in one line for each; `None` if they are equal.
pub(super) fn difference(values: [&dyn Value; 2]) -> Option<[String; 2]> {
    if values[0].equals(values[1]) {
        return None;
    }
    let texts = values.map(|value| format!("{value:#?}"));
    let unmatched = [unmatched_lines(&texts[0], &texts[1]), unmatched_lines(&texts[1], &texts[0])];
    let has_same_lines = unmatched.iter().all(Vec::is_empty);
    // A value with a NaN is not equal to itself.
    if has_same_lines && values.iter().all(|value| !value.equals(*value)) {
        return None;
    }
    let short = values.map(|value| format!("{value:?}"));
    Some(if short.iter().all(|text| text.len() <= MAX_WIDTH) {
        short
    } else if has_same_lines {
        let common = texts[0].lines().zip(texts[1].lines()).take_while(|(one, other)| one == other).count();
        texts.each_ref().map(|text| format!("the same elements, in the order {}", excerpt(text.lines().skip(common))))
    } else {
        unmatched.map(|lines| excerpt(lines.into_iter()))
    })
}

/// The lines of a text that the other one lacks. Equal hash maps print their lines in different orders.
fn unmatched_lines<'a>(text: &'a str, other: &str) -> Vec<&'a str> {
    let mut counts = BTreeMap::<&str, i64>::new();
    other.lines().for_each(|line| *counts.entry(line).or_default() += 1);
    let is_unmatched = |line: &&str| {
        counts.get_mut(*line).is_none_or(|count| {
            *count -= 1;
            *count < 0
        })
    };
    text.lines().filter(is_unmatched).collect()
}

fn excerpt<'a>(lines: impl Iterator<Item = &'a str>) -> String {
    let shown: String = lines.take(MAX_LINES).flat_map(|line| line.trim().chars().chain([' '])).take(MAX_WIDTH).collect();
    format!(".. {shown}..")
}

#[cfg(test)]
mod tests {
    use super::difference;

    #[test]
    fn long_values_are_shown_where_they_differ() {
        let long: Vec<u32> = (0..100).collect();
        let (mut changed, mut swapped) = (long.clone(), long.clone());
        changed[50] = 777;
        swapped.swap(98, 99);
        assert_eq!(difference([&long, &long.clone()]), None);
        assert_eq!(difference([&f64::NAN, &f64::NAN]), None);
        assert_eq!(difference([&(f64::NAN, 1), &(f64::NAN, 2)]).expect("they differ"), ["(NaN, 1)", "(NaN, 2)"]);
        assert_eq!(difference([&long, &changed]).expect("they differ"), [".. 50, ..", ".. 777, .."]);
        assert_eq!(difference([&long, &swapped]).expect("they differ")[1], "the same elements, in the order .. 99, 98, ] ..");
    }
}

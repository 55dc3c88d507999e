//! Answers and states of any type, and how two of them differ.

use std::any::Any;
use std::fmt::Debug;
use std::str::Lines;

/// Values are shown whole up to this many characters, and otherwise by so many lines.
const MAX_WIDTH: usize = 200;
const MAX_LINES: usize = 8;
/// How many of those come before the first difference.
const CONTEXT_LINES: usize = 3;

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
    let lines = values.map(|value| sorted_lines(&mut format!("{value:#?}").lines()).concat());
    // A value with a NaN is not equal to itself.
    if lines[0] == lines[1] && values.iter().all(|value| !value.equals(*value)) {
        return None;
    }
    let short = values.map(|value| format!("{value:?}"));
    if short.iter().all(|text| text.len() <= MAX_WIDTH) {
        return Some(short);
    }
    let common = lines[0].iter().zip(&lines[1]).take_while(|(one, other)| one == other).count();
    Some(lines.map(|lines| {
        let excerpt = lines
            .iter()
            .skip(common.saturating_sub(CONTEXT_LINES))
            .take(MAX_LINES)
            .flat_map(|line| line.chars().chain([' ']));
        format!(".. {}..", excerpt.take(MAX_WIDTH).collect::<String>())
    }))
}

/// The lines of each element up to the end of a block of `{:#?}`, and then that end. Equal hash
/// maps print their elements in different orders, so those between braces are sorted.
fn sorted_lines(lines: &mut Lines<'_>) -> Vec<Vec<String>> {
    let mut elements = vec![];
    while let Some(line) = lines.next().map(str::trim) {
        let mut element = vec![line.to_string()];
        if line.starts_with(['}', ']', ')']) {
            elements.push(element);
            break;
        }
        // The end of a key may open the block of its value.
        while let Some(opening) =
            element.last().and_then(|line| line.chars().last()).filter(|last| "{[(".contains(*last))
        {
            let mut inner = sorted_lines(lines);
            let Some(end) = inner.pop() else { break };
            if opening == '{' {
                inner.sort();
            }
            element.extend(inner.into_iter().flatten().chain(end));
        }
        elements.push(element);
    }
    elements
}

#[cfg(test)]
mod tests {
    use super::{difference, sorted_lines};

    #[test]
    fn long_values_are_shown_where_they_differ() {
        let long: Vec<u32> = (0..100).collect();
        let mut swapped = long.clone();
        swapped.swap(98, 99);
        assert_eq!(difference([&long, &long.clone()]), None);
        assert_eq!(difference([&f64::NAN, &f64::NAN]), None);
        assert!(difference([&[f64::NAN, 1.0], &[1.0, f64::NAN]]).is_some());
        assert_eq!(
            difference([&long, &swapped]).expect("they differ"),
            [".. 95, 96, 97, 98, 99, ] ..", ".. 95, 96, 97, 99, 98, ] .."]
        );
    }

    #[test]
    fn only_elements_between_braces_are_sorted() {
        let sorted =
            |text: &str| sorted_lines(&mut text.replace('|', "\n").lines()).concat().concat();
        assert_eq!(
            sorted("{|(|2,|): [|4,|3,|],|(|1,|): {|6,|5,|},|}"),
            "{(1,): {5,6,},(2,): [4,3,],}"
        );
    }
}

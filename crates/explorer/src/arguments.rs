//! Parsers for the bounds of a check, on the command line and in the playground.
//!
//! Example: `1..5` are the sizes from 1 to 5. An error states what was expected.

use heardof_core::ir::{Algorithm, schedule};
use heardof_core::{Datum, Sort};
use std::ops::RangeInclusive;

/// `4`, `1..5`, `1..=5`: both ends included.
pub fn range(text: &str) -> Result<RangeInclusive<usize>, String> {
    let expected =
        || "expected a number such as 4, or a range such as 1..5 (both ends included)".to_string();
    let number = |text: &str| text.parse::<usize>().map_err(|_| expected());
    let (low, high) = match text.split_once("..") {
        Some((low, high)) => (number(low)?, number(high.strip_prefix('=').unwrap_or(high))?),
        None => (number(text)?, number(text)?),
    };
    match (low, high) {
        (0, _) => Err("expected sizes from 1 on: a system has at least one process".into()),
        (low, high) if low > high => {
            Err(format!("expected the smaller number first: {high}..{low}"))
        }
        (low, high) => Ok(low..=high),
    }
}

/// A number of at least 1.
pub fn count(text: &str) -> Result<usize, String> {
    text.parse()
        .ok()
        .filter(|count| *count > 0)
        .ok_or_else(|| "expected a number of at least 1".into())
}

/// A bound on the late messages of a run.
pub fn late_messages(text: &str) -> Result<u8, String> {
    text.parse().map_err(|_| format!("expected a number from 0 to {}", u8::MAX))
}

/// `k=v` read as a value of the parameter's sort.
pub fn parameters(a: &Algorithm, given: &[String]) -> Result<Vec<(String, Datum)>, String> {
    let fields = match schedule::given_sort(a) {
        Sort::Struct(_, fields) => fields.as_slice(),
        _ => &[],
    };
    let one = |text: &String| {
        let (name, value) =
            text.split_once('=').ok_or_else(|| format!("--param {text}: expected NAME=VALUE"))?;
        let Some((_, sort)) = fields.iter().find(|(n, _)| *n == name) else {
            let known: Vec<String> = fields.iter().map(|(n, s)| format!("{n}: {s}")).collect();
            let known = if known.is_empty() {
                "it has none".into()
            } else {
                format!("it has {}", known.join(", "))
            };
            return Err(format!("--param {text}: {} has no parameter `{name}`; {known}", a.name));
        };
        let value = Datum::parse(value, sort)
            .map_err(|e| format!("--param {text}: expected a {sort}: {e}"))?;
        Ok((name.to_string(), value))
    };
    given.iter().map(one).collect()
}

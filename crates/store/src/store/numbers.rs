//! Numbers as clients write and read them.

use super::{Bytes, NOT_A_NUMBER, NOT_DECIMAL};
use std::io::Write;

pub(super) fn integer(bytes: &[u8]) -> Result<i64, &'static str> {
    // As it would be written: no plus, and no zeros before it.
    let is_plain = match bytes.strip_prefix(b"-").unwrap_or(bytes) {
        [b'0'] => bytes.len() == 1,
        digits => digits.first().is_some_and(|first| (b'1'..=b'9').contains(first)),
    };
    std::str::from_utf8(bytes)
        .ok()
        .filter(|_| is_plain)
        .and_then(|text| text.parse().ok())
        .ok_or(NOT_A_NUMBER)
}

/// How many of something.
pub(super) fn count(bytes: &[u8]) -> Result<usize, &'static str> {
    usize::try_from(integer(bytes)?).map_err(|_| "-ERR value is out of range, must be positive\r\n")
}

pub(super) fn sum(one: i64, other: i64) -> Result<i64, &'static str> {
    one.checked_add(other).ok_or("-ERR increment or decrement would overflow\r\n")
}

/// A number that may be infinite.
pub(super) fn float(bytes: &[u8]) -> Result<f64, &'static str> {
    std::str::from_utf8(bytes)
        .ok()
        .and_then(|text| text.parse().ok())
        .filter(|number: &f64| !number.is_nan())
        .ok_or(NOT_DECIMAL)
}

/// Places behind the point that a sum of decimal numbers has at most.
const PLACES: u32 = 17;

/// A decimal number in units of 10^-17, if it is short enough for that to be exact.
fn exact(bytes: &[u8]) -> Option<i128> {
    let (is_negative, digits) = match bytes {
        [b'-', digits @ ..] => (true, digits),
        [b'+', digits @ ..] => (false, digits),
        digits => (false, digits),
    };
    let point = digits.iter().position(|byte| *byte == b'.').unwrap_or(digits.len());
    let (whole, part) = (&digits[..point], digits.get(point + 1..).unwrap_or_default());
    if whole.len() > 20 || part.len() > PLACES as usize || whole.len() + part.len() == 0 {
        return None;
    }
    let mut number = 0_i128;
    for digit in whole.iter().chain(part) {
        number = number * 10 + i128::from(digit.checked_sub(b'0').filter(|digit| *digit < 10)?);
    }
    number *= 10_i128.pow(PLACES - part.len() as u32);
    Some(if is_negative { -number } else { number })
}

/// The sum of two decimal numbers, as written: exact, if both have at most 17 places behind the
/// point and 20 before it.
pub(super) fn decimal_sum(one: &[u8], other: &[u8]) -> Result<Bytes, &'static str> {
    let both = (float(one)?, float(other)?);
    let sum = both.0 + both.1;
    if !sum.is_finite() {
        return Err("-ERR increment would produce NaN or Infinity\r\n");
    }
    let text = match (exact(one), exact(other)) {
        (Some(one), Some(other)) => {
            let (sum, unit) = (one + other, 10_i128.pow(PLACES));
            let sign = if sum < 0 { "-" } else { "" };
            format!("{sign}{}.{:017}", sum.abs() / unit, sum.abs() % unit)
        }
        _ => format!("{sum:.17}"),
    };
    let text = text.trim_end_matches('0').trim_end_matches('.');
    Ok(if text == "-0" { "0" } else { text }.into())
}

/// The same as logs of release 0.1.0 have it: as the sum of two floating-point numbers.
pub(super) fn old_sum(one: &[u8], other: &[u8]) -> Result<Bytes, &'static str> {
    let finite = |bytes: &[u8]| {
        float(bytes)
            .and_then(|number| if number.is_finite() { Ok(number) } else { Err(NOT_DECIMAL) })
    };
    let sum = finite(one)? + finite(other)?;
    if sum.is_finite() {
        Ok(sum.to_string().into_bytes())
    } else {
        Err("-ERR increment would produce NaN or Infinity\r\n")
    }
}

/// Appends the shortest text that is read as this number again, with an exponent where there would
/// be more than 17 digits before the point, or four zeros behind it.
pub(super) fn put_score(out: &mut Vec<u8>, score: f64) {
    let exponent = if score == 0.0 { 0.0 } else { score.abs().log10().floor() };
    let done = if score.is_infinite() {
        write!(out, "{}", if score > 0.0 { "inf" } else { "-inf" })
    } else if (-4.0..17.0).contains(&exponent) {
        write!(out, "{score}")
    } else {
        let text = format!("{score:e}");
        let (digits, exponent) = text.split_once('e').unwrap_or((&text, "0"));
        let (sign, exponent) =
            exponent.strip_prefix('-').map_or(('+', exponent), |exponent| ('-', exponent));
        write!(out, "{digits}e{sign}{exponent:0>2}")
    };
    done.expect("a vector takes everything");
}

/// Whether a word is this option.
pub(super) fn is(word: &[u8], option: &str) -> bool {
    word.eq_ignore_ascii_case(option.as_bytes())
}

/// A place in a list as Redis counts: from the end if it is negative.
fn place(at: i64, length: usize) -> usize {
    let at = if at < 0 { at.saturating_add(length as i64) } else { at };
    at.clamp(0, length as i64) as usize
}

/// From the first to the last element of a range, both included.
pub(super) fn range(from: i64, to: i64, length: usize) -> std::ops::Range<usize> {
    let end = place(to, length).saturating_add(usize::from(to >= -(length as i64))).min(length);
    place(from, length).min(end)..end
}

//! The date functions for their usual arguments, such as `date('2020-01-31 10:00:00', '+1 day')`.
//! Asking a second connection for each row of a scan takes about ten times as long as SQLite's own
//! function.

use super::binding::Value;
use std::time::Duration;

const SECONDS_PER_DAY: i64 = 86_400;
/// The Julian day of 1970-01-01 00:00:00, in seconds.
const UNIX_EPOCH: i64 = 210_866_760_000;
/// Releases of SQLite differ in the first centuries.
const MIN_YEAR: i64 = 1000;
const MAX_YEAR: i64 = 9999;
/// A modifier with more digits is left to SQLite, so nothing overflows.
const MAX_AMOUNT: i64 = 1_000_000;

/// A valid time in UTC.
#[derive(Clone, Copy)]
struct Time {
    year: i64,
    month: i64,
    day: i64,
    second_of_day: i64,
    millisecond: i64,
}

/// `None` if SQLite has to compute the result.
pub(super) fn evaluate(function: &str, arguments: &[Value]) -> Option<Value> {
    let (format, arguments): (&[u8], _) = match (function, arguments) {
        ("date", _) => (b"%Y-%m-%d", arguments),
        ("time", _) => (b"%H:%M:%S", arguments),
        ("datetime", _) => (b"%Y-%m-%d %H:%M:%S", arguments),
        ("strftime", [Value::Text(format), rest @ ..]) if !format.is_empty() => (format, rest),
        ("unixepoch", _) => return Some(Value::Integer(Time::of(arguments)?.unix())),
        ("julianday", _) => {
            let time = Time::of(arguments)?;
            let milliseconds = (time.unix() + UNIX_EPOCH) * 1000 + time.millisecond;
            return Some(Value::Real(milliseconds as f64 / 86_400_000.0));
        }
        _ => return None,
    };
    Time::of(arguments)?.format(format).map(Value::Text)
}

/// A time since 1970 as a time value with milliseconds.
pub(super) fn timestamp(time: Duration) -> Value {
    let seconds = Time::from_unix(time.as_secs().cast_signed());
    let mut text = seconds.format(b"%Y-%m-%d %H:%M:%S").expect("it knows these substitutions");
    text.extend_from_slice(format!(".{:03}", time.subsec_millis()).as_bytes());
    Value::Text(text)
}

impl Time {
    fn of(arguments: &[Value]) -> Option<Time> {
        let (mut time, mut modifiers) = match arguments {
            [Value::Text(text), rest @ ..] => (Time::parse(text)?, rest),
            [Value::Integer(seconds), Value::Text(unit), rest @ ..] if unit == b"unixepoch" => {
                (Time::from_unix(*seconds), rest)
            }
            _ => return None,
        };

        while let MIN_YEAR..=MAX_YEAR = time.year {
            let [Value::Text(modifier), rest @ ..] = modifiers else {
                return modifiers.is_empty().then_some(time);
            };
            time = time.modify(modifier)?;
            modifiers = rest;
        }
        None
    }

    fn parse(text: &[u8]) -> Option<Time> {
        let [y0, y1, y2, y3, b'-', m0, m1, b'-', d0, d1, ref clock @ ..] = *text else {
            return None;
        };
        let (second_of_day, fraction) = match *clock {
            [] => (0, clock),
            [b' ' | b'T', h0, h1, b':', m0, m1, b':', s0, s1, ref rest @ ..] => {
                (pair(h0, h1, 23)? * 3600 + pair(m0, m1, 59)? * 60 + pair(s0, s1, 59)?, rest)
            }
            _ => return None,
        };
        let millisecond = match *fraction {
            [] | [b'Z'] => 0,
            [b'.', f0, f1, f2] | [b'.', f0, f1, f2, b'Z'] => {
                pair(b'0', f0, 9)? * 100 + pair(f1, f2, 99)?
            }
            _ => return None,
        };

        let year = pair(y0, y1, 99)? * 100 + pair(y2, y3, 99)?;
        let month = pair(m0, m1, 12)?;
        let day = pair(d0, d1, 31)?;
        let time = Time { year, month, day, second_of_day, millisecond };
        let is_valid = month > 0 && day > 0 && (day <= 28 || time.plus(0).day == day);
        is_valid.then_some(time)
    }

    fn modify(self, modifier: &[u8]) -> Option<Time> {
        let midnight = Time { second_of_day: 0, millisecond: 0, ..self };
        let (sign, mut rest) = match modifier {
            [b'-', rest @ ..] => (-1, rest),
            [b'+', rest @ ..] | rest @ [b'0'..=b'9', ..] => (1, rest),
            b"start of day" => return Some(midnight),
            b"start of month" => return Some(Time { day: 1, ..midnight }),
            b"start of year" => return Some(Time { month: 1, day: 1, ..midnight }),
            _ => return None,
        };

        let [b'0'..=b'9', ..] = rest else { return None };
        let mut amount: i64 = 0;
        while let [digit @ b'0'..=b'9', tail @ ..] = rest
            && amount.abs() < MAX_AMOUNT
        {
            amount = amount * 10 + sign * i64::from(digit - b'0');
            rest = tail;
        }

        let months = match rest {
            b" second" | b" seconds" => return Some(self.plus(amount)),
            b" minute" | b" minutes" => return Some(self.plus(amount * 60)),
            b" hour" | b" hours" => return Some(self.plus(amount * 3600)),
            b" day" | b" days" => return Some(self.plus(amount * SECONDS_PER_DAY)),
            b" month" | b" months" => self.month - 1 + amount,
            b" year" | b" years" => self.month - 1 + amount * 12,
            _ => return None,
        };
        // A day that the month lacks runs over into the next one.
        let year = self.year + months.div_euclid(12);
        Some(Time { year, month: months.rem_euclid(12) + 1, ..self }.plus(0))
    }

    fn plus(self, seconds: i64) -> Time {
        Time { millisecond: self.millisecond, ..Time::from_unix(self.unix() + seconds) }
    }

    /// Source: <https://howardhinnant.github.io/date_algorithms.html>, `civil_from_days`.
    fn from_unix(seconds: i64) -> Time {
        let days = seconds.div_euclid(SECONDS_PER_DAY) + 719_468;
        let day_of_era = days.rem_euclid(146_097);
        let year_of_era =
            (day_of_era - day_of_era / 1460 + day_of_era / 36_524 - day_of_era / 146_096) / 365;
        let day_of_year = day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
        let month_from_march = (5 * day_of_year + 2) / 153;

        Time {
            year: days.div_euclid(146_097) * 400 + year_of_era + month_from_march / 10,
            month: (month_from_march + 2) % 12 + 1,
            day: day_of_year - (153 * month_from_march + 2) / 5 + 1,
            second_of_day: seconds.rem_euclid(SECONDS_PER_DAY),
            millisecond: 0,
        }
    }

    /// The inverse, `days_from_civil`.
    fn unix(self) -> i64 {
        let year = self.year - i64::from(self.month <= 2);
        let day_of_year = (153 * ((self.month + 9) % 12) + 2) / 5 + self.day - 1;
        let days = 365 * year + year / 4 - year / 100 + year / 400 + day_of_year - 719_468;
        days * SECONDS_PER_DAY + self.second_of_day
    }

    fn format(self, mut format: &[u8]) -> Option<Vec<u8>> {
        let mut text = Vec::with_capacity(20);
        loop {
            let (number, rest) = match format {
                [] => return Some(text),
                [b'%', b'Y', rest @ ..] => {
                    push_pair(&mut text, self.year / 100);
                    (self.year % 100, rest)
                }
                [b'%', b'm', rest @ ..] => (self.month, rest),
                [b'%', b'd', rest @ ..] => (self.day, rest),
                [b'%', b'H', rest @ ..] => (self.second_of_day / 3600, rest),
                [b'%', b'M', rest @ ..] => (self.second_of_day / 60 % 60, rest),
                [b'%', b'S', rest @ ..] => (self.second_of_day % 60, rest),
                [b'%', b'w'] => {
                    // 1970 began on a Thursday.
                    let weekday = (self.unix().div_euclid(SECONDS_PER_DAY) + 4).rem_euclid(7);
                    text.push(b'0' + weekday as u8);
                    return Some(text);
                }
                [b'%', b's'] => {
                    text.extend_from_slice(self.unix().to_string().as_bytes());
                    return Some(text);
                }
                [b'%' | 0 | 128.., ..] => return None,
                [literal, rest @ ..] => {
                    text.push(*literal);
                    format = rest;
                    continue;
                }
            };
            push_pair(&mut text, number);
            format = rest;
        }
    }
}

/// The number of two digits, if it is at most `max`.
fn pair(tens: u8, ones: u8, max: i64) -> Option<i64> {
    let (b'0'..=b'9', b'0'..=b'9') = (tens, ones) else { return None };
    let number = i64::from((tens - b'0') * 10 + (ones - b'0'));
    if number <= max { Some(number) } else { None }
}

fn push_pair(text: &mut Vec<u8>, number: i64) {
    text.push(b'0' + (number / 10) as u8);
    text.push(b'0' + (number % 10) as u8);
}

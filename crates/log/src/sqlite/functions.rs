//! Replaces the SQL functions that are not deterministic. In a command, `sqlite_version()` fails,
//! and the time and `random()` come from the [log](super::inputs).
//!
//! The replacements also apply in defaults, triggers and views, and see arguments that come from
//! rows. A second connection evaluates the original functions.

use super::binding::{Access, Handle, Open, SqlError, SqlResult, Value};
use super::dates;
use super::error::ERROR;
use super::guard::{Guard, Mode};
use super::inputs::MAX_RANDOM_BYTES;
use super::text::is_among;
use crate::platform::environment::lock;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// What SQLite assumes of `CURRENT_TIMESTAMP`. Its own function is constant in a statement and yet
/// not allowed in an index. A replacement can have only one of these properties.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Clock {
    /// It is computed for each row, and refused in an index.
    Volatile,
    /// It is computed once for a statement.
    Constant,
}

/// The replacements on one connection.
pub(super) struct Functions {
    originals: Arc<Mutex<Box<dyn Handle>>>,
    guard: Arc<Guard>,
}

#[derive(Clone, Copy)]
enum Kind {
    /// Only reads may call it.
    Local,
    /// A command may call it if it has a seed.
    Random,
    /// It describes or changes the connection.
    Unavailable,
    /// It is this function of the current time.
    Clock(&'static str),
    /// Its arguments at these positions are time values, and the later ones are modifiers.
    ///
    /// It is allowed in an index, and cannot know whether an index calls it. So a command that
    /// uses `'now'` is [checked](super::stored_dates) afterwards.
    Date(&'static [usize]),
}

/// With the number of arguments; -1 is any.
const REPLACED: [(&str, i32, Kind); 22] = [
    ("random", 0, Kind::Random),
    ("randomblob", 1, Kind::Random),
    ("sqlite_version", 0, Kind::Local),
    ("sqlite_source_id", 0, Kind::Local),
    ("sqlite_compileoption_get", 1, Kind::Local),
    ("sqlite_compileoption_used", 1, Kind::Local),
    ("fts5_source_id", 0, Kind::Local),
    ("fts5_locale", 2, Kind::Unavailable),
    ("fts3_tokenizer", 1, Kind::Unavailable),
    ("fts3_tokenizer", 2, Kind::Unavailable),
    ("sqlite_offset", 1, Kind::Unavailable),
    ("total_changes", 0, Kind::Unavailable),
    ("current_date", 0, Kind::Clock("date")),
    ("current_time", 0, Kind::Clock("time")),
    ("current_timestamp", 0, Kind::Clock("datetime")),
    ("date", -1, Kind::Date(&[0])),
    ("time", -1, Kind::Date(&[0])),
    ("datetime", -1, Kind::Date(&[0])),
    ("julianday", -1, Kind::Date(&[0])),
    ("unixepoch", -1, Kind::Date(&[0])),
    ("strftime", -1, Kind::Date(&[1])),
    ("timediff", 2, Kind::Date(&[0, 1])),
];

const NOW: [&str; 3] = ["now", "subsec", "subsecond"];
const TIME_ZONES: [&str; 2] = ["localtime", "utc"];

pub(super) fn is_replaced(function: &str) -> bool {
    REPLACED.iter().any(|(name, ..)| *name == function)
}

impl Functions {
    /// The clock is [volatile](Clock::Volatile) at first.
    pub(super) fn replace(open: Open, db: &dyn Handle, guard: &Arc<Guard>) -> SqlResult<Functions> {
        let originals = Arc::new(Mutex::new(open(":memory:".as_ref(), Access::Write)?));
        let functions = Functions { originals, guard: guard.clone() };

        for row @ (.., kind) in REPLACED {
            functions.define(db, row, matches!(kind, Kind::Date(_)))?;
        }
        Ok(functions)
    }

    pub(super) fn set_clock(&self, db: &dyn Handle, clock: Clock) -> SqlResult {
        let mut clocks = REPLACED.into_iter().filter(|(.., kind)| matches!(kind, Kind::Clock(_)));
        clocks.try_for_each(|row| self.define(db, row, clock == Clock::Constant))
    }

    fn define(&self, db: &dyn Handle, row: (&'static str, i32, Kind), is_pure: bool) -> SqlResult {
        let (name, arity, kind) = row;
        let originals = self.originals.clone();
        let guard = self.guard.clone();

        let function = move |arguments: &[Value]| match dates::evaluate(name, arguments) {
            Some(value) => Ok(value),
            None => evaluate(&**lock(&originals), name, kind, &guard, arguments),
        };
        db.define(name, arity, is_pure, Box::new(function))
    }
}

fn evaluate(
    originals: &dyn Handle,
    name: &'static str,
    kind: Kind,
    guard: &Guard,
    arguments: &[Value],
) -> SqlResult<Value> {
    let mode = guard.status().mode;
    let refuse = |reason: &str| {
        let message = format!("{name}() {reason}");
        guard.status().effects.refusal.get_or_insert_with(|| message.clone());
        Err(SqlError::new(ERROR, message))
    };
    let call = |function: &str, arguments: &[Value]| {
        let parameters = ",?".repeat(arguments.len());
        let sql = ["SELECT ", function, "(", parameters.get(1..).unwrap_or(""), ")"].concat();
        match originals.value(&sql, arguments)? {
            Value::Text(text) if str::from_utf8(&text).is_err() => refuse("needs UTF-8 text"),
            value => Ok(value),
        }
    };

    let next_draw = || {
        let draws = &mut guard.status().effects.draws;
        std::mem::replace(draws, *draws + 1)
    };

    match (kind, mode) {
        (Kind::Unavailable, _) => refuse("is not deterministic"),
        (Kind::Random, Mode::Command(inputs)) if inputs.seed.is_some() => {
            let value = if arguments.is_empty() {
                inputs.random(next_draw()).map(Value::Integer)
            } else {
                let wanted = originals.value("SELECT max(1, CAST(? AS INTEGER))", arguments)?;
                let length = wanted.unsigned().max(1);
                if length > MAX_RANDOM_BYTES {
                    return refuse(&format!("returns at most {MAX_RANDOM_BYTES} bytes"));
                }
                inputs.random_blob(next_draw(), length as usize).map(Value::Blob)
            };
            Ok(value.expect("the command has a seed"))
        }
        (Kind::Local | Kind::Random, Mode::Command(_)) => {
            refuse("is not deterministic; put the value into the command")
        }
        (Kind::Date(times), Mode::Command(inputs)) => {
            let has_time_zone = has_time_zone(times, arguments);
            match (at_time(inputs.time, times, arguments), inputs.seed) {
                (None, _) if !has_time_zone => call(name, arguments),
                (Some(arguments), Some(_)) if !has_time_zone => {
                    guard.status().effects.dates.on_now(name);
                    dates::evaluate(name, &arguments).map_or_else(|| call(name, &arguments), Ok)
                }
                (_, Some(_)) => {
                    refuse("is not deterministic with 'localtime' or 'utc'; 'now' is in UTC")
                }
                (_, None) => refuse(
                    "is not deterministic with 'now', 'localtime' or 'utc'; pass it \
                     CURRENT_TIMESTAMP, which is the time of the log",
                ),
            }
        }
        (Kind::Clock(function), Mode::Command(inputs)) => {
            let seconds = Value::Integer(inputs.time.as_secs().cast_signed());
            let arguments = [seconds, Value::Text(b"unixepoch".into())];
            dates::evaluate(function, &arguments).map_or_else(|| call(function, &arguments), Ok)
        }
        (Kind::Clock(function), _) => call(function, &[]),
        (Kind::Local | Kind::Random | Kind::Date(_), _) => call(name, arguments),
    }
}

/// SQLite reads a text or a blob as a C string.
fn is_word(argument: &Value, words: &[&str]) -> bool {
    is_among(argument.text().split('\0').next().unwrap_or_default(), words)
}

/// Source: <https://sqlite.org/deterministic.html>, section 3.
fn has_time_zone(times: &[usize], arguments: &[Value]) -> bool {
    let mut modifiers = arguments.iter().skip(times[0] + times.len());
    modifiers.any(|modifier| is_word(modifier, &TIME_ZONES))
}

/// The arguments with `now` in the place of the current time, if they refer to that.
fn at_time(now: Duration, times: &[usize], arguments: &[Value]) -> Option<Vec<Value>> {
    let is_now = |at: &&usize| arguments.get(**at).is_some_and(|time| is_word(time, &NOW));
    if arguments.len() == times[0] {
        return Some([arguments, &[dates::timestamp(now)]].concat());
    }
    times.iter().find(is_now)?;

    let mut replaced = arguments.to_vec();
    for &at in times.iter().filter(is_now) {
        replaced[at] = dates::timestamp(now);
        // As a time value, `'subsec'` is also that modifier. `timediff` takes none.
        if times.len() == 1 && !is_word(&arguments[at], &["now"]) {
            replaced.push(arguments[at].clone());
        }
    }
    Some(replaced)
}

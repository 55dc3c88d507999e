//! The format `history 1`, and Jepsen's two notations of the same records.
//!
//! ```text
//! {"process":0,"type":"invoke","f":"cas","value":[1,2]}
//! {:process 0, :type :invoke, :f :cas, :value [1 2]}
//! INFO  jepsen.util - 0 :invoke :cas [1 2]
//! ```
//!
//! A file with columns is Jepsen's log. Its maps are the test and its results, and no records.

use crate::edn;
use crate::gaps::{Gap, Gaps};
use crate::input::{Cursor, File, Line, Malformed, Problem};
use crate::records::{Likeness, Object, Record, Records};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use std::borrow::Cow;

/// The bytes of a line that are searched at once for the notation of a file.
const MAX_SEARCHED: usize = 1 << 16;
/// The types that only a history has. Other loggers write `info` too.
const OWN_TYPES: [&str; 3] = ["invoke", "ok", "fail"];

/// The keys of a record that matter.
#[derive(Deserialize, Default)]
pub(super) struct Fields {
    pub(super) process: Option<Value>,
    #[serde(rename = "type")]
    pub(super) kind: Option<Value>,
    pub(super) f: Option<Value>,
    pub(super) key: Option<Value>,
    #[serde(default, deserialize_with = "also_null")]
    pub(super) value: Option<Value>,
    pub(super) time: Option<Value>,
    pub(super) log_time: Option<Value>,
    /// Whether it has no `value`, and `false` under another key.
    #[serde(skip)]
    pub(super) has_stray_false: bool,
}

fn also_null<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Value>, D::Error> {
    Value::deserialize(deserializer).map(Some)
}

impl Record for Fields {
    const HAS_EDN: bool = true;

    fn likeness(object: &Object, is_nested: bool) -> Likeness {
        let has = |key: &str| object.contains_key(key);
        let kind = object.get("type").and_then(Value::as_str).unwrap_or_default();
        let is_record = if is_nested {
            has("process") && (OWN_TYPES.contains(&kind) || kind == "info")
        } else {
            OWN_TYPES.contains(&kind) || has("process") && (has("type") || has("f"))
        };
        if is_record { Likeness::Record } else { Likeness::Other }
    }

    fn likeness_of_text(text: &str) -> Likeness {
        let has = |marks: &[&str]| marks.iter().any(|mark| text.contains(mark));
        if has(&["\"type\""]) && has(&["\"process\"", "\"invoke\"", "\"ok\"", "\"fail\""])
            || has(&[":type "]) && has(&[":process ", ":invoke", ":ok", ":fail"])
        {
            Likeness::Record
        } else if has(&["\"invoke\"", ":invoke"]) || columns(text).is_some() {
            Likeness::Suspect
        } else {
            Likeness::Other
        }
    }

    fn from_object(mut object: Object) -> Fields {
        let [process, kind, f, key, time, log_time] =
            ["process", "type", "f", "key", "time", "log_time"]
                .map(|key| object.swap_remove(key).filter(|value| !value.is_null()));
        let value = object.swap_remove("value");
        let has_stray_false =
            value.is_none() && object.values().any(|it| it.as_bool() == Some(false));
        Fields { process, kind, f, key, value, time, log_time, has_stray_false }
    }

    fn from_flat_json(text: &str) -> Option<Fields> {
        let fields = serde_json::from_str::<Fields>(text).ok();
        let fields = fields.filter(|fields| fields.value.is_some() || !text.contains("false"));
        fields.filter(|fields| fields.process.is_some() && fields.kind.is_some())
    }
}

/// The first answer of `test` to a line of a file.
fn first_of<T>(
    files: &[File],
    index: usize,
    test: impl Fn(&str) -> Option<T>,
) -> Result<Option<T>, Malformed> {
    let mut cursor = Cursor::new(files, index)?;
    loop {
        let length = cursor.line_length(MAX_SEARCHED)?;
        let found = test(&String::from_utf8_lossy(&cursor.rest()[..length]));
        if length == 0 || found.is_some() {
            return Ok(found);
        }
        cursor.advance(length);
    }
}

/// Whether the files contain a history, and no logs of processes.
///
/// # Errors
/// If one cannot be read.
pub fn is_history(files: &[File]) -> Result<bool, Malformed> {
    let test = |text: &str| {
        let text = text.replace('\\', "");
        let is_event = text.contains("\"op\"") && text.contains("\"init\"");
        (is_event || text.contains("\"invoke\"") || text.contains(":invoke")).then_some(!is_event)
    };
    let mut each = (0..files.len()).filter_map(|index| first_of(files, index, test).transpose());
    each.next().unwrap_or(Ok(false))
}

/// Gets each record.
pub(super) type Take<'a> = &'a mut dyn FnMut(Line, Fields) -> Result<(), Problem>;

/// Reads the records of a file. Returns the number of the last line that was skipped.
pub(super) fn each_record(
    files: &[File],
    index: usize,
    gaps: &mut Gaps,
    take: Take<'_>,
) -> Result<Option<u32>, Malformed> {
    let has_columns = |text: &str| {
        let is_client = |rest: &str| rest.starts_with(|c: char| c.is_ascii_digit());
        let is_map = text.split(":process ").skip(1).any(is_client)
            || text.contains("\"process") && text.contains("invoke");
        let is_call = columns(&message(text)).is_some_and(|it| it.kind == "invoke");
        (is_map || is_call).then_some(!is_map)
    };
    if first_of(files, index, has_columns)? == Some(true) {
        return each_row(Cursor::new(files, index)?, gaps, take);
    }

    let mut records = Records::new(files, index)?;
    while let Some((line, fields)) = records.next(gaps)? {
        take(line, fields).map_err(|problem| line.error(problem))?;
    }
    Ok(records.last_skipped())
}

fn each_row(
    mut cursor: Cursor<'_>,
    gaps: &mut Gaps,
    take: Take<'_>,
) -> Result<Option<u32>, Malformed> {
    let mut last_skipped = None;
    while let length @ 1.. = cursor.line_length(usize::MAX)? {
        let line = cursor.line();
        let text = String::from_utf8_lossy(&cursor.rest()[..length]);
        let is_valid = matches!(text, Cow::Borrowed(_));

        match columns(&message(&text)) {
            // `12` may be the beginning of `123`.
            Some(_) if !text.ends_with(['\n', '}', ']']) => gaps.add(Gap::CutOff, line),
            Some(row) => {
                let taken = row.fields(is_valid).and_then(|fields| take(line, fields));
                taken.map_err(|problem| line.error(problem))?;
            }
            None if is_map_record(&text) => gaps.add(Gap::Suspect, line),
            None if text.trim_matches(|c: char| c.is_whitespace() || c == '\0').is_empty() => {}
            None => {
                gaps.skipped_lines += 1;
                last_skipped = Some(line.number);
            }
        }
        cursor.advance(length);
    }

    cursor.first_zero().into_iter().for_each(|line| gaps.add(Gap::Zeros, line));
    Ok(last_skipped)
}

/// Whether a line is a record in another notation.
fn is_map_record(text: &str) -> bool {
    let is_record = |(value, _): (Value, bool)| {
        value.as_object().is_some_and(|it| Fields::likeness(it, true) == Likeness::Record)
    };
    text.contains("\"process\"") && text.contains("\"type\"")
        || text.starts_with("{:") && edn::first(text).is_ok_and(is_record)
}

/// A line, or its message if Jepsen logs as JSON.
fn message(text: &str) -> Cow<'_, str> {
    let record = text.starts_with("{\"").then(|| serde_json::from_str::<Value>(text).ok());
    let message = record.flatten().and_then(|it| Some(it.get("message")?.as_str()?.to_string()));
    message.map_or(text.into(), Cow::Owned)
}

/// A line that has a process and a type as two words.
struct Row<'a> {
    process: &'a str,
    kind: &'a str,
    rest: &'a str,
}

fn columns(text: &str) -> Option<Row<'_>> {
    const BLANKS: [char; 2] = [' ', '\t'];
    if text.trim_start().starts_with(';') {
        return None;
    }

    text.match_indices(':').find_map(|(at, _)| {
        let before = text[..at].strip_suffix(BLANKS)?;
        let mut words = text[at + 1..].splitn(2, char::is_whitespace);
        let kind = words.next().filter(|kind| OWN_TYPES.contains(kind) || *kind == "info")?;
        let process = before.split_whitespace().next_back()?.trim_start_matches('\u{feff}');
        let is_process = process.parse::<u64>().is_ok() || process == ":nemesis";
        is_process.then(|| Row { process, kind, rest: words.next().unwrap_or_default() })
    })
}

impl Row<'_> {
    /// An error message may follow the four columns.
    fn fields(&self, is_valid: bool) -> Result<Fields, Problem> {
        let Ok(process) = self.process.parse::<u64>() else {
            return Ok(Fields { process: Some("nemesis".into()), ..Fields::default() });
        };
        let missing =
            || Problem::Syntax("expected a process, a type, an operation and a value".into());
        let rest = self.rest.trim_start().trim_end_matches(['\r', '\n']);
        let (f, value) = rest.split_once([' ', '\t']).ok_or_else(missing)?;

        let value = match (self.kind, rest[f.len()..].starts_with('\t')) {
            ("fail" | "info", _) => None,
            _ if !is_valid => return Err(Problem::encoding()),
            (_, true) => Some(cell(value.split('\t').next().unwrap_or_default())?),
            (_, false) if value.trim().is_empty() => return Err(missing()),
            (_, false) => Some(edn::first(value)?.0),
        };
        let [kind, f] = [self.kind, f.trim_start_matches(':')].map(|word| Some(word.into()));
        Ok(Fields { process: Some(process.into()), kind, f, value, ..Fields::default() })
    }
}

/// The value between two tabs. Jepsen's `history.txt` has strings without their quotes.
fn cell(text: &str) -> Result<Value, Problem> {
    let is_literal = text.starts_with(['[', '(', '{', '#', '"']);
    match edn::first(text) {
        Ok((value, false)) if !text.trim().is_empty() => Ok(value),
        Ok(_) if is_literal => Err(Problem::Syntax("more text follows its value".into())),
        Err(problem) if is_literal => Err(problem),
        _ => Ok(text.into()),
    }
}

//! The format `history 1`, and Jepsen's two notations of the same records.
//!
//! ```text
//! {"process":0,"type":"invoke","f":"cas","value":[1,2]}
//! {:process 0, :type :invoke, :f :cas, :value [1 2]}
//! INFO  jepsen.util - 0 :invoke :cas [1 2]
//! ```

use crate::lines::{File, Line, Malformed, Problem, Record, Skipped, check_encoding, json};
use clojure_reader::edn::{self, Edn};
use serde_json::{Value, json};

const TYPE: &str = "\"type\"";
/// As for JSON.
const MAX_DEPTH: usize = 128;

#[derive(Clone, Copy, PartialEq)]
enum Notation {
    Json,
    Edn,
    /// The columns begin at this offset.
    Columns(usize),
}

fn notation(text: &str) -> Option<Notation> {
    // Other loggers write `"type":"info"` too.
    let marks = ["\"process\"", "\"invoke\"", "\"ok\"", "\"fail\""];
    if text.contains(TYPE) && marks.iter().any(|mark| text.contains(mark)) {
        return Some(Notation::Json);
    }
    let mut types = [":invoke", ":ok", ":fail", ":info"].into_iter();
    if text.contains(":type :") {
        return types.any(|name| text.contains(name)).then_some(Notation::Edn);
    }

    let start = types.filter_map(|name| text.find(name)).min()?;
    let process = text[..start].strip_suffix([' ', '\t'])?.split_whitespace().next_back()?;
    let offset = text[..start].rfind(process)?;
    process.parse::<u64>().is_ok().then_some(Notation::Columns(offset))
}

pub(super) fn looks_like_record(text: &str) -> bool {
    notation(text).is_some() && text.contains("invoke") && !text.contains("\"op\"")
}

/// Gives each record of a file to `take`. A crash may have cut off the last one.
pub(super) fn each_record(
    file: &File,
    index: usize,
    skipped: &mut Skipped,
    take: &mut dyn FnMut(Line, Record) -> Result<(), Problem>,
) -> Result<(), Malformed> {
    let mut lines = file.lines(index).peekable();
    while let Some((line, text)) = lines.next() {
        let Some(notation) = notation(text) else {
            skipped.others += 1;
            continue;
        };

        let is_last = lines.peek().is_none();
        let records = match notation {
            Notation::Json => json(text, TYPE).map(|record| vec![record]),
            Notation::Edn => maps(text),
            // `12` may be the beginning of `123`.
            Notation::Columns(_) if is_last && !file.ends_with_newline() => {
                Err(Problem::Syntax("the line does not end".into()))
            }
            Notation::Columns(offset) => columns(&text[offset..]).map(|record| vec![record]),
        };

        match records {
            Err(Problem::Syntax(_)) if is_last && !text.ends_with('}') => {
                skipped.cut_off.push(line)
            }
            _ => records
                .and_then(|records| records.into_iter().try_for_each(|record| take(line, record)))
                .map_err(|problem| line.error(problem))?,
        }
    }
    Ok(())
}

/// The maps of a line, which may be a part of a vector.
fn maps(mut text: &str) -> Result<Vec<Record>, Problem> {
    let mut records = vec![];
    while let Some(start) = text.find('{') {
        let (value, rest) = value(&text[start..])?;
        records.extend(if let Value::Object(record) = value { Some(record) } else { None });
        text = rest;
    }

    if records.is_empty() {
        return Err(Problem::Syntax("expected a whole map on one line".into()));
    }
    Ok(records)
}

/// An error message may follow the four columns.
fn columns(mut text: &str) -> Result<Record, Problem> {
    let mut record = Record::new();
    for key in ["process", "type", "f", "value"] {
        let (value, rest) = value(text)?;
        record.insert(key.into(), value);
        text = rest;
    }
    Ok(record)
}

/// The first value of a text in EDN, and the rest.
fn value(text: &str) -> Result<(Value, &str), Problem> {
    let (value, rest) = edn::read(text).map_err(|error| Problem::Syntax(error.to_string()))?;
    check_encoding(&text[..text.len() - rest.len()])?;

    let too_deep = || Problem::Syntax(format!("it is nested more than {MAX_DEPTH} times"));
    Ok((converted(&value, MAX_DEPTH).ok_or_else(too_deep)?, rest))
}

/// Keywords become strings, and sets become arrays.
fn converted(value: &Edn<'_>, depth: usize) -> Option<Value> {
    let depth = depth.checked_sub(1)?;
    let part = |part: &Edn<'_>| converted(part, depth);
    let entry = |(key, value)| {
        let key = part(key)?;
        Some((key.as_str().map_or_else(|| key.to_string(), String::from), part(value)?))
    };

    Some(match value {
        Edn::Nil => Value::Null,
        Edn::Bool(value) => json!(value),
        Edn::Int(value) => json!(value),
        Edn::Double(value) => json!(value.0),
        Edn::Key(text) | Edn::Symbol(text) | Edn::Str(text) => json!(text),
        Edn::Vector(parts) | Edn::List(parts) => parts.iter().map(part).collect::<Option<_>>()?,
        Edn::Set(parts) => parts.iter().map(part).collect::<Option<_>>()?,
        Edn::Map(entries) => Value::Object(entries.iter().map(entry).collect::<Option<_>>()?),
        Edn::Tagged(_, inner) => part(inner)?,
        other => json!(other.to_string()),
    })
}

//! Reads EDN as JSON values. Keywords and symbols become strings, and sets become sorted arrays.
//!
//! Example: `{:f :cas, :value [1N nil]}` is `{"f":"cas","value":[1,null]}`.

use crate::input::Problem;
use clojure_reader::edn::{self, Edn};
use clojure_reader::error::Code;
use serde_json::{Map, Value, json};

/// As for JSON.
const MAX_DEPTH: usize = 128;
/// A float keeps a decimal of so many characters.
const MAX_EXACT_DECIMAL: usize = 16;

/// The first value of a text, and whether anything follows it.
pub(crate) fn first(text: &str) -> Result<(Value, bool), Problem> {
    let text = respelled(text);
    let (value, rest) = edn::read(&text).map_err(|error| {
        Problem::Syntax(match error.code {
            Code::HashMapDuplicateKey => "a map has a key twice".into(),
            Code::SetDuplicateKey => "a set has an element twice".into(),
            Code::UnexpectedEOF => "a bracket is not closed, or a key has no value".into(),
            Code::UnmatchedDelimiter(bracket) => format!("`{bracket}` closes nothing"),
            Code::InvalidNumber | Code::InvalidRadix(_) => "it has an invalid number".into(),
            Code::InvalidEscape => "a string has an invalid escape".into(),
            _ => "it is not EDN".into(),
        })
    })?;
    Ok((converted(&value, MAX_DEPTH)?, !rest.trim().is_empty()))
}

fn converted(value: &Edn<'_>, depth: usize) -> Result<Value, Problem> {
    let too_deep = || Problem::Syntax(format!("it is nested more than {MAX_DEPTH} times"));
    let depth = depth.checked_sub(1).ok_or_else(too_deep)?;
    let part = |part: &Edn<'_>| converted(part, depth);

    Ok(match value {
        Edn::Nil => Value::Null,
        Edn::Bool(value) => json!(value),
        Edn::Int(value) => json!(value),
        Edn::Double(value) if value.0.is_finite() => json!(value.0),
        Edn::Key(text) | Edn::Symbol(text) | Edn::Str(text) => json!(text),
        Edn::Vector(parts) | Edn::List(parts) => {
            parts.iter().map(part).collect::<Result<_, _>>()?
        }
        Edn::Set(parts) => {
            let mut parts = parts.iter().map(part).collect::<Result<Vec<_>, _>>()?;
            parts.sort_by_cached_key(Value::to_string);
            Value::Array(parts)
        }
        Edn::Map(entries) => {
            let mut members = Map::new();
            for (key, value) in entries {
                let mut name = match part(key)? {
                    Value::String(name) => name,
                    other => other.to_string(),
                };
                // `:a` and `"a"` are two keys.
                while members.contains_key(&name) {
                    name.push('\'');
                }
                members.insert(name, part(value)?);
            }
            Value::Object(members)
        }
        Edn::Tagged(_, inner) => part(inner)?,
        other => json!(other.to_string()),
    })
}

/// Spells the literals that Clojure prints and the parser lacks as ones that it has.
fn respelled(mut text: &str) -> String {
    let is_boundary = |c: char| c.is_whitespace() || ",()[]{}\";".contains(c);
    let mut out = String::with_capacity(text.len());

    while let Some(first) = text.chars().next() {
        let until = |skipped: usize, is_end: &dyn Fn(char) -> bool| {
            text[skipped..].find(is_end).map_or(text.len(), |end| skipped + end)
        };
        let length = match first {
            '"' => string_length(text.as_bytes()).unwrap_or(text.len()),
            ';' => until(1, &|c| c == '\n'),
            '\\' => until(text.chars().take(2).map(char::len_utf8).sum(), &is_boundary),
            _ if is_boundary(first) => first.len_utf8(),
            _ => until(0, &is_boundary),
        };
        let (token, rest) = text.split_at(length);
        text = rest;

        match first {
            '"' if token.contains('\\') => push_string(&mut out, token),
            // A regular expression becomes a string.
            '#' if token == "#" && rest.starts_with('"') => {}
            '#' if token.starts_with("##") || token.starts_with("#'") => {
                push_quoted(&mut out, token)
            }
            '\\' if token.len() > 2 => push_quoted(&mut out, token),
            '0'..='9' | '-' | '+' => push_number(&mut out, token),
            _ => out.push_str(token),
        }
    }
    out
}

/// The length of the string literal with which a text begins.
pub(crate) fn string_length(text: &[u8]) -> Option<usize> {
    let mut at = 1;
    loop {
        match text.get(at)? {
            b'"' => return Some(at + 1),
            b'\\' => at += 2,
            _ => at += 1,
        }
    }
}

/// The escapes of Clojure's strings are those of JSON. Any other backslash stands for itself.
fn push_string(out: &mut String, literal: &str) {
    let as_json = literal.replace('\n', "\\n").replace('\r', "\\r").replace('\t', "\\t");
    match (serde_json::from_str::<String>(&as_json), literal[1..].strip_suffix('"')) {
        (Ok(text), _) => push_quoted(out, &text),
        (_, Some(raw)) if string_length(literal.as_bytes()).is_some() => push_quoted(out, raw),
        _ => out.push_str(literal),
    }
}

fn push_quoted(out: &mut String, text: &str) {
    out.extend(["\"", &text.replace('\\', "\\\\").replace('"', "\\\""), "\""]);
}

/// A number that neither 64 bits nor a float can keep becomes a string.
fn push_number(out: &mut String, token: &str) {
    let number = token.strip_suffix(['N', 'M']).unwrap_or(token);
    let digits = number.trim_start_matches(['-', '+']);
    let is_whole = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    let is_decimal = token.ends_with('M') && number.parse::<f64>().is_ok();

    match (is_whole, is_decimal) {
        (true, _) if number.parse::<i64>().is_err() => push_quoted(out, number),
        (false, true) if number.len() > MAX_EXACT_DECIMAL => push_quoted(out, number),
        (false, false) => out.push_str(token),
        _ => out.push_str(number),
    }
}

//! Pairs the records of each client into calls.
//!
//! Example: `invoke` and then `info` is a call that may take effect at any later time, or never.

use super::formats::each_record;
use super::semantics::Semantics;
use crate::lines::{File, Line, Malformed, Problem, Record, Skipped};
use heardof_core::Datum;
use serde_json::Value;
use std::collections::BTreeMap;

/// Where a record names its object.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Keys {
    /// In `key`. Without that, there is one object.
    Field,
    /// Each `value` is a pair of a key and a value, as in Jepsen's independent tests.
    InValues,
}

/// A call that may have had an effect.
#[derive(Clone, Debug)]
pub struct Call {
    /// Where it starts.
    pub line: Line,
    /// Its client, as the file names it.
    pub process: String,
    /// Its operation, as the file has it: `cas [1,2]`.
    pub text: String,
    /// Its start, on a scale that only orders the records.
    pub start: u64,
    name: Option<String>,
    pub(super) operation: Datum,
    pub(super) answer: Option<Answer>,
}

#[derive(Clone, Debug)]
pub(super) struct Answer {
    line: Line,
    text: Option<String>,
    pub(super) end: u64,
    /// `None`: the call has taken effect, but the record does not say with which result.
    pub(super) value: Option<Datum>,
}

impl Call {
    /// The first word of its operation: `cas`.
    pub fn kind(&self) -> &str {
        let text = self.text.trim_start_matches(['{', '"']);
        let word = text.split(|c: char| !c.is_alphabetic() && !"_-".contains(c)).next();
        word.filter(|word| !word.is_empty()).unwrap_or("other")
    }

    fn reported(&self) -> Option<&Datum> {
        self.answer.as_ref()?.value.as_ref()
    }

    /// The line of its answer; `None` if its outcome is unknown.
    pub fn answer_line(&self) -> Option<Line> {
        self.answer.as_ref().map(|answer| answer.line)
    }

    /// The time of its answer.
    pub fn end(&self) -> Option<u64> {
        self.answer.as_ref().map(|answer| answer.end)
    }

    /// Its result as the file has it, if that is compared.
    pub fn result(&self) -> Option<&str> {
        self.answer.as_ref()?.text.as_deref()
    }
}

/// Gets each call with its key.
pub(super) type Take<'a> = &'a mut dyn FnMut(Option<String>, Call);

/// What the files contain besides the calls that may have had an effect.
#[derive(Default)]
pub(super) struct Rest {
    pub(super) failed: usize,
    pub(super) skipped: Skipped,
}

/// Each reading of the same files gives the calls in the same order.
pub(super) fn read(
    semantics: &Semantics,
    files: &[File],
    keys: Keys,
    take: Take<'_>,
) -> Result<Rest, Malformed> {
    let mut rest = Rest::default();
    for (index, file) in files.iter().enumerate() {
        let has_clock = files.len() > 1;
        let open = BTreeMap::new();
        let mut reader = Reader { semantics, keys, has_clock, count: 0, open, failed: 0, take };
        each_record(file, index, &mut rest.skipped, &mut |line, it| reader.add(line, &it))?;
        rest.failed += reader.finish();
    }
    Ok(rest)
}

/// Reads the calls of one file.
struct Reader<'a> {
    semantics: &'a Semantics,
    keys: Keys,
    /// Whether `time` orders the records, and not their position.
    has_clock: bool,
    count: u64,
    /// The unanswered call of each client, with its key.
    open: BTreeMap<String, (Option<String>, Call)>,
    failed: usize,
    take: Take<'a>,
}

impl Reader<'_> {
    fn add(&mut self, line: Line, record: &Record) -> Result<(), Problem> {
        let process = record.get("process").ok_or_else(|| Problem::key("process", "a client"))?;
        let process = plain(process);
        // Jepsen records the faults that it injects under this name.
        if process == "nemesis" {
            return Ok(());
        }

        let time = self.time(record)?;
        let kind = record.get("type").and_then(Value::as_str).unwrap_or_default();
        if kind == "invoke" {
            return self.start(line, process, time, record);
        }
        if !matches!(kind, "ok" | "fail" | "info") {
            return Err(Problem::key("type", "invoke, ok, fail or info"));
        }

        let unasked = || Problem::Sequence(format!("process {process} has no open call"));
        let (key, mut call) = self.open.remove(&process).ok_or_else(unasked)?;
        if time < call.start {
            return Err(Problem::key("time", "no earlier time than that of the call"));
        }

        if kind == "ok" {
            let (own_key, given) = self.key_and_value(record)?;
            if own_key.is_some() && own_key != key {
                return Err(Problem::key("key", "that of the call of this process"));
            }
            if call.name.is_some() && record.get("f").is_some_and(|f| Some(plain(f)) != call.name) {
                return Err(Problem::key("f", "that of the call of this process"));
            }

            let value = self.semantics.answer(&call.operation, given)?;
            let text = value.as_ref().map(|_| self.semantics.answer_text(&call.operation, given));
            call.answer = Some(Answer { line, text, end: time, value });
        }

        if kind == "fail" || call.reported().is_some_and(|it| self.semantics.is_refusal(it)) {
            self.failed += 1;
        } else {
            (self.take)(key, call);
        }
        Ok(())
    }

    fn start(
        &mut self,
        line: Line,
        process: String,
        start: u64,
        record: &Record,
    ) -> Result<(), Problem> {
        let (key, argument) = self.key_and_value(record)?;
        let name = record.get("f").map(plain);
        let operation = self.semantics.operation(name.as_deref(), argument)?;

        let argument = argument.filter(|it| !it.is_null()).map(Value::to_string);
        let text = Vec::from_iter(name.iter().cloned().chain(argument)).join(" ");
        let call =
            Call { line, process: process.clone(), text, start, name, operation, answer: None };

        // A client that has crashed has not recorded the end of its last call.
        if let Some((key, earlier)) = self.open.insert(process, (key, call)) {
            (self.take)(key, earlier);
        }
        Ok(())
    }

    fn time(&mut self, record: &Record) -> Result<u64, Problem> {
        self.count += 1;
        if !self.has_clock {
            return Ok(self.count);
        }

        let expected = "a whole number from a common clock, because there are several files";
        record.get("time").and_then(Value::as_u64).ok_or_else(|| Problem::key("time", expected))
    }

    fn key_and_value<'r>(
        &self,
        record: &'r Record,
    ) -> Result<(Option<String>, Option<&'r Value>), Problem> {
        let value = record.get("value");
        match (self.keys, value.and_then(Value::as_array).map(Vec::as_slice)) {
            (Keys::Field, _) => Ok((record.get("key").map(Value::to_string), value)),
            (Keys::InValues, Some([key, value])) => Ok((Some(key.to_string()), Some(value))),
            (Keys::InValues, _) => Err(Problem::key("value", "a pair of a key and a value")),
        }
    }

    /// Returns how many calls have failed.
    fn finish(self) -> usize {
        self.open.into_values().for_each(|(key, call)| (self.take)(key, call));
        self.failed
    }
}

/// A string without its quotes, or any other value as JSON.
fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), String::from)
}

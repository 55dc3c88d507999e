//! Pairs the records of each client into calls, and keeps only a few numbers of each.
//!
//! Example: `invoke` and then `info` is a call that may take effect at any later time, or never.

use super::formats::{Fields, each_record};
use super::values::{NULL, Values};
use crate::gaps::{Gap, Gaps};
use crate::input::{File, Line, Malformed, Problem};
use rustc_hash::FxHashMap;
use serde_json::Value;

/// Times count in billionths of their unit.
const FRACTIONS: i128 = 1_000_000_000;

/// Room for the calls is reserved by the size of the files. Unused room costs no memory, while a vector
/// that grows leaves its old copies to the allocator.
const BYTES_PER_CALL: u64 = 80;
const MAX_EXPECTED_CALLS: u64 = 1 << 21;

/// Where a record names its object.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Keys {
    /// In `key`. Without that, there is one object.
    Field,
    /// Each `value` is a pair of a key and a value, as in Jepsen's independent tests.
    InValues,
}

/// What shows that one record is before another.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Order {
    /// Its place in the file.
    Lines,
    /// Its `time`.
    Time,
}

/// A call that may have had an effect. Keys and values are numbers of [`Values`].
#[derive(Clone, Copy)]
pub(super) struct Call {
    pub(super) line: Line,
    /// The index of its record among all.
    pub(super) start: u32,
    pub(super) client: u32,
    pub(super) key: u32,
    pub(super) f: u32,
    pub(super) argument: Option<u32>,
    pub(super) answer: Option<Answer>,
}

#[derive(Clone, Copy)]
pub(super) struct Answer {
    pub(super) line: Line,
    /// The index of its record.
    pub(super) end: u32,
    pub(super) result: Option<u32>,
    /// The time at which a log has applied the call, if it is a whole number.
    pub(super) log_time: Option<u64>,
    /// Whether it has no result, and `false` under another key.
    pub(super) has_stray_false: bool,
}

/// All that the files contain.
pub(super) struct Recorded {
    pub(super) values: Values,
    /// Those of each client are in its order.
    pub(super) calls: Vec<Call>,
    /// The name of each client. Two files have no client in common.
    pub(super) clients: Vec<u32>,
    /// Those of the records that have one.
    times: Vec<i128>,
    records: u32,
    /// The first record with an earlier time than one before it.
    pub(super) out_of_order: Option<Line>,
    pub(super) failed: usize,
    pub(super) gaps: Gaps,
}

impl Recorded {
    /// Without an `order`, the records need no times, but those that they have are checked.
    pub(super) fn read(
        files: &[File],
        keys: Keys,
        order: Option<Order>,
    ) -> Result<Self, Malformed> {
        let expected = files.iter().map(File::length).sum::<u64>() / BYTES_PER_CALL;
        let mut recorded = Recorded {
            values: Values::new(),
            calls: Vec::with_capacity(expected.min(MAX_EXPECTED_CALLS) as usize),
            clients: vec![],
            times: vec![],
            records: 0,
            out_of_order: None,
            failed: 0,
            gaps: Gaps::default(),
        };
        let mut gaps = Gaps::default();

        for index in 0..files.len() {
            let mut reader =
                Reader { recorded, keys, order, clients: FxHashMap::default(), unended: vec![] };
            let last_skipped =
                each_record(files, index, &mut gaps, &mut |at, it| reader.add(at, it))?;
            recorded = reader.finish(last_skipped, &mut gaps);
        }
        Ok(Recorded { gaps, ..recorded })
    }

    /// For each record, the number of earlier times. `None` unless all have a time.
    pub(super) fn ranks(&self) -> Option<Vec<u32>> {
        let mut sorted = (self.times.len() == self.records as usize).then(|| self.times.clone())?;
        sorted.sort();
        let rank = |time: &i128| sorted.partition_point(|other| other < time) as u32;
        Some(self.times.iter().map(rank).collect())
    }
}

struct Client {
    number: u32,
    open: Option<Call>,
    time: Option<i128>,
}

/// Reads the calls of one file.
struct Reader {
    recorded: Recorded,
    keys: Keys,
    order: Option<Order>,
    /// By their names.
    clients: FxHashMap<u32, Client>,
    /// The calls after which their clients have gone on without an end.
    unended: Vec<Line>,
}

impl Reader {
    fn add(&mut self, line: Line, record: Fields) -> Result<(), Problem> {
        let process = record.process.as_ref().ok_or_else(|| Problem::key("process", "a client"))?;
        let kind = record.kind.as_ref().and_then(Value::as_str).unwrap_or_default();
        let numeric = process.as_str().and_then(|name| name.parse::<u64>().ok()).map(Value::from);
        let process = numeric.as_ref().unwrap_or(process);
        let name = self.recorded.values.number(process)?;

        // Jepsen records the faults that it injects under names that are no numbers.
        let is_note = kind == "info" && process.is_string() && !self.clients.contains_key(&name);
        if is_note || process == "nemesis" {
            return Ok(());
        }
        if !matches!(kind, "invoke" | "ok" | "fail" | "info") {
            return Err(Problem::key("type", "invoke, ok, fail or info"));
        }

        let time = self.time(line, record.time.as_ref())?;
        let index = self.recorded.records;
        self.recorded.records += 1;
        let f = record.f.as_ref().map_or(Ok(NULL), |f| self.recorded.values.number(f))?;
        let (key, value) = match kind {
            "invoke" | "ok" => self.key_and_value(&record, kind == "ok")?,
            _ => (NULL, None),
        };

        let client = self.clients.entry(name).or_insert_with(|| {
            self.recorded.clients.push(name);
            Client { number: self.recorded.clients.len() as u32 - 1, open: None, time: None }
        });
        if time.is_some() && time < client.time {
            let help = "no earlier time than the last one of this process; `--order lines` ignores \
                        the times of one file";
            return Err(Problem::key("time", help));
        }
        client.time = time.or(client.time);

        if kind == "invoke" {
            let number = client.number;
            let call =
                Call { line, start: index, client: number, key, f, argument: value, answer: None };
            let earlier = client.open.replace(call);
            self.unended.extend(earlier.map(|call| call.line));
            self.recorded.calls.extend(earlier);
            return Ok(());
        }

        let unasked = || Problem::Sequence(format!("process {process} has no open call"));
        let mut call = client.open.take().ok_or_else(unasked)?;
        if key != NULL && key != call.key {
            return Err(Problem::key("key", "that of the call of this process"));
        }
        if f != NULL && call.f != NULL && f != call.f {
            return Err(Problem::key("f", "that of the call of this process"));
        }

        let log_time = record.log_time.as_ref().and_then(Value::as_u64);
        let has_stray_false = record.has_stray_false;
        let answer = Answer { line, end: index, result: value, log_time, has_stray_false };
        call.answer = (kind == "ok").then_some(answer);
        self.recorded.failed += usize::from(kind == "fail");
        self.recorded.calls.extend((kind != "fail").then_some(call));
        Ok(())
    }

    fn time(&mut self, line: Line, given: Option<&Value>) -> Result<Option<i128>, Problem> {
        let time = given.and_then(Value::as_number).and_then(|number| match number.as_i128() {
            Some(whole) => Some(whole * FRACTIONS),
            None => number.as_f64().map(|float| {
                let whole = (float.floor() as i128).saturating_mul(FRACTIONS);
                whole.saturating_add(((float - float.floor()) * FRACTIONS as f64) as i128)
            }),
        });

        match (self.order, time) {
            (Some(Order::Lines), _) | (None, None) => Ok(None),
            (Some(Order::Time), None) => {
                Err(Problem::key("time", "a number from a common clock, which orders the records"))
            }
            (_, Some(time)) => {
                if self.recorded.times.last().is_some_and(|last| time < *last) {
                    self.recorded.out_of_order.get_or_insert(line);
                }
                self.recorded.times.push(time);
                Ok(Some(time))
            }
        }
    }

    fn key_and_value(
        &mut self,
        record: &Fields,
        is_answer: bool,
    ) -> Result<(u32, Option<u32>), Problem> {
        let (key, value) = match (self.keys, &record.value) {
            (Keys::Field, value) => (record.key.as_ref(), value.as_ref()),
            (Keys::InValues, Some(Value::Array(pair))) if pair.len() == 2 => {
                (pair.first(), pair.last())
            }
            (Keys::InValues, None | Some(Value::Null)) if is_answer => (None, None),
            (Keys::InValues, _) => {
                return Err(Problem::key(
                    "value",
                    "a pair of a key and a value, because of --pairs",
                ));
            }
        };

        let mut number = |value: &Value| self.recorded.values.number(value);
        Ok((key.map_or(Ok(NULL), &mut number)?, value.map(number).transpose()?))
    }

    /// A call may be open when its client stops. But its end may also be in a line that was skipped.
    fn finish(mut self, last_skipped: Option<u32>, gaps: &mut Gaps) -> Recorded {
        self.unended.into_iter().for_each(|line| gaps.add(Gap::EndMissing, line));
        for call in self.clients.into_values().filter_map(|client| client.open) {
            if last_skipped.is_some_and(|number| call.line.number < number) {
                gaps.add(Gap::EndSkipped, call.line);
            }
            self.recorded.calls.push(call);
        }
        self.recorded
    }
}

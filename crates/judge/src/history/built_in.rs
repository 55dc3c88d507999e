//! What the calls of a history mean for the built-in objects, which store any JSON values.
//!
//! Example: for `register`, the record with `"f":"cas","value":[1,2]` is an operation that changes 1
//! into 2, and its `ok` says that it has found 1.

use super::calls::{Call, Recorded};
use super::values::{EMPTY_STRING, FALSE, NULL, TRUE, Values};
use crate::gaps::{Gap, Gaps};
use crate::input::{Malformed, Problem};
use heardof_linear::{counter, queue, register, set, text};
use serde_json::Value;

/// An object that needs no model.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum BuiltIn {
    /// One value.
    Register,
    /// One key of a map. It is a register in which the empty string is no value.
    Map,
    /// First in, first out.
    Queue,
    /// Items without an order.
    Set,
    /// A sum.
    Counter,
    /// Held or free.
    Lock,
}

impl BuiltIn {
    /// The object with this name.
    pub fn named(name: &str) -> Option<BuiltIn> {
        Some(match name {
            "register" => BuiltIn::Register,
            "map" => BuiltIn::Map,
            "queue" => BuiltIn::Queue,
            "set" => BuiltIn::Set,
            "counter" => BuiltIn::Counter,
            "lock" => BuiltIn::Lock,
            _ => return None,
        })
    }

    fn operations(self) -> &'static str {
        match self {
            BuiltIn::Register => "read, write, cas",
            BuiltIn::Map => "get, put, cas, append, delete",
            BuiltIn::Queue => "offer or enqueue, poll or dequeue",
            BuiltIn::Set => "add, remove, contains, read",
            BuiltIn::Counter => "add, read",
            BuiltIn::Lock => "acquire, release",
        }
    }

    /// The number of its first value: `given`, or else the empty one.
    pub(super) fn initial(
        self,
        given: Option<&Value>,
        values: &mut Values,
    ) -> Result<u32, Problem> {
        let (empty, fits, expected): (Value, fn(&Value) -> bool, _) = match self {
            BuiltIn::Register => (Value::Null, |_| true, ""),
            BuiltIn::Map => ("".into(), |_| true, ""),
            BuiltIn::Queue | BuiltIn::Set => (Value::Array(vec![]), Value::is_array, "an array"),
            BuiltIn::Counter => (0.into(), Value::is_i64, "a whole number"),
            BuiltIn::Lock => (false.into(), Value::is_boolean, "true for held, or false"),
        };
        let initial = given.filter(|given| !given.is_null()).unwrap_or(&empty);
        if !fits(initial) {
            return Err(Problem::Model(format!("--initial: expected {expected}")));
        }
        values.number(initial)
    }
}

/// One call, while it is translated.
pub(super) struct Reading<'a> {
    object: BuiltIn,
    call: &'a Call,
    values: &'a mut Values,
    gaps: &'a mut Gaps,
}

/// The action of each call.
pub(super) fn actions<A>(
    object: BuiltIn,
    recorded: &mut Recorded,
    mut action: impl FnMut(&mut Reading<'_>) -> Result<A, Malformed>,
) -> Result<Vec<A>, Malformed> {
    let Recorded { calls, values, gaps, .. } = recorded;
    calls.iter().map(|call| action(&mut Reading { object, call, values, gaps })).collect()
}

impl Reading<'_> {
    /// Of a register or a map.
    pub(super) fn text(&mut self) -> Result<text::Action, Malformed> {
        let is_map = self.object == BuiltIn::Map;
        let stored = |value: u32| if is_map && value == NULL { EMPTY_STRING } else { value };
        let action = match (self.name(), is_map) {
            ("read", false) | ("get", true) => {
                let result = self.result().map(stored);
                return Ok(text::Action::Plain(
                    result.map_or(register::Action::Nothing, register::Action::Read),
                ));
            }
            ("cas", _) => {
                let pair = self.call.argument.and_then(|it| self.values.elements(it));
                let Some(&[old, new]) = pair.as_deref() else {
                    return Err(self.wrong_argument("the old and the new value"));
                };
                return self.swap(stored(old), stored(new)).map(text::Action::Plain);
            }
            ("write", false) | ("put", true) => {
                let new = self.call.argument.ok_or_else(|| self.wrong_argument("the new value"))?;
                text::Action::Plain(register::Action::Write(stored(new)))
            }
            ("delete", true) => text::Action::Plain(register::Action::Write(EMPTY_STRING)),
            ("append", true) => {
                let end = self.call.argument.filter(|it| self.values.string(*it).is_some());
                text::Action::Append(end.ok_or_else(|| self.wrong_argument("a string"))?)
            }
            _ => return Err(self.unknown()),
        };
        self.expect_no_result();
        Ok(action)
    }

    pub(super) fn lock(&mut self) -> Result<register::Action, Malformed> {
        let (old, new) = match self.name() {
            "acquire" => (FALSE, TRUE),
            "release" => (TRUE, FALSE),
            _ => return Err(self.unknown()),
        };
        self.expect_no_stray_false();
        if self.given() == Some(FALSE) {
            return Ok(register::Action::Miss(old, new));
        }
        self.expect_no_result();
        Ok(register::Action::Swap(old, new))
    }

    pub(super) fn queue(&mut self) -> Result<queue::Action, Malformed> {
        Ok(match self.name() {
            "offer" | "enqueue" => {
                self.expect_no_result();
                queue::Action::Offer(self.item()?)
            }
            "poll" | "dequeue" => match self.result() {
                None => queue::Action::Any,
                Some(NULL) => queue::Action::Empty,
                Some(item) => queue::Action::Poll(item),
            },
            _ => return Err(self.unknown()),
        })
    }

    /// The items of a read are added to `lists`.
    pub(super) fn set(&mut self, lists: &mut Vec<Vec<u32>>) -> Result<set::Action, Malformed> {
        let leaves = match self.name() {
            "add" => true,
            "remove" => false,
            "contains" => {
                let found = match self.result() {
                    Some(result @ (TRUE | FALSE)) => Some(result == TRUE),
                    Some(_) => return Err(self.wrong_result("true or false")),
                    None => None,
                };
                return Ok(set::Action::Item { item: self.item()?, found, leaves: None });
            }
            "read" => {
                let Some(result) = self.result() else { return Ok(set::Action::Nothing) };
                let items =
                    if result == NULL { Some(vec![]) } else { self.values.elements(result) };
                let mut items = items.ok_or_else(|| self.wrong_result("an array of items"))?;
                items.sort_unstable();
                lists.push(items);
                return Ok(set::Action::Read(lists.len() as u32 - 1));
            }
            _ => return Err(self.unknown()),
        };

        let item = self.item()?;
        self.expect_no_stray_false();
        let has_changed = self.given().filter(|it| matches!(*it, TRUE | FALSE) && *it != item);
        if has_changed.is_none() {
            self.expect_no_result();
        }
        let found = has_changed.map(|has_changed| (has_changed == TRUE) != leaves);
        Ok(set::Action::Item { item, found, leaves: Some(leaves) })
    }

    pub(super) fn counter(&mut self) -> Result<counter::Action, Malformed> {
        const WHOLE: &str = "a whole number of 64 bits";
        match self.name() {
            "add" => {
                self.expect_no_result();
                let amount = self.call.argument.and_then(|it| self.values.text(it).parse().ok());
                amount.map(counter::Action::Add).ok_or_else(|| self.wrong_argument(WHOLE))
            }
            "read" => self.result().map_or(Ok(counter::Action::Nothing), |result| {
                let value = self.values.text(result).parse().map_err(|_| self.wrong_result(WHOLE));
                value.map(counter::Action::Read)
            }),
            _ => Err(self.unknown()),
        }
    }

    fn swap(&mut self, old: u32, new: u32) -> Result<register::Action, Malformed> {
        self.expect_no_stray_false();
        match self.given() {
            Some(FALSE) => Ok(register::Action::Miss(old, new)),
            _ if self.is_acknowledged() => Ok(register::Action::Swap(old, new)),
            _ => Err(self.wrong_result("true, false, or the value of the call")),
        }
    }

    fn name(&self) -> &str {
        self.values.string(self.call.f).unwrap_or_default()
    }

    fn item(&self) -> Result<u32, Malformed> {
        let item = self.call.argument.filter(|item| *item != NULL);
        item.ok_or_else(|| self.wrong_argument("an item other than null"))
    }

    fn given(&self) -> Option<u32> {
        self.call.answer?.result
    }

    /// The result of an operation that has one.
    fn result(&mut self) -> Option<u32> {
        let answer = self.call.answer?;
        if answer.result.is_none() {
            self.gaps.add(Gap::NoResult, answer.line);
        }
        answer.result
    }

    /// Whether the answer says only that the call has succeeded. Jepsen repeats the argument.
    fn is_acknowledged(&self) -> bool {
        self.given().is_none_or(|result| {
            matches!(result, NULL | TRUE)
                || Some(result) == self.call.argument
                || self.values.plain(result).eq_ignore_ascii_case("ok")
        })
    }

    /// An operation that may fail has succeeded if it has no result, unless that is under another key.
    fn expect_no_stray_false(&mut self) {
        if let Some(answer) = self.call.answer.filter(|answer| answer.has_stray_false) {
            self.gaps.add(Gap::NoResult, answer.line);
        }
    }

    fn expect_no_result(&mut self) {
        if !self.is_acknowledged() {
            self.gaps.add(Gap::OtherResult, self.call.answer.map(|answer| answer.line));
        }
    }

    fn unknown(&self) -> Malformed {
        self.call.line.error(Problem::key("f", self.object.operations()))
    }

    fn wrong_argument(&self, expected: &str) -> Malformed {
        self.call.line.error(Problem::key("value", expected))
    }

    fn wrong_result(&self, expected: &str) -> Malformed {
        let line = self.call.answer.map_or(self.call.line, |answer| answer.line);
        line.error(Problem::key("value", expected))
    }
}

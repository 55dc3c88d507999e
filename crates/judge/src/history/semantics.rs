//! The sequential object of a history: a built-in one for any JSON values, or that of a model.
//!
//! Example: for `register`, the record with `"f":"cas","value":[1,2]` is an operation that changes 1
//! into 2, and its `ok` says that it has found 1.

use crate::lines::Problem;
use heardof_core::history::Object;
use heardof_core::machine::Stuck;
use heardof_core::typed::Typed;
use heardof_core::{Datum, MAX_PROCESSES, Sort};
use heardof_drivers::json_values::Reader;
use rustc_hash::FxHashSet;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// What the calls of one key mean.
#[derive(Debug)]
pub struct Semantics(Kind);

#[derive(Debug)]
enum Kind {
    Register,
    /// One key of a map. It is a register in which the empty string is no value.
    Map,
    Model {
        object: Box<Object>,
        request: Sort,
    },
}

/// What a history says about one call.
pub(super) struct Observation<'a> {
    pub(super) operation: &'a Datum,
    pub(super) result: Option<&'a Datum>,
    pub(super) is_answered: bool,
}

/// An operation of a built-in object. Its [`Datum`] is a tuple of its number and its arguments.
#[derive(Clone, Copy, PartialEq)]
enum Method {
    Read,
    Write,
    Swap,
    Append,
    Delete,
}

const METHODS: [Method; 5] =
    [Method::Read, Method::Write, Method::Swap, Method::Append, Method::Delete];
const OF_REGISTER: [&str; 3] = ["read", "write", "cas"];
const OF_MAP: [&str; 5] = ["get", "put", "cas", "append", "delete"];

impl Semantics {
    /// `register` or `map`.
    pub fn built_in(name: &str) -> Option<Semantics> {
        match name {
            "register" => Some(Semantics(Kind::Register)),
            "map" => Some(Semantics(Kind::Map)),
            _ => None,
        }
    }

    /// The object of a `Linearizable` algorithm.
    ///
    /// # Errors
    /// If it has none.
    pub fn of(typed: &Typed) -> Result<Semantics, Problem> {
        let missing = "a history of clients needs `register`, `map`, or a model with \
                       `#[spec(Linearizable)]`";
        let object = Object::of(typed).map_err(|why| Problem::Model(why.to_string()))?;
        let object = Box::new(object.ok_or_else(|| Problem::Model(missing.into()))?);
        Ok(Semantics(Kind::Model { object, request: typed.source.request.clone() }))
    }

    /// The operation of an `invoke` with this `f` and `value`.
    pub(super) fn operation(
        &self,
        name: Option<&str>,
        given: Option<&Value>,
    ) -> Result<Datum, Problem> {
        let value = given.unwrap_or(&Value::Null);
        let names: &[&str] = match &self.0 {
            Kind::Register => &OF_REGISTER,
            Kind::Map => &OF_MAP,
            Kind::Model { request, .. } => return typed_operation(request, name, value),
        };
        let number = names.iter().position(|known| Some(*known) == name);
        let number = number.ok_or_else(|| Problem::key("f", names.join(", ")))?;

        let arguments = match (METHODS[number], value.as_array().map(Vec::as_slice)) {
            (Method::Read | Method::Delete, _) => vec![],
            (Method::Write, _) if given.is_none() => {
                return Err(Problem::key("value", "the new value"));
            }
            (Method::Write, _) => vec![self.stored(value)?],
            (Method::Append, _) if value.is_string() => vec![self.stored(value)?],
            (Method::Append, _) => return Err(Problem::key("value", "a string")),
            (Method::Swap, Some([old, new])) => vec![self.stored(old)?, self.stored(new)?],
            (Method::Swap, _) => return Err(Problem::key("value", "the old and the new value")),
        };
        Ok(Datum::tuple([vec![Datum::Nat(number as u64)], arguments].concat()))
    }

    /// The result that an `ok` with this `value` reports. `None` if there is none to compare.
    pub(super) fn answer(
        &self,
        operation: &Datum,
        value: Option<&Value>,
    ) -> Result<Option<Datum>, Problem> {
        if let Kind::Model { object, .. } = &self.0 {
            return value.map(|value| read("value", value, object.answer_sort())).transpose();
        }

        // Jepsen repeats the arguments of an update in its answer.
        Ok(match (parts(operation).0, value) {
            (Method::Read, _) => value.map(|value| self.stored(value)).transpose()?,
            (Method::Swap, Some(Value::Bool(has_swapped))) => Some(Datum::Bool(*has_swapped)),
            (Method::Swap, None | Some(Value::Null | Value::Array(_))) => Some(Datum::Bool(true)),
            (Method::Swap, _) => return Err(Problem::key("value", "true or false")),
            (Method::Write | Method::Append | Method::Delete, _) => Some(Datum::Unit),
        })
    }

    /// That result in a report.
    pub(super) fn answer_text(&self, operation: &Datum, value: Option<&Value>) -> String {
        let value = value.unwrap_or(&Value::Null);
        let is_typed = matches!(self.0, Kind::Model { .. });
        let is_shown = is_typed || parts(operation).0 == Method::Read || *value == json!(false);
        if is_shown { value.to_string() } else { "ok".into() }
    }

    pub(super) fn is_refusal(&self, answer: &Datum) -> bool {
        matches!(&self.0, Kind::Model { object, .. } if object.is_refusal(answer) == Ok(true))
    }

    pub(super) fn initial(&self) -> Result<Datum, Stuck> {
        if let Kind::Model { object, .. } = &self.0 { object.initial() } else { Ok(Datum::Unit) }
    }

    /// The next state and the answer. `None` if the operation is impossible in this state.
    pub(super) fn execute(
        &self,
        state: &Datum,
        operation: &Datum,
    ) -> Result<Option<(Datum, Datum)>, Stuck> {
        if let Kind::Model { object, .. } = &self.0 {
            return object.attempt(state, operation);
        }

        Ok(Some(match (parts(operation), state) {
            ((Method::Read, _), _) => (state.clone(), state.clone()),
            ((Method::Delete, _), _) => (Datum::Unit, Datum::Unit),
            ((Method::Swap, [old, new]), _) if old == state => (new.clone(), Datum::Bool(true)),
            ((Method::Swap, _), _) => (state.clone(), Datum::Bool(false)),
            ((Method::Write, [new]), _) | ((Method::Append, [new]), Datum::Unit) => {
                (new.clone(), Datum::Unit)
            }
            ((Method::Append, [Datum::Unit]), _) => (state.clone(), Datum::Unit),
            ((Method::Append | Method::Write, ends), _) => {
                let both = [state].into_iter().chain(ends).filter_map(text);
                (Datum::Text(String::from_iter(both).into()), Datum::Unit)
            }
        }))
    }

    /// A value of a built-in object: nothing, a string, or the text of other JSON in a tuple.
    fn stored(&self, value: &Value) -> Result<Datum, Problem> {
        Ok(match value {
            Value::Null => Datum::Unit,
            Value::String(text) if text.is_empty() && matches!(self.0, Kind::Map) => Datum::Unit,
            Value::String(text) => Datum::Text(text.as_str().into()),
            other => {
                let mut other = other.clone();
                other.sort_all_objects();
                normalize_numbers(&mut other)?;
                Datum::tuple(vec![Datum::Text(other.to_string().into())])
            }
        })
    }

    /// For each call of one key, whether an order may need it. A call of unknown outcome is
    /// not needed if no other has seen its effect, and each one would double the orders to try.
    pub(super) fn relevant(&self, calls: &[Observation<'_>]) -> Vec<bool> {
        if matches!(self.0, Kind::Model { .. }) || calls.iter().all(|call| call.is_answered) {
            return vec![true; calls.len()];
        }

        // A `cas` that fails has seen some value, and does not say which.
        let has_failed_swap = calls.iter().any(|call| call.result == Some(&Datum::Bool(false)));

        let seen = calls.iter().filter_map(|call| match parts(call.operation) {
            (Method::Swap, [old, _]) => Some(old),
            _ => call.result,
        });

        // With appends, a value is seen as a part of another. Only the longest ones matter then.
        let has_appends = calls.iter().any(|call| parts(call.operation).0 == Method::Append);
        let unknown = calls.iter().filter(|call| !call.is_answered);
        let doubtful = FxHashSet::from_iter(unknown.flat_map(|call| parts(call.operation).1));
        let seen = BTreeSet::from_iter(seen.filter(|it| has_appends || doubtful.contains(it)));
        let mut texts = Vec::from_iter(seen.iter().rev().filter_map(|it| text(it)));
        texts.dedup_by(|shorter, longer| longer.starts_with(*shorter));
        let is_part = |part: &str| has_appends && texts.iter().any(|whole| whole.contains(part));

        let is_needed = |call: &Observation<'_>| match parts(call.operation) {
            _ if call.is_answered => true,
            (Method::Read, _) => false,
            (Method::Write | Method::Append, [new]) if !has_failed_swap => {
                *new == Datum::Unit || seen.contains(new) || text(new).is_some_and(is_part)
            }
            _ => true,
        };
        calls.iter().map(is_needed).collect()
    }
}

/// A stored value as `append` sees it.
fn text(value: &Datum) -> Option<&str> {
    match value {
        Datum::Text(text) => Some(text),
        Datum::Tuple(json) => json.first().and_then(text),
        _ => None,
    }
}

/// Makes `1.0` equal to `1`. Refuses a number that the parser has rounded to a whole one.
fn normalize_numbers(value: &mut Value) -> Result<(), Problem> {
    const MAX_EXACT: f64 = (1_u64 << 53) as f64;
    match value {
        Value::Array(parts) => parts.iter_mut().try_for_each(normalize_numbers)?,
        Value::Object(parts) => parts.values_mut().try_for_each(normalize_numbers)?,
        Value::Number(number) => match number.as_f64().filter(|_| number.is_f64()) {
            Some(float) if float.abs() > MAX_EXACT => {
                return Err(Problem::key("value", "a string in place of a number beyond 64 bits"));
            }
            Some(float) if float.fract() == 0.0 => *value = json!(float as i64),
            _ => {}
        },
        _ => {}
    }
    Ok(())
}

fn parts(operation: &Datum) -> (Method, &[Datum]) {
    let Datum::Tuple(parts) = operation else { unreachable!("`operation` makes tuples") };
    let [Datum::Nat(number), arguments @ ..] = &parts[..] else { unreachable!("with a number") };
    (METHODS[*number as usize], arguments)
}

/// `f` names a variant of the request, in any case, and `value` has its fields. Without `f`, `value`
/// is the whole request.
fn typed_operation(request: &Sort, name: Option<&str>, value: &Value) -> Result<Datum, Problem> {
    let (Some(name), Sort::Enum(_, variants)) = (name, request) else {
        return read("value", value, request);
    };

    let folded = |name: &str| name.replace(['_', '-'], "").to_lowercase();
    let names = Vec::from_iter(variants.iter().map(|(variant, _)| *variant));
    let variant = names.iter().find(|variant| folded(variant) == folded(name));
    let variant = variant.ok_or_else(|| Problem::key("f", names.join(", ")))?;
    read("value", &json!({ *variant: value }), request)
}

fn read(key: &str, value: &Value, sort: &Sort) -> Result<Datum, Problem> {
    let reader = Reader { n: MAX_PROCESSES };
    reader.read(value, sort).map_err(|unfit| Problem::Value(key.into(), unfit))
}

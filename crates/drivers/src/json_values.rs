//! Values of any sort as JSON, in the shapes that serde derives.
//!
//! Example: `Put { key: p1, value: Some(7) }`, a variant of an enum, is
//! `{"Put": {"key": 1, "value": 7}}`. Two shapes differ from serde's, which would lose information
//! or fail: `Some(x)` is `{"Some": x}` if `x` can be `null`, and a map with compound keys is a list
//! of pairs.

use heardof_core::datum::leak_names;
use heardof_core::{Datum, Phase, Pid, Sort};
use serde_json::{Map, Value, json};
use std::fmt;
use std::sync::Arc;

type Fields = [(&'static str, Sort)];

/// JavaScript rounds larger integers, so its programs write them as strings.
const MAX_EXACT_DOUBLE: u128 = (1 << 53) - 1;

/// JSON that is not a value of a sort.
#[derive(Debug)]
pub struct Unfit {
    /// Where in the JSON value, as `.Put.key` or `[2]`.
    path: String,
    expected: String,
    found: String,
}

impl fmt::Display for Unfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let place = if self.path.is_empty() { String::new() } else { format!(" at {}", self.path) };
        write!(f, "expected {}{place}, found {}", self.expected, self.found)
    }
}

fn unfit(expected: impl Into<String>, found: &Value) -> Unfit {
    Unfit {
        path: String::new(),
        expected: expected.into(),
        found: found.to_string().chars().take(60).collect(),
    }
}

fn within<T>(step: impl fmt::Display, result: Result<T, Unfit>) -> Result<T, Unfit> {
    result.map_err(|error| Unfit { path: format!("{step}{}", error.path), ..error })
}

fn is_positional(fields: &Fields) -> bool {
    matches!(fields.first(), Some(("0", _)))
}

fn may_be_null(sort: &Sort) -> bool {
    match sort {
        Sort::Unit | Sort::Option(_) => true,
        Sort::Struct(_, fields) => {
            fields.is_empty() || matches!(fields.as_slice(), [("0", only)] if may_be_null(only))
        }
        _ => false,
    }
}

/// Whether the keys of a map can be those of an object.
fn is_simple_key(sort: &Sort) -> bool {
    matches!(sort, Sort::Text | Sort::Bool | Sort::Nat | Sort::Word(_) | Sort::Pid | Sort::Phase)
}

/// Whether serde can write such keys as those of an object.
fn may_be_named(key: &Sort) -> bool {
    is_simple_key(unwrapped(key)) || matches!(unwrapped(key), Sort::Enum(..))
}

/// The sort inside of tuple structs with one field.
fn unwrapped(sort: &Sort) -> &Sort {
    match sort {
        Sort::Struct(_, fields) if let [("0", only)] = fields.as_slice() => unwrapped(only),
        other => other,
    }
}

/// The JSON of a value of `sort`.
pub fn to_json(value: &Datum, sort: &Sort) -> Value {
    if let (Some(elements), Some(element)) = (value.as_sequence(), sort.as_sequence()) {
        return elements.iter().map(|value| to_json(value, element)).collect();
    }
    match (value, sort) {
        (Datum::Unit | Datum::Option(None), _) => Value::Null,
        (Datum::Bool(b), _) => json!(b),
        (Datum::Nat(k), _) => json!(k),
        (Datum::Int(k), _) => json!(k),
        (Datum::Text(text), _) => json!(**text),
        (Datum::Pid(p), _) => json!(p.index()),
        (Datum::Phase(phase), _) => json!(phase.number()),
        (Datum::Option(Some(value)), Sort::Option(inner)) if may_be_null(inner) => {
            json!({ "Some": to_json(value, inner) })
        }
        (Datum::Option(Some(value)), Sort::Option(inner)) => to_json(value, inner),
        (Datum::Tuple(values), Sort::Tuple(sorts)) => {
            values.iter().zip(sorts).map(|(value, sort)| to_json(value, sort)).collect()
        }
        (Datum::Struct(_, _, values), Sort::Struct(_, fields)) => fields_to_json(values, fields),
        (Datum::Variant(_, name, [], _), _) => json!(name),
        (Datum::Variant(k, name, _, values), Sort::Enum(_, variants)) => {
            json!({ *name: fields_to_json(values, &variants[*k as usize].1) })
        }
        (Datum::Set(elements), Sort::Set(element)) => {
            elements.iter().map(|value| to_json(value, element)).collect()
        }
        (Datum::Map(entries), Sort::Map(key, value)) => {
            let pairs = entries.iter().map(|(k, v)| (to_json(k, key), to_json(v, value)));
            let name = |key: Value| key.as_str().map_or_else(|| key.to_string(), String::from);
            if is_simple_key(key) {
                pairs.map(|(k, v)| (name(k), v)).collect()
            } else {
                pairs.map(|(k, v)| json!([k, v])).collect()
            }
        }
        _ => unreachable!("{value} is a {sort}"),
    }
}

fn fields_to_json(values: &[Datum], fields: &Fields) -> Value {
    let each = values.iter().zip(fields).map(|(value, (name, sort))| (*name, to_json(value, sort)));
    match (values, fields) {
        ([], _) => Value::Null,
        ([value], [("0", sort)]) => to_json(value, sort),
        _ if is_positional(fields) => each.map(|(_, value)| value).collect(),
        _ => each.collect(),
    }
}

/// Reads values for a cluster of so many processes.
#[derive(Clone, Copy)]
pub struct Reader {
    /// The number of processes.
    pub n: usize,
}

impl Reader {
    /// The value of `sort` that [`to_json`] writes as `json`. A process may also be written as
    /// `"p1"`, a number beyond 2^53 as a string, and a map whose keys are variants without fields as
    /// an object. A field that is `None` may be left out.
    pub fn read(self, json: &Value, sort: &Sort) -> Result<Datum, Unfit> {
        if let Some(element) = sort.as_sequence() {
            return self.list(json, sort.array_len(), |_| element).map(Datum::sequence);
        }
        let size = || json.as_u64().and_then(|k| usize::try_from(k).ok());
        let simple =
            |value: Option<Datum>, expected: &str| value.ok_or_else(|| unfit(expected, json));
        match sort {
            Sort::Unit => simple(json.is_null().then_some(Datum::Unit), "null"),
            Sort::Bool => simple(json.as_bool().map(Datum::Bool), "true or false"),
            Sort::Text => simple(json.as_str().map(|text| Datum::Text(text.into())), "a string"),
            Sort::Phase => {
                simple(size().map(|k| Datum::Phase(Phase::new(k))), "the number of a phase")
            }
            Sort::Nat | Sort::Word(_) => {
                let number = json.as_u64().map(i128::from).or(json.as_i64().map(i128::from));
                let is_large = |k: &i128| k.unsigned_abs() > MAX_EXACT_DOUBLE;
                number
                    .or_else(|| json.as_str()?.parse().ok().filter(is_large))
                    .and_then(|k| sort.number(k))
                    .ok_or_else(|| unfit(format!("a number of type {sort}"), json))
            }
            Sort::Pid => {
                let index = size()
                    .or_else(|| json.as_str()?.strip_prefix('p')?.parse().ok())
                    .filter(|index| *index < self.n);
                index
                    .map(|index| Datum::Pid(Pid::new(index)))
                    .ok_or_else(|| unfit(format!("a process from 0 to {}", self.n - 1), json))
            }
            Sort::Option(_) if json.is_null() => Ok(Datum::NONE),
            Sort::Option(inner) if may_be_null(inner) => match only_entry(json) {
                Some(("Some", value)) => within(".Some", self.read(value, inner)).map(Datum::some),
                _ => Err(unfit("null or {\"Some\": ..}", json)),
            },
            Sort::Option(inner) => self.read(json, inner).map(Datum::some),
            Sort::Tuple(sorts) => {
                self.list(json, Some(sorts.len()), |k| &sorts[k]).map(Datum::tuple)
            }
            Sort::Set(element) => self.list(json, None, |_| element).map(Datum::set),
            Sort::Map(key, value) => self.entries(json, key, value).map(Datum::map),
            Sort::Struct(name, fields) => {
                Ok(Datum::Struct(name, leak_names(fields), Arc::new(self.fields(json, fields)?)))
            }
            Sort::Enum(_, variants) => {
                let (name, payload) = json
                    .as_str()
                    .map(|name| (name, &Value::Null))
                    .or_else(|| only_entry(json))
                    .unwrap_or(("", json));
                let Some((k, (name, fields))) =
                    variants.iter().enumerate().find(|(_, (variant, _))| *variant == name)
                else {
                    let shape = |(name, fields): &(&str, Vec<_>)| {
                        if fields.is_empty() {
                            format!("{name:?}")
                        } else {
                            format!("{{{name:?}: ..}}")
                        }
                    };
                    return Err(unfit(
                        format!(
                            "one of {}",
                            variants.iter().map(shape).collect::<Vec<_>>().join(", ")
                        ),
                        json,
                    ));
                };
                let values = within(format_args!(".{name}"), self.fields(payload, fields))?;
                Ok(Datum::Variant(k as u32, name, leak_names(fields), Arc::new(values)))
            }
        }
    }

    fn list<'s>(
        self,
        json: &Value,
        len: Option<usize>,
        sort: impl Fn(usize) -> &'s Sort,
    ) -> Result<Vec<Datum>, Unfit> {
        let Some(elements) =
            json.as_array().filter(|elements| len.is_none_or(|len| len == elements.len()))
        else {
            return Err(unfit(
                len.map_or("an array".into(), |len| format!("an array of {len} elements")),
                json,
            ));
        };
        elements
            .iter()
            .enumerate()
            .map(|(k, element)| within(format_args!("[{k}]"), self.read(element, sort(k))))
            .collect()
    }

    fn entries(self, json: &Value, key: &Sort, value: &Sort) -> Result<Vec<(Datum, Datum)>, Unfit> {
        match json {
            Value::Object(entries) if may_be_named(key) => {
                let entry = |(name, json): (&String, &Value)| {
                    let is_text = *unwrapped(key) == Sort::Text;
                    let parsed = serde_json::from_str(name).ok().filter(|_| !is_text);
                    let key = self.read(&parsed.unwrap_or_else(|| json!(name)), key)?;
                    Ok((key, within(format_args!(".{name}"), self.read(json, value))?))
                };
                entries.iter().map(entry).collect()
            }
            Value::Array(pairs) => {
                let entry = |(k, pair)| {
                    within(
                        format_args!("[{k}]"),
                        self.list(pair, Some(2), |place| [key, value][place]),
                    )
                };
                pairs
                    .iter()
                    .enumerate()
                    .map(entry)
                    .map(|pair| pair.map(|pair| (pair[0].clone(), pair[1].clone())))
                    .collect()
            }
            _ => Err(unfit(
                if is_simple_key(key) { "an object" } else { "an array of [key, value] pairs" },
                json,
            )),
        }
    }

    fn fields(self, json: &Value, fields: &Fields) -> Result<Vec<Datum>, Unfit> {
        let expected = || format!("an object with the fields {}", leak_names(fields).join(", "));
        match fields {
            [] if json.is_null() || json.as_object().is_some_and(Map::is_empty) => Ok(vec![]),
            [] => Err(unfit("null", json)),
            [("0", only)] => Ok(vec![self.read(json, only)?]),
            _ if is_positional(fields) => self.list(json, Some(fields.len()), |k| &fields[k].1),
            _ => {
                let is_field = |key: &String| fields.iter().any(|(name, _)| name == key);
                let object = json
                    .as_object()
                    .filter(|object| object.keys().all(is_field))
                    .ok_or_else(|| unfit(expected(), json))?;
                let field = |(name, sort): &(&str, Sort)| match (object.get(*name), sort) {
                    (Some(value), _) => within(format_args!(".{name}"), self.read(value, sort)),
                    (None, Sort::Option(_)) => Ok(Datum::NONE),
                    (None, _) => Err(unfit(expected(), json)),
                };
                fields.iter().map(field).collect()
            }
        }
    }
}

fn only_entry(json: &Value) -> Option<(&str, &Value)> {
    json.as_object()
        .filter(|object| object.len() == 1)?
        .iter()
        .next()
        .map(|(name, value)| (name.as_str(), value))
}

#[cfg(test)]
mod tests {
    use super::*;
    use heardof_core::{Map, Set, Value as _};
    use heardof_sim::Chance;
    use std::collections::{BTreeMap, BTreeSet};

    fn operation() -> Sort {
        let put = vec![("key", Sort::Pid), ("value", <Option<u8>>::sort())];
        let (one, two) =
            (vec![("0", <Option<()>>::sort())], vec![("0", Sort::Text), ("1", <[i32; 2]>::sort())]);
        Sort::Enum("Op", vec![("Get", vec![]), ("Put", put), ("One", one), ("Two", two)])
    }

    #[test]
    fn every_value_is_read_back() {
        let newtype =
            Sort::Option(Box::new(Sort::Struct("New", vec![("0", <Option<bool>>::sort())])));
        let maps = <(
            Map<String, ()>,
            BTreeMap<i64, Phase>,
            Map<(Pid, bool), Vec<usize>>,
            Map<bool, Pid>,
        )>::sort();
        let sets = <(Set<Pid>, BTreeSet<Option<Option<u64>>>)>::sort();
        let mut chance = Chance::of(1, 0);
        for sort in [operation(), newtype, maps, sets, Sort::Struct("Bare", vec![])] {
            for _ in 0..100 {
                let value =
                    sort.draw(3, &mut |bound| chance.below(bound)).expect("the sort has values");
                let json = to_json(&value, &sort);
                assert_eq!(Reader { n: 3 }.read(&json, &sort).expect("it fits"), value, "{json}");
            }
        }
    }

    #[test]
    fn large_numbers_as_strings_and_variants_as_keys_are_read() {
        let key = Sort::Enum("Key", vec![("A", vec![]), ("B", vec![])]);
        let sort = Sort::Map(Box::new(key), Box::new(u64::sort()));
        let read = |json| Reader { n: 1 }.read(&json, &sort).ok();

        let pairs = read(json!([["A", u64::MAX]])).expect("it fits");
        assert_eq!(read(json!({ "A": u64::MAX.to_string() })), Some(pairs));
        assert_eq!(read(json!({ "A": "7" })), None);
        assert_eq!(read(json!({ "C": 7 })), None);
    }

    #[test]
    fn json_is_read_or_refused_with_its_place() {
        let cases = [
            (r#""Get""#, "Get"),
            (r#"{"Put": {"key": "p2"}}"#, "Put { key: p2, value: None }"),
            (r#"{"Put": {"key": 3}}"#, "expected a process from 0 to 2 at .Put.key, found 3"),
            (
                r#"{"Put": {"key": 0, "value": 256}}"#,
                "expected a number of type u8 at .Put.value, found 256",
            ),
            (
                r#"{"Put": {"kye": 0}}"#,
                r#"expected an object with the fields key, value at .Put, found {"kye":0}"#,
            ),
            (
                r#"{"Two": ["a", [1, 1.5]]}"#,
                "expected a number of type i32 at .Two[1][1], found 1.5",
            ),
            (r#"{"Two": ["a", [1]]}"#, "expected an array of 2 elements at .Two[1], found [1]"),
            ("7", r#"expected one of "Get", {"Put": ..}, {"One": ..}, {"Two": ..}, found 7"#),
        ];
        for (text, expected) in cases {
            let result =
                Reader { n: 3 }.read(&serde_json::from_str(text).expect("JSON"), &operation());
            assert_eq!(
                result.map_or_else(|error| error.to_string(), |value| value.to_string()),
                expected
            );
        }
    }
}

//! Keys of maps and elements of sets as lists of numbers and processes, so that they can be
//! arguments and bound variables.
//!
//! Equal keys have equal parts: a truth value is 0 or 1, and the parts of what is absent are 0, or
//! another constant. A collection is one part, its code: see `nested`.
//!
//! Worked example: the key `(p, Some(v), false)` has the parts p, 1, v, 0, and `(p, None, true)`
//! has p, 0, 0, 1.

use super::{Fit, Map, Members, Sequence, Value};
use crate::lower::arithmetic::{bounds, within};
use crate::lower::nested::{Aspect, CODE, Shape, filler, is_extended};
use crate::lower::substitute::{as_terms, fresh};
use crate::term::{Sort, Term, Terms, Var};
use heardof_core::Sort as Data;

/// One part of a key.
pub(crate) struct Part {
    pub(crate) sort: Sort,
    /// The bounds that do not come from a word.
    pub(in crate::lower) ends: [Option<i64>; 2],
    pub(in crate::lower) word: Option<Data>,
}

impl Map {
    /// Whether a key is present, and its payload if so.
    pub(in crate::lower) fn get(&self, terms: &mut Terms, key: &Value) -> Fit<(Term, Value)> {
        let parts = encode(terms, &self.sort, key)?;
        Ok(self.at(terms, &parts))
    }

    /// The entries, over fresh variables.
    pub(in crate::lower) fn members(&self, terms: &mut Terms) -> Members {
        let (variables, _) = fresh(terms, &self.variables);
        let parts = as_terms(terms, &variables);
        let (guard, payload) = self.at(terms, &parts);
        Members { key: decode(terms, &self.sort, &parts), variables, guard, payload }
    }

    /// The map with one entry.
    pub(in crate::lower) fn single(
        terms: &mut Terms,
        sort: &Data,
        key: &Value,
        payload: Value,
    ) -> Fit<Map> {
        let variables = variables(terms, sort)?;
        let parts = as_terms(terms, &variables);
        let guard = are_parts_of(terms, &parts, sort, key)?;
        Ok(Map::new(sort.clone(), variables, guard, payload))
    }
}

/// The parts of the keys of a sort, or why it has none.
pub(crate) fn parts(data: &Data) -> Fit<Vec<Part>> {
    let number = |sort, least, most| Part { sort, ends: [Some(least), most], word: None };
    let all = |sorts: Vec<&Data>| {
        sorts
            .into_iter()
            .map(parts)
            .collect::<Fit<Vec<_>>>()
            .map(|lists| lists.into_iter().flatten().collect())
    };
    let tagged = |cases: usize, contents: Vec<Part>| {
        Ok(std::iter::once(number(Sort::Int, 0, Some(cases as i64 - 1))).chain(contents).collect())
    };
    match data {
        Data::Unit => Ok(vec![]),
        Data::Bool => tagged(2, vec![]),
        Data::Nat => Ok(vec![number(Sort::Int, 0, None)]),
        Data::Phase => Ok(vec![number(Sort::Time, 0, None)]),
        Data::Pid => Ok(vec![Part { sort: Sort::Process, ends: [None; 2], word: None }]),
        Data::Word(_) if data.range().is_none() => {
            Err("keys and elements from a `JoinSemilattice` parameter are unsupported".into())
        }
        Data::Word(_) | Data::Text => {
            Ok(vec![Part { sort: Sort::Value, ends: [None; 2], word: Some(data.clone()) }])
        }
        Data::Option(inner) if **inner == Data::Nat => Ok(vec![number(Sort::Int, -1, None)]),
        Data::Option(inner) if **inner == Data::Phase => Ok(vec![number(Sort::Time, -1, None)]),
        Data::Option(inner) => tagged(2, parts(inner)?),
        Data::Tuple(sorts) => all(sorts.iter().collect()),
        Data::Struct(_, fields) => all(fields.iter().map(|(_, sort)| sort).collect()),
        Data::Enum(_, variants) => tagged(
            variants.len(),
            all(variants.iter().flat_map(|(_, fields)| fields).map(|(_, s)| s).collect())?,
        ),
        Data::Set(_) | Data::Map(..) => {
            shape(data).map(|_| vec![Part { sort: CODE, ends: [None; 2], word: None }])
        }
    }
}

/// As [`parts`], but an error if the keys need codes and these formulas have none.
pub(crate) fn available_parts(terms: &Terms, data: &Data) -> Fit<Vec<Part>> {
    let needs_codes = |part: &Data| match part {
        Data::Option(_) | Data::Enum(..) => part.any(&|inner| *inner == Data::Pid),
        _ => is_collection(part),
    };
    if !is_extended(terms) && data.any(&needs_codes) {
        return Err(format!("{data} is unsupported as a key or element here"));
    }
    parts(data)
}

fn is_collection(data: &Data) -> bool {
    matches!(data, Data::Set(_) | Data::Map(..))
}

/// The sorts of the keys and of the entries of a collection. A sequence has no keys.
fn columns(collection: &Data) -> Fit<(Option<&Data>, &Data)> {
    match collection {
        Data::Map(_, entry) if collection.as_sequence().is_some() => Ok((None, entry)),
        Data::Map(key, entry) => Ok((Some(key), entry)),
        Data::Set(key) => Ok((Some(key), &Data::Unit)),
        other => Err(format!("{other} is not a collection")),
    }
}

/// The table of a collection that is inside a key.
pub(crate) fn shape(collection: &Data) -> Fit<Shape> {
    let sorts = |data| parts(data).map(|parts| parts.iter().map(|part| part.sort).collect());
    let (key, entry) = columns(collection)?;
    Ok(Shape { key: key.map(sorts).transpose()?, entry: sorts(entry)? })
}

/// The collection with this code.
pub(in crate::lower) fn contents(terms: &mut Terms, data: &Data, code: Term) -> Fit<Value> {
    let shape = shape(data)?;
    let variables = shape.variables(terms);
    let row = shape.row(terms, code, &variables);
    let (key, entry) = columns(data)?;
    let entry = decode(terms, entry, &row.entry);

    Ok(match (key, data) {
        (None, _) => {
            let len = data.array_len().map(|len| terms.int(len as i64)).or(row.len);
            let len = len.expect("the row of a sequence has a length");
            Value::Sequence(Sequence::new(len, variables[0], Some(entry)))
        }
        (Some(Data::Nat | Data::Phase | Data::Pid | Data::Word(_) | Data::Text), Data::Set(_)) => {
            Value::Set(Some(terms.comprehension(variables[0], row.present)))
        }
        (Some(key), _) => Value::Map(Map::new(key.clone(), variables, row.present, entry)),
    })
}

/// Replaces a collection of a key. The last argument has the conditions for it to be present.
type Replace<'r> = dyn FnMut(&mut Terms, &Data, &Value, &[Term]) -> Fit<Value> + 'r;

/// The key with its outermost collections replaced.
pub(in crate::lower) fn with_collections(
    terms: &mut Terms,
    data: &Data,
    key: &Value,
    given: &[Term],
    replace: &mut Replace<'_>,
) -> Fit<Value> {
    if is_collection(data) {
        return replace(terms, data, key, given);
    }
    let mut key = key.clone();
    if !data.any(&is_collection) {
        return Ok(key);
    }

    let mut fields: Vec<(&Data, &mut Value, Option<Term>)> = vec![];
    match (data, &mut key) {
        (Data::Option(inner), Value::Option { some, value: Some(value) }) => {
            fields.push((inner, value, Some(*some)))
        }
        (Data::Tuple(sorts), Value::Tuple(items)) => {
            fields.extend(sorts.iter().zip(items).map(|(sort, item)| (sort, item, None)))
        }
        (Data::Struct(_, sorts), Value::Struct(_, items)) => {
            fields.extend(sorts.iter().zip(items).map(|((_, sort), (_, item))| (sort, item, None)))
        }
        (Data::Enum(_, sorts), Value::Enum(_, tag, variants)) => {
            for (index, ((_, sorts), items)) in (0..).zip(sorts.iter().zip(variants)) {
                let number = terms.int(index);
                let this = Some(terms.eq(*tag, number));
                let items = sorts.iter().zip(items.iter_mut().flatten());
                fields.extend(items.map(|((_, sort), item)| (sort, item, this)));
            }
        }
        _ => {}
    }
    for (data, field, present) in fields {
        let given = [given, present.as_slice()].concat();
        *field = with_collections(terms, data, field, &given, replace)?;
    }
    Ok(key)
}

/// Fresh variables for the parts of a key.
pub(in crate::lower) fn variables(terms: &mut Terms, data: &Data) -> Fit<Vec<Var>> {
    let parts = available_parts(terms, data)?;
    let names = names(data, None);
    assert_eq!(names.len(), parts.len(), "each part of a {data} has a name");

    let variable = |(part, name): (Part, Option<String>)| {
        let anonymous = if part.sort == Sort::Process { "q" } else { "k" };
        terms.variable(name.as_deref().unwrap_or(anonymous), part.sort)
    };
    Ok(parts.into_iter().zip(names).map(variable).collect())
}

/// What the source calls each of the [`parts`] of a key in the field `name`: `term`, or `Vote.term`
/// in a variant. The items of a tuple have no names of their own.
fn names(data: &Data, name: Option<&str>) -> Vec<Option<String>> {
    let own = name.map(String::from);
    match data {
        Data::Unit => vec![],
        Data::Option(inner) if !matches!(**inner, Data::Nat | Data::Phase) => {
            let tag = name.map(|name| format!("{name}.is_some"));
            [tag].into_iter().chain(names(inner, name)).collect()
        }
        Data::Tuple(sorts) => sorts.iter().flat_map(|sort| names(sort, name)).collect(),
        Data::Struct(_, fields) => {
            let of_field = |(field, sort): &(&str, Data)| {
                let is_named = field.starts_with(char::is_alphabetic);
                names(sort, if is_named { Some(field) } else { name })
            };
            fields.iter().flat_map(of_field).collect()
        }
        Data::Enum(enumeration, variants) => {
            let mut all = vec![own.or(Some(format!("{enumeration}.variant")))];
            for (variant, fields) in variants {
                let of_field =
                    |(field, sort): &(&str, Data)| names(sort, Some(&format!("{variant}.{field}")));
                all.extend(fields.iter().flat_map(of_field));
            }
            all
        }
        _ => vec![own],
    }
}

/// The parts of a key that has codes in the place of its collections.
pub(in crate::lower) fn encode(terms: &mut Terms, data: &Data, key: &Value) -> Fit<Vec<Term>> {
    let (zero, one) = (terms.int(0), terms.int(1));
    let mut out = vec![];
    match (data, key) {
        (Data::Unit, _) => {}
        (Data::Bool, Value::Scalar(truth)) => out.push(terms.ite(*truth, one, zero)),
        (Data::Nat | Data::Phase | Data::Pid | Data::Word(_) | Data::Text, Value::Scalar(t)) => {
            out.push(*t)
        }
        (Data::Set(_) | Data::Map(..), Value::Scalar(code)) => out.push(*code),
        (Data::Option(inner), Value::Optional(t)) if matches!(**inner, Data::Nat | Data::Phase) => {
            out.push(*t)
        }
        (Data::Option(inner), Value::Option { .. } | Value::Optional(_)) => {
            let (some, content) = key.parts(terms).ok_or("not an option")?;
            if matches!(**inner, Data::Nat | Data::Phase) {
                let none = terms.int(-1);
                out.push(if let Some(Value::Scalar(t)) = content {
                    terms.ite(some, t, none)
                } else {
                    none
                });
            } else {
                out.push(terms.ite(some, one, zero));
                out.extend(padded(terms, inner, some, content.as_ref())?);
            }
        }
        (Data::Tuple(sorts), Value::Tuple(items)) => {
            sorts.iter().zip(items).try_for_each(|(sort, item)| {
                encode(terms, sort, item).map(|parts| out.extend(parts))
            })?;
        }
        (Data::Struct(_, sorts), Value::Struct(_, fields)) => {
            sorts.iter().zip(fields).try_for_each(|((_, sort), (_, field))| {
                encode(terms, sort, field).map(|parts| out.extend(parts))
            })?;
        }
        (Data::Enum(_, sorts), Value::Enum(_, tag, variants)) => {
            out.push(*tag);
            for (index, ((_, sorts), fields)) in sorts.iter().zip(variants).enumerate() {
                let number = terms.int(index as i64);
                let this = terms.eq(*tag, number);
                for (field, (_, sort)) in sorts.iter().enumerate() {
                    out.extend(padded(
                        terms,
                        sort,
                        this,
                        fields.as_ref().and_then(|fields| fields.get(field)),
                    )?);
                }
            }
        }
        _ => return Err(format!("this {data} is unsupported as a key or element")),
    }
    Ok(out)
}

/// The parts of something that is there only where `present` holds.
fn padded(terms: &mut Terms, data: &Data, present: Term, value: Option<&Value>) -> Fit<Vec<Term>> {
    let fillers: Vec<Term> = parts(data)?.iter().map(|part| filler(terms, part.sort)).collect();
    let Some(value) = value else { return Ok(fillers) };
    let parts = encode(terms, data, value)?.into_iter().zip(fillers);
    Ok(parts.map(|(part, filler)| terms.ite(present, part, filler)).collect())
}

/// The key with these parts. The sort must have [`parts`].
pub(in crate::lower) fn decode(terms: &mut Terms, data: &Data, parts: &[Term]) -> Value {
    let key = next(terms, data, &mut parts.iter().copied());
    let key = with_collections(terms, data, &key, &[], &mut |terms, data, code, _| {
        let code = encode(terms, data, code)?[0];
        contents(terms, data, code)
    });
    key.expect("the sort has parts")
}

/// The key with the next parts, with codes in the place of its collections.
fn next(terms: &mut Terms, data: &Data, parts: &mut dyn Iterator<Item = Term>) -> Value {
    let take = |parts: &mut dyn Iterator<Item = Term>| {
        parts.next().expect("a key has a term for each part")
    };
    let flag = |terms: &mut Terms, part: Term| {
        let one = terms.int(1);
        terms.eq(part, one)
    };
    match data {
        Data::Unit => Value::Unit,
        Data::Set(_) | Data::Map(..) => Value::Scalar(take(parts)),
        Data::Bool => Value::Scalar(flag(terms, take(parts))),
        Data::Nat | Data::Phase | Data::Pid | Data::Word(_) | Data::Text => {
            Value::Scalar(take(parts))
        }
        Data::Option(inner) if matches!(**inner, Data::Nat | Data::Phase) => {
            Value::Optional(take(parts))
        }
        Data::Option(inner) => Value::Option {
            some: flag(terms, take(parts)),
            value: Some(Box::new(next(terms, inner, parts))),
        },
        Data::Tuple(sorts) => {
            Value::Tuple(sorts.iter().map(|sort| next(terms, sort, parts)).collect())
        }
        Data::Struct(name, fields) => Value::Struct(
            name,
            fields.iter().map(|(field, sort)| (*field, next(terms, sort, parts))).collect(),
        ),
        Data::Enum(name, variants) => {
            let tag = take(parts);
            let fields = variants.iter().map(|(_, fields)| {
                Some(fields.iter().map(|(_, sort)| next(terms, sort, parts)).collect())
            });
            Value::Enum(name, tag, fields.collect())
        }
    }
}

/// That these are the parts of `key`.
pub(in crate::lower) fn are_parts_of(
    terms: &mut Terms,
    parts: &[Term],
    data: &Data,
    key: &Value,
) -> Fit<Term> {
    let equations: Vec<Term> = encode(terms, data, key)?
        .into_iter()
        .zip(parts)
        .map(|(own, part)| terms.eq(*part, own))
        .collect();
    Ok(terms.and(equations))
}

/// That the variables are the parts of some key, apart from the range of words.
pub(in crate::lower) fn is_key(terms: &mut Terms, data: &Data, variables: &[Var]) -> Fit<Term> {
    let given = as_terms(terms, variables);
    are_parts(terms, data, &given)
}

fn are_parts(terms: &mut Terms, data: &Data, given: &[Term]) -> Fit<Term> {
    let key = next(terms, data, &mut given.iter().copied());
    let mut conditions = vec![are_parts_of(terms, given, data, &key)?];
    with_collections(terms, data, &key, &[], &mut |terms, data, code, present| {
        let part = encode(terms, data, code)?[0];
        let is_code = is_code(terms, data, part)?;
        let present = terms.and(present.to_vec());
        conditions.push(terms.implies(present, is_code));
        Ok(Value::Unit)
    })?;
    for (part, &t) in parts(data)?.into_iter().zip(given) {
        let [least, most] = part.ends.map(|end| end.map(|end| terms.int(end)));
        conditions.extend(least.map(|least| terms.le(least, t)));
        conditions.extend(most.map(|most| terms.le(t, most)));
    }
    Ok(terms.and(conditions))
}

/// That the table with this code is a value of the sort.
fn is_code(terms: &mut Terms, data: &Data, code: Term) -> Fit<Term> {
    let shape = shape(data)?;
    let variables = shape.variables(terms);
    let row = shape.row(terms, code, &variables);
    let mut conditions = vec![shape.apply(terms, Aspect::Is, &[code])];
    if let Some(len) = row.len {
        let least = terms.int(data.array_len().unwrap_or(0) as i64);
        conditions.push(terms.le(least, len));
        conditions.extend(data.array_len().map(|_| terms.le(len, least)));
    }

    let (key, entry) = columns(data)?;
    let key = key.map(|key| (key, as_terms(terms, &variables)));
    let mut of_row = vec![];
    for (data, given) in key.into_iter().chain([(entry, row.entry)]) {
        of_row.push(are_parts(terms, data, &given)?);
        for (part, t) in parts(data)?.into_iter().zip(given) {
            of_row.extend(part.word.map(|word| within(terms, t, bounds(&word))));
        }
    }
    let of_row = terms.and(of_row);
    let body = terms.implies(row.present, of_row);
    conditions.push(terms.forall(&variables, body));
    Ok(terms.and(conditions))
}

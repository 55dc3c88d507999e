//! Keys of maps and elements of sets as lists of numbers and processes, so that they can be
//! arguments and bound variables.
//!
//! Equal keys have equal parts: a truth value is 0 or 1, and the parts of what is absent are 0.
//!
//! Worked example: the key `(p, Some(v), false)` has the parts p, 1, v, 0, and `(p, None, true)`
//! has p, 0, 0, 1.

use super::{Fit, Value};
use crate::lower::substitute::as_terms;
use crate::term::{Sort, Term, Terms, Var};
use heardof_core::Sort as Data;

/// One part of a key.
pub(crate) struct Part {
    pub(crate) sort: Sort,
    /// The bounds that do not come from a word.
    pub(in crate::lower) ends: [Option<i64>; 2],
    pub(in crate::lower) word: Option<Data>,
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
    let tagged = |cases: usize, contents: Vec<Part>| match contents
        .iter()
        .any(|part| part.sort == Sort::Process)
    {
        true => Err(format!(
            "a key or element with a process id inside of {data} is unsupported; put the id \
             beside it, in a tuple"
        )),
        false => Ok(std::iter::once(number(Sort::Int, 0, Some(cases as i64 - 1)))
            .chain(contents)
            .collect()),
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
        Data::Set(_) | Data::Map(..) => Err(format!(
            "a key or element that contains a {data} is unsupported; use a map with such values, \
             under a number or an id"
        )),
    }
}

/// Fresh variables for the parts of a key.
pub(in crate::lower) fn variables(terms: &mut Terms, data: &Data) -> Fit<Vec<Var>> {
    Ok(parts(data)?
        .into_iter()
        .map(|part| terms.variable(if part.sort == Sort::Process { "q" } else { "k" }, part.sort))
        .collect())
}

/// The parts of a key.
pub(in crate::lower) fn encode(terms: &mut Terms, data: &Data, key: &Value) -> Fit<Vec<Term>> {
    let (zero, one) = (terms.int(0), terms.int(1));
    let mut out = vec![];
    match (data, key) {
        (Data::Unit, _) => {}
        (Data::Bool, Value::Scalar(truth)) => out.push(terms.ite(*truth, one, zero)),
        (Data::Nat | Data::Phase | Data::Pid | Data::Word(_) | Data::Text, Value::Scalar(t)) => {
            out.push(*t)
        }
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
    let zero = terms.int(0);
    let Some(value) = value else { return Ok(vec![zero; parts(data)?.len()]) };
    Ok(encode(terms, data, value)?.into_iter().map(|part| terms.ite(present, part, zero)).collect())
}

/// The key with these parts. The sort must have [`parts`].
pub(in crate::lower) fn decode(terms: &mut Terms, data: &Data, parts: &[Term]) -> Value {
    next(terms, data, &mut parts.iter().copied())
}

fn next(terms: &mut Terms, data: &Data, parts: &mut dyn Iterator<Item = Term>) -> Value {
    let take = |parts: &mut dyn Iterator<Item = Term>| {
        parts.next().expect("a key has a term for each part")
    };
    let flag = |terms: &mut Terms, part: Term| {
        let one = terms.int(1);
        terms.eq(part, one)
    };
    match data {
        Data::Unit | Data::Set(_) | Data::Map(..) => Value::Unit,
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
    let key = decode(terms, data, &given);
    let mut conditions = vec![are_parts_of(terms, &given, data, &key)?];
    for (part, t) in parts(data)?.into_iter().zip(given) {
        let [least, most] = part.ends.map(|end| end.map(|end| terms.int(end)));
        conditions.extend(least.map(|least| terms.le(least, t)));
        conditions.extend(most.map(|most| terms.le(t, most)));
    }
    Ok(terms.and(conditions))
}

//! What it says that symbols have a value: an equation for each symbol, which inside a collection
//! holds for all keys that are present.
//!
//! Worked example: `log′(i)` is `vec![v]` if `len_of_log′(i) = 1` and
//! `∀k. 1 ≤ k ≤ len_of_log′(i) ⇒ log_at′(i, k) = v`.

use super::{Length, Symbols};
use crate::lower::substitute::{as_terms, for_all};
use crate::lower::value::{Fit, Value};
use crate::term::{Term, Terms, Var};

/// `∀ bound. given ⇒ symbol = value`
#[derive(Clone, Debug)]
pub(in crate::lower) struct Equation {
    /// An application, to the given arguments and then to `bound`.
    pub(in crate::lower) symbol: Term,
    pub(in crate::lower) value: Term,
    /// The places and keys of the collections around the symbol. They are the same in all equations
    /// of a symbol.
    pub(in crate::lower) bound: Vec<Var>,
    /// Inside a collection: that the part is present. Otherwise true.
    pub(in crate::lower) given: Term,
}

impl Equation {
    pub(in crate::lower) fn formula(&self, terms: &mut Terms) -> Term {
        let same = terms.eq(self.symbol, self.value);
        let body = terms.implies(self.given, same);
        for_all(terms, &self.bound, body)
    }
    /// The same for absent parts as well. This defines what stands in their place, so it suits a
    /// symbol that is only copied.
    pub(in crate::lower) fn everywhere(&self, terms: &mut Terms) -> Term {
        Equation { given: terms.bool(true), ..self.clone() }.formula(terms)
    }
}

/// Where in a value some symbols stand.
#[derive(Clone)]
struct Site {
    arguments: Vec<Term>,
    bound: Vec<Var>,
    present: Term,
    in_collection: bool,
}

impl Site {
    fn only_if(&self, terms: &mut Terms, condition: Term) -> Site {
        Site { present: terms.and([self.present, condition]), ..self.clone() }
    }
    fn equation(&self, terms: &mut Terms, symbol: Term, value: Term) -> Equation {
        let given = if self.in_collection { self.present } else { terms.bool(true) };
        Equation { symbol, value, bound: self.bound.clone(), given }
    }
}

impl Symbols {
    /// What it says that the symbols at `arguments` are `value`: one equation for each symbol of
    /// which something is known.
    pub(in crate::lower) fn equations(
        &self,
        terms: &mut Terms,
        arguments: &[Term],
        value: &Value,
        out: &mut Vec<Equation>,
    ) -> Fit<()> {
        let site = Site {
            arguments: arguments.to_vec(),
            bound: vec![],
            present: terms.bool(true),
            in_collection: false,
        };
        self.equate(terms, &site, value, out)
    }

    fn equate(
        &self,
        terms: &mut Terms,
        site: &Site,
        value: &Value,
        out: &mut Vec<Equation>,
    ) -> Fit<()> {
        let mut is = |terms: &mut Terms, fun, value| {
            let symbol = terms.app(fun, &site.arguments);
            out.push(site.equation(terms, symbol, value));
            symbol
        };
        match (self, value) {
            (Symbols::Unit | Symbols::Nothing | Symbols::Unknown(_), _) => {}
            (Symbols::Scalar(fun), Value::Scalar(t))
            | (Symbols::Optional(fun), Value::Optional(t))
            | (Symbols::Set(fun), Value::Set(Some(t))) => _ = is(terms, *fun, *t),
            (Symbols::Set(fun), Value::Set(None)) => {
                let empty =
                    terms.empty_set(terms.symbol(*fun).result.element().ok_or("not a set")?);
                is(terms, *fun, empty);
            }
            (Symbols::Optional(fun), Value::Option { some, value }) => {
                let none = terms.int(-1);
                let number = match value.as_deref() {
                    None => none,
                    Some(Value::Scalar(t)) => terms.ite(*some, *t, none),
                    Some(other) => return Err(other.is_not("a number")),
                };
                is(terms, *fun, number);
            }
            (Symbols::Option(fun, inner), Value::Option { .. } | Value::Optional(_)) => {
                let (some, value) = value.parts(terms).ok_or("not an option")?;
                let some = is(terms, *fun, some);
                if let Some(value) = value {
                    let site = site.only_if(terms, some);
                    inner.equate(terms, &site, &value, out)?;
                }
            }
            (Symbols::Tuple(items), Value::Tuple(values)) => {
                items.iter().zip(values).try_for_each(|(s, v)| s.equate(terms, site, v, out))?;
            }
            (Symbols::Struct(_, fields), Value::Struct(_, values)) => {
                fields
                    .iter()
                    .zip(values)
                    .try_for_each(|((_, s), (_, v))| s.equate(terms, site, v, out))?;
            }
            (Symbols::Enum(_, tag, families), Value::Enum(_, number, variants)) => {
                let tag = is(terms, *tag, *number);
                for (index, (family, values)) in families.iter().zip(variants).enumerate() {
                    let Some(values) = values else { continue };
                    let number = terms.int(index as i64);
                    let this = terms.eq(tag, number);
                    let site = site.only_if(terms, this);
                    family
                        .iter()
                        .zip(values)
                        .try_for_each(|(s, v)| s.equate(terms, &site, v, out))?;
                }
            }
            (Symbols::Sequence { .. } | Symbols::Map { .. }, _) => {
                self.equate_collection(terms, site, value, out)?
            }
            _ => return Err(value.is_not("a value in the shape of its field")),
        }
        Ok(())
    }

    fn equate_collection(
        &self,
        terms: &mut Terms,
        site: &Site,
        value: &Value,
        out: &mut Vec<Equation>,
    ) -> Fit<()> {
        let contents = self.contents(terms, &site.arguments).ok_or("not a collection")?;
        let (own, bound) =
            (as_terms(terms, contents.variables), [&site.bound, contents.variables].concat());
        let inner = match (self, value) {
            (Symbols::Sequence { len, .. }, Value::Sequence(sequence)) => {
                let symbol = len.at(terms, &site.arguments);
                match *len {
                    Length::Symbol(_) => out.push(site.equation(terms, symbol, sequence.len)),
                    Length::Fixed(_) if symbol == sequence.len => {}
                    Length::Fixed(len) => {
                        return Err(format!(
                            "an array of {len} gets a value that may have another length; use a \
                             `Vec`"
                        ));
                    }
                }
                sequence.at(terms, own[0])
            }
            (Symbols::Map { .. }, Value::Map(_) | Value::Set(None)) => {
                let (guard, payload) =
                    if let Value::Map(map) = value { Some(map.at(terms, &own)) } else { None }
                        .unzip();
                let value = guard.unwrap_or_else(|| terms.bool(false));
                out.push(Equation {
                    symbol: contents.present,
                    value,
                    bound: bound.clone(),
                    given: site.present,
                });
                payload
            }
            _ => return Err(value.is_not("a value in the shape of its field")),
        };
        let site = Site {
            arguments: contents.arguments,
            bound,
            present: terms.and([site.present, contents.present]),
            in_collection: true,
        };
        inner.map_or(Ok(()), |inner| contents.symbols.equate(terms, &site, &inner, out))
    }
}

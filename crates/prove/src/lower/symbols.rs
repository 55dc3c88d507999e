//! Families of symbols: a field, an input, a parameter or an aggregate of any sort is a few symbols
//! of scalar sorts.
//!
//! Worked example: the field `decision: Option<V>` is `has_decision : Process → Bool` and
//! `decision : Process → Value`; the field `ts: Option<Phase>` is `ts : Process → Time`, −1 for
//! `None`. The field `log: Vec<Entry>` is `len_of_log : Process → Int` and
//! `log_at_term : Process × Int → Time`; the field `votes: Map<Phase, V>` is
//! `key_of_votes : Process × Time → Bool` and `votes_at : Process × Time → Value`.

mod equations;

pub(super) use equations::Equation;

use super::reserved::Reserved;
use super::substitute::as_terms;
use super::value::{Fit, Map, Sequence, Value, is_place, keys};
use crate::term::{Fun, Role, Sort, Term, Terms, Var};
use heardof_core::Sort as Data;
use heardof_core::datum::shown_field;
use heardof_core::roles::MAP_FIELD;

/// The symbols of one thing, in the shape of its sort.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Symbols {
    Unit,
    Scalar(Fun),
    Option(Fun, Box<Symbols>),
    Optional(Fun),
    /// A literal `None`.
    Nothing,
    Tuple(Vec<Symbols>),
    Struct(&'static str, Vec<(&'static str, Symbols)>),
    Enum(&'static str, Fun, Vec<Vec<Symbols>>),
    Set(Fun),
    /// The symbols of the entry have the place as a further argument.
    Sequence {
        len: Length,
        place: Var,
        entry: Box<Symbols>,
    },
    /// A map or a set of records. `has` and the symbols of the payload have the parts of a key as
    /// further arguments.
    Map {
        sort: Data,
        variables: Vec<Var>,
        has: Fun,
        payload: Box<Symbols>,
    },
    /// A collection that has no symbols, and why.
    Unknown(String),
}

/// The length of a `Vec` or of an array.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Length {
    Symbol(Fun),
    Fixed(i64),
}

/// The symbols inside of a collection, at its own variables.
pub(super) struct Contents<'s> {
    pub(super) symbols: &'s Symbols,
    pub(super) variables: &'s [Var],
    /// Those of the collection, then the variables.
    pub(super) arguments: Vec<Term>,
    /// That the collection has this place or key.
    pub(super) present: Term,
}

/// Where symbols are declared: their arguments and what they are.
#[derive(Clone, Copy)]
pub(super) struct Declared<'a> {
    pub(super) arguments: &'a [Sort],
    pub(super) role: Role,
}

/// The data sort of elements of semilattices, of which nothing else is known: see `lattice`.
pub(super) const ELEMENT: Data = Data::Word("element");
/// The first sort that the lowering declares.
pub(super) const LATTICE: Sort = Sort::Opaque(0);

/// The sort with [`ELEMENT`] in the place of lattices.
pub(super) fn without(sort: &Data, lattices: &[Data]) -> Data {
    let plain = |sort: &Data| without(sort, lattices);
    let boxed = |sort: &Data| Box::new(plain(sort));
    let fields = |fields: &[(&'static str, Data)]| {
        fields.iter().map(|(name, sort)| (*name, plain(sort))).collect()
    };
    if lattices.contains(sort) {
        return ELEMENT;
    }
    match sort {
        Data::Option(s) => Data::Option(boxed(s)),
        Data::Set(s) => Data::Set(boxed(s)),
        Data::Map(k, v) => Data::Map(boxed(k), boxed(v)),
        Data::Tuple(sorts) => Data::Tuple(sorts.iter().map(plain).collect()),
        Data::Struct(name, parts) => Data::Struct(name, fields(parts)),
        Data::Enum(name, variants) => {
            Data::Enum(name, variants.iter().map(|(name, parts)| (*name, fields(parts))).collect())
        }
        other => other.clone(),
    }
}

/// The sort of scalars of a data sort.
pub(super) fn scalar(data: &Data) -> Option<Sort> {
    Some(match data {
        data if *data == ELEMENT => LATTICE,
        Data::Bool => Sort::Bool,
        Data::Nat => Sort::Int,
        Data::Word(_) | Data::Text => Sort::Value,
        Data::Pid => Sort::Process,
        Data::Phase => Sort::Time,
        _ => return None,
    })
}

/// The sort of elements, if a set of them is a single term.
pub(super) fn element_sort(data: &Data) -> Option<Sort> {
    scalar(data).filter(|sort| *sort != Sort::Bool)
}

/// The name of a field of the struct `of`, which is called `name`.
pub(crate) fn field_name(name: &str, of: &Data, field: &str) -> String {
    match name {
        "" => field.replace('$', "adversary_"),
        _ if of.as_btree().is_some() || of.as_roles().is_some() => name.into(),
        _ => format!("{name}_{}", shown_field(field)),
    }
}

impl Length {
    fn at(self, terms: &mut Terms, arguments: &[Term]) -> Term {
        match self {
            Length::Symbol(fun) => terms.app(fun, arguments),
            Length::Fixed(len) => terms.int(len),
        }
    }
}

impl Declared<'_> {
    fn symbol(self, terms: &mut Terms, name: &str, sort: Sort) -> Fun {
        terms.declare(&Reserved::avoided(name), self.arguments, sort, self.role)
    }
}

impl Symbols {
    /// Declares what a thing of sort `data` called `name` needs. `prime` goes behind every name.
    pub(super) fn declare(
        terms: &mut Terms,
        (name, prime): (&str, &str),
        data: &Data,
        of: Declared<'_>,
    ) -> Symbols {
        let mut symbol = |stem: &str, sort| of.symbol(terms, &format!("{stem}{prime}"), sort);
        match data {
            Data::Unit => Symbols::Unit,
            Data::Bool | Data::Nat | Data::Word(_) | Data::Text | Data::Pid | Data::Phase => {
                Symbols::Scalar(symbol(name, scalar(data).expect("these sorts are scalar")))
            }
            Data::Option(inner) => match **inner {
                Data::Nat => Symbols::Optional(symbol(name, Sort::Int)),
                Data::Phase => Symbols::Optional(symbol(name, Sort::Time)),
                _ => {
                    let some = symbol(&format!("has_{name}"), Sort::Bool);
                    Symbols::Option(
                        some,
                        Box::new(Symbols::declare(terms, (name, prime), inner, of)),
                    )
                }
            },
            Data::Set(element) => {
                match element_sort(element).filter(|sort| *sort != LATTICE).and_then(Sort::set) {
                    Some(sort) => Symbols::Set(symbol(name, sort)),
                    None => Symbols::of_map(terms, (name, prime), (element, &Data::Unit), of),
                }
            }
            Data::Map(_, entry) if data.as_sequence().is_some() => {
                let len = match data.array_len() {
                    Some(len) => Length::Fixed(len as i64),
                    None => Length::Symbol(symbol(&format!("len_of_{name}"), Sort::Int)),
                };
                let inner = Declared { arguments: &[of.arguments, &[Sort::Int]].concat(), ..of };
                let entry =
                    Box::new(Symbols::declare(terms, (&format!("{name}_at"), prime), entry, inner));
                Symbols::Sequence { len, place: terms.variable("k", Sort::Int), entry }
            }
            Data::Map(key, payload) => Symbols::of_map(terms, (name, prime), (key, payload), of),
            Data::Tuple(sorts) => {
                let part =
                    |(k, sort)| Symbols::declare(terms, (&format!("{name}_{k}"), prime), sort, of);
                Symbols::Tuple(sorts.iter().enumerate().map(part).collect())
            }
            Data::Struct(type_name, fields) => {
                let part = |(field, sort): &(&'static str, Data)| {
                    (
                        *field,
                        Symbols::declare(terms, (&field_name(name, data, field), prime), sort, of),
                    )
                };
                Symbols::Struct(type_name, fields.iter().map(part).collect())
            }
            Data::Enum(type_name, variants) => {
                let tag = symbol(name, Sort::Int);
                let mut families = vec![];
                for (variant, fields) in variants {
                    let part = |(field, sort): &(&'static str, Data)| {
                        Symbols::declare(
                            terms,
                            (&format!("{name}_{variant}_{field}"), prime),
                            sort,
                            of,
                        )
                    };
                    families.push(fields.iter().map(part).collect());
                }
                Symbols::Enum(type_name, tag, families)
            }
        }
    }

    fn of_map(
        terms: &mut Terms,
        (name, prime): (&str, &str),
        (key, payload): (&Data, &Data),
        of: Declared<'_>,
    ) -> Symbols {
        let variables = match keys::variables(terms, key) {
            Ok(variables) => variables,
            Err(reason) => return Symbols::Unknown(reason),
        };
        let arguments: Vec<Sort> = of
            .arguments
            .iter()
            .copied()
            .chain(variables.iter().map(|v| terms.variable_sort(*v)))
            .collect();
        let inner = Declared { arguments: &arguments, ..of };
        let has = inner.symbol(terms, &format!("key_of_{name}{prime}"), Sort::Bool);
        let payload =
            Box::new(Symbols::declare(terms, (&format!("{name}_at"), prime), payload, inner));
        Symbols::Map { sort: key.clone(), variables, has, payload }
    }

    /// Declares symbols in the shape of `value`.
    pub(super) fn like(
        terms: &mut Terms,
        name: &str,
        value: &Value,
        of: Declared<'_>,
    ) -> Fit<Symbols> {
        let mut symbol = |stem: &str, sort| terms.declare(stem, of.arguments, sort, of.role);
        Ok(match value {
            Value::Unit => Symbols::Unit,
            Value::Scalar(t) => {
                let sort = terms.sort(*t);
                Symbols::Scalar(terms.declare(name, of.arguments, sort, of.role))
            }
            Value::Optional(t) => {
                let sort = terms.sort(*t);
                Symbols::Optional(terms.declare(name, of.arguments, sort, of.role))
            }
            Value::Option { value: None, .. } => Symbols::Nothing,
            Value::Option { value: Some(value), .. } => {
                let some = symbol(&format!("has_{name}"), Sort::Bool);
                Symbols::Option(some, Box::new(Symbols::like(terms, name, value, of)?))
            }
            Value::Tuple(items) => {
                let part = |(k, value)| Symbols::like(terms, &format!("{name}_{k}"), value, of);
                Symbols::Tuple(items.iter().enumerate().map(part).collect::<Fit<_>>()?)
            }
            Value::Struct(type_name, fields) => {
                let part = |(field, value): &(&'static str, Value)| {
                    Ok((*field, Symbols::like(terms, &format!("{name}_{field}"), value, of)?))
                };
                Symbols::Struct(type_name, fields.iter().map(part).collect::<Fit<_>>()?)
            }
            Value::Enum(type_name, tag, variants) => {
                let sort = terms.sort(*tag);
                let tag = terms.declare(name, of.arguments, sort, of.role);
                let mut families = vec![];
                for (k, fields) in variants.iter().enumerate() {
                    let part = |(field, value)| {
                        Symbols::like(terms, &format!("{name}_{k}_{field}"), value, of)
                    };
                    families
                        .push(fields.iter().flatten().enumerate().map(part).collect::<Fit<_>>()?);
                }
                Symbols::Enum(type_name, tag, families)
            }
            Value::Set(Some(t)) => {
                let sort = terms.sort(*t);
                Symbols::Set(terms.declare(name, of.arguments, sort, of.role))
            }
            _ => return Err(format!("no symbols for {value:?}")),
        })
    }

    /// The variables and the payload of the map, if these are the symbols of an assignment of roles.
    /// That map has every process as a key, so no formula uses its symbol `has`.
    fn as_roles(&self) -> Option<(&[Var], &Symbols)> {
        let Symbols::Struct(_, fields) = self else { return None };
        match fields.as_slice() {
            [(MAP_FIELD, Symbols::Map { sort: Data::Pid, variables, payload, .. })] => {
                Some((variables, payload))
            }
            _ => None,
        }
    }

    /// The symbols of the role of a process, if these parameters have roles.
    pub(super) fn role(&self) -> Option<&Symbols> {
        let Symbols::Struct(_, fields) = self else { return None };
        let own = self.as_roles().map(|(_, role)| role);
        own.or_else(|| fields.iter().find_map(|(_, field)| field.role()))
    }

    /// The value at some arguments.
    pub(super) fn at(&self, terms: &mut Terms, arguments: &[Term]) -> Value {
        match self {
            Symbols::Struct(name, _) if let Some((variables, role)) = self.as_roles() => {
                let inner = [arguments, &as_terms(terms, variables)].concat();
                let role = role.at(terms, &inner);
                let map = Map::new(Data::Pid, variables.to_vec(), terms.bool(true), role);
                Value::Struct(name, vec![(MAP_FIELD, Value::Map(map))])
            }
            Symbols::Unit => Value::Unit,
            Symbols::Nothing => Value::none(terms),
            Symbols::Scalar(fun) => Value::Scalar(terms.app(*fun, arguments)),
            Symbols::Optional(fun) => Value::Optional(terms.app(*fun, arguments)),
            Symbols::Option(some, value) => Value::Option {
                some: terms.app(*some, arguments),
                value: Some(Box::new(value.at(terms, arguments))),
            },
            Symbols::Tuple(items) => {
                Value::Tuple(items.iter().map(|s| s.at(terms, arguments)).collect())
            }
            Symbols::Struct(name, fields) => Value::Struct(
                name,
                fields.iter().map(|(field, s)| (*field, s.at(terms, arguments))).collect(),
            ),
            Symbols::Enum(name, tag, variants) => {
                let tag = terms.app(*tag, arguments);
                // A message chosen from a mailbox has no symbols for a variant that is never sent:
                // its fields are unknown, not empty.
                let known = |fields: &Vec<Symbols>| {
                    (!fields.is_empty())
                        .then(|| fields.iter().map(|s| s.at(terms, arguments)).collect())
                };
                Value::Enum(name, tag, variants.iter().map(known).collect())
            }
            Symbols::Set(fun) => Value::Set(Some(terms.app(*fun, arguments))),
            Symbols::Unknown(reason) => Value::Unknown(reason.clone()),
            Symbols::Sequence { len, place, entry } => {
                let inner = [arguments, &[terms.var(*place)]].concat();
                Value::Sequence(Sequence::new(
                    len.at(terms, arguments),
                    *place,
                    Some(entry.at(terms, &inner)),
                ))
            }
            Symbols::Map { sort, variables, has, payload } => {
                let inner = [arguments, &as_terms(terms, variables)].concat();
                Value::Map(Map::new(
                    sort.clone(),
                    variables.clone(),
                    terms.app(*has, &inner),
                    payload.at(terms, &inner),
                ))
            }
        }
    }

    /// What is inside, if these are the symbols of a sequence or a map.
    pub(super) fn contents(&self, terms: &mut Terms, arguments: &[Term]) -> Option<Contents<'_>> {
        match self {
            Symbols::Sequence { len, place, entry } => {
                let (len, own) = (len.at(terms, arguments), terms.var(*place));
                let (arguments, present) =
                    ([arguments, &[own]].concat(), is_place(terms, own, len));
                Some(Contents {
                    symbols: entry,
                    variables: std::slice::from_ref(place),
                    arguments,
                    present,
                })
            }
            Symbols::Map { variables, has, payload, .. } => {
                let arguments = [arguments, &as_terms(terms, variables)].concat();
                Some(Contents {
                    symbols: payload,
                    variables,
                    present: terms.app(*has, &arguments),
                    arguments,
                })
            }
            _ => None,
        }
    }

    /// The field of this name, if these are the symbols of a struct.
    pub(super) fn part(&self, name: &str) -> Option<&Symbols> {
        let Symbols::Struct(_, fields) = self else { return None };
        fields.iter().find(|(field, _)| *field == name).map(|(_, symbols)| symbols)
    }

    /// Why a part of the value has no symbols, if one has none.
    pub(super) fn unknown(&self) -> Option<&str> {
        match self {
            Symbols::Unknown(reason) => Some(reason),
            Symbols::Unit
            | Symbols::Nothing
            | Symbols::Scalar(_)
            | Symbols::Optional(_)
            | Symbols::Set(_) => None,
            Symbols::Option(_, inner)
            | Symbols::Sequence { entry: inner, .. }
            | Symbols::Map { payload: inner, .. } => inner.unknown(),
            Symbols::Tuple(parts) => parts.iter().find_map(Symbols::unknown),
            Symbols::Struct(_, fields) => fields.iter().find_map(|(_, field)| field.unknown()),
            Symbols::Enum(_, _, variants) => variants.iter().flatten().find_map(Symbols::unknown),
        }
    }

    /// All symbols.
    pub(super) fn leaves(&self, out: &mut Vec<Fun>) {
        match self {
            Symbols::Unit | Symbols::Nothing | Symbols::Unknown(_) => {}
            Symbols::Scalar(fun) | Symbols::Optional(fun) | Symbols::Set(fun) => out.push(*fun),
            Symbols::Sequence { len: Length::Fixed(_), entry, .. } => entry.leaves(out),
            Symbols::Sequence { len: Length::Symbol(fun), entry: inner, .. }
            | Symbols::Map { has: fun, payload: inner, .. } => {
                out.push(*fun);
                inner.leaves(out);
            }
            Symbols::Option(some, value) => {
                out.push(*some);
                value.leaves(out);
            }
            Symbols::Tuple(items) => items.iter().for_each(|s| s.leaves(out)),
            Symbols::Struct(_, fields) => fields.iter().for_each(|(_, s)| s.leaves(out)),
            Symbols::Enum(_, tag, variants) => {
                out.push(*tag);
                variants.iter().flatten().for_each(|s| s.leaves(out));
            }
        }
    }

    /// In which range numbers are: for each symbol what is true of it at `arguments`, where `given`
    /// holds. What stands in the place of an absent value is in no range. Places, keys and elements
    /// remain as free variables.
    pub(super) fn ranges(
        &self,
        terms: &mut Terms,
        arguments: &[Term],
        given: Term,
        out: &mut Vec<(Fun, Term)>,
    ) {
        let mut within = |terms: &mut Terms, fun: Fun, least: i64, most: Option<i64>| {
            let (value, least) = (terms.app(fun, arguments), terms.int(least));
            let mut bounds = vec![terms.le(least, value)];
            if let Some(most) = most {
                let most = terms.int(most);
                bounds.push(terms.le(value, most));
            }
            let bounds = terms.and(bounds);
            out.push((fun, terms.implies(given, bounds)));
        };
        match self {
            _ if let Some((variables, role)) = self.as_roles() => {
                let inner = [arguments, &as_terms(terms, variables)].concat();
                role.ranges(terms, &inner, given, out);
            }
            Symbols::Scalar(fun) if matches!(terms.symbol(*fun).result, Sort::Int | Sort::Time) => {
                within(terms, *fun, 0, None)
            }
            Symbols::Set(fun)
                if let Some(sort @ (Sort::Int | Sort::Time)) =
                    terms.symbol(*fun).result.element() =>
            {
                let variable = terms.variable("e", sort);
                let (element, set, zero) =
                    (terms.var(variable), terms.app(*fun, arguments), terms.int(0));
                let (inside, natural) = (terms.member(element, set), terms.le(zero, element));
                let given = terms.and([given, inside]);
                out.push((*fun, terms.implies(given, natural)));
            }
            Symbols::Unit
            | Symbols::Nothing
            | Symbols::Unknown(_)
            | Symbols::Scalar(_)
            | Symbols::Set(_) => {}
            Symbols::Sequence { .. } | Symbols::Map { .. } => {
                if let Symbols::Sequence { len: Length::Symbol(len), .. } = self {
                    within(terms, *len, 0, None);
                }
                let contents = self.contents(terms, arguments).expect("a collection has contents");
                let given = terms.and([given, contents.present]);
                if let Symbols::Map { sort, variables, has, .. } = self {
                    let is_key = keys::is_key(terms, sort, variables)
                        .expect("a map with symbols has keys with parts");
                    out.push((*has, terms.implies(given, is_key)));
                }
                contents.symbols.ranges(terms, &contents.arguments, given, out);
            }
            Symbols::Optional(fun) => within(terms, *fun, -1, None),
            Symbols::Option(some, value) => {
                let some = terms.app(*some, arguments);
                let given = terms.and([given, some]);
                value.ranges(terms, arguments, given, out);
            }
            Symbols::Tuple(items) => {
                items.iter().for_each(|s| s.ranges(terms, arguments, given, out))
            }
            Symbols::Struct(_, fields) => {
                fields.iter().for_each(|(_, s)| s.ranges(terms, arguments, given, out))
            }
            Symbols::Enum(_, tag, variants) => {
                within(terms, *tag, 0, Some(variants.len() as i64 - 1));
                for (k, fields) in variants.iter().enumerate() {
                    let (tag, number) = (terms.app(*tag, arguments), terms.int(k as i64));
                    let this = terms.eq(tag, number);
                    let given = terms.and([given, this]);
                    fields.iter().for_each(|s| s.ranges(terms, arguments, given, out));
                }
            }
        }
    }
}

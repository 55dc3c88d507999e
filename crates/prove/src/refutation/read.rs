//! The state of a process in a finite model, as Rust would write it.
//!
//! Worked example: `has_decision_(p1)` is true and `decision_(p1)` is 0, so p1's field `decision`
//! is `Some(0)` after the round. [`Datum::parse`](heardof_core::Datum::parse) reads what is written
//! here. The names are those that the lowering gives.

use crate::finite::{Element, Model};
use crate::lower::record::{Aspect, Nested, Reserved, available_parts, field_name, shape};
use crate::term::{Fun, Terms};
use heardof_core::datum::shown_field;
use heardof_core::{Pid, Sort};

/// The most entries of a sequence that are written out.
const MAX_ENTRIES: i64 = 256;

/// A reader of one model.
#[derive(Clone, Copy)]
pub(super) struct Reader<'a> {
    pub(super) terms: &'a Terms,
    pub(super) model: &'a Model,
}

impl Reader<'_> {
    /// The symbol of this name, if the model says something of it.
    pub(super) fn symbol(&self, name: &str) -> Option<Fun> {
        self.terms.find(&Reserved::avoided(name)).filter(|fun| self.model.tables.contains_key(fun))
    }
    /// What the model says of a symbol; none where no formula mentions it.
    pub(super) fn element(&self, name: &str, at: &[Element]) -> Option<&Element> {
        let fun =
            self.symbol(name).filter(|fun| self.terms.symbol(*fun).arguments.len() == at.len())?;
        self.model.apply(fun, at)
    }

    /// An element a of a semilattice as a set: {b : a ⋢ b}. Then a ⊑ c is inclusion, and the join
    /// is the union.
    fn beyond(&self, a: u32) -> Vec<String> {
        let elements = 0..self.model.opaque.first().copied().unwrap_or(0);
        let below = |b: &u32| {
            self.element("below", &[Element::Member(a), Element::Member(*b)])
                == Some(&Element::Bool(true))
        };
        elements.filter(|b| !below(b)).map(|b| b.to_string()).collect()
    }

    /// Whether a process does not follow the text.
    pub(super) fn is_faulty(&self, p: Pid) -> bool {
        self.element("faulty", &[Element::Member(p.index() as u32)]) == Some(&Element::Bool(true))
    }

    /// Whether `to` receives from `from` something that may never have been sent.
    pub(super) fn is_forged(&self, from: u32, to: u32) -> bool {
        let is_altered = self.element("altered", &[Element::Member(from), Element::Member(to)])
            == Some(&Element::Bool(true));
        is_altered || self.is_faulty(Pid::new(from as usize))
    }

    /// The symbols that a thing of a sort consists of, without primes.
    pub(super) fn symbols(name: &str, sort: &Sort) -> Vec<String> {
        let name = &*field_name("", sort, name);
        match sort {
            Sort::Unit => vec![],
            Sort::Option(inner) if matches!(**inner, Sort::Phase | Sort::Nat) => {
                vec![name.to_string()]
            }
            Sort::Option(inner) => {
                std::iter::once(format!("has_{name}")).chain(Self::symbols(name, inner)).collect()
            }
            Sort::Tuple(sorts) => sorts
                .iter()
                .enumerate()
                .flat_map(|(k, sort)| Self::symbols(&format!("{name}_{k}"), sort))
                .collect(),
            Sort::Struct(_, fields) => fields
                .iter()
                .flat_map(|(field, of)| Self::symbols(&field_name(name, sort, field), of))
                .collect(),
            Sort::Set(element) if !is_scalar(element) => {
                vec![name.to_string(), format!("key_of_{name}")]
            }
            Sort::Map(_, entry) => {
                let own = if sort.as_sequence().is_some() {
                    format!("len_of_{name}")
                } else {
                    format!("key_of_{name}")
                };
                std::iter::once(own).chain(Self::symbols(&format!("{name}_at"), entry)).collect()
            }
            Sort::Enum(_, variants) => {
                let of = |(variant, fields): &heardof_core::datum::Variant| -> Vec<String> {
                    fields
                        .iter()
                        .flat_map(|(field, sort)| {
                            Self::symbols(&format!("{name}_{variant}_{field}"), sort)
                        })
                        .collect()
                };
                std::iter::once(name.to_string()).chain(variants.iter().flat_map(of)).collect()
            }
            _ => vec![name.to_string()],
        }
    }

    /// A thing of a sort, `prime` behind the names of its symbols. What no formula mentions can be
    /// anything, and is the least there is.
    pub(super) fn text(&self, name: &str, prime: &str, sort: &Sort, at: &[Element]) -> String {
        let name = &*field_name("", sort, name);
        let element = |name: &str| self.element(&format!("{name}{prime}"), at);
        let number = |name: &str, otherwise: i64| {
            if let Some(Element::Number(k)) = element(name) { *k } else { otherwise }
        };
        match sort {
            Sort::Unit => "()".into(),
            Sort::Bool => (element(name) == Some(&Element::Bool(true))).to_string(),
            Sort::Option(inner) if matches!(**inner, Sort::Phase | Sort::Nat) => {
                match number(name, -1) {
                    -1 => "None".into(),
                    _ => format!("Some({})", self.text(name, prime, inner, at)),
                }
            }
            Sort::Option(inner) => match element(&format!("has_{name}")) {
                Some(Element::Bool(true)) => format!("Some({})", self.text(name, prime, inner, at)),
                _ => "None".into(),
            },
            Sort::Tuple(sorts) => {
                let parts = sorts
                    .iter()
                    .enumerate()
                    .map(|(k, sort)| self.text(&format!("{name}_{k}"), prime, sort, at));
                format!("({})", parts.collect::<Vec<_>>().join(", "))
            }
            _ if let Some(role) = sort.as_roles() => {
                let name = if name.is_empty() { heardof_core::roles::PARAMETER } else { name };
                let entry = |p: u32| {
                    let at = [at, &[Element::Member(p)]].concat();
                    format!("p{p}: {}", self.text(&format!("{name}_at"), prime, role, &at))
                };
                format!("{{{}}}", Vec::from_iter((0..self.model.n).map(entry)).join(", "))
            }
            _ if let Some(contents) = sort.as_btree() => self.text(name, prime, contents, at),
            Sort::Map(_, entry) if sort.as_sequence().is_some() => {
                let len = sort
                    .array_len()
                    .map_or_else(|| number(&format!("len_of_{name}"), 0), |len| len as i64);
                let entry = |place| {
                    self.text(
                        &format!("{name}_at"),
                        prime,
                        entry,
                        &[at, &[Element::Number(place)]].concat(),
                    )
                };
                let more = (len > MAX_ENTRIES).then(|| "..".to_string());
                format!(
                    "[{}]",
                    (1..=len.min(MAX_ENTRIES))
                        .map(entry)
                        .chain(more)
                        .collect::<Vec<_>>()
                        .join(", ")
                )
            }
            Sort::Map(key, payload) => self.entries(name, prime, (key, Some(payload)), at),
            Sort::Set(key) if !is_scalar(key) && element(name).is_none() => {
                self.entries(name, prime, (key, None), at)
            }
            Sort::Struct(type_name, fields) => self.fields(type_name, fields, name, prime, at),
            Sort::Enum(_, variants) => {
                match usize::try_from(number(name, 0)).ok().and_then(|k| variants.get(k)) {
                    Some((variant, fields)) => {
                        self.fields(variant, fields, &format!("{name}_{variant}"), prime, at)
                    }
                    None => "?".into(),
                }
            }
            Sort::Set(inner) => {
                let of = match element(name) {
                    Some(Element::Set(set)) => set.iter().map(|e| scalar(inner, e)).collect(),
                    Some(Element::Member(k)) => self.beyond(*k),
                    _ => vec![],
                };
                format!("{{{}}}", of.join(", "))
            }
            _ => scalar(sort, element(name).unwrap_or(&Element::Number(0))),
        }
    }

    /// A map, or a set of records. One with infinitely many keys ends with `..`.
    fn entries(
        &self,
        name: &str,
        prime: &str,
        (key, payload): (&Sort, Option<&Sort>),
        at: &[Element],
    ) -> String {
        let table =
            self.symbol(&format!("key_of_{name}{prime}")).map(|fun| &self.model.tables[&fun]);
        let present = table
            .into_iter()
            .flatten()
            .filter(|(arguments, has)| arguments.starts_with(at) && **has == Element::Bool(true));
        let (infinite, finite): (Vec<_>, Vec<_>) =
            present.partition(|(arguments, _)| arguments.contains(&Element::Elsewhere));
        let entry = |(arguments, _): (&Vec<Element>, _)| {
            let key = key_text(*self, key, &mut arguments[at.len()..].iter());
            match payload {
                Some(payload) => format!(
                    "{key}: {}",
                    self.text(&format!("{name}_at"), prime, payload, arguments)
                ),
                None => key,
            }
        };
        let more = (!infinite.is_empty()).then(|| "..".to_string());
        format!("{{{}}}", finite.into_iter().map(entry).chain(more).collect::<Vec<_>>().join(", "))
    }

    fn fields(
        &self,
        of: &str,
        fields: &[(&'static str, Sort)],
        name: &str,
        prime: &str,
        at: &[Element],
    ) -> String {
        record(of, fields, &mut |field, sort| {
            self.text(&field_name(name, &Sort::Unit, field), prime, sort, at)
        })
    }
}

/// Whether the formulas describe every part of a value of this sort.
pub(super) fn has_symbols(terms: &Terms, sort: &Sort) -> bool {
    !sort.any(&|part| match part {
        Sort::Set(key) | Sort::Map(key, _) if part.as_sequence().is_none() => {
            available_parts(terms, key).is_err()
        }
        _ => false,
    })
}

/// Whether a set of these is one symbol.
fn is_scalar(element: &Sort) -> bool {
    matches!(element, Sort::Nat | Sort::Word(_) | Sort::Text | Sort::Pid | Sort::Phase)
}

/// A struct or a variant as Rust writes it: `Limits`, `At(3)` or `Range { from: 1, to: 2 }`.
fn record(
    of: &str,
    fields: &[(&'static str, Sort)],
    text: &mut dyn FnMut(&str, &Sort) -> String,
) -> String {
    let is_tuple = fields.first().is_some_and(|(field, _)| *field == "0");
    let part = |(field, sort): &(&'static str, Sort)| {
        if is_tuple {
            text(field, sort)
        } else {
            format!("{}: {}", shown_field(field), text(field, sort))
        }
    };
    let parts = fields.iter().map(part).collect::<Vec<_>>().join(", ");
    match (fields.is_empty(), is_tuple) {
        (true, _) => of.to_string(),
        (_, true) => format!("{of}({parts})"),
        _ => format!("{of} {{ {parts} }}"),
    }
}

/// The key with the next parts.
fn key_text(reader: Reader<'_>, sort: &Sort, parts: &mut std::slice::Iter<'_, Element>) -> String {
    let mut next = || parts.next().unwrap_or(&Element::Number(0));
    match sort {
        Sort::Unit => "()".into(),
        Sort::Bool => (*next() == Element::Number(1)).to_string(),
        Sort::Option(inner) if matches!(**inner, Sort::Phase | Sort::Nat) => match next() {
            Element::Number(-1) => "None".into(),
            number => format!("Some({})", scalar(inner, number)),
        },
        Sort::Option(inner) => {
            let (is_some, content) =
                (*next() == Element::Number(1), key_text(reader, inner, parts));
            if is_some { format!("Some({content})") } else { "None".into() }
        }
        Sort::Tuple(sorts) => format!(
            "({})",
            sorts.iter().map(|sort| key_text(reader, sort, parts)).collect::<Vec<_>>().join(", ")
        ),
        _ if let Some(contents) = sort.as_btree() => key_text(reader, contents, parts),
        Sort::Set(_) | Sort::Map(..) => nested_text(reader, sort, next()),
        Sort::Struct(name, fields) => {
            record(name, fields, &mut |_, sort| key_text(reader, sort, parts))
        }
        Sort::Enum(_, variants) => {
            let tag = next();
            let all: Vec<String> = variants
                .iter()
                .map(|(name, fields)| {
                    record(name, fields, &mut |_, of| key_text(reader, of, parts))
                })
                .collect();
            (0..)
                .zip(all)
                .find(|(index, _)| *tag == Element::Number(*index))
                .map_or("?".into(), |(_, text)| text)
        }
        _ => scalar(sort, next()),
    }
}

/// The collection with this code. One that is too long or infinite ends with `..`.
fn nested_text(reader: Reader<'_>, sort: &Sort, code: &Element) -> String {
    let Reader { terms, model } = reader;
    let (Ok(shape), Sort::Set(key) | Sort::Map(key, _)) = (shape(sort), sort) else {
        return "?".into();
    };
    let symbol = |aspect| terms.find(&Nested::Of(shape.clone(), aspect).name());
    let value = |aspect, at: &[Element]| {
        symbol(aspect).and_then(|fun| model.apply(fun, at)).cloned().unwrap_or(Element::Number(0))
    };
    let entry = |of: &Sort, at: &[Element]| {
        let parts = Vec::from_iter((0..shape.entry.len()).map(|k| value(Aspect::Entry(k), at)));
        key_text(reader, of, &mut parts.iter())
    };

    let mut items = vec![];
    if let Some(of) = sort.as_sequence() {
        let Element::Number(len) = value(Aspect::Len, std::slice::from_ref(code)) else {
            return "?".into();
        };
        for place in 1..=len.min(MAX_ENTRIES) {
            items.push(entry(of, &[code.clone(), Element::Number(place)]));
        }
        items.extend((len > MAX_ENTRIES).then(|| "..".to_string()));
        return format!("[{}]", items.join(", "));
    }

    let rows = symbol(Aspect::Has).and_then(|fun| model.tables.get(&fun)).into_iter().flatten();
    for (at, _) in rows.filter(|(at, has)| at[0] == *code && **has == Element::Bool(true)) {
        let key = key_text(reader, key, &mut at[1..].iter());
        items.push(match sort {
            _ if at.contains(&Element::Elsewhere) => "..".into(),
            Sort::Map(_, of) => format!("{key}: {}", entry(of, at)),
            _ => key,
        });
    }
    format!("{{{}}}", items.join(", "))
}

fn scalar(sort: &Sort, element: &Element) -> String {
    match (sort, element) {
        (Sort::Pid, Element::Member(k)) => format!("p{k}"),
        (Sort::Pid, _) => "p0".into(),
        (Sort::Phase, Element::Number(k)) => format!("φ{k}"),
        (Sort::Text, Element::Number(k)) => format!("\"{k}\""),
        (_, Element::Number(k)) => k.to_string(),
        _ => "0".into(),
    }
}

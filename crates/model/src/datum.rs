//! Untyped values and their sorts: what the IR interpreter computes with, and how tools read and
//! write any user type.

use crate::{Phase, Pid};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::hash::{Hash, Hasher};
use std::ops::{Range, RangeInclusive};
use std::sync::Arc;

/// The sort of a value: a Rust type as the logic sees it.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
pub enum Sort {
    /// `()`
    Unit,
    /// `bool`
    Bool,
    /// `usize`: counts, rounds, indices
    Nat,
    /// A machine word other than `usize`, by its Rust name: `u8`, `u64`, `i64`, ..
    Word(&'static str),
    /// `String`
    Text,
    /// A process id
    Pid,
    /// A phase
    Phase,
    /// A tuple of two or more
    Tuple(Vec<Sort>),
    /// `Option`
    Option(Box<Sort>),
    /// `Set`
    Set(Box<Sort>),
    /// `Map`
    Map(Box<Sort>, Box<Sort>),
    /// A struct: name and fields
    Struct(&'static str, Vec<(&'static str, Sort)>),
    /// An enum: name, variants, their fields (`0`, `1`, .. for tuple-like variants)
    Enum(&'static str, Vec<Variant>),
}

/// A variant of an enum sort: its name and fields.
pub type Variant = (&'static str, Vec<(&'static str, Sort)>);

/// An untyped value. The order of two values of one sort is the derived order of the Rust type.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Datum {
    /// `()`
    Unit,
    /// `bool`
    Bool(bool),
    /// `usize` and unsigned words
    Nat(u64),
    /// signed words
    Int(i64),
    /// `String`
    Text(Arc<str>),
    /// A process id
    Pid(Pid),
    /// A phase
    Phase(Phase),
    /// A tuple
    Tuple(Arc<Vec<Datum>>),
    /// `Option`
    Option(Option<Arc<Datum>>),
    /// A struct: its fields in declaration order
    Struct(&'static str, &'static [&'static str], Arc<Vec<Datum>>),
    /// An enum value: the variant's number and name, the names and values of its fields
    Variant(u32, &'static str, &'static [&'static str], Arc<Vec<Datum>>),
    /// `Set`
    Set(Arc<BTreeSet<Datum>>),
    /// `Map`
    Map(Arc<BTreeMap<Datum, Datum>>),
}

/// Leaves out the names of types and fields: they are the same for all values of a sort, and longer
/// than most values.
impl Hash for Datum {
    fn hash<H: Hasher>(&self, state: &mut H) {
        match self {
            Datum::Unit => {}
            Datum::Bool(b) => b.hash(state),
            Datum::Nat(k) => k.hash(state),
            Datum::Int(k) => k.hash(state),
            Datum::Text(text) => text.hash(state),
            Datum::Pid(p) => p.hash(state),
            Datum::Phase(p) => p.hash(state),
            Datum::Tuple(parts) | Datum::Struct(_, _, parts) => parts.hash(state),
            Datum::Option(value) => value.hash(state),
            Datum::Variant(k, _, _, parts) => (k, parts).hash(state),
            Datum::Set(elements) => elements.hash(state),
            Datum::Map(entries) => entries.hash(state),
        }
    }
}

impl Datum {
    /// `None`
    pub const NONE: Datum = Datum::Option(None);
    /// `Some(d)`
    pub fn some(d: Datum) -> Datum {
        Datum::Option(Some(Arc::new(d)))
    }
    /// A tuple.
    pub fn tuple(items: Vec<Datum>) -> Datum {
        Datum::Tuple(Arc::new(items))
    }
    /// A set.
    pub fn set(items: impl IntoIterator<Item = Datum>) -> Datum {
        Datum::set_of_list(items.into_iter().collect())
    }
    /// Apart from `set`, which is compiled for every iterator.
    fn set_of_list(items: Vec<Datum>) -> Datum {
        Datum::Set(Arc::new(items.into_iter().collect()))
    }
    /// A map.
    pub fn map(items: Vec<(Datum, Datum)>) -> Datum {
        Datum::Map(Arc::new(items.into_iter().collect()))
    }
    /// A count.
    pub fn nat(k: usize) -> Datum {
        Datum::Nat(k as u64)
    }
    /// The field called `name` of a struct, or of that number of a tuple.
    pub fn field(&self, name: &str) -> Option<&Datum> {
        match self {
            Datum::Struct(_, names, values) => {
                names.iter().position(|n| *n == name).map(|k| &values[k])
            }
            Datum::Tuple(values) => name.parse::<usize>().ok().and_then(|k| values.get(k)),
            _ => None,
        }
    }
    /// The same value with another value in one field.
    pub fn with_field(mut self, name: &str, value: Datum) -> Option<Datum> {
        match &mut self {
            Datum::Struct(_, names, values) => {
                let k = names.iter().position(|n| *n == name)?;
                Arc::make_mut(values)[k] = value;
            }
            Datum::Tuple(values) => {
                *Arc::make_mut(values).get_mut(name.parse::<usize>().ok()?)? = value
            }
            _ => return None,
        }
        Some(self)
    }
    /// Calls `f` on this value and every value inside it that has sort `wanted`, where `sort` is
    /// the sort of this value.
    pub fn occurrences(&self, sort: &Sort, wanted: &Sort, f: &mut dyn FnMut(&Datum)) {
        if sort == wanted {
            f(self);
        }
        if let (Some(values), Some(element)) = (self.as_sequence(), sort.as_sequence()) {
            return values.iter().for_each(|v| v.occurrences(element, wanted, f));
        }
        match (self, sort) {
            (Datum::Tuple(values), Sort::Tuple(sorts)) => {
                values.iter().zip(sorts).for_each(|(v, s)| v.occurrences(s, wanted, f))
            }
            (Datum::Option(Some(value)), Sort::Option(sort)) => value.occurrences(sort, wanted, f),
            (Datum::Struct(_, _, values), Sort::Struct(_, fields)) => {
                values.iter().zip(fields).for_each(|(v, (_, s))| v.occurrences(s, wanted, f));
            }
            (Datum::Variant(k, _, _, values), Sort::Enum(_, variants)) => {
                values
                    .iter()
                    .zip(&variants[*k as usize].1)
                    .for_each(|(v, (_, s))| v.occurrences(s, wanted, f));
            }
            (Datum::Set(values), Sort::Set(sort)) => {
                values.iter().for_each(|v| v.occurrences(sort, wanted, f))
            }
            (Datum::Map(values), Sort::Map(key, value)) => values.iter().for_each(|(k, v)| {
                k.occurrences(key, wanted, f);
                v.occurrences(value, wanted, f);
            }),
            _ => {}
        }
    }
    /// The value with every process id renamed.
    pub fn rename(&self, to: &dyn Fn(Pid) -> Pid) -> Datum {
        let many = |values: &Arc<Vec<Datum>>| {
            Arc::new(values.iter().map(|v| v.rename(to)).collect::<Vec<_>>())
        };
        match self {
            Datum::Pid(p) => Datum::Pid(to(*p)),
            Datum::Tuple(values) => Datum::Tuple(many(values)),
            Datum::Option(Some(value)) => Datum::some(value.rename(to)),
            Datum::Struct(name, fields, values) => Datum::Struct(name, fields, many(values)),
            Datum::Variant(k, name, fields, values) => {
                Datum::Variant(*k, name, fields, many(values))
            }
            Datum::Set(values) => Datum::set(values.iter().map(|v| v.rename(to))),
            Datum::Map(values) => Datum::Map(Arc::new(
                values.iter().map(|(k, v)| (k.rename(to), v.rename(to))).collect(),
            )),
            other => other.clone(),
        }
    }
}

/// The name of a field as it is shown to users: without the prefix that marks the types of
/// `heardof::signatures`.
pub fn shown_field(name: &str) -> &str {
    name.strip_prefix("heardof_").filter(|rest| matches!(*rest, "value" | "signed")).unwrap_or(name)
}

impl fmt::Display for Datum {
    /// As Rust would write it, with `p2` for process ids and `φ1` for phases; `Datum::parse` reads
    /// it back.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fn list(
            f: &mut fmt::Formatter<'_>,
            open: &str,
            items: &[Datum],
            close: &str,
        ) -> fmt::Result {
            f.write_str(open)?;
            for (k, item) in items.iter().enumerate() {
                write!(f, "{}{item}", if k == 0 { "" } else { ", " })?;
            }
            f.write_str(close)
        }
        fn fields(
            f: &mut fmt::Formatter<'_>,
            name: &str,
            names: &[&str],
            values: &[Datum],
        ) -> fmt::Result {
            write!(f, "{name} {{ ")?;
            for (k, (name, value)) in names.iter().zip(values).enumerate() {
                write!(f, "{}{}: {value}", if k == 0 { "" } else { ", " }, shown_field(name))?;
            }
            f.write_str(" }")
        }
        if let Some(elements) = self.as_sequence() {
            return list(f, "[", elements, "]");
        }
        if let Some(contents) = self.as_btree() {
            return contents.fmt(f);
        }
        match self {
            Datum::Unit => f.write_str("()"),
            Datum::Bool(b) => write!(f, "{b}"),
            Datum::Nat(k) => write!(f, "{k}"),
            Datum::Int(k) => write!(f, "{k}"),
            Datum::Text(t) => write!(f, "{t:?}"),
            Datum::Pid(p) => write!(f, "{p}"),
            Datum::Phase(p) => write!(f, "{p}"),
            Datum::Tuple(items) => list(f, "(", items, ")"),
            Datum::Option(None) => f.write_str("None"),
            Datum::Option(Some(d)) => write!(f, "Some({d})"),
            Datum::Struct(_, _, contents) if self.as_roles().is_some() => contents[0].fmt(f),
            Datum::Struct(name, names, values) | Datum::Variant(_, name, names, values) => {
                match names {
                    [] => f.write_str(name),
                    ["0", ..] => {
                        f.write_str(name)?;
                        list(f, "(", values, ")")
                    }
                    _ => fields(f, name, names, values),
                }
            }
            Datum::Set(items) => list(f, "{", &items.iter().cloned().collect::<Vec<_>>(), "}"),
            Datum::Map(items) => {
                f.write_str("{")?;
                for (k, (key, value)) in items.iter().enumerate() {
                    write!(f, "{}{key}: {value}", if k == 0 { "" } else { ", " })?;
                }
                f.write_str("}")
            }
        }
    }
}

impl fmt::Display for Sort {
    /// As Rust would write the type.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(element) = self.as_sequence() {
            return match self.array_len() {
                Some(len) => write!(f, "[{element}; {len}]"),
                None => write!(f, "Vec<{element}>"),
            };
        }
        if let Some(contents) = self.as_btree() {
            return write!(f, "BTree{contents}");
        }
        if let Some([value, error]) = self.as_result() {
            return write!(f, "Result<{value}, {error}>");
        }
        if let Some(role) = self.as_roles() {
            return write!(f, "Roles<{role}>");
        }
        match self {
            Sort::Unit => f.write_str("()"),
            Sort::Bool => f.write_str("bool"),
            Sort::Nat => f.write_str("usize"),
            Sort::Word(name) | Sort::Struct(name, _) | Sort::Enum(name, _) => f.write_str(name),
            Sort::Text => f.write_str("String"),
            Sort::Pid => f.write_str("Pid"),
            Sort::Phase => f.write_str("Phase"),
            Sort::Tuple(sorts) => {
                let sorts: Vec<String> = sorts.iter().map(Sort::to_string).collect();
                write!(f, "({})", sorts.join(", "))
            }
            Sort::Option(s) => write!(f, "Option<{s}>"),
            Sort::Set(s) => write!(f, "Set<{s}>"),
            Sort::Map(k, v) => write!(f, "Map<{k}, {v}>"),
        }
    }
}

impl Sort {
    /// Whether a value of this sort may hold a value that satisfies `test`.
    pub fn any(&self, test: &dyn Fn(&Sort) -> bool) -> bool {
        test(self)
            || match self {
                Sort::Tuple(sorts) => sorts.iter().any(|s| s.any(test)),
                Sort::Option(s) | Sort::Set(s) => s.any(test),
                Sort::Map(k, v) => self.as_sequence().is_none() && k.any(test) || v.any(test),
                Sort::Struct(_, fields) => fields.iter().any(|(_, s)| s.any(test)),
                Sort::Enum(_, variants) => {
                    variants.iter().any(|(_, fields)| fields.iter().any(|(_, s)| s.any(test)))
                }
                _ => false,
            }
    }
    /// Its least value, also if it cannot be enumerated.
    pub fn least(&self) -> Option<Datum> {
        let of_fields = |fields: &[(&str, Sort)]| {
            fields.iter().map(|(_, sort)| sort.least()).collect::<Option<Vec<_>>>()
        };
        Some(match self {
            // Roles have no value that suits every number of processes.
            _ if self.as_roles().is_some() => return None,
            Sort::Unit => Datum::Unit,
            Sort::Bool => Datum::Bool(false),
            Sort::Nat | Sort::Word(_) => self.number(0)?,
            Sort::Text => Datum::Text("".into()),
            Sort::Pid => Datum::Pid(Pid::new(0)),
            Sort::Phase => Datum::Phase(Phase::new(0)),
            Sort::Tuple(parts) => {
                Datum::tuple(parts.iter().map(Sort::least).collect::<Option<_>>()?)
            }
            Sort::Option(_) => Datum::Option(None),
            Sort::Set(_) => Datum::set([]),
            Sort::Map(_, value) => {
                let entry = |index| Some((Datum::nat(index), value.least()?));
                Datum::map((0..self.array_len().unwrap_or(0)).map(entry).collect::<Option<_>>()?)
            }
            Sort::Struct(name, fields) => {
                Datum::Struct(name, leak_names(fields), of_fields(fields)?.into())
            }
            Sort::Enum(_, variants) => {
                let (name, fields) = variants.first()?;
                Datum::Variant(0, name, leak_names(fields), of_fields(fields)?.into())
            }
        })
    }
    /// Whether it has a string or a map inside. Their values are not enumerated.
    pub fn has_text_or_map(&self) -> bool {
        self.any_besides_roles(&|sort| {
            matches!(sort, Sort::Text | Sort::Map(..)) && sort.as_sequence().is_none()
        })
    }
    /// Whether it has a `Vec` inside. Its values are enumerated up to a length: see
    /// [`Bounds::length`].
    pub fn has_vec(&self) -> bool {
        self.any(&|sort| sort.as_sequence().is_some() && sort.array_len().is_none())
    }
    /// Every value of this sort within `bounds`, in order. Strings, maps and sets of more than
    /// [`LARGEST_POWER_SET`] things are not enumerated: an empty list, so `Option<String>` yields
    /// only `None`. The list has no size limit: for the sort of a user's algorithm, call
    /// [`Sort::count`] first or use [`Sort::try_enumerate`].
    pub fn enumerate(&self, bounds: &Bounds) -> Vec<Datum> {
        Enumeration { bounds, set_elements: 1..=LARGEST_POWER_SET as u128 }.values(self)
    }
    /// The length of [`Sort::enumerate`], computed without enumerating. It saturates at
    /// `u128::MAX`.
    pub fn count(&self, bounds: &Bounds) -> u128 {
        Enumeration { bounds, set_elements: 1..=LARGEST_POWER_SET as u128 }.count(self)
    }
    /// Every value of this sort within `bounds`, in order. No value is left out, and sets may have
    /// any number of elements. Only `Roles` has one value for each choice of sizes: the sorted one.
    ///
    /// # Errors
    /// If the sort contains a string or a map, or has more than `limit` values. Nothing is
    /// allocated in these cases.
    pub fn try_enumerate(
        &self,
        bounds: &Bounds,
        limit: usize,
    ) -> Result<Vec<Datum>, EnumerationError> {
        if self.has_text_or_map() {
            return Err(EnumerationError::Unsupported);
        }
        let enumeration = Enumeration { bounds, set_elements: 0..=u128::MAX };
        match enumeration.count(self) {
            count if count > limit as u128 => Err(EnumerationError::TooMany { count }),
            _ => Ok(enumeration.values(self)),
        }
    }
}

/// Why [`Sort::try_enumerate`] has no result.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum EnumerationError {
    /// The sort contains a string or a map.
    Unsupported,
    /// The sort has more values than the limit.
    TooMany {
        /// The number of values; `u128::MAX` stands for any larger number.
        count: u128,
    },
}

impl fmt::Display for EnumerationError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            EnumerationError::Unsupported => f.write_str("strings and maps are not enumerated"),
            EnumerationError::TooMany { count } => {
                write!(f, "{count} values are too many to enumerate")
            }
        }
    }
}

impl std::error::Error for EnumerationError {}

/// Counts and lists the values of sorts.
struct Enumeration<'a> {
    bounds: &'a Bounds,
    /// A set sort has values only if the number of its possible elements is in this range.
    set_elements: RangeInclusive<u128>,
}

impl Enumeration<'_> {
    /// The numbers of a word that are within the bounds: from zero, or around zero if the word is
    /// signed.
    fn numbers(&self, word: &Sort) -> Range<i128> {
        let Some(range) = word.range() else { return 0..0 };
        let count = self.bounds.values as i128;
        let least = if *range.start() < 0 { -(count / 2) } else { 0 };
        least.max(*range.start())..(least + count).min(*range.end() + 1)
    }

    /// The lengths of a `Vec` or an array that are within the bounds.
    fn lengths(&self, sequence: &Sort) -> RangeInclusive<usize> {
        sequence.array_len().map_or(0..=self.bounds.length(), |len| len..=len)
    }

    fn count(&self, sort: &Sort) -> u128 {
        if let Some(element) = sort.as_sequence() {
            let of_length =
                |len| self.count(element).saturating_pow(u32::try_from(len).unwrap_or(u32::MAX));
            return self.lengths(sort).map(of_length).fold(0, u128::saturating_add);
        }
        if let Some(role) = sort.as_roles() {
            return Sort::count_assignments(self.count(role), self.bounds.n);
        }
        match sort {
            Sort::Unit => 1,
            Sort::Bool => 2,
            Sort::Nat => self.bounds.nat as u128 + 1,
            Sort::Word(_) => self.numbers(sort).end.abs_diff(self.numbers(sort).start),
            Sort::Pid => self.bounds.n as u128,
            Sort::Phase => self.bounds.phases as u128,
            Sort::Tuple(sorts) => self.count_rows(sorts.iter()),
            Sort::Option(inner) => self.count(inner).saturating_add(1),
            Sort::Struct(_, fields) => self.count_rows(sorts_of(fields)),
            Sort::Enum(_, variants) => variants
                .iter()
                .fold(0, |sum, (_, fields)| self.count_rows(sorts_of(fields)).saturating_add(sum)),
            Sort::Set(element) => match self.count(element) {
                elements if !self.set_elements.contains(&elements) => 0,
                elements => u32::try_from(elements)
                    .ok()
                    .and_then(|shift| 1u128.checked_shl(shift))
                    .unwrap_or(u128::MAX),
            },
            Sort::Text | Sort::Map(..) => 0,
        }
    }

    fn count_rows<'s>(&self, sorts: impl Iterator<Item = &'s Sort>) -> u128 {
        sorts.fold(1, |product, sort| self.count(sort).saturating_mul(product))
    }

    /// Every choice of one value for each sort.
    fn rows<'s>(&self, sorts: impl Iterator<Item = &'s Sort> + Clone) -> Vec<Vec<Datum>> {
        // If one sort has no values, the others may be of any size.
        if self.count_rows(sorts.clone()) == 0 {
            vec![]
        } else {
            product(sorts.map(|sort| self.values(sort)))
        }
    }

    fn values(&self, sort: &Sort) -> Vec<Datum> {
        let bounds = self.bounds;
        if let Some(element) = sort.as_sequence() {
            let mut all: Vec<_> = self
                .lengths(sort)
                .flat_map(|len| self.rows(std::iter::repeat_n(element, len)))
                .collect();
            all.sort();
            return all.into_iter().map(Datum::sequence).collect();
        }
        if let Some(role) = sort.as_roles() {
            return sort.sorted_assignments(&self.values(role), bounds.n);
        }
        match sort {
            Sort::Unit => vec![Datum::Unit],
            Sort::Bool => vec![Datum::Bool(false), Datum::Bool(true)],
            Sort::Nat => (0..=bounds.nat).map(Datum::nat).collect(),
            Sort::Word(_) => self.numbers(sort).filter_map(|k| sort.number(k)).collect(),
            Sort::Pid => Pid::all(bounds.n).map(Datum::Pid).collect(),
            Sort::Phase => (0..bounds.phases).map(|k| Datum::Phase(Phase::new(k))).collect(),
            Sort::Tuple(sorts) => self.rows(sorts.iter()).into_iter().map(Datum::tuple).collect(),
            Sort::Option(inner) => std::iter::once(Datum::NONE)
                .chain(self.values(inner).into_iter().map(Datum::some))
                .collect(),
            Sort::Struct(name, fields) => {
                let names = leak_names(fields);
                self.rows(sorts_of(fields))
                    .into_iter()
                    .map(|values| Datum::Struct(name, names, Arc::new(values)))
                    .collect()
            }
            Sort::Enum(_, variants) => {
                let mut all = vec![];
                for (k, (name, fields)) in variants.iter().enumerate() {
                    let names = leak_names(fields);
                    all.extend(
                        self.rows(sorts_of(fields))
                            .into_iter()
                            .map(|values| Datum::Variant(k as u32, name, names, Arc::new(values))),
                    );
                }
                all
            }
            Sort::Set(element) => {
                let count = self.count(sort);
                let elements = if count == 0 { vec![] } else { self.values(element) };
                let subset = |mask: u128| {
                    Datum::set(
                        elements
                            .iter()
                            .enumerate()
                            .filter(|(k, _)| mask >> k & 1 == 1)
                            .map(|(_, d)| d.clone()),
                    )
                };
                let mut sets: Vec<Datum> = (0..count).map(subset).collect();
                sets.sort();
                sets
            }
            Sort::Text | Sort::Map(..) => vec![],
        }
    }
}

fn sorts_of<'s>(fields: &'s [(&'static str, Sort)]) -> impl Iterator<Item = &'s Sort> + Clone {
    fields.iter().map(|(_, sort)| sort)
}

/// Of how many elements all subsets are enumerated.
pub const LARGEST_POWER_SET: usize = 6;

/// How far [`Sort::enumerate`] goes.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Bounds {
    /// The number of processes: process ids are 0..n.
    pub n: usize,
    /// How many values a word takes: 0..values, of signed ones as many around 0.
    pub values: usize,
    /// How many phases: 0..phases.
    pub phases: usize,
    /// The largest count.
    pub nat: usize,
}

impl Bounds {
    /// The length up to which a `Vec` is enumerated: the number of values, but at most 3.
    pub fn length(&self) -> usize {
        self.values.min(LONGEST_VEC)
    }
}

/// The most elements of a `Vec` that is enumerated.
const LONGEST_VEC: usize = 3;

/// All ways to choose one element of each list.
pub fn product(lists: impl IntoIterator<Item = Vec<Datum>>) -> Vec<Vec<Datum>> {
    lists.into_iter().fold(vec![vec![]], |prefixes, list| {
        prefixes
            .iter()
            .flat_map(|p| list.iter().map(move |d| p.iter().cloned().chain([d.clone()]).collect()))
            .collect()
    })
}

/// A name as text that lives as long as the program, as the names of sorts do. Equal names share
/// one text.
pub fn interned(name: &str) -> &'static str {
    use std::sync::Mutex;
    static NAMES: Mutex<BTreeSet<&'static str>> = Mutex::new(BTreeSet::new());
    let mut known = NAMES.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    match known.get(name) {
        Some(found) => found,
        None => {
            let leaked: &'static str = Box::leak(name.into());
            known.insert(leaked);
            leaked
        }
    }
}

/// The names of fields as a slice that lives as long as the program. Sorts come from types, so
/// there are few of them; equal lists share one slice.
pub fn leak_names(fields: &[(&'static str, Sort)]) -> &'static [&'static str] {
    use std::sync::Mutex;
    static NAMES: Mutex<BTreeSet<&'static [&'static str]>> = Mutex::new(BTreeSet::new());
    let names: Vec<&'static str> = fields.iter().map(|(name, _)| *name).collect();
    let mut known = NAMES.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    match known.get(names.as_slice()) {
        Some(found) => found,
        None => {
            let leaked: &'static [&'static str] = Box::leak(names.into_boxed_slice());
            known.insert(leaked);
            leaked
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BOUNDS: Bounds = Bounds { n: 3, values: 3, phases: 2, nat: 2 };

    fn set(element: Sort) -> Sort {
        Sort::Set(Box::new(element))
    }

    #[test]
    fn the_count_is_the_length_of_the_enumeration() {
        let pair = Sort::Tuple(vec![Sort::Pid, Sort::Word("i32")]);
        let variants = vec![
            ("A", vec![]),
            ("B", vec![("0", Sort::Phase), ("1", Sort::Nat)]),
            ("C", vec![("0", Sort::Text)]),
        ];
        let sorts = [
            pair.clone(),
            set(pair),
            set(Sort::Pid),
            set(Sort::Text),
            Sort::Option(Box::new(Sort::Text)),
            Sort::Enum("E", variants),
        ];
        for sort in sorts {
            assert_eq!(sort.count(&BOUNDS), sort.enumerate(&BOUNDS).len() as u128, "{sort}");
        }
        assert_eq!(Sort::Word("u8").count(&Bounds { values: usize::MAX, ..BOUNDS }), 256);
    }

    #[test]
    fn a_checked_enumeration_is_complete_or_fails() {
        let pairs = set(Sort::Tuple(vec![Sort::Pid, Sort::Pid]));
        assert_eq!(pairs.try_enumerate(&BOUNDS, 512).map(|all| all.len()), Ok(512));
        assert_eq!(
            pairs.try_enumerate(&BOUNDS, 511),
            Err(EnumerationError::TooMany { count: 512 })
        );
        assert_eq!(
            set(pairs).try_enumerate(&BOUNDS, usize::MAX),
            Err(EnumerationError::TooMany { count: u128::MAX })
        );
        assert_eq!(
            Sort::Option(Box::new(Sort::Text)).try_enumerate(&BOUNDS, 10),
            Err(EnumerationError::Unsupported)
        );
    }
}

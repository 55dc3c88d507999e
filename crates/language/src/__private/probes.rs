//! What a macro cannot see, and lets rustc answer: the members of a type, its default, and the
//! meaning of an alias.
//!
//! Each question is an inherent function that exists only if the answer is yes, and a provided
//! function of a trait for the other case. Worked example: `Probe::<Term>::sort()` is the inherent
//! function for `type Term = u64`, and that of [`Unknown`] for a `Context`.

use heardof_macros::Data;
use heardof_model::datum::interned;
use heardof_model::declarations::Declarations;
use heardof_model::registration::Passage;
use heardof_model::spec::Source;
use heardof_model::{JoinSemilattice, Sort, Value};
use std::marker::PhantomData;

/// A type argument that meets every usual bound.
#[derive(Data, Copy, Default)]
pub struct Universal;

impl JoinSemilattice for Universal {
    fn join(&self, _: &Self) -> Self {
        Universal
    }
}

/// Declares the members of a `#[pure] impl`, if there is one.
pub type Offer = Option<fn(&mut Declarations)>;

/// The answers of a type without a `#[pure] impl`.
pub trait NoMembers {
    /// It has no methods.
    fn __heardof_put_all_methods_into_one_pure_impl(_: PhantomData<Self>) -> Offer {
        None
    }
    /// Its `Default` is derived, or has no text.
    fn __heardof_default(_: PhantomData<Self>) -> Offer {
        None
    }
    /// It has no claims.
    fn __heardof_claims(_: PhantomData<Self>) -> Offer {
        None
    }
    /// It is no `Sequential` object.
    fn __heardof_sequential(_: PhantomData<Self>) -> Offer {
        None
    }
}

impl<T> NoMembers for T {}

/// Declares the methods of the type `of`, and its written or else its derived default.
pub fn declare_members(
    declarations: &mut Declarations,
    of: &str,
    methods: Offer,
    default: Offer,
    derived: fn() -> Vec<String>,
) {
    methods.into_iter().chain(default).for_each(|offer| offer(declarations));
    if default.is_none() {
        declarations.compiled_member(of, "default", derived);
    }
}

/// Declares the members of one more `impl`, if there is one.
pub fn declare_offer(declarations: &mut Declarations, offer: Offer) {
    offer.into_iter().for_each(|offer| offer(declarations));
}

/// Offers `T` as a type that only the bodies of functions may use.
pub fn declare_local_type<T: Value>(declarations: &mut Declarations) {
    declarations.local_types.push(T::sort());
    T::declare(declarations);
}

/// A call of `check` is ambiguous for a `JoinSemilattice`.
pub trait RenameThisMethodOfTheSemilattice<Marker> {
    /// Nothing.
    fn check() {}
}

impl<T> RenameThisMethodOfTheSemilattice<()> for T {}
impl<T: JoinSemilattice> RenameThisMethodOfTheSemilattice<Universal> for T {}

/// Questions about the type `T`.
pub struct Probe<T: ?Sized>(PhantomData<T>);

impl<T> Probe<T> {
    /// The probe for the type of a value.
    pub fn of(_: &T) -> Probe<T> {
        Probe(PhantomData)
    }
}

impl<T: Value> Probe<T> {
    /// The sort of `T`.
    pub fn sort() -> Option<Sort> {
        Some(T::sort())
    }
}

impl<T: Default + PartialEq> Probe<T> {
    /// The default of `T`.
    pub fn default_value() -> Option<T> {
        Some(T::default())
    }
    /// Whether `value` is the default of `T`.
    pub fn is_default(&self, value: &T) -> bool {
        *value == T::default()
    }
}

/// The answers of a [`Probe`] whose type lacks the trait.
pub trait Unknown<T: ?Sized> {
    /// It is no value.
    fn sort() -> Option<Sort> {
        None
    }
    /// It has no default.
    fn default_value() -> Option<T>
    where
        T: Sized,
    {
        None
    }
    /// It has no default.
    fn is_default(&self, _: &T) -> bool {
        false
    }
}

impl<T: ?Sized> Unknown<T> for Probe<T> {}

/// A text that calls no helper.
pub fn text(text: &'static str) -> Source {
    Source { text, helpers: vec![] }
}

/// The texts of the helpers that a source needs, then its own.
pub fn texts(source: Source) -> Vec<String> {
    let Passage { text, helpers } = source.into();
    helpers.into_iter().chain([text]).map(String::from).collect()
}

/// The texts of a function that calls no helper; none unless it is right.
pub fn text_if(is_right: bool, written: &str) -> Vec<String> {
    if is_right { vec![written.to_string()] } else { vec![] }
}

/// The source with more helpers.
pub fn with_helpers(mut source: Source, helpers: Vec<fn() -> Source>) -> Source {
    source.helpers.extend(helpers);
    source
}

/// The note, unless the first argument is `()`.
pub fn note_unless_unit<T>(_: T, note: fn() -> Source) -> Vec<fn() -> Source> {
    if std::any::type_name::<T>() == "()" { vec![] } else { vec![note] }
}

/// The text with each unresolved name of a type replaced by what it stands for. Unless `is_exact`,
/// only integers and collections count.
pub fn with_aliases(
    text: &'static str,
    is_exact: bool,
    names: &[(&str, Option<Sort>)],
) -> &'static str {
    let word = |word: &str| {
        let name = word.trim_end_matches(BOUNDARIES);
        let (_, sort) = names.iter().find(|(known, _)| name.strip_suffix('?') == Some(known))?;
        Some(spelled(sort.as_ref()?, is_exact)? + &word[name.len()..])
    };
    interned(
        &text
            .split_inclusive(BOUNDARIES)
            .map(|part| word(part).unwrap_or_else(|| part.to_string()))
            .collect::<String>(),
    )
}

/// What stands around the name of a type in a text.
const BOUNDARIES: [char; 9] = ['"', '(', ')', '<', '>', '[', ';', ',', ' '];

/// A sort as a written type; `None` if it says nothing.
fn spelled(sort: &Sort, is_exact: bool) -> Option<String> {
    let list = |parts: &[&Sort], is_needed: bool| {
        let parts: Vec<Option<String>> = parts.iter().map(|part| spelled(part, is_exact)).collect();
        let is_needed = is_needed || parts.iter().any(Option::is_some);
        is_needed.then(|| {
            parts
                .into_iter()
                .map(|part| part.unwrap_or_else(|| "_".to_string()))
                .collect::<Vec<_>>()
                .join(", ")
        })
    };
    if let Some(element) = sort.as_sequence() {
        let element = list(&[element], true)?;
        return Some(if sort.array_len().is_some() {
            format!("[{element}; _]")
        } else {
            format!("Vec<{element}>")
        });
    }
    if let Some(parts) = sort.as_result() {
        return Some(format!("Result<{}>", list(&parts, true)?));
    }
    if sort.is_duration() {
        return Some("$duration".to_string());
    }
    let (prefix, sort) = sort.as_btree().map_or(("", sort), |contents| ("BTree", contents));
    let is_needed = is_exact || !prefix.is_empty();
    match sort {
        Sort::Nat => Some("usize".to_string()),
        Sort::Word(word) => Some(word.to_string()),
        Sort::Tuple(parts) => {
            Some(format!("({})", list(&parts.iter().collect::<Vec<_>>(), false)?))
        }
        Sort::Option(value) => Some(format!("Option<{}>", list(&[value], is_needed)?)),
        Sort::Set(element) => Some(format!("{prefix}Set<{}>", list(&[element], is_needed)?)),
        Sort::Map(key, value) => Some(format!("{prefix}Map<{}>", list(&[key, value], is_needed)?)),
        Sort::Struct(name, _) | Sort::Enum(name, _) if is_exact => Some(name.to_string()),
        Sort::Bool if is_exact => Some("bool".to_string()),
        _ => None,
    }
}

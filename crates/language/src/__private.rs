//! What the attributes and derives write paths to. Not for use by hand; it changes without notice.

pub mod alone;
mod durations;
mod probes;

use heardof_model::components::{Component, Copies};
use heardof_model::{Round, RoundVisitor, Rounds};
use std::any::{Any, TypeId};
use std::fmt::Debug;
use std::hash::Hasher;

pub use ::std;
pub use durations::DurationTwins;
pub use heardof_macros::{native, pure};
pub use heardof_model::declarations::Declarations;
pub use heardof_model::ir::{Algorithm, Boundary, Field, SpecKind};
pub use heardof_model::object;
pub use heardof_model::process::{Faults, Process, Progress, State, provided};
pub use heardof_model::registration::{ComponentVisitor, MethodsOf, ProcessText, RoundText};
pub use heardof_model::spec::{IntoSpec, Source, Spec, Specified};
pub use heardof_model::value::{DecodeError, Sequence, Value};
pub use heardof_model::{
    Context, Datum, Mailbox, Map, Phase, Pid, Set, Sort, broadcast, broadcast_some, implies, named,
    silent, to, to_all,
};
pub use heardof_model::{HeardOf, System};
pub use probes::*;
// Lists texts that only `#[pure]` provides. The comparison with rustc replaces this macro.
pub use std::vec as helpers;

/// The macros of the subset.
pub mod macros {
    pub use std::{
        assert, assert_eq, assert_ne, debug_assert, debug_assert_eq, debug_assert_ne, matches,
        panic, todo, unimplemented, unreachable, vec,
    };
}

/// The specification functions of the listed problems, then those of their supertraits that are not
/// listed, then an algorithm's own. `describe` refuses an algorithm that has any of the second
/// kind.
pub fn specs<P: Process>(
    listed: Vec<Vec<Spec<P>>>,
    required: Vec<Vec<Spec<P>>>,
    own: Vec<Spec<P>>,
) -> Vec<Spec<P>> {
    let mut specs = concatenated(listed);
    for spec in concatenated(required) {
        if !specs.iter().any(|known| {
            (known.problem, known.name, known.source.text)
                == (spec.problem, spec.name, spec.source.text)
        }) {
            specs.push(spec);
        }
    }
    specs.extend(own);
    specs
}

/// The lists as one.
pub fn concatenated<T>(lists: impl IntoIterator<Item = Vec<T>>) -> Vec<T> {
    lists.into_iter().flatten().collect()
}

/// What a mark can name. `FORM` only tells the implementations apart.
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a round of `{P}`",
    note = "write `#[round] impl Round<{P}> for {Self}`"
)]
pub trait Marked<P, const FORM: u8> {
    /// The names of its rounds in the phase.
    fn rounds() -> Vec<String>;
}

impl<P: Process, R: Round<P>> Marked<P, 0> for R {
    fn rounds() -> Vec<String> {
        vec![round_name::<P, R>()]
    }
}

impl<P: Process, C: Component<P>> Marked<P, 1> for C {
    fn rounds() -> Vec<String> {
        component_rounds::<P, C, C::Algorithm>()
    }
}

impl<P: Process, C: Copies<P>> Marked<P, 2> for C {
    fn rounds() -> Vec<String> {
        component_rounds::<P, C, C::Algorithm>()
    }
}

/// As [`round_name`], for the rounds of the component `C`.
fn component_rounds<P: Process, C: 'static, A: Process>() -> Vec<String> {
    let Some(first) = P::Rounds::heardof_position(TypeId::of::<C>()) else {
        return vec![std::any::type_name::<C>().into()];
    };
    P::Rounds::names().into_iter().skip(first).take(A::Rounds::len()).map(String::from).collect()
}

/// The name under which a mark refers to the round `R`, whatever alias the mark uses. If that name
/// does not single out `R` in the phase, the result is the whole path, which `describe` refuses.
pub fn round_name<P: Process, R: Round<P>>() -> String {
    struct Identity;
    impl<P: Process> RoundVisitor<P> for Identity {
        type Output = TypeId;
        fn visit<R: Round<P>>(self, _: &mut Mailbox<R::Message>) -> TypeId {
            TypeId::of::<R>()
        }
    }
    let mut mailboxes = Default::default();
    let rounds = P::Rounds::names().into_iter().enumerate();
    let rounds: Vec<(&str, bool)> = rounds
        .map(|(k, name)| (name, P::Rounds::visit(k, &mut mailboxes, Identity) == TypeId::of::<R>()))
        .collect();
    let name = rounds.iter().find(|(name, is_it)| *is_it && !rounds.contains(&(name, false)));
    name.map_or(std::any::type_name::<R>(), |(name, _)| name).to_string()
}

/// Accepts one function twice, and no two functions: a call of a user's function that is named like
/// one of the language is an error of rustc at the call.
pub fn same<F>(_ours: F, _written: F) {}

/// What the derives ask of the type of a field, all under one name: then rustc reports a type that
/// is no value once, at the field, and not once for each trait. (`Value` is a bound of the `impl`
/// and not of the trait: then the reports are equal, and shown once.)
#[diagnostic::on_unimplemented(
    message = "`{Self}` is not a value of the language",
    note = "write `#[derive(Data)]` on it; the built-in values are bool, integers, String, Pid, \
            Phase, (), tuples, Option, Result, Vec, arrays, Set, Map, BTreeSet, BTreeMap and \
            Duration"
)]
pub trait Part: Sized {
    /// `Clone`
    fn copy(&self) -> Self;
    /// `PartialEq`
    fn same(&self, other: &Self) -> bool;
    /// `Hash`
    fn hash_to<H: Hasher>(&self, state: &mut H);
    /// `Debug`
    fn shown(&self) -> &dyn Debug;
    /// `Value::sort`
    fn its_sort() -> Sort;
    /// `Value::declare`
    fn declare_to(declarations: &mut Declarations);
    /// `Value::to_datum`
    fn datum(&self) -> Datum;
    /// `Value::from_datum`
    fn of_datum(datum: &Datum) -> Option<Self>;
    /// `Value::visit`
    fn visit_by(&self, f: &mut dyn FnMut(&dyn Any));
    /// `Value::encode`
    fn encode_to(&self, out: &mut Vec<u8>);
    /// `Value::decode`
    fn decode_from(input: &mut &[u8]) -> Result<Self, DecodeError>;
    /// `Value::heardof_shorten`
    fn shorten_to(&mut self, count: usize);
    /// Empties a `Vec`, and returns false for any other value.
    fn empty_list(&mut self) -> bool;
    /// `Value::is_there`
    fn there(&self) -> bool;
    /// `Value::heardof_sequence`
    fn sequence(&self) -> Option<&dyn Sequence>;
    /// `Sequence::suffix` of a `Vec`, and `Value::to_datum` of any other value.
    fn suffix(&self, start: usize) -> Option<Datum>;
    /// `Value::HEARDOF_IS_KEY`
    const IS_KEY: bool;
    /// `FieldSink::field`
    fn write_to<S: named::FieldSink>(&self, index: usize, sink: &mut S);
    /// `FieldSource::read`
    fn read_into<S: named::FieldSource>(
        place: &mut Option<Self>,
        source: &mut S,
    ) -> Result<(), S::Error>;
    /// The field that was read, or else `FieldSource::missing`.
    fn or_missing<S: named::FieldSource>(
        read: Option<Self>,
        index: usize,
        source: &mut S,
    ) -> Result<Self, S::Error>;
}

impl<T: Value> Part for T {
    fn copy(&self) -> Self {
        self.clone()
    }
    fn same(&self, other: &Self) -> bool {
        self == other
    }
    fn hash_to<H: Hasher>(&self, state: &mut H) {
        self.hash(state);
    }
    fn shown(&self) -> &dyn Debug {
        self
    }
    fn its_sort() -> Sort {
        Self::sort()
    }
    fn declare_to(declarations: &mut Declarations) {
        Self::declare(declarations);
    }
    fn datum(&self) -> Datum {
        self.to_datum()
    }
    fn of_datum(datum: &Datum) -> Option<Self> {
        Self::from_datum(datum)
    }
    fn visit_by(&self, f: &mut dyn FnMut(&dyn Any)) {
        self.visit(f);
    }
    fn encode_to(&self, out: &mut Vec<u8>) {
        self.encode(out);
    }
    fn decode_from(input: &mut &[u8]) -> Result<Self, DecodeError> {
        Self::decode(input)
    }
    fn shorten_to(&mut self, count: usize) {
        self.heardof_shorten(count);
    }
    fn empty_list(&mut self) -> bool {
        let is_list = self.heardof_sequence().is_some();
        if is_list {
            self.heardof_shorten(0);
        }
        is_list
    }
    fn there(&self) -> bool {
        self.is_there()
    }
    fn sequence(&self) -> Option<&dyn Sequence> {
        self.heardof_sequence()
    }
    fn suffix(&self, start: usize) -> Option<Datum> {
        self.heardof_sequence()
            .map_or_else(|| Some(self.to_datum()), |sequence| sequence.suffix(start))
    }
    const IS_KEY: bool = T::HEARDOF_IS_KEY;
    #[inline]
    fn write_to<S: named::FieldSink>(&self, index: usize, sink: &mut S) {
        sink.field(index, self);
    }
    #[inline]
    fn read_into<S: named::FieldSource>(
        place: &mut Option<T>,
        source: &mut S,
    ) -> Result<(), S::Error> {
        source.read(place)
    }
    #[inline]
    fn or_missing<S: named::FieldSource>(
        read: Option<T>,
        index: usize,
        source: &mut S,
    ) -> Result<T, S::Error> {
        read.map_or_else(|| source.missing(index), Ok)
    }
}

/// Assembling the text of an algorithm needs the tools, so this type has none. The crate `heardof`
/// replaces it by one that has.
pub struct TextOf<P>(P);

/// The fallback of `TextOf::<P>::heardof_text()`.
pub trait NoText {
    /// Nothing.
    fn heardof_text() -> Option<Algorithm> {
        None
    }
}

impl<P> NoText for TextOf<P> {}

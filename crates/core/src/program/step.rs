//! What a step of a program is given, and its result.

use super::value::AnyValue;
use crate::Context;
use crate::semantics::Stuck;

/// The state of a process of the text in force.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct TextProcess(pub(super) AnyValue);

/// What an instance is given: see the names for `WHAT`.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub struct Given<const WHAT: usize>(pub(super) AnyValue);

/// The parameters of an instance.
pub type TextParameters = Given<0>;

/// What the application asks of a process.
pub type TextRequest = Given<1>;

/// What a process starts with.
pub type TextInput = Given<2>;

/// What a process of a text sees.
pub(super) type Surroundings = Context<TextParameters, TextRequest>;

/// Boxed, because most steps are not stuck and every result has room for it.
pub(super) type Step<T> = Result<T, Box<Stuck>>;

/// The messages of the evaluator's own limits.
pub(super) const TOO_LONG: &str = "a `Vec` has more than 2^20 elements; keep it shorter";
pub(super) const TOO_MANY_INSTANCES: &str =
    "no value after 2^24 closures and helpers; nest fewer of them";

#[cold]
pub(super) fn wrong<T>(what: impl Into<String>) -> Step<T> {
    Err(Box::new(Stuck::Sort(what.into())))
}

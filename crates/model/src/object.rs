//! What the attributes declare of a `Sequential` object, and the names in the algorithm that the
//! tools derive from it.
//!
//! Example: `#[spec] impl Lock { #[property] fn rising(old: &Lock, new: &Lock) -> bool .. }` declares
//! a [`Claim`] with [`Subject::Step`].

use std::any::Any;
use std::sync::Arc;

/// The type of the state in the algorithm of an object.
pub const STATE: &str = "HeardofObject";
/// The type of the requests, if the object has `advance`.
pub const STEP: &str = "HeardofStep";
/// The property that every object has.
pub const NEVER_PANICS: &str = "never_panics";
/// The `#[resilience]` function that admits only one process.
pub const ONE_OBJECT: &str = "one_object";

/// An `impl Sequential`.
#[derive(Clone, Copy, Debug, Default)]
pub struct Implementation {
    /// Whether it overrides `advance`.
    pub has_advance: bool,
    /// Whether it overrides `due`.
    pub has_due: bool,
    /// The lines of [`Algorithm::surroundings`](crate::ir::Algorithm::surroundings), if it is compiled.
    pub surroundings: &'static str,
}

/// A marked function in the `#[spec]` block of an object.
#[derive(Clone, Debug)]
pub struct Claim {
    /// Its name.
    pub name: &'static str,
    /// What it is.
    pub mark: Mark,
    /// What it takes by reference.
    pub subject: Subject,
    /// Whether its last parameter is the time.
    pub reads_time: bool,
    /// Its documentation.
    pub doc: String,
    /// The texts of the helpers that it needs, then its own.
    pub texts: Vec<String>,
    /// Its code, if it is compiled. `heardof-language` knows the type.
    pub code: Option<Arc<dyn Any + Send + Sync>>,
}

/// The attribute of a [`Claim`].
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mark {
    /// `#[invariant]`
    Invariant,
    /// `#[property]`
    Property,
    /// `#[sometimes]`
    Sometimes,
}

/// The parameters of a [`Claim`], without the time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Subject {
    /// `(s)`
    State,
    /// `(old, new)`, around each `advance` and each `apply`.
    Step,
    /// `(old, new, operation)`, around each `apply`.
    Operation,
    /// `(old, new, operation, answer)`, around each `apply`.
    Answer,
}

impl Subject {
    /// By the number of parameters, from 1.
    pub const ALL: [Subject; 4] =
        [Subject::State, Subject::Step, Subject::Operation, Subject::Answer];
}

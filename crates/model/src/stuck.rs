//! The error of a step, such as an overflow in `update`.

use std::fmt;

/// Why a step has no result. A stuck step is a defect of the algorithm (or of the caller, for
/// `Sort`), never silently skipped.
#[derive(Clone, PartialEq, Eq, Hash, Debug)]
pub enum Stuck {
    /// `a - b` that the word has not: with a < b, where it is unsigned.
    Underflow,
    /// Division or remainder by zero.
    DivisionByZero,
    /// A number left the range of its word.
    Overflow,
    /// No arm of a `match` fits.
    NoArm,
    /// Native code panicked.
    Panic(String),
    /// A function is `#[native("reason")]`: it has no text.
    Native(String),
    /// A value has not the sort its use demands.
    Sort(String),
}

const UNSPECIFIED: &str = "Rust does not specify ";

impl Stuck {
    /// The reason for the panic of `range` on a `BTreeMap` or a `BTreeSet`.
    pub const REVERSED_RANGE: &str = "the start of `range` is greater than its end";

    /// Whether this is the panic of `range`. std documents it, but omits it for a collection that
    /// has never had an element.
    pub fn is_reversed_range(&self) -> bool {
        matches!(self, Stuck::Panic(what) if what.contains(Stuck::REVERSED_RANGE))
    }

    /// The result depends on `what` the standard library leaves open. It is a [`Stuck::Sort`], from
    /// which no tool derives a verdict.
    pub fn unspecified(what: &str) -> Stuck {
        Stuck::Sort(format!("{UNSPECIFIED}{what}"))
    }

    /// Whether compiled code may or may not panic here.
    pub fn is_unspecified(&self) -> bool {
        matches!(self, Stuck::Sort(what) if what.starts_with(UNSPECIFIED))
    }
}

impl fmt::Display for Stuck {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Stuck::Underflow => f.write_str("a subtraction went below zero"),
            Stuck::DivisionByZero => f.write_str("a division by zero"),
            Stuck::Overflow => f.write_str("a number left the range of its type"),
            Stuck::NoArm => f.write_str("no arm of a match fits"),
            Stuck::Panic(what) => write!(f, "a panic: {what}"),
            Stuck::Native(reason) => write!(f, "native code cannot be interpreted: {reason}"),
            Stuck::Sort(what) if self.is_unspecified() => f.write_str(what),
            Stuck::Sort(what) => write!(f, "a value of the wrong sort: {what}"),
        }
    }
}

impl std::error::Error for Stuck {}

//! Why a check has no verdict.

use heardof_core::machine::Stuck;
use std::fmt;

/// Why something is not checked. Nothing is skipped silently.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum CheckError {
    /// There is no such parameter.
    UnknownParameter {
        /// What was asked for.
        name: String,
        /// What there is.
        known: Vec<String>,
    },
    /// No value of the parameters satisfies the algorithm's constraint at this n.
    NoParameters {
        /// The number of processes.
        n: usize,
    },
    /// Inputs of this sort are not enumerated.
    Inputs {
        /// The sort.
        sort: String,
    },
    /// Too large to enumerate.
    TooLarge {
        /// What.
        what: String,
        /// How large it would be.
        size: String,
        /// What to lower.
        advice: String,
    },
    /// A predicate or an algorithm outside what the checker covers.
    Unsupported {
        /// What, and why.
        what: String,
    },
    /// A function of the specification, or `init`, `coordinator`, `halted`, is stuck.
    Stuck {
        /// The function.
        function: String,
        /// Why.
        why: Stuck,
    },
}

impl fmt::Display for CheckError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            CheckError::UnknownParameter { name, known } if known.is_empty() => {
                write!(f, "no parameter `{name}`: there are none")
            }
            CheckError::UnknownParameter { name, known } => {
                write!(f, "no parameter `{name}`: there are {}", known.join(", "))
            }
            CheckError::NoParameters { n } => write!(f, "n = {n}: no admissible parameters"),
            CheckError::Inputs { sort } => {
                write!(
                    f,
                    "inputs of sort {sort} are not enumerated; give the algorithm a word or an \
                     enum as its type parameter"
                )
            }
            CheckError::TooLarge { what, size, advice } => write!(f, "{what}: {size}; {advice}"),
            CheckError::Unsupported { what } => write!(f, "not checked: {what}"),
            CheckError::Stuck { function, why } => write!(f, "`{function}` has no result: {why}"),
        }
    }
}

impl std::error::Error for CheckError {}

/// Whether the algorithm has failed, and not its evaluation.
pub(crate) fn is_panic(why: &Stuck) -> bool {
    !matches!(why, Stuck::Native(_) | Stuck::Sort(_))
}

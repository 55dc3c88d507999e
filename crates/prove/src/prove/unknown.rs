//! Why a condition is neither proved nor refuted.
//!
//! Example: after two attempts, [`Unknown::Failed`] prints as `no contradiction up to level 3; no
//! counterexample found with n = 1..4`.

use std::fmt;

/// Why a condition has no verdict.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Unknown {
    /// The failures of its attempts, without repetitions. There is none if there was no time for one.
    Failed(Vec<Failure>),
    /// [`Shortcuts::stop_at_refutation`](super::Shortcuts::stop_at_refutation) has cut it short.
    Abandoned,
    /// The summary of a loop or an operation allows a counterexample that the code may not have.
    WeakSummary {
        /// The code that is summarised, in words.
        code: String,
        /// The number of processes of the counterexample.
        n: u32,
        /// Whether the search with unrolled loops has found no counterexample.
        is_unrolled: bool,
    },
    /// Hypotheses without a formula may exclude the counterexample.
    NotCovered {
        /// Their labels.
        missing: Vec<String>,
        /// The number of processes of the counterexample.
        n: u32,
    },
    /// A limit outside the attempts has stopped the work. The text names it.
    Stopped(String),
}

/// Why one attempt has found neither a proof nor a counterexample.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Failure {
    /// The engine has found no contradiction up to this level, and more time would not help.
    Saturated(u32),
    /// No number of processes makes the thresholds tight.
    NoTightSize,
    /// No counterexample was found with this number of processes.
    NoCounterexampleWith(u32),
    /// None was found from the first number of processes to the second.
    NoCounterexampleBetween(u32, u32),
    /// The solver's own quantifiers have given up, for this reason.
    Quantifiers(String),
    /// The solver's own quantifiers do not apply, because the goal counts.
    Cardinality,
    /// Its share of the work is spent.
    OutOfTime,
    /// Anything else, such as a limit on memory, in words.
    Obstacle(String),
}

impl Failure {
    /// Whether the attempt has simply not succeeded, so that a user cannot act on the reason.
    pub fn is_routine(&self) -> bool {
        !matches!(self, Failure::OutOfTime | Failure::Obstacle(_))
    }

    pub(super) fn is_saturated(&self) -> bool {
        matches!(self, Failure::Saturated(_))
    }
}

impl fmt::Display for Unknown {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Unknown::Failed(failures) => {
                f.write_str(&Vec::from_iter(failures.iter().map(Failure::to_string)).join("; "))
            }
            Unknown::Abandoned => {
                f.write_str("given up early, because another condition has a counterexample")
            }
            Unknown::WeakSummary { code, n, is_unrolled } => {
                let help = "; state a loop invariant with `debug_assert!` at the end of the body";
                write!(
                    f,
                    "the summary of {code} is too weak, or the condition is false: a \
                     counterexample with n = {n} satisfies the summary, but is not known to be an \
                     execution{}",
                    if *is_unrolled { help } else { "" }
                )
            }
            Unknown::NotCovered { missing, n } => {
                let have = if missing.len() == 1 { "has" } else { "have" };
                write!(
                    f,
                    "not covered: `{}` {have} no translation to logic and may exclude the \
                     counterexample with n = {n}",
                    missing.join("`, `")
                )
            }
            Unknown::Stopped(limit) => f.write_str(limit),
        }
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const NONE: &str = "no counterexample found";
        match self {
            Failure::Saturated(level) => write!(f, "no contradiction up to level {level}"),
            Failure::NoTightSize => f.write_str(NONE),
            Failure::NoCounterexampleWith(n) => write!(f, "{NONE} with n = {n}"),
            Failure::NoCounterexampleBetween(from, to) => write!(f, "{NONE} with n = {from}..{to}"),
            Failure::Quantifiers(why) => write!(f, "with quantifiers: {why}"),
            Failure::Cardinality => f.write_str("the goal contains a cardinality"),
            Failure::OutOfTime => f.write_str("out of time"),
            Failure::Obstacle(what) => f.write_str(what),
        }
    }
}

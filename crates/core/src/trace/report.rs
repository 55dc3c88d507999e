//! What a replay reports: how run and model differ, what became of each process and each claim, or
//! why nothing was replayed.

use super::End;
use crate::Pid;
use crate::datum::Datum;
use crate::machine::Stuck;
use crate::system::SystemData;
use std::fmt;

/// How many mismatches are described; further ones are only counted.
pub(crate) const MAX_MISMATCHES: usize = 100;

/// What a replay found.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Replay {
    /// How many (process, round) pairs were executed and compared.
    pub process_rounds: usize,
    /// How many rounds there are: one more than the last that any process recorded.
    pub rounds: usize,
    /// How many of them every process that had not halted recorded.
    pub complete_rounds: usize,
    /// Where run and model differ, the first `MAX_MISMATCHES`. Empty: the run is an execution of
    /// the model.
    pub mismatches: Vec<Mismatch>,
    /// How many there are in all.
    pub mismatch_count: usize,
    /// What became of each process that has a trace.
    pub outcomes: Vec<Outcome>,
    /// The safety predicates.
    pub predicates: Vec<Predicate>,
}

/// A [`Replay`], and what the specification says of the run.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Findings {
    /// The comparison of run and model.
    pub replay: Replay,
    /// In how many of [`Replay::process_rounds`] the recording has a digest of the state. Messages
    /// are compared in all.
    pub compared_states: usize,
    /// The properties and invariants. Empty unless they were [asked
    /// for](super::Replayer::with_claims).
    pub claims: Vec<Claim>,
    /// Why the claims were not evaluated to the end of the run, if they were not.
    pub outside: Option<Outside>,
    /// Whether the last lock-step state satisfies `#[termination]`; `None` if there is no such
    /// function, or it was not evaluated.
    pub terminated: Option<bool>,
    /// Each process in its last recorded state. They may be in different rounds, so this need not
    /// be a state of the model.
    pub last: SystemData,
}

/// How a property or an invariant fared.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct Claim {
    /// Its name.
    pub name: String,
    /// To how many lock-step states, or steps, it applies, up to its first violation.
    pub applicable: usize,
    /// In how many of them it was evaluated.
    pub evaluated: usize,
    /// After how many rounds it was first found to be false.
    pub violated: Option<usize>,
    /// Why it has no value there. That counts as a violation.
    pub stuck: Option<Stuck>,
}

/// Why a run is not, or no longer, one of those that the specification makes claims about.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Outside {
    /// The parameters or the inputs violate this `#[resilience]` or `#[initial]` function.
    Start(String),
    /// The heard-of sets violate a `#[safety]` predicate.
    Predicate {
        /// The predicate.
        name: String,
        /// The round.
        round: usize,
    },
    /// A recording has ended, and no way was found to continue its process that the algorithm and
    /// its predicates allow.
    Absent {
        /// The process.
        process: Pid,
        /// The round.
        round: usize,
    },
}

impl fmt::Display for Outside {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Outside::Start(name) => {
                write!(f, "the parameters or inputs do not satisfy the assumption `{name}`")
            }
            Outside::Predicate { name, round } => {
                write!(f, "the network did not satisfy the assumption `{name}` in round {round}")
            }
            Outside::Absent { process, round } => {
                write!(
                    f,
                    "{process} has not recorded round {round}, and no step of it was found that \
                     the model allows"
                )
            }
        }
    }
}

/// A difference between run and model.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Mismatch {
    /// The process whose record differs.
    pub process: Pid,
    /// The round.
    pub round: usize,
    /// What differs.
    pub what: What,
    /// What the model says.
    pub expected: String,
    /// What was recorded.
    pub found: String,
}

/// What can differ.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum What {
    /// The message heard from this process.
    Message(Pid),
    /// The state after `update`.
    State,
    /// Whether the coin was looked at.
    Coin,
    /// A forwarded value of this output field.
    Forwarded(String),
}

/// What became of a process.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Outcome {
    /// The process.
    pub process: Pid,
    /// How many rounds it recorded.
    pub rounds: usize,
    /// Its output fields as its rounds left them: name, value, and the round that changed it last,
    /// if the recording tells.
    pub outputs: Vec<(&'static str, Datum, Option<usize>)>,
    /// Outputs that others told it: name and value.
    pub forwarded: Vec<(String, Datum)>,
    /// How its trace ends; `None`: cut off.
    pub end: Option<End>,
}

/// How a safety predicate fared.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Predicate {
    /// Its name.
    pub name: String,
    /// In how many rounds it was evaluated. 0: it speaks of the states of all processes, and not
    /// all have a trace.
    pub checked: usize,
    /// The rounds in which it did not hold.
    pub violated: Vec<usize>,
}

/// Why nothing was replayed.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum ReplayError {
    /// No trace was given.
    Empty,
    /// A trace of something else.
    Foreign {
        /// The trace.
        source: String,
        /// What differs: algorithm, fingerprint, cluster, number of processes, parameters.
        what: &'static str,
        /// What it should be.
        expected: String,
        /// What it is.
        found: String,
    },
    /// Two traces of one process.
    Duplicate {
        /// The process.
        process: Pid,
        /// The traces.
        sources: [String; 2],
    },
    /// A process was heard, but its trace is not there.
    Missing {
        /// The process.
        process: Pid,
        /// The process that heard it.
        heard_by: Pid,
        /// When.
        round: usize,
    },
    /// A text in a trace is not a value of its sort.
    NotAValue {
        /// The trace.
        source: String,
        /// Which text: parameters, input, request, output.
        what: &'static str,
        /// What is wrong.
        problem: String,
    },
    /// The algorithm is stuck where the run was not.
    Stuck {
        /// The round; `None`: `init`.
        round: Option<usize>,
        /// Why.
        why: Stuck,
    },
}

impl fmt::Display for What {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            What::Message(q) => write!(f, "the message from {q}"),
            What::State => f.write_str("the state"),
            What::Coin => f.write_str("the coin"),
            What::Forwarded(field) => write!(f, "the forwarded `{field}`"),
        }
    }
}

impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Mismatch { process, round, what, expected, found } = self;
        write!(f, "{process} round {round}: {what} differs: expected {expected}, found {found}")
    }
}

impl fmt::Display for ReplayError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ReplayError::Empty => f.write_str("expected traces, found none"),
            ReplayError::Foreign { source, what, expected, found } => {
                write!(
                    f,
                    "{source}: a trace of another run: expected {what} {expected}, found {found}"
                )
            }
            ReplayError::Duplicate { process, sources: [a, b] } => {
                write!(f, "{b}: expected one trace of {process}, found another in {a}")
            }
            ReplayError::Missing { process, heard_by, round } => {
                write!(
                    f,
                    "expected a trace of {process}, which {heard_by} heard in round {round}; \
                     found none"
                )
            }
            ReplayError::NotAValue { source, what, problem } => {
                write!(f, "{source}: the {what} cannot be read: {problem}")
            }
            ReplayError::Stuck { round: None, why } => write!(f, "`init` is stuck: {why}"),
            ReplayError::Stuck { round: Some(round), why } => {
                write!(f, "round {round} is stuck in the model, though it was recorded: {why}")
            }
        }?;
        f.write_str("; nothing was replayed")
    }
}

impl std::error::Error for ReplayError {}

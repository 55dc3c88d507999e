//! The report of a test that has failed.

use std::fmt;

/// What is wrong with a state.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub enum Cause {
    /// Two initial states differ.
    InitialState,
    /// The same commands give different answers or states, although no copy was restored.
    NonDeterministic,
    /// A state that is restored from a snapshot differs from the original, at once or in later
    /// answers.
    Snapshot,
    /// A state on disk that is opened again differs from its last commit, or from a copy that has
    /// kept running.
    Restart,
    /// A method of a state on disk has returned an error, or has not kept the records of a commit.
    Storage,
    /// The log would refuse a command, because it is not read back unchanged.
    Command,
    /// The state, the generator or the observer has panicked.
    Panic,
    /// The run has tested nothing: it had no commands or seeds, or no command has changed the
    /// state.
    NothingExercised,
    /// The simulated cluster has failed for another reason.
    Cluster,
}

/// A defect, and how to see it again. `Debug` prints the same report as `Display`, so `unwrap`
/// shows it.
#[derive(Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct Failure {
    /// The kind of defect.
    pub cause: Cause,
    /// The seed that has found it; `None` if it concerns the whole run.
    pub seed: Option<u64>,
    /// The commands up to the one at which it has shown, in the order of the log, as `Debug` prints
    /// them.
    pub commands: Vec<String>,
    /// What differs, or the error.
    pub detail: String,
}

impl Failure {
    pub(super) fn vacuous(detail: &str) -> Failure {
        Failure {
            cause: Cause::NothingExercised,
            seed: None,
            commands: vec![],
            detail: detail.into(),
        }
    }
}

impl Cause {
    fn summary(self) -> &'static str {
        match self {
            Cause::InitialState => "the initial state is not always the same",
            Cause::NonDeterministic => "`apply` is not deterministic",
            Cause::Snapshot => "a snapshot does not round-trip",
            Cause::Restart => "the state on disk differs after a restart",
            Cause::Storage => "the state on disk fails",
            Cause::Command => "a command cannot be stored",
            Cause::Panic => "the code under test panics",
            Cause::NothingExercised => "the run has exercised nothing",
            Cause::Cluster => "the simulated cluster fails",
        }
    }

    fn hint(self) -> Option<&'static str> {
        Some(match self {
            Cause::InitialState | Cause::NonDeterministic => {
                "look for a clock (use `Entry::time`), random numbers, a static variable, or the \
                 order of a HashMap or HashSet"
            }
            Cause::Snapshot => {
                "look for `#[serde(skip)]`, a lossy `Serialize`, a `Clone` that shares data, or a \
                 `restore` or `install` that keeps old data; a cache that changes no answer can be \
                 left out with `Kit::observed`"
            }
            Cause::Restart => {
                "look for data that is only in memory, a cache that commands or reads fill, or data \
                 that is written outside the transaction of the batch"
            }
            _ => return None,
        })
    }
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.cause.summary())?;
        if let Some(command) = self.commands.last() {
            write!(f, "\n  at command {}: {command}", self.commands.len())?;
        }
        self.detail.lines().try_for_each(|line| write!(f, "\n  {line}"))?;
        if let Some(hint) = self.cause.hint() {
            write!(f, "\n  hint: {hint}")?;
        }
        self.seed.map_or(Ok(()), |seed| {
            write!(
                f,
                "\n  to repeat seed {seed}, add `.seeds({seed}..{})` before `.run()`",
                seed + 1
            )
        })
    }
}

impl fmt::Debug for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl std::error::Error for Failure {}

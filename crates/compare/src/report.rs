//! The results of a comparison, such as the call at which the two sides differ.

use crate::branches::Branch;
use heardof_prove::solver::SolverError;
use std::{fmt, io};

/// A comparison without a difference.
#[derive(Clone, Debug, Default)]
pub struct Report {
    /// The functions that were compared. Helpers count as parts of their callers.
    pub functions: usize,
    /// The calls that were compared.
    pub calls: usize,
    /// Those of them that panic.
    pub panics: usize,
    /// The calls that the evaluator could not complete.
    pub skipped: usize,
    /// The number of branches.
    pub branches: usize,
    /// The branches that ran in a call without a panic.
    pub ran: usize,
    /// Those of them that needed the solver.
    pub solved: usize,
    /// The other branches, without those that are nested in one of them.
    pub never_ran: Vec<Branch>,
    /// The functions that call native code, or of which no call was compared.
    pub not_compared: Vec<(String, Obstacle)>,
}

/// Why a function was not compared.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Obstacle {
    /// It is `#[native]`, or calls such a function.
    Native,
    /// The evaluator has completed none of its calls.
    NoResult,
}

/// A difference between the compiled code and the evaluator.
#[derive(Clone, Debug)]
pub struct Mismatch {
    /// What differs: a function, or the declarations.
    pub subject: String,
    /// The arguments of the call, one on each line.
    pub arguments: Vec<String>,
    /// The result of the compiled code.
    pub compiled: String,
    /// The result of the evaluator.
    pub evaluated: String,
}

/// Why a comparison has ended early.
#[derive(Debug)]
pub enum Error {
    /// The two sides differ.
    Mismatch(Mismatch),
    /// The compiled code gave no answer.
    NoAnswer {
        /// What it was asked for.
        subject: String,
        /// The error of the connection.
        cause: io::Error,
    },
    /// The solver has failed.
    Solver(SolverError),
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Obstacle::Native => "it uses native code",
            Obstacle::NoResult => "the evaluator completed none of its calls",
        })
    }
}

impl fmt::Display for Mismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "the compiled code and the evaluator differ in {}", self.subject)?;
        self.arguments.iter().try_for_each(|line| writeln!(f, "  {line}"))?;
        write!(f, "  compiled:  {}\n  evaluated: {}", self.compiled, self.evaluated)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Mismatch(mismatch) => mismatch.fmt(f),
            Error::NoAnswer { subject, cause } => {
                write!(f, "the compiled code gave no answer for {subject}: {cause}")
            }
            Error::Solver(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for Error {}

//! What must be so whatever the text: where one of these fails, a tool is wrong.
//!
//! * `explored`: with and without reduction the checker finds the same, and each run that it shows
//!   is one
//! * the cross-check: on random systems the formulas of its conditions say what the interpreter
//!   does
//! * `proved`: what is proved holds in every exploration and of every state that satisfies the
//!   invariants, for n = 1..3; certificates are accepted; what is refuted is a step that the
//!   interpreter takes
//! * `simulated`: what is proved holds in simulated runs of the node

mod explored;
mod proved;
mod simulated;

use heardof_certify::SolverProgram;
use heardof_core::ir::Algorithm;
use heardof_prove::solver::{Choice, SolverError, locate};
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

/// A defect of a tool, and how it shows.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Fault {
    /// The same for everything that shows the same kind of defect: shrinking keeps it.
    pub kind: String,
    /// What was said of this text.
    pub what: String,
}

impl fmt::Display for Fault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.kind, self.what)
    }
}

impl Fault {
    fn new(kind: impl Into<String>, what: impl Into<String>) -> Fault {
        Fault { kind: kind.into(), what: what.into() }
    }
}

/// How much was judged.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Figures {
    /// Verification conditions.
    pub conditions: usize,
    /// Of them proved.
    pub proved: usize,
    /// Refuted.
    pub refuted: usize,
    /// Certificates accepted.
    pub certificates: usize,
    /// Counterexamples whose step the interpreter has taken.
    pub replayed: usize,
    /// Formulas compared with the interpreter in a system.
    pub evaluated: usize,
    /// Claims that were proved and looked at in an exploration.
    pub compared: usize,
    /// Claims and functions that an exploration shows to be false or without a result.
    pub violated: usize,
    /// Texts with something that no condition covers.
    pub uncovered: usize,
    /// Simulated runs of proved texts.
    pub simulated: usize,
}

impl std::ops::AddAssign for Figures {
    fn add_assign(&mut self, other: Figures) {
        self.conditions += other.conditions;
        self.proved += other.proved;
        self.refuted += other.refuted;
        self.certificates += other.certificates;
        self.replayed += other.replayed;
        self.evaluated += other.evaluated;
        self.compared += other.compared;
        self.violated += other.violated;
        self.uncovered += other.uncovered;
        self.simulated += other.simulated;
    }
}

/// How often an axiom of the prover was tested.
#[derive(Clone, Copy, Default, PartialEq, Eq, Debug)]
pub struct Uses {
    /// Conditions that assume it.
    pub conditions: usize,
    /// Of them proved.
    pub proved: usize,
}

impl std::ops::AddAssign for Uses {
    fn add_assign(&mut self, other: Uses) {
        self.conditions += other.conditions;
        self.proved += other.proved;
    }
}

/// What came of a text.
#[derive(Clone, Default, PartialEq, Eq, Debug)]
pub struct Findings {
    /// How much was judged.
    pub figures: Figures,
    /// The uses of each axiom, by its name.
    pub axioms: BTreeMap<String, Uses>,
    /// What is wrong.
    pub faults: Vec<Fault>,
}

/// Judges texts, with a solver.
#[derive(Debug)]
pub struct Judge {
    solver: Choice,
    certifier: SolverProgram,
    /// The most that a condition may take.
    timeout: Duration,
}

impl Judge {
    /// A judge that gives each condition so much time.
    ///
    /// # Errors
    /// If there is no solver.
    pub fn new(timeout: Duration) -> Result<Judge, SolverError> {
        let program = match locate(&Choice::Z3)? {
            Choice::At(program) => program,
            _ => "z3".into(),
        };
        Ok(Judge {
            solver: Choice::At(program.clone()),
            certifier: SolverProgram::z3(program, 10),
            timeout,
        })
    }

    /// Everything that is wrong with the tools, as far as this text shows it.
    pub fn judge(&self, algorithm: &Algorithm) -> Findings {
        self.judge_all(&[algorithm]).pop().unwrap_or_default()
    }

    /// The same of each of several texts. To start a solver takes longer than most proofs, and they
    /// share one.
    pub fn judge_all(&self, algorithms: &[&Algorithm]) -> Vec<Findings> {
        let mut all = vec![];
        for &algorithm in algorithms {
            let mut findings = Findings::default();
            let explored = explored::explored(algorithm, &mut findings);
            all.push((algorithm, explored, findings));
        }
        let problems = self.problems(&mut all);
        for ((algorithm, explored, findings), (problem, proofs)) in all.iter_mut().zip(&problems) {
            self.proved(algorithm, (problem, proofs), explored, findings);
        }
        all.into_iter().map(|(_, _, findings)| findings).collect()
    }
}
